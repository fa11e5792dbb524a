//! Rewrites parts of a space's log while its loop runs; used by the compactor and the redactor.
//!
//! ```text
//!   this thread:   read a part ─▶ rewrite it ─▶ Draft ────┐            ┌─▶ overwrite the old part
//!   the loop:                                             └─▶ adopt ───┘       (between two turns)
//! ```
//!
//! The loop only exchanges two file names and flushes a directory. All slow work happens on this thread and is rate-limited.

use crate::common::fault::Trouble;
use crate::space::queues::channel::LoopChannel;
use crate::space::shared::Shared;
use std::cell::Cell;
use std::sync::Arc;
use std::sync::atomic::Ordering::Relaxed;
use std::time::{Duration, Instant};
use synod_log::{Part, Position, Read, Rewriter};
use synod_raft::Journal;

/// Well below the throughput of small disks, so that the loop's flushes stay fast.
const BYTES_PER_SECOND: u64 = 64 << 20;
/// Bytes of the log read at once.
const CHUNK: usize = 1 << 20;

/// The log of one space, for rewriting. See the [module](self).
pub(crate) struct Rewriting {
    pub shared: Arc<Shared>,
    pub channel: LoopChannel,
    pub rewriter: Box<dyn Rewriter>,
    /// In a cluster, the second copy of the newest entries.
    pub journal: Option<Journal>,
}

/// Pauses after a write: as long as a small disk may need for it, but at most half as long as the work since the last pause.
pub(crate) fn pace(bytes: usize) {
    thread_local!(static RESUMED: Cell<Option<Instant>> = const { Cell::new(None) });
    let longest = Duration::from_micros(bytes as u64 * 1_000_000 / BYTES_PER_SECOND);
    std::thread::sleep(RESUMED.get().map_or(longest, |at| longest.min(at.elapsed() / 2)));
    RESUMED.set(Some(Instant::now()));
}

impl Rewriting {
    /// The parts of the log.
    pub fn parts(&mut self) -> Result<Vec<Part>, Trouble> {
        self.goes_on()?;
        Ok(self.rewriter.parts()?)
    }

    /// Closes the current part, so that all durable entries are in closed parts.
    pub fn turn(&self) -> Result<(), Trouble> {
        self.channel.with_log(|log| log.turn())
    }

    /// Overwrites files kept for reuse.
    pub fn shed(&self) -> Result<(), Trouble> {
        let waste = self.channel.with_log(|log| log.shed())?;
        Ok(waste.wipe(&mut pace)?)
    }

    /// Calls `each` for every entry of a part; false if the part no longer exists.
    pub fn read(&self, part: &Part, mut each: impl FnMut(Position, &[u8])) -> Result<bool, Trouble> {
        let mut view = self.shared.files.logs.view(&self.shared.files.log_dir())?;
        let mut next = part.first;
        while next < part.next {
            self.goes_on()?;
            let Read::Entries(entries) = view.read(next, CHUNK)? else { return Ok(false) };
            let Some(last) = entries.last() else { return Ok(false) };
            next = last.position.next();
            let inside = entries.iter().filter(|delivered| part.holds(delivered.position));
            inside.for_each(|delivered| each(delivered.position, &delivered.entry));
        }
        Ok(true)
    }

    /// Rewrites a part and overwrites the old file. Returns the number of bytes freed, or `None` if the part no longer exists.
    pub fn rewrite(
        &mut self,
        part: &Part,
        mut edit: impl FnMut(Position, &[u8]) -> Option<Vec<u8>>,
    ) -> Result<Option<u64>, Trouble> {
        self.goes_on()?;
        let Some(draft) = self.rewriter.rewrite(part, &mut edit, &mut pace)? else { return Ok(None) };
        let bytes = draft.bytes;
        let done = self.channel.with_log(move |log| log.adopt(draft))?;
        done.waste.wipe(&mut pace)?;
        if !done.adopted {
            return Ok(None);
        }
        self.shared.numbers.rewritten.add(1);
        Ok(Some(part.bytes.saturating_sub(bytes)))
    }

    /// Fails once the node is stopping, so that no new work is started.
    pub fn goes_on(&self) -> Result<(), Trouble> {
        match self.shared.queues.stopping.load(Relaxed) {
            true => Err(Trouble::Over),
            false => Ok(()),
        }
    }
}
