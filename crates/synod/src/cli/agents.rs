//! Commands for coding agents: setting them up, running their turns, and landing their branches.

pub(crate) mod clients;
pub(crate) mod credential;
pub(crate) mod hook;
pub(crate) mod keep;
pub(crate) mod land;
pub(crate) mod mcp;
pub(crate) mod pending;
pub(crate) mod setup;
pub(crate) mod worktree;
