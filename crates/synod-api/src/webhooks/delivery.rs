//! The delivery of one message.
//!
//! ```text
//!   slot of its principal ──▶ look up, check ──▶ slot of the address ──▶ connect, POST ──▶ report
//!        │ none                    │ not public        │ full                │
//!        ▼                         ▼                   ▼                     ▼
//!      unsent                    failed              unsent        delivered · failed · gone
//! ```
//!
//! An error of this node makes the message *unsent*: the endpoint was not contacted, so no attempt is counted and no circuit breaker opens. It is tried again after a minute, and the status reports the reason.

use super::connect::Trouble;
use super::exchange::{self, Answer};
use super::payload::{self, Outgoing};
use super::slots::{Key, Slot};
use super::{Common, PAUSE, own, sign};
use std::net::IpAddr;
use std::sync::Arc;
use std::time::{Duration, Instant};
use synod_a2a::Notification;
use synod_core::endpoint::{self, Endpoint};
use synod_core::ids::{Fence, Serial};
use synod_core::machines::mail::{Came, Command, Report};
use synod_node::node::{Fault, Handle, Outcome};
use synod_node::support::address;
use tokio::sync::watch;
use tokio::time::{sleep, timeout};

/// Delay before a retry after an error of this node, in milliseconds.
const NODE_MS: u64 = 60_000;

/// How long the status reports it: longer than the delay.
const NOTICE: Duration = Duration::from_millis(3 * NODE_MS);

/// How long a report is retried. After that the fold has recorded the attempt as unknown.
const REPORT: Duration = Duration::from_secs(15);

/// The delivery of one message.
pub struct Delivery {
    pub common: Arc<Common>,
    pub handle: Handle,
    /// Counts the message as being in memory.
    pub loaded: Loaded,
}

/// Counts one message in memory until it is dropped.
pub struct Loaded(watch::Sender<usize>);

impl Loaded {
    pub fn one(count: &watch::Sender<usize>) -> Loaded {
        count.send_modify(|count| *count += 1);
        Loaded(count.clone())
    }
}

impl Drop for Loaded {
    fn drop(&mut self) {
        self.0.send_modify(|count| *count -= 1);
    }
}

/// The result of a delivery.
struct AttemptResult {
    came: Came,
    status: Option<u16>,
    reason: Option<String>,
    retry_after_ms: Option<u64>,
}

/// The addresses of an endpoint, and a slot for the delivery.
struct Route<'u> {
    endpoint: Endpoint<'u>,
    addresses: Vec<IpAddr>,
    _slot: Slot,
}

impl Delivery {
    pub async fn go(self, outgoing: Outgoing) {
        let mut begun = Instant::now();
        let end = match self.way(&outgoing).await {
            Ok(way) => {
                begun = Instant::now();
                self.push(&outgoing, &way).await
            }
            Err(end) => Err(end),
        };
        let took = begun.elapsed();
        let end = end.unwrap_or_else(|end| end);
        let took_ms = if end.came == Came::Unsent { 0 } else { took.as_millis() as u64 };
        self.report(&outgoing, end, took_ms).await;
        // Make room for the next message.
        drop(self.loaded);
    }

    /// Gets a slot: within the total, the share of the principal and the limit of the address.
    async fn way<'c>(&self, outgoing: &'c Outgoing) -> Result<Route<'c>, AttemptResult> {
        let endpoint = endpoint::parse(&outgoing.endpoint);
        let endpoint = endpoint.map_err(|refusal| AttemptResult::failed(refusal.text.to_string()))?;
        let whose = Key::Principal(match &outgoing.caller {
            Some(caller) => caller.as_str().into(),
            None => self.principal(&outgoing.to).await?,
        });
        let pool = &self.common.pool;
        let slot = pool.slot(vec![whose.clone()]).await.map_err(AttemptResult::no_place)?;
        let addresses = self
            .common
            .connector
            .look_up(&endpoint)
            .await
            .map_err(|trouble| self.ended(outgoing, trouble))?;
        let line = addresses
            .first()
            .map_or(endpoint.authority.into(), |first| address::slot_key(*first, endpoint.port));
        let line = Key::Address(line.into());
        let slot = match pool.add_address(slot, line.clone()) {
            Some(slot) => slot,
            // While waiting for a busy address, do not occupy a slot that others could use.
            None => pool.slot(vec![whose, line]).await.map_err(AttemptResult::no_place)?,
        };
        Ok(Route { endpoint, addresses, _slot: slot })
    }

    /// The principal whose share counts. A message does not go out under another one because this node is busy.
    async fn principal(&self, agent: &str) -> Result<Arc<str>, AttemptResult> {
        let found = self.handle.answerable(agent).await;
        found.map_err(|fault| AttemptResult::unsent(fault.to_string(), PAUSE.as_millis() as u64))
    }

    async fn push(&self, outgoing: &Outgoing, way: &Route<'_>) -> Result<AttemptResult, AttemptResult> {
        // An older secret stays valid for a while. If it cannot be opened any more, the newer one is enough.
        let opened = outgoing.secrets.iter().map(|sealed| self.handle.unsealed(sealed));
        let (secrets, failed): (Vec<_>, Vec<_>) = opened.partition(Result::is_ok);
        if let (true, Some(Err(fault))) = (secrets.is_empty(), failed.into_iter().next()) {
            return Err(self.ended(outgoing, Trouble::Node(fault.to_string())));
        }
        let secrets: Vec<_> = secrets.into_iter().flatten().collect();
        let id = payload::id(self.handle.id(), outgoing.message);
        let (body, mut headers) = match (&outgoing.caller, &outgoing.body) {
            (Some(_), Some(notice)) => {
                let made = Notification::new(notice.get(), secrets.first().map_or(&[], Vec::as_slice));
                let made =
                    made.ok_or_else(|| AttemptResult::failed("the notification is unreadable".into()))?;
                (made.body, made.headers)
            }
            _ => sign::sign(&id, payload::body(self.handle.space(), outgoing), &secrets).into_request(),
        };
        headers.extend([("webhook-id", id), ("synod-attempt", outgoing.attempt.to_string())]);
        let exchange = async {
            let line = self.common.connector.connect(&way.endpoint, &way.addresses).await?;
            let most = self.common.options.answer_max_bytes;
            exchange::post(line, &way.endpoint, headers, body, most).await
        };
        match timeout(Duration::from_millis(outgoing.timeout_ms), exchange).await {
            Ok(Ok(answer)) => Ok(AttemptResult::of(&answer)),
            Ok(Err(trouble)) => Err(self.ended(outgoing, trouble)),
            Err(_) => {
                Err(AttemptResult::failed(format!("no whole answer within {} ms", outgoing.timeout_ms)))
            }
        }
    }

    /// The result for an error. An error of this node is also reported in the status.
    fn ended(&self, outgoing: &Outgoing, trouble: Trouble) -> AttemptResult {
        match trouble {
            Trouble::Endpoint(why) => AttemptResult::failed(why),
            Trouble::Node(why) => {
                let (to, space) = (&outgoing.to, self.handle.space());
                let text = format!("mail for `{to}` in `{space}` is waiting: {why}");
                self.common.notices.raise("push", text, NOTICE);
                AttemptResult::unsent(why, NODE_MS)
            }
        }
    }

    /// Reports the result to the fold, with retries.
    async fn report(&self, outgoing: &Outgoing, end: AttemptResult, took_ms: u64) {
        let since = Instant::now();
        let chance = synod_node::node::dice();
        while since.elapsed() < REPORT {
            let report = Command::Report(Report {
                message: Serial(outgoing.message),
                fence: Fence(outgoing.fence),
                came: end.came,
                status: end.status,
                reason: end.reason.as_deref(),
                took_ms,
                retry_after_ms: end.retry_after_ms,
                chance,
            });
            match self.handle.submit(own("report", &report)).await {
                // Also after a refusal: the attempt was already recorded as unknown.
                Ok(settled) if !matches!(settled.outcome, Outcome::Void) => return,
                Ok(_) | Err(Fault::Unavailable(_) | Fault::TooLarge { .. }) => return,
                Err(fault) => {
                    let pause = fault.retry_after_ms().map_or(PAUSE, Duration::from_millis);
                    sleep(pause.min(Duration::from_secs(1))).await;
                }
            }
        }
    }
}

impl AttemptResult {
    fn failed(reason: String) -> AttemptResult {
        AttemptResult { came: Came::Failed, status: None, reason: Some(short(reason)), retry_after_ms: None }
    }

    fn unsent(reason: String, pause_ms: u64) -> AttemptResult {
        AttemptResult {
            came: Came::Unsent,
            status: None,
            reason: Some(short(reason)),
            retry_after_ms: Some(pause_ms),
        }
    }

    fn no_place(pause_ms: u64) -> AttemptResult {
        AttemptResult::unsent("all places are taken".to_owned(), pause_ms)
    }

    fn of(answer: &Answer) -> AttemptResult {
        let said = answer.status.canonical_reason().unwrap_or("an unusual status");
        let (came, reason) = match answer.status.as_u16() {
            200..300 => (Came::Delivered, None),
            300..400 => {
                (Came::Failed, Some(format!("{said}: redirects are not followed; name the final URL")))
            }
            410 => (Came::Gone, Some(said.to_owned())),
            _ => (Came::Failed, Some(said.to_owned())),
        };
        let status = Some(answer.status.as_u16());
        AttemptResult { came, status, reason, retry_after_ms: answer.retry_after_ms }
    }
}

/// Truncates a reason to the length of its field.
fn short(mut reason: String) -> String {
    let end = (0..=reason.len().min(900)).rev().find(|at| reason.is_char_boundary(*at)).unwrap_or(0);
    reason.truncate(end);
    reason
}
