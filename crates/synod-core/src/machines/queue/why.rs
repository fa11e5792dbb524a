//! `queue.why`: the reasons for a task's state and what happens next.

use super::rows::TaskRow;
use super::*;
use crate::ids::NUMBER_MAX;
use crate::reasons;

impl Queues {
    pub(super) fn why(&self, view: &View<'_>, &Why { task }: &Why) -> Result<Because, Refusal> {
        let row = self.tables.tasks.get(task).ok_or_else(|| self.no_task(Serial(0), task))?;
        let mut because: Vec<Box<str>> = Vec::new();
        let mut say = |sentence: String| because.push(sentence.into());
        let mut next = Millis(0);
        match row.state {
            State::Waiting => next = self.why_waiting(view, task, row, &mut say),
            State::Ready => match self.why_limited(task, row, view.moment.time, &mut say) {
                Some(until) => next = until,
                None => self.why_ready(row, &mut say),
            },
            State::Leased => next = self.why_leased(task, view, &mut say),
            State::Parked => {
                let question =
                    self.tables.extras.get(task).and_then(|extra| extra.question.clone()).unwrap_or_default();
                let whom =
                    self.asked_of(task).map_or("a person".into(), |name| format!("its caller `{name}`"));
                say(format!(
                    "it was parked at {} with a question for {whom}: {question}",
                    view.clock(row.at)
                ));
                say(match self.matter(task) {
                    Some(matter) => {
                        let [yes, no] = matter.options();
                        format!(
                            "answer with `synod answer {task} 1` ({yes}) or `synod answer {task} 2` ({no})"
                        )
                    }
                    None => {
                        let id =
                            self.question_id(task).map_or(String::new(), |id| format!(" --question-id {id}"));
                        format!(
                            "answer with `synod queue answer {task} ANSWER{id}`; the task then becomes ready"
                        )
                    }
                });
            }
            State::Done => say(match self.tables.doers.get(task) {
                Some(agent) => {
                    format!("finished by `{}` at {}", self.worker_name(*agent), view.clock(row.at))
                }
                None => format!("finished at {}", view.clock(row.at)),
            }),
            State::Dead => {
                say(format!(
                    "dead since {}, after {} of {} attempts",
                    view.clock(row.at),
                    row.attempts,
                    row.attempts_max
                ));
            }
            State::Cancelled => say(format!("cancelled at {}", view.clock(row.at))),
        }
        let remedies = if self.has_failed(task) { self.remedies(task) } else { Vec::new() };
        if self.has_failed(task) && remedies.is_empty() {
            say(format!("retry it with `synod queue retry {task}`"));
        }
        let remedy = (!remedies.is_empty()).then(|| remedies.join("\n").into());
        remedies.into_iter().for_each(&mut say);
        if row.state == State::Ready || row.state == State::Waiting && !self.tables.awaits.has(task) {
            self.failing_workers(self.queue_of(task), view.moment.time, view.settings)
                .into_iter()
                .for_each(&mut say);
        }
        if let Some(agent) = self.beginner(task).filter(|_| row.state != State::Leased) {
            say(format!("`{agent}` began it, and is first in line for it while it waits for work"));
        }
        self.why_repeat(task, &mut say);
        self.why_unpaid(view, task, &mut say);
        self.why_run(task, &mut say);
        if view.settings.rules().numbers_outcomes() {
            self.why_course(view, task, &mut say);
        }
        if let Some(next) = self.continuation(task) {
            say(match self.outstanding(next) {
                Some(open) => {
                    format!("its work goes on in task {open}; tasks that come after it wait for that one")
                }
                None => format!("its work was completed in task {next}"),
            });
        }
        let history = self.history(task);
        if let Some(last) = history.last().filter(|last| last.agent.is_empty()) {
            say(last.reason.to_string());
        } else if let Some(last) = history.last() {
            say(format!(
                "attempt {} by `{}` ended at {}: {}",
                last.attempt,
                last.agent,
                view.clock(last.at),
                reasons::shown(&last.reason)
            ));
        }
        Ok(Because { state: row.state, because, next, remedy })
    }

    pub(super) fn why_waiting(
        &self,
        view: &View<'_>,
        task: Serial,
        row: &TaskRow,
        say: &mut impl FnMut(String),
    ) -> Millis {
        let extra = self.tables.extras.get(task);
        for dependency in extra.map(|extra| extra.after.as_slice()).unwrap_or_default() {
            match self.tables.tasks.get(*dependency).map(|row| row.state) {
                Some(State::Dead | State::Cancelled) => say(format!(
                    "it waits for task {dependency}, which did not finish; retry that task with `synod queue retry {dependency}`, or cancel both"
                )),
                Some(state) => say(format!("it waits for task {dependency}, which is {state}")),
                None => say(format!("it waits for task {dependency}")),
            }
        }
        if let Some(awaits) = self.awaits(task, view.moment.time) {
            say(format!("it needs no worker while it waits for {awaits}"));
        }
        if let Some(since) = self.tables.courses.get(task).and_then(|course| course.outage) {
            let until = view.clock(since.plus(view.settings.outage_max_ms));
            say(format!("it waits out an outage; attempts do not count until {until}"));
        }
        if let Some(caller) = self.spent_caller(task) {
            say(format!(
                "the budget of its caller `{caller}` is used up; a person can allow more in `synod inbox`"
            ));
        }
        if let Some(at) = self.tables.timers.get(task) {
            say(format!("it becomes ready at {}", view.clock(at)));
            return at;
        }
        if let Some(key) = extra.and_then(|extra| extra.concurrency.clone())
            && let Some(slots) = self.tables.slots.get(&(row.queue, key.clone()))
            && self.tables.line.has((slots.id, row.rank(task)))
        {
            let ahead = self.tables.line.range((slots.id, 0)..(slots.id, row.rank(task))).count();
            say(format!(
                "it waits for a slot of the concurrency key `{key}`: {} of {} are in use, {ahead} tasks are ahead",
                slots.running, slots.max
            ));
        }
        Millis(0)
    }

    fn why_ready(&self, row: &TaskRow, say: &mut impl FnMut(String)) {
        let queue = self.queue_name(row.queue);
        if self.tables.queues.get(Serial(row.queue as u64)).is_some_and(|row| row.paused) {
            say(format!("queue `{queue}` is paused; resume it with `synod queue resume {queue}`"));
        }
        let better = self
            .tables
            .ready
            .range(Place::first(row.queue, row.capability)..=Place::last(row.queue, row.capability));
        let place = better
            .take_while(|place| place.number() >> 56 <= (255 - row.priority) as u64)
            .take(1_000)
            .count();
        if row.capability == NO_CAPABILITY {
            say(format!(
                "it can be claimed from `{queue}`; at most {place} ready tasks, itself included, have the same or a higher priority"
            ));
        } else {
            let name = self
                .tables
                .capabilities
                .iter()
                .find(|(_, number)| **number == row.capability)
                .map_or("", |(name, _)| name);
            say(format!(
                "it waits for a claim by an agent with the capability `{name}`; list them with `synod agent list --capability {name}`"
            ));
        }
    }

    fn why_leased(&self, task: Serial, view: &View<'_>, say: &mut impl FnMut(String)) -> Millis {
        let Some(lease) = self.tables.leases.get(task) else { return Millis(0) };
        let holder = self.worker_name(lease.agent);
        say(format!("leased to `{holder}` since {} under fence {}", view.clock(lease.since), lease.fence));
        if lease.stuck {
            say(format!(
                "`{holder}` renews its lease but has reported no progress for {} s",
                view.moment.time.since(lease.heard) / 1000
            ));
            if let Some(at) = rows::StuckLimits::of(view.settings).next(lease) {
                say(format!("without progress, `{holder}` loses the task at {}", view.clock(at)));
            }
        }
        match lease.session {
            Some(session) => say(format!("the lease lasts as long as session {session}")),
            None => say(format!(
                "unless extended, the lease ends at {} and the task is tried again",
                view.clock(lease.until)
            )),
        }
        if let Some(at) = lease.timeout_at {
            say(format!("this attempt times out at {}, even if the lease is extended", view.clock(at)));
        }
        [Some(lease.until), lease.timeout_at]
            .into_iter()
            .flatten()
            .filter(|at| at.0 != NUMBER_MAX)
            .min()
            .unwrap_or_default()
    }
}
