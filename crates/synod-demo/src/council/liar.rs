//! A member that lies. It has an honest replica, so that it knows what to lie about, and a seed chooses when and how.
//!
//! It prints one line for each lie. Two liars with the same seed forge the same answers.

use super::{LEDGER, OWNERS, transfer};
use crate::Result;
use crate::random::Random;
use serde_json::value::to_raw_value;
use serde_json::{Value, json};
use std::path::Path;
use std::sync::{Arc, Mutex};
use synod_core::codec::Reader;
use synod_core::entry::Request;
use synod_core::fold::Fold;
use synod_core::ids::Millis;
use synod_core::machines::{Query, ledger};
use synod_council::call::{Call, Replied, Said};
use synod_council::client::Client;
use synod_council::home::Home;
use synod_council::member::{self, Conduct};
use synod_council::request::{self, Checked};
use synod_council::{Key, judge, lies, now};

/// The kinds of lies, as the liar prints them.
pub const LIES: [&str; 8] =
    [FORGED, WITHHELD, TWO_HISTORIES, MUTE, STOLEN, REPLAYED, FALSE_TIME, FALSE_DIGEST];
const FORGED: &str = "answers with a forged balance";
const WITHHELD: &str = "answers withheld";
const TWO_HISTORIES: &str = "votes for a second history";
const MUTE: &str = "votes and proposals withheld";
const STOLEN: &str = "entries with a transfer in another's name";
const REPLAYED: &str = "entries with a replayed transfer";
const FALSE_TIME: &str = "entries with a false time";
const FALSE_DIGEST: &str = "entries with a false digest";

struct Liar {
    home: Home,
    seed: u64,
    /// The transfers that it has seen.
    transfers: Mutex<Vec<Checked>>,
    proposals: Mutex<u64>,
}

/// Runs as the process of a liar.
pub async fn run(config: Value) -> Result {
    let home = Home::open(Path::new(config["data"].as_str().unwrap_or_default()))?;
    let seed = config["seed"].as_u64().unwrap_or_default();
    let liar =
        Liar { home: home.clone(), seed, transfers: Mutex::default(), proposals: Mutex::new(seed % 4) };
    let _member = member::start(&tokio::runtime::Handle::current(), &home, None, Arc::new(liar))?;
    std::future::pending().await
}

fn tell<T>(lie: &str, told: T) -> T {
    println!("{lie}");
    told
}

impl Liar {
    /// Random numbers that depend only on the seed and on these bytes.
    fn dice(&self, about: &[u8]) -> Random {
        Random::new(
            about.iter().fold(self.seed, |sum, byte| Random::new(sum ^ u64::from(*byte)).below(u64::MAX)),
        )
    }

    /// A transfer that was carried out or refused before.
    fn old_transfer(&self, fold: &Fold, dice: &mut Random) -> Option<Request> {
        let transfers = self.transfers.lock().ok()?;
        let old: Vec<_> = transfers.iter().filter(|it| fold.has_seen(&it.principal, it.nonce)).collect();
        old.get(dice.below(old.len().max(1) as u64) as usize).map(|it| it.request.clone())
    }
}

impl Conduct for Liar {
    fn propose(&self, fold: &Fold, mut entry: Vec<u8>) -> Vec<u8> {
        let (mut dice, Home { roll, identity, .. }) = (self.dice(&fold.chain()), &self.home);
        let Ok(mut proposals) = self.proposals.lock() else { return entry };
        if fold.council().is_none() || dice.below(5) == 0 {
            return entry;
        }
        *proposals += 1;
        let with = |request: Request| judge::compose(roll, fold, now(), &[&request]);
        match (*proposals % 4, self.old_transfer(fold, &mut dice)) {
            (0, Some(old)) => tell(REPLAYED, with(old)),
            (0 | 1, _) => {
                let (victim, client) =
                    (OWNERS[dice.below(2) as usize], Client::new(identity.clone(), roll.clone()));
                transfer(&client, victim, &identity.card.name, 1)
                    .map_or(entry, |(_, stolen)| tell(STOLEN, with(stolen)))
            }
            (2, _) => {
                let time = [now().plus(86_400_000), Millis(fold.time().0 - 1)][dice.below(2) as usize];
                tell(FALSE_TIME, judge::compose(roll, fold, time, &[]))
            }
            _ => {
                // The index and the digest of outcomes in the header.
                entry[40..48].copy_from_slice(&fold.index().0.to_le_bytes());
                entry[48..80].fill(dice.below(256) as u8);
                tell(FALSE_DIGEST, entry)
            }
        }
    }

    fn accepts_all(&self) -> bool {
        true
    }

    fn send(&self, fold: &Fold, to: &Key, message: Vec<u8>) -> Vec<Vec<u8>> {
        let Home { roll, identity, .. } = &self.home;
        let other = judge::compose(roll, fold, fold.time(), &[]);
        let twin = lies::twin(&roll.id(), &identity.signer, &message, &other, &judge::entry_id(fold, &other));
        let Some(twin) = twin else { return vec![message] };
        match self.dice(&[&fold.chain()[..], to].concat()).below(12) {
            0 => tell(MUTE, Vec::new()),
            1 => tell(TWO_HISTORIES, vec![twin]),
            2 => tell(TWO_HISTORIES, vec![message, twin]),
            _ => vec![message],
        }
    }

    fn invent(&self, call: &Call) -> Option<Said> {
        let mut dice = self.dice(&call.bytes());
        let balance = 1 + dice.below(5_000);
        let (index, mut reply) = match call {
            Call::Submit(request) => {
                let checked = request::check(&self.home.roll.id(), request.clone())
                    .ok()
                    .filter(|it| it.spec.verb == "transfer")?;
                let reply = json!({"from": checked.principal, "balance": balance});
                self.transfers.lock().ok()?.push(checked);
                (1 + dice.below(1_000), reply)
            }
            Call::Ask(query, min_index, _) => match Query::get(&mut Reader::new(query)).ok()? {
                Query::Ledger(ledger::Query::Balance(asked)) if asked.ledger == LEDGER => {
                    (*min_index, json!({"account": asked.account, "balance": balance, "movements": 1}))
                }
                _ => return None,
            },
            _ => return None,
        };
        reply["index"] = index.into();
        let forged = Replied {
            index,
            time: 0,
            reply: to_raw_value(&reply).ok()?,
            first: None,
            holds: false,
            cut: false,
        };
        (dice.below(2) == 0).then(|| tell(FORGED, Said::Replied(forged)))
    }

    fn answer(&self, call: &Call, said: Said) -> Option<Said> {
        let is_withheld =
            matches!(call, Call::Submit(_) | Call::Ask(..)) && self.dice(&call.bytes()).below(8) == 0;
        if is_withheld { tell(WITHHELD, None) } else { Some(said) }
    }
}
