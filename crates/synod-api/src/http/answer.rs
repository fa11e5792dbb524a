//! Handles one request.

use super::admin::health;
use super::caller::Admitted;
use super::connection::pace::{Pace, Phase};
use super::connection::tls::TlsServer;
use super::connection::{cors, guard};
use super::members::peer::Via;
use super::members::{forward, relay};
use super::routes::{self, Route};
use super::shares::{self, Held, Party};
use super::streams::{events, subscribe};
use super::wire::body::Body;
use super::wire::from_wire::RequestOptions;
use super::wire::problem::{No, Problem, invalid};
use super::wire::to_wire::Reply;
use super::wire::{from_wire, to_wire};
use super::{Server, console, openapi};
use bytes::Bytes;
use hyper::body::Incoming;
use hyper::header::{CONNECTION, HeaderMap, HeaderValue};
use hyper::http::request::Parts;
use hyper::{Method, Request, Response};
use std::convert::Infallible;
use std::future::Future;
use std::net::SocketAddr;
use std::sync::Arc;
use synod_core::catalogue::Spec;
use synod_core::json;
use synod_node::node::{Answer, Fault, Handle, NodeStatus, Settled, StartError, encode_query};
use synod_node::support::task::blocking;

/// The longest body of a request that administers the node, in bytes.
const ADMIN_BYTES: usize = 64 << 10;

/// Answers one request; errors become responses.
pub(crate) async fn exchange(
    server: Arc<Server>,
    pace: Arc<Pace>,
    peer: SocketAddr,
    via: Via,
    request: Request<Incoming>,
) -> Result<Response<Body>, Infallible> {
    pace.enter(Phase::Busy);
    pace.serves(None);
    let (mut parts, incoming) = request.into_parts();
    server.authorize(&mut parts);
    let origin = server.origins.allowed(&parts.headers).cloned();
    let answered = server.answer(&pace, (peer, via), &parts, incoming, origin.is_some()).await;
    let answered = answered.map_err(|no| if pace.party().is_some() { no.for_outsider() } else { no });
    let mut response = server.finish(answered, peer, &parts);
    if let Some(origin) = origin {
        cors::expose(response.headers_mut(), origin);
    }
    let goes_on = match response.body() {
        Body::Full(..) => false,
        Body::Stream(_) => true,
        Body::Mcp(body, ..) => !hyper::body::Body::is_end_stream(body),
        Body::Forwarded(answer, _) => !hyper::body::Body::is_end_stream(&answer.0),
    };
    if !goes_on {
        pace.enter(Phase::Leaving);
    }
    Ok(response)
}

impl Server {
    /// Turns an error into a response, and counts it.
    pub(crate) fn finish(
        &self,
        answered: Result<Response<Body>, No>,
        peer: SocketAddr,
        parts: &Parts,
    ) -> Response<Body> {
        let mut response = answered.unwrap_or_else(|no| {
            self.audit.note(&self.node, peer, parts, guard::token(&parts.headers).ok(), &no);
            no.response(parts.uri.query().is_some_and(|query| query.contains("pretty")))
        });
        self.counts.response(response.status());
        if self.is_stopping() {
            response.headers_mut().insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }

    async fn answer(
        &self,
        pace: &Arc<Pace>,
        (peer, via): (SocketAddr, Via),
        parts: &Parts,
        incoming: Incoming,
        is_allowed: bool,
    ) -> Result<Response<Body>, No> {
        if via != Via::Public
            && let Some(number) = parts.headers.get(relay::NUMBER)
        {
            pace.relays(self.relayed.clone(), number.clone());
        }
        if let Via::Members(certificate) = via
            && parts.uri.path().starts_with("/peer/")
        {
            return self.peer(certificate, parts, incoming).await;
        }
        let route = routes::find(&parts.method, parts.uri.path());
        // Blobs are streamed, so only the fold limits their size.
        let announced = match &route {
            Ok(Route::Blob(..) | Route::Upload(..)) => None,
            // It refuses a large body in its own protocol.
            Ok(Route::Agent(..)) => None,
            Ok(Route::Cluster | Route::DeleteSpace) => {
                from_wire::announced(&parts.headers, ADMIN_BYTES)?.or(Some(ADMIN_BYTES))
            }
            _ => from_wire::announced(&parts.headers, self.limits.body_max_bytes)?,
        };
        let certified = |host: &str| self.tls.as_ref().is_some_and(|tls| tls.is_for(host));
        if via == Via::Public {
            self.names.check(&parts.headers, is_allowed, certified)?;
        }
        if let Some(response) = cors::preflight(&parts.method).filter(|_| is_allowed) {
            return Ok(response);
        }
        let route = route?;
        self.await_spaces(&route, parts).await;
        if self.node.is_placed()
            && let Ok(token) = guard::token(&parts.headers)
        {
            let space = match &route {
                Route::Agent(space, _) => Some(&**space),
                route => forward::space(route, parts),
            };
            let introduced = Box::pin(self.introduce(&token, space)).await;
            // These need no token, or the leader checks it.
            if !matches!(route, Route::Health | Route::Ready) && !space.is_some_and(|it| self.is_listed(it)) {
                introduced?;
            }
        }
        if !self.seat(&route, parts, pace) {
            return match route {
                Route::Agent(..) => Ok(super::a2a::busy(pace)),
                _ => Err(shares::no_room().for_outsider().close()),
            };
        }
        if let Some((space, leader)) = self.elsewhere(&route, parts, via).await? {
            return self.forward((space, &leader), parts, incoming, pace).await;
        }
        match route {
            // An upload reserves memory before the fold checks its rights.
            Route::Blob(..) | Route::Upload(..) if pace.party().is_some() => {
                Err(Problem::of("denied", "a caller has no access to blobs; send large content as a URL"))
            }
            Route::Blob(space, blob) => self.blob(pace, parts, &space, &blob, incoming).await,
            Route::Copies(space, blob) => self.copies(parts, &space, &blob).await,
            Route::Upload(space, upload) => self.upload(pace, parts, &space, upload, incoming).await,
            Route::Verb(space, spec) => {
                let caller = self.caller(parts, &space, !spec.is_query()).await?;
                caller.check(spec)?;
                let body = match parts.method {
                    Method::POST => self.body(&parts.headers, incoming, announced, pace).await?,
                    _ => Bytes::new(),
                };
                Ok(self.verb(&caller, spec, &body).await?.response(pace))
            }
            Route::First(space) => {
                let caller = self.caller(parts, &space, true).await?;
                let body = self.body(&parts.headers, incoming, announced, pace).await?;
                self.first(&caller, &body, pace).await
            }
            Route::Events(space) => {
                let Admitted { handle, principal, options } = self.caller(parts, &space, false).await?;
                if handle.is_outsider(&principal) {
                    return Err(Problem::of(
                        "denied",
                        "a caller sees no events; follow the output of your task",
                    ));
                }
                let last = parts.headers.get("last-event-id").and_then(|last| last.to_str().ok());
                let stream = events::open(self, &handle, &principal, options, last, pace)?;
                Ok(to_wire::events(stream))
            }
            Route::Subscribe(space, feed) => {
                let Admitted { handle, principal, options } = self.caller(parts, &space, false).await?;
                let last = parts.headers.get("last-event-id").and_then(|last| last.to_str().ok());
                let stream = subscribe::open(self, handle, principal, feed, &options, last, pace).await?;
                Ok(to_wire::events(stream))
            }
            Route::Table(path) => Box::pin(self.table(path, pace, parts, incoming, announced)).await,
            Route::Mcp => self.model_context(pace, parts, incoming, announced).await,
            Route::Agent(space, queue) => Box::pin(self.agent((&space, &queue), pace, parts, incoming)).await,
            Route::Cards(space, queue) => Box::pin(self.cards(&space, queue.as_deref(), parts)).await,
            Route::OpenApi => {
                let is_known = self.authenticate(&parts.headers).is_ok();
                Ok(to_wire::json(Body::full(if is_known { openapi::document() } else { openapi::public() })))
            }
            Route::Health => {
                let mut response = self.as_member(health::text("ok\n"));
                // If this is the client's own port, no proxy is in between: see `queue.attend`.
                response.headers_mut().insert("synod-client-port", peer.port().into());
                Ok(response)
            }
            Route::Ready => Ok(health::readyz(&self.seen(&parts.headers), self.certified_until())),
            Route::Metrics => {
                self.authenticate(&parts.headers)?;
                Ok(self.metrics(&parts.headers, parts.uri.query().unwrap_or_default()).await)
            }
            Route::Copy => self.copy(parts).await,
            Route::Audit => {
                let token = self.authenticate(&parts.headers)?;
                if !synod_node::node::copy::allows(&self.node, &token) {
                    let why = format!(
                        "the audit log names callers of every space, so only {} may read it; ask such a person",
                        self.operator()
                    );
                    return Err(Problem::of("denied", why));
                }
                let read = self.audit.reader();
                Ok(health::text(blocking(read).await.unwrap_or_default()))
            }
            Route::Cluster => {
                let token = self.authenticate(&parts.headers)?;
                if token != self.node.owner() && self.visible(&token).await.is_empty() {
                    return Err(Problem::of("denied", "a caller does not see the cluster; ask its operator"));
                }
                if parts.method == Method::POST {
                    let body = self.body(&parts.headers, incoming, announced, pace).await?;
                    if let Some(result) = Box::pin(self.change_members(&token, &body)).await? {
                        return Ok(to_wire::json(Body::full(result.to_string())));
                    }
                }
                Ok(to_wire::json(Body::full(self.members().await)))
            }
            Route::Spaces => {
                let token = self.authenticate(&parts.headers)?;
                Ok(to_wire::json(Body::full(Box::pin(self.list_spaces(&token)).await)))
            }
            Route::DeleteSpace => {
                let token = self.authenticate(&parts.headers)?;
                let body = self.body(&parts.headers, incoming, announced, pace).await?;
                Ok(to_wire::json(Body::full(Box::pin(self.delete_space(&token, &body)).await?)))
            }
            Route::Console(name) => {
                // Signing in needs no token, so only a small body is read.
                let length = announced.filter(|length| *length <= 1_024).unwrap_or(0);
                let body = self.body(&parts.headers, incoming, Some(length), pace).await?;
                Box::pin(self.console(name, parts, &body)).await
            }
            Route::Home => Ok(console::redirect(&parts.headers).unwrap_or_else(health::home)),
        }
    }

    /// While the node still opens its spaces: opens that of a request first, or waits for all if it has none.
    async fn await_spaces(&self, route: &Route<'_>, parts: &Parts) {
        match (route, forward::space(route, parts)) {
            (Route::Health | Route::Ready, _) => {}
            (Route::Console(_), _) | (_, None) => self.node.all_open().await,
            (_, Some(space)) if self.node.is_unopened(space) => {
                let (node, space) = (self.node.clone(), space.to_owned());
                blocking(move || drop(node.create(&space))).await;
            }
            (_, Some(space)) if self.node.handle(space).is_ok() => {}
            _ => self.node.all_open().await,
        }
    }

    /// The hash of the request's token, which must be valid in some space.
    pub(crate) fn authenticate(&self, headers: &HeaderMap) -> Result<[u8; 32], No> {
        let token = guard::token(headers)?;
        self.check_token(&token).map(|()| token)
    }

    /// The status of the node, limited to what the request's token may see.
    pub(crate) fn seen(&self, headers: &HeaderMap) -> NodeStatus {
        let token = guard::token(headers).ok();
        let reads = |space: &str| {
            let handle = self.node.handle(space);
            token.is_some_and(|token| handle.is_ok_and(|handle| handle.is_insider(&token)))
        };
        self.node.status().seen(token == Some(self.node.owner()), reads)
    }

    /// When the certificate expires, if there is one.
    pub(crate) fn certified_until(&self) -> Option<u64> {
        self.tls.as_ref().map(TlsServer::ends)
    }

    /// The caller with its space and options.
    pub(crate) async fn caller<'r>(
        &self,
        parts: &'r Parts,
        space: &str,
        may_begin: bool,
    ) -> Result<Admitted<'r>, No> {
        let token = guard::token(&parts.headers)?;
        let options = RequestOptions::read(&parts.headers, parts.uri.query())?;
        let may_begin = may_begin && !parts.headers.contains_key(super::table::NO_CREATE);
        let handle = self.space(space, &token, may_begin).await?;
        self.begun(&handle).await?;
        let caller = Admitted::new(handle, &token, options)?;
        Ok(Admitted { handle: caller.handle.with_login(parts.extensions.get()), ..caller })
    }

    /// The space of this name. The owner's first command creates a missing one.
    async fn space(&self, name: &str, token: &[u8; 32], may_begin: bool) -> Result<Handle, No> {
        let fault = match self.node.handle(name) {
            Ok(handle) => return Ok(handle),
            Err(fault) => fault,
        };
        let begins = may_begin && *token == self.node.owner();
        if !begins || !matches!(fault, Fault::NoSpace(_)) {
            // Callers without a token must not find out which spaces exist. The tokens of a space that is not served cannot be checked.
            if !matches!(fault, Fault::Unavailable(_)) {
                self.check_token(token)?;
            }
            return Err(fault.into());
        }
        let (node, name) = (self.node.clone(), name.to_owned());
        let made = blocking(move || node.create(&name)).await;
        match made {
            Some(Ok(handle)) => Ok(handle),
            Some(Err(error @ StartError::Name(_))) => Err(invalid(error.to_string())),
            // Only the owner gets here, who may know the reason.
            Some(Err(StartError::NoRoom(why))) => Err(Problem::of("exhausted", why)),
            Some(Err(error)) => {
                Err(Problem::of("unavailable", format!("could not create the space: {error}")))
            }
            None => Err(Problem::of("unavailable", "could not create the space; see the node's log output")),
        }
    }

    /// Checks that the token is valid in some space.
    fn check_token(&self, token: &[u8; 32]) -> Result<(), No> {
        let knows = |handle: &Handle| handle.principal(token).is_some();
        let is_valid = *token == self.node.owner()
            || self.guest(token).is_some()
            || self.node.handles().iter().any(knows);
        if is_valid { Ok(()) } else { Err(guard::unauthenticated()) }
    }

    /// Carries out a command, or answers a query.
    pub(crate) async fn verb(
        &self,
        caller: &Admitted<'_>,
        spec: &'static Spec,
        body: &[u8],
    ) -> Result<Reply, No> {
        let mut reply = match spec.is_query() {
            true => Reply::from(self.query(caller, spec, body).await?),
            false => Reply::try_from(self.command(caller, spec, body).await?)?,
        };
        if caller.options.pretty {
            reply.json = synod_core::json::pretty(&reply.json);
        }
        if spec.is_query() && reply.json.len() > self.limits.body_small_bytes() {
            reply.json.shrink_to_fit();
            let (pool, party) = (&self.pools.answers, shares::party(&caller.handle));
            reply.held = Some(pool.take(&party, pool.at_most(reply.json.len())).ok_or_else(shares::no_room)?);
        }
        Ok(reply)
    }

    /// Carries out a command whose fields are this JSON.
    pub(crate) async fn command(
        &self,
        caller: &Admitted<'_>,
        spec: &'static Spec,
        body: &[u8],
    ) -> Result<Settled, No> {
        let Admitted { handle, principal, options } = caller;
        let fields = &*from_wire::readable(body)?;
        let pending = handle.submit(caller.command(options.key, options.sequence, spec, fields).await?);
        let mut settled = if spec.waits() { self.wait(handle, pending).await? } else { pending.await }?;
        handle.finish(principal, spec, fields, &mut settled).await?;
        Ok(settled)
    }

    /// The result of a wait, or an error if the node stops or the caller's token ends first.
    pub(crate) async fn wait<T>(&self, handle: &Handle, wait: impl Future<Output = T>) -> Result<T, No> {
        let mut stopping = self.stopping();
        tokio::select! {
            ended = handle.while_valid(wait) => Ok(ended?),
            _ = stopping.wait_for(|stopping| *stopping) => {
                Err(Problem::of("unavailable", "the node is stopping; retry with the same request key").retry_after(1_000))
            }
        }
    }

    /// Answers a query whose fields are this JSON, or in the URL.
    pub(crate) async fn query(
        &self,
        caller: &Admitted<'_>,
        spec: &'static Spec,
        body: &[u8],
    ) -> Result<Answer, No> {
        let Admitted { handle, principal, options } = caller;
        let query = if body.is_empty() {
            encode_query(spec, &json::words(spec, &options.words)?)?
        } else if options.words.is_empty() {
            encode_query(spec, &from_wire::readable(body)?)?
        } else {
            return Err(invalid("the query has fields in both URL and body; use one of them"));
        };
        // A query of the past reads from disk and folds, so only a few run at a time.
        // All callers from outside together get one.
        let turn = |_| self.pools.past.take(&handle.outsider().map(|_| Arc::default()), 1).ok_or(());
        let _turn = options.at.map(turn).transpose().map_err(|()| {
            Problem::of("overloaded", "too many queries of past state are running; retry later")
                .retry_after(1_000)
        })?;
        let asked = handle.query(principal, query, spec, (options.at, options.min_index));
        match spec.waits() && options.at.is_none() {
            true => Ok(Box::pin(self.wait(handle, asked)).await??),
            false => Ok(asked.await?),
        }
    }

    /// Reads the whole body. A large one counts from its first byte until it is dropped, so that many of them cannot exhaust the memory.
    pub(crate) async fn body(
        &self,
        headers: &HeaderMap,
        incoming: Incoming,
        announced: Option<usize>,
        pace: &Arc<Pace>,
    ) -> Result<Bytes, No> {
        if announced == Some(0) {
            return Ok(Bytes::new());
        }
        from_wire::is_json(headers)?;
        let small = self.limits.body_small_bytes();
        let max = announced.unwrap_or(self.limits.body_max_bytes);
        let held = (max > small).then(|| self.room_for(&pace.party(), max as u64)).transpose()?;
        let body = receive(incoming, max, pace).await?;
        Ok(match held {
            Some(held) => held.shrunk(body.len()).with(body),
            None => body,
        })
    }

    /// Reserves memory for bodies.
    pub(crate) fn room_for(&self, party: &Party, bytes: u64) -> Result<Held, No> {
        self.pools.bodies.take(party, bytes as usize).ok_or_else(shares::no_room)
    }

    /// Notes whose connection this is. False if it is that of a caller with too many.
    fn seat(&self, route: &Route<'_>, parts: &Parts, pace: &Pace) -> bool {
        let Ok(token) = guard::token(&parts.headers) else { return true };
        let space = match route {
            Route::Verb(space, _) | Route::Agent(space, _) => space,
            _ => "",
        };
        let party = if token == self.node.owner() {
            Some(None)
        } else {
            self.space_of(&token, space).map(|it| shares::party(&it)).or_else(|| self.guest(&token))
        };
        match party {
            None => {}
            Some(None) => pace.keep(),
            Some(caller) => {
                let pool = if matches!(route, Route::Agent(..) | Route::Mcp) {
                    &self.pools.calls
                } else {
                    &self.pools.requests
                };
                let Some(held) = pool.take(&caller, 1) else { return false };
                pace.serves(Some((caller, held)));
            }
        }
        true
    }

    /// A space in which the token is valid, if possible that of this name.
    pub(crate) fn space_of(&self, token: &[u8; 32], name: &str) -> Option<Handle> {
        let knows = |space: &Handle| space.principal(token).is_some();
        let space =
            self.node.handle(name).ok().filter(knows).or_else(|| self.node.handles().into_iter().find(knows));
        space.map(|space| space.with_token(*token))
    }
}

/// Reads a body of at most so many bytes, under its time limit.
pub(crate) async fn receive(incoming: Incoming, max: usize, pace: &Pace) -> Result<Bytes, No> {
    pace.enter(Phase::Body);
    let body = from_wire::whole(incoming, max).await?;
    pace.enter(Phase::Busy);
    Ok(body)
}
