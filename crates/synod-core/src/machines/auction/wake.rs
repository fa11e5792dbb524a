//! Timers: closes bidding, ends awards, and deletes old auctions.

use super::*;
use crate::machines::{let_go, passed};

impl Auctions {
    pub(super) fn run_due(&mut self, now: Millis, settings: &Settings, budget: &mut u64, out: &mut Out) {
        while let Some(auction) = passed(&self.tables.timers, now, *budget) {
            *budget -= 1;
            self.timer_expired(auction, now, settings, out);
        }
        while let Some(bid) = passed(&self.tables.leases, now, *budget) {
            *budget -= 1;
            self.award_expired(bid, now, settings, out);
        }
        let mut auctions = 0;
        while let Some(auction) = passed(&self.tables.keep, now, *budget) {
            // An auction with many bids takes more work to delete.
            let bids = self.tables.statuses.get(auction).map_or(0, |status| status.kept as u64);
            *budget = budget.saturating_sub(1 + bids / 64);
            self.forget(auction);
            auctions += 1;
        }
        if auctions > 0 {
            out.event(&AuctionsForgotten { auctions });
        }
    }

    /// Deletes the oldest ended auctions if there are more than `most`.
    pub(super) fn forget_beyond(&mut self, most: u64, out: &mut Out) {
        let mut auctions = 0;
        // At most two at a time: this runs after every end, so the number still falls.
        while self.tables.ended.len() as u64 > most && auctions < 2 {
            let Some((_, oldest)) = self.tables.ended.iter().next() else { break };
            self.forget(oldest);
            auctions += 1;
        }
        if auctions > 0 {
            out.event(&AuctionsForgotten { auctions });
        }
    }

    fn forget(&mut self, auction: Serial) {
        let (Some(terms), Some(status)) =
            (self.tables.terms.get(auction).cloned(), self.tables.statuses.get(auction).copied())
        else {
            return;
        };
        let bids: Vec<Serial> = self.tables.bids_of.under(auction).map(|(_, bid)| bid).collect();
        for bid in bids {
            self.tables.bids_of.del((auction, bid));
            self.tables.bids.del(bid);
            if let Some(fence) = self.tables.awards.get(bid).map(|award| award.fence) {
                self.tables.awards.del(bid);
                self.tables.awards_of.del((auction, fence, bid));
                let_go(&mut self.tables.results, &mut self.tables.bytes, bid);
            }
        }
        self.tables.answers.del_under(auction);
        let_go(&mut self.tables.tasks, &mut self.tables.bytes, auction);
        self.tables.places.del((terms.market, auction));
        self.tables.ended.del((status.ended, auction));
        self.tables.keep.del(auction);
        self.tables.statuses.del(auction);
        self.tables.terms.del(auction);
        self.release_market(&terms.name);
    }

    /// Extends deadlines after a pause of the node, in which no agent could bid, award or extend.
    pub(super) fn extend_deadlines(&mut self, was: Millis, now: Millis, grace: u64) {
        let bidding_closed = |timers: &Timers| -> Vec<(Millis, Serial)> {
            timers.before(now.plus(grace)).filter(|(at, _)| *at > was).collect()
        };
        for (at, auction) in bidding_closed(&self.tables.timers) {
            let Some(terms) = self.tables.terms.get(auction) else { continue };
            let (reply_ms, award_ms) = (terms.reply_ms, terms.award_ms.unwrap_or(0));
            let Some(status) = self.tables.statuses.edit(auction) else { continue };
            let at = match status.state {
                AuctionState::Open => {
                    status.reply_by = at.max(now.plus(reply_ms.min(grace)));
                    status.reply_by
                }
                _ => {
                    status.award_by = at.max(now.plus(award_ms.min(grace)));
                    status.award_by
                }
            };
            self.tables.timers.set(auction, at);
        }
        for (_, bid) in bidding_closed(&self.tables.leases) {
            let Some(award) = self.tables.awards.edit(bid) else { continue };
            let Some(terms) = self.tables.terms.get(award.auction) else { continue };
            let (lease_ms, work_ms) = (terms.lease_ms, terms.work_ms.unwrap_or(0));
            award.until = award.until.max(now.plus(lease_ms.min(grace)));
            award.deadline = award.deadline.max(now.plus(work_ms.min(grace)));
            let award = award.clone();
            self.arm(bid, &award);
        }
    }
}
