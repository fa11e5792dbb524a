//! Copies the placed spaces that their leaders offer to this member, a few at a time.
//!
//! ```text
//!   offered ─▶ the leader confirms that it leads ─▶ DATA/arrivals/N/copy ─▶ …/data ─▶ the node opens it
//! ```
//!
//! A copy that fails is overwritten, because redactions do not reach it. The next offer begins another.

use super::copying::Remote;
use crate::cluster::Cluster;
use crate::support::files::{create_private_dir, wipe_all};
use crate::support::mutex::locked;
use crate::support::random;
use crate::support::task::thread;
use serde::Serialize;
use std::collections::BTreeMap;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use synod_core::vote::hex;
use synod_raft::Member;

pub const FOLDER: &str = "arrivals";
/// How many spaces a member copies at the same time.
const PARALLEL: usize = 2;
/// The pause after a failure, and for how long that is reported.
const AGAIN: (Duration, Duration) = (Duration::from_secs(2), Duration::from_secs(10));

/// A space on its way to this member.
#[derive(Clone, Default, Serialize)]
pub struct Arrival {
    copied_bytes: u64,
    total_bytes: u64,
    /// Why the last attempt has failed.
    pub failure: Option<String>,
    #[serde(skip)]
    failed: Option<Instant>,
    /// The memory that its state needs.
    #[serde(skip)]
    weight: u64,
    /// The folder of the attempt, once the copy is whole.
    #[serde(skip)]
    pub ready: Option<PathBuf>,
}

/// The arrivals of a member, by space.
#[derive(Default)]
pub struct Arrivals {
    all: Mutex<BTreeMap<String, Arrival>>,
    /// Notified when a copy is whole.
    pub copied: tokio::sync::Notify,
}

impl Arrivals {
    pub fn now(&self) -> BTreeMap<String, Arrival> {
        let mut all = locked(&self.all);
        all.retain(|_, it| it.failed.is_none_or(|at| at.elapsed() < AGAIN.1));
        all.clone()
    }

    /// Ends an attempt whose folder is gone.
    pub fn end(&self, space: &str, result: io::Result<()>) {
        match result {
            Ok(()) => locked(&self.all).remove(space),
            Err(why) => {
                let (failure, failed) = (Some(why.to_string()), Some(Instant::now()));
                locked(&self.all).insert(space.to_owned(), Arrival { failure, failed, ..Arrival::default() })
            }
        };
    }

    /// Begins an attempt, if it is the turn of this space. Returns the weight of all that arrive.
    fn begin(&self, space: &str, weight: u64) -> Option<u64> {
        let mut all = locked(&self.all);
        let running: Vec<u64> = all.values().filter(|it| it.failed.is_none()).map(|it| it.weight).collect();
        let is_due = all.get(space).is_none_or(|it| it.failed.is_some_and(|at| at.elapsed() > AGAIN.0));
        (is_due && running.len() < PARALLEL).then(|| {
            all.insert(space.to_owned(), Arrival { weight, ..Arrival::default() });
            weight + running.iter().sum::<u64>()
        })
    }

    fn update(&self, space: &str, edit: impl FnOnce(&mut Arrival)) {
        locked(&self.all).get_mut(space).map(edit);
    }
}

impl Cluster {
    /// Copies a space in the background, unless others come first. Its state has this `weight`, and this node `room` for more.
    pub(crate) fn receive(self: &Arc<Self>, space: &str, leader: Member, weight: u64, room: u64) {
        let Some(needed) = self.arrivals.begin(space, weight) else { return };
        let (cluster, name) = (self.clone(), space.to_owned());
        let start = || {
            if needed > room {
                return Err(io::Error::other(
                    "too little memory; raise the container's limit or --memory, or add a machine",
                ));
            }
            let dir = self.data.join(FOLDER).join(hex(&random::bytes::<8>()?));
            let work = move || match cluster.copy_from(leader, &name, &dir) {
                Ok(()) => {
                    cluster.arrivals.update(&name, |it| it.ready = Some(dir));
                    cluster.arrivals.copied.notify_one();
                }
                failed => cluster.arrivals.end(&name, wipe_all(&dir).and(failed)),
            };
            thread("arrival", Box::new(work))
        };
        if let Err(why) = start() {
            self.arrivals.end(space, Err(why));
        }
    }

    fn copy_from(&self, member: Member, space: &str, dir: &Path) -> io::Result<()> {
        let (runtime, peers) = (self.runtime.handle().clone(), self.peers.clone());
        // This member may have held the space before. With an older copy, it could vote for a candidate that lacks entries.
        let bytes = runtime.block_on(self.request(&member, &format!("/peer/current/{space}"), Vec::new()))?;
        let (free, _) = crate::store::parts::disk(&self.data)?;
        if serde_json::from_slice::<u64>(&bytes)?.saturating_mul(2) > free {
            return Err(io::Error::other("too little room on the disk; free space there, or add a machine"));
        }
        create_private_dir(dir)?;
        let mut leader = Remote { runtime, peers, member, secret: None, only: Some(space.to_owned()) };
        let progress =
            |done, all| self.arrivals.update(space, |it| (it.copied_bytes, it.total_bytes) = (done, all));
        leader.copy(dir, progress)?.unpack(dir)
    }
}
