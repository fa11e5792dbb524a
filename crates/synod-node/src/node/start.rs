//! Opens a space from its directory.
//!
//! ```text
//!   log ─▶ newest valid checkpoint that the event log reaches ─▶ fold the rest of the log, complete the event log
//!       ─▶ an epoch entry (with genesis if the log is new) ─▶ the loop
//! ```

use crate::cluster::Cluster;
use crate::common::fault::StartError;
use crate::common::memory::Memory;
use crate::common::request::own;
use crate::node::config::Config;
use crate::space::answers::payload_reader::PayloadReaders;
use crate::space::queues::channel::LoopChannel;
use crate::space::queues::intake::{Batch, Limits};
use crate::space::queues::verifier::Verifier;
use crate::space::replica::{Opened, Replica};
use crate::space::sequencer::Sequencer;
use crate::space::shared::Shared;
use crate::space::upkeep::checkpointer::Order;
use crate::space::{Fatal, Setup, Space};
use crate::store::damage::{consistency, repairs};
use crate::store::seal::Seal;
use crate::support::random;
use std::path::Path;
use std::sync::atomic::Ordering::Relaxed;
use std::sync::{Arc, mpsc};
use std::time::Instant;
use synod_core::entry::{RAW, Request};
use synod_core::fold::FOLD_VERSION;
use synod_core::machines::space as verbs;
use synod_core::settings;
use synod_core::vote::hex;
use synod_log::Log;

/// The arguments for opening a space.
pub(crate) struct Opening<'a> {
    pub config: &'a Config,
    pub name: &'a str,
    pub dir: &'a Path,
    pub token_hash: [u8; 32],
    pub seal: Arc<Seal>,
    pub channel: LoopChannel,
    pub checkpointer: mpsc::Sender<Order>,
    pub payload_readers: PayloadReaders,
    pub verifier: Verifier,
    pub memory: Arc<Memory>,
    pub uptime: Option<Arc<crate::store::uptime::Uptime>>,
    pub cluster: Option<Arc<Cluster>>,
}

/// The result of opening a space.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Restart {
    /// The space.
    pub space: String,
    /// The index of the checkpoint that was loaded; zero if there was none.
    pub checkpoint: u64,
    /// Entries folded after it.
    pub entries: u64,
    /// Requests in them.
    pub requests: u64,
    /// How long it took, in milliseconds.
    pub ms: u64,
    /// The new epoch.
    pub epoch: u64,
}

impl std::fmt::Display for Restart {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Restart { space, checkpoint, entries, requests, ms, epoch } = self;
        write!(f, "space {space}: epoch {epoch}; ")?;
        match checkpoint {
            0 => write!(f, "folded {requests} requests in {entries} entries in {ms} ms"),
            _ => write!(
                f,
                "checkpoint at index {checkpoint}, then {requests} requests in {entries} entries, in {ms} ms"
            ),
        }
    }
}

impl Opening<'_> {
    /// Opens or creates the space. `sequencer` gets its log, which is not folded yet.
    pub fn open(
        self,
        sequencer: impl FnOnce(&dyn Log) -> Result<Box<dyn Sequencer>, StartError>,
    ) -> Result<(Space, Restart), StartError> {
        let begun = Instant::now();
        let Opening { config, name, dir, .. } = self;
        let log_fault = |source| StartError::Log { space: name.to_owned(), source };
        let whole = || {
            let missing = consistency::missing(dir, config.logs.view(&dir.join("log")));
            missing.map_err(StartError::io("read", dir))?.map_or(Ok(()), |what| Err(self.lost(what)))
        };
        // Opening would create a new log if the log is missing.
        if consistency::is_gone(dir) {
            whole()?;
        }
        let mut log = config.logs.open(&dir.join("log")).map_err(log_fault)?;
        whole()?;
        let request_max = log.entry_max().saturating_sub(64 << 10);
        let request_max = request_max.min(self.memory.part(32, 1 << 20) as usize);
        let queue_bytes = config.queue_bytes.min(self.memory.part(32, 1 << 20));
        let limits = Limits { requests: config.queue_requests, bytes: queue_bytes };
        let (logs, source) = (config.logs.clone(), config.source.clone());
        let mut shared =
            Shared::new(name, dir, logs, source, limits, request_max, self.payload_readers.clone());
        (shared.files.seal, shared.push_to_private) = (self.seal.clone(), config.push_to_private);
        (shared.queues.verifier, shared.memory) = (self.verifier.clone(), self.memory.clone());
        (shared.cluster, shared.uptime) = (self.cluster.clone(), self.uptime.clone());
        let Opened { replica, base, tail, referred, erasures } = Replica::open(&Arc::new(shared), &mut *log)?;
        if replica.fold.council().is_some() && config.sequencer.is_none() && !config.dissolves {
            let what = "a council keeps this space; start the node in the directory that has `council.json`";
            return Err(self.lost(what.to_owned()));
        }
        let (entries, requests, bytes) = tail;
        let genesis =
            (replica.fold.about().is_none() || config.dissolves).then(|| self.genesis()).transpose()?;
        let revocations = repairs::are_waiting(dir).then(|| repairs::revocations(&replica.fold));
        let sequencer = sequencer(&*log)?;
        replica.shared.flushes_late.store(!sequencer.is_alone(), Relaxed);
        let mut space = Space::new(Setup {
            channel: self.channel.clone(),
            sequencer,
            log,
            replica,
            checkpointer: self.checkpointer.clone(),
            batch: Batch { requests: config.batch_requests, bytes: config.batch_bytes },
            writer: u64::from_le_bytes(random::bytes().map_err(StartError::io("read", "/dev/urandom"))?)
                >> 11,
            genesis,
            checkpoint: base.as_ref().map_or((0, 0), |saved| (saved.index, saved.bytes)),
            grown: bytes,
            referred,
            erasures,
        });
        space.begin().map_err(|Fatal(what)| self.lost(what))?;
        if space.leads() {
            self.log_repairs(&mut space, &revocations.unwrap_or_default())?;
        }
        let ms = begun.elapsed().as_millis() as u64;
        let numbers = &space.shared.numbers;
        numbers.restart_requests.set(requests);
        numbers.restart_ms.set(ms);
        let checkpoint = base.map_or(0, |saved| saved.index);
        let epoch = numbers.epoch.get();
        Ok((space, Restart { space: name.to_owned(), checkpoint, entries, requests, ms, epoch }))
    }

    fn lost(&self, what: String) -> StartError {
        StartError::Fold { space: self.name.to_owned(), what }
    }

    /// Writes the repairs since the last start into the log. Warns if the token in the token file is unknown to the space.
    fn log_repairs(&self, space: &mut Space, revocations: &[Request]) -> Result<(), StartError> {
        let now = synod_core::ids::Millis(space.shared.source.wall_ms());
        let done = repairs::waiting(self.dir, revocations, now).map_err(StartError::io("read", self.dir))?;
        if !done.is_empty() {
            let full = space.write_own(&done).map_err(|Fatal(what)| self.lost(what))?;
            full.map_or(Ok(()), |full| Err(self.lost(full.to_string())))?;
            repairs::written(self.dir).map_err(StartError::io("write", self.dir))?;
        }
        if space.shared.rights().holder(&self.token_hash, 0).is_none() {
            let what = "the space does not know the token in the token file; create a new owner token with `synod repair token`";
            space.shared.degrade("token", Some(what.to_owned()));
        }
        Ok(())
    }

    /// The first request of a space.
    fn genesis(&self) -> Result<Request, StartError> {
        let failed = |error| StartError::io("read", "/dev/urandom")(error);
        let id = hex(&random::bytes::<16>().map_err(failed)?);
        let secret = random::bytes::<32>().map_err(failed)?;
        let salt = random::bytes::<16>().map_err(failed)?;
        let seed = u64::from_le_bytes(random::bytes().map_err(failed)?);
        let mut section = Request::default();
        section.payload(RAW, salt, &secret);
        let mut hasher = blake3::Hasher::new();
        let hash = *hasher.update(&salt).update(&secret).finalize().as_bytes();
        let payload = synod_core::entry::Payload {
            ordinal: 0,
            media: RAW,
            len: 32,
            hash: &hash,
            blobs: &[],
            bytes: None,
            origin: None,
        };
        let begins =
            |setting: &settings::Setting| verbs::Setting { name: setting.name, value: setting.default };
        let genesis = verbs::Genesis {
            id: &id,
            name: self.name,
            seed,
            owner: "owner",
            token: self.token_hash,
            secret: payload,
            fold_version: FOLD_VERSION,
            settings: settings::ALL.iter().map(begins).collect(),
        };
        let mut request = own(&verbs::Command::Genesis(genesis));
        (request.payloads, request.payload_count) = (section.payloads, section.payload_count);
        Ok(request)
    }
}
