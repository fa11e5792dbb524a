//! Limits the computing time of one request, because the whole space waits for it.
//!
//! Effort is estimated from the command and the state, before the work is done; one unit is about a nanosecond.
//! Only work that grows with stored data and can be repeated within a request is counted: editing texts, matching patterns, reading Redis collections, and running stored commands.
//! The estimates decide outcomes, so other numbers need a new version of the [`rules`](crate::rules).

use crate::refusal::{Refusal, exhausted};

/// The effort that one request may take.
pub const EFFORT_MAX: u64 = 300_000_000;

/// The effort of a request so far.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Effort(u64);

impl Effort {
    /// Adds to it, or refuses the request.
    pub fn spend(&mut self, effort: u64) -> Result<(), Refusal> {
        self.0 = self.0.saturating_add(effort);
        if self.0 <= EFFORT_MAX {
            return Ok(());
        }
        Err(exhausted(
            "this request is too much work at once, and all other clients would wait for it; split it into smaller requests, or use shorter patterns",
        ))
    }
}
