//! Mail: messages between agents, in order, delivered at least once.
//!
//! ```text
//!                      receive                ack · reply
//!   send ──▶ waiting ───────────▶ leased ───────────────────▶ read
//!              ▲  │                 │                           ▲
//!              │  │                 │                           │ a reply returned directly to the `request` that waits for it
//!              │  │                 │                           │
//!              │  ├─────────────────┼───────────────────────────┘
//!              ├──┼── nack · expiry ┤
//!              │  │                 └── last attempt ──▶ dead
//!              │  ├── expired unread ────────────────────▶ │
//!              └──┼────────────── retry ─────────────────┘
//!                 └── cancel ──▶ cancelled
//! ```
//!
//! A mailbox belongs to an agent *name*: mail to an agent that does not exist yet waits.
//! The fold sets the sender from the request; clients cannot choose it.
//!
//! A mailbox works like a FIFO message group: messages are delivered in the order in which they were sent.
//! While messages are leased, only the same reader (agent and session) gets more. So two readers never process mail of one mailbox at the same time, and no message overtakes another.
//! A message that comes back, by `nack` or because its lease ended, is delivered again before all later ones. If its next delivery is delayed, the later ones wait, too.
//! A message whose lease was lost may have killed its reader, so it is delivered alone. The sender of a message that expires unread gets a notice.
//! After `mail_attempts_max` attempts it becomes a dead letter with the reasons of all attempts, and delivery continues with the next message.
//!
//! A `receive` that finds no messages waits under its ticket.
//! Waiting requests are served at the end of the request that brings mail, in order, except those that the mailbox may not serve yet.
//! `request` waits for the reply to its own message and gets it directly, not through the mailbox. A reply that comes too late goes to the mailbox.
//! A `request` that is retried under its request key finds the message that it sent before, so a broken connection never causes a second message.
//!
//! Invariants:
//! - The counts of a mailbox's messages by state add up to the number of messages sent to it.
//! - A message is listed as waiting only while it waits, and has a lease only while it is leased.
//! - All leased messages of a mailbox have the same reader.
//! - Each message whose state can change by itself has a timer.
//! - When a request ends, no request waits for a mailbox that could serve it.
//!
//! Mail to an agent with an endpoint is *pushed* by the node's webhook sender. It is a reader like any other, under the same rule of one reader at a time; waiting `receive` requests come before it.
//! An attempt is written to the log before its HTTP request is sent, and its result afterwards. After repeated failures, pushes to an endpoint are paused.
//!
//! Not part of this module: the content of messages, the HTTP side of pushes (the node's webhook sender), messages to many agents (module `topic`), and duplicate detection for `send` (request keys do this for every command).
//!
//! Modules: `vocabulary`, `rows`, `send`, `limits` (loops, rates, quotas), `receive`, `hold` (commands of a recipient), `talk` (reply and request), `life` (state changes), `wake`, `manage` (cancel, retry, notices), `push` (endpoints and circuit breakers), `webhooks` (attempts and results), `hooks` (notifications about calls), `ask`, `why`.

mod ask;
mod hold;
mod hooks;
mod life;
mod limits;
mod manage;
mod push;
mod receive;
mod rows;
mod send;
mod talk;
mod vocabulary;
mod wake;
mod webhooks;
mod why;

pub use rows::Pushes;
pub use vocabulary::*;

use self::manage::Invitation;
use crate::endpoint::{Breaker, Last};
use crate::ids::{Fence, Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Room, Unpark, Verdict, View};
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::refusal::Refusal;
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Cell, Map, Ordered, Table, Timers};
use crate::{machine, tables};
use rows::{
    Asked, BreakerRow, EndpointRow, Extra, HookRow, LeaseRow, MailRow, Rate, Sending, Tally, Tried, Waiter,
    WebhookSender,
};
use webhooks::WEBHOOK_SENDER;

/// The sender of notices that the node writes. No agent can use this name, and mail to it is refused.
pub const SYSTEM: &str = "synod";

tables! {
    /// State of mail.
    pub(crate) struct Tables {
        /// Agent name to mailbox.
        names: Map<Box<str>, u32>,
        /// Mailbox to agent name.
        boxes: Table<Box<str>>,
        /// The last mailbox number; numbers are never reused.
        box_ids: Cell<u64>,
        /// The counts of each mailbox.
        tallies: Table<Tally>,
        /// The mailbox of each agent that has ever received mail.
        readers: Table<u32>,
        /// Messages.
        mails: Table<MailRow>,
        /// Optional fields of messages.
        extras: Table<Box<Extra>>,
        /// Failed attempts by message and fence.
        tried: Map<(Serial, Fence), Tried>,
        /// Leases by message.
        leases: Table<LeaseRow>,
        /// Bodies by message.
        bodies: Bodies,
        /// Total length of all bodies.
        bytes: Cell<u64>,
        /// (mailbox, message): waiting messages, in order.
        waiting: Ordered<(u32, Serial)>,
        /// (mailbox, message): leased messages.
        leased: Ordered<(u32, Serial)>,
        /// Dead letters.
        dead: Ordered<Serial>,
        /// (time, message): messages in a final state, oldest first.
        ended: Ordered<(Millis, Serial)>,
        /// (mailbox, message): all messages that each agent sent or was sent.
        letters: Ordered<(u32, Serial)>,
        /// (message, reply): the replies to each message.
        replies: Ordered<(Serial, Serial)>,
        /// When each message expires, can be received again, or ends its lease.
        timers: Timers,
        /// When to delete old messages next; 0 if there are none.
        sweep: Cell<Millis>,
        /// Waiting `receive` requests by ticket.
        waiters: Table<Waiter>,
        /// (mailbox, ticket): waiting requests by mailbox.
        queue: Ordered<(u32, u64)>,
        /// (mailbox, session, ticket): the same by session; 0 is no session.
        queue_of_session: Ordered<(u32, Serial, u64)>,
        /// Mailboxes whose waiting requests are checked at the end of the current request.
        touched: Ordered<u32>,
        /// Commands `request` that wait for a reply, by ticket.
        asked: Table<Asked>,
        /// Message to the ticket that waits for its reply.
        awaited: Table<u64>,
        /// (ticket, reply): waits for a reply that end with the current request; reply 0 is none.
        reply_waits_to_end: Ordered<(u64, Serial)>,
        /// Ticket to the reply that was returned to it.
        answered: Table<Serial>,
        /// Request key to the message that a `request` sent.
        sendings: Map<[u8; 16], Sending>,
        /// Recent message counts between two mailboxes; the lower number comes first.
        rates: Map<(u32, u32), Rate>,
        /// (end, lower, higher): when each of these counts can be deleted.
        rate_ends: Ordered<(Millis, u32, u32)>,
    } later {
        /// The endpoint of each mailbox.
        endpoints: Table<Box<EndpointRow>>,
        /// The circuit breaker of each endpoint.
        breakers: Table<BreakerRow>,
        /// The result of the last push to each endpoint.
        lasts: Table<Box<Last>>,
        /// (time, mailbox): when the next message of each mailbox can be pushed.
        ready: Ordered<(Millis, u32)>,
        /// Messages that are being pushed.
        pushing: Ordered<Serial>,
        /// Waiting webhook senders by ticket.
        webhook_senders: Table<WebhookSender>,
        /// Counts of pushes for all mailboxes.
        pushes: Cell<Pushes>,
    } later {
        /// The mailboxes of webhooks of calls.
        hooks: Table<HookRow>,
        /// How many of them have an endpoint, by principal; under the empty name, in total.
        hook_counts: Map<Box<str>, u64>,
    } later {
        /// Messages whose previous lease was lost: they are delivered alone.
        suspects: Ordered<Serial>,
        /// Sender and recipient of the messages that have expired in the current request.
        expired: Table<(Box<str>, Box<str>)>,
    }
}

machine!(Mail = 4 "mail");

impl Hooks for Mail {
    fn settle(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
        loop {
            self.report_expired(moment, settings, out);
            self.answer_requests(moment.time, settings, out);
            self.offer(moment.time, settings, out);
            // After `receive` requests, which take precedence.
            self.serve_webhook_senders(moment.time, settings, out);
            // Both may have found more expired messages.
            if self.tables.expired.is_empty() {
                return;
            }
        }
    }

    fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
        self.fall_due(moment.time, settings, budget, out);
    }

    fn retime(&mut self, before: &Settings, settings: &Settings, now: Millis) {
        if (before.mail_keep_ms, before.mail_keep_max) != (settings.mail_keep_ms, settings.mail_keep_max) {
            self.tables.sweep.set(now);
        }
    }

    fn due(&self) -> Option<Millis> {
        let first = self.tables.timers.due();
        let sweep = Some(*self.tables.sweep.get()).filter(|at| at.0 > 0);
        // A push is only due while a webhook sender waits.
        let waits = !self.tables.webhook_senders.is_empty();
        let ready = || self.tables.ready.first((Millis(0), 0), (Millis(u64::MAX), u32::MAX));
        let push = waits.then(ready).flatten().map(|(at, _)| at);
        [first, sweep, push].into_iter().flatten().min()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        if self.tables.webhook_senders.del(Serial(ticket.0)) {
            if why != Unpark::Withdrawn {
                out.answer(ticket, &Carried { messages: Vec::new() });
            }
        } else if self.stop_waiting(ticket) && why != Unpark::Withdrawn {
            out.answer(ticket, &Received { messages: Vec::new() });
        } else if let Some(message) = self.stop_awaiting(ticket)
            && why != Unpark::Withdrawn
        {
            out.answer(ticket, &self.unanswered(message));
        }
    }

    fn give_back(&mut self, agent: Serial, ticket: Index, moment: Timestamp, out: &mut Out) {
        for message in self.held_by(agent) {
            if self.tables.leases.get(message).is_some_and(|lease| lease.ticket == ticket) {
                self.put_back(message, moment.time, out);
            }
        }
        self.undo_reply(agent, ticket, moment.time, out);
        if agent == Serial(0) {
            self.return_pushes(ticket, moment.time, out);
        }
    }

    fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
        match reaction {
            Reaction::SessionEnded { agent, session, .. } => {
                for message in self.held_by(*agent) {
                    let lease = self.tables.leases.get(message);
                    if lease.is_some_and(|lease| lease.bound && lease.reader == *session) {
                        self.expire(message, "session", moment.time, settings, out);
                    }
                }
            }
            Reaction::Stuck { name, queue, task, heard, .. } => {
                self.notify_stuck(name, queue, *task, *heard, moment, settings, out);
            }
            Reaction::Called { by, auction, market, round, reply_by, invited, .. } => {
                let invitation =
                    Invitation { by, auction: *auction, market, round: *round, reply_by: *reply_by };
                self.invite(&invitation, invited, moment, settings, out);
            }
            Reaction::Endpoint { name, endpoint, secret } => {
                self.set_endpoint(name, endpoint.as_deref(), secret.as_deref(), moment.time, settings, out);
            }
            Reaction::Recalled { agent } => {
                for message in self.held_by(*agent) {
                    // A push that is under way cannot be taken back.
                    if !(settings.rules().completes_pushes() && self.tables.pushing.has(message)) {
                        self.put_back(message, moment.time, out);
                    }
                }
            }
            Reaction::Asked { queue, task, question, id, to } => {
                for name in to {
                    self.alert(name, queue, (*task, *id), question, moment, settings, out);
                }
            }
            Reaction::Notice(notice) => self.tell(notice, moment, settings, out),
            Reaction::Hook(hook) => self.change_hook(hook, moment, settings, out),
            // For the fold and other machines.
            _ => {}
        }
    }

    // Leases that had expired before the pause stay expired.
    fn revive(&mut self, gap: &Gap, settings: &Settings) {
        let Gap { was, now, .. } = *gap;
        let grace = settings.grace_ms;
        let near = self.tables.timers.before(now.plus(grace)).filter(|(at, _)| *at > was);
        let near: Vec<Serial> = near.map(|(_, message)| message).collect();
        for message in near {
            if let Some(lease) = self.tables.leases.edit(message) {
                lease.until = lease.until.max(now.plus(lease.lease_ms.min(grace)));
                self.tables.timers.set(message, lease.until);
            }
        }
        self.keep_unread(gap);
        self.end_pushes(now);
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        self.tables.bodies.get(key)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_messages();
        self.check_boxes();
        self.check_queues();
        self.check_pushes();
        self.check_hooks();
    }
}

impl Mail {
    /// The fences of the messages that an agent holds.
    pub(crate) fn fences_of(&self, agent: Serial) -> impl Iterator<Item = Fence> {
        self.held_by(agent).into_iter().filter_map(|message| Some(self.tables.leases.get(message)?.fence))
    }

    /// The agent that a mailbox belongs to. Mailbox 0 is the node's own, for notices.
    fn name(&self, of: u32) -> &str {
        if of == 0 { SYSTEM } else { self.tables.boxes.get(Serial(of as u64)).map_or("", |name| name) }
    }

    /// The recipient of a message; empty if the message does not exist.
    fn box_of(&self, message: Serial) -> &str {
        self.tables.mails.get(message).map_or("", |row| self.name(row.to))
    }

    /// The sender of a message; empty if the message does not exist.
    fn sender_of(&self, message: Serial) -> &str {
        self.tables.mails.get(message).map_or("", |row| self.name(row.from))
    }

    /// The messages leased to an agent, in order.
    fn held_by(&self, agent: Serial) -> Vec<Serial> {
        self.tables.readers.get(agent).map_or(Vec::new(), |of| self.leased_from(*of).collect())
    }

    /// The leased messages of a mailbox, in order.
    fn leased_from(&self, of: u32) -> impl Iterator<Item = Serial> + '_ {
        self.tables.leased.under(of).map(|(_, message)| message)
    }

    /// The first waiting message of a mailbox, even if it cannot be received yet.
    fn head(&self, of: u32) -> Option<Serial> {
        self.tables.waiting.first_under(of).map(|(_, message)| message)
    }

    /// The session that holds messages of this mailbox; 0 for an agent without a session.
    fn reader_of(&self, of: u32) -> Option<Serial> {
        let (_, message) = self.tables.leased.first_under(of)?;
        self.tables.leases.get(message).map(|lease| lease.reader)
    }

    fn check_messages(&self) {
        let tables = &self.tables;
        let mut bytes = 0;
        for (id, row) in tables.mails.iter() {
            let is = |state: State| row.state == state;
            assert_eq!(tables.waiting.has((row.to, id)), is(State::Waiting), "{id} is listed while it waits");
            assert_eq!(
                tables.leased.has((row.to, id)),
                is(State::Leased),
                "{id} is listed while it is leased"
            );
            assert_eq!(tables.leases.has(id), is(State::Leased), "{id} has a lease while it is leased");
            assert_eq!(tables.dead.has(id), is(State::Dead), "{id} is listed while it is dead");
            assert_eq!(tables.ended.has((row.at, id)), row.state.ended(), "{id} is listed in a final state");
            let bound = tables.leases.get(id).is_some_and(|lease| lease.bound);
            let timed = !row.state.ended() && !bound;
            assert_eq!(
                tables.timers.get(id).is_some(),
                timed,
                "{id} has a timer while its state can change by itself"
            );
            assert!(tables.letters.has((row.to, id)), "{id} is listed under its recipient");
            assert!(row.from == 0 || tables.letters.has((row.from, id)), "{id} is listed under its sender");
            bytes += tables.bodies.get(id).map_or(0, Body::size);
        }
        assert_eq!(bytes, *tables.bytes.get(), "bytes of bodies are counted");
        for listed in [tables.waiting.len() + tables.leased.len() + tables.ended.len(), tables.bodies.len()] {
            assert_eq!(listed, tables.mails.len(), "only existing messages are listed");
        }
        for (key, sending) in tables.sendings.iter() {
            let extra = tables.extras.get(sending.message).expect("the message of a request exists");
            assert_eq!(extra.key.as_ref(), Some(key), "the message of a request has its key");
        }
        for (ticket, reply) in tables.answered.iter() {
            let extra = tables.extras.get(*reply).expect("a returned reply exists");
            assert_eq!(extra.answered, Some(Index(ticket.0)), "a returned reply has its ticket");
        }
    }

    fn check_boxes(&self) {
        let tables = &self.tables;
        assert_eq!(tables.names.len(), tables.boxes.len(), "one name a mailbox");
        let mut counts = std::collections::BTreeMap::<u32, [u64; 5]>::new();
        for (_, row) in tables.mails.iter() {
            counts.entry(row.to).or_default()[row.state as usize] += 1;
        }
        for (of, tally) in tables.tallies.iter() {
            let of = of.0 as u32;
            assert_eq!(tables.names.get(self.name(of)), Some(&of), "names and mailboxes match");
            let mut live = counts.remove(&of).unwrap_or_default();
            for state in [State::Read, State::Dead, State::Cancelled] {
                assert!(live[state as usize] <= tally.counts[state as usize], "kept messages are counted");
                live[state as usize] = tally.counts[state as usize];
            }
            assert_eq!(live, tally.counts, "the counts of mailbox {of} are right");
            assert_eq!(tally.counts.iter().sum::<u64>(), tally.sent, "the counts of mailbox {of} add up");
            let reader = self.reader_of(of);
            for message in self.leased_from(of) {
                let lease = tables.leases.get(message).expect("a leased message has a lease");
                assert_eq!(
                    Some(lease.reader),
                    reader,
                    "one session holds all leased messages of mailbox {of}"
                );
                let own = tables.readers.get(lease.agent) == Some(&of) || lease.reader == WEBHOOK_SENDER;
                assert!(own, "the holder is the mailbox's agent or the webhook sender");
            }
        }
        assert!(counts.is_empty(), "every message is in an existing mailbox");
    }

    fn check_queues(&self) {
        let tables = &self.tables;
        assert!(tables.touched.is_empty() && tables.reply_waits_to_end.is_empty(), "no check is pending");
        assert_eq!(tables.queue.len(), tables.waiters.len(), "each waiting request is in one queue");
        assert_eq!(
            tables.queue_of_session.len(),
            tables.waiters.len(),
            "each waiting request is listed by session"
        );
        for (of, ticket) in tables.queue.iter() {
            let waiter = tables.waiters.get(Serial(ticket)).expect("a queued request exists");
            assert_eq!(waiter.of, of);
            assert!(tables.queue_of_session.has((of, waiter.reader, ticket)));
        }
        assert_eq!(tables.asked.len(), tables.awaited.len(), "one request waits for the reply to a message");
        for (message, ticket) in tables.awaited.iter() {
            assert_eq!(tables.asked.get(Serial(*ticket)).map(|asked| asked.message), Some(message));
        }
        assert_eq!(tables.rates.len(), tables.rate_ends.len(), "each rate has one end");
    }
}
