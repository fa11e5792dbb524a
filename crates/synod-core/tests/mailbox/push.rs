//! The model of pushes: endpoints, circuit breakers and waiting webhook senders.

use super::model::{Answer, Lease, Model};

/// The session number of the webhook sender.
pub const WEBHOOK_SENDER: u64 = u64::MAX;
pub const ATTEMPTS_MAX: u32 = 4;
pub const FAILURES_MAX: u32 = 2;
pub const REST_MS: u64 = 2_000;
pub const TIMEOUT_MS: u64 = 1_000;
const REPORT_MS: u64 = 15_000;
const BACKOFF_MS: u64 = 1_000;
const BACKOFF_MAX_MS: u64 = 600_000;
const DAY_MS: u64 = 86_400_000;
const RETRY_AFTER_MAX_MS: u64 = 3_600_000;

/// An agent's endpoint.
#[derive(Clone, Debug)]
pub struct Push {
    pub state: &'static str,
    pub failures: u32,
    pub tries: u32,
    /// When an open breaker allows the next push.
    pub until: u64,
}

/// A webhook sender that waits.
#[derive(Clone, Debug)]
pub struct WebhookSender {
    pub ticket: u64,
    pub max: usize,
    pub until: u64,
}

/// The result of a push.
#[derive(Clone, Copy, Debug)]
pub struct Came {
    pub word: &'static str,
    pub chance: u64,
    pub retry_after: u64,
}

impl Model {
    /// A mailbox is created on first use. Of two mailboxes that became ready at the same time, the older one is pushed first.
    pub fn mention(&mut self, agent: usize) {
        if !self.boxes.contains(&agent) {
            self.boxes.push(agent);
        }
    }

    /// Whether setting an endpoint would make a message due while a `receive` request waits.
    pub fn makes_mail_due(&self, agent: usize) -> bool {
        let mut mine = self.mails.iter().filter(|mail| mail.to == agent);
        self.waiting.iter().any(|waiter| waiter.agent == agent)
            && mine.any(|mail| mail.state == "waiting" && mail.at > self.now)
    }

    pub fn set_endpoint(&mut self, agent: usize, named: bool) {
        if named {
            self.mention(agent);
            let now = self.now;
            let mut mine = self.mails.iter_mut().filter(|mail| mail.to == agent);
            if let Some(head) = mine.find(|mail| mail.state == "waiting") {
                head.at = head.at.min(now);
            }
        }
        self.endpoints[agent] = named.then_some(Push { state: "closed", failures: 0, tries: 0, until: 0 });
    }

    /// The next message of a mailbox to push, and when.
    fn ready(&self, agent: usize) -> Option<(u64, u64)> {
        let push = self.endpoints[agent].as_ref().filter(|push| push.state != "disabled")?;
        let mut mine = self.mails.iter().filter(|mail| mail.to == agent);
        if mine.clone().any(|mail| mail.lease.is_some()) {
            return None;
        }
        let head = mine.find(|mail| mail.state == "waiting")?;
        let until = if push.state == "open" { push.until } else { 0 };
        Some((head.at.max(until), head.id))
    }

    /// Starts up to `max` pushes.
    pub fn start_pushes(&mut self, max: usize, ticket: u64) -> Vec<(u64, u32)> {
        let mut started = Vec::new();
        while started.len() < max {
            let ready = self.boxes.iter().enumerate().filter_map(|(nth, &agent)| {
                self.ready(agent).map(|(at, id)| (at, nth, agent, id)).filter(|(at, ..)| *at <= self.now)
            });
            let Some((_, _, agent, id)) = ready.min() else { break };
            let now = self.now;
            let mail = self.mail(id);
            if mail.expires <= now {
                self.dies(id, true);
                continue;
            }
            mail.state = "leased";
            mail.attempts += 1;
            let span = TIMEOUT_MS + REPORT_MS;
            mail.lease =
                Some(Lease { session: WEBHOOK_SENDER, fence: 0, until: Some(now + span), span, ticket });
            started.push((id, mail.attempts));
            let push = self.endpoints[agent].as_mut().expect("a ready mailbox has an endpoint");
            if push.state == "open" {
                push.state = "half_open";
            }
        }
        started
    }

    /// Serves waiting webhook senders in order.
    pub fn serve_webhook_senders(&mut self) {
        self.webhook_senders.sort_by_key(|sender| sender.ticket);
        while let Some(WebhookSender { ticket, max, .. }) = self.webhook_senders.first().cloned() {
            let started = self.start_pushes(max, ticket);
            if started.is_empty() {
                return;
            }
            self.webhook_senders.remove(0);
            self.answers.insert(ticket, Answer::Carried(started));
        }
    }

    /// Whether this push is under way.
    pub fn is_pushing(&mut self, id: u64, fence: u64) -> bool {
        let lease = self.mail(id).lease.as_ref();
        lease.is_some_and(|lease| lease.session == WEBHOOK_SENDER && lease.fence == fence)
    }

    /// Applies the result of a push.
    pub fn end_push(&mut self, id: u64, came: Came) {
        let now = self.now;
        let mail = self.mail(id);
        let (agent, attempts) = (mail.to, mail.attempts);
        match came.word {
            "delivered" => (mail.state, mail.lease) = ("read", None),
            "unsent" => {
                (mail.state, mail.lease, mail.at) = ("waiting", None, now + came.retry_after);
                mail.is_suspect = false;
                mail.attempts -= 1;
            }
            "gone" => self.comes_back(id, 0),
            _ => {
                let span = (BACKOFF_MS << (2 * (attempts - 1))).min(DAY_MS);
                let part = ((span as u128 * came.chance as u128) >> 32) as u64;
                self.comes_back(id, part.max(came.retry_after.min(RETRY_AFTER_MAX_MS)));
            }
        }
        let Some(push) = self.endpoints[agent].as_mut() else { return };
        match came.word {
            "delivered" => {
                (push.failures, push.tries) = (0, 0);
                if push.state != "disabled" {
                    push.state = "closed";
                }
            }
            "gone" => (push.state, push.failures) = ("disabled", push.failures + 1),
            "failed" => {
                push.failures += 1;
                let opens = match push.state {
                    "closed" => push.failures >= FAILURES_MAX,
                    state => state == "half_open",
                };
                if opens {
                    push.tries = if push.state == "half_open" { push.tries + 1 } else { 0 };
                    push.until = now + (REST_MS << push.tries.min(20)).min(BACKOFF_MAX_MS);
                    push.state = "open";
                }
            }
            _ => {}
        }
    }

    /// All pushes end as unknown after a restart.
    pub fn end_pushes(&mut self) {
        let now = self.now;
        for lease in self.mails.iter_mut().filter_map(|mail| mail.lease.as_mut()) {
            if lease.session == WEBHOOK_SENDER {
                lease.until = Some(now);
            }
        }
    }
}
