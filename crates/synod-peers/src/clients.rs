//! The clients: one connection each, with one request in flight.
//!
//! They share the processor with the server, so they implement only the commands that are measured, and do not parse JSON.
//! Every reply is checked; an unexpected one ends the benchmark.

mod etcd;
mod http;
mod nats;
mod postgres;
mod redis;
mod synod;
mod wire;

use std::net::SocketAddr;
use std::sync::LazyLock;

use crate::Result;
use crate::plan::{System, Work};

/// The payload for all systems: a JSON string of 256 bytes with its quotes.
static BODY: LazyLock<String> = LazyLock::new(|| format!("\"{}\"", "x".repeat(254)));

/// How to reach a server.
pub struct Endpoint {
    pub system: System,
    pub address: SocketAddr,
    /// Synod's token; empty for the others.
    pub token: String,
}

/// A connection to one of the systems.
pub enum Client {
    Redis(redis::Redis),
    Verbs(synod::Verbs),
    Routes(synod::Routes),
    Postgres(postgres::Postgres),
    Nats(nats::Nats),
    Etcd(etcd::Etcd),
}

impl Client {
    /// Connects client number `nth` and prepares its work. Client 0 creates what all clients share.
    pub async fn connect(server: &Endpoint, work: Work, nth: usize) -> Result<Client> {
        let name = format!("client-{nth}");
        Ok(match server.system {
            System::Redis | System::SynodRedis => {
                Client::Redis(redis::Redis::connect(server, work, name).await?)
            }
            System::SynodVerbs => Client::Verbs(synod::Verbs::connect(server, work, name).await?),
            System::SynodHttp => Client::Routes(synod::Routes::connect(server, work, name).await?),
            System::Postgres => Client::Postgres(postgres::Postgres::connect(server, nth == 0).await?),
            System::Nats => Client::Nats(nats::Nats::connect(server, nth == 0, name).await?),
            System::Etcd => Client::Etcd(etcd::Etcd::connect(server, work, name).await?),
        })
    }

    /// Does the work once.
    pub async fn cycle(&mut self, work: Work) -> Result {
        match self {
            Client::Redis(client) => client.cycle(work).await,
            Client::Verbs(client) => client.cycle(work).await,
            Client::Routes(client) => client.cycle(work).await,
            Client::Postgres(client) => client.cycle(work).await,
            Client::Nats(client) => client.cycle(work).await,
            Client::Etcd(client) => client.cycle().await,
        }
    }
}

/// Fails with the reply unless it is the expected one.
fn check(is_expected: bool, reply: &str) -> Result {
    if is_expected { Ok(()) } else { Err(format!("unexpected reply: {reply}").into()) }
}

fn contains(reply: &str, part: &str) -> Result {
    check(reply.contains(part), reply)
}

/// Checks that a reply contains the payload. A search for its first bytes is faster than one for all of it.
fn has_body(reply: &str) -> Result {
    check(reply.find(&BODY[..8]).is_some_and(|at| reply[at..].starts_with(&**BODY)), reply)
}

/// The digits after a text such as `"fence":`.
fn number<'r>(reply: &'r str, after: &str) -> Result<&'r str> {
    let rest = reply.split_once(after).map_or("", |(_, rest)| rest);
    let digits = &rest[..rest.bytes().take_while(u8::is_ascii_digit).count()];
    check(!digits.is_empty(), reply).map(|()| digits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_reply_without_the_expected_part_is_an_error() {
        let claimed = format!(r#"{{"tasks":[{{"task":7,"fence":12,"body":{}}}]}}"#, *BODY);
        assert_eq!(number(&claimed, "\"fence\":").unwrap(), "12");
        assert!(has_body(&claimed).is_ok());
        assert!(number(r#"{"tasks":[]}"#, "\"task\":").is_err());
        assert!(has_body(r#"{"body":"xxxxxxxxxx"}"#).is_err());
    }
}
