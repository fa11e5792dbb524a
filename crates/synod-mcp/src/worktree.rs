//! Keeps the work on one task out of the next, in a worktree of `synod keep`.
//!
//! ```text
//!   another task begins ─▶ the work moves to `unfinished/TASK-COMMIT` ─▶ the task is claimed again ─▶ it moves back
//! ```

use synod_client::land::{Checkout, TEST};
use synod_client::repository::Repository;

/// The prefix of the branches whose task may go on.
const UNFINISHED: &str = "unfinished";

/// The subject of the commit with the changes that were not committed.
fn subject(task: u64) -> String {
    format!("Keep unfinished work on task {task}")
}

fn has_changes(checkout: &Checkout) -> Result<bool, String> {
    Ok(!checkout.changes(false)?.real.is_empty()
        || !checkout.git(&["ls-files", "--others", "--exclude-standard"])?.is_empty())
}

/// Sets aside what a task has left: changes, and where branches are landed, commits that were not submitted. Returns their branch.
pub fn put_away(checkout: &Checkout, task: u64) -> Result<Option<String>, String> {
    let lands = checkout.setting(TEST).is_some();
    if !(has_changes(checkout)? || lands && checkout.has_unsubmitted("HEAD")?) {
        return Ok(None);
    }
    let base = if lands { checkout.target()?.1 } else { checkout.git(&["rev-parse", "HEAD"])? };
    set_aside(checkout, UNFINISHED, task, &base)
}

/// Moves all work to a new branch `PREFIX/TASK-COMMIT`, and the worktree to `base`. Returns that branch; `None` if there is no work.
pub fn set_aside(checkout: &Checkout, prefix: &str, task: u64, base: &str) -> Result<Option<String>, String> {
    let Some(branch) = checkout.kept_branch() else { return Ok(None) };
    let _ = checkout.git(&["rebase", "--quit"]);
    let head = checkout.git(&["rev-parse", "HEAD"])?;
    checkout.git(&["add", "--all"])?;
    let tree = checkout.git(&["write-tree"])?;
    let commit = match tree == checkout.git(&["rev-parse", "HEAD^{tree}"])? {
        true if checkout.contains(base, &head) => return Ok(None),
        true => head,
        false => {
            let author = ["-c", "user.name=synod keep", "-c", "user.email=synod@localhost"];
            let commit = ["commit-tree", "--no-gpg-sign", "-m", &subject(task), "-p", &head, &tree];
            checkout.git(&[&author[..], &commit].concat())?
        }
    };
    let aside = format!("{prefix}/{task}-{}", &commit[..7]);
    checkout.git(&["branch", "--force", &aside, &commit])?;
    checkout.git(&["checkout", "--quiet", "--force", "-B", &branch, base])?;
    Ok(Some(aside))
}

/// Removes the lock that a killed git has left. No git may run in the worktree.
pub fn unlock_index(checkout: &Checkout) {
    if let Some(found) = Repository::find(&checkout.dir) {
        let _ = std::fs::remove_file(found.git_dir().join("index.lock"));
    }
}

/// Prepares the worktree for a task that follows the task `before`. Returns what the agent has to know.
pub(crate) fn begin(checkout: &Checkout, before: Option<u64>, task: u64) -> Result<Vec<String>, String> {
    let Some(branch) = checkout.kept_branch() else { return Ok(Vec::new()) };
    let mut notes = Vec::new();
    if let Some(before) = before.filter(|before| *before != task)
        && let Some(aside) = put_away(checkout, before)?
    {
        notes.push(format!("what you left of task {before} has moved to the branch {aside}"));
    }
    let pattern = format!("refs/heads/{UNFINISHED}/{task}-*");
    let found =
        checkout.git(&["for-each-ref", "--sort=-committerdate", "--format=%(refname:short)", &pattern])?;
    let Some(aside) = found.lines().next() else { return Ok(notes) };
    if has_changes(checkout)? || checkout.has_unsubmitted("HEAD")? && !checkout.contains(aside, "HEAD") {
        notes.push(format!("earlier work on this task is on the branch {aside}"));
        return Ok(notes);
    }
    checkout.git(&["switch", "--quiet", "-C", &branch, aside])?;
    if checkout.git(&["log", "-1", "--format=%s"])? == subject(task) {
        checkout.git(&["reset", "--quiet", "HEAD^"])?;
    }
    checkout.git(&["branch", "--delete", "--force", aside])?;
    notes.push("your worktree has the earlier work on this task again: see `git status`".to_owned());
    Ok(notes)
}
