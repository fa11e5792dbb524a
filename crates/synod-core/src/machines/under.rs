//! Ranges of keys with a common beginning, such as all leases of an agent.
//!
//! Many tables have tuples as keys, such as (agent, task). [`Ordered::under`] and [`Map::under`] return all rows under the first parts of a key.

use crate::ids::Serial;
use crate::owner::Owner;
use crate::tables::{Key, Map, Ordered, Word};

/// The beginning of a key `K`.
pub(crate) trait Beginning<K> {
    /// The lowest and the highest key with this beginning.
    fn ends(self) -> (K, K);
}
impl<A: Copy, B: Word> Beginning<(A, B)> for A {
    #[inline]
    fn ends(self) -> ((A, B), (A, B)) {
        ((self, B::of(0)), (self, B::of(u64::MAX)))
    }
}
impl<A: Copy, B: Word, C: Word> Beginning<(A, B, C)> for A {
    #[inline]
    fn ends(self) -> ((A, B, C), (A, B, C)) {
        ((self, B::of(0), C::of(0)), (self, B::of(u64::MAX), C::of(u64::MAX)))
    }
}
impl<A: Copy, B: Copy, C: Word> Beginning<(A, B, C)> for (A, B) {
    #[inline]
    fn ends(self) -> ((A, B, C), (A, B, C)) {
        ((self.0, self.1, C::of(0)), (self.0, self.1, C::of(u64::MAX)))
    }
}
impl<A: Copy, B: Copy, C: Copy, D: Word> Beginning<(A, B, C, D)> for (A, B, C) {
    #[inline]
    fn ends(self) -> ((A, B, C, D), (A, B, C, D)) {
        ((self.0, self.1, self.2, D::of(0)), (self.0, self.1, self.2, D::of(u64::MAX)))
    }
}

/// An agent, in all its sessions.
impl<B: Word> Beginning<(Owner, B)> for Serial {
    #[inline]
    fn ends(self) -> ((Owner, B), (Owner, B)) {
        ((Owner::first(self), B::of(0)), (Owner::last(self), B::of(u64::MAX)))
    }
}

impl<K: Key> Ordered<K> {
    /// Every key with this beginning, in order.
    #[inline]
    pub(crate) fn under(&self, beginning: impl Beginning<K>) -> impl DoubleEndedIterator<Item = K> + '_ {
        let (first, last) = beginning.ends();
        self.range(first..=last)
    }

    /// The first of them; faster than the first item of a range.
    #[inline]
    pub(crate) fn first_under(&self, beginning: impl Beginning<K>) -> Option<K> {
        let (first, last) = beginning.ends();
        self.first(first, last)
    }

    /// Removes every key with this beginning.
    pub(crate) fn del_under(&mut self, beginning: impl Beginning<K>) {
        for key in self.under(beginning).collect::<Vec<K>>() {
            self.del(key);
        }
    }
}

impl<K: Ord + Clone, V: Clone> Map<K, V> {
    /// Every row whose key has this beginning, in order.
    #[inline]
    pub(crate) fn under(&self, beginning: impl Beginning<K>) -> impl DoubleEndedIterator<Item = (&K, &V)> {
        let (first, last) = beginning.ends();
        self.range(first..=last)
    }

    /// Removes every row whose key has this beginning.
    pub(crate) fn del_under(&mut self, beginning: impl Beginning<K>) {
        for key in self.under(beginning).map(|(key, _)| key.clone()).collect::<Vec<K>>() {
            self.del(&key);
        }
    }
}
