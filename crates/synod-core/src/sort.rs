//! One stable sort for all types.
//!
//! The sorts of the standard library are large, and are compiled again for each type and closure, also by `collect` into a `BTreeMap` or `BTreeSet`.
//! This one sorts positions through a `dyn` comparison, and then moves the items. It allocates unless they are in order already.

use std::cmp::Ordering;

/// Sorts by a comparison; equal items keep their order.
pub(crate) fn by<T>(items: &mut [T], compare: impl Fn(&T, &T) -> Ordering) {
    let swaps = swaps(items.len(), &|a, b| compare(&items[a], &items[b]));
    for (at, other) in swaps.into_iter().enumerate() {
        items.swap(at, other);
    }
}

/// Sorts in rising order.
pub(crate) fn rising<T: Ord>(items: &mut [T]) {
    by(items, T::cmp);
}

/// The items in rising order, without duplicates.
pub(crate) fn distinct<T: Ord>(mut items: Vec<T>) -> Vec<T> {
    rising(&mut items);
    items.dedup();
    items
}

/// For each position from the first on, the position to swap it with; empty if the items are in order.
#[inline(never)]
fn swaps(len: usize, compare: &dyn Fn(usize, usize) -> Ordering) -> Vec<usize> {
    if (1..len).all(|at| compare(at - 1, at).is_le()) {
        return Vec::new();
    }
    let mut order: Vec<usize> = (0..len).collect();
    order.sort_by(|a, b| compare(*a, *b));
    for at in 0..len {
        // An item from an earlier position has been swapped away: follow it.
        while order[at] < at {
            order[at] = order[order[at]];
        }
    }
    order
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    proptest! {
        #[test]
        fn it_sorts_like_the_standard_library(mut items in proptest::collection::vec((0u8..20, any::<u8>()), 0..100)) {
            let mut expected = items.clone();
            expected.sort_by_key(|(key, _)| *key);
            super::by(&mut items, |a, b| a.0.cmp(&b.0));
            prop_assert_eq!(items, expected);
        }
    }
}
