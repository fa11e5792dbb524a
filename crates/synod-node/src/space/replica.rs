//! The state and event log of a space, as every replica has them, and the only function that applies entries to them.
//!
//! ```text
//!   newest valid checkpoint ─▶ end of the log ─┐
//!                                              ├─▶ apply ─▶ state, event log, points of history
//!                                new entries ──┘      └───▶ Folded: what the caller must act on
//! ```
//!
//! [`step`] is the only caller of [`Fold::apply`] in the product. So a start, the running node, a query of past state and a checkpoint always reach the same state.

use super::Fatal;
use super::answers::past;
use super::shared::Shared;
use super::upkeep::redactor;
use super::upkeep::redactor::Erasure;
use crate::common::clock::Clock;
use crate::common::fault::StartError;
use crate::store::checkpoints::SavedCheckpoint;
use crate::store::damage::consistency;
use crate::store::history::points::Points;
use crate::store::replay::step;
use crate::store::uptime::{Ran, WORTH_NOTING_MS};
use crate::store::{checkpoints, event_log};
use std::cmp::Ordering;
use std::sync::Arc;
use std::time::Duration;
use synod_core::fold::{Applied, Fold};
use synod_core::ids::Index;
use synod_log::{Delivered, Log, Position, Read};

/// Bytes of the log read at once.
const CHUNK: usize = 4 << 20;

/// The results of an entry that the caller must act on. They are the same on every replica.
pub(crate) struct Folded {
    pub position: Position,
    /// The index of its last request.
    pub last: Index,
    pub requests: u64,
    /// The machines that emitted events, one bit per tag.
    pub machines: u32,
    /// What its events are about, as far as queries wait for that.
    pub subjects: Vec<super::shared::news::Subject>,
    /// Rights or settings may have changed.
    pub rights: bool,
    /// A checkpoint is due at this entry.
    pub marked: bool,
    /// Payloads to erase from the files.
    pub erased: Vec<Erasure>,
}

/// The state and event log of a space. See the [module](self).
pub(crate) struct Replica {
    pub fold: Fold,
    pub event_log: event_log::Writer,
    pub shared: Arc<Shared>,
}

/// A replica after opening.
pub(crate) struct Opened {
    pub replica: Replica,
    /// The checkpoint it was loaded from.
    pub base: Option<SavedCheckpoint>,
    /// Entries, requests and bytes folded after the checkpoint.
    pub tail: (u64, u64, u64),
    /// Bytes of payloads that state referred to at the checkpoint.
    pub referred: u64,
    /// Redactions that may not be applied to the files yet.
    pub erasures: Vec<Erasure>,
}

impl Replica {
    /// Loads the newest valid checkpoint and folds the entries after it.
    pub fn open(shared: &Arc<Shared>, log: &mut dyn Log) -> Result<Opened, StartError> {
        shared.files.room.tend_ballast(0);
        let dir = shared.files.event_log_dir();
        let mut event_log = event_log::Writer::open(&dir).map_err(StartError::io("open", dir))?;
        let (fold, base) = begin(shared, log, &mut event_log)?;
        let reached = base.as_ref().map_or((0, 0), |saved| (saved.position, saved.index));
        shared.weight.written(fold.weight(), base.as_ref().map_or(0, |saved| saved.bytes));
        shared.files.history.begin(Points::load(&shared.files.history_file(), reached));
        let referred = fold.machines.referred();
        let mut erasures =
            redactor::begun(&shared.files.dir).map_err(StartError::io("read", &shared.files.dir))?;
        let mut replica = Replica { fold, event_log, shared: shared.clone() };
        let tail = replica.catch_up(log, Position(reached.0), &mut erasures)?;
        erasures.iter().for_each(|what| shared.files.history.hide(what.index, &what.ordinals));
        Ok(Opened { replica, base, tail, referred, erasures })
    }

    /// Folds everything after a position. Returns the number of entries, requests and bytes.
    fn catch_up(
        &mut self,
        log: &mut dyn Log,
        mut reached: Position,
        erasures: &mut Vec<Erasure>,
    ) -> Result<(u64, u64, u64), StartError> {
        let name = self.shared.name.clone();
        let mut known: std::collections::BTreeSet<_> = erasures.iter().map(Erasure::key).collect();
        let (mut entries, mut requests, mut bytes) = (0, 0, 0);
        loop {
            let read = log.read(reached.next(), CHUNK);
            let read = read.map_err(|source| StartError::Log { space: name.clone(), source })?;
            let Read::Entries(found) = read else {
                let what = format!("the log does not contain position {}", reached.next());
                return Err(lost(&self.shared, what));
            };
            let Some(last) = found.last() else { return Ok((entries, requests, bytes)) };
            reached = last.position;
            for delivered in &found {
                let folded = self.apply(delivered).map_err(|what| lost(&self.shared, what))?;
                // Started redactions are recorded in a file. Those ordered by the entries folded here may or may not be finished.
                for ordered in folded.iter().flat_map(|folded| &folded.erased) {
                    if known.insert(ordered.key()) {
                        erasures.push(ordered.clone());
                    }
                }
                if self.event_log.is_heavy() {
                    // The loop retries a failed write and reports it.
                    let _ = self.event_log.flush();
                }
                requests += folded.map_or(0, |folded| folded.requests);
                bytes += delivered.entry.len() as u64;
                entries += 1;
            }
        }
    }

    /// Folds an entry from the log; `None` if it does not count, like a repeat.
    pub fn apply(&mut self, delivered: &Delivered) -> Result<Option<Folded>, String> {
        let Applied::Folded { first, last } = step(&mut self.fold, delivered)? else { return Ok(None) };
        let position = delivered.position.0;
        let (requests, effects) = ((last.0 + 1).saturating_sub(first.0), self.fold.effects());
        if requests > 0 {
            self.shared.files.history.note(first.0, position, delivered.entry.len());
        }
        match position.cmp(&self.event_log.tail().0) {
            Ordering::Greater => self.event_log.push(position, requests as u32, effects),
            Ordering::Equal => self.compare_ends()?,
            Ordering::Less => {}
        }
        Ok(Some(Folded {
            position: delivered.position,
            last,
            requests,
            machines: effects.machines,
            subjects: self.shared.news.subjects(effects),
            rights: effects.changes_rights(),
            marked: effects.is_marked(),
            erased: effects.erased().into_iter().map(Erasure::new).collect(),
        }))
    }

    /// Checks that the event log ends with the entry that was just folded.
    fn compare_ends(&self) -> Result<(), String> {
        let (_, index, time) = self.event_log.tail();
        let (here, folded) = (self.fold.index(), self.fold.effects().time.0);
        if (index, time) == (here.0, folded) {
            return Ok(());
        }
        Err(format!(
            "the event log ends at index {index} of {}, but the log has index {here} of {} there; they do not belong together; {}",
            consistency::date(time),
            consistency::date(folded),
            consistency::WHAT_TO_DO
        ))
    }

    /// The clock for a replica that starts to lead. `heard` is the time of the last leader, if this replica knows it.
    pub fn clock(&self, heard: Option<(u64, Duration)>) -> Clock {
        let (last, source) = (self.fold.time().0, &*self.shared.source);
        match heard {
            // The last leader kept the time; the system clock of this machine may differ.
            Some(heard) => Clock::taken_over(last, heard, source),
            None => Clock::new(last.max(self.ran().map_or(0, |ran| ran.until.min(source.wall_ms()))), source),
        }
    }

    fn ran(&self) -> Option<Ran> {
        self.shared.uptime.as_ref()?.before
    }

    /// How long no node has served the space before `now`, if that is much less than the time since its last entry.
    pub fn away(&self, heard: Option<(u64, Duration)>, now: u64) -> Option<u64> {
        let was = self.fold.time().0;
        let ran = match heard {
            Some((time, _)) => time.min(now).saturating_sub(was),
            None => self.ran()?.between(was, now),
        };
        (ran >= WORTH_NOTING_MS).then(|| now - was - ran)
    }

    /// Formats the reason why the process must end.
    pub fn fatal(&self, what: impl std::fmt::Display) -> Fatal {
        Fatal(format!("space `{}`: {what}", self.shared.name))
    }
}

fn lost(shared: &Shared, what: String) -> StartError {
    StartError::Fold { space: shared.name.clone(), what }
}

/// Chooses the checkpoint to start from: the newest one that the event log reaches, so that the event log has no gap and its end is compared with the log.
fn begin(
    shared: &Shared,
    log: &dyn Log,
    event_log: &mut event_log::Writer,
) -> Result<(Fold, Option<SavedCheckpoint>), StartError> {
    let failed = || StartError::io("read", shared.files.checkpoint_dir());
    let (tail, oldest) = (log.tail().0, log.oldest().0);
    let (trailed, reached, time) = event_log.tail();
    let is_reached = |saved: &SavedCheckpoint| {
        saved.position < trailed || (saved.position, saved.index, saved.time) == (trailed, reached, time)
    };
    let usable = |saved: &SavedCheckpoint| saved.position <= tail && saved.position + 1 >= oldest;
    let (fold, saved) = match past::base(shared, |saved| usable(saved) && is_reached(saved)) {
        Ok((fold, None)) if oldest <= 1 => (fold, None),
        // The event log is lost, and the entries before the checkpoint are trimmed: it starts again after a checkpoint.
        Ok((_, None)) => past::base(shared, usable).map_err(failed())?,
        found => found.map_err(failed())?,
    };
    let from = saved.as_ref().map_or((0, 0), |saved| (saved.position, saved.index));
    if from.0 + 1 < oldest {
        let what = format!("the log starts at position {oldest}, and no checkpoint reaches that far");
        return Err(lost(shared, format!("{what}; {}", consistency::WHAT_TO_DO)));
    }
    let checkpoints = checkpoints::list(&shared.files.checkpoint_dir()).map_err(failed())?;
    let passed_over = checkpoints.iter().rfind(|saved| usable(saved)).filter(|saved| saved.index > from.1);
    if let Some(saved) = passed_over.filter(|saved| consistency::is_foreign(&shared.files, saved)) {
        return Err(lost(shared, consistency::foreign(saved)));
    }
    if reached < from.1 {
        event_log.clear().map_err(StartError::io("clear", shared.files.event_log_dir()))?;
    }
    Ok((fold, saved))
}
