//! When the exclusive key of a task passes on, if the task ends while its worker runs it.

use crate::common::{OWNER, World};
use serde_json::{Value, json};

/// Returns the lease of a task that has ended so, and the next task with its key.
fn ended(world: &mut World, how: &str, process: Option<u64>) -> (Value, Value) {
    let push = json!({"queue": "q", "exclusive": "key", "attempts_max": 1, "timeout_ms": 5_000});
    let [_, next] = [(); 2].map(|()| world.run_as(OWNER, "queue.push", &push)["task"].take());
    let held =
        world.run_as("wren", "queue.claim", json!({"queue": "q", "process": process}))["tasks"][0].take();
    match how {
        "timeout" => pass(world, 5_000),
        _ => drop(world.run_as(
            OWNER,
            "queue.cancel",
            json!({"tasks": [held["task"]], "force": how == "force"}),
        )),
    }
    (json!({"task": held["task"], "fence": held["fence"]}), json!({"task": next}))
}

fn pass(world: &mut World, ms: u64) {
    world.time += ms;
    world.pulse();
}

#[test]
fn the_key_waits_for_the_worker_or_for_30_seconds() {
    for how in ["cancel", "force", "timeout"] {
        for (reports, is_retried) in [(true, false), (true, true), (false, false), (false, true)] {
            let mut world = World::new();
            let (lease, next) = ended(&mut world, how, Some(7));
            if is_retried {
                world.run_as(OWNER, "queue.retry", json!({"tasks": [lease["task"]]}));
            }
            world.run_as("heron", "queue.release_all", json!({"leases": [lease]}));
            world.save_load();
            pass(&mut world, 29_000);
            assert_eq!(world.asked("queue.show", &next)["state"], "waiting", "{how}");
            assert!(world.asked("queue.why", &next).to_string().contains("until its worker has stopped it"));
            match reports {
                true => drop(world.run_as("wren", "queue.release_all", json!({"leases": [lease]}))),
                false => pass(&mut world, 1_000),
            }
            assert_eq!(world.asked("queue.show", &next)["state"], "ready", "{how}");
            world.check_replay();
        }
    }
}

#[test]
fn the_key_does_not_wait_for_a_worker_that_has_died() {
    let mut world = World::new();
    let (lease, next) = ended(&mut world, "cancel", Some(7));
    for (process, state) in [(8, "waiting"), (7, "ready")] {
        world.run_as("wren", "queue.attend", json!({"process": process, "wait_ms": 60_000}));
        world.withdraw(world.fold.index().0, "wren");
        world.pulse();
        pass(&mut world, 5_000);
        assert_eq!(world.asked("queue.show", &next)["state"], state);
    }
    let held = world.run_as("heron", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    assert!(held["fence"].as_u64() > lease["fence"].as_u64(), "a service can tell the holders apart");
}

#[test]
fn other_holders_pass_it_on_at_once() {
    let mut world = World::new();
    let (_, next) = ended(&mut world, "cancel", None);
    assert_eq!(world.asked("queue.show", &next)["state"], "ready");
}

#[test]
fn a_retry_does_not_build_on_what_was_read_before_the_next_holder() {
    for (has_next, mut retry, is_refused) in [
        (true, json!({}), true),
        (false, json!({}), false),
        (true, json!({"force": true}), false),
        (true, json!({"from": "read"}), false),
    ] {
        let (mut world, push) = (World::new(), json!({"queue": "q", "exclusive": "key"}));
        world.run_as(OWNER, "queue.push", &push);
        let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
        world.run_as(
            "wren",
            "queue.step",
            json!({"task": held["task"], "fence": held["fence"], "name": "read"}),
        );
        world.run_as(OWNER, "queue.cancel", json!({"tasks": [held["task"]]}));
        if has_next {
            world.run_as(OWNER, "queue.push", &push);
        }
        let why = world.asked("queue.why", json!({"task": held["task"]})).to_string();
        assert_eq!(why.contains("--from 'read'"), has_next, "{why}");
        retry["tasks"] = json!([held["task"]]);
        assert_eq!(world.try_as(OWNER, "queue.retry", &retry).is_err(), is_refused, "{retry}");
    }
}

#[test]
fn nor_on_what_was_read_before_the_retry_of_an_earlier_task() {
    for earlier_is in ["dead", "in the same retry", "ready", "done"] {
        let mut world = World::new();
        let claim = |world: &mut World| {
            pass(world, 10);
            let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
            json!({"task": held["task"], "fence": held["fence"]})
        };
        let [earlier, later] = [false, true].map(|reads| {
            world.run_as(OWNER, "queue.push", json!({"queue": "q", "exclusive": "key", "attempts_max": 1}));
            let held = claim(&mut world);
            if reads {
                world.run_as(
                    "wren",
                    "queue.step",
                    json!({"task": held["task"], "fence": held["fence"], "name": "read"}),
                );
            }
            world.run_as("wren", "queue.fail", &held);
            held["task"].clone()
        });
        if matches!(earlier_is, "ready" | "done") {
            world.run_as(OWNER, "queue.retry", json!({"tasks": [earlier]}));
        }
        if earlier_is == "done" {
            let held = claim(&mut world);
            world.run_as("wren", "queue.finish", held);
        }
        let tasks = if earlier_is == "in the same retry" { json!([earlier, later]) } else { json!([later]) };
        let retried = world.try_as(OWNER, "queue.retry", json!({"tasks": tasks}));
        assert_eq!(retried.is_ok(), earlier_is == "dead", "{earlier_is}");
    }
}

#[test]
fn a_worker_that_has_handled_its_cancel_passes_it_on_at_once() {
    for verb in ["queue.finish", "queue.restart"] {
        let (mut world, push) = (World::new(), json!({"queue": "q", "exclusive": "key"}));
        let [task, next] = [(); 2].map(|()| world.run_as(OWNER, "queue.push", &push)["task"].take());
        let fence =
            world.run_as("wren", "queue.claim", json!({"queue": "q", "process": 7}))["tasks"][0]["fence"]
                .take();
        world.run_as(
            "wren",
            "queue.annotate",
            json!({"task": task, "fence": fence, "cancel_grace_ms": 5_000}),
        );
        world.run_as(OWNER, "queue.cancel", json!({"tasks": [task]}));
        world.run_as(
            "wren",
            "queue.suspend",
            json!({"task": task, "fence": fence, "waits": [{"cancel": true}], "ordered": true}),
        );
        assert_eq!(world.run_as("wren", verb, json!({"task": task, "fence": fence}))["state"], "cancelled");
        assert_eq!(world.asked("queue.show", json!({"task": next}))["state"], "ready");
    }
}
