//! A node as a separate process, and its clients.
//!
//! Each client writes plain HTTP/1.1 to one connection that stays open, so that its own overhead is small.

use std::fmt::Display;
use std::fs;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::process::{Child, Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread::{Builder, scope, sleep};
use std::time::{Duration, Instant};

use rustix::process::{Pid, Signal, kill_process};
use serde_json::Value;

use crate::Result;

/// How long a node may take to start or stop.
const PATIENCE: Duration = Duration::from_secs(120);

/// A node process, killed when this is dropped.
#[derive(Debug)]
pub struct Served {
    child: Child,
    /// Its data directory.
    pub data: PathBuf,
    address: String,
    token: String,
}

impl Served {
    /// Starts a node on this directory.
    pub fn start(data: PathBuf) -> Result<Served> {
        Served::with(data, &[])
    }

    /// The same with these options of `synod serve`.
    pub fn with(data: PathBuf, options: &[&str]) -> Result<Served> {
        let mut serve = synod()?;
        serve.args(["serve", "--http", "127.0.0.1:0", "--data"]).arg(&data).args(options);
        let child = serve.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()).spawn()?;
        let mut node = Served { child, data, address: String::new(), token: String::new() };
        let begun = Instant::now();
        loop {
            let about = fs::read(node.data.join("node.json")).unwrap_or_default();
            let about: Value = serde_json::from_slice(&about).unwrap_or_default();
            if about["pid"] == node.child.id()
                && let Some(address) = about["http"].as_str().map(|url| url.trim_start_matches("http://"))
                && TcpStream::connect(address).is_ok()
            {
                address.clone_into(&mut node.address);
                node.token = fs::read_to_string(node.data.join("token"))?.trim().to_owned();
                return Ok(node);
            }
            if begun.elapsed() > PATIENCE || node.child.try_wait()?.is_some() {
                return Err("the node did not start; run `synod serve` to see the reason".into());
            }
            sleep(Duration::from_millis(1));
        }
    }

    /// Stops the node with SIGTERM and keeps its directory.
    pub fn stop(mut self) -> Result {
        kill_process(Pid::from_child(&self.child), Signal::TERM)?;
        let begun = Instant::now();
        while begun.elapsed() < PATIENCE {
            match self.child.try_wait()? {
                Some(status) if status.success() => return Ok(()),
                Some(status) => return Err(format!("the node failed to stop cleanly: {status}").into()),
                None => sleep(Duration::from_millis(1)),
            }
        }
        Err("the node did not stop in time".into())
    }

    /// The segments of its log, oldest first.
    pub fn segments(&self) -> Result<Vec<PathBuf>> {
        let files = fs::read_dir(self.data.join("spaces/default/log"))?;
        let mut files: Vec<PathBuf> = files.filter_map(|file| Some(file.ok()?.path())).collect();
        files.retain(|path| path.extension().is_some_and(|kind| kind == "segment"));
        files.sort();
        Ok(files)
    }

    /// Runs `synod` as a client of this node; returns the seconds until it has succeeded.
    pub fn command(&self, words: &[&str]) -> Result<f64> {
        let mut command = synod()?;
        command.args(words).arg("--data").arg(&self.data).args(["--space", "default"]).stdin(Stdio::null());
        let start = Instant::now();
        let done = command.output()?;
        match done.status.success() {
            true => Ok(start.elapsed().as_secs_f64()),
            false => Err(String::from_utf8_lossy(&done.stderr).into()),
        }
    }

    /// Resident memory in bytes: current (`VmRSS:`) or peak (`VmHWM:`); zero if the system does not report it.
    pub fn memory(&self, name: &str) -> f64 {
        let text = fs::read_to_string(format!("/proc/{}/status", self.child.id())).unwrap_or_default();
        let kilobytes = text.lines().find_map(|line| number(line.strip_prefix(name)?, "\t"));
        kilobytes.unwrap_or(0) as f64 * 1024.0
    }

    /// Connects as this agent.
    pub fn client(&self, agent: &str) -> Result<Client> {
        Client::open(&self.address, &self.token, agent)
    }

    /// Has clients repeat a command while `run` runs; returns the seconds of each request.
    pub fn with_load(
        &self,
        clients: usize,
        verb: &str,
        body: &Value,
        run: &mut dyn FnMut() -> Result,
    ) -> Result<Vec<f64>> {
        let over = AtomicBool::new(false);
        scope(|scope| {
            let load = scope.spawn(|| {
                in_parallel(clients, &|index| {
                    let mut client = self.client(&format!("other-{index}"))?;
                    let mut times = Vec::new();
                    while !over.load(Relaxed) {
                        times.push(client.timed(verb, body)?.0);
                    }
                    Ok(times)
                })
            });
            let ran = run();
            over.store(true, Relaxed);
            let times = load.join().map_err(|_| "a client panicked")?;
            ran.and(times)
        })
    }
}

impl Drop for Served {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
    }
}

/// This program, without environment variables that select another node.
pub fn synod() -> Result<Command> {
    let mut command = Command::new(std::env::current_exe()?);
    for name in ["SYNOD_URL", "SYNOD_CA", "SYNOD_TOKEN", "SYNOD_DATA", "SYNOD_SPACE", "SYNOD_AGENT"] {
        command.env_remove(name);
    }
    Ok(command)
}

/// Runs a function on `count` threads in parallel; returns all their results.
pub fn in_parallel(count: usize, run: &(dyn Fn(usize) -> Result<Vec<f64>> + Sync)) -> Result<Vec<f64>> {
    scope(|scope| {
        let spawn = |index| Builder::new().stack_size(256 << 10).spawn_scoped(scope, move || run(index));
        let threads = (0..count).map(spawn).collect::<Result<Vec<_>, _>>()?;
        let mut all = Vec::new();
        for thread in threads {
            all.extend(thread.join().map_err(|_| "a client panicked")??);
        }
        Ok(all)
    })
}

/// A connection that stays open.
#[derive(Debug)]
pub struct Client {
    stream: BufReader<TcpStream>,
    /// The agent that sends the requests.
    pub agent: String,
    head: String,
}

impl Client {
    /// Connects to an HTTP server.
    pub fn open(address: &str, token: &str, agent: &str) -> Result<Client> {
        let stream = TcpStream::connect(address)?;
        stream.set_nodelay(true)?;
        stream.set_read_timeout(Some(Duration::from_secs(30)))?;
        let mut head = format!("Host: {address}\r\nContent-Type: application/json\r\n");
        if !token.is_empty() {
            head += &format!("Authorization: Bearer {token}\r\n");
        }
        Ok(Client { stream: BufReader::new(stream), agent: agent.to_owned(), head })
    }

    /// Sends a JSON body to any path and returns the answer.
    pub fn post(&mut self, path: &str, body: &str) -> Result<Value> {
        self.write(&format!("POST {path}"), body)?;
        Ok(serde_json::from_slice(&self.read()?)?)
    }

    /// Returns the answer of any path.
    pub fn get(&mut self, path: &str) -> Result<Value> {
        self.write(&format!("GET {path}"), "")?;
        Ok(serde_json::from_slice(&self.read()?)?)
    }

    /// Sends a command and returns its reply; fails if it is refused.
    pub fn call(&mut self, verb: &str, body: impl Display) -> Result<Value> {
        self.send(verb, body)?;
        self.receive()
    }

    /// The same, with the seconds until the reply.
    pub fn timed(&mut self, verb: &str, body: impl Display) -> Result<(f64, Value)> {
        let start = Instant::now();
        let answer = self.call(verb, body)?;
        Ok((start.elapsed().as_secs_f64(), answer))
    }

    /// Sends a command without waiting for its reply.
    pub fn send(&mut self, verb: &str, body: impl Display) -> Result {
        self.write(&format!("POST /v1/default/{verb}"), &body.to_string())
    }

    /// Sends a query and returns its reply as bytes.
    pub fn fetch(&mut self, query: &str) -> Result<Vec<u8>> {
        self.write(&format!("GET /v1/default/{query}"), "")?;
        self.read()
    }

    /// The same, as JSON.
    pub fn query(&mut self, query: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.fetch(query)?)?)
    }

    /// A metric of the default space.
    pub fn metric(&mut self, name: &str) -> Result<f64> {
        self.write("GET /metrics", "")?;
        let (text, row) = (self.read()?, format!("synod_{name}{{space=\"default\"}} "));
        let text = String::from_utf8_lossy(&text);
        let value = text.lines().find_map(|line| line.strip_prefix(&row)?.parse().ok());
        value.ok_or_else(|| format!("the node has no metric {name}").into())
    }

    fn write(&mut self, what: &str, body: &str) -> Result {
        let Client { agent, head, .. } = self;
        let length = body.len();
        let request = format!(
            "{what} HTTP/1.1\r\n{head}Synod-Agent: {agent}\r\nContent-Length: {length}\r\n\r\n{body}"
        );
        Ok(self.stream.get_mut().write_all(request.as_bytes())?)
    }

    /// The reply to a command that was sent.
    pub fn receive(&mut self) -> Result<Value> {
        let answer: Value = serde_json::from_slice(&self.read()?)?;
        if answer["code"].is_null() { Ok(answer) } else { Err(format!("refused: {answer}").into()) }
    }

    fn line(&mut self) -> Result<String> {
        let mut line = String::new();
        match self.stream.read_line(&mut line)? {
            0 => Err("the node closed the connection".into()),
            _ => Ok(line),
        }
    }

    fn read(&mut self) -> Result<Vec<u8>> {
        let (mut length, mut is_chunked) = (0, false);
        loop {
            let line = self.line()?.to_ascii_lowercase();
            if line == "\r\n" {
                break;
            }
            length = number(&line, "content-length: ").unwrap_or(length);
            is_chunked |= line.starts_with("transfer-encoding: chunked");
        }
        if is_chunked {
            return self.chunks();
        }
        let mut body = vec![0; length as usize];
        self.stream.read_exact(&mut body)?;
        Ok(body)
    }

    /// A body of unknown length: pieces with their lengths in hexadecimal.
    fn chunks(&mut self) -> Result<Vec<u8>> {
        let mut body = Vec::new();
        loop {
            let length = usize::from_str_radix(self.line()?.trim(), 16)?;
            let begins = body.len();
            body.resize(begins + length, 0);
            self.stream.read_exact(&mut body[begins..])?;
            self.line()?;
            if length == 0 {
                return Ok(body);
            }
        }
    }

    /// Turns the connection into a stream of server-sent events, which [`Client::next`] reads.
    pub fn subscribe(&mut self, query: &str) -> Result {
        self.write(&format!("GET /v1/default/{query}"), "")?;
        let status = self.line()?;
        while self.line()? != "\r\n" {}
        if status.contains(" 200") { Ok(()) } else { Err(format!("{query}: {status}").into()) }
    }

    /// The data of the next event.
    pub fn next(&mut self) -> Result<String> {
        loop {
            if let Some(data) = self.line()?.strip_prefix("data: ") {
                return Ok(data.trim_end().to_owned());
            }
        }
    }
}

/// The number after a text such as `"n":`. This is faster than parsing the JSON.
pub fn number(text: &str, word: &str) -> Option<u64> {
    let rest = text.split_once(word)?.1.trim_start();
    let digits = rest.find(|sign: char| !sign.is_ascii_digit()).unwrap_or(rest.len());
    rest[..digits].parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_settings_for_another_node_are_not_inherited() {
        let command = synod().unwrap();
        for name in ["SYNOD_URL", "SYNOD_CA", "SYNOD_TOKEN"] {
            assert!(command.get_envs().any(|(own, value)| own == name && value.is_none()), "{name}");
        }
    }

    #[test]
    fn a_number_is_found_after_a_text() {
        assert_eq!(number(r#"{"offset":12,"n":7}"#, "\"n\":"), Some(7));
        assert_eq!((number("\t  4096 kB", "\t"), number("x", "\"n\":")), (Some(4096), None));
    }
}
