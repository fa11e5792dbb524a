//! Tasks whose work goes on in another task, such as the landing of their branch.
//!
//! ```text
//!   task 7 ──continue──▶ 12 ──continue──▶ 15       a task with `after: [7]` waits for 7, then 12, then 15
//! ```
//!
//! When a task is finished, the tasks that wait for it move to its last continuation.
//! An attempt that ends in another way, except by a question to a person, takes the continuations that it pushed with it.

use super::push::DEPENDENTS_MAX;
use super::*;
use crate::refusal;

/// How many continuations of one attempt are remembered: the newest ones.
const CONTINUATIONS_MAX: usize = 16;
/// How many ended tasks in a row are followed to find the open one.
const CHAIN_MAX: usize = 100;

impl Queues {
    pub(super) fn continue_in(&mut self, cx: &Context<'_>, it: &Continue, out: &mut Out) -> Verdict {
        self.held_lease(cx, it.task, it.fence, "continue")?;
        self.check_successor(cx, it.task, it.continuation)?;
        self.with_extra(it.task, |extra| {
            extra.continuations.retain(|known| *known != it.continuation);
            extra.continuations.push(it.continuation);
            extra.continuations.drain(..extra.continuations.len().saturating_sub(CONTINUATIONS_MAX));
        });
        out.event(&TaskContinued { task: it.task, continuation: it.continuation });
        out.reply(&Moved { state: State::Leased })
    }

    /// Refuses a task that cannot take the place of another.
    pub(super) fn check_successor(
        &self,
        cx: &Context<'_>,
        task: Serial,
        next: Serial,
    ) -> Result<(), Refusal> {
        if self.tables.tasks.get(next).is_none_or(|row| !cx.reaches("queue", self.queue_name(row.queue))) {
            return Err(refusal::not_found(format!("there is no task {next}; push it first")));
        }
        match next == task {
            true => Err(refusal::invalid(format!("task {task} cannot continue itself; name another task"))),
            false => Ok(()),
        }
    }

    /// The last continuation of a task.
    pub(super) fn continuation(&self, task: Serial) -> Option<Serial> {
        self.tables.extras.get(task)?.continuations.last().copied()
    }

    /// The task that stands for this one and is not done; `None` if its work is complete.
    pub(super) fn outstanding(&self, mut task: Serial) -> Option<Serial> {
        for _ in 0..CHAIN_MAX {
            let state = self.tables.tasks.get(task)?.state;
            match self.continuation(task).filter(|_| state.ended()) {
                Some(next) => task = next,
                None => return (state != State::Done).then_some(task),
            }
        }
        None
    }

    /// Moves the tasks that wait for an ended task to the one that stands for it, or lets them begin.
    pub(super) fn release_dependents(
        &mut self,
        task: Serial,
        now: Millis,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        if self.tables.dependents.first_under(task).is_none() {
            return Ok(());
        }
        let next = self.outstanding(task);
        let waiting: Vec<Serial> = self.tables.dependents.under(task).map(|(_, waiting)| waiting).collect();
        for dependent in waiting {
            self.tables.dependents.del((task, dependent));
            self.with_extra(dependent, |extra| extra.after.retain(|other| *other != task));
            if let Some(next) = next.filter(|next| *next != dependent) {
                self.depend(dependent, next)?;
            } else if self.tables.tasks.get(dependent).is_some_and(|row| row.state == State::Waiting)
                && self.advance(dependent, now, out) == State::Ready
            {
                out.event(&TaskReady { task: dependent });
            }
        }
        self.with_extra(task, |extra| extra.dependents = None);
        Ok(())
    }

    fn depend(&mut self, dependent: Serial, on: Serial) -> Result<(), Refusal> {
        if self.tables.dependents.has((on, dependent)) {
            return Ok(());
        }
        let count = self.tables.extras.get(on).and_then(|extra| extra.dependents).unwrap_or(0);
        if count >= DEPENDENTS_MAX {
            return Err(refusal::invalid(format!(
                "more than {DEPENDENTS_MAX} tasks would depend on task {on}; name another task to continue in"
            )));
        }
        self.tables.dependents.put((on, dependent));
        self.with_extra(dependent, |extra| extra.after.push(on));
        self.with_extra(on, |extra| extra.dependents = Some(count + 1));
        Ok(())
    }

    /// Forgets the continuations of a task whose attempt was given up or taken away, and has them cancelled.
    pub(super) fn abandon(&mut self, task: Serial, out: &mut Out) {
        if self.continuation(task).is_none() {
            return;
        }
        let mut own = Vec::new();
        self.with_extra(task, |extra| own = std::mem::take(&mut extra.continuations));
        own.retain(|next| self.tables.origins.get(*next).is_some_and(|origin| origin.parent == task));
        let open = own.into_iter().filter_map(|next| self.outstanding(next));
        let tasks = open.filter(|open| *open != task && self.root_of(*open) == self.root_of(task)).collect();
        out.react(Reaction::Abandoned { tasks });
    }

    /// Has the end of a task announced, at once if it has ended.
    pub(super) fn watch(&mut self, task: Serial, out: &mut Out) {
        match self.is_unfinished(task) {
            true => self.with_extra(task, |extra| extra.is_watched = true),
            false => out.react(Reaction::TaskEnded { task }),
        }
    }
}
