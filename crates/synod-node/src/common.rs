//! The words that all layers of the engine share: faults, requests and answers, events, time, memory and counters.

pub mod clock;
pub(crate) mod event;
pub(crate) mod fault;
pub(crate) mod memory;
pub(crate) mod query;
pub(crate) mod request;
pub(crate) mod status;
