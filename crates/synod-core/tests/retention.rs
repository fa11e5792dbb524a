//! What is kept of ended things: changed settings, sealed runs, and labels.

use crate::common::{OWNER, Who, World, node, request};
use proptest::prelude::*;
use serde_json::{Value, json};
use synod_core::codec::Late;
use synod_core::machines::space::{Command, OpenEpoch};
use synod_core::settings;

const HOUR: u64 = 3_600_000;

/// Ends a thing of the kind that a setting names, and returns the query that shows it.
fn ended(world: &mut World, kind: &str) -> (&'static str, Value) {
    let mut made = |name: &str, fields: Value, id: &str| json!({id: world.run_as(OWNER, name, fields)[id]});
    match kind {
        "task" => {
            let task = made("queue.push", json!({"queue": "q"}), "task");
            made("queue.cancel", json!({"tasks": [task["task"]]}), "");
            ("queue.show", task)
        }
        "mail" => {
            let message = made("mail.send", json!({"to": "wren", "body": 1}), "message");
            let held = &world.run_as("wren", "mail.receive", "{}")["messages"][0];
            world.run_as("wren", "mail.ack", json!({"message": held["message"], "fence": held["fence"]}));
            ("mail.show", message)
        }
        "item" => {
            made("pipeline.define", json!({"pipeline": "p", "stages": [{"name": "a"}]}), "");
            let item = made("pipeline.start", json!({"pipeline": "p", "body": 1}), "item");
            let held = &world.run_as("wren", "pipeline.take", json!({"pipeline": "p"}))["jobs"][0];
            world.run_as(
                "wren",
                "pipeline.finish",
                json!({"job": held["job"], "fence": held["fence"], "output": 1}),
            );
            ("pipeline.show", item)
        }
        "auction" => {
            let auction = made("auction.ask", json!({"market": "m", "task": 1}), "auction");
            made("auction.cancel", auction.clone(), "");
            ("auction.show", auction)
        }
        "ballot" => {
            let ballot =
                made("ballot.open", json!({"name": "n", "question": "?", "voters": ["owner"]}), "ballot");
            made("ballot.cast", json!({"ballot": ballot["ballot"], "choice": "yes"}), "");
            ("ballot.show", ballot)
        }
        "schedule" => {
            made(
                "schedule.set",
                json!({"schedule": "s", "local": "1970-01-01 00:30", "commands": [{"kv.increment": {"key": "k"}}]}),
                "",
            );
            ("schedule.show", json!({"schedule": "s"}))
        }
        other => panic!("a changed `{other}_keep_…` needs `Hooks::retime`, and a case here"),
    }
}

#[test]
fn every_changed_retention_applies_to_what_has_ended() {
    // A blob gets its time when it is stored.
    let all = settings::ALL
        .iter()
        .filter_map(|it| Some((it, it.name.split_once("_keep_")?)))
        .filter(|it| it.1.0 != "blob");
    for (setting, (kind, unit)) in all {
        let longer = (unit == "ms").then_some((setting.max, setting.default + HOUR, true));
        for (value, span, stays) in [(setting.min, 1, false)].into_iter().chain(longer) {
            let mut world = World::new();
            let (query, fields) = ended(&mut world, kind);
            for _ in 0..2 {
                world.time += HOUR;
                world.pulse();
            }
            world.asked(query, &fields);
            world.set(setting.name, value);
            world.time += span;
            world.pulse();
            assert_eq!(world.query(query, &fields).is_ok(), stays, "{} = {value}", setting.name);
            world.check_replay();
        }
    }
}

#[test]
fn a_shorter_history_applies_to_keys_that_are_not_written_again() {
    let mut world = World::new();
    (0..5).for_each(|n| drop(world.run_as(OWNER, "kv.put", json!({"key": "k", "value": n}))));
    world.set("history_max", 1);
    assert_eq!(world.asked("kv.history", json!({"key": "k"}))["versions"].as_array().unwrap().len(), 2);
}

/// Claims a task, and brings it to 35 steps and 315 chunks. Returns the claim.
fn work(world: &mut World) -> Value {
    let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    let (task, fence) = (&held["task"], &held["fence"]);
    for n in held["steps"].as_u64().unwrap_or(0) + 1..=35 {
        for len in 0..9 {
            let chunk = json!({"data": "c".repeat(len * len), "step": "agent.model", "occurrence": n});
            world.run_as("wren", "queue.emit", json!({"task": task, "fence": fence, "chunks": [chunk]}));
        }
        world.time += n * 100;
        let usage = json!({"tokens": 900 + n, "cost": 300 * n});
        let step = json!({"task": task, "fence": fence, "name": "agent.model", "occurrence": n, "usage": usage, "result": "s".repeat(n as usize * 99)});
        world.run_as("wren", "queue.step", step);
    }
    held
}

const CHANGED_BY_THE_END: [&str; 10] =
    ["state", "at", "ended", "holder", "fence", "held_since", "result", "done_by", "index", "time"];

#[test]
fn a_sealed_run_is_small_and_answers_as_one_in_memory() {
    let mut world = World::new();
    let push = json!({"queue": "q", "body": "b".repeat(20_000)});
    let task = world.run_as(OWNER, "queue.push", &push)["task"].take();
    let ask = |world: &World, verb: &str| world.asked(&format!("queue.{verb}"), json!({"task": task}));
    let views = |world: &World| {
        let mut rows = [ask(world, "show"), ask(world, "tree")["tasks"][0].take()];
        for row in &mut rows {
            row.as_object_mut().unwrap().retain(|field, _| !CHANGED_BY_THE_END.contains(&field.as_str()));
        }
        let mut chunks = ask(world, "output")["records"].as_array().unwrap().clone();
        chunks.retain(|record| record["kind"] == "chunk");
        let mut because = ask(world, "why")["because"].as_array().unwrap().clone();
        because.retain(|line| !["lease", "finished by"].iter().any(|it| line.as_str().unwrap().contains(it)));
        (ask(world, "steps")["steps"].take(), chunks, rows, because)
    };
    // The second round goes on from the sealed records of the first.
    for kept in [Value::Null, json!(19)] {
        let held = work(&mut world);
        assert_eq!((&held["steps"], &held["body"]), (&kept, &push["body"]));
        let (in_memory, large) = (views(&world), world.fold.machines.state(2).len());
        let finish = json!({"task": task, "fence": held["fence"], "result": "r".repeat(20_000)});
        world.run_as("wren", "queue.finish", &finish);
        world.save_load();
        let small = world.fold.machines.state(2).len();
        assert!(small < 2_500 && large > 4 * small, "{small} and {large} bytes");
        assert_eq!(views(&world), in_memory);
        assert_eq!(ask(&world, "await")["result"], finish["result"]);
        world.run_as(OWNER, "queue.retry", json!({"tasks": [task], "from": "agent.model#20"}));
        assert_eq!(views(&world).0.as_array().unwrap()[..], in_memory.0.as_array().unwrap()[..19]);
    }
}

/// The first two replace each other.
const LABELS: [&str; 4] = ["n=0", "n=1", "n", "m=0"];

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]

    #[test]
    fn pages_have_the_tasks_of_a_label_and_a_span_of_time(
        pushes in proptest::collection::vec((0..LABELS.len(), 0..40usize, 0..3u64), 1..20),
        (since, until, newest, label) in (1_000..1_010u64, 1_000..1_030u64, any::<bool>(), proptest::option::of(0..LABELS.len())),
    ) {
        let (mut world, mut tasks) = (World::new(), Vec::<(Value, Vec<usize>, u64)>::new());
        for (own, parent, pause) in pushes {
            world.time += pause;
            let (parent, inherited, _) = tasks.get(parent).cloned().unwrap_or_default();
            let push = json!({"queue": "q", "labels": [LABELS[own]], "parent": parent});
            let kept = inherited.into_iter().filter(|it| own > 1 || *it > 1);
            tasks.push((world.run_as(OWNER, "queue.push", push)["task"].take(), kept.chain([own]).collect(), world.time));
        }
        tasks.retain(|(_, labels, at)| (since..until).contains(at) && label.is_none_or(|it| labels.contains(&it)));
        let label = label.map(|it| LABELS[it]);
        let page = |after: &Value| {
            world.asked("queue.list", json!({"label": label, "since": since, "until": until, "newest": newest, "limit": 2, "after": after}))
        };
        let pages = std::iter::successors(Some(page(&Value::Null)), |last| last.get("next").map(page));
        let mut listed: Vec<Value> = pages.flat_map(|it| it["tasks"].as_array().unwrap().clone()).map(|it| it["task"].clone()).collect();
        if newest {
            listed.reverse();
        }
        prop_assert_eq!(listed, tasks.into_iter().map(|it| it.0).collect::<Vec<_>>());
    }
}

#[test]
fn a_space_with_the_retention_of_earlier_releases_shows_their_default() {
    let mut world = World::new();
    for (retains_bodies, days) in [(0, 30), (1, 1)] {
        world.set("retain_task_bodies", retains_bodies);
        let all = world.asked("space.settings", json!({}));
        let keep = all["settings"].as_array().unwrap().iter().find(|it| it["name"] == "task_keep_ms");
        assert_eq!(keep.unwrap()["default"], days * 24 * HOUR);
    }
}

#[test]
fn the_default_count_of_ended_tasks_rises_with_the_memory_and_a_given_one_does_not() {
    let mut world = World::new();
    (world.epoch, world.seq) = (2, 0);
    world.entry(&[node(&Command::Epoch(OpenEpoch { version: "test", fitting: Late(Some(200_000)) }))]);
    let push = request(
        Who::agent("heron"),
        "queue.push_all",
        json!({"queue": "q", "tasks": vec![json!({}); 1_000]}),
    );
    let purge = request(Who::agent(OWNER), "queue.purge", json!({"queue": "q"}));
    world.entry(&[push.unwrap(), purge.unwrap()].into_iter().cycle().take(202).collect::<Vec<_>>());
    let has_first = |world: &World| world.query("queue.show", json!({"task": 2})).is_ok();
    assert!(has_first(&world));
    world.set("task_keep_max", 100_001);
    world.pulse();
    assert!(!has_first(&world));
}
