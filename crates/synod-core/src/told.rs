//! A [deferred](crate::deferred) transaction that is due, and how a machine learns what stored commands are.

use crate::causes::Origin;
use crate::codec::{Lent, Malformed, Reader};
use crate::commands::Commands;
use crate::entry::{Detached, Envelope, Payload};
use crate::halt::Rank;
use crate::ids::{Index, Millis};
use crate::refusal::Refusal;
use crate::spec::Spec;

/// The commands of all machines. The fold lends this to a machine, which does not know the others.
pub trait Known: std::fmt::Debug + Sync {
    /// The spec of the command with these tags.
    fn command(&self, machine: u8, tag: u8) -> Option<&'static Spec>;
    /// The spec of the command `machine.verb`, or of the first one of the machine with this name.
    fn named(&self, name: &str) -> Option<&'static Spec>;
    /// Refuses commands that cannot be deferred; returns their payloads, by ordinal and without duplicates.
    fn deferrable<'a>(&self, commands: &Commands<'a>, most: u64) -> Result<Vec<Payload<'a>>, Refusal>;
    /// A command as JSON, with its fields or without.
    fn text(&self, record: Reader<'_>, is_shown: bool) -> Result<Box<str>, Malformed>;
}

crate::record! {
    /// The payload that an alias stands for.
    pub struct PayloadAlias {
        /// The request that carried the payload.
        index: Index,
        /// The ordinal of the payload in that request.
        ordinal: u32,
        /// When the deferred transaction ran.
        time: Millis,
    }
}

/// The first ordinal of payload aliases: above every ordinal that an entry can hold.
pub const LENT: u32 = 1 << 30;

/// A deferred transaction that is due, with everything that the fold needs to carry it out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Told {
    /// The request that submitted it.
    pub index: Index,
    /// The principal whose rights apply.
    pub principal: Box<str>,
    /// The agent that acts.
    pub agent: Box<str>,
    /// The commands.
    pub commands: Box<[u8]>,
    /// Their payloads by ordinal within the request; `None` where the bytes were erased.
    pub payloads: Vec<(u32, Option<Box<[u8]>>)>,
    /// The caller that runs it by hand.
    pub(crate) fired: Option<Fired>,
}

/// A caller that runs stored commands by hand.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Fired {
    pub principal: Box<str>,
    pub agent: Box<str>,
    pub rank: Rank,
    /// Where the tasks come from that the commands push.
    pub origin: Option<Origin>,
    /// Whether the caller's task may repeat what it has done before a restore.
    pub may_repeat: bool,
}

impl Told {
    /// The author, as of a request without anything else.
    pub(crate) fn envelope(&self) -> Envelope<'_> {
        Envelope { principal: &self.principal, agent: &self.agent, ..Envelope::default() }
    }

    /// Its commands by name.
    pub fn names(&self, known: &dyn Known) -> Vec<Box<str>> {
        names(&self.commands, known)
    }

    /// Passes its commands to `look`.
    pub(crate) fn read<T>(&self, look: impl FnOnce(&Commands<'_>) -> T) -> T {
        let payloads = self.detached();
        look(&Commands::lent(&self.commands, &Lent { payloads: &payloads, index: self.index, base: LENT }))
    }

    /// The payloads by ordinal, as a [`Reader`] expects them.
    pub(crate) fn detached(&self) -> Vec<Detached<'_>> {
        let count = self.payloads.iter().map(|(ordinal, _)| ordinal + 1).max().unwrap_or(0);
        let mut all = vec![Detached { salt: &[], bytes: None }; count as usize];
        for (ordinal, bytes) in &self.payloads {
            all[*ordinal as usize].bytes = bytes.as_deref();
        }
        all
    }
}

pub(crate) fn names(commands: &[u8], known: &dyn Known) -> Vec<Box<str>> {
    let mut from = Reader::new(commands);
    let count = from.count().unwrap_or(0);
    let name = |from: &mut Reader<'_>| {
        let [machine, verb, ..] = *from.bytes().ok()? else { return None };
        known.command(machine, verb).map(|spec| spec.name().into())
    };
    (0..count).map_while(|_| name(&mut from)).collect()
}
