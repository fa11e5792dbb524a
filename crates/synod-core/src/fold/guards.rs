//! Checks pauses, protections and budgets before each command, however it arrives.
//!
//! ```text
//!   command ─▶ paused? ─▶ protected? ─▶ usage into accounts ─▶ budget used up? ─▶ machine
//!                 │            │                                    │
//!                 └────────────┴──── refusal, perhaps with a question for a person ────┘
//! ```
//!
//! The guards of a command follow from its [impact](crate::impact). Those of a request at the Redis port are the guards of all its commands.

use super::Fold;
use super::fleet::of_queue;
use crate::impact::{self, Guards};
use crate::machines::fleet::At;
use crate::machines::{EVERY, Of, Rank, Spent, lock, queue, redis};
use crate::refusal::{self, Consequence, Reason, Refusal};
use crate::registry::Command;

/// When a caller that gets no work should ask again, in milliseconds.
const AGAIN_MS: u64 = 10_000;

/// What a machine has to know about the limits.
#[derive(Default)]
pub(super) struct Limits {
    pub needs_yes: bool,
    pub stop: Option<String>,
    pub barred: bool,
    /// Usage that counts even if the command is refused because the lease is lost.
    pub late: Vec<Spent>,
}

/// The refusal for a caller from outside, which does not learn reasons and amounts.
fn no_calls() -> Refusal {
    refusal::held("a pause or a used up budget stops your calls; try again later").retry_after(AGAIN_MS)
}

impl Fold {
    /// Checks the limits for a command, which is sent alone unless it is part of a transaction.
    pub(super) fn check_limits(&mut self, command: &Command<'_>, is_alone: bool) -> Result<Limits, Refusal> {
        let (mut limits, rules) = (Limits::default(), self.settings().rules());
        if !rules.limits_fleets() {
            return Ok(limits);
        }
        let spending = self.machines.spending(command, self.memo.caller.agent);
        if spending.is_empty() && self.machines.fleet.is_idle() {
            return Ok(limits);
        }
        let of_queue = of_queue(command).filter(|_| rules.derives_guards());
        let command = of_queue.as_ref().unwrap_or(command);
        let guards = self.guards_of(command);
        // What a person has agreed to is carried out even if its author was paused since.
        if !self.memo.agreed {
            self.check_pause(guards, &mut limits)?;
            limits.needs_yes = self.memo.rank < Rank::Person && self.check_protection(command, is_alone)?;
        }
        self.charge(&spending, self.moment());
        limits.late = spending.into_iter().filter(|spent| spent.late.is_some()).collect();
        // Usage in the same transaction would be undone with a refusal: it gets an empty answer.
        let may_refuse = is_alone || !matches!(command, Command::Queue(_) | Command::Pipeline(_));
        let is_call = self.memo.is_outsider && matches!(command, Command::Queue(queue::Command::Push(_)));
        self.check_budgets(command, guards.budget && may_refuse || is_call, &mut limits)?;
        Ok(limits)
    }

    fn guards_of(&self, command: &Command<'_>) -> Guards {
        let rules = self.settings().rules();
        match command {
            Command::Redis(request) if rules.derives_guards() => {
                let each = request
                    .calls()
                    .iter()
                    .map(|call| Guards::of(self.machines.redis.impacts(call, self.moment())));
                each.fold(Guards::of(&[]), |all, one| Guards {
                    pause: all.pause || one.pause,
                    budget: all.budget || one.budget,
                    protection: all.protection || one.protection,
                })
            }
            command => Guards::under(rules, command.spec()),
        }
    }

    fn check_pause(&self, guards: Guards, limits: &mut Limits) -> Result<(), Refusal> {
        let Some((what, paused)) = self.paused() else { return Ok(()) };
        // To finish what it holds, an agent may have to store or push something.
        let agent = self.memo.caller.agent;
        let is_busy = self.machines.queue.is_busy(agent)
            || self.machines.pipeline.is_busy(agent)
            || !self.causes.ended.is_empty();
        if guards.pause && self.memo.is_outsider {
            return Err(no_calls());
        }
        if guards.pause && !(paused.gently && is_busy && !guards.budget) {
            return Err(refusal::held(format!("{what}; wait until it is resumed")).retry_after(AGAIN_MS));
        }
        limits.stop = Some(format!("{what}; finish what you hold")).filter(|_| paused.gently);
        limits.barred = true;
        Ok(())
    }

    /// Refuses a command that needs a person's yes. Returns true for one whose machine asks for the yes itself.
    fn check_protection(&self, command: &Command<'_>, is_alone: bool) -> Result<bool, Refusal> {
        if let Command::Redis(request) = command
            && self.settings().rules().derives_guards()
        {
            return request.calls().iter().try_for_each(|call| self.check_call(call)).map(|()| false);
        }
        if !self.is_protected(command) {
            return Ok(false);
        }
        let name = command.spec().name();
        match command {
            Command::Queue(
                queue::Command::Push(_) | queue::Command::PushAll(_) | queue::Command::Retry(_),
            ) => Ok(true),
            _ if is_alone => Err(refusal::denied(format!(
                "{name} needs a person's yes here, and is carried out as soon as a person agrees"
            )).because(Reason::NeedsApproval)
            .then(Consequence::Hold)),
            _ => Err(refusal::denied(format!(
                "{name} needs a person's yes here, so it cannot be part of a transaction or a schedule; send it alone"
            )).because(Reason::CannotDefer)),
        }
    }

    fn is_protected(&self, command: &Command<'_>) -> bool {
        let (name, rules) = (self.machines.name_of(command), self.settings().rules());
        let spec = match command {
            Command::Queue(queue::Command::Retry(_)) if !rules.derives_guards() => {
                crate::catalogue::find("queue", "push").unwrap_or(command.spec())
            }
            _ => command.spec(),
        };
        let meets = |prefix: &str| match command {
            Command::Lock(lock::Command::Acquire(acquire)) => {
                acquire.names.iter().any(|name| lock::reaches(rules, name, prefix))
            }
            _ => name == EVERY || name.starts_with(prefix),
        };
        self.machines.fleet.protections(spec.machine).any(|(verb, prefix)| {
            let includes = match verb {
                None => Guards::under(rules, spec).protection,
                Some(verb) => verb == spec.verb || Some(verb) == impact::like(rules, spec),
            };
            includes && meets(prefix)
        })
    }

    /// Refuses a Redis command on a protected key. Its client waits for the reply, so it cannot be kept for a person.
    fn check_call(&self, call: &redis::Call<'_>) -> Result<(), Refusal> {
        let op = call.op().filter(|op| Guards::of(op.does).protection);
        let mut protections = self.machines.fleet.protections("redis");
        match op.filter(|_| protections.any(|(_, prefix)| call.has_key(prefix))) {
            Some(op) => Err(refusal::denied(format!(
                "this key is protected, and a Redis command cannot wait for a person's yes; ask a person to send `{}`",
                op.name.to_uppercase()
            )).because(Reason::NeedsApproval)),
            None => Ok(()),
        }
    }

    /// Notes that a budget is used up, or refuses the command.
    fn check_budgets(
        &mut self,
        command: &Command<'_>,
        refuses: bool,
        limits: &mut Limits,
    ) -> Result<(), Refusal> {
        let at = At::of(self.moment(), self.settings());
        let (own, places) = (self.own_accounts(), self.machines.places(command));
        self.close_queues(self.moment());
        let closed = |(of, name): &(Of, Box<str>)| Some((*of, self.machines.fleet.closed(*of, name, at)?));
        let of_own = own.iter().find_map(closed);
        let is_own = of_own.is_some();
        let Some((of, spent)) = of_own.or_else(|| places.iter().find_map(closed)) else { return Ok(()) };
        if refuses && self.memo.is_outsider {
            return Err(no_calls());
        }
        if refuses {
            let text = format!("{spent}; nothing is handed out until a person allows more");
            return Err(refusal::held(text).retry_after(AGAIN_MS));
        }
        // Other tasks, and the tasks of other callers, have budgets of their own.
        limits.barred |= is_own || matches!(of, Of::Queue | Of::Pipeline);
        limits.stop = Some(format!("{spent}; finish what you hold"));
        Ok(())
    }
}
