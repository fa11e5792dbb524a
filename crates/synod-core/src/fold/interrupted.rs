//! Finds out what interrupted calls have cost. A provider bills them, and does not say how much.
//!
//! ```text
//!   interrupted ─▶ its estimate is booked, and ─┬─ a late report ───────────────▶ that counts
//!                  the rest of its hold is      ├─ its repeat or a probe ends ──▶ it counts as much
//!                  in doubt                     └─ a probe is interrupted ──────▶ its hold counts, while its task lasts
//! ```
//!
//! Doubts take room in a budget as holds do, but one call may always run.
//! That call is a *probe* if doubts fill the budget. So a crash neither stops a run with short answers,
//! nor lets one with long answers spend its budget again.

use super::Fold;
use crate::ids::{Serial, Timestamp};
use crate::machines::Usage;
use crate::machines::fleet::{At, Call, UsageReported};

/// How many probes in a row may be interrupted, if the model has last given a short answer.
const SPARED_PROBES: usize = 2;

impl Fold {
    /// Books the estimate of a call whose hold is taken.
    pub(super) fn lose(&mut self, hold: Serial, call: Call, moment: Timestamp) {
        let (at, fleet) = (At::of(moment, self.settings()), &self.machines.fleet);
        let is_in_doubt = call.model.is_some() && call.doubt().is_some();
        let probed = fleet.probed_by(&call, at);
        let earlier = probed.iter().filter(|(_, lost)| lost.is_probe).count();
        let is_spared = earlier < SPARED_PROBES && fleet.answers_briefly(&call, at.now);
        let least = is_in_doubt.then_some(call.if_lost);
        self.book_lost(hold, Call { is_in_doubt, least, is_presumed: false, ..call.clone() }, moment);
        // Further probes could cost any amount, so the budget has to end.
        for (hold, lost) in probed.into_iter().filter(|_| is_in_doubt && !is_spared) {
            if call.accounts.iter().all(|key| self.machines.fleet.spent_up(key, at).is_none()) {
                self.correct(hold, lost.usage, Call { is_presumed: true, ..lost }, moment);
            }
        }
    }

    /// Takes back the hold that was booked for a call, once its task has ended. The customer's next call is a probe again.
    pub(super) fn reconsider(&mut self, hold: Serial, lost: Call, moment: Timestamp) {
        let is_presumed = lost.task().is_some_and(|task| self.machines.queue.is_unfinished(task));
        let estimate = lost.least.filter(|_| !is_presumed).unwrap_or(lost.if_lost);
        self.correct(hold, estimate, Call { is_presumed, ..lost }, moment);
    }

    /// Corrects the interrupted calls that were like one which has ended with this usage.
    pub(super) fn learn(&mut self, call: &Call, used: &Usage, moment: Timestamp) {
        let at = At::of(moment, self.settings());
        self.machines.with_fleet(|fleet| fleet.note_answer(call, used, at.now));
        for (hold, lost) in self.machines.fleet.probed_by(call, at) {
            let is_recent = lost.lost.is_some_and(|then| at.now < then.plus(lost.ttl_ms));
            let awaits_repeat = lost.task().is_some_and(|task| self.machines.queue.is_unfinished(task));
            let (estimate, is_in_doubt) = (
                between(used, &lost.if_lost, &lost.usage),
                is_recent && (lost.is_abandoned || awaits_repeat),
            );
            self.correct(hold, estimate, Call { is_in_doubt, is_probe: false, ..lost }, moment);
        }
        for (hold, lost) in self.machines.fleet.repeated_by(call) {
            let estimate = between(used, &lost.least.unwrap_or_default(), &lost.usage);
            self.correct(
                hold,
                estimate,
                Call { is_in_doubt: false, least: None, is_presumed: false, ..lost },
                moment,
            );
        }
    }

    /// Replaces a lost call, and what is booked for it.
    fn correct(&mut self, hold: Serial, estimate: Usage, lost: Call, moment: Timestamp) {
        let mut news = estimate.sums();
        if news == lost.if_lost.sums() {
            return self.machines.with_fleet(|fleet| {
                fleet.forget_lost(hold, moment.time);
                fleet.keep_lost(hold, lost, moment.time);
            });
        }
        lost.if_lost.take_from(&mut news);
        self.out.event(&UsageReported::of(&lost.name, news));
        self.take_call(hold, moment);
        self.book_lost(hold, Call { if_lost: estimate, ..lost }, moment);
    }

    fn book_lost(&mut self, hold: Serial, call: Call, moment: Timestamp) {
        self.book(&call.accounts, call.task(), &call.if_lost, (true, call.unpriced.is_some()), moment);
        self.machines.with_fleet(|fleet| fleet.keep_lost(hold, Call { lost: None, ..call }, moment.time));
    }
}

fn between(usage: &Usage, least: &Usage, most: &Usage) -> Usage {
    Usage::of(&std::array::from_fn(|n| usage.sums()[n].min(most.sums()[n]).max(least.sums()[n])))
}
