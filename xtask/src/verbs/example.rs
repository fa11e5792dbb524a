//! `example`: runs a program of `examples/` against its own node.
//!
//! ```text
//!   build synod and the example ─▶ synod serve (fresh directory, free port) ─▶ the example ─▶ its exit status
//! ```
//!
//! An example is a package in `examples/NAME`.
//! Like every client, it finds the node by `SYNOD_DATA`; it exits with success only if its own check passes.

use super::test::one;
use crate::run::{self, Outcome, Tally, cargo, root};
use std::path::{Path, PathBuf};
use std::process::{Child, Command, Stdio};
use std::time::{Duration, Instant};

/// How long a node may take to start.
const START_MAX: Duration = Duration::from_secs(30);

/// The example that always runs under faults too.
const REHEARSED: &str = "review-pipeline";

/// The names of all examples.
fn names() -> Vec<String> {
    let folders = std::fs::read_dir(root().join("examples")).into_iter().flatten().flatten();
    let mut names: Vec<String> = folders
        .filter(|folder| folder.path().join("Cargo.toml").is_file())
        .filter_map(|folder| folder.file_name().into_string().ok())
        .collect();
    names.sort();
    names
}

/// Runs the example with this name.
pub fn run(args: &[String]) -> Outcome {
    let names = names();
    let [name] = args else { return Err(format!("name one example: {}", names.join(", "))) };
    if !names.contains(name) {
        return Err(format!("no example named `{name}`; choose one of {}", names.join(", ")));
    }
    build()?;
    play(name, run::run)
}

/// Runs all examples, which are built, and rehearses one; with `long`, all. Only the output of a failure is shown.
pub fn tests(long: bool) -> Tally {
    let names = names();
    let rehearsed = names.iter().filter(|name| long || *name == REHEARSED).map(|name| rehearse(name));
    names.iter().map(|name| play(name, run::captured)).chain(rehearsed).map(one).sum()
}

/// Builds the node and all examples. With `--examples`, dependencies have the features of the tests, and are not built again.
pub fn build() -> Outcome {
    run::run(&mut cargo(&["build", "--quiet", "--profile=test", "--workspace", "--bins", "--examples"]))
}

/// Runs a built example.
fn play(name: &str, run: fn(&mut Command) -> Outcome) -> Outcome {
    let (package, built) = (format!("synod-example-{name}"), built());
    let node = Node::start(&built.join("synod"), &serve_args(name)?)?;
    run(Command::new(built.join(&package)).env("SYNOD_DATA", &node.data).env_remove("SYNOD_URL"))
}

/// Runs a built example again and again for some seconds, on nodes of its own, while it, its node and its connections fail.
fn rehearse(name: &str) -> Outcome {
    let (package, built) = (format!("synod-example-{name}"), built());
    let mut chaos = Command::new(built.join("synod"));
    chaos.args("chaos --node --profile brutal --for 5s --seed 1 --to-end --shrink 0".split(' '));
    run::captured(chaos.arg("--").arg(built.join(&package)))
}

/// Further arguments of `synod serve`: `serve = ["--arg"]` under `[package.metadata.synod]` in the manifest of the example.
fn serve_args(name: &str) -> Result<Vec<String>, String> {
    let path = root().join("examples").join(name).join("Cargo.toml");
    let text = std::fs::read_to_string(&path).map_err(|error| format!("{}: {error}", path.display()))?;
    Ok(read_args(&text))
}

fn read_args(manifest: &str) -> Vec<String> {
    let own = manifest.split_once("[package.metadata.synod]").map_or("", |(_, own)| own);
    let list = own.lines().find_map(|line| line.strip_prefix("serve = [")?.strip_suffix(']'));
    let quoted = list.unwrap_or_default().split(',').map(|arg| arg.trim().trim_matches('"'));
    quoted.filter(|arg| !arg.is_empty()).map(str::to_owned).collect()
}

/// The folder of debug builds, which has this program too.
fn built() -> PathBuf {
    let here = std::env::current_exe().unwrap_or_default();
    here.parent().map(Path::to_owned).unwrap_or_default()
}

/// A node and its data directory; dropping it stops the node and removes the directory.
pub struct Node {
    child: Child,
    pub data: PathBuf,
}

impl Node {
    pub fn start(synod: &Path, args: &[String]) -> Result<Node, String> {
        let data = std::env::temp_dir().join(format!("synod-example-{}", std::process::id()));
        let child = Command::new(synod)
            .args(["serve", "--http", "127.0.0.1:0", "--data"])
            .arg(&data)
            .args(args)
            .stdin(Stdio::null())
            .stdout(Stdio::null())
            .spawn()
            .map_err(|error| format!("cannot start the node: {error}"))?;
        let mut node = Node { child, data };
        let start = Instant::now();
        while !node.data.join("node.json").exists() {
            if let Ok(Some(status)) = node.child.try_wait() {
                return Err(format!("the node exited before it was ready: {status}"));
            }
            if start.elapsed() > START_MAX {
                return Err(format!("the node was not ready within {} s", START_MAX.as_secs()));
            }
            std::thread::sleep(Duration::from_millis(20));
        }
        Ok(node)
    }
}

impl Drop for Node {
    fn drop(&mut self) {
        let _ = self.child.kill();
        let _ = self.child.wait();
        let _ = std::fs::remove_dir_all(&self.data);
    }
}

#[cfg(test)]
mod tests {
    use super::{REHEARSED, names, read_args};

    #[test]
    fn the_rehearsed_example_exists() {
        assert!(names().iter().any(|name| name == REHEARSED));
    }

    #[test]
    fn arguments_of_the_node_are_read_from_the_manifest() {
        assert_eq!(read_args("[package.metadata.synod]\nserve = [\"--a\", \"--b\"]\n"), ["--a", "--b"]);
        assert!(read_args("[package]\nserve = [\"--a\"]\n").is_empty());
    }
}
