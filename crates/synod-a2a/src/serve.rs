//! Serves the JSON-RPC requests for an exposed queue.
//!
//! ```text
//!   body ─▶ size, JSON, envelope, version ─▶ method ─┬─▶ one response
//!                                                    └─▶ send, stream, subscribe: follows the task (`follow`)
//! ```
//!
//! All requests go to the node over loopback with the caller's token, so they work on every member of a cluster.
//!
//! Modules: `exchange` (requests to the node), `send`, `follow` (waits), `stream`, `view` (what each client gets of a result), `list`, `hooks` (push configurations).

mod exchange;
mod follow;
mod hooks;
mod list;
mod send;
mod stream;
mod view;

use crate::error::RpcError;
use crate::fields::Fields;
use crate::task::Id;
use crate::version::{Method, Version};
use bytes::Bytes;
use exchange::Exchange;
use serde_json::value::RawValue;
use std::collections::HashMap;
use std::path::{Path, PathBuf};
use std::pin::Pin;
use std::sync::{Arc, Mutex, PoisonError};
use synod_client::verbs::queue;
use synod_client::{Error, Options, Synod, Trace};
use tokio::sync::mpsc;
use view::View;

/// The longest id of a request, in bytes. Each event of a stream repeats it.
const ID_MAX: usize = 1_024;
/// How many clients are kept, one for each token.
const CLIENTS_MAX: usize = 1_024;

/// The exposed queues of a node.
pub struct Agents {
    data: PathBuf,
    clients: Mutex<HashMap<String, Synod>>,
}

/// A boxed future.
pub type Later<'a, T> = Pin<Box<dyn Future<Output = T> + Send + 'a>>;

/// Memory that counts as used until this is dropped.
pub type Held = Box<dyn Send + Sync>;

/// What the node gives to the requests of one caller.
pub trait Host: Send + Sync {
    /// Reserves memory, if the caller's share has so much.
    fn hold(&self, bytes: usize) -> Option<Held>;
    /// The same after a short wait.
    fn hold_soon(&self, bytes: usize) -> Later<'_, Option<Held>>;
    /// Resolves when the node stops.
    fn stopped(&self) -> Later<'_, ()>;
}

/// A request to an agent. The HTTP API has checked that the token is valid in the space.
pub struct Request<'r> {
    /// The bearer token.
    pub token: &'r str,
    /// The space.
    pub space: &'r str,
    /// The queue.
    pub queue: &'r str,
    /// The value of `A2A-Version`; empty without one.
    pub version: &'r str,
    /// Whether its header `Accept` asks for server-sent events.
    pub accepts_events: bool,
    /// The headers of its trace.
    pub trace: Trace,
    /// Whether the space sends push notifications.
    pub pushes: bool,
    /// The body.
    pub body: Bytes,
    /// The memory for the body and its copies.
    pub held: Option<Held>,
    /// The node.
    pub host: Arc<dyn Host>,
}

/// The response to a request.
pub enum Reply {
    /// A result as JSON.
    Whole(Bytes),
    /// A refusal.
    Error {
        /// It has the status.
        error: RpcError,
        /// The body.
        body: String,
        /// Whether the body is a server-sent event, and not JSON.
        is_events: bool,
    },
    /// A body that is sent while it is made.
    Later {
        /// Whether it consists of server-sent events; otherwise it is JSON after white space.
        is_events: bool,
        /// Its pieces. An empty one marks the end of a whole body.
        pieces: mpsc::Receiver<Bytes>,
        /// Makes them. It ends when `pieces` is dropped.
        work: Later<'static, ()>,
    },
}

impl Reply {
    /// Refuses the request with this id. With the status 200, a client that expects events reads nothing else.
    pub fn refusal(error: RpcError, id: Option<&RawValue>, expects_events: bool) -> Reply {
        let (json, is_events) =
            (error.response(id.unwrap_or(RawValue::NULL)), expects_events && error.status == 200);
        Reply::Error { body: if is_events { stream::framed(json, None) } else { json }, error, is_events }
    }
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
    pub fn answer<'a>(&'a self, mut request: Request<'a>) -> Later<'a, Reply> {
        Box::pin(async move {
            let (body, accepts_events) = (std::mem::take(&mut request.body), request.accepts_events);
            let sent = match parse(&body) {
                Ok(sent) => Fields::of(sent).unwrap_or_default(),
                Err(error) => {
                    return Reply::refusal(RpcError::parse(format!("invalid JSON: {error}")), None, false);
                }
            };
            let id = sent
                .any("id")
                .filter(|id| id.get().len() <= ID_MAX && !id.get().starts_with(['{', '[', 't', 'f']));
            let (version, method) = match method(&sent, id, request.version) {
                Ok(both) => both,
                Err(error) => return Reply::refusal(error, id, false),
            };
            let expects_events = accepts_events && matches!(method, Method::Stream | Method::Subscribe);
            let answered = async {
                let (pushes, client) = (request.pushes, self.client(request.token)?);
                let exchange = Exchange::new(&client, request, version, id.unwrap_or(RawValue::NULL));
                exchange.carry_out(method, &sent.object("params")?, pushes).await
            };
            answered.await.unwrap_or_else(|error| Reply::refusal(error, id, expects_events))
        })
    }
}

fn parse(body: &[u8]) -> Result<&RawValue, String> {
    let body = body.strip_prefix("\u{feff}".as_bytes()).unwrap_or(body);
    let sent: &RawValue = synod_values::json::raw(body).map_err(|error| error.to_string())?;
    match synod_values::json::paired(sent.get()) == sent.get() {
        true => Ok(sent),
        false => Err("a text has half of a surrogate pair".into()),
    }
}

fn method(sent: &Fields<'_>, id: Option<&RawValue>, version: &str) -> Result<(Version, Method), RpcError> {
    let (Ok(Some("2.0")), Some(_), Ok(Some(name))) =
        (sent.get("jsonrpc", ""), id, sent.get::<String>("method", ""))
    else {
        return Err(RpcError::request(
            "send one object with `\"jsonrpc\": \"2.0\"`, `id`, `method` and `params`",
        ));
    };
    let version = Version::named(version)?;
    Ok((version, version.method(&name)?))
}

impl Exchange {
    async fn carry_out(self, method: Method, params: &Fields<'_>, pushes: bool) -> Result<Reply, RpcError> {
        match method {
            Method::Send | Method::Stream => self.send(params, method == Method::Stream).await,
            Method::Subscribe => self.subscribe(params).await,
            Method::Get => self.get(params).await,
            Method::Cancel => self.cancel(params).await,
            Method::List => self.list(params).await,
            Method::ExtendedCard => Err(RpcError::unsupported("this agent has no extended card")),
            _ if !pushes => Err(RpcError::no_push()),
            Method::SetHook => Ok(self.whole(self.set_hook(params).await?)),
            Method::GetHook => Ok(self.whole(self.get_hook(params).await?)),
            Method::ListHooks => Ok(self.whole(self.list_hooks(params).await?)),
            Method::DeleteHook => Ok(self.whole(self.delete_hook(params).await?)),
        }
    }

    async fn get(&self, params: &Fields<'_>) -> Result<Reply, RpcError> {
        let (id, view) = (Id::read(params, "id")?, View::read(params, self.version)?);
        Ok(self.whole(self.version.task(self.snapshot(id, &view).await?)))
    }

    async fn cancel(&self, params: &Fields<'_>) -> Result<Reply, RpcError> {
        let id = Id::read(params, "id")?;
        if self.brief(id).await?.has_ended() {
            return Err(RpcError::not_cancelable());
        }
        let cancel = queue::Cancel {
            tasks: vec![id.task],
            reason: Some("by its caller".into()),
            ..Default::default()
        };
        if self.space.send(&cancel).await?.tasks.is_empty() {
            return Err(RpcError::not_cancelable());
        }
        self.get(params).await
    }

    async fn subscribe(self, params: &Fields<'_>) -> Result<Reply, RpcError> {
        let (task, view) = (self.brief(Id::read(params, "id")?).await?, View::read(params, self.version)?);
        if task.has_ended() {
            return Err(RpcError::unsupported("the task has ended; get it instead"));
        }
        // In 0.3, a question is a final event.
        let is_patient = task.is_asking() && self.version == Version::One;
        Ok(self.stream(task, view, stream::Begin::Snapshot { is_patient }))
    }
}
