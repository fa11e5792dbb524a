//! `/a2a`: exposed queues as agents of A2A, and their cards.
//!
//! Host, speed, size and token are checked here; `synod-a2a` handles the messages.
//! Behind a proxy, the addresses in cards follow `X-Forwarded-Proto`, `X-Forwarded-Host` and `X-Forwarded-Prefix`. They go only to the client that the headers came with.

use super::Server;
use super::answer::receive;
use super::connection::guard;
use super::connection::pace::{Pace, Phase};
use super::shares::{Party, Pool};
use super::wire::body::{Body, Stream};
use super::wire::problem::{No, Problem, invalid};
use super::wire::{from_wire, to_wire};
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{self, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Response, StatusCode};
use serde_json::{Value, json};
use std::sync::Arc;
use synod_a2a::{Held, Host, Later, Reply, Request, RpcError, Version, card};
use synod_client::verbs::{Field, queue as verbs};
use synod_client::{Error, Trace};
use synod_core::machines::queue::{ListCards, Query};
use synod_node::node::Handle;
use synod_node::support::task::spawn;
use tokio::sync::watch;

/// Room in a request for what is not stored with the message, in bytes.
const ENVELOPE_BYTES: usize = 64 << 10;
/// A message is held as it came, as parts, and as a command.
const COPIES: usize = 4;
/// How long a client may use a card without asking again, in seconds.
const CARD_SECONDS: u32 = 60;

/// The node as one caller's requests see it.
struct Share {
    memory: Arc<Pool>,
    party: Party,
    stopping: watch::Receiver<bool>,
}

impl Host for Share {
    fn hold(&self, bytes: usize) -> Option<Held> {
        Some(Box::new(self.memory.take(&self.party, self.memory.at_most(bytes))?))
    }

    fn hold_soon(&self, bytes: usize) -> Later<'_, Option<Held>> {
        Box::pin(async move {
            Some(Box::new(self.memory.take_soon(&self.party, self.memory.at_most(bytes)).await?) as Held)
        })
    }

    fn stopped(&self) -> Later<'_, ()> {
        Box::pin(async { drop(self.stopping.clone().wait_for(|stopping| *stopping).await) })
    }
}

/// All values of a header as one list.
fn listed(parts: &Parts, name: &str) -> String {
    parts.headers.get_all(name).iter().filter_map(|value| value.to_str().ok()).collect::<Vec<_>>().join(",")
}

fn said<'p>(parts: &'p Parts, name: &str) -> Option<&'p str> {
    // Each proxy appends its value; the first is that of the client.
    Some(parts.headers.get(name)?.to_str().ok()?.split(',').next()?.trim()).filter(|value| !value.is_empty())
}

fn parameter<'p>(parts: &'p Parts, name: &str) -> Option<&'p str> {
    let mut pairs = parts.uri.query()?.split('&').filter_map(|pair| pair.split_once('='));
    pairs.find(|(own, _)| own.eq_ignore_ascii_case(name)).map(|(_, value)| value)
}

fn version(parts: &Parts) -> &str {
    said(parts, "a2a-version").or_else(|| parameter(parts, "a2a-version")).unwrap_or_default()
}

fn respond(reply: Reply, pace: &Arc<Pace>) -> Response<Body> {
    let (mut response, is_events) = match reply {
        Reply::Whole(json) => (Response::new(Body::full(json)), false),
        Reply::Error { error, body, is_events } => {
            let mut response = Response::new(Body::full(body));
            *response.status_mut() = StatusCode::from_u16(error.status).unwrap_or_default();
            let seconds = error.retry_after_ms.map(|ms| ms.div_ceil(1_000).max(1));
            response
                .headers_mut()
                .extend(seconds.map(|seconds| (header::RETRY_AFTER, HeaderValue::from(seconds))));
            (response, is_events)
        }
        Reply::Later { is_events, pieces, work } => {
            spawn(work);
            (to_wire::events(Stream::new(pieces, Arc::default(), pace)), is_events)
        }
    };
    let kind = if is_events { "text/event-stream" } else { "application/json" };
    response.headers_mut().insert(header::CONTENT_TYPE, HeaderValue::from_static(kind));
    response
}

/// Refuses a request whose body was not read.
fn unread(error: RpcError, expects_events: bool, pace: &Arc<Pace>) -> Response<Body> {
    let mut response = respond(Reply::refusal(error, None, expects_events), pace);
    response.headers_mut().insert(header::CONNECTION, HeaderValue::from_static("close"));
    response
}

/// The same if its caller has used up its share.
pub(super) fn busy(pace: &Arc<Pace>) -> Response<Body> {
    unread(RpcError::busy(), false, pace)
}

/// Reads a body to its end, because most clients read no response before that.
async fn discard(mut incoming: Incoming, pace: &Pace) {
    pace.enter(Phase::Body);
    while let Some(Ok(_)) = incoming.frame().await {}
}

/// A card or the directory, unless the client has it already.
fn cacheable(json: String, parts: &Parts) -> Response<Body> {
    let (tag, known) =
        (format!("\"{}\"", &blake3::hash(json.as_bytes()).to_hex()[..32]), listed(parts, "if-none-match"));
    let mut response = to_wire::json(Body::full(json));
    if known == "*" || known.contains(&tag) {
        (*response.status_mut(), *response.body_mut()) = (StatusCode::NOT_MODIFIED, Body::empty());
    }
    let scope = if parts.headers.contains_key(header::AUTHORIZATION) { "private" } else { "public" };
    let headers = [
        (header::ETAG, tag),
        (header::CACHE_CONTROL, format!("{scope}, max-age={CARD_SECONDS}")),
        (
            header::VARY,
            "A2A-Version, Authorization, X-Forwarded-Proto, X-Forwarded-Host, X-Forwarded-Prefix".into(),
        ),
    ];
    response
        .headers_mut()
        .extend(headers.into_iter().filter_map(|(name, it)| Some((name, HeaderValue::try_from(it).ok()?))));
    response
}

fn no_agent() -> No {
    Problem::of("not_found", "no such agent is exposed to you; see the directory of the space, /a2a/SPACE/")
}

impl Server {
    /// The space, if the request has a token for it. A member that lacks the space, or the newest rights, leaves the check to the leader.
    async fn admit_to(&self, space: &str, parts: &Parts) -> Result<Option<Handle>, No> {
        let (hash, handle) = (guard::token(&parts.headers)?, self.node.handle(space).ok());
        if handle.as_ref().is_some_and(|handle| handle.principal(&hash).is_some()) {
            return Ok(handle);
        }
        if !self.node.is_member() {
            return Err(guard::unauthenticated());
        }
        let client = self.agents.client(guard::bearer(&parts.headers)?).map_err(problem)?;
        match client.space(space).send(&synod_client::verbs::space::Me {}).await {
            Ok(_) => Ok(handle),
            Err(Error::Refused(_)) => Err(guard::unauthenticated()),
            Err(fault) => Err(problem(fault)),
        }
    }

    /// Handles a request of JSON-RPC.
    pub(crate) async fn agent(
        &self,
        (space, queue): (&str, &str),
        pace: &Arc<Pace>,
        parts: &Parts,
        incoming: Incoming,
    ) -> Result<Response<Body>, No> {
        let handle = self.admit_to(space, parts).await?;
        let pushes = handle.as_ref().is_none_or(Handle::has_webhooks);
        let most =
            handle.map_or(self.limits.body_max_bytes, |it| 2 * it.body_max() as usize + ENVELOPE_BYTES);
        let accepts_events = listed(parts, "accept").contains("text/event-stream");
        let large = |status| {
            let error = RpcError::request("the request is too large; send large content as a URL");
            Ok(unread(error.with_status(status), accepts_events, pace))
        };
        let Ok(announced) = from_wire::announced(&parts.headers, self.limits.body_max_bytes) else {
            return large(413);
        };
        from_wire::is_json(&parts.headers)?;
        let host = Arc::new(Share {
            memory: self.pools.relays.clone(),
            party: pace.party(),
            stopping: self.stopping(),
        });
        let length = announced.unwrap_or(most.min(self.limits.body_max_bytes));
        let weight = COPIES * length.saturating_sub(self.limits.body_small_bytes());
        let held = if length <= most { host.hold_soon(weight).await } else { None };
        if held.is_none() {
            discard(incoming, pace).await;
            return if length > most { large(200) } else { Ok(busy(pace)) };
        }
        let body = match receive(incoming, length, pace).await {
            Err(no) if no.status() == StatusCode::PAYLOAD_TOO_LARGE => return large(200),
            body => body?,
        };
        let (token, trace) = (guard::bearer(&parts.headers)?, Trace::read(|name| Some(listed(parts, name))));
        let request = Request {
            token,
            space,
            queue,
            version: version(parts),
            accepts_events,
            trace,
            pushes,
            body,
            held,
            host,
        };
        match self.agents.answer(request).await {
            Reply::Error { error, .. } if error.status == 401 => Err(guard::unauthenticated()),
            reply => Ok(respond(reply, pace)),
        }
    }

    /// The card of a queue, or a page of the cards that the client may read.
    pub(crate) async fn cards(
        &self,
        space: &str,
        queue: Option<&str>,
        parts: &Parts,
    ) -> Result<Response<Body>, No> {
        let after =
            parameter(parts, "after").map(|it| percent_encoding::percent_decode_str(it).decode_utf8_lossy());
        let list = verbs::Cards { queue: queue.map(Into::into), after: after.map(Into::into), limit: None };
        let has_token = parts.headers.contains_key(header::AUTHORIZATION);
        let mut page = self.public_cards(space, &list).await;
        if has_token && (queue.is_none() || page.cards.is_empty()) {
            self.admit_to(space, parts).await?;
            let client = self.agents.client(guard::bearer(&parts.headers)?).map_err(problem)?;
            page = client.space(space).send(&list).await.map_err(problem)?;
        } else if page.cards.is_empty() {
            // The same for a private card, and for a queue or space that does not exist.
            guard::bearer(&parts.headers)?;
        }
        // A client of a later version chooses from the interfaces.
        let (version, base) = (Version::named(version(parts)).unwrap_or(Version::One), self.base(parts)?);
        let pushes = self.node.handle(space).map_or(true, |handle| handle.has_webhooks());
        let mut cards = page
            .cards
            .iter()
            .map(|it| card::card(it, &card::address(&base, space, &it.queue), version, pushes));
        let json = match queue {
            Some(_) => cards.next().ok_or_else(no_agent)?,
            None => json!({"cards": cards.collect::<Vec<_>>(), "next": page.next}),
        };
        Ok(cacheable(json.to_string(), parts))
    }

    /// A page of public cards, from the state of this node.
    async fn public_cards(&self, space: &str, list: &verbs::Cards) -> verbs::CardsReply {
        let (mut public, mut after) = (verbs::CardsReply::default(), list.after.clone());
        let Ok(handle) = self.node.handle(space).map(Handle::stale) else { return public };
        let Some(admin) = handle.admin() else { return public };
        loop {
            let query = Query::Cards(ListCards {
                queue: list.queue.as_deref(),
                after: after.as_deref(),
                limit: None,
            });
            let page = handle.look::<Value>(&admin, |bytes| query.put(bytes)).await.unwrap_or_default();
            let page = verbs::CardsReply::read(page).unwrap_or_default();
            public.cards.extend(page.cards.into_iter().filter(|card| card.access == "public"));
            after = page.next;
            if after.is_none() || !public.cards.is_empty() {
                // The cursor must not name a private queue.
                public.next = after.and(public.cards.last()).map(|last| last.queue.clone());
                return public;
            }
        }
    }

    /// The address under which the client reaches this node.
    fn base(&self, parts: &Parts) -> Result<String, No> {
        let scheme =
            said(parts, "x-forwarded-proto").unwrap_or(if self.tls.is_some() { "https" } else { "http" });
        let host = said(parts, "x-forwarded-host").or_else(|| said(parts, "host")).unwrap_or_default();
        let prefix = said(parts, "x-forwarded-prefix").unwrap_or_default().trim_matches('/');
        let base = format!("{scheme}://{host}/{prefix}").trim_end_matches('/').to_owned();
        match ["http", "https"].contains(&scheme) && base.parse::<hyper::Uri>().is_ok() {
            true => Ok(base),
            false => {
                Err(invalid("the headers `X-Forwarded-…` give no valid address; correct them in the proxy"))
            }
        }
    }
}

fn problem(error: Error) -> No {
    match error.code() {
        Some("unauthenticated") => guard::unauthenticated(),
        Some(_) => no_agent(),
        None => Problem::of("unavailable", "the agent is unavailable; try again later").retry_after(1_000),
    }
}
