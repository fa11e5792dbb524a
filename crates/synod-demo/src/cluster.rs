//! `synod demo cluster`: three nodes on this machine, whose leader is killed again and again while agents work.
//!
//! ```text
//!   agents ── push, claim, finish ──▶ any of three nodes          every 3 s: SIGKILL to the leader
//!                                          │                                │
//!                                     /cluster ──▶ who led when ──▶ timeline.svg
//! ```
//!
//! The agents count what was acknowledged. At the end, the queue must contain exactly that.

use std::net::SocketAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use std::time::{Duration, Instant};
use synod_rig::free;

use serde_json::{Value, json};
use synod_client::{Options as Connection, Space, Synod};

use crate::Result;
use crate::folder::Folder;
use crate::node::{SPACE, WORKER_PATIENCE};
use crate::process::Supervisor;
use crate::progress::Progress;
use crate::report::write_summary;
use crate::timeline::Timeline;

/// The names of the nodes.
const NODES: [&str; 3] = ["node-1", "node-2", "node-3"];
const AGENTS: [&str; 4] = ["heron", "wren", "magpie", "robin"];
/// The time between two kills.
const PAUSE: Duration = Duration::from_secs(3);
/// How long a killed node stays dead.
const DEAD: Duration = Duration::from_millis(1_500);
/// How often the leader is looked up.
const LOOK: Duration = Duration::from_millis(50);
/// How long the nodes may take to become a cluster.
const START_MAX: Duration = Duration::from_secs(30);

/// The arguments of `synod demo cluster`.
#[derive(Clone, Debug)]
pub struct Options {
    pub kills: u64,
    pub out: PathBuf,
}

/// What the agents know.
#[derive(Debug, Default)]
struct Ledger {
    over: AtomicBool,
    pushed: AtomicU64,
    finished: AtomicU64,
    /// The slowest answer since the last kill, in milliseconds.
    slowest: AtomicU64,
}

/// Runs the demo. True if nothing was lost or done twice.
pub async fn run(options: Options) -> Result<bool> {
    let folder = Folder::take(&options.out)?;
    println!(
        "synod demo cluster: three nodes, {} agents; the leader is killed {} times",
        AGENTS.len(),
        options.kills
    );
    let mut cluster = Cluster::start(&folder.dir).await?;
    let ledger = Arc::new(Ledger::default());
    let space = cluster.connect()?;
    let agents: Vec<_> = AGENTS.map(|name| tokio::spawn(work(space.clone(), name, ledger.clone()))).into();
    let (mut progress, mut pauses) = (Progress::new(), Vec::new());
    while pauses.len() < options.kills as usize {
        cluster.watch(PAUSE).await;
        let Some(leader) = cluster.leader else { continue };
        ledger.slowest.store(0, SeqCst);
        cluster.processes.kill(NODES[leader], false)?;
        cluster.watch(DEAD).await;
        cluster.serve(leader)?;
        pauses.push(ledger.slowest.load(SeqCst));
        let killed = (
            "kills",
            pauses.len() as u64,
            Some(options.kills),
            format!("the last pause took {} ms", pauses[pauses.len() - 1]),
        );
        let done = ("tasks", ledger.finished.load(SeqCst), None, String::new());
        progress.show(&[killed, done], true);
    }
    cluster.watch(DEAD).await;
    ledger.over.store(true, SeqCst);
    for agent in agents {
        agent.await??;
    }
    let stats = space.call("queue", "stats", &json!({"queue": "work"})).await?;
    let (pushed, finished) = (ledger.pushed.load(SeqCst), ledger.finished.load(SeqCst));
    let is_right = stats["pushed"] == pushed && stats["done"] == finished;
    pauses.sort_unstable();
    let (median, longest) =
        (pauses.get(pauses.len() / 2).copied().unwrap_or(0), pauses.last().copied().unwrap_or(0));
    let about = format!(
        "{pushed} tasks pushed and {finished} finished; the queue has {} and {}. Pause after a kill: median {median} ms, longest {longest} ms",
        stats["pushed"], stats["done"]
    );
    let picture = folder.dir.join("timeline.svg");
    std::fs::write(&picture, cluster.picture().draw("who led the cluster", &about))?;
    let summary = json!({"pushed": pushed, "finished": finished, "stats": stats, "pauses_ms": pauses, "right": is_right});
    write_summary(&folder.dir, &summary)?;
    let verdict =
        if is_right { "nothing was lost, and nothing was done twice" } else { "WRONG: the numbers differ" };
    println!("{about}\n{verdict}\nwho led when: {}", picture.display());
    Ok(is_right)
}

/// Pushes a task and finishes one, again and again.
async fn work(space: Space, name: &'static str, ledger: Arc<Ledger>) -> Result<(), String> {
    let space = space.agent(name);
    let call = async |verb: &str, fields: Value| {
        let begun = Instant::now();
        let answer = space.call("queue", verb, &fields).await.map_err(|why| format!("{name}: {verb}: {why}"));
        ledger.slowest.fetch_max(begun.elapsed().as_millis() as u64, SeqCst);
        answer
    };
    while !ledger.over.load(SeqCst) {
        call("push", json!({"queue": "work", "body": {"from": name}})).await?;
        ledger.pushed.fetch_add(1, SeqCst);
        let claimed = call("claim", json!({"queue": "work", "lease_ms": 60_000})).await?;
        for task in claimed["tasks"].as_array().into_iter().flatten() {
            call("finish", json!({"task": task["task"], "fence": task["fence"]})).await?;
            ledger.finished.fetch_add(1, SeqCst);
        }
    }
    Ok(())
}

/// The nodes, and who led when.
struct Cluster {
    dir: PathBuf,
    processes: Supervisor,
    /// The addresses for clients.
    urls: [SocketAddr; 3],
    leader: Option<usize>,
    /// Leader, begin and end in milliseconds since the start.
    led: Vec<(usize, u64, u64)>,
}

/// Runs this program and returns its answer.
fn synod(data: &Path, words: &[&str]) -> Result<Value> {
    let mut command = crate::own_command();
    command.args(words).args(["--json", "--no-start", "--data"]).arg(data);
    let output = command.output()?;
    match output.status.success() {
        true => Ok(serde_json::from_slice(&output.stdout)?),
        false => Err(String::from_utf8_lossy(&output.stderr).into_owned().into()),
    }
}

impl Cluster {
    async fn start(dir: &Path) -> Result<Cluster> {
        let processes = Supervisor::new(dir, dir, false)?;
        let mut cluster =
            Cluster { dir: dir.to_owned(), processes, urls: free()?, leader: None, led: Vec::new() };
        let members: [SocketAddr; 3] = free()?;
        let begun = synod(&cluster.data(0), &["cluster", "init", "--address", &members[0].to_string()])?;
        let invitation = begun["invitation"].as_str().unwrap_or_default();
        cluster.serve(0)?;
        cluster.until("leader", |groups| leads(&groups[0])).await?;
        for (nth, member) in members.iter().enumerate().skip(1) {
            synod(&cluster.data(nth), &["cluster", "join", "--address", &member.to_string(), invitation])?;
            cluster.serve(nth)?;
        }
        cluster.until("cluster of three", |groups| groups.iter().all(|group| voters(group) == 3)).await?;
        Ok(cluster)
    }

    fn data(&self, nth: usize) -> PathBuf {
        self.dir.join("nodes").join(NODES[nth])
    }

    fn serve(&mut self, nth: usize) -> Result {
        if self.processes.revive(NODES[nth])? {
            return Ok(());
        }
        let config = json!({"data": self.data(nth), "http": self.urls[nth].to_string()});
        self.processes.start(NODES[nth], "member", config)
    }

    /// A client that knows all three addresses.
    fn connect(&self) -> Result<Space> {
        let url = self.urls.map(|url| format!("http://{url}")).join(",");
        let token = Some(std::fs::read_to_string(self.data(0).join("token"))?.trim().to_owned());
        let options =
            Connection { url: Some(url), token, patience: WORKER_PATIENCE, ..Connection::default() };
        Ok(Synod::connect(options)?.space(SPACE))
    }

    /// Observes the leader for a while.
    async fn watch(&mut self, time: Duration) {
        let begun = Instant::now();
        while begun.elapsed() < time {
            self.look().await;
            tokio::time::sleep(LOOK).await;
        }
    }

    /// Waits until the nodes are in this state.
    async fn until(&mut self, what: &str, is: impl Fn(&[Value; 3]) -> bool) -> Result {
        let begun = Instant::now();
        while !is(&self.look().await) {
            if begun.elapsed() > START_MAX {
                return Err(format!(
                    "no {what} after {} s; see {}/logs",
                    START_MAX.as_secs(),
                    self.dir.display()
                )
                .into());
            }
            tokio::time::sleep(LOOK).await;
        }
        Ok(())
    }

    /// Asks every node for the members, and records who leads.
    async fn look(&mut self) -> [Value; 3] {
        let mut groups = [const { Value::Null }; 3];
        for (nth, group) in groups.iter_mut().enumerate() {
            *group = group_of(&self.data(nth)).await.unwrap_or_default();
        }
        let now = self.processes.now_ms();
        self.leader = groups.iter().position(leads);
        match (self.leader, self.led.last_mut()) {
            (Some(leader), Some((last, _, to))) if leader == *last && now < *to + 500 => *to = now,
            (Some(leader), _) => self.led.push((leader, now, now)),
            (None, _) => {}
        }
        groups
    }

    /// Who led when.
    fn picture(&self) -> Timeline {
        let lanes = NODES.iter().enumerate().map(|(nth, name)| ((*name).to_owned(), nth)).collect();
        let bars = self.led.iter().map(|(leader, from, to)| (*leader, *from, *to, false)).collect();
        let passes = self.led.windows(2).map(|two| (two[0].0, two[0].2, two[1].0, two[1].1)).collect();
        let mut timeline = Timeline { lanes, bars, passes, ..Timeline::default() };
        timeline.kill(&self.processes.kills);
        timeline
    }
}

/// What the node of this directory knows about the members; null if it does not answer.
async fn group_of(data: &Path) -> Option<Value> {
    let options = Connection {
        data: Some(data.to_owned()),
        patience: Duration::ZERO,
        timeout: Duration::from_millis(500),
        ..Connection::default()
    };
    let about: Value =
        serde_json::from_str(&Synod::connect(options).ok()?.get("/cluster").await.ok()?).ok()?;
    let mut group = about["spaces"][SPACE].clone();
    if !group.is_null() {
        group["own"] = about["id"].clone();
    }
    Some(group)
}

/// Whether the node that answered leads.
fn leads(group: &Value) -> bool {
    !group["leader"].is_null() && group["leader"] == group["own"]
}

fn voters(group: &Value) -> usize {
    let members = group["members"].as_array().into_iter().flatten();
    members.filter(|member| member["votes"] == true).count()
}
