//! A simulated machine with one space.

use super::dice::Chance;
use super::{BEGIN_MS, TOKEN};
use crate::common::clock::Driven;
use crate::common::memory::Memory;
use crate::handle::Handle;
use crate::node::config::Config;
use crate::node::start::Opening;
use crate::space::answers::payload_reader::PayloadReaders;
use crate::space::queues::channel::{LoopChannel, Message};
use crate::space::queues::verifier::Verifier;
use crate::space::sequencer::Sequencer;
use crate::space::upkeep::checkpointer::{Checkpointer, Order as CheckpointOrder};
use crate::space::{Fatal, Space};
use crate::store::logs::{Logs, View};
use crate::store::seal::Seal;
use std::path::Path;
use std::sync::{Arc, Mutex, mpsc};
use synod_log::logs::disk::Viewer;
use synod_log::logs::disk::simulated::{SimulatedDisk, Survival};
use synod_log::{DiskLog, Log, Options};

/// The disk of a machine, which is replaced by what survives when it crashes.
#[derive(Default)]
pub struct Disk(Mutex<SimulatedDisk>);

impl std::fmt::Debug for Disk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Disk")
    }
}

impl Disk {
    pub fn now(&self) -> SimulatedDisk {
        self.0.lock().unwrap().clone()
    }

    pub fn crash(&self, survival: Survival) {
        let survived = self.now().after_crash(survival);
        *self.0.lock().unwrap() = survived;
    }
}

impl Logs for Disk {
    fn open(&self, dir: &Path) -> Result<Box<dyn Log>, synod_log::Fault> {
        let files = Arc::new(self.now());
        let options = Options { segment_min: 64 << 10, reserve: 16 << 10, files, ..Options::default() };
        Ok(Box::new(DiskLog::open(dir, options)?))
    }
    fn view(&self, dir: &Path) -> Result<Box<dyn View>, synod_log::Fault> {
        Ok(Box::new(Viewer::open_on(dir, Arc::new(self.now()))?))
    }
}

/// One machine: its disk, which survives crashes, and its node.
pub struct Machine {
    pub dir: tempfile::TempDir,
    pub disk: Arc<Disk>,
    /// The disk fails soon.
    pub dies: bool,
    pub config: Config,
    pub clock: Arc<Driven>,
    pub channel: LoopChannel,
    pub inbox: tokio::sync::mpsc::UnboundedReceiver<Message>,
    pub to_checkpointer: mpsc::Sender<CheckpointOrder>,
    pub orders: mpsc::Receiver<CheckpointOrder>,
    pub checkpointer: Checkpointer,
    pub space: Option<Space>,
}

impl Machine {
    pub fn new(nth: usize, chance: &mut Chance) -> Machine {
        let dir = tempfile::tempdir().unwrap();
        std::fs::create_dir(dir.path().join("log")).unwrap();
        // System clocks differ, some by an hour.
        let off = [0, 40, 3_000, 3_600_000][chance.below(4)];
        let (disk, clock) = (Arc::new(Disk::default()), Arc::new(Driven::at(BEGIN_MS + off)));
        let mut config = Config::new(dir.path());
        (config.logs, config.source) = (disk.clone(), clock.clone());
        let ((to, inbox), (to_checkpointer, orders)) =
            (tokio::sync::mpsc::unbounded_channel(), mpsc::channel());
        let channel = LoopChannel { to, space: nth as u32 };
        Machine {
            dir,
            disk,
            dies: false,
            config,
            clock,
            channel,
            inbox,
            to_checkpointer,
            orders,
            checkpointer: Checkpointer::default(),
            space: None,
        }
    }

    /// Starts the node from its disk.
    pub fn start(&mut self, sequencer: impl FnOnce(&dyn Log) -> Box<dyn Sequencer>) {
        let mut space = self.open(sequencer);
        space.opened().unwrap_or_else(|Fatal(what)| panic!("{what}"));
        self.space = Some(space);
    }

    /// Opens the space, which no loop has yet.
    pub fn open(&mut self, sequencer: impl FnOnce(&dyn Log) -> Box<dyn Sequencer>) -> Space {
        std::iter::from_fn(|| self.inbox.try_recv().ok())
            .chain(self.orders.try_iter().map(|_| Message::Nudge))
            .for_each(drop);
        let opening = Opening {
            uptime: None,
            cluster: None,
            config: &self.config,
            name: "default",
            dir: self.dir.path(),
            token_hash: TOKEN,
            seal: Arc::new(Seal::new(self.dir.path())),
            channel: self.channel.clone(),
            checkpointer: self.to_checkpointer.clone(),
            payload_readers: PayloadReaders::new().0,
            verifier: Verifier::default(),
            memory: Arc::new(Memory::new(Some(1 << 40))),
        };
        opening.open(|log| Ok(sequencer(log))).unwrap_or_else(|error| panic!("{error}")).0
    }

    /// One turn of the loop for this space.
    pub fn turn(&mut self) -> Result<(), Fatal> {
        let Some(space) = &mut self.space else { return Ok(()) };
        std::iter::from_fn(|| self.inbox.try_recv().ok()).try_for_each(|message| space.take(message))?;
        self.orders.try_iter().for_each(|order| self.checkpointer.take(order));
        match space.has_work() {
            true => space.turn(),
            false => space.look_at_clock().map(drop),
        }
    }

    pub fn handle(&self) -> Handle {
        let shared = self.space.as_ref().unwrap().shared.clone();
        Handle { shared, channel: self.channel.clone(), reads_stale: false, access: None }
    }

    /// Index, state and event log, which must be equal on all replicas.
    pub fn end(&mut self) -> (u64, String, Vec<u8>) {
        let space = self.space.as_mut().unwrap();
        let (index, state) = space.outcome();
        let mut event_log: Vec<_> = std::fs::read_dir(self.dir.path().join("trail")).unwrap().collect();
        event_log.sort_by_key(|file| file.as_ref().unwrap().path());
        let event_log =
            event_log.into_iter().flat_map(|file| std::fs::read(file.unwrap().path()).unwrap()).collect();
        (index, state, event_log)
    }
}
