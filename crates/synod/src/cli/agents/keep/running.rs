//! The running turns of one agent, and the tasks that they hold: a turn ends when it loses one.

use super::agent::Expected;
use super::turn::Shared;
use crate::cli::agents::pending::Item;
use std::sync::Arc;
use std::sync::atomic::Ordering::SeqCst;
use std::time::Instant;
use synod_client::verbs::{agent, queue};
use synod_client::{Space, seat};
use tokio::sync::watch;

/// A turn that runs.
pub struct Turn {
    pub slot: usize,
    pub since: Instant,
    /// What waited at its start.
    pub items: Vec<Item>,
    pub expected: Vec<Expected>,
    pub achieved: bool,
    /// Whether its agent has caused any event.
    pub has_called: bool,
    pub stop: watch::Sender<bool>,
    pub shared: Arc<Shared>,
    /// The tasks that it holds.
    pub tasks: Vec<u64>,
    /// The task whose loss has ended it.
    pub lost: Option<u64>,
}

impl Turn {
    pub fn interrupt(&self) {
        self.stop.send_replace(true);
    }

    /// Whether a person or the keeper has ended it. A task expires through a failure of the turn itself.
    pub fn was_stopped(&self) -> bool {
        *self.stop.borrow() && (self.lost.is_none() || self.shared.taken_back.load(SeqCst) > 0)
    }

    /// Notes a task that it has claimed.
    pub fn claimed(&mut self, task: u64) {
        self.tasks.push(task);
        self.shared.task.store(task, SeqCst);
        if let Some(git) = self.shared.worktree.get() {
            git.works_on(task);
        }
    }

    /// Follows an event about a task, which the agent itself has caused or not.
    pub fn observe(&mut self, name: &str, task: u64, is_own: bool) {
        let is_lost = match name {
            "queue.finished" | "queue.failed" | "queue.parked" => false,
            "queue.cancelled" | "queue.released" => !is_own,
            "queue.expired" => true,
            _ => return,
        };
        let Some(at) = self.tasks.iter().position(|held| *held == task) else { return };
        self.tasks.remove(at);
        if is_lost {
            self.lost = Some(task);
            // After an expiry, the agent may get the task again and go on.
            self.shared.taken_back.store(if name == "queue.expired" { 0 } else { task }, SeqCst);
            self.interrupt();
        }
    }
}

/// Which of several turns holds a task: the one whose command has started the process of the task's session.
pub async fn holder<'t>(space: &Space, turns: &'t mut [Turn], task: u64) -> Option<&'t mut Turn> {
    let shown = space.send(&queue::Show { task }).await.ok()?;
    let sessions = space.send(&agent::Show { agent: shown.holder? }).await.ok()?.sessions;
    let session = sessions.iter().find(|session| Some(session.session) == shown.session)?;
    let pid = session.instance.rsplit_once(':')?.1.parse().ok()?;
    let line: Vec<u32> = seat::ancestors_of(pid).into_iter().chain([pid]).collect();
    turns.iter_mut().find(|turn| line.contains(&turn.shared.pid.load(SeqCst)))
}
