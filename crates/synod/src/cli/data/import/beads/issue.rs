//! Parses one line of an export.
//!
//! The statuses of beads are matched in any letter case.
//! Custom statuses of a project count as closed if they mean that the work is done, otherwise as open; both are reported.

use crate::cli::common::json::items;
use serde_json::Map;
use serde_json::Value;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use synod_node::stamp;

/// Queue priorities of P0 to P4; the default is P2.
const PRIORITIES: [u8; 5] = [220, 160, 100, 60, 20];
/// The first fields of a task's body, so that a truncated body still shows what the task is about.
const FIRST: [&str; 14] = [
    "id",
    "title",
    "issue_type",
    "labels",
    "assignee",
    "due_at",
    "external_ref",
    "spec_id",
    "estimated_minutes",
    "description",
    "acceptance_criteria",
    "design",
    "notes",
    "comments",
];
/// Fields that are left out: the task has its own, or they describe the source. Times and counts are left out too.
const OURS: [&str; 17] = [
    "_type",
    "status",
    "priority",
    "dependencies",
    "dependents",
    "parent",
    "defer_until",
    "close_reason",
    "closed_by_session",
    "content_hash",
    "compaction_level",
    "compacted_at_commit",
    "original_size",
    "source_repo",
    "is_blocked",
    "lease_granted_node",
    "comments_omitted",
];
/// Custom statuses that mean that the work is done.
const DONE: [&str; 16] = [
    "done",
    "complete",
    "completed",
    "resolved",
    "fixed",
    "merged",
    "shipped",
    "released",
    "verified",
    "cancelled",
    "canceled",
    "wontfix",
    "wont_fix",
    "duplicate",
    "rejected",
    "archived",
];

/// How an issue is imported.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Fate {
    Open,
    Closed,
    /// Skipped; nothing waits for it.
    Out(&'static str),
    /// Skipped, with everything that waits for it.
    Away(&'static str),
    /// Invalid, with everything that waits for it.
    Bad,
}

/// One issue.
#[derive(Debug)]
pub struct Issue {
    pub line: usize,
    pub fate: Fate,
    /// A custom status.
    pub own: Option<String>,
    pub priority: u8,
    pub defer: Option<u64>,
    pub updated: Option<u64>,
    /// (kind, what it depends on)
    pub edges: Vec<(String, String)>,
    /// Whether the issue has dependencies that are missing in the file.
    pub cut: bool,
    /// Whether someone works on the issue in beads.
    pub going: bool,
    /// JSON text of the task's body.
    pub body: String,
    pub raw: Value,
}

/// The content of a line.
pub enum Line {
    Issue(String, Box<Issue>),
    /// Something else that an export holds, such as a memory.
    Other(String),
}

/// Parses a line.
pub fn read(json: &str, line: usize) -> Result<Line, String> {
    let raw = fields(json).ok_or("it is not a JSON object")?;
    match raw["_type"].as_str() {
        None | Some("issue") => {}
        Some(other) => return Ok(Line::Other(other.to_owned())),
    }
    let id =
        raw["id"].as_str().map(str::trim).filter(|id| !id.is_empty()).ok_or("it has no `id`")?.to_owned();
    if id.len() > 150 || id.chars().any(char::is_control) {
        return Err("its `id` is longer than 150 bytes or has control characters".into());
    }
    let status = word(raw["status"].as_str().unwrap_or("open"));
    let gone = matches!(&*status, "tombstone" | "deleted") || raw["deleted_at"].is_string();
    if !gone && raw["title"].as_str().is_none_or(|title| title.trim().is_empty()) {
        return Err(format!("{id} has no `title`"));
    }
    let priority = priority(&raw["priority"])
        .ok_or_else(|| format!("{id} has the priority {}; it is 0 to 4", raw["priority"]))?;
    let time = |field: &str| match raw[field].as_str().and_then(stamp::read_any) {
        None if is_set(&raw[field]) => Err(format!(
            "{id} has `{field}` {}, which is not a time such as 2026-01-31T10:52:00Z",
            raw[field]
        )),
        time => Ok(time),
    };
    let (defer, updated) = (time("defer_until")?, time("updated_at")?);
    let edges = edges(&raw).ok_or_else(|| format!("a dependency of {id} has no `depends_on_id`"))?;
    let (fate, own) =
        if gone { (Fate::Out("tombstones left out"), None) } else { fate(&raw, &status, defer) };
    let issue = Issue {
        line,
        fate,
        priority,
        defer,
        updated,
        cut: edges.is_empty() && raw["dependency_count"].as_u64().is_some_and(|count| count > 0),
        edges,
        going: matches!(&*status, "in_progress" | "hooked"),
        body: body(json, own.as_deref()),
        own,
        raw,
    };
    Ok(Line::Issue(id, Box::new(issue)))
}

/// The issue on an invalid line, because others may depend on it.
pub fn bad(json: &str, line: usize) -> Option<(String, Issue)> {
    let raw = fields(json)?;
    let id = raw["id"].as_str()?.trim().to_owned();
    let edges = edges(&raw).unwrap_or_default();
    let (own, defer, updated, body) = (None, None, None, String::new());
    let (fate, priority, cut, going) = (Fate::Bad, 0, false, false);
    Some((id, Issue { line, fate, own, priority, defer, updated, edges, cut, going, body, raw }))
}

/// The fields of an object. Values that `Value` cannot hold, such as a number that is too large, are left out.
fn fields(json: &str) -> Option<Value> {
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(json).ok()?;
    let fields =
        fields.into_iter().filter_map(|(name, raw)| Some((name, serde_json::from_str(raw.get()).ok()?)));
    Some(Value::Object(Map::from_iter(fields)))
}

/// A word in normal form: `In Progress` is `in_progress`.
fn word(text: &str) -> String {
    text.trim().to_lowercase().replace(['-', ' '], "_").replace('\'', "")
}

fn priority(said: &Value) -> Option<u8> {
    let level = match said {
        Value::Null => Some(2),
        Value::String(text) => text.trim().trim_start_matches(['P', 'p']).parse().ok(),
        said => {
            said.as_f64().filter(|level| level.fract() == 0.0 && *level >= 0.0).map(|level| level as usize)
        }
    };
    PRIORITIES.get(level?).copied()
}

/// (kind, dependency), also as `bd show --json` writes them; `None` if one has no target.
fn edges(raw: &Value) -> Option<Vec<(String, String)>> {
    let edges = items(&raw["dependencies"]).iter().map(|edge| {
        let of =
            edge["depends_on_id"].as_str().or(edge["id"].as_str().filter(|_| edge["title"].is_string()))?;
        let kind = edge["type"].as_str().or(edge["dependency_type"].as_str()).unwrap_or("blocks");
        Some((word(kind).replace('_', "-"), of.trim().to_owned()))
    });
    let parent = raw["parent"].as_str().filter(|parent| !parent.is_empty());
    let parent = parent.map(|parent| Some(("parent-child".to_owned(), parent.to_owned())));
    edges.chain(parent).collect()
}

/// How the issue is imported, and its status if that is a custom one.
fn fate(raw: &Value, status: &str, defer: Option<u64>) -> (Fate, Option<String>) {
    let flag = |name: &str| raw[name] == true;
    let fate = match status {
        "closed" => Fate::Closed,
        _ if flag("is_template") => Fate::Out("templates left out"),
        _ if raw["issue_type"] == "message" => Fate::Out("messages left out"),
        _ if raw["issue_type"] == "event" => Fate::Out("events left out"),
        // A note that stays open permanently; nothing waits for it in beads either.
        "pinned" => Fate::Out("pinned and left out"),
        _ if flag("pinned") => Fate::Out("pinned and left out"),
        "deferred" if defer.is_none() => Fate::Away("deferred without a date and left out"),
        "open" | "in_progress" | "hooked" | "blocked" | "deferred" | "" => Fate::Open,
        own => {
            let done = DONE.contains(&own) || is_set(&raw["closed_at"]);
            return (if done { Fate::Closed } else { Fate::Open }, Some(own.to_owned()));
        }
    };
    (fate, None)
}

/// Whether a field has a time: it is neither absent, empty, nor the zero time of Go.
fn is_set(time: &Value) -> bool {
    !time.is_null() && time.as_str().is_none_or(|text| !text.is_empty() && !text.starts_with("0001-"))
}

/// The task's body: the fields about the work, the title before long ones.
fn body(json: &str, own: Option<&str>) -> String {
    let fields: BTreeMap<String, &RawValue> = serde_json::from_str(json).unwrap_or_default();
    let is_ours = |name: &str| {
        OURS.contains(&name) || name.ends_with("_count") || name.ends_with("_at") && name != "due_at"
    };
    let rest = fields.keys().map(String::as_str).filter(|name| !FIRST.contains(name) && !is_ours(name));
    let said = FIRST.into_iter().chain(rest).filter_map(|name| Some((name, fields.get(name)?.get())));
    let said = said.filter(|(_, value)| !matches!(*value, "null" | "\"\"" | "[]" | "{}" | "false"));
    let own = own.map(|status| Value::from(status).to_string());
    let mut members: Vec<String> =
        said.map(|(name, value)| format!("{}:{value}", Value::from(name))).collect();
    members.extend(own.map(|status| format!("\"status\":{status}")));
    format!("{{{}}}", members.join(","))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    fn issue(raw: Value) -> Issue {
        match read(&raw.to_string(), 1) {
            Ok(Line::Issue(_, issue)) => *issue,
            _ => panic!("{raw} is an issue"),
        }
    }

    #[test]
    fn a_status_is_known_in_any_spelling() {
        for (status, fate, own) in [
            ("OPEN", Fate::Open, None),
            ("In Progress", Fate::Open, None),
            ("Closed", Fate::Closed, None),
            ("Tombstone", Fate::Out("tombstones left out"), None),
            ("pinned", Fate::Out("pinned and left out"), None),
            ("deferred", Fate::Away("deferred without a date and left out"), None),
            ("needs-review", Fate::Open, Some("needs_review")),
            ("Won't Fix", Fate::Closed, Some("wont_fix")),
            ("done", Fate::Closed, Some("done")),
        ] {
            let found = issue(json!({"id": "a", "title": "t", "status": status}));
            assert_eq!((found.fate, found.own.as_deref()), (fate, own), "{status}");
        }
    }

    #[test]
    fn a_time_that_cannot_be_read_is_an_error() {
        for field in ["defer_until", "updated_at"] {
            let said = read(&format!(r#"{{"id":"a","title":"t","{field}":1769856720}}"#), 1).err();
            assert!(said.is_some_and(|it| it.contains(field) && it.contains("not a time")), "{field}");
        }
    }

    #[test]
    fn the_title_comes_before_what_is_long() {
        let text = r#"{"description":"long","id":"a","metadata":{"n":1.10},"priority":"P1","title":"t","notes":"","updated_at":"2026-01-31","status":"qa"}"#;
        let Ok(Line::Issue(_, issue)) = read(text, 1) else { panic!() };
        assert_eq!(
            issue.body,
            r#"{"id":"a","title":"t","description":"long","metadata":{"n":1.10},"status":"qa"}"#
        );
        assert_eq!(issue.priority, 160);
    }

    #[test]
    fn dependencies_are_read_as_export_and_show_write_them() {
        let found = issue(json!({"id": "a", "title": "t", "parent": "p", "dependencies": [
            {"issue_id": "a", "depends_on_id": "b", "type": "Blocks"},
            {"id": "c", "title": "t", "dependency_type": "waits_for"}, {"depends_on_id": "d"}]}));
        let edges: Vec<String> = found.edges.iter().map(|(kind, of)| format!("{kind} {of}")).collect();
        assert_eq!(edges, ["blocks b", "waits-for c", "blocks d", "parent-child p"]);
        assert!(issue(json!({"id": "a", "title": "t", "dependency_count": 2})).cut);
    }
}
