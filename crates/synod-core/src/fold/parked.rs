//! Parked requests: each has one deadline, one owner, and ends in one of these ways.
//!
//! ```text
//!            ┌──────── answered by a later request ────────▶ reply, remembered under the key
//!   parked ──┼──────── deadline ───────────────────────────▶ the machine's empty reply or refusal
//!            ├──────── session ended, rights changed ──────▶ the same; a refusal gives the reason
//!            ├──────── withdrawn: the connection closed ───▶ forgotten
//!            └─ epoch ▶ detached ── same key again ────────▶ parked, in its old place in line
//!                          └─────── grace over ────────────▶ forgotten
//! ```
//!
//! An attached wait keeps its session alive, so a waiting agent needs no heartbeats; and it ends with that session.
//!
//! Each machine orders its own queue of waiters by ticket. A request that attaches again has its old ticket, so it returns to its old place.

use super::{Fold, Parked};
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Caller, Cut, Out, Unpark};
use crate::machines::space as verbs;
use crate::window::Key;

impl Fold {
    pub(super) fn park(&mut self, ticket: Index, machine: u8, key: Option<Key>, command: u64, until: Millis) {
        let key = key.map(|key| key.to_bytes());
        let Caller { agent, session, .. } = self.memo.caller;
        let principal = self.memo.caller.principal.clone();
        let since = self.space.parked.get(Serial(ticket.0)).map_or(self.time, |row| row.since);
        let row = Parked { machine, agent, principal, key, command, session, attached: true, since };
        self.space.parked.put(Serial(ticket.0), row);
        // Nothing may be granted to a credential that has expired.
        let until = self.memo.until.map_or(until, |expiry| until.min(expiry));
        self.space.timers.set(Serial(ticket.0), until);
        if let Some(session) = session {
            self.space.waits.put((session, Serial(ticket.0)));
            self.machines.agent.hold_open(session);
        }
    }

    /// The wait stops keeping its session alive.
    fn detach(&mut self, ticket: Serial) {
        let Some(session) = self.space.parked.get(ticket).and_then(|row| row.session) else { return };
        if self.space.waits.del((session, ticket)) {
            self.machines.agent.let_close(session, self.time);
        }
    }

    /// Ends the waits of a session that has ended, instead of granting them to an agent that is gone.
    pub(super) fn end_waits_of(&mut self, session: Serial) {
        while let Some((_, ticket)) =
            self.space.waits.first((session, Serial(0)), (session, Serial(u64::MAX)))
        {
            self.end_wait(Index(ticket.0), Unpark::CutShort(Cut::SessionEnded, self.time));
            self.space.waits.del((session, ticket));
        }
    }

    /// Ends the waits of a principal whose rights have changed, so that nothing is granted under the old rights.
    pub(super) fn end_waits_under(&mut self, principal: &str) {
        self.end_waits(Cut::RightsChanged, |row| *row.principal == *principal);
    }

    /// Ends the waits of an agent that now has a principal of its own, so that nothing is granted to its former principal.
    pub(super) fn end_waits_as(&mut self, agent: Serial) {
        self.end_waits(Cut::RightsChanged, |row| row.agent == agent);
    }

    /// Ends the waits of an agent that gets no more work.
    pub(super) fn stop_waits_of(&mut self, agent: Serial) {
        self.end_waits(Cut::Stopped, |row| row.agent == agent);
    }

    fn end_waits(&mut self, cut: Cut, which: impl Fn(&Parked) -> bool) {
        let rows = self.space.parked.iter().filter(|(_, row)| which(row));
        let tickets: Vec<Serial> = rows.map(|(ticket, _)| ticket).collect();
        let why = Unpark::CutShort(cut, self.time);
        tickets.into_iter().for_each(|ticket| self.end_wait(Index(ticket.0), why));
    }

    pub(super) fn forget_parked(&mut self, ticket: Index) {
        self.detach(Serial(ticket.0));
        self.space.parked.del(Serial(ticket.0));
        self.space.timers.del(Serial(ticket.0));
    }

    /// Ends waits that have been answered. Replies are remembered under their keys; refusals are not.
    pub(super) fn close_answered(&mut self) {
        for (ticket, range) in std::mem::take(&mut self.out.answers) {
            let Some(row) = self.space.parked.get(Serial(ticket.0)) else { continue };
            if let Some(key) = row.key {
                self.window.done(Key::from_bytes(key), row.command, ticket, &self.out.effects.stream[range]);
            }
            self.forget_parked(ticket);
        }
        for ticket in std::mem::take(&mut self.out.refused) {
            let Some(row) = self.space.parked.get(Serial(ticket.0)) else { continue };
            if let Some(key) = row.key {
                self.window.void(Key::from_bytes(key));
            }
            self.forget_parked(ticket);
        }
    }

    /// Ends waits whose deadline has passed.
    pub(super) fn wake_parked(&mut self, moment: Timestamp, budget: &mut u64) {
        while let Some((at, ticket)) = self.space.timers.first()
            && at <= moment.time
            && *budget > 0
        {
            *budget -= 1;
            self.end_wait(Index(ticket.0), Unpark::TimedOut);
        }
    }

    fn end_wait(&mut self, ticket: Index, why: Unpark) {
        let Some(row) = self.space.parked.get(Serial(ticket.0)).cloned() else { return };
        let ended = |out: &Out| out.answers.len() + out.refused.len();
        let before = ended(&self.out);
        if row.attached {
            self.machines.unpark(row.machine, ticket, why, &mut self.out);
        }
        if ended(&self.out) > before {
            self.close_answered();
            return;
        }
        if let Some(key) = row.key {
            self.window.void(Key::from_bytes(key));
        }
        self.forget_parked(ticket);
    }

    /// At a new epoch no client is connected: waits with a request key are kept for their callers, the others end.
    pub(super) fn suspend_waits(&mut self) -> (u64, u64) {
        let until = self.time.plus(self.settings().grace_ms);
        let rows: Vec<(Serial, Parked)> =
            self.space.parked.iter().map(|(ticket, row)| (ticket, row.clone())).collect();
        let (mut kept, mut voided) = (0, 0);
        for (ticket, row) in rows {
            if row.attached {
                self.machines.unpark(row.machine, Index(ticket.0), Unpark::Withdrawn, &mut self.out);
            }
            self.detach(ticket);
            if row.key.is_some() {
                self.space.parked.put(ticket, Parked { attached: false, ..row });
                self.space.timers.set(ticket, until);
                kept += 1;
            } else {
                self.forget_parked(Index(ticket.0));
                voided += 1;
            }
        }
        self.machines.with_queue(|queues| queues.forget_absences());
        (kept, voided)
    }

    /// Handles callers that disconnected: ends their waits, and takes back grants whose replies were never delivered.
    pub(super) fn withdraw(&mut self, callers: &[verbs::Absent]) -> u64 {
        let mut ended = 0;
        for absent in callers {
            let name = absent.agent.split('@').next().unwrap_or_default();
            if self.space.parked.has(Serial(absent.ticket.0)) {
                self.end_wait(absent.ticket, Unpark::Withdrawn);
                ended += 1;
                continue;
            }
            if let Some(key) = &absent.key {
                let (task, key) = (self.task_of(key), self.request_key(name, key));
                self.window.void(key);
                if let Some(task) = task.filter(|_| self.settings().rules().keeps_what_runs_need()) {
                    self.machines.with_queue(|queues| queues.forget_reply(task, key));
                }
            }
            let agent = self.machines.agent.peek("", name).agent;
            self.machines.give_back(agent, absent.ticket, self.moment(), &mut self.out);
        }
        ended
    }
}
