//! The commands whose rules have changed since.

use super::super::failures::unhandled;
use super::reopen::{Reopening, Sequel};
use super::*;
use crate::machines::Matter;
use crate::machines::Rank;
use crate::machines::queue::hold::told;
use crate::refusal;

impl Queues {
    pub(in crate::machines::queue) fn fail_v34(
        &mut self,
        cx: &Context<'_>,
        fail: &Fail<'_>,
        out: &mut Out,
    ) -> Verdict {
        let lease = self.held_lease(cx, fail.task, fail.fence, "fail")?;
        let said = fail.reason.map(|reason| self.say(cx, fail.task, reason));
        let reason = said.as_deref().unwrap_or("failed without a reason");
        let is_asked = self.awaits_more_descendants(fail.task, reason, cx.settings.rules());
        let (outage, fatal) = (fail.outage || is_asked.is_some(), fail.fatal || is_asked == Some(false));
        let fail = &Fail { outage, fatal, ..fail.clone() };
        let mut sequel = self.sequel_v34(fail);
        if fail.reject {
            sequel = Sequel::Fatal;
            if let Some(call) = self.tables.calls.edit(fail.task) {
                call.rejection = Some(said.clone().unwrap_or_default());
            }
        }
        let unhandled = unhandled(fail);
        let unusable: Vec<u32> = fail.discard.iter().copied().filter(|it| !unhandled.contains(it)).collect();
        if !unusable.is_empty() {
            self.discard(fail.task, &unusable);
        }
        if sequel == Sequel::Free {
            self.put_back(fail.task, cx.now(), out);
            let state = self.tables.tasks.get(fail.task).map_or(State::Ready, |row| row.state);
            return out.reply(&Failed { state, at: Millis(0), stop: told(cx) });
        }
        self.note_attempt(fail.task, reason, cx.now());
        self.count_claim_failure(lease.agent, lease.ticket, cx.now(), cx.settings, out);
        let is_fatal = fail.fatal || sequel == Sequel::Fatal;
        let pause = match is_asked {
            _ if is_fatal || !fail.outage => None,
            Some(_) => self.wait_for_answer(fail.task),
            None => self.wait_out(fail.task, cx.now(), cx.settings),
        };
        if !fail.fatal && !fail.reject {
            self.count_failure(fail.task, cx.now(), cx.settings, out);
        }
        self.end_lease(fail.task);
        let state = self.try_again(fail.task, is_fatal, fail.retry_ms.max(pause), cx.now(), cx.settings, out);
        if !state.ended() {
            self.reopen_v34(
                fail.task,
                Reopening {
                    escaped: &fail.causes,
                    discarded: &unhandled,
                    is_strict: fail.strict,
                    ..Reopening::default()
                },
            );
        }
        out.event(&TaskFailed { task: fail.task, state, reason });
        let at = match state {
            State::Waiting => self.tables.tasks.get(fail.task).map(|row| row.at).unwrap_or_default(),
            _ => Millis(0),
        };
        out.reply(&Failed { state, at, stop: told(cx) })
    }

    pub(in crate::machines::queue) fn cancel_v34(
        &mut self,
        cx: &Context<'_>,
        cancel: &Cancel<'_>,
        out: &mut Out,
    ) -> Verdict {
        let mut reply =
            Cancelled { tasks: Vec::new(), ended: Vec::new(), left: Vec::new(), compensating: Vec::new() };
        let (mut spared, families) = (Vec::new(), self.families(&cancel.tasks));
        for &task in &cancel.tasks {
            self.note_named_v34(cx, task, cancel, &families);
            if self.reaches_revived(cx, task, cancel.selected_by) {
                spared.extend(self.cancel_revived_v34(task, cx.now(), cx.settings, out));
            }
            let row = *self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?;
            let reason = cancel.reason.map(|reason| self.say(cx, task, reason));
            if row.state.ended() {
                let is_dead = row.state == State::Dead;
                if is_dead && !cancel.force && cancel.replaced_by.is_none() {
                    self.cancel_dead_v34(cx, task, cancel, reason.as_deref());
                }
                reply.ended.push(task);
            } else if self.matter(task).is_some_and(|matter| matter != Matter::Task) && cx.rank == Rank::Agent
            {
                return Err(refusal::denied(format!(
                    "task {task} is a question for people, and only a person or an admin may cancel it"
                )));
            } else if !cancel.force && cancel.replaced_by.is_none() {
                let goes_on = self.cancel_tree(task, reason.as_deref(), cx.now(), cx.settings, out);
                reply.compensating.extend(goes_on.then_some(task));
                reply.tasks.push(task);
            } else {
                self.cancel_at_once(cx, task, reason.as_deref(), out);
                reply.tasks.push(task);
                if let Some(next) = cancel.replaced_by {
                    self.check_successor(cx, task, next)?;
                    self.with_extra(task, |extra| extra.continuations = vec![next]);
                    self.release_dependents(task, cx.now(), out)?;
                }
            }
        }
        if !cx.is_outsider {
            reply.left = self.left_by(cx, &reply.tasks, spared);
        }
        out.reply(&reply)
    }

    /// Keeps the cancel of a dead run that has undone nothing, so that a retry compensates.
    ///
    /// A child does not keep it if its parent has sent the cancel, or has made up for it.
    fn cancel_dead_v34(&mut self, cx: &Context<'_>, task: Serial, cancel: &Cancel<'_>, reason: Option<&str>) {
        let is_withdrawn = !self.is_own_child(cx, task);
        let is_selected =
            (cancel.selected_by.is_some() || is_withdrawn) && self.left_behind_by(task).is_none();
        if !cx.is_outsider
            && self.course(task).grace_ms.is_some()
            && (is_selected || self.tables.owners.get(task).is_none())
            && !self.has_given_up(task)
            && self.undoing_since(task).is_none()
        {
            // Its death has cancelled its children.
            self.with_course(task, |course| {
                (course.cancel, course.has_passed_cancel) = (Some(reason.unwrap_or_default().into()), true);
            });
        }
    }

    pub(in crate::machines::queue) fn retry_v34(
        &mut self,
        cx: &Context<'_>,
        retry: &Retry<'_>,
        out: &mut Out,
    ) -> Verdict {
        let is_chosen = retry.children.is_some() || retry.keep || !retry.again.is_empty();
        if retry.from.is_some() && !retry.again.is_empty() {
            return Err(refusal::invalid("`from` and `again` exclude each other; send one of them"));
        }
        let is_skipped =
            |task: &Serial| retry.selected_by.is_some_and(|filter| self.is_stopped_for_v34(*task, filter));
        let (skipped, tasks): (Vec<_>, Vec<_>) = retry.tasks.iter().copied().partition(is_skipped);
        for &task in &tasks {
            let redoes = retry.from.is_some() || !retry.again.is_empty();
            if self.state_of(task).is_some_and(|it| it.ended() && (it != State::Done || redoes)) {
                self.check_retry_v34(task, retry)?;
            }
        }
        if let Some(step) = retry.from.filter(|_| !tasks.is_empty()) {
            self.rewind_v34(cx, retry, step, out)?;
        }
        let mut reply = Retried { tasks: Vec::new(), kept: Vec::new(), skipped, left: Vec::new() };
        for task in tasks {
            let row = self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?;
            if !row.state.ended() && !retry.again.is_empty() {
                return Err(refusal::conflict(format!(
                    "task {task} is {}; wait for its end, or cancel it, before you repeat its steps",
                    row.state
                )));
            }
            let is_redone = row.state == State::Done && !retry.again.is_empty();
            if !matches!(row.state, State::Dead | State::Cancelled) && retry.from.is_none() && !is_redone {
                reply.kept.push(task);
                continue;
            }
            self.check_approval(cx, task)?;
            if retry.from.is_none() && !cx.is_outsider {
                reply.left.extend(self.stopped_revivals(task));
            }
            let before = (retry.force || is_chosen).then(|| self.reopened(task));
            if !retry.force || !retry.keep && self.needs_keep(task) {
                self.check_lost_keys(task)?;
            }
            if retry.force {
                self.reopen_by_force(task);
                if retry.keep {
                    self.withdraw_cancel(task);
                }
            }
            if is_redone {
                self.warn_parent(task, cx.settings.rules());
                self.forget_result(task);
            }
            self.retry_one_v34(cx, task, out)?;
            self.note_retry(task, true, cx.settings.rules());
            if let Some(before) = before {
                self.settle_steps(cx, task, retry, &before, out)?;
            }
            if cx.settings.rules().asks_before_retries() {
                self.settle_children(cx, task, retry, out)?;
            }
            reply.tasks.push(task);
        }
        reply.left.retain(|task| self.is_stopped_revival(*task));
        reply.left = self.reached_of(cx, reply.left);
        out.reply(&reply)
    }

    pub(super) fn retry_one_v34(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        self.retry_run_v34(task, cx.settings.rules())?;
        self.revive_task(cx, task, out)
    }

    /// At `queue.throttle`.
    pub(in crate::machines::queue) fn reopen_throttled_v34(&mut self, throttle: &Throttle<'_>) {
        self.reopen_v34(throttle.task, Reopening { escaped: &throttle.causes, ..Reopening::default() });
    }

    /// Before the next try of the step with this path.
    pub(in super::super) fn reopen_inside_v34(&mut self, step: &Step<'_>, inside: &str) -> Vec<u32> {
        let (escaped, discarded) = (&*step.causes, &*step.discard);
        self.reopen_v34(
            step.task,
            Reopening { escaped, discarded, is_strict: step.strict, by_operator: false, inside },
        )
    }

    /// Before a task that has got its cancel ends.
    pub(in crate::machines::queue) fn warn_if_unfollowed(&mut self, task: Serial) {
        if !self.has_compensated(task) {
            self.warn(task, UNFOLLOWED);
        }
    }
}
