//! Carries out deferred transactions with the rights that their author has at that time.
//! A schedule that is fired by hand runs as the caller, unless its author gives the caller nothing that it lacks.
//!
//! ```text
//!   wake, a request, its reactions ──▶ deferred ── end of the request ──▶ each in turn, at the request's index:
//!                                                  author ─▶ rights ─▶ all commands ─▶ commit   ─▶ machine: carried out
//!                                                                        └── refusal: undo      ─▶ machine: refused
//! ```
//!
//! A deferred transaction triggered by a deadline runs after the first request of the entry, so that its index is one that readers have not passed yet.
//! In an entry without requests, which a node never writes, it runs at the previous index.
//! A deferred transaction may trigger others, up to eight levels deep; further ones are refused.
//!
//! **Payload aliases.** State that refers to places in the log would always refer to the request that submitted the commands, however often they run, and the places would not rise.
//! So each payload that such a machine takes from a deferred transaction gets an alias at the index where the transaction runs, and the fold remembers which payload it stands for.
//! Aliases are deleted when state no longer refers to anything as old.

use super::{Fold, REACTIONS_DEEP};
use crate::deferred::{LENT, Lent};
use crate::entry::Envelope;
use crate::ids::{Index, Serial};
use crate::json::{NoBodies, Render};
use crate::machine::Machine;
use crate::machines::ballot::Ballots;
use crate::machines::fleet::Fleet;
use crate::machines::space::Commands;
use crate::machines::{Rank, schedule};
use crate::reaction::{Notice, Reaction};
use crate::refusal::{self, Code, Consequence, Refusal};
use crate::registry::{Command, Machines};
use crate::rights::Principal;
use crate::tables;
use crate::tables::{Map, Ordered};
pub use crate::told::PayloadAlias;
use crate::told::Told;

/// How many unused aliases are deleted for each new one: more than one, so that their number falls.
const DELETED_EACH: usize = 4;

/// A deferred transaction that is due.
#[derive(Debug)]
pub(super) struct Due {
    /// The machine that stored it.
    pub machine: u8,
    /// Its number in that machine.
    pub key: Serial,
    pub told: Box<Told>,
}

tables! {
    /// Places in the log that stand for payloads elsewhere in the log.
    pub(crate) struct PayloadAliases {
        /// By index and ordinal of the alias.
        lent: Map<(Index, u32), PayloadAlias>,
        /// (index of the payload, index and ordinal of the alias).
        origins: Ordered<(Index, Index, u32)>,
    }
}

impl PayloadAliases {
    pub fn get(&self, index: Index, ordinal: u32) -> Option<&PayloadAlias> {
        if ordinal < LENT { None } else { self.lent.get(&(index, ordinal)) }
    }

    pub fn is_empty(&self) -> bool {
        self.lent.is_empty()
    }

    /// The oldest request with a payload that has an alias.
    pub fn oldest(&self) -> Option<Index> {
        self.origins.iter().next().map(|(index, ..)| index)
    }

    /// The payloads that have an alias.
    pub fn places(&self) -> impl Iterator<Item = (Index, u32)> {
        self.lent.iter().map(|(_, alias)| (alias.index, alias.ordinal))
    }

    /// The number of ordinals used at an index, up to the last alias.
    pub fn count(&self, index: Index) -> u32 {
        let last = self.lent.range((index, 0)..=(index, u32::MAX)).next_back();
        last.map_or(0, |((_, ordinal), _)| ordinal + 1 - LENT)
    }

    fn put(&mut self, place: (Index, u32), alias: PayloadAlias) {
        self.origins.put((alias.index, place.0, place.1));
        self.lent.put(place, alias);
    }

    /// Deletes a few aliases before `oldest`.
    fn delete_unused(&mut self, oldest: Index) {
        for _ in 0..DELETED_EACH {
            let first = self.lent.iter().next().filter(|((index, _), _)| *index < oldest);
            let Some((place, origin)) = first.map(|(place, alias)| (*place, alias.index)) else { return };
            self.lent.del(&place);
            self.origins.del((origin, place.0, place.1));
        }
    }
}

impl Fold {
    /// Carries out the deferred transactions that the request triggered, and those triggered by them.
    pub(super) fn carry_out_deferred(&mut self) {
        for _ in 0..REACTIONS_DEEP {
            if self.deferred.is_empty() {
                return;
            }
            for due in std::mem::take(&mut self.deferred) {
                let mark = self.out.mark();
                let envelope = self.runs_as(&due.told);
                let outcome = self.deferred(&due, &envelope).map_err(|refusal| {
                    self.undo(mark);
                    self.raise(refusal, &envelope, None)
                });
                self.report(&due, outcome);
            }
        }
        for due in std::mem::take(&mut self.deferred) {
            let deep = refusal::exhausted(format!(
                "deferred transactions triggered each other {} times in a row; break the cycle",
                REACTIONS_DEEP + 1
            ));
            self.report(&due, Err(deep));
        }
        // Reactions to these refusals would start the cycle again.
        self.deferred.clear();
    }

    /// Tries the commands of the schedules that a request has just fired, so that its caller gets their refusal. All of it must be undone afterwards.
    ///
    /// A condition that is not met is no error: the firing counts, as at a planned time.
    pub(super) fn try_fired(&mut self) -> Result<(), Refusal> {
        let (confined, lent) =
            (self.memo.confined.as_ref().map(|_| self.memo.caller.principal.clone()), self.lent);
        let fired = self.out.reactions.iter().filter_map(|reaction| match reaction {
            Reaction::Deferred { machine, key, told } if told.fired.is_some() => {
                Some(Due { machine: *machine, key: *key, told: told.clone() })
            }
            _ => None,
        });
        let mut is_hidden = false;
        let tried = fired.collect::<Vec<_>>().iter().try_for_each(|due| {
            let envelope = self.runs_as(&due.told);
            is_hidden = confined.as_deref().is_some_and(|own| own != envelope.principal);
            self.deferred(due, &envelope)
        });
        (self.lent, self.memo.valid) = (lent, false);
        let Some(mut refusal) = tried.err().filter(|it| !schedule::is_condition(it, self.settings())) else {
            return Ok(());
        };
        // The text may name things outside of the caller's rights.
        if is_hidden {
            refusal = Refusal::new(refusal.code, "they run as its author; ask an admin for the cause");
        }
        // The caller's own credential is valid, and a person's yes to the request would not cover the commands.
        if refusal.code == Code::Unauthenticated {
            refusal.code = Code::Denied;
        }
        refusal.then = refusal.then.filter(|then| matches!(**then, Consequence::Ask(_)));
        Err(refusal.within("the commands of the schedule were refused"))
    }

    /// Who sends the commands. A person may use their author, and so may an agent that could act as it, if that is no person.
    fn runs_as<'t>(&self, told: &'t Told) -> Envelope<'t> {
        let Some(by) = told.fired.as_ref().filter(|by| by.rank < Rank::Person) else {
            return told.envelope();
        };
        let is_person =
            told.agent == told.principal && self.rights(&told.principal).is_ok_and(Principal::may_answer);
        let is_own = by.principal == told.principal || self.acts_as_any(&by.principal, &told.agent);
        match is_own && !is_person {
            true => told.envelope(),
            false => Envelope { principal: &by.principal, agent: &by.agent, ..Envelope::default() },
        }
    }

    fn deferred(&mut self, due: &Due, envelope: &Envelope<'_>) -> Result<(), Refusal> {
        let (told, machine) = (&*due.told, due.machine);
        let payloads = told.detached();
        let base = LENT.saturating_add(self.lent);
        self.lent = self.lent.saturating_add(payloads.len() as u32);
        let lent = Lent { payloads: &payloads, index: told.index, base };
        let parts = Commands::lent(&told.commands, &lent).parts();
        let parts = parts
            .map_err(|malformed| refusal::invalid(format!("cannot decode the commands: {malformed}")))?;
        self.lend(&parts, told, base);
        self.identify(envelope)?;
        (self.memo.deferred, self.memo.agreed) = (true, machine == Fleet::TAG);
        // A principal of this name that was created later is another one.
        let is_author = *envelope.principal == *told.principal;
        if is_author && self.rights(&told.principal)?.since.is_some_and(|since| since > told.index) {
            return Err(refusal::denied(format!(
                "the principal `{}` was revoked after it submitted this, and the name now belongs to a new principal; submit it again",
                told.principal
            )));
        }
        self.begin_request();
        self.causes.usual = told.fired.as_ref().and_then(|by| by.origin);
        self.causes.may_repeat = told.fired.as_ref().is_some_and(|by| by.may_repeat);
        let mut replies = Vec::new();
        self.all(&parts, self.index, &mut replies)?;
        self.machines.refer(self.time, true)?;
        if let ([command], true) = (&parts[..], self.memo.agreed) {
            let notice = self.replied(&told.agent, command, &replies);
            self.out.react(Reaction::Notice(notice));
            self.remember_reply(due.key, &replies)?;
        }
        Ok(())
    }

    /// Tells an agent the reply to a command that a person has allowed, without payloads.
    fn replied(&self, agent: &str, command: &Command<'_>, replies: &[u8]) -> Notice {
        let spec = command.spec();
        let mut reply = String::new();
        let record = super::approved::only_reply(replies);
        let shown = record.map(|record| Render::new(&NoBodies).object(spec.reply, record, &mut reply));
        if !matches!(shown, Some(Ok(()))) {
            reply = "null".to_owned();
        }
        Notice::of(agent, &spec.name(), self.machines.name_of(command), "done", &reply)
    }

    /// Makes aliases for the payloads that a machine will refer to.
    fn lend(&mut self, parts: &[Command<'_>], told: &Told, base: u32) {
        let mut record = Vec::new();
        for (ordinal, _) in &told.payloads {
            let place = base.saturating_add(*ordinal);
            if parts.iter().any(|command| Machines::recall(command, place, &mut record).is_some()) {
                self.aliases.delete_unused(self.machines.oldest().unwrap_or(self.index));
                let alias = PayloadAlias { index: told.index, ordinal: *ordinal, time: self.time };
                self.aliases.put((self.index, place), alias);
            }
        }
    }

    /// Reports the outcome to the machine that stored the transaction.
    fn report(&mut self, due: &Due, outcome: Result<(), Refusal>) {
        let is_postponed = due.machine == Ballots::TAG
            && self.settings().rules().completes_deferred()
            && outcome.as_ref().is_err_and(|refusal| refusal.code == Code::Held)
            && self.paused().is_some();
        // The next request resolves its own caller.
        self.memo.valid = false;
        if outcome.is_err() && due.machine == Ballots::TAG && !is_postponed {
            self.worded = Some(self.index);
        }
        let (moment, settings) = (self.moment(), self.space.settings.get());
        let outcome = outcome.as_ref().copied();
        match is_postponed {
            true => self.out.react(Reaction::Postponed { ballot: due.key }),
            false => {
                self.machines.carried_out((due.machine, due.key), outcome, moment, settings, &mut self.out)
            }
        }
        self.follow(moment);
        self.commit();
        self.memo.valid = false;
    }
}

/// For `tests/deferred.rs`. As unit tests, those would compile all machines a second time.
#[cfg(debug_assertions)]
#[doc(hidden)]
impl Fold {
    /// Lets the next request trigger commands that heron has sent at index 2, and returns their names.
    pub fn defer(&mut self, commands: &Commands<'_>, principal: &str) -> Result<Vec<Box<str>>, Refusal> {
        use crate::machine::{Caller, Context, Out};
        let caller = Caller { principal: principal.into(), name: "heron".into(), ..Caller::default() };
        let (settings, mut bodies) = (crate::settings::Settings::unset(), tables::Bodies::default());
        let moment = crate::ids::Timestamp { index: Index(2), time: crate::ids::Millis(0) };
        let cx = Context::new(moment, &caller, &settings);
        let told =
            crate::deferred::Deferred::keep(&cx, commands, &mut bodies, &mut Out::default())?.told(&bodies);
        let names = told.names(&super::stored::Catalogue);
        self.deferred.push(Due { machine: 0, key: Serial(1), told: Box::new(told) });
        Ok(names)
    }

    /// The number of aliases, and that of their origins.
    pub fn alias_counts(&self) -> (usize, usize) {
        (self.aliases.lent.len(), self.aliases.origins.iter().count())
    }
}
