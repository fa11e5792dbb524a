//! Commands of a task's holder. All of them need the fence of the current lease.

use super::claim::Taker;
use super::rows;
use super::run::{check_details, unhandled};
use super::*;
use crate::codec::Late;
use crate::entry::Payload;
use crate::ids::{Fence, NUMBER_MAX};
use crate::machines::{Matter, clock, hold, let_go};
use crate::machines::{Mismatch, mismatch};
use crate::refusal;

/// Why the caller gets no more work, for its reply.
pub(super) fn told(cx: &Context<'_>) -> Late<Box<str>> {
    Late(cx.stop.map(Into::into))
}

impl Queues {
    pub(super) fn extend(&mut self, cx: &Context<'_>, extend: &Extend, out: &mut Out) -> Verdict {
        self.held_lease(cx, extend.task, extend.fence, "extend")?;
        let until = self.keep(cx, extend.task, extend.lease_ms, false);
        out.reply(&Extended { until, stop: told(cx) })
    }

    pub(super) fn extend_all(&mut self, cx: &Context<'_>, extend: &ExtendAll, out: &mut Out) -> Verdict {
        let kept = self.each(
            cx,
            extend.leases.iter().map(|lease| (lease.task, lease.fence)),
            |own, task, _, _| {
                own.keep(cx, task, extend.lease_ms, false);
                Ok(())
            },
            out,
        )?;
        out.reply(&kept)
    }

    pub(super) fn finish(&mut self, cx: &Context<'_>, finish: &Finish<'_>, out: &mut Out) -> Verdict {
        let lease = self.held_lease(cx, finish.task, finish.fence, "finish")?;
        if let Some(result) = &finish.result {
            cx.settings.takes("the payload", result.len.into())?;
        }
        let queue = self.tables.tasks.get(finish.task).map_or(0, |row| row.queue);
        let restarts = finish.restart_unread && self.has_missed_a_signal(finish.task);
        let state = match restarts && self.pause_to_repeat(cx, finish.task).is_none() {
            true => self.begin_again(cx, finish.task, out),
            false => self.complete(cx, finish.task, finish.result.as_ref(), out)?,
        };
        let unread = self.has_unread(cx, finish.task).then(|| self.unread(finish.task).count() as u64);
        let tasks = match finish.then_claim {
            Some(max) if cx.may_take => self.take_next(cx, queue, max, finish.lease_ms, &lease, out),
            _ => Vec::new(),
        };
        out.reply(&Finished { state, tasks, stop: told(cx).0, unread })
    }

    pub(super) fn finish_all(&mut self, cx: &Context<'_>, finish: &FinishAll<'_>, out: &mut Out) -> Verdict {
        for result in finish.tasks.iter().filter_map(|task| task.result.as_ref()) {
            cx.settings.takes("the payload", result.len.into())?;
        }
        let leases = finish.tasks.iter().map(|task| (task.task, task.fence));
        let kept = self.each(
            cx,
            leases,
            |own, task, n, out| own.complete(cx, task, finish.tasks[n].result.as_ref(), out).map(drop),
            out,
        )?;
        let unread = kept.tasks.iter().copied().filter(|task| self.has_unread(cx, *task)).collect();
        out.reply(&Kept { unread, ..kept })
    }

    fn has_unread(&self, cx: &Context<'_>, task: Serial) -> bool {
        self.tables.runs.has(task)
            && !self.is_unfinished(task)
            && cx.settings.rules().numbers_outcomes()
            && self.unread(task).next().is_some()
    }

    pub(super) fn fail(&mut self, cx: &Context<'_>, fail: &Fail<'_>, out: &mut Out) -> Verdict {
        if !cx.settings.rules().replays_by_rules() {
            return self.fail_v34(cx, fail, out);
        }
        let task = fail.task;
        let lease = self.held_lease(cx, task, fail.fence, "fail")?;
        let said = fail.reason.map(|reason| self.say(cx, task, reason));
        let reason = said.as_deref().unwrap_or("failed without a reason");
        let is_asked = self.awaits_more_descendants(task, reason, cx.settings.rules());
        let is_meant = fail.fatal || fail.reject || is_asked == Some(false);
        let is_fatal = self.note_failure(fail) || is_meant;
        if let Some(call) = fail.reject.then(|| self.tables.calls.edit(task)).flatten() {
            call.rejection = Some(said.clone().unwrap_or_default());
        }
        let unhandled = unhandled(fail);
        let unusable: Vec<u32> = fail.discard.iter().copied().filter(|it| !unhandled.contains(it)).collect();
        if !unusable.is_empty() {
            self.discard(task, &unusable);
        }
        self.note_attempt(task, reason, cx.now());
        self.count_claim_failure(lease.agent, lease.ticket, cx.now(), cx.settings, out);
        let pause = match is_asked {
            _ if is_fatal => None,
            Some(_) => self.wait_for_answer(task),
            None if fail.outage => self.wait_out(task, cx.now(), cx.settings),
            None => None,
        };
        if !is_meant {
            self.count_failure(task, cx.now(), cx.settings, out);
        }
        self.end_lease(task);
        let state = self.try_again(task, is_fatal, fail.retry_ms.max(pause), cx.now(), cx.settings, out);
        if !state.ended() {
            self.reopen(task, "", &unhandled);
        }
        out.event(&TaskFailed { task, state, reason });
        let at =
            self.tables.tasks.get(task).filter(|_| state == State::Waiting).map_or(Millis(0), |row| row.at);
        out.reply(&Failed { state, at, stop: told(cx) })
    }

    pub(super) fn release(&mut self, cx: &Context<'_>, release: &Release, out: &mut Out) -> Verdict {
        self.held_lease(cx, release.task, release.fence, "release")?;
        self.note_deserted(release.task);
        self.note_interruption(release.task);
        self.hand_back(cx, release.task, out);
        let state = self.tables.tasks.get(release.task).map_or(State::Ready, |row| row.state);
        out.reply(&Moved { state })
    }

    pub(super) fn release_all(&mut self, cx: &Context<'_>, release: &ReleaseAll, out: &mut Out) -> Verdict {
        release.leases.iter().for_each(|lease| self.note_stopped(cx, lease, out));
        let leases = release.leases.iter().map(|lease| (lease.task, lease.fence));
        let kept = self.each(
            cx,
            leases,
            |own, task, _, out| {
                own.note_deserted(task);
                own.note_interruption(task);
                own.hand_back(cx, task, out);
                Ok(())
            },
            out,
        )?;
        out.reply(&kept)
    }

    pub(super) fn progress(&mut self, cx: &Context<'_>, progress: &Progress<'_>, out: &mut Out) -> Verdict {
        self.held_lease(cx, progress.task, progress.fence, "report on")?;
        cx.settings.takes("the payload", progress.note.len.into())?;
        let_go(&mut self.tables.notes, &mut self.tables.bytes, progress.task);
        hold(
            &mut self.tables.notes,
            &mut self.tables.bytes,
            progress.task,
            Body::new(cx.moment.index, &progress.note),
        );
        if cx.settings.rules().follows_tasks() {
            out.event(&TaskProgressed { task: progress.task });
        }
        let until = self.keep(cx, progress.task, None, true);
        out.reply(&Extended { until, stop: told(cx) })
    }

    pub(super) fn park(&mut self, cx: &Context<'_>, park: &Park<'_>, out: &mut Out) -> Verdict {
        self.held_lease(cx, park.task, park.fence, "park")?;
        self.drop_question(park.task);
        let (question, options) = self.say_question(cx, park.task, park.question, &park.options);
        if park.step {
            self.ask_as_step(cx, park, &question, options.clone(), out)?;
        }
        check_details(cx, [park.details, park.schema])?;
        self.keep_details(cx, park.task, [park.details, park.schema]);
        self.address_question(park.task, park.to);
        self.note_beginner(park.task, cx.settings);
        self.set_aside(cx, park.task, &question, options, None, out);
        self.alert(cx, park.task, &question, out);
        out.reply(&Moved { state: State::Parked })
    }

    /// Takes a task from its holder until a person has answered a question.
    pub(super) fn set_aside(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        question: &str,
        options: Vec<Box<str>>,
        matter: Option<Matter>,
        out: &mut Out,
    ) {
        self.with_extra(task, |extra| {
            extra.matter = matter;
            extra.question = Some(question.into());
            extra.options = options;
            extra.asker = Some(cx.caller.agent).filter(|_| cx.settings.rules().guards_everything());
        });
        self.number_question(cx, task);
        self.uncount_attempt(task);
        self.end_lease(task);
        self.shift(task, State::Parked, cx.now(), out);
        out.event(&TaskParked { task, question });
    }

    /// Tells people of a new question.
    pub(super) fn alert(&self, cx: &Context<'_>, task: Serial, question: &str, out: &mut Out) {
        if cx.settings.rules().limits_fleets() && self.asked_of(task).is_none() {
            let queue = self.queue_of(task).into();
            let id = self.question_id(task).filter(|_| cx.settings.rules().holds_conversations());
            out.react(Reaction::Asked { queue, task, question: question.into(), id, to: Vec::new() });
        }
    }

    /// Releases a task. If that happens again and again, a person decides whether it is tried again.
    fn hand_back(&mut self, cx: &Context<'_>, task: Serial, out: &mut Out) {
        let limit = cx.settings.releases_max;
        if limit == 0 {
            return self.put_back(task, cx.now(), out);
        }
        let mut times = 0;
        self.with_extra(task, |extra| {
            times = extra.released.unwrap_or(0) + 1;
            extra.released = Some(times).filter(|times| u64::from(*times) < limit);
        });
        if u64::from(times) < limit {
            return self.put_back(task, cx.now(), out);
        }
        let question = format!("it was claimed and released {times} times; shall it be tried again?");
        let matter = Some(Matter::Task).filter(|_| cx.settings.rules().limits_fleets());
        let options = matter.map_or(vec!["yes".into()], |matter| matter.options().map(Into::into).into());
        self.drop_question(task);
        self.drop_details(task);
        self.set_aside(cx, task, &question, options, matter, out);
        self.alert(cx, task, &question, out);
    }

    /// The caller's lease, if the fence is the current one. Otherwise the refusal names the holder and what to do.
    pub(super) fn held_lease(
        &self,
        cx: &Context<'_>,
        task: Serial,
        fence: Fence,
        verb: &str,
    ) -> Result<rows::LeaseRow, Refusal> {
        let Some(row) = self.tables.tasks.get(task) else {
            return Err(self.no_task(cx.caller.agent, task));
        };
        let Some(lease) = self.tables.leases.get(task) else {
            let queue = self.tables.queues.get(Serial(row.queue.into()));
            if let Some(halt) = queue.and_then(|queue| queue.halt.as_ref()) {
                return Err(refusal::stale(format!(
                    "stop working on task {task}: the queue `{}` was {halt}",
                    self.queue_name(row.queue)
                )));
            }
            return Err(refusal::stale(format!(
                "cannot {verb} task {task}: it is not leased to you ({} {} {}); {}",
                row.state,
                if row.at > cx.now() { "until" } else { "since" },
                clock(row.at),
                if row.state.ended() { "stop" } else { "claim it again" }
            )));
        };
        if let Some(ended) = self.doomed_by(task) {
            return Err(refusal::stale(format!(
                "cannot {verb} task {task}: task {ended} above it has ended, so it is being cancelled; stop"
            )));
        }
        let Some(wrong) = mismatch(cx, (lease.agent, lease.fence), task.0, fence) else { return Ok(*lease) };
        let holder = self.worker_name(lease.agent);
        let text = match wrong {
            Mismatch::Agent => format!(
                "cannot {verb} task {task}: it is leased to `{holder}` and you are `{}`; send the command as `{holder}`",
                cx.caller.name
            ),
            Mismatch::Number => {
                format!("{fence} is the number of the task, not its fence; send the `fence` from the claim")
            }
            Mismatch::Fence => format!(
                "fence {fence} is not the current fence of task {task}; send the one from your last claim"
            ),
            Mismatch::Taken => format!(
                "cannot {verb} task {task}: it has been leased to `{holder}` since {}; claim another",
                clock(lease.since)
            ),
        };
        Err(refusal::stale(text).held_by(holder))
    }

    /// Whether an agent holds a task under this fence.
    pub(crate) fn is_held(&self, task: Serial, fence: Fence, agent: Serial) -> bool {
        self.tables.leases.get(task).is_some_and(|lease| (lease.fence, lease.agent) == (fence, agent))
    }

    /// Whether this lease was taken away, and its holder has not reported since.
    pub(crate) fn has_lost(&self, lost: LostLease) -> bool {
        self.tables.lost.has(lost)
    }

    /// Whether an agent holds any task.
    pub(crate) fn is_busy(&self, agent: Serial) -> bool {
        self.tables.held.under(agent).next().is_some()
    }

    pub(crate) fn forget_lost(&mut self, lost: LostLease) {
        self.tables.lost.del(lost);
    }

    /// The refusal for a task that does not exist. It also detects a fence sent as a task number.
    pub(super) fn no_task(&self, agent: Serial, task: Serial) -> Refusal {
        let mine = self
            .held_by(agent)
            .into_iter()
            .find(|held| self.tables.leases.get(*held).is_some_and(|lease| lease.fence.0 == task.0));
        refusal::not_found(match mine {
            Some(held) => {
                format!("{task} is the fence of task {held}, not a task; send task {held} with fence {task}")
            }
            None => format!(
                "there is no task {task}; list tasks with `synod queue list` (ended ones are deleted after `task_keep_ms`)"
            ),
        })
    }

    /// Runs `act` for each lease that the caller holds, and reports the others as stale.
    fn each(
        &mut self,
        cx: &Context<'_>,
        leases: impl Iterator<Item = (Serial, Fence)>,
        mut act: impl FnMut(&mut Self, Serial, usize, &mut Out) -> Result<(), Refusal>,
        out: &mut Out,
    ) -> Result<Kept, Refusal> {
        let mut kept = Kept { tasks: Vec::new(), stale: Vec::new(), unread: Vec::new() };
        for (n, (task, fence)) in leases.enumerate() {
            if self.held_lease(cx, task, fence, "touch").is_ok() {
                act(self, task, n, out)?;
                kept.tasks.push(task);
            } else {
                kept.stale.push(task);
            }
        }
        Ok(kept)
    }

    /// Extends a lease. With `heard`, the holder has reported progress and is not stuck.
    pub(super) fn keep(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        lease_ms: Option<u64>,
        heard: bool,
    ) -> Millis {
        let Some(lease) = self.tables.leases.edit(task) else { return Millis(0) };
        if lease.until.0 != NUMBER_MAX {
            lease.until = lease.until.max(cx.now().plus(lease_ms.unwrap_or(lease.lease_ms)));
        }
        if heard {
            (lease.heard, lease.stuck) = (cx.now(), false);
        }
        lease.has_overrun |= lease.is_overdue && !heard;
        let lease = *lease;
        if lease.has_overrun {
            self.tables.deadlines.set(task, cx.now());
        }
        self.arm_lease(task, &lease, StuckLimits::of(cx.settings));
        lease.until.shown()
    }

    fn complete(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        result: Option<&Payload<'_>>,
        out: &mut Out,
    ) -> Result<State, Refusal> {
        if self.cancel_step(task).is_some() {
            if !cx.settings.rules().replays_by_rules() {
                self.warn_if_unfollowed(task);
            }
            self.complete_cancel(task, cx.now(), cx.settings, out);
            return Ok(State::Cancelled);
        }
        if self.repeat_last_pause(cx, task, out) {
            return Ok(State::Ready);
        }
        self.warn_of_missed_cancel(task);
        self.drop_question(task);
        self.forget_replies(task);
        if let Some(result) = result {
            let_go(&mut self.tables.results, &mut self.tables.bytes, task);
            hold(&mut self.tables.results, &mut self.tables.bytes, task, run::body_of(cx, result));
            self.hand_up(cx, task, result);
        }
        self.settle_output(task, true);
        let_go(&mut self.tables.notes, &mut self.tables.bytes, task);
        self.reset_failures(task, cx.caller.agent);
        self.end_lease(task);
        out.event(&TaskFinished { task });
        if cx.settings.rules().remembers_doers() {
            self.tables.doers.put(task, cx.caller.agent);
        }
        self.end(task, State::Done, cx.now(), cx.settings, out);
        self.release_dependents(task, cx.now(), out).map(|()| State::Done)
    }

    fn take_next(
        &mut self,
        cx: &Context<'_>,
        queue: u32,
        max: u32,
        lease_ms: Option<u64>,
        last: &rows::LeaseRow,
        out: &mut Out,
    ) -> Vec<Granted> {
        let capabilities: Vec<u32> = cx
            .caller
            .capabilities
            .iter()
            .filter_map(|name| self.tables.capabilities.get(&**name).copied())
            .collect();
        let room = self.room(cx.caller.agent, cx.settings).unwrap_or(0);
        let taker = Taker {
            agent: cx.caller.agent,
            name: &cx.caller.name,
            session: last.session,
            process: last.process,
            ticket: cx.moment.index,
            lease_ms: lease_ms.unwrap_or(last.lease_ms),
            now: cx.now(),
            stuck_limits: StuckLimits::of(cx.settings),
            room: Room::of(cx.settings.answer_max_bytes),
            rules: cx.settings.rules(),
        };
        self.take(queue, &capabilities, max.min(room), taker, out)
    }
}
