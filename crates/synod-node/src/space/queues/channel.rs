//! Messages to a loop: one channel per thread, each message addressed to a space.

use super::intake::Item;
use crate::common::fault::{AskError, Trouble};
use crate::common::request::Answer;
use crate::space::Space;
use crate::space::shared::Shared;
use crate::space::upkeep::checkpointer::Made;
use crate::support::mutex::locked;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;
use synod_core::fold::Fold;
use synod_core::ids::Index;
use synod_core::machines::space::Absent;
use synod_log::Log;
use tokio::sync::mpsc::UnboundedSender;
use tokio::sync::oneshot;

/// A message to a loop.
pub(crate) enum Message {
    /// A request for the log.
    Submit(u32, Box<Item>),
    /// A query.
    Ask(u32, Box<Inquiry>),
    /// The caller that waited for this submission is gone.
    Gone(u32, u64),
    /// A reply that granted something was dropped before it was written.
    Unwritten(u32, Box<Absent>),
    /// A listener wants to read the event log up to the newest durable index.
    Flush(u32),
    /// The checkpointer has finished, after this much work.
    Made(u32, Made, Duration),
    /// Short work on the log, done by the loop that owns it. It returns only faults that are fatal.
    Log(u32, LogWork),
    /// Adopt this space.
    Open(Box<Space>),
    /// Take all of these before the next turn.
    All(Vec<Message>),
    /// Close this space.
    Close(u32),
    /// The sequencer of this space has news.
    Wake(u32),
    /// Look at all spaces, and read the clock again.
    Nudge,
    /// Finish current work, close every log and end.
    Stop,
}

/// Work on the log between two turns.
pub(crate) type LogWork = Box<dyn FnOnce(&mut dyn Log, &Fold) -> Result<(), synod_log::Fault> + Send>;

/// A query in progress.
pub(crate) struct Inquiry {
    pub principal: Box<str>,
    /// Machine tag, verb tag, record.
    pub query: Vec<u8>,
    pub reply: &'static [synod_core::record::Field],
    pub machine: u8,
    /// The answer must reflect at least this index.
    pub min_index: Index,
    /// Any replica may answer, from the state that it has.
    pub stale: bool,
    /// When the query arrived, on the node's monotonic clock.
    pub since: Duration,
    pub answer: oneshot::Sender<Result<Answer, AskError>>,
}

/// The address of a space in its loop.
#[derive(Clone, Debug)]
pub(crate) struct LoopChannel {
    pub to: UnboundedSender<Message>,
    pub space: u32,
}

impl LoopChannel {
    /// Sends a message; false when the loop has ended.
    pub fn send(&self, message: Message) -> bool {
        self.to.send(message).is_ok()
    }

    /// Runs `work` on the log in the loop and waits for the result. Never called by the loop itself.
    pub fn with_log<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut dyn Log) -> Result<T, synod_log::Fault> + Send + 'static,
    ) -> Result<T, Trouble> {
        self.with_state(|log, _| work(log))
    }

    /// The same with the state that belongs to the log.
    pub fn with_state<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut dyn Log, &Fold) -> Result<T, synod_log::Fault> + Send + 'static,
    ) -> Result<T, Trouble> {
        let result = Arc::new(Mutex::new(None));
        let place = result.clone();
        self.wait_for(Box::new(move |log, fold| {
            let done = work(log, fold);
            let fatal = done.as_ref().err().filter(|fault| fault.is_fatal()).cloned();
            *locked(&place) = Some(done);
            fatal.map_or(Ok(()), Err)
        }));
        let done = locked(&result).take();
        Ok(done.ok_or(Trouble::Over)??)
    }

    /// Ensures that the newest entries can be read from the files of the log. Never called by the loop itself.
    pub fn flush_log(&self, shared: &Shared) {
        if shared.flushes_late.load(Relaxed) {
            // A fault ends the node.
            let _ = self.with_log(|log| log.sync());
        }
    }

    /// Blocks until the loop has done the work or dropped it.
    fn wait_for(&self, work: LogWork) {
        // No message is sent: the channel closes when the work is done or dropped.
        let (ends, end) = mpsc::channel::<Message>();
        let work = move |log: &mut dyn Log, fold: &Fold| {
            let _ends = ends;
            work(log, fold)
        };
        self.send(Message::Log(self.space, Box::new(work)));
        let _ = end.recv();
    }

    /// Reports that the caller of submission `id` is gone.
    pub fn gone(&self, id: u64) {
        self.send(Message::Gone(self.space, id));
    }
}
