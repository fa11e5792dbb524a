//! Completes pages of lists.
//!
//! A space scans a limited number of rows per answer, because other requests are waiting.
//! If a filter matches only a few rows, the page ends early.
//! This module then requests the rest from the cursor, so that the caller gets a full page.

use crate::common::fault::AskError;
use crate::common::query::Query;
use crate::common::request::Answer;
use crate::handle::Handle;
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use synod_core::catalogue::Spec;
use synod_core::record::Kind;

pub use crate::common::query::{cursor_of, limit_of};

/// The default maximum size of a page, in rows and in bytes.
const ROWS: u64 = 100;
const BYTES: u64 = 1 << 20;

/// Runs a query; a list has as many rows as requested, or all that exist.
pub(super) async fn ask(
    handle: &Handle,
    principal: &str,
    query: Vec<u8>,
    spec: &'static Spec,
    min_index: Option<u64>,
) -> Result<Answer, AskError> {
    let _turn = handle.turn().await;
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
    query: Query,
    list: &'static str,
    limit: u64,
    bytes: u64,
    rows: String,
}

impl Page {
    fn new(spec: &'static Spec, query: &[u8]) -> Option<Page> {
        let list = spec.reply.first().filter(|field| matches!(field.kind, Kind::List(_)))?.name;
        let query = Query::read(spec, query).filter(|_| cursor_of(spec).is_some())?;
        let limit = query.number(limit_of(spec)?).unwrap_or(ROWS);
        let bytes = query.number("max_bytes").unwrap_or(BYTES);
        Some(Page { query, list, limit, bytes, rows: String::new() })
    }

    /// Stores the rows of an answer and returns the query for the following ones; `None` if the page is full.
    fn rest(&mut self, answer: &Answer) -> Option<Vec<u8>> {
        let members: BTreeMap<String, &RawValue> = serde_json::from_str(&answer.json).ok()?;
        let list = members.get(self.list)?.get();
        let next = serde_json::from_str(members.get("next")?.get()).ok()?;
        let found: Vec<&RawValue> = serde_json::from_str(list).ok()?;
        let rows = list.strip_prefix('[')?.strip_suffix(']')?;
        let limit = self.limit.checked_sub(found.len() as u64).filter(|left| *left > 0)?;
        let bytes = self.bytes.checked_sub(rows.len() as u64).filter(|left| *left > 0)?;
        self.query.continue_at(&next);
        self.query.set_number(limit_of(self.query.spec())?, limit);
        self.query.set_number("max_bytes", bytes);
        (self.limit, self.bytes) = (limit, bytes);
        if !rows.is_empty() {
            self.rows.push_str(rows);
            self.rows.push(',');
        }
        Some(self.query.bytes())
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
