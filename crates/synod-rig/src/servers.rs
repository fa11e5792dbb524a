//! How servers are started and found. Each flushes a write before it answers.

use serde_json::{Value, json};
use std::net::SocketAddr;
use std::path::Path;
use std::process::Command;

/// The HTTP address of the node in this data directory, once the process with this id has announced it.
pub fn node_address(data: &Path, pid: u32) -> Option<SocketAddr> {
    let about: Value = serde_json::from_slice(&std::fs::read(data.join("node.json")).ok()?).ok()?;
    about["http"].as_str().filter(|_| about["pid"] == pid)?.split_once("://")?.1.parse().ok()
}

/// Adds the options for the `nth` of the members of etcd that talk at these addresses.
pub fn etcd(command: &mut Command, data: &Path, client: SocketAddr, peers: &[SocketAddr], nth: usize) {
    let all: Vec<String> = peers.iter().enumerate().map(|(nth, at)| format!("n{nth}=http://{at}")).collect();
    command.args(["--name", &format!("n{nth}"), "--initial-cluster", &all.join(","), "--data-dir"]).arg(data);
    for name in ["listen-peer-urls", "initial-advertise-peer-urls"] {
        command.arg(format!("--{name}=http://{}", peers[nth]));
    }
    for name in ["listen-client-urls", "advertise-client-urls"] {
        command.arg(format!("--{name}=http://{client}"));
    }
}

/// The same for NATS with JetStream; without peers it runs alone. Writes its configuration next to `data`.
pub fn nats(
    command: &mut Command,
    data: &Path,
    client: SocketAddr,
    peers: &[SocketAddr],
    nth: usize,
) -> std::io::Result<()> {
    let jetstream = json!({"store_dir": data.to_str(), "sync_interval": "always"});
    let mut config =
        json!({"server_name": format!("n{nth}"), "listen": client.to_string(), "jetstream": jetstream});
    if let Some(own) = peers.get(nth) {
        let routes: Vec<String> = peers.iter().map(|at| format!("nats://{at}")).collect();
        config["cluster"] = json!({"name": "bench", "listen": own.to_string(), "routes": routes});
    }
    let path = data.with_extension("json");
    command.arg("--config").arg(&path);
    std::fs::write(path, config.to_string())
}
