//! The history of a call: the questions that its caller was asked, and the answers.

use super::*;
use crate::record::BodyOf;
use crate::{record, refusal};

/// How many exchanges a call keeps.
const KEPT_MAX: usize = 100;
/// A call shows no further exchange once it has shown so many bytes of them.
const SHOWN_BYTES: u64 = 1 << 20;
/// The longest id of a message, in bytes.
const ID_MAX: usize = 200;

record! {
    /// A question for the caller, and its answer.
    pub(crate) struct Exchange {
        round: u32,
        asked: Millis,
        question: Box<str>,
        options: Vec<Box<str>>,
        /// The id that the answer was sent with.
        message_id: Option<Box<str>>,
        /// The key of the answer in `exchanged`.
        answer: Serial,
        /// The id of the question.
        question_id: Option<u32>,
    }
}

impl Exchange {
    pub fn text_bytes(&self) -> u64 {
        self.options.iter().chain([&self.question]).chain(&self.message_id).map(|it| it.len() as u64).sum()
    }
}

impl Queues {
    /// Adds the open question of a task and this answer to its history, if the question is for its caller.
    pub(super) fn note_exchange(
        &mut self,
        cx: &Context<'_>,
        said: &Answer<'_>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        if said.message_id.0.is_some_and(|id| id.len() > ID_MAX) {
            return Err(refusal::invalid(format!("`message_id` has over {ID_MAX} bytes; shorten it")));
        }
        let call = self.tables.calls.get(said.task).filter(|_| cx.settings.rules().separates_callers());
        let Some((Some(question), options)) = call.map(|call| self.question_of(said.task, call)) else {
            return Ok(());
        };
        let (answer, body) = (out.serial(), run::body_of(cx, &said.answer));
        self.tables.exchanged.put(answer, body.dropped().unwrap_or(body));
        let question_id = self.numbered_question(said.task);
        let call = self.tables.calls.edit(said.task).expect("it has a question");
        let (round, asked, message_id) = (call.round(), call.changed, said.message_id.0.map(Into::into));
        call.exchanges.push(Exchange { round, asked, question, options, message_id, answer, question_id });
        if call.exchanges.len() > KEPT_MAX {
            self.tables.exchanged.del(call.exchanges.remove(0).answer);
        }
        Ok(())
    }

    /// The answers in the history of a task.
    pub(super) fn exchanged(&self, task: Serial) -> impl Iterator<Item = &Body> {
        let all = self.tables.calls.get(task).into_iter().flat_map(|call| &call.exchanges);
        all.filter_map(|exchange| self.tables.exchanged.get(exchange.answer))
    }

    /// The newest exchanges of a call, and their bytes.
    pub(super) fn exchanges_shown(&self, call: &CallRow) -> (u64, Vec<ExchangeShown>) {
        let (mut bytes, mut shown) = (0, Vec::new());
        for exchange in call.exchanges.iter().rev() {
            if bytes >= SHOWN_BYTES {
                break;
            }
            let Exchange { round, asked, question, options, message_id, answer, question_id } =
                exchange.clone();
            let len = self.tables.exchanged.get(answer).map_or(0, |body| body.view().len);
            bytes += exchange.text_bytes() + u64::from(len);
            let answer = Some(BodyOf(Serial(answer.0 | EXCHANGED)));
            shown.push(ExchangeShown { round, asked, question, options, message_id, answer, question_id });
        }
        shown.reverse();
        (bytes, shown)
    }
}
