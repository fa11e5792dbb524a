//! `schedule.why`: the times, commands and latest outcome of a schedule, and what to do.

use super::*;
use crate::span;

impl Schedules {
    pub(super) fn why(&self, view: &View<'_>, &Why { schedule: name }: &Why<'_>) -> Result<Because, Refusal> {
        let found = self.find(name);
        let rows = found.and_then(|key| Some((key, self.tables.plans.get(key)?, self.tables.runs.get(key)?)));
        let Some((key, plan, run)) = rows else {
            let none = format!("there is no schedule `{name}`; create it with `synod schedule set {name} …`");
            return Ok(Because { state: None, because: vec![none.into()], next: Millis(0) });
        };
        let (state, next) = self.state_of(key);
        let mut because = vec![describe_state(plan, state, next, view.moment.time)];
        because.push(format!(
            "it carries out {} as `{}`, which set it at {}, with the rights of `{}`",
            plan.deferred
                .names(view.known)
                .iter()
                .map(|name| format!("`{name}`"))
                .collect::<Vec<_>>()
                .join(", "),
            plan.deferred.agent,
            plan.timing.local(plan.since),
            plan.deferred.principal,
        ));
        because.extend(self.asked_about(key).map(|(_, doubt)| {
            format!("it {}; a person has been asked, see `synod inbox`", doubt.describe(plan))
        }));
        because.push(describe_counts(run));
        if let Some(last) = &run.last {
            because.push(describe_last(view, plan, last, self.asked_about(key).next().is_some()));
        }
        let late_ms = plan.late_ms.unwrap_or(view.settings.schedule_late_ms);
        because.push(match plan.missed {
            Missed::Skip => format!("runs that are more than {} late are skipped", span::exact(late_ms)),
            Missed::Once => "missed runs are made up by a single run".to_owned(),
            Missed::All => format!(
                "missed runs are made up one by one, at most the newest {}",
                view.settings.schedule_missed_max
            ),
        });
        let because = because.into_iter().map(Into::into).collect();
        let next = self.tables.timers.get(key).unwrap_or_default();
        Ok(Because { state: Some(state), because, next })
    }
}

fn describe_state(plan: &Plan, state: State, next: Option<Millis>, now: Millis) -> String {
    let Plan { name, timing, .. } = plan;
    let times = match (timing.typed(), timing.every_ms, timing.at) {
        (Some(cron), ..) => format!("by `{cron}` in {}", timing.zone),
        (_, Some(every_ms), _) => format!("every {}", span::exact(every_ms)),
        (.., at) => format!("once, at {}", timing.local(at.unwrap_or_default())),
    };
    match (state, next) {
        (State::Running, Some(next)) => {
            format!(
                "`{name}` runs {times}; next run at {}, in {}",
                timing.local(next),
                span::about(next.since(now))
            )
        }
        (State::Paused, _) => {
            format!("`{name}` is paused ({times}); resume it with `synod schedule resume {name}`")
        }
        _ => format!("`{name}` is over, its last run has passed ({times}); set it again with later times"),
    }
}

fn describe_counts(run: &Run) -> String {
    let Run { fired, refused, left_out, .. } = run;
    format!("runs: {fired}, refused: {refused}, skipped: {left_out}")
}

fn describe_last(view: &View<'_>, plan: &Plan, last: &Last, is_asked: bool) -> String {
    let what = match last.tick {
        Some(tick) => format!("the run of {}", plan.timing.local(tick)),
        None => "the latest run, started by hand,".to_owned(),
    };
    let when = format!("at {} under index {}", view.clock(last.at), last.index);
    match last.refused {
        None => format!("{what} was carried out {when}"),
        Some(code @ (Code::Denied | Code::Unauthenticated)) => format!(
            "{what} was refused as {code} {when}: `{}` may not send it, or only with a person's yes; set the schedule again as an agent or a person that may",
            plan.deferred.agent
        ),
        Some(code) if is_asked => {
            format!("{what} was refused as {code} {when}; remove the cause, and answer the question")
        }
        Some(code) => {
            format!("{what} was refused as {code} {when}; repeat it with `synod schedule fire {}`", plan.name)
        }
    }
}
