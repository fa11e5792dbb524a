//! Makes checkpoints on a separate thread, so that the fold is never paused. Every checkpoint also tests a restart.
//!
//! ```text
//!   loop:          … entry · entry · entry with a mark ─▶ Job { position, index, outcomes digest } … continues
//!   checkpointer:  newest checkpoint ─▶ fold the log up to the position ─▶ equal digests? ─▶ flush the event log ─▶ save ─▶ thin
//! ```
//!
//! The checkpointer sees only what a restart would see: the newest checkpoint and the log on disk.
//! If its outcome differs from that of the live fold, one of the two is wrong, and the node stops instead of guessing which (docs/adr/0004).
//!
//! There is one such thread per node, with a low scheduling priority.
//! It also rewrites old parts of the log, in the order of the requests: redactions at once, compaction when it is otherwise idle.

use super::compactor::{Bounds, Compactor, Looked};
use super::redactor::{Erasing, Erasure};
use super::rewriting::Rewriting;
use crate::common::fault::Trouble;
use crate::space::answers::past;
use crate::space::answers::past::{Replayed, Walk};
use crate::space::queues::channel::{LoopChannel, Message};
use crate::space::shared::Shared;
use crate::store::checkpoints::{Retention, SavedCheckpoint};
use crate::store::{checkpoints, event_log, history};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::mpsc::{Receiver, RecvTimeoutError, TryRecvError};
use std::time::{Duration, Instant};
use synod_core::entry::Digest;
use synod_core::fold::Fold;
use synod_log::{Position, Read, Rewriter};

/// A message to the checkpointer.
pub(crate) enum Order {
    /// Make a checkpoint.
    Checkpoint(Job),
    /// Remove redacted payloads from the files.
    Erase(Rewriting, Vec<Erasure>),
    /// Other work that rewrites the log, which only one thread may do.
    Rewrite(Arc<Shared>, Box<dyn FnOnce() + Send>),
    /// Drop what is left of a deleted space.
    Forget(String),
}

/// A checkpoint to be made.
pub(crate) struct Job {
    pub shared: Arc<Shared>,
    pub channel: LoopChannel,
    /// The position of the entry that ends with the mark; it is durable.
    pub position: u64,
    /// Its last index.
    pub index: u64,
    /// The digest of outcomes that the live fold had at this index.
    pub outcomes: Digest,
    /// Bytes of payloads that state refers to at this index.
    pub referred: u64,
    /// Bytes of payloads that state released since the previous mark.
    pub released: u64,
    /// For rewriting the log afterwards.
    pub rewriter: Box<dyn Rewriter>,
}

/// The outcome of a job.
pub(crate) enum Made {
    /// The checkpoint is durable.
    Saved {
        index: u64,
        bytes: u64,
        /// The checkpoint up to which the settings let the log be trimmed.
        floor: Option<SavedCheckpoint>,
        /// The log position of the oldest payload that state refers to; `None` if there is none.
        oldest: Option<u64>,
    },
    /// The checkpoint could not be made; the next mark tries again.
    Failed(String),
    /// Folding the log again gave another outcome.
    Diverged(String),
}

/// Delay before a failed operation is tried again.
const AGAIN: Duration = Duration::from_secs(10);

/// A space with more requests than this in a millisecond is busy.
const BUSY: u128 = 2;
/// Compaction of a busy space rests this many times as long as it has worked.
const RESTS: u32 = 20;
/// How often it looks whether the space is still busy.
const NAP: Duration = Duration::from_millis(500);

/// The state of the checkpointer's thread.
#[derive(Default)]
pub(crate) struct Checkpointer {
    /// Unfinished redactions, by space.
    erasing: HashMap<String, Erasing>,
    /// Some of them are new and not tried yet.
    fresh: bool,
    /// Running compactions, by space.
    compactors: HashMap<String, Compactor>,
    looked: HashMap<String, Looked>,
    /// The pause before the next step of a compaction, and the requests of its space before that.
    rest: Duration,
    requests: u64,
}

/// Handles orders until the channel closes.
pub(crate) fn run(orders: &Receiver<Order>) {
    synod_host::lower_thread_priority();
    let mut checkpointer = Checkpointer::default();
    loop {
        let busy = checkpointer.fresh || !checkpointer.compactors.is_empty();
        let next = match busy {
            true if checkpointer.fresh => {
                orders.try_recv().map_err(|error| error == TryRecvError::Disconnected)
            }
            true => orders
                .recv_timeout(checkpointer.rest.min(NAP))
                .map_err(|error| error == RecvTimeoutError::Disconnected),
            false if checkpointer.erasing.is_empty() => orders.recv().map_err(|_| true),
            false => orders.recv_timeout(AGAIN).map_err(|error| error == RecvTimeoutError::Disconnected),
        };
        match next {
            Ok(order) => checkpointer.take(order),
            Err(true) => return,
            Err(false) if checkpointer.fresh || !busy => checkpointer.erase(),
            Err(false) => checkpointer.compact(),
        }
    }
}

impl Checkpointer {
    pub fn take(&mut self, order: Order) {
        match order {
            Order::Erase(rewriting, what) => {
                let space = rewriting.shared.name.clone();
                self.erasing.entry(space).or_insert_with(|| Erasing::new(rewriting)).push(what);
                self.fresh = true;
            }
            Order::Rewrite(shared, work) => drop(shared.files.with_files(work)),
            Order::Forget(space) => {
                self.erasing.remove(&space);
                self.compactors.remove(&space);
                self.looked.remove(&space);
            }
            Order::Checkpoint(job) => {
                let (space, channel) = (job.shared.name.clone(), job.channel.clone());
                self.compactors.remove(&space);
                let (shared, source) = (job.shared.clone(), job.shared.source.clone());
                let begun = source.worked();
                let Some(made) = shared.files.with_files(|| self.make(job, &space)) else { return };
                let made = made.unwrap_or_else(Made::Failed);
                channel.send(Message::Made(channel.space, made, source.worked().saturating_sub(begun)));
            }
        }
    }

    fn make(&mut self, job: Job, space: &str) -> Result<Made, String> {
        // A start from this checkpoint would not see earlier redactions, so they must be noted first.
        if let Some(Err(Trouble::Later(why))) = self.erasing.get_mut(space).map(Erasing::note) {
            return Err(format!("could not record a redaction: {why}"));
        }
        let released = job.released;
        let (made, kept) = make(job)?;
        self.looked.entry(space.to_owned()).or_default().owe(released);
        if let Some(ToCompact { rewriting, fold, bounds }) = kept {
            let looked = self.looked.entry(space.to_owned()).or_default();
            // If the parts cannot be read now, the next checkpoint tries again.
            if let Ok(compactor) = Compactor::new(rewriting, fold, bounds, looked) {
                self.compactors.insert(space.to_owned(), compactor);
            }
        }
        Ok(made)
    }

    /// Applies redactions to the files; those that fail are kept and tried again.
    pub fn erase(&mut self) {
        self.fresh = false;
        self.erasing.retain(|_, erasing| {
            let shared = erasing.rewriting.shared.clone();
            let (why, kept) = match shared.files.with_files(|| erasing.run()).unwrap_or(Err(Trouble::Over)) {
                Ok(()) => (None, false),
                // Unfinished redactions are recorded in a file and continued at the next start.
                Err(Trouble::Over) => (None, false),
                Err(Trouble::Later(why) | Trouble::Damaged(why)) => (Some(format!("{why}; retrying")), true),
            };
            shared.degrade("redaction", why);
            kept
        });
    }

    /// One step of one compaction.
    fn compact(&mut self) {
        let Some(space) = self.compactors.keys().next().cloned() else { return };
        let Some(compactor) = self.compactors.get_mut(&space) else { return };
        let shared = compactor.rewriting.shared.clone();
        let looked = self.looked.entry(space.clone()).or_default();
        let (begun, worked, requests) =
            (Instant::now(), shared.source.worked(), shared.numbers.requests.get());
        let recent = requests.abs_diff(std::mem::replace(&mut self.requests, requests));
        let is_busy = u128::from(recent) > NAP.as_millis() * BUSY && !compactor.is_urgent();
        self.rest = if is_busy { self.rest.saturating_sub(NAP) } else { Duration::ZERO };
        if !self.rest.is_zero() {
            return;
        }
        let stepped = shared.files.with_files(|| compactor.step(looked)).unwrap_or(Err(Trouble::Over));
        if u128::from(shared.numbers.requests.get() - requests) > begun.elapsed().as_millis().max(1) * BUSY
            && !compactor.is_urgent()
        {
            self.rest = (shared.source.worked().saturating_sub(worked) * RESTS).min(AGAIN);
        }
        let (continues, why) = match stepped {
            Ok(continues) => (continues, None),
            Err(Trouble::Over) => (false, None),
            Err(Trouble::Later(why) | Trouble::Damaged(why)) => {
                (false, Some(format!("{why}; retrying after the next checkpoint")))
            }
        };
        shared.degrade("history", why);
        if !continues {
            self.compactors.remove(&space);
        }
    }
}

/// What a finished checkpoint passes to the compactor.
struct ToCompact {
    rewriting: Rewriting,
    fold: Fold,
    bounds: Bounds,
}

fn make(job: Job) -> Result<(Made, Option<ToCompact>), String> {
    let shared = &job.shared;
    let copy = shared.memory.copy();
    let dir = shared.files.checkpoint_dir();
    let (fold, base) =
        past::base(shared, |saved| saved.index <= job.index).map_err(|error| error.to_string())?;
    let from = base.as_ref().map_or(0, |saved| saved.index);
    let mut log = shared.files.logs.view(&shared.files.log_dir()).map_err(|fault| fault.to_string())?;
    let is_whole = matches!(log.read(Position(1), 1), Ok(Read::Entries(_)));
    shared.files.room.tend_ballast(shared.numbers.log_bytes.get());
    let mut walk = Walk::new(fold, log, base.as_ref());
    walk.strays = Some(Default::default());
    walk.reach(job.position).map_err(|why| why.to_string())?;
    let (points, strays) = (std::mem::take(&mut walk.points), walk.strays.take().unwrap_or_default());
    let Replayed { fold, position, log_bytes } = walk.end();
    if fold.index().0 != job.index || fold.outcomes() != job.outcomes {
        let diverged = Made::Diverged(format!(
            "folding the log again up to index {} gave a different outcome; keep the data directory unchanged and report this bug",
            job.index
        ));
        return Ok((diverged, None));
    }
    event_log::sync(&shared.files.event_log_dir(), from)
        .map_err(|error| format!("cannot flush the event log: {error}"))?;
    let history = shared.files.history_file();
    history::append(&history, points.known()).map_err(|error| format!("{}: {error}", history.display()))?;
    strays
        .append(&shared.files.dir, base.as_ref().map_or(0, |saved| saved.position) + 1..position + 1)
        .map_err(|error| format!("cannot write `strays`: {error}"))?;
    let saved = SavedCheckpoint { index: job.index, position, time: fold.time().0, log_bytes, bytes: 0 };
    let saved = checkpoints::save(&dir, &fold, saved).map_err(|error| error.to_string())?;
    shared.weight.written(fold.weight(), saved.bytes);
    let retention = Retention::of(&fold, is_whole);
    let checkpoints = checkpoints::thin(&dir, &retention, shared.files.room.is_low(0))
        .map_err(|error| error.to_string())?;
    let oldest = match fold.oldest() {
        Some(oldest) => Some(shared.files.history.before(oldest).map_err(|fault| fault.to_string())?),
        None => None,
    };
    let floor = retention.floor(&checkpoints).cloned();
    let second = checkpoints.iter().nth_back(1).map_or(0, |second| second.position);
    let bounds = Bounds { floor: floor.as_ref().map_or(0, |floor| floor.position), second, newest: position };
    let made = Made::Saved { index: saved.index, bytes: saved.bytes, floor, oldest };
    drop(copy);
    let Job { shared, channel, rewriter, .. } = job;
    // The members of a council vote on whole entries, and newcomers check them all.
    let kept = fold.council().is_none().then(|| ToCompact {
        rewriting: Rewriting { shared, channel, rewriter, journal: None },
        fold,
        bounds,
    });
    Ok((made, kept))
}
