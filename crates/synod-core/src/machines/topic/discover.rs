//! How a group over a pattern finds topics with new messages: it looks for them when it fetches.
//!
//! ```text
//!   topics by the index of their newest message:
//!
//!     a.1   a.7   b.2  │  a.3   b.9   a.1′
//!                      ▲
//!               seen up to here            then: which of these match, and what is the group's cursor in them?
//! ```
//!
//! The cost of a publish does not depend on the number of groups: it moves its topic to the end of this list, and touches only groups in which a member waits for the topic.
//! A group over a pattern gets a row for a topic with the first fetch that finds a message in it. Until then its position there is where the group started.
//! A topic that was created after the group is read from its first message, wherever the group started.
//!
//! Messages deleted by retention are counted as missed when the group looks again.
//! An exception are topics that are older than the group and that it never reached: it is no longer known how many of the deleted messages came after the group's start, so none is counted.

use super::names::fits;
use super::*;
use crate::list::distinct;

/// How many topics of a group over a pattern a command visits to calculate the lag for its reply.
pub(super) const LAG_TOPICS_MAX: usize = 1_000;

impl Topics {
    /// A topic has a new message: groups with waiting members are served.
    pub(super) fn published_to(&mut self, topic: Serial, moment: Timestamp) {
        self.mark_changed(topic, moment);
        let mut groups: Vec<Serial> = self.tables.awaited.under(topic).map(|(_, group)| group).collect();
        groups.extend(self.tables.awaiting.iter().filter(|group| self.reads(*group, topic)));
        for group in groups {
            self.tables.touched.put(group);
        }
    }

    /// Makes groups over patterns look at a topic again with their next fetch.
    pub(super) fn mark_changed(&mut self, topic: Serial, moment: Timestamp) {
        if let Some(&before) = self.tables.changed_at.get(topic) {
            self.tables.changes.del((before, topic));
        }
        self.tables.changed_at.put(topic, moment.index);
        self.tables.changes.put((moment.index, topic));
    }

    /// Whether a group reads a topic.
    pub(super) fn reads(&self, group: Serial, topic: Serial) -> bool {
        self.group_row(group).is_some_and(|row| fits(&row.reads, self.topic_name(topic)))
    }

    /// Whether a topic was created after the group got its start position.
    fn is_newer(&self, group: Serial, topic: Serial) -> bool {
        self.group_row(group).is_some_and(|row| topic > row.born)
    }

    /// The first kept offset of a topic that a group has not reached.
    pub(super) fn cursor(&self, group: Serial, topic: Serial, now: Millis) -> u64 {
        let range = self.tables.messages.range(topic);
        match self.tables.cursors.get(&(group, topic)) {
            Some(&cursor) => cursor.max(range.start),
            None if self.is_newer(group, topic) => range.start,
            None => self.began(group, topic).max(self.first(topic, now)),
        }
    }

    /// Where a group started in a topic that is older than the group.
    fn began(&self, group: Serial, topic: Serial) -> u64 {
        let Some(row) = self.group_row(group) else { return 0 };
        if row.began == Spot::default() {
            return 0;
        }
        let end = self.tables.messages.at(topic, row.began.index, row.began.ordinal);
        row.from.map_or(end, |time| self.tables.messages.since(topic, time).min(end))
    }

    /// The position after all published messages.
    pub(super) fn end_of_all(&self, moment: Timestamp) -> Spot {
        let index = moment.index;
        let now = self.tables.changes.range((index, Serial(0))..);
        let last = now.filter_map(|(_, topic)| self.tables.messages.last(topic));
        let last = last.filter(|item| item.index == index).map(|item| item.ordinal).max();
        Spot { index, ordinal: last.map_or(0, |last| last.saturating_add(1)) }
    }

    /// Updates a group before it takes messages: counts missed ones, and finds topics with new ones.
    pub(super) fn discover(&mut self, group: Serial, now: Millis, settings: &Settings) {
        let Some(row) = self.group_row(group).cloned() else { return };
        if !row.wild {
            if let Some(&topic) = self.tables.names.get(&*row.reads) {
                self.miss(group, topic, self.tables.messages.range(topic).start);
                self.note_open(group, topic);
            }
            return;
        }
        self.count_missed(group);
        let seen = self.tables.seen.get(group).copied().unwrap_or_default();
        let news: Vec<(Index, Serial)> = self.tables.changes.range((seen, Serial(0))..).collect();
        for (at, topic) in news {
            if !fits(&row.reads, self.topic_name(topic)) {
                continue;
            }
            let known = self.tables.cursors.get(&(group, topic)).is_some();
            let cursor = self.cursor(group, topic, now);
            let range = self.tables.messages.range(topic);
            if !known && !self.is_newer(group, topic) && cursor >= range.end {
                continue;
            }
            if !known {
                if self.tables.wild_pairs() >= settings.topic_pairs_max {
                    // The next fetch continues here.
                    self.tables.seen.put(group, Index(at.0.saturating_sub(1)));
                    return;
                }
                if self.is_newer(group, topic) {
                    self.tally(group, |tally| tally.missed += range.start);
                }
                self.let_read(group, topic, cursor);
            }
            if cursor < range.end {
                self.tables.open.put((group, topic));
            }
        }
        // The newest request is visited again: it may publish more messages.
        let newest = self.tables.changes.iter().next_back().map(|(at, _)| at);
        if let Some(newest) = newest.filter(|newest| *newest != seen) {
            self.tables.seen.put(group, newest);
        }
    }

    /// Counts messages that a group over a pattern has missed since it last looked, in topics it has reached.
    fn count_missed(&mut self, group: Serial) {
        for topic in self.lost_since(group) {
            if self.tables.cursors.get(&(group, topic)).is_some() {
                self.miss(group, topic, self.tables.messages.range(topic).start);
            }
        }
    }

    /// Topics of a group that have lost messages since it last looked.
    fn lost_since(&self, group: Serial) -> Vec<Serial> {
        let seen = self.tables.seen.get(group).copied().unwrap_or_default();
        let lost = self.tables.losses.range((seen, Serial(0))..).map(|(_, topic)| topic);
        lost.filter(|topic| self.reads(group, *topic)).collect()
    }

    /// Number of messages that retention deleted before the group finished them, including those it has not noticed yet.
    pub(super) fn missed(&self, group: Serial) -> u64 {
        let missed = self.counts(group).missed;
        let Some(row) = self.group_row(group) else { return missed };
        let topics = match row.wild {
            true => self.lost_since(group),
            false => self.tables.names.get(&*row.reads).into_iter().copied().collect(),
        };
        missed + topics.into_iter().map(|topic| self.missed_in(group, topic)).sum::<u64>()
    }

    fn missed_in(&self, group: Serial, topic: Serial) -> u64 {
        let first = self.tables.messages.range(topic).start;
        match self.tables.cursors.get(&(group, topic)) {
            Some(cursor) => first.saturating_sub(*cursor),
            None if self.is_newer(group, topic) => first,
            None => 0,
        }
    }

    /// Counts missed messages before a group over a pattern moves.
    pub(super) fn settle_missed(&mut self, group: Serial) {
        let missed = self.missed(group);
        self.count_missed(group);
        self.tally(group, |tally| tally.missed = missed);
    }

    /// The topics that a group has reached, in order of creation, and its cursor in each.
    pub(super) fn pairs_of(&self, group: Serial) -> impl Iterator<Item = (Serial, u64)> + '_ {
        self.tables.cursors.under(group).map(|((_, topic), cursor)| (*topic, *cursor))
    }

    /// The topics that a group reads, by name; at most `most`.
    pub(super) fn topics_of(&self, group: Serial, most: usize) -> impl Iterator<Item = Serial> + '_ {
        let reads = self.group_row(group).map_or("", |row| &*row.reads);
        self.topics_like(reads).take(most).map(|(_, topic)| topic)
    }

    /// The groups that read a topic, in order of creation.
    pub(super) fn groups_on(&self, topic: Serial) -> Vec<Serial> {
        let rows = self.tables.readers.under(topic).map(|(_, group)| group);
        let wild = self.tables.wild.iter().filter(|group| self.reads(*group, topic));
        distinct(rows.chain(wild).collect())
    }

    /// Number of unfinished messages of a group, in at most `most` of its topics.
    pub(super) fn lag(&self, group: Serial, now: Millis, most: usize) -> u64 {
        let ahead = self.topics_of(group, most).map(|topic| {
            self.tables.messages.range(topic).end.saturating_sub(self.cursor(group, topic, now))
        });
        ahead.sum::<u64>() + self.counts(group).held
    }
}

impl Tables {
    /// Number of (group, topic) pairs of groups over patterns.
    pub(super) fn wild_pairs(&self) -> u64 {
        (self.cursors.len() - (self.groups.len() - self.wild.len())) as u64
    }
}
