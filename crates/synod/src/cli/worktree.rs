//! Git commands for `land` and `keep`, and the worktrees that they create next to a repository, in `NAME.worktrees`.
//!
//! Unlike [`synod_client::git`], filters and merge drivers of the repository run, because files are checked out. Hooks do not.

use super::exit::Failure;
use super::group::FileLock;
use std::path::{Path, PathBuf};
use std::process::Stdio;
use synod_client::land::{SUBMITTED, TARGET, TARGETS};
use synod_client::repository::Repository;
use tokio::process::Command;

/// References with this prefix and a submitted commit point to what its last rebase made of it.
pub const REBASED: &str = "refs/synod/rebased/";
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

/// Runs git in one worktree.
#[derive(Clone)]
pub struct Git {
    /// The root of the worktree.
    pub dir: PathBuf,
    /// Git's directory for the whole repository.
    pub common: PathBuf,
    /// Held by each command, which runs to its end even if this process is killed.
    pub lock: Option<FileLock>,
}

impl Git {
    /// The worktree that contains this folder.
    pub fn of(folder: &Path) -> Result<Git, Failure> {
        let found = Repository::find(folder).ok_or_else(|| {
            Failure::usage(format!("{} is not in a git repository; change to one", folder.display()))
        })?;
        Ok(Git { dir: found.root().into(), common: found.common_dir().into(), lock: None })
    }

    /// Another worktree of the same repository.
    pub fn at(&self, dir: impl Into<PathBuf>) -> Git {
        Git { dir: dir.into(), ..self.clone() }
    }

    /// The worktree of this name next to the repository; it may not exist yet.
    pub fn sibling(&self, name: &str) -> Git {
        let main = self.common.parent().filter(|_| self.common.ends_with(".git")).unwrap_or(&self.common);
        let mut folder = main.as_os_str().to_owned();
        folder.push(".worktrees");
        self.at(Path::new(&folder).join(name))
    }

    /// Git's directory for this worktree; `None` unless the folder is the root of a worktree of this repository.
    pub fn own_dir(&self) -> Option<PathBuf> {
        let (found, dir) = (Repository::find(&self.dir)?, self.dir.canonicalize().ok()?);
        (found.root() == dir && found.common_dir() == self.common).then(|| found.git_dir().into())
    }

    /// The output of a command; an error with git's message if it fails.
    pub async fn run(&self, args: &[&str]) -> Result<String, Failure> {
        let mut git = Command::new("git");
        git.current_dir(&self.dir).args(SETTINGS.iter().flat_map(|setting| ["-c", setting])).args(args);
        for name in GIT_PLACES {
            git.env_remove(name);
        }
        git.stdin(self.lock.as_ref().map_or(Ok(Stdio::null()), FileLock::share)?);
        let output = git.process_group(0).output().await;
        let output = output
            .map_err(|error| Failure::fault(format!("cannot run git in {}: {error}", self.dir.display())))?;
        if output.status.success() {
            return Ok(String::from_utf8_lossy(&output.stdout).trim_end().to_owned());
        }
        let message = String::from_utf8_lossy(&output.stderr);
        Err(Failure::fault(format!("git: {}", message.split_whitespace().collect::<Vec<_>>().join(" "))))
    }

    /// The commit that a name stands for.
    pub async fn commit(&self, name: &str) -> Option<String> {
        self.run(&["rev-parse", "--verify", "--quiet", &format!("{name}^{{commit}}")]).await.ok()
    }

    /// Whether the history of `tip` contains `commit`.
    pub async fn contains(&self, tip: &str, commit: &str) -> bool {
        self.run(&["merge-base", "--is-ancestor", commit, tip]).await.is_ok()
    }

    /// A setting of git; `None` if it is missing or empty.
    pub async fn setting(&self, name: &str) -> Option<String> {
        self.run(&["config", "--get", name]).await.ok().filter(|value| !value.is_empty())
    }

    /// The branch that work lands on, and its commit.
    pub async fn target(&self) -> Result<(String, String), Failure> {
        let named = self.setting(TARGET).await;
        let names = named.as_deref().map_or(TARGETS.into(), |name| vec![name]);
        for name in &names {
            if let Some(commit) = self.commit(&format!("refs/heads/{name}")).await {
                return Ok(((*name).to_owned(), commit));
            }
        }
        Err(Failure::usage(format!(
            "no branch `{}`; name the target with: git config synod.target BRANCH",
            names[0]
        )))
    }

    /// Prepares the worktree of an agent, on the branch `agents/NAME`. It moves to the target unless it has work that was not submitted.
    ///
    /// Returns its folder, and what the agent must know about its state.
    pub async fn for_agent(&self, name: &str) -> Result<(PathBuf, String), Failure> {
        let (own, branch) = (self.sibling(name), format!("agents/{name}"));
        let (target_name, target) = self.target().await?;
        if self.commit(&format!("refs/heads/{branch}")).await.is_none() {
            self.run(&["branch", &branch, &target]).await?;
        }
        if own.own_dir().is_none() {
            // Git still lists a worktree whose folder was deleted.
            let dir = own.dir.to_string_lossy();
            let _ = self.run(&["worktree", "remove", &dir]).await;
            self.run(&["worktree", "add", "--quiet", &dir, &branch]).await?;
        }
        let unfinished = format!(
            "Your worktree has unfinished work of an earlier turn. Unless your task continues it, first commit it to a new branch, then run `git switch -C {branch} {target_name}`.\n"
        );
        if !(own.run(&["status", "--porcelain", "-uno", "--ignore-submodules"]).await?.is_empty()
            && own.is_submitted("HEAD", &target).await
            && own.is_submitted(&branch, &target).await)
        {
            return Ok((own.dir, unfinished));
        }
        let may_have_work = own.has_other_submodules().await;
        // Git refuses during a rebase, if it would overwrite a file, or if a killed git has left its lock.
        if let Err(failure) =
            own.run(&["switch", "--quiet", "--no-overwrite-ignore", "-C", &branch, &target]).await
        {
            return Ok((
                own.dir,
                format!("{unfinished}That command has just failed with {}\n", failure.text),
            ));
        }
        if !may_have_work && own.has_other_submodules().await {
            let _ = own.run(&["submodule", "update", "--quiet", "--checkout", "--recursive"]).await;
        }
        let mut advice = String::new();
        if !own.run(&["ls-files", "--others", "--exclude-standard"]).await?.is_empty() {
            advice = unfinished;
        }
        if own.has_other_submodules().await {
            advice.push_str("A submodule is at another commit than the branch names. Unless you mean that, run `git submodule update --recursive` before you commit.\n");
        }
        Ok((own.dir, advice))
    }

    /// Whether a submodule is at another commit than the index names, which `git add -A` would record.
    async fn has_other_submodules(&self) -> bool {
        self.dir.join(".gitmodules").exists()
            && self
                .run(&["submodule", "status"])
                .await
                .is_ok_and(|all| all.lines().any(|it| it.starts_with('+')))
    }

    async fn is_submitted(&self, name: &str, target: &str) -> bool {
        let Some(commit) = self.commit(name).await else { return false };
        self.contains(target, &commit).await || self.commit(&format!("{SUBMITTED}{commit}")).await.is_some()
    }
}
