//! How a failed child and its parent find each other again: the retry of either reopens the step that has spawned it.
//!
//! The retry of a parent only marks that step. The child goes on when a replay comes to its spawn, with the rights of that worker.

use super::super::*;
use super::rows::Details;

impl Queues {
    /// Whether a task that has yet to handle its cancel does so without this child.
    ///
    /// A dead child may have had its effect, so it goes on before the cancel, like a failed step. So does one that has outlasted its parent.
    pub(super) fn stays_for_cancel(&self, task: Serial, step: u32, child: Serial) -> bool {
        let has_outlasted = || {
            !self.tables.owners.has(child)
                && (self.state_of(child) == Some(State::Done)
                    || self.cancellation(child) == Some(Cancellation::Requested))
        };
        let is_dead = self.tables.steps.get(&(task, step)).is_some_and(|row| row.state == StepState::Dead);
        self.course(task).has_passed_cancel
            && match self.cancellation(task) {
                Some(Cancellation::Requested) => !(is_dead || has_outlasted()) || self.has_given_up(child),
                Some(Cancellation::Delivered) => Some(step) < self.cancel_step(task),
                Some(Cancellation::Handled) | None => false,
            }
    }

    /// Whether a task or its children are in the course of a cancel.
    pub(super) fn is_ending(&self, task: Serial) -> bool {
        self.is_unfinished(task) && self.is_cancelling(task) || self.tables.orphans.has(task)
    }

    /// Whether the retry of a parent applies to the child of this step.
    pub(super) fn may_continue(&self, parent: Serial, step: u32, child: Serial) -> bool {
        let details = self.tables.steps.get(&(parent, step)).and_then(|row| row.details.as_ref());
        match self.state_of(child) {
            None => false,
            Some(State::Dead | State::Cancelled) => {
                !details.is_some_and(|it| it.is_withdrawn) && !self.refuses_parent(child)
            }
            Some(_) => true,
        }
    }

    /// At the spawn of a step that is reopened. False if a new child is needed.
    pub(super) fn retry_child(
        &mut self,
        cx: &Context<'_>,
        child: Serial,
        owner @ Owner { parent, step, .. }: Owner,
        queue: u32,
        out: &mut Out,
    ) -> Result<bool, Refusal> {
        if self.course(child).is_replaced
            || self.tables.tasks.get(child).is_some_and(|row| row.queue != queue)
        {
            return Ok(false);
        }
        // A cancel that has followed the retry wins.
        if self.tables.orphans.has(child) || !self.may_continue(parent, step, child) {
            if let Some(row) = self.tables.steps.edit(&(parent, step)) {
                (row.order, row.details.get_or_insert_default().again) = (None, false);
            }
            return Ok(true);
        }
        self.take_back(child, owner);
        if self.is_unfinished(child) {
            self.reopen_step(parent, step, child);
            return Ok(true);
        }
        self.unseal(child);
        if self.owes_cancel(child) && !self.owes_cancel(parent) {
            self.move_cancel(child, CancelEvent::TakeBack);
        }
        // One that has become done without its parent hands its result up in a replay, which repeats no step.
        self.retry_with_parent(cx, child, out)?;
        // Any agent may retry a parent, so that is no yes. A child that is parked has its earlier question back.
        if (cx.needs_yes || self.matter(child).is_some()) && self.state_of(child) != Some(State::Parked) {
            self.await_yes_again(child, cx, out);
        }
        Ok(true)
    }

    /// Lets the parent of a retried task wait for it again, unless it has acted on its failure.
    pub(super) fn rejoin_parent(&mut self, task: Serial) {
        let Some((parent, step)) = self.spawn_of(task).filter(|it| self.tables.tasks.has(it.0)) else {
            return;
        };
        self.unseal(parent);
        let depth = self.tables.owners.get(parent).map_or(0, |owner| owner.depth) + 1;
        self.take_back(task, Owner { parent, step, depth });
        self.adopt(parent, task);
        let Some(row) = self.tables.steps.get(&(parent, step)) else { return };
        // It stays withdrawn if it only continues its compensation.
        let is_withdrawn = self.is_cancelling(task) && row.details.as_ref().is_some_and(|it| it.is_withdrawn);
        // A worker that sends `seen` gets no outcome without a number.
        let is_unseen = row.order.is_none() && row.seen.is_some();
        let is_unused = !self.tables.leases.has(parent)
            && (row.order.is_none() || self.followers(parent, step).1.is_empty());
        if row.is_again() || row.has_failed() && (is_unseen || is_unused) {
            self.reopen_step(parent, step, task);
        }
        self.set_withdrawn(parent, step, is_withdrawn);
    }

    pub(super) fn reopen_step(&mut self, parent: Serial, number: u32, child: Serial) {
        if let Some(row) = self.tables.steps.edit(&(parent, number)) {
            (row.state, row.at, row.order) = (StepState::Open, Millis(0), None);
            row.details = Some(Box::new(Details { child: Some(child), ..Details::default() }));
        }
    }

    /// Makes a task a child again that was dismissed at the end of its parent.
    pub(super) fn take_back(&mut self, child: Serial, owner: Owner) {
        if !self.tables.owners.has(child) {
            self.tables.owners.put(child, owner);
            if self.is_unfinished(child) {
                self.adopt(owner.parent, child);
            }
        }
    }
}
