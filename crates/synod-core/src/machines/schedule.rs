//! `schedule`: commands that are carried out at planned times, exactly once for each.
//!
//! ```text
//!          set                    a run is due
//!   ─────────────────▶ running ─────────────────▶ fired ──▶ the commands, in the same entry:
//!                      │  ▲  ▲                      │         all of them, or refused
//!               pause  │  │  └──────────────────────┘
//!                      ▼  │ resume      the next run
//!                     paused                        │ there is none
//!                                                   ▼
//!                                                  over ──▶ deleted after `schedule_keep_ms`
//! ```
//!
//! A schedule is a name, a rule for the times of its runs, and commands.
//! The time of the next run is state: its timer is set in the entry of the previous run. After a crash a run is therefore either in the log with all its effects, or still due.
//! The commands are a [deferred transaction](crate::deferred): kept with the payloads they came with, and carried out by the fold with the rights that their author has at that time.
//! A refusal undoes the commands but not the run; `show` and `why` report it, and a person is asked unless it was the outcome of a condition.
//!
//! Time can jump: no node was running, the wall clock was accepted, or a wake-up budget was used up.
//! Then several runs are due at once, or one is late, and `missed` decides what happens (see `run`).
//! A new epoch changes nothing about a schedule. After a restore, a person decides about the runs that are due (see `doubts`).
//!
//! Invariants: no two runs of a schedule have the same planned time, and planned times rise as long as the schedule's times stay, except for those that a person has allowed; a running schedule has a timer, a paused one has none; an event names every run, and counts the skipped ones.
//!
//! Not included: jitter (left to the workers that are called); waiting for the last run to end (use a queue's concurrency key); results (see the event log).
//!
//! Modules: `vocabulary`, `rows`, `times` (calculates the times), `set`, `run` (what happens at them), `doubts`, `manage`, `ask`, `why`.

mod ask;
mod doubts;
mod manage;
mod rows;
mod run;
mod set;
mod times;
mod vocabulary;
mod why;

pub(crate) use doubts::is_condition;
pub use vocabulary::*;

use crate::ids::{Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Machine, Out, Verdict, View};
use crate::machines::space::Commands;
use crate::machines::{Halt, Matter};
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::{Code, Refusal};
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Cell, Map, Ordered, Table, Timers};
use crate::told::Told;
use crate::{machine, tables};
use rows::{Doubt, Plan, Run, Timing};

/// The shortest time for which an open question keeps a schedule that is over.
const RECHECK_MS: u64 = 60_000;

tables! {
    /// The state of all schedules.
    pub(crate) struct Tables {
        /// Schedule numbers by name.
        names: Map<Box<str>, Serial>,
        /// What `set` defined for each schedule.
        plans: Table<Plan>,
        /// What changes with every run.
        runs: Table<Run>,
        /// The next run of each running schedule, and the time to delete each one that is over.
        timers: Timers,
        /// Payloads of the commands.
        bodies: Bodies,
        /// Bytes of all commands.
        bytes: Cell<u64>,
    } later {
        /// 1 while the space is paused: runs that are due wait, and are late or missed afterwards.
        still: Cell<u64>,
    } later {
        /// Who paused a schedule.
        halts: Table<Halt>,
    } later {
        /// Runs that were due after a restore, or were refused.
        doubts: Table<Doubt>,
        /// (schedule, doubt).
        doubted: Ordered<(Serial, Serial)>,
        /// The doubts whose runs a person has allowed.
        allowed: Timers,
    }
}

machine!(Schedules = 11 "schedule", has in names);

impl Schedules {
    /// The places of the payloads that later runs will get.
    pub fn places_to_send(&self) -> impl Iterator<Item = (crate::ids::Index, u32)> {
        let is_over = |key| self.state_of(key).0 == State::Over && self.doubts_of(key).next().is_none();
        let plans = self.tables.plans.iter().filter(move |(key, _)| !is_over(*key));
        let bodies = plans.flat_map(|(_, plan)| plan.deferred.payloads(&self.tables.bodies));
        bodies.map(|body| (body.view().index, body.view().ordinal))
    }
}

impl Hooks for Schedules {
    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        self.make_up(moment, budget, out);
        while let Some((at, key)) = self.tables.timers.first()
            && at <= moment.time
            && *budget > 0
        {
            match self.tables.runs.get(key) {
                Some(Run { state: State::Running, .. }) => self.tick(key, at, moment, settings, budget, out),
                _ => {
                    *budget -= 1;
                    if self.doubts_of(key).next().is_none() {
                        self.forget(key);
                    } else {
                        self.tables
                            .timers
                            .set(key, moment.time.plus(settings.schedule_keep_ms.max(RECHECK_MS)));
                    }
                }
            }
        }
    }

    fn retime(&mut self, before: &Settings, settings: &Settings, _: Millis) {
        let Tables { timers, runs, .. } = &mut self.tables;
        let is_over = |key| runs.get(key).is_some_and(|run| run.state == State::Over);
        timers.respan(before.schedule_keep_ms, settings.schedule_keep_ms, is_over);
    }

    fn due(&self) -> Option<Millis> {
        let first = self.tables.timers.due().into_iter().chain(self.tables.allowed.due()).min();
        first.filter(|_| *self.tables.still.get() == 0)
    }

    fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
        match reaction {
            Reaction::SpacePaused(paused) => self.tables.still.set((*paused).into()),
            Reaction::RequestsLost { until } if settings.rules().doubts_firings() => {
                self.doubt_due(*until, moment.time, settings, out)
            }
            Reaction::Decided { matter: Matter::Firing, subject, yes, .. } => {
                self.decide(subject, *yes, moment.time, out)
            }
            Reaction::Unasked { matter: Matter::Firing, subject } => {
                self.decide(subject, false, moment.time, out)
            }
            _ => {}
        }
    }

    fn appointed(&self) -> Option<Millis> {
        self.due()
    }

    // A schedule that is over is kept for its full time. A run missed during a pause stays due.
    fn revive(&mut self, gap: &Gap, _: &Settings) {
        let over: Vec<(Millis, Serial)> = self
            .tables
            .timers
            .before(Millis(u64::MAX))
            .filter(|(_, key)| self.state_of(*key).0 == State::Over)
            .collect();
        over.into_iter().for_each(|(at, key)| self.tables.timers.set(key, at.plus(gap.away)));
    }

    fn carried_out(
        &mut self,
        key: Serial,
        came: Result<(), &Refusal>,
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        let tick = self.note_outcome(key, came.err().map(|refusal| refusal.code), moment, out);
        if let (Some(tick), Err(refusal), true) = (tick, came, settings.rules().doubts_firings()) {
            self.doubt_refused((key, tick), refusal, settings, out);
        }
    }

    fn carries<'c, 'a>(command: &'c Self::Command<'a>) -> Vec<&'c Commands<'a>> {
        match command {
            Command::Set(c) => vec![&c.commands],
            _ => Vec::new(),
        }
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        self.tables.bodies.get(key)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        let tables = &self.tables;
        assert_eq!(tables.names.len(), tables.plans.len(), "each schedule has one name");
        assert_eq!(tables.runs.len(), tables.plans.len(), "each schedule has a state");
        let (mut bodies, mut bytes, mut timers) = (0, 0, 0);
        for (key, plan) in tables.plans.iter() {
            assert_eq!(tables.names.get(&plan.name), Some(&key), "a schedule is found by its name");
            let run = tables.runs.get(key).expect("a schedule has a state");
            assert!(run.under_way.is_empty(), "the outcome of every run is known");
            assert_eq!(
                tables.timers.get(key).is_some(),
                run.state != State::Paused,
                "a schedule has a timer unless it is paused"
            );
            assert!(run.refused <= run.fired, "refused runs are counted as runs");
            timers += usize::from(run.state != State::Paused);
            bodies += plan.deferred.bodies.len();
            bytes += plan.deferred.size(&tables.bodies);
        }
        let is_paused = |key| self.state_of(key).0 == State::Paused;
        assert!(tables.halts.iter().all(|(key, _)| is_paused(key)), "only paused schedules have a halt");
        let is_sound = |doubt: &Doubt| tables.plans.has(doubt.schedule) && !doubt.ticks.is_empty();
        assert!(tables.doubts.iter().all(|(_, doubt)| is_sound(doubt)), "a doubt has a schedule and runs");
        let is_listed = |(key, doubt): (Serial, &Doubt)| self.doubts_of(doubt.schedule).any(|it| it == key);
        assert!(tables.doubts.iter().all(is_listed), "a doubt is found by its schedule");
        assert_eq!(tables.doubted.iter().count(), tables.doubts.len(), "only doubts are listed");
        let mut allowed = tables.allowed.before(Millis(u64::MAX));
        assert!(allowed.all(|(_, key)| tables.doubts.has(key)), "only doubts are allowed");
        assert_eq!(tables.timers.len(), timers, "only schedules have timers");
        assert_eq!(tables.bodies.len(), bodies, "only payloads of commands are kept");
        assert_eq!(*tables.bytes.get(), bytes, "bytes are counted");
    }
}

impl Schedules {
    fn find(&self, name: &str) -> Option<Serial> {
        self.tables.names.get(name).copied()
    }

    /// The commands of a schedule and everything needed to carry them out.
    pub(crate) fn told(&self, name: &str) -> Option<Told> {
        let plan = self.tables.plans.get(self.find(name)?)?;
        Some(plan.deferred.told(&self.tables.bodies))
    }

    /// The state of a schedule and its next run.
    fn state_of(&self, key: Serial) -> (State, Option<Millis>) {
        let state = self.tables.runs.get(key).map_or(State::Over, |run| run.state);
        (state, self.tables.timers.get(key).filter(|_| state == State::Running))
    }

    /// A time as date and clock time in the schedule's zone.
    fn local(&self, key: Serial, at: Millis) -> Option<Box<str>> {
        self.tables.plans.get(key).map(|plan| plan.timing.local(at))
    }
}
