//! A member that was away gets the entries that it missed while it starts, before a loop has adopted its space.
//!
//! With Raft and with NATS, that depends on which thread is faster. Here it always happens.

use super::clients::submission;
use super::{Alone, Chance, Config, Fatal, Machine, Sequencer};
use serde_json::{Value, json};
use std::collections::VecDeque;
use std::path::Path;
use synod_core::fold::Fold;
use synod_log::{Class, Delivered, Fault, Log, Position, Read};

const SECRET: &str = "sk-live-4711";

/// The sequencer of a follower for which these entries are decided already.
struct Missed(VecDeque<Delivered>);

impl Sequencer for Missed {
    fn term(&self) -> Option<u64> {
        None
    }
    fn is_alone(&self) -> bool {
        false
    }
    fn is_free(&self) -> bool {
        true
    }
    fn has_news(&self) -> bool {
        !self.0.is_empty()
    }
    fn propose(&mut self, _: &mut dyn Log, _: Vec<u8>, _: Class) -> Result<(), Fault> {
        unreachable!("a follower proposes nothing")
    }
    fn next(&mut self, log: &mut dyn Log, _: &Fold) -> Result<Option<Delivered>, Fault> {
        let Some(decided) = self.0.pop_front() else { return Ok(None) };
        log.append(decided.entry.to_vec(), Class::Reserved)?;
        Ok(log.deliver())
    }
    fn released(&mut self, log: &mut dyn Log) -> Result<Position, Fault> {
        Ok(log.tail())
    }
    fn barrier(&mut self) -> u64 {
        0
    }
    fn passed(&self) -> u64 {
        0
    }
}

/// A machine with real files.
fn machine() -> Machine {
    let mut machine = Machine::new(0, &mut Chance::new(1));
    machine.config.logs = Config::new(machine.dir.path()).logs;
    machine
}

fn leader() -> Machine {
    let mut leader = machine();
    leader.start(|_| Box::new(Alone));
    leader
}

/// Carries out a command and returns its index.
fn command(leader: &mut Machine, verb: &str, fields: &Value) -> u64 {
    let handle = leader.handle();
    let key = handle.shared.numbers.index.get().to_string();
    let pending = handle.submit(submission(&handle, "heron", &key, verb, fields));
    leader.clock.advance(1_000);
    leader.turn().unwrap_or_else(|Fatal(what)| panic!("{what}"));
    pending.wait().unwrap();
    handle.shared.numbers.index.get()
}

/// The checkpointer does all that it was told. As in a loop, messages are dropped if the space is not there.
fn serve(Machine { orders, checkpointer, inbox, space, .. }: &mut Machine) {
    let orders: Vec<_> = orders.try_iter().collect();
    std::thread::scope(|scope| {
        let working = scope.spawn(|| {
            orders.into_iter().for_each(|order| checkpointer.take(order));
            checkpointer.erase();
        });
        while !working.is_finished() || !inbox.is_empty() {
            match (inbox.try_recv(), space.as_mut()) {
                (Ok(message), Some(space)) => space.take(message).unwrap_or_else(|Fatal(it)| panic!("{it}")),
                _ => std::thread::yield_now(),
            }
        }
    });
}

/// A member that gets all entries of the leader during its start, with a checkpointer that is faster than its loop.
fn returned(leader: &Machine) -> Machine {
    let mut log = leader.config.logs.view(&leader.dir.path().join("log")).unwrap();
    let mut missed = VecDeque::new();
    while let Read::Entries(entries) = log.read(Position(missed.len() as u64 + 1), 1 << 20).unwrap()
        && !entries.is_empty()
    {
        missed.extend(entries);
    }
    let mut member = machine();
    let mut space = member.open(|_| Box::new(Missed(missed)));
    serve(&mut member);
    space.opened().unwrap_or_else(|Fatal(what)| panic!("{what}"));
    member.space = Some(space);
    serve(&mut member);
    member
}

fn has_secret(path: &Path) -> bool {
    match std::fs::read_dir(path) {
        Ok(mut entries) => entries.any(|entry| has_secret(&entry.unwrap().path())),
        Err(_) => std::fs::read(path).is_ok_and(|bytes| String::from_utf8_lossy(&bytes).contains(SECRET)),
    }
}

#[test]
fn a_redaction_that_arrives_during_the_start_is_applied_to_the_files() {
    let mut leader = leader();
    let index = command(&mut leader, "queue.push", &json!({"queue": "q", "body": SECRET}));
    command(&mut leader, "space.redact", &json!({"index": index, "reason": "it leaked"}));
    assert!(has_secret(leader.dir.path()), "the entries that the member gets contain it");
    let member = returned(&leader);
    assert!(!has_secret(member.dir.path()));
    assert_eq!(member.handle().shared.numbers.erasures.get(), 0);
}

#[test]
fn the_space_hears_of_a_checkpoint_that_was_due_during_the_start() {
    let mut leader = leader();
    for _ in 0..60 {
        command(&mut leader, "queue.push", &json!({"queue": "q", "body": "x".repeat(50_000)}));
    }
    // Otherwise it would wait for that checkpoint, and order no other.
    assert!(returned(&leader).handle().shared.numbers.checkpoints_made.get() > 0);
}
