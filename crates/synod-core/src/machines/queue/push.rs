//! Adding tasks.

use super::rows::{Extra, QueueRow, Slots, Tally, TaskRow};
use super::*;
use crate::entry::Payload;
use crate::machines::{capability, check_name, check_new, hold};
use crate::refusal;

/// How many tasks may depend on one task: when it is done, each of them is visited.
pub(super) const DEPENDENTS_MAX: u32 = 10_000;

impl Queues {
    pub(super) fn push(&mut self, cx: &Context<'_>, push: &Push<'_>, out: &mut Out) -> Verdict {
        let is_call = push.context.is_some() || cx.is_outsider;
        if is_call {
            self.check_exposed(push.queue)?;
        }
        let queue = self.queue(cx.settings, push.queue)?;
        let conversation = push.context.map(|context| call::conversation(&cx.caller.principal, context));
        push.exclusive.into_iter().try_for_each(|key| run::check_key(cx, key))?;
        let has_turns = cx.settings.rules().holds_conversations()
            && (push.step, push.concurrency, push.concurrency_max) == (None, None, None);
        let turns = conversation.as_ref().filter(|_| has_turns).map(|key| format!("{key}/{queue}"));
        let of_caller = cx.is_outsider.then(|| outsider::rate_key(&cx.caller.principal));
        let task = NewTask {
            body: push.body,
            priority: push.priority,
            delay_ms: push.delay_ms,
            unique: push.unique,
            after: push.after.clone(),
            attempts_max: push.attempts_max,
            backoff_ms: push.backoff_ms,
            timeout_ms: push.timeout_ms,
            concurrency: push.concurrency.or(conversation.as_deref()),
            concurrency_max: push.concurrency_max,
            capability: push.capability,
            parent: push.parent,
            rate_key: push.rate_key.or(of_caller.as_deref()),
            exclusive: push.exclusive.or(turns.as_deref()),
            unique_for_ms: push.unique_for_ms,
            deadline_ms: push.deadline_ms,
            budget: push.budget,
            account: push.account,
            unattended: push.unattended,
            labels: push.labels.clone(),
            shielded: push.shielded,
        };
        let mut pushed = match (push.step, push.fence) {
            (None, None) => self.add(cx, queue, push.queue, &task, (false, None), out)?,
            _ => self.spawn(cx, queue, push, &task, out)?,
        };
        if is_call && !pushed.existing && !self.tables.calls.has(pushed.task) && !pushed.state.ended() {
            self.begin_call(cx, pushed.task, queue, push.context);
        }
        match push.signal_name {
            Some(name) if push.step.is_none() => {
                pushed.state = self.send_signal(cx, pushed.task, name, push.signal_body, out)?
            }
            None if push.signal_body.is_none() => {}
            _ => return Err(refusal::invalid("this sends no signal; send `signal_name`, and no `step`")),
        }
        out.reply(&pushed)
    }

    pub(super) fn push_all(&mut self, cx: &Context<'_>, push: &PushAll<'_>, out: &mut Out) -> Verdict {
        let queue = self.queue(cx.settings, push.queue)?;
        let mut tasks = Vec::with_capacity(push.tasks.len());
        for (n, task) in push.tasks.iter().enumerate() {
            let allowed = task.exclusive.into_iter().try_for_each(|key| run::check_key(cx, key));
            let pushed = allowed.and_then(|()| self.add(cx, queue, push.queue, task, (false, None), out));
            tasks.push(pushed.map_err(|refusal| refusal.within(&format!("task {}", n + 1)))?);
        }
        out.reply(&PushedAll { tasks })
    }

    /// The number of the queue called `name`; creates the queue if it does not exist.
    pub(super) fn queue(&mut self, settings: &Settings, name: &str) -> Result<u32, Refusal> {
        if let Some(&queue) = self.tables.names.get(name) {
            return Ok(queue);
        }
        check_new(settings.rules(), "queue", name)?;
        if self.tables.names.len() as u64 >= settings.queues_max {
            return Err(refusal::exhausted(format!(
                "the limit of {} queues is reached; raise it with `synod space set queues_max`",
                settings.queues_max
            )));
        }
        Ok(self.create_queue(name))
    }

    /// Creates a queue, whatever the limit is.
    pub(super) fn create_queue(&mut self, name: &str) -> u32 {
        let queue = self.tables.names.len() as u32 + 1;
        self.tables.names.put(name.into(), queue);
        let row = QueueRow { name: name.into(), paused: false, halt: None, closed: false, is_limited: false };
        self.tables.queues.put(Serial(queue as u64), row);
        self.tables.tallies.put(Serial(queue as u64), Tally::default());
        queue
    }

    pub(super) fn add(
        &mut self,
        cx: &Context<'_>,
        queue: u32,
        name: &str,
        task: &NewTask<'_>,
        (is_child, key_base): (bool, Option<[u8; 16]>),
        out: &mut Out,
    ) -> Result<Pushed, Refusal> {
        if let Some(unique) = task.unique
            && let Some(&existing) = self.tables.unique.get(&(queue, Box::from(unique)))
        {
            let ended = self.tables.kept_unique.get(existing).map_or(State::Done, |kept| kept.state);
            let state = self.tables.tasks.get(existing).map_or(ended, |row| row.state);
            return Ok(Pushed { task: existing, state, existing: true, order: None });
        }
        self.check_room(cx, task.body.as_ref(), is_child)?;
        let origin = self.origin(cx, task.parent)?;
        let named = cx.causes.and_then(|causes| causes.named);
        if let Some(origin) = origin.filter(|origin| task.parent.is_none() && named != Some(origin.parent)) {
            self.check_assumed_parent(cx, &task.labels, origin.parent)?;
        }
        let pusher = self.count_push(cx)?;
        let after = self.check_after(cx, &task.after)?;
        let id = out.serial();
        if *self.tables.common_keys_from.get() == 0 && cx.settings.common_step_keys == 1 {
            self.tables.common_keys_from.set(id.0);
        }
        if let Some(name) = task.capability.filter(|name| self.tables.capabilities.get(*name).is_none()) {
            check_new(cx.settings.rules(), "capability", name)?;
        }
        let capability = self.capability(task.capability)?;
        let row = TaskRow {
            queue,
            capability,
            attempts: 0,
            attempts_max: task.attempts_max.unwrap_or(cx.settings.attempts_max as u16),
            state: State::Waiting,
            priority: task.priority.unwrap_or(100),
            pushed: cx.now(),
            at: cx.now().plus(task.delay_ms.unwrap_or(0)),
        };
        let parents = origin.and_then(|origin| self.charged(origin.parent));
        let own =
            (cx.is_outsider && cx.settings.rules().separates_callers()).then_some(&*cx.caller.principal);
        let caller = own.or(parents).map(Box::<str>::from);
        self.add_extra(queue, id, task, after, cx, out)?;
        if let Some(caller) = caller {
            if task.rate_key.is_none() {
                self.with_extra(id, |extra| extra.rate_key = Some(outsider::lane_of_children(&caller)));
            }
            self.tables.charges.put(id, share::Charge { caller, load: Load::default() });
        }
        if let Some(body) = &task.body {
            hold(&mut self.tables.bodies, &mut self.tables.bytes, id, run::body_of(cx, body));
        }
        if let Some(pusher) = pusher {
            self.tables.pushed_by.put(id, pusher);
            self.count_open(id, 1);
        }
        if let Some(origin) = origin {
            self.join_family(id, origin);
            if cx.settings.rules().follows_tasks() {
                self.tables.offspring.put((origin.parent, id));
            }
        }
        self.add_payers(cx, id, task, origin.map(|origin| origin.parent), out)?;
        self.add_labels(id, &task.labels, origin.map(|origin| origin.parent))?;
        self.guard_repeat(cx, (id, origin.map(|origin| origin.parent)), key_base, out);
        let mut state = self.enter(id, row, cx.now(), out);
        self.recount(id, queue);
        if cx.needs_yes {
            self.await_yes(id, cx, out);
            state = State::Parked;
        }
        out.event(&TaskPushed { queue: name, task: id, state });
        let cancelled = cx.causes.map_or(&[][..], |causes| &causes.cancelled);
        if let Some(Origin { parent, .. }) = origin.filter(|origin| cancelled.contains(&origin.parent)) {
            let why = format!("task {parent} had been cancelled when it pushed this one");
            self.cancel_for(id, &why, cx.now(), cx.settings, out);
            self.warn(
                parent,
                &format!("its follow-up, task {id}, was cancelled with it; retry that if it is a refund"),
            );
            state = State::Cancelled;
        }
        Ok(Pushed { task: id, state, existing: false, order: None })
    }

    /// Checks the quotas of the space for a new task.
    fn check_room(
        &self,
        cx: &Context<'_>,
        body: Option<&Payload<'_>>,
        is_child: bool,
    ) -> Result<(), Refusal> {
        if is_child && cx.settings.rules().spares_running_tasks() {
            return body.map_or(Ok(()), |body| cx.settings.takes("the payload", body.len.into()));
        }
        let open = self.tables.tasks.len() - self.tables.ended.len() - self.tables.pinned.len();
        if cx.is_outsider && cx.settings.rules().separates_callers() {
            self.check_share(cx, open as u64, body.map_or(0, |body| body.len.into()))?;
        }
        if open as u64 >= cx.settings.tasks_max {
            return Err(refusal::exhausted(format!(
                "the limit of {} unfinished tasks is reached; finish some, or raise it with `synod space set tasks_max`",
                cx.settings.tasks_max
            )));
        }
        match body {
            Some(body) => {
                cx.settings.takes("the payload", body.len.into())?;
                self.check_quota(cx, body.len.into())
            }
            None => Ok(()),
        }
    }

    /// Checks the quota for payloads in memory. Only for new work: running tasks must be able to end.
    pub(super) fn check_quota(&self, cx: &Context<'_>, more: u64) -> Result<(), Refusal> {
        let Tables { bytes, run_memory, reply_memory, .. } = &self.tables;
        let of_runs =
            u64::from(cx.settings.rules().spares_running_tasks()) * (run_memory.get() + reply_memory.get());
        if bytes.get() + of_runs + more > cx.settings.bodies_max_bytes {
            return Err(refusal::exhausted(format!(
                "payloads in memory have reached the limit of {} bytes; finish or purge tasks, or raise it with `synod space set bodies_max_bytes`",
                cx.settings.bodies_max_bytes
            )));
        }
        Ok(())
    }

    /// The dependencies that are not done yet. Each must exist and be visible to the caller.
    fn check_after(&self, cx: &Context<'_>, after: &[Serial]) -> Result<Vec<Serial>, Refusal> {
        let mut open = Vec::new();
        for &task in after {
            let row = self.tables.tasks.get(task);
            if row.is_none_or(|row| !cx.reaches("queue", self.queue_name(row.queue))) {
                return Err(refusal::not_found(format!(
                    "there is no task {task} to depend on; leave it out of `after` (ended tasks are deleted after `task_keep_ms`)"
                )));
            }
            let Some(task) = self.outstanding(task) else { continue };
            if self.tables.extras.get(task).and_then(|extra| extra.dependents).unwrap_or(0) >= DEPENDENTS_MAX
            {
                return Err(refusal::exhausted(format!(
                    "{DEPENDENTS_MAX} tasks depend on task {task} already; push a task that depends on it, and let the others depend on that one"
                )));
            }
            if !open.contains(&task) {
                open.push(task);
            }
        }
        Ok(open)
    }

    /// The number of a capability; a new one gets the next number.
    pub(super) fn capability(&mut self, name: Option<&str>) -> Result<u32, Refusal> {
        capability(&mut self.tables.capabilities, name, "this space")
    }

    fn add_extra(
        &mut self,
        queue: u32,
        id: Serial,
        task: &NewTask<'_>,
        after: Vec<Serial>,
        cx: &Context<'_>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let own = |text: Option<&str>| text.map(Box::<str>::from);
        let extra = Extra {
            unique: own(task.unique),
            concurrency: own(task.concurrency),
            concurrency_max: task.concurrency.and(task.concurrency_max),
            capability: own(task.capability),
            timeout_ms: task.timeout_ms,
            backoff_ms: task.backoff_ms,
            rate_key: own(task.rate_key),
            exclusive: own(task.exclusive),
            unique_for_ms: task.unique_for_ms,
            deadline_ms: task.deadline_ms,
            is_capped: task.attempts_max.map(u64::from) == Some(cx.settings.attempts_max)
                && cx.settings.rules().numbers_outcomes(),
            after,
            trace: cx.trace.filter(|_| cx.settings.rules().limits_fleets()).map(Into::into),
            tracestate: cx.carried[0].clone(),
            baggage: cx.carried[1].clone(),
            is_shielded: task.shielded,
            ..Extra::default()
        };
        if extra == Extra::default() {
            return Ok(());
        }
        if let Some(unique) = &extra.unique {
            check_name("unique", unique)?;
            self.tables.unique.put((queue, unique.clone()), id);
        }
        if extra.unique_for_ms.is_some() && extra.unique.is_none() {
            return Err(refusal::invalid("`unique_for_ms` has no key to keep; also send `unique`"));
        }
        // The key of a caller is not its own choice.
        if let Some(key) = extra.rate_key.as_ref().filter(|_| !cx.is_outsider) {
            check_name("rate", key)?;
            if !cx.reaches("queue", key) {
                return Err(refusal::denied(format!(
                    "no access to the rate key `{key}`; rights apply to it as to the name of a queue"
                )));
            }
        }
        if let Some(key) = &extra.concurrency {
            check_name("concurrency", key)?;
            self.use_concurrency_key(queue, key, task.concurrency_max, cx.now(), out);
        }
        for &dependency in &extra.after {
            self.tables.dependents.put((dependency, id));
            self.with_extra(dependency, |extra| extra.dependents = Some(extra.dependents.unwrap_or(0) + 1));
        }
        if let Some(key) = task.exclusive {
            self.add_turn(id, key);
        }
        self.tables.extras.put(id, Box::new(extra));
        self.begin_terms(id, cx.now(), out);
        Ok(())
    }

    /// Sets the deadline of a new or retried task, and puts it in line for its exclusive key.
    pub(super) fn begin_terms(&mut self, task: Serial, now: Millis, out: &mut Out) {
        let Some(extra) = self.tables.extras.get(task) else { return };
        if let Some(span) = extra.deadline_ms.filter(|_| !self.is_cancelling(task)) {
            self.tables.deadlines.set(task, now.plus(span));
        }
        if let Some(key) = extra.exclusive.clone() {
            self.request_turn(task, WHOLE, &key, out);
        }
    }

    pub(super) fn use_concurrency_key(
        &mut self,
        queue: u32,
        key: &str,
        max: Option<u32>,
        now: Millis,
        out: &mut Out,
    ) {
        let place = (queue, Box::<str>::from(key));
        match self.tables.slots.edit(&place) {
            Some(slots) => {
                slots.users += 1;
                slots.max = max.unwrap_or(slots.max);
                // If the limit rose, waiting tasks get the new slots before the new task does.
                self.fill_slots(&place, now, out);
            }
            None => {
                let id = self.tables.slots_ids.get() + 1;
                self.tables.slots_ids.set(id);
                self.tables.slots.put(place, Slots { id, max: max.unwrap_or(1), running: 0, users: 1 });
            }
        }
    }

    /// Changes the optional fields of a task, and creates them if it has none.
    pub(super) fn with_extra(&mut self, task: Serial, change: impl FnOnce(&mut Extra)) {
        match self.tables.extras.edit(task) {
            Some(extra) => change(extra),
            None => {
                let mut extra = Box::<Extra>::default();
                change(&mut extra);
                self.tables.extras.put(task, extra);
            }
        }
    }
}
