//! When the grace period of a cancel ends, if its worker may be dead.

use crate::common::{OWNER, World};
use serde_json::{Value, json};

/// Claims the task as the worker of an SDK does, and returns its lease.
fn claim(world: &mut World, grace_ms: u64) -> Value {
    let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    let (task, fence) = (&held["task"], &held["fence"]);
    world.run_as(
        "wren",
        "queue.annotate",
        json!({"task": task, "fence": fence, "cancel_grace_ms": grace_ms, "renews": true}),
    );
    json!({"task": task, "fence": fence})
}

fn cancelling(grace_ms: u64) -> (World, Value) {
    let mut world = World::new();
    world.run_as(OWNER, "queue.push", json!({"queue": "q"}));
    let lease = claim(&mut world, grace_ms);
    world.run_as(OWNER, "queue.cancel", json!({"tasks": [lease["task"]]}));
    (world, lease)
}

/// The state of the task after so many seconds, in which a living worker renews its lease.
fn after(world: &mut World, lease: &Value, seconds: u64, lives: bool) -> Value {
    for _ in 0..seconds {
        world.time += 1_000;
        world.pulse();
        if lives {
            world.run_as("wren", "queue.extend", lease);
            world.pulse();
        }
    }
    world.asked("queue.show", json!({"task": lease["task"]}))["state"].take()
}

#[test]
fn the_successor_of_a_dead_worker_gets_a_whole_period() {
    for (seconds, restarts) in [5, 29, 31, 60].into_iter().flat_map(|it| [(it, false), (it, true)]) {
        let (mut world, lease) = cancelling(seconds * 1_000);
        if restarts {
            world.restart();
        }
        assert_eq!(after(&mut world, &lease, 45, false), "ready");
        let lease = claim(&mut world, seconds * 1_000);
        assert_eq!(after(&mut world, &lease, seconds - 1, true), "leased");
        assert_eq!(after(&mut world, &lease, 1, true), "cancelled");
        world.check_replay();
    }
}

#[test]
fn a_wait_after_the_end_of_the_period_ends_the_task() {
    let (mut world, mut lease) = cancelling(5_000);
    after(&mut world, &lease, 6, false);
    lease["question"] = "Refund it?".into();
    world.run_as("wren", "queue.park", &lease);
    assert_eq!(after(&mut world, &lease, 1, false), "cancelled");
}

#[test]
fn a_longer_period_applies_to_the_first_retry() {
    let (mut world, lease) = cancelling(5_000);
    assert_eq!(after(&mut world, &lease, 5, true), "cancelled");
    world.run_as(OWNER, "queue.retry", json!({"tasks": [lease["task"]]}));
    let lease = claim(&mut world, 20_000);
    assert_eq!(after(&mut world, &lease, 19, true), "leased");
    assert_eq!(after(&mut world, &lease, 1, true), "cancelled");
}

#[test]
fn a_cancel_comes_first_after_a_rest_unless_an_interrupted_step_is_left() {
    for (was_interrupted, has_stepped) in [(false, false), (true, false), (true, true)] {
        let (mut world, mut lease) = cancelling(5_000);
        if was_interrupted {
            world.run_as("wren", "queue.release", &lease);
            lease = claim(&mut world, 5_000);
        }
        let (task, fence) = (&lease["task"], &lease["fence"]);
        if has_stepped {
            world.run_as("wren", "queue.step", json!({"task": task, "fence": fence, "name": "fee"}));
        }
        world.run_as("wren", "queue.annotate", json!({"task": task, "fence": fence, "rests": true}));
        world.run_as("wren", "queue.release", &lease);
        let next = world.run_as("wren", "queue.claim", json!({"queue": "q"}));
        assert_eq!(next["tasks"][0]["cancelling"].is_u64(), has_stepped || !was_interrupted);
    }
}

#[test]
fn the_cancel_by_a_budget_comes_first_unless_a_step_was_interrupted() {
    for (end, was_interrupted) in [("expire", true), ("release", true), ("rest", false), ("fail", false)] {
        let mut world = World::new();
        world.run_as(OWNER, "queue.push", json!({"queue": "q", "budget": {"calls": 1}, "unattended": true}));
        let lease = claim(&mut world, 600_000);
        let (task, fence) = (&lease["task"], &lease["fence"]);
        let fee = json!({"task": task, "fence": fence, "name": "fee", "usage": {"calls": 1}});
        world.run_as("wren", "queue.step", fee);
        world.run_as("wren", "queue.annotate", json!({"task": task, "fence": fence, "rests": end == "rest"}));
        if end != "expire" {
            world.run_as("wren", if end == "fail" { "queue.fail" } else { "queue.release" }, &lease);
        }
        assert_eq!(after(&mut world, &lease, 60, false), "ready", "{end}");
        let next = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
        assert_eq!((&next["task"], next["cancelling"].is_u64()), (task, !was_interrupted), "{end}");
        world.check_replay();
    }
}

/// Fails a step in each attempt, until a claim reports the cancel.
///
/// Returns the lease of that claim, and how many seconds have passed.
fn fail_until_told(world: &mut World, mut lease: Value, grace_ms: u64, how: &Value) -> Option<(Value, u64)> {
    let (task, began) = (lease["task"].clone(), world.time);
    for _ in 0..200 {
        let step = json!({"task": task, "fence": lease["fence"], "name": "book", "failed": true});
        let order = world.run_as("wren", "queue.step", step)["order"].take();
        let mut fail = how.clone();
        (fail["task"], fail["fence"], fail["causes"]) = (task.clone(), lease["fence"].take(), json!([order]));
        let mut state = world.run_as("wren", "queue.fail", fail)["state"].take();
        for _ in 0..=grace_ms / 1_000 {
            if state == "waiting" {
                state = after(world, &lease, 1, false);
            }
        }
        if state != "ready" {
            return None;
        }
        let next = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
        lease["fence"] = next["fence"].clone();
        if next["cancelling"].is_u64() {
            return Some((lease, (world.time - began) / 1_000));
        }
    }
    None
}

#[test]
fn a_step_that_keeps_failing_leaves_a_whole_period_for_the_compensation() {
    let ways = [json!({}), json!({"outage": true}), json!({"retry_ms": 0}), json!({"retry_ms": 3_600_000})];
    for (seconds, how) in [1, 5, 30, 600].into_iter().flat_map(|it| ways.iter().map(move |how| (it, how))) {
        let (mut world, lease) = cancelling(seconds * 1_000);
        let (mut lease, waited) = fail_until_told(&mut world, lease, seconds * 1_000, how).expect("a cancel");
        assert!(waited * 2 <= seconds + 2, "{waited} s of {seconds}: {how}");
        assert!(waited * 5 >= seconds || seconds < 30 || how["retry_ms"].is_u64(), "{waited} s: {how}");
        assert_eq!(after(&mut world, &lease, seconds - 1, true), "leased");
        lease["waits"] = json!([{"cancel": true}]);
        world.run_as("wren", "queue.suspend", &lease);
        let why = world.asked("queue.why", json!({"task": lease["task"]})).to_string();
        assert!(why.contains("`book` was cancelled between two tries"), "{why}");
        world.check_replay();
    }
}

#[test]
fn a_compensation_does_not_inherit_the_pauses_of_an_outage() {
    for outage in [false, true] {
        let (mut world, lease) = cancelling(600_000);
        let (mut lease, _) = fail_until_told(&mut world, lease, 600_000, &json!({"outage": outage})).unwrap();
        let fail = json!({"task": lease["task"], "fence": lease["fence"], "outage": outage});
        lease["waits"] = json!([{"cancel": true}]);
        world.run_as("wren", "queue.suspend", &lease);
        world.run_as("wren", "queue.fail", fail);
        assert_eq!(after(&mut world, &lease, 2, false), "ready", "{outage}");
    }
}

#[test]
fn a_shielded_step_that_keeps_failing_prolongs_the_period_once_for_each_retry() {
    let (mut world, mut lease) = cancelling(30_000);
    for _ in 0..2 {
        let (held, _) = fail_until_told(&mut world, lease, 30_000, &json!({})).expect("a cancel");
        let task = held["task"].clone();
        assert_eq!(fail_until_told(&mut world, held, 30_000, &json!({})), None);
        assert_eq!(world.asked("queue.show", json!({"task": task}))["state"], "cancelled");
        world.run_as(OWNER, "queue.retry", json!({"tasks": [task]}));
        lease = claim(&mut world, 30_000);
    }
}

#[test]
fn the_period_stands_still_while_a_call_waits_for_a_hold() {
    let (mut world, lease) = cancelling(5_000);
    world.run_as(OWNER, "queue.limit", json!({"name": "q", "requests": 1}));
    after(&mut world, &lease, 2, true);
    let call = json!({"task": lease["task"], "fence": lease["fence"], "usage": {}, "wait_ms": 300_000});
    (0..2).for_each(|_| drop(world.run_as("wren", "fleet.reserve", &call)));
    assert_eq!(after(&mut world, &lease, 61 + 2, true), "leased");
    assert_eq!(after(&mut world, &lease, 1, true), "cancelled");
    let shown = world.asked("queue.show", json!({"task": lease["task"]}));
    assert!(shown["history"].to_string().contains("ended before it had compensated"), "{shown}");
}
