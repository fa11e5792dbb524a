//! Types of events and snapshots: numbered within a category, and forgotten with its last journal.
//!
//! Each event stores its type as a 16-bit number. A number is not reused while the category has a journal.
//! An agent that creates too many types fills only its own category; deleting the category's journals frees the numbers.

use super::*;
use crate::list::distinct;
use crate::refusal::exhausted;

impl Journals {
    /// The number of a type in a category; none if no event of the category has this type.
    pub(super) fn type_number(&self, category: Serial, kind: &str) -> Option<u64> {
        self.tables.types.get(&(category, Box::<str>::from(kind))).copied()
    }

    /// The type with this number in a category.
    pub(super) fn type_name(&self, category: Serial, number: u64) -> Option<&str> {
        let from = (category, Box::<str>::from(""));
        let mut all = self.tables.types.range(from..).take_while(|((of, _), _)| *of == category);
        all.find(|(_, known)| **known == number).map(|((_, kind), _)| &**kind)
    }

    /// The number of a type. Adds the type if it is new; `check_types` must have checked the quotas.
    pub(super) fn add_type(&mut self, category: Serial, kind: &str) -> u64 {
        if let Some(number) = self.type_number(category, kind) {
            return number;
        }
        let number = self.tables.counts.get(category).map_or(0, |counts| counts.types) + 1;
        self.count(category, |counts| counts.types = number);
        self.tables.types.put((category, kind.into()), number);
        number
    }

    /// Refuses if there would be too many types, in this category or in the whole space.
    pub(super) fn check_types(
        &self,
        settings: &Settings,
        name: &str,
        mut kinds: Vec<&str>,
    ) -> Result<(), Refusal> {
        let Settings { journal_types_max, journal_category_types_max, .. } = *settings;
        let category = self.tables.category_names.get(name).copied();
        kinds.retain(|kind| category.is_none_or(|category| self.type_number(category, kind).is_none()));
        let kinds = distinct(kinds);
        let new = kinds.len() as u64;
        let known = category.and_then(|category| self.tables.counts.get(category));
        if new > 0 && known.map_or(0, |counts| counts.types) + new > journal_category_types_max {
            return Err(exhausted(format!(
                "category `{name}` can have {journal_category_types_max} types; put what varies from event to event into the data, or raise the limit with `synod space set journal_category_types_max`"
            )));
        }
        if new > 0 && self.tables.types.len() as u64 + new > journal_types_max {
            return Err(exhausted(format!(
                "the space has {journal_types_max} event types, the maximum; use an existing one, delete the journals of a category, or raise the limit with `synod space set journal_types_max`"
            )));
        }
        Ok(())
    }

    /// Removes all types of a category that has no journals any more.
    pub(super) fn forget_types(&mut self, category: Serial) {
        let from = (category, Box::<str>::from(""));
        let all = self.tables.types.range(from..).take_while(|((of, _), _)| *of == category);
        let all: Vec<(Serial, Box<str>)> = all.map(|(key, _)| key.clone()).collect();
        for key in &all {
            self.tables.types.del(key);
        }
        self.count(category, |counts| counts.types = 0);
    }
}
