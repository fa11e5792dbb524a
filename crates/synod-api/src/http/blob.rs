//! Blobs over HTTP: raw bytes in the body instead of JSON.
//!
//! ```text
//!   PUT   /v1/{space}/blob/{blob}            store a blob; `-` if its hash is not known yet
//!   GET   /v1/{space}/blob/{blob}            read a blob or a range of it; HEAD: its headers
//!   GET   /v1/{space}/blob/{blob}/copies     the nodes that have its parts
//!   PATCH /v1/{space}/blob/upload/{upload}   continue an upload started with blob.begin; HEAD: its offset
//! ```
//!
//! This only combines existing commands: a body is split into `blob.part`s, and a response is assembled from `blob.parts` and their bytes, wherever those are.
//! Memory use does not depend on the length. An upload holds the part that is being written and the next one, a download the part that is being sent and the next one. A body is read no faster than the log writes, and the log no faster than the client reads.
//!
//! An interrupted upload can be continued: `blob.begin` with the hash returns the offset, and `PATCH` sends the rest.
//! A body that brings less than 64 KiB within the time limit for bodies is closed like a stalled one, because it occupies memory that others need.
//! An upload without a known hash is aborted when its connection ends, because it could not be found again.
//!
//! `Content-Type` is stored, and `?name=` and `?keep_ms=` are passed on. The `ETag` is the blob's name, because blobs are immutable. One range is supported; a request for several gets the whole blob. `Upload-Offset` and `Upload-Complete` have the meaning of the draft for resumable uploads.
//! A blob is served with the type that its uploader gave, with headers that keep browsers from guessing another type or running it.

mod give;
mod range;
mod take;

use self::give::Page;
use super::Server;
use super::caller::Admitted;
use super::connection::pace::Pace;
use super::wire::body::Body;
use super::wire::problem::{No, Problem};
use super::wire::to_wire;
use hyper::body::Incoming;
use hyper::header::{HeaderName, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Response};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::sync::Arc;
use synod_core::catalogue::{self, Spec};
use synod_core::entry::Request;
use synod_core::ids::Serial;
use synod_core::machine::Verbs;
use synod_core::machines::blob::{Command, Query, ShowUpload};
use synod_node::node::{Pending, Submission};

/// The offset: how many bytes were received before this body.
pub const OFFSET: HeaderName = HeaderName::from_static("upload-offset");
/// Whether this body completes the upload: `?1` or `?0`.
pub const COMPLETE: HeaderName = HeaderName::from_static("upload-complete");

/// Stands for a blob name that is not known yet.
pub const UNKNOWN: &str = "-";

impl Server {
    /// Handles requests for a blob by name, and uploads of a whole blob.
    pub(crate) async fn blob(
        &self,
        pace: &Arc<Pace>,
        parts: &Parts,
        space: &str,
        blob: &str,
        incoming: Incoming,
    ) -> Result<Response<Body>, No> {
        if parts.method == Method::PUT {
            let caller = self.caller(parts, space, true).await?;
            return self.take_whole(&caller, blob, &parts.headers, incoming, pace).await;
        }
        give::give(&self.reader(parts, space).await?, blob, parts, pace).await
    }

    /// Lists the nodes that have each part of a blob.
    pub(crate) async fn copies(&self, parts: &Parts, space: &str, blob: &str) -> Result<Response<Body>, No> {
        let caller = self.reader(parts, space).await?;
        let (name, mut all, mut next) = (give::name(blob)?, Vec::new(), Some(0));
        while let Some(offset) = next {
            let page = Page::of(&caller.handle, &caller.principal, &name, offset, 1_000).await?;
            all.extend(page.parts());
            next = page.next;
        }
        let mut copies = caller.handle.copies(all).await;
        copies["blob"] = (*name).into();
        Ok(to_wire::json(Body::full(copies.to_string())))
    }

    /// The caller of a read. A member answers from its own state, which has everything that was acknowledged.
    async fn reader<'r>(&self, parts: &'r Parts, space: &str) -> Result<Admitted<'r>, No> {
        let caller = self.caller(parts, space, false).await?;
        let is_member = self.node.is_member();
        Ok(if is_member { Admitted { handle: caller.handle.stale(), ..caller } } else { caller })
    }

    /// Continues an upload, or returns its offset.
    pub(crate) async fn upload(
        &self,
        pace: &Arc<Pace>,
        parts: &Parts,
        space: &str,
        upload: u64,
        incoming: Incoming,
    ) -> Result<Response<Body>, No> {
        let caller = self.caller(parts, space, false).await?;
        if parts.method == Method::PATCH {
            return self.take_more(&caller, upload, &parts.headers, incoming, pace).await;
        }
        Ok(offset_response(204, progress(&caller, upload).await?.offset))
    }
}

/// A response that contains only the offset.
fn offset_response(status: u16, offset: u64) -> Response<Body> {
    let mut response = Response::new(Body::empty());
    *response.status_mut() = hyper::StatusCode::from_u16(status).unwrap_or_default();
    response.headers_mut().insert(OFFSET, HeaderValue::from(offset));
    response
}

fn spec(verb: &str) -> &'static Spec {
    catalogue::find("blob", verb).expect("a verb of this machine")
}

/// A command of this machine as a request of the caller.
fn submission(caller: &Admitted<'_>, command: &Command<'_>) -> Submission {
    let mut request = Request::new(&caller.envelope(None, None));
    command.put(&mut request.bytes);
    let (spec, agent) = (command.spec(), caller.agent().to_owned());
    Submission { request, class: spec.class, agent, key: None, deadline: caller.options.deadline, spec }
}

/// The reply of a command.
async fn settled<T: DeserializeOwned>(pending: Pending) -> Result<T, No> {
    let (json, _, mut settled) = to_wire::opened(pending.await?)?;
    settled.written();
    serde_json::from_str(&json).map_err(|_| undecodable())
}

fn undecodable() -> No {
    Problem::of("unknown", "could not decode the upload; report this bug")
}

/// Runs a query of this machine for the caller.
async fn ask<T: DeserializeOwned>(caller: &Admitted<'_>, query: Query<'_>) -> Result<T, No> {
    let Admitted { handle, principal, options } = caller;
    Ok(handle.look_from(principal, options.min_index, |bytes| query.put(bytes)).await?)
}

/// How far an upload is.
#[derive(Deserialize)]
struct Progress {
    offset: u64,
    size: Option<u64>,
    part_bytes: u64,
}

async fn progress(caller: &Admitted<'_>, upload: u64) -> Result<Progress, No> {
    ask(caller, Query::Upload(ShowUpload { upload: Serial(upload) })).await
}

/// A blob's name as an `ETag`.
fn tag(name: &str) -> HeaderValue {
    HeaderValue::from_str(&format!("\"{name}\"")).unwrap_or(HeaderValue::from_static("\"\""))
}
