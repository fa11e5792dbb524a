//! The promise to programs of earlier releases: their examples run unedited, and the Rust interface only grows.
//!
//! `xtask/releases.txt` lists the releases, and their files come from the history of the repository.
//! `sdk/python/tests/test_releases.py` runs the examples in Python and JavaScript.

use super::one;
use crate::run::{self, Outcome, Tally, cargo, git, root, target};
use crate::tools::SEMVER;
use crate::verbs::example;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The only exceptions: these examples of 0.1.0 compare words that 0.2.0 has changed, as the upgrade notes say.
/// They run with the new words.
const REWORDED: [(&str, &str, &str); 2] = [
    ("auction-of-translators", "\"its lease ended without a word\"", "\"its lease expired\""),
    ("release-vote", "\"`magpie` lies\"", "\"`magpie` cheated\""),
];

/// The Rust SDK, and the crates from which it exports items.
const PUBLIC: [&str; 3] = ["synod-client", "synod-values", "synod-host"];

/// Version and commit of each release, the oldest first.
fn releases() -> impl Iterator<Item = (&'static str, &'static str)> {
    include_str!("../../../releases.txt").lines().filter_map(|line| line.split_once(' '))
}

/// Writes a path of a release into a folder below `target`, and returns that folder.
pub fn extract(version: &str, path: &str, name: &str) -> Result<PathBuf, String> {
    let (_, commit) = releases().find(|release| release.0 == version).ok_or("no such release")?;
    let folder = target().join("releases").join(format!("{name}-{version}"));
    fs::create_dir_all(&folder).map_err(|error| error.to_string())?;
    git(&["archive", "--output", &folder.join("files.tar").to_string_lossy(), commit, path])?;
    run::captured(Command::new("tar").args(["-xf", "files.tar"]).current_dir(&folder))?;
    Ok(folder)
}

/// Runs the examples of all releases on this SDK and this node.
pub fn examples() -> Tally {
    releases().map(|(version, commit)| examples_of(version, commit).unwrap_or_else(|why| one(Err(why)))).sum()
}

fn examples_of(version: &str, commit: &str) -> Result<Tally, String> {
    let folder = extract(version, "examples", "examples")?;
    let mut names = example::names(&folder);
    // An example that has not changed runs as one of this tree.
    names.retain(|name| {
        git(&["diff", "--quiet", commit, "--", &format!("examples/{name}"), ":!*.md"]).is_err()
    });
    if names.is_empty() {
        return Ok(Tally::default());
    }
    let built = folder.join("target/debug");
    prepare(&folder, version, &names, &built).map_err(|error| format!("{}: {error}", folder.display()))?;
    run::run(cargo(&["build", "--quiet", "--target-dir", "target"]).current_dir(&folder))?;
    let play = |name: &String| {
        let played = example::play(&folder, &built, name, run::captured);
        one(played.map_err(|why| format!("{why}\nthe example `{name}` of {version} fails; mend the product")))
    };
    Ok(names.iter().map(play).sum())
}

/// Makes the examples in a folder a workspace that depends on this tree.
fn prepare(folder: &Path, version: &str, names: &[String], built: &Path) -> std::io::Result<()> {
    let own = fs::read_to_string(root().join("Cargo.toml"))?;
    let shared =
        &own[own.find("[workspace.package]").unwrap_or(0)..own.find("[profile.dev.").unwrap_or(own.len())];
    let shared = shared.replace("\"crates/", &format!("\"{}/crates/", root().display()));
    let members: Vec<String> = names.iter().map(|name| format!("examples/{name}")).collect();
    fs::write(
        folder.join("Cargo.toml"),
        format!("[workspace]\nresolver = \"3\"\nmembers = {members:?}\n{shared}"),
    )?;
    fs::copy(root().join("Cargo.lock"), folder.join("Cargo.lock"))?;
    for (name, old, new) in REWORDED.iter().filter(|_| version == "0.1.0") {
        let path = folder.join(format!("examples/{name}/main.rs"));
        fs::write(&path, fs::read_to_string(&path)?.replace(old, new))?;
    }
    // Examples look for the program next to themselves.
    fs::create_dir_all(built)?;
    let _ = fs::remove_file(built.join("synod"));
    std::os::unix::fs::symlink(target().join("debug/synod"), built.join("synod"))
}

/// Compares the public Rust interface with those of the last two releases; the last may be this very tree.
pub fn interface() -> Outcome {
    SEMVER.provide()?;
    let all: Vec<_> = releases().collect();
    all.last().ok_or("xtask/releases.txt is empty")?;
    all.iter().rev().take(2).try_for_each(|(version, commit)| interface_of(version, commit))
}

fn interface_of(version: &str, commit: &str) -> Outcome {
    // Below 1.0 a new minor version may break anything, so the kind of release is given.
    let mut check =
        SEMVER.command(&["--baseline-rev", commit, "--release-type", "minor", "--color", "never"]);
    check.args(PUBLIC.iter().flat_map(|name| ["--package", name]));
    let output = check.output().map_err(|error| error.to_string())?;
    let (report, progress) =
        (String::from_utf8_lossy(&output.stdout), String::from_utf8_lossy(&output.stderr));
    print!("{progress}{report}");
    let is_complete = progress.matches(" Summary ").count() == PUBLIC.len();
    if output.status.success() || is_complete && is_unnoticed(&report) {
        return Ok(());
    }
    Err(format!("the Rust interface does not pass the comparison with {version}; see the report above"))
}

/// The additions that no program of the SDK can notice, by lint and by file or item.
const UNNOTICED: [(&str, &str); 5] = [
    // Programs fill these structs with `..Default::default()`.
    ("constructible_struct_adds_field:", "synod-client/src/verbs/full/"),
    // Types of the node's log and refusals. No release of the SDK exports them.
    ("constructible_struct_adds_field:", " Envelope.tracestate "),
    ("constructible_struct_adds_field:", " Envelope.baggage "),
    ("constructible_struct_adds_field:", " Envelope.parent "),
    ("enum_variant_added:", " Reason:Cancelling "),
];

/// Whether the report has findings, and only such additions.
fn is_unnoticed(report: &str) -> bool {
    let is_allowed = |finding: &str| {
        let places = finding.split_once("Failed in:\n").map_or("", |(_, places)| places);
        let mut places = places.lines().take_while(|line| !line.is_empty()).peekable();
        places.peek().is_some()
            && places.all(|place| {
                UNNOTICED.iter().any(|(lint, what)| finding.starts_with(lint) && place.contains(what))
            })
    };
    report.contains("--- failure ") && report.split("--- failure ").skip(1).all(is_allowed)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_verb_may_get_a_field() {
        let finding = |lint: &str, file: &str| {
            format!(
                "\n--- failure {lint}: … ---\n\nFailed in:\n  field A.b in crates/synod-client/src/{file}:1\n"
            )
        };
        let grown = finding("constructible_struct_adds_field", "verbs/full/kv.rs");
        assert!(is_unnoticed(&grown) && !is_unnoticed(""));
        for broken in [
            finding("constructible_struct_adds_field", "verbs/kv.rs"),
            finding("struct_pub_field_missing", "verbs/kv.rs"),
        ] {
            assert!(!is_unnoticed(&format!("{grown}{broken}")), "{broken}");
        }
    }

    #[test]
    fn the_upgrade_notes_name_the_exceptions() {
        let page = include_str!("../../../../docs/guide/upgrading.md");
        assert!(REWORDED.iter().all(|(name, ..)| page.contains(name)));
    }
}
