//! What each caller from outside uses of a space on this node.
//!
//! The fold counts what a caller's tasks hold. Requests that it refuses are written too, so this node also counts what it has accepted.

use crate::support::mutex::locked;
use std::collections::HashMap;
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_core::fold::Fold;
use synod_core::machines::queue::Load;
use tokio::sync::Semaphore;

/// How long the status tells of a refused caller.
const WARNED: Duration = Duration::from_secs(600);

/// What one caller uses.
#[derive(Default)]
pub(crate) struct Use {
    pub load: Load,
    /// Bytes of its requests. They count half after each day.
    pub written: u64,
    /// Its commands in this minute.
    pub commands: u64,
    minute: u64,
    /// When it was last refused for its share.
    pub refused: Option<Duration>,
    /// One permit for each of its queries that are being answered.
    pub queries: Option<Arc<Semaphore>>,
}

/// The callers by name, and the change of the fold's loads that they reflect.
#[derive(Default)]
pub(crate) struct Callers(Mutex<(HashMap<Box<str>, Use>, u64)>);

impl Callers {
    pub fn publish(&self, fold: &Fold) {
        let ((change, loads), (all, seen)) = (fold.machines.queue.caller_loads(), &mut *locked(&self.0));
        if std::mem::replace(seen, change) != change {
            all.values_mut().for_each(|own| own.load = Load::default());
            loads.for_each(|(name, load)| all.entry(name.into()).or_default().load = load);
        }
    }

    /// A caller is refused long before the node is full, so the operator has to hear of it.
    pub fn warning(&self, now: Duration) -> Option<String> {
        let (all, _) = &*locked(&self.0);
        let (at, name) = all.iter().filter_map(|(name, own)| Some((own.refused?, name))).max()?;
        (now < at + WARNED).then(|| format!(
            "`{name}` has used up its share of the node; if its load is wanted, add workers, memory or disk, or lower `task_keep_ms`"
        ))
    }

    /// Reads or changes the use of a caller, at this time since the start of the node.
    pub fn with<T>(&self, name: &str, now: Duration, change: impl FnOnce(&mut Use) -> T) -> T {
        let ((all, _), minute) = (&mut *locked(&self.0), now.as_secs() / 60);
        let own = all.entry(name.into()).or_default();
        if minute > own.minute {
            own.written >>= (minute / 1_440 - own.minute / 1_440).min(63);
            (own.commands, own.minute) = (0, minute);
        }
        change(own)
    }
}
