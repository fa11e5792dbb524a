//! Passes a whole connection on to the leader of its space.

use super::forward::replaced;
use crate::http::Server;
use crate::http::connection::pace::{Pace, Phase};
use std::pin::Pin;
use std::time::{Duration, Instant};
use synod_node::cluster::net::peers::TUNNEL;
use synod_node::cluster::{Cluster, Leader};
use synod_node::support::line::Stream;
use synod_raft::Member;
use tokio::io::AsyncWriteExt;

/// How long a new connection waits for a leader, and how often it looks.
const PATIENCE: Duration = Duration::from_secs(5);
const LOOK: Duration = Duration::from_millis(100);

/// What became of a connection.
pub(crate) enum Tunnel {
    /// This node leads the space, or runs alone.
    NotNeeded,
    /// The leader has served it.
    Closed,
    /// The leader does not answer.
    Failed,
    /// The space has no leader, for this reason.
    NoLeader(String),
}

impl Server {
    /// Lets the leader serve a connection, if that is another member.
    pub(crate) async fn tunnel(&self, space: &str, io: &mut Pin<Box<dyn Stream>>, pace: &Pace) -> Tunnel {
        let Some(cluster) = self.node.cluster() else { return Tunnel::NotNeeded };
        let begun = Instant::now();
        while matches!(cluster.leader(space), Leader::Unknown) && begun.elapsed() < PATIENCE {
            tokio::time::sleep(LOOK).await;
        }
        match cluster.leader(space) {
            Leader::Here => Tunnel::NotNeeded,
            Leader::There(leader) => {
                pass_on(cluster, &leader, space, io, pace).await.map_or(Tunnel::Failed, |()| Tunnel::Closed)
            }
            Leader::Unknown => Tunnel::NoLeader(cluster.leaderless(space).to_string()),
        }
    }

    /// Resolves when this member of a cluster does not lead the space.
    pub(crate) async fn deposed(&self, space: String) {
        let Some(group) = self.node.cluster().and_then(|cluster| cluster.group(&space)) else { return };
        while group.leads().is_some() {
            tokio::time::sleep(LOOK).await;
        }
    }
}

/// Copies bytes in both directions while this member leads. The leader enforces the time limits.
async fn pass_on(
    cluster: &Cluster,
    leader: &Member,
    space: &str,
    io: &mut Pin<Box<dyn Stream>>,
    pace: &Pace,
) -> std::io::Result<()> {
    let mut other = cluster.peers.open(leader, TUNNEL).await?;
    other.write_all(&[&[space.len() as u8], space.as_bytes()].concat()).await?;
    pace.enter(Phase::Open);
    tokio::select! {
        _ = tokio::io::copy_bidirectional(io, &mut other) => {}
        () = replaced(cluster, space, leader) => {}
    }
    Ok(())
}
