//! Questions that the node asks people, when a limit is reached or a command needs a person's yes.
//!
//! ```text
//!   limit reached ─▶ refusal + question ─▶ parked task in the queue `fleet` ─▶ answer 1: go on
//!                                                                         └─▶ answer 2: it stays as it is
//! ```
//!
//! Such a question is a task, so that every inbox, list and webhook shows it. It is never handed out: the answer ends it.
//! A payload may be erased, so the fold cannot read an answer; the caller sends the number of the option as `choice`, which the node adds if the answer is one of the options.

use super::*;
use crate::machine::Caller;
use crate::machines::{Halt, Matter, Question, let_go};
use crate::refusal::{self, Reason};

/// The queue of the questions that are not about one task.
const QUEUE: &str = "fleet";

impl Queues {
    /// Asks a person, unless the same question is open or was answered with no. Returns where that stands, as a reason and in words.
    pub(crate) fn put_to_people(
        &mut self,
        question: &Question,
        asker: Option<&Caller>,
        moment: Timestamp,
        out: &mut Out,
    ) -> (Reason, String) {
        let key = (question.matter as u32, question.subject.clone());
        if let Some(task) = self.tables.decisions.get(&key) {
            let answered = self.tables.extras.get(*task).and_then(|extra| extra.answered.as_ref());
            return match answered {
                Some(by) => (Reason::Declined, format!("`{}` has said no (task {task})", by.agent)),
                None => (Reason::PersonAsked, format!("a person has been asked (task {task})")),
            };
        }
        let queue = self.tables.names.get(QUEUE).copied().unwrap_or_else(|| self.create_queue(QUEUE));
        let task = out.serial();
        let row = TaskRow {
            queue,
            capability: NO_CAPABILITY,
            attempts: 0,
            attempts_max: 1,
            state: State::Parked,
            priority: 100,
            pushed: moment.time,
            at: moment.time,
        };
        let extra = Extra { subject: Some(question.subject.clone()), ..Extra::default() };
        self.tables.extras.put(task, Box::new(extra));
        self.tables.tasks.put(task, row);
        self.tally(queue, |tally| {
            tally.pushed += 1;
            tally.counts[State::Parked as usize] += 1;
        });
        self.tables.decisions.put(key, task);
        out.event(&TaskPushed { queue: QUEUE, task, state: State::Parked });
        let options = question.matter.options().map(Into::into).into();
        if let Some(asker) = asker {
            self.introduce(asker.agent, &asker.name);
        }
        let asker = asker.map(|asker| asker.agent);
        self.question(task, &question.text, options, asker, Some(question.matter), out);
        (Reason::PersonAsked, format!("a person has been asked (task {task})"))
    }

    /// Withdraws a question that needs no answer any more, or forgets a no: next time, people are asked again.
    pub(crate) fn close_question(
        &mut self,
        matter: Matter,
        subject: Box<str>,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let key = (matter as u32, subject);
        let Some(&task) = self.tables.decisions.get(&key) else { return };
        self.tables.decisions.del(&key);
        if matter == Matter::Family {
            self.wake_family(&key.1, now, settings.rules(), out);
        }
        if self.tables.tasks.get(task).is_some_and(|row| row.state == State::Parked) {
            self.cancel_one(task, Some("no longer needed"), now, settings, out);
        }
    }

    /// Withdraws all questions about a limit that was changed.
    pub(crate) fn close_questions(
        &mut self,
        matter: Matter,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let open = self.tables.decisions.iter().filter(|((of, _), _)| *of == matter as u32);
        let subjects: Vec<Box<str>> = open.map(|((_, subject), _)| subject.clone()).collect();
        subjects.into_iter().for_each(|subject| self.close_question(matter, subject, now, settings, out));
    }

    /// Records the question of a parked task, and tells those who want to know.
    pub(super) fn question(
        &mut self,
        task: Serial,
        question: &str,
        options: Vec<Box<str>>,
        asker: Option<Serial>,
        matter: Option<Matter>,
        out: &mut Out,
    ) {
        self.with_extra(task, |extra| {
            (extra.question, extra.options) = (Some(question.into()), options);
            (extra.asker, extra.matter) = (asker, matter);
        });
        out.event(&TaskParked { task, question });
        if self.asked_of(task).is_none() {
            let (queue, question) = (self.queue_of(task).into(), question.into());
            let id = self.numbered_question(task);
            out.react(Reaction::Asked { queue, task, question, id, to: Vec::new() });
        }
    }

    /// A new task that must not be carried out without a person's yes.
    pub(super) fn await_yes(&mut self, task: Serial, cx: &Context<'_>, out: &mut Out) {
        let (name, queue) = (&cx.caller.name, self.queue_of(task));
        let text = format!("`{name}` pushed this task to `{queue}`; may it be carried out?");
        self.park_for_yes(task, &text, cx, out);
    }

    /// The same for a child that the retry of its parent continues.
    pub(super) fn await_yes_again(&mut self, task: Serial, cx: &Context<'_>, out: &mut Out) {
        let (name, queue) = (&cx.caller.name, self.queue_of(task));
        let no = match self.matter(task) {
            Some(_) => ", after a person's no",
            None => "",
        };
        let text = format!(
            "`{name}` needs this task of `{queue}` again{no}; may it go on, with its finished steps and its keys?"
        );
        self.with_extra(task, |extra| extra.answered = None);
        let_go(&mut self.tables.answers, &mut self.tables.bytes, task);
        self.park_for_yes(task, &text, cx, out);
    }

    fn park_for_yes(&mut self, task: Serial, text: &str, cx: &Context<'_>, out: &mut Out) {
        let at = self.tables.tasks.get(task).map(|row| row.at).filter(|at| *at > cx.now());
        self.shift(task, State::Parked, cx.now(), out);
        self.with_extra(task, |extra| extra.not_before = at);
        let options = Matter::Task.options().map(Into::into).into();
        self.introduce(cx.caller.agent, &cx.caller.name);
        self.number_question(cx, task);
        self.question(task, text, options, Some(cx.caller.agent), Some(Matter::Task), out);
    }

    /// Carries out what the answer to such a question decides. Returns the new state of the task.
    pub(super) fn decide(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        (matter, subject): (Matter, Option<Box<str>>),
        yes: bool,
        out: &mut Out,
    ) -> State {
        let subject = subject.unwrap_or_default();
        match matter {
            Matter::Task if yes => return self.resume_in_time(task, true, cx.now(), out),
            Matter::Task => {
                self.note_unwanted(cx, task, out);
                self.cancel_one(task, Some("a person said no"), cx.now(), cx.settings, out);
                return State::Cancelled;
            }
            Matter::Family if yes => self.extend_family(Serial(subject.parse().unwrap_or(0))),
            Matter::Pushes if yes => self.free_pusher(&subject, cx.now()),
            Matter::Restore => self.decide_repeats(yes, cx, out),
            _ => {}
        }
        if matter == Matter::Family {
            self.wake_family(&subject, cx.now(), cx.settings.rules(), out);
        }
        // A no holds until its limit is lifted; a pause has to be ended first, and the others concern only what has happened, or keep their own answer.
        if yes
            || matches!(
                matter,
                Matter::Pushes | Matter::Firing | Matter::Restore | Matter::Backlog | Matter::Ballot
            )
        {
            self.tables.decisions.del(&(matter as u32, subject.clone()));
        }
        self.end(task, State::Done, cx.now(), cx.settings, out);
        // Only a task with a continuation can be refused, and a question has none.
        let _ = self.release_dependents(task, cx.now(), out);
        out.event(&TaskFinished { task });
        out.react(Reaction::Decided {
            matter,
            subject,
            yes,
            by: Halt::by(cx, Some("decided after a question")),
        });
        State::Done
    }

    /// What the answer to the question of a task decides, if the node has asked it.
    pub(super) fn matter(&self, task: Serial) -> Option<Matter> {
        self.tables.extras.get(task)?.matter
    }

    /// Removes a task from the list of decisions.
    pub(super) fn forget_decision(&mut self, task: Serial) -> Option<(Matter, Box<str>)> {
        let extra = self.tables.extras.get(task)?;
        let (matter, subject) = extra.matter.zip(extra.subject.clone())?;
        let key = (matter as u32, subject);
        if self.tables.decisions.get(&key) != Some(&task) {
            return None;
        }
        self.tables.decisions.del(&key);
        Some((matter, key.1))
    }

    /// After a question of the node was cancelled: it is asked again when its limit is reached again.
    pub(super) fn withdraw_question(&mut self, task: Serial, out: &mut Out) {
        if let Some((matter, subject)) = self.forget_decision(task) {
            out.react(Reaction::Unasked { matter, subject });
        }
    }

    /// The answer to such a question, which has to be one of the options.
    pub(super) fn chosen(&self, task: Serial, choice: Option<u32>) -> Result<bool, Refusal> {
        match choice {
            Some(1) => Ok(true),
            Some(2) => Ok(false),
            _ => {
                let options = self.tables.extras.get(task).map(|extra| extra.options.join("` or `"));
                Err(refusal::invalid(format!(
                    "the question of task {task} can be answered only with `{}`; send one of them, or its number as `choice`",
                    options.unwrap_or_default()
                )))
            }
        }
    }
}
