//! `doc`: documents that many agents write at once, online and offline. Their keys merge by rules instead of being overwritten (CRDTs).
//!
//! ```text
//!                 rule          write · remove, by online agents
//!   create ──▶ [ doc: keys ] ◀──────────────────────────────────────
//!                │  ▲   │
//!          delta │  │   └── delete ──▶ deleted; merging a copy of it returns `gone`
//!                ▼  │ merge
//!              copies: edited offline, each under its own actor
//! ```
//!
//! A doc has keys, and each key merges by a [`Rule`](crate::merge::Rule): counters, sets, flags, registers.
//! The module [`merge`](crate::merge) defines dots, seen edits, rules and stamps, and clients use it as well. This module stores the node's copy in tables, and adds rights and limits.
//!
//! **Online**, an agent writes, and the node's copy makes the edit under the single actor `@`. A later write at the node has seen all earlier ones, so the order is that of the log, and no clock matters.
//! **Offline**, a copy edits under an actor `AGENT@PLACE`, and is merged later. Only that agent may send edits that the node has not seen. So no agent writes in another's name, and none can mark an edit as removed before the node knows it. An admin may, to restore a doc.
//!
//! A stamp that is further ahead of the node's time than `doc_clock_ms` is refused.
//! So are two different edits with the same name. They come from two copies with one name, or from one restored from a backup. If both edits still exist they are compared; for all others, a copy sends in `was` what it believes the node last saw of it.
//!
//! Values are part of the command, not payloads, because they are compared, added and hashed; erasing one would change the outcome. They are short, and cannot be redacted.
//!
//! Invariants: the edit of every entry was seen; the seen edits of an actor are stored as spans that neither touch nor overlap; a key exists while it is declared or has entries, and all of them are valid for its rule; an actor has at most one subtotal in a sum; `entries`, `keys`, `actors`, `gaps` and `bytes` of a doc match its rows; the clock of a doc is at or after each of its stamps.
//!
//! Not part of this module: collaborative editing of text; history of values (the event log says who wrote, `--at` shows earlier values); references to blobs (a value does not keep the blob it names).
//!
//! Modules: `vocabulary`, `rows` (stored rows and their limits), `write` (commands from create to delete), `join` (merging copies), `ask`, `why`, `check`.

mod ask;
mod check;
mod join;
mod rows;
mod vocabulary;
mod why;
mod write;

pub use vocabulary::*;

use crate::ids::Serial;
use crate::machine::{Context, Hooks, Out, Verdict, View};
use crate::refusal::{Refusal, gone, not_found};
use crate::tables::{Cell, Map, Mentions, Ordered, Table};
use crate::{machine, tables};
use rows::{Actor, Doc, Key, Row};

/// An edit: the number of its actor, and its number among that actor's edits.
type Dot = (Serial, u64);

tables! {
    /// The state of all docs.
    pub(crate) struct Tables {
        /// Doc numbers by name.
        names: Map<Box<str>, Serial>,
        /// Docs by number.
        docs: Table<Doc>,
        /// (doc, actor): actor numbers by name.
        actor_names: Map<(Serial, Box<str>), Serial>,
        /// Actors by number, with the edits seen of each.
        actors: Table<Actor>,
        /// (doc, key): key numbers by name.
        key_names: Map<(Serial, Box<str>), Serial>,
        /// Keys by number.
        keys: Table<Key>,
        /// Live entries by dot.
        entries: Map<(Serial, u64), Row>,
        /// (key, hash of the value in a set or else 0, dot): the entries of each key.
        of_key: Ordered<(Serial, u64, Serial, u64)>,
        /// Bytes of all docs.
        bytes: Cell<u64>,
    } later {
        /// The blobs that live entries name, by dot.
        named: Mentions,
    }
}

machine!(Docs = 14 "doc", has in names);

impl Hooks for Docs {
    #[cfg(debug_assertions)]
    fn check(&self) {
        self.check_all();
    }
}

impl Docs {
    /// Finds a doc by name, and by number if one is given.
    fn open(&self, name: &str, id: Option<Serial>) -> Result<(Serial, &Doc), Refusal> {
        let Some(&doc) = self.tables.names.get(name) else {
            return Err(match id {
                None => not_found(format!(
                    "no doc `{name}`; create it with `synod doc create`, or see `synod doc list`"
                )),
                Some(id) => gone(format!(
                    "doc {id} (`{name}`) no longer exists: it was deleted, or the node was restored from an older backup; create it again with doc.create, and start a new copy"
                )),
            });
        };
        if let Some(id) = id.filter(|id| *id != doc) {
            return Err(gone(format!(
                "`{name}` is now doc {doc}, and doc {id} was deleted, or lost when the node was restored from an older backup; start a new copy, and repeat the edits that you want to keep"
            )));
        }
        match self.tables.docs.get(doc) {
            Some(row) => Ok((doc, row)),
            None => Err(not_found(format!("no doc `{name}`; create it with `synod doc create`"))),
        }
    }

    /// The live entries of a key, by dot. For a set, only those that may hold the value with this hash.
    fn dots_of(&self, key: Serial, hash: Option<u64>) -> impl Iterator<Item = Dot> + '_ {
        let (least, most) = hash.map_or((0, u64::MAX), |hash| (hash, hash));
        let all = (key, least, Serial(0), 0)..=(key, most, Serial(u64::MAX), u64::MAX);
        self.tables.of_key.range(all).map(|(_, _, actor, n)| (actor, n))
    }
}
