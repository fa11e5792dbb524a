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
//! The modules form layers, and import only from those above them in this list:
//!
//! - values, which the crate `synod-values` has and this one re-exports: [`ids`], [`codec`], [`mod@record`], [`entry`], [`refusal`], [`rules`] and others.
//! - what a machine is made of: [`spec`] declares its verbs, [`tables!`] its state, [`mod@machine`] its hooks; also [`rights`], [`settings`], [`effects`], [`erasable`] and [`deferred`].
//! - [`machines`]: one module for each coordination pattern.
//! - [`registry`] joins them; [`catalogue`] finds their specs, and [`json`] converts by them.
//! - [`fold`] applies entries; [`history`] reads payloads that state only refers to; [`checkpoint`] stores a fold.
//!
//! Excluded on purpose: floats, hash maps with visible order, `usize` in encoded data, randomness, and any time other than that of the entry.

#![cfg_attr(not(test), deny(clippy::disallowed_methods, clippy::disallowed_types))]
// Some code is used only by the invariant checks, which a release build leaves out.
#![cfg_attr(not(debug_assertions), allow(dead_code, unused_imports))]

pub(crate) mod backoff;
pub mod calendar;
pub mod catalogue;
mod causes;
pub mod checkpoint;
mod commands;
pub mod council;
pub mod deferred;
pub mod effects;
pub mod effort;
pub mod endpoint;
pub mod erasable;
pub mod fold;
mod halt;
pub mod history;
pub mod impact;
pub mod json;
pub mod lineage;
pub mod machine;
pub mod machines;
pub mod need;
pub(crate) mod owner;
pub mod parts;
pub mod pauses;
mod question;
pub mod reaction;
pub mod reasons;
pub mod registry;
pub mod rights;
pub mod settings;
pub mod spec;
pub mod tables;
mod told;
mod usage;
pub mod window;

pub use synod_values::{
    canonical, choice, codec, content, edit, entry, ids, merge, name, record, refusal, rules, share, span,
    steps, text, titles, trace, vote,
};
use synod_values::{hex, list};
