//! Creating and replacing schedules.
//!
//! Programs set their schedules at every start, so `set` changes as little as it can: if the times are the same, the next run, a pause and the counts stay.

use super::*;
use crate::deferred::Deferred;
use crate::machines::{check_name, check_new};
use crate::refusal::{conflict, exhausted, invalid, unsupported};

/// A command that a schedule must not contain: schedules could run each other in a loop.
const FORBIDDEN: &str = "schedule.fire";

impl Schedules {
    pub(super) fn set(&mut self, cx: &Context<'_>, set: &Set<'_>, out: &mut Out) -> Verdict {
        let name = set.schedule;
        let before = self.find(name);
        match before {
            Some(_) => check_name("schedule", name)?,
            None => check_new(cx.settings.rules(), "schedule", name)?,
        }
        if let Some(key) = before.filter(|_| set.if_absent) {
            let agent = self.tables.plans.get(key).map_or("", |plan| &plan.deferred.agent);
            return Err(conflict(format!(
                "schedule `{name}` exists, set by `{agent}`; leave `if_absent` out to replace it, or choose another name"
            )));
        }
        if before.is_none() && self.tables.plans.len() as u64 >= cx.settings.schedules_max {
            return Err(exhausted(format!(
                "the limit of {} schedules is reached; delete some, or raise it with `synod space set schedules_max`",
                cx.settings.schedules_max
            )));
        }
        let was = before.and_then(|key| self.tables.plans.get(key)).map(|plan| &plan.timing);
        let timing = Timing::from_set(set, cx.now(), was, cx.settings.rules())?;
        let same = was == Some(&timing);
        if set.late_ms.is_some() && set.missed != Some(Missed::Skip) {
            return Err(invalid(
                "`late_ms` takes effect only if missed runs are skipped; send `missed` as `skip` with it",
            ));
        }
        let next = if same { None } else { Some(first(&timing, cx.now())?) };
        let key = before.unwrap_or_else(|| out.serial());
        let deferred = self.keep(cx, set, key, out)?;
        let Set { late_ms, missed, .. } = *set;
        let missed = missed.unwrap_or(Missed::Once);
        let plan = Plan { name: name.into(), timing, missed, late_ms, since: cx.now(), deferred };
        if before.is_none() {
            self.tables.names.put(name.into(), key);
            self.tables.runs.put(key, Run::new());
        }
        self.tables.plans.put(key, plan);
        if let Some(next) = next {
            self.begin(key, next);
        }
        // The fold cannot compare payloads, so the commands may always be others.
        self.ask_again(key, |doubt| Doubt { was_set: true, ..doubt }, out);
        let (state, next) = self.state_of(key);
        out.event(&ScheduleSet { schedule: name, agent: &cx.caller.name, next: next.unwrap_or_default() });
        let next_local = next.and_then(|next| self.local(key, next));
        out.reply(&Planned { state, next, next_local, replaced: before.is_some() })
    }

    /// Stores the commands in place of the previous ones.
    fn keep(
        &mut self,
        cx: &Context<'_>,
        set: &Set<'_>,
        key: Serial,
        out: &mut Out,
    ) -> Result<Deferred, Refusal> {
        let mut bytes = *self.tables.bytes.get();
        if let Some(plan) = self.tables.plans.get(key) {
            bytes = bytes.saturating_sub(plan.deferred.size(&self.tables.bodies));
            plan.deferred.forget(&mut self.tables.bodies);
        }
        let deferred = Deferred::keep(cx, &set.commands, &mut self.tables.bodies, out)?;
        if deferred.names(out.known).iter().any(|name| **name == *FORBIDDEN) {
            return Err(unsupported(
                "a schedule cannot contain `schedule.fire`; put the commands of that schedule into this one",
            ));
        }
        let size = deferred.size(&self.tables.bodies);
        cx.settings.takes("the list of commands", size)?;
        bytes = bytes.saturating_add(size);
        if bytes > cx.settings.bodies_max_bytes {
            return Err(exhausted(format!(
                "the commands of all schedules have reached the limit of {} bytes; delete schedules, or raise it with `synod space set bodies_max_bytes`",
                cx.settings.bodies_max_bytes
            )));
        }
        self.tables.bytes.set(bytes);
        Ok(deferred)
    }

    /// Starts using new times, unless the schedule is paused.
    fn begin(&mut self, key: Serial, next: Millis) {
        let Some(run) = self.tables.runs.edit(key) else { return };
        run.seen = Millis(0);
        if run.state == State::Over {
            run.state = State::Running;
        }
        match run.state {
            State::Running => self.tables.timers.set(key, next),
            State::Paused | State::Over => {}
        }
    }
}

/// The first run by new times.
fn first(timing: &Timing, now: Millis) -> Result<Millis, Refusal> {
    let times = timing.times(now)?;
    if let Some(next) = times.after(now) {
        return Ok(next);
    }
    Err(match timing {
        Timing { at: Some(at), .. } if *at <= now => invalid(format!(
            "the time {} has passed, it is {} now; choose a later time, or send the commands without a schedule",
            timing.local(*at),
            timing.local(now)
        )),
        Timing { start: None, end: None, cron: Some(cron), .. } => {
            let shown: String = cron.chars().take(100).collect();
            invalid(format!("`{shown}` matches no time within 100 years; check its day and month"))
        }
        _ => invalid("there is no run between now, `start` and `end`; change `start` or `end`"),
    })
}
