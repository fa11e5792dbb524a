//! Records of the commands of queues, and of their replies.

use crate::codec::Late;
use crate::entry::Payload;
use crate::ids::{Fence, Millis, Serial};
use crate::machines::Usage;
use crate::record::BodyOf;
use crate::{choice, record};

choice! {
    /// State of a task.
    pub enum State {
        /// Waiting for its delay, its dependencies, or a free slot of its concurrency key; or suspended.
        Waiting = "waiting",
        /// Can be claimed.
        Ready = "ready",
        /// Held by a worker under a lease.
        Leased = "leased",
        /// Waiting for a person to answer a question.
        Parked = "parked",
        /// Finished, with a result.
        Done = "done",
        /// Out of attempts, or failed with `fatal`.
        Dead = "dead",
        /// Cancelled.
        Cancelled = "cancelled",
    }
}

record! {
    /// Terms of a pause.
    pub struct HowPaused<'a> {
        /// Why, in one sentence.
        reason: Option<&'a str> [0..=1000],
        /// Also take back the tasks that are leased; the attempts do not count.
        recall: bool,
    }
    /// One task of a batch.
    pub struct NewTask<'a> {
        /// The task's content: any JSON.
        body: Option<Payload<'a>>,
        /// Priority: 255 is claimed first, 0 last. Default 100.
        priority: Option<u8> [0..=255],
        /// Delay in milliseconds before the task can be claimed.
        delay_ms: Option<u64> [0..=31_536_000_000],
        /// Unique key: while a task with this key has not ended, pushing it again returns that task.
        unique: Option<&'a str> [1..=200],
        /// Numbers of tasks that must be done first.
        after: Vec<Serial> [0..=1000],
        /// Maximum number of attempts. Default: the setting `attempts_max`.
        attempts_max: Option<u16> [1..=10_000],
        /// Delay before the first retry, in milliseconds; doubles with each attempt. Default: the setting `backoff_ms`.
        backoff_ms: Option<u64> [0..=86_400_000],
        /// Maximum duration of one attempt in milliseconds, however often its lease is extended.
        timeout_ms: Option<u64> [1..=31_536_000_000],
        /// Concurrency key: at most `concurrency_max` tasks with the same key run at a time.
        concurrency: Option<&'a str> [1..=200],
        /// Maximum number of tasks with this concurrency key that run at a time. Default 1.
        concurrency_max: Option<u32> [1..=100_000],
        /// Only agents that joined with this capability can claim the task.
        capability: Option<&'a str> [1..=200],
        /// The parent task. Default: the task that you hold, if you hold exactly one.
        parent: Option<Serial>,
        /// The key whose rate limit applies to the task, such as a model. A key applies across all queues.
        rate_key: Option<&'a str> [1..=200],
        /// Exclusive key: tasks with the same key run one at a time, in push order. A task holds the key until it ends. A key applies across all queues.
        exclusive: Option<&'a str> [1..=200],
        /// Keep the unique key for this many milliseconds after the task has ended.
        unique_for_ms: Option<u64> [1..=315_360_000_000],
        /// Cancel the task if it has not ended this many milliseconds after its push, or after its retry. Time spent waiting counts.
        deadline_ms: Option<u64> [1..=315_360_000_000],
        /// The budget of the task and all that it leads to: a number of dollars, or counters such as `{"tokens":50000}`. Enclosing budgets apply too.
        budget: Option<Usage>,
        /// The customer that pays for the task and all that it leads to. If the parent has an account, the task inherits it and cannot override it.
        account: Option<&'a str> [1..=200],
        /// Cancel the run if it needs more than its budget or its account has, instead of asking a person.
        unattended: bool,
        /// Labels for finding the task, such as `order=17`. Its descendants inherit them, unless they give `order` another value. Labels cannot be erased.
        labels: Vec<&'a str> [0..=8],
        /// A shielded step of its parent sends this, so a cancel by the parent's label leaves the task.
        shielded: bool,
    }
    /// A task was added, or one with the same unique key exists.
    pub struct Pushed {
        /// The task's number.
        task: Serial,
        /// Its current state.
        state: State,
        /// Whether a task with the unique key existed already; nothing was added then.
        existing: bool,
        /// For a child: the number of the spawn among the outcomes of its parent.
        order: Option<u32>,
    }
    /// Tasks were added.
    pub struct PushedAll {
        /// The tasks, in the order of the request.
        tasks: Vec<Pushed>,
    }
    /// A task that is leased to you.
    pub struct Granted {
        /// The task's number.
        task: Serial,
        /// Fencing token of your lease: send it with every command about this task.
        fence: Fence,
        /// Number of this attempt, from 1.
        attempt: u32,
        /// When the lease ends unless it is extended; 0 when it lasts as long as the session.
        until: Millis,
        /// Its priority.
        priority: u8,
        /// The task's content.
        body: Option<BodyOf>,
        /// The last progress note of an earlier holder.
        progress: Option<BodyOf>,
        /// The answer to the question asked about the task.
        answer: Option<BodyOf>,
        /// Name of the agent that answered.
        answered_by: Option<Box<str>>,
        /// Principal whose token the answer was sent with.
        answered_as: Option<Box<str>>,
        /// The question that was answered.
        asked: Option<Box<str>>,
        /// The W3C traceparent that the task was pushed with: send it with everything that you do for the task.
        trace: Option<Box<str>>,
        /// Number of recorded steps; read them with `steps`.
        steps: Option<u32>,
        /// Number of stored pieces of output that were emitted outside of steps; do not emit them again.
        emitted: Option<u64>,
        /// How often it was restarted, or retried from a step.
        restarts: Option<u32>,
        /// 1 if the task was pushed before the setting `common_step_keys` was on.
        old_keys: Option<u8>,
        /// If the task was cancelled: when its grace period ends. Begin no step, and suspend it with the wait `cancel`.
        cancelling: Option<Millis>,
        /// Its exclusive key.
        exclusive: Option<Box<str>>,
        /// 1 if a budget or a rate limit may apply: reserve each paid call with `fleet.reserve`.
        limited: Option<u8>,
        /// If the task is a call: the principal that made it.
        caller: Option<Box<str>>,
        /// If it is a call: the key of its conversation. Two callers never share a key.
        conversation: Option<Box<str>>,
        /// The W3C tracestate that came with `trace`.
        tracestate: Option<Box<str>>,
        /// The W3C baggage that the task was pushed with.
        baggage: Option<Box<str>>,
        /// The agent that last suspended or parked the task, if its lease was bound to a session. A failed attempt clears this.
        begun_by: Option<Box<str>>,
        /// 1 if a holder has lost its lease since the last record, so that the next step may already have had its effect.
        interrupted: Option<u8>,
        /// For a spawned task: what stands for its number in the idempotency keys of its steps.
        key_base: Option<Box<str>>,
    }
    /// The time of an `attend` is over; send the next.
    pub struct Attended {}
    /// Tasks that are leased to you; empty when none became ready in time.
    pub struct Claimed {
        /// The tasks, by priority.
        tasks: Vec<Granted>,
    }
    /// A task and the fence of its lease.
    pub struct Lease {
        /// The task's number.
        task: Serial,
        /// The fence that came with the claim.
        fence: Fence,
    }
    /// A lease was extended.
    pub struct Extended {
        /// When it ends unless it is extended again.
        until: Millis,
        /// Why you get no more work: finish this and stop. Left out if you may continue.
        stop: Late<Box<str>>,
    }
    /// Which leases of a batch were still yours.
    pub struct Kept {
        /// Tasks for which the command was carried out.
        tasks: Vec<Serial>,
        /// Tasks whose lease you had lost: stop working on them.
        stale: Vec<Serial>,
        /// Finished tasks with unread signals.
        unread: Vec<Serial>,
    }
    /// A task is done.
    pub struct Finished {
        /// Its current state.
        state: State,
        /// The next tasks, if `then_claim` asked for any.
        tasks: Vec<Granted>,
        /// Why you get no more work. Left out if you may continue.
        stop: Option<Box<str>>,
        /// Number of unread signals, if any.
        unread: Option<u64>,
    }
    /// One finished task of a batch.
    pub struct DoneTask<'a> {
        /// The task's number.
        task: Serial,
        /// The fence that came with the claim.
        fence: Fence,
        /// The result: any JSON.
        result: Option<Payload<'a>>,
        /// What it has used since the last report.
        usage: Option<Usage>,
    }
    /// The state of a task after a failed attempt.
    pub struct Failed {
        /// `ready` or `waiting` when it will be tried again, otherwise `dead`.
        state: State,
        /// When it can be claimed again; 0 means at once or never.
        at: Millis,
        /// Why you get no more work. Left out if you may continue.
        stop: Late<Box<str>>,
    }
    /// The new state of a task.
    pub struct Moved {
        /// Its state.
        state: State,
    }
    /// Result of a cancellation.
    pub struct Cancelled {
        /// Tasks that were cancelled.
        tasks: Vec<Serial>,
        /// Tasks that had ended already.
        ended: Vec<Serial>,
        /// Tasks that continue: those that the cancelled tasks have pushed rather than spawned, and retried children of shielded steps; at most 100.
        left: Vec<Serial>,
        /// Cancelled tasks that continue during their grace period, to compensate.
        compensating: Vec<Serial>,
    }
    /// Result of a retry.
    pub struct Retried {
        /// Tasks that will be tried again.
        tasks: Vec<Serial>,
        /// Tasks left unchanged: they had not ended, or were done.
        kept: Vec<Serial>,
        /// Tasks left unchanged because of `selected_by`.
        skipped: Vec<Serial>,
        /// Children that do not go on with their parents, at most 100; see their `why`.
        left: Vec<Serial>,
    }
    /// Whether a queue is paused.
    pub struct Paused {
        /// Whether it is paused.
        paused: bool,
    }
    /// The state of a rate limit.
    pub struct Limited {
        /// When the next claim is allowed; left out if claims are allowed now.
        until: Option<Millis>,
    }
    /// Result of a purge. One purge handles at most 1000 tasks: repeat it until this is 0.
    pub struct Purged {
        /// Number of tasks cancelled or deleted.
        tasks: u64,
    }
}
