//! The fold: takes one entry, returns its outcomes and events.
//!
//! ```text
//!   entry ─▶ framing, version, epoch, seq, digest at k ─▶ read every envelope
//!              │
//!              ▼
//!            wake (deadlines that passed) ─▶ commit                    (not in an entry that opens an epoch)
//!              │
//!              ▼            ┌── refusal: undo every table, truncate the output
//!            each request ──┤
//!              │            └── reply or parked: reactions ─▶ settle ─▶ commit ─▶ window
//!              │
//!              │   each deferred transaction that it triggered: all commands or none ─▶ reactions ─▶ settle ─▶ commit
//!              ▼
//!            chain and outcomes digest
//! ```
//!
//! Its only input is the ordered output of the log, and only the fold changes state.
//! Each command is decoded and checked before it writes anything.
//! Any input is accepted: malformed bytes become void requests; an entry of a newer version or a different history stops the fold with an error; no input causes a panic.
//!
//! **Time** comes from the entries and never goes back; when no request arrives, a pulse carries it.
//! **Wake** handles at most `wake_max` deadlines per entry; correctness does not depend on it, because every use of a deadline checks the time.
//! **Request keys** let a retry find the first result. **Rights** are checked here, at the request's index.
//!
//! Modules: [`request`](self) handles one request, `authority` resolves rights and names, `enrolled` credentials that come from others, `guards` and `fleet` pauses, budgets and protections, `task_keys` request keys of tasks, `ask` answers queries, `space` has the commands of the space as a whole, `txn` transactions, `deferred` deferred transactions, `council` signed requests, members and ownership, `why` explanations that need several machines.

mod approved;
mod ask;
mod authority;
mod confinements;
mod council;
mod deferred;
mod enrolled;
mod fleet;
mod guards;
mod holds;
mod interrupted;
mod news;
mod opened;
mod parked;
mod payloads;
mod pending;
mod react;
mod request;
mod runs;
mod space;
mod stop;
mod stored;
pub(crate) mod succession;
mod task_keys;
mod txn;
pub mod why;

use crate::causes::Causes;
use crate::effects::Effects;
use crate::effort::Effort;
use crate::entry::Digest;
use crate::fold::succession::Succession;
use crate::ids::{Epoch, Index, Millis, Serial, Timestamp};
use crate::lineage::Lineage;
use crate::machine::{Caller, Out};
use crate::machines::Rank;
use crate::pauses::Gap;
use crate::registry::Machines;
use crate::rights::Principal;
use crate::rules::Rules;
use crate::settings::Settings;
use crate::tables::{Bodies, Cell, Map, Ordered, Table, Timers};
use crate::window::Window;
use crate::{record, tables};
pub(crate) use council::CouncilTables;
pub use council::{Council, Wanted};
pub use deferred::PayloadAlias;
pub(crate) use deferred::PayloadAliases;
pub(crate) use opened::opens_epoch;
use opened::{Decoded, Opened, open};
use std::collections::{BTreeSet, VecDeque};
pub use stop::{Stop, read_entry};

/// The fold version that this binary writes. It also folds those of earlier releases.
pub const FOLD_VERSION: u16 = Rules::NEWEST.version();

/// The maximum depth of reactions to reactions within one entry.
const REACTIONS_DEEP: usize = 8;

/// How many outcome digests are kept, to compare them with those in entries.
const DIGESTS_KEPT: usize = 64;

record! {
    /// Identity of the space, from its first request.
    pub struct About {
        /// Unique identifier of the space.
        id: Box<str>,
        /// Name at its creation.
        name: Box<str>,
        /// The first admin. It always stays an admin, so that a space cannot lose all its admins.
        owner: Box<str>,
    }
}

record! {
    /// A parked request.
    pub(crate) struct Parked {
        /// The machine whose resource it waits for.
        machine: u8,
        /// The agent that waits.
        agent: Serial,
        /// The principal whose rights apply.
        principal: Box<str>,
        /// Hash of its request key.
        key: Option<[u8; 16]>,
        /// Hash of the command, to recognise a retry.
        command: u64,
        /// The session that waits: it stays alive while the wait is attached, and its end ends the wait.
        session: Option<Serial>,
        /// Whether it is in the machine's queue. After a restart it is not, until its caller comes back.
        attached: bool,
        /// Since when.
        since: Millis,
    }
}

tables! {
    /// State of the space as a whole.
    pub(crate) struct Tables {
        /// The settings in force.
        settings: Cell<Settings>,
        /// Rights by principal.
        principals: Map<Box<str>, Principal>,
        /// Parked requests, by ticket.
        parked: Table<Parked>,
        /// Deadlines of parked requests.
        timers: Timers,
        /// (session, ticket): the attached waits of each session.
        waits: Ordered<(Serial, Serial)>,
        /// The secret for salts, under serial 0.
        secrets: Bodies,
    }
}

/// How the fold treated an entry.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Applied {
    /// Folded: its requests have the indexes from `first` to `last`.
    Folded {
        /// The first request's index.
        first: Index,
        /// The last request's index.
        last: Index,
    },
    /// A repeat, or an entry of a fenced epoch: no effect.
    Ignored,
}

/// The state of a space, and the only code that changes it. See the [module](self).
#[derive(Debug)]
pub struct Fold {
    pub(crate) about: Option<About>,
    pub(crate) space: Tables,
    /// The machines, for reading.
    pub machines: Box<Machines>,
    pub(crate) window: Window,
    pub(crate) out: Out,
    pub(crate) index: Index,
    pub(crate) time: Millis,
    pub(crate) epoch: Epoch,
    pub(crate) seq: u64,
    pub(crate) chain: Digest,
    pub(crate) outcomes: Digest,
    pub(crate) digests: VecDeque<(Index, Digest)>,
    /// The index of an outcome that contains the text of a refusal, until an entry confirms the digest. See [`Fold::compare`].
    worded: Option<Index>,
    /// The payloads that aliases refer to.
    pub(crate) aliases: PayloadAliases,
    pub(crate) council: CouncilTables,
    /// Deferred transactions to carry out after the current request. Empty between entries.
    deferred: Vec<deferred::Due>,
    /// Number of payload aliases made at this index.
    lent: u32,
    memo: Memo,
    /// The effort of the current request, and the tasks that it comes from.
    effort: Effort,
    causes: Causes,
    /// Requests that the operators agreed to skip on every replica. Not part of state, but replay needs the same list.
    skips: BTreeSet<Index>,
    /// The restores of this space, used only by queries.
    lineage: Lineage,
}

/// The caller resolved last, valid until callers change: derived, never saved.
#[derive(Debug, Default)]
struct Memo {
    valid: bool,
    principal: Box<str>,
    agent: String,
    caller: Caller,
    admin: bool,
    /// Whether it has the role `caller`.
    is_outsider: bool,
    /// Whether it may write every name.
    free: bool,
    /// Its rights, where they are limited to prefixes.
    confined: Option<Principal>,
    /// When its credential expires.
    until: Option<Millis>,
    /// Whose decisions it may overrule.
    rank: Rank,
    /// Its credential and those it comes from, whose limits apply to it too.
    line: Vec<Box<str>>,
    /// Whether the node has verified the signatures in the current request.
    verified: bool,
    /// Whether a deferred transaction is being carried out.
    deferred: bool,
    /// Whether a person has agreed to it.
    agreed: bool,
    /// The trace of the current request.
    trace: Option<Box<str>>,
    /// Its `tracestate` and `baggage`.
    carried: [Option<Box<str>>; 2],
    /// When its principal was made.
    since: Option<Index>,
    /// The request it was last used for.
    used: Index,
}

impl Default for Fold {
    fn default() -> Self {
        Fold::new()
    }
}

impl Fold {
    /// A fold before genesis.
    pub fn new() -> Self {
        Fold {
            about: None,
            space: Tables::default(),
            machines: Box::default(),
            window: Window::default(),
            out: Out::default(),
            index: Index(0),
            time: Millis(0),
            epoch: Epoch(0),
            seq: 0,
            chain: [0; 32],
            outcomes: [0; 32],
            digests: VecDeque::new(),
            worded: None,
            aliases: PayloadAliases::default(),
            council: CouncilTables::default(),
            deferred: Vec::new(),
            lent: 0,
            memo: Memo::default(),
            effort: Effort::default(),
            causes: Causes::default(),
            skips: BTreeSet::new(),
            lineage: Lineage::default(),
        }
    }

    /// The newest index.
    pub fn index(&self) -> Index {
        self.index
    }

    /// Replicated time.
    pub fn time(&self) -> Millis {
        self.time
    }

    /// The epoch in force.
    pub fn epoch(&self) -> Epoch {
        self.epoch
    }

    /// The number of the newest entry within the epoch.
    pub fn seq(&self) -> u64 {
        self.seq
    }

    /// The bytes chain.
    pub fn chain(&self) -> Digest {
        self.chain
    }

    /// The outcomes chain.
    pub fn outcomes(&self) -> Digest {
        self.outcomes
    }

    /// The settings in force.
    pub fn settings(&self) -> &Settings {
        self.space.settings.get()
    }

    /// Identity of the space; `None` before its first request.
    pub fn about(&self) -> Option<&About> {
        self.about.as_ref()
    }

    /// Every principal and its rights.
    pub fn principals(&self) -> impl Iterator<Item = (&str, &Principal)> {
        self.space.principals.iter().map(|(name, rights)| (&**name, rights))
    }

    /// The secret from which salts of keyed requests are made; `None` when it was erased.
    pub fn secret(&self) -> Option<&[u8]> {
        self.space.secrets.get(Serial(0))?.view().bytes
    }

    /// Approximate memory used by state, in bytes, without the process around it.
    pub fn weight(&self) -> u64 {
        let own = self.space.weight() + self.aliases.weight() + self.council.weight();
        own + self.machines.weight() + self.window.bytes()
    }

    /// The payload behind an alias; `None` when the place is that of a request's own payload.
    pub fn lent(&self, index: Index, ordinal: u32) -> Option<&PayloadAlias> {
        self.aliases.get(index, ordinal)
    }

    /// The effects of the newest entry.
    pub fn effects(&self) -> &Effects {
        &self.out.effects
    }

    /// The earliest deadline. When it has passed and no request arrives, the node appends a pulse.
    pub fn due(&self) -> Option<Millis> {
        let parked = self.space.timers.due();
        [parked, self.machines.due()].into_iter().flatten().min()
    }

    /// The earliest deadline that must not be delayed to share an entry with others: a scheduled run, or the end of a sleep.
    pub fn appointed(&self) -> Option<Millis> {
        self.machines.appointed()
    }

    /// The number of parked requests.
    pub fn parked(&self) -> usize {
        self.space.parked.len()
    }

    /// Bytes of memory that the request-key window takes.
    pub fn window_bytes(&self) -> u64 {
        self.window.bytes()
    }

    /// The number of request keys remembered.
    pub fn keys_remembered(&self) -> usize {
        self.window.len()
    }

    /// Skips the requests at these indexes: each becomes void instead of being carried out.
    ///
    /// For a request that panics the fold. Every replica and every reader of the log must use the same list, or their outcomes differ; set it before folding that far.
    pub fn agree_to_skip(&mut self, indexes: impl IntoIterator<Item = Index>) {
        self.skips.extend(indexes);
    }

    /// Sets the backups that the space was restored from, so that queries know which indexes were lost.
    pub fn descend(&mut self, lineage: Lineage) {
        self.lineage = lineage;
    }

    /// The newest number from the space's one counter.
    pub fn serial(&self) -> u64 {
        self.out.serial
    }

    /// Folds one entry. Its effects are in [`Fold::effects`] until the next.
    pub fn apply(&mut self, bytes: &[u8]) -> Result<Applied, Stop> {
        let Some((entry, rules)) = read_entry(bytes)? else { return Ok(self.void_entry(bytes)) };
        let mut requests: Vec<Option<Opened<'_>>> = entry.requests().map(|from| open(from).ok()).collect();
        let opens = requests.iter().flatten().take(2).any(|request| request.opens_epoch());
        let header = &entry.header;
        let newer = header.epoch > self.epoch;
        if !(Succession { epoch: self.epoch, seq: self.seq }).takes(header, opens) {
            self.out.effects.reset(self.index.next(), self.time);
            return Ok(Applied::Ignored);
        }
        self.compare(header.known, header.known_digest)?;
        let was = self.time;
        self.time = self.time.max(header.time);
        (self.epoch, self.seq) = (header.epoch, header.seq);
        let before = self.follow_rules(rules);
        let first = self.index.next();
        self.out.effects.reset(first, self.time);
        let stood_still = requests.first().and_then(|first| first.as_ref()?.stood_still());
        if (newer || stood_still.is_some()) && self.about.is_some() {
            self.revive(was, stood_still);
        }
        if before != self.settings().rules() {
            self.adapt(before);
        }
        // At the start of an epoch no client is connected, and the waits of the previous epoch are still queued: deadlines are handled with the next entry, after those waits have ended.
        // Schedules must learn of lost requests before they fire.
        let has_lost =
            self.settings().rules().doubts_firings() && requests.iter().flatten().any(Opened::reports_loss);
        if !newer && stood_still.is_none() && !has_lost {
            self.wake();
        }
        self.warm(&mut requests);
        for request in &requests {
            self.index = self.index.next();
            self.lent = 0;
            self.request(request.as_ref());
            if self.council().is_some() {
                self.note_signed(request.as_ref());
            }
            self.carry_out_deferred();
        }
        if requests.is_empty() {
            self.lent = self.aliases.count(self.index);
            self.carry_out_deferred();
        }
        self.turn_window();
        let link = entry.link(&self.chain);
        self.seal(first, link);
        Ok(Applied::Folded { first, last: self.index })
    }

    /// After a pause: gives holders their grace period, and does not count the pause as time passed. If the length of the pause is unknown, it began with the last entry.
    fn revive(&mut self, was: Millis, away: Option<u64>) {
        let mut settings = self.settings().clone();
        let is_free = settings.rules().pauses_are_free();
        let away = if is_free { away.unwrap_or(self.time.since(was)).min(self.time.since(was)) } else { 0 };
        let gap = Gap { was, now: self.time, away };
        if is_free {
            settings.pauses.note(&gap, settings.grace_ms);
            self.space.settings.set(settings.clone());
            self.space.commit();
            settings.grace_ms = settings.pauses.grace(settings.grace_ms);
        }
        self.machines.revive(&gap, &settings);
        self.machines.commit(self.time);
    }

    /// Applies the rules of the fold version that wrote the entry, and returns those before.
    fn follow_rules(&mut self, rules: Rules) -> Rules {
        let before = self.settings().rules();
        if before != rules {
            let settings = Settings { fold_version: rules.version().into(), ..self.settings().clone() };
            self.space.settings.set(settings);
            self.space.commit();
        }
        before
    }

    /// Folds a malformed entry: it counts as one void request.
    fn void_entry(&mut self, bytes: &[u8]) -> Applied {
        self.index = self.index.next();
        let first = self.index;
        self.out.effects.reset(first, self.time);
        self.out.effects.begin();
        self.out.effects.void(first);
        request::void_head(&mut self.out.effects.heads);
        self.seal(first, crate::entry::link(&self.chain, bytes));
        Applied::Folded { first, last: first }
    }

    /// Compares our digest with the one that the writer of the entry had at this index.
    ///
    /// Refusals are reworded between releases, and a ballot stores the text of one in its outcome. After that, the fold cannot reproduce the digest of another release, so it takes it over from the next entry that names it.
    fn compare(&mut self, at: Index, theirs: Digest) -> Result<(), Stop> {
        if let Some(worded) = self.worded
            && at >= worded
        {
            if at == self.index {
                self.worded = None;
                self.outcomes = theirs;
                self.digests.pop_back();
                self.digests.push_back((at, theirs));
            }
            return Ok(());
        }
        // An entry without requests changes the digest but not the index, so one index may have several digests.
        let mut ours = self.digests.iter().rev().filter(|(index, _)| *index == at).map(|(_, ours)| *ours);
        match ours.next() {
            Some(newest) if newest != theirs && !ours.any(|ours| ours == theirs) => {
                Err(Stop::Diverged { at, ours: newest, theirs })
            }
            _ => Ok(()),
        }
    }

    fn moment(&self) -> Timestamp {
        Timestamp { index: self.index, time: self.time }
    }

    /// Handles passed deadlines, under the index of the next request.
    fn wake(&mut self) {
        let moment = Timestamp { index: self.index.next(), time: self.time };
        if self.due().is_none_or(|due| due > self.time) {
            return;
        }
        let mut budget = self.settings().wake_max;
        self.wake_parked(moment, &mut budget);
        let settings = self.space.settings.get();
        self.machines.wake(moment, settings, &mut budget, &mut self.out);
        self.follow(moment);
        self.commit();
    }

    fn commit(&mut self) {
        if self.machines.agent.tables.mark() != [0; crate::machines::agent::Agents::TABLES] {
            self.memo.valid = false;
        }
        self.machines.commit(self.time);
        self.space.commit();
        self.aliases.commit();
        if self.council().is_some() {
            self.council.commit();
        }
    }

    fn undo(&mut self, mark: crate::machine::OutMark) {
        self.machines.undo();
        self.space.undo_to([0; Tables::TABLES]);
        self.aliases.undo_to([0; PayloadAliases::TABLES]);
        self.council.undo_to([0; CouncilTables::TABLES]);
        self.out.cut(mark);
    }

    fn turn_window(&mut self) {
        let settings = self.space.settings.get();
        self.window.turn(self.time, settings.window_keys, settings.window_max_bytes, settings.window_ms);
    }

    /// Extends both chains by this entry.
    fn seal(&mut self, first: Index, link: Digest) {
        // Keyed with the previous digest. The stream comes first, so that it starts a block; the rest has a fixed length.
        let mut hasher = blake3::Hasher::new_keyed(&self.outcomes);
        hasher.update(&self.out.effects.stream);
        hasher.update(&link).update(&first.0.to_le_bytes()).update(b"synod outcomes 1");
        self.chain = link;
        self.outcomes = *hasher.finalize().as_bytes();
        if self.digests.len() == DIGESTS_KEPT {
            self.digests.pop_front();
        }
        self.digests.push_back((self.index, self.outcomes));
    }

    /// Asserts every invariant. For tests only.
    pub fn check(&self) {
        self.machines.check();
        assert_eq!(self.space.parked.len(), self.space.timers.len(), "every wait has a deadline");
        let attached =
            self.space.parked.iter().filter(|(_, row)| row.attached && row.session.is_some()).count();
        assert_eq!(attached, self.space.waits.len(), "every attached wait of a session is listed");
    }
}
