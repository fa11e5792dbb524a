//! Finds the member behind a request over HTTP, and keeps it between requests.
//!
//! **The agent** is named by, in this order: the argument `as`, the header `Synod-Agent`, the protocol session (until 2025-11-25).
//! Without sessions, an unnamed caller may use read-only tools and `join`; it sends the returned `handle` as `as` from then on.
//!
//! **State in this process may be lost**, such as which mail was delivered. Sessions, tasks and locks belong to the node.
//! After a restart a caller continues with its handle or header, and gets unacknowledged mail again.

use super::calls::Call;
use super::{Answered, Bearer, KEPT_MAX, SESSION, TTL, cached};
use crate::error::ToolError;
use crate::locked;
use crate::member::{Find, Member, Wish};
use crate::server::{Members, Server};
use crate::tools::Group;
use hyper::HeaderMap;
use hyper::http::request::Parts;
use rmcp::RoleServer;
use rmcp::model::JsonObject;
use rmcp::service::RequestContext;
use serde_json::Value;
use std::collections::HashMap;
use std::convert::Infallible;
use std::io;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, OnceLock};
use std::time::{Duration, Instant};
use synod_client::{Options, Synod};
use tokio::sync::watch;
use tokio_util::sync::CancellationToken;

/// How long a call waits for the node, which is this process.
const PATIENCE: Duration = Duration::from_secs(5);
/// Members kept for one token, so that one credential cannot use up the limit.
const MEMBERS_MAX: usize = 256;
/// The longest `as`, in bytes: the longest name, an @ and a session number.
const AS_MAX: usize = 220;

/// Returns a function that makes the server of each protocol session, or of each request without one.
pub(super) fn servers(data: &Path) -> impl Fn() -> io::Result<Server> + use<> {
    let registry =
        Arc::new(Registry { data: data.to_owned(), kept: Mutex::default(), clients: Mutex::default() });
    let connections = Arc::new(());
    move || {
        if Arc::strong_count(&connections) > KEPT_MAX {
            return Err(io::Error::other("too many open sessions; end some, or try again later"));
        }
        let connection =
            Connection { registry: registry.clone(), own: OnceLock::new(), _count: connections.clone() };
        Ok(Server(Box::new(connection)))
    }
}

/// State kept between requests.
struct Registry {
    /// The node's data directory, which has its address and certificate.
    data: PathBuf,
    /// Members without a protocol session, and their last call.
    kept: Mutex<HashMap<Key, (Arc<Member>, Instant)>>,
    /// One SDK client per token, so that connections are reused.
    clients: Mutex<HashMap<String, (Synod, Instant)>>,
}

/// Token, space, and name or handle. The token is part of the key, so no other credential gets the member.
type Key = (String, String, String);

impl Registry {
    fn client(&self, token: &str) -> Result<Synod, ToolError> {
        cached(&mut locked(&self.clients), token.to_owned(), || {
            let options = Options {
                data: Some(self.data.clone()),
                token: Some(token.to_owned()),
                patience: PATIENCE,
                ..Options::default()
            };
            Synod::connect_lean(options).map_err(ToolError::from)
        })
    }

    fn member(
        self: &Arc<Self>,
        caller: &Bearer,
        name: Option<&str>,
        instance: String,
        must_join: bool,
    ) -> Arc<Member> {
        let (registry, token, space) = (self.clone(), caller.token.clone(), caller.space.clone());
        let find: Find = Box::new(move || {
            let found = registry.client(&token).map(|synod| synod.space(&space));
            Box::pin(std::future::ready(found))
        });
        let wish = Wish {
            name: name.map(str::to_owned),
            instance,
            capabilities: Vec::new(),
            queue: caller.queue.clone(),
            ttl: TTL,
            beats: false,
            resumes: true,
            must_join,
            seat: None,
            paths: None,
            obvious: caller.space != "default",
            unasked: crate::member::UNASKED,
            lives: None,
            warning: None,
        };
        Member::new(find, wish)
    }

    /// The member with this name or handle.
    fn named(self: &Arc<Self>, caller: &Bearer, name: &str) -> Arc<Member> {
        let key = (caller.token.clone(), caller.space.clone(), name.to_owned());
        if let Some((member, used)) = locked(&self.kept).get_mut(&key) {
            *used = Instant::now();
            return member.clone();
        }
        self.member(caller, Some(name), "mcp".into(), false)
    }

    /// Keeps a member whose call succeeded, for its next call.
    fn keep(&self, caller: &Bearer, name: String, member: &Arc<Member>) {
        let mut kept = locked(&self.kept);
        let key = (caller.token.clone(), caller.space.clone(), name);
        let now = Instant::now();
        if !kept.contains_key(&key)
            && kept.keys().filter(|(token, ..)| *token == key.0).count() >= MEMBERS_MAX
        {
            kept.retain(|(token, ..), (_, used)| *token != key.0 || now.duration_since(*used) < TTL * 2);
            if kept.keys().filter(|(token, ..)| *token == key.0).count() >= MEMBERS_MAX {
                return;
            }
        }
        let _ = cached(&mut kept, key, || Ok::<_, Infallible>(member.clone()));
    }
}

/// One protocol session, or one request without a session.
struct Connection {
    registry: Arc<Registry>,
    /// The member of this session, and the token that opened it.
    own: OnceLock<(Arc<Member>, String)>,
    _count: Arc<()>,
}

impl Members for Connection {
    fn cancelled(&self, context: &RequestContext<RoleServer>) -> CancellationToken {
        let either = context.ct.child_token();
        let parts = context.extensions.get::<Parts>();
        if let Some(Answered(gone)) = parts.and_then(|parts| parts.extensions.get::<Answered>()).cloned() {
            let cancelled = either.clone();
            tokio::spawn(async move {
                tokio::select! {
                    () = gone.cancelled() => cancelled.cancel(),
                    () = cancelled.cancelled() => {}
                }
            });
        }
        either
    }

    fn connected(&self, context: &RequestContext<RoleServer>) -> Option<watch::Receiver<bool>> {
        Some(context.extensions.get::<Parts>()?.extensions.get::<Arc<Call>>()?.connected())
    }

    fn member(
        &self,
        context: &RequestContext<RoleServer>,
        args: &mut JsonObject,
    ) -> Result<Arc<Member>, ToolError> {
        let (caller, headers) = request(context)?;
        let named = match args.remove("as") {
            None | Some(Value::Null) => caller.agent.clone(),
            Some(Value::String(name)) => Some(name),
            Some(_) => {
                return Err(ToolError::invalid("`as` takes the `handle` that join returned, as a text"));
            }
        };
        if let Some(name) = named {
            check_as(&name)?;
            return Ok(self.registry.named(caller, &name));
        }
        let session = headers.get(SESSION).and_then(|id| id.to_str().ok());
        let (own, token) = self.own.get_or_init(|| {
            // All agents can read the instance, so it must not contain the session's id.
            let instance = session.map_or_else(
                || "mcp".into(),
                |id| format!("mcp:{}", &blake3::hash(id.as_bytes()).to_hex()[..16]),
            );
            (self.registry.member(caller, None, instance, session.is_none()), caller.token.clone())
        });
        if *token != caller.token {
            return Err(ToolError::new(
                "denied",
                "this session belongs to another credential; open your own session, then call join {}",
            ));
        }
        Ok(own.clone())
    }

    fn groups(&self, context: &RequestContext<RoleServer>) -> Vec<Group> {
        request(context).map(|(caller, _)| caller.groups.clone()).unwrap_or_default()
    }

    fn by_argument(&self) -> bool {
        true
    }

    fn called(&self, context: &RequestContext<RoleServer>, member: &Arc<Member>) {
        let Ok((caller, _)) = request(context) else { return };
        // An agent that joined without a session calls again with its handle; others with the same name as now.
        let name = match member.wish.must_join {
            true => member.handle(),
            false => member.wish.name.clone(),
        };
        if let Some(name) = name {
            self.registry.keep(caller, name, member);
        }
    }
}

/// Rejects an `as` that is not valid before it is stored or sent.
fn check_as(name: &str) -> Result<(), ToolError> {
    let why = match name {
        _ if name.len() > AS_MAX => format!("`as` has {} bytes; the limit is {AS_MAX}", name.len()),
        _ if name.chars().any(char::is_control) => "`as` has a control character".to_owned(),
        _ => return Ok(()),
    };
    Err(ToolError::invalid(why)
        .then("call join with your `name` and without `as`, then send the returned `handle` as `as`"))
}

impl Drop for Connection {
    /// The protocol session has ended: the member leaves, which releases what it holds.
    fn drop(&mut self) {
        if let Some((member, _)) = self.own.take()
            && !member.wish.must_join
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            member.end_waits();
            runtime.spawn(async move { member.leave().await });
        }
    }
}

/// The caller and headers of the HTTP request.
fn request(context: &RequestContext<RoleServer>) -> Result<(&Bearer, &HeaderMap), ToolError> {
    let parts = context.extensions.get::<Parts>();
    let found = parts.and_then(|parts| Some((parts.extensions.get::<Bearer>()?, &parts.headers)));
    found.ok_or_else(|| ToolError::new("unavailable", "the request has no HTTP headers"))
}
