//! For operators: `/cluster` lists and changes the members.

use crate::http::Server;
use crate::http::members::peer::unavailable;
use crate::http::wire::problem::{No, Problem, invalid};
use futures_util::future::join_all;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use std::io;
use synod_node::cluster::{Change, Cluster, Identity, Upkeep, parts};
use synod_node::support::task::blocking;
use synod_raft::{MemberStatus, Status};

/// How many members may fail, as far as the leader knows.
pub(crate) fn spare(cluster: &Cluster, status: &Status) -> usize {
    let voters = status.members.iter().filter(|one| one.votes).count();
    let current = status.members.iter().filter(|one| status.is_current(one)).count();
    // The servers of NATS form the majority, so one node is enough.
    current.saturating_sub(if cluster.orderer.is_some() { 1 } else { voters / 2 + 1 })
}

/// A group as JSON.
pub(crate) fn shown(cluster: &Cluster, status: &Status) -> Value {
    let facts = cluster.facts();
    let member = |one: &MemberStatus| json!({"id": one.id, "address": facts.locate(&one.member).address, "votes": one.votes, "entries": one.entries, "heard_ms": one.heard_ms, "lag_ms": one.lag_ms, "keeper": one.member.is_keeper, "draining": one.member.is_draining});
    let members: Vec<Value> = status.members.iter().map(member).collect();
    json!({"leader": status.leader, "term": status.term, "entries": status.entries, "undecided_ms": status.undecided_ms, "full": status.is_full, "members": members})
}

/// The groups that this node leads, by space.
pub(crate) fn led(cluster: &Cluster) -> Map<String, Value> {
    let led = cluster.status().into_iter().filter(|(_, status)| status.leader == Some(status.id));
    led.map(|(name, status)| (name, shown(cluster, &status))).collect()
}

/// What the leaders say about their groups, by space.
async fn told(cluster: &Cluster, own: &BTreeMap<String, Status>) -> Map<String, Value> {
    let mut leaders = cluster.others();
    leaders.retain(|id, _| own.values().any(|status| status.leader == Some(*id)));
    let ask = async |leader| -> Map<String, Value> {
        let said = cluster.ask(&leader, "/peer/led").await.unwrap_or_default();
        serde_json::from_slice(&said).unwrap_or_default()
    };
    let asked: Vec<_> = leaders.into_values().map(ask).collect();
    join_all(asked).await.into_iter().flatten().collect()
}

/// The groups of a cluster in which every member has every space.
async fn shared(cluster: &Cluster) -> Map<String, Value> {
    let (own, mut spaces) = (cluster.status(), Map::new());
    let mut told = told(cluster, &own).await;
    for (name, status) in own {
        let told = told.remove(&name).filter(|_| status.leader != Some(status.id));
        let mut group = told.unwrap_or_else(|| shown(cluster, &status));
        if group["leader"].is_null() {
            group["why"] = cluster.obstacle(&name).into();
        }
        spaces.insert(name, group);
    }
    spaces
}

impl Server {
    /// The members of each space's group, as JSON; `null` if the node runs alone. Leaders know how far each member is, so they are asked.
    pub(crate) async fn members(&self) -> String {
        let Some(cluster) = self.node.cluster() else { return "null".to_owned() };
        let (spaces, placement) = match cluster.layout().copies {
            0 => (shared(cluster).await, Value::Null),
            _ => super::placed::report(cluster).await,
        };
        let artefacts = parts::reports(&self.node, cluster).await;
        let Identity { id, address, log, .. } = &cluster.identity;
        let order = if log.is_some() { "nats" } else { "raft" };
        json!({"id": id, "address": address, "order": order, "spaces": spaces, "artefacts": artefacts, "placement": placement})
            .to_string()
    }

    /// Answers `POST /cluster`: removes or drains a member, gives it the leadership, or changes the placement.
    pub(crate) async fn change_members(&self, token: &[u8; 32], body: &[u8]) -> Result<Option<Value>, No> {
        let cluster = self.node.cluster().ok_or_else(|| invalid("this node runs alone"))?;
        if !synod_node::node::copy::allows(&self.node, token) {
            return Err(Problem::of(
                "denied",
                format!("only {} may change the members of a cluster", self.operator()),
            ));
        }
        if let Ok(order) = serde_json::from_slice(body) {
            return self.order(order).await;
        }
        let change = serde_json::from_slice(body).ok().filter(|change| !matches!(change, Change::Add { .. }));
        let change = change.ok_or_else(|| {
            invalid(r#"send {"remove": {"id": N}}, or the same with "transfer", "drain" or "undrain""#)
        })?;
        let id = change.member();
        let Some(known) = cluster.members().find(|member| member.id == id) else {
            return Err(Problem::of("not_found", format!("no member {id}; see `synod cluster status`")));
        };
        match change {
            Change::Transfer { .. } if known.member.is_keeper => {
                return Err(invalid(format!(
                    "member {id} is a keeper and cannot lead; choose one that votes"
                )));
            }
            Change::Remove { .. } if !cluster.others().is_empty() => {
                let sole = match self.placer() {
                    Some(placer) => placer.sole_copies(id).await,
                    None => parts::sole_copies(&self.node, id).await,
                };
                if sole > 0 {
                    let why = format!(
                        "member {id} has the only reachable copy of {sole} parts of artefacts; first run `synod cluster drain {id}`"
                    );
                    return Err(Problem::of("held", why));
                }
            }
            _ => {}
        }
        if !cluster.is_placed() {
            return cluster.change(&change).await.map_err(unavailable).map(|()| None);
        }
        // It has several steps, and has repeated those that failed.
        let cluster = cluster.clone();
        let changed =
            tokio::spawn(async move { cluster.change(&change).await }).await.map_err(unavailable)?;
        changed.map(|()| None).map_err(|why| Problem::of("conflict", why.to_string()))
    }

    /// Deletes a space, on all members if there are any.
    pub(crate) async fn remove_space(&self, space: &str) -> io::Result<()> {
        let (node, name) = (self.node.clone(), space.to_owned());
        match Upkeep::of(&node) {
            Some(upkeep) => upkeep.delete(space).await,
            None => blocking(move || node.remove_space(&name))
                .await
                .ok_or_else(|| io::Error::other("the node failed"))?,
        }
    }
}
