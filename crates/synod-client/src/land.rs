//! Submits a branch to `synod land`: a task in the queue `land` that names one commit.

use crate::repository::Repository;
use crate::{Error, Space};
use serde_json::{Value, json};
use std::path::Path;
use std::process::{Command, Stdio};

/// The queue of submitted branches, and the election that their lander leads.
pub const QUEUE: &str = "land";
/// The setting of git that has the test command.
pub const TEST: &str = "synod.test";
/// References with this prefix keep submitted commits, whatever happens to their branches.
pub const SUBMITTED: &str = "refs/synod/submitted/";

/// The setting of git that names the branch to land on.
pub const TARGET: &str = "synod.target";
/// Without that setting, the target is the first of these branches that exists.
pub const TARGETS: [&str; 2] = ["main", "master"];

/// Most commits that a task lists.
const LISTED_MAX: usize = 20;

/// Keeps the newest commit of a branch, by default that of the worktree, and returns the fields of the `queue.push` that submits it.
///
/// Fails if the branch does not exist, or if it is checked out here with unfinished work.
pub fn submission(worktree: &Path, branch: Option<&str>, owner: &str) -> Result<Value, String> {
    let git = |args: &[&str]| git(worktree, args);
    let named =
        |name: &str| git(&["rev-parse", "--verify", "--end-of-options", &format!("{name}^{{commit}}")]);
    // Git prefers a tag of the same name.
    let commit_of = |name: &str| named(&format!("refs/heads/{name}")).or_else(|_| named(name));
    let current = Some(git(&["branch", "--show-current"])?).filter(|name| !name.is_empty());
    let current = current.as_deref().unwrap_or("HEAD");
    let branch = branch.filter(|name| *name != "HEAD").unwrap_or(current);
    let commit = commit_of(branch)
        .map_err(|_| format!("no branch or commit `{branch}`; list branches with `git branch`"))?;
    let usual = || TARGETS.into_iter().find(|name| commit_of(name).is_ok()).unwrap_or(TARGETS[0]);
    let target = git(&["config", "--get", TARGET]).unwrap_or_else(|_| usual().to_owned());
    if branch == target {
        return Err(format!("`{target}` is the target; work on another branch: git switch -c NAME"));
    }
    let range = format!("refs/heads/{target}...{commit}");
    let subjects = git(&[
        "log",
        "--no-show-signature",
        "--right-only",
        "--cherry-pick",
        "--format=%<(200,trunc)%s",
        &range,
        "--",
    ])?;
    let subjects: Vec<&str> = subjects.lines().map(str::trim_end).collect();
    if branch == current {
        check_finished(worktree, subjects.is_empty()).map_err(|why| format!("`{branch}` {why}"))?;
    }
    git(&["update-ref", &format!("{SUBMITTED}{commit}"), &commit])?;
    // A person who is asked about it has to see everything that a yes lets in.
    let adds =
        format!("{} commit(s): {}", subjects.len(), subjects[..subjects.len().min(LISTED_MAX)].join("; "));
    let body = json!({"adds": adds, "branch": branch, "commit": commit, "owner": owner, "subject": subjects.first()});
    // Without a backoff, a branch keeps its place in the queue when its lander dies.
    Ok(json!({"queue": QUEUE, "body": body, "unique": commit, "backoff_ms": 0, "attempts_max": 100}))
}

/// Whether a branch with this name is used for one piece of work after the other.
pub fn is_reused(branch: &str) -> bool {
    branch == "HEAD" || branch.starts_with("agents/")
}

/// Cancels the open tasks of commits that a [`submission`] has amended or rebased away, and returns their numbers.
pub async fn withdraw_rewritten(agent: &Space, worktree: &Path, push: &Value) -> Result<Vec<u64>, Error> {
    let [branch, commit] = ["branch", "commit"].map(|name| push["body"][name].as_str().unwrap_or_default());
    let (rewritten, mut withdrawn) = (rewritten(worktree, branch, commit), Vec::new());
    // In the order in which a task passes them, so that none slips through.
    for state in ["parked", "waiting", "ready", "leased"].iter().filter(|_| !rewritten.is_empty()) {
        let list = json!({"queue": QUEUE, "state": state, "limit": 1000});
        let listed = match agent.call("queue", "list", &list).await {
            Err(error) if error.is("not_found") => break,
            listed => listed?,
        };
        for task in listed["tasks"].as_array().into_iter().flatten() {
            if task["body"]["branch"] == branch && rewritten.iter().any(|old| task["body"]["commit"] == **old)
            {
                let cancel = json!({"tasks": [task["task"]], "reason": "its branch was rewritten"});
                match agent.call("queue", "cancel", &cancel).await {
                    // It has ended in the meantime.
                    Err(error) if error.is("conflict") => {}
                    cancelled => withdrawn.extend(cancelled.map(|_| task["task"].as_u64())?),
                }
            }
        }
    }
    Ok(withdrawn)
}

/// Submitted commits that a branch had since its present work began, and that its commit does not contain.
fn rewritten(worktree: &Path, branch: &str, commit: &str) -> Vec<String> {
    let name = if branch == "HEAD" { branch.to_owned() } else { format!("refs/heads/{branch}") };
    let log =
        git(worktree, &["reflog", "show", "--no-show-signature", "-n50", "--format=%H %gs", &name, "--"]);
    let steps: Vec<_> =
        log.iter().flat_map(|log| log.lines().filter_map(|line| line.split_once(' '))).collect();
    let continues = |step: &str| {
        step.starts_with("commit")
            || step.starts_with("rebase")
            || step.starts_with("reset") && !is_reused(branch)
    };
    let is_gone = |old: &&str| {
        git(worktree, &["show-ref", "--verify", &format!("{SUBMITTED}{old}")]).is_ok()
            && git(worktree, &["merge-base", "--is-ancestor", old, commit]).is_err()
    };
    let before = steps.windows(2).take_while(|pair| continues(pair[0].1)).map(|pair| pair[1].0);
    before.filter(is_gone).map(str::to_owned).collect()
}

/// Untracked files count only if there is nothing else to land: then they were probably forgotten.
fn check_finished(worktree: &Path, untracked: bool) -> Result<(), String> {
    let is_rebasing = |found: Repository| {
        ["rebase-merge", "rebase-apply"].iter().any(|name| found.git_dir().join(name).exists())
    };
    if Repository::find(worktree).is_some_and(is_rebasing) {
        return Err("is in the middle of a rebase; finish it first".to_owned());
    }
    match git(worktree, &["status", "--porcelain", if untracked { "-unormal" } else { "-uno" }])?
        .lines()
        .next()
    {
        Some(change) => Err(format!("has uncommitted changes ({change}); commit them first")),
        None => Ok(()),
    }
}

/// Unlike [`crate::git`], this runs the repository's filters, without which files would look changed. To land, its tests are run anyway.
fn git(worktree: &Path, args: &[&str]) -> Result<String, String> {
    let mut git = Command::new("git");
    git.args(["-c", "core.fsmonitor=", "-c", "core.hooksPath=/dev/null", "-c", "core.fsync=reference"])
        .args(args);
    let output = git
        .current_dir(worktree)
        .stdin(Stdio::null())
        .output()
        .map_err(|error| format!("cannot run git: {error}"))?;
    let text = |bytes| String::from_utf8_lossy(bytes).trim().to_owned();
    if output.status.success() { Ok(text(&output.stdout)) } else { Err(text(&output.stderr)) }
}
