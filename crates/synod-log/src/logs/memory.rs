//! A log in memory, the simplest implementation of [`Log`].
//!
//! The durable part is in a [`Store`] that outlives the log.
//! So a test can simulate a crash: drop the log and open another one on the same store, which has only the synced entries.
//! Tests also use it as the reference for the disk log.
//!
//! It has no limit but memory, and trims exactly at the given position.

use std::collections::VecDeque;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

use crate::rewrite::{self, Edit, Pace};
use crate::{Adopted, Class, Delivered, Draft, Entry, Fault, Log, Part, Position, Read, Rewriter, Waste};

/// The largest entry: 16 MiB, as on disk by default.
const ENTRY_MAX: usize = 16 << 20;

/// The durable part of a [`MemoryLog`]. Clones share the same contents.
#[derive(Clone, Debug, Default)]
pub struct Store(Arc<Mutex<Kept>>);

#[derive(Debug, Default)]
struct Kept {
    /// Durable entries; the first has the position `trimmed + 1`.
    entries: VecDeque<Entry>,
    /// Positions up to this one were trimmed.
    trimmed: u64,
    sealed: bool,
}

impl Kept {
    fn durable(&self) -> Position {
        Position(self.trimmed + self.entries.len() as u64)
    }

    fn bytes(&self) -> u64 {
        self.entries.iter().map(|entry| entry.len() as u64).sum()
    }
}

impl Store {
    fn lock(&self) -> MutexGuard<'_, Kept> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// A log in memory. See the [module](self).
#[derive(Debug)]
pub struct MemoryLog {
    store: Store,
    /// Appended entries that are not synced yet, in order.
    pending: Vec<Entry>,
    /// Entries that were not delivered yet.
    output: VecDeque<Delivered>,
    closed: bool,
}

impl Default for MemoryLog {
    fn default() -> Self {
        MemoryLog::new()
    }
}

impl MemoryLog {
    /// An empty log with a new store.
    pub fn new() -> MemoryLog {
        MemoryLog::on(Store::default())
    }

    /// Continues the log in this store.
    pub fn on(store: Store) -> MemoryLog {
        MemoryLog { store, pending: Vec::new(), output: VecDeque::new(), closed: false }
    }
}

impl Log for MemoryLog {
    fn append(&mut self, entry: Vec<u8>, _class: Class) -> Result<Position, Fault> {
        if self.store.lock().sealed {
            return Err(Fault::Sealed { after: self.tail().0 });
        }
        if self.closed {
            return Err(Fault::Closed);
        }
        if entry.len() > ENTRY_MAX {
            return Err(Fault::TooLarge { bytes: entry.len(), max: ENTRY_MAX });
        }
        let entry = Entry::from(entry);
        self.pending.push(entry.clone());
        self.output.push_back(Delivered { position: self.tail(), entry });
        Ok(self.tail())
    }

    fn deliver(&mut self) -> Option<Delivered> {
        self.output.pop_front()
    }

    fn sync(&mut self) -> Result<(), Fault> {
        self.store.lock().entries.extend(self.pending.drain(..));
        Ok(())
    }

    fn durable(&self) -> Position {
        self.store.lock().durable()
    }

    fn tail(&self) -> Position {
        Position(self.durable().0 + self.pending.len() as u64)
    }

    fn oldest(&self) -> Position {
        Position(self.store.lock().trimmed).next()
    }

    fn read(&mut self, from: Position, max_bytes: usize) -> Result<Read, Fault> {
        let kept = self.store.lock();
        let from = Position(from.0.max(1));
        if from.0 <= kept.trimmed {
            return Ok(Read::Trimmed { oldest: Position(kept.trimmed).next() });
        }
        let mut found = Vec::new();
        let mut bytes = 0;
        let skip = usize::try_from(from.0 - kept.trimmed - 1).unwrap_or(usize::MAX);
        for (position, entry) in (from.0..).zip(kept.entries.iter().skip(skip)) {
            if !found.is_empty() && bytes + entry.len() > max_bytes {
                break;
            }
            bytes += entry.len();
            found.push(Delivered { position: Position(position), entry: entry.clone() });
        }
        Ok(Read::Entries(found))
    }

    fn idle(&mut self) -> Result<(), Fault> {
        self.sync()
    }

    fn trim(&mut self, before: Position) -> Result<(), Fault> {
        let mut kept = self.store.lock();
        while kept.trimmed + 1 < before.0 && kept.entries.pop_front().is_some() {
            kept.trimmed += 1;
        }
        Ok(())
    }

    fn seal(&mut self) -> Result<(), Fault> {
        self.sync()?;
        self.store.lock().sealed = true;
        Ok(())
    }

    fn close(&mut self) -> Result<(), Fault> {
        self.sync()?;
        self.closed = true;
        Ok(())
    }

    fn turn(&mut self) -> Result<(), Fault> {
        self.sync()
    }

    fn rewriter(&self) -> Box<dyn Rewriter> {
        Box::new(MemoryRewriter(self.store.clone()))
    }

    fn adopt(&mut self, draft: Draft) -> Result<Adopted, Fault> {
        let (part, (made, waste)) = (draft.part, draft.into_made());
        let mut kept = self.store.lock();
        let adopted = part.next.0 > kept.trimmed + 1;
        for (position, new) in made.downcast::<Vec<(u64, Entry)>>().into_iter().flat_map(|edits| *edits) {
            let Some(at) = position.checked_sub(kept.trimmed + 1) else { continue };
            // Another draft may have been adopted since this one was made.
            if let Some(old) = kept.entries.get_mut(at as usize).filter(|old| old.len() >= new.len()) {
                *old = new;
            }
        }
        Ok(Adopted { adopted, waste })
    }

    fn entry_max(&self) -> usize {
        ENTRY_MAX
    }

    fn bytes(&self) -> u64 {
        self.store.lock().bytes()
    }
}

/// Rewrites a log in memory. All durable entries are one part, and a draft is a list of edits.
struct MemoryRewriter(Store);

impl Rewriter for MemoryRewriter {
    fn parts(&mut self) -> Result<Vec<Part>, Fault> {
        let kept = self.0.lock();
        let part = Part {
            first: Position(kept.trimmed + 1),
            next: kept.durable().next(),
            bytes: kept.bytes(),
            generation: 0,
            recycled: false,
            compressed: false,
        };
        Ok(if kept.entries.is_empty() { Vec::new() } else { vec![part] })
    }

    fn rewrite(&mut self, part: &Part, edit: Edit<'_>, _pace: Pace<'_>) -> Result<Option<Draft>, Fault> {
        let entries: Vec<(u64, Entry)> = {
            let kept = self.0.lock();
            let there = (kept.trimmed + 1..).zip(kept.entries.iter().cloned());
            there.filter(|(position, _)| part.holds(Position(*position))).collect()
        };
        let (mut edits, mut bytes) = (Vec::new(), 0);
        for (position, old) in entries {
            let new = edit(Position(position), &old);
            bytes += new.as_ref().map_or(old.len(), Vec::len) as u64;
            if let Some(new) = new {
                rewrite::check_edit(&old, &new)?;
                edits.push((position, Entry::from(new)));
            }
        }
        let changed = edits.len() as u64;
        Ok(Some(Draft::new(*part, bytes, changed, Box::new(edits), Waste::none())))
    }
}
