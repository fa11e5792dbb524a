//! Notices a function that retries by calling a step again, which gives that step a new idempotency key.
//!
//! After a cancel it would go on with the order, as if that were a compensation. After a lost answer it would pay twice.
//! A closure does not show its arguments, so the next item of a batch looks the same. Both are right
//! if the attempt ends with the failure: the next one repeats the failed step under its own key.

use super::machine::Call;
use super::{Failure, Run};
use std::collections::HashMap;

const NEW_KEY: &str = "with a new idempotency key";

/// A step that may have lost only its answer, or that has got the cancel.
#[derive(Clone, Debug)]
pub struct Miss {
    name: String,
    failure: Failure,
    /// Whether it has used up `retries` of its own.
    is_final: bool,
}

/// Those of one scope.
#[derive(Debug, Default)]
pub struct Misses {
    by_name: HashMap<String, Miss>,
    /// The failure among them that no step has followed yet.
    newest: Option<Miss>,
}

impl Misses {
    /// The one that a step repeats, or whose round it begins again.
    pub fn take(&mut self, name: &str, occurrence: u64) -> Option<Miss> {
        let newest = self.newest.take().filter(|it| occurrence > 1 && !it.is_final);
        self.by_name.remove(name).or(newest)
    }
}

impl Run {
    pub(super) fn note_miss(&self, call: &Call, failure: &Failure, is_final: bool) {
        let key = call.key.clone();
        let miss = Miss { name: key.name.clone(), failure: failure.clone(), is_final };
        self.with(|state| {
            let misses = state.replay.misses(&key.inside);
            misses.newest = Some(miss.clone()).filter(|_| !failure.is_cancel());
            misses.by_name.insert(key.name, miss);
        });
    }

    /// Looks at a step without a record, before it is opened.
    pub(super) async fn check_loop(&self, call: &Call) {
        let Some(miss) = &call.miss else { return };
        let is_own = miss.name == call.key.name;
        if self.with(|state| state.replay.records.contains_key(&call.key))
            || call.must_end && (!is_own || miss.failure.is_cancel())
        {
            return;
        }
        let again = format!("`{:.60}` is called again after", call.key.name);
        if miss.failure.is_cancel() {
            let advice = "let a loop pass that failure on, and make a compensation `shielded`";
            let text = format!("{again} its cancel, and counts as a compensation; {advice}");
            return self.change(|state| state.warning = Some(text));
        }
        let text = match is_own {
            true => format!(
                "{again} a failure, {NEW_KEY}; give the step `retries`, give each item a name of its own, or make a refusal `Failure::fatal`"
            ),
            false => {
                format!("{again} a failure of `{0:.60}`, {NEW_KEY}; give `{0:.60}` `retries`", miss.name)
            }
        };
        // Another step may belong to a handler, which must not be stopped.
        if self.options.is_strict && is_own && !miss.is_final {
            return self.end_with(Failure::new(format!("{text}: {}", miss.failure.reason))).await;
        }
        self.change(|state| state.warning = Some(text));
    }
}
