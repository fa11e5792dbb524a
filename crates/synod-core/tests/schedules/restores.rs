//! Compares a restored space with a twin that was only down for the same time.
//!
//! Nothing fires before the answers. After a yes a schedule has the firings of its twin, and after a no they count as skipped.

use super::*;
use crate::common::node;
use std::collections::BTreeMap;
use synod_core::machines::space::{Command, Repair};

/// The planned time of each firing and the number of those that it makes up for, by schedule.
type Firings = BTreeMap<String, Vec<(u64, u64)>>;

fn note_firings(world: &World, all: &mut Firings) {
    for item in world.items() {
        let Item::Event(machine, tag, record) = item else { continue };
        let (name, fields) = event(machine, tag, record);
        if name == "schedule.fired" {
            let fields = parse(&fields);
            let own = all.entry(fields["schedule"].as_str().expect("a name").to_owned()).or_default();
            own.push((number(&fields["tick"]), number(&fields["missed"])));
        }
    }
}

fn drain(world: &mut World, all: &mut Firings) {
    note_firings(world, all);
    for _ in 0..1_000 {
        if world.fold.due().is_none_or(|due| due.0 > world.time) {
            return;
        }
        world.pulse();
        note_firings(world, all);
    }
    panic!("something stays due");
}

fn after_a_stop(plans: &[Value], away: u64, wake_max: u64) -> World {
    let mut world = World::new();
    world.set("schedule_missed_max", 20);
    world.set("wake_max", wake_max);
    plans.iter().for_each(|plan| drop(world.run_as("heron", "schedule.set", plan)));
    world.time += away;
    world.restart();
    world
}

fn plans() -> impl Strategy<Value = Vec<Value>> {
    let timing = prop_oneof![
        prop::sample::select(&EXPRESSIONS[..]).prop_map(|cron| json!({"cron": cron})),
        (1_000..600_000u64).prop_map(|every_ms| json!({"every_ms": every_ms})),
        (1_000..60_000u64).prop_map(|every_ms| json!({"every_ms": every_ms, "end": 200_000})),
        (2_000..600_000u64).prop_map(|at| json!({"once_at": at})),
    ];
    prop::collection::vec((timing, prop::sample::select(&MISSED[..])), 3).prop_map(|all| {
        let plan = |((mut plan, missed), name): ((Value, &str), &str)| {
            (plan["schedule"], plan["missed"]) = (name.into(), missed.into());
            plan["commands"] = json!([{"kv.increment": {"key": name}}]);
            plan
        };
        all.into_iter().zip(NAMES).map(plan).collect()
    })
}

proptest! {
    #![proptest_config(games(100))]

    #[test]
    fn a_restored_schedule_fires_only_after_a_yes(
        plans in plans(),
        away in prop_oneof![0..100_000u64, 0..10_000_000u64],
        wake_max in prop_oneof![Just(16u64), Just(1_000)],
        answers in any::<[bool; 3]>(),
    ) {
        let (mut twin, mut expected) = (after_a_stop(&plans, away, wake_max), Firings::new());
        drain(&mut twin, &mut expected);

        let (mut world, mut firings) = (after_a_stop(&plans, away, wake_max), Firings::new());
        world.entry(&[node(&Command::Repair(Repair { what: "restored", token: None, lost: true, clock: None }))]);
        drain(&mut world, &mut firings);
        prop_assert_eq!(&firings, &Firings::new());
        world.save_load();

        let listed = world.asked("queue.list", r#"{"state":"parked"}"#);
        prop_assert_eq!(array(&listed["tasks"]).len(), expected.len(), "one question for each that was due");
        for task in elements(&listed["tasks"]) {
            let question = world.asked("queue.show", json!({"task": task["task"]}))["question"].to_string();
            let at = NAMES.iter().position(|name| question.contains(name)).expect("the name of a schedule");
            let choice = if answers[at] { 1 } else { 2 };
            world.run_as(OWNER, "queue.answer", json!({"task": task["task"], "answer": 0, "choice": choice}));
            drain(&mut world, &mut firings);
        }
        for (name, yes) in NAMES.into_iter().zip(answers) {
            let [own, twins] = [&world, &twin].map(|it| it.asked("schedule.show", json!({"schedule": name})));
            let due = expected.remove(name).unwrap_or_default();
            let declined: u64 = due.iter().filter(|_| !yes).map(|(_, missed)| 1 + missed).sum();
            prop_assert_eq!(firings.remove(name).unwrap_or_default(), if yes { due } else { Vec::new() });
            prop_assert_eq!(number(&own["left_out"]), number(&twins["left_out"]) + declined);
            prop_assert_eq!((&own["next"], &own["state"]), (&twins["next"], &twins["state"]));
        }
        world.check_replay();
    }
}
