//! Work queues: push tasks, claim them, and keep the lease until they are done.

use crate::error::Error;
use crate::guard::Guard;
use crate::options::{Claim, options};
use crate::verbs::handles::Queues;
use crate::verbs::{Verb as _, queue};
use serde_json::Value;

pub use queue::{ClaimTask as Task, ExtendReply as Extended, FailReply as Failed, PushReply as Pushed};

options! {
    /// Optional fields of a task.
    Push of queue::Push {
        /// A unique key. While a task with this key is not finished, another push returns that task.
        unique: Option<String>,
        /// The priority: 255 is first, 0 is last.
        priority: Option<u8>,
        /// How long the task is delayed, in milliseconds.
        delay_ms: Option<u64>,
        /// The numbers of tasks that must be done first.
        after: Vec<u64>,
        /// How often the task is tried before it is dead.
        attempts_max: Option<u16>,
        /// The pause after the first failure, in milliseconds.
        backoff_ms: Option<u64>,
        /// How long one attempt may take in milliseconds, even when its lease is extended.
        timeout_ms: Option<u64>,
        /// The concurrency key. At most `concurrency_max` tasks with the same key run at a time.
        concurrency: Option<String>,
        /// How many tasks with the concurrency key may run at a time.
        concurrency_max: Option<u64>,
        /// Only agents that joined with this capability can claim the task.
        capability: Option<String>,
    }
}

impl Push {
    /// The fields of `queue.push`, for [`Space::call`](crate::Space::call) or a transaction.
    pub fn fields(&self, queue: &str, body: &Value) -> Value {
        queue::Push { queue: queue.into(), body: Some(body.clone()), ..self.verb() }.json()
    }
}

impl Queues<'_> {
    /// Pushes a task with optional fields, such as a unique key, a delay or dependencies.
    pub async fn push_with(&self, queue: &str, body: &Value, push: &Push) -> Result<Pushed, Error> {
        self.space.send(&queue::Push { queue: queue.into(), body: Some(body.clone()), ..push.verb() }).await
    }

    /// Claims tasks. The result is empty when there was none in time.
    pub async fn claim(&self, queue: &str, claim: Claim) -> Result<Vec<Task>, Error> {
        let (max, lease_ms, wait_ms) = claim.numbers();
        let claim = queue::Claim {
            queue: queue.into(),
            max,
            lease_ms,
            wait_ms,
            session: claim.session,
            process: None,
        };
        Ok(self.space.send(&claim).await?.tasks)
    }

    /// Extends the lease on a task in the background until it is finished, failed, released or lost.
    pub fn keep(&self, task: Task) -> Lease {
        let extend = queue::Extend { task: task.task, fence: task.fence, lease_ms: None };
        Guard::new(self.space, task.until, &extend, task)
    }

    /// Cancels a task.
    pub async fn cancel(&self, task: u64, reason: &str) -> Result<(), Error> {
        self.space
            .tell(&queue::Cancel { tasks: vec![task], reason: Some(reason.into()), ..Default::default() })
            .await
    }
}

/// A task whose lease is extended in the background.
pub type Lease = Guard<Task>;

impl Lease {
    /// The task.
    pub fn task(&self) -> &Task {
        &self.held
    }

    /// Finishes the task.
    pub async fn finish(self, result: &Value) -> Result<(), Error> {
        self.space.queue().finish(self.held.task, self.held.fence, result).await
    }

    /// Reports a failed attempt. `fatal`: do not try again.
    pub async fn fail(self, reason: &str, fatal: bool) -> Result<Failed, Error> {
        self.space.queue().fail(self.held.task, self.held.fence, reason, fatal).await
    }

    /// Returns the task to its queue without counting an attempt.
    pub async fn release(self) -> Result<(), Error> {
        self.space.queue().release(self.held.task, self.held.fence).await
    }
}
