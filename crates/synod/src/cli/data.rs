//! Commands about stored data: its history, copies, repairs and transfers.

pub(crate) mod audit;
pub(crate) mod backup;
pub(crate) mod export;
pub(crate) mod import;
pub(crate) mod log;
pub(crate) mod redact;
pub(crate) mod repair;
pub(crate) mod restore;
pub(crate) mod upgrade;
