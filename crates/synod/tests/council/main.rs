//! Councils as their owners use them: real processes, set up through the command line as docs/councils.md describes.

mod apis;
#[path = "../common/mod.rs"]
mod common;
mod faults;
#[path = "../torture/hosts.rs"]
#[allow(dead_code)]
mod hosts;
mod owners;
mod rig;
mod slow;
