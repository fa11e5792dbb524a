//! The slowest links and disks that the manual promises to work: writes go on, and a killed leader is replaced.

use crate::common::client::Client;
use crate::common::{LONG, until, until_within};
use crate::hosts::{Hosts, isolated};
use crate::members::{Anywhere, Cluster, shown, told};
use serde_json::{Value, json};
use std::time::{Duration, Instant};

/// The time limit for something that crosses a slow link several times.
const SLOW: Duration = Duration::from_secs(150);

impl Cluster {
    fn machines(&self) -> &Hosts {
        self.hosts.as_ref().unwrap()
    }

    /// Pushes tasks of this size in one request, once: the leader has to stay while it commits them.
    fn push_large(&self, count: usize, bytes: usize) {
        let tasks = vec![json!({"body": "x".repeat(bytes)}); count];
        let (leader, begun) = (until("a leader", || self.leader()), Instant::now());
        let mut client = Client::new(&self.dirs[leader], "heron").within(SLOW);
        client.command("queue/push_all", None, &json!({"queue": "large", "tasks": tasks})).unwrap().yes();
        println!("{count} tasks of {bytes} bytes took {:?}", begun.elapsed());
    }

    /// Kills the leader, writes, and lets it come back. `then` runs while it is away.
    fn replace_leader(&mut self, then: impl Fn(&Cluster)) {
        let (mut client, leader) =
            (Anywhere::new(&self.dirs, "wren").patient(), until("a leader", || self.leader()));
        let mut count =
            |key: &str| client.surely("kv/increment", key, &json!({"key": "count"})).number("value");
        assert_eq!(count("before"), 1);
        self.kill(leader);
        let begun = Instant::now();
        assert_eq!(count("after"), 2);
        println!("the first write after the kill took {:?}", begun.elapsed());
        then(self);
        self.run(leader);
        until_within(SLOW, "the old leader with all entries", || self.is_whole().then_some(()));
        assert_eq!(count("with all three"), 3);
    }
}

#[test]
fn a_machine_can_join_before_the_first_member_has_stored_an_entry() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::of_empty_hosts(dir.path());
        cluster.tell(0, &["cluster", "init", "--no-start", "--address", &cluster.address(0)]);
        let invited = told(&cluster.dirs[0], &["cluster", "invite"]);
        cluster.machines().slow_flushes(0, 300);
        cluster.run(0);
        cluster.join(1, invited["invitation"].as_str().unwrap());
        cluster.machines().slow_flushes(0, 0);
        cluster.add(2, 0);
        until("three voters", || cluster.is_whole().then_some(()));
    });
}

fn thin_links(with_nats: bool) {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::on_hosts(dir.path(), with_nats);
    cluster.machines().limit(Some(10));
    // No request is larger: an entry has at most 16 MiB, and a payload 1 MiB.
    cluster.push_large(if with_nats { 3 } else { 16 }, 1_040_000);
    until_within(SLOW, "followers with the entry", || {
        let group = cluster.group(0)?;
        group["members"].as_array()?.iter().all(|member| member["entries"] == group["entries"]).then_some(())
    });
    cluster.replace_leader(|cluster| cluster.push_large(2, 1_000_000));
}

#[test]
fn ten_megabits_carry_the_largest_request() {
    isolated(|| thin_links(false));
}

#[test]
fn ten_megabits_with_nats_carry_large_requests() {
    isolated(|| thin_links(true));
}

fn distant(with_nats: bool) {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::on_hosts(dir.path(), with_nats);
    let _wire = cluster.machines().delay(150);
    cluster.push_large(1, 800_000);
    cluster.replace_leader(|cluster| cluster.push_large(1, 800_000));
    // The links were really slow.
    assert!(cluster.metric_as::<f64>(0, "cluster_round_trip_seconds") >= Some(0.1));
}

#[test]
fn members_may_be_150_ms_apart() {
    isolated(|| distant(false));
}

#[test]
fn members_with_nats_may_be_150_ms_apart() {
    isolated(|| distant(true));
}

#[test]
fn several_entries_are_under_way_between_members_150_ms_apart() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::on_hosts(dir.path(), false);
        let _wire = cluster.machines().delay(150);
        let leader = until("a leader", || cluster.leader());
        let (data, mut keys) = (&cluster.dirs[leader], (0..).map(|n: u64| n.to_string()));
        let is_ahead = || {
            let group = cluster.group(leader)?;
            let others = group["members"].as_array()?.iter().filter(|member| member["id"] != group["own"]);
            let newest = others.filter_map(|member| member["entries"].as_u64()).max()?;
            (group["entries"].as_u64()? >= newest + 3).then_some(())
        };
        std::thread::scope(|scope| {
            let seen = scope.spawn(|| until("three entries that no follower has", is_ahead));
            // Writes arrive one after the other, whether or not the earlier ones are answered.
            until("entries that are under way together", || {
                let (key, count) = (keys.next()?, json!({"key": "count"}));
                scope.spawn(move || Client::new(data, "wren").surely("kv/increment", &key, &count).yes());
                seen.is_finished().then_some(())
            });
        });
    });
}

fn slow_disks(with_nats: bool) {
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::on_hosts(dir.path(), with_nats);
    (0..3).for_each(|nth| cluster.machines().slow_flushes(nth, 200));
    cluster.replace_leader(|cluster| cluster.push_large(1, 100_000));
    assert!(with_nats || cluster.metric_as::<f64>(0, "cluster_flush_seconds") >= Some(0.1));
}

#[test]
fn flushes_may_take_200_ms() {
    isolated(|| slow_disks(false));
}

#[test]
fn flushes_with_nats_may_take_200_ms() {
    isolated(|| slow_disks(true));
}

/// The problems in `/readyz`, if the node is this ready.
fn problems(cluster: &Cluster, nth: usize, is_ready: bool) -> Option<String> {
    let ready = Client::new(&cluster.dirs[nth], "probe").exchange("GET", "/readyz", &[], "").ok()?;
    (ready.is_ok() == is_ready).then(|| ready.json["degraded"].to_string())
}

fn hanging_disk(with_nats: bool) {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::on_hosts(dir.path(), with_nats);
    let leader = until("a leader", || cluster.leader());
    let (other, put): (_, Value) = ((leader + 1) % 3, json!({"key": "a", "value": 1}));
    cluster.machines().slow_flushes(leader, u32::MAX);
    let mut client = Client::new(&cluster.dirs[other], "heron").within(LONG / 10);
    let mut keys = (0..).map(|n| n.to_string());
    until("another leader", || {
        client.surely("kv/put", &keys.next().unwrap(), &put).yes();
        cluster.leader().filter(|now| *now != leader)
    });
    until("a node that is not ready", || {
        problems(&cluster, leader, false).filter(|why| why.contains("check the disk"))
    });
    until("a warning at the others", || {
        problems(&cluster, other, true).filter(|why| why.contains("waits for its disk"))
    });
    until("a status that knows it", || {
        client.surely("kv/put", &keys.next().unwrap(), &put).yes();
        let spare = if with_nats { "you can lose 1 machine" } else { "you can lose 0 machines" };
        shown(&cluster.dirs[other], &["cluster", "status"]).contains(spare).then_some(())
    });
    cluster.machines().slow_flushes(leader, 0);
    until("three machines that are well", || problems(&cluster, leader, true).filter(|_| cluster.is_whole()));
}

#[test]
fn a_leader_whose_disk_hangs_steps_down_and_says_so() {
    isolated(|| hanging_disk(false));
}

#[test]
fn a_leader_with_nats_whose_disk_hangs_steps_down_and_says_so() {
    isolated(|| hanging_disk(true));
}

#[test]
fn a_leader_that_cannot_commit_is_not_ready() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::on_hosts(dir.path(), false);
        let leader = until("a leader", || cluster.leader());
        let others = [(leader + 1) % 3, (leader + 2) % 3];
        others.into_iter().for_each(|nth| cluster.machines().slow_flushes(nth, u32::MAX));
        let mut client = Client::new(&cluster.dirs[leader], "heron");
        let put = json!({"key": "a", "value": 1});
        // The followers answer heartbeats all the time.
        assert!(client.command("kv/put", Some("a"), &put).unwrap().is_fault());
        until("a leader that is not ready", || {
            problems(&cluster, leader, false).filter(|why| why.contains("their disks"))
        });
        assert!(shown(&cluster.dirs[leader], &["cluster", "status"]).starts_with("space default: no leader"));
        assert_eq!(cluster.metric(leader, "ready"), Some(0));
        others.into_iter().for_each(|nth| cluster.machines().slow_flushes(nth, 0));
        client.surely("kv/put", "a", &put).yes();
    });
}
