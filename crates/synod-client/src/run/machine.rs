//! The rules of a run, without I/O: which call gets its outcome next, and when the node is needed.
//!
//! ```text
//!   open ──▶ running ──▶ ready ──▶ delivered       each time that the function has been polled,
//!     └── recorded before ──┘                      the ready call with the lowest number goes first
//! ```

use super::doubts::{Doubt, is_marked};
use crate::verbs::queue::{StepsStep, SuspendWait};
use std::collections::{BTreeMap, BTreeSet, HashMap, HashSet};
use std::task::{Poll, Waker};

/// The most children in one `suspend`. The others are sent when these have ended.
const CHILDREN_MAX: usize = 10_000;

/// The sleep that the node begins inside of a step before its next try.
pub const PAUSE: &str = "(retry)";

/// The identity of a call.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct Key {
    /// The path of the step around it.
    pub inside: Option<String>,
    pub kind: String,
    pub name: String,
    pub occurrence: u64,
}

impl Key {
    pub fn of(record: &StepsStep) -> Key {
        let StepsStep { inside, kind, name, occurrence, .. } = record;
        Key { inside: inside.clone(), kind: kind.clone(), name: name.clone(), occurrence: *occurrence }
    }

    pub fn path(&self) -> String {
        synod_values::steps::path(self.inside.as_deref(), &self.name, self.occurrence)
    }

    /// The path of the step whose function makes the call.
    fn scope(&self) -> Option<String> {
        synod_values::steps::scope(self.inside.as_deref()).map(str::to_owned)
    }

    /// Whether the program has made the call, and not the SDK for its own purposes.
    pub fn is_of_program(&self) -> bool {
        !self.name.starts_with('(') || matches!(&*self.name, "(now)" | "(random)")
    }

    /// A record with this identity.
    pub fn record(&self) -> StepsStep {
        let Key { inside, kind, name, occurrence } = self.clone();
        StepsStep { inside, kind, name, occurrence, ..Default::default() }
    }
}

/// A step, a spawn or a wait.
#[derive(Clone, Debug)]
pub struct Call {
    /// Its position among the calls of the run.
    pub place: u64,
    pub key: Key,
    /// The highest number of an outcome that its scope had got.
    pub seen: u64,
    pub wait: Option<SuspendWait>,
    /// For a spawn, the checksum of its queue and body.
    pub input: Option<u64>,
    /// Whether a cancel waits for its end.
    pub is_shielded: bool,
    /// That of an earlier step with its name, unless it has a record itself.
    pub(super) doubt: Option<Doubt>,
}

/// What may happen in a run. It only moves down this list, except from `Cancelling` to `Running`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub enum Phase {
    #[default]
    Running,
    /// No step begins until the cancel of the task is an outcome.
    Cancelling,
    /// No step begins, because a budget is used up.
    Stopping,
}

/// What the driver has to do next.
#[derive(Debug)]
pub enum Next {
    /// Let the function go on.
    Poll,
    /// The call with this name comes before a record that earlier runs had made first.
    Skipped(String, Key),
    /// Steps are at work. Waits may end next to them.
    Watch,
    Suspend,
    Release,
    Nothing,
}

#[derive(Debug)]
enum Stage {
    Open,
    Running,
    Delivered(Key),
}

#[derive(Debug)]
struct Open {
    call: Call,
    stage: Stage,
    waker: Option<Waker>,
}

/// The function of the task, or one try of a step.
#[derive(Debug, Default)]
pub struct Scope {
    seen: u64,
    counts: HashMap<(String, String), u64>,
    asked: HashSet<Key>,
    /// How many of its calls have not ended.
    open: usize,
    /// As for its step.
    is_shielded: bool,
    /// The name of its step, if an earlier one with that name has lost a race.
    repeats: Option<String>,
    /// In a forced run, the calls whose outcomes it has got.
    got: HashSet<Key>,
    /// The holds whose recorded release it has yet to reach: their fences, and what to say of a step that begins.
    pub lapses: BTreeMap<u64, String>,
    /// By the names of their steps.
    pub(super) doubts: BTreeMap<String, Doubt>,
    /// Whether it, or a step inside of it, has read its key.
    pub is_keyed: bool,
    /// Whether a step in it has followed the cancel, and has failed.
    pub has_failed_undo: bool,
    /// Those that it has spawned.
    pub children: Vec<u64>,
}

/// The records and the calls of one run.
#[derive(Debug, Default)]
pub struct Replay {
    pub records: HashMap<Key, StepsStep>,
    pub children: HashMap<u64, Key>,
    pub highest: u64,
    pub phase: Phase,
    /// The outcome that is the cancel of the task.
    pub cancel: Option<(u64, Key)>,
    /// Whether the node has yet to hear of the waits, or may end one of them now.
    pub has_new_waits: bool,
    /// For the steps that have failed before a retry gave the others new idempotency keys.
    pub restarts: HashMap<Key, u64>,
    /// The versions that the task follows, by the names of their steps.
    pub versions: HashMap<String, u64>,
    /// The number of the newest record that a forced retry has accepted.
    forced: u64,
    /// In a forced run, for each call the one whose outcome its scope had got last when it was first made.
    before: HashMap<Key, Key>,
    /// For each scope, the records of earlier runs that no call has asked for, by number.
    unclaimed: HashMap<Option<String>, BTreeMap<u64, Key>>,
    /// The paths of the steps in which earlier runs have recorded calls.
    pub entered: HashSet<String>,
    scopes: HashMap<Option<String>, Scope>,
    open: BTreeMap<u64, Open>,
    /// The record for each number and place.
    ready: BTreeMap<(u64, u64), Key>,
    /// The places of the calls without an outcome.
    pending: BTreeSet<u64>,
    places: u64,
}

impl Replay {
    /// Takes the records of earlier runs.
    pub fn begin(&mut self, records: Vec<StepsStep>) {
        let forced = || records.iter().filter(|it| it.exempt.as_deref() == Some("forced"));
        // A wait or a child may have ended since the retry.
        self.forced =
            forced().filter_map(|it| it.order.filter(|_| it.kind == "step").or(it.number)).max().unwrap_or(0);
        let numbered: HashMap<_, _> = forced().flat_map(|it| [(it.number, it), (it.order, it)]).collect();
        let before = |record: &StepsStep| {
            let before = numbered.get(&Some(record.place.or(record.number?.checked_sub(1))?))?;
            let (own, before) = (Key::of(record), Key::of(before));
            (before != own && before.inside == own.inside && before.kind != "cancel").then_some((own, before))
        };
        self.before = forced().filter_map(before).collect();
        for record in records {
            let around =
                std::iter::successors(record.inside.as_deref(), |path| Some(path.rsplit_once('/')?.0));
            self.entered.extend(around.map(str::to_owned));
            if let Some(version) =
                record.result.value.as_u64().filter(|_| record.name.starts_with("(version) "))
            {
                self.versions.entry(record.name.clone()).or_insert(version);
            }
            if !record.name.starts_with('(') && record.state != "failed" {
                let unclaimed = self.unclaimed.entry(record.inside.clone()).or_default();
                unclaimed.insert(record.number.unwrap_or(0), Key::of(&record));
            }
            self.restarts.extend(record.restarts.map(|restarts| (Key::of(&record), restarts)));
            self.add(record);
        }
    }

    fn add(&mut self, record: StepsStep) {
        let (key, order) = (Key::of(&record), record.order.unwrap_or(0));
        self.highest = self.highest.max(order);
        self.children.extend(record.child.map(|child| (child, key.clone())));
        if record.kind == "cancel" {
            self.cancel = Some((order, key.clone()));
            self.phase = if self.phase == Phase::Cancelling { Phase::Running } else { self.phase };
        }
        self.records.insert(key, record);
    }

    pub fn enter(&mut self, phase: Phase) {
        if phase != Phase::Cancelling || self.cancel.is_none() {
            self.phase = self.phase.max(phase);
        }
    }

    /// Counts a call. A question takes the first free occurrence that has no other options.
    pub fn call(
        &mut self,
        inside: Option<String>,
        kind: &str,
        name: &str,
        wait: Option<SuspendWait>,
    ) -> Call {
        let scope = self.scopes.entry(inside.clone()).or_default();
        let mut key = Key { inside, kind: kind.into(), name: name.into(), occurrence: 1 };
        if let Some(wait) = wait.as_ref().filter(|wait| wait.question.is_some()) {
            while self.records.get(&key).is_some_and(|it| it.options != wait.options)
                || !scope.asked.insert(key.clone())
            {
                key.occurrence += 1;
            }
        } else {
            key.occurrence =
                *scope.counts.entry((kind.into(), name.into())).and_modify(|n| *n += 1).or_insert(1);
        }
        if let Some((unclaimed, number)) =
            self.unclaimed.get_mut(&key.inside).zip(self.records.get(&key).and_then(|it| it.number))
        {
            unclaimed.remove(&number);
        }
        self.places += 1;
        let doubt =
            scope.doubts.get(name).filter(|_| kind == "step" && !self.records.contains_key(&key)).cloned();
        Call {
            place: self.places,
            key,
            seen: scope.seen,
            wait,
            input: None,
            is_shielded: scope.is_shielded,
            doubt,
        }
    }

    /// Lets the calls inside of a step count from the beginning.
    pub fn begin_try(&mut self, Call { key, seen, is_shielded, doubt, .. }: &Call) {
        let repeats = doubt.as_ref().map(|_| key.name.clone());
        let scope = Scope { seen: *seen, is_shielded: *is_shielded, repeats, ..Scope::default() };
        self.scopes.insert(Some(key.path()), scope);
    }

    pub fn scope(&mut self, inside: &Option<String>) -> &mut Scope {
        self.scopes.entry(inside.clone()).or_default()
    }

    /// Takes a step that reads its key. Returns its name, or that of a step around it, if that repeats the loser of a race.
    pub fn note_key(&mut self, key: &Key) -> Option<String> {
        let own = key.path();
        std::iter::successors(Some(&*own), |path| Some(path.rsplit_once('/')?.0)).find_map(|path| {
            let scope = self.scope(&Some(path.to_owned()));
            scope.is_keyed = true;
            scope.repeats.clone()
        })
    }

    /// Lets the calls inside of a step get the outcomes again that its pause has passed.
    pub fn forget_pause(&mut self, call: &Call) {
        self.scopes.entry(Some(call.key.path())).or_default().seen = call.seen;
    }

    /// The oldest record of a scope that this run still has to ask for.
    pub fn expected(&self, inside: &Option<String>) -> Option<(&u64, &Key)> {
        self.unclaimed.get(inside)?.range(self.forced + 1..).next()
    }

    /// Whether an earlier run has gone on from where this scope is, if only to a step that is tried again.
    pub fn has_passed(&self, inside: &Option<String>) -> bool {
        let count =
            |key: &Key| self.scopes.get(inside)?.counts.get(&(key.kind.clone(), key.name.clone())).copied();
        let is_ahead = |key: &Key| key.inside == *inside && count(key) < Some(key.occurrence);
        self.unclaimed.get(inside).is_some_and(|it| !it.is_empty())
            || self.records.iter().any(|(key, it)| it.state == "failed" && is_ahead(key))
    }

    /// Whether the result of an undo is older than a step that a forced retry has run since.
    pub fn is_outdated(&self, Call { key, seen, .. }: &Call) -> bool {
        let record = self.records.get(key).filter(|it| it.state == "done");
        record.and_then(|it| it.order).is_some_and(|order| order <= self.forced && order < *seen)
    }

    /// Behind a new outcome in a forced run: the call that had preceded the record of this one, if that may belong to another.
    pub fn missed_before(&self, Call { key, input, seen, .. }: &Call) -> Option<String> {
        let before = self.before.get(key).filter(|_| key.is_of_program() && *seen > self.forced)?;
        let has_own_input = input.is_some() && self.records.get(key)?.input == *input;
        (!has_own_input && !self.scopes.get(&key.scope())?.got.contains(before)).then(|| before.name.clone())
    }

    pub fn open(&mut self, call: Call) {
        let (place, is_wait) = (call.place, call.wait.is_some());
        self.scopes.entry(call.key.scope()).or_default().open += 1;
        self.open.insert(place, Open { call, stage: Stage::Open, waker: None });
        self.pending.insert(place);
        self.review(place);
        self.has_new_waits |= is_wait && self.pending.contains(&place);
    }

    /// Ends a call, with or without an outcome.
    pub fn close(&mut self, place: u64) {
        let Some(Open { call, .. }) = self.open.remove(&place) else { return };
        self.has_new_waits |= self.pending.remove(&place) && matches!(&*call.key.kind, "answer" | "hold");
        self.scopes.entry(call.key.scope()).and_modify(|scope| scope.open = scope.open.saturating_sub(1));
    }

    /// The record of a call whose turn has come. `None` tells a call that has not begun to do so.
    pub fn poll(&mut self, place: u64, has_begun: bool, waker: &Waker) -> Poll<Option<StepsStep>> {
        let Some(open) = self.open.get_mut(&place) else { return Poll::Pending };
        open.waker = Some(waker.clone());
        match &open.stage {
            Stage::Delivered(key) => Poll::Ready(self.records.get(key).cloned()),
            Stage::Running if !has_begun => Poll::Ready(None),
            _ => Poll::Pending,
        }
    }

    /// Takes the record of a step or a spawn that this run has carried out.
    pub fn recorded(&mut self, place: u64, record: StepsStep) {
        self.add(record);
        self.review(place);
    }

    /// Takes the records of waits that have ended.
    pub fn learn(&mut self, records: Vec<StepsStep>) {
        records.into_iter().filter(|record| record.kind != "step").for_each(|record| self.add(record));
        self.pending.clone().into_iter().for_each(|place| self.review(place));
        self.has_new_waits = self.has_waits();
    }

    /// Makes a call ready if it has an outcome, which may be the cancel of the task.
    fn review(&mut self, place: u64) {
        let Some(Open { call, stage, .. }) = self.open.get(&place) else { return };
        let own = self.own_outcome(call);
        // A step that has begun gets the cancel through the calls inside of it.
        let has_begun =
            || own.is_some() || matches!(stage, Stage::Running) || self.entered.contains(&call.key.path());
        // What is recorded goes on, and a gather has no effect of its own.
        let goes_on = || self.records.contains_key(&call.key) || call.key.kind == "gather";
        let cancel = self.cancel.clone().filter(|(order, _)| {
            (call.seen < *order || !goes_on()) && !call.is_shielded && (call.wait.is_some() || !has_begun())
        });
        if let Some((order, key)) = own.into_iter().chain(cancel).min_by_key(|(order, _)| *order) {
            self.pending.remove(&place);
            self.ready.insert((order, place), key);
        }
    }

    fn own_outcome(&self, call: &Call) -> Option<(u64, Key)> {
        let Some(wait) = call.wait.as_ref().filter(|wait| !wait.children.is_empty()) else {
            let record = self.records.get(&call.key)?;
            let order = record.child.map_or(record.order.filter(|_| !record.reopened), |_| record.number);
            return Some((order?, call.key.clone()));
        };
        let ends = || wait.children.iter().map(|child| self.end_of(*child));
        let failed = ends().flatten().filter(|end| end.state != "done").min_by_key(|end| end.order);
        let deciding =
            failed.or_else(|| ends().collect::<Option<Vec<_>>>()?.into_iter().max_by_key(|end| end.order))?;
        Some((deciding.order?, Key::of(deciding)))
    }

    /// The record of a child whose end has a number.
    pub fn end_of(&self, child: u64) -> Option<&StepsStep> {
        self.records.get(self.children.get(&child)?).filter(|record| record.order.is_some())
    }

    fn pending(&self) -> impl Iterator<Item = &Open> {
        self.pending.iter().filter_map(|place| self.open.get(place))
    }

    pub fn has_waits(&self) -> bool {
        self.pending().any(|open| open.call.wait.is_some())
    }

    fn skipped(&self, Call { key, place, .. }: &Call) -> Option<Next> {
        let (number, oldest) = self.expected(&key.inside).filter(|_| !key.name.starts_with('('))?;
        let is_later =
            self.records.get(key).map_or(self.pending.contains(place), |own| own.number > Some(*number));
        is_later.then(|| Next::Skipped(key.name.clone(), oldest.clone()))
    }

    fn set(&mut self, place: u64, stage: Stage) {
        if let Some(open) = self.open.get_mut(&place) {
            open.stage = stage;
            open.waker.take().into_iter().for_each(Waker::wake);
        }
    }

    /// Delivers one outcome, or lets new steps begin, or says what is needed of the node.
    pub fn advance(&mut self) -> Next {
        while let Some((&(order, place), key)) = self.ready.first_key_value() {
            let Some(open) = self.open.get(&place) else {
                self.ready.pop_first();
                continue;
            };
            if let Some(skipped) = self.skipped(&open.call) {
                return skipped;
            }
            // A child is continued, and its spawn keeps its turn.
            if self.records.get(key).is_some_and(|record| record.reopened) {
                self.set(place, Stage::Running);
                return Next::Nothing;
            }
            let scope = self.scopes.entry(open.call.key.scope()).or_default();
            scope.seen = scope.seen.max(order);
            scope.is_keyed |= self.records.get(key).is_some_and(|it| it.keyed || is_marked(it));
            scope.got.extend((self.forced > 0).then(|| key.clone()));
            self.set(place, Stage::Delivered(key.clone()));
            self.ready.pop_first();
            return Next::Poll;
        }
        let skipped = self.pending().find_map(|open| self.skipped(&open.call));
        skipped.unwrap_or_else(|| self.begin_steps())
    }

    fn begin_steps(&mut self) -> Next {
        let fresh =
            self.pending().filter(|open| open.call.wait.is_none() && matches!(open.stage, Stage::Open));
        let may_begin = |open: &&Open| {
            self.phase == Phase::Running
                || self.phase == Phase::Cancelling
                    && (open.call.is_shielded || self.entered.contains(&open.call.key.path()))
        };
        let (allowed, fresh): (Vec<_>, Vec<_>) = fresh.partition(may_begin);
        let (entered, new): (Vec<_>, Vec<_>) =
            allowed.into_iter().partition(|open| self.entered.contains(&open.call.key.path()));
        // Steps with records inside of them replay those before anything new happens.
        let first: Vec<u64> =
            if entered.is_empty() { new } else { entered }.iter().map(|open| open.call.place).collect();
        if !first.is_empty() {
            first.into_iter().for_each(|place| self.set(place, Stage::Running));
            return Next::Poll;
        }
        // A step that only awaits the calls inside of it does not keep the task.
        let waits = |key: &Key| {
            key.kind == "step" && self.scopes.get(&Some(key.path())).is_some_and(|it| it.open > 0)
        };
        match self.pending().any(|open| matches!(open.stage, Stage::Running) && !waits(&open.call.key)) {
            true => Next::Watch,
            false if !fresh.is_empty() && self.phase == Phase::Stopping => Next::Release,
            false if !fresh.is_empty() || self.has_waits() => Next::Suspend,
            false => Next::Nothing,
        }
    }

    /// The waits for a `suspend`.
    pub fn terms(&mut self) -> Vec<SuspendWait> {
        self.has_new_waits = false;
        let (mut waits, mut room) = (vec![SuspendWait { cancel: true, ..Default::default() }], CHILDREN_MAX);
        for Open { call: Call { key, seen, wait, .. }, .. } in self.pending() {
            let Some(mut wait) = wait.clone() else { continue };
            (wait.inside, wait.occurrence, wait.seen) =
                (key.inside.clone(), Some(key.occurrence), Some(*seen));
            wait.children.retain(|child| self.end_of(*child).is_none());
            wait.children.truncate(room);
            room -= wait.children.len();
            waits.extend((key.kind != "gather" || !wait.children.is_empty()).then_some(wait));
        }
        if waits.len() > 1 && self.pending().any(|open| open.call.is_shielded && open.call.wait.is_some()) {
            waits.remove(0);
        }
        waits
    }
}
