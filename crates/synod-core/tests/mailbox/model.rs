//! The model: lists of messages and waiting requests, without indexes.

use super::push::{Push, WEBHOOK_SENDER, WebhookSender};
use crate::common::play::Restarts;
use std::collections::BTreeMap;

/// Maximum number of deliveries of a message.
pub const ATTEMPTS_MAX: u32 = 3;
/// Number of agents; the next number stands for the node.
const AGENTS: usize = 3;

/// A message.
#[derive(Clone, Debug)]
pub struct Mail {
    pub id: u64,
    pub from: usize,
    pub to: usize,
    pub state: &'static str,
    pub depth: u32,
    pub attempts: u32,
    /// While waiting: when it can be received.
    pub at: u64,
    pub expires: u64,
    /// Lifetime while unread.
    pub span: u64,
    pub lease: Option<Lease>,
    pub reply_to: Option<u64>,
    /// The ticket of the `request` that got it as its reply.
    pub returned_to: Option<u64>,
    pub reasons: u32,
    /// Whether its previous lease was lost.
    pub is_suspect: bool,
}

#[derive(Clone, Debug)]
pub struct Lease {
    pub session: u64,
    pub fence: u64,
    /// None: until the session ends.
    pub until: Option<u64>,
    pub span: u64,
    pub ticket: u64,
}

/// A `receive` request that waits.
#[derive(Clone, Debug)]
pub struct Waiter {
    pub ticket: u64,
    pub agent: usize,
    pub session: u64,
    pub max: usize,
    pub span: u64,
    pub bound: bool,
    pub until: u64,
}

/// A `request` that waits for its reply.
#[derive(Clone, Debug)]
pub struct Ask {
    pub ticket: u64,
    pub session: u64,
    pub message: u64,
    pub until: u64,
}

/// The expected answer to a waiting request.
#[derive(Clone, Debug)]
pub enum Answer {
    Mail(Vec<(u64, u32)>),
    Reply { message: u64, state: &'static str, reply: Option<(u64, u32)> },
    Carried(Vec<(u64, u32)>),
}

#[derive(Default)]
pub struct Model {
    pub restarts: Restarts,
    pub now: u64,
    pub mails: Vec<Mail>,
    pub waiting: Vec<Waiter>,
    pub asks: Vec<Ask>,
    pub answers: BTreeMap<u64, Answer>,
    /// (ticket, reply): replies to return at the end of the current request.
    pub replies: Vec<(u64, u64)>,
    /// Agents with a mailbox, in the order of creation.
    pub boxes: Vec<usize>,
    /// By agent.
    pub endpoints: [Option<Push>; 3],
    pub webhook_senders: Vec<WebhookSender>,
}

impl Model {
    /// Begins the entry with this time, and returns the time of the one before.
    pub fn advance(&mut self, now: u64, _index: u64) -> u64 {
        std::mem::replace(&mut self.now, now)
    }

    pub fn mail(&mut self, id: u64) -> &mut Mail {
        self.mails.iter_mut().find(|mail| mail.id == id).expect("the model has this message")
    }

    /// Applies everything that is due.
    pub fn wake(&mut self) {
        let now = self.now;
        for waiter in self.waiting.extract_if(.., |waiter| waiter.until <= now) {
            self.answers.insert(waiter.ticket, Answer::Mail(Vec::new()));
        }
        for ask in self.asks.extract_if(.., |ask| ask.until <= now).collect::<Vec<_>>() {
            self.answer_without_reply(&ask);
        }
        for sender in self.webhook_senders.extract_if(.., |sender| sender.until <= now) {
            self.answers.insert(sender.ticket, Answer::Carried(Vec::new()));
        }
        let ids: Vec<u64> = self.mails.iter().map(|mail| mail.id).collect();
        for id in ids {
            let mail = self.mail(id);
            match &mail.lease {
                Some(Lease { until: Some(until), .. }) if *until <= now => self.loses(id),
                None if mail.state == "waiting" && mail.expires <= now => self.dies(id, true),
                _ => {}
            }
        }
        self.serve();
    }

    pub fn answer_without_reply(&mut self, ask: &Ask) {
        let state = self.mail(ask.message).state;
        self.answers.insert(ask.ticket, Answer::Reply { message: ask.message, state, reply: None });
    }

    fn loses(&mut self, id: u64) {
        let is_pushed = self.mail(id).lease.as_ref().is_some_and(|lease| lease.session == WEBHOOK_SENDER);
        self.comes_back(id, 0);
        self.mail(id).is_suspect = !is_pushed;
    }

    /// An attempt has failed.
    pub fn comes_back(&mut self, id: u64, pause: u64) {
        let now = self.now;
        let pushed = self.endpoints[self.mail(id).to].is_some();
        let attempts_max = if pushed { super::push::ATTEMPTS_MAX } else { ATTEMPTS_MAX };
        let mail = self.mail(id);
        (mail.lease, mail.is_suspect) = (None, false);
        mail.reasons += 1;
        if mail.attempts >= attempts_max {
            self.dies(id, false);
        } else if mail.expires <= now {
            self.dies(id, true);
        } else {
            (mail.state, mail.at) = ("waiting", now + pause);
        }
    }

    pub fn dies(&mut self, id: u64, of_age: bool) {
        let mail = self.mail(id);
        (mail.state, mail.lease) = ("dead", None);
        mail.reasons += of_age as u32;
        self.end_reply_waits(id);
    }

    pub fn end_reply_waits(&mut self, id: u64) {
        for ask in self.asks.extract_if(.., |ask| ask.message == id).collect::<Vec<_>>() {
            self.answer_without_reply(&ask);
        }
    }

    /// The steps at the end of each request: return replies, then serve waiting requests.
    pub fn serve(&mut self) {
        self.serve_readers();
        self.serve_webhook_senders();
    }

    /// Number of waiting requests.
    pub fn waits(&self) -> usize {
        self.waiting.len() + self.asks.len() + self.webhook_senders.len()
    }

    fn serve_readers(&mut self) {
        for (ticket, reply) in std::mem::take(&mut self.replies) {
            let Some(at) = self.asks.iter().position(|ask| ask.ticket == ticket) else { continue };
            let ask = self.asks.remove(at);
            let attempt = self.hand_over(reply, ticket);
            let state = self.mail(ask.message).state;
            let answers = Answer::Reply { message: ask.message, state, reply: Some((reply, attempt)) };
            self.answers.insert(ticket, answers);
        }
        loop {
            self.waiting.sort_by_key(|waiter| waiter.ticket);
            while let Some(id) = self.waiting.iter().find_map(|waiter| self.next_expired(waiter)) {
                self.dies(id, true);
            }
            let able =
                self.waiting.iter().position(|waiter| self.next(waiter.agent, waiter.session).is_some());
            let Some(at) = able else { return };
            let Waiter { ticket, agent, session, max, span, bound, .. } = self.waiting.remove(at);
            let taken = self.take(agent, session, max, span, bound, ticket);
            self.answers.insert(ticket, Answer::Mail(taken));
        }
    }

    /// The next message for this waiter, if it has expired: it was returned exactly when it expired.
    fn next_expired(&self, waiter: &Waiter) -> Option<u64> {
        let mine = |mail: &&Mail| mail.to == waiter.agent;
        let mut leases = self.mails.iter().filter(mine).filter_map(|mail| mail.lease.as_ref());
        if leases.any(|lease| lease.session != waiter.session) {
            return None;
        }
        let waiting = self.mails.iter().filter(mine).filter(|mail| mail.state == "waiting");
        waiting.min_by_key(|mail| mail.id).filter(|mail| mail.expires <= self.now).map(|mail| mail.id)
    }

    pub fn hand_over(&mut self, reply: u64, ticket: u64) -> u32 {
        let mail = self.mail(reply);
        mail.attempts += 1;
        (mail.state, mail.returned_to) = ("read", Some(ticket));
        mail.attempts
    }

    /// The next message for this reader: the oldest waiting one, unless it is delayed, another reader holds messages of the mailbox, or a suspect goes alone.
    pub fn next(&self, agent: usize, session: u64) -> Option<u64> {
        let mine = |mail: &&Mail| mail.to == agent;
        let others = self.mails.iter().filter(mine).filter_map(|mail| mail.lease.as_ref());
        if others.into_iter().any(|lease| lease.session != session) {
            return None;
        }
        let waiting = self.mails.iter().filter(mine).filter(|mail| mail.state == "waiting");
        let next = waiting.min_by_key(|mail| mail.id).filter(|mail| mail.at <= self.now)?;
        let mut held = self.mails.iter().filter(mine).filter(|mail| mail.lease.is_some());
        (next.expires <= self.now || !held.any(|mail| mail.is_suspect || next.is_suspect)).then_some(next.id)
    }

    pub fn take(
        &mut self,
        agent: usize,
        session: u64,
        max: usize,
        span: u64,
        bound: bool,
        ticket: u64,
    ) -> Vec<(u64, u32)> {
        let mut taken = Vec::new();
        while taken.len() < max
            && let Some(id) = self.next(agent, session)
        {
            // It was returned exactly when it expired.
            if self.mail(id).expires <= self.now {
                self.dies(id, true);
                continue;
            }
            let until = (!bound).then_some(self.now + span);
            let mail = self.mail(id);
            mail.state = "leased";
            mail.attempts += 1;
            mail.lease = Some(Lease { session, fence: 0, until, span, ticket });
            taken.push((id, mail.attempts));
        }
        taken
    }

    /// The answer to this ticket did not reach its caller.
    pub fn give_back(&mut self, agent: usize, ticket: u64) {
        let now = self.now;
        for mail in self.mails.iter_mut().filter(|mail| mail.to == agent || agent == AGENTS) {
            let leased = mail.lease.as_ref().is_some_and(|lease| lease.ticket == ticket);
            if leased || (mail.returned_to == Some(ticket) && mail.state == "read") {
                (mail.state, mail.lease, mail.returned_to) = ("waiting", None, None);
                mail.attempts -= 1;
                mail.is_suspect = false;
                mail.at = now;
            }
        }
    }

    pub fn session_ends(&mut self, agent: usize, session: u64) {
        for waiter in self.waiting.extract_if(.., |waiter| waiter.session == session) {
            self.answers.insert(waiter.ticket, Answer::Mail(Vec::new()));
        }
        for ask in self.asks.extract_if(.., |ask| ask.session == session).collect::<Vec<_>>() {
            self.answer_without_reply(&ask);
        }
        let bound = |mail: &&Mail| {
            let lease = mail.lease.as_ref();
            mail.to == agent && lease.is_some_and(|lease| lease.session == session && lease.until.is_none())
        };
        let ids: Vec<u64> = self.mails.iter().filter(bound).map(|mail| mail.id).collect();
        ids.into_iter().for_each(|id| self.loses(id));
    }

    pub fn restart(&mut self, was: u64) {
        self.waiting.clear();
        self.asks.clear();
        self.webhook_senders.clear();
        let now = self.now;
        let grace = self.restarts.note(was, now);
        // The lifetime of unread mail does not include time in which the node did not run.
        for mail in &mut self.mails {
            if matches!(mail.state, "waiting" | "leased") && mail.expires > was {
                mail.expires += now - was;
            }
        }
        for lease in self.mails.iter_mut().filter_map(|mail| mail.lease.as_mut()) {
            if let Some(until) = lease.until.as_mut()
                && *until > was
                && *until < now + grace
            {
                *until = (*until).max(now + lease.span.min(grace));
            }
        }
        self.end_pushes();
    }

    /// Whether `agent` holds the message under this fence.
    pub fn holds(&mut self, id: u64, agent: usize, fence: u64) -> bool {
        let mail = self.mail(id);
        mail.to == agent && mail.lease.as_ref().is_some_and(|lease| lease.fence == fence)
    }

    /// Checks the invariants.
    pub fn check(&self) {
        for agent in 0..3 {
            let leases = self.mails.iter().filter(|mail| mail.to == agent).filter_map(|l| l.lease.as_ref());
            let sessions: Vec<u64> = leases.map(|lease| lease.session).collect();
            assert!(sessions.windows(2).all(|pair| pair[0] == pair[1]), "one reader at a time: {sessions:?}");
        }
    }
}
