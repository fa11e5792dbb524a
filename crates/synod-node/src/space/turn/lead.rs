//! State that exists only on the leading replica: callers, the clock, and the entries in flight.
//!
//! ```text
//!   the sequencer reports leadership ─▶ barrier passed: all entries of earlier leaders are folded ─▶ an epoch entry
//!      ─▶ folded as our own: open ─▶ … entries …
//!   leadership lost ─▶ end: all waiting callers get a fault and retry with the same key
//! ```
//!
//! The fold does not compare writers, so two leaders that open the same epoch would each take the other's entries for their own.
//! Therefore an epoch is opened only after the barrier, and is valid only once it was folded with our own writer number.

use super::flights::{Flight, Flights};
use crate::common::clock::Clock;
use crate::common::fault::{AskError, Fault};
use crate::space::queues::channel::{Inquiry, LoopChannel};
use crate::space::queues::intake::{Batch, FairQueue, Item};
use crate::space::queues::replies::{PendingReplies, Waiter};
use crate::space::replica::Replica;
use crate::space::shared::Shared;
use std::collections::VecDeque;
use std::time::Duration;
use synod_core::catalogue::Class;
use synod_core::entry::{HEADER_BYTES, Header, Request, compose};
use synod_core::fold::FOLD_VERSION;
use synod_core::ids::{Epoch, Millis};

/// The number of pulses for passed deadlines that may follow each other at once; after that, one per second.
const PULSES: u64 = 12;

/// A query, and the barrier that must pass before it is answered.
pub(crate) struct WaitingQuery {
    pub question: Inquiry,
    pub barrier: u64,
}

/// One term of leadership. See the [module](self).
pub(crate) struct Lead {
    pub term: u64,
    /// When this barrier has passed, all entries of earlier leaders are folded.
    pub barrier: u64,
    /// The epoch entry was folded: requests may be written.
    pub is_open: bool,
    writer: u64,
    epoch: u64,
    seq: u64,
    pub clock: Clock,
    pub reserved: FairQueue,
    pub normal: FairQueue,
    pub replies: PendingReplies,
    pub flights: Flights,
    /// The size of the entry that was composed last.
    composed: usize,
    /// Pulses left, and when one was last added.
    pulses: (u64, Duration),
    /// The last pulse found no room on the disk: no immediate pulses until one succeeds.
    pub cramped: bool,
}

/// Writer, epoch and seq of an entry, read from its header.
pub(crate) fn stamp(entry: &[u8]) -> Option<(u64, u64, u64)> {
    let head = entry.get(..HEADER_BYTES)?;
    let number = |at: usize| u64::from_le_bytes(head[at..at + 8].try_into().unwrap_or_default());
    Some((number(8), number(16), number(24)))
}

impl Lead {
    /// Starts to lead in this term. `writer` is the random number of this run of the node.
    pub fn new(
        term: u64,
        barrier: u64,
        writer: u64,
        clock: Clock,
        elapsed: Duration,
        channel: LoopChannel,
    ) -> Lead {
        Lead {
            term,
            barrier,
            is_open: false,
            writer,
            epoch: 0,
            seq: 0,
            clock,
            reserved: FairQueue::default(),
            normal: FairQueue::default(),
            replies: PendingReplies::new(channel),
            flights: Flights::default(),
            composed: 0,
            pulses: (PULSES, elapsed),
            cramped: false,
        }
    }

    /// Queues a request.
    pub fn take(&mut self, item: Item) {
        match item.submission.class {
            Class::Normal => self.normal.push(item),
            _ => self.reserved.push(item),
        }
    }

    /// Whether anything waits to be written. Withdrawals may depend on entries in flight, so they start no further one.
    pub fn has_requests(&self) -> bool {
        self.has_queued() || (self.replies.has_absent() && self.is_free())
    }

    /// Whether requests of callers wait to be written.
    pub fn has_queued(&self) -> bool {
        !self.reserved.is_empty() || !self.normal.is_empty()
    }

    /// Whether no entry is in flight.
    pub fn is_free(&self) -> bool {
        self.flights.is_empty()
    }

    /// Composes the next entry of the epoch from these requests.
    ///
    /// A node that is `alone` names its outcomes, so that a later start notices if it computes others.
    /// In a cluster a wrong outcome of the leader would stop every other member.
    pub fn compose<'r>(
        &mut self,
        replica: &Replica,
        alone: bool,
        requests: impl Iterator<Item = &'r Request> + Clone,
    ) -> Vec<u8> {
        let (known, known_digest) = match alone {
            true => (replica.fold.index(), replica.fold.outcomes()),
            false => Default::default(),
        };
        let header = Header {
            fold_version: FOLD_VERSION,
            writer: self.writer,
            epoch: Epoch(self.epoch),
            seq: self.seq + 1,
            time: Millis(self.clock.now(&*replica.shared.source)),
            known,
            known_digest,
        };
        let entry = compose(&header, requests);
        self.composed = entry.len();
        entry
    }

    /// Makes the next entry start an epoch. Time continues from the newest entry, which may have arrived after this term began.
    pub fn begin_epoch(&mut self, replica: &Replica, clock: Clock) {
        (self.epoch, self.seq) = (replica.fold.epoch().0 + 1, 0);
        self.clock = clock;
    }

    /// Records that the last composed entry was proposed, with its waiting callers.
    pub fn proposed(&mut self, own: Vec<Option<Waiter>>, has_mark: bool, begun: Duration) {
        self.seq += 1;
        self.flights.push(Flight { seq: self.seq, own, bytes: self.composed, has_mark, begun });
    }

    /// The waiting callers of this entry, if it is the oldest in flight. `counts`: it was folded, not skipped.
    pub fn lands(&mut self, entry: &[u8], counts: bool, now: Duration) -> Vec<Option<Waiter>> {
        let ours = stamp(entry).filter(|(writer, epoch, _)| (*writer, *epoch) == (self.writer, self.epoch));
        let Some(flight) = ours.and_then(|(.., seq)| self.flights.land(seq, now)) else { return Vec::new() };
        self.is_open |= counts;
        flight.own
    }

    /// Uses up one pulse if any are left. One per second is added, so that deadlines that are close together share an entry.
    pub fn may_pulse(&mut self, elapsed: Duration) -> bool {
        let (left, since) = self.pulses;
        let back = elapsed.saturating_sub(since).as_secs();
        let left = (left + back).min(PULSES);
        self.pulses = (left, if left == PULSES { elapsed } else { since + Duration::from_secs(back) });
        self.pulses.0 = left.saturating_sub(1);
        left > 0
    }

    /// Milliseconds until a pulse is available.
    pub fn pulse_in(&self, elapsed: Duration) -> u64 {
        match self.pulses {
            (0, since) => 1000u64.saturating_sub(elapsed.saturating_sub(since).as_millis() as u64),
            _ => 0,
        }
    }

    /// Stops leading and answers all callers, also of these queries. The outcome of the entries in flight is unknown.
    pub fn end(mut self, shared: &Shared, questions: VecDeque<WaitingQuery>, why: &str) {
        let fault = Fault::Unavailable(format!("{why}; retry with the same request key"));
        std::mem::take(&mut self.flights).into_callers().for_each(Waiter::unknown);
        let mut never = Vec::new();
        for line in [&mut self.reserved, &mut self.normal] {
            line.take(&mut Batch { requests: usize::MAX, bytes: usize::MAX }, &mut never);
        }
        for item in never {
            shared.queues.depth(item.submission.class).leave(item.size());
            let _ = item.answer.send(Err(fault.clone()));
        }
        self.replies.close(&fault);
        for WaitingQuery { question, .. } in questions {
            shared.queues.questions.leave(question.query.len());
            let _ = question.answer.send(Err(AskError::Fault(fault.clone())));
        }
    }
}
