//! Queries and events. `way` chooses how a query is answered; `listen` delivers events; `history` finds what the log recorded.

pub(crate) mod history;
pub(crate) mod listen;
pub mod page;
pub(crate) mod past;
pub(crate) mod projections;
pub(crate) mod query;
pub mod waiting;
mod way;
