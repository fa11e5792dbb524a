//! Turns replies and answers of the node into responses.
//!
//! The node renders the JSON of a reply once; it is sent without being parsed or copied again.

use super::body::{Body, Stream};
use super::problem::{INDEX, No, Problem};
use crate::http::connection::pace::{Leaving, Pace};
use crate::http::members::relay;
use crate::http::shares::Held;
use hyper::Response;
use hyper::header::{CACHE_CONTROL, CONTENT_TYPE, HeaderName, HeaderValue};
use std::sync::Arc;
use synod_core::ids::Index;
use synod_core::json::pretty;
use synod_node::node::{Answer, Outcome, Settled};

/// The replicated time that an answer reflects, in milliseconds since 1970.
pub const TIME: HeaderName = HeaderName::from_static("synod-time");
/// The index at which a request with the same key was executed before; it was not executed again.
pub const REPEATED: HeaderName = HeaderName::from_static("synod-repeated");
/// The member that has answered for the one that was asked.
pub const LEADER: HeaderName = HeaderName::from_static("synod-leader");
/// In the answer of `/healthz`: the member that was asked.
pub const MEMBER: HeaderName = HeaderName::from_static("synod-member");

const JSON: HeaderValue = HeaderValue::from_static("application/json");
const NO_STORE: HeaderValue = HeaderValue::from_static("no-store");

/// JSON, with status 200.
pub fn json(body: Body) -> Response<Body> {
    let mut response = Response::new(body);
    response.headers_mut().insert(CONTENT_TYPE, JSON);
    response
}

/// The reply to a command that was carried out, or the answer to a query.
pub struct Reply {
    pub json: String,
    /// The headers besides the content type: names and numbers.
    pub numbers: [(&'static HeaderName, Option<u64>); 2],
    /// `None` for a query. What a reply grants is held by the caller once it has been sent.
    pub settled: Option<Settled>,
    /// The memory of a large answer.
    pub held: Option<Held>,
}

impl From<Answer> for Reply {
    fn from(Answer { json, index, time, .. }: Answer) -> Reply {
        static NAMES: [HeaderName; 2] = [INDEX, TIME];
        Reply {
            json,
            numbers: [(&NAMES[0], Some(index.0)), (&NAMES[1], Some(time.0))],
            settled: None,
            held: None,
        }
    }
}

impl TryFrom<Settled> for Reply {
    type Error = No;

    fn try_from(settled: Settled) -> Result<Reply, No> {
        static NAMES: [HeaderName; 2] = [INDEX, REPEATED];
        let (json, first, settled) = opened(settled)?;
        let numbers = [(&NAMES[0], Some(settled.index.0)), (&NAMES[1], first.map(|first| first.0))];
        Ok(Reply { json, numbers, settled: Some(settled), held: None })
    }
}

impl Reply {
    /// Whether it grants something that is taken back if it is not received.
    pub fn grants(&self) -> bool {
        self.settled.as_ref().is_some_and(Settled::grants)
    }

    /// The JSON, which is about to be sent on this connection.
    pub fn leave(self, pace: &Pace) -> String {
        if let Some(settled) = self.settled.filter(Settled::grants) {
            pace.leaves(Leaving::Settled(settled));
        }
        self.held.into_iter().for_each(|held| pace.leaves(Leaving::Memory(held)));
        self.json
    }

    /// The response for hyper.
    pub fn response(self, pace: &Arc<Pace>) -> Response<Body> {
        let is_query = self.settled.is_none();
        let mut response = match self.held {
            Some(held) => json(Body::full(held.with(self.json.into()))),
            None => granting(self.json, Vec::from_iter(self.settled), pace),
        };
        let numbers =
            self.numbers.into_iter().filter_map(|(name, number)| Some((name.clone(), number?.into())));
        response.headers_mut().extend(numbers.chain(is_query.then_some((CACHE_CONTROL, NO_STORE))));
        response
    }
}

/// The response for outcomes that may grant something.
fn granting(text: String, settled: Vec<Settled>, pace: &Arc<Pace>) -> Response<Body> {
    if settled.iter().any(Settled::grants)
        && let Some((relayed, number)) = pace.relayed()
    {
        let mut response = json(Body::full(text));
        response.headers_mut().insert(relay::NUMBER, number.clone());
        relayed.hold(number, settled);
        return response;
    }
    let leaving = settled.into_iter().map(Leaving::Settled).collect();
    json(Body::Full(Some(text.into()), Some(Box::new((leaving, pace.clone())))))
}

/// The response for several commands that were submitted together.
pub fn together(text: String, settled: Vec<Settled>, shown_pretty: bool, pace: &Arc<Pace>) -> Response<Body> {
    let index = settled.iter().map(|settled| settled.index.0).max().unwrap_or(0);
    let text = if shown_pretty { pretty(&text) } else { text };
    let mut response = granting(text, settled, pace);
    response.headers_mut().insert(INDEX, HeaderValue::from(index));
    response
}

/// The JSON of a reply, with the index of the first execution for a repeated request. A refusal becomes a problem.
pub fn opened(mut settled: Settled) -> Result<(String, Option<Index>, Settled), No> {
    let index = settled.index.0;
    let outcome = std::mem::replace(&mut settled.outcome, Outcome::Void);
    match outcome {
        Outcome::Replied { json } => Ok((json, None, settled)),
        Outcome::Repeated { json, index_of_first } => Ok((json, Some(index_of_first), settled)),
        Outcome::Refused { refusal, current } => {
            settled.written();
            // A numeric value is part of the refusal, any other was added by the node.
            Err(Problem::refused(refusal, current, Some(index)))
        }
        Outcome::Void | Outcome::Resp(_) => {
            settled.written();
            Err(Problem::of("unknown", "the request was logged but could not be decoded; report this bug"))
        }
    }
}

/// The response with a stream of events.
pub fn events(stream: Stream) -> Response<Body> {
    let mut response = Response::new(Body::Stream(Box::new(stream)));
    let headers = response.headers_mut();
    headers.insert(CONTENT_TYPE, HeaderValue::from_static("text/event-stream"));
    // Otherwise nginx holds back the events.
    headers.insert("x-accel-buffering", HeaderValue::from_static("no"));
    headers.insert(CACHE_CONTROL, NO_STORE);
    response
}
