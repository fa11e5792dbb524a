//! Tests elections against a model with a leader and a queue for each name, in plain lists. It shares no code with the machine.
//!
//! Both get the same requests. After every entry they must agree on refusals, on leaders and their terms, and on the waiting candidates.
//!
//! Terms must rise, and a term must be valid only for its leader.
//! `SYNOD_LONG=1` runs ten thousand random lives.

use crate::common::grants::{self, Outcome};
use crate::common::play::{GRACE_MS, Handles, Restarts, agent, elements, games, handle, number, pick};
use crate::common::{Who, World, request};
use proptest::prelude::*;
use serde_json::json;
use std::collections::BTreeMap;
use synod_core::entry::Guard;
use synod_core::ids::Fence;
use synod_core::machine::Machine;
use synod_core::machines::election::Elections;
use synod_core::refusal::Code;

const AGENTS: [&str; 3] = ["heron", "wren", "robin"];
const NAMES: [&str; 3] = ["job", "report", "watch"];
const LEASE_MS: u64 = 30_000;

#[derive(Clone, Debug)]
enum Action {
    Campaign { who: usize, name: usize, wait_ms: u64, ttl_ms: Option<u64>, session: bool },
    Renew { name: usize, by: By, ttl_ms: u64 },
    Resign { name: usize, by: By },
    Transfer { name: usize, by: By, to: usize },
    Swap { name: usize },
    Guarded { name: usize, by: By },
    Depose { name: usize },
    Join { agent: usize },
    Leave { who: usize },
    Withdraw { wait: usize },
    GiveBack { name: usize },
    Restart,
    Retry { lost: usize },
    Pulse,
}

/// Which agent uses a term.
#[derive(Clone, Copy, Debug)]
enum By {
    /// Its leader.
    Leader,
    /// Another agent that knows its number.
    Other(usize),
    /// The previous leader, with its old term.
    Last,
}

fn actions() -> impl Strategy<Value = Vec<(u64, Action)>> {
    let spans = prop_oneof![6 => Just(0u64), 3 => 1u64..500, 2 => 500u64..5_000, 1 => 5_000u64..40_000];
    let name = || 0..NAMES.len();
    let by =
        || prop_oneof![6 => Just(By::Leader), 1 => any::<usize>().prop_map(By::Other), 2 => Just(By::Last)];
    let wait = prop_oneof![2 => Just(0u64), 1 => 1u64..3_000, 5 => Just(60_000u64)];
    let ttl = proptest::option::of(prop_oneof![100u64..3_000, 3_000u64..60_000]);
    let campaign = (any::<usize>(), name(), wait, ttl, prop::bool::weighted(0.3));
    let action = prop_oneof![
        12 => campaign.prop_map(|(who, name, wait_ms, ttl_ms, session)| {
            Action::Campaign { who, name, wait_ms, ttl_ms, session }
        }),
        3 => (name(), by(), 100u64..20_000).prop_map(|(name, by, ttl_ms)| Action::Renew { name, by, ttl_ms }),
        4 => (name(), by()).prop_map(|(name, by)| Action::Resign { name, by }),
        3 => (name(), by(), 0..AGENTS.len()).prop_map(|(name, by, to)| Action::Transfer { name, by, to }),
        1 => name().prop_map(|name| Action::Swap { name }),
        3 => (name(), by()).prop_map(|(name, by)| Action::Guarded { name, by }),
        1 => name().prop_map(|name| Action::Depose { name }),
        2 => any::<usize>().prop_map(|agent| Action::Join { agent }),
        1 => any::<usize>().prop_map(|who| Action::Leave { who }),
        2 => any::<usize>().prop_map(|wait| Action::Withdraw { wait }),
        1 => name().prop_map(|name| Action::GiveBack { name }),
        1 => Just(Action::Restart),
        2 => any::<usize>().prop_map(|lost| Action::Retry { lost }),
        1 => Just(Action::Pulse),
    ];
    proptest::collection::vec((spans, action), 1..100)
}

/// A term in the model.
#[derive(Clone, Debug)]
struct Lead {
    name: usize,
    /// A handle: an agent, or an agent and its session.
    who: String,
    /// The number, taken from the machine.
    term: u64,
    ticket: u64,
    ttl_ms: u64,
    /// `None`: as long as the session.
    until: Option<u64>,
}

/// A waiting candidate, or one whose connection ended with the node.
#[derive(Clone, Debug)]
struct Wait {
    ticket: u64,
    name: usize,
    who: String,
    bound: bool,
    ttl_ms: u64,
    wait_ms: u64,
    until: u64,
    key: String,
}

/// The model.
#[derive(Clone, Debug, Default)]
struct Model {
    restarts: Restarts,
    leads: Vec<Lead>,
    line: Vec<Wait>,
    detached: Vec<Wait>,
    outcomes: BTreeMap<u64, Outcome>,
    /// Previous leader and term of each name.
    last: BTreeMap<usize, (String, u64)>,
}

/// Whether two handles certainly belong to one process.
fn same_process(a: &str, b: &str) -> bool {
    a == b && a.contains('@')
}

impl Model {
    fn leader(&self, name: usize) -> Option<&Lead> {
        self.leads.iter().find(|lead| lead.name == name)
    }

    fn elect(&mut self, wait: Wait, ticket: u64, now: u64) {
        assert!(self.leader(wait.name).is_none(), "an election has one leader");
        self.outcomes.insert(ticket, Outcome::Granted);
        let until = (!wait.bound).then_some(now + wait.ttl_ms);
        let Wait { name, who, ttl_ms, .. } = wait;
        self.leads.push(Lead { name, who, term: 0, ticket, ttl_ms, until });
    }

    fn campaign(&mut self, wait: Wait, index: u64, now: u64) -> Outcome {
        if let Some(lead) =
            self.leads.iter_mut().find(|lead| lead.name == wait.name && same_process(&lead.who, &wait.who))
        {
            // Without a given length, the term keeps its own.
            let span = if wait.bound || wait.key.ends_with("default") { lead.ttl_ms } else { wait.ttl_ms };
            lead.until = lead.until.map(|until| until.max(now + span));
            return Outcome::Fine;
        }
        let before = |other: &&Wait| other.name == wait.name && other.ticket < wait.ticket;
        if self.leader(wait.name).is_none() && !self.line.iter().any(|other| before(&other)) {
            self.elect(wait, index, now);
            return Outcome::Granted;
        }
        if wait.wait_ms == 0 {
            return Outcome::Refused(Code::Held);
        }
        if self.line.iter().any(|other| other.name == wait.name && same_process(&other.who, &wait.who)) {
            return Outcome::Refused(Code::Conflict);
        }
        self.line.push(wait);
        self.line.sort_by_key(|wait| wait.ticket);
        Outcome::Parked
    }

    fn end(&mut self, which: impl Fn(&Lead) -> bool) {
        for lead in self.leads.iter().filter(|lead| which(lead)) {
            self.last.insert(lead.name, (lead.who.clone(), lead.term));
        }
        self.leads.retain(|lead| !which(lead));
    }

    fn end_waits(&mut self, which: impl Fn(&Wait) -> bool) {
        for wait in self.line.iter().filter(|wait| which(wait)) {
            self.outcomes.insert(wait.ticket, Outcome::Refused(Code::Held));
        }
        self.line.retain(|wait| !which(wait));
    }

    fn wake(&mut self, now: u64) {
        self.end_waits(|wait| wait.until <= now);
        self.detached.retain(|wait| wait.until > now);
        self.end(|lead| lead.until.is_some_and(|until| until <= now));
        self.settle(now);
    }

    fn settle(&mut self, now: u64) {
        for name in 0..NAMES.len() {
            let first = self.line.iter().position(|wait| wait.name == name);
            if let (None, Some(at)) = (self.leader(name), first) {
                let wait = self.line.remove(at);
                let ticket = wait.ticket;
                self.elect(wait, ticket, now);
            }
        }
    }

    fn restart(&mut self, was: u64, now: u64) {
        let grace = self.restarts.note(was, now);
        for lead in &mut self.leads {
            lead.until = lead
                .until
                .map(|until| if until > was { until.max(now + lead.ttl_ms.min(grace)) } else { until });
        }
        self.detached.append(&mut self.line);
        self.detached.iter_mut().for_each(|wait| wait.until = now + GRACE_MS);
    }
}

grants::pair!();

impl Pair {
    /// Sends a request to both. Returns what the model expects; nothing if there is nothing to send.
    fn apply(&mut self, action: &Action, index: u64, now: u64) -> Option<Outcome> {
        match *action {
            Action::Campaign { who, name, wait_ms, ttl_ms, session } => {
                let who = self.handles.somebody(&AGENTS, who);
                let bound = session && who.contains('@');
                self.requests += 1;
                let word = if ttl_ms.is_none() { "default" } else { "" };
                let wait = Wait {
                    ticket: index,
                    name,
                    who,
                    bound,
                    ttl_ms: ttl_ms.filter(|_| !bound).unwrap_or(LEASE_MS),
                    wait_ms,
                    until: now + wait_ms,
                    key: format!("k{}{word}", self.requests),
                };
                self.send_campaign(&wait);
                Some(self.model.campaign(wait, index, now))
            }
            Action::Retry { lost } => {
                let wait = pick(&self.model.detached, lost)?.clone();
                if !self.handles.know(&wait.who) {
                    return None;
                }
                let wait = Wait { until: now + wait.wait_ms, ..wait };
                self.send_campaign(&wait);
                let outcome = self.model.campaign(wait.clone(), index, now);
                if !matches!(outcome, Outcome::Refused(_)) {
                    self.model.detached.retain(|lost| lost.ticket != wait.ticket);
                }
                Some(outcome)
            }
            Action::Renew { name, by, ttl_ms } => {
                let (who, term, right) = self.speaker(name, by)?;
                let json = format!(r#"{{"election":"{}","term":{term},"ttl_ms":{ttl_ms}}}"#, NAMES[name]);
                self.world.send(Who::agent(&who), "election.renew", &json);
                if !right {
                    return Some(Outcome::Refused(Code::Stale));
                }
                let lead = self.model.leads.iter_mut().find(|lead| lead.name == name)?;
                lead.until = lead.until.map(|until| until.max(now + ttl_ms));
                Some(Outcome::Fine)
            }
            Action::Resign { name, by } => {
                let (who, term, right) = self.speaker(name, by)?;
                let json = format!(r#"{{"election":"{}","term":{term}}}"#, NAMES[name]);
                self.world.send(Who::agent(&who), "election.resign", &json);
                if !right {
                    return Some(Outcome::Refused(Code::Stale));
                }
                self.model.end(|lead| lead.name == name);
                Some(Outcome::Fine)
            }
            Action::Transfer { name, by, to } => {
                let (who, term, right) = self.speaker(name, by)?;
                let json = format!(r#"{{"election":"{}","term":{term},"to":"{}"}}"#, NAMES[name], AGENTS[to]);
                self.world.send(Who::agent(&who), "election.transfer", &json);
                if !right {
                    return Some(Outcome::Refused(Code::Stale));
                }
                let named = |wait: &Wait| wait.name == name && agent(&wait.who) == AGENTS[to];
                let Some(at) = self.model.line.iter().position(named) else {
                    return Some(Outcome::Refused(Code::NotFound));
                };
                self.model.end(|lead| lead.name == name);
                let wait = self.model.line.remove(at);
                let ticket = wait.ticket;
                self.model.elect(wait, ticket, now);
                Some(Outcome::Fine)
            }
            Action::Swap { name } => {
                let (who, term, _) = self.speaker(name, By::Leader)?;
                let resign = json!({"election.resign": {"election": NAMES[name], "term": term}});
                let campaign = json!({"election.campaign": {"election": NAMES[name]}});
                self.world.send(Who::agent(&who), "space.txn", json!({"commands": [resign, campaign]}));
                self.model.end(|lead| lead.name == name);
                if self.model.line.iter().any(|wait| wait.name == name) {
                    return Some(Outcome::Refused(Code::Held));
                }
                let wait = Wait {
                    ticket: index,
                    name,
                    who,
                    bound: false,
                    ttl_ms: LEASE_MS,
                    wait_ms: 0,
                    until: now,
                    key: String::new(),
                };
                self.model.elect(wait, index, now);
                Some(Outcome::Fine)
            }
            Action::Guarded { name, by } => {
                let (who, term, right) = self.speaker(name, by)?;
                let guard = Guard { machine: Elections::TAG, name: NAMES[name], fence: Fence(term) };
                let who = Who { guard: Some(guard), ..Who::agent(&who) };
                let put = request(who, "kv.put", r#"{"key":"k","value":1}"#).expect("a request");
                self.world.entry(&[put]);
                Some(if right { Outcome::Fine } else { Outcome::Refused(Code::Stale) })
            }
            Action::Depose { name } => {
                let json = format!(r#"{{"election":"{}"}}"#, NAMES[name]);
                self.world.send(Who::agent("owner"), "election.depose", &json);
                if self.model.leader(name).is_none() {
                    return Some(Outcome::Refused(Code::NotFound));
                }
                self.model.end(|lead| lead.name == name);
                Some(Outcome::Fine)
            }
            Action::Join { agent } => {
                self.handles.join(&mut self.world, AGENTS[agent % AGENTS.len()], &[]);
                Some(Outcome::Fine)
            }
            Action::Leave { who } => {
                let handle = self.handles.leave(&mut self.world, who)?;
                self.model.end_waits(|wait| wait.who == handle);
                self.model.end(|lead| lead.who == handle && lead.until.is_none());
                Some(Outcome::Fine)
            }
            Action::Withdraw { wait } => {
                let wait = pick(&self.model.line, wait)?.clone();
                self.world.withdraw(wait.ticket, &wait.who);
                self.model.line.retain(|other| other.ticket != wait.ticket);
                Some(Outcome::Fine)
            }
            Action::GiveBack { name } => {
                let lead = self.model.leader(name)?.clone();
                self.world.withdraw(lead.ticket, &lead.who);
                self.model.end(|other| other.ticket == lead.ticket && agent(&other.who) == agent(&lead.who));
                Some(Outcome::Fine)
            }
            Action::Pulse | Action::Restart => None,
        }
    }

    /// The caller for a name and term, and whether it leads.
    fn speaker(&self, name: usize, by: By) -> Option<(String, u64, bool)> {
        let lead = self.model.leader(name).filter(|lead| lead.term > 0);
        let (who, term) = match by {
            By::Leader => lead.map(|lead| (lead.who.clone(), lead.term))?,
            By::Other(dice) => (self.handles.somebody(&AGENTS, dice), lead?.term),
            By::Last => self.model.last.get(&name).filter(|(_, term)| *term > 0)?.clone(),
        };
        let who = self.handles.alive(&who);
        let right = lead.is_some_and(|lead| agent(&lead.who) == agent(&who) && lead.term == term);
        Some((who, term, right))
    }

    fn send_campaign(&mut self, wait: &Wait) {
        let end = match wait.bound {
            true => r#","session":true"#.to_owned(),
            false if wait.key.ends_with("default") => String::new(),
            false => format!(r#","ttl_ms":{}"#, wait.ttl_ms),
        };
        let json = format!(r#"{{"election":"{}","wait_ms":{}{end}}}"#, NAMES[wait.name], wait.wait_ms);
        let who = Who { key: Some(&wait.key), ..Who::agent(&wait.who) };
        self.world.send(who, "election.campaign", &json);
    }

    /// Compares the results of this entry, and the whole state.
    fn compare(&mut self) {
        let expected = std::mem::take(&mut self.model.outcomes);
        for (ticket, grant) in
            grants::compare(&self.world, expected, (Elections::TAG, "term"), &mut self.newest)
        {
            // The model cannot predict the number of a term.
            if let Some(lead) =
                self.model.leads.iter_mut().find(|lead| lead.term == 0 && lead.ticket == ticket)
            {
                lead.term = number(&grant["term"]);
            }
        }
        self.compare_state();
    }

    fn compare_state(&self) {
        let now = self.world.fold.time().0;
        for (at, name) in NAMES.iter().enumerate() {
            let observed = self.world.asked("election.observe", format!(r#"{{"election":"{name}"}}"#));
            let leader = observed
                .get("leader")
                .map(|leader| (handle(leader), number(&leader["term"]), number(&leader["until"])));
            let lead = self.model.leader(at).filter(|lead| lead.until.is_none_or(|until| until > now));
            let expected = lead.map(|lead| (lead.who.clone(), lead.term, lead.until.unwrap_or(0)));
            assert_eq!(leader, expected, "who leads `{name}`");
            let standing =
                self.world.asked("election.candidates", format!(r#"{{"election":"{name}","limit":1000}}"#));
            let line: Vec<(u64, String)> = elements(&standing["candidates"])
                .map(|shown| (number(&shown["ticket"]), handle(shown)))
                .collect();
            let waits = self.model.line.iter().filter(|wait| wait.name == at);
            let expected: Vec<_> = waits.map(|wait| (wait.ticket, wait.who.clone())).collect();
            assert_eq!(line, expected, "the candidates for `{name}`");
            assert_eq!(
                number(&observed["candidates"]),
                line.len() as u64,
                "the number of candidates for `{name}`"
            );
        }
    }
}

proptest! {
    #![proptest_config(games(200))]

    /// Machine and model agree after every entry.
    #[test]
    fn elections_do_what_the_model_says(actions in actions()) {
        let mut pair = Pair::default();
        for (span, action) in &actions {
            pair.act(*span, action);
        }
        pair.world.check_replay();
    }
}
