//! One backup of a cluster with placement: this member lists and reads the files of the others.
//!
//! The identity of such a file begins with `MEMBER@`. A part of an artefact has no such mark, because any holder can read it.

use super::peer::unavailable;
use super::placed::survey;
use crate::http::Server;
use crate::http::wire::problem::{No, Problem};
use futures_util::future::join_all;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;
use synod_node::cluster::{Cluster, named};
use synod_node::node::copy::{self, List};
use synod_node::support::task::blocking;

const PATH: &str = "/peer/backup";
const NO_HOLDER: &str = "no member that answers has it; see `synod cluster status`";

/// What a member asks of a holder.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Ask {
    List {
        spaces: Vec<String>,
        hold_ms: Option<u64>,
    },
    /// Answered with no bytes if the file was replaced.
    Read {
        path: String,
        file: String,
        from: u64,
        max: u64,
    },
}

fn merge(all: &mut List, more: List) {
    all.spaces.extend(more.spaces);
    all.files.extend(more.files);
    all.lost.extend(more.lost);
    all.failed.extend(more.failed);
    all.unconfirmed.extend(more.unconfirmed);
    (all.redacting, all.redacted) = (all.redacting + more.redacting, all.redacted + more.redacted);
}

/// The member from which to copy a space. It changes seldom, because the next backup then copies the whole space again.
fn source(cluster: &Cluster, space: &str) -> Option<u64> {
    cluster.holds(space).then_some(cluster.identity.id).or_else(|| cluster.contacts.claimant(space))
}

/// The same for several spaces, also for those without a leader. The second list has those that no answering member has.
async fn sources(cluster: &Cluster, spaces: Vec<String>) -> (BTreeMap<u64, Vec<String>>, Vec<String>) {
    let (mut sources, mut surveyed, mut missing) = (BTreeMap::<_, Vec<_>>::new(), None, Vec::new());
    for space in spaces {
        let known = source(cluster, &space);
        if known.is_none() && surveyed.is_none() {
            surveyed = Some(survey(cluster).await);
        }
        match known.or_else(|| surveyed.as_ref()?.get(&space)?["told_by"].as_u64()) {
            Some(id) => sources.entry(id).or_default().push(space),
            None => missing.push(space),
        }
    }
    (sources, missing)
}

impl Server {
    /// Adds the files of all spaces, or `only` one, to a list of this node's own.
    pub(crate) async fn list_placed(
        &self,
        mut list: List,
        only: Option<String>,
        hold_ms: Option<u64>,
    ) -> Result<List, No> {
        let Some(cluster) = self.node.cluster() else { return Ok(list) };
        // Without a majority of the cluster, a new space may be missing.
        let is_current = self.space_names("", true).await.is_ok();
        let mut spaces = self.node.all_spaces();
        spaces.retain(|space| only.as_ref().is_none_or(|only| only == space));
        list.files.retain(|_| only.is_none());
        let (sources, missing) = sources(cluster, spaces.clone()).await;
        if let Some(space) = missing.first().filter(|_| only.is_some()) {
            return Err(Problem::of("unavailable", format!("cannot list space `{space}`: {NO_HOLDER}")));
        }
        list.failed.extend(missing.into_iter().map(|space| copy::Left { space, why: NO_HOLDER.to_owned() }));
        let ask = async |(id, spaces): (u64, Vec<String>)| {
            let what = format!("member {id} did not list the files of {}", named(&spaces));
            let answer = self.ask_holder(cluster, id, &Ask::List { spaces, hold_ms }).await;
            (id, answer.map_err(|why| format!("{what}: {why}")))
        };
        for (id, answer) in join_all(sources.into_iter().map(ask).collect::<Vec<_>>()).await {
            let mut more: List =
                serde_json::from_slice(&answer.map_err(unavailable)?).map_err(unavailable)?;
            for file in more.files.iter_mut().filter(|it| copy::as_part(&it.path, &it.file).is_none()) {
                file.file = format!("{id}@{}", file.file);
            }
            list.life += &more.life;
            merge(&mut list, more);
        }
        list.life = blake3::hash(list.life.as_bytes()).to_hex()[..16].to_owned();
        list.spaces.sort_by(|one, other| one.space.cmp(&other.space));
        Ok(List { unconfirmed: if is_current { list.unconfirmed } else { spaces }, ..list })
    }

    /// Reads a listed file on whichever member it is; `None` if it was replaced.
    pub(crate) async fn read_listed(
        &self,
        path: String,
        file: String,
        from: u64,
        max: u64,
    ) -> io::Result<Option<Vec<u8>>> {
        let Some(cluster) = self.node.cluster().filter(|it| it.is_placed()) else {
            return copy::read(self.node.clone(), path, file, from, max).await;
        };
        let (holder, file) = match (file.split_once('@'), copy::as_part(&path, &file)) {
            (Some((id, file)), _) => (id.parse().ok(), file.to_owned()),
            (_, Some((space, _))) => {
                // The next list leaves a space that has no holder.
                let Some(holder) = sources(cluster, vec![space.to_owned()]).await.0.into_keys().next() else {
                    return Ok(None);
                };
                (Some(holder), file)
            }
            _ => (None, file),
        };
        let holder = holder.unwrap_or(cluster.identity.id);
        match self.ask_holder(cluster, holder, &Ask::Read { path, file, from, max }).await {
            Ok(bytes) => Ok(Some(bytes).filter(|bytes| !bytes.is_empty())),
            Err(error) if holder == cluster.identity.id => Err(error),
            // The next list names another holder.
            Err(_) if !cluster.contacts.of(holder).answers => Ok(None),
            Err(error) => Err(io::Error::new(io::ErrorKind::HostUnreachable, error)),
        }
    }

    async fn ask_holder(&self, cluster: &Cluster, id: u64, ask: &Ask) -> io::Result<Vec<u8>> {
        let ask = serde_json::to_vec(ask)?;
        match id == cluster.identity.id {
            true => self.answer_backup(&ask).await,
            false => {
                cluster.request(cluster.others().get(&id).ok_or(io::ErrorKind::NotFound)?, PATH, ask).await
            }
        }
    }

    /// The holder's end.
    pub(super) async fn answer_backup(&self, ask: &[u8]) -> io::Result<Vec<u8>> {
        let node = self.node.clone();
        let (spaces, hold_ms) = match serde_json::from_slice(ask)? {
            Ask::List { spaces, hold_ms } => (spaces, hold_ms),
            Ask::Read { path, file, from, max } => {
                return Ok(copy::read(node, path, file, from, max).await?.unwrap_or_default());
            }
        };
        hold_ms.map(Duration::from_millis).into_iter().for_each(copy::hold_redactions);
        let mut all = List { unconfirmed: self.unconfirmed(spaces.clone()).await, ..List::default() };
        let list = move || {
            for space in spaces {
                let one = copy::list(&node, Some(&space), true, None).map_err(io::Error::other)?;
                all.life.clone_from(&one.life);
                merge(&mut all, one);
            }
            Ok(serde_json::to_vec(&all)?)
        };
        blocking(list).await.ok_or(io::ErrorKind::Other)?
    }
}
