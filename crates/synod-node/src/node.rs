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
//! Modules, in the order in which a request passes through them:
//!
//! - `handle`: submit, ask, listen; `shared`: what any thread may read; `channel`: messages to a loop
//! - `verifier`: signatures, checked before anything is written; `intake`: priorities and fair shares
//! - `space`: one turn of the loop; `replies`: which request waits for which ticket; `pending`: the answer
//! - `event_log`, `listen`: events, stored and delivered; `checkpointer`, `checkpoints`: checkpoints, made on another thread
//! - `rewriting`, `compactor`, `redactor`: rewriting old parts of the log
//! - `query`: answers from a fold; `past`: state as of an earlier index or time; `history`: what the log recorded at an index; `projections`: values computed from events
//! - `parts`: the parts of artefacts in files, spread over the nodes of a cluster
//! - `remote`: a space that other nodes keep, for `synod proxy`
//! - `start`, `home`: the data directory; `ties`: whether the files of a space belong together; `salvage`, `repairs`: continuing when they do not
//! - `seal`: secrets that only this node can read; `config`, `clock`, `status`, `chance`, `fault`
//!
//! A node does not decide anything (the fold does), does not retry a failed flush and speaks no protocol itself.

mod access;
pub(crate) mod chance;
mod channel;
mod checkpointer;
mod checkpoints;
pub mod clock;
mod compactor;
mod config;
pub mod copy;
pub mod event_log;
mod fault;
pub mod formats;
mod handle;
mod history;
mod home;
mod intake;
mod lead;
mod listen;
pub mod logs;
mod loops;
mod memory;
pub mod parts;
mod past;
mod pending;
mod projections;
mod query;
mod quorum;
mod redactor;
mod remote;
mod repairs;
mod replica;
mod replies;
mod rewriting;
pub mod salvage;
mod seal;
mod sequencer;
mod shared;
#[cfg(test)]
mod simulation;
mod space;
mod start;
mod status;
mod ties;
mod verifier;

pub use crate::files::write_durably;
pub(crate) use access::Login;
pub(crate) use chance::dice;
pub use config::{Config, FATAL};
pub(crate) use fault::panic_text;
pub use fault::{AskError, Fault, StartError};
pub use handle::{Answer, Asked, Handle, Submission};
pub(crate) use home::check_name;
pub use home::renew_token;
pub use listen::{Cursor, Event, Listener, Silence};
pub use loops::OnFatal;
pub use memory::allowed as memory_allowed;
pub use past::agreed;
pub use past::{At, agree_to_skip};
pub use pending::{Outcome, Pending, Settled};
pub(crate) use query::{encode_query, query_fields};
pub use remote::{Later, Page, Remote};
pub use replica::step;
pub use replies::Rendered;
pub(crate) use seal::{NotSealed, Seal};
pub use sequencer::{OpenSequencer, Sequencer};
pub use start::Restart;
pub(crate) use status::Notices;
pub use status::{NodeStatus, SpaceStatus};

use crate::cluster::{self, Cluster};
use crate::mutex::locked;
use channel::{LoopChannel, Message};
use checkpointer::Order;
use clock::SharedClock;
use history::{PAYLOAD_READERS, PayloadReaders};
use home::Home;
use memory::Memory;
use quorum::Quorum;
use sequencer::Alone;
use shared::Shared;
use start::Opening;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, Mutex, mpsc};
use std::thread::JoinHandle;
use std::time::Instant;
use tokio::sync::mpsc::{UnboundedSender, unbounded_channel};
use tokio::sync::watch;
use verifier::Verifier;

/// A running node. Dropping it stops it, like [`Node::stop`].
pub struct Node {
    home: Home,
    config: Config,
    started: Instant,
    loops: Vec<UnboundedSender<Message>>,
    /// The runtime on the thread of each loop.
    runtimes: Vec<tokio::runtime::Handle>,
    threads: Mutex<Vec<JoinHandle<()>>>,
    checkpointer: mpsc::Sender<Order>,
    payload_readers: PayloadReaders,
    verifier: Verifier,
    memory: Arc<Memory>,
    spaces: Mutex<BTreeMap<String, Handle>>,
    /// Spaces that could not be opened, and why.
    not_served: BTreeMap<String, StartError>,
    restarts: Mutex<Vec<Restart>>,
    seal: Arc<Seal>,
    cluster: Option<Arc<Cluster>>,
    /// Warnings that do not belong to a space.
    notices: Arc<Notices>,
    /// The number of spaces, for tasks that serve each of them.
    space_count: watch::Sender<usize>,
    /// During the start of the node: the spaces that are open already. They begin together, because leases would run out in the first ones while the node opens the others. `None` after the start.
    waiting: Mutex<Option<Vec<(LoopChannel, Message)>>>,
}

impl Node {
    /// Opens the data directory and every space in it. A new directory starts with [`Config::space`].
    ///
    /// A space that cannot be opened does not stop the others from being served; if there is no other, it is an error.
    pub fn open(config: Config) -> Result<Node, StartError> {
        let home = Home::open(&config.data)?;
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
        let (mut loops, mut runtimes) = (Vec::new(), Vec::new());
        for nth in 0..config.threads.max(1) {
            let (channel, inbox) = unbounded_channel();
            let runtime = loops::runtime().map_err(StartError::io("start", "a loop"))?;
            runtimes.push(runtime.handle().clone());
            let on_fatal = config.on_fatal.clone();
            threads
                .push(spawn(&format!("loop-{nth}"), move || loops::Loop::new(inbox, on_fatal).run(runtime))?);
            loops.push(channel);
        }
        let mut node = Node {
            cluster: Cluster::open(&config)?,
            seal: Arc::new(Seal::new(&config.data)),
            space_count: watch::Sender::new(0),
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
            not_served: BTreeMap::new(),
            restarts: Mutex::default(),
            notices: Arc::default(),
            waiting: Mutex::new(Some(Vec::new())),
        };
        let mut names = node.home.spaces()?;
        // If it fails, a request for such a space asks again.
        names.extend(node.config.orderer.iter().flat_map(|orderer| orderer.spaces()).flatten());
        names.sort_unstable();
        names.dedup();
        if names.is_empty() {
            names.push(node.config.space.clone());
        }
        for name in names {
            if let Err(error) = node.create(&name) {
                node.not_served.insert(name, error);
            }
        }
        let waiting = locked(&node.waiting).take();
        for (channel, opened) in waiting.into_iter().flatten() {
            channel.send(opened);
        }
        match node.not_served.pop_first() {
            Some((_, error)) if locked(&node.spaces).is_empty() => Err(error),
            Some((name, error)) => {
                node.not_served.insert(name, error);
                Ok(node)
            }
            None => Ok(node),
        }
    }

    /// Spaces that could not be opened, and why.
    pub fn not_served(&self) -> impl Iterator<Item = (&str, &StartError)> {
        self.not_served.iter().map(|(name, error)| (&**name, error))
    }

    /// The reason as callers of the API see it: the space, why, and what to do.
    fn not_served_message(name: &str, error: &StartError) -> String {
        format!("space `{name}` is not served: {}; run `synod doctor` on the node's machine", error.brief())
    }

    /// An existing space.
    pub fn handle(&self, space: &str) -> Result<Handle, Fault> {
        let refused = || match self.not_served.get(space) {
            Some(error) => Fault::Unavailable(Self::not_served_message(space, error)),
            None => Fault::NoSpace(space.to_owned()),
        };
        locked(&self.spaces).get(space).cloned().ok_or_else(refused)
    }

    /// Returns the space and creates it if necessary. Blocks while its log is opened.
    pub fn create(&self, name: &str) -> Result<Handle, StartError> {
        self.open_space(name, !self.cluster.as_ref().is_some_and(|cluster| cluster.is_keeper()))
    }

    /// The runtime on the thread of a space's loop; without a space, that of the only loop. Its tasks must never block.
    pub(crate) fn runtime(&self, space: Option<&Handle>) -> Option<&tokio::runtime::Handle> {
        match space {
            Some(handle) => self.runtimes.get(handle.channel.space as usize % self.runtimes.len()),
            None => self.runtimes.first().filter(|_| self.runtimes.len() == 1),
        }
    }

    /// The cluster of this node; `None` if it runs alone.
    pub(crate) fn cluster(&self) -> Option<&Arc<Cluster>> {
        self.cluster.as_ref()
    }

    /// Like [`Node::create`]. In a cluster, only the `founder` of a new space begins its group; the others wait for messages.
    pub(crate) fn open_space(&self, name: &str, founder: bool) -> Result<Handle, StartError> {
        home::check_name(name)?;
        let mut spaces = locked(&self.spaces);
        if let Some(handle) = spaces.get(name) {
            return Ok(handle.clone());
        }
        if let Some(error) = self.not_served.get(name) {
            return Err(StartError::NotServed(error.to_string()));
        }
        if let Some(remote) = &self.config.remote {
            let handle = self.open_proxy(name, remote.clone())?;
            return Ok(spaces.entry(name.to_owned()).or_insert(handle).clone());
        }
        let number = spaces.len() as u32;
        let channel =
            LoopChannel { to: self.loops[number as usize % self.loops.len()].clone(), space: number };
        let dir = self.home.space(name);
        let opening = Opening {
            config: &self.config,
            name,
            dir: &dir,
            token_hash: self.home.token_hash(),
            seal: self.seal.clone(),
            channel: channel.clone(),
            checkpointer: self.checkpointer.clone(),
            payload_readers: self.payload_readers.clone(),
            verifier: self.verifier.clone(),
            memory: self.memory.clone(),
            cluster: self.cluster.clone().filter(|_| !self.config.parts_in_log),
        };
        let (space, restart) = opening.open(|log| self.sequencer(name, &dir, founder, &channel, log))?;
        let handle = Handle {
            shared: space.shared.clone(),
            channel: channel.clone(),
            reads_stale: false,
            access: None,
        };
        let opened = Message::Open(Box::new(space));
        match &mut *locked(&self.waiting) {
            Some(waiting) => waiting.push((channel.clone(), opened)),
            None => drop(channel.send(opened)),
        }
        locked(&self.restarts).push(restart);
        spaces.insert(name.to_owned(), handle.clone());
        self.space_count.send_replace(spaces.len());
        Ok(handle)
    }

    fn open_proxy(&self, name: &str, remote: Arc<dyn Remote>) -> Result<Handle, StartError> {
        let Config { space, logs, source, queue_requests, queue_bytes, batch_bytes, .. } =
            self.config.clone();
        if name != space {
            return Err(StartError::NotServed(format!(
                "this proxy serves only `{space}`; use `--space {space}`"
            )));
        }
        let limits = intake::Limits { requests: queue_requests, bytes: queue_bytes };
        let (dir, readers) = (self.home.space(name), self.payload_readers.clone());
        let mut shared = Shared::new(name, &dir, logs, source, limits, batch_bytes, readers);
        shared.verifier = self.verifier.clone();
        let (shared, channel) = remote::start(shared, remote, self.home.token_hash(), &self.runtimes[0]);
        Ok(Handle { shared, channel, reads_stale: false, access: None })
    }

    /// What decides the order of a space's entries.
    fn sequencer(
        &self,
        name: &str,
        dir: &Path,
        founder: bool,
        channel: &LoopChannel,
        log: &dyn synod_log::Log,
    ) -> Result<Box<dyn Sequencer>, StartError> {
        if let Some(open) = &self.config.sequencer {
            return open(dir, log);
        }
        let Some(cluster) = &self.cluster else { return Ok(Box::new(Alone)) };
        let (to, on_fatal) = (channel.to.clone(), self.config.on_fatal.clone());
        let wake = Arc::new(move || drop(to.send(Message::Nudge)));
        let clock = Arc::new(SharedClock::new(self.config.source.clone()));
        let logs = &*self.config.logs;
        let opening = cluster::Opening { name, dir, logs, founder, clock: clock.clone(), wake, on_fatal };
        let (group, base) = cluster.start(opening, log)?;
        Ok(Box::new(Quorum::new(group, base, clock)))
    }

    /// Resolves when this member of a cluster has copied a space that was too far behind. Then stop the node and open it again, so that it uses the copy.
    pub async fn renewed(&self) {
        match &self.cluster {
            Some(cluster) => drop(cluster.renewed.subscribe().wait_for(|renewed| *renewed).await),
            None => std::future::pending().await,
        }
    }

    /// The names of all spaces, sorted.
    pub fn spaces(&self) -> Vec<String> {
        locked(&self.spaces).keys().cloned().collect()
    }

    /// The handles of all spaces, sorted by name.
    pub(crate) fn handles(&self) -> Vec<Handle> {
        locked(&self.spaces).values().cloned().collect()
    }

    /// Changes whenever a space is created.
    pub(crate) fn space_count(&self) -> watch::Receiver<usize> {
        self.space_count.subscribe()
    }

    /// The `nth` part of the memory that was free at the start, but not less than `least`: the size limit of a buffer.
    pub(crate) fn part_of_memory(&self, nth: u64, least: usize) -> usize {
        usize::try_from(self.memory.part(nth, least as u64)).unwrap_or(usize::MAX)
    }

    /// Whether webhooks may go to private addresses.
    pub(crate) fn pushes_to_private(&self) -> bool {
        self.config.push_to_private
    }

    /// The owner's bearer token.
    pub fn token(&self) -> &str {
        self.home.token()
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
    pub(crate) fn announce_redis(&self, url: String) {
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
    pub(crate) fn notices(&self) -> Arc<Notices> {
        self.notices.clone()
    }

    /// The status of the node and all its spaces.
    pub fn status(&self) -> NodeStatus {
        let spaces: Vec<SpaceStatus> = locked(&self.spaces).values().map(Handle::status).collect();
        let trouble = self.cluster.as_ref().and_then(|cluster| cluster.trouble());
        let works = trouble.is_none();
        let degraded: Vec<String> = spaces
            .iter()
            .flat_map(|space| space.degraded.iter().map(|why| format!("{}: {why}", space.space)))
            .chain(self.not_served().map(|(name, error)| Self::not_served_message(name, error)))
            .chain(self.notices.now())
            .chain(trouble)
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
    pub(crate) fn fatal(&self, what: &str) {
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
        // The checkpointer ends when its channel closes; it is not joined.
        let loops: Vec<_> = locked(&self.threads).drain(..).skip(1).collect();
        if loops.is_empty() {
            return;
        }
        if let Some(cluster) = &self.cluster {
            cluster.hand_over();
        }
        locked(&self.spaces).values().for_each(|handle| handle.shared.stopping.store(true, Relaxed));
        self.loops.iter().for_each(|channel| drop(channel.send(Message::Stop)));
        // A task on a loop may drop the last reference.
        for thread in loops.into_iter().filter(|thread| thread.thread().id() != std::thread::current().id()) {
            let _ = thread.join();
        }
        if let Some(cluster) = &self.cluster {
            cluster.stop();
        }
        self.home.retire();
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
    crate::task::thread(name, Box::new(run)).map_err(StartError::io("start", "a thread"))
}
