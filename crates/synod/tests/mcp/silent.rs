//! Locks that are granted to a client whose model makes no calls.

use crate::house::{House, until};
use crate::wire::Proxy;
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// `heron` waits for a lock of `wren` without a call in progress; a granted lock is kept for this many seconds.
fn in_line(house: &House, kept_s: &str) -> (Proxy, Proxy, Value) {
    let mut heron = Proxy::open(house, &["--as", "heron", "--unasked-s", kept_s]);
    let mut wren = Proxy::open(house, &["--as", "wren"]);
    let lock = wren.data("lock", json!({"paths": ["src/a.rs"]}))["lock"].clone();
    let told = heron.call("lock", json!({"paths": ["src/a.rs"], "wait_s": 1}));
    assert!(!told.error && told.data["line"] == "line-1", "{told:?}");
    (heron, wren, lock)
}

fn holders(house: &House) -> Vec<String> {
    let locks = house.json(&["lock", "list"])["locks"].as_array().unwrap().clone();
    locks.iter().map(|lock| lock["agent"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn an_unused_lock_is_released_and_reported_once() {
    let house = House::open();
    let (mut heron, mut wren, lock) = in_line(&house, "1");
    let mut robin = Proxy::open(&house, &["--as", "robin"]);
    let next = robin.begin("lock", json!({"paths": ["src/a.rs"], "wait_s": 40}));
    until("both wait", || house.json(&["space", "waits"])["waits"].as_array().unwrap().len() == 2);
    wren.data("unlock", json!({"lock": lock}));
    // Heron came first, and makes no call.
    let came = robin.told(next);
    assert!(came.data["lock"].is_string(), "{came:?}");
    assert_eq!(holders(&house), ["robin"]);
    // The next call reports it at once, and only once.
    let told = heron.call("wait", json!({"seconds": 50, "for": ["lock"]}));
    let line = told.text.lines().next().unwrap();
    assert!(
        line.starts_with("the lock on src/a.rs was granted at ") && line.contains(" UTC and released"),
        "{told:?}"
    );
    assert!(
        line.ends_with(
            "because you made no call for 1 s: call lock {\"paths\":[\"src/a.rs\"]} again if you still need it"
        ),
        "{told:?}"
    );
    assert_eq!(told.data["came"], json!([]));
    let told = heron.call("lock", json!({"paths": ["src/a.rs"]}));
    assert!(told.error && told.text.starts_with("held: `src/a.rs` is locked by `robin`"), "{told:?}");
}

#[test]
fn a_lock_is_kept_while_a_call_is_running() {
    let house = House::open();
    let (mut heron, mut wren, lock) = in_line(&house, "2");
    // Longer than the lock is kept without a call, and it does not bring locks.
    let waits = heron.begin("wait", json!({"seconds": 5, "for": ["mail"]}));
    until("it waits for mail", || house.json(&["space", "waits"])["waits"].as_array().unwrap().len() == 2);
    wren.data("unlock", json!({"lock": lock}));
    let told = heron.told(waits);
    assert!(
        told.text.ends_with(
            "a lock that you waited for was granted: call wait {\"seconds\":0,\"for\":[\"lock\"]}"
        ),
        "{told:?}"
    );
    let came = heron.data("wait", json!({"seconds": 0, "for": ["lock"]}));
    assert_eq!(came["lock"]["paths"], json!(["src/a.rs"]), "{came}");
    assert_eq!(holders(&house), ["heron"]);
}

#[test]
fn a_returned_lock_is_kept_without_calls() {
    let house = House::open();
    let (mut heron, mut wren, lock) = in_line(&house, "2");
    wren.data("unlock", json!({"lock": lock}));
    let came = heron.data("wait", json!({"seconds": 20, "for": ["lock"]}));
    assert!(came["lock"]["lock"].is_string(), "{came}");
    // Longer than an unused lock is kept.
    let told = wren.call("lock", json!({"paths": ["src/a.rs"], "wait_s": 5}));
    assert!(told.data["line"].is_string(), "{told:?}");
    assert_eq!(holders(&house), ["heron"]);
}

#[test]
fn wait_answers_at_once_if_no_lock_can_come() {
    let house = House::open();
    let (mut heron, mut wren, lock) = in_line(&house, "60");
    let told = heron.call("wait", json!({"seconds": 1, "for": ["lock"]}));
    assert!(told.text.contains("you still wait for a lock"), "{told:?}");
    heron.data("unlock", json!({"lock": "line-1"}));
    let holds = format!("you wait for no lock, and already hold {};", lock.as_str().unwrap());
    for (agent, says) in [(&mut heron, "you wait for no lock;"), (&mut wren, &*holds)] {
        let since = Instant::now();
        let told = agent.call("wait", json!({"seconds": 50, "for": ["lock"]}));
        assert!(told.text.contains(says) && told.data["came"] == json!([]), "{told:?}");
        assert!(since.elapsed() < Duration::from_secs(25), "{:?}", since.elapsed());
    }
}
