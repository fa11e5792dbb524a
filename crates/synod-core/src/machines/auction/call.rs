//! Opening an auction, starting further rounds, and cancelling.

use super::*;
use crate::entry::Payload;
use crate::ids::NUMBER_MAX;
use crate::list::distinct;
use crate::machines::{capability, check_name, check_new, hold};
use crate::refusal::{conflict, denied, exhausted, invalid, not_found};

/// How far ahead `reply_by` may be: the maximum of `reply_ms`.
const REPLY_MAX_MS: u64 = 2_592_000_000;

impl Auctions {
    pub(super) fn ask(&mut self, cx: &Context<'_>, ask: &Ask<'_>, out: &mut Out) -> Verdict {
        match self.tables.markets.get(ask.market) {
            Some(_) => check_name("market", ask.market)?,
            None => check_new(cx.settings.rules(), "market", ask.market)?,
        }
        let reply_by = reply_by(cx, ask)?;
        let invited = invited(cx, ask)?;
        score::check_weights(ask)?;
        if ask.reserve.is_some_and(|reserve| reserve > NUMBER_MAX) {
            return Err(invalid("`reserve` is above 2^53 - 1; send a smaller one"));
        }
        self.check_room(cx, ask.task.as_ref())?;
        if let Some(name) = ask.capability.filter(|name| self.tables.capabilities.get(*name).is_none()) {
            check_new(cx.settings.rules(), "capability", name)?;
        }
        let need = self.capability(ask.capability)?;
        let market = self.use_market(ask.market);
        let auction = out.serial();
        let own = |text: Option<&str>| text.map(Box::<str>::from);
        let term = |weight: &Weight<'_>| Term { name: weight.name.into(), value: weight.weight };
        let terms = Terms {
            market,
            name: ask.market.into(),
            agent: cx.caller.agent,
            by: cx.caller.name.clone(),
            need,
            capability: own(ask.capability),
            invited,
            bids_max: ask.bids_max.map(|most| most.max(1)),
            scoring: ask.scoring.unwrap_or(Scoring::LowestCost),
            weights: ask.weights.iter().map(term).collect(),
            reserve: ask.reserve,
            winners: ask.winners.unwrap_or(1).clamp(1, 100),
            rounds: ask.rounds.unwrap_or(1).clamp(1, 64),
            reply_ms: reply_by.since(cx.now()),
            award_ms: ask.award_ms,
            lease_ms: ask.lease_ms.unwrap_or(cx.settings.lease_ms),
            work_ms: ask.work_ms,
            sealed: ask.sealed,
            present: ask.present,
            mail: ask.mail.then(|| cx.caller.principal.clone()),
            asked: cx.now(),
            reason: None,
        };
        if let Some(task) = &ask.task {
            hold(&mut self.tables.tasks, &mut self.tables.bytes, auction, Body::new(cx.moment.index, task));
        }
        let status = Status {
            state: AuctionState::Open,
            round: 1,
            stage: 1,
            reply_by,
            award_by: Millis(0),
            bids: 0,
            declined: 0,
            not_understood: 0,
            answered: 0,
            standing: 0,
            working: 0,
            done: 0,
            kept: 0,
            revealed: 0,
            ended: Millis(0),
        };
        self.tables.places.put((market, auction));
        self.tables.live.put(auction);
        self.tables.terms.put(auction, Box::new(terms));
        self.tables.statuses.put(auction, status);
        self.open_bidding(auction, out);
        out.reply(&Asked { auction, reply_by })
    }

    /// Opens bidding: sets the timer, and offers the auction to waiting agents.
    fn open_bidding(&mut self, auction: Serial, out: &mut Out) {
        let (Some(terms), Some(status)) = (self.tables.terms.get(auction), self.tables.statuses.get(auction))
        else {
            return;
        };
        out.event(&Cfp {
            auction,
            market: &terms.name,
            round: status.round,
            by: &terms.by,
            reply_by: status.reply_by,
            capability: terms.capability.as_deref(),
        });
        self.tables.timers.set(auction, status.reply_by);
        self.tables.new_calls.put(auction);
        if terms.invited.is_empty() {
            self.tables.calls.put((terms.market, terms.need, auction));
            self.tables.calls.put((ANY_MARKET, terms.need, auction));
        }
        for name in &terms.invited {
            self.tables.invitations.put((name.clone(), auction), ());
        }
        if let Some(principal) = terms.mail.clone().filter(|_| !terms.invited.is_empty()) {
            out.react(Reaction::Called {
                principal,
                by: terms.by.clone(),
                auction,
                market: terms.name.clone(),
                round: status.round,
                reply_by: status.reply_by,
                invited: terms.invited.clone(),
            });
        }
    }

    /// Closes bidding.
    pub(super) fn close_bidding(&mut self, auction: Serial) {
        self.tables.timers.del(auction);
        self.tables.new_calls.del(auction);
        let Some(terms) = self.tables.terms.get(auction) else { return };
        self.tables.calls.del((terms.market, terms.need, auction));
        self.tables.calls.del((ANY_MARKET, terms.need, auction));
        for name in &terms.invited {
            self.tables.invitations.del(&(name.clone(), auction));
        }
    }

    pub(super) fn iterate(&mut self, cx: &Context<'_>, iterate: &Iterate, out: &mut Out) -> Verdict {
        let auction = iterate.auction;
        self.catch_up(auction, cx.now(), cx.settings, out);
        self.check_opener(cx, auction, "iterate")?;
        let (terms, status) = self.find(auction)?;
        if !matches!(status.state, AuctionState::Open | AuctionState::Closed) {
            return Err(conflict(format!(
                "auction {auction} is {}, and only an open or closed auction can start another round; open a new auction",
                status.state
            )));
        }
        if status.round >= terms.rounds {
            return Err(exhausted(format!(
                "auction {auction} has used {} of {} rounds; award it, or open a new one with more `rounds`",
                status.round, terms.rounds
            )));
        }
        if iterate.reserve.is_some_and(|reserve| reserve > NUMBER_MAX) {
            return Err(invalid("`reserve` is above 2^53 - 1; send a smaller one"));
        }
        if let Some(terms) = self.tables.terms.edit(auction) {
            terms.reserve = iterate.reserve.or(terms.reserve);
            terms.reply_ms = iterate.reply_ms.unwrap_or(terms.reply_ms);
        }
        self.next_round(auction, cx.now(), out);
        let (_, status) = self.find(auction)?;
        let Status { round, reply_by, .. } = *status;
        out.reply(&Iterated { round, reply_by })
    }

    /// Rejects all bids, and starts another round.
    pub(super) fn next_round(&mut self, auction: Serial, now: Millis, out: &mut Out) {
        self.close_bidding(auction);
        self.reject_standing(auction, out);
        let reply_ms = self.tables.terms.get(auction).map_or(0, |terms| terms.reply_ms);
        if let Some(status) = self.tables.statuses.edit(auction) {
            status.state = AuctionState::Open;
            status.round += 1;
            status.stage += 1;
            status.reply_by = now.plus(reply_ms);
            status.award_by = Millis(0);
            (status.bids, status.declined, status.not_understood, status.answered) = (0, 0, 0, 0);
        }
        self.open_bidding(auction, out);
    }

    pub(super) fn cancel(&mut self, cx: &Context<'_>, cancel: &Cancel<'_>, out: &mut Out) -> Verdict {
        let auction = cancel.auction;
        self.catch_up(auction, cx.now(), cx.settings, out);
        self.check_opener(cx, auction, "cancel")?;
        let (_, status) = self.find(auction)?;
        if status.over() {
            return Err(conflict(format!(
                "auction {auction} has already ended ({}); nothing to cancel",
                status.state
            )));
        }
        let reason = cancel.reason.unwrap_or_default();
        self.end(auction, AuctionState::Cancelled, reason, cx.now(), cx.settings, out);
        out.reply(&Noted { state: AuctionState::Cancelled })
    }

    /// Refuses every caller but the agent that opened the auction.
    pub(super) fn check_opener(&self, cx: &Context<'_>, auction: Serial, verb: &str) -> Result<(), Refusal> {
        let (terms, _) = self.find(auction)?;
        if terms.agent == cx.caller.agent {
            return Ok(());
        }
        Err(denied(format!(
            "auction {auction} was opened by `{}`, and you are `{}`; ask `{}` to {verb} it",
            terms.by, cx.caller.name, terms.by
        )))
    }

    /// The terms and the state of an auction.
    pub(super) fn find(&self, auction: Serial) -> Result<(&Terms, &Status), Refusal> {
        let found = self.tables.terms.get(auction).zip(self.tables.statuses.get(auction));
        found.map(|(terms, status)| (&**terms, status)).ok_or_else(|| {
            not_found(format!(
                "no auction {auction}, or it was deleted after `auction_keep_ms`; see `synod auction list`"
            ))
        })
    }

    /// Checks the quotas of the space for a new auction.
    fn check_room(&self, cx: &Context<'_>, task: Option<&Payload<'_>>) -> Result<(), Refusal> {
        if self.tables.live.len() as u64 >= cx.settings.auctions_max {
            return Err(exhausted(format!(
                "{} auctions are running, the maximum; wait until one ends, or raise the limit with `synod space set auctions_max`",
                cx.settings.auctions_max
            )));
        }
        let Some(task) = task else { return Ok(()) };
        cx.settings.takes("the payload", task.len.into())?;
        if self.tables.bytes.get() + task.len as u64 > cx.settings.bodies_max_bytes {
            return Err(exhausted(format!(
                "tasks and results of auctions have reached {} bytes; lower `auction_keep_max`, or raise `bodies_max_bytes`",
                cx.settings.bodies_max_bytes
            )));
        }
        Ok(())
    }

    /// The number of a market, with its count of uses raised by one. Creates the market if it is new.
    pub(super) fn use_market(&mut self, name: &str) -> u32 {
        if let Some(market) = self.tables.markets.edit(name) {
            market.uses += 1;
            return market.number;
        }
        let number = self.tables.market_ids.get() + 1;
        self.tables.market_ids.set(number);
        self.tables.markets.put(name.into(), Market { number: number as u32, uses: 1 });
        number as u32
    }

    /// Lowers a market's count of uses, and deletes the market at zero.
    pub(super) fn release_market(&mut self, name: &str) {
        let Some(market) = self.tables.markets.edit(name) else { return };
        market.uses -= 1;
        if market.uses == 0 {
            self.tables.markets.del(name);
        }
    }

    /// The number of a capability, assigned if it is new.
    pub(super) fn capability(&mut self, name: Option<&str>) -> Result<u32, Refusal> {
        capability(&mut self.tables.capabilities, name, "auctions of this space")
    }
}

fn reply_by(cx: &Context<'_>, ask: &Ask<'_>) -> Result<Millis, Refusal> {
    match (ask.reply_by, ask.reply_ms) {
        (Some(_), Some(_)) => Err(invalid("bidding needs one end time; send `reply_by` or `reply_ms`")),
        (Some(at), None) if at <= cx.now() => {
            Err(invalid("`reply_by` has passed; send a later time, or send `reply_ms`"))
        }
        (Some(at), None) if at.since(cx.now()) > REPLY_MAX_MS => {
            Err(invalid("`reply_by` is more than 30 days ahead; send an earlier time"))
        }
        (Some(at), None) => Ok(at),
        (None, span) => Ok(cx.now().plus(span.unwrap_or(cx.settings.auction_reply_ms))),
    }
}

fn invited(cx: &Context<'_>, ask: &Ask<'_>) -> Result<Vec<Box<str>>, Refusal> {
    for name in &ask.invited {
        check_name("agent", name)?;
        if *name == cx.caller.name {
            return Err(invalid("you cannot bid in your own auction; invite only other agents"));
        }
    }
    Ok(distinct(ask.invited.clone()))
}
