//! Remembers who has cancelled a task, so that a retry by a filter takes back only the cancel by that filter.
//!
//! ```text
//!   a cancel by a filter ──▶ stopped ── a cancel by another filter ─────────────┐
//!   a cancel by its number · a purge · a no · its deadline · its parent ────────┴──▶ dropped
//! ```
//!
//! A retry continues children, so their stops count for their parent too, unless it has dropped them itself.
//! The command line selects the tasks by `why`, and the retry checks them again, because a cancel may come in between.

use super::super::*;
use super::refunds::GENERATIONS_MAX;
use crate::machines::Matter;
use crate::rules::Rules;
use std::collections::BTreeSet;
use std::iter::successors;
use synod_values::steps::{DROPPED, REFUND, STOPPED, UNAPPROVED};

/// How many filters `why` names.
const FILTERS_MAX: usize = 3;

/// Who has cancelled a task.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Canceller<'f> {
    Filter(&'f str),
    Parent,
    Other,
}

impl Queues {
    /// At a cancel, also of a task that has ended already.
    pub(super) fn note_canceller(&mut self, task: Serial, by: Canceller<'_>, rules: Rules) {
        // The failed children of a done task can still be retried.
        let is_open = self.state_of(task).is_some_and(|state| state != State::Done) || self.is_parent(task);
        if is_open && rules.remembers_all_cancels() {
            self.with_extra(task, |extra| match by {
                Canceller::Filter(filter) if extra.stopped_by.as_deref().is_none_or(|it| it == filter) => {
                    extra.stopped_by = Some(filter.into());
                }
                _ => {
                    let is_only = by == Canceller::Parent && (extra.is_dismissed || !extra.is_dropped);
                    (extra.is_dropped, extra.is_dismissed) = (true, is_only);
                }
            });
        }
    }

    /// At a retry. One that only continues a compensation does not take the cancel back.
    pub(in super::super) fn forget_stop(&mut self, task: Serial) {
        if self.stop_of(task).is_some() && !self.is_cancelling(task) {
            self.with_extra(task, |extra| {
                (extra.is_dropped, extra.stopped_by) = (false, None);
                (extra.is_dismissed, extra.outlasts_retry) = (false, false);
                extra.cancellers.clear();
            });
        }
    }

    /// The filter that has stopped a task; none if it is dropped.
    pub(super) fn stop_of(&self, task: Serial) -> Option<Option<&str>> {
        let extra = self.tables.extras.get(task)?;
        if extra.is_dropped { Some(None) } else { extra.stopped_by.as_deref().map(Some) }
    }

    /// The same, as far as it counts for the tasks above.
    fn stop_of_child(&self, child: Serial) -> Option<Option<&str>> {
        let extra = self.tables.extras.get(child)?;
        if extra.is_dismissed { extra.stopped_by.as_deref().map(Some) } else { self.stop_of(child) }
    }

    /// Whether a cancel by this filter has met the task. It meets parents first.
    pub(super) fn has_met(&self, task: Serial, filter: &str) -> bool {
        self.tables.extras.get(task).is_some_and(|extra| {
            extra.stopped_by.as_deref() == Some(filter)
                || extra.is_dropped && self.labelled(filter, task..=task).next().is_some()
        })
    }

    pub(super) fn is_dismissed(&self, child: Serial) -> bool {
        self.tables.extras.get(child).is_some_and(|extra| extra.is_dismissed)
    }

    /// Whether a filter has stopped the task before its question was answered, so that a retry asks again.
    pub(in super::super) fn asks_again(&self, task: Serial) -> bool {
        self.stop_of(task).flatten().is_some()
            && self.tables.extras.get(task).is_some_and(|extra| extra.question.is_some())
    }

    fn is_unapproved(&self, task: Serial) -> bool {
        self.matter(task) == Some(Matter::Task) && !self.asks_again(task)
    }

    /// The sentence for a dead or cancelled task that a person's retry would approve.
    pub(super) fn why_unapproved(&self, task: Serial, say: &mut impl FnMut(String)) {
        if self.is_unapproved(task) {
            let answered = self.tables.extras.get(task).and_then(|extra| extra.answered.as_ref());
            let no = answered.map_or(String::new(), |by| format!("`{}` has said no, so ", by.agent));
            say(format!("{no}it {UNAPPROVED}; a person's retry by its number approves it"));
        }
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
    pub(in super::super) fn is_stopped_for(&self, task: Serial, filter: &str) -> bool {
        let is_foreign =
            |stop: Option<&str>| stop.is_none_or(|it| it != filter && !self.is_dead_refund(task));
        self.has_failed(task)
            && (self.is_unapproved(task)
                || self.is_stranded(task)
                || self.undoing_since(task).is_none()
                    && self.stops_around(task).iter().any(|it| is_foreign(it.1)))
    }

    /// The sentences about these stops.
    pub(super) fn why_stopped(&self, task: Serial, say: &mut impl FnMut(String)) {
        let (stops, is_refund) = (self.stops_around(task), self.is_dead_refund(task));
        match stops.iter().find(|it| it.1.is_none()).map(|it| it.0) {
            Some(it) if it == task => say(format!("it {DROPPED}, so a retry by a filter skips it")),
            Some(it) if it < task => {
                say(format!("task {it}, above it, {DROPPED}, so a retry by a filter skips both"));
            }
            Some(it) => say(format!(
                "task {it}, below it, {DROPPED}, so a retry by a filter skips both; a retry of task {task} by its number continues both"
            )),
            None if is_refund || self.is_unapproved(task) => {}
            None => {
                let filters: BTreeSet<_> = stops.iter().filter_map(|it| it.1).collect();
                filters.iter().take(FILTERS_MAX).for_each(|it| say(format!("a cancel by `{it}` {STOPPED}")));
            }
        }
        if is_refund {
            say(format!("a saga has pushed it, and it {REFUND}"));
        }
    }
}
