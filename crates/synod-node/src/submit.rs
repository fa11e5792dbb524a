//! The way of a command to the loop, and of its outcome back.
//!
//! ```text
//!   prepare ──────────────▶ admit ─▶ the queues and the loop of the space ─▶ finish
//!   the needs of its spec,  limits                                           opens secrets,
//!   JSON ─▶ bytes                                                            explains refusals
//! ```
//!
//! Nothing here knows a verb by its name: a spec declares its [needs](synod_core::need::Need).

pub(crate) mod admit;
pub(crate) mod backup;
mod choice;
mod finish;
mod prepare;
mod restored;
mod schema;
