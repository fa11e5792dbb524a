//! `suspend`: opens waits, and ends those that are due or gives the task back.
//!
//! With `ordered`, waits end in the order of their arrivals and deadlines.
//! A wait that takes a signal or a key ends only alone, so the program gets it before it can cancel that wait.

use super::super::*;
use super::check_details;
use super::rows::Details;
use super::turn::{WHOLE, check_key};
use crate::erasable::Erasable;
use crate::refusal;

/// How many children one `suspend` may name in all its waits.
const AWAITED_MAX: usize = 10_000;

/// The steps that one wait is about.
pub(super) enum Awaited {
    One(u32),
    Children(Vec<u32>, bool),
    Cancel,
}

/// When a wait became due.
#[derive(Clone, Copy, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Due {
    at: Millis,
    /// Tells the signals of one millisecond apart.
    number: u32,
    /// Whether its end takes a signal or a key.
    takes: bool,
}

impl Awaited {
    fn steps(&self) -> &[u32] {
        match self {
            Awaited::One(number) => std::slice::from_ref(number),
            Awaited::Children(numbers, _) => numbers,
            Awaited::Cancel => &[],
        }
    }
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
        let waits = suspend.waits.iter().map(|wait| self.open_wait(cx, suspend, wait, out));
        let mut waits: Vec<Awaited> = waits.collect::<Result<_, _>>()?;
        self.with_run(task, |run| run.committed = run.newest);
        self.drop_other_waits(cx, suspend, &waits, out);
        let over = match suspend.waits.iter().position(|wait| wait.cancel) {
            Some(n) if self.owes_cancel(task) => self.end_before_cancel(cx, suspend, &mut waits, n, out)?,
            _ => self.due_waits(suspend, &waits, cx.now()),
        };
        let mut reply = Suspended {
            state: State::Leased,
            over: over.iter().map(|n| *n as u32).collect(),
            after: over.iter().flat_map(|n| waits[*n].steps()).min().map(|first| u64::from(*first) - 1),
            news: None,
            left_ms: None,
            cancelling: self.owes_cancel(task),
        };
        for wait in over.iter().map(|n| &waits[*n]) {
            if let Awaited::One(number) = wait {
                self.try_to_end(task, *number, cx.now());
            }
            self.order_all(task, wait.steps());
        }
        if !over.is_empty() {
            self.keep(cx, task, None, true);
        } else if suspend.stay {
            reply.news = Some(self.course(task).news);
            let question = self.next_question(suspend, &waits);
            let shown =
                question.and_then(|(wait, number)| self.ask_while_leased(cx, task, number, wait, out));
            reply.left_ms = self
                .first_deadline(task, &waits)
                .into_iter()
                .chain(shown)
                .min()
                .map(|until| until.since(cx.now()));
        } else {
            if cx.settings.rules().replays_by_rules() && self.first_deadline(task, &waits).is_none() {
                self.check_waits_can_end(task, &waits)?;
            }
            reply.state = self.give_up(cx, suspend, &waits, out);
            // The next holder gets a whole grace period.
            if self.is_cancelling(task)
                && waits
                    .iter()
                    .flat_map(Awaited::steps)
                    .any(|number| self.blocked_by(task, *number).is_some())
            {
                self.tables.deadlines.del(task);
            }
        }
        out.reply(&reply)
    }

    /// The positions of the waits that end for a holder that has yet to learn of its cancel.
    ///
    /// Children are like running steps: they end first, and the program gets their results, so that it knows what to undo.
    /// While some of them compensate, they replace all other waits.
    fn end_before_cancel(
        &mut self,
        cx: &Context<'_>,
        suspend: &Suspend<'_>,
        waits: &mut Vec<Awaited>,
        cancel: usize,
        out: &mut Out,
    ) -> Result<Vec<usize>, Refusal> {
        let task = suspend.task;
        let is_gather = |n: usize| matches!(waits[n], Awaited::Children(..));
        let rows =
            |n: usize| waits[n].steps().iter().filter_map(|number| self.tables.steps.get(&(task, *number)));
        let has_results = |n: usize| rows(n).all(|row| row.state == StepState::Done);
        if suspend.stay {
            // A child that the cancel has ended must not pass for a failure.
            // And once a child is undone, no timer or signal may let the program go on.
            let is_undone = self
                .steps_after(task, 0)
                .any(|(_, row)| row.state == StepState::Cancelled && row.order.is_none());
            let mut over = self.due_waits(suspend, waits, cx.now());
            over.retain(|n| if is_gather(*n) { has_results(*n) } else { !is_undone });
            return Ok(over);
        }
        let is_news = |n: &usize| is_gather(*n) && has_results(*n) && rows(*n).any(|row| row.order.is_none());
        let gathered: Vec<usize> = (0..waits.len()).filter(is_news).collect();
        if !gathered.is_empty() {
            return Ok(gathered);
        }
        let children = self.cancel_children(task, cx.now(), cx.settings, out);
        if !children.is_empty() {
            *waits = vec![Awaited::Children(children, true)];
            self.drop_other_waits(cx, suspend, waits, out);
            self.tables.deadlines.del(task);
            return Ok(Vec::new());
        }
        waits[cancel] = Awaited::One(self.record_cancel(cx, task, out)?);
        Ok(vec![cancel])
    }

    /// Ends the lease until a wait has ended, and returns the new state.
    fn give_up(
        &mut self,
        cx: &Context<'_>,
        suspend: &Suspend<'_>,
        waits: &[Awaited],
        out: &mut Out,
    ) -> State {
        let (task, until) = (suspend.task, self.first_deadline(suspend.task, waits));
        self.begin_waits(task, waits, until);
        self.note_underway(task, false);
        self.note_beginner(task, cx.settings);
        self.note_progress(task, cx.caller.agent, true);
        let state = match self.next_question(suspend, waits) {
            Some((wait, number)) => {
                self.park_at(cx, task, number, wait, out);
                State::Parked
            }
            _ => {
                self.uncount_attempt(task);
                self.end_lease(task);
                self.shift(task, State::Waiting, cx.now(), out);
                if let Some((row, until)) = self.tables.tasks.edit(task).zip(until) {
                    row.at = until;
                }
                out.event(&TaskSuspended { task, until });
                State::Waiting
            }
        };
        self.tables.timers.set_or_del(task, until);
        state
    }

    /// The question to show, with its step. One that people have seen stays the open one.
    fn next_question<'s, 'a>(
        &self,
        suspend: &'s Suspend<'a>,
        waits: &[Awaited],
    ) -> Option<(&'s Wait<'a>, u32)> {
        let questions = suspend
            .waits
            .iter()
            .zip(waits)
            .filter(|(wait, awaited)| wait.question.is_some() && matches!(awaited, Awaited::One(_)));
        let questions = questions.filter_map(|(wait, awaited)| Some((wait, *awaited.steps().first()?)));
        questions.min_by_key(|(_, number)| *number != self.run(suspend.task).asking)
    }

    fn first_deadline(&self, task: Serial, waits: &[Awaited]) -> Option<Millis> {
        let single = waits.iter().filter(|wait| matches!(wait, Awaited::One(_))).flat_map(Awaited::steps);
        single.filter_map(|number| self.tables.steps.get(&(task, *number))?.deadline()).min()
    }

    /// Withdraws the question, and the requests for keys, that the program no longer waits for.
    fn drop_other_waits(
        &mut self,
        cx: &Context<'_>,
        suspend: &Suspend<'_>,
        waits: &[Awaited],
        out: &mut Out,
    ) {
        let task = suspend.task;
        let is_listed = |number: u32| waits.iter().any(|wait| wait.steps() == [number]);
        if !is_listed(self.run(task).asking) {
            self.drop_question(task);
        }
        self.end_turns(task, cx.now(), out, |own, number, _| {
            own.tables.steps.get(&(task, number)).is_some_and(StepRow::is_open) && !is_listed(number)
        });
    }

    /// Finds or records the steps of a wait.
    fn open_wait(
        &mut self,
        cx: &Context<'_>,
        suspend: &Suspend<'_>,
        wait: &Wait<'_>,
        out: &mut Out,
    ) -> Result<Awaited, Refusal> {
        use StepKind::{Answer, Hold, Signal, Sleep};
        let task = suspend.task;
        check_details(cx, [wait.details, wait.schema])?;
        let question = wait.question.unwrap_or(Erasable::Plain(""));
        let (question, options) = self.say_question(cx, task, question, &wait.options);
        let question = wait.question.and(Some(&*question));
        let named = [(Sleep, wait.sleep), (Signal, wait.signal), (Answer, question), (Hold, wait.hold)];
        let mut named = named.into_iter().filter_map(|(kind, name)| Some((kind, name?)));
        let (kind, name) = match (named.next(), named.next(), wait.children.is_empty(), wait.cancel) {
            (Some(one), None, true, false) if one.0 != Sleep || wait.for_ms.is_some() => one,
            (None, _, true, true) => return Ok(Awaited::Cancel),
            (None, _, false, false) if wait.for_ms.is_none() => {
                return Ok(Awaited::Children(self.steps_of(task, &wait.children)?, wait.all));
            }
            _ => {
                return Err(refusal::invalid(
                    "this is no wait; send `sleep` with `for_ms`, or `signal`, or `children` without `for_ms`",
                ));
            }
        };
        let (number, is_open) = match self.find_step(task, kind, wait.inside, name, wait.occurrence) {
            Some((number, row)) => (number, row.is_open()),
            None => {
                let at = wait.for_ms.map_or(Millis(0), |span| cx.now().plus(span));
                let row = StepRow { at, ..StepRow::open(kind, name, wait.occurrence, cx.now()) };
                let row = row.with(Details { options, ..Details::default() });
                (self.add_step(cx, task, row.placed(wait.inside, wait.seen, wait.input), None, out)?, true)
            }
        };
        if kind == Hold && is_open {
            check_key(cx, name)?;
            if self.holder_of(name) == Some((task, WHOLE)) {
                return Err(refusal::invalid(format!(
                    "task {task} was pushed with the exclusive key `{name}`, and would wait for itself; leave out the hold"
                )));
            }
            self.request_turn(task, number, name, out);
        }
        if !suspend.ordered {
            self.try_to_end(task, number, cx.now());
        }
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

    /// The positions of the waits that end now, in the order of their ends.
    fn due_waits(&self, suspend: &Suspend<'_>, waits: &[Awaited], now: Millis) -> Vec<usize> {
        let due = waits
            .iter()
            .enumerate()
            .filter_map(|(n, wait)| Some((self.due_since(suspend.task, wait, now)?, n)));
        let mut due: Vec<(Due, usize)> = due.collect();
        if suspend.ordered {
            due.sort_unstable();
            due.truncate(due.iter().position(|(due, _)| due.takes).map_or(due.len(), |n| n.max(1)));
        }
        due.into_iter().map(|(_, n)| n).collect()
    }

    fn due_since(&self, task: Serial, wait: &Awaited, now: Millis) -> Option<Due> {
        let rows = || wait.steps().iter().filter_map(|number| self.tables.steps.get(&(task, *number)));
        let at = |at| Due { at, number: u32::MAX, takes: false };
        match *wait {
            Awaited::Cancel => None,
            Awaited::Children(_, all) => {
                let failed = rows().filter(|row| !all && row.has_failed()).map(|row| row.at).min();
                failed.or(rows().map(|row| row.at).max().filter(|_| !rows().any(StepRow::is_open))).map(at)
            }
            Awaited::One(number) => {
                let row = rows().next()?;
                if !row.is_open() {
                    return Some(row.order.map_or(at(row.at), |_| Due::default()));
                }
                let signal = self.signal_for(task, row).map(|((.., number), signal)| (signal.at, number));
                let taken = signal.or(self.turn_of(task, number).map(|_| (row.began, number)));
                let taken = taken.map(|(at, number)| Due { at, number, takes: true });
                taken.or(row.deadline().filter(|until| *until <= now).map(at))
            }
        }
    }
}
