//! Repeats single steps of a task, and asks which results that makes outdated.
//!
//! A step that has followed a failure may be a sum, which must run again, or another effect, which must not.
//! The node cannot tell them apart, so the operator names the first kind with `again`.

use super::undone::NEW_KEYS;
use super::*;
use crate::refusal::{conflict, not_found};
use std::collections::{BTreeMap, BTreeSet};

/// How many steps a refusal names.
const NAMED_MAX: usize = 5;
/// How many series of repeated failures a task remembers.
const BATCHES_MAX: usize = 100;
const ANSWERS: &str = "add `--again STEP` for each that is outdated, such as a sum or a report, which repeats its effects with a new idempotency key; add `--keep` for the others";

/// How `again` names a step.
pub(super) fn address(row: &StepRow) -> String {
    let path = row.path();
    match row.inside {
        None if row.occurrence == 1 => row.name.to_string(),
        _ => path.strip_suffix("#1").unwrap_or(&path).to_owned(),
    }
}

/// The first step of each series. Of too many series it names the last ones, where sums are.
pub(super) fn examples<'r>(rows: impl IntoIterator<Item = &'r StepRow>) -> String {
    let mut found = BTreeMap::<String, (usize, &StepRow, usize)>::new();
    for (place, row) in rows.into_iter().enumerate() {
        found.entry(series(&row.name)).or_insert((place, row, 0)).2 += 1;
    }
    let mut found: Vec<_> = found.into_values().collect();
    found.sort_by_key(|it| it.0);
    let hidden = found.len().saturating_sub(NAMED_MAX);
    let named = found[hidden..].iter().map(|(_, row, count)| match count {
        1 => format!("`{:.200}`", address(row)),
        _ => format!("`{:.200}` and {} more like it", address(row), count - 1),
    });
    let others = (hidden > 0).then(|| format!("{hidden} others before them"));
    named.chain(others).collect::<Vec<_>>().join(", ")
}

/// Whether this record has taken the place of a result that `again` has forgotten.
fn is_forgotten(row: &StepRow) -> bool {
    row.details.as_ref().is_some_and(|it| it.restarts.map(u64::from) >= Some(FORGOTTEN))
}

fn is_result(row: &StepRow) -> bool {
    matches!(row.kind, StepKind::Step | StepKind::Child | StepKind::Answer) && row.state == StepState::Done
}

impl Queues {
    /// The numbers of the steps that are reopened.
    pub(super) fn reopened(&self, task: Serial) -> BTreeSet<u32> {
        self.opened(task).steps_after(task, 0).filter(|(_, row)| row.is_again()).map(|it| it.0).collect()
    }

    /// Repeats the steps that `again` names. This retry has reopened those that are not among `before`.
    pub(super) fn settle_steps(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        retry: &Retry<'_>,
        before: &BTreeSet<u32>,
        out: &mut Out,
    ) -> Result<(), Refusal> {
        let named = retry.again.iter().map(|name| self.named_step(task, retry.inside, name));
        let (failed, mut results): (BTreeMap<_, _>, BTreeMap<_, _>) =
            named.collect::<Result<Vec<_>, _>>()?.into_iter().partition(|(_, row)| row.has_failed());
        if let Some(row) = failed.values().find(|row| !row.is_again()).filter(|_| !retry.force) {
            return Err(conflict(format!(
                "task {task} has gone on after the failure of `{}`; if that has undone nothing, add `--force`",
                address(row)
            )));
        }
        let redone = if retry.again.is_empty() { Vec::new() } else { self.reopen_redone(task) };
        redone.iter().for_each(|(number, _)| drop(results.remove(number)));
        let is_replaced = |row: &&StepRow| row.child().is_some() && retry.children != Some(Children::Replace);
        if let Some(row) = results.values().find(is_replaced) {
            return Err(conflict(format!(
                "`{}` of task {task} is a child with a result, and a new child would repeat its work with new idempotency keys; leave it out of `--again`, or add `--children replace`",
                address(row)
            )));
        }
        self.check_before_cancel(task, &results)?;
        if !retry.force {
            results.keys().try_for_each(|number| self.check_not_undone(task, *number))?;
        }
        let numbers = results.keys().chain(redone.iter().map(|it| &it.0));
        let out_of_turn = numbers.map(|number| self.followers(task, *number)).find(|it| !it.1.is_empty());
        let mut known = before.clone();
        for (number, row) in &results {
            known.extend(self.forget_one(cx, task, *number, row, out)?);
        }
        let forgotten = results.values();
        self.check_around(task, failed.values().chain(forgotten))?;
        self.reopen_handled(task, &failed.keys().copied().collect());

        let rows = || self.steps_after(task, 0);
        let numbered: Vec<_> =
            rows().filter(|(number, row)| row.is_again() && !known.contains(number)).collect();
        let reopened: Vec<&StepRow> = numbered.iter().map(|it| it.1).collect();
        let scopes: BTreeSet<&str> = reopened.iter().flat_map(|row| row.scopes()).collect();
        let (around, sums): (Vec<_>, Vec<_>) =
            results.values().partition(|row| scopes.contains(&*row.path()));
        let mut batches = self.course(task).batches;
        let numbers =
            reopened.iter().copied().filter(|row| row.occurrence > 1 || row.name.contains(char::is_numeric));
        let items = failed.values().filter(|row| !is_forgotten(row));
        for row in items.chain(numbers) {
            let own = series(&row.name).into();
            batches.extend((batches.len() < BATCHES_MAX && !batches.contains(&own)).then_some(own));
        }
        if let Some(row) = sums.iter().find(|row| batches.contains(&series(&row.name).into())) {
            return Err(conflict(format!(
                "`{}` of task {task} has succeeded, and is an item of a batch; it would have its effect twice, so leave it out of `--again`",
                address(row)
            )));
        }
        if reopened.is_empty() && !self.is_out_of_order(task) {
            sums.iter().try_for_each(|row| self.check_corrected(task, row, retry.keep))?;
        }
        // Otherwise the question about the followers of the failure has covered those of the sums.
        let is_in_order = !self.is_out_of_order(task);
        let inputs = redone.iter().map(|it| &it.1).chain(sums.iter().copied().filter(|_| is_in_order));
        let out_of_turn = out_of_turn.filter(|_| is_in_order);
        let is_forced = (retry.force && self.check_followers(task, &reopened, &around, retry.keep)?)
            | self.check_followers(task, &inputs.collect::<Vec<_>>(), &[], retry.keep)?
            | out_of_turn.is_some();
        if is_forced {
            self.check_left_blocks(task, &numbered)?;
        }
        for outer in sums.iter().filter(|_| !retry.keep) {
            let path = outer.path();
            let is_inner = |row: &&StepRow| row.inside.as_ref().is_some_and(|it| **it == path);
            let inner = rows().map(|it| it.1).filter(|row| is_result(row) && !row.name.starts_with('('));
            let inner: Vec<_> = inner.filter(is_inner).collect();
            if !inner.is_empty() && !sums.iter().any(is_inner) {
                return Err(conflict(format!(
                    "the results of {} in task {task} would stay; {ANSWERS}",
                    examples(inner)
                )));
            }
        }
        self.with_course(task, |course| {
            (course.is_forced, course.batches) = (course.is_forced || is_forced, batches);
            course.warnings.retain(|it| !(is_forced && it.contains("` stays, because")));
        });
        if retry.keep && self.history(task).last().is_some_and(|last| last.reason.contains(OUTDATED)) {
            self.warn(task, KEPT);
        }
        if let Some((name, followers)) = out_of_turn {
            self.warn(task, &format!("`{name}` {REOPENED} {followers} followed its result"));
        }
        Ok(())
    }

    /// A saga may have compensated for this result, and would go on without what it has undone.
    fn check_not_undone(&self, task: Serial, number: u32) -> Result<(), Refusal> {
        let (name, followers) = self.followers(task, number);
        if followers.is_empty() || !self.has_grace(task) {
            return Ok(());
        }
        Err(conflict(format!(
            "{followers} followed `{name:.60}` in task {task}, and may have compensated for its result; retry it with `--from STEP`, from the earliest step whose effect it has undone, or add `--force` if it has undone nothing; {NEW_KEYS}"
        )))
    }

    /// The cancel would meet the repeated step, and the program would not reach its compensation.
    fn check_before_cancel(&self, task: Serial, results: &BTreeMap<u32, StepRow>) -> Result<(), Refusal> {
        let is_kept = self.is_cancelling(task);
        match results.range(..self.cancel_step(task).unwrap_or(u32::MAX)).next().filter(|_| is_kept) {
            Some((_, row)) => Err(conflict(format!(
                "task {task} has yet to compensate for its cancel, and needs the result of `{}` for that; leave it out of `--again`",
                address(row)
            ))),
            None => Ok(()),
        }
    }

    /// Refuses to continue a failed child with a body that a repeated step has outdated.
    pub(in super::super) fn check_same_input(
        &self,
        task: Serial,
        number: u32,
        input: Option<u32>,
    ) -> Result<(), Refusal> {
        let differs = |row: &&StepRow| row.input.zip(input).is_some_and(|(old, new)| old != new);
        let row = self.tables.steps.get(&(task, number));
        let Some(child) = row.filter(differs).and_then(StepRow::child) else { return Ok(()) };
        match self.steps_after(task, 0).find(|(_, row)| is_forgotten(row)) {
            Some((_, row)) => Err(conflict(format!(
                "after the repeat of `{}`, the child would get another body than task {child}, which has failed; do its work in a new task, or retry task {child} by itself if its body is right",
                address(row)
            ))),
            None => Ok(()),
        }
    }

    /// Without a repeated failure, only a corrected source outdates a result. That is no item of a batch.
    fn check_corrected(&self, task: Serial, row: &StepRow, is_meant: bool) -> Result<(), Refusal> {
        let own = series(&row.name);
        let alike =
            self.steps_after(task, 0).filter(|(_, it)| it.inside == row.inside && series(&it.name) == own);
        // A step has left a record in its place.
        let advice = match alike.count() > usize::from(row.kind == StepKind::Step) {
            true => format!("name that step with `--again` too, or use `--from STEP`; {NEW_KEYS}"),
            false if is_meant => return Ok(()),
            false => "name that step with `--again` too; if you have corrected what it reads, add `--keep`, which runs it with a new idempotency key, and keeps the results that you do not name".into(),
        };
        Err(conflict(format!(
            "task {task} has repeated no failed step, so the result of `{}` is not outdated; {advice}",
            address(row)
        )))
    }

    /// The step with this name or path that has a result or has failed.
    fn named_step(&self, task: Serial, inside: Option<&str>, name: &str) -> Result<(u32, StepRow), Refusal> {
        let has_ended = |(_, row): &(u32, &StepRow)| is_result(row) || row.has_failed();
        let mut found: Vec<_> = self.steps_named(task, inside, name, None).filter(has_ended).collect();
        if found.is_empty() {
            let has_path = |path: String| path == name || path.strip_suffix("#1") == Some(name);
            found.extend(self.steps_after(task, 0).filter(has_ended).find(|(_, row)| has_path(row.path())));
        }
        match found[..] {
            [(number, row)] => Ok((number, row.clone())),
            [] => Err(not_found(format!(
                "task {task} has no step `{name}` that has ended; list its steps with `synod queue steps {task}`"
            ))),
            _ => Err(conflict(format!(
                "task {task} has several steps named `{name}`; add the occurrence, as in `{name}#2`"
            ))),
        }
    }

    /// Forgets a result, but not the calls inside of it. No other step gets a new idempotency key.
    ///
    /// A reopened failure takes the place of a step, to carry its new key; this returns its number.
    fn forget_one(
        &mut self,
        cx: &Context<'_>,
        task: Serial,
        number: u32,
        row: &StepRow,
        out: &mut Out,
    ) -> Result<Option<u32>, Refusal> {
        row.child().into_iter().for_each(|child| self.note_replaced(child));
        self.delete_step(task, number);
        self.withdraw(task, 0, |own, _, chunk| own.is_unrecorded(task, chunk));
        let stale = format!("`{:.60}` keeps its record", row.name);
        self.with_course(task, |course| course.warnings.retain(|it| !it.starts_with(&stale)));
        if row.kind == StepKind::Answer {
            // A claim would pass the old answer on.
            if self.tables.extras.has(task) {
                self.with_extra(task, |extra| extra.answered = None);
            }
            self.forget_result(task);
        }
        if row.kind != StepKind::Step {
            return Ok(None);
        }
        // No count of restarts reaches this, and no other record has this number.
        let details = Details { again: true, restarts: Some(u32::MAX - number), ..Details::default() };
        let open = StepRow::open(StepKind::Step, &row.name, Some(row.occurrence), cx.now()).with(details);
        let number = self.add_step(cx, task, open.placed(row.inside.as_deref(), Some(0), None), None, out)?;
        self.end_step(task, number, StepState::Failed, cx.now(), None);
        self.order(task, number);
        Ok(Some(number))
    }

    /// Refuses to repeat a step that no replay would reach.
    fn check_around<'r>(
        &self,
        task: Serial,
        failed: impl Iterator<Item = &'r StepRow>,
    ) -> Result<(), Refusal> {
        let scopes: BTreeMap<&str, &StepRow> =
            failed.flat_map(|row| row.scopes().map(move |it| (it, row))).collect();
        let ended = self
            .steps_after(task, 0)
            .map(|it| it.1)
            .filter(|row| row.kind == StepKind::Step && !row.is_again());
        let mut around =
            ended.filter(|row| !row.has_failed()).filter_map(|row| Some((row, *scopes.get(&*row.path())?)));
        match around.next() {
            Some((outer, inner)) => Err(conflict(format!(
                "`{}` is inside of a step that has a result; add `--again '{}'`, which runs its own code with a new idempotency key, and keeps the other calls inside of it",
                address(inner),
                address(outer)
            ))),
            None => Ok(()),
        }
    }

    /// Asks about the results that have followed these outcomes, except for other items of a batch. True if there are any.
    fn check_followers(
        &self,
        task: Serial,
        reopened: &[&StepRow],
        around: &[&StepRow],
        is_answered: bool,
    ) -> Result<bool, Refusal> {
        let rows = || self.steps_after(task, 0);
        // For each scope: its first such outcome, and the series of its batches.
        let mut scopes = BTreeMap::<&str, (u32, BTreeSet<String>)>::new();
        for row in reopened.iter().chain(around) {
            for scope in [row.audience(), row.inside.as_deref().unwrap_or_default()] {
                let (first, items) = scopes.entry(scope).or_insert((u32::MAX, BTreeSet::new()));
                *first = row.order.unwrap_or(u32::MAX).min(*first);
                items.insert(series(&row.name));
            }
        }
        let scope = |row: &StepRow| scopes.get(row.inside.as_deref().unwrap_or_default());
        let follows = |(number, row): &(u32, &StepRow)| {
            is_result(row) && scope(row).is_some_and(|(first, _)| row.seen.unwrap_or(*number) >= *first)
        };
        let is_item = |row: &StepRow| scope(row).is_some_and(|(_, items)| items.contains(&series(&row.name)));
        let followers = || rows().filter(follows).map(|it| it.1);
        let open: Vec<_> = followers().filter(|row| !is_item(row) && !row.name.starts_with('(')).collect();
        if open.is_empty() || is_answered {
            return Ok(!around.is_empty() || followers().next().is_some());
        }
        let may_shift = open.iter().any(|row| row.occurrence > 1)
            || rows().any(|(_, row)| is_item(row) && row.occurrence > 1 && row.kind == StepKind::Step);
        let shift = match may_shift {
            true => {
                "; calls with one name get their records by position, so if a failure has skipped such a call, complete its item in a new task instead"
            }
            false => "",
        };
        Err(conflict(format!(
            "the results of {} in task {task} were recorded after a step that runs again, and would stay; {ANSWERS}{shift}",
            examples(open)
        )))
    }
}
