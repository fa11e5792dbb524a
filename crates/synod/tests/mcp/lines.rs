//! Numbered requests and their answers, as lines of JSON on the standard input and output of a process.

use serde_json::Value;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader, Write};
use std::process::{Child, ChildStdin};
use std::sync::mpsc::{Receiver, channel};
use std::time::{Duration, Instant};

/// How long an answer may take: the longest wait of a tool, and a restart or a client's own patience after it.
const ANSWER: Duration = Duration::from_secs(75);

pub struct Lines {
    input: Option<ChildStdin>,
    output: Receiver<Value>,
    /// Answers that arrived while another one was awaited.
    early: BTreeMap<u64, Value>,
    last_id: u64,
}

impl Lines {
    /// Takes over the piped standard input and output of a process.
    pub fn of(child: &mut Child) -> Lines {
        let stdout = child.stdout.take().unwrap();
        let (tell, output) = channel();
        std::thread::spawn(move || {
            for line in BufReader::new(stdout).lines().map_while(Result::ok) {
                let message = serde_json::from_str(&line).unwrap_or_else(|error| panic!("{error}: {line}"));
                if tell.send(message).is_err() {
                    return;
                }
            }
        });
        Lines { input: child.stdin.take(), output, early: BTreeMap::new(), last_id: 0 }
    }

    /// The number for a new request, from 1.
    pub fn next_id(&mut self) -> u64 {
        self.last_id += 1;
        self.last_id
    }

    pub fn write(&mut self, line: &str) {
        let input = self.input.as_mut().expect("the input is open");
        writeln!(input, "{line}").and_then(|()| input.flush()).unwrap();
    }

    /// Waits for the line with this `id`.
    pub fn answer(&mut self, id: u64) -> Value {
        let until = Instant::now() + ANSWER;
        loop {
            if let Some(answer) = self.early.remove(&id) {
                return answer;
            }
            let left = until.saturating_duration_since(Instant::now());
            let message = self.output.recv_timeout(left).expect("an answer in time");
            if let Some(id) = message["id"].as_u64() {
                self.early.insert(id, message);
            }
        }
    }

    /// Closes the standard input of the process.
    pub fn close(&mut self) {
        self.input = None;
    }
}
