//! Profile-guided optimisation: measures which code is hot, so that the compiler can favour it.
//!
//! ```text
//!   a build that counts ─▶ `synod bench`, and load at the Redis port ─▶ one profile ─▶ the real build
//! ```
//!
//! Code that never ran is optimised for size, so the training is broad.

use super::failed;
use crate::needs::{self, MICROMAMBA};
use crate::run::{self, Outcome, cargo, target};
use crate::verbs::platforms::{self, GLIBC};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

/// Builds the program for this target and an old glibc, into `target/TRIPLE/dist`.
pub fn build(triple: &str) -> Outcome {
    let profile = train(triple)?;
    run::run(&mut zigbuild(triple, &format!("-Cprofile-use={}", profile.display()))?)?;
    let libraries = fs::read_dir(target().join(triple).join("dist/deps")).map_err(failed)?.flatten();
    let is_core = |name: &str| name.starts_with("libsynod_core-") && name.ends_with(".rlib");
    let cores = libraries.filter(|file| is_core(&file.file_name().to_string_lossy()));
    let core = cores.max_by_key(|file| file.metadata().and_then(|about| about.modified()).ok());
    let core = core.ok_or("the build left no library of synod-core")?.path();
    // The compiler ignores a profile with other names of functions, and says nothing.
    let (trained, built) = (fs::read(profile).map_err(failed)?, fs::read(core).map_err(failed)?);
    match unit(&trained).is_some() && unit(&trained) == unit(&built) {
        true => Ok(()),
        false => Err("the profile does not fit the build; give both builds the same options".into()),
    }
}

/// Both builds begin with this command, because the names of functions depend on its options.
fn zigbuild(triple: &str, flags: &str) -> Result<Command, String> {
    let mut build =
        platforms::with_zig(&["zigbuild", "--locked", "--profile", "dist", "--package", "synod"])?;
    build.args(["--target", &format!("{triple}.2.{GLIBC}")]).env("CARGO_ENCODED_RUSTFLAGS", flags);
    Ok(build)
}

/// The name of synod-core with its hash, as the compiler writes it into a library and a profile.
fn unit(bytes: &[u8]) -> Option<&[u8]> {
    const NAME: &[u8] = b"synod_core.";
    bytes.windows(NAME.len() + 24).filter(|text| text.starts_with(NAME)).find_map(|text| {
        let digits = text[NAME.len()..].iter().take_while(|byte| byte.is_ascii_hexdigit()).count();
        let (unit, rest) = text.split_at(NAME.len() + digits);
        rest.starts_with(b"-cgu").then_some(unit)
    })
}

/// Builds a program that counts, runs it, and returns its profile.
fn train(triple: &str) -> Result<PathBuf, String> {
    let (folder, merger) = (target().join("guided"), merger(triple)?);
    let (counts, program) = (folder.join("counts"), folder.join(triple).join("dist/synod"));
    // zig cannot link the code that writes the counts.
    run::run(zigbuild(triple, "-Cprofile-generate\x1f-Clinker=cc")?.env("CARGO_TARGET_DIR", &folder))?;
    let _ = fs::remove_dir_all(&counts);
    let mut bench = Command::new(&program);
    bench.args(["bench", "--quick", "--dir"]).arg(folder.join("bench"));
    let mut load =
        cargo(&["run", "--locked", "--quiet", "--profile=test", "--package", "synod-peers", "--", "--synod"]);
    load.arg(&program).args(["--systems", "synod-redis,synod-verbs,synod-http", "--rounds", "1"]);
    for mut training in [bench, load] {
        run::run(training.env("LLVM_PROFILE_FILE", counts.join("%m.profraw")).stdout(Stdio::null()))?;
    }
    // Cargo builds again only if the flag changes.
    let profile = counts.join(format!("{}.profdata", std::process::id()));
    let raw: Vec<_> = fs::read_dir(&counts).map_err(failed)?.flatten().map(|file| file.path()).collect();
    run::run(Command::new(merger).args(["merge", "--output"]).arg(&profile).args(raw))?;
    Ok(profile)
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

#[test]
fn the_name_of_the_core_is_found() {
    let found = unit(b"synod_core.rs synod_core.ff04497acc963e1f-cgu.0;_ZN10synod_core");
    assert_eq!(found, Some(&b"synod_core.ff04497acc963e1f"[..]));
}
