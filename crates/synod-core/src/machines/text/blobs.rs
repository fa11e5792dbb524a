//! Keeps the blobs that a text names, without reading the whole text after each edit.

use super::*;
use crate::content::{NAME_LEN, SCHEME, named_in};
use crate::edit::Step;

impl Texts {
    /// After an upgrade: notes the blobs that all texts name.
    pub(crate) fn note_all_blobs(&mut self) {
        let all: Vec<Serial> = self.tables.texts.iter().map(|(id, _)| id).collect();
        all.into_iter().for_each(|id| self.note_blobs(id));
    }

    pub(super) fn note_blobs(&mut self, id: Serial) {
        if let Some(text) = self.tables.texts.get(id) {
            self.tables.named.put(id, 0, &named_in(&text.content.0.to_string()));
        }
    }
}

/// Whether an edit may remove or break the name of a blob. For new names, ask this of the inverse edit.
pub(super) fn is_near_name(edit: &Edit, text: &Rope) -> bool {
    let mut place = 0;
    edit.steps().iter().any(|step| {
        let from = place;
        if let Step::Retain(length) | Step::Delete(length) = step {
            place += *length as usize;
        }
        let around = from.saturating_sub(NAME_LEN)..text.len_chars().min(place + SCHEME.len());
        !matches!(step, Step::Retain(_)) && std::borrow::Cow::from(text.slice(around)).contains(SCHEME)
    })
}
