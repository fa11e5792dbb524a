//! Commands of schedules and their replies.

use crate::ids::Millis;
use crate::machines::space::Commands;
use crate::{choice, record, verbs};

choice! {
    /// What to do about missed firings.
    pub enum Missed {
        /// Skip them.
        Skip = "skip",
        /// Make up for all of them with one run.
        Once = "once",
        /// Make up for each, oldest first; if there are more than `schedule_missed_max`, only for the newest.
        All = "all",
    }
}
choice! {
    /// State of a schedule.
    pub enum State {
        /// Runs at its times.
        Running = "running",
        /// Does not run until it is resumed.
        Paused = "paused",
        /// Its last run has passed. It is deleted after `schedule_keep_ms`.
        Over = "over",
    }
}

record! {
    /// A schedule was set.
    pub struct Planned {
        /// Its state.
        state: State,
        /// Time of the next firing, unless it is paused or over.
        next: Option<Millis>,
        /// The same as date and clock time in its zone.
        next_local: Option<Box<str>>,
        /// Whether it replaced a schedule of the same name. If the times are the same, no firing is lost or doubled; a paused schedule stays paused.
        replaced: bool,
    }
    /// A schedule is paused.
    pub struct Paused {
        /// Whether it was paused already.
        again: bool,
    }
    /// A schedule was resumed.
    pub struct Resumed {
        /// Time of the next firing; left out if its last firing has passed during the pause.
        next: Option<Millis>,
        /// The same as date and clock time in its zone.
        next_local: Option<Box<str>>,
        /// Whether it was running already.
        again: bool,
    }
    /// A schedule was deleted.
    pub struct Deleted {
        /// Number of firings it has had.
        fired: u64,
    }
    /// A schedule was run by hand. Its commands are carried out right after this request; `last` in `schedule.show` tells if a condition among them was not met.
    pub struct Fired {
        /// Time of the next planned firing, which stays the same.
        next: Option<Millis>,
    }
}

verbs! {
    /// Commands of schedules.
    pub enum Command<'a> of crate::machines::schedule::Schedules {
        /// Create or replace a schedule: commands that are carried out at planned times.
        1 set Set(Set<'a>) {
            /// Name of the schedule, such as `nightly`.
            schedule: &'a str [1..=200],
            /// Cron expression: minute, hour, day of month, month, day of week, such as `0 2 * * MON-FRI`, optionally with seconds in front; or @hourly, @daily, @weekly, @monthly, @yearly. Set exactly one of `cron`, `every_ms`, `once_at` and `local`.
            cron: Option<&'a str> [1..=200],
            /// Interval between firings in milliseconds.
            every_ms: Option<u64> [1000..=31_622_400_000],
            /// Time of a single firing, in milliseconds since 1970.
            once_at: Option<Millis>,
            /// Time of a single firing as date and clock time in `zone`, such as `2026-12-24 18:00`.
            local: Option<&'a str> [1..=60],
            /// IANA time zone of `cron` and `local`, such as `Europe/Berlin`. Default: UTC.
            zone: Option<&'a str> [1..=100],
            /// Commands of each run, carried out with your rights at that time; if one is refused, none takes effect.
            commands: Commands<'a>,
            /// What to do about firings that were missed because no node was running, time jumped forward, or the next firing is due as well. Default: `once`.
            missed: Option<Missed>,
            /// With `missed` = `skip`: a firing that is later than this counts as missed, in milliseconds. Default: the setting `schedule_late_ms`.
            late_ms: Option<u64> [0..=86_400_000],
            /// With `every_ms`: a time from which the intervals are counted, in both directions. Default: `start`, or now.
            anchor: Option<Millis>,
            /// No firing before this time.
            start: Option<Millis>,
            /// No firing after this time.
            end: Option<Millis>,
            /// Fail if the schedule exists.
            if_absent: bool,
        } -> Planned: Normal Write does [Writes] needs [Deferred] on [schedule] args ["schedule", "cron"] refuses [Invalid, Conflict, Exhausted, Unsupported]
            model "Use it to have commands carried out at certain times, exactly once for each; it is safe to set the same schedule again at every start."
            example r#"{"schedule":"nightly","cron":"0 2 * * *","zone":"Europe/Berlin","commands":[{"queue.push":{"queue":"nightly","body":{"n":1}}}]}"#,
        /// Pause a schedule: its firings are skipped until it is resumed.
        2 pause Pause(Pause<'a>) {
            schedule: &'a str [1..=200],
        } -> Paused: Reserved Write does [Writes] on [schedule] args ["schedule"] refuses [NotFound, Gone]
            model "Use it to stop a schedule for a while; runs during the pause are not made up." example r#"{"schedule":"nightly"}"#,
        /// Resume a paused schedule.
        3 resume Resume(Resume<'a>) {
            schedule: &'a str [1..=200],
        } -> Resumed: Reserved Write does [Writes] on [schedule] args ["schedule"] refuses [NotFound, Gone]
            model "Use it to let a paused schedule run again, from its next planned time." example r#"{"schedule":"nightly"}"#,
        /// Delete a schedule.
        4 delete Delete(Delete<'a>) {
            schedule: &'a str [1..=200],
        } -> Deleted: Reserved Write does [Destroys] on [schedule] args ["schedule"] refuses [NotFound]
            model "Use it when a schedule is no longer needed." example r#"{"schedule":"nightly"}"#,
        /// Fire a schedule now, without changing its planned firings. The commands run as the schedule's author if you are a person or may act as the author. Otherwise they run as you. If they are refused, so is this command, unless a condition among them is not met.
        5 fire Fire(Fire<'a>) {
            schedule: &'a str [1..=200],
        } -> Fired: Normal Write does [Runs] on [schedule] args ["schedule"] refuses [NotFound]
            model "Use it to test a schedule or to repeat a run; `schedule.show` returns the outcome." example r#"{"schedule":"nightly"}"#,
    }
}
