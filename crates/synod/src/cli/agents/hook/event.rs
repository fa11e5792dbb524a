//! Parses the event that a client sends to its hook: one JSON object, in eight formats.
//!
//! | client | event | tool | directory |
//! |---|---|---|---|
//! | Claude Code | `hook_event_name` `PreToolUse` | `tool_name`, `tool_input.file_path` | `cwd` |
//! | Codex | the same, with `turn_id` | `apply_patch`, `tool_input.command` is a patch | `cwd` |
//! | Gemini CLI | `BeforeTool` | `write_file`, `replace`, `tool_input.file_path` | `cwd` |
//! | Cursor | `preToolUse`, with `conversation_id` | `Write`, `tool_input.file_path` or `path` | `workspace_roots` |
//! | VS Code | `hookEventName` `PreToolUse` | `editFiles`, `tool_input.files`, `filePath` | `cwd` |
//! | Copilot CLI | `hook_event_name` `PreToolUse`, with `timestamp` | `Edit`, `tool_input.path` | `cwd` |
//! | Antigravity | `conversationId` | | `workspacePaths` |
//! | OpenCode | sent by our plugin | `edit`, `tool_input.filePath` | `cwd` |
//!
//! The event's fields identify the sender. `--client` only tells whose file contains the hook, and Cursor, VS Code and Copilot also run the hooks of Claude Code.
//! Only a tool in [`EDITORS`] is checked before it runs, because a tool that only reads has a path too. After every tool, git tells what has changed.

use super::patch;
use crate::cli::agents::clients::Client;
use serde_json::{Map, Value};
use std::path::{Path, PathBuf};
use synod_core::json::paired;

/// The tools with which the clients change files; case does not count.
const EDITORS: &[&str] = &[
    // Claude Code, Codex, OpenCode and the Copilot CLI
    "Edit",
    "MultiEdit",
    "Write",
    "NotebookEdit",
    "apply_patch",
    "patch",
    "create",
    "str_replace",
    "str_replace_editor",
    // The Gemini CLI
    "write_file",
    "replace",
    // Cursor
    "StrReplace",
    "ApplyPatch",
    "Delete",
    "EditNotebook",
    // VS Code
    "editFiles",
    "edit_files",
    "createFile",
    "create_file",
    "create_directory",
    "insert_edit_into_file",
    "replace_string_in_file",
    "multi_replace_string_in_file",
    "edit_notebook_file",
];
/// Fields with one path.
const ONE: &[&str] = &[
    "file_path",
    "filePath",
    "relative_path",
    "relativePath",
    "path",
    "notebook_path",
    "notebookPath",
    "target_file",
    "targetFile",
    "file",
    "filename",
    "old_path",
    "oldPath",
    "new_path",
    "newPath",
    "source",
    "destination",
    "dirPath",
    "uri",
];
/// Fields with several paths: strings, or objects with a path.
const MANY: &[&str] = &["files", "paths", "filePaths", "file_paths", "edits", "replacements", "changes"];
/// Fields that may hold a patch.
const PATCH: &[&str] = &["command", "patch", "input", "patchText", "patch_text", "diff"];

/// The event of a client.
#[derive(Clone, Debug, Default)]
pub struct Event {
    /// The client, if it can be recognised.
    pub client: Option<Client>,
    /// The name of the tool.
    pub tool: Option<String>,
    /// The working directory.
    pub cwd: Option<PathBuf>,
    /// Whether the client is running only because a hook asked it to continue.
    pub again: bool,
    /// Whether a person or an error stopped the client.
    pub broken_off: bool,
    /// Whether the event is about a later call of the model within a turn.
    pub mid_turn: bool,
    /// The client's name for this event.
    pub name: Option<String>,
    /// The client's id of the chat.
    pub session: Option<String>,
    input: Value,
}

impl Event {
    /// Parses standard input; `None` if it is not a JSON object.
    pub fn read(text: &str, client: Option<Client>) -> Option<Event> {
        let Value::Object(fields) = parsed(text)? else { return None };
        let word = |names: &[&str]| {
            names.iter().find_map(|name| fields.get(*name)?.as_str()).filter(|word| !word.is_empty())
        };
        let root =
            ["workspace_roots", "workspacePaths"].iter().find_map(|name| fields.get(*name)?.get(0)?.as_str());
        let own = fields.get("cwd").and_then(Value::as_str).filter(|cwd| !cwd.is_empty());
        let loops = fields.get("loop_count").and_then(Value::as_u64).unwrap_or(0);
        let name = word(&["hook_event_name", "hookEventName"]);
        Some(Event {
            client: dialect(&fields).or(client).or_else(|| name.map(|_| Client::ClaudeCode)),
            tool: word(&["tool_name", "toolName", "tool"]).map(str::to_owned),
            cwd: own.or(root).map(PathBuf::from),
            again: fields.get("stop_hook_active").and_then(Value::as_bool).unwrap_or(false) || loops > 0,
            broken_off: matches!(word(&["status"]), Some("aborted" | "error"))
                || word(&["terminationReason"])
                    .is_some_and(|why| !matches!(why, "NO_TOOL_CALL" | "model_stop")),
            mid_turn: fields.get("invocationNum").and_then(Value::as_u64).is_some_and(|nth| nth > 0),
            name: name.map(str::to_owned),
            session: word(&["session_id"]).map(str::to_owned),
            input: input(&fields),
        })
    }

    /// The paths that the tool is about to change, as the client wrote them; empty for other tools.
    pub fn edits(&self) -> Vec<PathBuf> {
        let changes =
            self.tool.as_deref().is_none_or(|tool| EDITORS.iter().any(|it| it.eq_ignore_ascii_case(tool)));
        let mut paths = Vec::new();
        if changes {
            gather(&self.input, &mut paths, 0);
        }
        let mut paths: Vec<PathBuf> = paths.iter().map(|path| plain(path)).collect();
        paths.sort();
        paths.dedup();
        paths
    }

    /// Whether the client may ignore the answer to this event. Some versions of Cursor pass it on after a failure, although this is not documented.
    pub fn may_be_deaf(&self) -> bool {
        self.client == Some(Client::Cursor) && self.name.as_deref() == Some("postToolUseFailure")
    }
}

/// Parses JSON. Some clients cut a text within a character, which leaves an unpaired surrogate; it is replaced.
fn parsed(text: &str) -> Option<Value> {
    serde_json::from_str(text).ok().or_else(|| serde_json::from_str(&paired(text)).ok())
}

/// The client that sends such fields; `None` if several do.
fn dialect(fields: &Map<String, Value>) -> Option<Client> {
    let has = |name: &str| fields.contains_key(name);
    let event = fields.get("hook_event_name").and_then(Value::as_str).unwrap_or("");
    Some(match event {
        "BeforeTool" | "AfterTool" | "BeforeAgent" | "AfterAgent" => Client::Gemini,
        _ if has("workspacePaths") => Client::Antigravity,
        _ if has("conversation_id") || has("cursor_version") => Client::Cursor,
        _ if has("hookEventName") || has("sessionId") => Client::VsCode,
        _ if has("turn_id") => Client::Codex,
        _ if has("permission_mode") => Client::ClaudeCode,
        _ if has("timestamp") => Client::VsCode,
        _ => return None,
    })
}

/// The tool's arguments; some clients send them as a string.
fn input(fields: &Map<String, Value>) -> Value {
    let given = ["tool_input", "toolInput", "toolArgs", "args"].iter().find_map(|name| fields.get(*name));
    match given {
        Some(Value::String(text)) => parsed(text).unwrap_or_else(|| Value::String(text.clone())),
        Some(value) => value.clone(),
        // Older events of Cursor have no tool; their fields are at the top level.
        None => Value::Object(fields.clone()),
    }
}

fn gather(value: &Value, paths: &mut Vec<String>, deep: usize) {
    let Value::Object(fields) = value else {
        return patch::paths(value.as_str().unwrap_or(""), paths);
    };
    let text = |name: &&str| fields.get(*name).and_then(Value::as_str);
    paths.extend(ONE.iter().filter_map(text).filter(|path| !path.is_empty()).map(str::to_owned));
    PATCH.iter().filter_map(text).for_each(|text| patch::paths(text, paths));
    for item in MANY.iter().filter_map(|name| fields.get(*name)?.as_array()).flatten() {
        match item {
            Value::String(path) => paths.push(path.clone()),
            item if deep < 2 => gather(item, paths, deep + 1),
            _ => {}
        }
    }
}

/// A path without `file://` and percent-encoding.
fn plain(path: &str) -> PathBuf {
    match path.strip_prefix("file://") {
        Some(rest) => {
            let bytes: Vec<u8> = percent_encoding::percent_decode_str(rest).collect();
            PathBuf::from(String::from_utf8_lossy(&bytes).into_owned())
        }
        None => Path::new(path).to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn edits(text: &str) -> (Option<Client>, Vec<String>) {
        let event = Event::read(text, None).unwrap();
        let paths = event.edits().iter().map(|path| path.display().to_string()).collect();
        (event.client, paths)
    }

    #[test]
    fn every_format_is_parsed() {
        for (text, client, paths) in [
            (
                r#"{"session_id":"s","transcript_path":"/t","cwd":"/r","permission_mode":"default","hook_event_name":"PreToolUse","tool_name":"Edit","tool_input":{"file_path":"/r/a.rs","old_string":"a","new_string":"b"},"tool_use_id":"t"}"#,
                Client::ClaudeCode,
                &["/r/a.rs"][..],
            ),
            (
                r#"{"cwd":"/r","hook_event_name":"PreToolUse","tool_name":"NotebookEdit","tool_input":{"notebook_path":"/r/a.ipynb"}}"#,
                Client::ClaudeCode,
                &["/r/a.ipynb"],
            ),
            (
                r#"{"session_id":"s","turn_id":"7","cwd":"/r","hook_event_name":"PreToolUse","model":"m","tool_name":"apply_patch","tool_input":{"command":"*** Begin Patch\n*** Update File: a.rs\n*** Move to: b.rs\n@@\n-x\n+y\n*** Add File: c.rs\n+z\n*** Delete File: d.rs\n*** End Patch"},"tool_use_id":"t"}"#,
                Client::Codex,
                &["a.rs", "b.rs", "c.rs", "d.rs"],
            ),
            (
                r#"{"session_id":"s","cwd":"/r","hook_event_name":"BeforeTool","timestamp":"2026-01-31T10:52:00Z","tool_name":"replace","tool_input":{"file_path":"a.rs"}}"#,
                Client::Gemini,
                &["a.rs"],
            ),
            (
                r#"{"conversation_id":"c","hook_event_name":"preToolUse","cursor_version":"2.4","workspace_roots":["/r"],"tool_name":"Write","tool_input":{"path":"/r/a.rs"}}"#,
                Client::Cursor,
                &["/r/a.rs"],
            ),
            (
                r#"{"timestamp":"2026-01-31T10:52:00Z","cwd":"/r","sessionId":"s","hookEventName":"PreToolUse","tool_name":"editFiles","tool_input":{"files":["src/a.rs","src/b.rs"]}}"#,
                Client::VsCode,
                &["src/a.rs", "src/b.rs"],
            ),
            (
                r#"{"cwd":"/r","sessionId":"s","hookEventName":"PreToolUse","tool_name":"multi_replace_string_in_file","tool_input":{"replacements":[{"filePath":"file:///r/a%20b.rs"},{"filePath":"/r/c.rs"}]}}"#,
                Client::VsCode,
                &["/r/a b.rs", "/r/c.rs"],
            ),
        ] {
            let paths: Vec<String> = paths.iter().map(ToString::to_string).collect();
            assert_eq!(edits(text), (Some(client), paths), "{text}");
        }
        let copilot = r#"{"hook_event_name":"PreToolUse","session_id":"s","timestamp":"2026-01-31T10:52:00Z","cwd":"/r","tool_name":"Edit","tool_input":{"path":"/r/a.rs"}}"#;
        assert_eq!(edits(copilot), (Some(Client::VsCode), vec!["/r/a.rs".into()]));
        let borrowed = Event::read(copilot, Some(Client::ClaudeCode)).unwrap();
        assert_eq!(borrowed.client, Some(Client::VsCode), "the sender, not the owner of the file");
        let named = Event::read(r#"{"tool":"edit","args":{"filePath":"/r/a.rs"}}"#, Some(Client::OpenCode));
        assert_eq!(named.unwrap().edits(), [PathBuf::from("/r/a.rs")]);
    }

    #[test]
    fn tools_that_only_read_have_no_edits() {
        for tool in [
            "Read",
            "read_file",
            "Grep",
            "NotebookRead",
            "list_dir",
            "Bash",
            "mcp__synod__lock",
            "git_diff",
            "create_issue",
        ] {
            let text = format!(
                r#"{{"hook_event_name":"PreToolUse","tool_name":"{tool}","tool_input":{{"path":"/r/a.rs"}}}}"#
            );
            assert_eq!(edits(&text).1, Vec::<String>::new(), "{tool}");
        }
        for tool in ["Write", "MultiEdit", "multiedit", "create_file", "Delete"] {
            let text = format!(
                r#"{{"hook_event_name":"PreToolUse","tool_name":"{tool}","tool_input":{{"relative_path":"/r/a.rs"}}}}"#
            );
            assert_eq!(edits(&text).1, ["/r/a.rs"], "{tool}");
        }
    }

    #[test]
    fn unpaired_surrogates_are_accepted() {
        for half in [r"\ud83d", r"\ude00", r"\ud83d\ud83d\ude00", r"\\\ud83dx", r"\ud83d\n"] {
            let text = format!(
                "{{\"tool_name\":\"Write\",\"tool_input\":{{\"path\":\"/r/é\",\"content\":\"{half}\"}}}}"
            );
            assert_eq!(edits(&text).1, ["/r/é"], "{half}");
        }
    }

    #[test]
    fn repeated_stops_are_recognised() {
        let event = |text: &str| Event::read(text, None).unwrap();
        assert!(event(r#"{"hook_event_name":"Stop","stop_hook_active":true}"#).again);
        assert!(!event(r#"{"hook_event_name":"Stop","stop_hook_active":false}"#).again);
        assert!(event(r#"{"conversation_id":"c","hook_event_name":"stop","loop_count":1}"#).again);
        for (status, broken_off) in [("completed", false), ("aborted", true), ("error", true)] {
            let text = format!(r#"{{"conversation_id":"c","hook_event_name":"stop","status":"{status}"}}"#);
            assert_eq!(event(&text).broken_off, broken_off, "{status}");
        }
        assert!(Event::read("[]", None).is_none() && Event::read("", None).is_none());
    }
}
