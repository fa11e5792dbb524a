//! A draft: a copy of a text that accepts edits at once, and merges them with those of others later.
//!
//! ```text
//!   version 5 ── sent ──▶ ── next ──▶ the text that is shown
//!       │                                 │
//!       ▼ version 6 of another agent      ▼ the same change, transformed over `sent` and `next`
//! ```
//!
//! At most one edit is on its way. While its answer is unknown it is sent again unchanged, so that the node recognises it; further edits wait and are sent as one.

use super::{Edit, Misfit, transform};
use ropey::Rope;

/// A copy of a text with own edits. It has no connection: the caller sends and receives.
#[derive(Clone, Debug, Default)]
pub struct Draft {
    text: Rope,
    version: u64,
    sent: Option<Edit>,
    next: Edit,
}

impl Draft {
    /// A copy of a version.
    pub fn new(text: &str, version: u64) -> Draft {
        Draft { text: Rope::from_str(text), version, ..Draft::default() }
    }

    /// The text with all own edits.
    pub fn text(&self) -> &Rope {
        &self.text
    }

    /// The newest version that was received.
    pub fn version(&self) -> u64 {
        self.version
    }

    /// Whether there are own edits that the node has not confirmed.
    pub fn is_ahead(&self) -> bool {
        self.sent.is_some() || !self.next.is_empty()
    }

    /// Makes an own edit.
    pub fn edit(&mut self, edit: &Edit) -> Result<(), Misfit> {
        edit.apply(&mut self.text)?;
        self.next = self.next.compose(edit);
        Ok(())
    }

    /// The edit to send, based on [`Draft::version`]. The same one until its version is received, or it is [refused](Draft::refused).
    pub fn to_send(&mut self) -> Option<&Edit> {
        if self.sent.is_none() && !self.next.is_empty() {
            self.sent = Some(std::mem::take(&mut self.next));
        }
        self.sent.as_ref()
    }

    /// The node has refused the edit that was sent. It stays in the text, and is sent again together with later ones.
    pub fn refused(&mut self) {
        if let Some(sent) = self.sent.take() {
            self.next = sent.compose(&self.next);
        }
    }

    /// The next version, and whether it is that of the edit that was sent. Returns what it changes in the text.
    pub fn receive(&mut self, version: u64, change: &Edit, is_own: bool) -> Result<Edit, Misfit> {
        let mut change = change.clone();
        if is_own {
            self.sent = None;
            change = Edit::default();
        } else {
            if let Some(sent) = &mut self.sent {
                (change, *sent) = transform(&change, sent);
            }
            (change, self.next) = transform(&change, &self.next);
            change.apply(&mut self.text)?;
        }
        self.version = version;
        Ok(change)
    }
}
