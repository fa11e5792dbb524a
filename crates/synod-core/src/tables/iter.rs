//! The iterators of the tables.
//!
//! They implement only `next` and `next_back`.
//! Standard adapters would be instantiated for each closure, which slows the build.

use super::Key;
use super::slab::Slab;
use std::marker::PhantomData;

/// The rows of a slab, in the order of an iterator over keys and slots.
pub(super) struct Rows<'t, I, V>(pub I, pub &'t Slab<V>);

impl<'t, K, V, I: Iterator<Item = (K, &'t u32)>> Iterator for Rows<'t, I, V> {
    type Item = (K, &'t V);
    fn next(&mut self) -> Option<Self::Item> {
        let (key, slot) = next(&mut self.0)?;
        Some((key, self.1.get(*slot)?))
    }
}

impl<'t, K, V, I: DoubleEndedIterator<Item = (K, &'t u32)>> DoubleEndedIterator for Rows<'t, I, V> {
    fn next_back(&mut self) -> Option<Self::Item> {
        let (key, slot) = self.0.next_back()?;
        Some((key, self.1.get(*slot)?))
    }
}

/// The keys of an iterator over packed keys.
pub(super) struct Keys<I, K>(pub I, pub PhantomData<K>);

impl<'t, K: Key<Packed: 't>, I: Iterator<Item = &'t K::Packed>> Iterator for Keys<I, K> {
    type Item = K;
    fn next(&mut self) -> Option<K> {
        Some(K::unpack(*next(&mut self.0)?))
    }
}

impl<'t, K: Key<Packed: 't>, I: DoubleEndedIterator<Item = &'t K::Packed>> DoubleEndedIterator
    for Keys<I, K>
{
    fn next_back(&mut self) -> Option<K> {
        Some(K::unpack(*self.0.next_back()?))
    }
}

/// One step through a tree, compiled once for all tables with this type of tree.
fn next<I: Iterator>(tree: &mut I) -> Option<I::Item> {
    tree.next()
}
