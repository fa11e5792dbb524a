//! The state machines, one module for each coordination pattern, and what they share.
//!
//! No machine knows the [registry](crate::registry) that joins them.

pub mod agent;
pub mod auction;
pub mod ballot;
pub mod blob;
mod breaker;
mod common;
pub mod doc;
pub mod election;
mod fence;
pub mod fleet;
pub mod journal;
pub mod kv;
pub mod ledger;
pub mod lock;
pub mod mail;
mod page;
pub mod pipeline;
pub mod queue;
pub mod redis;
pub mod schedule;
pub mod space;
mod suspects;
pub mod text;
pub mod topic;
mod under;

pub use crate::halt::{Halt, Rank};
pub use crate::name::NAME_MAX;
pub(crate) use crate::name::{check_name, check_new};
pub(crate) use crate::question::budget_subject;
pub use crate::question::{Matter, Question};
pub(crate) use crate::span::clock;
pub use crate::usage::{COUNTERS, Of, Spent, Usage, amount, dollars};
pub(crate) use crate::usage::{LostLease, Sums};
pub(crate) use breaker::{Breakers, LOOKS_MAX, Mishap, first_fresh};
pub(crate) use common::{EVERY, Named, capability, forget_at, hold, is_surplus, let_go, passed, same};
pub(crate) use fence::{Mismatch, mismatch};
pub(crate) use page::{Pager, behind, named};
pub(crate) use suspects::Suspects;

pub use crate::registry::{COMMANDS, Command, EVENTS, GUARDS, Machines, NAMES, QUERIES, Query};
