//! Waking idle sessions, with the commands that `setup` writes.

use super::repo::Repo;
use crate::common::child::{Running, search_path};
use crate::common::files;
use crate::house::until;
use serde_json::{Value, json};
use std::fs;
use std::io::Read;
use std::os::unix::fs::PermissionsExt;
use std::process::{Command, Stdio};

/// Sets up a client, and returns one of its files.
fn set_up(repo: &Repo, client: &str, file: &str) -> Vec<u8> {
    let setup = repo.house.command(&["setup", client, "--write"]).current_dir(&repo.side).output().unwrap();
    assert!(setup.status.success(), "{setup:?}");
    fs::read(repo.side.join(file)).unwrap()
}

/// Starts a shell command in a folder of the worktree, with an event on its standard input.
fn shell(repo: &Repo, line: &str, folder: &str, event: &Value, env: &[(&str, &str)]) -> Running {
    let mut shell = Command::new("/bin/sh");
    shell.args(["-c", line]).current_dir(repo.side.join(folder)).env_clear();
    shell.env("PATH", format!("{}:{}", repo.house.path().display(), search_path()));
    shell
        .env("SYNOD_DATA", repo.house.path())
        .env("CLAUDE_CODE_SESSION_ID", "chat")
        .envs(env.iter().copied());
    let mut child = shell.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
    serde_json::to_writer(child.stdin.take().unwrap(), event).unwrap();
    Running(child)
}

/// Starts the second `Stop` hook of a client as that client does.
fn stop(repo: &Repo, client: &str, mut event: Value, env: &[(&str, &str)]) -> Running {
    let file = if client == "codex" { ".codex/hooks.json" } else { ".claude/settings.json" };
    let hooks: Value = serde_json::from_slice(&set_up(repo, client, file)).unwrap();
    let hook = &hooks["hooks"]["Stop"][1]["hooks"][0];
    assert_eq!(hook["asyncRewake"] == true, client != "codex");
    (event["hook_event_name"], event["session_id"]) = ("Stop".into(), "chat".into());
    shell(repo, hook["command"].as_str().unwrap(), "", &event, env)
}

/// The hook of an idle Claude Code, once it waits.
fn idle(repo: &Repo) -> Running {
    let waiter = || {
        let mut all = files(&repo.house.path().join("hooks")).into_iter();
        all.find(|file| file.extension() == Some("waiter".as_ref())).map(|file| fs::read(file).unwrap())
    };
    let (before, hook) = (waiter(), stop(repo, "claude-code", json!({}), &[]));
    until("the hook waits", || waiter() != before);
    hook
}

fn end(mut hook: Running) -> (i32, String) {
    until("the hook ends", || hook.0.try_wait().unwrap().is_some());
    let mut text = String::new();
    hook.0.stdout.take().unwrap().read_to_string(&mut text).unwrap();
    (hook.0.wait().unwrap().code().unwrap(), text)
}

fn run(repo: &Repo, line: &str) -> Value {
    repo.house.ask(&format!("{line} --space project"))
}

#[test]
fn claude_code_is_woken_once_for_each_thing() {
    let repo = Repo::new();
    let hook = idle(&repo);
    let sent = run(&repo, "mail send wren secret");
    let (exit, text) = end(hook);
    assert!(exit == 2 && text.contains("1 message") && !text.contains("secret"), "{exit}: {text}");
    assert_eq!(run(&repo, &format!("mail show {}", sent["message"]))["stage"], "stored");

    let lock = repo.lock("heron", &["a.rs"], &[]);
    let _waits = repo.house.spawn(&[
        "lock",
        "acquire",
        "a.rs",
        "--wait-ms",
        "1m",
        "--as",
        "wren",
        "--space",
        "project",
    ]);
    until("wren waits", || run(&repo, "lock waits")["waits"][0].is_object());
    let hook = idle(&repo);
    repo.release("heron", &lock);
    let (exit, text) = end(hook);
    assert!(exit == 2 && text.contains("the lock on a.rs") && !text.contains("message"), "{exit}: {text}");
}

#[test]
fn a_waiting_hook_ends_with_the_next_one_a_new_turn_or_its_client() {
    let mut repo = Repo::new();
    let (first, second) = (idle(&repo), idle(&repo));
    assert_eq!(end(first), (0, String::new()));
    repo.hook(&repo.side, &["turn"], &json!({"hook_event_name": "UserPromptSubmit"}));
    assert_eq!(end(second), (0, String::new()));
    let last = idle(&repo);
    repo.close("wren");
    assert_eq!(end(last), (0, String::new()));
}

#[test]
fn clients_that_would_wait_for_the_hook_are_not_held_up() {
    let repo = Repo::new();
    for env in
        [("CLAUDE_CODE_ENTRYPOINT", "sdk-cli"), ("CLAUDE_CODE_SESSION_ID", ""), ("SYNOD_PENDING", "[]")]
    {
        assert_eq!(end(stop(&repo, "claude-code", json!({}), &[env])), (0, String::new()), "{env:?}");
    }
    assert_eq!(end(stop(&repo, "claude-code", json!({"conversation_id": "c"}), &[])), (0, String::new()));
}

#[test]
fn codex_is_woken_through_its_queue() {
    let repo = Repo::new();
    let codex = repo.house.path().join("codex");
    fs::write(&codex, "#!/bin/sh\necho \"$*\" > \"$0.called\"\n").unwrap();
    fs::set_permissions(&codex, fs::Permissions::from_mode(0o755)).unwrap();
    assert_eq!(end(stop(&repo, "codex", json!({"turn_id": "t"}), &[])), (0, String::new()));
    run(&repo, "queue push for/wren 1");
    until("codex is called", || {
        let called = fs::read_to_string(codex.with_extension("called")).unwrap_or_default();
        called.starts_with("queue --thread chat --message synod: ") && called.contains("1 task in `for/wren`")
    });
}

#[test]
fn a_turn_begins_with_what_waits() {
    let repo = Repo::new();
    let turn = |event: &str| repo.hook(&repo.side, &["turn"], &json!({"hook_event_name": event})).out;
    assert_eq!(turn("BeforeAgent"), "");
    run(&repo, "mail send wren hello");
    for event in ["BeforeAgent", "UserPromptSubmit"] {
        let answer = serde_json::from_str::<Value>(&turn(event)).unwrap()["hookSpecificOutput"].take();
        assert_eq!(answer["hookEventName"], event);
        assert!(answer["additionalContext"].as_str().unwrap().contains("1 message"), "{answer}");
    }
    run(&repo, "pause");
    assert_eq!(turn("BeforeAgent"), "");
}

#[test]
fn copilot_is_woken_by_its_extension_unless_a_person_stopped_it() {
    let repo = Repo::new();
    let extension = ".github/extensions/synod/extension.mjs";
    set_up(&repo, "vscode", extension);
    let sdk = repo.side.join("node_modules/@github/copilot-sdk");
    fs::create_dir_all(&sdk).unwrap();
    fs::write(sdk.join("package.json"), r#"{"exports":{"./extension":"./session.mjs"}}"#).unwrap();
    fs::write(sdk.join("session.mjs"), include_str!("copilot.mjs")).unwrap();
    let session = |how: &str| end(shell(&repo, &format!("node {extension} {how}"), "", &json!({}), &[]));
    run(&repo, "mail send wren secret");
    assert_eq!(session("aborted"), (0, String::new()));
    let (exit, prompt) = session("finished");
    assert!(exit == 0 && prompt.contains("1 message") && !prompt.contains("secret"), "{exit}: {prompt}");
}

/// Runs the hook at this place of a client's file, and returns its answer; null for none.
fn answer(repo: &Repo, client: &str, folder: &str, place: &str, event: Value) -> Value {
    let hooks: Value =
        serde_json::from_slice(&set_up(repo, client, &format!("{folder}/hooks.json"))).unwrap();
    let line = hooks.pointer(place).unwrap()[0]["command"].as_str().unwrap();
    let (exit, text) = end(shell(repo, line, folder, &event, &[]));
    assert_eq!(exit, 0);
    if text.is_empty() { Value::Null } else { serde_json::from_str(&text).unwrap() }
}

#[test]
fn a_turn_of_cursor_begins_with_what_waits() {
    let repo = Repo::new();
    let event = json!({"conversation_id": "c", "hook_event_name": "beforeSubmitPrompt", "workspace_roots": [repo.side]});
    let turn = || answer(&repo, "cursor", ".cursor", "/hooks/beforeSubmitPrompt", event.clone());
    assert_eq!(turn(), Value::Null);
    run(&repo, "mail send wren hello");
    let told = turn();
    assert!(
        told["continue"] == true && told["additional_context"].to_string().contains("1 message"),
        "{told}"
    );
}

#[test]
fn antigravity_begins_and_ends_a_turn_with_what_waits() {
    let repo = Repo::new();
    let hook = |event: &str, field: &str, value: Value| {
        let fields = json!({"conversationId": "c", "workspacePaths": [repo.side], field: value});
        answer(&repo, "antigravity", ".agents", &format!("/synod/{event}"), fields)
    };
    assert_eq!(hook("PreInvocation", "invocationNum", 0.into()), Value::Null);
    run(&repo, "mail send wren hello");
    let told = hook("PreInvocation", "invocationNum", 0.into());
    assert!(told["injectSteps"][0]["ephemeralMessage"].to_string().contains("1 message"), "{told}");
    assert_eq!(hook("PreInvocation", "invocationNum", 1.into()), Value::Null, "once in a turn");
    assert_eq!(hook("Stop", "terminationReason", "ERROR".into()), Value::Null);
    assert_eq!(hook("Stop", "terminationReason", "NO_TOOL_CALL".into())["decision"], "continue");
    assert_eq!(hook("Stop", "terminationReason", "NO_TOOL_CALL".into()), Value::Null, "once for a message");
}
