//! Requests between the members of a cluster.

pub(crate) mod agreement;
pub(crate) mod forward;
pub(crate) mod link;
pub(crate) mod peer;
pub(crate) mod relay;
