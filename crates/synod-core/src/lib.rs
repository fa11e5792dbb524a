//! The state machines of Synod, without any I/O.
//!
//! This crate defines what every command does. It has no sockets, files, clocks or threads.
//! The log delivers entries in one order; the [`fold::Fold`] turns each request in them into an outcome and events. The same bytes give the same state on every machine and in every later release.
//!
//! ```text
//!   entry ─▶ entry::Entry ─▶ fold::Fold ─▶ machines (agent, queue, kv, …) ─▶ tables
//!            (header,          │ wake · rights · request keys · transactions
//!             requests,        ▼
//!             payloads)     effects::Effects: outcomes, answers, events ─▶ digest
//! ```
//!
//! Modules, in the order in which a request passes through them:
//!
//! - [`ids`]: the number types that identify things.
//! - [`codec`] and [`record`]: encoding of values, and the macro that declares a command's struct, encoding and documentation together.
//! - [`catalogue`] and [`json`]: one spec for each command and query, and the JSON conversion that uses them; [`need`]: what a spec asks of the node.
//! - [`canonical`] and [`merge`]: canonical JSON, and state that several copies change independently and merge later.
//! - [`edit`]: edits of a text that were made at the same time, one transformed over the other.
//! - [`entry`]: the format of log entries; [`content`]: the names of artefacts, and which of them a payload mentions.
//! - [`fold`]: applies entries to the machines; [`deferred`]: commands that are submitted now and carried out later.
//! - [`machines`]: one module for each coordination pattern; [`vote`]: what voters sign, and when a ballot is decided.
//! - [`council`]: members and signed requests of a space whose owners do not trust each other.
//! - [`name`]: which names are allowed.
//! - [`rules`]: the differences between versions of the fold.
//! - [`history`]: reads payloads that state only refers to.
//! - [`tables!`]: the tables that hold all state, with undo and canonical encoding.
//! - [`text`]: decodes the text encodings that programs use for files.
//!
//! Excluded on purpose: floats, hash maps with visible order, `usize` in encoded data, randomness, and any time other than that of the entry.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]
// Some code is used only by the invariant checks, which a release build leaves out.
#![cfg_attr(not(debug_assertions), allow(dead_code, unused_imports))]

pub(crate) mod backoff;
pub mod calendar;
pub mod canonical;
pub mod catalogue;
mod causes;
pub mod checkpoint;
pub mod codec;
mod commands;
pub mod content;
pub mod council;
pub mod deferred;
pub mod edit;
pub mod effects;
pub mod effort;
pub mod endpoint;
pub mod entry;
pub mod fold;
mod halt;
mod hex;
pub mod history;
pub mod ids;
pub mod impact;
pub mod json;
pub mod lineage;
pub mod machine;
pub mod machines;
pub mod merge;
pub mod name;
pub mod need;
pub(crate) mod owner;
pub mod parts;
pub mod pauses;
mod question;
pub mod reaction;
pub mod reasons;
pub mod record;
pub mod refusal;
pub mod rights;
pub mod rules;
pub mod settings;
mod sort;
pub mod span;
pub mod tables;
pub mod text;
mod usage;
pub mod vote;
pub mod window;
