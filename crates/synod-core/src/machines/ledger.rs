//! Ledgers: balances that only their owners can spend.
//!
//! ```text
//!   admin ── issue ──▶ account ── transfer ──▶ account
//! ```
//!
//! An account belongs to the principal of the same name. An admin that acts as an agent uses the account of that agent.
//! The first `issue` creates a ledger, and the first amount that an account receives creates the account. Neither is ever deleted.
//!
//! Invariants:
//! - No balance is below zero.
//! - The balances of a ledger add up to what was issued, which is below 2^53.
//! - An account keeps its newest [`HISTORY_MAX`] movements, and the newest one has its balance.
//!
//! Not part of this module: whether a recipient exists, which the fold checks; older movements, which are in the event log.

mod vocabulary;

pub use vocabulary::*;

use crate::ids::{NUMBER_MAX, Serial};
use crate::machine::{Context, Hooks, Machine as _, Out, Verdict, View};
use crate::machines::{Pager, check_new, named};
use crate::refusal::{self, Refusal};
use crate::tables::Map;
use crate::{machine, record, tables};
use std::ops::Bound;

/// How many movements an account keeps.
pub const HISTORY_MAX: u64 = 1_000;
/// Maximum number of ledgers in a space.
const LEDGERS_MAX: usize = 1_000;

record! {
    /// A ledger.
    pub(crate) struct Ledger {
        id: Serial,
        /// The sum of all amounts issued.
        issued: u64,
        /// Its number of accounts.
        accounts: u64,
    }
    /// An account in one ledger.
    pub(crate) struct Account {
        id: Serial,
        /// What it can spend.
        balance: u64,
        /// How many movements it ever had.
        movements: u64,
    }
}

tables! {
    /// State of all ledgers.
    pub(crate) struct Tables {
        /// Ledgers by name.
        ledgers: Map<Box<str>, Ledger>,
        /// Accounts by (ledger, name).
        accounts: Map<(Serial, Box<str>), Account>,
        /// Movements by (account, number).
        movements: Map<(Serial, u64), Movement>,
    }
}

machine!(Ledgers = 18 "ledger");

impl Hooks for Ledgers {
    #[cfg(debug_assertions)]
    fn check(&self) {
        let mut kept = 0;
        for (name, ledger) in self.tables.ledgers.iter() {
            let accounts: Vec<&Account> = self.accounts_of(ledger.id, None).map(|(_, row)| row).collect();
            assert_eq!(accounts.len() as u64, ledger.accounts);
            let sum: u64 = accounts.iter().map(|account| account.balance).sum();
            assert_eq!(sum, ledger.issued, "the balances of {name} add up to what was issued");
            for account in accounts {
                let newest = self.tables.movements.get(&(account.id, account.movements));
                assert_eq!(newest.map(|movement| movement.balance), Some(account.balance));
                kept += account.movements.min(HISTORY_MAX);
            }
        }
        assert_eq!(kept, self.tables.movements.len() as u64, "only the newest movements are kept");
    }
}

impl Ledgers {
    fn issue(&mut self, cx: &Context<'_>, issue: &Issue<'_>, out: &mut Out) -> Verdict {
        let Issue { ledger: name, to, amount, memo } = *issue;
        let mut ledger = match self.tables.ledgers.get(name) {
            Some(ledger) => ledger.clone(),
            None if self.tables.ledgers.len() >= LEDGERS_MAX => {
                let text = format!("the limit of {LEDGERS_MAX} ledgers is reached; use an existing one");
                return Err(refusal::exhausted(text));
            }
            None => {
                check_new(cx.settings.rules(), "ledger", name)?;
                Ledger { id: out.serial(), issued: 0, accounts: 0 }
            }
        };
        let room = NUMBER_MAX - ledger.issued;
        if amount > room {
            return Err(refusal::exhausted(format!(
                "the sum of `{name}` must stay below 2^53; issue at most {room}"
            )));
        }
        ledger.issued += amount;
        let issued = ledger.issued;
        self.tables.ledgers.put(name.into(), ledger);
        let balance = self.record(name, to, movement(cx, None, to, amount, memo), out);
        out.event(&AmountIssued { ledger: name, to, amount, memo });
        out.reply(&Issued { balance, issued })
    }

    fn transfer(&mut self, cx: &Context<'_>, transfer: &Transfer<'_>, out: &mut Out) -> Verdict {
        let Transfer { ledger: name, to, amount, memo } = *transfer;
        let from = if cx.admin { &*cx.caller.name } else { &*cx.caller.principal };
        let has = self.account(name, from)?.map_or(0, |account| account.balance);
        if from == to {
            return Err(refusal::invalid(format!("`{to}` is your own account; name another one")));
        }
        if amount > has {
            return Err(refusal::conflict(format!(
                "`{from}` has {has} in `{name}`, not {amount}; transfer less, or wait until more arrives"
            ))
            .counted(has as i64));
        }
        let moved = movement(cx, Some(from), to, amount, memo);
        let balance = self.record(name, from, moved.clone(), out);
        self.record(name, to, moved, out);
        out.event(&AmountTransferred { ledger: name, from, to, amount, memo });
        out.reply(&Transferred { from: from.into(), balance })
    }

    /// Applies a movement to one of its accounts, and returns the new balance. The caller has checked that it fits.
    fn record(&mut self, ledger: &str, name: &str, movement: Movement, out: &mut Out) -> u64 {
        let Tables { ledgers, accounts, movements } = &mut self.tables;
        let Some(ledger) = ledgers.edit(ledger) else { return 0 };
        let key = (ledger.id, Box::from(name));
        let old = accounts.get(&key).cloned().unwrap_or_else(|| {
            ledger.accounts += 1;
            Account { id: out.serial(), balance: 0, movements: 0 }
        });
        let is_credit = *movement.to == *name;
        let balance = if is_credit { old.balance + movement.amount } else { old.balance - movement.amount };
        let number = old.movements + 1;
        accounts.put(key, Account { id: old.id, balance, movements: number });
        movements.put((old.id, number), Movement { number, balance, ..movement });
        movements.del(&(old.id, number.saturating_sub(HISTORY_MAX)));
        balance
    }

    fn balance(&self, _: &View<'_>, asked: &Balance<'_>) -> Result<AccountShown, Refusal> {
        Ok(shown(asked.account, self.account(asked.ledger, asked.account)?))
    }

    fn history(&self, _: &View<'_>, asked: &History<'_>) -> Result<Movements, Refusal> {
        let id = self.account(asked.ledger, asked.account)?.map_or(Serial(0), |account| account.id);
        let range = (id, 0)..(id, asked.before.unwrap_or(u64::MAX));
        let page = Pager::new(asked.limit)
            .show(self.tables.movements.range(range).rev(), |(_, row)| Some(row.clone()));
        Ok(Movements { next: page.next(|(_, row)| row.number), movements: page.rows })
    }

    fn show(&self, _: &View<'_>, asked: &Show<'_>) -> Result<Shown, Refusal> {
        let ledger = self.find(asked.ledger)?;
        let rows = self.accounts_of(ledger.id, asked.after);
        let page = Pager::new(asked.limit).show(rows, |(name, row)| Some(shown(name, Some(row))));
        let next = page.next(|(name, _)| name.into());
        Ok(Shown { ledger: asked.ledger.into(), issued: ledger.issued, balances: page.rows, next })
    }

    fn list(&self, view: &View<'_>, list: &List<'_>) -> Result<Listed, Refusal> {
        let rows = named(view, Some(Self::NAME), &self.tables.ledgers, list.prefix, list.after);
        let page = Pager::new(list.limit).show(rows, |(name, row)| {
            Some(LedgerShown { ledger: name.clone(), issued: row.issued, accounts: row.accounts })
        });
        Ok(Listed { next: page.next_name(), ledgers: page.rows })
    }

    /// Whether an account of this name has a balance in any ledger.
    pub(crate) fn has_balance(&self, name: &str) -> bool {
        let account = |ledger: &Ledger| self.tables.accounts.get(&(ledger.id, name.into()));
        self.tables.ledgers.iter().any(|(_, ledger)| account(ledger).is_some_and(|row| row.balance > 0))
    }

    fn find(&self, name: &str) -> Result<&Ledger, Refusal> {
        self.tables.ledgers.get(name).ok_or_else(|| {
            refusal::not_found(format!("no ledger `{name}`; an admin creates it with `synod ledger issue`"))
        })
    }

    fn account(&self, ledger: &str, name: &str) -> Result<Option<&Account>, Refusal> {
        Ok(self.tables.accounts.get(&(self.find(ledger)?.id, name.into())))
    }

    /// The accounts of a ledger after a name, sorted.
    fn accounts_of(&self, ledger: Serial, after: Option<&str>) -> impl Iterator<Item = (&str, &Account)> {
        let start = (ledger, Box::from(after.unwrap_or_default()));
        let rows = self.tables.accounts.range((Bound::Excluded(start), Bound::Unbounded));
        rows.take_while(move |((of, _), _)| *of == ledger).map(|((_, name), row)| (&**name, row))
    }
}

fn movement(cx: &Context<'_>, from: Option<&str>, to: &str, amount: u64, memo: Option<&str>) -> Movement {
    let (from, to, memo) = (from.map(Into::into), to.into(), memo.map(Into::into));
    Movement { number: 0, from, to, amount, balance: 0, memo, at: cx.now(), request: cx.moment.index }
}

fn shown(name: &str, account: Option<&Account>) -> AccountShown {
    let (balance, movements) = account.map_or((0, 0), |row| (row.balance, row.movements));
    AccountShown { account: name.into(), balance, movements }
}
