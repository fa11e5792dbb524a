//! The check of a fence, for every machine that leases something.

use crate::ids::{Fence, Serial};
use crate::machine::Context;

/// Why a command does not act under a lease. Each machine has its own advice for it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Mismatch {
    /// The fence is the current one, but the caller is not the holder.
    Agent,
    /// The caller sent the number of the leased thing as the fence.
    Number,
    /// The caller holds it under another fence.
    Fence,
    /// Another agent holds it under another fence.
    Taken,
}

/// Compares the holder and the fence of a lease with the caller, and the fence that it `sent` for `number`.
pub(crate) fn mismatch(
    cx: &Context<'_>,
    (holder, fence): (Serial, Fence),
    number: u64,
    sent: Fence,
) -> Option<Mismatch> {
    match (holder == cx.caller.agent, fence == sent) {
        (true, true) => None,
        (false, true) => Some(Mismatch::Agent),
        _ if sent.0 == number => Some(Mismatch::Number),
        (true, false) => Some(Mismatch::Fence),
        (false, false) => Some(Mismatch::Taken),
    }
}
