//! A cluster grows from three machines to six and shrinks to four, under load and with faults in the middle of moves.

use super::{MACHINES, Placed, ask, call, names};
use crate::cluster::Until;
use crate::common::client::{Answer, Client};
use crate::common::{is_long, until};
use crate::hosts::{Hosts, isolated};
use crate::members::Anywhere;
use crate::registers::{Operation, judge};
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};

const AGENTS: [&str; 3] = ["heron", "ibis", "wren"];
const STEPS: [&str; 2] = ["plan", "write"];
const BLOB_BYTES: usize = 64 << 10;

/// What agents were told.
#[derive(Default)]
struct Known {
    spaces: Vec<String>,
    over: AtomicBool,
    rounds: AtomicU64,
    /// How many runs have ended in each space.
    runs: Mutex<BTreeMap<String, u64>>,
    /// With the space as the key.
    registers: Mutex<Vec<Operation>>,
}

impl Known {
    /// Returns when the agents have done so many more rounds.
    fn works(&self, rounds: u64) {
        let goal = self.rounds.load(SeqCst) + rounds;
        until("work that goes on", || (self.rounds.load(SeqCst) >= goal).then_some(()));
    }
}

/// One step of a durable run, after which the task is given back. So runs are half done while their space moves.
fn step(client: &mut Anywhere, space: &str, queue: &str, key: &str, done: usize) {
    let send = |client: &mut Anywhere, verb: &str, body: Value| {
        call(client, space, verb, &format!("{key} {verb}"), &body).yes()
    };
    if done == 0 {
        send(client, "queue/push", json!({"queue": queue}));
    }
    let claimed = send(client, "queue/claim", json!({"queue": queue, "lease_ms": 600_000}));
    let (task, fence) = (&claimed["tasks"][0]["task"], &claimed["tasks"][0]["fence"]);
    let recorded = ask(client, space, &format!("queue/steps?task={task}")).yes();
    let recorded: Vec<_> =
        recorded["steps"].as_array().into_iter().flatten().map(|it| it["name"].clone()).collect();
    assert_eq!(recorded, STEPS[..done], "task {task} of {space} would repeat or skip a step");
    send(client, "queue/step", json!({"task": task, "fence": fence, "name": STEPS[done], "result": key}));
    let ends = done + 1 == STEPS.len();
    send(client, if ends { "queue/finish" } else { "queue/release" }, json!({"task": task, "fence": fence}));
    if ends {
        send(client, "kv/increment", json!({"key": "runs"}));
    }
}

fn work(mut dirs: Vec<PathBuf>, nth: usize, known: &Known) {
    let name = AGENTS[nth];
    for pass in (0..).take_while(|pass| pass % STEPS.len() > 0 || !known.over.load(SeqCst)) {
        dirs.rotate_left(nth + 1);
        let mut client = Anywhere::new(&dirs, name);
        for space in &known.spaces {
            let (key, done) = (format!("{name} {pass}"), pass % STEPS.len());
            step(&mut client, space, name, &key, done);
            *known.runs.lock().unwrap().entry(space.clone()).or_default() +=
                u64::from(done + 1 == STEPS.len());
            let (value, begun) = ((pass * AGENTS.len() + nth) as u64, Instant::now());
            let revision =
                call(&mut client, space, "kv/put", &key, &json!({"key": "register", "value": value}))
                    .number("revision");
            let write = Operation {
                key: space.clone(),
                is_write: true,
                revision,
                value,
                begun,
                ended: Instant::now(),
            };
            known.registers.lock().unwrap().push(write);
            known.rounds.fetch_add(1, SeqCst);
            pace();
        }
    }
}

/// Leaves the processor to the nodes.
fn pace() {
    std::thread::park_timeout(Duration::from_millis(40));
}

/// Reads from one machine only, also while that is cut off or has just lost the space.
fn read(dir: &Path, known: &Known) {
    let mut client = Client::new(dir, "reader").within(Duration::from_millis(500));
    for space in known.spaces.iter().cycle().take_while(|_| !known.over.load(SeqCst)) {
        let begun = Instant::now();
        let shown = client.exchange("GET", &format!("/v1/{space}/kv/get?key=register"), &[], "");
        if let Some(shown) = shown.ok().filter(|it| !Answer::is_fault(it)) {
            let (revision, value) = (shown.number("revision"), shown.number("value"));
            let read = Operation {
                key: space.clone(),
                is_write: false,
                revision,
                value,
                begun,
                ended: Instant::now(),
            };
            known.registers.lock().unwrap().push(read);
        }
        pace();
    }
}

/// Returns a machine that is copying a space.
fn copying(all: &Placed) -> usize {
    let copies =
        |nth: &usize| all.dirs[*nth].join("arrivals").read_dir().is_ok_and(|mut all| all.next().is_some());
    until("a copy in progress", || all.running().into_iter().find(copies))
}

/// Runs a command on the sixth machine. That may have been away during a move, and then restarts itself.
fn operate(all: &Placed, line: &str) {
    all.json(5, &format!("{line} --patience 60s"));
}

/// Returns a machine that is copying a space for a command. The moves may be over when the command returns.
fn copying_for(all: &Placed, line: &str) -> usize {
    std::thread::scope(|scope| {
        scope.spawn(|| operate(all, line));
        copying(all)
    })
}

fn crash(all: &mut Placed, nth: usize, known: &Known) {
    all.kill(nth);
    known.works(10);
    all.start(nth);
}

/// Cuts a machine off from the other members, but not from clients, until they have noticed it.
fn partition(all: &Placed, nth: usize, known: &Known) {
    let (hosts, links) = (all.hosts.as_ref().unwrap(), || (0..MACHINES).filter(|it| *it != nth));
    links().for_each(|other| hosts.cut(nth, other));
    until("a machine that is alone", || {
        (all.metric(nth, "cluster_members_answering") == Some(1)).then_some(())
    });
    known.works(10);
    links().for_each(|other| hosts.mend(nth, other));
}

#[test]
fn nothing_is_lost_doubled_or_stale_while_spaces_move_on_slow_links_with_kills_and_partitions() {
    isolated(|| {
        let (dir, count) = (tempfile::tempdir().unwrap(), if is_long() { 48 } else { 12 });
        let mut all = Placed::unplaced(dir.path(), Some(Hosts::start(dir.path(), MACHINES)), 3, &[]);
        all.fill(count);
        let known = Known { spaces: names(count), ..Known::default() };
        let blobs: Vec<String> =
            known.spaces.iter().map(|space| all.put_blob(0, space, BLOB_BYTES)).collect();
        for space in &known.spaces {
            call(
                &mut all.client(),
                space,
                "kv/put",
                "large",
                &json!({"key": "large", "value": "x".repeat(400_000)}),
            )
            .yes();
        }
        all.hosts.as_ref().unwrap().limit(Some(10));
        let dirs = all.dirs[..6].to_vec();
        std::thread::scope(|scope| {
            let (known, dirs, _over) = (&known, &dirs, Until(&known.over));
            (0..AGENTS.len()).for_each(|nth| drop(scope.spawn(move || work(dirs.clone(), nth, known))));
            known.works((AGENTS.len() * count) as u64);
            dirs.iter().for_each(|dir| drop(scope.spawn(move || read(dir, known))));
            all.grow(3, &[]);
            let receiver = copying(&all);
            crash(&mut all, receiver, known);
            all.grow(4, &[]);
            copying(&all);
            crash(&mut all, 0, known);
            all.grow(5, &[]);
            copying(&all);
            partition(&all, 1, known);
            assert_eq!(all.settle().len(), 3 * (count + 1));

            partition(&all, copying_for(&all, "cluster drain 1 --no-wait"), known);
            crash(&mut all, 0, known);
            operate(&all, "cluster remove 1");
            assert!(known.spaces.iter().all(|space| !all.folder(0, space).exists()));
            all.kill(0);
            all.settle();
            // This one is lost without a drain.
            all.kill(2);
            copying_for(&all, "cluster remove 3");
            all.kill(4);
            all.start(4);
            assert_eq!(all.settle().len(), 3 * (count + 1));
        });
        let (reads, writes) = judge(&known.registers.lock().unwrap());
        println!("{reads} reads and {writes} writes of registers");
        all.hosts.as_ref().unwrap().limit(None);
        for ((nth, space), blob) in known.spaces.iter().enumerate().zip(blobs) {
            let (runs, stranger) = (known.runs.lock().unwrap()[space], all.stranger(space));
            let mut client = all.at(stranger);
            assert_eq!(
                (client.get(space), ask(&mut client, space, "kv/get?key=runs").number("value")),
                (Some(nth as u64), runs)
            );
            let pushed = AGENTS
                .map(|queue| ask(&mut client, space, &format!("queue/stats?queue={queue}")).number("pushed"));
            assert_eq!(
                (pushed.iter().sum::<u64>(), all.get_blob(stranger, space, &blob)),
                (runs, BLOB_BYTES)
            );
        }
        let copies = all.settle();
        all.nodes.iter_mut().flat_map(Option::take).for_each(|node| assert!(node.stop().success()));
        for (space, nth) in copies {
            assert_eq!(all.json(nth, &format!("log verify --space {space}"))["clean"], true);
        }
    });
}

#[test]
fn copies_follow_zones_their_number_and_keepers() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut all = Placed::unplaced(dir.path(), None, 3, &[]);
        all.grow(3, &["--keeper"]);
        all.fill(4);
        for nth in 0..3 {
            all.kill(nth);
            all.serve(nth, &["--zone", "west"]);
        }
        all.settle();
        let blob = all.put_blob(0, "default", 6 << 20);
        all.grow(4, &["--zone", "east"]);
        all.grow(5, &["--zone", "north"]);
        all.settle();
        assert!(names(4).iter().all(|space| all.holders(space)[1..] == [3, 4, 5]));
        all.json(0, "cluster remove 4");
        all.kill(3);
        for copies in [5, 3] {
            all.json(0, &format!("cluster place --copies {copies}"));
            assert_eq!(all.settle().len(), 5 * copies);
        }
        assert_eq!(all.get_blob(all.stranger("default"), "default", &blob), 6 << 20);
    });
}
