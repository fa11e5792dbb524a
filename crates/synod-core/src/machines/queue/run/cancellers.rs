//! Who has cancelled a task, so that a retry takes back only the cancel that it means.
//!
//! ```text
//!   a cancel by a filter ──▶ stopped ── a cancel by another filter ─────────────┐
//!   a cancel by its number · a purge · a no · its deadline · its parent ────────┴──▶ dropped
//! ```
//!
//! - A retry by a filter skips what is dropped, or stopped by another filter.
//! - A child that was cancelled by itself is *withdrawn*: it goes on only if a retry names it.
//! - A task that a shielded step has pushed or spawned shares nothing with the tasks above it.

use super::super::*;
use crate::machines::Matter;
use crate::rules::Rules;

/// How far above a task a cancel or a retry still counts for it.
const GENERATIONS_MAX: usize = 200;

/// Who has cancelled a task.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Canceller<'f> {
    Filter(&'f str),
    Parent,
    Other,
}

impl Queues {
    /// Before a cancel that names this task. A parent that cancels its own child wants it back in a retry.
    pub(in super::super) fn note_named(&mut self, cx: &Context<'_>, task: Serial, filter: Option<&str>) {
        let is_own = self.is_own_child(cx, task);
        let by = if is_own { Canceller::Parent } else { Canceller::Other };
        self.note_canceller(task, filter.map_or(by, Canceller::Filter), cx.settings.rules());
        let parent = self.spawn_of(task).map(|(parent, _)| parent);
        let is_with_parent = filter.zip(parent).is_some_and(|(filter, parent)| self.has_met(parent, filter));
        if !is_own && !is_with_parent && self.state_of(task) != Some(State::Done) {
            self.note_withdrawn(task);
        }
    }

    /// Before a purge or a person's no cancels this task.
    pub(in super::super) fn note_unwanted(&mut self, cx: &Context<'_>, task: Serial, out: &mut Out) {
        if !cx.settings.rules().replays_by_rules() {
            return self.note_unwanted_v34(cx, task, out);
        }
        self.note_canceller(task, Canceller::Other, cx.settings.rules());
        self.cancel_revived(task, cx.now(), cx.settings, out);
        self.note_withdrawn(task);
    }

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

    pub(super) fn note_withdrawn(&mut self, task: Serial) {
        let Some((parent, step)) = self.spawn_of(task) else { return };
        self.unseal(parent);
        if self.tables.steps.get(&(parent, step)).is_some_and(|row| row.child() == Some(task)) {
            self.set_withdrawn(parent, step, true);
        }
    }

    pub(super) fn set_withdrawn(&mut self, parent: Serial, step: u32, is_withdrawn: bool) {
        let own = self.tables.steps.get(&(parent, step)).and_then(|row| row.details.as_ref());
        if own.is_some_and(|it| it.is_withdrawn != is_withdrawn)
            && let Some(row) = self.tables.steps.edit(&(parent, step))
        {
            row.details.get_or_insert_default().is_withdrawn = is_withdrawn;
        }
    }

    /// Whether the caller holds the parent of this task.
    pub(in super::super) fn is_own_child(&self, cx: &Context<'_>, task: Serial) -> bool {
        let lease = self.spawn_of(task).and_then(|(parent, _)| self.tables.leases.get(parent));
        lease.is_some_and(|lease| lease.agent == cx.caller.agent)
    }

    /// Whether a cancel by this filter has met the task. It meets parents first.
    pub(super) fn has_met(&self, task: Serial, filter: &str) -> bool {
        self.tables.extras.get(task).is_some_and(|extra| {
            extra.stopped_by.as_deref() == Some(filter)
                || extra.is_dropped && self.labelled(filter, task..=task).next().is_some()
        })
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

    pub(super) fn is_dismissed(&self, child: Serial) -> bool {
        self.tables.extras.get(child).is_some_and(|extra| extra.is_dismissed)
    }

    /// Whether a filter has stopped the task before its question was answered, so that a retry asks again.
    pub(in super::super) fn asks_again(&self, task: Serial) -> bool {
        self.stop_of(task).flatten().is_some()
            && self.tables.extras.get(task).is_some_and(|extra| extra.question.is_some())
    }

    pub(super) fn is_unapproved(&self, task: Serial) -> bool {
        self.matter(task) == Some(Matter::Task) && !self.asks_again(task)
    }

    pub(in super::super) fn has_failed(&self, task: Serial) -> bool {
        matches!(self.state_of(task), Some(State::Dead | State::Cancelled))
    }

    pub(super) fn is_parent(&self, task: Serial) -> bool {
        self.tables.spawned.first_under(task).is_some()
    }

    pub(in super::super) fn is_shielded(&self, task: Serial) -> bool {
        self.tables.extras.get(task).is_some_and(|extra| extra.is_shielded)
    }

    /// Whether a shielded step of a task with this label has led to this one.
    pub(in super::super) fn is_shielded_from(&self, task: Serial, label: Option<&str>) -> bool {
        let has_label = |it: Serial| label.is_none_or(|label| self.labelled(label, it..=it).next().is_some());
        let mut links =
            self.with_ancestors(task).zip(self.with_ancestors(task).skip(1)).take(GENERATIONS_MAX);
        links.any(|(own, parent)| self.is_shielded(own) && has_label(parent))
    }

    /// A task, and those that have led to it without a shielded step.
    pub(super) fn unshielded_line(&self, task: Serial) -> impl Iterator<Item = Serial> {
        let above =
            |it: &Serial| Some(self.tables.origins.get(*it).filter(|_| !self.is_shielded(*it))?.parent);
        std::iter::successors(Some(task), above).take(GENERATIONS_MAX)
    }

    /// The stops that count for an ended task, with their tasks. A dead one that was pushed has outlasted those above it.
    pub(super) fn stops_above(&self, task: Serial) -> Vec<(Serial, Option<&str>)> {
        let (is_dead, mut stops) = (self.state_of(task) == Some(State::Dead), Vec::new());
        for own in self.unshielded_line(task) {
            stops.extend(self.stop_of(own).map(|stop| (own, stop)));
            if is_dead && self.spawn_of(own).is_none() {
                break;
            }
        }
        stops
    }

    /// Whether a retry by this filter skips the task. No stop holds back a compensation.
    pub(super) fn is_stopped_for(&self, task: Serial, filter: &str) -> bool {
        let is_foreign = || self.stops_above(task).iter().any(|(_, stop)| *stop != Some(filter));
        self.has_failed(task) && (self.is_unapproved(task) || !self.is_cancelling(task) && is_foreign())
    }

    /// The sentences about these stops.
    pub(super) fn why_stopped(&self, task: Serial, say: &mut impl FnMut(String)) {
        if self.is_unapproved(task) {
            let answered = self.tables.extras.get(task).and_then(|extra| extra.answered.as_ref());
            let no = answered.map_or(String::new(), |by| format!("`{}` has said no, so ", by.agent));
            return say(format!("{no}it was not approved; a person's retry by its number approves it"));
        }
        let stop = self.stops_above(task).into_iter().min_by_key(|(_, stop)| *stop);
        match stop.filter(|_| !self.is_cancelling(task)) {
            None => {}
            Some((_, Some(filter))) => say(format!(
                "a cancel by `{filter}` has stopped it; of the retries by a filter, only one by the same takes that back"
            )),
            Some((own, None)) => say(format!(
                "{} was cancelled on its own, or its run no longer needed it, so a retry by a filter skips it",
                if own == task { "it".into() } else { format!("task {own}, above it,") }
            )),
        }
    }
}
