//! Strings and counters.

use super::args::{Args, NO_INTEGER, Outcome, SYNTAX, fail};
use super::*;

/// The options of `SET` and `GETEX`.
#[derive(Default)]
pub(super) struct Options {
    /// `NX` or `XX`: whether the key must exist.
    exists: Option<bool>,
    get: bool,
    /// The option about the time to live, and the position of its number.
    expiry: Option<(&'static str, usize)>,
}

impl Options {
    pub(super) fn expiring(option: &'static str, at: usize) -> Options {
        Options { expiry: Some((option, at)), ..Options::default() }
    }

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
    pub(super) fn deadline(&self, args: &Args<'_>) -> Outcome<Option<i64>> {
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
    pub(super) fn string(&self, args: &Args<'_>, at: usize) -> Outcome<Option<(Serial, Item)>> {
        Ok(self.find(args, at, Type::String)?.and_then(|key| Some((key, self.tables.rows.get(key)?.value?))))
    }

    pub(super) fn strlen(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.count(self.string(args, 1)?.map_or(0, |(_, item)| match item.held {
            Stored::Body(body) => self.tables.bodies.get(body).map_or(0, |body| body.view().len.into()),
            Stored::Number(number) => {
                decimals::text(&item).unwrap_or_else(|| number.to_string()).len() as u64
            }
        }));
        Ok(())
    }

    /// Makes the key at a position a string with this value, whatever it was. Its time to live stays.
    pub(super) fn assign(
        &mut self,
        args: &Args<'_>,
        at: usize,
        value: Item,
        out: &mut Out,
    ) -> Outcome<Serial> {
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
        reply.value(self.string(args, 1)?.map(|(_, item)| item));
        Ok(())
    }

    pub(super) fn mget(&self, args: &Args<'_>, reply: &mut Reply) -> Outcome {
        reply.array(args.len() - 1);
        (1..args.len())
            .for_each(|at| _ = reply.value(self.string(args, at).ok().flatten().map(|(_, item)| item)));
        Ok(())
    }

    /// `SET`, and the commands that stand for one of its options.
    pub(super) fn set(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let (options, value_at) = match args.text(0) {
            "setex" => (Options::expiring("ex", 2), 3),
            "psetex" => (Options::expiring("px", 2), 3),
            "setnx" => (Options { exists: Some(false), ..Options::default() }, 2),
            "getset" => (Options { get: true, ..Options::default() }, 2),
            _ => (Options::of(args, 3, &["nx", "xx", "get", "keepttl"])?, 2),
        };
        let deadline = options.deadline(args)?;
        let is_allowed =
            options.exists.is_none_or(|must| must == self.lookup(args.text(1), args.now()).is_some());
        match (options.get, is_allowed) {
            (true, _) => self.get(args, reply)?,
            _ if args.text(0) == "setnx" => _ = reply.count(is_allowed.into()),
            (false, true) => _ = reply.status("OK"),
            (false, false) => _ = reply.null(),
        }
        if is_allowed {
            let value = self.store(args, value_at, out);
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
        let number = match self.string(args, 1)? {
            None => by,
            Some((_, Item { held: Stored::Number(number), print: 0 })) => add(number, by)?,
            Some(_) => return Err(NO_INTEGER),
        };
        self.assign(args, 1, Item { held: Stored::Number(number), print: 0 }, out)?;
        reply.integer(number);
        Ok(())
    }

    pub(super) fn incrbyfloat(&mut self, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        let before = self.string(args, 1)?.map(|(_, item)| item);
        let sum = decimals::sum(args, 2, before, "value is not a valid float")?;
        self.assign(args, 1, sum, out)?;
        reply.value(Some(sum));
        Ok(())
    }
}
