//! The metrics of a cluster.

use crate::http::Server;
use crate::http::admin::metrics::Metrics;
use synod_node::node::NodeStatus;

impl Server {
    /// Adds the metrics of the members, and of the groups of the spaces in `seen`.
    pub(crate) fn cluster_metrics(&self, seen: &NodeStatus, out: &mut Metrics) {
        let Some(cluster) = self.node.cluster() else { return };
        let (mut groups, members) = (cluster.status(), cluster.directory());
        let answering = members.keys().filter(|id| cluster.contacts.of(**id).answers).count();
        out.begin("cluster_members", "gauge", "Members of the cluster.").value(members.len() as u64);
        out.begin("cluster_members_answering", "gauge", "Members that answer this node, including itself.")
            .value(answering as u64);
        let leaderless = match cluster.is_placed() {
            true => cluster.unled().len(),
            false => groups.values().filter(|group| group.leader.is_none()).count(),
        };
        out.begin("cluster_leaderless_spaces", "gauge", "Spaces for which this node knows no leader.")
            .value(leaderless as u64);
        out.begin(
            "cluster_leader_changes_max",
            "gauge",
            "The most leaders that one space has had since the start.",
        )
        .value(groups.keys().map(|space| cluster.leader_changes(space)).max().unwrap_or(0));
        let led = || groups.values().filter(|group| group.leader == Some(group.id));
        if let Some(spare) = led().map(|group| super::admin::spare(cluster, group)).min() {
            out.begin(
                "cluster_spare_members",
                "gauge",
                "Members that may fail, in the weakest space that this node leads.",
            )
            .value(spare as u64);
        }
        out.begin("cluster_undecided_seconds", "gauge", "The longest current wait for a commit.")
            .seconds(led().map(|group| group.undecided_ms).max().unwrap_or(0));
        out.begin("cluster_behind_seconds", "gauge", "For how long this node has lacked a committed entry.")
            .seconds(groups.values().map(|group| group.lag_ms).max().unwrap_or(0));
        out.begin("cluster_flush_seconds", "gauge", "The recent duration of this node's slower flushes.")
            .seconds(cluster.contacts.of(cluster.identity.id).about.flush_ms);
        let slowest = members.keys().map(|id| cluster.contacts.of(*id).round_trip).max().unwrap_or_default();
        out.begin("cluster_round_trip_seconds", "gauge", "The longest round trip to another member.")
            .seconds(slowest.as_millis() as u64);
        groups.retain(|name, _| seen.spaces.iter().any(|space| space.space == *name));
        if groups.is_empty() {
            return;
        }
        out.begin("cluster_leads", "gauge", "Whether this node leads the space.");
        for (space, group) in &groups {
            out.labelled(&[("space", space)], &u8::from(group.leader == Some(group.id)));
        }
        out.begin("cluster_lag_entries", "gauge", "Entries that a member lacks; only the leader knows them.");
        for (space, group) in &groups {
            for member in &group.members {
                let Some(lag) = member.entries.map(|has| group.entries.saturating_sub(has)) else { continue };
                out.labelled(&[("space", space), ("member", &member.id.to_string())], &lag);
            }
        }
    }
}
