//! `text`: texts that several agents edit at the same time, by operational transformation (OT).
//!
//! ```text
//!   write ──▶ version 3 ──────▶ version 8 (heron) ──▶ version 9 (wren) ──▶ …
//!                 │                                        ▲
//!                 └── wren edits version 3, sends base 3 ──┘ transformed over version 8
//! ```
//!
//! Each edit names the version that it was made on. It is transformed over all later versions, one by one, and becomes the newest one.
//! The order of the log decides which of two insertions at one place stands first. The algebra is in the module [`edit`](crate::edit), and clients use it as well.
//!
//! An edit comes as positions (`apply`), as quoted parts and what replaces them (`replace`), or as a whole new text (`write`).
//! The last two are refused as a conflict if another agent has changed what they replace: two corrections of one word would otherwise both be inserted.
//! `apply` is never refused for that reason, because a person who types cannot answer a conflict.
//!
//! A version is a [`Revision`]: versions rise and are never reused, also if a text is deleted and created again.
//! Each version keeps its edit and the edit that undoes it. So any kept version can be read, undone, or be the base of an edit.
//! The oldest versions are deleted above `text_versions_max` and `text_history_max_bytes`; the text then still names the authors of its lines, but no longer their versions.
//!
//! Texts are part of commands, not payloads, because they are searched and compared; so they cannot be redacted.
//!
//! Invariants: a text has its newest version and at least that one; versions lead from one text to the next; the parts of a text cover it, and neighbours differ in version or author; marks lie within their text; `bytes` is the sum of all texts and versions.
//!
//! Not part of this module: formatted text; cursors of other agents.
//!
//! Modules: `vocabulary`, `rows` (stored rows), `write` (texts and edits), `mark`, `ask`, `check`.

mod ask;
mod blobs;
mod check;
mod effort;
mod mark;
mod rows;
mod vocabulary;
mod write;

pub use vocabulary::*;

use crate::edit::{Edit, Unclear};
use crate::ids::{Revision, Serial, Timestamp};
use crate::machine::{Context, Hooks, Out, Verdict, View};
use crate::reaction::Reaction;
use crate::refusal::{Reason, Refusal, conflict, gone, invalid, not_found};
use crate::settings::Settings;
use crate::tables::{Cell, Map, Mentions, Table};
use crate::{machine, tables};
use ropey::Rope;
use rows::{Mark, Text, Version};

tables! {
    /// The state of all texts.
    pub(crate) struct Tables {
        /// Text numbers by name.
        names: Map<Box<str>, Serial>,
        /// Texts by number, which is that of their first version.
        texts: Table<Text>,
        /// The kept versions of each text.
        versions: Map<(Serial, Serial), Version>,
        /// The marks of each text, by name.
        marks: Map<(Serial, Box<str>), Mark>,
        /// Bytes of all texts and versions.
        bytes: Cell<u64>,
    } later {
        /// What is added to a serial to make a version.
        skipped: Cell<u64>,
    } later {
        /// The blobs that the newest version of each text names.
        named: Mentions,
    }
}

machine!(Texts = 16 "text", has in names);

/// How many versions are left out after requests were lost: an edit that is based on a lost version must not be applied to another text of that number.
const SKIPPED: u64 = 100_000_000;

impl Hooks for Texts {
    fn react(&mut self, reaction: &Reaction, _: Timestamp, _: &Settings, _: &mut Out) {
        if matches!(reaction, Reaction::RequestsLost { .. }) {
            self.tables.skipped.set(self.tables.skipped.get() + SKIPPED);
        }
    }

    fn effort(&self, command: &Command<'_>, _: &Settings) -> u64 {
        self.estimate(command)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_all();
    }
}

impl Texts {
    /// The content of a text at a version that is still kept.
    pub fn content_at(&self, name: &str, version: Revision) -> Option<String> {
        let (id, _) = self.open(name).ok()?;
        self.at(id, version).ok().map(String::from)
    }

    fn open(&self, name: &str) -> Result<(Serial, &Text), Refusal> {
        let found = self.tables.names.get(name).and_then(|id| Some((*id, self.tables.texts.get(*id)?)));
        found.ok_or_else(|| {
            not_found(format!(
                "no text `{name}`; create it with `synod text write`, or see `synod text list`"
            ))
            .because(Reason::NoText)
        })
    }

    /// The versions of a text after this one, oldest first.
    fn since(&self, id: Serial, version: Revision) -> impl DoubleEndedIterator<Item = (Revision, &Version)> {
        let later =
            self.tables.versions.range((id, Serial(version.0.saturating_add(1)))..=(id, Serial(u64::MAX)));
        later.map(|((_, version), row)| (Revision(version.0), row))
    }

    fn version(&self, id: Serial, version: Revision) -> Result<&Version, Refusal> {
        self.tables.versions.get(&(id, Serial(version.0))).ok_or_else(|| {
            let Some(text) = self.tables.texts.get(id) else { return not_found("no such text") };
            let (name, newest) = (&text.name, text.version);
            let oldest = self.since(id, Revision(0)).next().map(|(oldest, _)| oldest);
            if Revision(id.0) <= version && Some(version) < oldest {
                return gone(format!(
                    "version {version} of `{name}` is no longer kept; read the text again, it is at version {newest}"
                ));
            }
            not_found(format!(
                "`{name}` has no version {version}; read the text again, it is at version {newest}"
            ))
        })
    }

    /// The text as it was at a version.
    fn at(&self, id: Serial, version: Revision) -> Result<Rope, Refusal> {
        self.version(id, version)?;
        let mut content = self.tables.texts.get(id).map(|text| text.content.0.clone()).unwrap_or_default();
        for (_, later) in self.since(id, version).rev() {
            later.undo.apply(&mut content).map_err(|misfit| invalid(misfit.to_string()))?;
        }
        Ok(content)
    }

    /// The length of the text as it was at a version.
    fn length_at(&self, id: Serial, version: Revision) -> Result<u64, Refusal> {
        self.version(id, version)?;
        let now = self.tables.texts.get(id).map_or(0, |text| text.content.0.len_chars() as u64);
        let later = self.since(id, version).rev();
        Ok(later.fold(now, |length, (_, later)| length + later.edit.deleted() - later.undo.deleted()))
    }
}

/// The refusal for a quoted text that is not found, or several times.
fn unclear(unclear: Unclear, name: &str, version: Revision) -> Refusal {
    match unclear {
        Unclear::Missing => not_found(format!(
            "`old_text` does not occur in version {version} of `{name}`; read the text, and quote it exactly, with its spaces and line breaks"
        )),
        Unclear::Several(count, lines) => {
            let mut lines: Vec<String> = lines.iter().map(u64::to_string).collect();
            let more = if lines.len() < count { ", …" } else { "" };
            lines.dedup();
            let in_lines = if lines.len() == 1 { "line" } else { "lines" };
            invalid(format!(
                "`old_text` occurs {count} times in version {version} of `{name}`, in {in_lines} {}{more}; quote more of its surroundings, or add \"near\" with the line that you mean",
                lines.join(", ")
            )).because(Reason::AmbiguousQuote)
        }
    }
}
