//! Runs that a person decides about: those that are due after a restore, and those that were refused.
//!
//! After a restore, the lost node may have carried out a run. A second one would push a task with another number, and so pay under another idempotency key.
//! Skipping it is no better: the node may have failed before it was due. Only the outside world shows which is the case.
//! A refused run at a planned time has no caller who would see the error.
//!
//! ```text
//!   requests were lost, or ─▶ the runs are set aside ─▶ question ─▶ yes: they are made up for, as `missed` says
//!   a run was refused         later ones stay as planned         └─▶ no: they are dropped
//! ```

use super::*;
use crate::machines::Question;

impl Doubt {
    fn of(schedule: Serial, first: Millis, ticks: Vec<Millis>) -> Doubt {
        Doubt {
            schedule,
            first,
            ticks,
            missed: 0,
            refused: None,
            successes: 0,
            was_set: false,
            was_fired: false,
        }
    }

    pub(super) fn describe(&self, plan: &Plan) -> String {
        let [first, last] = [self.first, *self.ticks.last().unwrap_or(&self.first)];
        let [from, to] = [first, last].map(|at| plan.timing.local(at));
        let lost = "and may have fired in the data that was lost";
        match self.refused {
            Some(Code::Held) => format!("was stopped by a pause or a budget at {from}"),
            Some(code) => format!("was refused as {code} at {from}"),
            None if first == last => format!("was due at {from}, {lost}"),
            None => format!("was due from {from} to {to}, {lost}"),
        }
    }

    fn question(&self, plan: &Plan) -> String {
        let (name, what) = (&plan.name, self.describe(plan));
        let then = match (self.refused, self.ticks.len()) {
            (Some(_), _) => "make up for that and all later refusals".to_owned(),
            (None, 1) => "fire once".to_owned(),
            (None, count) => format!("fire {count} times"),
        };
        let fired = if self.was_fired { "; it has since been fired by hand" } else { "" };
        match self.was_set {
            true => format!(
                "schedule `{name}` {what}{fired}; it was set again; shall it {then} now, with its present commands?"
            ),
            false => format!("schedule `{name}` {what}{fired}; shall it {then} now?"),
        }
    }
}

/// Whether a refusal is the outcome of a condition among the commands: a revision, a fence or a lock.
pub(crate) fn is_condition(refusal: &Refusal, settings: &Settings) -> bool {
    match refusal.code {
        Code::Conflict => {
            // A journal that does not exist has the revision -1.
            let is_compared = refusal.revision.is_some() || refusal.number == Some(-1);
            is_compared || !settings.rules().tells_conflicts_from_conditions()
        }
        Code::Stale => true,
        Code::Held => refusal.holder.is_some(),
        _ => false,
    }
}

impl Schedules {
    /// Sets aside all runs that are due by `until`, and asks about them.
    pub(super) fn doubt_due(&mut self, until: Millis, now: Millis, settings: &Settings, out: &mut Out) {
        // The lost node may also have made up for runs that the backup has set aside.
        let is_sure = |(key, doubt): &(Serial, &Doubt)| {
            doubt.refused.is_some() || self.tables.allowed.get(*key).is_some()
        };
        let sure: Vec<Serial> = self.tables.doubts.iter().filter(is_sure).map(|(key, _)| key).collect();
        for doubt in self.withdraw(&sure, out) {
            self.ask(Doubt { refused: None, ..doubt }, out);
        }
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
            let (skipped, kept) = match plan.missed {
                Missed::Skip if is_late => (due.missed + 1, None),
                Missed::Skip | Missed::All => (due.missed, Some((oldest, 0))),
                Missed::Once => (0, Some((first, due.missed))),
            };
            let next = times.after(newest);
            if let Some((first, missed)) = kept {
                self.ask(Doubt { missed, ..Doubt::of(key, first, due.newest) }, out);
            }
            self.leave_out(key, skipped, first, out);
            match next {
                Some(next) => self.tables.timers.set(key, next),
                None => self.end(key, now, settings, out),
            }
        }
    }

    /// Sets aside a planned run that was refused. One question covers all that are refused until its answer.
    pub(super) fn doubt_refused(
        &mut self,
        (schedule, tick): (Serial, Millis),
        refusal: &Refusal,
        settings: &Settings,
        out: &mut Out,
    ) {
        let (Some(plan), Some(run)) = (self.tables.plans.get(schedule), self.tables.runs.get(schedule))
        else {
            return;
        };
        if tick.0 == 0 || plan.missed == Missed::Skip || is_condition(refusal, settings) {
            return;
        }
        let successes = run.fired.saturating_sub(run.refused + run.under_way.len() as u64);
        let (is_once, refused) = (plan.missed == Missed::Once, Some(refusal.code));
        let open = self.asked_about(schedule).find(|(_, doubt)| doubt.refused.is_some()).map(|(key, _)| key);
        let Some(doubt) = open.and_then(|key| self.tables.doubts.edit(key)) else {
            return self.ask(Doubt { refused, successes, ..Doubt::of(schedule, tick, vec![tick]) }, out);
        };
        // One run makes up for those that were refused in a row, as for those that were missed in one stop.
        if std::mem::replace(&mut doubt.successes, successes) == successes && is_once {
            doubt.ticks.pop();
            doubt.missed = doubt.missed.saturating_add(1);
        }
        doubt.ticks.push(tick);
        if doubt.ticks.len() as u64 > settings.schedule_missed_max.max(1) {
            doubt.ticks.remove(0);
        }
    }

    fn ask(&mut self, doubt: Doubt, out: &mut Out) {
        let Some(plan) = self.tables.plans.get(doubt.schedule) else { return };
        let key = out.serial();
        out.questions.push(Question::of(Matter::Firing, key.to_string(), doubt.question(plan)));
        self.tables.doubted.put((doubt.schedule, key));
        self.tables.doubts.put(key, doubt);
    }

    /// Follows the answer to such a question.
    pub(super) fn decide(&mut self, subject: &str, yes: bool, now: Millis, out: &mut Out) {
        let key = Serial(subject.parse().unwrap_or(0));
        if yes && self.tables.doubts.has(key) {
            self.tables.allowed.set(key, now);
        } else if let Some(doubt) = self.take_doubt(key).filter(|doubt| doubt.refused.is_none()) {
            self.leave_out(doubt.schedule, doubt.missed + doubt.ticks.len() as u64, doubt.first, out);
        }
    }

    /// Carries out runs that a person has allowed, as far as the budget goes.
    pub(super) fn make_up(&mut self, moment: Timestamp, budget: &mut u64, out: &mut Out) {
        while let Some((_, key)) = self.tables.allowed.first()
            && *budget > 0
            && let Some(doubt) = self.tables.doubts.edit(key)
        {
            *budget -= 1;
            let (schedule, tick) = (doubt.schedule, doubt.ticks.remove(0));
            let missed =
                if doubt.ticks.is_empty() { self.take_doubt(key).map_or(0, |it| it.missed) } else { 0 };
            self.fire_tick(schedule, tick, missed, moment, budget, out);
        }
    }

    pub(super) fn doubts_of(&self, schedule: Serial) -> impl Iterator<Item = Serial> {
        self.tables.doubted.under(schedule).map(|(_, key)| key)
    }

    /// The doubts of a schedule that have no answer yet.
    pub(super) fn asked_about(&self, schedule: Serial) -> impl Iterator<Item = (Serial, &Doubt)> {
        let open = self.doubts_of(schedule).filter(|key| self.tables.allowed.get(*key).is_none());
        open.filter_map(|key| Some((key, self.tables.doubts.get(key)?)))
    }

    /// Replaces the questions about a schedule that lack some news, so that no answer is given without it.
    pub(super) fn ask_again(&mut self, schedule: Serial, news: fn(Doubt) -> Doubt, out: &mut Out) {
        let lacks = |key: &Serial| self.tables.doubts.get(*key).is_some_and(|it| news(it.clone()) != *it);
        let keys: Vec<Serial> = self.doubts_of(schedule).filter(lacks).collect();
        for doubt in self.withdraw(&keys, out) {
            self.ask(news(doubt), out);
        }
    }

    /// Removes the doubts of a schedule with their questions.
    pub(super) fn withdraw_doubts(&mut self, schedule: Serial, out: &mut Out) -> Vec<Doubt> {
        self.withdraw(&self.doubts_of(schedule).collect::<Vec<_>>(), out)
    }

    fn withdraw(&mut self, keys: &[Serial], out: &mut Out) -> Vec<Doubt> {
        for key in keys {
            out.react(Reaction::Moot { matter: Matter::Firing, subject: key.to_string().into() });
        }
        keys.iter().filter_map(|key| self.take_doubt(*key)).collect()
    }

    fn take_doubt(&mut self, key: Serial) -> Option<Doubt> {
        let doubt = self.tables.doubts.get(key).cloned()?;
        self.tables.doubts.del(key);
        self.tables.doubted.del((doubt.schedule, key));
        self.tables.allowed.del(key);
        Some(doubt)
    }
}
