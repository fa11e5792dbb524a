//! The model: a list of locks and a list of waiting requests.
//!
//! It finds overlapping names by testing a list of paths.
//! It has no index and no watchers: after every change it checks all waiting requests in order and grants those without a conflict.
//! It finds deadlocks by following all conflicts.

use crate::common::grants::Outcome;
use crate::common::play::{GRACE_MS, Restarts};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::refusal::Code;

pub const LEASE_MS: u64 = 30_000;

/// Names as sent, and in normalized form.
pub const NAMES: [(&str, &str); 14] = [
    ("a", "a"),
    ("./b", "b"),
    ("a/a", "a/a"),
    ("a//b", "a/b"),
    ("b/a", "b/a"),
    ("a/b/a", "a/b/a"),
    ("a/", "a/**"),
    ("b/**", "b/**"),
    ("*/a", "*/a"),
    ("a/*", "a/*"),
    ("**/b", "**/b"),
    ("?", "?"),
    ("a/**/a", "a/**/a"),
    ("**", "**"),
];

/// A lock.
#[derive(Clone, Debug)]
pub struct Hold {
    pub lock: u64,
    pub fence: u64,
    /// A handle: an agent, or an agent and its session.
    pub who: String,
    pub names: Vec<usize>,
    pub shared: bool,
    pub ttl_ms: u64,
    /// `None`: until the session ends.
    pub until: Option<u64>,
    pub ticket: u64,
}

/// A waiting request, or one whose connection was lost when the node stopped.
#[derive(Clone, Debug)]
pub struct Wait {
    pub ticket: u64,
    pub who: String,
    pub names: Vec<usize>,
    pub shared: bool,
    pub bound: bool,
    pub ttl_ms: u64,
    pub wait_ms: u64,
    pub until: u64,
    pub key: String,
}

/// The state of the model.
#[derive(Clone, Debug, Default)]
pub struct Model {
    restarts: Restarts,
    pub holds: Vec<Hold>,
    pub waiting: Vec<Wait>,
    pub detached: Vec<Wait>,
    /// The outcomes of this entry by ticket.
    pub outcomes: BTreeMap<u64, Outcome>,
    /// Owners that lost a lock in this request, or got one by an old ticket: they may be deadlocked now.
    pub changed_owners: BTreeSet<String>,
}

/// What can wait and be waited for: a session, or a lock or request without one, by its ticket.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Party<'m> {
    Session(&'m str),
    Hold(u64),
    Wait(u64),
}

impl<'m> Party<'m> {
    fn of(who: &'m str, without_session: Party<'m>) -> Party<'m> {
        if same_process(who, who) { Party::Session(who) } else { without_session }
    }
}

/// Whether two owners are certainly one process.
fn same_process(a: &str, b: &str) -> bool {
    a == b && a.contains('@')
}

/// All paths of up to four parts `a` or `b`: enough to find every overlap of the names above.
fn paths() -> Vec<Vec<&'static str>> {
    let mut all: Vec<Vec<&str>> = vec![vec!["a"], vec!["b"]];
    for from in 0..14 {
        for part in ["a", "b"] {
            let longer = all[from].iter().copied().chain([part]).collect();
            all.push(longer);
        }
    }
    all
}

fn matches_path(name: &[&str], path: &[&str]) -> bool {
    match (name.first(), path.first()) {
        (None, None) => true,
        (Some(&"**"), _) => (0..=path.len()).any(|n| matches_path(&name[1..], &path[n..])),
        (Some(&part), Some(&first)) => {
            (part == "*" || part == "?" || part == first) && matches_path(&name[1..], &path[1..])
        }
        _ => false,
    }
}

/// Which of the names above overlap.
fn overlap_table() -> Vec<Vec<bool>> {
    let parts: Vec<Vec<&str>> = NAMES.iter().map(|(_, name)| name.split('/').collect()).collect();
    let paths = paths();
    let overlap =
        |a: &[&str], b: &[&str]| paths.iter().any(|path| matches_path(a, path) && matches_path(b, path));
    parts.iter().map(|a| parts.iter().map(|b| overlap(a, b)).collect()).collect()
}

thread_local!(static OVERLAP: Vec<Vec<bool>> = overlap_table());

fn overlap(a: usize, b: usize) -> bool {
    OVERLAP.with(|table| table[a][b])
}

/// Whether a lock on `wide` also covers `name`.
fn covers(wide: usize, name: usize) -> bool {
    wide == name || (!NAMES[name].1.contains(['*', '?']) && overlap(wide, name))
}

impl Model {
    /// The parties of all locks and earlier requests that conflict with a request.
    fn blockers<'m>(&'m self, wait: &'m Wait) -> Vec<Party<'m>> {
        let mut found = Vec::new();
        for &name in &wait.names {
            let covered = self.holds.iter().any(|hold| {
                same_process(&hold.who, &wait.who)
                    && (wait.shared || !hold.shared)
                    && hold.names.iter().any(|wide| covers(*wide, name))
            });
            if covered {
                continue;
            }
            let hits = |who: &str, shared: bool, names: &[usize]| {
                !(same_process(who, &wait.who) || (shared && wait.shared))
                    && names.iter().any(|other| overlap(*other, name))
            };
            found.extend(
                self.holds
                    .iter()
                    .filter(|hold| hits(&hold.who, hold.shared, &hold.names))
                    .map(|hold| Party::of(&hold.who, Party::Hold(hold.ticket))),
            );
            found.extend(
                self.waiting
                    .iter()
                    .filter(|other| {
                        other.ticket < wait.ticket && hits(&other.who, other.shared, &other.names)
                    })
                    .map(|other| Party::of(&other.who, Party::Wait(other.ticket))),
            );
        }
        found
    }

    /// The requests that keep a party in the way.
    fn waits_of(&self, party: Party<'_>) -> Vec<&Wait> {
        let keeps = |wait: &&Wait| match party {
            Party::Session(who) => wait.who == who,
            Party::Wait(ticket) => wait.ticket == ticket,
            Party::Hold(ticket) => self.holds.iter().any(|hold| {
                let overlaps = hold.names.iter().any(|a| wait.names.iter().any(|b| overlap(*a, *b)));
                hold.ticket == ticket && hold.who == wait.who && (!overlaps || hold.shared && wait.shared)
            }),
        };
        self.waiting.iter().filter(keeps).collect()
    }

    /// Whether a request waits for itself through other parties, of which only those count that are `followed`.
    fn in_cycle(&self, start: &Wait, followed: impl Fn(&Party<'_>) -> bool) -> bool {
        let mut reached = BTreeSet::new();
        let mut ahead = vec![Party::of(&start.who, Party::Wait(start.ticket))];
        while let Some(from) = ahead.pop() {
            for wait in self.waits_of(from) {
                for to in self.blockers(wait).into_iter().filter(|to| *to != from && followed(to)) {
                    let is_own = |hold: &Hold| to == Party::Hold(hold.ticket) && hold.who == wait.who;
                    if self.holds.iter().any(is_own) {
                        continue;
                    }
                    if self.waits_of(to).iter().any(|wait| wait.ticket == start.ticket) {
                        return true;
                    }
                    if reached.insert(to) {
                        ahead.push(to);
                    }
                }
            }
        }
        false
    }

    fn deadlocked(&self, start: &Wait) -> bool {
        self.in_cycle(start, |_| true)
    }

    fn grant(&mut self, wait: Wait, ticket: u64, now: u64) {
        self.outcomes.insert(ticket, Outcome::Granted);
        let until = (!wait.bound).then_some(now + wait.ttl_ms);
        let Wait { who, names, shared, ttl_ms, .. } = wait;
        // The numbers are set from the state machine's event.
        self.holds.push(Hold { lock: 0, fence: 0, who, names, shared, ttl_ms, until, ticket });
    }

    pub fn acquire(&mut self, wait: Wait, index: u64, now: u64) -> Outcome {
        if self.blockers(&wait).is_empty() {
            if wait.ticket != index {
                self.changed_owners.insert(wait.who.clone());
            }
            self.grant(wait, index, now);
            return Outcome::Granted;
        }
        if wait.wait_ms == 0 {
            return Outcome::Refused(Code::Held);
        }
        self.waiting.push(wait.clone());
        self.waiting.sort_by_key(|wait| wait.ticket);
        if self.deadlocked(&wait) { Outcome::Refused(Code::Held) } else { Outcome::Parked }
    }

    pub fn end(&mut self, which: impl Fn(&Hold) -> bool) {
        // Only locks held under a session cover other requests.
        let lost = self.holds.iter().filter(|hold| which(hold) && same_process(&hold.who, &hold.who));
        self.changed_owners.extend(lost.map(|hold| hold.who.clone()));
        self.holds.retain(|hold| !which(hold));
    }

    pub fn end_waits(&mut self, which: impl Fn(&Wait) -> bool) {
        for wait in self.waiting.iter().filter(|wait| which(wait)) {
            self.outcomes.insert(wait.ticket, Outcome::Refused(Code::Held));
        }
        self.waiting.retain(|wait| !which(wait));
    }

    /// Applies everything that is due.
    pub fn wake(&mut self, now: u64) {
        self.end_waits(|wait| wait.until <= now);
        self.detached.retain(|wait| wait.until > now);
        self.end(|hold| hold.until.is_some_and(|until| until <= now));
        self.settle(now);
    }

    /// Grants all waiting requests without a conflict, in order; then refuses those in a deadlock.
    pub fn settle(&mut self, now: u64) {
        loop {
            let free = self.waiting.iter().position(|wait| self.blockers(wait).is_empty());
            if let Some(at) = free {
                let wait = self.waiting.remove(at);
                let ticket = wait.ticket;
                self.grant(wait, ticket, now);
                continue;
            }
            let deadlock = self
                .waiting
                .iter()
                .position(|wait| self.changed_owners.contains(&wait.who) && self.deadlocked(wait));
            let Some(at) = deadlock else { break };
            let wait = self.waiting.remove(at);
            self.outcomes.insert(wait.ticket, Outcome::Refused(Code::Held));
        }
        self.changed_owners.clear();
    }

    pub fn restart(&mut self, was: u64, now: u64) {
        let grace = self.restarts.note(was, now);
        for hold in &mut self.holds {
            hold.until = hold
                .until
                .map(|until| if until > was { until.max(now + hold.ttl_ms.min(grace)) } else { until });
        }
        self.detached.append(&mut self.waiting);
        // A second restart extends the time of requests that were detached before.
        self.detached.iter_mut().for_each(|wait| wait.until = now + GRACE_MS);
        self.settle(now);
    }

    /// Checks the invariants.
    pub fn check(&self) {
        for (n, a) in self.holds.iter().enumerate() {
            for b in &self.holds[n + 1..] {
                let overlapping = a.names.iter().any(|x| b.names.iter().any(|y| overlap(*x, *y)));
                assert!(
                    !overlapping || same_process(&a.who, &b.who) || (a.shared && b.shared),
                    "{a:?} and {b:?} conflict"
                );
            }
        }
        for wait in &self.waiting {
            // A lock without a session that was granted while another request of its agent waited belongs to another process.
            let is_certain = |party: &Party<'_>| !matches!(party, Party::Hold(_));
            assert!(!self.in_cycle(wait, is_certain), "{wait:?} is in a deadlock");
        }
    }
}
