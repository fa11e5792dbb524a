//! The pool: one background thread per node that fills future segments of all its disk logs with zeros.
//!
//! It is throttled, so that filling does not slow down flushes.
//! A log that is faster than the pool writes large frames and gains little from filled files, so it allocates a file
//! without filling it. Measurements without the throttle showed that filling then takes the bandwidth the log needs.
//!
//! It also limits how many of its logs keep their last segment open, so that thousands need few descriptors.
//!
//! Without a thread ([`Pool::none`]) each log fills its files when it needs them.
//! That is enough for tools and tests, but too slow for a node.

use std::collections::VecDeque;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::thread::JoinHandle;
use std::time::Duration;

use super::spares::Spares;

/// 64 MiB/s: at most a tenth of what small local disks can write.
const BYTES_PER_SECOND: u64 = 64 << 20;
/// How many logs keep their last segment open.
const SEATS: usize = 32;

/// The right to keep a file open, until it is dropped.
pub(super) type Seat = Arc<()>;

/// Fills segments ahead, for all disk logs of a node.
pub struct Pool {
    shared: Arc<Shared>,
    seats: Seat,
    thread: Option<JoinHandle<()>>,
}

#[derive(Default)]
struct Shared {
    state: Mutex<State>,
    changed: Condvar,
}

#[derive(Default)]
struct State {
    jobs: VecDeque<Job>,
    working: bool,
    stopped: bool,
}

struct Job {
    spares: Arc<Spares>,
    bytes: u64,
}

impl Shared {
    fn lock(&self) -> MutexGuard<'_, State> {
        self.state.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

impl Pool {
    /// Starts a pool with the default throttle of 64 MiB/s.
    pub fn start() -> Arc<Pool> {
        Pool::throttled(BYTES_PER_SECOND)
    }

    /// Starts a pool that writes at most this many bytes per second.
    pub fn throttled(bytes_per_second: u64) -> Arc<Pool> {
        let shared = Arc::<Shared>::default();
        let worker = shared.clone();
        let rate = bytes_per_second.max(1);
        // If the system provides no thread, logs fill their files themselves.
        let thread =
            std::thread::Builder::new().name("log-pool".into()).spawn(move || work(&worker, rate)).ok();
        Arc::new(Pool { shared, seats: Seat::default(), thread })
    }

    /// No pool: logs fill their files themselves.
    pub fn none() -> Arc<Pool> {
        Arc::new(Pool { shared: Arc::default(), seats: Seat::default(), thread: None })
    }

    /// Whether the pool has a thread.
    pub(super) fn is_running(&self) -> bool {
        self.thread.is_some()
    }

    /// A seat, if one is free.
    pub(super) fn seat(&self) -> Option<Seat> {
        (self.is_running() && Arc::strong_count(&self.seats) <= SEATS).then(|| self.seats.clone())
    }

    /// Orders one spare segment for a log, unless one is already ordered.
    pub(super) fn order(&self, spares: &Arc<Spares>, bytes: u64) {
        if self.is_running() && spares.order() {
            self.shared.lock().jobs.push_back(Job { spares: spares.clone(), bytes });
            self.shared.changed.notify_all();
        }
    }

    /// Waits until all orders are done.
    pub fn settle(&self) {
        let mut state = self.shared.lock();
        while state.working || !state.jobs.is_empty() {
            state = self.shared.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
        }
    }
}

impl Drop for Pool {
    fn drop(&mut self) {
        self.shared.lock().stopped = true;
        self.shared.changed.notify_all();
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
        }
    }
}

fn work(shared: &Shared, rate: u64) {
    let mut pace = |piece: usize| {
        let pause = Duration::from_micros(piece as u64 * 1_000_000 / rate);
        std::thread::sleep(pause);
    };
    while let Some(job) = next(shared) {
        job.spares.fill_order(job.bytes, &mut pace);
        shared.lock().working = false;
        shared.changed.notify_all();
    }
}

fn next(shared: &Shared) -> Option<Job> {
    let mut state = shared.lock();
    loop {
        if state.stopped {
            return None;
        }
        if let Some(job) = state.jobs.pop_front() {
            state.working = true;
            return Some(job);
        }
        state = shared.changed.wait(state).unwrap_or_else(PoisonError::into_inner);
    }
}
