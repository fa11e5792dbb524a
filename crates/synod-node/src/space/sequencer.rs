//! Decides the order of entries.
//!
//! ```text
//!   lead ──propose──▶ SEQUENCER ──next──▶ every replica: into its log, folded
//!                         ├─ released ──▶ the position up to which answers may be sent
//!                         └─ passed ────▶ the queries that may be answered
//! ```
//!
//! A single node uses [`Alone`], which appends, delivers and flushes at no extra cost.
//! In a cluster a quorum decides: [`Sequencer::next`] returns an entry once a majority has it, on all replicas in the same order.
//! In a council no replica leads: its sequencer gets requests from clients and composes the entries itself (`synod-council`).
//!
//! The contract, which the simulation checks with three replicas:
//! - An entry that a leader of an earlier term proposed is delivered before the barrier of a later term, or never.
//! - Every proposal is delivered in its order, or the term ends.
//! - An entry may be delivered twice.

pub(crate) mod quorum;

use crate::common::clock::SharedClock;
use crate::common::fault::StartError;
use std::path::Path;
use std::sync::Arc;
use synod_core::fold::Fold;
use synod_log::{Class, Delivered, Fault, Log, Position};
use synod_raft::Journal;

/// Starts a sequencer for the space in this directory, with its log.
pub type OpenSequencer = Arc<dyn Fn(&Path, &dyn Log) -> Result<Box<dyn Sequencer>, StartError> + Send + Sync>;

/// One order of entries for all replicas. Its methods get the log of this replica.
pub trait Sequencer: Send {
    /// The term in which this replica leads; `None` if it does not.
    fn term(&self) -> Option<u64>;

    /// Whether there is no other replica.
    fn is_alone(&self) -> bool;

    /// Whether an entry can be proposed.
    fn is_free(&self) -> bool;

    /// Whether an entry is decided sooner if it does not wait for the one before.
    fn takes_several(&self) -> bool {
        false
    }

    /// Whether [`Self::term`], [`Self::next`] or [`Self::passed`] has something new.
    fn has_news(&self) -> bool;

    /// Proposes an entry. After an error that is not fatal, the entry is never delivered.
    fn propose(&mut self, log: &mut dyn Log, entry: Vec<u8>, class: Class) -> Result<(), Fault>;

    /// The next decided entry, which is now in the log. `fold` has all earlier ones, and the effects of the last.
    fn next(&mut self, log: &mut dyn Log, fold: &Fold) -> Result<Option<Delivered>, Fault>;

    /// Tells whether the node refuses new work for lack of disk space, so that another member should lead.
    fn note_shortage(&mut self, _is_short: bool) {}

    /// Makes the delivered entries durable and returns the position up to which answers may be sent.
    fn released(&mut self, log: &mut dyn Log) -> Result<Position, Fault>;

    /// Starts a barrier and returns its number. When it has passed, this replica was the leader at its start and has received everything decided before.
    fn barrier(&mut self) -> u64;

    /// The newest barrier that has passed.
    fn passed(&self) -> u64;

    /// The time that members tell each other.
    fn clock(&self) -> Option<&SharedClock> {
        None
    }

    /// A second copy of the newest entries, in which redacted payloads have to be erased as well.
    fn journal(&self) -> Option<Journal> {
        None
    }
}

/// The sequencer of a single node: an appended entry is decided.
#[derive(Clone, Copy, Debug)]
pub struct Alone;

impl Sequencer for Alone {
    fn term(&self) -> Option<u64> {
        Some(0)
    }

    fn is_alone(&self) -> bool {
        true
    }

    fn is_free(&self) -> bool {
        true
    }

    fn has_news(&self) -> bool {
        false
    }

    fn propose(&mut self, log: &mut dyn Log, entry: Vec<u8>, class: Class) -> Result<(), Fault> {
        log.append(entry, class).map(drop)
    }

    fn next(&mut self, log: &mut dyn Log, _: &Fold) -> Result<Option<Delivered>, Fault> {
        Ok(log.deliver())
    }

    fn released(&mut self, log: &mut dyn Log) -> Result<Position, Fault> {
        if log.durable() < log.tail() {
            log.sync()?;
        }
        Ok(log.durable())
    }

    fn barrier(&mut self) -> u64 {
        0
    }

    fn passed(&self) -> u64 {
        0
    }
}
