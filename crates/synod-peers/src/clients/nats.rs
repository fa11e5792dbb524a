//! The client of JetStream, which uses the protocol of NATS.
//!
//! The queue is a work-queue stream with one pull consumer. A client waits for the confirmation of its ack.

use std::io::Write;

use super::wire::Wire;
use super::{BODY, Endpoint, check, contains};
use crate::Result;
use crate::plan::Work;

const SETUP: [(&str, &str); 3] = [
    ("$JS.API.STREAM.CREATE.t", r#"{"name":"t","storage":"file"}"#),
    ("$JS.API.STREAM.CREATE.q", r#"{"name":"q","storage":"file","retention":"workqueue"}"#),
    (
        "$JS.API.CONSUMER.DURABLE.CREATE.q.workers",
        r#"{"stream_name":"q","config":{"durable_name":"workers","ack_policy":"explicit","max_waiting":1000}}"#,
    ),
];

/// One connection.
pub struct Nats {
    wire: Wire,
    /// The subject of replies to this client.
    inbox: String,
    /// The subject that acknowledges the last message.
    ack: String,
}

impl Nats {
    pub async fn connect(server: &Endpoint, is_first: bool, inbox: String) -> Result<Nats> {
        let mut wire = Wire::connect(server.address).await?;
        write!(wire.out, "CONNECT {{\"verbose\":false}}\r\nSUB {inbox} 1\r\n")?;
        let mut client = Nats { wire, inbox, ack: String::new() };
        for (subject, config) in SETUP.iter().filter(|_| is_first) {
            contains(client.request(subject, config).await?, "\"created\":")?;
        }
        Ok(client)
    }

    pub async fn cycle(&mut self, work: Work) -> Result {
        let stored = self.request(if work == Work::Queue { "q" } else { "t" }, &BODY).await?;
        check(stored.contains("\"seq\":") && !stored.contains("\"error\":"), stored)?;
        if work == Work::Queue {
            let task = self.request("$JS.API.CONSUMER.MSG.NEXT.q.workers", "1").await?;
            check(task == *BODY, task)?;
            let ack = self.ack.clone();
            let confirmed = self.request(&ack, "+ACK").await?;
            check(confirmed.is_empty(), confirmed)?;
        }
        Ok(())
    }

    /// Publishes a message and returns the reply to it.
    async fn request(&mut self, subject: &str, body: &str) -> Result<&str> {
        write!(self.wire.out, "PUB {subject} {} {}\r\n{body}\r\n", self.inbox, body.len())?;
        self.wire.send().await?;
        loop {
            let line = self.wire.line().await?;
            match line.split_whitespace().collect::<Vec<_>>()[..] {
                ["MSG", .., ack, length] => {
                    ack.clone_into(&mut self.ack);
                    let length = length.parse()?;
                    return self.wire.text(length).await;
                }
                ["PING"] => {
                    self.wire.out.extend(b"PONG\r\n");
                    self.wire.send().await?;
                }
                _ => check(line.starts_with("INFO "), line)?,
            }
        }
    }
}
