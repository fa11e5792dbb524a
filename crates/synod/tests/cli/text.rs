//! What people type and save arrives as they wrote it.

use crate::house::House;
use serde_json::{Value, json};

/// Payloads that a reader of JSON changes or refuses, or that a table could show in words.
const TYPED: [&str; 10] = [
    "true",
    "null",
    "[1, 2]",
    "1.10",
    "12345e6",
    "12345678901234567890123",
    "-0",
    r#"{"b": 1.10, "a": [56e9273, 1E2]}"#,
    r#"{"a":1,"a":2}"#,
    "56e9273",
];

#[test]
fn a_payload_is_shown_as_it_was_typed() {
    let house = House::open();
    for typed in TYPED {
        // Only the hash of a commit is text.
        let json = if typed == "56e9273" { "\"56e9273\"" } else { typed };
        house.json(&["queue", "push", "q", typed]);
        house.json(&["kv", "put", "k", typed]);
        for words in [&["kv", "get", "k"][..], &["queue", "list", "q"], &["queue", "claim", "q"]] {
            let shown = house.run(words);
            assert!(shown.exit == 0 && shown.out.contains(typed), "{typed}: {words:?}: {shown:?}");
        }
        for words in [&["kv", "get", "k", "--json"][..], &["export"]] {
            let shown = house.run(words);
            assert!(
                shown.exit == 0 && shown.out.contains(&format!(":{json}")),
                "{typed}: {words:?}: {shown:?}"
            );
        }
        assert_eq!(house.run(&["status"]).exit, 0, "{typed}");
    }
}

// Before, the node stored such a word as a number, and every later command failed.
#[test]
fn a_number_that_no_double_can_hold_stops_nobody() {
    let house = House::open();
    let stored = house.fed(&["txn", "-"], br#"{"queue.push":{"queue":"q","body":56e9273}}"#);
    assert_eq!(stored.exit, 0, "{stored:?}");
    let push = house.fed(&["queue", "push-all", "q", "-"], br#"[{"body":{"commit":1e999}}]"#);
    assert_eq!(push.exit, 0, "{push:?}");
    for words in [&["queue", "list"][..], &["status"], &["top", "--json"], &["export"]] {
        assert_eq!(house.run(words).exit, 0, "{words:?}");
    }
    let log = house.run(&["log", "export"]);
    assert!(log.out.contains(r#""body":56e9273"#), "{log:?}");
    assert!(house.run(&["queue", "claim", "q"]).out.contains("56e9273"));
    assert!(house.run(&["queue", "claim", "q"]).out.contains(r#"{"commit":1e999}"#));
}

/// The same text as editors and shells on several systems save it.
fn saved(text: &str) -> Vec<(&'static str, Vec<u8>)> {
    let windows = text.replace('\n', "\r\n");
    let wide = |bytes: fn(u16) -> [u8; 2]| windows.encode_utf16().flat_map(bytes).collect::<Vec<u8>>();
    let (little, big) = (wide(u16::to_le_bytes), wide(u16::to_be_bytes));
    vec![
        ("UTF-8", text.into()),
        ("with a byte-order mark", format!("\u{feff}{windows}").into()),
        ("UTF-16, as PowerShell writes it", [&b"\xff\xfe"[..], &little].concat()),
        ("UTF-16, big endian", [&b"\xfe\xff"[..], &big].concat()),
    ]
}

#[test]
fn files_are_read_as_people_save_them() {
    let house = House::open();
    let stages = "pipeline = \"review\"\n[[stage]]\nname = \"split\"\n";
    let tasks = "[\n  {\"body\": \"héron\"},\n  {\"body\": 1.10}\n]\n";
    let lines = "{\"body\": \"héron\"}\n{\"body\": 1.10}\n";
    let commands =
        "{\"kv.put\":{\"key\":\"k\",\"value\":\"héron\"}}\n{\"kv.put\":{\"key\":\"l\",\"value\":1}}\n";
    for (words, text) in [
        (&["queue", "push-all", "q"][..], tasks),
        (&["queue", "push-all", "q"], lines),
        (&["txn"], commands),
        (&["pipeline", "define"], stages),
        (&["kv", "put", "k"], "{\"name\": \"héron\"}\n"),
    ] {
        for (how, bytes) in saved(text) {
            std::fs::write(house.path().join("file"), &bytes).unwrap();
            let file = if matches!(words[0], "txn" | "pipeline") { "file" } else { "@file" };
            for said in [house.run(&[words, &[file]].concat()), house.fed(&[words, &["-"]].concat(), &bytes)]
            {
                assert_eq!(said.exit, 0, "{words:?}, {how}: {said:?}");
            }
        }
    }
    assert_eq!(house.json(&["kv", "get", "k"])["value"], json!({"name": "héron"}));
    assert_eq!(house.json(&["queue", "stats", "q"])["ready"], 32);
    let list = house.json(&["queue", "list", "q"]);
    let bodies: Vec<&Value> = list["tasks"].as_array().unwrap().iter().map(|task| &task["body"]).collect();
    assert_eq!(bodies, [&json!("héron"), &json!(1.1)].repeat(16));
}

#[test]
fn a_file_that_cannot_be_read_is_told_how_to_be_saved() {
    let house = House::open();
    for (saved, cause) in [
        (&b"{\"kv.put\":\n{\"key\":\"h\xe9ron\"}}"[..], "is not UTF-8: byte 0xE9 in line 2"),
        (b"{\0}\0", "has zero bytes, as in binary data, UTF-32, or UTF-16 without a byte-order mark"),
    ] {
        std::fs::write(house.path().join("file"), saved).unwrap();
        for words in
            [&["txn", "file"][..], &["pipeline", "define", "file"], &["queue", "push-all", "q", "@file"]]
        {
            let said = house.run(words);
            assert_eq!(said.exit, 2, "{words:?}: {said:?}");
            assert!(said.err.contains(&format!("file {cause}; save it as UTF-8")), "{said:?}");
        }
        let bytes = house.run(&["queue", "push", "q", "@file"]);
        assert!(bytes.exit == 0 && bytes.err.contains("sent as bytes; if it is text, save it"), "{bytes:?}");
    }
    let line = house.fed(&["txn", "-"], b"{\"kv.put\":{\"key\":\"k\",\"value\":1}}\r\n{\"kv.put\" 1}\r\n");
    assert!(line.exit == 2 && line.err.contains("line 2"), "{line:?}");
}
