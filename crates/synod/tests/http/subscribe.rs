//! Subscriptions: existing and new records, without gaps or repeats.

use crate::api::{Api, until};
use crate::wire::{Wire, json_reply};
use serde_json::Value;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};

/// One event of a stream.
#[derive(Debug)]
pub struct Event {
    pub id: String,
    pub kind: String,
    pub data: Value,
}

/// The next event, without comments and chunk sizes.
pub fn next(wire: &mut Wire) -> Event {
    let mut event = Event { id: String::new(), kind: String::new(), data: Value::Null };
    loop {
        let line = wire.until("\n");
        let line = line.trim_end();
        if let Some(id) = line.strip_prefix("id: ") {
            event.id = id.to_owned();
        } else if let Some(kind) = line.strip_prefix("event: ") {
            event.kind = kind.to_owned();
        } else if let Some(data) = line.strip_prefix("data: ") {
            event.data = serde_json::from_str(data).unwrap();
            return event;
        }
    }
}

fn subscribe(api: &Api, words: &str, more: &str) -> Wire {
    stream(api, "topic", words, more)
}

/// Opens a stream of this machine with these parameters and headers.
pub fn stream(api: &Api, machine: &str, words: &str, more: &str) -> Wire {
    let mut wire = Wire::open(api.addr);
    let path = format!("/v1/default/{machine}/subscribe?{words}");
    wire.send(format!("{}{more}\r\n", api.head("GET", &path)));
    let head = wire.until("\r\n\r\n");
    assert!(head.starts_with("HTTP/1.1 200") && head.contains("text/event-stream"), "{head}");
    wire
}

fn call(wire: &mut Wire, api: &Api, verb: &str, body: &str) -> Value {
    json_reply(wire, api.post(&format!("/v1/default/topic/{verb}"), body))
}

fn publish(wire: &mut Wire, api: &Api, topic: &str, n: u64) -> Value {
    call(wire, api, "publish", &format!(r#"{{"topic":"{topic}","body":{{"n":{n}}}}}"#))
}

#[test]
fn existing_and_new_messages_arrive_once_and_in_order() {
    const BEFORE: u64 = 40;
    const ALL: u64 = 240;
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    (0..BEFORE).for_each(|n| drop(publish(&mut wire, &api, "orders", n)));
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut wire = Wire::open(api.addr);
            (BEFORE..ALL).for_each(|n| drop(publish(&mut wire, &api, "orders", n)));
        });
        let mut stream = subscribe(&api, "topic=orders&from=start", "");
        let (mut middle, mut last) = (String::new(), String::new());
        for n in 0..ALL {
            let event = next(&mut stream);
            assert_eq!(
                (&event.data["offset"], &event.data["body"]["n"]),
                (&n.into(), &n.into()),
                "{event:?}"
            );
            assert_eq!(event.data["cursor"], event.id);
            if n == ALL / 3 {
                middle = event.id.clone();
            }
            last = event.id;
        }
        writer.join().unwrap();
        // `last-event-id` takes precedence over the URL.
        let came = format!("last-event-id: {middle}\r\n");
        let mut back = subscribe(&api, "topic=orders&from=start", &came);
        for n in ALL / 3 + 1..ALL {
            assert_eq!(next(&mut back).data["offset"], n);
        }
        let mut live = subscribe(&api, &format!("topic=orders&from={last}"), "");
        publish(&mut wire, &api, "orders", ALL);
        assert_eq!(next(&mut live).data["offset"], ALL);
        assert_eq!(next(&mut stream).data["offset"], ALL);
    });
}

#[test]
fn a_pattern_is_streamed_in_log_order_with_topics_created_later() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    publish(&mut wire, &api, "orders.eu", 1);
    let mut live = subscribe(&api, "topic=orders.%3E", "");
    let mut all = subscribe(&api, "topic=orders.%3E&from=start", "");
    publish(&mut wire, &api, "other", 2);
    publish(&mut wire, &api, "orders.us.new", 3);
    publish(&mut wire, &api, "orders.eu", 4);
    for (stream, expected) in [
        (&mut live, &[("orders.us.new", 3), ("orders.eu", 4)][..]),
        (&mut all, &[("orders.eu", 1), ("orders.us.new", 3), ("orders.eu", 4)]),
    ] {
        for (topic, n) in expected {
            let event = next(stream);
            assert_eq!((&event.data["topic"], &event.data["body"]["n"]), (&(*topic).into(), &(*n).into()));
        }
    }
}

#[test]
fn a_reader_waiting_at_the_end_gets_the_next_message() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    publish(&mut wire, &api, "orders", 1);
    let mut waiting = Wire::open(api.addr);
    waiting.send(api.get("/v1/default/topic/read?topic=orders&from=end&wait_ms=20000"));
    let answered = AtomicBool::new(false);
    std::thread::scope(|scope| {
        scope.spawn(|| {
            // Keep publishing, so that there is a message after the query, whenever it arrives.
            while !answered.load(Relaxed) {
                publish(&mut wire, &api, "orders", 2);
            }
        });
        let page = waiting.response().json();
        answered.store(true, Relaxed);
        assert_eq!(page["messages"][0]["body"]["n"], 2, "{page}");
    });
}

#[test]
fn invalid_parameters_are_refused_and_an_end_has_a_reason() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    call(&mut wire, &api, "create", r#"{"topic":"few","max_count":1}"#);
    (0..3).for_each(|n| drop(publish(&mut wire, &api, "few", n)));
    for (words, status, code) in [
        ("topic=nothing", 404, "not_found"),
        ("topic=few&from=0", 410, "gone"),
        ("topic=few&from=soon", 400, "invalid"),
        ("topic=few&wait_ms=5", 400, "invalid"),
        ("topic=few&queue=q", 400, "invalid"),
        ("from=start", 400, "invalid"),
    ] {
        let response = wire.send(api.get(&format!("/v1/default/topic/subscribe?{words}"))).response();
        assert_eq!((response.status, &response.json()["code"]), (status, &code.into()), "{words}");
    }
    let response = wire.send(api.post("/v1/default/topic/subscribe", "{}")).response();
    assert_eq!(response.status, 405);
    let mut stream = subscribe(&api, "topic=few&from=start", "");
    assert_eq!(next(&mut stream).data["offset"], 2);
    call(&mut wire, &api, "delete", r#"{"topic":"few"}"#);
    let end = next(&mut stream);
    assert_eq!((&*end.kind, &end.data["code"]), ("end", &"not_found".into()), "{end:?}");
}

#[test]
fn a_slow_subscriber_is_disconnected_with_its_cursor_and_misses_nothing() {
    const ALL: u64 = 300;
    let api = Api::with(|options| options.limits.slow_ms = 1);
    let mut wire = Wire::open(api.addr);
    let long = "x".repeat(60_000);
    for _ in 0..ALL / 10 {
        let message = format!(r#"{{"body":"{long}"}}"#);
        let body = format!(r#"{{"topic":"orders","messages":[{}]}}"#, [&*message; 10].join(","));
        call(&mut wire, &api, "publish_all", &body);
    }
    slowly(&api, ("topic", "topic=orders"), "offset", ALL);
}

/// Reads so slowly that the stream ends with a cursor, then continues from there until `field` has counted from 0 to `all`. The records are larger than the buffers in between.
pub fn slowly(api: &Api, (machine, words): (&str, &str), field: &str, all: u64) {
    let (mut cursor, mut seen, mut let_go) = (String::from("start"), 0, 0);
    for _ in 0..200 {
        let mut stream = stream(api, machine, &format!("{words}&from={cursor}"), "");
        if let_go == 0 {
            // The stream has begun. Read no more until the buffers are full and the node has given up.
            stream.until("retry: ");
            let space = api.node.upgrade().unwrap().handle("default").unwrap();
            until("the node gives up", || space.readers() == 0);
        }
        while seen < all {
            let event = next(&mut stream);
            if event.kind == "end" {
                assert_eq!(event.data["code"], "overloaded", "{event:?}");
                assert_eq!(event.data["cursor"], cursor, "the cursor is after what was read");
                let_go += 1;
                break;
            }
            assert_eq!(event.data[field], seen, "no gap, no repeat");
            (cursor, seen) = (event.id, seen + 1);
        }
        if seen == all {
            break;
        }
    }
    assert_eq!(seen, all);
    assert!(let_go > 0, "the buffers hold all records");
}
