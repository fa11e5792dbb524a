//! Answers `space.pending`: collects from each machine what an agent could act on now.
//!
//! Only things that the agent would get if it asked are listed, so that it is not woken in vain.

use super::Fold;
use crate::ids::Serial;
use crate::machines::fleet::At;
use crate::machines::space::{
    Lost, LostShown, OWN_QUEUE, PENDING_MAX, Pending, PendingItem, PendingKind, PendingShown,
};
use crate::machines::{Of, Usage};
use crate::refusal::{self, Refusal};
use crate::rights::Principal;

impl Fold {
    pub(super) fn pending(
        &self,
        principal: &str,
        rights: &Principal,
        asked: &Pending<'_>,
    ) -> Result<PendingShown, Refusal> {
        let (machines, now) = (&self.machines, self.time);
        let agent = machines.agent.peek(principal, asked.agent);
        let name = &*agent.name;
        self.check_sees(principal, rights, name)?;
        let mut pending = Vec::new();
        let mut add = |kind, queue: Option<&str>, numbers: Vec<Serial>| {
            let (queue, count) = (queue.map(Into::into), numbers.len().min(PENDING_MAX) as u64);
            pending.extend(numbers.into_iter().max().map(|newest| PendingItem {
                kind,
                queue,
                count,
                newest,
            }));
        };
        if rights.reaches("mail", name) || machines.agent.speaks_for(principal, name) {
            add(PendingKind::Mail, None, machines.mail.receivable(name, now));
        }
        let own = format!("{OWN_QUEUE}{name}");
        let queues = [&*own].into_iter().chain(asked.queues.iter().copied().filter(|queue| *queue != own));
        for queue in queues.filter(|queue| rights.reaches("queue", queue)) {
            let (answered, others) = machines.queue.claimable(queue, &agent, now);
            add(PendingKind::Answer, Some(queue), answered);
            add(PendingKind::Work, Some(queue), others);
        }
        let (awards, calls) = machines.auction.unattended(&agent, rights, now);
        add(PendingKind::Award, None, awards);
        add(PendingKind::Vote, None, machines.ballot.unvoted(name, rights));
        add(PendingKind::Auction, None, calls);
        let credential = machines.agent.principal_of(name).unwrap_or(principal);
        let (stop, recalled) = self.stop_for(name, credential);
        let queues = asked.queues.iter().copied().filter(|queue| rights.reaches("queue", queue));
        let [left, own, shared] = self.left_for(name, credential, queues, rights.prefixes.is_empty());
        Ok(PendingShown {
            pending,
            stop: stop.map(Into::into),
            recalled,
            left: Some(left).filter(|left| *left != Usage::default()),
            own_cost: own.cost,
            shared_cost: shared.cost,
            kept: shared.cost.map(|_| machines.agent.kept_count()),
        })
    }

    /// Answers `space.lost`.
    pub(super) fn lost(
        &self,
        principal: &str,
        rights: &Principal,
        asked: &Lost<'_>,
    ) -> Result<LostShown, Refusal> {
        let agent = self.machines.agent.peek(principal, asked.agent);
        self.check_sees(principal, rights, &agent.name)?;
        let held = self.machines.fences_of(agent.agent);
        let credential = self.machines.agent.principal_of(&agent.name).unwrap_or(principal);
        Ok(LostShown {
            lost: asked.fences.iter().copied().filter(|fence| !held.contains(fence)).collect(),
            stop: self.stop_for(&agent.name, credential).0.map(Into::into),
        })
    }

    fn check_sees(&self, principal: &str, rights: &Principal, name: &str) -> Result<(), Refusal> {
        if !self.may_see_agent(principal, rights, name) {
            let prefixes = rights.prefixes.join(", ");
            return Err(refusal::denied(format!(
                "`{principal}` has no access to the agent `{name}`: its rights are limited to {prefixes}"
            )));
        }
        Ok(())
    }

    /// What an agent may still spend: of all budgets, of its own, and of those that it shares. A queue whose budget is used up hands out nothing, so it does not count.
    fn left_for<'q>(
        &self,
        agent: &'q str,
        principal: &str,
        queues: impl Iterator<Item = &'q str>,
        sees_all: bool,
    ) -> [Usage; 3] {
        let (fleet, line) = (&self.machines.fleet, self.line_of(principal));
        let at = At::of(self.moment(), self.settings());
        let mut accounts = self.paying(agent, &line);
        accounts.extend(
            queues
                .filter(|queue| fleet.closed(Of::Queue, queue, at).is_none())
                .map(|queue| (Of::Queue, queue)),
        );
        if sees_all {
            accounts.extend([(Of::Space, ""), (Of::Task, "")]);
            accounts.extend(line.iter().map(|name| (Of::Credential, &**name)));
        }
        let shared: Vec<_> = accounts[1..].iter().copied().filter(|(of, _)| *of != Of::Task).collect();
        [&accounts, &accounts[..1], &shared].map(|accounts| fleet.left(accounts, at))
    }

    /// The pause or budget that stops an agent, and whether it takes back what the agent holds.
    fn stop_for(&self, agent: &str, principal: &str) -> (Option<String>, bool) {
        let (fleet, line) = (&self.machines.fleet, self.line_of(principal));
        if let Some((what, paused)) = fleet.paused(|| self.with_creators(agent, &line), &line, false) {
            return (Some(what), !paused.gently);
        }
        let at = At::of(self.moment(), self.settings());
        let credentials = line.iter().map(|name| (Of::Credential, &**name));
        let agents = self.paying(agent, &line);
        let mut accounts = [(Of::Space, "")].into_iter().chain(agents).chain(credentials);
        (accounts.find_map(|(of, name)| fleet.closed(of, name, at)), false)
    }
}
