//! A submitted request and its outcome.
//!
//! [`Pending`] is a future, and has a blocking [`Pending::wait`] for synchronous callers.
//! Dropping it unresolved tells the node that the caller is gone: a request that is not written yet is dropped, and a wait ends with `space.withdraw`.
//!
//! ```text
//!   submit ─▶ Pending ─▶ Settled ─▶ written()          the reply reached the caller
//!               │           └─ dropped, not written ─▶ what it granted is taken back
//!               └─ dropped ─────────────────────────▶ its wait ends
//! ```

use super::channel::LoopChannel;
use super::replies::Guard;
use crate::common::fault::Fault;
use std::future::Future;
use std::pin::Pin;
use std::task::{Context, Poll, ready};
use synod_core::ids::{Index, Millis};
use synod_core::refusal::Refusal;
use tokio::sync::oneshot;

/// The outcome of a request: decided by the fold and durable.
#[derive(Debug)]
pub struct Settled {
    /// The index that the answer reflects.
    pub index: Index,
    /// The replicated time of the answer.
    pub time: Millis,
    /// The reply or refusal.
    pub outcome: Outcome,
    pub(crate) guard: Option<Guard>,
}

/// The reply or refusal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Outcome {
    /// Carried out.
    Replied {
        /// The reply as a JSON object, with `index`.
        json: String,
    },
    /// Carried out earlier under the same request key, and not again.
    Repeated {
        /// The original reply as a JSON object, with the `index` of the first execution.
        json: String,
        /// The index of the first execution.
        index_of_first: Index,
    },
    /// Carried out, for the Redis port: the reply to each of its commands.
    Resp(Vec<Vec<u8>>),
    /// Refused; state is unchanged.
    Refused {
        /// The reason and what to do.
        refusal: Refusal,
        /// The current value as JSON, for a conflict.
        current: Option<String>,
    },
    /// Bytes that no version of this binary can decode: a bug in the caller.
    Void,
}

impl Settled {
    /// Marks the reply as received: the caller now holds what it granted.
    ///
    /// Dropping a `Settled` without this call takes its grant back.
    pub fn written(&mut self) {
        if let Some(guard) = self.guard.take() {
            guard.written();
        }
    }

    /// Whether the reply grants something that is taken back if it is not received.
    pub fn grants(&self) -> bool {
        self.guard.is_some()
    }

    /// The JSON of a successful reply.
    pub fn json(&self) -> Option<&str> {
        match &self.outcome {
            Outcome::Replied { json } | Outcome::Repeated { json, .. } => Some(json),
            _ => None,
        }
    }
}

/// The outcome of a request, as the loop sends it to the caller.
pub(crate) type Ended = Result<Settled, Fault>;

/// A submitted request. See the [module](self).
#[derive(Debug)]
#[must_use = "dropping it withdraws the request"]
pub struct Pending {
    /// `None` once it has resolved.
    answer: Option<oneshot::Receiver<Ended>>,
    /// Where to report that the caller is gone; `None` for requests that never wait.
    gone: Option<(LoopChannel, u64)>,
}

impl Pending {
    /// A request that failed before it was sent to the loop.
    pub(crate) fn early(fault: Fault) -> Pending {
        let (to, answer) = oneshot::channel();
        let _ = to.send(Err(fault));
        Pending::new(answer, None)
    }

    pub(crate) fn new(answer: oneshot::Receiver<Ended>, gone: Option<(LoopChannel, u64)>) -> Pending {
        Pending { answer: Some(answer), gone }
    }

    /// Blocks until the request is settled. Do not call it in an asynchronous task.
    pub fn wait(mut self) -> Result<Settled, Fault> {
        self.answer.take().ok_or(Fault::Unknown)?.blocking_recv().unwrap_or(Err(Fault::Unknown))
    }
}

impl Future for Pending {
    type Output = Result<Settled, Fault>;

    fn poll(mut self: Pin<&mut Self>, cx: &mut Context<'_>) -> Poll<Self::Output> {
        let Some(answer) = &mut self.answer else { return Poll::Ready(Err(Fault::Unknown)) };
        let ended = ready!(Pin::new(answer).poll(cx));
        self.answer = None;
        Poll::Ready(ended.unwrap_or(Err(Fault::Unknown)))
    }
}

impl Drop for Pending {
    fn drop(&mut self) {
        if let (Some(answer), Some((channel, id))) = (self.answer.take(), self.gone.take()) {
            // Close the receiver first: a reply that is sent in between then returns to the loop.
            drop(answer);
            channel.gone(id);
        }
    }
}
