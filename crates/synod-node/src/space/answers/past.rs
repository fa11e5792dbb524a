//! State as of an earlier index or time.
//!
//! The nearest earlier checkpoint is loaded and the log is folded from there, in the caller's thread and not on the loop.
//! Entries are not split: the state as of an index is the state after the entry that contains it, and the answer contains the actual index.

use crate::common::fault::{AskError, Fault};
use crate::common::request::At;
use crate::space::shared::Shared;
use crate::space::turn::lead::stamp;
use crate::store::checkpoints;
use crate::store::checkpoints::SavedCheckpoint;
use crate::store::copy::SPACE;
use crate::store::damage::consistency;
use crate::store::damage::skips::agreed;
use crate::store::history::points::Points;
use crate::store::logs::View;
use crate::store::replay::step;
use crate::support::mutex::locked;
use std::sync::{Arc, Weak};
use std::time::{Duration, Instant};
use synod_core::fold::{Applied, Fold};
use synod_core::refusal;
use synod_log::{Position, Read};

/// Bytes of the log read at once.
const CHUNK: usize = 1 << 20;
/// How often the cached past state is checked. It is freed if it was not used since the check before.
const KEPT: Duration = Duration::from_secs(15);

/// A fold with its position in the log.
pub(crate) struct Replayed {
    pub fold: Fold,
    pub position: u64,
    pub log_bytes: u64,
}

/// Folds a log from a checkpoint on.
pub(crate) struct Walk {
    replayed: Replayed,
    log: Box<dyn View>,
    /// The log positions of some indexes that were passed.
    pub points: Points,
    /// Collects the stray payloads that were passed.
    pub strays: Option<crate::store::history::strays::Strays>,
}

impl Walk {
    /// Starts after the checkpoint `base`, from which `fold` was loaded; without one, at the first entry.
    pub fn new(fold: Fold, log: Box<dyn View>, base: Option<&SavedCheckpoint>) -> Walk {
        let (position, log_bytes) = base.map_or((0, 0), |saved| (saved.position, saved.log_bytes));
        Walk {
            replayed: Replayed { fold, position, log_bytes },
            log,
            points: Points::default(),
            strays: None,
        }
    }

    /// Folds up to and including this position.
    pub fn reach(&mut self, position: u64) -> Result<(), AskError> {
        while self.replayed.position < position {
            if self.some(|at, _, _| at <= position)? == 0 {
                return Err(unavailable(format!("the log ends before position {position}")));
            }
        }
        Ok(())
    }

    /// Folds entries while `wanted` (position, entry, fold so far) holds, and returns their number.
    fn some(&mut self, wanted: impl Fn(u64, &[u8], &Fold) -> bool) -> Result<usize, AskError> {
        let Replayed { fold, position, log_bytes } = &mut self.replayed;
        let read = self.log.read(Position(*position + 1), CHUNK).map_err(unavailable)?;
        let entries = match read {
            Read::Entries(entries) => entries,
            Read::Trimmed { oldest } => {
                return Err(unavailable(format!("the log was trimmed and starts at position {oldest}")));
            }
        };
        let mut folded = 0;
        for delivered in entries {
            if !wanted(delivered.position.0, &delivered.entry, fold) {
                break;
            }
            let mut effects = None;
            if let Applied::Folded { first, .. } = step(fold, &delivered).map_err(unavailable)? {
                self.points.note(first.0, delivered.position.0, delivered.entry.len());
                effects = Some(fold.effects());
            }
            self.strays.iter_mut().for_each(|it| it.note(delivered.position.0, &delivered.entry, effects));
            *position = delivered.position.0;
            *log_bytes += delivered.entry.len() as u64;
            folded += 1;
        }
        Ok(folded)
    }

    /// The result.
    pub fn end(self) -> Replayed {
        self.replayed
    }
}

fn unavailable(what: impl ToString) -> AskError {
    AskError::Fault(Fault::Unavailable(what.to_string()))
}

/// Loads the newest valid checkpoint for which `wanted` holds; without one, returns an empty fold.
pub(crate) fn base(
    shared: &Shared,
    wanted: impl Fn(&SavedCheckpoint) -> bool,
) -> std::io::Result<(Fold, Option<SavedCheckpoint>)> {
    let dir = shared.files.checkpoint_dir();
    for saved in checkpoints::list(&dir)?.into_iter().rev().filter(|saved| wanted(saved)) {
        match consistency::load(&shared.files, &saved) {
            Ok(fold) => return Ok((agreed(fold, &shared.files.dir)?, Some(saved))),
            Err(why) => shared.degrade("checkpoint", Some(format!("{why}; using an older one"))),
        }
    }
    Ok((agreed(Fold::new(), &shared.files.dir)?, None))
}

/// The fold as of `at`, made from a checkpoint and the log. Blocks, reads from disk and keeps a whole fold in memory, so only one runs at a time.
pub(crate) fn fold_at(shared: &Shared, at: At) -> Result<Fold, AskError> {
    let mut one = locked(&shared.answers.past);
    one.kept = None;
    reach(shared, at, None).map(|replayed| replayed.fold)
}

/// The state of the last query about the past. A page of the console sends a dozen about one moment.
#[derive(Default)]
pub(crate) struct Recent {
    kept: Option<Kept>,
    /// Whether a thread waits to free it.
    is_watched: bool,
}

struct Kept {
    replayed: Replayed,
    at: At,
    used: Instant,
    /// The index of the space's own last event: after a redaction, the state must not be used again.
    announced: u64,
}

/// Passes the fold as of `at` to `look`, and keeps it for the next query if there is memory for that.
pub(crate) fn with_fold_at<T>(
    shared: &Arc<Shared>,
    at: At,
    look: impl FnOnce(&Fold) -> Result<T, AskError>,
) -> Result<T, AskError> {
    let scarce = shared.memory.copy();
    let mut recent = locked(&shared.answers.past);
    let announced = shared.news.announced[SPACE as usize].get();
    let is_erasing = || shared.numbers.erasures.get() > 0;
    let may_keep = scarce.is_none() && !is_erasing();
    let replayed = match recent.kept.take().filter(|kept| may_keep && kept.announced == announced) {
        Some(kept) if matches!(at, At::Index(index) if kept.at == at || kept.replayed.fold.index().0 == index) => {
            kept.replayed
        }
        kept => reach(shared, at, kept.map(|kept| kept.replayed))?,
    };
    let seen = look(&replayed.fold);
    if may_keep && !is_erasing() {
        let space = Arc::downgrade(shared);
        recent.is_watched =
            recent.is_watched || std::thread::Builder::new().spawn(move || free_later(&space)).is_ok();
        recent.kept = recent.is_watched.then(|| Kept { replayed, at, used: Instant::now(), announced });
    }
    seen
}

fn free_later(space: &Weak<Shared>) {
    loop {
        std::thread::sleep(KEPT);
        let Some(shared) = space.upgrade() else { return };
        let mut recent = locked(&shared.answers.past);
        if recent.kept.as_ref().is_none_or(|kept| kept.used.elapsed() >= KEPT) {
            return *recent = Recent::default();
        }
    }
}

/// Folds up to `at`, from `earlier` if no checkpoint is nearer.
fn reach(shared: &Shared, at: At, earlier: Option<Replayed>) -> Result<Replayed, AskError> {
    let durable = shared.numbers.index.get();
    if let At::Index(index) = at
        && index > durable
    {
        let text = format!("index {index} does not exist yet; the newest is {durable}");
        return Err(AskError::Refused(refusal::not_found(text)));
    }
    let is_before = |index: u64, time: u64| match at {
        At::Index(wanted) => index <= wanted,
        At::Time(wanted) => time <= wanted,
    };
    let below = |saved: &SavedCheckpoint| is_before(saved.index, saved.time);
    let all = checkpoints::list(&shared.files.checkpoint_dir()).unwrap_or_default();
    let nearest = all.into_iter().rfind(below).map_or(0, |saved| saved.position);
    let earlier =
        earlier.filter(|own| own.position >= nearest && is_before(own.fold.index().0, own.fold.time().0));
    let log = shared.files.logs.view(&shared.files.log_dir()).map_err(unavailable)?;
    let mut walk = match earlier {
        Some(replayed) => Walk { replayed, log, points: Points::default(), strays: None },
        None => {
            let (fold, saved) = base(shared, below).map_err(unavailable)?;
            Walk::new(fold, log, saved.as_ref())
        }
    };
    let next = Position(walk.replayed.position + 1);
    if let Read::Trimmed { oldest } = walk.log.read(next, 1).map_err(unavailable)? {
        let text = format!(
            "state of that time is no longer kept, history starts at log position {oldest}; ask for a later time"
        );
        return Err(AskError::Refused(refusal::gone(text)));
    }
    let last = shared.numbers.entries.get();
    while walk.some(|position, entry, fold| {
        position <= last
            && match at {
                At::Index(index) => fold.index().0 < index,
                At::Time(time) => time_of(entry).is_none_or(|of| of <= time),
            }
    })? > 0
    {}
    match walk.replayed.fold.about() {
        Some(_) => Ok(walk.end()),
        None => Err(AskError::Refused(refusal::gone(
            "the space did not exist at that time; ask for a later time",
        ))),
    }
}

/// The time of an entry.
fn time_of(entry: &[u8]) -> Option<u64> {
    stamp(entry)?;
    Some(u64::from_le_bytes(entry.get(32..40)?.try_into().ok()?))
}
