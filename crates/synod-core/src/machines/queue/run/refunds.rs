//! Finds the tasks that may undo the work of a saga, which a cancel by label has to leave alone.
//!
//! A push does not say whether it is a compensation, so all count that may be one:
//!
//! ```text
//!   saga ── a cancel, a failure or a timeout ── pushes ──▶ refund ── pushes ──▶ receipt
//!     ├──── its last wait ── pushes ──▶ refund     unless it is done: an error of its own has no record
//!     ├──── pushes ──▶ refund ── `retry --from`    the records that would tell are forgotten
//!     └──── spawns ──▶ child                       while it lasts: only the saga knows what is shielded
//! ```

use super::super::*;
use std::cell::RefCell;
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
    /// The cancel or failure that has ended it.
    cause: Option<Millis>,
}

impl Marks {
    fn calm(&self) -> Calm {
        self.start..self.trouble.into_iter().chain(self.last_wait).min().unwrap_or(Millis(u64::MAX))
    }

    /// Whether this time lies before the compensation that has ended the saga.
    pub fn precedes_end(&self, time: Millis) -> bool {
        self.cause.or(self.last_wait).map_or(time < self.calm().end, |end| time < end)
    }
}

/// One search, which reads the steps of each saga once.
pub(in super::super) struct Refunds<'q> {
    queues: &'q Queues,
    /// Only sagas with this label count.
    label: Option<&'q str>,
    calms: RefCell<BTreeMap<Serial, Calm>>,
}

impl<'q> Refunds<'q> {
    pub fn new(queues: &'q Queues, label: Option<&'q str>) -> Self {
        Refunds { queues, label, calms: RefCell::default() }
    }

    pub fn has(&self, view: &View<'_>, task: Serial) -> bool {
        let queues = self.queues;
        let decides = |owner: Serial| {
            queues.is_unfinished(owner) && queues.has_grace(owner) && self.is_saga(view, owner)
        };
        let follows = |(task, parent): (Serial, Serial)| {
            let row = queues.tables.tasks.get(task).filter(|_| self.is_saga(view, parent));
            row.is_some_and(|row| self.has_compensated_at(view, parent, row.pushed))
        };
        let links = queues.with_ancestors(task).zip(queues.with_ancestors(task).skip(1));
        queues.is_unfinished(task)
            && !queues.is_cancelling(task)
            && (queues.owners_of(task).any(decides) || links.take(GENERATIONS_MAX).any(follows))
    }

    fn is_saga(&self, view: &View<'_>, task: Serial) -> bool {
        view.scan.looks(1);
        self.queues.is_saga(task)
            && self.label.is_none_or(|label| self.queues.labelled(label, task..=task).next().is_some())
    }

    fn has_compensated_at(&self, view: &View<'_>, saga: Serial, time: Millis) -> bool {
        let read = || {
            view.scan.looks(self.queues.run(saga).steps.into());
            self.queues.marks(saga).calm()
        };
        !self.calms.borrow_mut().entry(saga).or_insert_with(read).contains(&time)
    }
}

impl Queues {
    pub(super) fn is_saga(&self, task: Serial) -> bool {
        self.has_grace(task) || self.has_given_up(task)
    }

    /// Those of these tasks that a saga has pushed after a cancel, a failure or a timeout.
    pub(in super::super) fn after_trouble(&self, tasks: &[Serial]) -> BTreeSet<Serial> {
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
        let (escaped, handled) = (self.course(saga).escaped, self.undoing_since(saga));
        let is_cause = |row: &&StepRow| match row.kind {
            StepKind::Cancel => opened.follows_cancel(saga),
            _ => row.is_trouble() && row.order.is_some_and(|it| escaped.contains(&it) || handled == Some(it)),
        };
        let cause = rows().filter(is_cause).map(|row| row.at).min();
        Marks { start: restart.map_or(Millis(0), |at| at.plus(1)), trouble, last_wait, cause }
    }
}
