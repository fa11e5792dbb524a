//! Accounts: what was spent in total, today and in this month, and when an account is deleted.

use super::budget::Period;
use super::holds::plus;
use super::*;

/// How many days an account is kept after its last usage.
const KEEP_DAYS: u64 = 30;

/// How many old accounts are looked at with each report: more than one, so that their number falls.
const SWEPT: usize = 2;

record! {
    /// What was spent.
    #[derive(Copy, Default)]
    pub(crate) struct Account {
        total: Sums,
        /// Number of the day that `today` is about, since 1970.
        day: u64,
        /// The usage of that day.
        today: Sums,
        /// What people have allowed beyond the budget.
        more: Sums,
        /// The same for that day.
        more_today: Sums,
    }
    /// The rest of an account, whose own record can take no more fields.
    #[derive(Copy, Default)]
    pub(crate) struct Tab {
        /// Number of the month that `this_month` is about.
        month: u64,
        /// Number of calls whose cost is unknown.
        unpriced: u64,
        /// The usage of that month.
        this_month: Option<Usage>,
        /// What people have allowed beyond its budget.
        more: Option<Usage>,
        /// The sum of its holds.
        held: Option<Usage>,
        /// The part of the total that is estimated.
        estimated: Option<Usage>,
        /// The sum of its holds that have calls inside of them.
        outer: Option<Usage>,
        /// What its interrupted calls may have cost beyond their estimates.
        doubt: Option<Usage>,
        /// For a model: whether its last answer that might have been long was not.
        is_brief: bool,
    }
}

impl Fleet {
    /// The fold has already added the `usage` of this command to the accounts.
    pub(super) fn spend(&mut self, _: &Context<'_>, _: &Spend, out: &mut Out) -> Verdict {
        out.reply(&Noted {})
    }

    /// Adds usage to these accounts.
    pub(crate) fn charge(&mut self, accounts: &[AccountKey], usage: &Usage, at: At, out: &mut Out) {
        for key in accounts {
            let mut account = self.account(key, at.now);
            usage.add_to(&mut account.total);
            usage.add_to(&mut account.today);
            self.store(key.clone(), account);
            if at.rules.admits_calls() && kind(key) != Of::Task {
                self.with_tab(key, at.now, |tab| tab.this_month = plus(tab.this_month, usage));
            }
            self.review(kind(key), &key.1, at, out);
        }
        self.sweep(at);
    }

    /// Whether an agent has spent something, or has a budget under its own name.
    pub(crate) fn has_account(&self, agent: &str) -> bool {
        let key = (Of::Agent as u32, agent.into());
        self.tables.accounts.get(&key).is_some() || self.tables.budgets.get(&key).is_some()
    }

    fn sweep(&mut self, at: At) {
        for _ in 0..SWEPT {
            let oldest = self.tables.aged.iter().next().map(|(key, ())| key.clone());
            let is_old = |day: u64| day + KEEP_DAYS <= Period::Day.number(at.now);
            let Some((day, of, name)) = oldest.filter(|(day, ..)| is_old(*day)) else { break };
            let key = (of, name);
            let tab = self.tab(&key, at.now);
            // What was spent in total still counts for a budget that does not begin again.
            let counts = of != Of::Task as u32 && self.caps(&key, at.rules).total.is_some()
                || self.allowance(&key).is_some()
                || tab.held.or(tab.this_month).is_some();
            if counts || self.tables.used_up.get(&key).is_some() {
                let account = self.account(&key, at.now);
                self.store(key, account);
            } else {
                self.tables.aged.del(&(day, of, key.1.clone()));
                self.tables.accounts.del(&key);
                self.tables.tabs.del(&key);
            }
        }
    }

    /// The only function that changes an account.
    pub(super) fn store(&mut self, key: AccountKey, account: Account) {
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
    pub(super) fn account(&self, key: &AccountKey, now: Millis) -> Account {
        let account = self.tables.accounts.get(key).copied().unwrap_or_default();
        match Period::Day.number(now) {
            day if day == account.day => account,
            day => Account { day, today: Sums::default(), more_today: Sums::default(), ..account },
        }
    }

    /// Its tab as of this month.
    pub(super) fn tab(&self, key: &AccountKey, now: Millis) -> Tab {
        let tab = self.tables.tabs.get(key).copied().unwrap_or_default();
        match Period::Month.number(now) {
            month if month == tab.month => tab,
            month => Tab { month, this_month: None, more: None, ..tab },
        }
    }

    pub(super) fn with_tab(&mut self, key: &AccountKey, now: Millis, change: impl FnOnce(&mut Tab)) {
        let mut tab = self.tab(key, now);
        change(&mut tab);
        match tab == (Tab { month: tab.month, ..Tab::default() }) {
            true => drop(self.tables.tabs.del(key)),
            false => self.tables.tabs.put(key.clone(), tab),
        }
        if self.tables.accounts.get(key).is_none() {
            self.store(key.clone(), self.account(key, now));
        }
    }

    /// Changes what people have allowed beyond the budget of a period.
    pub(super) fn with_more(
        &mut self,
        key: &AccountKey,
        period: Period,
        now: Millis,
        change: impl FnOnce(&mut Sums),
    ) {
        let mut account = self.account(key, now);
        match period {
            Period::Total => change(&mut account.more),
            Period::Day => change(&mut account.more_today),
            Period::Month => self.with_tab(key, now, |tab| {
                let mut more = tab.more.unwrap_or_default().sums();
                change(&mut more);
                tab.more = plus(None, &Usage::of(&more));
            }),
        }
        self.store(key.clone(), account);
    }
}
