//! `redis`: the keys of the Redis protocol: strings, hashes, lists, sets, sorted sets and streams, with the replies of Redis 7.0.
//!
//! ```text
//!   RPUSH jobs hello ─▶ words: "rpush", "jobs", a payload ─▶ the command's function ─▶ ":1\r\n"
//!   LPOP jobs        ─▶ words: "lpop", "jobs"             ─▶ the command's function ─▶ a body's number ─▶ "$5\r\nhello\r\n"
//! ```
//!
//! These keys are separate from those of every other machine ([ADR 42](../../../../docs/adr/0042-redis.md)), and only the Redis port has commands for them.
//! A request carries several commands, which are carried out together. An error of Redis is a reply, not a refusal; each command checks before it changes anything.
//!
//! Values are payloads, so they can be redacted, and the fold never reads them. Whole numbers and the sums of `INCRBYFLOAT` are not, because the fold computes with them.
//! Values are compared by a fingerprint in the command.
//!
//! Invariants:
//! - A key has one row, and only the elements of its type. Only a stream can be empty.
//! - Each body belongs to one element, or is spent: replies are made after the entry, so it stays until the next one.
//! - An expired key counts as absent, even if `wake` has not deleted it yet. Time without a node counts, as in Redis.

mod args;
mod commands;
mod decimals;
mod effort;
mod groups;
mod hashes;
mod info;
mod keys;
mod lists;
mod locks;
mod pending;
mod reply;
mod sets;
mod streams;
mod strings;
mod vocabulary;
mod waits;

pub use args::glob;
pub use commands::{COMMANDS, Op, encode, find};
pub use decimals::is_decimal;
pub use reply::{Reply, render};
pub use vocabulary::*;

use self::args::{Args, Error, Outcome};
use self::commands::Run;
use self::streams::Id;
use crate::effort::Effort;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Machine, Out, Unpark, Verdict, View};
use crate::machines::passed;
use crate::record::Stored;
use crate::refusal::Refusal;
use crate::rights::Principal;
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Cell, Map, Ordered, Table, Timers};
use crate::{choice, machine, record, tables};

/// The longest pattern, in bytes. Matching may take its length times that of each name.
pub const PATTERN_MAX: usize = 256;
/// How many deletions `WATCH` tells apart.
const DELETED_MAX: u64 = 65_536;
/// An idle space drops its spent bodies after this time, in milliseconds.
const SPENT_MS: u64 = 1_000;

choice! {
    /// The type of a key.
    pub enum Type {
        /// One value.
        String = "string",
        /// Values by field.
        Hash = "hash",
        /// Values in order.
        List = "list",
        /// Entries by ID, with consumer groups.
        Stream = "stream",
        /// Different values.
        Set = "set",
        /// Different values, in the order of their scores.
        SortedSet = "zset",
    }
}

record! {
    /// A key.
    #[derive(Copy)]
    pub(crate) struct Row {
        /// Its type.
        kind: Type,
        /// The request that changed it last.
        changed: Index,
        /// The number of its elements.
        len: u64,
        /// The value of a string.
        value: Option<Item>,
    }
    /// A value.
    #[derive(Copy)]
    pub(crate) struct Item {
        /// A number, or a body.
        held: Stored,
        /// The fingerprint of a body, or how many digits of a number follow its point.
        print: u64,
    }
    /// What a stream remembers of entries that it no longer has.
    #[derive(Copy, Default)]
    pub(crate) struct Stream {
        /// The highest ID so far.
        last: Id,
        /// The highest ID that `XDEL` has deleted.
        deleted: Id,
        /// The number of entries ever added.
        added: u64,
    }
    /// A consumer group.
    #[derive(Copy)]
    pub(crate) struct Group {
        /// The number of its consumers' and pending entries' rows.
        number: Serial,
        /// The ID that was delivered last.
        last: Id,
        /// How many entries were ever added up to that one, if that is known.
        read: Option<u64>,
    }
    /// An entry that was delivered and not acknowledged.
    pub(crate) struct Delivery {
        /// The consumer that has it.
        consumer: Box<str>,
        /// When it was delivered last.
        at: Millis,
        /// How often it was delivered.
        count: u64,
    }
    /// A command that blocks.
    pub(crate) struct Waiter {
        /// The command.
        words: Vec<Box<str>>,
        /// Whether its connection speaks RESP3.
        resp3: bool,
    }
}

tables! {
    /// The state of all keys. Elements are stored under the number of their key.
    pub(crate) struct Tables {
        /// Numbers by key. A key keeps its number until it is deleted.
        keys: Map<Box<str>, Serial>,
        /// Keys by number.
        names: Table<Box<str>>,
        /// Rows by number.
        rows: Table<Row>,
        /// The first moment at which each key with a time to live is expired.
        timers: Timers,
        /// For `WATCH`: the request that last deleted a key that `deleted` does not have, by 16 bits of the key's hash.
        deletions: Map<u16, Index>,
        /// The fields of hashes: a number that gives their order, and the value.
        fields: Map<(Serial, Box<str>), (Serial, Item)>,
        /// The elements of lists, by a position that may have gaps.
        elements: Map<(Serial, u64), Item>,
        /// Streams.
        streams: Table<Stream>,
        /// Their entries: a body with all fields and values.
        entries: Map<(Serial, Id), Serial>,
        /// Their groups.
        groups: Map<(Serial, Box<str>), Group>,
        /// When each consumer of a group was last seen.
        consumers: Map<(Serial, Box<str>), Millis>,
        /// The pending entries of groups.
        pending: Map<(Serial, Id), Delivery>,
        /// Commands that block, by ticket.
        waiters: Table<Waiter>,
        /// When they time out.
        timeouts: Timers,
        /// (key, ticket): the keys that they wait for.
        awaited: Map<(Box<str>, Serial), ()>,
        /// Awaited keys that the current request has changed.
        ready: Map<Box<str>, ()>,
        /// Payloads.
        bodies: Bodies,
        /// Bodies that no element has any more, and since when.
        spent: Ordered<(Millis, Serial)>,
        /// Total length of the other bodies.
        bytes: Cell<u64>,
    } later {
        /// How many deletions `deleted` keeps; 0 under older rules.
        deleted_max: Cell<u64>,
        /// The newest deletions, by the key's hash.
        deleted: Map<u64, Index>,
        /// The same, oldest first.
        deleted_at: Ordered<(Index, u64)>,
    } later {
        /// The members of sets and sorted sets, in order.
        ranked: Map<(Serial, sets::Place), Item>,
        /// Their places.
        places: Map<(Serial, sets::Identity), sets::Place>,
    }
}

machine!(Keyspace = 17 "redis");

impl Hooks for Keyspace {
    fn settle(&mut self, moment: Timestamp, _: &Settings, out: &mut Out) {
        self.serve_waiters(moment, out);
    }

    fn wake(&mut self, moment: Timestamp, _: &Settings, budget: &mut u64, out: &mut Out) {
        self.sweep(moment.time);
        while let Some(key) = passed(&self.tables.timers, moment.time, *budget) {
            *budget = budget.saturating_sub(1 + self.len(key) / 64);
            self.expire_now(key, moment, out);
        }
    }

    fn due(&self) -> Option<Millis> {
        let spent = self.tables.spent.iter().next().map(|(since, _)| since.plus(SPENT_MS));
        spent.into_iter().chain(self.tables.timers.due()).min()
    }

    fn appointed(&self) -> Option<Millis> {
        self.tables.timeouts.due()
    }

    fn unpark(&mut self, ticket: Index, why: Unpark, out: &mut Out) {
        self.end_wait(ticket, why, out);
    }

    fn body(&self, key: Serial) -> Option<&Body> {
        self.tables.bodies.get(key)
    }

    #[cfg(debug_assertions)]
    fn check(&self) {
        let tables = &self.tables;
        assert!(
            tables.keys.len() == tables.rows.len() && tables.keys.len() == tables.names.len(),
            "one row a key"
        );
        let (mut elements, mut bodies) = (0, Vec::new());
        for (name, &key) in tables.keys.iter() {
            let (row, items) = (tables.rows.get(key).expect("each key has a row"), self.items(key));
            assert_eq!(tables.names.get(key), Some(name), "names and numbers match");
            assert_eq!(row.len, items.len() as u64, "the elements of {name} are counted");
            assert!(row.len > 0 || row.kind == Type::Stream, "only streams can be empty");
            assert_eq!(row.kind == Type::Stream, tables.streams.has(key));
            elements += items.len() - usize::from(row.value.is_some());
            bodies.extend(items.iter().filter_map(|held| {
                if let Stored::Body(body) = held { tables.bodies.get(*body) } else { None }
            }));
        }
        assert_eq!(
            elements,
            tables.fields.len() + tables.elements.len() + tables.entries.len() + tables.ranked.len(),
            "elements have a key"
        );
        assert_eq!(
            bodies.len() + tables.spent.len(),
            tables.bodies.len(),
            "a body has an element or is spent"
        );
        assert_eq!(bodies.iter().map(|body| u64::from(body.view().len)).sum::<u64>(), *tables.bytes.get());
        let groups: Vec<Serial> = tables.groups.iter().map(|(_, group)| group.number).collect();
        assert!(tables.groups.iter().all(|((key, _), _)| tables.streams.has(*key)), "groups have a stream");
        assert!(
            tables.consumers.iter().all(|((group, _), _)| groups.contains(group)),
            "consumers have a group"
        );
        let has_consumer = |group: Serial, delivery: &Delivery| {
            tables.consumers.get(&(group, delivery.consumer.clone())).is_some()
        };
        assert!(tables.pending.iter().all(|((group, _), delivery)| has_consumer(*group, delivery)));
        assert!(
            tables.awaited.iter().all(|((_, ticket), ())| tables.waiters.has(*ticket))
                && tables.ready.is_empty()
        );
        assert_eq!(tables.ranked.len(), tables.places.len(), "a member has one place");
        assert_eq!(tables.deleted.len(), tables.deleted_at.len(), "deletions are in order");
        assert_eq!(tables.waiters.len(), tables.timeouts.len(), "a timeout for each waiter");
    }
}

impl Keyspace {
    fn begin(&mut self, cx: &Context<'_>) {
        self.sweep(cx.now());
        if *self.tables.deleted_max.get() == 0 && cx.settings.rules().watches_exactly() {
            self.tables.deleted_max.set(DELETED_MAX);
        }
    }

    /// Carries out commands, unless a watched key has changed.
    fn run(&mut self, cx: &Context<'_>, batch: &Batch<'_>, out: &mut Out) -> Verdict {
        self.begin(cx);
        let (mut reply, mut effort) = (Reply::new(batch.resp3), Effort::default());
        if !batch.watched.iter().any(|watch| self.has_changed(watch, cx.now())) {
            for (nth, call) in batch.calls.iter().enumerate() {
                if nth > 0 && !batch.atomic {
                    self.serve_waiters(cx.moment, out);
                }
                if cx.settings.rules().limits_effort() {
                    let args = Args { words: &call.words, moment: cx.moment, rights: None };
                    effort.spend(self.effort_of(&args))?;
                }
                self.carry_out(cx, call, &mut reply, out);
            }
        }
        out.reply(&reply.finish())
    }

    fn carry_out(&mut self, cx: &Context<'_>, call: &Call<'_>, reply: &mut Reply, out: &mut Out) {
        let args = Args { words: &call.words, moment: cx.moment, rights: cx.confined };
        reply.of(|reply| {
            let op = args.op()?;
            if op.stores {
                self.check_room(cx.settings, op, &args)?;
            }
            self.execute(op, &args, reply, out)
        });
    }

    fn execute(&mut self, op: &Op, args: &Args<'_>, reply: &mut Reply, out: &mut Out) -> Outcome {
        match op.run {
            Run::Read(read) => read(self, args, reply),
            Run::Write(write) => write(self, args, reply, out),
        }
    }

    fn check_room(&self, settings: &Settings, op: &Op, args: &Args<'_>) -> Outcome {
        let is_new = || op.name != "publish" && op.keys(args).any(|key| self.tables.keys.get(key).is_none());
        let limit = match *self.tables.bytes.get() >= settings.bodies_max_bytes {
            true => "bodies_max_bytes",
            false if self.tables.keys.len() as u64 >= settings.keys_max && is_new() => "keys_max",
            false => return Ok(()),
        };
        Err(format!(
            "OOM the space has reached its limit; delete keys, or raise it with `synod space set {limit}`"
        )
        .into())
    }

    /// Answers commands that change nothing.
    fn read(&self, view: &View<'_>, read: &Read<'_>) -> Result<Replies, Refusal> {
        let moment = Timestamp { time: view.moment.time.max(read.now), ..view.moment };
        let (mut reply, mut effort) = (Reply::new(read.resp3), Effort::default());
        for call in &read.calls {
            let args = Args { words: &call.words, moment, rights: Some::<&Principal>(view.rights) };
            effort.spend(self.effort_of(&args))?;
            reply.of(|reply| match args.op()?.run {
                Run::Read(read) => read(self, &args, reply),
                Run::Write(_) => Err(Error::from("ERR this command is not a query")),
            });
        }
        Ok(reply.finish())
    }

    /// Drops the bodies that were spent before this time.
    fn sweep(&mut self, now: Millis) {
        while let Some((since, body)) = { self.tables.spent.iter().next() }.filter(|(since, _)| *since < now)
        {
            self.tables.spent.del((since, body));
            self.tables.bodies.del(body);
        }
    }
}

/// Whether a machine's tag is that of this one.
pub fn is(tag: u8) -> bool {
    tag == Keyspace::TAG
}

const _: () = assert!(Keyspace::TAG == crate::spec::REDIS);
