//! Complete runs of `synod demo`: without kills, with kills, with `--naive`, and interrupted.

use std::fs;
use std::io::{BufRead, BufReader};
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use crate::common::child::SYNOD;
use crate::fixture::{Fixture, printed};

/// Checks the result of a run, for any kills.
fn check(fixture: &Fixture, summary: &Value) {
    let commits: u64 = fixture.git(&["rev-list", "--count", "HEAD"]).trim().parse().unwrap();
    assert_eq!(summary["commits"], json!(commits));
    assert_eq!(summary["identical"], json!(true));
    assert_eq!(summary["handed_over_once"], json!(true));
    assert_eq!(summary["jobs"]["dead"], json!(0));
    assert!(summary["entries"].as_u64() > Some(0), "{summary}");
    let changes = fixture.git(&["log", "--numstat", "--no-renames", "--format="]);
    assert_eq!(summary["changes"], json!(changes.lines().filter(|line| !line.is_empty()).count()));
    for name in ["graph.graphml", "graph.svg", "timeline.svg"] {
        let text = fs::read_to_string(fixture.out().join(name)).unwrap();
        assert!(
            text.trim_end().ends_with(if name.ends_with("svg") { "</svg>" } else { "</graphml>" }),
            "{name}"
        );
    }
    assert_eq!(fixture.processes(), Vec::<String>::new(), "processes are left");
}

#[test]
fn a_run_without_kills_is_correct_and_its_folder_can_be_reused() {
    let fixture = Fixture::with_history("calm");
    for _ in 0..2 {
        let output = fixture.demo(&["--workers", "2"]);
        assert!(output.status.success(), "{}", printed(&output));
        let summary = fixture.summary();
        check(&fixture, &summary);
        assert_eq!(summary["kills"], json!({"collector": 0, "processor": 0, "writer": 0, "node": 0}));
        assert!(printed(&output).contains("/console/#/"), "{}", printed(&output));
        assert!(printed(&output).contains("the graph is correct"), "{}", printed(&output));
    }
}

#[test]
fn it_works_outside_of_a_repository_and_its_files_are_ignored_by_git() {
    let fixture = Fixture::new("anywhere");
    let here = |words: &[&str]| {
        let mut command = Command::new(SYNOD);
        command.args(words).current_dir(fixture.repository()).stdin(Stdio::null()).output().unwrap()
    };
    let output = here(&["demo"]);
    assert!(output.status.success(), "{}", printed(&output));
    assert!(printed(&output).contains("using a generated history"), "{}", printed(&output));
    let svg = fs::read_to_string(fixture.repository().join("synod-demo/graph.svg")).unwrap();
    assert!(
        svg.contains("240 commits ·") && printed(&output).contains("240 commits,"),
        "{}",
        printed(&output)
    );
    // The folder contains the token of the node.
    fixture.git(&["init", "-q"]);
    assert_eq!(fixture.git(&["status", "--porcelain", "--untracked-files=all"]), "");
}

#[test]
fn the_graph_is_correct_after_kills_of_every_role() {
    let fixture = Fixture::with_history("kills");
    let output = fixture.demo(&["--kill", "--seed", "7", "--round-ms", "9000"]);
    assert!(output.status.success(), "{}", printed(&output));
    let summary = fixture.summary();
    check(&fixture, &summary);
    for (role, min) in [("collector", 5), ("processor", 5), ("writer", 5), ("node", 2)] {
        assert!(summary["kills"][role].as_u64() >= Some(min), "{summary}");
    }
    assert_eq!(summary["restarts"], summary["kills"]["node"]);
    assert_eq!(summary["leases_lost"], summary["passed_on"], "each lost job was leased again");
    let timeline = fs::read_to_string(fixture.out().join("timeline.svg")).unwrap();
    let kills: u64 = summary["kills"].as_object().unwrap().values().filter_map(Value::as_u64).sum();
    assert_eq!(timeline.matches("killed at").count() as u64, kills);
    fixture.verify_log();
}

#[test]
fn without_synod_work_is_lost_or_repeated_under_the_same_kills() {
    let fixture = Fixture::with_history("naive");
    let output = fixture.demo(&["--naive", "--seed", "7", "--round-ms", "7000"]);
    assert!(output.status.success(), "{}", printed(&output));
    let summary = fixture.summary();
    check(&fixture, &summary);
    let found = &summary["naive"]["departures"];
    let wrong: u64 = found.as_object().unwrap().values().filter_map(Value::as_u64).sum();
    assert!(wrong > 0, "{summary}");
    assert_eq!(summary["naive"]["identical"], json!(false));
    assert!(printed(&output).contains("queue in memory"));
}

#[test]
fn an_interrupted_or_killed_demo_leaves_no_process() {
    for signal in ["-INT", "-TERM", "-KILL"] {
        let fixture = Fixture::with_history(&format!("interrupted{signal}"));
        let begun = Instant::now();
        let mut demo =
            fixture.command(&["--kill"]).stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
        let mut first = String::new();
        BufReader::new(demo.stdout.as_mut().unwrap()).read_line(&mut first).unwrap();
        assert!(first.starts_with("synod demo: "), "{first}");
        assert!(begun.elapsed() < Duration::from_secs(2), "the first line came late");
        // All processes run: a collector, three processors, a writer, a node, and the demo itself.
        wait(|| fixture.processes().len() >= 7);
        let pid = demo.id().to_string();
        assert!(Command::new("kill").args([signal, &pid]).status().unwrap().success());
        let status = demo.wait().unwrap();
        if signal != "-KILL" {
            assert_eq!(status.code(), Some(130));
        }
        wait(|| fixture.processes().is_empty());
    }
}

/// Waits until the condition holds.
fn wait(condition: impl Fn() -> bool) {
    let begun = Instant::now();
    while !condition() {
        assert!(begun.elapsed() < Duration::from_secs(20), "the condition did not hold within 20 s");
        std::thread::yield_now();
    }
}
