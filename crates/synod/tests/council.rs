//! Councils as their owners use them: real processes, set up through the command line as docs/councils.md describes.

#[path = "council/apis.rs"]
mod apis;
#[path = "council/faults.rs"]
mod faults;
#[path = "council/owners.rs"]
mod owners;
#[path = "council/rig.rs"]
mod rig;
