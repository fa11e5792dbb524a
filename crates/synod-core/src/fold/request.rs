//! Handles one request.

use super::guards::Limits;
use super::{Decoded, Fold, Memo, Opened, fleet};
use crate::codec::{Wire, put_varint};
use crate::effects::{Outcome, What};
use crate::entry::Envelope;
use crate::ids::{Index, Serial, Timestamp};
use crate::machine::{Caller, Context, Done, Verdict};
use crate::machines::fleet::Command as Fleet;
use crate::machines::{agent, queue, schedule, space as verbs};
use crate::refusal::{self, Reason, Refusal};
use crate::registry::Command;
use crate::settings::Settings;
use crate::spec::Right;
use crate::window::{Key, Known};

/// What the request-key window tells about a request.
enum Way {
    /// Execute it and remember it under this key; with the ticket of an earlier attempt, if there is one.
    Go(Option<Fresh>, Option<Index>),
    /// It has been answered.
    Over,
}

/// A request key to remember.
#[derive(Clone, Copy)]
struct Fresh {
    key: Key,
    /// The command's hash.
    hash: u64,
    /// Whether the window has no slot for it yet.
    new: bool,
}

impl Fold {
    /// Computes the keys of all requests of an entry and touches their slots in the window before the first is needed, so that the memory reads overlap.
    pub(super) fn warm(&self, requests: &mut [Option<Opened<'_>>]) {
        for opened in requests.iter_mut().flatten() {
            let Envelope { key, sequence, .. } = opened.envelope;
            let agent = opened.envelope.name();
            let key = match (key, sequence) {
                (Some(word), _) => self.request_key(agent, word),
                (None, Some((session, seq))) => self.window.key(agent, &format!("{session}:{seq}")),
                (None, None) => continue,
            };
            opened.key = Some((key, self.window.command(opened.from.rest())));
        }
        self.window.warm(requests.iter().flatten().filter_map(|opened| opened.key.map(|(key, _)| key)));
    }

    pub(super) fn request(&mut self, opened: Option<&Opened<'_>>) {
        self.out.effects.begin();
        let agreed = !self.skips.is_empty() && self.skips.contains(&self.index);
        let Some(Ok(decoded)) = opened.filter(|_| !agreed).map(Opened::decode) else {
            self.out.effects.void(self.index);
            return void_head(&mut self.out.effects.heads);
        };
        head(&mut self.out.effects.heads, &decoded);
        if self.about.is_none() && !matches!(decoded.command, Command::Space(verbs::Command::Genesis(_))) {
            return self.out.effects.void(self.index);
        }
        let Way::Go(fresh, ticket) = self.look(&decoded) else { return };
        let [machine, _] = decoded.command.tags();
        let mark = self.out.mark();
        self.begin_request();
        let mut verdict = self.execute(&decoded, ticket.unwrap_or(self.index), fresh);
        if verdict.is_ok() && decoded.fires() && self.settings().rules().doubts_firings() {
            verdict = self.try_fired().and_then(|()| {
                self.undo(mark);
                self.begin_request();
                self.execute(&decoded, ticket.unwrap_or(self.index), fresh)
            });
        }
        let verdict = match (verdict, fresh) {
            (Ok(Done::Replied), Some(Fresh { key, hash, .. })) => {
                self.keep_for_task(&decoded, key, hash).map(|()| Done::Replied)
            }
            (verdict, _) => verdict,
        };
        // Only now is it known which blobs a whole transaction stored and mentioned.
        match verdict.and_then(|done| self.machines.refer(self.time, true).map(|()| done)) {
            Ok(Done::Replied) => {
                let range = self.out.effects.reply(self.index, &self.out.reply);
                self.out.effects.outcomes.push(Outcome { index: self.index, what: What::Replied(range) });
                if let Some(ticket) = ticket {
                    self.forget_parked(ticket);
                }
                self.follow(self.moment());
                self.commit();
                self.advance(&decoded);
                match fresh {
                    Some(Fresh { key, hash, new: true }) => {
                        self.window.add(key, hash, self.index, &self.out.reply)
                    }
                    Some(Fresh { key, hash, .. }) => self.window.done(key, hash, self.index, &self.out.reply),
                    None => {}
                }
            }
            Ok(Done::Parked(until)) => {
                let ticket = ticket.unwrap_or(self.index);
                let (key, hash) = (fresh.map(|fresh| fresh.key), fresh.map_or(0, |fresh| fresh.hash));
                self.park(ticket, machine, key, hash, until);
                self.out.effects.park(self.index, ticket);
                self.follow(self.moment());
                self.commit();
                self.advance(&decoded);
                // The wait may have been granted in the same request; then the window already has the reply.
                if let Some(key) = key
                    && self.space.parked.has(Serial(ticket.0))
                {
                    self.window.parked(key, hash, ticket);
                }
            }
            Err(refusal) => {
                self.undo(mark);
                self.touch_refused_caller();
                let refusal = self.raise(refusal, &decoded.opened.envelope, Some(&decoded));
                self.out.effects.refuse(self.index, refusal);
            }
        }
    }

    /// Resets what is counted and noted for one request or deferred transaction.
    pub(super) fn begin_request(&mut self) {
        (self.effort, self.causes.usual, self.causes.named) = (Default::default(), None, None);
        self.causes.ended.clear();
        self.causes.cancelled.clear();
        (self.causes.may_repeat, self.causes.has_follow_ups) = (false, false);
    }

    /// Looks up the request key, if the request has one.
    fn look(&mut self, decoded: &Decoded<'_, '_>) -> Way {
        let Envelope { key, sequence, .. } = decoded.opened.envelope;
        if (key.is_some() || sequence.is_some()) && !self.may_use_keys_of(&decoded.opened.envelope) {
            return Way::Go(None, None);
        }
        let Some((key, hash)) = decoded.opened.key else { return Way::Go(None, None) };
        if let Err(refusal) = self.check_task_key(decoded, key, hash) {
            self.refuse(refusal);
            return Way::Over;
        }
        let agent = decoded.opened.envelope.name();
        if let (None, Some((session, seq))) = (decoded.opened.envelope.key, sequence)
            && self.window.expired(agent, session, seq)
            && self.window.look(key, 0) == Known::New
        {
            self.refuse(refusal::expired(format!(
                "request {seq} of this client is too old to be remembered; check what it did before you repeat it with a new number"
            )));
            return Way::Over;
        }
        let fresh = Fresh { key, hash, new: false };
        let known = match (
            self.window.look(key, hash),
            decoded.opened.envelope.key.and_then(|key| self.task_of(key)),
        ) {
            (Known::New, Some(task)) => self.machines.queue.kept_reply(task, key, hash),
            (known, _) => known,
        };
        match known {
            Known::New => Way::Go(Some(Fresh { new: true, ..fresh }), None),
            Known::Void => Way::Go(Some(fresh), None),
            Known::Done(index, reply) => {
                let range = self.out.effects.reply(self.index, reply);
                self.out
                    .effects
                    .outcomes
                    .push(Outcome { index: self.index, what: What::Repeated { reply: range, index } });
                Way::Over
            }
            Known::Parked(ticket) => match self.space.parked.get(Serial(ticket.0)) {
                Some(row) if row.attached => {
                    self.out.effects.park(self.index, ticket);
                    Way::Over
                }
                Some(_) => Way::Go(Some(fresh), Some(ticket)),
                None => Way::Go(Some(fresh), None),
            },
            // An earlier release has stored the reason in other bytes, and a second cancel changes nothing.
            Known::Conflict(index)
                if matches!(&decoded.command, Command::Queue(queue::Command::Cancel(it)) if it.reason.is_some())
                    && self.machines.queue.has_plain_texts(index) =>
            {
                Way::Go(None, None)
            }
            Known::Conflict(index) => {
                self.refuse(refusal::conflict(format!(
                    "this request key was used for another command at index {index}; use a new key for a new command"
                )).because(Reason::KeyReused));
                Way::Over
            }
        }
    }

    /// Records the highest number of a client's session. A refused request leaves no trace here either.
    fn advance(&mut self, decoded: &Decoded<'_, '_>) {
        if let Envelope { key: None, sequence: Some((session, seq)), .. } = decoded.opened.envelope {
            self.window.advance(decoded.opened.envelope.name(), session, seq);
        }
    }

    fn refuse(&mut self, refusal: Refusal) {
        self.out.effects.refuse(self.index, refusal);
    }

    fn execute(&mut self, decoded: &Decoded<'_, '_>, ticket: Index, fresh: Option<Fresh>) -> Verdict {
        let Decoded { opened, command, parts } = decoded;
        let envelope = &opened.envelope;
        if envelope.principal.is_empty() {
            return match command {
                command if command.tags()[0] != 0 && command.right() == Right::Node => {
                    self.own_verb(command, ticket)
                }
                command => self.node_verb(command),
            };
        }
        self.resolve(envelope)?;
        self.causes.named = envelope.parent;
        self.memo.trace = envelope.trace.map(Into::into);
        self.memo.carried = [envelope.tracestate.map(Into::into), envelope.baggage.map(Into::into)];
        if envelope.signed.is_some()
            && let Some(verdict) = self.council_verb(envelope, command)
        {
            return verdict;
        }
        self.authorise(command)?;
        for guard in &envelope.guards {
            self.machines.inherit_locks(&self.memo.caller, self.time);
            self.authorise_guard(guard)?;
            let cx = context(self.moment(), &self.memo, self.space.settings.get(), ticket, false);
            self.machines.guard(&cx, guard)?;
        }
        let key = fresh.map(|fresh| (fresh.key.to_bytes(), fresh.hash));
        match command {
            Command::Space(verbs::Command::Txn(_)) => self.txn(parts, ticket),
            Command::Space(command) => self.space_verb(command),
            command => self.carry_out(command, ticket, true, key),
        }
    }

    /// Carries out a command that only the node itself sends to a machine: it has no caller and needs no rights.
    fn own_verb(&mut self, command: &Command<'_>, ticket: Index) -> Verdict {
        self.memo = Memo::default();
        let cx = context(self.moment(), &self.memo, self.space.settings.get(), ticket, true);
        self.machines.apply(&cx, command, &mut self.out)
    }

    pub(super) fn carry_out(
        &mut self,
        command: &Command<'_>,
        ticket: Index,
        may_wait: bool,
        key: Option<([u8; 16], u64)>,
    ) -> Verdict {
        let mut admin = self.memo.admin;
        if let Command::Agent(agent::Command::Join(join)) = command {
            self.check_join(join)?;
            admin &= join.name.is_none_or(|name| self.acts_as_any(&self.memo.caller.principal, name));
        }
        self.authorise_what_follows(command)?;
        let making = self.protects_owners().then(|| self.check_ownership(command)).transpose()?;
        self.check_electorate(command)?;
        self.check_recipient(command)?;
        self.check_target(command)?;
        self.check_hooks(command)?;
        if let Some(key) = key {
            self.machines.fleet.check_repeated(key)?;
        }
        let Limits { needs_yes, stop, barred, late } = self.check_limits(command, may_wait)?;
        self.effort.spend(self.effort_of(command))?;
        match command {
            Command::Fleet(Fleet::Reserve(reserve)) => return self.reserve(reserve, ticket, may_wait),
            Command::Fleet(Fleet::Settle(settle)) => return self.settle_call(settle),
            Command::Lock(_) => self.machines.inherit_locks(&self.memo.caller, self.time),
            // The tasks of the run come from the task of the agent that fires it.
            Command::Schedule(schedule::Command::Fire(_)) if self.settings().rules().checks_causes() => {
                let cx = context(self.moment(), &self.memo, self.space.settings.get(), ticket, false);
                let (cx, queues) = (Context { causes: Some(&self.causes), ..cx }, &self.machines.queue);
                let usual = match self.causes.usual {
                    None => queues.sender(&cx)?.map(|task| queues.origin_from(task)),
                    usual => usual,
                };
                self.causes.may_repeat = queues.may_repeat(&cx, usual.map(|origin| origin.parent));
                self.causes.usual = usual;
            }
            _ => {}
        }
        let cx = Context {
            key,
            admin,
            causes: Some(&self.causes),
            lease: self.machines.lease_named(command, self.memo.caller.agent),
            needs_yes,
            stop: stop.as_deref(),
            may_take: !barred,
            ..context(self.moment(), &self.memo, self.space.settings.get(), ticket, may_wait)
        };
        let done = match fleet::of_queue(command) {
            Some(of_queue) => self.machines.apply(&cx, &of_queue, &mut self.out),
            None => self.machines.apply(&cx, command, &mut self.out),
        };
        if let Command::Fleet(Fleet::Budget(_)) = command {
            self.note_budgets();
        }
        if let Command::Queue(queue::Command::Answer(_)) = command {
            self.check_still_wanted()?;
        }
        if let (Some(making), Ok(_)) = (making, &done) {
            self.note_maker(command, making);
        }
        done.map_err(|refusal| self.explain(refusal, late))
    }

    /// Resolves the caller and records that the agent was active.
    fn resolve(&mut self, envelope: &Envelope<'_>) -> Result<(), Refusal> {
        self.identify(envelope)?;
        let Caller { agent, session, .. } = self.memo.caller;
        self.machines.agent.touch(agent, session, self.time);
        Ok(())
    }

    /// A refused command changes only one thing: the time its agent was last active.
    fn touch_refused_caller(&mut self) {
        let Caller { agent, session, .. } = self.memo.caller;
        // An agent created by this very request was undone with it, and must not be remembered.
        self.memo.valid &= self.machines.agent.knows(agent);
        if self.memo.valid && self.memo.used == self.index {
            self.machines.agent.touch(agent, session, self.time);
            self.commit();
        }
    }
}

pub(super) fn context<'c>(
    moment: Timestamp,
    memo: &'c Memo,
    settings: &'c Settings,
    ticket: Index,
    may_wait: bool,
) -> Context<'c> {
    Context {
        ticket,
        admin: memo.admin,
        confined: memo.confined.as_ref(),
        is_outsider: memo.is_outsider,
        verified: memo.verified,
        may_wait,
        deferred: memo.deferred,
        rank: memo.rank,
        credential: memo.line.last().unwrap_or(&memo.caller.principal),
        trace: memo.trace.as_deref(),
        carried: &memo.carried,
        since: memo.since,
        ..Context::new(moment, &memo.caller, settings)
    }
}

/// Records the caller and the command for the event log.
fn head(heads: &mut Vec<u8>, decoded: &Decoded<'_, '_>) {
    decoded.opened.envelope.agent.put(heads);
    heads.extend_from_slice(&decoded.command.tags());
    match decoded.opened.envelope.trace {
        Some(trace) => trace.put(heads),
        None => put_varint(heads, 0),
    }
}

pub(super) fn void_head(heads: &mut Vec<u8>) {
    heads.extend_from_slice(&[0, 255, 255, 0]);
}
