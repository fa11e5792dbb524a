//! Suspends tasks, and wakes them: by time, by a signal, or by the end of children.

use super::super::*;
use super::rows::Group;
use super::store::hash;
use crate::refusal;

/// How many children one `suspend` may name in all its waits.
const AWAITED_MAX: usize = 10_000;

/// The steps that one wait is about.
enum Awaited {
    One(u32),
    Children(Vec<u32>, bool),
}

impl Queues {
    pub(in super::super) fn suspend(
        &mut self,
        cx: &Context<'_>,
        suspend: &Suspend<'_>,
        out: &mut Out,
    ) -> Verdict {
        let task = suspend.task;
        self.held_lease(cx, task, suspend.fence, "suspend")?;
        let children: usize = suspend.waits.iter().map(|wait| wait.children.len()).sum();
        if suspend.waits.is_empty() || children > AWAITED_MAX {
            return Err(refusal::invalid(format!(
                "a task needs at least one wait, and can wait for at most {AWAITED_MAX} children at a time; change `waits`"
            )));
        }
        let waits = suspend.waits.iter().map(|wait| self.open_wait(cx, task, wait, out));
        let waits: Vec<Awaited> = waits.collect::<Result<_, _>>()?;
        self.with_run(task, |run| run.committed = run.newest);
        let (mut over, mut first) = (Vec::new(), u32::MAX);
        for (n, wait) in (0..).zip(&waits) {
            if let Some(number) = self.is_over(task, wait) {
                over.push(n);
                first = first.min(number);
            }
        }
        if !over.is_empty() {
            self.keep(cx, task, None, true);
            return out.reply(&Suspended { state: State::Leased, over, after: Some(u64::from(first) - 1) });
        }
        let until = self.begin_waits(task, waits);
        self.uncount_attempt(task);
        self.end_lease(task);
        self.shift(task, State::Waiting, cx.now(), out);
        if let Some((row, until)) = self.tables.tasks.edit(task).zip(until) {
            row.at = until;
        }
        self.tables.timers.set_or_del(task, until);
        out.event(&TaskSuspended { task, until });
        out.reply(&Suspended { state: State::Waiting, over, after: None })
    }

    /// Finds or records the steps of a wait, and ends one whose signal or time has come.
    fn open_wait(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        wait: &Wait<'_>,
        out: &mut Out,
    ) -> Result<Awaited, Refusal> {
        let (kind, name) = match (wait.sleep, wait.signal, wait.children.is_empty(), wait.for_ms) {
            (Some(name), None, true, Some(_)) => (StepKind::Sleep, name),
            (None, Some(name), true, _) => (StepKind::Signal, name),
            (None, None, false, None) => {
                return Ok(Awaited::Children(self.steps_of(task, &wait.children)?, wait.all));
            }
            _ => {
                return Err(refusal::invalid(
                    "this is no wait; send `sleep` with `for_ms`, or `signal`, or `children` without `for_ms`",
                ));
            }
        };
        let number = match self.find_step(task, kind, name, wait.occurrence) {
            Some((number, _)) => number,
            None => {
                let at = wait.for_ms.map_or(Millis(0), |span| cx.now().plus(span));
                let row = StepRow { at, ..StepRow::open(kind, name, wait.occurrence, cx.now()) };
                self.add_step(cx, task, row, None, out)?
            }
        };
        self.try_to_end(task, number, cx.now());
        Ok(Awaited::One(number))
    }

    /// The numbers of the steps that spawned these children.
    fn steps_of(&self, task: Serial, children: &[Serial]) -> Result<Vec<u32>, Refusal> {
        let number = |&child: &Serial| {
            let found = self.tables.spawned.first((task, child, 0), (task, child, u32::MAX));
            found.map(|(.., number)| number).ok_or_else(|| {
                refusal::invalid(format!(
                    "task {child} is no child of task {task}; push it with `step` and `fence`"
                ))
            })
        };
        children.iter().map(number).collect()
    }

    /// Ends an open sleep or receipt if a signal came before its deadline, or that has passed.
    fn try_to_end(&mut self, task: Serial, number: u32, now: Millis) {
        let Some(row) = self.tables.steps.get(&(task, number)).filter(|row| row.is_open()) else { return };
        let (deadline, is_sleep, name) = (row.deadline(), row.kind == StepKind::Sleep, hash(&row.name));
        let mut signals = self.tables.signals.range((task, name, 0)..=(task, name, u32::MAX));
        let signal = signals.find(|(_, signal)| signal.name == row.name);
        let signal =
            signal.filter(|(_, signal)| !is_sleep && deadline.is_none_or(|until| signal.at <= until));
        let signal = signal.map(|(key, signal)| (*key, signal.name.len(), signal.body));
        drop(signals);
        if let Some((key, text_bytes, body)) = signal {
            self.tables.signals.del(&key);
            self.dismiss(task, text_bytes, None);
            self.end_step(task, number, StepState::Done, now, body);
        } else if let Some(until) = deadline.filter(|until| *until <= now) {
            self.end_step(
                task,
                number,
                if is_sleep { StepState::Done } else { StepState::TimedOut },
                until,
                None,
            );
        }
    }

    /// The lowest number of the steps of a wait, if it has ended.
    fn is_over(&self, task: Serial, wait: &Awaited) -> Option<u32> {
        let (numbers, all) = match wait {
            Awaited::One(number) => (std::slice::from_ref(number), true),
            Awaited::Children(numbers, all) => (&numbers[..], *all),
        };
        let steps = || numbers.iter().filter_map(|number| self.tables.steps.get(&(task, *number)));
        let is_over = !steps().any(StepRow::is_open) || !all && steps().any(StepRow::has_failed);
        numbers.iter().copied().min().filter(|_| is_over)
    }

    /// Stores what a task waits for, and returns the earliest deadline.
    fn begin_waits(&mut self, task: Serial, waits: Vec<Awaited>) -> Option<Millis> {
        let mut awaits = Awaits::default();
        for wait in waits {
            match wait {
                Awaited::One(number) => {
                    let deadline = self.tables.steps.get(&(task, number)).and_then(StepRow::deadline);
                    awaits.until = awaits.until.into_iter().chain(deadline).min();
                    awaits.steps.push(number);
                }
                Awaited::Children(numbers, all) => {
                    let (group, mut left) = (awaits.groups.len() as u32, 0);
                    for number in numbers {
                        let key = (task, number, group);
                        if self.tables.steps.get(&(task, number)).is_some_and(StepRow::is_open)
                            && !self.tables.awaited.has(key)
                        {
                            self.tables.awaited.put(key);
                            left += 1;
                        }
                    }
                    awaits.groups.push(Group { left, all });
                }
            }
        }
        let until = awaits.until;
        self.tables.awaits.put(task, awaits);
        until
    }

    /// Whether a task is suspended and has to stay so. Ends its waits when their time has come.
    pub(in super::super) fn stays_suspended(&mut self, task: Serial, now: Millis) -> bool {
        let Some(awaits) = self.tables.awaits.get(task) else { return false };
        if awaits.until.is_none_or(|until| until > now) {
            return true;
        }
        for number in awaits.steps.clone() {
            self.try_to_end(task, number, now);
        }
        self.end_waits(task);
        false
    }

    /// Forgets what a task waits for. Its steps stay open.
    pub(in super::super) fn end_waits(&mut self, task: Serial) {
        if self.tables.awaits.del(task) {
            self.tables.awaited.del_under(task);
            self.tables.timers.del(task);
        }
    }

    fn wake_up(&mut self, task: Serial, now: Millis, out: &mut Out) {
        self.end_waits(task);
        if let Some(row) = self.tables.tasks.edit(task) {
            row.at = now;
        }
        if self.advance(task, now, out) == State::Ready {
            out.event(&TaskReady { task });
        }
    }

    /// Wakes a task if the end of this child ends one of its waits.
    pub(super) fn hear_of_child(
        &mut self,
        task: Serial,
        number: u32,
        has_failed: bool,
        now: Millis,
        out: &mut Out,
    ) {
        let keys: Vec<_> = self.tables.awaited.range((task, number, 0)..=(task, number, u32::MAX)).collect();
        let mut is_over = false;
        for key @ (.., group) in keys {
            self.tables.awaited.del(key);
            if let Some(group) =
                self.tables.awaits.edit(task).and_then(|awaits| awaits.groups.get_mut(group as usize))
            {
                group.left -= 1;
                is_over |= group.left == 0 || has_failed && !group.all;
            }
        }
        if is_over {
            self.wake_up(task, now, out);
        }
    }

    pub(in super::super) fn signal(
        &mut self,
        cx: &Context<'_>,
        signal: &Signal<'_>,
        out: &mut Out,
    ) -> Verdict {
        let Signal { task, name, body } = *signal;
        let state = self.tables.tasks.get(task).ok_or_else(|| self.no_task(cx.caller.agent, task))?.state;
        if state.ended() {
            return Err(refusal::conflict(format!(
                "task {task} is {state}, and receives no signal; see `synod why {task}`"
            )));
        }
        let number = self.admit(cx, task, name.len(), body.as_ref())?;
        let body = body.map(|body| self.refer(cx, task, &body));
        self.tables
            .signals
            .put((task, hash(name), number), SignalRow { name: name.into(), at: cx.now(), body });
        out.event(&TaskSignalled { task, name });
        let awaited = self.tables.awaits.get(task).into_iter().flat_map(|awaits| &awaits.steps).copied();
        let receives = |row: &StepRow| row.kind == StepKind::Signal && *row.name == *name;
        let receipt =
            awaited.filter(|number| self.tables.steps.get(&(task, *number)).is_some_and(receives)).min();
        if let Some(number) = receipt {
            self.try_to_end(task, number, cx.now());
            self.wake_up(task, cx.now(), out);
        }
        out.reply(&Moved { state: self.tables.tasks.get(task).map_or(state, |row| row.state) })
    }
}
