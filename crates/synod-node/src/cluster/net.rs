//! Connections between members.

pub(crate) mod link;
pub(crate) mod peers;
