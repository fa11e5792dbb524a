//! The lander's worktree: rebases and tests happen here, on a detached head, so that no branch of an owner is changed.

use super::settings::Settings;
use crate::cli::agents::worktree::{Git, PREPARE, Ran};
use crate::cli::common::exit::Failure;
use crate::cli::common::group::FileLock;
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use synod_client::land::{Own, REBASED};

/// The name of the worktree. That of an agent cannot contain the dot.
const NAME: &str = "synod.land";

/// The result of putting a branch on top of a commit.
pub enum Stacked {
    /// The new commit, the files in which it differs from the old one, and the commits that were left out because a person has taken them off the target.
    Clean { tip: String, files: Vec<String>, left_out: Vec<String> },
    /// The files with conflicts, and the conflicts as a diff.
    Conflict { files: Vec<String>, diff: String },
    /// A merge would bring back these commits.
    Revives(Vec<String>),
}

/// The worktree. Only the process with its lock uses it.
pub struct Tree {
    /// Git for the repository, which outlasts any worktree.
    pub repository: Git,
    git: Git,
}

impl Tree {
    /// Takes the worktree; `None` while another lander has it, or a program that a killed one has started.
    pub fn take(git: &Git) -> Result<Option<Tree>, Failure> {
        Ok(FileLock::take(&git.common.join("synod/land.lock"))?.map(|lock| {
            let mut repository = git.at(&git.common);
            repository.lock = Some(lock);
            Tree { git: repository.sibling(NAME), repository }
        }))
    }

    /// Its folder.
    pub fn dir(&self) -> &Path {
        &self.git.dir
    }

    /// Makes the files those of a commit.
    async fn check_out(&self, commit: &str) -> Result<(), Failure> {
        if self.git.own_dir().is_none() {
            self.git.find_again();
        }
        let is_usable = self.git.own_dir().is_some_and(|own| !own.join("rebase-merge").exists());
        if !is_usable || self.switch(commit).await.is_err() {
            // It is new, or a crash has left it in an unknown state.
            let _ = fs::remove_dir_all(&self.git.dir);
            self.git.add(&["--force", "--force", "--detach", commit]).await?;
        }
        // If the command that prepares it fails, it runs again before the tests.
        self.git.fill().await?;
        // A new worktree inherits this, and the tests would not see all files.
        if self.git.run(&["config", "--bool", "core.sparseCheckout"]).await.is_ok_and(|is| is == "true") {
            self.git.run(&["sparse-checkout", "disable"]).await?;
        }
        self.git.clean().await
    }

    async fn switch(&self, commit: &str) -> Result<(), Failure> {
        let commit = commit.to_owned();
        let switched = self.git.with(move |checkout| {
            let listed = checkout.names(&["ls-files", "-v", "-z"])?;
            let hidden: Vec<String> =
                listed.iter().filter_map(|it| it.strip_prefix("h ")).map(str::to_owned).collect();
            checkout.git_for(&["update-index", "--no-assume-unchanged"], &hidden)?;
            // Python takes its cache for a file of the same size that has changed within the same second.
            let modules = listed.iter().filter(|it| it.ends_with(".py")).filter_map(|it| it.get(2..));
            let caches: BTreeSet<_> =
                modules.map(|it| checkout.dir.join(it).with_file_name("__pycache__")).collect();
            caches.iter().for_each(|cache| drop(fs::remove_dir_all(cache)));
            checkout.git(&["checkout", "--quiet", "--force", "--detach", &commit]).map(drop)
        });
        switched.await
    }

    /// What a commit adds to `base`.
    pub async fn own(&self, target: &str, base: &str, commit: &str) -> Result<Own, Failure> {
        let [target, base, commit] = [target, base, commit].map(str::to_owned);
        self.repository.with(move |checkout| checkout.own(&target, &base, &commit)).await
    }

    /// Puts the own commits of a branch on top of `base`.
    pub async fn stack(
        &self,
        target: &str,
        base: &str,
        commit: &str,
        branch: &str,
    ) -> Result<Stacked, Failure> {
        let mut own = self.own(target, base, commit).await?;
        let is = |other: &Option<String>| other.as_deref() == Some(commit);
        // A commit that was taken off the target and is submitted itself is meant to come back.
        let (is_wanted_back, is_published) = (is(&own.fork), is(&own.published));
        if is(&own.landed) || own.commits.is_empty() && !is_wanted_back && !is_published {
            return Ok(Stacked::Clean { tip: base.to_owned(), files: Vec::new(), left_out: Vec::new() });
        }
        if is_wanted_back {
            own = Own { start: own.landed.clone(), has_merges: true, ..Own::default() };
        }
        // A rebase drops merge commits, and with them the conflicts that their author has resolved.
        let merges = own.has_merges || is_published;
        if merges && !own.removed.is_empty() {
            return Ok(Stacked::Revives(own.removed));
        }
        let start = own.start.as_deref().unwrap_or(base);
        let mut conflict = None;
        let tip =
            if own.fork.is_none() && own.landed.is_none() && self.repository.contains(commit, base).await {
                commit.to_owned()
            } else {
                let rebase = ["rebase", "--quiet", "--merge", "--onto", base, start];
                let rebased = if merges { None } else { Some(self.apply(commit, &rebase).await) };
                conflict = match rebased {
                    // Git cannot rebase a change of a file that always looks modified.
                    Some(Err((_, true))) if own.start.is_none() => {
                        self.merge_in(base, commit, branch, &own).await?
                    }
                    Some(rebased) => rebased.map_err(|(failure, _)| failure)?,
                    None => self.merge_in(base, commit, branch, &own).await?,
                };
                self.git.run(&["rev-parse", "HEAD"]).await?
            };
        if let Some(conflict) = conflict {
            return Ok(conflict);
        }
        self.repository.run(&["update-ref", &format!("{REBASED}{commit}"), &tip]).await?;
        let files = names(&self.repository, &format!("{base}..{tip}")).await?;
        Ok(Stacked::Clean { files, tip, left_out: own.removed })
    }

    async fn merge_in(
        &self,
        base: &str,
        commit: &str,
        branch: &str,
        own: &Own,
    ) -> Result<Option<Stacked>, Failure> {
        let (joined, message) = (self.joined(base, own).await?, format!("Merge branch '{branch}'"));
        let merge = ["merge", "--quiet", "--ff", "-m", &message, commit];
        self.apply(joined.as_deref().unwrap_or(base), &merge).await.map_err(|(failure, _)| failure)
    }

    /// Runs a rebase or a merge from this commit, and returns its conflict. An error tells whether files always look modified.
    async fn apply(&self, start: &str, step: &[&str]) -> Result<Option<Stacked>, (Failure, bool)> {
        let plain = |failure| (failure, false);
        self.check_out(start).await.map_err(plain)?;
        // Git works only in a clean worktree, and has no objection to a file that is missing and assumed to be unchanged.
        let hide = self.git.with(|checkout| {
            let files = checkout.changes(false)?.apparent;
            checkout.git_for(&["update-index", "--assume-unchanged"], &files)?;
            files.iter().for_each(|file| drop(fs::remove_file(checkout.dir.join(file))));
            Ok(files)
        });
        let mut hidden = hide.await.map_err(plain)?;
        let Err(mut failure) = self.git.committing(step).await else { return Ok(None) };
        let files = names(&self.git, "--diff-filter=U").await.map_err(plain)?;
        let diff =
            self.git.run(&["diff", "--no-color", "--no-ext-diff", "--diff-filter=U"]).await.map_err(plain)?;
        hidden.extend(self.git.with(|checkout| checkout.changes(false)).await.unwrap_or_default().apparent);
        let _ = self.git.run(&[step[0], "--abort"]).await;
        if !files.is_empty() {
            return Ok(Some(Stacked::Conflict { files, diff }));
        }
        if let Some(file) = hidden.first() {
            failure.text +=
                &format!("; {file} always looks modified, which `git add --renormalize .` and a commit mend");
        }
        Err((failure, !hidden.is_empty()))
    }

    /// If a part of a branch has landed under other hashes: `base` with that part as a second parent.
    ///
    /// The branch has to be merged with this. A merge with `base` itself would bring back what the branch has taken back since.
    pub async fn joined(&self, base: &str, own: &Own) -> Result<Option<String>, Failure> {
        let Some(landed) = &own.landed else { return Ok(None) };
        let (message, tree) = ("Record commits that have landed", format!("{base}^{{tree}}"));
        let joined = self
            .repository
            .committing(&["commit-tree", "-m", message, "-p", base, "-p", landed, &tree])
            .await?;
        self.repository.run(&["update-ref", &format!("refs/synod/joined/{joined}"), &joined]).await?;
        Ok(Some(joined))
    }

    /// Tests exactly this commit. `None` if `interrupted` resolves first.
    pub async fn test(
        &self,
        commit: &str,
        settings: &Settings,
        interrupted: impl Future<Output = ()>,
    ) -> Result<Option<Ran>, Failure> {
        self.check_out(commit).await?;
        let mut interrupted = std::pin::pin!(interrupted);
        let failed = tokio::select! {
            failed = self.git.prepare() => failed?,
            () = &mut interrupted => return Ok(None),
        };
        if let Some(failed) = failed {
            return Ok(Some(Ran {
                failure: failed.failure.map(|why| format!("{PREPARE}, {why}")),
                ..failed
            }));
        }
        let (log, variables) =
            (self.git.common.join("synod/land.log"), self.git.own_code(&settings.test).await?);
        let Some(mut ran) = self.git.shell(&settings.test, &log, variables, interrupted).await? else {
            return Ok(None);
        };
        if ran.failure.is_none() {
            // Then they have passed on other files than those that would be merged.
            let mut changed = self.git.with(|checkout| checkout.changes(false)).await?.real;
            changed.extend(
                names(&self.git, &format!("{commit}..HEAD")).await?.iter().map(|file| format!("M {file}")),
            );
            let file = changed.first().and_then(|change| Some(change.split_once(' ')?.1.trim_start()));
            ran.failure = file.map(|file| format!("they changed the tracked file {file}"));
        }
        Ok(Some(ran))
    }

    /// Moves the target to `tip`; false if it has moved since the settings were read.
    pub async fn merge(&self, Settings { target, base, .. }: &Settings, tip: &str) -> Result<bool, Failure> {
        let (git, name) = (&self.repository, format!("refs/heads/{target}"));
        if git.commit(&name).await.as_ref() != Some(base) {
            return Ok(false);
        }
        // `git rebase --abort` would set the target back.
        let linked = fs::read_dir(git.common.join("worktrees")).into_iter().flatten().flatten();
        let dirs = linked.map(|entry| entry.path()).chain([git.common.clone()]);
        let mut rebased = dirs
            .flat_map(|dir| ["rebase-merge/head-name", "rebase-apply/head-name"].map(|file| dir.join(file)));
        if rebased.any(|file| fs::read_to_string(file).is_ok_and(|head| head.trim() == name)) {
            return Err(Failure::refused("it is being rebased; finish or abort that"));
        }
        match self.checkout_of(&name).await? {
            // The files of its worktree follow; git refuses if that would overwrite changes.
            Some(shown) => {
                shown
                    .run(&["merge", "--quiet", "--ff-only", "--no-squash", "--no-overwrite-ignore", tip])
                    .await?
            }
            None => git.run(&["update-ref", "--create-reflog", "-m", "synod land", &name, tip, base]).await?,
        };
        Ok(git.contains(&name, tip).await)
    }

    /// The worktree in which a branch is checked out.
    async fn checkout_of(&self, name: &str) -> Result<Option<Git>, Failure> {
        let git = &self.repository;
        let (list, line) = (git.run(&["worktree", "list", "--porcelain"]).await?, format!("branch {name}"));
        let shown = list.split("\n\n").enumerate().find(|(_, entry)| entry.lines().any(|own| own == line));
        let Some((nth, entry)) = shown else { return Ok(None) };
        let listed = entry.lines().next().and_then(|line| line.strip_prefix("worktree ")).unwrap_or_default();
        let set = git.setting("core.worktree").await.map(|root| git.common.join(root));
        let root = match nth {
            // For a separate git directory, git names that instead of its checkout.
            0 => git.main_checkout().or(set).ok_or_else(|| {
                Failure::refused(
                    "it is checked out in a folder that git does not name; run `synod land` there once",
                )
            })?,
            _ => listed.into(),
        };
        Ok(root.exists().then(|| git.at(root)))
    }
}

/// The files in a diff.
async fn names(git: &Git, which: &str) -> Result<Vec<String>, Failure> {
    let which = which.to_owned();
    git.with(move |checkout| checkout.names(&["diff", "--name-only", "--no-renames", "-z", &which, "--"]))
        .await
}
