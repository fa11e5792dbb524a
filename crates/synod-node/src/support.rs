//! Small tools that know nothing of spaces: files, tasks, locks, random numbers and times.

pub mod address;
pub mod files;
pub mod line;
pub mod mutex;
pub mod pinned;
pub mod random;
pub mod stamp;
pub mod task;
