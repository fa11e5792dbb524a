//! A copy of a doc that is edited offline and synchronised later.
//!
//! ```text
//!   new ──▶ copy ──write · remove──▶ copy ──sync──▶ copy      state, actor, and the last edit that the node has seen
//!             ▲ │
//!       parse │ ▼ text
//!            JSON
//! ```
//!
//! To keep a copy after its process ends, put it into a [`DocFile`](super::DocFile).
//! Two copies must not share an actor name, because their edits would have the same ids.
//! A copy keeps a running hash over its own edits (`traces`), which the node compares.
//! So a copy that was restored from a backup is detected before anything is merged.

use super::{Error, Rule, State, refusal, refused, rule_named};
use serde_json::{Map, Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::time::{SystemTime, UNIX_EPOCH};
use synod_values::canonical::canonical;
use synod_values::ids::Millis;
use synod_values::merge::{ACTOR_MAX, Change, KEY_MAX, Stamp};

/// The number of an edit of this copy, and the hash over all its edits up to there.
pub(super) type Tip = (u64, u64);

/// How many earlier tips a copy remembers.
const PAST_MAX: usize = 100;

/// A copy of a doc.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct DocCopy {
    pub(super) doc: String,
    pub(super) actor: String,
    /// The number of the doc at the node; `None` before the first sync.
    pub(super) id: Option<u64>,
    /// The rule of keys that have none of their own.
    pub(super) rule: Rule,
    pub(super) rules: BTreeMap<String, Rule>,
    /// Keys whose rule was declared here and is not yet known to the node.
    pub(super) declared: BTreeSet<String>,
    pub(super) state: State,
    /// The last edit that the node has seen, as far as the copy knows.
    pub(super) was: Option<Tip>,
    /// Earlier values of `was`, the newest last. They reveal a node that was restored from an older backup.
    pub(super) past: Vec<Tip>,
    /// Own edits with a number since then. Removals have none.
    pub(super) traces: Vec<Tip>,
    /// How many edits were ever made here, including removals.
    pub(super) made: u64,
    /// How many of these edits the node has seen, as far as the copy knows. At most `made`.
    pub(super) heard: u64,
}

impl DocCopy {
    /// Makes an empty copy of `doc`.
    ///
    /// `actor` is `AGENT@PLACE`, such as `heron@laptop`: the agent that will synchronise the copy, and a place name that no other copy of this agent ever uses.
    /// Any other form is refused as `invalid`.
    pub fn new(doc: &str, actor: &str) -> Result<DocCopy, Error> {
        let whole =
            actor.split_once('@').is_some_and(|(agent, place)| !agent.is_empty() && !place.is_empty());
        if !whole || actor.len() > ACTOR_MAX || actor.chars().any(char::is_control) {
            return Err(refusal(
                "invalid",
                format!("`{actor}` is not a valid name for a copy; use AGENT@PLACE, such as `heron@laptop`"),
            ));
        }
        Ok(DocCopy {
            doc: doc.to_owned(),
            actor: actor.to_owned(),
            id: None,
            rule: Rule::Last,
            rules: BTreeMap::new(),
            declared: BTreeSet::new(),
            state: State::default(),
            was: None,
            past: Vec::new(),
            traces: Vec::new(),
            made: 0,
            heard: 0,
        })
    }

    /// The name of the doc.
    pub fn doc(&self) -> &str {
        &self.doc
    }

    /// The name under which this copy edits, `AGENT@PLACE`.
    pub fn actor(&self) -> &str {
        &self.actor
    }

    /// The merged state of this copy.
    pub fn state(&self) -> &State {
        &self.state
    }

    /// The digest of the state. Two copies, or a copy and the node, have the same digest when they have the same edits.
    pub fn digest(&self) -> String {
        self.state.digest().into()
    }

    /// How many own edits the node has not seen, as far as the copy knows. Writes and removals count once each if they changed something.
    pub fn pending(&self) -> u64 {
        self.made.saturating_sub(self.heard)
    }

    /// The merge rule of a key.
    pub fn rule(&self, key: &str) -> Rule {
        self.rules.get(key).copied().unwrap_or(self.rule)
    }

    /// Sets the merge rule of a key that has no value here. The next [`sync`](super::Docs::sync) sends it to the node, whose own rule takes precedence if it has one.
    pub fn declare(&mut self, key: &str, rule: Rule) -> Result<(), Error> {
        check_key(key)?;
        if self.rule(key) != rule && self.state.entries_of(key).next().is_some() {
            let detail =
                format!("`{key}` has a value and merges by `{}`; remove the key first", self.rule(key));
            return Err(refusal("conflict", detail));
        }
        self.rules.insert(key.to_owned(), rule);
        self.declared.insert(key.to_owned());
        Ok(())
    }

    /// Writes a key by its rule: adds to a `sum`, adds an element to a `set`, replaces the value under `last`.
    pub fn write(&mut self, key: &str, value: &Value) -> Result<(), Error> {
        self.write_at(key, value, now())
    }

    /// Writes a key at a given time in milliseconds since 1970.
    pub fn write_at(&mut self, key: &str, value: &Value, ms: u64) -> Result<(), Error> {
        let value = text(value)?;
        self.edit(key, Change::Write(&value), ms)
    }

    /// Removes one value of a key, or all its values, as far as this copy knows them.
    pub fn remove(&mut self, key: &str, value: Option<&Value>) -> Result<(), Error> {
        let value = value.map(text).transpose()?;
        self.edit(key, value.as_deref().map_or(Change::Clear, Change::Drop), now())
    }

    fn edit(&mut self, key: &str, change: Change<'_>, ms: u64) -> Result<(), Error> {
        check_key(key)?;
        let rule = self.rule(key);
        // Finding the latest stamp takes a scan of the whole state.
        let clock = if rule.is_stamped() { self.state.clock() } else { Stamp::default() };
        let stamp = clock.next(Millis(ms));
        let delta = self.state.edit(&self.actor, key, rule, change, stamp).map_err(refused)?;
        self.trace(&delta);
        self.made += u64::from(!delta.seen().is_empty());
        Ok(())
    }

    /// Applies the result of a [`sync`](super::Docs::sync) that began with `before`. Edits made during the sync stay pending until the next one.
    ///
    /// Refused as a `conflict`, with nothing changed, when this copy did not develop from `before` by edits.
    pub(super) fn adopt(&mut self, before: &DocCopy, synced: &DocCopy) -> Result<(), Error> {
        let one = |copy: &DocCopy| (copy.doc.clone(), copy.actor.clone(), copy.id, copy.was);
        if one(self) != one(before) || !self.traces.starts_with(&before.traces) || self.made < before.made {
            let detail = format!(
                "the file of `{}` was replaced during the sync and was not changed; sync again",
                before.actor
            );
            return Err(refusal("conflict", detail));
        }
        self.state.join(&synced.state).map_err(refused)?;
        let own = std::mem::replace(&mut self.rules, synced.rules.clone());
        let declared = std::mem::replace(&mut self.declared, synced.declared.clone());
        // The node does not know the rules that were declared during the sync.
        for key in declared.difference(&before.declared) {
            self.declared.insert(key.clone());
            self.rules.insert(key.clone(), own.get(key).copied().unwrap_or(self.rule));
        }
        (self.rule, self.id, self.was, self.heard) = (synced.rule, synced.id, synced.was, synced.heard);
        self.past = synced.past.clone();
        let told = before.traces.len().saturating_sub(synced.traces.len());
        self.traces.drain(..told);
        Ok(())
    }

    /// Records the last edit that the node has seen.
    pub(super) fn remember(&mut self, was: Option<Tip>) {
        if let Some(before) = self.was.filter(|_| self.was != was) {
            self.past.push(before);
            self.past.drain(..self.past.len().saturating_sub(PAST_MAX));
        }
        self.was = was;
    }

    /// Whether this tip shows a node that had later edits of this copy and lost them in a restore.
    pub(super) fn shows_restore(&self, tip: Option<Tip>) -> bool {
        let Some((newest, _)) = self.was else { return false };
        match tip {
            None => true,
            // A tip that is too old to be remembered is accepted.
            Some((n, trace)) => n < newest && self.past.iter().all(|past| past.0 != n || past.1 == trace),
        }
    }

    /// Adds own edits to the running hash.
    fn trace(&mut self, delta: &State) {
        for (dot, _) in delta.entries() {
            let before = self.traces.last().or(self.was.as_ref()).map_or(0, |tip| tip.1);
            let mut hasher = blake3::Hasher::new();
            hasher.update(&before.to_le_bytes()).update(delta.text().as_bytes());
            let mut first = [0; 8];
            first.copy_from_slice(&hasher.finalize().as_bytes()[..8]);
            self.traces.push((dot.n, u64::from_le_bytes(first) >> 12));
        }
    }

    /// Reads a key by its rule. Without a value this is `null`, 0, an empty list or false.
    pub fn read(&self, key: &str) -> Value {
        serde_json::from_str(&self.state.read(key, self.rule(key))).unwrap_or_default()
    }

    /// Every key that has a value or a declared rule, with its value.
    pub fn values(&self) -> Vec<(String, Value)> {
        let keys: BTreeSet<&str> = self.rules.keys().map(String::as_str).chain(self.state.keys()).collect();
        keys.into_iter().map(|key| (key.to_owned(), self.read(key))).collect()
    }

    /// Merges the state of another copy, without a node. The other copy has to send its own edits to the node itself.
    pub fn join(&mut self, other: &State) -> Result<(), Error> {
        self.state.join(other).map_err(refused)
    }

    /// Gives new timestamps to own edits that the node has not seen and that lie in the future, and returns their number. Use it after a clock that was ahead has been corrected.
    pub fn stamp_anew(&mut self) -> usize {
        self.stamp_anew_at(now())
    }

    /// Does the same with a given time in milliseconds since 1970.
    pub fn stamp_anew_at(&mut self, ms: u64) -> usize {
        let heard = self.was.map_or(0, |tip| tip.0);
        let ahead = |actor: &str, n: u64, stamp: Option<Stamp>| {
            actor == self.actor && n > heard && stamp.is_some_and(|stamp| stamp.ms > ms)
        };
        let (mut wrong, mut clock) = (Vec::new(), Stamp::default());
        for (dot, entry) in self.state.entries() {
            match ahead(&dot.actor, dot.n, entry.stamp) {
                true => wrong.push((dot.clone(), entry.clone())),
                false => clock = clock.max(entry.stamp.unwrap_or_default()),
            }
        }
        let count = wrong.len();
        for (mut dot, mut entry) in wrong {
            clock = clock.next(Millis(ms));
            let mut delta = State::default();
            delta.see(&dot.actor, dot.n, dot.n);
            dot.n = self.state.seen().last(&self.actor) + 1;
            entry.stamp = Some(clock);
            delta.put(dot, entry);
            // The delta contains only own ids, and the new one is unused.
            if self.state.join(&delta).is_ok() {
                self.trace(&delta);
            }
        }
        count
    }

    /// Writes the copy as JSON text for [`DocCopy::parse`].
    pub fn text(&self) -> String {
        let tip = |(n, trace): &Tip| json!({"n": n, "trace": trace});
        let rules: Map<String, Value> =
            self.rules.iter().map(|(key, rule)| (key.clone(), json!(rule.word()))).collect();
        let state: Value = serde_json::from_str(&self.state.text()).unwrap_or_default();
        let copy = json!({
            "doc": self.doc,
            "actor": self.actor,
            "id": self.id,
            "rule": self.rule.word(),
            "rules": rules,
            "declared": self.declared,
            "was": self.was.as_ref().map(tip),
            "past": self.past.iter().map(tip).collect::<Vec<_>>(),
            "traces": self.traces.iter().map(tip).collect::<Vec<_>>(),
            "edits": {"made": self.made, "heard": self.heard},
            "state": state,
        });
        format!("{copy:#}\n")
    }

    /// Reads the text that [`DocCopy::text`] wrote.
    pub fn parse(text: &str) -> Result<DocCopy, Error> {
        let wrong = |what: &str| {
            refusal(
                "invalid",
                format!("this is not a copy of a doc: {what}; restore the file, or create a new copy"),
            )
        };
        let copy: Value = serde_json::from_str(text).map_err(|error| wrong(&error.to_string()))?;
        let word = |name: &str| copy[name].as_str().ok_or_else(|| wrong(&format!("`{name}` is missing")));
        let rule = |value: &Value| {
            let word = value.as_str().unwrap_or_default();
            rule_named(value).ok_or_else(|| wrong(&format!("`{word}` is not a merge rule")))
        };
        let tip = |value: &Value| match (value["n"].as_u64(), value["trace"].as_u64()) {
            (Some(n), Some(trace)) => Ok((n, trace)),
            _ => Err(wrong("the record of synchronised edits is damaged")),
        };
        let list = |name: &str| copy[name].as_array().into_iter().flatten();
        let mut read = DocCopy::new(word("doc")?, word("actor")?)?;
        read.id = copy["id"].as_u64();
        read.rule = rule(&copy["rule"])?;
        for (key, value) in copy["rules"].as_object().into_iter().flatten() {
            read.rules.insert(key.clone(), rule(value)?);
        }
        read.declared = list("declared").filter_map(Value::as_str).map(str::to_owned).collect();
        read.was = Some(&copy["was"]).filter(|was| !was.is_null()).map(tip).transpose()?;
        read.past = list("past").map(tip).collect::<Result<_, _>>()?;
        read.traces = list("traces").map(tip).collect::<Result<_, _>>()?;
        read.made = copy["edits"]["made"].as_u64().unwrap_or(read.traces.len() as u64);
        read.heard = copy["edits"]["heard"].as_u64().unwrap_or(0);
        read.state = State::parse(&copy["state"].to_string()).map_err(refused)?;
        Ok(read)
    }
}

fn check_key(key: &str) -> Result<(), Error> {
    if key.is_empty() || key.len() > KEY_MAX || key.chars().any(char::is_control) {
        return Err(refusal(
            "invalid",
            format!(
                "a key takes 1 to {KEY_MAX} bytes without control characters; this one has {}",
                key.len()
            ),
        ));
    }
    Ok(())
}

fn text(value: &Value) -> Result<String, Error> {
    canonical(&value.to_string())
        .map_err(|wrong| refusal("invalid", format!("the value has no canonical form: {wrong}")))
}

/// The wall clock in milliseconds since 1970; 0 when it is set to an earlier time.
fn now() -> u64 {
    SystemTime::now().duration_since(UNIX_EPOCH).map_or(0, |since| since.as_millis() as u64)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn copy(actor: &str) -> DocCopy {
        let mut copy = DocCopy::new("d", actor).unwrap();
        copy.declare("tokens", Rule::Sum).unwrap();
        copy.declare("done", Rule::Set).unwrap();
        copy
    }

    #[test]
    fn two_copies_merge_to_the_same_state_in_either_order() {
        let (mut heron, mut wren) = (copy("heron@laptop"), copy("wren@phone"));
        heron.write("tokens", &json!(40)).unwrap();
        heron.write("done", &json!("a.rs")).unwrap();
        wren.write("tokens", &json!(2)).unwrap();
        wren.write("done", &json!("b.rs")).unwrap();
        let before = heron.state().clone();
        heron.join(wren.state()).unwrap();
        wren.join(&before).unwrap();
        assert_eq!(heron.digest(), wren.digest());
        assert_eq!(heron.values(), [("done".into(), json!(["a.rs", "b.rs"])), ("tokens".into(), json!(42))]);
        assert_eq!((heron.pending(), wren.pending()), (2, 2));
    }

    #[test]
    fn a_copy_survives_its_text_and_other_text_is_refused() {
        let mut heron = copy("heron@laptop");
        heron.write("title", &json!({"b": 1, "a": "é\n"})).unwrap();
        heron.remove("title", None).unwrap();
        heron.was = Some((1, 77));
        heron.id = Some(3);
        assert_eq!(DocCopy::parse(&heron.text()).unwrap(), heron);
        let error = DocCopy::parse("{\"doc\":\"d\"}").unwrap_err();
        assert!(error.to_string().contains("`actor` is missing"), "{error}");
    }

    #[test]
    fn each_edit_that_changes_something_is_pending_once() {
        let mut heron = copy("heron@laptop");
        heron.declare("on", Rule::Flag).unwrap();
        for (value, pending) in [(json!(true), 1), (json!(false), 2), (json!(false), 2)] {
            heron.write("on", &value).unwrap();
            assert_eq!(heron.pending(), pending, "{value}");
        }
        heron.write("done", &json!("a.rs")).unwrap();
        heron.remove("done", Some(&json!("b.rs"))).unwrap();
        assert_eq!(heron.pending(), 3, "b.rs was not in the set");
        heron.remove("done", Some(&json!("a.rs"))).unwrap();
        assert_eq!(heron.pending(), 4);
    }

    #[test]
    fn edits_made_during_a_sync_stay_pending() {
        let mut file = copy("heron@laptop");
        file.write("tokens", &json!(1)).unwrap();
        file.write("done", &json!("a.rs")).unwrap();
        let before = file.clone();
        // The node has seen both edits, and sent one of wren.
        let (mut synced, mut wren) = (before.clone(), copy("wren@phone"));
        wren.write("tokens", &json!(10)).unwrap();
        synced.join(wren.state()).unwrap();
        synced.rules.insert("best".into(), Rule::Max);
        (synced.was, synced.heard) = (synced.traces.last().copied(), synced.made);
        synced.traces.clear();
        synced.declared.clear();
        // During the sync, in the file:
        file.write("tokens", &json!(100)).unwrap();
        file.remove("done", Some(&json!("a.rs"))).unwrap();
        file.declare("worst", Rule::Min).unwrap();
        file.write("worst", &json!(3)).unwrap();
        let meanwhile = file.clone();
        file.adopt(&before, &synced).unwrap();
        assert_eq!(
            (file.read("tokens"), file.read("done"), file.read("worst")),
            (json!(111), json!([]), json!(3))
        );
        assert_eq!((file.pending(), file.was, &file.traces[..]), (3, synced.was, &meanwhile.traces[2..]));
        assert_eq!((file.rule("best"), file.rule("worst")), (Rule::Max, Rule::Min));
        assert_eq!(file.declared.iter().collect::<Vec<_>>(), ["worst"]);
        // An interrupted sync: the node has seen nothing new, but its edits have arrived.
        let (mut file, mut broken) = (meanwhile.clone(), before.clone());
        broken.join(wren.state()).unwrap();
        file.adopt(&before, &broken).unwrap();
        assert_eq!((file.read("tokens"), file.pending(), &file.traces), (json!(111), 5, &meanwhile.traces));
        // Another file under the same path.
        for mut other in [copy("heron@desk"), copy("heron@laptop")] {
            let was = other.clone();
            assert!(other.adopt(&before, &synced).unwrap_err().is("conflict"));
            assert_eq!(other, was);
        }
    }

    #[test]
    fn a_value_that_does_not_fit_the_rule_is_refused_as_by_the_node() {
        let mut heron = copy("heron@laptop");
        for (key, value, code) in [
            ("tokens", json!("many"), "invalid"),
            ("title", json!(1.5), "invalid"),
            ("title", json!("x".repeat(1_023)), "invalid"),
            ("", json!(1), "invalid"),
            ("tokens", json!(1u64 << 52), "exhausted"),
        ] {
            let error = heron.write(key, &value).unwrap_err();
            assert!(error.is(code), "{key} {value}: {error}");
        }
        heron.write("tokens", &json!(1)).unwrap();
        assert!(heron.declare("tokens", Rule::Max).unwrap_err().is("conflict"));
        for actor in ["heron", "@laptop", "heron@", "he\nron@laptop"] {
            assert!(DocCopy::new("d", actor).unwrap_err().is("invalid"), "{actor}");
        }
    }

    #[test]
    fn edits_from_the_future_get_new_timestamps() {
        let mut heron = copy("heron@laptop");
        heron.declare("log", Rule::Append).unwrap();
        heron.write_at("title", &json!("early"), 1_000).unwrap();
        heron.write_at("log", &json!("one"), 9_000_000).unwrap();
        heron.write_at("log", &json!("two"), 1_000).unwrap();
        assert!(heron.state().clock().ms >= 9_000_000, "a stamp is later than all that the copy knew");
        assert_eq!(heron.stamp_anew_at(2_000), 2);
        assert_eq!(heron.state().clock().ms, 2_000);
        assert_eq!((heron.read("title"), heron.read("log")), (json!("early"), json!(["one", "two"])));
        assert_eq!(heron.stamp_anew_at(2_000), 0);
        assert_eq!(heron.pending(), 3, "the same edits, under other numbers");
    }
}
