//! `test clients`: runs real coding clients against a scripted model. They are 1.4 GB, so `--ci` has one of them, and `--long` all.

use crate::needs::{self, CC, GIT, NAMESPACES, NETWORK_TOOLS, NODE, Need, PS, PYTHON, TMUX};
use crate::run::{Outcome, root, target};
use crate::verbs::{example, sdk};
use std::fs;
use std::process::Command;

/// The folder of the checks.
pub const FOLDER: &str = "crates/synod/tests/clients";

pub const NEEDS: &[&Need] = &[&GIT, &CC, &NODE, &PYTHON, &PS, &TMUX, &NETWORK_TOOLS, &NAMESPACES];

/// Installs the clients into `target/clients`, and runs the checks that these arguments name.
pub fn run(args: &[String]) -> Outcome {
    needs::require(NEEDS)?;
    install(args.iter().any(|arg| arg == "core"))?;
    let (checks, tools) = (root().join(FOLDER), target().join("clients"));
    if !super::job::is_inside() {
        example::build()?;
    }
    let mut python = Command::new("python3");
    python.arg("-B").arg(checks.join("main.py")).arg(tools).arg(target().join("debug/synod"));
    // No message, so that the counts are the last line.
    python.args(args).status().is_ok_and(|status| status.success()).then_some(()).ok_or_else(String::new)
}

/// Installs all clients, or only that of the checks `core`, unless they are there.
pub fn install(is_core: bool) -> Outcome {
    let (checks, tools) = (root().join(FOLDER), target().join("clients"));
    let wanted = fs::read(checks.join("package-lock.json")).ok();
    let marks = if is_core { &["installed-core", "installed"][..] } else { &["installed"] };
    if marks.iter().any(|mark| fs::read(tools.join(mark)).ok() == wanted) {
        return Ok(());
    }
    let copy = |name| fs::copy(checks.join(name), tools.join(name)).map(drop);
    let copied = fs::create_dir_all(&tools).and(copy("package.json")).and(copy("package-lock.json"));
    copied.map_err(|error| format!("cannot write to {}: {error}", tools.display()))?;
    // Their scripts would run outside of a namespace. `npm ci` refuses a lock file that lacks builds for other systems.
    let mut words = vec!["install", "--ignore-scripts", "--no-audit", "--no-fund", "--loglevel=error"];
    // The other clients are the `devDependencies`.
    words.push(if is_core { "--omit=dev" } else { "--include=dev" });
    sdk::npm_in(&tools.to_string_lossy(), &words)?;
    fs::write(tools.join(marks[0]), wanted.unwrap_or_default()).map_err(|error| error.to_string())
}
