//! A node that stands still: a paused container, a machine that swaps or sleeps.

use crate::house::{House, until};
use rustix::process::{Signal, kill_process};
use serde_json::json;
use std::time::Duration;

const TICK: &str = r#"[{"queue.push":{"queue":"ticks"}}]"#;

#[test]
fn a_paused_node_takes_nothing_from_holders_and_ticks_again() {
    let house = House::open();
    house.json(&["queue", "push", "work", "1"]);
    let task = house.json(&["queue", "claim", "work", "--lease-ms", "1500"])["tasks"][0].clone();
    let lock = house.json(&["lock", "acquire", "a", "--ttl-ms", "1500"]);
    house.json(&["schedule", "set", "s", "--every-ms", "1000", "--commands", TICK]);
    let pid = house.pid().unwrap();
    kill_process(pid, Signal::STOP).unwrap();
    // Longer than both leases: the length of the pause is what is tested.
    std::thread::sleep(Duration::from_secs(4));
    kill_process(pid, Signal::CONT).unwrap();
    let text = |value: &serde_json::Value| value.to_string();
    let renewed = house.run(&["lock", "renew", &text(&lock["lock"]), &text(&lock["fence"])]);
    assert_eq!(renewed.exit, 0, "{renewed:?}");
    let finished = house.run(&["queue", "finish", &text(&task["task"]), &text(&task["fence"])]);
    assert_eq!(finished.exit, 0, "{finished:?}");
    let pushed = || house.json(&["queue", "stats", "ticks"])["pushed"].as_u64().unwrap();
    let before = pushed();
    until("the schedule goes on", || pushed() > before);
    assert_eq!(house.json(&["status"])["node"]["ready"]["ready"], json!(true));
}
