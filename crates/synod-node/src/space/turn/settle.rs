//! The results of an entry: folded at once, sent when the entry is released.

use crate::space::queues::replies::{Ready, Waiter};
use crate::space::shared::news::Published;
use crate::space::shared::rights::Rights;
use crate::space::upkeep::rewriting::Rewriting;
use crate::space::{
    Erasure, Fatal, GROWTH_MIN, Job, Made, MarkedUnder, Order, REST_MAX, REST_MIN, RESTS, Space, Unreleased,
};
use crate::store::checkpoints::SavedCheckpoint;
use crate::support::mutex::locked;
use std::time::Duration;
use synod_core::vote::hex;
use synod_log::{Delivered, Position};

/// How many digests are kept for members that compare them later.
const MARKS: usize = 16;
/// The pause after a checkpoint that had no room.
const RETRY: Duration = Duration::from_secs(30);

impl Space {
    /// Folds decided entries, makes them durable and releases their results.
    pub(crate) fn drive(&mut self) -> Result<(), Fatal> {
        let mut begun = None;
        while let Some(delivered) = self.sequencer_next()? {
            self.fold_in(&delivered)?;
            begun = Some(self.shared.source.elapsed());
        }
        let durable = self.parts.log.durable();
        let is_short = self.shared.cluster.is_some() && self.shared.files.room.refusal(true).is_some();
        self.parts.sequencer.note_shortage(is_short);
        let released = self.parts.sequencer.released(&mut *self.parts.log);
        let released = released.map_err(|fault| self.fatal(fault))?;
        if let Some(begun) = begun {
            let ended = self.shared.source.elapsed();
            if self.parts.log.durable() > durable {
                self.shared.numbers.syncs.note(ended.saturating_sub(begun).as_micros() as u64);
            }
            self.busy = Some(ended);
        }
        self.release(released)
    }

    fn sequencer_next(&mut self) -> Result<Option<Delivered>, Fatal> {
        let next = self.parts.sequencer.next(&mut *self.parts.log, &self.parts.replica.fold);
        next.map_err(|fault| self.fatal(fault))
    }

    fn fold_in(&mut self, delivered: &Delivered) -> Result<(), Fatal> {
        let replica = &mut self.parts.replica;
        let folded = replica.apply(delivered).map_err(|what| replica.fatal(what))?;
        let mut answers = Vec::new();
        if let Some(lead) = &mut self.lead {
            // An entry from an earlier run or another node can contain anything.
            let own = lead.lands(&delivered.entry, folded.is_some(), self.shared.source.elapsed());
            if folded.is_some() {
                answers.reserve(own.len());
                lead.replies.settle(&replica.fold, own, &mut answers);
                if replica.fold.effects().accepts_clock() {
                    lead.clock.accept();
                    self.shared.uptime.iter().for_each(|uptime| uptime.accept());
                }
            } else {
                own.into_iter().flatten().for_each(Waiter::unknown);
            }
        }
        let Some(folded) = folded else { return Ok(()) };
        self.parts.grown += delivered.entry.len() as u64;
        self.parts.referred = self.parts.referred.max(self.parts.replica.fold.machines.referred());
        let mark = folded.marked.then(|| self.mark(delivered.position));
        self.held.push_back(Unreleased { folded, answers, mark });
        Ok(())
    }

    /// A checkpoint is due at this entry, on every replica.
    fn mark(&mut self, position: Position) -> Job {
        let (fold, released) = (&self.parts.replica.fold, self.freed());
        let job = Job {
            shared: self.shared.clone(),
            channel: self.parts.channel.clone(),
            position: position.0,
            index: fold.index().0,
            outcomes: fold.outcomes(),
            referred: fold.machines.referred(),
            released,
            rewriter: self.parts.log.rewriter(),
        };
        {
            let mut marks = locked(&self.shared.news.marks);
            marks.insert(job.index, hex(&job.outcomes));
            while marks.len() > MARKS {
                marks.pop_first();
            }
        }
        self.making = true;
        self.rush.marked(job.index);
        self.marked = self.shared.source.elapsed();
        // The removable data lies below this checkpoint, but the compactor works only below the second newest one.
        self.trailing = released >= GROWTH_MIN;
        self.marked_under = MarkedUnder::of(&self.parts.replica.fold);
        (self.parts.grown, self.parts.referred) = (0, job.referred);
        job
    }

    /// Releases everything up to a position. Shared state is updated before answers are sent, so that a caller never reads state older than its answer.
    fn release(&mut self, released: Position) -> Result<(), Fatal> {
        let ripe = self.held.iter().take_while(|held| held.folded.position <= released).count();
        let Some(newest) = ripe.checked_sub(1).map(|at| &self.held[at].folded) else { return Ok(()) };
        for Unreleased { folded, .. } in self.held.iter().take(ripe) {
            let bits = (0..32).filter(|tag| folded.machines >> tag & 1 == 1);
            bits.for_each(|tag| self.shared.news.announced[tag].set(folded.last.0));
        }
        let (index, position) = (newest.last.0, newest.position.0);
        // Rights first: a caller that sees the new index must also see the new rights.
        if self.held.iter().take(ripe).any(|held| held.folded.rights) {
            self.shared.publish_rights(Rights::of(&self.parts.replica.fold));
        }
        // A reader that sees the new index must see neither redacted payloads, nor that their removal is over.
        self.held.iter().take(ripe).for_each(|held| self.hide(&held.folded.erased));
        self.note(index, position);
        for Unreleased { folded, .. } in self.held.iter().take(ripe) {
            // The events of the machine `space` may change the rights of any reader.
            match folded.machines & 1 == 1 {
                true => self.shared.news.wake_all(folded.last.0),
                false if folded.subjects.is_empty() => {}
                false => self.shared.news.wake(&folded.subjects, folded.last.0),
            }
        }
        self.shared.files.room.state.set(self.shared.weight.now.get());
        for _ in 0..ripe {
            let Some(Unreleased { folded, answers, mark }) = self.held.pop_front() else { break };
            self.shared.numbers.requests.add(folded.requests);
            self.shared.numbers.entries_written.add(1);
            self.order_erasure(folded.erased);
            // Payload readers and the checkpointer read the files.
            if mark.is_some() || answers.iter().any(Ready::needs_log) {
                self.parts.log.sync().map_err(|fault| self.fatal(fault))?;
            }
            answers.into_iter().for_each(|ready| ready.send(&self.shared));
            if let Some(job) = mark {
                self.publish()?;
                self.order(Order::Checkpoint(job));
            }
        }
        if self.flush || self.parts.replica.event_log.is_heavy() {
            self.publish()?;
        }
        Ok(())
    }

    /// Hides redacted payloads and starts their removal from the files.
    pub(crate) fn erase(&mut self, all: Vec<Erasure>) {
        self.hide(&all);
        self.order_erasure(all);
    }

    fn hide(&self, all: &[Erasure]) {
        for what in all {
            self.shared.files.history.hide(what.index, &what.ordinals);
            self.shared.numbers.erasures.add(1);
        }
    }

    fn order_erasure(&mut self, all: Vec<Erasure>) {
        if all.is_empty() {
            return;
        }
        self.shared.answers.projections.forget();
        let (shared, channel) = (self.shared.clone(), self.parts.channel.clone());
        let (rewriter, journal) = (self.parts.log.rewriter(), self.parts.sequencer.journal());
        let rewriting = Rewriting { shared, channel, rewriter, journal };
        self.order(Order::Erase(rewriting, all));
    }

    fn note(&self, index: u64, position: u64) {
        let (numbers, fold) = (&self.shared.numbers, &self.parts.replica.fold);
        numbers.index.set(index);
        self.shared.news.index.send_replace(index);
        numbers.entries.set(position);
        numbers.epoch.set(fold.epoch().0);
        let time = fold.time().0;
        numbers.time.set(time);
        numbers.lag.set((self.shared.source.wall_ms() as i64 - time as i64) as u64);
        numbers.parked.set(fold.parked() as u64);
        numbers.log_bytes.set(self.parts.log.bytes());
        self.shared.weight.set(&self.shared.memory, fold.weight());
        self.shared.callers.publish(fold);
        let pushes = fold.machines.mail.pushes();
        if *self.shared.news.pushes.borrow() != pushes {
            self.shared.news.pushes.send_replace(pushes);
        }
        if let (None, Some(about)) = (self.shared.id.get(), fold.about()) {
            let _ = self.shared.id.set(about.id.clone());
        }
    }

    /// Writes released events to the event log's file and notifies listeners. The event log never gets ahead of the durable log.
    pub(crate) fn publish(&mut self) -> Result<(), Fatal> {
        self.flush = self.shared.numbers.listeners.get() > 0;
        if !self.held.is_empty() {
            return Ok(());
        }
        self.parts.log.sync().map_err(|fault| self.fatal(fault))?;
        let event_log = &mut self.parts.replica.event_log;
        let again = if event_log.has_given_up() { "at the next start" } else { "when there is room" };
        let failed = event_log
            .flush()
            .err()
            .map(|error| format!("cannot write the event log: {error}; it is completed {again}"));
        self.shared.degrade("trail", failed);
        self.shared.numbers.trail_bytes.set(event_log.bytes());
        let index = event_log.written();
        self.shared.news.published.send_if_modified(|published| {
            let news = published.index != index;
            *published = Published { index, ..*published };
            news
        });
        Ok(())
    }

    /// After opening: publishes rights, numbers and the event log.
    pub(crate) fn publish_all(&mut self) -> Result<(), Fatal> {
        self.shared.publish_rights(Rights::of(&self.parts.replica.fold));
        self.note(self.parts.replica.fold.index().0, self.parts.log.durable().0);
        let (index, bytes) = self.parts.checkpoint;
        self.shared.numbers.checkpoint_index.set(index);
        self.shared.numbers.checkpoint_bytes.set(bytes);
        self.shared.files.room.checkpoint.set(bytes);
        self.publish()
    }

    /// The checkpointer has finished or given up, after this much work.
    pub(crate) fn made(&mut self, made: Made, worked: Duration) -> Result<(), Fatal> {
        self.making = false;
        let now = self.shared.source.elapsed();
        // Only processor time counts as work: on a busy machine, the checkpointer mostly waits.
        let took = now.saturating_sub(self.marked).min(worked);
        self.rests_until = now + (took * RESTS).clamp(REST_MIN, REST_MAX);
        if self.is_checkpoint_due() {
            // Schedule idle work again: what was written or released during this checkpoint needs another one.
            self.busy = Some(self.shared.source.elapsed());
        }
        match made {
            Made::Saved { index, bytes, floor, oldest } => {
                self.parts.checkpoint = (index, bytes);
                let numbers = &self.shared.numbers;
                numbers.checkpoint_index.set(index);
                numbers.checkpoint_bytes.set(bytes);
                numbers.checkpoints_made.add(1);
                self.shared.degrade("checkpoint", None);
                self.shared.files.room.checkpoint.set(bytes);
                self.trim_log(floor, oldest)
            }
            Made::Failed(why) => {
                self.shared.degrade("checkpoint", Some(why));
                // A full disk may get no further request, and needs a checkpoint to free anything.
                if self.shared.files.room.is_low(0) {
                    self.rests_until = self.rests_until.max(now + RETRY);
                    (self.trailing, self.busy) = (true, Some(now));
                }
                Ok(())
            }
            Made::Diverged(why) => Err(self.fatal(why)),
        }
    }

    /// Trims the log and the event log below a checkpoint that is not the newest, as far as the settings allow.
    ///
    /// Nothing is removed above any of three limits: the durable position; the position of that checkpoint, below which no restart reads; and `oldest`, the first position whose payloads state still refers to.
    /// The compactor trims the rest up to the checkpoint, after it has copied those payloads.
    fn trim_log(&mut self, floor: Option<SavedCheckpoint>, oldest: Option<u64>) -> Result<(), Fatal> {
        let Some(floor) = floor.filter(|floor| floor.position > self.trimmed) else { return Ok(()) };
        self.trimmed = floor.position;
        let before = Position(oldest.unwrap_or(u64::MAX).min(floor.position + 1));
        self.parts.log.trim(before).map_err(|fault| self.fatal(fault))?;
        self.shared.files.history.trim(self.parts.log.oldest().0);
        if let Err(error) = self.parts.replica.event_log.trim(floor.index) {
            self.shared.degrade("trail", Some(error.to_string()));
        }
        Ok(())
    }
}
