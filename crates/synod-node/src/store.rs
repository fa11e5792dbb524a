//! The files of a space besides its log, and the work on them that runs next to the loop.
//!
//! - `event_log`, `checkpointer`, `checkpoints`: what is derived from the log
//! - `rewriting`, `compactor`, `redactor`: rewriting old parts of the log
//! - `copy`: backups; `formats`: upgrades
//! - `consistency`: whether the files belong together; `salvage`, `repairs`: continuing when they do not

pub(crate) mod checkpointer;
pub(crate) mod checkpoints;
pub(crate) mod compactor;
pub(crate) mod consistency;
pub mod copy;
pub mod event_log;
pub mod formats;
pub mod logs;
pub(crate) mod redactor;
pub(crate) mod repairs;
pub(crate) mod rewriting;
pub mod salvage;
