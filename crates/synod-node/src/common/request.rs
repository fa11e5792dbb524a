//! A request as it is submitted, and a query with its answer.

use crate::common::fault::{AskError, Fault};
use std::future::Future;
use std::pin::Pin;
use std::task::Context;
use std::task::Poll;
use std::time::Instant;
use synod_core::catalogue::Class;
use synod_core::catalogue::Spec;
use synod_core::entry::Envelope;
use synod_core::entry::Request;
use synod_core::ids::Index;
use synod_core::ids::Millis;
use synod_core::json::encode;
use synod_core::machines::space as verbs;
use synod_core::refusal::Refusal;
use tokio::sync::oneshot;

/// A request as the protocol submits it.
#[derive(Debug)]
pub struct Submission {
    /// Envelope and command, encoded.
    pub request: Request,
    /// The priority. A transaction has reserved priority if any of its commands has.
    pub class: Class,
    /// The agent named in the envelope: for fair shares and for withdrawing.
    pub agent: String,
    /// The request key from the envelope.
    pub key: Option<String>,
    /// The caller's deadline: a request that is not written by then is dropped.
    pub deadline: Option<Instant>,
    /// The command's spec.
    pub spec: &'static Spec,
}

/// The answer to a query.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Answer {
    /// The answer as a JSON object, with `index` and `time`.
    pub json: String,
    /// For the Redis port instead: the reply to each of its commands.
    pub resp: Vec<Vec<u8>>,
    /// The index that the answer reflects.
    pub index: Index,
    /// The replicated time that the answer reflects.
    pub time: Millis,
    /// Whether the answer is empty and the caller may wait for more.
    pub waiting: bool,
    /// Whether the page ended early because the limit of scanned rows was reached.
    pub cut: bool,
    /// What is left of its search until its payloads are read.
    pub sought: Option<synod_core::machine::Sought>,
}

impl Answer {
    /// Completes its search.
    pub(crate) fn sift(&mut self) {
        self.cut |= self.sought.take().is_some_and(|sought| synod_core::json::sift(&mut self.json, &sought));
    }
}

/// A query in progress.
#[derive(Debug)]
#[must_use = "it does nothing until it is awaited"]
pub struct Asked(pub(crate) oneshot::Receiver<Result<Answer, AskError>>);

impl Asked {
    /// A query that failed before it was sent to the loop.
    pub(crate) fn early(fault: Fault) -> Asked {
        let (to, answer) = oneshot::channel();
        let _ = to.send(Err(fault.into()));
        Asked(answer)
    }

    /// Blocks until the query is answered. Do not call it in an asynchronous task.
    pub fn wait(self) -> Result<Answer, AskError> {
        self.0.blocking_recv().unwrap_or_else(|_| Err(stopping()))
    }
}

impl Future for Asked {
    type Output = Result<Answer, AskError>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        Pin::new(&mut self.0).poll(cx).map(|ended| ended.unwrap_or_else(|_| Err(stopping())))
    }
}

fn stopping() -> AskError {
    Fault::Unavailable("the node is stopping; retry".to_owned()).into()
}

/// A point in the past.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum At {
    /// After the entry that contains this index.
    Index(u64),
    /// After the last entry with at most this time, in milliseconds since 1970.
    Time(u64),
}

/// Encodes a query from its fields as JSON.
pub fn encode_query(spec: &Spec, fields: &str) -> Result<Vec<u8>, Refusal> {
    let mut request = Request::default();
    encode(spec, fields, &mut request, &mut |_| [0; 16])?;
    Ok(request.bytes)
}

/// A request from the node itself.
pub(crate) fn own(command: &verbs::Command<'_>) -> Request {
    let mut request = Request::new(&Envelope::default());
    command.put(&mut request.bytes);
    request
}
