//! Keeps a task or job that kills its worker from using up the attempts of others.
//!
//! A piece of work whose previous lease was lost is a *suspect*. A worker that dies loses all its leases, and after an ordinary restart it should get them all back at once.
//! So suspects share a worker until one is *at risk*: it has lost its third attempt in a row, or has one left. That one shares a worker with no other suspect.
//! Fresh work goes along with any suspect, so no worker has to drain.

use crate::ids::Serial;
use crate::tables::Table;

/// After this many attempts without progress, a lost lease puts a piece at risk.
const SHARED_MAX: u64 = 3;

/// Whether each suspect is at risk.
pub(crate) type Suspects = Table<bool>;

impl Suspects {
    /// Notes that a piece has lost its lease.
    pub(crate) fn suspect(&mut self, piece: Serial, attempts: u64, attempts_left: u64) {
        self.put(piece, attempts >= SHARED_MAX || attempts_left <= 1);
    }

    /// Whether a worker that holds these pieces may take another.
    pub(crate) fn admits(&self, piece: Serial, held: impl Iterator<Item = Serial>) -> bool {
        let Some(is_at_risk) = self.get(piece) else { return true };
        !held.filter_map(|other| self.get(other)).any(|other| *other || *is_at_risk)
    }
}
