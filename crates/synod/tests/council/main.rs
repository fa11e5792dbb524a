//! Councils as their owners use them: real processes, set up through the command line as docs/guide/councils.md describes.

mod administration;
mod apis;
mod commands;
#[path = "../common/mod.rs"]
mod common;
mod faults;
#[path = "../torture/hosts.rs"]
#[allow(dead_code)]
mod hosts;
mod idle;
mod manual;
mod owners;
mod recovery;
mod released;
mod rig;
mod slow;
mod upgrade;
