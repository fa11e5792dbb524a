//! Keeps room on the disk for cleaning up, because deleting needs a checkpoint and a rewritten segment.
//!
//! ```text
//!   free space   ├── to clean up ──┼── for running work ──┼── warning ──┼── all is well …
//!                0            margin / 2                margin
//! ```
//!
//! Other programs can fill the disk too. For that, a larger space keeps an empty file, which it removes in need.

use super::parts::disk;
use crate::common::fault::Fault;
use crate::common::status::Count;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};
use synod_core::span::bytes;
use synod_log::logs::disk::files::{Files, Os};

/// Four segments; less on a small disk.
const MARGIN: u64 = 256 << 20;
/// How often the free space is measured.
const LOOK: Duration = Duration::from_millis(10);
/// The ballast besides two checkpoints, and the size of a log that gets one.
const BALLAST: u64 = 4 << 20;
const BALLAST_FROM: u64 = 16 << 20;

const REMEDY: &str = "delete ended tasks with `synod queue purge QUEUE --ended`, lower `task_keep_ms`, set `retain_log_bytes`, or free space there";

/// The disk of a space. See the [module](self).
pub(crate) struct Room {
    dir: PathBuf,
    looked: Mutex<Option<(Instant, (u64, u64))>>,
    /// The size of the newest checkpoint, and of the state, which tells that of the next one.
    pub checkpoint: Count,
    pub state: Count,
}

impl Room {
    pub fn new(dir: &Path) -> Room {
        Room {
            dir: dir.to_owned(),
            looked: Mutex::default(),
            checkpoint: Count::default(),
            state: Count::default(),
        }
    }

    /// The free bytes, and the margin below which new work is refused. A file system that tells no size has none.
    pub fn measure(&self) -> (u64, u64) {
        let mut looked = crate::support::mutex::locked(&self.looked);
        looked.take_if(|(at, _)| at.elapsed() >= LOOK);
        let (_, (free, total)) =
            *looked.get_or_insert_with(|| (Instant::now(), disk(&self.dir).unwrap_or_default()));
        (free, (MARGIN.min(total / 8) + 4 * self.checkpoint.get().max(self.state.get() / 2)).min(total / 3))
    }

    /// The fault for new work, or else for the payloads of running work, if there is no room.
    pub fn refusal(&self, is_new: bool) -> Option<Fault> {
        let (free, margin) = self.measure();
        let (least, what) =
            if is_new { (margin, "work is refused") } else { (margin / 2, "results have to wait") };
        (free < least).then(|| Fault::Full(format!("the node's disk is full, {what}; {REMEDY}")))
    }

    /// Whether new work would be refused before a log of this size has grown by a quarter.
    pub fn is_low(&self, log_bytes: u64) -> bool {
        let (free, margin) = self.measure();
        margin > 0 && free < margin + margin.max(log_bytes / 4)
    }

    pub fn warning(&self, log_bytes: u64) -> Option<String> {
        let (free, margin) = self.measure();
        (self.is_low(log_bytes) && free >= margin).then(|| {
            format!("{} are free, and new work is refused below {}; {REMEDY}", bytes(free), bytes(margin))
        })
    }

    /// Removes the ballast if work or cleaning up lack room, and makes it if there is plenty.
    pub fn tend_ballast(&self, log_bytes: u64) {
        let (path, size) = (self.dir.join("ballast"), BALLAST + 2 * self.checkpoint.get());
        // A failure costs only the ballast.
        if self.measure().0 < size.max(self.measure().1) {
            let _ = std::fs::remove_file(path);
        } else if log_bytes >= BALLAST_FROM
            && !self.is_low(0)
            && !path.metadata().is_ok_and(|own| own.len() >= size)
        {
            let _ = Os.create(&path).and_then(|file| file.allocate(size));
        }
    }
}
