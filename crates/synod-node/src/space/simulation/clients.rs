//! The clients of the simulation, and checks of the answers that they get.
//!
//! Like the SDK, a client repeats a request with its key on any replica until it has an answer.

use super::dice::Chance;
use crate::common::request::{Asked, Submission};
use crate::handle::Handle;
use crate::space::queues::pending::{Outcome, Pending};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::pin::Pin;
use std::task::{Context, Poll, Waker};
use synod_core::catalogue::{Class, Spec, find};
use synod_core::entry::{Envelope, Request};

/// What a client is doing.
enum Doing {
    Nothing,
    /// A command with a request key, sent or to be sent again.
    Command {
        key: String,
        verb: &'static str,
        fields: Value,
        sent: Option<Pending>,
    },
    /// A query, with the number of acknowledged pushes when it was sent.
    Query {
        sent: Asked,
        known: u64,
    },
}

/// A simulated client.
pub struct Client {
    name: String,
    doing: Doing,
    commands: u64,
}

/// Checks whether all answers are consistent.
#[derive(Default)]
pub struct Judge {
    /// The task of each acknowledged push, by request key.
    pub pushed: BTreeMap<String, u64>,
    /// The request key that got each fence.
    fences: BTreeMap<u64, String>,
    /// Violations that were found.
    pub wrong: Vec<String>,
}

impl Judge {
    fn check(&mut self, key: &str, verb: &str, reply: &Value) {
        if verb == "push" {
            let task = reply["task"].as_u64().unwrap_or_default();
            if self.pushed.insert(key.to_owned(), task).is_some_and(|before| before != task)
                || self.pushed.values().filter(|other| **other == task).count() > 1
            {
                self.wrong.push(format!("{key} got task {task}, which belongs to another request"));
            }
        }
        let found = reply["tasks"].as_array().into_iter().flatten().chain([reply]);
        for fence in found.filter_map(|grant| grant["fence"].as_u64()) {
            if self.fences.insert(fence, key.to_owned()).is_some_and(|other| other != key) {
                self.wrong.push(format!("fence {fence} was issued twice"));
            }
        }
    }
}

fn spec(machine: &str, verb: &str) -> &'static Spec {
    find(machine, verb).unwrap()
}

fn poll<F: Future + Unpin>(future: &mut F) -> Option<F::Output> {
    match Pin::new(future).poll(&mut Context::from_waker(Waker::noop())) {
        Poll::Ready(output) => Some(output),
        Poll::Pending => None,
    }
}

fn encode(spec: &Spec, fields: &Value, request: &mut Request, salts: &mut dyn FnMut(u32) -> [u8; 16]) {
    synod_core::json::encode(spec, &fields.to_string(), request, &mut |nth| salts(nth)).unwrap();
}

impl Client {
    /// A client of this number.
    pub fn new(nth: usize) -> Client {
        Client { name: format!("agent-{nth}"), doing: Doing::Nothing, commands: 0 }
    }

    /// Whether it has no request in progress.
    pub fn is_idle(&self) -> bool {
        matches!(self.doing, Doing::Nothing)
    }

    /// Chooses a random request and sends it to this replica.
    pub fn begin(&mut self, replica: &Handle, chance: &mut Chance, judge: &Judge) {
        self.commands += 1;
        let key = format!("{}-{}", self.name, self.commands);
        let (verb, fields) = match chance.below(10) {
            0..4 => ("push", json!({"queue": "q", "body": self.commands})),
            4..6 => ("claim", json!({"queue": "q", "lease_ms": 1000 + chance.below(9000)})),
            6 => ("claim", json!({"queue": "q", "max": 3, "wait_ms": 2000})),
            _ => {
                let stats = spec("queue", "stats");
                let mut request = Request::default();
                encode(stats, &json!({"queue": "q"}), &mut request, &mut |_| [0; 16]);
                let sent = replica.ask("owner", request.bytes, stats, None);
                self.doing = Doing::Query { sent, known: judge.pushed.len() as u64 };
                return;
            }
        };
        self.doing = Doing::Command { key, verb, fields, sent: None };
    }

    /// Checks for an answer, and repeats the request on this replica if there was none. Without `chance` no connection breaks.
    pub fn go_on(&mut self, replica: &Handle, mut chance: Option<&mut Chance>, judge: &mut Judge) {
        let mut breaks = |once_in| chance.as_mut().is_some_and(|chance| chance.one_in(once_in));
        match &mut self.doing {
            Doing::Nothing => {}
            Doing::Query { sent, known } => match poll(sent) {
                None => {}
                Some(Err(_)) => self.doing = Doing::Nothing,
                Some(Ok(answer)) => {
                    let shown: Value = serde_json::from_str(&answer.json).unwrap();
                    if shown["pushed"].as_u64().unwrap_or_default() < *known {
                        judge.wrong.push(format!("after {known} pushes a query returned {shown}"));
                    }
                    self.doing = Doing::Nothing;
                }
            },
            Doing::Command { key, verb, fields, sent } => {
                let Some(pending) = sent else {
                    *sent = Some(replica.submit(submission(replica, &self.name, key, verb, fields)));
                    return;
                };
                match poll(pending) {
                    None if breaks(12) => *sent = None,
                    None => {}
                    Some(Err(_)) => *sent = None,
                    Some(Ok(settled)) if breaks(20) => {
                        drop(settled);
                        *sent = None;
                    }
                    Some(Ok(mut settled)) => {
                        settled.written();
                        match &settled.outcome {
                            Outcome::Replied { json } | Outcome::Repeated { json, .. } => {
                                judge.check(key, verb, &serde_json::from_str(json).unwrap());
                            }
                            // The queue may not exist yet, or the client is paused because many of its leases expired.
                            Outcome::Refused { .. } if *verb == "claim" => {}
                            other => judge.wrong.push(format!("{key}: {verb} returned {other:?}")),
                        }
                        self.doing = Doing::Nothing;
                    }
                }
            }
        }
    }
}

/// A queue command as the HTTP API submits it.
pub fn submission(replica: &Handle, agent: &str, key: &str, verb: &str, fields: &Value) -> Submission {
    let (machine, verb) = verb.split_once('.').unwrap_or(("queue", verb));
    let spec = spec(machine, verb);
    let mut request = Request::new(&Envelope {
        principal: "owner",
        agent,
        key: Some(key),
        sequence: None,
        ..Envelope::default()
    });
    encode(spec, fields, &mut request, &mut replica.salts(agent, Some(key)));
    let class = if spec.class == Class::Normal { Class::Normal } else { Class::Reserved };
    Submission { request, class, agent: agent.to_owned(), key: Some(key.to_owned()), deadline: None, spec }
}
