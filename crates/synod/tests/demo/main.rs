//! Tests of `synod demo` and `synod demo fleet` as processes, on small repositories.

#[path = "../common/mod.rs"]
mod common;
mod fixture;
mod fleet;
mod mistakes;
mod runs;
