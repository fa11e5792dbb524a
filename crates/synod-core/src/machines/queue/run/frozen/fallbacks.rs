//! Finds the failures that a fallback has replaced, as `cheque 4` replaces `transfer 4`.
//!
//! A program that ends with an error of its own does not say which failures it means.
//! A step with an idempotency key may have done the work of the failed one, so the other failures are repeated first.
//! That step may also be a mere alert, and the other failures may be permanent ones that the program tolerates.
//! So the replaced ones follow in the end, as in release 0.3.

use super::reopen::Failure;
use super::*;
use std::collections::{BTreeMap, BTreeSet};

/// How often the other failures are tried before the replaced ones follow. The first repeat costs no attempt.
const TRIES: (u32, u32) = (2, 5);

fn is_keyed(row: &StepRow) -> bool {
    row.details.as_ref().is_some_and(|it| it.is_keyed)
}

/// The first word, which the steps of all items share, also if their names have no numbers.
fn stem(row: &StepRow) -> (&Option<Box<str>>, &str) {
    (&row.inside, row.name.split(|it: char| !it.is_alphabetic()).next().unwrap_or_default())
}

impl Queues {
    /// Leaves out the failures that a fallback has replaced, while the repeat of another one may be enough. True if there are any.
    ///
    /// Without a failed attempt, an operator has asked for the repeat by force.
    pub(super) fn spare_replaced(
        &self,
        task: Serial,
        failures: &mut Vec<Failure>,
        fail: Option<&Fail<'_>>,
    ) -> bool {
        let replaced = if failures.len() > 1 { self.replaced_failures(task) } else { BTreeSet::new() };
        let attempts = self.tables.tasks.get(task).filter(|_| fail.is_some_and(|it| !it.fatal));
        let most = attempts.map_or(0, |row| u32::from(row.attempts_max) / 4).clamp(TRIES.0, TRIES.1);
        let is_hopeful = |failure: &Failure| {
            let details = self.tables.steps.get(&(task, failure.number)).and_then(|row| row.details.as_ref());
            fail.is_none()
                || details.is_some_and(|it| it.is_last || it.tries.is_some_and(|tries| tries < most))
        };
        let count = failures.len();
        if failures.iter().any(|it| !replaced.contains(&it.number) && is_hopeful(it)) {
            failures.retain(|it| !replaced.contains(&it.number));
        }
        failures.len() < count
    }

    /// Either its item has gone on to another step with a key, or such a step is called only directly after failures.
    pub(super) fn replaced_failures(&self, task: Serial) -> BTreeSet<u32> {
        let rows = || self.steps_after(task, 0).filter(|(_, row)| row.kind == StepKind::Step);
        let seen = |(number, row): (u32, &StepRow)| row.place().unwrap_or(number - 1);
        let failed: BTreeSet<u32> =
            rows().filter(|it| it.1.has_failed()).filter_map(|it| it.1.order).collect();
        let is_usual = |it: &(u32, &StepRow)| it.1.has_failed() || !failed.contains(&seen(*it));
        let usual: BTreeSet<_> = rows().filter(is_usual).map(|it| stem(it.1)).collect();
        let (mut of_item, mut handled) = (BTreeMap::new(), BTreeSet::new());
        for own @ (_, row) in rows().filter(|it| is_keyed(it.1)) {
            of_item.insert((&row.inside, item(&row.name)), own);
            if !usual.contains(&stem(row)) {
                handled.insert((&row.inside, item(&row.name), seen(own)));
            }
        }
        let is_replaced = |(_, row): &(u32, &StepRow)| {
            let (item, order) = (item(&row.name), row.order.unwrap_or(u32::MAX));
            let newest = of_item.get(&(&row.inside, item.clone())).filter(|_| !item.is_empty());
            newest.is_some_and(|it| seen(*it) >= order && series(&it.1.name) != series(&row.name))
                || handled.contains(&(&row.inside, item, order))
        };
        rows().filter(|it| it.1.has_failed()).filter(is_replaced).map(|it| it.0).collect()
    }
}
