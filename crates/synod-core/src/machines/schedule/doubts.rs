//! Runs that are due after a restore.
//!
//! The lost node may have carried them out. A second run would push a task with another number, and so pay under another idempotency key.
//! Skipping them is no better: the node may have failed before they were due. Only the outside world shows which is the case.
//!
//! ```text
//!   requests were lost ─▶ due runs are set aside ─▶ question ─▶ yes: they are made up for, as `missed` says
//!                         later runs stay as planned         └─▶ no: they are skipped
//! ```

use super::*;
use crate::machines::Question;

impl Doubt {
    fn count(&self) -> u64 {
        self.missed + self.ticks.len() as u64
    }

    pub(super) fn describe(&self, plan: &Plan) -> String {
        let [first, last] = [self.first, *self.ticks.last().unwrap_or(&self.first)];
        let [from, to] = [first, last].map(|at| plan.timing.local(at));
        let when = if first == last { format!("at {from}") } else { format!("from {from} to {to}") };
        format!("was due {when}, and may have fired in the data that was lost")
    }
}

impl Schedules {
    /// Sets aside all runs that are due by `until`, and asks about them.
    pub(super) fn doubt(&mut self, until: Millis, now: Millis, settings: &Settings, out: &mut Out) {
        let mut timers: Vec<(Millis, Serial)> = self.tables.timers.before(until.plus(1)).collect();
        timers.sort_unstable();
        for (first, key) in timers {
            let is_running = self.state_of(key).0 == State::Running;
            let Some(plan) = self.tables.plans.get(key).filter(|_| is_running) else { continue };
            let Ok(times) = plan.timing.times(now) else { continue };
            let most = if plan.missed == Missed::All { settings.schedule_missed_max } else { 1 };
            let due = times.due(first, until, most);
            let (Some(&oldest), Some(&newest)) = (due.newest.first(), due.newest.last()) else { continue };
            let is_late = until.since(newest) > plan.late_ms.unwrap_or(settings.schedule_late_ms);
            let (skipped, doubt) = match plan.missed {
                Missed::Skip if is_late => (due.missed + 1, None),
                Missed::Skip | Missed::All => (due.missed, Some((oldest, 0))),
                Missed::Once => (0, Some((first, due.missed))),
            };
            if let Some((first, missed)) = doubt {
                let (doubt, number) =
                    (Doubt { schedule: key, first, ticks: due.newest, missed }, out.serial());
                let often = match doubt.ticks.len() {
                    1 => "once".to_owned(),
                    count => format!("{count} times"),
                };
                let what = doubt.describe(plan);
                let text = format!("schedule `{}` {what}; shall it fire {often} now?", plan.name);
                out.questions.push(Question::of(Matter::Firing, number.to_string(), text));
                self.tables.doubts.put(number, doubt);
            }
            let next = times.after(newest);
            self.leave_out(key, skipped, first, out);
            match next {
                Some(next) => self.tables.timers.set(key, next),
                None => self.end(key, now, settings, out),
            }
        }
    }

    /// Follows the answer to such a question.
    pub(super) fn decide(&mut self, subject: &str, yes: bool, now: Millis, out: &mut Out) {
        let key = Serial(subject.parse().unwrap_or(0));
        let Some(doubt) = self.tables.doubts.get(key) else { return };
        if yes {
            self.tables.allowed.set(key, now);
        } else {
            self.leave_out(doubt.schedule, doubt.count(), doubt.first, out);
            self.tables.doubts.del(key);
        }
    }

    /// Carries out runs that a person has allowed, as far as the budget goes.
    pub(super) fn make_up(&mut self, moment: Timestamp, budget: &mut u64, out: &mut Out) {
        while let Some((_, key)) = self.tables.allowed.first()
            && *budget > 0
            && let Some(doubt) = self.tables.doubts.edit(key)
        {
            *budget -= 1;
            let (schedule, tick, missed) = (doubt.schedule, doubt.ticks.remove(0), doubt.missed);
            if doubt.ticks.is_empty() {
                self.tables.doubts.del(key);
                self.tables.allowed.del(key);
            }
            self.fire_tick(schedule, tick, missed, moment, budget, out);
        }
    }

    pub(super) fn doubts_of(&self, schedule: Serial) -> impl Iterator<Item = (Serial, &Doubt)> {
        self.tables.doubts.iter().filter(move |(_, doubt)| doubt.schedule == schedule)
    }

    /// Withdraws the questions about a schedule that is deleted.
    pub(super) fn forget_doubts(&mut self, schedule: Serial, out: &mut Out) {
        for key in self.doubts_of(schedule).map(|(key, _)| key).collect::<Vec<_>>() {
            self.tables.doubts.del(key);
            self.tables.allowed.del(key);
            out.react(Reaction::Moot { matter: Matter::Firing, subject: key.to_string().into() });
        }
    }
}
