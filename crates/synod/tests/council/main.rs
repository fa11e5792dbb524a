//! Councils as their owners use them: real processes, set up through the command line as docs/councils.md describes.

mod apis;
#[path = "../common/mod.rs"]
mod common;
mod faults;
mod owners;
mod rig;
