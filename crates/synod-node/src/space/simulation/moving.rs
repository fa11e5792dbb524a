//! A placed space moves among six machines, with all failures of the simulation.
//!
//! The wanted holders change at random, often in the middle of a move, and each machine learns of that late.
//! The steps and the release are those of the product. Offers and copies are simulated: they take time, and fail with their links.
//! At the end, exactly the wanted machines have the space.

use super::broken::Bug;
use super::dice::Chance;
use super::machine::Machine;
use super::network::MACHINES_MAX;
use super::{STEPS, World, each_seed, slow};
use crate::cluster::placement::steps::{Step, is_released, to_offer};
use futures_util::FutureExt as _;
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use std::sync::Arc;
use std::time::Duration;
use synod_log::{Class, Position, Read};
use synod_raft::{Engine, Group as _, Journal, Member};
use tokio::task::JoinHandle;

type Wanted = BTreeMap<u64, Member>;

/// What a machine has of the space.
enum Has {
    Nothing,
    /// It is a founder, and has not read that yet.
    Row,
    /// It asks this leader how many entries a copy needs.
    Offer(Arc<Engine>, JoinHandle<Option<u64>>),
    /// The files, which it has not opened yet.
    Copy,
    Open,
    /// It asks for its release: first while the space is open, then again when it is closed.
    Question(JoinHandle<bool>),
}

struct Moving {
    wanted: Wanted,
    /// What each machine takes for the wanted holders.
    views: Vec<Wanted>,
    has: Vec<Has>,
    steps: Vec<Option<JoinHandle<()>>>,
    deletions: usize,
    world: World,
}

fn founders() -> Wanted {
    (0..3).map(|id| (id, Member::default())).collect()
}

/// Writes the first notes into the journal of a machine.
fn prepare(machine: &Machine, write: impl AsyncFnOnce(&Journal) -> std::io::Result<()>) {
    let log = machine.config.logs.open(Path::new("/journal")).unwrap();
    let (journal, mut writer) = Journal::open(log, Arc::new(|| {})).unwrap();
    let mut written = Box::pin(write(&journal));
    assert!((&mut written).now_or_never().is_none() && writer.work().unwrap());
    written.now_or_never().unwrap().unwrap();
}

impl Moving {
    /// Replaces one holder or several, or changes their number.
    fn change(&mut self) {
        let chance = &mut self.world.chance;
        let copies = if chance.one_in(6) { 5 } else { 3 };
        let kept = if chance.one_in(3) { 0 } else { 2 };
        while self.wanted.len() > kept {
            self.wanted.remove(&(chance.below(MACHINES_MAX) as u64));
        }
        while self.wanted.len() < copies {
            self.wanted.insert(chance.below(MACHINES_MAX) as u64, Member::default());
        }
    }

    /// A member that takes itself for the leader, and that this machine reaches.
    fn claimant(&mut self, nth: usize) -> Option<(usize, Arc<Engine>)> {
        let World { engines, net, chance, .. } = &mut self.world;
        let first = chance.below(MACHINES_MAX);
        let others = (0..MACHINES_MAX)
            .map(|it| (first + it) % MACHINES_MAX)
            .filter(|it| *it != nth && net.joins(nth, *it));
        others
            .filter_map(|it| Some((it, engines[it].clone()?.0)))
            .find(|(_, engine)| engine.leads().is_some())
    }

    fn lead(&mut self, nth: usize) {
        let Some((engine, _)) = self.world.engines[nth].clone().filter(|(it, _)| it.leads().is_some()) else {
            return;
        };
        if self.steps[nth].as_ref().is_some_and(|step| !step.is_finished()) {
            return;
        }
        let copied: BTreeSet<u64> = self
            .world
            .open()
            .into_iter()
            .filter(|it| self.world.net.joins(nth, *it))
            .map(|it| it as u64)
            .collect();
        let step = Step::next(&engine.status(), &self.views[nth], &copied);
        let take = async move {
            match step {
                Some(step) => drop(step.take(&*engine).await),
                None if engine.status().is_changing => drop(engine.finish_change().await),
                None => {}
            }
        };
        self.steps[nth] = Some(tokio::spawn(tokio::time::timeout(Duration::from_secs(10), take).map(drop)));
    }

    /// Copies the log of a leader, as far as that is flushed. False if it has fewer entries than are needed.
    fn copy(&mut self, leader: &Engine, needed: u64, nth: usize) -> bool {
        let from = &mut self.world.machines[leader.status().id as usize];
        let Some(log) = from.space.as_mut().filter(|_| !from.dies).map(|space| &mut space.parts.log) else {
            return false;
        };
        let Some(seed) = leader.seed(log.tail().0).filter(|_| log.tail().0 >= needed) else { return false };
        log.sync().unwrap();
        let mut entries = Vec::new();
        while let Read::Entries(more) = log.read(Position(entries.len() as u64 + 1), 1 << 20).unwrap()
            && !more.is_empty()
        {
            entries.extend(more);
        }
        let to = &self.world.machines[nth];
        let mut log = to.config.logs.open(&to.dir.path().join("log")).unwrap();
        for read in entries.into_iter().skip(log.tail().0 as usize) {
            log.append(read.entry.to_vec(), Class::Reserved).unwrap();
            log.deliver();
        }
        log.sync().and_then(|()| log.close()).unwrap();
        prepare(to, async |journal| journal.begin(&seed).await);
        true
    }

    fn ask_release(&mut self, nth: usize) -> Has {
        let asked = self.claimant(nth).filter(|(leader, _)| !self.views[*leader].contains_key(&(nth as u64)));
        let is_hasty = self.world.bug == Bug::DeletesEarly && self.world.open().len() > 1;
        Has::Question(tokio::spawn(async move {
            let Some((_, leader)) = asked else { return is_hasty };
            is_hasty || is_released(&*leader, nth as u64, 3).await
        }))
    }

    fn delete(&mut self, nth: usize) -> Has {
        self.world.crash(nth);
        let mut empty = Machine::new(nth, &mut self.world.chance);
        empty.clock = self.world.machines[nth].clock.clone();
        empty.config.source = empty.clock.clone();
        (self.world.machines[nth], self.deletions) = (empty, self.deletions + 1);
        Has::Nothing
    }

    fn start(&mut self, nth: usize) -> Has {
        self.world.start(nth);
        Has::Open
    }

    fn hold(&mut self, nth: usize) {
        let (id, is_open) = (nth as u64, self.world.machines[nth].space.is_some());
        self.has[nth] = match std::mem::replace(&mut self.has[nth], Has::Nothing) {
            Has::Row => {
                prepare(&self.world.machines[nth], async |journal| journal.found(founders()).await);
                self.start(nth)
            }
            Has::Nothing
                if self.world.bug == Bug::FoundsAgain && nth < 3 && self.views[nth].contains_key(&id) =>
            {
                Has::Row
            }
            Has::Nothing => match self.claimant(nth) {
                Some((at, leader)) if to_offer(&leader.status(), &self.views[at]).contains(&id) => {
                    Has::Offer(leader.clone(), tokio::spawn(async move { leader.reached().await.ok() }))
                }
                _ => Has::Nothing,
            },
            Has::Offer(leader, asked) if asked.is_finished() => {
                match asked.now_or_never().unwrap().unwrap() {
                    Some(needed) if leader.leads().is_some() && self.copy(&leader, needed, nth) => Has::Copy,
                    _ => Has::Nothing,
                }
            }
            Has::Copy => self.start(nth),
            Has::Open if !self.views[nth].contains_key(&id) => self.ask_release(nth),
            Has::Question(asked) if asked.is_finished() => {
                match (asked.now_or_never().unwrap().unwrap(), is_open) {
                    (true, true) if self.world.open().len() > 1 => {
                        self.world.crash(nth);
                        self.ask_release(nth)
                    }
                    (_, true) => Has::Open,
                    (true, false) => self.delete(nth),
                    (false, false) => self.start(nth),
                }
            }
            same => same,
        };
    }

    /// A member that lacks entries which no journal has any more gets them from a log, and keeps its vote.
    fn renew(&mut self, nth: usize) {
        let is_behind = self.world.engines[nth].as_ref().is_some_and(|(it, _)| it.is_behind());
        if let Some((_, leader)) = is_behind.then(|| self.claimant(nth)).flatten() {
            let has = self.world.engines[nth].as_ref().unwrap().0.journal().unwrap();
            if leader.seed(leader.taken()).is_some_and(|seed| !has.has(&seed)) {
                self.world.crash(nth);
                self.copy(&leader, leader.taken(), nth);
                self.world.start(nth);
            }
        }
    }

    /// Each machine may read the directory, and act.
    fn act(&mut self) {
        for nth in 0..MACHINES_MAX {
            match self.world.chance.below(20) {
                0 => self.views[nth] = self.wanted.clone(),
                1..5 => self.lead(nth),
                5..9 => self.hold(nth),
                9 => self.renew(nth),
                _ => {}
            }
        }
    }

    fn has_arrived(&self) -> bool {
        let is_right = |nth: usize| match self.wanted.contains_key(&(nth as u64)) {
            true => matches!(self.has[nth], Has::Open),
            false => matches!(self.has[nth], Has::Nothing),
        };
        let knows = |(engine, _): &super::Node| {
            let status = engine.status();
            let voters =
                status.members.iter().filter(|it| it.votes && !it.member.is_draining).map(|it| &it.id);
            status.members.len() == self.wanted.len() && voters.eq(self.wanted.keys()) && !status.is_changing
        };
        let rests = self.steps.iter().flatten().all(JoinHandle::is_finished);
        rests && (0..MACHINES_MAX).all(is_right) && self.world.engines.iter().flatten().all(knows)
    }
}

/// Runs one seed, and returns how many copies were deleted.
fn run(seed: u64, bug: Bug) -> Result<usize, String> {
    crate::support::random::SEEDED.set(Some(seed << 20));
    let world = World::of(MACHINES_MAX, Chance::new(seed), bug);
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    let has = (0..MACHINES_MAX).map(|nth| if nth < 3 { Has::Row } else { Has::Nothing }).collect();
    let (views, steps) = (vec![founders(); MACHINES_MAX], (0..MACHINES_MAX).map(|_| None).collect());
    let mut all = Moving { wanted: founders(), views, has, steps, deletions: 0, world };
    all.hold(0);
    if bug == Bug::None && all.world.chance.one_in(4) {
        all.world.net.set_shape(slow::shape(&mut all.world.chance));
    }
    for _ in 0..2 * STEPS {
        if all.world.chance.one_in(250) {
            all.change();
        }
        all.act();
        all.world.step()?;
    }
    all.world.net.heal();
    for _ in 0..10_000 {
        all.act();
        all.world.round()?;
        if all.has_arrived() && all.views.iter().all(|view| *view == all.wanted) {
            all.world.settle()?;
            return all.world.judge().map(|()| all.deletions);
        }
    }
    let status: Vec<_> = all.world.engines.iter().flatten().map(|(engine, _)| engine.status()).collect();
    Err(format!("the space did not arrive at {:?}: {status:?}", all.wanted.keys()))
}

#[test]
fn every_seed_ends_on_the_wanted_machines_with_each_request_once() {
    each_seed(|seed, bug| run(seed, bug).map(drop));
}

#[test]
fn copies_move_and_bugs_added_on_purpose_are_found() {
    let deletions: usize = (0..5).map(|seed| run(seed, Bug::None).unwrap()).sum();
    assert!(deletions >= 10, "only {deletions} copies have moved");
    for bug in [Bug::DeletesEarly, Bug::FoundsAgain] {
        let found = (0..100).find_map(|seed| run(seed, bug).err());
        println!("{bug:?}: {:.200}", found.expect("no seed finds it"));
    }
}
