//! Code shared by several machines: names for rights, capability numbers, stored payloads, deadlines, pauses.

use crate::halt::{Halt, Rank};
use crate::ids::{Millis, Serial};
use crate::machine::Context;
use crate::name::check_name;
use crate::refusal::{Refusal, denied, exhausted};
use crate::settings::Settings;
use crate::tables::{Bodies, Body, Cell, Map, Table, Timers};

/// The name that rights are checked against when a query covers everything; no prefix matches it.
pub(crate) const EVERY: &str = "*";

/// Maximum number of capabilities in one machine.
const CAPABILITIES_MAX: usize = 100_000;

/// A field that names what a command or query is about.
pub(crate) trait Named<'a> {
    /// The name that rights are checked against.
    fn name(self) -> &'a str;
}
impl<'a> Named<'a> for &'a str {
    fn name(self) -> &'a str {
        self
    }
}
impl<'a> Named<'a> for Option<&'a str> {
    fn name(self) -> &'a str {
        self.filter(|name| !name.is_empty()).unwrap_or(EVERY)
    }
}

/// The common name of all these, ignoring empty ones; [`EVERY`] if they differ.
pub(crate) fn same<'n>(names: impl Iterator<Item = &'n str>) -> &'n str {
    let mut common = "";
    for name in names {
        if common.is_empty() {
            common = name;
        } else if !name.is_empty() && name != common {
            return EVERY;
        }
    }
    common
}

/// The number of a capability; a new one gets the next number, and 0 stands for none. `place` completes the sentence of a refusal.
pub(crate) fn capability(
    numbers: &mut Map<Box<str>, u32>,
    name: Option<&str>,
    place: &str,
) -> Result<u32, Refusal> {
    let Some(name) = name else { return Ok(0) };
    if let Some(&number) = numbers.get(name) {
        return Ok(number);
    }
    check_name("capability", name)?;
    if numbers.len() >= CAPABILITIES_MAX {
        return Err(exhausted(format!(
            "the limit of {CAPABILITIES_MAX} capabilities in {place} is reached; use an existing one"
        )));
    }
    let number = numbers.len() as u32 + 1;
    numbers.put(name.into(), number);
    Ok(number)
}

/// Stores a payload under an unused `key` and counts its bytes.
pub(crate) fn hold(held: &mut Bodies, bytes: &mut Cell<u64>, key: Serial, body: Body) {
    bytes.set(bytes.get() + body.size());
    held.put(key, body);
}

/// Deletes the payload under `key`, if there is one.
pub(crate) fn let_go(held: &mut Bodies, bytes: &mut Cell<u64>, key: Serial) {
    if let Some(size) = held.get(key).map(Body::size) {
        bytes.set(bytes.get().saturating_sub(size));
        held.del(key);
    }
}

/// The first of these deadlines if it has passed and the budget is not used up.
#[inline]
pub(crate) fn passed(timers: &Timers, now: Millis, budget: u64) -> Option<Serial> {
    timers.first().filter(|(at, _)| *at <= now && budget > 0).map(|(_, key)| key)
}

/// When to delete an ended thing that is kept for `keep_ms`: rounded up to a full minute, so that one entry deletes many.
pub(crate) fn forget_at(ended: Millis, keep_ms: u64, settings: &Settings) -> Millis {
    const MINUTE: u64 = 60_000;
    Millis(settings.pauses.due(ended, keep_ms).0.div_ceil(MINUTE) * MINUTE)
}

/// Whether more ended things are kept than a setting allows, as after it was lowered.
pub(crate) fn is_surplus(kept: u64, kept_max: u64, settings: &Settings) -> bool {
    kept > kept_max && settings.rules().applies_retention_at_once()
}

impl Halt {
    /// A pause that the caller orders.
    pub fn by(cx: &Context<'_>, reason: Option<&str>) -> Halt {
        let (agent, principal) = (cx.caller.name.clone(), cx.caller.principal.clone());
        Halt { agent, principal, rank: cx.rank, since: cx.now(), reason: reason.map(Into::into) }
    }

    /// Records the caller's pause of `key`, unless one is there that the caller may not end.
    pub(crate) fn begin(halts: &mut Table<Halt>, key: Serial, cx: &Context<'_>) {
        let may_replace = halts.get(key).is_none_or(|halt| halt.check_end(cx, "").is_ok());
        if may_replace && cx.settings.rules().checks_causes() {
            halts.put(key, Halt::by(cx, None));
        }
    }

    /// Deletes the pause of `key`, or refuses a caller that may not end it.
    pub(crate) fn end(
        halts: &mut Table<Halt>,
        key: Serial,
        cx: &Context<'_>,
        what: &str,
    ) -> Result<(), Refusal> {
        halts.get(key).map_or(Ok(()), |halt| halt.check_end(cx, what))?;
        halts.del(key);
        Ok(())
    }

    /// Refuses a caller that may not end this pause of `what`.
    pub fn check_end(&self, cx: &Context<'_>, what: &str) -> Result<(), Refusal> {
        let equal = self.rank == Rank::Admin || self.principal == cx.caller.principal;
        if cx.rank > self.rank || (cx.rank == self.rank && equal) {
            return Ok(());
        }
        Err(denied(format!("{what} was {self}; only `{}` or an admin can resume it", self.agent)))
    }
}
