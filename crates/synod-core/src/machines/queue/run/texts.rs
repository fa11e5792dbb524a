//! The [erasable texts](crate::erasable) of tasks.
//!
//! A task keeps each text once, until the task is deleted. One that has many forgets those that its rows no longer quote.

use super::super::*;
use crate::codec::Wire;
use crate::erasable::{self, Erasable, StandIn};
use crate::machines::{hold, let_go};
use crate::record;
use crate::tables::BodyView;
use std::borrow::Cow;
use std::collections::BTreeSet;

/// How many texts a task may keep beyond twice those that it quotes. Mail may still quote them.
const SPARE: usize = 64;

record! {
    /// A text of a task.
    #[derive(Copy)]
    pub(crate) struct TextRow {
        /// Its key in `texts`.
        key: Serial,
        /// What stands for it.
        stand_in: StandIn,
    }
}

/// The words in the text of a field that a rule reads: those of a refusal, or of a warning by a worker of release 0.4.
pub(crate) fn quoted(field: &str, text: &str) -> &'static str {
    let read: &[&'static str] = match field {
        "reason" => &[origin::AT_LIMIT],
        "warning" => &super::frozen::FORCED,
        _ => &[],
    };
    read.iter().find(|words| text.contains(**words)).map_or("", |words| words)
}

impl Queues {
    /// Keeps a text for a task, and returns what its rows have in its place.
    pub(in super::super) fn say(&mut self, cx: &Context<'_>, task: Serial, text: Erasable<'_>) -> Box<str> {
        self.say_question(cx, task, text, &[]).0
    }

    /// The same for a question and its suggested answers.
    pub(in super::super) fn say_question(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        question: Erasable<'_>,
        options: &[Erasable<'_>],
    ) -> (Box<str>, Vec<Box<str>>) {
        if options.iter().chain([&question]).any(|text| text.payload().is_some()) {
            self.sweep_texts(task);
        }
        let mut keep = |text| self.keep_text(cx, task, text);
        (keep(question), options.iter().copied().map(keep).collect())
    }

    fn keep_text(&mut self, cx: &Context<'_>, task: Serial, text: Erasable<'_>) -> Box<str> {
        let reference = match text {
            Erasable::Plain(text) => return text.into(),
            Erasable::Detached(reference) => reference,
        };
        if let Some(row) = self.tables.text_rows.get(&(task, reference.digest)) {
            return row.stand_in.text(reference.quoted);
        }
        let Tables { texts, text_rows, text_count, bytes, .. } = &mut self.tables;
        let (key, stand_in) = (Serial(text_count.get() + 1), StandIn::new(task, cx.moment.index, &reference));
        text_count.set(key.0);
        hold(texts, bytes, key, Body::new(cx.moment.index, &reference.payload));
        text_rows.put((task, reference.digest), TextRow { key, stand_in });
        self.recount(task, self.tables.tasks.get(task).map_or(0, |row| row.queue));
        stand_in.text(reference.quoted)
    }

    fn text_rows(&self, task: Serial) -> impl Iterator<Item = &TextRow> {
        self.tables.text_rows.range((task, [0; 8])..=(task, [u8::MAX; 8])).map(|(_, row)| row)
    }

    /// The payloads of the texts of a task.
    pub(in super::super) fn texts_of(&self, task: Serial) -> impl Iterator<Item = BodyView<'_>> {
        self.text_rows(task).filter_map(|row| self.tables.texts.get(row.key)).map(Body::view)
    }

    /// Their length in bytes.
    pub(in super::super) fn bytes_of_texts(&self, task: Serial) -> u64 {
        self.texts_of(task).map(|text| u64::from(text.len)).sum()
    }

    fn sweep_texts(&mut self, task: Serial) {
        let quoted = self.tables.texts_quoted.get(task).map_or(0, |count| *count as usize);
        if self.text_rows(task).nth(2 * quoted + SPARE).is_none() {
            return;
        }
        let (tables, mut rows) = (&self.tables, Vec::new());
        tables.extras.get(task).into_iter().for_each(|row| row.put(&mut rows));
        tables.courses.get(task).into_iter().for_each(|row| row.put(&mut rows));
        tables.calls.get(task).into_iter().for_each(|row| row.put(&mut rows));
        tables.past_attempts.under(task).for_each(|(_, row)| row.put(&mut rows));
        self.read_steps(task, 0).for_each(|(_, row)| row.put(&mut rows));
        let quoted: BTreeSet<_> =
            StandIn::all_in(&String::from_utf8_lossy(&rows)).map(|it| it.digest).collect();
        self.drop_texts(task, &quoted);
        self.tables.texts_quoted.put(task, quoted.len() as u32);
    }

    /// Deletes the texts of a task, except those with these digests.
    fn drop_texts(&mut self, task: Serial, spared: &BTreeSet<[u8; 8]>) {
        let rows = self.text_rows(task).filter(|row| !spared.contains(&row.stand_in.digest));
        for TextRow { key, stand_in } in rows.copied().collect::<Vec<_>>() {
            let_go(&mut self.tables.texts, &mut self.tables.bytes, key);
            self.tables.text_rows.del(&(task, stand_in.digest));
        }
    }

    pub(super) fn forget_texts(&mut self, task: Serial) {
        self.drop_texts(task, &BTreeSet::new());
        self.tables.texts_quoted.del(task);
    }

    /// What people see for a stand-in. No command may depend on it.
    pub fn text(&self, stand_in: &StandIn) -> Cow<'_, str> {
        let row = self.tables.text_rows.get(&(stand_in.task, stand_in.digest));
        let body = row.filter(|row| row.stand_in == *stand_in).and_then(|row| self.tables.texts.get(row.key));
        erasable::shown(body.map(|body| body.view().bytes))
    }

    /// The same for a text that may have stand-ins.
    pub fn spelled<'t>(&self, text: &'t str) -> Cow<'t, str> {
        erasable::spell(text, |stand_in| Some(self.text(stand_in)))
    }

    /// Notes the first request of a release that stores texts as payloads.
    pub(crate) fn note_erasable_from(&mut self, index: Index, newest: Serial) {
        self.tables.erasable_from.set(index.0);
        self.tables.erasable_above.set(newest.0);
    }

    /// Whether a task is from before that, and its rows have a question, a reason or a warning that cannot be erased.
    pub fn keeps_plain_texts(&self, task: Serial) -> bool {
        let is_plain = |text: &str| !text.is_empty() && StandIn::all_in(text).next().is_none();
        let Tables { extras, courses, past_attempts, erasable_above, .. } = &self.tables;
        let asked = extras.get(task).into_iter().flat_map(|it| {
            it.question.iter().chain(it.answered.iter().flat_map(|answered| &answered.question))
        });
        let warned = courses.get(task).into_iter().flat_map(|it| it.warnings.iter().chain(&it.cancel));
        let failed = past_attempts.under(task).map(|(_, attempt)| &attempt.reason);
        task.0 <= *erasable_above.get()
            && (asked.chain(warned).chain(failed).any(|text| is_plain(text))
                || self
                    .read_steps(task, 0)
                    .any(|(_, row)| row.kind == StepKind::Answer && is_plain(&row.name)))
    }

    /// Whether the request at this index is from before that, and so has its texts inside of its command.
    pub(crate) fn has_plain_texts(&self, index: Index) -> bool {
        index.0 < *self.tables.erasable_from.get()
    }
}
