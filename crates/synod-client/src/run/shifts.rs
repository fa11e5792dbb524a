//! Stops a loop whose items would get each other's records after a failed step was repeated.
//!
//! ```text
//!   recorded:   check#1 pay#1   check#2 (failed)         check#3 pay#2
//!   repeated:   check#1 pay#1   check#2          pay#2   check#3 pay#3
//! ```
//!
//! The second item would get the payment of the third, and the third would be paid again.
//! A call *jumps* if its record has followed a call that this run has not made, as `pay#2` has followed `check#3`.
//! That alone says nothing, because the other call may be the handler of the failure. These are the signs:
//!
//! - The run makes the other call later, or makes calls with its name outside of handlers.
//! - The call after a jump is new, and another item had its like there: `ship 2` in the place of `ship 3`.
//! - In a pool that a repeat has left with fewer branches, the call follows another one with that name.
//! - Its record lies behind a result that an operator has forgotten, and another branch is still repeating that step.
//! - A call has the input of a record that another call has got.
//! - A loop behind the repeated steps has grown: after the last record of its name, a further step reads its key.

use super::machine::{Call, Key};
use crate::verbs::queue::StepsStep;
use std::collections::{BTreeMap, HashMap, HashSet};
use synod_values::steps;

/// Its shift does harm only if a new step uses the number, and not if it only sets a pause.
const RANDOM: &str = "(random)";

type Records = HashMap<Key, StepsStep>;

/// A call has got a record out of turn.
#[derive(Debug)]
struct Jump {
    /// The call that its record has followed.
    over: Key,
    reason: String,
}

/// Why a run must not go on.
pub enum Shift {
    Now(String),
    /// Only if the step reads its key.
    AtKey(String),
}

/// What one scope knows about the order of its calls.
#[derive(Debug, Default)]
pub struct Shifts {
    made: HashSet<Key>,
    /// The names that it has called, except for those that only handle failures.
    usual: HashSet<String>,
    repeats: HashSet<Key>,
    /// Those that had failed, the oldest first. An operator has asked for the others.
    mended: Vec<Key>,
    /// The others, by the numbers of their forgotten records.
    forgotten: BTreeMap<u64, Key>,
    /// The position of the first call with each name, and of the last one with each stem.
    firsts: HashMap<String, usize>,
    lasts: HashMap<String, usize>,
    /// Its newest outcome. With branches only repeats count, because the others come in any order.
    newest: Option<(u64, Key)>,
    /// Whether its last outcome is older than that.
    is_behind: bool,
    has_failed: bool,
    is_parallel: bool,
    /// That of its last outcome.
    last_name: String,
    /// That of a call since then.
    forked: Option<String>,
    /// The names with which branches begin.
    openers: HashSet<String>,
    /// For the number of each outcome: its call, and the place of that call.
    by_number: HashMap<u64, (Key, u64)>,
    /// Each recorded call, with the stems of those that have followed it.
    next: HashSet<(Key, String)>,
    jumps: HashMap<String, Jump>,
    last_jump: Option<(Key, String)>,
    /// Whether the node has reopened a failure that calls had followed.
    pub is_out_of_turn: bool,
    /// The names of the older records that calls have got after a repeat; also with an input that was not theirs.
    older: HashMap<(String, Option<u64>), String>,
}

fn number(record: &StepsStep) -> u64 {
    record.number.or(record.order).unwrap_or(0)
}

fn place(record: &StepsStep) -> u64 {
    record.place.unwrap_or(u64::MAX).min(number(record).saturating_sub(1))
}

/// What the calls of all items have in common.
fn stem(key: &Key) -> String {
    key.name.chars().take_while(|it| it.is_alphabetic()).collect()
}

/// Whether any record of this name serves as well as another.
fn is_idle(key: &Key) -> bool {
    key.kind == "sleep" || key.name.starts_with('(') && key.name != RANDOM
}

fn is_repeated(records: &Records, key: &Key) -> bool {
    records.contains_key(&Key { occurrence: 2, ..key.clone() })
}

impl Shifts {
    pub fn note_outcome(&mut self, key: &Key, order: u64, has_failed: bool) {
        if is_idle(key) {
            return;
        }
        (self.last_name, self.forked) = (key.name.clone(), None);
        self.has_failed = has_failed && key.kind != "child";
        self.is_behind = self.newest.as_ref().is_some_and(|(newest, _)| order < *newest);
        let is_armed = self.is_out_of_turn || !self.repeats.is_empty();
        if !self.is_behind && (self.repeats.contains(key) || is_armed && !self.is_parallel) {
            self.newest = Some((order, key.clone()));
        }
    }

    /// Notes a call. `is_alone`: no other call of the scope is open.
    pub fn check(
        &mut self,
        records: &Records,
        Call { key, input, seen, .. }: &Call,
        is_alone: bool,
    ) -> Option<Shift> {
        if is_idle(key) {
            return None;
        }
        let (record, name) = (records.get(key), &key.name);
        self.made.insert(key.clone());
        self.is_parallel |= !is_alone;
        if record.is_some_and(|it| it.reopened || self.is_out_of_turn && it.tries.is_some()) {
            self.repeats.insert(key.clone());
            self.mended.extend(record.filter(|it| it.restarts < Some(steps::FORGOTTEN)).map(|_| key.clone()));
        }
        if let Some(restarts) = record.and_then(|it| it.restarts).filter(|it| *it >= steps::FORGOTTEN) {
            self.forgotten.insert(u64::from(u32::MAX).saturating_sub(restarts), key.clone());
        }
        let first = *self.firsts.entry(name.clone()).or_insert(self.made.len());
        self.lasts.insert(stem(key), self.made.len());
        if !self.has_failed || !is_repeated(records, key) {
            self.usual.insert(name.clone());
        }
        if let Some(other) = self.forked.replace(name.clone()) {
            self.openers.extend([other, name.clone()]);
        }
        if let Some(repeat) = self.repeats.iter().next().cloned()
            && record.is_some_and(|record| self.is_swapped(records, key, record))
        {
            return Some(Shift::Now(steps::shifted(name, &repeat.name, repeat.occurrence)));
        }
        if let Some(step) = record.and_then(|record| self.overtaken(records, key, record, *seen)) {
            return Some(Shift::Now(steps::shifted(name, &step.name, step.occurrence)));
        }
        let is_other = input.is_some() && record.and_then(|it| it.input) != *input;
        let older = |input| self.older.get(&(name.clone(), input)).cloned();
        let is_made = |it: &&Jump| self.made.contains(&it.over) && self.usual.contains(&it.over.name);
        let reason = self
            .last_jump
            .take()
            .filter(|it| record.is_none() && self.next.contains(&(it.0.clone(), stem(key))))
            .map(|it| it.1);
        let reason = reason.or_else(|| older(*input).filter(|_| is_other));
        if let Some(reason) = reason.or_else(|| Some(self.jumps.get(name).filter(is_made)?.reason.clone())) {
            return Some(Shift::Now(reason));
        }
        let Some(record) = record else {
            let is_later = || self.mended.iter().any(|it| self.lasts.get(&stem(it)) < Some(&first));
            return older(None).filter(|_| self.is_behind && is_later()).map(Shift::AtKey);
        };
        let (_, after) = self.newest.as_ref().filter(|(newest, _)| number(record) < *newest)?;
        let reason = steps::shifted(name, &after.name, after.occurrence);
        for input in [None, record.input.filter(|_| is_other)] {
            self.older.entry((name.clone(), input)).or_insert_with(|| reason.clone());
        }
        if self.is_parallel && self.is_behind { None } else { self.take_older(records, key, record, reason) }
    }

    /// The names of an item with a key that has dropped out since a repeat has added one like it, and of that repeat.
    pub fn displaced(&mut self, records: &Records) -> Option<(String, String)> {
        let repeat = self.mended.first()?.clone();
        let since = self.mended.iter().filter_map(|it| records.get(it)?.order).min();
        let is_added = |key: &&Key| records.get(key).is_some_and(|it| it.keyed && it.order >= since);
        let added: HashSet<_> = self.made.iter().filter(is_added).map(|it| steps::series(&it.name)).collect();
        let mut left: Vec<_> =
            records.iter().filter(|(key, it)| it.keyed && !self.made.contains(key)).collect();
        left.retain(|(key, _)| key.inside == repeat.inside && key.name.contains(char::is_numeric));
        left.sort_by_key(|it| it.1.order);
        let (key, _) = left.into_iter().find(|(key, record)| {
            let over = self.followed(records, record).filter(|_| added.contains(&steps::series(&key.name)));
            over.is_some_and(|it| {
                self.made.contains(&it) && records.get(&it).is_some_and(|it| it.order < record.order)
            })
        })?;
        Some((key.name.clone(), repeat.name))
    }

    /// Whether a branch of a pool would get the record of another one.
    fn is_swapped(&mut self, records: &Records, key: &Key, record: &StepsStep) -> bool {
        let is_open = self.is_parallel && !self.openers.contains(&key.name) && key.name != self.last_name;
        let over = (is_open && is_repeated(records, key)).then(|| self.followed(records, record)).flatten();
        over.is_some_and(|over| over.name == self.last_name && !self.made.contains(&over))
    }

    /// The step that holds up the branch of a record, because an operator has forgotten its result.
    fn overtaken(&mut self, records: &Records, key: &Key, record: &StepsStep, seen: u64) -> Option<Key> {
        let is_open = |step: &&Key| records.get(step).is_some_and(|it| it.reopened || it.order > Some(seen));
        let before = self.forgotten.range(..=place(record)).map(|it| it.1);
        let step = before.filter(is_open).find(|step| *step != key)?.clone();
        let is_taken = self.is_parallel && is_repeated(records, key);
        (is_taken && self.followed(records, record).is_none_or(|it| !self.made.contains(&it))).then_some(step)
    }

    /// Looks at a call whose record is older than an outcome that the scope has got.
    fn take_older(
        &mut self,
        records: &Records,
        key: &Key,
        record: &StepsStep,
        reason: String,
    ) -> Option<Shift> {
        let over =
            self.followed(records, record).filter(|it| !self.made.contains(it) && it.name != key.name)?;
        let (is_repeated, is_usual) = (is_repeated(records, key), self.usual.contains(&over.name));
        self.last_jump = is_repeated.then(|| (key.clone(), reason.clone()));
        if key.name == RANDOM {
            return None;
        }
        self.jumps.entry(key.name.clone()).or_insert(Jump { over, reason: reason.clone() });
        // The next item's own call of the repeated step may have followed a handler with a usual name, such as `log`.
        let may_be_next = !record.reopened && self.repeats.iter().any(|it| it.name == key.name);
        (is_repeated && is_usual && !may_be_next).then_some(Shift::Now(reason))
    }

    /// The call whose outcome had come last when a record's call was made.
    fn followed(&mut self, records: &Records, record: &StepsStep) -> Option<Key> {
        if self.by_number.is_empty() {
            let own = || records.iter().filter(|(key, _)| key.inside == record.inside);
            for (key, one) in own() {
                let numbers = one.number.into_iter().chain(one.order);
                self.by_number.extend(numbers.map(|number| (number, (key.clone(), place(one)))));
            }
            self.next = own().filter_map(|(key, one)| Some((self.before(one)?, stem(key)))).collect();
        }
        self.before(record)
    }

    fn before(&self, record: &StepsStep) -> Option<Key> {
        let earlier =
            std::iter::successors(self.by_number.get(&place(record)), |it| self.by_number.get(&it.1));
        earlier.map(|it| &it.0).find(|key| !is_idle(key)).cloned()
    }
}
