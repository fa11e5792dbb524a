//! The part of a space that any thread may read, and the admission of requests to its loop.
//!
//! Rights and the secret for salts are a snapshot that the loop publishes when they change, so that callers are authenticated without the loop.
//! Limits are enforced here, before the channel, so that an overloaded node answers at once.

use super::channel::{Inquiry, LoopChannel, Message};
use super::clock::Source;
use crate::cluster::{Cluster, parts};
use crate::node::Fault;
use crate::node::handle::{Asked, Submission};
use crate::node::memory::{Memory, Weight};
use crate::node::remote::Proxy;
use crate::node::status::{Count, Histogram, SpaceStatus};
use crate::read::history::{History, PayloadReaders};
use crate::read::projections::Projections;
use crate::store::logs::Logs;
use crate::submit::intake::{Depth, Item, Limits};
use crate::submit::pending::Pending;
use crate::submit::seal::Seal;
use crate::submit::verifier;
use crate::submit::verifier::Verifier;
use crate::support::mutex::locked;
use std::collections::{BTreeMap, HashMap};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use synod_core::catalogue::{self, Class, Spec};
use synod_core::fold::Fold;
use synod_core::ids::Index;
use synod_core::machines::mail::Pushes;
use synod_core::rights::{Principal, Role};
use tokio::sync::{oneshot, watch};

/// The rights as of the last durable change.
#[derive(Debug, Default)]
pub(crate) struct Rights {
    /// Principals by the hash of their tokens, and when a token expires.
    by_token: BTreeMap<[u8; 32], (Arc<str>, u64)>,
    pub by_name: HashMap<Box<str>, Principal>,
    /// The secret for salts of requests with a key; `None` if it was erased.
    pub secret: Option<[u8; 32]>,
    /// The maximum size of a payload according to the settings; zero before genesis.
    pub body_max: u64,
    /// Whether webhooks are enabled.
    pub pushes: bool,
}

impl Rights {
    pub fn of(fold: &Fold) -> Rights {
        let mut rights =
            Rights { secret: fold.secret().and_then(|secret| secret.try_into().ok()), ..Rights::default() };
        rights.body_max = fold.settings().body_max_bytes;
        rights.pushes = fold.settings().push_max > 0;
        for (name, principal) in fold.principals() {
            let until = principal.until.map_or(u64::MAX, |until| until.0);
            if let Some(former) = &principal.former {
                rights.by_token.insert(former.token, (name.into(), former.until.0.min(until)));
            }
            if let Some(token) = principal.token {
                rights.by_token.insert(token, (name.into(), until));
            }
            rights.by_name.insert(name.into(), principal.clone());
        }
        rights
    }

    /// The rights in a proxy: one token, for one principal. Its real rights are checked by the other nodes.
    pub fn of_proxy(principal: &str, token: [u8; 32], secret: [u8; 32]) -> Rights {
        Rights {
            by_token: [(token, (principal.into(), u64::MAX))].into(),
            by_name: [(principal.into(), Principal::new(Role::Agent))].into(),
            secret: Some(secret),
            body_max: u64::MAX,
            pushes: false,
        }
    }

    /// The principal of a token that is valid at this time, in milliseconds since 1970.
    pub fn holder(&self, token: &[u8; 32], now: u64) -> Option<&Arc<str>> {
        self.by_token.get(token).filter(|(_, until)| *until > now).map(|(name, _)| name)
    }

    /// When a token ends, in milliseconds since 1970; zero if it is unknown.
    pub fn until(&self, token: &[u8; 32]) -> u64 {
        self.by_token.get(token).map_or(0, |(_, until)| *until)
    }

    /// The rights of the principal of a token that is valid at this time.
    pub fn of_token(&self, token: &[u8; 32], now: u64) -> Option<&Principal> {
        self.by_name.get(&**self.holder(token, now)?)
    }

    /// Whether `principal` may read events of `machine` about a thing called `name`.
    pub fn may_hear(&self, principal: &str, machine: &str, name: impl FnOnce() -> String) -> bool {
        let Some(rights) = self.by_name.get(principal) else { return false };
        let Some(spec) = catalogue::queries().find(|spec| spec.machine == machine) else { return false };
        let spec = Spec { right: catalogue::Right::Read, ..*spec };
        let name = if rights.prefixes.is_empty() { String::new() } else { name() };
        // A principal limited to prefixes may only read events whose names match one.
        (rights.prefixes.is_empty() || !name.is_empty()) && rights.allow(principal, &spec, &name).is_ok()
    }
}

/// How far the event log can be read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct Published {
    /// The newest durable index in the event log's files.
    pub index: u64,
    /// The node has stopped; nothing more will be added.
    pub stopped: bool,
}

/// Counters maintained by the loop.
#[derive(Debug, Default)]
pub(crate) struct Numbers {
    pub index: Count,
    pub entries: Count,
    pub epoch: Count,
    pub time: Count,
    /// System clock minus replicated time at the newest entry, as two's complement.
    pub lag: Count,
    pub parked: Count,
    pub requests: Count,
    pub entries_written: Count,
    pub pulses: Count,
    pub withdrawn: Count,
    pub batch_last: Count,
    pub batch_max: Count,
    pub log_bytes: Count,
    pub trail_bytes: Count,
    pub checkpoint_index: Count,
    pub checkpoint_bytes: Count,
    pub checkpoints_made: Count,
    pub rewritten: Count,
    pub given_back: Count,
    pub dead_bytes: Count,
    pub erasures: Count,
    pub overloaded: Count,
    pub full: Count,
    pub deadlines: Count,
    pub listeners: Count,
    pub restart_requests: Count,
    pub restart_ms: Count,
    pub syncs: Histogram,
}

/// The part of a space that any thread may read. See the [module](self).
pub(crate) struct Shared {
    pub name: String,
    /// The space's directory.
    pub dir: PathBuf,
    pub logs: Arc<dyn Logs>,
    pub source: Arc<dyn Source>,
    rights: RwLock<Arc<Rights>>,
    /// Notifies after each change of `rights`.
    pub rights_changed: watch::Sender<()>,
    pub normal: Depth,
    pub reserved: Depth,
    pub questions: Depth,
    /// The maximum size of a request in bytes.
    pub request_max: usize,
    pub stopping: AtomicBool,
    /// Whether the space is deleted. The checkpointer holds the lock while it works on its files.
    pub is_deleted: Mutex<bool>,
    pub numbers: Numbers,
    pub published: watch::Sender<Published>,
    /// The newest durable index, for callers that wait for changes.
    pub news: watch::Sender<u64>,
    /// For each machine, the newest durable index at which it emitted an event.
    pub announced: [Count; 32],
    /// Digests of all outcomes at the newest checkpoints, by index.
    pub marks: Mutex<BTreeMap<u64, String>>,
    pub history: History,
    pub payload_readers: PayloadReaders,
    pub projections: Arc<Projections>,
    pub verifier: Verifier,
    /// The parts of artefacts on this node, and the nodes that have the others.
    pub store: parts::Store,
    pub cluster: Option<Arc<Cluster>>,
    pub repair: Mutex<parts::Repair>,
    /// Set if other nodes keep the space.
    pub proxy: Option<Arc<Proxy>>,
    degraded: Mutex<Vec<String>>,
    /// Only one query of past state runs at a time, because each keeps a whole fold in memory.
    pub past: Mutex<crate::read::past::Recent>,
    submissions: AtomicU64,
    /// Seals secrets before they are written to the log.
    pub seal: Arc<Seal>,
    /// Whether endpoints may have private addresses.
    pub push_to_private: bool,
    /// The unique ID of the space, after genesis.
    pub id: OnceLock<Box<str>>,
    /// The memory accounting of the node, and the share of this space.
    pub memory: Arc<Memory>,
    pub weight: Weight,
    /// Answers leave before the log is flushed, because a majority has the entries.
    pub flushes_late: AtomicBool,
    /// The state of webhook deliveries.
    pub pushes: watch::Sender<Pushes>,
}

impl std::fmt::Debug for Shared {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Shared").field("name", &self.name).finish_non_exhaustive()
    }
}

impl Shared {
    pub fn new(
        name: &str,
        dir: &Path,
        logs: Arc<dyn Logs>,
        source: Arc<dyn Source>,
        limits: Limits,
        request_max: usize,
        payload_readers: PayloadReaders,
    ) -> Shared {
        let history = History::new(logs.clone(), &dir.join("log"));
        Shared {
            name: name.to_owned(),
            dir: dir.to_owned(),
            logs,
            source,
            rights: RwLock::default(),
            rights_changed: watch::Sender::default(),
            normal: Depth::new(limits),
            reserved: Depth::new(limits),
            questions: Depth::new(limits),
            request_max,
            stopping: AtomicBool::new(false),
            is_deleted: Mutex::default(),
            numbers: Numbers::default(),
            published: watch::Sender::new(Published::default()),
            news: watch::Sender::new(0),
            announced: Default::default(),
            marks: Mutex::default(),
            history,
            payload_readers,
            projections: Arc::default(),
            verifier: Verifier::default(),
            store: parts::Store::new(dir),
            cluster: None,
            repair: Mutex::default(),
            proxy: None,
            degraded: Mutex::default(),
            past: Mutex::default(),
            submissions: AtomicU64::new(1),
            seal: Arc::new(Seal::new(dir)),
            push_to_private: false,
            id: OnceLock::new(),
            memory: Arc::default(),
            weight: Weight::default(),
            flushes_late: AtomicBool::new(false),
            pushes: watch::Sender::default(),
        }
    }

    pub fn event_log_dir(&self) -> PathBuf {
        self.dir.join("trail")
    }

    pub fn log_dir(&self) -> PathBuf {
        self.dir.join("log")
    }

    /// The file of [`crate::read::history::Points`].
    pub fn history_file(&self) -> PathBuf {
        self.dir.join("history")
    }

    pub fn checkpoint_dir(&self) -> PathBuf {
        self.dir.join("checkpoints")
    }

    /// Does work on the files of the space, unless it is deleted. A deletion waits for it.
    pub fn with_files<T>(&self, work: impl FnOnce() -> T) -> Option<T> {
        let is_deleted = locked(&self.is_deleted);
        (!*is_deleted).then(work)
    }

    pub fn rights(&self) -> Arc<Rights> {
        self.rights.read().unwrap_or_else(PoisonError::into_inner).clone()
    }

    pub fn publish_rights(&self, rights: Rights) {
        *self.rights.write().unwrap_or_else(PoisonError::into_inner) = Arc::new(rights);
        self.rights_changed.send_replace(());
    }

    /// Sets or clears the problem with the subject `about`.
    pub fn degrade(&self, about: &str, why: Option<String>) {
        let mut degraded = locked(&self.degraded);
        let line = why.map(|why| format!("{about}: {why}"));
        let old = degraded.iter().position(|line| line.starts_with(about));
        match (old, line) {
            (Some(at), Some(line)) => degraded[at] = line,
            (Some(at), None) => drop(degraded.remove(at)),
            (None, Some(line)) => degraded.push(line),
            (None, None) => {}
        }
    }

    /// The queue limits of a priority.
    pub fn depth(&self, class: Class) -> &Depth {
        match class {
            Class::Normal => &self.normal,
            Class::Reserved => &self.reserved,
            Class::Query => &self.questions,
        }
    }

    pub fn stopped() -> Fault {
        Fault::Unavailable("the node is stopping; retry when it has restarted".to_owned())
    }

    /// Accepts a request, or returns a fault at once. It waits no longer than `until`, the end of its token.
    pub fn admit(self: &Arc<Self>, channel: &LoopChannel, mut submission: Submission, until: u64) -> Pending {
        let is_signed = verifier::concerns(&mut submission.request);
        let bytes = submission.request.size();
        if self.stopping.load(Relaxed) {
            return Pending::early(Self::stopped());
        }
        // Check the limit that callers know first. The fold would refuse such a request as well, but only after writing it to the log permanently.
        let (longest, allowed) = (submission.request.payload_longest(), self.rights().body_max);
        if longest > allowed && submission.request.payload_count > 0 {
            return Pending::early(Fault::TooLarge { bytes: longest as usize, max: allowed as usize });
        }
        if bytes > self.request_max {
            return Pending::early(Fault::TooLarge { bytes, max: self.request_max });
        }
        if let Some(exhausted) = self.exhausted(&submission) {
            return Pending::early(exhausted);
        }
        if !self.depth(submission.class).enter(bytes) {
            self.numbers.overloaded.add(1);
            return Pending::early(self.overloaded(submission.class));
        }
        let (answer, settled) = oneshot::channel();
        let id = self.submissions.fetch_add(1, Relaxed);
        let gone = submission.spec.waits().then(|| (channel.clone(), id));
        let item = Box::new(Item { id, submission, answer, until });
        let is_sent = match &self.cluster {
            Some(cluster) if parts::may_carry(&item.submission) => {
                cluster.spawn(parts::submit(self.clone(), channel.clone(), item, is_signed));
                true
            }
            _ => self.pass_on(channel, item, is_signed),
        };
        if is_sent { Pending::new(settled, gone) } else { Pending::early(Self::stopped()) }
    }

    /// Sends an admitted request to the verifier or the loop; false if they have ended.
    pub fn pass_on(self: &Arc<Self>, channel: &LoopChannel, item: Box<Item>, is_signed: bool) -> bool {
        let (class, bytes) = (item.submission.class, item.size());
        let is_sent = match is_signed {
            true => self.verifier.take(self.clone(), channel.clone(), item),
            false => channel.send(Message::Submit(channel.space, item)),
        };
        if !is_sent {
            self.depth(class).leave(bytes);
        }
        is_sent
    }

    /// The fault if memory is used up and this request would store something. Claims are still accepted, because they lead to tasks being finished.
    fn exhausted(&self, submission: &Submission) -> Option<Fault> {
        let takes = submission.spec.waits() && submission.request.payload_count == 0;
        if submission.class == Class::Normal && !takes { self.memory.refusal() } else { None }
    }

    /// The estimated time to process the waiting requests.
    fn overloaded(&self, class: Class) -> Fault {
        let per_sync = self.numbers.syncs.percentile(50.0).max(200);
        let syncs = self.depth(class).requests.get() / 256 + 1;
        Fault::Overloaded { retry_after_ms: (syncs * per_sync / 1000).clamp(50, 5_000) }
    }

    pub fn ask(
        &self,
        channel: &LoopChannel,
        principal: &str,
        query: Vec<u8>,
        spec: &'static Spec,
        (min_index, stale): (Option<u64>, bool),
    ) -> Asked {
        let (answer, asked) = oneshot::channel();
        if self.stopping.load(Relaxed) {
            return Asked::early(Self::stopped());
        }
        if !self.questions.enter(query.len()) {
            self.numbers.overloaded.add(1);
            return Asked::early(self.overloaded(Class::Query));
        }
        let question = Inquiry {
            principal: principal.into(),
            query,
            reply: spec.reply,
            machine: spec.machine_tag,
            min_index: Index(min_index.unwrap_or(0)),
            stale,
            since: self.source.elapsed(),
            answer,
        };
        match channel.send(Message::Ask(channel.space, Box::new(question))) {
            true => Asked(asked),
            false => Asked::early(Self::stopped()),
        }
    }

    pub fn status(&self) -> SpaceStatus {
        let n = &self.numbers;
        let pushes = *self.pushes.borrow();
        let mut degraded = locked(&self.degraded).clone();
        degraded.extend(self.memory.refusal().map(|exhausted| format!("memory: {exhausted}")));
        SpaceStatus {
            space: self.name.clone(),
            index: n.index.get(),
            entries: n.entries.get(),
            epoch: n.epoch.get(),
            time: n.time.get(),
            lag_ms: n.lag.get() as i64,
            parked: n.parked.get(),
            work_queued: self.normal.requests.get(),
            relief_queued: self.reserved.requests.get(),
            requests: n.requests.get(),
            entries_written: n.entries_written.get(),
            pulses: n.pulses.get(),
            withdrawn: n.withdrawn.get(),
            batch_last: n.batch_last.get(),
            batch_max: n.batch_max.get(),
            syncs: n.syncs.count(),
            sync_p50_us: n.syncs.percentile(50.0),
            sync_p99_us: n.syncs.percentile(99.0),
            log_bytes: n.log_bytes.get(),
            trail_bytes: n.trail_bytes.get(),
            checkpoint_index: n.checkpoint_index.get(),
            checkpoint_bytes: n.checkpoint_bytes.get(),
            checkpoints_made: n.checkpoints_made.get(),
            parts_rewritten: n.rewritten.get(),
            bytes_given_back: n.given_back.get(),
            bytes_dead: n.dead_bytes.get(),
            erasures_under_way: n.erasures.get(),
            artefacts: locked(&self.repair).usage,
            artefact_parts_damaged: self.store.damaged.load(std::sync::atomic::Ordering::Relaxed),
            overloaded: n.overloaded.get(),
            full: n.full.get(),
            deadlines: n.deadlines.get(),
            listeners: n.listeners.get(),
            restart_requests: n.restart_requests.get(),
            restart_ms: n.restart_ms.get(),
            push_endpoints: pushes.endpoints,
            push_open: pushes.open,
            push_disabled: pushes.disabled,
            push_in_flight: pushes.in_flight,
            push_started: pushes.started,
            push_delivered: pushes.delivered,
            push_failed: pushes.failed,
            push_unknown: pushes.unknown,
            degraded,
        }
    }
}
