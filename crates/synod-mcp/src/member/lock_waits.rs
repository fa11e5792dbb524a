//! Waits for locks, which continue after the call that started them.
//!
//! Each is a request that waits at the node, in its own task.
//! Cancelling the task closes its connection; the node then removes the request or takes back the grant.
//!
//! ```text
//!   waiting ──granted──▶ granted ──a call returns it──▶ held by the model
//!      │                  │ └─ another call succeeds: its reply mentions the lock, and the time starts again
//!      │                  └── no call for UNASKED ──▶ released; the next reply says so
//!      └── cancelled, refused
//! ```
//!
//! A client may stay open after its model has stopped: a lock granted to it must not block others.

use super::holds::same;
use super::{Member, typed};
use crate::error::ToolError;
use crate::quote::{clock, now_ms, short};
use serde_json::json;
use std::sync::{Arc, Weak};
use std::time::Duration;
use synod_client::Error;
use synod_client::verbs::Verb;
use synod_client::verbs::lock::{Acquire, AcquireReply, Release};
use tokio::sync::watch;
use tokio::task::AbortHandle;
use tokio::time::Instant;

/// How long a lock granted in the background is kept while the model makes no call; it may be thinking or running a build.
pub const UNASKED: Duration = Duration::from_secs(60);

/// One wait.
pub(super) struct LockWait {
    /// The result; `None` while it waits.
    ended: Option<Result<AcquireReply, ToolError>>,
    /// Cancels the request.
    task: Option<AbortHandle>,
    /// The lock is being released; no call may return it any more.
    returning: bool,
    /// The names to lock, and whether the lock is shared.
    names: Vec<String>,
    shared: bool,
}

impl Drop for LockWait {
    fn drop(&mut self) {
        if let Some(task) = self.task.take() {
            task.abort();
        }
    }
}

/// A wait that is cancelled on drop unless it is kept, so that a cancelled call leaves nothing behind.
pub(crate) struct QueuedLock {
    member: Weak<Member>,
    number: Option<u64>,
}

impl QueuedLock {
    pub(crate) fn number(&self) -> Option<u64> {
        self.number
    }

    /// Keeps the wait after the call; returns its name.
    pub(crate) fn keep(mut self) -> String {
        line_name(self.number.take().unwrap_or_default())
    }
}

impl Drop for QueuedLock {
    fn drop(&mut self) {
        let (Some(number), Some(member)) = (self.number, self.member.upgrade()) else { return };
        let wait = member.state().lock_waits.remove(&number);
        // The lock was granted just before the call was cancelled.
        if let Some(Ok(granted)) = wait.and_then(|mut wait| wait.ended.take())
            && let Ok(runtime) = tokio::runtime::Handle::try_current()
        {
            runtime.spawn(async move { member.release(&granted).await });
        }
    }
}

/// Calls of the model.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Activity {
    /// Calls in progress; the reply of each may mention a granted lock.
    under_way: usize,
    /// The end of the last successful call.
    reported: Option<Instant>,
}

/// A call is in progress while this value exists.
pub(crate) struct UnderWay(Arc<Member>);

impl Drop for UnderWay {
    fn drop(&mut self) {
        self.0.calls.send_modify(|calls| calls.under_way -= 1);
    }
}

/// The name of a wait.
pub(crate) fn line_name(number: u64) -> String {
    format!("line-{number}")
}

impl Member {
    /// Starts to wait for a lock.
    pub(crate) fn queue_for_lock(self: &Arc<Self>, client: &str, acquire: Acquire) -> QueuedLock {
        let (names, shared) = (acquire.names.clone(), acquire.shared);
        let number = {
            let mut state = self.state();
            state.last_wait += 1;
            let number = state.last_wait;
            let wait = LockWait { ended: None, task: None, returning: false, names, shared };
            state.lock_waits.insert(number, wait);
            number
        };
        let (member, client) = (self.clone(), client.to_owned());
        let task = tokio::spawn(async move {
            let ended =
                member.call(&client, "lock", "acquire", &acquire.json(), None, &[]).await.and_then(typed);
            let granted = ended.as_ref().ok().cloned();
            if let Some(wait) = member.state().lock_waits.get_mut(&number) {
                wait.ended = Some(ended);
            }
            member.news.send_modify(|news| *news += 1);
            let (patience, calls) = (member.wish.unasked, member.calls.subscribe());
            let member = Arc::downgrade(&member);
            if let Some(granted) = granted {
                keep_while_asked(&member, number, &granted, patience, calls).await;
            }
        });
        if let Some(wait) = self.state().lock_waits.get_mut(&number) {
            wait.task = Some(task.abort_handle());
        }
        QueuedLock { member: Arc::downgrade(self), number: Some(number) }
    }

    /// The wait for exactly these names and this mode.
    pub(crate) fn lock_wait_for(&self, names: &[String], shared: bool) -> Option<u64> {
        let state = self.state();
        let is_same = |wait: &LockWait| !wait.returning && wait.shared == shared && same(&wait.names, names);
        let found = state.lock_waits.iter().find(|(_, wait)| is_same(wait));
        found.map(|(number, _)| *number)
    }

    /// The result of this wait, or of the first to end, within the limit. It is returned once; `None` at once if the wait no longer exists.
    pub(crate) async fn lock_wait_ended(
        &self,
        which: Option<u64>,
        limit: Duration,
    ) -> Option<Result<AcquireReply, ToolError>> {
        let mut news = self.news.subscribe();
        let ended = async {
            loop {
                news.mark_unchanged();
                {
                    let mut state = self.state();
                    let lock_waits = &mut state.lock_waits;
                    if which.is_some_and(|number| !lock_waits.contains_key(&number)) {
                        return None;
                    }
                    let came = |wait: &LockWait| wait.ended.is_some() && !wait.returning;
                    let is = |number: u64| which.is_none_or(|which| which == number);
                    let number = lock_waits.iter().find(|(number, wait)| is(**number) && came(wait));
                    let number = number.map(|(number, _)| *number);
                    if let Some(mut wait) = number.and_then(|number| lock_waits.remove(&number)) {
                        return wait.ended.take();
                    }
                }
                news.changed().await.ok()?;
            }
        };
        tokio::time::timeout(limit, ended).await.ok().flatten()
    }

    /// Cancels a wait; `None` if there is none of this name. Returns a lock that was already granted, to be released.
    pub(crate) fn cancel_lock_wait(&self, name: &str) -> Option<Option<AcquireReply>> {
        let number: u64 = name.strip_prefix("line-")?.parse().ok()?;
        let mut state = self.state();
        if state.lock_waits.get(&number)?.returning {
            return Some(None);
        }
        let mut wait = state.lock_waits.remove(&number)?;
        drop(state);
        self.news.send_modify(|news| *news += 1);
        Some(wait.ended.take().and_then(Result::ok))
    }

    /// Whether it waits for a lock, or has a result that no call has returned.
    pub(crate) fn has_lock_waits(&self) -> bool {
        !self.state().lock_waits.is_empty()
    }

    /// Whether a wait has ended and no call has returned the result.
    pub(crate) fn has_lock_news(&self) -> bool {
        self.state().lock_waits.values().any(|wait| wait.ended.is_some() && !wait.returning)
    }

    /// Marks the start of a call; locks granted during it are kept until it ends.
    pub(crate) fn call_begins(self: &Arc<Self>) -> UnderWay {
        self.calls.send_modify(|calls| calls.under_way += 1);
        UnderWay(self.clone())
    }

    /// Marks the end of a successful call, whose reply mentioned any granted lock.
    pub(crate) fn reported(&self) {
        self.calls.send_modify(|calls| calls.reported = Some(Instant::now()));
    }

    /// Releases a lock that was not reported to the model; `false` after a fault, when it may still be held.
    async fn release(&self, granted: &AcquireReply) -> bool {
        let Some(agent) = self.joined() else { return true };
        let body = Release { lock: granted.lock, fence: granted.fence }.json();
        !matches!(agent.call("lock", "release", &body).await, Err(Error::Fault(_)))
    }

    /// Marks the lock of this wait as being released or not; `false` if a call has returned it.
    fn returning(&self, number: u64, returning: bool) -> bool {
        let mut state = self.state();
        let wait = state.lock_waits.get_mut(&number);
        wait.map(|wait| wait.returning = returning).is_some()
    }

    /// Notes for the next call that the lock was released.
    fn returned_unasked(&self, number: u64, granted_ms: u64) {
        let mut state = self.state();
        let Some(mut wait) = state.lock_waits.remove(&number) else { return };
        // Dropping the wait would abort this task.
        wait.task = None;
        let paths = short(&json!(wait.names).to_string(), 200);
        state.notices.push(format!(
            "the lock on {} was granted at {} and released, because you made no call for {} s: call lock {{\"paths\":{paths}}} again if you still need it",
            short(&wait.names.join(", "), 200),
            clock(granted_ms),
            self.wish.unasked.as_secs()
        ));
        drop(state);
        self.news.send_modify(|news| *news += 1);
    }
}

/// Keeps a granted lock while the model makes calls, then releases it.
///
/// Aborted when a call returns the lock or the wait is cancelled.
async fn keep_while_asked(
    member: &Weak<Member>,
    number: u64,
    granted: &AcquireReply,
    patience: Duration,
    mut calls: watch::Receiver<Activity>,
) {
    let (granted_ms, mut since) = (now_ms(), Instant::now());
    loop {
        let Activity { under_way, reported } = *calls.borrow_and_update();
        since = reported.map_or(since, |reported| reported.max(since));
        if under_way == 0 && since.elapsed() >= patience {
            let Some(member) = member.upgrade() else { return };
            if !member.returning(number, true) {
                return;
            }
            if member.release(granted).await {
                return member.returned_unasked(number, granted_ms);
            }
            // The node cannot be reached: try again later; until then the model may still get the lock.
            member.returning(number, false);
            since = Instant::now();
        }
        tokio::select! {
            () = tokio::time::sleep_until(since + patience), if under_way == 0 => {}
            changed = calls.changed() => if changed.is_err() { return },
        }
    }
}
