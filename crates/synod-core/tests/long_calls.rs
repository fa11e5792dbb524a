//! Judges calls without a limit for their answers by the bill of a provider, which also bills those that were interrupted.

use crate::common::play::{array, games};
use crate::common::{OWNER, World};
use proptest::prelude::*;
use serde_json::{Value, json};

/// What a call holds, and what a usual one has.
const HOLD: u64 = 32;
const USUAL: u64 = 4;

/// Tasks that each make one call at a time.
struct Writers {
    world: World,
    idle: Vec<Value>,
    /// Leases and their holds.
    running: Vec<(Value, u64)>,
    calls: u64,
}

impl Writers {
    fn new(tasks: usize, budget: u64) -> Writers {
        let mut world = World::new();
        world.run_as(OWNER, "fleet.budget", json!({"of": "account", "tokens": budget}));
        (0..tasks)
            .for_each(|_| drop(world.run_as(OWNER, "queue.push", json!({"queue": "q", "account": "ann"}))));
        Writers { world, idle: Vec::new(), running: Vec::new(), calls: 0 }
    }

    fn reserve(&mut self, lease: &Value, wait_ms: u64) -> Option<u64> {
        let call = json!({
            "task": lease["task"], "fence": lease["fence"], "model": "m", "wait_ms": wait_ms,
            "usage": {"tokens": HOLD}, "if_lost": {"tokens": USUAL}, "rate_tokens": USUAL,
        });
        self.world.run_as("wren", "fleet.reserve", call)["hold"].as_u64()
    }

    /// Begins all calls that may begin, and returns how many run.
    fn begin(&mut self) -> usize {
        let claimed =
            self.world.run_as("wren", "queue.claim", json!({"queue": "q", "max": 99, "lease_ms": 3_000_000}));
        let leases =
            array(&claimed["tasks"]).iter().map(|it| json!({"task": it["task"], "fence": it["fence"]}));
        for lease in leases.chain(std::mem::take(&mut self.idle)) {
            match self.reserve(&lease, 0) {
                Some(hold) => {
                    self.running.push((lease, hold));
                    self.calls += 1;
                }
                None => self.idle.push(lease),
            }
        }
        self.running.len()
    }

    fn end(&mut self, nth: usize, tokens: u64, abandoned: bool) -> u64 {
        let (lease, hold) = self.running.remove(nth);
        self.world.run_as(
            "wren",
            "fleet.settle",
            json!({"hold": hold, "usage": {"tokens": tokens}, "abandoned": abandoned}),
        );
        self.idle.push(lease);
        hold
    }

    fn end_all(&mut self, tokens: u64) {
        for _ in 0..self.running.len() {
            self.end(0, tokens, false);
        }
    }

    fn kill(&mut self, count: usize) {
        for (lease, _) in self.running.drain(..count) {
            self.world.run_as("wren", "queue.release", lease);
        }
    }

    fn booked(&mut self) -> u64 {
        let shown = self.world.asked("fleet.spent", json!({"of": "account", "name": "ann"}));
        shown["accounts"][0]["total"]["tokens"].as_u64().unwrap_or(0)
    }
}

proptest! {
    #![proptest_config(games(64))]

    #[test]
    fn interruptions_add_at_most_one_call_to_the_bill(
        (tasks, budget, length) in (1..8usize, 1..200u64, USUAL..=HOLD),
        acts in prop::collection::vec((0..6u8, 0..100usize), 50),
    ) {
        let mut writers = Writers::new(tasks, budget);
        for (what, nth) in acts {
            let count @ 1.. = writers.begin() else { break };
            match what {
                0 => writers.kill(count),
                1 => writers.kill(1),
                2 => drop(writers.end(nth % count, USUAL, true)),
                _ => drop(writers.end(nth % count, length, false)),
            }
        }
        prop_assert!(writers.begin() == 0 && writers.booked() >= budget, "only the end of the budget stops them");
        prop_assert!(writers.calls * length < budget + 2 * length, "{} calls", writers.calls);
        writers.world.save_load();
        writers.world.check_replay();
    }
}

#[test]
fn after_a_crash_one_call_shows_what_the_others_have_cost() {
    for (length, booked, next) in [(1, 4 * USUAL + 1, 1), (30, 5 * 30, 0)] {
        let mut writers = Writers::new(4, 100);
        assert_eq!(writers.begin(), 4);
        writers.kill(4);
        assert_eq!((writers.booked(), writers.begin()), (4 * USUAL, 1));
        writers.end_all(length);
        assert_eq!((writers.booked(), writers.begin()), (booked, next));
    }
}

#[test]
fn short_repeats_give_the_room_back_and_so_does_a_day() {
    for span in [0, 86_400_000] {
        let mut writers = Writers::new(8, 250);
        assert_eq!(writers.begin(), 8);
        writers.kill(8);
        writers.world.time += span;
        for _ in 0..if span == 0 { 5 } else { 0 } {
            writers.begin();
            writers.end_all(1);
        }
        assert_eq!(writers.begin(), 7);
    }
}

#[test]
fn a_call_in_line_has_to_ask_again_before_it_is_the_probe() {
    let mut writers = Writers::new(2, HOLD);
    writers.begin();
    let other = writers.idle.remove(0);
    writers.reserve(&other, 60_000);
    writers.kill(1);
    let (_, record) = writers.world.answers().remove(0);
    assert_eq!(writers.world.decode("fleet.reserve", &record)["hold"], Value::Null);
    assert!(writers.reserve(&other, 60_000).is_some());
}

#[test]
fn one_more_report_replaces_that_of_an_abandoned_call() {
    let mut writers = Writers::new(2, 40);
    writers.begin();
    for hold in [(); 2].map(|()| writers.end(0, USUAL, true)) {
        writers.world.run_as("wren", "fleet.settle", json!({"hold": hold, "usage": {"tokens": 1}}));
    }
    assert_eq!((writers.booked(), writers.begin()), (2, 2));
}

#[test]
fn a_rate_limit_holds_for_long_answers_and_is_used_by_short_ones() {
    for length in 1..=HOLD {
        let mut writers = Writers::new(20, 1_000_000);
        writers.world.run_as(OWNER, "queue.limit", json!({"name": "m", "key": true, "tokens": 100}));
        for _minute in 0..2 {
            while writers.begin() > 0 {
                writers.end_all(length);
            }
            let tokens = std::mem::take(&mut writers.calls) * length;
            assert!((101 - length.max(USUAL)..=100).contains(&tokens), "{tokens} in calls of {length}");
            writers.world.time += 61_000;
        }
    }
}

#[test]
fn after_a_short_answer_only_the_fourth_crash_in_a_row_ends_the_budget() {
    let mut writers = Writers::new(1, HOLD);
    writers.begin();
    writers.end_all(1);
    for next in [1, 1, 1, 1, 0] {
        assert_eq!(writers.begin(), next);
        writers.kill(next);
    }
}

#[test]
fn a_short_repeat_does_not_vouch_for_the_other_calls_of_its_task() {
    let mut writers = Writers::new(1, 100);
    let in_parallel = |writers: &mut Writers| {
        writers.begin();
        let lease = writers.running[0].0.clone();
        1 + (0..9).filter_map(|_| writers.reserve(&lease, 0)).count()
    };
    assert_eq!(in_parallel(&mut writers), 4);
    writers.kill(1);
    for length in [1, 30] {
        assert_eq!(in_parallel(&mut writers), 1);
        writers.end_all(length);
    }
    assert_eq!(writers.begin(), 0);
}

#[test]
fn the_holds_of_ended_runs_do_not_lock_a_customer_out() {
    let mut writers = Writers::new(4, 100);
    for count in [4, 1] {
        assert_eq!(writers.begin(), count);
        writers.kill(count);
    }
    writers.world.time += 600_000;
    assert_eq!(writers.begin(), 0, "the runs wait for a person");
    writers.world.run_as(OWNER, "fleet.budget", json!({"of": "account", "unattended": true}));
    for lease in std::mem::take(&mut writers.idle) {
        let _ = writers.world.try_as(OWNER, "queue.cancel", json!({"tasks": [lease["task"]]}));
    }
    writers.world.time += 600_000;
    (0..2).for_each(|_| {
        drop(writers.world.run_as(OWNER, "queue.push", json!({"queue": "q", "account": "ann"})))
    });
    assert_eq!((writers.booked(), writers.begin()), (5 * USUAL, 1));
    writers.end_all(1);
    assert_eq!(writers.begin(), 2);
    writers.world.check_replay();
}
