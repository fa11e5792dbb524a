//! Server-sent events.

pub(crate) mod events;
pub(crate) mod subscribe;
