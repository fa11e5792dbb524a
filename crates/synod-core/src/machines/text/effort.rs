//! The [effort](crate::effort) of edits. One edit alone is never refused for it.

use super::*;
use crate::effort::EFFORT_MAX;

/// The effort of comparing a byte of two texts by lines and words.
const COMPARE: u64 = 64;
/// The effort of taking back one step of a version, or of transforming one step over a version.
const STEP: u64 = 30;
/// The effort of a version besides its steps.
const VERSION: u64 = 300;

impl Texts {
    pub(super) fn estimate(&self, command: &Command<'_>) -> u64 {
        match command {
            Command::Write(write) => {
                let (bytes, merging) = self.extent(write.text, write.base, write.content.len() as u64 / 64);
                let compared = if bytes == 0 { 0 } else { bytes + write.content.len() as u64 };
                (compared * COMPARE + merging).min(EFFORT_MAX)
            }
            Command::Replace(replace) => {
                let edits = replace.edits.len() as u64;
                let (bytes, merging) = self.extent(replace.text, replace.base, edits);
                let quoted: u64 =
                    replace.edits.iter().map(|it| (it.old_text.len() + it.new_text.len()) as u64).sum();
                let effort = edits * (bytes + quoted) + quoted * COMPARE + merging;
                if edits > 1 { effort } else { effort.min(EFFORT_MAX) }
            }
            Command::Apply(apply) => {
                let (bytes, merging) = self.extent(apply.text, Some(apply.base), apply.steps.len() as u64);
                (bytes + merging).min(EFFORT_MAX)
            }
            Command::Undo(undo) => {
                let undone = undo
                    .version
                    .zip(self.open(undo.text).ok())
                    .and_then(|(at, (id, _))| self.version(id, at).ok());
                let steps = undone.map_or(1, |row| row.undo.steps().len() as u64);
                let (bytes, merging) =
                    self.extent(undo.text, Some(undo.version.unwrap_or(Revision(0))), steps);
                (bytes + merging).min(EFFORT_MAX)
            }
            Command::Mark(_) | Command::Unmark(_) | Command::Delete(_) => 0,
        }
    }

    /// The most bytes that a text had at a version, and the effort of merging an edit of that version with the later ones.
    fn extent(&self, name: &str, base: Option<Revision>, steps: u64) -> (u64, u64) {
        let Ok((id, text)) = self.open(name) else { return (0, 0) };
        let now = (text.content.0.len_bytes() as u64, text.parts.len() as u64 * STEP);
        self.since(id, base.unwrap_or(text.version)).fold(now, |(bytes, merging), (_, row)| {
            let own = row.edit.steps().len() as u64;
            (bytes + row.edit.deleted(), merging + VERSION + (steps + own) * STEP)
        })
    }
}
