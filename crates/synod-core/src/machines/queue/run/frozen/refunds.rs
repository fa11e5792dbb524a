//! Finds the tasks that may undo the work of a saga.
//!
//! A push does not say whether it is a compensation, so all count that may be one:
//!
//! ```text
//!   saga ── a cancel, a failure or a timeout ── pushes ──▶ refund ── pushes ──▶ receipt
//!     ├──── its last wait ── pushes ──▶ refund     unless it is done: an error of its own has no record
//!     ├──── pushes ──▶ refund ── `retry --from`    the records that would tell are forgotten
//!     └──── spawns ──▶ child                       while it lasts: only the saga knows what is shielded
//! ```

use super::*;
use std::collections::{BTreeMap, BTreeSet};
use std::ops::Range;

/// How far above a task its saga may be.
pub(super) const GENERATIONS_MAX: usize = 200;

/// The times at which a task has not compensated.
type Calm = Range<Millis>;

/// The moments in the records of a saga that tell its refunds from its other pushes.
pub(super) struct Marks {
    /// When its current run began.
    pub start: Millis,
    /// Its first cancel, failure or timeout.
    trouble: Option<Millis>,
    /// Its last wait, unless a record explains its end.
    last_wait: Option<Millis>,
}

impl Marks {
    fn calm(&self) -> Calm {
        self.start..self.trouble.into_iter().chain(self.last_wait).min().unwrap_or(Millis(u64::MAX))
    }
}

impl Queues {
    pub(super) fn is_saga(&self, task: Serial) -> bool {
        self.has_grace(task) || self.has_given_up(task)
    }

    /// Those of these tasks that a saga has pushed after a cancel, a failure or a timeout.
    pub(in crate::machines::queue) fn after_trouble(&self, tasks: &[Serial]) -> BTreeSet<Serial> {
        let mut troubles = BTreeMap::new();
        let mut follows = |task: Serial| {
            let saga = self.tables.origins.get(task).filter(|_| !self.tables.owners.has(task))?.parent;
            let trouble = troubles
                .entry(saga)
                .or_insert_with(|| self.is_saga(saga).then(|| self.marks(saga).trouble)?);
            (self.tables.tasks.get(task)?.pushed >= (*trouble)?).then_some(task)
        };
        tasks.iter().filter(|task| self.is_unfinished(**task)).filter_map(|task| follows(*task)).collect()
    }

    /// Whether a saga has pushed this task at a time at which it may have compensated.
    pub(super) fn may_be_refund(&self, task: Serial) -> bool {
        let saga = self.tables.origins.get(task).map(|it| it.parent);
        let saga = saga.filter(|saga| self.is_saga(*saga) && !self.tables.owners.has(task));
        saga.zip(self.tables.tasks.get(task))
            .is_some_and(|(saga, row)| !self.marks(saga).calm().contains(&row.pushed))
    }

    pub(super) fn marks(&self, saga: Serial) -> Marks {
        let opened = self.opened(saga);
        let rows = || opened.steps_after(saga, 0).map(|(_, row)| row);
        let trouble = rows().filter(|row| row.is_trouble()).map(|row| row.at).min();
        let is_explained = match self.state_of(saga) {
            Some(State::Dead) => !self.course(saga).escaped.is_empty(),
            state => state == Some(State::Done) || opened.follows_cancel(saga),
        };
        // A wait inside of a step may belong to the compensation.
        let own = rows().filter(|row| row.inside.is_none() && !row.name.starts_with('('));
        let waits = own.filter(|row| !matches!(row.kind, StepKind::Step | StepKind::Hold));
        let last_wait = (!is_explained).then(|| waits.map(|row| row.began.plus(1)).max().unwrap_or_default());
        let ends = self.tables.past_attempts.under(saga).map(|(_, row)| row.at);
        let restart =
            ends.filter(|at| self.run(saga).restarts > 0 && trouble.is_none_or(|it| *at < it)).max();
        Marks { start: restart.map_or(Millis(0), |at| at.plus(1)), trouble, last_wait }
    }
}
