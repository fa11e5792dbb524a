//! `platforms`: checks what can be checked of other platforms on Linux.
//!
//! It type-checks the workspace for macOS, and lints the default build and the workflows for GitHub.
//! `--host` type-checks only `synod-host`, which has the code that differs between the platforms.

use super::sdk::Python;
use crate::needs::{self, CC, GIT, MICROMAMBA, PYTHON};
use crate::run::{self, Outcome, cargo, root, target};
use std::process::Command;

/// Packages for Linux run on glibc 2.17 of 2012, the oldest that Rust supports.
pub const GLIBC: u32 = 17;

const MACOS: &str = "aarch64-apple-darwin";
/// From conda-forge. The standard library of a target fits only the compiler of its version.
const TOOLS: [&str; 4] = ["rust=1.96.0", "rust-std-aarch64-apple-darwin=1.96.0", "actionlint", "shellcheck"];
/// From PyPI: zig, which compiles C and links for other platforms, and cargo-zigbuild, which makes cargo use it.
const ZIG: [&str; 2] = ["ziglang==0.17.1", "cargo-zigbuild==0.24.1"];

/// Installs the tools below `target`, and runs them.
pub fn run(args: &[String]) -> Outcome {
    let targets: &[&str] = match args.join(" ").as_str() {
        "" => &super::check::ALL_TARGETS,
        "--host" => &["--package", "synod-host", "--all-targets"],
        other => return Err(format!("unknown arguments `{other}`; `platforms` takes --host")),
    };
    needs::require(&[&GIT, &CC, &PYTHON, &MICROMAMBA])?;
    if args.is_empty() {
        // The tests ask for all features, so `check` does not see the default build. Nor would `--profile=test`.
        run::run(&mut cargo(&[
            "clippy",
            "--package",
            "synod",
            "--no-deps",
            "--quiet",
            "--",
            "-D",
            "warnings",
        ]))?;
    }
    let (folder, programs) = (target().join("platforms"), target().join("platforms/tools/bin"));
    if !programs.join("actionlint").exists() {
        let mut create = Command::new("micromamba");
        create.args(["create", "--yes", "--quiet", "--channel", "conda-forge", "--prefix"]);
        run::run(create.arg(folder.join("tools")).args(TOOLS))?;
    }
    let mut lint = Command::new(programs.join("actionlint"));
    run::run(lint.arg("-shellcheck").arg(programs.join("shellcheck")).current_dir(root()))?;
    let mut check = with_zig(&["check", "--locked", "--keep-going", "--quiet", "--target", MACOS])?;
    check.args(targets);
    check.env("CARGO", programs.join("cargo")).env("RUSTC", programs.join("rustc"));
    // Programs for the build itself are linked as usual.
    let linker = format!("CARGO_TARGET_{}_UNKNOWN_LINUX_GNU_LINKER", std::env::consts::ARCH.to_uppercase());
    run::run(
        check.env(linker, "cc").env("CARGO_TARGET_DIR", folder).env("CARGO_BUILD_RUSTFLAGS", "-D warnings"),
    )
}

/// A command of `cargo-zigbuild`: that of cargo, with zig for the parts in C and for linking.
pub fn with_zig(args: &[&str]) -> Result<Command, String> {
    let python = Python::new(&target().join("zig"), &ZIG)?;
    let mut command = python.command("cargo-zigbuild");
    for (name, _) in cargo(&[]).get_envs() {
        command.env_remove(name);
    }
    command.args(args).env("CARGO_ZIGBUILD_PYTHON_PATH", python.program("python")).current_dir(root());
    Ok(command)
}
