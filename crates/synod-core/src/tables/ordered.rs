//! A table of ordered keys without rows: ready sets, queues of waiters, indexes.

use super::{Journalled, Key};
use crate::codec::{Malformed, Reader, Wire};
use std::collections::BTreeSet;
use std::ops::{Bound, RangeBounds};

/// An ordered set.
#[derive(Debug)]
pub struct Ordered<K: Key> {
    keys: BTreeSet<K::Packed>,
    undo: Vec<(K::Packed, bool)>,
}

impl<K: Key> Default for Ordered<K> {
    fn default() -> Self {
        Ordered { keys: BTreeSet::new(), undo: Vec::new() }
    }
}

impl<K: Key> Ordered<K> {
    /// The number of keys.
    pub fn len(&self) -> usize {
        self.keys.len()
    }

    /// Whether the set is empty.
    pub fn is_empty(&self) -> bool {
        self.keys.is_empty()
    }

    /// Whether the set contains `key`.
    pub fn has(&self, key: K) -> bool {
        self.keys.contains(&key.pack())
    }

    /// Adds `key`, and returns whether it was new.
    pub fn put(&mut self, key: K) -> bool {
        let key = key.pack();
        let new = self.keys.insert(key);
        if new {
            self.undo.push((key, false));
        }
        new
    }

    /// Removes `key`, and returns whether it was in the set.
    pub fn del(&mut self, key: K) -> bool {
        let key = key.pack();
        let there = self.keys.remove(&key);
        if there {
            self.undo.push((key, true));
        }
        there
    }

    /// Keys within `range`, in order.
    #[inline]
    pub fn range(&self, range: impl RangeBounds<K>) -> impl DoubleEndedIterator<Item = K> + '_ {
        let bound = |bound: Bound<&K>| bound.map(|key| key.pack());
        self.keys.range((bound(range.start_bound()), bound(range.end_bound()))).copied().map(K::unpack)
    }

    /// The first key at or after `from`, if it is not after `to`. Faster than a range: one search instead of two.
    pub fn first(&self, from: K, to: K) -> Option<K> {
        let to = to.pack();
        self.keys.range(from.pack()..).next().copied().filter(|key| *key <= to).map(K::unpack)
    }

    /// Every key, in order.
    pub fn iter(&self) -> impl DoubleEndedIterator<Item = K> + '_ {
        self.keys.iter().copied().map(K::unpack)
    }
}

impl<K: Key + for<'a> Wire<'a>> Journalled for Ordered<K> {
    #[inline]
    fn mark(&self) -> usize {
        self.undo.len()
    }
    fn undo_to(&mut self, mark: usize) {
        while self.undo.len() > mark {
            let Some((key, was)) = self.undo.pop() else { return };
            if was {
                self.keys.insert(key)
            } else {
                self.keys.remove(&key)
            };
        }
    }
    #[inline]
    fn commit(&mut self) {
        self.undo.clear();
    }
    fn save(&self, state: &mut Vec<u8>, _: &mut Vec<u8>) {
        (self.len() as u64).put(state);
        for key in self.iter() {
            key.put(state);
        }
    }
    fn weight(&self) -> u64 {
        (self.keys.len() * size_of::<K::Packed>() * 4 / 3) as u64
    }
    fn load(&mut self, state: &mut Reader<'_>, _: &mut Reader<'_>) -> Result<(), Malformed> {
        self.keys = (0..state.count()?).map(|_| K::get(state).map(K::pack)).collect::<Result<_, _>>()?;
        Ok(())
    }
}
