//! The engine of a node: it orders, stores and answers requests, alone or in a cluster.
//!
//! ```text
//!   synod-api ──▶ node::Handle ─┬─▶ submit ─▶ space ─▶ synod-log     one order, durable
//!                               │               ├────▶ synod-core    what it means
//!                               │               ├────▶ store         checkpoints, event log, backups
//!                               └─▶ read ◀──────┴────▶ cluster       other members
//! ```
//!
//! It knows no protocol of clients, no MCP and no SDK.

pub mod cluster;
pub mod node;
mod read;
mod space;
mod store;
mod submit;
pub mod support;

pub use self::support::{files, mutex, stamp, task};
