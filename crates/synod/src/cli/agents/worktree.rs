//! Git for `land` and `keep`, and the worktrees that they create: next to a repository in `NAME.worktrees`, or where `synod.worktrees` says.
//!
//! Modules: `create` makes, repairs and prepares a worktree · `agent` that of an agent · `shell` runs a command in one · `paths` keeps that command from using the code of another.

mod agent;
mod create;
mod paths;
mod shell;

pub use create::PREPARE;
pub use shell::Ran;

use crate::cli::common::exit::Failure;
use crate::cli::common::group::FileLock;
use crate::cli::verbs::words::duration;
use std::path::{Path, PathBuf};
use std::time::Duration;
use synod_client::land::Checkout;
use synod_client::repository::Repository;

/// The setting of git that names the folder of the worktrees.
pub const WORKTREES: &str = "synod.worktrees";
/// The file below git's directory that names the main checkout. Git does not know it if the two are separate.
const MAIN: &str = "synod/checkout";

/// Runs git in one worktree.
#[derive(Clone)]
pub struct Git {
    /// The root of the worktree.
    pub dir: PathBuf,
    /// Git's directory for the whole repository.
    pub common: PathBuf,
    /// Held by each command, which runs to its end even if this process is killed.
    pub lock: Option<FileLock>,
    /// The folder of the worktrees, if a setting names it.
    trees: Option<PathBuf>,
    limit: Duration,
}

impl Git {
    /// The worktree that contains this folder.
    pub fn of(folder: &Path) -> Result<Git, Failure> {
        let found = Repository::find(folder).ok_or_else(|| {
            Failure::usage(format!("{} is not in a git repository; change to one", folder.display()))
        })?;
        let (checkout, common) = (Checkout::at(found.root()), found.common_dir().to_owned());
        if found.git_dir() == common && common.parent() != Some(found.root()) {
            let _ = std::fs::create_dir_all(common.join("synod"));
            let _ = std::fs::write(common.join(MAIN), found.root().as_os_str().as_encoded_bytes());
        }
        let limit =
            checkout.setting("synod.gitTimeout").map_or(Some(checkout.limit), |limit| duration(&limit));
        let limit = limit.ok_or_else(|| {
            Failure::usage(
                "synod.gitTimeout is not valid; set it, for example: git config synod.gitTimeout 10m",
            )
        })?;
        let trees = checkout.git(&["config", "--type=path", "--get", WORKTREES]).ok();
        let trees = trees.filter(|trees| !trees.is_empty()).map(PathBuf::from);
        Ok(Git { dir: checkout.dir, common, lock: None, trees, limit })
    }

    /// Another worktree of the same repository.
    pub fn at(&self, dir: impl Into<PathBuf>) -> Git {
        Git { dir: dir.into(), ..self.clone() }
    }

    /// The root of the main checkout; `None` if the repository is bare, or if it is unknown.
    pub fn main_checkout(&self) -> Option<PathBuf> {
        let noted = std::fs::read_to_string(self.common.join(MAIN)).ok().map(PathBuf::from);
        let mut roots = self.common.parent().map(Path::to_owned).into_iter().chain(noted);
        roots.find(|root| self.at(root).own_dir().as_ref() == Some(&self.common))
    }

    /// The folder of the worktrees; it may not exist yet.
    pub fn trees(&self) -> PathBuf {
        if let Some(trees) = &self.trees {
            let root = self.main_checkout().unwrap_or_else(|| self.common.clone());
            return Repository::find(&root)
                .map_or_else(|| root.join(trees), |found| found.target(&root.join(trees)));
        }
        let main = self.common.parent().filter(|_| self.common.ends_with(".git")).unwrap_or(&self.common);
        let mut folder = main.as_os_str().to_owned();
        folder.push(".worktrees");
        folder.into()
    }

    /// The worktree of this name; it may not exist yet.
    pub fn sibling(&self, name: &str) -> Git {
        self.at(self.trees().join(name))
    }

    /// Git's directory for this worktree; `None` unless the folder is the root of a worktree of this repository.
    pub fn own_dir(&self) -> Option<PathBuf> {
        let (found, dir) = (Repository::find(&self.dir)?, self.dir.canonicalize().ok()?);
        (found.root() == dir && found.common_dir() == self.common).then(|| found.git_dir().into())
    }

    /// Does some work with git on a thread of its own, for which this process does not wait at its end.
    pub async fn with<T: Send + 'static>(
        &self,
        work: impl FnOnce(&Checkout) -> Result<T, String> + Send + 'static,
    ) -> Result<T, Failure> {
        let (dir, lock) = (self.dir.clone(), self.lock.as_ref().map(FileLock::file));
        let checkout = Checkout { is_git_dir: dir == self.common, dir, limit: self.limit, lock };
        let (tell, done) = tokio::sync::oneshot::channel();
        std::thread::Builder::new().spawn(move || tell.send(work(&checkout)).is_ok())?;
        done.await.map_err(|_| Failure::fault("the thread that runs git has failed"))?.map_err(Failure::fault)
    }

    /// The output of a command; an error with git's message if it fails.
    pub async fn run(&self, args: &[&str]) -> Result<String, Failure> {
        let args: Vec<String> = args.iter().map(|arg| (*arg).to_owned()).collect();
        self.with(move |checkout| checkout.git(&args.iter().map(String::as_str).collect::<Vec<_>>())).await
    }

    /// The commit that a name stands for.
    pub async fn commit(&self, name: &str) -> Option<String> {
        let name = name.to_owned();
        self.with(move |checkout| Ok(checkout.commit(&name))).await.ok()?
    }

    /// Whether the history of `tip` contains `commit`.
    pub async fn contains(&self, tip: &str, commit: &str) -> bool {
        self.run(&["merge-base", "--is-ancestor", commit, tip]).await.is_ok()
    }

    /// A setting of git; `None` if it is missing or empty.
    pub async fn setting(&self, name: &'static str) -> Option<String> {
        self.with(move |checkout| Ok(checkout.setting(name))).await.ok()?
    }

    /// The branch that work lands on, and its commit.
    pub async fn target(&self) -> Result<(String, String), Failure> {
        self.with(Checkout::target).await.map_err(|failure| Failure::usage(failure.text))
    }

    /// Runs a command that makes commits, also on a machine where git has no user.
    pub async fn committing(&self, args: &[&str]) -> Result<String, Failure> {
        let committer: &[&str] = match self.run(&["var", "GIT_COMMITTER_IDENT"]).await {
            Ok(_) => &[],
            Err(_) => &["-c", "user.name=synod land", "-c", "user.email=synod@localhost"],
        };
        self.run(&[committer, args].concat()).await
    }
}
