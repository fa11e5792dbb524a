//! The engine of a node: it orders, stores and answers requests, alone or in a cluster.
//!
//! Each module imports only from those below it.
//!
//! ```text
//!   operate   backups, upgrades, recovery, repair of artefacts
//!   node      opens the spaces; names what other crates use
//!   submit    the way in: prepare, admit, finish
//!   parts     artefacts on other members
//!   read      the way of a query; listeners
//!   handle    access to one space
//!   space     the loop: queues, sequencer, replica, answers
//!   cluster   the other members          tallies   cached projections
//!   store     files: logs, checkpoints, event log, history
//!   common    faults, requests, events, time, memory
//!   support   tools that know nothing of spaces
//! ```
//!
//! It knows no protocol of clients, no MCP and no SDK.

pub mod cluster;
mod common;
mod handle;
pub mod node;
mod operate;
pub mod parts;
mod read;
mod space;
mod store;
mod submit;
pub mod support;
mod tallies;

pub use self::support::{files, mutex, stamp, task};
