//! Event streams: resuming, filtering, and ending in order.

use crate::api::Api;
use crate::wire::Wire;
use serde_json::Value;

/// The next ID, with or without an event.
fn place(wire: &mut Wire) -> String {
    wire.until("id: ");
    wire.until("\n").trim().to_owned()
}

/// ID and CloudEvent of the next event, without comments and chunk sizes.
fn next(wire: &mut Wire) -> (String, Value) {
    wire.until("data: ");
    let event: Value = serde_json::from_str(wire.until("\n\n").trim()).unwrap();
    (event["id"].as_str().unwrap().to_owned(), event)
}

fn listen(api: &Api, path: &str, more: &str) -> Wire {
    let mut wire = Wire::open(api.addr);
    wire.send(format!("{}{more}\r\n", api.head("GET", path)));
    let head = wire.until("\r\n\r\n");
    assert!(head.starts_with("HTTP/1.1 200") && head.contains("text/event-stream"), "{head}");
    wire
}

#[test]
fn events_arrive_live_and_a_client_resumes_where_it_left() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    let mut live = listen(&api, "/v1/default/events?event=queue.pushed", "");
    let mut push = |queue: &str| {
        let body = format!(r#"{{"queue":"{queue}"}}"#);
        let response = wire.send(api.post("/v1/default/queue/push", &body)).response();
        assert_eq!(response.status, 200, "{}", response.body);
        response.json()
    };
    let first = push("a");
    let (id, event) = next(&mut live);
    assert_eq!((&event["specversion"], &event["type"]), (&"1.0".into(), &"synod.queue.pushed".into()));
    assert_eq!(event["subject"], "a");
    assert_eq!(event["data"]["task"], first["task"]);
    assert_eq!(event["data"]["index"], first["index"]);
    drop(live);
    let missed = [push("b"), push("c")];
    let mut back = listen(&api, "/v1/default/events?event=pushed", &format!("last-event-id: {id}\r\n"));
    for pushed in &missed {
        assert_eq!(next(&mut back).1["data"]["task"], pushed["task"]);
    }
    let mut from_start = listen(&api, "/v1/default/events?from=start&match=c&machine=queue", "");
    assert_eq!(next(&mut from_start).1["data"]["task"], missed[1]["task"]);
}

fn push(api: &Api, queue: &str) -> Value {
    let mut wire = Wire::open(api.addr);
    let response =
        wire.send(api.post("/v1/default/queue/push", &format!(r#"{{"queue":"{queue}"}}"#))).response();
    assert_eq!(response.status, 200, "{}", response.body);
    response.json()
}

#[test]
fn a_connection_that_breaks_before_the_first_event_resumes_without_a_gap() {
    let api = Api::open();
    push(&api, "before");
    let mut live = listen(&api, "/v1/default/events?event=queue.pushed", "");
    let here = place(&mut live);
    drop(live);
    let missed = push(&api, "meanwhile");
    let resumed = format!("last-event-id: {here}\r\n");
    let mut back = listen(&api, "/v1/default/events?event=queue.pushed", &resumed);
    assert_eq!(next(&mut back).1["data"]["task"], missed["task"]);
}

#[test]
fn a_stream_that_does_not_follow_has_all_earlier_events_and_ends() {
    let api = Api::open();
    for _ in 0..20 {
        let pushed = push(&api, "work");
        let before = pushed["index"].as_u64().unwrap() - 1;
        let path = format!("/v1/default/events?event=queue.pushed&from={before}&follow=false");
        let mut past = listen(&api, &path, "");
        assert_eq!(next(&mut past).1["data"]["task"], pushed["task"]);
        past.until("event: end\ndata: {\"code\":\"complete\"");
        past.until("\r\n0\r\n\r\n");
    }
}

#[test]
fn heartbeats_advance_the_cursor() {
    let api = Api::with(|options| options.limits.heartbeat_ms = 20);
    let mut live = listen(&api, "/v1/default/events?event=kv.put", "");
    place(&mut live);
    let index = push(&api, "q")["index"].as_u64().unwrap();
    while place(&mut live).split('.').next().unwrap().parse::<u64>().unwrap() < index {}
}

#[test]
fn source_and_id_are_unique_across_nodes_and_spaces() {
    let apis = [Api::open(), Api::open()];
    let names: Vec<(Value, Value)> = apis
        .iter()
        .map(|api| {
            push(api, "q");
            let event = next(&mut listen(api, "/v1/default/events?from=start&event=queue.pushed", "")).1;
            assert!(event["source"].as_str().unwrap().starts_with("/v1/default#"), "{event}");
            (event["source"].clone(), event["id"].clone())
        })
        .collect();
    assert_eq!(names[0].1, names[1].1, "both count from the same number");
    assert_ne!(names[0].0, names[1].0);
}

#[test]
fn invalid_parameters_are_refused() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    for path in [
        "/v1/default/events?from=yesterday",
        "/v1/default/events?queue=q",
        "/v1/default/events?event=queue.pusched",
        "/v1/default/events?machine=queues",
        "/v1/default/events?machine=kv&event=pushed",
    ] {
        let response = wire.send(api.get(path)).response();
        assert_eq!((response.status, &response.json()["code"]), (400, &"invalid".into()), "{path}");
    }
}

#[test]
fn a_stopping_server_ends_streams_and_waits() {
    let api = Api::open();
    let mut stream = listen(&api, "/v1/default/events", "");
    let mut waiting = Wire::open(api.addr);
    waiting.send(api.post("/v1/default/queue/claim", r#"{"queue":"q","wait_ms":60000}"#));
    let mut idle = Wire::open(api.addr);
    assert_eq!(idle.send(api.get("/healthz")).response().status, 200);
    let stats = || {
        let mut wire = Wire::open(api.addr);
        wire.send(api.get("/v1/default/queue/stats?queue=q")).response().body
    };
    while !stats().contains("\"claimers\":1") {
        std::thread::yield_now();
    }
    let begun = std::time::Instant::now();
    api.close();
    assert!(begun.elapsed().as_secs() < 4, "waiting requests do not delay the stop");
    let response = waiting.response();
    assert_eq!((response.status, &response.json()["code"]), (503, &"unavailable".into()));
    assert!(stream.breaks_off());
    assert!(idle.closed());
}
