//! The port for other members of the cluster, and requests that belong to another member.
//!
//! ```text
//!   client ──▶ follower ── the same request ──▶ leader's port for members ──▶ answer
//!                 ├── no leader: waits for one
//!                 └── events, artefacts, past state: answered here, once this node has what the leader had acknowledged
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
use super::guard;
use super::pace::Pace;
use super::problem::{No, Problem};
use super::relay::{self, Passed};
use super::routes::Route;
use crate::cluster::{Change, Cluster, Identity, Invitation, Leader};
use crate::node::{Handle, dice, parts};
use crate::task::{blocking, spawn};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, CONNECTION, HOST, HeaderValue, TRANSFER_ENCODING};
use hyper::http::request::Parts;
use hyper::{Request, Response};
use serde_json::{Value, json};
use std::borrow::Cow;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_core::ids::Index;
use synod_core::parts::PartId;
use synod_raft::{Member, MemberStatus, Status};

/// How long a request waits for a leader.
const PATIENCE: Duration = Duration::from_secs(5);
/// How often it looks.
const LOOK: Duration = Duration::from_millis(10);
/// How often a forwarded request looks whether the leader was replaced.
const SLOW_LOOK: Duration = Duration::from_millis(100);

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
#[derive(serde::Serialize, serde::Deserialize)]
pub struct Joins {
    /// Its number.
    pub id: u64,
    /// Where other members reach it.
    pub address: String,
}

/// The space whose leader has to answer.
fn space<'r>(route: &'r Route<'_>) -> Option<&'r Cow<'r, str>> {
    match route {
        Route::Verb(space, _)
        | Route::First(space)
        | Route::Blob(space, _)
        | Route::Copies(space, _)
        | Route::Upload(space, _)
        | Route::Events(space)
        | Route::Subscribe(space, _) => Some(space),
        _ => None,
    }
}

/// A group as JSON.
fn shown(status: &Status) -> Value {
    let member = |one: &MemberStatus| json!({"id": one.id, "address": one.member.address, "votes": one.votes, "entries": one.entries, "heard_ms": one.heard_ms, "keeper": one.member.is_keeper, "draining": one.member.is_draining});
    let members: Vec<Value> = status.members.iter().map(member).collect();
    json!({"leader": status.leader, "term": status.term, "entries": status.entries, "full": status.is_full, "members": members})
}

/// Resolves when this member no longer leads the space.
pub(super) async fn replaced(cluster: &Cluster, space: &str, member: &Member) {
    // Without the space, this node does not know its leader.
    while cluster.group(space).is_none()
        || matches!(cluster.leader(space), Leader::There(leader) if leader == *member)
    {
        tokio::time::sleep(SLOW_LOOK).await;
    }
}

/// Resolves when the space has had no leader for a while.
async fn abandoned(cluster: &Cluster, space: &str) {
    let mut known = Instant::now();
    while known.elapsed() < PATIENCE {
        if !matches!(cluster.leader(space), Leader::Unknown) {
            known = Instant::now();
        }
        tokio::time::sleep(SLOW_LOOK).await;
    }
}

/// Whether any member can answer from its own files.
fn is_local(route: &Route<'_>, parts: &Parts) -> bool {
    match route {
        Route::Events(_) | Route::Subscribe(..) | Route::Copies(..) => true,
        Route::Blob(..) => parts.method != hyper::Method::PUT,
        Route::Verb(_, spec) if spec.is_query() => {
            parts.uri.query().is_some_and(|query| query.split('&').any(|word| word.starts_with("at=")))
        }
        _ => false,
    }
}

fn unavailable(why: impl std::fmt::Display) -> No {
    Problem::of("unavailable", format!("{why}; retry with the same request key")).retry_after(200)
}

impl Server {
    /// The member that has to answer; `None` if this node does.
    pub(super) async fn elsewhere<'r>(
        &self,
        route: &'r Route<'_>,
        parts: &Parts,
        via: Via,
    ) -> Result<Option<(&'r str, Member)>, No> {
        let (Some(cluster), Some(space)) = (self.node.cluster(), space(route)) else { return Ok(None) };
        let is_stale = matches!(route, Route::Verb(_, spec) if spec.is_query())
            && parts.uri.query().is_some_and(|query| query.split('&').any(|word| word == "stale=ok"));
        // A forwarded request is not forwarded again.
        if is_stale || via != Via::Public {
            return Ok(None);
        }
        if cluster.group(space).is_none() {
            self.check_token(&guard::token(&parts.headers)?)?;
            let leader = self.find(cluster, space).await;
            if leader.is_some() || !self.open_missed(cluster, space).await? {
                return Ok(leader.map(|leader| (&**space, leader)));
            }
        }
        if is_local(route, parts) {
            return self.keep_up(cluster, space).await.map(|()| None);
        }
        let since = Instant::now();
        loop {
            match cluster.leader(space) {
                Leader::Here => return Ok(None),
                Leader::There(member) => return Ok(Some((space, member))),
                Leader::Unknown if since.elapsed() > PATIENCE => {
                    return Err(unavailable(cluster.leaderless(space)));
                }
                Leader::Unknown => tokio::time::sleep(LOOK).await,
            }
        }
    }

    /// The leader of a space that this node does not have yet. `None` if no other member answers that it has the space.
    ///
    /// A keeper cannot create the space, so it names a voter that can.
    async fn find(&self, cluster: &Cluster, space: &str) -> Option<Member> {
        let others = cluster.others();
        let asked = others.values().map(|other| cluster.about(&other.member, space));
        let said = futures_util::future::join_all(asked).await;
        let leader = said.into_iter().find_map(|status| others.get(&status["leader"].as_u64()?));
        let voters = others.values().filter(|other| other.votes && cluster.is_keeper());
        leader.or_else(|| voters.min_by_key(|voter| cluster.silence(voter.id))).map(|one| one.member.clone())
    }

    /// Opens a space that only absent members have. With Raft, such a space has no majority.
    async fn open_missed(&self, cluster: &Cluster, space: &str) -> Result<bool, No> {
        let Some(orderer) = cluster.orderer.clone() else { return Ok(false) };
        let (node, name) = (self.node.clone(), space.to_owned());
        let opened = blocking(move || match orderer.spaces()?.contains(&name) {
            true => node.create(&name).map(|_| true).map_err(|error| std::io::Error::other(error.brief())),
            false => Ok(false),
        });
        opened.await.ok_or_else(|| unavailable("the node is stopping"))?.map_err(unavailable)
    }

    /// Waits until this node has folded everything that was acknowledged before.
    async fn keep_up(&self, cluster: &Cluster, space: &str) -> Result<(), No> {
        let (since, mut reached) = (Instant::now(), None);
        while since.elapsed() < PATIENCE {
            let Some(group) = cluster.group(space) else { break };
            if reached.is_none() {
                reached = cluster.acknowledged(space).await;
            }
            if reached.is_some_and(|reached| group.taken() >= reached) {
                let handle = self.node.handle(space).map_err(|fault| super::to_wire::fault(&fault))?;
                // The newest entries are taken, and folded when the loop answers.
                blocking(move || handle.flush()).await;
                return Ok(());
            }
            tokio::time::sleep(LOOK).await;
        }
        Err(unavailable("this node could not reach the leader of the space"))
    }

    /// Runs a stream that this node answers from its own state. It ends when there was no leader for a while, because the caller's rights may have been revoked.
    pub(super) fn stream(&self, space: &str, run: impl Future<Output = ()> + Send + 'static) {
        let (cluster, space) = (self.node.cluster().cloned(), space.to_owned());
        spawn(async move {
            let Some(cluster) = cluster else { return run.await };
            tokio::select! {
                () = run => {}
                () = abandoned(&cluster, &space) => {}
            }
        });
    }

    /// Waits until a new space has its first entry, because its rights are unknown before. In a cluster that takes an election.
    pub(super) async fn begun(&self, handle: &Handle) -> Result<(), No> {
        let mut since = None;
        while handle.index().0 == 0 && self.node.cluster().is_some() {
            if since.get_or_insert_with(Instant::now).elapsed() > PATIENCE {
                return Err(unavailable("the new space has no leader yet"));
            }
            tokio::time::sleep(LOOK).await;
        }
        Ok(())
    }

    /// Sends the request to another member and returns its answer.
    pub(super) async fn forward(
        &self,
        (space, member): (&str, &Member),
        parts: &Parts,
        incoming: Incoming,
        pace: &Arc<Pace>,
    ) -> Result<Response<Body>, No> {
        let cluster = self.node.cluster().ok_or_else(|| unavailable("this node runs alone"))?;
        let mut request = Request::new(incoming.boxed());
        *request.method_mut() = parts.method.clone();
        *request.uri_mut() = parts.uri.clone();
        *request.headers_mut() = parts.headers.clone();
        request.headers_mut().insert(HOST, HeaderValue::from_static("synod"));
        request.headers_mut().remove(CONNECTION);
        let number = dice() << 32 | dice();
        request.headers_mut().insert(relay::NUMBER, number.into());
        let (leader, is_sent) = (member.clone(), false);
        let mut passed = Passed { number, leader, cluster: cluster.clone(), is_sent };
        let answer = tokio::select! {
            answer = cluster.peers.send(member, request) => answer,
            // A stopped machine may keep the connection open forever.
            () = replaced(cluster, space, member) => Err(std::io::ErrorKind::TimedOut.into()),
        };
        let answer = answer.map_err(|_| unavailable("the leader of the space does not answer"))?;
        let (answer, lease) = answer;
        let (mut head, body) = answer.into_parts();
        head.headers.remove(CONNECTION);
        head.headers.remove(TRANSFER_ENCODING);
        passed.is_sent = head.headers.remove(relay::NUMBER).is_none();
        // If the leader stops in the middle, the connection to the client has to break, too.
        Ok(Response::from_parts(head, Body::Forwarded(Box::new((body, lease, Some(passed))), pace.clone())))
    }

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
            body.map(|body| body.to_bytes())
                .map_err(|_| Problem::of("invalid", "the body broke off or is too large"))
        };
        let members_only = || match certificate.is_some_and(|shown| cluster.knows(&shown)) {
            true => Ok(()),
            false => Err(Problem::of("denied", "only members of the cluster may do this")),
        };
        let handle = |space| self.node.handle(space).map_err(|fault| super::to_wire::fault(&fault));
        let named =
            |part: &str| PartId::parse(part).ok_or_else(|| Problem::of("invalid", "no name of a part"));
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
                let group = cluster.group(space).ok_or_else(|| unavailable("no such group"))?;
                group.reached().await.map_err(unavailable)?.to_le_bytes().into()
            }
            ["marks", space] => {
                members_only()?;
                serde_json::to_vec(&handle(space)?.marks()).map_err(unavailable)?
            }
            ["status", space] => {
                members_only()?;
                let group = cluster.group(space).ok_or_else(|| unavailable("no such group"))?;
                let mut status = shown(&group.status());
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
                let after = Index(after.parse().map_err(|_| Problem::of("invalid", "no index"))?);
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
                let group = cluster.group(space).ok_or_else(|| unavailable("no such group"))?;
                let place = before.parse::<u64>().ok().and_then(|before| cluster.place(space, before));
                place
                    .and_then(|before| group.seed(before))
                    .ok_or_else(|| unavailable("the copy is too old"))?
            }
            ["join"] => {
                self.admit(parts)?;
                let certificate = certificate.ok_or_else(|| Problem::of("invalid", "send a certificate"))?;
                let joins: Joins = serde_json::from_slice(&body(64 << 10).await?)
                    .map_err(|error| Problem::of("invalid", error.to_string()))?;
                let Joins { id, address } = joins;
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
        let cluster = self.node.cluster().ok_or_else(|| Problem::of("invalid", "this node runs alone"))?;
        if !crate::node::copy::allows(&self.node, token) {
            return Err(Problem::of(
                "denied",
                "only an admin of all spaces may change the members of a cluster",
            ));
        }
        let change = serde_json::from_slice(body).ok().filter(|change| !matches!(change, Change::Add { .. }));
        let change = change.ok_or_else(|| {
            Problem::of(
                "invalid",
                r#"send {"remove": {"id": N}}, or the same with "transfer", "drain" or "undrain""#,
            )
        })?;
        let id = change.member();
        let Some(known) = cluster.members().find(|member| member.id == id) else {
            return Err(Problem::of("not_found", format!("no member {id}; see `synod cluster status`")));
        };
        match change {
            Change::Transfer { .. } if known.member.is_keeper => {
                return Err(Problem::of(
                    "invalid",
                    format!("member {id} is a keeper and cannot lead; choose one that votes"),
                ));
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
