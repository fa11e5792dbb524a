//! `synod demo fleet` with few tasks. Each run is checked by the demo's own oracle, and again here.

use std::fs;
use std::path::PathBuf;
use std::process::{Command, Output, Stdio};

use serde_json::{Value, json};

use crate::common::child::{SYNOD, git};
use crate::fixture::{Fixture, printed};

fn fleet(fixture: &Fixture, words: &[&str]) -> Output {
    let mut command = Command::new(SYNOD);
    command.args(["demo", "fleet", "--pace-ms", "120", "--out"]).arg(fixture.out()).args(words);
    command.current_dir(fixture.dir()).stdin(Stdio::null()).output().unwrap()
}

fn repository(fixture: &Fixture) -> PathBuf {
    fixture.out().join("repository")
}

/// Checks the result of a run with a node, for any kills.
fn check(fixture: &Fixture, output: &Output, tasks: usize) -> Value {
    assert!(output.status.success(), "{}", printed(output));
    let summary = fixture.summary();
    assert_eq!(summary["right"], json!(true), "{}", printed(output));
    assert_eq!((&summary["findings"], &summary["breaches"]), (&json!([]), &json!([])));
    assert_eq!((&summary["merges"], &summary["doubles"]), (&json!(tasks), &json!(0)));
    let repository = repository(fixture);
    let subjects = git(&repository, &["log", "--first-parent", "--format=%s", "main"]);
    assert_eq!(subjects.lines().filter(|line| line.starts_with("merge task ")).count(), tasks, "{subjects}");
    assert_eq!(subjects.lines().count(), tasks + 1);
    assert_eq!(git(&repository, &["status", "--porcelain"]), "");
    git(&repository, &["fsck", "--no-dangling"]);
    let tests = Command::new("sh").arg("abacus").arg("--check").current_dir(&repository).output().unwrap();
    assert!(tests.status.success(), "{}", printed(&tests));
    let timeline = fs::read_to_string(fixture.out().join("timeline.svg")).unwrap();
    assert!(timeline.trim_end().ends_with("</svg>"));
    assert_eq!(fixture.processes(), Vec::<String>::new(), "processes are left");
    summary
}

/// Checks that other agents got the task and locks of each killed agent soon after its session ended.
fn check_takeover(summary: &Value) {
    let killed = summary["killed"].as_array().unwrap();
    assert_eq!(killed.len(), 2, "{summary}");
    for death in killed {
        assert!(death["session_ended_ms"].as_u64() < Some(5_000), "{death}");
        assert!(death["locks"].as_u64() >= Some(1), "{death}");
        assert!(death["lock_to"]["agent"].is_string(), "{death}");
        let recorded = death["phase"] == "record";
        assert_eq!(
            death["task_to"].is_null(),
            recorded,
            "another agent gets the task unless its merge is recorded: {death}"
        );
        assert!(death["all_ms"].as_u64().is_some(), "{death}");
    }
}

#[test]
fn two_agents_are_killed_and_no_edit_is_lost() {
    // With these seeds the second agent is killed before and after its merge is recorded.
    let mut phases = Vec::new();
    for seed in ["3", "7"] {
        let fixture = Fixture::new(&format!("fleet-{seed}"));
        let summary =
            check(&fixture, &fleet(&fixture, &["--tasks", "16", "--agents", "5", "--seed", seed]), 16);
        check_takeover(&summary);
        phases.push(
            summary["killed"]
                .as_array()
                .unwrap()
                .iter()
                .map(|one| one["phase"].clone())
                .max_by_key(Value::to_string),
        );
    }
    phases.dedup();
    assert_eq!(phases.len(), 2, "{phases:?}");
}

#[test]
fn no_edit_is_lost_when_the_node_is_killed_too() {
    let fixture = Fixture::new("fleet-node");
    let output = fleet(&fixture, &["--tasks", "16", "--agents", "4", "--seed", "5", "--kill-node"]);
    let summary = check(&fixture, &output, 16);
    assert!(summary["restart_ms"].as_u64().is_some(), "{summary}");
    fixture.verify_log();
}

#[test]
fn without_a_node_the_same_agents_lose_edits() {
    let fixture = Fixture::new("fleet-naive");
    let output = fleet(&fixture, &["--tasks", "24", "--agents", "8", "--seed", "7", "--naive"]);
    let summary = check(&fixture, &output, 24);
    let naive = &summary["naive"];
    assert!(naive["counts"]["lost"].as_u64() > Some(0), "{naive}");
    assert!(naive["doubles"].as_u64() > Some(0), "{naive}");
    assert!(printed(&output).contains("lost edits: overwritten lines and files"), "{}", printed(&output));
}

#[test]
fn a_seed_always_gives_the_same_first_commit() {
    let first = |name: &str, seed: &str| {
        let fixture = Fixture::new(name);
        assert!(fleet(&fixture, &["--tasks", "8", "--agents", "3", "--seed", seed]).status.success());
        git(&repository(&fixture), &["rev-list", "--max-parents=0", "main"])
    };
    assert_eq!(first("fleet-one", "11"), first("fleet-other", "11"));
}
