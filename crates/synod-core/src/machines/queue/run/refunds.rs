//! Finds the tasks that may undo the work of a saga, which a cancel by label has to leave alone.
//!
//! ```text
//!   saga ── a cancel or a failure ── pushes ──▶ refund ── pushes ──▶ receipt      both are found
//!     └──── spawns ──▶ child       found while the saga lasts: only the saga knows whether it is shielded
//! ```

use super::super::*;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::ops::RangeInclusive;

/// As many steps after a failure as the SDKs shield.
const SHIELDED: usize = 10;
/// How far above a task its saga may be.
const GENERATIONS_MAX: usize = 200;

/// The times at which a task may have compensated.
type Spans = Vec<RangeInclusive<Millis>>;

/// One search, which reads the steps of each saga once.
pub(in super::super) struct Refunds<'q> {
    queues: &'q Queues,
    /// Only sagas with this label count.
    label: Option<&'q str>,
    spans: RefCell<BTreeMap<Serial, Spans>>,
}

impl<'q> Refunds<'q> {
    pub fn new(queues: &'q Queues, label: Option<&'q str>) -> Self {
        Refunds { queues, label, spans: RefCell::default() }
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
        let queues = self.queues;
        view.scan.looks(1);
        (queues.has_grace(task) || queues.has_given_up(task))
            && self.label.is_none_or(|label| queues.labelled(label, task..=task).next().is_some())
    }

    fn has_compensated_at(&self, view: &View<'_>, saga: Serial, time: Millis) -> bool {
        let mut all = self.spans.borrow_mut();
        all.entry(saga).or_insert_with(|| self.read(view, saga)).iter().any(|span| span.contains(&time))
    }

    fn read(&self, view: &View<'_>, saga: Serial) -> Spans {
        let opened = self.queues.opened(saga);
        let mut rows: Vec<&StepRow> = opened.steps_after(saga, 0).map(|(_, row)| row).collect();
        view.scan.looks(rows.len() as u64);
        rows.retain(|row| !row.is_open() && (row.kind == StepKind::Cancel || !row.name.starts_with('(')));
        rows.sort_by_key(|row| row.order);
        let span = |(nth, row): (usize, &&StepRow)| {
            let is_cancel = row.kind == StepKind::Cancel;
            let has_failed = row.has_failed() && !row.is_again() || row.state == StepState::TimedOut;
            let last = rows.get(nth + SHIELDED).filter(|_| !is_cancel);
            (is_cancel || has_failed).then(|| row.at..=last.map_or(Millis(u64::MAX), |last| last.at))
        };
        rows.iter().enumerate().filter_map(span).collect()
    }
}
