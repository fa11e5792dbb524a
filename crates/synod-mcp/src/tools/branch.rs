//! Where branches are landed: keeps locks until their changes have landed, and keeps agents from editing old copies of files.
//!
//! ```text
//!   claim ─▶ lock ─▶ edit, commit ─▶ submit ───────────▶ landed, or back
//!     │        │          └ `unlock` keeps the lock        └ the node releases the lock
//!     │        └ names the commits of the target that have changed these files
//!     └ the worktree of `synod keep` moves to the target
//! ```

use super::{Cx, Group};
use crate::handle::Handle;
use crate::quote::{many, short, word};
use crate::worktree;
use serde_json::json;
use std::time::Duration;
use synod_client::land::Checkout;
use synod_client::verbs::queue;

/// The time limit of a command of git: a call has less than a minute.
const LIMIT: Duration = Duration::from_secs(30);
/// How many commits a reply names.
const NAMED_MAX: usize = 3;

/// Does some work with git in the member's worktree; `None` where no branches are landed.
pub(super) async fn git<T: Send + 'static>(
    cx: &Cx,
    work: impl FnOnce(&Checkout) -> T + Send + 'static,
) -> Option<T> {
    let repository = cx.member.wish.paths.as_ref()?.repository().filter(|_| cx.has(Group::Land))?;
    let checkout = Checkout { limit: LIMIT, ..Checkout::at(repository.root()) };
    tokio::task::spawn_blocking(move || work(&checkout)).await.ok()
}

/// For a new task: sets aside the work on the one before, and brings back earlier work on this one.
pub(super) async fn change_task(cx: &Cx) -> Option<String> {
    let [Handle { number: task, .. }] = cx.member.tasks()[..] else { return None };
    let checkout =
        Checkout { limit: LIMIT, ..Checkout::at(cx.member.wish.paths.as_ref()?.repository()?.root()) };
    let before = cx.member.landing(|landing| landing.worked_on.replace(task));
    match tokio::task::spawn_blocking(move || worktree::begin(&checkout, before, task)).await.ok()? {
        Ok(notes) => Some(notes.join("; ")).filter(|notes| !notes.is_empty()),
        Err(why) => Some(format!(
            "your worktree may have work of another task: {}; correct that before you begin, or call fail",
            short(&why, 300)
        )),
    }
}

/// For a new task: brings the branch up to date, or tells how. The task may build on what has landed since the branch began.
pub(super) async fn at_claim(cx: &Cx) -> Option<String> {
    let (is_free, is_mending) =
        (cx.member.tasks().len() == 1, cx.member.landing(|landing| landing.is_mending));
    let note = git(cx, move |checkout| {
        let (target, _) = checkout.target().ok()?;
        let missed = checkout.missed(&target, &["**".to_owned()]).ok()?;
        let commits = many(missed.len() as u64, "new commit");
        let has_moved = |branch: String| is_free && checkout.catch_up(&branch) == Ok(true);
        let is_at_target = checkout.commit("HEAD") == checkout.commit(&format!("refs/heads/{target}"));
        match !is_at_target && checkout.kept_branch().is_some_and(has_moved) {
            _ if is_mending || missed.is_empty() => None,
            true => {
                Some(format!("your worktree has moved to `{target}`, which had {commits}: read files again"))
            }
            false => Some(format!("`{target}` has {commits}: run `git rebase {target}` before you begin")),
        }
    });
    note.await?
}

/// For a new lock: the commits of the target that have changed its files since the branch began.
pub(super) async fn at_lock(cx: &Cx, lock: Handle) -> Option<String> {
    let names = cx.member.names_of(lock);
    let note = git(cx, move |checkout| {
        let (target, _) = checkout.target().ok()?;
        let missed = checkout.missed(&target, &names).ok().filter(|missed| !missed.is_empty())?;
        let named: Vec<String> = missed.iter().take(NAMED_MAX).map(|line| word(&short(line, 50))).collect();
        let more = if missed.len() > NAMED_MAX {
            format!(" and {} more", missed.len() - NAMED_MAX)
        } else {
            String::new()
        };
        Some(format!(
            "your copies are old: `{target}` has changed these files in {}{more}; run `git rebase --autostash {target}` and read them again before you edit",
            named.join(", ")
        ))
    });
    note.await?
}

/// Lets a lock end with the task that lands its changes; false if the node refuses that.
pub(super) async fn bind(cx: &Cx, lock: Handle, task: u64) -> bool {
    let bound =
        cx.call("lock", "bind", json!({"lock": lock.number, "fence": lock.fence, "task": task})).await;
    if bound.is_ok() {
        cx.member.bound_lock(lock, task);
    }
    bound.is_ok()
}

/// Whether a task has not ended.
pub(super) async fn is_open(cx: &Cx, task: u64) -> bool {
    cx.query(queue::Await { task, wait_ms: None }).await.is_ok_and(|ended| ended.waiting)
}

/// The last submission and its files, while it has neither landed nor come back.
async fn open_submission(cx: &Cx) -> Option<(u64, Vec<String>)> {
    let (task, files) = cx.member.landing(|landing| landing.submitted.clone())?;
    is_open(cx, task).await.then_some((task, files))
}

/// The files with changes that were not submitted.
fn unsubmitted(checkout: &Checkout) -> Result<Vec<String>, String> {
    let ((target, base), head) = (checkout.target()?, checkout.commit("HEAD").unwrap_or_default());
    if checkout.git(&["branch", "--show-current"])? == target {
        return Ok(Vec::new());
    }
    let changed = checkout.changes(false)?.real;
    let mut files: Vec<String> =
        changed.iter().filter_map(|it| Some(it.split_once(' ')?.1.trim_start().into())).collect();
    files.extend(checkout.names(&["ls-files", "-z", "--others", "--exclude-standard"])?);
    if !checkout.was_submitted(&head) {
        files.extend(checkout.files_of(&checkout.own(&target, &base, &head)?.commits)?);
    }
    Ok(files)
}

/// What `unlock` answers instead of releasing a lock; `None` if it is to release it.
pub(super) async fn at_unlock(cx: &Cx, lock: Handle) -> Option<String> {
    let stays =
        |task| format!("lock {lock} is released when your branch has landed or come back (task {task})");
    if let Some(task) = cx.member.landing(|landing| landing.bound.get(&lock).copied()) {
        return Some(if is_open(cx, task).await { stays(task) } else { format!("lock {lock} is released") });
    }
    if cx.member.landing(|landing| landing.deferred.remove(&lock)) {
        return None;
    }
    if !cx.member.tasks().is_empty() && cx.member.covers(lock, &git(cx, unsubmitted).await?.ok()?) {
        cx.member.landing(|landing| landing.deferred.insert(lock));
        return Some(format!(
            "lock {lock} stays until your changes have landed: commit them and call done with land:true; to release it all the same, call unlock again"
        ));
    }
    let (task, files) = open_submission(cx).await?;
    (cx.member.covers(lock, &files) && bind(cx, lock, task).await).then(|| stays(task))
}

/// At the end of a task: locks on submitted files end with the submission. Those that the model has unlocked are released, and with `all` the others too.
pub(super) async fn at_end(cx: &Cx, all: bool) {
    let submitted = open_submission(cx).await;
    for lock in cx.member.locks() {
        let is_over = cx.member.landing(|landing| landing.deferred.remove(&lock)) || all;
        match &submitted {
            Some((task, files)) if cx.member.covers(lock, files) && bind(cx, lock, *task).await => {}
            _ if is_over => {
                let _ = cx.call("lock", "release", lock.fields("lock")).await;
                // A later `unlock` is no mistake.
                cx.member.bound_lock(lock, 0);
            }
            _ => {}
        }
    }
}

/// Whether the branch has commits that were not submitted, and whether `synod keep` has made it, for landing.
pub(super) async fn has_work(cx: &Cx) -> (bool, bool) {
    let found =
        git(cx, |checkout| (checkout.has_unsubmitted("HEAD") == Ok(true), checkout.kept_branch().is_some()));
    found.await.unwrap_or_default()
}
