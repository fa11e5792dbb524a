//! Runs git for landing: without hooks, without a terminal, and with a time limit.
//!
//! Unlike in [`crate::git`], filters and merge drivers of the repository run, because files are compared and checked out. To land, its tests are run anyway.

use super::{TARGET, TARGETS};
use process_wrap::std::{CommandWrap, CommandWrapper, ProcessSession};
use rustix::process::{Pid, Signal, kill_process_group};
use std::fs::File;
use std::io;
use std::path::{Path, PathBuf};
use std::process::{Command, Output, Stdio};
use std::sync::{Arc, mpsc};
use std::time::Duration;

/// Variables that would point git to another repository; they are set while a git hook runs.
pub const GIT_PLACES: [&str; 3] = ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE"];

/// Overrides settings that would run hooks, move other branches, resolve conflicts unseen, or leave commits unflushed.
const SETTINGS: [&str; 8] = [
    "core.hooksPath=/dev/null",
    "core.fsmonitor=",
    "core.fsync=committed,reference",
    "maintenance.auto=false",
    "merge.autoStash=false",
    "rebase.autoSquash=false",
    "rebase.updateRefs=false",
    "rerere.enabled=false",
];

/// The remedy for a failure, by words in git's message. Only the advice depends on them.
const REMEDIES: [(&[&str], &str); 6] = [
    (
        &["sign", "passphrase", "gpg", "failed to write commit object"],
        "git has no terminal here, so load the signing key into ssh-agent or gpg-agent",
    ),
    (
        &["terminal prompts disabled", "/dev/tty"],
        "git has no terminal here, so store the credentials with a credential helper",
    ),
    (
        &["filter"],
        "if the filter needs a key, put it into new worktrees with: git config synod.prepare COMMAND",
    ),
    (&[".lock"], "if no git runs there, remove that lock file"),
    (&["would be overwritten"], "commit, stash or remove these files"),
    (&["refs/heads/agents"], "the branches of agents are named `agents/NAME`, so rename the branch `agents`"),
];

/// How many paths one git command gets.
const PATHS_MAX: usize = 200;

/// A folder in which git runs.
#[derive(Clone, Debug)]
pub struct Checkout {
    /// The root of a worktree, or git's own directory.
    pub dir: PathBuf,
    /// Whether it is git's own directory, which git may refuse to find by itself.
    pub is_git_dir: bool,
    /// The time limit of each command.
    pub limit: Duration,
    /// A file that each command keeps open, so that a lock on it outlives this process.
    pub lock: Option<Arc<File>>,
}

/// The tracked files that git shows as changed.
#[derive(Debug, Default)]
pub struct Changes {
    /// Those that are, each after its status: `M src/lib.rs`.
    pub real: Vec<String>,
    /// Those that look modified in every checkout, because they were committed before their attributes were set.
    pub apparent: Vec<String>,
}

impl Checkout {
    /// The worktree with this root; a command may take ten minutes.
    pub fn at(dir: &Path) -> Checkout {
        Checkout { dir: dir.to_owned(), is_git_dir: false, limit: Duration::from_secs(600), lock: None }
    }

    /// The output of a command. An error has git's words, the folder, and a remedy.
    pub fn git(&self, args: &[&str]) -> Result<String, String> {
        Ok(String::from_utf8_lossy(&self.bytes(args)?).trim_end().to_owned())
    }

    /// The names in the output of a command with `-z`.
    pub fn names(&self, args: &[&str]) -> Result<Vec<String>, String> {
        let output = self.bytes(args)?;
        let names = output.split(|byte| *byte == 0).filter(|name| !name.is_empty());
        Ok(names.map(|name| String::from_utf8_lossy(name).into_owned()).collect())
    }

    /// Runs a command for these paths, which are no patterns.
    pub fn git_for(&self, args: &[&str], paths: &[String]) -> Result<Vec<String>, String> {
        let mut lines = Vec::new();
        for paths in paths.chunks(PATHS_MAX) {
            let words = [&["--literal-pathspecs"], args, &["--"]].concat();
            let words: Vec<&str> = words.into_iter().chain(paths.iter().map(String::as_str)).collect();
            lines.extend(self.git(&words)?.lines().map(str::to_owned));
        }
        Ok(lines)
    }

    /// The answer of a command that says no with the exit status 1. A git that fails in another way has not said no.
    fn holds(&self, args: &[&str]) -> Result<bool, String> {
        match self.output(args) {
            Ok(Some(output)) if output.status.code() == Some(1) => Ok(false),
            ended => self.checked(args, ended).map(|_| true),
        }
    }

    fn bytes(&self, args: &[&str]) -> Result<Vec<u8>, String> {
        self.checked(args, self.output(args))
    }

    fn checked(&self, args: &[&str], ended: io::Result<Option<Output>>) -> Result<Vec<u8>, String> {
        let is_verb = |word: &&&str| !word.starts_with('-') && !word.contains('=');
        let (verb, dir) = (args.iter().find(is_verb).unwrap_or(&""), self.dir.display());
        match ended {
            Ok(Some(output)) if output.status.success() => Ok(output.stdout),
            Ok(Some(output)) => {
                let said =
                    String::from_utf8_lossy(&output.stderr).split_whitespace().collect::<Vec<_>>().join(" ");
                let known = REMEDIES.iter().find(|(signs, _)| signs.iter().any(|sign| said.contains(sign)));
                let remedy = known.map_or("run it there to see more", |(_, remedy)| remedy);
                Err(format!("git: {said} (`git {verb}` in {dir}); {remedy}"))
            }
            Ok(None) => Err(format!(
                "`git {verb}` in {dir} did not end within {} s; if no signer or filter hangs there, raise the limit: git config synod.gitTimeout 1h",
                self.limit.as_secs()
            )),
            Err(error) => Err(format!("cannot run git in {dir}: {error}; check that both exist")),
        }
    }

    /// `None` if the time was over.
    fn output(&self, args: &[&str]) -> io::Result<Option<Output>> {
        let mut git = Command::new("git");
        git.current_dir(&self.dir).env("GIT_TERMINAL_PROMPT", "0").env("GIT_EDITOR", "true");
        if self.is_git_dir {
            git.arg("--git-dir").arg(&self.dir);
        }
        git.args(SETTINGS.iter().flat_map(|setting| ["-c", setting])).args(args);
        // With `GPG_TTY`, gpg-agent would ask on the terminal although git has none.
        for name in GIT_PLACES.into_iter().chain(["GPG_TTY"]) {
            git.env_remove(name);
        }
        git.stdin(self.lock.as_ref().map_or(Ok(Stdio::null()), |lock| lock.try_clone().map(Stdio::from))?);
        ProcessSession.pre_spawn(&mut git, &CommandWrap::with_new("git", |_| {}))?;
        let child = git.stdout(Stdio::piped()).stderr(Stdio::piped()).spawn()?;
        let (group, (tell, ended)) = (Pid::from_child(&child), mpsc::channel());
        std::thread::Builder::new().spawn(move || tell.send(child.wait_with_output()))?;
        if let Ok(output) = ended.recv_timeout(self.limit) {
            return output.map(Some);
        }
        // After SIGTERM git removes its lock files.
        let _ = kill_process_group(group, Signal::TERM);
        if ended.recv_timeout(Duration::from_secs(2)).is_err() {
            let _ = kill_process_group(group, Signal::KILL);
        }
        Ok(None)
    }

    /// The commit that a name stands for.
    pub fn commit(&self, name: &str) -> Option<String> {
        self.git(&["rev-parse", "--verify", "--quiet", "--end-of-options", &format!("{name}^{{commit}}")])
            .ok()
    }

    /// Whether the history of `tip` contains `commit`.
    pub fn contains(&self, tip: &str, commit: &str) -> bool {
        self.git(&["merge-base", "--is-ancestor", commit, tip]).is_ok()
    }

    /// Whether it is certain that the history of `tip` does not contain `commit`.
    pub(super) fn lacks(&self, tip: &str, commit: &str) -> bool {
        self.holds(&["merge-base", "--is-ancestor", commit, tip]) == Ok(false)
    }

    /// Whether `commit` exists, and has an ancestor in common with `base`.
    pub fn shares_history(&self, base: &str, commit: &str) -> Result<bool, String> {
        let name = format!("{commit}^{{commit}}");
        Ok(self.holds(&["rev-parse", "--verify", "--quiet", "--end-of-options", &name])?
            && self.holds(&["merge-base", base, commit])?)
    }

    /// A setting of git; `None` if it is missing or empty.
    pub fn setting(&self, name: &str) -> Option<String> {
        self.git(&["config", "--get", name]).ok().filter(|value| !value.is_empty())
    }

    /// The branch that work lands on, and its commit.
    pub fn target(&self) -> Result<(String, String), String> {
        let named = self.setting(TARGET);
        let names = named.as_deref().map_or(TARGETS.into(), |name| vec![name]);
        let found = |name: &&str| Some(((*name).to_owned(), self.commit(&format!("refs/heads/{name}"))?));
        names.iter().find_map(found).ok_or_else(|| match self.git(&["rev-parse", "--git-dir"]) {
            Ok(_) => {
                format!("no branch `{}`; name the target with: git config synod.target BRANCH", names[0])
            }
            Err(refusal) => refusal,
        })
    }

    /// The changes of tracked files; those of submodules only if they are wanted.
    pub fn changes(&self, with_submodules: bool) -> Result<Changes, String> {
        let status = ["status", "--porcelain", "-z", "-uno", "--no-renames", "--ignore-submodules"];
        let entries = self.names(&status[..status.len() - usize::from(with_submodules)])?;
        let mut changes = Changes::default();
        if entries.iter().any(|entry| entry.starts_with(" M")) {
            changes.apparent = self.unedited()?;
            changes.apparent.sort_unstable();
        }
        let is_apparent = |entry: &str| {
            entry.strip_prefix(" M ").is_some_and(|name| changes.apparent.binary_search(&name.into()).is_ok())
        };
        let real = entries.iter().filter(|entry| !is_apparent(entry)).map(|entry| entry.trim().to_owned());
        Ok(Changes { real: real.collect(), ..changes })
    }

    /// Files that differ from the index although they have its mode and exactly its bytes, or those that a checkout writes.
    fn unedited(&self) -> Result<Vec<String>, String> {
        // `:MODE MODE BLOB BLOB STATUS`, and the name.
        let raw = self.names(&["diff-files", "--raw", "-z", "--no-abbrev", "--diff-filter=M"])?;
        let files = raw.chunks_exact(2).filter_map(|pair| match pair[0].split(' ').collect::<Vec<_>>()[..] {
            [old, new, blob, ..] if old.ends_with(new) && new.starts_with("100") => {
                Some((pair[1].clone(), blob))
            }
            _ => None,
        });
        let (names, blobs): (Vec<String>, Vec<&str>) = files.unzip();
        let hashes = self.git_for(&["hash-object", "--no-filters"], &names)?;
        let is_as_written = |name: &str| {
            let written = self.bytes(&["cat-file", "--filters", &format!(":0:{name}")]);
            written
                .is_ok_and(|written| std::fs::read(self.dir.join(name)).is_ok_and(|found| found == written))
        };
        let (mut unedited, mut is_edited) = (Vec::new(), false);
        for (name, (blob, hash)) in names.into_iter().zip(blobs.into_iter().zip(hashes)) {
            // One edited file decides for every caller, so the slow comparison ends with it.
            match blob == hash || !is_edited && is_as_written(&name) {
                true => unedited.push(name),
                false => is_edited = true,
            }
        }
        Ok(unedited)
    }
}

#[test]
fn a_git_that_fails_proves_nothing_about_a_history() {
    let dir = tempfile::tempdir().unwrap();
    let checkout = Checkout::at(dir.path());
    let commit = |name| {
        let author = ["-c", "user.name=a", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"];
        checkout
            .git(&[&author[..], &["commit", "--allow-empty", "--no-verify", "-m", name]].concat())
            .unwrap();
        checkout.commit("HEAD").unwrap()
    };
    checkout.git(&["init"]).unwrap();
    let (first, second) = (commit("first"), commit("second"));
    assert!(checkout.lacks(&first, &second) && !checkout.lacks(&second, &first));
    std::fs::remove_file(dir.path().join(".git/objects").join(&second[..2]).join(&second[2..])).unwrap();
    assert!(!checkout.lacks(&first, &second));
}
