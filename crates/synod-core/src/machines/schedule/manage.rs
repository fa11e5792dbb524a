//! Pausing, resuming, running by hand and deleting schedules.

use super::*;
use crate::refusal::{gone, not_found};

impl Schedules {
    pub(super) fn pause(&mut self, cx: &Context<'_>, pause: &Pause<'_>, out: &mut Out) -> Verdict {
        let key = self.find_active(pause.schedule)?;
        let Some(run) = self.tables.runs.edit(key) else { return Err(unknown(pause.schedule)) };
        let again = std::mem::replace(&mut run.state, State::Paused) == State::Paused;
        Halt::begin(&mut self.tables.halts, key, cx);
        if !again {
            self.tables.timers.del(key);
            out.event(&SchedulePaused { schedule: pause.schedule, agent: &cx.caller.name });
        }
        out.reply(&Paused { again })
    }

    pub(super) fn resume(&mut self, cx: &Context<'_>, resume: &Resume<'_>, out: &mut Out) -> Verdict {
        let schedule = resume.schedule;
        let key = self.find_active(schedule)?;
        Halt::end(&mut self.tables.halts, key, cx, &format!("the schedule `{schedule}`"))?;
        let Some(run) = self.tables.runs.edit(key) else { return Err(unknown(schedule)) };
        let again = std::mem::replace(&mut run.state, State::Running) == State::Running;
        if !again {
            // Runs during the pause are skipped.
            run.seen = Millis(0);
            let times = self.tables.plans.get(key).and_then(|plan| plan.timing.times(cx.now()).ok());
            let next = times.and_then(|times| times.after(cx.now()));
            let agent = &cx.caller.name;
            out.event(&ScheduleResumed { schedule, agent, next: next.unwrap_or_default() });
            match next {
                Some(next) => self.tables.timers.set(key, next),
                None => self.end(key, cx.now(), cx.settings, out),
            }
        }
        let (_, next) = self.state_of(key);
        out.reply(&Resumed { next, next_local: next.and_then(|next| self.local(key, next)), again })
    }

    /// The space's time was set back to `now`: recalculates the next run of each schedule.
    pub(crate) fn follow_calendar(&mut self, now: Millis, back: u64) {
        let all: Vec<Serial> = self.tables.timers.before(Millis(u64::MAX)).map(|(_, key)| key).collect();
        for key in all {
            let at = self.tables.timers.get(key).unwrap_or_default();
            let running = self.state_of(key).0 == State::Running;
            let (Some(plan), Some(run)) = (self.tables.plans.edit(key), self.tables.runs.edit(key)) else {
                continue;
            };
            run.seen = Millis(0);
            // Intervals are counted from an anchor in the time that was wrong.
            let anchor = &mut plan.timing.anchor;
            *anchor = anchor
                .map(|anchor| if anchor > now { Millis(anchor.0.saturating_sub(back)) } else { anchor });
            let next = plan.timing.times(now).ok().and_then(|times| times.after(now)).filter(|_| running);
            self.tables.timers.set(key, next.unwrap_or(Millis(at.0.saturating_sub(back))));
        }
    }

    pub(super) fn fire(&mut self, cx: &Context<'_>, fire: &Fire<'_>, out: &mut Out) -> Verdict {
        let key = self.find(fire.schedule).ok_or_else(|| unknown(fire.schedule))?;
        if let Some(halt) = self.tables.halts.get(key) {
            halt.check_end(cx, &format!("the schedule `{}`", fire.schedule))?;
        }
        let fired = cx.settings.rules().checks_causes().then(|| crate::told::Fired {
            principal: cx.caller.principal.clone(),
            agent: cx.caller.name.clone(),
            rank: cx.rank,
            origin: cx.causes.and_then(|causes| causes.usual),
            may_repeat: cx.causes.is_some_and(|causes| causes.may_repeat),
        });
        out.event(&FiredByHand { schedule: fire.schedule, agent: &cx.caller.name });
        self.ask_again(key, |doubt| Doubt { was_fired: true, ..doubt }, out);
        self.carry_out(key, Millis(0), fired, cx.moment, out);
        out.reply(&Fired { next: self.state_of(key).1 })
    }

    pub(super) fn delete(&mut self, cx: &Context<'_>, delete: &Delete<'_>, out: &mut Out) -> Verdict {
        let key = self.find(delete.schedule).ok_or_else(|| unknown(delete.schedule))?;
        Halt::end(&mut self.tables.halts, key, cx, &format!("the schedule `{}`", delete.schedule))?;
        let fired = self.tables.runs.get(key).map_or(0, |run| run.fired);
        self.withdraw_doubts(key, out);
        self.forget(key);
        out.event(&ScheduleDeleted { schedule: delete.schedule, agent: &cx.caller.name });
        out.reply(&Deleted { fired })
    }

    /// A schedule that is running or paused.
    fn find_active(&self, name: &str) -> Result<Serial, Refusal> {
        let key = self.find(name).ok_or_else(|| unknown(name))?;
        match self.tables.runs.get(key) {
            Some(Run { state: State::Over, .. }) => {
                Err(gone(format!("schedule `{name}` is over; set it again with later times")))
            }
            _ => Ok(key),
        }
    }

    /// Deletes a schedule. Nothing else removes one.
    pub(super) fn forget(&mut self, key: Serial) {
        let Some(plan) = self.tables.plans.get(key) else { return };
        let (name, size) = (plan.name.clone(), plan.deferred.size(&self.tables.bodies));
        plan.deferred.forget(&mut self.tables.bodies);
        self.tables.bytes.set(self.tables.bytes.get().saturating_sub(size));
        self.tables.names.del(&*name);
        self.tables.plans.del(key);
        self.tables.runs.del(key);
        self.tables.timers.del(key);
    }
}

pub(super) fn unknown(name: &str) -> Refusal {
    not_found(format!("there is no schedule `{name}`; list schedules with `synod schedule list`"))
}
