//! The parts of a text that an agent replaces, to find out whether another edit has changed them.

use super::compare::is_in_word;
use super::{Edit, Step};

/// Above this number, neighbours are joined: a later edit is compared with each of them.
const PARTS_MAX: usize = 1_000;

/// A part of a text; empty where only `new` is inserted.
#[derive(Clone, Debug)]
struct Part {
    from: u64,
    to: u64,
    new: Box<str>,
    /// Whether a letter or digit before it, or after it, would change its first or last word.
    edges: [bool; 2],
}

/// Parts of a text, in order and without overlaps.
#[derive(Clone, Debug, Default)]
pub struct Passages(Vec<Part>);

impl Passages {
    /// Parts from their beginning, their end, their text and what replaces it.
    pub fn new<'t>(parts: impl IntoIterator<Item = (u64, u64, &'t str, &'t str)>) -> Passages {
        let part = |(from, to, old, new): (u64, u64, &str, &str)| {
            let edges =
                [old.chars().next(), old.chars().next_back()].map(|edge| edge.is_some_and(is_in_word));
            Part { from, to, new: new.into(), edges }
        };
        let mut all: Vec<Part> = parts.into_iter().map(part).collect();
        all.sort_by_key(|part| (part.from, part.to));
        let each = all.len().div_ceil(PARTS_MAX);
        let mut parts: Vec<Part> = Vec::new();
        for (n, part) in all.into_iter().enumerate() {
            match parts.last_mut() {
                Some(last) if part.from < last.to || n % each.max(1) > 0 => {
                    if part.to > last.to {
                        (last.to, last.edges[1]) = (part.to, part.edges[1]);
                    }
                }
                _ => parts.push(part),
            }
        }
        Passages(parts)
    }

    /// The first place where an edit of the same text changed one of them: it deletes something of it, inserts within it or into its first or last word, or inserts the same text at the same place.
    pub fn changed_by(&self, edit: &Edit) -> Option<u64> {
        let mut at = 0;
        edit.steps().iter().find_map(|step| {
            let (from, new) = (at, if let Step::Insert(new) = step { Some(&**new) } else { None });
            at += match step {
                Step::Retain(n) | Step::Delete(n) => *n,
                Step::Insert(_) => 0,
            };
            if matches!(step, Step::Retain(_)) {
                return None;
            }
            let near = &self.0[self.0.partition_point(|part| part.to < from)..];
            let changed = near.iter().take_while(|part| part.from <= at).find(|part| match new {
                Some(new) if part.from == part.to => part.from == from && *part.new == *new,
                Some(new) => {
                    let [before, after] = part.edges;
                    part.from < from && from < part.to
                        || before && from == part.from && new.ends_with(is_in_word)
                        || after && from == part.to && new.starts_with(is_in_word)
                }
                None if part.from == part.to => from < part.from && part.from < at,
                None => from < part.to && part.from < at,
            });
            changed.map(|part| part.from.max(from))
        })
    }

    /// Where they are after an edit that did not change them. What is inserted at their edges stays outside.
    pub fn follow(&mut self, edit: &Edit) {
        for part in &mut self.0 {
            let (from, to) = edit.moved_part(part.from, part.to);
            (part.from, part.to) = (from, to);
        }
    }
}

impl Edit {
    /// Where a part of the text is after the edit. What is inserted at its edges stays outside, unless it replaces something of it.
    pub fn moved_part(&self, from: u64, to: u64) -> (u64, u64) {
        let end = self.moved(to, false);
        (self.moved(from, true).min(end), end)
    }
}
