//! A retry by a filter is no yes of a person: all short sequences of an operator's commands, against a model.

use crate::backup::restored;
use crate::house::House;
use serde_json::{Value, json};

#[derive(Clone, Copy, Debug)]
enum Act {
    Stop,
    Resume,
    CancelByNumber,
    SayNo,
}

#[derive(Clone, Copy, PartialEq)]
enum Fate {
    Asks,
    Stopped,
    Ended,
}

pub fn tasks(house: &House, line: &str) -> Vec<Value> {
    let said = house.run(&format!("queue {line} --json").split(' ').collect::<Vec<_>>());
    assert!(matches!(said.exit, 0 | 3), "{line}: {said:?}");
    let reply: Value = serde_json::from_str(&said.out).unwrap_or_default();
    reply["tasks"].as_array().cloned().unwrap_or_default()
}

pub fn answer_all(house: &House, answer: &str) {
    for question in tasks(house, "list --state parked") {
        house.json(&["answer", &question["task"].to_string(), answer]);
    }
}

/// Every push of `heron` must wait for a person, who has these two answers.
fn only_a_yes_frees_a_task(house: &House, [yes, no]: [&str; 2]) {
    let acts = [Act::Stop, Act::Resume, Act::CancelByNumber, Act::SayNo];
    let pairs = acts.into_iter().flat_map(|first| acts.map(|second| [first, second, Act::Resume]));
    for (n, (acts, has_label)) in pairs.flat_map(|acts| [(acts, false), (acts, true)]).enumerate() {
        let (labels, filter) = match has_label {
            true => (format!(" --labels order={n}"), format!("--label order={n}")),
            false => (String::new(), format!("--queue pay{n}")),
        };
        let task = house.ask(&format!("queue push pay{n} 1 --as heron{labels}"))["task"].take();
        let (claim, mut fate) = (format!("claim pay{n} --as wren{n}"), Fate::Asks);
        for act in acts {
            match act {
                Act::Stop => drop(tasks(house, &format!("cancel {filter}"))),
                Act::Resume => drop(tasks(house, &format!("retry {filter} --state cancelled"))),
                Act::CancelByNumber => drop(tasks(house, &format!("cancel {task}"))),
                Act::SayNo => answer_all(house, no),
            }
            fate = match (act, fate) {
                (Act::Stop, Fate::Asks) => Fate::Stopped,
                (Act::Resume, Fate::Stopped) => Fate::Asks,
                (Act::CancelByNumber, _) | (Act::SayNo, Fate::Asks) => Fate::Ended,
                _ => fate,
            };
        }
        assert!(tasks(house, &claim).is_empty(), "{filter}: it runs without a yes after {acts:?}");
        answer_all(house, yes);
        assert_eq!(tasks(house, &claim).len(), usize::from(fate == Fate::Asks), "{filter}: {acts:?}");
    }
}

#[test]
fn a_resume_does_not_approve_a_protected_push() {
    let house = House::open();
    house.ask("fleet protect queue.push pay");
    only_a_yes_frees_a_task(&house, ["yes", "no"]);

    for by in ["TASK", "--queue pay --state cancelled --force"] {
        let task = house.ask("queue push pay 1 --as heron")["task"].to_string();
        answer_all(&house, "no");
        assert!(house.run(&["why", &task]).out.contains("has said no, so it was not approved"));
        house.ask(&format!("queue retry {}", by.replace("TASK", &task)));
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "ready");
    }
}

#[test]
fn a_resume_does_not_free_a_task_that_is_held_after_a_restore() {
    let (house, copy) = (House::open(), House::empty());
    let dir = copy.path().join("backup");
    house.ask("queue push orders 1");
    house.json(&["backup", dir.to_str().unwrap()]);
    let house = restored(&dir);
    house.ask("queue claim orders --lease-ms 1h --as heron");
    only_a_yes_frees_a_task(&house, ["run them", "cancel them"]);

    let task = house.ask("queue push pay 1 --as heron")["task"].take();
    answer_all(&house, "cancel them");
    house.ask(&format!("queue retry {task}"));
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "waiting");

    answer_all(&house, "cancel them");
    house.ask("space set hold_after_restore 0");
    house.ask(&format!("queue retry {task}"));
    assert_eq!(house.ask(&format!("queue show {task}"))["state"], "ready");
}

#[test]
fn why_does_not_promise_to_resume_what_was_refused() {
    let house = House::open();
    house.ask("fleet protect queue.push pay");
    let task = house.ask("queue push pay 1 --labels order=1 --as heron")["task"].to_string();
    answer_all(&house, "no");
    tasks(&house, "cancel --label order=1");
    let why = house.run(&["why", &task]).out;
    assert!(why.contains("was not approved") && !why.contains("takes that back"), "{why}");
}

#[test]
fn a_resume_skips_what_was_purged() {
    let house = House::open();
    let push = || house.ask("queue push pay 1 --labels order=1")["task"].take();
    let purged = push();
    house.ask("queue purge pay");
    let stopped = push();
    house.ask("queue cancel --label order=1");
    let resumed = house.ask("queue retry --label order=1 --state cancelled");
    assert_eq!(resumed, json!({"tasks": [stopped], "skipped": [purged]}));
}
