//! Mail under SIGKILL: the node and the readers are killed repeatedly while several agents write to several mailboxes.
//!
//! ```text
//!   three senders, threads of the test ──▶ three mailboxes ◀── six readers, two per mailbox, processes
//!                                                                 │ asks · got · ack · acked: one line in a file before each step
//!   the killer reads these files, and sends SIGKILL at the step at which a reader is to die
//!   log export, files ──▶ the check
//! ```
//!
//! A reader is a process of this test program, which runs one test that otherwise does nothing.
//! Its file survives the kill, so no answer that a reader got is forgotten.
//! Afterwards the test reads `log export` and the files, with no code of the state machine, and checks that
//! no message is lost or read twice, the order within a mailbox is kept,
//! and no message is delivered again before its lease or its reader's session has ended.

use crate::actor::{Actor, on, role, send_and_leave};
use crate::common::client::Client;
use crate::common::process::{Process, verify_clean};
use crate::common::{is_long, turn, until};
use crate::ledger::export;
use crate::letters_judge::{Judge, Word, steps};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::Relaxed};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::Duration;

pub const SENDERS: [&str; 3] = ["heron", "ibis", "crane"];
pub const BOXES: [&str; 3] = ["wren", "robin", "owl"];
/// The length of a lease that is not bound to a session. Short, so that dead readers delay nothing.
const LEASE_MS: u64 = 150;
/// How long reading a message takes.
const READING: Duration = Duration::from_millis(2);
/// The largest number of unread messages.
const AHEAD_MAX: u64 = 60;

/// State that the threads share.
struct Stage {
    data: PathBuf,
    /// The directory with the readers' files.
    hands: PathBuf,
    /// Stop sending mail.
    enough: AtomicBool,
    /// All mailboxes are empty.
    over: AtomicBool,
    /// How many messages were sent, according to the answers.
    sent: AtomicU64,
    /// How many messages were acknowledged by readers, with or without an answer.
    read: AtomicU64,
    /// The answers to senders, by sender and number: (message, mailbox).
    told: Mutex<BTreeMap<(usize, u64), (u64, String)>>,
}

impl Stage {
    /// Counts the steps so far, to see that the test makes progress.
    fn done(&self) -> u64 {
        self.sent.load(Relaxed) + self.read.load(Relaxed)
    }

    /// Reads the log and then the files. Nothing is written to the log any more, so it contains all that the files do.
    fn judge(&self) -> Judge {
        verify_clean(&self.data);
        let mut judge = Judge::of(&export(&self.data));
        let told = self.told.lock().unwrap();
        judge.agrees_with_senders(&told);
        judge.agrees_with_readers(&self.hands);
        judge
    }
}

#[test]
fn mail_is_neither_lost_nor_overtaken_nor_read_twice_whoever_is_killed() {
    let _turn = turn();
    let (rounds, mail) = if is_long() { (30, 260) } else { (4, 100) };
    let dir = tempfile::tempdir().unwrap();
    let (data, hands) = (dir.path().join("data"), dir.path().join("hands"));
    [&data, &hands].into_iter().for_each(|dir| std::fs::create_dir(dir).unwrap());
    let mut node = Process::start(&data);
    // Readers die more often than the default settings tolerate.
    for (name, value) in [("mail_attempts_max", 10_000), ("mail_rate_max", 1_000_000)] {
        let body = json!({"name": name, "value": value});
        node.client("owner").surely("space/set", &format!("set-{name}"), &body).yes();
    }
    let stage = Arc::new(Stage {
        data,
        hands,
        enough: AtomicBool::new(false),
        over: AtomicBool::new(false),
        sent: AtomicU64::new(0),
        read: AtomicU64::new(0),
        told: Mutex::default(),
    });
    let mut threads: Vec<JoinHandle<()>> = Vec::new();
    for sender in 0..SENDERS.len() {
        threads.push(on(&stage, move |stage| write(stage, sender)));
    }
    threads.push(on(&stage, haunt));
    let hunter = on(&stage, hunt);
    for round in 1..=rounds {
        let goal = stage.done() + mail;
        until("mail that goes on", || (stage.done() >= goal).then_some(()));
        node.kill();
        Process::stillborn(&stage.data, Duration::from_millis(round * 7 % 40));
        stage.judge();
        node = Process::start(&stage.data);
    }
    stage.enough.store(true, Relaxed);
    let mut asker = node.client("judge");
    until("every box empty", || {
        let boxes = asker.ask("mail/boxes").yes();
        let unread = |of: &Value| of["unread"].as_u64().unwrap_or(1) + of["leased"].as_u64().unwrap_or(1);
        let boxes = boxes["boxes"].as_array()?;
        boxes.iter().all(|of| unread(of) == 0).then_some(())
    });
    stage.over.store(true, Relaxed);
    threads.into_iter().for_each(|thread| thread.join().unwrap());
    let killed = hunter.join().unwrap();
    assert!(node.stop().success());
    let seen = stage.judge().verdict(stage.told.lock().unwrap().len());
    println!("{rounds} kills of the node, {killed} of readers: {seen:?}");
}

/// Sends to every mailbox in turn, each message with its own request key, and slowly enough for readers that die.
fn write(stage: &Stage, sender: usize) {
    let mut client = Client::new(&stage.data, SENDERS[sender]);
    for n in 0.. {
        if stage.enough.load(Relaxed) {
            return;
        }
        until("readers who follow", || {
            let ahead = stage.sent.load(Relaxed).saturating_sub(stage.read.load(Relaxed));
            (ahead < AHEAD_MAX || stage.enough.load(Relaxed)).then_some(())
        });
        let to = BOXES[n as usize % BOXES.len()];
        let body = json!({"to": to, "body": {"n": n}});
        let sent = client.surely("mail/send", &format!("send-{sender}-{n}"), &body);
        let message = sent.number("message");
        stage.told.lock().unwrap().insert((sender, n), (message, to.to_owned()));
        stage.sent.fetch_add(1, Relaxed);
    }
}

/// Receives mail and disconnects before the answer.
fn haunt(stage: &Stage) {
    for n in 0.. {
        if stage.over.load(Relaxed) {
            return;
        }
        let receive = format!(r#"{{"max":2,"lease_ms":{LEASE_MS},"wait_ms":60000}}"#);
        send_and_leave(&stage.data, BOXES[n % BOXES.len()], "mail/receive", &receive);
        std::thread::park_timeout(Duration::from_millis(20));
    }
}

/// Keeps six readers running, and kills each at its chosen step. Returns the number of kills.
fn hunt(stage: &Stage) -> u64 {
    let places = BOXES.into_iter().flat_map(|agent| [(agent, 0), (agent, 1)]);
    let start = |(agent, nth)| Actor::start("letters::reader", &stage.data, &stage.hands, agent, nth);
    let mut readers: Vec<Actor> = places.map(start).collect();
    let (mut killed, mut read) = (0, BTreeSet::new());
    while !stage.over.load(Relaxed) {
        for reader in &mut readers {
            let is_alive = reader.child.try_wait().unwrap().is_none();
            let is_over = !is_alive || is_due(reader);
            if is_over {
                reader.child.end();
            }
            // Check again: it may have gone one step further before it died.
            let said = steps(&reader.file).into_iter().filter(|step| step.word == Word::Ack);
            read.extend(said.map(|step| step.message));
            if is_over {
                killed += u64::from(is_alive);
                reader.restart();
            }
        }
        stage.read.store(read.len() as u64, Relaxed);
        std::thread::park_timeout(Duration::from_millis(1));
    }
    killed
}

/// Whether a reader has reached the step at which it is killed.
fn is_due(reader: &Actor) -> bool {
    let (fate, steps) = (reader.fate(), steps(&reader.file));
    let word = [Word::Asks, Word::Got, Word::Ack, Word::Acked][fate as usize % 4];
    let got = steps.iter().filter(|step| step.word == Word::Got).count() as u64;
    got >= fate % 9 && steps.last().is_some_and(|last| last.word == word)
}

/// The reader process: reads its mailbox until its session ends or it is killed. Does nothing without its environment variables.
#[test]
#[ignore = "is started by the test of mail, once for each life of a reader"]
fn reader() {
    let Some((data, name, mut file)) = role() else { return };
    let [agent, nth, life] = name.split(' ').collect::<Vec<_>>()[..] else { panic!("{name}") };
    // One write per line, before the step is made: a SIGKILL cannot undo it.
    let mut note = |line: String| file.write_all(format!("{line}\n").as_bytes()).unwrap();
    let mut client = Client::new(&data, agent);
    // The same instance as the previous process, so messages that were bound to its session return now.
    let instance = json!({"instance": format!("reader-{nth}"), "ttl_ms": 5_000});
    let joined = client.surely("agent/join", &format!("join-{nth}-{life}"), &instance);
    client.speak_as(joined.json["handle"].as_str().unwrap());
    // Four processes in a row, each to die at another step.
    let is_bound = (life.parse::<usize>().unwrap() / 4).is_multiple_of(2);
    for n in 0.. {
        note("asks".into());
        let body = json!({"max": 3, "wait_ms": 100, "lease_ms": LEASE_MS, "session": is_bound});
        let answer = client.surely("mail/receive", &format!("receive-{nth}-{life}-{n}"), &body);
        // The session may have ended while the node was down: the next process joins again.
        let Some(messages) = answer.json["messages"].as_array() else { return };
        let held: Vec<(u64, u64)> = messages
            .iter()
            .map(|mail| (mail["message"].as_u64().unwrap(), mail["fence"].as_u64().unwrap()))
            .collect();
        for (mail, (message, fence)) in messages.iter().zip(&held) {
            let from = mail["from"].as_str().unwrap();
            note(format!("got {message} {fence} {from} {}", mail["body"]["n"]));
        }
        for (message, fence) in held {
            std::thread::park_timeout(READING);
            note(format!("ack {message} {fence}"));
            let ack = json!({"message": message, "fence": fence});
            let acked = client.surely("mail/ack", &format!("ack-{message}-{fence}"), &ack);
            let word = match (acked.is_ok(), acked.code()) {
                (true, _) => "acked",
                (_, "stale" | "gone") => "late",
                other => panic!("{other:?}: {acked:?}"),
            };
            note(format!("{word} {message} {fence}"));
        }
    }
}
