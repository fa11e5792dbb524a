//! Keys of any type: finding, creating and deleting them, their time to live, and listing them.

use super::args::{Args, Outcome, SYNTAX, WRONG_TYPE, fail, glob, integer};
use super::decimals::Score;
use super::*;

fn hash(key: &str) -> u64 {
    xxhash_rust::xxh3::xxh3_64(key.as_bytes())
}

/// The rows of a table with the elements of one key, by name.
pub(super) fn named<V: Clone>(
    table: &Map<(Serial, Box<str>), V>,
    key: Serial,
) -> impl Iterator<Item = (&str, &V)> {
    table
        .range((key, Box::from(""))..)
        .take_while(move |((of, _), _)| *of == key)
        .map(|((_, name), row)| (&**name, row))
}

impl Keyspace {
    /// The number and row of a key, unless it is absent or expired.
    pub(super) fn lookup(&self, name: &str, now: Millis) -> Option<(Serial, Row)> {
        let key = *self.tables.keys.get(name)?;
        let is_expired = self.tables.timers.get(key).is_some_and(|at| at <= now);
        self.tables.rows.get(key).filter(|_| !is_expired).map(|row| (key, *row))
    }

    /// The number of the key at this position, which must have this type if it exists.
    pub(super) fn find(&self, args: &Args<'_>, at: usize, kind: Type) -> Outcome<Option<Serial>> {
        match self.lookup(args.text(at), args.now()) {
            Some((_, row)) if row.kind != kind => Err(WRONG_TYPE),
            found => Ok(found.map(|(key, _)| key)),
        }
    }

    /// The same, but a missing key is created. It must get an element.
    pub(super) fn find_or_create(
        &mut self,
        args: &Args<'_>,
        at: usize,
        kind: Type,
        out: &mut Out,
    ) -> Outcome<Serial> {
        if let Some(key) = self.find(args, at, kind)? {
            return Ok(key);
        }
        let name = args.text(at);
        if let Some(&expired) = self.tables.keys.get(name) {
            self.expire_now(expired, args.moment, out);
        }
        let key = out.serial();
        self.tables.keys.put(name.into(), key);
        self.tables.names.put(key, name.into());
        self.tables.rows.put(key, Row { kind, changed: args.moment.index, len: 0, value: None });
        if kind == Type::Stream {
            self.tables.streams.put(key, Stream::default());
        }
        Ok(key)
    }

    pub(super) fn len(&self, key: Serial) -> u64 {
        self.tables.rows.get(key).map_or(0, |row| row.len)
    }

    /// Records that a command has changed the key at a position, which now has this many more elements. An empty key is deleted, unless it is a stream.
    pub(super) fn changed(&mut self, args: &Args<'_>, at: usize, key: Serial, more: i64, out: &mut Out) {
        self.announce(args, at, out);
        let Some(row) = self.tables.rows.edit(key) else { return };
        (row.changed, row.len) = (args.moment.index, row.len.saturating_add_signed(more));
        if row.len == 0 && row.kind != Type::Stream {
            self.forget(key, args.moment.index);
        }
    }

    /// Tells the event log and the commands that wait about a change. `WATCH` does not see it.
    pub(super) fn announce(&mut self, args: &Args<'_>, at: usize, out: &mut Out) {
        out.event(&KeyChanged { key: args.text(at), command: args.text(0) });
        self.mark_ready(args.text(at));
    }

    /// Stores the value at a position.
    pub(super) fn store(&mut self, args: &Args<'_>, at: usize, out: &mut Out) -> Item {
        let word = args.word(at);
        let Some(payload) = word.value else {
            return Item { held: Stored::Number(integer(args.text(at)).unwrap_or(0)), print: 0 };
        };
        let body = out.serial();
        self.tables.bodies.put(body, Body::new(args.moment.index, &payload));
        self.tables.bytes.set(self.tables.bytes.get() + u64::from(payload.len));
        Item { held: Stored::Body(body), print: word.print.unwrap_or(0) }
    }

    /// Gives up a value that no element has any more.
    pub(super) fn spend(&mut self, held: Stored, now: Millis) {
        let Stored::Body(body) = held else { return };
        let len = self.tables.bodies.get(body).map_or(0, |body| body.view().len);
        self.tables.bytes.set(self.tables.bytes.get() - u64::from(len));
        self.tables.spent.put((now, body));
    }

    /// All values of a key.
    pub(super) fn items(&self, key: Serial) -> Vec<Stored> {
        let Some(row) = self.tables.rows.get(key) else { return Vec::new() };
        match row.kind {
            Type::String => row.value.iter().map(|item| item.held).collect(),
            Type::Hash => named(&self.tables.fields, key).map(|(_, (_, item))| item.held).collect(),
            Type::List => self.elements(key).map(|(_, item)| item.held).collect(),
            Type::Set | Type::SortedSet => self.members(key, Score::ALL).map(|(_, item)| item.held).collect(),
            Type::Stream => self.entries(key, Id::MIN, Id::MAX).map(|(_, body)| Stored::Body(body)).collect(),
        }
    }

    /// Removes the elements of a key and leaves its row.
    pub(super) fn clear(&mut self, key: Serial, now: Millis) {
        self.items(key).into_iter().for_each(|held| self.spend(held, now));
        match self.tables.rows.get(key).map(|row| row.kind) {
            Some(Type::Hash) => {
                let fields: Vec<Box<str>> =
                    named(&self.tables.fields, key).map(|(name, _)| name.into()).collect();
                fields.into_iter().for_each(|name| _ = self.tables.fields.del(&(key, name)));
            }
            Some(Type::List) => {
                let positions: Vec<u64> = self.elements(key).map(|(at, _)| at).collect();
                positions.into_iter().for_each(|at| _ = self.tables.elements.del(&(key, at)));
            }
            Some(Type::Set | Type::SortedSet) => {
                let places: Vec<_> = self.members(key, Score::ALL).map(|(place, _)| place).collect();
                places.into_iter().for_each(|place| _ = self.take_member(key, place));
            }
            Some(Type::Stream) => self.clear_stream(key),
            _ => {}
        }
    }

    /// Removes a key without elements.
    fn forget(&mut self, key: Serial, index: Index) {
        if let Some(name) = self.tables.names.get(key).cloned() {
            self.note_deletion(hash(&name), index);
            self.tables.keys.del(&name);
        }
        self.tables.names.del(key);
        self.tables.rows.del(key);
        self.tables.timers.del(key);
    }

    fn note_deletion(&mut self, hash: u64, index: Index) {
        let tables = &mut self.tables;
        if let Some(&before) = tables.deleted.get(&hash) {
            tables.deleted_at.del((before, hash));
        }
        tables.deleted.put(hash, index);
        tables.deleted_at.put((index, hash));
        let oldest = tables
            .deleted_at
            .iter()
            .next()
            .filter(|_| tables.deleted.len() as u64 > *tables.deleted_max.get());
        if let Some((index, hash)) = oldest {
            tables.deleted_at.del((index, hash));
            tables.deleted.del(&hash);
            tables.deletions.put(hash as u16, index);
        }
    }

    /// Deletes the key at a position.
    pub(super) fn delete(&mut self, args: &Args<'_>, at: usize, key: Serial, out: &mut Out) {
        self.announce(args, at, out);
        self.clear(key, args.now());
        self.forget(key, args.moment.index);
    }

    pub(super) fn expire_now(&mut self, key: Serial, moment: Timestamp, out: &mut Out) {
        if let Some(name) = self.tables.names.get(key).cloned() {
            out.event(&KeyExpired { key: &name });
            self.mark_ready(&name);
        }
        self.clear(key, moment.time);
        self.forget(key, moment.index);
    }

    /// The last moment of a key, in milliseconds since 1970.
    pub(super) fn deadline(&self, key: Serial) -> Option<i64> {
        self.tables.timers.get(key).map(|at| at.0.saturating_sub(1) as i64)
    }

    /// Sets the last moment of the key at a position; one that has come deletes it.
    pub(super) fn set_deadline(
        &mut self,
        args: &Args<'_>,
        at: usize,
        key: Serial,
        deadline: i64,
        out: &mut Out,
    ) {
        if deadline <= args.now().0 as i64 {
            return self.delete(args, at, key, out);
        }
        self.tables.timers.set(key, Millis(deadline as u64 + 1));
        self.changed(args, at, key, 0, out);
    }

    /// Whether a key may have changed since it was watched. After more than [`DELETED_MAX`] deletions, that of another key may count, too.
    pub(super) fn has_changed(&self, watch: &Watch<'_>, now: Millis) -> bool {
        match (self.tables.keys.get(watch.key), self.lookup(watch.key, now)) {
            (_, Some((_, row))) => row.changed > watch.since,
            (Some(_), None) => true,
            (None, None) => {
                let hash = hash(watch.key);
                let last = self.tables.deleted.get(&hash).or(self.tables.deletions.get(&(hash as u16)));
                last.is_some_and(|at| *at > watch.since)
            }
        }
    }

    /// The Redis port remembers the index of this answer.
    pub(super) fn watch(&self, _: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.status("OK");
        Ok(())
    }

    /// The Redis port delivers the message, and replaces the count.
    pub(super) fn publish(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        out.event(&Published { channel: args.text(1) });
        reply.count(0);
        Ok(())
    }

    pub(super) fn del(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let mut deleted = 0;
        for at in 1..args.len() {
            if let Some((key, _)) = self.lookup(args.text(at), args.now()) {
                self.delete(args, at, key, out);
                deleted += 1;
            }
        }
        reply.count(deleted);
        Ok(())
    }

    pub(super) fn exists(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.count(args.texts(1).filter(|name| self.lookup(name, args.now()).is_some()).count() as u64);
        Ok(())
    }

    pub(super) fn dbsize(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let names = self.tables.keys.iter().filter(|(name, _)| args.reaches(name));
        reply.count(names.filter(|(name, _)| self.lookup(name, args.now()).is_some()).count() as u64);
        Ok(())
    }

    pub(super) fn kind(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.status(
            &self.lookup(args.text(1), args.now()).map_or("none".to_owned(), |(_, row)| row.kind.to_string()),
        );
        Ok(())
    }

    /// `EXPIRE`, `PEXPIRE`, `EXPIREAT` and `PEXPIREAT`.
    pub(super) fn expire(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        const OPTIONS: [&str; 4] = ["nx", "xx", "gt", "lt"];
        if let Some(at) = (3..args.len()).find(|at| !OPTIONS.iter().any(|option| args.is(*at, option))) {
            return fail(format_args!("Unsupported option {}", args.text(at)));
        }
        let [nx, xx, gt, lt] = OPTIONS.map(|option| (3..args.len()).any(|at| args.is(at, option)));
        if nx && (xx || gt || lt) {
            return fail("NX and XX, GT or LT options at the same time are not compatible");
        } else if gt && lt {
            return fail("GT and LT options at the same time are not compatible");
        }
        let unit = if args.text(0).starts_with('e') { 1_000 } else { 1 };
        let from = if args.text(0).ends_with("at") { 0 } else { args.now().0 as i64 };
        let Some(deadline) = args.integer(2)?.checked_mul(unit).and_then(|ms| ms.checked_add(from)) else {
            return fail(format_args!("invalid expire time in '{}' command", args.text(0)));
        };
        let is_allowed = |(key, _): &(Serial, Row)| match self.deadline(*key) {
            Some(old) => !(nx || gt && deadline <= old || lt && deadline >= old),
            None => !xx && !gt,
        };
        let found = self.lookup(args.text(1), args.now()).filter(is_allowed);
        if let Some((key, _)) = found {
            self.set_deadline(args, 1, key, deadline, out);
        }
        reply.count(found.is_some().into());
        Ok(())
    }

    pub(super) fn persist(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let found = self.lookup(args.text(1), args.now()).filter(|(key, _)| self.tables.timers.del(*key));
        if let Some((key, _)) = found {
            self.changed(args, 1, key, 0, out);
        }
        reply.count(found.is_some().into());
        Ok(())
    }

    /// `TTL` and `PTTL`.
    pub(super) fn ttl(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let deadline = self.lookup(args.text(1), args.now()).map(|(key, _)| self.deadline(key));
        reply.integer(match deadline.map(|deadline| deadline.map(|at| at - args.now().0 as i64)) {
            None => -2,
            Some(None) => -1,
            Some(Some(left)) if args.is(0, "ttl") => left.saturating_add(500) / 1_000,
            Some(Some(left)) => left,
        });
        Ok(())
    }

    /// Replies with those of these keys that exist, and that the caller may see.
    fn list<'k>(
        &self,
        args: &Args<'_>,
        names: impl Iterator<Item = &'k str>,
        pattern: &str,
        kind: Option<&str>,
        reply: &mut Reply,
    ) -> Outcome {
        if pattern.len() > PATTERN_MAX {
            return fail(format_args!("a pattern has at most {PATTERN_MAX} bytes"));
        }
        let is_wanted = |(_, row): (Serial, Row)| {
            kind.is_none_or(|kind| kind.eq_ignore_ascii_case(&row.kind.to_string()))
        };
        let names = names.filter(|name| args.reaches(name) && glob(pattern.as_bytes(), name.as_bytes()));
        let names: Vec<&str> =
            names.filter(|name| self.lookup(name, args.now()).is_some_and(is_wanted)).collect();
        reply.array(names.len());
        names.into_iter().for_each(|name| _ = reply.bulk(name));
        Ok(())
    }

    pub(super) fn keys(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        self.list(args, self.tables.keys.iter().map(|(name, _)| &**name), args.text(1), None, reply)
    }

    /// The cursor is the number of the next key, so a key that exists all the time is returned once.
    pub(super) fn scan(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        let cursor = args.text(1).parse().map_err(|_| "ERR invalid cursor")?;
        let (mut count, mut pattern, mut kind) = (10, "*", None);
        for at in (2..args.len()).step_by(2) {
            match args.text(at).to_ascii_lowercase().as_str() {
                _ if at + 1 == args.len() => return Err(SYNTAX),
                "count" if args.integer(at + 1)? > 0 => count = args.integer(at + 1)? as usize,
                "match" => pattern = args.text(at + 1),
                "type" => kind = Some(args.text(at + 1)),
                _ => return Err(SYNTAX),
            }
        }
        let mut rows = self.tables.names.iter_from(Serial(cursor));
        let names: Vec<&str> = rows.by_ref().take(count).map(|(_, name)| &**name).collect();
        reply.array(2).bulk(rows.next().map_or(0, |(next, _)| next.0).to_string());
        self.list(args, names.into_iter(), pattern, kind, reply)
    }
}
