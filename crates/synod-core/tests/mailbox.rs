//! Compares mail with a simple model that shares no code with the state machine.
//!
//! Both get the same random commands.
//! After every entry they must agree on refusals, on deliveries with their order and attempt, on waiting requests, and on the state of each message.
//! The model covers:
//! - send with a lifetime; receive with and without waiting, by several sessions of an agent, with and without bound leases;
//! - ack, nack with a delay, extend, reply, request, cancel, retry;
//! - endpoints, the webhook sender, the results of pushes, and circuit breakers;
//! - withdrawn waits and replies that never reached their caller;
//! - the end of sessions, leases and unread mail; dead letters; restarts.
//!
//! The model also checks that no message is lost, that two readers never hold mail of one mailbox, and that no message overtakes another.

mod model;
mod push;
mod webhooks;

use crate::common::play::{array, games, number, pick, pick_recent, steps};
use crate::common::{OWNER, World};
use model::{ATTEMPTS_MAX, Answer, Ask, Mail, Model, Waiter};
use proptest::prelude::*;
use serde_json::{Value, json};
use synod_core::codec::{Reader, Wire};
use synod_core::effects::Item;
use synod_core::machines::mail::MailSent;
use synod_core::refusal::Code;
use webhooks::{PushAction, push_actions};

const AGENTS: [&str; 3] = ["heron", "wren", "robin"];
const DEPTH_MAX: u32 = 3;
const EXPIRE_MS: u64 = 30 * 86_400_000;
/// The sender of all mail that expires. Its mailbox gets the notices, and is not modelled.
const HASTY: usize = usize::MAX;

fn sender(from: usize) -> &'static str {
    AGENTS.get(from).copied().unwrap_or("swift")
}

#[derive(Clone, Debug)]
enum Action {
    Send { from: usize, to: usize, expires_ms: Option<u64> },
    Receive { reader: usize, max: usize, lease_ms: u64, wait_ms: u64, bound: bool },
    Ack { grant: usize },
    Nack { grant: usize, retry_ms: u64 },
    Extend { grant: usize, lease_ms: u64 },
    Reply { grant: usize, fenced: bool },
    Request { reader: usize, to: usize, wait_ms: u64 },
    Cancel { message: usize },
    Retry { message: usize },
    Withdraw { ticket: usize },
    Rejoin { reader: usize },
    PushAction(PushAction),
    Restart,
    Pulse,
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let spans = prop_oneof![5 => Just(0u64), 3 => 1u64..500, 2 => 500u64..5_000, 1 => 5_000u64..100_000];
    let wait = prop_oneof![2 => Just(0u64), 3 => 1u64..5_000];
    let number = any::<usize>;
    let action = prop_oneof![
        6 => (0..3usize, 0..3usize, prop_oneof![3 => Just(None), 1 => (1u64..4_000).prop_map(Some)])
            .prop_map(|(from, to, expires_ms)| Action::Send { from, to, expires_ms }),
        8 => (0..6usize, 1..4usize, 100u64..4_000, wait, any::<u8>().prop_map(|n| n % 4 == 0)).prop_map(
            |(reader, max, lease_ms, wait_ms, bound)| Action::Receive { reader, max, lease_ms, wait_ms, bound }
        ),
        4 => number().prop_map(|grant| Action::Ack { grant }),
        3 => (number(), prop_oneof![Just(0u64), 1u64..3_000]).prop_map(|(grant, retry_ms)| Action::Nack { grant, retry_ms }),
        1 => (number(), 100u64..5_000).prop_map(|(grant, lease_ms)| Action::Extend { grant, lease_ms }),
        3 => (number(), any::<bool>()).prop_map(|(grant, fenced)| Action::Reply { grant, fenced }),
        3 => (0..6usize, 0..3usize, 1u64..8_000).prop_map(|(reader, to, wait_ms)| Action::Request { reader, to, wait_ms }),
        1 => number().prop_map(|message| Action::Cancel { message }),
        1 => number().prop_map(|message| Action::Retry { message }),
        2 => number().prop_map(|ticket| Action::Withdraw { ticket }),
        1 => (0..6usize).prop_map(|reader| Action::Rejoin { reader }),
        12 => push_actions().prop_map(Action::PushAction),
        1 => Just(Action::Restart),
        1 => Just(Action::Pulse),
    ];
    proptest::collection::vec((spans, action), 1..80)
}

/// The state machine, the model, and what agents remember.
struct Pair {
    world: World,
    model: Model,
    /// The session numbers of two readers for each agent.
    sessions: [u64; 6],
    /// All leases ever granted: (agent, message, fence), including lost ones.
    grants: Vec<(usize, u64, u64)>,
    /// All requests that can be withdrawn: (agent, ticket).
    tickets: Vec<(usize, u64)>,
    /// All pushes ever started: (message, fence), including finished ones.
    push_attempts: Vec<(u64, u64)>,
    /// All fences so far.
    fences: std::collections::BTreeSet<u64>,
}

impl Pair {
    fn new() -> Pair {
        let mut world = World::new();
        for (name, value) in [
            ("mail_attempts_max", ATTEMPTS_MAX as u64),
            ("mail_depth_max", DEPTH_MAX as u64),
            ("push_attempts_max", push::ATTEMPTS_MAX as u64),
            ("push_failures_max", push::FAILURES_MAX as u64),
            ("push_rest_ms", push::REST_MS),
            ("push_timeout_ms", push::TIMEOUT_MS),
        ] {
            world.set(name, value);
        }
        let now = world.time;
        let mut pair = Pair {
            world,
            model: Model { now, ..Model::default() },
            sessions: [0; 6],
            grants: Vec::new(),
            tickets: Vec::new(),
            push_attempts: Vec::new(),
            fences: Default::default(),
        };
        (0..6).for_each(|reader| pair.join(reader));
        // One of three agents has an endpoint from the beginning, so that some breakers open.
        pair.push_action(&PushAction::Endpoint { agent: 2, named: true });
        pair
    }

    fn join(&mut self, reader: usize) {
        let joined = self.world.run_as(
            AGENTS[reader / 2],
            "agent.join",
            json!({"instance": format!("i{reader}"), "ttl_ms": 86_400_000}),
        );
        self.sessions[reader] = joined["session"].as_u64().unwrap();
    }

    fn handle(&self, reader: usize) -> String {
        format!("{}@{}", AGENTS[reader / 2], self.sessions[reader])
    }

    steps!();

    fn action(&mut self, action: &Action) {
        match *action {
            Action::Send { from, to, expires_ms } => {
                let mut body = json!({"to": AGENTS[to], "body": 1});
                if let Some(ms) = expires_ms {
                    body["expires_ms"] = ms.into();
                }
                let from = if expires_ms.is_some() { HASTY } else { from };
                let sent = self.world.try_as(sender(from), "mail.send", body).unwrap();
                self.sent(&sent["message"], from, to, expires_ms.unwrap_or(EXPIRE_MS), None);
                let unread = |mail: &&Mail| mail.to == to && ["waiting", "leased"].contains(&mail.state);
                assert_eq!(sent["waiting"], self.model.mails.iter().filter(unread).count());
            }
            Action::Receive { reader, max, lease_ms, wait_ms, bound } => {
                let (agent, session) = (reader / 2, self.sessions[reader]);
                self.model.mention(agent);
                let body = json!({"max": max, "lease_ms": lease_ms, "wait_ms": wait_ms, "session": bound});
                let reply = self.world.try_as(&self.handle(reader), "mail.receive", body).unwrap();
                let ticket = self.world.fold.index().0;
                self.tickets.push((agent, ticket));
                let taken = self.model.take(agent, session, max, lease_ms, bound, ticket);
                if taken.is_empty() && wait_ms > 0 {
                    let until = self.model.now + wait_ms;
                    let waiter = Waiter { ticket, agent, session, max, span: lease_ms, bound, until };
                    self.model.waiting.push(waiter);
                } else {
                    self.compare_mail(&taken, &reply);
                }
            }
            Action::Ack { grant } => {
                let Some((agent, id, fence)) = self.grant(grant) else { return self.pulse() };
                let reply =
                    self.world.try_as(AGENTS[agent], "mail.ack", json!({"message": id, "fence": fence}));
                if self.check_held(&reply, id, agent, fence) {
                    let mail = self.model.mail(id);
                    (mail.state, mail.lease) = ("read", None);
                }
            }
            Action::Nack { grant, retry_ms } => {
                let Some((agent, id, fence)) = self.grant(grant) else { return self.pulse() };
                let body = json!({"message": id, "fence": fence, "retry_ms": retry_ms});
                let reply = self.world.try_as(AGENTS[agent], "mail.nack", body);
                if self.check_held(&reply, id, agent, fence) {
                    self.model.comes_back(id, retry_ms);
                    assert_eq!(reply.unwrap()["state"], self.model.mail(id).state);
                }
            }
            Action::Extend { grant, lease_ms } => {
                let Some((agent, id, fence)) = self.grant(grant) else { return self.pulse() };
                let body = json!({"message": id, "fence": fence, "lease_ms": lease_ms});
                let reply = self.world.try_as(AGENTS[agent], "mail.extend", body);
                if self.check_held(&reply, id, agent, fence) {
                    let now = self.model.now;
                    let until = &mut self.model.mail(id).lease.as_mut().unwrap().until;
                    *until = until.map(|until| until.max(now + lease_ms));
                    assert_eq!(reply.unwrap()["until"], until.unwrap_or(0));
                }
            }
            Action::Reply { grant, fenced } => self.reply(grant, fenced),
            Action::Request { reader, to, wait_ms } => {
                let body = json!({"to": AGENTS[to], "body": 1, "wait_ms": wait_ms});
                self.world.try_as(&self.handle(reader), "mail.request", body).unwrap();
                let ticket = self.world.fold.index().0;
                self.tickets.push((reader / 2, ticket));
                let message = self.newest_sent();
                self.sent(&message.into(), reader / 2, to, EXPIRE_MS, None);
                let (session, until) = (self.sessions[reader], self.model.now + wait_ms);
                self.model.asks.push(Ask { ticket, session, message, until });
            }
            Action::Cancel { message } => {
                let Some((id, from, state)) = self.any(message) else { return self.pulse() };
                let reply = self.world.try_as(sender(from), "mail.cancel", json!({"message": id}));
                match state {
                    "waiting" => {
                        assert_eq!(reply.unwrap()["state"], "cancelled");
                        self.model.mail(id).state = "cancelled";
                        self.model.end_reply_waits(id);
                    }
                    "leased" => assert_eq!(reply.unwrap_err(), Code::Held),
                    _ => assert_eq!(reply.unwrap_err(), Code::Conflict),
                }
            }
            Action::Retry { message } => {
                let Some((id, _, state)) = self.any(message) else { return self.pulse() };
                let reply = self.world.try_as(OWNER, "mail.retry", json!({"messages": [id]})).unwrap();
                let dead = state == "dead";
                assert_eq!(reply[if dead { "messages" } else { "kept" }][0], id);
                if dead {
                    let now = self.model.now;
                    let mail = self.model.mail(id);
                    (mail.state, mail.attempts, mail.at, mail.is_suspect) = ("waiting", 0, now, false);
                    mail.expires = now + mail.span;
                }
            }
            Action::Withdraw { ticket } => {
                if self.tickets.is_empty() {
                    return self.pulse();
                }
                let newest = self.tickets.len() - 1 - ticket % self.tickets.len().min(4);
                let (agent, ticket) = self.tickets[newest];
                // The number after the last agent stands for the node's webhook sender.
                let name = AGENTS.get(agent).copied().unwrap_or_default();
                self.world.withdraw(ticket, name);
                let waits = self.model.waits();
                self.model.waiting.retain(|waiter| waiter.ticket != ticket);
                self.model.asks.retain(|ask| ask.ticket != ticket);
                self.model.webhook_senders.retain(|webhooks| webhooks.ticket != ticket);
                if waits == self.model.waits() {
                    self.model.give_back(agent, ticket);
                }
            }
            Action::Rejoin { reader } => {
                let old = self.sessions[reader];
                self.join(reader);
                self.model.session_ends(reader / 2, old);
            }
            Action::PushAction(ref push_action) => self.push_action(push_action),
            Action::Restart | Action::Pulse => self.pulse(),
        }
    }

    fn reply(&mut self, grant: usize, fenced: bool) {
        let Some((agent, id, fence)) = self.grant(grant) else { return self.pulse() };
        if self.model.mail(id).from == HASTY {
            return self.pulse();
        }
        let mut body = json!({"message": id, "body": 1});
        if fenced {
            body["fence"] = fence.into();
        }
        let reply = self.world.try_as(AGENTS[agent], "mail.reply", body);
        let asked = self.model.mail(id).clone();
        if fenced && !self.check_held(&reply, id, agent, fence) {
            return;
        }
        if asked.depth + 1 > DEPTH_MAX {
            assert_eq!(reply.unwrap_err(), Code::Exhausted);
            return;
        }
        let reply = reply.unwrap();
        self.sent(&reply["message"], agent, asked.from, EXPIRE_MS, Some((id, asked.depth + 1)));
        if fenced {
            let mail = self.model.mail(id);
            (mail.state, mail.lease) = ("read", None);
        }
    }

    /// Adds a sent message to the model.
    fn sent(&mut self, id: &Value, from: usize, to: usize, span: u64, follows: Option<(u64, u32)>) {
        self.model.mention(to);
        if from != HASTY {
            self.model.mention(from);
        }
        let id = id.as_u64().unwrap();
        assert!(self.model.mails.last().is_none_or(|last| last.id < id), "numbers rise");
        let now = self.model.now;
        let (reply_to, depth) = follows.map_or((None, 0), |(id, depth)| (Some(id), depth));
        self.model.mails.push(Mail {
            id,
            from,
            to,
            state: "waiting",
            depth,
            attempts: 0,
            at: now,
            expires: now + span,
            span,
            lease: None,
            reply_to,
            returned_to: None,
            reasons: 0,
            is_suspect: false,
        });
        let ask = self.model.asks.iter().find(|ask| Some(ask.message) == reply_to);
        if let Some(ask) = ask {
            self.model.replies.push((ask.ticket, id));
        }
    }

    /// Checks that a command succeeded only if the agent held the message, and returns whether it did.
    fn check_held(&mut self, reply: &Result<Value, Code>, id: u64, agent: usize, fence: u64) -> bool {
        let holds = self.model.holds(id, agent, fence);
        match reply {
            Err(Code::Exhausted) => {}
            Err(code) => assert_eq!((*code, holds), (Code::Stale, false), "message {id} under {fence}"),
            Ok(_) => assert!(holds, "message {id} is not leased under {fence}"),
        }
        holds
    }

    fn grant(&self, at: usize) -> Option<(usize, u64, u64)> {
        pick_recent(&self.grants, at, 3).copied()
    }

    fn any(&self, at: usize) -> Option<(u64, usize, &'static str)> {
        let mail = pick(&self.model.mails, at)?;
        Some((mail.id, mail.from, mail.state))
    }

    /// The message of the newest `sent`.
    fn newest_sent(&self) -> u64 {
        let sent = self.world.items().filter_map(|item| match item {
            Item::Event(4, 1, record) => Some(MailSent::get(&mut Reader::new(record)).unwrap().message.0),
            _ => None,
        });
        sent.last().expect("something was sent")
    }

    fn new_fence(&mut self, granted: &Value) -> u64 {
        let fence = granted["fence"].as_u64().unwrap();
        assert!(self.fences.insert(fence), "fence {fence} was used before");
        fence
    }

    /// Checks that an answer has the messages that the model expects, in order, and returns their leases: (message, fence).
    fn compare_leases(&mut self, expected: &[(u64, u32)], answer: &Value) -> Vec<(u64, u64)> {
        let (messages, mut leases) = (array(&answer["messages"]), Vec::new());
        let attempt = |message: &Value| (number(&message["message"]), number(&message["attempt"]) as u32);
        assert_eq!(messages.iter().map(attempt).collect::<Vec<_>>(), expected);
        for message in messages {
            let (id, fence) = (number(&message["message"]), self.new_fence(message));
            if let Some(lease) = self.model.mail(id).lease.as_mut() {
                lease.fence = fence;
            }
            leases.push((id, fence));
        }
        leases
    }

    /// Checks the messages that a reader got.
    fn compare_mail(&mut self, expected: &[(u64, u32)], answer: &Value) {
        for (id, fence) in self.compare_leases(expected, answer) {
            self.grants.push((self.model.mail(id).to, id, fence));
        }
    }

    /// Compares the answers to waiting requests, all messages and all counts.
    fn agree(&mut self) {
        let mut answers = std::mem::take(&mut self.model.answers);
        for (ticket, record) in self.world.answers() {
            match answers.remove(&ticket).unwrap_or_else(|| panic!("unexpected answer to #{ticket}")) {
                Answer::Mail(expected) => {
                    self.compare_mail(&expected, &self.world.decode("mail.receive", &record))
                }
                Answer::Carried(expected) => {
                    self.compare_pushes(&expected, &self.world.decode("mail.carry", &record))
                }
                Answer::Reply { message, state, reply } => {
                    let answer = self.world.decode("mail.request", &record);
                    assert_eq!(
                        (answer["message"].as_u64(), &answer["state"]),
                        (Some(message), &json!(state))
                    );
                    assert_eq!(answer["reply"]["message"].as_u64(), reply.map(|(id, _)| id));
                    if reply.is_some() {
                        self.new_fence(&answer["reply"]);
                    }
                }
            }
        }
        assert!(answers.is_empty(), "missing answers: {answers:?}");
        assert_eq!(self.world.fold.parked(), self.model.waits());
        for (agent, name) in AGENTS.into_iter().enumerate() {
            self.agree_on_box(agent, name);
            self.agree_on_endpoint(agent, name);
        }
    }

    fn agree_on_box(&mut self, agent: usize, name: &str) {
        let history = self.world.asked("mail.history", json!({"agent": name, "limit": 1000}));
        let mut shown = history["messages"].as_array().unwrap().clone();
        shown.reverse();
        let mine = |mail: &&Mail| mail.to == agent || mail.from == agent;
        let mails: Vec<&Mail> = self.model.mails.iter().filter(mine).collect();
        assert_eq!(shown.len(), mails.len(), "nothing is lost");
        for (shown, mail) in shown.iter().zip(&mails) {
            let lease = mail.lease.as_ref();
            let found = (&shown["message"], &shown["state"], &shown["attempts"], shown["fence"].as_u64());
            let expected =
                (&json!(mail.id), &json!(mail.state), &json!(mail.attempts), lease.map(|lease| lease.fence));
            assert_eq!(found, expected);
            let session = lease.map(|lease| lease.session).filter(|session| *session != push::WEBHOOK_SENDER);
            assert_eq!(shown["session"].as_u64(), session);
            assert_eq!(shown["reply_to"].as_u64(), mail.reply_to);
            assert_eq!(array(&shown["history"]).len() as u32, mail.reasons, "all reasons are kept");
            match mail.state {
                "leased" => assert_eq!(shown["at"], lease.unwrap().until.unwrap_or(0)),
                "waiting" if mail.at > self.model.now => assert_eq!(shown["at"], mail.at),
                _ => {}
            }
        }
        let inbox = self.world.asked("mail.inbox", json!({"agent": name, "limit": 1000}));
        let unread = mails.iter().filter(|l| l.to == agent && ["waiting", "leased"].contains(&l.state));
        let found: Vec<u64> =
            array(&inbox["messages"]).iter().map(|m| m["message"].as_u64().unwrap()).collect();
        assert_eq!(found, unread.map(|mail| mail.id).collect::<Vec<_>>(), "the mailbox in order");
        let boxes = self.world.asked("mail.boxes", json!({"prefix": name}));
        let Some(shown) = boxes["boxes"].get(0) else { return assert!(mails.is_empty()) };
        let mut sum = 0;
        for (word, state) in [
            ("unread", "waiting"),
            ("leased", "leased"),
            ("read", "read"),
            ("dead", "dead"),
            ("cancelled", "cancelled"),
        ] {
            let count = mails.iter().filter(|mail| mail.to == agent && mail.state == state).count();
            assert_eq!(shown[word], count, "{word} of {name}");
            sum += count;
        }
        assert_eq!(shown["sent"], sum, "the counts add up");
        assert_eq!(
            shown["readers"],
            self.model.waiting.iter().filter(|waiter| waiter.agent == agent).count()
        );
    }
}

proptest! {
    #![proptest_config(games(64))]

    #[test]
    fn mail_and_its_model_agree(actions in actions()) {
        Pair::play(&actions);
    }
}

#[test]
fn a_message_returned_at_its_expiry_is_not_delivered() {
    let mut pair = Pair::new();
    let send = Action::Send { from: 0, to: 0, expires_ms: None };
    let take = |reader, max, wait_ms, bound| Action::Receive { reader, max, lease_ms: 100, wait_ms, bound };
    for (span, action) in [
        (0, send.clone()),
        (0, send.clone()),
        (0, Action::Request { reader: 0, to: 1, wait_ms: 1 }),
        (0, send.clone()),
        (0, Action::Send { from: 0, to: 1, expires_ms: Some(1924) }),
        (518, Action::Ack { grant: 0 }),
        (0, take(2, 2, 0, true)),
        (596, Action::Pulse),
        (0, take(0, 1, 0, true)),
        (0, take(2, 2, 811, true)),
        (0, take(0, 1, 0, true)),
        (810, Action::Withdraw { ticket: 4857736851184054407 }),
    ] {
        pair.step(span, &action);
    }
}
