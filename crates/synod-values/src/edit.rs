//! Edits of a text by operational transformation (OT).
//!
//! ```text
//!   base "cat"      heron: insert "s" at the end     [retain 3, insert "s"]     "cats"
//!                   wren:  replace "c" with "b"      [insert "b", delete 1]      "bat"
//!
//!   heron, then wren transformed over heron  =  wren, then heron transformed over wren  =  "bats"
//! ```
//!
//! An edit walks over a text from its beginning: it retains, inserts and deletes.
//! What it does not reach, it retains, so an edit does not end with `Retain`.
//! Positions and lengths count Unicode code points; [`Edit::from_utf16`] converts those of browsers.
//!
//! **Transformation.** Two edits of the same text become two that can follow the other one ([`transform`]).
//! If both insert at the same place, the text of the first one stands first, unless only that one replaces what follows: a replacement stays where the replaced text was. A text that is inserted within what the other one deletes stays.
//! Both orders give the same text; the tests check it for random pairs.
//! Transform over edits one by one, never over their composition: a composition has lost where deleted text was, so ties can end differently.
//!
//! **Edits of language models.** A model names a text and what replaces it ([`replace()`]), or sends a whole new text ([`diff`]), because it cannot count positions.
//!
//! An edit has one form: neighbours of one kind are joined, nothing is empty, and an insertion stands before a deletion at the same place.

mod compare;
mod draft;
mod parts;
mod replace;
mod wire;

pub use compare::{Change, changes, diff, edit};
pub use draft::Draft;
pub use parts::Passages;
pub use replace::{Replaced, Unclear, find, replace, replace_mixed};
pub use wire::{StepShown, shown};

use ropey::Rope;
use std::fmt;
use std::sync::Arc;

/// A step of an edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// Leaves this many code points as they are.
    Retain(u64),
    /// Inserts a text.
    Insert(Arc<str>),
    /// Deletes this many code points.
    Delete(u64),
}

/// An edit of a text.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Edit {
    steps: Vec<Step>,
}

/// Why an edit does not fit a text.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Misfit {
    /// The edit reaches further than the text, which has this length.
    TooLong(u64),
    /// A UTF-16 position lies within a character, which begins at this position.
    Split(u64),
}

impl fmt::Display for Misfit {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Misfit::TooLong(length) => write!(f, "a position lies beyond the end of the text at {length}"),
            Misfit::Split(place) => write!(f, "a position splits the character at {place}"),
        }
    }
}

impl FromIterator<Step> for Edit {
    fn from_iter<I: IntoIterator<Item = Step>>(steps: I) -> Edit {
        let mut made = Made::default();
        steps.into_iter().for_each(|step| made.push(step));
        made.end()
    }
}

/// An edit that is being made, in its only form.
#[derive(Default)]
struct Made {
    steps: Vec<Step>,
    /// The steps from here on insert at the present place.
    open: usize,
    /// How much is deleted at the present place.
    deletes: u64,
}

impl Made {
    fn push(&mut self, step: Step) {
        match step {
            Step::Retain(0) => {}
            Step::Insert(new) if new.is_empty() => {}
            Step::Insert(_) => self.steps.push(step),
            Step::Delete(n) => self.deletes = self.deletes.saturating_add(n),
            Step::Retain(more) => {
                self.close();
                match self.steps.last_mut() {
                    Some(Step::Retain(n)) => *n = n.saturating_add(more),
                    _ => self.steps.push(step),
                }
                self.open = self.steps.len();
            }
        }
    }

    fn close(&mut self) {
        if self.steps.len() > self.open + 1 {
            let inserts = self.steps[self.open..].iter();
            let new: String =
                inserts.map(|step| if let Step::Insert(new) = step { new } else { "" }).collect();
            self.steps.truncate(self.open);
            self.steps.push(Step::Insert(new.into()));
        }
        if self.deletes > 0 {
            self.steps.push(Step::Delete(std::mem::take(&mut self.deletes)));
        }
    }

    /// The edit. What it retains at the end is left out.
    fn end(mut self) -> Edit {
        self.close();
        self.steps.pop_if(|step| matches!(step, Step::Retain(_)));
        Edit { steps: self.steps }
    }
}

impl Edit {
    /// Its steps, in their only form.
    pub fn steps(&self) -> &[Step] {
        &self.steps
    }

    /// Whether it changes nothing.
    pub fn is_empty(&self) -> bool {
        self.steps.is_empty()
    }

    /// How many code points it deletes.
    pub fn deleted(&self) -> u64 {
        let deleted = self.steps.iter().map(|step| if let Step::Delete(n) = step { *n } else { 0 });
        deleted.sum()
    }

    /// Applies it to a text. If it does not fit, the text stays as it is.
    pub fn apply(&self, text: &mut Rope) -> Result<(), Misfit> {
        self.fits(text.len_chars() as u64)?;
        let mut at = 0;
        for step in &self.steps {
            match step {
                Step::Retain(n) => at += *n as usize,
                Step::Delete(n) => text.remove(at..at + *n as usize),
                Step::Insert(new) => {
                    text.insert(at, new);
                    at += length(new) as usize;
                }
            }
        }
        Ok(())
    }

    /// The edit that undoes this one, which was made on `text`.
    pub fn invert(&self, text: &Rope) -> Result<Edit, Misfit> {
        self.fits(text.len_chars() as u64)?;
        let mut at = 0;
        let steps = self.steps.iter().map(|step| match step {
            Step::Insert(new) => Step::Delete(length(new)),
            Step::Retain(n) => {
                at += *n as usize;
                Step::Retain(*n)
            }
            Step::Delete(n) => {
                let from = at;
                at += *n as usize;
                Step::Insert(text.slice(from..at).to_string().into())
            }
        });
        Ok(steps.collect())
    }

    /// Fails if it reaches further than a text of this length.
    pub fn fits(&self, most: u64) -> Result<(), Misfit> {
        let lengths = self.steps.iter().map(|step| match step {
            Step::Retain(n) | Step::Delete(n) => *n,
            Step::Insert(_) => 0,
        });
        if lengths.fold(0, u64::saturating_add) > most { Err(Misfit::TooLong(most)) } else { Ok(()) }
    }

    /// Where a place of the text is after the edit. A place with inserted text stands before it, or behind it if it is `pushed`; a place within deleted text moves to its beginning.
    ///
    /// Text that is replaced pushes nothing: its place stays before the replacement.
    pub fn moved(&self, place: u64, pushed: bool) -> u64 {
        let (mut before, mut after) = (0, 0);
        let mut steps = self.steps.iter().peekable();
        while let Some(step) = steps.next() {
            match step {
                Step::Insert(new) => {
                    let replaces = matches!(steps.peek(), Some(Step::Delete(_)));
                    if before == place && (replaces || !pushed) {
                        return after;
                    }
                    after += length(new);
                }
                Step::Retain(n) if place < before + n => break,
                Step::Delete(n) if place < before + n => return after,
                Step::Retain(n) => (before, after) = (before + n, after + n),
                Step::Delete(n) => before += n,
            }
        }
        after + (place - before)
    }

    /// One edit with the effect of this one and then `next`.
    pub fn compose(&self, next: &Edit) -> Edit {
        let (mut first, mut next) = (Walk::new(self), Walk::new(next));
        let mut both = Made::default();
        loop {
            let n = first.left.min(next.left);
            match (first.now, next.now) {
                (None, None) => return both.end(),
                (Some(Step::Delete(_)), _) => {
                    both.push(Step::Delete(first.left));
                    first.next();
                    continue;
                }
                (_, Some(Step::Insert(new))) => {
                    both.push(Step::Insert(new.clone()));
                    next.next();
                    continue;
                }
                // What the first one inserts, the next one deletes.
                (Some(Step::Insert(_)), Some(Step::Delete(_))) => {}
                (Some(Step::Insert(new)), _) => {
                    let new = &new[first.passed..];
                    both.push(Step::Insert(new[..bytes(new, n)].into()));
                }
                (_, Some(Step::Delete(_))) => both.push(Step::Delete(n)),
                _ => both.push(Step::Retain(n)),
            }
            first.pass(n);
            next.pass(n);
        }
    }

    /// This edit as it follows another one of the same text. In a tie of two insertions or two replacements, the text of this one stands first if it `wins`.
    pub fn after(&self, other: &Edit, wins: bool) -> Edit {
        let (mut own, mut other) = (Walk::new(self), Walk::new(other));
        let mut after = Made::default();
        loop {
            let n = own.left.min(other.left);
            let wins = if own.replaces() == other.replaces() { wins } else { other.replaces() };
            match (own.now, other.now) {
                (None, _) => return after.end(),
                (Some(Step::Insert(new)), theirs) if wins || !matches!(theirs, Some(Step::Insert(_))) => {
                    after.push(Step::Insert(new.clone()));
                    own.next();
                    continue;
                }
                (_, Some(Step::Insert(_))) => {
                    after.push(Step::Retain(other.left));
                    other.next();
                    continue;
                }
                (_, Some(Step::Delete(_))) => {}
                (Some(Step::Delete(_)), _) => after.push(Step::Delete(n)),
                _ => after.push(Step::Retain(n)),
            }
            own.pass(n);
            other.pass(n);
        }
    }

    /// Reads steps whose lengths count UTF-16 code units, as in JavaScript, for this text.
    pub fn from_utf16(steps: impl IntoIterator<Item = Step>, text: &Rope) -> Result<Edit, Misfit> {
        let (mut units, mut at) = (0_u64, 0);
        let mut pass = |n: u64| {
            units = units.saturating_add(n);
            let from = std::mem::replace(&mut at, place(units, text)?);
            Ok(at - from)
        };
        let steps = steps.into_iter().map(|step| {
            Ok(match step {
                Step::Retain(units) => Step::Retain(pass(units)?),
                Step::Delete(units) => Step::Delete(pass(units)?),
                Step::Insert(new) => Step::Insert(new),
            })
        });
        steps.collect()
    }

    /// Its steps with lengths in UTF-16 code units; it fits this text.
    pub fn to_utf16(&self, text: &Rope) -> Result<Vec<Step>, Misfit> {
        self.fits(text.len_chars() as u64)?;
        let mut at = 0;
        let mut pass = |n: u64| {
            let from = text.char_to_utf16_cu(at);
            at += n as usize;
            (text.char_to_utf16_cu(at) - from) as u64
        };
        let steps = self.steps.iter().map(|step| match step {
            Step::Retain(n) => Step::Retain(pass(*n)),
            Step::Delete(n) => Step::Delete(pass(*n)),
            Step::Insert(new) => Step::Insert(new.clone()),
        });
        Ok(steps.collect())
    }
}

/// The place in a text that has this many UTF-16 code units before it.
pub fn place(units: u64, text: &Rope) -> Result<u64, Misfit> {
    let most = text.len_utf16_cu() as u64;
    if units > most {
        return Err(Misfit::TooLong(most));
    }
    let place = text.utf16_cu_to_char(units as usize);
    let begins = text.char_to_utf16_cu(place) as u64;
    if begins == units { Ok(place as u64) } else { Err(Misfit::Split(begins)) }
}

/// Transforms two edits of one text: returns the first one as it follows the second one, and the second one as it follows the first one.
pub fn transform(first: &Edit, second: &Edit) -> (Edit, Edit) {
    (first.after(second, true), second.after(first, false))
}

/// The place of a reader in the steps of an edit.
struct Walk<'e> {
    steps: std::slice::Iter<'e, Step>,
    /// The present step; `None`: the edit retains all that follows.
    now: Option<&'e Step>,
    /// How many code points of it are left.
    left: u64,
    /// How many bytes of its insertion are passed.
    passed: usize,
}

impl<'e> Walk<'e> {
    fn new(edit: &'e Edit) -> Walk<'e> {
        let mut walk = Walk { steps: edit.steps.iter(), now: None, left: 0, passed: 0 };
        walk.next();
        walk
    }

    fn next(&mut self) {
        (self.now, self.passed) = (self.steps.next(), 0);
        self.left = match self.now {
            None => u64::MAX,
            Some(Step::Retain(n) | Step::Delete(n)) => *n,
            Some(Step::Insert(new)) => length(new),
        };
    }

    /// Whether a deletion follows the present step.
    fn replaces(&self) -> bool {
        matches!(self.steps.as_slice().first(), Some(Step::Delete(_)))
    }

    /// Goes on by this many code points of the present step.
    fn pass(&mut self, n: u64) {
        match self.now {
            None => {}
            Some(_) if n >= self.left => self.next(),
            Some(step) => {
                self.left -= n;
                if let Step::Insert(new) = step {
                    self.passed += bytes(&new[self.passed..], n);
                }
            }
        }
    }
}

fn length(text: &str) -> u64 {
    text.chars().count() as u64
}

/// How many bytes the first `n` code points of a text have.
fn bytes(text: &str, n: u64) -> usize {
    text.char_indices().nth(n as usize).map_or(text.len(), |(at, _)| at)
}

#[cfg(test)]
mod tests;

#[doc(hidden)]
pub use Passages as Parts;
