//! Which commands of Redis the port has, and what to use instead of the others: for its errors, and for `synod redis-check`.

use super::local;
use bytes::Bytes;
use synod_core::machines::redis;

/// Whether a command works.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Support {
    /// As in Redis.
    Works,
    /// With this limit.
    Partly(&'static str),
    /// Not at all; this is what to use instead.
    Missing(&'static str),
}

/// Commands with a limit.
const PARTLY: [(&str, &str); 3] = [
    ("eval evalsha script|load", "only scripts that release or extend a lock"),
    ("select", "only database 0"),
    ("info", "only the fields that clients need"),
];

/// Missing commands, and what to use instead. A `*` ends the beginning of a name.
const INSTEAD: [(&str, &str); 14] = [
    ("msetnx", "use SET with NX"),
    ("flushdb flushall", "use DEL, with SCAN to find the keys"),
    ("expiretime pexpiretime", "use TTL or PTTL"),
    ("hscan hstrlen hrandfield", "use HGETALL"),
    ("lmpop blmpop", "use LPOP or BLPOP"),
    ("lpos", "use LRANGE"),
    (
        "smismember spop smove sscan srandmember sinter* sunion* sdiff*",
        "use SMEMBERS, SADD and SREM, with WATCH and MULTI",
    ),
    ("z* bz*", "use ZRANGE, ZADD and ZREM with WATCH and MULTI, or QUEUE.PUSH with priority or delay_ms"),
    ("append setrange getrange rename renamenx copy", "use GET and SET, with WATCH and MULTI"),
    ("fcall* function* eval_ro evalsha_ro script*", "there is no scripting; use MULTI with WATCH"),
    (
        "spublish ssubscribe sunsubscribe pubsub*",
        "use PUBLISH and SUBSCRIBE, or TOPIC.PUBLISH for messages that are kept",
    ),
    (
        "save bgsave bgrewriteaof lastsave wait waitaof dump restore",
        "every write is durable before its reply; make copies with `synod backup`",
    ),
    (
        "cluster* sentinel* replicaof slaveof replconf psync sync readonly readwrite",
        "connect to any node as to a single server; see `synod cluster`",
    ),
    (
        "config* acl* monitor slowlog* latency* memory* client*",
        "use `synod status`, `synod log tail` and `synod space`",
    ),
];

fn among(table: &[(&str, &'static str)], name: &str) -> Option<&'static str> {
    let matches = |one: &str| one.strip_suffix('*').map_or(one == name, |start| name.starts_with(start));
    table.iter().find(|(names, _)| names.split(' ').any(matches)).map(|(_, text)| *text)
}

/// Whether the command of this name works; a subcommand follows a `|`, as in `INFO commandstats`.
pub fn support(name: &str) -> Support {
    let is_about_commands = ["command|count", "command|list", "command|info", "command|docs"].contains(&name);
    match among(&PARTLY, name) {
        Some(limit) => Support::Partly(limit),
        None if redis::find(name).is_some() || local::find(name).is_some() || is_about_commands => {
            Support::Works
        }
        None => Support::Missing(among(&INSTEAD, name).unwrap_or(
            "Synod has the commands for coordination, which COMMAND LIST shows; keep other data in Redis",
        )),
    }
}

/// What to use instead of an unknown command.
pub(super) fn instead(name: &str) -> &'static str {
    match support(name) {
        Support::Missing(instead) if !name.contains('.') => instead,
        _ => "`synod --help` lists Synod's own commands, such as QUEUE.CLAIM",
    }
}

/// The error of Redis for an unknown command, and what to use instead.
pub(super) fn unknown(name: &str, words: &[Bytes]) -> String {
    let text =
        |word: &Bytes, most: usize| String::from_utf8_lossy(&word[..word.len().min(most)]).into_owned();
    let instead = instead(name);
    if let (Some((command, _)), [_, sub, ..]) = (name.split_once('|'), words) {
        return format!(
            "ERR unknown subcommand '{}'. Try {} HELP. ({instead})",
            text(sub, 128),
            command.to_ascii_uppercase()
        );
    }
    let mut args = String::new();
    for word in &words[1..] {
        let Some(room) = 128usize.checked_sub(args.len()).filter(|room| *room > 0) else { break };
        args.push_str(&format!("'{}' ", text(word, room)));
    }
    format!("ERR unknown command '{}', with args beginning with: {args}({instead})", text(&words[0], 128))
}
