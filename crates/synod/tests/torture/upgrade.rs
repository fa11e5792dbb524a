//! Upgrades under load, after which the cluster turns placement on and grows.
//!
//! `cargo xtask test --long` builds the releases, and names them in `SYNOD_OLD_BINARY` and `SYNOD_0_3_BINARY`.

use crate::cluster::Until;
use crate::common::process::verify_clean;
use crate::common::until;
use crate::hosts::isolated;
use crate::members::{Anywhere, Cluster};
use crate::placed::Placed;
use serde_json::json;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

/// The least time between two upgrades. Members begin to spread their leaderships after five seconds.
const STAGE: Duration = Duration::from_secs(8);

#[test]
fn a_cluster_of_the_last_release_is_upgraded_in_any_order_while_clients_write() {
    isolated(|| {
        // The first node leads at the beginning.
        for [first, second, third] in [[0, 1, 2], [1, 0, 2], [2, 1, 0]] {
            upgrade("SYNOD_OLD_BINARY", &[&[first], &[second], &[third]]);
        }
    });
}

#[test]
fn a_cluster_of_release_0_3_is_upgraded_by_a_full_stop() {
    isolated(|| upgrade("SYNOD_0_3_BINARY", &[&[0, 1, 2]]));
}

/// Upgrades from the binary in this variable. The members of a stage stop together.
fn upgrade(release: &str, stages: &[&[usize]]) {
    let old = std::env::var_os(release).expect("run `cargo xtask test --long`");
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Placed::around(Cluster::of_release(dir.path(), old.into()), dir.path());
    let (over, counted, slowest) = (AtomicBool::new(false), AtomicU64::new(0), AtomicU64::new(0));
    let dirs = cluster.dirs[..3].to_vec();
    let mut client = Anywhere::new(&dirs, "heron").patient();
    (0..3).for_each(|nth| {
        Anywhere::new(&dirs[nth..=nth], "heron").patient().put(&format!("before-{nth}"), nth)
    });
    std::thread::scope(|scope| {
        for nth in 0..4 {
            let (over, counted, slowest, dirs) = (&over, &counted, &slowest, &dirs);
            scope.spawn(move || {
                let mut client = Anywhere::new(dirs, "wren");
                for key in (0..).map(|n| format!("{nth} {n}")).take_while(|_| !over.load(SeqCst)) {
                    let begun = Instant::now();
                    client.surely("kv/increment", &key, &json!({"key": "count"})).yes();
                    slowest.fetch_max(begun.elapsed().as_millis() as u64, SeqCst);
                    counted.fetch_add(1, SeqCst);
                }
            });
        }
        let _over = Until(&over);
        for &stage in stages {
            let goal = counted.load(SeqCst) + 20;
            until("writes before the stop", || (counted.load(SeqCst) >= goal).then_some(()));
            for &nth in stage {
                assert!(cluster.nodes[nth].take().unwrap().stop().success(), "member {nth} had ended");
            }
            for &nth in stage {
                cluster.programs[nth] = crate::common::process::program();
                cluster.run(nth);
            }
            until("three machines that are well", || cluster.is_whole().then_some(()));
            for &nth in stage {
                Anywhere::new(&dirs[nth..=nth], "heron").patient().put(&format!("during-{nth}"), nth);
            }
            let (goal, end) = (counted.load(SeqCst) + 200, Instant::now() + STAGE);
            until("work that goes on", || {
                (counted.load(SeqCst) >= goal && Instant::now() > end && cluster.is_whole()).then_some(())
            });
        }
        cluster.fill(2);
        (3..5).for_each(|nth| cluster.grow(nth, &[]));
        cluster.settle();
    });
    let count = client.until_answered("the count", |client| {
        client.exchange("GET", "/v1/default/kv/get?key=count", &[], "")
    });
    assert_eq!(count.number("value"), counted.load(SeqCst));
    for (space, nth) in
        ["before", "during"].iter().flat_map(|when| (0..3).map(move |nth| (format!("{when}-{nth}"), nth)))
    {
        assert_eq!(client.get(&space), Some(nth));
    }
    println!("{stages:?}: {} writes, the slowest took {} ms", counted.load(SeqCst), slowest.load(SeqCst));
    let holders = cluster.holders("default");
    cluster.nodes.drain(..).flatten().for_each(|node| assert!(node.stop().success()));
    holders.iter().for_each(|nth| drop(verify_clean(&cluster.dirs[*nth])));
}
