//! Members of a cluster compare their state at every checkpoint.
//!
//! Checkpoints are due at the same entries on all members, and each has a digest of all outcomes so far.
//! If a majority has another digest than this node, its disk or memory is damaged, or the state machines have a bug.
//! It then stops, before it leads with a wrong state.

use crate::http::Server;
use std::collections::BTreeMap;
use std::sync::Arc;
use std::time::Duration;
use synod_node::cluster::Cluster;

/// How often a node looks for new checkpoints.
const LOOK: Duration = Duration::from_secs(2);

/// Digests by index.
type Marks = BTreeMap<u64, String>;

/// What the other members say about the state at an index.
#[derive(Debug, PartialEq, Eq)]
enum Verdict {
    /// Most members have the digest of this node.
    Right,
    /// Most members have another one.
    Wrong,
    /// Not enough members have answered.
    Open,
}

fn judge(own: &str, others: &[&str], voters: usize) -> Verdict {
    let is_majority = |digest: &str, more: usize| {
        2 * (more + others.iter().filter(|other| **other == digest).count()) > voters
    };
    match others.iter().any(|other| *other != own && is_majority(other, 0)) {
        true => Verdict::Wrong,
        false if is_majority(own, 1) => Verdict::Right,
        false => Verdict::Open,
    }
}

impl Server {
    /// Compares this node with the others while the server runs.
    pub(crate) async fn compare(self: Arc<Self>) {
        let Some(cluster) = self.node.cluster() else { return };
        let mut compared = BTreeMap::new();
        loop {
            tokio::time::sleep(LOOK).await;
            let before = std::mem::take(&mut compared);
            for handle in self.node.handles() {
                let since = before.get(&handle.number()).copied().unwrap_or(0);
                compared.insert(handle.number(), self.compare_space(cluster, handle.space(), since).await);
            }
        }
    }

    /// Compares the checkpoints of a space after an index. Returns the newest index that is right.
    async fn compare_space(&self, cluster: &Arc<Cluster>, space: &str, since: u64) -> u64 {
        let (Ok(handle), Some(group)) = (self.node.handle(space), cluster.group(space)) else { return since };
        let mut own = handle.marks().split_off(&(since + 1));
        if own.is_empty() {
            return since;
        }
        let status = group.status();
        let voters = status.members.iter().filter(|member| member.votes).count();
        let mut others = Vec::<Marks>::new();
        for other in status.members.iter().filter(|member| member.votes && member.id != status.id) {
            let said = cluster.ask(&other.member, &format!("/peer/marks/{space}")).await;
            others.extend(said.and_then(|said| serde_json::from_slice::<Marks>(&said).ok()));
        }
        let judged = |index: &u64, digest: &String| {
            let others: Vec<&str> =
                others.iter().filter_map(|marks| marks.get(index)).map(|s| &**s).collect();
            judge(digest, &others, voters)
        };
        if let Some((index, _)) = own.iter().find(|(index, digest)| judged(index, digest) == Verdict::Wrong) {
            self.node.fatal(&format!(
                "space `{space}`: the state of this member at index {index} differs from that of the others; check its disk and memory, keep the data directory for a bug report, remove the machine from the cluster, then join again with an empty directory"
            ));
        }
        own.retain(|index, digest| judged(index, digest) == Verdict::Right);
        own.last_key_value().map_or(since, |(index, _)| *index)
    }
}

#[test]
fn only_a_majority_decides_who_is_wrong() {
    for (others, voters, expected) in [
        (&["a", "a"][..], 3, Verdict::Right),
        (&["a", "b"], 3, Verdict::Right),
        (&["b", "b"], 3, Verdict::Wrong),
        (&["b"], 3, Verdict::Open),
        (&["b", "c"], 3, Verdict::Open),
        (&["b"], 2, Verdict::Open),
        (&["b", "b", "a"], 5, Verdict::Open),
    ] {
        assert_eq!(judge("a", others, voters), expected, "{others:?} of {voters}");
    }
}
