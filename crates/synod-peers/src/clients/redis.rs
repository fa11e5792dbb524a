//! RESP2, and the client that uses the commands of Redis.
//!
//! The queue is the reliable pattern: a worker moves an item to its own list, and removes it when it is done.

use std::io::Write;

use super::wire::Wire;
use super::{BODY, Endpoint, check};
use crate::Result;
use crate::plan::Work;

/// A connection to Redis or to Synod's Redis port.
pub struct Resp(Wire);

impl Resp {
    /// Connects, authenticates if the server has a token, and sets the client's name.
    pub async fn connect(server: &Endpoint, name: &str) -> Result<Resp> {
        let mut resp = Resp(Wire::connect(server.address).await?);
        if !server.token.is_empty() {
            resp.expect(&["AUTH", name, &server.token], "+OK").await?;
        }
        resp.expect(&["CLIENT", "SETNAME", name], "+OK").await?;
        Ok(resp)
    }

    /// Sends a command and returns the first line of its reply.
    async fn call(&mut self, words: &[&str]) -> Result<&str> {
        write!(self.0.out, "*{}\r\n", words.len())?;
        for word in words {
            write!(self.0.out, "${}\r\n{word}\r\n", word.len())?;
        }
        self.0.send().await?;
        self.0.line().await
    }

    async fn expect(&mut self, words: &[&str], expected: &str) -> Result {
        let line = self.call(words).await?;
        check(line == expected, line)
    }

    /// Sends a command whose reply must be a bulk string.
    pub async fn bulk(&mut self, words: &[&str]) -> Result<&str> {
        let line = self.call(words).await?;
        let length = line.strip_prefix('$').and_then(|length| length.parse().ok());
        let length = length.ok_or_else(|| format!("unexpected reply to {}: {line}", words[0]))?;
        self.0.text(length).await
    }
}

/// A client that uses only commands of Redis.
pub struct Redis {
    resp: Resp,
    /// The client's own key: its list, lock or value.
    name: String,
}

impl Redis {
    pub async fn connect(server: &Endpoint, work: Work, name: String) -> Result<Redis> {
        let mut resp = Resp::connect(server, &name).await?;
        if work == Work::Get {
            resp.expect(&["SET", &name, &BODY], "+OK").await?;
        }
        Ok(Redis { resp, name })
    }

    pub async fn cycle(&mut self, work: Work) -> Result {
        let (resp, name, body) = (&mut self.resp, self.name.as_str(), BODY.as_str());
        match work {
            Work::Queue => {
                let length = resp.call(&["RPUSH", "q", body]).await?;
                check(length.starts_with(':'), length)?;
                let item = resp.bulk(&["LMOVE", "q", name, "LEFT", "RIGHT"]).await?;
                check(item == body, item)?;
                resp.expect(&["LREM", name, "1", body], ":1").await
            }
            Work::Publish => resp.bulk(&["XADD", "t", "*", "body", body]).await.map(drop),
            Work::Lock => {
                resp.expect(&["SET", name, name, "NX", "PX", "30000"], "+OK").await?;
                resp.expect(&["DEL", name], ":1").await
            }
            Work::Get => resp.bulk(&["GET", name]).await.and_then(|value| check(value == body, value)),
        }
    }
}
