//! The cached values of [projections](crate::read::projections).
//!
//! Modules: `exact` (lossless sums), `pointer` (JSON pointers), `fold` (values from events), `reading` (pages).

use crate::common::fault::AskError;
use crate::support::mutex::locked;
use crate::tallies::fold::{Definition, Tally};
use crate::tallies::reading::{Ask, Reading};
use std::collections::HashMap;
use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::AtomicUsize;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Instant;
use synod_core::refusal::Code;

pub(crate) mod exact;
pub(crate) mod fold;
pub(crate) mod pointer;
pub(crate) mod reading;

/// Maximum number of queries in progress.
const QUESTIONS_MAX: usize = 8;

/// Maximum number of cached tallies; the least recently used one is dropped first.
const KEPT_MAX: usize = 256;

/// The cached tallies of a space. See the [module](self).
#[derive(Debug, Default)]
pub(crate) struct Projections {
    pub kept: Mutex<HashMap<String, Arc<Mutex<Kept>>>>,
    questions: AtomicUsize,
}

/// A slot for a running query, released on drop.
pub(crate) struct Turn(pub Arc<Projections>);

impl Turn {
    pub(crate) fn take(of: &Arc<Projections>) -> Option<Turn> {
        let turn = Turn(of.clone());
        (of.questions.fetch_add(1, SeqCst) < QUESTIONS_MAX).then_some(turn)
    }
}

impl Drop for Turn {
    fn drop(&mut self) {
        self.0.questions.fetch_sub(1, SeqCst);
    }
}

/// A tally with its position in the journals.
#[derive(Debug)]
pub(crate) struct Kept {
    definition: Definition,
    pub(crate) reading: Reading,
    pub(crate) tally: Tally,
    asked: Instant,
}

impl Projections {
    /// The cached tally of a projection; a new one if its definition has changed.
    pub(crate) fn of(&self, name: &str, definition: &Definition) -> Arc<Mutex<Kept>> {
        let mut all = locked(&self.kept);
        if let Some(kept) = all.get(name) {
            // A tally that is in use has the newest definition known to any caller.
            let same = kept.try_lock().map_or(true, |kept| kept.definition == *definition);
            if same {
                return kept.clone();
            }
        }
        if all.len() >= KEPT_MAX && !all.contains_key(name) {
            let asked =
                |kept: &Arc<Mutex<Kept>>| kept.try_lock().map_or_else(|_| Instant::now(), |kept| kept.asked);
            if let Some(oldest) = all.iter().min_by_key(|(_, kept)| asked(kept)).map(|(name, _)| name.clone())
            {
                all.remove(&oldest);
            }
        }
        let kept = Arc::new(Mutex::new(Kept::new(definition.clone())));
        all.insert(name.to_owned(), kept.clone());
        kept
    }

    /// Drops all tallies, because they may contain redacted data.
    pub fn forget(&self) {
        locked(&self.kept).clear();
    }
}

impl Kept {
    pub(crate) fn new(definition: Definition) -> Kept {
        let reading = Reading::of(&definition);
        Kept { definition, reading, tally: Tally::default(), asked: Instant::now() }
    }

    /// Folds newer events; true if there are still more.
    pub(crate) fn catch_up(&mut self, ask: Ask<'_>, until: Instant) -> Result<bool, AskError> {
        self.asked = Instant::now();
        loop {
            if self.reading.is_stale(ask)? {
                self.restart();
            }
            match self.reading.go_on(ask, &self.definition, &mut self.tally, until) {
                // Events may have been removed while later ones were read.
                Ok(false) if !self.reading.is_stale(ask)? => return Ok(false),
                Ok(_) if Instant::now() >= until => return Ok(true),
                Err(AskError::Refused(refusal)) if refusal.code == Code::Gone => self.restart(),
                Err(error) => return Err(error),
                Ok(_) => {}
            }
        }
    }

    fn restart(&mut self) {
        (self.reading, self.tally) = (Reading::of(&self.definition), Tally::default());
    }
}
