//! Commands of a winner, and the ways to lose an award. Every command needs the fence of the award.

use super::*;
use crate::ids::{Fence, NUMBER_MAX};
use crate::machines::{clock, hold};
use crate::reasons;
use crate::refusal::stale;
use crate::rights::Principal;

impl Auctions {
    pub(super) fn extend(&mut self, cx: &Context<'_>, extend: &Extend, out: &mut Out) -> Verdict {
        let bid = self.held_award(cx, extend.auction, extend.fence, "extend", out)?;
        let lease_ms = self.tables.terms.get(extend.auction).map_or(0, |terms| terms.lease_ms);
        let Some(award) = self.tables.awards.edit(bid) else {
            return out.reply(&Extended { until: Millis(0) });
        };
        if award.until.0 != NUMBER_MAX {
            award.until = award.until.max(cx.now().plus(extend.lease_ms.unwrap_or(lease_ms)));
        }
        let award = award.clone();
        self.arm(bid, &award);
        out.reply(&Extended { until: self.tables.leases.get(bid).unwrap_or_default() })
    }

    pub(super) fn done(&mut self, cx: &Context<'_>, finish: &Finish<'_>, out: &mut Out) -> Verdict {
        let auction = finish.auction;
        let bid = self.held_award(cx, auction, finish.fence, "finish", out)?;
        if let Some(result) = &finish.result {
            cx.settings.takes("the payload", result.len.into())?;
            hold(&mut self.tables.results, &mut self.tables.bytes, bid, Body::new(cx.moment.index, result));
        }
        self.stop_work(bid, BidState::Done, "", cx.now());
        if let Some(status) = self.tables.statuses.edit(auction) {
            status.done += 1;
        }
        let (market, agent) = (self.market_of(auction), &*cx.caller.name);
        match finish.result {
            Some(_) => out.event(&InformedResult { auction, market, bid, agent }),
            None => out.event(&InformedDone { auction, market, bid, agent }),
        }
        self.proceed(auction, cx.now(), cx.settings, out);
        out.reply(&Noted { state: self.find(auction)?.1.state })
    }

    pub(super) fn fail(&mut self, cx: &Context<'_>, fail: &Fail<'_>, out: &mut Out) -> Verdict {
        let auction = fail.auction;
        let bid = self.held_award(cx, auction, fail.fence, "give up", out)?;
        let reason = fail.reason.unwrap_or_default();
        self.end_award(bid, Failing::Said, reason, cx.now(), cx.settings, out);
        out.reply(&Noted { state: self.find(auction)?.1.state })
    }

    /// Ends an award whose work was not done; the next best bid wins.
    fn end_award(
        &mut self,
        bid: Serial,
        why: Failing,
        reason: &str,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let (Some(row), Some(award)) = (self.tables.bids.get(bid), self.tables.awards.get(bid)) else {
            return;
        };
        let (auction, fence) = (row.auction, award.fence);
        out.event(&Failure {
            auction,
            market: self.market_of(auction),
            bid,
            agent: &row.name,
            fence,
            why,
            reason,
        });
        // Stored in the award: do not change these texts.
        let cause = match (why, reason) {
            (Failing::Said, "") => "it failed without a reason",
            (Failing::Said, reason) => reason,
            (Failing::Lease, _) => reasons::ITS_LEASE,
            (Failing::Deadline, _) => "it took longer than `work_ms`",
            (Failing::Session, _) => "its session ended",
        };
        self.stop_work(bid, BidState::Failed, cause, now);
        self.proceed(auction, now, settings, out);
    }

    /// Handles the timer of an award.
    pub(super) fn award_expired(&mut self, bid: Serial, now: Millis, settings: &Settings, out: &mut Out) {
        let Some(award) = self.tables.awards.get(bid) else { return };
        let why = if award.deadline <= now { Failing::Deadline } else { Failing::Lease };
        self.end_award(bid, why, "", now, settings, out);
    }

    /// Handles the end of a session: its bids lapse, and its awards pass to the next best bid.
    pub(super) fn let_go(
        &mut self,
        agent: Serial,
        session: Serial,
        now: Millis,
        settings: &Settings,
        out: &mut Out,
    ) {
        let bound: Vec<Serial> = self.tables.binding.under((agent, session)).map(|(.., bid)| bid).collect();
        for bid in bound {
            match self.tables.bids.get(bid).map(|row| row.state) {
                Some(BidState::Accepted) => self.end_award(bid, Failing::Session, "", now, settings, out),
                Some(BidState::Standing) => self.lapse(bid, out),
                _ => {}
            }
        }
    }

    /// Expires bids of agents that have lost the right to bid there, so that they cannot win.
    pub(super) fn expire_unauthorized(
        &mut self,
        agents: &[Serial],
        rights: Option<&Principal>,
        out: &mut Out,
    ) {
        let bid =
            <super::Command<'_> as crate::machine::Verbs<'_>>::SPECS.iter().find(|spec| spec.verb == "bid");
        let may = |market: &str| {
            rights.zip(bid).is_some_and(|(rights, spec)| rights.allow("", spec, market).is_ok())
        };
        for &agent in agents {
            let own = self.tables.binding.under(agent).map(|(.., bid)| bid);
            let beyond = own.filter(|bid| {
                let row = self.tables.bids.get(*bid).filter(|row| row.state == BidState::Standing);
                row.is_some_and(|row| !may(self.market_of(row.auction)))
            });
            let beyond: Vec<Serial> = beyond.collect();
            beyond.into_iter().for_each(|bid| self.lapse(bid, out));
        }
    }

    /// The only function that ends work: removes the lease, and stores the outcome in the bid.
    pub(super) fn stop_work(&mut self, bid: Serial, state: BidState, reason: &str, now: Millis) {
        let Some(row) = self.tables.bids.edit(bid) else { return };
        row.state = state;
        let (auction, (agent, session)) = (row.auction, row.owner());
        self.tables.binding.del((agent, session, bid));
        self.tables.at_work.del((auction, bid));
        self.tables.leases.del(bid);
        self.tables.undelivered.del(bid);
        if let Some(award) = self.tables.awards.edit(bid) {
            award.ended = now;
            award.reason = Some(reason).filter(|reason| !reason.is_empty()).map(Into::into);
        }
        if let Some(status) = self.tables.statuses.edit(auction) {
            status.working -= 1;
            status.stage += 1;
        }
    }

    /// Sets the timer of an award to the earlier of lease and deadline.
    pub(super) fn arm(&mut self, bid: Serial, award: &AwardRow) {
        match award.until.min(award.deadline) {
            Millis(NUMBER_MAX) => drop(self.tables.leases.del(bid)),
            at => self.tables.leases.set(bid, at),
        }
    }

    /// The bid, if the caller holds the award under this fence; otherwise a refusal that says what happened to it.
    fn held_award(
        &mut self,
        cx: &Context<'_>,
        auction: Serial,
        fence: Fence,
        verb: &str,
        out: &mut Out,
    ) -> Result<Serial, Refusal> {
        self.catch_up(auction, cx.now(), cx.settings, out);
        self.find(auction)?;
        let under = (auction, fence, Serial(0))..=(auction, fence, Serial(u64::MAX));
        let named = self
            .tables
            .awards_of
            .range(under)
            .next()
            .and_then(|(.., bid)| Some((bid, self.tables.awards.get(bid)?, self.tables.bids.get(bid)?)));
        match named {
            Some((bid, _, row)) if row.agent == cx.caller.agent && row.state == BidState::Accepted => Ok(bid),
            Some((_, _, row)) if row.agent != cx.caller.agent => Err(stale(format!(
                "cannot {verb} auction {auction}: fence {fence} belongs to `{}`, and you are `{}`; use the fence of your own award",
                row.name, cx.caller.name
            ))
            .held_by(&row.name)),
            Some((_, award, row)) if row.state == BidState::Done => Err(stale(format!(
                "cannot {verb} auction {auction}: you finished it at {}; stop",
                clock(award.ended)
            ))),
            Some((_, award, _)) => Err(self.award_lost(auction, award, verb)),
            None => Err(stale(format!(
                "auction {auction} was not awarded under fence {fence}; send the `fence` of your award"
            ))),
        }
    }

    fn award_lost(&self, auction: Serial, award: &AwardRow, verb: &str) -> Refusal {
        let at = clock(award.ended);
        let reason = reasons::shown(award.reason.as_deref().unwrap_or_default());
        let lost = format!("cannot {verb} auction {auction}: you lost the award at {at} ({reason})");
        let next = self.workers(auction).next().and_then(|bid| self.tables.bids.get(bid));
        match next {
            Some(row) => stale(format!("{lost}, and `{}` holds it; stop", row.name)).held_by(&row.name),
            None => stale(format!("{lost}; stop")),
        }
    }
}
