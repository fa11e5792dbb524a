//! Handles the reactions of state machines: the fold adds what only it knows, and passes them to all machines.

use super::{Fold, REACTIONS_DEEP, deferred};
use crate::ids::Timestamp;
use crate::reaction::{Hook, HookChange, Reaction};

impl Fold {
    /// Handles reactions, then grants, then their effects on waiting requests.
    pub(super) fn follow(&mut self, moment: Timestamp) {
        // The end of a run loses holds, whose estimates can end further runs.
        let rounds = if self.settings().rules().admits_calls() { 8 * REACTIONS_DEEP } else { REACTIONS_DEEP };
        for _ in 0..rounds {
            // The machines must know of all budgets and answers first.
            if self.out.reactions.is_empty() && self.has_budget_news(moment) {
                self.tend_budgets(moment);
            }
            self.ask_open_questions(moment);
            if self.out.reactions.is_empty() && !self.has_budget_news(moment) {
                break;
            }
            for reaction in std::mem::take(&mut self.out.reactions) {
                let reaction = match reaction {
                    Reaction::Deferred { machine, key, told } => {
                        self.deferred.push(deferred::Due { machine, key, told });
                        continue;
                    }
                    Reaction::Paused { of, name, gently } => {
                        self.halt(of, &name, !gently);
                        Reaction::SpacePaused(self.machines.fleet.is_space_paused())
                    }
                    Reaction::Resumed => Reaction::SpacePaused(self.machines.fleet.is_space_paused()),
                    Reaction::Asked { queue, task, question, id, .. } => {
                        Reaction::Asked { queue, task, question, id, to: self.machines.fleet.alerted() }
                    }
                    Reaction::Budget { of, name, used_up } => {
                        if used_up.is_some() {
                            self.halt(of, &name, false);
                        }
                        Reaction::Budget { of, name, used_up }
                    }
                    // An agent that the caller may not write to is still invited, but gets no mail.
                    Reaction::Called { principal, by, auction, market, round, reply_by, mut invited } => {
                        invited.retain(|name| self.may_write_to(&principal, name));
                        Reaction::Called { principal, by, auction, market, round, reply_by, invited }
                    }
                    Reaction::Hook(hook) => self.allowed(hook),
                    reaction => reaction,
                };
                if let Reaction::SessionEnded { session, .. } = reaction {
                    self.end_waits_of(session);
                }
                self.machines.react(&reaction, moment, self.space.settings.get(), &mut self.out);
            }
        }
        self.out.reactions.retain(|reaction| matches!(reaction, Reaction::Hook(_)));
        self.machines.settle(moment, self.space.settings.get(), &mut self.out);
        if !self.out.reactions.is_empty() {
            self.follow_hooks(moment);
        }
        self.out.starved.clear();
        self.close_answered();
    }

    /// Notifies the webhooks of calls that were claimed while the machines settled.
    fn follow_hooks(&mut self, moment: Timestamp) {
        let hooks = self.out.reactions.extract_if(.., |reaction| matches!(reaction, Reaction::Hook(_)));
        for reaction in hooks.collect::<Vec<_>>() {
            let Reaction::Hook(hook) = reaction else { continue };
            let reaction = self.allowed(hook);
            self.machines.react(&reaction, moment, self.space.settings.get(), &mut self.out);
            self.machines.settle(moment, self.space.settings.get(), &mut self.out);
        }
    }

    /// Deletes a webhook instead of notifying it if its principal was revoked or has expired.
    fn allowed(&self, mut hook: Box<Hook>) -> Reaction {
        if !self
            .rights(&hook.principal)
            .is_ok_and(|rights| rights.since.is_none_or(|since| since < hook.since))
        {
            hook.change = HookChange::Deleted;
        }
        Reaction::Hook(hook)
    }

    /// Whether a principal may send mail to an agent of this name.
    fn may_write_to(&self, principal: &str, name: &str) -> bool {
        let send = crate::catalogue::find("mail", "send");
        send.zip(self.rights(principal).ok())
            .is_some_and(|(send, rights)| rights.allow(principal, send, name).is_ok())
    }
}
