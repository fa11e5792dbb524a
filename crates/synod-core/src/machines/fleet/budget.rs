//! Budgets: usage adds up in accounts, and a limit closes what it is for until a person allows more or the next day begins.

use super::*;
use crate::codec::Late;
use crate::machines::{COUNTERS, Matter, Question, amount, budget_subject};
use crate::refusal;
use crate::settings::DAY;

/// How many days an account is kept after its last usage.
const KEEP_DAYS: u64 = 30;

/// How many old accounts are looked at with each report: more than one, so that their number falls.
const SWEPT: usize = 2;

/// A cent, in the unit of costs.
const CENT: u64 = 1_000;

impl Caps {
    /// `$50.00 a day, 2000 calls`.
    fn words(&self) -> String {
        let limits = [(self.total, ""), (self.daily, " a day")].into_iter().flat_map(|(usage, each)| {
            let counters = COUNTERS.into_iter().zip(usage.unwrap_or_default().counters());
            counters.filter_map(move |(name, limit)| Some(format!("{}{each}", amount(name, limit?))))
        });
        limits.collect::<Vec<String>>().join(", ")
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
        let SetBudget { of, name, tokens, cost, seconds, calls, daily } = *set;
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
        let limits = if daily { &mut caps.daily } else { &mut caps.total };
        *limits = usage.and(over(usage, *limits, at.rules));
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
            changed = usage.map_or(changed, |usage| usage.counters().map(|limit| limit.is_some()));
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
                let mut account = self.account(&key, cx.now());
                let more = if daily { &mut account.more_today } else { &mut account.more };
                more.iter_mut()
                    .zip(changed)
                    .filter(|(_, is_changed)| *is_changed)
                    .for_each(|(more, _)| *more = 0);
                self.store(key.clone(), account);
            }
            self.review(of, &key.1, at, out);
        }
        out.reply(&reply)
    }

    /// The fold has charged the usage, as it does for every command that carries some.
    pub(super) fn spend(&mut self, _: &Context<'_>, _: &Spend, out: &mut Out) -> Verdict {
        out.reply(&Noted {})
    }

    /// The least that is left of the budgets of these accounts, for each counter that has a limit.
    pub(crate) fn left(&self, accounts: &[(Of, &str)], at: At) -> Usage {
        let mut left = [None::<u64>; 4];
        for (of, name) in accounts {
            for (spent, limit, counter, _) in self.limits(&(*of as u32, (*name).into()), at) {
                left[counter] = Some(limit.saturating_sub(spent).min(left[counter].unwrap_or(u64::MAX)));
            }
        }
        let [tokens, cost, seconds, calls] = left;
        Usage { tokens, cost, seconds, calls }
    }

    pub(super) fn accounts_of(&self, of: Of) -> impl Iterator<Item = (&(u32, Box<str>), &Account)> {
        self.tables.accounts.range((of as u32, "".into())..(of as u32 + 1, "".into()))
    }

    /// Adds usage to these accounts.
    pub(crate) fn charge(
        &mut self,
        accounts: &[(Of, Box<str>)],
        usage: &Usage,
        agent: &str,
        at: At,
        out: &mut Out,
    ) {
        let [tokens, cost, seconds, calls] = usage.counters().map(|amount| amount.unwrap_or(0));
        out.event(&UsageReported { agent, tokens, cost, seconds, calls });
        for (of, name) in accounts {
            let key = (*of as u32, name.clone());
            let mut account = self.account(&key, at.now);
            usage.add_to(&mut account.total);
            usage.add_to(&mut account.today);
            self.store(key, account);
            self.review(*of, name, at, out);
        }
        for _ in 0..SWEPT {
            let oldest = self.tables.aged.iter().next().map(|(key, ())| key.clone());
            let Some((day, of, name)) = oldest.filter(|(day, ..)| day + KEEP_DAYS <= at.now.0 / DAY) else {
                break;
            };
            let key = (of, name);
            // What was spent in total still counts for a budget that does not begin again.
            let counts = of != Of::Task as u32 && self.caps(&key, at.rules).total.is_some();
            if counts || self.tables.used_up.get(&key).is_some() {
                let account = self.account(&key, at.now);
                self.store(key, account);
            } else {
                self.tables.aged.del(&(day, of, key.1.clone()));
                self.tables.accounts.del(&key);
            }
        }
    }

    /// The only function that changes an account.
    fn store(&mut self, key: (u32, Box<str>), account: Account) {
        let before = self.tables.accounts.get(&key).map(|before| before.day);
        if before != Some(account.day) {
            if let Some(day) = before {
                self.tables.aged.del(&(day, key.0, key.1.clone()));
            }
            self.tables.aged.put((account.day, key.0, key.1.clone()), ());
        }
        self.tables.accounts.put(key, account);
    }

    /// An account as of today.
    pub(super) fn account(&self, key: &(u32, Box<str>), now: Millis) -> Account {
        let account = self.tables.accounts.get(key).copied().unwrap_or_default();
        match now.0 / DAY {
            day if day == account.day => account,
            day => Account { day, today: Sums::default(), more_today: Sums::default(), ..account },
        }
    }

    /// The limits of an account: for each counter its own, or that for each one of its kind.
    fn caps(&self, key: &(u32, Box<str>), rules: Rules) -> Caps {
        let own = self.tables.budgets.get(key).cloned().unwrap_or_default();
        let each = self.tables.budgets.get(&(key.0, "".into())).cloned().unwrap_or_default();
        Caps { total: over(own.total, each.total, rules), daily: over(own.daily, each.daily, rules) }
    }

    /// Those of its [limits](Self::limits) that an account has reached.
    fn reached(&self, key: &(u32, Box<str>), at: At) -> Vec<(u64, u64, usize, bool)> {
        self.limits(key, at).into_iter().filter(|(spent, limit, ..)| spent >= limit).collect()
    }

    /// The counters of an account that have a limit: sum, limit, number of the counter, and whether it is that of the day.
    fn limits(&self, key: &(u32, Box<str>), at: At) -> Vec<(u64, u64, usize, bool)> {
        let (caps, account) = (self.caps(key, at.rules), self.account(key, at.now));
        let all = [
            (caps.total, account.total, account.more, false),
            (caps.daily, account.today, account.more_today, true),
        ];
        let mut found = Vec::new();
        for (limits, sums, more, daily) in all {
            let limits = limits.unwrap_or_default().counters();
            for (counter, limit) in limits.into_iter().enumerate() {
                let limit = limit.map(|limit| limit.saturating_add(more[counter]));
                found.extend(limit.map(|limit| (sums[counter], limit, counter, daily)));
            }
        }
        found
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
    pub(super) fn spent_up(&self, key: &(u32, Box<str>), at: At) -> Option<String> {
        let (spent, limit, counter, daily) = *self.reached(key, at).first()?;
        let whose = match Of::ALL[key.0 as usize] {
            Of::Space => "the space".to_owned(),
            Of::Task => format!("task {} and everything that it led to", key.1),
            of => format!("the {of} `{}`", key.1),
        };
        Some(format!(
            "the budget of {whose} is used up: {} of {}{}",
            match COUNTERS[counter] {
                "tokens" | "calls" => spent.to_string(),
                counter => amount(counter, spent),
            },
            amount(COUNTERS[counter], limit),
            if daily { " for today" } else { "" }
        ))
    }

    /// Notes whether the budget of an account is used up, tells the other machines about a change, and asks people.
    pub(super) fn review(&mut self, of: Of, name: &str, at: At, out: &mut Out) {
        let key = (of as u32, Box::<str>::from(name));
        let spent_up = self.spent_up(&key, at);
        let was = self.tables.used_up.get(&key).is_some();
        if was == spent_up.is_some() {
            return;
        }
        out.react(Reaction::Budget { of, name: name.into(), used_up: spent_up.clone() });
        match spent_up {
            Some(what) => {
                self.tables.used_up.put(key, ());
                out.event(&UsedUp { of, name, what: &what });
                // For a task, people are asked when something is held back.
                if of != Of::Task {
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
        let (caps, mut account) = (self.caps(&key, at.rules), self.account(&key, at.now));
        for (spent, limit, counter, daily) in self.reached(&key, at) {
            let (caps, more) = match daily {
                false => (caps.total, &mut account.more),
                true => (caps.daily, &mut account.more_today),
            };
            let again = caps.and_then(|caps| caps.counters()[counter]).unwrap_or(0).max(1);
            // Work that was under way may have gone far beyond the limit.
            let lacking = (spent - limit) / again + 1;
            more[counter] = more[counter].saturating_add(again.saturating_mul(lacking));
        }
        self.store(key, account);
        self.review(of, name, at, out);
    }
}
