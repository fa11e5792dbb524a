//! `space.why`: explains the state of something in sentences that every client prints.
//!
//! ```text
//!   `871` · `heron` · `group:billing` ─▶ every matching kind ─▶ queries of the machines ─▶ sentences, next steps, facts
//! ```
//!
//! Each machine explains its own state. This module finds out what is asked about, and adds what needs several machines.
//! It queries with the caller's rights, so it shows nothing that the machines' own queries would not show.

mod agent;
mod state;
mod work;

use super::Fold;
use crate::codec::{Reader, Wire, put_bytes};
use crate::ids::{Millis, Serial};
use crate::machine::Scan;
use crate::machines::space::{Explained, Reasons, Replies, Why};
use crate::refusal::{self, Code, Refusal};
use crate::registry::Query;
use crate::rights::Principal;
use crate::span;
use crate::spec::Spec;
use std::cell::RefCell;

/// The beginning of the sentence with the result of a task. A client may replace it with more of the result.
pub const RESULT: &str = "its result is ";
/// The beginning of a sentence about a waiting request of an agent. A client may leave out its own.
pub const WAITS: &str = "it waits for ";

/// Explains the thing that a [`Subject`] names; `None` when it does not exist.
type Explain = fn(&mut Subject<'_>) -> Option<()>;

/// The kinds of things that can be asked about, in the order of the answer.
const KINDS: [(&str, Explain); 21] = [
    ("task", work::task),
    ("lock", state::lock),
    ("message", work::message),
    ("agent", agent::agent),
    ("queue", work::queue),
    ("key", state::key),
    ("group", state::group),
    ("topic", state::topic),
    ("journal", state::journal),
    ("blob", state::blob),
    ("upload", state::upload),
    ("election", work::election),
    ("schedule", work::schedule),
    ("pipeline", work::pipeline),
    ("doc", state::doc),
    ("text", state::text),
    ("ledger", state::ledger),
    ("auction", work::auction),
    ("ballot", work::ballot),
    ("item", work::item),
    ("job", work::job),
];

/// With `KINDS` itself, the unit tests would compile the queries of all machines.
const KIND_NAMES: [&str; KINDS.len()] = {
    let (mut names, mut n) = ([""; KINDS.len()], 0);
    while n < names.len() {
        (names[n], n) = (KINDS[n].0, n + 1);
    }
    names
};

/// The caller, and the first refusal that it met.
struct Asker<'f> {
    fold: &'f Fold,
    principal: &'f str,
    rights: &'f Principal,
    session: Option<Serial>,
    now: Millis,
    refused: RefCell<Option<Refusal>>,
}

/// The explanation of one thing.
struct Subject<'f> {
    asker: &'f Asker<'f>,
    name: &'f str,
    /// Whether the request named the kind; then the answer also reports that nothing exists.
    is_kind_given: bool,
    state: Option<Box<str>>,
    because: Vec<Box<str>>,
    next: Vec<Box<str>>,
    facts: Vec<u8>,
}

impl Fold {
    /// Answers `space.why`.
    pub(super) fn why(
        &self,
        principal: &str,
        rights: &Principal,
        why: &Why<'_>,
        answer: &mut Vec<u8>,
    ) -> Result<(), Refusal> {
        let (kind, name) = named(why.about);
        let asker = Asker {
            fold: self,
            principal,
            rights,
            session: why.session,
            now: why.now.unwrap_or(self.time()),
            refused: RefCell::default(),
        };
        let explained = |(of, explain): (&'static str, Explain), is_kind_given| {
            let mut subject = Subject {
                asker: &asker,
                name,
                is_kind_given,
                state: None,
                because: Vec::new(),
                next: Vec::new(),
                facts: Vec::new(),
            };
            explain(&mut subject).map(|()| (of, subject))
        };
        let matching = KINDS.into_iter().filter(|(of, _)| kind.is_none_or(|kind| kind == *of));
        let mut found: Vec<_> = matching.filter_map(|of| explained(of, kind.is_some())).collect();
        // A name that looks like a file can be locked, so the answer reports that it is free.
        if found.is_empty() && kind.is_none() && name.contains(['/', '*', '.']) {
            found.extend(explained(("lock", state::lock), true));
        }
        if found.is_empty() {
            return Err(asker
                .refused
                .take()
                .unwrap_or_else(|| nothing(why.about, kind, name, Serial(self.out.serial))));
        }
        let found = found.iter().map(|(kind, subject)| Explained {
            kind: (*kind).into(),
            name: name.into(),
            state: subject.state.clone(),
            because: subject.because.clone(),
            next: subject.next.clone(),
            facts: Replies(&subject.facts),
        });
        Reasons { found: found.collect() }.put(answer);
        Ok(())
    }
}

impl Subject<'_> {
    /// Queries a machine and adds the answer to the facts; `None` when the thing does not exist or the caller may not see it.
    ///
    /// Lists are read to their end, so that "holds nothing" is reported only when it is true.
    fn ask<T: for<'w> Wire<'w>>(&mut self, query: Query<'_>) -> Option<T> {
        let (spec, record) = (query.spec(), self.record(query, &Scan::whole())?);
        self.keep(spec, &record);
        T::get(&mut Reader::new(&record)).ok()
    }

    fn keep(&mut self, spec: &Spec, record: &[u8]) {
        self.facts.extend([spec.machine_tag, spec.tag]);
        put_bytes(&mut self.facts, record);
    }

    /// The same without adding it to the facts, and with the row limit of an ordinary query: for details that are optional.
    fn look<T: for<'w> Wire<'w>>(&self, query: Query<'_>) -> Option<T> {
        let record = self.record(query, &Scan::short())?;
        T::get(&mut Reader::new(&record)).ok()
    }

    fn record(&self, query: Query<'_>, scan: &Scan) -> Option<Vec<u8>> {
        let Asker { fold, principal, rights, refused, .. } = self.asker;
        let mut record = Vec::new();
        match fold.ask_under(principal, rights, query, scan, &mut record) {
            Ok(()) => return Some(record),
            // A missing or impossible name is a normal result here.
            Err(Refusal { code: Code::NotFound | Code::Invalid, .. }) => {}
            Err(refusal) => drop(refused.borrow_mut().get_or_insert(refusal)),
        }
        None
    }

    /// Takes over the explanation of a machine's own `why`.
    fn explain<B: Because + for<'w> Wire<'w>>(&mut self, query: Query<'_>) -> Option<()> {
        let (state, because, next) = self.ask::<B>(query)?.parts();
        self.state = state;
        self.because.extend(because);
        self.happens(next);
        Some(())
    }

    /// Reports the time of the next automatic change; does nothing for 0.
    fn happens(&mut self, next: Millis) {
        if next.0 > 0 {
            self.say(format!("the next deadline is {}", self.seen(next)));
        }
    }

    fn say(&mut self, sentence: impl Into<Box<str>>) {
        self.because.push(sentence.into());
    }

    fn then(&mut self, step: impl Into<Box<str>>) {
        self.next.push(step.into());
    }

    /// The number in the request, with or without a fence after it.
    fn number(&self) -> Option<Serial> {
        number(self.name)
    }

    /// A time relative to now.
    fn seen(&self, at: Millis) -> String {
        let now = self.asker.now;
        match at > now {
            true => format!("in {}", span::about(at.since(now))),
            false => format!("{} ago", span::about(now.since(at))),
        }
    }
}

/// The common parts of the machines' answers to their own `why`.
trait Because {
    /// The state, the sentences, and the time of the next automatic change.
    fn parts(self) -> (Option<Box<str>>, Vec<Box<str>>, Millis);
}

macro_rules! because {
    ($($machine:ident),*) => {$(
        impl Because for crate::machines::$machine::Because {
            fn parts(self) -> (Option<Box<str>>, Vec<Box<str>>, Millis) {
                (Some(self.state.to_string().into()), self.because, self.next)
            }
        }
    )*};
}
because!(queue, lock, mail, auction, ballot, pipeline);

/// Splits a kind, if there is one, from the name: `group:billing`, `task 871`, `lock #7`.
fn named(about: &str) -> (Option<&'static str>, &str) {
    let about = about.trim();
    let Some((front, name)) = about.split_once([':', ' ', '#']) else { return (None, about) };
    let (name, is_named) = (name.trim_start_matches([' ', '#']), about[front.len()..].starts_with(':'));
    let front = if front == "step" { "job" } else { front };
    let kind = KIND_NAMES.into_iter().find(|kind| *kind == front);
    // Names may contain spaces as well.
    match kind.filter(|_| is_named || number(name).is_some()) {
        Some(kind) if !name.is_empty() => (Some(kind), name),
        _ => (None, about),
    }
}

/// The number in `871` or `871@880`.
fn number(word: &str) -> Option<Serial> {
    let (number, fence) = word.split_once('@').unwrap_or((word, "0"));
    fence.parse::<u64>().ok().and(number.parse().ok()).map(Serial)
}

/// Refuses with the kinds that can be asked about. Numbers up to `used` were given to something.
fn nothing(about: &str, kind: Option<&str>, name: &str, used: Serial) -> Refusal {
    let kinds: Vec<&str> = KINDS.iter().map(|(kind, _)| *kind).collect();
    let (last, others) = kinds.split_last().expect("there are kinds");
    let kinds = format!("{} or {last}", others.join(", "));
    let why = match (kind, name.split_once(':')) {
        (Some(kind), _) => format!("no such {kind}"),
        (None, Some((front, _))) if !front.is_empty() && front.chars().all(|c| c.is_ascii_lowercase()) => {
            format!("`{front}` is not a kind, and no name matches; the kinds are {kinds}")
        }
        (None, _) if number(name).is_some_and(|number| Serial(0) < number && number <= used) => {
            "this number belonged to something that is no longer kept, such as a released lock, or it is a fence or a bid".to_owned()
        }
        (None, _) => format!("no {kinds} has this name or number"),
    };
    refusal::not_found(format!(
        "nothing found for `{about}`: {why}; search with: synod status, synod queue list, synod kv list"
    ))
}

/// A count with its noun.
fn many(n: u64, what: &str) -> String {
    match n {
        1 => format!("1 {what}"),
        n => format!("{n} {what}s"),
    }
}

/// Names, quoted and separated by commas.
fn names(names: &[Box<str>]) -> String {
    names.iter().map(|name| format!("`{name}`")).collect::<Vec<_>>().join(", ")
}

/// The beginning of a text, as one line.
fn brief(text: &str, max: usize) -> String {
    let line = |c: char| if c.is_control() { ' ' } else { c };
    let subject: String = text.chars().take(max).map(line).collect();
    if text.chars().nth(max).is_some() { subject + "…" } else { subject }
}

/// A word quoted for a shell.
fn shell(word: &str) -> String {
    let plain = |c: char| c.is_ascii_alphanumeric() || "/._-+:@%".contains(c);
    if word.chars().all(plain) { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_kind_may_stand_in_front() {
        for (about, kind, name) in [
            ("42", None, "42"),
            ("42@7", None, "42@7"),
            ("message:1", Some("message"), "1"),
            ("task 42@7", Some("task"), "42@7"),
            ("lock #3", Some("lock"), "3"),
            ("step 3", Some("job"), "3"),
            ("group: billing", Some("group"), "billing"),
            ("journal:order-1:a", Some("journal"), "order-1:a"),
            ("heron:1", None, "heron:1"),
            ("agent smith", None, "agent smith"),
            ("group:", None, "group:"),
            ("src/group:x", None, "src/group:x"),
        ] {
            assert_eq!(named(about), (kind, name), "{about}");
        }
        assert_eq!(
            ["42", "42@7", "src", "a@7"].map(number),
            [Some(Serial(42)), Some(Serial(42)), None, None]
        );
    }

    #[test]
    fn a_name_can_be_typed() {
        assert_eq!(["plans/today", "my plan", "it's"].map(shell), ["plans/today", "'my plan'", r"'it'\''s'"]);
    }
}
