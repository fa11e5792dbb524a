//! Changes caused by time: leases end, delays end, unread mail expires, old messages are deleted.

use super::*;
use crate::machines::{forget_at, is_surplus, passed};

impl Mail {
    pub(super) fn fall_due(&mut self, now: Millis, settings: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(message) = passed(&self.tables.timers, now, *budget) {
            *budget -= 1;
            self.fall_due_one(message, now, settings, out);
        }
        let sweep = *self.tables.sweep.get();
        if sweep.0 > 0 && sweep <= now && *budget > 0 {
            self.forget_due(now, settings, budget, out);
        }
    }

    fn fall_due_one(&mut self, message: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        let Some(row) = self.tables.mails.get(message).copied() else { return };
        if self.tables.pushing.has(message) {
            self.push_unknown(message, now, settings, out);
        } else if row.state == State::Leased {
            self.expire(message, "lease", now, settings, out);
        } else if row.expires <= now {
            self.expire_unread(message, now, settings, out);
        } else {
            // Its delay is over: it can be received again.
            self.set_timer(message, now);
            self.touch(row.to);
        }
    }

    fn forget_due(&mut self, now: Millis, settings: &Settings, budget: &mut u64, out: &mut Out) {
        let mut messages = 0;
        let mut next = Millis(0);
        while let Some((at, message)) =
            self.tables.ended.first((Millis(0), Serial(0)), (Millis(u64::MAX), Serial(0)))
        {
            next = forget_at(at, settings.mail_keep_ms, settings);
            if is_surplus(self.tables.ended.len() as u64, settings.mail_keep_max, settings) {
                next = next.min(at.plus(1));
            }
            if next > now || *budget == 0 {
                break;
            }
            *budget -= 1;
            self.forget(message);
            (messages, next) = (messages + 1, Millis(0));
        }
        self.tables.sweep.set(next);
        if messages > 0 {
            out.event(&MailForgotten { messages });
        }
    }
}
