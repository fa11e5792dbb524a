//! Decides which recorded failures are tried again.
//!
//! A failure is *followed* if a call that was made after it has succeeded or begun to wait: the program has acted on it.
//! Under `strict` a call that has failed counts too, because it may have had its effect.
//! The calls inside of a step that began before the failure do not count, once that step has ended.
//!
//! | failure | after a failed attempt |
//! |---|---|
//! | not followed | reopened |
//! | followed, and it has ended the attempt | reopened with a warning; under `strict` it stays, and the task dies |
//! | followed, and handled | stays; without `strict`, two errors of the program itself in a row reopen it with a warning, but see `fallbacks` |
//!
//! A failed child and the last try of a step with retries are reopened only after `queue retry`.
//! If such a failure is followed in a saga, that takes `force`. A saga is known by the retries of the step, or by a grace period.
//! For a strict task, `force` reopens only the failures that have ended it: a fallback may have replaced the others.

use super::super::failures::unhandled;
use super::*;
use std::collections::{BTreeMap, BTreeSet};

/// How many causes a failed attempt can name. With that many, the other items of their batches count too.
const CAUSES_MAX: usize = 1_000;

/// A recorded failure that a replay would get.
pub(super) struct Failure {
    pub number: u32,
    order: Option<u32>,
    pub causes: Vec<u32>,
    pub is_followed: bool,
    needs_operator: bool,
    /// Whether what follows it is taken for a compensation, also without `strict`.
    is_of_saga: bool,
}

/// Which failures may be reopened.
#[derive(Clone, Copy, Default)]
pub(super) struct Reopening<'r> {
    /// The numbers of the outcomes that the program has not handled.
    pub escaped: &'r [u32],
    /// Those that the program has not acted on, whatever has followed them.
    pub discarded: &'r [u32],
    pub is_strict: bool,
    pub by_operator: bool,
    /// Only those inside of the step with this path.
    pub inside: &'r str,
}

impl<'r> Reopening<'r> {
    pub(super) fn by_retry(escaped: &'r [u32], is_strict: bool) -> Self {
        Reopening { escaped, is_strict, by_operator: true, ..Reopening::default() }
    }
}

/// What follows from a failed attempt.
#[derive(PartialEq, Eq)]
pub(super) enum Sequel {
    /// The usual rules for attempts apply.
    Usual,
    /// Another attempt would get the same failure.
    Fatal,
    /// The task runs again at once, and the attempt does not count.
    Free,
}

/// These outcomes, and the inner failures that have caused them.
pub(super) fn with_causes(failures: &[Failure], orders: impl IntoIterator<Item = u32>) -> BTreeSet<u32> {
    let mut all: BTreeSet<u32> = orders.into_iter().collect();
    // A cause is recorded before the step around it.
    for failure in failures.iter().rev() {
        if failure.is_in(&all) {
            all.extend(&failure.causes);
        }
    }
    all
}

impl Failure {
    fn needs_force(&self) -> bool {
        self.is_of_saga && self.is_followed
    }

    pub fn is_in(&self, orders: &BTreeSet<u32>) -> bool {
        self.order.is_some_and(|order| orders.contains(&order))
    }
}

impl Queues {
    pub(super) fn failures_v34(&self, task: Serial, inside: &str, is_strict: bool) -> Vec<Failure> {
        let failed = self.steps_after(task, 0).filter(|(_, row)| row.has_failed() && !row.is_again());
        let failed: Vec<_> = failed.filter(|(_, row)| row.is_inside(inside)).collect();
        if failed.is_empty() {
            return Vec::new();
        }
        let (mut acted, mut done) = (BTreeMap::<&str, u32>::new(), BTreeSet::new());
        let began = self.beginnings(task);
        let mut newest = 0;
        let is_nested = failed.iter().any(|(_, row)| row.inside.is_some());
        for (number, row) in
            self.steps_after(task, 0).filter(|(_, row)| is_strict || row.state != StepState::Failed)
        {
            let mut own = row.seen.unwrap_or(number);
            newest = own.max(newest);
            for scope in row.scopes() {
                let seen = acted.entry(scope).or_default();
                *seen = own.max(*seen);
                own = began.get(scope).map_or(own, |began| own.min(*began));
            }
            done.extend((is_nested && row.kind == StepKind::Step && !row.has_failed()).then(|| row.path()));
        }
        // A replay does not enter a step that is done, but it may gather a child of that step.
        let is_met = |row: &StepRow| row.child().is_some() || !row.scopes().any(|scope| done.contains(scope));
        // Any step can gather a child, whenever it began.
        let seen_by = |row: &StepRow| {
            acted.get(row.audience()).map(|seen| if row.kind == StepKind::Child { newest } else { *seen })
        };
        let has_grace = self.has_grace(task);
        let failure = |(number, row): (u32, &StepRow)| Failure {
            number,
            order: row.order,
            causes: row.details.as_ref().map(|details| details.causes.clone()).unwrap_or_default(),
            is_followed: row.order.zip(seen_by(row)).is_some_and(|(order, seen)| order <= seen),
            needs_operator: row.details.as_ref().is_some_and(|it| it.is_last || it.child.is_some()),
            is_of_saga: row.details.as_ref().is_some_and(|it| it.is_last || it.child.is_some() && has_grace),
        };
        // A task that handles its cancel must not revive the children from before it.
        let is_passed = self.is_cancelling(task) && self.course(task).has_passed_cancel;
        let cancel = if is_passed { self.cancel_step(task).unwrap_or(u32::MAX) } else { 0 };
        // Like a failed step, a dead child may have had its effect, so it goes on before the cancel.
        // So does one that has outlasted the death of its parent, and has not learnt of that.
        let has_outlasted = |child: Serial| {
            !self.tables.owners.has(child)
                && (self.state_of(child) == Some(State::Done)
                    || self.is_cancelling(child) && self.opened(child).recorded_cancel(child).is_none())
        };
        let goes_on = |child: Serial, row: &StepRow| {
            cancel == u32::MAX
                && (row.state == StepState::Dead || has_outlasted(child))
                && self.tables.tasks.has(child)
                && !self.has_given_up(child)
        };
        let failed = failed
            .into_iter()
            .filter(|(number, row)| row.child().is_none_or(|child| *number > cancel || goes_on(child, row)));
        failed.filter(|(_, row)| is_met(row)).map(failure).collect()
    }

    /// Reopens failures by the first two rules, and returns the numbers of their outcomes.
    pub(super) fn reopen_v34(&mut self, task: Serial, how: Reopening<'_>) -> Vec<u32> {
        let failures = self.reopenable(task, how);
        self.reopen_all_v34(task, &failures);
        failures.iter().filter_map(|failure| failure.order).collect()
    }

    pub(super) fn reopenable(&self, task: Serial, how: Reopening<'_>) -> Vec<Failure> {
        let mut failures = self.failures_v34(task, how.inside, how.is_strict);
        failures.retain(|failure| how.by_operator || !failure.needs_operator);
        for failure in &mut failures {
            failure.is_followed &= !failure.order.is_some_and(|order| how.discarded.contains(&order));
        }
        let unfollowed = failures.iter().filter(|it| !it.is_followed).filter_map(|it| it.order);
        let escaped = with_causes(&failures, unfollowed.chain(how.escaped.iter().copied()));
        failures.retain(|failure| !failure.is_followed || !how.is_strict && failure.is_in(&escaped));
        self.spare_withdrawn(task, &mut failures);
        failures
    }

    /// Lets the retry that follows go past the failures of a saga.
    pub(super) fn reopen_by_force(&mut self, task: Serial) {
        self.unseal(task);
        if let Course { has_given_up: true, is_strict: true, escaped, .. } = self.course(task) {
            let mut failures = self.failures_v34(task, "", true);
            let is_cut = escaped.len() >= CAUSES_MAX;
            let rest = if is_cut { self.rest_of_batches(task, &failures, &escaped) } else { Vec::new() };
            let escaped = with_causes(&failures, escaped.into_iter().chain(rest));
            failures.retain(|failure| failure.is_in(&escaped));
            self.spare_withdrawn(task, &mut failures);
            self.with_course(task, |course| course.warnings.retain(|it| !it.contains("` stays, because")));
            // They get no advice to become strict.
            failures.iter_mut().for_each(|failure| failure.is_of_saga = true);
            self.reopen_all_v34(task, &failures);
        }
        self.with_course(task, |course| course.has_given_up = false);
        if let Course { is_stuck: true, is_strict: false, .. } = self.course(task) {
            let mut failures = self.failures_v34(task, "", false);
            self.spare_withdrawn(task, &mut failures);
            self.spare_replaced(task, &mut failures, None);
            self.reopen_all_v34(task, &failures);
        }
    }

    /// The outcomes that may be missing from a list of causes that was cut: the failed items of the same batches.
    fn rest_of_batches(&self, task: Serial, failures: &[Failure], causes: &[u32]) -> Vec<u32> {
        let causes = causes.iter().copied().collect();
        let batch_of = |failure: &Failure| {
            self.tables.steps.get(&(task, failure.number)).map(|row| (&row.inside, series(&row.name)))
        };
        let batches: BTreeSet<_> = failures.iter().filter(|it| it.is_in(&causes)).map(batch_of).collect();
        failures.iter().filter(|it| batches.contains(&batch_of(it))).filter_map(|it| it.order).collect()
    }

    /// Reopens the failures of the steps with these numbers and their causes, although the program has handled them.
    pub(super) fn reopen_handled(&mut self, task: Serial, numbers: &BTreeSet<u32>) {
        let mut failures = self.failures_v34(task, "", true);
        let named = failures.iter().filter(|it| numbers.contains(&it.number)).filter_map(|it| it.order);
        let mut meant = with_causes(&failures, named);
        // A step that has failed of one of them would hide it from the replay.
        for failure in &failures {
            if failure.causes.iter().any(|cause| meant.contains(cause)) {
                meant.extend(failure.order);
            }
        }
        failures.retain(|failure| failure.is_in(&meant));
        failures.iter_mut().for_each(|failure| failure.is_of_saga = true);
        self.reopen_all_v34(task, &failures);
    }

    /// Whether a failure that calls had followed was reopened, so that its step is recorded after them.
    pub(super) fn is_out_of_order(&self, task: Serial) -> bool {
        let is_reopened = |course: &Course| course.warnings.iter().any(|it| it.contains(REOPENED));
        self.tables.courses.get(task).is_some_and(is_reopened)
    }

    fn note_needs_force(&mut self, task: Serial, failure: &Failure) {
        let (name, followers) = self.followers(task, failure.number);
        self.warn(task, &format!(
        "the failure of `{name}` stays, because {followers} followed it; if that has undone nothing, `synod queue retry {task} --force` tries it again"
    ));
    }

    fn reopen_all_v34(&mut self, task: Serial, failures: &[Failure]) {
        if let Some(failure) = failures.iter().find(|failure| failure.is_followed) {
            let (name, followers) = self.followers(task, failure.number);
            let advice = if failure.is_of_saga {
                ""
            } else {
                "; give the step `retries`, or make the worker `strict`"
            };
            self.warn(task, &format!("`{name}` {REOPENED} {followers} followed its failure{advice}"));
        }
        for failure in failures {
            if let Some(row) = self.tables.steps.edit(&(task, failure.number)) {
                let details = row.details.get_or_insert_default();
                details.again = true;
                details.tries = details.tries.filter(|_| !details.is_last);
            }
        }
    }

    /// The program has compensated for a failure. That also settles a cancel that came after the failure.
    fn note_given_up(&mut self, task: Serial, failure: &Failure) {
        let is_settled = self.cancel_step(task).is_none_or(|cancel| failure.order < Some(cancel));
        self.with_course(task, |course| {
            course.has_given_up = true;
            course.cancel.take_if(|_| is_settled);
        });
    }

    /// Notes a failed attempt, and applies the rules that decide whether there is another one.
    pub(super) fn sequel_v34(&mut self, fail: &Fail<'_>) -> Sequel {
        let task = fail.task;
        let Some(before) = self.tables.courses.get(task).cloned() else { return Sequel::Usual };
        let mut failures = self.failures_v34(task, "", fail.strict);
        let unhandled = unhandled(fail);
        for failure in &mut failures {
            failure.is_followed &= !failure.order.is_some_and(|order| unhandled.contains(&order));
        }
        let is_explained = fail.outage || !fail.causes.is_empty() || !fail.discard.is_empty();
        let is_own = !is_explained && failures.iter().all(|it| it.is_followed || it.needs_operator);
        self.with_course(task, |course| {
            (course.escaped, course.is_strict) = (fail.causes.clone(), fail.strict);
            (course.has_failed, course.is_stuck, course.is_retried) = (true, is_own, false);
            course.has_given_up = false;
        });
        let escaped = with_causes(&failures, fail.causes.iter().copied());
        if let Some(stays) = failures.iter().find(|it| fail.strict && it.is_followed && it.is_in(&escaped)) {
            self.note_given_up(task, stays);
            let (name, followers) = self.followers(task, stays.number);
            let advice = if stays.needs_operator { "" } else { "give such steps `retries`, and " };
            let again =
                format!("if that has undone nothing, try it again with `synod queue retry {task} --force`");
            self.warn(
                task,
                &format!("the failure of `{name}` stays, because {followers} followed it; {advice}{again}"),
            );
            return Sequel::Fatal;
        }
        if let Some(stays) = failures.iter().find(|it| it.needs_force() && it.is_in(&escaped)) {
            self.note_given_up(task, stays);
            self.note_needs_force(task, stays);
        }
        if failures.iter().any(|it| it.needs_operator && it.is_in(&escaped)) {
            return Sequel::Fatal;
        }
        self.spare_withdrawn(task, &mut failures);
        let spares = !is_explained && self.spare_replaced(task, &mut failures, Some(fail));
        if let Some(stays) = failures.iter().find(|it| it.needs_force() && is_own && !fail.strict) {
            self.note_needs_force(task, stays);
        }
        failures.retain(|failure| !failure.needs_force());
        // The spared failures follow at once. A fatal error counts only if another one has just failed again.
        let is_next = before.has_spared && !(spares || is_explained || fail.fatal && is_own);
        failures.retain(|failure| before.is_retried || !(failure.needs_operator || fail.fatal && !is_next));
        if !(is_next || is_own && before.is_stuck) || fail.strict || failures.is_empty() {
            return Sequel::Usual;
        }
        self.reopen_all_v34(task, &failures);
        self.with_course(task, |course| (course.is_stuck, course.has_spared) = (false, spares));
        Sequel::Free
    }
}
