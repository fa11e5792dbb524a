//! Checks that copies of docs and of texts merge in the same way in every SDK, with random histories and edits.
//!
//! A history has three copies of a doc and 5 to 40 steps. Each SDK runs the same histories from the same random numbers (Knuth's MMIX generator) and hashes the texts of the copies.
//! `sdk/histories.txt` has the hashes of 10,000 histories, a line for each hundred. This test compares the first line; with `SYNOD_LONG=1` it compares all. `UPDATE_GOLDENFILES=1` records them.
//! The same program is in `sdk/python/tests/test_merge.py` and `sdk/typescript/test/merge.test.js`.
//!
//! `sdk/edits.txt` has pairs of edits of one text: a JSON object per line, where a number retains, a negative one deletes, and a text is inserted.
//! All characters have one UTF-16 code unit, so that lengths are the same in every language.

// Tests read the environment.
#![allow(clippy::disallowed_methods)]

use serde_json::{Value, json};
use synod_client::{DocCopy, Edit, Rule, Step};
use synod_rig::random::Dice;
use synod_values::edit::transform;

const HISTORIES: u64 = 10_000;
const PER_LINE: u64 = 100;

fn value(rule: Rule, random: &mut Dice) -> Value {
    let n = random.below(41) as i64 - 20;
    match rule {
        Rule::Count | Rule::Sum | Rule::Max | Rule::Min => json!(n),
        Rule::Flag => json!(n > 0),
        _ => match n.rem_euclid(5) {
            0 => json!("a"),
            1 => json!("é😀\n"),
            2 => json!([1, 2, {"b": 1, "a": null}]),
            3 => json!(null),
            _ => json!(n),
        },
    }
}

/// The texts of all copies at the end of a history.
fn history(seed: u64) -> String {
    let mut random = Dice(seed);
    let mut copies: Vec<DocCopy> = ["heron@laptop", "wren@phone", "robin@😀"]
        .iter()
        .map(|actor| DocCopy::new("d", actor).unwrap())
        .collect();
    for copy in &mut copies {
        Rule::ALL.iter().for_each(|rule| copy.declare(rule.word(), *rule).unwrap());
    }
    let mut refused = String::new();
    for _ in 0..5 + random.below(36) {
        let (at, what) = (random.below(3) as usize, random.below(10));
        let rule = Rule::ALL[random.below(9) as usize];
        let value = value(rule, &mut random);
        let (ms, other) = (1_000 + random.below(50), copies[random.below(3) as usize].state().clone());
        let done = match what {
            0..6 => copies[at].write_at(rule.word(), &value, ms),
            6 => copies[at].remove(rule.word(), Some(&value)),
            7 => copies[at].remove(rule.word(), None),
            _ => copies[at].join(&other),
        };
        refused += done.as_ref().err().and_then(|error| error.code()).unwrap_or("-");
    }
    copies
        .iter()
        .map(|copy| copy.text() + &json!(copy.values()).to_string() + &copy.digest())
        .collect::<String>()
        + &refused
}

#[test]
fn histories_end_as_recorded() {
    let is_long = std::env::var_os("SYNOD_LONG").is_some();
    let is_new = std::env::var_os("UPDATE_GOLDENFILES").is_some();
    let lines = if is_long || is_new { HISTORIES / PER_LINE } else { 1 };
    let line = |n: u64| {
        let texts: String = (n * PER_LINE..(n + 1) * PER_LINE).map(history).collect();
        let digest = ring::digest::digest(&ring::digest::SHA256, texts.as_bytes());
        synod_values::hex::hex(digest.as_ref())
    };
    let now: Vec<String> = (0..lines).map(line).collect();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../sdk/histories.txt");
    if is_new {
        std::fs::write(path, now.join("\n") + "\n").unwrap();
    }
    let recorded = std::fs::read_to_string(path).unwrap();
    assert_eq!(now, recorded.lines().take(now.len()).collect::<Vec<_>>());
}

/// An edit of a text with this many characters.
fn edit(random: &mut Dice, mut left: u64) -> Edit {
    let steps = (0..random.below(6)).map(|_| {
        let (what, n) = (random.below(3), random.below(left.min(4) + 1));
        left -= if what == 0 { 0 } else { n };
        match what {
            0 => Step::Insert(text(random, 3).into()),
            1 => Step::Retain(n),
            _ => Step::Delete(n),
        }
    });
    steps.collect()
}

fn text(random: &mut Dice, limit: u64) -> String {
    (0..random.below(limit)).map(|_| ['a', 'b', 'é', '\n', '漢'][random.below(5) as usize]).collect()
}

fn steps(edit: &Edit) -> Value {
    let steps = edit.steps().iter().map(|step| match step {
        Step::Retain(n) => json!(n),
        Step::Insert(new) => json!(**new),
        Step::Delete(n) => json!(-(*n as i64)),
    });
    steps.collect()
}

#[test]
fn edits_of_texts_are_transformed_as_recorded() {
    let mut random = Dice(20);
    let pair = |_| {
        let text = text(&mut random, 12);
        let length = text.chars().count() as u64;
        let (one, two) = (edit(&mut random, length), edit(&mut random, length));
        let (one_later, two_later) = transform(&one, &two);
        let both = one.compose(&two_later);
        let names = ["one", "two", "one_later", "two_later", "both"];
        let edits = [&one, &two, &one_later, &two_later, &both].map(steps);
        let edits: serde_json::Map<_, _> = names.map(str::to_owned).into_iter().zip(edits).collect();
        json!({"text": text, "edits": edits}).to_string()
    };
    let now: String = (0..500).map(pair).map(|line| line + "\n").collect();
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../sdk/edits.txt");
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(path, &now).unwrap();
    }
    assert_eq!(now, std::fs::read_to_string(path).unwrap());
}
