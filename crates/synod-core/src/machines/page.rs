//! Pages of lists: collects rows until a page is full, and finds where the next page starts.
//!
//! A reply is built in memory and delays other requests. A page therefore ends after a number of rows or bytes and, if a filter may skip many rows, after a number of visited rows.

use crate::ids::Serial;
use crate::machine::{Room, Scan, View};
use crate::tables::Map;
use std::ops::Bound;

/// Default number of rows on a page.
const ROWS: u64 = 100;
/// Maximum number of rows on a page.
const ROWS_MAX: u64 = 1_000;

/// The limits of a page.
pub(crate) struct Pager<'v> {
    limit: usize,
    scan: Option<&'v Scan>,
    /// Bytes left. A reply that shows more than its list takes the rest from here first.
    pub room: Room,
}

/// A page, and the rows around its end.
pub(crate) struct Page<T, R> {
    /// The rows shown.
    pub rows: Vec<T>,
    /// The row after which the next page starts: the last one shown or, if visited rows are counted, the last one visited.
    pub last: Option<R>,
    /// The first row that did not fit; `None` at the end of the list.
    pub rest: Option<R>,
}

impl<'v> Pager<'v> {
    /// A page of at most `limit` rows.
    pub fn new(limit: Option<u64>) -> Pager<'v> {
        let limit = limit.unwrap_or(ROWS).clamp(1, ROWS_MAX) as usize;
        Pager { limit, scan: None, room: Room::default() }
    }

    /// Also limits the number of visited rows. Such a page ends as soon as it is full, without checking whether another row would be shown.
    pub fn scanning(self, scan: &'v Scan) -> Pager<'v> {
        Pager { scan: Some(scan), ..self }
    }

    /// Collects rows; `show` returns `None` for a row to skip.
    pub fn show<R: Copy, T>(
        self,
        rows: impl Iterator<Item = R>,
        mut show: impl FnMut(R) -> Option<T>,
    ) -> Page<T, R> {
        self.weigh(rows, |row| Some((0, show(row)?)))
    }

    /// The same, where `show` also returns the bytes of a row.
    pub fn weigh<R: Clone, T>(
        mut self,
        rows: impl Iterator<Item = R>,
        mut show: impl FnMut(R) -> Option<(u64, T)>,
    ) -> Page<T, R> {
        let mut page = Page { rows: Vec::new(), last: None, rest: None };
        for row in rows {
            let full = page.rows.len() == self.limit;
            let shown = match self.scan {
                Some(scan) if full || !scan.looks(1) => {
                    page.rest = Some(row);
                    break;
                }
                _ => show(row.clone()),
            };
            match shown {
                Some((bytes, _)) if full || !self.room.takes(bytes) => {
                    page.rest = Some(row);
                    break;
                }
                Some((_, shown)) => page.rows.push(shown),
                None if self.scan.is_none() => continue,
                None => {}
            }
            page.last = Some(row);
        }
        page
    }
}

impl<T, R: Copy> Page<T, R> {
    /// The cursor for the next page; `None` at the end of the list.
    pub fn next<C>(&self, cursor: impl FnOnce(R) -> C) -> Option<C> {
        self.rest.and(self.last).map(cursor)
    }
}

impl<T, V> Page<T, (&Box<str>, &V)> {
    /// The name after which the next page starts; `None` at the end of the list.
    pub fn next_name(&self) -> Option<Box<str>> {
        self.next(|(name, _)| name.clone())
    }
}

/// Rows of a machine whose names begin with `prefix`, after the name `after`. With the name of the machine, those that the caller may not read are left out.
pub(crate) fn named<'t, V: Clone>(
    view: &'t View<'_>,
    machine: Option<&'t str>,
    rows: &'t Map<Box<str>, V>,
    prefix: Option<&'t str>,
    after: Option<&'t str>,
) -> impl Iterator<Item = (&'t Box<str>, &'t V)> {
    let prefix = prefix.unwrap_or_default();
    let start = match after {
        Some(after) if after >= prefix => Bound::Excluded(after),
        _ => Bound::Included(prefix),
    };
    let rows = rows.range::<str>((start, Bound::Unbounded));
    let rows = rows.take_while(move |(name, _)| name.starts_with(prefix));
    rows.filter(move |(name, _)| machine.is_none_or(|machine| view.rights.reaches(machine, name)))
}

/// The first number after the last one of a page.
pub(crate) fn behind(after: Option<Serial>) -> Serial {
    Serial(after.map_or(0, |after| after.0.saturating_add(1)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_page_ends_at_rows_bytes_or_looks_and_says_where_the_next_goes_on() {
        let even = |n: u64| n.is_multiple_of(2).then_some(n);
        let ends = |page: Page<u64, u64>| (page.rows.clone(), page.next(|n| n), page.rest);
        assert_eq!(ends(Pager::new(Some(2)).show(1..=4, even)), (vec![2, 4], None, None));
        assert_eq!(ends(Pager::new(Some(2)).show(1..=6, even)), (vec![2, 4], Some(4), Some(6)));
        let heavy = |n| Some((crate::machine::ANSWER_BYTES, n));
        assert_eq!(ends(Pager::new(None).weigh(1..=3, heavy)), (vec![1], Some(1), Some(2)));
        let (short, whole) = (Scan::of(3), Scan::whole());
        assert_eq!(ends(Pager::new(None).scanning(&short).show(1..=9, even)), (vec![2], Some(3), Some(4)));
        assert_eq!(ends(Pager::new(Some(1)).scanning(&whole).show(1..=3, even)), (vec![2], Some(2), Some(3)));
        assert!(short.cut() && !whole.cut());
    }
}
