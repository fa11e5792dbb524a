//! Artefacts on many nodes: every acknowledged blob can be read back, whatever happens to one node after the other.

use crate::cluster::{Until, holds};
use crate::common::client::Client;
use crate::common::process::{Process, output, output_within, synod, verify_clean};
use crate::common::{is_long, until, until_within};
use crate::hosts::isolated;
use crate::keepers::{Nodes, PARTS, REPAIR, content, download, name, reads, upload};
use crate::members::{Anywhere, told};
use serde_json::json;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, AtomicUsize, Ordering::SeqCst};

/// Stores blobs with these numbers through a node.
fn fill(dir: &Path, numbers: std::ops::Range<usize>) {
    let mut client = Anywhere::new(&[dir.to_owned()], "heron");
    numbers.for_each(|number| upload(&mut client, &content(number)));
}

/// Exit code and all output of a command.
fn run(dir: &Path, words: &[&str]) -> (i32, String) {
    let said = output_within(synod(dir, &[words, &["--space", "default"]].concat()), REPAIR);
    (said.status.code().unwrap(), String::from_utf8([said.stdout, said.stderr].concat()).unwrap())
}

/// Asserts that a command ends with this code and prints this text.
fn says(dir: &Path, words: &[&str], code: i32, text: &str) {
    let said = run(dir, words);
    assert!(said.0 == code && said.1.contains(text), "{words:?}: {said:?}");
}

#[test]
fn thousands_of_parts_survive_nodes_that_are_killed_wiped_added_and_removed() {
    let blobs = usize::div_ceil(if is_long() { 10_000 } else { 2_000 }, PARTS);
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut nodes = Nodes::start(dir.path(), "bc", "d", &[]);
        let faults: [fn(&mut Nodes); 7] = [
            |nodes| nodes.kill('a'),
            |nodes| nodes.run('a', &[]),
            |nodes| fs::rename(nodes.store('d'), nodes.dir('d').join("wiped")).unwrap(),
            |nodes| nodes.join('e', &[], &["--keeper"]),
            // A part may have only two copies, so the next disk is lost after the repair.
            |nodes| {
                until_within(REPAIR, "the repair", || {
                    run(&nodes.dir('a'), &["status"]).1.contains("every part is on 3").then_some(())
                });
                nodes.kill('b');
                nodes.any(&["cluster", "remove", &nodes.id('b')]);
                fs::remove_dir_all(nodes.dir('b')).unwrap();
            },
            |nodes| nodes.join('b', &[], &[]),
            |nodes| {
                says(&nodes.dir('a'), &["cluster", "drain", &nodes.id('e')], 0, "keeper, drained");
                nodes.any(&["cluster", "remove", &nodes.id('e')]);
                nodes.kill('e');
            },
        ];
        let dirs: Vec<PathBuf> = "abcd".chars().map(|name| nodes.dir(name)).collect();
        let (next, allowed, done, over) =
            (AtomicUsize::new(0), AtomicUsize::new(0), AtomicUsize::new(0), AtomicBool::new(false));
        std::thread::scope(|scope| {
            for first in 0..dirs.len() {
                let mut client = Anywhere::new(&[&dirs[first..], &dirs[..first]].concat(), "heron").patient();
                let (next, allowed, done, over) = (&next, &allowed, &done, &over);
                scope.spawn(move || {
                    for number in std::iter::repeat_with(|| next.fetch_add(1, SeqCst))
                        .take_while(|number| *number < blobs)
                    {
                        until_within(REPAIR * 2, "the next fault", || {
                            (number < allowed.load(SeqCst) || over.load(SeqCst)).then_some(())
                        });
                        if over.load(SeqCst) {
                            return;
                        }
                        upload(&mut client, &content(number));
                        done.fetch_add(1, SeqCst);
                    }
                });
            }
            let _over = Until(&over);
            for (nth, fault) in faults.iter().enumerate() {
                // Each fault begins while its share of the blobs is on the way.
                let (from, to) = (blobs * nth / faults.len(), blobs * (nth + 1) / faults.len());
                allowed.store(to, SeqCst);
                until_within(REPAIR, "uploads", || {
                    (done.load(SeqCst) > from + (to - from) / 6).then_some(())
                });
                fault(&mut nodes);
            }
            until_within(REPAIR, "all uploads", || (done.load(SeqCst) == blobs).then_some(()));
        });
        (0..blobs).for_each(|number| reads(&dirs[number % dirs.len()], &content(number)));

        let four = nodes.settled(blobs * PARTS);
        nodes.join('f', &["--keeper"], &[]);
        until("the first copy", || (!nodes.parts()[&'f'].is_empty()).then_some(()));
        let five = nodes.settled(blobs * PARTS);
        for parts in [&four, &five] {
            let (mean, loads) = (3 * blobs * PARTS / parts.len(), parts.values().map(|own| own.len()));
            println!("copies on {} nodes: {:?}, mean {mean}", parts.len(), loads.clone().collect::<Vec<_>>());
            // Six standard deviations: 5 % for 10,000 parts on five nodes.
            assert!(loads.into_iter().all(|load| load.abs_diff(mean) <= 3 * (blobs * PARTS).isqrt()));
        }
        assert!(
            four.iter().all(|(name, before)| five[name].is_subset(before)),
            "no copy moves between the old nodes"
        );
        (0..blobs).for_each(|number| reads(&nodes.dir('f'), &content(number)));
    });
}

#[test]
fn parts_of_a_single_node_leave_the_log_when_it_becomes_a_cluster() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let first = dir.path().join("a");
        let alone = Process::start(&first);
        fill(&first, 0..3);
        says(&first, &["blob", "where", &name(&content(0))], 0, "64 parts: in the log");
        assert!(alone.stop().success());
        assert!(!first.join("spaces/default/parts").exists());

        let mut nodes = Nodes::start(dir.path(), "bc", "d", &[]);
        nodes.settled(3 * PARTS);
        for name in "abcd".chars() {
            (0..3).for_each(|number| reads(&nodes.dir(name), &content(number)));
            assert!(!holds(&[nodes.dir(name).join("spaces/default/log")], "<blob 1, part 1>"));
            assert_eq!(verify_clean(&nodes.dir(name))["outside"], 3 * PARTS);
        }
        says(&first, &["blob", "where", &name(&content(0))], 0, "64 parts: 3 copies");

        // A part in a transaction; then the files of a deleted blob go.
        let commands = json!({"commands": [{"blob.put": {"content": "<small>"}}, {"kv.put": {"key": "k", "value": "v"}}]});
        let mut client = Client::new(&nodes.dir('d'), "heron");
        client.surely("txn", "both", &commands).yes();
        assert_eq!(client.ask("kv/get?key=k").json["value"], "v");
        nodes.any(&["blob", "delete", &name(&content(0))]);
        nodes.settled(2 * PARTS + 1);
        nodes.kill('b');
        reads(&first, "<small>");
    });
}

#[test]
fn damaged_and_absent_copies_are_replaced_and_lost_ones_reported() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut nodes = Nodes::start(dir.path(), "bc", "d", &["--repair-after", "5s"]);
        let first = nodes.dir('a');
        fill(&first, 0..2);
        let parts = nodes.settled(2 * PARTS);
        let damaged = nodes.store('a').join(parts[&'a'].first().unwrap());
        let right = fs::read(&damaged).unwrap();
        nodes.kill('a');
        fs::write(&damaged, right.to_ascii_uppercase()).unwrap();
        says(&first, &["doctor"], 5, &format!("damaged: {}", damaged.display()));
        nodes.run('a', &[]);
        (0..2).for_each(|number| reads(&first, &content(number)));
        until_within(REPAIR, "a new copy", || fs::read(&damaged).is_ok_and(|now| now == right).then_some(()));

        // The others replace a machine that stays away, and give its parts back when it returns.
        nodes.kill('d');
        says(&first, &["status"], 0, "keeper, does not answer");
        nodes.settled(2 * PARTS);
        nodes.run('d', &[]);
        until("its place", || (nodes.parts() == parts).then_some(()));

        let found = nodes.any(&["blob", "where", &name(&content(1))]);
        let lost = found["parts"][0]["name"].as_str().unwrap();
        let earlier = dir.path().join("earlier");
        nodes.any(&["backup", earlier.to_str().unwrap()]);
        "abcd".chars().for_each(|name| nodes.kill(name));
        "abcd".chars().for_each(|name| drop(fs::remove_file(nodes.store(name).join(lost))));
        "abcd".chars().for_each(|name| nodes.run(name, &[]));
        until_within(REPAIR, "the report", || {
            run(&first, &["doctor"]).1.contains("1 part lost").then_some(())
        });
        says(&first, &["blob", "where", &name(&content(1))], 5, "1 part: on no node that answers");
        assert_eq!(download(&first, &content(1)).0, 410);
        let backup = dir.path().join("backup");
        says(&first, &["backup", backup.to_str().unwrap()], 0, "lacks 1 parts of artefacts");
        assert_eq!(nodes.any(&["backup", earlier.to_str().unwrap()])["lacking"], 0, "it keeps the last copy");
        nodes.any(&["blob", "delete", &name(&content(1))]);
        fill(&first, 1..2);
        reads(&first, &content(1));
    });
}

#[test]
fn a_backup_and_a_node_that_leaves_have_all_parts() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut nodes = Nodes::start(dir.path(), "bc", "de", &[]);
        fill(&nodes.dir('a'), 0..2);
        let (backup, restored) = (dir.path().join("backup"), dir.path().join("restored"));
        let backup = backup.to_str().unwrap();
        nodes.settled(2 * PARTS);
        assert!(nodes.running.remove(&'e').unwrap().stop().success());
        says(&nodes.dir('e'), &["backup", backup], 5, "parts of artefacts are on other machines");
        nodes.any(&["backup", backup]);
        assert!(
            nodes.any(&["backup", backup])["copied"].as_u64().unwrap() < content(0).len() as u64,
            "parts are copied once"
        );
        told(&restored, &["restore", backup]);

        nodes.tell('c', &["cluster", "leave", "--no-start"]);
        assert!(nodes.running.remove(&'c').unwrap().exited().success());
        for data in [restored, nodes.dir('c')] {
            // A node that runs alone has its parts in its own backups, too.
            let [again, data_again] = ["backup", "again"].map(|ending| data.with_extension(ending));
            told(&data, &["backup", again.to_str().unwrap()]);
            told(&data_again, &["restore", again.to_str().unwrap()]);
            let _alone = Process::start(&data_again);
            (0..2).for_each(|number| reads(&data_again, &content(number)));
            says(
                &data_again,
                &["redact", "--blob", &name(&content(0)), "--reason", "test", "--yes"],
                0,
                "erased",
            );
            assert!(!holds(&[data_again], "<blob 0,"));
        }
        (0..2).for_each(|number| reads(&nodes.dir('d'), &content(number)));
    });
}

#[test]
fn a_redacted_part_is_in_no_file_and_other_blobs_keep_theirs() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut nodes = Nodes::start(dir.path(), "bc", "d", &[]);
        let (first, dirs) = (nodes.dir('a'), "abcd".chars().map(|name| nodes.dir(name)).collect::<Vec<_>>());
        fill(&first, 0..2);
        let shorter = &content(0)[..2_048];
        upload(&mut Anywhere::new(&dirs, "heron"), shorter);
        nodes.settled(2 * PARTS);
        nodes.kill('d');
        says(
            &first,
            &["redact", "--blob", &name(&content(0)), "--reason", "test", "--yes"],
            0,
            "64 requests",
        );
        says(
            &first,
            &["redact", "--containing", "<blob 1, part 7>", "--reason", "test", "--yes"],
            0,
            "1 request",
        );
        assert!(!holds(&dirs[..1], "<blob 0, part 2>") && !holds(&dirs[..1], "<blob 1, part 7>"));
        nodes.run('d', &[]);
        nodes.settled(PARTS + 1);
        until("no trace", || {
            (!holds(&dirs, "<blob 0, part 2>") && !holds(&dirs, "<blob 1, part 7>")).then_some(())
        });
        let (status, why) = download(&first, &content(0));
        assert!(status == 410 && why.contains("was redacted"), "{status}: {why}");
        reads(&first, shorter);
        says(&first, &["status"], 0, "every part is on 3 machines");
    });
}

#[test]
fn keepers_do_not_vote_and_the_last_copy_is_not_removed() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let empty = output(synod(&dir.path().join("empty"), &["serve", "--keeper", "--http", "127.0.0.1:0"]));
        assert!(String::from_utf8_lossy(&empty.stderr).contains("synod cluster invite"), "{empty:?}");
        let mut nodes = Nodes::start(dir.path(), "", "bcd", &[]);
        let (first, keeper) = (nodes.dir('a'), nodes.id('b'));
        says(&first, &["cluster", "transfer", &keeper], 1, "is a keeper");

        // A space that is created through a keeper is led by a voter, and gets all keepers.
        told(&nodes.dir('b'), &["queue", "push", "q", "1", "--space", "new"]);
        until("a keeper in the new space", || (nodes.member('b', "new")["keeper"] == true).then_some(()));
        assert!(nodes.member('a', "new")["votes"] == true && nodes.member('b', "new")["votes"] == false);

        fill(&first, 0..1);
        let parts = nodes.settled(PARTS);
        nodes.any(&["cluster", "drain", &keeper]);
        says(&first, &["cluster", "drain", &nodes.id('c')], 1, "2 would be left");
        let undone = nodes.any(&["cluster", "drain", &keeper, "--undo"]);
        for member in undone["artefacts"].as_array().unwrap() {
            assert!(member["draining"] != true && member["drained"] != true, "{undone}");
        }
        until("its parts again", || (nodes.parts() == parts).then_some(()));

        "cd".chars().for_each(|name| nodes.kill(name));
        says(&first, &["cluster", "remove", &keeper], 1, "has the only reachable copy");
        fill(&first, 1..2);
        nodes.kill('b');
        let mut client = Client::new(&first, "heron");
        let refused = client.command("blob/put", None, &json!({"content": "one copy is too few"})).unwrap();
        assert!(refused.status == 503 && refused.json.to_string().contains("needs 2 copies"), "{refused:?}");
        client.command("queue/push", None, &json!({"queue": "q"})).unwrap().yes();
    });
}
