//! Starts and stops the servers, each on a free loopback port and in its own temporary folder.
//!
//! Every server flushes a write before it answers. Synod, PostgreSQL and etcd do so by default.

use std::fs::{self, File};
use std::net::SocketAddr;
use std::os::unix::process::CommandExt;
use std::path::Path;
use std::process::{Command, Stdio};
use std::time::{Duration, Instant};
use synod_rig::servers::{etcd, nats, node_address};
use synod_rig::{Running, clean_command, free};

use rustix::process::{Signal, geteuid};
use tempfile::TempDir;
use tokio::time::{sleep, timeout};

use crate::Result;
use crate::clients::{Client, Endpoint};
use crate::installed::{Program, output};
use crate::options::Options;
use crate::plan::{System, Work};

/// How long a server may take to start, to stop or to answer.
pub const PATIENCE: Duration = Duration::from_secs(20);
/// `f_type` of a file system in memory.
const TMPFS: i128 = 0x0102_1994;

/// A running server. Dropping it ends the process and removes its files.
pub struct Server {
    pub endpoint: Endpoint,
    child: Running,
    dir: TempDir,
}

impl Server {
    /// Starts a server and waits until it has done this work once.
    pub async fn start(program: &Program, work: Work, options: &Options) -> Result<Server> {
        let (system, dir, [address, peer]) = (program.system, folder(&options.dir)?, free()?);
        let mut command = clean_command(&program.path);
        let data = dir.path().join("data");
        match system {
            System::Redis => redis(&mut command, &data, address)?,
            System::Postgres => postgres(&mut command, &data, address, options.clients(work))?,
            System::Nats => nats(&mut command, &data, address, &[], 0)?,
            System::Etcd => etcd(&mut command, &data, address, &[peer], 0),
            _ => synod(&mut command, &data, (system != System::SynodHttp).then_some(address), options),
        }
        let log = File::create(dir.path().join("output"))?;
        let child = command.stdin(Stdio::null()).stdout(log.try_clone()?).stderr(log).spawn().map(Running)?;
        let mut server = Server { endpoint: Endpoint { system, address, token: String::new() }, child, dir };
        let begun = Instant::now();
        while let Err(why) = timeout(PATIENCE, server.try_once(work)).await? {
            let exited = server.child.try_wait()?;
            if begun.elapsed() > PATIENCE || exited.is_some() {
                let why = exited.map_or(why.to_string(), |status| status.to_string());
                let log = fs::read_to_string(server.dir.path().join("output"))?;
                return Err(format!("cannot start: {why}\n{log}").into());
            }
            sleep(Duration::from_millis(20)).await;
        }
        Ok(server)
    }

    pub fn pid(&self) -> u32 {
        self.child.id()
    }

    async fn try_once(&mut self, work: Work) -> Result {
        let (data, endpoint) = (self.dir.path().join("data"), &mut self.endpoint);
        if endpoint.system.is_synod() {
            endpoint.token = fs::read_to_string(data.join("token"))?.trim().to_owned();
        }
        if endpoint.system == System::SynodHttp {
            endpoint.address = node_address(&data, self.child.id()).ok_or("the node has no address yet")?;
        }
        Client::connect(endpoint, work, 0).await?.cycle(work).await
    }
}

impl Drop for Server {
    fn drop(&mut self) {
        // Not SIGKILL at first: PostgreSQL and Redis have to end their child processes.
        let signal = if self.endpoint.system == System::Postgres { Signal::QUIT } else { Signal::TERM };
        self.child.end_with(signal, PATIENCE);
    }
}

/// A temporary folder on a disk.
fn folder(parent: &Path) -> Result<TempDir> {
    let cannot = |why| format!("cannot create a folder in {}: {why}", parent.display());
    let dir = TempDir::with_prefix_in("synod-peers-", parent).map_err(cannot)?;
    if i128::from(rustix::fs::statfs(parent)?.f_type) == TMPFS {
        return Err(format!("{} is in memory; pass --dir with a folder on a disk", parent.display()).into());
    }
    Ok(dir)
}

fn synod(command: &mut Command, data: &Path, redis: Option<SocketAddr>, options: &Options) {
    command.args(["serve", "--http", "127.0.0.1:0", "--data"]).arg(data);
    if let Some(address) = redis {
        command.args(["--redis", &address.to_string()]);
    }
    command.args(&options.serve_options);
}

fn redis(command: &mut Command, data: &Path, address: SocketAddr) -> Result {
    fs::create_dir(data)?;
    command.args(["--bind", "127.0.0.1", "--port", &address.port().to_string(), "--dir"]).arg(data);
    command.args(["--appendonly", "yes", "--appendfsync", "always", "--save", ""]);
    Ok(())
}

fn postgres(command: &mut Command, data: &Path, address: SocketAddr, clients: &[usize]) -> Result {
    fs::create_dir(data)?;
    let mut init = Command::new(fs::canonicalize(command.get_program())?.with_file_name("initdb"));
    // PostgreSQL refuses to run as root.
    if geteuid().is_root() {
        let id = |flag| output(Path::new("id"), &[flag, "postgres"])?.trim().parse::<u32>().ok();
        let (user, group) = id("-u").zip(id("-g")).ok_or("no user `postgres`; do not run as root")?;
        std::os::unix::fs::chown(data, Some(user), Some(group))?;
        init.uid(user).gid(group);
        command.uid(user).gid(group);
    }
    let done = init.args(["--auth=trust", "--username=bench", "--locale=C"]).arg(data).output()?;
    if !done.status.success() {
        return Err(String::from_utf8_lossy(&done.stderr).into());
    }
    // Twice the clients: the connections of the previous case may still be closing.
    let connections = 2 * clients.iter().max().unwrap_or(&0) + 10;
    command.arg("-D").arg(data).args(["-h", "127.0.0.1", "-p", &address.port().to_string(), "-k", ""]);
    command.args(["-N", &connections.to_string(), "--fsync=on", "--synchronous_commit=on"]);
    // A plan that is made while the queue is empty would scan the whole table.
    command.args(["--enable_seqscan=off", "--enable_bitmapscan=off"]);
    Ok(())
}
