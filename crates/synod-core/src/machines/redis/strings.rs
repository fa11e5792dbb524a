//! Strings and counters, and the scripts with which lock libraries release and extend theirs.

use super::args::{Args, NO_INTEGER, Outcome, SYNTAX, fail};
use super::*;

/// The options of `SET` and `GETEX`.
#[derive(Default)]
struct Options {
    /// `NX` or `XX`: whether the key must exist.
    exists: Option<bool>,
    get: bool,
    /// The option about the time to live, and the position of its number.
    expiry: Option<(&'static str, usize)>,
}

impl Options {
    fn of(args: &Args<'_>, mut at: usize, known: &[&'static str]) -> Outcome<Options> {
        let mut options = Options::default();
        while at < args.len() {
            let option = *["ex", "px", "exat", "pxat"]
                .iter()
                .chain(known)
                .find(|option| args.is(at, option))
                .ok_or(SYNTAX)?;
            at += if known.contains(&option) { 1 } else { 2 };
            let agrees = match option {
                "get" => !std::mem::replace(&mut options.get, true) || options.get,
                "nx" | "xx" => {
                    options.exists.replace(option == "xx").is_none_or(|before| before == (option == "xx"))
                }
                _ => options.expiry.replace((option, at - 1)).is_none_or(|(before, _)| before == option),
            };
            if !agrees || at > args.len() {
                return Err(SYNTAX);
            }
        }
        Ok(options)
    }

    /// The last moment that they give to the key.
    fn deadline(&self, args: &Args<'_>) -> Outcome<Option<i64>> {
        let Some((option @ ("ex" | "px" | "exat" | "pxat"), at)) = self.expiry else { return Ok(None) };
        let unit = if option.starts_with('e') { 1_000 } else { 1 };
        let from = if option.ends_with("at") { 0 } else { args.now().0 as i64 };
        let ms = args.integer(at)?.checked_mul(unit).filter(|ms| *ms > 0);
        match ms.and_then(|ms| ms.checked_add(from)) {
            None => fail(format_args!("invalid expire time in '{}' command", args.text(0))),
            deadline => Ok(deadline),
        }
    }
}

/// A sum, or the error of counters.
pub(super) fn add(number: i64, more: i64) -> Outcome<i64> {
    number.checked_add(more).ok_or("ERR increment or decrement would overflow".into())
}

impl Keyspace {
    /// The number and value of the string at a position.
    fn string(&self, args: &Args<'_>, at: usize) -> Outcome<Option<(Serial, Item)>> {
        Ok(self.find(args, at, Type::String)?.and_then(|key| Some((key, self.tables.rows.get(key)?.value?))))
    }

    /// Makes the key at a position a string with this value, whatever it was. Its time to live stays.
    fn assign(&mut self, args: &Args<'_>, at: usize, value: Item, out: &mut Out) -> Outcome<Serial> {
        let key = match self.lookup(args.text(at), args.now()) {
            Some((key, _)) => key,
            None => self.find_or_create(args, at, Type::String, out)?,
        };
        self.clear(key, args.now());
        self.tables
            .rows
            .put(key, Row { kind: Type::String, changed: args.moment.index, len: 1, value: Some(value) });
        self.announce(args, at, out);
        Ok(key)
    }

    pub(super) fn get(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.value(self.string(args, 1)?.map(|(_, item)| item.held));
        Ok(())
    }

    pub(super) fn mget(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.array(args.len() - 1);
        (1..args.len())
            .for_each(|at| _ = reply.value(self.string(args, at).ok().flatten().map(|(_, item)| item.held)));
        Ok(())
    }

    pub(super) fn set(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let options = Options::of(args, 3, &["nx", "xx", "get", "keepttl"])?;
        let deadline = options.deadline(args)?;
        let is_allowed =
            options.exists.is_none_or(|must| must == self.lookup(args.text(1), args.now()).is_some());
        match (options.get, is_allowed) {
            (true, _) => self.get(args, reply)?,
            (false, true) => _ = reply.status("OK"),
            (false, false) => _ = reply.null(),
        }
        if is_allowed {
            let value = self.store(args, 2, out);
            let key = self.assign(args, 1, value, out)?;
            match deadline {
                Some(deadline) => self.tables.timers.set(key, Millis(deadline as u64 + 1)),
                None if options.expiry.is_none() => _ = self.tables.timers.del(key),
                None => {}
            }
        }
        Ok(())
    }

    pub(super) fn mset(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        if args.len().is_multiple_of(2) {
            return args.wrong_number();
        }
        for at in (1..args.len()).step_by(2) {
            let value = self.store(args, at + 1, out);
            let key = self.assign(args, at, value, out)?;
            self.tables.timers.del(key);
        }
        reply.status("OK");
        Ok(())
    }

    pub(super) fn getdel(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        self.get(args, reply)?;
        if let Some((key, _)) = self.string(args, 1)? {
            self.delete(args, 1, key, out);
        }
        Ok(())
    }

    pub(super) fn getex(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let options = Options::of(args, 2, &["persist"])?;
        self.get(args, reply)?;
        let Some((key, _)) = self.string(args, 1)? else { return Ok(()) };
        match options.deadline(args)? {
            Some(deadline) => self.set_deadline(args, 1, key, deadline, out),
            None if options.expiry.is_some() && self.tables.timers.del(key) => {
                self.changed(args, 1, key, 0, out)
            }
            None => {}
        }
        Ok(())
    }

    /// `INCR`, `DECR`, `INCRBY` and `DECRBY`.
    pub(super) fn incr(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let by = if args.len() > 2 { args.integer(2)? } else { 1 };
        let by = if args.text(0).starts_with('d') {
            by.checked_neg().ok_or("ERR decrement would overflow")?
        } else {
            by
        };
        let number = match self.string(args, 1)?.map(|(_, item)| item.held) {
            None => by,
            Some(Stored::Number(number)) => add(number, by)?,
            Some(Stored::Body(_)) => return Err(NO_INTEGER),
        };
        self.assign(args, 1, Item { held: Stored::Number(number), print: 0 }, out)?;
        reply.integer(number);
        Ok(())
    }

    /// The positions and numbers of a script's keys that have its token. Its arguments are the token, milliseconds, and the keys.
    fn held(&self, args: &Args<'_>) -> Outcome<Vec<(usize, Serial)>> {
        let mut held = Vec::new();
        for at in 3..args.len() {
            let found = self
                .string(args, at)?
                .filter(|(key, item)| args.equals(1, item) && !held.iter().any(|(_, own)| own == key));
            held.extend(found.map(|(key, _)| (at, key)));
        }
        Ok(held)
    }

    /// Sets all keys to the token if none exists, and replies with their number or 0.
    pub(super) fn acquire(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let deadline = Options { expiry: Some(("px", 2)), ..Options::default() }.deadline(args)?.unwrap_or(0);
        let is_free = args.texts(3).all(|name| self.lookup(name, args.now()).is_none());
        for at in (3..args.len()).filter(|_| is_free) {
            let token = self.store(args, 1, out);
            let key = self.assign(args, at, token, out)?;
            self.tables.timers.set(key, Millis(deadline as u64 + 1));
        }
        reply.count(if is_free { args.texts(3).count() as u64 } else { 0 });
        Ok(())
    }

    /// Deletes the keys that have the token, and replies with their number.
    pub(super) fn release(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let held = self.held(args)?;
        reply.count(held.len() as u64);
        held.into_iter().for_each(|(at, key)| self.delete(args, at, key, out));
        Ok(())
    }

    /// Gives the keys a new time to live if all have the token, and replies with their number or 0.
    ///
    /// `script.replace` and `script.add` also need them to have one already; the latter adds to it.
    pub(super) fn extend(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let mut held = self.held(args)?;
        held.retain(|(_, key)| args.is(0, "script.extend") || self.deadline(*key).is_some());
        if held.len() < args.texts(3).count() {
            held.clear();
        }
        reply.count(held.len() as u64);
        for (at, key) in held {
            let from = self.deadline(key).filter(|_| args.is(0, "script.add")).unwrap_or(args.now().0 as i64);
            self.set_deadline(args, at, key, from.saturating_add(args.integer(2)?), out);
        }
        Ok(())
    }
}
