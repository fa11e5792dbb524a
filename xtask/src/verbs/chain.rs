//! `chain`: checks and tests the workspace `chain/`. Its compiler of contracts and its local chain come from npm.

use super::sdk;
use super::test::{Step, one};
use crate::needs;
use crate::run::{self, Outcome, Tally, cargo, counted, root, target};
use std::process::Command;

/// Builds the node, then runs the checks. `--ahead` only compiles them.
pub fn run(args: &[String]) -> Outcome {
    if args == ["--ahead"] {
        build_in_idle_time();
        return Ok(());
    }
    needs::require(Step::Chain.needs())?;
    super::example::build()?;
    match tests().failed {
        0 => Ok(()),
        n => Err(format!("{n} checks of synod-chain failed")),
    }
}

/// The same with the node that is built already, as a number of checks.
pub fn tests() -> Tally {
    let mut test = within(&["test", "--locked", "--quiet", "--", "--show-output"]);
    one(sdk::install("chain"))
        + one(sdk::npm_in("chain", &["run", "--silent", "check"]))
        + one(run::run(&mut within(&["fmt", "--check"])))
        + counted(test.env("SYNOD", target().join("debug/synod")))
}

/// Compiles what [`tests`] needs at the lowest priority, while other tests wait for processes. [`tests`] reports any error.
pub fn build_in_idle_time() {
    let cargo = within(&["test", "--locked", "--no-run"]);
    let mut nice = Command::new("nice");
    nice.args(["-n", "19"]).arg(cargo.get_program()).args(cargo.get_args());
    for (name, value) in cargo.get_envs() {
        match value {
            Some(value) => nice.env(name, value),
            None => nice.env_remove(name),
        };
    }
    let _ = run::captured(nice.current_dir(root().join("chain")));
}

fn within(args: &[&str]) -> Command {
    let mut command = cargo(args);
    command.current_dir(root().join("chain")).env("CARGO_TARGET_DIR", target().join("chain"));
    // Clippy runs as the compiler of this workspace. `cargo clippy` would go through all dependencies once more.
    command.env("RUSTC_WORKSPACE_WRAPPER", "clippy-driver").env("CLIPPY_ARGS", "-Dwarnings");
    command
}
