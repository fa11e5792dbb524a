//! The entries that are proposed and not folded yet, and when another may join them.
//!
//! Each entry has a fixed cost, so members that are close together have one in flight, and requests collect for the next.
//! If even the fastest entry takes milliseconds, the time is spent on the link or the disk.
//! Then another starts after a tenth of that time, so that no request waits for a second round trip.

use crate::space::queues::replies::Waiter;
use std::collections::VecDeque;
use std::time::Duration;

/// The most entries in flight, and the bytes above which no other is added.
const MOST: (usize, usize) = (16, 256 << 10);
/// If entries are faster than this, there is one at a time.
const SLOW: Duration = Duration::from_millis(3);
/// The fastest entry is remembered for one or two such periods.
const PERIOD: Duration = Duration::from_secs(2);

/// A proposed entry.
pub(crate) struct Flight {
    pub seq: u64,
    /// The waiting caller of each of its requests.
    pub own: Vec<Option<Waiter>>,
    pub bytes: usize,
    /// It ends with the mark for a checkpoint.
    pub has_mark: bool,
    pub begun: Duration,
}

/// See the [module](self).
#[derive(Default)]
pub(crate) struct Flights {
    all: VecDeque<Flight>,
    /// The fastest entry of the previous and of this period, and when this one began.
    fastest: (Option<Duration>, Option<Duration>, Duration),
}

impl Flights {
    pub fn is_empty(&self) -> bool {
        self.all.is_empty()
    }

    pub fn has_mark(&self) -> bool {
        self.all.iter().any(|flight| flight.has_mark)
    }

    pub fn push(&mut self, flight: Flight) {
        self.all.push_back(flight);
    }

    /// Removes the oldest entry, if it has this number.
    pub fn land(&mut self, seq: u64, now: Duration) -> Option<Flight> {
        let flight =
            self.all.front().is_some_and(|oldest| oldest.seq == seq).then(|| self.all.pop_front())??;
        let (before, current, since) = &mut self.fastest;
        if now.saturating_sub(*since) > PERIOD {
            (*before, *since) = (current.take(), now);
        }
        let took = now.saturating_sub(flight.begun);
        *current = Some(current.map_or(took, |fastest| fastest.min(took)));
        Some(flight)
    }

    /// When another entry may join those in flight; `None` if there is none, or one has to land first.
    pub fn next_at(&self) -> Option<Duration> {
        let (newest, (before, current, _)) = (self.all.back()?, self.fastest);
        let fastest = before.into_iter().chain(current).min().filter(|fastest| *fastest >= SLOW)?;
        let bytes: usize = self.all.iter().map(|flight| flight.bytes).sum();
        (self.all.len() < MOST.0 && bytes < MOST.1).then(|| newest.begun + fastest / 10)
    }

    /// The callers of all entries.
    pub fn callers(&self) -> impl Iterator<Item = &Waiter> {
        self.all.iter().flat_map(|flight| &flight.own).flatten()
    }

    /// Ends all flights, and returns their callers.
    pub fn into_callers(self) -> impl Iterator<Item = Waiter> {
        self.all.into_iter().flat_map(|flight| flight.own).flatten()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const fn ms(ms: u64) -> Duration {
        Duration::from_millis(ms)
    }

    /// Flights whose first entry took this long, with a second one that began at 100 ms.
    fn after(took: Duration, bytes: usize) -> Flights {
        let flight = |seq, begun| Flight { seq, own: Vec::new(), bytes, has_mark: false, begun };
        let mut flights = Flights::default();
        flights.push(flight(1, ms(0)));
        assert!(flights.next_at().is_none() && flights.land(2, took).is_none());
        flights.land(1, took).unwrap();
        flights.push(flight(2, ms(100)));
        flights
    }

    #[test]
    fn only_small_entries_on_a_slow_link_share_it() {
        assert_eq!(after(ms(10), 100).next_at(), Some(ms(101)));
        assert_eq!(after(ms(1), 100).next_at(), None);
        assert_eq!(after(ms(10), 1 << 20).next_at(), None);
    }
}
