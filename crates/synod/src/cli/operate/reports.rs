//! What a node reports outside of the catalogue: its readiness, its cluster, and the copies of artefacts.
//!
//! Members with a default can be missing, for example for a machine that does not answer.

use serde::Deserialize;
use serde_json::Value;
use std::collections::BTreeMap;
use synod_client::Fault;

/// Reads a report. The JSON stays with the caller, for `--json`.
pub fn read<'j, T: Deserialize<'j>>(report: &'j Value) -> Result<T, Fault> {
    T::deserialize(report).map_err(|error| Fault::Answer(format!("cannot read the report ({error})")))
}

/// The answer of `/readyz`.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Ready {
    /// The problems that need an operator.
    pub degraded: Vec<String>,
    /// Shortages that are near.
    pub warnings: Vec<String>,
    /// When the certificate expires, in milliseconds since 1970.
    pub certified_until: Option<u64>,
}

/// The answer of `/cluster` from a member.
#[derive(Default, Deserialize)]
pub struct Cluster {
    /// The number of the node that was asked.
    pub id: Option<u64>,
    /// `raft` or `nats`.
    pub order: Option<String>,
    pub spaces: BTreeMap<String, Group>,
    pub artefacts: Option<Vec<Machine>>,
    pub placement: Option<Placement>,
}

/// The part about a cluster whose spaces each live on a few members.
#[derive(Deserialize)]
pub struct Placement {
    pub copies: usize,
    /// The group of all members.
    pub directory: Group,
}

/// A space that a member is copying.
#[derive(Deserialize)]
pub struct Arrival {
    pub copied_bytes: u64,
    pub total_bytes: u64,
    pub failure: Option<String>,
}

/// A space as its leader describes it.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Group {
    pub leader: Option<u64>,
    /// Why there is no leader.
    pub why: Option<String>,
    pub entries: Option<u64>,
    /// For how long an entry has waited to be committed.
    pub undecided_ms: Option<u64>,
    pub members: Vec<Member>,
    /// With placement: the members that should hold it, and the one that describes it.
    pub wanted: Vec<u64>,
    pub told_by: Option<u64>,
}

/// A member of a group. Only the leader knows its entries and times.
#[derive(Deserialize)]
pub struct Member {
    pub id: u64,
    pub address: String,
    pub votes: bool,
    #[serde(default)]
    pub keeper: bool,
    pub entries: Option<u64>,
    pub heard_ms: Option<u64>,
    pub lag_ms: Option<u64>,
}

/// A member as a store of artefacts. Numbers without a unit count parts.
#[derive(Default, Deserialize)]
#[serde(default)]
pub struct Machine {
    pub id: u64,
    pub address: String,
    pub answers: bool,
    pub keeper: bool,
    pub draining: bool,
    pub drained: bool,
    pub parts: u64,
    pub bytes: u64,
    pub missing: u64,
    pub surplus: u64,
    pub in_log: u64,
    pub lost: u64,
    pub free_bytes: u64,
    pub disk_bytes: u64,
    /// This and the rest only with placement.
    pub zone: Option<String>,
    pub spaces: usize,
    pub state_bytes: u64,
    pub state_max_bytes: u64,
    pub arrivals: BTreeMap<String, Arrival>,
}

/// Where the parts of a blob are.
#[derive(Deserialize)]
pub struct Copies {
    /// Empty if the node runs alone.
    pub members: Vec<Machine>,
    pub parts: Vec<Part>,
}

/// A part of a blob.
#[derive(Deserialize)]
pub struct Part {
    pub offset: u64,
    pub bytes: u64,
    /// The members that should have it.
    pub holders: Vec<u64>,
    /// The members that have it.
    pub copies: Vec<u64>,
    pub in_log: bool,
    pub redacted: bool,
}
