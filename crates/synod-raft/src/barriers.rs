//! Barriers of queries: a majority confirms that this member still leads, with one round of messages for all that wait.

use crate::machine::Machine;
use crate::seen::Seen;
use crate::types::Types;
use crate::{Wake, locked};
use openraft::Raft;
use openraft::raft::linearizable_read::LinearizerOption;
use std::io;
use std::sync::atomic::{AtomicU64, Ordering::SeqCst};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use tokio::sync::Notify;

/// Numbers that rise.
#[derive(Default)]
pub struct Barriers {
    started: AtomicU64,
    passed: AtomicU64,
    /// A confirmed barrier, and the number of entries that must be taken before it passes.
    confirmed: Mutex<Option<(u64, u64)>>,
    asked: Notify,
}

/// How many entries are decided, if a majority confirms this leader in time.
pub async fn reached(raft: &Raft<Types, Machine>, within: Duration) -> io::Result<u64> {
    // No earlier answer counts: Synod does not rely on leases.
    let fresh = LinearizerOption::new(Some(Duration::ZERO), true).with_wait_timeout(within);
    Ok(raft.get_read_linearizer(fresh).await.map_err(io::Error::other)?.read_log_id().index() + 1)
}

impl Barriers {
    pub fn start(&self) -> u64 {
        let number = self.started.fetch_add(1, SeqCst) + 1;
        self.asked.notify_one();
        number
    }

    pub fn has_news(&self, taken: u64) -> bool {
        locked(&self.confirmed).is_some_and(|(_, needs)| needs <= taken)
    }

    pub fn passed(&self, taken: u64) -> u64 {
        if let Some((number, _)) = locked(&self.confirmed).take_if(|(_, needs)| *needs <= taken) {
            self.passed.store(number, SeqCst);
        }
        self.passed.load(SeqCst)
    }

    /// Confirms barriers until the engine stops.
    pub async fn confirm(self: Arc<Self>, raft: Raft<Types, Machine>, seen: Arc<Seen>, wake: Wake) {
        loop {
            self.asked.notified().await;
            // The next leadership starts a barrier of its own.
            while seen.leads().is_some() {
                let number = self.started.load(SeqCst);
                let confirmed = tokio::select! {
                    biased;
                    () = seen.began.notified() => continue,
                    confirmed = reached(&raft, seen.contacts.timing.stall()) => confirmed,
                };
                if let Ok(needs) = confirmed {
                    *locked(&self.confirmed) = Some((number, needs));
                    wake();
                    break;
                }
                tokio::time::sleep(Duration::from_millis(20)).await;
            }
        }
    }
}
