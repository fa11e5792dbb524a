//! Remembers who has cancelled a task with labels, so that a retry by a filter takes back only the cancel by that filter.
//!
//! ```text
//!   a cancel by a filter ──▶ stopped ── a cancel by another filter ───────────┐
//!   a cancel by its number · a purge · its deadline · its parent goes on ─────┴──▶ dropped
//! ```
//!
//! A task that waits for a person's yes remembers it without labels too, because a retry by a filter must not be that yes.
//! The node only tells this in `why`. The command line selects the tasks, and skips the others.

use super::super::*;
use super::refunds::GENERATIONS_MAX;
use crate::machines::Matter;
use crate::rules::Rules;
use std::iter::once;
use synod_values::steps::{DROPPED, REFUND, STOPPED, UNAPPROVED};

impl Queues {
    /// At a cancel, also of a task that has ended already.
    pub(in super::super) fn note_canceller(&mut self, task: Serial, filter: Option<&str>, rules: Rules) {
        let is_open = self.state_of(task).is_some_and(|state| state != State::Done);
        let needs_yes = || self.matter(task) == Some(Matter::Task) || self.is_or_was_held(task);
        if rules.tells_cancels_apart() && is_open && (self.has_labels(task) || needs_yes()) {
            self.with_extra(task, |extra| match filter {
                Some(filter) if extra.stopped_by.as_deref().is_none_or(|it| it == filter) => {
                    extra.stopped_by = Some(filter.into());
                }
                _ => extra.is_dropped = true,
            });
        }
    }

    /// At a retry. One that only continues a compensation does not take the cancel back.
    pub(in super::super) fn forget_stop(&mut self, task: Serial) {
        if self.stop_of(task).is_some() && !self.is_cancelling(task) {
            self.with_extra(task, |extra| (extra.is_dropped, extra.stopped_by) = (false, None));
        }
    }

    /// The filter that has stopped a task; none if it is dropped.
    fn stop_of(&self, task: Serial) -> Option<Option<&str>> {
        let extra = self.tables.extras.get(task)?;
        if extra.is_dropped { Some(None) } else { extra.stopped_by.as_deref().map(Some) }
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

    /// The sentence for a dead or cancelled task, which shares the fate of the children that its retry would continue.
    ///
    /// A cancelled one also shares that of all tasks that have led to it. A dead one may be a refund, so only that of parents which are no sagas.
    pub(super) fn why_stopped(&self, task: Serial, rules: Rules, say: &mut impl FnMut(String)) {
        let is_dead = self.state_of(task) == Some(State::Dead);
        let mut line = self.withdrawn_below(task, rules);
        match is_dead {
            true => line.extend(once(task).chain(self.owners_of(task).take_while(|it| !self.is_saga(*it)))),
            false => line.extend(self.with_ancestors(task).take(GENERATIONS_MAX)),
        }
        let stops: Vec<_> = line.into_iter().filter_map(|it| Some((it, self.stop_of(it)?))).collect();
        let is_refund = is_dead && self.may_be_refund(task);
        match stops.iter().find(|it| it.1.is_none()).or(stops.first()) {
            Some((it, None)) if *it == task => say(format!("it {DROPPED}, so a retry by a filter skips it")),
            Some((it, None)) => {
                let side = if *it < task { "above" } else { "below" };
                say(format!("task {it}, {side} it, {DROPPED}, so a retry by a filter skips both"))
            }
            Some((_, Some(filter))) if !(is_refund || self.is_unapproved(task)) => {
                say(format!("a cancel by `{filter}` {STOPPED}"));
            }
            _ => {}
        }
        if is_refund {
            say(format!("a saga has pushed it, and it {REFUND}"));
        }
    }
}
