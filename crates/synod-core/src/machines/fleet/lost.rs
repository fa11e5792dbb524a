//! Lost holds: calls whose estimate is booked, and which a report or a later answer can still correct.
//!
//! The *doubt* of such a call is the rest of its hold. [`fold/interrupted`](crate::fold) says when that ends.

use super::budget::Period;
use super::holds::{minus, plus};
use super::*;
use crate::settings::DAY;

/// How long a report can replace the estimate of a lost hold.
const LATE_MS: u64 = 3_600_000;

/// How often it is checked whether the task of a presumed call has ended.
const PRESUMED_MS: u64 = 600_000;

impl Call {
    /// What it may have cost beyond its estimate.
    pub fn doubt(&self) -> Option<Usage> {
        minus(Some(self.usage), &self.if_lost)
    }

    fn model_account(&self) -> Option<&AccountKey> {
        self.accounts.iter().find(|key| kind(key) == Of::Model)
    }
}

impl Fleet {
    /// Keeps a hold whose estimate is booked.
    pub(crate) fn keep_lost(&mut self, hold: Serial, call: Call, now: Millis) {
        self.change_doubt(&call, plus, now);
        if call.least.is_some() {
            self.tables.interrupted.put((call.task().unwrap_or_default(), hold));
        }
        // The repeat of a call may have to wait for a worker or a person.
        let kept_ms = if call.least.is_some() { DAY } else { LATE_MS };
        self.tables.lapses.set(hold, now.plus(if call.is_presumed { PRESUMED_MS } else { kept_ms }));
        self.tables.holds.put(hold, Call { lost: call.lost.or(Some(now)), ..call });
    }

    pub(crate) fn presumed(&self, hold: Serial) -> Option<(Serial, Call)> {
        Some((hold, self.tables.holds.get(hold).filter(|call| call.is_presumed)?.clone()))
    }

    /// Deletes a lost hold. Its estimate stays booked.
    pub(crate) fn forget_lost(&mut self, hold: Serial, now: Millis) {
        if let Some(call) = self.tables.holds.get(hold).cloned() {
            self.end_doubt(hold, &call, now);
            self.tables.holds.del(hold);
        }
    }

    pub(super) fn end_doubt(&mut self, hold: Serial, call: &Call, now: Millis) {
        if self.tables.interrupted.del((call.task().unwrap_or_default(), hold)) {
            self.change_doubt(call, minus, now);
            self.serve_at(now);
        }
    }

    fn change_doubt(&mut self, call: &Call, change: fn(Option<Usage>, &Usage) -> Option<Usage>, now: Millis) {
        let Some(doubt) = call.doubt().filter(|_| call.is_in_doubt) else { return };
        for key in &call.accounts {
            self.with_tab(key, now, |tab| tab.doubt = change(tab.doubt, &doubt));
        }
    }

    /// The interrupted calls of the same task, model and size, which a call probably repeats: one of each lease.
    pub(crate) fn repeated_by(&self, call: &Call) -> Vec<(Serial, Call)> {
        let own = self.tables.interrupted.under(call.task().unwrap_or_default());
        let mut alike = self.calls_among(own, |lost| lost.model == call.model && lost.usage == call.usage);
        alike.dedup_by_key(|(_, lost)| lost.lease);
        alike
    }

    pub(crate) fn note_answer(&mut self, call: &Call, used: &Usage, now: Millis) {
        if let Some(key) = call.model_account().filter(|_| call.doubt().is_some()) {
            self.with_tab(key, now, |tab| tab.is_brief = used.tokens <= call.if_lost.tokens);
        }
    }

    /// Whether the last answer of the model of a call has cost no more than its loss would have counted.
    pub(crate) fn answers_briefly(&self, call: &Call, now: Millis) -> bool {
        call.model_account().is_some_and(|key| self.tab(key, now).is_brief)
    }

    /// For a probe: the calls of its model that are in doubt, and may have used up one of its budgets.
    pub(crate) fn probed_by(&self, call: &Call, at: At) -> Vec<(Serial, Call)> {
        if !call.is_probe {
            return Vec::new();
        }
        let full: Vec<_> = call.accounts.iter().filter(|key| self.is_in_doubt(key, at)).collect();
        self.calls_among(self.tables.interrupted.iter(), |lost| {
            lost.is_in_doubt && lost.model == call.model && full.iter().any(|key| lost.accounts.contains(key))
        })
    }

    fn calls_among(
        &self,
        keys: impl Iterator<Item = (Serial, Serial)>,
        fits: impl Fn(&Call) -> bool,
    ) -> Vec<(Serial, Call)> {
        keys.filter_map(|(_, hold)| Some((hold, self.tables.holds.get(hold).filter(|it| fits(it))?.clone())))
            .collect()
    }

    pub(super) fn refund(&mut self, key: &AccountKey, call: &Call, then: Millis, now: Millis) {
        let is_same = |period: Period| period.number(then) == period.number(now);
        let mut account = self.account(key, now);
        call.if_lost.take_from(&mut account.total);
        if is_same(Period::Day) {
            call.if_lost.take_from(&mut account.today);
        }
        self.store(key.clone(), account);
        self.with_tab(key, now, |tab| {
            tab.estimated = minus(tab.estimated, &call.if_lost);
            tab.unpriced = tab.unpriced.saturating_sub(call.unpriced.is_some().into());
            if is_same(Period::Month) {
                tab.this_month = minus(tab.this_month, &call.if_lost);
            }
        });
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_doubts(&self) {
        let calls = self.calls_among(self.tables.interrupted.iter(), |call| call.least.is_some());
        assert_eq!(calls.len(), self.tables.interrupted.len(), "an interrupted call has its hold");
        for (key, tab) in self.tables.tabs.iter() {
            let own = calls.iter().filter(|(_, call)| call.is_in_doubt && call.accounts.contains(key));
            let sum = own.filter_map(|(_, call)| call.doubt()).fold(None, |sum, doubt| plus(sum, &doubt));
            assert_eq!(sum, tab.doubt, "an account has the doubts of its calls");
        }
    }
}
