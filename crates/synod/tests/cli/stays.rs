//! `synod redact --containing` names every place in which the text stays, and never prints the text.

use crate::common::child::Said;
use crate::common::client::Client;
use crate::common::{file_holds, files};
use crate::house::House;
use serde_json::{Value, json};

const KEY: &str = "sk-live-4711";

fn redact(house: &House, text: &str, more: &[&str]) -> Said {
    house.run(&[&["redact", "--containing", text, "--reason", "it leaked", "--yes"], more].concat())
}

/// Each command and field of a report.
fn places(report: &Value) -> Vec<String> {
    let each = report["stays"].as_array().unwrap().iter().flat_map(|stay| {
        let (command, fields) = (stay["command"].as_str().unwrap(), stay["fields"].as_array().unwrap());
        fields.iter().map(move |field| format!("{command} {}", field.as_str().unwrap()))
    });
    each.collect()
}

#[test]
fn every_field_in_which_a_text_stays_is_named() {
    let house = House::open();
    let mut client = Client::new(house.path(), "heron");
    let mut n = 0;
    let mut send = |verb: &str, fields: Value| {
        n += 1;
        client.surely(verb, &n.to_string(), &fields)
    };
    send("kv/put", json!({"key": "k", "value": KEY})).yes();
    let written = send("text/write", json!({"text": "notes", "content": format!("use {KEY}")})).yes();
    send("text/delete", json!({"text": "notes"})).yes();
    send("queue/push", json!({"queue": "q"})).yes();
    let task = send("queue/claim", json!({"queue": "q"})).yes()["tasks"][0].take();
    send("queue/park", json!({"task": task["task"], "fence": task["fence"], "question": KEY})).yes();
    let put = json!({"kv.put": {"key": KEY, "value": "harmless"}});
    send("space/txn", json!({"commands": [{"queue.push": {"queue": "q"}}, put]})).yes();
    send("schedule/set", json!({"schedule": "s", "every_ms": 86_400_000, "commands": [put]})).yes();
    assert!(!send("queue/fail", json!({"task": 999, "fence": 1, "reason": KEY})).is_ok());
    client.surely("kv/delete", KEY, &json!({"key": "other"}));
    let expected = [
        "text.write content",
        "space.txn commands[1].kv.put.key",
        "schedule.set commands[0].kv.put.key",
        "kv.delete request.key",
    ];

    let asked = house.run(&["redact", "--containing", KEY, "--reason", "it leaked"]);
    assert!(asked.exit == 2 && asked.err.contains("the text stays in 4 requests"), "{asked:?}");
    let done = redact(&house, KEY, &["--json"]);
    assert!(done.exit == 0 && !done.out.contains(KEY) && !done.err.contains(KEY), "{done:?}");
    let report: Value = serde_json::from_str(&done.out).unwrap();
    assert_eq!(report["erased"].as_array().unwrap().len(), 3, "{report}");
    assert_eq!(places(&report), expected);
    assert_eq!(report["stays"][0]["index"], written["index"]);
    assert!(report["stays_in_files"][0].as_str().unwrap().starts_with("log/"), "{report}");

    // No payload has it any more.
    let again = redact(&house, KEY, &["--json"]);
    assert!(again.exit == 3 && !again.err.contains(KEY), "{again:?}");
    assert_eq!(places(&serde_json::from_str(&again.err).unwrap()), expected);
    let told = redact(&house, KEY, &[]);
    let line = format!("\n  index {}: text.write: content\n", written["index"]);
    assert!(
        told.err.contains(&line) && told.err.contains("revoke it") && !told.err.contains(KEY),
        "{told:?}"
    );
}

#[test]
fn a_text_that_edits_put_together_is_named() {
    let house = House::open();
    house.ask("kv put k sk-live-4711");
    let mut client = Client::new(house.path(), "heron");
    client.surely("text/write", "a", &json!({"text": "notes", "content": "sk-live-47X11 end"})).yes();
    let mut replace = |old: &str| {
        let edits = json!([{"old_text": old, "new_text": ""}]);
        client.surely("text/replace", old, &json!({"text": "notes", "edits": edits})).yes()["index"].take()
    };
    let (joined, _) = (replace("X"), replace("end"));
    client.surely("text/delete", "b", &json!({"text": "notes"})).yes();
    let done = redact(&house, KEY, &[]);
    let lines =
        format!("1 request, outside of payloads:\n  index {joined}: text.replace: the shared text after");
    assert!(done.exit == 0 && done.out.contains(&lines), "{done:?}");
}

#[test]
fn escapes_numbers_files_and_the_reason_hide_no_copy() {
    let house = House::open();
    house.ask(r#"queue push q {"password":"h\u00e4\/\"x"}"#);
    let done = redact(&house, "hä/\"x", &[]);
    assert!(done.exit == 0 && !done.out.contains("stays"), "{done:?}");
    assert!(!files(house.path()).iter().any(|path| file_holds(path, r"h\u00e4")));

    house.ask("kv put pin 918273645");
    assert!(redact(&house, "918273645", &[]).err.contains("kv.put: value"));

    let given_up = house.path().join("spaces/default/given-up");
    std::fs::create_dir(&given_up).unwrap();
    std::fs::write(given_up.join("old"), KEY).unwrap();
    assert!(redact(&house, KEY, &[]).err.contains("files of the space: given-up/old\n"));

    house.ask("kv put k sk-live-4711");
    let done = house.ask("redact --containing sk-live-4711 --reason sk-live-4711-leaked --yes");
    assert_eq!(places(&done), ["space.redact reason"]);
    assert!(!given_up.exists(), "an erasure deletes what cannot be searched");
}
