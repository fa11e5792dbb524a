//! Profile-guided optimisation: measures which code is hot, so that the compiler can favour it.
//!
//! ```text
//!   a build that counts ─▶ `synod bench`, and load at the Redis port ─▶ one profile ─▶ a flag for the real build
//! ```
//!
//! Code that never ran is optimised for size, so the training is broad.

use super::failed;
use crate::needs::{self, MICROMAMBA};
use crate::run::{self, cargo, target};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Builds and trains the program for this target. Returns the flag of `rustc` that uses its profile.
pub fn flag(triple: &str) -> Result<String, String> {
    let (folder, merger) = (target().join("guided"), merger(triple)?);
    let (counts, program) = (folder.join("counts"), folder.join(triple).join("release/synod"));
    // The same profile and target as in the real build: the names of functions depend on both.
    let mut build = cargo(&["build", "--locked", "--release", "--bin", "synod", "--target", triple]);
    run::run(build.env("CARGO_TARGET_DIR", &folder).env("CARGO_ENCODED_RUSTFLAGS", "-Cprofile-generate"))?;
    let _ = fs::remove_dir_all(&counts);
    let mut bench = Command::new(&program);
    bench.args(["bench", "--quick", "--dir"]).arg(folder.join("bench"));
    let mut load = cargo(&["run", "--locked", "--quiet", "--package", "synod-peers", "--", "--synod"]);
    load.arg(&program).args(["--systems", "synod-redis,synod-verbs,synod-http", "--rounds", "1"]);
    for mut training in [bench, load] {
        run::run(training.env("LLVM_PROFILE_FILE", counts.join("%m.profraw")).stdout(Stdio::null()))?;
    }
    // Cargo builds again only if the flag changes.
    let profile = counts.join(format!("{}.profdata", std::process::id()));
    let raw: Vec<_> = fs::read_dir(&counts).map_err(failed)?.flatten().map(|file| file.path()).collect();
    run::run(Command::new(merger).args(["merge", "--output"]).arg(&profile).args(raw))?;
    Ok(format!("-Cprofile-use={}", profile.display()))
}

/// `llvm-profdata` of the compiler's version: that of rustup's `llvm-tools`, or else that of conda-forge.
fn merger(triple: &str) -> Result<PathBuf, String> {
    let rustc = |args: &[&str]| {
        let output = Command::new("rustc").args(args).output().map_err(failed)?;
        Ok::<_, String>(String::from_utf8_lossy(&output.stdout).trim().to_owned())
    };
    let own =
        Path::new(&rustc(&["--print", "sysroot"])?).join(format!("lib/rustlib/{triple}/bin/llvm-profdata"));
    if own.exists() {
        return Ok(own);
    }
    let version = rustc(&["-vV"])?;
    let major = llvm_major(&version).ok_or("rustc names no version of LLVM; use one from rustup")?;
    let tools = target().join(format!("llvm-{major}"));
    let program = tools.join("bin/llvm-profdata");
    if !program.exists() {
        needs::require(&[&MICROMAMBA])
            .map_err(|why| format!("{why}\nor run `rustup component add llvm-tools`"))?;
        let mut create = Command::new("micromamba");
        create.args(["create", "--yes", "--quiet", "--channel", "conda-forge", "--prefix"]);
        run::run(create.arg(&tools).arg(format!("llvm-tools={major}")))?;
    }
    Ok(program)
}

fn llvm_major(version: &str) -> Option<&str> {
    version.lines().find_map(|line| line.strip_prefix("LLVM version: ")?.split('.').next())
}

#[test]
fn the_version_of_llvm_is_read() {
    assert_eq!(llvm_major("release: 1.95.0\nLLVM version: 22.1.2"), Some("22"));
    assert_eq!(llvm_major("release: 1.95.0"), None);
}
