//! Clients of a node. Each writes plain HTTP/1.1 to one connection that stays open, so that its own overhead is small.

use std::fmt::Display;
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;
use std::thread::{Builder, scope};
use std::time::{Duration, Instant};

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
            length = number_after(&line, "content-length: ").unwrap_or(length);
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
