//! Who paused something, and who may resume it: only the one who paused it, or a principal with more rights.

use crate::ids::Millis;
use crate::span::clock;
use crate::{choice, record};

choice! {
    /// Whose decisions a caller may overrule: those of lower ranks.
    pub enum Rank {
        /// An agent.
        Agent = "agent",
        /// An agent that uses the credential of an admin.
        Deputy = "deputy",
        /// A person who may answer questions, under the own name.
        Person = "person",
        /// An admin, under the own name.
        Admin = "admin",
    }
}

// `choice!` derives no default.
#[allow(clippy::derivable_impls)]
impl Default for Rank {
    fn default() -> Self {
        Rank::Agent
    }
}

record! {
    /// A pause.
    pub struct Halt {
        /// The agent that ordered it.
        agent: Box<str>,
        /// The principal whose credential was used.
        principal: Box<str>,
        rank: Rank,
        /// When it began.
        since: Millis,
        /// Why.
        reason: Option<Box<str>>,
    }
}

impl std::fmt::Display for Halt {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "paused by `{}` at {}", self.agent, clock(self.since))?;
        self.reason.as_ref().map_or(Ok(()), |reason| write!(f, " ({reason})"))
    }
}
