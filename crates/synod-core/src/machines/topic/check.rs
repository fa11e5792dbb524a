//! Asserts every invariant. For tests.

use super::*;
use std::collections::BTreeMap;

impl Topics {
    pub(super) fn check_topics(&self) {
        let tables = &self.tables;
        assert_eq!(tables.names.len(), tables.topics.len(), "one name for each topic");
        assert_eq!(tables.messages.sequences().count(), tables.topics.len(), "one sequence for each topic");
        let mut kept = 0;
        for (name, &topic) in tables.names.iter() {
            let row = tables.topics.get(topic).expect("a named topic exists");
            assert_eq!(row.name, *name, "a topic has the name that it is listed under");
            let range = tables.messages.range(topic);
            kept += range.end - range.start;
            let older = tables.lost.get(topic).map(|lost| lost.spot);
            let first = tables.messages.get(topic, range.start);
            if let (Some(older), Some(first)) = (older, first) {
                let first = Spot { index: first.index, ordinal: first.ordinal };
                assert!(older < first, "deleted messages are before the kept ones");
            }
            let ages = row.max_age_ms > 0 && range.start < range.end;
            assert!(!ages || tables.timers.get(topic).is_some(), "a topic with an age limit has a timer");
        }
        assert_eq!(kept, *tables.count.get(), "kept messages are counted");
        assert_eq!(
            tables.changed_at.len(),
            tables.changes.len(),
            "each topic's newest message is listed once"
        );
        assert!(tables.changed_at.iter().all(|(topic, at)| tables.changes.has((*at, topic))));
        assert_eq!(tables.lost.len(), tables.losses.len(), "losses are listed once");
        assert!(tables.lost.iter().all(|(topic, lost)| tables.losses.has((lost.at, topic))));
        for ((topic, _), number) in tables.types.iter() {
            assert!(tables.topics.get(*topic).is_some() && *number > 0, "a type belongs to a topic");
        }
    }

    pub(super) fn check_groups(&self) {
        let tables = &self.tables;
        assert_eq!(tables.group_names.len(), tables.groups.len(), "one name for each group");
        assert_eq!(tables.tallies.len(), tables.groups.len(), "counts for each group");
        assert_eq!(tables.cursors.len(), tables.readers.len(), "groups and topics are listed both ways");
        assert_eq!(tables.members.len(), tables.memberships.len(), "members and groups are listed both ways");
        assert!(tables.touched.is_empty(), "every touched group was served");
        assert_eq!(tables.lines.len(), tables.waiters.len(), "each waiting request is listed once");
        for (group, row) in tables.groups.iter() {
            assert_eq!(tables.group_names.get(&*row.name), Some(&group));
            assert_eq!(tables.wild.has(group), row.wild, "groups over patterns are listed");
            assert!(
                row.wild || self.pairs_of(group).count() == 1,
                "a group over one topic has a cursor in it"
            );
            for (topic, cursor) in self.pairs_of(group) {
                assert!(self.reads(group, topic), "a group has cursors only in topics that it reads");
                assert!(tables.readers.has((topic, group)));
                let range = tables.messages.range(topic);
                assert!(cursor <= range.end, "a cursor is within the published messages");
                let ready = tables.ready.first_under((group, topic)).is_some();
                // A fetch visits the request that it has seen last once more, because that may have published again.
                let seen = tables.seen.get(group) > tables.changed_at.get(topic);
                assert!(
                    tables.open.has((group, topic)) || !ready && (cursor >= range.end || !row.wild || !seen),
                    "a topic with messages to deliver is listed, or will be found"
                );
            }
            let stands = self.line(group).next().is_some();
            let topic = tables.names.get(&*row.reads).copied().unwrap_or_default();
            let awaits =
                if row.wild { tables.awaiting.has(group) } else { tables.awaited.has((topic, group)) };
            assert_eq!(stands, awaits, "a publish finds the groups with waiting members");
            let counts = self.counts(group);
            assert_eq!(
                self.rows_of(group, None).count() as u64,
                counts.held,
                "unfinished messages are counted"
            );
            assert_eq!(self.dead_of(group).count() as u64, counts.dead, "dead letters are counted");
            assert_eq!(tables.members.under(group).count() as u64, counts.members, "members are counted");
        }
        for (group, ticket) in tables.lines.iter() {
            let waiter = tables.waiters.get(Serial(ticket)).expect("a listed ticket has a waiting request");
            assert_eq!(waiter.group, group);
            let member = tables.members.get(&(group, waiter.agent, waiter.reader));
            assert!(member.is_some(), "a waiting request is from a member");
        }
        for (group, topic) in tables.open.iter() {
            assert!(
                tables.cursors.get(&(group, topic)).is_some(),
                "a group delivers only from topics that it has reached"
            );
        }
        let quiet = tables.members.iter().filter(|((_, _, reader), _)| reader.0 == 0);
        let mut quiet: Vec<_> = quiet.map(|((group, agent, _), row)| (*group, row.heard, *agent)).collect();
        quiet.sort_unstable();
        assert!(tables.quiet.iter().eq(quiet), "members without a session are listed");
        for ((group, agent, reader), member) in tables.members.iter() {
            let waits = self.line(*group).filter_map(|ticket| tables.waiters.get(Serial(ticket)));
            let waits = waits.filter(|waiter| (waiter.agent, waiter.reader) == (*agent, *reader)).count();
            assert_eq!(member.waits, waits as u64, "the waiting requests of a member are counted");
            let holds = self.held_by(group::MemberId { agent: *agent, reader: *reader }, *group).len() as u64;
            assert_eq!(member.holds, holds, "a member holds what is leased to it");
            assert!(tables.agents.get(*agent).is_some(), "a member has a name");
            assert!(tables.memberships.has((*agent, *reader, *group)));
        }
    }

    pub(super) fn check_rows(&self) {
        let tables = &self.tables;
        assert_eq!(tables.places.len(), tables.held.len(), "each unfinished message has one place");
        assert_eq!(tables.places.len(), tables.spots.len(), "and is found by its topic");
        let mut active = BTreeMap::new();
        let (mut leased, mut ready, mut keyed) = (0, 0, 0);
        for (row, held) in tables.held.iter() {
            let HeldRow { group, topic, offset, key, state, .. } = *held;
            assert_eq!(tables.places.get(&(group, topic, offset)), Some(&row));
            assert!(tables.spots.has((topic, offset, group)));
            let cursor = tables
                .cursors
                .get(&(group, topic))
                .expect("an unfinished message is in a topic of its group");
            assert!(offset < *cursor, "an unfinished message is before the cursor");
            assert!(tables.messages.range(topic).contains(&offset), "and within what is kept");
            leased += (state == State::Leased) as usize;
            ready += (state == State::Ready) as usize;
            keyed += (key != 0) as usize;
            assert_eq!(tables.ready.has((group, topic, offset)), state == State::Ready);
            assert_eq!(tables.leased.has((held.agent, held.reader, row)), state == State::Leased);
            let timed = matches!(state, State::Leased | State::Delayed);
            assert_eq!(
                tables.timers.get(row),
                timed.then_some(held.until),
                "each lease and delay has a timer"
            );
            assert_ne!(state, State::Dead);
            if key != 0 {
                assert!(tables.keyed.has((group, topic, key, offset)));
                *active.entry((group, topic, key)).or_insert(0) += (state != State::Blocked) as u32;
            } else {
                assert_ne!(state, State::Blocked, "a message without a key is never blocked");
            }
        }
        assert!(active.values().all(|count| *count == 1), "one message of each key is not blocked");
        assert_eq!((leased, ready, keyed), (tables.leased.len(), tables.ready.len(), tables.keyed.len()));
        for listed in [tables.dead_places.len(), tables.dead_of.len(), tables.dead_spots.len()] {
            assert_eq!(listed, tables.dead.len(), "each dead letter is listed once");
        }
        for (group, passed) in tables.blocked.iter() {
            let blocked = self.rows_of(group, None).filter(|(_, held)| held.state == State::Blocked);
            assert_eq!(blocked.count() as u64, *passed, "blocked messages are counted");
        }
        for ((row, _), _) in tables.past_attempts.iter() {
            assert!(
                tables.held.has(*row) || tables.dead.has(*row),
                "an attempt belongs to an existing message"
            );
        }
    }
}
