//! Notices that the process of a worker has died, long before its leases end.
//!
//! ```text
//!   attend ── its connection closes ──▶ absent ── `gone_ms` without a new `attend` ──▶ the leases of that process end
//! ```
//!
//! A process that is slow or cut off closes no connection. A restart of the node closes all, so it forgets them.

use super::*;
use crate::machine::Done;
use crate::refusal;

impl Queues {
    pub(super) fn attend(&mut self, cx: &Context<'_>, attend: &Attend, out: &mut Out) -> Verdict {
        if !cx.may_wait {
            return Err(refusal::unsupported("`attend` cannot wait inside a transaction; send it by itself"));
        }
        let has_room = (self.tables.processes.len() as u64) < cx.settings.parked_max;
        let Some(wait_ms) = attend.wait_ms.filter(|ms| *ms > 0 && has_room) else {
            return out.reply(&Attended {});
        };
        self.tables.processes.put(Serial(cx.ticket.0), (cx.caller.agent, attend.process));
        Ok(Done::Parked(cx.now().plus(wait_ms)))
    }

    pub(super) fn end_attendance(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        if why == Unpark::Withdrawn {
            self.tables.left.put(Serial(ticket.0));
        } else {
            self.tables.processes.del(Serial(ticket.0));
            out.answer(ticket, &Attended {});
        }
    }

    pub(super) fn note_absences(&mut self, now: Millis, settings: &Settings) {
        while let Some(ticket) = self.tables.left.first(Serial(0), Serial(u64::MAX)) {
            self.tables.left.del(ticket);
            self.tables.absent.set(ticket, now.plus(settings.gone_ms));
        }
    }

    /// Ends the leases of an absent process, unless it has come back.
    pub(super) fn give_up_on(&mut self, ticket: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        self.tables.absent.del(ticket);
        let Some(&(agent, process)) = self.tables.processes.get(ticket) else { return };
        self.tables.processes.del(ticket);
        if settings.gone_ms == 0 || self.tables.processes.iter().any(|(_, own)| *own == (agent, process)) {
            return;
        }
        self.note_gone(agent, process, now, out);
        for task in self.held_by(agent) {
            if self.tables.leases.get(task).is_some_and(|lease| lease.process == Some(process)) {
                self.expire(task, "gone", now, settings, out);
            }
        }
    }

    pub(crate) fn forget_absences(&mut self) {
        let absent = self.tables.absent.before(Millis(u64::MAX)).map(|(_, ticket)| ticket);
        for ticket in absent.chain(self.tables.left.iter()).collect::<Vec<_>>() {
            self.tables.processes.del(ticket);
            self.tables.absent.del(ticket);
            self.tables.left.del(ticket);
        }
    }
}
