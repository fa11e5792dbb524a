//! A council on slow links and disks: large writes are decided, a dead member stops nothing, and it catches up.

use super::rig::Council;
use crate::hosts::{Hosts, isolated};
use serde_json::json;
use std::time::Instant;

/// `tasks` of 1 MB are pushed in one request; three are the most.
fn goes_on<T>(tasks: usize, slow_down: impl FnOnce(&Hosts) -> T) {
    let mut council = Council::running_on(true);
    council.admit("heron");
    let large = vec![json!({"body": "x".repeat(1_000_000)}); tasks];
    std::fs::write(council.dir.path().join("large"), json!(large).to_string()).unwrap();
    let _slow = slow_down(council.hosts.as_ref().unwrap());
    let write = |council: &Council, line: &str| {
        let begun = Instant::now();
        council.json("heron", line);
        println!("`{line}` took {:?}", begun.elapsed());
    };
    ["kv put key 1", "queue push-all q @large"].into_iter().for_each(|line| write(&council, line));
    council.kill("dan");
    ["kv put key 2", "kv put key 3"].into_iter().for_each(|line| write(&council, line));
    council.start("dan", "serve");
    council.level(4);
    assert_eq!(council.json("heron", "kv get key")["value"], 3);
    assert_eq!(council.json("heron", "queue stats q")["pushed"], tasks);
}

#[test]
fn ten_megabits_are_enough() {
    isolated(|| goes_on(3, |hosts| hosts.limit(Some(10))));
}

#[test]
fn members_may_be_150_ms_apart() {
    isolated(|| goes_on(1, |hosts| hosts.delay(150)));
}

#[test]
fn flushes_may_take_200_ms() {
    isolated(|| goes_on(1, |hosts| (0..4).for_each(|nth| hosts.slow_flushes(nth, 200))));
}
