//! Unmodified clients of Redis get the same results from Synod as from Redis.

use crate::common::child::run;
use crate::common::install;
use crate::servers::Server;
use std::path::PathBuf;
use std::process::Command;

fn scripts() -> PathBuf {
    install::written(
        "redis-clients",
        &[
            ("package.json", include_str!("clients/package.json")),
            ("package-lock.json", include_str!("clients/package-lock.json")),
            (".npmrc", include_str!("clients/.npmrc")),
            ("requirements.txt", include_str!("clients/requirements.txt")),
            ("client.mjs", include_str!("clients/client.mjs")),
            ("client.py", include_str!("clients/client.py")),
            ("libraries.py", include_str!("clients/libraries.py")),
        ],
    )
}

/// Runs a program with the URL of each server and each version of the protocol, and compares what it prints.
fn compare(lines: usize, program: impl Fn(&str, &str) -> String) {
    let servers = [Server::synod(&[]), Server::redis()];
    for protocol in ["2", "3"] {
        let [ours, theirs] = servers
            .each_ref()
            .map(|server| program(&format!("redis://default:{}@{}", server.token, server.address), protocol));
        assert_eq!(ours, theirs, "RESP{protocol}");
        assert_eq!(ours.lines().count(), lines, "{ours}");
    }
}

#[test]
fn redis_py() {
    let (python, script) = (install::python(&scripts()), scripts().join("client.py"));
    compare(11, |url, protocol| run(Command::new(&python).arg(&script).args([url, protocol])));
}

#[test]
fn python_redis_lock_results_of_celery_faststream_huey_and_agno() {
    let (python, script) = (install::python(&scripts()), scripts().join("libraries.py"));
    let [ours, theirs] = [Server::synod(&[]), Server::redis()].map(|server| {
        let url = format!("redis://default:{}@{}", server.token, server.address);
        run(Command::new(&python).arg(&script).arg(url).env_clear())
    });
    assert_eq!((ours.lines().count(), &ours), (12, &theirs));
}

#[test]
fn node_redis_ioredis_and_lock_libraries() {
    let home = scripts();
    install::node(&home);
    compare(9, |url, protocol| {
        run(Command::new("node").args(["client.mjs", url, protocol]).current_dir(&home))
    });
}

#[test]
fn redis_cli() {
    compare(8, |url, protocol| {
        let lines = ["DEL h", "HSET h f v", "HGET h f", "HMGET h f", "--scan", "GET h", "LPOP none"];
        let ask = |line: &str| {
            let mut cli = Command::new("redis-cli");
            cli.args(["--no-raw", "-u", url, &format!("-{protocol}")]).args(line.split(' '));
            run(&mut cli)
        };
        lines.map(ask).concat() + &ask("PING")
    });
}
