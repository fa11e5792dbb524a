//! What all members have to know although it belongs to no space: `DATA/cluster-facts.json`.
//!
//! Each fact has a number that only rises, and the higher one wins.
//! So members exchange their facts in any order, whenever the digests in their heartbeats differ, and one that was away catches up.
//! A change counts once a majority has stored it.

use crate::cluster::Cluster;
use crate::support::files::{found, write_durably};
use crate::support::mutex::locked;
use crate::support::stamp::now_ms;
use crate::support::task::blocking;
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use synod_raft::Member;

pub const FILE: &str = "cluster-facts.json";

/// Where a member is and how it proves who it is. It overrides what the groups have recorded, until their leaders follow.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct Card {
    pub serial: u64,
    pub address: String,
    pub certificate: [u8; 32],
    /// Earlier certificates, which are refused.
    pub former: Vec<[u8; 32]>,
}

#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Facts {
    /// For each name, the generation of the next space: all earlier ones are deleted.
    pub generations: BTreeMap<String, u64>,
    /// Members whose address or certificate has changed.
    pub cards: BTreeMap<u64, Card>,
    /// Members that were removed. A space that was created during a removal may still list them, until its leader follows.
    pub removed: BTreeSet<u64>,
    /// The serial and the text of the owner's token, if it was replaced.
    pub token: Option<(u64, String)>,
}

/// A number above `serial`, and probably above those that this node has missed.
pub fn after(serial: Option<u64>) -> u64 {
    now_ms().max(serial.unwrap_or(0) + 1)
}

impl Facts {
    pub fn read(data: &Path) -> io::Result<Facts> {
        found(std::fs::read(data.join(FILE)))?
            .map_or(Ok(Facts::default()), |text| Ok(serde_json::from_slice(&text)?))
    }

    pub fn write(&self, data: &Path) -> io::Result<()> {
        write_durably(&data.join(FILE), &[&self.bytes()], 0o600)
    }

    pub fn bytes(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap_or_default()
    }

    /// Never zero, which a member without facts of this kind sends.
    pub fn digest(&self) -> u64 {
        blake3::hash(&self.bytes()).as_bytes().first_chunk().map_or(0, |head| u64::from_le_bytes(*head)) | 1
    }

    /// The newer of each fact.
    pub fn with(mut self, other: Facts) -> Facts {
        for (space, generation) in other.generations {
            let own = self.generations.entry(space).or_default();
            *own = generation.max(*own);
        }
        for (id, card) in other.cards {
            let own = self.cards.remove(&id);
            self.cards.extend(own.max(Some(card)).map(|card| (id, card)));
        }
        self.removed.extend(other.removed);
        self.token = self.token.max(other.token);
        self
    }

    pub fn generation(&self, space: &str) -> u64 {
        self.generations.get(space).copied().unwrap_or(0)
    }

    /// Whether a member had this certificate, and has another one now.
    pub fn has_replaced(&self, certificate: &[u8; 32]) -> bool {
        self.cards.values().any(|card| card.former.contains(certificate))
    }

    /// A member with its newest address and certificate.
    pub fn locate(&self, member: &Member) -> Member {
        let is_its = |card: &&Card| {
            card.certificate == member.certificate || card.former.contains(&member.certificate)
        };
        match self.cards.values().find(is_its) {
            Some(card) => Member { address: card.address.clone(), certificate: card.certificate, ..*member },
            None => member.clone(),
        }
    }

    /// The fact that a member, which is `recorded` in the groups, is described by `new` from now on.
    pub fn moved(&self, id: u64, recorded: &Member, new: Member) -> Facts {
        let old = self.cards.get(&id);
        let earlier = old.into_iter().flat_map(|old| old.former.iter().chain([&old.certificate]));
        let mut former: Vec<_> = earlier.chain([&recorded.certificate]).copied().collect();
        former.retain(|certificate| *certificate != new.certificate);
        former.dedup();
        let serial = after(old.map(|old| old.serial));
        let card = Card { serial, address: new.address, certificate: new.certificate, former };
        Facts { cards: [(id, card)].into(), ..Facts::default() }
    }
}

#[test]
fn facts_end_the_same_in_whatever_order_they_arrive() {
    let member =
        |nth: u8| Member { address: format!("host:{nth}"), certificate: [nth; 32], ..Member::default() };
    let first = Facts::default().moved(7, &member(1), member(2));
    let second = first.moved(7, &member(1), member(3));
    let deleted =
        |generation| Facts { generations: [("a".to_owned(), generation)].into(), ..Facts::default() };
    let token = |serial| Facts { token: Some((serial, format!("token {serial}"))), ..Facts::default() };
    let all = [first, deleted(2), token(10), second, deleted(1), token(9)];
    let merged = all.iter().cloned().fold(Facts::default(), Facts::with);
    assert_eq!(all.into_iter().rev().fold(Facts::default(), Facts::with), merged);
    assert_eq!((merged.generation("a"), &merged.token), (2, &token(10).token));
    assert_eq!([1, 2, 3, 4].map(|nth| merged.locate(&member(nth))), [3, 3, 3, 4].map(member));
}

impl Cluster {
    /// Returns all facts that this node has now. Blocks; the caller holds `learning`.
    pub(crate) fn store(&self, new: Facts) -> io::Result<Arc<Facts>> {
        let old = self.facts();
        let facts = Facts::clone(&old).with(new);
        if facts != *old {
            facts.write(&self.data)?;
            self.set_facts(facts);
        }
        Ok(self.facts())
    }

    /// Tells the members that one was removed, so that no new space begins with it.
    pub(crate) async fn note_removed(self: &Arc<Self>, id: u64) -> io::Result<()> {
        let fact = Facts { removed: [id].into(), ..Facts::default() };
        let others = self.others();
        let tell =
            |member| tokio::time::timeout(EXCHANGE, self.peers.post(member, "/peer/facts", fact.bytes()));
        let answering = others.iter().filter(|(id, _)| self.contacts.of(**id).answers);
        join_all(answering.map(|(_, member)| tell(member)).collect::<Vec<_>>()).await;
        let cluster = self.clone();
        let stored = blocking(move || {
            let _turn = locked(&cluster.learning);
            cluster.store(fact).map(drop)
        });
        stored.await.ok_or(io::ErrorKind::Other)?
    }
}

/// How long a member may take to store facts and to delete spaces.
pub(crate) const EXCHANGE: Duration = Duration::from_secs(10);
