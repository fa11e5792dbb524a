//! One space in its loop: a replica, its sequencer, and what happens in each turn.
//!
//! ```text
//!   turn:  withdrawals · reserved · normal · mark · (pulse) ─▶ one entry ─▶ propose   (leader only)
//!          decided entries ─▶ fold ─▶ answers, held back · event log                (every replica)
//!          released ─▶ send answers ─▶ events ─▶ queries
//! ```
//!
//! Invariants:
//! - Only the sequencer feeds the fold.
//! - An answer is held back until the position of its entry is released.
//! - A fatal fault of the log, a panic in the fold and a disagreement about outcomes end the process.
//!
//! A full disk is not fatal: new work is answered with `Full`, requests of reserved priority use the log's reserve, and the next turn tries the log again.
//!
//! Modules: `loops` the threads · `queues` what waits for them · `shared` what any thread may read · `turn` builds entries and sends their results · `sequencer` orders them · `replica` folds them · `answers` queries · `upkeep` checkpoints and rewriting · `proxy` a space that other nodes keep.

pub(crate) mod answers;
pub(crate) mod loops;
pub(crate) mod proxy;
pub(crate) mod queues;
pub(crate) mod replica;
pub(crate) mod sequencer;
pub(crate) mod shared;
#[cfg(test)]
pub(crate) mod simulation;
mod turn;
pub(crate) mod upkeep;

pub(crate) use crate::common::request::own;

use crate::common::clock::{Clock, SharedClock, Step};
use crate::common::fault::{AskError, Fault};
use crate::space::answers::payload_reader::To;
use crate::space::queues::channel::{Inquiry, LoopChannel, Message};
use crate::space::queues::intake::{Batch, Item};
use crate::space::queues::replies::Ready;
use crate::space::replica::{Folded, Replica};
use crate::space::sequencer::Sequencer;
use crate::space::shared::Shared;
use crate::space::turn::lead::{Lead, WaitingQuery};
use crate::space::turn::rush::Rush;
use crate::space::upkeep::checkpointer::{Job, Made, Order};
use crate::space::upkeep::redactor::Erasure;
use crate::store::uptime::WORTH_NOTING_MS;
use std::collections::VecDeque;
use std::sync::{Arc, mpsc};
use std::time::Duration;
use synod_core::entry::Request;
use synod_core::ids::Millis;
use synod_core::lineage::ahead;
use synod_core::machines::space as verbs;
use synod_log::Log;

/// Why the process must end, for operators.
#[derive(Debug)]
pub(crate) struct Fatal(pub String);

/// After this time without work, the log confirms its last frame and the event log is written.
const QUIET: Duration = Duration::from_millis(25);
/// How long a query waits for its `min_index`.
const PATIENCE: Duration = Duration::from_secs(5);
/// Minimum growth (or possible shrinkage) of the log in bytes before the next checkpoint, unless the last one was larger.
const GROWTH_MIN: u64 = 1 << 20;

/// The checkpointer rests this many times as long as it has worked.
const RESTS: u32 = 8;
/// Its shortest rest, so that payloads which expire one after another share a checkpoint.
const REST_MIN: Duration = Duration::from_secs(1);
/// Its longest rest. A machine may have slept during its work.
const REST_MAX: Duration = Duration::from_secs(600);

/// After this time between the start of a space and that of its loop, leases get another grace period.
const SLOW_START: Duration = Duration::from_millis(500);

/// The results of a folded entry that is not released yet.
struct Unreleased {
    folded: Folded,
    answers: Vec<Ready>,
    /// The checkpoint that is due at this entry.
    mark: Option<Job>,
}

/// The time of the last mark, and the settings for the history then.
struct MarkedUnder {
    time: u64,
    retention: [u64; 3],
}

impl MarkedUnder {
    fn of(fold: &synod_core::fold::Fold) -> MarkedUnder {
        let own = fold.settings();
        MarkedUnder {
            time: fold.time().0,
            retention: [own.retain_log_bytes, own.retain_log_ms, own.retain_task_bodies],
        }
    }
}

/// The parts of a space.
pub(crate) struct Setup {
    pub channel: LoopChannel,
    pub log: Box<dyn Log>,
    pub sequencer: Box<dyn Sequencer>,
    pub replica: Replica,
    pub checkpointer: mpsc::Sender<Order>,
    pub batch: Batch,
    /// A random number that identifies this run of the node.
    pub writer: u64,
    /// The first request of a new space.
    pub genesis: Option<Request>,
    /// Index and size of the newest checkpoint; zeros if there is none.
    pub checkpoint: (u64, u64),
    /// Bytes folded since that checkpoint.
    pub grown: u64,
    /// The most bytes of payloads that state has referred to since that checkpoint.
    pub referred: u64,
    /// Redactions that may not be applied to the files yet.
    pub erasures: Vec<Erasure>,
}

/// A space in its loop. See the [module](self).
pub(crate) struct Space {
    pub shared: Arc<Shared>,
    parts: Setup,
    /// What exists only while this replica leads.
    lead: Option<Lead>,
    /// Queries that wait for their index or barrier.
    questions: VecDeque<WaitingQuery>,
    held: VecDeque<Unreleased>,
    /// Make another checkpoint when the space is next idle: only data below the second newest checkpoint can be removed.
    trailing: bool,
    making: bool,
    marked_under: MarkedUnder,
    rush: Rush,
    /// When the last mark was made, and until when there is no other: checkpoints must not take much of the processor.
    marked: Duration,
    rests_until: Duration,
    /// When the last entry was folded; `None` after the idle work that follows it.
    busy: Option<Duration>,
    /// When the space was started.
    begun: Duration,
    /// Listeners exist: write the event log to its file with every entry.
    flush: bool,
    /// The position below which the log was last trimmed.
    trimmed: u64,
    /// Orders for the checkpointer, until a loop has adopted the space: a loop drops messages for a space that it does not have.
    early: Option<Vec<Order>>,
}

impl Space {
    pub fn new(parts: Setup) -> Space {
        let shared = parts.replica.shared.clone();
        Space {
            lead: None,
            questions: VecDeque::new(),
            held: VecDeque::new(),
            // A compaction may have been interrupted.
            trailing: parts.checkpoint.0 > 0 && shared.files.room.is_low(0),
            marked_under: MarkedUnder::of(&parts.replica.fold),
            making: false,
            rush: Rush::new(parts.checkpoint.0),
            marked: Duration::ZERO,
            rests_until: Duration::ZERO,
            busy: Some(shared.source.elapsed()),
            begun: shared.source.elapsed(),
            flush: false,
            trimmed: 0,
            early: Some(Vec::new()),
            shared,
            parts,
        }
    }

    /// Starts the space. A single node leads at once; in a cluster it follows until it is elected.
    pub fn begin(&mut self) -> Result<(), Fatal> {
        // First, because a member may now fold entries that it missed, and orders follow the log.
        let begun = std::mem::take(&mut self.parts.erasures);
        self.erase(begun);
        self.attend()?;
        self.begun = self.shared.source.elapsed();
        // In a cluster, a majority decides that entry later.
        if self.parts.sequencer.is_alone() && !self.leads() {
            return Err(self.fatal("the epoch entry was not folded"));
        }
        self.publish_all()
    }

    /// The loop runs: the checkpointer gets the redactions and checkpoints that came up during the start.
    ///
    /// The spaces of a start begin together. If that took long, holders of leases get their grace period from now on.
    pub fn opened(&mut self) -> Result<(), Fatal> {
        self.early.take().into_iter().flatten().for_each(|order| self.order(order));
        let away = self.shared.source.elapsed().saturating_sub(self.begun);
        let away_ms = away.as_millis() as u64;
        let grace_end = Millis(self.now()).plus(self.parts.replica.fold.settings().grace_ms);
        // Each entry delays all other spaces by a flush.
        let is_needed = |due| due < grace_end || away_ms >= WORTH_NOTING_MS;
        if away > SLOW_START && self.may_write() && self.parts.replica.fold.due().is_some_and(is_needed) {
            self.write_own(&[own(&verbs::Command::GoOn(verbs::GoOn { away_ms }))])?;
        }
        // If the entries of the following spaces take long, that is a pause too.
        self.lead.iter_mut().for_each(|lead| lead.clock.rest(Some(Duration::ZERO)));
        Ok(())
    }

    /// Sends an order to the checkpointer, or keeps it until [`Space::opened`].
    fn order(&mut self, order: Order) {
        match &mut self.early {
            Some(early) => early.push(order),
            // If the checkpointer has ended, no checkpoint appears and the log keeps everything.
            None => drop(self.parts.checkpointer.send(order)),
        }
    }

    pub fn number(&self) -> u32 {
        self.parts.channel.space
    }

    /// Handles a message. Most work is done in [`Space::turn`].
    pub fn take(&mut self, message: Message) -> Result<(), Fatal> {
        match message {
            Message::Submit(_, item) => self.submitted(*item),
            Message::Ask(_, question) => self.asked(*question),
            // A follower has no waiting callers, and a grant that was not written ends with its lease.
            Message::Gone(_, id) => {
                if let Some(lead) = &mut self.lead {
                    lead.replies.gone(id);
                }
            }
            Message::Unwritten(_, absent) => {
                if let Some(lead) = &mut self.lead {
                    lead.replies.unwritten(*absent);
                }
            }
            Message::Flush(_) => {
                self.flush = true;
                self.publish()?;
            }
            Message::Made(_, made, worked) => self.made(made, worked)?,
            Message::Log(_, work) => {
                work(&mut *self.parts.log, &self.parts.replica.fold).map_err(|fault| self.fatal(fault))?;
                self.shared.numbers.log_bytes.set(self.parts.log.bytes());
            }
            Message::Open(_)
            | Message::All(_)
            | Message::Close(_)
            | Message::Wake(_)
            | Message::Nudge
            | Message::Stop => {}
        }
        Ok(())
    }

    fn submitted(&mut self, item: Item) {
        let Some(lead) = &mut self.lead else {
            self.shared.queues.depth(item.submission.class).leave(item.size());
            return drop(item.answer.send(Err(elsewhere())));
        };
        lead.take(item);
    }

    fn asked(&mut self, question: Inquiry) {
        if self.lead.is_none() && !question.stale {
            self.shared.queues.questions.leave(question.query.len());
            return drop(question.answer.send(Err(AskError::Fault(elsewhere()))));
        }
        let barrier = if question.stale { 0 } else { self.parts.sequencer.barrier() };
        self.questions.push_back(WaitingQuery { question, barrier });
    }

    /// Whether an entry can be written now, and none is in flight.
    fn may_write(&self) -> bool {
        self.parts.sequencer.is_free()
            && self.lead.as_ref().is_some_and(|lead| lead.is_open && lead.is_free())
    }

    /// When requests may be written although entries are in flight.
    fn adds_at(&self) -> Option<Duration> {
        let lead = self.lead.as_ref().filter(|lead| lead.is_open && self.parts.sequencer.takes_several())?;
        lead.flights.next_at()
    }

    /// Whether requests can be written now.
    fn may_add(&self) -> bool {
        self.may_write() || self.adds_at().is_some_and(|at| at <= self.shared.source.elapsed())
    }

    /// Returns a check for whether a query can be answered: its index is reached and its barrier has passed.
    fn answerable(&self) -> impl Fn(&WaitingQuery) -> bool + use<> {
        let (index, passed) = (self.parts.replica.fold.index(), self.parts.sequencer.passed());
        move |asked| asked.question.min_index <= index && asked.barrier <= passed
    }

    /// Whether a turn would do something.
    pub fn has_work(&self) -> bool {
        (self.lead.as_ref().is_some_and(Lead::has_requests) && self.may_add())
            || self.questions.iter().any(self.answerable())
            || self.parts.sequencer.has_news()
    }

    /// One turn: at most one entry, then the waiting queries.
    pub fn turn(&mut self) -> Result<(), Fatal> {
        self.attend()?;
        let wrote = self.write()?;
        self.drive()?;
        if !wrote {
            // Deadlines must be processed even if there are only queries, however many.
            let (now, elapsed) = (self.now(), self.shared.source.elapsed());
            self.pulse_if_due(now, elapsed)?;
        }
        self.answer_questions()?;
        self.rest(self.shared.source.sleep_for(0));
        Ok(())
    }

    /// Handles decided entries, deadlines and idle work. Returns how long there will be nothing to do.
    pub fn look_at_clock(&mut self) -> Result<Option<Duration>, Fatal> {
        self.attend()?;
        let (now, elapsed) = (self.now(), self.shared.source.elapsed());
        if self.pulse_if_due(now, elapsed)? {
            return Ok(Some(Duration::ZERO));
        }
        if self.busy.is_some_and(|busy| elapsed.saturating_sub(busy) >= QUIET) {
            self.do_idle_work()?;
        }
        self.expire_questions(elapsed);
        let sleep = self.sleep(now, elapsed);
        self.rest(sleep);
        Ok(sleep)
    }

    fn rest(&mut self, sleep: Option<Duration>) {
        if let Some(lead) = &mut self.lead {
            lead.clock.rest(sleep);
        }
        if let Some(clock) = self.parts.sequencer.clock() {
            clock.set(self.lead.as_ref().filter(|lead| lead.is_open).map(|lead| &lead.clock));
        }
    }

    /// Processes decided entries, starts or stops leading as the sequencer reports, and logs irregular steps of the clock.
    pub fn attend(&mut self) -> Result<(), Fatal> {
        self.drive()?;
        let term = self.parts.sequencer.term();
        if self.lead.as_ref().map(|lead| lead.term) != term {
            if let Some(lead) = self.lead.take() {
                let (stale, others) = self.questions.drain(..).partition(|asked| asked.question.stale);
                self.questions = stale;
                lead.end(&self.shared, others, "this node is no longer the leader");
                // Only a leader sets and clears these warnings.
                ["disk", "clock"].into_iter().for_each(|about| self.shared.degrade(about, None));
            }
            let Setup { sequencer, writer, replica, channel, .. } = &mut self.parts;
            let clock = replica.clock(sequencer.clock().and_then(SharedClock::last));
            let elapsed = self.shared.source.elapsed();
            self.lead = term
                .map(|term| Lead::new(term, sequencer.barrier(), *writer, clock, elapsed, channel.clone()));
        }
        self.open_epoch()?;
        self.log_clock_step()
    }

    fn now(&mut self) -> u64 {
        let Some(lead) = &mut self.lead else { return self.parts.replica.fold.time().0 };
        let now = lead.clock.now(&*self.shared.source);
        self.shared.degrade("clock", lead.clock.disagrees().map(disagreement));
        now
    }

    /// If time jumped, logs that in an entry of its own, before anything else is written or expires.
    fn log_clock_step(&mut self) -> Result<(), Fatal> {
        // Also if requests may join the entries in flight in a moment.
        let is_idle = self.may_write();
        if !is_idle && self.adds_at().is_none() {
            return Ok(());
        }
        let step = self.lead.as_mut().and_then(|lead| lead.clock.step(&*self.shared.source));
        let request = match step {
            None => return Ok(()),
            Some(Step::GoOn(away_ms)) => {
                let now = Millis(self.now());
                // A short pause during which no deadline passed is not logged. An entry in flight may set one.
                if is_idle
                    && away_ms < WORTH_NOTING_MS
                    && self.parts.replica.fold.due().is_none_or(|due| due > now)
                {
                    return Ok(());
                }
                own(&verbs::Command::GoOn(verbs::GoOn { away_ms }))
            }
            Some(Step::TurnBack(to)) => own(&verbs::Command::TurnBack(verbs::TurnBack { to: Millis(to) })),
        };
        // Skipped if the disk has no room for it.
        self.write_own(&[request]).map(drop)
    }

    fn pulse_if_due(&mut self, now: u64, elapsed: Duration) -> Result<bool, Fatal> {
        let may_write = self.may_write();
        let fold = &self.parts.replica.fold;
        let Some(lead) = self.lead.as_mut().filter(|_| may_write) else { return Ok(false) };
        // Deadlines that the last entry did not have time for are a backlog: process them without delay.
        let behind = fold.due().is_some_and(|due| due <= fold.time());
        let passed = |at: Option<Millis>| at.is_some_and(|at| at.0 <= now);
        // Appointments such as runs of a schedule are kept exactly; other deadlines that are close together share an entry.
        let at_once = !lead.cramped && (behind || passed(fold.appointed()));
        let due = passed(fold.due()) && (at_once || lead.may_pulse(elapsed));
        if due {
            self.pulse()?;
        }
        Ok(due)
    }

    /// Real time until the next thing to do.
    fn sleep(&self, now: u64, elapsed: Duration) -> Option<Duration> {
        let quiet = self.busy.map(|busy| (busy + QUIET).saturating_sub(elapsed).as_millis() as u64 + 1);
        let least = self.lead.iter().flat_map(|lead| {
            let fold = &self.parts.replica.fold;
            let away = |at: Millis| at.0.saturating_sub(now).max(1);
            let due = fold.due().map(|due| away(due).max(lead.pulse_in(elapsed)));
            let appointed = fold.appointed().filter(|_| !lead.cramped).map(away);
            // Wake up at intervals, so that a pause of the process is detected before a deadline.
            let watch = fold.due().map(|at| Clock::watch_ms(away(at)));
            [due, appointed, watch].into_iter().flatten()
        });
        let asked = (!self.questions.is_empty()).then_some(100);
        let adds = self.adds_at().filter(|_| self.lead.as_ref().is_some_and(Lead::has_requests));
        let adds = adds.map(|at| at.saturating_sub(elapsed).as_millis().max(1) as u64);
        self.shared.source.sleep_for(least.chain(quiet).chain(asked).chain(adds).min()?)
    }

    /// Idle work: confirm the last frame and write the event log. If a checkpoint is due, a pulse triggers it, because no request will.
    fn do_idle_work(&mut self) -> Result<(), Fatal> {
        self.busy = None;
        if self.may_write() && !self.making && self.is_checkpoint_due() {
            if self.may_mark() {
                self.rush.end(self.shared.source.elapsed(), self.parts.replica.fold.index().0);
                return self.pulse();
            }
            // Again when the checkpointer has rested.
            self.busy = Some(self.rests_until.saturating_sub(QUIET));
        }
        self.parts.log.idle().map_err(|fault| self.fatal(fault))?;
        self.publish()
    }

    /// Answers the queries that can be answered. All folded entries must be released first.
    fn answer_questions(&mut self) -> Result<(), Fatal> {
        if !self.held.is_empty() {
            return Ok(());
        }
        let answerable = self.answerable();
        let all = std::mem::take(&mut self.questions).into_iter();
        let (ready, wait): (VecDeque<WaitingQuery>, VecDeque<WaitingQuery>) = all.partition(answerable);
        self.questions = wait;
        for WaitingQuery { question, .. } in ready {
            let Inquiry { principal, query, reply, machine, answer: to, .. } = question;
            self.shared.queues.questions.leave(query.len());
            match crate::space::answers::query::answer(
                &self.parts.replica.fold,
                &principal,
                &query,
                reply,
                machine,
            ) {
                Ok((answer, holes)) if !holes.is_empty() => {
                    // The payload readers read the files.
                    self.parts.log.sync().map_err(|fault| self.fatal(fault))?;
                    self.shared.answers.payload_readers.send(&self.shared, To::Asked(to, answer), holes);
                }
                answer => drop(to.send(answer.map(|(answer, _)| answer))),
            }
        }
        Ok(())
    }

    fn expire_questions(&mut self, elapsed: Duration) {
        let late = |asked: &WaitingQuery| elapsed.saturating_sub(asked.question.since) > PATIENCE;
        let all = std::mem::take(&mut self.questions);
        let (late, patient): (VecDeque<WaitingQuery>, VecDeque<WaitingQuery>) =
            all.into_iter().partition(late);
        self.questions = patient;
        let newest = self.parts.replica.fold.index();
        for WaitingQuery { question, .. } in late {
            self.shared.queues.questions.leave(question.query.len());
            let refused = match question.min_index > newest {
                // This node only returns indexes that it has folded: the caller has this one from history that was lost.
                true => AskError::Refused(ahead(
                    format!(
                        "index {} was not reached within {} s; the space is at {newest}",
                        question.min_index,
                        PATIENCE.as_secs()
                    ),
                    newest,
                )),
                false => AskError::Fault(Fault::Unavailable(
                    "no majority of nodes confirms that this node is still the leader; retry".to_owned(),
                )),
            };
            let _ = question.answer.send(Err(refused));
        }
    }

    /// Stops the space: waiting requests are written if possible, waits end, the log is closed.
    pub fn stop(&mut self) -> Result<(), Fatal> {
        self.attend()?;
        // Each entry shortens the queues. Withdrawals are dropped if the disk has no room for them.
        while self.may_write() && (self.write()? || self.lead.as_ref().is_some_and(Lead::has_queued)) {
            self.drive()?;
        }
        self.answer_questions()?;
        if let Some(lead) = self.lead.take() {
            lead.end(&self.shared, self.questions.drain(..).collect(), "the node is stopping");
        }
        self.publish()?;
        self.parts.log.close().map_err(|fault| self.fatal(fault))?;
        self.shared.news.published.send_modify(|published| published.stopped = true);
        Ok(())
    }

    fn fatal(&self, what: impl std::fmt::Display) -> Fatal {
        self.parts.replica.fatal(what)
    }
}

/// The fault for callers of a replica that does not lead.
fn elsewhere() -> Fault {
    Fault::Unavailable("this node does not lead the space; retry with the same request key".to_owned())
}

/// The warning about a system clock that is `off` ms ahead of the space's time.
fn disagreement(off: i64) -> String {
    let far = synod_core::span::about(off.unsigned_abs());
    match off > 0 {
        true => format!(
            "the system clock is {far} ahead of the space's time and is ignored; check the clock, then run `synod space accept-clock`"
        ),
        false => format!(
            "the space's time is {far} ahead of the system clock; if the clock is right, run `synod space accept-clock` to set the space's time back"
        ),
    }
}

#[cfg(test)]
impl Space {
    /// The index of the state, and a hash of all of it.
    pub fn outcome(&mut self) -> (u64, String) {
        self.publish().unwrap_or_else(|Fatal(what)| panic!("{what}"));
        let fold = &self.parts.replica.fold;
        fold.check();
        (fold.index().0, synod_core::vote::hex(&fold.save().1))
    }

    /// The number of tasks ever pushed to a queue.
    pub fn tasks(&self, queue: &str) -> u64 {
        let spec = synod_core::catalogue::find("queue", "stats").unwrap();
        let query =
            crate::common::request::encode_query(spec, &format!("{{\"queue\":\"{queue}\"}}")).unwrap();
        let fold = &self.parts.replica.fold;
        let asked = crate::space::answers::query::answer(fold, "owner", &query, spec.reply, spec.machine_tag);
        let shown: serde_json::Value =
            serde_json::from_str(&asked.map_or("0".into(), |(answer, _)| answer.json)).unwrap();
        shown["pushed"].as_u64().unwrap_or_default()
    }
}
