//! Completes pages of lists.
//!
//! A space scans a limited number of rows per answer, because other requests are waiting.
//! If a filter matches only a few rows, the page ends early.
//! This module then requests the rest from the cursor, so that the caller gets a full page.

use crate::common::fault::AskError;
use crate::common::request::{Answer, encode_query, query_fields};
use crate::handle::Handle;
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use synod_core::catalogue::Spec;
use synod_core::record::Kind;

/// The fields for the cursor of a list.
const CURSORS: [&str; 3] = ["from", "after", "before"];
/// The fields for the maximum number of rows, and the default.
const LIMITS: ([&str; 2], u64) = (["limit", "max"], 100);
/// The default maximum size of a page in bytes.
const BYTES: u64 = 1 << 20;

/// The cursor field of a query.
pub fn cursor_of(spec: &Spec) -> Option<&'static str> {
    field_of(spec, &CURSORS)
}

/// The field for the maximum number of rows of a query.
pub fn limit_of(spec: &Spec) -> Option<&'static str> {
    field_of(spec, &LIMITS.0)
}

/// The first of these fields that a query has.
fn field_of(spec: &Spec, names: &[&'static str]) -> Option<&'static str> {
    names.iter().copied().find(|name| spec.fields.iter().any(|field| field.name == *name))
}

/// Runs a query once and returns the answer unchanged.
pub async fn asked(
    handle: &Handle,
    principal: &str,
    spec: &'static Spec,
    fields: &str,
    min_index: Option<u64>,
) -> Result<Answer, AskError> {
    let query = encode_query(spec, fields).map_err(AskError::Refused)?;
    let answer = handle.ask(principal, query, spec, min_index).await;
    handle.valid_until()?;
    answer
}

/// Runs a query; a list has as many rows as requested, or all that exist.
pub(super) async fn ask(
    handle: &Handle,
    principal: &str,
    query: Vec<u8>,
    spec: &'static Spec,
    min_index: Option<u64>,
) -> Result<Answer, AskError> {
    let mut answer = handle.ask(principal, query.clone(), spec, min_index).await?;
    if !answer.cut {
        return Ok(answer);
    }
    let Some(mut page) = Page::new(spec, &query) else { return Ok(answer) };
    while answer.cut
        && let Some(rest) = page.rest(&answer)
    {
        answer = handle.ask(principal, rest, spec, min_index).await?;
    }
    Ok(page.with(answer))
}

/// The rows found so far, and the query for the rest.
struct Page {
    spec: &'static Spec,
    list: &'static str,
    fields: Map<String, Value>,
    limit: u64,
    bytes: u64,
    rows: String,
}

impl Page {
    fn new(spec: &'static Spec, query: &[u8]) -> Option<Page> {
        let list = spec.reply.first().filter(|field| matches!(field.kind, Kind::List(_)))?.name;
        let Value::Object(fields) = query_fields(spec, query) else { return None };
        let said = |names: &[&str]| names.iter().find_map(|name| fields.get(*name)?.as_u64());
        let (limit, bytes) = (said(&LIMITS.0).unwrap_or(LIMITS.1), said(&["max_bytes"]).unwrap_or(BYTES));
        Some(Page { spec, list, fields, limit, bytes, rows: String::new() })
    }

    /// Stores the rows of an answer and returns the query for the following ones; `None` if the page is full.
    fn rest(&mut self, answer: &Answer) -> Option<Vec<u8>> {
        let members: BTreeMap<String, &RawValue> = serde_json::from_str(&answer.json).ok()?;
        let list = members.get(self.list)?.get();
        let next: Value = serde_json::from_str(members.get("next")?.get()).ok()?;
        let found: Vec<&RawValue> = serde_json::from_str(list).ok()?;
        let rows = list.strip_prefix('[')?.strip_suffix(']')?;
        let limit = self.limit.checked_sub(found.len() as u64).filter(|left| *left > 0)?;
        let bytes = self.bytes.checked_sub(rows.len() as u64).filter(|left| *left > 0)?;
        let mut fields = self.fields.clone();
        // The cursor replaces a start time.
        fields.remove("since");
        fields.insert(cursor_of(self.spec)?.to_owned(), next);
        fields.insert(limit_of(self.spec)?.to_owned(), limit.into());
        if field_of(self.spec, &["max_bytes"]).is_some() {
            fields.insert("max_bytes".to_owned(), bytes.into());
        }
        let query = encode_query(self.spec, &Value::Object(fields).to_string()).ok()?;
        (self.limit, self.bytes) = (limit, bytes);
        if !rows.is_empty() {
            self.rows.push_str(rows);
            self.rows.push(',');
        }
        Some(query)
    }

    /// Inserts the earlier rows into the last answer.
    fn with(&self, mut answer: Answer) -> Answer {
        let begin = format!("{{\"{}\":[", self.list);
        let Some(last) = answer.json.strip_prefix(&begin).filter(|_| !self.rows.is_empty()) else {
            return answer;
        };
        answer.json = match last.strip_prefix(']') {
            // An answer without rows may be marked as waiting.
            Some(tail) => {
                let rows = self.rows.trim_end_matches(',');
                format!("{begin}{rows}]{}", tail.replace("\"waiting\":true", "\"waiting\":false"))
            }
            None => format!("{begin}{}{last}", self.rows),
        };
        answer.waiting = false;
        answer
    }
}
