//! Files that are damaged or do not belong together: `consistency` finds them; `salvage`, `repairs` and `skips` let a space continue.

pub(crate) mod consistency;
pub(crate) mod repairs;
pub mod salvage;
pub(crate) mod skips;
