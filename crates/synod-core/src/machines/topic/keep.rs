//! Retention: deletes messages that exceed the limits, from the front of a topic.
//!
//! Bytes and count are checked at the end of every publish; age is checked by a timer for each topic, and wherever it matters.
//! Deadlines are rounded up, so that one check deletes many messages. One check deletes a bounded number, and the next follows at once.

use super::*;

/// Maximum number of messages that one check deletes.
const TRIMMED_MAX: u64 = 10_000;

/// Deadlines are rounded up to this fraction of the age, but by no more than this.
const AGE_PARTS: u64 = 100;
const ROUNDED_MAX: u64 = 60_000;

/// How long a topic waits before it looks again whether its groups have caught up, at most.
const RECHECK_MS: u64 = 60 * 60_000;

impl Topics {
    /// Deletes messages that exceed the limits of bytes or count.
    pub(super) fn keep_bounds(
        &mut self,
        topic: Serial,
        moment: Timestamp,
        settings: &Settings,
        out: &mut Out,
    ) {
        let Some(row) = self.tables.topics.get(topic) else { return };
        let (max_bytes, max_count) = (row.max_bytes, row.max_count);
        let is_nearly_full = self.is_nearly_full(topic);
        let range = self.tables.messages.range(topic);
        if max_count > 0 && range.end - range.start > max_count {
            self.trim(topic, range.end - max_count, Trim::Count, moment, out);
        }
        let over = self.tables.messages.bytes(topic).saturating_sub(max_bytes);
        if max_bytes > 0 && over > 0 {
            let first = self.tables.messages.range(topic).start;
            let mut gone = 0;
            let enough = |(_, item): &(u64, crate::tables::Item)| {
                let more = gone < over;
                gone += item.len as u64;
                more
            };
            let items = self.tables.messages.iter(topic, first).take(TRIMMED_MAX as usize);
            let count = items.take_while(enough).count() as u64;
            self.trim(topic, first + count, Trim::Bytes, moment, out);
        }
        if settings.rules().keeps_unread() {
            self.watch_backlog(topic, is_nearly_full, moment.time, out);
        }
        if self.must_trim(topic, moment.time) {
            // The rest is deleted with the next entries.
            self.tables.timers.set(topic, moment.time);
        }
    }

    /// The limits of bytes and count that a topic exceeds.
    pub(super) fn exceeded(&self, topic: Serial) -> impl Iterator<Item = Trim> + use<> {
        let (max_bytes, max_count) =
            self.tables.topics.get(topic).map_or((0, 0), |row| (row.max_bytes, row.max_count));
        let range = self.tables.messages.range(topic);
        let count = (max_count > 0 && range.end - range.start > max_count).then_some(Trim::Count);
        let bytes = (max_bytes > 0 && self.tables.messages.bytes(topic) > max_bytes).then_some(Trim::Bytes);
        count.into_iter().chain(bytes)
    }

    /// Whether a limit of bytes or count has more to delete.
    fn must_trim(&self, topic: Serial, now: Millis) -> bool {
        self.exceeded(topic).any(|limit| !self.is_held_up(topic, limit, now))
    }

    /// The first offset of a topic that can be read. Under an age that waits for groups, that is all that is stored.
    pub(super) fn first(&self, topic: Serial, now: Millis) -> u64 {
        match self.spares(topic, Trim::Age) {
            true => self.tables.messages.range(topic).start,
            false => self.first_young(topic, now),
        }
    }

    /// The first offset of a topic that is not too old.
    fn first_young(&self, topic: Serial, now: Millis) -> u64 {
        let age = self.tables.topics.get(topic).map_or(0, |row| row.max_age_ms);
        let range = self.tables.messages.range(topic);
        match self.tables.messages.get(topic, range.start) {
            Some(oldest) if age > 0 && self.old_at(oldest.time, age) <= now => {
                let aged = self.tables.pauses.get().aged(now, age);
                self.tables.messages.since(topic, Millis(aged.0 + 1))
            }
            _ => range.start,
        }
    }

    /// When a message from this time reaches this age.
    fn old_at(&self, time: Millis, age: u64) -> Millis {
        self.tables.pauses.get().due(time, age)
    }

    /// Deletes messages that are too old.
    pub(super) fn keep_age(&mut self, topic: Serial, moment: Timestamp, out: &mut Out) {
        let first = self.first_young(topic, moment.time);
        self.trim(topic, first, Trim::Age, moment, out);
    }

    /// Deletes the messages before an offset, up to the limit of one check. Groups that had not finished them have missed them.
    fn trim(&mut self, topic: Serial, before: u64, why: Trim, moment: Timestamp, out: &mut Out) {
        let first = self.tables.messages.range(topic).start;
        let before = before.min(first + TRIMMED_MAX).min(self.spared_from(topic, why, moment.time));
        if before <= first {
            return;
        }
        if let Some(last) = self.tables.messages.get(topic, before - 1) {
            let spot = Spot { index: last.index, ordinal: last.ordinal };
            if let Some(before) = self.tables.lost.get(topic) {
                self.tables.losses.del((before.at, topic));
            }
            self.tables.lost.put(topic, Lost { spot, at: moment.index });
            self.tables.losses.put((moment.index, topic));
        }
        let messages = self.tables.messages.trim(topic, before);
        self.tables.count.set(self.tables.count.get() - messages);
        out.event(&TopicTrimmed { topic: self.topic_name(topic), first: before, messages, why });
        // Groups that had reached these messages lose the unfinished ones now; other groups notice when they fetch.
        while let Some((_, offset, group)) =
            self.tables.spots.first((topic, 0, Serial(0)), (topic, before - 1, Serial(u64::MAX)))
            && let Some(&row) = self.tables.places.get(&(group, topic, offset))
        {
            self.forget_row(row);
            self.tally(group, |tally| tally.missed += 1);
        }
    }

    /// Removes unfinished messages before an offset from a group, and counts them as missed.
    pub(super) fn miss(&mut self, group: Serial, topic: Serial, before: u64) {
        let mut missed = 0;
        loop {
            let mut first = self.tables.places.range((group, topic, 0)..(group, topic, before));
            let Some(row) = first.next().map(|(_, row)| *row) else { break };
            drop(first);
            self.forget_row(row);
            missed += 1;
        }
        if let Some(&cursor) = self.tables.cursors.get(&(group, topic))
            && cursor < before
        {
            self.tables.cursors.put((group, topic), before);
            missed += before - cursor;
        }
        if missed > 0 {
            self.tally(group, |tally| tally.missed += missed);
        }
    }

    /// Sets the timer of a topic that will have messages to delete, unless it is set early enough.
    pub(super) fn arm_timer(&mut self, topic: Serial, now: Millis) {
        let set = self.tables.timers.get(topic);
        // The timer of a question may be later than the age of a new message.
        if set.is_none() || self.is_asked(topic) {
            self.tables.timers.set_or_del(topic, set.into_iter().chain(self.next_check(topic, now)).min());
        }
    }

    /// Sets a topic's timer to its next check.
    pub(super) fn reset_timer(&mut self, topic: Serial, now: Millis) {
        self.tables.timers.set_or_del(topic, self.next_check(topic, now));
    }

    fn next_check(&self, topic: Serial, now: Millis) -> Option<Millis> {
        if self.must_trim(topic, now) {
            return Some(now);
        }
        let age = self.tables.topics.get(topic).map_or(0, |row| row.max_age_ms);
        let start = self.tables.messages.range(topic).start;
        let oldest = self.tables.messages.get(topic, start);
        let due = oldest.filter(|_| age > 0).map(|oldest| {
            let step = (age / AGE_PARTS).clamp(1, ROUNDED_MAX);
            match Millis(self.old_at(oldest.time, age).0.div_ceil(step) * step) {
                due if due <= now && self.is_held_up(topic, Trim::Age, now) => {
                    now.plus(age.clamp(1_000, RECHECK_MS))
                }
                due => due,
            }
        });
        due.into_iter().chain(self.is_asked(topic).then(|| now.plus(RECHECK_MS))).min()
    }
}
