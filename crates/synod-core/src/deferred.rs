//! Deferred transactions: commands that an agent submits now and the fold carries out later.
//!
//! ```text
//!   request 700, by heron            the trigger (a scheduled run, a vote, a winner)
//!   ┌───────────────────────┐                  │ Reaction::Deferred
//!   │ commands, payloads    │                  ▼
//!   └──────────┬────────────┘        the fold, in the same entry:
//!              ▼                       heron's rights as they are now
//!   Deferred in a machine's row ─Told─▶  all of the commands or none
//!   bodies in a machine's table        ▼
//!                                    Hooks::carried_out: the outcome
//! ```
//!
//! A machine that supports this keeps a [`Deferred`] in a row and the payloads of its commands in a table of bodies.
//! When the time has come, the machine emits a [`Told`] as a reaction, and the fold carries it out after the request that triggered it, as if its author had sent it as a transaction.
//! A deferred transaction that is refused undoes only itself: the request that triggered it stays in effect, and the machine gets the refusal.
//!
//! **Payloads** stay where they were first written: state that holds bytes records the request that carried them, so that erasing that payload erases every copy.
//! State that only refers to a place in the log gets a new alias each time the transaction is carried out, with ordinals from [`LENT`] upwards; the fold remembers what each alias refers to ([`PayloadAliases`](crate::fold::PayloadAliases)).
//!
//! Not supported on purpose: waiting (a command that would have to wait is refused), guards, request keys, and parts of artefacts.

pub use crate::codec::Lent;
use crate::codec::Reader;
use crate::commands::Commands;
use crate::ids::{Index, Serial};
use crate::machine::{Context, Out, View};
use crate::record;
use crate::refusal::Refusal;
pub use crate::told::{Known, LENT, Told};

use crate::tables::{Bodies, Body};

record! {
    /// Commands that a machine keeps to carry out later.
    pub struct Deferred {
        /// The request that submitted them.
        index: Index,
        /// The principal whose rights apply.
        principal: Box<str>,
        /// The agent that submitted them.
        agent: Box<str>,
        /// The commands: a count, then each with its length.
        commands: Box<[u8]>,
        /// Their payloads: the ordinal within the request, and the number under which the machine stores the body.
        bodies: Vec<(u32, Serial)>,
    }
}

impl Deferred {
    /// Stores the commands of a request, and their payloads in `bodies`.
    ///
    /// Returns `invalid` for no commands or more than `commands_max`, and `unsupported` for a command that cannot be deferred.
    pub fn keep(
        cx: &Context<'_>,
        commands: &Commands<'_>,
        bodies: &mut Bodies,
        out: &mut Out,
    ) -> Result<Deferred, Refusal> {
        let ordinals = out.known.deferrable(commands, cx.settings.commands_max)?;
        let mut kept = Vec::with_capacity(ordinals.len());
        for payload in &ordinals {
            let key = out.serial();
            bodies.put(key, Body::new(cx.moment.index, payload));
            // The encoded commands use the ordinals of the request that first carried the payloads.
            kept.push((payload.origin.map_or(payload.ordinal, |(_, ordinal)| ordinal), key));
        }
        let index = commands.origin().unwrap_or(cx.moment.index);
        let (principal, agent) = (cx.caller.principal.clone(), cx.caller.name.clone());
        Ok(Deferred { index, principal, agent, commands: commands.bytes().into(), bodies: kept })
    }

    /// Everything that the fold needs to carry it out.
    pub fn told(&self, bodies: &Bodies) -> Told {
        let payload = |&(ordinal, key): &(u32, Serial)| {
            let bytes = bodies.get(key).and_then(|body| body.view().bytes.map(Into::into));
            (ordinal, bytes)
        };
        Told {
            index: self.index,
            principal: self.principal.clone(),
            agent: self.agent.clone(),
            commands: self.commands.clone(),
            payloads: self.bodies.iter().map(payload).collect(),
            fired: None,
        }
    }

    /// Deletes its payloads.
    pub fn forget(&self, bodies: &mut Bodies) {
        for (_, key) in &self.bodies {
            bodies.del(*key);
        }
    }

    /// Its commands by name, such as `queue.push`.
    pub fn names(&self, known: &dyn Known) -> Vec<Box<str>> {
        crate::told::names(&self.commands, known)
    }

    /// The number of its commands.
    pub fn count(&self) -> usize {
        Reader::new(&self.commands).count().unwrap_or(0)
    }

    /// Its commands as JSON; erased payloads are marked as such. A command that the caller may not see has no fields.
    pub fn texts(&self, bodies: &Bodies, view: &View<'_>) -> Vec<Box<str>> {
        let told = self.told(bodies);
        let payloads = told.detached();
        let mut from = Reader::with_payloads(&told.commands, &payloads);
        let count = from.count().unwrap_or(0);
        let text = |_| {
            let bytes = from.bytes().ok()?;
            let record = from.lend(bytes);
            view.known.text(record, (view.shows)(record)).ok()
        };
        (0..count).map_while(text).collect()
    }

    /// The payloads of its commands.
    pub(crate) fn payloads<'b>(&self, bodies: &'b Bodies) -> impl Iterator<Item = &'b Body> {
        self.bodies.iter().filter_map(|(_, key)| bodies.get(*key))
    }

    /// Its size in bytes, for quotas: the commands, and the payloads at their original length.
    pub fn size(&self, bodies: &Bodies) -> u64 {
        self.commands.len() as u64 + self.payloads(bodies).map(Body::size).sum::<u64>()
    }
}
