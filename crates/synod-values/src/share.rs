//! The one rule by which callers from outside share whatever is scarce.
//!
//! A caller may hold as much as is still free, apart from a reserve that callers never get.
//! So one caller alone gets almost half, a newcomer finds room, and nothing has to be configured.

/// Whether a caller that holds `held` may have `more`, of a resource of which `free` is left.
pub fn allows(held: u64, more: u64, (free, total): (u64, u64)) -> bool {
    held.saturating_add(more) <= free.saturating_sub(total / 8)
}

/// What a caller reads when it may have no more. It is the same for each resource, so that it tells nothing of the node.
pub const USED_UP: &str =
    "this service takes no more from you now; try again later, or when some of your calls have ended";
