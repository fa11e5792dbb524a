//! `bench all`: the one run of docs/measured.md, with the build of `cargo install`.

use crate::run::{self, Outcome, git, root, spoken, target};
use crate::verbs::sdk::Python;
use crate::verbs::test::provide_nats;
use std::fs::{self, File};
use std::process::Command;
use std::time::Instant;

/// Each part's name, and its line for the shell.
const PARTS: &[(&str, &str)] = &[
    (
        "runs",
        "cargo xtask bench sdks --parts runs --rounds 5 --runs 640 --systems synod-def,synod-async,dbos,restate",
    ),
    ("workers", "cargo xtask bench sdks --parts drain,wait,call,steps"),
    (
        "peers",
        "cargo xtask bench peers --clients 1,64,256 --only queue,publish --rounds 5 --seconds 3 --chart docs/peers.svg",
    ),
    ("keys", "cargo xtask bench peers --only lock,get --rounds 5 --seconds 3"),
    ("python", "python -B sdk/bench/long_runs.py && python -B sdk/bench/meter.py"),
    ("node", "synod bench && synod bench messages erasure"),
    ("council", "synod demo council"),
    ("console", "cargo xtask console measure"),
];

/// Runs the parts with these names, or all. Their output goes to `target/measured/COMMIT`.
pub fn run(names: &[String]) -> Outcome {
    let known: Vec<&str> = PARTS.iter().map(|part| part.0).collect();
    if let Some(name) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(format!("no part `{name}`; give none, or some of {}", known.join(", ")));
    }
    super::build("synod")?;
    provide_nats()?;
    Python::new(&target().join("meter"), &["httpx", "genai-prices"])?;
    let folder = target().join("measured").join(git(&["describe", "--always", "--dirty"])?);
    let mut failed = Vec::new();
    for (name, line) in PARTS.iter().filter(|part| names.is_empty() || names.iter().any(|it| it == part.0)) {
        let (start, path) = (Instant::now(), folder.join(name));
        println!("▸ {line}");
        let output = fs::create_dir_all(&folder).and_then(|()| File::create(&path));
        if run::silent(shell(line).stdout(output.map_err(|error| error.to_string())?)).is_err() {
            failed.push(*name);
        }
        println!("  {} after {}", path.display(), spoken(start.elapsed()));
    }
    if failed.is_empty() { Ok(()) } else { Err(format!("these parts have failed: {}", failed.join(", "))) }
}

fn shell(line: &str) -> Command {
    let mut shell = Command::new("sh");
    shell.args(["-c", &format!("exec 2>&1; PATH=$0/release:$0/meter/bin:$0/nats/bin:$PATH; {line}")]);
    shell.arg(target()).current_dir(root()).env("PYTHONPATH", root().join("sdk/python/src"));
    shell.envs(["SYNOD", "SYNOD_BINARY"].map(|name| (name, target().join("release/synod"))));
    shell
}
