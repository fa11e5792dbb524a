//! Tells the commits that a branch adds from those that it only builds on.
//!
//! ```text
//!   target ──●──●                 taken off the target: its reflog has them
//!             ╲                   published: the target's upstream has them
//!              ○──○──◆──◆ branch  landed: the target has them under other hashes
//!           not own   own
//! ```

use super::{Checkout, REBASED, SUBMITTED};
use synod_values::pattern::overlap;

/// How many commits are compared with those that have landed, or searched for changed files.
const COMMITS_MAX: usize = 1_000;

/// What a branch adds to the target.
#[derive(Debug, Default)]
pub struct Own {
    /// Its own commits, the newest first.
    pub commits: Vec<String>,
    /// Whether one of them is a merge.
    pub has_merges: bool,
    /// The commit that they begin at, if the target does not contain it.
    pub start: Option<String>,
    /// The newest commit that has landed under another hash.
    pub landed: Option<String>,
    /// Commits that the branch builds on and that were taken off the target, each as `HASH SUBJECT`.
    pub removed: Vec<String>,
    /// The newest commit that the branch builds on, and that the target has had but no longer contains.
    pub fork: Option<String>,
    /// The newest commit that the branch builds on, and that only the target's upstream contains.
    pub published: Option<String>,
}

impl Checkout {
    /// What `commit` adds to `base`, which is the commit of the target or one that is stacked on it.
    pub fn own(&self, target: &str, base: &str, commit: &str) -> Result<Own, String> {
        let all = self.git(&["rev-list", "--topo-order", &format!("{base}..{commit}")])?;
        if all.is_empty() {
            return Ok(Own::default());
        }
        let lacking = |args: &[&str]| self.git(args).ok().filter(|found| all.lines().any(|it| it == found));
        let fork = lacking(&["merge-base", "--fork-point", &format!("refs/heads/{target}"), commit]);
        let upstreams = [format!("{target}@{{upstream}}"), format!("refs/remotes/origin/{target}")];
        let published = upstreams.iter().find_map(|upstream| lacking(&["merge-base", upstream, commit]));
        let landed = self.last_landed(base, &all)?;
        let mut args = vec!["rev-list", "--topo-order", "--parents", commit, "--not", base];
        args.extend([&fork, &published, &landed].into_iter().flatten().map(String::as_str));
        let own = self.git(&args)?;
        let start = own.lines().last().and_then(|oldest| oldest.split(' ').nth(1));
        let removed = fork.as_ref().map(|fork| self.log(&["--format=%h %s", &format!("{base}...{fork}")]));
        Ok(Own {
            commits: own.lines().filter_map(|line| line.split(' ').next()).map(str::to_owned).collect(),
            has_merges: own.lines().any(|line| line.split(' ').count() > 2),
            start: start.filter(|start| all.lines().any(|it| it == *start)).map(str::to_owned),
            removed: removed.transpose()?.unwrap_or_default().lines().map(str::to_owned).collect(),
            landed,
            fork,
            published,
        })
    }

    /// The log of the right side of `LEFT...RIGHT`, without commits of which the left side has a copy.
    pub(super) fn log(&self, args: &[&str]) -> Result<String, String> {
        let log = ["log", "--no-show-signature", "--no-color", "--right-only", "--cherry-pick"];
        self.git(&[&log, args, &["--"]].concat())
    }

    /// The newest of these commits that `base` contains under another hash: it landed before its branch was continued, or just before a crash.
    fn last_landed(&self, base: &str, commits: &str) -> Result<Option<String>, String> {
        let names: Vec<String> =
            commits.lines().take(COMMITS_MAX).map(|commit| format!("{REBASED}{commit}")).collect();
        let mut args = vec!["for-each-ref", "--format=%(refname)", "--merged", base];
        args.extend(names.iter().map(String::as_str));
        let landed = self.git(&args)?;
        Ok(commits.lines().find(|commit| landed.contains(commit)).map(str::to_owned))
    }

    /// The files that these commits change.
    pub fn files_of(&self, commits: &[String]) -> Result<Vec<String>, String> {
        let mut args = vec!["show", "--no-show-signature", "--format=", "--name-only", "--no-renames", "-z"];
        args.extend(commits.iter().take(COMMITS_MAX).map(String::as_str));
        let mut files = if commits.is_empty() { Vec::new() } else { self.names(&args)? };
        files.sort_unstable();
        files.dedup();
        Ok(files)
    }

    /// Whether this commit has been submitted, whatever came of it.
    pub fn was_submitted(&self, commit: &str) -> bool {
        self.commit(&format!("{SUBMITTED}{commit}")).is_some()
    }

    /// Whether a branch has commits of its own that were not submitted.
    pub fn has_unsubmitted(&self, name: &str) -> Result<bool, String> {
        let ((target, base), Some(commit)) = (self.target()?, self.commit(name)) else { return Ok(true) };
        Ok(!self.was_submitted(&commit) && !self.own(&target, &base, &commit)?.commits.is_empty())
    }

    /// The commits of the target that this worktree lacks and that change files with these lock names, the newest first, each as `HASH SUBJECT`.
    pub fn missed(&self, target: &str, names: &[String]) -> Result<Vec<String>, String> {
        let (range, most) = (format!("HEAD...refs/heads/{target}"), format!("-{COMMITS_MAX}"));
        let log = self.log(&["--format=%x01%h %s", "--name-only", "--no-renames", "-z", &most, &range])?;
        let touches = |file: &str| !file.is_empty() && names.iter().any(|name| overlap(name, file));
        let commits = log.split('\x01').filter_map(|entry| entry.split_once('\0'));
        let missed = commits.filter(|(_, files)| files.trim_start_matches('\n').split('\0').any(touches));
        Ok(missed.map(|(line, _)| line.to_owned()).collect())
    }

    /// Submitted commits that a branch had since its present work began, and that its commit does not contain.
    pub(super) fn rewritten(&self, branch: &str, commit: &str) -> Vec<String> {
        let name = if branch == "HEAD" { branch.to_owned() } else { format!("refs/heads/{branch}") };
        let log =
            self.git(&["reflog", "show", "--no-show-signature", "-n50", "--format=%H %gs", &name, "--"]);
        let steps: Vec<_> =
            log.iter().flat_map(|log| log.lines().filter_map(|line| line.split_once(' '))).collect();
        let continues = |step: &str| {
            step.starts_with("commit")
                || step.starts_with("rebase")
                || step.starts_with("reset") && !super::is_reused(branch)
        };
        let is_gone = |old: &&str| self.was_submitted(old) && self.lacks(commit, old);
        let before = steps.windows(2).take_while(|pair| continues(pair[0].1)).map(|pair| pair[1].0);
        before.filter(is_gone).map(str::to_owned).collect()
    }
}
