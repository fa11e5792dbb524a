//! Blobs: files and streams, named by their hash.
//!
//! ```text
//!   put:  hash ─▶ begin ──stored──▶ done
//!                   │
//!                   ▼ upload, offset
//!                 piece ─▶ piece ─▶ … ─▶ last piece: sealed
//!                   ▲        │ lost, or refused with another offset: continue there
//!                   └────────┘
//!   get:  bytes ─▶ sink, hashed on the way; after a lost connection the rest, as a range; wrong hash at the end: an error
//! ```
//!
//! A piece is one request and a whole number of parts, so a lost connection costs at most one piece.
//! A file is hashed before it is sent.
//! The node then recognises an unfinished upload of the same file, even from another process, and a blob that it already has.
//! Only one piece is in memory, whatever the length.

use crate::error::{Error, Fault};
use crate::patience::Patience;
use crate::percent::encode;
use crate::verbs::handles::Blobs;
use crate::verbs::{self, blob};
use crate::wire::{Boxed, Outgoing, broke_off};
use bytes::Bytes;
use http_body_util::BodyExt;
use hyper::Method;
use hyper::body::Incoming;
use serde_json::Value;
use std::io::{Read, Seek, SeekFrom, Write};

pub use blob::SealReply as Stored;

/// Bytes in one request: 4 MiB, so that the round trip hardly matters.
const PIECE: usize = 4 << 20;
/// How many tries in a row may make no progress.
const FRUITLESS_MAX: u32 = 5;

/// The description of a blob. By default it is empty.
#[derive(Clone, Debug, Default)]
pub struct About {
    /// The media type, such as `text/plain`.
    pub media_type: Option<String>,
    /// A name for people.
    pub name: Option<String>,
    /// How long the blob is kept when no payload refers to it, in milliseconds.
    pub keep_ms: Option<u64>,
}

impl Stored {
    /// The reference to this blob in a payload: `blob:` and its name.
    pub fn mention(&self) -> String {
        format!("blob:{}", self.blob)
    }
}

/// An upload as the node sees it.
struct Upload {
    id: u64,
    offset: u64,
    piece: usize,
}

/// The source of an upload. Boxed, so that the upload code is compiled only once.
trait Source: Read + Seek + Send {}
impl<S: Read + Seek + Send> Source for S {}

/// A source that cannot seek.
struct Forward<R>(R);

impl<R: Read> Read for Forward<R> {
    fn read(&mut self, buffer: &mut [u8]) -> std::io::Result<usize> {
        self.0.read(buffer)
    }
}

impl<R> Seek for Forward<R> {
    fn seek(&mut self, _: SeekFrom) -> std::io::Result<u64> {
        Err(std::io::ErrorKind::Unsupported.into())
    }
}

impl Blobs<'_> {
    /// Stores the whole content of `source`. `progress` gets the number of bytes that the node has, and the total.
    ///
    /// Continues an unfinished upload of the same content, and sends nothing that the node already has.
    pub async fn put<R: Read + Seek + Send + 'static>(
        &self,
        source: R,
        about: &About,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<Stored, Error> {
        let (mut source, (blob, size)) = hashed(Box::new(source)).await?;
        let mut fruitless = 0;
        loop {
            let Some(mut upload) = self.start(Some((&blob, size)), about).await? else {
                progress(size, size);
                return Ok(Stored { blob, size, ..Default::default() });
            };
            let mut at = upload.offset;
            source.seek(SeekFrom::Start(at)).map_err(unreadable)?;
            progress(at, size);
            loop {
                let (back, read) = piece(source, upload.piece).await?;
                (source, at) = (back, at + read.len() as u64);
                if read.is_empty() && at < size {
                    let text = format!(
                        "the source ended after {at} of {size} bytes because it changed while it was read; try again"
                    );
                    return Err(Fault::Setup(text).into());
                }
                let sent = self.send(&mut upload, read, at >= size, &mut fruitless).await;
                match sent {
                    Ok(Some(reply)) => {
                        progress(size, size);
                        return verbs::read(reply);
                    }
                    Ok(None) => progress(upload.offset, size),
                    // The upload expired, or another client finished it: begin again.
                    Err(error) if error.is("not_found") && fruitless < FRUITLESS_MAX => {
                        fruitless += 1;
                        break;
                    }
                    Err(error) => return Err(error),
                }
                if upload.offset != at {
                    at = upload.offset;
                    source.seek(SeekFrom::Start(at)).map_err(unreadable)?;
                }
            }
        }
    }

    /// Stores the bytes of `source` until it ends. Its length and hash need not be known.
    ///
    /// Another process cannot continue this upload, because the source cannot be read twice.
    pub async fn put_stream<R: Read + Send + 'static>(
        &self,
        source: R,
        about: &About,
        mut progress: impl FnMut(u64),
    ) -> Result<Stored, Error> {
        let mut source: Box<dyn Source> = Box::new(Forward(source));
        let Some(mut upload) = self.start(None, about).await? else {
            return Err(Fault::Answer("an upload without a hash was reported as stored".into()).into());
        };
        let mut hasher = blake3::Hasher::new();
        let (mut fruitless, mut at) = (0, 0u64);
        loop {
            let (back, read) = piece(source, upload.piece).await?;
            source = back;
            hasher.update(&read);
            // A piece that is not full is the last one.
            let ends = read.len() < upload.piece;
            let mut rest = read;
            at += rest.len() as u64;
            let reply = loop {
                let begins = at - rest.len() as u64;
                let arrived = upload.offset.saturating_sub(begins).min(rest.len() as u64);
                rest = rest.slice(arrived as usize..);
                match self.send(&mut upload, rest.clone(), ends, &mut fruitless).await? {
                    Some(reply) => break Some(reply),
                    None if upload.offset >= at && !ends => break None,
                    None => {}
                }
            };
            progress(upload.offset);
            if let Some(reply) = reply {
                let (stored, name) = (verbs::read::<Stored>(reply)?, name(&hasher));
                return if stored.blob == name { Ok(stored) } else { Err(differs(&name, &stored.blob)) };
            }
        }
    }

    /// Stores bytes from memory.
    pub async fn put_bytes(&self, bytes: impl Into<Vec<u8>>, about: &About) -> Result<Stored, Error> {
        self.put(std::io::Cursor::new(bytes.into()), about, |_, _| {}).await
    }

    /// Writes a blob to `sink` and returns its length in bytes. `progress` gets the number of bytes written, and the total.
    ///
    /// Fails when the content does not match the blob's hash; do not use what is in `sink` then.
    pub async fn get(
        &self,
        blob: &str,
        sink: &mut impl Write,
        mut progress: impl FnMut(u64, u64),
    ) -> Result<u64, Error> {
        let shown = blob::Show { blob: blob.to_owned() };
        let blob::ShowReply { blob, size, .. } = self.space.send(&shown).await?;
        let wire = &self.space.synod.inner.wire;
        let mut patience = Patience::new(wire.options().patience);
        let (mut hasher, mut at) = (blake3::Hasher::new(), 0);
        while at < size {
            let mut body = match self.open(&blob, at).await? {
                Ok(body) => body,
                Err(fault) => {
                    wire.pause(&mut patience, fault).await?;
                    continue;
                }
            };
            let mut next = self.next_bytes(&mut body).await;
            while let Ok(Some(data)) = &next {
                sink.write_all(data)
                    .map_err(|error| Fault::Setup(format!("cannot write the blob: {error}")))?;
                hasher.update(data);
                at += data.len() as u64;
                progress(at, size);
                patience = Patience::new(wire.options().patience);
                next = self.next_bytes(&mut body).await;
            }
            if let Some(fault) = next.err().filter(|_| at < size) {
                wire.pause(&mut patience, fault).await?;
            }
        }
        let came = name(&hasher);
        if came == blob { Ok(size) } else { Err(differs(&blob, &came)) }
    }

    /// Reads at most `max` bytes of a blob from `offset`, which must be before its end.
    ///
    /// The hash is not checked, because it covers the whole blob.
    pub async fn piece(&self, blob: &str, offset: u64, max: usize) -> Result<Vec<u8>, Error> {
        let mut body = self.open(blob, offset).await??;
        let mut piece = Vec::new();
        while piece.len() < max {
            let Some(data) = self.next_bytes(&mut body).await? else { break };
            piece.extend_from_slice(&data);
        }
        piece.truncate(max);
        Ok(piece)
    }

    /// Reads a whole blob into memory.
    pub async fn bytes(&self, blob: &str) -> Result<Vec<u8>, Error> {
        let mut bytes = Vec::new();
        self.get(blob, &mut bytes, |_, _| {}).await?;
        Ok(bytes)
    }

    /// Begins an upload; `None` when the node already has the blob.
    fn start<'a>(
        &'a self,
        whole: Option<(&'a str, u64)>,
        about: &'a About,
    ) -> Boxed<'a, Result<Option<Upload>, Error>> {
        Box::pin(async move {
            self.space.refuse_key("blob.put")?;
            let (blob, size) = (whole.map(|(blob, _)| blob.to_owned()), whole.map(|(_, size)| size));
            let About { media_type, name, keep_ms } = about.clone();
            let begin = blob::Begin { blob, size, media_type, name, keep_ms, part_bytes: None };
            let begun = self.space.send(&begin).await?;
            let Some(id) = begun.upload.filter(|_| !begun.stored) else { return Ok(None) };
            let part = begun.part_bytes.max(1) as usize;
            Ok(Some(Upload { id, offset: begun.offset, piece: part * (PIECE / part).max(1) }))
        })
    }

    /// Sends a piece and updates the upload's offset. Returns the reply after the last piece.
    fn send<'a>(
        &'a self,
        upload: &'a mut Upload,
        piece: Bytes,
        ends: bool,
        fruitless: &'a mut u32,
    ) -> Boxed<'a, Result<Option<Value>, Error>> {
        Box::pin(async move {
            let end = upload.offset + piece.len() as u64;
            let outgoing = Outgoing {
                method: Method::PATCH,
                path: self.space.path(&format!("blob/upload/{}", upload.id)),
                body: piece,
                agent: self.space.agent.clone(),
                headers: vec![
                    ("upload-offset", upload.offset.to_string()),
                    ("upload-complete", if ends { "?1" } else { "?0" }.to_owned()),
                ],
                ..Outgoing::default()
            };
            match self.space.synod.inner.wire.send(&outgoing).await {
                Ok(text) if ends => self.space.parse_reply(&text).map(Some),
                Ok(_) => {
                    (upload.offset, *fruitless) = (end, 0);
                    Ok(None)
                }
                Err(error) => {
                    // The node has another offset than expected, for example because an answer was lost.
                    let there = match &error {
                        Error::Refused(refusal) if refusal.code == "conflict" => {
                            refusal.current.as_ref().and_then(Value::as_u64)
                        }
                        Error::Fault(Fault::Unknown(_) | Fault::Unavailable(_) | Fault::Overloaded(_)) => {
                            self.upload(upload.id).await.ok().map(|shown| shown.offset)
                        }
                        _ => None,
                    };
                    let Some(there) = there.filter(|_| *fruitless < FRUITLESS_MAX) else { return Err(error) };
                    *fruitless = if there > upload.offset { 0 } else { *fruitless + 1 };
                    upload.offset = there;
                    Ok(None)
                }
            }
        })
    }

    /// Opens a blob for reading from an offset. The inner error is worth a retry.
    fn open<'a>(&'a self, blob: &'a str, offset: u64) -> Boxed<'a, Result<Result<Incoming, Fault>, Error>> {
        Box::pin(async move {
            let mut outgoing = Outgoing {
                path: self.space.path(&format!("blob/{}", encode(blob))),
                agent: self.space.agent.clone(),
                ..Outgoing::default()
            };
            if offset > 0 {
                outgoing.headers.push(("range", format!("bytes={offset}-")));
            }
            self.space.synod.inner.wire.open(&outgoing, "*/*", None).await
        })
    }

    /// The next bytes of a download; `None` at its end.
    fn next_bytes<'a>(&self, body: &'a mut Incoming) -> Boxed<'a, Result<Option<Bytes>, Fault>> {
        let limit = self.space.synod.inner.wire.options().timeout;
        Box::pin(async move {
            let stalled = |_| Fault::Unavailable(format!("no data for {} ms", limit.as_millis()));
            let frame = tokio::time::timeout(limit, body.frame()).await.map_err(stalled)?;
            Ok(frame.transpose().map_err(broke_off)?.map(|frame| frame.into_data().unwrap_or_default()))
        })
    }
}

/// A value read from a source, together with the source.
type FromSource<T> = Boxed<'static, Result<(Box<dyn Source>, T), Error>>;

/// The hash and the length of a source.
fn hashed(mut source: Box<dyn Source>) -> FromSource<(String, u64)> {
    blocking(move || {
        source.seek(SeekFrom::Start(0))?;
        let mut hasher = blake3::Hasher::new();
        hasher.update_reader(&mut source)?;
        Ok((source, (name(&hasher), hasher.count())))
    })
}

/// The next bytes of a source: fewer than `most` only at its end.
fn piece(mut source: Box<dyn Source>, most: usize) -> FromSource<Bytes> {
    blocking(move || {
        let mut bytes = Vec::with_capacity(most);
        source.by_ref().take(most as u64).read_to_end(&mut bytes)?;
        Ok((source, bytes.into()))
    })
}

fn blocking<T: Send + 'static>(
    work: impl FnOnce() -> std::io::Result<T> + Send + 'static,
) -> Boxed<'static, Result<T, Error>> {
    Box::pin(async move {
        let done = tokio::task::spawn_blocking(work).await;
        done.map_err(|_| Fault::Setup("the blob could not be read".into()))?.map_err(unreadable)
    })
}

fn name(hasher: &blake3::Hasher) -> String {
    format!("{}{}", synod_values::content::SCHEME, hasher.finalize().to_hex())
}

fn unreadable(error: std::io::Error) -> Error {
    Fault::Setup(format!("cannot read the blob: {error}")).into()
}

fn differs(wanted: &str, came: &str) -> Error {
    Fault::Answer(format!(
        "the content has the hash {came} instead of {wanted}; discard it and read the blob again"
    ))
    .into()
}
