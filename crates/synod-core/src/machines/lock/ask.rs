//! Queries of locks.

use super::hold::unknown_lock;
use super::*;
use crate::list::distinct;
use crate::machine::Machine as _;
use crate::machines::{Pager, behind};

/// Maximum number of conflicts shown for a waiting request.
const BEHIND_SHOWN: usize = 10;

/// Maximum number of waiting requests shown with a lock.
const WAITS_SHOWN: usize = 100;

impl Locks {
    pub(super) fn show(&self, view: &View<'_>, &Show { lock }: &Show) -> Result<Shown, Refusal> {
        let now = view.moment.time;
        let hold = self.hold(lock, now).ok_or_else(|| unknown_lock(lock))?;
        let mut waits = Vec::new();
        for name in self.texts(&hold.names).flat_map(|text| self.overlapping(text)) {
            let against = hold.mode.against().iter();
            waits.extend(against.flat_map(|mode| self.waiters_for(name, *mode, Index(u64::MAX))));
        }
        let waits = distinct(waits).into_iter();
        let waits = waits.filter(|ticket| {
            let waiter = self.tables.waiters.get(Serial(ticket.0));
            waiter.is_some_and(|it| {
                view.rights.reaches(Self::NAME, super::common(self.texts(&it.names)))
                    && !self.passes(&self.request(*ticket, it), Blocker::Lock(lock), hold.owner)
            })
        });
        let waits = waits.take(WAITS_SHOWN).filter_map(|ticket| self.wait_shown(ticket, now)).collect();
        Ok(Shown { held: self.lock_shown(lock, hold), waits })
    }

    pub(super) fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let after = behind(list.after);
        let locks: Box<dyn Iterator<Item = Serial> + '_> = match list.touching {
            None => Box::new(self.tables.holds.iter_from(after).map(|(lock, _)| lock)),
            Some(touching) => {
                let near = self.overlapping(&super::names::normalize(view.settings.rules(), touching)?);
                let places = near.into_iter().flat_map(|name| {
                    [Mode::Exclusive, Mode::Shared].into_iter().flat_map(move |mode| self.holders(name, mode))
                });
                let locks = places.map(|at| at.lock).filter(|lock| *lock >= after);
                Box::new(distinct(locks.collect()).into_iter())
            }
        };
        let page = Pager::new(list.limit).show(locks, |lock| {
            let hold = self.hold(lock, view.moment.time)?;
            if !view.rights.reaches(Self::NAME, self.covers(lock)) {
                return None;
            }
            list.agent.is_none_or(|agent| *hold.agent == *agent).then(|| self.lock_shown(lock, hold))
        });
        Ok(Listed { next: page.next(|lock| lock), locks: page.rows })
    }

    pub(super) fn waits(&self, view: &View<'_>, waits: &Waits<'_>) -> Result<Waiting, Refusal> {
        let rows = self.tables.waiters.iter_from(behind(waits.after.map(|after| Serial(after.0))));
        let page = Pager::new(waits.limit).show(rows, |(ticket, waiter)| {
            let wanted = waits.agent.is_none_or(|agent| *waiter.agent == *agent)
                && view.rights.reaches(Self::NAME, super::common(self.texts(&waiter.names)));
            wanted.then(|| self.wait_shown(Index(ticket.0), view.moment.time)).flatten()
        });
        Ok(Waiting { next: page.next(|(ticket, _)| Index(ticket.0)), waits: page.rows })
    }

    fn lock_shown(&self, lock: Serial, hold: &Hold) -> LockShown {
        LockShown {
            lock,
            fence: hold.fence,
            agent: hold.agent.clone(),
            session: hold.owner.in_session(),
            names: self.texts(&hold.names).map(Into::into).collect(),
            shared: hold.mode == Mode::Shared,
            since: hold.since,
            until: self.tables.timers.get(lock).unwrap_or_default(),
            note: hold.note.clone(),
            task: self.bound_to(lock),
        }
    }

    fn wait_shown(&self, ticket: Index, now: Millis) -> Option<WaitShown> {
        let waiter = self.tables.waiters.get(Serial(ticket.0))?;
        Some(WaitShown {
            ticket,
            agent: waiter.agent.clone(),
            names: self.texts(&waiter.names).map(Into::into).collect(),
            shared: waiter.mode == Mode::Shared,
            since: waiter.since,
            until: waiter.until,
            note: waiter.note.clone(),
            behind: self.conflicts(ticket, waiter, now),
        })
    }

    /// The conflicts of a waiting request, each with the names that overlap.
    fn conflicts(&self, ticket: Index, waiter: &Waiter, now: Millis) -> Vec<InTheWay> {
        let request = self.request(ticket, waiter);
        let mut found: Vec<(Blocker, InTheWay)> = Vec::new();
        for &text in &request.names {
            let near = self.overlapping(text);
            let is_covered = self.covered(text, &near, &request, now);
            for name in near {
                let locks = self.conflicting_locks(name, &request, is_covered, now).map(Blocker::Lock);
                let waiters_for =
                    request.mode.against().iter().flat_map(|mode| self.waiters_for(name, *mode, ticket));
                let before = waiters_for.filter(|at| !is_covered && self.is_behind(&request, *at));
                for by in locks.chain(before.map(Blocker::Wait)).take(BEHIND_SHOWN) {
                    let at = found.iter().position(|(seen, _)| *seen == by).unwrap_or_else(|| {
                        let lock = if let Blocker::Lock(lock) = by { Some(lock) } else { None };
                        found.push((by, InTheWay { agent: self.who(by).1.into(), lock, names: Vec::new() }));
                        found.len() - 1
                    });
                    let conflicting = &mut found[at].1.names;
                    if conflicting.iter().all(|seen| **seen != *self.text(name)) {
                        conflicting.push(self.text(name).into());
                    }
                }
            }
        }
        found.truncate(BEHIND_SHOWN);
        found.into_iter().map(|(_, conflict)| conflict).collect()
    }
}
