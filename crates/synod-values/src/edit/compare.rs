//! What differs between two texts: first by lines, then by words.
//!
//! Parts that occur once in both texts are matched first, then what lies between them (patience diff).
//! So the time grows with the length of the texts, also if they repeat the same lines endlessly.
//!
//! The result is part of what old logs mean: another result needs a new version of the [`rules`](crate::rules).

use super::{Edit, Step, length};

use std::collections::BTreeMap;

/// How often the parts between matches are searched for further ones.
const LEVELS: u32 = 8;

/// A part of a text that was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Change<'t> {
    /// Where it begins.
    pub from: u64,
    /// What stood there; empty for an insertion.
    pub old: &'t str,
    /// What replaces it.
    pub new: &'t str,
}

impl<'t> Change<'t> {
    /// What it replaces, for [`Passages`](super::Parts).
    pub fn part(&self) -> (u64, u64, &'t str, &'t str) {
        (self.from, self.from + length(self.old), self.old, self.new)
    }
}

/// The changes that turn `old` into `new`, in order. Each has whole words.
pub fn changes<'t>(old: &'t str, new: &'t str) -> Vec<Change<'t>> {
    let (mut at, mut changes) = (0, Vec::new());
    compare([old, new], |text| text.split_inclusive('\n').collect(), &mut |lines| {
        if lines[0] == lines[1] {
            at += length(lines[0]);
            return;
        }
        compare(lines, words, &mut |[old, new]| {
            if old != new {
                changes.push(Change { from: at, old, new });
            }
            at += length(old);
        });
    });
    changes
}

/// The edit that makes these changes. Where an insertion or a deletion is enough, the rest of the word stays.
pub fn edit(changes: &[Change<'_>]) -> Edit {
    let mut at = 0;
    let steps = changes.iter().flat_map(|change| {
        let before = Step::Retain(change.from - at);
        at = change.from + length(change.old);
        [before].into_iter().chain(steps(change.old, change.new))
    });
    steps.collect()
}

/// The edit that turns `old` into `new`.
pub fn diff(old: &str, new: &str) -> Edit {
    edit(&changes(old, new))
}

fn steps(old: &str, new: &str) -> Vec<Step> {
    let (short, long) = if old.len() < new.len() { (old, new) } else { (new, old) };
    // Whether the longer one only has something more within or around the shorter one.
    let begin = short.chars().zip(long.chars()).take_while(|(a, b)| a == b).map(|(a, _)| a.len_utf8()).sum();
    match long[begin..].strip_suffix(&short[begin..]) {
        Some(more) => {
            let before = Step::Retain(length(&short[..begin]));
            let step = match old.len() < new.len() {
                true => Step::Insert(more.into()),
                false => Step::Delete(length(more)),
            };
            vec![before, step, Step::Retain(length(&short[begin..]))]
        }
        None => vec![Step::Insert(new.into()), Step::Delete(length(old))],
    }
}

/// Splits after each character that is not part of a word. Scripts without spaces are split after each character.
fn words(text: &str) -> Vec<&str> {
    // Not `char::is_alphanumeric`, which changes with the version of Unicode.
    text.split_inclusive(|c| !is_in_word(c)).collect()
}

/// Whether a word can go on after this character.
pub(super) fn is_in_word(c: char) -> bool {
    if c.is_ascii() { c.is_ascii_alphanumeric() } else { c < '\u{2e80}' }
}

/// Splits two texts into parts, and calls `each` with what is equal in both and with what differs, in order.
fn compare<'t>(texts: [&'t str; 2], split: fn(&'t str) -> Vec<&'t str>, each: &mut dyn FnMut([&'t str; 2])) {
    let [old, new] = texts.map(split);
    let mut pairs = Vec::new();
    matches(&old, &new, (0, 0), LEVELS, &mut pairs);
    let (mut at, mut rest) = ((0, 0), texts);
    let mut pass = |old: &[&str], new: &[&str]| {
        let size = |parts: &[&str]| parts.iter().map(|part| part.len()).sum::<usize>();
        let [(old, old_rest), (new, new_rest)] = [rest[0].split_at(size(old)), rest[1].split_at(size(new))];
        rest = [old_rest, new_rest];
        if !(old.is_empty() && new.is_empty()) {
            each([old, new]);
        }
    };
    for (a, b) in pairs {
        if (a, b) != at {
            pass(&old[at.0..a], &new[at.1..b]);
        }
        pass(&old[a..=a], &new[b..=b]);
        at = (a + 1, b + 1);
    }
    pass(&old[at.0..], &new[at.1..]);
}

/// Adds pairs of equal parts, which rise in both texts. `at` is where the slices begin.
fn matches(old: &[&str], new: &[&str], at: (usize, usize), levels: u32, pairs: &mut Vec<(usize, usize)>) {
    let begin = old.iter().zip(new).take_while(|(a, b)| a == b).count();
    let (old_rest, new_rest) = (&old[begin..], &new[begin..]);
    let end = old_rest.iter().rev().zip(new_rest.iter().rev()).take_while(|(a, b)| a == b).count();
    let (old, new) = (&old_rest[..old_rest.len() - end], &new_rest[..new_rest.len() - end]);
    let (a, b) = (at.0 + begin, at.1 + begin);
    pairs.extend((0..begin).map(|n| (at.0 + n, at.1 + n)));
    let anchors = if levels > 0 { anchors(old, new) } else { Vec::new() };
    if let Some(&(last_a, last_b)) = anchors.last() {
        let mut from = (0, 0);
        for (x, y) in anchors {
            matches(&old[from.0..x], &new[from.1..y], (a + from.0, b + from.1), levels - 1, pairs);
            pairs.push((a + x, b + y));
            from = (x + 1, y + 1);
        }
        let (x, y) = (last_a + 1, last_b + 1);
        matches(&old[x..], &new[y..], (a + x, b + y), levels - 1, pairs);
    }
    pairs.extend((0..end).map(|n| (a + old.len() + n, b + new.len() + n)));
}

/// The longest rising list of pairs among the parts that occur once in both texts.
fn anchors(old: &[&str], new: &[&str]) -> Vec<(usize, usize)> {
    // How often each part occurs, and where it did last.
    let mut seen: BTreeMap<&str, [(u32, usize); 2]> = BTreeMap::new();
    for (side, parts) in [old, new].iter().enumerate() {
        for (at, part) in parts.iter().enumerate() {
            let place = &mut seen.entry(part).or_default()[side];
            *place = (place.0 + 1, at);
        }
    }
    let mut once: Vec<(usize, usize)> =
        seen.values().filter(|[a, b]| (a.0, b.0) == (1, 1)).map(|[a, b]| (a.1, b.1)).collect();
    once.sort_unstable();
    // For each length, the pair with the lowest end that a rising list of this length has.
    let mut ends: Vec<usize> = Vec::new();
    let mut before: Vec<Option<usize>> = Vec::with_capacity(once.len());
    for (n, (_, b)) in once.iter().enumerate() {
        let at = ends.partition_point(|end| once[*end].1 < *b);
        before.push(at.checked_sub(1).map(|at| ends[at]));
        match ends.get_mut(at) {
            Some(end) => *end = n,
            None => ends.push(n),
        }
    }
    let mut rising: Vec<(usize, usize)> =
        std::iter::successors(ends.last().copied(), |n| before[*n]).map(|n| once[n]).collect();
    rising.reverse();
    rising
}
