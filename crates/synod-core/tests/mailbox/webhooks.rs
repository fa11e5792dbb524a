//! Random actions on endpoints and pushes, applied to the state machine and the model.

use super::push::{Came, WebhookSender};
use super::{AGENTS, Pair};
use crate::common::Who;
use crate::common::play::pick_recent;
use proptest::prelude::*;
use serde_json::{Value, json};
use synod_core::refusal::Code;

#[derive(Clone, Debug)]
pub enum PushAction {
    Endpoint { agent: usize, named: bool },
    Carry { max: usize, wait_ms: u64 },
    Report { attempt: usize, came: usize, chance: u64, retry_after: u64 },
}

pub fn push_actions() -> impl Strategy<Value = PushAction> {
    let wait = prop_oneof![2 => Just(0u64), 3 => 1u64..20_000];
    let pause = prop_oneof![3 => Just(0u64), 1 => 1u64..5_000, 1 => Just(9_999_999)];
    prop_oneof![
        2 => (0..3usize, any::<u8>()).prop_map(|(agent, n)| PushAction::Endpoint { agent, named: n % 5 > 0 }),
        5 => (1..4usize, wait).prop_map(|(max, wait_ms)| PushAction::Carry { max, wait_ms }),
        6 => (any::<usize>(), any::<usize>(), 0..1u64 << 32, pause).prop_map(
            |(attempt, came, chance, retry_after)| PushAction::Report { attempt, came, chance, retry_after }
        ),
    ]
}

impl Pair {
    fn node(&mut self, name: &str, body: Value) -> Result<Value, Code> {
        self.world.call(Who::node(), name, body).map_err(|refusal| refusal.code)
    }

    pub fn push_action(&mut self, push_action: &PushAction) {
        match *push_action {
            // Setting an endpoint can make a message due. On a running node, a webhook sender always waits for it. Here, a waiting `receive` request gets it only with the next change of the mailbox, which the model does not cover.
            PushAction::Endpoint { agent, named: true } if self.model.makes_mail_due(agent) => {
                self.world.pulse();
            }
            PushAction::Endpoint { agent, named } => {
                let url = if named { "https://nest.example/" } else { "" };
                let body = json!({"endpoint": url, "secret": "sealed_x"});
                self.world.try_as(AGENTS[agent], "agent.endpoint", body).unwrap();
                self.model.set_endpoint(agent, named);
            }
            PushAction::Carry { max, wait_ms } => {
                let reply = self.node("mail.carry", json!({"max": max, "wait_ms": wait_ms})).unwrap();
                let ticket = self.world.fold.index().0;
                self.tickets.push((3, ticket));
                let started = self.model.start_pushes(max, ticket);
                if started.is_empty() && wait_ms > 0 {
                    let until = self.model.now + wait_ms;
                    self.model.webhook_senders.push(WebhookSender { ticket, max, until });
                } else {
                    self.compare_pushes(&started, &reply);
                }
            }
            PushAction::Report { attempt, came, chance, retry_after } => {
                let Some(&(id, fence)) = pick_recent(&self.push_attempts, attempt, 2) else {
                    return self.pulse();
                };
                let word = ["delivered", "failed", "failed", "failed", "failed", "gone", "unsent"][came % 7];
                let body = json!({"message": id, "fence": fence, "came": word, "took_ms": 1, "chance": chance, "retry_after_ms": retry_after});
                let is_pushing = self.model.is_pushing(id, fence);
                let reply = self.node("mail.report", body);
                if !is_pushing {
                    assert_eq!(reply.unwrap_err(), Code::Stale, "push {fence} has ended");
                    return;
                }
                self.model.end_push(id, Came { word, chance, retry_after });
                let (reply, now) = (reply.unwrap(), self.model.now);
                let mail = self.model.mail(id).clone();
                assert_eq!(reply["state"], mail.state);
                let waits = mail.state == "waiting" && mail.at > now;
                assert_eq!(reply["at"], if waits { mail.at } else { 0 });
            }
        }
    }

    /// Checks that the webhook sender got the messages that the model expects.
    pub fn compare_pushes(&mut self, expected: &[(u64, u32)], answer: &Value) {
        let leases = self.compare_leases(expected, answer);
        self.push_attempts.extend(leases);
    }

    /// Compares the state of an agent's endpoint.
    pub fn agree_on_endpoint(&self, agent: usize, name: &str) {
        let shown = self.world.asked("agent.show", json!({"agent": name}));
        let Some(push) = &self.model.endpoints[agent] else { return assert!(shown.get("push").is_none()) };
        let found = (&shown["push"]["breaker"], &shown["push"]["failures"]);
        assert_eq!(found, (&json!(push.state), &json!(push.failures)), "the endpoint of {name}");
    }
}
