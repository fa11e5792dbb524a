//! Three nodes under load, whose leader is killed or stopped again and again.
//!
//! Every request has a key and is repeated on another node until it is answered. So the result must be exact:
//! each push exists once, each increment counts once, and a lock never has two holders.

use crate::common::client::{Client, bytes, find};
use crate::common::process::{Process, output, synod, verify_clean};
use crate::common::{file_holds, is_long, until};
use crate::hosts::isolated;
use crate::members::{Anywhere, Cluster, cluster_status, free_address, told};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};
use synod_client::{Options, Synod};
use synod_log::{DiskLog, Log};

/// Ends the clients when the test ends, also if it fails.
pub struct Until<'a>(pub &'a AtomicBool);

impl Drop for Until<'_> {
    fn drop(&mut self) {
        self.0.store(true, SeqCst);
    }
}

/// What the clients know.
#[derive(Default)]
struct Ledger {
    over: AtomicBool,
    pushed: AtomicU64,
    /// Increments that were begun, and those that were answered.
    counted: (AtomicU64, AtomicU64),
    /// Who holds the lock, as far as clients know.
    holder: Mutex<Option<String>>,
    /// The slowest answers since the last fault, in milliseconds.
    slowest: AtomicU64,
}

fn work(dirs: &[PathBuf], name: &str, ledger: &Ledger) {
    let mut client = Anywhere::new(dirs, name);
    for n in 0.. {
        if ledger.over.load(SeqCst) {
            return;
        }
        let mut call = |verb: &str, body: Value| {
            let begun = Instant::now();
            let answer = client.surely(verb, &format!("{name}-{verb}-{n}"), &body);
            ledger.slowest.fetch_max(begun.elapsed().as_millis() as u64, SeqCst);
            answer.yes()
        };
        call("queue/push", json!({"queue": "q", "body": n}));
        ledger.pushed.fetch_add(1, SeqCst);
        let known = ledger.counted.1.load(SeqCst);
        ledger.counted.0.fetch_add(1, SeqCst);
        let value = call("kv/increment", json!({"key": "count"}))["value"].as_u64().unwrap();
        let begun = ledger.counted.0.load(SeqCst);
        assert!(value > known && value <= begun, "the counter returned {value}, between {known} and {begun}");
        ledger.counted.1.fetch_add(1, SeqCst);
        let lock = call("lock/acquire", json!({"names": ["door"], "ttl_ms": 120_000, "wait_ms": 60_000}));
        let before = ledger.holder.lock().unwrap().replace(name.to_owned());
        assert_eq!(before, None, "{name} got a lock that another client holds");
        *ledger.holder.lock().unwrap() = None;
        call("lock/release", json!({"lock": lock["lock"], "fence": lock["fence"]}));
    }
}

#[test]
fn a_cluster_loses_nothing_when_its_leader_is_killed_or_stopped() {
    isolated(|| {
        let faults = if is_long() { 200 } else { 8 };
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let ledger = Arc::new(Ledger::default());
        let mut pauses = Vec::new();
        std::thread::scope(|scope| {
            for name in ["heron", "wren", "ibis"] {
                let (dirs, ledger) = (cluster.dirs.clone(), ledger.clone());
                scope.spawn(move || work(&dirs, name, &ledger));
            }
            let _over = Until(&ledger.over);
            for fault in 0..faults {
                let goal = ledger.pushed.load(SeqCst) + 50;
                until("work that goes on", || (ledger.pushed.load(SeqCst) >= goal).then_some(()));
                let leader = until("a leader", || cluster.leader());
                ledger.slowest.store(0, SeqCst);
                let goal = ledger.pushed.load(SeqCst) + 20;
                let go_on =
                    || until("work after a fault", || (ledger.pushed.load(SeqCst) >= goal).then_some(()));
                match fault % 2 {
                    0 => {
                        cluster.nodes[leader].take().unwrap().kill();
                        go_on();
                        cluster.nodes[leader] = Some(Process::start(&cluster.dirs[leader]));
                    }
                    _ => {
                        let pid =
                            Pid::from_raw(cluster.nodes[leader].as_ref().unwrap().pid() as i32).unwrap();
                        kill_process(pid, Signal::STOP).unwrap();
                        go_on();
                        kill_process(pid, Signal::CONT).unwrap();
                    }
                }
                pauses.push(ledger.slowest.load(SeqCst));
                until("all three nodes", || cluster.is_whole().then_some(()));
            }
        });
        let mut client = Client::new(&cluster.dirs[0], "judge");
        let pushed = ledger.pushed.load(SeqCst) + 1;
        assert_eq!(client.ask("queue/stats?queue=q").number("pushed"), pushed);
        assert_eq!(client.ask("kv/get?key=count").json["value"], ledger.counted.0.load(SeqCst));
        pauses.sort_unstable();
        println!("{pushed} pushes; slowest answers after each fault, in ms: {pauses:?}");
        cluster.nodes.into_iter().flatten().for_each(|node| assert!(node.stop().success()));
        cluster.dirs.iter().for_each(|dir| drop(verify_clean(dir)));
    });
}

#[test]
fn an_address_that_others_cannot_reach_is_refused() {
    let dir = tempfile::tempdir().unwrap();
    for address in ["127.0.0.1", "127.0.0.1:0", ":7443", "::1", "127.0.0.1:port"] {
        let refused = output(synod(dir.path(), &["cluster", "init", "--no-start", "--address", address]));
        assert_eq!(refused.status.code(), Some(2), "{address}: {refused:?}");
        assert!(String::from_utf8_lossy(&refused.stderr).contains("a host and a port"), "{refused:?}");
    }
}

#[test]
fn a_node_that_leaves_keeps_all_data_and_runs_alone() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let mut client = Client::new(&cluster.dirs[2], "heron");
        for n in 1..20 {
            client.surely("queue/push", &format!("{n}"), &json!({"queue": "q", "body": n})).yes();
        }
        let id = |nth: usize| cluster_status(&cluster.dirs[nth])["id"].to_string();
        let (second, third) = (id(1), id(2));
        for verb in ["transfer", "remove"] {
            let refused = output(synod(&cluster.dirs[0], &["cluster", verb, "7"]));
            assert!(!refused.status.success());
            assert!(String::from_utf8_lossy(&refused.stderr).contains("no member 7"), "{refused:?}");
        }
        told(&cluster.dirs[0], &["cluster", "transfer", &third]);
        until("a new leader", || (cluster.leader() == Some(2)).then_some(()));
        // A dead machine is removed by the others.
        cluster.nodes[1].take().unwrap().kill();
        until("a status that knows it", || {
            let shown = output(synod(&cluster.dirs[0], &["cluster", "status"]));
            String::from_utf8_lossy(&shown.stdout).contains("you can lose 0 machines").then_some(())
        });
        // Without one more, nothing could be decided.
        let refused = output(synod(&cluster.dirs[0], &["cluster", "remove", &id(0)]));
        assert!(String::from_utf8_lossy(&refused.stderr).contains("is still needed"), "{refused:?}");
        told(&cluster.dirs[0], &["cluster", "remove", &second]);
        told(&cluster.dirs[2], &["cluster", "leave", "--no-start"]);
        assert!(cluster.nodes[2].take().unwrap().exited().success());
        cluster.nodes[2] = Some(Process::start(&cluster.dirs[2]));
        assert!(cluster.group(2).is_none_or(|group| group.is_null()), "it runs alone");
        for nth in [0, 2] {
            let mut client = Client::new(&cluster.dirs[nth], "heron");
            client.surely("queue/push", "after", &json!({"queue": "q", "body": "after"})).yes();
            assert_eq!(client.ask("queue/stats?queue=q").number("pushed"), 21, "node {nth}");
        }
        for nth in [0, 2] {
            assert!(cluster.nodes[nth].take().unwrap().stop().success());
            verify_clean(&cluster.dirs[nth]);
        }
    });
}

#[test]
fn a_join_that_was_killed_goes_on() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let [first, second] = ["a", "b"].map(|name| dir.path().join(name));
        let begun = told(&first, &["cluster", "init", "--no-start", "--address", &free_address()]);
        let invitation = begun["invitation"].as_str().unwrap();
        let node = Process::start(&first);
        let mut client = Client::new(&first, "heron");
        for n in 0..20 {
            let value = "x".repeat(500_000);
            client.surely("kv/put", &format!("{n}"), &json!({"key": format!("{n}"), "value": value})).yes();
        }
        let address = free_address();
        let words = ["cluster", "join", "--no-start", "--address", &address, invitation];
        for nth in 0..30 {
            let mut joining =
                synod(&second, &words).stdout(Stdio::null()).stderr(Stdio::null()).spawn().unwrap();
            // Killed later each time, so that it happens in every step.
            std::thread::sleep(Duration::from_millis(10 * nth));
            joining.kill().unwrap();
            if joining.wait().unwrap().success() {
                break;
            }
        }
        if !second.join("spaces").exists() || second.join("joining").exists() {
            told(&second, &words);
        }
        let joined = Process::start(&second);
        let group = || cluster_status(&first)["spaces"]["default"].clone();
        let votes =
            |group: &Value| group["members"].as_array().unwrap().iter().all(|one| one["votes"] == true);
        let group = until("a second voter", || Some(group()).filter(votes));
        assert_eq!(group["members"].as_array().unwrap().len(), 2, "{group}");
        assert_eq!(
            Client::new(&second, "wren").ask("kv/get?key=19").json["value"].as_str().unwrap().len(),
            500_000
        );
        assert!(joined.stop().success());
        until("a status without a leader", || {
            cluster_status(&first)["spaces"]["default"]["leader"].as_null()
        });
        drop(node);
    });
}

/// Pushes a task to a space with this number through a node. The first push creates the space.
fn push_to(dir: &Path, space: usize) {
    let mut client = Client::new(dir, "heron");
    let (path, key) = (format!("/v1/space-{space}/queue/push"), format!("{}", dir.display()));
    let headers = [("synod-agent", "heron"), ("idempotency-key", &*key)];
    until("a push to a new space", || {
        let pushed = client.exchange("POST", &path, &headers, r#"{"queue":"q"}"#).ok()?;
        (!pushed.is_fault()).then(|| pushed.yes())
    });
}

#[test]
fn spaces_that_are_created_during_a_join_have_all_members() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let [first, second] = ["a", "b"].map(|name| dir.path().join(name));
        let begun = told(&first, &["cluster", "init", "--no-start", "--address", &free_address()]);
        let node = Process::start(&first);
        let is_over = AtomicBool::new(false);
        let created = std::thread::scope(|scope| {
            let creates = scope.spawn(|| {
                let mut created = 0;
                while !is_over.load(SeqCst) && created < 12 {
                    push_to(&first, created);
                    created += 1;
                }
                created
            });
            let invitation = begun["invitation"].as_str().unwrap();
            told(&second, &["cluster", "join", "--no-start", "--address", &free_address(), invitation]);
            is_over.store(true, SeqCst);
            creates.join().unwrap()
        });
        let joined = Process::start(&second);
        // Also if it does not have the space yet.
        push_to(&second, created - 1);
        let voters = |group: &Value| {
            group["members"].as_array().unwrap().iter().filter(|member| member["votes"] == true).count()
        };
        until("two voters in all spaces", || {
            let status = cluster_status(&first);
            let spaces = status["spaces"].as_object().unwrap();
            (spaces.len() == created + 1 && spaces.values().all(|group| voters(group) == 2)).then_some(())
        });
        println!("{created} spaces");
        drop((node, joined));
    });
}

#[test]
fn a_rolling_restart_fails_no_request_of_the_sdk() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let found: Vec<_> = cluster.dirs.iter().map(|dir| find(dir).unwrap()).collect();
        let url: Vec<String> = found.iter().map(|(address, _)| format!("http://{address}")).collect();
        let options =
            Options { url: Some(url.join(",")), token: Some(found[0].1.clone()), ..Options::default() };
        let (over, counted) = (AtomicBool::new(false), AtomicU64::new(0));
        std::thread::scope(|scope| {
            for _ in 0..4 {
                scope.spawn(|| {
                    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
                    let space = Synod::connect(options.clone()).unwrap().space("default");
                    while !over.load(SeqCst) {
                        runtime.block_on(space.call("kv", "increment", &json!({"key": "count"}))).unwrap();
                        counted.fetch_add(1, SeqCst);
                    }
                });
            }
            let _over = Until(&over);
            for (nth, (address, _)) in found.iter().enumerate() {
                let goal = counted.load(SeqCst) + 50;
                until("work that goes on", || (counted.load(SeqCst) >= goal).then_some(()));
                assert!(cluster.nodes[nth].take().unwrap().stop().success());
                cluster.nodes[nth] = Some(Process::start_at(&cluster.dirs[nth], &address.to_string()));
                until("all three nodes", || cluster.is_whole().then_some(()));
            }
        });
        let mut client = Client::new(&cluster.dirs[0], "judge");
        assert_eq!(client.ask("kv/get?key=count").json["value"], counted.load(SeqCst));
    });
}

/// Whether a text is in any file of these directories.
pub fn holds(dirs: &[PathBuf], text: &str) -> bool {
    let mut rest = dirs.to_vec();
    while let Some(path) = rest.pop() {
        if path.is_dir() {
            rest.extend(std::fs::read_dir(&path).unwrap().map(|entry| entry.unwrap().path()));
        } else if file_holds(&path, text) {
            return true;
        }
    }
    false
}

#[test]
fn a_redacted_payload_is_in_no_file_of_any_member() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::start(dir.path());
        let mut client = Client::new(&cluster.dirs[1], "heron");
        let secret = format!("sk-live-{}", "4711".repeat(300));
        let pushed = client.surely("queue/push", "secret", &json!({"queue": "q", "body": secret})).yes();
        until("the payload in all journals", || {
            cluster.dirs.iter().all(|dir| holds(std::slice::from_ref(dir), &secret)).then_some(())
        });
        let redact = json!({"index": pushed["index"], "reason": "it leaked"});
        client.surely("space/redact", "redact", &redact).yes();
        until("no trace of the payload", || (!holds(&cluster.dirs, &secret)).then_some(()));
        // The command returns when all members have done so.
        client.surely("queue/push", "own", &json!({"queue": "r", "body": secret, "labels": ["ada"]})).yes();
        let follower = &cluster.dirs[(cluster.leader().unwrap() + 1) % 3];
        told(
            follower,
            &["redact", "--label", "ada", "--reason", "on request", "--yes", "--space", "default"],
        );
        assert!(!holds(&cluster.dirs, &secret));
        assert_eq!(client.ask("queue/stats?queue=q").number("pushed"), 2);
    });
}

#[test]
fn a_message_can_be_read_right_after_it_was_published() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::start(dir.path());
        let mut client = Client::new(&cluster.dirs[0], "heron");
        client.surely("topic/create", "create", &json!({"topic": "news"})).yes();
        for n in 0..20 {
            let body = format!("{n}-{}", "x".repeat(20_000));
            client.surely("topic/publish", &format!("{n}"), &json!({"topic": "news", "body": body})).yes();
            let page = client.ask("topic/read?topic=news&from=start&max=100").yes();
            assert_eq!(page["messages"][n]["body"], body, "{n}");
        }
    });
}

#[test]
fn a_stream_of_events_goes_on_when_the_leader_dies() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let mut client = Anywhere::new(&cluster.dirs, "heron");
        let mut append = |n: u64| {
            let event = json!({"journal": "j", "expected": "any", "events": [{"type": "Said", "data": n}]});
            client.surely("journal/append", &format!("append-{n}"), &event).yes();
        };
        append(0);
        let leader = until("a leader", || cluster.leader());
        let (address, token) = find(&cluster.dirs[(leader + 1) % 3]).unwrap();
        let mut streams = ["events?machine=journal&from=start", "journal/subscribe?journal=j&from=start"]
            .map(|path| {
                let mut socket = TcpStream::connect(address).unwrap();
                socket.set_read_timeout(Some(crate::common::LONG)).unwrap();
                socket.write_all(&bytes(&token, "GET", &format!("/v1/default/{path}"), &[], "")).unwrap();
                let lines = BufReader::new(socket).lines().map(Result::unwrap);
                lines.filter(|line| line.starts_with("data: "))
            });
        for n in 1..60 {
            if n == 30 {
                cluster.kill(leader);
            }
            append(n);
        }
        let [events, journal] = &mut streams;
        for n in 0..60 {
            let line = events.next().unwrap();
            assert!(
                line.contains("synod.journal.appended") && line.contains(&format!("\"revision\":{n}")),
                "{line}"
            );
        }
        for n in 0..60 {
            let line = journal.next().unwrap();
            let event: Value = serde_json::from_str(line.strip_prefix("data: ").unwrap()).unwrap();
            assert_eq!((&event["revision"], &event["data"]), (&json!(n), &json!(n)));
        }
        // Past state is answered by a follower, too.
        let mut follower = Client::new(&cluster.dirs[(leader + 1) % 3], "heron");
        let shown = follower.ask("journal/show?journal=j&at=20");
        assert!((1..59).contains(&shown.number("revision")), "{shown:?}");
    });
}

/// Changes an entry of a log that is not in use, as damaged memory could have done before it was written.
fn falsify(log: &Path, from: &[u8], to: &[u8]) {
    let mut log = DiskLog::open(log, synod_log::Options::default()).unwrap();
    log.turn().unwrap();
    let mut rewriter = log.rewriter();
    let mut changed = 0;
    for part in rewriter.parts().unwrap() {
        let mut edit = |_, entry: &[u8]| {
            let at = entry.windows(from.len()).position(|found| found == from)?;
            Some([&entry[..at], to, &entry[at + from.len()..]].concat())
        };
        let draft = rewriter.rewrite(&part, &mut edit, &mut |_| {}).unwrap().unwrap();
        changed += draft.changed;
        log.adopt(draft).unwrap().waste.wipe(&mut |_| {}).unwrap();
    }
    assert!(changed > 0);
    log.close().unwrap();
}

#[test]
fn a_member_whose_state_differs_from_the_others_stops() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let mut client = Anywhere::new(&cluster.dirs, "heron");
        client.surely("queue/push", "first", &json!({"queue": "alpha", "body": 1})).yes();
        let wrong = (until("a leader", || cluster.leader()) + 1) % 3;
        let mut follower = Client::new(&cluster.dirs[wrong], "wren");
        until("the task on the follower", || {
            let stats =
                follower.exchange("GET", "/v1/default/queue/stats?queue=alpha&stale=ok", &[], "").ok()?;
            (stats.status == 200 && stats.number("pushed") == 1).then_some(())
        });
        assert!(cluster.nodes[wrong].take().unwrap().stop().success());
        falsify(&cluster.dirs[wrong].join("spaces/default/log"), b"alpha", b"aleph");
        cluster.run(wrong);
        until("three members that are well", || cluster.is_whole().then_some(()));
        // Members compare their state at checkpoints, which depend on the size of the log.
        for n in 0..5 {
            let body = json!({"key": "large", "value": "x".repeat(900_000)});
            client.surely("kv/put", &format!("{n}"), &body).yes();
        }
        let node = cluster.nodes[wrong].take().unwrap();
        until("the reason", || node.said().contains("differs from that of the others").then_some(()));
        assert_eq!(node.exited().code(), Some(70));
        client.surely("queue/push", "second", &json!({"queue": "alpha", "body": 2})).yes();
    });
}

#[test]
fn a_task_whose_claimer_hung_up_at_a_follower_is_free_at_once() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::start(dir.path());
        let leader = until("a leader", || cluster.leader());
        let follower = &cluster.dirs[(leader + 1) % 3];
        let mut client = Client::new(follower, "heron");
        let body = "x".repeat(500_000);
        for n in 0..20 {
            let task = json!({"queue": "q", "body": body, "backoff_ms": 0, "attempts_max": 1_000});
            client.surely("queue/push", &format!("{n}"), &task).yes();
        }
        let (address, token) = find(follower).unwrap();
        let claim = json!({"queue": "q", "lease_ms": 600_000, "max": 20}).to_string();
        let mut leased = || client.ask("queue/stats?queue=q").number("leased");
        let mut socket = TcpStream::connect(address).unwrap();
        let headers = [("synod-agent", "wren")];
        socket.write_all(&bytes(&token, "POST", "/v1/default/queue/claim", &headers, &claim)).unwrap();
        until("the claim", || (leased() > 0).then_some(()));
        // The reply is too large to be on its way as a whole, and is not read.
        drop(socket);
        until("tasks that are all free", || (leased() == 0).then_some(()));
    });
}

#[test]
fn without_a_majority_only_stale_reads_are_answered() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let mut client = Client::new(&cluster.dirs[0], "heron");
        client.surely("queue/push", "one", &json!({"queue": "q", "body": 1})).yes();
        for nth in [1, 2] {
            cluster.nodes[nth].take().unwrap().kill();
        }
        let mut get = |path: &str| client.exchange("GET", path, &[], "").unwrap();
        until("a node that knows that it is alone", || (get("/readyz").status == 503).then_some(()));
        let refused = get("/v1/default/queue/stats?queue=q");
        assert_eq!((refused.status, refused.code()), (503, "unavailable"), "{refused:?}");
        assert_eq!(get("/v1/default/queue/stats?queue=q&stale=ok").number("pushed"), 2);
        cluster.nodes[1] = Some(Process::start(&cluster.dirs[1]));
        assert_eq!(client.ask("queue/stats?queue=q").number("pushed"), 2);
        // The same holds for a follower whose leader is gone.
        let leader = until("a leader", || cluster.leader());
        cluster.kill(leader);
        let mut client = Client::new(&cluster.dirs[1 - leader], "heron");
        let mut get = |path: &str| client.exchange("GET", path, &[], "").unwrap();
        until("a follower that knows that it is alone", || (get("/readyz").status == 503).then_some(()));
    });
}
