//! Small tools that know nothing of spaces: files, tasks, locks, random numbers and times.

pub(crate) mod address;
pub mod files;
pub(crate) mod hex;
pub(crate) mod line;
pub mod mutex;
pub(crate) mod random;
pub mod stamp;
pub mod task;
