//! After a restore, no task that an older one leads to is handed out before a person has said yes, and no other task waits.

use crate::common::play::{elements, games, number};
use crate::common::{OWNER, Who, World, node};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::machines::space::{Command, Repair};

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
    /// The ready tasks of the queue `work`, and whether they are from before a restore without a yes.
    work: BTreeMap<u64, bool>,
    held: BTreeSet<u64>,
    free: BTreeSet<u64>,
    cancelled: BTreeSet<u64>,
    is_asked: bool,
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
        Way::Spawn => ("queue.push", json!({"queue": "mail", "parent": task, "fence": fence, "step": "s"})),
        Way::Field => ("queue.push", json!({"queue": "mail", "parent": task})),
        Way::Header | Way::Unnamed => ("queue.push", push),
        Way::Batch => ("queue.push_all", json!({"queue": "mail", "tasks": [{}]})),
        Way::Delayed => ("queue.push", json!({"queue": "mail", "delay_ms": 5, "unique": task.to_string()})),
        Way::Schedule => ("schedule.fire", json!({"schedule": "mail"})),
        Way::Finish => ("space.txn", json!({"commands": [{"queue.finish": finish}, {"queue.push": push}]})),
    };
    let who = match way {
        Way::Header => Who { parent: Some(task), ..Who::agent("wren") },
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
                if is_restored { &mut self.held } else { &mut self.free }.insert(task);
                self.is_asked |= is_restored;
            }
            Action::Push => {
                self.free.insert(number(&world.run_as(OWNER, "queue.push", r#"{"queue":"mail"}"#)["task"]));
            }
            Action::Answer(yes) => {
                let Some(task) = question(world) else { return };
                let choice = if yes { 1 } else { 2 };
                world.run_as(OWNER, "queue.answer", json!({"task": task, "answer": 0, "choice": choice}));
                if yes { &mut self.free } else { &mut self.cancelled }.append(&mut self.held);
                self.work.values_mut().for_each(|is_restored| *is_restored &= !yes);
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
                self.free.insert(task);
            }
            Action::Restore => {
                let repair = Repair { what: "restored", token: None, lost: true, clock: None };
                world.entry(&[node(&Command::Repair(repair))]);
                self.work.values_mut().for_each(|is_restored| *is_restored = true);
            }
        }
    }
}

fn actions() -> impl Strategy<Value = Action> {
    use Way::*;
    let way = prop::sample::select(vec![Spawn, Field, Header, Unnamed, Batch, Delayed, Schedule, Finish]);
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
    fn what_a_restored_task_leads_to_waits_for_a_person(actions in prop::collection::vec(actions(), 1..30)) {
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
