//! What the tasks of each caller hold, and whose turn it is in a queue.
//!
//! A call and all tasks that it leads to count for its caller. The node compares these sums with its memory and disk.
//!
//! The ready tasks of a caller stand in a lane of their own (see `limit`), so the ready set has only the first.
//! A claim takes the task of the caller that was served longest ago. All other tasks together count as one more caller.

use super::rows::of_rank;
use super::*;
use crate::tables::Storage;
use crate::{record, refusal, share};

/// What the rows of a task take, besides payloads and long texts.
const TASK_BYTES: u64 = 1_024;
/// The same for a webhook with its credentials, and for the notifications that stay after it.
const HOOK_BYTES: (u64, u64) = (8_192, 2_048);
/// How many ready tasks a claim compares.
const COMPARED_MAX: usize = 256;

record! {
    /// What tasks hold.
    #[derive(Copy, Default)]
    pub struct Load {
        /// How many of them have not ended.
        open: u64,
        /// Bytes in memory.
        memory: u64,
        /// Bytes that they keep in the log.
        logged: u64,
    }
    /// What a task counts for its caller.
    pub(crate) struct Charge {
        caller: Box<str>,
        load: Load,
    }
    /// A caller in a queue.
    #[derive(Copy, Default)]
    pub(crate) struct Standing {
        /// The last grant of one of its tasks.
        served: Fence,
        /// How many of its ended tasks are kept.
        kept: u64,
    }
}

impl Load {
    fn replace(&mut self, old: Load, new: Load) {
        self.open = self.open + new.open - old.open;
        self.memory = self.memory + new.memory - old.memory;
        self.logged = self.logged + new.logged - old.logged;
    }
}

impl Queues {
    /// What the tasks of each caller hold, and a number that rises whenever that changes.
    pub fn caller_loads(&self) -> (u64, impl Iterator<Item = (&str, Load)>) {
        (
            *self.tables.load_changes.get(),
            self.tables.caller_loads.iter().map(|(name, load)| (&**name, *load)),
        )
    }

    /// The caller that a task counts for.
    pub(super) fn charged(&self, task: Serial) -> Option<&str> {
        self.tables.charges.get(task).map(|charge| &*charge.caller)
    }

    /// Refuses a call beyond its caller's share of the quotas of the space.
    pub(super) fn check_share(&self, cx: &Context<'_>, open: u64, bytes: u64) -> Result<(), Refusal> {
        let own = self.tables.caller_loads.get(&*cx.caller.principal).copied().unwrap_or_default();
        let left = |max: u64, used: u64| (max.saturating_sub(used), max);
        let used = self.tables.bytes.get() + self.tables.run_memory.get();
        let fits = share::allows(own.open, 1, left(cx.settings.tasks_max, open))
            && share::allows(own.memory, bytes, left(cx.settings.bodies_max_bytes, used));
        if fits { Ok(()) } else { Err(refusal::exhausted(share::USED_UP).retry_after(1_000)) }
    }

    fn load_of(&self, task: Serial) -> Load {
        let Some(row) = self.tables.tasks.get(task) else { return Load::default() };
        let Tables { bodies, results, answers, extras, calls, sealed, .. } = &self.tables;
        let texts = extras.get(task).into_iter().flat_map(|it| [&it.tracestate, &it.baggage]).flatten();
        let of_call = calls.get(task).map_or(0, |call| {
            call.exchanges.iter().map(|exchange| exchange.text_bytes()).sum::<u64>()
                + call.hooks.len() as u64 * HOOK_BYTES.0
                + call.hooks_set.unwrap_or(0) * HOOK_BYTES.1
        });
        let memory = TASK_BYTES
            + of_call
            + self.bytes_of_texts(task)
            + texts.map(|text| text.len() as u64).sum::<u64>()
            + sealed.get(task).map_or(0, run::Sealed::memory);
        let mut load = Load { open: (!row.state.ended()).into(), memory, logged: self.run(task).bytes };
        let held = [bodies, results, answers].into_iter().filter_map(|of| of.get(task));
        for body in held.chain(self.exchanged(task)).map(Body::view) {
            load.logged += u64::from(body.len);
            load.memory += if body.storage == Storage::Log { 0 } else { body.len.into() };
        }
        load
    }

    /// Counts a task of a caller again, after it has changed or was deleted.
    pub(super) fn recount(&mut self, task: Serial, queue: u32) {
        let Some(Charge { caller, load: old }) = self.tables.charges.get(task).cloned() else { return };
        let (load, exists) = (self.load_of(task), self.tables.tasks.has(task));
        if load == old {
            return;
        }
        let mut sum = self.tables.caller_loads.get(&caller).copied().unwrap_or_default();
        sum.replace(old, load);
        match sum == Load::default() {
            true => drop(self.tables.caller_loads.del(&caller)),
            false => self.tables.caller_loads.put(caller.clone(), sum),
        }
        self.tables.load_changes.set(self.tables.load_changes.get() + 1);
        self.list_ended(((queue, caller.clone()), task), exists && load.open == 0);
        match exists {
            true => self.tables.charges.put(task, Charge { caller, load }),
            false => drop(self.tables.charges.del(task)),
        }
    }

    fn list_ended(&mut self, key: ((u32, Box<str>), Serial), is_kept: bool) {
        if is_kept && self.tables.callers_ended.get(&key).is_none() {
            self.tables.callers_ended.put(key.clone(), ());
            self.with_standing(key.0, |standing| standing.kept += 1);
        } else if !is_kept && self.tables.callers_ended.del(&key) {
            self.with_standing(key.0, |standing| standing.kept -= 1);
        }
    }

    fn with_standing(&mut self, key: (u32, Box<str>), change: impl FnOnce(&mut Standing)) {
        let mut standing = self.tables.queue_callers.get(&key).copied().unwrap_or_default();
        change(&mut standing);
        self.tables.queue_callers.put(key, standing);
    }

    /// The ended tasks of a task's caller, oldest first, if these are more than half of the `kept` ones of its queue.
    pub(super) fn crowding(&self, task: Serial, queue: u32, kept: u64) -> impl Iterator<Item = Serial> {
        let key = self.charged(task).map(|caller| (queue, Box::<str>::from(caller)));
        let key = key.filter(|key| self.tables.queue_callers.get(key).is_some_and(|it| it.kept > kept / 2));
        let own = key
            .map(|key| self.tables.callers_ended.range((key.clone(), Serial(0))..=(key, Serial(u64::MAX))));
        own.into_iter().flatten().map(|((_, task), ())| *task).filter(move |other| *other != task)
    }

    /// The place to serve instead of the first ready one, if that is of a caller.
    pub(super) fn whose_turn(&self, first: Place) -> Option<Place> {
        self.charged(of_rank(first.number()))?;
        let last = Place::new(first.queue(), first.capability(), first.number() | of_rank(u64::MAX).0);
        self.tables.ready.range(first..=last).take(COMPARED_MAX).min_by_key(|place| {
            let caller = self.charged(of_rank(place.number())).unwrap_or_default();
            self.tables.queue_callers.get(&(first.queue(), Box::from(caller))).map_or(0, |it| it.served.0)
        })
    }

    /// Notes that the caller of a task has had its turn.
    pub(super) fn note_served(&mut self, queue: u32, task: Serial, fence: Fence) {
        let caller = self.charged(task).unwrap_or_default().into();
        self.with_standing((queue, caller), |standing| standing.served = fence);
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_loads(&self) {
        let (mut sums, mut ended) = (std::collections::BTreeMap::<&str, Load>::new(), 0);
        for (task, Charge { caller, load }) in self.tables.charges.iter() {
            assert!(
                self.tables.tasks.has(task) && (load.open == 1) == self.is_unfinished(task),
                "{task} is counted"
            );
            sums.entry(caller).or_default().replace(Load::default(), *load);
            ended += 1 - load.open;
        }
        assert!(sums.into_iter().eq(self.caller_loads().1), "the load of a caller is that of its tasks");
        let kept: u64 = self.tables.queue_callers.iter().map(|(_, standing)| standing.kept).sum();
        assert_eq!((kept, self.tables.callers_ended.len() as u64), (ended, ended));
    }
}
