//! What all commands need: arguments, input, exit codes, the way to the node, and child processes.

pub(crate) mod args;
pub(crate) mod exit;
pub(crate) mod group;
pub(crate) mod input;
pub(crate) mod json;
pub(crate) mod local;
pub(crate) mod pages;
pub(crate) mod place;
pub(crate) mod process;
pub(crate) mod rights;
pub(crate) mod runtime;
pub(crate) mod secret;
pub(crate) mod session;
pub(crate) mod start;
pub(crate) mod terms;
pub(crate) mod watchdog;
