//! Queries of schedules, except `why`.

use super::manage::unknown;
use super::*;
use crate::machines::{Pager, named};

/// Number of next runs shown by default.
const TICKS: u64 = 5;

impl Schedules {
    pub(super) fn show(&self, view: &View<'_>, show: &Show<'_>) -> Result<Shown, Refusal> {
        let key = self.find(show.schedule).ok_or_else(|| unknown(show.schedule))?;
        let (Some(plan), Some(run)) = (self.tables.plans.get(key), self.tables.runs.get(key)) else {
            return Err(unknown(show.schedule));
        };
        let cron = plan.timing.typed();
        let Timing { every_ms, at, zone, anchor, start, end, .. } = plan.timing.clone();
        let count = show.count.unwrap_or(TICKS).min(100);
        Ok(Shown {
            schedule: plan.name.clone(),
            state: run.state,
            cron,
            every_ms,
            anchor,
            at,
            zone,
            start,
            end,
            missed: plan.missed,
            late_ms: plan.late_ms.unwrap_or(view.settings.schedule_late_ms),
            agent: plan.deferred.agent.clone(),
            principal: plan.deferred.principal.clone(),
            since: plan.since,
            commands: plan.deferred.texts(&self.tables.bodies, view),
            next: self.next_runs(key, count),
            fired: run.fired,
            refused: run.refused,
            left_out: run.left_out,
            last: run.last.clone(),
        })
    }

    /// Its next runs: the one in its timer, and those after it.
    fn next_runs(&self, key: Serial, count: u64) -> Vec<Tick> {
        let (State::Running, Some(next)) = self.state_of(key) else { return Vec::new() };
        let Some(plan) = self.tables.plans.get(key).filter(|_| count > 0) else { return Vec::new() };
        let first = Tick { at: next, local: plan.timing.local(next) };
        std::iter::once(first).chain(plan.timing.ticks(next, count - 1)).collect()
    }

    pub(super) fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let rows = named(view, Some(Self::NAME), &self.tables.names, list.prefix, list.after);
        let page = Pager::new(list.limit).show(rows, |(_, key)| {
            let shown = self.shown(*key)?;
            let by_agent = list.agent.is_none_or(|agent| *shown.agent == *agent);
            let in_state = list.state.is_none_or(|state| state == shown.state);
            (by_agent && in_state).then_some(shown)
        });
        Ok(Listed { next: page.next_name(), schedules: page.rows })
    }

    fn shown(&self, key: Serial) -> Option<ScheduleShown> {
        let (plan, run) = (self.tables.plans.get(key)?, self.tables.runs.get(key)?);
        let (state, next) = self.state_of(key);
        Some(ScheduleShown {
            schedule: plan.name.clone(),
            state,
            cron: plan.timing.typed(),
            every_ms: plan.timing.every_ms,
            at: plan.timing.at,
            zone: plan.timing.zone.clone(),
            agent: plan.deferred.agent.clone(),
            next,
            next_local: next.map(|next| plan.timing.local(next)),
            fired: run.fired,
            refused: run.refused,
            last: run.last.clone(),
        })
    }

    pub(super) fn preview(&self, view: &View<'_>, preview: &Preview<'_>) -> Result<Previewed, Refusal> {
        let from = preview.from.unwrap_or(view.moment.time);
        let timing = Timing::from_preview(preview, from, view.settings.rules())?;
        // An invalid expression is refused here with the reason.
        timing.times(from)?;
        let count = preview.count.unwrap_or(TICKS).clamp(1, 100);
        Ok(Previewed { next: timing.ticks(from, count), zone: timing.zone })
    }
}
