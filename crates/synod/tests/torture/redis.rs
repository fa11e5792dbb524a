//! Clients of the Redis port on every member of a cluster whose leader is killed.

use crate::common::process::{Process, synod, verify_clean};
use crate::common::until;
use crate::hosts::isolated;
use crate::members::Cluster;
use crate::wire::{Client, find};
use std::path::Path;

fn serve(dir: &Path) -> Option<Process> {
    Some(Process::run(synod(dir, &["serve", "--http", "127.0.0.1:0", "--redis", "127.0.0.1:0"]), dir))
}

/// A connection that has reached the leader.
fn connect(dir: &Path) -> Client {
    until("a connection to the leader", || {
        let (address, token) = find(dir)?;
        let mut client = Client::connect(&address).ok()?;
        let is_in = client.try_ask(&format!("AUTH {token}")).ok()? == "+OK";
        (is_in && client.try_ask("EXISTS k").ok()? == ":0").then_some(client)
    })
}

#[test]
fn every_member_serves_the_same_keys_and_a_failover_loses_none() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        for nth in 0..3 {
            cluster.kill(nth);
            cluster.nodes[nth] = serve(&cluster.dirs[nth]);
        }
        for round in 0..3 {
            until("all three nodes", || cluster.is_whole().then_some(()));
            let leader = until("a leader", || cluster.leader());
            let [mut first, mut second, mut third] =
                [0, 1, 2].map(|nth| connect(&cluster.dirs[(leader + nth) % 3]));
            third.send("BLPOP jobs 0");
            second.expect(&[("INCR n", &format!(":{}", round + 1)), ("RPUSH jobs a", ":1")]);
            assert_eq!(third.next(), "*[$jobs, $a]");
            third.expect(&[("SUBSCRIBE news", "*[$subscribe")]);
            first.expect(&[("PUBLISH news hello", ":1"), ("GET n", &format!("${}", round + 1))]);
            assert_eq!(third.next(), "*[$message, $news, $hello]");

            // Clients learn of a failover as they do of a restart of Redis.
            second.send("BLPOP jobs 0");
            cluster.kill(leader);
            assert_eq!([second.rest(), third.rest()], ["", ""]);
            connect(&cluster.dirs[(leader + 1) % 3]).expect(&[("GET n", &format!("${}", round + 1))]);
            cluster.nodes[leader] = serve(&cluster.dirs[leader]);
        }
        cluster.nodes.into_iter().flatten().for_each(|node| assert!(node.stop().success()));
        cluster.dirs.iter().for_each(|dir| drop(verify_clean(dir)));
    });
}
