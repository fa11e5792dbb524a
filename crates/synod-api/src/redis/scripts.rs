//! `EVAL` without scripting: the scripts of lock libraries and the scheduler of Huey are recognised, and become commands of the machine.
//!
//! A script is first written without comments, spaces and capitals. It is then known by its hash, or has one of two forms that compare a key with a token.

use super::parse::Words;
use super::session::Error;
use bytes::Bytes;
use ring::digest::{SHA1_FOR_LEGACY_USE_ONLY, digest};
use std::collections::HashMap;
use std::sync::Mutex;
use synod_core::machines::redis::{self, Op};
use synod_core::vote::hex;
use synod_node::support::mutex::locked;

/// The most scripts to remember. Clients load a forgotten one again.
const LOADED_MAX: usize = 4_096;
/// No lock script is longer, in bytes.
const SCRIPT_MAX: usize = 4_096;

/// What a script does if its key has the token.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Script {
    Release,
    /// Sets the time to live, which is given in so many milliseconds.
    Extend(i64),
    /// Adds to the time to live if its third argument is `0`, and replaces it otherwise.
    AddOrReplace,
    /// The same for all its keys, and `Acquire` sets them if none exists.
    ReleaseAll,
    ExtendAll,
    AcquireAll,
    /// `Release` and `Extend` with other replies, for a lock whose waiters block on a list.
    Unlock,
    Renew,
    /// `Unlock` without a token: for one lock, or for all.
    Reset,
    ResetAll,
    /// Needs no token: it removes and returns the members of a sorted set up to a score.
    Take,
}

/// The error for a script that is not recognised.
pub const UNKNOWN: &str = "ERR Synod runs no scripts, and recognises only those that release or extend a lock; use MULTI with WATCH, or LOCK.ACQUIRE";
/// The first word of a script that reads its key with `pcall`, so that a key of another type is no error.
pub const PROTECTED: &str = "script.pcall";

/// A lock of python-redis-lock, and the list on which its waiters block.
pub fn with_signal(lock: &Bytes) -> Option<[Bytes; 2]> {
    Some([lock.clone(), [b"lock-signal:", lock.strip_prefix(b"lock:")?].concat().into()])
}

/// The first digits of the SHA-1 of libraries' scripts.
const KNOWN: [(&str, Script); 11] = [
    // redis-py 4 to 7, and 8
    ("568f251ae144c326", Script::AddOrReplace),
    ("3249a0891fa9c61c", Script::AddOrReplace),
    ("7654ce0abdcac519", Script::Extend(1)),
    // node-redlock 4 and 5
    ("f4ff5804413438b2", Script::AcquireAll),
    ("e3bfef2d961bfd59", Script::ExtendAll),
    ("d5d5bfdba7ee3a2b", Script::ReleaseAll),
    // python-redis-lock 4
    ("77019bcdce9ad7fa", Script::Unlock),
    ("3946090a824e7dfb", Script::Renew),
    ("3986acd439827adb", Script::Reset),
    ("69ad966398192f65", Script::ResetAll),
    // Huey 3
    ("f59752fc3f92a650", Script::Take),
];

fn sha1(bytes: &[u8]) -> String {
    hex(digest(&SHA1_FOR_LEGACY_USE_ONLY, bytes).as_ref())
}

/// The lines of a script in lower case, without comments.
fn lines(script: &str) -> Vec<String> {
    let script = script.to_ascii_lowercase().replace('"', "'").replace("pcall", "call");
    script.lines().map(|line| line.split("--").next().unwrap_or_default().to_owned()).collect()
}

fn dense(text: &str) -> String {
    text.replace(|c: char| c.is_whitespace() || c == ';', "")
}

/// The script with the values of its variables in their places. `None` if it grows too long.
fn inlined(lines: &[String]) -> Option<String> {
    let (mut variables, mut text) = (HashMap::<&str, String>::new(), String::new());
    for line in lines {
        let defined = line.trim_start().strip_prefix("local ").and_then(|rest| rest.split_once('='));
        let is_gap = |c: char| !c.is_alphanumeric() && c != '_' && c != '\'';
        let pieces = defined.map_or(&**line, |(_, value)| value).split_inclusive(is_gap);
        let mut value = String::new();
        for piece in pieces {
            let word = piece.trim_end_matches(is_gap);
            value.extend([variables.get(word).map_or(word, String::as_str), &piece[word.len()..]]);
            (value.len() + text.len() <= SCRIPT_MAX).then_some(())?;
        }
        match defined {
            // A value that changes something must not disappear with an unused variable.
            Some((name, _)) if is_pure(&dense(&value)) => _ = variables.insert(name.trim(), value),
            Some(_) => return None,
            None => text.push_str(&value),
        }
    }
    Some(dense(&text).replace("tonumber(argv[2])", "argv[2]"))
}

const GET: &str = "redis.call('get',keys[1])";

fn is_pure(value: &str) -> bool {
    [GET, "keys[1]", "argv[1]", "argv[2]", "tonumber(argv[2])"].contains(&value)
}

fn recognise(script: &str) -> Option<Script> {
    let lines = lines(script);
    let hash = sha1(dense(&lines.concat()).as_bytes());
    if let Some((_, known)) = KNOWN.iter().find(|(digits, _)| hash.starts_with(digits)) {
        return Some(*known);
    }
    let text = inlined(&lines)?.replace(GET, "@").replace("(@==argv[1])", "@==argv[1]");
    let guarded = text
        .strip_prefix("if@==argv[1]then")
        .and_then(|rest| rest.strip_suffix("elsereturn0end").or(rest.strip_suffix("endreturn0")));
    let body = guarded
        .or(text.replacen("not@or", "", 1).strip_prefix("if@~=argv[1]thenreturn0end"))
        .map(str::to_owned)?;
    match body.strip_prefix("return").or(body.strip_suffix("return1"))?.strip_prefix("redis.call")? {
        "('del',keys[1])" | "('unlink',keys[1])" => Some(Script::Release),
        "('pexpire',keys[1],argv[2])" => Some(Script::Extend(1)),
        "('expire',keys[1],argv[2])" => Some(Script::Extend(1_000)),
        _ => None,
    }
}

/// The scripts that clients have sent, by SHA-1, and whether each is [`PROTECTED`].
#[derive(Default)]
pub struct Scripts(Mutex<HashMap<String, (Script, bool)>>);

impl Scripts {
    pub fn load(&self, text: &[u8]) -> Result<(String, (Script, bool)), Error> {
        let hash = sha1(text);
        let known = || {
            let text = str::from_utf8(text).ok().filter(|text| text.len() <= SCRIPT_MAX)?;
            Some((
                recognise(text)?,
                dense(text).to_ascii_lowercase().replace('"', "'").contains("pcall('get'"),
            ))
        };
        let script = self.find(hash.as_bytes()).or_else(known).ok_or(UNKNOWN)?;
        let mut loaded = locked(&self.0);
        if loaded.len() >= LOADED_MAX {
            loaded.clear();
        }
        loaded.insert(hash.clone(), script);
        Ok((hash, script))
    }

    pub fn find(&self, hash: &[u8]) -> Option<(Script, bool)> {
        locked(&self.0).get(&String::from_utf8_lossy(hash).to_ascii_lowercase()).copied()
    }

    /// Replaces the words of `EVAL` or `EVALSHA` by those of the machine's command: the token, milliseconds, and the keys.
    pub fn translate(&self, is_text: bool, words: &mut Words) -> Result<&'static Op, Error> {
        let number = |word: &Bytes| str::from_utf8(word).ok()?.parse::<i64>().ok();
        let count = number(&words[2]).ok_or("ERR value is not an integer or out of range")?;
        let count = usize::try_from(count).map_err(|_| "ERR Number of keys can't be negative")?;
        let (keys, args) = words[3..]
            .split_at_checked(count)
            .ok_or("ERR Number of keys can't be greater than number of args")?;
        let (script, is_protected) = match is_text {
            true => self.load(&words[1])?.1,
            false => self.find(&words[1]).ok_or("NOSCRIPT No matching script. Please use EVAL.")?,
        };
        let time = |unit: i64| {
            let word = args.get(1)?;
            number(&word.slice_ref(word.strip_suffix(b".0").unwrap_or(word)))?.checked_mul(unit)
        };
        // These libraries disagree on whether no time at all deletes the lock.
        let ms = |unit: i64| time(unit).filter(|ms| *ms > 0);
        let (name, ms) = match script {
            Script::Take => {
                let ([key, ..], [score, ..], Some(op)) = (keys, args, redis::find("script.take")) else {
                    return Err("ERR this script needs a key and a score".into());
                };
                *words = vec![op.name.into(), key.clone(), "-inf".into(), score.clone()];
                return Ok(op);
            }
            Script::Release | Script::ReleaseAll => ("script.release", Some(0)),
            Script::AcquireAll => ("script.acquire", ms(1)),
            Script::ExtendAll => ("script.extend", ms(1)),
            Script::Extend(unit) => ("script.extend", time(unit)),
            Script::Renew => ("script.renew", time(1_000)),
            Script::Unlock => ("script.unlock", time(1)),
            Script::Reset | Script::ResetAll => ("script.reset", time(1).or(Some(1_000))),
            Script::AddOrReplace if args.get(2).is_some_and(|mode| mode == "0") => ("script.add", ms(1)),
            Script::AddOrReplace => ("script.replace", ms(1)),
        };
        let (token, keys) = match (script, keys) {
            // The port adds the keys.
            (Script::ResetAll, _) => (Some(Bytes::new()), Vec::new()),
            (_, []) => (None, Vec::new()),
            (Script::AcquireAll | Script::ExtendAll | Script::ReleaseAll, _) => {
                (args.first().cloned(), keys.to_vec())
            }
            (Script::Unlock | Script::Reset, [lock, ..]) => {
                let both = with_signal(lock).filter(|both| both == keys);
                (
                    args.first().cloned(),
                    both.ok_or("ERR this script needs the keys lock:NAME and lock-signal:NAME")?.into(),
                )
            }
            (_, [key, ..]) => (args.first().cloned(), vec![key.clone()]),
        };
        let (Some(token), Some(ms), Some(op)) = (token, ms, redis::find(name)) else {
            return Err("ERR this script needs a key, a token and, to extend the lock, a time above 0".into());
        };
        let name = if is_protected { PROTECTED } else { name };
        *words = [vec![name.into(), token, ms.to_string().into()], keys].concat();
        Ok(op)
    }
}

#[test]
fn a_script_that_does_more_or_less_is_not_recognised() {
    let script = |before: &str, action: &str| {
        recognise(&format!(
            "{before}\nif redis.call('GET', KEYS[1]) == ARGV[1] then\n {action} else return 0 end"
        ))
    };
    assert_eq!(script("-- unlock", "return redis.pcall(\"del\", KEYS[1])"), Some(Script::Release));
    assert_eq!(
        script("local ttl = ARGV[2]", "redis.call('expire', KEYS[1], ttl); return 1"),
        Some(Script::Extend(1_000))
    );
    for (before, action) in [
        ("local n = redis.call('incr', KEYS[2])", "return redis.call('del', KEYS[1])"),
        ("", "return redis.call('del', KEYS[2])"),
        ("", "redis.call('del', KEYS[1])"),
        ("", "redis.call('publish', 'c', 'm') return redis.call('del', KEYS[1])"),
    ] {
        assert_eq!(script(before, action), None, "{before} {action}");
    }
}
