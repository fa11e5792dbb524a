//! Three machines under mixed load, of which one fails every few seconds, each time in another way.
//! Spaces are created and deleted all the time. The same run has Raft, and then three servers of NATS, which fail as well.
//!
//! ```text
//!   agents ── tasks, locks, keys, messages, events ──▶ any node
//!   the test ── a fault ─▶ work goes on ─▶ the end of the fault ─▶ all three are well ─▶ the next fault
//!   the end: what agents were told ── compared with ── the log of each machine
//! ```
//!
//! The long profile runs for 40 minutes, or for `SYNOD_MINUTES`. The first node then never restarts, and its memory and files must stay flat.
//! `SYNOD_FAULTS=Thin,Distant` runs only these faults.

use crate::cluster_mishaps::{FAULTS, Fault, SERVER_FAULTS};
use crate::common::client::{Answer, Client};
use crate::common::process::verify_clean;
use crate::common::{LONG, is_long, until, until_within};
use crate::hosts::isolated;
use crate::ledger::{Ledger, Verdict, export};
use crate::members::{Anywhere, Cluster, Usage};
use crate::registers::{Operation, judge};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::sync::{Mutex, OnceLock};
use std::time::{Duration, Instant};

const AGENTS: [&str; 4] = ["heron", "ibis", "magpie", "wren"];

/// What agents were told.
#[derive(Default)]
struct Known {
    service: Service,
    over: AtomicBool,
    /// Whether a space is being created.
    is_founding: AtomicBool,
    answers: AtomicU64,
    ledger: Ledger,
    registers: Mutex<Vec<Operation>>,
    /// The body of each message and event, by topic or journal, and place.
    records: Mutex<BTreeMap<(&'static str, u64), String>>,
    holder: Mutex<Option<&'static str>>,
}

/// The longest time in which no node answered a new request.
#[derive(Default)]
struct Service {
    begun: OnceLock<Instant>,
    /// When the newest answer came, and the longest pause since the last reset, in microseconds.
    last: AtomicU64,
    pause: AtomicU64,
}

impl Service {
    fn note(&self) {
        let now = self.begun.get_or_init(Instant::now).elapsed().as_micros() as u64;
        let last = self.last.swap(now, SeqCst);
        self.pause.fetch_max(now.saturating_sub(last), SeqCst);
    }
}

fn work(dirs: &[PathBuf], name: &'static str, known: &Known) {
    let mut client = Anywhere::new(dirs, name);
    for n in 0.. {
        if known.over.load(SeqCst) {
            return;
        }
        let mut call = |verb: &str, body: Value| {
            let answer = client.surely(verb, &format!("{name}-{verb}-{n}"), &body).yes();
            known.answers.fetch_add(1, SeqCst);
            known.service.note();
            answer
        };
        let task = call("queue/push", json!({"queue": "work", "body": n}))["task"].as_u64().unwrap();
        known.ledger.pushed(&format!("{name}-{n}"), task);
        let claimed = call("queue/claim", json!({"queue": "work", "lease_ms": 600_000}));
        for claimed in claimed["tasks"].as_array().unwrap() {
            let (task, fence) = (claimed["task"].as_u64().unwrap(), claimed["fence"].as_u64().unwrap());
            known.ledger.granted(task, fence, name);
            call("queue/finish", json!({"task": task, "fence": fence}));
            known.ledger.finished(task, fence);
        }
        call("kv/increment", json!({"key": "count"}));
        known.ledger.incremented();
        for (topic, verb, place, named) in
            [("news", "topic/publish", "first", "topic"), ("orders", "journal/append", "revision", "journal")]
        {
            let said = format!("{name} {n}");
            let told = match verb {
                "topic/publish" => call(verb, json!({named: topic, "body": said})),
                _ => call(
                    verb,
                    json!({named: topic, "expected": "any", "events": [{"type": "Said", "data": said}]}),
                ),
            };
            let twice = known.records.lock().unwrap().insert((topic, told[place].as_u64().unwrap()), said);
            assert_eq!(twice, None, "two records at the same place: {told}");
        }
        let lock = call("lock/acquire", json!({"names": ["door"], "ttl_ms": 600_000, "wait_ms": 60_000}));
        let before = known.holder.lock().unwrap().replace(name);
        assert_eq!(before, None, "{name} got a lock that another agent holds");
        *known.holder.lock().unwrap() = None;
        call("lock/release", json!({"lock": lock["lock"], "fence": lock["fence"]}));
        write(&mut client, name, n, known);
        pace(0);
    }
}

/// A pause between two requests. The history of a long run has to fit into memory.
fn pace(ms: u64) {
    std::thread::park_timeout(Duration::from_millis(if is_long() {
        [100, 20][(ms > 0) as usize]
    } else {
        ms
    }));
}

/// Creates a space, checks the one before, and deletes the one before that.
fn churn(dirs: &[PathBuf], with_nats: bool, known: &Known) -> usize {
    let (mut client, name) = (Anywhere::new(dirs, "founder").patient(), |n: usize| format!("space-{n}"));
    let mut oldest = 0;
    for n in 0.. {
        known.is_founding.store(true, SeqCst);
        client.put(&name(n), n);
        known.is_founding.store(false, SeqCst);
        assert!(n == 0 || client.get(&name(n - 1)) == Some(n as u64 - 1), "{} has lost its key", name(n - 1));
        // With NATS, a deletion needs all members and all servers.
        while oldest + 3 < n && !with_nats {
            let body = json!({"space": name(oldest)}).to_string();
            let deleted =
                client.until_answered("a deletion", |it| it.exchange("POST", "/spaces/delete", &[], &body));
            if deleted.code() == "conflict" {
                break;
            }
            oldest += 1;
        }
        let begun = Instant::now();
        let pause = Duration::from_secs(if with_nats { 20 } else { 3 });
        if until("the next space", || {
            (known.over.load(SeqCst) || begun.elapsed() > pause).then(|| known.over.load(SeqCst))
        }) {
            return n + 1;
        }
    }
    unreachable!()
}

/// One of three keys.
fn register(nth: u64) -> String {
    format!("register-{}", nth % 3)
}

fn write(client: &mut Anywhere, name: &str, n: u64, known: &Known) {
    let key = register(n);
    let value = n * 10 + AGENTS.iter().position(|agent| *agent == name).unwrap() as u64;
    let begun = Instant::now();
    let body = json!({"key": key, "value": value});
    let written = client.surely("kv/put", &format!("{name}-register-{n}"), &body);
    let (revision, ended) = (written.number("revision"), Instant::now());
    let write = Operation { key, is_write: true, revision, value, begun, ended };
    known.registers.lock().unwrap().push(write);
    known.answers.fetch_add(1, SeqCst);
}

/// Reads the keys from one node only, also while that node does not know yet that another one leads.
fn read(dir: &Path, known: &Known) {
    let mut client = Client::new(dir, "reader").within(Duration::from_millis(300));
    for nth in 0.. {
        if known.over.load(SeqCst) {
            return;
        }
        let (key, begun) = (register(nth), Instant::now());
        let shown = client.exchange("GET", &format!("/v1/default/kv/get?key={key}"), &[], "");
        if let Some(shown) = shown.ok().filter(Answer::is_ok) {
            let (revision, value) = (shown.number("revision"), shown.number("value"));
            let read = Operation { key, is_write: false, revision, value, begun, ended: Instant::now() };
            known.registers.lock().unwrap().push(read);
        }
        pace(2);
    }
}

/// Sends small writes to one node, so that pauses of the service are seen.
fn probe(dir: &Path, service: &Service, over: &AtomicBool) {
    let mut client = Client::new(dir, "probe").within(Duration::from_millis(300));
    while !over.load(SeqCst) {
        // Without a request key: a write that was lost is not repeated.
        if client.command("kv/put", None, &json!({"key": "probe", "value": 1})).is_ok_and(|put| put.is_ok()) {
            service.note();
        }
        pace(5);
    }
}

#[test]
fn three_machines_keep_every_promise_whatever_happens_to_one_of_them() {
    isolated(|| run(false));
}

#[test]
fn they_do_so_with_nats_whatever_happens_to_one_of_its_servers() {
    isolated(|| run(true));
}

fn run(with_nats: bool) {
    let is_soak = is_long() && !with_nats;
    let mut faults = [&FAULTS[..], if with_nats { &SERVER_FAULTS } else { &[] }].concat();
    if let Ok(named) = std::env::var("SYNOD_FAULTS") {
        faults.retain(|fault| named.split(',').any(|name| name == format!("{fault:?}")));
        assert!(!faults.is_empty(), "SYNOD_FAULTS names no fault of this test");
    }
    let minutes = std::env::var("SYNOD_MINUTES").ok().map(|minutes| minutes.parse().unwrap());
    let lasts = Duration::from_secs(
        60 * minutes.unwrap_or(if is_soak {
            40
        } else if is_long() {
            10
        } else {
            1
        }),
    );
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::on_hosts(dir.path(), with_nats);
    let known = Known::default();
    let (service, started, mut usage) = (&known.service, Instant::now(), Vec::new());
    let mut client = Anywhere::new(&cluster.dirs, "owner");
    client.surely("topic/create", "create", &json!({"topic": "news"})).yes();
    client.surely("space/set", "keep", &json!({"name": "task_keep_max", "value": 1_000})).yes();
    // It must outlive every jump of a clock.
    let held = json!({"names": ["held"], "ttl_ms": 1_800_000 + lasts.as_millis() as u64});
    let held = client.surely("lock/acquire", "held", &held).yes();
    let mut time = |key: &str| {
        let put = client.surely("kv/put", key, &json!({"key": "time", "value": 0})).yes();
        let path = format!("/v1/default/kv/get?key=time&min_index={}", put["index"]);
        let read = client.until_answered("the time", |client| client.exchange("GET", &path, &[], ""));
        (read.number("time") as i64, Instant::now())
    };
    let begun = time("begin");
    let mut pauses = BTreeMap::<Fault, Vec<u64>>::new();
    std::thread::scope(|scope| {
        for name in AGENTS {
            let (dirs, known) = (cluster.dirs.clone(), &known);
            scope.spawn(move || work(&dirs, name, known));
        }
        for dir in cluster.dirs.clone() {
            let known = &known;
            let reads = dir.clone();
            scope.spawn(move || read(&reads, known));
            scope.spawn(move || probe(&dir, service, &known.over));
        }
        let (dirs, known) = (cluster.dirs.clone(), &known);
        scope.spawn(move || println!("{} spaces were created", churn(&dirs, with_nats, known)));
        let _over = crate::cluster::Until(&known.over);
        for (round, fault) in faults.iter().copied().cycle().enumerate() {
            if started.elapsed() > lasts && round >= faults.len() {
                break;
            }
            // These two write about 100 MB, so a soak has them in turns, and not in every round.
            let fault = match (fault, round / faults.len() % 10) {
                (Fault::Full, 1) if is_soak => Fault::Away,
                (Fault::Full, 2..) if is_soak => continue,
                _ => fault,
            };
            if is_soak {
                cluster.spare_first(fault);
                usage.push(cluster.usage(0));
                let restarted = [1, 2].map(|nth| cluster.usage(nth).memory_mib);
                let (after, first) = (started.elapsed().as_secs(), cluster.usage(0));
                println!("after {after} s, before {fault:?}: {first:?}; the others have {restarted:?} MiB");
            }
            let goal = known.answers.load(SeqCst) + 100;
            let works = |goal: u64| (known.answers.load(SeqCst) >= goal).then_some(());
            until("work before a fault", || works(goal));
            // A new stream needs all servers of NATS, so it could not be created between two of their faults.
            if SERVER_FAULTS.contains(&fault) {
                until("a new space", || (!known.is_founding.load(SeqCst)).then_some(()));
            }
            service.pause.store(0, SeqCst);
            cluster.suffer(fault, round, || {
                let is_slow = matches!(fault, Fault::Distant | Fault::SlowDisks);
                let (goal, since) =
                    (known.answers.load(SeqCst) + if is_slow { 15 } else { 100 }, Instant::now());
                // Some faults have no effect before an election is due.
                until(&format!("work that goes on: {fault:?}"), || {
                    works(goal).filter(|()| since.elapsed() > Duration::from_secs(1))
                });
            });
            let what = format!("three machines that are well: {fault:?}");
            until_within(if is_long() { LONG * 6 } else { LONG }, &what, || cluster.is_whole().then_some(()));
            pauses.entry(fault).or_default().push(service.pause.load(SeqCst) / 1_000);
        }
    });
    let ended = time("end");
    let drift = (ended.0 - begun.0) - (ended.1 - begun.1).as_millis() as i64;
    assert!(drift.abs() < 2_000, "the time of the space has drifted by {drift} ms");
    let renew = json!({"lock": held["lock"], "fence": held["fence"]});
    client.surely("lock/release", "release", &renew).yes();
    records_are_whole(&mut client, &known);
    let (reads, writes) = judge(&known.registers.lock().unwrap());
    for node in cluster.nodes.iter_mut().flat_map(Option::take) {
        assert!(node.stop().success());
    }
    for (fault, pauses) in &mut pauses {
        pauses.sort_unstable();
        println!("{fault:?}: no answers for up to {pauses:?} ms");
    }
    agrees(&cluster.dirs, &known.ledger);
    if is_soak {
        // Alone, the leader has no majority.
        let longest =
            pauses.iter().filter(|(fault, _)| **fault != Fault::Alone).flat_map(|(_, all)| all).max();
        assert!(longest < Some(&10_000), "a stall of {longest:?} ms");
        is_flat(&usage);
    }
    println!("the time of the space has drifted by {drift} ms");
    println!("{} answers, {reads} reads and {writes} writes of registers", known.answers.load(SeqCst));
}

/// Checks that the last third of a run needs hardly more than the second. In the first, journals and request keys fill up.
fn is_flat(usage: &[Usage]) {
    let peaks = |of: fn(&Usage) -> u64| {
        [0, 1, 2]
            .map(|nth| usage.chunks(usage.len().div_ceil(3)).nth(nth).unwrap().iter().map(of).max().unwrap())
    };
    for (what, peaks) in [("MiB", peaks(|it| it.memory_mib)), ("files", peaks(|it| it.files))] {
        println!("the first node had up to {peaks:?} {what} in the thirds of the run");
        assert!(peaks[2] * 4 <= peaks[1] * 5, "{what}");
    }
}

/// Checks that each message and event is at its place, and nothing else.
fn records_are_whole(client: &mut Anywhere, known: &Known) {
    let records = known.records.lock().unwrap();
    for (stream, path, all, place, body) in [
        ("news", "topic/read?topic=news&max=1000&from=", "messages", "offset", "body"),
        ("orders", "journal/read?journal=orders&limit=1000&from=", "events", "revision", "data"),
    ] {
        let told: Vec<_> = records.iter().filter(|((of, _), _)| *of == stream).collect();
        let mut found = Vec::new();
        loop {
            let path = format!("/v1/default/{path}{}", found.len());
            let page = client.until_answered("a page", |client| client.exchange("GET", &path, &[], "")).yes();
            let page = page[all].as_array().unwrap().clone();
            if page.is_empty() {
                break;
            }
            found.extend(page);
        }
        assert_eq!(found.len(), told.len(), "{stream}");
        for (nth, (record, ((_, at), said))) in found.iter().zip(told).enumerate() {
            assert_eq!((record[place].as_u64(), *at), (Some(nth as u64), nth as u64), "{stream} has a gap");
            assert_eq!(record[body], **said, "{stream} {nth}");
        }
    }
}

/// Checks that all machines have the same history, in which everything is true that agents were told.
fn agrees(dirs: &[PathBuf], ledger: &Ledger) {
    let mut histories: Vec<_> = dirs.iter().map(|dir| (verify_clean(dir), export(dir)).1).collect();
    histories.sort_by_key(Vec::len);
    let longest = histories.pop().unwrap();
    for shorter in histories {
        // A follower that stopped first may lack what the leader wrote afterwards.
        assert!(shorter.len() + 100 > longest.len(), "{} of {} events", shorter.len(), longest.len());
        assert!(longest.starts_with(&shorter), "two machines have different histories");
    }
    let (verdict, told) = (Verdict::of(&longest), ledger.told());
    verdict.agrees_with(&told);
    // The first task is from before the cluster.
    assert_eq!(verdict.counts(), (told.pushed.len() + 1, told.finished.len()));
    assert_eq!(verdict.increments, told.increments);
}
