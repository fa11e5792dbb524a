//! Divides what is left of the budgets for cost among the turns that can run at the same time.

use crate::cli::agents::pending::Left;
use std::ops::Add;

/// A quarter of a dollar. Smaller shares would end many turns before any has done something.
const SHARE_MIN: u64 = 25_000;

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
    let part = |left: u64, slots: Slots| {
        let rest = left.saturating_sub(slots.promised);
        rest.div_ceil(slots.free.max(1)).max(SHARE_MIN).min(rest)
    };
    let ours =
        left.shared.map(|shared| shared.saturating_mul(all.agents).div_ceil(left.kept.max(all.agents)));
    [left.least, left.own.map(|left| part(left, own)), ours.map(|left| part(left, all))]
        .into_iter()
        .flatten()
        .min()
}

#[test]
fn the_shares_add_up_to_what_is_left() {
    let left = Left { least: Some(299_999), own: None, shared: Some(299_999), kept: 3 };
    let (own, mut all) =
        (Slots { agents: 1, free: 1, promised: 0 }, Slots { agents: 3, free: 3, promised: 0 });
    assert_eq!(share(Left { kept: 6, ..left }, own, all), Some(50_000));
    assert_eq!(share(Left { shared: Some(1_000), ..left }, own, all), Some(1_000));
    assert_eq!(share(Left { own: Some(299_999), shared: None, ..left }, own, all), Some(299_999));
    for expected in [100_000, 100_000, 99_999] {
        assert_eq!(share(left, own, all), Some(expected));
        (all.free, all.promised) = (all.free - 1, all.promised + expected);
    }
    assert_eq!(share(left, own, all), Some(0));
}
