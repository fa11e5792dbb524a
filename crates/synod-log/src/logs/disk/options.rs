//! Options of the disk log. None of them is part of the format, so they can change each time a log is opened.

use std::sync::Arc;

use super::files::{Files, Os};
use super::pool::Pool;
use super::segment;

/// Options of a [`super::DiskLog`].
#[derive(Clone)]
pub struct Options {
    /// The size limit of an entry, in bytes.
    pub entry_max: usize,
    /// The size of the first segment in bytes, if that is less than `segment_min`. Each new segment is twice as large as the largest one, up to `segment_max`.
    pub segment_first: u64,
    /// The smallest segment in bytes, once the log has grown to it.
    pub segment_min: u64,
    /// The largest regular segment in bytes. An entry that is larger gets a segment of its own.
    pub segment_max: u64,
    /// The size of the zero-filled reserve for `Class::Reserved` on a full disk, in bytes. Until the log has grown to `segment_min`, it is as large as a segment.
    pub reserve: u64,
    /// How many trimmed files are kept for reuse; others are removed.
    pub spares_max: usize,
    /// The pool that fills segments ahead. All logs of a node share one.
    pub pool: Arc<Pool>,
    /// The file system.
    pub files: Arc<dyn Files>,
}

impl Default for Options {
    /// 16 MiB entries, segments of 1 to 64 MiB, 1 MiB reserve, two spares, no pool, the real file system.
    fn default() -> Options {
        Options {
            entry_max: 16 << 20,
            segment_first: u64::MAX,
            segment_min: 1 << 20,
            segment_max: 64 << 20,
            reserve: 1 << 20,
            spares_max: 2,
            pool: Pool::none(),
            files: Arc::new(Os),
        }
    }
}

impl Options {
    /// The defaults of a node, which may have thousands of small logs.
    pub fn with_pool(pool: Arc<Pool>) -> Options {
        Options { pool, segment_first: 32 << 10, ..Options::default() }
    }

    /// Limits all sizes to the range that the format allows.
    pub(super) fn sane(mut self) -> Options {
        let least = segment::length_for(0);
        self.entry_max = self.entry_max.min(1 << 30);
        self.segment_min = self.segment_min.clamp(least, 1 << 30).next_multiple_of(4096);
        self.segment_first = self.segment_first.clamp(least, self.segment_min).next_multiple_of(4096);
        self.segment_max = self.segment_max.clamp(self.segment_min, 1 << 30).next_multiple_of(4096);
        self.reserve = self.reserve.clamp(least, 1 << 30).next_multiple_of(4096);
        self
    }
}
