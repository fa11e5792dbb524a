//! Waiting requests, and callers that disconnect while they wait.

use crate::api::Api;
use crate::wire::{Wire, call};
use std::time::{Duration, Instant};

#[test]
fn a_task_goes_to_a_connected_worker() {
    let api = Api::open();
    call(&api, "/v1/default/queue/push", r#"{"queue":"q"}"#);
    let task = call(&api, "/v1/default/queue/claim", r#"{"queue":"q"}"#)["tasks"][0].clone();
    let claim = api.post("/v1/default/queue/claim", r#"{"queue":"q","wait_ms":30000}"#);
    let gone: Vec<Wire> = (0..100)
        .map(|_| {
            let mut wire = Wire::open(api.addr);
            wire.send(&claim);
            wire
        })
        .collect();
    let stats = || call(&api, "/v1/default/queue/stats", r#"{"queue":"q"}"#)["claimers"].as_u64().unwrap();
    let until = |wanted: u64| {
        let begun = Instant::now();
        while stats() != wanted {
            assert!(begun.elapsed() < Duration::from_secs(10), "{} wait instead of {wanted}", stats());
            std::thread::yield_now();
        }
    };
    until(100);
    let mut alive = Wire::open(api.addr);
    alive.send(&claim);
    until(101);
    drop(gone);
    let begun = Instant::now();
    let body = format!(r#"{{"task":{},"fence":{}}}"#, task["task"], task["fence"]);
    call(&api, "/v1/default/queue/release", &body);
    let granted = alive.response().json();
    assert_eq!(granted["tasks"][0]["task"], task["task"]);
    assert_eq!(granted["tasks"][0]["attempt"], 1, "a withdrawn grant does not count as an attempt");
    assert!(begun.elapsed() < Duration::from_secs(1), "after {:?}", begun.elapsed());
}

#[test]
fn a_released_lock_goes_to_the_next_connected_caller() {
    let api = Api::open();
    let lock = call(&api, "/v1/default/lock/acquire", r#"{"names":["src/a.rs"]}"#);
    let acquire = api.post("/v1/default/lock/acquire", r#"{"names":["src/**"],"wait_ms":30000}"#);
    let waits = || {
        let shown = Wire::open(api.addr).send(api.get("/v1/default/lock/waits?limit=1000")).response();
        shown.json()["waits"].as_array().unwrap().len()
    };
    let until = |wanted: usize| {
        let begun = Instant::now();
        while waits() != wanted {
            assert!(begun.elapsed() < Duration::from_secs(10), "{} wait instead of {wanted}", waits());
            std::thread::yield_now();
        }
    };
    let gone: Vec<Wire> = (0..50)
        .map(|_| {
            let mut wire = Wire::open(api.addr);
            wire.send(&acquire);
            wire
        })
        .collect();
    until(50);
    let mut alive = Wire::open(api.addr);
    alive.send(&acquire);
    until(51);
    drop(gone);
    until(1);
    let body = format!(r#"{{"lock":{},"fence":{}}}"#, lock["lock"], lock["fence"]);
    let released = call(&api, "/v1/default/lock/release", &body);
    let granted = alive.response().json();
    assert_eq!(granted["names"], serde_json::json!(["src/**"]));
    assert_eq!(granted["index"], released["index"], "granted by the request that released");
}

#[test]
fn a_lock_timeout_names_the_holder() {
    let api = Api::open();
    let lock = call(&api, "/v1/default/lock/acquire", r#"{"names":["a"]}"#);
    let waiting = api.post("/v1/default/lock/acquire", r#"{"names":["a"],"wait_ms":50}"#);
    let response = Wire::open(api.addr).send(waiting).response();
    let problem = response.json();
    assert_eq!((response.status, &problem["code"]), (423, &"held".into()), "{problem}");
    assert!(problem["holder"].is_string() && problem["retry_after_ms"].is_u64(), "{problem}");
    let guarded = |fence: u64| {
        let head = api.post("/v1/default/kv/put", r#"{"key":"k","value":1}"#);
        let guard = format!("HTTP/1.1\r\nsynod-if-lock: a@{fence}\r\n");
        Wire::open(api.addr).send(head.replacen("HTTP/1.1\r\n", &guard, 1)).response().status
    };
    let fence = lock["fence"].as_u64().unwrap();
    assert_eq!((guarded(fence), guarded(fence + 1)), (200, 412));
}

#[test]
fn reads_see_own_writes_and_past_state() {
    let api = Api::open();
    let first = call(&api, "/v1/default/kv/put", r#"{"key":"k","value":"a"}"#)["index"].as_u64().unwrap();
    let second = call(&api, "/v1/default/kv/put", r#"{"key":"k","value":"b"}"#)["index"].as_u64().unwrap();
    let mut wire = Wire::open(api.addr);
    let mut value = |parameter: String| {
        let response = wire.send(api.get(&format!("/v1/default/kv/get?key=k&{parameter}"))).response();
        assert_eq!(response.status, 200, "{}", response.body);
        assert!(response.header("synod-time").is_some());
        response.json()["value"].clone()
    };
    assert_eq!(value(format!("min_index={second}")), "b");
    assert_eq!(value(format!("at={first}")), "a");
    let shown = wire.send(api.get("/v1/default/kv/get?key=k&at=yesterday")).response();
    assert_eq!(shown.status, 400);
}

#[test]
fn only_the_owner_creates_a_space_with_its_first_command() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    let asked = wire.send(api.get("/v1/my-repo/queue/stats?queue=q")).response();
    assert_eq!((asked.status, &asked.json()["code"]), (404, &"not_found".into()));
    let stranger = "POST /v1/my-repo/queue/push HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer x\r\ncontent-length: 13\r\n\r\n{\"queue\":\"q\"}";
    assert_eq!(wire.send(stranger).response().status, 401);
    let mut wire = Wire::open(api.addr);
    let begun = wire.send(api.post("/v1/my-repo/queue/push", r#"{"queue":"q"}"#)).response();
    assert_eq!(begun.status, 200, "{}", begun.body);
    assert_eq!(wire.send(api.get("/v1/my-repo/queue/stats?queue=q")).response().json()["pushed"], 1);
    assert_eq!(wire.send(api.post("/v1/My%20Repo/queue/push", r#"{"queue":"q"}"#)).response().status, 400);
}

#[test]
fn a_principal_with_prefixes_sees_only_matching_events() {
    let api = Api::open();
    let hash = blake3::hash(b"reader-token").to_hex();
    call(
        &api,
        "/v1/default/space/grant",
        &format!(r#"{{"principal":"reader","role":"reader","token":"{hash}","prefixes":["build-"]}}"#),
    );
    call(&api, "/v1/default/queue/push", r#"{"queue":"deploy"}"#);
    let build = call(&api, "/v1/default/queue/push", r#"{"queue":"build-1"}"#);
    call(&api, "/v1/default/lock/acquire", r#"{"names":["secret","build-1"]}"#);
    let lock = call(&api, "/v1/default/lock/acquire", r#"{"names":["build-2","build-3"]}"#);
    let mut wire = Wire::open(api.addr);
    let bearer = "host: localhost\r\nauthorization: Bearer reader-token\r\n";
    wire.send(format!("GET /v1/default/events?from=start&event=queue.pushed HTTP/1.1\r\n{bearer}\r\n"));
    wire.until("data: ");
    let heard: serde_json::Value = serde_json::from_str(wire.until("\n\n").trim()).unwrap();
    assert_eq!(heard["data"]["task"], build["task"], "the earlier event of the other queue is hidden");
    let mut wire = Wire::open(api.addr);
    wire.send(format!("GET /v1/default/events?from=start&event=lock.acquired HTTP/1.1\r\n{bearer}\r\n"));
    wire.until("data: ");
    let heard: serde_json::Value = serde_json::from_str(wire.until("\n\n").trim()).unwrap();
    assert_eq!(heard["data"]["lock"], lock["lock"], "one forbidden name hides the event");
    let mut wire = Wire::open(api.addr);
    let push = r#"{"queue":"build-1"}"#;
    let length = push.len();
    wire.send(format!(
        "POST /v1/default/queue/push HTTP/1.1\r\n{bearer}content-length: {length}\r\n\r\n{push}"
    ));
    let response = wire.response();
    assert_eq!((response.status, &response.json()["code"]), (403, &"denied".into()));
}

/// Such a connection moves to the loop, and from there to hyper.
#[test]
fn a_busy_connection_waits_and_goes_on_with_any_request() {
    let api = Api::open();
    let [mut gone, mut alive] = ["gone", "alive"].map(|key| {
        let mut wire = Wire::open(api.addr);
        let increment = api.post("/v1/default/kv/increment", &format!(r#"{{"key":"{key}"}}"#));
        (1..=100).for_each(|count| assert_eq!(wire.send(&increment).response().json()["value"], count));
        wire
    });
    let claim = api.post("/v1/default/queue/claim", r#"{"queue":"q","wait_ms":30000}"#);
    let stats = api.get("/v1/default/queue/stats?queue=q");
    let mut other = Wire::open(api.addr);
    let mut until = |claimers: u64| {
        let end = Instant::now() + Duration::from_secs(20);
        // The queue does not exist before the first claim arrives.
        while other.send(&stats).response().json()["claimers"] != claimers {
            assert!(Instant::now() < end, "the queue does not get {claimers} claimers");
            std::thread::yield_now();
        }
    };
    // A claim that arrived after the push would get the task before the node has seen its connection close.
    gone.send(&claim);
    until(1);
    drop(gone);
    until(0);
    alive.send(claim + &api.get("/healthz"));
    let pushed = call(&api, "/v1/default/queue/push", r#"{"queue":"q"}"#);
    assert_eq!(alive.response().json()["tasks"][0]["task"], pushed["task"]);
    assert_eq!(alive.response().status, 200);
    assert_eq!(alive.send(api.get("/v1/default/kv/get?key=gone")).response().json()["value"], 100);
}
