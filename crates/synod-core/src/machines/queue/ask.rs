//! Queries of queues, except `list` and `why`.

use super::*;
use crate::machine::Machine as _;
use crate::machines::{Pager, Usage, named};
use crate::record::BodyOf;

impl Queues {
    pub(super) fn show(&self, view: &View<'_>, &Show { task }: &Show) -> Result<Task, Refusal> {
        self.shown(view, task).ok_or_else(|| self.no_task(Serial(0), task))
    }

    pub(super) fn awaited(&self, view: &View<'_>, asked: &Await) -> Result<Awaited, Refusal> {
        let task = self.shown(view, asked.task).ok_or_else(|| self.no_task(Serial(0), asked.task))?;
        let last = task.history.into_iter().next_back().map(|attempt| attempt.reason);
        Ok(Awaited {
            state: task.state,
            result: task.result,
            reason: last.filter(|_| task.state != State::Done),
            waiting: !task.state.ended(),
        })
    }

    pub(super) fn shown(&self, view: &View<'_>, task: Serial) -> Option<Task> {
        let tables = &self.tables;
        let row = tables.tasks.get(task)?;
        let lease = tables.leases.get(task);
        let extra = tables.extras.get(task).map(|extra| (**extra).clone()).unwrap_or_default();
        let body = |bodies: &Bodies, mark: u64| bodies.get(task).map(|_| BodyOf(Serial(task.0 | mark)));
        let at = match lease {
            Some(lease) => lease.until.shown(),
            None if row.state == State::Ready => Millis(0),
            None => row.at,
        };
        let shown = Task {
            task,
            queue: self.queue_name(row.queue).into(),
            state: row.state,
            priority: row.priority,
            attempts: row.attempts as u32,
            attempts_max: row.attempts_max as u32,
            pushed: row.pushed,
            at,
            holder: lease.map(|lease| self.worker_name(lease.agent).into()),
            fence: lease.map(|lease| lease.fence),
            held_since: lease.map(|lease| lease.since),
            stuck: lease.is_some_and(|lease| lease.stuck),
            unique: extra.unique,
            concurrency: extra.concurrency,
            capability: extra.capability,
            after: extra.after,
            question: extra.question,
            options: extra.options,
            history: self.history(task),
            body: body(&tables.bodies, 0),
            progress: body(&tables.notes, NOTE),
            answer: body(&tables.answers, ANSWER),
            result: body(&tables.results, RESULT),
            answered_by: extra.answered.as_ref().map(|by| by.agent.clone()),
            asked: extra.answered.as_ref().and_then(|by| by.question.clone()),
            answered_as: extra.answered.map(|by| by.principal),
            asked_by: extra.asker.map(|agent| self.worker_name(agent).into()),
            done_by: tables.doers.get(task).map(|agent| self.worker_name(*agent).into()),
            released: extra.released,
            matter: extra.matter,
            subject: extra.subject,
            parent: tables.origins.get(task).map(|origin| origin.parent),
            trace: extra.trace,
            continuation: extra.continuations.last().copied(),
            session: lease.and_then(|lease| lease.session),
            rate_key: extra.rate_key,
            steps: Some(self.run(task).steps).filter(|steps| *steps > 0),
            children: Some(self.run(task).children).filter(|children| *children > 0),
            awaits: self.awaits(task, view.moment.time),
            usage: tables.used.get(task).map(|used| Usage::of(&used.total)),
            caller: tables.calls.get(task).map(|call| call.principal.clone()),
            asked_of: self.asked_of(task).map(Into::into),
            question_id: self.question_id(task).filter(|_| view.settings.rules().numbers_outcomes()),
            details: body(&tables.details, DETAILS),
            schema: body(&tables.schemas, SCHEMA),
            exclusive: extra.exclusive,
            account: self.account_of(task).map(Into::into),
            labels: self.labels(task).to_vec(),
            cancel: self.cancellation(task),
        };
        self.seen_by(view, shown)
    }

    /// Bytes of a task's payloads and failure reasons.
    pub(super) fn shown_bytes(&self, task: Serial) -> u64 {
        let Tables { bodies, notes, answers, results, details, schemas, .. } = &self.tables;
        let bodies =
            [bodies, notes, answers, results, details, schemas].into_iter().filter_map(|of| of.get(task));
        let past_attempts = self.tables.past_attempts.under(task);
        bodies.map(|body| body.view().len as u64).sum::<u64>()
            + self.bytes_of_texts(task)
            + past_attempts.map(|(_, row)| row.reason.len() as u64).sum::<u64>()
    }

    pub(super) fn history(&self, task: Serial) -> Vec<Attempt> {
        let past_attempts = self.tables.past_attempts.under(task);
        past_attempts
            .map(|(_, row)| Attempt {
                attempt: row.attempt,
                agent: self.worker_name(row.agent).into(),
                at: row.at,
                reason: row.reason.clone(),
            })
            .collect()
    }

    pub(super) fn stats(&self, _: &View<'_>, stats: &Stats<'_>) -> Result<Counts, Refusal> {
        Ok(self.counts(self.find_queue(stats.queue)?))
    }

    fn counts(&self, queue: u32) -> Counts {
        let tally = self.tables.tallies.get(Serial(queue as u64)).copied().unwrap_or_default();
        let of = |state: State| tally.counts[state as usize];
        let line = Place::first(queue, NO_CAPABILITY)..=Place::last(queue, NO_CAPABILITY);
        Counts {
            ready: of(State::Ready),
            leased: of(State::Leased),
            waiting: of(State::Waiting),
            parked: of(State::Parked),
            done: of(State::Done),
            dead: of(State::Dead),
            cancelled: of(State::Cancelled),
            pushed: tally.pushed,
            claimers: self.tables.lines.range(line).count() as u64,
            paused: self.tables.queues.get(Serial(queue as u64)).is_some_and(|row| row.paused),
            oldest: self.oldest(queue),
        }
    }

    /// When the oldest ready task was pushed. Looks at the first task of each capability and priority.
    fn oldest(&self, queue: u32) -> Option<Millis> {
        let (mut next, last) = (Place::first(queue, 0), Place::last(queue, u32::MAX));
        let mut oldest = None;
        while let Some(place) = self.tables.ready.first(next, last) {
            let task = self.tables.tasks.get(rows::of_rank(place.number()));
            oldest = oldest.into_iter().chain(task.map(|task| task.pushed)).min();
            next = match (place.number() >> 56).checked_add(1).filter(|priority| *priority < 256) {
                Some(priority) => Place::new(queue, place.capability(), priority << 56),
                None => Place::first(queue, place.capability().checked_add(1)?),
            };
        }
        oldest
    }

    pub(super) fn queues(
        &self,
        view: &View<'_>,
        list: &super::vocabulary::Queues<'_>,
    ) -> Result<QueuesShown, Refusal> {
        let rows = named(view, Some(Self::NAME), &self.tables.names, list.prefix, list.after);
        let page = Pager::new(list.limit).show(rows, |(name, queue)| {
            Some(QueueShown { queue: name.clone(), counts: self.counts(*queue) })
        });
        Ok(QueuesShown { next: page.next_name(), queues: page.rows })
    }
}
