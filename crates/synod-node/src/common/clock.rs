//! The clock of a space: the time that its next entry gets.
//!
//! ```text
//!   time = last entry's time + elapsed time, including sleep
//!
//!   system clock off by up to 5 s    corrected by at most a tenth of the elapsed time
//!   ahead by up to 30 days           followed at once, as after a pause: nothing expires by it, and lease holders get a grace period
//!   ahead by more                    ignored until `space.accept_clock`
//!   behind                           time runs a tenth slower; `space.accept_clock` sets it back at once
//! ```
//!
//! A loop that reads its clock much later than planned was paused, or its machine slept; that is a [`Step`], too.
//! Otherwise time never goes back and never stops, so every lease ends.
//! [`Clock`] does no I/O; system time and elapsed time come from a [`Source`], which tests can control.

use crate::support::mutex::locked;
use crate::support::stamp::now_ms;
use rustix::time::{ClockId, clock_gettime};
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Up to this difference the system clock is followed gradually.
const NEAR_MS: u64 = 5_000;
/// A system clock that is further ahead is probably wrong and needs an operator's confirmation.
const FAR_MS: u64 = 30 * 24 * 3_600_000;
/// A loop that reads its clock this much later than planned was not running.
const LATE: Duration = Duration::from_secs(1);
/// How often a loop checks whether it was paused: while a deadline is near, and while it is far.
const LOOK_MS: (u64, u64) = (500, 5_000);
/// A deadline within this time is near.
const SOON_MS: u64 = 60_000;
/// The clock is corrected by at most one part in this many of the elapsed time.
const SLEW: u64 = 10;

/// A source of time.
pub trait Source: Send + Sync + std::fmt::Debug {
    /// Milliseconds since 1970.
    fn wall_ms(&self) -> u64;
    /// Time since a fixed point; never goes back, and includes time during which the machine slept.
    fn elapsed(&self) -> Duration;
    /// How long to sleep in real time until `ms` have passed on this clock; `None`: until the loop gets a message.
    fn sleep_for(&self, ms: u64) -> Option<Duration>;
    /// The processor time that the calling thread has used. It does not count how long the thread waited for the processor.
    fn worked(&self) -> Duration {
        self.elapsed()
    }
}

/// The system's clocks.
#[derive(Debug, Default)]
pub struct System;

impl Source for System {
    fn wall_ms(&self) -> u64 {
        now_ms()
    }
    fn elapsed(&self) -> Duration {
        synod_host::uptime()
    }
    fn sleep_for(&self, ms: u64) -> Option<Duration> {
        Some(Duration::from_millis(ms))
    }
    fn worked(&self) -> Duration {
        let worked = clock_gettime(ClockId::ThreadCPUTime);
        Duration::new(worked.tv_sec as u64, worked.tv_nsec as u32)
    }
}

/// Clocks that move only when a test sets them. Call [`crate::node::Node::knock`] afterwards.
#[derive(Debug)]
pub struct Driven {
    wall: AtomicU64,
    elapsed: AtomicU64,
}

impl Driven {
    /// A clock that starts at `wall_ms`.
    pub fn at(wall_ms: u64) -> Driven {
        Driven { wall: AtomicU64::new(wall_ms), elapsed: AtomicU64::new(0) }
    }

    /// Advances both clocks by `ms`.
    pub fn advance(&self, ms: u64) {
        self.wall.fetch_add(ms, SeqCst);
        self.elapsed.fetch_add(ms, SeqCst);
    }

    /// Sets only the system clock, like an operator or a faulty time server.
    pub fn set_wall(&self, ms: u64) {
        self.wall.store(ms, SeqCst);
    }
}

impl Source for Driven {
    fn wall_ms(&self) -> u64 {
        self.wall.load(SeqCst)
    }
    fn elapsed(&self) -> Duration {
        Duration::from_millis(self.elapsed.load(SeqCst))
    }
    fn sleep_for(&self, _: u64) -> Option<Duration> {
        None
    }
}

/// An irregular step of time that must be logged before anything else.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// The space was not reachable for this many milliseconds.
    GoOn(u64),
    /// The time of the space goes back to this value.
    TurnBack(u64),
}

/// The current time of a space. See the [module](self).
#[derive(Clone, Debug)]
pub struct Clock {
    /// Microseconds since 1970.
    time: u64,
    /// The elapsed time at which `time` was valid.
    then: Duration,
    /// When the loop planned to read this clock next; `None` if it waits for a message.
    next: Option<Duration>,
    /// The system clock minus `time` at the last reading, in microseconds.
    off: i64,
    /// An operator confirmed the system clock: follow it, however large the difference.
    accepted: bool,
    /// A system clock that is ahead by more milliseconds than this needs confirmation.
    far_ms: u64,
}

impl Clock {
    /// A clock that continues from `last_ms`, the last time at which the space was served; zero if there is none.
    pub fn new(last_ms: u64, source: &dyn Source) -> Clock {
        let wall = source.wall_ms();
        let is_believed = last_ms == 0 || wall.saturating_sub(last_ms) <= FAR_MS;
        let time = if is_believed { last_ms.max(wall) } else { last_ms };
        let off = (wall as i64 - time as i64) * 1000;
        let then = source.elapsed();
        Clock { time: time * 1000, then, next: None, off, accepted: false, far_ms: FAR_MS }
    }

    /// A clock that continues from that of another leader: its time at a moment, by the elapsed time of this node.
    ///
    /// The system clocks of the two may differ. It is unknown which is right, and time must not jump whenever the leader changes.
    pub fn taken_over(last_ms: u64, (time_ms, at): (u64, Duration), source: &dyn Source) -> Clock {
        let passed = source.elapsed().saturating_sub(at);
        let time = (time_ms + passed.as_millis() as u64).max(last_ms) * 1000;
        Clock { time, far_ms: NEAR_MS, ..Clock::new(last_ms, source) }
    }

    /// The time at the last reading.
    fn read(&self) -> (u64, Duration) {
        (self.time / 1000, self.then)
    }

    /// The time now, in milliseconds since 1970.
    pub fn now(&mut self, source: &dyn Source) -> u64 {
        let (elapsed, wall) = (source.elapsed(), source.wall_ms() * 1000);
        let passed = elapsed.saturating_sub(self.then).as_micros() as u64;
        self.then = elapsed;
        self.time += passed;
        self.off = wall as i64 - self.time as i64;
        match self.off {
            // Larger differences are handled by `step`, or need confirmation.
            0.. if self.off as u64 <= NEAR_MS * 1000 => self.time += (self.off as u64).min(passed / SLEW),
            0.. => {}
            _ => self.time -= self.off.unsigned_abs().min(passed / SLEW),
        }
        self.time / 1000
    }

    /// An irregular step that must be logged before anything else. The clock has already moved when this returns.
    pub fn step(&mut self, source: &dyn Source) -> Option<Step> {
        let late = self.next.take().map_or(Duration::ZERO, |next| source.elapsed().saturating_sub(next));
        self.now(source);
        let ahead = self.off.max(0) as u64 / 1000;
        let accepted = std::mem::take(&mut self.accepted);
        if accepted && self.off < -(NEAR_MS as i64 * 1000) {
            self.time = (self.time as i64 + self.off) as u64;
            self.off = 0;
            return Some(Step::TurnBack(self.time / 1000));
        }
        let leap = if ahead > NEAR_MS && (ahead <= self.far_ms || accepted) { ahead } else { 0 };
        self.time += leap * 1000;
        self.off -= leap as i64 * 1000;
        let late = if late > LATE { late.as_millis() as u64 } else { 0 };
        (leap + late > 0).then_some(Step::GoOn(leap + late))
    }

    /// Records that the loop will read the clock again after `sleep` at the latest; `None`: when it gets a message.
    pub fn rest(&mut self, sleep: Option<Duration>) {
        self.next = sleep.map(|sleep| self.then + sleep);
    }

    /// How long a loop with a deadline in `due` ms may sleep without checking whether it was paused.
    pub fn watch_ms(due: u64) -> u64 {
        if due <= SOON_MS { LOOK_MS.0 } else { LOOK_MS.1 }
    }

    /// An operator confirmed the system clock: the next step follows it.
    pub fn accept(&mut self) {
        self.accepted = true;
    }

    /// The difference to the system clock in milliseconds, if it needs an operator.
    pub fn disagrees(&self) -> Option<i64> {
        let off = self.off / 1000;
        (off.unsigned_abs() > NEAR_MS).then_some(off)
    }
}

/// The time of a space in a cluster: set by the loop of the leader, sent to the other members, and continued by the next leader.
#[derive(Debug)]
pub struct SharedClock {
    source: Arc<dyn Source>,
    known: Mutex<Known>,
}

#[derive(Debug, Default)]
struct Known {
    /// The time at a moment; `None` before a leader was known.
    time: Option<(u64, Duration)>,
    /// This member leads, and the time is its own.
    leads: bool,
}

impl SharedClock {
    /// A clock without a time.
    pub fn new(source: Arc<dyn Source>) -> SharedClock {
        SharedClock { source, known: Mutex::default() }
    }

    /// Sets the time of this member if it leads.
    pub fn set(&self, clock: Option<&Clock>) {
        let mut known = locked(&self.known);
        known.leads = clock.is_some();
        known.time = clock.map(Clock::read).or(known.time);
    }

    /// The newest known time, and when it was valid.
    pub fn last(&self) -> Option<(u64, Duration)> {
        locked(&self.known).time
    }
}

impl synod_raft::Clock for SharedClock {
    fn now(&self) -> Option<u64> {
        let known = locked(&self.known);
        let (time, at) = known.time.filter(|_| known.leads)?;
        Some(time + self.source.elapsed().saturating_sub(at).as_millis() as u64)
    }

    fn hear(&self, time: u64) {
        let mut known = locked(&self.known);
        if !known.leads {
            known.time = Some((time, self.source.elapsed()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const DAY: u64 = 24 * 3_600_000;

    #[test]
    fn a_small_difference_is_corrected_slowly() {
        let source = Driven::at(100_000);
        let mut clock = Clock::new(0, &source);
        assert_eq!(clock.now(&source), 100_000);
        source.set_wall(102_000);
        source.advance(1_000);
        assert_eq!(clock.now(&source), 101_100, "a second and a tenth");
        source.set_wall(100_000);
        source.advance(1_000);
        assert_eq!(clock.now(&source), 102_000, "a tenth less than the elapsed time, 102,100");
        assert_eq!((clock.disagrees(), clock.step(&source)), (None, None));
    }

    #[test]
    fn a_jump_ahead_is_followed_as_after_a_pause() {
        let source = Driven::at(DAY);
        let mut clock = Clock::new(0, &source);
        source.set_wall(21 * DAY);
        assert_eq!(clock.now(&source), DAY, "not without a step");
        assert_eq!(clock.step(&source), Some(Step::GoOn(20 * DAY)));
        assert_eq!((clock.now(&source), clock.disagrees(), clock.step(&source)), (21 * DAY, None, None));
    }

    #[test]
    fn a_jump_by_more_than_thirty_days_needs_confirmation() {
        let source = Driven::at(400 * DAY);
        for mut clock in [Clock::new(DAY, &source), Clock::new(369 * DAY, &source)] {
            let before = clock.now(&source);
            assert_eq!(clock.step(&source), None);
            source.advance(1_000);
            assert_eq!(clock.now(&source), before + 1_000, "time still advances");
            assert!(clock.disagrees().is_some());
            clock.accept();
            assert!(matches!(clock.step(&source), Some(Step::GoOn(away)) if away > 30 * DAY));
            assert_eq!(clock.now(&source), source.wall_ms());
        }
        assert_eq!(Clock::new(371 * DAY, &source).now(&source), source.wall_ms(), "29 days are accepted");
    }

    #[test]
    fn time_from_the_future_goes_back_only_after_confirmation() {
        let source = Driven::at(50_000);
        let mut clock = Clock::new(90_000, &source);
        let mut last = clock.now(&source);
        assert_eq!((last, clock.disagrees()), (90_000, Some(-40_000)));
        for step in [0, 1, 5, 1_000, 100_000] {
            source.advance(step);
            assert_eq!(clock.step(&source), None);
            let now = clock.now(&source);
            assert!(now >= last && now <= last + step, "it runs slower");
            last = now;
        }
        clock.accept();
        assert_eq!(clock.step(&source), Some(Step::TurnBack(source.wall_ms())));
        assert_eq!((clock.now(&source), clock.disagrees()), (source.wall_ms(), None));
    }

    #[test]
    fn a_new_leader_continues_the_time_of_the_last_one() {
        let source = Driven::at(10 * DAY);
        source.advance(5_000);
        // Its own system clock is an hour ahead of the time of the last leader.
        let heard = (10 * DAY - 3_600_000, Duration::from_millis(4_000));
        let mut clock = Clock::taken_over(1_000, heard, &source);
        assert_eq!(clock.step(&source), None);
        assert_eq!(clock.now(&source), 10 * DAY - 3_599_000, "a second has passed since the last message");
        assert_eq!(clock.disagrees().map(|off| off / 60_000), Some(60));
    }

    #[test]
    fn a_loop_that_reads_its_clock_late_was_not_running() {
        let source = Driven::at(DAY);
        let mut clock = Clock::new(0, &source);
        clock.now(&source);
        clock.rest(Some(Duration::from_millis(500)));
        source.advance(1_400);
        assert_eq!(clock.step(&source), None, "a busy machine");
        clock.rest(Some(Duration::from_millis(500)));
        source.advance(6_500);
        assert_eq!(clock.step(&source), Some(Step::GoOn(6_000)));
        clock.rest(None);
        source.advance(DAY);
        assert_eq!(clock.step(&source), None, "it waited for a request");
    }
}
