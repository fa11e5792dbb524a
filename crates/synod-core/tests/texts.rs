//! Tests texts with three writers who edit copies, lose answers, undo edits and set marks.
//!
//! Every inserted character is used once, so that the test can follow each one through all versions.

use crate::common::play::{array, games, number, pick, text};
use crate::common::{Who, World, request};
use proptest::prelude::*;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use synod_core::edit::{Draft, Edit, Step};

const AGENTS: [&str; 3] = ["heron", "wren", "robin"];

#[derive(Clone, Debug)]
enum Action {
    /// Edits the copy of a writer.
    Edit {
        who: usize,
        at: u64,
        delete: u64,
        insert: u64,
    },
    /// Sends an edit; the answer may be lost.
    Send {
        who: usize,
        is_lost: bool,
    },
    /// Receives up to this many versions, unless the answer to an edit is unknown.
    Receive {
        who: usize,
        count: usize,
    },
    Undo {
        who: usize,
        version: usize,
    },
    Mark {
        at: u64,
        length: u64,
    },
}

fn action() -> impl Strategy<Value = Action> {
    let who = 0..AGENTS.len();
    prop_oneof![
        6 => (who.clone(), 0..40_u64, 0..4_u64, 0..4_u64)
            .prop_map(|(who, at, delete, insert)| Action::Edit { who, at, delete, insert }),
        4 => (who.clone(), any::<bool>()).prop_map(|(who, is_lost)| Action::Send { who, is_lost }),
        3 => (who.clone(), 1..5_usize).prop_map(|(who, count)| Action::Receive { who, count }),
        1 => (who, 0..40_usize).prop_map(|(who, version)| Action::Undo { who, version }),
        1 => (0..40_u64, 0..9_u64).prop_map(|(at, length)| Action::Mark { at, length }),
    ]
}

/// A writer with a copy of the text.
struct Writer {
    copy: Draft,
    /// The version of the sent edit, once its answer came.
    own: Option<u64>,
    /// The number of the edit that is being sent.
    edits: u64,
}

struct Game {
    world: World,
    writers: Vec<Writer>,
    /// The next character that was never used.
    fresh: u32,
    /// The characters that each version removed and added.
    versions: BTreeMap<u64, (BTreeSet<char>, BTreeSet<char>)>,
    /// The text at each of them.
    texts: BTreeMap<u64, String>,
    /// The undone versions.
    undone: BTreeSet<u64>,
    /// Characters that an undo brought back. An edit made before their deletion no longer knows on which side of them it was.
    restored: BTreeSet<char>,
    /// Characters that have stood within the mark since it was set, and those outside.
    marked: (BTreeSet<char>, BTreeSet<char>),
}

fn edit(steps: &Value) -> Edit {
    let steps = steps.as_array().unwrap().iter().map(|step| match step["insert"].as_str() {
        Some(new) => Step::Insert(new.into()),
        None if step["delete"].is_null() => Step::Retain(number(&step["retain"])),
        None => Step::Delete(number(&step["delete"])),
    });
    steps.collect()
}

fn steps(edit: &Edit) -> Value {
    let steps = edit.steps().iter().map(|step| match step {
        Step::Retain(n) => json!({ "retain": n }),
        Step::Insert(new) => json!({ "insert": **new }),
        Step::Delete(n) => json!({ "delete": n }),
    });
    steps.collect()
}

impl Game {
    fn new() -> Game {
        let mut world = World::new();
        let content: String = ('a'..='p').collect();
        let created = world.call(Who::agent("heron"), "text.write", json!({"text": "t", "content": content}));
        let version = number(&created.unwrap()["version"]);
        let writer = || Writer { copy: Draft::new(&content, version), own: None, edits: 0 };
        let writers = (0..AGENTS.len()).map(|_| writer()).collect();
        Game {
            world,
            writers,
            fresh: 0x4e00,
            versions: BTreeMap::new(),
            texts: BTreeMap::new(),
            undone: BTreeSet::new(),
            restored: BTreeSet::new(),
            marked: Default::default(),
        }
    }

    fn text(&self) -> String {
        text(&self.world.asked("text.read", r#"{"text":"t"}"#)["content"])
    }

    fn act(&mut self, action: &Action) {
        match *action {
            Action::Edit { who, at, delete, insert } => {
                let copy = &mut self.writers[who].copy;
                let length = copy.text().len_chars() as u64;
                let at = at.min(length);
                let new: String = (0..insert).filter_map(|n| char::from_u32(self.fresh + n as u32)).collect();
                self.fresh += insert as u32;
                let steps =
                    [Step::Retain(at), Step::Insert(new.into()), Step::Delete(delete.min(length - at))];
                copy.edit(&steps.into_iter().collect()).unwrap();
            }
            Action::Send { who, is_lost } => self.send(who, is_lost),
            Action::Receive { who, count } => self.receive(who, count),
            Action::Undo { who, version } => {
                let versions: Vec<u64> = self.versions.keys().copied().collect();
                let Some(&version) = pick(&versions, version) else { return };
                let before = self.text();
                let asked = json!({"text": "t", "version": version});
                let undone = self.world.call(Who::agent(AGENTS[who]), "text.undo", &asked);
                let (_, added) = &self.versions[&version];
                let is_whole = added.iter().all(|c| before.contains(*c))
                    && pieces(&before, added) <= pieces(&self.texts[&version], added);
                if !is_whole && !self.undone.contains(&version) {
                    let refused = undone.unwrap_err();
                    assert!(refused.text.contains("was changed since"), "{refused}");
                    return;
                }
                if self.undone.contains(&version) {
                    undone.unwrap_err();
                    return;
                }
                // A version that was redone is undone through the one that redid it.
                self.undone.insert(version);
                let (removed, added) = self.versions[&version].clone();
                self.restored.extend(&removed);
                self.check_change(&before, &added, &removed);
                let newest = number(&undone.unwrap()["version"]);
                assert!(newest > version);
            }
            Action::Mark { at, length } => {
                let now: Vec<char> = self.text().chars().collect();
                let from = (at as usize).min(now.len());
                let to = (from + length as usize).min(now.len());
                let asked = json!({"text": "t", "mark": "m", "from": from, "to": to});
                self.world.run_as("owl", "text.mark", &asked);
                self.marked.0 = now[from..to].iter().copied().collect();
                self.marked.1 = now.iter().copied().filter(|c| !self.marked.0.contains(c)).collect();
            }
        }
    }

    fn send(&mut self, who: usize, is_lost: bool) {
        let before = self.text();
        let writer = &mut self.writers[who];
        let (base, shown) = (writer.copy.version(), writer.copy.text().to_string());
        // An answered edit is not sent again: its own version comes first.
        if writer.own.is_some() {
            return;
        }
        let Some(edit) = writer.copy.to_send().cloned() else { return };
        let key = format!("{who}.{}", writer.edits);
        let agent = Who { key: Some(&key), ..Who::agent(AGENTS[who]) };
        let asked = json!({"text": "t", "base": base, "steps": steps(&edit)});
        let known = number(&self.world.asked("text.read", r#"{"text":"t"}"#)["version"]);
        let version = number(&self.world.call(agent, "text.apply", &asked).unwrap()["version"]);
        if !is_lost {
            writer.own = Some(version);
        }
        if version <= known {
            return assert_eq!(self.text(), before, "an edit that is sent again is carried out once");
        }
        let change = self.world.asked("text.changes", json!({"text": "t", "since": known}));
        let change = moved_characters(&change, &before);
        self.check_change(&before, &change.0, &change.1);
        self.versions.insert(version, change);
        self.texts.insert(version, self.text());
        // What the writer saw has the same order in the text of all.
        let now = self.text();
        let is_common = |c: &char, other: &str| other.contains(*c) && !self.restored.contains(c);
        let common = |one: &str, two: &str| one.chars().filter(|c| is_common(c, two)).collect::<String>();
        assert_eq!(common(&now, &shown), common(&shown, &now), "{before:?}");
    }

    /// Checks that these characters went and came, that all others kept their order, and that the mark moved with its text.
    fn check_change(&mut self, before: &str, gone: &BTreeSet<char>, come: &BTreeSet<char>) {
        let now = self.text();
        let expected: String = before.chars().filter(|c| !gone.contains(c)).collect();
        let kept: String = now.chars().filter(|c| !come.contains(c)).collect();
        assert_eq!(kept, expected, "{before:?} became {now:?}");
        assert!(come.iter().all(|c| now.contains(*c)), "{come:?} came into {now:?}");
        self.marked.0.retain(|c| !gone.contains(c));
        self.marked.1.retain(|c| !gone.contains(c));
        let read = self.world.asked("text.read", r#"{"text":"t"}"#);
        for mark in read["marks"].as_array().unwrap() {
            let (from, to) = (number(&mark["from"]) as usize, number(&mark["to"]) as usize);
            for (at, c) in now.chars().enumerate() {
                let is_within = from <= at && at < to;
                assert!(
                    is_within || !self.marked.0.contains(&c),
                    "{c} left the mark {from}..{to} of {now:?}"
                );
                assert!(
                    !is_within || !self.marked.1.contains(&c),
                    "{c} came into the mark {from}..{to} of {now:?}"
                );
            }
        }
    }

    fn receive(&mut self, who: usize, count: usize) {
        let writer = &mut self.writers[who];
        // Without the answer, the copy could not tell its own version from others.
        if writer.copy.to_send().is_some() && writer.own.is_none() {
            return;
        }
        let asked = json!({"text": "t", "since": writer.copy.version(), "limit": count});
        for change in self.world.asked("text.changes", &asked)["changes"].as_array().unwrap() {
            let version = number(&change["version"]);
            let is_own = writer.own == Some(version);
            writer.copy.receive(version, &edit(&change["steps"]), is_own).unwrap();
            if is_own {
                (writer.own, writer.edits) = (None, writer.edits + 1);
                // The next edit may be sent now.
                return;
            }
        }
    }

    fn settle(&mut self) {
        for _ in 0..2 {
            for who in 0..AGENTS.len() {
                while self.writers[who].copy.is_ahead() {
                    self.send(who, false);
                    self.receive(who, 1_000);
                }
                self.receive(who, 1_000);
            }
        }
        for (who, writer) in self.writers.iter().enumerate() {
            assert_eq!(writer.copy.text().to_string(), self.text(), "the copy of {}", AGENTS[who]);
        }
    }
}

/// In how many pieces a text has these characters.
fn pieces(text: &str, of: &BTreeSet<char>) -> usize {
    text.split(|c| !of.contains(&c)).filter(|piece| !piece.is_empty()).count()
}

/// The characters that the newest version removed from a text, and those that it added.
fn moved_characters(changes: &Value, before: &str) -> (BTreeSet<char>, BTreeSet<char>) {
    let (mut gone, mut come, mut rest) = (BTreeSet::new(), BTreeSet::new(), before.chars());
    for step in array(&changes["changes"]).iter().flat_map(|change| change["steps"].as_array().unwrap()) {
        come.extend(text(&step["insert"]).chars());
        rest.by_ref().take(number(&step["retain"]) as usize).for_each(drop);
        gone.extend(rest.by_ref().take(number(&step["delete"]) as usize));
    }
    (gone, come)
}

proptest! {
    #![proptest_config(games(200))]

    #[test]
    fn three_writers_converge_and_lose_nothing(actions in prop::collection::vec(action(), 1..80)) {
        let mut game = Game::new();
        actions.iter().for_each(|action| game.act(action));
        game.settle();
        game.world.save_load();
        game.world.check_replay();
        game.world.asked("text.blame", r#"{"text":"t"}"#);
    }
}

#[test]
fn a_wide_edit_of_an_old_version_is_refused_instead_of_holding_up_the_space() {
    let mut world = World::new();
    let mut call = |verb: &str, fields: Value| world.call(Who::agent("heron"), verb, &fields);
    let numbered = |word: &str| (0..15_000).map(|n| format!("{word} {n}\n")).collect::<String>();
    let base =
        call("text.write", json!({"text": "t", "content": numbered("old")})).unwrap()["version"].take();
    let wide = call("text.write", json!({"text": "t", "base": base, "content": numbered("new")})).unwrap()["version"].take();
    // In one entry, because a debug build checks the whole text after each.
    let (who, dot) = (|| Who::agent("heron"), json!({"text": "t", "base": wide, "steps": [{"insert": "."}]}));
    world.entry(&[(); 250].map(|()| request(who(), "text.apply", &dot).unwrap()));
    let refusal = world.call(who(), "text.undo", json!({"text": "t", "version": wide})).unwrap_err();
    assert!(refusal.text.contains("edit its newest version"), "{refusal:?}");
}
