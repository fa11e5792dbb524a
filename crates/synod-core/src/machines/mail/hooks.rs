//! Webhooks of calls. Each has a mailbox with an endpoint, so that its notifications are pushed like all mail.
//!
//! ```text
//!   set ──▶ notified … ──▶ closed ── no unread message ──▶ endpoint removed ── no message kept ──▶ mailbox deleted
//! ```
//!
//! The name of such a mailbox contains `@`, so no agent can write to it or read it as its own.

use super::*;
use crate::reaction::{Hook, HookChange, Notice};
use crate::refusal;

/// How many webhooks of one principal may have an endpoint.
const HOOKS_EACH_MAX: u64 = 1_000;

/// The key of the total in `hook_counts`.
const TOTAL: &str = "";

impl Mail {
    /// Refuses another webhook of a principal.
    pub(crate) fn check_hook_room(&self, principal: &str, settings: &Settings) -> Result<(), Refusal> {
        let count = |name: &str| self.tables.hook_counts.get(name).copied().unwrap_or(0);
        if settings.push_max == 0 {
            return Err(refusal::unsupported(
                "webhooks are turned off in this space; follow the task instead",
            ));
        }
        let free = settings.push_max.saturating_sub(count(TOTAL));
        let is_own_share =
            !settings.rules().separates_callers() || crate::share::allows(count(principal), 1, (free, 0));
        if count(principal) >= HOOKS_EACH_MAX || free == 0 || !is_own_share {
            return Err(refusal::exhausted(
                "too many webhooks wait for notifications; delete some, or follow the task instead",
            ));
        }
        Ok(())
    }

    pub(super) fn change_hook(&mut self, hook: &Hook, moment: Timestamp, settings: &Settings, out: &mut Out) {
        let Hook { mailbox, principal, change, .. } = hook;
        let is_open =
            |of: &u32| self.tables.hooks.get(Serial((*of).into())).is_some_and(|row| !row.is_closed);
        match (change, self.tables.names.get(mailbox).copied().filter(is_open)) {
            (HookChange::Set { endpoint, secret }, _) => {
                let Ok(of) = self.new_box(mailbox) else { return };
                self.tables
                    .hooks
                    .put(Serial(of.into()), HookRow { principal: principal.clone(), is_closed: false });
                self.count_hook(principal, 1);
                self.set_endpoint(mailbox, Some(endpoint), Some(secret), moment.time, settings, out);
            }
            (HookChange::Notified { body, is_last }, Some(of)) => {
                let notice =
                    Notice { to: mailbox.clone(), subject: "a call has changed".into(), body: body.clone() };
                self.tell(&notice, moment, settings, out);
                if *is_last {
                    self.close_hook(of);
                }
            }
            (HookChange::Deleted, Some(of)) => {
                self.remove_hook_endpoint(of);
                while let Some(message) = self.head(of) {
                    out.event(&MailCancelled { message });
                    self.end(message, State::Cancelled, moment.time, settings);
                }
                self.close_hook(of);
            }
            (_, None) => {}
        }
    }

    fn close_hook(&mut self, of: u32) {
        if let Some(row) = self.tables.hooks.edit(Serial(of.into())) {
            row.is_closed = true;
        }
        self.end_hook(of);
        self.forget_box(of);
    }

    /// Removes the endpoint of a closed webhook that has no unread notification.
    pub(super) fn end_hook(&mut self, of: u32) {
        let key = Serial(of.into());
        if self.tables.hooks.get(key).is_some_and(|row| row.is_closed)
            && self.tables.tallies.get(key).is_some_and(|tally| tally.unread() == 0)
        {
            self.remove_hook_endpoint(of);
        }
    }

    fn remove_hook_endpoint(&mut self, of: u32) {
        let principal = self.tables.hooks.get(Serial(of.into())).map(|row| row.principal.clone());
        if let (Some(principal), true) = (principal, self.drop_endpoint(of)) {
            self.count_hook(&principal, -1);
        }
    }

    fn count_hook(&mut self, principal: &str, change: i64) {
        for name in [principal, TOTAL] {
            match self.tables.hook_counts.get(name).copied().unwrap_or(0).saturating_add_signed(change) {
                0 => drop(self.tables.hook_counts.del(name)),
                count => self.tables.hook_counts.put(name.into(), count),
            }
        }
    }

    pub(super) fn check_hooks(&self) {
        let mut counts = std::collections::BTreeMap::<&str, u64>::new();
        for (of, row) in self.tables.hooks.iter() {
            assert!(self.tables.boxes.has(of), "a webhook has a mailbox");
            assert!(row.is_closed || self.tables.endpoints.has(of), "an open webhook has an endpoint");
            for name in [&*row.principal, TOTAL].into_iter().filter(|_| self.tables.endpoints.has(of)) {
                *counts.entry(name).or_default() += 1;
            }
        }
        let stored = self.tables.hook_counts.iter().map(|(name, count)| (&**name, *count));
        assert_eq!(counts, stored.collect(), "webhooks with an endpoint are counted");
    }
}
