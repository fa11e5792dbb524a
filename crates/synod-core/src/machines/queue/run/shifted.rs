//! Finds the failures whose repeat would give the calls of a loop the records of other items.
//!
//! ```text
//!   recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
//!   repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3
//! ```
//!
//! The second item would get the payment of the third, and the third would be paid again.
//! Parallel branches are safe, because a repeated step gets its outcome after all recorded ones.

use super::super::*;
use std::collections::{BTreeMap, BTreeSet};

/// How many names of failed steps are looked at, because each takes a pass over the steps.
const NAMES_MAX: usize = 20;

/// A call of the failed step, and the names of the calls until the next one.
struct Round<'r> {
    number: u32,
    has_failed: bool,
    names: BTreeSet<&'r str>,
}

impl Queues {
    /// For the numbers of such failures: the name of a call that most rounds have, and that the failure has skipped.
    pub(super) fn shifting(&self, task: Serial) -> BTreeMap<u32, &str> {
        let rows = || self.steps_after(task, 0).map(|(_, row)| row).filter(|row| !row.name.starts_with('('));
        let failed: BTreeSet<_> =
            rows().filter(|row| row.has_failed()).map(|row| (&row.inside, &row.name)).collect();
        let repeated = rows().filter(|row| row.occurrence == 3).map(|row| (&row.inside, &row.name));
        let mut found = BTreeMap::new();
        for (inside, name) in repeated.filter(|it| failed.contains(it)).take(NAMES_MAX) {
            let rounds = self.rounds(task, inside.as_deref(), name);
            let whole = || rounds.iter().filter(|round| !round.has_failed);
            // For each name, how many rounds have it, and the last of them.
            let mut counts = BTreeMap::<&str, (usize, u32)>::new();
            for round in whole() {
                for name in &round.names {
                    let count = counts.entry(name).or_default();
                    *count = (count.0 + 1, round.number);
                }
            }
            let most = (whole().count() / 2).max(1);
            counts.retain(|_, (count, _)| *count > most);
            for round in rounds.iter().filter(|round| round.has_failed) {
                let skipped = counts
                    .iter()
                    .find(|(name, (_, last))| *last > round.number && !round.names.contains(*name));
                found.extend(skipped.map(|(name, _)| (round.number, *name)));
            }
        }
        found
    }

    /// The calls of one scope, split at those with this name. None if any calls have run in parallel.
    fn rounds(&self, task: Serial, inside: Option<&str>, name: &str) -> Vec<Round<'_>> {
        let (mut rounds, mut previous) = (Vec::<Round<'_>>::new(), 0);
        for (number, row) in self.steps_after(task, 0).filter(|(_, row)| row.inside.as_deref() == inside) {
            if row.kind == StepKind::Step && row.seen.is_some_and(|seen| seen < previous) {
                return Vec::new();
            }
            previous = if row.kind == StepKind::Step { number } else { previous };
            if *row.name == *name {
                rounds.push(Round { number, has_failed: row.has_failed(), names: BTreeSet::new() });
            } else if let Some(round) = rounds.last_mut().filter(|_| !row.name.starts_with('(')) {
                round.names.insert(&row.name);
            }
        }
        rounds
    }

    /// Says why the failure with this number stays.
    pub(super) fn shift_warning(&self, task: Serial, number: u32) -> Option<String> {
        let (row, skipped) = (self.tables.steps.get(&(task, number))?, *self.shifting(task).get(&number)?);
        Some(format!(
            "`{:.60}#{}` cannot be tried again: its failure has skipped a call of `{skipped:.60}`, so later items would get each other's records; complete its item in a new task, and put the item into the names of these steps",
            row.name, row.occurrence
        ))
    }
}
