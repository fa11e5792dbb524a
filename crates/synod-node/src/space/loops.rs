//! The loops: threads, each with one channel, some spaces, and the sockets that are served next to them.
//!
//! ```text
//!   drain the channel ─▶ a turn for each space that has work ─▶ repeat
//!          │ nothing
//!          ▼
//!   those spaces read the clock and set an alarm ─▶ sleep until the next message or alarm
//! ```
//!
//! Under load there are no timers and no sleep: all requests that arrive during one flush form the next entry.
//! A space without a message or an alarm is not looked at, so idle spaces cost nothing.
//! A turn blocks the thread, including its flush; sockets are served between two turns.

use super::queues::channel::Message;
use super::{Fatal, Space};
use crate::support::task::Work;
use std::collections::{BTreeMap, BTreeSet};
use std::pin::Pin;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use tokio::runtime::{Builder, Runtime};
use tokio::sync::mpsc::UnboundedReceiver as Receiver;
use tokio::task::yield_now;
use tokio::time::{Instant, Sleep, sleep};

/// Called when a node cannot continue. By default it prints the reason and ends the process.
pub type OnFatal = Arc<dyn Fn(&str) + Send + Sync>;

/// After this many answers in one turn, wait briefly for the callers' next requests before writing the next entry.
const CROWD: usize = 8;

/// The longest sleep.
const SLEEP_MAX: Duration = Duration::from_secs(3_600);

/// The runtime for the thread of a loop. All sockets that are ready are served before it looks for more.
pub(crate) fn runtime() -> std::io::Result<Runtime> {
    Builder::new_current_thread().enable_all().event_interval(4_096).build()
}

/// A space in its loop.
struct Placed {
    space: Space,
    is_awake: bool,
    alarm: Option<Instant>,
}

/// One thread with its spaces.
pub(crate) struct Loop {
    inbox: Receiver<Message>,
    spaces: BTreeMap<u32, Placed>,
    /// The spaces that have to read the clock before the loop sleeps.
    awake: Vec<u32>,
    alarms: BTreeSet<(Instant, u32)>,
    /// Rises with each piece of work, and is zero between them: another thread can see that the loop hangs.
    pub steps: Arc<AtomicU64>,
    step: u64,
    on_fatal: OnFatal,
    stopping: bool,
    /// Requests received since the last turn.
    came: usize,
    /// Requests received before the last turn.
    crowd: usize,
}

impl Loop {
    pub fn new(inbox: Receiver<Message>, on_fatal: OnFatal) -> Loop {
        let (spaces, awake, alarms, steps) = Default::default();
        Loop { inbox, spaces, awake, alarms, steps, step: 0, on_fatal, stopping: false, came: 0, crowd: 0 }
    }

    /// Runs on this thread until it is stopped or fails, and with it the other tasks of the runtime.
    pub fn run(mut self, runtime: Runtime) {
        // As a task, the loop gets its turn after all sockets that are ready.
        let _ = runtime.block_on(runtime.spawn(Box::pin(async move {
            if let Err(Fatal(what)) = self.live().await {
                (self.on_fatal)(&what);
            }
        }) as Work));
        runtime.shutdown_background();
    }

    async fn live(&mut self) -> Result<(), Fatal> {
        let mut timer = std::pin::pin!(sleep(Duration::ZERO));
        while !self.stopping {
            self.drain()?;
            self.ring();
            let has_worked = self.turns()?;
            if has_worked && (self.crowd >= CROWD || !self.inbox.is_empty() || self.has_work()) {
                self.gather().await?;
            } else if !self.stopping {
                self.rest(timer.as_mut()).await?;
            }
        }
        self.drain()?;
        self.spaces.values_mut().try_for_each(|placed| placed.space.stop())
    }

    fn has_work(&self) -> bool {
        self.awake.iter().filter_map(|number| self.spaces.get(number)).any(|placed| placed.space.has_work())
    }

    /// Lets a space work, if the loop has it.
    fn with<T>(
        &mut self,
        number: u32,
        work: impl FnOnce(&mut Space) -> Result<T, Fatal>,
    ) -> Result<Option<T>, Fatal> {
        self.step += 1;
        self.steps.store(self.step, Relaxed);
        let done = self.spaces.get_mut(&number).map(|placed| work(&mut placed.space));
        self.steps.store(0, Relaxed);
        done.transpose()
    }

    fn wake(&mut self, number: u32) {
        if self.spaces.get_mut(&number).is_some_and(|placed| !std::mem::replace(&mut placed.is_awake, true)) {
            self.awake.push(number);
        }
    }

    /// Wakes the spaces whose alarm has passed.
    fn ring(&mut self) {
        while let Some((_, number)) = self.alarms.first().copied().filter(|(at, _)| *at <= Instant::now()) {
            self.alarms.pop_first();
            self.spaces.entry(number).and_modify(|placed| placed.alarm = None);
            self.wake(number);
        }
    }

    /// A space without work processes its deadlines and sets its alarm. Returns whether it stays awake.
    fn settle(&mut self, number: u32) -> Result<bool, Fatal> {
        let looked = self.with(number, |space| Ok((space.look_at_clock()?, space.has_work())))?;
        let Some(((sleep, has_work), placed)) = looked.zip(self.spaces.get_mut(&number)) else {
            return Ok(false);
        };
        placed.is_awake = has_work || sleep == Some(Duration::ZERO);
        // Waking too early is cheaper than setting the alarm after each request.
        let at = sleep.filter(|_| !placed.is_awake).map(|sleep| Instant::now() + sleep.min(SLEEP_MAX));
        if let Some(at) = at.filter(|at| placed.alarm.is_none_or(|alarm| *at < alarm)) {
            placed.alarm.replace(at).inspect(|old| _ = self.alarms.remove(&(*old, number)));
            self.alarms.insert((at, number));
        }
        Ok(placed.is_awake)
    }

    fn drain(&mut self) -> Result<(), Fatal> {
        while let Ok(message) = self.inbox.try_recv() {
            self.take(message)?;
        }
        Ok(())
    }

    /// One turn for each space that has work; false if none had. The others go to sleep, also while the loop is busy.
    fn turns(&mut self) -> Result<bool, Fatal> {
        let (mut any, mut at) = (false, 0);
        self.crowd = std::mem::take(&mut self.came);
        while let Some(number) = self.awake.get(at).copied() {
            let turned = self.with(number, |space| space.has_work().then(|| space.turn()).transpose())?;
            any |= turned.flatten().is_some();
            match turned.flatten().is_some() || self.settle(number)? {
                true => at += 1,
                false => _ = self.awake.swap_remove(at),
            }
        }
        Ok(any)
    }

    /// Lets the sockets send and receive. Callers that just got an answer often send their next request at once. If the first of them were written alone, the others would wait for a whole flush.
    async fn gather(&mut self) -> Result<(), Fatal> {
        for _ in 0..16 {
            yield_now().await;
            self.drain()?;
            if self.crowd < CROWD || self.came >= self.crowd / 2 {
                break;
            }
            std::thread::yield_now();
        }
        Ok(())
    }

    /// No work: process deadlines, then sleep.
    async fn rest(&mut self, mut timer: Pin<&mut Sleep>) -> Result<(), Fatal> {
        for at in (0..self.awake.len()).rev() {
            if !self.settle(self.awake[at])? {
                self.awake.swap_remove(at);
            }
        }
        if !self.awake.is_empty() {
            yield_now().await;
            return Ok(());
        }
        let at = self.alarms.first().map_or_else(|| Instant::now() + SLEEP_MAX, |(at, _)| *at);
        if timer.is_elapsed() || at < timer.deadline() {
            timer.as_mut().reset(at);
        }
        tokio::select! {
            biased;
            message = self.inbox.recv() => self.take(message.unwrap_or(Message::Stop)),
            () = timer => Ok(()),
        }
    }

    fn take(&mut self, mut message: Message) -> Result<(), Fatal> {
        let space = match &mut message {
            Message::All(all) => return all.drain(..).try_for_each(|message| self.take(message)),
            Message::Submit(space, _)
            | Message::Ask(space, _)
            | Message::Gone(space, _)
            | Message::Unwritten(space, _)
            | Message::Flush(space)
            | Message::Made(space, ..)
            | Message::Wake(space)
            | Message::Log(space, _) => *space,
            Message::Close(number) => {
                return self.spaces.remove(number).map_or(Ok(()), |mut placed| placed.space.stop());
            }
            Message::Nudge => {
                self.spaces
                    .keys()
                    .copied()
                    .collect::<Vec<_>>()
                    .into_iter()
                    .for_each(|number| self.wake(number));
                return Ok(());
            }
            Message::Stop => {
                self.stopping = true;
                return Ok(());
            }
            Message::Open(space) => space.number(),
        };
        self.came += matches!(message, Message::Submit(..)) as usize;
        match message {
            Message::Open(mut opened) => {
                opened.opened()?;
                self.spaces.insert(space, Placed { space: *opened, is_awake: false, alarm: None });
            }
            message => _ = self.with(space, |space| space.take(message))?,
        }
        self.wake(space);
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::channel;
    use tokio::sync::mpsc::unbounded_channel;

    #[test]
    fn a_stop_before_the_first_sleep_is_processed() {
        let (to_loop, inbox) = unbounded_channel();
        let (ended, end) = channel();
        to_loop.send(Message::Stop).unwrap();
        let run = Loop::new(inbox, Arc::new(|_| {}));
        std::thread::spawn(move || {
            run.run(runtime().unwrap());
            ended.send(()).unwrap();
        });
        // The sender still exists: a loop that slept now would sleep permanently.
        assert!(end.recv_timeout(Duration::from_secs(20)).is_ok(), "the loop sleeps");
        drop(to_loop);
    }
}
