//! Asks the operator what a retry cannot know.
//!
//! The node sees that steps have followed a cancel or a failure, but not what they have done.
//!
//! | steps have followed | if they have | the retry must | but otherwise that would |
//! |---|---|---|---|
//! | the cancel of a child | undone its work | replace the child | pay twice |
//! | a reopened failure | summed up the steps before them | run them again | repeat their effects |

use super::super::*;
use super::reopen::Reopening;
use crate::refusal::{conflict, not_found};
use crate::rules::Rules;
use std::collections::{BTreeMap, BTreeSet};

/// How many descendants one retry looks at.
const LOOKS_MAX: usize = 100_000;
/// How many steps a refusal names.
const NAMED_MAX: usize = 5;

/// What the items of a batch have in common: their names without the words that contain digits.
fn series(name: &str) -> String {
    let words = name.split(|letter: char| !letter.is_alphanumeric());
    words.map(|word| if word.contains(char::is_numeric) { "0" } else { word }).collect::<Vec<_>>().join(" ")
}

/// One name of each series, the last ones first.
fn examples<'r>(rows: impl DoubleEndedIterator<Item = &'r StepRow>) -> String {
    let mut known = BTreeSet::new();
    let distinct = rows.rev().filter(|row| known.insert(series(&row.name)));
    let mut names: Vec<_> = distinct.take(NAMED_MAX + 1).map(|row| format!("`{:.60}`", row.name)).collect();
    if let Some(more) = names.get_mut(NAMED_MAX) {
        *more = "and more".into();
    }
    names.join(", ")
}

impl Queues {
    /// Continues or replaces the descendants that have handled a cancel, as far as this retry takes them up again.
    pub(in super::super) fn settle_children(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        choice: Option<Children>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let (mut left, mut open) = (self.revived_children(task, &[]), Vec::new());
        let mut looks = 0..LOOKS_MAX;
        while let (Some(child), Some(_)) = (left.pop(), looks.next()) {
            if !matches!(self.state_of(child), Some(State::Dead | State::Cancelled)) {
                continue;
            }
            self.unseal(child);
            self.tables.unsealed.put(child);
            if let Some(cancel) = self.cancel_step(child).filter(|_| self.follows_cancel(child)) {
                let has_worked = self.steps_after(child, 0).next().is_some_and(|it| it.0 < cancel);
                if self.is_cancelling(child) || !has_worked {
                    continue;
                }
                if choice != Some(Children::Keep) && self.handlers(child).next().is_some() {
                    open.push(child);
                    continue;
                }
                self.forget_cancel(cx, child, cancel, out);
            }
            left.extend(self.revived_children(child, &self.reopened_by_retry(child, cx.settings.rules())));
        }
        let Some(first) = open.iter().min().filter(|_| choice.is_none()) else { return Ok(()) };
        let handlers: Vec<_> = open.iter().flat_map(|child| self.handlers(*child)).collect();
        Err(conflict(format!(
            "children of task {task} have handled their cancel with {} (tasks: {}, the first is {first}); if that has undone their work, add `--children replace`, which repeats it with new idempotency keys; if it has undone nothing, add `--children keep`",
            examples(handlers.into_iter().rev()),
            open.len()
        )))
    }

    /// The children of the steps that are reopened, and of those with these numbers.
    fn revived_children(&self, task: Serial, numbers: &[u32]) -> Vec<Serial> {
        let revived =
            |(number, row): &(u32, &StepRow)| row.is_again() || numbers.binary_search(number).is_ok();
        self.steps_after(task, 0).filter(revived).filter_map(|(_, row)| row.child()).collect()
    }

    /// The numbers of the steps that a plain retry would reopen, in their order.
    fn reopened_by_retry(&self, task: Serial, rules: Rules) -> Vec<u32> {
        let Course { escaped, is_strict, has_given_up, .. } = self.course(task);
        let how = Reopening::by_retry(&escaped, is_strict || has_given_up);
        self.reopenable(task, rules, how).iter().map(|failure| failure.number).collect()
    }

    /// The calls that a program has made after it has got its cancel.
    fn handlers(&self, task: Serial) -> impl Iterator<Item = &StepRow> {
        let cancel = self.cancel_step(task).unwrap_or(u32::MAX);
        let later = self.steps_after(task, 0).filter(move |(number, row)| {
            *number > cancel
                && row.seen.is_none_or(|seen| seen >= cancel)
                && !row.name.starts_with("(release ")
        });
        later.map(|(_, row)| row)
    }

    /// Lets a task go on where its cancel has met it, with the same idempotency keys.
    fn forget_cancel(&mut self, cx: &Context<'_>, task: Serial, cancel: u32, out: &mut Out) {
        self.lose_keys_before(task, cancel, cx.settings.rules());
        self.drop_steps(cx, task, cancel, "its parent is retried", out);
    }

    /// The numbers of the steps that are reopened.
    pub(in super::super) fn reopened(&self, task: Serial) -> BTreeSet<u32> {
        self.opened(task).steps_after(task, 0).filter(|(_, row)| row.is_again()).map(|it| it.0).collect()
    }

    /// Repeats the steps that `again` names, after `force` has reopened those that were not among `before`.
    pub(in super::super) fn settle_steps(
        &mut self,
        task: Serial,
        retry: &Retry<'_>,
        before: &BTreeSet<u32>,
        rules: Rules,
    ) -> Result<(), Refusal> {
        // A call with the same name that has succeeded may have replaced the failed one.
        let failed_as = |name| {
            let named = || self.steps_named(task, retry.inside, name, None);
            named().next_back().filter(|_| named().all(|(_, row)| row.has_failed())).map(|it| it.0)
        };
        let failed: BTreeSet<u32> = retry.again.iter().filter_map(|name| failed_as(name)).collect();
        let results: Vec<&str> = retry.again.iter().copied().filter(|it| failed_as(it).is_none()).collect();
        if retry.force {
            self.reopen_handled(task, &failed, rules);
            self.check_results(task, before, retry.keep || !results.is_empty())?;
        }
        let mut rows = failed.iter().filter_map(|number| self.tables.steps.get(&(task, *number)));
        if let Some(StepRow { name, .. }) = rows.find(|row| !row.is_again()) {
            return Err(conflict(match retry.force {
                true => format!("`{name}` is inside of a step that has a result; repeat that step instead"),
                false => format!(
                    "task {task} has gone on after the failure of `{name}`; if that has undone nothing, add `--force`"
                ),
            }));
        }
        results.iter().try_for_each(|name| self.run_again(task, name, retry.inside))
    }

    /// Asks about the results that have followed the failures which were just reopened, except for other items of a batch.
    fn check_results(
        &mut self,
        task: Serial,
        before: &BTreeSet<u32>,
        is_answered: bool,
    ) -> Result<(), Refusal> {
        let rows = || self.steps_after(task, 0);
        let mut failed = BTreeMap::<&str, (u32, BTreeSet<String>)>::new();
        for (_, row) in rows().filter(|(number, row)| row.is_again() && !before.contains(number)) {
            let (first, items) = failed.entry(row.audience()).or_insert((u32::MAX, BTreeSet::new()));
            *first = row.order.unwrap_or(u32::MAX).min(*first);
            items.insert(series(&row.name));
        }
        let around = |row: &StepRow| failed.get(row.inside.as_deref().unwrap_or_default());
        let followers: Vec<&StepRow> = rows()
            .filter(|(number, row)| {
                around(row).is_some_and(|(first, _)| row.seen.unwrap_or(*number) >= *first)
            })
            .map(|(_, row)| row)
            .filter(|row| {
                matches!(row.kind, StepKind::Step | StepKind::Child) && row.state == StepState::Done
            })
            .collect();
        let is_item =
            |row: &StepRow| around(row).is_some_and(|(_, items)| items.contains(&series(&row.name)));
        let open: Vec<_> =
            followers.iter().copied().filter(|row| !is_item(row) && !row.name.starts_with('(')).collect();
        if !open.is_empty() && !is_answered {
            let is_repeated = |row: &StepRow| row.occurrence > 1;
            let may_shift = open.iter().copied().any(is_repeated)
                || rows().any(|(_, row)| is_item(row) && is_repeated(row) && row.kind == StepKind::Step);
            let shift = match may_shift {
                true => {
                    "; calls with one name get their records by position, so if a failure has skipped such a call, complete its item in a new task instead"
                }
                false => "",
            };
            return Err(conflict(format!(
                "the results of {} in task {task} were recorded after its failure, and would stay; add `--again STEP` for each that is outdated then, such as a sum or a report, or `--keep` if none is{shift}",
                examples(open.into_iter())
            )));
        }
        if !followers.is_empty() {
            self.with_course(task, |course| course.is_forced = true);
        }
        Ok(())
    }

    /// Forgets the step with this name and those inside of it. All other records and all idempotency keys stay.
    fn run_again(&mut self, task: Serial, name: &str, inside: Option<&str>) -> Result<(), Refusal> {
        let is_result = |row: &StepRow| matches!(row.kind, StepKind::Step | StepKind::Child);
        let named: Vec<_> = self.steps_named(task, inside, name, None).filter(|it| is_result(it.1)).collect();
        let (number, path) = match named[..] {
            [(number, row)] if row.state == StepState::Done => (number, row.path()),
            [] | [_] => {
                return Err(not_found(format!(
                    "task {task} has no step `{name}` with a result; list its steps with `synod queue steps {task}`"
                )));
            }
            _ => {
                return Err(conflict(format!(
                    "task {task} has several steps named `{name}`, which could get each other's idempotency keys; `--again` needs a name that is used once"
                )));
            }
        };
        if !self.is_out_of_order(task) {
            return Err(conflict(format!(
                "task {task} has repeated no failed step out of its turn, so no result is outdated; add `--force` to repeat one, or use `--from STEP` instead of `--again`"
            )));
        }
        let gone = self.steps_after(task, 0).filter(|(own, row)| *own == number || row.is_inside(&path));
        let gone: Vec<_> = gone.map(|(number, row)| (number, row.child())).collect();
        if let Some(child) = gone.iter().filter_map(|it| it.1).find(|child| self.is_unfinished(*child)) {
            return Err(conflict(format!(
                "task {child}, a child of `{name}`, has not ended; try again when it has"
            )));
        }
        gone.into_iter().for_each(|(number, _)| self.delete_step(task, number));
        self.withdraw(task, 0, |own, _, chunk| own.is_unrecorded(task, chunk));
        let stale = format!("`{name:.60}` keeps its record");
        self.with_course(task, |course| course.warnings.retain(|it| !it.starts_with(&stale)));
        Ok(())
    }
}
