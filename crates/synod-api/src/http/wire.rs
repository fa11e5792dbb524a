//! Requests and responses as bytes.

pub(crate) mod body;
pub(crate) mod from_wire;
pub(crate) mod problem;
pub(crate) mod to_wire;
