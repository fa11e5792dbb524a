//! Routes for operators: health, metrics, audit, backups and the deletion of spaces.

pub(crate) mod audit;
pub(crate) mod copy;
pub(crate) mod health;
pub(crate) mod metrics;
mod spaces;
