//! File names, and the space that follows from the folder.

use crate::common::child::{SYNOD, git};
use crate::house::{House, until};
use crate::wire::Proxy;
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::time::Duration;

fn repository(at: &Path) -> PathBuf {
    fs::create_dir_all(at.join("team")).unwrap();
    git(at, &["init", "-q"]);
    fs::write(at.join("team/report.md"), "one\ntwo\nthree\n").unwrap();
    at.to_owned()
}

#[test]
fn all_spellings_of_a_path_are_one_lock() {
    let house = House::open();
    let root = repository(&house.path().join("work/shop"));
    std::os::unix::fs::symlink(&root, house.path().join("way")).unwrap();
    let whole = root.join("team/report.md").display().to_string();
    let linked = house.path().join("way/team/report.md").display().to_string();
    let mut other = Proxy::open_in(&house, &root, &["--as", "wren"]);
    for typed in [&*whole, &linked, "team/report.md", "./team//report.md", "team\\report.md", "report.md"] {
        let mut heron = Proxy::open_in(&house, &root.join("team"), &["--as", "heron"]);
        let lock = heron.data("lock", json!({"paths": [typed]}));
        assert_eq!(lock["paths"], json!(["team/report.md"]), "{typed}");
        let told = other.call("lock", json!({"paths": ["team/report.md"]}));
        assert!(told.error && told.text.starts_with("held: "), "{typed}: {told:?}");
        let why = other.call("why", json!({"about": typed}));
        if typed != "report.md" {
            assert!(why.text.contains("`heron` holds `team/report.md`"), "{typed}: {why:?}");
        }
        heron.data("unlock", json!({"lock": lock["lock"]}));
    }
    let told = other.call("lock", json!({"paths": [house.path().join("elsewhere.md")]}));
    assert!(
        told.error && told.text.contains(&format!("relative to {}", root.canonicalize().unwrap().display()))
    );
}

#[test]
fn a_file_is_stored_and_written_again() {
    let house = House::open();
    let root = repository(&house.path().join("shop"));
    fs::write(house.path().join("secret"), "of another user").unwrap();
    std::os::unix::fs::symlink(house.path().join("secret"), root.join("way-out")).unwrap();
    let mut heron = Proxy::open_in(&house, &root, &["--as", "heron", "--tools", "flow"]);
    let kept = heron.data("put_blob", json!({"path": "team/report.md"}));
    assert_eq!(kept["size"], 14);
    let blob = &kept["blob"];
    assert_eq!(heron.data("get_blob", json!({"blob": blob, "line": 2}))["text"], "two\nthree\n");
    heron.data("get_blob", json!({"blob": blob, "path": "team/copy.md"}));
    assert_eq!(fs::read_to_string(root.join("team/copy.md")).unwrap(), "one\ntwo\nthree\n");
    for (tool, args) in [
        ("get_blob", json!({"blob": blob, "path": "team/copy.md"})),
        ("get_blob", json!({"blob": blob, "path": "../new.md"})),
        ("get_blob", json!({"blob": blob, "path": ".git/hooks/pre-commit"})),
        ("put_blob", json!({"path": "way-out"})),
        ("put_blob", json!({"path": "../secret"})),
    ] {
        let told = heron.call(tool, args.clone());
        assert!(told.error && told.text.starts_with("invalid: "), "{args}: {told:?}");
    }
}

#[test]
fn a_missing_folder_is_created_and_a_folder_is_not_taken_for_a_file() {
    let house = House::open();
    let root = repository(&house.path().join("shop"));
    let mut heron = Proxy::open_in(&house, &root, &["--as", "heron", "--tools", "flow"]);
    let blob = heron.data("put_blob", json!({"text": "one"}))["blob"].take();
    heron.data("get_blob", json!({"blob": blob, "path": "new/deep/copy.md"}));
    assert_eq!(fs::read_to_string(root.join("new/deep/copy.md")).unwrap(), "one");
    for path in ["team", "team/", "missing/", "."] {
        for (tool, args) in
            [("get_blob", json!({"blob": blob, "path": path})), ("put_blob", json!({"path": path}))]
        {
            let told = heron.call(tool, args);
            assert!(
                told.error && told.text.starts_with(&format!("invalid: `{path}` is a folder")),
                "{told:?}"
            );
        }
    }
    assert!(root.join("team/report.md").is_file());
    assert!(!root.join("missing").exists() && !root.join("**").exists());
}

#[test]
fn tasks_in_another_space_are_mentioned() {
    let house = House::open();
    let root = repository(&house.path().join("shop"));
    let mut planner = Proxy::open(&house, &["--as", "planner", "--tools", "work"]);
    let told = planner.call("add_work", json!({"body": "mend the login"}));
    assert!(told.text.contains("(in the space `default`)"), "{told:?}");
    let mut heron = Proxy::open_in(&house, &root, &["--as", "heron", "--tools", "work"]);
    let told = heron.call("next_work", json!({}));
    assert!(
        told.text.contains("1 in the space `default`") && told.text.contains("you work in `shop`"),
        "{told:?}"
    );
    let told = heron.call("add_work", json!({"body": "more"}));
    assert!(!told.text.contains("in the space"), "obvious: {told:?}");
}

#[test]
fn clones_share_a_space_and_unrelated_repositories_do_not() {
    let house = House::open();
    let root = |name: &str| repository(&house.path().join(name).join("api"));
    let (shop, bank, mirror) = (root("shop"), root("bank"), root("mirror"));
    for of in [&bank, &mirror] {
        git(of, &["remote", "add", "origin", "https://git.example/bank/api.git"]);
    }
    let space = |at: &Path| Proxy::open_in(&house, at, &[]).data("join", json!({}))["space"].clone();
    let (one, two, three) = (space(&shop), space(&bank), space(&mirror));
    assert_eq!(one, "api");
    assert!(two != one && two.as_str().unwrap().starts_with("api-"), "{two}");
    assert_eq!(two, three, "they are fetched from the same address");
    // Hooks look where the agents of that repository lock.
    let typed =
        |at: &Path, words: &[&str]| house.command(words).current_dir(at).output().unwrap().status.success();
    assert!(typed(&bank, &["lock", "acquire", "team/report.md", "--as", "heron"]));
    for (at, free) in [(&shop, true), (&bank, false), (&mirror, false)] {
        assert_eq!(
            typed(at, &["hook", "pre-edit", "team/report.md", "--as", "owl"]),
            free,
            "{}",
            at.display()
        );
    }
    // A repository that was moved keeps its space.
    let moved = house.path().join("elsewhere");
    fs::rename(house.path().join("shop"), &moved).unwrap();
    assert_eq!(space(&moved.join("api")), one);
}

#[test]
fn an_idle_agent_writes_nothing_and_keeps_its_session() {
    let house = House::open();
    let mut heron = Proxy::open(&house, &["--as", "heron"]);
    heron.data("join", json!({}));
    assert_eq!(heron.data("wait", json!({"seconds": 1}))["came"], json!([]));
    let entries = || house.json(&["status"])["node"]["numbers"]["entries_total"].as_u64().unwrap();
    let before = entries();
    // Longer than a heartbeat's pause, a quarter of fifteen seconds: that is what is tested.
    std::thread::sleep(Duration::from_secs(5));
    assert_eq!(heron.data("wait", json!({"seconds": 1}))["came"], json!([]));
    assert_eq!(entries(), before);
    // What comes while it does not listen is for others.
    house.json(&["queue", "push", "work", "1"]);
    until("the task is free", || house.json(&["queue", "stats", "work"])["ready"] == 1);
    heron.kill();
    until("its session ends", || house.json(&["agent", "show", "heron"])["state"] == "gone");
}

#[test]
fn a_node_is_started_again_after_the_program_was_replaced() {
    let house = House::empty();
    let (program, newer) = (house.path().join("synod"), house.path().join("newer"));
    fs::copy(SYNOD, &program).unwrap();
    fs::copy(&program, &newer).unwrap();
    let mut heron = Proxy::running(&program, &house);
    heron.data("join", json!({}));
    let pid = || house.pid();
    let first = pid().unwrap();
    fs::rename(&newer, &program).unwrap();
    rustix::process::kill_process(first, rustix::process::Signal::KILL).unwrap();
    let told = heron.call("next_work", json!({}));
    let second = pid().unwrap();
    rustix::process::kill_process(second, rustix::process::Signal::TERM).unwrap();
    assert!(!told.error && second != first, "{told:?}");
}
