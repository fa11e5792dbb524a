//! The MCP server of Synod: a few tools for language models.
//!
//! ```text
//!   client ──MCP──▶ server ──▶ tools ──▶ member ──SDK──▶ node
//!                     │          │         the agent: joins once, stays alive, leaves at the end
//!                     │          └ args · handle · quote · reply · error
//!                     └ resources
//! ```
//!
//! There are two transports with the same tools: `synod mcp` serves one client over stdin and stdout; the node serves `/mcp` over HTTP.
//! Both call the node through the SDK, like every client. This crate makes no decisions and does not depend on state machines.
//!
//! Modules: [`tools`] the table of tools · [`member`] the agent behind the calls · [`worktree`] its work between tasks · `server` the protocol's handlers · [`stdio`] and [`http`] the transports · `resources` reads by address · `prompt` the prompt `work` · `args`, `exact`, `handle` the input · `reply`, `quote`, [`error`] the output.

pub mod error;
pub mod http;
pub mod member;
pub mod stdio;
pub mod tools;
pub mod worktree;

mod args;
mod exact;
mod handle;
mod prompt;
mod quote;
mod reply;
mod resources;
mod server;

use std::sync::{Mutex, MutexGuard, PoisonError};

/// Locks a mutex, even after a panic of another call.
fn locked<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

tokio::task_local! {
    /// The trace in the `_meta` of the current tool call.
    static TRACE: synod_client::Trace;
}
