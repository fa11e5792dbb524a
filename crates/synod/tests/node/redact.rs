//! Redacted data is removed from all files, before and after checkpoints, restarts and faults, and the log still folds.

use super::bed::*;
use crate::common::{files, work_until};
use std::path::Path;
use synod_core::fold::Fold;
use synod_core::ids::Index;
use synod_log::logs::disk::Viewer;
use synod_log::{Position, Read};

const SECRETS: [&str; 4] =
    ["the-secret-of-the-task", "the-secret-value", "the-secret-letter", "the-secret-result"];

/// The files below a directory that contain this text.
pub fn holding(dir: &Path, bytes: &str) -> Vec<String> {
    let name = |path: std::path::PathBuf| path.strip_prefix(dir).unwrap().display().to_string();
    files(dir).into_iter().filter(|path| crate::common::file_holds(path, bytes)).map(name).collect()
}

/// Writes values until a checkpoint has been made. They replace each other, so that state and checkpoints do not grow.
pub fn until_checkpoint(bed: &Bed) {
    let made = bed.space().status().checkpoints_made;
    let mut written = 0;
    patiently(|| {
        // First write more bytes than any checkpoint here has, which triggers the next one; then only a little until it is made.
        let value = "x".repeat(if written < ENOUGH { 20_000 } else { 20 });
        let put = |n| format!(r#"{{"key":"filler-{n}","value":"{value}"}}"#);
        let burst: Vec<_> = (0..8).map(|n| send(&bed.space(), "wren", None, "kv.put", &put(n))).collect();
        written += burst.len() * value.len();
        burst.into_iter().for_each(|pending| drop(shown(pending.wait())));
        bed.space().status().checkpoints_made > made
    });
}

/// Number of bytes after which a checkpoint is due, regardless of the size of the previous one.
const ENOUGH: usize = 64 << 20;

/// Makes checkpoints until a condition holds, with idle time after each, because compaction only runs when nothing else is to do.
pub fn after_checkpoints(bed: &Bed, mut so: impl FnMut() -> bool) {
    let mut looks = 0;
    patiently(|| {
        if looks % LOOKS == 0 {
            until_checkpoint(bed);
        }
        looks += 1;
        so()
    });
}

/// Number of checks between two checkpoints.
const LOOKS: u64 = 40;

/// Stores a secret in each place and returns the indexes.
fn store_secrets(bed: &Bed) -> Vec<u64> {
    let pushed = bed.say("heron", "queue.push", &format!(r#"{{"queue":"q","body":"{}"}}"#, SECRETS[0]));
    let put = bed.say("heron", "kv.put", &format!(r#"{{"key":"k","value":"{}"}}"#, SECRETS[1]));
    let sent = bed.say("heron", "mail.send", &format!(r#"{{"to":"wren","body":"{}"}}"#, SECRETS[2]));
    let claimed = bed.say("heron", "queue.claim", r#"{"queue":"q"}"#);
    let claimed: serde_json::Value = serde_json::from_str(&claimed).unwrap();
    let finish = format!(
        r#"{{"task":{},"fence":{},"result":"{}"}}"#,
        claimed["tasks"][0]["task"], claimed["tasks"][0]["fence"], SECRETS[3]
    );
    let finished = bed.say("heron", "queue.finish", &finish);
    [pushed, put, sent, finished].iter().map(|reply| field_of(reply, "index")).collect()
}

fn redact(bed: &Bed, index: u64) {
    let said =
        bed.say("owner", "space.redact", &format!(r#"{{"index":{index},"reason":"its author asked"}}"#));
    assert_eq!(field_of(&said, "held"), 1, "{said}");
}

/// Checks a condition repeatedly with pauses, because the work is done by a thread with low priority.
pub fn patiently(mut so: impl FnMut() -> bool) {
    work_until(LONG * 6, "background work", || so().then_some(()));
}

fn erased(bed: &Bed) {
    patiently(|| {
        bed.ask("space.show", "{}");
        bed.space().status().erasures_under_way == 0
    });
    assert_eq!(bed.space().status().degraded, [""; 0]);
}

fn nowhere(bed: &Bed) {
    for secret in SECRETS {
        assert_eq!(holding(bed.dir.path(), secret), [""; 0], "{secret} is still on the disk");
    }
}

/// Queries report that the data was redacted.
fn queries_show_redaction(bed: &Bed) {
    for (query, json, word) in
        [("kv.get", r#"{"key":"k"}"#, "value_redacted"), ("queue.list", r#"{"queue":"q"}"#, "\"done\"")]
    {
        let shown = bed.ask(query, json);
        assert!(shown.contains(word), "{query}: {shown}");
        assert!(!SECRETS.iter().any(|secret| shown.contains(secret)), "{query}: {shown}");
    }
}

/// Checks that the log folds from its first entry to the outcomes of the live fold, and that all payloads match their hashes.
pub fn verifies(bed: &Bed) {
    // The node may add an entry between the query and the reading.
    patiently(|| has_outcomes_of_log(bed));
}

fn has_outcomes_of_log(bed: &Bed) -> bool {
    let shown: serde_json::Value = serde_json::from_str(&bed.ask("space.show", "{}")).unwrap();
    let mut viewer = Viewer::open(bed.dir.path().join("spaces/default/log")).unwrap();
    let (mut fold, mut next) = (Fold::new(), Position(1));
    loop {
        let Read::Entries(found) = viewer.read(next, 1 << 20).unwrap() else { panic!("trimmed") };
        let Some(last) = found.last() else { break };
        next = last.position.next();
        found.iter().for_each(|found| assert!(fold.apply(&found.entry).is_ok()));
    }
    shown["outcomes"] == synod_core::vote::hex(&fold.outcomes())
}

#[test]
fn redacted_data_is_removed_from_all_files() {
    for checkpoints in 0..3 {
        for restart in [false, true] {
            let mut bed = Bed::new();
            let indexes = store_secrets(&bed);
            (0..checkpoints).for_each(|_| until_checkpoint(&bed));
            if restart {
                bed.restart();
            }
            for secret in SECRETS {
                assert!(!holding(bed.dir.path(), secret).is_empty(), "{secret} was on the disk");
            }
            indexes.iter().for_each(|index| redact(&bed, *index));
            erased(&bed);
            nowhere(&bed);
            queries_show_redaction(&bed);
            verifies(&bed);
            bed.restart();
            erased(&bed);
            nowhere(&bed);
            queries_show_redaction(&bed);
            // It stays removed through the next checkpoint and restart.
            until_checkpoint(&bed);
            bed.restart();
            queries_show_redaction(&bed);
            nowhere(&bed);
            verifies(&bed);
            let recorded = bed
                .space()
                .recorded(Index(indexes[1]), |recorded| recorded.payload(0).unwrap().bytes.is_some());
            assert_eq!(recorded.unwrap(), Some(false));
        }
    }
}

#[test]
fn an_unfinished_redaction_is_continued_after_a_restart() {
    for checkpoint_after in [false, true] {
        let mut bed = Bed::new();
        let indexes = store_secrets(&bed);
        until_checkpoint(&bed);
        bed.logs.script.refuse_rewriting(true);
        indexes.iter().for_each(|index| redact(&bed, *index));
        patiently(|| bed.space().status().degraded.iter().any(|why| why.starts_with("redaction: ")));
        assert_eq!(bed.space().status().erasures_under_way, 4);
        // State and history hide the data at once, although the log still contains it.
        assert!(!holding(bed.dir.path(), SECRETS[0]).is_empty());
        queries_show_redaction(&bed);
        let shown = |bed: &Bed, index: u64| {
            let look =
                |recorded: &synod_core::history::Recorded<'_>| recorded.payload(0).unwrap().bytes.is_some();
            bed.space().recorded(Index(index), look).unwrap()
        };
        assert!(indexes.iter().all(|index| shown(&bed, *index) == Some(false)));
        if checkpoint_after {
            // The next start does not fold the command again: only the file `erasures` records the pending redaction.
            until_checkpoint(&bed);
        }
        bed.stop();
        assert!(!holding(bed.dir.path(), SECRETS[3]).is_empty());
        bed.logs.script.refuse_rewriting(false);
        bed.start();
        assert!(indexes.iter().all(|index| shown(&bed, *index) == Some(false)));
        erased(&bed);
        nowhere(&bed);
        queries_show_redaction(&bed);
        verifies(&bed);
    }
}

#[test]
fn a_repeated_request_is_erased_together_with_the_original() {
    let bed = Bed::new();
    let send = |nth: usize| {
        let push = format!(r#"{{"queue":"q","body":"{}"}}"#, SECRETS[nth]);
        shown(send(&bed.space(), "heron", Some(&format!("once-{nth}")), "queue.push", &push).wait());
        bed.space().index().0
    };
    // Other segments lie between them, and checkpoints have passed all.
    let [first, again] = [(); 2].map(|()| (send(0), send(1), until_checkpoint(&bed)));
    for index in [first.0, again.1] {
        bed.say("owner", "space.redact", &format!(r#"{{"index":{index},"reason":"its author asked"}}"#));
        erased(&bed);
    }
    assert_eq!(holding(bed.dir.path(), SECRETS[0]), [""; 0]);
    // State has a body by the index of its original.
    assert_eq!(holding(&bed.dir.path().join("spaces/default/log"), SECRETS[1]), [""; 0]);
    verifies(&bed);
}
