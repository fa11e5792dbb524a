//! Rules 3 and 4: which recorded failures are final, and which are tried again.
//!
//! A call *follows* a failure if its scope has made it after getting that failure.
//!
//! | failure | after a failed attempt | after `queue retry` |
//! |---|---|---|
//! | not followed | reopened | reopened |
//! | not followed, but fatal, a last try, or of a child | stays; the task dies of it | reopened |
//! | followed | final; the task dies of it | final, unless the retry is forced |

use super::super::*;
use std::collections::{BTreeMap, BTreeSet};

/// How many of the calls that have followed an outcome a sentence names.
const NAMED_MAX: usize = 3;

/// A recorded failure that a replay would get.
pub(super) struct Failure {
    pub number: u32,
    pub order: Option<u32>,
    causes: Vec<u32>,
    pub is_followed: bool,
    needs_operator: bool,
}

impl Failure {
    pub fn is_in(&self, orders: &BTreeSet<u32>) -> bool {
        self.order.is_some_and(|order| orders.contains(&order))
    }
}

/// The failures that have ended an attempt, and that its program has not acted on, whatever has followed them.
pub(in super::super) fn unhandled(fail: &Fail<'_>) -> Vec<u32> {
    let is_meant = |order: &u32| fail.causes.contains(order);
    fail.discard.iter().copied().filter(is_meant).collect()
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

/// These outcomes, and the failures of the steps around them, which would hide them from a replay.
pub(super) fn with_effects(failures: &[Failure], mut orders: BTreeSet<u32>) -> BTreeSet<u32> {
    for failure in failures {
        if failure.causes.iter().any(|cause| orders.contains(cause)) {
            orders.extend(failure.order);
        }
    }
    orders
}

impl Queues {
    /// Those inside of the step with this path. The program says that it has not acted on the `unhandled` outcomes.
    pub(super) fn failures(&self, task: Serial, inside: &str, unhandled: &[u32]) -> Vec<Failure> {
        let rows = || self.steps_after(task, 0);
        let failed = rows().filter(|(_, row)| row.has_failed() && !row.is_again() && row.is_inside(inside));
        let failed: Vec<_> = failed.collect();
        if failed.is_empty() {
            return Vec::new();
        }
        let seen = self.seen_by_scopes(task);
        let newest = rows().map(|(number, row)| row.seen.unwrap_or(number)).max();
        let is_nested = failed.iter().any(|(_, row)| row.inside.is_some());
        let done = rows().filter(|(_, row)| is_nested && row.kind == StepKind::Step && !row.has_failed());
        let done: BTreeSet<_> = done.map(|(_, row)| row.path()).collect();
        // A replay does not enter a step that is done, but any step can gather a child, whenever it began.
        let is_met = |row: &StepRow| row.child().is_some() || !row.scopes().any(|scope| done.contains(scope));
        let seen_by = |row: &StepRow| row.child().map_or(seen.get(row.audience()).copied(), |_| newest);
        let failure = |(number, row): (u32, &StepRow)| Failure {
            number,
            order: row.order,
            causes: row.details.as_ref().map(|details| details.causes.clone()).unwrap_or_default(),
            is_followed: row.order.is_some_and(|it| Some(it) <= seen_by(row) && !unhandled.contains(&it)),
            needs_operator: row.details.as_ref().is_some_and(|it| it.is_last || it.child.is_some()),
        };
        failed.into_iter().filter(|(_, row)| is_met(row)).map(failure).collect()
    }

    /// For each scope, the newest outcome that it had when it made a call. A step that has ended counts as one call.
    fn seen_by_scopes(&self, task: Serial) -> BTreeMap<&str, u32> {
        let (began, mut all) = (self.beginnings(task), BTreeMap::<&str, u32>::new());
        for (number, row) in self.steps_after(task, 0) {
            let mut own = row.seen.unwrap_or(number);
            for scope in row.scopes() {
                let seen = all.entry(scope).or_default();
                *seen = own.max(*seen);
                own = began.get(scope).map_or(own, |began| own.min(*began));
            }
        }
        all
    }

    /// For the path of each step that has ended, the newest outcome before its beginning.
    pub(super) fn beginnings(&self, task: Serial) -> BTreeMap<String, u32> {
        let ended =
            self.steps_after(task, 0).filter(|(_, row)| row.kind == StepKind::Step && !row.is_again());
        ended.filter_map(|(_, row)| Some((row.path(), row.seen?))).collect()
    }

    /// Before another attempt or try. Returns the numbers of the outcomes that no longer count.
    pub(in super::super) fn reopen(&mut self, task: Serial, inside: &str, unhandled: &[u32]) -> Vec<u32> {
        let mut failures = self.failures(task, inside, unhandled);
        failures.retain(|failure| !failure.is_followed && !failure.needs_operator);
        failures.iter().for_each(|failure| self.reopen_failure(task, failure.number));
        failures.iter().filter_map(|failure| failure.order).collect()
    }

    /// Lets the next call run a step again with its key, or continue a child.
    pub(super) fn reopen_failure(&mut self, task: Serial, number: u32) {
        if let Some(row) = self.tables.steps.edit(&(task, number)) {
            let details = row.details.get_or_insert_default();
            details.again = true;
            details.tries = details.tries.filter(|_| !details.is_last);
        }
    }

    /// Notes a failed attempt. True if another one would end with the same failure.
    pub(in super::super) fn note_failure(&mut self, fail: &Fail<'_>) -> bool {
        let task = fail.task;
        let failures = self.failures(task, "", &unhandled(fail));
        let escaped = with_causes(&failures, fail.causes.iter().copied());
        let escaped = || failures.iter().filter(|failure| failure.is_in(&escaped));
        let followed = escaped().find(|failure| failure.is_followed);
        self.with_course(task, |course| {
            (course.escaped, course.has_failed) = (fail.causes.clone(), true);
            course.has_given_up = followed.is_some();
        });
        // The program has compensated for that failure, which also settles a cancel that came after it.
        if followed.is_some_and(|it| self.cancel_step(task).is_none_or(|cancel| it.order < Some(cancel))) {
            self.move_cancel(task, CancelEvent::Settle);
        }
        followed.is_some() || escaped().any(|failure| failure.needs_operator)
    }

    /// Whether a task has died of a failure that it has acted on, so that a retry would not go past it.
    pub(crate) fn has_given_up(&self, task: Serial) -> bool {
        self.state_of(task) == Some(State::Dead) && self.course(task).has_given_up
    }

    /// The number of the step with that failure.
    pub(super) fn final_failure(&self, task: Serial) -> Option<u32> {
        self.has_given_up(task).then_some(())?;
        let failures = self.opened(task).failures(task, "", &[]);
        let escaped = with_causes(&failures, self.course(task).escaped);
        failures.iter().find(|it| it.is_followed && it.is_in(&escaped)).map(|it| it.number)
    }

    /// The name of a step, and the first calls that have followed its outcome.
    pub(super) fn followers(&self, task: Serial, number: u32) -> (String, String) {
        let Some(failed) = self.tables.steps.get(&(task, number)) else { return Default::default() };
        let follows = |(number, row): &(u32, &StepRow)| {
            Some(row.seen.unwrap_or(*number)) >= failed.order && row.is_inside(failed.audience())
        };
        let names =
            self.steps_after(task, number).filter(follows).map(|(_, row)| format!("`{:.60}`", row.name));
        (failed.name.to_string(), names.take(NAMED_MAX).collect::<Vec<_>>().join(", "))
    }
}
