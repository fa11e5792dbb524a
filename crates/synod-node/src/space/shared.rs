//! The part of a space that any thread may read.
//!
//! Rights and the secret for salts are a snapshot that the loop publishes when they change, so that callers are authenticated without the loop.

pub(crate) mod callers;
pub(crate) mod news;
pub(crate) mod numbers;
pub(crate) mod rights;

use super::answers::Answers;
use super::answers::payload_reader::PayloadReaders;
use super::proxy::Proxy;
use super::queues::Queues;
use super::queues::channel::{Inquiry, LoopChannel, Message};
use super::queues::intake::{Item, Limits};
use crate::cluster::Cluster;
use crate::common::clock::Source;
use crate::common::fault::Fault;
use crate::common::memory::{Memory, Weight};
use crate::common::request::Asked;
use crate::space::shared::numbers::Numbers;
use crate::space::shared::rights::Rights;
use crate::store::files::Files;
use crate::store::logs::Logs;
use crate::store::parts::dedup;
use crate::support::mutex::locked;
use news::News;
use std::path::Path;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::sync::{Arc, Mutex, OnceLock, PoisonError, RwLock};
use synod_core::catalogue::{Class, Spec};
use synod_core::ids::Index;
use synod_core::parts::Part;
use tokio::sync::{oneshot, watch};

/// The part of a space that any thread may read. See the [module](self).
pub(crate) struct Shared {
    pub name: String,
    pub files: Files,
    pub queues: Queues,
    pub answers: Answers,
    pub news: News,
    pub source: Arc<dyn Source>,
    rights: RwLock<Arc<Rights>>,
    /// Notifies after each change of `rights`.
    pub rights_changed: watch::Sender<()>,
    pub numbers: Numbers,
    pub cluster: Option<Arc<Cluster>>,
    /// Set if other nodes keep the space.
    pub proxy: Option<Arc<Proxy>>,
    degraded: Mutex<Vec<String>>,
    /// Whether endpoints may have private addresses.
    pub push_to_private: bool,
    /// The unique ID of the space, after genesis.
    pub id: OnceLock<Box<str>>,
    /// The memory accounting of the node, and the share of this space.
    pub memory: Arc<Memory>,
    pub weight: Weight,
    pub uptime: Option<Arc<crate::store::uptime::Uptime>>,
    pub callers: callers::Callers,
    /// Answers leave before the log is flushed, because a majority has the entries.
    pub flushes_late: AtomicBool,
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
        Shared {
            name: name.to_owned(),
            files: Files::new(dir, logs),
            queues: Queues::new(limits, request_max),
            answers: Answers { payload_readers, projections: Arc::default(), past: Mutex::default() },
            news: News::default(),
            source,
            rights: RwLock::default(),
            rights_changed: watch::Sender::default(),
            numbers: Numbers::default(),
            cluster: None,
            proxy: None,
            degraded: Mutex::default(),
            push_to_private: false,
            id: OnceLock::new(),
            memory: Arc::default(),
            weight: Weight::default(),
            uptime: None,
            callers: Default::default(),
            flushes_late: AtomicBool::new(false),
        }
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

    pub fn stopped() -> Fault {
        Fault::Unavailable("the node is stopping; retry when it has restarted".to_owned())
    }

    /// Sends an admitted request to the verifier or the loop; false if they have ended.
    pub fn pass_on(self: &Arc<Self>, channel: &LoopChannel, item: Box<Item>, is_signed: bool) -> bool {
        let (class, bytes) = (item.submission.class, item.size());
        let is_sent = match is_signed {
            true => self.queues.verifier.take(self.clone(), channel.clone(), item),
            false => channel.send(Message::Submit(channel.space, item)),
        };
        if !is_sent {
            self.queues.depth(class).leave(bytes);
        }
        is_sent
    }

    /// The estimated time to process the waiting requests.
    pub(crate) fn overloaded(&self, class: Class) -> Fault {
        let per_sync = self.numbers.syncs.percentile(50.0).max(200);
        let syncs = self.queues.depth(class).requests.get() / 256 + 1;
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
        if self.queues.stopping.load(Relaxed) {
            return Asked::early(Self::stopped());
        }
        if !self.queues.questions.enter(query.len()) {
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
}

impl Shared {
    /// Whether parts of this space can be outside of its log.
    pub(crate) fn has_parts(&self) -> bool {
        self.cluster.is_some() || self.files.parts.exists()
    }

    /// Those of the needed parts that a backup copies as files, and the lost ones, which must not prevent that.
    pub(crate) fn copyable(&self, needed: Vec<Part>) -> (Vec<Part>, Vec<Part>) {
        let lost = locked(&self.files.repair).lost.clone();
        let (mut lost, mut needed): (Vec<Part>, Vec<Part>) =
            needed.into_iter().partition(|part| lost.contains(&(part.id, part.index)));
        needed.retain(|part| self.cluster.is_some() || self.files.parts.has(&part.id));
        [&mut needed, &mut lost].into_iter().for_each(dedup);
        lost.retain(|part| needed.binary_search_by_key(&part.id, |other| other.id).is_err());
        (needed, lost)
    }
}
