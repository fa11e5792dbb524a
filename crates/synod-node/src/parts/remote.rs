//! The store of any node: this one's directly, another one's through its port for members.

use super::placement::{Holder, Placement, SILENT};
use crate::handle::Handle;
use crate::space::shared::Shared;
use crate::support::task::blocking;
use bytes::Bytes;
use futures_util::future::join_all;
use std::collections::BTreeMap;
use std::io;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_core::ids::Index;
use synod_core::parts::PartId;

/// How long a member that is alive may take for one request.
const PATIENCE: Duration = Duration::from_secs(30);
/// How often a request looks whether its member has gone silent.
const LOOK: Duration = Duration::from_millis(500);
/// The most parts in one question.
const ASKED_MAX: usize = 4_096;
/// How a member reports a full disk. Only the text of an error crosses the network, so this text must not change.
const FULL: &str = "its disk is full";

/// What a node says about its copy of a part. The numbers are sent to other members.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Copy {
    /// It has none.
    None = 0,
    /// It has one, and will drop it when the holders have theirs.
    Surplus = 1,
    /// It has one, and is a holder.
    Kept = 2,
}

/// What the nodes say about some parts: by node, an answer for each part. Nodes that do not answer are left out.
pub(crate) struct Census(pub BTreeMap<u64, Vec<Copy>>);

impl Census {
    /// The nodes that have the `nth` part.
    pub fn copies(&self, nth: usize) -> Vec<u64> {
        self.0.iter().filter(|(_, copies)| copies[nth] != Copy::None).map(|(id, _)| *id).collect()
    }

    /// Whether there are holders of the `nth` part, and all of them keep it.
    pub fn is_kept(&self, nth: usize, holders: &[&Holder]) -> bool {
        let keeps = |holder: &&Holder| self.0.get(&holder.id).is_some_and(|copies| copies[nth] == Copy::Kept);
        !holders.is_empty() && holders.iter().all(keeps)
    }
}

impl Shared {
    /// Runs work on the files, on a thread that may block.
    pub(crate) async fn with_store<T: Send + 'static>(
        self: &Arc<Self>,
        work: impl FnOnce(&super::Store) -> io::Result<T> + Send + 'static,
    ) -> io::Result<T> {
        // The folder of a deleted space must not be created again.
        if self.news.published.borrow().stopped {
            return Err(io::ErrorKind::Interrupted.into());
        }
        let shared = self.clone();
        blocking(move || work(&shared.files.parts)).await.ok_or(io::ErrorKind::Other)?
    }

    /// Sends a request to another node, and gives up when that has gone silent.
    async fn post(&self, to: &Holder, path: String, body: Bytes) -> io::Result<Vec<u8>> {
        let cluster = self.cluster.as_ref().ok_or(io::ErrorKind::NotConnected)?;
        let silent = async {
            let begun = Instant::now();
            tokio::time::sleep(LOOK).await;
            while cluster.silence(to.id) < SILENT && begun.elapsed() < PATIENCE {
                tokio::time::sleep(LOOK).await;
            }
        };
        tokio::select! {
            answer = cluster.peers.post(&to.member, &path, body) => answer,
            () = silent => Err(io::ErrorKind::TimedOut.into()),
        }
    }

    /// Stores a part durably on a node.
    pub(super) async fn put_at(
        self: &Arc<Self>,
        node: &Holder,
        id: PartId,
        bytes: Bytes,
        after: Index,
    ) -> io::Result<()> {
        if node.is_here {
            return self.with_store(move |store| store.put(&id, &bytes, after)).await;
        }
        let path = format!("/peer/put/{}/{id}/{after}", self.name);
        self.post(node, path, bytes).await.map(drop).map_err(from_member)
    }

    /// Reads a part from a node, and checks it. Only a node that is no member needs a `token`.
    pub(super) async fn get_at(
        self: &Arc<Self>,
        node: &Holder,
        id: PartId,
        token: &str,
    ) -> io::Result<Option<Vec<u8>>> {
        if node.is_here {
            return self.with_store(move |store| store.get(&id)).await;
        }
        let bytes = self.post(node, format!("/peer/get/{}/{id}", self.name), token.to_owned().into()).await?;
        if bytes.is_empty() {
            return Ok(None);
        }
        let checked = blocking(move || id.matches(&bytes).then_some(bytes)).await.flatten();
        checked.map(Some).ok_or_else(|| io::ErrorKind::InvalidData.into())
    }

    async fn own_copies(self: &Arc<Self>, parts: Vec<PartId>) -> Vec<Copy> {
        let placement = Placement::of(self);
        let copies = self.with_store(move |store| {
            let copy = |part: &PartId| match store.has(part) {
                false => Copy::None,
                true if placement.is_here(part) => Copy::Kept,
                true => Copy::Surplus,
            };
            Ok(parts.iter().map(copy).collect())
        });
        copies.await.unwrap_or_default()
    }

    /// Asks all nodes about these parts.
    pub(crate) async fn census(self: &Arc<Self>, placement: &Placement, parts: &[PartId]) -> Census {
        let asked = placement.0.iter().map(async |node| {
            let mut copies = Vec::new();
            for some in parts.chunks(ASKED_MAX) {
                if node.is_here {
                    copies.extend(self.own_copies(some.to_vec()).await);
                    continue;
                }
                let names: String = some.iter().map(|part| format!("{part}\n")).collect();
                let said = self.post(node, format!("/peer/has/{}", self.name), names.into()).await.ok()?;
                let known = [Copy::None, Copy::Surplus, Copy::Kept];
                copies.extend(said.iter().filter_map(|byte| known.get(*byte as usize)));
            }
            (copies.len() == parts.len()).then_some((node.id, copies))
        });
        Census(join_all(asked).await.into_iter().flatten().collect())
    }
}

/// The other end of these requests.
impl Handle {
    /// Stores a part durably, for a request that will follow this index.
    pub async fn store_part(&self, id: PartId, bytes: Bytes, after: Index) -> io::Result<()> {
        self.shared.with_store(move |store| store.put(&id, &bytes, after)).await.map_err(for_member)
    }

    /// This node's copy of a part.
    pub async fn stored_part(&self, id: PartId) -> io::Result<Option<Vec<u8>>> {
        self.shared.with_store(move |store| store.get(&id)).await
    }

    /// Which of these parts this node has.
    pub async fn stored_parts(&self, parts: Vec<PartId>) -> Vec<Copy> {
        self.shared.own_copies(parts).await
    }
}

/// The error to send to another member, whether the store or the system found the disk full.
fn for_member(error: io::Error) -> io::Error {
    if error.kind() == io::ErrorKind::StorageFull { io::Error::other(FULL) } else { error }
}

/// Restores the kind of an error that [`for_member`] has made.
fn from_member(error: io::Error) -> io::Error {
    if error.to_string().contains(FULL) { io::ErrorKind::StorageFull.into() } else { error }
}

#[cfg(test)]
mod tests {
    use super::*;
    use rustix::io::Errno;

    #[test]
    fn a_full_disk_of_another_member_is_recognised() {
        let received = |errno: Errno| {
            let answer = format!("503 Service Unavailable: {}; retry", for_member(errno.into()));
            from_member(io::Error::other(answer)).kind()
        };
        assert_eq!(received(Errno::NOSPC), io::ErrorKind::StorageFull);
        assert_eq!(received(Errno::IO), io::ErrorKind::Other);
    }
}
