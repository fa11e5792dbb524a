//! The port for other members of the cluster. The messages of groups have connections of their own (`link`).
//!
//! ```text
//!   /peer/seed/{space}/{before}   GET, what a copy of a space needs to follow; members, or with an invitation
//!   /peer/log/{space}/{generation}/{first}/{last}   GET, entries that a member has missed; members only
//!   /peer/copy                    GET, like /copy; members, or with an invitation
//!   /peer/change/{space}          POST, changes the members of a group; members only
//!   /peer/reached/{space}         POST, how many entries are acknowledged; members only
//!   /peer/marks/{space}           POST, digests of the state at checkpoints; members only
//!   /peer/status/{space}          POST, how far each member is; members only
//!   /peer/led                     POST, the same for all groups that this node leads; members only
//!   /peer/groups                  POST, the same for all its groups; members only
//!   /peer/placement               POST, a call about placed spaces; members only
//!   /peer/current/{space}         POST, waits for all that is acknowledged, and answers with the size; members only
//!   /peer/backup                  POST, lists or reads files for the backup of another member; members only
//!   /peer/begun/{space}           POST, whether this node has or has had an entry of a space; members only
//!   /peer/keep                    POST, do not give leaderships away for a while; members only
//!   /peer/member/{certificate}    POST, the number of the member with this certificate; members only
//!   /peer/facts                   POST, exchanges the facts of the cluster; members only
//!   /peer/token, /peer/rotate     POST, replaces the owner's token, or this node's certificate; only this node
//!   /peer/undelivered/{number}    POST, the client did not get the reply to a request; members only
//!   /peer/alive                   POST, answers; members only
//!   /peer/usage                   POST, how many parts of artefacts this node stores; members only
//!   /peer/put/{space}/{part}/{n}  POST, stores a part for a request after index n; members only
//!   /peer/has/{space}             POST, which of these parts this node has; members only
//!   /peer/get/{space}/{part}      POST, a part; members, or with an admin's token as the body
//!   /peer/removed/{id}            POST, whether the member with this number was removed
//!   /peer/vacant                  POST, whether a node may join at an address; with an invitation
//!   /peer/join                    POST, adds a node that has such a copy
//! ```
//!
//! Members are known by their certificates. This port also answers the requests of the public API, which need a token as everywhere.

use super::admin;
use crate::http::Server;
use crate::http::wire::body::Body;
use crate::http::wire::from_wire::RequestOptions;
use crate::http::wire::problem::{No, Problem, invalid};
use http_body_util::BodyExt;
use hyper::Response;
use hyper::body::Incoming;
use hyper::header::AUTHORIZATION;
use hyper::http::request::Parts;
use synod_core::ids::Index;
use synod_core::parts::PartId;
use synod_node::cluster::{Change, Cluster, Invitation, Placer, Upkeep, check_vacant, parts};
use synod_node::node::Fault;
use synod_node::support::task::blocking;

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

/// An error that a retry may overcome.
pub(crate) fn unavailable(why: impl std::fmt::Display) -> No {
    Problem::of("unavailable", format!("{why}; retry with the same request key")).retry_after(200)
}

/// An error to which the asking member adds its own advice.
fn passed_on(why: std::io::Error) -> No {
    Problem::of("unavailable", why.to_string())
}

impl Server {
    /// Answers a request below `/peer/`.
    pub(crate) async fn peer(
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
        let upkeep = || Upkeep::of(&self.node).ok_or_else(|| unavailable("this node runs alone"));
        let named = |part: &str| PartId::parse(part).ok_or_else(|| invalid("no name of a part"));
        let bytes = match words[..] {
            ["change", space] => {
                members_only()?;
                cluster.change_one(space, &body(64 << 10).await?).await.map_err(passed_on)?;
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
                let mut status = admin::shown(cluster, &group(space)?.status());
                status["keeper"] = cluster.is_keeper().into();
                // A leader spreads its spaces over the members that say `false`, and an older one could not follow this one.
                if cluster.has_older_members() {
                    status["full"].take();
                }
                status.to_string().into()
            }
            ["begun", space] => {
                members_only()?;
                let has_entries = match cluster.group(space) {
                    Some(group) => group.status().entries > 0,
                    None => !matches!(handle(space), Err(Fault::NoSpace(_))),
                };
                has_entries.to_string().into()
            }
            ["groups"] => {
                members_only()?;
                serde_json::to_vec(&super::placed::groups(cluster)).map_err(unavailable)?
            }
            ["placement"] => {
                members_only()?;
                let placer = Placer::of(&self.node).ok_or_else(|| unavailable("this node runs alone"))?;
                placer.answer(&body(16 << 20).await?).await.map_err(passed_on)?
            }
            ["current", space] => {
                members_only()?;
                self.keep_up(cluster, space).await?;
                let list = self.list_own(Some(space.to_owned()), false, None).await?;
                list.files.iter().map(|file| file.bytes).sum::<u64>().to_string().into()
            }
            ["backup"] => {
                members_only()?;
                self.answer_backup(&body(16 << 20).await?).await.map_err(passed_on)?
            }
            ["led"] => {
                members_only()?;
                serde_json::to_vec(&admin::led(cluster)).map_err(unavailable)?
            }
            ["keep"] => members_only().map(|()| cluster.keep_leading()).map(|()| Vec::new())?,
            ["member", shown] => {
                members_only()?;
                let id = synod_core::vote::unhex(shown).and_then(|shown| cluster.member_with(&shown));
                serde_json::to_vec(&id).map_err(unavailable)?
            }
            ["facts"] => {
                members_only()?;
                let facts =
                    serde_json::from_slice(&body(16 << 20).await?).map_err(|_| invalid("no facts"))?;
                upkeep()?.learn(facts).await.map_err(unavailable)?.bytes()
            }
            [what @ ("token" | "rotate")] if certificate == Some(cluster.identity.member().certificate) => {
                let done = match (what, upkeep()?) {
                    ("token", upkeep) => {
                        async {
                            upkeep.replace_token().await?;
                            self.await_owner().await
                        }
                        .await
                    }
                    (_, upkeep) => upkeep.rotate().await,
                };
                done.map(|()| Vec::new()).map_err(|why| Problem::of("conflict", why.to_string()))?
            }
            ["removed", id] => {
                id.parse().is_ok_and(|id| cluster.facts().removed.contains(&id)).to_string().into()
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
                members_only().or_else(|no| {
                    synod_node::node::copy::allows(&self.node, &token).then_some(()).ok_or(no)
                })?;
                handle(space)?.stored_part(named(part)?).await.map_err(unavailable)?.unwrap_or_default()
            }
            ["copy"] => {
                if members_only().is_err() {
                    self.admit(parts).await?;
                }
                let options = RequestOptions::read(&parts.headers, parts.uri.query())?;
                return self.copy_of(&options, false).await;
            }
            ["log", space, generation, first, last] => {
                members_only()?;
                let [generation, first, last] =
                    [generation, first, last].map(|it| it.parse().map_err(|_| invalid("no number")));
                if generation? != cluster.facts().generation(space) {
                    return Err(invalid("the space was deleted since"));
                }
                let (handle, first, last) = (handle(space)?, first?, last?);
                let read = blocking(move || handle.entries_for_member(first, last)).await;
                read.ok_or_else(|| unavailable("the node is stopping"))?.map_err(unavailable)?
            }
            ["seed", space, before] => {
                if members_only().is_err() {
                    self.admit(parts).await?;
                }
                let group = group(space)?;
                let place = before.parse::<u64>().ok().and_then(|before| cluster.place(space, before));
                place
                    .and_then(|before| group.seed(before))
                    .ok_or_else(|| unavailable("the copy is too old"))?
            }
            [step @ ("vacant" | "join")] => {
                self.admit(parts).await?;
                let certificate = certificate.ok_or_else(|| invalid("send a certificate"))?;
                let Joins { id, address } = serde_json::from_slice(&body(64 << 10).await?)
                    .map_err(|error| invalid(error.to_string()))?;
                if cluster.facts().removed.contains(&id) {
                    let why = format!("member {id} was removed while it joined; run the command again");
                    return match step {
                        "vacant" => Ok(Response::new(Body::full(br#"{"removed":true}"#.to_vec()))),
                        _ => Err(Problem::of("conflict", why)),
                    };
                }
                let (mut members, wanted) = (cluster.directory(), address.clone());
                // An interrupted join is repeated.
                members.remove(&id);
                let vacant = blocking(move || check_vacant(&wanted, members)).await;
                vacant
                    .ok_or_else(|| unavailable("the node is stopping"))?
                    .map_err(|why| Problem::of("conflict", why.to_string()))?;
                if step == "join" {
                    cluster.change(&Change::Add { id, address, certificate }).await.map_err(unavailable)?;
                } else {
                    self.await_first_entry(cluster).await?;
                }
                b"{}".to_vec()
            }
            _ => return Err(Problem::of("not_found", "no such path for members")),
        };
        Ok(Response::new(Body::full(bytes)))
    }

    /// A new member learns the others from the entries in its copy. Without one, it would refuse them all.
    async fn await_first_entry(&self, cluster: &Cluster) -> Result<(), No> {
        let taken = |space: String| Some((cluster.group(&space)?.taken(), space));
        match cluster.status().into_keys().filter_map(taken).max() {
            Some((0, space)) => self.keep_up(cluster, &space).await?,
            Some((_, space)) => {
                let handle = self.node.handle(&space)?;
                blocking(move || handle.flush()).await;
            }
            None => {}
        }
        Ok(())
    }

    /// Checks the invitation.
    async fn admit(&self, parts: &Parts) -> Result<(), No> {
        let word = parts.headers.get(AUTHORIZATION).and_then(|word| word.to_str().ok());
        let (secret, data) = (
            word.and_then(|word| word.strip_prefix("Bearer ")).map(str::to_owned),
            self.node.data().to_owned(),
        );
        match blocking(move || secret.is_some_and(|secret| Invitation::accepts(&data, &secret))).await {
            Some(true) => Ok(()),
            _ => Err(Problem::of(
                "denied",
                "the invitation has expired; create another one with `synod cluster invite`",
            )),
        }
    }
}
