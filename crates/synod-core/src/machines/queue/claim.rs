//! Claiming tasks, and waiting for them.

use super::rows::{LeaseRow, Waiter, Worker, of_rank};
use super::*;
use crate::ids::NUMBER_MAX;
use crate::machine::{Caller, Done};
use crate::machines::space::PENDING_MAX;
use crate::record::BodyOf;
use crate::refusal;

/// The claimant and the terms of its lease: the same for a claim that is granted at once and for one that waited.
#[derive(Clone, Copy)]
pub(super) struct Taker<'t> {
    pub agent: Serial,
    pub name: &'t str,
    pub session: Option<Serial>,
    pub process: Option<u64>,
    pub ticket: Index,
    pub lease_ms: u64,
    pub now: Millis,
    pub stuck_limits: StuckLimits,
    /// Bytes left in the reply.
    pub room: Room,
    pub rules: crate::rules::Rules,
}

impl Queues {
    pub(super) fn claim(&mut self, cx: &Context<'_>, claim: &Claim<'_>, out: &mut Out) -> Verdict {
        let wait_ms = claim.wait_ms.unwrap_or(0);
        if wait_ms > 0 && !cx.may_wait {
            return Err(refusal::unsupported(
                "a claim cannot wait inside a transaction; leave `wait_ms` out",
            ));
        }
        if claim.session && cx.caller.session.is_none() {
            return Err(refusal::invalid(
                "`session` needs a joined agent; call agent.join and send its handle in the header `Synod-Agent` or with --as",
            ));
        }
        let room = self.room(cx.caller.agent, cx.settings)?;
        self.check_rest(cx.caller.agent, cx.now())?;
        if wait_ms == 0 && self.tables.names.get(claim.queue).is_none() {
            return out.reply(&Claimed { tasks: Vec::new() });
        }
        let queue = self.queue(cx.settings, claim.queue)?;
        let capabilities = self.capability_numbers(&cx.caller.capabilities);
        let max =
            claim.max.unwrap_or(1).clamp(1, room).min(self.allowance(queue, cx.caller.agent, cx.now())?);
        let taker = Taker {
            agent: cx.caller.agent,
            name: &cx.caller.name,
            session: claim.session.then_some(cx.caller.session).flatten(),
            process: claim.process,
            ticket: cx.moment.index,
            lease_ms: claim.lease_ms.unwrap_or(cx.settings.lease_ms),
            now: cx.now(),
            stuck_limits: StuckLimits::of(cx.settings),
            room: Room::of(cx.settings.answer_max_bytes),
            rules: cx.settings.rules(),
        };
        let tasks = if cx.may_take { self.take(queue, &capabilities, max, taker, out) } else { Vec::new() };
        if !tasks.is_empty() || wait_ms == 0 {
            return out.reply(&Claimed { tasks });
        }
        // A waiting claim registers all its capabilities, also those that no task needs yet.
        let capabilities = cx.caller.capabilities.iter().map(|name| self.capability(Some(name)));
        let capabilities = capabilities.collect::<Result<_, _>>()?;
        self.join_line(
            cx,
            Waiter {
                queue,
                agent: taker.agent,
                session: taker.session,
                max,
                lease_ms: taker.lease_ms,
                capabilities,
                process: claim.process,
            },
        )?;
        Ok(Done::Parked(cx.now().plus(wait_ms)))
    }

    /// How many more tasks the agent may hold.
    pub(super) fn room(&self, agent: Serial, settings: &Settings) -> Result<u32, Refusal> {
        let held = self.tables.loads.get(agent).copied().unwrap_or(0);
        match (settings.leases_max as u32).saturating_sub(held) {
            0 => Err(refusal::exhausted(format!(
                "you hold {held} tasks; finish or release some before you claim more"
            ))),
            room => Ok(room),
        }
    }

    fn capability_numbers(&self, names: &[Box<str>]) -> Vec<u32> {
        names.iter().filter_map(|name| self.tables.capabilities.get(&**name).copied()).collect()
    }

    /// The first tasks that an agent could claim now: those with an answer, and the others.
    pub(crate) fn claimable(&self, queue: &str, agent: &Caller, now: Millis) -> (Vec<Serial>, Vec<Serial>) {
        let Some(&queue) = self.tables.names.get(queue) else { return Default::default() };
        let rests = self.check_rest(agent.agent, now).and(self.allowance(queue, agent.agent, now)).is_err();
        if rests || self.tables.queues.get(Serial(queue as u64)).is_none_or(QueueRow::is_stopped) {
            return Default::default();
        }
        let needs = std::iter::once(NO_CAPABILITY).chain(self.capability_numbers(&agent.capabilities));
        let ready = needs
            .flat_map(|need| self.tables.ready.range(Place::first(queue, need)..=Place::last(queue, need)));
        let tasks = ready.take(PENDING_MAX).map(|place| of_rank(place.number()));
        tasks.partition(|task| self.tables.answers.get(*task).is_some())
    }

    /// Leases up to `max` tasks, by priority.
    pub(super) fn take(
        &mut self,
        queue: u32,
        capabilities: &[u32],
        max: u32,
        taker: Taker<'_>,
        out: &mut Out,
    ) -> Vec<Granted> {
        // Most claims take one task: allocate no more in advance.
        let (mut tasks, mut room) = (Vec::with_capacity(max.min(1) as usize), taker.room);
        if self.tables.queues.get(Serial(queue as u64)).is_none_or(QueueRow::is_stopped) {
            return tasks;
        }
        while tasks.len() < max as usize {
            let best = |capability| {
                self.tables.ready.first(Place::first(queue, capability), Place::last(queue, capability))
            };
            let first = std::iter::once(NO_CAPABILITY)
                .chain(capabilities.iter().copied())
                .filter_map(best)
                .min_by_key(|place| place.number());
            let Some(place) = first else { break };
            let turn = self.whose_turn(place);
            let own = if turn.is_none() { self.own_resumed(place, capabilities, &taker) } else { None };
            let task = own.unwrap_or_else(|| self.in_turn(turn.unwrap_or(place)));
            let Some(task) = self.admitted(task, capabilities, (taker.agent, taker.process)) else { break };
            if max > 1 && !room.takes(self.weight(task)) || self.doomed_by(task).is_some() {
                break;
            }
            let granted = self.grant(task, taker, out);
            let forgiven = || self.tables.courses.get(task).map_or(0, |course| u32::from(course.forgiven));
            if granted.attempt > 1 && granted.attempt > forgiven() + 1 && taker.rules.compares_workers() {
                self.tables.retried_last.put(Serial(queue.into()));
            } else if !self.tables.retried_last.is_empty() {
                self.tables.retried_last.del(Serial(queue.into()));
            }
            let fence = granted.fence;
            tasks.push(granted);
            if turn.is_some() {
                self.note_served(queue, task, fence);
            }
            if !self.tables.limit_ids.is_empty() {
                self.count_claim(task, fence, taker.now);
                if self.tables.queues.get(Serial(queue as u64)).is_none_or(QueueRow::is_stopped) {
                    break;
                }
            }
        }
        tasks
    }

    /// Bytes of the payloads that a claim returns for a task.
    fn weight(&self, task: Serial) -> u64 {
        let Tables { bodies, notes, answers, .. } = &self.tables;
        [bodies, notes, answers]
            .into_iter()
            .filter_map(|of| of.get(task))
            .map(|body| body.view().len as u64)
            .sum()
    }

    fn grant(&mut self, task: Serial, taker: Taker<'_>, out: &mut Out) -> Granted {
        let fence = out.fence();
        let now = taker.now;
        let until = if taker.session.is_some() { Millis(NUMBER_MAX) } else { now.plus(taker.lease_ms) };
        let extra = self.tables.extras.get(task);
        let timeout_at = extra.and_then(|extra| extra.timeout_ms).map(|span| now.plus(span));
        let lease = LeaseRow {
            fence,
            agent: taker.agent,
            session: taker.session,
            ticket: taker.ticket,
            since: now,
            until,
            lease_ms: taker.lease_ms,
            timeout_at,
            timeout_left_ms: None,
            heard: now,
            stuck: false,
            process: taker.process,
            is_overdue: false,
            has_overrun: false,
            in_line_since: None,
            has_holds: false,
        };
        self.shift(task, State::Leased, now, out);
        let row = self.tables.tasks.edit(task).expect("a ready task has a row");
        row.attempts = row.attempts.saturating_add(1);
        let (attempt, priority) = (row.attempts as u32, row.priority);
        self.tables.leases.put(task, lease);
        self.tables.held.put((taker.agent, task));
        self.add_load(taker.agent, 1);
        self.arm_lease(task, &lease, taker.stuck_limits);
        self.introduce(taker.agent, taker.name);
        out.event(&TaskClaimed { task, fence, agent: taker.name, attempt });
        self.settle_output(task, false);
        let Run { steps, emitted, restarts, .. } = self.run(task);
        if steps > 0 && taker.rules.numbers_outcomes() {
            self.begin_course(task);
        }
        let cancelling = self.cancel_at_claim(task, taker.now);
        let body = |bodies: &Bodies, mark: u64| bodies.get(task).map(|_| BodyOf(Serial(task.0 | mark)));
        let answered = self.tables.extras.get(task).and_then(|extra| extra.answered.clone());
        let call = self.tables.calls.get(task).filter(|_| taker.rules.separates_callers());
        Granted {
            task,
            fence,
            attempt,
            until: if taker.session.is_some() { Millis(0) } else { until },
            priority,
            body: body(&self.tables.bodies, 0),
            progress: body(&self.tables.notes, NOTE),
            answer: body(&self.tables.answers, ANSWER),
            answered_by: answered.as_ref().map(|by| by.agent.clone()),
            answered_as: answered.as_ref().map(|by| by.principal.clone()),
            asked: answered.and_then(|by| by.question),
            trace: self.tables.extras.get(task).and_then(|extra| extra.trace.clone()),
            steps: Some(steps).filter(|steps| *steps > 0),
            emitted: Some(emitted).filter(|pieces| *pieces > 0),
            restarts: Some(restarts).filter(|times| *times > 0),
            old_keys: (taker.rules.numbers_outcomes()
                && !(1..=task.0).contains(self.tables.common_keys_from.get()))
            .then_some(1),
            cancelling,
            exclusive: self.tables.extras.get(task).and_then(|extra| extra.exclusive.clone()),
            limited: self.is_limited(task).then_some(1),
            caller: call.map(|call| call.principal.clone()),
            conversation: call.map(|call| call.conversation()),
            tracestate: self.tables.extras.get(task).and_then(|extra| extra.tracestate.clone()),
            baggage: self.tables.extras.get(task).and_then(|extra| extra.baggage.clone()),
            begun_by: self.beginner(task).map(Into::into),
            interrupted: (attempt > 1 && taker.rules.reports_interruptions() && self.was_interrupted(task))
                .then_some(1),
            key_base: self.key_base(task),
        }
    }

    /// Remembers the name of an agent.
    pub(super) fn introduce(&mut self, agent: Serial, name: &str) {
        if !self.tables.workers.has(agent) {
            let worker = Worker { name: name.into(), failures: 0, counted: Index(0), rested: Millis(0) };
            self.tables.workers.put(agent, worker);
        }
    }

    /// Changes the number of leases counted for an agent.
    pub(super) fn add_load(&mut self, agent: Serial, change: i32) {
        match self.tables.loads.edit(agent) {
            Some(load) => *load = load.saturating_add_signed(change),
            None => self.tables.loads.put(agent, change.max(0) as u32),
        }
    }

    fn join_line(&mut self, cx: &Context<'_>, waiter: Waiter) -> Result<(), Refusal> {
        if self.tables.waiters.len() as u64 >= cx.settings.parked_max {
            return Err(refusal::exhausted(format!(
                "the limit of {} waiting claims is reached; claim without `wait_ms`",
                cx.settings.parked_max
            )));
        }
        self.introduce(waiter.agent, &cx.caller.name);
        self.tables.lines.put(Place::new(waiter.queue, NO_CAPABILITY, cx.ticket.0));
        for &capability in &waiter.capabilities {
            self.tables.lines.put(Place::new(waiter.queue, capability, cx.ticket.0));
        }
        self.tables.waiters.put(Serial(cx.ticket.0), waiter);
        Ok(())
    }

    pub(super) fn leave_line(&mut self, ticket: Index) {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)).cloned() else { return };
        self.tables.lines.del(Place::new(waiter.queue, NO_CAPABILITY, ticket.0));
        for capability in waiter.capabilities {
            self.tables.lines.del(Place::new(waiter.queue, capability, ticket.0));
        }
        self.tables.waiters.del(Serial(ticket.0));
    }

    /// Grants ready tasks to waiting claims, in the order of their tickets; the agent that began a task goes first.
    pub(super) fn offer(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        loop {
            let next = self.tables.touched.first((0, 0), (u32::MAX, u32::MAX));
            let Some((queue, capability)) = next else { return };
            let ready =
                self.tables.ready.first(Place::first(queue, capability), Place::last(queue, capability));
            let paused = self.tables.queues.get(Serial(queue as u64)).is_none_or(QueueRow::is_stopped);
            match ready.filter(|_| !paused).and_then(|ready| self.next_claim(ready)) {
                Some(place) => self.serve(Index(place.number()), moment, settings, out),
                None => drop(self.tables.touched.del((queue, capability))),
            }
        }
    }

    fn serve(&mut self, ticket: Index, moment: Timestamp, settings: &Settings, out: &mut Out) {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)).cloned() else { return };
        self.leave_line(ticket);
        let room = self.room(waiter.agent, settings).unwrap_or(0);
        let room = room.min(self.allowance(waiter.queue, waiter.agent, moment.time).unwrap_or(0));
        let name = self.worker_name(waiter.agent).to_owned();
        let taker = Taker {
            agent: waiter.agent,
            name: &name,
            session: waiter.session,
            process: waiter.process,
            ticket,
            lease_ms: waiter.lease_ms,
            now: moment.time,
            stuck_limits: StuckLimits::of(settings),
            room: Room::of(settings.answer_max_bytes),
            rules: settings.rules(),
        };
        let tasks = self.take(waiter.queue, &waiter.capabilities, waiter.max.min(room), taker, out);
        out.answer(ticket, &Claimed { tasks });
    }

    pub(super) fn worker_name(&self, agent: Serial) -> &str {
        self.tables.workers.get(agent).map_or("", |worker| &worker.name)
    }
}
