//! Adapts to the way to NATS: how long an answer may take, and how much may be on its way.
//!
//! Entries and the renewals of the leader's key share one connection.
//! So bulk goes in pieces that take less than half a second, and timeouts grow with the recent answers.

use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;

/// A piece that takes less is followed by a larger one, and one that takes twice as long by a smaller one.
const PIECE: Duration = Duration::from_millis(250);
/// A later answer counts as this late, so that one outage does not delay the next takeover.
const SAMPLE_MAX: Duration = Duration::from_secs(1);

/// How long the slower of the recent answers took. It rises at once and falls slowly.
#[derive(Default)]
pub struct Delay(AtomicU64);

impl Delay {
    pub fn note(&self, took: Duration) {
        let took = took.min(SAMPLE_MAX).as_millis() as u64;
        self.0.store(took.max((self.0.load(Relaxed) * 15 + took) / 16), Relaxed);
    }

    /// A time limit for a fast network, adapted to this one.
    pub fn added_to(&self, limit: Duration) -> Duration {
        limit + Duration::from_millis(self.0.load(Relaxed) * 3)
    }
}

/// The size of the next piece.
pub struct Window {
    least: usize,
    most: usize,
    pub size: usize,
}

impl Window {
    pub fn new(least: usize, most: usize) -> Window {
        Window { least: least.min(most), most, size: least.min(most) }
    }

    /// A piece of the full size has taken this long.
    pub fn note(&mut self, took: Duration) {
        let size = match took {
            took if took < PIECE => self.size * 2,
            took if took > PIECE * 2 => self.size / 2,
            _ => self.size,
        };
        self.size = size.clamp(self.least, self.most);
    }
}
