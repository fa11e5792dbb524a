//! Commands of a message's holder. All of them need the fence of the current lease.

use super::fetch::Taker;
use super::group::MemberId;
use super::*;
use crate::machines::clock;
use crate::machines::{Mismatch, mismatch};

/// Messages that their holder fetched or extended more recently than this are never taken over.
const CLAIM_IDLE_MS: u64 = 5_000;

impl Topics {
    pub(super) fn ack(&mut self, cx: &Context<'_>, ack: &Ack<'_>, out: &mut Out) -> Verdict {
        let group = self.group(ack.group)?;
        let row = self.held_lease(cx, group, ack.topic, ack.offset, ack.fence, "acknowledge")?;
        self.handled(row, cx.now(), out);
        let pending = self.counts(group).held;
        out.reply(&Handled { pending })
    }

    pub(super) fn ack_all(&mut self, cx: &Context<'_>, ack: &AckAll<'_>, out: &mut Out) -> Verdict {
        let group = self.group(ack.group)?;
        let (mut acked, mut stale) = (0, Vec::new());
        for lease in &ack.messages {
            match self.held_lease(cx, group, lease.topic, lease.offset, lease.fence, "acknowledge") {
                Ok(row) => {
                    self.handled(row, cx.now(), out);
                    acked += 1;
                }
                Err(_) => stale.push(Place { topic: lease.topic.map(Into::into), offset: lease.offset }),
            }
        }
        let pending = self.counts(group).held;
        out.reply(&Acked { acked, stale, pending })
    }

    fn handled(&mut self, row: Serial, now: Millis, out: &mut Out) {
        let held = self.held(row);
        self.note_holder(&held, now);
        self.tables.breakers.del(&(held.group, held.agent));
        self.tally(held.group, |tally| tally.acked += 1);
        let (topic, group) = self.named(&held);
        out.event(&MessageAcked { topic, group, offset: held.offset });
        self.forget_row(row);
    }

    pub(super) fn nack(&mut self, cx: &Context<'_>, nack: &Nack<'_>, out: &mut Out) -> Verdict {
        let group = self.group(nack.group)?;
        let row = self.held_lease(cx, group, nack.topic, nack.offset, nack.fence, "return")?;
        let reason = nack.reason.unwrap_or("put back without a reason");
        self.record_attempt(row, reason, cx.now());
        if let Some(held) = self.tables.held.edit(row).filter(|_| nack.uncounted) {
            held.attempts = held.attempts.saturating_sub(1);
        }
        let held = self.held(row);
        self.note_holder(&held, cx.now());
        if !nack.fatal && !nack.uncounted {
            self.count_failure(cx, &held);
        }
        let doubled = cx.settings.backoff_ms.saturating_mul(1 << (held.attempts.max(1) - 1).min(40));
        let pause = nack.retry_ms.unwrap_or(doubled.min(cx.settings.backoff_max_ms));
        let state = match (nack.fatal || self.is_last(&held), pause) {
            (true, _) => State::Dead,
            (false, 0) => State::Ready,
            (false, _) => State::Delayed,
        };
        let (topic, group) = self.named(&held);
        out.event(&MessageNacked { topic, group, offset: held.offset, state, reason });
        self.end_attempt(row, reason, (!nack.fatal).then_some(pause), cx.now(), cx.settings, out);
        let at = if state == State::Delayed { cx.now().plus(pause) } else { Millis(0) };
        out.reply(&Nacked { state, at })
    }

    pub(super) fn extend(&mut self, cx: &Context<'_>, extend: &Extend<'_>, out: &mut Out) -> Verdict {
        let group = self.group(extend.group)?;
        let row = self.held_lease(cx, group, extend.topic, extend.offset, extend.fence, "extend")?;
        let mut until = Millis(0);
        if let Some(held) = self.tables.held.edit(row) {
            held.until = held.until.max(cx.now().plus(extend.lease_ms.unwrap_or(held.lease_ms)));
            held.heard = cx.now();
            until = held.until;
            let held = *held;
            self.tables.timers.set(row, until);
            self.note_holder(&held, cx.now());
        }
        out.reply(&Extended { until })
    }

    pub(super) fn claim(&mut self, cx: &Context<'_>, claim: &Claim<'_>, out: &mut Out) -> Verdict {
        let group = self.group(claim.group)?;
        let who = self.enter(cx, group, out)?;
        let max = claim.max.unwrap_or(1).min(self.free_leases(group, who, cx.settings)?);
        let idle = claim.idle_ms.unwrap_or(cx.settings.lease_ms).max(CLAIM_IDLE_MS);
        let mut room = Room::default();
        let now = cx.now();
        let silent = |held: &HeldRow| {
            held.state == State::Leased
                && (held.agent, held.reader) != (who.agent, who.reader)
                && now.since(held.heard) >= idle
                && claim.agent.is_none_or(|agent| agent == self.agent_name(held.agent))
        };
        let rows = self.rows_of(group, None).filter(|(_, held)| silent(held));
        let rows = rows.take(max as usize).take_while(|(_, held)| room.takes(self.weight(held)));
        let rows: Vec<Serial> = rows.map(|(row, _)| row).collect();
        let lease_ms = claim.lease_ms.unwrap_or(cx.settings.lease_ms);
        let taker = Taker { who, ticket: cx.moment.index, lease_ms, now };
        let mut messages = Vec::new();
        for row in rows {
            // The lease ends like any other, and the message may become a dead letter; otherwise it is delivered to the caller.
            self.expire(row, "claim", now, cx.settings, out);
            if self.tables.held.get(row).is_some_and(|held| held.state == State::Ready) {
                messages.extend(self.deliver(row, taker, out));
            }
        }
        let fetched = self.fetched(group, messages);
        out.reply(&fetched)
    }

    /// Records the activity of a message's holder.
    fn note_holder(&mut self, held: &HeldRow, now: Millis) {
        self.note_activity(held.group, MemberId { agent: held.agent, reader: held.reader }, now);
    }

    /// The topic of a message in a group: the given one, or the only one that the group reads.
    pub(super) fn named_topic(&self, group: Serial, topic: Option<&str>) -> Result<Serial, Refusal> {
        let Some(row) = self.group_row(group) else { return self.topic("") };
        match topic {
            Some(name) => {
                let topic = self.topic(name)?;
                if !self.reads(group, topic) {
                    return Err(refusal::not_found(format!(
                        "the group `{}` reads `{}`, not `{name}`; send the `topic` that came with the message",
                        row.name, row.reads
                    )));
                }
                Ok(topic)
            }
            None if row.wild => Err(refusal::invalid(format!(
                "the group `{}` reads several topics; send the `topic` that came with the message",
                row.name
            ))),
            None => self.topic(&row.reads),
        }
    }

    /// The row of a message that the caller holds under this fence. Otherwise the refusal names the holder and what to do.
    fn held_lease(
        &self,
        cx: &Context<'_>,
        group: Serial,
        topic: Option<&str>,
        offset: u64,
        fence: Fence,
        verb: &str,
    ) -> Result<Serial, Refusal> {
        let topic = self.named_topic(group, topic)?;
        let what = format!("message {offset} of `{}`", self.topic_name(topic));
        let Some(&row) = self.tables.places.get(&(group, topic, offset)) else {
            if offset >= self.cursor(group, topic, cx.now()) {
                return Err(refusal::not_found(format!(
                    "{what} has not been delivered to the group; send the `offset` that came with the message"
                )));
            }
            let why = match offset < self.tables.messages.range(topic).start {
                true => "it was acknowledged before, or deleted by retention",
                false => "it was acknowledged before",
            };
            return Err(refusal::stale(format!("cannot {verb} {what}: {why}; skip it")));
        };
        let held = self.held(row);
        if held.state != State::Leased {
            return Err(refusal::stale(format!(
                "cannot {verb} {what}: it is not leased to you ({} since {}); skip it and fetch again",
                held.state,
                clock(held.since)
            )));
        }
        let Some(wrong) = mismatch(cx, (held.agent, held.fence), offset, fence) else { return Ok(row) };
        let holder = self.agent_name(held.agent);
        let text = match wrong {
            // An offset can equal an old fence by chance.
            Mismatch::Number if held.agent == cx.caller.agent => format!(
                "{fence} is the offset of the message, not its fence; send the `fence` that came with the message"
            ),
            Mismatch::Fence => format!(
                "cannot {verb} {what} with fence {fence}: it was delivered again at {}; skip it and fetch again",
                clock(held.since)
            ),
            Mismatch::Agent | Mismatch::Number | Mismatch::Taken => format!(
                "cannot {verb} {what}: it has been leased to `{holder}` since {} and you are `{}`; skip it and fetch again",
                clock(held.since),
                cx.caller.name
            ),
        };
        Err(refusal::stale(text).held_by(holder))
    }

    /// Every listed row exists.
    pub(super) fn held(&self, row: Serial) -> HeldRow {
        *self.tables.held.get(row).expect("a listed row is there")
    }
}
