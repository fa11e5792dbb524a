//! Stored rows of tasks, leases and waiting claims.
//!
//! A task's own row has 32 bytes. Fields that only some tasks have are in a separate row, so that a plain task does not pay for them.

use super::State;
use crate::codec::{Malformed, Reader, Wire};
use crate::ids::{Fence, Index, Millis, Serial};
use crate::machines::{Halt, Matter};
use crate::record;
use crate::settings::Settings;
use crate::tables::Key;

record! {
    /// A queue.
    pub(crate) struct QueueRow {
        /// Its name.
        name: Box<str>,
        /// Whether it is paused.
        paused: bool,
        /// Who paused it.
        halt: Option<Halt>,
        /// Whether its budget is used up.
        closed: bool,
        /// Whether its rate limit is closed.
        is_limited: bool,
    }
    /// A rate limit.
    #[derive(Default)]
    pub(crate) struct LimitRow {
        /// The queue or key.
        name: Box<str>,
        /// Whether it is a key.
        is_key: bool,
        /// How many claims it allows in its span; 0: any number.
        claims: u32,
        /// That span.
        per_ms: u64,
        /// How many times of claims it keeps.
        counted: u32,
        /// Until when it allows no claim at all.
        held_until: Millis,
        /// Why.
        reason: Option<Box<str>>,
    }
    /// Task counts of a queue.
    #[derive(Copy, Default)]
    pub(crate) struct Tally {
        /// Number of tasks by `State`.
        counts: [u64; 7],
        /// All tasks ever pushed.
        pushed: u64,
        /// Ended tasks that are still kept.
        kept: u64,
    }
    /// A task.
    #[derive(Copy)]
    pub(crate) struct TaskRow {
        /// Its queue.
        queue: u32,
        /// Number of the capability needed; 0 for none.
        capability: u32,
        /// Attempts so far, without released ones.
        attempts: u16,
        /// Maximum number of attempts.
        attempts_max: u16,
        /// Its state.
        state: State,
        /// Its priority.
        priority: u8,
        /// When it was pushed.
        pushed: Millis,
        /// Waiting: the earliest time to be ready. Otherwise: when it entered its state.
        at: Millis,
    }
}

impl TaskRow {
    /// Its order among the ready tasks of its queue: priority first, then age.
    pub fn rank(&self, id: Serial) -> u64 {
        ((255 - self.priority) as u64) << 56 | id.0
    }
}

/// (queue, capability, number) packed into one integer for fast comparison. The number is a rank for ready tasks, and a ticket for waiting claims.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Place(u128);

impl Key for Place {
    type Packed = u128;
    #[inline]
    fn pack(self) -> u128 {
        self.0
    }
    #[inline]
    fn unpack(packed: u128) -> Self {
        Place(packed)
    }
}

impl Place {
    pub fn new(queue: u32, capability: u32, number: u64) -> Self {
        Place((queue as u128) << 96 | (capability as u128) << 64 | number as u128)
    }
    /// The lowest place there.
    pub fn first(queue: u32, capability: u32) -> Self {
        Place::new(queue, capability, 0)
    }
    /// The highest place there.
    pub fn last(queue: u32, capability: u32) -> Self {
        Place::new(queue, capability, u64::MAX)
    }
    pub fn queue(self) -> u32 {
        (self.0 >> 96) as u32
    }
    pub fn capability(self) -> u32 {
        (self.0 >> 64) as u32
    }
    pub fn number(self) -> u64 {
        self.0 as u64
    }
}

impl<'a> Wire<'a> for Place {
    fn put(&self, out: &mut Vec<u8>) {
        (self.queue(), self.capability(), self.number()).put(out);
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        let (queue, capability, number) = Wire::get(from)?;
        Ok(Place::new(queue, capability, number))
    }
}

/// The task that a rank belongs to.
pub(crate) fn of_rank(rank: u64) -> Serial {
    Serial(rank & ((1 << 56) - 1))
}

record! {
    /// Fields that only some tasks have.
    #[derive(Default)]
    pub(crate) struct Extra {
        /// Its unique key.
        unique: Option<Box<str>>,
        /// Its concurrency key.
        concurrency: Option<Box<str>>,
        /// How many tasks with that key may run at a time.
        concurrency_max: Option<u32>,
        /// The name of the capability it needs.
        capability: Option<Box<str>>,
        /// Maximum duration of one attempt.
        timeout_ms: Option<u64>,
        /// Delay before the first retry.
        backoff_ms: Option<u64>,
        /// Tasks that must be done first.
        after: Vec<Serial>,
        /// Number of tasks that depend on it.
        dependents: Option<u32>,
        /// The question that a person has to answer.
        question: Option<Box<str>>,
        /// Suggested answers.
        options: Vec<Box<str>>,
        /// The agent that asked.
        asker: Option<Serial>,
        /// Who answered the last question.
        answered: Option<Answerer>,
        /// How often it was claimed and released, since a person last decided about it.
        released: Option<u32>,
        /// What the answer to its question decides.
        matter: Option<Matter>,
        /// What that is about.
        subject: Option<Box<str>>,
        /// When it may begin after a yes, or after the retry of its cancel.
        not_before: Option<Millis>,
        /// The trace that it was pushed in.
        trace: Option<Box<str>>,
        /// The tasks that its work goes on in; its dependents wait for the last one.
        continuations: Vec<Serial>,
        /// Whether other machines wait for its end.
        is_watched: bool,
        /// The key whose rate limit applies to it.
        rate_key: Option<Box<str>>,
        /// The key that it holds from its beginning to its end.
        exclusive: Option<Box<str>>,
        /// How long its unique key outlasts it.
        unique_for_ms: Option<u64>,
        /// How long it may take, with all waits.
        deadline_ms: Option<u64>,
        /// Whether its push has asked for as many attempts as the default, so that progress does not renew them.
        is_capped: bool,
        /// The id of the question that it was last parked with.
        question_id: Option<u32>,
        /// The `tracestate` of its trace.
        tracestate: Option<Box<str>>,
        /// The `baggage` of its trace.
        baggage: Option<Box<str>>,
        /// Whether no retry by a filter should take back its cancel; see `run/cancellers.rs`.
        is_dropped: bool,
        /// The filter of the cancel that has stopped it.
        stopped_by: Option<Box<str>>,
        /// Whether it has ended while it was held after a restore.
        was_held: bool,
        /// Whether only its parent has dropped it, which wants it back in a retry.
        is_dismissed: bool,
        /// Frozen: whether it was withdrawn while a retry above it had yet to reach it.
        outlasts_retry: bool,
        /// Frozen: whether it is a child, and its last retry has not come from its parent.
        is_retried_alone: bool,
        /// Frozen: the first two agents that have cancelled it by its number or by a purge.
        cancellers: Vec<Serial>,
        /// Whether a shielded step has pushed or spawned it.
        is_shielded: bool,
    }
    /// A task and everything that it led to.
    #[derive(Default)]
    pub(crate) struct Family {
        /// How many tasks it has led to.
        tasks: u64,
        /// How often a person has said that it may go on.
        extended: u32,
        /// What was spent, if its budget is used up.
        closed: Option<Box<str>>,
    }
    /// What a credential has pushed.
    pub(crate) struct Pusher {
        /// The principal.
        name: Box<str>,
        /// Its tasks that have not ended.
        open: u64,
        /// When the current minute began.
        since: Millis,
        /// Tasks pushed in this minute.
        pushed: u64,
        /// Until when a person has allowed it more.
        free: Millis,
    }
    /// Who answered a question.
    pub(crate) struct Answerer {
        /// The agent's name.
        agent: Box<str>,
        /// The principal whose token the answer was sent with.
        principal: Box<str>,
        /// The question.
        question: Option<Box<str>>,
    }
    /// A lost lease whose worker has yet to stop.
    pub(crate) struct Lingering {
        /// Its task.
        task: Serial,
        /// The worker.
        agent: Serial,
        /// The exclusive keys that it keeps.
        keys: Vec<Box<str>>,
        /// The process that it ends with.
        process: Option<u64>,
    }
    /// A lease.
    #[derive(Copy)]
    pub(crate) struct LeaseRow {
        /// Fence of the lease: the newest one of the task.
        fence: Fence,
        /// The holder.
        agent: Serial,
        /// The session it is bound to, if the claim asked for that.
        session: Option<Serial>,
        /// Ticket of the claim that it was granted to.
        ticket: Index,
        /// When it began.
        since: Millis,
        /// When it ends; the largest number if it is bound to a session.
        until: Millis,
        /// Its duration, also the default for an extension.
        lease_ms: u64,
        /// When the attempt times out, whatever the holder sends.
        timeout_at: Option<Millis>,
        /// When the holder last reported progress.
        heard: Millis,
        /// Whether that is longer ago than `stuck_ms`.
        stuck: bool,
        /// The process that it ends with.
        process: Option<u64>,
        /// Whether its holder has reserved a call.
        has_holds: bool,
        /// What is left of its timeout, while a call waits for a hold.
        timeout_left_ms: Option<u64>,
        /// Whether its grace period is over, so that its next renewal ends the task.
        is_overdue: bool,
        /// Whether that renewal has come.
        has_overrun: bool,
        /// Since when a call waits for a hold, if that stops a grace period.
        in_line_since: Option<Millis>,
    }
}

/// How long a holder may report no progress.
#[derive(Clone, Copy)]
pub(super) struct StuckLimits {
    /// Time until it counts as stuck.
    stuck_ms: u64,
    /// Time from then until it loses the task; 0: it never does.
    requeue_ms: u64,
}

impl StuckLimits {
    pub fn of(settings: &Settings) -> Self {
        StuckLimits { stuck_ms: settings.stuck_ms, requeue_ms: settings.stuck_requeue_ms }
    }

    /// The next deadline of a holder that reports no progress.
    pub fn next(self, lease: &LeaseRow) -> Option<Millis> {
        let stuck = lease.heard.plus(self.stuck_ms);
        match (lease.stuck, self.requeue_ms) {
            (false, _) => Some(stuck),
            (true, 0) => None,
            (true, span) => Some(stuck.plus(span)),
        }
    }
}

record! {
    /// An attempt that did not finish.
    pub(crate) struct PastAttempt {
        /// Number of the attempt, from 1; a retried task counts from 1 again.
        attempt: u32,
        /// The agent that made it.
        agent: Serial,
        /// When it ended.
        at: Millis,
        /// Why it ended.
        reason: Box<str>,
    }
    /// The slots of a concurrency key in use.
    pub(crate) struct Slots {
        /// Its number.
        id: u64,
        /// Number of slots.
        max: u32,
        /// Slots in use: tasks that are ready or leased.
        running: u32,
        /// Tasks with this key that have not ended.
        users: u32,
    }
    /// A waiting claim.
    pub(crate) struct Waiter {
        queue: u32,
        /// The agent that waits.
        agent: Serial,
        /// The session to bind the leases to.
        session: Option<Serial>,
        /// Maximum number of tasks.
        max: u32,
        /// Duration of the leases.
        lease_ms: u64,
        /// Numbers of the capabilities it has.
        capabilities: Vec<u32>,
        /// The process that the leases end with.
        process: Option<u64>,
    }
    /// An agent that has claimed.
    pub(crate) struct Worker {
        /// Its name.
        name: Box<str>,
        /// Number of claims in a row with an unfinished attempt.
        failures: u32,
        /// The last claim that was counted: several failed tasks of one claim count once.
        counted: Index,
        /// Until when it cannot claim.
        rested: Millis,
    }
}

impl QueueRow {
    /// Whether no task can be claimed.
    pub fn is_stopped(&self) -> bool {
        self.paused || self.closed || self.is_limited
    }
}

impl State {
    /// Whether a task in this state has ended.
    pub fn ended(self) -> bool {
        matches!(self, State::Done | State::Dead | State::Cancelled)
    }
}
