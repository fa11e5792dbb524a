//! A cluster: several nodes with the same spaces, or with a few each (`placement`). Each space has a Raft group of its own, unless an [`Orderer`] decides.
//!
//! ```text
//!   DATA/cluster.json         who this node is: number, address, certificate, key (`identity`)
//!   DATA/cluster-facts.json   what belongs to no space (`facts`, `upkeep`)
//!   DATA/cluster-spaces/      the spaces that this node has had (`groups/known`)
//!   SPACE/journal/            entries that are not decided yet, see `synod-raft`
//!   DATA/joining/             a join in progress (`join`, `bootstrap`)
//!   DATA/renewals/            copies of spaces that are too far behind, or lost (`renewal`)
//!
//!   space's loop ── Quorum ──▶ group ── link ──▶ groups of the other members
//! ```
//!
//! Members know each other by their certificates; the members of a group are part of its replicated order.
//! A node without `cluster.json` runs alone, whatever its spaces contain.

pub(crate) mod facts;
pub(crate) mod groups;
mod health;
pub(crate) mod identity;
pub(crate) mod joining;
mod members;
pub mod net;
pub(crate) mod orderer;
pub(crate) mod placement;

pub use crate::operate::enter::enter;
pub use crate::operate::offline::{
    check_majority_is_lost, init, leave, recover, relocate, replace_token, set_zone, tell_running,
};
pub use crate::operate::placement::{Placer, Visit};
pub use crate::operate::upkeep::Upkeep;
pub use crate::parts;
pub use crate::store::home::DIRECTORY;
pub(crate) use groups::Opening;
pub use identity::check_vacant;
pub use identity::{Addresses, Identity};
pub use joining::bootstrap::Bootstrap;
pub use joining::invitation::Invitation;
pub use joining::join::{is_joining, join};
pub use members::Change;
pub use net::peers::{Lease, Peers};
pub use orderer::Orderer;
pub use orderer::Start;
pub use placement::layout::{Layout, Machine};
pub use placement::named;
pub use synod_raft::Timing;

use self::joining::renewal;
use crate::common::fault::StartError;
use crate::common::status::Say;
use crate::store::logs::Logs;
use crate::support::mutex::locked;
use crate::support::random;
use crate::support::task::{Threads, Work, thread};
use facts::Facts;
use net::link::{Links, Origin, Route};
use std::collections::{BTreeMap, BTreeSet};
use std::future::Future;
use std::io;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use synod_raft::{Contacts, Engine, Member, MemberStatus, Status};
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The file in a joining node's space with the place of its copy in Raft's order.
pub(crate) const SEED: &str = "journal.seed";
/// How long the connection of a question stays open for an answer that no caller waits for any more.
const LATE: Duration = Duration::from_secs(30);

/// This node as a member of its cluster.
pub struct Cluster {
    /// Who this node is.
    pub identity: Identity,
    /// Its connections to other members.
    pub peers: Arc<Peers>,
    /// Which of them answer.
    pub contacts: Arc<Contacts>,
    /// Decides the order instead of Raft.
    pub orderer: Option<Arc<dyn Orderer>>,
    /// Why the node has to be stopped and opened again.
    pub restart: watch::Sender<Option<&'static str>>,
    /// A member that is silent for this long is replaced as a holder of artefacts.
    pub repair_after: Duration,
    data: PathBuf,
    pub(crate) bootstrap: Option<Bootstrap>,
    links: Arc<Links>,
    groups: Mutex<BTreeMap<String, groups::Running>>,
    /// The generation of each space that this node has or has had.
    held: Mutex<BTreeMap<String, u64>>,
    is_placed: AtomicBool,
    pub(crate) layout: Mutex<Arc<Layout>>,
    /// Held while the directory is read.
    pub(crate) reading: tokio::sync::Mutex<()>,
    pub(crate) arrivals: joining::arrivals::Arrivals,
    /// Spaces whose files this node has to copy before it can open them.
    lacking: Mutex<BTreeSet<String>>,
    /// While the node starts: the groups that it has to begin, once the others have told who the members are.
    unbegun: Mutex<Option<Vec<Arc<Engine>>>>,
    /// Held while facts are stored; only by threads that may block.
    pub(crate) learning: Mutex<()>,
    led: Mutex<BTreeMap<String, health::Led>>,
    /// Until when this node keeps leaderships that it should give to others.
    keeps_until: Mutex<Option<Instant>>,
    /// Why the last attempt to copy a space failed.
    uncopied: Mutex<Option<String>>,
    /// What runs while the port for members is open.
    serving: Mutex<JoinSet<()>>,
    runtime: Threads,
}

/// The part of a node's configuration that its cluster needs.
pub(crate) struct Options<'a> {
    pub data: &'a std::path::Path,
    pub logs: &'a dyn Logs,
    pub keeper: bool,
    pub timing: Timing,
    pub repair_after: Duration,
    pub orderer: Option<Arc<dyn Orderer>>,
    pub bootstrap: Option<Bootstrap>,
    pub say: Say,
}

/// Where the leader of a space is.
pub enum Leader {
    /// This node.
    Here,
    /// Another member.
    There(Member),
    /// None is known.
    Unknown,
}

impl Cluster {
    /// The cluster of this data directory; `None` if the node runs alone. `steps` show whether the loops work.
    pub(crate) fn open(
        config: Options<'_>,
        steps: Vec<Arc<AtomicU64>>,
    ) -> Result<Option<Arc<Cluster>>, StartError> {
        let (data, logs) = (config.data, config.logs);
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
        let runtime = runtime.worker_threads(1).thread_name("raft").enable_all().build();
        let runtime: Threads = runtime.map_err(StartError::io("start", "the threads of the cluster"))?.into();
        let run = u64::from_le_bytes(random::bytes().map_err(failed)?) | 1;
        let contacts = Contacts::new(identity.id, run, synod_core::fold::FOLD_VERSION.into(), config.timing);
        let cluster = Arc::new(Cluster {
            links: Arc::new(Links::new(peers.clone(), contacts.clone(), runtime.handle().clone())),
            identity,
            peers,
            contacts,
            orderer: config.orderer.clone(),
            restart: watch::Sender::new(None),
            repair_after: config.repair_after,
            data: data.to_owned(),
            bootstrap: config.bootstrap.clone(),
            groups: Mutex::default(),
            held: Mutex::default(),
            lacking: Mutex::default(),
            is_placed: AtomicBool::new(false),
            layout: Mutex::new(Arc::new(Layout::read(data))),
            reading: Default::default(),
            arrivals: Default::default(),
            unbegun: Mutex::new(Some(Vec::new())),
            learning: Mutex::default(),
            led: Mutex::default(),
            keeps_until: Mutex::default(),
            uncopied: Mutex::default(),
            serving: Mutex::default(),
            runtime,
        });
        cluster.set_facts(Facts::read(data).map_err(StartError::io("read", data.join(facts::FILE)))?);
        cluster.take_stock().map_err(StartError::io("list the spaces in", data))?;
        let (weak, data) = (Arc::downgrade(&cluster), data.to_owned());
        thread("renewal", Box::new(move || renewal::watch(&weak, &data))).map_err(failed)?;
        let (weak, say) = (Arc::downgrade(&cluster), config.say.clone());
        thread("health", Box::new(move || health::watch(&weak, &steps, &say))).map_err(failed)?;
        Ok(Some(cluster))
    }

    /// The port for members is open: heartbeats begin, and with them elections.
    pub fn serve(self: &Arc<Self>) {
        let route = Route { links: self.links.clone(), space: String::new(), origin: Origin::default() };
        let (mut serving, runtime) = (locked(&self.serving), self.runtime.handle());
        serving.spawn_on(self.contacts.clone().run(Arc::new(route)), runtime);
        serving.spawn_on(Box::pin(members::maintain(Arc::downgrade(self))) as Work, runtime);
    }

    fn is_serving(&self) -> bool {
        !locked(&self.serving).is_empty() && !self.contacts.of(self.identity.id).about.is_leaving
    }

    /// What all members have to know.
    pub fn facts(&self) -> Arc<Facts> {
        self.peers.facts()
    }

    fn set_facts(&self, facts: Facts) {
        self.contacts.set_digest(facts.digest());
        self.peers.set_facts(facts);
    }

    /// Runs a task on the threads of the cluster.
    pub fn spawn(&self, work: impl Future<Output = ()> + Send + 'static) {
        self.runtime.spawn(Box::pin(work) as Work);
    }

    /// Runs a future on the threads of the cluster and waits for it. The caller holds no lock, and is no task of any runtime.
    pub fn wait<T: Send + 'static>(&self, work: impl Future<Output = T> + Send + 'static) -> io::Result<T> {
        let (done, result) = std::sync::mpsc::channel();
        self.spawn(async move { drop(done.send(work.await)) });
        result.recv().map_err(|_| io::Error::other("the cluster has stopped"))
    }

    /// All members of the cluster, as the groups of this node know them.
    pub fn members(&self) -> impl Iterator<Item = MemberStatus> {
        let groups = match self.group(DIRECTORY).filter(|_| self.layout().copies > 0) {
            Some(directory) => vec![directory],
            None => self.all().into_iter().map(|(_, group)| group).collect(),
        };
        groups.into_iter().flat_map(|group| group.status().members)
    }

    /// All members, with their newest addresses and certificates.
    pub fn directory(&self) -> BTreeMap<u64, Member> {
        let facts = self.facts();
        let members = self.contacts.members();
        let current = members.iter().filter(|(id, _)| !facts.removed.contains(id));
        current.map(|(id, member)| (*id, facts.locate(member))).collect()
    }

    /// The same without this node.
    pub fn others(&self) -> BTreeMap<u64, Member> {
        self.directory().into_iter().filter(|(id, _)| *id != self.identity.id).collect()
    }

    /// The members that vote in any group; at least this node.
    pub fn voters(&self) -> BTreeMap<u64, Member> {
        let (facts, mut voters) = (self.facts(), BTreeMap::new());
        for one in self.members().filter(|member| member.votes && !facts.removed.contains(&member.id)) {
            voters.entry(one.id).or_insert_with(|| facts.locate(&one.member));
        }
        voters.entry(self.identity.id).or_insert_with(|| self.identity.member());
        voters
    }

    /// Whether this node votes in any group.
    pub fn votes(&self) -> bool {
        self.members().any(|one| one.id == self.identity.id && one.votes)
    }

    /// Whether this node only stores artefacts, as it was told or as the cluster has recorded.
    pub fn is_keeper(&self) -> bool {
        let is_recorded = self.contacts.members().get(&self.identity.id).is_some_and(|own| own.is_keeper);
        (self.identity.keeper || is_recorded) && !self.votes()
    }

    /// For how long a member has not answered. Zero for this node.
    pub fn silence(&self, id: u64) -> Duration {
        self.contacts.of(id).silence
    }

    /// Where the leader of a space is.
    pub fn leader(&self, space: &str) -> Leader {
        let Some(group) = self.group(space) else { return self.claimant(space) };
        if group.leads().is_some() {
            return Leader::Here;
        }
        // A former holder hears nothing of the group any more.
        if let claimed @ Leader::There(_) = self.claimant(space) {
            return claimed;
        }
        let status = group.status();
        let leader = status.leader.filter(|leader| *leader != self.identity.id);
        let found = leader.and_then(|leader| status.members.into_iter().find(|member| member.id == leader));
        found.map_or(Leader::Unknown, |found| Leader::There(found.member))
    }

    /// Says that a space has no leader, and why.
    pub fn leaderless(&self, space: &str) -> String {
        let which = if self.lists(space) { format!("space `{space}`") } else { "the cluster".to_owned() };
        format!("{which} has no leader, because {}", self.obstacle(space))
    }

    /// The member that has this certificate.
    pub fn member_with(&self, certificate: &[u8; 32]) -> Option<u64> {
        let (facts, members) = (self.facts(), self.contacts.members());
        members.iter().find(|(_, member)| facts.locate(member).certificate == *certificate).map(|(id, _)| *id)
    }

    /// Whether a certificate belongs to a member.
    pub fn knows(&self, certificate: &[u8; 32]) -> bool {
        self.member_with(certificate).is_some()
    }

    /// Asks the others for a member that joined while this node was away.
    pub async fn vouch(&self, certificate: &[u8; 32]) -> Option<u64> {
        let is_former = self.facts().has_replaced(certificate);
        let path = format!("/peer/member/{}", synod_core::vote::hex(certificate));
        for (_, member) in
            self.others().into_iter().filter(|(id, _)| !is_former && self.contacts.of(*id).answers)
        {
            let said = self.ask(&member, &path).await.and_then(|said| serde_json::from_slice(&said).ok());
            // A member that this node knows has another certificate.
            if let Some(id) = said.flatten().filter(|id| !self.contacts.members().contains_key(id)) {
                return Some(id);
            }
        }
        None
    }

    /// Asks another member a short question. The connection is kept, also if the answer is late.
    pub async fn ask(&self, member: &Member, path: &str) -> Option<Vec<u8>> {
        self.ask_with(member, path, Vec::new()).await.ok()
    }

    /// The same with a body.
    pub async fn ask_with(&self, member: &Member, path: &str, body: Vec<u8>) -> io::Result<Vec<u8>> {
        let slowest = self.contacts.members().keys().map(|id| self.contacts.patience(*id)).max();
        let (peers, member, path) = (self.peers.clone(), member.clone(), path.to_owned());
        let (answer, answered) = tokio::sync::oneshot::channel();
        self.spawn(async move {
            drop(answer.send(tokio::time::timeout(LATE, peers.post(&member, &path, body)).await));
        });
        let patience = slowest.unwrap_or_default().max(self.contacts.timing.election()) * 2;
        tokio::time::timeout(patience, answered).await?.map_err(io::Error::other)??
    }

    /// The same for work that may take long. It waits as long as the member answers its heartbeats.
    pub async fn request(&self, member: &Member, path: &str, body: Vec<u8>) -> io::Result<Vec<u8>> {
        tokio::select! {
            answer = self.peers.post(member, path, body) => answer,
            () = self.silent(member) => Err(io::Error::other(format!("no answer from {}", member.address))),
        }
    }

    /// Resolves when a member has stopped answering, or was removed.
    pub async fn silent(&self, member: &Member) {
        loop {
            tokio::time::sleep(self.contacts.timing.election()).await;
            let id = self.member_with(&self.facts().locate(member).certificate);
            if id.is_none_or(|id| self.silence(id) > self.contacts.patience(id) * 4) {
                return;
            }
        }
    }

    /// The other members that answer.
    pub fn answering(&self) -> BTreeMap<u64, Member> {
        self.others().into_iter().filter(|(id, _)| self.contacts.of(*id).answers).collect()
    }

    /// The leader of a space that this node does not have; `None` if no other member names one.
    pub async fn find_leader(&self, space: &str) -> Option<Member> {
        let others = self.others();
        // Right after the start, no member has answered or failed to.
        let may_answer =
            |id: u64| self.contacts.of(id).answers || self.silence(id) < self.contacts.patience(id);
        let asked =
            others.iter().filter(|(id, _)| may_answer(**id)).map(|(_, other)| self.about(other, space));
        let said = futures_util::future::join_all(asked.collect::<Vec<_>>()).await;
        said.into_iter().find_map(|status| others.get(&status["leader"].as_u64()?).cloned())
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

    /// How many leaders each space has had since the start of this node.
    pub fn leader_changes(&self, space: &str) -> u64 {
        locked(&self.led).get(space).map_or(0, |led| led.changes)
    }

    /// Stops all groups.
    pub fn stop(&self) {
        locked(&self.serving).abort_all();
        let groups = std::mem::take(&mut *locked(&self.groups));
        let _ = self.wait(async move {
            for running in groups.into_values() {
                running.group.stop().await;
            }
        });
        self.links.retain(|_| false);
    }
}
