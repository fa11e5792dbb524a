//! Index of the names in use: finds the names that overlap with a given one.
//!
//! Names are sorted by their literal prefix, the text up to the first wildcard; the prefix of a literal name is the name itself.
//! Two names can only overlap if the prefix of one begins with the prefix of the other.
//! So the search for a literal name looks up the prefixes that the name begins with: usually one look-up.
//! The search for a pattern also looks up the prefixes that begin with its own.

use super::names;
use super::*;
use std::ops::Bound;

impl Locks {
    /// The number of a name. Adds the name if it is not in use.
    pub(super) fn intern(&mut self, text: &str) -> Serial {
        if let Some(name) = self.name(text) {
            return name;
        }
        let name = Serial(self.tables.name_numbers.get() + 1);
        self.tables.name_numbers.set(name.0);
        self.tables.names.put(name, NameRow { text: text.into() });
        let prefix = names::prefix(text);
        let prefix = match self.tables.prefixes.get(prefix) {
            Some(prefix) => *prefix,
            None => {
                self.tables.prefixes.put(prefix.into(), name);
                name
            }
        };
        self.tables.of_prefix.put((prefix, name));
        name
    }

    fn name(&self, text: &str) -> Option<Serial> {
        let prefix = *self.tables.prefixes.get(names::prefix(text))?;
        self.names_under(prefix).find(|name| self.text(*name) == text)
    }

    /// Removes those of these names that are neither locked nor waited for.
    pub(super) fn forget_unused(&mut self, names: &[Serial]) {
        for &name in names {
            let Some(row) = self.tables.names.get(name).filter(|_| !self.in_use(name)) else { continue };
            let text = names::prefix(&row.text);
            if let Some(&prefix) = self.tables.prefixes.get(text) {
                self.tables.of_prefix.del((prefix, name));
                if self.names_under(prefix).next().is_none() {
                    self.tables.prefixes.del(text);
                }
            }
            self.tables.names.del(name);
        }
    }

    pub(super) fn in_use(&self, name: Serial) -> bool {
        self.holders(name, Mode::Exclusive).next().is_some()
            || self.holders(name, Mode::Shared).next().is_some()
            || [Mode::Exclusive, Mode::Shared]
                .into_iter()
                .any(|mode| self.waiters_for(name, mode, Index(u64::MAX)).next().is_some())
    }

    pub(super) fn names_under(&self, prefix: Serial) -> impl Iterator<Item = Serial> + '_ {
        self.tables.of_prefix.under(prefix).map(|(_, name)| name)
    }

    /// The text of a name.
    pub(super) fn text(&self, name: Serial) -> &str {
        self.tables.names.get(name).map_or("", |row| &row.text)
    }

    pub(super) fn texts<'s>(&'s self, names: &'s [Serial]) -> impl Iterator<Item = &'s str> + Clone {
        names.iter().map(|name| self.text(*name))
    }

    /// The locks on a name in this mode.
    pub(super) fn holders(&self, name: Serial, mode: Mode) -> impl Iterator<Item = HeldAt> + '_ {
        let first = HeldAt::new(name, mode, Owner::first(Serial(0)), Serial(0));
        let last = HeldAt::new(name, mode, Owner::last(Serial(u64::MAX)), Serial(u64::MAX));
        self.tables.held.range(first..=last)
    }

    /// The waiting requests for a name in this mode with a ticket below `before`, in order.
    pub(super) fn waiters_for(
        &self,
        name: Serial,
        mode: Mode,
        before: Index,
    ) -> impl DoubleEndedIterator<Item = Index> + '_ {
        let (first, end) = (WantedAt::new(name, mode, Index(0)), WantedAt::new(name, mode, before));
        self.tables.wanted.range(first..end).map(|at| at.ticket)
    }

    /// All names in use that overlap with `text`.
    pub(super) fn overlapping(&self, text: &str) -> Vec<Serial> {
        let mut found = Vec::new();
        self.near(text, &mut |name| found.extend(names::overlap(self.text(name), text).then_some(name)));
        found
    }

    /// The [effort](crate::effort) of finding the names that overlap with `text`.
    pub(super) fn effort_of(&self, text: &str) -> u64 {
        let mut effort = 0;
        self.near(text, &mut |name| effort += names::effort(self.text(name), text));
        effort
    }

    /// Visits the names in use whose prefix lets them overlap with `text`.
    fn near(&self, text: &str, visit: &mut dyn FnMut(Serial)) {
        let own = names::prefix(text);
        let mut collect = |prefix: Serial| self.names_under(prefix).for_each(&mut *visit);
        // Backwards through the prefixes that `own` begins with. One that does not match tells how far to skip.
        let mut below = Bound::Included(own);
        while let Some((prefix, number)) =
            self.tables.prefixes.range::<str>((Bound::Unbounded, below)).next_back()
        {
            if own.starts_with(&**prefix) {
                collect(*number);
                below = Bound::Excluded(prefix);
            } else {
                below = Bound::Included(names::common_prefix(own, prefix));
            }
        }
        if !names::literal(text) {
            let longer = self.tables.prefixes.range::<str>((Bound::Excluded(own), Bound::Unbounded));
            longer.take_while(|(prefix, _)| prefix.starts_with(own)).for_each(|(_, number)| collect(*number));
        }
    }
}
