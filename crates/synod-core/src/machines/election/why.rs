//! Answers the query `why`, and words the refusals that name the leader.

use super::*;
use crate::calendar::dated;
use crate::machine::Cut;
use crate::owner::{cut_short, quoted};
use crate::refusal::held;
use crate::span;

/// Maximum number of candidates that `why` lists.
const LISTED_MAX: usize = 10;

impl Elections {
    /// The refusal of a request that does not wait.
    pub(super) fn refuse_taken(
        &self,
        election_id: Serial,
        behind: &str,
        now: Millis,
        advice: &str,
    ) -> Refusal {
        let name = self.tables.elections.get(election_id).map_or("", |row| &row.name);
        match self.lead(election_id, now) {
            Some(lead) => {
                let text = format!(
                    "`{}` leads `{name}` ({}); {advice}, or watch it with `synod election observe`",
                    lead.agent,
                    self.terms(election_id, lead, now)
                );
                self.held_by(election_id, lead, text, now)
            }
            None => held(format!("`{behind}` campaigned for `{name}` before you; {advice}")).held_by(behind),
        }
    }

    /// The refusal of an agent that already leads, from another process.
    pub(super) fn refuse_own(&self, election_id: Serial, lead: &Lead, now: Millis) -> Refusal {
        let name = self.tables.elections.get(election_id).map_or("", |row| &row.name);
        let text = format!(
            "you (`{}`) already lead `{name}` ({}); renew or resign term {}, or send `wait_ms` to wait until it ends",
            lead.agent,
            self.terms(election_id, lead, now),
            lead.term
        );
        self.held_by(election_id, lead, text, now)
    }

    fn held_by(&self, election_id: Serial, lead: &Lead, text: String, now: Millis) -> Refusal {
        let refusal = held(text).held_by(&lead.agent);
        match self.tables.timers.get(election_id) {
            Some(at) => refusal.retry_after(at.since(now)),
            None => refusal,
        }
    }

    /// When a term started and ends, and the leader's public note.
    fn terms(&self, election_id: Serial, lead: &Lead, now: Millis) -> String {
        let end = match self.tables.timers.get(election_id) {
            Some(at) => format!("until {} unless renewed", dated(at, now)),
            None => "as long as its session lives".to_owned(),
        };
        let value = lead.value.as_deref();
        let value = value.map_or(String::new(), |value| format!(", note: {}", quoted(value)));
        format!("since {}, {end}{value}", dated(lead.since, now))
    }

    /// Answers a candidate whose waiting time is over, and names the leader.
    pub(super) fn answer_timeout(&self, ticket: Index, out: &mut Out) {
        let Some(row) = self.tables.candidates.get(Serial(ticket.0)) else { return };
        let waited = span::exact(row.until.since(row.since));
        let behind = self.tables.leads.get(row.election_id).map_or("", |lead| &lead.agent);
        let refusal = self.refuse_taken(row.election_id, behind, row.until, "wait longer");
        out.refuse(ticket, refusal.within(&format!("not elected within {waited}")));
    }

    /// Answers a candidate whose wait ended early, and says why.
    pub(super) fn answer_cut_short(&self, ticket: Index, cut: Cut, at: Millis, out: &mut Out) {
        let Some(row) = self.tables.candidates.get(Serial(ticket.0)) else { return };
        let name = self.tables.elections.get(row.election_id).map_or("", |election_id| &election_id.name);
        let (reason, advice) = cut_short(cut);
        let waited = span::exact(at.since(row.since));
        out.refuse(
            ticket,
            held(format!("you waited {waited} for `{name}` until {reason}, and do not lead it; {advice}")),
        );
    }

    pub(super) fn why(&self, view: &View<'_>, &Why { election: name }: &Why<'_>) -> Result<Because, Refusal> {
        let election_id = self.election_id(name);
        let lead = election_id
            .and_then(|election_id| Some((election_id, self.lead(election_id, view.moment.time)?)));
        let mut because = Vec::new();
        match lead {
            None => because.push(format!(
                "`{name}` has no leader; campaign for it with `synod election campaign {name}`"
            )),
            Some((election_id, lead)) => because.push(format!(
                "`{}` leads `{name}` under term {} ({})",
                lead.agent,
                lead.term,
                self.terms(election_id, lead, view.moment.time)
            )),
        }
        let queue = || election_id.into_iter().flat_map(|election_id| self.candidates_in(election_id));
        for (place, ticket) in queue().take(LISTED_MAX).enumerate() {
            let Some(row) = self.tables.candidates.get(Serial(ticket.0)) else { continue };
            let place = if place == 0 {
                "leads next".to_owned()
            } else {
                format!("is number {} in the queue", place + 1)
            };
            because.push(format!(
                "`{}` {place}; it has waited since {}, and will wait until {}",
                row.agent,
                view.clock(row.since),
                view.clock(row.until)
            ));
        }
        let more = election_id
            .and_then(|election_id| self.tables.elections.get(election_id))
            .map_or(0, |row| row.candidates);
        if more > LISTED_MAX as u64 {
            because.push(format!(
                "{} more candidates are waiting; see `synod election candidates {name}`",
                more - LISTED_MAX as u64
            ));
        }
        let leader = lead.map_or_else(Default::default, |(_, lead)| lead.agent.clone());
        let next = lead.map_or_else(Default::default, |(election_id, _)| self.until(election_id));
        let because = because.into_iter().map(Into::into).collect();
        Ok(Because { leader, because, next })
    }
}
