//! Stops a loop whose items would get each other's records after a failed step was repeated.
//!
//! ```text
//!   recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
//!   repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3
//! ```
//!
//! The second item would get the payment of the third, and the third would be paid again.
//! The sign is a call whose record has followed a call that this run has yet to make.
//! A call that it never makes says nothing: that was the handler of the failure.

use super::machine::{Call, Key};
use crate::verbs::queue::full::StepsStep;
use std::collections::{HashMap, HashSet};
use synod_values::steps;

/// A call has got a record out of turn.
#[derive(Debug)]
struct Jump {
    /// The call that its record has followed.
    over: Key,
    /// The repeated step.
    after: Key,
}

/// What one scope knows about the order of its calls.
#[derive(Debug, Default)]
pub struct Shifts {
    made: HashSet<Key>,
    /// The names that it has called, except for those that only handle failures.
    usual: HashSet<String>,
    /// Its newest outcome. With branches it is the last one, because they reach their calls in any order.
    newest: Option<(u64, Key)>,
    has_failed: bool,
    pub is_parallel: bool,
    /// For the number of each outcome: its call, and the number of the outcome before that call.
    by_number: HashMap<u64, (Key, u64)>,
    jumps: HashMap<String, Jump>,
    /// For the name and input of each record that a call with another input has got: the repeated step.
    mistaken: HashMap<(String, Option<u64>), Key>,
}

fn number(record: &StepsStep) -> u64 {
    record.number.or(record.order).unwrap_or(0)
}

fn before(record: &StepsStep) -> u64 {
    record.place.unwrap_or(u64::MAX).min(number(record).saturating_sub(1))
}

/// Whether any record of this name serves as well as another.
fn is_idle(key: &Key) -> bool {
    key.kind == "sleep" || key.name.starts_with('(')
}

impl Shifts {
    pub fn note_outcome(&mut self, key: &Key, order: u64, has_failed: bool) {
        if is_idle(key) {
            return;
        }
        self.has_failed = has_failed;
        if self.is_parallel || self.newest.as_ref().is_none_or(|(newest, _)| order > *newest) {
            self.newest = Some((order, key.clone()));
        }
    }

    /// Notes a call. Returns the reason if the run must not go on.
    pub fn check(
        &mut self,
        records: &HashMap<Key, StepsStep>,
        Call { key, input, .. }: &Call,
    ) -> Option<String> {
        if is_idle(key) {
            return None;
        }
        let is_repeated = records.contains_key(&Key { occurrence: 2, ..key.clone() });
        self.made.insert(key.clone());
        if !self.has_failed || !is_repeated {
            self.usual.insert(key.name.clone());
        }
        let reason = |after: &Key| steps::shifted(&key.name, &after.name, after.occurrence);
        if let Some(Jump { over, after }) = self.jumps.get(&key.name)
            && self.made.contains(over)
            && self.usual.contains(&over.name)
        {
            return Some(reason(after));
        }
        let is_other = input.is_some() && records.get(key).and_then(|it| it.input) != *input;
        if let Some(after) = is_other.then(|| self.mistaken.get(&(key.name.clone(), *input))).flatten() {
            return Some(reason(after));
        }
        let record = records.get(key)?;
        let (_, after) = self.newest.clone().filter(|(newest, _)| number(record) < *newest)?;
        if is_other {
            self.mistaken.insert((key.name.clone(), record.input), after.clone());
        }
        let over =
            self.followed(records, record).filter(|it| !self.made.contains(it) && it.name != key.name)?;
        let is_certain = is_repeated && self.usual.contains(&over.name);
        let jump = self.jumps.entry(key.name.clone()).or_insert(Jump { over, after });
        is_certain.then(|| reason(&jump.after))
    }

    /// The call whose outcome had come last when a record's call was made.
    fn followed(&mut self, records: &HashMap<Key, StepsStep>, record: &StepsStep) -> Option<Key> {
        if self.by_number.is_empty() {
            for (key, one) in records.iter().filter(|(key, _)| key.inside == record.inside) {
                let numbers = one.number.into_iter().chain(one.order);
                self.by_number.extend(numbers.map(|number| (number, (key.clone(), before(one)))));
            }
        }
        let earlier =
            std::iter::successors(self.by_number.get(&before(record)), |it| self.by_number.get(&it.1));
        earlier.map(|it| &it.0).find(|key| !is_idle(key)).cloned()
    }
}
