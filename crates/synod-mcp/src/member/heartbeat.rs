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
    let mut can_wait = true;
    while member.strong_count() > 0 {
        let begun = Instant::now();
        let reported = if can_wait { agent.stay(STAY).await } else { agent.heartbeat().await };
        match reported {
            // The node answers at once if too many requests wait; then this is a plain heartbeat.
            Ok(_) if can_wait && begun.elapsed() >= pause => continue,
            Ok(_) | Err(Error::Fault(_)) => {}
            // Nodes of the first release do not support a waiting heartbeat.
            Err(error) if can_wait && error.is("invalid") => can_wait = false,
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
