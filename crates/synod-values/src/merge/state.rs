//! A copy in memory, whole or in part.

use super::{Change, Rule, Seen, Stamp, edit, read};
use crate::ids::NUMBER_MAX;
use crate::refusal::{Refusal, conflict, exhausted};
use std::collections::{BTreeMap, BTreeSet};

/// The name of an edit.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Dot {
    /// The actor: one copy, which counts its own edits.
    pub actor: Box<str>,
    /// The number of the edit of this actor, from 1.
    pub n: u64,
}

/// A live edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Entry {
    /// The key.
    pub key: Box<str>,
    /// The merge rule of the key.
    pub rule: Rule,
    /// The value as canonical JSON: under `count` and `sum` the actor's share so far, under `flag` always `true`.
    pub value: Box<str>,
    /// When it was written, for rules that need it.
    pub stamp: Option<Stamp>,
}

/// The dots that a copy has seen, and its live entries.
#[derive(Clone, Debug, Default)]
pub struct State {
    seen: Seen,
    entries: BTreeMap<Dot, Entry>,
    /// The entries of each key, and of each element of a set. Derived from `entries`.
    of_key: BTreeMap<Slot, BTreeSet<Dot>>,
}

/// A key and, under `set`, the element (empty under other rules).
type Slot = (Box<str>, Box<str>);

fn slot(key: &str, rule: Rule, value: &str) -> Slot {
    (key.into(), if rule == Rule::Set { value.into() } else { Box::default() })
}

impl PartialEq for State {
    fn eq(&self, other: &State) -> bool {
        (&self.seen, &self.entries) == (&other.seen, &other.entries)
    }
}
impl Eq for State {}

impl State {
    /// The dots that were seen.
    pub fn seen(&self) -> &Seen {
        &self.seen
    }

    /// All live entries, by dot.
    pub fn entries(&self) -> impl Iterator<Item = (&Dot, &Entry)> {
        self.entries.iter()
    }

    /// The number of live entries.
    pub fn len(&self) -> usize {
        self.entries.len()
    }

    /// Whether there are no live entries. Edits may have been seen nevertheless.
    pub fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The entry of this edit, if it is live.
    pub fn entry(&self, dot: &Dot) -> Option<&Entry> {
        self.entries.get(dot)
    }

    /// Marks the edits of `actor` from `from` to `to` as seen.
    pub fn see(&mut self, actor: &str, from: u64, to: u64) {
        self.seen.add(actor, from, to);
    }

    /// Adds an entry and marks it as seen.
    pub fn put(&mut self, dot: Dot, entry: Entry) {
        self.seen.add(&dot.actor, dot.n, dot.n);
        self.del(&dot);
        let slot = slot(&entry.key, entry.rule, &entry.value);
        self.of_key.entry(slot).or_default().insert(dot.clone());
        self.entries.insert(dot, entry);
    }

    fn del(&mut self, dot: &Dot) {
        let Some(entry) = self.entries.remove(dot) else { return };
        let slot = slot(&entry.key, entry.rule, &entry.value);
        if let Some(dots) = self.of_key.get_mut(&slot) {
            dots.remove(dot);
            if dots.is_empty() {
                self.of_key.remove(&slot);
            }
        }
    }

    /// Merges `other`, a whole copy or a part.
    ///
    /// Refused as a conflict, without any change, when both have different entries for one dot: two copies use the same actor, or one was restored from a backup and edited again.
    pub fn join(&mut self, other: &State) -> Result<(), Refusal> {
        let twice = |(dot, entry): &(&Dot, &Entry)| self.entries.get(dot).is_some_and(|own| own != *entry);
        if let Some((dot, _)) = other.entries.iter().find(twice) {
            return Err(two_minds(&dot.actor, dot.n));
        }
        let mut gone = Vec::new();
        for (actor, from, to) in other.seen.iter() {
            let (first, last) = (Dot { actor: actor.into(), n: from }, Dot { actor: actor.into(), n: to });
            let here = self.entries.range(first..=last).map(|(dot, _)| dot);
            gone.extend(here.filter(|dot| !other.entries.contains_key(dot)).cloned());
        }
        gone.iter().for_each(|dot| self.del(dot));
        for (dot, entry) in &other.entries {
            if !self.seen.has(&dot.actor, dot.n) {
                self.put(dot.clone(), entry.clone());
            }
        }
        self.seen.join(&other.seen);
        Ok(())
    }

    /// Carries out an edit of `actor`, and returns the delta: joined to the copy before the edit, it gives the copy after it.
    ///
    /// `stamp` is used if the rule needs one; it must be later than [`State::clock`].
    pub fn edit(
        &mut self,
        actor: &str,
        key: &str,
        rule: Rule,
        change: Change<'_>,
        stamp: Stamp,
    ) -> Result<State, Refusal> {
        let shown = |dot: &Dot| {
            let entry = self.entries.get(dot)?;
            Some((dot.clone(), &*entry.value, *dot.actor == *actor))
        };
        let edited = match change {
            // Only entries of this element can be superseded.
            Change::Write(value) | Change::Drop(value) if rule == Rule::Set => {
                let dots = self.of_key.get(&slot(key, rule, value)).into_iter().flatten();
                edit(rule, change, &mut dots.filter_map(shown))?
            }
            Change::Write(_) if rule == Rule::Append => edit(rule, change, &mut std::iter::empty())?,
            _ => edit(rule, change, &mut self.dots_of(key).filter_map(shown))?,
        };
        let mut delta = State::default();
        edited.gone.iter().for_each(|dot| delta.see(&dot.actor, dot.n, dot.n));
        if let Some(value) = edited.add {
            let n = self.seen.last(actor) + 1;
            if n > NUMBER_MAX {
                return Err(exhausted(format!(
                    "`{actor}` has used up its edit numbers; edit as another actor"
                )));
            }
            let stamp = rule.is_stamped().then_some(stamp);
            delta.put(Dot { actor: actor.into(), n }, Entry { key: key.into(), rule, value, stamp });
        }
        self.join(&delta)?;
        Ok(delta)
    }

    /// Every key with a live entry, in order.
    pub fn keys(&self) -> impl Iterator<Item = &str> {
        let mut before = None;
        self.of_key.keys().map(|(key, _)| &**key).filter(move |key| before.replace(*key) != Some(*key))
    }

    fn dots_of(&self, key: &str) -> impl Iterator<Item = &Dot> {
        let from = (Box::from(key), Box::from(""));
        let slots = self.of_key.range(from..).take_while(move |((own, _), _)| **own == *key);
        slots.flat_map(|(_, dots)| dots)
    }

    /// The live entries of a key.
    pub fn entries_of(&self, key: &str) -> impl Iterator<Item = (&Dot, &Entry)> {
        self.dots_of(key).filter_map(|dot| Some((dot, self.entries.get(dot)?)))
    }

    /// The value of a key under `rule`, as canonical JSON.
    pub fn read(&self, key: &str, rule: Rule) -> String {
        let mut entries = self
            .entries_of(key)
            .map(|(dot, entry)| (&*entry.value, entry.stamp.unwrap_or_default(), &*dot.actor, dot.n));
        read(rule, &mut entries)
    }

    /// The latest stamp of any entry.
    pub fn clock(&self) -> Stamp {
        self.entries.values().filter_map(|entry| entry.stamp).max().unwrap_or_default()
    }

    /// Returns what a copy that has seen `since` is missing, as a part to join. Removals that this copy had already made then are not in it.
    pub fn since(&self, since: &Seen) -> State {
        let mut part = State { seen: self.seen.clone(), ..State::default() };
        for (dot, entry) in &self.entries {
            match since.has(&dot.actor, dot.n) {
                // It is still live here; marking it as seen without an entry would remove it there.
                true => part.seen.del(&dot.actor, dot.n, dot.n),
                false => part.put(dot.clone(), entry.clone()),
            }
        }
        part
    }

    /// The part of this copy that concerns the dots in `of`: which of them it has seen, and their entries.
    pub fn about(&self, of: &Seen) -> State {
        // Marking an unseen edit as seen would remove it elsewhere.
        let of = of.minus(&of.minus(&self.seen));
        let mut part = State { seen: of.clone(), ..State::default() };
        for (actor, from, to) in of.iter() {
            let (first, last) = (Dot { actor: actor.into(), n: from }, Dot { actor: actor.into(), n: to });
            let here: Vec<_> = self.entries.range(first..=last).collect();
            here.into_iter().for_each(|(dot, entry)| part.put(dot.clone(), entry.clone()));
        }
        part
    }
}

/// Refuses two different edits with the same dot.
pub fn two_minds(actor: &str, n: u64) -> Refusal {
    conflict(format!(
        "two different edits have the number {n} of `{actor}`: two copies use this actor, or one was restored from a backup and edited again; make a new copy with another place after the `@`, and repeat the edits there"
    ))
}
