//! Simulates three replicas in one thread, reproducibly by seed.
//!
//! ```text
//!   clients ──▶ Handle ──▶ space 0 · engine 0 · disk 0 ┐
//!      ▲                   space 1 · engine 1 · disk 1 ├── network: delays, loses, cuts links, limits bandwidth
//!      └── judge           space 2 · engine 2 · disk 2 ┘
//! ```
//!
//! Only the network, the disks and the clocks are simulated; spaces take messages and turns as in their loop, and Raft is the engine of the product.
//! A machine can crash at any call of its disk, which then keeps some of the writes that were not flushed.
//! At the end everything is delivered. Then all replicas must have the same state, which contains every acknowledged request once.
//!
//! `SYNOD_SEEDS=10000` runs that many seeds. A failure reports its seed, and `SYNOD_SEED=N` repeats it.

mod broken;
mod clients;
pub(crate) mod dice;
mod network;
mod returning;
mod slow;

use super::answers::payload_reader::PayloadReaders;
use super::queues::channel::{LoopChannel, Message};
use super::queues::pending::Pending;
use super::queues::verifier::Verifier;
use super::sequencer::quorum::Quorum;
use super::sequencer::{Alone, Sequencer};
use super::upkeep::checkpointer::{Checkpointer, Order as CheckpointOrder};
use super::{Fatal, Space};
use crate::common::clock::{Driven, SharedClock};
use crate::common::fault::Fault;
use crate::common::memory::Memory;
use crate::handle::Handle;
use crate::node::config::Config;
use crate::node::start::Opening;
use crate::store::logs::{Logs, View};
use crate::store::seal::Seal;
use broken::{Broken, Bug};
use clients::{Client, Judge, submission};
use dice::Chance;
use network::{Net, Node, Port};
use serde_json::json;
use std::path::Path;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex, mpsc};
use std::time::Duration;
use synod_log::logs::disk::Viewer;
use synod_log::logs::disk::simulated::{SimulatedDisk, Survival};
use synod_log::{DiskLog, Log, Options};
use synod_raft::{Contacts, Engine, Group as _, Journal, Member, Timing, Writer};
use tokio::runtime::Runtime;

/// The start time of the simulation.
const BEGIN_MS: u64 = 1_700_000_000_000;

/// The hash of the owner's token.
const TOKEN: [u8; 32] = [7; 32];

/// The disk of a machine, which is replaced by what survives when it crashes.
#[derive(Default)]
struct Disk(Mutex<SimulatedDisk>);

impl std::fmt::Debug for Disk {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Disk")
    }
}

impl Disk {
    fn now(&self) -> SimulatedDisk {
        self.0.lock().unwrap().clone()
    }

    fn crash(&self, survival: Survival) {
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
struct Machine {
    dir: tempfile::TempDir,
    disk: Arc<Disk>,
    /// The disk fails soon.
    dies: bool,
    config: Config,
    clock: Arc<Driven>,
    channel: LoopChannel,
    inbox: tokio::sync::mpsc::UnboundedReceiver<Message>,
    to_checkpointer: mpsc::Sender<CheckpointOrder>,
    orders: mpsc::Receiver<CheckpointOrder>,
    checkpointer: Checkpointer,
    space: Option<Space>,
}

impl Machine {
    fn new(nth: usize, chance: &mut Chance) -> Machine {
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
    fn start(&mut self, sequencer: impl FnOnce(&dyn Log) -> Box<dyn Sequencer>) {
        let mut space = self.open(sequencer);
        space.opened().unwrap_or_else(|Fatal(what)| panic!("{what}"));
        self.space = Some(space);
    }

    /// Opens the space, which no loop has yet.
    fn open(&mut self, sequencer: impl FnOnce(&dyn Log) -> Box<dyn Sequencer>) -> Space {
        std::iter::from_fn(|| self.inbox.try_recv().ok())
            .chain(self.orders.try_iter().map(|_| Message::Nudge))
            .for_each(drop);
        let opening = Opening {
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
    fn turn(&mut self) -> Result<(), Fatal> {
        let Some(space) = &mut self.space else { return Ok(()) };
        std::iter::from_fn(|| self.inbox.try_recv().ok()).try_for_each(|message| space.take(message))?;
        self.orders.try_iter().for_each(|order| self.checkpointer.take(order));
        match space.has_work() {
            true => space.turn(),
            false => space.look_at_clock().map(drop),
        }
    }

    fn handle(&self) -> Handle {
        let shared = self.space.as_ref().unwrap().shared.clone();
        Handle { shared, channel: self.channel.clone(), reads_stale: false, access: None }
    }

    /// Index, state and event log, which must be equal on all replicas.
    fn end(&mut self) -> (u64, String, Vec<u8>) {
        let space = self.space.as_mut().unwrap();
        let (index, state) = space.outcome();
        let mut event_log: Vec<_> = std::fs::read_dir(self.dir.path().join("trail")).unwrap().collect();
        event_log.sort_by_key(|file| file.as_ref().unwrap().path());
        let event_log =
            event_log.into_iter().flat_map(|file| std::fs::read(file.unwrap().path()).unwrap()).collect();
        (index, state, event_log)
    }
}

/// The simulation of one seed.
struct World {
    chance: Chance,
    bug: Bug,
    machines: Vec<Machine>,
    clients: Vec<Client>,
    judge: Judge,
    net: Net,
    engines: Vec<Option<Node>>,
    /// The tasks that send the heartbeats.
    pulses: Vec<Option<tokio::task::JoinHandle<()>>>,
    /// When the current flush of each journal began.
    flushes: Vec<Option<tokio::time::Instant>>,
    /// What writes the journals; none for a single node.
    writers: Vec<Option<Writer>>,
    /// The last field, so that it exists while engines are dropped.
    runtime: Runtime,
}

/// Random steps of a simulation.
const STEPS: usize = 800;

/// A task of the engines is idle after this many turns of the runtime.
const TURNS: usize = 4;

impl World {
    /// Three replicas, or sometimes a single node.
    fn new(seed: u64, bug: Bug) -> World {
        crate::support::random::SEEDED.set(Some(seed << 20));
        let mut chance = Chance(seed);
        let alone = bug == Bug::AnswersBeforeTheFlush || (bug == Bug::None && chance.one_in(5));
        let count = if alone { 1 } else { 3 };
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        let mut world = World {
            machines: (0..count).map(|nth| Machine::new(nth, &mut chance)).collect(),
            chance,
            bug,
            clients: (0..4).map(Client::new).collect(),
            judge: Judge::default(),
            net: Net::default(),
            engines: vec![None; count],
            pulses: (0..count).map(|_| None).collect(),
            flushes: vec![None; count],
            writers: (0..count).map(|_| None).collect(),
            runtime: runtime.unwrap(),
        };
        let handle = world.runtime.handle().clone();
        let _in_runtime = handle.enter();
        (0..count).for_each(|nth| world.start(nth));
        if let Some((first, _)) = world.engines[0].clone() {
            let members = (0..3).map(|id| (id, Member::default())).collect();
            world.runtime.spawn(async move { first.begin(members).await });
        }
        world
    }

    /// Crashes a machine, if it runs, and starts it again.
    fn start(&mut self, nth: usize) {
        let survival = match self.chance.below(3) {
            0 => Survival::Nothing,
            1 => Survival::Everything,
            _ => Survival::Some(self.chance.below(1 << 30) as u64),
        };
        self.machines[nth].space = None;
        self.machines[nth].disk.crash(survival);
        self.writers[nth] = None;
        self.pulses[nth].take().inspect(|pulses| pulses.abort());
        if let Some((engine, _)) = self.engines[nth].take() {
            self.runtime.block_on(engine.stop());
        }
        let (bug, is_cluster, seed) = (self.bug, self.machines.len() > 1, self.chance.below(1 << 30) as u64);
        let Config { logs, source, .. } = self.machines[nth].config.clone();
        let World { runtime, net, machines, engines, writers, pulses, .. } = self;
        let deadline = (bug == Bug::FixedDeadline).then_some(Duration::from_millis(100));
        let port = |is_pulse, deadline| Arc::new(Port { net: net.clone(), from: nth, is_pulse, deadline });
        machines[nth].dies = false;
        machines[nth].start(|log| {
            let inner: Box<dyn Sequencer> = match is_cluster {
                false => Box::new(Alone),
                true => {
                    let wake: synod_raft::Wake = Arc::new(|| {});
                    let (journal, writer) =
                        Journal::open(logs.open(Path::new("/journal")).unwrap(), wake.clone()).unwrap();
                    let (id, taken) = (nth as u64, log.tail().0);
                    let mut timing = Timing::default();
                    if bug == Bug::OldLeaderAnswers {
                        // Otherwise it ceases to lead before another can.
                        timing.alone_ms = 60_000;
                    }
                    let clock = Arc::new(SharedClock::new(source));
                    let contacts = Contacts::new(id, seed + 1, 1, timing);
                    pulses[nth] = Some(runtime.spawn(contacts.clone().run(port(true, None))));
                    let options = synod_raft::Options {
                        space: "default".to_owned(),
                        id,
                        seed,
                        taken,
                        contacts: contacts.clone(),
                        network: port(false, deadline),
                        clock: clock.clone(),
                        wake,
                    };
                    let engine = Arc::new(runtime.block_on(Engine::start(options, journal)).unwrap());
                    (engines[nth], writers[nth]) = (Some((engine.clone(), contacts)), Some(writer));
                    Box::new(Quorum::new(engine, 0, clock))
                }
            };
            Box::new(Broken { inner, bug, barrier: 0 })
        });
    }

    fn leader(&self) -> Option<usize> {
        self.machines.iter().position(|machine| machine.space.as_ref().unwrap().leads())
    }

    /// Lets the tasks of the engines run until they wait.
    fn run(&self) {
        self.runtime.block_on(async {
            for _ in 0..TURNS {
                tokio::task::yield_now().await;
            }
        });
    }

    fn advance(&self, ms: u64) {
        self.machines.iter().for_each(|machine| machine.clock.advance(ms));
        self.runtime.block_on(tokio::time::advance(Duration::from_millis(ms)));
    }

    fn turn(&mut self, nth: usize) -> Result<(), String> {
        let turned = self.machines[nth].turn();
        self.survive(nth, turned.map_err(|Fatal(what)| what))
    }

    /// Writes and flushes the journal of a member.
    fn write(&mut self, nth: usize) -> Result<(), String> {
        let Some(writer) = &mut self.writers[nth] else { return Ok(()) };
        let flush = self.net.shape().flush;
        if self.flushes[nth].get_or_insert_with(tokio::time::Instant::now).elapsed() < flush {
            return Ok(());
        }
        self.flushes[nth] = None;
        let written = writer.work().map(drop).map_err(|fault| fault.to_string());
        self.survive(nth, written)
    }

    /// A machine whose disk fails starts again; other failures are violations.
    fn survive(&mut self, nth: usize, done: Result<(), String>) -> Result<(), String> {
        if done.is_err() && self.machines[nth].dies {
            self.start(nth);
            return Ok(());
        }
        done
    }

    /// One random step: a few milliseconds in which each part may do something, and sometimes a failure.
    fn step(&mut self) -> Result<(), String> {
        let nth = self.chance.below(self.machines.len());
        match self.chance.below(600) {
            0 => self.start(nth),
            1 => {
                let disk = self.machines[nth].disk.now();
                disk.die_at(disk.calls() + 1 + self.chance.below(20) as u64);
                self.machines[nth].dies = true;
            }
            // Mostly the leader, so that another one replaces it.
            2..4 => self.net.cut_off(self.leader().unwrap_or(nth)),
            4 => self.net.cut(nth, self.chance.below(3)),
            5..8 => self.net.heal(),
            9 if self.net.shape().mbit_per_s > 0 => drop(self.push_large(nth)),
            8 => {
                let ms = [400, 3_000, 90_000][self.chance.below(3)];
                self.advance(ms);
            }
            _ => {}
        }
        let ms = self.chance.below(20) as u64;
        self.advance(ms);
        for _ in 0..self.chance.below(12) {
            self.net.happen(&mut self.chance, &self.engines);
        }
        self.run();
        for nth in 0..self.machines.len() {
            if self.chance.one_in(2) {
                self.write(nth)?;
            }
            if self.chance.one_in(2) {
                self.turn(nth)?;
            }
        }
        self.ask();
        self.run();
        Ok(())
    }

    /// A client sends something to a random replica, or looks for its answer.
    fn ask(&mut self) {
        let (client, nth) = (self.chance.below(self.clients.len()), self.chance.below(self.machines.len()));
        let (client, replica) = (&mut self.clients[client], self.machines[nth].handle());
        // The API accepts no requests before the rights are known.
        match client.is_idle() {
            _ if replica.principal(&TOKEN).is_none() => {}
            true => client.begin(&replica, &mut self.chance, &self.judge),
            false => client.go_on(&replica, Some(&mut self.chance), &mut self.judge),
        }
    }

    /// One round without failures: everything is delivered and written.
    fn round(&mut self) -> Result<(), String> {
        for _ in 0..4 {
            self.net.deliver_all(&self.engines);
            self.run();
            (0..self.machines.len()).try_for_each(|nth| self.write(nth))?;
            self.run();
        }
        (0..self.machines.len()).try_for_each(|nth| self.turn(nth))?;
        self.advance(20);
        Ok(())
    }

    /// Ends all failures, until the clients have their answers and no replica gets more entries.
    fn settle(&mut self) -> Result<(), String> {
        self.net.heal();
        let (mut still, mut reached) = (0, Vec::new());
        for _ in 0..3_000 {
            self.round()?;
            let entries = |machine: &Machine| machine.handle().shared.numbers.entries.get();
            let now: Vec<u64> = self.machines.iter().map(entries).collect();
            still = if now == reached && now.iter().all(|end| *end == now[0]) { still + 1 } else { 0 };
            reached = now;
            let Some(leader) = self.leader().map(|nth| self.machines[nth].handle()) else { continue };
            let busy: Vec<&mut Client> = self.clients.iter_mut().filter(|client| !client.is_idle()).collect();
            if busy.is_empty() && still > 20 + self.net.shape().rounds() {
                return Ok(());
            }
            busy.into_iter().for_each(|client| client.go_on(&leader, None, &mut self.judge));
        }
        let status: Vec<_> = self.engines.iter().flatten().map(|(engine, _)| engine.status()).collect();
        Err(format!("no end: {reached:?} entries, {status:?}"))
    }

    fn judge(mut self) -> Result<(), String> {
        if let Some(wrong) = self.judge.wrong.first() {
            return Err(wrong.clone());
        }
        let ends: Vec<_> = self.machines.iter_mut().map(Machine::end).collect();
        if let Some(other) = ends.iter().find(|end| **end != ends[0]) {
            return Err(format!("replicas differ: {} {} and {} {}", ends[0].0, ends[0].1, other.0, other.1));
        }
        let tasks = self.machines[0].space.as_ref().unwrap().tasks("q");
        let pushed: Vec<u64> = self.judge.pushed.values().copied().collect();
        if tasks != pushed.len() as u64 {
            return Err(format!("{} pushes were acknowledged, but there are {tasks} tasks", pushed.len()));
        }
        Ok(())
    }
}

/// Runs one seed; an error describes the violation.
fn run(seed: u64, bug: Bug) -> Result<(), String> {
    let mut world = World::new(seed, bug);
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    // Failures begin once the cluster works.
    world.settle()?;
    if bug == Bug::None && world.machines.len() > 1 && world.chance.one_in(3) {
        world.net.set_shape(slow::shape(&mut world.chance));
    }
    for _ in 0..STEPS {
        world.step()?;
    }
    world.settle()?;
    world.judge()
}

#[test]
fn every_seed_ends_in_one_state_with_each_request_once() {
    let number = |name: &str| std::env::var(name).ok().map(|text| text.parse::<u64>().unwrap());
    let many = if std::env::var_os("SYNOD_LONG").is_some() { 10_000 } else { 40 };
    let seeds = match number("SYNOD_SEED") {
        Some(seed) => seed..seed + 1,
        None => 0..number("SYNOD_SEEDS").unwrap_or(many),
    };
    let next = AtomicU64::new(seeds.start);
    let work = || {
        for seed in
            std::iter::repeat_with(|| next.fetch_add(1, Relaxed)).take_while(|seed| seeds.contains(seed))
        {
            run(seed, Bug::None).unwrap_or_else(|what| panic!("seed {seed}: {what}"));
        }
    };
    std::thread::scope(|scope| {
        (1..std::thread::available_parallelism().map_or(1, usize::from))
            .for_each(|_| drop(scope.spawn(work)));
        work();
    });
}

#[test]
fn bugs_added_on_purpose_are_found() {
    for bug in [Bug::AnswersBeforeTheFlush, Bug::OldLeaderAnswers] {
        let found = (0..500).find_map(|seed| run(seed, bug).err());
        println!("{bug:?}: {}", found.expect("no seed finds it"));
    }
}

/// A cluster that works, for one of its tests.
fn cluster() -> World {
    let mut world = World::new(1, Bug::OldLeaderAnswers);
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    world.settle().unwrap();
    world
}

fn push(replica: &Handle, key: &str, body: serde_json::Value) -> Pending {
    replica.submit(submission(replica, "heron", key, "push", &json!({"queue": "q", "body": body})))
}

#[test]
fn a_leader_replaced_with_100_requests_in_flight_answers_all_and_each_key_is_executed_once() {
    let mut world = cluster();
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    let old = world.leader().unwrap();
    let replica = world.machines[old].handle();
    let flying: Vec<_> = (0..100)
        .map(|n| {
            let pending = push(&replica, &format!("key {n}"), json!(n));
            if n == 50 {
                // Half of them are in an entry in flight, the others wait for the next one.
                world.turn(old).unwrap();
            }
            pending
        })
        .collect();
    world.net.cut_off(old);
    while world
        .machines
        .iter()
        .enumerate()
        .all(|(nth, one)| nth == old || !one.space.as_ref().unwrap().leads())
    {
        world.round().unwrap();
    }
    world.settle().unwrap();
    for pending in flying {
        let fault = pending.wait().map(|settled| settled.outcome);
        assert!(matches!(fault, Ok(_) | Err(Fault::Unknown | Fault::Unavailable(_))), "{fault:?}");
    }
    let replica = world.machines[world.leader().unwrap()].handle();
    let again: Vec<_> = (0..100).map(|n| push(&replica, &format!("key {n}"), json!(n))).collect();
    world.settle().unwrap();
    again.into_iter().for_each(|pending| drop(pending.wait().unwrap()));
    assert_eq!(world.machines[0].space.as_ref().unwrap().tasks("q"), 100);
}

#[test]
fn every_replica_makes_the_marked_checkpoint() {
    let mut world = cluster();
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    let leader = world.machines[world.leader().unwrap()].handle();
    let mut sent = Vec::new();
    for n in 0..60 {
        sent.push(push(&leader, &n.to_string(), "x".repeat(50_000).into()));
        world.round().unwrap();
    }
    world.settle().unwrap();
    let newest = |machine: &Machine| {
        let files = std::fs::read_dir(machine.dir.path().join("checkpoints")).unwrap();
        files
            .map(|file| file.unwrap().path())
            .max()
            .map(|path| (path.file_name().unwrap().to_owned(), std::fs::read(path).unwrap()))
    };
    let first = newest(&world.machines[0]);
    assert!(first.is_some() && world.machines.iter().all(|machine| newest(machine) == first));
}
