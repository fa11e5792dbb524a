//! The queue for locks: which request blocks which, and which are checked when a blocker is gone.
//!
//! ```text
//!   lock 7 on src/**  ◀─watches─ #20 src/a ◀─watches─ #21 src/a, src/b ◀─watches─ #22 src/b
//! ```
//!
//! A request is granted when it conflicts with no lock and with no earlier waiting request.
//! Of all its conflicts, a waiting request watches only one: the nearest earlier waiting request, or else a lock.
//! If a thousand requests wait for one name, each watches the one before it, and a release checks two of them.
//! One is enough: modes and owners are fixed, so a conflict lasts until one side is gone.
//! There is one exception: the owner may get another lock that covers what it waits for.
//! Therefore a grant also checks the other waiting requests of its owner.

use super::*;
use crate::refusal::exhausted;
use crate::rules::Rules;

/// A requested lock and its place in the queue.
pub(super) struct LockRequest<'w> {
    pub owner: Owner,
    pub mode: Mode,
    pub names: Vec<&'w str>,
    /// The locks that it re-enters.
    pub inside: &'w [Serial],
    /// Only waiting requests with a lower ticket conflict.
    pub before: Index,
}

/// A conflict between a request and a lock or an earlier request.
pub(super) struct Conflict {
    pub by: Blocker,
    /// The requested name.
    pub requested: Box<str>,
    /// The name that it overlaps with.
    pub conflicting: Box<str>,
}

impl Locks {
    /// Finds a conflict: with the nearest earlier waiting request, or else with a lock.
    pub(super) fn conflict(&self, request: &LockRequest<'_>, now: Millis) -> Option<Conflict> {
        let mut nearest: Option<(Index, &str, Serial)> = None;
        let mut lock: Option<(Serial, &str, Serial)> = None;
        for &text in &request.names {
            let near = self.overlapping(text);
            let is_covered = self.covered(text, &near, request, now);
            for name in near {
                if !is_covered
                    && let Some(ticket) = self.nearest_before(name, request)
                    && nearest.is_none_or(|(before, ..)| before < ticket)
                {
                    nearest = Some((ticket, text, name));
                }
                if nearest.is_none() && lock.is_none() {
                    let mut locks = self.conflicting_locks(name, request, is_covered, now);
                    lock = locks.next().map(|lock| (lock, text, name));
                }
            }
        }
        let found = match (nearest, lock) {
            (Some((ticket, text, name)), _) => (Blocker::Wait(ticket), text, name),
            (None, Some((lock, text, name))) => (Blocker::Lock(lock), text, name),
            (None, None) => return None,
        };
        let (by, requested, conflicting) = found;
        Some(Conflict { by, requested: requested.into(), conflicting: self.text(conflicting).into() })
    }

    /// Whether a lock that the request re-enters already covers this name in a sufficient mode. Then it does not wait in line.
    pub(super) fn covered(
        &self,
        text: &str,
        near: &[Serial],
        request: &LockRequest<'_>,
        now: Millis,
    ) -> bool {
        let LockRequest { owner, mode, .. } = *request;
        let mut wide = near.iter().filter(|name| super::names::covers(self.text(**name), text));
        (owner.in_session().is_some() || !request.inside.is_empty())
            && wide.any(|&name| {
                mode.enough().iter().any(|&mode| {
                    let first = HeldAt::new(name, mode, Owner::first(owner.agent), Serial(0));
                    let last = HeldAt::new(name, mode, Owner::last(owner.agent), Serial(u64::MAX));
                    self.tables.held.range(first..=last).any(|at| {
                        self.passes(request, Blocker::Lock(at.lock), at.owner)
                            && !self.is_expired(at.lock, now)
                    })
                })
            })
    }

    fn nearest_before(&self, name: Serial, request: &LockRequest<'_>) -> Option<Index> {
        let other = |ticket: &Index| self.is_behind(request, *ticket);
        let against = request.mode.against().iter();
        against.filter_map(|mode| self.waiters_for(name, *mode, request.before).rev().find(other)).max()
    }

    /// Whether a request has to wait for an earlier one that it overlaps with.
    pub(super) fn is_behind(&self, request: &LockRequest<'_>, earlier: Index) -> bool {
        !self.passes(request, Blocker::Wait(earlier), self.owner_of_wait(earlier))
    }

    /// The locks on a name that conflict with a request. If its name is covered, these can only be other nested ones.
    pub(super) fn conflicting_locks(
        &self,
        name: Serial,
        request: &LockRequest<'_>,
        is_covered: bool,
        now: Millis,
    ) -> impl Iterator<Item = Serial> {
        let holders = request.mode.against().iter().flat_map(move |mode| self.holders(name, *mode));
        holders
            .filter(move |at| !self.passes(request, Blocker::Lock(at.lock), at.owner))
            .map(|at| at.lock)
            .filter(move |lock| !is_covered || self.scope(Blocker::Lock(*lock)).is_some())
            .filter(move |lock| !self.is_expired(*lock, now))
    }

    pub(super) fn owner_of_wait(&self, ticket: Index) -> Owner {
        self.tables.waiters.get(Serial(ticket.0)).map_or(Owner::first(Serial(0)), |waiter| waiter.owner)
    }

    pub(super) fn waits_of(&self, owner: Owner) -> impl Iterator<Item = Index> + '_ {
        self.tables.wait_of.under(owner).map(|(_, ticket)| ticket)
    }

    /// The waiting requests of an agent in all its sessions.
    pub(super) fn waits_of_agent(&self, agent: Serial) -> impl Iterator<Item = Index> + '_ {
        self.tables.wait_of.under(agent).map(|(_, ticket)| ticket)
    }

    /// The lock that a waiting request wants.
    pub(super) fn request<'w>(&'w self, ticket: Index, waiter: &'w Waiter) -> LockRequest<'w> {
        let names = self.texts(&waiter.names).collect();
        let inside = waiter.scope.as_ref().map_or(&[][..], |scope| &scope.inside);
        LockRequest { owner: waiter.owner, mode: waiter.mode, names, inside, before: ticket }
    }

    pub(super) fn start_waiting(
        &mut self,
        ticket: Index,
        waiter: Waiter,
        settings: &Settings,
    ) -> Result<(), Refusal> {
        if self.tables.waiters.len() as u64 >= settings.parked_max {
            return Err(exhausted(format!(
                "{} requests wait for locks, the maximum; try again without `wait_ms`",
                settings.parked_max
            )));
        }
        for &name in &waiter.names {
            self.tables.wanted.put(WantedAt::new(name, waiter.mode, ticket));
        }
        self.tables.wait_of.put((waiter.owner, ticket));
        self.tables.watchers.put((waiter.behind, ticket));
        self.tables.waiters.put(Serial(ticket.0), waiter);
        Ok(())
    }

    pub(super) fn stop_waiting(&mut self, ticket: Index) {
        let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)).cloned() else { return };
        for &name in &waiter.names {
            self.tables.wanted.del(WantedAt::new(name, waiter.mode, ticket));
        }
        self.tables.wait_of.del((waiter.owner, ticket));
        self.tables.watchers.del((waiter.behind, ticket));
        self.tables.rechecks.del((ticket, Recheck::Grant));
        self.tables.rechecks.del((ticket, Recheck::Deadlock));
        self.tables.waiters.del(Serial(ticket.0));
        self.forget_unused(&waiter.names);
        self.recheck_watchers(Blocker::Wait(ticket));
    }

    /// A blocker is gone: marks the requests that watched it for a check.
    pub(super) fn recheck_watchers(&mut self, gone: Blocker) {
        while let Some(watch) = self.tables.watchers.first_under(gone) {
            self.tables.watchers.del(watch);
            self.tables.rechecks.put((watch.1, Recheck::Grant));
        }
    }

    /// An owner got or lost this lock, which changes the names that its requests need not wait for.
    pub(super) fn recheck_own(&mut self, hold: &Hold, recheck: Recheck) {
        if hold.owner.in_session().is_some() && !hold.scope.as_ref().is_some_and(|scope| scope.separate) {
            self.recheck_waits(hold.owner, recheck);
        }
    }

    pub(super) fn recheck_waits(&mut self, owner: Owner, recheck: Recheck) {
        for ticket in self.waits_of(owner).collect::<Vec<_>>() {
            self.tables.rechecks.put((ticket, recheck));
        }
    }

    /// Checks all marked requests in the order in which they came. Grants those without a conflict.
    pub(super) fn grant_waiting(&mut self, now: Millis, rules: Rules, out: &mut Out) {
        let (first, last) = ((Index(0), Recheck::Grant), (Index(u64::MAX), Recheck::Deadlock));
        while let Some((ticket, recheck)) = self.tables.rechecks.first(first, last) {
            self.tables.rechecks.del((ticket, recheck));
            let Some(waiter) = self.tables.waiters.get(Serial(ticket.0)).cloned() else { continue };
            let Some(conflict) = self.conflict(&self.request(ticket, &waiter), now) else {
                let acquired = self.grant(ticket, waiter, now, out);
                self.stop_waiting(ticket);
                out.answer(ticket, &acquired);
                continue;
            };
            self.watch(ticket, waiter.behind, conflict.by);
            if recheck == Recheck::Deadlock
                && let Some(deadlock) = self.deadlock(ticket, now, rules)
            {
                self.stop_waiting(ticket);
                out.refuse(ticket, deadlock);
            }
        }
    }

    fn watch(&mut self, ticket: Index, before: Blocker, now: Blocker) {
        self.tables.watchers.del((before, ticket));
        self.tables.watchers.put((now, ticket));
        if let Some(waiter) = self.tables.waiters.edit(Serial(ticket.0)) {
            waiter.behind = now;
        }
    }
}
