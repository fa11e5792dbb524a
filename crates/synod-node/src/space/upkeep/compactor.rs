//! Compaction: makes the disk follow what is kept. After each checkpoint it goes through the closed parts of the log.
//!
//! | a part | what happens to it |
//! |---|---|
//! | beyond the limit of the history | what state refers to is [retained](crate::store::history::retained), and the part is trimmed |
//! | below the second newest checkpoint, with a third or more dead payloads | it is rewritten without them |
//! | large and not compressed | it is compressed |
//! | a retained file with a third or more dead | it is rewritten, or removed |
//!
//! **Why this is safe.** Only payloads are removed, never headers: every chain still verifies, and folding such an entry gives the same outcome, because no machine computes on a payload.
//! Whether a payload is dead is decided by a fold that was made from durable entries and compared with the live one.
//! It never becomes live again, because state takes payloads only from the command that it processes, or from its own bodies.
//! So a restart from any checkpoint reaches a state that does not need the removed payloads.
//! Only a query of past state (`--at`) can still refer to them; its answer reports that they were erased.
//!
//! The search for dead payloads is limited: a fixed number of bytes is scanned after each checkpoint, and more only if state released payloads or the scan freed space.
//! On an idle node, expiry still releases payloads. The loop notices that state refers to less than at the last checkpoint and makes two more.
//!
//! Compaction runs on the checkpointer's thread when that is idle, one part at a time.
//! A part without payloads that could die is not scanned again.

use super::rewriting::Rewriting;
use super::sieve::{Count, Look, Sieve};
use crate::common::fault::Trouble;
use crate::store::checkpoints;
use crate::store::history::retained::Draft;
use std::collections::{HashMap, VecDeque};
use std::ops::Range;
use synod_core::fold::Fold;
use synod_log::{Part, Position};

/// Bytes scanned after every checkpoint; more only if it is worthwhile.
const LOOK: u64 = 128 << 20;
/// Additional bytes to scan for each byte that state released or a rewrite freed.
const PAYS: u64 = 4;
/// The first segments of a log are smaller than this, and worth a rewrite only if the disk is nearly full.
const COMPRESSED_MIN: u64 = 8 << 20;

/// A file with entries.
#[derive(Clone)]
enum Piece {
    Retained(Range<u64>),
    Part(Part),
}

impl Piece {
    /// Orders them by age.
    fn key(&self) -> (bool, u64) {
        match self {
            Piece::Retained(indexes) => (false, indexes.start),
            Piece::Part(part) => (true, part.first.0),
        }
    }
}

/// The results of earlier scans.
#[derive(Default)]
pub(crate) struct Looked {
    /// With the number of each scan.
    pieces: HashMap<(bool, u64), (Look, u64)>,
    scans: u64,
    /// Additional bytes to scan because state released payloads.
    owed: u64,
    /// The setting under which they were made.
    retains_bodies: u64,
}

impl Looked {
    /// Adds to the scan budget for this many released bytes.
    pub fn owe(&mut self, released: u64) {
        self.owed = self.owed.saturating_add(released.saturating_mul(PAYS));
    }
}

/// The positions of three checkpoints; 0 for one that does not exist.
#[derive(Clone, Copy)]
pub(crate) struct Bounds {
    /// The history up to here is beyond its limit.
    pub floor: u64,
    pub second: u64,
    pub newest: u64,
}

/// One round of compaction for one space, after a checkpoint.
pub(crate) struct Compactor {
    pub rewriting: Rewriting,
    fold: Fold,
    bounds: Bounds,
    /// The parts to trim; `None` when that is done.
    expired: Option<VecDeque<Part>>,
    pieces: VecDeque<Piece>,
    /// Bytes left of the fixed scan budget.
    room: u64,
}

impl Compactor {
    /// Starts a round: `fold` is that of the newest checkpoint.
    pub fn new(
        mut rewriting: Rewriting,
        fold: Fold,
        bounds: Bounds,
        looked: &mut Looked,
    ) -> Result<Compactor, Trouble> {
        let (settings, mut parts) = (fold.settings(), rewriting.parts()?);
        let is_expired = |part: &mut Part| part.next.0 <= bounds.floor + 1 && settings.rules().seals_runs();
        let expired = Some(parts.extract_if(.., is_expired).collect());
        let retained = rewriting.shared.files.history.retained.list().map_err(Trouble::later)?;
        let mut all: Vec<_> =
            retained.iter().cloned().map(Piece::Retained).chain(parts.into_iter().map(Piece::Part)).collect();
        let is_same = std::mem::replace(&mut looked.retains_bodies, settings.retain_task_bodies)
            == settings.retain_task_bodies;
        looked.pieces.retain(|key, _| is_same && all.binary_search_by_key(key, Piece::key).is_ok());
        let mut own = Compactor { rewriting, fold, bounds, expired, pieces: VecDeque::new(), room: LOOK };
        let look = |piece: &Piece| looked.pieces.get(&piece.key());
        all.retain(|piece| {
            own.compresses(piece) || own.sifts(piece) && look(piece).is_none_or(|it| it.0.can_shrink())
        });
        // Retention deletes the oldest first. Then come those that were scanned longest ago.
        let oldest =
            all.iter().find(|piece| look(piece).is_none_or(|it| it.0.is_mostly_mortal())).map(Piece::key);
        all.sort_by_key(|piece| {
            (!own.compresses(piece), Some(piece.key()) != oldest, look(piece).map(|it| it.1))
        });
        own.pieces = all.into();
        Ok(own)
    }

    /// Whether it must not rest, because a limit or the disk is at stake.
    pub fn is_urgent(&self) -> bool {
        self.expired.is_some()
            || self.rewriting.shared.files.room.is_low(self.rewriting.shared.numbers.log_bytes.get())
    }

    fn compresses(&self, piece: &Piece) -> bool {
        let least = if self.rewriting.shared.files.room.is_low(0) { 0 } else { COMPRESSED_MIN };
        matches!(piece, Piece::Part(part) if !part.compressed && part.bytes >= least && part.next.0 <= self.bounds.newest + 1)
            && self.fold.settings().rules().seals_runs()
    }

    fn sifts(&self, piece: &Piece) -> bool {
        !matches!(piece, Piece::Part(part) if part.next.0 > self.bounds.second + 1)
    }

    /// Handles one file; false if none is left or the budget is used up.
    pub fn step(&mut self, looked: &mut Looked) -> Result<bool, Trouble> {
        self.rewriting.goes_on()?;
        if let Some(part) = self.expired.as_mut().map(VecDeque::pop_front) {
            return part
                .map_or(Ok(()), |part| self.retain(&part))
                .and_then(|()| self.trim(part))
                .map(|()| true);
        }
        let Some(piece) = self.pieces.pop_front() else {
            looked.owed = 0;
            return Ok(false);
        };
        let compresses = self.compresses(&piece);
        if self.room == 0 && looked.owed == 0 && !compresses {
            return Ok(false);
        }
        let look = match &piece {
            Piece::Retained(indexes) => self.sift_retained(indexes)?,
            Piece::Part(part) => self.sift_part(part, compresses)?,
        };
        let Some(mut look) = look else { return Ok(true) };
        if !compresses {
            looked.owed = looked.owed.saturating_sub(look.bytes.saturating_sub(self.room));
            self.room = self.room.saturating_sub(look.bytes);
        }
        if look.is_worth_it() {
            looked.owe(look.dead);
            self.prefer_the_next_after(&piece);
        }
        if look.is_worth_it() || compresses {
            look.bytes -= std::mem::take(&mut look.dead);
        }
        looked.scans += 1;
        looked.pieces.insert(piece.key(), (look, looked.scans));
        self.rewriting.shared.numbers.dead_bytes.set(looked.pieces.values().map(|it| it.0.dead).sum());
        Ok(true)
    }

    fn prefer_the_next_after(&mut self, piece: &Piece) {
        let later = self.pieces.iter().map(Piece::key).zip(0..).filter(|(key, _)| *key > piece.key());
        if let Some(next) = later.min().and_then(|(_, at)| self.pieces.remove(at)) {
            self.pieces.push_front(next);
        }
    }

    /// Where a part begins, and its indexes; `None` if it is trimmed already.
    fn place(&self, part: &Part) -> Result<Option<(Count, Range<u64>)>, Trouble> {
        let place = |at: Position| self.rewriting.shared.files.history.place(at.0).map_err(Trouble::later);
        Ok(place(part.first)?.zip(place(part.next)?).map(|(begin, (end, _))| (Count(begin), begin.0..end)))
    }

    /// Copies what state refers to out of a part.
    fn retain(&self, part: &Part) -> Result<(), Trouble> {
        if self.rewriting.channel.with_log(|log| Ok(log.oldest()))? >= part.next {
            return Ok(());
        }
        let unread = || Trouble::Later(format!("cannot read the log from position {}", part.first));
        let (mut count, indexes) = self.place(part)?.ok_or_else(unread)?;
        let (sieve, mut draft) = (Sieve::new(&self.fold, &indexes), Draft::default());
        let is_read = self.rewriting.read(part, |_, bytes| {
            sieve.retain(count.next(bytes), bytes, &mut draft);
        })?;
        is_read.then_some(()).ok_or_else(unread)?;
        self.rewriting.shared.files.history.retained.write(&indexes, draft).map_err(Trouble::later)
    }

    /// Trims a part. After the last, it removes what only the trimmed log needed.
    fn trim(&mut self, part: Option<Part>) -> Result<(), Trouble> {
        let oldest = self
            .rewriting
            .channel
            .with_log(move |log| part.map_or(Ok(()), |part| log.trim(part.next)).map(|()| log.oldest().0))?;
        let files = &self.rewriting.shared.files;
        if part.is_some() {
            files.history.trim(oldest);
            return Ok(());
        }
        self.expired = None;
        checkpoints::trim(&files.checkpoint_dir(), oldest)
            .and_then(|()| files.history.shorten(&files.history_file(), self.bounds.newest))
            .map_err(Trouble::later)
    }

    fn sift_retained(&self, indexes: &Range<u64>) -> Result<Option<Look>, Trouble> {
        let (files, sieve) = (&self.rewriting.shared.files.history.retained, Sieve::new(&self.fold, indexes));
        let (mut look, mut draft) = (Look::default(), Draft::default());
        let read = files.each(indexes, |it| {
            let kept = sieve.retain(it.first..it.first + it.requests, &it.entry, &mut draft);
            (look.bytes, look.mortal) = (look.bytes + it.entry.len() as u64, look.mortal + kept);
        });
        read.map_err(Trouble::later)?;
        look.dead = look.bytes - look.mortal;
        if look.is_worth_it() {
            files.write(indexes, draft).map_err(Trouble::later)?;
        }
        Ok(Some(look))
    }

    fn sift_part(&mut self, part: &Part, compresses: bool) -> Result<Option<Look>, Trouble> {
        let wanted = Part { compressed: part.compressed || compresses, ..*part };
        if !self.sifts(&Piece::Part(*part)) {
            return self.rewriting.rewrite(&wanted, |_, _| None).map(|_| None);
        }
        let Some((begin, indexes)) = self.place(part)? else { return Ok(None) };
        let (sieve, mut look, mut count) = (Sieve::new(&self.fold, &indexes), Look::default(), begin);
        if !self.rewriting.read(part, |_, bytes| sieve.look(count.next(bytes), bytes, &mut look))? {
            return Ok(None);
        }
        if look.is_worth_it() || compresses {
            let mut count = begin;
            let thin = |_, bytes: &[u8]| (look.dead > 0).then(|| sieve.thin(count.next(bytes), bytes))?;
            let Some(freed) = self.rewriting.rewrite(&wanted, thin)? else { return Ok(None) };
            let shared = &self.rewriting.shared;
            shared.numbers.given_back.add(if look.dead > 0 { freed } else { 0 });
            shared.files.history.thin(part.first.0..part.next.0, look.bytes - look.dead);
        }
        Ok(Some(look))
    }
}
