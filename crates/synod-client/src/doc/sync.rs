//! Synchronises a copy of a doc with the node.
//!
//! ```text
//!   copy                                     node
//!     │ doc.delta: edits that I have ───────▶ │
//!     │ ◀──────── edits that you lack, edits that I lack, your last edit that I have seen
//!     │ merge                                 │
//!     │ doc.merge: the edits it lacks ──────▶ │
//! ```
//!
//! A node that was restored from an older backup has lost edits that this copy had sent or received: they are sent again.
//!
//! A sync can be interrupted at any point. Received edits are kept.
//! Edits that the node accepted although the answer was lost are recognised by the hash over the copy's own edits.

use super::copy::{DocCopy, Tip};
use super::{Error, Rule, State, refusal, refused, rule_named};
use crate::error::Fault;
use crate::space::Space;
use crate::wire::Boxed;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::collections::btree_map::Entry;
use synod_values::merge::{NODE, Seen};

/// Entries or spans in one command. Larger changes are split into several commands, all or nothing.
const PART: usize = 2_000;

/// The result of a sync.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Synced {
    /// How many own edits that were [pending](DocCopy::pending) the node has now, including removals.
    pub sent: u64,
    /// How many entries the copy received.
    pub came: usize,
    /// The number of the doc.
    pub id: u64,
}

pub(super) fn boxed<'a>(space: &'a Space, copy: &'a mut DocCopy) -> Boxed<'a, Result<Synced, Error>> {
    Box::pin(sync(space, copy))
}

async fn sync(space: &Space, copy: &mut DocCopy) -> Result<Synced, Error> {
    space.refuse_key("doc.sync")?;
    let answer = ask(space, copy).await?;
    let id = answer["id"].as_u64().ok_or_else(|| invalid("id"))?;
    declare(space, copy, &answer).await?;
    let mut was = known_tip(copy, &answer)?;
    let lacks = seen(&answer["lacks"])?;
    // Edits made at the node exist nowhere else, so a node that lacks them has lost them.
    let is_older = was.map_or(0, |tip| tip.0) < copy.was.map_or(0, |tip| tip.0) || lacks.of(NODE).is_some();
    let came = json!({"entries": answer["entries"], "seen": answer["seen"]});
    let missing = State::parse(&synod_values::json::write(&came)).map_err(|_| invalid("entries"))?;
    let part = part(copy, &missing, &lacks);
    copy.state.join(&missing).map_err(refused)?;
    copy.id = Some(id);
    check_rules(copy)?;
    let tip = copy.traces.last().copied().or(copy.was);
    if !part.is_empty() || !part.seen().is_empty() || tip != was {
        push(space, copy, &part, (was, tip), false).await?;
        was = tip;
    }
    copy.remember(was);
    copy.traces.clear();
    let sent = copy.pending();
    copy.heard = copy.made;
    if is_older {
        give_back(space, copy, &lacks).await?;
        compare(space, copy).await?;
    }
    Ok(Synced { sent, came: missing.len(), id })
}

/// Asks for what the copy lacks. A copy that was never synchronised creates the doc if it does not exist.
async fn ask(space: &Space, copy: &DocCopy) -> Result<Value, Error> {
    let since = spans(copy.state.seen());
    let fields = json!({"doc": copy.doc, "since": since, "actor": copy.actor, "id": copy.id});
    match space.call("doc", "delta", &fields).await {
        Err(error) if error.is("not_found") && copy.id.is_none() => {
            let rules: Vec<(&str, Rule)> = copy.rules.iter().map(|(key, rule)| (&**key, *rule)).collect();
            space.doc().create(&copy.doc, copy.rule, &rules).await?;
            space.call("doc", "delta", &fields).await
        }
        answer => answer,
    }
}

/// Sends the rules that were declared here, and takes over the node's rules.
async fn declare(space: &Space, copy: &mut DocCopy, answer: &Value) -> Result<(), Error> {
    let rule = |word: &Value| rule_named(word).ok_or_else(|| invalid("rule"));
    let mut theirs = BTreeMap::new();
    for said in answer["rules"].as_array().into_iter().flatten() {
        theirs.insert(said["key"].as_str().unwrap_or_default().to_owned(), rule(&said["rule"])?);
    }
    let default = rule(&answer["rule"])?;
    for key in copy.declared.clone() {
        let own = copy.rule(&key);
        if let Entry::Vacant(place) = theirs.entry(key) {
            space.doc().rule(&copy.doc, place.key(), own).await?;
            place.insert(own);
        }
    }
    copy.declared.clear();
    (copy.rule, copy.rules) = (default, theirs);
    Ok(())
}

/// Refuses entries that were written under another rule than the node's, because they cannot be merged.
fn check_rules(copy: &DocCopy) -> Result<(), Error> {
    let wrong = copy.state.entries().find(|(_, entry)| entry.rule != copy.rule(&entry.key));
    let Some((dot, entry)) = wrong else { return Ok(()) };
    Err(refusal(
        "conflict",
        format!(
            "`{}` merges by `{}` at the node, but edit {} of `{}` was written under `{}`; read the value, remove the key from the copy, write the value again, and sync",
            entry.key,
            copy.rule(&entry.key),
            dot.n,
            dot.actor,
            entry.rule
        ),
    ))
}

/// Restores edits that were made at the node itself and lost in a restore. Only an admin may do this, because it writes in the name of others.
async fn give_back(space: &Space, copy: &DocCopy, lacks: &Seen) -> Result<(), Error> {
    let mut lost = Seen::default();
    lacks.of(NODE).into_iter().flat_map(|spans| spans.iter()).for_each(|(from, to)| lost.add(NODE, from, to));
    if lost.is_empty() {
        return Ok(());
    }
    match push(space, copy, &copy.state.about(&lost), (copy.was, copy.was), true).await {
        Err(error) if error.is("denied") => Err(refusal(
            "conflict",
            format!(
                "the node was restored from an older backup and lost edits of `{}` that were made there (this copy still has them, and its own are at the node again); let an admin sync this copy, or start a new one",
                copy.doc
            ),
        )),
        done => done,
    }
}

/// Refuses when a restored node has reused the numbers of lost edits: neither side can tell them apart.
async fn compare(space: &Space, copy: &DocCopy) -> Result<(), Error> {
    let since = spans(copy.state.seen());
    let fields = json!({"doc": copy.doc, "since": since, "id": copy.id, "digest": true});
    let answer = space.call("doc", "delta", &fields).await?;
    let both = copy.state.seen().minus(&seen(&answer["lacks"])?);
    // Edits that reached the node since then cannot be compared.
    let has_more = answer["entries"].as_array().is_some_and(|entries| !entries.is_empty());
    if has_more || answer["digest"] == *copy.state.about(&both).digest() {
        return Ok(());
    }
    Err(refusal(
        "conflict",
        format!(
            "the node was restored from an older backup, and newer edits of `{}` have the numbers of lost ones, which this copy still has; start a new copy, compare the two, and repeat the missing edits",
            copy.doc
        ),
    ))
}

/// The last edit of this copy that the node has seen, if the copy recognises it; an earlier one when the node was restored.
fn known_tip(copy: &DocCopy, answer: &Value) -> Result<Option<Tip>, Error> {
    let tip = answer["tip"]["n"].as_u64().zip(answer["tip"]["trace"].as_u64());
    let known = |tip: &Tip| copy.was == Some(*tip) || copy.traces.contains(tip);
    match tip {
        None if copy.was.is_none() => Ok(None),
        Some(tip) if known(&tip) => Ok(Some(tip)),
        tip if copy.shows_restore(tip) => Ok(tip),
        _ => Err(refusal(
            "conflict",
            format!(
                "the last edit that the node saw of `{}` is {}, which this copy does not know: it was restored from a backup, or another copy has its name; start a new copy with another place after the `@`, and repeat its edits",
                copy.actor,
                tip.map_or(0, |tip| tip.0)
            ),
        )),
    }
}

/// What the node lacks: edits that it has not seen, and removals of entries that it still has.
fn part(copy: &DocCopy, missing: &State, lacks: &Seen) -> State {
    // Only the agent's own edits are sent: an agent may not write in the name of another.
    let (mut own, agent) = (Seen::default(), copy.actor.split('@').next());
    let of_agent = lacks.iter().filter(|(actor, ..)| actor.split('@').next() == agent);
    of_agent.for_each(|(actor, from, to)| own.add(actor, from, to));
    let mut part = copy.state.about(&own);
    // Edits that both have seen and the node did not report as removed still exist there.
    let there = copy.state.seen().minus(lacks).minus(missing.seen());
    let gone = copy.state.about(&there);
    for (actor, from, to) in there.iter() {
        for n in from..=to {
            let dot = synod_values::merge::Dot { actor: actor.into(), n };
            if gone.entry(&dot).is_none() {
                part.see(actor, n, n);
            }
        }
    }
    part
}

async fn push(
    space: &Space,
    copy: &DocCopy,
    part: &State,
    (was, tip): (Option<Tip>, Option<Tip>),
    relay: bool,
) -> Result<(), Error> {
    let shown = |(n, trace): Tip| json!({"n": n, "trace": trace});
    let whole: Value = serde_json::from_str(&part.text()).map_err(|_| invalid("entries"))?;
    let list = |name: &str| whole[name].as_array().cloned().unwrap_or_default();
    let (entries, seen) = (list("entries"), list("seen"));
    let mut commands = vec![
        json!({"doc": copy.doc, "id": copy.id, "actor": copy.actor, "was": was.map(shown), "tip": tip.map(shown), "relay": relay}),
    ];
    // Removals must come with or before the entries that replace them: a span whose entries follow in a later part would remove them.
    let spans = gaps(&seen, part);
    if entries.len() <= PART && spans.len() <= PART {
        (commands[0]["entries"], commands[0]["seen"]) = (entries.into(), spans.into());
        return space.call("doc", "merge", &commands[0]).await.map(drop);
    }
    commands.extend(
        spans.chunks(PART).map(|seen| json!({"doc": copy.doc, "id": copy.id, "seen": seen, "relay": relay})),
    );
    commands.extend(
        entries
            .chunks(PART)
            .map(|entries| json!({"doc": copy.doc, "id": copy.id, "entries": entries, "relay": relay})),
    );
    let all = commands.into_iter().fold(space.txn(), |txn, command| txn.add("doc.merge", command));
    all.send().await.map(drop)
}

/// Edits that were seen and have no entry in the part.
fn gaps(seen: &[Value], part: &State) -> Vec<Value> {
    let mut gaps = Seen::default();
    for span in seen {
        let text = span["actor"].as_str().unwrap_or_default();
        gaps.add(text, span["from"].as_u64().unwrap_or(0), span["to"].as_u64().unwrap_or(0));
    }
    part.entries().for_each(|(dot, _)| gaps.del(&dot.actor, dot.n, dot.n));
    spans(&gaps)
}

fn spans(seen: &Seen) -> Vec<Value> {
    seen.iter().map(|(actor, from, to)| json!({"actor": actor, "from": from, "to": to})).collect()
}

fn seen(spans: &Value) -> Result<Seen, Error> {
    let mut seen = Seen::default();
    for span in spans.as_array().into_iter().flatten() {
        let actor = span["actor"].as_str().ok_or_else(|| invalid("lacks"))?;
        seen.add(actor, span["from"].as_u64().unwrap_or(0), span["to"].as_u64().unwrap_or(0));
    }
    Ok(seen)
}

fn invalid(name: &str) -> Error {
    Fault::Answer(format!("the reply's `{name}` is invalid")).into()
}
