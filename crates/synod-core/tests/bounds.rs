//! An agent with rights to a few names cannot take memory or time from others, or read their data. Growth is measured in rows and bytes, never in time.

use crate::common::play::array;
use crate::common::{OWNER, Who, World};
use serde_json::{Value, json};
use synod_core::refusal::{Code, Refusal};

/// The size of a checkpoint, without what every space has.
fn bytes(world: &World) -> usize {
    let mut idle = World::new();
    while idle.log.len() < world.log.len() {
        idle.pulse();
    }
    world.fold.save().0.len() - idle.fold.save().0.len()
}

fn append(world: &mut World, journal: &str, kinds: &[String]) -> Result<Value, Refusal> {
    let events: Vec<Value> = kinds.iter().map(|kind| json!({"type": kind, "data": 1})).collect();
    world.call(Who::agent("heron"), "journal.append", json!({"journal": journal, "events": events}))
}

/// Event types that no other journal has.
fn kinds(from: usize, count: usize) -> Vec<String> {
    (from..from + count).map(|n| format!("Type{n}")).collect()
}

#[test]
fn types_of_one_category_leave_those_of_others_and_end_with_its_journals() {
    let mut world = World::new();
    world.set("journal_category_types_max", 50);
    append(&mut world, "wren-1", &kinds(0, 50)).unwrap();
    let no = append(&mut world, "wren-2", &kinds(50, 1)).unwrap_err();
    assert_eq!(no.code, Code::Exhausted, "{no}");
    append(&mut world, "wren-2", &kinds(7, 1)).expect("a known type does not count again");
    append(&mut world, "order-1", &kinds(100, 50)).expect("another category has its own");
    world.run_as("heron", "journal.delete", json!({"journal": "wren-1"}));
    append(&mut world, "wren-2", &kinds(50, 1)).expect_err("the category still has a journal");
    world.run_as("heron", "journal.delete", json!({"journal": "wren-2"}));
    append(&mut world, "wren-3", &kinds(200, 50)).expect("the last journal takes its types with it");
    let some = world.asked("journal.category", json!({"category": "wren", "types": ["Type203"]}));
    assert_eq!(array(&some["events"]).len(), 1);
    // There is also a limit for all categories together; deleting frees it.
    world.set("journal_types_max", 100);
    let no = append(&mut world, "robin-1", &kinds(0, 1)).unwrap_err();
    assert_eq!(no.code, Code::Exhausted, "{no}");
    world.run_as("heron", "journal.delete", json!({"journal": "wren-3", "forever": true}));
    append(&mut world, "robin-1", &kinds(0, 1)).unwrap();
}

#[test]
fn deleted_names_take_no_room_from_journals_and_the_oldest_are_forgotten() {
    let mut world = World::new();
    world.set("journals_max", 2);
    world.set("journals_deleted_max", 3);
    append(&mut world, "keep", &kinds(0, 1)).unwrap();
    let mut before = 0;
    for n in 0..40 {
        let name = format!("short-{}", 10 + n);
        append(&mut world, &name, &kinds(n, 2)).expect("a deleted journal does not count");
        world.run_as("heron", "journal.delete", json!({"journal": name, "forever": n % 2 == 0}));
        if n == 10 {
            before = bytes(&world);
        }
    }
    assert!(bytes(&world) < before + 40, "{} bytes grew to {}", before, bytes(&world));
    let known = world.asked("journal.list", json!({"deleted": true}));
    assert_eq!(array(&known["journals"]).len(), 4, "{known}");
    // A remembered name continues its numbering; a forgotten one starts again.
    assert_eq!(append(&mut world, "short-49", &kinds(0, 1)).unwrap()["first"], 2);
    world.run_as("heron", "journal.delete", json!({"journal": "short-49"}));
    let over = append(&mut world, "short-48", &kinds(0, 1)).unwrap_err();
    assert_eq!(over.code, Code::Gone, "{over}");
    assert_eq!(append(&mut world, "short-10", &kinds(0, 1)).unwrap()["first"], 0);
    // A category is deleted with its last name.
    world.set("journals_deleted_max", 0);
    for name in ["short-10", "keep"] {
        world.run_as("heron", "journal.delete", json!({"journal": name}));
    }
    assert_eq!(world.asked("journal.categories", json!({}))["categories"], json!([]));
}

#[test]
fn places_of_forgotten_events_are_given_back_behind_one_that_is_kept() {
    let mut world = World::new();
    append(&mut world, "x-keep", &kinds(0, 1)).unwrap();
    let (mut least, mut most) = (usize::MAX, 0);
    for n in 0..60 {
        for _ in 0..3 {
            append(&mut world, "x-a", &vec!["T".to_string(); 100]).unwrap();
        }
        if n % 7 == 3 {
            append(&mut world, "x-keep", &kinds(0, 1)).unwrap();
        }
        world.run_as("heron", "journal.delete", json!({"journal": "x-a"}));
        if n >= 10 {
            (least, most) = (least.min(bytes(&world)), most.max(bytes(&world)));
        }
    }
    assert!(most < least + 3_000, "a state of {least} bytes grew to {most}");
    let page = world.asked("journal.category", json!({"category": "x", "limit": 100}));
    let numbers: Vec<u64> =
        array(&page["events"]).iter().map(|event| event["number"].as_u64().unwrap()).collect();
    assert_eq!(numbers.len(), 10, "all that is kept comes with one page");
    // Each comes after three hundred events of every earlier round.
    let expected = (0..60).filter(|n| n % 7 == 3).zip(1..).map(|(round, nth)| (round + 1) * 300 + nth);
    assert_eq!(numbers, std::iter::once(0).chain(expected).collect::<Vec<u64>>());
}

fn publish(world: &mut World, topic: &str) {
    world.run_as("heron", "topic.publish", json!({"topic": topic, "body": 1}));
}

/// The bytes that publishing to new topics adds to the state, in a space with this number of groups that read all topics.
fn added_by_new_topics(groups: usize) -> usize {
    let mut world = World::new();
    for n in 0..20 {
        publish(&mut world, &format!("old.{n:03}"));
    }
    for n in 0..groups {
        let from = ["start", "end"][n % 2];
        world.run_as("heron", "topic.join", json!({"group": format!("g{n:03}"), "topic": ">", "from": from}));
    }
    let before = bytes(&world);
    for n in 0..40 {
        publish(&mut world, &format!("new.{n:03}"));
        publish(&mut world, &format!("old.{:03}", n % 20));
    }
    bytes(&world) - before
}

#[test]
fn publishing_costs_the_same_however_many_groups_there_are() {
    let (few, many) = (added_by_new_topics(0), added_by_new_topics(100));
    // Numbers are longer in a larger space: one or two bytes for each message.
    assert!(many < few + 500, "{few} bytes without groups and {many} with a hundred");
}

#[test]
fn a_group_over_a_pattern_comes_to_topics_where_it_finds_something() {
    let mut world = World::new();
    for n in 0..20 {
        publish(&mut world, &format!("t.{n}"));
    }
    for group in ["a", "b", "c"] {
        world.run_as("heron", "topic.join", json!({"group": group, "topic": ">", "from": "end"}));
    }
    // From its first fetch on, a group counts the messages that it skips.
    world.run_as("heron", "topic.fetch", json!({"group": "a", "max": 100}));
    let before = bytes(&world);
    let none = world.run_as("heron", "topic.fetch", json!({"group": "a", "max": 100}));
    assert_eq!(none["messages"], json!([]));
    assert!(bytes(&world) <= before + 4, "a fetch without messages stores nothing");
    publish(&mut world, "t.3");
    publish(&mut world, "t.20");
    publish(&mut world, "t.21");
    // With room for two topics in one group, the rest is refused but not lost.
    world.set("topic_pairs_max", 2);
    let two = world.run_as("heron", "topic.fetch", json!({"group": "a", "max": 100}));
    assert_eq!(array(&two["messages"]).len(), 2);
    for group in ["a", "b"] {
        let no = world.call(Who::agent("heron"), "topic.fetch", json!({"group": group})).unwrap_err();
        assert_eq!(no.code, Code::Exhausted, "{no}");
    }
    world.set("topic_pairs_max", 100);
    let third = world.run_as("heron", "topic.fetch", json!({"group": "a", "max": 100}));
    assert_eq!(third["messages"][0]["topic"], "t.21");
    let all = world.run_as("heron", "topic.fetch", json!({"group": "b", "max": 100}));
    assert_eq!(array(&all["messages"]).len(), 3);
    assert_eq!(world.asked("topic.group", json!({"group": "b"}))["topics"].as_array().unwrap().len(), 22);
}

#[test]
fn members_without_a_session_that_are_silent_for_long_give_way() {
    let mut world = World::new();
    world.set("topic_members_max", 4);
    publish(&mut world, "t");
    world.run_as("heron", "topic.join", json!({"group": "g", "topic": "t"}));
    let fetch = |world: &mut World, agent: &str| {
        world.call(Who::agent(agent), "topic.fetch", json!({"group": "g", "lease_ms": 86_400_000}))
    };
    // One member holds a message, so it is not removed.
    for agent in ["holds", "idle1", "idle2"] {
        fetch(&mut world, agent).unwrap();
    }
    let no = fetch(&mut world, "late").unwrap_err();
    assert_eq!(no.code, Code::Exhausted, "{no}");
    world.time += 3_599_000;
    fetch(&mut world, "idle2").unwrap();
    world.time += 2_000;
    fetch(&mut world, "late").expect("a member without requests for an hour is removed");
    let members = |world: &World| {
        let group = world.asked("topic.group", json!({"group": "g"}));
        let members = array(&group["members"]).iter();
        members.map(|member| member["agent"].as_str().unwrap().to_string()).collect::<Vec<_>>()
    };
    let mut there = members(&world);
    there.sort();
    assert_eq!(there, ["holds", "idle2", "late"]);
    // A removed member can join again.
    fetch(&mut world, "idle1").unwrap();
    assert_eq!(members(&world).len(), 4);
}

#[test]
fn uploads_of_one_credential_leave_room_for_those_of_others() {
    let mut world = World::new();
    for principal in ["red", "blue"] {
        world.grant(principal);
    }
    world.set("uploads_each_max", 3);
    world.set("uploads_max", 5);
    let begin = |world: &mut World, principal: &str| {
        let who = Who { principal, ..Who::agent(if principal == OWNER { "heron" } else { principal }) };
        world.call(who, "blob.begin", "{}").map(|begun| begun["upload"].as_u64().unwrap())
    };
    let first = begin(&mut world, "red").unwrap();
    begin(&mut world, "red").unwrap();
    begin(&mut world, "red").unwrap();
    let no = begin(&mut world, "red").unwrap_err();
    assert!(no.code == Code::Exhausted && no.text.contains("your credential has"), "{no}");
    begin(&mut world, "blue").unwrap();
    begin(&mut world, OWNER).expect("an admin may use the rest");
    let no = begin(&mut world, OWNER).unwrap_err();
    assert!(no.code == Code::Exhausted && no.text.contains("5 unfinished uploads"), "{no}");
    // Aborted uploads no longer count.
    let who = Who { principal: "red", ..Who::agent("red") };
    world.call(who, "blob.abort", json!({"upload": first})).unwrap();
    begin(&mut world, "red").unwrap();
}

/// Starts an upload with this number of 1 KiB parts, and returns it.
fn upload(world: &mut World, parts: usize, letter: &str) -> Value {
    let upload = world.run_as("heron", "blob.begin", json!({"part_bytes": 1_024}))["upload"].clone();
    for n in 0..parts {
        let content = letter.repeat(1_024);
        world.run_as(
            "heron",
            "blob.part",
            json!({"upload": upload, "offset": n * 1_024, "content": content}),
        );
    }
    upload
}

#[test]
fn short_parts_are_few_and_all_parts_are_counted() {
    let mut world = World::new();
    let long = upload(&mut world, 64, "x");
    let part = json!({"upload": long, "offset": 65_536, "content": "x"});
    let no = world.call(Who::agent("heron"), "blob.part", part).unwrap_err();
    assert!(no.code == Code::Invalid && no.text.contains("parts of 1024 bytes"), "{no}");
    let wrong = format!("blake3:{}", "07".repeat(32));
    let no =
        world.call(Who::agent("heron"), "blob.seal", json!({"upload": long, "blob": wrong})).unwrap_err();
    assert_eq!(no.code, Code::Conflict, "{no}");
    let sealed = world.run_as("heron", "blob.seal", json!({"upload": long}));
    let hash = blake3::hash("x".repeat(65_536).as_bytes());
    assert_eq!(sealed["blob"], format!("blake3:{}", hash.to_hex()));
    world.set("blob_parts_max", 66);
    let open = upload(&mut world, 2, "y");
    let part = json!({"upload": open, "offset": 2_048, "content": "z"});
    let no = world.call(Who::agent("heron"), "blob.part", part).unwrap_err();
    assert!(no.code == Code::Exhausted && no.text.contains("66 parts"), "{no}");
    let no = world.call(Who::agent("heron"), "blob.put", json!({"content": "z"})).unwrap_err();
    assert_eq!(no.code, Code::Exhausted, "{no}");
    world.run_as("heron", "blob.put", json!({"content": ""}));
}

#[test]
fn uploads_that_lapse_together_end_one_after_the_other_by_their_parts() {
    let mut world = World::new();
    world.set("blob_upload_ms", 1_000);
    world.set("wake_max", 16);
    for n in 0..4 {
        upload(&mut world, 20, ["a", "b", "c", "d"][n]);
    }
    world.time += 10_000;
    let parts = |world: &World| world.asked("blob.usage", json!({}))["bytes"].as_u64().unwrap() / 1_024;
    for left in [60, 40, 20, 0, 0] {
        world.pulse();
        assert_eq!(parts(&world), left, "each entry removes one upload, although it exceeds the budget");
    }
}

#[test]
fn whoever_is_confined_learns_nothing_of_what_others_call_things() {
    let mut world = World::new();
    let grant = json!({"principal": "red", "role": "agent", "prefixes": ["red-"]});
    world.run_as(OWNER, "space.grant", grant);
    append(&mut world, "payroll-1", &kinds(0, 1)).unwrap();
    append(&mut world, "red-1", &kinds(0, 1)).unwrap();
    world.run_as(
        "heron",
        "journal.project",
        json!({"name": "red-sum", "fold": "count", "category": "payroll"}),
    );
    world.run_as("heron", "journal.project", json!({"name": "red-own", "fold": "count", "category": "red-"}));
    publish(&mut world, "payroll");
    publish(&mut world, "red-news");
    world.run_as("heron", "topic.join", json!({"group": "red-g", "topic": "payroll"}));
    let shown = world.ask("red", "journal.projections", r#"{"prefix":"red-"}"#).unwrap();
    assert!(shown.contains("red-own") && !shown.contains("red-sum") && !shown.contains("payroll"), "{shown}");
    let state = r#"{"journal":"red-1","projection":"red-sum"}"#;
    let red = Who { principal: "red", ..Who::agent("red-1") };
    let noes = [
        world.ask("red", "journal.state", state).unwrap_err(),
        world.ask("red", "journal.projection", r#"{"name":"red-sum"}"#).unwrap_err(),
        world.call(red, "topic.join", r#"{"group":"red-g","topic":"red-news"}"#).unwrap_err(),
        world
            .call(red, "journal.project", r#"{"name":"red-sum","fold":"count","journal":"red-1"}"#)
            .unwrap_err(),
    ];
    assert_eq!(noes[0].code, Code::Denied, "{noes:?}");
    assert!(noes.iter().all(|no| !no.text.contains("payroll")), "{noes:?}");
}

#[test]
fn docs_may_fill_all_that_there_may_be_of_them() {
    let mut world = World::new();
    world.set("docs_max_bytes", 4_096);
    let write = |world: &mut World, doc: &str, length: usize| {
        world.call(
            Who::agent("heron"),
            "doc.write",
            json!({"doc": doc, "key": "k", "value": "x".repeat(length)}),
        )
    };
    let docs = [("a", 1_000), ("b", 1_000), ("c", 1_000), ("d", 1)];
    for (doc, length) in docs {
        world.run_as("heron", "doc.create", json!({"doc": doc}));
        write(&mut world, doc, length).unwrap();
    }
    let bytes =
        |world: &World, doc: &str| world.asked("doc.show", json!({"doc": doc}))["bytes"].as_u64().unwrap();
    let all = |world: &World| docs.iter().map(|(doc, _)| bytes(world, doc)).sum::<u64>();
    let fits = (4_096 - all(&world)) as usize + 1;
    let no = write(&mut world, "d", fits + 1).unwrap_err();
    assert_eq!(no.code, Code::Exhausted, "{no}");
    write(&mut world, "d", fits).unwrap();
    assert_eq!(all(&world), 4_096);
}

#[test]
fn what_a_schedule_carries_out_may_be_as_long_as_a_body() {
    let mut world = World::new();
    world.set("body_max_bytes", 1_024);
    let schedule = |world: &mut World, length: usize| {
        let push = json!({"queue.push": {"queue": "q", "body": "x".repeat(length)}});
        world.call(
            Who::agent("heron"),
            "schedule.set",
            json!({"schedule": "s", "every_ms": 1_000, "commands": [push]}),
        )
    };
    let no = schedule(&mut world, 1_020).unwrap_err();
    let taken = no
        .text
        .split(' ')
        .find_map(|word| word.parse::<usize>().ok())
        .expect("the message contains the size");
    let fits = 1_020 - (taken - 1_024);
    let no = schedule(&mut world, fits + 1).unwrap_err();
    assert!(no.text.starts_with("the list of commands has 1025 bytes, and the limit is 1024"), "{no}");
    schedule(&mut world, fits).unwrap();
}

#[test]
fn an_account_keeps_its_newest_movements() {
    let mut world = World::default();
    for _ in 0..1_005 {
        world
            .call(Who::agent(OWNER), "ledger.issue", r#"{"ledger":"credits","to":"owner","amount":1}"#)
            .unwrap();
    }
    let oldest = world.asked("ledger.history", r#"{"ledger":"credits","account":"owner","before":7}"#);
    assert_eq!(oldest["movements"].as_array().map(Vec::len), Some(1));
    assert_eq!(oldest["movements"][0]["balance"], 6);
}

#[test]
fn a_full_space_refuses_new_work_and_lets_a_running_task_end() {
    let mut world = World::new();
    world.set("bodies_max_bytes", 1 << 20);
    world.run_as("heron", "queue.push", json!({"queue": "q"}));
    let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    let (task, fence) = (&held["task"], &held["fence"]);
    for size in [100_000, 1_000, 10] {
        while world.try_as("heron", "queue.push", json!({"queue": "other", "body": "x".repeat(size)})).is_ok()
        {
        }
    }
    world.set("tasks_max", 1);
    assert_eq!(
        world.try_as("heron", "queue.signal", json!({"task": task, "name": "go"})),
        Err(Code::Exhausted)
    );
    world.run_as("wren", "queue.emit", json!({"task": task, "fence": fence, "chunks": [{"data": "a"}]}));
    world.run_as("wren", "queue.step", json!({"task": task, "fence": fence, "name": "s", "result": "b"}));
    let child =
        json!({"queue": "q", "parent": task, "fence": fence, "step": "child", "body": "x".repeat(1_000)});
    world.run_as("wren", "queue.push", child);
    let wait = json!({"task": task, "fence": fence, "waits": [{"signal": "go"}], "ordered": true});
    world.run_as("wren", "queue.suspend", wait);
    world.run_as("heron", "queue.signal", json!({"task": task, "name": "go", "body": "x".repeat(1_000)}));
    let both = world.run_as("wren", "queue.claim", json!({"queue": "q", "max": 2}));
    let fence = &array(&both["tasks"]).iter().find(|it| it["task"] == *task).unwrap()["fence"];
    world.run_as("wren", "queue.finish", json!({"task": task, "fence": fence, "result": "c"}));
}

#[test]
fn each_page_of_an_ended_run_is_what_it_was_before_the_end() {
    let mut world = World::new();
    world.run_as("heron", "queue.push", json!({"queue": "q"}));
    let held = world.run_as("wren", "queue.claim", json!({"queue": "q"}))["tasks"][0].take();
    let (task, fence) = (&held["task"], &held["fence"]);
    for n in 1..=20 {
        let (name, result) = (if n % 7 == 0 { "rare" } else { "s" }, "x".repeat(n / 5));
        world.run_as(
            "wren",
            "queue.step",
            json!({"task": task, "fence": fence, "name": name, "occurrence": n, "result": result}),
        );
    }
    let pages = |world: &World| {
        Vec::from_iter(
            (0..=21)
                .map(|after| world.asked("queue.steps", json!({"task": task, "after": after, "limit": 3}))),
        )
    };
    let running = pages(&world);
    world.run_as("wren", "queue.finish", json!({"task": task, "fence": fence}));
    assert_eq!((array(&running[17]["steps"]).len(), pages(&world)), (3, running));
}
