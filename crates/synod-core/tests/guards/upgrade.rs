//! Entries of older fold versions keep their results, and the new rules hold for what exists from the upgrade on.

use crate::common::{OWNER, Who, World};
use serde_json::json;
use synod_core::refusal::Code;
use synod_core::rules::Rules;

const NIGHT: Who<'static> = Who { principal: "night", ..Who::agent("night") };

fn upgrade(world: &mut World) {
    world.rules = Rules::V0_3;
    world.restart();
    world.save_load();
}

#[test]
fn a_general_budget_that_an_own_one_had_lifted_holds_at_once() {
    let mut world = World::under(Rules::V0_2);
    world.run_as(OWNER, "fleet.budget", r#"{"of":"agent","cost":500000}"#);
    world.run_as(OWNER, "fleet.budget", r#"{"of":"agent","name":"wren","tokens":1000}"#);
    world.run_as(OWNER, "queue.push_all", r#"{"queue":"q","tasks":[{},{},{}]}"#);
    for _ in 0..2 {
        let task = world.run_as("wren", "queue.claim", r#"{"queue":"q"}"#)["tasks"][0].take();
        let spent = json!({"task": task["task"], "fence": task["fence"], "usage": {"cost": 900_000}});
        world.run_as("wren", "queue.finish", spent);
    }
    upgrade(&mut world);
    assert_eq!(world.try_as("wren", "queue.claim", r#"{"queue":"q"}"#), Err(Code::Held));
    assert_eq!(world.asked("queue.stats", r#"{"queue":"fleet"}"#)["parked"], 1);
    world.check_replay();
}

#[test]
fn a_credential_loses_what_its_parent_had_lost() {
    let mut world = World::under(Rules::V0_2);
    world.grant("night");
    world.call(NIGHT, "space.enroll", json!({"agent": "sub", "token": "07".repeat(32)})).unwrap();
    world.run_as(OWNER, "space.grant", r#"{"principal":"night","role":"reader"}"#);
    let put = |world: &mut World| {
        let sub = Who { principal: "sub", ..Who::agent("sub") };
        world.call(sub, "kv.put", r#"{"key":"k","value":1}"#).map(drop).map_err(|no| no.code)
    };
    assert_eq!(put(&mut world), Ok(()));
    upgrade(&mut world);
    assert_eq!(put(&mut world), Err(Code::Denied));
    world.check_replay();
}

#[test]
fn old_entries_pass_the_guards_that_they_passed() {
    let mut world = World::under(Rules::V0_2);
    world.grant("night");
    let set = r#"{"schedule":"s","cron":"@yearly","commands":[{"kv.put":{"key":"k","value":1}}]}"#;
    world.run_as(OWNER, "schedule.set", set);
    world.run_as(OWNER, "fleet.protect", r#"{"command":"kv"}"#);
    world.call(NIGHT, "schedule.fire", r#"{"schedule":"s"}"#).unwrap();
    assert_eq!(world.asked("kv.get", r#"{"key":"k"}"#)["value"], 1);
    world.call(NIGHT, "kv.delete", r#"{"key":"k"}"#).unwrap();
    upgrade(&mut world);
    world.call(NIGHT, "schedule.fire", r#"{"schedule":"s"}"#).unwrap();
    assert_eq!(world.query("kv.get", r#"{"key":"k"}"#), Err(Code::NotFound));
    assert_eq!(world.call(NIGHT, "kv.delete", r#"{"key":"k"}"#).unwrap_err().code, Code::Denied);
    world.check_replay();
}

#[test]
fn unsafe_defaults_of_retention_change_and_explicit_limits_stay() {
    let mut world = World::under(Rules::V0_4);
    world.run_as(OWNER, "topic.create", r#"{"topic":"own","max_age_ms":60000}"#);
    for topic in ["usual", "own"] {
        world.run_as(OWNER, "topic.publish", json!({"topic": topic, "body": 1}));
        world.run_as(OWNER, "topic.join", json!({"group": topic, "topic": topic}));
    }
    world.rules = Rules::V0_5;
    world.restart();
    world.save_load();
    world.time += 8 * 86_400_000;
    world.pulse();
    for (group, missed) in [("usual", 0), ("own", 1)] {
        assert_eq!(world.asked("topic.group", json!({"group": group}))["missed"], missed, "{group}");
    }
    world.check_replay();
}
