//! Events of schedules.

use crate::events;
use crate::ids::Millis;
use crate::refusal::Code;

events! {
    of "schedule" = 11 {
        /// A schedule was created or replaced.
        1 "set" ScheduleSet<'a> {
            schedule: &'a str,
            /// The agent that set it; the commands are carried out with its rights.
            agent: &'a str,
            /// Time of the next firing; 0 if there is none.
            next: Millis,
        },
        /// A schedule fired: its commands are carried out in the same entry.
        2 "fired" Ticked<'a> {
            schedule: &'a str,
            /// Planned time of the firing. It occurs twice only if a person repeats a refused firing.
            tick: Millis,
            /// Actual time of the firing.
            at: Millis,
            /// Number of earlier missed firings that this firing makes up for. Firings of a cron expression are counted up to 1000.
            missed: u64,
        },
        /// A schedule was fired by hand.
        3 "called" FiredByHand<'a> {
            schedule: &'a str,
            /// The agent that fired it.
            agent: &'a str,
        },
        /// Firings were skipped.
        4 "missed" TicksMissed<'a> {
            schedule: &'a str,
            /// Number of firings. Firings of a cron expression are counted up to about 1000.
            ticks: u64,
            /// Planned time of the first skipped firing.
            first: Millis,
        },
        /// The commands of a firing were refused, and none took effect. The schedule continues.
        5 "refused" FiringRefused<'a> {
            schedule: &'a str,
            /// Planned time of the firing; 0 if it was fired by hand.
            tick: Millis,
            /// Code of the refusal.
            code: Code,
        },
        /// A schedule was paused.
        6 "paused" SchedulePaused<'a> {
            schedule: &'a str,
            /// The agent that paused it.
            agent: &'a str,
        },
        /// A schedule was resumed.
        7 "resumed" ScheduleResumed<'a> {
            schedule: &'a str,
            /// The agent that resumed it.
            agent: &'a str,
            /// Time of the next firing; 0 if there is none.
            next: Millis,
        },
        /// The last firing of a schedule has passed.
        8 "over" ScheduleOver<'a> {
            schedule: &'a str,
            /// Number of firings it has had.
            fired: u64,
        },
        /// A schedule was deleted.
        9 "deleted" ScheduleDeleted<'a> {
            schedule: &'a str,
            /// The agent that deleted it.
            agent: &'a str,
        },
    }
}
