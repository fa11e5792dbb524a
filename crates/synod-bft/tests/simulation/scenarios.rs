//! Single situations in a whole cluster: idleness, speed, catching up, large entries, and a crash at every disk call.

use std::time::Duration;

use synod_bft::ENTRY_MAX;

use crate::app::CHANGE;
use crate::chaos;
use crate::forge::{self, STATUS};
use crate::liar::Lie;
use crate::node::TIMEOUT;
use crate::world::World;

const LONG: Duration = Duration::from_secs(60);

/// Decides this many more heights, and returns the simulated time that it took.
fn decide(world: &mut World, heights: usize) -> Duration {
    let start = world.now;
    for _ in 0..heights {
        world.submit(!0, 0);
        world.finish(LONG).unwrap();
    }
    world.now - start
}

#[test]
fn a_space_without_work_decides_nothing() {
    let mut world = World::new(1, 5, 4);
    chaos::idle(&mut world).unwrap();
    assert!(world.checks.decided.is_empty());
}

#[test]
fn a_healthy_height_takes_three_messages_and_three_flushes() {
    let mut world = World::new(1, 4, 4);
    world.network.delay_ms = 0;
    let before = world.nodes[0].disk.calls();
    assert_eq!(decide(&mut world, 2), Duration::from_millis(6));
    // Each flush is a write and a sync.
    assert_eq!(world.nodes[0].disk.calls() - before, 2 * 3 * 2);
}

#[test]
fn any_number_of_members_decides() {
    for members in 1..=10 {
        let mut world = World::new(1, members, members);
        assert!(decide(&mut world, 3) < TIMEOUT, "{members} members");
    }
}

#[test]
fn a_request_on_one_node_is_decided_within_n_heights() {
    for node in 0..4 {
        let mut world = World::new(1, 4, 4);
        world.submit(1 << node, 0);
        world.finish(4 * TIMEOUT).unwrap();
        assert!(world.checks.decided.len() <= 4);
        chaos::idle(&mut world).unwrap();
    }
}

#[test]
fn a_liar_causes_at_most_two_empty_entries_per_timeout() {
    let mut world = World::new(1, 4, 4);
    for _ in 0..400 {
        for to in 0..3 {
            let started = forge::message(STATUS, world.nodes[to].app.height(), &[1, 0]);
            world.post(3, to, started, 0);
        }
        world.run(TIMEOUT / 40).unwrap();
    }
    assert!((10..=20).contains(&world.checks.decided.len()), "{}", world.checks.decided.len());
}

#[test]
fn a_silent_proposer_costs_no_full_timeout() {
    let mut world = World::new(1, 4, 4);
    world.crash(2);
    world.run(Duration::from_secs(4)).unwrap();
    assert!((0..8).all(|_| decide(&mut world, 1) < TIMEOUT / 3));
}

#[test]
fn catching_up_takes_no_round_trip_per_height_and_no_judge() {
    let mut world = World::new(1, 4, 4);
    world.crash(0);
    decide(&mut world, 600);
    world.corrupt(1, Lie::Heights);
    world.network.delay_ms = 50;
    world.start(0).unwrap();
    world.finish(Duration::from_secs(2)).unwrap();
    assert_eq!(world.nodes[0].app.judged, 0);

    // The proofs have about 200 KB, and all votes would have more than 600 KB.
    assert!(world.nodes[2].disk.used() < 500_000, "{}", world.nodes[2].disk.used());
}

#[test]
fn all_members_can_be_replaced() {
    let mut world = World::new(1, 8, 4);
    decide(&mut world, 3);
    world.submit(!0, CHANGE | 0xf0);
    world.finish(LONG).unwrap();
    (0..4).for_each(|node| world.crash(node));
    decide(&mut world, 3);
}

#[test]
fn the_largest_entries_are_decided_and_fetched() {
    let mut world = World::new(1, 4, 4);
    world.nodes.iter_mut().for_each(|node| node.app.padding = ENTRY_MAX / 8 - 5);
    world.crash(0);
    decide(&mut world, 2);
    world.start(0).unwrap();
    world.finish(LONG).unwrap();
    assert_eq!(world.nodes[0].app.chain[1].1.len(), ENTRY_MAX);
}

#[test]
fn a_crash_at_any_disk_call_is_survived() {
    for nth in 1..=80 {
        // Node 3 is down, so every vote of the others is needed.
        for victims in [0..1, 0..3] {
            let mut world = World::new(nth, 4, 4);
            world.crash(3);
            victims.for_each(|node| world.nodes[node].doom(nth));
            (0..60).for_each(|_| world.submit(!0, 0));
            let has_crashed = |world: &World| world.nodes[..3].iter().any(|node| node.engine.is_none());
            assert!(world.run_until(LONG, has_crashed).unwrap());
            for node in 0..3 {
                world.crash(node);
                world.start(node).unwrap();
            }
            world.finish(LONG).unwrap();
        }
    }
}
