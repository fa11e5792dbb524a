//! Records steps and answers, and finds them by name.

use super::super::*;
use super::rows::{Details, Spot};
use super::store::hash;
use crate::codec::Late;
use crate::entry::Payload;
use crate::machines::Usage;
use crate::refusal;

impl Queues {
    pub(in super::super) fn step(&mut self, cx: &Context<'_>, step: &Step<'_>, out: &mut Out) -> Verdict {
        let Step { task, name, occurrence, usage, digest, .. } = *step;
        self.held_lease(cx, task, step.fence, "record a step of")?;
        let first = self.find_step(task, StepKind::Step, name, occurrence);
        let existing = first.is_some();
        let known = first.and_then(|(_, row)| row.details.as_ref()?.digest.as_deref());
        if known.zip(digest).is_some_and(|(known, digest)| known != digest) {
            return Err(refusal::conflict(format!(
                "the step `{name}` of task {task} was recorded with another input; give the new step another name"
            )));
        }
        if !existing {
            let began = Millis(cx.now().0.saturating_sub(step.took_ms.unwrap_or(0)));
            let details = Details { usage, digest: digest.map(Into::into), ..Details::default() };
            let row = StepRow::open(StepKind::Step, name, occurrence, began).with(details);
            let number = self.add_step(cx, task, row, step.result.as_ref(), out)?;
            let result = step.result.map(|result| self.refer(cx, task, &result));
            self.end_step(task, number, StepState::Done, cx.now(), result);
        }
        let until = self.keep(cx, task, None, true);
        let Late(stop) = hold::told(cx);
        out.reply(&Stepped { until, existing, stop })
    }

    /// Whether a `step` command would record something, so that its usage counts.
    pub(crate) fn is_new_step(&self, step: &Step<'_>) -> bool {
        self.find_step(step.task, StepKind::Step, step.name, step.occurrence).is_none()
    }

    /// The steps of any kind with this name, by occurrence and then by age.
    pub(super) fn steps_named<'q>(
        &'q self,
        task: Serial,
        name: &'q str,
        occurrence: Option<u32>,
    ) -> impl DoubleEndedIterator<Item = (u32, &'q StepRow)> {
        let (hash, (first, last)) = (hash(name), occurrence.map_or((0, u32::MAX), |one| (one, one)));
        let found = self.tables.step_names.range((task, hash, first, 0)..=(task, hash, last, u32::MAX));
        let rows =
            found.filter_map(move |(.., number)| Some((number, self.tables.steps.get(&(task, number))?)));
        rows.filter(move |(_, row)| *row.name == *name)
    }

    pub(super) fn find_step<'q>(
        &'q self,
        task: Serial,
        kind: StepKind,
        name: &'q str,
        occurrence: Option<u32>,
    ) -> Option<(u32, &'q StepRow)> {
        self.steps_named(task, name, occurrence.or(Some(1))).find(|(_, row)| row.kind == kind)
    }

    pub(super) fn steps_after(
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
        let number = self.admit(cx, task, row.text_bytes(), result)?;
        self.with_run(task, |run| (run.steps, run.committed) = (run.steps + 1, number));
        self.tables.step_names.put((task, hash(&row.name), row.occurrence, number));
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
        self.tables.step_names.del((task, hash(&row.name), row.occurrence, number));
        if let Some(child) = row.child() {
            self.tables.spawned.del((task, child, number));
        }
        self.with_run(task, |run| run.steps -= 1);
        self.dismiss(task, row.text_bytes(), row.result);
    }

    /// Opens the step for the answer to a question.
    pub(in super::super) fn ask_as_step(
        &mut self,
        cx: &Context<'_>,
        park: &Park<'_>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let answers = self.steps_named(park.task, park.question, None);
        let last = answers.rev().find(|(_, row)| row.kind == StepKind::Answer);
        let occurrence = last.map(|(_, row)| row.occurrence.saturating_add(1));
        let details = Details {
            options: park.options.clone(),
            digest: park.digest.map(Into::into),
            ..Details::default()
        };
        let row = StepRow::open(StepKind::Answer, park.question, occurrence, cx.now()).with(details);
        let number = self.add_step(cx, park.task, row, None, out)?;
        self.with_run(park.task, |run| run.asking = number);
        Ok(())
    }

    /// Ends the step of a task's question with the answer, or deletes it if the question is dropped.
    pub(in super::super) fn close_asking(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        answer: Option<&Payload<'_>>,
    ) {
        let number @ 1.. = self.run(task).asking else { return };
        self.with_run(task, |run| run.asking = 0);
        let Some(answer) = answer else { return self.delete_step(task, number) };
        let result = self.refer_to_held(cx, task, answer);
        self.end_step(task, number, StepState::Done, cx.now(), Some(result));
    }

    /// Adds usage to a task, and to the totals of those that spawned it.
    pub(crate) fn count_usage(&mut self, task: Serial, usage: &Usage) {
        let line: Vec<Serial> = std::iter::once(task).chain(self.owners_of(task)).collect();
        for member in line {
            if !self.tables.tasks.has(member) {
                continue;
            }
            let mut used = self.tables.used.get(member).copied().unwrap_or_default();
            usage.add_to(&mut used.total);
            if member == task {
                usage.add_to(&mut used.own);
            }
            self.tables.used.put(member, used);
        }
    }
}
