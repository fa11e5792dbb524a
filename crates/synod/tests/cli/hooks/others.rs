//! A client with several repositories open, and one that runs the hooks of another.

use super::repo::Repo;
use crate::common::child::SYNOD;
use serde_json::{Value, json};
use std::fs;
use std::path::Path;

#[test]
fn a_second_repository_of_one_client_keeps_its_own_locks() {
    let mut repo = Repo::new();
    let other = repo.other("second");
    // The client that calls these hooks is this very process.
    repo.sit_under(std::process::id(), "owl", &repo.main.clone());
    repo.house.json(&["lock", "acquire", "a.rs", "--ttl-ms", "1h", "--space", "second", "--as", "robin"]);
    let path = other.join("a.rs");
    let path = path.to_str().unwrap();
    for (case, dir) in [("its own folder", &other), ("the first one's", &repo.main)] {
        let said = repo.edit(dir, path, &[]);
        assert!(said.exit == 2 && said.err.contains("`robin` holds `a.rs`"), "{case}: {said:?}");
    }
    let said = repo.edit(&repo.main, path, &["--space", "project", "--require-lock"]);
    assert!(said.err.contains("`robin` holds `a.rs`"), "a flag of the first is not for the second: {said:?}");
    repo.lock("owl", &["src/auth/**"], &[]);
    assert_eq!(
        repo.edit(&repo.main, "src/auth/login.rs", &[]).exit,
        0,
        "and it is still who it is in the first"
    );
    assert_eq!(repo.edit(&repo.side, "src/auth/login.rs", &[]).exit, 0, "in every worktree of it");
}

fn copilot(dir: &Path, event: &str, more: Value) -> Value {
    let mut payload = json!({
        "hook_event_name": event, "session_id": "s", "timestamp": "2026-01-31T10:52:00Z", "cwd": dir,
    });
    payload.as_object_mut().unwrap().extend(more.as_object().unwrap().clone());
    payload
}

#[test]
fn who_runs_anothers_hooks_is_answered_in_its_own_form_and_once() {
    let repo = Repo::new();
    repo.lock("heron", &["src/auth/**"], &[]);
    let edit = json!({"tool_name": "Edit", "tool_input": {"path": "src/auth/login.rs"}});
    let events = [
        (copilot(&repo.side, "PreToolUse", edit), "/permissionDecision", "deny", "vscode"),
        (
            json!({"workspace_roots": [repo.side], "conversation_id": "c", "hook_event_name": "preToolUse", "tool_name": "Write", "tool_input": {"path": "src/auth/login.rs"}}),
            "/permission",
            "deny",
            "cursor",
        ),
    ];
    for (event, at, decision, client) in &events {
        let said = repo.hook(&repo.side, &["pre-edit", "--client", "claude-code"], event);
        let answer: Value = serde_json::from_str(&said.out).unwrap_or_default();
        assert_eq!(answer.pointer(at), Some(&json!(decision)), "{client}: {said:?}");
    }
    let setup =
        repo.house.command(&["setup", "vscode", "cursor", "--write"]).current_dir(&repo.side).output();
    assert!(setup.unwrap().status.success());
    for (event, .., client) in &events {
        let ask = |file: &str| repo.hook(&repo.side, &["pre-edit", "--client", file], event).out;
        assert_eq!(ask("claude-code"), "", "{client} has its own hook here");
        assert!(ask(client).contains("deny"), "{client}");
    }
    // Otherwise the one would tell of mail, and the other of work as well.
    repo.house.json(&["queue", "push", "build", "1", "--space", "project"]);
    repo.house.json(&["mail", "send", "wren", "x", "--space", "project", "--as", &repo.handle("heron")]);
    let stop = copilot(&repo.side, "Stop", json!({"stop_hook_active": false}));
    let said =
        ["claude-code", "vscode"].map(|file| repo.hook(&repo.side, &["idle", "--client", file], &stop).out);
    assert_eq!(said[0], "");
    assert!(said[1].contains("1 message waits"), "{said:?}");
    assert_eq!(serde_json::from_str::<Value>(&said[1]).unwrap()["decision"], "block");
}

/// Both lines of OpenCode's plugin interface, spoken to by Node.js as OpenCode does; its service runs elsewhere.
#[test]
fn the_plugin_keeps_locks_in_both_lines_of_opencode() {
    let repo = Repo::new();
    repo.lock("heron", &["src/auth/**"], &[]);
    let setup =
        repo.house.command(&["setup", "opencode", "--write"]).current_dir(&repo.side).output().unwrap();
    assert!(setup.status.success(), "{setup:?}");
    let plugin = repo.house.path().join("plugin.mjs");
    fs::copy(repo.side.join(".opencode/plugins/synod.js"), &plugin).unwrap();
    let driver = repo.house.path().join("driver.mjs");
    fs::write(&driver, include_str!("opencode.mjs")).unwrap();
    let elsewhere = repo.house.path().join("home");
    fs::create_dir(&elsewhere).unwrap();
    let run = |line: &str, path: &Path| -> Value {
        let mut node = std::process::Command::new("node");
        node.args([&driver, &plugin]).arg(line).arg(&repo.side).current_dir(&elsewhere);
        node.env("SYNOD_DATA", repo.house.path()).env("PATH", path).env("SYNOD", SYNOD);
        let said = node.output().unwrap();
        serde_json::from_slice(&said.stdout).unwrap_or_else(|error| panic!("{line}: {error}: {said:?}"))
    };
    let path = std::env::var_os("PATH").unwrap();
    for line in ["server", "setup"] {
        repo.house.json(&["mail", "send", "wren", "x", "--space", "project", "--as", &repo.handle("heron")]);
        fs::write(repo.side.join("src/auth/login.rs"), line).unwrap();
        let told = run(line, Path::new(&path));
        assert!(told["edit"].as_str().unwrap().contains("`heron` holds `src/auth/**`"), "{line}: {told}");
        assert_eq!(told["free"], Value::Null, "{line}: {told}");
        let shell = told["shell"].as_str().unwrap();
        assert!(shell.starts_with("done") && shell.contains("has changed although"), "{line}: {told}");
        let prompts = told["prompts"].as_array().unwrap();
        assert_eq!(
            prompts.len(),
            1,
            "neither a stopped session nor one elsewhere starts again: {line}: {told}"
        );
        assert!(
            prompts[0].as_str().unwrap().contains("messages wait")
                || prompts[0].as_str().unwrap().contains("message waits"),
            "{line}: {told}"
        );
        let woken = run(line, Path::new(&path));
        assert!(woken["prompts"][0].as_str().unwrap().contains("This waits for you"), "{line}: {woken}");
    }
}
