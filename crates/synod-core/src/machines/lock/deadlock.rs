//! Deadlock detection: finds cycles in the graph of owners that wait for each other.
//!
//! ```text
//!   wren ──waits for b.rs──▶ heron ──waits for a.rs──▶ wren
//! ```
//!
//! A request waits until *all* its conflicts are gone, so one path back to its owner is a deadlock.
//! The search runs when a request starts to wait.
//! A grant creates no deadlock, because the granted request came before all requests that it now blocks; a release only removes edges.
//! There are two exceptions. In both, the owner's waiting requests are checked again, and one that completes a cycle is refused:
//! - An owner loses a lock that covered a name it waits for.
//! - A request that is retried after a restart is granted by its old ticket, before requests that came after its first try.
//!
//! The search follows only the nearest conflicts of each owner; it reaches the others through them.
//! If no other owner waits for the requesting owner, there is no cycle and the search is skipped. This is the common case.
//!
//! An owner in a session is assumed to work sequentially: while one of its requests waits, it releases nothing.
//! A separate lock is kept while a request inside of it waits.
//! Requests of one agent without a session may come from several processes. So each waits by itself, and a lock is assumed to be kept only while a request waits that is for the same task and for other names.
//! An agent that waits for its own lock is not a deadlock; such a wait ends by its timeout.

use super::waiting::LockRequest;
use super::*;
use crate::refusal::{Reason, held};
use crate::rules::Rules;
use std::collections::{BTreeMap, VecDeque};

/// Steps of a cycle that are described; the rest are only counted.
const STEPS_SHOWN: usize = 8;

/// What can wait and be waited for.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Party {
    /// An owner that works sequentially.
    Owner(Owner),
    /// One lock or request.
    One(Blocker),
}

/// One party waits for another.
#[derive(Clone, Copy)]
struct Step {
    from: Party,
    by: Blocker,
    name: Serial,
}

/// The graph of parties at one moment.
struct Graph<'l> {
    locks: &'l Locks,
    now: Millis,
    rules: Rules,
}

impl Locks {
    /// The refusal of a waiting request, if it completes a cycle.
    pub(super) fn deadlock(&self, ticket: Index, now: Millis, rules: Rules) -> Option<Refusal> {
        let (graph, waiter) = (Graph { locks: self, now, rules }, self.tables.waiters.get(Serial(ticket.0))?);
        let is_plain = |lock| graph.party(Blocker::Lock(lock)) == Party::Owner(waiter.owner);
        let blocks_others = match waiter.scope.as_deref() {
            None => self.blocks_others(waiter.owner),
            Some(scope) => {
                !scope.separate || !scope.inside.is_empty() || self.locks_of(waiter.owner).any(is_plain)
            }
        };
        if !blocks_others {
            return None;
        }
        let steps = graph.find_cycle(ticket)?;
        let shown: Vec<String> =
            steps.iter().take(STEPS_SHOWN).map(|step| self.describe_step(step, waiter)).collect();
        let more = match steps.len().saturating_sub(STEPS_SHOWN) {
            0 => String::new(),
            n => format!("; and {n} more"),
        };
        let next = self.who(steps[0].by).1;
        Some(
            held(format!(
                "deadlock: {}{more}; release your locks, or lock all names in one `acquire`",
                shown.join("; ")
            ))
            .because(Reason::Deadlock)
            .held_by(next),
        )
    }

    /// Whether another owner waits for a lock or for a waiting request of this owner.
    fn blocks_others(&self, owner: Owner) -> bool {
        let mut waits = self.tables.wait_of.iter();
        let ends = [waits.next(), waits.next_back()];
        // The table is sorted by owner: if the first and the last row are its own, all are.
        if ends.into_iter().flatten().all(|(other, _)| other == owner) {
            return false;
        }
        let wanted = |names: &[Serial], after: Index| {
            self.texts(names).flat_map(|text| self.overlapping(text)).any(|name| {
                [Mode::Exclusive, Mode::Shared].iter().any(|mode| {
                    let mut behind =
                        self.waiters_for(name, *mode, Index(u64::MAX)).rev().take_while(|at| *at > after);
                    behind.any(|ticket| self.owner_of_wait(ticket) != owner)
                })
            })
        };
        let waits = self
            .waits_of(owner)
            .filter_map(|ticket| Some((&*self.tables.waiters.get(Serial(ticket.0))?.names, ticket)));
        let locks = self.locks_of(owner);
        let locks = locks.filter_map(|lock| Some((&*self.tables.holds.get(lock)?.names, Index(0))));
        waits.chain(locks).any(|(names, after)| wanted(names, after))
    }

    /// The owner of a blocker and the agent's name.
    pub(super) fn who(&self, by: Blocker) -> (Owner, &str) {
        let found = match by {
            Blocker::Lock(lock) => self.tables.holds.get(lock).map(|hold| (hold.owner, &*hold.agent)),
            Blocker::Wait(ticket) => {
                self.tables.waiters.get(Serial(ticket.0)).map(|waiter| (waiter.owner, &*waiter.agent))
            }
        };
        found.unwrap_or((Owner::first(Serial(0)), ""))
    }

    fn describe_step(&self, step: &Step, to_whom: &Waiter) -> String {
        let from = match step.from {
            Party::Owner(owner) => {
                self.waits_of(owner).next().map_or("", |ticket| self.who(Blocker::Wait(ticket)).1)
            }
            Party::One(one) => self.who(one).1,
        };
        let (to, name) = (self.who(step.by).1, self.text(step.name));
        let is_known = !to_whom.confined
            || self.who(step.by).0.agent == to_whom.owner.agent
            || self.texts(&to_whom.names).any(|own| names::overlap(own, name));
        let name = if is_known { format!("`{name}`") } else { "another name".to_owned() };
        match step.by {
            Blocker::Lock(_) => format!("`{from}` waits for `{to}`, which holds {name}"),
            Blocker::Wait(_) => format!("`{from}` waits for `{to}`, which asked earlier for {name}"),
        }
    }
}

impl Graph<'_> {
    /// The shortest cycle from a waiting request over other parties back to one that waits for it.
    fn find_cycle(&self, ticket: Index) -> Option<Vec<Step>> {
        let mut reached: BTreeMap<Party, Step> = BTreeMap::new();
        let mut queue = VecDeque::from([self.party(Blocker::Wait(ticket))]);
        while let Some(from) = queue.pop_front() {
            for (by, name) in self.nearest_conflicts(from) {
                let (to, step) = (self.party(by), Step { from, by, name });
                if to == from || reached.contains_key(&to) {
                    continue;
                }
                if self.is_kept_by(to, ticket) {
                    return Some(walk(&reached, step));
                }
                reached.insert(to, step);
                queue.push_back(to);
            }
        }
        None
    }

    fn party(&self, of: Blocker) -> Party {
        let owner = self.locks.who(of).0;
        let is_sequential = owner.in_session().is_some() || !self.rules.tells_processes_apart();
        if is_sequential && !self.is_separate(of) { Party::Owner(owner) } else { Party::One(of) }
    }

    fn is_separate(&self, of: Blocker) -> bool {
        self.locks.scope(of).is_some_and(|scope| scope.separate)
    }

    /// Whether a lock and a request without a session may come from the same process.
    fn are_kin(&self, lock: Serial, ticket: Index) -> bool {
        let side = |of: Blocker| {
            let task = self.locks.scope(of).and_then(|scope| Some(scope.task?.0));
            (!self.is_separate(of)).then_some((self.locks.who(of).0, task))
        };
        side(Blocker::Lock(lock)).is_some_and(|own| Some(own) == side(Blocker::Wait(ticket)))
    }

    /// Whether a party stays in the way as long as this request waits.
    fn is_kept_by(&self, party: Party, ticket: Index) -> bool {
        let Tables { holds, waiters, .. } = &self.locks.tables;
        let Some(waiter) = waiters.get(Serial(ticket.0)) else { return false };
        let waits_for = |hold: &Hold| {
            let overlaps = |text| self.locks.texts(&hold.names).any(|held| names::overlap(held, text));
            waiter.mode.against().contains(&hold.mode) && self.locks.texts(&waiter.names).any(overlaps)
        };
        match party {
            Party::Owner(owner) => owner == waiter.owner,
            Party::One(Blocker::Wait(own)) => own == ticket,
            Party::One(Blocker::Lock(lock)) => {
                waiter.scope.as_ref().is_some_and(|scope| scope.inside.contains(&lock))
                    || self.are_kin(lock, ticket) && !holds.get(lock).is_some_and(waits_for)
            }
        }
    }

    fn waits_of(&self, party: Party) -> Vec<Index> {
        match party {
            Party::Owner(owner) => self.locks.waits_of(owner).collect(),
            Party::One(Blocker::Wait(ticket)) => vec![ticket],
            Party::One(lock) => {
                let waits = self.locks.waits_of_agent(self.locks.who(lock).0.agent);
                waits.filter(|ticket| self.is_kept_by(party, *ticket)).collect()
            }
        }
    }

    /// The nearest conflicts of all waiting requests of a party.
    fn nearest_conflicts(&self, party: Party) -> Vec<(Blocker, Serial)> {
        let (locks, mut found) = (self.locks, Vec::new());
        for ticket in self.waits_of(party) {
            let Some(waiter) = locks.tables.waiters.get(Serial(ticket.0)) else { continue };
            let request = locks.request(ticket, waiter);
            for &text in &request.names {
                let near = locks.overlapping(text);
                let is_covered = locks.covered(text, &near, &request, self.now);
                for name in near {
                    if is_covered || self.nearest_waits(name, &request, &mut found) {
                        let held = locks.conflicting_locks(name, &request, is_covered, self.now);
                        let held = held.filter(|lock| !self.are_kin(*lock, ticket));
                        found.extend(held.map(|lock| (Blocker::Lock(lock), name)));
                    }
                }
            }
        }
        found
    }

    /// Adds the nearest earlier requests for one name. Returns whether the locks on it may not be reached through them.
    ///
    /// An exclusive request waits for all earlier requests for the name, so the search can stop there.
    /// It cannot stop if that request's owner already holds the name and waits only for its other names.
    fn nearest_waits(
        &self,
        name: Serial,
        request: &LockRequest<'_>,
        found: &mut Vec<(Blocker, Serial)>,
    ) -> bool {
        let (locks, own) = (self.locks, self.party(Blocker::Wait(request.before)));
        let other =
            |ticket: &Index| self.party(Blocker::Wait(*ticket)) != own && locks.is_behind(request, *ticket);
        let mut end = None;
        for ticket in locks.waiters_for(name, Mode::Exclusive, request.before).rev().filter(other) {
            found.push((Blocker::Wait(ticket), name));
            if !self.holds_already(ticket, name) {
                end = Some(ticket);
                break;
            }
        }
        if request.mode == Mode::Exclusive {
            let since = end.unwrap_or_default();
            let sharing =
                locks.waiters_for(name, Mode::Shared, request.before).rev().take_while(|at| *at > since);
            found.extend(sharing.filter(other).map(|ticket| (Blocker::Wait(ticket), name)));
        }
        end.is_none_or(|end| matches!(self.party(Blocker::Wait(end)), Party::One(_)))
    }

    fn holds_already(&self, ticket: Index, name: Serial) -> bool {
        let (locks, text) = (self.locks, self.locks.text(name));
        let waiter = locks.tables.waiters.get(Serial(ticket.0));
        waiter.is_some_and(|it| {
            locks.covered(text, &locks.overlapping(text), &locks.request(ticket, it), self.now)
        })
    }
}

/// The steps of the cycle that `last` closes, from its start.
fn walk(reached: &BTreeMap<Party, Step>, last: Step) -> Vec<Step> {
    let mut steps: Vec<Step> =
        std::iter::successors(Some(last), |step| reached.get(&step.from).copied()).collect();
    steps.reverse();
    steps
}
