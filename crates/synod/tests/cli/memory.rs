//! A node in little memory: it refuses before the system ends it, and comes back with all that it took.

use crate::common::child::{Running, SYNOD, Said};
use crate::house::{House, until};
use serde_json::{Value, json};
use std::process::{Command, Stdio};

/// What the process may write to, enforced by the system: one byte more, and it dies.
const LIMIT_KIB: u64 = 128 << 10;

fn start(house: &House) -> Running {
    start_under(house, &format!("-d {LIMIT_KIB}"))
}

fn start_under(house: &House, limit: &str) -> Running {
    let _ = std::fs::remove_file(house.path().join("node.json"));
    let serve = format!("ulimit {limit} && exec \"$0\" serve --http :0");
    let mut command = Command::new("sh");
    command.args(["-c", &serve, SYNOD]).env("SYNOD_DATA", house.path());
    let node = Running(command.stdout(Stdio::null()).spawn().unwrap());
    until("the node says where it is", || house.path().join("node.json").exists());
    node
}

#[test]
fn past_its_memory_a_node_refuses_and_keeps_what_it_took() {
    let house = House::empty();
    let mut node = start(&house);
    let body = "x".repeat(50_000);
    let commands: Vec<Value> = (0..20).map(|_| json!({"queue.push": {"queue": "q", "body": body}})).collect();
    let batch = json!({ "commands": commands }).to_string();
    let push = || house.fed(&["txn", "-", "--json"], batch.as_bytes());
    let mut taken = 0;
    let refused: Said = loop {
        let said = push();
        match said.exit {
            0 => taken += 20,
            _ => break said,
        }
        assert!(taken < 20_000, "that is more than it may use");
    };
    assert!(taken >= 100, "it has room for some: {taken}, {refused:?}");
    let problem: Value = serde_json::from_str(&refused.err).unwrap_or_else(|_| panic!("{refused:?}"));
    assert_eq!(problem["code"], "exhausted", "{problem}");
    let detail = problem["detail"].as_str().unwrap();
    assert!(detail.contains("128") && detail.contains("finish or delete"), "{detail}");

    // Reading, claiming and finishing still work.
    let stats = house.json(&["queue", "stats", "q"]);
    assert_eq!(stats["ready"], taken, "exactly what was acknowledged");
    let task = house.json(&["queue", "claim", "q"])["tasks"][0].clone();
    house.json(&["queue", "finish", &task["task"].to_string(), &task["fence"].to_string()]);

    // A start needs a copy as well.
    for _ in 0..2 {
        node.0.kill().unwrap();
        node.0.wait().unwrap();
        node = start(&house);
        assert_eq!(house.json(&["queue", "stats", "q"])["ready"], taken - 1);
    }
    let again = push();
    assert!(again.err.contains("exhausted"), "{again:?}");
    assert!(house.json(&["status"])["node"].to_string().contains("memory"));

    // What is deleted makes room.
    for more in [&[][..], &["--ended"]] {
        until("all of it is gone", || {
            let purged = house.json(&[&["queue", "purge", "q"], more].concat());
            purged["tasks"].as_u64() == Some(0)
        });
    }
    until("there is room again", || push().exit == 0);
    assert!(node.0.try_wait().unwrap().is_none(), "it lived all the time");
}

#[test]
fn a_space_beyond_the_limit_of_files_is_refused_and_the_others_go_on() {
    let house = House::empty();
    let put =
        |space: usize, value: &str| house.run(&["kv", "put", "k", value, "--space", &format!("s{space}")]);
    let node = start_under(&house, "-n 200");
    let (count, refused) = (0..200).map(|nth| (nth, put(nth, "1"))).find(|(_, said)| said.exit != 0).unwrap();
    assert!(count > 30 && refused.err.contains("ulimit -n"), "{count}: {refused:?}");
    assert!(!house.path().join(format!("spaces/s{count}")).exists());
    drop(node);
    let _node = start_under(&house, "-n 200");
    assert!((0..count).rev().all(|nth| put(nth, &"x".repeat(100_000)).exit == 0));
}
