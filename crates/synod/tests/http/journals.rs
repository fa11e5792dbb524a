//! Subscriptions to journals: one journal, a category, or a pattern.

use crate::api::Api;
use crate::subscribe::{Event, next, slowly, stream};
use crate::wire::{Wire, json_reply};
use serde_json::{Value, json};
use std::collections::BTreeMap;

fn subscribe(api: &Api, words: &str, more: &str) -> Wire {
    stream(api, "journal", words, more)
}

fn call(wire: &mut Wire, api: &Api, verb: &str, body: &Value) -> Value {
    json_reply(wire, api.post(&format!("/v1/default/journal/{verb}"), &body.to_string()))
}

/// Appends numbered events.
fn append(wire: &mut Wire, api: &Api, journal: &str, numbers: std::ops::Range<u64>) {
    let events: Vec<Value> =
        numbers.map(|n| json!({"type": if n % 2 == 0 { "Even" } else { "Odd" }, "data": {"n": n}})).collect();
    call(wire, api, "append", &json!({"journal": journal, "events": events}));
}

#[test]
fn a_journal_is_streamed_completely_during_appends() {
    const BEFORE: u64 = 40;
    const ALL: u64 = 240;
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    append(&mut wire, &api, "order-1", 0..BEFORE);
    std::thread::scope(|scope| {
        let writer = scope.spawn(|| {
            let mut wire = Wire::open(api.addr);
            (BEFORE..ALL).for_each(|n| append(&mut wire, &api, "order-1", n..n + 1));
        });
        let mut whole = subscribe(&api, "journal=order-1&from=start", "");
        for n in 0..ALL {
            let Event { id, data, .. } = next(&mut whole);
            assert_eq!((&data["revision"], &data["data"]["n"]), (&n.into(), &n.into()), "{data}");
            assert_eq!(id, (n + 1).to_string(), "the id is the next cursor");
        }
        writer.join().unwrap();
        // `last-event-id` takes precedence over the URL.
        let came = format!("last-event-id: {}\r\n", ALL / 3);
        let mut back = subscribe(&api, "journal=order-1&from=start", &came);
        (ALL / 3..ALL).for_each(|n| assert_eq!(next(&mut back).data["revision"], n));
        let mut odd = subscribe(&api, "journal=order-1&from=100&types=Odd,None", "");
        (101..ALL).step_by(2).for_each(|n| assert_eq!(next(&mut odd).data["revision"], n));
        // Without `from`, a subscription starts at the end.
        let mut live = subscribe(&api, "journal=order-1", "");
        // The cursor is sent first, so that a break before the first event loses nothing.
        assert!(live.until(&format!("id: {ALL}\n\n")).contains("retry: 1000"));
        let mut next_one = subscribe(&api, &format!("journal=order-1&from={ALL}"), "");
        append(&mut wire, &api, "order-1", ALL..ALL + 3);
        for (stream, first) in
            [(&mut whole, ALL), (&mut back, ALL), (&mut live, ALL), (&mut next_one, ALL), (&mut odd, ALL + 1)]
        {
            assert_eq!(next(stream).data["revision"], first);
        }
    });
}

#[test]
fn a_category_is_streamed_through_many_appends_and_reconnects() {
    const WRITERS: u64 = 4;
    const BATCH: u64 = 100;
    // With `cargo xtask test --long`, 100,000 events.
    let batches = if std::env::var_os("SYNOD_LONG").is_some() { 250 } else { 50 };
    let all = WRITERS * batches * BATCH;
    let api = Api::open();
    std::thread::scope(|scope| {
        for writer in 0..WRITERS {
            let api = &api;
            scope.spawn(move || {
                let mut wire = Wire::open(api.addr);
                for batch in 0..batches {
                    append(&mut wire, api, &format!("order-{writer}"), batch * BATCH..(batch + 1) * BATCH);
                }
            });
        }
        // One reader stays connected, the other reconnects repeatedly with its last event ID.
        for stay in [u64::MAX, all / 37] {
            let api = &api;
            scope.spawn(move || {
                let mut wire = Wire::open(api.addr);
                append(&mut wire, api, &format!("order-begins-{stay}"), 0..1);
                let mut revisions: BTreeMap<String, u64> = BTreeMap::new();
                let (mut seen, mut last) = (0, String::new());
                while seen < all + 2 {
                    let more = match &*last {
                        "" => String::new(),
                        last => format!("last-event-id: {last}\r\n"),
                    };
                    let mut stream = subscribe(api, "category=order&from=start", &more);
                    for _ in 0..stay.min(all + 2 - seen) {
                        let event = next(&mut stream);
                        assert_eq!(event.data["number"], seen, "no gap and no repeat: {event:?}");
                        assert_eq!(event.data["place"], event.id);
                        let journal = event.data["journal"].as_str().unwrap().to_owned();
                        let revision = revisions.entry(journal).or_default();
                        assert_eq!(event.data["revision"], *revision);
                        assert_eq!(event.data["data"]["n"], *revision);
                        *revision += 1;
                        (seen, last) = (seen + 1, event.id);
                    }
                }
                assert_eq!(revisions.values().sum::<u64>(), all + 2);
            });
        }
    });
}

#[test]
fn a_pattern_includes_journals_created_later() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    append(&mut wire, &api, "order-1", 0..1);
    let mut all = subscribe(&api, "pattern=order-*&from=start", "");
    let mut live = subscribe(&api, "pattern=*-1", "");
    append(&mut wire, &api, "order-2", 0..1);
    append(&mut wire, &api, "bill-1", 0..1);
    append(&mut wire, &api, "order-1", 1..2);
    for (stream, expected) in [
        (&mut all, &[("order-1", 0), ("order-2", 0), ("order-1", 1)][..]),
        (&mut live, &[("bill-1", 0), ("order-1", 1)]),
    ] {
        for (journal, revision) in expected {
            let event = next(stream);
            assert_eq!(
                (&event.data["journal"], &event.data["revision"]),
                (&(*journal).into(), &(*revision).into())
            );
        }
    }
}

#[test]
fn invalid_parameters_are_refused_and_an_end_has_a_reason() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    append(&mut wire, &api, "order-1", 0..3);
    call(&mut wire, &api, "truncate", &json!({"journal": "order-1", "before": 2}));
    for (words, status, code) in [
        ("from=start", 400, "invalid"),
        ("journal=order-1&category=order", 400, "invalid"),
        ("journal=nothing", 404, "not_found"),
        ("journal=nothing&from=start", 404, "not_found"),
        ("category=nothing", 404, "not_found"),
        ("journal=order-1&from=1", 410, "gone"),
        ("journal=order-1&from=4", 410, "gone"),
        ("journal=order-1&from=soon", 400, "invalid"),
        ("category=order&from=soon", 400, "invalid"),
        ("category=order&from=1&after=2", 400, "invalid"),
        ("journal=order-1&wait_ms=5", 400, "invalid"),
        ("journal=order-1&backwards=true", 400, "invalid"),
        ("journal=order-1&queue=q", 400, "invalid"),
    ] {
        let response = wire.send(api.get(&format!("/v1/default/journal/subscribe?{words}"))).response();
        assert_eq!((response.status, &response.json()["code"]), (status, &code.into()), "{words}");
        if words.ends_with("from=1") {
            assert_eq!(response.json()["revision"], 2, "with the oldest revision: {}", response.body);
        }
    }
    let mut wrong = Wire::open(api.addr);
    let path = "/v1/default/journal/subscribe?journal=order-1";
    wrong.send(format!("{}last-event-id: x\r\n\r\n", api.head("GET", path)));
    assert_eq!(wrong.response().status, 400);
    assert_eq!(wire.send(api.post("/v1/default/journal/subscribe", "{}")).response().status, 405);
    let mut stream = subscribe(&api, "journal=order-1&from=start", "");
    assert_eq!(next(&mut stream).data["revision"], 2, "the oldest kept revision");
    call(&mut wire, &api, "delete", &json!({"journal": "order-1"}));
    let end = next(&mut stream);
    assert_eq!((&*end.kind, &end.data["code"]), ("end", &"gone".into()), "{end:?}");
    assert_eq!(end.data["cursor"], "3");
    // The journal is created again and continues the old revisions, so the cursor is valid.
    append(&mut wire, &api, "order-1", 3..4);
    let mut back = subscribe(&api, "journal=order-1&from=3", "");
    assert_eq!(next(&mut back).data["revision"], 3);
}

#[test]
fn a_slow_subscriber_is_disconnected_with_its_cursor_and_misses_nothing() {
    const ALL: u64 = 200;
    let api = Api::with(|options| options.limits.slow_ms = 1);
    let mut wire = Wire::open(api.addr);
    let long = "x".repeat(60_000);
    for n in 0..ALL / 10 {
        let event = json!({"type": "Long", "data": long});
        let body = json!({"journal": format!("order-{}", n % 3), "events": vec![event; 10]});
        call(&mut wire, &api, "append", &body);
    }
    slowly(&api, ("journal", "category=order"), "number", ALL);
}
