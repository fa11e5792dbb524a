//! Commands of a lock's holder, and the end of a lock. Each command needs the lock's fence.

use super::names;
use super::*;
use crate::ids::Fence;
use crate::machines::clock;
use crate::machines::{Mismatch, mismatch};
use crate::refusal::{not_found, stale};

impl Locks {
    pub(super) fn renew(&mut self, cx: &Context<'_>, renew: &Renew, out: &mut Out) -> Verdict {
        let ttl_ms = self.check_own(cx, renew.lock, renew.fence)?.ttl_ms;
        self.note_use(renew.lock);
        let Some(at) = self.tables.timers.get(renew.lock) else {
            return out.reply(&Renewed { until: Millis(0) });
        };
        // A renewal never shortens the lock.
        let until = at.max(cx.now().plus(renew.ttl_ms.unwrap_or(ttl_ms)));
        self.tables.timers.set(renew.lock, until);
        out.reply(&Renewed { until })
    }

    pub(super) fn release(&mut self, cx: &Context<'_>, release: &Release, out: &mut Out) -> Verdict {
        let hold = self.check_own(cx, release.lock, release.fence)?;
        let names = self.texts(&hold.names).map(Into::into).collect();
        self.release_lock(release.lock, out);
        out.reply(&Released { names })
    }

    pub(super) fn release_all(&mut self, cx: &Context<'_>, release: &ReleaseAll, out: &mut Out) -> Verdict {
        let (mut locks, mut stale) = (Vec::new(), Vec::new());
        for key in &release.locks {
            if self.find_own(cx, key.lock, key.fence).is_some() {
                self.release_lock(key.lock, out);
                locks.push(key.lock);
            } else {
                stale.push(key.lock);
            }
        }
        out.reply(&ReleasedAll { locks, stale })
    }

    pub(super) fn verify(&mut self, cx: &Context<'_>, check: &Check<'_>, out: &mut Out) -> Verdict {
        let lock = self.covering(cx, check.name, check.fence)?;
        let until = self.tables.timers.get(lock).unwrap_or_default();
        out.reply(&Checked { lock, until })
    }

    pub(super) fn break_lock(&mut self, cx: &Context<'_>, order: &Break<'_>, out: &mut Out) -> Verdict {
        let hold = self.hold(order.lock, cx.now()).ok_or_else(|| unknown_lock(order.lock))?;
        let agent = hold.agent.clone();
        let names: Vec<Box<str>> = self.texts(&hold.names).map(Into::into).collect();
        out.event(&LockBroken {
            lock: order.lock,
            agent: &agent,
            names: names.iter().map(|name| &**name).collect(),
            by: &cx.caller.name,
            reason: order.reason.unwrap_or_default(),
        });
        self.end(order.lock);
        out.reply(&Broken { agent, names })
    }

    pub(super) fn release_lock(&mut self, lock: Serial, out: &mut Out) {
        let Some(hold) = self.tables.holds.get(lock) else { return };
        out.event(&LockReleased { lock, agent: &hold.agent, names: self.texts(&hold.names).collect() });
        self.end(lock);
    }

    pub(super) fn expire(&mut self, lock: Serial, why: End, out: &mut Out) {
        let Some(hold) = self.tables.holds.get(lock) else { return };
        out.event(&LockExpired { lock, agent: &hold.agent, names: self.texts(&hold.names).collect(), why });
        self.end(lock);
    }

    /// Removes a lock from every table and has the requests that watched it checked again.
    fn end(&mut self, lock: Serial) {
        let Some(hold) = self.tables.holds.get(lock).cloned() else { return };
        for &name in &hold.names {
            self.tables.held.del(HeldAt::new(name, hold.mode, hold.owner, lock));
        }
        self.tables.hold_of.del((hold.owner, lock));
        self.forget_scope(lock, &hold);
        self.tables.timers.del(lock);
        self.tables.holds.del(lock);
        self.forget_unused(&hold.names);
        self.recheck_watchers(Blocker::Lock(lock));
        self.recheck_own(&hold, Recheck::Deadlock);
    }

    /// A lock, unless it has expired.
    pub(super) fn hold(&self, lock: Serial, now: Millis) -> Option<&Hold> {
        self.tables.holds.get(lock).filter(|_| !self.is_expired(lock, now))
    }

    /// The lock, if the caller holds it under this fence.
    fn find_own(&self, cx: &Context<'_>, lock: Serial, fence: Fence) -> Option<&Hold> {
        self.hold(lock, cx.now()).filter(|hold| hold.owner.agent == cx.caller.agent && hold.fence == fence)
    }

    /// The same, or a refusal that says what happened to the lock.
    pub(super) fn check_own(&self, cx: &Context<'_>, lock: Serial, fence: Fence) -> Result<&Hold, Refusal> {
        self.find_own(cx, lock, fence).ok_or_else(|| self.not_held(cx, lock, fence))
    }

    fn not_held(&self, cx: &Context<'_>, lock: Serial, fence: Fence) -> Refusal {
        let Some(hold) = self.tables.holds.get(lock) else {
            return stale(match self.by_fence(cx.caller.agent, lock.0) {
                Some(held) => format!(
                    "{lock} is the fence of lock {held}, not a lock; send lock {held} and fence {lock}"
                ),
                None => format!(
                    "lock {lock} is no longer held: it was released, was broken or has expired; stop writing and acquire it again"
                ),
            });
        };
        match mismatch(cx, (hold.owner.agent, hold.fence), lock.0, fence) {
            Some(Mismatch::Agent | Mismatch::Taken) => stale(format!(
                "lock {lock} is held by `{}`, not by you (`{}`); send the command as its holder, or let an admin end the lock with `synod lock break {lock}`",
                hold.agent, cx.caller.name
            ))
            .held_by(&hold.agent),
            Some(Mismatch::Number) => stale(format!(
                "{fence} is the number of the lock, not its fence; send the `fence` that `acquire` returned"
            )),
            Some(Mismatch::Fence) => stale(format!(
                "you hold lock {lock} under another fence than {fence}; send the `fence` that `acquire` returned"
            )),
            None => {
                let at = self.tables.timers.get(lock).unwrap_or_default();
                stale(format!("lock {lock} expired at {}; stop writing and acquire it again", clock(at)))
            }
        }
    }

    fn by_fence(&self, agent: Serial, fence: u64) -> Option<Serial> {
        let same = |lock: &Serial| self.tables.holds.get(*lock).is_some_and(|hold| hold.fence.0 == fence);
        self.locks_of_agent(agent).find(same)
    }

    /// The caller's lock that covers a name and has this fence.
    pub(super) fn covering(&self, cx: &Context<'_>, name: &str, fence: Fence) -> Result<Serial, Refusal> {
        let text = names::normalize(cx.settings.rules(), name)?;
        let near = self.overlapping(&text);
        let wide = near.iter().filter(|name| names::covers(self.text(**name), &text));
        let mut held = wide.flat_map(|name| {
            let (first, last) = (Owner::first(cx.caller.agent), Owner::last(cx.caller.agent));
            [Mode::Exclusive, Mode::Shared].into_iter().flat_map(move |mode| {
                let first = HeldAt::new(*name, mode, first, Serial(0));
                let last = HeldAt::new(*name, mode, last, Serial(u64::MAX));
                self.tables.held.range(first..=last).map(|at| at.lock)
            })
        });
        let own = held.find(|lock| self.hold(*lock, cx.now()).is_some_and(|hold| hold.fence == fence));
        own.ok_or_else(|| self.not_covered(cx, &text, fence, &near))
    }

    fn not_covered(&self, cx: &Context<'_>, text: &str, fence: Fence, near: &[Serial]) -> Refusal {
        let locks = near.iter().flat_map(|name| {
            [Mode::Exclusive, Mode::Shared].into_iter().flat_map(|mode| self.holders(*name, mode))
        });
        let mut holds = locks.filter_map(|at| self.hold(at.lock, cx.now()).map(|hold| (at.lock, hold)));
        match holds.next() {
            None => stale(format!(
                "`{text}` is not locked; your lock under fence {fence} has ended; stop writing and acquire it again"
            )),
            Some((lock, hold)) if hold.owner.agent == cx.caller.agent => stale(format!(
                "you do not hold `{text}` under fence {fence}: your lock {lock} has another fence and covers {}; send the fence of a lock that covers `{text}`",
                self.list_names(&hold.names)
            )),
            Some((lock, hold)) => stale(format!(
                "you do not hold `{text}` under fence {fence}: `{}` has held it since {} as lock {lock}; stop writing and acquire it again",
                hold.agent,
                clock(hold.since)
            ))
            .held_by(&hold.agent),
        }
    }
}

pub(super) fn unknown_lock(lock: Serial) -> Refusal {
    not_found(format!("no lock {lock}; `synod lock list` lists the locks"))
}
