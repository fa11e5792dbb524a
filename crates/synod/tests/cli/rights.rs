//! Who may do what, as users meet it: agents with tokens of their own.

use crate::common::child::Said;
use crate::house::House;
use serde_json::{Value, json};
use std::process::Stdio;

/// Gives an agent a token of its own.
fn token(house: &House, agent: &str) -> String {
    house.json(&["agent", "token", agent])["token"].as_str().unwrap().to_owned()
}

/// Runs a command under a token.
fn with(house: &House, token: &str, words: &[&str]) -> Said {
    let mut command = house.command(&[words, &["--json"]].concat());
    command.env("SYNOD_URL", house.url()).env("SYNOD_TOKEN", token);
    Said::from(command.stdin(Stdio::null()).output().unwrap())
}

fn json_of(said: &Said) -> Value {
    assert_eq!(said.exit, 0, "{said:?}");
    serde_json::from_str(&said.out).unwrap()
}

#[test]
fn what_is_asked_of_people_is_answered_by_people_and_says_by_whom() {
    let house = House::open();
    let (heron, wren, ada) = (token(&house, "heron"), token(&house, "wren"), token(&house, "ada"));
    let ask = |question: &str| {
        house.json(&["queue", "push", "q", "1"]);
        let task = json_of(&with(&house, &heron, &["queue", "claim", "q"]))["tasks"][0].clone();
        let (task, fence) = (task["task"].to_string(), task["fence"].to_string());
        json_of(&with(&house, &heron, &["queue", "park", &task, &fence, question]));
        task
    };
    let task = ask("may I drop the table?");
    for (who, token) in [("heron", &heron), ("wren", &wren)] {
        for words in [["queue", "answer", &task, "yes"], ["answer", &task, "yes", "--patience=2s"]] {
            let said = with(&house, token, &words);
            assert!(said.exit != 0 && said.err.contains("may not answer"), "{who}: {said:?}");
        }
    }
    // The owner answers without any set-up, and the next holder sees who answered.
    house.json(&["answer", &task, "no"]);
    let next = json_of(&with(&house, &wren, &["queue", "claim", "q"]))["tasks"][0].clone();
    assert_eq!(
        (&next["answer"], &next["answered_by"], &next["answered_as"]),
        (&json!("no"), &json!("owner"), &json!("owner"))
    );
    // A principal with the right to answer can answer, except for its own questions.
    house.json(&["space", "grant", "ada", "agent", "--answers"]);
    let task = ask("and the index?");
    json_of(&with(&house, &ada, &["answer", &task, "yes"]));
    assert_eq!(house.json(&["queue", "show", &task])["answered_by"], "ada");
    house.json(&["space", "grant", "heron", "agent", "--answers"]);
    let task = ask("and the backups?");
    let said = with(&house, &heron, &["answer", &task, "yes"]);
    assert!(said.exit != 0 && said.err.contains("ask another person"), "{said:?}");
    let said = with(&house, &heron, &["answer", &task, "yes", "--as", "egret"]);
    assert!(said.exit != 0 && said.err.contains("ask another person"), "{said:?}");
}

#[test]
fn the_past_is_read_with_the_rights_of_today() {
    let house = House::open();
    let heron = token(&house, "heron");
    house.json(&["kv", "put", "z-k", "secret"]);
    house.json(&["mail", "send", "robin", "secret"]);
    let task = house.json(&["queue", "push", "z-q", "secret"])["task"].to_string();
    let now = house.json(&["space", "show"])["index"].to_string();
    let past = |words: &[&str]| with(&house, &heron, &[words, &["--at", &now]].concat());
    assert_eq!(json_of(&past(&["kv", "get", "z-k"]))["value"], "secret");
    house.json(&["space", "grant", "heron", "agent", "--prefixes", "a-"]);
    for words in [
        &["kv", "get", "z-k"][..],
        &["kv", "list"],
        &["mail", "inbox", "robin"],
        &["queue", "why", &task],
        &["queue", "list", "z-q"],
        &["space", "rights"],
    ] {
        let said = past(words);
        // Lists show what is left.
        let is_empty = said.exit == 0 && said.out.contains("[]");
        assert!(is_empty || said.exit == 1 && said.err.contains("denied"), "{words:?}: {said:?}");
        assert!(!said.out.contains("secret") && !said.err.contains("secret"), "{words:?}: {said:?}");
    }
    assert_eq!(json_of(&past(&["space", "me"]))["prefixes"], json!(["a-"]));
}

#[test]
fn a_name_that_looks_like_another_is_refused_on_every_way() {
    let house = House::open();
    house.json(&["agent", "join", "heron"]);
    house.json(&["mail", "send", "heron", "for heron alone"]);
    for words in [
        &["agent", "join", "heron "][..],
        &["agent", "join", "her\u{200b}on"],
        &["mail", "receive", "--as", "heron "],
        &["mail", "receive", "--as", "heron\u{2060}"],
        &["mail", "send", " heron", "x"],
        &["space", "grant", "heron ", "agent"],
        &["kv", "put", "k\u{a0}", "1"],
        &["queue", "push", "jose\u{301}", "1"],
        &["lock", "acquire", "src/a\u{202e}.rs"],
        &["topic", "publish", "news\u{200d}", "1"],
    ] {
        let said = house.run(words);
        let why =
            ["begins or ends with a space", "a special space", "an invisible character", "composed form"];
        assert!(said.exit != 0 && why.iter().any(|why| said.err.contains(why)), "{words:?}: {said:?}");
    }
    assert_eq!(house.json(&["mail", "receive", "--as", "heron"])["messages"][0]["body"], "for heron alone");
    // Both forms of an accent are one file.
    house.json(&["lock", "acquire", "U\u{308}bung.md", "--as", "heron"]);
    let said = house.run(&["lock", "acquire", "Übung.md", "--as", "wren"]);
    assert!(said.exit != 0 && said.err.contains("heron"), "{said:?}");
}
