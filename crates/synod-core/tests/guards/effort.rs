//! A request that would keep the whole space waiting is refused, and its parts are carried out one by one.

use super::call;
use crate::common::{OWNER, World};
use serde_json::{Value, json};
use synod_core::refusal::Code;

/// The commands are too much together, and change nothing; one of them alone is not.
fn assert_bounded(world: &mut World, verb: &str, fields: Value, times: usize) {
    let txn = json!({"commands": vec![json!({verb: fields}); times]});
    let before = crate::common::serial(&world.fold);
    assert_eq!(world.try_as(OWNER, "space.txn", txn), Err(Code::Exhausted), "{verb}");
    assert!(world.refused().is_some_and(|no| no.text.contains("split it into smaller requests")), "{verb}");
    assert_eq!(crate::common::serial(&world.fold), before);
    world.run_as(OWNER, verb, fields);
}

#[test]
fn edits_of_long_texts_are_bounded() {
    let mut world = World::new();
    let content = format!("first{}", "\nline of the text".repeat(10_000));
    let base = world.run_as(OWNER, "text.write", json!({"text": "t", "content": content}))["version"].take();
    let edits = vec![json!({"old_text": "first", "new_text": "first"}); 10];
    let replace = json!({"text": "t", "edits": edits});
    assert_bounded(&mut world, "text.replace", replace.clone(), 256);
    let commands = vec![json!({"text.replace": replace}); 2];
    world.run_as(OWNER, "schedule.set", json!({"schedule": "s", "cron": "@yearly", "commands": commands}));
    assert_bounded(&mut world, "schedule.fire", json!({"schedule": "s"}), 128);
    assert_bounded(&mut world, "text.write", json!({"text": "t", "base": base, "content": "short"}), 64);
}

#[test]
fn patterns_of_locks_are_bounded() {
    let mut world = World::new();
    for lock in 0..4 {
        let names: Vec<String> = (0..64).map(|n| format!("{lock}-{n}-{}", "a".repeat(500))).collect();
        world.run_as(OWNER, "lock.acquire", json!({"names": names}));
    }
    let pattern = format!("*{}b*", "?".repeat(250));
    assert_bounded(&mut world, "lock.acquire", json!({"names": [pattern], "shared": true}), 64);
}

#[test]
fn patterns_of_redis_are_bounded() {
    let mut world = World::new();
    let calls: Vec<Value> = (0..200).map(|n| call(&format!("set {}{n} 1", "a".repeat(4_090)))).collect();
    world.run_as(OWNER, "redis.run", json!({"calls": calls}));
    let mut send = |line: &str, times: usize| {
        let calls = vec![call(line); times];
        let read = world.query("redis.read", json!({"calls": calls, "now": 0})).map(drop);
        assert_eq!(world.try_as(OWNER, "redis.run", json!({"calls": calls})).map(drop), read, "{line}");
        read
    };
    let slow = format!("*{}b", "a".repeat(254));
    assert_eq!(send(&format!("keys {slow}"), 1), Err(Code::Exhausted));
    assert_eq!(send(&format!("scan 0 match {slow} count 1000"), 1), Err(Code::Exhausted));
    assert_eq!(send("keys a*", 128), Err(Code::Exhausted));
    assert_eq!(send("keys *7", 1), Ok(()));
}
