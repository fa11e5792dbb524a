//! Guards extend a lease in the background: of a task, a lock, a term, an award or a job.
//!
//! ```text
//!   claim ─▶ Guard ──after a third of the remaining time──▶ extend ─▶ repeat
//!              │                                               └────▶ refused: stale() resolves; stop working
//!              └─ finish · fail · release
//! ```
//!
//! A node that does not answer does not end a lease: while it is down it grants nothing to others, and after its restart it moves the deadline.
//! So faults are retried without limit, with pauses that are short compared to the remaining time. Only a refusal ends the guard.
//! If another holder has the lease by then, the fence rejects commands of the old one.

use crate::error::Error;
use crate::space::Space;
use crate::verbs::{Verb, agent};
use crate::wire::Boxed;
use serde_json::Value;
use std::time::{Duration, SystemTime, UNIX_EPOCH};
use tokio::sync::watch;
use tokio::task::JoinHandle;

/// The shortest interval between two extensions.
const OFTEN: Duration = Duration::from_millis(25);

/// The assumed remaining time of a session whose time is not known. Any call renews a session, which lasts 30 s by default.
const SESSION: Duration = Duration::from_secs(15);

/// A lease that is extended in the background until it is ended, dropped or lost.
///
/// Dropping the guard only stops the extensions: the lease then ends at its deadline.
#[derive(Debug)]
pub struct Guard<T> {
    pub(crate) space: Space,
    pub(crate) held: T,
    stale: Lost,
    task: JoinHandle<()>,
}

impl<T> Guard<T> {
    /// Sends `extend` repeatedly, the first time well before `until`: the deadline of the grant, or zero for a lease bound to a session.
    pub(crate) fn new<V: Verb>(space: &Space, until: u64, extend: &V, held: T) -> Guard<T> {
        // The request key of the grant would be refused for other commands.
        let space = Space { key: None, ..space.clone() };
        let (stale, task) = start(space.clone(), V::MACHINE, V::VERB, extend.json().to_string(), until);
        Guard { space, held, stale, task }
    }

    /// Whether the node has refused an extension, so that the lease is lost.
    pub fn is_stale(&self) -> bool {
        self.stale.borrow().is_some()
    }

    /// Waits until the lease is lost and returns the reason. Use it in a `select!` next to the work; it may be cancelled.
    pub async fn stale(&self) -> String {
        lost(self.stale.clone()).await
    }
}

impl<T> Drop for Guard<T> {
    fn drop(&mut self) {
        self.task.abort();
    }
}

type Lost = watch::Receiver<Option<String>>;

fn lost(mut stale: Lost) -> Boxed<'static, String> {
    Box::pin(async move {
        loop {
            if let Some(why) = &*stale.borrow_and_update() {
                return why.clone();
            }
            if stale.changed().await.is_err() {
                std::future::pending::<()>().await;
            }
        }
    })
}

fn start(
    space: Space,
    machine: &'static str,
    verb: &'static str,
    body: String,
    until: u64,
) -> (Lost, JoinHandle<()>) {
    let (tell, stale) = watch::channel(None);
    (stale, tokio::spawn(keep(space, machine, verb, body, until, tell)))
}

async fn keep(
    space: Space,
    machine: &'static str,
    verb: &'static str,
    body: String,
    until: u64,
    tell: watch::Sender<Option<String>>,
) {
    let session = if until == 0 { session_time(&space).await.unwrap_or(SESSION) } else { SESSION };
    let left_of = |until| if until == 0 { session } else { time_until(until) };
    let mut left = left_of(until);
    let pause = (left / 8).max(OFTEN);
    loop {
        // After a third of the remaining time, so that two failures in a row do no harm.
        tokio::time::sleep((left / 3).max(OFTEN)).await;
        // A restarted node keeps the lease for its full time again; the extension has to arrive within it.
        match space.request(machine, verb).body(body.as_str()).pauses(pause).send().await {
            Ok(text) => {
                let renewed: Value = serde_json::from_str(&text).unwrap_or_default();
                left = left_of(renewed["until"].as_u64().unwrap_or(0));
            }
            Err(Error::Refused(refusal)) => {
                tell.send_replace(Some(refusal.detail));
                return;
            }
            Err(Error::Fault(_)) => left = Duration::ZERO,
        }
    }
}

/// How long the agent's session lasts without a call. A lease that is bound to it has no deadline of its own.
async fn session_time(space: &Space) -> Option<Duration> {
    let (name, number) = space.agent.as_deref()?.split_once('@')?;
    let shown = space.send(&agent::Show { agent: name.into() }).await.ok()?;
    let own = shown.sessions.iter().find(|session| number.parse() == Ok(session.session))?;
    Some(Duration::from_millis(own.ttl_ms).min(SESSION))
}

/// The time left until this timestamp, by the local clock.
fn time_until(until: u64) -> Duration {
    let now = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default().as_millis() as u64;
    Duration::from_millis(until.saturating_sub(now))
}
