//! Locks: acquire names or paths, and keep the lease.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use synod_client::Acquire;
//! let lock = heron.lock().acquire(&["src/auth/**"], &Acquire { wait_ms: 60_000, ..Acquire::default() }).await?;
//! let held = heron.lock().keep(lock);
//! tokio::select! {
//!     why = held.stale() => eprintln!("stop writing: {why}"),
//!     () = edit() => drop(held.release().await?),
//! }
//! # Ok(())
//! # }
//! # async fn edit() {}
//! ```

use crate::error::{Error, Refusal};
use crate::guard::Guard;
use crate::options::options;
use crate::verbs::handles::Locks;
use crate::verbs::{self, Verb as _, lock, texts};
use serde_json::Value;

pub use lock::AcquireReply as Lock;

/// How many enclosing locks the node takes.
const INSIDE_MAX: usize = 64;

tokio::task_local! {
    /// The blocks of [`Locks::hold`] around the running future, the innermost last: the URL of the space, and the lock.
    static BLOCKS: Vec<(String, u64)>;
}

options! {
    /// The terms of a lock. By default it is exclusive, fails at once when it is held, and has the space's default length.
    Acquire of lock::Acquire {
        /// Shares the names with other shared locks.
        shared: bool,
        /// How long to wait while a name is held, in milliseconds. Zero: do not wait.
        wait_ms: u64,
        /// How long the lock lasts unless it is renewed, in milliseconds. Zero: the space's default.
        ttl_ms: u64,
        /// Binds the lock to this session; needs a joined agent, and no `ttl_ms`.
        session: bool,
        /// The purpose. Agents that find the names locked can read it.
        note: Option<String>,
    }
}

impl Acquire {
    /// The fields of `lock.acquire`, for [`Space::call`](crate::Space::call) or a transaction.
    pub fn fields(&self, names: &[&str]) -> Value {
        lock::Acquire { names: texts(names), ..self.verb() }.json()
    }
}

impl Lock {
    /// Reads the reply of `lock.acquire`.
    pub fn read(reply: &Value) -> Result<Lock, Error> {
        verbs::read(reply.clone())
    }
}

impl Locks<'_> {
    /// Locks all of these names or none. Refused as `held`, with the holder, when one is held and not released in time.
    pub async fn acquire(&self, names: &[&str], terms: &Acquire) -> Result<Lock, Error> {
        self.space.send(&lock::Acquire { names: texts(names), ..terms.verb() }).await
    }

    /// Locks these names, renews the lock while `block` runs, and releases it.
    ///
    /// Blocks exclude each other, also those of one joined agent. A nested block re-enters, unless it is spawned as a task.
    /// If the lock is lost, `block` is dropped, and the error is `stale`. If this future is dropped, the lock ends at its deadline.
    pub async fn hold<F: Future>(
        &self,
        names: &[&str],
        terms: &Acquire,
        block: impl FnOnce(Lock) -> F,
    ) -> Result<F::Output, Error> {
        let url = format!("{}{}", self.space.synod.target().base, self.space.path(""));
        let mut blocks = BLOCKS.try_with(Vec::clone).unwrap_or_default();
        let here = blocks.iter().rev().filter(|(space, _)| *space == url);
        let inside = here.map(|(_, lock)| *lock).take(INSIDE_MAX).collect();
        let acquire = lock::Acquire { names: texts(names), separate: true, inside, ..terms.verb() };
        let held = self.keep(self.space.send(&acquire).await?);
        blocks.push((url, held.lock().lock));
        tokio::select! {
            output = BLOCKS.scope(blocks, block(held.lock().clone())) => held.release().await.map(|_| output),
            detail = held.stale() => {
                Err(Error::Refused(Box::new(Refusal { code: "stale".into(), detail, ..Refusal::default() })))
            }
        }
    }

    /// Renews a lock in the background until it is released or lost.
    pub fn keep(&self, lock: Lock) -> Held {
        let renew = lock::Renew { lock: lock.lock, fence: lock.fence, ttl_ms: None };
        Guard::new(self.space, lock.until, &renew, lock)
    }

    /// Returns the first page of the locks that overlap with a name or pattern.
    pub async fn touching(&self, name: &str) -> Result<Value, Error> {
        self.space.ask(&lock::List { touching: Some(name.into()), ..Default::default() }).await
    }
}

/// A lock that is renewed in the background.
pub type Held = Guard<Lock>;

impl Held {
    /// The lock.
    pub fn lock(&self) -> &Lock {
        &self.held
    }

    /// Releases the lock and returns the names that are free now.
    pub async fn release(self) -> Result<Vec<String>, Error> {
        self.space.lock().release(self.held.lock, self.held.fence).await
    }
}
