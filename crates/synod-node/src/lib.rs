//! The node: one process that orders, stores and answers requests, with its HTTP API and webhook sender.
//!
//! ```text
//!   agents ──▶ HTTP API ───────▶ node ──▶ synod-log     one order, durable
//!   endpoints ◀── webhooks ◀──────┘└────▶ synod-core    what it means
//! ```
//!
//! The HTTP API authenticates and decodes; the node puts requests into the log and folds the entries; the state machines in `synod-core` decide.
//! The command line is a client and not part of this crate; only `synod serve` opens a node.

mod address;
pub mod cluster;
pub mod files;
mod hex;
pub mod http;
mod line;
pub mod mutex;
pub mod node;
pub mod stamp;
pub mod task;
pub mod webhooks;
