//! Compares locks with a simple model that shares no code with the state machine.
//!
//! Both get the same random commands. After every entry they must agree on refusals, grants, all locks with their expiry, and all waiting requests.
//! The test also checks that no two locks conflict and that there is no deadlock.
//! `SYNOD_LONG=1` runs ten thousand cases.

mod model;

use crate::common::grants::{self, Outcome};
use crate::common::play::{Handles, agent, elements, games, handle, number, pick, text};
use crate::common::{Who, World, request};
use model::{Hold, LEASE_MS, Model, NAMES, Wait};
use proptest::prelude::*;
use serde_json::Value;
use std::collections::{BTreeMap, BTreeSet};
use synod_core::machine::Machine;
use synod_core::machines::lock::Locks;
use synod_core::refusal::Code;

const AGENTS: [&str; 3] = ["heron", "wren", "robin"];

#[derive(Clone, Debug)]
enum Action {
    Acquire { who: usize, names: Vec<usize>, shared: bool, wait_ms: u64, ttl_ms: Option<u64>, session: bool },
    Release { lock: usize, who: Option<usize> },
    Swap { lock: usize, names: Vec<usize> },
    Renew { lock: usize, ttl_ms: u64 },
    Break { lock: usize },
    Join { agent: usize },
    Leave { who: usize },
    Withdraw { wait: usize },
    GiveBack { lock: usize },
    Restart,
    Retry { lost: usize },
    Pulse,
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let spans = prop_oneof![6 => Just(0u64), 3 => 1u64..500, 2 => 500u64..5_000, 1 => 5_000u64..40_000];
    // Half of all requests are for a few names, so that many requests wait.
    let name = || prop_oneof![1 => 0..NAMES.len(), 1 => prop::sample::select(vec![0usize, 2, 6])];
    let names = move || proptest::collection::vec(name(), 1..4);
    let wait = prop_oneof![2 => Just(0u64), 1 => 1u64..3_000, 5 => Just(60_000u64)];
    let ttl = proptest::option::of(prop_oneof![100u64..3_000, 3_000u64..60_000]);
    let acquire = (any::<usize>(), names(), prop::bool::weighted(0.3), wait, ttl, prop::bool::weighted(0.3));
    let action = prop_oneof![
        14 => acquire.prop_map(|(who, names, shared, wait_ms, ttl_ms, session)| {
            Action::Acquire { who, names, shared, wait_ms, ttl_ms, session }
        }),
        6 => (any::<usize>(), proptest::option::weighted(0.1, any::<usize>()))
            .prop_map(|(lock, who)| Action::Release { lock, who }),
        2 => (any::<usize>(), names()).prop_map(|(lock, names)| Action::Swap { lock, names }),
        2 => (any::<usize>(), 100u64..20_000).prop_map(|(lock, ttl_ms)| Action::Renew { lock, ttl_ms }),
        1 => any::<usize>().prop_map(|lock| Action::Break { lock }),
        2 => any::<usize>().prop_map(|agent| Action::Join { agent }),
        1 => any::<usize>().prop_map(|who| Action::Leave { who }),
        2 => any::<usize>().prop_map(|wait| Action::Withdraw { wait }),
        1 => any::<usize>().prop_map(|lock| Action::GiveBack { lock }),
        1 => Just(Action::Restart),
        2 => any::<usize>().prop_map(|lost| Action::Retry { lost }),
        1 => Just(Action::Pulse),
    ];
    proptest::collection::vec((spans, action), 1..100)
}

grants::pair!();

impl Pair {
    /// Applies an action to both and returns the outcome that the model expects; none if the action is not possible.
    fn apply(&mut self, action: &Action, index: u64, now: u64) -> Option<Outcome> {
        match action {
            Action::Acquire { who, names, shared, wait_ms, ttl_ms, session } => {
                let who = self.handles.somebody(&AGENTS, *who);
                let bound = *session && who.contains('@');
                self.requests += 1;
                let wait = Wait {
                    ticket: index,
                    who,
                    names: distinct(names),
                    shared: *shared,
                    bound,
                    ttl_ms: ttl_ms.filter(|_| !bound).unwrap_or(LEASE_MS),
                    wait_ms: *wait_ms,
                    until: now + wait_ms,
                    key: format!("k{}", self.requests),
                };
                self.send_acquire(&wait);
                Some(self.model.acquire(wait, index, now))
            }
            Action::Retry { lost } => {
                let wait = pick(&self.model.detached, *lost)?.clone();
                if !self.handles.know(&wait.who) {
                    return None;
                }
                let wait = Wait { until: now + wait.wait_ms, ..wait };
                self.send_acquire(&wait);
                let outcome = self.model.acquire(wait.clone(), index, now);
                if !matches!(outcome, Outcome::Refused(_)) {
                    self.model.detached.retain(|lost| lost.ticket != wait.ticket);
                }
                Some(outcome)
            }
            Action::Release { lock, who } => {
                let hold = self.known_lock(*lock)?;
                let by = match who {
                    Some(who) => self.handles.somebody(&AGENTS, *who),
                    None => hold.who.clone(),
                };
                let by = self.handles.alive(&by);
                let json = format!(r#"{{"lock":{},"fence":{}}}"#, hold.lock, hold.fence);
                self.world.send(Who::agent(&by), "lock.release", &json);
                if agent(&by) != agent(&hold.who) {
                    return Some(Outcome::Refused(Code::Stale));
                }
                self.model.end(|other| other.lock == hold.lock);
                Some(Outcome::Fine)
            }
            Action::Swap { lock, names } => {
                let hold = self.known_lock(*lock)?;
                if !self.handles.know(&hold.who) {
                    return None;
                }
                let wait = Wait {
                    ticket: index,
                    who: hold.who.clone(),
                    names: distinct(names),
                    shared: false,
                    bound: false,
                    ttl_ms: LEASE_MS,
                    wait_ms: 0,
                    until: now,
                    key: String::new(),
                };
                let json = format!(
                    r#"{{"commands":[{{"lock.release":{{"lock":{},"fence":{}}}}},{{"lock.acquire":{}}}]}}"#,
                    hold.lock,
                    hold.fence,
                    json_of(&wait)
                );
                self.world.send(Who::agent(&hold.who), "space.txn", &json);
                self.model.end(|other| other.lock == hold.lock);
                Some(match self.model.acquire(wait, index, now) {
                    Outcome::Granted => Outcome::Fine,
                    other => other,
                })
            }
            Action::Renew { lock, ttl_ms } => {
                let hold = self.known_lock(*lock)?;
                let by = self.handles.alive(&hold.who);
                let json = format!(r#"{{"lock":{},"fence":{},"ttl_ms":{ttl_ms}}}"#, hold.lock, hold.fence);
                self.world.send(Who::agent(&by), "lock.renew", &json);
                let hold = self.model.holds.iter_mut().find(|other| other.lock == hold.lock)?;
                hold.until = hold.until.map(|until| until.max(now + ttl_ms));
                Some(Outcome::Fine)
            }
            Action::Break { lock } => {
                let hold = self.known_lock(*lock)?;
                self.world.send(Who::agent("owner"), "lock.break", format!(r#"{{"lock":{}}}"#, hold.lock));
                self.model.end(|other| other.lock == hold.lock);
                Some(Outcome::Fine)
            }
            Action::Join { agent } => {
                self.handles.join(&mut self.world, AGENTS[agent % AGENTS.len()], &[]);
                Some(Outcome::Fine)
            }
            Action::Leave { who } => {
                let handle = self.handles.leave(&mut self.world, *who)?;
                self.model.end_waits(|wait| wait.who == handle);
                self.model.end(|hold| hold.who == handle && hold.until.is_none());
                Some(Outcome::Fine)
            }
            Action::Withdraw { wait } => {
                let wait = pick(&self.model.waiting, *wait)?.clone();
                self.world.withdraw(wait.ticket, &wait.who);
                self.model.waiting.retain(|other| other.ticket != wait.ticket);
                Some(Outcome::Fine)
            }
            Action::GiveBack { lock } => {
                let hold = self.known_lock(*lock)?;
                self.world.withdraw(hold.ticket, &hold.who);
                self.model.end(|other| other.ticket == hold.ticket && agent(&other.who) == agent(&hold.who));
                Some(Outcome::Fine)
            }
            Action::Pulse | Action::Restart => None,
        }
    }

    /// A lock whose number and fence are known.
    fn known_lock(&self, dice: usize) -> Option<Hold> {
        let known: Vec<&Hold> = self.model.holds.iter().filter(|hold| hold.lock > 0).collect();
        pick(&known, dice).map(|hold| (*hold).clone())
    }

    fn send_acquire(&mut self, wait: &Wait) {
        let who = Who { key: Some(&wait.key), ..Who::agent(&wait.who) };
        self.world.send(who, "lock.acquire", json_of(wait));
    }

    /// Compares the outcomes of this entry and the whole state.
    fn compare(&mut self) {
        let expected = std::mem::take(&mut self.model.outcomes);
        for (ticket, grant) in grants::compare(&self.world, expected, (Locks::TAG, "fence"), &mut self.newest)
        {
            // The model cannot predict the numbers of a lock. It may have ended within the same entry.
            if let Some(hold) =
                self.model.holds.iter_mut().find(|hold| hold.lock == 0 && hold.ticket == ticket)
            {
                (hold.lock, hold.fence) = (number(&grant["lock"]), number(&grant["fence"]));
            }
        }
        self.compare_state();
        self.model.check();
    }

    fn compare_state(&self) {
        let listed = self.world.asked("lock.list", r#"{"limit":1000}"#);
        let locks: BTreeMap<u64, (String, Vec<String>, bool, u64)> = elements(&listed["locks"])
            .map(|lock| {
                let shared = lock["shared"].as_bool().unwrap_or_default();
                (number(&lock["lock"]), (handle(lock), texts(&lock["names"]), shared, number(&lock["until"])))
            })
            .collect();
        let expected = self
            .model
            .holds
            .iter()
            .filter(|hold| hold.until.is_none_or(|until| until > self.world.fold.time().0))
            .map(|hold| {
                let until = hold.until.unwrap_or(0);
                (hold.lock, (hold.who.clone(), spelled(&hold.names), hold.shared, until))
            })
            .collect();
        assert_eq!(locks, expected, "all locks");
        let waiting = self.world.asked("lock.waits", r#"{"limit":1000}"#);
        let waiting: Vec<(u64, String, Vec<String>, bool)> = elements(&waiting["waits"])
            .map(|wait| {
                assert!(elements(&wait["behind"]).next().is_some(), "each waiting request is blocked");
                let shared = wait["shared"].as_bool().unwrap_or_default();
                (number(&wait["ticket"]), text(&wait["agent"]), texts(&wait["names"]), shared)
            })
            .collect();
        let expected: Vec<_> = self
            .model
            .waiting
            .iter()
            .map(|wait| (wait.ticket, agent(&wait.who).to_owned(), spelled(&wait.names), wait.shared))
            .collect();
        assert_eq!(waiting, expected, "all waiting requests");
    }
}

fn json_of(wait: &Wait) -> String {
    let names: Vec<&str> = wait.names.iter().map(|name| NAMES[*name].0).collect();
    let end =
        if wait.bound { r#""session":true"#.to_owned() } else { format!(r#""ttl_ms":{}"#, wait.ttl_ms) };
    let wait_ms = if wait.wait_ms > 0 { format!(r#","wait_ms":{}"#, wait.wait_ms) } else { String::new() };
    format!(r#"{{"names":{names:?},"shared":{},{end}{wait_ms}}}"#, wait.shared)
}

/// The names in their order, without repetitions.
fn distinct(names: &[usize]) -> Vec<usize> {
    let mut seen = BTreeSet::new();
    names.iter().copied().filter(|name| seen.insert(*name)).collect()
}

fn spelled(names: &[usize]) -> Vec<String> {
    names.iter().map(|name| NAMES[*name].1.to_owned()).collect()
}

fn texts(value: &Value) -> Vec<String> {
    elements(value).map(text).collect()
}

#[test]
fn a_session_is_bound_to_so_many_locks_and_waits() {
    let mut world = World::new();
    world.run_as("heron", "lock.acquire", r#"{"names":["a"]}"#);
    let joined = world.run_as("wren", "agent.join", "{}");
    let wren = Who::agent(joined["handle"].as_str().unwrap());
    let body = r#"{"names":["a"],"wait_ms":60000,"session":true}"#;
    let waits: Vec<_> = (0..1_024).map(|_| request(wren, "lock.acquire", body).unwrap()).collect();
    world.entry(&waits);
    assert_eq!(world.fold.parked(), waits.len());
    let refusal = world.call(wren, "lock.acquire", r#"{"names":["b"],"session":true}"#).unwrap_err();
    assert_eq!(refusal.code, Code::Exhausted);
    assert!(
        refusal.text.starts_with("this session holds or waits for 1024 locks, the maximum; release some"),
        "{refusal}"
    );
}

#[test]
fn an_agent_has_so_many_names_at_once() {
    let mut world = World::new();
    let names = |n: usize| -> String {
        let names: Vec<String> = (0..64).map(|m| format!("\"f{n}/{m}\"")).collect();
        format!(r#"{{"names":[{}],"ttl_ms":60000}}"#, names.join(","))
    };
    let locks: Vec<_> =
        (0..64).map(|n| request(Who::agent("heron"), "lock.acquire", names(n)).unwrap()).collect();
    world.entry(&locks);
    let refusal = world.call(Who::agent("heron"), "lock.acquire", r#"{"names":["one"]}"#).unwrap_err();
    assert_eq!(refusal.code, Code::Exhausted);
    assert!(refusal.text.starts_with("you hold or wait for 4096 of at most 4096 names"), "{refusal}");
    world.run_as("wren", "lock.acquire", r#"{"names":["one"]}"#);
}

proptest! {
    #![proptest_config(games(200))]

    /// State machine and model agree after every entry.
    #[test]
    fn locks_do_what_the_model_says(actions in actions()) {
        let mut pair = Pair::default();
        for (span, action) in &actions {
            pair.act(*span, action);
        }
        pair.world.check_replay();
    }
}
