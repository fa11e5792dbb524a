//! Applies the rules of [placement](crate::cluster::placement) in a running member.
//!
//! | module | job |
//! |---|---|
//! | `directory` | reads and writes the directory: turns placement on, enters members, creates spaces |
//! | `moves` | moves the spaces that this member leads |
//! | `holding` | opens the spaces that begin or arrive here, and deletes those that have left |
//! | `recovery` | revives spaces whose majority is lost |
//! | `visits` | finds the spaces of a token on other members |

mod directory;
mod holding;
mod moves;
mod recovery;
mod visits;

pub use visits::Visit;

use crate::cluster::Cluster;
use crate::node::Node;
use crate::operate::report::sole_copies;
use crate::support::mutex::locked;
use crate::support::task::{Work, blocking};
use futures_util::future::{BoxFuture, join_all};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::sync::Arc;
use std::time::Duration;
use synod_raft::Member;

/// Where members send their calls.
const PATH: &str = "/peer/placement";
/// The pause between two looks if there was nothing to do, and during a move.
const IDLE: Duration = Duration::from_millis(500);
const BUSY: Duration = Duration::from_millis(100);

/// What members ask each other.
#[derive(Clone, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Call {
    /// Answered with nothing.
    Ping,
    /// To the leader of the directory: the fields of a `kv.put`. Answered with whether its condition held.
    Put(Value),
    /// From a leader: spaces to hold, with the weight of each state. Answered with those that are open.
    Offer { from: u64, spaces: BTreeMap<String, u64> },
    /// To a leader. Answered with the spaces that the member may delete.
    Released { member: u64, spaces: Vec<String> },
    /// Answered with the end of each journal.
    Ends,
    /// Take a space over, unless these survivors are a majority. Answered with the note of that, if it was needed.
    TakeOver { space: String, survivors: BTreeSet<u64> },
    /// That note, for the other survivors.
    TakenOver { space: String, note: crate::store::copy::Restored },
    /// Answered with the spaces in which the token is valid, or `only` one.
    Token { hash: [u8; 32], only: Option<String> },
    /// Answered with the number of parts of artefacts that no other member has.
    SoleCopies,
}

/// A running member, as a holder of placed spaces.
#[derive(Clone)]
pub struct Placer {
    node: Arc<Node>,
    cluster: Arc<Cluster>,
}

impl Placer {
    /// `None` if the node runs alone.
    pub fn of(node: &Arc<Node>) -> Option<Placer> {
        Some(Placer { cluster: node.cluster()?.clone(), node: node.clone() })
    }

    /// Runs until it is dropped. What fails is tried again.
    pub fn run(self) -> Work {
        Box::pin(async move {
            let mut changed = self.node.spaces_changed();
            while !self.cluster.is_placed() && changed.changed().await.is_ok() {}
            tokio::join!(
                self.follow(),
                self.enter(),
                self.lead(),
                self.adopt(),
                self.retire(),
                self.fence(),
                self.tell_memory()
            );
        })
    }

    async fn tell_memory(&self) {
        let (contacts, memory) = (&self.cluster.contacts, &self.node.memory);
        loop {
            contacts.set_memory(memory.refusal().is_some(), !memory.has_reserve());
            tokio::time::sleep(contacts.timing.heartbeat()).await;
        }
    }

    /// Answers the call of another member.
    pub fn answer<'p>(&'p self, call: &'p [u8]) -> BoxFuture<'p, io::Result<Vec<u8>>> {
        Box::pin(async move {
            let answer = match serde_json::from_slice(call)? {
                Call::Ping => Value::Null,
                Call::Put(fields) => json!(self.put_here(&fields).await?),
                Call::Offer { from, spaces } => json!(self.accept(from, spaces)),
                Call::Released { member, spaces } => json!(self.released(member, spaces).await),
                Call::Ends => json!(self.ends()),
                Call::TakeOver { space, survivors } => json!(self.take_over(space, &survivors).await?),
                Call::TakenOver { space, note } => json!(self.note_take_over(space, note).await?),
                Call::Token { hash, only } => json!(Visit::here(&self.node, &hash, only.as_deref())),
                Call::SoleCopies => json!(sole_copies(&self.node, self.cluster.identity.id).await),
            };
            Ok(answer.to_string().into())
        })
    }

    /// Calls any member, also this one.
    async fn call<T: DeserializeOwned>(&self, member: &Member, call: &Call) -> io::Result<T> {
        let call = serde_json::to_vec(call)?;
        let answer = match member.address == self.cluster.identity.address {
            true => self.answer(&call).await?,
            false => self.cluster.request(member, PATH, call).await?,
        };
        Ok(serde_json::from_slice(&answer)?)
    }

    /// The answers of all members, or an error that names one without an answer.
    async fn call_all<T: DeserializeOwned>(
        &self,
        members: &BTreeMap<u64, Member>,
        call: &Call,
    ) -> io::Result<BTreeMap<u64, T>> {
        let answers =
            join_all(members.values().map(|member| self.call(member, call)).collect::<Vec<_>>()).await;
        let named = |((id, member), answer): ((&u64, &Member), io::Result<T>)| {
            let silent = format!("member {id} at {} does not answer; start it first", member.address);
            answer.map(|answer| (*id, answer)).map_err(|_| io::Error::other(silent))
        };
        members.iter().zip(answers).map(named).collect()
    }

    /// The number of parts of artefacts that a member has, and no other one that answers.
    pub async fn sole_copies(&self, id: u64) -> usize {
        let Some(member) = self.cluster.directory().remove(&id) else { return 0 };
        self.call(&member, &Call::SoleCopies).await.unwrap_or(0)
    }

    /// Opens or closes a space, on a thread that may block and while no space is being deleted.
    async fn with_files(
        &self,
        work: impl FnOnce(&Placer) -> io::Result<()> + Send + 'static,
    ) -> io::Result<()> {
        let own = self.clone();
        let done = blocking(move || {
            let _turn = locked(&own.cluster.learning);
            work(&own)
        });
        done.await.ok_or(io::ErrorKind::Other)?
    }
}
