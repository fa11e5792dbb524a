//! Refusals of locks.

use super::Row;
use synod_core::refusal::Code;

#[rustfmt::skip]
pub const ROWS: &[Row] = &[
    ("owner/x", "lock.acquire", r#"{"names":["src/a.rs"]}"#, Code::Held, "`src/**`, which overlaps with `src/a.rs`, is locked by `heron` (since 00:00:01 UTC, until 00:00:31 UTC unless renewed, note: \"new login\"); send `wait_ms`"),
    ("owner/heron", "lock.acquire", r#"{"names":["src/**"]}"#, Code::Held, "is locked by `heron` (your own agent; act under a handle from agent.join, and your own locks do not block you)"),
    ("owner/x", "lock.acquire", r#"{"names":["a","b/../c"]}"#, Code::Invalid, "`b/../c` contains `..`; use a path relative to the repository root"),
    ("owner/x", "lock.acquire", r#"{"names":["/etc/hosts"]}"#, Code::Invalid, "`/etc/hosts` begins with a slash; use a path relative to the repository root"),
    ("owner/x", "lock.acquire", r#"{"names":["a\nb"]}"#, Code::Invalid, "a name contains a control character"),
    ("owner/x", "lock.acquire", r#"{"names":[""]}"#, Code::Invalid, "a name has 0 bytes; use 1 to 512"),
    ("owner/x", "lock.acquire", r#"{"names":["."]}"#, Code::Invalid, "`.` is empty after normalization; use `**` for everything"),
    ("owner/x", "lock.acquire", r#"{"names":["*a/*/*/*/*/*/*/*/"]}"#, Code::Invalid, "`*a/*/*/*/*/*/*/*/` has 9 stars; use at most 8, or send several names instead"),
    ("owner/x", "lock.acquire", r#"{"names":["{docs,x}/**"]}"#, Code::Invalid, "`{docs,x}/**` has a list in braces, which is not supported; send several names instead"),
    ("owner/x", "lock.acquire", r#"{"names":["a"],"session":true}"#, Code::Invalid, "`session` needs a joined agent"),
    ("full/x", "lock.acquire", r#"{"names":["one too many"]}"#, Code::Exhausted, "the limit is 1 locked or awaited names, 1 are in use, and you want 1 more; release some, or raise it with `synod space set locks_max`"),
    ("hand/build-x", "lock.acquire", r#"{"names":["build-1","build-2","deploy"]}"#, Code::Denied, "`hand` has no access to `*`"),
    ("owner/heron", "lock.renew", r#"{"lock":$lock,"fence":1}"#, Code::Stale, "you hold lock $lock under another fence than 1"),
    ("owner/heron", "lock.renew", r#"{"lock":$lock,"fence":$lock}"#, Code::Stale, "$lock is the number of the lock, not its fence"),
    ("owner/heron", "lock.renew", r#"{"lock":$key,"fence":$key}"#, Code::Stale, "$key is the fence of lock $lock, not a lock; send lock $lock and fence $key"),
    ("owner/x", "lock.release", r#"{"lock":$lock,"fence":$key}"#, Code::Stale, "lock $lock is held by `heron`, not by you (`x`)"),
    ("owner/heron", "lock.bind", r#"{"lock":$lock,"fence":1,"task":$task}"#, Code::Stale, "you hold lock $lock under another fence than 1"),
    ("owner/heron", "lock.bind", r#"{"lock":$lock,"fence":$key,"task":999}"#, Code::NotFound, "there is no task 999; release the lock instead"),
    ("owner/x", "lock.release", r#"{"lock":999,"fence":1}"#, Code::Stale, "lock 999 is no longer held"),
    ("hand/build-x", "lock.release", r#"{"lock":$lock,"fence":$key}"#, Code::Denied, "`hand` has no access to this"),
    ("eye/x", "lock.release_all", r#"{"locks":[{"lock":1,"fence":1}]}"#, Code::Denied, "does not allow lock.release_all"),
    ("owner/x", "lock.check", r#"{"name":"src/a.rs","fence":$key}"#, Code::Stale, "you do not hold `src/a.rs` under fence $key: `heron` has held it since 00:00:01 UTC as lock $lock; stop"),
    ("owner/heron", "lock.check", r#"{"name":"src/a.rs","fence":1}"#, Code::Stale, "your lock $lock has another fence and covers `src/**`"),
    ("owner/heron", "lock.check", r#"{"name":"docs/a.md","fence":$key}"#, Code::Stale, "`docs/a.md` is not locked; your lock under fence $key has ended; stop writing"),
    ("owner/heron", "lock.check", r#"{"name":"/src/a.rs","fence":$key}"#, Code::Invalid, "begins with a slash"),
    ("owner/x", "lock.break", r#"{"lock":999}"#, Code::NotFound, "no lock 999; `synod lock list` lists the locks"),
    ("red/fox", "lock.break", r#"{"lock":$lock}"#, Code::Denied, "the role of `red` is agent, which does not allow lock.break"),
];

#[rustfmt::skip]
pub const QUERIES: &[Row] = &[
    ("hand/", "lock.show", r#"{"lock":$lock}"#, Code::Denied, "`hand` has no access to this"),
    ("hand/", "lock.why", r#"{"name":"src/a.rs"}"#, Code::Denied, "`hand` has no access to `src/a.rs`"),
    ("owner/", "lock.show", r#"{"lock":999}"#, Code::NotFound, "no lock 999"),
    ("owner/", "lock.list", r#"{"touching":"/src"}"#, Code::Invalid, "begins with a slash"),
    ("owner/", "lock.why", r#"{"name":"../src"}"#, Code::Invalid, "contains `..`"),
];
