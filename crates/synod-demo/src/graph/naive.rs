//! The same work without Synod: a broker with lists in memory, and a result file that is read, changed and written back.
//!
//! ```text
//!   collector ──PUSH──▶ [changes] ──POP──▶ processor ──PUSH──▶ [facts] ──POP──▶ writer ──▶ graph.json
//! ```
//!
//! Many tutorials show this design. Without kills it gives the correct graph. Its weaknesses:
//!
//! - A popped task is lost if its worker dies.
//! - Taking a task and pushing its result are two steps.
//! - Tasks have no keys, so repeated ones are counted twice.
//! - The result file is written in place, and the broker loses its lists when it restarts.
//! - Workers cannot know when all work is done, so they stop after some time without tasks.

use std::collections::{HashMap, VecDeque};
use std::fs;
use std::io::{self, BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::thread;
use std::time::{Duration, Instant};

use serde_json::{Value, json};

use super::Graph;
use super::history::{Change, Repository, changes};
use super::kills::processor as processor_name;
use super::run::Options;
use crate::process::{NODE, Supervisor};
use crate::{Result, now_ms};

/// A worker stops after this time without a task or without a broker.
const QUIET: Duration = Duration::from_millis(1_500);
/// How much longer than a round of kills the work may take.
const EXTRA_TIME: Duration = Duration::from_secs(5);
/// The pause when a list is empty or the broker does not answer.
const PAUSE: Duration = Duration::from_millis(20);
/// Results per write of the file; writing it for each result would take minutes.
const BATCH: usize = 50;
const GRAPH: &str = "graph.json";

/// The run without Synod, in parallel with the real one.
#[derive(Debug)]
pub struct Naive {
    folder: PathBuf,
    /// Its processes.
    pub processes: Supervisor,
    deadline: Instant,
}

impl Naive {
    /// Starts the processes. `changes` is the number of changes in the history.
    pub fn start(folder: &Path, repository: &Repository, options: &Options, changes: u64) -> Result<Naive> {
        let Options { workers, round, .. } = *options;
        let broker = synod_rig::free::<1>()?[0].to_string();
        let mut processes = Supervisor::new(folder, &repository.dir, false)?;
        processes.start(NODE, "naive-broker", json!({ "broker": broker }))?;
        let per_change_us = round.as_secs_f64() * 0.85e6 / changes.max(1) as f64;
        let until_ms = now_ms() + (round + EXTRA_TIME).as_millis() as u64;
        let config = |rest: f64| {
            let rest_us = rest as u64;
            json!({ "broker": broker, "head": repository.head, "until_ms": until_ms, "rest_us": rest_us })
        };
        processes.start("collector", "naive-collector", config(per_change_us))?;
        for n in 0..workers {
            let rest = (per_change_us * f64::from(workers) * 0.8).min(150_000.0);
            processes.start(&processor_name(n), "naive-processor", config(rest))?;
        }
        processes.start("writer", "naive-writer", config((per_change_us * 0.5).min(100_000.0)))?;
        let deadline = Instant::now() + round + EXTRA_TIME;
        Ok(Naive { folder: folder.to_owned(), processes, deadline })
    }

    /// Whether all workers have stopped, or the deadline has passed.
    pub fn over(&mut self) -> Result<bool> {
        self.processes.check()?;
        Ok(self.processes.running() == 0 || Instant::now() >= self.deadline)
    }

    /// The resulting graph; empty if the file is missing or damaged.
    pub fn graph(&self) -> Graph {
        read(&self.folder)
    }
}

/// Serves lists of lines: `PUSH list text`, `POP list`, `SET list text`, `GET list`; answers `+TEXT` or `-`.
pub fn broker(listener: &TcpListener) -> io::Result<()> {
    let lists = Mutex::new(HashMap::new());
    thread::scope(|scope| {
        loop {
            let (stream, _) = listener.accept()?;
            let lists = &lists;
            // An error ends only this connection.
            scope.spawn(move || serve(&stream, lists));
        }
    })
}

fn serve(mut stream: &TcpStream, lists: &Mutex<HashMap<String, VecDeque<String>>>) -> io::Result<()> {
    stream.set_nodelay(true)?;
    for line in BufReader::new(stream).lines() {
        let line = line?;
        let mut words = line.splitn(3, ' ').map(str::to_owned);
        let (verb, list, text) =
            (words.next(), words.next().unwrap_or_default(), words.next().unwrap_or_default());
        let answer = {
            let mut lists = lists.lock().expect("no thread panics with the lock");
            let list = lists.entry(list).or_default();
            match verb.as_deref() {
                Some("POP") => list.pop_front(),
                Some("GET") => list.front().cloned(),
                Some("SET") => Some(String::new()).inspect(|_| *list = VecDeque::from([text])),
                _ => Some(String::new()).inspect(|_| list.push_back(text)),
            }
        };
        stream.write_all(answer.map_or("-\n".to_owned(), |text| format!("+{text}\n")).as_bytes())?;
    }
    Ok(())
}

/// A worker's connection to the broker, and its configuration.
struct Client {
    broker: String,
    stream: Option<BufReader<TcpStream>>,
    rest: Duration,
    until_ms: u64,
    moved: Instant,
}

impl Client {
    fn new(config: &Value) -> Client {
        let number = |name: &str| config[name].as_u64().unwrap_or(0);
        let broker = config["broker"].as_str().unwrap_or_default().to_owned();
        let (rest, until_ms) = (Duration::from_micros(number("rest_us")), number("until_ms"));
        Client { broker, stream: None, rest, until_ms, moved: Instant::now() }
    }

    /// Whether to continue: there were tasks recently, and the time limit has not passed.
    fn active(&self) -> bool {
        self.moved.elapsed() < QUIET && now_ms() < self.until_ms
    }

    /// Sends a request to the broker. It is repeated if the reply is lost, so a push can arrive twice.
    fn request(&mut self, request: &str) -> io::Result<Option<String>> {
        let begun = Instant::now();
        loop {
            match self.attempt(request) {
                Err(_) if begun.elapsed() < QUIET => self.stream = None,
                answer => return answer,
            }
            thread::sleep(PAUSE);
        }
    }

    fn attempt(&mut self, request: &str) -> io::Result<Option<String>> {
        let stream = match self.stream.take() {
            Some(stream) => stream,
            None => BufReader::new(TcpStream::connect(&self.broker)?),
        };
        let stream = self.stream.insert(stream);
        stream.get_mut().set_nodelay(true)?;
        stream.get_mut().write_all(format!("{request}\n").as_bytes())?;
        let mut answer = String::new();
        stream.read_line(&mut answer)?;
        let answer = answer.strip_suffix('\n').ok_or(io::ErrorKind::UnexpectedEof)?;
        Ok(answer.strip_prefix('+').map(str::to_owned))
    }

    /// Removes a task from a list, and sleeps for the duration of the work.
    fn pop(&mut self, list: &str) -> io::Result<Option<Value>> {
        let Some(task) = self.request(&format!("POP {list}"))? else { return Ok(None) };
        self.moved = Instant::now();
        thread::sleep(self.rest);
        Ok(Some(serde_json::from_str(&task)?))
    }
}

/// Pushes a task for each change. Works in the repository's directory.
pub fn collector(dir: &Path, config: &Value) -> Result {
    let mut client = Client::new(config);
    let head = config["head"].as_str().unwrap_or("HEAD").to_owned();
    let commits = Repository { dir: dir.to_owned(), head }.commits()?;
    let done = client.request("GET cursor")?.and_then(|text| text.parse().ok()).unwrap_or(0);
    for (at, commit) in commits.iter().enumerate().skip(done) {
        for change in changes(dir, std::slice::from_ref(commit))? {
            client.request(&format!("PUSH changes {}", change.to_json()))?;
            thread::sleep(client.rest);
        }
        client.request(&format!("SET cursor {}", at + 1))?;
        if now_ms() >= client.until_ms {
            break;
        }
    }
    Ok(())
}

/// Turns changes into graphs.
pub fn processor(config: &Value) -> Result {
    let mut client = Client::new(config);
    while client.active() {
        match client.pop("changes")? {
            Some(task) => {
                _ = client.request(&format!("PUSH facts {}", json!(Change::from_json(&task)?.graph().0)))?
            }
            None => thread::sleep(PAUSE),
        }
    }
    Ok(())
}

/// Adds graphs to the file. A kill in between loses the batch or damages the file.
pub fn writer(folder: &Path, config: &Value) -> Result {
    let mut client = Client::new(config);
    while client.active() {
        let mut batch = Vec::new();
        while batch.len() < BATCH
            && let Some(task) = client.pop("facts")?
        {
            batch.push(Graph(serde_json::from_value(task)?));
        }
        if batch.is_empty() {
            thread::sleep(PAUSE);
            continue;
        }
        let mut graph = read(folder);
        batch.iter().for_each(|facts| graph.merge(facts));
        fs::write(folder.join(GRAPH), json!(graph.0).to_string())?;
    }
    Ok(())
}

fn read(folder: &Path) -> Graph {
    let bytes = fs::read(folder.join(GRAPH)).unwrap_or_default();
    Graph(serde_json::from_slice(&bytes).unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::graph::{history, oracle};

    #[test]
    fn without_kills_the_graph_is_correct() {
        let dir = crate::test_dir("naive");
        history::generate(&dir).unwrap();
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let config = json!({ "broker": listener.local_addr().unwrap().to_string(), "until_ms": u64::MAX });
        thread::spawn(move || broker(&listener));
        thread::scope(|scope| {
            scope.spawn(|| processor(&config).unwrap());
            scope.spawn(|| writer(&dir, &config).unwrap());
            collector(&dir, &config).unwrap();
        });
        let right = oracle::graph(&dir, "HEAD").unwrap();
        assert_eq!(read(&dir).compare(&right).examples, Vec::<String>::new());
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn a_list_returns_each_line_once_and_in_order() {
        let listener = TcpListener::bind("127.0.0.1:0").unwrap();
        let mut client = Client::new(&json!({ "broker": listener.local_addr().unwrap().to_string() }));
        thread::spawn(move || broker(&listener));
        for (request, answer) in [
            ("PUSH list {\"a\": 1}", Some("")),
            ("PUSH list second", Some("")),
            ("POP other", None),
            ("GET list", Some("{\"a\": 1}")),
            ("POP list", Some("{\"a\": 1}")),
            ("POP list", Some("second")),
            ("POP list", None),
            ("SET list 1", Some("")),
            ("SET list 2", Some("")),
            ("POP list", Some("2")),
            ("GET list", None),
        ] {
            assert_eq!(client.request(request).unwrap().as_deref(), answer, "{request}");
        }
    }

    #[test]
    fn without_a_broker_workers_stop() {
        let address = TcpListener::bind("127.0.0.1:0").unwrap().local_addr().unwrap().to_string();
        assert!(processor(&json!({ "broker": address, "until_ms": u64::MAX })).is_err());
    }
}
