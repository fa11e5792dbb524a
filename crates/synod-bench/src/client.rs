//! Clients of a node. Each writes plain HTTP/1.1 to one connection that stays open, so that its own overhead is small.

use std::fmt::Display;
use std::thread::{Builder, scope};
use std::time::{Duration, Instant};
use synod_rig::http::Connection;

use serde_json::Value;

use crate::Result;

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
pub struct Client {
    connection: Connection,
    /// The agent that sends the requests.
    pub agent: String,
    head: String,
}

impl Client {
    /// Connects to an HTTP server.
    pub fn open(address: &str, token: &str, agent: &str) -> Result<Client> {
        let connection = Connection::open(address.parse()?, Duration::from_secs(30))?;
        let mut head = format!("Host: {address}\r\nContent-Type: application/json\r\n");
        if !token.is_empty() {
            head += &format!("Authorization: Bearer {token}\r\n");
        }
        Ok(Client { connection, agent: agent.to_owned(), head })
    }

    /// Sends a JSON body to any path and returns the answer.
    pub fn post(&mut self, path: &str, body: &str) -> Result<Value> {
        self.write(&format!("POST {path}"), body)?;
        Ok(serde_json::from_slice(&self.read()?)?)
    }

    /// Returns the answer of any path.
    pub fn get(&mut self, path: &str) -> Result<Value> {
        Ok(serde_json::from_slice(&self.fetch(path)?)?)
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

    /// Returns the answer of any path without parsing it.
    pub fn fetch(&mut self, path: &str) -> Result<Vec<u8>> {
        self.write(&format!("GET {path}"), "")?;
        self.read()
    }

    /// A metric of the default space.
    pub fn metric(&mut self, name: &str) -> Result<f64> {
        let (text, row) = (self.fetch("/metrics")?, format!("synod_{name}{{space=\"default\"}} "));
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
        Ok(self.connection.send(request.as_bytes())?)
    }

    /// The reply to a command that was sent.
    pub fn receive(&mut self) -> Result<Value> {
        let answer: Value = serde_json::from_slice(&self.read()?)?;
        if answer["code"].is_null() { Ok(answer) } else { Err(format!("refused: {answer}").into()) }
    }

    fn read(&mut self) -> Result<Vec<u8>> {
        Ok(self.connection.receive()?.body)
    }

    /// Turns the connection into a stream of server-sent events, which [`Client::next`] reads.
    pub fn subscribe(&mut self, query: &str) -> Result {
        self.write(&format!("GET /v1/default/{query}"), "")?;
        let status = self.connection.line()?;
        while self.connection.line()? != "\r\n" {}
        if status.contains(" 200") { Ok(()) } else { Err(format!("{query}: {status}").into()) }
    }

    /// The data of the next event.
    pub fn next(&mut self) -> Result<String> {
        loop {
            if let Some(data) = self.connection.line()?.strip_prefix("data: ") {
                return Ok(data.trim_end().to_owned());
            }
        }
    }
}

/// The number after a text such as `"n":`. This is faster than parsing the JSON.
pub fn number_after(text: &str, word: &str) -> Option<u64> {
    let rest = text.split_once(word)?.1.trim_start();
    let digits = rest.find(|sign: char| !sign.is_ascii_digit()).unwrap_or(rest.len());
    rest[..digits].parse().ok()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_is_found_after_a_text() {
        assert_eq!(number_after(r#"{"offset":12,"n":7}"#, "\"n\":"), Some(7));
        assert_eq!((number_after("\t  4096 kB", "\t"), number_after("x", "\"n\":")), (Some(4096), None));
    }
}
