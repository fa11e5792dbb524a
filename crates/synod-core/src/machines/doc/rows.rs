//! Stored rows of docs, their limits, and the basic operations on them.

use super::*;
use crate::ids::Millis;
use crate::merge::{Rule, Spans, Stamp};
use crate::record;
use crate::refusal::exhausted;
use crate::settings::Settings;
use xxhash_rust::xxh3::xxh3_64;

/// Size that an entry, a key or an actor counts in addition to its own bytes.
const ROW_BYTES: u64 = 64;

record! {
    /// A doc.
    pub(crate) struct Doc {
        /// Its name.
        name: Box<str>,
        /// Default rule of its keys.
        rule: Rule,
        /// When it was created.
        since: Millis,
        /// When it last changed.
        at: Millis,
        /// The agent that changed it last.
        agent: Box<str>,
        /// At or after every stamp in the doc.
        clock: Stamp,
        /// Live entries.
        entries: u64,
        /// Number of keys.
        keys: u64,
        /// Number of actors.
        actors: u64,
        /// Number of gaps in their seen edits.
        gaps: u64,
        /// Size in bytes.
        bytes: u64,
    }
    /// A copy that edits came from.
    pub(crate) struct Actor {
        doc: Serial,
        /// Its name.
        name: Box<str>,
        /// The edits seen of it.
        seen: Spans,
        /// Its last edit, as it reported.
        tip: Option<Tip>,
    }
    /// A key.
    pub(crate) struct Key {
        doc: Serial,
        /// Its name.
        name: Box<str>,
        /// How it merges.
        rule: Rule,
        /// Whether its rule was declared.
        declared: bool,
        /// Live entries.
        entries: u64,
    }
    /// A live entry: an edit that still counts.
    pub(crate) struct Row {
        /// Its key.
        key: Serial,
        /// Its value.
        value: Box<str>,
        /// When it was written, if the rule needs it.
        stamp: Option<Stamp>,
        /// When the node received it.
        at: Millis,
        /// The agent that sent it.
        agent: Box<str>,
    }
}

/// Distinguishes the elements of a set; 0 for all other rules.
pub(super) fn slot(rule: Rule, value: &str) -> u64 {
    if rule == Rule::Set { xxh3_64(value.as_bytes()) } else { 0 }
}

impl Docs {
    pub(super) fn actor(&self, doc: Serial, name: &str) -> Option<Serial> {
        self.tables.actor_names.get(&(doc, name.into())).copied()
    }

    pub(super) fn key(&self, doc: Serial, name: &str) -> Option<Serial> {
        self.tables.key_names.get(&(doc, name.into())).copied()
    }

    /// The rule of a key: its own, or the default of the doc.
    pub(super) fn rule_of(&self, doc: Serial, key: Option<Serial>) -> Rule {
        match key.and_then(|key| self.tables.keys.get(key)) {
            Some(row) => row.rule,
            None => self.tables.docs.get(doc).map_or(Rule::Last, |row| row.rule),
        }
    }

    pub(super) fn make_actor(&mut self, doc: Serial, name: &str, out: &mut Out) -> Serial {
        if let Some(actor) = self.actor(doc, name) {
            return actor;
        }
        let actor = out.serial();
        self.tables.actor_names.put((doc, name.into()), actor);
        let row = Actor { doc, name: name.into(), seen: Spans::default(), tip: None };
        self.tables.actors.put(actor, row);
        self.grow(doc, ROW_BYTES + name.len() as u64);
        if let Some(row) = self.tables.docs.edit(doc) {
            row.actors += 1;
        }
        actor
    }

    pub(super) fn make_key(&mut self, doc: Serial, name: &str, out: &mut Out) -> Serial {
        if let Some(key) = self.key(doc, name) {
            return key;
        }
        let (key, rule) = (out.serial(), self.rule_of(doc, None));
        self.tables.key_names.put((doc, name.into()), key);
        self.tables.keys.put(key, Key { doc, name: name.into(), rule, declared: false, entries: 0 });
        self.grow(doc, ROW_BYTES + name.len() as u64);
        if let Some(row) = self.tables.docs.edit(doc) {
            row.keys += 1;
        }
        key
    }

    /// Records edits of an actor as seen.
    pub(super) fn see(&mut self, doc: Serial, actor: Serial, from: u64, to: u64) {
        let Some(row) = self.tables.actors.get(actor).filter(|row| !row.seen.covers(from, to)) else {
            return;
        };
        let before = gaps(&row.seen);
        let Some(row) = self.tables.actors.edit(actor) else { return };
        row.seen.add(from, to);
        let now = gaps(&row.seen);
        if before != now
            && let Some(row) = self.tables.docs.edit(doc)
        {
            row.gaps = row.gaps + now - before;
        }
    }

    fn blobs_in(&self, row: &Row) -> Vec<crate::entry::Digest> {
        let key = self.tables.keys.get(row.key).map_or("", |key| &key.name);
        crate::content::named_in(&[key, &row.value].join(" "))
    }

    /// After an upgrade: notes the blobs that all entries name.
    pub(crate) fn note_all_blobs(&mut self) {
        let all: Vec<_> = self.tables.entries.iter().map(|(dot, row)| (*dot, self.blobs_in(row))).collect();
        all.into_iter().for_each(|(dot, blobs)| self.tables.named.put(dot.0, dot.1, &blobs));
    }

    /// Adds an entry whose dot was not seen before.
    pub(super) fn put_entry(&mut self, cx: &Context<'_>, doc: Serial, dot: Dot, row: Row) {
        if cx.settings.rules().keeps_named_blobs() {
            self.tables.named.put(dot.0, dot.1, &self.blobs_in(&row));
        }
        let key = row.key;
        let rule = self.rule_of(doc, Some(key));
        self.see(doc, dot.0, dot.1, dot.1);
        self.grow(doc, ROW_BYTES + row.value.len() as u64);
        self.tables.of_key.put((key, slot(rule, &row.value), dot.0, dot.1));
        let stamp = row.stamp;
        self.tables.entries.put(dot, row);
        if let Some(row) = self.tables.keys.edit(key) {
            row.entries += 1;
        }
        if let Some(row) = self.tables.docs.edit(doc) {
            row.entries += 1;
            row.clock = row.clock.max(stamp.unwrap_or_default());
        }
    }

    /// Removes an entry. If its key has none left, see [`Docs::tidy_key`].
    pub(super) fn del_entry(&mut self, doc: Serial, dot: Dot) -> Option<Serial> {
        let row = self.tables.entries.get(&dot)?;
        let (key, bytes) = (row.key, ROW_BYTES + row.value.len() as u64);
        let slot = slot(self.rule_of(doc, Some(key)), &row.value);
        self.tables.of_key.del((key, slot, dot.0, dot.1));
        self.tables.entries.del(&dot);
        self.tables.named.del(dot.0, dot.1);
        self.shrink(doc, bytes);
        if let Some(row) = self.tables.keys.edit(key) {
            row.entries -= 1;
        }
        if let Some(row) = self.tables.docs.edit(doc) {
            row.entries -= 1;
        }
        Some(key)
    }

    /// Deletes a key that is not declared and has no entries.
    pub(super) fn tidy_key(&mut self, doc: Serial, key: Serial) {
        let Some(row) = self.tables.keys.get(key).filter(|row| !row.declared && row.entries == 0) else {
            return;
        };
        let name = row.name.clone();
        self.tables.keys.del(key);
        self.shrink(doc, ROW_BYTES + name.len() as u64);
        self.tables.key_names.del(&(doc, name));
        if let Some(row) = self.tables.docs.edit(doc) {
            row.keys -= 1;
        }
    }

    /// Records who changed a doc, and when.
    pub(super) fn touch(&mut self, cx: &Context<'_>, doc: Serial) {
        if let Some(row) = self.tables.docs.edit(doc) {
            row.at = cx.now();
            row.agent = cx.caller.name.clone();
        }
    }

    pub(super) fn grow(&mut self, doc: Serial, bytes: u64) {
        if let Some(row) = self.tables.docs.edit(doc) {
            row.bytes += bytes;
        }
        self.tables.bytes.set(self.tables.bytes.get() + bytes);
    }

    fn shrink(&mut self, doc: Serial, bytes: u64) {
        if let Some(row) = self.tables.docs.edit(doc) {
            row.bytes -= bytes;
        }
        self.tables.bytes.set(self.tables.bytes.get() - bytes);
    }

    /// Refuses a change that takes a doc beyond a limit. A change that makes it smaller is never refused.
    pub(super) fn check_limits(&self, doc: Serial, before: &Doc, settings: &Settings) -> Result<(), Refusal> {
        let Some(now) = self.tables.docs.get(doc) else { return Ok(()) };
        let grew = |was: u64, is: u64, most: u64| is > was && is > most;
        let (name, all) = (&now.name, *self.tables.bytes.get());
        let what = if grew(before.entries + before.keys, now.entries + now.keys, settings.doc_entries_max) {
            format!("{} entries and keys", settings.doc_entries_max)
        } else if grew(before.bytes, now.bytes, settings.doc_max_bytes) {
            format!("{} bytes", settings.doc_max_bytes)
        } else if grew(before.actors, now.actors, settings.doc_actors_max) {
            return Err(exhausted(format!(
                "`{name}` has edits of {} copies, the maximum, and remembers them permanently; edit online, reuse existing copies, or raise the limit with `synod space set doc_actors_max`",
                settings.doc_actors_max
            )));
        } else if grew(before.gaps, now.gaps, settings.doc_gaps_max) {
            return Err(exhausted(format!(
                "`{name}` would have more than {} gaps in its seen edits; send whole copies, not only their newest edits",
                settings.doc_gaps_max
            )));
        } else if now.bytes > before.bytes && all > settings.docs_max_bytes {
            return Err(exhausted(format!(
                "all docs together have {} bytes, the maximum; remove something, or raise the limit with `synod space set docs_max_bytes`",
                settings.docs_max_bytes
            )));
        } else {
            return Ok(());
        };
        Err(exhausted(format!("`{name}` has {what}, the maximum; remove something, or create another doc")))
    }
}

/// Number of gaps, including the one before the first edit if that is not 1.
pub(super) fn gaps(seen: &Spans) -> u64 {
    let spans = seen.len() as u64;
    if seen.has(1) { spans - 1 } else { spans }
}
