//! Files that are missing, damaged or from another time: the node says what is lost before it goes on without it.

use crate::common::child::Said;
use crate::common::copy_all;
use crate::house::{House, until};
use serde_json::Value;
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};

/// Long enough for a few checkpoints and segments.
const MUCH: usize = 60;

/// Puts keys `PREFIX0`, `PREFIX1`, … of `bytes` each.
fn put(house: &House, prefix: &str, keys: usize, bytes: usize) {
    let value = format!("\"{}\"", "x".repeat(bytes));
    let commands = |from: usize| {
        let each = (from..keys.min(from + 4))
            .map(|n| format!(r#"{{"kv.put":{{"key":"{prefix}{n}","value":{value}}}}}"#));
        format!("[{}]", each.collect::<Vec<_>>().join(","))
    };
    for from in (0..keys).step_by(4) {
        let said = house.fed(&["txn", "-"], commands(from).as_bytes());
        assert_eq!(said.exit, 0, "{said:?}");
    }
}

fn keys(house: &House, prefix: &str) -> usize {
    house.json(&["kv", "list", prefix, "--limit", "1000", "--keys-only"])["keys"].as_array().unwrap().len()
}

fn space(house: &House) -> PathBuf {
    house.path().join("spaces/default")
}

fn segments(house: &House) -> Vec<PathBuf> {
    let files = fs::read_dir(space(house).join("log")).unwrap().map(|entry| entry.unwrap().path());
    let mut found: Vec<_> =
        files.filter(|path| path.extension().is_some_and(|end| end == "segment")).collect();
    found.sort();
    found
}

/// What a node says that does not start.
fn refuses(house: &House) -> String {
    let said = house.run(&["serve", "--http", ":0"]);
    assert_eq!(said.exit, 5, "{said:?}");
    said.err
}

/// Goes on as a person does who has no copy.
fn give_up(house: &House) -> Value {
    assert_eq!(house.run(&["repair", "log"]).exit, 2, "it says first what is lost");
    house.json(&["repair", "log", "--agreed"])
}

/// The repair is in the log, and nothing is left to repair.
fn is_on_record(house: &mut House) {
    let repaired = house.run(&["log", "export", "--verb", "space.repair"]);
    assert!(repaired.out.contains("gave up"), "{repaired:?}");
    assert_eq!(house.run(&["log", "verify"]).exit, 0);
    assert_eq!(house.stop(), Some(0));
    assert_eq!(house.json(&["repair", "log"])["gave_up"], Value::Null);
}

#[test]
fn a_missing_log_is_not_begun_anew_in_silence() {
    let mut house = House::open();
    put(&house, "old", MUCH, 30_000);
    assert_eq!(house.stop(), Some(0));
    let whole = tempfile::tempdir().unwrap();
    copy_all(house.path(), whole.path());
    let log = space(&house).join("log");
    type Harm = fn(&Path, &str) -> bool;
    let harms: [Harm; 2] = [|_, _| true, |_, name| name.ends_with(".segment")];
    for gone in harms {
        for entry in fs::read_dir(&log).unwrap().map(Result::unwrap) {
            if gone(&log, entry.file_name().to_str().unwrap()) {
                fs::remove_file(entry.path()).unwrap();
            }
        }
        let said = refuses(&house);
        assert!(said.contains("is missing") && said.contains("synod repair log"), "{said}");
        assert!(segments(&house).is_empty(), "nothing was begun in its place");
        fs::remove_dir_all(&log).unwrap();
        copy_all(&whole.path().join("spaces/default/log"), &log);
    }
    fs::remove_dir_all(&log).unwrap();
    assert!(refuses(&house).contains("is missing"));
    assert!(house.run(&["doctor"]).out.contains("synod restore"));
    give_up(&house);
    house.start();
    assert_eq!(keys(&house, ""), 0);
    put(&house, "new", MUCH, 30_000);
    assert_eq!(house.stop(), Some(0));
    house.start();
    assert_eq!((keys(&house, "old"), keys(&house, "new")), (0, MUCH));
    is_on_record(&mut house);
}

#[test]
fn an_older_log_is_not_taken_for_the_newest() {
    let mut house = House::open();
    put(&house, "mon", 40, 30_000);
    assert_eq!(house.stop(), Some(0));
    let monday = tempfile::tempdir().unwrap();
    copy_all(&space(&house).join("log"), monday.path());
    house.start();
    put(&house, "tue", MUCH, 30_000);
    assert_eq!(house.stop(), Some(0));
    fs::remove_dir_all(space(&house).join("log")).unwrap();
    copy_all(monday.path(), &space(&house).join("log"));
    let said = refuses(&house);
    assert!(said.contains("the log ends at index") && said.contains("restore the missing files"), "{said}");
    give_up(&house);
    house.start();
    assert_eq!((keys(&house, "mon"), keys(&house, "tue")), (40, 0));
    put(&house, "wed", MUCH, 30_000);
    assert_eq!(house.stop(), Some(0));
    house.start();
    assert_eq!((keys(&house, "mon"), keys(&house, "tue"), keys(&house, "wed")), (40, 0, MUCH));
    is_on_record(&mut house);
}

#[test]
fn a_log_of_another_space_does_not_fit() {
    let (mut one, mut other) = (House::open(), House::open());
    put(&one, "one", 40, 30_000);
    put(&other, "other", MUCH, 30_000);
    assert_eq!((one.stop(), other.stop()), (Some(0), Some(0)));
    fs::remove_dir_all(space(&one).join("log")).unwrap();
    copy_all(&space(&other).join("log"), &space(&one).join("log"));
    let said = refuses(&one);
    assert!(said.contains("was not made from this log"), "{said}");
    give_up(&one);
    fs::copy(other.path().join("token"), one.path().join("token")).unwrap();
    one.start();
    assert_eq!((keys(&one, "one"), keys(&one, "other")), (0, MUCH));
}

#[test]
fn a_missing_segment_is_named_wherever_it_stood() {
    let mut house = House::open();
    put(&house, "k", 160, 60_000);
    assert_eq!(house.stop(), Some(0));
    let all = segments(&house);
    assert!(all.len() >= 4, "{all:?}");
    for missing in [&all[0], &all[1], &all[all.len() - 1]] {
        let bytes = fs::read(missing).unwrap();
        fs::remove_file(missing).unwrap();
        let name = missing.file_name().unwrap().to_str().unwrap();
        let said = refuses(&house);
        assert!(said.contains(name) && said.contains("missing"), "{name}: {said}");
        fs::write(missing, bytes).unwrap();
    }
    // State is in the checkpoints: without the first segment only history is lost.
    fs::remove_file(&all[0]).unwrap();
    let gave_up = give_up(&house);
    assert!(gave_up["gave_up"].as_str().unwrap().contains("history"), "{gave_up}");
    house.start();
    assert_eq!(keys(&house, "k"), 160);
    is_on_record(&mut house);
}

#[test]
fn one_damaged_space_leaves_the_others_served() {
    let mut house = House::open();
    put(&house, "k", 40, 30_000);
    house.json(&["kv", "put", "here", "1", "--space", "other"]);
    assert_eq!(house.stop(), Some(0));
    let last = segments(&house).pop().unwrap();
    let mut bytes = fs::read(&last).unwrap();
    // In the payload of a frame that others follow.
    bytes[4096 + 200] ^= 1;
    fs::write(&last, &bytes).unwrap();
    let exported = house.run(&["log", "export"]);
    assert_eq!(exported.exit, 5, "the damage is said: {}", exported.err);
    let lines = exported.out.lines().count();
    assert!(lines > 5, "what lies before the damage is exported: {lines} lines");
    house.start();
    assert_eq!(house.json(&["kv", "get", "here", "--space", "other"])["value"], 1);
    let said = house.run(&["kv", "get", "k0"]);
    assert_eq!(said.exit, 4, "{said:?}");
    assert!(said.err.contains("its log is damaged") && said.err.contains("synod doctor"), "{said:?}");
    let status = house.run(&["status", "--space", "other"]);
    assert!(status.out.contains("`default` is not served"), "{status:?}");
    let copy = tempfile::tempdir().unwrap();
    let refused = house.run(&["backup", copy.path().to_str().unwrap()]);
    assert!(refused.exit == 5 && refused.err.contains("`default` is not served"), "{refused:?}");
    let mut other = House::empty();
    let restored = other.run(&["restore", copy.path().to_str().unwrap()]);
    assert!(restored.exit == 5 && restored.err.contains("lacks `default`"), "{restored:?}");
    other.start();
    assert_eq!(other.ask("kv get here --space other")["value"], 1, "a damaged space stops no other");
    let examined = house.run(&["doctor"]);
    assert!(examined.exit == 5 && examined.out.contains("synod repair log"), "{examined:?}");
    // The node does not serve it, so it can be repaired while the other spaces run.
    let gave_up = give_up(&house);
    let kept = PathBuf::from(gave_up["kept_in"].as_str().unwrap()).join(last.file_name().unwrap());
    assert!(fs::read(kept).unwrap() == bytes, "the damaged file is kept as it was");
    assert_eq!(house.stop(), Some(0));
    house.start();
    let left = keys(&house, "k");
    assert!(left > 0 && left < 40, "{left}");
    is_on_record(&mut house);
}

#[test]
fn a_lost_owner_token_is_replaced_with_one_command() {
    let mut house = House::open();
    house.json(&["kv", "put", "here", "1", "--space", "other"]);
    let token = house.path().join("token");
    let first = fs::read_to_string(&token).unwrap();
    // While the node runs it keeps its token.
    assert_eq!(house.json(&["repair", "token"])["at_next_start"], true);
    assert_eq!(house.json(&["kv", "get", "here", "--space", "other"])["value"], 1);
    assert_eq!(house.stop(), Some(0));
    house.start();
    let second = fs::read_to_string(&token).unwrap();
    assert_ne!(first, second);
    let hash = blake3::hash(b"another token").to_hex().to_string();
    house.json(&["space", "grant", "owner", "admin", "--token", &hash]);
    assert_eq!(house.stop(), Some(0));
    // The node starts with a token file that matches no principal, and reports that.
    house.start();
    let said = house.run(&["doctor"]);
    assert!(said.out.contains("synod repair token"), "{said:?}");
    assert_eq!(house.stop(), Some(0));
    let harms: [&dyn Fn(); 3] =
        [&|| (), &|| fs::remove_file(&token).unwrap(), &|| fs::write(&token, [0xff, 0xfe, b'x']).unwrap()];
    for harm in harms {
        harm();
        let said: Said = house.run(&["repair", "token"]);
        assert_eq!(said.exit, 0, "{said:?}");
        house.start();
        for space in ["default", "other"] {
            assert_eq!(house.json(&["space", "me", "--space", space])["principal"], "owner");
            let recorded = house.run(&["log", "export", "--verb", "space.repair", "--space", space]);
            assert!(recorded.out.contains("new token"), "{recorded:?}");
        }
        assert_eq!(house.stop(), Some(0));
    }
}

#[test]
fn nobody_else_reads_what_is_in_the_data_directory() {
    let mut house = House::empty();
    let spaces = house.path().join("spaces");
    fs::create_dir(&spaces).unwrap();
    fs::set_permissions(&spaces, fs::Permissions::from_mode(0o755)).unwrap();
    house.start();
    put(&house, "k", 160, 60_000);
    let mut seen = 0;
    let mut look = vec![house.path().to_owned()];
    while let Some(dir) = look.pop() {
        for entry in fs::read_dir(dir).unwrap().map(Result::unwrap) {
            // Files come and go while the node runs.
            let Ok(about) = entry.metadata() else { continue };
            let mode = about.permissions().mode() & 0o777;
            assert_eq!(mode, if about.is_dir() { 0o700 } else { 0o600 }, "{}", entry.path().display());
            look.extend(about.is_dir().then(|| entry.path()));
            seen += 1;
        }
    }
    assert!(seen > 10, "{seen} files");
}

#[test]
fn a_trimmed_log_without_a_readable_checkpoint_is_given_up_as_a_whole() {
    let mut house = House::open();
    house.json(&["space", "set", "retain_log_bytes", "200000"]);
    let first = segments(&house)[0].clone();
    until("a trimmed log", || {
        put(&house, "k", MUCH, 60_000);
        !first.exists()
    });
    assert_eq!(house.stop(), Some(0));
    for entry in fs::read_dir(space(&house).join("checkpoints")).unwrap() {
        let path = entry.unwrap().path();
        let mut bytes = fs::read(&path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 4;
        fs::write(path, bytes).unwrap();
    }
    assert!(house.run(&["doctor"]).out.contains("no checkpoint that has them can be read"));
    assert!(refuses(&house).contains("repair log"));
    assert!(give_up(&house)["gave_up"].as_str().unwrap().contains("the space starts empty"));
    house.start();
    assert_eq!(keys(&house, "k"), 0);
}

#[test]
fn verify_reports_a_damaged_first_segment_as_damage() {
    let mut house = House::open();
    for key in ["a", "b"] {
        house.ask(&format!("kv put {key} private"));
        house.ask("redact --containing private --reason asked --yes");
    }
    assert_eq!(house.stop(), Some(0));
    let first = &segments(&house)[0];
    let mut bytes = fs::read(first).unwrap();
    bytes[100] ^= 1;
    fs::write(first, bytes).unwrap();
    let said = house.run(&["log", "verify"]);
    assert!(said.exit == 5 && !said.err.contains("has no checkpoint"), "{said:?}");
}
