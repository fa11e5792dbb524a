//! A member restarts itself: after it has fetched what it missed, and with a new certificate.

use crate::cluster::Until;
use crate::common::client::{Client, find};
use crate::common::process::{Process, verify_clean};
use crate::common::{about, until};
use crate::hosts::isolated;
use crate::members::{Cluster, cluster_status, told};
use serde_json::json;
use std::sync::atomic::{AtomicBool, Ordering::SeqCst};

#[test]
fn a_member_that_missed_too_much_copies_the_space_by_itself() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::start(dir.path());
        // A trim needs two checkpoints, which come sooner for a small state.
        for (name, value) in [("retain_log_bytes", "1"), ("retain_log_ms", "1000"), ("history_max", "0")] {
            told(&cluster.dirs[0], &["space", "set", name, value, "--space", "default"]);
        }
        misses_too_much(cluster, false);
    });
}

#[test]
fn a_member_fetches_only_what_it_missed_while_the_log_has_that() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        misses_too_much(Cluster::start(dir.path()), true);
    });
}

#[test]
fn commands_wait_for_a_member_that_restarts_itself() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let (data, over) = (cluster.dirs[1].clone(), AtomicBool::new(false));
        let (before, runs) = (about(&data), || !over.load(SeqCst));
        std::thread::scope(|scope| {
            let _over = Until(&over);
            // The SDKs find the node through this file too.
            scope.spawn(|| {
                while runs() {
                    assert_eq!(about(&data), before);
                    std::thread::yield_now();
                }
            });
            scope.spawn(|| {
                let increment = ["kv", "increment", "count", "--space", "default", "--patience", "60s"];
                (1..).take_while(|_| runs()).for_each(|n| assert_eq!(told(&data, &increment)["value"], n));
            });
            cluster.tell(1, &["cluster", "rotate"]);
            until("three voters", || cluster.is_whole().then_some(()));
        });
        assert!(cluster.nodes[1].take().unwrap().stop().success());
        assert!(about(&data).is_null());
    });
}

pub fn misses_too_much(mut cluster: Cluster, keeps_its_files: bool) {
    let mut client = Client::new(&cluster.dirs[0], "heron");
    let late = (cluster.leader().unwrap() + 1) % 3;
    cluster.nodes[late].take().unwrap().kill();
    let parent = crate::steps::begin(&mut client);
    // More than the others keep for a member that is away.
    let body = "x".repeat(1_000_000);
    for n in 0..90 {
        client.surely("kv/put", &format!("{n}"), &json!({"key": format!("k{}", n % 7), "value": body})).yes();
    }
    client.surely("queue/push", "last", &json!({"queue": "q", "body": "last"})).yes();
    if let Some(nats) = &cluster.nats {
        until("a short stream", || {
            nats.info()?["state"]["bytes"].as_u64().filter(|bytes| *bytes <= 64 << 20)
        });
    } else {
        until("a short journal", || {
            client.command("kv/increment", None, &json!({"key": "count"})).ok()?;
            let space = cluster.dirs[cluster.leader()?].join("spaces/default");
            let has = |segment| space.join(segment).with_extension("segment").exists();
            // The member has stopped in the second segment, the first of the cluster.
            (!has("journal/0000000001") && has("log/0000000002") == keeps_its_files).then_some(())
        });
    }
    let own = cluster.dirs[late].join("spaces/default/own");
    std::fs::write(&own, "").unwrap();
    cluster.nodes[late] = Some(Process::start(&cluster.dirs[late]));
    let address = find(&cluster.dirs[late]).unwrap().0;
    until("a member that has caught up while a client writes", || {
        client.command("kv/increment", None, &json!({"key": "count"})).ok()?;
        cluster.is_whole().then_some(())
    });
    let said = cluster.nodes[late].as_ref().unwrap().said();
    assert_eq!(said.matches("has copied a space").count(), 1, "{said}");
    let mut client = Client::new(&cluster.dirs[late], "wren");
    until("all entries", || {
        let stats = client.exchange("GET", "/v1/default/queue/stats?queue=q&stale=ok", &[], "").ok()?;
        (stats.status == 200 && stats.number("pushed") == 2).then_some(())
    });
    assert_eq!(find(&cluster.dirs[late]).unwrap().0, address);
    until("no rest of the copy", || (!cluster.dirs[late].join("renewals").exists()).then_some(()));
    assert_eq!(own.exists(), keeps_its_files);
    // It votes and leads like any other.
    let id = cluster_status(&cluster.dirs[late])["id"].to_string();
    told(&cluster.dirs[0], &["cluster", "transfer", &id]);
    until("a new leader", || (cluster.leader() == Some(late)).then_some(()));
    client.surely("queue/push", "after", &json!({"queue": "q", "body": "after"})).yes();
    assert_eq!(client.ask("queue/stats?queue=q").number("pushed"), 3);
    crate::steps::resume(&mut client, parent);
    cluster.nodes.into_iter().flatten().for_each(|node| assert!(node.stop().success()));
    cluster.dirs.iter().for_each(|dir| drop(verify_clean(dir)));
}
