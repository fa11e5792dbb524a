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

use crate::catalogue;
use crate::causes::Origin;
pub use crate::codec::Lent;
use crate::codec::{Malformed, Reader, Wire};
use crate::content::Piece;
use crate::entry::{Detached, Envelope, Payload, Value};
use crate::halt::Rank;
use crate::ids::{Index, Serial};
use crate::json::{NoBodies, Render};
use crate::machine::{Context, Out, View};
use crate::machines::Command;
use crate::machines::space::Commands;
use crate::record;
use crate::record::{Field, Held, Kind};
use crate::refusal::{Refusal, invalid, unsupported};
use crate::sort;
use crate::tables::{Bodies, Body};

/// The first ordinal of payload aliases: above every ordinal that an entry can hold.
pub const LENT: u32 = 1 << 30;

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
        let ordinals = check(commands, cx.settings.commands_max)?;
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
    pub fn names(&self) -> Vec<Box<str>> {
        names(&self.commands)
    }

    /// Its commands as JSON; erased payloads are marked as such. A command that the caller may not see has no fields.
    pub fn texts(&self, bodies: &Bodies, view: &View<'_>) -> Vec<Box<str>> {
        let told = self.told(bodies);
        let payloads = told.detached();
        let mut from = Reader::with_payloads(&told.commands, &payloads);
        let count = from.count().unwrap_or(0);
        (0..count).map_while(|_| text(&mut from, view).ok()).collect()
    }

    /// Its size in bytes, for quotas: the commands, and the payloads at their original length.
    pub fn size(&self, bodies: &Bodies) -> u64 {
        let held = self.bodies.iter().filter_map(|(_, key)| bodies.get(*key)).map(Body::size);
        self.commands.len() as u64 + held.sum::<u64>()
    }
}

impl Told {
    /// The author, as of a request without anything else.
    pub(crate) fn envelope(&self) -> Envelope<'_> {
        Envelope { principal: &self.principal, agent: &self.agent, ..Envelope::default() }
    }

    /// Its commands by name.
    pub fn names(&self) -> Vec<Box<str>> {
        names(&self.commands)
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

fn names(commands: &[u8]) -> Vec<Box<str>> {
    let mut from = Reader::new(commands);
    let count = from.count().unwrap_or(0);
    let name = |from: &mut Reader<'_>| {
        let [machine, verb, ..] = *from.bytes().ok()? else { return None };
        catalogue::command(machine, verb).map(|spec| spec.name().into())
    };
    (0..count).map_while(|_| name(&mut from)).collect()
}

fn text(from: &mut Reader<'_>, view: &View<'_>) -> Result<Box<str>, Malformed> {
    let bytes = from.bytes()?;
    let mut record = from.lend(bytes);
    let is_shown = (view.shows)(record);
    let spec = catalogue::command(record.byte()?, record.byte()?).ok_or(Malformed("verb"))?;
    let mut text = format!("{{\"{}\":", spec.name());
    match is_shown {
        true => Render::new(&NoBodies).object_from(spec.fields, record, &mut text)?,
        false => text.push_str("{}"),
    }
    text.push('}');
    Ok(text.into())
}

/// Refuses commands that cannot be deferred; returns the payloads, by ordinal and without duplicates.
fn check<'a>(commands: &Commands<'a>, most: u64) -> Result<Vec<Payload<'a>>, Refusal> {
    let unreadable = |malformed: Malformed| invalid(format!("cannot decode the commands: {malformed}"));
    let parts = commands.parts().map_err(unreadable)?;
    if parts.is_empty() {
        return Err(invalid("no commands to carry out; give at least one"));
    }
    if parts.len() as u64 > most {
        return Err(invalid(format!(
            "{} commands exceed the limit of {most} in one transaction; send fewer, or raise the limit with `synod space set commands_max`",
            parts.len()
        )));
    }
    let mut payloads = Vec::new();
    for (n, (command, record)) in parts.iter().zip(commands.each().map_err(unreadable)?).enumerate() {
        let spec = command.spec();
        let place = || format!("command {} ({})", n + 1, spec.name());
        if matches!(command, Command::Space(_)) || !spec.is_public() {
            let no = match command {
                Command::Redis(_) => unsupported("commands of the machine `redis` cannot be deferred"),
                _ => unsupported("commands of the machine `space` cannot be deferred"),
            };
            return Err(no.within(&place()));
        }
        if spec.fields.iter().any(|field| matches!(field.kind, Kind::Piece)) {
            let no = unsupported(
                "storing an artefact cannot be deferred; store it now and mention it in a payload",
            );
            return Err(no.within(&place()));
        }
        one(record, &mut payloads).map_err(unreadable)?;
    }
    sort::by(&mut payloads, |a, b| a.ordinal.cmp(&b.ordinal));
    payloads.dedup_by_key(|payload| payload.ordinal);
    Ok(payloads)
}

/// Collects the payloads of a command.
fn one<'a>(mut from: Reader<'a>, payloads: &mut Vec<Payload<'a>>) -> Result<(), Malformed> {
    let spec = catalogue::command(from.byte()?, from.byte()?).ok_or(Malformed("verb"))?;
    walk(spec.fields, &mut from, payloads)
}

/// Collects the payloads of a record.
fn walk<'a>(
    fields: &[Field],
    from: &mut Reader<'a>,
    payloads: &mut Vec<Payload<'a>>,
) -> Result<(), Malformed> {
    Field::walk(fields, from, |field, present, from| match present && !matches!(field.kind, Kind::Bool) {
        true => value(field.kind, from, payloads),
        false => Ok(()),
    })
}

fn value<'a>(kind: Kind, from: &mut Reader<'a>, payloads: &mut Vec<Payload<'a>>) -> Result<(), Malformed> {
    match kind {
        Kind::Bool | Kind::Choice(_) => drop(from.byte()?),
        Kind::Number | Kind::Integer | Kind::Body => drop(from.varint()?),
        Kind::Text | Kind::Json | Kind::Bytes | Kind::Replies => drop(from.bytes()?),
        Kind::Array(len) => drop(from.take(len)?),
        Kind::Held => drop(Held::get(from)?),
        Kind::Past(_) => drop((from.varint()?, from.varint()?)),
        Kind::List(of) => {
            for _ in 0..from.count()? {
                value(*of, from, payloads)?;
            }
        }
        Kind::Record(fields) => walk(fields, from, payloads)?,
        Kind::Payload => payloads.push(Payload::get(from)?),
        Kind::Piece => payloads.push(Piece::get(from)?.payload),
        Kind::Value => {
            if let Value::Payload(payload) = Value::get(from)? {
                payloads.push(payload);
            }
        }
        Kind::Commands => {
            for command in Commands::get(from)?.each()? {
                one(command, payloads)?;
            }
        }
    }
    Ok(())
}
