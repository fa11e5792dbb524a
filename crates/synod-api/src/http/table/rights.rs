//! Grants or revokes in every shard. A shard that fails does not stop the others, and the error names it.

use super::call::Call;
use super::layout::Layout;
use crate::http::wire::problem::{No, Problem};
use bytes::Bytes;
use futures_util::{StreamExt as _, stream};
use serde::Deserialize;
use serde_json::{Value, json};
use synod_core::catalogue::Spec;

/// How many shards are changed at the same time. Each without a leader takes several seconds.
const PARALLEL: usize = 32;

#[derive(Deserialize)]
struct Grant {
    principal: String,
    token: Option<String>,
}

#[derive(Deserialize)]
struct Rights {
    principals: Vec<Grant>,
}

/// Fails if only some shards know a principal. A grant without a token would leave the others closed to it.
async fn check_known(call: &Call<'_>, layout: &Layout, principal: &str) -> Result<(), No> {
    let knows = |space: String| async move {
        let rights: Rights =
            serde_json::from_slice(&call.ask_plainly(&space, "space/rights", "{}").await.ok()?).ok()?;
        Some((rights.principals.iter().any(|it| it.principal == principal), space))
    };
    let told: Vec<_> = stream::iter(layout.spaces()).map(knows).buffer_unordered(PARALLEL).collect().await;
    match (told.iter().flatten().min(), told.iter().flatten().max()) {
        (Some((false, space)), Some((true, _))) => Err(Problem::of(
            "conflict",
            format!("shard `{space}` has no token of `{principal}` to keep; grant it with a token"),
        )),
        _ => Ok(()),
    }
}

/// Answers `grant` and `revoke`.
pub async fn change(call: &Call<'_>, table: &str, spec: &Spec, fields: Bytes) -> Result<Value, No> {
    let (layout, revokes) = (call.layout(table, Layout::is_whole).await?, spec.verb == "revoke");
    if !layout.is_whole() && !revokes {
        return Err(layout.incomplete());
    }
    let asked = serde_json::from_slice::<Grant>(&fields).ok();
    if let Some(Grant { principal, .. }) = asked.filter(|it| !revokes && it.token.is_none()) {
        check_known(call, &layout, &principal).await?;
    }
    let fields = &fields;
    let send = |space: String| async move {
        call.ask(&space, spec, fields.clone()).await.err().map(|no| (space, no))
    };
    let outcomes: Vec<_> = stream::iter(layout.spaces()).map(send).buffer_unordered(PARALLEL).collect().await;
    let mut missed: Vec<(String, No)> = outcomes.into_iter().flatten().collect();
    missed.sort_by_key(|(space, _)| (space.len(), space.clone()));
    let is_same_refusal =
        |(_, no): &(String, No)| no.status().is_client_error() && no.code() == missed[0].1.code();
    if missed.len() == layout.present.len() && missed.iter().all(is_same_refusal) {
        return Err(missed.swap_remove(0).1);
    }
    // An earlier attempt has reached these shards.
    missed.retain(|(_, no)| !(revokes && no.code() == "not_found"));
    let Some((_, first)) = missed.first() else { return Ok(json!({"index": 0})) };
    let spaces: Vec<&str> = missed.iter().take(64).map(|(space, _)| &**space).collect();
    let more = if spaces.len() < missed.len() { ", …" } else { "" };
    let (verb, count, spaces) = (spec.verb, missed.len(), spaces.join(", "));
    let stays = if revokes { ", where the token stays valid" } else { "" };
    let detail = format!(
        "`{verb}` missed {count} of {} shards ({spaces}{more}){stays}: {}; repeat `{verb}` until it succeeds",
        layout.shards,
        first.detail()
    );
    Err(Problem::of(first.code(), detail))
}
