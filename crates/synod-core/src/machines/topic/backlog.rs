//! The backlog of a topic: the messages from the oldest one that a group has not finished.
//!
//! A limit that the topic took from the settings does not delete the backlog: its age waits, and at its size publishing is refused.
//! A limit that was given for the topic does.
//! In both cases a person is asked when the backlog nears a limit of size, and the answer holds until the groups have caught up.
//!
//! Only a topic that is nearly full or has old messages looks at its groups.

use super::*;
use crate::machines::{Matter, Question};
use crate::record;

record! {
    /// The limits that a topic took from the settings.
    #[derive(Copy, Default)]
    pub(crate) struct Defaults {
        age: bool,
        bytes: bool,
        count: bool,
    }
    /// A backlog that a person was asked about.
    #[derive(Copy)]
    pub(crate) struct Backlog {
        /// The answer.
        may_delete: Option<bool>,
    }
}

impl Topics {
    /// After the upgrade to 0.5: older topics do not record where their limits came from, so those that equal the defaults count as such.
    pub(crate) fn note_old_defaults(&mut self) {
        let usual = Settings::default();
        let defaults = |row: &TopicRow| Defaults {
            age: row.max_age_ms == usual.topic_max_age_ms,
            bytes: row.max_bytes == usual.topic_max_bytes,
            count: row.max_count == usual.topic_max_count,
        };
        let all: Vec<_> = self.tables.topics.iter().map(|(topic, row)| (topic, defaults(row))).collect();
        all.into_iter().for_each(|(topic, defaults)| self.tables.defaults.put(topic, defaults));
    }

    /// Whether a limit leaves the backlog alone.
    pub(super) fn spares(&self, topic: Serial, limit: Trim) -> bool {
        let Some(defaults) = self.tables.defaults.get(topic) else { return false };
        match (limit, self.tables.backlogs.get(topic).and_then(|backlog| backlog.may_delete)) {
            (Trim::Age, _) => defaults.age,
            (_, Some(may_delete)) => !may_delete,
            (Trim::Bytes, None) => defaults.bytes,
            (Trim::Count, None) => defaults.count,
        }
    }

    /// The first offset of the backlog, and a group that has not finished it.
    fn backlog(&self, topic: Serial, now: Millis) -> Option<(u64, Serial)> {
        let end = self.tables.messages.range(topic).end;
        let held = self.tables.spots.first_under(topic).map(|(_, offset, group)| (offset, group));
        let ahead = self.groups_on(topic).into_iter().map(|group| (self.cursor(group, topic, now), group));
        ahead.chain(held).min().filter(|(offset, _)| *offset < end)
    }

    /// The offset from which a limit deletes nothing.
    pub(super) fn spared_from(&self, topic: Serial, limit: Trim, now: Millis) -> u64 {
        let backlog = self.spares(topic, limit).then(|| self.backlog(topic, now)).flatten();
        backlog.map_or(u64::MAX, |(offset, _)| offset)
    }

    /// Whether a limit cannot delete the oldest message.
    pub(super) fn is_held_up(&self, topic: Serial, limit: Trim, now: Millis) -> bool {
        self.spared_from(topic, limit, now) <= self.tables.messages.range(topic).start
    }

    /// Refuses a publish while the backlog keeps a topic above a limit of size.
    pub(super) fn check_backlog(
        &mut self,
        topic: Serial,
        cx: &Context<'_>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        if !self.exceeded(topic).any(|limit| self.spares(topic, limit)) {
            return Ok(());
        }
        self.keep_bounds(topic, cx.moment, cx.settings, out);
        match self.exceeded(topic).any(|limit| self.is_held_up(topic, limit, cx.now())) {
            true => Err(refusal::exhausted(format!(
                "`{0}` is full of messages that a group has not finished; find it with `synod topic show {0}` and let it catch up, or change the limit with `synod topic configure`",
                self.topic_name(topic)
            ))),
            false => Ok(()),
        }
    }

    /// Whether a topic has reached four fifths of a limit of size.
    pub(super) fn is_nearly_full(&self, topic: Serial) -> bool {
        let Some(row) = self.tables.topics.get(topic) else { return false };
        let range = self.tables.messages.range(topic);
        let nears = |used: u64, max: u64| max > 0 && used >= max - max / 5;
        nears(range.end - range.start, row.max_count)
            || nears(self.tables.messages.bytes(topic), row.max_bytes)
    }

    /// Asks a person when the backlog is four fifths of a topic that is nearly full. Below half, question and answer are dropped.
    pub(super) fn watch_backlog(&mut self, topic: Serial, is_nearly_full: bool, now: Millis, out: &mut Out) {
        let is_known = self.tables.backlogs.has(topic);
        if !is_nearly_full && !is_known {
            return;
        }
        let range = self.tables.messages.range(topic);
        let (offset, group) = self.backlog(topic, now).unwrap_or((range.end, Serial(0)));
        let (unfinished, kept) = (range.end - offset, range.end - range.start);
        if unfinished * 2 < kept.max(1) {
            self.arm_timer(topic, now);
            self.forget_backlog(topic, out);
        } else if !is_known && unfinished * 5 >= kept * 4 {
            let is_refused = self.spares(topic, Trim::Bytes) && self.spares(topic, Trim::Count);
            let text = format!(
                "topic `{}` is nearly full, and group `{}` has a lag of {unfinished}; at its limit, shall it delete the oldest messages or refuse new ones? Without an answer, {}",
                self.topic_name(topic),
                self.group_row(group).map_or("", |row| &row.name),
                if is_refused { "it refuses" } else { "a limit that was given for the topic deletes" }
            );
            out.questions.push(Question::of(Matter::Backlog, topic.to_string(), text));
            self.tables.backlogs.put(topic, Backlog { may_delete: None });
            self.arm_timer(topic, now);
        }
    }

    /// Whether a question about the backlog waits for its answer.
    pub(super) fn is_asked(&self, topic: Serial) -> bool {
        self.tables.backlogs.get(topic).is_some_and(|backlog| backlog.may_delete.is_none())
    }

    /// Withdraws the question about a backlog, or forgets its answer.
    pub(super) fn forget_backlog(&mut self, topic: Serial, out: &mut Out) {
        if self.is_asked(topic) {
            out.react(Reaction::Moot { matter: Matter::Backlog, subject: topic.to_string().into() });
        }
        self.tables.backlogs.del(topic);
    }

    /// Follows a person's answer. A question that was cancelled is asked again with the next publish.
    pub(super) fn answered(&mut self, subject: &str, may_delete: Option<bool>, now: Millis) {
        let topic = Serial(subject.parse().unwrap_or(0));
        if self.tables.backlogs.del(topic) && may_delete.is_some() {
            self.tables.backlogs.put(topic, Backlog { may_delete });
            self.reset_timer(topic, now);
        }
    }
}
