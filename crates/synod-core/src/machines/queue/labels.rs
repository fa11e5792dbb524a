//! Labels: names that a task and all that it leads to can be found by.
//!
//! They are inherited as payers are, and share their index. So an account is a label too.
//! A task's own `NAME=VALUE` replaces the inherited labels with that name.
//! The index also has the tasks of each exclusive key, which are the turns of a conversation.

use super::*;
use crate::machines::Of;
use crate::refusal;
use crate::usage::AccountKey;
use std::collections::BTreeSet;
use std::ops::RangeInclusive;

/// How many labels a task may have with those that it inherits, and the length of each in bytes.
const LABELS_MAX: usize = 16;
const LABEL_BYTES: usize = 200;
/// Their kind in the index and that of exclusive keys, which no account has.
const LABEL: u32 = 127;
const TURN: u32 = 126;

fn key(label: &str) -> AccountKey {
    label.strip_prefix("account=").map_or((LABEL, label.into()), |name| (Of::Account as u32, name.into()))
}

fn check(label: &str) -> Result<(), Refusal> {
    if label.is_empty()
        || label.len() > LABEL_BYTES
        || label.trim() != label
        || label.contains(char::is_control)
    {
        return Err(refusal::invalid(format!(
            "a label is one line of 1 to {LABEL_BYTES} bytes without spaces around it; write it like `order=17`"
        )));
    }
    match key(label) {
        (LABEL, _) => Ok(()),
        (_, name) => Err(refusal::invalid(format!(
            "the label `{label}` stands for an account; send `{name}` as `account`"
        ))),
    }
}

/// Whether one of a task's own labels gives the name of this label another value.
pub fn is_replaced(label: &str, own: &[&str]) -> bool {
    let name = |label| str::split_once(label, '=').map(|it| it.0);
    name(label).is_some() && !own.contains(&label) && own.iter().any(|it| name(it) == name(label))
}

impl Queues {
    pub(super) fn labels(&self, task: Serial) -> &[Box<str>] {
        self.tables.labels.get(task).map_or(&[], |labels| labels)
    }

    /// An account counts as a label.
    pub(super) fn has_labels(&self, task: Serial) -> bool {
        self.account_of(task).is_some() || !self.labels(task).is_empty()
    }

    /// Refuses a task whose labels contradict those of a parent that it has not named: it is probably unrelated.
    pub(super) fn check_assumed_parent(
        &self,
        cx: &Context<'_>,
        own: &[&str],
        parent: Serial,
    ) -> Result<(), Refusal> {
        let is_ending = cx.causes.is_some_and(|it| it.ended.iter().any(|origin| origin.parent == parent));

        if is_ending || cx.deferred || !self.tables.leases.has(parent) {
            return Ok(());
        }
        match self.labels(parent).iter().find(|label| is_replaced(label, own)) {
            Some(label) => Err(refusal::conflict(format!(
                "you hold task {parent}, so the new task would join its run, which is for `{label}`; push under another agent name than the worker's, or name `parent` if it belongs to that run"
            ))),
            None => Ok(()),
        }
    }

    pub(super) fn add_labels(
        &mut self,
        task: Serial,
        own: &[&str],
        parent: Option<Serial>,
    ) -> Result<(), Refusal> {
        let inherited = parent.map_or(&[][..], |parent| self.labels(parent));
        if own.is_empty() && inherited.is_empty() {
            return Ok(());
        }
        own.iter().try_for_each(|label| check(label))?;

        let kept = inherited.iter().filter(|label| !is_replaced(label, own)).cloned();
        let all: BTreeSet<Box<str>> = own.iter().map(|label| (*label).into()).chain(kept).collect();
        if all.len() > LABELS_MAX {
            return Err(refusal::exhausted(format!(
                "the task would have more than {LABELS_MAX} labels with those that it inherits; give it fewer"
            )));
        }
        all.iter().for_each(|label| self.tables.payees.put((key(label), task), ()));
        self.tables.labels.put(task, all.into_iter().collect());
        Ok(())
    }

    pub(super) fn forget_labels(&mut self, task: Serial) {
        for label in self.tables.labels.get(task).into_iter().flatten() {
            self.tables.payees.del(&(key(label), task));
        }
        self.tables.labels.del(task);
        if let Some(key) = self.tables.extras.get(task).and_then(|extra| extra.exclusive.clone()) {
            self.tables.payees.del(&((TURN, key), task));
        }
    }

    /// Whether a task was pushed with an exclusive key, as the turns of a conversation are.
    pub fn is_turn(&self, task: Serial) -> bool {
        self.tables.extras.get(task).is_some_and(|extra| extra.exclusive.is_some())
    }

    pub(super) fn add_turn(&mut self, task: Serial, key: &str) {
        self.tables.payees.put(((TURN, key.into()), task), ());
    }

    /// The tasks among these numbers that were pushed with an exclusive key.
    pub(super) fn turns_with<'q>(
        &'q self,
        key: &str,
        tasks: RangeInclusive<Serial>,
    ) -> impl DoubleEndedIterator<Item = Serial> + use<'q> {
        self.indexed((TURN, key.into()), tasks)
    }

    fn indexed(
        &self,
        key: AccountKey,
        tasks: RangeInclusive<Serial>,
    ) -> impl DoubleEndedIterator<Item = Serial> {
        self.tables
            .payees
            .range((key.clone(), *tasks.start())..=(key, *tasks.end()))
            .map(|((_, task), ())| *task)
    }

    /// The tasks with a label among these numbers, which must be at least one.
    pub fn labelled<'q>(
        &'q self,
        label: &str,
        tasks: RangeInclusive<Serial>,
    ) -> impl DoubleEndedIterator<Item = Serial> + use<'q> {
        self.indexed(key(label), tasks)
    }

    /// The tasks from this number on, with those that have led to them: the first of the run, and the parent.
    pub fn descendants_from(&self, first: Serial) -> impl Iterator<Item = (Serial, [Serial; 2])> {
        self.tables.origins.iter_from(first).map(|(task, origin)| (task, [self.root_of(task), origin.parent]))
    }
}
