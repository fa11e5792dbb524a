//! `topic`: durable publish and subscribe. Every reader has its own position; members of a group share the messages.
//!
//! ```text
//!   publish ──▶ ┌─────────┬──────────────────────────────────────────┐ ◀── next
//!               │ trimmed │ kept: age, bytes, count                  │
//!               └─────────┴──────────────────────────────────────────┘
//!                  deleted       ▲ read: from any offset, any number of times
//!                                │
//!   a group:       done          │ cursor          not reached yet
//!               ├────────────────┼─────────────────────────────────────
//!                 except these:  │
//!
//!                     fetch · claim              ack
//!     cursor ──┬──▶ leased ─────────────────────────────────▶ done
//!              │     ▲  │ nack · lease ended · session ended
//!              │     │  ├──────────▶ ready, or delayed ─ fetch ─▶ leased
//!              │     │  └─ last attempt ──▶ dead ─ retry ─▶ ready
//!              └──▶ blocked: an earlier message of its key is not done
//! ```
//!
//! A topic's state is a contiguous list of references: six bytes per message, offsets from 0 without a gap, trimmed only at the front.
//! Bodies stay in the log and are read from there when they are shown.
//! A topic that was deleted and created again has a new number. Cursors contain this number, so an old cursor is refused.
//!
//! A group has a cursor for each topic it reads, and a row for each message before the cursor that is not done; all other messages before the cursor are done.
//! Acknowledging out of order therefore costs nothing, and `topic_pending_max` bounds the number of rows ([`bound`]).
//! Messages of one key are delivered one at a time: while one is leased or waits for its retry, later ones of the key are blocked and other messages are delivered.
//! Keys are compared by 48 bits of a hash. Two keys with the same hash wait for each other; nothing else happens.
//! A dead letter unblocks its key, keeps the reason of every attempt, and keeps its message even after retention has deleted it from the topic.
//!
//! Members that find no message wait, ordered by ticket, and are served at the end of the request that brings one.
//! Messages leased to a session are returned in the entry in which the session ends.
//! The default limits wait for groups ([`backlog`]). Otherwise, a trimmed message is not delivered again, and counts as `missed` for each group that had not finished it.
//! The cost of a publish does not depend on the number of groups: groups over patterns look for new messages when they fetch ([`discover`]).
//!
//! Invariants:
//! - A group's rows are before its cursor and within the kept messages.
//! - At most one message of each key is not blocked.
//! - A member holds exactly the messages leased to it.
//! - Every lease and delay has a timer.
//! - When a request ends, no member waits for a message that its group could deliver.
//!
//! Not included: the meaning of a body; exactly-once delivery over a network (put the ack and its effect into one transaction); order between messages of different keys in a group; push to external addresses.
//!
//! Modules: `vocabulary`, `rows`, `names` (topics, patterns, cursors), `publish`, `discover` (which groups find new messages), `keep` (retention), `backlog` (what retention leaves to groups), `manage`, `read`, `group` (members and positions), `fetch`, `bound` (limit of unfinished messages), `hold` (commands of a message's holder), `suspects` (messages that go alone), `life` (state transitions of a message in a group), `ask`, `why`, `check`.

mod ask;
mod backlog;
mod blame;
mod bound;
mod check;
mod discover;
mod fetch;
mod group;
mod hold;
mod keep;
mod life;
mod manage;
mod names;
mod publish;
mod read;
mod rows;
mod suspects;
mod vocabulary;
mod why;

pub use names::is_pattern;
pub use vocabulary::*;

use crate::codec::Wire;
use crate::ids::{Fence, Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Machine, Out, Room, Unpark, Verdict, View};
use crate::machines::Breakers;
use crate::machines::{Matter, passed};
use crate::pauses::{Gap, Pauses};
use crate::reaction::Reaction;
use crate::record::{Field, Record};
use crate::refusal::{self, Refusal};
use crate::settings::Settings;
use crate::tables::{Cell, Map, Ordered, Sequences, Table, Timers};
use crate::{machine, tables};
use backlog::{Backlog, Defaults};
use rows::{DeadRow, GroupRow, HeldRow, Lost, Member, PastAttempt, Spot, Tally, TopicRow, Waiter};

tables! {
    /// The state of all topics and groups.
    pub(crate) struct Tables {
        /// Topics by name.
        names: Map<Box<str>, Serial>,
        /// Topics.
        topics: Table<TopicRow>,
        /// Messages of each topic.
        messages: Sequences,
        /// How many messages all topics keep.
        count: Cell<u64>,
        /// The newest message that retention deleted from each topic.
        lost: Table<Lost>,
        /// (topic, type): a number for each message type of a topic, from 1.
        types: Map<(Serial, Box<str>), u64>,
        /// Groups by name.
        group_names: Map<Box<str>, Serial>,
        /// Groups.
        groups: Table<GroupRow>,
        /// Counts of groups.
        tallies: Table<Tally>,
        /// Groups that read a pattern.
        wild: Ordered<Serial>,
        /// (group, topic): the first offset that the group has not reached. A group over a pattern has a row for each topic in which it found a message.
        cursors: Map<(Serial, Serial), u64>,
        /// (topic, group): the same, by topic.
        readers: Ordered<(Serial, Serial)>,
        /// Index of the request that published each topic's newest message.
        changed_at: Table<Index>,
        /// (request, topic): the same, in order.
        changes: Ordered<(Index, Serial)>,
        /// (request, topic): the request with which a topic last lost messages to retention.
        losses: Ordered<(Index, Serial)>,
        /// Up to which request each group over a pattern has looked at those two.
        seen: Table<Index>,
        /// (group, topic): topics in which a group may have messages to deliver.
        open: Ordered<(Serial, Serial)>,
        /// The topic that each group took from last, for round robin.
        turns: Table<Serial>,
        /// Messages that groups have reached but not finished.
        held: Table<HeldRow>,
        /// (group, topic, offset): the same.
        places: Map<(Serial, Serial, u64), Serial>,
        /// (topic, offset, group): the same, by topic.
        spots: Ordered<(Serial, u64, Serial)>,
        /// (group, topic, offset): messages that can be delivered again.
        ready: Ordered<(Serial, Serial, u64)>,
        /// (group, topic, key, offset): unfinished messages that have a key.
        keyed: Ordered<(Serial, Serial, u64, u64)>,
        /// (agent, session, row): leased messages by holder; session 0 means no session.
        leased: Ordered<(Serial, Serial, Serial)>,
        /// End of leases and delays, by row; next retention check, by topic.
        timers: Timers,
        /// (row, fence): unsuccessful attempts.
        past_attempts: Map<(Serial, Fence), PastAttempt>,
        /// Dead letters, by the number of their former row.
        dead: Table<DeadRow>,
        /// (group, topic, offset): the same.
        dead_places: Map<(Serial, Serial, u64), Serial>,
        /// (group, death, row): the same, in the order of their death.
        dead_of: Ordered<(Serial, Serial, Serial)>,
        /// (index, ordinal, row): payloads that dead letters refer to.
        dead_spots: Ordered<(Index, u32, Serial)>,
        /// (group, agent, session): members.
        members: Map<(Serial, Serial, Serial), Member>,
        /// (agent, session, group): the same, by agent.
        memberships: Ordered<(Serial, Serial, Serial)>,
        /// (group, last activity, agent): members without a session.
        quiet: Ordered<(Serial, Millis, Serial)>,
        /// Names of agents that are members of a group.
        agents: Table<Box<str>>,
        /// Waiting members, by ticket.
        waiters: Table<Waiter>,
        /// (group, ticket): their order.
        lines: Ordered<(Serial, u64)>,
        /// (topic, group): groups over one topic in which a member waits.
        awaited: Ordered<(Serial, Serial)>,
        /// Groups over patterns in which a member waits.
        awaiting: Ordered<Serial>,
        /// Groups whose waiting members may be served: handled when the request ends.
        touched: Ordered<Serial>,
    } later {
        /// Times in which no node was running: messages do not age then.
        pauses: Cell<Pauses>,
        /// Number of blocked messages by group. Counted from the first fetch under rules that let messages of other keys pass.
        blocked: Table<u64>,
    } later {
        /// Workers whose last attempt has failed.
        breakers: Breakers,
        /// Groups whose last grant was a retry.
        retried_last: Ordered<Serial>,
    } later {
        /// (group, row): messages whose last attempt has ended with a lost lease.
        suspects: Ordered<(Serial, Serial)>,
        /// The limits that each topic took from the settings.
        defaults: Table<Defaults>,
        /// Topics whose backlog a person was asked about.
        backlogs: Table<Backlog>,
    }
}

machine!(Topics = 6 "topic", has in names, has_group in group_names);

impl Hooks for Topics {
    fn settle(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        self.offer(moment.time, settings, out);
    }

    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        let now = moment.time;
        while let Some(what) = passed(&self.tables.timers, now, *budget) {
            *budget -= 1;
            match self.tables.held.get(what).map(|held| held.state) {
                Some(State::Leased) => self.expire(what, "lease", now, settings, out),
                Some(_) => self.make_ready(what),
                None => {
                    self.keep_bounds(what, moment, settings, out);
                    self.keep_age(what, moment, out);
                    self.reset_timer(what, now);
                }
            }
        }
    }

    fn due(&self) -> Option<Millis> {
        self.tables.timers.due()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        if let Some(waiter) = self.leave_line(ticket)
            && why != Unpark::Withdrawn
        {
            out.answer(ticket, &self.fetched(waiter.group, Vec::new()));
        }
    }

    fn give_back(&mut self, agent: Serial, ticket: Index, moment: Timestamp, out: &mut Out) {
        let granted = |row: &Serial| self.tables.held.get(*row).is_some_and(|held| held.ticket == ticket);
        let rows: Vec<Serial> = self.leases_of(agent).filter(granted).collect();
        rows.into_iter().for_each(|row| self.put_back(row, moment.time, out));
    }

    fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
        match *reaction {
            Reaction::SessionEnded { agent, session, .. } => {
                self.session_ended(agent, session, moment.time, settings, out);
            }
            Reaction::Recalled { agent } => {
                let rows: Vec<Serial> = self.leases_of(agent).collect();
                rows.into_iter().for_each(|row| self.put_back(row, moment.time, out));
            }
            Reaction::Decided { matter: Matter::Backlog, ref subject, yes, .. } => {
                self.answered(subject, Some(yes), moment.time);
            }
            Reaction::Unasked { matter: Matter::Backlog, ref subject } => {
                self.answered(subject, None, moment.time)
            }
            _ => {}
        }
    }

    // Leases that had ended before the pause but were not processed stay ended. Messages do not age during a pause.
    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let Gap { was, now, away } = *gap;
        if away > 0 {
            self.tables.pauses.set(settings.pauses.clone());
        }
        let grace = settings.grace_ms;
        let near = self.tables.timers.before(now.plus(grace)).filter(|(at, _)| *at > was);
        let near: Vec<Serial> = near.map(|(_, row)| row).collect();
        for row in near {
            if self.tables.held.get(row).is_some_and(|held| held.state == State::Leased)
                && let Some(held) = self.tables.held.edit(row)
            {
                held.until = held.until.max(now.plus(held.lease_ms.min(grace)));
                self.tables.timers.set(row, held.until);
            }
        }
    }

    fn recall(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
        let message = match command {
            Command::Publish(publish) => Some(publish.message()),
            Command::PublishAll(publish) => {
                publish.messages.iter().find(|message| message.body.ordinal == ordinal).cloned()
            }
            _ => None,
        };
        let message = message.filter(|message| message.body.ordinal == ordinal)?;
        record.clear();
        message.put(record);
        Some(Message::FIELDS)
    }

    fn keeps(&self, index: Index, command: &Command<'_>, ordinal: u32) -> bool {
        let topic = self.tables.names.get(command.name(self));
        topic.is_some_and(|topic| self.tables.messages.find(*topic, index, ordinal).is_some())
            || self.refers_dead(index, ordinal)
    }

    fn oldest(&self) -> Option<Index> {
        let dead = self.tables.dead_spots.iter().next().map(|(index, ..)| index);
        [self.tables.messages.oldest(), dead].into_iter().flatten().min()
    }

    fn referred(&self) -> u64 {
        self.tables.messages.total()
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_topics();
        self.check_groups();
        self.check_rows();
    }
}

impl Topics {
    /// The fences of the messages that an agent holds.
    pub(crate) fn fences_of(&self, agent: Serial) -> impl Iterator<Item = Fence> {
        self.tables.leased.under(agent).filter_map(|(.., row)| Some(self.tables.held.get(row)?.fence))
    }

    /// The name of a topic.
    fn topic_name(&self, topic: Serial) -> &str {
        self.tables.topics.get(topic).map_or("", |row| &row.name)
    }

    /// The topic with this name.
    fn topic(&self, name: &str) -> Result<Serial, Refusal> {
        self.tables.names.get(name).copied().ok_or_else(|| {
            refusal::not_found(format!(
                "there is no topic `{name}`; publish a message to create it, or list topics with `synod topic list`"
            ))
        })
    }

    /// The group with this name.
    fn group(&self, name: &str) -> Result<Serial, Refusal> {
        self.tables.group_names.get(name).copied().ok_or_else(|| {
            refusal::not_found(format!(
                "there is no group `{name}`; create it with `synod topic join {name} TOPIC`, or list groups with `synod topic groups`"
            ))
        })
    }

    fn group_row(&self, group: Serial) -> Option<&GroupRow> {
        self.tables.groups.get(group)
    }

    fn tally(&mut self, group: Serial, change: impl FnOnce(&mut Tally)) {
        if let Some(tally) = self.tables.tallies.edit(group) {
            change(tally);
        }
    }

    fn counts(&self, group: Serial) -> Tally {
        self.tables.tallies.get(group).copied().unwrap_or_default()
    }

    /// The common prefix of all topics that a group reads; empty when the group does not exist.
    fn read_by(&self, group: &str) -> &str {
        let group = self.tables.group_names.get(group).and_then(|group| self.group_row(*group));
        group.map_or("", |group| within(&group.reads))
    }

    /// The name of an agent that is a member of a group.
    fn agent_name(&self, agent: Serial) -> &str {
        self.tables.agents.get(agent).map_or("", |name| name)
    }

    /// Whether a dead letter refers to this payload.
    fn refers_dead(&self, index: Index, ordinal: u32) -> bool {
        self.tables.dead_spots.under((index, ordinal)).next().is_some()
    }

    /// Rows of the messages leased to an agent, in all its sessions.
    fn leases_of(&self, agent: Serial) -> impl Iterator<Item = Serial> + '_ {
        self.tables.leased.under(agent).map(|(_, _, row)| row)
    }
}

/// The name that rights to a topic or a pattern are checked against.
fn within(pattern: &str) -> &str {
    match names::literal(pattern) {
        "" => crate::machines::EVERY,
        literal => literal,
    }
}
