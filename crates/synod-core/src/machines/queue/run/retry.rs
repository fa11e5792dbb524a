//! `queue.retry`: its three forms, and what each does about the stops that an ended task can have.

use super::super::*;
use super::failures::{Failure, with_causes, with_effects};
use super::turn::LostKey;
use crate::refusal::{Reason, conflict, invalid};
use synod_values::steps::repeat_advice;

/// Begins the name of the record by which an SDK notes that the program has given up a call.
const WITHDRAWAL: &str = "(cancelled) ";

/// What an operator asks for.
#[derive(Clone, Copy)]
enum Form<'r> {
    /// Reopen what no call has followed.
    Plain,
    /// Forget a step and all after it.
    From { step: &'r str, force: bool },
    /// Overrule the stops. Reopen the final failures with these names, or else those that have ended the task.
    Force { again: &'r [&'r str] },
}

/// Why an ended task cannot simply go on.
enum Stop {
    /// It has died of the failure of this step, which calls have followed.
    Final(u32),
    /// Calls have followed its cancel, which has this number.
    Compensated(u32),
    /// It has results from under an exclusive key that it has lost.
    LostKey(LostKey),
    /// This task has led to it, and has gone on without it.
    Passed(Serial),
    /// A retry above it has forgotten the step that has led to it.
    Replaced,
}

impl Stop {
    fn refuses(&self, form: Form<'_>) -> bool {
        use {Form::*, Stop::*};
        match (self, form) {
            (_, Force { .. } | From { force: true, .. }) => false,
            // The failure stays, and corrected code may handle it.
            (Final(_), Plain | From { .. }) => false,
            (Compensated(_) | LostKey(_), Plain) => true,
            (Compensated(_) | LostKey(_), From { .. }) => false,
            (Passed(_) | Replaced, Plain | From { .. }) => true,
        }
    }
}

impl<'r> Form<'r> {
    fn of(retry: &'r Retry<'_>) -> Result<Form<'r>, Refusal> {
        let Retry { from, force, ref again, .. } = *retry;
        Err(invalid(match from {
            _ if retry.occurrence.is_some() || retry.inside.is_some() => {
                "a retry takes no `occurrence` or `inside`; give `from` a path, such as `agent#1/tool#2`"
            }
            _ if retry.keep => "a retry takes no `keep`; send `force`, which keeps all results",
            _ if retry.children.is_some() => {
                "a retry takes no `children`; retry those children by their numbers, with `from` or `force`"
            }
            Some(_) if !again.is_empty() => "`from` and `again` exclude each other; send one of them",
            Some(_) if retry.tasks.len() > 1 => "`from` names a step of one task; retry the tasks one by one",
            Some(step) => return Ok(Form::From { step, force }),
            None if force => return Ok(Form::Force { again }),
            None if again.is_empty() => return Ok(Form::Plain),
            None => "`again` reopens final failures, and needs `force`; to repeat a result, send `from`",
        }))
    }

    /// Whether it also applies to a task that is done.
    fn names_steps(self) -> bool {
        matches!(self, Form::From { .. } | Form::Force { again: [_, ..] })
    }
}

pub(super) fn still_cancelling(child: Serial, task: Serial) -> Refusal {
    conflict(format!(
        "task {child}, below task {task}, is still being cancelled; try again when it has ended"
    ))
    .because(Reason::Cancelling)
    .retry_after(100)
}

impl Queues {
    pub(in super::super) fn retry(&mut self, cx: &Context<'_>, retry: &Retry<'_>, out: &mut Out) -> Verdict {
        if !cx.settings.rules().replays_by_rules() {
            return self.retry_v34(cx, retry, out);
        }
        let form = Form::of(retry)?;
        let is_skipped = |task: &Serial| retry.selected_by.is_some_and(|it| self.is_stopped_for(*task, it));
        let (skipped, tasks): (Vec<_>, Vec<_>) = retry.tasks.iter().copied().partition(is_skipped);
        let mut reply = Retried { tasks: Vec::new(), kept: Vec::new(), skipped, left: Vec::new() };
        for task in tasks {
            let state = self.state_of(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?;
            if !state.ended() && form.names_steps() {
                return Err(conflict(format!(
                    "task {task} is {state}; cancel it before you repeat its steps"
                )));
            }
            if !self.has_failed(task) && !form.names_steps() {
                reply.kept.push(task);
                continue;
            }
            self.check_approval(cx, task)?;
            if let Some(stop) = self.stops(task).iter().find(|stop| stop.refuses(form)) {
                return Err(conflict(format!("task {task} stays {state}: {}", self.remedy_for(task, stop))));
            }
            reply.left.extend(self.retry_one(cx, task, form, out)?);
            reply.tasks.push(task);
        }
        reply.left.retain(|child| !self.is_unfinished(*child) && !cx.is_outsider);
        reply.left = self.reached_of(cx, reply.left);
        out.reply(&reply)
    }

    /// Lets an ended task go on. Returns the children that stay as they are.
    fn retry_one(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        form: Form<'_>,
        out: &mut Out,
    ) -> Result<Vec<Serial>, Refusal> {
        self.check_no_orphans(task)?;
        self.unseal(task);
        self.settle_forced(task);
        if self.state_of(task) == Some(State::Done) {
            self.forget_result(task);
        }
        let overruled = match form {
            Form::Plain => Vec::new(),
            Form::From { step, force } => self.rewind(cx, task, step, force, out).map(|()| Vec::new())?,
            Form::Force { again } => self.overrule(task, again)?,
        };
        if self.is_cancelling(task) {
            self.tables.winding_up.put(task);
        } else {
            self.move_cancel(task, CancelEvent::TakeBack);
            self.with_course(task, |course| course.warnings.clear());
        }
        let mut left = Vec::new();
        for Failure { number, is_followed, .. } in self.failures(task, "", &[]) {
            if is_followed && overruled.binary_search(&number).is_err() {
                continue;
            }
            match self.tables.steps.get(&(task, number)).and_then(StepRow::child) {
                Some(child) if self.stays_for_cancel(task, number, child) => {}
                Some(child) if self.is_ending(child) => return Err(still_cancelling(child, task)),
                Some(child) if !self.may_continue(task, number, child) => left.push(child),
                _ => self.reopen_failure(task, number),
            }
        }
        self.put_cancel_first(task);
        self.with_course(task, |it| (it.forgiven, it.has_given_up, it.outage) = (0, false, None));
        self.unpin(task);
        self.rejoin_parent(task);
        self.revive_task(cx, task, out).map(|()| left)
    }

    /// Lets a child go on whose failure a retry of its parent has reopened.
    pub(super) fn retry_with_parent(
        &mut self,
        cx: &Context<'_>,
        child: Serial,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        self.retry_one(cx, child, Form::Plain, out).map(drop)
    }

    fn check_no_orphans(&self, task: Serial) -> Result<(), Refusal> {
        match Some(task).filter(|task| self.tables.orphans.has(*task)).or(self.doomed_by(task)) {
            None => Ok(()),
            Some(ended) => Err(conflict(format!(
                "the children of task {ended} are still being cancelled; try again in a moment"
            ))
            .because(Reason::Cancelling)
            .retry_after(100)),
        }
    }

    /// Accepts the records of a task, and returns the numbers of the steps whose final failures are reopened.
    fn overrule(&mut self, task: Serial, again: &[&str]) -> Result<Vec<u32>, Refusal> {
        let newest = self.run(task).newest;
        self.with_course(task, |course| course.forced = Some(newest));
        let failures = self.failures(task, "", &[]);
        let named = again.iter().map(|name| self.named_failure(task, name, &failures));
        let mut orders = named.collect::<Result<Vec<_>, _>>()?;
        if again.is_empty() && self.state_of(task) == Some(State::Dead) {
            orders = self.course(task).escaped;
        }
        if let Some(cancel) = self.cancel_step(task).filter(|_| !self.is_cancelling(task)) {
            self.forget_handling(task, cancel);
            orders.extend(failures.iter().filter_map(|it| it.order).filter(|order| *order > cancel));
        }
        let orders = with_effects(&failures, with_causes(&failures, orders));
        Ok(failures.iter().filter(|it| it.is_in(&orders)).map(|it| it.number).collect())
    }

    /// The number of the outcome of the failed step with this name or path.
    fn named_failure(&self, task: Serial, name: &str, failures: &[Failure]) -> Result<u32, Refusal> {
        let step = self.locate(task, name)?;
        let is_named =
            |it: &&Failure| self.tables.steps.get(&(task, it.number)).is_some_and(|row| step.is(row));
        failures.iter().filter(is_named).find_map(|it| it.order).ok_or_else(|| {
            conflict(format!(
                "`{name}` of task {task} is no failure that a replay would get; to repeat a result or the step around it, send `from`"
            ))
        })
    }

    /// Lets the calls go on that a cancel has ended: they wait again for their keys.
    fn forget_handling(&mut self, task: Serial, cancel: u32) {
        self.lose_keys_before(task, cancel);
        let given_up = self.steps_after(task, cancel).filter(|(_, row)| row.name.starts_with(WITHDRAWAL));
        for number in given_up.map(|it| it.0).collect::<Vec<_>>() {
            self.delete_step(task, number);
        }
    }

    /// Those of an ended task. Its own compensation goes on whatever the tasks above it have done.
    fn stops(&self, task: Serial) -> Vec<Stop> {
        let mut stops = Vec::new();
        if self.cancellation(task) != Some(Cancellation::Delivered) {
            stops.extend(self.is_replaced(task).then_some(Stop::Replaced));
            stops.extend(self.gone_on_without(task).filter(|_| stops.is_empty()).map(Stop::Passed));
        }
        stops.extend(self.final_failure(task).map(Stop::Final));
        stops.extend(self.followed_cancel(task).filter(|_| !self.is_cancelling(task)).map(Stop::Compensated));
        stops.extend(self.lost_key(task, self.is_cancelling(task)).map(Stop::LostKey));
        stops
    }

    /// Whether a task has a stop of its own that a retry of its parent does not overrule.
    pub(super) fn refuses_parent(&self, child: Serial) -> bool {
        let is_own = |stop: &&Stop| !matches!(stop, Stop::Passed(_) | Stop::Replaced);
        self.stops(child).iter().filter(is_own).any(|stop| stop.refuses(Form::Plain))
    }

    /// The task that has led to a failed one, if it has acted on that failure or has compensated.
    pub(super) fn gone_on_without(&self, task: Serial) -> Option<Serial> {
        let parent = self.tables.origins.get(task).filter(|_| self.has_failed(task))?.parent;
        let has_compensated = || {
            !self.is_shielded(task) && (self.has_given_up(parent) || self.followed_cancel(parent).is_some())
        };
        let Some((parent, step)) = self.spawn_of(task) else { return has_compensated().then_some(parent) };
        let opened = self.opened(parent);
        let is_passed = match opened.tables.steps.get(&(parent, step)) {
            Some(row) if row.is_again() => false,
            Some(row) if row.order.is_some() => !opened.followers(parent, step).1.is_empty(),
            _ => has_compensated() || !self.tables.tasks.has(parent),
        };
        is_passed.then_some(parent)
    }

    /// The cause of a stop, its rule, and what an operator can do.
    fn remedy_for(&self, task: Serial, stop: &Stop) -> String {
        let force = format!("`synod queue retry {task} --force`");
        let or_from = format!(
            "otherwise `synod queue retry {task} --from STEP` repeats all steps from the earliest that was undone, with new idempotency keys"
        );
        let followers = |number: &u32| self.opened(task).followers(task, *number);
        match stop {
            Stop::Final(number) => {
                let (name, followers) = followers(number);
                format!(
                    "the failure of `{name:.60}` is final, because {followers} followed it (rule 3); in the code, use `retries`, or `task.each` for a batch; if nothing was undone, {force} repeats it with its key; {or_from}"
                )
            }
            Stop::Compensated(cancel) => format!(
                "its cancel is final, because {} followed it (rule 3); if nothing was undone, {force} goes on with all results and keys; {or_from}",
                followers(cancel).1
            ),
            Stop::LostKey(lost) => {
                let (key, first) = match lost {
                    LostKey::Held(hold) => (format!("`{}`", hold.name), hold),
                    LostKey::Pushed { key, next, first } => (format!("`{key}` to task {next}"), first),
                };
                let repeat =
                    repeat_advice(task.0, first.inside.as_deref(), &first.name, first.occurrence.into());
                format!(
                    "it has lost the key {key}, so what it has read may be outdated; if it is not, {force} goes on; otherwise {repeat}"
                )
            }
            Stop::Passed(parent) => format!(
                "task {parent}, which has led to it, has gone on without it, and may have compensated; retry that task, or if this work is still needed, use {force}"
            ),
            Stop::Replaced => {
                format!("a retry above it has put a new task in its place; to do its work twice, use {force}")
            }
        }
    }

    /// What an operator can do about the stops of an ended task, a sentence for each.
    pub(in super::super) fn remedies(&self, task: Serial) -> Vec<String> {
        self.stops(task).iter().map(|stop| self.remedy_for(task, stop)).collect()
    }
}
