//! Answers the query `why`: which entries a key has, and which of them count.

use super::*;
use crate::ids::Millis;
use crate::merge::{NODE, Rule, Stamp};

/// Maximum number of entries that are listed.
const LISTED_MAX: usize = 10;
/// Maximum length of a value in characters.
const SHOWN: usize = 60;

impl Docs {
    pub(super) fn why(&self, view: &View<'_>, why: &Why<'_>) -> Result<Because, Refusal> {
        let (doc, row) = self.open(why.doc, None)?;
        let (name, key) = (why.key, self.key(doc, why.key));
        let rule = self.rule_of(doc, key);
        let declared = key.and_then(|key| self.tables.keys.get(key)).is_some_and(|row| row.declared);
        let origin = if declared { "as declared" } else { "the default of the doc" };
        let mut because = vec![format!("`{name}` merges by `{rule}`, {origin}: {}.", meaning(rule))];
        let dots = key.into_iter().flat_map(|key| self.dots_of(key, None));
        let mut entries: Vec<_> = dots
            .filter_map(|dot| {
                let (row, actor) = (self.tables.entries.get(&dot)?, self.tables.actors.get(dot.0)?);
                Some((row.stamp.unwrap_or(Stamp { ms: row.at.0, n: 0 }), &*actor.name, dot.1, row))
            })
            .collect();
        entries.sort_by(|a, b| (b.0, b.1, b.2).cmp(&(a.0, a.1, a.2)));
        if entries.is_empty() {
            because.push(format!(
                "The key has no value; write one with `synod doc write {} {name} VALUE`.",
                row.name
            ));
        }
        for (at, (_, actor, n, row)) in entries.iter().take(LISTED_MAX).enumerate() {
            because.push(describe(view, rule, at, actor, *n, row));
        }
        if entries.len() > LISTED_MAX {
            because.push(format!(
                "{} more entries are not listed here; see `synod doc delta`.",
                entries.len() - LISTED_MAX
            ));
        }
        let because = because.into_iter().map(Into::into).collect();
        Ok(Because { rule, because })
    }
}

/// Describes an entry: who wrote what, where and when, and whether it counts.
fn describe(view: &View<'_>, rule: Rule, at: usize, actor: &str, n: u64, row: &Row) -> String {
    let mut value: String = row.value.chars().take(SHOWN).collect();
    if value.len() < row.value.len() {
        value.push('…');
    }
    let place = match actor {
        NODE => "at the node".to_owned(),
        _ => format!("on `{actor}`"),
    };
    let written = row.stamp.filter(|_| actor != NODE);
    let written =
        written.map_or(String::new(), |stamp| format!(", written {}", view.clock(Millis(stamp.ms))));
    let (what, effect) = match rule {
        Rule::Last if at == 0 => ("wrote", "; it counts, because it is the latest"),
        Rule::Last => ("wrote", "; it does not count, because a concurrent write is later"),
        Rule::Count | Rule::Sum => ("added in total", ""),
        Rule::Set => ("added", ""),
        Rule::Append => ("appended", ""),
        Rule::Flag => ("turned it on with", ""),
        Rule::All | Rule::Max | Rule::Min => ("wrote", ""),
    };
    // The subtotal of the node contains the writes of all agents that were online.
    let who = match (rule.is_shared(), actor) {
        (true, NODE) => format!("agents (last `{}`)", row.agent),
        _ => format!("`{}`", row.agent),
    };
    format!("{who} {what} {value} {place} (edit {n}{written}), received {}{effect}.", view.clock(row.at))
}

/// What a rule does.
fn meaning(rule: Rule) -> &'static str {
    match rule {
        Rule::Last => "the latest write counts",
        Rule::All => "all concurrent writes count",
        Rule::Count => "the sum of all additions; it never falls",
        Rule::Sum => "the sum of all additions and subtractions",
        Rule::Max => "the largest number counts",
        Rule::Min => "the smallest number counts",
        Rule::Set => "every element counts, unless it was removed by an agent that had seen it",
        Rule::Flag => "it is on, unless a write turned it off after having seen all that turned it on",
        Rule::Append => "all values count, in the order in which they were written",
    }
}
