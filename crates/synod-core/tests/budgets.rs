//! An answer is built in memory, so its size is limited; the rest comes with the next page or request.

use crate::common::play::array;
use crate::common::{Who, World};
use serde_json::{Value, json};

/// A body of about 1 MB.
fn large() -> String {
    "x".repeat(1_000_000)
}

#[test]
fn a_fetch_takes_some_megabytes_and_the_rest_comes_with_the_next() {
    let mut world = World::new();
    for _ in 0..9 {
        world.run_as("heron", "topic.publish", json!({"topic": "t", "body": large()}));
    }
    world.run_as("heron", "topic.join", json!({"group": "g", "topic": "t"}));
    let mut offsets = Vec::new();
    while offsets.len() < 9 {
        let fetched = world.run_as("heron", "topic.fetch", json!({"group": "g", "max": 100}));
        let messages = fetched["messages"].as_array().unwrap();
        assert!((1..=5).contains(&messages.len()), "{} messages of a megabyte at once", messages.len());
        offsets.extend(messages.iter().map(|message| message["offset"].as_u64().unwrap()));
    }
    assert_eq!(offsets, (0..9).collect::<Vec<_>>());
}

#[test]
fn the_state_of_a_journal_shows_the_newest_that_fit() {
    let mut world = World::new();
    for _ in 0..4 {
        let event = json!({"type": "Grown", "data": large()});
        world.run_as("heron", "journal.append", json!({"journal": "j", "events": [event]}));
    }
    let state = world.asked("journal.state", json!({"journal": "j", "limit": 1_000}));
    let shown = state["recent"].as_array().unwrap();
    assert_eq!(shown.len(), 1, "a megabyte of the newest");
    assert_eq!(shown[0]["revision"], 3);
}

/// Reads every page of a query, checks that none exceeds a few megabytes, and returns the total number of items.
fn pages(world: &World, name: &str, body: Value, list: &str, cursor: &str) -> usize {
    let (mut body, mut seen) = (body, 0);
    loop {
        let page = world.asked(name, body.clone());
        let shown = page[list].as_array().unwrap().len();
        assert!((1..=4).contains(&shown), "{name} shows {shown} of a megabyte at once");
        seen += shown;
        match page.get("next") {
            Some(next) => body[cursor] = next.clone(),
            None => return seen,
        }
    }
}

#[test]
fn what_is_handed_out_at_once_has_some_megabytes_and_the_rest_comes_with_the_next_request() {
    let mut world = World::new();
    for n in 0..6 {
        world.run_as("heron", "queue.push", json!({"queue": "q", "body": large()}));
        world.run_as("heron", "mail.send", json!({"to": "heron", "body": large()}));
        world.run_as(
            "heron",
            "agent.endpoint",
            json!({"endpoint": "https://nest.example/", "secret": "sealed_x"}),
        );
        world.run_as("heron", "kv.put", json!({"key": format!("k{n}"), "value": large()}));
        world.run_as("heron", "kv.put", json!({"key": "same", "value": large()}));
    }
    assert_eq!(pages(&world, "queue.list", json!({"limit": 1_000}), "tasks", "after"), 6);
    assert_eq!(
        pages(&world, "mail.inbox", json!({"agent": "heron", "limit": 1_000}), "messages", "after"),
        6
    );
    let letters = json!({"agent": "heron", "limit": 1_000});
    assert_eq!(pages(&world, "mail.history", letters, "messages", "before"), 6);
    assert_eq!(pages(&world, "kv.list", json!({"limit": 1_000}), "keys", "after"), 7);
    assert_eq!(pages(&world, "kv.history", json!({"key": "same", "limit": 1_000}), "versions", "before"), 6);
    for expected in [4, 2, 0] {
        let tasks = world.run_as("heron", "queue.claim", json!({"queue": "q", "max": 100}));
        assert_eq!(array(&tasks["tasks"]).len(), expected);
    }
    for expected in [4, 2, 0] {
        let mail = world.run_as("heron", "mail.receive", json!({"max": 100}));
        assert_eq!(array(&mail["messages"]).len(), expected);
    }
    // One that exceeds the whole limit comes alone.
    world.run_as("heron", "queue.push", json!({"queue": "q", "body": large()}));
    world.run_as("heron", "queue.push", json!({"queue": "q", "body": large()}));
    world.set("answer_max_bytes", 1_000);
    let tasks = world.run_as("heron", "queue.claim", json!({"queue": "q", "max": 100}));
    assert_eq!(array(&tasks["tasks"]).len(), 1);
}

#[test]
fn the_webhooks_carries_some_megabytes_at_once() {
    let mut world = World::new();
    for n in 0..9 {
        let (name, url) = (format!("nest{n}"), format!("https://nest{n}.example/"));
        let body = json!({"endpoint": url, "secret": "sealed_x"});
        world.run_as(&name, "agent.endpoint", &body);
        world.run_as("heron", "mail.send", json!({"to": name, "body": large()}));
    }

    for expected in [4, 4, 1] {
        let carried = world.call(Who::node(), "mail.carry", r#"{"max":1000}"#).unwrap();
        assert_eq!(array(&carried["messages"]).len(), expected);
    }
}

#[test]
fn what_a_group_has_open_and_its_dead_letters_come_page_by_page() {
    let mut world = World::new();
    for _ in 0..9 {
        world.run_as("heron", "topic.publish", json!({"topic": "t", "body": large()}));
    }
    world.run_as("heron", "topic.join", json!({"group": "g", "topic": "t", "attempts_max": 1}));
    let mut held = Vec::new();
    while held.len() < 9 {
        let fetched = world.run_as("heron", "topic.fetch", json!({"group": "g", "max": 100}));
        held.extend(
            array(&fetched["messages"])
                .iter()
                .map(|message| json!({"group": "g", "offset": message["offset"], "fence": message["fence"]})),
        );
    }
    let limit = json!({"group": "g", "limit": 1_000});
    assert_eq!(pages(&world, "topic.pending", limit.clone(), "messages", "after"), 9);
    held.into_iter().for_each(|one| drop(world.run_as("heron", "topic.nack", one)));
    assert_eq!(pages(&world, "topic.dead", limit.clone(), "messages", "after"), 9);
    // A dead letter keeps its length after its topic has deleted it.
    world.run_as("heron", "topic.configure", json!({"topic": "t", "max_count": 1}));
    assert_eq!(pages(&world, "topic.dead", limit, "messages", "after"), 9);
}

#[test]
fn a_member_that_takes_over_from_a_silent_one_gets_some_megabytes_at_once() {
    let mut world = World::new();
    for _ in 0..9 {
        world.run_as("heron", "topic.publish", json!({"topic": "t", "body": large()}));
    }
    world.run_as("heron", "topic.join", json!({"group": "g", "topic": "t"}));
    for _ in 0..3 {
        world.run_as("heron", "topic.fetch", json!({"group": "g", "max": 100, "lease_ms": 3_600_000}));
    }
    world.time += 600_000;
    let body = json!({"group": "g", "max": 100, "idle_ms": 60_000});
    for expected in [4, 4, 1, 0] {
        let taken = world.run_as("wren", "topic.claim", &body);
        assert_eq!(array(&taken["messages"]).len(), expected);
    }
}
