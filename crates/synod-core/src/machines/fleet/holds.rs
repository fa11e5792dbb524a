//! Holds: the estimates of calls that are under way.
//!
//! ```text
//!   reserve ─▶ in line ─▶ held ── settle ───────────────────────────▶ spent
//!                           └── its lease ends ─▶ estimated ── settle ──┘
//! ```
//!
//! A call may begin while *spent + held* is below each limit. Its own amount need not fit, so only one call crosses a limit.
//! A hold with calls inside of it cannot end before them, so such calls count only the holds that have none.
//! The fold admits calls ([`fold/holds`](crate::fold)), because that also takes the leases and rate limits of queues.

use super::*;
use crate::ids::{Fence, Index};
use crate::refusal;

/// The key of the timer for the line.
pub(super) const LINE: Serial = Serial(0);

record! {
    /// A call that waits for a hold, or has one.
    #[derive(Default)]
    pub(crate) struct Call {
        agent: Serial,
        /// The agent's name.
        name: Box<str>,
        /// The accounts that it counts for.
        accounts: Vec<AccountKey>,
        /// Its estimate.
        usage: Usage,
        /// What counts if it is never settled.
        if_lost: Usage,
        /// How long its hold lasts without a lease.
        ttl_ms: u64,
        /// The task and the fence of its lease.
        lease: Option<(Serial, Fence)>,
        model: Option<Box<str>>,
        /// The rate limits that it counts for.
        limits: Vec<Serial>,
        /// How to set a price, if it has none.
        unpriced: Option<Box<str>>,
        /// Whether it waits for no hold.
        is_covered: bool,
        /// Whether it is part of work that has a hold.
        is_inner: bool,
        /// Whether other calls are part of it.
        is_outer: bool,
        /// Whether it also waits for a person.
        is_patient: bool,
        /// When its estimate was booked.
        lost: Option<Millis>,
        /// What it waits for.
        because: Option<Box<str>>,
        /// The rate limit, if it waits for one.
        paced_by: Option<Serial>,
        /// What rate limits count, if not its estimate.
        rate_tokens: Option<u64>,
        /// Whether it began although interrupted calls may have used up a budget.
        is_probe: bool,
        /// Whether its worker has stopped waiting for it, and may still report it.
        is_abandoned: bool,
        /// Whether it is lost, and budgets keep room for the rest of its hold.
        is_in_doubt: bool,
        /// Its first estimate, while a later answer can correct what is booked.
        least: Option<Usage>,
        /// Whether its whole hold is booked, for lack of any answer.
        is_presumed: bool,
    }
}

impl Call {
    pub fn paced_tokens(&self) -> u64 {
        self.rate_tokens.or(self.usage.tokens).unwrap_or(0)
    }

    /// How many more tokens it may have.
    pub fn spare_tokens(&self) -> u64 {
        self.usage.tokens.unwrap_or(0).saturating_sub(self.paced_tokens())
    }

    pub fn task(&self) -> Option<Serial> {
        self.lease.map(|(task, _)| task)
    }
}

impl Fleet {
    pub(super) fn left_to_fold<T>(&mut self, _: &Context<'_>, _: &T, _: &mut Out) -> Verdict {
        Err(refusal::unsupported("a hold belongs to an agent; send this command as one"))
    }

    pub(crate) fn hold_count(&self) -> u64 {
        (self.tables.holds.len() + self.tables.line.len()) as u64
    }

    /// The calls that wait, by ticket.
    pub(crate) fn line(&self) -> impl Iterator<Item = (Serial, &Call)> {
        self.tables.line.iter()
    }

    pub(crate) fn stand_in_line(&mut self, ticket: Serial, call: Call) {
        self.tables.line.put(ticket, call);
    }

    pub(crate) fn leave_line(&mut self, ticket: Serial) {
        self.tables.line.del(ticket);
    }

    /// Has the line served at this time at the latest.
    pub(crate) fn serve_at(&mut self, at: Millis) {
        if !self.tables.line.is_empty() && self.tables.lapses.get(LINE).is_none_or(|due| at < due) {
            self.tables.lapses.set(LINE, at);
        }
    }

    pub(super) fn end_wait(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        let Some(Call { because, lease, .. }) = self.tables.line.get(Serial(ticket.0)).cloned() else {
            return;
        };
        if let Some((task, _)) = lease {
            out.react(Reaction::CallLeft { task, ticket: Serial(ticket.0) });
        }
        self.leave_line(Serial(ticket.0));
        self.serve_at(Millis(0));
        if why != Unpark::Withdrawn {
            out.answer(ticket, &Reserved { because, limited: true, ..Reserved::default() });
        }
    }

    /// Takes a passed timer: a hold that is lost now or presumed, or `None` for the line.
    pub(crate) fn next_due(&mut self, now: Millis) -> Option<Option<Serial>> {
        loop {
            let (_, key) = self.tables.lapses.first().filter(|(at, _)| *at <= now)?;
            self.tables.lapses.del(key);
            match self.tables.holds.get(key) {
                Some(Call { lost: Some(_), is_presumed: false, .. }) => self.forget_lost(key, now),
                call => return Some(call.map(|_| key)),
            }
        }
    }

    pub(crate) fn has_due(&self, now: Millis) -> bool {
        self.tables.lapses.due().is_some_and(|at| at <= now)
    }

    /// Lets the holds of a lease fall due, and has its waiting calls refused.
    ///
    /// A call that may cost more than its loss would count stays held for a time, if its worker can still report it.
    pub(crate) fn end_holds(&mut self, fence: Serial, can_report: bool, now: Millis) {
        for (_, hold) in self.tables.holds_of.under(fence) {
            let awaited = self.tables.holds.get(hold).filter(|call| can_report && call.if_lost != call.usage);
            self.tables.lapses.set(hold, now.plus(awaited.map_or(0, |call| call.ttl_ms)));
        }
        self.serve_at(now);
    }

    pub(crate) fn grant(&mut self, call: Call, at: At, out: &mut Out) -> Serial {
        let hold = out.serial();
        for key in &call.accounts {
            self.with_tab(key, at.now, |tab| tab.held = plus(tab.held, &call.usage));
        }
        match call.lease {
            Some((_, fence)) => drop(self.tables.holds_of.put((Serial(fence.0), hold))),
            None => self.tables.lapses.set(hold, at.now.plus(call.ttl_ms)),
        }
        self.tables.holds.put(hold, Call { because: None, ..call });
        hold
    }

    /// The holds of a lease below a number that are not for the call of a model.
    pub(crate) fn reservations(&self, fence: Fence, below: Serial) -> impl Iterator<Item = Serial> {
        let holds = self.tables.holds_of.under(Serial(fence.0)).map(|(_, hold)| hold);
        holds.filter(move |hold| {
            *hold < below && self.tables.holds.get(*hold).is_some_and(|call| call.model.is_none())
        })
    }

    /// Notes that a call is made inside of a hold. False if the agent has no such hold.
    pub(crate) fn enter_hold(&mut self, hold: Serial, agent: Serial, now: Millis) -> bool {
        let outer = self.tables.holds.get(hold).filter(|call| call.agent == agent && call.lost.is_none());
        let Some(outer) = outer.cloned() else { return false };
        if !outer.is_outer {
            for key in &outer.accounts {
                self.with_tab(key, now, |tab| tab.outer = plus(tab.outer, &outer.usage));
            }
            self.tables.holds.put(hold, Call { is_outer: true, ..outer });
            self.serve_at(now);
        }
        true
    }

    /// Deletes a hold, and takes back what was held or estimated for it. The next charge reviews its accounts.
    pub(crate) fn take_hold(&mut self, hold: Serial, now: Millis) -> Option<Call> {
        let call = self.tables.holds.get(hold)?.clone();
        self.end_doubt(hold, &call, now);
        self.tables.holds.del(hold);
        self.tables.lapses.del(hold);
        if let Some((_, fence)) = call.lease {
            self.tables.holds_of.del((Serial(fence.0), hold));
        }
        for key in &call.accounts {
            match call.lost {
                None => self.with_tab(key, now, |tab| {
                    tab.held = minus(tab.held, &call.usage);
                    if call.is_outer {
                        tab.outer = minus(tab.outer, &call.usage);
                    }
                }),
                Some(then) => self.refund(key, &call, then, now),
            }
        }
        self.serve_at(now);
        Some(call)
    }

    /// Notes that a charge is an estimate, or lacks its cost.
    pub(crate) fn qualify(
        &mut self,
        accounts: &[AccountKey],
        estimate: &Usage,
        is_unpriced: bool,
        now: Millis,
    ) {
        for key in accounts.iter().filter(|_| is_unpriced || *estimate != Usage::default()) {
            self.with_tab(key, now, |tab| {
                tab.estimated = plus(tab.estimated, estimate);
                tab.unpriced += u64::from(is_unpriced);
            });
        }
    }

    /// Whether a person has allowed calls of this model without a price.
    pub(crate) fn is_excused(&self, model: &str, now: Millis) -> bool {
        self.tables.excused.get(model).is_some_and(|until| now < *until)
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_holds(&self) {
        let mut held = std::collections::BTreeMap::new();
        for (hold, call) in self.tables.holds.iter() {
            let is_leased = call.lease.is_some_and(|it| self.tables.holds_of.has((Serial(it.1.0), hold)));
            assert!(is_leased || self.tables.lapses.get(hold).is_some(), "hold {hold} has an end");
            for key in call.accounts.iter().filter(|_| call.lost.is_none()) {
                let sum = held.entry(key).or_default();
                *sum = plus(*sum, &call.usage);
            }
        }
        for (key, tab) in self.tables.tabs.iter() {
            assert_eq!(held.remove(key).flatten(), tab.held, "an account holds the sum of its holds");
            assert_eq!(minus(tab.outer, &tab.held.unwrap_or_default()), None, "outer holds are holds");
        }
        assert!(held.values().all(Option::is_none));
        self.check_doubts();
    }
}

fn changed(usage: Option<Usage>, change: impl FnOnce(&mut Sums)) -> Option<Usage> {
    let mut sums = usage.unwrap_or_default().sums();
    change(&mut sums);
    (sums != Sums::default()).then(|| Usage::of(&sums))
}

pub(super) fn plus(sum: Option<Usage>, more: &Usage) -> Option<Usage> {
    changed(sum, |sums| more.add_to(sums))
}

pub(super) fn minus(sum: Option<Usage>, less: &Usage) -> Option<Usage> {
    changed(sum, |sums| less.take_from(sums))
}
