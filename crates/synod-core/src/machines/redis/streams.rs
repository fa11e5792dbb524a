//! Streams: adding, reading and deleting entries. An entry is one payload with all its fields.

use super::args::{Args, Error, Outcome, SYNTAX, fail, integer};
use super::keys::named;
use super::*;
use std::fmt;
use std::ops::Range;

const NO_ID: Error = Error::Borrowed("ERR Invalid stream ID specified as stream command argument");

record! {
    /// The ID of an entry.
    #[derive(Copy, Default, PartialOrd, Ord)]
    pub(crate) struct Id {
        /// Usually the time at which it was added.
        ms: u64,
        /// Its number within that millisecond.
        seq: u64,
    }
}

/// A read of several streams leaves out the others once it has so many entries.
pub(super) const ENTRIES_MAX: usize = 1 << 20;

impl fmt::Display for Id {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}-{}", self.ms, self.seq)
    }
}

impl Id {
    pub const MIN: Id = Id { ms: 0, seq: 0 };
    pub const MAX: Id = Id { ms: u64::MAX, seq: u64::MAX };

    /// Reads `MS-SEQ`, or `MS` with this `seq`.
    fn with(text: &str, seq: u64) -> Outcome<Id> {
        let number = |text: &str| text.parse().map_err(|_| NO_ID);
        match text.split_once('-') {
            Some((ms, seq)) => Ok(Id { ms: number(ms)?, seq: number(seq)? }),
            None => Ok(Id { ms: number(text)?, seq }),
        }
    }

    pub fn parse(text: &str) -> Outcome<Id> {
        Id::with(text, 0)
    }

    /// Also reads `-` and `+`.
    pub fn loose(text: &str, seq: u64) -> Outcome<Id> {
        match text {
            "-" => Ok(Id::MIN),
            "+" => Ok(Id::MAX),
            _ => Id::with(text, seq),
        }
    }

    /// Reads the start or the end of a range; a leading `(` excludes it.
    pub fn bound(text: &str, is_start: bool) -> Outcome<Id> {
        let (seq, step, which) = if is_start { (0, 1, "start") } else { (u64::MAX, -1, "end") };
        match text.strip_prefix('(').filter(|rest| !rest.is_empty()) {
            Some(rest) => Id::with(rest, seq)?
                .plus(step)
                .ok_or(format!("ERR invalid {which} ID for the interval").into()),
            None => Id::loose(text, seq),
        }
    }

    pub fn plus(self, step: i128) -> Option<Id> {
        let number = (u128::from(self.ms) << 64 | u128::from(self.seq)).checked_add_signed(step)?;
        Some(Id { ms: (number >> 64) as u64, seq: number as u64 })
    }
}

/// The position of the first field among the words of `XADD`.
pub(super) fn fields_at(words: &[impl AsRef<[u8]>]) -> usize {
    let is = |at: usize, option: &str| {
        words.get(at).is_some_and(|word| word.as_ref().eq_ignore_ascii_case(option.as_bytes()))
    };
    let mut at = 2;
    loop {
        at += match () {
            () if is(at, "maxlen") || is(at, "minid") => 2 + usize::from(is(at + 1, "~") || is(at + 1, "=")),
            () if is(at, "limit") => 2,
            () if is(at, "nomkstream") => 1,
            () => return at + 1,
        };
    }
}

/// The options of `XADD` and `XTRIM`.
#[derive(Default)]
struct Trim {
    /// The most entries, and the lowest ID.
    keep: Option<(u64, Id)>,
    /// The most entries to delete; 0 for no limit.
    limit: u64,
    no_stream: bool,
    /// The position after them.
    end: usize,
}

impl Trim {
    fn of(args: &Args<'_>) -> Outcome<Trim> {
        let is_add = args.is(0, "xadd");
        let (mut trim, mut at, mut is_rough, mut limit) = (Trim::default(), 2, false, None);
        let size = |at: usize, name: &str| {
            u64::try_from(args.integer(at)?)
                .or_else(|_| fail(format_args!("The {name} argument must be >= 0.")))
        };
        while at < args.len() {
            let has_more = at + 1 < args.len();
            if has_more && (args.is(at, "maxlen") || args.is(at, "minid")) {
                if trim.keep.is_some() {
                    return fail(
                        "syntax error, MAXLEN and MINID options at the same time are not compatible",
                    );
                }
                let (by_length, has_sign) =
                    (args.is(at, "maxlen"), at + 2 < args.len() && matches!(args.text(at + 1), "~" | "="));
                is_rough = has_sign && args.text(at + 1) == "~";
                at += 1 + usize::from(has_sign);
                trim.keep = Some(if by_length {
                    (size(at, "MAXLEN")?, Id::MIN)
                } else {
                    (u64::MAX, Id::parse(args.text(at))?)
                });
            } else if has_more && args.is(at, "limit") {
                at += 1;
                limit = Some(size(at, "LIMIT")?);
            } else if is_add && args.is(at, "nomkstream") {
                trim.no_stream = true;
            } else if is_add {
                new_id(args.text(at))?;
                break;
            } else {
                return Err(SYNTAX);
            }
            at += 1;
        }
        match (trim.keep, limit) {
            (None, Some(1..)) => {
                fail("syntax error, LIMIT cannot be used without specifying a trimming strategy")
            }
            (None, _) if !is_add => fail("syntax error, XTRIM must be called with a trimming strategy"),
            (_, Some(_)) if !is_rough => {
                fail("syntax error, LIMIT cannot be used without the special ~ option")
            }
            _ => Ok(Trim { limit: limit.unwrap_or(if is_rough { 10_000 } else { 0 }), end: at, ..trim }),
        }
    }
}

/// The given parts of a new ID: `*`, `MS-*`, `MS` or `MS-SEQ`.
fn new_id(text: &str) -> Outcome<(Option<u64>, Option<u64>)> {
    match text.strip_suffix("-*") {
        _ if text == "*" => Ok((None, None)),
        Some(ms) => Ok((Some(ms.parse().map_err(|_| NO_ID)?), None)),
        None => Id::parse(text).map(|id| (Some(id.ms), Some(id.seq))),
    }
}

/// The options of `XREAD` and `XREADGROUP`.
#[derive(Default)]
pub(super) struct Reading {
    /// The positions of the keys; their IDs follow.
    pub keys: Range<usize>,
    pub count: usize,
    pub block: Option<u64>,
    /// The position of the group's name; that of the consumer follows.
    pub group: usize,
    pub no_ack: bool,
}

impl Reading {
    pub fn of(args: &Args<'_>) -> Outcome<Reading> {
        let (mut reading, mut at, in_group) =
            (Reading { count: usize::MAX, ..Reading::default() }, 1, args.is(0, "xreadgroup"));
        while reading.keys.is_empty() {
            let left = args.len().checked_sub(at + 1).ok_or(SYNTAX)?;
            match args.text(at).to_ascii_lowercase().as_str() {
                "block" if left > 0 => {
                    let ms =
                        integer(args.text(at + 1)).ok_or("ERR timeout is not an integer or out of range")?;
                    reading.block = Some(ms.try_into().map_err(|_| "ERR timeout is negative")?);
                }
                "count" if left > 0 => {
                    reading.count = Some(args.integer(at + 1)?)
                        .filter(|count| *count > 0)
                        .map_or(usize::MAX, |count| count as usize)
                }
                "streams" if left % 2 == 1 => {
                    return fail(
                        "Unbalanced XREAD list of streams: for each stream key an ID or '$' must be specified.",
                    );
                }
                "streams" if left > 0 => reading.keys = at + 1..at + 1 + left / 2,
                "group" if left > 1 && in_group => (reading.group, at) = (at + 1, at + 1),
                "noack" if in_group => (reading.no_ack, at) = (true, at - 1),
                "group" if left > 1 => {
                    return fail(
                        "The GROUP option is only supported by XREADGROUP. You called XREAD instead.",
                    );
                }
                "noack" => {
                    return fail(
                        "The NOACK option is only supported by XREADGROUP. You called XREAD instead.",
                    );
                }
                _ => return Err(SYNTAX),
            }
            at += 2;
        }
        if in_group && reading.group == 0 { fail("Missing GROUP option for XREADGROUP") } else { Ok(reading) }
    }

    /// The position of the ID for the key at a position.
    pub fn id_at(&self, at: usize) -> usize {
        at + self.keys.len()
    }

    /// Replies with the entries of each stream, or blocks if there are no streams.
    pub fn reply(&self, found: &[(&str, Vec<Entry>)], reply: &mut Reply) {
        match found.len() {
            0 => reply.null_array().blocks = self.block,
            len if reply.resp3 => _ = reply.map(len),
            len => _ = reply.array(len),
        }
        for (name, entries) in found {
            if !reply.resp3 {
                reply.array(2);
            }
            reply.bulk(name).entries(entries);
        }
    }
}

/// An ID and its body, unless the entry was deleted.
pub(super) type Entry = (Id, Option<Serial>);

impl Reply {
    pub(super) fn id(&mut self, id: Id) -> &mut Reply {
        self.bulk([itoa::Buffer::new().format(id.ms), "-", itoa::Buffer::new().format(id.seq)].concat())
    }

    pub(super) fn entry(&mut self, (id, body): Entry) -> &mut Reply {
        self.array(2).id(id);
        match body {
            Some(body) => self.fields(body),
            None => self.null_array(),
        }
    }

    pub(super) fn entries(&mut self, entries: &[Entry]) -> &mut Reply {
        entries.iter().fold(self.array(entries.len()), |reply, entry| reply.entry(*entry))
    }
}

impl Keyspace {
    pub(super) fn stream(&self, key: Serial) -> Stream {
        self.tables.streams.get(key).copied().unwrap_or_default()
    }

    /// The entries from one ID to another, both included.
    pub(super) fn entries(
        &self,
        key: Serial,
        from: Id,
        to: Id,
    ) -> impl DoubleEndedIterator<Item = (Id, Serial)> + '_ {
        let rows = (from <= to).then(|| self.tables.entries.range((key, from)..=(key, to)));
        rows.into_iter().flatten().map(|((_, id), body)| (*id, *body))
    }

    /// The first entries after an ID.
    pub(super) fn entries_after(&self, key: Serial, after: Id, count: usize) -> Vec<Entry> {
        let entries = after.plus(1).into_iter().flat_map(|from| self.entries(key, from, Id::MAX));
        entries.take(count).map(|(id, body)| (id, Some(body))).collect()
    }

    pub(super) fn clear_stream(&mut self, key: Serial) {
        let ids: Vec<Id> = self.entries(key, Id::MIN, Id::MAX).map(|(id, _)| id).collect();
        ids.into_iter().for_each(|id| _ = self.tables.entries.del(&(key, id)));
        let groups: Vec<Box<str>> = named(&self.tables.groups, key).map(|(name, _)| name.into()).collect();
        groups.iter().for_each(|name| _ = self.destroy_group(key, name));
        self.tables.streams.del(key);
    }

    fn remove_entry(&mut self, key: Serial, id: Id, now: Millis) -> bool {
        let Some(&body) = self.tables.entries.get(&(key, id)) else { return false };
        self.spend(Stored::Body(body), now);
        self.tables.entries.del(&(key, id))
    }

    /// Deletes the oldest of `len` entries, and returns how many. With `~` it is exact, too.
    fn trim(&mut self, key: Serial, len: u64, trim: &Trim, now: Millis) -> i64 {
        let Some((most, lowest)) = trim.keep else { return 0 };
        let goes = |(nth, (id, _)): &(u64, (Id, Serial))| {
            (len - nth > most || *id < lowest) && (trim.limit == 0 || *nth < trim.limit)
        };
        let ids: Vec<Id> =
            (0..).zip(self.entries(key, Id::MIN, Id::MAX)).take_while(goes).map(|(_, (id, _))| id).collect();
        ids.into_iter().filter(|id| self.remove_entry(key, *id, now)).count() as i64
    }

    pub(super) fn xadd(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let trim = Trim::of(args)?;
        if args.word(trim.end + 1).value.is_none() {
            return args.wrong_number();
        }
        let given = new_id(args.text(trim.end))?;
        if given == (Some(0), Some(0)) {
            return fail("The ID specified in XADD must be greater than 0-0");
        }
        let found = self.find(args, 1, Type::Stream)?;
        if found.is_none() && trim.no_stream {
            reply.null();
            return Ok(());
        }
        let stream = self.stream(found.unwrap_or_default());
        let next = stream
            .last
            .plus(1)
            .ok_or("ERR The stream has exhausted the last possible ID, unable to add more items")?;
        let id = match given {
            (Some(ms), Some(seq)) => Id { ms, seq },
            (Some(ms), None) => {
                if ms == next.ms {
                    next
                } else {
                    Id { ms, seq: 0 }
                }
            }
            (None, _) => next.max(Id { ms: args.now().0, seq: 0 }),
        };
        if id < next {
            return fail("The ID specified in XADD is equal or smaller than the target stream top item");
        }
        let key = found.map_or_else(|| self.find_or_create(args, 1, Type::Stream, out), Ok)?;
        if let Stored::Body(body) = self.store(args, trim.end + 1, out).held {
            self.tables.entries.put((key, id), body);
        }
        self.tables.streams.put(key, Stream { last: id, added: stream.added + 1, ..stream });
        let trimmed = self.trim(key, self.len(key) + 1, &trim, args.now());
        self.changed(args, 1, key, 1 - trimmed, out);
        reply.id(id);
        Ok(())
    }

    pub(super) fn xtrim(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let trim = Trim::of(args)?;
        let key = self.find(args, 1, Type::Stream)?.unwrap_or_default();
        let trimmed = self.trim(key, self.len(key), &trim, args.now());
        if trimmed > 0 {
            self.changed(args, 1, key, -trimmed, out);
        }
        reply.integer(trimmed);
        Ok(())
    }

    pub(super) fn xdel(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let key = self.find(args, 1, Type::Stream)?;
        let mut ids = key.iter().flat_map(|_| args.texts(2)).map(Id::parse).collect::<Outcome<Vec<Id>>>()?;
        let (key, stream) = (key.unwrap_or_default(), self.stream(key.unwrap_or_default()));
        ids.retain(|id| self.remove_entry(key, *id, args.now()));
        if let Some(&highest) = ids.iter().max() {
            self.tables.streams.put(key, Stream { deleted: stream.deleted.max(highest), ..stream });
            self.changed(args, 1, key, -(ids.len() as i64), out);
        }
        reply.count(ids.len() as u64);
        Ok(())
    }

    pub(super) fn xlen(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.count(self.find(args, 1, Type::Stream)?.map_or(0, |key| self.len(key)));
        Ok(())
    }

    /// `XRANGE` and `XREVRANGE`.
    pub(super) fn xrange(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let (start, end) = if args.is(0, "xrange") { (2, 3) } else { (3, 2) };
        let (from, to, mut count) =
            (Id::bound(args.text(start), true)?, Id::bound(args.text(end), false)?, usize::MAX);
        for at in (4..args.len()).step_by(2) {
            count = if args.is(at, "count") && at + 1 < args.len() {
                args.integer(at + 1)?.max(0) as usize
            } else {
                return Err(SYNTAX);
            };
        }
        let key = self.find(args, 1, Type::Stream)?;
        let entries = self.entries(key.unwrap_or_default(), from, to).map(|(id, body)| (id, Some(body)));
        match start {
            _ if count == 0 && key.is_some() => reply.null_array(),
            2 => reply.entries(&entries.take(count).collect::<Vec<_>>()),
            _ => reply.entries(&entries.rev().take(count).collect::<Vec<_>>()),
        };
        Ok(())
    }

    /// The ID after which `XREAD` reads the stream at a position.
    pub(super) fn read_after(&self, args: &Args<'_>, reading: &Reading, at: usize) -> Outcome<(Serial, Id)> {
        let key = self.find(args, at, Type::Stream)?.unwrap_or_default();
        match args.text(reading.id_at(at)) {
            "$" => Ok((key, self.stream(key).last)),
            ">" => fail(
                "The > ID can be specified only when calling XREADGROUP using the GROUP <group> <consumer> option.",
            ),
            id => Ok((key, Id::parse(id)?)),
        }
    }

    pub(super) fn xread(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let (reading, mut found, mut total) = (Reading::of(args)?, Vec::new(), 0);
        for at in reading.keys.clone() {
            let (key, after) = self.read_after(args, &reading, at)?;
            if total <= ENTRIES_MAX {
                let entries = self.entries_after(key, after, reading.count);
                total += entries.len();
                found.push((args.text(at), entries));
            }
        }
        found.retain(|(_, entries)| !entries.is_empty());
        reading.reply(&found, reply);
        Ok(())
    }
}
