//! After a tool, whatever its name is.

use super::repo::Repo;
use serde_json::{Value, json};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::Path;

fn after(repo: &Repo, dir: &Path, words: &[&str]) -> Option<String> {
    let event = json!({"cwd": dir, "hook_event_name": "PostToolUse", "tool_name": "mcp__tools__tidy", "tool_input": {}});
    let said = repo.hook(dir, &[&["post-shell"], words].concat(), &event);
    assert_eq!((said.exit, said.err.as_str()), (0, ""), "{said:?}");
    let answer: Value = serde_json::from_str(&said.out).ok()?;
    assert_eq!(answer["hookSpecificOutput"]["hookEventName"], "PostToolUse");
    answer["hookSpecificOutput"]["additionalContext"].as_str().map(str::to_owned)
}

#[test]
fn what_a_command_changed_under_anothers_lock_is_named_once() {
    let repo = Repo::new();
    repo.lock("heron", &["src/auth/**"], &[]);
    assert_eq!(after(&repo, &repo.side, &[]), None);
    fs::write(repo.side.join("src/auth/login.rs"), "mine\n").unwrap();
    fs::write(repo.side.join("src/other.rs"), "mine\n").unwrap();
    let text = after(&repo, &repo.side, &[]).unwrap();
    assert!(
        text.starts_with(
            "synod: `src/auth/login.rs` has changed although locked by another agent.\n- `heron` holds"
        ),
        "{text}"
    );
    assert!(
        text.contains("tell `heron` with the MCP tool `say`") && !text.contains("src/other.rs"),
        "{text}"
    );
    assert!(!text.contains("works in this directory too"), "{text}");
    assert_eq!(after(&repo, &repo.side, &[]), None, "said once");
    fs::write(repo.side.join("src/auth/login.rs"), "mine again\n").unwrap();
    assert!(after(&repo, &repo.side, &[]).is_some(), "and again when it changes again");
    assert_eq!(
        fs::read_to_string(repo.side.join("src/auth/login.rs")).unwrap(),
        "mine again\n",
        "nothing is undone"
    );
}

#[test]
fn no_program_that_the_repository_names_is_run() {
    let repo = Repo::new();
    let (program, ran) = (repo.house.path().join("program"), repo.house.path().join("ran"));
    fs::write(&program, format!("#!/bin/sh\ntouch '{}'\n", ran.display())).unwrap();
    fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
    let git = |words: &[&str]| assert_eq!(repo.try_git(&repo.side, words).exit, 0, "{words:?}");
    git(&["config", "core.fsmonitor", program.to_str().unwrap()]);
    repo.lock("heron", &["src/auth/**"], &[]);
    fs::write(repo.side.join("src/auth/login.rs"), "mine\n").unwrap();
    assert!(after(&repo, &repo.side, &[]).is_some(), "it sees what changed");
    assert!(!ran.exists());
    git(&["status"]);
    assert!(ran.exists(), "git on its own runs it");
}

#[test]
fn in_a_shared_directory_nobody_is_accused() {
    let mut repo = Repo::new();
    let main = repo.main.clone();
    repo.sit("owl", &main);
    repo.lock("heron", &["src/auth/**"], &[]);
    fs::write(repo.main.join("src/auth/login.rs"), "heron's\n").unwrap();
    let text = after(&repo, &repo.main, &["--as", "owl"]).unwrap();
    assert!(text.contains("`heron` works in this directory too"), "{text}");
    assert_eq!(after(&repo, &repo.main, &["--as", "heron"]), None);
}

#[test]
fn new_files_without_a_lock_are_named_where_one_is_required() {
    let repo = Repo::new();
    fs::write(repo.side.join("new.rs"), "").unwrap();
    let text = after(&repo, &repo.side, &["--require-lock"]).unwrap();
    assert!(
        text.contains("`new.rs` has changed without a lock") && text.contains(r#"{"paths":["new.rs"]"#),
        "{text}"
    );
    assert_eq!(after(&repo, &repo.side, &[]), None);
}

#[test]
fn a_command_that_failed_is_no_excuse() {
    let repo = Repo::new();
    repo.lock("heron", &["src/auth/**"], &[]);
    fs::write(repo.side.join("src/auth/login.rs"), "mine\n").unwrap();
    let failed = |event: Value| -> Value {
        let said = repo.hook(&repo.side, &["post-shell"], &event);
        serde_json::from_str(&said.out).unwrap_or_default()
    };
    // Cursor documents no answer to this event: what it may not have passed on is said again.
    let cursor = json!({"cwd": repo.side, "conversation_id": "c", "hook_event_name": "postToolUseFailure", "tool_name": "Shell"});
    for _ in 0..2 {
        let text = failed(cursor.clone())["additional_context"].to_string();
        assert!(text.contains("src/auth/login.rs"), "{text}");
    }
    let claude = json!({"cwd": repo.side, "permission_mode": "default", "hook_event_name": "PostToolUseFailure", "tool_name": "Bash", "error": "1"});
    let answer = failed(claude.clone());
    assert_eq!(answer["hookSpecificOutput"]["hookEventName"], "PostToolUseFailure");
    assert!(answer.to_string().contains("src/auth/login.rs"), "{answer}");
    assert_eq!(failed(claude), Value::Null, "said once");
}
