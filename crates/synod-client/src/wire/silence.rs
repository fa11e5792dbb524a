//! Tells a slow node from one that does not answer at all.
//!
//! ```text
//!   call ──── the time it asked to wait ──────┬──── patience ────▶ no answer: the call ends
//!                                             └─ GET /healthz, on another connection
//!                                                any answer starts patience again
//! ```
//!
//! So a long query is not interrupted, and a node that accepts connections without answering does not block the call.
//! With several addresses, health checks begin at once, and another node is asked after a short silence.

use super::Wire;
use bytes::Bytes;
use http_body_util::Full;
use hyper::Request;
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::time::Duration;
use tokio::time::{sleep, timeout};

/// The shortest silence that counts: a busy machine may need this long to answer.
const LEAST: Duration = Duration::from_secs(1);

/// After this silence another node is asked, if there are several.
const ELSEWHERE: Duration = Duration::from_secs(2);
/// The interval of health checks while a call waits.
const CHECKS: Duration = Duration::from_secs(5);

/// Whether the node has answered a health check.
#[derive(Debug, Default)]
pub(super) struct Signs(AtomicBool);

impl Signs {
    pub(super) fn any(&self) -> bool {
        self.0.load(Relaxed)
    }
}

impl Wire {
    /// Resolves when the node has not answered for as long as patience lasts, counted from `after` on, and returns that time.
    pub(super) async fn silence(&self, after: Duration, signs: &Signs) -> Duration {
        let (mut limit, mut pause) = (self.options().patience, Duration::ZERO);
        match self.options().several().len() {
            0 | 1 => sleep(after).await,
            _ => {
                limit = limit.min(ELSEWHERE);
                pause = after.min(CHECKS);
            }
        }
        let limit = limit.max(LEAST);
        loop {
            // Most calls are answered before a health check is needed.
            sleep(pause.max(limit / 4)).await;
            let rest = limit - limit / 4;
            let lives = async {
                if !self.lives().await {
                    sleep(rest).await;
                }
            };
            if timeout(rest, lives).await.is_err() {
                return limit;
            }
            signs.0.store(true, Relaxed);
        }
    }

    /// Whether the node's address answers. The request contains no token.
    async fn lives(&self) -> bool {
        let request = Request::get(format!("{}/healthz", self.target().base)).body(Full::<Bytes>::default());
        match request {
            Ok(request) => self.client.request(request).await.is_ok(),
            Err(_) => false,
        }
    }
}
