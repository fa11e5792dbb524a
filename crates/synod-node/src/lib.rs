//! The node: one process that orders, stores and answers requests, with its HTTP API and webhook sender.
//!
//! ```text
//!   agents ──▶ HTTP API ───────▶ node ──▶ synod-log     one order, durable
//!   endpoints ◀── webhooks ◀──────┘└────▶ synod-core    what it means
//! ```
//!
//! The HTTP API authenticates and decodes; the node puts requests into the log and folds the entries; the state machines in `synod-core` decide.
//! The command line is a client and not part of this crate; only `synod serve` opens a node.

pub mod cluster;
pub mod http;
pub mod node;
mod read;
mod space;
mod store;
mod submit;
mod support;
pub mod webhooks;

pub use self::support::{files, mutex, stamp, task};
