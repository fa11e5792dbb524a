//! Questions as steps. A task shows one question at a time; the number of its step is its id.

use super::super::*;
use super::rows::Details;
use crate::entry::Payload;
use crate::erasable::Erasable;
use crate::machines::{hold, let_go};
use crate::refusal;

/// How many numbers of a task are left out after requests were lost.
const NUMBERS_SKIPPED: u32 = 1_000_000;

/// How long a question waits for the running steps of its task. They may be waiting for its answer.
const LINGER_MS: u64 = 5_000;

/// The details of a question, and the schema of its answer.
type Attached<'a> = [Option<Payload<'a>>; 2];

pub(in super::super) fn check_details(cx: &Context<'_>, attached: Attached<'_>) -> Result<(), Refusal> {
    attached.iter().flatten().try_for_each(|payload| cx.settings.takes("the payload", payload.len.into()))
}

impl Queues {
    pub(in super::super) fn keep_details(&mut self, cx: &Context<'_>, task: Serial, attached: Attached<'_>) {
        self.drop_details(task);
        let Tables { details, schemas, bytes, .. } = &mut self.tables;
        for (of, payload) in [details, schemas].into_iter().zip(attached) {
            payload.iter().for_each(|payload| hold(of, bytes, task, Body::new(cx.moment.index, payload)));
        }
    }

    pub(in super::super) fn drop_details(&mut self, task: Serial) {
        let Tables { details, schemas, bytes, .. } = &mut self.tables;
        let_go(details, bytes, task);
        let_go(schemas, bytes, task);
    }

    /// Gives the question of a parked task its id. One that is no step takes a number that no step has.
    pub(in super::super) fn number_question(&mut self, cx: &Context<'_>, task: Serial) {
        if cx.settings.rules().holds_conversations() {
            let id = Some(self.run(task).asking).filter(|id| *id > 0).unwrap_or_else(|| self.number(task));
            self.with_extra(task, |extra| extra.question_id = Some(id));
        }
    }

    /// Leaves out the ids that lost requests may have given, so that the answer to a lost question fits no new one.
    pub(in super::super) fn skip_numbers(&mut self) {
        let may_ask = |row: &TaskRow| !row.state.ended();
        let tasks: Vec<_> = self.tables.tasks.iter().filter(|it| may_ask(it.1)).map(|it| it.0).collect();
        for task in tasks {
            self.with_run(task, |run| run.newest = run.newest.saturating_add(NUMBERS_SKIPPED));
        }
    }

    /// That id, while the question is shown.
    pub(in super::super) fn numbered_question(&self, task: Serial) -> Option<u32> {
        self.tables.extras.get(task).filter(|extra| extra.question.is_some())?.question_id
    }

    /// Opens the step for the answer to a question.
    pub(in super::super) fn ask_as_step(
        &mut self,
        cx: &Context<'_>,
        park: &Park<'_>,
        question: &str,
        options: Vec<Box<str>>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let answers = self.steps_named(park.task, None, question, None);
        let last = answers.rev().find(|(_, row)| row.kind == StepKind::Answer);
        let occurrence = last.map(|(_, row)| row.occurrence.saturating_add(1));
        let details = Details { options, digest: park.digest.map(Into::into), ..Details::default() };
        let row = StepRow::open(StepKind::Answer, question, occurrence, cx.now()).with(details);
        let number = self.add_step(cx, park.task, row, None, out)?;
        self.with_run(park.task, |run| run.asking = number);
        Ok(())
    }

    /// Parks a task that is suspended with a question. People are alerted once for each question.
    pub(super) fn park_at(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        number: u32,
        wait: &Wait<'_>,
        out: &mut Out,
    ) {
        let is_new = self.with_run(task, |run| std::mem::replace(&mut run.asking, number)) != number;
        let question = wait.question.unwrap_or(Erasable::Plain(""));
        let (question, options) = self.say_question(cx, task, question, &wait.options);
        self.keep_details(cx, task, [wait.details, wait.schema]);
        self.address_question(task, wait.to);
        self.set_aside(cx, task, &question, options, None, out);
        if is_new {
            self.alert(cx, task, &question, out);
        }
    }

    /// Shows the question of a task whose steps keep running. Returns when to do so, if it is too early.
    pub(super) fn ask_while_leased(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        number: u32,
        wait: &Wait<'_>,
        out: &mut Out,
    ) -> Option<Millis> {
        let at = self
            .tables
            .steps
            .get(&(task, number))
            .filter(|_| !self.shows_question(task))?
            .began
            .plus(LINGER_MS);
        if at > cx.now() {
            return Some(at);
        }
        let question =
            wait.question.filter(|_| wait.to != Some(Whom::Caller) || !self.tables.calls.has(task))?;
        let (question, options) = self.say_question(cx, task, question, &wait.options);
        self.with_extra(task, |extra| {
            (extra.question, extra.options) = (Some(question.clone()), options);
            (extra.asker, extra.question_id) = (Some(cx.caller.agent), Some(number));
        });
        self.keep_details(cx, task, [wait.details, wait.schema]);
        if self.with_run(task, |run| std::mem::replace(&mut run.asking, number)) != number {
            out.event(&TaskParked { task, question: &question });
            self.alert(cx, task, &question, out);
        }
        None
    }

    /// Whether people see a question that is a step of this task, which need not be parked.
    pub(in super::super) fn shows_question(&self, task: Serial) -> bool {
        self.tables.extras.get(task).is_some_and(|extra| extra.question.is_some())
            && self.question_id(task).is_some()
    }

    pub(in super::super) fn hide_question(&mut self, task: Serial) {
        self.drop_details(task);
        self.with_extra(task, |extra| {
            (extra.question, extra.options, extra.asker) = (None, Vec::new(), None)
        });
    }

    /// Accepts no more answers to the question of a task. Its step stays open.
    pub(in super::super) fn drop_question(&mut self, task: Serial) {
        if self.tables.courses.has(task) && self.run(task).asking > 0 {
            self.with_run(task, |run| run.asking = 0);
            self.hide_question(task);
        }
    }

    pub(in super::super) fn question_id(&self, task: Serial) -> Option<u32> {
        let is_parked = self.tables.tasks.get(task)?.state == State::Parked;
        let of_step = Some(self.run(task).asking).filter(|id| *id > 0 && self.is_unfinished(task));
        of_step.or(self.numbered_question(task).filter(|_| is_parked))
    }

    /// Refuses an answer to a question that is not the open one.
    pub(in super::super) fn check_question_id(&self, task: Serial, id: u32) -> Result<(), Refusal> {
        if self.question_id(task) == Some(id) {
            return Ok(());
        }
        Err(refusal::conflict(format!(
            "question {id} of task {task} was answered, withdrawn or has timed out; see `synod why {task}`"
        )))
    }

    /// Ends the step of a task's question with the answer, or deletes it if the question is dropped.
    pub(in super::super) fn close_asking(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        answer: Option<&Payload<'_>>,
    ) {
        let number @ 1.. = self.run(task).asking else { return };
        self.with_run(task, |run| run.asking = 0);
        let Some(answer) = answer else { return self.delete_step(task, number) };
        let result = self.refer_to_held(cx, task, answer);
        self.end_step(task, number, StepState::Done, cx.now(), Some(result));
        // Another wait may have woken the task. Its next `suspend` then numbers the answer.
        if self.tables.tasks.get(task).is_some_and(|row| row.state == State::Parked) {
            self.order(task, number);
        }
        self.announce(task);
    }
}
