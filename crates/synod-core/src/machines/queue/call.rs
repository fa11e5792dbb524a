//! Calls: tasks whose pusher follows them, answers their questions, and gets notifications.
//!
//! ```text
//!   submitted ──claim──▶ working ──▶ completed · failed · rejected · cancelled ──retry──▶ submitted, in the next round
//!                         │   ▲
//!                    park ▼   │ answer
//!                     input required
//! ```
//!
//! The phase follows from the state in `shift`. A caller must be able to rely on an end, so a retry begins a new round, and the end of the old one is kept.
//!
//! Invariants:
//! - Each call is listed once under its principal, at the time of its last change of phase.
//! - The end of a call deletes its webhooks. One that is set later gets that end, and nothing else.

use super::*;
use crate::endpoint::{self, SEALED};
use crate::machines::Pager;
use crate::reaction::{Hook, HookChange};
use crate::record::BodyOf;
use crate::rights::Principal;
use crate::{record, refusal};

/// How many ends of earlier rounds are kept.
const ENDINGS_MAX: usize = 20;
/// How many webhooks a call may have.
const HOOKS_MAX: usize = 8;
/// How many calls one list visits, for its page and for its total.
const LOOKS_MAX: usize = 10_000;

/// Queue, change of phase and task.
type Position = (u32, Millis, Serial);

record! {
    /// A call.
    pub(crate) struct CallRow {
        /// The principal that made it.
        principal: Box<str>,
        /// The request that made it. A principal that is younger only has the same name.
        index: Index,
        /// Whether that principal had the role `caller`.
        is_outside: bool,
        context: Box<str>,
        phase: Phase,
        /// When it entered that phase.
        changed: Millis,
        /// Whether its open question is for the caller.
        is_asking: bool,
        /// How earlier rounds have ended.
        endings: Vec<Ending>,
        hooks: Vec<HookRow>,
        /// When its principal was made.
        since: Option<Index>,
        /// Why its worker has rejected it.
        rejection: Option<Box<str>>,
        exchanges: Vec<exchange::Exchange>,
        /// How many webhooks it has had.
        hooks_set: Option<u64>,
    }
    /// A webhook of a call.
    pub(crate) struct HookRow {
        id: Box<str>,
        endpoint: Box<str>,
        /// Tells its mailbox from all others.
        number: Serial,
    }
}

impl CallRow {
    /// The key of its conversation, for its worker.
    pub fn conversation(&self) -> Box<str> {
        let CallRow { principal, since, context, .. } = self;
        blake3::hash(format!("{principal}\n{}\n{context}", since.unwrap_or_default()).as_bytes()).to_hex()
            [..32]
            .into()
    }

    /// The name for a webhook that replaces none with another URL.
    fn free_name(&self, id: &str, endpoint: &str) -> String {
        let own = blake3::hash(endpoint.as_bytes()).to_hex()[..16].to_owned();
        let is_taken = |hook: &HookRow| *hook.id == own || *hook.id == *id && *hook.endpoint != *endpoint;
        if self.hooks.iter().any(is_taken) { own } else { id.into() }
    }

    pub fn round(&self) -> u32 {
        self.endings.last().map_or(0, |ending| ending.round.saturating_add(1))
    }

    fn hooks(&self) -> Vec<HookShown> {
        self.hooks
            .iter()
            .map(|hook| HookShown { id: hook.id.clone(), endpoint: hook.endpoint.clone() })
            .collect()
    }

    fn react(&self, task: Serial, hook: &HookRow, change: HookChange, out: &mut Out) {
        let (mailbox, principal) = (format!("task-{task}@{}", hook.number).into(), self.principal.clone());
        out.react(Reaction::Hook(Box::new(Hook { mailbox, principal, since: self.index, change })));
    }
}

/// The concurrency key of a conversation. Two principals may choose the same context.
pub(super) fn conversation(principal: &str, context: &str) -> String {
    format!("call/{}", &blake3::hash(format!("{principal}\n{context}").as_bytes()).to_hex()[..32])
}

impl Queues {
    /// Makes a task that was just pushed a call.
    pub(super) fn begin_call(&mut self, cx: &Context<'_>, task: Serial, queue: u32, context: Option<&str>) {
        let principal: Box<str> = (*cx.caller.principal).into();
        self.tables.calls_by.put((principal.clone(), (queue, cx.now(), task)), ());
        let row = CallRow {
            principal,
            index: cx.moment.index,
            is_outside: cx.is_outsider,
            context: context.map_or_else(|| task.to_string().into(), Into::into),
            phase: Phase::Submitted,
            changed: cx.now(),
            is_asking: false,
            endings: Vec::new(),
            hooks: Vec::new(),
            since: cx.since.filter(|_| cx.settings.rules().separates_callers()),
            rejection: None,
            exchanges: Vec::new(),
            hooks_set: None,
        };
        self.tables.calls.put(task, Box::new(row));
    }

    /// The call of a principal with these rights.
    pub(super) fn own_call(&self, task: Serial, principal: &str, rights: &Principal) -> Option<&CallRow> {
        let call = self.tables.calls.get(task)?;
        (*call.principal == *principal && rights.since.is_none_or(|since| since < call.index)).then_some(call)
    }

    /// Whether a task waits for an answer of this principal.
    pub(crate) fn asks(&self, task: Serial, principal: &str, rights: &Principal) -> bool {
        self.own_call(task, principal, rights).is_some_and(|call| call.phase == Phase::InputRequired)
    }

    /// The principal that the question of a task is for, unless it is for a person.
    pub(super) fn asked_of(&self, task: Serial) -> Option<&str> {
        self.tables
            .calls
            .get(task)
            .filter(|call| call.phase == Phase::InputRequired)
            .map(|call| &*call.principal)
    }

    /// Notes who the next question of a task is for.
    pub(super) fn address_question(&mut self, task: Serial, to: Option<Whom>) {
        if let Some(call) = self.tables.calls.edit(task) {
            call.is_asking = to == Some(Whom::Caller);
        }
    }

    /// Updates the phase of a call after a change of its state.
    pub(super) fn follow_call(&mut self, task: Serial, queue: u32, state: State, now: Millis, out: &mut Out) {
        let Some(call) = self.tables.calls.get(task) else { return };
        let phase = match state {
            State::Done => Phase::Completed,
            State::Dead if call.rejection.is_some() => Phase::Rejected,
            State::Dead => Phase::Failed,
            State::Cancelled => Phase::Cancelled,
            State::Parked if call.is_asking => Phase::InputRequired,
            State::Leased => Phase::Working,
            _ if call.phase.ended() || call.phase == Phase::Submitted => Phase::Submitted,
            _ => Phase::Working,
        };
        if phase == call.phase {
            return;
        }
        let mut call = call.clone();
        self.tables.calls_by.del(&(call.principal.clone(), (queue, call.changed, task)));
        self.tables.calls_by.put((call.principal.clone(), (queue, now, task)), ());
        if call.phase.ended() {
            call.endings.push(Ending { round: call.round(), phase: call.phase, changed: call.changed });
            call.endings.drain(..call.endings.len().saturating_sub(ENDINGS_MAX));
            (call.rejection, call.hooks) = (None, Vec::new());
        }
        // A retry asks the question again that the task was cancelled with.
        call.is_asking &= matches!(phase, Phase::InputRequired | Phase::Cancelled);
        (call.phase, call.changed) = (phase, now);
        call.hooks.iter().for_each(|hook| call.react(task, hook, self.notification(task, &call), out));
        if phase.ended() {
            call.hooks.clear();
        }
        self.tables.calls.put(task, call);
        // The caller may send another message in place of an answer.
        let is_own = |extra: &Extra| extra.exclusive.as_deref().is_some_and(|key| key.starts_with("call/"));
        if phase == Phase::InputRequired && self.tables.extras.get(task).is_some_and(|extra| is_own(extra)) {
            self.end_turns(task, now, out, |_, number, _| number == WHOLE);
        }
    }

    /// Its body is stored in state: do not change it.
    fn notification(&self, task: Serial, call: &CallRow) -> HookChange {
        let (question, options) = self.question_of(task, call);
        let json = |text: &str| serde_json::to_string(text).unwrap_or_default();
        let options: Vec<String> = options.iter().map(|option| json(option)).collect();
        let id = question.as_ref().and(self.numbered_question(task));
        let id = id.map(|id| format!(r#","question_id":{id}"#)).unwrap_or_default();
        let rejection =
            call.rejection.as_ref().map(|why| format!(r#","rejection":{}"#, json(why))).unwrap_or_default();
        let body = format!(
            r#"{{"task":{task},"round":{},"context":{},"phase":"{}","changed":{},"question":{},"options":[{}]{id}{rejection}}}"#,
            call.round(),
            json(&call.context),
            call.phase,
            call.changed.0,
            question.map_or("null".into(), |question| json(&question)),
            options.join(",")
        );
        HookChange::Notified { body: body.into(), is_last: call.phase.ended() }
    }

    /// The question for the caller, and its options.
    pub(super) fn question_of(&self, task: Serial, call: &CallRow) -> (Option<Box<str>>, Vec<Box<str>>) {
        let extra = self.tables.extras.get(task).filter(|_| call.phase == Phase::InputRequired);
        extra.map(|extra| (extra.question.clone(), extra.options.clone())).unwrap_or_default()
    }

    pub(super) fn forget_call(&mut self, task: Serial, queue: u32) {
        if let Some(call) = self.tables.calls.get(task) {
            self.tables.calls_by.del(&(call.principal.clone(), (queue, call.changed, task)));
            for exchange in &call.exchanges {
                self.tables.exchanged.del(exchange.answer);
            }
            self.tables.calls.del(task);
        }
    }

    pub(super) fn set_hook(&mut self, cx: &Context<'_>, notify: &Notify<'_>, out: &mut Out) -> Verdict {
        let Notify { endpoint, task, id, secret, add } = *notify;
        if !endpoint.is_empty() {
            endpoint::parse(endpoint)?;
        }
        if secret.is_some_and(|secret| !secret.starts_with(SEALED)) {
            return Err(refusal::invalid(
                "the secret is not sealed by the node; send it through the node's HTTP API, which seals it",
            ));
        }
        let Some(task) = task else { return out.reply(&Notified { hooks: Vec::new() }) };
        let call = self.tables.calls.get(task).filter(|call| *call.principal == *cx.caller.principal);
        let (mut call, id) = (call.cloned().ok_or_else(|| outsider::no_call(task))?, id.unwrap_or("default"));
        let id = if add { &call.free_name(id, endpoint) } else { id };
        let is_counted = cx.settings.rules().separates_callers();
        if let Some(at) = call.hooks.iter().position(|hook| *hook.id == *id) {
            let old = call.hooks.remove(at);
            call.react(task, &old, HookChange::Deleted, out);
        }
        if !endpoint.is_empty() {
            if call.hooks.len() == HOOKS_MAX {
                return Err(refusal::exhausted(format!(
                    "task {task} has {HOOKS_MAX} webhooks, the maximum; delete one"
                )));
            }
            let hook = HookRow { id: id.into(), endpoint: endpoint.into(), number: out.serial() };
            let set =
                HookChange::Set { endpoint: endpoint.into(), secret: secret.unwrap_or_default().into() };
            call.react(task, &hook, set, out);
            // The call may have changed since its caller saw it.
            if call.phase != Phase::Submitted {
                call.react(task, &hook, self.notification(task, &call), out);
            }
            if !call.phase.ended() || is_counted {
                call.hooks.push(hook);
            }
            call.hooks_set = is_counted.then(|| call.hooks_set.unwrap_or(0) + 1);
        }
        let hooks = call.hooks();
        self.tables.calls.put(task, call);
        self.recount(task, self.tables.tasks.get(task).map_or(0, |row| row.queue));
        out.reply(&Notified { hooks })
    }

    /// The calls of a principal between two positions, by queue and change.
    pub(super) fn calls_of(
        &self,
        principal: &str,
        first: Position,
        last: Position,
    ) -> impl DoubleEndedIterator<Item = Position> {
        let rows =
            self.tables.calls_by.range((Box::from(principal), first.min(last))..=(principal.into(), last));
        rows.map(|((_, position), ())| *position).filter(move |position| *position >= first)
    }

    pub(super) fn calls(&self, view: &View<'_>, list: &ListCalls<'_>) -> Result<CallsShown, Refusal> {
        let queue = self.tables.names.get(list.queue).copied().unwrap_or(0);
        let (first, end) = ((queue, list.since.unwrap_or_default(), Serial(0)), Millis(u64::MAX));
        let fits = |task: Serial| {
            self.own_call(task, view.principal, view.rights).filter(|call| {
                list.context.is_none_or(|context| *call.context == *context)
                    && list.phase.is_none_or(|phase| call.phase == phase)
                    && call.changed >= first.1
            })
        };
        let shown = |task| fits(task).map(|call| self.call_shown(task, call, list.brief));
        if let Some(task) = list.task {
            let call = shown(task).filter(|_| self.queue_of(task) == list.queue).map(|(_, call)| call);
            return Ok(CallsShown {
                total: call.iter().len() as u64,
                calls: Vec::from_iter(call),
                next: None,
            });
        }
        let newest = |(changed, task)| self.calls_of(view.principal, first, (queue, changed, task)).rev();
        let total =
            newest((end, Serial(0))).take(LOOKS_MAX).filter(|(.., task)| fits(*task).is_some()).count();
        let from = list.after.map(cursor).transpose()?.unwrap_or((end, Serial(0)));
        let page = Pager::new(list.limit).weigh(newest(from).take(LOOKS_MAX), |(.., task)| shown(task));
        let next = page.rest.or_else(|| newest(from).nth(LOOKS_MAX));
        let next = next.map(|(_, changed, task)| format!("{}.{task}", changed.0).into());
        Ok(CallsShown { calls: page.rows, total: total as u64, next })
    }

    /// A call, and the bytes that it adds to an answer.
    fn call_shown(&self, task: Serial, call: &CallRow, is_brief: bool) -> (u64, CallShown) {
        let (question, options) = self.question_of(task, call);
        let body = |of: &Bodies, mark: u64| {
            of.get(task).filter(|_| !is_brief).map(|_| BodyOf(Serial(task.0 | mark)))
        };
        let asked = question.as_ref().and(self.question_shown(task));
        let (exchanged, exchanges) = if is_brief { Default::default() } else { self.exchanges_shown(call) };
        let shown = CallShown {
            exchanges,
            rejection: call.rejection.clone(),
            question_id: question.as_ref().and(self.numbered_question(task)),
            details: asked.as_ref().and_then(|it| it.details).filter(|_| !is_brief),
            schema: asked.and_then(|it| it.schema).filter(|_| !is_brief),
            task,
            round: call.round(),
            context: call.context.clone(),
            phase: call.phase,
            changed: call.changed,
            question,
            options,
            endings: call.endings.clone(),
            hooks: call.hooks(),
            body: body(&self.tables.bodies, 0),
            result: body(&self.tables.results, RESULT),
        };
        let texts =
            shown.hooks.iter().map(|hook| &hook.endpoint).chain(&shown.question).chain(&shown.options);
        let bytes = texts.map(|text| text.len() as u64).sum::<u64>();
        (bytes + exchanged + if is_brief { 0 } else { self.shown_bytes(task) }, shown)
    }

    #[cfg(debug_assertions)]
    pub(super) fn check_calls(&self) {
        assert_eq!(self.tables.calls.len(), self.tables.calls_by.len(), "each call is listed once");
        for (task, call) in self.tables.calls.iter() {
            let row = self.tables.tasks.get(task).expect("a call is a task");
            let key = (call.principal.clone(), (row.queue, call.changed, task));
            assert!(self.tables.calls_by.get(&key).is_some(), "call {task} is listed at its last change");
            assert_eq!(call.phase.ended(), row.state.ended(), "call {task} ends with its task");
            assert!(
                !call.phase.ended() || call.hooks.is_empty() || call.hooks_set.is_some(),
                "call {task} of earlier rules has no webhooks after its end"
            );
            if call.phase == Phase::InputRequired {
                assert_eq!(
                    (row.state, self.matter(task)),
                    (State::Parked, None),
                    "no caller decides for people"
                );
            }
        }
    }
}

/// The change and the task at which a page begins.
fn cursor(text: &str) -> Result<(Millis, Serial), Refusal> {
    let parts = text.split_once('.').and_then(|(changed, task)| changed.parse().ok().zip(task.parse().ok()));
    parts.map(|(changed, task)| (Millis(changed), Serial(task))).ok_or_else(|| {
        refusal::invalid(format!("`{text}` is no cursor; send one from an earlier page, or leave it out"))
    })
}
