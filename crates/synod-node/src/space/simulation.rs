//! Simulates three replicas in one thread, reproducibly by seed. In `moving`, they move among six machines.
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
mod machine;
mod moving;
mod network;
mod releases;
mod returning;
mod slow;

use super::Fatal;
use super::queues::pending::Pending;
use super::sequencer::quorum::Quorum;
use super::sequencer::{Alone, Sequencer};
use crate::common::clock::SharedClock;
use crate::common::fault::Fault;
use crate::handle::Handle;
use crate::node::config::Config;
use broken::{Broken, Bug};
use clients::{Client, Judge, submission};
use dice::Chance;
use machine::Machine;
use network::{Net, Node, Port};
use serde_json::json;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use synod_log::logs::disk::simulated::Survival;
use synod_raft::{Contacts, Engine, Group as _, Journal, Member, Timing, Writer};
use tokio::runtime::Runtime;

/// The start time of the simulation.
const BEGIN_MS: u64 = 1_700_000_000_000;

/// The hash of the owner's token.
const TOKEN: [u8; 32] = [7; 32];

/// The simulation of one seed.
struct World {
    chance: Chance,
    bug: Bug,
    machines: Vec<Machine>,
    clients: Vec<Client>,
    judge: Judge,
    net: Net,
    engines: Vec<Option<Node>>,
    /// The version that each member reports after its next start.
    versions: Vec<u64>,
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
        let mut chance = Chance::new(seed);
        let alone = bug == Bug::AnswersBeforeTheFlush || (bug == Bug::None && chance.one_in(5));
        let mut world = World::of(if alone { 1 } else { 3 }, chance, bug);
        let handle = world.runtime.handle().clone();
        let _in_runtime = handle.enter();
        (0..world.machines.len()).for_each(|nth| world.start(nth));
        if let Some((first, _)) = world.engines[0].clone() {
            let members = (0..3).map(|id| (id, Member::default())).collect();
            world.runtime.spawn(async move { first.begin(members).await });
        }
        world
    }

    /// Machines that do not have the space yet.
    fn of(count: usize, mut chance: Chance, bug: Bug) -> World {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build();
        World {
            machines: (0..count).map(|nth| Machine::new(nth, &mut chance)).collect(),
            chance,
            bug,
            clients: (0..4).map(Client::new).collect(),
            judge: Judge::default(),
            net: Net::default(),
            engines: vec![None; count],
            pulses: (0..count).map(|_| None).collect(),
            flushes: vec![None; count],
            versions: vec![1; count],
            writers: (0..count).map(|_| None).collect(),
            runtime: runtime.unwrap(),
        }
    }

    /// Crashes a machine, if it runs.
    fn crash(&mut self, nth: usize) {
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
    }

    /// The same, and starts it again.
    fn start(&mut self, nth: usize) {
        self.crash(nth);
        let (bug, is_cluster, seed) = (self.bug, self.machines.len() > 1, self.chance.below(1 << 30) as u64);
        let Config { logs, source, .. } = self.machines[nth].config.clone();
        let World { runtime, net, machines, engines, writers, pulses, versions, .. } = self;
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
                    let contacts = Contacts::new(id, seed + 1, versions[nth], timing);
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
        self.machines.iter().position(|machine| machine.space.as_ref().is_some_and(|space| space.leads()))
    }

    /// The machines that have the space open.
    fn open(&self) -> Vec<usize> {
        (0..self.machines.len()).filter(|nth| self.machines[*nth].space.is_some()).collect()
    }

    fn any_open(&mut self) -> usize {
        let open = self.open();
        open[self.chance.below(open.len())]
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
        let nth = self.any_open();
        match self.chance.below(600) {
            0 => self.start(nth),
            1 => {
                let disk = self.machines[nth].disk.now();
                disk.die_at(disk.calls() + 1 + self.chance.below(20) as u64);
                self.machines[nth].dies = true;
            }
            // Mostly the leader, so that another one replaces it.
            2..4 => self.net.cut_off(self.leader().unwrap_or(nth)),
            4 => self.net.cut(nth, self.chance.below(self.machines.len().max(3))),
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
        for _ in 0..self.chance.below(self.open().len().max(3).pow(2) + 3) {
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
        let (client, nth) = (self.chance.below(self.clients.len()), self.any_open());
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
            let now: Vec<u64> = self.machines.iter().filter(|it| it.space.is_some()).map(entries).collect();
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
        self.machines.retain(|machine| machine.space.is_some());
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
    each_seed(run);
}

fn each_seed(run: fn(u64, Bug) -> Result<(), String>) {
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
