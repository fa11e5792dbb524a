//! Elections: campaign, keep the term, and observe the leader.
//!
//! ```no_run
//! # async fn example(heron: synod_client::Agent) -> Result<(), synod_client::Error> {
//! use synod_client::Campaign;
//! let terms = Campaign { wait_ms: 600_000, ..Campaign::default() };
//! let led = heron.election().campaign("nightly-job", &terms).await?;
//! let lead = heron.election().keep(led);
//! tokio::select! {
//!     why = lead.stale() => eprintln!("stop: {why}"),
//!     () = job() => lead.resign().await?,
//! }
//! # Ok(())
//! # }
//! # async fn job() {}
//! ```

use crate::error::Error;
use crate::guard::Guard;
use crate::options::options;
use crate::verbs::handles::Elections;
use crate::verbs::{election, some};

pub use election::ObserveLeader as Leader;

options! {
    /// The terms of a candidacy. By default it fails at once when another agent leads, and the term has the space's default length.
    Campaign of election::Campaign {
        /// How long to wait while another agent leads, in milliseconds. Zero: do not wait.
        wait_ms: u64,
        /// How long the term lasts unless it is renewed, in milliseconds. Zero: the space's default.
        ttl_ms: u64,
        /// Binds the term to this session; needs a joined agent, and no `ttl_ms`.
        session: bool,
        /// Information about the leader for other agents, such as its address.
        value: Option<String>,
    }
}

/// A term that was won.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Term {
    /// The name of the election.
    pub election: String,
    /// The number of the term. Send it as `if_term` with commands that only the leader may carry out.
    pub term: u64,
    /// When the term ends unless it is renewed, in milliseconds since 1970; zero when it is bound to the session.
    pub until: u64,
    /// Whether this session was the leader before the call.
    pub again: bool,
}

impl Elections<'_> {
    /// Stands for election. Refused as `held`, with the leader's name, when another agent leads and does not stop in time.
    pub async fn campaign(&self, election: &str, terms: &Campaign) -> Result<Term, Error> {
        let campaign = election::Campaign { election: election.into(), ..terms.verb() };
        let election::CampaignReply { term, until, again } = self.space.send(&campaign).await?;
        Ok(Term { election: election.to_owned(), term, until, again })
    }

    /// Renews a term in the background until the leader resigns or the term is lost.
    pub fn keep(&self, term: Term) -> Lead {
        let renew = election::Renew { election: term.election.clone(), term: term.term, ttl_ms: None };
        Guard::new(self.space, term.until, &renew, term)
    }

    /// Returns the leader; `None` when there is none. Waits up to `wait_ms` for a leader with another term than `after`.
    pub async fn observe(
        &self,
        election: &str,
        after: Option<u64>,
        wait_ms: u64,
    ) -> Result<Option<Leader>, Error> {
        let observe = election::Observe { election: election.into(), after, wait_ms: some(wait_ms) };
        Ok(self.space.send(&observe).await?.leader)
    }
}

/// A term that is renewed in the background.
pub type Lead = Guard<Term>;

impl Lead {
    /// The term.
    pub fn term(&self) -> &Term {
        &self.held
    }

    /// Resigns.
    pub async fn resign(self) -> Result<(), Error> {
        self.space.election().resign(&self.held.election, self.held.term).await.map(drop)
    }
}
