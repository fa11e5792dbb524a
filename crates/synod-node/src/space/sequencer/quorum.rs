//! The sequencer of a cluster: a majority of members decides, by Raft, or the servers of NATS do.
//!
//! ```text
//!   loop ── propose ──▶ engine ──▶ journals of all members ──▶ a majority has flushed: decided
//!     ▲                                                              │
//!     └── into the space's log, folded, answered ◀── next ───────────┘
//! ```
//!
//! The space's log is flushed later than the answers leave, because the journals have what it lacks after a crash.
//! The entry with index `i` of the cluster has the position `base + i + 1` in the log of every member; `base` is where the log ended when the cluster began.
//! Entries that are only about the cluster stand in the log as entries of epoch 0, which every fold ignores.

use super::Sequencer;
use crate::common::clock::SharedClock;
use std::collections::VecDeque;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_core::entry::{Header, Request, compose};
use synod_core::fold::FOLD_VERSION;
use synod_core::fold::Fold;
use synod_core::ids::{Epoch, Index, Millis};
use synod_log::{Class, Delivered, Fault, Log, Position};
use synod_raft::{Decided, Group, Journal};

/// The log is flushed after this many bytes; after a pause, the space does it.
const FLUSH: usize = 1 << 20;
/// Without a journal, also after this time: nothing else would notice a disk that hangs while small writes never pause.
const FLUSH_AFTER: Duration = Duration::from_secs(2);

/// One member's sequencer. See the [module](self).
pub(crate) struct Quorum {
    engine: Arc<dyn Group>,
    /// Raft decides, and not NATS.
    has_journal: bool,
    base: u64,
    clock: Arc<SharedClock>,
    /// A decided entry for which the disk had no room.
    held_up: VecDeque<Decided>,
    /// Bytes appended since the last flush.
    unflushed: usize,
    /// When the first of them was appended, if there is no journal.
    unflushed_since: Option<Instant>,
    /// The log says that it belongs to a cluster.
    is_shared: bool,
    /// The disk has only its margin left.
    is_short: bool,
}

impl Quorum {
    pub fn new(engine: Arc<dyn Group>, base: u64, clock: Arc<SharedClock>) -> Quorum {
        Quorum {
            has_journal: engine.journal().is_some(),
            engine,
            base,
            clock,
            held_up: VecDeque::new(),
            unflushed: 0,
            unflushed_since: None,
            is_shared: false,
            is_short: false,
        }
    }
}

/// An entry that every fold ignores.
pub(crate) fn nothing() -> Vec<u8> {
    let header = Header {
        fold_version: FOLD_VERSION,
        writer: 0,
        epoch: Epoch(0),
        seq: 0,
        time: Millis(0),
        known: Index(0),
        known_digest: [0; 32],
    };
    compose(&header, std::iter::empty::<&Request>())
}

impl Sequencer for Quorum {
    fn term(&self) -> Option<u64> {
        self.engine.leads()
    }

    fn is_alone(&self) -> bool {
        false
    }

    fn is_free(&self) -> bool {
        true
    }

    fn takes_several(&self) -> bool {
        self.has_journal
    }

    fn has_news(&self) -> bool {
        self.held_up.is_empty() && self.engine.has_news()
    }

    fn propose(&mut self, log: &mut dyn Log, entry: Vec<u8>, class: Class) -> Result<(), Fault> {
        let is_full = class == Class::Normal && !log.has_room_for_work();
        self.engine.cramp(is_full || self.is_short);
        if is_full {
            return Err(Fault::Full { dir: "the leader".to_owned(), class: "work" });
        }
        self.engine.propose(entry);
        Ok(())
    }

    fn next(&mut self, log: &mut dyn Log, _: &Fold) -> Result<Option<Delivered>, Fault> {
        while let Some(decided) = self.held_up.pop_front().or_else(|| self.engine.next()) {
            let position = Position(self.base + decided.index + 1);
            // After a restart, entries that the log has already may be decided again.
            if position <= log.tail() {
                continue;
            }
            let entry = decided.entry.as_ref().map_or_else(nothing, |entry| entry.to_vec());
            let bytes = entry.len();
            match log.append(entry, Class::Reserved) {
                Ok(_) => {
                    if self.unflushed == 0 && !self.has_journal {
                        self.unflushed_since = Some(Instant::now());
                    }
                    self.unflushed += bytes;
                    self.engine.took(decided.index + 1);
                }
                Err(Fault::Full { .. }) => {
                    self.engine.cramp(true);
                    // No query may be answered without it.
                    self.engine.took(decided.index);
                    self.held_up.push_front(decided);
                    return Ok(None);
                }
                Err(fault) => return Err(fault),
            }
            let delivered = log.deliver();
            if !self.is_shared {
                match log.share() {
                    // Tried again with the next entry.
                    Err(Fault::Full { .. }) => {}
                    shared => self.is_shared = shared.map(|()| true)?,
                }
            }
            return Ok(delivered);
        }
        Ok(None)
    }

    fn note_shortage(&mut self, is_short: bool) {
        self.is_short = is_short;
    }

    fn released(&mut self, log: &mut dyn Log) -> Result<Position, Fault> {
        if self.unflushed >= FLUSH || self.unflushed_since.is_some_and(|since| since.elapsed() > FLUSH_AFTER)
        {
            log.sync()?;
        }
        if log.durable() == log.tail() {
            (self.unflushed, self.unflushed_since) = (0, None);
        }
        self.engine.stored(log.durable().0.saturating_sub(self.base));
        self.engine.trimmed(log.oldest().0.saturating_sub(self.base + 1));
        self.engine.cramp(self.is_short || !self.held_up.is_empty() || !log.has_room_for_work());
        Ok(log.tail())
    }

    fn barrier(&mut self) -> u64 {
        self.engine.barrier()
    }

    fn passed(&self) -> u64 {
        self.engine.passed()
    }

    fn clock(&self) -> Option<&SharedClock> {
        Some(&self.clock)
    }

    fn journal(&self) -> Option<Journal> {
        self.engine.journal()
    }
}
