//! The port for other members of the cluster, and `/cluster`, with which operators list and change the members.
//!
//! ```text
//!   /peer/raft/{space}            POST, a message to the group of a space; members only
//!   /peer/seed/{space}/{before}   GET, what a copy of a space needs to follow; members, or with an invitation
//!   /peer/copy                    GET, like /copy; members, or with an invitation
//!   /peer/change/{space}          POST, changes the members of a group; members only
//!   /peer/reached/{space}         POST, how many entries are acknowledged; members only
//!   /peer/marks/{space}           POST, digests of the state at checkpoints; members only
//!   /peer/status/{space}          POST, how far each member is; members only
//!   /peer/undelivered/{number}    POST, the client did not get the reply to a request; members only
//!   /peer/alive                   POST, answers; members only
//!   /peer/usage                   POST, how many parts of artefacts this node stores; members only
//!   /peer/put/{space}/{part}/{n}  POST, stores a part for a request after index n; members only
//!   /peer/has/{space}             POST, which of these parts this node has; members only
//!   /peer/get/{space}/{part}      POST, a part; members, or with an admin's token as the body
//!   /peer/join                    POST, adds a node that has such a copy
//! ```
//!
//! Members are known by their certificates. This port also answers the requests of the public API, which need a token as everywhere.

use super::Server;
use super::body::Body;
use super::from_wire::RequestOptions;
use super::problem::{No, Problem, invalid};
use crate::cluster::{Change, Cluster, Identity, Invitation, Leader};
use crate::node::parts;
use crate::task::blocking;
use http_body_util::BodyExt;
use hyper::Response;
use hyper::body::Incoming;
use hyper::header::AUTHORIZATION;
use hyper::http::request::Parts;
use serde_json::{Value, json};
use std::sync::Arc;
use synod_core::ids::Index;
use synod_core::parts::PartId;
use synod_raft::{MemberStatus, Status};

/// No part is longer than an entry.
const PART_MAX: usize = 64 << 20;

/// The port through which a request came.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Via {
    Public,
    /// The port for members, with the hash of the client's certificate.
    Members(Option<[u8; 32]>),
}

/// What a node says about itself when it joins.
#[derive(serde::Deserialize)]
struct Joins {
    /// Its number.
    id: u64,
    /// Where other members reach it.
    address: String,
}

/// A group as JSON.
fn shown(status: &Status) -> Value {
    let member = |one: &MemberStatus| json!({"id": one.id, "address": one.member.address, "votes": one.votes, "entries": one.entries, "heard_ms": one.heard_ms, "keeper": one.member.is_keeper, "draining": one.member.is_draining});
    let members: Vec<Value> = status.members.iter().map(member).collect();
    json!({"leader": status.leader, "term": status.term, "entries": status.entries, "full": status.is_full, "members": members})
}

/// An error that a retry may overcome.
pub(super) fn unavailable(why: impl std::fmt::Display) -> No {
    Problem::of("unavailable", format!("{why}; retry with the same request key")).retry_after(200)
}

impl Server {
    /// Answers a request below `/peer/`.
    pub(super) async fn peer(
        &self,
        certificate: Option<[u8; 32]>,
        parts: &Parts,
        incoming: Incoming,
    ) -> Result<Response<Body>, No> {
        let cluster = self.node.cluster().ok_or_else(|| unavailable("this node runs alone"))?;
        let words: Vec<&str> = parts.uri.path().split('/').skip(2).collect();
        let body = async |limit| {
            let body = http_body_util::Limited::new(incoming, limit).collect().await;
            body.map(|body| body.to_bytes()).map_err(|_| invalid("the body broke off or is too large"))
        };
        let members_only = || match certificate.is_some_and(|shown| cluster.knows(&shown)) {
            true => Ok(()),
            false => Err(Problem::of("denied", "only members of the cluster may do this")),
        };
        let handle = |space| self.node.handle(space);
        let group = |space| cluster.group(space).ok_or_else(|| unavailable("no such group"));
        let named = |part: &str| PartId::parse(part).ok_or_else(|| invalid("no name of a part"));
        let bytes = match words[..] {
            ["raft", space] => {
                members_only()?;
                let message = body(64 << 20).await?;
                self.message(cluster, space, &message).await?
            }
            ["change", space] => {
                members_only()?;
                cluster.change_one(space, &body(64 << 10).await?).await.map_err(unavailable)?;
                Vec::new()
            }
            ["undelivered", number] => {
                members_only()?;
                self.relayed.undelivered(number);
                Vec::new()
            }
            ["reached", space] => {
                members_only()?;
                group(space)?.reached().await.map_err(unavailable)?.to_le_bytes().into()
            }
            ["marks", space] => {
                members_only()?;
                serde_json::to_vec(&handle(space)?.marks()).map_err(unavailable)?
            }
            ["status", space] => {
                members_only()?;
                let mut status = shown(&group(space)?.status());
                status["keeper"] = cluster.is_keeper().into();
                status.to_string().into()
            }
            ["alive"] => members_only().map(|()| Vec::new())?,
            ["usage"] => {
                members_only()?;
                serde_json::to_vec(&parts::report(&self.node)).map_err(unavailable)?
            }
            ["put", space, part, after] => {
                members_only()?;
                let after = Index(after.parse().map_err(|_| invalid("no index"))?);
                handle(space)?
                    .store_part(named(part)?, body(PART_MAX).await?, after)
                    .await
                    .map_err(unavailable)?;
                Vec::new()
            }
            ["has", space] => {
                members_only()?;
                let names = body(1 << 20).await?;
                let asked = String::from_utf8_lossy(&names).lines().map(named).collect::<Result<_, _>>()?;
                handle(space)?.stored_parts(asked).await.into_iter().map(|copy| copy as u8).collect()
            }
            ["get", space, part] => {
                // A machine that leaves is no member any more.
                let token = *blake3::hash(&body(1 << 10).await?).as_bytes();
                members_only()
                    .or_else(|no| crate::node::copy::allows(&self.node, &token).then_some(()).ok_or(no))?;
                handle(space)?.stored_part(named(part)?).await.map_err(unavailable)?.unwrap_or_default()
            }
            ["copy"] => {
                members_only().or_else(|_| self.admit(parts))?;
                let options = RequestOptions::read(&parts.headers, parts.uri.query())?;
                return self.copy_of(&options, false).await;
            }
            ["seed", space, before] => {
                members_only().or_else(|_| self.admit(parts))?;
                let group = group(space)?;
                let place = before.parse::<u64>().ok().and_then(|before| cluster.place(space, before));
                place
                    .and_then(|before| group.seed(before))
                    .ok_or_else(|| unavailable("the copy is too old"))?
            }
            ["join"] => {
                self.admit(parts)?;
                let certificate = certificate.ok_or_else(|| invalid("send a certificate"))?;
                let Joins { id, address } = serde_json::from_slice(&body(64 << 10).await?)
                    .map_err(|error| invalid(error.to_string()))?;
                cluster.change(&Change::Add { id, address, certificate }).await.map_err(unavailable)?;
                b"{}".to_vec()
            }
            _ => return Err(Problem::of("not_found", "no such path for members")),
        };
        Ok(Response::new(Body::full(bytes)))
    }

    /// The members of each space's group, as JSON; `null` if the node runs alone. Leaders know how far each member is, so they are asked.
    pub(super) async fn members(&self) -> String {
        let Some(cluster) = self.node.cluster() else { return "null".to_owned() };
        let mut spaces = serde_json::Map::new();
        for (name, status) in cluster.status() {
            let asked = match cluster.leader(&name) {
                Leader::There(leader) => cluster.about(&leader, &name).await,
                _ => Value::Null,
            };
            let mut group = if asked.is_null() { shown(&status) } else { asked };
            if group["leader"].is_null() {
                group["why"] = cluster.group(&name).map(|group| group.obstacle()).into();
            }
            spaces.insert(name, group);
        }
        let artefacts = parts::reports(&self.node, cluster).await;
        let Identity { id, address, log, .. } = &cluster.identity;
        let order = if log.is_some() { "nats" } else { "raft" };
        json!({"id": id, "address": address, "order": order, "spaces": spaces, "artefacts": artefacts})
            .to_string()
    }

    /// Answers `POST /cluster`: removes or drains a member, or gives it the leadership.
    pub(super) async fn change_members(&self, token: &[u8; 32], body: &[u8]) -> Result<(), No> {
        let cluster = self.node.cluster().ok_or_else(|| invalid("this node runs alone"))?;
        if !crate::node::copy::allows(&self.node, token) {
            return Err(Problem::of(
                "denied",
                "only an admin of all spaces may change the members of a cluster",
            ));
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
                let sole = parts::sole_copies(&self.node, id).await;
                if sole > 0 {
                    let why = format!(
                        "member {id} has the only reachable copy of {sole} parts of artefacts; first run `synod cluster drain {id}`"
                    );
                    return Err(Problem::of("held", why));
                }
            }
            _ => {}
        }
        cluster.change(&change).await.map_err(unavailable)
    }

    /// Checks the invitation.
    fn admit(&self, parts: &Parts) -> Result<(), No> {
        let word = parts.headers.get(AUTHORIZATION).and_then(|word| word.to_str().ok());
        match word.and_then(|word| word.strip_prefix("Bearer ")) {
            Some(secret) if Invitation::accepts(self.node.data(), secret) => Ok(()),
            _ => Err(Problem::of(
                "denied",
                "the invitation has expired; create another one with `synod cluster invite`",
            )),
        }
    }

    /// Handles a message to a group. The first one for an unknown space creates it.
    async fn message(&self, cluster: &Arc<Cluster>, space: &str, message: &[u8]) -> Result<Vec<u8>, No> {
        if cluster.group(space).is_none() {
            let (node, name) = (self.node.clone(), space.to_owned());
            let made = blocking(move || node.open_space(&name, false)).await;
            made.and_then(Result::ok).ok_or_else(|| unavailable("could not create the space"))?;
        }
        let group = cluster.group(space).ok_or_else(|| unavailable("the node is stopping"))?;
        group.handle(message).await.map_err(unavailable)
    }
}
