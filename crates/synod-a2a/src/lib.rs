//! The Agent2Agent protocol, versions 1.0 and 0.3, over JSON-RPC.
//!
//! ```text
//!   inwards    A2A client ──▶ HTTP API ──▶ Agents ── SDK, the caller's token ──▶ queue.push · calls · output · answer · cancel · notify
//!   outwards   task ──▶ Remote ── one step for each message and each wait ──▶ A2A server
//! ```
//!
//! This crate has no state: a task of A2A is a task of a queue, and the fold checks all rights.
//! Inside, everything has the shape of version 1.0; `wire` has the objects, and converts them to 0.3.
//! Data and metadata stay the JSON text that their sender wrote.
//! The address in a part is passed on, and never fetched.

pub mod card;
mod error;
mod fields;
mod message;
mod notification;
mod part;
pub mod proxy;
mod remote;
mod serve;
mod task;
mod version;
mod wire;

pub use error::RpcError;
pub use message::text_of;
pub use notification::Notification;
pub use remote::{Remote, Steps};
pub use serve::{Agents, Held, Host, Later, Reply, Request};
pub use version::Version;
