//! What a retry does to the steps of a task, and to the step that spawned it.

use super::super::*;
use super::rows::Details;
use crate::machines::let_go;
use crate::refusal;

impl Queues {
    /// Prepares the steps of a task that is retried: its failed children are retried by their next spawn.
    pub(in super::super) fn retry_run(&mut self, task: Serial) -> Result<(), Refusal> {
        if let Some(ended) = Some(task).filter(|task| self.tables.orphans.has(*task)).or(self.doomed_by(task))
        {
            return Err(refusal::conflict(format!(
                "the children of task {ended} are still being cancelled; try again in a moment"
            ))
            .retry_after(100));
        }
        let failed = self.steps_after(task, 0).filter(|(_, row)| row.has_failed());
        for number in failed.map(|(number, _)| number).collect::<Vec<u32>>() {
            if let Some(details) =
                self.tables.steps.edit(&(task, number)).and_then(|row| row.details.as_mut())
            {
                details.again = true;
            }
        }
        let Some(&Owner { parent, step, .. }) = self.tables.owners.get(task) else { return Ok(()) };
        if self.tables.tasks.has(parent) {
            self.adopt(parent, task);
        }
        // A parent that goes on may have acted on the failure.
        let has_ended = !self.is_unfinished(parent);
        if self
            .tables
            .steps
            .get(&(parent, step))
            .is_some_and(|row| row.is_again() || row.has_failed() && has_ended)
        {
            self.reopen_step(parent, step, task);
        }
        Ok(())
    }

    fn reopen_step(&mut self, parent: Serial, number: u32, child: Serial) {
        if let Some(row) = self.tables.steps.edit(&(parent, number)) {
            (row.state, row.at) = (StepState::Open, Millis(0));
            row.details = Some(Box::new(Details { child: Some(child), ..Details::default() }));
        }
    }

    /// Continues the child of a step that has failed. False if a new child is needed.
    pub(super) fn retry_child(
        &mut self,
        cx: &Context<'_>,
        child: Serial,
        queue: u32,
        out: &mut Out,
    ) -> Result<bool, Refusal> {
        let state = self.tables.tasks.get(child).filter(|row| row.queue == queue).map(|row| row.state);
        match (state, self.tables.owners.get(child).copied()) {
            (None | Some(State::Done), _) | (_, None) => Ok(false),
            (_, _) if self.tables.orphans.has(child) => Ok(false),
            // A new task gets the question that this one has not passed.
            (Some(State::Dead | State::Cancelled), _) if cx.needs_yes || self.matter(child).is_some() => {
                Ok(false)
            }
            (Some(State::Dead | State::Cancelled), _) => self.retry_one(cx, child, out).map(|()| true),
            (Some(_), Some(Owner { parent, step, .. })) => {
                self.reopen_step(parent, step, child);
                Ok(true)
            }
        }
    }

    /// Forgets a step and all that came after it.
    pub(in super::super) fn rewind(
        &mut self,
        cx: &Context<'_>,
        retry: &Retry<'_>,
        name: &str,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let [task] = retry.tasks[..] else {
            return Err(refusal::invalid("`from` names a step of one task; retry the tasks one by one"));
        };
        let state = self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?.state;
        if !state.ended() {
            return Err(refusal::conflict(format!(
                "task {task} is {state}; cancel it before you retry it from a step"
            )));
        }
        let Some((first, _)) = self.steps_named(task, name, retry.occurrence.or(Some(1))).next() else {
            return Err(refusal::not_found(format!(
                "task {task} has no step `{name}` with this occurrence; list its steps with `synod queue steps {task}`"
            )));
        };
        let dropped: Vec<_> =
            self.steps_after(task, first - 1).map(|(number, row)| (number, row.child())).collect();
        for (number, child) in dropped {
            if let Some(child) = child.filter(|child| self.is_unfinished(*child)) {
                self.cancel_one(
                    child,
                    Some("its parent is retried from an earlier step"),
                    cx.now(),
                    cx.settings,
                    out,
                );
            }
            self.delete_step(task, number);
        }
        let last = self.steps_after(task, 0).next_back().map_or(0, |(number, _)| number);
        self.withdraw(task, 0, |own, number, chunk| number > last || own.is_unrecorded(task, chunk));
        if self.run(task).asking >= first {
            self.with_run(task, |run| run.asking = 0);
            self.with_extra(task, |extra| {
                (extra.question, extra.options, extra.asker) = (None, Vec::new(), None)
            });
        }
        self.with_run(task, |run| run.restarts = run.restarts.saturating_add(1));
        if self.tables.extras.has(task) {
            self.with_extra(task, |extra| extra.answered = None);
        }
        self.tables.doers.del(task);
        let Tables { results, notes, answers, bytes, .. } = &mut self.tables;
        for of in [results, notes, answers] {
            let_go(of, bytes, task);
        }
        Ok(())
    }
}
