//! Links the program of `cargo run` and `cargo test` at a fixed address.
//!
//! Unoptimised code has 300,000 addresses to relocate, which slows down each start.
//! Installed programs and packages keep their random addresses.

use std::env::var;

fn main() {
    println!("cargo::rerun-if-changed=build.rs");
    let is_glibc = var("TARGET").is_ok_and(|target| target.ends_with("-linux-gnu"));
    if is_glibc && var("CARGO_CFG_DEBUG_ASSERTIONS").is_ok() {
        println!("cargo::rustc-link-arg-bins=-no-pie");
    }
}
