//! Keeps the session of a member alive.
//!
//! One waiting request does that as long as this process lives, and writes nothing to the log.
//! A process that is suspended keeps its leases for at most [`STAY`].

use super::Member;
use std::sync::Weak;
use std::time::{Duration, Instant};
use synod_client::{Agent, Error};
use tokio_util::sync::{CancellationToken, DropGuard};

/// How long one request keeps the session alive before it is repeated.
const STAY: Duration = Duration::from_secs(600);

/// Keeps the session alive until it ends, or until the guard or the member is dropped.
pub(super) fn start(member: Weak<Member>, agent: Agent, pause: Duration) -> DropGuard {
    let stop = CancellationToken::new();
    let guard = stop.clone().drop_guard();
    tokio::spawn(async move {
        tokio::select! {
            () = stop.cancelled() => {}
            () = run(member, agent, pause) => {}
        }
    });
    guard
}

async fn run(member: Weak<Member>, agent: Agent, pause: Duration) {
    while member.strong_count() > 0 {
        let begun = Instant::now();
        let reported = match agent.stay(STAY).await {
            // A pause also ends the wait. A plain heartbeat tells whether the session has ended.
            Err(Error::Refused(_)) => agent.heartbeat().await,
            reported => reported,
        };
        match reported {
            // The node answers at once if too many requests wait; then this is a plain heartbeat.
            Ok(_) if begun.elapsed() >= pause => continue,
            Ok(_) | Err(Error::Fault(_)) => {}
            // Repeating a refused heartbeat would only fill the log. The next call reports the reason.
            Err(error) => {
                if let Some(member) = member.upgrade().filter(|_| error.is("gone")) {
                    member.forget(&agent);
                }
                return;
            }
        }
        tokio::time::sleep(pause).await;
    }
}
