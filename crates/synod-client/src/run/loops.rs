//! Notices a function that retries by calling a step again, which gives that step a new idempotency key.
//!
//! After a cancel it would go on with the order, as if that were a compensation. After a lost answer it would pay twice.
//! A closure does not show its arguments, so the next item of a batch looks the same. Both are right
//! if the attempt ends with the failure: the next one repeats the failed step under its own key.
//!
//! The rest of a batch would count as a compensation too, so it gets the cancel of its first item.

use super::machine::Call;
use super::{Failure, Run, State};
use crate::doubts;
use crate::verbs::queue::{Step, StepsStep};
use serde_json::Value;
use std::collections::{HashMap, HashSet};
use std::panic::Location;
use synod_values::steps::{item, series};

const NEW_KEY: &str = "with a new idempotency key";
const NAMES: &str = "if it is a new call, give it a name of its own";

/// The place in the source that has called a step.
pub type Site = &'static Location<'static>;

/// How a step has ended without a clear answer.
#[derive(Clone, Debug)]
pub enum Missed {
    /// A failure in doubt, or the cancel.
    Failure(Failure),
    /// Any other failure that is no refusal. An earlier step, or one inside of it, may have paid.
    Other(Failure),
    /// A result that reports such a failure.
    Result,
    /// `false`, which is also the answer of a step that polls.
    False,
    /// The function has dropped it.
    Race,
}

#[derive(Clone, Debug)]
pub struct Miss {
    name: String,
    place: u64,
    how: Missed,
}

impl Miss {
    fn is_cancel(&self) -> bool {
        matches!(&self.how, Missed::Failure(failure) if failure.is_cancel())
    }
}

/// What a step may repeat: the reason, and the recorded failure if there is one.
#[derive(Clone, Debug)]
pub struct Repeat(String, Option<Failure>);

/// A step or a spawn that may belong to a batch.
#[derive(Clone, Debug)]
struct Item {
    site: Site,
    name: String,
    seen: u64,
}

impl Item {
    fn of(call: &Call) -> Option<Item> {
        let site = call.site.filter(|_| call.key.name.contains(char::is_numeric))?;
        Some(Item { site, name: call.key.name.clone(), seen: call.seen })
    }

    fn batch(&self) -> (Site, String) {
        (self.site, series(&self.name))
    }
}

/// Those of one scope.
#[derive(Debug, Default)]
pub struct Misses {
    by_name: HashMap<String, Miss>,
    /// For each name, the site and the place of its newest call, unless that was refused.
    calls: HashMap<String, (Site, u64)>,
    /// The series of the calls up to the first one that may need a compensation: it has used its key, or has not ended well.
    pub first_series: Option<HashSet<String>>,
    /// Whether a step has used its key.
    pub has_keyed_step: bool,
    /// The names of the steps that return amounts or ids.
    counting: HashSet<String>,
    /// For each site and series of names, the first call that has met the cancel.
    cancelled_items: HashMap<(Site, String), Item>,
    /// The call that has begun the newest item before the cancel.
    opener: Option<Item>,
    /// Whether items have further steps after such a call. One that stands alone may be a cleanup.
    has_followers: bool,
    /// The words with digits in the name of the newest such call.
    numbers: String,
    /// The calls that have spawned the children that are not gathered yet.
    spawns: HashMap<u64, Item>,
    /// Whether a compensation has ended well.
    pub has_undone: bool,
    /// The number of the newest failure of a step with `retries`.
    pub final_failure: Option<u64>,
}

impl Misses {
    /// A step that was refused has nothing to repeat, whatever fails after it.
    pub fn note_refusal(&mut self, name: &str) {
        self.calls.remove(name);
    }

    /// A step is none if its like came before anything to undo, although it has a name such as `refund 7`.
    fn is_compensation(&self, Call { key, must_end, .. }: &Call) -> bool {
        let is_first = || self.first_series.as_ref().is_none_or(|it| it.contains(&series(&key.name)));
        doubts::is_undo(&key.name) && (*must_end || !is_first())
    }

    fn note_opener(&mut self, own: Item, is_alone: bool) {
        let is_other = self.opener.as_ref().is_none_or(|it| series(&it.name) != series(&own.name));
        let numbers = item(&own.name);
        if numbers != self.numbers && is_alone {
            (self.opener, self.has_followers) = (Some(own), self.has_followers && !is_other);
        } else {
            self.has_followers |= self.opener.is_some() && is_other;
        }
        self.numbers = numbers;
    }

    fn note_cancelled(&mut self, item: Item) {
        self.cancelled_items.entry(item.batch()).or_insert(item);
    }

    pub fn note_spawn(&mut self, child: u64, call: &Call) {
        self.spawns.extend(Item::of(call).map(|item| (child, item)));
    }

    pub fn note_gathered(&mut self, children: &[u64], is_cancelled: bool) {
        for child in children {
            if let Some(item) = self.spawns.remove(child).filter(|_| is_cancelled) {
                self.note_cancelled(item);
            }
        }
    }

    /// The one that a step repeats, or whose round it begins again.
    pub fn take(&mut self, call: &Call, site: Site) -> Option<Miss> {
        let previous = self.calls.insert(call.key.name.clone(), (site, call.place));
        self.by_name.remove(&call.key.name).or_else(|| {
            let (_, place) = previous.filter(|(other, _)| *other == site)?;
            let later = self.by_name.values().filter(|it| it.place > place && !it.is_cancel());
            later
                .filter(|it| !matches!(it.how, Missed::Race | Missed::False))
                .max_by_key(|it| it.place)
                .cloned()
        })
    }
}

/// Notes a step that is dropped before its outcome.
pub struct Unfinished<'a>(pub &'a Run, pub Option<&'a Call>);

impl Drop for Unfinished<'_> {
    fn drop(&mut self) {
        self.1.into_iter().for_each(|call| self.0.note_miss(call, Missed::Race));
    }
}

impl Run {
    pub(super) fn note_miss(&self, call @ Call { key, place, .. }: &Call, how: Missed) {
        if !key.name.starts_with('(') {
            let miss = Miss { name: key.name.clone(), place: *place, how };
            if miss.is_cancel() {
                self.note_item(call);
            }
            self.with(|state| state.replay.misses(&key.inside).by_name.insert(key.name.clone(), miss));
        }
    }

    /// Takes a step or a spawn that has met the cancel.
    pub(super) fn note_item(&self, call: &Call) {
        if let Some(item) = Item::of(call) {
            self.with(|state| state.replay.misses(&call.key.inside).note_cancelled(item));
        }
    }

    pub(super) fn note_result(&self, call: &Call, result: &Value) {
        let name = &call.key.name;
        let is_counting = self.with(|state| {
            let misses = state.replay.misses(&call.key.inside);
            if !doubts::is_undo(name) || misses.is_compensation(call) {
                misses.by_name.retain(|missed, miss| miss.is_cancel() || !doubts::settles(name, missed));
                misses.has_undone |= doubts::is_undo(name);
            }
            if doubts::shows_refusal(result) && !misses.counting.contains(name) {
                misses.note_refusal(name);
            }
            misses.counting.extend(doubts::is_amount(result).then(|| name.clone()));
            misses.counting.contains(name)
        });
        if !is_counting && doubts::shows_doubt(result) {
            self.note_miss(call, if result.is_boolean() { Missed::False } else { Missed::Result });
        }
    }

    /// Gives the cancel to the rest of a batch too, which is no compensation.
    pub(super) fn check_item(&self, call: &mut Call) {
        let Some(own) = Item::of(call) else { return };
        self.with(|State { replay, warning, .. }| {
            let has_cancel = replay.cancel.as_ref().is_some_and(|(order, _)| call.seen >= *order);
            let (is_alone, has_begun) = (replay.is_idle(&call.key.inside), replay.has_begun(&call.key));
            let misses = replay.misses(&call.key.inside);
            if !has_cancel {
                return misses.note_opener(own, is_alone);
            }
            let is_same = |it: &&Item| it.batch() == own.batch() && it.name != own.name && !has_begun && !call.must_end;
            let first = misses.cancelled_items.get(&own.batch()).filter(is_same).or_else(|| {
                let opener = misses.opener.as_ref().filter(|it| is_same(it) && call.key.occurrence == 1)?;
                *warning = Some(format!(
                    "a loop has come to a step like `{:.60}` after the cancel; let that pass, and make a compensation `shielded`",
                    opener.name
                ));
                misses.has_followers.then_some(opener)
            });
            if let Some(first) = first {
                (call.seen, call.is_shielded) = (first.seen, false);
            }
        });
    }

    /// Looks at a step without a record, before it is opened. Returns what it repeats if it reads its key.
    pub(super) async fn check_loop(&self, call: &Call) -> Option<Repeat> {
        let miss = call.miss.as_ref()?;
        let (is_own, again) =
            (miss.name == call.key.name, format!("`{:.60}` is called again after", call.key.name));
        // A record of a failed try comes from a step that has been let through.
        if self.with(|state| state.replay.records.contains_key(&call.key))
            || call.must_end && (!is_own || miss.is_cancel())
        {
            return None;
        }
        if miss.is_cancel() {
            let advice = "let a loop pass that failure on, and make a compensation `shielded`";
            let text = format!("{again} its cancel, and counts as a compensation; {advice}");
            self.change(|state| state.warning = Some(text));
            return None;
        }
        let name = format!("`{:.60}`", miss.name);
        let (what, advice, failure) = match &miss.how {
            Missed::Failure(failure) | Missed::Other(failure) => (
                "has failed",
                "retry it only with `retries`, and make a refusal `Failure::fatal`",
                Some(failure.clone()),
            ),
            Missed::Result | Missed::False => {
                ("has returned an error", "let it fail instead, and give it `retries`", None)
            }
            Missed::Race => ("has lost a race", "give it a `timeout` and `retries` instead", None),
        };
        let repeat = Repeat(format!("{again} {name} {what}, {NEW_KEY}; {advice}; {NAMES}"), failure);
        if is_own && matches!(miss.how, Missed::Failure(_)) {
            self.stop(repeat).await;
            return None;
        }
        Some(repeat)
    }

    /// Without `strict`, the node would take a compensation that fails for one without effect, and repeat the failure before it.
    pub(super) async fn note_failed_undo(&self, Call { key, seen, must_end, .. }: &Call) {
        let failure = self.with(|state| state.replay.misses(&key.inside).final_failure);
        if failure.is_some() && !self.options.is_strict && (*must_end || doubts::is_undo(&key.name)) {
            let (task, fence, inside) = (self.task.task, self.task.fence, key.inside.clone());
            let name = doubts::UNDOING.into();
            let step = Step {
                task,
                fence,
                name,
                inside,
                occurrence: failure,
                seen: Some(*seen),
                ..Default::default()
            };
            // The record of the failure gets the same error.
            let _ = self.space.send(&step).await;
        }
    }

    /// Warns of a failure in doubt that the function has passed over, for example with a fallback.
    pub(super) fn note_lost_answer(&self) {
        self.with(|state| {
            let is_open = |it: &&StepsStep| it.order.is_some_and(|order| state.doubtful.contains(&order));
            let mut records: Vec<_> = state.replay.records.values().filter(is_open).collect();
            records.sort_by_key(|it| it.order);
            let names: Vec<&str> = records.iter().map(|it| &*it.name).collect();
            state.warning = state.warning.take().or(doubts::lost_answers(&names));
        });
    }

    /// Stops a restart that would give a step in doubt a new key.
    pub(super) async fn check_restart(&self, body: Option<&Value>) {
        if body.is_some_and(|body| doubts::is_new_round(self.task.body(), body)) {
            return self.note_lost_answer();
        }
        let is_open = |it: &&Miss| matches!(it.how, Missed::Failure(_)) && !it.is_cancel();
        if let Some(miss) =
            self.with(|state| state.replay.misses(&None).by_name.values().find(is_open).cloned())
        {
            let text = format!(
                "a restart would repeat `{:.60}` after its failure, {NEW_KEY}; give it `retries`; if the next round is a new one, give it another body",
                miss.name
            );
            self.stop(Repeat(text, None)).await;
        }
    }

    /// Ends a strict attempt, with the failure if there is one. Any other gets a warning.
    pub(super) async fn stop(&self, Repeat(text, failure): Repeat) {
        match failure {
            _ if !self.options.is_strict => self.change(|state| state.warning = Some(text)),
            Some(failure) => self.end_with(Failure::new(format!("{text}: {}", failure.reason))).await,
            None => self.abort(text).await,
        }
    }
}
