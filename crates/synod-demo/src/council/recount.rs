//! The truth: balances counted again from the signed requests in an honest member's log, without the machine `ledger`.

use crate::Result;
use serde_json::Value;
use std::collections::{BTreeMap, HashMap};
use synod_core::entry::Entry;
use synod_council::audit::audit;
use synod_council::call::Said;
use synod_council::home::Home;
use synod_council::request;

/// What a client has asked.
#[derive(Clone, Copy, Debug)]
pub enum Asked {
    /// To carry out the transfer with this number.
    Transfer(u64),
    /// For the balance of an account.
    Balance(&'static str),
}

/// See the [module](self).
#[derive(Debug, Default)]
pub struct Recount {
    /// The balance of each account from an index on.
    balances: BTreeMap<(String, u64), u64>,
    /// The index of each transfer, and the balance after it if it was covered.
    transfers: HashMap<u64, (u64, Option<u64>)>,
    /// Transfers that are in the log more than once.
    pub repeated: u64,
    pub entries: u64,
    pub index: u64,
}

impl Recount {
    /// Fails if an entry has no proof, or is one that an honest member would not vote for.
    pub fn of(home: &Home) -> Result<Recount> {
        let mut count = Recount::default();
        audit(home, |_, entry| {
            count.entries += 1;
            for request in Entry::parse(entry).iter().flat_map(request::of_entry) {
                count.index += 1;
                if let Ok(signed) = request::check(&home.roll.id(), request) {
                    let fields = serde_json::from_str(&signed.fields).unwrap_or_default();
                    count.take(signed.spec.verb, &signed.principal, signed.nonce, &fields);
                }
            }
        })?;
        Ok(count)
    }

    fn take(&mut self, verb: &str, from: &str, nonce: u64, fields: &Value) {
        let (Some(to), Some(amount)) = (fields["to"].as_str(), fields["amount"].as_u64()) else { return };
        if verb == "transfer" {
            let left = self.balance(from, self.index).checked_sub(amount);
            self.repeated += u64::from(self.transfers.insert(nonce, (self.index, left)).is_some());
            let Some(left) = left else { return };
            self.balances.insert((from.to_owned(), self.index), left);
        }
        self.balances.insert((to.to_owned(), self.index), self.balance(to, self.index) + amount);
    }

    /// The balance of an account as of an index.
    pub fn balance(&self, account: &str, index: u64) -> u64 {
        let until = self.balances.range((account.to_owned(), 0)..=(account.to_owned(), index)).next_back();
        until.map_or(0, |(_, balance)| *balance)
    }

    /// How many transfers were carried out, and how many refused.
    pub fn transfers(&self) -> (usize, usize) {
        let done = self.transfers.values().filter(|(_, left)| left.is_some()).count();
        (done, self.transfers.len() - done)
    }

    /// Whether an answer is true.
    pub fn confirms(&self, asked: Asked, said: &Said) -> bool {
        let told = match said {
            Said::Replied(it) => (
                it.index,
                serde_json::from_str::<Value>(it.reply.get()).unwrap_or_default()["balance"].as_u64(),
            ),
            Said::Refused(it) => (it.index, None),
            _ => return false,
        };
        match asked {
            Asked::Transfer(nonce) => self.transfers.get(&nonce) == Some(&told),
            Asked::Balance(account) => told.0 <= self.index && told.1 == Some(self.balance(account, told.0)),
        }
    }
}
