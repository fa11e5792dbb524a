//! Trees of tasks under random commands, against a model; and the memory and disk that steps take.

use crate::common::play::{array, games, number, pick};
use crate::common::{OWNER, World, runs};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use synod_core::ids::Index;
use synod_core::refusal::Code;

/// A task, as its worker and a reader of its output know it.
#[derive(Default)]
struct Known {
    parent: Option<u64>,
    fence: Option<u64>,
    children: BTreeMap<u64, u64>,
    /// Results by occurrence.
    results: BTreeMap<u64, u64>,
    /// Output: the occurrence of its step, and the data.
    chunks: Vec<(u64, u64)>,
    read: Vec<u64>,
    cursor: Option<String>,
}

fn has_ended(world: &World, task: u64) -> bool {
    matches!(
        world.asked("queue.show", json!({"task": task}))["state"].as_str(),
        Some("done" | "dead" | "cancelled")
    )
}

fn claim(world: &mut World) -> Option<(u64, u64)> {
    let claimed = world.run_as("heron", "queue.claim", json!({"queue": "q", "lease_ms": 86_400_000}));
    array(&claimed["tasks"]).first().map(|task| (number(&task["task"]), number(&task["fence"])))
}

fn follow(world: &World, task: u64, known: &mut Known) {
    loop {
        let page = world.asked("queue.output", json!({"task": task, "from": known.cursor, "limit": 2}));
        for record in array(&page["records"]) {
            match record["kind"].as_str() {
                Some("reset") => known.read.clear(),
                Some("chunk") => known.read.push(number(&record["data"])),
                _ => {}
            }
        }
        known.cursor = page["next"].as_str().map(str::to_owned);
        if array(&page["records"]).is_empty() {
            return;
        }
    }
}

/// Sends one command for a task, and updates the model. Returns the tokens that count.
fn act(world: &mut World, tasks: &mut BTreeMap<u64, Known>, task: u64, (what, dice): (u8, u64)) -> u64 {
    let (known, occurrence) = (tasks.get_mut(&task).unwrap(), 1 + dice % 3);
    let fence = known.fence.unwrap_or(1);
    let children: Vec<u64> = known.children.values().copied().collect();
    let (name, mut fields) = match what {
        0..3 => {
            ("step", json!({"name": "s", "occurrence": occurrence, "result": dice, "usage": {"tokens": 1}}))
        }
        3..7 => ("push", json!({"queue": "q", "step": "c", "occurrence": occurrence, "parent": task})),
        7 | 8 => ("emit", json!({"chunks": [{"data": dice, "step": "s", "occurrence": occurrence}]})),
        9 => ("suspend", json!({"waits": [{"children": children, "all": dice % 2 == 0}]})),
        10 => (
            "suspend",
            json!({"waits": [{"signal": "go", "occurrence": occurrence}, {"sleep": "z", "for_ms": 900}]}),
        ),
        11 => ("finish", json!({"result": task})),
        12 => ("fail", json!({"fatal": dice % 3 == 0, "retry_ms": 0})),
        13 => ("signal", json!({"task": task, "name": "go", "body": dice})),
        14 if dice % 2 == 0 => ("cancel", json!({"tasks": [task]})),
        _ if known.parent.is_none() => ("retry", json!({"tasks": [task]})),
        _ => return 0,
    };
    if what < 13 {
        fields["fence"] = fence.into();
        if name != "push" {
            fields["task"] = task.into();
        }
    }
    // A lease that a cancel has ended would count once more.
    if name == "step" && world.asked("queue.show", json!({"task": task}))["fence"] != fence {
        return 0;
    }
    let Ok(reply) = world.try_as("heron", &format!("queue.{name}"), fields) else {
        // The cancel of its parent has reached the task in this entry. Usage under a lost lease counts once.
        return u64::from(
            name == "step" && has_ended(world, task) && !known.results.contains_key(&occurrence),
        );
    };
    match name {
        "step" => {
            assert_eq!(reply["existing"], known.results.contains_key(&occurrence));
            known.results.entry(occurrence).or_insert(dice);
            return u64::from(reply["existing"] == false);
        }
        "push" => {
            let child = number(&reply["task"]);
            let before = known.children.insert(occurrence, child);
            assert!(before.is_none_or(|before| before == child), "a repeated spawn returns the same child");
            tasks.entry(child).or_insert(Known { parent: Some(task), ..Known::default() });
        }
        "emit" => known.chunks.push((occurrence, dice)),
        "finish" => known.chunks.retain(|(step, _)| known.results.contains_key(step)),
        _ => {}
    }
    0
}

fn play(moves: Vec<(u8, u64, usize)>) -> Result<(), TestCaseError> {
    let mut world = World::new();
    world.set("wake_max", 2);
    world.set("failures_max", 10_000);
    let root = number(&world.run_as("heron", "queue.push", json!({"queue": "q"}))["task"]);
    let (mut tasks, mut tokens) = (BTreeMap::from([(root, Known::default())]), 0);
    for (what, dice, which) in moves {
        world.time += dice / 4;
        let task = *pick(&tasks.keys().copied().collect::<Vec<u64>>(), which).unwrap();
        if what < 16 {
            tokens += act(&mut world, &mut tasks, task, (what, dice));
        } else if let Some((task, fence)) = claim(&mut world) {
            let known = tasks.get_mut(&task).unwrap();
            known.fence = Some(fence);
            known.chunks.retain(|(step, _)| known.results.contains_key(step));
            let mut above = known.parent;
            while let Some(parent) = above {
                prop_assert!(!has_ended(&world, parent), "task {task} is handed out below an ended one");
                above = tasks[&parent].parent;
            }
        }
        follow(&world, task, tasks.get_mut(&task).unwrap());
    }
    world.save_load();
    for _ in 0..tasks.len() {
        world.pulse();
    }
    let tree = world.asked("queue.tree", json!({"task": root, "limit": 1000}));
    prop_assert_eq!(array(&tree["tasks"]).len(), tasks.len());
    prop_assert_eq!(tree["tasks"][0]["total"]["tokens"].as_u64().unwrap_or(0), tokens);
    for (task, known) in &mut tasks {
        let is_orphan = known.parent.is_some_and(|parent| has_ended(&world, parent));
        prop_assert!(!is_orphan || has_ended(&world, *task), "task {task} has outlived its parent");
        follow(&world, *task, known);
        prop_assert_eq!(&known.read, &known.chunks.iter().map(|(_, data)| *data).collect::<Vec<u64>>());
        let steps = world.asked("queue.steps", json!({"task": task, "name": "s"}));
        let results =
            array(&steps["steps"]).iter().map(|step| (number(&step["occurrence"]), number(&step["result"])));
        prop_assert_eq!(&results.collect::<BTreeMap<u64, u64>>(), &known.results);
    }
    world.check_replay();
    Ok(())
}

proptest! {
    #![proptest_config(games(48))]

    #[test]
    fn trees_do_what_the_model_says(moves in prop::collection::vec((0..20u8, 0..1000u64, 0..50usize), 1..150)) {
        play(moves)?;
    }

    /// The fold checks its invariants after each entry.
    #[test]
    fn runs_keep_their_invariants_and_leave_no_key_behind(moves in prop::collection::vec(any::<u64>(), 1..300)) {
        let (mut world, task, fence) = holding();
        for (name, value) in [("wake_max", 2), ("failures_max", 10_000), ("task_keep_max", 2)] {
            world.set(name, value);
        }
        let (mut leases, mut newest) = (BTreeMap::from([(task, fence)]), task);
        let mut granted = vec![(task, fence)];
        for dice in moves {
            world.time += dice % 200;
            leases.extend((dice % 3 == 0).then(|| claim(&mut world)).flatten().inspect(|it| granted.push(*it)));
            let (task, fence) = leases.iter().rev().cycle().nth((dice >> 8) as usize % 4).unwrap();
            let (verb, fields) = runs::command(dice, "q", (*task, *fence), newest);
            let reply = world.try_as(if verb == "queue.answer" { OWNER } else { "heron" }, verb, fields);
            newest = reply.ok().and_then(|reply| reply["task"].as_u64()).unwrap_or(newest);
        }
        world.save_load();
        for task in array(&world.asked("queue.list", json!({"limit": 1000}))["tasks"]) {
            let _ = world.try_as(OWNER, "queue.cancel", json!({"tasks": [task["task"]], "force": true}));
        }
        // The worker has stopped them all.
        for (task, fence) in granted {
            let _ = world.try_as("heron", "queue.release_all", json!({"leases": [{"task": task, "fence": fence}]}));
        }
        for key in ["s0", "s1"] {
            prop_assert_eq!(&world.run_as(OWNER, "queue.push", json!({"queue": "q", "exclusive": key}))["state"], "ready");
        }
        world.check_replay();
    }
}

#[test]
fn a_step_that_a_descending_cancel_overtakes_is_paid_for_once() {
    let spawns =
        [(16, 0, 0), (3, 275, 0), (0, 0, 4), (19, 590, 29), (3, 315, 33), (16, 677, 19), (3, 292, 38)];
    let more = [(5, 416, 37), (6, 893, 4), (19, 800, 46), (5, 487, 10), (17, 617, 9), (19, 778, 27)];
    play([&spawns[..], &more, &[(11, 727, 18), (2, 357, 10)]].concat()).unwrap();
}

#[test]
fn a_step_that_is_sent_again_after_a_cancel_is_paid_for_once() {
    for (late, tokens) in [("recorded", 7), ("another", 14)] {
        let (mut world, task, fence) = holding();
        let step = |name| json!({"task": task, "fence": fence, "name": name, "usage": {"tokens": 7}});
        world.run_as("heron", "queue.step", step("recorded"));
        world.run_as(OWNER, "queue.cancel", json!({"tasks": [task]}));
        assert!(world.try_as("heron", "queue.step", step(late)).is_err());
        assert_eq!(world.asked("queue.tree", json!({"task": task}))["tasks"][0]["total"]["tokens"], tokens);
    }
}

#[test]
fn calls_in_a_parallel_step_do_not_follow_a_failure() {
    for (is_parallel, has_ended) in [(true, true), (false, true), (true, false)] {
        let (mut world, task, fence) = holding();
        let mut send = |verb, mut fields: Value| {
            (fields["task"], fields["fence"]) = (task.into(), fence.into());
            world.run_as("heron", verb, fields)
        };
        let failure = send("queue.step", json!({"name": "stock", "failed": true, "seen": 0}))["order"].take();
        let began = if is_parallel { json!(0) } else { failure.clone() };
        let inside = synod_core::steps::path(None, "expert", 1);
        let model = send("queue.step", json!({"name": "model", "inside": inside, "seen": began}));
        send("queue.step", json!({"name": "tool", "inside": inside, "seen": model["order"]}));
        if has_ended {
            send("queue.step", json!({"name": "expert", "seen": began}));
        }
        let failed = send("queue.fail", json!({"causes": [failure]}));
        assert_eq!(failed["state"] != "dead", is_parallel && has_ended, "{is_parallel} {has_ended}");
    }
}

#[test]
fn the_next_try_loses_only_the_nested_results_that_caused_the_failure() {
    let (mut world, task, fence) = holding();
    let mut send = |verb, mut fields: Value| {
        (fields["task"], fields["fence"]) = (task.into(), fence.into());
        world.run_as("heron", verb, fields)
    };
    let inside = synod_core::steps::path(None, "agent", 1);
    let steps = [
        json!({"name": "debit"}),
        json!({"name": "tool", "inside": inside}),
        json!({"name": "model", "inside": inside}),
    ];
    let [debit, _, model] = steps.clone().map(|step| send("queue.step", step)["order"].take());
    let failed = json!({"name": "agent", "failed": true, "retry_ms": 0, "discard": [debit, model]});
    assert_eq!(send("queue.step", failed)["reopened"], json!([model]));
    assert_eq!(steps.map(|step| send("queue.step", step)["existing"] == true), [true, true, false]);
}

#[test]
fn a_grace_period_stands_still_while_no_node_runs() {
    let (mut world, task, fence) = holding();
    world.run_as("heron", "queue.annotate", json!({"task": task, "fence": fence, "cancel_grace_ms": 5_000}));
    world.run_as("heron", "queue.cancel", json!({"tasks": [task]}));
    world.time += 600_000;
    world.restart();
    for is_over in [false, true] {
        world.time += 3_000;
        world.pulse();
        assert_eq!(has_ended(&world, task), is_over);
    }
}

/// A space with one task that heron holds.
fn holding() -> (World, u64, u64) {
    let mut world = World::new();
    world.run_as("heron", "queue.push", json!({"queue": "q"}));
    let (task, fence) = claim(&mut world).unwrap();
    (world, task, fence)
}

#[test]
fn results_take_no_memory_and_leave_the_log_with_their_task() {
    let record = |result: Value| {
        let (mut world, task, fence) = holding();
        for n in 1..=50 {
            let step = json!({"task": task, "fence": fence, "name": "s", "occurrence": n, "result": result});
            world.run_as("heron", "queue.step", step);
        }
        (world, task)
    };
    let ((small, _), (mut large, task)) = (record(json!("x")), record(json!("x".repeat(100_000))));
    assert!(large.fold.save().0.len() < small.fold.save().0.len() + 500);
    let last = large.fold.index();
    let is_kept = |world: &World| world.recorded(last, |request| world.keeps(request, last, 0));
    assert!(is_kept(&large));
    assert_eq!(large.fold.oldest(), Some(Index(last.0 - 49)));
    large.run_as(OWNER, "queue.cancel", json!({"tasks": [task]}));
    large.run_as(OWNER, "queue.purge", json!({"queue": "q", "ended": true}));
    assert!(!is_kept(&large));
    assert_eq!((large.fold.oldest(), large.fold.machines.referred()), (None, 0));
}

#[test]
fn a_step_keeps_the_blob_that_it_mentions() {
    let (mut world, task, fence) = holding();
    let blob = world.run_as("heron", "blob.put", json!({"content": "artefact"}))["blob"].clone();
    let result = format!("blob:{}", blob.as_str().unwrap());
    world.run_as("heron", "queue.step", json!({"task": task, "fence": fence, "name": "s", "result": result}));
    let is_there_later = |world: &mut World| {
        world.time += 30 * 86_400_000;
        world.pulse();
        world.query("blob.show", json!({"blob": blob})).is_ok()
    };
    assert!(is_there_later(&mut world));
    world.run_as(OWNER, "queue.cancel", json!({"tasks": [task]}));
    world.run_as(OWNER, "queue.purge", json!({"queue": "q", "ended": true}));
    assert!(!is_there_later(&mut world));
}

#[test]
fn a_tree_has_a_greatest_depth() {
    let (mut world, mut task, mut fence) = holding();
    world.set("generations_max", 0);
    let spawn = |task, fence| json!({"queue": "q", "step": "c", "parent": task, "fence": fence});
    for _ in 0..200 {
        world.run_as("heron", "queue.push", spawn(task, fence));
        (task, fence) = claim(&mut world).unwrap();
    }
    assert_eq!(world.try_as("heron", "queue.push", spawn(task, fence)), Err(Code::Exhausted));
}
