//! The files of a node and its spaces.
//!
//! - `home`: the data directory; `files`: those of one space; `logs`, `parts`, `seal`: its log, artefacts and key
//! - `event_log`, `checkpoints`: what `replay` derives from the log; `history`: what the log recorded
//! - `copy`: backups
//! - `consistency`: whether the files belong together; `salvage`, `repairs`, `skips`: continuing when they do not

pub(crate) mod checkpoints;
pub(crate) mod consistency;
pub mod copy;
pub mod event_log;
pub(crate) mod files;
pub(crate) mod history;
pub(crate) mod home;
pub mod logs;
pub(crate) mod parts;
pub(crate) mod repairs;
pub(crate) mod replay;
pub mod salvage;
pub(crate) mod seal;
pub(crate) mod skips;
