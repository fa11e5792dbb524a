//! Finds the tasks that a retry by a filter skips. The stops of the children that it would continue count too.

use super::refunds::GENERATIONS_MAX;
use super::*;
use std::iter::successors;

impl Queues {
    /// The same, as far as it counts for the tasks above.
    fn stop_of_child(&self, child: Serial) -> Option<Option<&str>> {
        let extra = self.tables.extras.get(child)?;
        if extra.is_dismissed { extra.stopped_by.as_deref().map(Some) } else { self.stop_of(child) }
    }

    /// The stops that count for a dead or cancelled task: its own, and those of the children that its retry would continue.
    ///
    /// A cancelled one also shares those of all tasks that have led to it. A dead one shares none of a saga whose refund it may be.
    fn stops_around(&self, task: Serial) -> Vec<(Serial, Option<&str>)> {
        let line: Vec<_> = match self.state_of(task) == Some(State::Dead) {
            true => successors(Some(task), |child| self.sharing_parent(*child)).collect(),
            false => self.with_ancestors(task).take(GENERATIONS_MAX).collect(),
        };
        let above = line.into_iter().filter_map(|it| Some((it, self.stop_of(it)?)));
        let below = self.continued_below(task).into_iter();
        above.chain(below.filter_map(|it| Some((it, self.stop_of_child(it)?)))).collect()
    }

    /// The parent of a task, unless it is a saga that may have spawned it to compensate, or has yet to do so.
    fn sharing_parent(&self, child: Serial) -> Option<Serial> {
        let &Owner { parent, step, .. } = self.tables.owners.get(child)?;
        let is_over = || {
            !self.is_unfinished(parent)
                && !self.has_given_up(parent)
                && self.undoing_since(parent).is_none()
                && self.opened(parent).recorded_cancel(parent).is_none_or(|cancel| step < cancel)
        };
        (!self.is_saga(parent) || is_over()).then_some(parent)
    }

    fn is_dead_refund(&self, task: Serial) -> bool {
        self.state_of(task) == Some(State::Dead) && self.may_be_refund(task)
    }

    /// Whether a retry by this filter skips the task. No stop holds back a compensation.
    pub(super) fn is_stopped_for_v34(&self, task: Serial, filter: &str) -> bool {
        let is_foreign =
            |stop: Option<&str>| stop.is_none_or(|it| it != filter && !self.is_dead_refund(task));
        self.has_failed(task)
            && (self.is_unapproved(task)
                || self.is_stranded(task)
                || self.undoing_since(task).is_none()
                    && self.stops_around(task).iter().any(|it| is_foreign(it.1)))
    }
}
