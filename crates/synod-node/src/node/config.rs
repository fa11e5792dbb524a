//! The configuration of a node, with its defaults.

use crate::cluster;
use crate::common::clock;
use crate::common::clock::Source;
use crate::common::status::Say;
use crate::space::loops::OnFatal;
use crate::space::proxy::Remote;
use crate::space::sequencer::OpenSequencer;
use crate::store::logs;
use crate::store::logs::Logs;
use std::path::PathBuf;
use std::sync::Arc;
use std::time::Duration;

/// Configuration of a node. Limits of spaces are replicated settings and not listed here.
#[derive(Clone)]
pub struct Config {
    /// The data directory; created if missing.
    pub data: PathBuf,
    /// Loop threads. One thread drives many spaces; more help when several spaces are busy at once. Default 1.
    pub threads: usize,
    /// The first space of a new data directory. Default `default`.
    pub space: String,
    /// Maximum number of requests of one priority that may wait in one space. Default 16,384.
    pub queue_requests: u64,
    /// Maximum size of those requests in bytes. Default 64 MiB.
    pub queue_bytes: u64,
    /// Maximum number of requests in one entry. Default 512.
    pub batch_requests: usize,
    /// Maximum size of an entry in bytes; a single larger request gets an entry of its own. Default 4 MiB.
    pub batch_bytes: usize,
    /// Memory that the node may use, in bytes. Default: the lowest limit set by the container, the process limits and the machine.
    pub memory: Option<u64>,
    /// Whether webhooks may go to private addresses. Default: no.
    pub push_to_private: bool,
    /// In a cluster that it has just joined: store artefacts, and never vote. Default: no.
    pub keeper: bool,
    /// In a cluster: how long a member may be silent before its artefacts get new copies. Default 5 minutes.
    pub repair_after: Duration,
    /// In a cluster: leave the parts of artefacts in the log, so that a benchmark can compare. Default: no.
    pub parts_in_log: bool,
    /// In a cluster: the intervals of heartbeats and elections.
    pub timing: cluster::Timing,
    /// In a cluster: the addresses and the secret with which machines join by themselves. Default: none.
    pub bootstrap: Option<cluster::Bootstrap>,
    /// In a cluster: gets a line for each change of leaders, members and health. Default: nothing.
    pub say: Say,
    /// The log implementation. Default: local disk.
    pub logs: Arc<dyn Logs>,
    /// Decides the order of entries instead of this node or its cluster. Default: none.
    pub sequencer: Option<OpenSequencer>,
    /// Decides the order of entries in the cluster instead of Raft, after [`cluster::enter`]. Default: none.
    pub orderer: Option<Arc<dyn cluster::Orderer>>,
    /// Makes the node a proxy for [`Config::space`], which these nodes keep. Default: none.
    pub remote: Option<Arc<dyn Remote>>,
    /// Makes the copy of a council's space an ordinary space. Default: such a copy is refused.
    pub dissolves: bool,
    /// A single node opens only a few spaces at its start, and leaves the others to [`super::Node::open_rest`]. Default: no.
    pub opens_late: bool,
    /// The source of time. Default: the system clock.
    pub source: Arc<dyn Source>,
    /// Called when the node cannot continue. Default: print the reason to standard error and exit with status 70.
    pub on_fatal: OnFatal,
}

impl Config {
    /// The defaults for this data directory.
    pub fn new(data: impl Into<PathBuf>) -> Config {
        Config {
            data: data.into(),
            threads: 1,
            space: "default".to_owned(),
            queue_requests: 16_384,
            queue_bytes: 64 << 20,
            batch_requests: 512,
            batch_bytes: 4 << 20,
            memory: None,
            push_to_private: false,
            keeper: false,
            parts_in_log: false,
            repair_after: Duration::from_secs(300),
            timing: cluster::Timing::default(),
            bootstrap: None,
            say: Arc::new(|_| {}),
            logs: Arc::new(logs::Disk::default()),
            sequencer: None,
            orderer: None,
            remote: None,
            dissolves: false,
            opens_late: false,
            source: Arc::new(clock::System),
            on_fatal: Arc::new(|what| {
                eprintln!("synod: fatal: {what}");
                std::process::exit(FATAL);
            }),
        }
    }
}

/// The exit status of a node that cannot continue: a failed flush, damage, a divergence, a bug.
pub const FATAL: i32 = 70;

impl Config {
    pub(crate) fn of_cluster(&self) -> cluster::Options<'_> {
        cluster::Options {
            data: &self.data,
            logs: &*self.logs,
            keeper: self.keeper,
            timing: self.timing,
            repair_after: self.repair_after,
            orderer: self.orderer.clone(),
            bootstrap: self.bootstrap.clone(),
            say: self.say.clone(),
        }
    }
}
