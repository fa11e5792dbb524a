//! Refusals of pauses, budgets and protections.

use super::Row;
use synod_core::refusal::Code;

#[rustfmt::skip]
pub const ROWS: &[Row] = &[
    ("owner/x", "fleet.pause", r#"{"queue":"q","agent":"x"}"#, Code::Invalid, "give one of `queue`, `agent` and `credential`, or none"),
    ("owner/x", "fleet.pause", r#"{"queue":"nothing"}"#, Code::NotFound, "there is no queue `nothing`"),
    ("red/fox", "fleet.pause", r#"{}"#, Code::Denied, "`fox` may pause only itself; ask a person who may answer questions, or an admin, to pause the space"),
    ("owner/x", "fleet.resume", r#"{"queue":"q","agent":"x"}"#, Code::Invalid, "give one of `queue`, `agent` and `credential`, or none"),
    ("owner/x", "fleet.resume", r#"{"agent":"x"}"#, Code::NotFound, "the agent `x` is not paused; list pauses with `synod fleet show`"),
    ("hand/build-x", "fleet.resume", r#"{"queue":"build-still"}"#, Code::Denied, "only `owner` or an admin can resume it"),
    ("owner/x", "fleet.budget", r#"{"of":"space","name":"s","cost":1}"#, Code::Invalid, "the budget of the space takes no name"),
    ("owner/x", "fleet.budget", r#"{"of":"task","name":"s","cost":1}"#, Code::Invalid, "the name of a task is its number"),
    ("owner/x", "fleet.budget", r#"{"of":"model","cost":1}"#, Code::Invalid, "a model has no budget"),
    ("owner/x", "fleet.budget", r#"{"of":"space","cost":1,"unattended":true}"#, Code::Invalid, "only the budget of a task or an account ends runs"),
    ("owner/x", "queue.push", r#"{"queue":"q","budget":0}"#, Code::Invalid, "a budget of 0 would stop the task"),
    ("owner/x", "fleet.reserve", r#"{"usage":{},"task":1}"#, Code::Invalid, "send `task` and `fence`"),
    ("owner/x", "fleet.reserve", r#"{"usage":{},"task":1,"fence":1}"#, Code::Stale, "task 1 is not leased to you"),
    ("full/x", "fleet.reserve", r#"{"usage":{}}"#, Code::Exhausted, "as many holds as `tasks_max`"),
    ("owner/x", "fleet.settle", r#"{"usage":{},"hold":1}"#, Code::NotFound, "you have no hold 1"),
    ("owner/x", "fleet.protect", r#"{"command":"kv.bury"}"#, Code::NotFound, "there is no command `kv.bury` that could be protected"),
    ("owner/x", "fleet.protect", r#"{"command":"mail.ack","prefix":"p"}"#, Code::Invalid, "a prefix would protect nothing"),
    ("owner/x", "fleet.unprotect", r#"{"command":"kv.put"}"#, Code::NotFound, "`kv.put` is not protected like this"),
    ("eye/x", "fleet.spend", r#"{"usage":{"tokens":1}}"#, Code::Denied, "does not allow fleet.spend"),
    ("red/fox", "fleet.alert", r#"{"agent":"fox"}"#, Code::Denied, "does not allow fleet.alert"),
];

pub const QUERIES: &[Row] = &[];
