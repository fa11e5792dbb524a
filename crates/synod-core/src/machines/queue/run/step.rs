//! Records the results and failures of steps, and finds them by name.

use super::super::*;
use super::frozen::FORGOTTEN;
use super::rows::{Details, Spot};
use super::store::hash_in;
use crate::codec::Late;
use crate::entry::Payload;
use crate::machines::{Sums, Usage};
use crate::refusal;

/// The name of the sleep, inside of a step, before its next try.
const PAUSE: &str = "(retry)";

impl Queues {
    pub(in super::super) fn step(&mut self, cx: &Context<'_>, step: &Step<'_>, out: &mut Out) -> Verdict {
        let Step { task, name, occurrence, digest, inside, .. } = *step;
        self.held_lease(cx, task, step.fence, "record a step of")?;
        if step.checked {
            self.begin_checks(task);
        }
        let first = self.find_step(task, StepKind::Step, inside, name, occurrence);
        let (done, failed) = (first.filter(|it| !it.1.has_failed()), first.filter(|it| it.1.has_failed()));
        let known = done.and_then(|(_, row)| row.details.as_ref()?.digest.as_deref());
        if known.zip(digest).is_some_and(|(known, digest)| known != digest) {
            return Err(refusal::conflict(format!(
                "the step `{name}` of task {task} was recorded with another input; give the new step another name"
            )));
        }
        let (done, failed) = (done.map(|it| it.0), failed.map(|it| it.0));
        let number = done.map_or_else(|| self.record_step(cx, step, failed, out), Ok)?;
        let order = self.order(task, number);
        let reopened = match step.retry_ms.filter(|_| step.failed && done.is_none()) {
            Some(pause_ms) => self.prepare_try(cx, step, number, pause_ms, out)?,
            None => Vec::new(),
        };
        if let Some(fence) = step.release {
            self.end_turns(task, cx.now(), out, |_, number, own| own == fence && number != WHOLE);
        }
        if self.tables.courses.get(task).is_some_and(|course| course.owes_repeat) {
            self.with_course(task, |course| course.owes_repeat = false);
        }
        let until = self.keep(cx, task, None, true);
        let (Late(stop), cancelling) = (hold::told(cx), self.owes_cancel(task));
        out.reply(&Stepped { until, existing: done.is_some(), stop, order, reopened, cancelling })
    }

    /// Records a result or a failure, which replaces an earlier failure.
    fn record_step(
        &mut self,
        cx: &Context<'_>,
        step: &Step<'_>,
        failed: Option<u32>,
        out: &mut Out,
    ) -> Result<u32, Refusal> {
        let Step { task, mut usage, form, .. } = *step;
        if let Some(mut sums) = step.settled.map(|settled| settled.sums()) {
            usage.unwrap_or_default().add_to(&mut sums);
            usage = Some(Usage::of(&sums));
        }
        let earlier = failed.and_then(|number| self.tables.steps.get(&(task, number))?.details.as_deref());
        let (tries, restarts) = earlier.map_or((None, None), |it| (it.tries, it.restarts));
        // A cancel that ends the pause before the next try says nothing about the last one.
        let stays_in_doubt = earlier.is_some_and(|it| it.is_in_doubt) && self.cancel_step(task).is_some();

        let place = |number| Some(self.tables.steps.get(&(task, number))?.place().unwrap_or(number - 1));
        let place = failed.and_then(place).filter(|it| Some(*it) != step.seen);
        failed.into_iter().for_each(|number| self.delete_step(task, number));
        let mut details =
            Details { usage, digest: step.digest.map(Into::into), form, tries, place, ..Details::default() };
        details.is_keyed = step.keyed && !step.failed;
        // With it, a replay knows which records have followed the forgotten result.
        details.restarts = restarts.filter(|it| u64::from(*it) >= FORGOTTEN);
        if step.failed {
            details.tries = Some(tries.unwrap_or(0).saturating_add(1));
            (details.causes, details.is_last) = (step.causes.clone(), step.last);
            (details.restarts, details.is_in_doubt) = (restarts, step.in_doubt || stays_in_doubt);
        }
        let began = Millis(cx.now().0.saturating_sub(step.took_ms.unwrap_or(0)));
        let row = StepRow::open(StepKind::Step, step.name, step.occurrence, began).with(details);
        let committed = self.run(task).committed;
        let number = self.add_step(
            cx,
            task,
            row.placed(step.inside, step.seen, step.input),
            step.result.as_ref(),
            out,
        )?;
        let result = step.result.map(|result| self.refer(cx, task, &result));
        self.end_step(
            task,
            number,
            if step.failed { StepState::Failed } else { StepState::Done },
            cx.now(),
            result,
        );
        if step.failed {
            if step.in_doubt {
                self.with_course(task, |course| course.has_doubted = true);
            }
            let checked = self.with_run(task, |run| {
                run.committed = committed;
                run.checked
            });
            let own = (step.inside, Some(step.name), step.occurrence.unwrap_or(1));
            self.withdraw(task, checked, |_, _, it| {
                (it.inside.as_deref(), it.step.as_deref(), it.count) == own
            });
        } else {
            self.note_progress(task, cx.caller.agent, failed.is_some());
        }
        Ok(number)
    }

    /// Reopens a step that has just failed, with its causes, and begins the pause before its next try.
    fn prepare_try(
        &mut self,
        cx: &Context<'_>,
        step: &Step<'_>,
        number: u32,
        pause_ms: u64,
        out: &mut Out,
    ) -> Result<Vec<u32>, Refusal> {
        let task = step.task;
        let Some(row) = self.tables.steps.edit(&(task, number)) else { return Ok(Vec::new()) };
        row.details.get_or_insert_default().again = true;
        let path = row.path();
        if let Some((earlier, _)) = self.find_step(task, StepKind::Sleep, Some(&path), PAUSE, None) {
            self.delete_step(task, earlier);
        }
        let pause =
            StepRow { at: cx.now().plus(pause_ms), ..StepRow::open(StepKind::Sleep, PAUSE, None, cx.now()) };
        self.add_step(cx, task, pause.placed(Some(&path), Some(0), None), None, out)?;
        let mut reopened = self.discard_inside(task, &path, &step.discard);
        reopened.extend(match cx.settings.rules().replays_by_rules() {
            true => self.reopen(task, &path, &step.discard),
            false => self.reopen_inside_v34(step, &path),
        });
        Ok(reopened)
    }

    /// Forgets the nested results among these outcomes, such as a model's unusable reply, and returns their numbers.
    fn discard_inside(&mut self, task: Serial, inside: &str, orders: &[u32]) -> Vec<u32> {
        let is_meant = |row: &StepRow| {
            row.kind == StepKind::Step
                && !row.has_failed()
                && row.order.is_some_and(|order| orders.contains(&order))
                && row.is_inside(inside)
        };
        let results: Vec<_> = self
            .steps_after(task, 0)
            .filter(|it| is_meant(it.1))
            .map(|(number, row)| (number, row.clone()))
            .collect();
        for (number, row) in &results {
            self.delete_step(task, *number);
            // Only its own output: steps next to it may still be running.
            let own = (row.inside.as_deref(), Some(&*row.name), row.occurrence);
            self.withdraw(task, 0, |_, _, it| (it.inside.as_deref(), it.step.as_deref(), it.count) == own);
        }
        results.iter().filter_map(|(_, row)| row.order).collect()
    }

    /// Whether a `step` command would record something, so that its usage counts.
    pub(crate) fn is_new_step(&self, step: &Step<'_>) -> bool {
        !self.opened(step.task).has_result(step.task, step.inside, step.name, step.occurrence)
    }

    pub(super) fn has_result(
        &self,
        task: Serial,
        inside: Option<&str>,
        name: &str,
        occurrence: Option<u32>,
    ) -> bool {
        self.find_step(task, StepKind::Step, inside, name, occurrence)
            .is_some_and(|(_, row)| !row.has_failed())
    }

    /// The steps of any kind with this name, by occurrence and then by age.
    pub(super) fn steps_named<'q>(
        &'q self,
        task: Serial,
        inside: Option<&'q str>,
        name: &'q str,
        occurrence: Option<u32>,
    ) -> impl DoubleEndedIterator<Item = (u32, &'q StepRow)> {
        let (hash, (first, last)) =
            (hash_in(inside, name), occurrence.map_or((0, u32::MAX), |one| (one, one)));
        let found = self.tables.step_names.range((task, hash, first, 0)..=(task, hash, last, u32::MAX));
        let rows =
            found.filter_map(move |(.., number)| Some((number, self.tables.steps.get(&(task, number))?)));
        rows.filter(move |(_, row)| {
            crate::erasable::is_same(&row.name, name) && row.inside.as_deref() == inside
        })
    }

    pub(super) fn find_step<'q>(
        &'q self,
        task: Serial,
        kind: StepKind,
        inside: Option<&'q str>,
        name: &'q str,
        occurrence: Option<u32>,
    ) -> Option<(u32, &'q StepRow)> {
        self.steps_named(task, inside, name, occurrence.or(Some(1))).find(|(_, row)| row.kind == kind)
    }

    pub(in super::super) fn steps_after(
        &self,
        task: Serial,
        after: u32,
    ) -> impl DoubleEndedIterator<Item = (u32, &StepRow)> {
        let steps = self.tables.steps.range((task, after.saturating_add(1))..=(task, u32::MAX));
        steps.map(|((_, number), row)| (*number, row))
    }

    /// Adds a step, if it and its future result are within the limits. The output before it stays from now on.
    pub(super) fn add_step(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        row: StepRow,
        result: Option<&Payload<'_>>,
        out: &mut Out,
    ) -> Result<u32, Refusal> {
        self.check_no_gap(cx, task)?;
        if cx.settings.rules().numbers_outcomes() {
            self.begin_course(task);
        }
        let number = self.admit(cx, task, row.text_bytes(), result)?;
        self.with_run(task, |run| (run.steps, run.committed) = (run.steps + 1, number));
        self.tables.step_names.put((task, hash_in(row.inside.as_deref(), &row.name), row.occurrence, number));
        out.event(&TaskStepped { task, kind: row.kind, name: &row.name });
        self.tables.steps.put((task, number), row);
        Ok(number)
    }

    pub(super) fn end_step(
        &mut self,
        task: Serial,
        number: u32,
        state: StepState,
        at: Millis,
        result: Option<Spot>,
    ) {
        if let Some(row) = self.tables.steps.edit(&(task, number)) {
            (row.state, row.at, row.result) = (state, at, result);
        }
    }

    pub(super) fn delete_step(&mut self, task: Serial, number: u32) {
        let Some(row) = self.tables.steps.get(&(task, number)).cloned() else { return };
        self.tables.steps.del(&(task, number));
        self.tables.step_names.del((task, hash_in(row.inside.as_deref(), &row.name), row.occurrence, number));
        if let Some(child) = row.child() {
            self.tables.spawned.del((task, child, number));
            self.unpin(child);
        }
        self.with_run(task, |run| run.steps -= 1);
        self.dismiss(task, row.text_bytes(), row.result);
    }

    /// Adds usage to a task, and to the totals of those that spawned it.
    pub(crate) fn count_usage(&mut self, task: Serial, usage: &Usage) {
        self.change_usage(task, |sums| usage.add_to(sums));
    }

    pub(crate) fn change_usage(&mut self, task: Serial, change: impl Fn(&mut Sums)) {
        let line: Vec<Serial> = std::iter::once(task).chain(self.owners_of(task)).collect();
        for member in line {
            if !self.tables.tasks.has(member) {
                continue;
            }
            let mut used = self.tables.used.get(member).copied().unwrap_or_default();
            change(&mut used.total);
            if member == task {
                change(&mut used.own);
            }
            self.tables.used.put(member, used);
        }
    }
}
