//! Delivering messages to members, and waiting for messages.

use super::group::MemberId;
use super::publish::key_of;
use super::*;
use crate::machine::Done;
use crate::tables::Item;

/// The member and the terms of its leases: the same for a fetch that is served at once and for one that waited.
#[derive(Clone, Copy)]
pub(super) struct Taker {
    pub who: MemberId,
    pub ticket: Index,
    pub lease_ms: u64,
    pub now: Millis,
}

/// A fetch takes no further message after this many bytes.
const FETCH_BYTES: u64 = crate::machine::ANSWER_BYTES;

impl Topics {
    pub(super) fn fetch(&mut self, cx: &Context<'_>, fetch: &Fetch<'_>, out: &mut Out) -> Verdict {
        let wait_ms = fetch.wait_ms.unwrap_or(0);
        if wait_ms > 0 && !cx.may_wait {
            return Err(refusal::unsupported(
                "a fetch cannot wait inside a transaction; leave `wait_ms` out",
            ));
        }
        let group = self.group(fetch.group)?;
        let who = self.enter(cx, group, out)?;
        let max = fetch.max.unwrap_or(1).min(self.free_leases(group, who, cx.settings)?);
        let max = max.min(self.allowance(group, who.agent, cx.now())?);
        let lease_ms = fetch.lease_ms.unwrap_or(cx.settings.lease_ms);
        let taker = Taker { who, ticket: cx.moment.index, lease_ms, now: cx.now() };
        let messages = self.take(group, max as usize, taker, cx.settings, out);
        if !messages.is_empty() {
            return out.reply(&self.fetched(group, messages));
        }
        if wait_ms == 0 {
            self.check_open(group, cx.settings)?;
            return out.reply(&self.fetched(group, messages));
        }
        if self.tables.waiters.len() as u64 >= cx.settings.parked_max {
            return Err(refusal::exhausted(format!(
                "the limit of {} waiting fetches is reached; fetch without `wait_ms`",
                cx.settings.parked_max
            )));
        }
        let MemberId { agent, reader } = who;
        self.tables.waiters.put(Serial(cx.ticket.0), Waiter { group, agent, reader, max, lease_ms });
        self.tables.lines.put((group, cx.ticket.0));
        self.line_changed(group, who, 1);
        Ok(Done::Parked(cx.now().plus(wait_ms)))
    }

    /// Refuses if messages exist but the group has too many unfinished ones.
    fn check_open(&self, group: Serial, settings: &Settings) -> Result<(), Refusal> {
        let Some(why) = self.why_full(group, settings) else { return self.check_pairs(group, settings) };
        let mut open = self.tables.open.under(group);
        let more = |(_, topic): (Serial, Serial)| {
            let cursor = self.tables.cursors.get(&(group, topic)).copied().unwrap_or(0);
            cursor < self.tables.messages.range(topic).end
        };
        if open.any(more) {
            return Err(refusal::exhausted(why));
        }
        Ok(())
    }

    /// Refuses if there may be messages in topics that the group cannot start to read because of a limit.
    fn check_pairs(&self, group: Serial, settings: &Settings) -> Result<(), Refusal> {
        let newest = self.tables.changes.iter().next_back().map(|(at, _)| at);
        let wild = self.group_row(group).is_some_and(|row| row.wild);
        let pairs = self.tables.wild_pairs();
        if wild && pairs >= settings.topic_pairs_max && self.tables.seen.get(group).copied() != newest {
            return Err(refusal::exhausted(format!(
                "groups over patterns read {pairs} topics (counted per group), which is the limit; delete groups or topics, or raise it with `synod space set topic_pairs_max`"
            )));
        }
        Ok(())
    }

    pub(super) fn fetched(&self, group: Serial, messages: Vec<Delivered>) -> Fetched {
        Fetched { messages, missed: Some(self.missed(group)).filter(|missed| *missed > 0) }
    }

    /// How many more messages a member may hold.
    pub(super) fn free_leases(
        &self,
        group: Serial,
        who: MemberId,
        settings: &Settings,
    ) -> Result<u32, Refusal> {
        let member = self.tables.members.get(&(group, who.agent, who.reader));
        let holds = member.map_or(0, |member| member.holds);
        match settings.leases_max.saturating_sub(holds) {
            0 => Err(refusal::exhausted(format!(
                "you hold {holds} messages of the group, which is the limit; acknowledge some before you fetch more"
            ))),
            free => Ok(free.min(u32::MAX as u64) as u32),
        }
    }

    /// Takes up to `max` messages, round robin over the topics: the one that the group took from last comes last.
    pub(super) fn take(
        &mut self,
        group: Serial,
        max: usize,
        taker: Taker,
        settings: &Settings,
        out: &mut Out,
    ) -> Vec<Delivered> {
        self.discover(group, taker.now, settings);
        self.start_counting_blocked(group, settings);
        if self.must_drain(group, taker.who) {
            return Vec::new();
        }
        if let Some(suspect) = self.take_suspect(group, taker, out) {
            return vec![suspect];
        }
        let (mut taken, mut bytes) = (Vec::new(), 0);
        let turn = self.tables.turns.get(group).copied().unwrap_or_default();
        // First the topics after the last one, then from the beginning up to and including it.
        for (first, last) in [(turn.0.saturating_add(1), u64::MAX), (0, turn.0)] {
            let mut next = first;
            while taken.len() < max
                && bytes < FETCH_BYTES
                && let Some(topic) = self.next_open(group, (Serial(next), Serial(last)), settings)
            {
                let before = taken.len();
                self.take_from(group, topic, max, taker, settings, (&mut taken, &mut bytes), out);
                if taken.len() > before && self.tables.turns.get(group) != Some(&topic) {
                    self.tables.turns.put(group, topic);
                }
                next = topic.0 + 1;
            }
        }
        taken
    }

    /// The next topic in this range that may have a message for the group.
    fn next_open(&self, group: Serial, (from, to): (Serial, Serial), settings: &Settings) -> Option<Serial> {
        if !self.is_full(group, settings) {
            return self.tables.open.first((group, from), (group, to)).map(|(_, topic)| topic);
        }
        // The group gets no new messages: only returned ones are delivered.
        let ready = self.tables.ready.first((group, from, 0), (group, to, u64::MAX));
        ready.map(|(_, topic, _)| topic)
    }

    /// Takes messages from one topic: usually returned ones first, then new ones.
    #[allow(clippy::too_many_arguments)]
    fn take_from(
        &mut self,
        group: Serial,
        topic: Serial,
        max: usize,
        taker: Taker,
        settings: &Settings,
        (taken, bytes): (&mut Vec<Delivered>, &mut u64),
        out: &mut Out,
    ) {
        // Messages that are too old are not delivered, even if they are still stored.
        let first = self.first(topic, taker.now);
        self.miss(group, topic, first);
        let favours_new = self.favours_new(group, topic, settings);
        if !favours_new {
            self.take_returned((group, topic), max, taker, (taken, bytes), out);
        }
        let from = self.tables.cursors.get(&(group, topic)).copied().unwrap_or(0);
        let (mut cursor, end) = (from, self.tables.messages.range(topic).end);
        while taken.len() < max && *bytes < FETCH_BYTES && cursor < end {
            let batch: Vec<(u64, Item)> =
                self.tables.messages.iter(topic, cursor).take(max - taken.len()).collect();
            for (offset, item) in batch {
                if self.is_full(group, settings) || *bytes >= FETCH_BYTES {
                    break;
                }
                cursor = offset + 1;
                let row = self.open_row(group, topic, offset, &item, taker.now, out);
                // Blocked messages are not part of the reply.
                if row.is_some() || !settings.rules().other_keys_pass() {
                    *bytes += item.len as u64;
                }
                let delivered = row.and_then(|row| self.deliver(row, taker, out));
                taken.extend(delivered);
            }
            if self.is_full(group, settings) {
                break;
            }
        }
        if cursor != from {
            self.tables.cursors.put((group, topic), cursor);
        }
        if favours_new {
            self.take_returned((group, topic), max, taker, (taken, bytes), out);
        }
        let ready = self.tables.ready.first_under((group, topic)).is_some();
        if cursor >= end && !ready {
            self.tables.open.del((group, topic));
        }
    }

    fn take_returned(
        &mut self,
        (group, topic): (Serial, Serial),
        max: usize,
        taker: Taker,
        (taken, bytes): (&mut Vec<Delivered>, &mut u64),
        out: &mut Out,
    ) {
        while taken.len() < max
            && *bytes < FETCH_BYTES
            && let Some((.., offset)) = self.tables.ready.first_under((group, topic))
            && let Some(&row) = self.tables.places.get(&(group, topic, offset))
        {
            *bytes += self.tables.messages.get(topic, offset).map_or(0, |item| item.len as u64);
            let delivered = self.deliver(row, taker, out);
            taken.extend(delivered);
        }
    }

    /// Adds a row for the next message of a group; returns it if the message can be delivered.
    fn open_row(
        &mut self,
        group: Serial,
        topic: Serial,
        offset: u64,
        item: &Item,
        now: Millis,
        out: &mut Out,
    ) -> Option<Serial> {
        let key = key_of(item);
        let blocked = key != 0 && self.first_of_key(group, topic, key).is_some();
        let state = if blocked { State::Blocked } else { State::Ready };
        let row = out.serial();
        self.enter_row(row, HeldRow::new(group, topic, offset, key, state, now));
        (!blocked).then_some(row)
    }

    /// Leases a message to a member.
    pub(super) fn deliver(&mut self, row: Serial, taker: Taker, out: &mut Out) -> Option<Delivered> {
        let fence = out.fence();
        let Taker { who, ticket, lease_ms, now } = taker;
        let until = now.plus(lease_ms);
        let held = self.tables.held.edit(row)?;
        held.attempts = held.attempts.saturating_add(1);
        (held.state, held.since, held.until, held.heard) = (State::Leased, now, until, now);
        (held.fence, held.agent, held.reader) = (fence, who.agent, who.reader);
        (held.ticket, held.lease_ms) = (ticket, lease_ms);
        let held = *held;
        self.tables.ready.del((held.group, held.topic, held.offset));
        self.tables.leased.put((who.agent, who.reader, row));
        self.tables.timers.set(row, until);
        if let Some(member) = self.tables.members.edit(&(held.group, who.agent, who.reader)) {
            member.holds += 1;
        }
        let group = self.group_row(held.group)?;
        let topic = self.topic_name(held.topic);
        out.event(&MessageDelivered {
            topic,
            group: &group.name,
            offset: held.offset,
            fence,
            agent: self.agent_name(who.agent),
            attempt: held.attempts,
        });
        Some(Delivered {
            topic: group.wild.then(|| topic.into()),
            offset: held.offset,
            fence,
            attempt: held.attempts,
            until,
            message: self.tables.messages.get(held.topic, held.offset)?.into(),
        })
    }

    /// Marks a group whose waiting members may be served now.
    pub(super) fn touch(&mut self, group: Serial) {
        if self.line(group).next().is_some() {
            self.tables.touched.put(group);
        }
    }

    /// Tickets of the members that wait in a group, in order.
    pub(super) fn line(&self, group: Serial) -> impl Iterator<Item = u64> + '_ {
        self.tables.lines.under(group).map(|(_, ticket)| ticket)
    }

    pub(super) fn leave_line(&mut self, ticket: Index) -> Option<Waiter> {
        let waiter = self.tables.waiters.get(Serial(ticket.0)).copied()?;
        self.tables.lines.del((waiter.group, ticket.0));
        self.tables.waiters.del(Serial(ticket.0));
        self.line_changed(waiter.group, MemberId { agent: waiter.agent, reader: waiter.reader }, -1);
        Some(waiter)
    }

    /// Updates the index of groups with waiting members, which a publish uses.
    fn line_changed(&mut self, group: Serial, who: MemberId, by: i64) {
        if let Some(member) = self.tables.members.edit(&(group, who.agent, who.reader)) {
            member.waits = member.waits.saturating_add_signed(by);
        }
        let Some(row) = self.group_row(group) else { return };
        let topic = self.tables.names.get(&*row.reads).copied().filter(|_| !row.wild);
        let stands = self.line(group).next().is_some();
        match (topic, stands) {
            (Some(topic), true) => self.tables.awaited.put((topic, group)),
            (Some(topic), false) => self.tables.awaited.del((topic, group)),
            (None, true) => self.tables.awaiting.put(group),
            (None, false) => self.tables.awaiting.del(group),
        };
    }

    /// Serves waiting members of all touched groups.
    pub(super) fn offer(&mut self, now: Millis, settings: &Settings, out: &mut Out) {
        while let Some(group) = self.tables.touched.first(Serial(0), Serial(u64::MAX)) {
            self.tables.touched.del(group);
            while self.serve(group, now, settings, out) {}
        }
    }

    /// Serves the first waiting member that may hold more messages.
    fn serve(&mut self, group: Serial, now: Millis, settings: &Settings, out: &mut Out) -> bool {
        let able = |ticket: u64| {
            let waiter = self.tables.waiters.get(Serial(ticket)).copied()?;
            let who = MemberId { agent: waiter.agent, reader: waiter.reader };
            let free =
                self.free_leases(group, who, settings).ok().filter(|_| !self.must_drain(group, who))?;
            Some((Index(ticket), waiter, who, waiter.max.min(free)))
        };
        let Some((ticket, waiter, who, max)) = self.line(group).find_map(able) else { return false };
        let taker = Taker { who, ticket, lease_ms: waiter.lease_ms, now };
        let messages = self.take(group, max as usize, taker, settings, out);
        if messages.is_empty() {
            return false;
        }
        self.leave_line(ticket);
        out.answer(ticket, &self.fetched(group, messages));
        true
    }
}

impl HeldRow {
    /// A message that a group has just reached.
    pub(super) fn new(
        group: Serial,
        topic: Serial,
        offset: u64,
        key: u64,
        state: State,
        now: Millis,
    ) -> HeldRow {
        HeldRow {
            group,
            topic,
            offset,
            key,
            state,
            attempts: 0,
            since: now,
            until: Millis(0),
            fence: Fence(0),
            agent: Serial(0),
            reader: Serial(0),
            ticket: Index(0),
            heard: Millis(0),
            lease_ms: 0,
        }
    }
}
