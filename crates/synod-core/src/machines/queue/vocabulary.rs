//! The commands, queries and events of queues.

mod commands;
mod events;
mod queries;
mod steps;

pub use commands::*;
pub use events::*;
pub use queries::*;
pub use steps::*;
