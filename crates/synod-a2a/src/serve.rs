//! Serves the JSON-RPC requests for an exposed queue.
//!
//! ```text
//!   body ─▶ size, JSON, envelope, version ─▶ method ─┬─▶ one response
//!                                                    └─▶ send, stream, subscribe: follows the task (`follow`)
//! ```
//!
//! All requests go to the node over loopback with the caller's token, so they work on every member of a cluster.
//!
//! Modules: `send`, `follow` (waits and streams), `list`, `hooks` (push configurations).

mod follow;
mod hooks;
mod list;
mod send;

use crate::error::RpcError;
use crate::message;
use crate::task::{Id, Task};
use crate::version::{Method, Version};
use bytes::Bytes;
use serde_json::{Value, json};
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::{Mutex, PoisonError};
use synod_client::verbs::queue;
use synod_client::{Error, Options, Space, Synod};
use tokio::sync::mpsc;

/// How many clients are kept, one for each token.
const CLIENTS_MAX: usize = 1_024;

/// The exposed queues of a node.
pub struct Agents {
    data: PathBuf,
    clients: Mutex<HashMap<String, Synod>>,
}

/// A request to an agent. The HTTP API has checked that the token is valid in the space.
#[derive(Clone, Copy)]
pub struct Request<'r> {
    /// The bearer token.
    pub token: &'r str,
    /// The space.
    pub space: &'r str,
    /// The queue.
    pub queue: &'r str,
    /// The value of `A2A-Version`; empty without one.
    pub version: &'r str,
    /// The W3C traceparent.
    pub trace: Option<&'r str>,
    /// Whether the space sends push notifications.
    pub pushes: bool,
    /// The body.
    pub body: &'r [u8],
}

/// The response to a request.
pub enum Reply {
    /// A result as JSON.
    Whole(String),
    /// An error, and the id of its request.
    Error(RpcError, Value),
    /// A body that is sent while it is made.
    Later {
        /// Whether it consists of server-sent events; otherwise it is JSON after white space.
        is_events: bool,
        /// Its pieces.
        pieces: mpsc::Receiver<Bytes>,
        /// Makes them. It ends when `pieces` is dropped.
        work: Pin<Box<dyn Future<Output = ()> + Send>>,
    },
}

/// One request, with what all methods need.
#[derive(Clone)]
struct Exchange {
    space: Space,
    queue: String,
    version: Version,
    /// The id of the request.
    id: Value,
    trace: Option<String>,
}

impl Agents {
    /// The agents of the node with this data directory; its address must already be written there.
    pub fn new(data: &Path) -> Agents {
        Agents { data: data.to_owned(), clients: Mutex::default() }
    }

    /// A client of the node with this token.
    pub fn client(&self, token: &str) -> Result<Synod, Error> {
        let mut clients = self.clients.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(client) = clients.get(token) {
            return Ok(client.clone());
        }
        if clients.len() >= CLIENTS_MAX {
            clients.clear();
        }
        let (data, token) = (Some(self.data.clone()), token.to_owned());
        let client = Synod::connect(Options { data, token: Some(token.clone()), ..Options::default() })?;
        Ok(clients.entry(token).or_insert(client).clone())
    }

    /// Handles a request.
    pub fn answer<'a>(&'a self, request: Request<'a>) -> Pin<Box<dyn Future<Output = Reply> + Send + 'a>> {
        Box::pin(async move {
            let sent: Value = match serde_json::from_slice(request.body) {
                Ok(sent) => sent,
                Err(error) => {
                    return Reply::Error(RpcError::parse(format!("invalid JSON: {error}")), Value::Null);
                }
            };
            let id =
                Some(&sent["id"]).filter(|id| id.is_string() || id.is_number()).cloned().unwrap_or_default();
            self.carry_out(request, &sent, &id).await.unwrap_or_else(|error| Reply::Error(error, id))
        })
    }

    async fn carry_out(&self, request: Request<'_>, sent: &Value, id: &Value) -> Result<Reply, RpcError> {
        let is_valid = sent["jsonrpc"] == "2.0" && sent.get("id") == Some(id);
        let Some(name) = sent["method"].as_str().filter(|_| is_valid) else {
            return Err(RpcError::request(
                "send one object with `\"jsonrpc\": \"2.0\"`, `id`, `method` and `params`",
            ));
        };
        let version = Version::named(request.version)?;
        let (method, params) = (version.method(name)?, &sent["params"]);
        if !params.is_object() && !params.is_null() {
            return Err(RpcError::params("`params` must be an object"));
        }
        let exchange = Exchange {
            space: self.client(request.token)?.space(request.space),
            queue: request.queue.to_owned(),
            version,
            id: id.clone(),
            trace: request.trace.map(str::to_owned),
        };
        let result = match method {
            Method::Send | Method::Stream => return exchange.send(params, method == Method::Stream).await,
            Method::Subscribe => return exchange.subscribe(params).await,
            Method::Get => exchange.get(params).await?,
            Method::Cancel => exchange.cancel(params).await?,
            Method::List => exchange.list(params).await?,
            Method::SetHook | Method::GetHook | Method::ListHooks | Method::DeleteHook if !request.pushes => {
                return Err(RpcError::no_push());
            }
            Method::SetHook => exchange.set_hook(params).await?,
            Method::GetHook => exchange.get_hook(params).await?,
            Method::ListHooks => exchange.list_hooks(params).await?,
            Method::DeleteHook => exchange.delete_hook(params).await?,
            Method::ExtendedCard => return Err(RpcError::unsupported("this agent has no extended card")),
        };
        Ok(Reply::Whole(exchange.response(result)))
    }
}

/// Whether `historyLength` asks for the one message that a task has.
fn wants_history(params: &Value) -> Result<bool, RpcError> {
    Ok(message::optional(params, ("historyLength", "a number from 0"), Value::as_u64)? != Some(0))
}

impl Exchange {
    fn response(&self, result: Value) -> String {
        json!({"jsonrpc": "2.0", "id": self.id, "result": result}).to_string()
    }

    /// The caller's task with this id.
    async fn task(&self, id: Id) -> Result<Task, RpcError> {
        let list =
            queue::full::Calls { queue: self.queue.clone(), task: Some(id.task), ..Default::default() };
        let call = self.space.send(&list).await?.calls.pop();
        call.and_then(|call| Task::of(call, id.round)).ok_or_else(RpcError::no_task)
    }

    async fn get(&self, params: &Value) -> Result<Value, RpcError> {
        let (id, has_history) = (Id::read(params, "id")?, wants_history(params)?);
        Ok(self.version.task(self.snapshot(self.task(id).await?, has_history).await?))
    }

    async fn cancel(&self, params: &Value) -> Result<Value, RpcError> {
        let id = Id::read(params, "id")?;
        if self.task(id).await?.has_ended() {
            return Err(RpcError::not_cancelable());
        }
        let cancel =
            queue::Cancel { tasks: vec![id.task], reason: Some("by its caller".into()), replaced_by: None };
        if self.space.send(&cancel).await?.tasks.is_empty() {
            return Err(RpcError::not_cancelable());
        }
        self.get(params).await
    }

    async fn subscribe(self, params: &Value) -> Result<Reply, RpcError> {
        let task = self.task(Id::read(params, "id")?).await?;
        if task.has_ended() {
            return Err(RpcError::unsupported("the task has ended; get it instead"));
        }
        Ok(self.stream(task, true))
    }
}
