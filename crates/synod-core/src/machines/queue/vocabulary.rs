//! The commands, queries and events of queues.

mod calls;
mod commands;
mod events;
mod queries;
mod steps;
mod tasks;

pub use calls::*;
pub use commands::*;
pub use events::*;
pub use queries::*;
pub use steps::*;
pub use tasks::*;
