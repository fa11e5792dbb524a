//! Compaction: frees the disk space of payloads that nothing refers to any more.
//!
//! ```text
//!   a topic is trimmed ─▶ its messages are unreferenced ─▶ the next checkpoint records that
//!                                                            │
//!   closed parts of the log below the second newest checkpoint: how much of each is unreferenced?
//!                                                            │ a third or more
//!                                      rewritten without it, the old one overwritten
//! ```
//!
//! **Why this is safe.** Only payloads are removed, never headers: every chain still verifies, and folding such an entry gives the same outcome, because no machine computes on a payload.
//! Only payloads that state *refers to* can be removed. Payloads that a machine holds in state (the body of a task, a value, a mail) are read from the log again when an older checkpoint is folded forward, so machines always report them as needed.
//! Whether a reference is dead is decided by a fold that was made from durable entries and compared with the live one. References never become live again, because state refers only to payloads of the command that it processes.
//! So a restart from any checkpoint reaches a state that does not need the removed payloads.
//! Only a query of past state (`--at`) can still refer to them; its answer reports that they were erased.
//!
//! The amount of work is limited: a fixed number of bytes is scanned after each checkpoint, and more only if state released payloads or the scan freed space.
//! On an idle node, expiry still releases payloads (old messages, unreferenced blobs). The loop notices that state refers to less than at the last checkpoint and makes two more when idle; the second is needed because nothing above the second newest checkpoint is rewritten.
//!
//! Compaction runs on the checkpointer's thread when that is idle, one part of the log at a time.
//! A part without payloads that could become unreferenced is not scanned again.
//! A full disk stops it, because the new part is written before the old one is removed. The next checkpoint tries again.

use super::rewriting::Rewriting;
use crate::common::fault::Trouble;
use std::collections::{HashMap, VecDeque};
use synod_core::entry::{self, Entry};
use synod_core::fold::Fold;
use synod_core::history::{Recorded, Succession};
use synod_core::ids::Index;
use synod_core::machines::Machines;
use synod_log::Part;

/// A part is rewritten when at least one byte in this many is dead, so that freeing a byte costs at most two bytes written.
const ONE_IN: u64 = 3;
/// Bytes scanned after every checkpoint; more only if it is worthwhile.
const LOOK: u64 = 256 << 20;
/// Additional bytes to scan for each byte that state released or a rewrite freed.
const PAYS: u64 = 4;

/// The length of a payload's salt, which is removed with it.
const SALT: usize = 16;

/// The results of earlier scans.
#[derive(Default)]
pub(crate) struct Looked {
    /// By generation.
    parts: HashMap<u64, Look>,
    /// Additional bytes to scan because state released payloads.
    owed: u64,
}

impl Looked {
    /// Adds to the scan budget for this many released bytes.
    pub fn owe(&mut self, released: u64) {
        self.owed = self.owed.saturating_add(released.saturating_mul(PAYS));
    }
}

/// The result of scanning a part.
#[derive(Clone, Copy, Default)]
struct Look {
    /// Bytes of unreferenced payloads.
    dead: u64,
    /// Whether it contains referenced payloads, which can become unreferenced later.
    mortal: bool,
    /// The round in which it was last scanned.
    round: u64,
}

/// One round of compaction for one space, after a checkpoint.
pub(crate) struct Compactor {
    pub rewriting: Rewriting,
    fold: Fold,
    parts: VecDeque<Part>,
    /// Bytes left of the fixed scan budget.
    room: u64,
}

impl Compactor {
    /// Starts a round: `fold` is that of the checkpoint, and only parts up to and including the position `floor` are rewritten.
    pub fn new(
        mut rewriting: Rewriting,
        fold: Fold,
        floor: u64,
        looked: &mut Looked,
    ) -> Result<Compactor, Trouble> {
        let all = rewriting.parts()?;
        looked.parts.retain(|generation, _| all.iter().any(|part| part.generation == *generation));
        let mut parts: Vec<Part> = all.into_iter().filter(|part| part.next.0 <= floor + 1).collect();
        parts.retain(|part| {
            looked.parts.get(&part.generation).is_none_or(|look| look.mortal || look.dead > 0)
        });
        // Those scanned longest ago come first.
        parts.sort_by_key(|part| {
            (looked.parts.get(&part.generation).map_or(0, |look| look.round), part.first)
        });
        Ok(Compactor { rewriting, fold, parts: parts.into(), room: LOOK })
    }

    /// Scans one part and rewrites it if that is worthwhile; false if none is left or the budget is used up.
    pub fn step(&mut self, looked: &mut Looked) -> Result<bool, Trouble> {
        let Some(part) = self.parts.pop_front() else {
            // Everything was scanned: remaining dead payloads lie above the floor, and those parts come first in the next round.
            looked.owed = 0;
            return Ok(false);
        };
        if self.room == 0 && looked.owed == 0 {
            return Ok(false);
        }
        looked.owed = looked.owed.saturating_sub(part.bytes.saturating_sub(self.room));
        self.room = self.room.saturating_sub(part.bytes);
        let Some(begin) = self.rewriting.shared.files.history.place(part.first.0).map_err(Trouble::later)?
        else {
            return Ok(true);
        };
        let machines = &self.fold.machines;
        let round = looked.parts.values().map(|look| look.round).max().unwrap_or(0);
        let mut look = Look { round: round + 1, ..Look::default() };
        let mut scan = Scan::new(begin);
        self.rewriting.read(&part, |_, bytes| scan.look(machines, bytes, &mut look))?;
        if look.dead > 0 && look.dead * ONE_IN >= part.bytes {
            let mut scan = Scan::new(begin);
            if let Some(bytes) = self.rewriting.rewrite(&part, |_, bytes| scan.thin(machines, bytes))? {
                self.rewriting.shared.numbers.given_back.add(bytes);
                looked.owed = looked.owed.saturating_add(bytes.saturating_mul(PAYS));
                return Ok(true);
            }
        }
        looked.parts.insert(part.generation, look);
        let dead = looked.parts.values().map(|look| look.dead).sum();
        self.rewriting.shared.numbers.dead_bytes.set(dead);
        Ok(true)
    }
}

/// Walks through entries in order and counts the index of each request.
struct Scan {
    next: u64,
    succession: Succession,
}

impl Scan {
    fn new((next, succession): (u64, Succession)) -> Scan {
        Scan { next, succession }
    }

    /// The index of the entry's first request; `None` if the entry has no requests that count.
    fn first(&mut self, bytes: &[u8]) -> Option<u64> {
        let requests = self.succession.count(bytes);
        let first = self.next;
        self.next += requests;
        (requests > 0).then_some(first)
    }

    /// Counts the dead payloads of an entry.
    fn look(&mut self, machines: &Machines, bytes: &[u8], look: &mut Look) {
        let Some(first) = self.first(bytes) else { return };
        let Ok(entry) = Entry::parse(bytes) else { return };
        let mut record = Vec::new();
        for nth in (0..entry.len()).filter(|nth| entry.payloads_of(*nth) > 0) {
            let Some(recorded) = Recorded::of(&entry, nth) else { continue };
            for ordinal in 0..recorded.payloads {
                let held = recorded.payload(ordinal).and_then(|payload| payload.bytes);
                let Some(bytes) = held else { continue };
                let mut commands = recorded.commands().iter();
                if !commands.any(|command| Machines::recall(command, ordinal, &mut record).is_some()) {
                    continue;
                }
                match recorded.keeps(machines, Index(first + nth as u64), ordinal) {
                    true => look.mortal = true,
                    false => look.dead += (SALT + bytes.len()) as u64,
                }
            }
        }
    }

    /// The entry without its dead payloads.
    fn thin(&mut self, machines: &Machines, bytes: &[u8]) -> Option<Vec<u8>> {
        let first = self.first(bytes)?;
        let entry = Entry::parse(bytes).ok()?;
        // The callback is called for each payload; this reads each request only once.
        let mut read: Option<(usize, Option<Recorded<'_>>)> = None;
        entry::erase(bytes, |asked| {
            if read.as_ref().is_none_or(|(nth, _)| *nth != asked.request) {
                read = Some((asked.request, Recorded::of(&entry, asked.request)));
            }
            let recorded = read.as_ref().and_then(|(_, recorded)| recorded.as_ref());
            let index = Index(first + asked.request as u64);
            recorded.is_some_and(|recorded| !recorded.keeps(machines, index, asked.ordinal))
        })
    }
}
