//! Payload readers: threads that add payloads from the log to answers and send them.
//!
//! ```text
//!   replies to commands ──────▶ ┐  first
//!                               ├──▶ payload reader ── 1 MiB of the log ──▶ complete? ──▶ send
//!   answers to queries ───────▶ ┘  all readers but one                            │ not yet
//!            ▲                                                                    │
//!            └─────────────────────── back of the queue ◀─────────────────────────┘
//! ```
//!
//! Complete answers do not pass through this module.
//! Answers with missing payloads leave the loop unfinished, so that no loop waits for the disk.
//!
//! Invariants:
//! - Every caller gets an answer, even if completing it panics.
//! - Replies to commands never wait behind queries: one reader is reserved for them.
//! - A query that needs much of the log takes turns with the others.

use crate::common::fault::{AskError, Fault, panic_text};
use crate::common::request::Answer;
use crate::space::queues::pending::{Ended, Outcome};
use crate::space::shared::Shared;
use crate::store::history::fill_in;
use crate::support::mutex::locked;
use std::collections::VecDeque;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use synod_core::json::Hole;
use tokio::sync::oneshot;

/// The number of payload readers of a node. Several are useful because disks and caches serve requests in parallel.
pub const PAYLOAD_READERS: usize = 3;

/// Bytes of the log read for one answer before the next one gets its turn.
const TURN: u64 = 1 << 20;

/// An answer that is begun waits for at most so many others. That bounds the memory of all such answers.
const BEGUN_MAX: usize = 8;

/// The receiver of an answer, with the answer.
pub enum To {
    /// The outcome of a command.
    Settled(oneshot::Sender<Ended>, Ended),
    /// The answer to a query.
    Asked(oneshot::Sender<Result<Answer, AskError>>, Answer),
}

/// An answer to complete.
struct Completion {
    shared: Arc<Shared>,
    to: To,
    holes: Vec<Hole>,
    /// The payloads found so far.
    shown: Vec<Option<String>>,
}

impl Completion {
    fn is_query(&self) -> bool {
        matches!(self.to, To::Asked(..))
    }

    /// Whether the caller is gone. Its outcome is then withdrawn by the guard.
    fn is_over(&self) -> bool {
        match &self.to {
            To::Settled(to, _) => to.is_closed(),
            To::Asked(to, _) => to.is_closed(),
        }
    }

    /// Works for one turn; returns the answer if it is still incomplete.
    fn run(mut self) -> Option<Completion> {
        if self.is_over() {
            return None;
        }
        let Completion { shared, holes, shown, .. } = &mut self;
        let look = || shared.files.history.look_on(holes, shown, TURN);
        let looked = catch_unwind(AssertUnwindSafe(look)).unwrap_or_else(|panic| {
            let why = format!("reading payloads panicked: {}; report this bug", panic_text(&*panic));
            shared.degrade("payload reader", Some(why.clone()));
            Err(Fault::Unavailable(why))
        });
        match looked {
            Ok(false) => return Some(self),
            Ok(true) => self.end(None),
            Err(fault) => self.end(Some(fault)),
        }
        None
    }

    fn end(self, fault: Option<Fault>) {
        let Completion { to, holes, shown, .. } = self;
        match to {
            To::Settled(to, ended) => {
                let _ = to.send(ended.and_then(|mut settled| {
                    if let Outcome::Replied { json } | Outcome::Repeated { json, .. } = &mut settled.outcome {
                        // The command was executed but its reply cannot be shown: take back what it granted, as if the reply had been lost.
                        fault.map_or(Ok(()), |_| Err(Fault::Unknown))?;
                        fill_in(json, &holes, shown);
                    }
                    Ok(settled)
                }));
            }
            To::Asked(to, mut answer) => {
                let _ = to.send(match fault {
                    Some(fault) => Err(AskError::Fault(fault)),
                    None => {
                        fill_in(&mut answer.json, &holes, shown);
                        answer.sift();
                        Ok(answer)
                    }
                });
            }
        }
    }
}

/// The queue of incomplete answers.
#[derive(Default)]
struct Queue {
    settled: VecDeque<Completion>,
    asked: VecDeque<Completion>,
    /// The number of payload readers that work on a query.
    asking: usize,
    /// The last sender is gone.
    over: bool,
}

impl Queue {
    /// The next answer to work on.
    fn next(&mut self) -> Option<Completion> {
        let settled = self.settled.pop_front();
        settled.or_else(|| if self.asking + 1 < PAYLOAD_READERS { self.asked.pop_front() } else { None })
    }

    fn put(&mut self, completion: Completion, behind: usize) {
        let line = if completion.is_query() { &mut self.asked } else { &mut self.settled };
        line.insert(behind.min(line.len()), completion);
    }
}

#[derive(Default)]
struct Work {
    queue: Mutex<Queue>,
    news: Condvar,
}

impl Work {
    fn work(&self) {
        let mut queue = locked(&self.queue);
        loop {
            let Some(completion) = queue.next() else {
                if queue.over {
                    return;
                }
                queue = self.news.wait(queue).unwrap_or_else(PoisonError::into_inner);
                continue;
            };
            let is_query = completion.is_query();
            queue.asking += usize::from(is_query);
            drop(queue);
            let rest = completion.run();
            queue = locked(&self.queue);
            queue.asking -= usize::from(is_query);
            rest.into_iter().for_each(|rest| queue.put(rest, BEGUN_MAX));
            // Another reader may have been waiting to start on a query.
            self.news.notify_one();
        }
    }
}

/// Sends answers to the payload readers. Cheap to clone; the threads end when the last clone is dropped.
#[derive(Clone)]
pub struct PayloadReaders(Arc<Sender>);

struct Sender(Arc<Work>);

impl Drop for Sender {
    fn drop(&mut self) {
        locked(&self.0.queue).over = true;
        self.0.news.notify_all();
    }
}

impl PayloadReaders {
    /// The sender, and the function that each reader thread runs.
    pub fn new() -> (PayloadReaders, impl Fn() + Clone + Send + 'static) {
        let work = Arc::<Work>::default();
        let sender = PayloadReaders(Arc::new(Sender(work.clone())));
        (sender, move || work.work())
    }

    /// Queues an answer whose `holes` have to be filled from the log of this space.
    pub fn send(&self, shared: &Arc<Shared>, to: To, holes: Vec<Hole>) {
        let completion = Completion { shared: shared.clone(), to, holes, shown: Vec::new() };
        locked(&self.0.0.queue).put(completion, usize::MAX);
        self.0.0.news.notify_one();
    }
}
