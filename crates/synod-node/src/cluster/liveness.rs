//! Which members answer now. Raft tells only a leader, but every member reads and writes artefacts.
//!
//! This is an opinion of one node: a wrong one costs a detour or an extra copy.

use super::Cluster;
use crate::mutex::locked;
use std::sync::Weak;
use std::time::{Duration, Instant};

/// The time between two rounds of questions.
const LOOK: Duration = Duration::from_millis(500);

/// Asks all other members again and again, until the cluster is dropped.
pub(super) async fn watch(cluster: Weak<Cluster>) {
    while let Some(cluster) = cluster.upgrade() {
        let others = cluster.others();
        locked(&cluster.heard).retain(|id, _| others.contains_key(id));
        let asked = others.into_values().map(async |other| {
            locked(&cluster.heard).entry(other.id).or_insert_with(Instant::now);
            if cluster.ask(&other.member, "/peer/alive").await.is_some() {
                locked(&cluster.heard).insert(other.id, Instant::now());
            }
        });
        futures_util::future::join_all(asked).await;
        drop(cluster);
        tokio::time::sleep(LOOK).await;
    }
}

impl Cluster {
    /// For how long a member has not answered. Zero for this node.
    pub fn silence(&self, id: u64) -> Duration {
        locked(&self.heard).get(&id).map_or(Duration::ZERO, Instant::elapsed)
    }
}
