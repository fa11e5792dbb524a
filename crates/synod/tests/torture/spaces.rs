//! Many spaces in one cluster: they are created under load, cost nothing while they are idle, and are deleted.

use crate::cluster::Until;
use crate::common::client::Client;
use crate::common::process::{Process, output, synod};
use crate::common::{file_holds, files, is_long, until, until_within};
use crate::hosts::isolated;
use crate::jetstream::Servers;
use crate::members::{Anywhere, Cluster, told};
use rustix::process::Signal;
use serde_json::json;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};
use std::time::{Duration, Instant};

impl Cluster {
    /// How many spaces each member leads, if all `count` spaces have a leader that has answered this node.
    fn leaders(&self, nth: usize, count: usize) -> Option<BTreeMap<String, usize>> {
        let (about, mut leaders) = (self.about(nth)?, BTreeMap::new());
        for group in about["spaces"].as_object()?.values() {
            group["members"][0]["entries"].as_u64()?;
            *leaders.entry(group["leader"].as_u64()?.to_string()).or_default() += 1;
        }
        (leaders.values().sum::<usize>() == count).then_some(leaders)
    }
}

fn created_under_load(mut cluster: Cluster) {
    let over = AtomicBool::new(false);
    std::thread::scope(|scope| {
        for dir in cluster.dirs.iter().chain(&cluster.dirs) {
            scope.spawn(|| {
                let mut client = Client::new(dir, "wren");
                while !over.load(SeqCst) {
                    client.command("kv/increment", None, &json!({"key": "count"})).unwrap();
                }
            });
        }
        let _over = Until(&over);
        (0..12).for_each(|n| {
            Anywhere::new(&cluster.dirs[n % 3..], "heron").patient().put(&format!("new-{n}"), n)
        });
    });
    cluster.nodes.iter_mut().flat_map(Option::take).for_each(|node| assert!(node.stop().success()));
}

#[test]
fn spaces_are_created_while_clients_write_through_all_members() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        created_under_load(Cluster::start(dir.path()));
    });
}

#[test]
fn spaces_are_created_with_nats_while_clients_write_through_all_members() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        created_under_load(Cluster::with(dir.path(), Some(Servers::start(dir.path(), 1, &json!({})))));
    });
}

#[test]
fn a_member_that_is_removed_while_spaces_are_created_is_gone_from_all_and_its_number_is_not_used_again() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let (id, over, created) = (cluster.id(2), AtomicBool::new(false), AtomicUsize::new(0));
        let identity = std::fs::read(cluster.dirs[2].join("cluster.json")).unwrap();
        cluster.kill(2);
        std::fs::remove_dir_all(&cluster.dirs[2]).unwrap();
        std::thread::scope(|scope| {
            for nth in [0, 1, 0, 1] {
                let (dirs, over, created) = (&cluster.dirs[nth..=nth], &over, &created);
                scope.spawn(move || {
                    let mut client = Anywhere::new(dirs, "heron").patient();
                    while !over.load(SeqCst) && created.load(SeqCst) < 200 {
                        client.put(&format!("new-{}", created.fetch_add(1, SeqCst)), 1);
                    }
                });
            }
            let _over = Until(&over);
            until("new spaces", || (created.load(SeqCst) > 20).then_some(()));
            cluster.remove(0, &id);
        });
        let lists = |nth| cluster.about(nth).is_none_or(|about| about["spaces"].to_string().contains(&id));
        until("no space with the member", || (!lists(0) && !lists(1)).then_some(()));
        // As if its join had been interrupted after it was registered.
        let address = serde_json::from_slice::<serde_json::Value>(&identity).unwrap()["address"].take();
        std::fs::create_dir_all(cluster.dirs[2].join("joining")).unwrap();
        std::fs::write(cluster.dirs[2].join("joining/cluster.json"), identity).unwrap();
        let invitation = told(&cluster.dirs[1], &["cluster", "invite"])["invitation"].take();
        let words = [
            "cluster",
            "join",
            "--no-start",
            "--address",
            address.as_str().unwrap(),
            invitation.as_str().unwrap(),
        ];
        let joined = output(synod(&cluster.dirs[2], &words));
        assert!(joined.status.success(), "{joined:?}");
        assert_ne!(cluster.id(2), id);
        cluster.run(2);
        until("three voters", || cluster.is_whole().then_some(()));
    });
}

#[test]
fn idle_spaces_cost_no_thread_and_no_connection_and_spread_over_the_members() {
    isolated(|| {
        let (dir, count) = (tempfile::tempdir().unwrap(), if is_long() { 1_000 } else { 60 });
        let mut cluster = Cluster::start(dir.path());
        let mut client = Anywhere::new(&cluster.dirs[..1], "heron").patient();
        (1..count).for_each(|n| client.put(&format!("space-{n}"), n));
        let is_even = |leaders: &BTreeMap<_, usize>| {
            leaders.len() == 3 && leaders.values().all(|led| led.abs_diff(count / 3) <= 1)
        };
        let spread = |cluster: &Cluster| {
            until_within(Duration::from_secs(120), "spread leaders", || {
                cluster.leaders(0, count).filter(is_even)
            })
        };
        spread(&cluster);
        until("few threads", || (0..3).all(|nth| cluster.usage(nth).threads < 30).then_some(()));
        if is_long() {
            let (before, begun) = ([0, 1, 2].map(|nth| cluster.usage(nth)), Instant::now());
            until_within(Duration::MAX, "a minute", || (begun.elapsed().as_secs() >= 60).then_some(()));
            for (before, now) in before.iter().zip([0, 1, 2].map(|nth| cluster.usage(nth))) {
                println!("idle: {:.1} % of a core, {now:?}", (now.cpu_ms - before.cpu_ms) as f64 / 600.0);
            }
        }
        let opened = connections_opened();
        for paused in [&[1][..], &[1, 2]] {
            paused.iter().for_each(|nth| cluster.signal(*nth, Signal::STOP));
            let begun = Instant::now();
            until("a pause of 2 s", || (begun.elapsed().as_secs() >= 2).then_some(()));
            paused.iter().for_each(|nth| cluster.signal(*nth, Signal::CONT));
            let begun = Instant::now();
            until("leaders after a pause", || cluster.leaders(1, count));
            println!("{count} spaces have leaders {:?} after a pause of {paused:?}", begun.elapsed());
            spread(&cluster);
        }
        // Those of this test are among them.
        println!("{} connections were opened", connections_opened() - opened);
        let (dead, begun) = (cluster.id(2), Instant::now());
        cluster.kill(2);
        until("leaders after a kill", || {
            cluster.leaders(0, count).filter(|leaders| !leaders.contains_key(&dead))
        });
        println!("{count} spaces have leaders {:?} after a kill", begun.elapsed());
        (1..count).for_each(|n| assert_eq!(client.get(&format!("space-{n}")), Some(n as u64)));
    });
}

/// The TCP connections that were begun in this network namespace.
fn connections_opened() -> u64 {
    let counts = std::fs::read_to_string("/proc/net/snmp").unwrap();
    counts.lines().rfind(|line| line.starts_with("Tcp:")).unwrap().split(' ').nth(5).unwrap().parse().unwrap()
}

const SECRET: &str = "a text that only the deleted space has";

fn put_secret(data: &Path) {
    told(data, &["kv", "put", "secret", SECRET, "--space", "old"]);
}

fn is_gone(data: &Path) -> bool {
    !data.join("spaces/old").exists() && !files(data).iter().any(|file| file_holds(file, SECRET))
}

fn refusal(data: &Path, words: &[&str]) -> String {
    let refused = output(synod(data, words));
    assert!(!refused.status.success(), "{refused:?}");
    String::from_utf8(refused.stderr).unwrap()
}

#[test]
fn a_node_deletes_a_space_and_its_name_is_free_again() {
    let dir = tempfile::tempdir().unwrap();
    let (data, node) = (dir.path(), Process::start(dir.path()));
    put_secret(data);
    assert!(refusal(data, &["space", "delete", "old"]).contains("--agreed"));
    assert!(refusal(data, &["space", "delete", "odl", "--agreed"]).contains("no space named `odl`"));
    let token = told(data, &["agent", "token", "wren", "--space", "old"])["token"].take();
    let mut delete = synod(data, &["space", "delete", "old", "--agreed"]);
    delete.env("SYNOD_TOKEN", token.as_str().unwrap());
    assert!(String::from_utf8(output(delete).stderr).unwrap().contains("only the owner"));
    let mut reader = Client::new(data, "wren");
    std::thread::scope(|scope| {
        let claim = json!({"queue": "q", "wait_ms": 60_000}).to_string();
        let waiting =
            scope.spawn(move || Client::new(data, "w").exchange("POST", "/v1/old/queue/claim", &[], &claim));
        until("a wait", || {
            reader.exchange("GET", "/v1/old/space/show", &[], "").ok().filter(|it| it.json["parked"] == 1)
        });
        told(data, &["space", "delete", "old", "--agreed"]);
        assert!(waiting.join().unwrap().unwrap().is_fault());
    });
    assert!(is_gone(data));
    assert_eq!(reader.exchange("GET", "/v1/old/kv/get?key=secret", &[], "").unwrap().status, 404);
    let mut client = Anywhere::new(&[data.to_owned()], "heron");
    client.put("old", 7);
    node.kill();
    let _node = Process::start(data);
    assert_eq!(client.get("old"), Some(7));
    assert!(refusal(data, &["kv", "get", "secret", "--space", "old"]).contains("secret"));
}

#[test]
fn a_member_that_was_away_deletes_the_space_and_follows_the_new_one_of_that_name() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let delete = |name| ["space", "delete", name, "--agreed"];
        assert!(refusal(&cluster.dirs[0], &delete("default")).contains("at least one space"));
        put_secret(&cluster.dirs[2]);
        until("the space on all members", || cluster.is_whole().then_some(()));
        [1, 2].into_iter().for_each(|nth| cluster.kill(nth));
        until("a member that is alone", || {
            cluster.metric(0, "cluster_members_answering").filter(|it| *it == 1)
        });
        assert!(refusal(&cluster.dirs[0], &delete("old")).contains("no answer from"));
        cluster.run(1);
        until("a majority", || cluster.metric(0, "cluster_members_answering").filter(|it| *it == 2));
        told(&cluster.dirs[0], &delete("old"));
        assert!(is_gone(&cluster.dirs[0]) && is_gone(&cluster.dirs[1]) && !is_gone(&cluster.dirs[2]));
        let mut client = Anywhere::new(&cluster.dirs, "heron").patient();
        client.put("old", 7);
        cluster.run(2);
        until("three members with the new space", || cluster.is_whole().then_some(()));
        until("no rest of the old one", || (!crate::cluster::holds(&cluster.dirs, SECRET)).then_some(()));
        cluster.kill(0);
        assert_eq!(client.get("old"), Some(7));
    });
}

#[test]
fn a_space_is_deleted_with_nats_and_its_stream_with_it() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::with(dir.path(), Some(Servers::start(dir.path(), 1, &json!({}))));
        put_secret(&cluster.dirs[1]);
        until("the space on all members", || cluster.is_whole().then_some(()));
        told(&cluster.dirs[0], &["space", "delete", "old", "--agreed"]);
        // A start opens every space that has a stream.
        cluster.kill(2);
        cluster.run(2);
        assert!(cluster.dirs.iter().all(|data| is_gone(data)));
        let mut client = Anywhere::new(&cluster.dirs, "heron").patient();
        client.put("old", 7);
        until("the new space on all members", || cluster.is_whole().then_some(()));
        assert_eq!(client.get("old"), Some(7));
    });
}

#[test]
fn a_member_that_lost_the_files_of_a_space_copies_them_and_never_serves_an_empty_one() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let mut client = Anywhere::new(&cluster.dirs, "heron").patient();
        client.put("later", 7);
        client.put("kept", 1);
        until("the spaces on all members", || cluster.is_whole().then_some(()));
        (0..3).for_each(|nth| cluster.kill(nth));
        // `default` has entries from before the cluster. Two empty members would be a majority.
        for (nth, space) in [(1, "default"), (1, "later"), (2, "later")] {
            std::fs::remove_dir_all(cluster.dirs[nth].join("spaces").join(space)).unwrap();
        }
        [1, 2].into_iter().for_each(|nth| cluster.run(nth));
        let mut lacking = Client::new(&cluster.dirs[1], "heron");
        let put = lacking.exchange("POST", "/v1/later/kv/put", &[], r#"{"key":"a","value":0}"#).unwrap();
        assert!(put.is_fault() && put.json["detail"].to_string().contains("lacks the files"), "{put:?}");
        assert!(
            lacking.exchange("GET", "/v1/default/queue/stats?queue=q&stale=ok", &[], "").unwrap().is_fault()
        );
        cluster.run(0);
        // One member is no majority, but the space still is on its disk.
        until("the first copy", || {
            let stats = lacking.exchange("GET", "/v1/default/queue/stats?queue=q&stale=ok", &[], "").ok()?;
            stats.is_ok().then(|| assert_eq!(stats.number("pushed"), 1))
        });
        assert!(lacking.exchange("GET", "/v1/later/kv/get?key=a", &[], "").is_ok_and(|got| got.is_fault()));
        told(&cluster.dirs[0], &["space", "delete", "later", "--agreed"]);
        until("three members that are well", || cluster.is_whole().then_some(()));
        until("a member that is ready", || cluster.metric(1, "ready").filter(|ready| *ready == 1));
    });
}

#[test]
fn a_space_whose_creation_was_interrupted_does_not_begin_with_one_member() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        cluster.kill(2);
        // Its name sorts before all others, so the member opens it first.
        Anywhere::new(&cluster.dirs, "heron").patient().put("alpha", 7);
        std::fs::create_dir(cluster.dirs[2].join("spaces/alpha")).unwrap();
        cluster.run(2);
        assert_eq!(Anywhere::new(&cluster.dirs[2..], "heron").patient().get("alpha"), Some(7));
        until("three members in both spaces", || cluster.is_whole().then_some(()));
    });
}

#[test]
fn a_space_that_never_got_its_first_entry_is_removed_and_its_name_can_be_used() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        cluster.kill(2);
        let folder = cluster.dirs[2].join("spaces/unborn");
        std::fs::create_dir(&folder).unwrap();
        // As if the founder had asked this member for a vote, and then lost its disk.
        std::fs::write(folder.join("cluster"), r#"{"base":0,"founder":false}"#).unwrap();
        cluster.run(2);
        until("no folder", || (!folder.exists()).then_some(()));
        let mut client = Anywhere::new(&cluster.dirs[2..], "heron").patient();
        client.put("unborn", 7);
        until("three members in both spaces", || cluster.is_whole().then_some(()));
        assert_eq!(client.get("unborn"), Some(7));
    });
}

#[test]
fn a_member_whose_only_space_was_deleted_stays_a_member() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        cluster.kill(2);
        Anywhere::new(&cluster.dirs, "heron").patient().put("next", 7);
        told(&cluster.dirs[0], &["space", "delete", "default", "--agreed"]);
        cluster.run(2);
        until("no old space", || (!cluster.dirs[2].join("spaces/default").exists()).then_some(()));
        until("three members", || cluster.is_whole().then_some(()));
        assert_eq!(Anywhere::new(&cluster.dirs[2..], "heron").patient().get("next"), Some(7));
    });
}
