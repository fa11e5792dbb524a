//! Runs a test in network namespaces of its own: one for the test, and one for each host that it starts.
//!
//! ```text
//!   host 0: 10.0.0.1 ──┐
//!   host 1: 10.0.0.2 ──┼── the test, 10.77.N.254: forwards, delays or drops packets
//!   host 2: 10.0.0.3 ──┘
//! ```
//!
//! No packet leaves the namespaces, also if a node is gone and others still try its address.
//! It needs `unshare`, `nsenter` and `ip` of Linux, but no rights: the test is root only in a namespace of users.

use crate::common::child::{Running, Tested};
use crate::common::install::{need, need_namespaces};
use crate::common::{is_long, turn};
use std::fs;
use std::io::{ErrorKind, Write};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};

/// Set in the process that runs inside; names a file that it writes at the end.
const INSIDE: &str = "SYNOD_TEST_INSIDE";

fn run(program: &str, words: &str) {
    let output = Command::new(program).args(words.split(' ')).output().unwrap();
    assert!(output.status.success(), "{program} {words}: {output:?}");
}

/// Runs a test, which must be the whole body of a function, in new namespaces.
pub fn isolated<F: FnOnce()>(test: F) {
    if let Some(done) = std::env::var_os(INSIDE) {
        run("ip", "link set lo up");
        test();
        fs::write(done, "done").unwrap();
        return;
    }
    let _turn = turn();
    let dir = tempfile::tempdir().unwrap();
    let done = dir.path().join("done");
    // `torture::module::function::{{closure}}`
    let name = std::any::type_name::<F>().rsplit_once("::").unwrap().0.split_once("::").unwrap().1;
    need_namespaces();
    need("ip", "-V", "install iproute2");
    let mut inside = Command::new("unshare");
    inside.args(["--map-root-user", "--net", "--mount"]).arg(std::env::current_exe().unwrap());
    inside.args(["--exact", name, "--nocapture"]).env(INSIDE, &done);
    assert!(inside.status().unwrap().success(), "{name} failed, see above");
    assert!(done.exists(), "{name} did not run");
}

/// A machine: a network namespace, a disk in memory and a clock.
struct Host {
    /// Keeps the namespace.
    holder: Child,
    disk: PathBuf,
    clock: PathBuf,
    flush: PathBuf,
}

/// Some hosts. See the [module](self).
pub struct Hosts {
    hosts: Vec<Host>,
    /// Has the programs that move clocks, and delay flushes and packets.
    dir: PathBuf,
}

impl Hosts {
    pub fn start(dir: &Path, number: usize) -> Hosts {
        fs::write("/proc/sys/net/ipv4/ip_forward", "1").unwrap();
        let source = concat!(env!("CARGO_MANIFEST_DIR"), "/tests/torture/machine.c");
        run("cc", &format!("-shared -fPIC -o {}/machine.so {source}", dir.display()));
        Hosts { hosts: (0..number).map(|nth| Host::start(dir, nth)).collect(), dir: dir.to_owned() }
    }

    /// The address of a host.
    pub fn address(nth: usize) -> String {
        format!("10.0.0.{}", nth + 1)
    }

    pub fn disk(&self, nth: usize) -> &Path {
        &self.hosts[nth].disk
    }

    /// The same command on a host.
    pub fn on(&self, nth: usize, command: &Command) -> Command {
        let Host { holder, clock, flush, .. } = &self.hosts[nth];
        let mut inside = Command::new("nsenter");
        inside.arg(format!("--net=/proc/{}/ns/net", holder.id()));
        inside.arg(command.get_program()).args(command.get_args());
        for (name, value) in command.get_envs() {
            match value {
                Some(value) => inside.env(name, value),
                None => inside.env_remove(name),
            };
        }
        inside
            .env("LD_PRELOAD", self.dir.join("machine.so"))
            .env("CLOCK_OFFSET", clock)
            .env("FLUSH_MS", flush);
        inside
    }

    /// Drops all packets from one host to another.
    pub fn cut(&self, from: usize, to: usize) {
        run("ip", &format!("rule add from {} to {} blackhole", Self::address(from), Self::address(to)));
    }

    /// Undoes [`Hosts::cut`].
    pub fn mend(&self, from: usize, to: usize) {
        run("ip", &format!("rule del from {} to {} blackhole", Self::address(from), Self::address(to)));
    }

    /// Connects a host to the others, or disconnects it.
    pub fn plug(&self, nth: usize, is_connected: bool) {
        run("ip", &format!("link set host{nth} {}", if is_connected { "up" } else { "down" }));
    }

    /// Sets the clock of a host ahead by this many seconds, or back.
    pub fn set_clock(&self, nth: usize, ahead: i64) {
        set(&self.hosts[nth].clock, ahead);
    }

    /// Makes each flush of a host take this long.
    pub fn slow_flushes(&self, nth: usize, ms: u32) {
        set(&self.hosts[nth].flush, ms.into());
    }

    /// Limits what each host can send, in Mbit/s. Packets queue for up to 200 ms.
    pub fn limit(&self, mbit: Option<u32>) {
        let set = |mbit| format!("replace dev eth0 root tbf rate {mbit}mbit burst 64k latency 200ms");
        self.hosts
            .iter()
            .for_each(|host| host.run(&format!("tc qdisc {}", mbit.map_or("del dev eth0 root".into(), set))));
    }

    /// Gives packets between hosts this round trip, until the result is dropped.
    pub fn delay(&self, round_trip_ms: u32) -> Running {
        let (program, source) =
            (self.dir.join("wire"), concat!(env!("CARGO_MANIFEST_DIR"), "/tests/torture/wire.c"));
        if !program.exists() {
            run("cc", &format!("-O -o {} {source}", program.display()));
            (0..self.hosts.len())
                .for_each(|nth| run("ip", &format!("rule add iif host{nth} table 7 priority 30000")));
        }
        let mut wire = Command::new(program);
        let mut wire = Running::start(
            wire.arg((round_trip_ms / 2).to_string()).stdin(Stdio::piped()).stdout(Stdio::piped()),
        );
        std::io::Read::read_exact(wire.stdout.as_mut().unwrap(), &mut [0; 5]).unwrap();
        ["all", "wire"]
            .iter()
            .for_each(|it| fs::write(format!("/proc/sys/net/ipv4/conf/{it}/rp_filter"), "0").unwrap());
        run("ip", "link set wire txqueuelen 10000 up");
        run("ip", "route add 10.0.0.0/24 dev wire table 7");
        wire
    }

    /// Gives a host one more address.
    pub fn add_address(&self, nth: usize, address: &str) {
        self.hosts[nth].run(&format!("ip addr add {address}/32 dev eth0"));
        run("ip", &format!("route add {address} dev host{nth}"));
    }

    /// Fills the disk of a host. Returns the file to remove.
    pub fn fill_disk(&self, nth: usize) -> PathBuf {
        let path = self.disk(nth).join("ballast");
        let mut file = fs::File::create(&path).unwrap();
        let mut size = 1 << 20;
        while size > 0 {
            match file.write(&vec![1; size]) {
                Ok(_) => {}
                Err(error) if error.kind() == ErrorKind::StorageFull => size /= 2,
                Err(error) => panic!("{error}"),
            }
        }
        path
    }
}

/// Replaces the number in a file at once.
fn set(file: &Path, number: i64) {
    let next = file.with_extension("next");
    fs::write(&next, number.to_string()).unwrap();
    fs::rename(next, file).unwrap();
}

impl Host {
    fn run(&self, line: &str) {
        run("nsenter", &format!("--net=/proc/{}/ns/net {line}", self.holder.id()));
    }

    fn start(dir: &Path, nth: usize) -> Host {
        let mut holder = Command::new("unshare");
        holder.args(["--net", "sh", "-c", "ip link set lo up && echo ready && read end"]);
        let mut holder = holder.stdin(Stdio::piped()).stdout(Stdio::piped()).spawn().unwrap();
        let mut ready = [0; 5];
        std::io::Read::read_exact(holder.stdout.as_mut().unwrap(), &mut ready).unwrap();
        let (address, id) = (Hosts::address(nth), holder.id());
        let gate = format!("10.77.{nth}.254");
        run("ip", &format!("link add host{nth} type veth peer name eth0 netns {id}"));
        run("ip", &format!("addr add {gate} peer {address} dev host{nth}"));
        run("ip", &format!("link set host{nth} up"));
        for words in [
            format!("addr add {address} peer {gate} dev eth0"),
            "link set eth0 up".to_owned(),
            format!("route add default via {gate}"),
        ] {
            run("nsenter", &format!("--net=/proc/{id}/ns/net ip {words}"));
        }
        let disk = dir.join(format!("disk-{nth}"));
        let size = if is_long() { "4g" } else { "384m" };
        fs::create_dir(&disk).unwrap();
        run("mount", &format!("-t tmpfs -o size={size},mode=0700 tmpfs {}", disk.display()));
        let clock = dir.join(format!("clock-{nth}"));
        fs::write(&clock, "0").unwrap();
        Host { holder, disk, clock, flush: dir.join(format!("flush-{nth}")) }
    }
}

impl Drop for Host {
    fn drop(&mut self) {
        let _ = self.holder.kill();
        let _ = self.holder.wait();
        let _ = Command::new("umount").arg("-l").arg(&self.disk).status();
    }
}
