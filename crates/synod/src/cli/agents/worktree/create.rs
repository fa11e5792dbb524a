//! Creates a worktree, finds it again after a move, and runs the command that prepares it.
//!
//! ```text
//!   add, without files ─▶ the files that need no filter ─▶ synod.prepare ─▶ all files
//! ```
//!
//! So the command can read `package.json`, and can provide the key without which other files cannot be checked out.

use super::{Git, Ran, WORKTREES};
use crate::cli::common::exit::Failure;
use std::fs;
use std::path::{Path, PathBuf};
use synod_client::repository::Repository;

/// The setting of git with the command that prepares a worktree.
pub const PREPARE: &str = "synod.prepare";
/// The file in git's directory of a worktree whose files are not all checked out yet.
const UNFILLED: &str = "synod-unfilled";
/// The file there with the hash of what the worktree was last prepared for.
const PREPARED: &str = "synod-prepared";
/// The file there with the ignored files and folders that the worktree had after that, each followed by a zero byte.
const PROVIDED: &str = "synod-provided";
/// The setting of git with patterns for ignored files that outlast a run of the tests.
const CACHE: &str = "synod.cache";
/// The files that list dependencies. When one changes, the command runs again.
const DEPENDENCIES: [&str; 10] = [
    "*package.json",
    "*package-lock.json",
    "*pnpm-lock.yaml",
    "*bun.lock*",
    "*yarn.lock",
    "*pyproject.toml",
    "*requirements*.txt",
    "*uv.lock",
    "*poetry.lock",
    "*Gemfile.lock",
];

impl Git {
    /// Registers this folder as a worktree with these arguments of `git worktree add`. [`Git::fill`] checks out its files.
    pub async fn add(&self, how: &[&str]) -> Result<(), Failure> {
        self.create_parent()?;
        let (repository, dir) = (self.at(&self.common), self.dir.to_string_lossy());
        repository.run(&[&["worktree", "add", "--quiet", "--no-checkout", &dir], how].concat()).await?;
        Ok(fs::write(self.own_file(UNFILLED)?, "")?)
    }

    fn create_parent(&self) -> Result<(), Failure> {
        let trees = self.trees();
        let create = || {
            let is_new = !trees.exists();
            fs::create_dir_all(&trees)?;
            rustix::fs::access(&trees, rustix::fs::Access::WRITE_OK)?;
            match is_new && Repository::find(&trees).is_some() {
                true => fs::write(trees.join(".gitignore"), "*\n"),
                false => Ok(()),
            }
        };
        create().map_err(|error| {
            Failure::fault(format!(
                "cannot create worktrees in {}: {error}; choose another folder: git config {WORKTREES} '~/worktrees'",
                trees.display()
            ))
        })
    }

    pub(super) fn own_file(&self, name: &str) -> Result<PathBuf, Failure> {
        let lost = || Failure::fault(format!("{} is no worktree any more; remove it", self.dir.display()));
        Ok(self.own_dir().ok_or_else(lost)?.join(name))
    }

    /// Checks out the files of a new worktree, also after an interruption. Returns the run of the command that prepares it, if that failed.
    pub async fn fill(&self) -> Result<Option<Ran>, Failure> {
        let unfilled = self.own_file(UNFILLED)?;
        if !unfilled.exists() {
            return Ok(None);
        }
        let mut failed = None;
        if self.setting(PREPARE).await.is_some() {
            self.run(&["read-tree", "HEAD"]).await?;
            // Git fails if there is no such file.
            let _ = self.run(&["checkout", "--quiet", "--", ":(attr:!filter)"]).await;
            failed = self.prepare().await?;
        }
        if let Err(failure) = self.run(&["reset", "--quiet", "--hard", "--no-recurse-submodules"]).await {
            return Err(failed.map_or(failure, |failed| Failure::fault(failed.told(PREPARE, &self.dir))));
        }
        fs::remove_file(unfilled)?;
        Ok(failed)
    }

    /// Runs the command that prepares the worktree, unless it has succeeded for these dependencies. Returns the run if it failed.
    pub async fn prepare(&self) -> Result<Option<Ran>, Failure> {
        let Some(line) = self.setting(PREPARE).await else { return Ok(None) };
        let listed = self.run(&[&["ls-files", "--stage", "--"], &DEPENDENCIES[..]].concat()).await?;
        // An environment of Python has its own path in it.
        let wanted = blake3::hash(format!("{line}\0{}\0{listed}", self.dir.display()).as_bytes()).to_hex();
        let mark = self.own_file(PREPARED)?;
        if fs::read_to_string(&mark).is_ok_and(|had| had == *wanted) {
            return Ok(None);
        }
        let _ = fs::remove_file(&mark);
        let log = self.own_file("synod-prepare.log")?;
        let ran = self.shell(&line, &log, self.search_paths(), std::future::pending()).await?;
        let failed = ran.filter(|ran| ran.failure.is_some());
        if failed.is_none() {
            let ignored = ["ls-files", "-z", "--others", "--ignored", "--exclude-standard", "--directory"];
            fs::write(self.own_file(PROVIDED)?, self.run(&ignored).await?)?;
            fs::write(mark, wanted.as_bytes())?;
        }
        Ok(failed)
    }

    /// Removes all files that git does not track, except for ignored ones that the worktree was prepared with, and caches.
    pub async fn clean(&self) -> Result<(), Failure> {
        let provided = fs::read_to_string(self.own_file(PROVIDED)?).ok();
        let provided = if self.setting(PREPARE).await.is_some() { provided } else { None };
        if provided.is_none() {
            let _ = fs::remove_file(self.own_file(PREPARED)?);
        }
        let (provided, cache) = (provided.unwrap_or_default(), self.setting(CACHE).await.unwrap_or_default());
        let names: Vec<&str> = provided.split_terminator('\0').collect();
        // Git also lists a folder that has only ignored files so far.
        let is_parent =
            |name: &str| name.ends_with('/') && names.iter().any(|it| *it != name && it.starts_with(name));
        let literal = |name: &str| {
            let escaped =
                name.chars().flat_map(|c| r"\*?[ ".contains(c).then_some('\\').into_iter().chain([c]));
            format!("/{}", String::from_iter(escaped))
        };
        let provided = names.iter().filter(|name| !is_parent(name)).map(|name| literal(name));
        let kept: Vec<String> = provided.chain(cache.split_whitespace().map(str::to_owned)).collect();
        self.run(&["clean", "--quiet", "-ffd"]).await?;
        let kept = kept.iter().flat_map(|pattern| ["-e", pattern]);
        self.run(&["clean", "--quiet", "-ffdx"].into_iter().chain(kept).collect::<Vec<_>>()).await.map(drop)
    }

    /// Makes this folder the worktree that it was before the repository or the folder of its worktrees was moved.
    pub fn find_again(&self) {
        for entry in fs::read_dir(self.common.join("worktrees")).into_iter().flatten().flatten() {
            let Ok(link) = fs::read_to_string(entry.path().join("gitdir")) else { continue };
            let Some(old) = entry.path().join(link.trim()).parent().map(Path::to_owned) else { continue };
            if old.file_name() != self.dir.file_name() {
                continue;
            }
            // After a copy of the repository, the old folder still belongs to the original.
            let is_ours = |dir: &Path| {
                Repository::find(dir)
                    .is_some_and(|it| it.common_dir() == self.common || !it.git_dir().exists())
            };
            let is_there = self.dir.join(".git").is_file();
            let mut dir = if is_there { &self.dir } else { &old };
            if !dir.join(".git").is_file() || !(is_there || is_ours(dir)) {
                let _ = fs::remove_dir_all(entry.path());
                continue;
            }
            // `git worktree move` refuses a worktree with submodules or a damaged index.
            if !is_there && self.create_parent().is_ok() && fs::rename(&old, &self.dir).is_ok() {
                dir = &self.dir;
            }
            // `git worktree repair` would change the original of a copied repository.
            let _ = fs::write(dir.join(".git"), format!("gitdir: {}\n", entry.path().display()));
            let _ = fs::write(entry.path().join("gitdir"), format!("{}\n", dir.join(".git").display()));
            return;
        }
    }
}
