//! Three machines under mixed load, of which one fails every few seconds, each time in another way.
//! The same run has Raft, and then three servers of NATS, which fail as well.
//!
//! ```text
//!   agents ── tasks, locks, keys, messages, events ──▶ any node
//!   the test ── a fault ─▶ work goes on ─▶ the end of the fault ─▶ all three are well ─▶ the next fault
//!   the end: what agents were told ── compared with ── the log of each machine
//! ```

use crate::common::client::{Answer, Client};
use crate::common::process::verify_clean;
use crate::common::{is_long, until};
use crate::hosts::isolated;
use crate::ledger::{Ledger, Verdict, export};
use crate::members::{Anywhere, Cluster, told};
use crate::registers::{Operation, judge};
use rustix::process::{Pid, Signal, kill_process};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

const AGENTS: [&str; 4] = ["heron", "ibis", "magpie", "wren"];
/// A time by which clocks jump, in seconds.
const JUMP: i64 = 3_600;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Fault {
    /// The leader gets SIGKILL.
    Killed,
    /// Both followers get SIGKILL, and start again once the leader knows that it is alone; with NATS, it works alone.
    Alone,
    /// The leader gets SIGSTOP, and wakes up later.
    Stopped,
    /// Nothing reaches the leader's machine, and nothing leaves it.
    Unplugged,
    /// The leader and one follower cannot reach each other.
    Cut,
    /// The other machines hear the leader, but it does not hear them.
    Deaf,
    /// The leader hears the others, but they do not hear it.
    Mute,
    /// The leader's disk is lost, and a new machine takes its place.
    Wiped,
    /// The leader's disk is full.
    Full,
    /// The leader's clock jumps an hour ahead.
    Ahead,
    /// The leader's clock jumps an hour back.
    Back,
    /// The NATS server that leads the stream gets SIGKILL.
    ServerKilled,
    /// It gets SIGSTOP.
    ServerStopped,
    /// It is unplugged.
    ServerUnplugged,
    /// Its disk is lost, and it starts with an empty one.
    ServerWiped,
    /// All servers get SIGKILL, and start again.
    ServersKilled,
}

const SERVER_FAULTS: [Fault; 5] = [
    Fault::ServerKilled,
    Fault::ServerStopped,
    Fault::ServerUnplugged,
    Fault::ServerWiped,
    Fault::ServersKilled,
];

const FAULTS: [Fault; 11] = [
    Fault::Killed,
    Fault::Alone,
    Fault::Cut,
    Fault::Stopped,
    Fault::Deaf,
    Fault::Ahead,
    Fault::Unplugged,
    Fault::Full,
    Fault::Mute,
    Fault::Back,
    Fault::Wiped,
];

/// What agents were told.
#[derive(Default)]
struct Known {
    over: AtomicBool,
    answers: AtomicU64,
    ledger: Ledger,
    registers: Mutex<Vec<Operation>>,
    /// The body of each message and event, by topic or journal, and place.
    records: Mutex<BTreeMap<(&'static str, u64), String>>,
    holder: Mutex<Option<&'static str>>,
}

/// The longest time in which no node answered a new request.
struct Service {
    begun: Instant,
    /// When the newest answer came, and the longest pause since the last reset, in microseconds.
    last: AtomicU64,
    pause: AtomicU64,
}

impl Service {
    fn note(&self) {
        let now = self.begun.elapsed().as_micros() as u64;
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
    }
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
        std::thread::park_timeout(Duration::from_millis(2));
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
        std::thread::park_timeout(Duration::from_millis(5));
    }
}

impl Cluster {
    /// Lets a fault happen to the leader, until `go_on` returns.
    fn suffer(&mut self, fault: Fault, known: &Known, go_on: impl Fn()) {
        let leader = until("a leader", || self.leader());
        let (next, last) = ((leader + 1) % 3, (leader + 2) % 3);
        let signal = |cluster: &Cluster, signal| {
            let pid = cluster.nodes[leader].as_ref().unwrap().pid() as i32;
            kill_process(Pid::from_raw(pid).unwrap(), signal).unwrap();
        };
        let hosts = || self.hosts.as_ref().unwrap();
        let links = match fault {
            Fault::Cut => vec![(leader, next), (next, leader)],
            Fault::Deaf => vec![(next, leader), (last, leader)],
            Fault::Mute => vec![(leader, next), (leader, last)],
            _ => vec![],
        };
        links.iter().for_each(|(from, to)| hosts().cut(*from, *to));
        match fault {
            Fault::Killed => {
                self.kill(leader);
                go_on();
                self.run(leader);
            }
            Fault::Alone => {
                [next, last].into_iter().for_each(|nth| self.kill(nth));
                let is_down = || self.group(leader).filter(|group| group["leader"].is_null());
                if self.nats.is_some() {
                    go_on()
                } else {
                    drop(until("a leader without followers", is_down))
                }
                [next, last].into_iter().for_each(|nth| self.run(nth));
                go_on();
            }
            Fault::Stopped => {
                signal(self, Signal::STOP);
                go_on();
                signal(self, Signal::CONT);
            }
            Fault::Unplugged => {
                hosts().plug(leader, false);
                go_on();
                hosts().plug(leader, true);
            }
            Fault::Cut | Fault::Deaf | Fault::Mute => go_on(),
            Fault::Wiped => {
                let id = self.group(leader).unwrap()["own"].to_string();
                self.kill(leader);
                std::fs::remove_dir_all(&self.dirs[leader]).unwrap();
                go_on();
                told(&self.dirs[next], &["cluster", "remove", &id]);
                self.add(leader, next);
            }
            Fault::Full => {
                let ballast = hosts().fill_disk(leader);
                let begun = known.answers.load(SeqCst);
                // The log has some room left, which this uses up.
                let (mut client, large) = (Anywhere::new(&self.dirs, "filler"), "x".repeat(900_000));
                let mut nth = 0;
                until("another leader", || {
                    nth += 1;
                    let body = json!({"key": "large", "value": large});
                    client.surely("kv/put", &format!("large-{begun}-{nth}"), &body).yes();
                    self.leader().filter(|now| *now != leader)
                });
                go_on();
                std::fs::remove_file(ballast).unwrap();
            }
            Fault::Ahead | Fault::Back => {
                hosts().set_clock(leader, if fault == Fault::Ahead { JUMP } else { -JUMP });
                go_on();
                hosts().set_clock(leader, 0);
            }
            _ => self.suffer_in_nats(fault, go_on),
        }
        links.iter().for_each(|(from, to)| self.hosts.as_ref().unwrap().mend(*from, *to));
    }

    fn suffer_in_nats(&mut self, fault: Fault, go_on: impl Fn()) {
        let (nats, hosts) = (self.nats.as_mut().unwrap(), self.hosts.as_ref().unwrap());
        let leader = nats.leader();
        match fault {
            Fault::ServerStopped => {
                nats.signal(leader, Signal::STOP);
                go_on();
                nats.signal(leader, Signal::CONT);
            }
            Fault::ServerUnplugged => {
                hosts.plug(3 + leader, false);
                go_on();
                hosts.plug(3 + leader, true);
            }
            Fault::ServersKilled => {
                (0..3).for_each(|nth| nats.kill(nth));
                (0..3).for_each(|nth| nats.run(nth));
                go_on();
            }
            _ => {
                nats.kill(leader);
                if fault == Fault::ServerWiped {
                    std::fs::remove_dir_all(nats.store(leader)).unwrap();
                }
                go_on();
                nats.run(leader);
            }
        }
        nats.leader();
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
    let faults = [&FAULTS[..], if with_nats { &SERVER_FAULTS } else { &[] }].concat();
    let lasts = Duration::from_secs(if is_long() { 600 } else { 60 });
    let dir = tempfile::tempdir().unwrap();
    let mut cluster = Cluster::on_hosts(dir.path(), with_nats);
    let known = Known::default();
    let service = Service { begun: Instant::now(), last: AtomicU64::new(0), pause: AtomicU64::new(0) };
    let mut client = Anywhere::new(&cluster.dirs, "owner");
    client.surely("topic/create", "create", &json!({"topic": "news"})).yes();
    // It must outlive every jump of a clock.
    let held = json!({"names": ["held"], "ttl_ms": 1_800_000});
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
            let (service, known) = (&service, &known);
            let reads = dir.clone();
            scope.spawn(move || read(&reads, known));
            scope.spawn(move || probe(&dir, service, &known.over));
        }
        let _over = crate::cluster::Until(&known.over);
        for fault in faults.iter().copied().cycle() {
            if service.begun.elapsed() > lasts && pauses.len() == faults.len() {
                break;
            }
            let goal = known.answers.load(SeqCst) + 100;
            let works = |goal: u64| (known.answers.load(SeqCst) >= goal).then_some(());
            until("work before a fault", || works(goal));
            service.pause.store(0, SeqCst);
            cluster.suffer(fault, &known, || {
                let (goal, since) = (known.answers.load(SeqCst) + 100, Instant::now());
                // Some faults have no effect before an election is due.
                until(&format!("work that goes on: {fault:?}"), || {
                    works(goal).filter(|()| since.elapsed() > Duration::from_secs(1))
                });
            });
            until(&format!("three machines that are well: {fault:?}"), || cluster.is_whole().then_some(()));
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
    agrees(&cluster.dirs, &known.ledger);
    for (fault, pauses) in &mut pauses {
        pauses.sort_unstable();
        println!("{fault:?}: no answers for up to {pauses:?} ms");
    }
    println!("the time of the space has drifted by {drift} ms");
    println!("{} answers, {reads} reads and {writes} writes of registers", known.answers.load(SeqCst));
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
