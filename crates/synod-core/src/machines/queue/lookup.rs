//! What the fold and the other modules ask about one task or agent.

use super::*;

impl Queues {
    /// The name of a queue by its number.
    pub(crate) fn queue_name(&self, queue: u32) -> &str {
        self.tables.queues.get(Serial(queue as u64)).map_or("", |row| &row.name)
    }

    /// The name of a task's queue; empty when the task does not exist.
    pub(crate) fn queue_of(&self, task: Serial) -> &str {
        self.tables.tasks.get(task).map_or("", |row| self.queue_name(row.queue))
    }

    /// The agent that asked a question about this task, while it waits for the answer.
    pub(crate) fn asker(&self, task: Serial) -> Option<Serial> {
        self.tables.extras.get(task)?.asker
    }

    /// The holder of a task, and its fence.
    pub(crate) fn lease(&self, task: Serial) -> Option<(Serial, Fence)> {
        self.tables.leases.get(task).map(|lease| (lease.agent, lease.fence))
    }

    /// Whether a task exists.
    pub fn has(&self, task: Serial) -> bool {
        self.tables.tasks.has(task)
    }

    /// Whether a task exists and has not ended.
    pub fn is_unfinished(&self, task: Serial) -> bool {
        self.state_of(task).is_some_and(|state| !state.ended())
    }

    pub(crate) fn state_of(&self, task: Serial) -> Option<State> {
        self.tables.tasks.get(task).map(|row| row.state)
    }

    /// Whether an agent holds a task, has finished it, or has failed or lost an attempt of it.
    pub(crate) fn has_worked_on(&self, task: Serial, agent: Serial) -> bool {
        self.lease(task).is_some_and(|(holder, _)| holder == agent)
            || self.tables.doers.get(task) == Some(&agent)
            || self.asker(task) == Some(agent)
            || self.tables.past_attempts.under(task).any(|(_, attempt)| attempt.agent == agent)
            || self.tables.lost.under(task).any(|(.., loser)| loser == agent)
    }

    /// The tasks that an agent holds.
    pub(crate) fn held_by(&self, agent: Serial) -> Vec<Serial> {
        self.tables.held.under(agent).map(|(_, task)| task).collect()
    }
}
