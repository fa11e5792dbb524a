//! One request of a caller: what it reads from the node, and the memory that this takes.
//!
//! Each large answer of the node counts for the caller, until the bytes that were made of it have been sent.

use super::{Held, Host, Reply, Request};
use crate::error::RpcError;
use crate::task::{Id, Task};
use crate::version::Version;
use crate::wire::Json;
use bytes::Bytes;
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use synod_client::verbs::{Verb, queue};
use synod_client::{Space, Synod};

/// A shorter answer is covered by the memory that each connection has.
const SMALL_BYTES: usize = 4 << 10;
/// A payload is held as it was read, as an artifact, in the history, and as the bytes of the response.
const COPIES: usize = 4;

/// A request, with what all methods need.
pub(super) struct Exchange {
    pub space: Space,
    pub queue: String,
    pub version: Version,
    /// The id of the request.
    pub id: Json,
    pub host: Arc<dyn Host>,
    held: Mutex<Vec<Held>>,
}

/// A page of `queue.calls`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub(super) struct Calls {
    pub calls: Vec<Task>,
    pub total: u64,
    pub next: Option<String>,
}

#[derive(Serialize)]
struct Response<'e, T> {
    id: &'e RawValue,
    jsonrpc: &'static str,
    result: T,
}

/// Bytes for the caller, and the memory that they count for.
struct Piece {
    text: String,
    _held: Vec<Held>,
}

impl AsRef<[u8]> for Piece {
    fn as_ref(&self) -> &[u8] {
        self.text.as_bytes()
    }
}

pub(super) fn parse<T: DeserializeOwned>(reply: &str) -> Result<T, RpcError> {
    serde_json::from_str(reply)
        .map_err(|_| RpcError::unavailable("the task is unreadable; tell the operator"))
}

impl Exchange {
    pub fn new(client: &Synod, request: Request<'_>, version: Version, id: &RawValue) -> Exchange {
        let Request { space, queue, trace, held, host, .. } = request;
        let (space, held) = (client.space(space).traced(trace), Mutex::new(Vec::from_iter(held)));
        Exchange { space, queue: queue.into(), version, id: id.to_owned(), host, held }
    }

    fn held(&self) -> MutexGuard<'_, Vec<Held>> {
        self.held.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Frees the memory of all that was read so far, which must not be kept.
    pub fn release(&self) {
        self.held().clear();
    }

    /// Answers a query. If the caller's share has no room for the answer, it is dropped, and read again when there is.
    pub async fn ask<V: Verb, T: DeserializeOwned>(&self, query: &V) -> Result<T, RpcError> {
        let mut reserved = SMALL_BYTES;
        loop {
            let text = self.space.request(V::MACHINE, V::VERB).body(query.json().to_string()).send().await?;
            let more = text.len().saturating_sub(reserved);
            if let Some(held) = self.host.hold(more * COPIES) {
                self.held().push(held);
                return parse(&text);
            }
            drop(text);
            reserved += more + SMALL_BYTES;
            let held = self.host.hold_soon((more + SMALL_BYTES) * COPIES).await.ok_or_else(RpcError::busy)?;
            self.held().push(held);
        }
    }

    async fn call(&self, id: Id, brief: bool) -> Result<Task, RpcError> {
        let list =
            queue::Calls { queue: self.queue.clone(), task: Some(id.task), brief, ..Default::default() };
        let Calls { mut calls, .. } = self.ask(&list).await?;
        calls.pop().and_then(|call| call.in_round(id.round)).ok_or_else(RpcError::no_task)
    }

    /// The caller's task with this id.
    pub async fn task(&self, id: Id) -> Result<Task, RpcError> {
        self.call(id, false).await
    }

    /// The same without its payloads.
    pub async fn brief(&self, id: Id) -> Result<Task, RpcError> {
        self.call(id, true).await
    }

    pub fn response(&self, result: impl Serialize) -> String {
        serde_json::to_string(&Response { id: &self.id, jsonrpc: "2.0", result }).unwrap_or_default()
    }

    /// Bytes that keep the memory of all that was read for them.
    pub fn piece(&self, mut text: String) -> Bytes {
        text.shrink_to_fit();
        Bytes::from_owner(Piece { text, _held: std::mem::take(&mut self.held()) })
    }

    pub fn whole(&self, result: impl Serialize) -> Reply {
        Reply::Whole(self.piece(self.response(result)))
    }
}
