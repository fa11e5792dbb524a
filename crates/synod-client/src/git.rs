//! Runs git so that a repository cannot start programs through it.
//!
//! A repository that was unpacked or copied has its own configuration, and several settings name programs.
//! All git calls of this crate, except those that [land](crate::land) a branch, are made here, with these settings turned off:
//!
//! | setting | value here |
//! |---|---|
//! | `core.fsmonitor`, `core.hooksPath` | empty |
//! | `core.pager` | `--no-pager` |
//! | `filter.*` of the repository | empty; filters of the user, such as LFS, stay |
//! | `diff.external`, `diff.*.command`, `diff.*.textconv` | `--no-ext-diff`, `--no-textconv` |
//! | `core.sshCommand`, remote helpers (a partial clone fetches missing objects) | no protocol is allowed |
//! | all of these in submodules | git does not look into their worktrees |

use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::path::Path;
use std::process::{Command, Stdio};

/// A git command with this subcommand in this directory; the caller adds arguments.
///
/// Variables of the environment such as `GIT_DIR` and `GIT_INDEX_FILE` stay in effect.
pub fn git(dir: &Path, verb: &str) -> Command {
    git_with(dir, &[], verb)
}

/// Like [`git`], with settings such as `log.showRoot=true`.
pub fn git_with(dir: &Path, settings: &[&str], verb: &str) -> Command {
    let mut git = quiet(dir);
    git.args(settings.iter().flat_map(|setting| ["-c", setting]));
    // Filter names can contain `=`, which `-c` cannot express, so these settings go through the environment.
    let own = std::env::var("GIT_CONFIG_COUNT").ok().and_then(|count| count.parse().ok()).unwrap_or(0);
    let off = filters(dir).into_iter().flat_map(|filter| {
        let key = move |last: &str| format!("{filter}.{last}");
        [(key("clean"), ""), (key("smudge"), ""), (key("process"), ""), (key("required"), "false")]
    });
    let mut count: usize = own;
    for (key, value) in off {
        git.env(format!("GIT_CONFIG_KEY_{count}"), key);
        git.env(format!("GIT_CONFIG_VALUE_{count}"), value);
        count += 1;
    }
    if count > own {
        git.env("GIT_CONFIG_COUNT", count.to_string());
    }
    git.arg(verb);
    match verb {
        "diff" | "log" => git.args(["--no-ext-diff", "--no-textconv"]),
        "status" => git.arg("--ignore-submodules=dirty"),
        _ => &mut git,
    };
    git
}

/// The output of `git config`, which starts no programs.
pub fn config<S: AsRef<OsStr>>(dir: &Path, words: impl IntoIterator<Item = S>) -> Vec<u8> {
    let mut git = Command::new("git");
    git.current_dir(dir).arg("--no-pager").arg("config").args(words).stdin(Stdio::null());
    git.output().map(|said| said.stdout).unwrap_or_default()
}

fn quiet(dir: &Path) -> Command {
    let mut git = Command::new("git");
    // Without optional locks it neither blocks another git nor runs the post-index-change hook.
    git.current_dir(dir).env("GIT_OPTIONAL_LOCKS", "0");
    git.env("GIT_ALLOW_PROTOCOL", "none").env("GIT_NO_LAZY_FETCH", "1");
    git.args(["--no-pager", "-c", "core.fsmonitor=", "-c", "core.hooksPath=/dev/null"]);
    git
}

/// The filters that the repository itself configures, such as `filter.x`.
fn filters(dir: &Path) -> BTreeSet<String> {
    let programs = r"^filter\..*\.(clean|smudge|process)$";
    let said = config(dir, ["-z", "--show-scope", "--name-only", "--get-regexp", programs]);
    let words: Vec<_> = said.split(|byte| *byte == 0).map(String::from_utf8_lossy).collect();
    let own = words.chunks_exact(2).filter(|pair| matches!(&*pair[0], "local" | "worktree"));
    own.filter_map(|pair| Some(pair[1].rsplit_once('.')?.0.to_owned())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::fs;
    use std::os::unix::fs::PermissionsExt;

    fn say(dir: &Path, words: &[&str]) {
        let who =
            ["-c", "user.name=heron", "-c", "user.email=heron@example.com", "-c", "core.hooksPath=/dev/null"];
        let done = Command::new("git").current_dir(dir).args(who).args(words).output().unwrap();
        assert!(done.status.success(), "{words:?}: {}", String::from_utf8_lossy(&done.stderr));
    }

    #[test]
    fn no_program_of_the_repository_runs() {
        let home = tempfile::tempdir().unwrap();
        let (dir, ran) = (home.path().join("cloned"), home.path().join("ran"));
        fs::create_dir(&dir).unwrap();
        let program = home.path().join("program");
        fs::write(&program, format!("#!/bin/sh\necho \"$0 $*\" >> '{}'\ncat\n", ran.display())).unwrap();
        fs::set_permissions(&program, fs::Permissions::from_mode(0o755)).unwrap();
        say(&dir, &["init", "-q"]);
        fs::write(dir.join("a.txt"), "one\n").unwrap();
        fs::write(dir.join(".gitattributes"), "*.txt filter=x=y diff=z\n").unwrap();
        say(&dir, &["add", "."]);
        say(&dir, &["commit", "-q", "-m", "One"]);
        fs::create_dir_all(dir.join(".git/hooks")).unwrap();
        fs::copy(&program, dir.join(".git/hooks/post-index-change")).unwrap();
        let program = program.to_str().unwrap();
        for name in [
            "core.fsmonitor",
            "core.pager",
            "core.sshCommand",
            "diff.external",
            "diff.z.command",
            "diff.z.textconv",
            "filter.x=y.clean",
            "filter.x=y.process",
        ] {
            say(&dir, &["config", name, program]);
        }
        say(&dir, &["config", "filter.x=y.required", "true"]);
        fs::write(dir.join("a.txt"), "two\n").unwrap();
        for (verb, words, says) in [
            ("status", &["--porcelain=v1", "-z"][..], " M a.txt"),
            ("diff", &["--stat", "-p"], "+two"),
            ("log", &["-p", "--numstat"], "+one"),
            ("rev-parse", &["--git-path", "hooks"], ""),
        ] {
            let said = git(&dir, verb).args(words).output().unwrap();
            let (out, err) = (String::from_utf8_lossy(&said.stdout), String::from_utf8_lossy(&said.stderr));
            assert!(said.status.success() && out.contains(says), "{verb}: {out} {err}");
            assert!(!ran.exists(), "{verb} ran: {}", fs::read_to_string(&ran).unwrap());
        }
        // Plain git runs the programs, so the test would notice them.
        let _ = Command::new("git").current_dir(&dir).args(["status"]).output().unwrap();
        assert!(ran.exists());
    }
}
