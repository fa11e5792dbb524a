//! The files of a node and its spaces.
//!
//! - `home`: the data directory; `files`: those of one space; `logs`, `parts`, `seal`: its log, artefacts and key
//! - `event_log`, `checkpoints`: what `replay` derives from the log; `history`: what the log recorded
//! - `versions`: whether this binary can fold the logs; `uptime`: when the node ran
//! - `copy`: backups
//! - `damage`: whether the files belong together, and continuing when they do not

pub(crate) mod checkpoints;
pub mod copy;
pub(crate) mod damage;
pub mod event_log;
pub(crate) mod files;
pub(crate) mod history;
pub(crate) mod home;
pub mod logs;
pub(crate) mod parts;
pub(crate) mod replay;
pub(crate) mod room;
pub(crate) mod seal;
pub(crate) mod uptime;
pub(crate) mod versions;
