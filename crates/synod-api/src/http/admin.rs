//! Routes for operators: health, metrics, audit, backups and the members.

pub(crate) mod audit;
pub(crate) mod cluster;
pub(crate) mod copy;
pub(crate) mod health;
pub(crate) mod metrics;
