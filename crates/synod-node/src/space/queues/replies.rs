//! Pending replies: which callers wait for which request, and what happens when a caller disconnects.
//!
//! ```text
//!   outcome of a request ──▶ its caller          parked ──▶ stored under its ticket ──▶ answer ──▶ all its callers
//!   all callers gone ──────▶ absent ─▶ space.withdraw, batched
//!   grant not delivered ───▶ absent
//!   its token has ended ───▶ the caller counts as gone
//! ```
//!
//! A retried claim with the same request key attaches to the ticket of the first attempt, so several callers may wait for one ticket. The wait ends when the last of them disconnects.
//! A reply that contains a fence is a grant. It is sent with a [`Guard`]: if no copy of the reply reaches a caller, the grant is taken back.
//! The exception is a request with a key that did more than claim: the key promises the recorded reply, so it keeps its grant until the lease ends.

use super::channel::{LoopChannel, Message};
use super::intake::Item;
use super::pending::{Ended, Outcome, Settled};
use crate::space::answers::payload_reader::To;
use crate::space::shared::Shared;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU32, Ordering::SeqCst};
use synod_core::catalogue::Spec;
use synod_core::effects::{self, What};
use synod_core::fold::Fold;
use synod_core::ids::{Index, Millis, Serial};
use synod_core::json::{Hole, Render};
use synod_core::machines::redis;
use synod_core::machines::space::Absent;
use synod_core::need::Need;
use synod_core::refusal::Refusal;
use tokio::sync::oneshot;

/// A caller that waits for a request.
pub(crate) struct Waiter {
    id: u64,
    agent: String,
    key: Option<String>,
    spec: &'static Spec,
    answer: oneshot::Sender<Ended>,
    /// When its token ends, in milliseconds since 1970.
    until: u64,
}

impl Waiter {
    /// The caller of a request that was written to an entry.
    pub fn of(item: Item) -> Waiter {
        let Item { id, submission, answer, until } = item;
        Waiter { id, agent: submission.agent, key: submission.key, spec: submission.spec, answer, until }
    }

    /// Answers that the outcome is unknown.
    pub fn unknown(self) {
        let _ = self.answer.send(Err(crate::common::fault::Fault::Unknown));
    }

    fn absent(&self, ticket: Index) -> Absent {
        Absent { ticket, agent: self.agent.as_str().into(), key: self.key.as_deref().map(Into::into) }
    }
}

/// Whether a grant in the reply to this command is taken back if the reply is not delivered.
pub(crate) fn gives_back(spec: &Spec, has_key: bool) -> bool {
    spec.waits() || (!has_key && (spec.has(Need::Transaction) || takes_next(spec)))
}

/// Whether the command can also claim the next task or message.
fn takes_next(spec: &Spec) -> bool {
    spec.fields.iter().any(|field| matches!(field.name, "then_claim" | "then_take"))
}

/// An answer that must not be sent before its entry is durable.
pub(crate) struct Ready(oneshot::Sender<Ended>, Ended, Vec<Hole>);

impl Ready {
    /// Whether payloads have to be read from the log.
    pub fn needs_log(&self) -> bool {
        !self.2.is_empty()
    }

    /// Sends the answer; if payloads are missing, through the payload readers. If the caller is gone, the guard takes back the grant.
    pub fn send(self, shared: &Arc<Shared>) {
        let Ready(to, ended, holes) = self;
        if holes.is_empty() {
            let _ = to.send(ended);
        } else {
            shared.answers.payload_readers.send(shared, To::Settled(to, ended), holes);
        }
    }
}

/// An answered grant, and whether any copy of the answer was delivered.
#[derive(Debug, Default)]
pub(crate) struct Grant {
    written: AtomicBool,
    guards: AtomicU32,
}

/// Accompanies an answer that grants something. If it is dropped without [`Guard::written`], the grant is taken back.
#[derive(Debug)]
pub(crate) struct Guard {
    grant: Arc<Grant>,
    channel: LoopChannel,
    absent: Option<Box<Absent>>,
}

impl Guard {
    pub fn new(grant: &Arc<Grant>, channel: &LoopChannel, absent: Absent) -> Guard {
        grant.guards.fetch_add(1, SeqCst);
        Guard { grant: grant.clone(), channel: channel.clone(), absent: Some(Box::new(absent)) }
    }

    /// The answer reached the caller.
    pub fn written(self) {
        self.grant.written.store(true, SeqCst);
    }
}

impl Drop for Guard {
    fn drop(&mut self) {
        let last = self.grant.guards.fetch_sub(1, SeqCst) == 1;
        if let Some(absent) = self.absent.take()
            && last
            && !self.grant.written.load(SeqCst)
        {
            self.channel.send(Message::Unwritten(self.channel.space, absent));
        }
    }
}

/// Maximum number of delivered grants to remember.
const WRITTEN_MAX: usize = 65_536;

/// The waiting callers of one space. See the [module](self).
pub(crate) struct PendingReplies {
    channel: LoopChannel,
    /// By ticket.
    waiting: HashMap<u64, Vec<Waiter>>,
    /// The ticket of each waiting submission.
    tickets: HashMap<u64, u64>,
    /// Grants answered to claims with a request key, whose retries get the same answer.
    grants: HashMap<u64, Arc<Grant>>,
    grants_swept: usize,
    /// Waits and grants to withdraw.
    absent: Vec<Absent>,
    /// No token of a waiting caller ends before this time.
    valid_until: u64,
}

impl PendingReplies {
    pub fn new(channel: LoopChannel) -> PendingReplies {
        PendingReplies {
            channel,
            waiting: HashMap::new(),
            tickets: HashMap::new(),
            grants: HashMap::new(),
            grants_swept: 1024,
            absent: Vec::new(),
            valid_until: u64::MAX,
        }
    }

    /// Removes and returns up to `most` of the pending withdrawals.
    ///
    /// One stays while a retry of its request is in flight. That retry may get the grant, and can only cancel a withdrawal that is not written yet.
    pub fn take_absent<'w>(
        &mut self,
        most: usize,
        in_flight: impl Iterator<Item = &'w Waiter>,
    ) -> Vec<Absent> {
        if self.absent.is_empty() {
            return Vec::new();
        }
        let retried: HashSet<&str> = in_flight.filter_map(|waiter| waiter.key.as_deref()).collect();
        let is_final = |absent: &mut Absent| absent.key.as_deref().is_none_or(|key| !retried.contains(key));
        self.absent.extract_if(.., is_final).take(most).collect()
    }

    pub fn has_absent(&self) -> bool {
        !self.absent.is_empty()
    }

    /// Puts back withdrawals that could not be written.
    pub fn put_back(&mut self, absent: Vec<Absent>) {
        self.absent.extend(absent);
    }

    /// The caller of submission `id` is gone.
    pub fn gone(&mut self, id: u64) {
        // If it is not here, it is either not written yet, which the intake notices, or answered, which its guard notices.
        self.remove(id);
    }

    /// Ends the waits whose tokens have ended at this time. Callers notice that too, but possibly after the next entry has granted them something.
    pub fn expire(&mut self, now: impl FnOnce() -> u64) {
        let Some(now) = (self.valid_until != u64::MAX).then(now).filter(|now| *now >= self.valid_until)
        else {
            return;
        };
        let waiters = self.waiting.values().flatten();
        let ended: Vec<u64> = waiters.filter(|waiter| waiter.until <= now).map(|waiter| waiter.id).collect();
        for id in ended {
            if let Some(waiter) = self.remove(id) {
                let _ = waiter.answer.send(Err(crate::common::fault::Fault::Unauthenticated));
            }
        }
        self.valid_until =
            self.waiting.values().flatten().map(|waiter| waiter.until).min().unwrap_or(u64::MAX);
    }

    /// Removes a waiting caller. After the last one, its request is withdrawn.
    fn remove(&mut self, id: u64) -> Option<Waiter> {
        let ticket = self.tickets.remove(&id)?;
        let waiters = self.waiting.get_mut(&ticket)?;
        let at = waiters.iter().position(|waiter| waiter.id == id)?;
        let waiter = waiters.swap_remove(at);
        if waiters.is_empty() {
            self.waiting.remove(&ticket);
            self.absent.push(waiter.absent(Index(ticket)));
        }
        Some(waiter)
    }

    /// A reply with a grant was dropped before it was delivered.
    pub fn unwritten(&mut self, absent: Absent) {
        let ticket = absent.ticket.0;
        if absent.key.is_some() {
            // A grant that is unknown is from an earlier term, and another leader may have delivered it since.
            let is_lost = |grant: &Arc<Grant>| !grant.written.load(SeqCst) && grant.guards.load(SeqCst) == 0;
            if !self.grants.get(&ticket).is_some_and(is_lost) {
                return;
            }
            self.grants.remove(&ticket);
        }
        self.absent.push(absent);
    }

    /// Ends all waits with the same fault.
    pub fn close(&mut self, fault: &crate::common::fault::Fault) {
        self.tickets.clear();
        for waiter in self.waiting.drain().flat_map(|(_, waiters)| waiters) {
            let _ = waiter.answer.send(Err(fault.clone()));
        }
    }

    /// Creates the answers for the entry that was just folded. `own` has one element for each of its requests.
    pub fn settle(&mut self, fold: &Fold, mut own: Vec<Option<Waiter>>, ready: &mut Vec<Ready>) {
        let effects = fold.effects();
        let first = effects.first.0;
        for outcome in &effects.outcomes {
            let index = outcome.index;
            let at = index.0.checked_sub(first).map_or(usize::MAX, |at| at as usize);
            let answer = Found { fold, what: &outcome.what, index };
            match own.get_mut(at).and_then(Option::take) {
                Some(waiter) => self.settle_one(waiter, &answer, ready),
                None => self.settle_parked(&answer, ready),
            }
        }
        if self.grants.len() > self.grants_swept {
            // A delivered grant must be remembered while another copy of its answer may still be in flight.
            let kept = |grant: &Grant| grant.guards.load(SeqCst) > 0 || !grant.written.load(SeqCst);
            let room = self.grants.len() < WRITTEN_MAX;
            self.grants.retain(|_, grant| room || kept(grant));
            self.grants_swept = (self.grants.len() * 2).max(1024);
        }
    }

    fn settle_one(&mut self, waiter: Waiter, found: &Found<'_>, ready: &mut Vec<Ready>) {
        match found.what {
            What::Parked(ticket) => self.park(waiter, *ticket),
            _ => {
                let (outcome, holes, grants) = found.outcome(waiter.spec, found.index);
                let ticket = match &outcome {
                    Outcome::Repeated { index_of_first, .. } => *index_of_first,
                    _ => found.index,
                };
                ready.push(self.ready(waiter, found, (found.index, ticket), outcome, holes, grants));
            }
        }
    }

    /// Answers all callers that wait under a ticket.
    fn settle_parked(&mut self, found: &Found<'_>, ready: &mut Vec<Ready>) {
        let Some(waiters) = self.waiting.remove(&found.index.0) else { return };
        let now = found.fold.index();
        let Some(spec) = waiters.first().map(|waiter| waiter.spec) else { return };
        let (outcome, holes, grants) = found.outcome(spec, now);
        for waiter in waiters {
            self.tickets.remove(&waiter.id);
            let (outcome, holes) = (outcome.clone(), holes.clone());
            ready.push(self.ready(waiter, found, (now, found.index), outcome, holes, grants));
        }
    }

    fn park(&mut self, waiter: Waiter, ticket: Index) {
        if waiter.answer.is_closed() && !self.waiting.contains_key(&ticket.0) {
            return self.absent.push(waiter.absent(ticket));
        }
        // A caller waits again: cancel a withdrawal that is not written yet.
        self.absent.retain(|absent| absent.ticket != ticket);
        self.tickets.insert(waiter.id, ticket.0);
        self.valid_until = self.valid_until.min(waiter.until);
        self.waiting.entry(ticket.0).or_default().push(waiter);
    }

    fn ready(
        &mut self,
        waiter: Waiter,
        found: &Found<'_>,
        (index, ticket): (Index, Index),
        outcome: Outcome,
        holes: Vec<Hole>,
        grants: bool,
    ) -> Ready {
        let is_repeated = matches!(outcome, Outcome::Repeated { .. });
        let is_guarded = grants && gives_back(waiter.spec, waiter.key.is_some());
        let guard = is_guarded.then(|| self.guard(waiter.absent(ticket), is_repeated));
        let settled = Settled { index, time: found.time(), outcome, guard };
        Ready(waiter.answer, Ok(settled), holes)
    }

    fn guard(&mut self, absent: Absent, is_repeated: bool) -> Guard {
        if absent.key.is_none() {
            return Guard::new(&Arc::default(), &self.channel, absent);
        }
        // In a cluster, the first reply may get lost while the repetition is in flight: cancel its withdrawal.
        let was_lost =
            is_repeated && self.absent.extract_if(.., |lost| lost.ticket == absent.ticket).count() > 0;
        // Otherwise, an earlier leader gave the first reply, which the caller may have.
        let unknown = || Arc::new(Grant { written: (is_repeated && !was_lost).into(), ..Grant::default() });
        Guard::new(self.grants.entry(absent.ticket.0).or_insert_with(unknown), &self.channel, absent)
    }
}

/// An outcome as its caller gets it.
#[derive(Clone, Debug)]
pub struct Rendered {
    /// The reply or refusal.
    pub outcome: Outcome,
    /// Payloads that [`Handle::complete`](crate::handle::Handle::complete) has to fill in.
    pub holes: Vec<Hole>,
    /// Whether the reply grants something.
    pub grants: bool,
}

impl Rendered {
    /// Renders an outcome of the entry that was just folded, as of `index`.
    pub fn of(fold: &Fold, outcome: &effects::Outcome, spec: &Spec, index: Index) -> Rendered {
        let (outcome, holes, grants) =
            Found { fold, what: &outcome.what, index: outcome.index }.outcome(spec, index);
        Rendered { outcome, holes, grants }
    }
}

/// An outcome of the entry that was just folded.
struct Found<'f> {
    fold: &'f Fold,
    what: &'f What,
    index: Index,
}

impl Found<'_> {
    fn time(&self) -> Millis {
        self.fold.effects().time
    }

    /// The outcome as JSON as of `index`, the missing payloads, and whether it grants something.
    fn outcome(&self, spec: &Spec, index: Index) -> (Outcome, Vec<Hole>, bool) {
        let (record, index, repeated) = match self.what {
            What::Replied(range) => (range, index, false),
            What::Repeated { reply, index: first } => (reply, *first, true),
            What::Refused => return (self.refused(spec), Vec::new(), false),
            What::Parked(_) | What::Void => return (Outcome::Void, Vec::new(), false),
        };
        if redis::is(spec.machine_tag) {
            let replies =
                redis::render(&self.fold.machines.redis, &self.fold.effects().stream[record.clone()]);
            return (replies.map_or(Outcome::Void, Outcome::Resp), Vec::new(), false);
        }
        match self.json(spec, &self.fold.effects().stream[record.clone()], index) {
            Some((json, holes, grants)) if repeated => {
                (Outcome::Repeated { json, index_of_first: index }, holes, grants)
            }
            Some((json, holes, grants)) => (Outcome::Replied { json }, holes, grants),
            None => (Outcome::Void, Vec::new(), false),
        }
    }

    fn json(&self, spec: &Spec, record: &[u8], index: Index) -> Option<(String, Vec<Hole>, bool)> {
        let mut json = String::with_capacity(JSON_BYTES);
        let bodies = (self.fold, spec.machine_tag);
        let render = Render::new(&bodies);
        render.object(spec.reply, record, &mut json).ok()?;
        close_with(&mut json, [("index", index.0)]);
        let grants = render.grants();
        Some((json, render.into_holes(), grants))
    }

    fn refused(&self, spec: &Spec) -> Outcome {
        let found = self.fold.effects().refusals.iter().rev().find(|(at, _)| *at == self.index);
        let Some((_, refusal)) = found else { return Outcome::Void };
        Outcome::Refused { refusal: self.fold.spelled(refusal.clone()), current: self.current(spec, refusal) }
    }

    /// The current value, for a conflict. The refusal of a transaction can come from any machine.
    fn current(&self, spec: &Spec, refusal: &Refusal) -> Option<String> {
        let key = Serial(refusal.current?);
        let machines = if spec.machine_tag == 0 { 1..=32 } else { spec.machine_tag..=spec.machine_tag };
        let body = machines.into_iter().find_map(|machine| self.fold.machines.body(machine, key))?;
        let view = body.view();
        let bytes = view.bytes?;
        match view.media {
            synod_core::entry::JSON => std::str::from_utf8(bytes).ok().map(str::to_owned),
            _ => None,
        }
    }
}

/// Room for a reply with a small payload, so that its text is not moved while it grows.
pub(crate) const JSON_BYTES: usize = 640;

/// Appends numeric members to a JSON object.
pub(crate) fn close_with(json: &mut String, members: impl IntoIterator<Item = (&'static str, u64)>) {
    json.pop();
    for (name, value) in members {
        if json.len() > 1 {
            json.push(',');
        }
        synod_core::json::number(value, synod_core::json::key(name, json));
    }
    json.push('}');
}

#[test]
fn a_grant_is_taken_back_only_if_no_copy_of_its_reply_can_have_arrived() {
    let absent = || Absent { ticket: Index(7), agent: "wren".into(), key: Some("claim".into()) };
    let new = || PendingReplies::new(LoopChannel { to: tokio::sync::mpsc::unbounded_channel().0, space: 0 });
    let lose = |replies: &mut PendingReplies, is_repeated| {
        drop(replies.guard(absent(), is_repeated));
        replies.unwritten(absent());
        replies.absent.len()
    };
    let mut replies = new();
    assert_eq!((lose(&mut replies, false), lose(&mut replies, true)), (1, 1));
    // Two callers have left.
    replies.absent.push(absent());
    replies.guard(absent(), true).written();
    assert!(!replies.has_absent(), "the repetition has arrived");
    assert_eq!(lose(&mut new(), true), 0, "an earlier leader gave the first reply");
    let mut later = new();
    later.unwritten(absent());
    assert!(!later.has_absent(), "the reply is from an earlier term");
}
