//! Spreads the [facts](crate::cluster::facts) of a cluster and acts on them: deleted spaces, the owner's token, addresses and certificates.

use crate::cluster::facts::{EXCHANGE, Facts};
use crate::cluster::identity::Identity;
use crate::cluster::net::peers::Peers;
use crate::cluster::{Cluster, facts, identity};
use crate::node::Node;
use crate::support::files::found;
use crate::support::mutex::locked;
use crate::support::task::blocking;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_raft::Member;

/// How often the digests are compared.
const LOOK: Duration = Duration::from_millis(250);
/// How long all spaces may take to get a new token.
const SPREAD: Duration = Duration::from_secs(45);

/// A running member.
pub struct Upkeep {
    node: Arc<Node>,
    cluster: Arc<Cluster>,
}

impl Upkeep {
    /// `None` if the node runs alone.
    pub fn of(node: &Arc<Node>) -> Option<Upkeep> {
        Some(Upkeep { cluster: node.cluster()?.clone(), node: node.clone() })
    }

    /// Runs until it is dropped. What fails is tried again.
    pub async fn run(self) {
        let (mut searched, mut unborn) = (Instant::now(), BTreeMap::new());
        loop {
            let _ = self.announce_address().await;
            let digest = self.cluster.contacts.of(self.cluster.identity.id).about.digest;
            let mut others = self.cluster.others();
            others.retain(|id, _| {
                let contact = self.cluster.contacts.of(*id);
                contact.answers && ![0, digest].contains(&contact.about.digest)
            });
            self.exchange_with(&others).await;
            if searched.elapsed() > LOOK * 4 {
                self.search().await;
                self.finish_removals(&mut unborn).await;
                searched = Instant::now();
            }
            self.write_token().await;
            let _ = self.finish_rotation().await;
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Stores facts, acts on them, and returns all that this node has.
    pub async fn learn(&self, new: Facts) -> io::Result<Arc<Facts>> {
        let (node, cluster) = (self.node.clone(), self.cluster.clone());
        let learnt = blocking(move || {
            let _turn = locked(&cluster.learning);
            let facts = cluster.store(new)?;
            facts.token.iter().try_for_each(|(_, token)| node.set_token(token))?;
            cluster.deleted().iter().try_for_each(|space| node.remove_space(space))?;
            Ok(facts)
        });
        learnt.await.ok_or(io::ErrorKind::Other)?
    }

    async fn exchange(&self, peers: &Peers, member: &Member, facts: &Facts) -> io::Result<()> {
        let theirs =
            tokio::time::timeout(EXCHANGE, peers.post(member, "/peer/facts", facts.bytes())).await??;
        self.learn(serde_json::from_slice(&theirs)?).await.map(drop)
    }

    /// Returns the members that have this node's facts now.
    async fn exchange_with(&self, members: &BTreeMap<u64, Member>) -> Vec<u64> {
        let facts = self.cluster.facts();
        let each = async |(id, member): (&u64, &Member)| {
            self.exchange(&self.cluster.peers, member, &facts).await.ok().map(|()| *id)
        };
        let asked: Vec<_> = members.iter().map(each).collect();
        join_all(asked).await.into_iter().flatten().collect()
    }

    /// Fails unless these other members are a majority together with this one, or `all` members.
    fn need(&self, others: &[u64], all: bool) -> io::Result<()> {
        let needed = if all { self.cluster.others() } else { self.cluster.voters() };
        let has = |id: &u64| *id == self.cluster.identity.id || others.contains(id);
        let missing: Vec<_> = needed.iter().filter(|(id, _)| !has(id)).map(|(_, it)| &*it.address).collect();
        match missing.is_empty() || (!all && missing.len() * 2 < needed.len()) {
            true => Ok(()),
            false => Err(io::Error::other(format!(
                "no answer from {}; start them, or remove them",
                missing.join(", ")
            ))),
        }
    }

    /// Fails unless a change can be made now.
    async fn check(&self, all: bool) -> io::Result<()> {
        self.need(&self.exchange_with(&self.cluster.answering()).await, all)
    }

    /// Gives a change to a majority. With NATS one member can work alone, so all of them need it.
    async fn publish(&self, change: Facts) -> io::Result<()> {
        let all = self.cluster.orderer.is_some();
        self.check(all).await?;
        self.learn(change).await?;
        self.need(&self.exchange_with(&self.cluster.answering()).await, all)
    }

    /// Deletes a space on all members.
    pub async fn delete(&self, space: &str) -> io::Result<()> {
        // Its holders may be cut off from the others, and would go on serving it.
        if self.cluster.is_placed() && self.cluster.acknowledged(space).await.is_none() {
            self.check(true).await?;
        }
        let generation = self.cluster.held(space).max(Some(self.cluster.facts().generation(space)));
        let generations = [(space.to_owned(), generation.unwrap_or(0) + 1)].into();
        self.publish(Facts { generations, ..Facts::default() }).await?;
        let (Some(orderer), space) = (self.cluster.orderer.clone(), space.to_owned()) else { return Ok(()) };
        blocking(move || orderer.delete(&space)).await.ok_or(io::ErrorKind::Other)?
    }

    /// Replaces the owner's token on all members, and waits until every space has it.
    pub async fn replace_token(&self) -> io::Result<()> {
        let serial = facts::after(self.cluster.facts().token.as_ref().map(|(serial, _)| *serial));
        self.publish(Facts { token: Some((serial, crate::store::home::new_token()?)), ..Facts::default() })
            .await?;
        let begun = Instant::now();
        // With placement, the caller asks all members.
        while let Some(late) = self.node.without_owner().first().filter(|_| !self.cluster.is_placed()) {
            if begun.elapsed() > SPREAD {
                let space = late.space();
                return Err(io::Error::other(format!(
                    "space `{space}` accepts the old token until it has a leader"
                )));
            }
            tokio::time::sleep(LOOK / 5).await;
        }
        Ok(())
    }

    /// Writes a new token into the spaces that this node leads.
    async fn write_token(&self) {
        let leads = |space: &str| self.cluster.group(space).is_some_and(|group| group.leads().is_some());
        let late = || self.node.without_owner().into_iter().filter(|handle| leads(handle.space()));
        if self.cluster.facts().token.is_none() || late().next().is_none() {
            return;
        }
        // This node may have missed a newer token, which a majority knows.
        let others = self.exchange_with(&self.cluster.answering()).await;
        if self.cluster.orderer.is_some() || self.need(&others, false).is_ok() {
            let written: Vec<_> = late().map(|handle| handle.set_owner(self.node.owner())).collect();
            let _ = tokio::time::timeout(EXCHANGE, join_all(written)).await;
        }
    }

    /// Publishes the address of this node if the cluster has another one.
    async fn announce_address(&self) -> io::Result<()> {
        let (Identity { id, address, .. }, facts) = (&self.cluster.identity, self.cluster.facts());
        let Some(recorded) = self.cluster.contacts.members().get(id).cloned() else { return Ok(()) };
        let known = facts.locate(&recorded);
        if known.address != *address {
            self.learn(facts.moved(*id, &recorded, Member { address: address.clone(), ..known })).await?;
        }
        Ok(())
    }

    /// Removes deleted spaces that had to wait, and those whose founder was lost before their first entry. `unborn` has since when these are known.
    async fn finish_removals(&self, unborn: &mut BTreeMap<String, Instant>) {
        if !self.cluster.facts().generations.is_empty() && !self.cluster.deleted().is_empty() {
            let _ = self.learn(Facts::default()).await;
        }
        let known = std::mem::take(unborn);
        for space in self.cluster.unborn() {
            let since = known.get(&space).copied().unwrap_or_else(Instant::now);
            unborn.insert(space.clone(), since);
            if since.elapsed() > self.cluster.contacts.timing.stall() && self.is_unknown(&space).await {
                let node = self.node.clone();
                blocking(move || node.remove_space(&space)).await;
            }
        }
    }

    /// Whether all other members answer, and none has an entry of this space.
    async fn is_unknown(&self, space: &str) -> bool {
        for member in self.cluster.others().values() {
            if self.cluster.ask(member, &format!("/peer/begun/{space}")).await.as_deref() != Some(b"false") {
                return false;
            }
        }
        true
    }

    /// Looks for silent members at those of the configured addresses that no member has.
    async fn search(&self) {
        let (members, facts) = (self.cluster.directory(), self.cluster.facts());
        let is_new = |address: &&String| !members.values().any(|member| member.address == **address);
        for address in self.cluster.bootstrap.iter().flat_map(|it| &it.peers).filter(is_new) {
            for (_, member) in members.iter().filter(|(id, _)| !self.cluster.contacts.of(**id).answers) {
                // Without facts, these connections go to the address as it is given.
                let Ok(peers) = Peers::new(&self.cluster.identity) else { return };
                let _ = self
                    .exchange(&peers, &Member { address: address.clone(), ..member.clone() }, &facts)
                    .await;
            }
        }
    }

    /// Draws a new key for this member. All others must answer, because one that does not learn of it would refuse this one.
    pub async fn rotate(&self) -> io::Result<()> {
        self.check(true).await?;
        let (identity, data) = (self.cluster.identity.clone(), self.node.data().to_owned());
        let write = move || match data.join(identity::NEXT).exists() {
            true => Ok(()),
            false => identity.with_new_key()?.write_as(&data.join(identity::NEXT)),
        };
        blocking(write).await.ok_or(io::ErrorKind::Other)?
    }

    /// Tells the others of the new key, and restarts with it. After a crash in between, they accept only one of the two.
    async fn finish_rotation(&self) -> io::Result<()> {
        let (cluster, data) = (&self.cluster, self.node.data().to_owned());
        let path = data.join(identity::NEXT);
        let Some(next) = blocking(move || Identity::read_from(&path)).await.transpose()?.flatten() else {
            return Ok(());
        };
        let (own, others) = (&cluster.identity, cluster.others());
        let next = own.with_key_of(next);
        let change = cluster.facts().moved(own.id, &own.member(), next.member());
        cluster.hand_over().await;
        let mut is_known = others.is_empty();
        for member in others.values() {
            for identity in [own, &next] {
                if self.exchange(&Peers::new(identity)?, member, &change).await.is_ok() {
                    is_known = true;
                    break;
                }
            }
        }
        if is_known {
            self.learn(change).await?;
            let adopt = move || {
                next.write(&data).and_then(|()| found(std::fs::remove_file(data.join(identity::NEXT))))
            };
            blocking(adopt).await.ok_or(io::ErrorKind::Other)??;
            cluster.restart.send_replace(Some("this member has a new certificate; starting again with it"));
            std::future::pending::<()>().await;
        }
        Ok(())
    }
}
