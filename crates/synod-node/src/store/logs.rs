//! The log implementation: the only place in the node that names one.

use std::fmt::Debug;
use std::path::Path;
use std::sync::Arc;
use synod_log::{DiskLog, Fault, Log, Options, Pool, Position, Read};

/// A log implementation: opens logs, and reads them while their owner writes.
pub trait Logs: Send + Sync + Debug {
    /// Opens the log in `dir` as its only owner, creating or recovering it.
    fn open(&self, dir: &Path) -> Result<Box<dyn Log>, Fault>;

    /// Opens the log in `dir` for reading. The owner may be writing to it.
    fn view(&self, dir: &Path) -> Result<Box<dyn View>, Fault>;
}

/// Reads a log that may be written at the same time.
pub trait View: Send {
    /// Entries from `from` on, at least one and about `max_bytes` in total. They may include entries that are not durable yet; the caller must know the limit.
    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault>;
}

impl View for synod_log::logs::disk::Viewer {
    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
        synod_log::logs::disk::Viewer::read(self, from, max_bytes)
    }
}

/// Logs on the local disk, which share one pool of preallocated files.
#[derive(Clone)]
pub struct Disk(Arc<Pool>);

impl Debug for Disk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Disk")
    }
}

impl Default for Disk {
    fn default() -> Self {
        Disk(Pool::start())
    }
}

impl Logs for Disk {
    fn open(&self, dir: &Path) -> Result<Box<dyn Log>, Fault> {
        Ok(Box::new(DiskLog::open(dir, Options::with_pool(self.0.clone()))?))
    }

    fn view(&self, dir: &Path) -> Result<Box<dyn View>, Fault> {
        Ok(Box::new(synod_log::logs::disk::Viewer::open(dir)?))
    }
}
