//! The command `receive`, and the requests that wait for mail.

use super::*;
use crate::ids::NUMBER_MAX;
use crate::machine::Done;
use crate::record::BodyOf;
use crate::refusal;

/// Maximum number of expired messages that one `receive` gives up. `wake` handles the rest.
const EXPIRED_MAX: u32 = 64;

/// The reader and its lease parameters, for requests served at once and for those that waited.
#[derive(Clone, Copy)]
pub(super) struct Receiver {
    pub agent: Serial,
    /// The reader's session; 0 for none.
    pub reader: Serial,
    pub bound: bool,
    pub ticket: Index,
    pub lease_ms: u64,
    pub now: Millis,
}

impl Mail {
    pub(super) fn receive(&mut self, cx: &Context<'_>, receive: &Receive, out: &mut Out) -> Verdict {
        let wait_ms = receive.wait_ms.unwrap_or(0);
        if wait_ms > 0 && !cx.may_wait {
            return Err(refusal::unsupported(
                "`receive` cannot wait inside a transaction; leave out `wait_ms`",
            ));
        }
        if receive.session && cx.caller.session.is_none() {
            return Err(refusal::invalid(
                "`session` needs a joined agent; call agent.join and send its `handle` as the header `Synod-Agent` or with --as",
            ));
        }
        let of = self.own_box(cx)?;
        let max = receive.max.unwrap_or(1).min(self.free_leases(of, cx.settings)?);
        let receiver = Receiver {
            agent: cx.caller.agent,
            reader: cx.caller.session.unwrap_or_default(),
            bound: receive.session,
            ticket: cx.moment.index,
            lease_ms: receive.lease_ms.unwrap_or(cx.settings.lease_ms),
            now: cx.now(),
        };
        let messages = self.take(of, max, receiver, cx.settings, out);
        if !messages.is_empty() || wait_ms == 0 {
            return out.reply(&Received { messages });
        }
        self.check_waits(cx)?;
        let Receiver { agent, reader, bound, lease_ms, .. } = receiver;
        self.tables.waiters.put(Serial(cx.ticket.0), Waiter { of, agent, reader, bound, max, lease_ms });
        self.tables.queue.put((of, cx.ticket.0));
        self.tables.queue_of_session.put((of, reader, cx.ticket.0));
        // This call may have given up expired messages, so that another one can be received now.
        if self.head(of).is_some() {
            self.touch(of);
        }
        Ok(Done::Parked(cx.now().plus(wait_ms)))
    }

    /// The caller's mailbox, created on first use. Records the time of the access.
    fn own_box(&mut self, cx: &Context<'_>) -> Result<u32, Refusal> {
        let of = self.box_named(&cx.caller.name, cx.settings)?;
        if self.tables.readers.get(cx.caller.agent) != Some(&of) {
            self.tables.readers.put(cx.caller.agent, of);
        }
        self.tally(of, |tally| tally.last_read = cx.now());
        Ok(of)
    }

    /// The number of further messages of a mailbox that can be leased.
    fn free_leases(&self, of: u32, settings: &Settings) -> Result<u32, Refusal> {
        let held = self.leased_count(of);
        match settings.leases_max.saturating_sub(held) {
            0 => Err(refusal::exhausted(format!(
                "{held} messages of your mailbox are leased, the maximum; acknowledge some before you receive more"
            ))),
            free => Ok(free as u32),
        }
    }

    fn leased_count(&self, of: u32) -> u64 {
        self.tables.tallies.get(Serial(of as u64)).map_or(0, |tally| tally.counts[State::Leased as usize])
    }

    /// Refuses if too many requests wait.
    pub(super) fn check_waits(&self, cx: &Context<'_>) -> Result<(), Refusal> {
        if (self.tables.waiters.len() + self.tables.asked.len()) as u64 >= cx.settings.parked_max {
            return Err(refusal::exhausted(format!(
                "{} requests wait for mail, the maximum; try again without waiting",
                cx.settings.parked_max
            )));
        }
        Ok(())
    }

    /// Leases up to `max` messages, oldest first. None while another reader holds some, or while the oldest is delayed.
    fn take(
        &mut self,
        of: u32,
        max: u32,
        receiver: Receiver,
        settings: &Settings,
        out: &mut Out,
    ) -> Vec<Delivered> {
        let (mut messages, mut room) = (Vec::new(), Room::of(settings.answer_max_bytes));
        if self.reader_of(of).is_some_and(|reader| reader != receiver.reader) {
            return messages;
        }
        let mut expired = 0;
        while messages.len() < max as usize && expired < EXPIRED_MAX {
            let Some(message) = self.head(of) else { break };
            let Some(row) = self.tables.mails.get(message).copied() else { break };
            if row.expires <= receiver.now {
                self.expire_unread(message, receiver.now, settings, out);
                expired += 1;
            } else if row.at > receiver.now
                || self.must_wait(of, message)
                || !room.takes(self.weight(message))
            {
                break;
            } else {
                messages.push(self.deliver(message, receiver, out));
            }
        }
        messages
    }

    /// Whether a message waits for the leased ones, because it or one of them goes alone.
    fn must_wait(&self, of: u32, message: Serial) -> bool {
        let suspects = &self.tables.suspects;
        self.leased_from(of).next().is_some_and(|held| suspects.has(held) || suspects.has(message))
    }

    /// The length of a message's body in bytes.
    pub(super) fn weight(&self, message: Serial) -> u64 {
        self.tables.bodies.get(message).map_or(0, |body| body.view().len as u64)
    }

    fn deliver(&mut self, message: Serial, receiver: Receiver, out: &mut Out) -> Delivered {
        let fence = out.fence();
        let until = if receiver.bound { Millis(NUMBER_MAX) } else { receiver.now.plus(receiver.lease_ms) };
        let Receiver { agent, reader, bound, ticket, lease_ms, now } = receiver;
        let lease = LeaseRow { fence, agent, reader, bound, ticket, since: now, until, lease_ms };
        self.tables.leases.put(message, lease);
        self.set_state(message, State::Leased, now);
        let row = self.count_attempt(message);
        out.event(&MailDelivered { message, fence, to: self.name(row.to), attempt: row.attempts });
        let extra = self.tables.extras.get(message);
        Delivered {
            message,
            fence,
            from: self.name(row.from).into(),
            subject: extra.and_then(|extra| extra.subject.clone()),
            body: Some(BodyOf(message)),
            sent: row.sent,
            reply_to: extra.and_then(|extra| extra.reply_to),
            correlation: extra.and_then(|extra| extra.correlation.clone()),
            attempt: row.attempts,
            until: if bound { Millis(0) } else { until },
        }
    }

    pub(super) fn stop_waiting(&mut self, ticket: Index) -> bool {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)).copied() else { return false };
        self.tables.queue.del((waiter.of, ticket.0));
        self.tables.queue_of_session.del((waiter.of, waiter.reader, ticket.0));
        self.tables.waiters.del(Serial(ticket.0))
    }

    /// Serves the waiting requests of mailboxes that have changed.
    pub(super) fn offer(&mut self, now: Millis, settings: &Settings, out: &mut Out) {
        while let Some(of) = self.tables.touched.first(0, u32::MAX) {
            self.tables.touched.del(of);
            while self.serve(of, now, settings, out) {}
        }
    }

    /// Serves the first waiting request. If messages are leased, only the requests of the same reader qualify.
    fn serve(&mut self, of: u32, now: Millis, settings: &Settings, out: &mut Out) -> bool {
        let first = match self.reader_of(of) {
            None => self.tables.queue.first_under(of).map(|(_, ticket)| ticket),
            Some(reader) => {
                let own = self.tables.queue_of_session.first_under((of, reader));
                own.map(|(_, _, ticket)| ticket)
            }
        };
        let Some(ticket) = first else { return false };
        let Some(waiter) = self.tables.waiters.get(Serial(ticket)).copied() else { return false };
        let Waiter { agent, reader, bound, max, lease_ms, .. } = waiter;
        let ticket = Index(ticket);
        let receiver = Receiver { agent, reader, bound, ticket, lease_ms, now };
        let free = self.free_leases(of, settings).unwrap_or(0);
        let messages = self.take(of, max.min(free), receiver, settings, out);
        if messages.is_empty() {
            return false;
        }
        self.stop_waiting(ticket);
        self.tally(of, |tally| tally.last_read = now);
        out.answer(ticket, &Received { messages });
        true
    }
}
