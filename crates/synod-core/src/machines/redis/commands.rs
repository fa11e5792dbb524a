//! The table of commands, and how the arguments of one become a [`Call`].

use super::args::{Args, Outcome, integer};
use super::{Call, Command, Keyspace, Reply, Type, Word};
use crate::entry::{Payload, RAW, Request};
use crate::ids::Timestamp;
use crate::impact::Impact;
use crate::machine::Out;

/// The longest key, field, name or option, in bytes.
const TEXT_MAX: usize = 4_096;

/// The function of a command.
#[derive(Clone, Copy, Debug)]
pub(super) enum Run {
    Read(fn(&Keyspace, &Args<'_>, &mut Reply) -> Outcome),
    Write(fn(&mut Keyspace, &Args<'_>, &mut Reply, &mut Out) -> Outcome),
}

/// Positions of arguments: the first, the last (negative: from the end), and the step. Without a first there are none.
pub type Positions = (u8, i8, u8);

/// A command of Redis.
#[derive(Debug)]
pub struct Op {
    /// Its name in lower case; a subcommand follows a `|`. Clients cannot send names with a dot, such as those of scripts.
    pub name: &'static str,
    /// The number of its words, including the name; if negative, at least so many.
    pub arity: i8,
    /// Where its keys are.
    pub keys: Positions,
    /// Where its values are.
    values: Positions,
    /// Whether it brings new data or work.
    pub stores: bool,
    /// What it does; its guards follow from this.
    pub does: &'static [Impact],
    pub(super) run: Run,
}

const NONE: Positions = (0, 0, 0);
const FIRST: Positions = (1, 1, 1);
const SECOND: Positions = (2, 2, 1);
const THIRD: Positions = (3, 3, 1);
const ALL: Positions = (1, -1, 1);
/// The keys of a script, after its two arguments.
const LOCKS: Positions = (3, -1, 1);

macro_rules! commands {
    ($($name:literal $arity:literal $keys:expr, $values:expr, $how:ident $method:ident [$($impact:ident),+];)*) => {
        /// All commands, by name.
        pub static COMMANDS: &[Op] = &[$(Op {
            name: $name,
            arity: $arity,
            keys: $keys,
            values: $values,
            stores: commands!(@stores $how),
            does: &[$(Impact::$impact),+],
            run: commands!(@run $how $method),
        }),*];
    };
    (@stores stores) => { true };
    (@stores $other:ident) => { false };
    (@run reads $method:ident) => { Run::Read(Keyspace::$method) };
    (@run $other:ident $method:ident) => { Run::Write(Keyspace::$method) };
}

commands! {
    "blmove" 6 (1, 2, 1), NONE, changes lmove [HandsOut, Destroys];
    "blpop" -3 (1, -2, 1), NONE, changes blpop [HandsOut, Destroys];
    "brpop" -3 (1, -2, 1), NONE, changes blpop [HandsOut, Destroys];
    "brpoplpush" 4 (1, 2, 1), NONE, changes lmove [HandsOut, Destroys];
    "dbsize" 1 NONE, NONE, reads dbsize [Reads];
    "decr" 2 FIRST, NONE, stores incr [Writes];
    "decrby" 3 FIRST, NONE, stores incr [Writes];
    "del" -2 ALL, NONE, changes del [Destroys];
    "exists" -2 ALL, NONE, reads exists [Reads];
    "expire" -3 FIRST, NONE, changes expire [Destroys];
    "expireat" -3 FIRST, NONE, changes expire [Destroys];
    "get" 2 FIRST, NONE, reads get [Reads];
    "getdel" 2 FIRST, NONE, changes getdel [Destroys];
    "getex" -2 FIRST, NONE, changes getex [Destroys];
    "getset" 3 FIRST, SECOND, stores set [Writes];
    "hdel" -3 FIRST, NONE, changes hdel [Destroys];
    "hexists" 3 FIRST, NONE, reads hexists [Reads];
    "hget" 3 FIRST, NONE, reads hget [Reads];
    "hgetall" 2 FIRST, NONE, reads hgetall [Reads];
    "hincrby" 4 FIRST, NONE, stores hincrby [Writes];
    "hincrbyfloat" 4 FIRST, NONE, stores hincrbyfloat [Writes];
    "hkeys" 2 FIRST, NONE, reads hgetall [Reads];
    "hlen" 2 FIRST, NONE, reads hlen [Reads];
    "hmget" -3 FIRST, NONE, reads hget [Reads];
    "hmset" -4 FIRST, (3, -1, 2), stores hset [Writes];
    "hset" -4 FIRST, (3, -1, 2), stores hset [Writes];
    "hsetnx" 4 FIRST, THIRD, stores hset [Writes];
    "hvals" 2 FIRST, NONE, reads hgetall [Reads];
    "incr" 2 FIRST, NONE, stores incr [Writes];
    "incrby" 3 FIRST, NONE, stores incr [Writes];
    "incrbyfloat" 3 FIRST, NONE, stores incrbyfloat [Writes];
    "keys" 2 NONE, NONE, reads keys [Reads];
    "lindex" 3 FIRST, NONE, reads lindex [Reads];
    "llen" 2 FIRST, NONE, reads llen [Reads];
    "lmove" 5 (1, 2, 1), NONE, changes lmove [HandsOut, Destroys];
    "lpop" -2 FIRST, NONE, changes lpop [HandsOut, Destroys];
    "lpush" -3 FIRST, (2, -1, 1), stores push [Writes];
    "lrange" 4 FIRST, NONE, reads lrange [Reads];
    "lrem" 4 FIRST, THIRD, changes lrem [EndsWork, Destroys];
    "ltrim" 4 FIRST, NONE, changes ltrim [Destroys];
    "mget" -2 ALL, NONE, reads mget [Reads];
    "mset" -3 (1, -1, 2), (2, -1, 2), stores mset [Writes];
    "persist" 2 FIRST, NONE, changes persist [Writes];
    "pexpire" -3 FIRST, NONE, changes expire [Destroys];
    "pexpireat" -3 FIRST, NONE, changes expire [Destroys];
    "psetex" 4 FIRST, THIRD, stores set [Writes];
    "pttl" 2 FIRST, NONE, reads ttl [Reads];
    "publish" 3 FIRST, SECOND, stores publish [Writes];
    "rpop" -2 FIRST, NONE, changes lpop [HandsOut, Destroys];
    "rpoplpush" 3 (1, 2, 1), NONE, changes lmove [HandsOut, Destroys];
    "rpush" -3 FIRST, (2, -1, 1), stores push [Writes];
    "sadd" -3 FIRST, (2, -1, 1), stores sadd [Writes];
    "scan" -2 NONE, NONE, reads scan [Reads];
    "scard" 2 FIRST, NONE, reads scard [Reads];
    "script.acquire" -4 LOCKS, FIRST, stores acquire [Writes];
    "script.add" -4 LOCKS, FIRST, changes extend [EndsWork];
    "script.extend" -4 LOCKS, FIRST, changes extend [EndsWork];
    "script.release" -4 LOCKS, FIRST, changes release [EndsWork];
    "script.renew" 4 LOCKS, FIRST, changes renew [EndsWork];
    "script.replace" -4 LOCKS, FIRST, changes extend [EndsWork];
    "script.reset" -3 LOCKS, FIRST, changes reset [Destroys];
    "script.take" 4 FIRST, NONE, changes zremrange [HandsOut, Destroys];
    "script.unlock" 5 LOCKS, FIRST, changes unlock [EndsWork, Destroys];
    "set" -3 FIRST, SECOND, stores set [Writes];
    "setex" 4 FIRST, THIRD, stores set [Writes];
    "setnx" 3 FIRST, SECOND, stores set [Writes];
    "sismember" 3 FIRST, SECOND, reads sismember [Reads];
    "smembers" 2 FIRST, NONE, reads smembers [Reads];
    "srem" -3 FIRST, (2, -1, 1), changes srem [Destroys];
    "strlen" 2 FIRST, NONE, reads strlen [Reads];
    "ttl" 2 FIRST, NONE, reads ttl [Reads];
    "type" 2 FIRST, NONE, reads kind [Reads];
    "unlink" -2 ALL, NONE, changes del [Destroys];
    "watch" -2 ALL, NONE, reads watch [Reads];
    "would.block" -2 NONE, NONE, reads would_block [Reads];
    "xack" -4 FIRST, NONE, changes xack [EndsWork];
    "xadd" -5 FIRST, NONE, stores xadd [Writes];
    "xautoclaim" -6 FIRST, NONE, changes xautoclaim [HandsOut];
    "xclaim" -6 FIRST, NONE, changes xclaim [HandsOut];
    "xdel" -3 FIRST, NONE, changes xdel [EndsWork, Destroys];
    "xgroup|create" -5 SECOND, NONE, stores xgroup [Writes];
    "xgroup|createconsumer" 5 SECOND, NONE, stores xgroup [Writes];
    "xgroup|delconsumer" 5 SECOND, NONE, changes xgroup [Destroys];
    "xgroup|destroy" 4 SECOND, NONE, changes xgroup [Destroys];
    "xgroup|setid" -5 SECOND, NONE, changes xgroup [Destroys];
    "xinfo|consumers" 4 SECOND, NONE, reads xinfo_consumers [Reads];
    "xinfo|groups" 3 SECOND, NONE, reads xinfo_groups [Reads];
    "xinfo|stream" -3 SECOND, NONE, reads xinfo_stream [Reads];
    "xlen" 2 FIRST, NONE, reads xlen [Reads];
    "xpending" -3 FIRST, NONE, reads xpending [Reads];
    "xrange" -4 FIRST, NONE, reads xrange [Reads];
    "xread" -4 NONE, NONE, reads xread [Reads];
    "xreadgroup" -7 NONE, NONE, changes xreadgroup [HandsOut];
    "xrevrange" -4 FIRST, NONE, reads xrange [Reads];
    "xtrim" -4 FIRST, NONE, changes xtrim [Destroys];
    "zadd" -4 FIRST, (3, -1, 2), stores zadd [Writes];
    "zcard" 2 FIRST, NONE, reads scard [Reads];
    "zcount" 4 FIRST, NONE, reads zcount [Reads];
    "zrange" -4 FIRST, NONE, reads zrange [Reads];
    "zrangebyscore" -4 FIRST, NONE, reads zrange [Reads];
    "zrem" -3 FIRST, (2, -1, 1), changes srem [Destroys];
    "zremrangebyscore" 4 FIRST, NONE, changes zremrange [Destroys];
    "zrevrange" -4 FIRST, NONE, reads zrange [Reads];
    "zrevrangebyscore" -4 FIRST, NONE, reads zrange [Reads];
    "zscore" 3 FIRST, SECOND, reads zscore [Reads];
}

/// The command of this name, in lower case.
pub fn find(name: &str) -> Option<&'static Op> {
    // Names are so short that a call of `memcmp` costs more than this loop.
    COMMANDS.binary_search_by(|op| op.name.bytes().cmp(name.bytes())).ok().map(|at| &COMMANDS[at])
}

fn is_among((first, last, step): Positions, at: usize, len: usize) -> bool {
    let last = if last < 0 { len.saturating_sub(last.unsigned_abs().into()) } else { last as usize };
    first > 0 && (first.into()..=last).contains(&at) && (at - first as usize).is_multiple_of(step.into())
}

impl Op {
    /// Whether it changes nothing.
    pub fn is_read(&self) -> bool {
        matches!(self.run, Run::Read(_))
    }

    /// Whether it blocks if it finds nothing, with these words.
    pub fn blocks(&self, words: &[impl AsRef<[u8]>]) -> bool {
        let has_option = || words.iter().any(|word| word.as_ref().eq_ignore_ascii_case(b"block"));
        self.name.starts_with('b') || self.name.starts_with("xread") && has_option()
    }

    /// Where its values are among these words. The options of `ZADD` come before them.
    fn values(&self, words: &[impl AsRef<[u8]>]) -> Positions {
        if self.name != "zadd" {
            return self.values;
        }
        let first = super::sets::scores_at(words.iter().map(AsRef::as_ref)) + 1;
        (u8::try_from(first).unwrap_or(0), self.values.1, self.values.2)
    }

    /// Whether it only ends or extends what exists, so that it is accepted under overload.
    pub fn releases(&self) -> bool {
        !self.stores && !self.does.contains(&Impact::HandsOut)
    }

    /// Fails if an argument is too long, or is binary and no value.
    pub fn check(&self, words: &[impl AsRef<[u8]>], value_max: u64) -> Result<(), String> {
        let (words, fields) = split(self, words);
        let values = self.values(words);
        // With the framing of RESP.
        let mut longest = fields.map_or(0, |fields| fields.iter().map(|word| word.as_ref().len() + 16).sum());
        for (at, word) in words.iter().map(AsRef::as_ref).enumerate() {
            if is_among(values, at, words.len()) {
                longest = longest.max(word.len());
            } else if as_text(word).is_none() {
                return Err(format!(
                    "ERR argument {at} must be UTF-8 of at most {TEXT_MAX} bytes; only values may be binary or longer"
                ));
            }
        }
        match longest as u64 > value_max {
            true => Err(format!(
                "ERR a value has {longest} bytes, and the limit is {value_max}; store it as a blob, or raise `body_max_bytes`"
            )),
            false => Ok(()),
        }
    }

    /// The keys among its arguments.
    pub(super) fn keys<'s, 'a>(&'s self, args: &'s Args<'a>) -> impl Iterator<Item = &'a str> + 's {
        let streams =
            self.name.starts_with("xread").then(|| super::streams::Reading::of(args).ok()).flatten();
        let streams = streams.map_or(0..0, |reading| reading.keys);
        let positions =
            (1..args.len()).filter(move |at| is_among(self.keys, *at, args.len()) || streams.contains(at));
        positions.map(|at| args.text(at))
    }
}

impl<'a> Command<'a> {
    /// The Redis commands that it consists of.
    pub(crate) fn calls(&self) -> &[Call<'a>] {
        match self {
            Command::Run(batch) | Command::Release(batch) => &batch.calls,
            Command::Block(block) => std::slice::from_ref(&block.call),
        }
    }
}

impl Keyspace {
    /// What a command does. Clients use strings that expire as locks, so to delete or extend one ends work.
    pub(crate) fn impacts(&self, call: &Call<'_>, moment: Timestamp) -> &'static [Impact] {
        let (Some(op), args) = (call.op(), Args { words: &call.words, moment, rights: None }) else {
            return &[];
        };
        let is_lock = |name| {
            let found = self.lookup(name, moment.time);
            found.is_some_and(|(key, row)| row.kind == Type::String && self.tables.timers.get(key).is_some())
        };
        match op.name {
            "del" | "unlink" | "expire" | "pexpire" | "expireat" | "pexpireat"
                if op.keys(&args).all(is_lock) =>
            {
                &[Impact::EndsWork, Impact::Destroys]
            }
            _ => op.does,
        }
    }
}

impl Call<'_> {
    /// Its command, if that exists.
    pub(crate) fn op(&self) -> Option<&'static Op> {
        find(self.words.first()?.text?)
    }

    /// Whether one of its keys begins with this text.
    pub(crate) fn has_key(&self, prefix: &str) -> bool {
        let args = Args { words: &self.words, moment: Default::default(), rights: None };
        self.op().is_some_and(|op| op.keys(&args).any(|key| key.starts_with(prefix)))
    }
}

/// The words of a command, and the fields of its entry if it is `XADD`.
fn split<'w, W: AsRef<[u8]>>(op: &Op, words: &'w [W]) -> (&'w [W], Option<&'w [W]>) {
    if op.name != "xadd" {
        return (words, None);
    }
    let (words, fields) = words.split_at(super::streams::fields_at(words).min(words.len()));
    (words, Some(fields))
}

fn as_text(word: &[u8]) -> Option<&str> {
    (word.len() <= TEXT_MAX).then(|| std::str::from_utf8(word).ok()).flatten()
}

/// Turns commands that have passed [`Op::check`] into calls, with their values as payloads of a request.
///
/// `salt` gives the salt of each payload by its ordinal; `put` appends the command or query with these calls.
pub fn encode<'w, W: AsRef<[u8]> + 'w>(
    commands: impl Iterator<Item = (&'static Op, &'w [W])>,
    request: &mut Request,
    mut salt: impl FnMut(u32) -> [u8; 16],
    put: impl FnOnce(Vec<Call<'_>>, &mut Vec<u8>),
) {
    // The call, position, length and hash of each payload.
    let (mut calls, mut payloads) = (Vec::new(), Vec::new());
    for (op, words) in commands {
        let (words, fields) = split(op, words);
        let mut attach = |at: usize, bytes: &[u8]| {
            payloads.push((
                calls.len(),
                at,
                bytes.len() as u32,
                request.attach(salt(request.payload_count), bytes),
            ));
        };
        let (values, mut call) = (op.values(words), Call { words: Vec::with_capacity(words.len() + 1) });
        for (at, bytes) in words.iter().map(AsRef::as_ref).enumerate() {
            let is_value = is_among(values, at, words.len())
                && (bytes.len() > 20 || as_text(bytes).and_then(integer).is_none());
            // Commands that store nothing only compare their value.
            if is_value && op.stores {
                attach(at, bytes);
            }
            let text = if at == 0 { Some(op.name) } else { (!is_value).then(|| as_text(bytes)).flatten() };
            call.words.push(Word {
                text,
                value: None,
                print: is_value.then(|| xxhash_rust::xxh3::xxh3_64(bytes)),
            });
        }
        call.words.extend(fields.map(|_| Word::default()));
        if let Some(fields) = fields.filter(|fields| !fields.is_empty() && fields.len().is_multiple_of(2)) {
            let mut entry = Reply::default();
            entry.bytes.reserve(fields.iter().map(|field| field.as_ref().len() + 24).sum());
            attach(words.len(), &fields.iter().fold(entry.array(fields.len()), Reply::bulk).bytes);
        }
        calls.push(call);
    }
    for (ordinal, (call, at, len, hash)) in (0..).zip(&payloads) {
        let payload = Payload { ordinal, media: RAW, len: *len, hash, blobs: &[], bytes: None, origin: None };
        calls[*call].words[*at].value = Some(payload);
    }
    put(calls, &mut request.bytes);
}

#[test]
fn the_commands_are_sorted() {
    assert!(COMMANDS.is_sorted_by_key(|op| op.name));
}
