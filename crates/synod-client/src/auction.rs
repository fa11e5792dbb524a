//! Auctions: call for bids, bid, and keep the lease on an award.
//!
//! ```no_run
//! # async fn example(wren: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use synod_client::Offer;
//! let heard = wren.auction().attend(Some("translations"), 50_000).await?;
//! for ask in heard.asks {
//!     wren.auction().bid(ask.auction, &Offer { cost: 120, ..Offer::default() }).await?;
//! }
//! for award in heard.awards {
//!     let work = wren.auction().keep(award);
//!     tokio::select! {
//!         why = work.stale() => eprintln!("stop: {why}"),
//!         result = translate() => work.done(&result).await?,
//!     }
//! }
//! # Ok(())
//! # }
//! # async fn translate() -> serde_json::Value { serde_json::Value::Null }
//! ```

use crate::error::{Error, missing, number};
use crate::guard::Guard;
use crate::verbs::handles::Auctions;
use crate::verbs::{self, Verb as _, auction, some};
use serde_json::Value;

pub use auction::{AskReply as Asked, AttendAsk as Call, AttendAward as Award, AttendReply as Attended};

/// The terms of a call for bids. By default every agent may bid for the space's default time, and the lowest cost wins.
#[derive(Clone, Debug, Default)]
pub struct Terms {
    /// How long bids are accepted, in milliseconds. Zero: the space's default.
    pub reply_ms: u64,
    /// Only agents that joined with this capability may bid.
    pub capability: Option<String>,
    /// Only these agents may bid. The auction is decided as soon as all of them have answered.
    pub invited: Vec<String>,
    /// How long a winner's lease lasts unless it is extended, in milliseconds. Zero: the space's default.
    pub lease_ms: u64,
    /// How often bids are called for before the auction fails. Zero: once.
    pub rounds: u64,
    /// How many winners there are; each does the whole task. Zero: one.
    pub winners: u64,
    /// Hides bids from other agents until the award.
    pub sealed: bool,
    /// Further fields of `auction.ask` as JSON: `scoring`, `weights`, `reserve`, `work_ms` ….
    pub more: Value,
}

/// A bid.
#[derive(Clone, Debug, Default)]
pub struct Offer {
    /// The cost.
    pub cost: u64,
    /// The time that the work takes, in milliseconds.
    pub time_ms: Option<u64>,
    /// More attributes, as whole numbers.
    pub attributes: Vec<(String, i64)>,
    /// A comment.
    pub note: Option<String>,
    /// How long the bid is binding, in milliseconds. `None`: until the auction is over.
    pub valid_ms: Option<u64>,
    /// Binds the bid to this session; needs a joined agent.
    pub session: bool,
}

impl Auctions<'_> {
    /// Calls for bids on a task.
    pub async fn ask(&self, market: &str, task: &Value, terms: &Terms) -> Result<Asked, Error> {
        let ask = auction::Ask {
            market: market.into(),
            task: Some(task.clone()),
            reply_ms: some(terms.reply_ms),
            capability: terms.capability.clone(),
            invited: terms.invited.clone(),
            lease_ms: some(terms.lease_ms),
            rounds: some(terms.rounds),
            winners: some(terms.winners),
            sealed: terms.sealed,
            ..Default::default()
        };
        let mut fields = ask.json();
        if let (Some(fields), Some(more)) = (fields.as_object_mut(), terms.more.as_object()) {
            fields.extend(more.clone());
        }
        verbs::read(self.space.call("auction", "ask", &fields).await?)
    }

    /// Bids in an auction and returns the bid's number. A late bid is refused as `expired`.
    pub async fn bid(&self, auction: u64, offer: &Offer) -> Result<u64, Error> {
        let Offer { cost, time_ms, attributes, note, valid_ms, session } = offer.clone();
        let attributes =
            attributes.into_iter().map(|(name, value)| auction::BidAttribute { name, value }).collect();
        let bid =
            auction::Bid { auction, cost, time_ms, attributes, note, valid_ms, session, exact_cost: None };
        Ok(self.space.send(&bid).await?.bid)
    }

    /// Returns auctions that this agent may bid in and awards that it has won. Waits up to `wait_ms` for one; the reply is empty when there is none.
    pub async fn attend(&self, market: Option<&str>, wait_ms: u64) -> Result<Attended, Error> {
        let attend = auction::Attend { market: market.map(Into::into), max: None, wait_ms: some(wait_ms) };
        self.space.send(&attend).await
    }

    /// Extends the lease on an award in the background until the result is delivered, the work fails or the lease is lost.
    pub fn keep(&self, award: Award) -> Work {
        let extend = auction::Extend { auction: award.auction, fence: award.fence, ..Default::default() };
        Guard::new(self.space, award.until, &extend, award)
    }

    /// Waits until the auction is over and returns it. Its `state` is then `done`, `failed` or `cancelled`.
    pub async fn over(&self, auction: u64) -> Result<Value, Error> {
        let mut after = None;
        loop {
            let shown = self.show(auction, after, 20_000).await?;
            if let "done" | "failed" | "cancelled" =
                shown["state"].as_str().ok_or_else(|| missing("state"))?
            {
                return Ok(shown);
            }
            after = Some(number(&shown, "stage")?);
        }
    }
}

/// An award whose lease is extended in the background.
pub type Work = Guard<Award>;

impl Work {
    /// The award.
    pub fn award(&self) -> &Award {
        &self.held
    }

    /// Delivers the result.
    pub async fn done(self, result: &Value) -> Result<(), Error> {
        self.space.auction().done(self.held.auction, self.held.fence, result).await
    }

    /// Reports that the work failed.
    pub async fn fail(self, reason: &str) -> Result<(), Error> {
        self.space.auction().fail(self.held.auction, self.held.fence, reason).await
    }
}
