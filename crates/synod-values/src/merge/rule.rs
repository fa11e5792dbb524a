//! Defines what an edit adds and supersedes under each rule, and the value of a key.
//!
//! This module does not depend on where entries are stored: the machine passes entries from its tables, and a copy in memory passes its own.

use super::Stamp;
use crate::choice;
use crate::ids::NUMBER_MAX;
use crate::list::distinct;
use crate::refusal::{Refusal, exhausted, invalid};

choice! {
    /// How concurrent writes to a key merge.
    pub enum Rule {
        /// The latest write, by stamp.
        Last = "last",
        /// Every value that no other write has seen.
        All = "all",
        /// The sum of all additions; only grows.
        Count = "count",
        /// The sum of all additions and subtractions.
        Sum = "sum",
        /// The largest number.
        Max = "max",
        /// The smallest number.
        Min = "min",
        /// Every element that was added and not removed since. An addition wins over a concurrent removal.
        Set = "set",
        /// Enabled, unless it was disabled after every enabling. Enabling wins over a concurrent disabling.
        Flag = "flag",
        /// Every value, in the order of stamps.
        Append = "append",
    }
}

/// The longest value, in bytes of canonical JSON. Longer content belongs into a blob or a key, and the doc holds its name.
pub const VALUE_MAX: usize = 1_024;
/// The limit for the total that one actor adds to a sum, in either direction: the shares of a thousand actors together stay below 2^53.
pub const SHARE_MAX: u64 = 1 << 43;

impl Rule {
    /// Whether entries under this rule have a stamp.
    pub fn is_stamped(self) -> bool {
        matches!(self, Rule::Last | Rule::Append)
    }

    /// Whether entries under this rule are shares of one sum.
    pub fn is_shared(self) -> bool {
        matches!(self, Rule::Count | Rule::Sum)
    }

    /// The accepted values, for refusals.
    fn takes(self) -> &'static str {
        match self {
            Rule::Last | Rule::All | Rule::Set | Rule::Append => "JSON of at most 1024 bytes",
            Rule::Count => "a whole number from 0",
            Rule::Sum | Rule::Max | Rule::Min => "a whole number",
            Rule::Flag => "true or false",
        }
    }
}

/// An edit of one key.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Change<'a> {
    /// Write this value (canonical JSON) under the key's rule.
    Write(&'a str),
    /// Remove this value, such as an element of a set.
    Drop(&'a str),
    /// Remove the key.
    Clear,
}

/// The effect of an edit.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Edited<D> {
    /// The value of the new entry; `None` when the edit only removes entries or has no effect.
    pub add: Option<Box<str>>,
    /// The entries that are superseded or removed.
    pub gone: Vec<D>,
}

/// Computes the effect of `change` on a key under `rule`. `here` are the key's live entries: dot, value, and whether the editing actor made them.
///
/// For `set`, only the entries of the same element are needed; for a write under `append`, none.
/// Refused when the value is not valid for the rule, or a share would exceed its limit.
pub fn edit<D>(
    rule: Rule,
    change: Change<'_>,
    here: &mut dyn Iterator<Item = (D, &str, bool)>,
) -> Result<Edited<D>, Refusal> {
    let value = match change {
        Change::Clear => return Ok(Edited { add: None, gone: here.map(|(dot, ..)| dot).collect() }),
        Change::Drop(value) => {
            let equal = here.filter(|(_, own, _)| *own == value);
            return Ok(Edited { add: None, gone: equal.map(|(dot, ..)| dot).collect() });
        }
        Change::Write(value) => value,
    };
    let number = sent(rule, value)?;
    let (mut gone, mut share, mut best) = (Vec::new(), 0i64, None::<i64>);
    for (dot, own, mine) in here {
        let was = own.parse::<i64>().unwrap_or_default();
        match rule {
            Rule::Last | Rule::All | Rule::Flag => gone.push(dot),
            Rule::Set if own == value => gone.push(dot),
            Rule::Set | Rule::Append => {}
            Rule::Count | Rule::Sum if mine => {
                share = share.saturating_add(was);
                gone.push(dot);
            }
            Rule::Count | Rule::Sum => {}
            Rule::Max | Rule::Min => {
                let better = |best: i64| if rule == Rule::Max { best.max(was) } else { best.min(was) };
                best = Some(best.map_or(was, better));
                gone.push(dot);
            }
        }
    }
    let add = match rule {
        Rule::Last | Rule::All | Rule::Set | Rule::Append => Some(value.into()),
        Rule::Flag => (value == "true").then(|| value.into()),
        Rule::Count | Rule::Sum => {
            let share = share.saturating_add(number);
            if share.unsigned_abs() > SHARE_MAX {
                return Err(exhausted(format!(
                    "this would bring the share of one copy to {share}, beyond the limit of ±{SHARE_MAX}; count in larger units"
                )));
            }
            // Adding 0 has no effect.
            if number == 0 {
                return Ok(Edited { add: None, gone: Vec::new() });
            }
            Some(share.to_string().into())
        }
        Rule::Max | Rule::Min => {
            let beats = |best: i64| if rule == Rule::Max { number > best } else { number < best };
            if best.is_some_and(|best| !beats(best)) {
                return Ok(Edited { add: None, gone: Vec::new() });
            }
            Some(value.into())
        }
    };
    Ok(Edited { add, gone })
}

/// The number in a value that is written under `rule`; 0 for rules that accept any value.
fn sent(rule: Rule, value: &str) -> Result<i64, Refusal> {
    let number = value.parse::<i64>().ok().filter(|n| n.unsigned_abs() <= NUMBER_MAX);
    let right = match rule {
        Rule::Last | Rule::All | Rule::Set | Rule::Append => value.len() <= VALUE_MAX,
        Rule::Count => number.is_some_and(|n| n >= 0),
        Rule::Sum | Rule::Max | Rule::Min => number.is_some(),
        Rule::Flag => matches!(value, "true" | "false"),
    };
    match right {
        true => Ok(number.unwrap_or_default()),
        false => Err(wrong(rule, value)),
    }
}

fn wrong(rule: Rule, value: &str) -> Refusal {
    let shown: String = value.chars().take(40).collect();
    let more = if shown.len() < value.len() { "…" } else { "" };
    invalid(format!(
        "a key with the rule `{rule}` takes {}, not {shown}{more} ({} bytes); send a valid value, or store longer content as a blob and write its name",
        rule.takes(),
        value.len()
    ))
}

/// Refuses an entry from another copy whose value or stamp is not valid for its rule.
pub fn check_value(rule: Rule, value: &str, stamp: Option<Stamp>) -> Result<(), Refusal> {
    let number = sent(rule, value)?;
    let kept = match rule {
        Rule::Flag => value == "true",
        Rule::Count | Rule::Sum => number.unsigned_abs() <= SHARE_MAX,
        _ => true,
    };
    if !kept {
        return Err(invalid(format!(
            "{value} is not a valid entry under the rule `{rule}`; send entries as `doc.delta` returns them"
        )));
    }
    if stamp.is_some() != rule.is_stamped() {
        return Err(invalid(format!(
            "an entry under the rule `{rule}` must have {}; send entries as `doc.delta` returns them",
            if rule.is_stamped() { "a `stamp`" } else { "no `stamp`" }
        )));
    }
    Ok(())
}

/// The value of a key under `rule`, as canonical JSON. `entries` are all its live entries as (value, stamp, actor, number).
///
/// Without entries, the value is `null`, `0`, `[]` or `false`.
pub fn read<'v>(rule: Rule, entries: &mut dyn Iterator<Item = (&'v str, Stamp, &'v str, u64)>) -> String {
    let number = |value: &str| value.parse::<i64>().unwrap_or_default();
    match rule {
        Rule::Last => {
            let latest = entries.max_by_key(|(_, stamp, actor, n)| (*stamp, *actor, *n));
            latest.map_or("null", |(value, ..)| value).to_owned()
        }
        Rule::Count | Rule::Sum => {
            let sum: i128 = entries.map(|(value, ..)| i128::from(number(value))).sum();
            sum.to_string()
        }
        Rule::Max => entries.map(|(value, ..)| number(value)).max().map_or("null".into(), |n| n.to_string()),
        Rule::Min => entries.map(|(value, ..)| number(value)).min().map_or("null".into(), |n| n.to_string()),
        Rule::Flag => entries.map(|_| true).next().unwrap_or_default().to_string(),
        Rule::All | Rule::Set => list(distinct(entries.map(|(value, ..)| value).collect()).into_iter()),
        Rule::Append => {
            let mut all: Vec<_> = entries.collect();
            all.sort_by(|a, b| (a.1, a.2, a.3).cmp(&(b.1, b.2, b.3)));
            list(all.into_iter().map(|(value, ..)| value))
        }
    }
}

fn list<'v>(values: impl Iterator<Item = &'v str>) -> String {
    let mut out = String::from("[");
    for value in values {
        if out.len() > 1 {
            out.push(',');
        }
        out += value;
    }
    out.push(']');
    out
}
