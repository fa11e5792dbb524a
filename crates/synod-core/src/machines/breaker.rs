//! The circuit breaker for the workers of queues, stages and groups, and the turns between retries and fresh work.
//!
//! A failure may be the fault of the input. So a worker is blamed only by comparison with a *peer*: another worker
//! that holds or awaits the same kind of work, and is not failing itself.
//!
//! ```text
//!   closed ── `failures_max` different pieces fail in a row, next to a peer ──▶ open
//!     ▲                                             it fails: twice as long ▲     │ 1 s, up to `rest_ms`
//!     └───────────────── a success ──────────────── half open: one piece ───┴─────┘
//! ```
//!
//! While a worker rests, its peers get the same work. If they fail too, or leave, the rest is over.
//! A worker without a peer is only slowed down, because no other could do the work.

use crate::ids::{Millis, Serial};
use crate::refusal::{self, Refusal};
use crate::settings::Settings;
use crate::tables::Map;
use crate::{backoff, record};

/// The first rest, and how often a worker that rests should ask again.
const FIRST_MS: u64 = 1_000;
/// A worker without a peer rests once for this many times `failures_max`.
const ALONE: u64 = 20;
/// After this many failures in a row, a worker is no peer.
const FAILING: u32 = 2;
const ROWS_MAX: usize = 10_000;
/// How many rows the search for a peer or for fresh work reads.
pub(crate) const LOOKS_MAX: usize = 256;

record! {
    /// The failures of a worker since its last success.
    #[derive(Default)]
    pub(crate) struct Streak {
        name: Box<str>,
        failures: u32,
        /// How many of them were the first of their piece.
        pieces: u32,
        /// How often it was blamed; 0 if its last failure had no peer.
        rests: u32,
        until: Millis,
        /// What the last piece has needed.
        capability: Option<u32>,
    }
}

/// A queue, stage or group, and an agent.
pub(crate) type WorkerAt = (Serial, Serial);
pub(crate) type Breakers = Map<WorkerAt, Streak>;

/// A failed attempt that the worker has not blamed on its input.
pub(crate) struct Mishap<'m> {
    pub name: &'m str,
    /// Whether no earlier attempt of the piece has failed.
    pub is_first: bool,
    pub capability: Option<u32>,
    pub has_peer: bool,
}

impl Breakers {
    /// Whether one of these agents is a peer of a worker.
    pub(crate) fn has_peer(
        &self,
        (source, agent): WorkerAt,
        mut others: impl Iterator<Item = Serial>,
    ) -> bool {
        others
            .any(|other| other != agent && self.get(&(source, other)).is_none_or(|it| it.failures < FAILING))
    }

    /// Counts a failure. Returns the end of the rest that it begins.
    pub(crate) fn count(
        &mut self,
        at: WorkerAt,
        mishap: &Mishap<'_>,
        now: Millis,
        settings: &Settings,
    ) -> Option<Millis> {
        if !settings.rules().compares_workers() || settings.rest_ms == 0 {
            return None;
        }
        let known = self.get(&at).cloned();
        let first = self.iter().next().map(|(key, _)| *key);
        if let Some(first) = first.filter(|_| known.is_none() && self.len() >= ROWS_MAX) {
            self.del(&first);
        }
        let mut row = known.unwrap_or_else(|| Streak { name: mishap.name.into(), ..Streak::default() });
        let is_first = mishap.is_first;
        (row.failures, row.pieces) =
            (row.failures.saturating_add(1), row.pieces.saturating_add(is_first.into()));
        row.capability = mishap.capability;
        if !mishap.has_peer && row.rests > 0 {
            (row.rests, row.until) = (0, Millis(0));
        }
        let is_due = match mishap.has_peer {
            true => u64::from(row.pieces) >= settings.failures_max,
            false => is_first && u64::from(row.pieces).is_multiple_of(settings.failures_max * ALONE),
        };
        let until = (is_due && row.until <= now).then(|| {
            row.rests = row.rests.saturating_add(mishap.has_peer.into());
            row.until =
                now.plus(backoff::pause(FIRST_MS, row.rests.max(1), settings.rest_ms).min(settings.rest_ms));
            row.until
        });
        self.put(at, row);
        until
    }

    /// How many pieces a worker may take now.
    pub(crate) fn admit(
        &self,
        at: WorkerAt,
        now: Millis,
        has_peer: impl FnOnce(&Streak) -> bool,
    ) -> Result<u32, Refusal> {
        match self.get(&at).filter(|row| if row.rests > 0 { has_peer(row) } else { row.until > now }) {
            Some(Streak { name, failures, until, .. }) if *until > now => {
                let wait = until.since(now);
                Err(refusal::held(format!(
                    "`{name}` failed {failures} times in a row and cannot claim for a while; claim again in {} s",
                    wait.div_ceil(1000)
                ))
                .retry_after(wait.min(FIRST_MS)))
            }
            Some(_) => Ok(1),
            None => Ok(u32::MAX),
        }
    }

    /// Names the newest workers of a source that keep failing.
    pub(crate) fn sentences(&self, source: Serial, now: Millis, settings: &Settings) -> Vec<String> {
        let rows = self.range((source, Serial(0))..=(source, Serial(u64::MAX))).rev().take(LOOKS_MAX);
        let failing = rows.map(|(_, row)| row).filter(|row| u64::from(row.pieces) >= settings.failures_max);
        let sentence = |Streak { name, failures, rests, until, .. }: &Streak| {
            let state = match (*rests, until.since(now).div_ceil(1000)) {
                (0, _) => "no other worker does better, so it still gets work".to_owned(),
                (_, 0) => "its circuit breaker is half open: its next success closes it".to_owned(),
                (_, left) => {
                    format!("its circuit breaker is open for {left} s, while other workers do better")
                }
            };
            format!("the worker `{name}` has failed {failures} times in a row; {state}")
        };
        failing.take(3).map(sentence).collect()
    }
}

/// The oldest fresh piece near the front of a line, or else near its back.
pub(crate) fn first_fresh<T>(
    mut line: impl DoubleEndedIterator<Item = T>,
    is_fresh: impl Fn(&T) -> bool,
) -> Option<T> {
    let near = line.by_ref().take(LOOKS_MAX).find(&is_fresh);
    near.or_else(|| line.rev().take(LOOKS_MAX).filter(is_fresh).last())
}
