//! No reply leaves the node before it is durable, observed from another process while the node is killed during a flush.
//!
//! The test holds the disk's flushes, which is possible only with the node as a library.
//! So it starts itself again as a child process that runs this node.

use crate::bed::{self, Scripted, ready};
use crate::common::process::{Process, ended};
use crate::common::{LONG, turn, until};
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::path::Path;
use std::process::{Child, ChildStdout, Command, Stdio};
use std::sync::Arc;
use synod::node::{Config, Cursor, FATAL, Handle, Node, Outcome, Pending};
use synod_core::entry::Request;

/// Environment variable that makes a test a child process, with its data directory.
const CHILD: &str = "SYNOD_TORTURE_CHILD";

/// Submits a command.
fn send(space: &Handle, command: &str, body: &str) -> Pending {
    bed::send(space, "heron", None, command, body)
}

/// Prints an answer to standard output.
fn told(pending: Pending) -> Option<Value> {
    let mut settled = pending.wait().ok()?;
    settled.written();
    match &settled.outcome {
        Outcome::Replied { json } => Some(serde_json::from_str(json).unwrap()),
        _ => None,
    }
}

fn tell(line: &Value) {
    let mut out = std::io::stdout().lock();
    writeln!(out, "\nTOLD {line}").and_then(|()| out.flush()).unwrap();
}

/// Starts the test `name` again as a child process with a node in `data`.
fn child(name: &str, data: &Path) -> (Child, BufReader<ChildStdout>) {
    let mut command = Command::new(std::env::current_exe().unwrap());
    command.args(["--exact", &format!("durable_first::{name}"), "--nocapture"]).env(CHILD, data);
    let mut child = command.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn().unwrap();
    let out = BufReader::new(child.stdout.take().unwrap());
    (child, out)
}

/// The next line that the child prints.
fn hear(from: &mut BufReader<ChildStdout>) -> Option<Value> {
    from.lines().map_while(Result::ok).find_map(|line| serde_json::from_str(line.strip_prefix("TOLD ")?).ok())
}

fn node_in(data: &Path) -> (Node, Scripted) {
    let logs = Scripted::default();
    let mut config = Config::new(data);
    config.logs = Arc::new(logs.clone());
    (Node::open(config).unwrap(), logs)
}

#[test]
fn what_was_told_before_a_kill_in_the_middle_of_a_flush_is_true() {
    if let Some(data) = std::env::var_os(CHILD) {
        return wait_at_the_gate(Path::new(&data));
    }
    let _turn = turn();
    let dir = tempfile::tempdir().unwrap();
    let (mut child, mut out) =
        child("what_was_told_before_a_kill_in_the_middle_of_a_flush_is_true", dir.path());
    let first = hear(&mut out).expect("the first push is told");
    let at_gate = hear(&mut out).expect("the gate is reached");
    assert_eq!(
        at_gate,
        json!({"reply": false, "answer": false, "event": false}),
        "nothing leaves before the flush"
    );
    child.kill().unwrap();
    child.wait().unwrap();
    assert_eq!(hear(&mut out), None, "and nothing was told after");
    let node = Process::start(dir.path());
    let mut asker = node.client("judge");
    let task = first["task"].as_u64().unwrap();
    assert_eq!(asker.ask(&format!("queue/show?task={task}")).json["state"], "ready");
    let stats = asker.ask("queue/stats?queue=q");
    assert_eq!(stats.number("pushed"), 1, "the push at the gate never was");
}

/// The child process: one push that is answered, and one that is held in the flush.
fn wait_at_the_gate(data: &Path) {
    let (node, logs) = node_in(data);
    let space = node.handle("default").unwrap();
    tell(&told(send(&space, "queue.push", r#"{"queue":"q","body":1}"#)).unwrap());
    let mut listener = space.listen("owner", Cursor { index: space.index().0, n: u64::MAX });
    logs.script.close_gate();
    let mut push = send(&space, "queue.push", r#"{"queue":"q","body":2}"#);
    logs.script.wait_for_sync();
    let spec = bed::spec("queue.stats");
    let mut query = Request::default();
    synod_core::json::encode(spec, r#"{"queue":"q"}"#, &mut query, &mut |_| [0; 16]).unwrap();
    let mut asked = space.ask("owner", query.bytes, spec, None);
    tell(&json!({
        "reply": ready(&mut push).is_some(),
        "answer": ready(&mut asked).is_some(),
        "event": listener.try_next().unwrap().is_some(),
    }));
    loop {
        std::thread::park();
    }
}

#[test]
fn the_first_failed_flush_ends_the_process_and_nobody_was_told_yes() {
    if let Some(data) = std::env::var_os(CHILD) {
        return fail_a_flush(Path::new(&data));
    }
    let _turn = turn();
    let dir = tempfile::tempdir().unwrap();
    let (mut child, mut out) =
        child("the_first_failed_flush_ends_the_process_and_nobody_was_told_yes", dir.path());
    let first = hear(&mut out).expect("the first push is told");
    let status = ended(&mut child, LONG);
    assert_eq!(status.code(), Some(FATAL), "{status}");
    assert_eq!(hear(&mut out), None, "the second push is told nobody");
    let mut why = String::new();
    std::io::Read::read_to_string(&mut child.stderr.take().unwrap(), &mut why).unwrap();
    assert!(why.contains("synod: fatal") && why.contains("cannot flush"), "{why}");
    let node = Process::start(dir.path());
    let mut asker = node.client("judge");
    let task = first["task"].as_u64().unwrap();
    assert_eq!(asker.ask(&format!("queue/show?task={task}")).json["state"], "ready");
    until("service", || asker.surely("queue/push", "again", &json!({"queue": "q"})).is_ok().then_some(()));
}

/// The child process: one push that is answered, and one whose flush fails.
fn fail_a_flush(data: &Path) {
    let (node, logs) = node_in(data);
    let space = node.handle("default").unwrap();
    tell(&told(send(&space, "queue.push", r#"{"queue":"q","body":1}"#)).unwrap());
    logs.script.fail_sync(1);
    if let Some(yes) = told(send(&space, "queue.push", r#"{"queue":"q","body":2}"#)) {
        tell(&yes);
    }
    // The node's loop ends the process.
    loop {
        std::thread::park();
    }
}
