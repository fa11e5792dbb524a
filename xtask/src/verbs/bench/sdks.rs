//! `bench sdks`: compares the workers of the SDKs with those of other systems, by the programs in `sdk/bench`.
//!
//! The peers take 1.3 GB in `target/sdkbench`. They run in a network namespace with only loopback, with an empty
//! environment and a home directory of their own.

use crate::needs::{self, MICROMAMBA, NAMESPACES, NETWORK_TOOLS, NODE, PYTHON};
use crate::run::{self, Outcome, root, target};
use crate::verbs::sdk::{self, Python};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs, io};

const CONDA: &[&str] = &["temporalio-cli=1.7", "postgresql=18", "redis-server=8.8"];
const NPM: &[&str] = &["bullmq@6.9.0", "ioredis@6.2.0", "@restatedev/restate-server@1.8.1"];

/// Measures this program with the SDKs of this tree. The arguments are those of `compare.py`.
pub fn run(synod: &Path, args: &[String]) -> Outcome {
    needs::require(&[&NODE, &PYTHON, &MICROMAMBA, &NETWORK_TOOLS, &NAMESPACES])?;
    let work = target().join("sdkbench");
    install(&work)?;
    arrange(&work, synod).map_err(|error| format!("cannot prepare {}: {error}", work.display()))?;
    let own = ["bin", "venv/bin", "conda/bin"].map(|folder| work.join(folder));
    let path = env::var_os("PATH").unwrap_or_default();
    let path = env::join_paths(own.into_iter().chain(env::split_paths(&path))).map_err(|e| e.to_string())?;
    let mut command = Command::new("unshare");
    command
        .args(["--map-root-user", "--net", "sh", "-c"])
        .args(["ip link set lo up && ulimit -n 8192 && exec python -B \"$@\"", "sh"])
        .arg(root().join("sdk/bench/compare.py"))
        .args(args)
        .current_dir(&work)
        .env_clear()
        .envs([("HOME", work.join("home")), ("PYTHONPATH", root().join("sdk/python/src"))])
        .envs([("LANG", "C.UTF-8"), ("DO_NOT_TRACK", "1")])
        .env("PATH", path);
    // It has printed its own error.
    command.status().is_ok_and(|status| status.success()).then_some(()).ok_or_else(String::new)
}

fn install(work: &Path) -> Outcome {
    Python::new(&work.join("venv"), &["-r", "sdk/bench/requirements.txt"])?;
    let (mark, wanted) = (work.join("installed"), [CONDA, NPM].concat().join(" "));
    if fs::read_to_string(&mark).ok().as_ref() != Some(&wanted) {
        let verb = if work.join("conda/conda-meta").exists() { "install" } else { "create" };
        let mut conda = Command::new("micromamba");
        run::run(conda.args([verb, "-qy", "-c", "conda-forge", "-p"]).arg(work.join("conda")).args(CONDA))?;
        let npm = ["install", "--prefix", "node", "--silent", "--ignore-scripts", "--no-audit", "--no-fund"];
        sdk::npm_in(&work.to_string_lossy(), &[&npm, NPM].concat())?;
        fs::write(mark, wanted).map_err(|error| error.to_string())?;
    }
    sdk::install("sdk/typescript")?;
    sdk::npm(&["run", "--silent", "build"])
}

/// Puts the programs where the benchmark finds them.
fn arrange(work: &Path, synod: &Path) -> io::Result<()> {
    for folder in ["bin", "home"] {
        let _ = fs::remove_dir_all(work.join(folder));
        fs::create_dir(work.join(folder))?;
    }
    for file in files(&root().join("sdk/bench/systems"))? {
        if let (Some(name), true) = (file.file_name(), file.extension().is_some_and(|end| end == "mjs")) {
            fs::copy(&file, work.join("node").join(name))?;
        }
    }
    let modules = work.join("node/node_modules");
    let _ = fs::remove_dir_all(modules.join("synod"));
    link(&root().join("sdk/typescript"), &modules.join("synod"))?;
    link(&synod.canonicalize()?, &work.join("bin/synod"))?;
    // One of the packages is that of this platform.
    let programs = files(&modules.join("@restatedev"))?.into_iter().map(|own| own.join("bin/restate-server"));
    programs.filter(|own| own.exists()).try_for_each(|own| link(&own, &work.join("bin/restate-server")))
}

fn files(folder: &Path) -> io::Result<Vec<PathBuf>> {
    fs::read_dir(folder)?.map(|entry| Ok(entry?.path())).collect()
}

fn link(original: &Path, link: &Path) -> io::Result<()> {
    std::os::unix::fs::symlink(original, link)
}
