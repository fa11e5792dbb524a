//! What keeps a run from going on, for its followers: the open questions of its tree, and why it waits.

use super::super::*;
use crate::machine::Machine as _;
use crate::record::BodyOf;

/// How many unfinished descendants are searched, and how many questions are shown: the others follow after an answer.
const SEARCHED_MAX: usize = 10_000;
const QUESTIONS_MAX: usize = 100;

impl Queues {
    pub(super) fn stall(&self, view: &View<'_>, task: Serial) -> Option<Stall> {
        let row = self.tables.tasks.get(task).filter(|row| !row.state.ended())?;
        if view.rights.is_outsider() {
            let question = self.asked_of(task).and(self.question_shown(task))?;
            return Some(Stall { because: Vec::new(), questions: vec![question] });
        }
        let mut because: Vec<Box<str>> = Vec::new();
        let mut say = |sentence: String| because.push(sentence.into());
        if row.state == State::Ready {
            self.why_limited(task, row, view.moment.time, &mut say);
        } else if row.state == State::Waiting {
            if let Some((key, holder)) = self.blocked_by(task, WHOLE) {
                say(self.why_blocked(key, holder));
            } else if let Some(last) = self.history(task).pop().filter(|_| !self.tables.awaits.has(task)) {
                say(format!(
                    "its last attempt has ended: {}",
                    self.spelled(&last.reason).lines().next().unwrap_or_default()
                ));
            }
            self.why_waiting(view, task, row, &mut say);
        }
        self.why_unpaid(view, task, &mut say);
        let questions = self.questions_below(view, task);
        (!because.is_empty() || !questions.is_empty()).then_some(Stall { because, questions })
    }

    fn questions_below(&self, view: &View<'_>, task: Serial) -> Vec<QuestionShown> {
        let (mut tree, mut questions, mut room) = (vec![task], Vec::new(), Room::default());
        for n in 0..SEARCHED_MAX {
            let Some(&task) = tree.get(n).filter(|_| questions.len() < QUESTIONS_MAX) else { break };
            tree.extend(
                self.tables.children.under(task).map(|(_, child)| child).take(SEARCHED_MAX - tree.len()),
            );
            questions.extend(self.question_shown(task).filter(|_| {
                view.rights.reaches(Self::NAME, self.queue_of(task)) && room.takes(self.shown_bytes(task))
            }));
        }
        questions
    }

    pub(in super::super) fn question_shown(&self, task: Serial) -> Option<QuestionShown> {
        let extra = self.tables.extras.get(task)?;
        let body = |of: &Bodies, mark: u64| of.get(task).map(|_| BodyOf(Serial(task.0 | mark)));
        Some(QuestionShown {
            task,
            question: extra.question.clone()?,
            question_id: self.question_id(task),
            options: extra.options.clone(),
            details: body(&self.tables.details, DETAILS),
            schema: body(&self.tables.schemas, SCHEMA),
        })
    }
}

impl Stall {
    /// Changes with the questions, and with the kind of the wait; not with the numbers and times in its sentences.
    pub(super) fn mark(&self) -> u64 {
        let words = self.because.iter().flat_map(|sentence| sentence.split(' ').take(4));
        let ids = self.questions.iter().map(|it| format!("{}.{} ", it.task, it.question_id.unwrap_or(0)));
        super::store::hash(&(words.collect::<String>() + &ids.collect::<String>())) >> 32
    }
}
