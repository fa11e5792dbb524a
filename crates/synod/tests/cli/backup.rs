//! Backups of a running node: they have every acknowledged write and no redacted payload, and a client that is ahead of a restored node gets an error.

use crate::common::child::Tested;
use crate::common::child::{Running, Said, search_path};
use crate::common::{block, file_holds, files};
use crate::house::{House, until};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::Stdio;
use std::sync::{Arc, Mutex};
use synod_client::{Run, Space};

/// Whether any file below `dir` holds these bytes.
fn holds(dir: &Path, text: &str) -> bool {
    files(dir).iter().any(|path| file_holds(path, text))
}

/// Every secret of [`work`] that a file below `dir` holds.
fn secrets(dir: &Path) -> BTreeSet<String> {
    let mut found = BTreeSet::new();
    for bytes in files(dir).into_iter().filter_map(|path| std::fs::read(path).ok()) {
        let text = String::from_utf8_lossy(&bytes);
        let each = text.split("secret-").skip(1).filter_map(|rest| rest.split_once("-of-heron."));
        found.extend(each.map(|(name, _)| format!("secret-{name}-of-heron.")));
    }
    found
}

/// A node made of the backup in `dir`, in a house of its own.
pub fn restored(dir: &Path) -> House {
    let mut house = House::empty();
    let said = house.run(&["restore", dir.to_str().unwrap()]);
    assert_eq!(said.exit, 0, "{said:?}");
    assert!(said.out.contains("budgets, rights and redactions are as of that time"), "{said:?}");
    assert!(said.out.contains("schedules that were due since then ask"), "{said:?}");
    house.start();
    house
}

#[test]
fn the_answer_to_a_lost_question_fits_no_new_one() {
    let (house, copy) = (House::open(), House::empty());
    let dir = copy.path().join("backup");
    let task = house.json(&["queue", "push", "orders"])["task"].to_string();
    house.json(&["backup", dir.to_str().unwrap()]);
    let ask = |house: &House, question: &str| {
        let fence =
            house.json(&["queue", "claim", "orders", "--as", "clerk"])["tasks"][0]["fence"].to_string();
        house.json(&["queue", "park", &task, &fence, question, "--as", "clerk"]);
        house.json(&["queue", "show", &task])["question_id"].to_string()
    };
    let lost = ask(&house, "600 euros?");
    let house = restored(&dir);
    let new = ask(&house, "9000 euros?");
    let answer = |id: &str| house.run(&["queue", "answer", &task, "yes", "--question-id", id]);
    assert!(answer(&lost).err.contains("was answered, withdrawn or has timed out"));
    assert_eq!(answer(&new).exit, 0);
}

#[test]
fn a_task_that_is_pushed_again_after_a_restore_does_not_pay_again_by_itself() {
    let (house, copy) = (House::open(), House::empty());
    let (dir, paid) = (copy.path().join("backup"), copy.path().join("paid"));
    let work = |house: &House| {
        let pay = format!("cat >> {}", paid.display());
        for (queue, script) in [("orders", r#"synod queue push pay "$(cat)""#), ("pay", &pay)] {
            let mut command = house.command(&["work", queue, "--drain", "--raw", "--", "sh", "-c", script]);
            assert!(command.env("PATH", search_path()).output().unwrap().status.success());
        }
        std::fs::read_to_string(&paid).unwrap().replace('\n', "")
    };
    house.ask("queue push orders a");
    house.ask("queue push late b");
    house.json(&["backup", dir.to_str().unwrap()]);
    assert_eq!(work(&house), "a");

    let house = restored(&dir);
    house.ask("queue claim late --as heron");
    house.ask("queue push pay b --as heron");
    assert_eq!(work(&house), "a");
    let question = house.ask("queue list fleet --state parked")["tasks"][0]["task"].to_string();
    let again = house.ask("queue list pay --state waiting --newest")["tasks"][0]["task"].to_string();
    assert!(house.run(&["why", &question]).out.contains(&again));
    house.ask(&format!("queue cancel {again}"));
    house.json(&["answer", &question, "run them"]);
    assert_eq!(work(&house), "ab");
}

#[test]
fn a_child_has_the_key_of_its_lost_twin_in_the_shell_and_in_rust() {
    let (house, copy) = (House::open(), House::empty());
    let dir = copy.path().join("backup");
    let drain = |house: &House, queue: &str, step: &[&str]| {
        let mut command = house.command(&[&["work", queue, "--drain", "--", "synod", "step"], step].concat());
        // As for a worker that a spawned task has started.
        command.env("PATH", search_path()).env("SYNOD_KEY_BASE", "other");
        assert!(command.output().unwrap().status.success());
    };
    let spawn = |house: &House| {
        let held = house.ask("queue claim top --as heron")["tasks"][0].take();
        let (task, fence) = (&held["task"], &held["fence"]);
        house.ask(&format!("queue push pay --parent {task} --fence {fence} --step pay --input 1 --as heron"))
            ["task"]
            .take()
    };
    let print = ["charge", "--", "sh", "-c", "echo $SYNOD_STEP_KEY"];
    let plain = [(); 2].map(|()| house.ask("queue push pay")["task"].take());
    house.ask("queue push top");
    house.json(&["backup", dir.to_str().unwrap()]);
    let child = spawn(&house);
    drain(&house, "pay", &print);
    let key = |house: &House, task: &Value| {
        house.ask(&format!("queue show {task}"))["result"].as_str().unwrap().trim().to_owned()
    };
    let lost = [&plain[0], &plain[1], &child].map(|task| key(&house, task));

    let house = restored(&dir);
    let child = spawn(&house);
    block(async {
        let worker = house.space().agent("wren");
        for _ in &lost {
            let claimed = worker.queue().claim("pay", Default::default()).await.unwrap().remove(0);
            let charge =
                |run: Run| async move { run.step("charge", |step| async move { step.key().await }).await };
            worker.queue().run(claimed, charge).await.unwrap();
        }
    });
    assert_eq!([&plain[0], &plain[1], &child].map(|task| key(&house, task)), lost);

    let said = house.run(&["serve", "--data", dir.to_str().unwrap(), "--http", ":0"]);
    assert!(said.exit == 2 && said.err.contains("is a backup"), "{said:?}");
}

#[test]
fn a_schedule_that_was_due_after_the_backup_fires_only_if_a_person_says_so() {
    let (house, copy) = (House::open(), House::empty());
    let dir = copy.path().join("backup");
    let count = |house: &House, name: &str| house.ask("schedule show wages")[name].as_u64().unwrap();
    house.ask("queue push wages");
    house.ask("schedule set wages --every-ms 1s --commands [{\"queue.push\":{\"queue\":\"wages\"}}]");
    house.json(&["backup", dir.to_str().unwrap()]);
    let kept = count(&house, "fired");
    until("the schedule has fired after the backup", || count(&house, "fired") > kept);
    for answer in ["skip", "fire now"] {
        let mut house = restored(&dir);
        house.ask("schedule pause wages");
        house.kill();
        house.start();
        let (inbox, fired) = (house.run(&["inbox"]).out, count(&house, "fired"));
        assert!(inbox.contains("schedule `wages` was due") && count(&house, "left_out") == 0, "{inbox}");
        assert_eq!(house.json(&["inbox"])["questions"][0]["from"], "synod");
        let question = house.ask("queue list fleet --state parked")["tasks"][0]["task"].to_string();
        house.json(&["answer", &question, answer]);
        let (more, is_skipped) = (u64::from(answer != "skip"), answer == "skip");
        until("the answer has its effect", || {
            count(&house, "fired") == fired + more && (count(&house, "left_out") > 0) == is_skipped
        });
        assert_eq!(house.ask("queue stats wages")["pushed"], 1 + fired + more);
    }
}

#[test]
fn an_item_of_a_pipeline_has_a_higher_number_than_those_that_were_lost() {
    let (house, copy) = (House::open(), House::empty());
    let dir = copy.path().join("backup");
    house.json(&["pipeline", "define", "p", "--stages", r#"[{"name":"a"}]"#]);
    house.json(&["backup", dir.to_str().unwrap()]);
    let start = |house: &House| house.ask("pipeline start p")["item"].as_u64().unwrap();
    let lost = (0..5).map(|_| start(&house)).max();
    assert!(Some(start(&restored(&dir))) > lost, "the writer for Neo4j takes the number as a version");
}

#[test]
fn restores_of_one_backup_give_out_different_numbers() {
    let (house, copy) = (House::open(), House::empty());
    let dir = copy.path().join("backup");
    house.json(&["backup", dir.to_str().unwrap()]);
    // Two of them agree in one case of 997, and all four in one of a billion.
    let first = |_| restored(&dir).ask("queue push q")["task"].as_u64();
    assert!((0..4).map(first).collect::<BTreeSet<_>>().len() > 1);
}

/// What was acknowledged so far.
#[derive(Default)]
struct Ledger {
    written: Vec<String>,
    /// Each with the index at which it was redacted.
    redacted: Vec<(u64, String)>,
}

/// Writes values and secrets, and redacts the secrets, until it is stopped.
async fn work(space: Space, who: String, ledger: Arc<Mutex<Ledger>>) {
    for n in 0.. {
        let key = format!("{who}.{n}");
        if space.kv().put(&key, &json!("x".repeat(2_000))).await.is_err() {
            return;
        }
        ledger.lock().unwrap().written.push(key);
        // A limited number, because a backup ends only when no redaction is in progress.
        if who.ends_with('0') && n % 8 == 0 && n < 100 {
            let secret = format!("secret-{who}.{n}-of-heron.");
            let put = json!({"key": "token", "value": secret});
            let Ok(put) = space.call("kv", "put", &put).await else { return };
            let redact = json!({"index": put["index"], "reason": "it leaked"});
            let Ok(redacted) = space.call("space", "redact", &redact).await else { return };
            ledger.lock().unwrap().redacted.push((redacted["index"].as_u64().unwrap(), secret));
        }
    }
}

#[test]
fn a_backup_taken_during_work_holds_every_write_before_it_and_nothing_redacted() {
    let house = House::open();
    house.json(&["space", "set", "retain_log_bytes", "200000"]);
    let (away, ledger) = (tempfile::tempdir().unwrap(), Arc::new(Mutex::new(Ledger::default())));
    let dir = away.path().join("copy");
    let copy = dir.to_str().unwrap();
    block(async {
        let space = house.space();
        for round in 1..=3 {
            let start = |who| tokio::spawn(work(space.clone(), format!("{round}-{who}"), ledger.clone()));
            let workers: Vec<_> = (0..3).map(start).collect();
            let written = || ledger.lock().unwrap().written.clone();
            let least = written().len() + 150;
            let (before, index) = tokio::task::block_in_place(|| {
                until("there is more work", || written().len() > least);
                let before = written();
                let said = house.json(&["backup", copy]);
                (before, said["spaces"][0]["index"].as_u64().unwrap())
            });
            workers.iter().for_each(|worker| worker.abort());
            // What was redacted later was acknowledged after the backup had ended.
            let redacted = ledger.lock().unwrap().redacted.clone();
            let gone: Vec<_> = redacted.into_iter().filter(|(at, _)| *at <= index).collect();
            let held = secrets(&dir);
            assert!(!gone.is_empty() && gone.iter().all(|(_, secret)| !held.contains(secret)), "{held:?}");
            let other = tokio::task::block_in_place(|| restored(&dir));
            assert_eq!(missing(&other, &before).await, Vec::<String>::new(), "round {round}");
            let report = tokio::task::block_in_place(|| other.json(&["log", "verify"]));
            assert_eq!(report["clean"], true, "{report}");
        }
    });
}

/// The keys that a node does not have.
async fn missing(house: &House, keys: &[String]) -> Vec<String> {
    let (space, mut lost) = (house.space(), Vec::new());
    for key in keys {
        if space.call("kv", "get", &json!({"key": key})).await.is_err() {
            lost.push(key.clone());
        }
    }
    lost
}

#[test]
fn unchanged_files_are_not_copied_again_and_an_interrupted_run_leaves_the_copy_whole() {
    let mut house = House::open();
    for n in 0..40 {
        house.json(&["kv", "put", &format!("k{n}"), &"x".repeat(1_000)]);
    }
    let away = tempfile::tempdir().unwrap();
    let dir = away.path().join("copy");
    let copy = dir.to_str().unwrap();
    let first = house.json(&["backup", copy]);
    assert_eq!(first["copied"], first["bytes"], "{first}");
    // The event log is written a moment after its requests.
    let mut again = first.clone();
    until("files that have not grown", || {
        let before = std::mem::replace(&mut again, house.json(&["backup", copy]));
        before["bytes"] == again["bytes"]
    });
    assert!(again["copied"].as_u64() < Some(1_000), "{again}");
    house.json(&["kv", "put", "late", "1"]);
    let more = house.json(&["backup", copy]);
    assert!(more["copied"].as_u64() < first["bytes"].as_u64().map(|all| all / 2), "{more}");
    // What a run that was killed leaves: half a file that no manifest names, and bytes behind one that it does.
    let stored = files(&dir.join("files"));
    std::fs::write(dir.join("files/999"), "half").unwrap();
    for path in &stored {
        let mut bytes = std::fs::read(path).unwrap();
        bytes.extend_from_slice(b"half a frame");
        std::fs::write(path, bytes).unwrap();
    }
    assert_eq!(restored(&dir).json(&["kv", "get", "late"])["value"], 1);
    assert_eq!(house.stop(), Some(0));
    // Without a node its directory is held and read.
    let still = house.json(&["backup", copy]);
    assert!(!dir.join("files/999").exists(), "{still}");
    house.start();
    assert_eq!(restored(&dir).json(&["kv", "get", "late"])["value"], 1);
    let modes = files(&dir).into_iter().map(|path| mode(&path)).chain([mode(&dir), mode(&dir.join("files"))]);
    assert!(modes.into_iter().all(|mode| mode & 0o077 == 0));
}

fn mode(path: &Path) -> u32 {
    use std::os::unix::fs::PermissionsExt;
    std::fs::metadata(path).unwrap().permissions().mode()
}

#[test]
fn what_is_wrong_with_a_copy_is_named_and_nothing_is_overwritten_by_mistake() {
    let house = House::open();
    house.json(&["kv", "put", "k", "1"]);
    let away = tempfile::tempdir().unwrap();
    let dir = away.path().join("copy");
    let copy = dir.to_str().unwrap();
    house.json(&["backup", copy]);
    // The directory of a node is no place to restore into.
    let full = house.run(&["restore", copy]);
    assert!(full.exit == 1 && full.err.contains("--replace"), "{full:?}");
    let held = house.run(&["restore", copy, "--replace"]);
    assert!(held.exit == 1 && held.err.contains("another node"), "{held:?}");
    // Nor is another node's copy one to go on with.
    let other = House::open();
    let foreign = other.run(&["backup", copy]);
    assert!(foreign.exit == 1 && foreign.err.contains("have different IDs"), "{foreign:?}");
    let inside = house.run(&["backup", house.path().join("copy").to_str().unwrap()]);
    assert_eq!(inside.exit, 2, "{inside:?}");
    let file =
        files(&dir.join("files")).into_iter().max_by_key(|path| path.metadata().unwrap().len()).unwrap();
    for command in ["backup", "restore"] {
        let said = house.run(&[command, file.to_str().unwrap()]);
        assert!(said.err.contains(&format!("cannot use the folder {}: ", file.display())), "{said:?}");
    }
    let mut bytes = std::fs::read(&file).unwrap();
    bytes[5_000] ^= 1;
    std::fs::write(&file, bytes).unwrap();
    let mut empty = House::empty();
    let damaged = empty.run(&["restore", copy]);
    assert!(
        damaged.exit == 5 && damaged.err.contains("spaces/default/log/0000000001.segment"),
        "{damaged:?}"
    );
    assert_eq!(files(empty.path()), Vec::<std::path::PathBuf>::new());
    house.json(&["backup", copy, "--replace"]);
    empty.start();
}

/// A backup that follows the node, and its first word.
fn follow(house: &House, dir: &str) -> Running {
    let words = ["backup", dir, "--follow", "--json"];
    let mut child = house.command(&words).stdout(Stdio::piped()).stderr(Stdio::null()).spawn().unwrap();
    let mut line = String::new();
    BufReader::new(child.stdout.take().unwrap()).read_line(&mut line).unwrap();
    assert!(serde_json::from_str::<Value>(&line).unwrap()["spaces"].is_array(), "{line}");
    Running(child)
}

#[test]
fn a_backup_follows_its_node_through_a_restart_and_ends_when_it_is_told_to() {
    let mut house = House::open();
    house.json(&["kv", "put", "first", "1"]);
    let away = tempfile::tempdir().unwrap();
    let dir = away.path().join("copy");
    let following = follow(&house, dir.to_str().unwrap());
    let index = || {
        let text = std::fs::read_to_string(dir.join("backup.json")).unwrap();
        serde_json::from_str::<Value>(&text).unwrap()["spaces"][0]["index"].as_u64().unwrap()
    };
    let put = house.json(&["kv", "put", "secret", "confided-to-nobody"]);
    until("the copy has it", || {
        index() >= put["index"].as_u64().unwrap() && holds(&dir, "confided-to-nobody")
    });
    let at = put["index"].to_string();
    assert_eq!(house.run(&["redact", "--index", &at, "--reason", "it leaked", "--yes"]).exit, 0);
    until("the copy has it no more", || !holds(&dir, "confided-to-nobody"));
    house.kill();
    house.start();
    let put = house.json(&["kv", "put", "second", "2"]);
    until("the copy goes on", || index() >= put["index"].as_u64().unwrap());
    assert_eq!(following.stop(), Some(0));
    house.kill();
    let other = restored(&dir);
    assert_eq!(other.json(&["kv", "get", "second"])["value"], 2);
}

/// A node that was restored from the copy that `before` made, after `after` had happened.
fn behind(before: impl FnOnce(&House), after: impl FnOnce(&House)) -> House {
    let house = House::open();
    before(&house);
    let away = tempfile::tempdir().unwrap();
    let dir = away.path().join("copy");
    house.json(&["backup", dir.to_str().unwrap()]);
    after(&house);
    drop(house);
    restored(&dir)
}

#[test]
fn whoever_has_seen_more_than_a_restored_node_is_told() {
    let publish = |house: &House, n: u64| {
        house.json(&["topic", "publish", "news.eu", &n.to_string()]);
        house.json(&["journal", "append", "order-1", &format!(r#"[{{"type":"T","data":{n}}}]"#)]);
    };
    let mut seen = Vec::new();
    let house = behind(
        |house| (1..=3).for_each(|n| publish(house, n)),
        |house| {
            (4..=6).for_each(|n| publish(house, n));
            let next = |words: &[&str]| {
                let answer = house.json(words);
                let next = &answer["next"];
                next.as_str().map_or_else(|| next.to_string(), str::to_owned)
            };
            seen = vec![
                next(&["topic", "read", "news.eu"]),
                next(&["topic", "read", "news.>"]),
                next(&["journal", "read", "order-1"]),
                next(&["journal", "category", "order"]),
                next(&["journal", "all"]),
                house.json(&["space", "show"])["index"].to_string(),
            ];
        },
    );
    let [one, several, revision, category, all, index] = &seen[..] else { panic!("{seen:?}") };
    let ask = |late: bool| {
        let lost = |said: Said, what: &str| {
            assert!(
                said.exit == 3 && said.err.contains("restored from an older"),
                "{what}, {late}: {said:?}"
            );
        };
        lost(house.run(&["topic", "read", "news.eu", one]), "topic");
        lost(house.run(&["topic", "read", "news.>", several]), "topics");
        lost(house.run(&["journal", "category", "order", "--after", category]), "category");
        lost(house.run(&["journal", "all", "--after", all]), "all");
        block(async {
            let space = house.space();
            let id = format!("{index}.0");
            let error = space.events(Some(&id), &[]).next().await.unwrap_err();
            assert!(error.is("gone"), "events, {late}: {error}");
        });
        if !late {
            lost(house.run(&["journal", "read", "order-1", revision]), "journal");
            let ahead = house.ask("kv put newest 1")["revision"].as_u64().unwrap() + 900;
            lost(house.run(&["queue", "list", "--after", &ahead.to_string()]), "list");
        }
    };
    ask(false);
    // Later the same places stand for other things.
    (7..=20).for_each(|n| publish(&house, n));
    ask(true);
    // New tasks come after all lost ones, so the number of a lost task hides none of them.
    let task = house.json(&["queue", "push", "work", "1"])["task"].clone();
    assert_eq!(house.json(&["queue", "list", "--after", "900"])["tasks"][0]["task"], task);
    // Places that are given out now are good, also after more.
    let page = house.json(&["topic", "read", "news.eu", "--max", "5"]);
    let next = page["next"].as_str().unwrap();
    let page = house.json(&["topic", "read", "news.eu", next]);
    assert_eq!(page["messages"].as_array().unwrap().len(), 12, "{page}");
    let status = house.run(&["status"]);
    assert!(status.out.contains("restored"), "{status:?}");
}

#[test]
fn edits_that_a_restored_node_has_lost_come_back_from_copies() {
    let away = tempfile::tempdir().unwrap();
    let file = away.path().join("trip");
    let file = file.to_str().unwrap();
    let house = behind(
        |house| {
            let rules = r#"[{"key":"tokens","rule":"sum"},{"key":"done","rule":"set"}]"#;
            house.json(&["doc", "create", "trip", "--rules", rules]);
            house.json(&["doc", "copy", "trip", file, "--place", "laptop", "--as", "heron"]);
            house.json(&["doc", "edit", file, "tokens", "10"]);
            house.json(&["doc", "sync", file]);
        },
        |house| {
            house.json(&["doc", "edit", file, "tokens", "5"]);
            house.json(&["doc", "write", "trip", "done", "at-the-node"]);
            house.json(&["doc", "sync", file]);
        },
    );
    house.json(&["doc", "sync", file]);
    assert_eq!(house.json(&["doc", "get", "trip", "tokens"])["value"], 15);
    assert_eq!(house.json(&["doc", "get", "trip", "done"])["value"], json!(["at-the-node"]));
    assert_eq!(house.json(&["doc", "sync", file])["sent"], 0);
}

#[test]
fn a_file_that_ends_with_zeros_is_whole_after_a_restore() {
    let house = House::open();
    let away = tempfile::tempdir().unwrap();
    let (dir, file) = (away.path().join("copy"), away.path().join("file"));
    let bytes = [vec![b'x'; 100_000], vec![0; 300_000]].concat();
    std::fs::write(&file, &bytes).unwrap();
    let stored = house.json(&["blob", "put", file.to_str().unwrap()]);
    house.json(&["backup", dir.to_str().unwrap()]);
    let copy = restored(&dir);
    let got = away.path().join("got");
    copy.json(&["blob", "get", stored["blob"].as_str().unwrap(), "--out", got.to_str().unwrap()]);
    assert!(std::fs::read(got).unwrap() == bytes);
}

#[test]
fn the_next_backup_replaces_what_was_damaged_in_the_copy() {
    let house = House::open();
    let away = tempfile::tempdir().unwrap();
    let dir = away.path().join("copy");
    let backup = ["backup", dir.to_str().unwrap()];
    house.json(&["kv", "put", "k", "1"]);
    house.json(&backup);
    for path in files(&dir.join("files")) {
        let mut bytes = std::fs::read(&path).unwrap();
        if let Some(byte) = bytes.first_mut() {
            *byte ^= 4;
            std::fs::write(path, bytes).unwrap();
        }
    }
    house.json(&backup);
    assert_eq!(restored(&dir).json(&["kv", "get", "k"])["value"], 1);
}

#[test]
fn a_version_that_a_restored_node_has_lost_is_not_given_out_again() {
    let mut lost = serde_json::Value::Null;
    let edit = |house: &House, content: &str| {
        let base = house.ask("text read t")["version"].take();
        house.ask(&format!("text write t --content {content} --base {base}"))["version"].take()
    };
    let house =
        behind(|house| drop(house.ask("text write t --content first")), |house| lost = edit(house, "lost"));
    edit(&house, "other");
    let said = house.run(&["text", "write", "t", "--content", "late", "--base", &lost.to_string()]);
    assert!(said.exit != 0 && house.ask("text read t")["content"] == "other", "{said:?}");
}
