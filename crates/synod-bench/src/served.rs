//! Servers as separate processes: a node, a cluster of nodes, or another program.

use std::fs;
use std::net::{SocketAddr, TcpStream};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};
use std::sync::atomic::{AtomicBool, Ordering::Relaxed};
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};
use synod_rig::servers::node_address;
use synod_rig::{Running, clean_command, free};

use rustix::process::Signal;
use serde_json::Value;

use crate::Result;
use crate::client::{Client, in_parallel};

/// How long a node may take to start or stop.
const PATIENCE: Duration = Duration::from_secs(120);
/// How long a cluster may take until it accepts writes.
const CLUSTER_PATIENCE: Duration = Duration::from_secs(30);

/// A running node.
pub struct Served {
    process: Running,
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
        let process = Running::silent(&mut serve)?;
        let mut node = Served { process, data, address: String::new(), token: String::new() };
        let begun = Instant::now();
        loop {
            if let Some(address) = node_address(&node.data, node.process.id())
                && TcpStream::connect(address).is_ok()
            {
                node.address = address.to_string();
                node.token = fs::read_to_string(node.data.join("token"))?.trim().to_owned();
                return Ok(node);
            }
            if begun.elapsed() > PATIENCE || node.process.try_wait()?.is_some() {
                return Err("the node did not start; run `synod serve` to see the reason".into());
            }
            sleep(Duration::from_millis(1));
        }
    }

    /// Stops the node with SIGTERM and keeps its directory.
    pub fn stop(mut self) -> Result {
        match self.process.end_with(Signal::TERM, PATIENCE) {
            Some(status) if status.success() => Ok(()),
            Some(status) => Err(format!("the node failed to stop cleanly: {status}").into()),
            None => Err("the node did not stop in time".into()),
        }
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
        output(&mut command).map(|_| start.elapsed().as_secs_f64())
    }

    /// Starts `synod` as a client of this node.
    pub fn spawn(&self, words: &[&str]) -> Result<Running> {
        Ok(Running::silent(synod()?.args(words).arg("--data").arg(&self.data))?)
    }

    /// Its process.
    pub fn id(&self) -> u32 {
        self.process.id()
    }

    /// Its memory.
    pub fn memory(&self) -> synod_host::Memory {
        synod_host::memory(Some(self.process.id()))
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

/// This program, without environment variables that select another node.
fn synod() -> Result<Command> {
    Ok(clean_command(std::env::current_exe()?))
}

/// What a command prints; its error text if it fails.
fn output(command: &mut Command) -> Result<Vec<u8>> {
    let done = command.output()?;
    if done.status.success() { Ok(done.stdout) } else { Err(String::from_utf8_lossy(&done.stderr).into()) }
}

/// Waits until something succeeds.
pub fn until<T>(what: &str, mut look: impl FnMut() -> Result<T>) -> Result<T> {
    let begun = Instant::now();
    loop {
        match look() {
            Err(why) if begun.elapsed() > CLUSTER_PATIENCE => return Err(format!("{what}: {why}").into()),
            Err(_) => sleep(Duration::from_millis(50)),
            done => return done,
        }
    }
}

/// The member that leads the default space.
pub fn leader(nodes: &[Served]) -> Result<&Served> {
    let leads = |node: &&Served| {
        let about = node.client("owner").and_then(|mut client| client.get("/cluster")).unwrap_or_default();
        let space = &about["spaces"]["default"];
        !space["leader"].is_null() && space["leader"] == about["id"]
    };
    until("a leader", || Ok(nodes.iter().find(leads).ok_or("no member leads")?))
}

/// Starts a cluster, and waits until all its nodes vote.
pub fn cluster(dir: &Path, count: usize, options: &[&str]) -> Result<Vec<Served>> {
    cluster_behind(dir, count, options, &Ok)
}

/// The same where each member is reached at the address that `front` gives for its port.
pub fn cluster_behind(
    dir: &Path,
    count: usize,
    options: &[&str],
    front: &dyn Fn(SocketAddr) -> Result<SocketAddr>,
) -> Result<Vec<Served>> {
    let (mut nodes, mut invitation) = (Vec::new(), String::new());
    for nth in 0..count {
        let [member] = free()?;
        let data = dir.join(format!("node-{nth}"));
        let mut command = synod()?;
        let verb = if nth == 0 { "init" } else { "join" };
        command.args(["cluster", verb, "--json", "--no-start", "--address", &front(member)?.to_string()]);
        command.args(["--listen", &member.to_string(), "--data"]);
        command.arg(&data).args((nth > 0).then_some(&invitation));
        let printed = output(&mut command)?;
        if nth == 0 {
            let begun: Value = serde_json::from_slice(&printed)?;
            invitation = begun["invitation"].as_str().unwrap_or_default().to_owned();
        }
        nodes.push(Served::with(data, options)?);
    }
    until("voting members", || {
        let about = nodes[0].client("owner")?.get("/cluster")?;
        let members = about["spaces"]["default"]["members"].as_array().map_or(&[][..], Vec::as_slice);
        let voters = members.iter().filter(|member| member["votes"] == true).count();
        if voters == count { Ok(()) } else { Err(format!("{voters} vote").into()) }
    })?;
    Ok(nodes)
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
}
