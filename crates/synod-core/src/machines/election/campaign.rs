//! Campaigning, and the queue of candidates.

use super::*;
use crate::machine::Done;
use crate::machines::{check_name, check_new};
use crate::refusal::{conflict, exhausted, invalid, unsupported};

impl Elections {
    pub(super) fn campaign(&mut self, cx: &Context<'_>, campaign: &Campaign<'_>, out: &mut Out) -> Verdict {
        let name = campaign.election;
        match self.election_id(name) {
            Some(_) => check_name("election", name)?,
            None => check_new(cx.settings.rules(), "election", name)?,
        }
        let wait_ms = campaign.wait_ms.unwrap_or(0);
        if wait_ms > 0 && !cx.may_wait {
            return Err(unsupported("cannot wait for an election inside a transaction; leave out `wait_ms`"));
        }
        let owner = Owner::new(cx.caller.agent, cx.caller.session);
        if campaign.session {
            check_session(owner, campaign)?;
        }
        if let Some(election_id) = self.election_id(name)
            && self.lapsed(election_id, cx.now())
        {
            self.expire(election_id, End::Ttl, out);
            self.elect_next(election_id, cx.now(), out);
        }
        if let Some(election_id) = self.election_id(name)
            && self.tables.leads.get(election_id).is_some_and(|lead| lead.owner.is_one_with(owner))
        {
            return self.campaign_again(cx, election_id, campaign, out);
        }
        self.check_quota(owner, cx.settings)?;
        let election_id = match self.election_id(name) {
            Some(election_id) => election_id,
            None => self.open(name, cx.settings, out)?,
        };
        let candidate = Candidate {
            election_id,
            owner,
            agent: cx.caller.name.clone(),
            bound: campaign.session,
            ttl_ms: campaign.ttl_ms.unwrap_or(cx.settings.lease_ms),
            since: cx.now(),
            until: cx.now().plus(wait_ms),
            value: public_note(campaign.value),
        };
        let Some(behind) = self.agent_ahead(election_id, cx.ticket) else {
            // A request that waits again under its old ticket is released by its new index, like every other.
            let elected = self.elect(cx.moment.index, candidate, cx.now(), out);
            return out.reply(&elected);
        };
        if wait_ms == 0 {
            let own = self.lead(election_id, cx.now()).filter(|lead| lead.agent == cx.caller.name);
            return Err(match own {
                Some(lead) => self.refuse_own(election_id, lead, cx.now()),
                None => self.refuse_taken(election_id, &behind, cx.now(), "send `wait_ms` to wait for it"),
            });
        }
        if let Some(ticket) = self.earlier_wait(&candidate) {
            let since = self.tables.candidates.get(Serial(ticket.0)).map_or(cx.now(), |row| row.since);
            return Err(conflict(format!(
                "this session has been waiting for `{name}` since {}; wait for the answer to that request",
                crate::machines::clock(since)
            )));
        }
        if self.tables.candidates.len() as u64 >= cx.settings.parked_max {
            return Err(exhausted(format!(
                "{} candidates are already waiting, the maximum; try again without `wait_ms`",
                cx.settings.parked_max
            )));
        }
        out.event(&CandidateCame { election: name, agent: &cx.caller.name, behind: &behind });
        self.tables.queue.put((election_id, cx.ticket));
        self.tables.candidates_of.put((owner, cx.ticket));
        self.tables.candidates.put(Serial(cx.ticket.0), candidate);
        if let Some(row) = self.tables.elections.edit(election_id) {
            row.candidates += 1;
        }
        Ok(Done::Parked(cx.now().plus(wait_ms)))
    }

    /// Handles a session that campaigns for an election it leads: it gets its existing term, extended.
    fn campaign_again(
        &mut self,
        cx: &Context<'_>,
        election_id: Serial,
        campaign: &Campaign<'_>,
        out: &mut Out,
    ) -> Verdict {
        if let Some(lead) = self.tables.leads.edit(election_id)
            && campaign.value.is_some()
        {
            lead.value = public_note(campaign.value);
        }
        let (term, ttl_ms) =
            self.tables.leads.get(election_id).map_or_else(Default::default, |lead| (lead.term, lead.ttl_ms));
        if let Some(at) = self.tables.timers.get(election_id) {
            self.tables.timers.set(election_id, at.max(cx.now().plus(campaign.ttl_ms.unwrap_or(ttl_ms))));
        }
        out.reply(&Elected { term, until: self.until(election_id), again: true })
    }

    fn open(&mut self, name: &str, settings: &Settings, out: &mut Out) -> Result<Serial, Refusal> {
        if self.tables.elections.len() as u64 >= settings.elections_max {
            return Err(exhausted(format!(
                "the space has {} elections, the maximum; resign from some, or raise the limit with `synod space set elections_max`",
                settings.elections_max
            )));
        }
        let election_id = out.serial();
        self.tables.names.put(name.into(), election_id);
        self.tables.elections.put(election_id, Election { name: name.into(), candidates: 0 });
        Ok(election_id)
    }

    /// Limits how much ends in one entry when the sessions of an agent end.
    fn check_quota(&self, owner: Owner, settings: &Settings) -> Result<(), Refusal> {
        let leads = self.tables.led_by.under(owner.agent).map(drop);
        let candidates_of = self.tables.candidates_of.under(owner.agent).map(drop);
        let most = settings.leases_max as usize;
        if leads.chain(candidates_of).take(most).count() == most {
            return Err(exhausted(format!(
                "you lead or wait for {most} elections, the maximum; resign from some"
            )));
        }
        Ok(())
    }

    /// The agent ahead of this ticket: the leader, or the first earlier candidate.
    fn agent_ahead(&self, election_id: Serial, ticket: Index) -> Option<Box<str>> {
        let first = || self.candidates_in(election_id).next().filter(|first| *first < ticket);
        let agent = |first: Index| self.tables.candidates.get(Serial(first.0)).map(|row| row.agent.clone());
        self.tables.leads.get(election_id).map(|lead| lead.agent.clone()).or_else(|| first().and_then(agent))
    }

    /// The waiting request of the same session for the same election, if there is one.
    fn earlier_wait(&self, candidate: &Candidate) -> Option<Index> {
        let Candidate { owner, election_id, .. } = *candidate;
        owner.in_session()?;
        let mut waits = self.tables.candidates_of.under(owner);
        waits
            .find(|(_, ticket)| {
                self.tables.candidates.get(Serial(ticket.0)).is_some_and(|row| row.election_id == election_id)
            })
            .map(|(_, ticket)| ticket)
    }

    /// Starts a term.
    pub(super) fn elect(&mut self, ticket: Index, won: Candidate, now: Millis, out: &mut Out) -> Elected {
        let term = out.fence();
        let Candidate { election_id, owner, agent, bound, ttl_ms, value, .. } = won;
        if let Some(row) = self.tables.elections.get(election_id) {
            out.event(&LeaderElected { election: &row.name, term, agent: &agent });
        }
        self.tables.led_by.put((owner, election_id));
        if !bound {
            self.tables.timers.set(election_id, now.plus(ttl_ms));
        }
        self.tables
            .leads
            .put(election_id, Lead { term, owner, agent, bound, ticket, since: now, ttl_ms, value });
        Elected { term, until: self.until(election_id), again: false }
    }

    /// Makes the first candidate the leader of an election without one. Deletes the election if there are no candidates.
    pub(super) fn elect_next(&mut self, election_id: Serial, now: Millis, out: &mut Out) {
        if self.tables.leads.has(election_id) {
            return;
        }
        let first = self.candidates_in(election_id).next();
        match first {
            Some(ticket) => drop(self.elect_candidate(ticket, now, out)),
            None => {
                if let Some(row) = self.tables.elections.get(election_id) {
                    let name = row.name.clone();
                    self.tables.names.del(&*name);
                    self.tables.elections.del(election_id);
                }
            }
        }
    }

    /// Makes a candidate the leader, and answers its request.
    pub(super) fn elect_candidate(&mut self, ticket: Index, now: Millis, out: &mut Out) -> Option<Elected> {
        let candidate = self.tables.candidates.get(Serial(ticket.0)).cloned()?;
        self.stop_waiting(ticket);
        let elected = self.elect(ticket, candidate, now, out);
        out.answer(ticket, &elected);
        Some(elected)
    }

    pub(super) fn stop_waiting(&mut self, ticket: Index) {
        let Some(candidate) = self.tables.candidates.get(Serial(ticket.0)) else { return };
        let (election_id, owner) = (candidate.election_id, candidate.owner);
        self.tables.queue.del((election_id, ticket));
        self.tables.candidates_of.del((owner, ticket));
        self.tables.candidates.del(Serial(ticket.0));
        if let Some(row) = self.tables.elections.edit(election_id) {
            row.candidates -= 1;
        }
    }
}

fn check_session(owner: Owner, campaign: &Campaign<'_>) -> Result<(), Refusal> {
    if owner.in_session().is_none() {
        return Err(invalid(
            "`session` needs a joined agent; call agent.join and send its handle as the header `Synod-Agent` or with --as",
        ));
    }
    if campaign.ttl_ms.is_some() {
        return Err(invalid("a term ends after a time or with its session; send `ttl_ms` or `session`"));
    }
    Ok(())
}

/// The public note of a leader; none if it is empty.
pub(super) fn public_note(value: Option<&str>) -> Option<Box<str>> {
    value.filter(|value| !value.is_empty()).map(Into::into)
}
