//! Commands of the first hour, before any queue or topic exists.

use crate::common::child::{Running, git};
use crate::house::{House, until};
use serde_json::json;
use std::io::{BufRead, BufReader, Read};
use std::process::{Child, Stdio};

/// Starts a command whose words are read as they come.
fn begin(house: &House, words: &[&str]) -> Running {
    let mut command = house.command(words);
    command.stdin(Stdio::null()).stdout(Stdio::piped()).stderr(Stdio::piped());
    Running(command.spawn().unwrap())
}

/// The next line on standard error.
fn says(child: &mut Child) -> String {
    let mut line = String::new();
    BufReader::new(child.stderr.as_mut().unwrap()).read_line(&mut line).unwrap();
    line
}

fn all(child: &mut Child) -> String {
    let mut text = String::new();
    child.stdout.take().unwrap().read_to_string(&mut text).unwrap();
    text
}

#[test]
fn stop_ends_the_node_and_waits() {
    let mut house = House::open();
    let said = house.run(&["stop"]);
    assert_eq!(said.exit, 0, "{said:?}");
    assert!(said.out.contains("stopped the node in"), "{said:?}");
    assert!(!house.path().join("node.json").exists());
    let again = house.run(&["stop"]);
    assert!(again.exit == 0 && again.out.contains("nothing to stop"), "{again:?}");
    assert_eq!(house.json(&["stop"])["stopped"], json!(null));
    // The next node has the directory at once.
    house.kill();
    house.start();
}

#[test]
fn stop_signals_no_other_process() {
    let mut house = House::open();
    let about = std::fs::read_to_string(house.path().join("node.json")).unwrap();
    house.kill();
    let mut bystander = Running(std::process::Command::new("sleep").arg("600").spawn().unwrap());
    // A dead node's number was given to another program.
    let about: serde_json::Value = serde_json::from_str(&about).unwrap();
    let about = json!({"http": about["http"], "pid": bystander.0.id()}).to_string();
    std::fs::write(house.path().join("node.json"), about).unwrap();
    std::fs::write(house.path().join("lock"), format!("process {}", bystander.0.id())).unwrap();
    let said = house.run(&["stop"]);
    assert!(said.exit == 0 && said.out.contains("no node runs in"), "{said:?}");
    assert!(bystander.0.try_wait().unwrap().is_none(), "it was not signalled");
}

#[test]
fn a_subscription_waits_for_its_topic_and_for_its_journal() {
    let house = House::open();
    house.json(&["kv", "put", "k", "1"]);
    for (words, publish) in [
        (&["topic", "subscribe", "news", "--count", "1"][..], &["topic", "publish", "news", "first"][..]),
        (
            &["journal", "subscribe", "order-1", "--count", "1"],
            &["journal", "append", "order-1", "Placed", "\"first\""],
        ),
    ] {
        let mut reader = begin(&house, words);
        let said = says(&mut reader.0);
        assert!(said.contains("yet; waiting for it"), "{said}");
        house.json(publish);
        assert!(all(&mut reader.0).contains("first"), "{words:?}");
        assert!(reader.0.wait().unwrap().success());
    }
}

#[test]
fn who_waits_at_a_queue_that_does_not_exist_is_told() {
    let house = House::open();
    house.json(&["kv", "put", "k", "1"]);
    for (queue, words) in [
        ("errands", &["queue", "claim", "errands", "--wait-ms", "10m"][..]),
        ("letters", &["work", "letters", "--", "cat"]),
    ] {
        let mut waiting = begin(&house, words);
        let said = says(&mut waiting.0);
        let sentence = format!("no queue `{queue}` yet; waiting for its first task");
        assert!(said.contains(&sentence), "{said}");
        let task = house.json(&["queue", "push", queue, "1"])["task"].to_string();
        until("the task was taken", || house.json(&["queue", "show", &task])["state"] != "ready");
    }
    let drained = house.run(&["work", "nothing", "--drain", "--", "cat"]);
    assert!(drained.exit == 0 && drained.err.contains("no queue `nothing` yet"), "{drained:?}");
}

#[test]
fn a_filtered_list_is_full_or_complete() {
    let house = House::open();
    house.json(&["queue", "push", "held", "\"first\""]);
    house.json(&["queue", "claim", "held", "--lease-ms", "10m", "--as", "heron"]);
    push_many(&house, "other", 21_000);
    house.json(&["queue", "push", "held", "\"second\""]);
    let held = house.json(&["queue", "list", "held"]);
    assert_eq!(held["tasks"].as_array().unwrap().len(), 2, "{held}");
    assert!(held["next"].is_null(), "{held}");
    let page = house.json(&["queue", "list", "held", "--limit", "1"]);
    assert_eq!(page["tasks"][0]["holder"], "heron");
    let next = page["next"].to_string();
    assert_eq!(house.json(&["queue", "list", "held", "--after", &next])["tasks"][0]["body"], "second");
    // For people what is open comes first, and all of it is one page.
    let said = house.run(&["queue", "list", "held"]);
    assert!(said.out.contains("leased") && !said.out.contains("more:"), "{said:?}");
}

/// Pushes tasks, a thousand at a time.
fn push_many(house: &House, queue: &str, count: usize) {
    let tasks = json!(vec![json!({"body": 1}); 1_000]).to_string();
    for _ in 0..count / 1_000 {
        let said = house.fed(&["queue", "push-all", queue, "-", "--json"], tasks.as_bytes());
        assert_eq!(said.exit, 0, "{said:?}");
    }
}

#[test]
fn open_tasks_come_first() {
    let house = House::open();
    for n in 0..3 {
        house.json(&["queue", "push", "q", &n.to_string()]);
    }
    let worked = house.run(&["work", "q", "--drain", "--", "true"]);
    assert_eq!(worked.exit, 0, "{worked:?}");
    house.json(&["queue", "push", "q", "\"to do\""]);
    let said = house.run(&["queue", "list", "q", "--limit", "2"]);
    let lines: Vec<&str> = said.out.lines().collect();
    assert!(lines[1].contains("ready") && lines[2].contains("done"), "{said:?}");
    assert!(lines[3].starts_with("more: --state done --after "), "{said:?}");
    house.ask("queue purge q");
    let said = house.run(&["queue", "list", "q", "--limit", "2"]);
    assert!(
        said.out.contains("more: --state done --after ") && said.out.ends_with("more: --state cancelled\n"),
        "{said:?}"
    );
}

#[test]
fn a_purge_says_that_it_has_left_tasks() {
    let house = House::open();
    push_many(&house, "q", 2_000);
    assert!(house.run(&["queue", "purge", "q"]).err.contains("not purged: 1000 ready"));
    assert!(!house.run(&["queue", "purge", "q"]).err.contains("not purged"));
    assert!(house.run(&["queue", "purge", "q", "--ended"]).err.contains("not purged: some cancelled tasks"));
    assert!(!house.run(&["queue", "purge", "q", "--ended"]).err.contains("not purged"));
}

#[test]
fn too_long_a_body_is_told_the_limit_and_the_way() {
    let house = House::open();
    house.json(&["kv", "put", "k", "1"]);
    for mib in [2, 9, 20] {
        std::fs::write(house.path().join("body"), "x".repeat(mib << 20)).unwrap();
        let said = house.run(&["queue", "push", "q", "@body"]);
        assert_ne!(said.exit, 0, "{said:?}");
        assert!(said.err.contains("synod blob put"), "{mib} MiB: {said:?}");
        assert!(!said.err.contains("16777216") && !said.err.contains("8388608"), "{mib} MiB: {said:?}");
    }
}

#[test]
fn a_data_directory_in_a_repository_stays_out_of_commits() {
    let house = House::open();
    git(house.path(), &["init", "-q"]);
    assert!(house.path().join("token").exists());
    assert_eq!(git(house.path(), &["status", "--porcelain"]), "");
}
