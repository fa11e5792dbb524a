//! `first`: the first result, and what happens to the other commands.

use crate::api::Api;
use crate::wire::{Wire, call};
use std::time::{Duration, Instant};

const CLAIM_BOTH: &str = r#"{"commands":[{"queue.claim":{"queue":"a","wait_ms":30000}},{"queue.claim":{"queue":"b","wait_ms":30000}}]}"#;

fn count(api: &Api, queue: &str, what: &str) -> u64 {
    call(api, "/v1/default/queue/stats", &format!(r#"{{"queue":"{queue}"}}"#))[what].as_u64().unwrap()
}

fn until(api: &Api, queue: &str, what: &str, wanted: u64) {
    let begun = Instant::now();
    while count(api, queue, what) != wanted {
        let now = count(api, queue, what);
        assert!(begun.elapsed() < Duration::from_secs(10), "{what} of {queue} is {now} and not {wanted}");
        std::thread::yield_now();
    }
}

fn begin(api: &Api) {
    for queue in ["a", "b"] {
        let task = call(api, "/v1/default/queue/push", &format!(r#"{{"queue":"{queue}"}}"#))["task"].clone();
        call(api, "/v1/default/queue/cancel", &format!(r#"{{"tasks":[{task}]}}"#));
    }
}

#[test]
fn the_first_result_is_returned_and_the_others_are_withdrawn() {
    let api = Api::open();
    begin(&api);
    let mut wire = Wire::open(api.addr);
    wire.send(api.post("/v1/default/first", CLAIM_BOTH));
    until(&api, "a", "claimers", 1);
    until(&api, "b", "claimers", 1);
    let task = call(&api, "/v1/default/queue/push", r#"{"queue":"b"}"#)["task"].clone();
    let answer = wire.response().json();
    assert_eq!(answer["first"].as_array().unwrap().len(), 1, "{answer}");
    assert_eq!(
        (&answer["first"][0]["n"], &answer["first"][0]["reply"]["tasks"][0]["task"]),
        (&1.into(), &task)
    );
    until(&api, "a", "claimers", 0);
    assert_eq!(count(&api, "b", "leased"), 1);
}

#[test]
fn simultaneous_grants_are_returned_or_taken_back() {
    let api = Api::open();
    begin(&api);
    for round in 0..40u64 {
        let mut wire = Wire::open(api.addr);
        wire.send(api.post("/v1/default/first", CLAIM_BOTH));
        until(&api, "b", "claimers", 1);
        std::thread::scope(|scope| {
            for queue in ["a", "b"] {
                let api = &api;
                scope
                    .spawn(move || call(api, "/v1/default/queue/push", &format!(r#"{{"queue":"{queue}"}}"#)));
            }
        });
        let answer = wire.response().json();
        let ended = answer["first"].as_array().unwrap();
        let granted = |n: u64| {
            ended
                .iter()
                .filter(|one| one["n"] == n)
                .flat_map(|one| one["reply"]["tasks"].as_array().unwrap())
                .count()
        };
        assert!(granted(0) + granted(1) >= 1, "round {round}: {answer}");
        for (n, queue) in [(0, "a"), (1, "b")] {
            until(&api, queue, "leased", granted(n) as u64);
            until(&api, queue, "claimers", 0);
            let tasks = call(&api, "/v1/default/queue/list", &format!(r#"{{"queue":"{queue}"}}"#));
            for task in tasks["tasks"].as_array().unwrap().iter().filter(|task| task["state"] == "ready") {
                assert_eq!(task["attempts"], 0, "a withdrawn grant does not count as an attempt: {task}");
            }
            call(&api, "/v1/default/queue/purge", &format!(r#"{{"queue":"{queue}"}}"#));
            for one in ended.iter().filter(|one| one["n"] == n) {
                let task = &one["reply"]["tasks"][0];
                let body = format!(r#"{{"task":{},"fence":{}}}"#, task["task"], task["fence"]);
                call(&api, "/v1/default/queue/finish", &body);
            }
        }
    }
}

#[test]
fn a_refusal_ends_the_request_only_if_nothing_else_waits() {
    let api = Api::open();
    begin(&api);
    let mut wire = Wire::open(api.addr);
    let body = r#"{"commands":[{"queue.claim":{"queue":"b","session":true}},{"queue.claim":{"queue":"a","wait_ms":30000}}]}"#;
    wire.send(api.post("/v1/default/first", body));
    until(&api, "a", "claimers", 1);
    call(&api, "/v1/default/queue/push", r#"{"queue":"a"}"#);
    let answer = wire.response().json();
    assert_eq!(answer["first"][0]["refusal"]["code"], "invalid", "{answer}");
    assert_eq!(answer["first"][1]["n"], 1, "{answer}");
    let body =
        r#"{"commands":[{"queue.claim":{"queue":"b","session":true}},{"mail.receive":{"session":true}}]}"#;
    let answer = call(&api, "/v1/default/first", body);
    assert_eq!(answer["first"][0]["refusal"]["code"], "invalid", "{answer}");
    assert_eq!(answer["first"][1]["refusal"]["code"], "invalid", "{answer}");
}

#[test]
fn closing_the_connection_withdraws_all_commands() {
    let api = Api::open();
    begin(&api);
    let mut wire = Wire::open(api.addr);
    wire.send(api.post("/v1/default/first", CLAIM_BOTH));
    until(&api, "a", "claimers", 1);
    until(&api, "b", "claimers", 1);
    drop(wire);
    until(&api, "a", "claimers", 0);
    until(&api, "b", "claimers", 0);
}

#[test]
fn a_retry_with_the_same_key_gets_the_same_result() {
    let api = Api::open();
    begin(&api);
    call(&api, "/v1/default/queue/push", r#"{"queue":"b"}"#);
    let keyed = |key: &str| {
        let request = api.post("/v1/default/first", CLAIM_BOTH);
        request.replacen("\r\n", &format!("\r\nidempotency-key: {key}\r\n"), 1)
    };
    let first = Wire::open(api.addr).send(keyed("k")).response().json();
    let again = Wire::open(api.addr).send(keyed("k")).response().json();
    assert_eq!(first["first"][0]["reply"]["tasks"], again["first"][0]["reply"]["tasks"]);
    assert_eq!(count(&api, "b", "leased"), 1);
}

#[test]
fn invalid_commands_are_refused_before_any_is_submitted() {
    let api = Api::open();
    begin(&api);
    for (body, status, says) in [
        (r#"{"commands":[]}"#, 400, "1 to 16"),
        (r#"{"commands":[{}]}"#, 400, "one member"),
        (r#"{"commands":[{"queue.claim":{"queue":"a"},"kv.put":{}}]}"#, 400, "one member"),
        (r#"{"commands":[{"queue.stats":{"queue":"a"}}]}"#, 404, "no command named `queue.stats`"),
        (r#"{"commands":[{"space.pulse":{}}]}"#, 404, "no command named `space.pulse`"),
        (
            r#"{"commands":[{"queue.claim":{"queue":"a","wait_ms":30000}},{"mail.receive":{"wait_ms":-1}}]}"#,
            400,
            "command 2 (mail.receive)",
        ),
        (r#"{"commands":[{"kv.put":{"key":"k","value":1}}]}"#, 400, "does not wait"),
        (r#"{"command":[]}"#, 400, "`first` takes"),
    ] {
        let response = Wire::open(api.addr).send(api.post("/v1/default/first", body)).response();
        assert_eq!(response.status, status, "{body}: {}", response.body);
        assert!(response.body.contains(says), "{body}: {}", response.body);
    }
    until(&api, "a", "claimers", 0);
}
