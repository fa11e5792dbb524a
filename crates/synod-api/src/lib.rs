//! The protocols of a node: HTTP with MCP, the Redis port, the web console and webhooks.
//!
//! ```text
//!   agents ──▶ http, redis ──┐
//!   people ──▶ console ──────┼──▶ Handle of a space (synod-node)
//!   endpoints ◀── webhooks ──┘
//! ```
//!
//! A protocol checks limits and credentials, and converts between its bytes and JSON.
//! What a command needs is done by the node, and what it means is decided by the fold.

pub mod http;
pub mod redis;
mod serve;
pub mod webhooks;
