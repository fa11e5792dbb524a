//! `/metrics`, in the Prometheus text format 0.0.4.
//!
//! It needs a token, and has a value for each space that the token may read.
//! Those are read from counters and never involve a loop, unlike the metrics of queues and spending, which are queries.

use super::health;
use crate::http::Server;
use crate::http::connection::guard;
use crate::http::wire::body::Body;
use hyper::header::{CONTENT_TYPE, HeaderMap, HeaderValue};
use hyper::{Response, StatusCode};
use serde::Deserialize;
use serde::de::DeserializeOwned;
use std::collections::BTreeMap;
use std::fmt::{Display, Write};
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::Duration;
use synod_core::machines::COUNTERS;
use synod_core::machines::{fleet, queue};
use synod_node::node::{Handle, NodeStatus, SpaceStatus};
use synod_node::support::stamp::now_ms;

/// The states of tasks that are worth an alert.
const STATES: [&str; 5] = ["ready", "leased", "waiting", "parked", "dead"];

/// The most pages of a list that are read for one answer, each with a thousand rows.
const PAGES: usize = 10;

/// Half of the time that Prometheus waits by default. The node's own metrics matter most when its disk hangs.
const PATIENCE: Duration = Duration::from_secs(5);

/// Counters of the HTTP server.
#[derive(Debug, Default)]
pub struct Counts {
    /// Responses by the first digit of their status.
    pub responses: [AtomicU64; 6],
    /// Connections rejected because there were too many.
    pub turned_away: AtomicU64,
}

impl Counts {
    /// Counts a response.
    pub fn response(&self, status: StatusCode) {
        self.responses[(status.as_u16() / 100) as usize % 6].fetch_add(1, Relaxed);
    }
}

type Read = fn(&SpaceStatus) -> u64;

/// The metrics of each space: name, type, help, value. Durations are read in microseconds.
const SPACE: &[(&str, &str, &str, Read)] = &[
    ("durable_index", "gauge", "The newest durable index.", |s| s.index),
    ("parked", "gauge", "Requests that wait, such as claims on an empty queue.", |s| s.parked),
    ("work_queued", "gauge", "Requests of normal priority not written yet.", |s| s.work_queued),
    ("relief_queued", "gauge", "Requests of reserved priority not written yet.", |s| s.relief_queued),
    ("requests_total", "counter", "Requests answered since the start.", |s| s.requests),
    ("entries_total", "counter", "Entries written since the start.", |s| s.entries_written),
    ("pulses_total", "counter", "Entries written only to advance time.", |s| s.pulses),
    ("withdrawn_total", "counter", "Waits and grants taken back from disconnected callers.", |s| s.withdrawn),
    ("batch_max", "gauge", "Requests in the largest entry since the start.", |s| s.batch_max),
    ("syncs_total", "counter", "Syncs of the log since the start.", |s| s.syncs),
    ("sync_p50_seconds", "gauge", "Median duration of a sync.", |s| s.sync_p50_us),
    ("sync_p99_seconds", "gauge", "99th percentile of the duration of a sync.", |s| s.sync_p99_us),
    (
        "log_parts_rewritten_total",
        "counter",
        "Parts of the log rewritten without redacted or unneeded payloads.",
        |s| s.parts_rewritten,
    ),
    ("log_freed_bytes_total", "counter", "Disk space freed by rewriting, in bytes.", |s| s.bytes_given_back),
    ("bytes_dead", "gauge", "Unreferenced payloads in the log, in bytes.", |s| s.bytes_dead),
    ("erasures_under_way", "gauge", "Redactions not yet applied to the files.", |s| s.erasures_under_way),
    ("erasure_parts_left", "gauge", "Segments that redactions have yet to read.", |s| s.erasure_parts_left),
    ("exhausted_total", "counter", "Requests refused for lack of memory.", |s| s.exhausted),
    ("state_bytes", "gauge", "Size of the state in memory.", |s| s.state_bytes),
    ("memory_needed_bytes", "gauge", "Memory that the node needs for all spaces.", |s| s.memory_needed_bytes),
    ("memory_limit_bytes", "gauge", "New work is refused if it needs more.", |s| s.memory_limit_bytes),
    ("disk_free_bytes", "gauge", "Free space on the disk.", |s| s.disk_free_bytes),
    ("disk_margin_bytes", "gauge", "New work is refused if less is free.", |s| s.disk_margin_bytes),
    ("warnings", "gauge", "Shortages of memory or disk that are near.", |s| s.warnings.len() as u64),
    ("artefact_bytes", "gauge", "Parts of artefacts in files of this node, in bytes.", |s| s.artefacts.bytes),
    ("artefact_parts", "gauge", "Parts of artefacts in files of this node.", |s| s.artefacts.parts),
    ("artefact_parts_missing", "gauge", "Parts that this node still has to fetch.", |s| s.artefacts.missing),
    ("artefact_parts_lost", "gauge", "Parts that no node has; each is counted by one node.", |s| {
        s.artefacts.lost
    }),
    ("artefact_parts_damaged_total", "counter", "Parts found damaged.", |s| s.artefact_parts_damaged),
    ("log_bytes", "gauge", "Size of the readable log in bytes.", |s| s.log_bytes),
    ("trail_bytes", "gauge", "Size of the event log in bytes.", |s| s.trail_bytes),
    ("checkpoint_index", "gauge", "The index of the newest checkpoint.", |s| s.checkpoint_index),
    ("checkpoint_bytes", "gauge", "Size of the newest checkpoint in bytes.", |s| s.checkpoint_bytes),
    ("overloaded_total", "counter", "Requests rejected because too many were waiting.", |s| s.overloaded),
    ("full_total", "counter", "Requests rejected because the disk was full.", |s| s.full),
    ("deadlines_total", "counter", "Requests dropped because their deadline had passed.", |s| s.deadlines),
    ("listeners", "gauge", "Open event listeners.", |s| s.listeners),
    ("push_endpoints", "gauge", "Agents with a webhook endpoint.", |s| s.push_endpoints),
    ("push_breakers_open", "gauge", "Endpoints paused after repeated failures.", |s| s.push_open),
    ("push_disabled", "gauge", "Endpoints disabled because they answered that they are gone.", |s| {
        s.push_disabled
    }),
    ("push_in_flight", "gauge", "Messages being sent to an endpoint.", |s| s.push_in_flight),
    ("push_attempts_total", "counter", "Deliveries started since the space was created.", |s| s.push_started),
    ("push_delivered_total", "counter", "Messages accepted by endpoints.", |s| s.push_delivered),
    ("push_failed_total", "counter", "Failed deliveries.", |s| s.push_failed),
    ("push_unknown_total", "counter", "Deliveries with an unknown outcome.", |s| s.push_unknown),
    ("degraded", "gauge", "Problems that need an operator.", |s| s.degraded.len() as u64),
];

/// The value for the whole node; `None` if a total has no meaning.
fn whole(name: &str, of_spaces: impl Iterator<Item = u64>) -> Option<u64> {
    match name {
        "durable_index" | "index" | "checkpoint_index" => None,
        "batch_max" | "sync_p50_seconds" | "sync_p99_seconds" => of_spaces.max(),
        _ => Some(of_spaces.sum()),
    }
}

/// The name that dashboards of earlier releases use.
const OLD_INDEX: (&str, &str, &str, Read) =
    ("index", "counter", "The older form of synod_durable_index.", |s| s.index);

/// The text of an answer.
#[derive(Default)]
pub(crate) struct Metrics {
    text: String,
    /// The metric that was begun last.
    name: &'static str,
}

impl Metrics {
    /// Begins a metric.
    pub fn begin(&mut self, name: &'static str, kind: &str, help: &str) -> &mut Self {
        let _ = writeln!(self.text, "# HELP synod_{name} {help}\n# TYPE synod_{name} {kind}");
        self.name = name;
        self
    }

    /// Adds its only value.
    pub fn value(&mut self, value: u64) {
        self.line("", &value);
    }

    /// Adds its only value, in seconds.
    pub fn seconds(&mut self, span_ms: u64) {
        self.line("", &(span_ms as f64 / 1e3));
    }

    /// Adds one of its values.
    pub fn labelled(&mut self, labels: &[(&str, &str)], value: &dyn Display) {
        let labels: Vec<_> = labels.iter().map(|(name, text)| format!("{name}={}", label(text))).collect();
        self.line(&format!("{{{}}}", labels.join(",")), value);
    }

    fn line(&mut self, labels: &str, value: &dyn Display) {
        let _ = writeln!(self.text, "synod_{}{labels} {value}", self.name);
    }
}

impl Server {
    /// Answers with the metrics that the request's token may see; with `old=false`, without the two that break the conventions of Prometheus.
    pub(crate) async fn metrics(&self, headers: &HeaderMap, query: &str) -> Response<Body> {
        let (seen, mut out) = (self.seen(headers), Metrics::default());
        let mut elsewhere = match guard::token(headers) {
            Ok(token) if self.node.is_placed() => self.visible(&token).await,
            _ => Vec::new(),
        };
        elsewhere.retain(|(name, _)| seen.spaces.binary_search_by(|it| it.space.cmp(name)).is_err());
        let has_old = !query.split('&').any(|pair| pair == "old=false");
        self.node_metrics(&seen, &elsewhere, has_old, &mut out);
        self.cluster_metrics(&seen, &mut out);
        for (name, help, value) in self.node.remote_report().unwrap_or_default().gauges {
            out.begin(name, "gauge", help).value(value);
        }
        if let Ok(token) = guard::token(headers) {
            // They are left out if a space does not answer in time.
            let _ = tokio::time::timeout(PATIENCE, self.fleet_metrics(&token, &seen, &mut out)).await;
        }
        let mut response = health::text(out.text);
        let kind = HeaderValue::from_static("text/plain; version=0.0.4; charset=utf-8");
        response.headers_mut().insert(CONTENT_TYPE, kind);
        response
    }

    /// One value per space in `seen`, or totals if it contains none.
    ///
    /// Spaces that are `elsewhere` get only their index.
    fn node_metrics(
        &self,
        seen: &NodeStatus,
        elsewhere: &[(String, Option<u64>)],
        has_old: bool,
        out: &mut Metrics,
    ) {
        out.begin("ready", "gauge", "Whether the node accepts requests.").value(seen.ready.into());
        out.begin("uptime_seconds", "gauge", "Time since the start.").seconds(seen.uptime_ms);
        if has_old {
            out.begin("uptime_milliseconds", "counter", "The older form of synod_uptime_seconds.")
                .value(seen.uptime_ms);
        }
        if let Some(taken) = synod_node::node::copy::backed_up(self.node.data()) {
            out.begin("backup_age_seconds", "gauge", "Age of the last complete backup of this node.")
                .seconds(synod_node::node::copy::now().saturating_sub(taken));
        }
        if let Some(until) = self.certified_until() {
            out.begin(
                "certified_until_seconds",
                "gauge",
                "Expiry of the certificate, in seconds since 1970.",
            )
            .value(until / 1_000);
        }
        out.begin("http_connections", "gauge", "Open connections.").value(self.paces.open_now() as u64);
        out.begin("http_turned_away_total", "counter", "Connections rejected because there were too many.")
            .value(self.counts.turned_away.load(Relaxed));
        out.begin("http_responses_total", "counter", "Responses by status.");
        for (class, count) in self.counts.responses.iter().enumerate().skip(2) {
            out.labelled(&[("status", &format!("{class}xx"))], &count.load(Relaxed));
        }
        let refused = self.redis.refused();
        if !refused.is_empty() && !seen.spaces.is_empty() {
            out.begin("redis_refused_total", "counter", "Commands and scripts that the Redis port lacks.");
            refused.iter().for_each(|(name, count)| out.labelled(&[("command", name)], count));
        }
        let all = self.node.status().spaces;
        for (name, kind, help, read) in SPACE.iter().chain(has_old.then_some(&OLD_INDEX)) {
            let elsewhere = if matches!(*name, "durable_index" | "index") { elsewhere } else { &[] };
            let shown = |value: u64| match name.ends_with("_seconds") {
                true => (value as f64 / 1e6).to_string(),
                false => value.to_string(),
            };
            if !seen.spaces.is_empty() || !elsewhere.is_empty() {
                out.begin(name, kind, help);
                for (space, index) in elsewhere {
                    out.labelled(&[("space", space)], &index.map_or("NaN".to_owned(), |it| it.to_string()));
                }
                seen.spaces
                    .iter()
                    .for_each(|space| out.labelled(&[("space", &space.space)], &shown(read(space))));
            } else if let Some(total) = whole(name, all.iter().map(read)) {
                out.begin(name, kind, help).line("", &shown(total));
            }
        }
    }

    /// The queues, and what agents have spent. Nothing is written before all spaces have answered.
    async fn fleet_metrics(&self, token: &[u8; 32], seen: &NodeStatus, out: &mut Metrics) {
        let (mut queues, mut accounts) = (Vec::new(), Vec::new());
        for SpaceStatus { space, .. } in &seen.spaces {
            let Ok(handle) = self.node.handle(space).map(Handle::stale) else { continue };
            let Some(principal) = handle.principal(token) else { continue };
            let rows = list::<Queue>(&handle, &principal, |after, query| {
                queue::Query::Queues(queue::ListQueues { prefix: None, after, limit: ROWS }).put(query)
            })
            .await;
            queues.extend(rows.into_iter().map(|row| (space, row)));
            let rows = list::<Account>(&handle, &principal, |after, query| {
                fleet::Query::Spent(fleet::ListSpent { of: None, name: None, after, limit: ROWS }).put(query)
            })
            .await;
            accounts.extend(rows.into_iter().map(|row| (space, row)));
        }
        if queues.is_empty() {
            return;
        }
        out.begin("queue_tasks", "gauge", "Tasks by state; parked ones wait for a person.");
        for (space, Queue { queue, counts }) in &queues {
            let Tasks { ready, leased, waiting, parked, dead, .. } = counts;
            for (state, count) in STATES.into_iter().zip([ready, leased, waiting, parked, dead]) {
                out.labelled(&[("space", space), ("queue", queue), ("state", state)], count);
            }
        }
        out.begin("queue_oldest_seconds", "gauge", "Age of the oldest task that can be claimed.");
        let now = now_ms();
        for (space, Queue { queue, counts }) in &queues {
            let age = counts.oldest.map_or(0, |at| now.saturating_sub(at) / 1_000);
            out.labelled(&[("space", space), ("queue", queue)], &age);
        }
        out.begin("spent_total", "counter", "What was spent, by account; cost in thousandths of a cent.");
        // Each task has an account, too many for metrics.
        for (space, Account { of, name, total }) in
            accounts.iter().filter(|(_, account)| account.of != "task")
        {
            for counter in COUNTERS {
                let Some(sum) = total.get(counter) else { continue };
                out.labelled(&[("space", space), ("of", of), ("name", name), ("counter", counter)], sum);
            }
        }
    }
}

/// The rows of a page.
const ROWS: Option<u64> = Some(1_000);

#[derive(Deserialize)]
struct Page<T> {
    #[serde(alias = "queues", alias = "accounts")]
    rows: Vec<T>,
    next: Option<String>,
}

#[derive(Deserialize)]
struct Queue {
    queue: String,
    counts: Tasks,
}

#[derive(Deserialize)]
struct Tasks {
    ready: u64,
    leased: u64,
    waiting: u64,
    parked: u64,
    dead: u64,
    oldest: Option<u64>,
}

#[derive(Deserialize)]
struct Account {
    of: String,
    #[serde(default)]
    name: String,
    total: BTreeMap<String, u64>,
}

/// All rows of the list whose query `put` writes for a cursor, up to a limit. Without the right to read it there are none.
async fn list<T: DeserializeOwned>(
    handle: &Handle,
    principal: &str,
    put: fn(Option<&str>, &mut Vec<u8>),
) -> Vec<T> {
    let (mut all, mut after) = (Vec::new(), None::<String>);
    for _ in 0..PAGES {
        let Ok(Page { rows, next }) = handle.look(principal, |query| put(after.as_deref(), query)).await
        else {
            break;
        };
        all.extend::<Vec<T>>(rows);
        after = next;
        if after.is_none() {
            break;
        }
    }
    all
}

/// A label's value.
fn label(text: &str) -> String {
    format!("\"{}\"", text.replace('\\', "\\\\").replace('"', "\\\"").replace('\n', "\\n"))
}
