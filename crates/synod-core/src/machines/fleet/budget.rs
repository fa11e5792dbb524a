//! Budgets: usage adds up in accounts, and a limit closes what it is for until a person allows more or the next day begins.

use super::*;
use crate::codec::Late;
use crate::machines::{COUNTERS, Matter, Question, amount, budget_subject};
use crate::refusal;
use crate::settings::DAY;

/// A cent, in the unit of costs.
const CENT: u64 = 1_000;

/// The position of the cost among the counters.
const COST: usize = 1;

/// The time after which a budget begins again.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Period {
    Total,
    Day,
    Month,
}

impl Period {
    /// Which of its kind a time is in, in UTC.
    pub fn number(self, at: Millis) -> u64 {
        match self {
            Period::Total => 0,
            Period::Day => at.0 / DAY,
            Period::Month => crate::calendar::month(at),
        }
    }
}

/// A counter of an account that has a limit.
#[derive(Clone, Copy)]
struct Gauge {
    counter: usize,
    period: Period,
    spent: u64,
    held: u64,
    /// The budget, and the same with what people have allowed beyond it.
    budget: u64,
    limit: u64,
}

impl Caps {
    /// `$50.00 a day, 2000 calls`.
    pub(super) fn words(&self) -> String {
        let limits = [(self.total, ""), (self.daily, " a day"), (self.monthly, " a month")]
            .into_iter()
            .flat_map(|(usage, each)| {
                let counters = COUNTERS.into_iter().zip(usage.unwrap_or_default().counters());
                counters.filter_map(move |(name, limit)| Some(format!("{}{each}", amount(name, limit?))))
            });
        limits.chain(self.ends.then(|| "unattended".into())).collect::<Vec<String>>().join(", ")
    }
}

/// Limits in place of others, which stay for the counters that are left out.
fn over(new: Option<Usage>, old: Option<Usage>, rules: Rules) -> Option<Usage> {
    let both = new.zip(old).filter(|_| rules.budgets_by_counter()).map(|(new, old)| Usage {
        tokens: new.tokens.or(old.tokens),
        cost: new.cost.or(old.cost),
        seconds: new.seconds.or(old.seconds),
        calls: new.calls.or(old.calls),
    });
    both.or(new).or(old)
}

/// The lower limit for each counter.
fn least(one: Option<Usage>, other: Option<Usage>) -> Option<Usage> {
    let (one, other) = (one.or(other)?.counters(), other.unwrap_or_default().counters());
    let [tokens, cost, seconds, calls] = std::array::from_fn(|n| one[n].into_iter().chain(other[n]).min());
    Some(Usage { tokens, cost, seconds, calls })
}

fn whose(key: &AccountKey) -> String {
    match kind(key) {
        Of::Space => "the space".to_owned(),
        Of::Task => format!("task {} and everything that it led to", key.1),
        of => format!("the {of} `{}`", key.1),
    }
}

impl SetBudget<'_> {
    fn period(&self) -> Result<Period, Refusal> {
        let wrong = match (self.of, self.daily, self.monthly) {
            (Of::Model, ..) => "a model has no budget; limit its rate with `synod queue limit MODEL --key`",
            (_, true, true) => "an amount has one period; set `daily` and `monthly` one after the other",
            (Of::Task, _, true) => "a task has no monthly budget; push it with an `account`, and limit that",
            (of, ..) if self.unattended && !matches!(of, Of::Task | Of::Account) => {
                "only the budget of a task or an account ends runs; leave out `unattended`"
            }
            (_, true, _) => return Ok(Period::Day),
            (.., true) => return Ok(Period::Month),
            _ => return Ok(Period::Total),
        };
        Err(refusal::invalid(wrong))
    }
}

/// Explains a cost that was probably meant in dollars.
fn note_on(cost: u64) -> Option<Box<str>> {
    (cost <= CENT).then(|| {
        let (meant, dollars) = (amount("cost", cost), cost * 100 * CENT);
        format!("a cost of {cost} is {meant}; for ${cost} write --cost '${cost}', or {dollars} in a program")
            .into()
    })
}

impl Fleet {
    pub(super) fn set_budget(&mut self, cx: &Context<'_>, set: &SetBudget<'_>, out: &mut Out) -> Verdict {
        let SetBudget { of, name, tokens, cost, seconds, calls, unattended, .. } = *set;
        let period = set.period()?;
        if of == Of::Space && name.is_some() {
            return Err(refusal::invalid("the budget of the space takes no name; leave it out"));
        }
        if of == Of::Task && name.is_some_and(|name| name.parse::<u64>().is_err()) {
            return Err(refusal::invalid("the name of a task is its number; leave it out for each task"));
        }
        if [tokens, cost, seconds, calls].contains(&Some(0)) {
            return Err(refusal::invalid(
                "a budget of 0 would stop everything: give an amount, or use `synod pause`; in a shell, quote dollars: --cost '$50'",
            ));
        }
        let key = (of as u32, Box::<str>::from(name.unwrap_or_default()));
        let usage = Usage { tokens, cost, seconds, calls };
        let usage = Some(usage).filter(|usage| *usage != Usage::default());
        let mut caps = self.tables.budgets.get(&key).cloned().unwrap_or_default();
        let at = At::of(cx.moment, cx.settings);
        let limits = match period {
            Period::Total => &mut caps.total,
            Period::Day => &mut caps.daily,
            Period::Month => &mut caps.monthly,
        };
        if usage.is_some() || !unattended {
            *limits = usage.and(over(usage, *limits, at.rules));
        }
        caps.ends = unattended || caps.ends && caps.total.or(caps.daily).or(caps.monthly).is_some();
        self.serve_at(at.now);
        let mut reply = Budgeted { budget: caps.words().into(), note: Late(None) };
        match caps == Caps::default() {
            true => drop(self.tables.budgets.del(&key)),
            false => self.tables.budgets.put(key.clone(), caps),
        }
        let mut changed = [true; 4];
        if at.rules.budgets_by_counter() {
            reply = Budgeted {
                budget: self.caps(&key, at.rules).words().into(),
                note: Late(cost.and_then(note_on)),
            };
            changed = usage.map_or([!unattended; 4], |usage| usage.counters().map(|limit| limit.is_some()));
        }
        let accounts: Vec<Box<str>> = match (name, of) {
            (None, of) if of != Of::Space => {
                self.accounts_of(of).map(|((_, name), _)| name.clone()).collect()
            }
            _ => vec![key.1],
        };
        for name in accounts {
            // What people allowed beyond the former budget is over.
            let key = (of as u32, name);
            if self.tables.accounts.get(&key).is_some() {
                self.with_more(&key, period, at.now, |more| {
                    *more = std::array::from_fn(|counter| if changed[counter] { 0 } else { more[counter] });
                });
            }
            self.review(of, &key.1, at, out);
            if unattended && self.tables.used_up.get(&key).is_some() {
                out.react(Reaction::NoMore { of, name: key.1 });
            }
        }
        out.reply(&reply)
    }

    /// The least that is left of the budgets of these accounts, for each counter that has a limit.
    pub(crate) fn left(&self, accounts: &[(Of, &str)], at: At) -> Usage {
        let mut left = [None::<u64>; 4];
        for (of, name) in accounts {
            for Gauge { spent, held, limit, counter, .. } in self.gauges(&(*of as u32, (*name).into()), at) {
                let room = limit.saturating_sub(spent).saturating_sub(held);
                left[counter] = Some(room.min(left[counter].unwrap_or(u64::MAX)));
            }
        }
        let [tokens, cost, seconds, calls] = left;
        Usage { tokens, cost, seconds, calls }
    }

    fn accounts_of(&self, of: Of) -> impl Iterator<Item = (&AccountKey, &Account)> {
        self.tables.accounts.range((of as u32, "".into())..(of as u32 + 1, "".into()))
    }

    /// The budget that the push of a task has set.
    pub(super) fn allowance(&self, key: &AccountKey) -> Option<&Allowance> {
        self.tables.allowances.get(Serial(key.1.parse().ok().filter(|_| kind(key) == Of::Task)?))
    }

    /// The limits of an account: for each counter its own, that of its push, or that for each one of its kind.
    pub(super) fn caps(&self, key: &AccountKey, rules: Rules) -> Caps {
        let own = self.tables.budgets.get(key).cloned().unwrap_or_default();
        let mut each = self.tables.budgets.get(&(key.0, "".into())).cloned().unwrap_or_default();
        if let Some(pushed) = self.allowance(key) {
            each.ends |= pushed.ends;
            match (pushed.is_inner, pushed.by_admin) {
                // The general budget applies to the first task of its family.
                (true, _) => (each.total, each.daily) = (pushed.total, None),
                (_, true) => each.total = over(pushed.total, each.total, rules),
                _ => each.total = least(pushed.total, each.total),
            }
        }
        Caps {
            total: over(own.total, each.total, rules),
            daily: over(own.daily, each.daily, rules),
            monthly: over(own.monthly, each.monthly, rules),
            ends: own.ends || each.ends,
        }
    }

    fn gauges(&self, key: &AccountKey, at: At) -> Vec<Gauge> {
        let (caps, mut found) = (self.caps(key, at.rules), Vec::new());
        if caps == Caps::default() {
            return found;
        }
        let (account, tab) = (self.account(key, at.now), self.tab(key, at.now));
        let [month, more, held] =
            [tab.this_month, tab.more, tab.held].map(|it| it.unwrap_or_default().sums());
        for (budgets, sums, more, period) in [
            (caps.total, account.total, account.more, Period::Total),
            (caps.daily, account.today, account.more_today, Period::Day),
            (caps.monthly, month, more, Period::Month),
        ] {
            for (counter, budget) in budgets.unwrap_or_default().counters().into_iter().enumerate() {
                found.extend(budget.map(|budget| {
                    let limit = budget.saturating_add(more[counter]);
                    Gauge { counter, period, spent: sums[counter], held: held[counter], budget, limit }
                }));
            }
        }
        found
    }

    pub(crate) fn has_budgets(&self) -> bool {
        !self.tables.budgets.is_empty()
    }

    pub(crate) fn has_limit(&self, key: &AccountKey, at: At) -> bool {
        !self.gauges(key, at).is_empty()
    }

    pub(crate) fn limits_cost(&self, key: &AccountKey, at: At) -> bool {
        self.gauges(key, at).iter().any(|gauge| gauge.counter == COST)
    }

    pub(crate) fn ends_runs(&self, key: &AccountKey, at: At) -> bool {
        self.caps(key, at.rules).ends
    }

    /// Why no further call may begin, if holds have the rest of a budget.
    pub(crate) fn held_up(&self, key: &AccountKey, is_inner: bool, at: At) -> Option<String> {
        let tab = self.tab(key, at.now);
        let [outer, doubt] =
            [tab.outer.filter(|_| is_inner), tab.doubt].map(|it| it.unwrap_or_default().sums());
        let taken = |it: &Gauge| match it.held.saturating_sub(outer[it.counter]) {
            0 => it.spent,
            held => it.spent.saturating_add(held).saturating_add(doubt[it.counter]),
        };
        let is_full = self.gauges(key, at).iter().any(|it| taken(it) >= it.limit);
        is_full.then(|| format!("running calls hold the rest of the budget of {}", whose(key)))
    }

    /// Whether interrupted calls may have used up a budget.
    pub(crate) fn is_in_doubt(&self, key: &AccountKey, at: At) -> bool {
        self.tab(key, at.now).doubt.is_some_and(|doubt| {
            let reaches = |it: &Gauge| it.spent.saturating_add(doubt.sums()[it.counter]) >= it.limit;
            self.gauges(key, at).iter().any(reaches)
        })
    }

    /// Deletes the budget of a run whose last task is deleted.
    pub(crate) fn forget_run(&mut self, task: Serial, out: &mut Out) {
        let key = (Of::Task as u32, task.to_string().into());
        self.tables.allowances.del(task);
        self.tables.budgets.del(&key);
        if self.tables.used_up.del(&key) {
            out.react(Reaction::Budget { of: Of::Task, name: key.1, used_up: None });
        }
        if self.tables.used_up.is_empty() {
            self.tables.midnight.del(Serial(0));
        }
    }

    /// Why nothing is handed out for this account.
    pub(crate) fn closed(&self, of: Of, name: &str, at: At) -> Option<String> {
        if self.tables.used_up.is_empty() {
            return None;
        }
        let key = (of as u32, name.into());
        self.tables.used_up.get(&key)?;
        self.spent_up(&key, at)
    }

    /// What was spent and what the limit is, if it is reached.
    pub(crate) fn spent_up(&self, key: &AccountKey, at: At) -> Option<String> {
        let Gauge { spent, held, limit, counter, period, .. } =
            self.gauges(key, at).into_iter().find(|it| it.spent >= it.limit)?;
        let (name, estimated) = (COUNTERS[counter], self.tab(key, at.now).estimated.unwrap_or_default());
        let spent = if matches!(name, "tokens" | "calls") { spent.to_string() } else { amount(name, spent) };
        let mut text = format!("the budget of {} is used up: {spent} of {}", whose(key), amount(name, limit));
        match (period, estimated.counters()[counter]) {
            (Period::Day, _) => text += " for today",
            (Period::Month, _) => text += " for this month",
            (_, Some(part)) => {
                text += &format!(", with an estimate of {} for interrupted calls", amount(name, part))
            }
            _ => {}
        }
        if held > 0 {
            text += &format!(", and running calls hold {} more", amount(name, held));
        }
        Some(text)
    }

    /// Notes whether the budget of an account is used up, tells the other machines about a change, and asks people.
    pub(super) fn review(&mut self, of: Of, name: &str, at: At, out: &mut Out) {
        let key = (of as u32, Box::<str>::from(name));
        let spent_up = self.spent_up(&key, at);
        let was = self.tables.used_up.get(&key).is_some();
        if was == spent_up.is_some() {
            if let Some(spent) = spent_up.filter(|_| at.rules.admits_calls()) {
                out.react(Reaction::Overspent { of, name: key.1, spent });
            }
            return;
        }
        self.serve_at(at.now);
        out.react(Reaction::Budget { of, name: name.into(), used_up: spent_up.clone() });
        match spent_up {
            Some(what) => {
                self.tables.used_up.put(key, ());
                out.event(&UsedUp { of, name, what: &what });
                // For a task or a customer, people are asked when something is held back.
                if !matches!(of, Of::Task | Of::Account) {
                    let text = format!("{what}; shall it go on?");
                    out.questions.push(Question::of(Matter::Budget, budget_subject(of, name), text));
                }
            }
            None => {
                self.tables.used_up.del(&key);
                out.event(&Refilled { of, name });
            }
        }
        match self.tables.used_up.is_empty() {
            true => drop(self.tables.midnight.del(Serial(0))),
            false => self.tables.midnight.set(Serial(0), Millis((at.now.0 / DAY + 1) * DAY)),
        }
    }

    /// Reviews every account, after the rules have changed.
    pub(crate) fn review_all(&mut self, at: At, out: &mut Out) {
        let accounts: Vec<(u32, Box<str>)> =
            self.tables.accounts.iter().map(|(key, _)| key.clone()).collect();
        accounts.into_iter().for_each(|(of, name)| self.review(Of::ALL[of as usize], &name, at, out));
    }

    /// Begins the accounts of a new day.
    pub(super) fn begin_day(&mut self, at: At, out: &mut Out) {
        self.tables.midnight.set(Serial(0), Millis((at.now.0 / DAY + 1) * DAY));
        let used_up: Vec<(u32, Box<str>)> = self.tables.used_up.iter().map(|(key, ())| key.clone()).collect();
        for (of, name) in used_up {
            self.review(Of::ALL[of as usize], &name, at, out);
        }
    }

    /// A person has allowed the same amount again.
    pub(super) fn allow_more(&mut self, of: Of, name: &str, at: At, out: &mut Out) {
        let key = (of as u32, Box::<str>::from(name));
        self.store(key.clone(), self.account(&key, at.now));
        for Gauge { spent, limit, counter, period, budget, .. } in self.gauges(&key, at) {
            // Work that was under way may have gone far beyond the limit.
            let lacking = spent.checked_sub(limit).map_or(0, |beyond| beyond / budget.max(1) + 1);
            self.with_more(&key, period, at.now, |more| {
                more[counter] = more[counter].saturating_add(budget.max(1).saturating_mul(lacking));
            });
        }
        self.review(of, name, at, out);
    }
}
