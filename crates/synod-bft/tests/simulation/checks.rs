//! The safety checks. They see every decision and every message of the honest nodes.

use std::collections::{BTreeMap, BTreeSet};

use synod_bft::{Evidence, Id, Key, check_proof};

use crate::app::{self, App};
use crate::forge::{self, Claim, PRECOMMIT, PREVOTE, SPACE};

#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Violation {
    Fork { height: u64 },
    InvalidEntry { height: u64 },
    BadProof { height: u64 },
    DoubleVote { height: u64, round: u32 },
    BrokenLock { height: u64, round: u32 },
    HonestAccused { height: u64 },
    BadEvidence { height: u64 },
    Stuck(String),
}

#[derive(Default)]
pub struct Checks {
    pub liars: BTreeSet<Key>,
    /// The id of each height's entry.
    pub decided: Vec<Id>,
    /// The requests in those entries.
    pub done: BTreeSet<u64>,
    pub evidence: Vec<Evidence>,
    /// What honest nodes have sent, by height, and then by round, kind and key.
    signed: BTreeMap<u64, BTreeMap<(u32, u8, Key), Claim>>,
}

impl Checks {
    pub fn decision(
        &mut self,
        app: &App,
        members: &[Key],
        entry: &[u8],
        proof: &[u8],
    ) -> Result<(), Violation> {
        let (height, id) = (app.height(), app.link(entry));
        if self.decided.len() < height as usize {
            self.decided.push(id);
            self.done.extend(app::requests(entry));
        }
        require(self.decided[height as usize - 1] == id, Violation::Fork { height })?;
        require(app::is_valid(entry, height), Violation::InvalidEntry { height })?;
        require(check_proof(&SPACE, members, height, &id, proof), Violation::BadProof { height })
    }

    pub fn evidence(&mut self, evidence: Evidence) -> Result<(), Violation> {
        let height = evidence.height;
        require(evidence.holds(&SPACE), Violation::BadEvidence { height })?;
        require(self.liars.contains(&evidence.key), Violation::HonestAccused { height })?;
        self.evidence.push(evidence);
        Ok(())
    }

    /// Checks what an honest node signs, even if the network then loses it.
    pub fn message(&mut self, from: &Key, members: usize, message: &[u8]) -> Result<(), Violation> {
        let height = forge::height_of(message);
        for (_, claim) in forge::claims(message).into_iter().filter(|(key, _)| key == from) {
            let (signed, round) = (self.signed.entry(height).or_default(), claim.round);
            match signed.insert((round, claim.kind, *from), claim) {
                Some(before) => require(before == claim, Violation::DoubleVote { height, round })?,
                None => {
                    let needed = (members * 2 / 3 + 1).saturating_sub(self.liars.len());
                    require(
                        keeps_lock(signed, from, &claim, needed),
                        Violation::BrokenLock { height, round },
                    )?;
                }
            }
        }
        Ok(())
    }
}

/// After a precommit for one entry, a prevote for another needs a polka in between, with `needed` honest votes.
fn keeps_lock(signed: &BTreeMap<(u32, u8, Key), Claim>, from: &Key, claim: &Claim, needed: usize) -> bool {
    let own = signed.iter().filter(|((_, _, key), _)| key == from).map(|(_, own)| own);
    let mut locks = own.filter(|own| own.kind == PRECOMMIT && own.id.is_some() && own.round < claim.round);
    let Some(lock) = locks.next_back() else { return true };
    let prevotes =
        |round| signed.values().filter(|one| **one == Claim::new(PREVOTE, round, claim.id)).count();
    claim.kind != PREVOTE
        || [None, lock.id].contains(&claim.id)
        || (lock.round..claim.round).any(|round| prevotes(round) >= needed)
}

fn require(holds: bool, violation: Violation) -> Result<(), Violation> {
    if holds { Ok(()) } else { Err(violation) }
}
