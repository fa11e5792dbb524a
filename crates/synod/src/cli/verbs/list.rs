//! Lists for people: open items come first.
//!
//! Ended items are kept for a while, so the first page of a long list in numeric order would show only finished ones.
//! Such a list is therefore queried state by state, in the order of the item's life, until the page is full.
//! Each state with further items gets a line that leads to them.
//! Programs get a single reply in numeric order.

use crate::cli::common::exit::{Exit, Failure};
use crate::cli::show;
use crate::cli::show::paint::Paint;
use serde_json::{Map, Value, json};
use std::io::Write;
use synod_client::Space;
use synod_core::catalogue::Spec;
use synod_core::json;
use synod_core::record::Kind;

/// Rows of a page unless `--limit` is given.
const ROWS: u64 = 100;

/// The states to query one by one; `None` if the list has no states, or the caller chose a state or a start.
pub fn states(spec: &Spec, fields: &Map<String, Value>) -> Option<&'static [&'static str]> {
    let has = |name: &str| spec.fields.iter().any(|field| field.name == name);
    let list = spec.is_query() && matches!(spec.reply.first()?.kind, Kind::List(_));
    let chosen = fields.contains_key("state") || fields.contains_key("after");
    let state = spec.fields.iter().find(|field| field.name == "state" && !field.required())?;
    match state.kind {
        Kind::Choice(states) if list && !chosen && has("after") && has("limit") => Some(states),
        _ => None,
    }
}

/// Queries and prints the list.
pub async fn run(
    space: &Space,
    spec: &'static Spec,
    mut fields: Map<String, Value>,
    states: &[&str],
    at: Option<&str>,
) -> Result<Exit, Failure> {
    let name = spec.reply[0].name;
    let limit = fields.get("limit").and_then(Value::as_u64).unwrap_or(ROWS);
    let (mut rows, mut more, mut is_full) = (Vec::new(), Vec::new(), false);
    for state in states {
        let left = if is_full { 0 } else { limit.saturating_sub(rows.len() as u64) };
        // One extra row shows whether there are more.
        fields.insert("limit".to_owned(), left.max(1).into());
        fields.insert("state".to_owned(), (*state).into());
        let body = Value::Object(fields.clone()).to_string();
        let text = space.request(spec.machine, spec.verb).body(body).at(at).send().await?;
        let mut page: Value = json::read(&text).unwrap_or_default();
        let Value::Array(found) = page[name].take() else { continue };
        if left == 0 && !found.is_empty() {
            more.push(format!("more: --state {state}"));
            continue;
        }
        rows.extend(found);
        if !page["next"].is_null() {
            more.push(format!("more: --state {state} --after {}", page["next"]));
            is_full = true;
        }
    }
    let (mut out, paint) = (std::io::stdout().lock(), Paint::stdout());
    write!(out, "{}", show::reply(spec.reply, &json!({ name: rows }), paint))?;
    for line in more {
        writeln!(out, "{}", paint.dim(&line))?;
    }
    Ok(Exit::Done)
}
