//! `/mcp`: the MCP server, with the same access checks as the rest of the API.
//!
//! Host, origin, size, speed and token are checked here; `synod-mcp` handles the messages.
//! Options can be set in the URL, which every client lets users configure: `/mcp?space=NAME&queue=NAME&tools=work,share,flow&as=AGENT`.

use super::Server;
use super::connection::guard;
use super::connection::pace::Pace;
use super::wire::body::Body;
use super::wire::from_wire::RequestOptions;
use super::wire::problem::{No, Problem, invalid};
use bytes::Bytes;
use hyper::body::Incoming;
use hyper::http::request::Parts;
use hyper::{Method, Response};
use std::sync::Arc;
use synod_mcp::http::Bearer;
use synod_mcp::tools::Group;
use synod_node::node::Handle;
use synod_node::support::task::Work;

impl Server {
    pub(crate) async fn model_context(
        &self,
        pace: &Arc<Pace>,
        parts: &Parts,
        incoming: Incoming,
        announced: Option<usize>,
    ) -> Result<Response<Body>, No> {
        let token = self.authenticate(&parts.headers)?;
        let caller = caller(parts, || self.home())?;
        let body = match parts.method {
            Method::POST => self.body(&parts.headers, incoming, announced, pace).await?,
            _ => Bytes::new(),
        };
        // A call ends with an error when its requests to the node do. The stream of a GET has no such requests.
        let space = (parts.method == Method::GET).then(|| self.space_of(&token, &caller.space)).flatten();
        let ended = space.map(|space| Box::pin(async move { space.ended().await }) as Work);
        let response = self.mcp.answer(caller, parts.clone(), body).await;
        Ok(response.map(|body| Body::Mcp(body, pace.clone(), ended)))
    }

    /// A space in which the token is valid, if possible that of this name.
    fn space_of(&self, token: &[u8; 32], name: &str) -> Option<Handle> {
        let mut spaces = self.node.handle(name).into_iter().chain(self.node.handles());
        spaces.find(|space| space.principal(token).is_some()).map(|space| space.with_token(*token))
    }

    /// The default space: the only one, or `default`.
    fn home(&self) -> String {
        let mut spaces = self.node.spaces();
        match spaces.len() {
            1 => spaces.remove(0),
            _ => "default".into(),
        }
    }
}

/// The options of the caller from headers and URL.
fn caller(parts: &Parts, home: impl FnOnce() -> String) -> Result<Bearer, No> {
    let options = RequestOptions::read(&parts.headers, parts.uri.query())?;
    let mut caller = Bearer {
        token: guard::bearer(&parts.headers)?.to_owned(),
        space: String::new(),
        agent: options.agent.map(|agent| agent.into_owned()),
        queue: "work".into(),
        groups: Vec::new(),
    };
    for (name, value) in options.words {
        match name.as_str() {
            "space" => caller.space = value,
            "queue" => caller.queue = value,
            "tools" => {
                for word in value.split(',').filter(|word| !word.is_empty()) {
                    caller.groups.push(Group::named(word).ok_or_else(|| unknown_group(word))?);
                }
            }
            _ => {
                return Err(Problem::unknown_parameter(
                    &name,
                    "/mcp; it takes `space`, `queue`, `tools` and `as`",
                ));
            }
        }
    }
    if caller.space.is_empty() {
        caller.space = home();
    }
    Ok(caller)
}

fn unknown_group(word: &str) -> No {
    let known: Vec<&str> = Group::OPTIONAL.iter().map(|(name, ..)| *name).collect();
    invalid(format!("no tool group `{}`; use {}", word.escape_debug(), known.join(", ")))
}
