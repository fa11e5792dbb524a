//! Programs from crates that checks and tests use. A missing one is installed below `target`, which needs no rights.

use crate::run::{self, Outcome, cargo, target};
use std::path::PathBuf;
use std::process::Command;

/// A program with the name of its crate.
pub struct Tool {
    name: &'static str,
    /// The version to compile.
    version: &'static str,
    /// The version of conda-forge, which needs no compiling.
    built: &'static str,
}

/// 0.9.114 is the newest release that the oldest supported Rust compiles.
pub const NEXTEST: Tool = Tool { name: "cargo-nextest", version: "0.9.114", built: "0.9.132" };
pub const DENY: Tool = Tool { name: "cargo-deny", version: "0.19.0", built: "0.19.0" };

pub const MDBOOK: Tool = Tool { name: "mdbook", version: "0.5.2", built: "0.5.2" };

impl Tool {
    /// Installs it, unless the machine has it.
    pub fn provide(&self) -> Outcome {
        if run::captured(&mut self.command(&["--version"])).is_ok() {
            return Ok(());
        }
        let Tool { name, version, built } = self;
        let mut create = Command::new("micromamba");
        create.args(["create", "--yes", "--quiet", "--channel", "conda-forge", "--prefix"]);
        if run::captured(create.arg(self.folder()).arg(format!("{name}={built}"))).is_ok() {
            return Ok(());
        }
        // Without optimisation it is built in half the time.
        let mut install = cargo(&["install", "--locked", "--debug", &format!("{name}@{version}"), "--root"]);
        run::run(
            install.arg(self.folder()).env("CARGO_PROFILE_DEV_DEBUG", "false").env_remove("CARGO_TARGET_DIR"),
        )
    }

    /// The program with these arguments.
    pub fn command(&self, args: &[&str]) -> Command {
        let mut command =
            self.name.strip_prefix("cargo-").map_or_else(|| Command::new(self.name), |verb| cargo(&[verb]));
        command.args(args);
        let path = std::env::var_os("PATH").unwrap_or_default();
        let folders = std::env::split_paths(&path).chain([self.folder().join("bin")]);
        command.env("PATH", std::env::join_paths(folders).unwrap_or_else(|_| path.clone()));
        command
    }

    fn folder(&self) -> PathBuf {
        target().join("tools").join(self.name.trim_start_matches("cargo-"))
    }
}
