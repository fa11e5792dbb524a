//! What a cluster says about itself: status, doctor, readiness, metrics, alerts and the lines of its nodes.

use crate::common::client::Client;
use crate::common::process::{output, synod};
use crate::common::until;
use crate::hosts::isolated;
use crate::members::{Cluster, shown, told};
use std::time::Instant;

/// Waits until a node has printed a line with a time stamp and this text.
fn prints(cluster: &Cluster, nth: usize, text: &str) {
    let is_stamped = |line: &str| line.split(' ').next().and_then(synod_node::stamp::read).is_some();
    let said = || cluster.nodes[nth].as_ref().unwrap().said();
    until(text, || said().lines().any(|line| line.contains(text) && is_stamped(line)).then_some(()));
}

#[test]
fn a_dead_member_shows_everywhere_and_a_removed_one_says_so() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let old = until("a leader", || cluster.leader());
        let (id, other) = (cluster.id(old), (old + 1) % 3);
        prints(&cluster, other, &format!("space `default`: member {id} at"));
        prints(&cluster, other, "healthy");
        assert!(
            shown(&cluster.dirs[other], &["status", "--space", "default"])
                .contains("cluster: you can lose 1 machine")
        );
        until("a spare member", || cluster.metric(old, "cluster_spare_members").filter(|spare| *spare == 1));
        let rules = include_str!("../../../../packaging/synod.rules.yml");
        let watched = rules.split(|c: char| !c.is_ascii_alphanumeric() && c != '_');
        let watched: Vec<_> = watched.filter_map(|word| word.strip_prefix("synod_cluster_")).collect();
        assert!(watched.len() >= 6, "{watched:?}");
        watched
            .iter()
            .for_each(|name| assert!(cluster.metric(old, &format!("cluster_{name}")).is_some(), "{name}"));

        cluster.kill(old);
        let new = until("another leader", || cluster.leader());
        prints(&cluster, other, &format!("space `default`: member {} at", cluster.id(new)));
        prints(&cluster, new, &format!("degraded: cluster: member {id} at"));
        let ready =
            Client::new(&cluster.dirs[new], "probe").exchange("GET", "/readyz", &[], "").unwrap().yes();
        assert!(ready["degraded"].to_string().contains(&format!("synod cluster remove {id}")), "{ready}");
        for command in ["status", "doctor"] {
            let said = shown(&cluster.dirs[new], &[command, "--space", "default"]);
            assert!(said.contains("does not answer") && said.contains("you can lose 0 machines"), "{said}");
        }
        let metrics = ["members", "members_answering", "spare_members"];
        assert_eq!(metrics.map(|name| cluster.metric(new, &format!("cluster_{name}"))), [3, 2, 0].map(Some));

        told(&cluster.dirs[new], &["cluster", "remove", &id]);
        prints(&cluster, other, &format!("member {id} was removed"));
        cluster.run(old);
        prints(&cluster, old, "this machine was removed from the cluster");
        assert_eq!(cluster.metric(old, "ready"), Some(0));
    });
}

#[test]
fn a_longer_election_timeout_keeps_a_silent_leader() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        for wrong in
            [["--heartbeat", "1ms"], ["--election-timeout", "200ms"], ["--address", "127.0.0.1:7172"]]
        {
            assert_eq!(
                output(synod(dir.path(), &[&["serve"], &wrong[..]].concat())).status.code(),
                Some(2),
                "{wrong:?}"
            );
        }
        let mut cluster = Cluster::start(dir.path());
        (0..3).for_each(|nth| cluster.kill(nth));
        (0..3).for_each(|nth| cluster.serve(nth, &["--heartbeat", "200ms", "--election-timeout", "3s"]));
        until("three machines that are well", || cluster.is_whole().then_some(()));
        let (leader, begun) = (until("a leader", || cluster.leader()), Instant::now());
        cluster.kill(leader);
        until("another leader", || cluster.leader());
        // Its last heartbeat may have come some time before.
        assert!(begun.elapsed().as_secs() >= 2, "{:?}", begun.elapsed());
    });
}
