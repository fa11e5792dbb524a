//! The list that joins the state machines: their state, commands and queries as one type each.
//!
//! Tags are stored bytes: a new machine takes the next free one, and none is reused.
//!
//! `holding` and `spending` answer what concerns several machines.

mod holding;
mod spending;

use crate::codec::{Malformed, Reader, put_bytes, put_varint};
use crate::entry::Guard;
use crate::ids::{Index, Millis, Serial, Timestamp};
use crate::machine::{Context, Hooks, Machine, Out, Unpark, Verbs, Verdict, View};
use crate::machines::{
    agent, auction, ballot, blob, doc, election, fleet, journal, kv, ledger, lock, mail, pipeline, queue,
    redis, schedule, space, text, topic,
};
use crate::pauses::Gap;
use crate::reaction::Reaction;
use crate::record::Field;
use crate::refusal::Refusal;
use crate::settings::Settings;
use crate::spec::{EventSpec, Right, Spec};
use crate::tables::{Body, BodyView, Moved};

/// Methods of both [`Command`] and [`Query`].
macro_rules! shared_methods {
    ($name:ident { $($tag:literal $variant:ident)* }) => {
        impl<'a> $name<'a> {
            /// Reads machine tag, verb tag and record, and checks that nothing follows.
            pub fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
                let (machine, verb) = (from.byte()?, from.byte()?);
                let verb = match machine {
                    0 => $name::Space(Verbs::get(verb, from)?),
                    $($tag => $name::$variant(Verbs::get(verb, from)?),)*
                    _ => return Err(Malformed("machine")),
                };
                from.end()?;
                Ok(verb)
            }

            /// The right that a credential needs for it.
            pub fn right(&self) -> Right {
                match self {
                    $name::Space(verb) => verb.right(),
                    $($name::$variant(verb) => verb.right(),)*
                }
            }

            /// Machine tag and verb tag.
            pub fn tags(&self) -> [u8; 2] {
                match self {
                    $name::Space(verb) => verb.tags(),
                    $($name::$variant(verb) => verb.tags(),)*
                }
            }

            /// Its command spec.
            pub fn spec(&self) -> &'static Spec {
                match self {
                    $name::Space(verb) => verb.spec(),
                    $($name::$variant(verb) => verb.spec(),)*
                }
            }
        }
    };
}

macro_rules! machines {
    ($($(#[doc = $about:literal])* $tag:literal $field:ident $variant:ident $ty:ty),* $(,)?) => {
        /// The state machines of a space.
        #[derive(Default, Debug)]
        pub struct Machines {
            $($(#[doc = $about])* pub $field: $ty,)*
            /// A bit for each machine tag: the machines that may have changed since the last commit. Derived, never saved.
            concerned: u32,
            /// Changed mentions of blobs that are not applied to the blobs yet. Empty between requests.
            moved: Vec<Moved>,
        }

        /// Any command.
        #[derive(Clone, Debug)]
        #[allow(clippy::large_enum_variant)] // It lives on the stack for one request; a box would allocate for each.
        pub enum Command<'a> {
            /// A command of the fold itself.
            Space(space::Command<'a>),
            $($(#[doc = $about])* $variant(<$ty as Machine>::Command<'a>),)*
        }

        /// Any query.
        #[derive(Clone, Debug)]
        pub enum Query<'a> {
            /// A query of the fold itself.
            Space(space::Query<'a>),
            $($(#[doc = $about])* $variant(<$ty as Machine>::Query<'a>),)*
        }

        /// Specs of all commands, by machine.
        pub const COMMANDS: &[&[Spec]] = &[<space::Command<'static> as Verbs<'static>>::SPECS, $(<<$ty as Machine>::Command<'static> as Verbs<'static>>::SPECS),*];
        /// Specs of all queries, by machine.
        pub const QUERIES: &[&[Spec]] = &[<space::Query<'static> as Verbs<'static>>::SPECS, $(<<$ty as Machine>::Query<'static> as Verbs<'static>>::SPECS),*];
        /// Tag and name of each machine.
        pub const NAMES: &[(u8, &str)] = &[(0, "space"), $(($tag, <$ty as Machine>::NAME)),*];
        /// Specs of all events, by machine.
        pub const EVENTS: &[&[EventSpec]] = &[space::EVENTS, $(<$ty as Machine>::EVENTS),*];

        shared_methods!(Command { $($tag $variant)* });
        shared_methods!(Query { $($tag $variant)* });

        impl Machines {
            pub(crate) fn name_of<'s>(&'s self, command: &'s Command<'_>) -> &'s str {
                match command {
                    Command::Space(_) => "",
                    $(Command::$variant(command) => command.name(&self.$field),)*
                }
            }

            pub(crate) fn name_asked<'s>(&'s self, query: &'s Query<'_>) -> &'s str {
                match query {
                    Query::Space(_) => "",
                    $(Query::$variant(query) => query.name(&self.$field),)*
                }
            }

            /// Carries out a command of any machine. The fold handles commands of `space` itself.
            pub(crate) fn apply(&mut self, cx: &Context<'_>, command: &Command<'_>, out: &mut Out) -> Verdict {
                match command {
                    Command::Space(_) => Err(crate::refusal::unsupported("commands of `space` are not possible here; send it as a request of its own")),
                    $(Command::$variant(command) => {
                        self.concerned |= 1 << $tag;
                        command.apply(&mut self.$field, cx, out)
                    })*
                }
            }

            /// Checks a guard: the caller must hold what it names.
            pub(crate) fn guard(&self, cx: &Context<'_>, guard: &Guard<'_>) -> Result<(), Refusal> {
                match guard.machine {
                    $($tag => self.$field.guard(cx, guard),)*
                    _ => Err(crate::refusal::unsupported("this version does not support the machine of this guard; use `if_lock` or `if_term`")),
                }
            }

            pub(crate) fn ask(&self, view: &View<'_>, query: Query<'_>, answer: &mut Vec<u8>) -> Result<(), Refusal> {
                match query {
                    Query::Space(_) => Err(crate::refusal::unsupported("queries of `space` are not possible here; send it as a request of its own")),
                    $(Query::$variant(query) => query.ask(&self.$field, view, answer),)*
                }
            }

            pub(crate) fn settle(&mut self, moment: Timestamp, settings: &Settings, out: &mut Out) {
                $(if self.concerns($tag) {
                    self.$field.settle(moment, settings, out);
                })*
            }

            pub(crate) fn wake(&mut self, moment: Timestamp, settings: &Settings, budget: &mut u64, out: &mut Out) {
                $(if self.$field.due().is_some_and(|due| due <= moment.time) {
                    self.concerned |= 1 << $tag;
                    self.$field.wake(moment, settings, budget, out);
                })*
            }

            pub(crate) fn due(&self) -> Option<Millis> {
                [$(self.$field.due()),*].into_iter().flatten().min()
            }

            pub(crate) fn appointed(&self) -> Option<Millis> {
                [$(self.$field.appointed()),*].into_iter().flatten().min()
            }

            pub(crate) fn unpark(&mut self, machine: u8, ticket: Index, why: Unpark, out: &mut Out) {
                match machine {
                    $($tag => {
                        self.concerned |= 1 << $tag;
                        self.$field.unpark(ticket, why, out);
                    })*
                    _ => {}
                }
            }

            pub(crate) fn give_back(&mut self, agent: Serial, ticket: Index, moment: Timestamp, out: &mut Out) {
                self.concerned = u32::MAX;
                $(self.$field.give_back(agent, ticket, moment, out);)*
            }

            pub(crate) fn react(&mut self, reaction: &Reaction, moment: Timestamp, settings: &Settings, out: &mut Out) {
                self.concerned = u32::MAX;
                $(self.$field.react(reaction, moment, settings, out);)*
            }

            pub(crate) fn carried_out(
                &mut self,
                (machine, key): (u8, Serial),
                came: Result<(), &Refusal>,
                moment: Timestamp,
                settings: &Settings,
                out: &mut Out,
            ) {
                match machine {
                    $($tag => {
                        self.concerned |= 1 << $tag;
                        self.$field.carried_out(key, came, moment, settings, out);
                    })*
                    _ => {}
                }
            }

            pub(crate) fn effort(&self, command: &Command<'_>, settings: &Settings) -> u64 {
                match command {
                    Command::Space(_) => 0,
                    $(Command::$variant(command) => Hooks::effort(&self.$field, command, settings),)*
                }
            }

            /// The commands inside a command that are to be carried out later.
            pub(crate) fn carries<'c, 'a>(command: &'c Command<'a>) -> Vec<&'c space::Commands<'a>> {
                match command {
                    Command::Space(_) => Vec::new(),
                    $(Command::$variant(command) => <$ty as Hooks>::carries(command),)*
                }
            }

            pub(crate) fn retime(&mut self, before: &Settings, settings: &Settings, now: Millis) {
                self.concerned = u32::MAX;
                $(self.$field.retime(before, settings, now);)*
            }

            pub(crate) fn revive(&mut self, gap: &Gap, settings: &Settings) {
                self.concerned = u32::MAX;
                $(self.$field.revive(gap, settings);)*
            }

            /// Writes the record that carried a payload, if this command carried it and its machine's state refers to payloads in the log.
            pub fn recall(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
                match command {
                    Command::Space(_) => None,
                    $(Command::$variant(command) => <$ty as Hooks>::recall(command, ordinal, record),)*
                }
            }

            /// The same for a reply.
            pub fn quote(command: &Command<'_>, ordinal: u32, record: &mut Vec<u8>) -> Option<&'static [Field]> {
                match command {
                    Command::Space(_) => None,
                    $(Command::$variant(command) => <$ty as Hooks>::quote(command, ordinal, record),)*
                }
            }

            /// Whether state still refers to the payload with this ordinal, which the command at this index carried.
            pub(crate) fn keeps(&self, index: Index, command: &Command<'_>, ordinal: u32) -> bool {
                match command {
                    Command::Space(_) => true,
                    $(Command::$variant(command) => self.$field.keeps(index, command, ordinal),)*
                }
            }

            /// The oldest index that the state of any machine refers to.
            pub fn oldest(&self) -> Option<Index> {
                [$(self.$field.oldest()),*].into_iter().flatten().min()
            }

            /// Approximate bytes of payloads that the state refers to.
            pub fn referred(&self) -> u64 {
                [$(self.$field.referred()),*].into_iter().fold(0, u64::saturating_add)
            }

            /// Approximate bytes of memory that the state takes.
            pub(crate) fn weight(&self) -> u64 {
                0 $(+ self.$field.tables.weight())*
            }

            /// The payload that a machine stores under `key`.
            pub fn body(&self, machine: u8, key: Serial) -> Option<&Body> {
                match machine {
                    $($tag => self.$field.body(key),)*
                    _ => None,
                }
            }

            /// The canonical bytes of a machine: its rows and its bodies.
            fn section(&self, machine: u8) -> (Vec<u8>, Vec<u8>) {
                let (mut own, mut held) = (Vec::new(), Vec::new());
                match machine {
                    $($tag => self.$field.tables.save(&mut own, &mut held),)*
                    _ => {}
                }
                (own, held)
            }

            /// The canonical bytes of a machine's state, to compare two states. For tests.
            #[doc(hidden)]
            pub fn state(&self, machine: u8) -> Vec<u8> {
                let (own, held) = self.section(machine);
                [own, held].concat()
            }

            /// Erases the bytes of some bodies; returns how many are stored.
            pub(crate) fn erase(&mut self, meant: &dyn Fn(&BodyView<'_>) -> bool) -> u64 {
                0 $(+ self.$field.tables.erase(meant))*
            }

            /// Visits the bodies of all machines.
            pub fn each_body(&self, visit: &mut dyn FnMut(&BodyView<'_>)) {
                $(self.$field.tables.each_body(visit);)*
            }

            /// Asserts every invariant of every machine. For tests.
            pub fn check(&self) {
                #[cfg(debug_assertions)]
                {
                    $(self.$field.check();)*
                    let mut mentioned = Vec::new();
                    $(self.$field.tables.mentioned(&mut mentioned);)*
                    let mut counts = std::collections::BTreeMap::new();
                    mentioned.into_iter().for_each(|blob| *counts.entry(blob).or_insert(0) += 1);
                    assert_eq!(counts, self.blob.counts(), "a blob counts the bodies that mention it");
                }
            }

            /// Undoes everything since the last commit.
            pub(crate) fn undo(&mut self) {
                $(if self.concerns($tag) {
                    self.$field.tables.undo_to([0; <$ty>::TABLES]);
                })*
                self.concerned = 0;
                self.moved.clear();
            }

            /// Takes the mentions of blobs that changed and are not applied yet.
            fn take_moved(&mut self) -> Vec<Moved> {
                let mut moved = std::mem::take(&mut self.moved);
                for tag in self.concerned_tags() {
                    match tag {
                        $($tag => self.$field.tables.moved(&mut moved),)*
                        _ => {}
                    }
                }
                moved
            }

            /// Updates the blobs with the mentions that bodies of all machines gained and lost since the last commit.
            ///
            /// With `strict`, a mention of a missing blob is refused.
            pub(crate) fn refer(&mut self, now: Millis, strict: bool) -> Result<(), Refusal> {
                let moved = self.take_moved();
                if moved.is_empty() {
                    return Ok(());
                }
                self.concerned |= 1 << blob::Blobs::TAG;
                self.blob.refer(&moved, now, strict)
            }

            /// Records that the parts of blobs among these payloads were redacted.
            pub(crate) fn redact_parts(&mut self, index: Index, ordinals: &[u32]) {
                self.concerned |= 1 << blob::Blobs::TAG;
                self.blob.redact(index, ordinals);
            }

            /// Applies earlier changes of a transaction to a blob before it is deleted, so that a transaction can remove the last mention and delete the blob.
            pub(crate) fn refer_before(&mut self, command: &Command<'_>, now: Millis) {
                let Command::Blob(blob::Command::Delete(delete)) = command else { return };
                let Some(hash) = crate::content::hash(delete.blob) else { return };
                let moved = self.take_moved();
                let (of_it, others): (Vec<Moved>, Vec<Moved>) = moved.into_iter().partition(|moved| moved.blob == hash);
                self.moved = others;
                if self.blob.has(&hash, now) && !of_it.is_empty() {
                    self.concerned |= 1 << blob::Blobs::TAG;
                    let _ = self.blob.refer(&of_it, now, false);
                } else {
                    self.moved.extend(of_it);
                }
            }

            pub(crate) fn commit(&mut self, now: Millis) {
                // Changes by timers only remove mentions, so nothing can be refused.
                let _ = self.refer(now, false);
                for tag in self.concerned_tags() {
                    match tag {
                        $($tag => self.$field.tables.commit(),)*
                        _ => {}
                    }
                }
                self.concerned = 0;
            }

            /// Whether a machine may have changed. The fold itself changes agents with every request.
            fn concerns(&self, tag: u8) -> bool {
                tag == agent::Agents::TAG || self.concerned >> tag & 1 == 1
            }

            /// The tags of those machines, rising. Most requests concern two.
            fn concerned_tags(&self) -> impl Iterator<Item = u32> + use<> {
                let mut left = self.concerned | 1 << agent::Agents::TAG;
                std::iter::from_fn(move || {
                    let tag = (left != 0).then(|| left.trailing_zeros())?;
                    left &= left - 1;
                    Some(tag)
                })
            }

            /// Writes a section for each machine that was used: tag, length, bytes. Unused machines write nothing, so a new machine does not change older states.
            pub(crate) fn save(&self, state: &mut Vec<u8>, bodies: &mut Vec<u8>) {
                let unused = Box::<Machines>::default();
                let mut sections = Vec::new();
                for tag in [$($tag),*] {
                    let section = self.section(tag);
                    if section != unused.section(tag) {
                        sections.push((tag, section));
                    }
                }
                put_varint(state, sections.len() as u64);
                for (tag, (own, held)) in sections {
                    state.push(tag);
                    put_bytes(state, &own);
                    put_bytes(bodies, &held);
                }
            }

            /// Reads what `save` wrote into these machines, which must be new.
            pub(crate) fn load(&mut self, state: &mut Reader<'_>, bodies: &mut Reader<'_>) -> Result<(), Malformed> {
                let mut before = 0;
                for _ in 0..state.count()? {
                    let tag = state.byte()?;
                    if std::mem::replace(&mut before, tag) >= tag {
                        return Err(Malformed("order of machines"));
                    }
                    let (own, mut held) = (state.bytes()?, Reader::new(bodies.bytes()?));
                    let mut own = if FIXED_TIMES.contains(&tag) { Reader::new(own) } else { state.lend(own) };
                    match tag {
                        $($tag => self.$field.tables.load(&mut own, &mut held)?,)*
                        _ => return Err(Malformed("machine")),
                    }
                    own.end()?;
                    held.end()?;
                }
                Ok(())
            }
        }
    };
}

machines! {
    /// Agents and their sessions.
    1 agent Agent agent::Agents,
    /// Work queues.
    2 queue Queue queue::Queues,
    /// Key-value state.
    3 kv Kv kv::Keys,
    /// Mail between agents.
    4 mail Mail mail::Mail,
    /// Locks on names and paths.
    5 lock Lock lock::Locks,
    /// Publish and subscribe.
    6 topic Topic topic::Topics,
    /// Event journals.
    7 journal Journal journal::Journals,
    /// Artefacts that are too long for a body.
    8 blob Blob blob::Blobs,
    /// Leader elections.
    9 election Election election::Elections,
    /// Auctions of tasks.
    10 auction Auction auction::Auctions,
    /// Scheduled commands.
    11 schedule Schedule schedule::Schedules,
    /// Ballots.
    12 ballot Ballot ballot::Ballots,
    /// Multi-stage work.
    13 pipeline Pipeline pipeline::Pipelines,
    /// Merging documents.
    14 doc Doc doc::Docs,
    /// Pauses, budgets and approvals.
    15 fleet Fleet fleet::Fleet,
    /// Texts that many agents edit.
    16 text Text text::Texts,
    /// The keys of the Redis protocol.
    17 redis Redis redis::Keyspace,
    /// Balances and transfers.
    18 ledger Ledger ledger::Ledgers,
}

/// Machines whose times stay when a space's time is set back: deadlines of ballots are signed, and schedules follow the calendar.
const FIXED_TIMES: [u8; 2] = [ballot::Ballots::TAG, schedule::Schedules::TAG];

/// The guards of a request: the tag of the machine that checks it, and its name in every API. The request is carried out only while the caller holds the lock or the term under the given fence.
pub const GUARDS: &[(u8, &str)] = &[(lock::Locks::TAG, "if_lock"), (election::Elections::TAG, "if_term")];

impl<'a> space::Commands<'a> {
    /// Parses the commands.
    pub(crate) fn parts(&self) -> Result<Vec<Command<'a>>, Malformed> {
        self.each()?.iter_mut().map(Command::get).collect()
    }
}
