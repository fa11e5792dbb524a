//! Commands for operators and people: answer, cancel, retry, pause, purge.

use super::*;
use crate::machines::{Halt, Matter, Rank, hold, let_go};
use crate::refusal::{self, Reason};

/// Maximum number of tasks that one purge handles.
const PURGE_MAX: usize = 1_000;

/// A question, its options, and the agent that asked.
type OpenQuestion = (Box<str>, Vec<Box<str>>, Option<Serial>);

impl Queues {
    pub(super) fn answer(&mut self, cx: &Context<'_>, answer: &Answer<'_>, out: &mut Out) -> Verdict {
        let row =
            self.tables.tasks.get(answer.task).ok_or_else(|| self.no_task(cx.caller.agent, answer.task))?;
        // Before `message_id`, a missing id is stored as 0.
        if let Some(id) = answer.question_id.0.filter(|id| *id > 0 || answer.message_id.0.is_none()) {
            self.check_question_id(answer.task, id)?;
        } else if row.state != State::Parked && !self.shows_question(answer.task) {
            return Err(refusal::conflict(format!(
                "task {} has no open question: it is {}; see `synod why {}`",
                answer.task, row.state, answer.task
            )));
        }
        cx.settings.takes("the payload", answer.answer.len.into())?;
        // The task works on something else while it waits for this answer.
        if let state @ (State::Waiting | State::Ready | State::Leased) = row.state {
            self.close_asking(cx, answer.task, Some(&answer.answer));
            self.hide_question(answer.task);
            out.event(&TaskAnswered { task: answer.task });
            return out.reply(&Moved { state });
        }
        let matter = self
            .tables
            .extras
            .get(answer.task)
            .and_then(|extra| Some((extra.matter?, extra.subject.clone())));
        let allowed = matter.is_none() || self.chosen(answer.task, answer.choice.0)?;
        self.note_exchange(cx, answer, out)?;
        self.drop_details(answer.task);
        let_go(&mut self.tables.answers, &mut self.tables.bytes, answer.task);
        let body = match self.charged(answer.task) {
            Some(_) => run::body_of(cx, &answer.answer),
            None => Body::new(cx.moment.index, &answer.answer),
        };
        hold(&mut self.tables.answers, &mut self.tables.bytes, answer.task, body);
        self.with_extra(answer.task, |extra| {
            let question = extra.question.take();
            extra.options = Vec::new();
            if extra.matter == Some(Matter::Task) && allowed {
                extra.matter = None;
            }
            if cx.settings.rules().guards_everything() {
                let (agent, principal) = (cx.caller.name.clone(), cx.caller.principal.clone());
                (extra.asker, extra.answered) = (None, Some(rows::Answerer { agent, principal, question }));
            }
        });
        self.close_asking(cx, answer.task, Some(&answer.answer));
        out.event(&TaskAnswered { task: answer.task });
        let state = match matter {
            Some(matter) => self.decide(cx, answer.task, matter, allowed, out),
            None => self.resume_task(answer.task, cx.now(), out),
        };
        out.reply(&Moved { state })
    }

    pub(super) fn cancel(&mut self, cx: &Context<'_>, cancel: &Cancel<'_>, out: &mut Out) -> Verdict {
        if !cx.settings.rules().replays_by_rules() {
            return self.cancel_v34(cx, cancel, out);
        }
        let mut reply =
            Cancelled { tasks: Vec::new(), ended: Vec::new(), left: Vec::new(), compensating: Vec::new() };
        let (mut spared, is_gentle) = (Vec::new(), !cancel.force && cancel.replaced_by.is_none());
        for &task in &cancel.tasks {
            self.note_named(cx, task, cancel.selected_by);
            if self.reaches_revived(cx, task, cancel.selected_by) {
                spared.extend(self.cancel_revived(task, cx.now(), cx.settings, out));
            }
            let row = *self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?;
            let reason = cancel.reason.map(|reason| self.say(cx, task, reason));
            if row.state.ended() {
                if row.state == State::Dead && is_gentle && !cx.is_outsider {
                    self.cancel_dead(cx, task, reason.as_deref());
                }
                reply.ended.push(task);
            } else if self.matter(task).is_some_and(|matter| matter != Matter::Task) && cx.rank == Rank::Agent
            {
                return Err(refusal::denied(format!(
                    "task {task} is a question for people, and only a person or an admin may cancel it"
                )));
            } else if is_gentle {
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

    pub(super) fn cancel_one(
        &mut self,
        task: Serial,
        reason: Option<&str>,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        if let Some(lease) = self.tables.leases.get(task) {
            let (agent, fence) = (lease.agent, lease.fence);
            let attempt = self.tables.tasks.get(task).map_or(0, |row| row.attempts as u32);
            let reason = reason.map_or("cancelled".into(), |reason| format!("cancelled: {reason}").into());
            self.tables
                .past_attempts
                .put((task, fence), rows::PastAttempt { attempt, agent, at: now, reason });
        }
        self.stop_holder(task, now, settings);
        out.event(&TaskCancelled { task });
        self.end(task, State::Cancelled, now, settings, out);
        self.withdraw_question(task, out);
    }

    /// Ends a task like a cancel, but as dead, so that an operator sees it.
    pub(super) fn declare_dead(
        &mut self,
        task: Serial,
        reason: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let attempt = rows::PastAttempt { attempt: 0, agent: Serial(0), at: now, reason: reason.into() };
        self.tables.past_attempts.put((task, out.fence()), attempt);
        self.stop_holder(task, now, settings);
        out.event(&TaskFailed { task, state: State::Dead, reason });
        self.end(task, State::Dead, now, settings, out);
        self.withdraw_question(task, out);
    }

    fn stop_holder(&mut self, task: Serial, now: Millis, settings: &Settings) {
        self.keep_delay(task);
        self.linger(task, now);
        self.lose_lease(task, settings);
        self.end_lease(task);
    }

    /// A retry by label must not start a task early.
    fn keep_delay(&mut self, task: Serial) {
        let is_new =
            self.tables.tasks.get(task).is_some_and(|row| row.attempts == 0) && self.run(task).steps == 0;
        if let Some(at) = self.tables.timers.get(task)
            && is_new
            && self.has_labels(task)
        {
            self.with_extra(task, |extra| extra.not_before = Some(at));
        }
    }

    /// Before the retry of a task: refuses to go past a question of the node. A person's retry is the yes to an approval.
    pub(super) fn check_approval(&mut self, cx: &Context<'_>, task: Serial) -> Result<(), Refusal> {
        match self.matter(task) {
            Some(Matter::Task) if self.asks_again(task) => {}
            Some(Matter::Task) if cx.rank >= Rank::Person => {
                self.with_extra(task, |extra| {
                    (extra.matter, extra.question, extra.answered) = (None, None, None);
                });
                let_go(&mut self.tables.answers, &mut self.tables.bytes, task);
            }
            matter if matter == Some(Matter::Task) || cx.needs_yes => {
                return Err(refusal::denied(format!(
                        "task {task} needs a person's yes; push it again to ask for it, or ask a person to retry it"
                    )).because(Reason::NeedsApproval));
            }
            Some(Matter::Firing) => {
                return Err(refusal::conflict(format!(
                    "task {task} was a question about a schedule; fire that with `synod schedule fire`"
                )));
            }
            Some(Matter::Ballot) => {
                return Err(refusal::conflict(format!(
                    "task {task} was a question about the commands of a ballot; send them yourself, or open a new ballot"
                )));
            }
            Some(Matter::Restore) => {
                return Err(refusal::conflict(format!(
                    "task {task} was a question after a restore; see `synod inbox`, or retry the tasks that it has cancelled"
                )));
            }
            Some(_) => {
                return Err(refusal::conflict(format!(
                    "task {task} was a question about a limit; it is asked again when the limit is reached again"
                )));
            }
            None => {}
        }
        Ok(())
    }

    /// Lets an ended task begin again, or wait for the answer to its open question.
    pub(super) fn revive_task(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        self.renew_task(task, cx.now(), out)?;
        self.forget_stop(task);
        self.hold_again(cx, task, out);
        let open = self.open_question(cx, task);
        match open {
            Some(_) => self.shift(task, State::Parked, cx.now(), out),
            None => {
                self.close_asking(cx, task, None);
                self.resume_in_time(task, self.has_labels(task), cx.now(), out);
            }
        }
        out.event(&TaskRetried { task });
        if let Some((question, options, asker)) = open {
            self.question(task, &question, options, asker, self.matter(task), out);
        }
        Ok(())
    }

    /// Gives a dead or cancelled task new attempts, and its unique key and concurrency key back.
    fn renew_task(&mut self, task: Serial, now: Millis, out: &mut Out) -> Result<(), Refusal> {
        let queue = self.tables.tasks.get(task).map_or(0, |row| row.queue);
        self.free_kept_unique(task);
        self.begin_terms(task, now, out);
        if let Some(extra) = self.tables.extras.get(task) {
            let (unique, concurrency, max) =
                (extra.unique.clone(), extra.concurrency.clone(), extra.concurrency_max);
            if let Some(unique) = unique {
                if let Some(other) = self.tables.unique.get(&(queue, unique.clone())) {
                    return Err(refusal::conflict(format!(
                        "task {other} now uses the unique key of task {task}; cancel task {other} first, or let it finish"
                    )));
                }
                self.tables.unique.put((queue, unique), task);
            }
            if let Some(key) = concurrency {
                self.use_concurrency_key(queue, &key, max, now, out);
            }
        }
        if let Some(row) = self.tables.tasks.edit(task) {
            row.attempts = 0;
        }
        if self.continuation(task).is_some() {
            self.with_extra(task, |extra| extra.continuations.clear());
        }
        Ok(())
    }

    /// Takes the question that a retried task was cancelled with, its options and its asker. A person's retry drops it, unless the node asks for a yes.
    fn open_question(&mut self, cx: &Context<'_>, task: Serial) -> Option<OpenQuestion> {
        self.tables.extras.get(task)?.question.as_ref().filter(|_| cx.settings.rules().checks_causes())?;
        let extra = self.tables.extras.edit(task)?;
        let open = (extra.question.take()?, std::mem::take(&mut extra.options), extra.asker.take());
        if cx.rank < Rank::Person || extra.matter.is_some() {
            return Some(open);
        }
        // The answer to an earlier question would pass for the answer to this one.
        extra.answered = None;
        let_go(&mut self.tables.answers, &mut self.tables.bytes, task);
        None
    }

    /// Moves a parked or ended task back to waiting, and on to ready if it can be claimed.
    pub(super) fn resume_task(&mut self, task: Serial, now: Millis, out: &mut Out) -> State {
        self.resume_in_time(task, false, now, out)
    }

    /// The same, but it may first wait for the rest of its delay.
    pub(super) fn resume_in_time(
        &mut self,
        task: Serial,
        keeps_delay: bool,
        now: Millis,
        out: &mut Out,
    ) -> State {
        let at = self.tables.extras.get(task).and_then(|extra| extra.not_before).filter(|_| keeps_delay);
        self.shift(task, State::Waiting, now, out);
        if let Some((at, row)) = at.and_then(|at| Some((at, self.tables.tasks.edit(task)?))) {
            row.at = at;
        }
        self.advance(task, now, out)
    }

    pub(super) fn pause(&mut self, cx: &Context<'_>, pause: &Pause<'_>, out: &mut Out) -> Verdict {
        let (reason, recall) = pause.how.0.as_ref().map_or((None, false), |how| (how.reason, how.recall));
        if recall && cx.rank == Rank::Agent {
            return Err(refusal::denied(format!(
                "only a person or an admin may take back the tasks of the queue `{}`; pause it gently, so that they are finished",
                pause.queue
            )));
        }
        let queue = self.set_paused(cx, pause.queue, Some(reason), recall, out)?;
        out.event(&QueuePaused { queue: pause.queue });
        if recall {
            let held = self.tables.leases.iter().map(|(task, _)| task);
            let held = held.filter(|task| self.tables.tasks.get(*task).is_some_and(|row| row.queue == queue));
            let held: Vec<Serial> = held.collect();
            for task in held {
                self.lose_lease(task, cx.settings);
                self.put_back(task, cx.now(), out);
            }
        }
        out.reply(&Paused { paused: true })
    }

    pub(super) fn resume(&mut self, cx: &Context<'_>, resume: &Resume<'_>, out: &mut Out) -> Verdict {
        let queue = self.set_paused(cx, resume.queue, None, false, out)?;
        self.touch_all(queue);
        out.event(&QueueResumed { queue: resume.queue });
        out.reply(&Paused { paused: false })
    }

    /// Offers the ready tasks of a queue to waiting claims.
    pub(super) fn touch_all(&mut self, queue: u32) {
        let mut from = 0;
        loop {
            let first =
                self.tables.ready.range(Place::first(queue, from)..=Place::last(queue, u32::MAX)).next();
            let Some(capability) = first.map(Place::capability) else { break };
            self.touch(queue, capability);
            let Some(next) = capability.checked_add(1) else { break };
            from = next;
        }
    }

    /// Pauses a queue for a reason, or resumes it. Who may do that depends on who paused it.
    fn set_paused(
        &mut self,
        cx: &Context<'_>,
        name: &str,
        reason: Option<Option<&str>>,
        recall: bool,
        out: &mut Out,
    ) -> Result<u32, Refusal> {
        let queue = self.find_queue(name)?;
        let Some(row) = self.tables.queues.edit(Serial(queue as u64)) else { return Ok(queue) };
        if let Some(halt) = &row.halt {
            halt.check_end(cx, &format!("the queue `{name}`"))?;
        }
        row.paused = reason.is_some();
        if cx.settings.rules().limits_fleets() {
            row.halt = reason.map(|reason| Halt::by(cx, reason));
            let (queue, halt) = (name.into(), row.halt.clone());
            out.react(Reaction::QueuePaused { queue, halt, gently: !recall });
        }
        Ok(queue)
    }

    pub(super) fn find_queue(&self, name: &str) -> Result<u32, Refusal> {
        self.tables.names.get(name).copied().ok_or_else(|| {
            refusal::not_found(format!(
                "there is no queue `{name}`; push a task to create it, or list queues with `synod queue queues`"
            ))
        })
    }

    pub(super) fn purge(&mut self, cx: &Context<'_>, purge: &Purge<'_>, out: &mut Out) -> Verdict {
        let queue = self.find_queue(purge.queue)?;
        let tasks = match purge.ended {
            true => self.purge_ended(queue, cx, out)?,
            false => self.purge_open(queue, cx, out)?,
        };
        out.reply(&Purged { tasks })
    }

    /// Refuses to purge tasks of others, unless the caller is an admin.
    fn check_purge(&self, cx: &Context<'_>, tasks: impl Iterator<Item = Serial>) -> Result<(), Refusal> {
        let others = tasks.filter(|task| !self.may_purge(cx, *task)).count();
        if others == 0 {
            return Ok(());
        }
        Err(refusal::denied(format!(
            "{others} of these tasks were pushed by others, and only an admin may purge them; cancel your own with `synod queue cancel`"
        )))
    }

    fn purge_ended(&mut self, queue: u32, cx: &Context<'_>, out: &mut Out) -> Result<u64, Refusal> {
        self.check_purge(cx, self.tables.ended.under(queue).map(|(.., task)| task).take(PURGE_MAX))?;
        let (mut tasks, pinned) = (0, self.tables.pinned.len());
        while tasks < PURGE_MAX as u64 && self.forget_oldest(queue, cx.settings) {
            tasks += 1;
        }
        tasks = tasks.saturating_sub(self.tables.pinned.len().saturating_sub(pinned) as u64);
        out.event(&TasksForgotten { tasks });
        Ok(tasks)
    }

    fn purge_open(&mut self, queue: u32, cx: &Context<'_>, out: &mut Out) -> Result<u64, Refusal> {
        let ready = self
            .tables
            .ready
            .range(Place::first(queue, 0)..=Place::last(queue, u32::MAX))
            .map(|place| rows::of_rank(place.number()));
        let keyed = self.tables.lanes.iter().map(|((_, place), ())| *place);
        let keyed = keyed.filter(|place| place.queue() == queue && !self.tables.ready.has(*place));
        let ready = ready.chain(keyed.map(|place| rows::of_rank(place.number())));
        let waiting = self.tables.waiting.under(queue).map(|(_, task)| task);

        // Waiting tasks first: cancelling a ready task may make a waiting one ready.
        let open = waiting.chain(ready).filter(|task| !self.is_cancelling(*task));
        let tasks: Vec<Serial> = open.take(PURGE_MAX).collect();
        self.check_purge(cx, tasks.iter().copied())?;
        for &task in &tasks {
            if self.tables.tasks.get(task).is_none_or(|row| row.state.ended()) {
                continue;
            }
            self.note_unwanted(cx, task, out);
            self.cancel_tree(task, Some("purged"), cx.now(), cx.settings, out);
        }
        Ok(tasks.len() as u64)
    }
}
