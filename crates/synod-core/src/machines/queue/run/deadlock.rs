//! Refuses a wait that can never end: tasks that wait for each other's keys and results, without a timeout.

use super::super::*;
use super::suspend::Awaited;
use super::turn::WHOLE;
use crate::refusal;

/// How many tasks one search looks at, and how deep. Beyond that, the wait counts as one that can end.
const LOOKS_MAX: usize = 20_000;
const DEPTH_MAX: usize = 100;

/// A task that waits for a key, the key, and its holder.
type Blocked<'q> = (Serial, &'q str, Serial);

struct Search<'q> {
    queues: &'q Queues,
    /// Each of these waits for the next.
    path: Vec<Serial>,
    looks: usize,
    /// A wait for a key in the circle.
    blocked: Option<Blocked<'q>>,
}

impl Search<'_> {
    fn is_stuck(&mut self, task: Serial) -> bool {
        if self.path.contains(&task) {
            return true;
        }
        self.looks += 1;
        if self.looks > LOOKS_MAX || self.path.len() > DEPTH_MAX {
            return false;
        }
        let tables = &self.queues.tables;
        self.path.push(task);
        let is_stuck = match tables.awaits.get(task) {
            None => self.key_is_stuck(task, WHOLE),
            Some(awaits) => {
                let of_group =
                    |n| tables.awaited.under(task).filter(move |it| it.2 as usize == n).map(|it| it.1);
                awaits.until.is_none()
                    && awaits.steps.iter().all(|number| self.key_is_stuck(task, *number))
                    && (0..awaits.groups.len()).all(|n| self.child_is_stuck(task, of_group(n)))
                    && awaits.steps.len() + awaits.groups.len() > 0
            }
        };
        self.path.pop();
        is_stuck
    }

    fn key_is_stuck(&mut self, task: Serial, number: u32) -> bool {
        let Some((key, holder)) = self.queues.blocked_by(task, number) else { return false };
        let is_stuck = self.is_stuck(holder);
        self.blocked = is_stuck.then_some(self.blocked.unwrap_or((task, key, holder)));
        is_stuck
    }

    fn child_is_stuck(&mut self, task: Serial, mut steps: impl Iterator<Item = u32>) -> bool {
        let rows = &self.queues.tables.steps;
        steps.any(|it| {
            rows.get(&(task, it))
                .filter(|row| row.is_open())
                .and_then(StepRow::child)
                .is_some_and(|child| self.is_stuck(child))
        })
    }
}

impl Queues {
    /// Before a task without a deadline among these waits is suspended.
    pub(super) fn check_waits_can_end(&self, task: Serial, waits: &[Awaited]) -> Result<(), Refusal> {
        if self.tables.turns.is_empty() {
            return Ok(());
        }
        let mut search = Search { queues: self, path: vec![task], looks: 0, blocked: None };
        let is_stuck = waits.iter().all(|wait| match wait {
            Awaited::Cancel => true,
            Awaited::One(number) => search.key_is_stuck(task, *number),
            Awaited::Children(steps, _) => search.child_is_stuck(task, steps.iter().copied()),
        });
        match search.blocked.filter(|_| is_stuck) {
            None => Ok(()),
            Some((waiter, key, holder)) => Err(refusal::invalid(format!(
                "this wait can never end: task {waiter} waits for the key `{key}`, which task {holder} keeps until task {waiter} goes on; release a key before you gather a child that needs it, and take several keys in one order"
            ))),
        }
    }
}
