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
//! An owner is assumed to work sequentially: while one of its requests waits, it releases nothing.
//! Two requests of one agent without a session may come from two processes, so an agent that waits for itself is not a deadlock; such a wait ends by its timeout.
//! That also holds if other requests wait between the two.
//!
//! The locks of a task count as one owner. So does a separate lock: it waits for what is requested inside of it.

use super::waiting::LockRequest;
use super::*;
use crate::refusal::held;
use crate::rules::Rules;
use std::collections::{BTreeMap, VecDeque};

/// Steps of a cycle that are described; the rest are only counted.
const STEPS_SHOWN: usize = 8;

/// What works sequentially.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Party {
    /// An owner; without a session, its part that works on this task.
    Owner(Owner, Option<Serial>),
    /// A separate lock, or the request for one.
    Block(Blocker),
}

/// One party waits for another.
#[derive(Clone, Copy)]
struct Step {
    from: Party,
    by: Blocker,
    name: Serial,
}

impl Locks {
    /// The refusal of a waiting request, if it completes a cycle.
    pub(super) fn deadlock(&self, ticket: Index, now: Millis, rules: Rules) -> Option<Refusal> {
        let waiter = self.tables.waiters.get(Serial(ticket.0))?;
        let blocks_others = match waiter.scope.as_deref() {
            None => self.blocks_others(waiter.owner),
            Some(scope) => !scope.separate || !scope.inside.is_empty() || self.has_plain_locks(waiter.owner),
        };
        if !blocks_others {
            return None;
        }
        let steps = self.find_cycle(&self.request(ticket, waiter), now, rules)?;
        let shown: Vec<String> =
            steps.iter().take(STEPS_SHOWN).map(|step| self.describe_step(step)).collect();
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
            .held_by(next),
        )
    }

    /// The shortest cycle from a waiting request over other parties back to one that waits for it.
    fn find_cycle(&self, request: &LockRequest<'_>, now: Millis, rules: Rules) -> Option<Vec<Step>> {
        let start = self.party(Blocker::Wait(request.before));
        let mut reached: BTreeMap<Party, Step> = BTreeMap::new();
        let mut queue = VecDeque::from([start]);
        while let Some(from) = queue.pop_front() {
            for (by, name) in self.nearest_conflicts(from, now) {
                let (to, step) = (self.party(by), Step { from, by, name });
                if to == from || reached.contains_key(&to) {
                    continue;
                }
                if !self.is_wait_in(to, request.before) {
                    reached.insert(to, step);
                    queue.push_back(to);
                } else if !(rules.tells_processes_apart() && self.is_rival(request, by, name)) {
                    return Some(walk(&reached, step));
                }
            }
        }
        None
    }

    /// Whether a request itself has to wait for a lock or request of its own owner, which therefore belongs to another process.
    fn is_rival(&self, request: &LockRequest<'_>, by: Blocker, name: Serial) -> bool {
        let mode = match by {
            Blocker::Lock(lock) => self.tables.holds.get(lock).map(|hold| hold.mode),
            Blocker::Wait(ticket) => self.tables.waiters.get(Serial(ticket.0)).map(|waiter| waiter.mode),
        };
        let is_one =
            request.owner.in_session().is_some() && self.scope(Blocker::Wait(request.before)).is_none();
        let is_entered = matches!(by, Blocker::Lock(_)) && self.passes(request, by, self.who(by).0);
        !is_one
            && !is_entered
            && by != Blocker::Wait(request.before)
            && mode.is_some_and(|mode| request.mode.against().contains(&mode))
            && request.names.iter().any(|text| names::overlap(text, self.text(name)))
    }

    fn party(&self, of: Blocker) -> Party {
        let (owner, scope) = (self.who(of).0, self.scope(of));
        match scope {
            Some(scope) if scope.separate => Party::Block(of),
            _ if owner.in_session().is_some() => Party::Owner(owner, None),
            _ => Party::Owner(owner, scope.and_then(|scope| Some(scope.task?.0))),
        }
    }

    /// Whether a party releases nothing while this request waits.
    fn is_wait_in(&self, party: Party, ticket: Index) -> bool {
        let wait = Blocker::Wait(ticket);
        match party {
            Party::Block(Blocker::Lock(lock)) => self.scope(wait).is_some_and(|it| it.inside.contains(&lock)),
            Party::Owner(owner, _) if owner.is_one_with(self.owner_of_wait(ticket)) => true,
            party => self.party(wait) == party,
        }
    }

    fn waits_in(&self, party: Party) -> Vec<Index> {
        let is_in = |ticket: &Index| self.is_wait_in(party, *ticket);
        match party {
            Party::Owner(owner, _) => self.waits_of(owner).filter(is_in).collect(),
            Party::Block(Blocker::Wait(ticket)) => vec![ticket],
            Party::Block(lock) => self.waits_of_agent(self.who(lock).0.agent).filter(is_in).collect(),
        }
    }

    /// Whether a session holds a lock that its separate ones are nested in.
    fn has_plain_locks(&self, owner: Owner) -> bool {
        let is_plain = |lock| self.party(Blocker::Lock(lock)) == Party::Owner(owner, None);
        owner.in_session().is_some() && self.locks_of(owner).any(is_plain)
    }

    /// The nearest conflicts of all waiting requests of a party.
    fn nearest_conflicts(&self, party: Party, now: Millis) -> Vec<(Blocker, Serial)> {
        let mut found = Vec::new();
        for ticket in self.waits_in(party) {
            let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)) else { continue };
            let request = self.request(ticket, waiter);
            for &text in &request.names {
                let near = self.overlapping(text);
                let is_covered = self.covered(text, &near, &request, now);
                for name in near {
                    if is_covered {
                        let nested = self.conflicting_locks(name, &request, true, now);
                        found.extend(nested.map(|lock| (Blocker::Lock(lock), name)));
                    } else {
                        self.nearest_at(name, &request, now, &mut found);
                    }
                }
            }
        }
        found
    }

    /// Adds the nearest conflicts on one name.
    ///
    /// An exclusive request waits for all earlier requests for the name, so the search can stop there.
    /// It cannot stop if that request's owner already holds the name and waits only for its other names.
    fn nearest_at(
        &self,
        name: Serial,
        request: &LockRequest<'_>,
        now: Millis,
        found: &mut Vec<(Blocker, Serial)>,
    ) {
        let own = self.party(Blocker::Wait(request.before));
        let other =
            |ticket: &Index| self.party(Blocker::Wait(*ticket)) != own && self.is_behind(request, *ticket);
        let mut end = None;
        for ticket in self.waiters_for(name, Mode::Exclusive, request.before).rev().filter(other) {
            found.push((Blocker::Wait(ticket), name));
            if !self.holds_already(ticket, name, now) {
                end = Some(ticket);
                break;
            }
        }
        if request.mode == Mode::Exclusive {
            let since = end.unwrap_or_default();
            let sharing =
                self.waiters_for(name, Mode::Shared, request.before).rev().take_while(|at| *at > since);
            found.extend(sharing.map(|ticket| (Blocker::Wait(ticket), name)));
        }
        if end.is_none() {
            let locks = self.conflicting_locks(name, request, false, now);
            found.extend(locks.map(|lock| (Blocker::Lock(lock), name)));
        }
    }

    fn holds_already(&self, ticket: Index, name: Serial, now: Millis) -> bool {
        let text = self.text(name);
        let waiter = self.tables.waiters.get(Serial(ticket.0));
        waiter.is_some_and(|waiter| {
            self.covered(text, &self.overlapping(text), &self.request(ticket, waiter), now)
        })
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

    fn describe_step(&self, step: &Step) -> String {
        let from = self.waits_in(step.from).first().map_or("", |ticket| self.who(Blocker::Wait(*ticket)).1);
        let (to, name) = (self.who(step.by).1, self.text(step.name));
        match step.by {
            Blocker::Lock(_) => format!("`{from}` waits for `{to}`, which holds `{name}`"),
            Blocker::Wait(_) => format!("`{from}` waits for `{to}`, which asked earlier for `{name}`"),
        }
    }
}

/// The steps of the cycle that `last` closes, from its start.
fn walk(reached: &BTreeMap<Party, Step>, last: Step) -> Vec<Step> {
    let mut steps: Vec<Step> =
        std::iter::successors(Some(last), |step| reached.get(&step.from).copied()).collect();
    steps.reverse();
    steps
}
