//! Uploads: splits a body into parts. While one part is written, the next is read.

use super::{Admitted, COMPLETE, OFFSET, UNKNOWN, call, offset_response, settled, spec, submit, tag};
use crate::http::Server;
use crate::http::connection::pace::{Pace, Phase};
use crate::http::wire::body::Body;
use crate::http::wire::problem::{No, Problem, invalid, quoted};
use crate::http::wire::to_wire;
use bytes::{Buf, BytesMut};
use hyper::body::{Body as _, Incoming};
use hyper::header::{CONTENT_TYPE, ETAG, HeaderMap, HeaderValue, LOCATION};
use hyper::{Response, StatusCode};
use serde_json::Value;
use std::pin::Pin;
use std::sync::Arc;
use synod_core::catalogue::Class;
use synod_core::content;
use synod_core::entry::Request;
use synod_core::ids::Serial;
use synod_core::machines::blob::write_part;
use synod_node::node::{Handle, Pending, Submission};
use synod_node::support::task::{blocking, spawn};

/// Memory reserved per byte of a part: the part being read, the one being written, and their copies.
const COPIES: u64 = 4;
/// The maximum size of a part, unless the settings allow longer payloads.
const PART: u64 = 1 << 20;
/// Minimum number of bytes per time limit; slower uploads are closed, because they occupy memory that others need.
const LEAST: u64 = 64 << 10;

impl Server {
    /// Stores a whole blob from one body.
    pub(super) async fn take_whole(
        &self,
        caller: &Admitted<'_>,
        blob: &str,
        headers: &HeaderMap,
        incoming: Incoming,
        pace: &Arc<Pace>,
    ) -> Result<Response<Body>, No> {
        let size = crate::http::wire::from_wire::announced(headers, usize::MAX)?.map(|size| size as u64);
        let hash = match blob {
            UNKNOWN => None,
            named => Some(content::hash(named).ok_or_else(|| {
                invalid(
                    "invalid blob name; use `blake3:` followed by 64 hexadecimal digits, or `-` if the hash is not known",
                )
            })?),
        };
        let name = hash.as_ref().map(content::name);
        let _room = self.upload_room(PART)?;
        let begun = call(caller, "begin", &beginning(caller, headers, name.as_deref(), size)?).await?;
        if begun["stored"] == true {
            return stored(caller, &existing(&begun, name.as_deref().unwrap_or_default()));
        }
        let mut upload = Upload::new(caller, &begun, 0)?;
        // An upload without a name could not be found again.
        if name.is_none() {
            upload.orphan = Some(Orphan::of(caller, upload.number).await);
        }
        let _more = self.upload_room((upload.part_bytes as u64).saturating_sub(PART))?;
        let taken = match upload.take(incoming, pace).await {
            Ok(()) => upload.seal(name.as_deref()).await,
            Err(no) => Err(no),
        };
        match (taken, name.as_deref()) {
            (Ok(reply), _) => stored(caller, &reply),
            // Another caller sent the same blob and finished first.
            (Err(no), Some(name)) if no.code() == "not_found" => {
                match stored_by_another(caller, name).await {
                    Some(reply) => stored(caller, &reply),
                    None => Err(no),
                }
            }
            (Err(no), _) => Err(no),
        }
    }

    /// Continues an upload.
    pub(super) async fn take_more(
        &self,
        caller: &Admitted<'_>,
        number: u64,
        headers: &HeaderMap,
        incoming: Incoming,
        pace: &Arc<Pace>,
    ) -> Result<Response<Body>, No> {
        let offset = offset_of(headers)?;
        let ends = headers.get(COMPLETE).is_some_and(|value| value == "?1");
        let _room = self.upload_room(PART)?;
        let shown = super::ask(caller, "upload", &format!("{{\"upload\":{number}}}")).await?;
        let there = shown["offset"].as_u64().unwrap_or(0);
        if offset != there {
            return Err(Problem::of(
                "conflict",
                format!("upload {number} is at offset {there}, but this body starts at {offset}; continue from {there}"),
            )
            .current(there.to_string()));
        }
        let mut upload = Upload::new(caller, &shown, offset)?;
        upload.ends = ends;
        let _more = self.upload_room((upload.part_bytes as u64).saturating_sub(PART))?;
        upload.take(incoming, pace).await?;
        if !ends {
            return Ok(offset_response(204, upload.next));
        }
        stored(caller, &upload.seal(None).await?)
    }

    /// Reserves memory for parts of this size.
    fn upload_room(&self, part_bytes: u64) -> Result<tokio::sync::SemaphorePermit<'_>, No> {
        self.room_for(part_bytes * COPIES)
    }
}

/// The fields of blob.begin, from headers and URL.
fn beginning(
    caller: &Admitted<'_>,
    headers: &HeaderMap,
    name: Option<&str>,
    size: Option<u64>,
) -> Result<String, No> {
    let mut fields = Vec::new();
    let mut field = |name: &str, value: String| fields.push(format!("\"{name}\":{value}"));
    if let Some(name) = name {
        field("blob", quoted(name));
    }
    if let Some(size) = size {
        field("size", size.to_string());
    }
    if let Some(kind) = headers.get(CONTENT_TYPE).and_then(|kind| kind.to_str().ok()) {
        field("media_type", quoted(kind));
    }
    for (word, value) in &caller.options.words {
        match word.as_str() {
            "name" => field("name", quoted(value)),
            "keep_ms" if value.parse::<u64>().is_ok() => field("keep_ms", value.clone()),
            _ => {
                return Err(Problem::unknown_parameter(
                    word,
                    "a blob, or not a number; use name and keep_ms",
                ));
            }
        }
    }
    Ok(format!("{{{}}}", fields.join(",")))
}

/// The offset given in the headers.
fn offset_of(headers: &HeaderMap) -> Result<u64, No> {
    let offset = headers.get(OFFSET).and_then(|offset| offset.to_str().ok()?.trim().parse().ok());
    offset.ok_or_else(|| {
        invalid("missing `Upload-Offset` header; send the offset that blob.begin or HEAD returned")
    })
}

/// The response for a stored blob, with its name and location.
fn stored(caller: &Admitted<'_>, reply: &Value) -> Result<Response<Body>, No> {
    let name = reply["blob"].as_str().unwrap_or_default();
    let fresh = reply["fresh"] == true;
    let mut response = to_wire::json(Body::full(reply.to_string()));
    *response.status_mut() = if fresh { StatusCode::CREATED } else { StatusCode::OK };
    let headers = response.headers_mut();
    headers.insert(ETAG, tag(name));
    let place = format!("/v1/{}/blob/{name}", caller.handle.space());
    if let Ok(place) = HeaderValue::from_str(&place) {
        headers.insert(LOCATION, place);
    }
    Ok(response)
}

/// The reply for a blob that another caller has just stored.
async fn stored_by_another(caller: &Admitted<'_>, name: &str) -> Option<Value> {
    let begun = call(caller, "begin", &format!("{{\"blob\":\"{name}\"}}")).await.ok()?;
    (begun["stored"] == true).then(|| existing(&begun, name))
}

/// The reply for a blob that already existed, in the same form as for a new one.
fn existing(begun: &Value, name: &str) -> Value {
    let mut reply = serde_json::json!({"blob": name, "size": begun["offset"], "fresh": false});
    for word in ["until", "index"].iter().filter(|word| !begun[**word].is_null()) {
        reply[*word] = begun[*word].clone();
    }
    reply
}

/// A body that is being written to the log.
struct Upload<'c> {
    caller: &'c Admitted<'c>,
    number: u64,
    part_bytes: usize,
    /// The number of bytes read so far, including those before this body.
    read: u64,
    /// The offset of the next part. Earlier bytes are stored already.
    next: u64,
    /// Bytes from `next` on.
    gathered: BytesMut,
    /// The part that is being written.
    in_flight: Option<Pending>,
    /// Whether the rest at the end of the body is the last part.
    ends: bool,
    orphan: Option<Orphan>,
}

impl<'c> Upload<'c> {
    /// Continues an upload as `begin` or `upload` describes it; the body starts at `offset`.
    fn new(caller: &'c Admitted<'c>, shown: &Value, offset: u64) -> Result<Self, No> {
        let number = |name: &str| shown[name].as_u64();
        let (Some(upload), Some(next), Some(part_bytes)) =
            (number("upload"), number("offset"), number("part_bytes"))
        else {
            return Err(Problem::of("unknown", "could not decode the upload; report this bug"));
        };
        Ok(Upload {
            caller,
            number: upload,
            part_bytes: part_bytes as usize,
            read: offset,
            next,
            gathered: BytesMut::new(),
            in_flight: None,
            ends: true,
            orphan: None,
        })
    }

    /// Reads the whole body and writes it.
    async fn take(&mut self, mut body: Incoming, pace: &Pace) -> Result<(), No> {
        pace.enter(Phase::Body);
        let mut brought = 0;
        loop {
            let frame = std::future::poll_fn(|cx| Pin::new(&mut body).poll_frame(cx)).await;
            match frame {
                None => break,
                Some(Err(_)) => {
                    pace.enter(Phase::Busy);
                    // Wait for the part in flight, so that the client can continue after it.
                    self.wait_for_part().await?;
                    return Err(invalid(
                        "the body ended early; continue from the offset that blob.begin returns",
                    )
                    .close());
                }
                Some(Ok(frame)) => {
                    if let Ok(data) = frame.into_data() {
                        brought += data.len() as u64;
                        self.gather(data);
                    }
                }
            }
            let whole = self.gathered.len() >= self.part_bytes;
            if whole {
                pace.enter(Phase::Busy);
            }
            while self.gathered.len() >= self.part_bytes {
                self.send(self.part_bytes).await?;
            }
            if whole || brought >= LEAST {
                pace.enter(Phase::Body);
                brought = 0;
            }
        }
        pace.enter(Phase::Busy);
        if self.ends && !self.gathered.is_empty() {
            self.send(self.gathered.len()).await?;
        }
        self.wait_for_part().await.map(drop)
    }

    /// Keeps the bytes that are not stored yet.
    fn gather(&mut self, mut data: bytes::Bytes) {
        let begins = self.read;
        self.read += data.len() as u64;
        let there = self.next.saturating_sub(begins).min(data.len() as u64);
        data.advance(there as usize);
        self.gathered.extend_from_slice(&data);
    }

    /// Submits the next part after the previous one is written.
    async fn send(&mut self, length: usize) -> Result<(), No> {
        let bytes = self.gathered.split_to(length).freeze();
        let offset = self.next;
        self.next += length as u64;
        let Admitted { handle, options, .. } = self.caller;
        let agent = self.caller.agent();
        let (request, upload) = (Request::new(&self.caller.envelope(None, None)), Serial(self.number));
        let mut salts = handle.salts(agent, None);
        // Hashing would block the connection's thread for too long.
        let made = blocking(move || {
            let mut request = request;
            write_part(&mut request, upload, offset, salts(0), &bytes).then_some(request)
        });
        let request = made.await.flatten().ok_or_else(|| {
            invalid(format!("no part can start at offset {offset} of this upload; abort it and start again"))
        })?;
        if self.wait_for_part().await? >= offset + length as u64 {
            // Another client sends the same blob and is further ahead.
            return Ok(());
        }
        self.in_flight = Some(handle.submit(Submission {
            request,
            class: Class::Normal,
            agent: agent.to_owned(),
            key: None,
            deadline: options.deadline,
            spec: spec("part"),
        }));
        Ok(())
    }

    /// Waits until the submitted part is written and returns the new offset. Skips bytes that are already stored.
    async fn wait_for_part(&mut self) -> Result<u64, No> {
        let Some(in_flight) = self.in_flight.take() else { return Ok(0) };
        let told = settled(in_flight).await?["offset"].as_u64().unwrap_or(0);
        if told > self.next {
            let ahead = (told - self.next).min(self.gathered.len() as u64);
            self.gathered.advance(ahead as usize);
            self.next = told;
        }
        Ok(told)
    }

    /// Completes the blob. If the hash does not match, the upload is aborted at once, because it can never match.
    async fn seal(&mut self, name: Option<&str>) -> Result<Value, No> {
        let blob = name.map(|name| format!(",\"blob\":\"{name}\"")).unwrap_or_default();
        let sealed = call(self.caller, "seal", &format!("{{\"upload\":{}{blob}}}", self.number)).await;
        match &sealed {
            // The upload has become a blob, and must not be aborted.
            Ok(_) => self.orphan.take().into_iter().for_each(|mut orphan| orphan.abort = None),
            Err(no) if no.code() == "conflict" && self.orphan.is_none() && self.complete().await => {
                let abort = submit(self.caller, "abort", &format!("{{\"upload\":{}}}", self.number)).await;
                if let Ok(pending) = abort {
                    let _ = pending.await;
                }
            }
            Err(_) => {}
        }
        sealed
    }

    /// Whether all expected bytes were received.
    async fn complete(&self) -> bool {
        let shown = super::ask(self.caller, "upload", &format!("{{\"upload\":{}}}", self.number)).await;
        shown.is_ok_and(|shown| shown["size"].is_null() || shown["size"] == shown["offset"])
    }
}

/// An upload that could not be found again: it is aborted when its connection ends.
struct Orphan {
    handle: Handle,
    abort: Option<Submission>,
}

impl Orphan {
    async fn of(caller: &Admitted<'_>, upload: u64) -> Orphan {
        let fields = format!("{{\"upload\":{upload}}}");
        let abort = caller.command(None, None, spec("abort"), &fields).await.ok();
        Orphan { handle: caller.handle.clone(), abort }
    }
}

impl Drop for Orphan {
    fn drop(&mut self) {
        if let (Some(abort), Ok(_)) = (self.abort.take(), tokio::runtime::Handle::try_current()) {
            let pending = self.handle.submit(abort);
            spawn(async move { drop(pending.await) });
        }
    }
}
