//! The node as a library: spaces, each a log and a fold, on a few threads.
//!
//! ```text
//!               ┌────────────────────────── one turn of a loop ──────────────────────────┐
//!   submit ───▶ │ intake ─▶ one entry ─▶ log.append ─▶ fold.apply ─▶ log.sync ─▶ answers │ ─▶ Pending
//!   (any thread)│ reserved first                         │               events           │ ─▶ Listener
//!   ask ──────▶ │                                        └─ queries, between entries      │ ─▶ Answer
//!               └─────────────────────────────────────────────────────────────────────────┘
//! ```
//!
//! Loops are threads without timers on the hot path. Protocols are asynchronous and reach a loop through a [`Handle`].
//! Nothing derived from an entry leaves before that entry is durable: no reply, answer, event or checkpoint.
//!
//! This module has the node, and names what other crates use of the engine.
//! `config` has its settings, `spaces` opens and removes spaces, `budget` tells how many it can afford, and `start` recovers one.
//!
//! A node does not decide anything (the fold does), does not retry a failed flush and speaks no protocol itself.

mod budget;
pub(crate) mod config;
pub(crate) mod spaces;
pub(crate) mod start;

pub use crate::common::clock;
pub use crate::common::event::{Cursor, Event, Silence};
pub use crate::common::fault::{AskError, Fault, StartError, panic_text};
pub use crate::common::memory::allowed as memory_allowed;
pub use crate::common::query::{Place, Query};
pub use crate::common::request::{Answer, Asked, At, Submission, encode_query};
pub use crate::common::status::{NodeStatus, Notices, Say, SpaceStatus};
pub use crate::handle::Handle;
pub use crate::handle::access::Login;
pub use crate::operate::formats;
pub use crate::parts;
pub use crate::read::listen::Listener;
pub use crate::read::{page, waiting};
pub use crate::space::loops::OnFatal;
pub use crate::space::proxy::{Later, Page, Remote, Report};
pub use crate::space::queues::pending::{Outcome, Pending, Settled};
pub use crate::space::queues::replies::Rendered;
pub use crate::space::sequencer::{OpenSequencer, Sequencer};
pub use crate::store::damage::salvage;
pub use crate::store::damage::skips::{agree_to_skip, agreed};
pub use crate::store::history::{each_before, each_in_journal, retained};
pub use crate::store::home::{check_name, renew_token};
pub use crate::store::replay::step;
pub(crate) use crate::store::seal::Seal;
pub use crate::store::{copy, event_log, logs};
pub use crate::support::files::{LOST_AND_FOUND, write_durably};
pub use crate::support::random::dice;
pub use config::Config;
pub use config::FATAL;
pub use start::Restart;

use crate::cluster::Cluster;
use crate::common::memory::Memory;
use crate::space::answers::payload_reader::{PAYLOAD_READERS, PayloadReaders};
use crate::space::loops;
use crate::space::queues::channel::{LoopChannel, Message};
use crate::space::queues::verifier::Verifier;
use crate::space::upkeep::checkpointer;
use crate::space::upkeep::checkpointer::Order;
use crate::store::home::{DIRECTORY, Home};
use crate::store::uptime::{TICK, Uptime};
use crate::support::mutex::locked;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::atomic::{AtomicU32, Ordering::Relaxed};
use std::sync::{Arc, Mutex, mpsc};
use std::thread::JoinHandle;
use std::time::Instant;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::sync::watch;

/// How many spaces are opened before a node answers, with [`Config::opens_late`].
const AT_ONCE: usize = 16;

/// A running node. Dropping it stops it, like [`Node::stop`].
pub struct Node {
    home: Home,
    config: Config,
    started: Instant,
    loops: Vec<UnboundedSender<Message>>,
    /// The runtime on the thread of each loop.
    runtimes: Vec<tokio::runtime::Handle>,
    threads: Mutex<Vec<JoinHandle<()>>>,
    pub(crate) checkpointer: mpsc::Sender<Order>,
    payload_readers: PayloadReaders,
    verifier: Verifier,
    pub(crate) memory: Arc<Memory>,
    spaces: Mutex<BTreeMap<String, Handle>>,
    /// Spaces that could not be opened, and why.
    not_served: Mutex<BTreeMap<String, Arc<StartError>>>,
    /// Spaces that the start has left for later.
    unopened: watch::Sender<BTreeSet<String>>,
    /// How many files the process may open.
    files: usize,
    uptime: Arc<Uptime>,
    /// Ends the thread of `uptime` when it is dropped.
    _ticks: mpsc::Sender<()>,
    turns: spaces::Turns,
    /// The number of the next space in its loop.
    numbers: AtomicU32,
    restarts: Mutex<Vec<Restart>>,
    seal: Arc<Seal>,
    cluster: Option<Arc<Cluster>>,
    /// Warnings that do not belong to a space.
    notices: Arc<Notices>,
    /// For tasks that serve each space.
    spaces_changed: watch::Sender<u64>,
    /// During the start of the node: the spaces that are open already. They begin together, because leases would run out in the first ones while the node opens the others. `None` after the start.
    waiting: Mutex<Option<Vec<(LoopChannel, Message)>>>,
}

impl Node {
    /// Opens the data directory and every space in it. A new directory starts with [`Config::space`].
    ///
    /// A space that cannot be opened does not stop the others from being served; if there is no other, it is an error.
    /// A fold version that this binary does not have is always an error, and no file is changed.
    pub fn open(config: Config) -> Result<Node, StartError> {
        crate::store::versions::check(&config.data, AT_ONCE)?;
        let home = Home::open(&config.data)?;
        let files = synod_host::raise_file_limit();
        // What remains is tried again at the next start.
        let deleted = config.data.join(crate::store::home::DELETED);
        let _ = crate::support::files::wipe_all(&deleted);
        let _ = crate::support::files::wipe_all(&config.data.join(crate::cluster::joining::arrivals::FOLDER));
        // Now, because a space is also deleted to make room on a full disk.
        let _ = crate::support::files::create_private_dir(&deleted);
        let memory = Arc::new(Memory::new(config.memory));
        let mut threads = Vec::new();
        let (checkpointer, jobs) = mpsc::channel();
        threads.push(spawn("checkpoints", move || checkpointer::run(&jobs))?);
        let (payload_readers, work) = PayloadReaders::new();
        for nth in 0..PAYLOAD_READERS {
            let work = work.clone();
            // Like the checkpointer, these threads end when the last sender is gone; they are not joined.
            spawn(&format!("payloads-{nth}"), work)?;
        }
        let (verifier, work) = Verifier::new();
        spawn("verifier", work)?;
        let (mut loops, mut runtimes, mut steps) = (Vec::new(), Vec::new(), Vec::new());
        for nth in 0..config.threads.max(1) {
            let (channel, inbox) = unbounded_channel();
            let runtime = loops::runtime().map_err(StartError::io("start", "a loop"))?;
            runtimes.push(runtime.handle().clone());
            let one = loops::Loop::new(inbox, config.on_fatal.clone());
            steps.push(one.steps.clone());
            threads.push(spawn(&format!("loop-{nth}"), move || one.run(runtime))?);
            loops.push(channel);
        }
        let uptime = Arc::new(Uptime::new(&config.data, config.source.clone()));
        let ((_ticks, ended), ticking) = (mpsc::channel(), uptime.clone());
        spawn("uptime", move || {
            while ended.recv_timeout(TICK) == Err(mpsc::RecvTimeoutError::Timeout) {
                ticking.tick(false);
            }
        })?;
        let node = Node {
            unopened: watch::Sender::default(),
            files,
            uptime,
            _ticks,
            cluster: Cluster::open(config.of_cluster(), steps)?,
            seal: Arc::new(Seal::new(&config.data)),
            spaces_changed: watch::Sender::new(0),
            home,
            config,
            started: Instant::now(),
            memory,
            loops,
            runtimes,
            threads: Mutex::new(threads),
            checkpointer,
            payload_readers,
            verifier,
            spaces: Mutex::default(),
            not_served: Mutex::default(),
            turns: spaces::Turns::default(),
            numbers: AtomicU32::new(0),
            restarts: Mutex::default(),
            notices: Arc::default(),
            waiting: Mutex::new(Some(Vec::new())),
        };
        let mut names = node.home.spaces()?;
        // If it fails, a request for such a space asks again.
        names.extend(node.config.orderer.iter().flat_map(|orderer| orderer.spaces()).flatten());
        names.sort_unstable();
        names.dedup();
        if node.is_placed() {
            // First, because it tells the other spaces who the members are.
            names.insert(0, DIRECTORY.to_owned());
        }
        let lacking = node.cluster.iter().flat_map(|cluster| cluster.lacking()).collect::<Vec<_>>();
        names.retain(|name| !lacking.contains(name));
        if let Some(space) = lacking.first().filter(|_| names.is_empty()) {
            let what = "this member has lost the files of all its spaces; remove it from the cluster, then join again with an empty data directory";
            return Err(StartError::Fold { space: space.clone(), what: what.to_owned() });
        }
        if names.is_empty() {
            names.push(node.config.space.clone());
        }
        if let Some((_, token)) = node.cluster.as_ref().and_then(|cluster| cluster.facts().token.clone()) {
            node.set_token(&token).map_err(StartError::io("write", node.data().join("token")))?;
        }
        if node.config.opens_late && !node.is_member() && names.len() > AT_ONCE {
            names.sort_by_key(|name| *name != node.config.space);
            node.unopened.send_replace(names.drain(AT_ONCE..).collect());
        }
        let mut failed: Vec<_> = names
            .into_iter()
            .filter_map(|name| Some((node.open_space(&name, node.can_found()).err()?, name)))
            .collect();
        node.cluster
            .iter()
            .try_for_each(|cluster| cluster.opened())
            .map_err(StartError::io("start", node.data()))?;
        let mut waiting = locked(&node.waiting).take().unwrap_or_default();
        // With turns in between, the first spaces would take the start of the others for time in which they were served.
        while let Some(first) = waiting.first().map(|it| it.0.clone()) {
            let own = waiting.extract_if(.., |(channel, _)| channel.to.same_channel(&first.to));
            first.send(Message::All(own.map(|it| it.1).collect()));
        }
        let is_done = node.unopened.borrow().is_empty();
        if !failed.is_empty() && locked(&node.spaces).is_empty() && is_done {
            return Err(failed.swap_remove(0).0);
        }
        locked(&node.not_served).extend(failed.into_iter().map(|(error, name)| (name, Arc::new(error))));
        if is_done {
            node.begin_uptime();
        }
        Ok(node)
    }

    /// The runtime on the thread of a space's loop; without a space, that of the only loop. Its tasks must never block.
    pub fn runtime(&self, space: Option<&Handle>) -> Option<&tokio::runtime::Handle> {
        match space {
            Some(handle) => self.runtimes.get(handle.channel.space as usize % self.runtimes.len()),
            None => self.runtimes.first().filter(|_| self.runtimes.len() == 1),
        }
    }

    /// Whether this node is a member of a cluster.
    pub fn is_member(&self) -> bool {
        self.cluster.is_some()
    }

    /// Whether its cluster places each space on a few members.
    pub fn is_placed(&self) -> bool {
        self.cluster.as_ref().is_some_and(|cluster| cluster.is_placed())
    }

    /// The cluster of this node; `None` if it runs alone.
    pub fn cluster(&self) -> Option<&Arc<Cluster>> {
        self.cluster.as_ref()
    }

    /// Resolves with the reason when this member of a cluster has to be stopped and opened again: it has copied a space, or has a new certificate.
    pub async fn renewed(&self) -> &'static str {
        let Some(cluster) = &self.cluster else { return std::future::pending().await };
        cluster
            .restart
            .subscribe()
            .wait_for(Option::is_some)
            .await
            .ok()
            .and_then(|why| *why)
            .unwrap_or_default()
    }

    /// The names of all spaces, also of those that only other members hold, sorted.
    pub fn all_spaces(&self) -> Vec<String> {
        self.spaces_with("")
    }

    /// Those of them that have a prefix.
    pub fn spaces_with(&self, prefix: &str) -> Vec<String> {
        match self.cluster.as_ref().filter(|cluster| cluster.layout().copies > 0) {
            Some(cluster) => cluster.layout().listed(prefix, &cluster.facts()),
            None => locked(&self.spaces)
                .keys()
                .filter(|it| it.starts_with(prefix) && *it != DIRECTORY)
                .cloned()
                .collect(),
        }
    }

    /// The names of the spaces on this node, sorted.
    pub fn spaces(&self) -> Vec<String> {
        locked(&self.spaces).keys().filter(|name| *name != DIRECTORY).cloned().collect()
    }

    /// Those of them that meet a condition.
    pub(crate) fn spaces_that(&self, is_meant: impl Fn(&Handle) -> bool) -> Vec<String> {
        locked(&self.spaces).iter().filter(|(_, it)| is_meant(it)).map(|(name, _)| name.clone()).collect()
    }

    /// The handles of all, sorted by name.
    pub fn handles(&self) -> Vec<Handle> {
        locked(&self.spaces).values().filter(|it| it.space() != DIRECTORY).cloned().collect()
    }

    /// Counts the spaces that are created or removed.
    pub fn spaces_changed(&self) -> watch::Receiver<u64> {
        self.spaces_changed.subscribe()
    }

    /// The `nth` part of the memory that was free at the start, but not less than `least`: the size limit of a buffer.
    pub fn part_of_memory(&self, nth: u64, least: usize) -> usize {
        usize::try_from(self.memory.part(nth, least as u64)).unwrap_or(usize::MAX)
    }

    /// Whether webhooks may go to private addresses.
    pub fn pushes_to_private(&self) -> bool {
        self.config.push_to_private
    }

    /// The owner's bearer token as of the start. A cluster can replace it while the node runs.
    pub fn token(&self) -> &str {
        self.home.token()
    }

    /// The BLAKE3 hash of the owner's current token, which may create spaces.
    pub fn owner(&self) -> [u8; 32] {
        self.home.token_hash()
    }

    /// Replaces the owner's token in the data directory. Blocks.
    pub(crate) fn set_token(&self, token: &str) -> std::io::Result<()> {
        self.home.set_token(token)
    }

    /// The spaces that do not know the owner's current token.
    pub(crate) fn without_owner(&self) -> Vec<Handle> {
        let (owner, mut handles) = (self.owner(), self.handles());
        handles.retain(|handle| handle.index().0 > 0 && handle.principal(&owner).is_none());
        handles
    }

    /// How each space started, in the order in which they were opened.
    pub fn restarts(&self) -> Vec<Restart> {
        locked(&self.restarts).clone()
    }

    /// Writes `node.json`, so that tools find the node's URL `http` and the fingerprint of its certificate. [`Node::stop`] removes the file.
    pub fn announce(&self, http: &str, certificate: Option<&str>) -> std::io::Result<()> {
        self.home.announce(http, certificate)
    }

    /// Adds the URL of the Redis port to what [`Node::announce`] writes.
    pub fn announce_redis(&self, url: String) {
        let _ = self.home.redis.set(url);
    }

    /// The URL of the Redis port, once it is open.
    pub fn redis_url(&self) -> Option<&str> {
        self.home.redis.get().map(String::as_str)
    }

    /// The data directory.
    pub fn data(&self) -> &Path {
        &self.config.data
    }

    /// Sets or clears (`None`) the warning about a part of the node that is not a space. The node stays ready.
    pub fn notice(&self, about: &'static str, what: Option<String>) {
        self.notices.note(about, what);
    }

    /// The warnings, for tasks that may outlive the HTTP API.
    pub fn notices(&self) -> Arc<Notices> {
        self.notices.clone()
    }

    /// The health of the nodes that this one is a proxy for.
    pub fn remote_report(&self) -> Option<Report> {
        self.config.remote.as_ref().map(|remote| remote.report())
    }

    /// The status of the node and all its spaces.
    pub fn status(&self) -> NodeStatus {
        let mut spaces: Vec<SpaceStatus> = self.handles().iter().map(Handle::status).collect();
        if let (Some(report), [space]) = (self.remote_report(), &mut spaces[..]) {
            let of_proxy = report.replica.map(|replica| std::mem::replace(space, replica).degraded);
            space.degraded.extend(of_proxy.into_iter().flatten().chain(report.warnings));
        }
        let health =
            self.cluster.as_ref().map(|cluster| cluster.health(&cluster.status())).unwrap_or_default();
        let works = health.faults.is_empty();
        let degraded: Vec<String> = spaces
            .iter()
            .flat_map(|space| space.degraded.iter().map(|why| format!("{}: {why}", space.space)))
            .chain(self.not_served().iter().map(|(name, error)| Self::not_served_message(name, error)))
            .chain(self.notices.now())
            .chain(health.faults)
            .chain(health.warnings)
            .chain(self.cluster.iter().filter(|cluster| self.config.keeper && cluster.votes()).map(|_| {
                "cluster: this machine votes already, so --keeper has no effect; remove it, and join again with --keeper".to_owned()
            }))
            .collect();
        let threads = locked(&self.threads);
        let running = threads.len() > 1 && threads.iter().skip(1).all(|thread| !thread.is_finished());
        drop(threads);
        NodeStatus {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            pid: std::process::id(),
            data: self.config.data.display().to_string(),
            uptime_ms: self.started.elapsed().as_millis() as u64,
            ready: running && works && !spaces.iter().any(Self::is_unready),
            degraded,
            spaces,
        }
    }

    /// A full disk makes the node not ready, and a council that does not answer its proxy. A late checkpoint or a wrong clock does not.
    fn is_unready(space: &SpaceStatus) -> bool {
        space.degraded.iter().any(|why| why.starts_with("disk") || why.starts_with("council"))
    }

    /// Ends the process, because this node cannot continue.
    pub fn fatal(&self, what: &str) {
        (self.config.on_fatal)(what);
    }

    /// Wakes every loop: for a [`Config::sequencer`] that has news, and for tests that control the clock.
    pub fn knock(&self) {
        self.loops.iter().for_each(|channel| drop(channel.send(Message::Nudge)));
    }

    /// Stops gracefully: accepted requests are written and answered, waits end, logs are closed. Dropping the node does the same.
    ///
    /// Others may still have a reference to the node. All that they ask of it fails from now on.
    pub fn stop(&self) {
        if self.end_loops() {
            self.home.retire();
        }
    }

    /// The same for a node that will start again at its address. `node.json` stays, so that clients wait for it.
    pub fn stop_for_restart(&self) {
        self.end_loops();
    }

    /// Returns false if they had ended before.
    fn end_loops(&self) -> bool {
        // The checkpointer ends when its channel closes; it is not joined.
        let loops: Vec<_> = locked(&self.threads).drain(..).skip(1).collect();
        if loops.is_empty() {
            return false;
        }
        if let Some(cluster) = &self.cluster {
            let own = cluster.clone();
            let _ = cluster.wait(async move { own.hand_over().await });
        }
        locked(&self.spaces).values().for_each(|handle| handle.shared.queues.stopping.store(true, Relaxed));
        self.loops.iter().for_each(|channel| drop(channel.send(Message::Stop)));
        // A task on a loop may drop the last reference.
        for thread in loops.into_iter().filter(|thread| thread.thread().id() != std::thread::current().id()) {
            let _ = thread.join();
        }
        if let Some(cluster) = &self.cluster {
            cluster.stop();
        }
        self.uptime.end();
        true
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        self.stop();
    }
}

impl std::fmt::Debug for Node {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Node").field("data", &self.config.data).finish_non_exhaustive()
    }
}

fn spawn(name: &str, run: impl FnOnce() + Send + 'static) -> Result<JoinHandle<()>, StartError> {
    crate::support::task::thread(name, Box::new(run)).map_err(StartError::io("start", "a thread"))
}
