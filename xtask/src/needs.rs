//! What checks and tests need from the machine, and how to get it.
//!
//! ```text
//!   probe ─▶ missing ─▶ install it, if that is permitted ─▶ probe again ─▶ still missing ─┬─▶ stop, with the line to run
//!                                                                                         └─▶ SYNOD_ALLOW_SKIPS=1: skip its tests
//! ```
//!
//! A test never skips itself: without what it needs, it fails.
//! So a test that `tests` of its need does not name fails as well, and cannot pass without running.

use crate::run::Outcome;
use std::collections::BTreeSet;
use std::process::{Command, Stdio};

/// With this variable set to 1, tests that cannot run are skipped and counted.
pub const ALLOW_SKIPS: &str = "SYNOD_ALLOW_SKIPS";

/// Something that the machine must have or permit.
#[derive(Debug, PartialEq, Eq)]
pub struct Need {
    /// Its name, for people.
    pub name: &'static str,
    /// A shell command that succeeds if it is there.
    probe: &'static str,
    fix: Fix,
    /// The Rust tests that cannot run without it, as a filterset of nextest; `None` if nothing runs without it.
    pub tests: Option<&'static str>,
}

/// How to get what is missing.
#[derive(Debug, PartialEq, Eq)]
enum Fix {
    /// Packages of Debian.
    Packages(&'static str),
    /// A component of rustup.
    Component(&'static str),
    /// What a person has to do.
    ByHand(&'static str),
}

const fn package(
    name: &'static str,
    probe: &'static str,
    packages: &'static str,
    tests: &'static str,
) -> Need {
    Need { name, probe, fix: Fix::Packages(packages), tests: Some(tests) }
}

/// For a need of other steps than the Rust tests.
const NONE: &str = "none()";

pub const GIT: Need = Need { name: "git", probe: "git --version", fix: Fix::Packages("git"), tests: None };
pub const CC: Need =
    Need { name: "a C compiler", probe: "cc --version", fix: Fix::Packages("gcc libc6-dev"), tests: None };
pub const RUSTFMT: Need =
    Need { name: "rustfmt", probe: "cargo fmt --version", fix: Fix::Component("rustfmt"), tests: Some(NONE) };
pub const CLIPPY: Need = Need {
    name: "clippy",
    probe: "cargo clippy --version",
    fix: Fix::Component("clippy"),
    tests: Some(NONE),
};
pub const PACKERS: Need = package(
    "strip, tar and gzip",
    "command -v strip && command -v tar && command -v gzip",
    "binutils gzip tar",
    NONE,
);
pub const CHROMIUM: Need = package(
    "Chromium with its driver",
    "command -v chromium && command -v chromedriver",
    "chromium chromium-driver chromium-headless-shell",
    NONE,
);
pub const TMUX: Need = package("tmux", "tmux -V", "tmux", NONE);
pub const NGINX: Need = package("nginx", "command -v nginx || test -x /usr/sbin/nginx", "nginx-light", NONE);
pub const MICROMAMBA: Need = Need {
    name: "micromamba",
    probe: "micromamba --version",
    fix: Fix::ByHand("install micromamba: see https://mamba.readthedocs.io"),
    tests: Some(NONE),
};
pub const HISTORY: Need = Need {
    name: "the commits of earlier releases",
    probe: "test \"$(git rev-parse --is-shallow-repository)\" = false",
    fix: Fix::ByHand("run `git fetch --unshallow`"),
    tests: Some(NONE),
};
pub const PS: Need =
    package("ps and kill", "command -v ps && env kill -l", "procps", "test(an_interrupted_or_killed_demo)");
pub const CURL: Need = package(
    "curl",
    "curl --version",
    "curl",
    "binary_id(synod::cli) & test(/^chaos::|^fleet::metrics_/) \
     | binary_id(synod::guide) & test(/::(any_language|queues|a2a_example)$/)",
);
pub const REDIS: Need = package(
    "Redis",
    "redis-server --version && redis-cli --version",
    "redis-server redis-tools",
    "binary_id(synod::redis) & test(/^(clients|compare|waits)::|redis_check_lists|the_port_speaks_tls/)",
);
pub const PYTHON: Need = package(
    "Python 3.10 with venv",
    "python3 -c 'import ensurepip, sys, venv; sys.exit(sys.version_info < (3, 10))'",
    "python3 python3-venv",
    "test(/::the_python_client_|::redis_py$|::every_client_gets_every_code|::a_dead_node_is_an_error/) \
     | binary_id(synod::guide) & test(/::(mail|chaos_tests|python|kv|failures|overnight|a2a_example|patterns_in_tasks)$/) \
     | test(/^repositories::(an_editable|git_waits|python_)/) \
     | binary_id(synod::torture) & test(/^nats::|_with_nats_/)",
);
pub const NODE: Need = Need {
    name: "Node.js 20 with npm",
    probe: "node -e 'process.exit(+(parseInt(process.versions.node) < 20))' && command -v npm",
    fix: Fix::ByHand("install Node.js 20 with npm from https://nodejs.org"),
    tests: Some(
        "test(/_(typescript|javascript)_client_|::node_redis_|_lines_of_opencode$|^conformance::every_scenario|^pages::typescript/) \
         | test(/::every_client_gets_every_code|::a_dead_node_is_an_error/)",
    ),
};

/// The tests that run in namespaces.
const ISOLATED: &str = "binary_id(synod::council) & test(/^(released|slow)::/) | binary_id(synod::torture) \
     & test(/^(a2a|artefacts|cluster|cluster_faults|full_disk|health|nats|old_disks|overnight|procedures|redis|slow|spaces|steps|tokens|upgrade)::/) \
     - test(a_node_deletes_a_space_) - test(an_address_that_others_cannot_reach) | test(a_full_tmpfs_) | test(sandbox::without_a_network) | test(without_proc::)";

pub const NETWORK_TOOLS: Need = package(
    "ip, tc, mount, nsenter and unshare",
    "command -v ip && command -v tc && command -v mount && command -v nsenter && command -v unshare",
    "iproute2 mount util-linux",
    ISOLATED,
);
/// It can only be probed with [`NETWORK_TOOLS`].
pub const NAMESPACES: Need = Need {
    name: "the right to create namespaces",
    probe: "! command -v unshare || ! command -v mount || unshare --map-root-user --net --mount mount -t tmpfs tmpfs /tmp",
    fix: Fix::ByHand(
        "permit `unshare --map-root-user --net --mount`: start a container with --privileged, or see `sysctl -a -r userns`",
    ),
    tests: Some(ISOLATED),
};

/// Tests delay packets through such a device.
pub const TUN: Need = Need {
    name: "the device /dev/net/tun",
    probe: "test -w /dev/net/tun",
    fix: Fix::ByHand("load the kernel's module `tun`, or start a container with --device /dev/net/tun"),
    tests: Some("test(_150_ms_apart) | binary_id(synod::torture) & test(/^cluster_faults::/)"),
};

/// Whether tests that cannot run may be skipped.
pub fn may_skip() -> bool {
    std::env::var_os(ALLOW_SKIPS).is_some_and(|value| value == "1")
}

/// Installs what is missing, and returns what is still missing and may be skipped.
pub fn provide(needs: &[&'static Need]) -> Result<Vec<&'static Need>, String> {
    provide_on(&mut ThisMachine, needs, Some(may_skip()))
}

/// The same for a command that can skip nothing.
pub fn require(needs: &[&'static Need]) -> Outcome {
    provide_on(&mut ThisMachine, needs, None).map(drop)
}

/// Runs shell commands; tests replace it.
trait Machine {
    /// Whether a command succeeds. Its output is dropped.
    fn succeeds(&mut self, line: &str) -> bool;
    /// Runs a command and shows its errors.
    fn install(&mut self, line: &str);
}

struct ThisMachine;

impl Machine for ThisMachine {
    fn succeeds(&mut self, line: &str) -> bool {
        let output = Command::new("/bin/sh").args(["-c", line]).stdin(Stdio::null()).output();
        output.is_ok_and(|output| output.status.success())
    }

    fn install(&mut self, line: &str) {
        println!("▸ {line}");
        let mut shell = Command::new("/bin/sh");
        // The next probe decides whether it worked.
        let _ = shell.args(["-c", line]).stdin(Stdio::null()).stdout(Stdio::null()).status();
    }
}

fn provide_on(
    machine: &mut impl Machine,
    needs: &[&'static Need],
    may_skip: Option<bool>,
) -> Result<Vec<&'static Need>, String> {
    let mut all: Vec<&'static Need> = Vec::new();
    for need in needs {
        all.extend((!all.contains(need)).then_some(need));
    }
    let mut missing: Vec<_> = all.iter().copied().filter(|need| !machine.succeeds(need.probe)).collect();
    if missing.is_empty() {
        return Ok(missing);
    }
    let is_root = machine.succeeds("test \"$(id -u)\" = 0");
    let sudo = if is_root { "" } else { "sudo " };
    if let Some(packages) = words(&missing, packages)
        && machine.succeeds("command -v apt-get")
        && (is_root || machine.succeeds("sudo -n true"))
    {
        let apt = format!("{sudo}env DEBIAN_FRONTEND=noninteractive apt-get -qq");
        machine.install(&format!("{apt} update; {apt} install -y {packages}"));
    }
    if let Some(components) = words(&missing, component) {
        machine.install(&format!("rustup component add {components}"));
    }
    // All of them, because a new program may show that a right is missing.
    missing = all.into_iter().filter(|need| !machine.succeeds(need.probe)).collect();
    let is_optional = missing.iter().all(|need| need.tests.is_some());
    if missing.is_empty() || is_optional && may_skip == Some(true) {
        return Ok(missing);
    }
    Err(advice(&missing, sudo, is_optional && may_skip.is_some()))
}

fn packages(fix: &Fix) -> Option<&'static str> {
    if let Fix::Packages(names) = fix { Some(names) } else { None }
}

fn component(fix: &Fix) -> Option<&'static str> {
    if let Fix::Component(name) = fix { Some(name) } else { None }
}

/// The sorted names that one installer gets; `None` if it has nothing to do.
fn words(missing: &[&Need], of: fn(&Fix) -> Option<&'static str>) -> Option<String> {
    let words: BTreeSet<_> =
        missing.iter().filter_map(|need| of(&need.fix)).flat_map(|it| it.split(' ')).collect();
    (!words.is_empty()).then(|| Vec::from_iter(words).join(" "))
}

/// What is missing and what to do. A line to run comes last.
fn advice(missing: &[&Need], sudo: &str, could_skip: bool) -> String {
    let names: Vec<&str> = missing.iter().map(|need| need.name).collect();
    let mut lines = vec![format!("this machine lacks: {}", names.join("; "))];
    if could_skip {
        lines.push(format!("to skip the tests that cannot run, set {ALLOW_SKIPS}=1"));
    }
    for need in missing {
        if let Fix::ByHand(what) = need.fix {
            lines.push(what.to_owned());
        }
    }
    let apt =
        words(missing, packages).map(|all| format!("{sudo}apt-get update && {sudo}apt-get install -y {all}"));
    let rustup = words(missing, component).map(|all| format!("rustup component add {all}"));
    let commands: Vec<String> = apt.into_iter().chain(rustup).collect();
    if !commands.is_empty() {
        lines.push(format!("run this, on Debian, and try again:\n\n    {}", commands.join(" && ")));
    }
    lines.join("\n")
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A machine on which commands with one of these words fail, until something is installed.
    struct Lacking {
        words: Vec<&'static str>,
        installed: Vec<String>,
    }

    impl Machine for Lacking {
        fn succeeds(&mut self, line: &str) -> bool {
            !self.words.iter().any(|word| line.contains(word))
        }
        fn install(&mut self, line: &str) {
            self.words.retain(|word| !line.contains(word));
            self.installed.push(line.to_owned());
        }
    }

    const NEEDS: &[&Need] = &[&GIT, &REDIS, &CURL, &REDIS, &CLIPPY, &NAMESPACES];

    fn provide(words: &[&'static str], may_skip: bool) -> (Result<Vec<&'static Need>, String>, Vec<String>) {
        let mut machine = Lacking { words: words.to_vec(), installed: Vec::new() };
        (provide_on(&mut machine, NEEDS, Some(may_skip)), machine.installed)
    }

    #[test]
    fn only_what_is_missing_is_installed() {
        assert_eq!(provide(&["chromium"], false), (Ok(vec![]), vec![]));
        let (missing, installed) = provide(&["redis", "clippy"], false);
        assert_eq!(missing, Ok(vec![]));
        assert!(
            installed[0].ends_with(" install -y redis-server redis-tools") && !installed[0].contains("sudo")
        );
        assert_eq!(installed[1..], ["rustup component add clippy"]);
        assert!(provide(&["redis", "id -u"], false).1[0].starts_with("sudo "));
    }

    #[test]
    fn without_the_right_to_install_the_last_line_is_the_one_to_run() {
        let (missing, installed) = provide(&["redis", "curl", "id -u", "sudo"], false);
        let line = "\n    sudo apt-get update && sudo apt-get install -y curl redis-server redis-tools";
        assert!(
            missing.as_ref().is_err_and(|why| why.ends_with(line) && why.contains(ALLOW_SKIPS)),
            "{missing:?}"
        );
        assert!(installed.is_empty());
    }

    #[test]
    fn tests_are_skipped_only_if_that_is_allowed() {
        assert!(provide(&["--map-root-user"], false).0.is_err_and(|why| why.contains("--privileged")));
        assert_eq!(provide(&["--map-root-user"], true).0, Ok(vec![&NAMESPACES]));
        assert!(provide(&["git", "id -u", "sudo"], true).0.is_err_and(|why| !why.contains(ALLOW_SKIPS)));
    }
}
