//! After a restore, a spawned task has the keys of the lost one. A task that an older one pushes waits for a person, and no other does.

use crate::common::play::{elements, games, number};
use crate::common::{OWNER, Who, World, node};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::machines::space::{Command, Repair};
use synod_core::refusal::Code;

/// The ways in which the holder of a task can add one.
#[derive(Clone, Copy, Debug)]
enum Way {
    Spawn,
    Field,
    Header,
    Unnamed,
    Batch,
    Delayed,
    Schedule,
    NamedSchedule,
    Finish,
}

#[derive(Clone, Copy, Debug)]
enum Action {
    /// A worker takes a task, and adds one.
    Lead {
        is_old: bool,
        way: Way,
    },
    Push,
    Answer(bool),
    CancelQuestion,
    CancelHeld,
    RetryCancelled,
    Restore,
}

#[derive(Default)]
struct Model {
    /// The ready tasks of the queue `work`, and whether they are from before a restore.
    work: BTreeMap<u64, bool>,
    held: BTreeSet<u64>,
    free: BTreeSet<u64>,
    cancelled: BTreeSet<u64>,
    is_asked: bool,
}

fn restore(world: &mut World) {
    world.entry(&[node(&Command::Repair(Repair { what: "restored", token: None, lost: true, clock: None }))]);
}

fn listed(world: &World, queue: &str, state: &str) -> BTreeSet<u64> {
    let list = world.asked("queue.list", json!({"queue": queue, "state": state}));
    elements(&list["tasks"]).map(|task| number(&task["task"])).collect()
}

fn question(world: &World) -> Option<u64> {
    let parked = world.asked("queue.list", json!({"state": "parked"}));
    let all: Vec<u64> = elements(&parked["tasks"]).map(|task| number(&task["task"])).collect();
    assert!(all.len() <= 1, "one question covers all tasks: {all:?}");
    all.first().copied()
}

/// Lets a worker add a task to the queue `mail` while it holds the most urgent one of `work`, and returns both.
fn lead(world: &mut World, way: Way) -> (u64, u64) {
    let held = world.run_as("heron", "queue.claim", json!({"queue": "work"}))["tasks"][0].take();
    let (task, fence) = (number(&held["task"]), &held["fence"]);
    let (push, finish) = (json!({"queue": "mail"}), json!({"task": task, "fence": fence}));
    let (name, fields): (&str, Value) = match way {
        Way::Spawn => {
            ("queue.push", json!({"queue": "mail", "parent": task, "fence": fence, "step": "s", "input": 1}))
        }
        Way::Field => ("queue.push", json!({"queue": "mail", "parent": task})),
        Way::Header | Way::Unnamed => ("queue.push", push),
        Way::Batch => ("queue.push_all", json!({"queue": "mail", "tasks": [{}]})),
        Way::Delayed => ("queue.push", json!({"queue": "mail", "delay_ms": 5, "unique": task.to_string()})),
        Way::Schedule | Way::NamedSchedule => ("schedule.fire", json!({"schedule": "mail"})),
        Way::Finish => ("space.txn", json!({"commands": [{"queue.finish": finish}, {"queue.push": push}]})),
    };
    let who = match way {
        Way::Header | Way::NamedSchedule => Who { parent: Some(task), ..Who::agent("wren") },
        _ => Who::agent("heron"),
    };
    world.call(who, name, fields).expect("the push is accepted");
    if !matches!(way, Way::Finish) {
        let rest = json!({"task": task, "fence": fence, "waits": [{"cancel": true}]});
        world.run_as("heron", "queue.suspend", rest);
    }
    world.time += 10;
    world.pulse();
    let newest = world.asked("queue.list", json!({"queue": "mail", "newest": true, "limit": 1}));
    (task, number(&newest["tasks"][0]["task"]))
}

impl Model {
    fn play(&mut self, world: &mut World, action: Action) {
        let one = |task: u64| json!({"tasks": [task]});
        match action {
            Action::Lead { is_old, way } => {
                if !is_old || self.work.is_empty() {
                    let urgent = json!({"queue": "work", "priority": 200});
                    self.work.insert(number(&world.run_as(OWNER, "queue.push", urgent)["task"]), false);
                }
                let (source, task) = lead(world, way);
                let is_restored = self.work.remove(&source).expect("a ready task");
                let is_held = is_restored && !matches!(way, Way::Spawn);
                if is_held { &mut self.held } else { &mut self.free }.insert(task);
                self.is_asked |= is_held;
            }
            Action::Push => {
                self.free.insert(number(&world.run_as(OWNER, "queue.push", r#"{"queue":"mail"}"#)["task"]));
            }
            Action::Answer(yes) => {
                let Some(task) = question(world) else { return };
                let choice = if yes { 1 } else { 2 };
                world.run_as(OWNER, "queue.answer", json!({"task": task, "answer": 0, "choice": choice}));
                if yes { &mut self.free } else { &mut self.cancelled }.append(&mut self.held);
                self.is_asked = false;
            }
            Action::CancelQuestion => {
                question(world)
                    .into_iter()
                    .for_each(|task| drop(world.run_as(OWNER, "queue.cancel", one(task))));
                self.is_asked = !self.held.is_empty();
            }
            Action::CancelHeld => {
                let Some(task) = self.held.pop_first() else { return };
                world.run_as(OWNER, "queue.cancel", one(task));
                self.cancelled.insert(task);
            }
            Action::RetryCancelled => {
                let Some(task) = self.cancelled.pop_first() else { return };
                world.run_as(OWNER, "queue.retry", one(task));
                self.held.insert(task);
                self.is_asked = true;
            }
            Action::Restore => {
                restore(world);
                self.work.values_mut().for_each(|is_restored| *is_restored = true);
            }
        }
    }
}

fn actions() -> impl Strategy<Value = Action> {
    use Way::*;
    let way = prop::sample::select(vec![
        Spawn,
        Field,
        Header,
        Unnamed,
        Batch,
        Delayed,
        Schedule,
        NamedSchedule,
        Finish,
    ]);
    prop_oneof![
        8 => (prop::bool::weighted(0.7), way).prop_map(|(is_old, way)| Action::Lead { is_old, way }),
        2 => any::<bool>().prop_map(Action::Answer),
        2 => Just(Action::Restore),
        4 => prop::sample::select(vec![Action::Push, Action::CancelQuestion, Action::CancelHeld, Action::RetryCancelled]),
    ]
}

proptest! {
    #![proptest_config(games(100))]

    #[test]
    fn what_a_restored_task_pushes_waits_for_a_person(actions in prop::collection::vec(actions(), 1..30)) {
        let (mut world, mut model) = (World::new(), Model::default());
        let commands = json!([{"queue.push": {"queue": "mail"}}]);
        world.run_as("heron", "schedule.set", json!({"schedule": "mail", "every_ms": 9_000_000, "commands": commands}));
        model.play(&mut world, Action::Push);
        for _ in 0..15 {
            model.work.insert(number(&world.run_as(OWNER, "queue.push", r#"{"queue":"work"}"#)["task"]), false);
        }
        for action in actions {
            model.play(&mut world, action);
            world.save_load();
            prop_assert_eq!(&listed(&world, "mail", "waiting"), &model.held, "{:?}", action);
            prop_assert_eq!(&listed(&world, "mail", "ready"), &model.free, "{:?}", action);
            prop_assert_eq!(&listed(&world, "mail", "cancelled"), &model.cancelled, "{:?}", action);
            prop_assert_eq!(question(&world).is_some(), model.is_asked, "{:?}", action);
        }
        world.check_replay();
    }
}

fn claim(world: &mut World, queue: &str) -> Value {
    world.run_as(queue, "queue.claim", json!({"queue": queue}))["tasks"][0].take()
}

/// Spawns a child in the step `s`, and claims it.
fn spawn(world: &mut World, parent: &Value, queue: &str, (occurrence, input): (u64, u64)) -> Value {
    let agent = world.asked("queue.show", json!({"task": parent["task"]}))["queue"].take();
    let push = json!({"queue": queue, "parent": parent["task"], "fence": parent["fence"], "step": "s", "occurrence": occurrence, "input": input});
    world.run_as(agent.as_str().expect("a name"), "queue.push", push);
    claim(world, queue)
}

/// The input of each child and grandchild with the base of its keys. The first task restarts after each round.
fn bases(is_restored: bool, rounds: &[Vec<u64>]) -> Vec<((usize, &'static str, u64), String)> {
    let (mut world, mut bases) = (World::new(), Vec::new());
    world.run_as(OWNER, "queue.push", r#"{"queue":"top"}"#);
    if is_restored {
        restore(&mut world);
    }
    for (round, inputs) in rounds.iter().enumerate() {
        let top = claim(&mut world, "top");
        for (occurrence, input) in (1..).zip(inputs) {
            let child = spawn(&mut world, &top, "child", (occurrence, *input));
            let leaf = spawn(&mut world, &child, "leaf", (1, 0));
            for (queue, it) in [("leaf", leaf), ("child", child)] {
                bases.push(((round, queue, *input), it["key_base"].as_str().expect("a base").to_owned()));
                world.run_as(queue, "queue.finish", json!({"task": it["task"], "fence": it["fence"]}));
            }
        }
        world.run_as("top", "queue.restart", json!({"task": top["task"], "fence": top["fence"]}));
        world.save_load();
    }
    bases
}

fn rounds() -> impl Strategy<Value = Vec<Vec<u64>>> {
    prop::collection::vec(prop::collection::vec(0..4u64, 0..5), 1..4)
}

proptest! {
    #![proptest_config(games(100))]

    /// The bank has seen the lost run, and drops each key that it knows.
    #[test]
    fn a_restored_run_pays_for_the_children_that_the_lost_one_has_not(lost in rounds(), again in rounds()) {
        let (lost, again) = (bases(false, &lost), bases(true, &again));
        let mut bank = BTreeMap::new();
        for (work, key) in lost.iter().chain(&again) {
            prop_assert_eq!(*bank.entry(key).or_insert(work), work, "one key for different work");
        }
        for (work, _) in lost.iter().chain(&again) {
            let due = [&lost, &again].map(|run| run.iter().filter(|it| it.0 == *work).count());
            prop_assert_eq!(bank.values().filter(|paid| **paid == work).count(), due[0].max(due[1]));
        }
    }
}

#[test]
fn every_push_of_a_restored_task_and_of_its_children_is_held_until_that_is_turned_off() {
    let mut world = World::new();
    world.run_as(OWNER, "queue.push", r#"{"queue":"top"}"#);
    restore(&mut world);
    let top = claim(&mut world, "top");
    spawn(&mut world, &top, "child", (1, 1));
    let push = |world: &mut World, agent: &str| world.run_as(agent, "queue.push", r#"{"queue":"mail"}"#);
    for agent in ["top", "top", "child"] {
        assert_eq!(push(&mut world, agent)["state"], "waiting");
        world.run_as(OWNER, "queue.answer", json!({"task": question(&world), "answer": 0, "choice": 1}));
    }
    let unchecked = json!({"queue": "mail", "parent": top["task"], "fence": top["fence"], "step": "t"});
    assert_eq!(world.run_as("top", "queue.push", unchecked)["state"], "waiting");
    world.set("hold_after_restore", 0);
    assert_eq!(push(&mut world, "top")["state"], "ready");
}

#[test]
fn a_worker_that_outlives_a_restore_records_no_step_after_lost_ones() {
    for (has_step, has_session) in [(false, false), (true, false), (false, true)] {
        let mut world = World::new();
        world.run_as(OWNER, "queue.push", r#"{"queue":"q","attempts_max":1}"#);
        let session = world.run_as("heron", "agent.join", "{}")["session"].take();
        let heron = &format!("heron@{session}");
        let claim = json!({"queue": "q", "session": has_session});
        let held = world.run_as(heron, "queue.claim", &claim)["tasks"][0].take();
        let lease = json!({"task": held["task"], "fence": held["fence"]});
        let step =
            |lease: &Value, name: &str| json!({"task": lease["task"], "fence": lease["fence"], "name": name});
        if has_step {
            world.run_as(heron, "queue.step", step(&lease, "first"));
        }
        restore(&mut world);
        assert_eq!(world.try_as(heron, "queue.step", step(&lease, "third")), Err(Code::Stale));
        if !has_step && !has_session {
            world.run_as(heron, "queue.release", &lease);
        }
        let again = world.run_as(heron, "queue.claim", &claim)["tasks"][0].take();
        world.run_as(heron, "queue.step", step(&again, "second"));
    }
}
