//! Locks that belong to a part of an agent: a block of code, or a task.
//!
//! ```text
//!   lock 7 on n, separate ─┬─ lock 9 on n, inside 7     re-enters 7
//!                          └─ #31 for n, inside 7       re-enters 7, waits for 9
//!   #33 for n, separate                                 waits for 7 and 9
//! ```
//!
//! A separate lock conflicts with the other locks of its agent, except for those that it is inside of, and the plain locks of its session.
//! The lock of a task moves to the task's present holder when that agent next uses locks; the first request of the new attempt that overlaps with it replaces it.
//! A lock that is bound to a task is separate, outlives its session, and ends with that task.

use super::rows::Scope;
use super::waiting::LockRequest;
use super::*;
use crate::ids::Fence;
use crate::machine::Caller;

/// How long a bound lock lasts if its task does not end, in milliseconds.
const BOUND_MS: u64 = 86_400_000;

impl Locks {
    pub(super) fn bind(&mut self, cx: &Context<'_>, bind: &Bind, out: &mut Out) -> Verdict {
        let &Bind { lock, fence, task, ttl_ms } = bind;
        let (old, ttl_ms) = (self.check_own(cx, lock, fence)?.clone(), ttl_ms.unwrap_or(BOUND_MS));
        self.forget_scope(lock, &old);
        let scope = Some(Box::new(Scope { separate: true, until_task: Some(task), ..Scope::default() }));
        self.tables.holds.put(lock, Hold { bound: false, ttl_ms, scope, ..old.clone() });
        self.tables.until_task.put((task, lock));
        self.tables.timers.set(lock, cx.now().plus(ttl_ms));
        self.recheck_own(&old, Recheck::Deadlock);
        out.react(Reaction::Watched { task });
        out.reply(&Renewed { until: cx.now().plus(ttl_ms) })
    }

    /// Removes a lock from the lists of tasks.
    pub(super) fn forget_scope(&mut self, lock: Serial, hold: &Hold) {
        let Some(scope) = &hold.scope else { return };
        if let Some((task, _)) = scope.task {
            self.tables.of_task.del((task, lock));
        }
        if let Some(task) = scope.until_task {
            self.tables.until_task.del((task, lock));
        }
    }

    /// The task that a lock is bound to.
    pub(super) fn bound_to(&self, lock: Serial) -> Option<Serial> {
        self.scope(Blocker::Lock(lock))?.until_task
    }

    /// The scope of a request; none if it belongs to its owner as a whole.
    pub(super) fn scope_for(
        &mut self,
        cx: &Context<'_>,
        acquire: &Acquire<'_>,
        texts: &[Box<str>],
    ) -> Option<Box<Scope>> {
        let is_own =
            |lock: &Serial| self.hold(*lock, cx.now()).is_some_and(|it| it.owner.agent == cx.caller.agent);
        let mut inside: Vec<Serial> = acquire.inside.iter().copied().filter(is_own).collect();
        inside.iter().for_each(|lock| self.note_use(*lock));
        let task = acquire.task.zip(cx.lease);
        if let Some((task, _)) = task {
            let overlaps = |hold: &Hold| {
                self.texts(&hold.names).any(|held| texts.iter().any(|text| names::overlap(held, text)))
            };
            let is_replaced = |lock: &Serial| {
                self.is_inherited(*lock) && self.tables.holds.get(*lock).is_some_and(overlaps)
            };
            inside.extend(self.tables.of_task.under(task).map(|(_, lock)| lock).filter(is_replaced));
        }
        let scope = Scope { separate: acquire.separate, inside, task, ..Scope::default() };
        (scope != Scope::default()).then(|| Box::new(scope))
    }

    /// The scope of a lock or of a waiting request.
    pub(super) fn scope(&self, of: Blocker) -> Option<&Scope> {
        match of {
            Blocker::Lock(lock) => self.tables.holds.get(lock)?.scope.as_deref(),
            Blocker::Wait(ticket) => self.tables.waiters.get(Serial(ticket.0))?.scope.as_deref(),
        }
    }

    /// Whether a request does not wait for this lock or earlier request, because both belong to one holder.
    pub(super) fn passes(&self, request: &LockRequest<'_>, other: Blocker, owner: Owner) -> bool {
        matches!(other, Blocker::Lock(lock) if request.inside.contains(&lock))
            || owner.is_one_with(request.owner) && !self.scope(other).is_some_and(|scope| scope.separate)
    }

    pub(super) fn is_inherited(&self, lock: Serial) -> bool {
        self.scope(Blocker::Lock(lock)).is_some_and(|scope| scope.inherited)
    }

    /// The present attempt uses an inherited lock, so no other request replaces it.
    pub(super) fn note_use(&mut self, lock: Serial) {
        if self.is_inherited(lock)
            && let Some(scope) = self.tables.holds.edit(lock).and_then(|hold| hold.scope.as_mut())
        {
            scope.inherited = false;
        }
    }

    /// Whether any lock belongs to a task.
    pub(crate) fn serves_tasks(&self) -> bool {
        !self.tables.of_task.is_empty()
    }

    /// Gives the locks of a task's earlier attempts to the agent that holds it under this fence.
    pub(crate) fn inherit(&mut self, task: Serial, lease: Fence, heir: &Caller, now: Millis) {
        let locks: Vec<Serial> = self.tables.of_task.under(task).map(|(_, lock)| lock).collect();
        for lock in locks {
            let Some(old) = self.tables.holds.get(lock) else { continue };
            if old.scope.as_ref().is_some_and(|scope| scope.task == Some((task, lease))) {
                continue;
            }
            let (old, owner) = (old.clone(), Owner::new(heir.agent, heir.session));
            for &name in &old.names {
                self.tables.held.del(HeldAt::new(name, old.mode, old.owner, lock));
                self.tables.held.put(HeldAt::new(name, old.mode, owner, lock));
            }
            self.tables.hold_of.del((old.owner, lock));
            self.tables.hold_of.put((owner, lock));
            if old.bound {
                self.tables.timers.set(lock, now.plus(old.ttl_ms));
            }
            let scope =
                Scope { separate: true, task: Some((task, lease)), inherited: true, ..Scope::default() };
            let (agent, scope) = (heir.name.clone(), Some(Box::new(scope)));
            self.tables.holds.put(lock, Hold { owner, agent, bound: false, scope, ..old });
        }
    }
}
