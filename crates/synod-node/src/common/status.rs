//! The status of a node: for `status`, `/readyz` and `/metrics`.
//!
//! Numbers are atomics that the loop writes and any thread reads; reading them never involves the loop.

use crate::support::mutex::locked;
use serde::Serialize;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;
use std::sync::Mutex;
use std::sync::atomic::{AtomicU64, Ordering::Relaxed};
use std::time::{Duration, Instant};

/// The status of a node.
#[derive(Clone, Debug, Default, Serialize)]
pub struct NodeStatus {
    /// The binary's version.
    pub version: String,
    /// The process.
    pub pid: u32,
    /// The data directory.
    pub data: String,
    /// Milliseconds since the node started.
    pub uptime_ms: u64,
    /// Whether the node accepts requests.
    pub ready: bool,
    /// Why the node is not ready, and other problems that need an operator; empty if there are none.
    pub degraded: Vec<String>,
    /// Every space.
    pub spaces: Vec<SpaceStatus>,
}

impl NodeStatus {
    /// The part of the status that a caller may see who can read the spaces for which `reads` holds, and who `owns` the node or not.
    ///
    /// Other spaces are left out. Of their problems only the subject remains, such as `disk`: the full text names spaces, paths and settings.
    pub fn seen(mut self, owns: bool, reads: impl Fn(&str) -> bool) -> NodeStatus {
        // Only reasons about spaces that are not served begin with the name of the space.
        let about = |why: &str| match why.split_once(':') {
            Some((about, _)) if !why.starts_with("space `") => about.to_owned(),
            _ => "spaces".to_owned(),
        };
        // Problems of spaces come first, in the order of the spaces, then those of the node.
        let notices = self.degraded.split_off(self.spaces.iter().map(|space| space.degraded.len()).sum());
        let mut seen = Vec::new();
        for space in &self.spaces {
            let whole = reads(&space.space);
            seen.extend(space.degraded.iter().map(|why| match whole {
                true => format!("{}: {why}", space.space),
                false => about(why),
            }));
        }
        seen.extend(notices.into_iter().map(|why| if owns { why } else { about(&why) }));
        let mut told = BTreeSet::new();
        seen.retain(|why| told.insert(why.clone()));
        self.degraded = seen;
        self.spaces.retain(|space| reads(&space.space));
        self
    }
}

/// The status of a space.
#[derive(Clone, Debug, Default, Serialize)]
pub struct SpaceStatus {
    /// Its name.
    pub space: String,
    /// The newest durable index.
    pub index: u64,
    /// The log's position of the newest durable entry.
    pub entries: u64,
    /// The current epoch.
    pub epoch: u64,
    /// Replicated time, in milliseconds since 1970.
    pub time: u64,
    /// How far replicated time was behind the system clock at the newest entry, in milliseconds (negative: ahead).
    pub lag_ms: i64,
    /// Requests that wait in state, such as a claim on an empty queue.
    pub parked: u64,
    /// Requests of normal priority that are not in the log yet.
    pub work_queued: u64,
    /// Requests of reserved priority that are not in the log yet.
    pub relief_queued: u64,
    /// Requests answered since the node started.
    pub requests: u64,
    /// Entries written since the node started.
    pub entries_written: u64,
    /// Pulses among them.
    pub pulses: u64,
    /// Waits and grants taken back because the caller had disconnected.
    pub withdrawn: u64,
    /// Requests in the newest entry.
    pub batch_last: u64,
    /// Requests in the largest entry since the node started.
    pub batch_max: u64,
    /// Syncs of the log since the node started.
    pub syncs: u64,
    /// Median duration of a sync, in microseconds.
    pub sync_p50_us: u64,
    /// 99th percentile of the duration of a sync, in microseconds.
    pub sync_p99_us: u64,
    /// Size of the readable log, in bytes.
    pub log_bytes: u64,
    /// Size of the event log, in bytes.
    pub trail_bytes: u64,
    /// The index of the newest checkpoint; zero if there is none.
    pub checkpoint_index: u64,
    /// Its size in bytes.
    pub checkpoint_bytes: u64,
    /// Checkpoints made since the node started.
    pub checkpoints_made: u64,
    /// Parts of the log rewritten since the node started, to remove redacted or unneeded payloads.
    pub parts_rewritten: u64,
    /// Disk space freed that way since the node started, in bytes.
    pub bytes_given_back: u64,
    /// Size of unreferenced payloads that were found but not removed yet, in bytes.
    pub bytes_dead: u64,
    /// Redactions applied to state but not yet to the files.
    pub erasures_under_way: u64,
    /// The parts of artefacts that are stored in files.
    pub artefacts: crate::parts::Usage,
    /// Parts whose files were found damaged since the start.
    pub artefact_parts_damaged: u64,
    /// Requests rejected because too many were waiting.
    pub overloaded: u64,
    /// Requests rejected because the disk was full.
    pub full: u64,
    /// Requests rejected because memory was used up.
    pub exhausted: u64,
    /// Requests dropped because their deadline had passed.
    pub deadlines: u64,
    /// Open event listeners.
    pub listeners: u64,
    /// Requests folded during the start.
    pub restart_requests: u64,
    /// Duration of the start, in milliseconds.
    pub restart_ms: u64,
    /// Agents whose mail is sent to a webhook endpoint.
    pub push_endpoints: u64,
    /// Endpoints that are paused after repeated failures.
    pub push_open: u64,
    /// Endpoints disabled because they answered that they are gone.
    pub push_disabled: u64,
    /// Messages being sent to an endpoint.
    pub push_in_flight: u64,
    /// Deliveries started since the space was created.
    pub push_started: u64,
    /// Messages accepted by endpoints.
    pub push_delivered: u64,
    /// Failed deliveries.
    pub push_failed: u64,
    /// Deliveries with an unknown outcome.
    pub push_unknown: u64,
    /// Parts of the log that running redactions have yet to read.
    pub erasure_parts_left: u64,
    /// The size of its state in memory.
    pub state_bytes: u64,
    /// The memory that the node needs for all its spaces, including a checkpoint.
    pub memory_needed_bytes: u64,
    /// Above this, new work is refused.
    pub memory_limit_bytes: u64,
    /// Free space on its disk.
    pub disk_free_bytes: u64,
    /// Below this, new work is refused.
    pub disk_margin_bytes: u64,
    /// Problems that need an operator; empty if there are none.
    pub degraded: Vec<String>,
    /// Shortages that are near.
    pub warnings: Vec<String>,
}

/// Warnings that do not belong to a space, by subject. A raised warning expires unless it is raised again.
#[derive(Debug, Default)]
pub struct Notices(Mutex<BTreeMap<&'static str, (String, Option<Instant>)>>);

impl Notices {
    /// Sets the warning about a subject until it is cleared with `None`.
    pub fn note(&self, about: &'static str, what: Option<String>) {
        match what {
            Some(what) => drop(locked(&self.0).insert(about, (what, None))),
            None => drop(locked(&self.0).remove(about)),
        }
    }

    /// Raises a warning for `span`: for conditions whose end cannot be observed.
    pub fn raise(&self, about: &'static str, what: String, span: Duration) {
        locked(&self.0).insert(about, (what, Some(Instant::now() + span)));
    }

    /// The current warnings.
    pub fn now(&self) -> Vec<String> {
        let mut notices = locked(&self.0);
        notices.retain(|_, (_, until)| until.is_none_or(|until| until > Instant::now()));
        notices.iter().map(|(about, (what, _))| format!("{about}: {what}")).collect()
    }
}

/// A number that one thread writes and any thread reads.
#[derive(Debug, Default)]
pub(crate) struct Count(AtomicU64);

impl Count {
    pub fn get(&self) -> u64 {
        self.0.load(Relaxed)
    }
    pub fn set(&self, n: u64) {
        self.0.store(n, Relaxed);
    }
    pub fn add(&self, n: u64) -> u64 {
        self.0.fetch_add(n, Relaxed)
    }
    pub fn sub(&self, n: u64) {
        self.0.fetch_sub(n, Relaxed);
    }
    pub fn at_least(&self, n: u64) {
        self.0.fetch_max(n, Relaxed);
    }
}

/// Durations, in buckets a quarter of an octave wide: a percentile is off by at most 19 %.
#[derive(Debug)]
pub(crate) struct Histogram([AtomicU64; Histogram::BUCKETS]);

impl Default for Histogram {
    fn default() -> Self {
        Histogram(std::array::from_fn(|_| AtomicU64::new(0)))
    }
}

impl Histogram {
    /// Up to 2^24 µs; longer durations count as 16 s.
    const BUCKETS: usize = 24 * 4 + 1;

    pub fn note(&self, micros: u64) {
        self.0[Self::bucket(micros)].fetch_add(1, Relaxed);
    }

    fn bucket(micros: u64) -> usize {
        let micros = micros.max(1);
        let octave = 63 - micros.leading_zeros() as usize;
        let quarter = if octave >= 2 { (micros >> (octave - 2)) as usize & 3 } else { 0 };
        (octave * 4 + quarter).min(Self::BUCKETS - 1)
    }

    /// The upper bound of a bucket, in microseconds.
    fn top(bucket: usize) -> u64 {
        let (octave, quarter) = (bucket / 4, bucket as u64 % 4);
        if octave < 2 { 2 << octave } else { (5 + quarter) << (octave - 2) }
    }

    /// The number of observations.
    pub fn count(&self) -> u64 {
        self.0.iter().map(|bucket| bucket.load(Relaxed)).sum()
    }

    /// The value that `percent` of the observations do not exceed; zero if there are none.
    pub fn percentile(&self, percent: f64) -> u64 {
        let wanted = (self.count() as f64 * percent / 100.0).ceil() as u64;
        let mut seen = 0;
        for (bucket, count) in self.0.iter().enumerate() {
            seen += count.load(Relaxed);
            if wanted > 0 && seen >= wanted {
                return Self::top(bucket);
            }
        }
        0
    }
}

/// The needed parts on one node, as of its last walk.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Usage {
    /// Parts in its files.
    pub parts: u64,
    /// Their size in bytes.
    pub bytes: u64,
    /// Parts that it still has to fetch.
    pub missing: u64,
    /// Parts that it keeps until their holders have them.
    pub surplus: u64,
    /// Parts that still have to leave its log.
    pub in_log: u64,
    /// Parts that no node has; each is counted by its first holder.
    pub lost: u64,
}

/// Prints a line for operators.
pub type Say = Arc<dyn Fn(&str) + Send + Sync>;

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_raised_notice_expires() {
        let notices = Notices::default();
        notices.note("tls", Some("expired".to_owned()));
        notices.raise("push", "waits".to_owned(), Duration::from_secs(60));
        assert_eq!(notices.now(), ["push: waits", "tls: expired"]);
        notices.raise("push", "waits".to_owned(), Duration::ZERO);
        assert_eq!(notices.now(), ["tls: expired"]);
        notices.note("tls", None);
        assert!(notices.now().is_empty());
    }

    #[test]
    fn callers_without_rights_see_no_names_or_paths() {
        let space = |name: &str, why: &str| SpaceStatus {
            space: name.to_owned(),
            degraded: vec![why.to_owned()],
            ..SpaceStatus::default()
        };
        let status = NodeStatus {
            spaces: vec![space("a", "disk: /data is full"), space("b", "disk: /data is full")],
            degraded: [
                "a: disk: /data is full",
                "b: disk: /data is full",
                "space `c` is not served: damaged",
                "tls: /key is missing",
            ]
            .map(str::to_owned)
            .into(),
            ..NodeStatus::default()
        };
        let owner = status.clone().seen(true, |_| true);
        assert_eq!(owner.degraded, status.degraded);
        let stranger = status.clone().seen(false, |_| false);
        assert_eq!(stranger.degraded, ["disk", "spaces", "tls"]);
        assert!(stranger.spaces.is_empty());
        let reader = status.seen(false, |name| name == "b");
        assert_eq!(reader.degraded, ["disk", "b: disk: /data is full", "spaces", "tls"]);
        assert_eq!(reader.spaces.len(), 1);
    }

    #[test]
    fn a_percentile_is_within_a_fifth() {
        let histogram = Histogram::default();
        assert_eq!(histogram.percentile(50.0), 0);
        (1..=1000).for_each(|micros| histogram.note(micros));
        for (percent, exact) in [(50.0, 500), (99.0, 990)] {
            let found = histogram.percentile(percent);
            assert!(found >= exact && found <= exact + exact / 4 + 1, "{percent}: {found}");
        }
    }
}
