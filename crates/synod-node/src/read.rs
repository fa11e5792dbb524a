//! Queries and events. `way` chooses how a query is answered; `page`, `waiting` and `projections` are such ways; `listen` delivers events.

pub(crate) mod listen;
pub mod page;
pub(crate) mod projections;
pub mod waiting;
mod way;
