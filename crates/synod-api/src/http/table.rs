//! Hash tables: the verbs of `kv` over a fixed number of ordinary spaces, the shards.
//!
//! ```text
//!   /dht/users/put {"key":"wren",…} ── hash of the key ──▶ /v1/dht.users.64.17/kv/put, on the leader of that space
//!   /dht/users/list, grant, revoke  ──────────────────────▶ every shard
//! ```
//!
//! Nothing is stored about a table but the names of its shards (`layout`), and each shard checks the rights.
//! Modules: `call` sends to a shard, `list` merges pages, `rights` grants and revokes, `life` creates and drops, `show` describes.

mod call;
mod layout;
mod life;
mod list;
mod rights;
mod show;

use self::call::Call;
pub(crate) use self::call::NO_CREATE;
pub(crate) use self::layout::is_shard;
pub(crate) use self::life::Turns;
use super::Server;
use super::connection::pace::Pace;
use super::routes::{OfTable, TableVerb};
use super::wire::body::Body;
use super::wire::from_wire::{self, RequestOptions};
use super::wire::problem::{No, Problem, invalid};
use super::wire::to_wire;
use bytes::Bytes;
use hyper::body::Incoming;
use hyper::header::{CACHE_CONTROL, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response};
use std::sync::Arc;
use synod_core::catalogue::{self, Spec};
use synod_core::json::pretty;
use synod_core::json::{self, Object};

impl Server {
    /// Answers a request below `/dht`.
    pub(crate) async fn table(
        &self,
        path: OfTable<'_>,
        pace: &Arc<Pace>,
        parts: &Parts,
        incoming: Incoming,
        announced: Option<usize>,
    ) -> Result<Response<Body>, No> {
        let is_owner = self.authenticate(&parts.headers)? == self.node.owner();
        if pace.party().is_some() {
            return Err(show::outsider());
        }
        if self.node.remote_report().is_some() {
            return Err(Problem::of(
                "unsupported",
                "a hash table is not possible in a council, which has one space; use `kv`",
            ));
        }
        let options = RequestOptions::read(&parts.headers, parts.uri.query())?;
        let body = match parts.method {
            Method::POST => self.body(&parts.headers, incoming, announced, pace).await?,
            _ => Bytes::new(),
        };
        let call = Call::new(self, parts, &options, is_owner)?;
        let mut response = match path {
            None => reply(&options, show::tables(&call).await?),
            Some((table, verb)) => answer(&call, table, verb, body).await?,
        };
        response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("no-store"));
        Ok(response)
    }
}

async fn answer(call: &Call<'_>, table: &str, verb: TableVerb, body: Bytes) -> Result<Response<Body>, No> {
    layout::check_name(table)?;
    let options = call.options;
    if let Some((name, _)) = options.words.first().filter(|_| !verb.is_query()) {
        return Err(Problem::unknown_parameter(name, "a command; send its fields as JSON in the body"));
    }
    let json = match verb {
        TableVerb::Key(spec) => return of_key(call, table, spec, fields(spec, options, body)?).await,
        TableVerb::List(spec) => return list::page(call, table, spec, &fields(spec, options, body)?).await,
        TableVerb::Rights(spec) => rights::change(call, table, spec, body).await?,
        TableVerb::Create => life::create(call, table, &body).await?,
        TableVerb::Drop => life::remove(call, table, &body).await?,
        TableVerb::Show => show::table(call, table).await?,
        TableVerb::Where => {
            let get = catalogue::find("kv", "get").expect("the catalogue has `kv.get`");
            show::place(call, table, &key(get, &fields(get, options, body)?)?).await?
        }
    };
    Ok(reply(options, json))
}

fn reply(options: &RequestOptions<'_>, json: serde_json::Value) -> Response<Body> {
    let json = json.to_string();
    to_wire::json(Body::full(if options.pretty { pretty(&json) } else { json }))
}

/// Passes a request on to the shard of its key.
async fn of_key(call: &Call<'_>, table: &str, spec: &Spec, fields: Bytes) -> Result<Response<Body>, No> {
    let key = key(spec, &fields)?;
    // The owner's command would create a shard again that a drop has just deleted.
    let _turn = match call.is_owner && !spec.is_query() {
        true => Some(call.server.tables.of(table).read_owned().await),
        false => None,
    };
    let layout = call.layout(table, |layout| layout.serves(layout.shard_of(&key))).await?;
    let shard = layout.shard_of(&key);
    if !layout.serves(shard) {
        return Err(layout.incomplete());
    }
    Ok(call.pass(&layout.space(shard), spec, fields).await?.map(Body::full))
}

/// The fields as JSON, from the body or the URL.
fn fields(spec: &Spec, options: &RequestOptions<'_>, body: Bytes) -> Result<Bytes, No> {
    if spec.is_query() && body.is_empty() {
        Ok(json::words(spec, &options.words)?.into())
    } else if options.words.is_empty() {
        Ok(body)
    } else {
        Err(invalid("the query has fields in both URL and body; use one of them"))
    }
}

/// The key among the fields. The shard checks the others.
fn key(spec: &Spec, fields: &[u8]) -> Result<String, No> {
    let text = from_wire::readable(fields)?;
    let object = serde_json::from_str::<Object<'_>>(&text).ok();
    let field = |name| Some(object.as_ref()?.get(name)?.get());
    if field("session") == Some("true") {
        return Err(Problem::of("unsupported", "a table has no sessions; use `ttl_ms` instead of `session`"));
    }
    if let Some(key) = field("key").and_then(|key| serde_json::from_str(key).ok()) {
        return Ok(key);
    }
    // For the refusal that `kv` has for this mistake.
    json::encode(spec, &text, &mut Default::default(), &mut |_| [0; 16])?;
    Err(invalid("`key` is not a text; send it as a JSON string"))
}
