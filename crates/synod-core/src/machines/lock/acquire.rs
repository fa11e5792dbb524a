//! The command `acquire`: grants a lock, or lets the request wait.

use super::waiting::LockRequest;
use super::*;
use crate::list::distinct;
use crate::machine::Done;
use crate::refusal::{exhausted, invalid, unsupported};
use crate::rules::Rules;

/// Maximum number of names in one `acquire`: each costs a look-up in the index, also while the request waits.
pub const NAMES_MAX: usize = 64;

/// Maximum number of names that one agent holds or waits for: every pattern of other agents is compared with each of them.
const AGENT_NAMES_MAX: usize = 4_096;

/// Maximum number of locks and waiting requests of a session with bound locks: all of them end in one entry.
const SESSION_LOCKS_MAX: usize = 1_024;

impl Locks {
    pub(super) fn acquire(&mut self, cx: &Context<'_>, acquire: &Acquire<'_>, out: &mut Out) -> Verdict {
        let texts = normalize_all(cx.settings.rules(), &acquire.names)?;
        let wait_ms = acquire.wait_ms.unwrap_or(0);
        if wait_ms > 0 && !cx.may_wait {
            return Err(unsupported("a transaction cannot wait for a lock; leave out `wait_ms`"));
        }
        let owner = Owner::new(cx.caller.agent, cx.caller.session);
        if acquire.session {
            self.check_session(owner, acquire)?;
        }
        self.check_quotas(owner.agent, texts.len(), cx.settings)?;
        let mode = Mode::of(acquire.shared);
        let scope = self.scope_for(cx, acquire, &texts);
        let inside = scope.as_ref().map_or(&[][..], |scope| &scope.inside);
        let names = texts.iter().map(|text| &**text).collect();
        let request = LockRequest { owner, mode, names, inside, before: cx.ticket };
        let conflict = self.conflict(&request, cx.now());
        if let Some(conflict) = &conflict
            && wait_ms == 0
        {
            return Err(self.refuse_held(conflict, owner, cx.now()));
        }
        // A lock granted at once is given back by the request's own index, even if a retry has an older ticket.
        let ticket = if conflict.is_none() { cx.moment.index } else { cx.ticket };
        let waiter = Waiter {
            owner,
            agent: cx.caller.name.clone(),
            mode,
            bound: acquire.session,
            ttl_ms: acquire.ttl_ms.unwrap_or(cx.settings.lease_ms),
            since: cx.now(),
            until: cx.now().plus(wait_ms),
            names: texts.iter().map(|text| self.intern(text)).collect(),
            note: acquire.note.filter(|note| !note.is_empty()).map(Into::into),
            behind: conflict.as_ref().map_or(Blocker::Wait(ticket), |conflict| conflict.by),
            scope,
            confined: cx.confined.is_some() && cx.settings.rules().remembers_confined_waits(),
        };
        match conflict {
            None => {
                let acquired = self.grant(ticket, waiter, cx.now(), out);
                // A retry is granted before requests that came after its first try; its owner may be waiting for one of them.
                if cx.ticket != cx.moment.index {
                    self.recheck_waits(owner, Recheck::Deadlock);
                }
                out.reply(&acquired)
            }
            Some(conflict) => {
                self.start_waiting(ticket, waiter, cx.settings)?;
                if let Some(deadlock) = self.deadlock(ticket, cx.now(), cx.settings.rules()) {
                    return Err(deadlock);
                }
                let behind = self.who(conflict.by).1;
                let names = texts.iter().map(|text| &**text).collect();
                out.event(&LockBlocked { agent: &cx.caller.name, names, behind });
                Ok(Done::Parked(cx.now().plus(wait_ms)))
            }
        }
    }

    fn check_session(&self, owner: Owner, acquire: &Acquire<'_>) -> Result<(), Refusal> {
        if owner.in_session().is_none() {
            return Err(invalid(
                "`session` needs a joined agent; call agent.join and send its `handle` as the header `Synod-Agent` or with --as",
            ));
        }
        if acquire.ttl_ms.is_some() {
            return Err(invalid(
                "a lock lasts until its session ends or for `ttl_ms`; send only one of them",
            ));
        }
        let there = self.locks_of(owner).map(drop).chain(self.waits_of(owner).map(drop));
        if there.take(SESSION_LOCKS_MAX).count() == SESSION_LOCKS_MAX {
            return Err(exhausted(format!(
                "this session holds or waits for {SESSION_LOCKS_MAX} locks, the maximum; release some, or lock a pattern instead of many names"
            )));
        }
        Ok(())
    }

    /// Limits names and locks, because every check of the queue costs time for each name and for each lock and waiting request of the owner.
    fn check_quotas(&self, agent: Serial, names: usize, settings: &Settings) -> Result<(), Refusal> {
        let there = self.tables.held.len() + self.tables.wanted.len();
        if (there + names) as u64 > settings.locks_max {
            return Err(exhausted(format!(
                "the limit is {} locked or awaited names, {there} are in use, and you want {names} more; release some, or raise it with `synod space set locks_max`",
                settings.locks_max
            )));
        }
        let held = |lock| self.tables.holds.get(lock).map_or(0, |hold| hold.names.len());
        let wanted =
            |ticket: Index| self.tables.waiters.get(Serial(ticket.0)).map_or(0, |wait| wait.names.len());
        let own = self.locks_of_agent(agent).map(held).chain(self.waits_of_agent(agent).map(wanted));
        let most = settings.leases_max as usize;
        let (count, own) = own.take(most).fold((0, 0), |(count, sum), names| (count + 1, sum + names));
        if own + names > AGENT_NAMES_MAX {
            return Err(exhausted(format!(
                "you hold or wait for {own} of at most {AGENT_NAMES_MAX} names; release some, or lock a pattern instead of many names"
            )));
        }
        if count == most {
            return Err(exhausted(format!(
                "you hold or wait for {most} locks, the maximum; release some, or lock several names at once"
            )));
        }
        Ok(())
    }

    /// Grants a lock. Other waiting requests of its owner are checked again, because the lock may cover their names.
    pub(super) fn grant(&mut self, ticket: Index, waiter: Waiter, now: Millis, out: &mut Out) -> Acquired {
        let (lock, fence) = (out.serial(), out.fence());
        for &name in &waiter.names {
            self.tables.held.put(HeldAt::new(name, waiter.mode, waiter.owner, lock));
        }
        self.expire_overlapping(&waiter, now, out);
        let Waiter { owner, agent, mode, bound, ttl_ms, names, note, mut scope, .. } = waiter;
        // Only a waiting request needs to know what it is inside of.
        let inside = scope.as_mut().map(|scope| std::mem::take(&mut scope.inside)).unwrap_or_default();
        for replaced in inside {
            if self.is_inherited(replaced) {
                self.release_lock(replaced, out);
            }
        }
        if let Some((task, _)) = scope.as_ref().and_then(|scope| scope.task) {
            self.tables.of_task.put((task, lock));
        }
        self.tables.hold_of.put((owner, lock));
        let until = now.plus(ttl_ms);
        if !bound {
            self.tables.timers.set(lock, until);
        }
        let texts: Vec<&str> = self.texts(&names).collect();
        let acquired = Acquired {
            lock,
            fence,
            names: texts.iter().map(|text| (*text).into()).collect(),
            shared: mode == Mode::Shared,
            until: if bound { Millis(0) } else { until },
        };
        out.event(&LockAcquired { lock, fence, agent: &agent, names: texts });
        let hold = Hold { fence, owner, agent, mode, bound, ticket, since: now, ttl_ms, names, note, scope };
        self.recheck_own(&hold, Recheck::Grant);
        self.tables.holds.put(lock, hold);
        acquired
    }

    /// Removes overlapping locks that have expired but that `wake` has not removed yet.
    fn expire_overlapping(&mut self, waiter: &Waiter, now: Millis, out: &mut Out) {
        if self.tables.timers.first().is_none_or(|(at, _)| at > now) {
            return;
        }
        let overlapping = self.texts(&waiter.names).flat_map(|text| self.overlapping(text));
        let places = overlapping.flat_map(|name| waiter.mode.against().iter().map(move |mode| (name, *mode)));
        let holders = places.flat_map(|(name, mode)| self.holders(name, mode));
        let expired = holders.map(|at| at.lock).filter(|lock| self.is_expired(*lock, now)).collect();
        for lock in distinct(expired) {
            self.expire(lock, End::Ttl, out);
        }
    }
}

/// The names in normalized form, without duplicates.
fn normalize_all(rules: Rules, names: &[&str]) -> Result<Vec<Box<str>>, Refusal> {
    if names.is_empty() || names.len() > NAMES_MAX {
        return Err(invalid(format!("{} names were sent; lock 1 to {NAMES_MAX} at a time", names.len())));
    }
    let mut texts: Vec<Box<str>> = Vec::with_capacity(names.len());
    for name in names {
        let text = super::names::normalize(rules, name)?;
        if !texts.contains(&text) {
            texts.push(text);
        }
    }
    Ok(texts)
}
