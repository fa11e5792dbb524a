//! The event lists of categories: the place of each event in the log, with numbers that are never reused.
//!
//! ```text
//!      new               old                 tail
//!   ┌─────────┐       ┌─────────┐       ┌───────────────┐
//!   │ all used│ ◀──── │ gaps    │ ◀──── │ gaps          │ ◀── append
//!   └─────────┘ moved └─────────┘       └───────────────┘
//! ```
//!
//! A list can only be trimmed at its front. Therefore the place of a removed event stays in the category's list while an older event is kept.
//! If the list has more unused places than kept events, each command copies a small part of its front to a new list, without the unused places.
//! When everything is copied, the new list becomes the old one, and the next round can begin.
//! Readers go through the three lists one after the other.
//! Each item contains its number in the field for the time.

use super::*;
use crate::ids::Millis;
use crate::rules::Rules;
use std::ops::Range;

/// Unused places that are allowed in addition to one for each kept event.
const UNUSED_MAX: u64 = 64;

/// Maximum number of places that one command cleans up.
const CLEAN_UP_MAX: usize = 2_000;

/// Keys reserved for the lists of a category.
const LISTS: u64 = 4;

impl Journals {
    /// The keys of a category's lists, in order: new, old, tail.
    fn lists(&self, category: Serial) -> [Serial; 3] {
        let turned = self.tables.counts.get(category).is_some_and(|counts| counts.turned) as u64;
        [1 + turned, 2 - turned, 0].map(|nth| Serial(category.0 * LISTS + nth))
    }

    /// Adds an event to its category under the next number.
    pub(super) fn place(&mut self, category: Serial, journal: Serial, item: Item) {
        let number = self.tables.counts.get(category).map_or(0, |counts| counts.kept + counts.removed);
        self.count(category, |counts| counts.kept += 1);
        let [_, _, tail] = self.lists(category);
        self.tables.placed.push(tail, Item { tag: journal.0, time: Millis(number), ..item });
    }

    /// The newest event in a category's lists.
    pub(super) fn newest_placed(&self, category: Serial) -> Option<Item> {
        self.lists(category).into_iter().rev().find_map(|list| self.tables.placed.last(list))
    }

    /// The events of a category from a place in the log on, with their numbers.
    pub(super) fn placed(
        &self,
        category: Serial,
        (index, ordinal): (Index, u32),
    ) -> impl Iterator<Item = (u64, Item)> + '_ {
        let placed = &self.tables.placed;
        let lists = self.lists(category).into_iter();
        let items = lists.flat_map(move |list| placed.iter(list, placed.at(list, index, ordinal)));
        items.map(|(_, item)| (item.time.0, item))
    }

    /// The number of places in a category's lists.
    pub(super) fn places(&self, category: Serial) -> u64 {
        let len = |range: Range<u64>| range.end - range.start;
        self.lists(category).into_iter().map(|list| len(self.tables.placed.range(list))).sum()
    }

    /// Removes unused places: at the front, and elsewhere if there are too many. The copying is proportional to `moved`, the number of appended or removed events.
    pub(super) fn clean_up(&mut self, category: Serial, moved: usize, rules: Rules) {
        let kept = self.tables.counts.get(category).map_or(0, |counts| counts.kept);
        if self.places(category) == kept {
            return;
        }
        if kept == 0 {
            return self.forget_places(category);
        }
        let most = moved.saturating_mul(2).saturating_add(16).min(CLEAN_UP_MAX);
        // An unused place at the front keeps the log from being trimmed.
        let looked = self.trim_front(category, if rules.frees_places() { CLEAN_UP_MAX } else { most });
        if self.places(category) > kept.saturating_mul(2).saturating_add(UNUSED_MAX) {
            self.move_front(category, most.saturating_sub(looked));
        }
    }

    pub(super) fn forget_places(&mut self, category: Serial) {
        for list in self.lists(category) {
            self.tables.placed.del(list);
        }
    }

    /// Removes unused places before the first kept event and returns how many.
    fn trim_front(&mut self, category: Serial, most: usize) -> usize {
        let mut looked = 0;
        for list in self.lists(category) {
            let range = self.tables.placed.range(list);
            let items = self.tables.placed.iter(list, range.start).take(most - looked);
            let unused = items.take_while(|(_, item)| self.revision_of(item).is_none()).count();
            self.tables.placed.trim(list, range.start + unused as u64);
            looked += unused;
            if looked == most || range.start + (unused as u64) < range.end {
                break;
            }
        }
        looked
    }

    /// Copies the front of the older lists to the new list, without unused places.
    fn move_front(&mut self, category: Serial, mut most: usize) {
        let [new, old, tail] = self.lists(category);
        let empty = |list| self.tables.placed.range(list).is_empty();
        if empty(old) && empty(tail) && !empty(new) {
            self.count(category, |counts| counts.turned = !counts.turned);
            return self.move_front(category, most);
        }
        for list in [old, tail] {
            let from = self.tables.placed.range(list).start;
            let items: Vec<Item> =
                self.tables.placed.iter(list, from).take(most).map(|(_, item)| item).collect();
            for item in
                items.iter().filter(|item| self.revision_of(item).is_some()).copied().collect::<Vec<_>>()
            {
                self.tables.placed.push(new, item);
            }
            self.tables.placed.trim(list, from + items.len() as u64);
            most -= items.len();
        }
    }
}
