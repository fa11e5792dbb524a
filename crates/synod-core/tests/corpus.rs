//! Folds the logs of releases, and compares the digests with the recorded ones. `corpus/README.md` describes the files.
//!
//! A failure here means that existing spaces would be read differently.
//! Never record a file again to make a test pass: keep the old rule for the old fold version.

use crate::common::life::{Life, Seed};
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use synod_core::entry::{Entry, erase};
use synod_core::fold::{FOLD_VERSION, Fold};
use synod_core::rules::Rules;

/// The number of entries in a random life, apart from the first.
const STEPS: usize = 250;

#[test]
fn old_logs_come_to_the_same_digests() {
    if std::env::var_os("SYNOD_GOLDEN").is_some() {
        record();
    }
    for (name, digests) in digests() {
        assert_eq!(fold(&name, Fold::new(), &read(&name)), digests, "{name}");
    }
}

#[test]
fn old_checkpoints_and_the_rest_of_their_logs_come_to_the_same_digests() {
    for (name, digests) in digests() {
        let (entries, bytes) = (read(&name), std::fs::read(file(&name, "checkpoint")).unwrap());
        let half = Fold::load(&bytes).unwrap_or_else(|error| panic!("{name}.checkpoint: {error}"));
        assert!(half.save().0 == bytes, "{name}.checkpoint is saved with the same bytes");
        assert_eq!(fold(&name, half, &entries[entries.len() / 2..]), digests, "{name}");
    }
}

#[test]
fn old_logs_without_their_payloads_come_to_the_same_digests() {
    for (name, digests) in digests() {
        let thin = read(&name).into_iter().map(|bytes| erase(&bytes, |_| true).unwrap_or(bytes));
        assert_eq!(fold(&name, Fold::new(), &thin.collect::<Vec<_>>()), digests, "{name}");
    }
}

#[test]
fn every_log_has_digests_and_every_earlier_release_has_logs() {
    let files = std::fs::read_dir(folder()).unwrap().map(|file| file.unwrap().path());
    let logs: Vec<PathBuf> = files.filter(|path| path.extension().is_some_and(|it| it == "log")).collect();
    let names: Vec<String> = digests().into_keys().collect();
    assert_eq!(logs.len(), names.len(), "one line for each log");
    let version = |name: &String| Entry::parse(&read(name)[0]).unwrap().header.fold_version;
    for rules in Rules::ALL.into_iter().filter(|rules| *rules < Rules::NEWEST) {
        assert!(names.iter().any(|name| version(name) == rules.version()), "{rules:?}");
    }
}

/// Folds these entries, checks the invariants, and returns the digests.
fn fold(name: &str, mut fold: Fold, entries: &[Vec<u8>]) -> String {
    for bytes in entries {
        fold.apply(bytes).unwrap_or_else(|stop| panic!("{name}, index {}: {stop}", fold.index()));
    }
    fold.check();
    let [chain, outcomes, state] = [fold.chain(), fold.outcomes(), fold.save().1].map(blake3::Hash::from);
    format!("index {} chain {chain} outcomes {outcomes} state {state}", fold.index())
}

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/corpus")
}

fn file(name: &str, extension: &str) -> PathBuf {
    folder().join(format!("{name}.{extension}"))
}

fn digests() -> BTreeMap<String, String> {
    let text = std::fs::read_to_string(file("digests", "txt")).unwrap();
    text.lines().filter_map(|line| line.split_once(' ')).map(|(a, b)| (a.into(), b.into())).collect()
}

fn read(name: &str) -> Vec<Vec<u8>> {
    let bytes = std::fs::read(file(name, "log")).unwrap();
    let (mut rest, mut entries) = (&bytes[..], Vec::new());
    while let Some((len, tail)) = rest.split_first_chunk::<4>() {
        let (entry, tail) = tail.split_at(u32::from_le_bytes(*len) as usize);
        entries.push(entry.to_vec());
        rest = tail;
    }
    entries
}

/// Adds four random lives of the newest fold version, unless they exist.
fn record() {
    let mut digests = digests();
    for seed in 1..=4 {
        digests.entry(format!("v{FOLD_VERSION}-life-{seed}")).or_insert_with_key(|name| {
            let (mut life, mut dice) = (Life::default(), Seed(seed));
            (0..STEPS).for_each(|_| life.step(&dice.dice()));
            let log = &life.world.log;
            let framed = log.iter().map(|entry| [&(entry.len() as u32).to_le_bytes(), &entry[..]].concat());
            std::fs::write(file(name, "log"), framed.collect::<Vec<_>>().concat()).unwrap();
            let half = crate::common::replay(&log[..log.len() / 2]).unwrap();
            std::fs::write(file(name, "checkpoint"), half.save().0).unwrap();
            fold(name, Fold::new(), log)
        });
    }
    let lines: String = digests.iter().map(|(name, digests)| format!("{name} {digests}\n")).collect();
    std::fs::write(file("digests", "txt"), lines).unwrap();
}
