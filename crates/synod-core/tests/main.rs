//! The integration tests of the core, as one program, so that `common` is compiled once.
//!
//! A new file in this folder needs a line here; `cargo xtask tidy` checks that.

mod artefacts;
mod auctions;
mod ballots;
mod bounds;
mod breaker;
mod budgets;
mod calendar;
mod callers;
mod common;
mod confinements;
mod corpus;
mod deferred;
mod docs;
mod elections;
mod erasable;
mod golden;
mod grace;
mod guards;
mod holds;
mod journals;
mod lingering;
mod locks;
mod long_calls;
mod mailbox;
mod merging;
mod model;
mod named_blobs;
mod pipelines;
mod properties;
mod rates;
mod reference;
mod refusals;
mod restored;
mod retention;
mod rights;
mod schedules;
mod skip;
mod steps;
mod suspects;
mod texts;
mod time;
mod topics;
