//! Transcripts: generated conversations against a model, their text, their limits, and the filters that find a run.

use crate::common::{block, file_holds, files};
use crate::house::House;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_rig::random::next_random;

fn send(house: &House, verb: &str, fields: Value) -> Result<Value, synod_client::Error> {
    let text = block(house.space().request("queue", verb).body(fields.to_string()).send())?;
    Ok(serde_json::from_str(&text).unwrap())
}

/// A task that the test holds.
struct Turn<'h>(&'h House, Value);

impl<'h> Turn<'h> {
    fn begin(house: &'h House, mut push: Value) -> Self {
        push["queue"] = "q".into();
        send(house, "push", push).unwrap();
        Turn(
            house,
            send(house, "claim", json!({"queue": "q", "lease_ms": 600_000})).unwrap()["tasks"][0].take(),
        )
    }

    fn id(&self) -> u64 {
        self.1["task"].as_u64().unwrap()
    }

    fn send(&self, verb: &str, mut fields: Value) -> Result<Value, synod_client::Error> {
        (fields["task"], fields["fence"]) = (self.1["task"].clone(), self.1["fence"].clone());
        send(self.0, verb, fields)
    }

    /// Stores a call as the SDKs do, and returns the ids of the messages that it had to send.
    fn call(&self, prompt: &[u64]) -> Vec<u64> {
        let entries = |missing: &[u64]| {
            let messages =
                prompt.iter().map(|id| json!({"id": id, "data": missing.contains(id).then(|| message(*id))}));
            let mut all = Vec::from_iter(
                messages
                    .map(|entry| if entry["data"].is_null() { json!({"id": entry["id"]}) } else { entry }),
            );
            all.push(json!({"data": {"gen_ai.input.messages": prompt}}));
            self.send("annotate", json!({"transcript": all})).unwrap()["missing"].take()
        };
        let missing: Vec<u64> = serde_json::from_value(entries(&[])).unwrap();
        assert!(missing.is_empty() || entries(&missing) == json!([]));
        missing
    }
}

fn said(role: &str, text: &str) -> Value {
    json!({"role": role, "parts": [{"type": "text", "content": text}]})
}

fn message(id: u64) -> Value {
    said("user", &format!("message-{id}-end"))
}

/// The prompts of a task, read in small pages.
fn prompts(house: &House, task: u64) -> Vec<Vec<Value>> {
    let (mut messages, mut calls, mut after) = (BTreeMap::new(), Vec::new(), json!(0));
    while !after.is_null() {
        let mut page =
            send(house, "steps", json!({"task": task, "transcript": true, "limit": 7, "after": after}))
                .unwrap();
        for entry in page["transcript"].as_array().unwrap() {
            match entry["id"].as_u64() {
                Some(id) => {
                    assert_eq!(messages.insert(id, entry["data"].clone()), None, "{id} is listed twice")
                }
                None => {
                    let ids = entry["data"]["gen_ai.input.messages"].as_array().unwrap();
                    calls.push(ids.iter().map(|id| messages[&id.as_u64().unwrap()].clone()).collect());
                }
            }
        }
        after = page["next"].take();
    }
    calls
}

#[test]
fn generated_conversations_read_back_whole_and_send_each_message_once() {
    let mut house = House::open();
    house.ask("space set task_keep_max 12");
    let (mut state, mut newest) = (1, 0);
    let mut roll = |sides: u64| {
        state = next_random(state);
        (state >> 20) % sides
    };
    let (mut histories, mut turns, mut sent) = ([const { Vec::new() }; 2], Vec::new(), BTreeSet::new());
    for round in 0..40 {
        let chat = round % 2;
        let (turn, history) =
            (Turn::begin(&house, json!({"exclusive": format!("chat-{chat}")})), &mut histories[chat]);
        let mut calls = Vec::new();
        for _ in 0..=roll(3) {
            // The window of a history moves.
            history.drain(..history.len().saturating_sub(8 + roll(8) as usize));
            let count = roll(3);
            history.extend(newest + 1..=newest + count);
            newest += count;
            turn.call(history).into_iter().for_each(|id| assert!(sent.insert(id), "{id} is sent twice"));
            calls.push(Vec::from_iter(history.iter().map(|id| message(*id))));
        }
        turn.send("finish", json!({})).unwrap();
        turns.push((turn.id(), calls));
        if roll(12) == 0 {
            house.kill();
            house.start();
        }
        for (task, calls) in turns.iter().rev().take(10).filter(|_| round % 8 == 7) {
            assert_eq!(prompts(&house, *task), *calls, "task {task} in round {round}");
        }
    }
    assert_eq!(sent.len() as u64, newest);
    assert!(send(&house, "show", json!({"task": turns[0].0})).is_err(), "the first turns are deleted");
}

#[test]
fn erasing_a_turn_erases_the_messages_that_it_shares_with_a_deleted_one() {
    let house = House::open();
    let first = Turn::begin(&house, json!({"exclusive": "chat"}));
    first.call(&[1]);
    first.send("finish", json!({})).unwrap();
    let second = Turn::begin(&house, json!({"exclusive": "chat"}));
    assert_eq!(second.call(&[1, 2]), [2]);
    house.ask("queue purge q --ended");
    second.send("finish", json!({})).unwrap();
    assert_eq!(prompts(&house, second.id()), [[message(1), message(2)]]);
    let holds = |text: &str| files(house.path()).iter().any(|file| file_holds(file, text));
    assert!(holds("message-1-end") && holds("message-2-end"));
    let task = second.id().to_string();
    let asked = house.run(&["redact", "--task", &task, "--reason", "asked"]);
    assert!(asked.err.contains("later turns of their conversations lose"), "{asked:?}");
    house.json(&["redact", "--task", &task, "--reason", "asked", "--yes"]);
    assert!(!holds("message-1-end") && !holds("message-2-end"));
    assert!(house.run(&["queue", "steps", &task, "--transcript"]).out.contains("(redacted)"));
}

#[test]
fn erasing_a_turn_leaves_the_turn_before_it_whole() {
    let house = House::open();
    let turns = [&[1][..], &[1, 2]].map(|messages| {
        let turn = Turn::begin(&house, json!({"exclusive": "chat"}));
        turn.call(messages);
        turn.send("finish", json!({})).unwrap();
        turn.id()
    });
    house.json(&["redact", "--task", &turns[1].to_string(), "--reason", "asked", "--yes"]);
    assert_eq!(prompts(&house, turns[0]), [[message(1)]]);
    assert!(!files(house.path()).iter().any(|file| file_holds(file, "message-2-end")));
}

#[test]
fn a_full_transcript_takes_no_room_from_steps() {
    let house = House::open();
    house.ask("space set task_steps_max 100");
    let turn = Turn::begin(&house, json!({}));
    turn.call(&Vec::from_iter(1..100));
    let full = turn.send("annotate", json!({"transcript": [{"data": {}}]})).unwrap_err();
    assert_eq!(full.code(), Some("exhausted"));
    let chunks = |count| json!({"chunks": vec![json!({"data": "x"}); count]});
    turn.send("emit", chunks(100)).unwrap();
    assert_eq!(turn.send("emit", chunks(1)).unwrap_err().code(), Some("exhausted"));
}

#[test]
fn steps_print_as_a_tree_with_the_transcript_below() {
    let house = House::open();
    let turn = Turn::begin(&house, json!({}));
    let (ask, inner) = ("lead tool ask call_9xK2#1", "orders model 27cc232d9a05c2fe");
    let look = json!({"role": "assistant", "parts": [{"type": "tool_call", "name": "look_up", "arguments": {"order": 17}}]});
    let call = json!({
        "gen_ai.operation.name": "chat", "gen_ai.agent.name": "orders", "gen_ai.request.model": "small",
        "gen_ai.usage.input_tokens": 70, "gen_ai.usage.output_tokens": 30, "gen_ai.input.messages": [1, 2],
        "gen_ai.output.messages": [look], "synod.recorded": true,
    });
    let failed = json!({"gen_ai.operation.name": "chat", "gen_ai.input.messages": [1, 2], "error.type": "500", "error.message": "down"});
    let transcript = json!([
        {"id": 1, "data": said("system", "Look up\norders.\u{1b}[2J")}, {"id": 2, "data": said("user", &"long ".repeat(400))},
        {"data": call, "step": format!("{ask}/{inner}#1")}, {"data": failed}, {"data": [1, "of no shape"]},
        {"data": {"gen_ai.output.messages": [said("assistant", "fine")], "gen_ai.response.finish_reasons": ["length"]}, "step": "classify#1"},
    ]);
    turn.send("annotate", json!({"transcript": transcript, "warning": "it departs"})).unwrap();
    turn.send("step", json!({"name": "graph checkpoint", "result": "AAAA"})).unwrap();
    turn.send("step", json!({"name": inner, "inside": ask, "result": ["msgpack", "AAAA"]})).unwrap();
    turn.send("step", json!({"name": "classify", "result": "REJECT"})).unwrap();
    for _ in 0..2 {
        turn.send("step", json!({"name": "pay", "failed": true, "result": {"message": "declined"}})).unwrap();
    }
    let task = turn.id().to_string();
    let text = house.run(&["queue", "steps", &task]).out;
    let line = |start: &str| {
        text.lines().find(|line| line.trim().starts_with(start)).unwrap_or_else(|| panic!("{start}: {text}"))
    };
    assert!(
        line("lead tool ask ").contains("not ended") && line("· orders model ").contains("calls look_up"),
        "{text}"
    );
    assert!(line("pay").contains("failed, 2 tries") && line("pay").contains("declined"), "{text}");
    assert!(line("classify").ends_with("REJECT") && text.contains("cut off: length"), "{text}");
    assert_eq!(line("orders: "), "    orders: small, 70 tokens in, 30 out, cost unknown");
    for shown in [
        "warning: it departs",
        "(2 messages from above)",
        "500: down",
        "1 step of bookkeeping",
        "--transcript",
    ] {
        assert!(text.contains(shown), "{shown}: {text}");
    }
    for hidden in ["checkpoint", "AAAA", "27cc", "call_9", "\u{1b}"] {
        assert!(!text.contains(hidden), "{hidden}: {text}");
    }
    assert!(house.run(&["queue", "steps", &task, "--transcript"]).out.contains(&"long ".repeat(400)));
    assert_eq!(house.run(&["queue", "steps", &task, "--transcript", "--name", "pay"]).exit, 2);
    let exact = house.run(&["queue", "steps", &task, "--all"]).out;
    assert!(exact.contains(&format!("{ask}/{inner}")) && exact.contains("graph checkpoint"), "{exact}");
}

#[test]
fn runs_are_listed_by_conversation_cost_and_failure() {
    let house = House::open();
    let ends = [
        (json!({"exclusive": "a", "labels": ["vip"]}), "finish", json!({"usage": {"cost": "$0.50"}})),
        (json!({"exclusive": "a"}), "fail", json!({"fatal": true})),
        (json!({"exclusive": "b", "labels": ["vip"]}), "fail", json!({"retry_ms": 600_000})),
    ];
    let tasks = ends.map(|(mut push, verb, end)| {
        push["body"] = "text".into();
        let turn = Turn::begin(&house, push);
        turn.send(verb, end).unwrap();
        turn.id()
    });
    for (filter, found) in [
        ("--exclusive a", &[0, 1][..]),
        ("--exclusive a --newest", &[1, 0]),
        ("--exclusive a --label vip", &[0]),
        ("--cost-min $0.50", &[0]),
        ("--cost-min $0.51", &[]),
        ("--failed", &[1, 2]),
    ] {
        let listed = house.ask(&format!("queue list --brief {filter}"))["tasks"].take();
        let listed = listed.as_array().unwrap();
        assert!(listed.iter().all(|task| task["body"].is_null()));
        assert!(
            listed.iter().map(|task| task["task"].as_u64().unwrap()).eq(found.iter().map(|nth| tasks[*nth])),
            "{filter}"
        );
    }
}

#[test]
fn a_name_is_found_in_any_case_and_script_in_memory_and_on_disk() {
    let house = House::open();
    let filler = " ".repeat(600);
    for body in [r#""Ørsted Иванов""#, r#""\u00d8rsted \u0418\u0432\u0430\u043d\u043e\u0432""#] {
        for body in [body.to_owned(), format!(r#"[{body},"{filler}"]"#)] {
            house.json(&["queue", "push", "q", &body]);
        }
    }
    house.ask("queue purge q");
    for (text, found) in [("ørsted", 4), ("ИВАНОВ", 4), ("örsted", 0)] {
        assert_eq!(
            house.json(&["queue", "list", "--text", text])["tasks"].as_array().unwrap().len(),
            found,
            "{text}"
        );
    }
}
