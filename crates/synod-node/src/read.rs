//! Queries and events.

pub(crate) mod history;
pub(crate) mod listen;
pub(crate) mod page;
pub(crate) mod past;
pub(crate) mod projections;
pub(crate) mod query;
pub(crate) mod waiting;
