//! Connections between members.

pub mod link;
pub mod peers;
