//! A table of rows by an ordered key, such as a name or a pair.
//!
//! The tree holds slots of a [`Slab`] instead of rows, so that its nodes are small, and no row is moved when they split.

use super::Journalled;
use super::slab::Slab;
use crate::codec::{Malformed, Reader, Wire};
use std::borrow::Borrow;
use std::collections::BTreeMap;
use std::ops::RangeBounds;

/// Rows of one kind by an ordered key.
#[derive(Debug)]
pub struct Map<K, V> {
    slots: BTreeMap<K, u32>,
    rows: Slab<V>,
    /// The keys that changed, oldest first.
    undo: Vec<K>,
    /// Their previous rows, as in a [`Table`](super::Table).
    previous: Vec<Option<V>>,
}

impl<K, V> Default for Map<K, V> {
    fn default() -> Self {
        Map { slots: BTreeMap::new(), rows: Slab::default(), undo: Vec::new(), previous: Vec::new() }
    }
}

impl<K: Ord + Clone, V: Clone> Map<K, V> {
    /// The number of rows.
    pub fn len(&self) -> usize {
        self.slots.len()
    }

    /// Whether the table is empty.
    pub fn is_empty(&self) -> bool {
        self.slots.is_empty()
    }

    /// The row of `key`.
    pub fn get<Q: Ord + ?Sized>(&self, key: &Q) -> Option<&V>
    where
        K: Borrow<Q>,
    {
        self.rows.get(*self.slots.get(key)?)
    }

    /// The row of `key`, to be changed in place; its previous value is kept for undo.
    pub fn edit<Q: Ord + ?Sized>(&mut self, key: &Q) -> Option<&mut V>
    where
        K: Borrow<Q>,
    {
        let (own, slot) = self.slots.get_key_value(key)?;
        let row = self.rows.get_mut(*slot)?;
        self.previous.push(Some(row.clone()));
        self.undo.push(own.clone());
        Some(row)
    }

    /// Writes the row of `key`, whether it exists or not.
    pub fn put(&mut self, key: K, row: V) {
        let old = self.set(key.clone(), row);
        self.previous.push(old);
        self.undo.push(key);
    }

    /// Removes the row of `key`, and returns whether it existed.
    pub fn del<Q: Ord + ?Sized>(&mut self, key: &Q) -> bool
    where
        K: Borrow<Q>,
    {
        let Some((key, slot)) = self.slots.remove_entry(key) else { return false };
        self.previous.push(self.rows.take(slot));
        self.undo.push(key);
        true
    }

    /// Rows in key order within `range`.
    pub fn range<Q: Ord + ?Sized>(
        &self,
        range: impl RangeBounds<Q>,
    ) -> impl DoubleEndedIterator<Item = (&K, &V)>
    where
        K: Borrow<Q>,
    {
        self.slots.range(range).filter_map(|(key, slot)| Some((key, self.rows.get(*slot)?)))
    }

    /// Every row, in key order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        self.slots.iter().filter_map(|(key, slot)| Some((key, self.rows.get(*slot)?)))
    }

    fn set(&mut self, key: K, row: V) -> Option<V> {
        let slot = *self.slots.entry(key).or_insert(self.rows.vacant());
        self.rows.put(slot, row)
    }
}

impl<K: Ord + Clone + for<'a> Wire<'a>, V: Clone + for<'a> Wire<'a>> Journalled for Map<K, V> {
    #[inline]
    fn mark(&self) -> usize {
        self.undo.len()
    }
    fn undo_to(&mut self, mark: usize) {
        while self.undo.len() > mark {
            let Some(key) = self.undo.pop() else { return };
            match self.previous.pop().flatten() {
                Some(row) => drop(self.set(key, row)),
                None => {
                    if let Some((_, slot)) = self.slots.remove_entry(&key) {
                        self.rows.take(slot);
                    }
                }
            }
        }
    }
    #[inline]
    fn commit(&mut self) {
        if !self.undo.is_empty() {
            self.undo.clear();
            self.previous.clear();
        }
    }
    fn save(&self, state: &mut Vec<u8>, _: &mut Vec<u8>) {
        const { assert!(!K::NEEDS_MASK && !V::NEEDS_MASK) };
        (self.len() as u64).put(state);
        for (key, row) in self.iter() {
            key.put(state);
            row.put(state);
        }
    }
    fn weight(&self) -> u64 {
        (self.slots.len() * (size_of::<(K, u32)>() * 4 / 3 + size_of::<Option<V>>())) as u64
    }
    fn load(&mut self, state: &mut Reader<'_>, _: &mut Reader<'_>) -> Result<(), Malformed> {
        for _ in 0..state.count()? {
            self.set(K::get(state)?, V::get(state)?);
        }
        Ok(())
    }
}
