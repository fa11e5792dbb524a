//! Merges one page of each shard into a page of the table.
//!
//! A shard with more keys has told nothing about those after its page, so the merged page ends there at the latest.
//! Rows keep their JSON text.

use super::call::{Call, unreadable};
use super::layout::Layout;
use crate::http::shares::no_room;
use crate::http::wire::body::Body;
use crate::http::wire::problem::{No, quoted};
use crate::http::wire::{from_wire, to_wire};
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use hyper::Response;
use serde::Deserialize;
use serde_json::value::RawValue;
use serde_json::{Map, Value};
use std::collections::BTreeMap;
use synod_core::catalogue::Spec;
use synod_core::json::pretty;
use synod_node::node::encode_query;

/// The default number of rows and the size of a page, as in `kv`.
const ROWS: u64 = 100;
const PAGE_BYTES: usize = 4 << 20;
/// How many shards are read at the same time.
const PARALLEL: usize = 4;

/// Answers `list`. It fails if any shard does.
pub async fn page(
    call: &Call<'_>,
    table: &str,
    spec: &'static Spec,
    fields: &[u8],
) -> Result<Response<Body>, No> {
    let fields = from_wire::readable(fields)?;
    encode_query(spec, &fields)?;
    let layout = call.layout(table, Layout::is_whole).await?;
    if !layout.is_whole() {
        return Err(layout.incomplete());
    }
    let mut fields: Map<String, Value> = serde_json::from_str(&fields).unwrap_or_default();
    let limit = fields.get("limit").and_then(Value::as_f64).map_or(ROWS, |limit| limit as u64);
    // Hashed keys spread evenly, so a shard hardly ever has more of a page than this. If it does, the page is shorter.
    fields.insert("limit".into(), limit.min(2 * limit / u64::from(layout.shards) + 12).into());
    let fields = Bytes::from(Value::Object(fields).to_string());
    let pool = &call.server.pools.relays;
    let held = pool.take_soon(&None, pool.at_most((PARALLEL + 1) * PAGE_BYTES)).await.ok_or_else(no_room)?;
    let reads = layout.spaces().into_iter().map(|space| read(call, space, spec, fields.clone()));
    // A node answers only a few queries of the past at a time.
    let mut pages =
        stream::iter(reads).buffer_unordered(if call.options.at.is_some() { 1 } else { PARALLEL });
    let mut merged = Merged { limit: limit as usize, ..Merged::default() };
    while let Some(page) = pages.next().await {
        merged.add(&page?).map_err(|_| unreadable())?;
    }
    let json = if call.options.pretty { pretty(&merged.json()) } else { merged.json() };
    Ok(to_wire::json(Body::full(held.shrunk(json.len()).with(json.into()))))
}

async fn read(call: &Call<'_>, space: String, spec: &Spec, fields: Bytes) -> Result<Bytes, No> {
    let named =
        |no: No| if no.status().is_server_error() { no.within(&format!("shard `{space}`")) } else { no };
    call.ask(&space, spec, fields).await.map_err(named)
}

/// The first rows of the pages so far.
#[derive(Default)]
struct Merged {
    limit: usize,
    rows: BTreeMap<String, String>,
    bytes: usize,
    /// Rows after this key are unknown or were dropped.
    next: Option<String>,
    time: u64,
}

impl Merged {
    fn add(&mut self, page: &[u8]) -> serde_json::Result<()> {
        #[derive(Deserialize)]
        struct Page<'j> {
            #[serde(borrow)]
            keys: Vec<&'j RawValue>,
            next: Option<String>,
            time: u64,
        }
        #[derive(Deserialize)]
        struct Row {
            key: String,
        }
        let page: Page<'_> = serde_json::from_slice(page)?;
        self.time = self.time.max(page.time);
        self.next = self.next.take().into_iter().chain(page.next).min();
        for row in page.keys {
            let Row { key } = serde_json::from_str(row.get())?;
            if self.is_beyond(&key) {
                break;
            }
            self.bytes += row.get().len();
            self.rows.insert(key, row.get().to_owned());
            self.trim();
        }
        self.trim();
        Ok(())
    }

    fn is_beyond(&self, key: &str) -> bool {
        self.next.as_deref().is_some_and(|next| key > next)
    }

    fn trim(&mut self) {
        while let Some((last, _)) = self.rows.last_key_value() {
            let is_beyond = self.is_beyond(last);
            let fits = self.rows.len() <= self.limit && (self.bytes <= PAGE_BYTES || self.rows.len() == 1);
            if fits && !is_beyond {
                return;
            }
            self.bytes -= self.rows.pop_last().map_or(0, |(_, row)| row.len());
            if !is_beyond {
                self.next = self.rows.keys().next_back().cloned();
            }
        }
    }

    fn json(self) -> String {
        let rows = self.rows.into_values().collect::<Vec<_>>().join(",");
        let next = self.next.map_or(String::new(), |next| format!(r#","next":{}"#, quoted(&next)));
        format!(r#"{{"keys":[{rows}]{next},"index":0,"time":{}}}"#, self.time)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use serde_json::json;

    proptest! {
        #[test]
        fn pages_have_every_key_once_however_the_keys_are_spread(
            keys in prop::collection::btree_map("[a-d]{1,3}", 0..4, 0..40), limit in 1..9usize, share in 1..5usize,
        ) {
            let (mut listed, mut next) = (Vec::new(), Some(String::new()));
            while let Some(after) = next {
                let mut merged = Merged { limit, ..Merged::default() };
                for shard in 0..4 {
                    let own = keys.iter().filter(|(key, of)| **of == shard && **key > after);
                    let mut rows: Vec<Value> = own.map(|(key, _)| json!({"key": key})).collect();
                    let next = (rows.len() > share).then(|| rows[share - 1]["key"].clone());
                    rows.truncate(share);
                    merged.add(json!({"keys": rows, "next": next, "time": 1}).to_string().as_bytes()).unwrap();
                }
                prop_assert!(merged.rows.len() <= limit && merged.rows.is_empty() == keys.is_empty());
                listed.extend(merged.rows.into_keys());
                next = merged.next;
            }
            prop_assert_eq!(listed, keys.into_keys().collect::<Vec<_>>());
        }
    }
}
