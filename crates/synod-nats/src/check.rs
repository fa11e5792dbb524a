//! Finds the settings of NATS that lose acknowledged data.
//!
//! What loses it in normal operation is refused. So is what loses it only in a failure, unless the owner accepts that.

use crate::refused;
use async_nats::ServerInfo;
use serde_json::Value;
use std::collections::BTreeMap;
use std::io;
use std::time::Duration;
use synod_client::{Options, Synod};

/// The oldest version with which Synod was tested.
const VERSION_MIN: [u64; 3] = [2, 10, 25];
/// Smaller messages would make thousands of parts of a large entry.
const PAYLOAD_MIN: usize = 64 << 10;

/// The findings of the checks.
#[derive(Default)]
pub struct Findings {
    pub warnings: Vec<String>,
    /// What loses acknowledged data in a failure, each with its cure.
    pub risks: Vec<String>,
    /// Whether a later check may pass by itself: NATS takes seconds to notice that a server is down.
    may_pass: bool,
}

impl Findings {
    /// Fails if there is a risk.
    pub fn refuse_risks(&self) -> io::Result<()> {
        if self.risks.is_empty() {
            return Ok(());
        }
        let text =
            self.risks.join("; also, ") + "; to accept the loss, give --log again with --nats-accept-loss";
        Err(if self.may_pass { io::Error::other(text) } else { refused(text) })
    }
}

/// Checks what the connected server says about itself.
pub fn server(server: &ServerInfo) -> io::Result<()> {
    version(&server.server_name, &server.version)?;
    if !server.jetstream && server.cluster.is_none() {
        return Err(refused("this NATS server runs without JetStream; start it with `--jetstream`"));
    }
    if server.max_payload < PAYLOAD_MIN {
        return Err(refused(format!("NATS has `max_payload: {}`; allow at least 64KB", server.max_payload)));
    }
    Ok(())
}

fn version(server: &str, version: &str) -> io::Result<()> {
    let numbers: Vec<u64> = version.split(['.', '-']).map_while(|number| number.parse().ok()).collect();
    if numbers[..] >= VERSION_MIN[..] {
        return Ok(());
    }
    Err(refused(format!(
        "the NATS server {server} has version {version}, and old versions can lose acknowledged data in a crash; upgrade to 2.10.25 or later"
    )))
}

/// Checks the descriptions of the bucket and the streams.
pub fn streams(streams: &[Value]) -> io::Result<Findings> {
    let (mut found, mut single) = (Findings::default(), Vec::new());
    for config in streams.iter().map(|stream| &stream["config"]) {
        let name = config["name"].as_str().unwrap_or_default();
        let limits = |field: &str| config[field].as_i64().is_some_and(|limit| limit > 0);
        let is_bounded = limits("max_msgs") || limits("max_bytes");
        let deletes = [
            (
                config["storage"] != "file",
                "is kept in memory, so a restart of NATS loses it",
                "storage on files",
            ),
            (
                config["retention"] != "limits",
                "drops messages that no consumer wants",
                "the retention `limits`",
            ),
            (
                limits("max_age"),
                "deletes messages by age, also those that no node has stored",
                "no `max_age`",
            ),
            (
                is_bounded && config["discard"] != "new",
                "deletes its oldest messages when it is full, also those that no node has stored",
                "the discard policy `new`",
            ),
            (
                limits("max_msgs_per_subject") && !name.starts_with("KV_"),
                "keeps only some messages, whether nodes have stored the others or not",
                "no `max_msgs_per_subject`",
            ),
            (
                config["persist_mode"] == "async",
                "acknowledges messages before it writes them",
                "the default `persist_mode`",
            ),
            (limits("max_msg_size"), "refuses large entries", "no `max_msg_size`"),
        ];
        if let Some((_, what, instead)) = deletes.into_iter().find(|(is, ..)| *is) {
            return Err(refused(format!("the stream {name} {what}; give it {instead}")));
        }
        if is_bounded {
            found.warnings.push(format!(
                "the stream {name} has a limit; nothing is lost, but writes stop while it is full"
            ));
        }
        single.extend((config["num_replicas"].as_u64() < Some(2)).then_some(name));
    }
    if !single.is_empty() {
        found.risks.push(format!(
            "NATS has only one copy of {}, so the loss of that disk loses acknowledged data; use three servers and `replicas: 3`",
            single.join(", ")
        ));
    }
    Ok(found)
}

/// Asks the monitoring ports for what clients cannot see.
pub async fn monitors(urls: &[String], streams: &[Value], found: &mut Findings) -> io::Result<()> {
    let (mut unchecked, mut silent) = (keepers(streams), Vec::new());
    for url in urls {
        match varz(url).await {
            Ok(about) => {
                let name = about["server_name"].as_str().unwrap_or(url);
                version(name, about["version"].as_str().unwrap_or_default())?;
                unchecked.remove(name);
                found.risks.extend(flushes(name, &about["jetstream"]["config"]));
            }
            Err(error) => silent.push(format!("the monitoring port {url} does not answer: {error}")),
        }
    }
    // A server that is down must not keep a node from starting: its port is silent, and NATS misses it too.
    let are_down = unchecked.len() <= silent.len() && unchecked.values().all(|is_current| !is_current);
    if !are_down || silent.len() == urls.len() {
        found.may_pass = found.risks.is_empty() && !silent.is_empty();
        let names = Vec::from_iter(unchecked.into_keys()).join(", ");
        found.risks.append(&mut silent);
        found.risks.push(format!(
            "`sync_interval` of {} was not checked, and unless it is `always`, a power cut loses acknowledged data; give --nats-monitor with the port of each server",
            if names.is_empty() { "the NATS servers" } else { &names }
        ));
    }
    found.warnings.append(&mut silent);
    Ok(())
}

/// The servers of a cluster that keep these streams, and whether each is up to date in any of them.
fn keepers(streams: &[Value]) -> BTreeMap<&str, bool> {
    let mut all = BTreeMap::new();
    for cluster in streams.iter().map(|stream| &stream["cluster"]) {
        let Some(others) = cluster["replicas"].as_array() else { continue };
        let others = others.iter().map(|other| (&other["name"], other["current"] == true));
        for (name, is_current) in others.chain([(&cluster["leader"], true)]) {
            if let Some(name) = name.as_str() {
                *all.entry(name).or_default() |= is_current;
            }
        }
    }
    all
}

async fn varz(url: &str) -> Result<Value, Box<dyn std::error::Error>> {
    let options = Options {
        url: Some(url.to_owned()),
        ca: None,
        // Never the token of a node.
        token: Some("none".to_owned()),
        patience: Duration::ZERO,
        timeout: Duration::from_secs(2),
        ..Options::from_env()
    };
    Ok(serde_json::from_str(&Synod::connect(options)?.get("/varz").await?)?)
}

fn flushes(server: &str, jetstream: &Value) -> Option<String> {
    let seconds =
        jetstream["sync_interval"].as_u64().filter(|_| jetstream["sync_always"] != true)? / 1_000_000_000;
    Some(format!(
        "the NATS server {server} flushes only every {seconds} s, so a power cut loses acknowledged data; set `sync_interval: always`"
    ))
}

#[test]
fn versions_are_compared_by_number() {
    for (number, is_good) in
        [("2.9.30", false), ("2.10.24", false), ("2.10.25", true), ("2.12.0-RC.1", true), ("", false)]
    {
        assert_eq!(version("a", number).is_ok(), is_good, "{number}");
    }
}
