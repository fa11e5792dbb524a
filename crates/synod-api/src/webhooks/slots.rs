//! Limits concurrent deliveries: in total, per principal and per address.
//!
//! ```text
//!   message ──▶ is a slot free?                          slots
//!               has its principal fewer than are free?   one principal gets half of them, two a third each …
//!               has the address a free slot?             slots_per_host
//!                 yes ──▶ a slot, until it is dropped
//!                 no  ──▶ wait up to 3 s ──▶ back unsent, with an increasing delay while no slot becomes free
//! ```
//!
//! A principal with many endpoints that hang uses up only its own share and the slots of their address. There is always a slot for a principal that has none.
//! A principal shares its slots with the principals that it enrolled.
//! Free slots are assigned in the order of the requests that may have one.

use std::collections::{HashMap, VecDeque};
use std::sync::{Arc, Mutex};
use std::time::Duration;
use synod_node::support::mutex::locked;
use tokio::sync::oneshot;
use tokio::time::timeout;

/// How long a delivery waits for a slot before it goes back unsent.
pub const PATIENCE: Duration = Duration::from_secs(3);

/// Delay before a delivery without a slot is tried again, in milliseconds: initially and at most.
const BACK_MS: (u64, u64) = (1_000, 60_000);

/// What slots are counted by, besides the total.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub enum Key {
    /// The principal accountable for the endpoint.
    Principal(Arc<str>),
    /// The address of the endpoint.
    Address(Arc<str>),
}

/// All slots. Cheap to clone.
#[derive(Clone)]
pub struct SlotPool {
    slots: usize,
    per_address: usize,
    patience: Duration,
    state: Arc<Mutex<State>>,
}

#[derive(Default)]
struct State {
    taken: usize,
    /// Principals and addresses in use.
    keys: HashMap<Key, Use>,
    waiting: VecDeque<Waiting>,
}

/// The slots used by a principal or an address.
#[derive(Default)]
struct Use {
    slots: usize,
    /// How many deliveries went back unsent since one got a slot.
    back: u64,
}

struct Waiting {
    keys: Vec<Key>,
    say: oneshot::Sender<Slot>,
}

/// A slot that is in use until this is dropped.
#[must_use = "it is released at once"]
pub struct Slot {
    pool: SlotPool,
    keys: Vec<Key>,
}

impl std::fmt::Debug for Slot {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Slot").field("keys", &self.keys).finish_non_exhaustive()
    }
}

impl Drop for Slot {
    fn drop(&mut self) {
        self.pool.leave(&self.keys);
    }
}

impl SlotPool {
    /// `slots` in total, `per_address` for one address, and how long to wait for one.
    pub fn new(slots: usize, per_address: usize, patience: Duration) -> SlotPool {
        SlotPool { slots: slots.max(1), per_address: per_address.max(1), patience, state: Arc::default() }
    }

    /// Returns a slot, possibly after waiting, or the number of milliseconds after which to try again.
    pub async fn slot(&self, keys: Vec<Key>) -> Result<Slot, u64> {
        let (say, given) = oneshot::channel();
        let wait = {
            let mut state = locked(&self.state);
            if state.fits(self, &keys) {
                return Ok(self.occupy(&mut state, keys));
            }
            // Do not wait if no slot has become free for a while.
            let moves = keys.iter().all(|key| state.keys.get(key).is_none_or(|used| used.back == 0));
            if moves {
                state.waiting.push_back(Waiting { keys: keys.clone(), say });
            }
            moves
        };
        if wait && let Ok(Ok(slot)) = timeout(self.patience, given).await {
            return Ok(slot);
        }
        let mut state = locked(&self.state);
        state.waiting.retain(|waiting| !waiting.say.is_closed());
        // Count only limits that are reached by themselves, not because the total is used up.
        let full: Vec<Key> = keys.into_iter().filter(|key| !state.has_room(self, key)).collect();
        let longest = full.into_iter().map(|key| {
            let used = state.keys.entry(key).or_default();
            used.back += 1;
            used.back / self.per_address as u64
        });
        let doubled = longest.max().map_or(0, |times| times.min(16));
        Err((BACK_MS.0 << doubled).min(BACK_MS.1))
    }

    /// Also counts a slot for this address if the address has a free one; otherwise releases it.
    pub fn add_address(&self, mut slot: Slot, address: Key) -> Option<Slot> {
        let mut state = locked(&self.state);
        let room = state.has_room(self, &address);
        if room {
            let used = state.keys.entry(address.clone()).or_default();
            (used.slots, used.back) = (used.slots + 1, 0);
            slot.keys.push(address);
        }
        drop(state);
        room.then_some(slot)
    }

    fn occupy(&self, state: &mut State, keys: Vec<Key>) -> Slot {
        state.taken += 1;
        for key in &keys {
            let used = state.keys.entry(key.clone()).or_default();
            (used.slots, used.back) = (used.slots + 1, 0);
        }
        Slot { pool: self.clone(), keys }
    }

    fn leave(&self, keys: &[Key]) {
        let mut state = locked(&self.state);
        state.taken -= 1;
        for key in keys {
            if let Some(used) = state.keys.get_mut(key) {
                used.slots -= 1;
            }
        }
        // A waiter that has given up gets a slot and drops it, which must not happen under the lock.
        let (mut left, mut given) = (VecDeque::new(), Vec::new());
        while let Some(waiting) = state.waiting.pop_front() {
            match state.fits(self, &waiting.keys) && !waiting.say.is_closed() {
                true => given.push((self.occupy(&mut state, waiting.keys), waiting.say)),
                false => left.push_back(waiting),
            }
        }
        state.waiting = left;
        let State { keys, waiting, .. } = &mut *state;
        keys.retain(|key, used| used.slots > 0 || waiting.iter().any(|one| one.keys.contains(key)));
        drop(state);
        given.into_iter().for_each(|(slot, say)| drop(say.send(slot)));
    }
}

impl State {
    fn fits(&self, pool: &SlotPool, keys: &[Key]) -> bool {
        self.taken < pool.slots && keys.iter().all(|key| self.has_room(pool, key))
    }

    fn has_room(&self, pool: &SlotPool, key: &Key) -> bool {
        let slots = self.keys.get(key).map_or(0, |used| used.slots);
        match key {
            // This always leaves one slot for a principal that has none.
            Key::Principal(_) => slots < pool.slots - self.taken || (slots == 0 && self.taken < pool.slots),
            Key::Address(_) => slots < pool.per_address,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::future::Future;
    use std::task::Poll;

    fn whose(name: &str) -> Key {
        Key::Principal(name.into())
    }

    fn line(name: &str) -> Key {
        Key::Address(name.into())
    }

    /// Takes slots until none is free.
    async fn as_many(pool: &SlotPool, keys: &[Key]) -> Vec<Slot> {
        let mut slots = Vec::new();
        while let Ok(slot) = pool.slot(keys.to_vec()).await {
            slots.push(slot);
        }
        slots
    }

    #[tokio::test]
    async fn one_principal_never_takes_the_last_slot() {
        let pool = SlotPool::new(256, 256, Duration::ZERO);
        let first = as_many(&pool, &[whose("wren")]).await;
        assert_eq!(first.len(), 128, "half of them");
        let second = as_many(&pool, &[whose("heron")]).await;
        assert_eq!(second.len(), 64, "half of the rest");
        let third = pool.slot(vec![whose("owl")]).await;
        assert!(third.is_ok(), "another principal gets one");
        drop(first);
        assert_eq!(as_many(&pool, &[whose("heron")]).await.len(), 64, "more when others are released");
        drop((second, third));
    }

    #[tokio::test]
    async fn a_busy_address_does_not_block_others() {
        let pool = SlotPool::new(64, 4, PATIENCE * 100);
        let mut slots = Vec::new();
        for _ in 0..4 {
            slots.push(pool.slot(vec![whose("a"), line("1.1.1.1")]).await.expect("four of them"));
        }
        let mut waits = Box::pin(pool.slot(vec![whose("b"), line("1.1.1.1")]));
        assert!(std::future::poll_fn(|cx| Poll::Ready(waits.as_mut().poll(cx).is_pending())).await);
        let other = pool.slot(vec![whose("b"), line("2.2.2.2")]).await.expect("another address");
        assert!(pool.add_address(other, line("1.1.1.1")).is_none(), "the address is full");
        drop(slots);
        assert!(waits.await.is_ok(), "the waiter gets the slot");
        assert!(
            locked(&pool.state).keys.is_empty() && locked(&pool.state).taken == 0,
            "everything is released"
        );
    }

    #[tokio::test]
    async fn a_waiter_that_gives_up_keeps_no_slot() {
        let pool = SlotPool::new(1, 1, PATIENCE * 100);
        let slot = pool.slot(vec![line("x")]).await;
        let mut waits = Box::pin(pool.slot(vec![line("x")]));
        assert!(std::future::poll_fn(|cx| Poll::Ready(waits.as_mut().poll(cx).is_pending())).await);
        // The waiter has been assigned the slot but has not received it.
        drop(slot);
        assert_eq!(locked(&pool.state).taken, 1);
        drop(waits);
        assert_eq!(locked(&pool.state).taken, 0);
    }

    #[tokio::test]
    async fn the_delay_increases_while_no_slot_becomes_free() {
        let pool = SlotPool::new(64, 2, Duration::ZERO);
        let slots = [pool.slot(vec![line("x")]).await, pool.slot(vec![line("x")]).await];
        let mut pauses = Vec::new();
        for _ in 0..20 {
            pauses.push(pool.slot(vec![line("x")]).await.expect_err("it is full"));
        }
        assert_eq!((pauses[0], pauses[1], pauses[3]), (1_000, 2_000, 4_000));
        assert_eq!(pauses[19], 60_000);
        assert!(locked(&pool.state).waiting.is_empty(), "no waiters");
        drop(slots);
        let _slot = pool.slot(vec![line("x")]).await;
        assert_eq!(locked(&pool.state).keys[&line("x")].back, 0, "the delay is reset");
    }
}
