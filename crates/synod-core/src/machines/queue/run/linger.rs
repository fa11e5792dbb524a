//! Keeps the exclusive keys of a task that has ended while its worker still runs it.
//!
//! ```text
//!   a cancel, the last timeout ─▶ lingering ── `release_all` · the end of the process · 30 s ──▶ the next holder
//! ```
//!
//! A stand-in takes the first place in the line of each key, so the task itself may be retried or deleted.
//! Other holders than workers would never report their end, and lose their keys at once.

use super::super::*;

/// As long as the SDKs wait for the steps of a block that an error has left.
const LINGER_MS: u64 = 30_000;
/// The ticket of the stand-in, and its number in the place of that of a step.
const FIRST: Fence = Fence(0);
const STAND_IN: u32 = u32::MAX;

impl Queues {
    /// Call it before the lease ends.
    pub(in super::super) fn linger(&mut self, task: Serial, now: Millis) {
        let Some(&LeaseRow { fence, agent, process, .. }) = self.tables.leases.get(task) else { return };
        let own = self.tables.turns_of.range((task, 0)..=(task, u32::MAX));
        let held = own.filter(|(member, (key, _))| self.holder_of(key) == Some(**member));
        let keys: Vec<_> = held.map(|(_, (key, _))| key.clone()).collect();
        if keys.is_empty() || process.is_none() && !self.course(task).is_renewed {
            return;
        }
        for key in &keys {
            self.tables.turns.put((key.clone(), FIRST), (task, STAND_IN));
        }
        self.tables.lingering.put(Serial(fence.0), rows::Lingering { task, agent, keys, process });
        self.tables.linger_ends.set(Serial(fence.0), now.plus(LINGER_MS));
    }

    /// Passes on the keys of the lease with this fence.
    pub(in super::super) fn end_lingering(&mut self, lease: Serial, now: Millis, out: &mut Out) {
        let keys = self.tables.lingering.get(lease).map(|row| row.keys.clone()).unwrap_or_default();
        self.tables.lingering.del(lease);
        self.tables.linger_ends.del(lease);
        for key in &keys {
            self.tables.turns.del(&(key.clone(), FIRST));
        }
        self.pass_keys_on(&keys, now, out);
    }

    /// The caller releases a lease, which it may have lost.
    pub(in super::super) fn note_stopped(&mut self, cx: &Context<'_>, lease: &Lease, out: &mut Out) {
        let fence = Serial(lease.fence.0);
        if self
            .tables
            .lingering
            .get(fence)
            .is_some_and(|it| (it.task, it.agent) == (lease.task, cx.caller.agent))
        {
            self.end_lingering(fence, cx.now(), out);
        }
    }

    pub(in super::super) fn note_gone(&mut self, agent: Serial, process: u64, now: Millis, out: &mut Out) {
        let own =
            self.tables.lingering.iter().filter(|(_, it)| (it.agent, it.process) == (agent, Some(process)));
        for lease in own.map(|(lease, _)| lease).collect::<Vec<_>>() {
            self.end_lingering(lease, now, out);
        }
    }

    pub(super) fn why_blocked(&self, key: &str, holder: Serial) -> String {
        let is_lingering = self.holder_of(key) == Some((holder, STAND_IN));
        let until = if is_lingering { " until its worker has stopped it, for at most 30 s" } else { "" };
        format!("it waits for the key `{key}`, which task {holder} holds{until}")
    }
}
