//! The engine in a seeded simulation, with real disk logs on simulated disks.
//!
//! `SYNOD_SEEDS=1000` runs that many seeds per test, and `SYNOD_SEEDS=17..18` repeats one.
//!
//! This file has the random runs. `scenarios` has single situations, and `scripts` talks to one engine directly.

mod app;
mod chaos;
mod checks;
mod forge;
mod liar;
mod node;
mod random;
mod scenarios;
mod scripts;
mod world;

use std::ops::Range;
use std::panic::catch_unwind;
use std::time::Duration;

use chaos::Plan;
use checks::Violation;
use liar::Lie;
use world::World;

fn seeds(default: u64) -> Range<u64> {
    let Ok(text) = std::env::var("SYNOD_SEEDS") else { return 0..default };
    let (first, end) = text.split_once("..").unwrap_or(("0", &text));
    let number = |text: &str| text.parse().expect("SYNOD_SEEDS is a number or a range such as 17..18");
    number(first)..number(end)
}

fn check(default_seeds: u64, plan: Plan) {
    let (mut heights, mut evidence) = (0, 0);
    for seed in seeds(default_seeds) {
        let outcome =
            catch_unwind(|| chaos::run(seed, plan)).unwrap_or_else(|_| panic!("seed {seed} panicked"));
        let world = outcome.unwrap_or_else(|violation| panic!("seed {seed}: {violation:?}"));
        heights += world.checks.decided.len();
        evidence += world.checks.evidence.len();
    }
    println!("{heights} heights, {evidence} reports of evidence");
}

#[test]
fn four_honest_nodes() {
    check(30, Plan { members: 4, ..Plan::default() });
}

#[test]
fn four_nodes_with_a_liar() {
    check(80, Plan { members: 4, liars: 1, ..Plan::default() });
}

#[test]
fn seven_nodes_with_two_liars() {
    check(20, Plan { members: 7, liars: 2, ..Plan::default() });
}

#[test]
fn changing_members() {
    check(15, Plan { members: 4, others: 3, ..Plan::default() });
}

#[test]
fn changing_members_with_a_liar() {
    check(20, Plan { members: 4, others: 3, liars: 1, ..Plan::default() });
}

#[test]
fn the_same_seed_gives_the_same_run() {
    let run = || {
        let world = chaos::run(3, Plan { members: 4, liars: 1, ..Plan::default() }).unwrap();
        (world.checks.decided, world.sent, world.now)
    };
    assert_eq!(run(), run());
}

#[test]
fn one_liar_too_many_causes_a_fork_that_is_found() {
    for (members, liars) in [(4, &[0, 1][..]), (7, &[0, 1, 2])] {
        let mut world = World::new(1, members, members);
        // The liars and the even nodes are one quorum, the liars and the odd nodes another.
        liars.iter().for_each(|liar| world.corrupt(*liar, Lie::Split));
        let honest: u16 = (0..members).filter(|node| !liars.contains(node)).map(|node| 1 << node).sum();
        for node in (0..members).filter(|node| !liars.contains(node)) {
            world.network.cut[node] = honest & if node % 2 == 0 { 0xaaaa } else { 0x5555 };
        }
        (0..40).for_each(|_| world.submit(!0, 0));
        let outcome = world.run(Duration::from_secs(20));
        assert!(matches!(outcome, Err(Violation::Fork { .. })), "{members} members: {outcome:?}");
    }
}

#[test]
fn lost_votes_cause_a_double_vote_that_is_found() {
    let plan = Plan { members: 4, wipes_votes: true, ..Plan::default() };
    assert!((0..50).any(|seed| matches!(chaos::run(seed, plan), Err(Violation::DoubleVote { .. }))));
}
