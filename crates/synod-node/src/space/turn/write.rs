//! Builds entries from waiting requests.

use super::lead::Lead;
use crate::common::clock::SharedClock;
use crate::common::request::own;
use crate::space::queues::replies::Waiter;
use crate::space::shared::Shared;
use crate::space::{Fatal, Fault, GROWTH_MIN, Item, MarkedUnder, Space};
use crate::store::checkpoints::Retention;
use crate::store::parts::disk;
use std::time::Instant;
use synod_core::catalogue::Class;
use synod_core::codec::Late;
use synod_core::entry::Request;
use synod_core::machines::space as verbs;
use synod_core::settings::tasks_fitting;

/// Maximum number of withdrawals in one command.
const WITHDRAW_MAX: usize = 4096;

/// The content of the next entry, in order.
#[derive(Default)]
struct Draft {
    withdrawn: Vec<verbs::Absent>,
    items: Vec<Item>,
    /// How many of the items have reserved priority; they come first.
    reserved: usize,
    mark: bool,
}

impl Lead {
    /// Takes the waiting requests that fit into one entry.
    fn draft(&mut self, mut room: crate::space::Batch, shared: &Shared) -> Draft {
        self.replies.expire(|| shared.source.wall_ms());
        let withdrawn = self.replies.take_absent(WITHDRAW_MAX, self.flights.callers());
        let (now, mut chosen) = (Instant::now(), Vec::new());
        self.reserved.take(&mut room, &mut chosen);
        let mut items = admitted(chosen, now, shared);
        let reserved = items.len();
        if !self.normal.is_empty() {
            let mut chosen = Vec::new();
            self.normal.take(&mut room, &mut chosen);
            items.append(&mut admitted(chosen, now, shared));
        }
        Draft { withdrawn, items, reserved, mark: false }
    }
}

/// Drops requests whose callers are gone or whose deadline has passed.
fn admitted(mut chosen: Vec<Item>, now: Instant, shared: &Shared) -> Vec<Item> {
    chosen.iter().for_each(|item| shared.queues.depth(item.submission.class).leave(item.size()));
    chosen.retain(|item| !item.answer.is_closed());
    for item in chosen.extract_if(.., |item| item.submission.deadline.is_some_and(|deadline| deadline < now))
    {
        shared.numbers.deadlines.add(1);
        let _ = item.answer.send(Err(Fault::Deadline));
    }
    chosen
}

impl Space {
    /// Writes at most one entry with waiting requests; false if there was nothing to write or no room on disk.
    pub(crate) fn write(&mut self) -> Result<bool, Fatal> {
        let (may_write, batch) = (self.may_add(), self.parts.batch);
        let Some(lead) = self.lead.as_mut().filter(|_| may_write) else { return Ok(false) };
        let mut draft = lead.draft(batch, &self.shared);
        draft.mark = self.wants_mark();
        if draft.items.len() > draft.reserved {
            match self.propose_draft(&draft, Class::Normal)? {
                None => return Ok(self.proposed(draft)),
                Some(full) => self.refuse_work(&mut draft, &full),
            }
        }
        if draft.items.is_empty() && draft.withdrawn.is_empty() {
            return Ok(false);
        }
        match self.propose_draft(&draft, Class::Reserved)? {
            None => Ok(self.proposed(draft)),
            Some(full) => {
                if let Some(lead) = &mut self.lead {
                    lead.replies.put_back(std::mem::take(&mut draft.withdrawn));
                }
                draft.reserved = 0;
                self.refuse_work(&mut draft, &full);
                Ok(false)
            }
        }
    }

    fn wants_mark(&mut self) -> bool {
        let (now, index) = (self.shared.source.elapsed(), self.parts.replica.fold.index().0);
        self.rush.look(now, index, || disk(&self.shared.files.log_dir()).map_or(0, |(free, _)| free));
        self.may_mark() && self.is_checkpoint_due() && !self.rush.defers(index, self.parts.grown)
    }

    /// Whether a checkpoint is to be made as soon as the checkpointer is free.
    pub(crate) fn is_checkpoint_due(&self) -> bool {
        self.can_free() || self.rush.is_owed || self.parts.grown + self.freed() >= self.worth_it()
    }

    /// Whether a checkpoint would let disk space be freed, also if the log has not grown.
    fn can_free(&self) -> bool {
        let (fold, freed) = (&self.parts.replica.fold, self.freed());
        self.trailing
            || freed >= self.worth_it()
            || freed >= GROWTH_MIN && self.shared.files.room.is_low(0)
            || self.parts.checkpoint.0 > 0 && self.marked_under.retention != MarkedUnder::of(fold).retention
            || Retention::is_due(fold, self.marked_under.time)
    }

    /// Whether the checkpointer is free and has rested.
    pub(crate) fn may_mark(&self) -> bool {
        let is_marked = self.lead.as_ref().is_some_and(|lead| lead.flights.has_mark());
        !self.making && !is_marked && self.shared.source.elapsed() >= self.rests_until
    }

    /// By how many bytes the log must have grown, or be able to shrink, before another checkpoint is made.
    pub(crate) fn worth_it(&self) -> u64 {
        self.parts.checkpoint.1.max(GROWTH_MIN)
    }

    /// Bytes of payloads released by state since it referred to the most, at or after the last mark.
    pub(crate) fn freed(&self) -> u64 {
        self.parts.referred.saturating_sub(self.parts.replica.fold.machines.referred())
    }

    /// Answers requests of normal priority with the fault that the disk is full.
    fn refuse_work(&mut self, draft: &mut Draft, full: &Fault) {
        self.shared.degrade("disk", Some(full.to_string()));
        for item in draft.items.split_off(draft.reserved) {
            self.shared.numbers.full.add(1);
            let _ = item.answer.send(Err(full.clone()));
        }
    }

    /// Proposes an entry. Returns a fault if the disk has no room for this priority; the log is then unchanged.
    fn propose_draft(&mut self, draft: &Draft, class: Class) -> Result<Option<Fault>, Fatal> {
        let mut before = Vec::new();
        if !draft.withdrawn.is_empty() {
            let callers = draft.withdrawn.clone();
            before.push(own(&verbs::Command::Withdraw(verbs::Withdraw { callers })));
        }
        let after = draft.mark.then(|| own(&verbs::Command::Mark(verbs::Mark {})));
        let items = draft.items.iter().map(|item| &item.submission.request);
        self.propose(before.iter().chain(items).chain(after.iter()), class)
    }

    fn propose<'r>(
        &mut self,
        requests: impl Iterator<Item = &'r Request> + Clone,
        class: Class,
    ) -> Result<Option<Fault>, Fatal> {
        let class = match class {
            Class::Normal => synod_log::Class::Normal,
            _ => synod_log::Class::Reserved,
        };
        let Some(lead) = &mut self.lead else { return Ok(Some(crate::space::elsewhere())) };
        let bytes = lead.compose(&self.parts.replica, self.parts.sequencer.is_alone(), requests);
        self.shared.degrade("clock", lead.clock.disagrees().map(crate::space::disagreement));
        match self.parts.sequencer.propose(&mut *self.parts.log, bytes, class) {
            Ok(()) => {
                if class == synod_log::Class::Normal {
                    self.shared.degrade("disk", None);
                }
                Ok(None)
            }
            // The path of the disk is not for callers.
            Err(synod_log::Fault::Full { class, .. }) => Ok(Some(Fault::Full(format!(
                "the node's disk is full, {class} is refused; free space there, then retry"
            )))),
            Err(fault) => Err(self.fatal(fault)),
        }
    }

    /// Records which callers wait for the proposed entry.
    fn proposed(&mut self, draft: Draft) -> bool {
        let numbers = &self.shared.numbers;
        numbers.withdrawn.add(draft.withdrawn.len() as u64);
        numbers.batch_last.set(draft.items.len() as u64);
        numbers.batch_max.at_least(draft.items.len() as u64);
        let mut own: Vec<Option<Waiter>> = Vec::with_capacity(draft.items.len() + 1);
        own.extend((!draft.withdrawn.is_empty()).then_some(None));
        own.extend(draft.items.into_iter().map(|item| Some(Waiter::of(item))));
        if let Some(lead) = &mut self.lead {
            lead.proposed(own, draft.mark, self.shared.source.elapsed());
        }
        true
    }

    /// Writes requests of the node itself as one entry and processes it. Returns a fault if the disk has no room.
    pub(crate) fn write_own(&mut self, requests: &[Request]) -> Result<Option<Fault>, Fatal> {
        let full = self.propose(requests.iter(), Class::Reserved)?;
        if let (None, Some(lead)) = (&full, &mut self.lead) {
            let mark = own(&verbs::Command::Mark(verbs::Mark {}));
            let has_mark = requests.last().is_some_and(|last| last.bytes == mark.bytes);
            lead.proposed(Vec::new(), has_mark, self.shared.source.elapsed());
        }
        self.drive()?;
        Ok(full)
    }

    /// Writes the current time, and a mark if one is due. If the disk has no room even for that, time does not advance.
    pub(crate) fn pulse(&mut self) -> Result<(), Fatal> {
        let mark = self.wants_mark().then(|| own(&verbs::Command::Mark(verbs::Mark {})));
        let pulse = own(&verbs::Command::Pulse(verbs::Pulse {}));
        let requests: Vec<Request> = [pulse].into_iter().chain(mark).collect();
        let is_full = self.write_own(&requests)?.is_some();
        if let Some(lead) = &mut self.lead {
            lead.cramped = is_full;
        }
        self.shared.numbers.pulses.add(!is_full as u64);
        Ok(())
    }

    /// Starts an epoch once this replica leads and has folded all entries of earlier leaders. The first epoch of a space also writes its genesis.
    pub(crate) fn open_epoch(&mut self) -> Result<(), Fatal> {
        let (passed, is_free) = (self.parts.sequencer.passed(), self.parts.sequencer.is_free());
        let fold = &self.parts.replica.fold;
        let waits = |lead: &&mut Lead| !lead.is_open && lead.is_free() && is_free && lead.barrier <= passed;
        let Some(lead) = self.lead.as_mut().filter(waits) else { return Ok(()) };
        let heard = self.parts.sequencer.clock().and_then(SharedClock::last);
        lead.begin_epoch(&self.parts.replica, self.parts.replica.clock(heard));
        let genesis =
            self.parts.genesis.clone().filter(|_| fold.about().is_none() || fold.council().is_some());
        let away = self.parts.replica.away(heard, lead.clock.now(&*self.shared.source));
        // Otherwise all the time since the last entry counts as a pause.
        let first = genesis.or(away.map(|away_ms| own(&verbs::Command::GoOn(verbs::GoOn { away_ms }))));
        // The members of a council do not trust one another's memory.
        let fitting = Late(fold.council().is_none().then(|| tasks_fitting(self.shared.memory.allowed)));
        let epoch =
            own(&verbs::Command::Epoch(verbs::OpenEpoch { version: env!("CARGO_PKG_VERSION"), fitting }));
        let repair = crate::store::damage::repairs::taken_over(&self.shared.files.dir);
        let requests: Vec<Request> = first.into_iter().chain([epoch]).chain(repair).collect();
        match self.write_own(&requests)? {
            None => Ok(()),
            Some(full) => Err(self.fatal(full)),
        }
    }

    /// Whether this replica leads and its epoch has started.
    pub(crate) fn leads(&self) -> bool {
        self.lead.as_ref().is_some_and(|lead| lead.is_open)
    }
}
