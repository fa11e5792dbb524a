//! Uploads: splits a body into parts. While one part is written, the next is read.

use super::{
    Admitted, COMPLETE, OFFSET, UNKNOWN, offset_response, progress, settled, spec, submission, tag,
    undecodable,
};
use crate::http::Server;
use crate::http::connection::pace::{Pace, Phase};
use crate::http::wire::body::Body;
use crate::http::wire::problem::{No, Problem, invalid, quoted};
use crate::http::wire::to_wire;
use bytes::{Buf, BytesMut};
use hyper::body::{Body as _, Incoming};
use hyper::header::{CONTENT_TYPE, ETAG, HeaderMap, HeaderValue, LOCATION};
use hyper::{Response, StatusCode};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};
use std::pin::Pin;
use std::sync::Arc;
use synod_core::catalogue::Class;
use synod_core::content;
use synod_core::entry::Request;
use synod_core::ids::Serial;
use synod_core::machines::blob::{Abort, Begin, Command, Seal, write_part};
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
        let fields = beginning(caller, headers, name.as_deref(), size)?;
        let begin = caller.command(None, None, spec("begin"), &fields).await?;
        let begun: Begun = settled(caller.handle.submit(begin)).await?;
        if begun.stored {
            return stored(caller, &begun.existing(name.as_deref().unwrap_or_default()));
        }
        let number = begun.upload.ok_or_else(undecodable)?;
        let mut upload = Upload::new(caller, number, begun.part_bytes, 0, begun.offset);
        // An upload without a name could not be found again.
        if name.is_none() {
            upload.orphan = Some(Orphan { handle: caller.handle.clone(), abort: Some(upload.abort()) });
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
        let shown = progress(caller, number).await?;
        let there = shown.offset;
        if offset != there {
            return Err(Problem::of(
                "conflict",
                format!("upload {number} is at offset {there}, but this body starts at {offset}; continue from {there}"),
            )
            .current(there.to_string()));
        }
        let mut upload = Upload::new(caller, number, shown.part_bytes, offset, there);
        upload.ends = ends;
        let _more = self.upload_room((upload.part_bytes as u64).saturating_sub(PART))?;
        upload.take(incoming, pace).await?;
        if !ends {
            return Ok(offset_response(204, upload.next));
        }
        stored(caller, &upload.seal(None).await?)
    }

    /// Reserves memory for parts of this size.
    fn upload_room(&self, part_bytes: u64) -> Result<crate::http::shares::Held, No> {
        self.room_for(&None, part_bytes * COPIES)
    }
}

/// The fields of blob.begin that the caller gave in headers and URL, as JSON, so that they are checked like a body.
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
fn stored(caller: &Admitted<'_>, reply: &Stored) -> Result<Response<Body>, No> {
    let (name, fresh) = (&reply.blob, reply.fresh);
    let mut response = to_wire::json(Body::full(serde_json::to_string(reply).map_err(|_| undecodable())?));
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
async fn stored_by_another(caller: &Admitted<'_>, name: &str) -> Option<Stored> {
    let begin =
        Begin { blob: Some(name), size: None, media_type: None, name: None, keep_ms: None, part_bytes: None };
    let begun: Begun =
        settled(caller.handle.submit(submission(caller, &Command::Begin(begin)))).await.ok()?;
    begun.stored.then(|| begun.existing(name))
}

/// The reply of blob.begin.
#[derive(Deserialize)]
struct Begun {
    upload: Option<u64>,
    offset: u64,
    part_bytes: u64,
    stored: bool,
    until: Option<u64>,
    index: Option<u64>,
}

impl Begun {
    /// The reply for a blob that already existed, in the same form as for a new one.
    fn existing(&self, name: &str) -> Stored {
        let given = [("size", Some(self.offset)), ("until", self.until), ("index", self.index)];
        let rest = given.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?.into())));
        Stored { blob: name.to_owned(), fresh: false, rest: rest.collect() }
    }
}

/// The reply of blob.part.
#[derive(Deserialize)]
struct Taken {
    offset: u64,
}

/// The reply of blob.seal, which the caller gets whole.
#[derive(Deserialize, Serialize)]
struct Stored {
    blob: String,
    fresh: bool,
    #[serde(flatten)]
    rest: Map<String, Value>,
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
    /// Continues an upload that has `next` bytes, with a body that starts at `read`.
    fn new(caller: &'c Admitted<'c>, number: u64, part_bytes: u64, read: u64, next: u64) -> Self {
        let (part_bytes, gathered) = (part_bytes as usize, BytesMut::new());
        Upload { caller, number, part_bytes, read, next, gathered, in_flight: None, ends: true, orphan: None }
    }

    /// The command that aborts it.
    fn abort(&self) -> Submission {
        submission(self.caller, &Command::Abort(Abort { upload: Serial(self.number) }))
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
        let Taken { offset: told } = settled(in_flight).await?;
        if told > self.next {
            let ahead = (told - self.next).min(self.gathered.len() as u64);
            self.gathered.advance(ahead as usize);
            self.next = told;
        }
        Ok(told)
    }

    /// Completes the blob. If the hash does not match, the upload is aborted at once, because it can never match.
    async fn seal(&mut self, blob: Option<&str>) -> Result<Stored, No> {
        let seal = Command::Seal(Seal { upload: Serial(self.number), blob });
        let sealed = settled(self.caller.handle.submit(submission(self.caller, &seal))).await;
        match &sealed {
            // The upload has become a blob, and must not be aborted.
            Ok(_) => self.orphan.take().into_iter().for_each(|mut orphan| orphan.abort = None),
            Err(no) if no.code() == "conflict" && self.orphan.is_none() && self.complete().await => {
                let _ = self.caller.handle.submit(self.abort()).await;
            }
            Err(_) => {}
        }
        sealed
    }

    /// Whether all expected bytes were received.
    async fn complete(&self) -> bool {
        progress(self.caller, self.number)
            .await
            .is_ok_and(|shown| shown.size.is_none_or(|size| size == shown.offset))
    }
}

/// An upload that could not be found again: it is aborted when its connection ends.
struct Orphan {
    handle: Handle,
    abort: Option<Submission>,
}

impl Drop for Orphan {
    fn drop(&mut self) {
        if let (Some(abort), Ok(_)) = (self.abort.take(), tokio::runtime::Handle::try_current()) {
            let pending = self.handle.submit(abort);
            spawn(async move { drop(pending.await) });
        }
    }
}
