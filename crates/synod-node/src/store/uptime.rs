//! When the node ran without a pause. A quiet space cannot tell that from its entries.
//!
//! ```text
//!   DATA/uptime   SINCE UNTIL FOLD_VERSION CRC
//!
//!   ──────────┤ since ──── last entry of a space ──── until ├── away ──┤ start
//! ```
//!
//! Its time follows the rules of a [`Clock`], so it never records a system clock that the spaces would ignore.
//! The file is not flushed: if it is old or lost, a longer time counts as a pause, and things are kept longer.

use crate::common::clock::{Clock, Source, Step};
use crate::support::mutex::locked;
use std::fs::OpenOptions;
use std::os::unix::fs::{FileExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_core::fold::FOLD_VERSION;

pub(crate) const FILE: &str = "uptime";
/// How often the clock is read.
pub(crate) const TICK: Duration = Duration::from_secs(5);
/// Shorter times matter to no retention, as pauses or as time in which the node ran.
pub(crate) const WORTH_NOTING_MS: u64 = 60_000;

/// One run of a node, in milliseconds since 1970.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Ran {
    since: u64,
    pub until: u64,
    pub fold_version: u64,
}

impl Ran {
    pub fn read(data: &Path) -> Option<Ran> {
        let text = std::fs::read_to_string(data.join(FILE)).ok()?;
        let [since, until, fold_version] = *text.split(' ').take(3).flat_map(str::parse).collect::<Vec<_>>()
        else {
            return None;
        };
        Some(Ran { since, until, fold_version }).filter(|ran| ran.text() == text)
    }

    /// Its length is fixed, so that it can be overwritten on a full disk.
    fn text(&self) -> String {
        let text = format!("{:020} {:020} {:05}", self.since, self.until, self.fold_version);
        format!("{text} {:08x}\n", crc32c::crc32c(text.as_bytes()))
    }

    /// How much of the time between two moments lies in this run.
    pub fn between(&self, was: u64, now: u64) -> u64 {
        if self.until > now { 0 } else { self.until.saturating_sub(self.since.max(was)) }
    }
}

/// The last run of a node, and this one. See the [module](self).
pub(crate) struct Uptime {
    file: PathBuf,
    source: Arc<dyn Source>,
    pub before: Option<Ran>,
    /// The clock, and what the file has.
    running: Mutex<Option<(Clock, Ran)>>,
}

impl Uptime {
    pub fn new(data: &Path, source: Arc<dyn Source>) -> Uptime {
        Uptime { file: data.join(FILE), source, before: Ran::read(data), running: Mutex::default() }
    }

    /// All spaces are open. Without a file, the clock continues from the `newest` of their times.
    pub fn begin(&self, newest: u64) {
        let mut clock = Clock::new(self.before.map_or(newest, |ran| ran.until), &*self.source);
        let now = clock.now(&*self.source);
        *locked(&self.running) =
            Some((clock, Ran { since: now, until: 0, fold_version: FOLD_VERSION.into() }));
        self.tick(true);
    }

    /// Reads the clock, and writes the file `at_once` or if it is old.
    pub fn tick(&self, at_once: bool) {
        let mut running = locked(&self.running);
        let Some((clock, ran)) = &mut *running else { return };
        let (step, now) = (clock.step(&*self.source), clock.now(&*self.source));
        clock.rest(self.source.sleep_for(TICK.as_millis() as u64));
        if matches!(step, Some(Step::TurnBack(_) | Step::GoOn(WORTH_NOTING_MS..))) {
            ran.since = now;
        }
        if at_once || now.abs_diff(ran.until) >= WORTH_NOTING_MS {
            ran.until = now;
            let file =
                OpenOptions::new().create(true).truncate(false).write(true).mode(0o600).open(&self.file);
            let _ = file.and_then(|file| file.write_all_at(ran.text().as_bytes(), 0));
        }
    }

    /// The node has stopped.
    pub fn end(&self) {
        self.tick(true);
        *locked(&self.running) = None;
    }

    /// An operator has confirmed the system clock.
    pub fn accept(&self) {
        locked(&self.running).iter_mut().for_each(|(clock, _)| clock.accept());
        self.tick(true);
    }
}
