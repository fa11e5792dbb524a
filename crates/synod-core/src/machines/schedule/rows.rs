//! Stored rows of schedules: what `set` defined, and what changes with every run.

use super::vocabulary::{Last, Missed, State};
use crate::deferred::Deferred;
use crate::ids::{Millis, Serial};
use crate::record;
use crate::refusal::Code;

record! {
    /// The times of a schedule: one of `cron`, `every_ms` and `at`.
    pub(crate) struct Timing {
        /// A cron expression, in `zone`.
        cron: Option<Box<str>>,
        /// An interval, counted from `anchor`.
        every_ms: Option<u64>,
        /// A single time.
        at: Option<Millis>,
        /// The time zone, also for display, as named in the IANA database.
        zone: Box<str>,
        /// Where intervals are counted from.
        anchor: Option<Millis>,
        /// No run before.
        start: Option<Millis>,
        /// No run after.
        end: Option<Millis>,
    }
    /// What `set` defined.
    pub(crate) struct Plan {
        /// Its name.
        name: Box<str>,
        /// Its times.
        timing: Timing,
        /// What to do about missed runs.
        missed: Missed,
        /// How late a run may be before it counts as missed, if `set` named it.
        late_ms: Option<u64>,
        /// When it was set.
        since: Millis,
        /// Its commands.
        deferred: Deferred,
    }
    /// What changes with every run.
    pub(crate) struct Run {
        /// Its state.
        state: State,
        /// Due runs up to this time have been counted; they are carried out one by one without counting again.
        seen: Millis,
        /// Number of runs.
        fired: u64,
        /// Number of runs whose commands were refused.
        refused: u64,
        /// Number of skipped runs.
        left_out: u64,
        /// Planned times of runs whose commands are about to be carried out, in order; 0 for those started by hand. Empty between entries.
        under_way: Vec<Millis>,
        /// Outcome of the latest run.
        last: Option<Last>,
    }
    /// Runs that a person decides about.
    pub(crate) struct Doubt {
        /// Their schedule.
        schedule: Serial,
        /// Planned time of the first.
        first: Millis,
        /// Planned times of those to carry out after a yes, oldest first.
        ticks: Vec<Millis>,
        /// Number of earlier ones, which the last of those makes up for.
        missed: u64,
        /// How the first was refused; `None` if they were due after a restore.
        refused: Option<Code>,
        /// How many runs of the schedule had taken effect when the last of these was refused.
        successes: u64,
        /// Whether the schedule was set again since.
        was_set: bool,
        /// Whether it was run by hand since.
        was_fired: bool,
    }
}

impl Run {
    /// A schedule that has not run yet.
    pub(crate) fn new() -> Run {
        let (seen, under_way) = (Millis(0), Vec::new());
        Run { state: State::Running, seen, fired: 0, refused: 0, left_out: 0, under_way, last: None }
    }
}
