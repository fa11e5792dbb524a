//! The nodes of the cluster: one key of the bucket, which every node reads again and again.

use crate::api::Api;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_node::mutex::locked;
use synod_raft::Member;

const KEY: &str = "members";
/// How often the key is read.
const LOOK: Duration = Duration::from_millis(250);

/// The value of the key.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
pub struct List {
    /// The node that began the cluster with its own data.
    first: u64,
    members: BTreeMap<u64, Listed>,
}

#[derive(Clone, PartialEq, Serialize, Deserialize)]
struct Listed {
    address: String,
    certificate: String,
    keeper: bool,
    draining: bool,
}

impl From<&Member> for Listed {
    fn from(member: &Member) -> Listed {
        let certificate = blake3::Hash::from(member.certificate).to_string();
        Listed {
            address: member.address.clone(),
            certificate,
            keeper: member.is_keeper,
            draining: member.is_draining,
        }
    }
}

impl Listed {
    fn member(&self) -> Option<Member> {
        let certificate = *blake3::Hash::from_hex(&self.certificate).ok()?.as_bytes();
        Some(Member {
            address: self.address.clone(),
            certificate,
            is_keeper: self.keeper,
            is_draining: self.draining,
        })
    }
}

/// The newest known members.
pub struct Members {
    pub api: Api,
    known: Mutex<(u64, BTreeMap<u64, Member>)>,
}

impl Members {
    pub fn new(api: Api) -> Members {
        Members { api, known: Mutex::default() }
    }

    pub fn all(&self) -> BTreeMap<u64, Member> {
        locked(&self.known).1.clone()
    }

    fn note(&self, revision: u64, list: &List) {
        let mut known = locked(&self.known);
        // A server that has lost its majority may answer with an old revision.
        if revision > known.0 {
            *known =
                (revision, list.members.iter().filter_map(|(id, one)| Some((*id, one.member()?))).collect());
        }
    }

    pub async fn read(&self) -> io::Result<(u64, List)> {
        let (revision, list) = self.api.get(KEY).await?;
        self.note(revision, &list);
        Ok((revision, list))
    }

    pub async fn watch(self: Arc<Self>) {
        loop {
            tokio::time::sleep(LOOK).await;
            // The groups report it if NATS fails.
            let _ = self.read().await;
        }
    }

    /// Fails if another node changes the list at the same time.
    async fn change(&self, edit: impl FnOnce(&mut List)) -> io::Result<List> {
        let (revision, before) = self.read().await?;
        let mut list = before.clone();
        edit(&mut list);
        if list != before {
            self.note(self.api.put(KEY, revision, &list).await?, &list);
        }
        Ok(list)
    }

    /// Replaces the description of a member, or removes it.
    pub async fn set(&self, id: u64, member: Option<Member>) -> io::Result<()> {
        let edit = |list: &mut List| match member {
            Some(member) => drop(list.members.entry(id).and_modify(|listed| *listed = (&member).into())),
            None => drop(list.members.remove(&id)),
        };
        self.change(edit).await.map(drop)
    }

    /// See [`synod_node::cluster::Orderer::register`].
    pub async fn register(
        &self,
        id: u64,
        member: &Member,
        only_first: bool,
    ) -> io::Result<Option<Vec<Member>>> {
        let list = self.change(|list| {
            // Not when the last member has left: the streams continue its logs.
            if list.first == 0 {
                list.first = id;
            }
            if list.first == id || (!only_first && !list.members.is_empty()) {
                list.members.insert(id, member.into());
            }
        });
        let List { first, mut members } = list.await?;
        members.remove(&id);
        Ok((first != id).then(|| members.values().filter_map(Listed::member).collect()))
    }
}
