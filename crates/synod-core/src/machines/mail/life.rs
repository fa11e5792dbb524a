//! State changes of messages. All of them go through `set_state`.

use super::*;
use crate::machines::{forget_at, let_go};
use crate::pauses::Gap;

/// Number of failed attempts that are kept for a message: the newest ones.
const TRIED_MAX: usize = 20;

/// Number of old messages deleted for each one that reaches a final state, if there are too many. More than one, so that a lowered `mail_keep_max` takes effect.
const DELETED_EACH: usize = 2;

/// The next state of a message after a failed attempt.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Return {
    /// Waiting; it can be received from this time on.
    Waits(Millis),
    /// Dead: it has no attempts left.
    Exhausted,
    /// Dead: it has expired.
    Expired,
}

impl Return {
    pub fn state(self) -> State {
        if matches!(self, Return::Waits(_)) { State::Waiting } else { State::Dead }
    }
}

impl Mail {
    /// Changes the state of a message and updates all indexes.
    pub(super) fn set_state(&mut self, message: Serial, to: State, now: Millis) {
        let Some(row) = self.tables.mails.edit(message) else { return };
        let before = *row;
        (row.state, row.at) = (to, now);
        let (of, from) = (before.to, before.state);
        match from {
            State::Waiting => drop(self.tables.waiting.del((of, message))),
            State::Leased => drop(self.tables.leased.del((of, message))),
            _ => drop(self.tables.ended.del((before.at, message))),
        }
        match to {
            State::Waiting => drop(self.tables.waiting.put((of, message))),
            State::Leased => drop(self.tables.leased.put((of, message))),
            _ => drop(self.tables.ended.put((now, message))),
        }
        if from == State::Leased {
            self.tables.leases.del(message);
        }
        if from == State::Leased || to.ended() {
            self.tables.suspects.del(message);
        }
        if from == State::Dead {
            self.tables.dead.del(message);
        }
        if to == State::Dead {
            self.tables.dead.put(message);
        }
        self.tally(of, |tally| {
            tally.counts[from as usize] -= 1;
            tally.counts[to as usize] += 1;
        });
        self.set_timer(message, now);
        self.touch(of);
    }

    /// Sets a message's timer to its next automatic state change.
    pub(super) fn set_timer(&mut self, message: Serial, now: Millis) {
        let Some(row) = self.tables.mails.get(message).copied() else { return };
        let at = match row.state {
            State::Waiting if row.at > now => Some(row.at.min(row.expires)),
            State::Waiting => Some(row.expires),
            State::Leased => {
                self.tables.leases.get(message).filter(|lease| !lease.bound).map(|lease| lease.until)
            }
            _ => None,
        };
        self.tables.timers.set_or_del(message, at);
        self.update_ready(row.to);
    }

    /// Extends the lifetime of unread messages by the time in which the node did not run.
    pub(super) fn keep_unread(&mut self, gap: &Gap) {
        if gap.away == 0 {
            return;
        }
        let unread = |row: &MailRow| !row.state.ended() && row.expires > gap.was;
        let unread: Vec<Serial> =
            self.tables.mails.iter().filter(|(_, row)| unread(row)).map(|(message, _)| message).collect();
        for message in unread {
            if let Some(row) = self.tables.mails.edit(message) {
                row.expires = row.expires.plus(gap.away);
            }
            self.set_timer(message, gap.now);
        }
    }

    /// A mailbox has changed: waiting requests may be served, or a message pushed.
    pub(super) fn touch(&mut self, of: u32) {
        self.update_ready(of);
        if self.tables.queue.first_under(of).is_some() {
            self.tables.touched.put(of);
        }
    }

    pub(super) fn tally(&mut self, of: u32, change: impl FnOnce(&mut Tally)) {
        if let Some(tally) = self.tables.tallies.edit(Serial(of as u64)) {
            change(tally);
        }
    }

    pub(super) fn count_attempt(&mut self, message: Serial) -> MailRow {
        let row = self.tables.mails.edit(message).expect("a message that is handed out has a row");
        row.attempts = row.attempts.saturating_add(1);
        *row
    }

    /// Returns a message to its mailbox without counting the attempt.
    pub(super) fn put_back(&mut self, message: Serial, now: Millis, out: &mut Out) {
        if let Some(row) = self.tables.mails.edit(message) {
            row.attempts = row.attempts.saturating_sub(1);
        }
        self.set_state(message, State::Waiting, now);
        out.event(&MailReturned { message });
    }

    /// The next state of a message after a failed attempt, if it can be delivered again after `pause`.
    pub(super) fn decide_return(
        &self,
        message: Serial,
        pause: u64,
        now: Millis,
        settings: &Settings,
    ) -> Return {
        match self.tables.mails.get(message) {
            Some(row) if row.attempts as u64 >= self.attempts_max(row.to, settings) => Return::Exhausted,
            Some(row) if row.expires <= now => Return::Expired,
            _ => Return::Waits(now.plus(pause)),
        }
    }

    /// Maximum number of attempts for messages of this mailbox.
    fn attempts_max(&self, of: u32, settings: &Settings) -> u64 {
        match self.tables.endpoints.has(Serial(of as u64)) {
            true => settings.push_attempts_max,
            false => settings.mail_attempts_max,
        }
    }

    /// Applies the result of `decide_return`.
    pub(super) fn return_message(
        &mut self,
        message: Serial,
        outcome: Return,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) -> State {
        match outcome {
            Return::Waits(at) => {
                self.set_state(message, State::Waiting, now);
                if let Some(row) = self.tables.mails.edit(message) {
                    row.at = at;
                }
                self.set_timer(message, now);
            }
            Return::Exhausted => {
                let reason = self.last_reason(message);
                self.die(message, &reason, now, settings, out);
            }
            Return::Expired => self.expire_unread(message, now, settings, out),
        }
        outcome.state()
    }

    /// Ends the lease of a message that was not acknowledged in time.
    pub(super) fn expire(
        &mut self,
        message: Serial,
        why: &'static str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        // These texts are stored in state: do not change them.
        let reason = match why {
            "lease" => crate::reasons::LEASE,
            _ => "the reader's session ended",
        };
        self.note_attempt(message, reason, now);
        let outcome = self.decide_return(message, 0, now, settings);
        out.event(&MailExpired { message, state: outcome.state(), why });
        let state = self.return_message(message, outcome, now, settings, out);
        if state == State::Waiting && settings.rules().isolates_lost_messages() {
            self.tables.suspects.put(message);
        }
    }

    /// Gives up a message that has expired unread.
    pub(super) fn expire_unread(&mut self, message: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        // This text is stored in state: do not change it.
        const REASON: &str = crate::reasons::UNREAD;
        let attempt = self.tables.mails.get(message).map_or(0, |row| row.attempts);
        let fence = out.fence();
        self.note(message, fence, Tried { attempt, reader: Serial(0), at: now, reason: REASON.into() });
        if settings.rules().keeps_unread() && !self.is_notice(message) {
            let names = (self.sender_of(message).into(), self.box_of(message).into());
            self.tables.expired.put(message, names);
        }
        self.die(message, REASON, now, settings, out);
    }

    fn die(&mut self, message: Serial, reason: &str, now: Millis, settings: &Settings, out: &mut Out) {
        out.event(&MailDied { message, reason });
        self.end(message, State::Dead, now, settings);
        self.end_reply_wait(message);
    }

    /// Records why an attempt failed.
    pub(super) fn note_attempt(&mut self, message: Serial, reason: &str, now: Millis) {
        let (Some(row), Some(lease)) = (self.tables.mails.get(message), self.tables.leases.get(message))
        else {
            return;
        };
        let (attempt, fence) = (row.attempts, lease.fence);
        let reader = if lease.reader == WEBHOOK_SENDER { Serial(0) } else { lease.reader };
        self.note(message, fence, Tried { attempt, reader, at: now, reason: reason.into() });
    }

    fn note(&mut self, message: Serial, fence: Fence, tried: Tried) {
        self.tables.tried.put((message, fence), tried);
        let oldest = self.attempts(message).rev().nth(TRIED_MAX).map(|(fence, _)| fence);
        if let Some(oldest) = oldest {
            self.tables.tried.del(&(message, oldest));
        }
    }

    /// The failed attempts of a message, oldest first.
    pub(super) fn attempts(&self, message: Serial) -> impl DoubleEndedIterator<Item = (Fence, &Tried)> {
        self.tables.tried.under(message).map(|((_, fence), tried)| (*fence, tried))
    }

    fn last_reason(&self, message: Serial) -> Box<str> {
        self.attempts(message).next_back().map_or("".into(), |(_, tried)| tried.reason.clone())
    }

    /// Moves a message to a final state and deletes old messages beyond `mail_keep_max`.
    pub(super) fn end(&mut self, message: Serial, state: State, now: Millis, settings: &Settings) {
        self.set_state(message, state, now);
        if let Some(of) = self.tables.mails.get(message).map(|row| row.to) {
            self.end_hook(of);
        }
        for _ in 0..DELETED_EACH {
            if self.tables.ended.len() as u64 <= settings.mail_keep_max {
                break;
            }
            // Messages that ended in this entry stay: a reply that was just returned is still needed for the answer.
            let oldest = self.tables.ended.iter().next().filter(|(at, _)| *at < now);
            let Some((_, oldest)) = oldest else { break };
            self.forget(oldest);
        }
        if self.tables.sweep.get().0 == 0 {
            self.tables.sweep.set(forget_at(now, settings.mail_keep_ms, settings));
        }
    }

    /// Deletes a message in a final state. The mailbox's counts stay.
    pub(super) fn forget(&mut self, message: Serial) {
        let Some(row) = self.tables.mails.get(message).copied() else { return };
        self.end_reply_wait(message);
        self.tables.mails.del(message);
        self.tables.ended.del((row.at, message));
        self.tables.dead.del(message);
        if let Some(extra) = self.tables.extras.get(message) {
            let (reply_to, key, answered) = (extra.reply_to, extra.key, extra.answered);
            if let Some(reply_to) = reply_to {
                self.tables.replies.del((reply_to, message));
            }
            if let Some(key) = key {
                self.tables.sendings.del(&key);
            }
            if let Some(ticket) = answered {
                self.tables.answered.del(Serial(ticket.0));
            }
            self.tables.extras.del(message);
        }
        let tried: Vec<Fence> = self.attempts(message).map(|(fence, _)| fence).collect();
        for fence in tried {
            self.tables.tried.del(&(message, fence));
        }
        let_go(&mut self.tables.bodies, &mut self.tables.bytes, message);
        for of in [row.to, row.from] {
            self.tables.letters.del((of, message));
            self.forget_box(of);
        }
    }

    /// Deletes a mailbox that was never read and has no messages left, so that a misspelt name leaves nothing behind.
    pub(super) fn forget_box(&mut self, of: u32) {
        let key = Serial(of as u64);
        let unread = self.tables.tallies.get(key).is_some_and(|tally| tally.last_read.0 == 0);
        let is_useless = unread || self.tables.hooks.has(key);
        if is_useless && !self.tables.endpoints.has(key) && self.tables.letters.first_under(of).is_none() {
            if let Some(name) = self.tables.boxes.get(key) {
                self.tables.names.del(name);
            }
            self.tables.boxes.del(key);
            self.tables.hooks.del(key);
            self.tables.tallies.del(key);
        }
    }
}
