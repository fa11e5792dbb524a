//! Queries git for staged and changed files.
//!
//! Git gets the environment of the hook (`GIT_DIR`, `GIT_INDEX_FILE`, `-C`), so that `git commit --only` and linked worktrees work.
//! Directories and submodules that the user's configuration excludes from a diff are included.
//! No program that the repository configures is run (see [`synod_client::git`]). Changes within a submodule belong to its own repository.
//! Renames are not detected, so that a rename appears as a deletion and an addition, with both names.

use crate::cli::common::exit::Failure;
use std::path::Path;

/// The files that a commit would change now, relative to the root.
///
/// During a merge, files that are taken over unchanged from the other side are left out: they were committed there, under the locks of that time.
pub fn staged(here: &Path) -> Result<Vec<String>, Failure> {
    let diff = ["--cached", "--name-only", "--no-renames", "--no-relative", "--ignore-submodules=none", "-z"];
    let mut names = names(&git(here, "diff", &diff)?);
    for other in merging(here) {
        let diff: Vec<&str> = diff.into_iter().chain([&*other]).collect();
        let theirs: Vec<String> = self::names(&git(here, "diff", &diff)?);
        names.retain(|name| theirs.contains(name));
    }
    Ok(names)
}

/// The commits that are being merged.
fn merging(here: &Path) -> Vec<String> {
    let path = git(here, "rev-parse", &["--git-path", "MERGE_HEAD"]).unwrap_or_default();
    let path = String::from_utf8_lossy(&path).trim().to_owned();
    let text = std::fs::read_to_string(here.join(path)).unwrap_or_default();
    text.lines().map(str::trim).filter(|line| !line.is_empty()).map(str::to_owned).collect()
}

/// The files in the worktree that differ from the last commit, including new but not ignored files; empty outside of a repository.
pub fn changed(root: &Path) -> Result<Vec<String>, Failure> {
    if !root.join(".git").exists() {
        return Ok(Vec::new());
    }
    let status = ["--porcelain=v1", "-z", "--untracked-files=all", "--no-renames"];
    let text = git(root, "status", &status)?;
    // Each entry is `XY NAME`.
    Ok(names(&text).iter().filter_map(|line| line.get(3..).map(str::to_owned)).collect())
}

fn names(text: &[u8]) -> Vec<String> {
    let parts = text.split(|byte| *byte == 0).filter(|part| !part.is_empty());
    parts.map(|part| String::from_utf8_lossy(part).into_owned()).collect()
}

fn git(here: &Path, verb: &str, words: &[&str]) -> Result<Vec<u8>, Failure> {
    let said = synod_client::git::git(here, verb).args(words).output();
    let said = said.map_err(|error| Failure::fault(format!("cannot start git: {error}")))?;
    match said.status.success() {
        true => Ok(said.stdout),
        false => {
            let why = String::from_utf8_lossy(&said.stderr).trim().to_owned();
            Err(Failure::fault(format!("git failed: {why}")))
        }
    }
}
