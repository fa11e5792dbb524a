//! Divides what is left of the budgets for cost among the turns that can run at the same time.

use crate::cli::agents::pending::Left;
use std::ops::Add;

/// The slots of one agent, or of all.
#[derive(Clone, Copy, Default)]
pub struct Slots {
    pub agents: u64,
    pub free: u64,
    /// What the running turns may still spend.
    pub promised: u64,
}

impl Add for Slots {
    type Output = Slots;

    fn add(self, other: Slots) -> Slots {
        Slots {
            agents: self.agents + other.agents,
            free: self.free + other.free,
            promised: self.promised + other.promised,
        }
    }
}

/// What a new turn may spend; `None` without a budget. Other keepers get a part by the number of their agents.
pub fn share(left: Left, own: Slots, all: Slots) -> Option<u64> {
    let part = |left: u64, slots: Slots| left.saturating_sub(slots.promised).div_ceil(slots.free.max(1));
    let ours =
        left.shared.map(|shared| shared.saturating_mul(all.agents).div_ceil(left.kept.max(all.agents)));
    [left.least, left.own.map(|left| part(left, own)), ours.map(|left| part(left, all))]
        .into_iter()
        .flatten()
        .min()
}

#[test]
fn the_shares_add_up_to_what_is_left() {
    let left = Left { least: Some(100), own: None, shared: Some(100), kept: 3 };
    let (own, mut all) =
        (Slots { agents: 1, free: 1, promised: 0 }, Slots { agents: 3, free: 3, promised: 0 });
    assert_eq!(share(Left { kept: 6, ..left }, own, all), Some(17));
    assert_eq!(share(Left { own: Some(100), shared: None, ..left }, own, all), Some(100));
    for expected in [34, 33, 33] {
        assert_eq!(share(left, own, all), Some(expected));
        (all.free, all.promised) = (all.free - 1, all.promised + expected);
    }
    assert_eq!(share(left, own, all), Some(0));
}
