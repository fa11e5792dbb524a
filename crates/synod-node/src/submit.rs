//! The way of a command to the loop, and of its outcome back.
//!
//! ```text
//!   prepare ──────────────▶ Handle::submit ─▶ verifier ─▶ intake ─▶ the loop ─▶ replies ─▶ pending ─▶ finish
//!   the needs of its spec,  limits            signatures  fair                                        opens secrets,
//!   JSON ─▶ bytes                                         shares                                      explains refusals
//! ```
//!
//! Nothing here knows a verb by its name: a spec declares its [needs](synod_core::need::Need).

pub(crate) mod backup;
mod choice;
mod finish;
pub(crate) mod intake;
pub(crate) mod pending;
mod prepare;
pub(crate) mod replies;
mod restored;
pub(crate) mod seal;
pub(crate) mod verifier;
