//! Merging copies that were edited offline. A merge is checked completely before it changes anything.

use super::*;
use crate::ids::NUMBER_MAX;
use crate::list::distinct;
use crate::machines::check_name;
use crate::merge::{ACTOR_MAX, NODE, check_value, two_minds};
use crate::refusal::{conflict, denied, invalid};
use std::collections::{BTreeMap, BTreeSet};

/// The changes that a merge makes.
struct Plan<'m> {
    /// Entries to add, by dot.
    added_entries: Vec<&'m EntrySent<'m>>,
    /// Entries to remove.
    removed: Vec<Dot>,
    /// Number of entries that were already known.
    known: u64,
}

impl Docs {
    pub(super) fn merge(&mut self, cx: &Context<'_>, merge: &Merge<'_>, out: &mut Out) -> Verdict {
        let (doc, row) = self.open(merge.doc, merge.id)?;
        let before = row.clone();
        self.check_authors(cx, doc, merge)?;
        self.check_tip(cx, doc, merge)?;
        let plan = self.plan(cx, doc, merge)?;
        let (added, removed, known) =
            (plan.added_entries.len() as u64, plan.removed.len() as u64, plan.known);
        let mut keys = Vec::new();
        for dot in plan.removed {
            keys.extend(self.del_entry(doc, dot));
        }
        for sent in plan.added_entries {
            let actor = self.make_actor(doc, sent.actor, out);
            let key = self.make_key(doc, sent.key, out);
            let agent = cx.caller.name.clone();
            let row = Row { key, value: sent.value.0.into(), stamp: sent.stamp, at: cx.now(), agent };
            self.put_entry(cx, doc, (actor, sent.n), row);
        }
        for span in &merge.seen {
            let actor = self.make_actor(doc, span.actor, out);
            self.see(doc, actor, span.from, span.to);
        }
        if let Some((actor, tip)) = merge.actor.zip(merge.tip) {
            let actor = self.make_actor(doc, actor, out);
            if let Some(row) = self.tables.actors.edit(actor) {
                row.tip = Some(tip);
            }
        }
        distinct(keys).into_iter().for_each(|key| self.tidy_key(doc, key));
        self.check_limits(doc, &before, cx.settings)?;
        if added + removed > 0 {
            self.touch(cx, doc);
            out.event(&DocMerged { doc: merge.doc, added, removed, agent: &cx.caller.name });
        }
        out.reply(&Merged { id: doc, added, removed, known })
    }

    /// Refuses edits of other agents that the node has not seen, whether they are sent as entries or as removed.
    fn check_authors(&self, cx: &Context<'_>, doc: Serial, merge: &Merge<'_>) -> Result<(), Refusal> {
        if merge.relay && !cx.admin {
            return Err(denied(
                "`relay` sends edits of other agents, and only an admin may do that; let each agent merge its own copy",
            ));
        }
        let entries = merge.entries.iter().map(|sent| (sent.actor, sent.n, sent.n));
        let spans = merge.seen.iter().map(|span| (span.actor, span.from, span.to));
        for (actor, from, to) in entries.chain(spans) {
            check_actor(cx, actor)?;
            if from == 0 || from > to || to > NUMBER_MAX {
                return Err(invalid(format!(
                    "`{actor}` cannot have edits from {from} to {to}; count them from 1, and send the lower number first"
                )));
            }
            let row = self.actor(doc, actor).and_then(|actor| self.tables.actors.get(actor));
            let seen = row.is_some_and(|row| row.seen.covers(from, to));
            if !seen && !merge.relay && !is_own(cx, actor) {
                let (edits, them) = match from == to {
                    true => (format!("edit {to}"), "it"),
                    false => (format!("all edits {from} to {to}"), "them"),
                };
                return Err(denied(format!(
                    "you are `{}`, and the node has not seen {edits} of `{actor}`; let that agent merge {them} first, then merge again",
                    cx.caller.name
                )));
            }
        }
        Ok(())
    }

    /// Refuses a copy that does not know what the node has seen of it: it was restored from a backup, or shares its name with another.
    fn check_tip(&self, cx: &Context<'_>, doc: Serial, merge: &Merge<'_>) -> Result<(), Refusal> {
        let Some(actor) = merge.actor else {
            return match merge.was.or(merge.tip) {
                None => Ok(()),
                Some(_) => Err(invalid("`was` and `tip` need the name of the copy; send `actor`")),
            };
        };
        check_actor(cx, actor)?;
        if !is_own(cx, actor) {
            return Err(denied(format!(
                "`{actor}` is not a copy of `{}`; leave out `actor` to merge edits that you received from others",
                cx.caller.name
            )));
        }
        let row = self.actor(doc, actor).and_then(|actor| self.tables.actors.get(actor));
        let known_tip = row.and_then(|row| row.tip);
        if known_tip != merge.was {
            let n = known_tip.map_or(0, |tip| tip.n);
            return Err(conflict(format!(
                "the last edit that the node saw of `{actor}` is {n}, which does not match `was`; if the copy was restored from a backup, start a new copy with another place after the `@`, and repeat its edits there; otherwise read doc.delta, and try again"
            )));
        }
        if let (Some(known_tip), Some(tip)) = (known_tip, merge.tip)
            && tip.n < known_tip.n
        {
            return Err(conflict(format!(
                "the node has already seen edit {} of `{actor}`, and this copy ends at {}; use the newer copy",
                known_tip.n, tip.n
            )));
        }
        Ok(())
    }

    fn plan<'m>(&self, cx: &Context<'_>, doc: Serial, merge: &'m Merge<'_>) -> Result<Plan<'m>, Refusal> {
        let mut sent: BTreeMap<(&str, u64), &EntrySent<'_>> = BTreeMap::new();
        for entry in &merge.entries {
            if sent.insert((entry.actor, entry.n), entry).is_some_and(|other| other != entry) {
                return Err(two_minds(entry.actor, entry.n));
            }
        }
        let mut plan = Plan { added_entries: Vec::new(), removed: Vec::new(), known: 0 };
        for entry in sent.values() {
            let actor = self.actor(doc, entry.actor);
            let row = actor.and_then(|actor| self.tables.entries.get(&(actor, entry.n)));
            let seen = actor.and_then(|actor| self.tables.actors.get(actor));
            if let Some(row) = row {
                let key = self.tables.keys.get(row.key).map(|key| (&*key.name, key.rule));
                let same = (key, &*row.value, row.stamp)
                    == (Some((entry.key, entry.rule)), entry.value.0, entry.stamp);
                if !same {
                    return Err(two_minds(entry.actor, entry.n));
                }
            }
            if seen.is_some_and(|actor| actor.seen.has(entry.n)) {
                plan.known += 1;
            } else {
                self.check_entry(cx, doc, entry)?;
                plan.added_entries.push(entry);
            }
        }
        for span in &merge.seen {
            let Some(actor) = self.actor(doc, span.actor) else { continue };
            let here = self.tables.entries.range((actor, span.from)..=(actor, span.to)).map(|(dot, _)| *dot);
            plan.removed.extend(here.filter(|(_, n)| !sent.contains_key(&(span.actor, *n))));
        }
        plan.removed = distinct(plan.removed);
        self.check_subtotals(doc, &plan)?;
        Ok(plan)
    }

    /// Refuses an entry that is invalid for its key, or whose time is in the future.
    fn check_entry(&self, cx: &Context<'_>, doc: Serial, entry: &EntrySent<'_>) -> Result<(), Refusal> {
        check_name("key", entry.key)?;
        let rule = self.rule_of(doc, self.key(doc, entry.key));
        if rule != entry.rule {
            return Err(conflict(format!(
                "`{}` merges by `{rule}` here, and by `{}` in edit {} of `{}`; read the value in that copy, apply the rules of doc.delta to it, and write the value again",
                entry.key, entry.rule, entry.n, entry.actor
            )));
        }
        check_value(rule, entry.value.0, entry.stamp)?;
        let Some(stamp) = entry.stamp else { return Ok(()) };
        let most = cx.now().plus(cx.settings.doc_clock_ms).0;
        if stamp.ms > most || stamp.n > NUMBER_MAX {
            return Err(invalid(format!(
                "edit {} of `{}` is {} ahead of the node's clock, and at most {} is allowed; correct the clock of the copy, and make the edit again",
                entry.n,
                entry.actor,
                crate::span::exact(stamp.ms.saturating_sub(cx.now().0)),
                crate::span::exact(cx.settings.doc_clock_ms)
            )));
        }
        Ok(())
    }

    /// Refuses a second subtotal of one actor in one sum. Copies never send one, because a new subtotal replaces the previous one.
    fn check_subtotals(&self, doc: Serial, plan: &Plan<'_>) -> Result<(), Refusal> {
        let mut subtotals = BTreeSet::new();
        for entry in plan.added_entries.iter().filter(|entry| entry.rule.is_shared()) {
            let before = self.actor(doc, entry.actor).zip(self.key(doc, entry.key));
            let remains = before.is_some_and(|(actor, key)| {
                self.tables
                    .of_key
                    .under((key, 0, actor))
                    .any(|(_, _, actor, n)| plan.removed.binary_search(&(actor, n)).is_err())
            });
            if remains || !subtotals.insert((entry.actor, entry.key)) {
                return Err(two_minds(entry.actor, entry.n));
            }
        }
        Ok(())
    }
}

/// Whether an actor is a copy of the caller.
fn is_own(cx: &Context<'_>, actor: &str) -> bool {
    actor.split_once('@').is_some_and(|(agent, _)| *agent == *cx.caller.name)
}

fn check_actor(cx: &Context<'_>, actor: &str) -> Result<(), Refusal> {
    let whole = actor == NODE || actor.split_once('@').is_some_and(|(_, place)| !place.is_empty());
    if !whole || actor.len() > ACTOR_MAX || actor.chars().any(char::is_control) {
        return Err(invalid(format!(
            "invalid name of a copy; use AGENT@PLACE, such as `{}@laptop`, with at most {ACTOR_MAX} bytes and no control characters",
            cx.caller.name
        )));
    }
    Ok(())
}
