//! Slow links and slow disks: large writes are committed, and a dead leader is replaced.

use super::broken::Bug;
use super::clients::submission;
use super::dice::Chance;
use super::network::Shape;
use super::{Pending, TOKEN, World};
use futures_util::FutureExt as _;
use serde_json::json;
use std::time::Duration;
use synod_raft::Group as _;
use tokio::time::Instant;

/// The slowest cluster that the manual promises to work.
const SLOWEST: Shape =
    Shape { round_trip: Duration::from_millis(150), mbit_per_s: 10, flush: Duration::from_millis(200) };

/// A random one within these limits.
pub fn shape(chance: &mut Chance) -> Shape {
    let mut part = |whole: Duration| whole * chance.below(5) as u32 / 4;
    let (round_trip, flush) = (part(SLOWEST.round_trip), part(SLOWEST.flush));
    Shape { round_trip, flush, mbit_per_s: [10, 50, 1_000][chance.below(3)] }
}

impl Shape {
    /// How many rounds of the simulation a large entry may take.
    pub fn rounds(&self) -> usize {
        let sending = Duration::from_millis(16_000u64.checked_div(self.mbit_per_s).unwrap_or(0));
        ((sending + (self.round_trip + self.flush) * 2).as_millis() / 20) as usize
    }
}

impl World {
    /// Sends a task of almost 1 MB to a replica.
    pub(super) fn push_large(&mut self, nth: usize) -> Option<Pending> {
        let (replica, key) = (self.machines[nth].handle(), self.chance.below(1 << 30).to_string());
        replica.principal(&TOKEN)?;
        let fields = json!({"queue": "large", "body": "x".repeat(900_000)});
        Some(replica.submit(submission(&replica, "heron", &key, "push", &fields)))
    }

    /// Runs without failures until `found` finds something.
    fn within<T>(
        &mut self,
        seconds: u64,
        what: &str,
        mut found: impl FnMut(&World) -> Option<T>,
    ) -> Result<T, String> {
        let begun = Instant::now();
        while begun.elapsed().as_secs() < seconds {
            if let Some(found) = found(self) {
                return Ok(found);
            }
            self.round()?;
        }
        Err(format!("no {what} within {seconds} s with {:?}", self.net.shape()))
    }

    /// Commits three large tasks at this leader, which has to stay the leader.
    fn commit_large(&mut self, leader: usize) -> Result<(), String> {
        for mut pending in [(); 3].map(|()| self.push_large(leader).unwrap()) {
            let answer = self.within(20, "commit", |_| (&mut pending).now_or_never())?;
            answer.map_err(|fault| format!("{fault} with {:?}", self.net.shape()))?;
        }
        Ok(())
    }
}

fn run(seed: u64, bug: Bug) -> Result<(), String> {
    let mut world =
        (seed * 100..).map(|seed| World::new(seed, bug)).find(|it| it.machines.len() > 1).unwrap();
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    world.settle()?;
    world.net.set_shape(if seed == 0 { SLOWEST } else { shape(&mut world.chance) });
    let old = world.leader().ok_or("no leader")?;
    world.commit_large(old)?;
    world.net.cut_off(old);
    let is_new =
        |world: &World, nth: usize| nth != old && world.machines[nth].space.as_ref().unwrap().leads();
    let new = world.within(10, "new leader", |world| (0..3).find(|nth| is_new(world, *nth)))?;
    world.commit_large(new)?;
    // The old leader has missed these, and catches up.
    world.settle()?;
    world.judge()
}

#[test]
fn slow_links_and_disks_stop_no_write_and_no_election() {
    (0..6).for_each(|seed| run(seed, Bug::None).unwrap_or_else(|what| panic!("seed {seed}: {what}")));
}

#[test]
fn a_new_leader_does_not_send_again_what_its_voters_have() {
    let mut world = super::cluster();
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    let old = world.leader().unwrap();
    (0..3).for_each(|_| world.commit_large(old).unwrap());
    world.settle().unwrap();
    // The 8 MB would take 7 s.
    world.net.set_shape(Shape { flush: Duration::ZERO, ..SLOWEST });
    world.net.cut_off(old);
    let has_committed = |world: &World, nth: usize| {
        let (engine, _) = world.engines[nth].as_ref().unwrap();
        engine.leads().is_some() && engine.taken() > world.engines[old].as_ref().unwrap().0.taken()
    };
    let is_led = |world: &World| (0..3).find(|nth| has_committed(world, *nth));
    world.within(4, "commit of a new leader", is_led).unwrap();
}

#[test]
fn a_caller_that_leaves_while_its_retry_is_in_flight_keeps_what_the_retry_gets() {
    for is_granted_first in [false, true] {
        let mut world = super::cluster();
        let handle = world.runtime.handle().clone();
        let _in_runtime = handle.enter();
        world.net.set_shape(Shape { flush: Duration::ZERO, ..SLOWEST });
        let leader = world.leader().unwrap();
        let replica = world.machines[leader].handle();
        let send =
            |key: &str, verb, fields| replica.submit(submission(&replica, "heron", key, verb, &fields));
        let push = |key: &str, queue: &str| send(key, "push", json!({"queue": queue}));
        let claim = || send("claim", "claim", json!({"queue": "q", "wait_ms": 60_000}));
        let reply = |world: &mut World, mut pending: Pending| {
            let mut settled = world.within(5, "reply", |_| (&mut pending).now_or_never()).unwrap().unwrap();
            settled.written();
            let json = settled.json().unwrap_or_else(|| panic!("{:?}", settled.outcome));
            serde_json::from_str::<serde_json::Value>(json).unwrap()
        };
        let first = claim();
        // The leader forgets how fast its entries were.
        for nth in 0..40 {
            reply(&mut world, push(&format!("earlier {nth}"), "other"));
        }
        let before = is_granted_first.then(|| push("task", "q"));
        let retry = claim();
        let _pushed = before.unwrap_or_else(|| push("task", "q"));
        world.round().unwrap();
        drop(first);
        let later = push("later", "other");
        let task = reply(&mut world, retry)["tasks"][0].take();
        reply(&mut world, later);
        reply(&mut world, send("finish", "finish", json!({"task": task["task"], "fence": task["fence"]})));
    }
}

#[test]
fn a_fixed_deadline_for_messages_is_found() {
    let found = run(0, Bug::FixedDeadline).unwrap_err();
    assert!(found.contains("commit") || found.contains("unknown"), "{found}");
}

#[test]
fn journals_keep_entries_only_while_a_member_may_need_them() {
    let mut world = super::cluster();
    let handle = world.runtime.handle().clone();
    let _in_runtime = handle.enter();
    let leader = world.leader().unwrap();
    let bytes =
        |world: &World, nth: usize| world.engines[nth].as_ref().unwrap().0.journal().unwrap().state().bytes();
    world.net.cut_off((leader + 1) % 3);
    // Two entries of 2.7 MB. The newest always stays.
    (0..2).for_each(|_| world.commit_large(leader).unwrap());
    let shrunk = world.within(130, "short journal", |world| (bytes(world, leader) < 3_000_000).then_some(()));
    assert!(shrunk.is_err(), "a member is away");
    world.settle().unwrap();
    let sizes = |world: &World| [0, 1, 2].map(|nth| bytes(world, nth));
    let shrunk = world.within(240, "short journals", |world| {
        sizes(world).iter().all(|size| *size < 3_000_000).then_some(())
    });
    assert_eq!(shrunk, Ok(()), "{:?}", sizes(&world));
}
