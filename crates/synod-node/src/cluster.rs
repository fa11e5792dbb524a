//! A cluster: several nodes with the same spaces. Each space has a Raft group of its own, unless an [`Orderer`] decides.
//!
//! ```text
//!   DATA/cluster.json         who this node is: number, address, certificate, key
//!   SPACE/cluster             where the log was when the group began
//!   SPACE/journal/            entries that are not decided yet, see `synod-raft`
//!   DATA/joining/             a join in progress
//!   DATA/renewals/            copies of spaces that are too far behind
//!
//!   space's loop ── Quorum ──▶ group ── peers ──▶ groups of the other members
//! ```
//!
//! Members know each other by their certificates; the members of a group are part of its replicated order.
//! A node without `cluster.json` runs alone, whatever its spaces contain.

mod copying;
mod identity;
mod invitation;
mod join;
mod liveness;
mod members;
mod orderer;
mod peers;
mod raft;
mod renewal;

pub use identity::Identity;
pub use invitation::Invitation;
pub use join::{is_joining, join};
pub(crate) use members::Change;
pub use orderer::{Orderer, Start, enter};
pub(crate) use peers::{Lease, Peers};

use crate::files::{found, write_durably};
use crate::mutex::locked;
use crate::node::clock::SharedClock;
use crate::node::logs::Logs;
use crate::node::{Config, Seal, StartError, chance};
use crate::task::{Threads, Work, thread};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::future::Future;
use std::io;
use std::path::Path;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use synod_log::Log;
use synod_raft::{Group, Member, MemberStatus, Options, Status, Timing, Wake};
use tokio::sync::watch;

/// The file in a joining node's space with the place of its copy in Raft's order.
const SEED: &str = "journal.seed";
/// How long another member may take to answer a question.
const ASKED: Duration = Duration::from_secs(1);

/// By space: the group, and where the log was when it began.
type Groups = BTreeMap<String, (Arc<dyn Group>, u64)>;

/// This node as a member of its cluster.
pub(crate) struct Cluster {
    pub identity: Identity,
    pub peers: Arc<Peers>,
    /// Decides the order instead of Raft.
    pub orderer: Option<Arc<dyn Orderer>>,
    groups: Mutex<Groups>,
    /// A space was copied again: the copy is used after a restart.
    pub renewed: watch::Sender<bool>,
    /// Why the last attempt to copy a space failed.
    uncopied: Mutex<Option<String>>,
    /// Members that a group lacks, although others have them, and since when.
    missing: Mutex<BTreeMap<(String, u64), Instant>>,
    /// When each other member last answered, or was first asked.
    heard: Mutex<BTreeMap<u64, Instant>>,
    /// A member that is silent for this long is replaced as a holder of artefacts.
    pub repair_after: Duration,
    runtime: Threads,
}

/// Where the leader of a space is.
pub(crate) enum Leader {
    Here,
    There(Member),
    Unknown,
}

/// The file `SPACE/cluster`.
#[derive(Serialize, Deserialize)]
struct Begun {
    /// The last position of the log before the group began.
    base: u64,
    /// Whether this node began the group; others wait for its messages.
    founder: bool,
}

/// How a space's group comes to be, if it does not exist yet.
pub(crate) struct Opening<'a> {
    pub name: &'a str,
    pub dir: &'a Path,
    pub logs: &'a dyn Logs,
    /// Whether this node begins the group.
    pub founder: bool,
    pub clock: Arc<SharedClock>,
    pub wake: Wake,
    pub on_fatal: Arc<dyn Fn(&str) + Send + Sync>,
}

impl Cluster {
    /// The cluster of this data directory; `None` if the node runs alone.
    pub fn open(config: &Config) -> Result<Option<Arc<Cluster>>, StartError> {
        let (data, logs) = (&*config.data, &*config.logs);
        let failed = |error| StartError::io("read", data.join(identity::FILE))(error);
        let Some(mut identity) = Identity::read(data).map_err(failed)? else { return Ok(None) };
        identity.keeper |= config.keeper;
        if is_joining(data) {
            let what = "joining the cluster was interrupted; run the same `synod cluster join` again";
            return Err(failed(io::Error::other(what)));
        }
        if identity.log.is_some() != config.orderer.is_some() {
            let what = "NATS decides the order of this node's cluster; start it with a build that has the feature `nats`";
            return Err(failed(io::Error::other(what)));
        }
        renewal::adopt(data, config.orderer.is_none().then_some(logs))
            .map_err(StartError::io("replace a space in", data))?;
        let peers = Arc::new(Peers::new(&identity).map_err(failed)?);
        let mut runtime = tokio::runtime::Builder::new_multi_thread();
        let runtime = runtime.worker_threads(2).thread_name("raft").enable_all().build();
        let runtime = runtime.map_err(StartError::io("start", "the threads of the cluster"))?.into();
        let renewed = watch::Sender::new(false);
        let cluster = Arc::new(Cluster {
            identity,
            peers,
            orderer: config.orderer.clone(),
            groups: Mutex::default(),
            renewed,
            uncopied: Mutex::default(),
            missing: Mutex::default(),
            heard: Mutex::default(),
            repair_after: config.repair_after,
            runtime,
        });
        let (weak, data) = (Arc::downgrade(&cluster), data.to_owned());
        let watch = move || renewal::watch(&weak, &data);
        thread("renewal", Box::new(watch)).map_err(failed)?;
        cluster.spawn(members::maintain(Arc::downgrade(&cluster)));
        cluster.spawn(liveness::watch(Arc::downgrade(&cluster)));
        Ok(Some(cluster))
    }

    /// Runs a task on the threads of the cluster.
    pub fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(Box::pin(work) as Work);
    }

    /// Runs a future on the threads of the cluster and waits for it.
    pub fn wait<T: Send + 'static>(&self, work: impl Future<Output = T> + Send + 'static) -> io::Result<T> {
        let (done, result) = std::sync::mpsc::channel();
        self.spawn(async move { drop(done.send(work.await)) });
        result.recv().map_err(|_| io::Error::other("the cluster has stopped"))
    }

    /// Starts the group of a space whose log is open. Returns it with its base.
    pub fn start(&self, opening: Opening<'_>, log: &dyn Log) -> Result<(Arc<dyn Group>, u64), StartError> {
        let Opening { name, dir, founder, .. } = opening;
        let begun = begun(dir, log.tail().0, founder).map_err(StartError::io("write", dir))?;
        let seed = chance::bytes().map_err(StartError::io("read", "/dev/urandom"))?;
        let options = Options {
            id: self.identity.id,
            seed: u64::from_le_bytes(seed) >> 1,
            taken: log.tail().0.saturating_sub(begun.base),
            timing: Timing::default(),
            network: Arc::new(peers::Space { peers: self.peers.clone(), name: name.to_owned() }),
            clock: opening.clock.clone(),
            wake: opening.wake.clone(),
        };
        let given = std::fs::read(dir.join(SEED)).ok();
        let group = match &self.orderer {
            None => self.start_raft(opening, options, given, begun.founder)?,
            Some(orderer) => {
                let (journal, on_fatal) = (dir.join("journal"), opening.on_fatal);
                let start = Start { space: name, journal, base: begun.base, given, options, on_fatal };
                let refused =
                    |error: io::Error| StartError::Fold { space: name.to_owned(), what: error.to_string() };
                orderer.start(start).map_err(refused)?
            }
        };
        // The journal exists now. If it is ever lost, it must not begin again.
        let _ = std::fs::remove_file(dir.join(SEED));
        locked(&self.groups).insert(name.to_owned(), (group.clone(), begun.base));
        Ok((group, begun.base))
    }

    /// All members of the cluster, as the groups of this node know them.
    pub fn members(&self) -> impl Iterator<Item = MemberStatus> {
        self.all().into_iter().flat_map(|(_, group)| group.status().members)
    }

    /// The members that vote in any group; at least this node.
    fn voters(&self) -> BTreeMap<u64, Member> {
        let voters = self.members().filter(|member| member.votes).map(|member| (member.id, member.member));
        let mut voters: BTreeMap<u64, Member> = voters.collect();
        voters.entry(self.identity.id).or_insert_with(|| self.identity.member());
        voters
    }

    /// The other members of the cluster, by number.
    pub fn others(&self) -> BTreeMap<u64, MemberStatus> {
        self.members().filter(|one| one.id != self.identity.id).map(|one| (one.id, one)).collect()
    }

    /// Whether this node votes in any group.
    pub fn votes(&self) -> bool {
        self.members().any(|one| one.id == self.identity.id && one.votes)
    }

    /// Whether this node only stores artefacts, as it was told or as the cluster has recorded.
    pub fn is_keeper(&self) -> bool {
        let is_recorded = self.members().any(|one| one.id == self.identity.id && one.member.is_keeper);
        (self.identity.keeper || is_recorded) && !self.votes()
    }

    /// The group of a space.
    pub fn group(&self, space: &str) -> Option<Arc<dyn Group>> {
        locked(&self.groups).get(space).map(|(group, _)| group.clone())
    }

    fn all(&self) -> Vec<(String, Arc<dyn Group>)> {
        locked(&self.groups).iter().map(|(name, (group, _))| (name.clone(), group.clone())).collect()
    }

    /// How many entries a log has of this space's group, if it ends before this position.
    pub fn place(&self, space: &str, position: u64) -> Option<u64> {
        position.checked_sub(locked(&self.groups).get(space)?.1)
    }

    /// Where the leader of a space is.
    pub fn leader(&self, space: &str) -> Leader {
        let Some(group) = self.group(space) else { return Leader::Unknown };
        if group.leads().is_some() {
            return Leader::Here;
        }
        let status = group.status();
        let leader = status.leader.filter(|leader| *leader != self.identity.id);
        let found = leader.and_then(|leader| status.members.into_iter().find(|member| member.id == leader));
        found.map_or(Leader::Unknown, |found| Leader::There(found.member))
    }

    /// Says that a space has no leader, and why.
    pub fn leaderless(&self, space: &str) -> String {
        let why = self.group(space).map_or_else(|| "this node stops".to_owned(), |group| group.obstacle());
        format!("the cluster has no leader, because {why}")
    }

    /// Whether a certificate belongs to a member.
    pub fn knows(&self, certificate: &[u8; 32]) -> bool {
        self.members().any(|known| known.member.certificate == *certificate)
    }

    /// Asks another member a short question.
    pub async fn ask(&self, member: &Member, path: &str) -> Option<Vec<u8>> {
        let asked = self.peers.post(member, path, Vec::new());
        tokio::time::timeout(ASKED, asked).await.ok()?.ok()
    }

    /// What another member says about a group; `null` if it does not answer.
    pub async fn about(&self, member: &Member, space: &str) -> serde_json::Value {
        let said = self.ask(member, &format!("/peer/status/{space}")).await;
        said.and_then(|said| serde_json::from_slice(&said).ok()).unwrap_or_default()
    }

    /// The number of entries that the leader of a space has acknowledged; `None` if there is no leader with a majority.
    pub async fn acknowledged(&self, space: &str) -> Option<u64> {
        match self.leader(space) {
            Leader::Here => self.group(space)?.reached().await.ok(),
            Leader::There(leader) => {
                let bytes = self.ask(&leader, &format!("/peer/reached/{space}")).await?;
                bytes.try_into().ok().map(u64::from_le_bytes)
            }
            Leader::Unknown => None,
        }
    }

    /// The same, including the entries that it has only proposed.
    pub async fn proposed(&self, space: &str) -> Option<u64> {
        let acknowledged = self.acknowledged(space).await?;
        let proposed = match self.leader(space) {
            Leader::There(leader) => self.about(&leader, space).await["entries"].as_u64()?,
            _ => self.group(space)?.status().entries,
        };
        Some(acknowledged.max(proposed))
    }

    /// The state of each group.
    pub fn status(&self) -> BTreeMap<String, Status> {
        self.all().into_iter().map(|(name, group)| (name, group.status())).collect()
    }

    /// What keeps the groups of this node from working, for operators.
    pub fn trouble(&self) -> Option<String> {
        let groups = self.all();
        let count = |is: fn(&dyn Group) -> bool| groups.iter().filter(|(_, group)| is(&**group)).count();
        if count(|group| group.is_cramped()) > 0 {
            return Some("disk: the disk of this machine is full; free space there".to_owned());
        }
        let lost: Vec<_> = groups.iter().filter(|(_, group)| group.status().leader.is_none()).collect();
        match (count(|group| group.is_behind()), &lost[..]) {
            (0, []) => None,
            (0, [(_, first), ..]) => Some(format!(
                "cluster: {} spaces have no leader, because {}; see `synod cluster status`",
                lost.len(),
                first.obstacle()
            )),
            (late, _) => {
                let uncopied = locked(&self.uncopied);
                let failed = uncopied.as_ref().map(|why| format!("; the last attempt failed: {why}"));
                Some(format!(
                    "cluster: this machine is too far behind in {late} spaces and copies them from the leader{}",
                    failed.unwrap_or_default()
                ))
            }
        }
    }

    /// Stops all groups.
    pub fn stop(&self) {
        let groups = std::mem::take(&mut *locked(&self.groups));
        let _ = self.wait(async move {
            for (group, _) in groups.into_values() {
                group.stop().await;
            }
        });
    }
}

/// Makes the node of this data directory the first member of a cluster, from its next start on. The directory must be locked.
pub fn init(data: &Path, address: &str) -> io::Result<Identity> {
    // Members that join copy the key, so that each of them can open the secrets in the log.
    Seal::new(data).key().map_err(io::Error::other)?;
    let identity = Identity::create(address)?;
    identity.write(data)?;
    Ok(identity)
}

/// Notes that this copy of a space follows a group that another node began.
fn follow(dir: &Path) -> io::Result<()> {
    let path = dir.join("cluster");
    let begun: Begun = serde_json::from_slice(&std::fs::read(&path)?)?;
    let follows = serde_json::to_vec(&Begun { founder: false, ..begun })?;
    write_durably(&path, &[&follows], 0o600)
}

/// Makes the node of this data directory run alone from its next start on, with everything that its spaces contain.
///
/// The others must have removed it before. The directory must be locked.
pub fn leave(data: &Path) -> io::Result<()> {
    for space in std::fs::read_dir(data.join("spaces"))? {
        let dir = space?.path();
        found(std::fs::remove_file(dir.join("cluster")))?;
        found(std::fs::remove_file(dir.join(SEED)))?;
        found(std::fs::remove_dir_all(dir.join("journal")))?;
    }
    found(std::fs::remove_dir_all(data.join("renewals")))?;
    found(std::fs::remove_file(data.join(identity::FILE))).map(drop)
}

/// Reads `SPACE/cluster`, or writes it when the group begins.
fn begun(dir: &Path, tail: u64, founder: bool) -> io::Result<Begun> {
    let path = dir.join("cluster");
    if let Some(text) = found(std::fs::read(&path))? {
        return Ok(serde_json::from_slice(&text)?);
    }
    let begun = Begun { base: tail, founder };
    write_durably(&path, &[&serde_json::to_vec(&begun)?], 0o600)?;
    Ok(begun)
}
