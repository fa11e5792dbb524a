//! Changes of the members: those that a person asks for, and those that a leader makes by itself.
//!
//! A new member gets all entries first. When it has caught up it votes, unless it is a keeper.

use super::{Cluster, Leader};
use crate::mutex::locked;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Weak;
use std::time::{Duration, Instant};
use synod_raft::{Group, Member, MemberStatus, Status};

/// How often learners are looked at.
const LOOK: Duration = Duration::from_millis(500);
/// How long a member may be missing in one group before it is added there, too. A person may be removing it from all of them.
const MISSING: Duration = Duration::from_secs(10);
/// A new member votes when it lacks at most this many entries.
const NEAR: u64 = 64;
/// How long a stopping leader waits for another one.
const HAND_OVER: Duration = Duration::from_secs(2);

/// A change of the members, as they tell each other.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum Change {
    /// Add a node that has a copy. It votes once it has caught up.
    Add { id: u64, address: String, certificate: [u8; 32] },
    /// Remove a node.
    Remove { id: u64 },
    /// Give the leadership to this node.
    Transfer { id: u64 },
    /// Move the artefacts of this node to the others.
    Drain { id: u64 },
    /// Let it store artefacts again.
    Undrain { id: u64 },
}

impl Change {
    /// The node that it is about.
    pub fn member(&self) -> u64 {
        use Change::*;
        let (Add { id, .. } | Remove { id } | Transfer { id } | Drain { id } | Undrain { id }) = self;
        *id
    }
}

/// Makes the changes that need no person, until the cluster is dropped.
pub(super) async fn maintain(cluster: Weak<Cluster>) {
    let mut changing = BTreeSet::new();
    while let Some(cluster) = cluster.upgrade() {
        changing = cluster.finish_changes(changing).await;
        cluster.promote().await;
        cluster.leave_if_full().await;
        cluster.add_missing().await;
        drop(cluster);
        tokio::time::sleep(LOOK).await;
    }
}

impl Cluster {
    /// Applies a change to all groups, by way of their leaders. Returns the first error.
    pub async fn change(&self, change: &Change) -> io::Result<()> {
        if self.orderer.is_some() && !matches!(change, Change::Transfer { .. }) {
            return self.change_list(change).await;
        }
        let mut changed = Ok(());
        for (space, group) in self.all() {
            let one = match self.leader(&space) {
                Leader::Here => apply(&*group, change).await,
                Leader::There(leader) => {
                    let change = serde_json::to_vec(change)?;
                    self.peers.post(&leader, &format!("/peer/change/{space}"), change).await.map(drop)
                }
                Leader::Unknown => Err(io::Error::other(format!("space `{space}` has no leader"))),
            };
            changed = changed.and(one);
        }
        changed
    }

    /// An orderer has one list for all spaces, which needs no leader and no majority.
    async fn change_list(&self, change: &Change) -> io::Result<()> {
        let (_, group) = self.all().pop().ok_or(io::ErrorKind::NotConnected)?;
        let Change::Remove { id } = change else { return apply(&*group, change).await };
        let left: Vec<_> = group.status().members.into_iter().filter(|member| member.id != *id).collect();
        if !left.is_empty() && !left.iter().any(|member| member.votes && self.silence(member.id) < HAND_OVER)
        {
            let why = "no other machine that can lead answers; first start one, or remove the others";
            return Err(io::Error::other(format!("member {id} is still needed: {why}")));
        }
        group.remove(*id).await
    }

    /// Applies a change that another member sent to one group, which this node leads.
    pub async fn change_one(&self, space: &str, change: &[u8]) -> io::Result<()> {
        let group = self.group(space).ok_or(io::ErrorKind::NotFound)?;
        apply(&*group, &serde_json::from_slice(change)?).await
    }

    /// Lets new members vote that have caught up, or records that they are keepers.
    async fn promote(&self) {
        for (name, group) in self.all().into_iter().filter(|(_, group)| group.leads().is_some()) {
            let Status { members, entries, .. } = group.status();
            let ready = |member: &&MemberStatus| {
                !member.votes
                    && !member.member.is_keeper
                    && member.entries.is_some_and(|has| has > 0 && has + NEAR >= entries)
                    && member.heard_ms.is_some_and(|ms| ms < 1_000)
            };
            let Some(MemberStatus { id, member, .. }) = members.iter().find(ready) else { continue };
            let about = self.about(member, &name).await;
            // It is tried again if it fails.
            if about["keeper"] == true {
                let _ = describe(&*group, *id, |member| member.is_keeper = true).await;
            } else if !about.is_null() {
                let _ = group.promote(*id).await;
            }
        }
    }

    /// Ends changes of voters whose leader died in the middle: those that were `changing` at the last look, too. Returns the others.
    async fn finish_changes(&self, changing: BTreeSet<String>) -> BTreeSet<String> {
        let mut left = BTreeSet::new();
        for (name, group) in self.all() {
            if group.leads().is_none() || !group.status().is_changing {
                continue;
            }
            // It is tried again if it fails.
            if !changing.contains(&name) || group.finish_change().await.is_err() {
                left.insert(name);
            }
        }
        left
    }

    /// Adds keepers to new spaces, and members to spaces that were created while they joined.
    async fn add_missing(&self) {
        let settled = self.members().filter(|one| one.votes || one.member.is_keeper);
        let settled: BTreeMap<u64, Member> = settled.map(|one| (one.id, one.member)).collect();
        let all = self.all();
        let mut late = Vec::new();
        {
            let mut missing = locked(&self.missing);
            let known = std::mem::take(&mut *missing);
            for (name, group) in all.iter().filter(|(_, group)| group.leads().is_some()) {
                let own = group.status().members;
                for (id, member) in settled.iter().filter(|(id, _)| !own.iter().any(|own| own.id == **id)) {
                    let place = (name.clone(), *id);
                    let since = known.get(&place).copied().unwrap_or_else(Instant::now);
                    missing.insert(place, since);
                    if since.elapsed() > MISSING {
                        late.push((group.clone(), *id, member.clone()));
                    }
                }
            }
        }
        for (group, id, member) in late {
            // This node may have an old view of the groups that it does not lead.
            if self.is_settled(id).await {
                // It is tried again if it fails.
                let _ = group.learn(id, member).await;
            }
        }
    }

    /// Whether a leader confirms that a member votes in its group, or is a keeper.
    async fn is_settled(&self, id: u64) -> bool {
        for (name, group) in self.all() {
            let is_settled = match self.leader(&name) {
                Leader::Here => group
                    .status()
                    .members
                    .iter()
                    .any(|one| one.id == id && (one.votes || one.member.is_keeper)),
                Leader::There(leader) => {
                    let members = self.about(&leader, &name).await["members"].take();
                    let all = members.as_array().map_or(&[][..], Vec::as_slice);
                    all.iter().any(|one| one["id"] == id && (one["votes"] == true || one["keeper"] == true))
                }
                Leader::Unknown => false,
            };
            if is_settled {
                return true;
            }
        }
        false
    }

    /// Lets other members lead the spaces for which this node has no room on its disk.
    async fn leave_if_full(&self) {
        for (name, group) in self.all().into_iter().filter(|(_, group)| group.is_cramped()) {
            // There may be room again.
            group.nudge();
            if group.leads().is_none() {
                continue;
            }
            for next in successors(&*group) {
                if self.about(&next.member, &name).await["full"] == false {
                    // It is tried again if it fails.
                    let _ = group.transfer(next.id).await;
                    break;
                }
            }
        }
    }

    /// Before a stop: gives the leadership of all groups to other members, so that callers wait less.
    pub fn hand_over(&self) {
        let led: Vec<_> =
            self.all().into_iter().map(|(_, group)| group).filter(|group| group.leads().is_some()).collect();
        let _ = self.wait(async move {
            let all = led.into_iter().map(|group| async move {
                let Some(next) = successors(&*group).into_iter().next() else { return };
                let _ = group.transfer(next.id).await;
                let status = group.status();
                while group.status().leader == Some(status.id) {
                    tokio::time::sleep(Duration::from_millis(5)).await;
                }
            });
            let _ = tokio::time::timeout(HAND_OVER, futures_util::future::join_all(all)).await;
        });
    }
}

async fn apply(group: &dyn Group, change: &Change) -> io::Result<()> {
    match change {
        Change::Add { id, address, certificate } => {
            group
                .learn(
                    *id,
                    Member { address: address.clone(), certificate: *certificate, ..Member::default() },
                )
                .await
        }
        Change::Remove { id } => {
            let begun = Instant::now();
            // A new leader has not heard from any member yet.
            while !can_spare(&group.status(), *id) {
                if begun.elapsed() > HAND_OVER {
                    let why = "too few of the other machines answer to go on without it; first start them, or remove those that are lost";
                    return Err(io::Error::other(format!("member {id} is still needed: {why}")));
                }
                tokio::time::sleep(Duration::from_millis(100)).await;
            }
            group.remove(*id).await
        }
        Change::Drain { id } => describe(group, *id, |member| member.is_draining = true).await,
        Change::Undrain { id } => describe(group, *id, |member| member.is_draining = false).await,
        Change::Transfer { id } => {
            let begun = Instant::now();
            // A member that lacks an entry refuses, and is asked again.
            while group.status().leader != Some(*id) {
                if begun.elapsed() > HAND_OVER * 2 {
                    return Err(io::Error::other(format!("member {id} did not take over; it may be behind")));
                }
                group.transfer(*id).await?;
                tokio::time::sleep(Duration::from_millis(200)).await;
            }
            Ok(())
        }
    }
}

/// Changes the description of a member, if the group has it.
async fn describe(group: &dyn Group, id: u64, edit: impl FnOnce(&mut Member)) -> io::Result<()> {
    let Some(mut known) = group.status().members.into_iter().find(|known| known.id == id) else {
        return Ok(());
    };
    edit(&mut known.member);
    group.describe(id, known.member).await
}

/// Whether a majority of the voters other than this one answers the leader.
fn can_spare(leader: &Status, id: u64) -> bool {
    let left: Vec<_> = leader.members.iter().filter(|member| member.votes && member.id != id).collect();
    let heard =
        |member: &MemberStatus| member.id == leader.id || member.heard_ms.is_some_and(|ms| ms < 1_000);
    left.is_empty() || left.iter().filter(|member| heard(member)).count() * 2 > left.len()
}

/// The members that could lead instead of this one, those with the most entries first.
fn successors(group: &dyn Group) -> Vec<MemberStatus> {
    let heard = |member: &MemberStatus| member.votes && member.heard_ms.is_some_and(|ms| ms < 500);
    let Status { id, members, .. } = group.status();
    let mut others: Vec<_> = members.into_iter().filter(heard).filter(|member| member.id != id).collect();
    others.sort_by_key(|member| std::cmp::Reverse(member.entries));
    others
}
