//! What more machines hold, and what they cost. The tests that begin with `at_full_size` print the figures of docs/measured.md.

use super::{Placed, call, names};
use crate::common::client::Client;
use crate::common::{files, until};
use crate::hosts::isolated;
use serde_json::json;
use std::path::Path;
use synod_rig::random::next_random;

const SPACES: usize = 120;
const WRITES: usize = 4_800;

/// The most state, log and files that a member has, in bytes.
fn fullest(all: &Placed) -> [u64; 3] {
    let of = |nth: usize| {
        let state = all.about(nth).unwrap()["artefacts"][nth]["state_bytes"].as_u64().unwrap();
        let metrics = Client::new(&all.dirs[nth], "").text("GET", "/metrics", &[], "").unwrap().1;
        let logs = metrics
            .lines()
            .filter_map(|it| it.strip_prefix("synod_log_bytes{")?.split_once(' ')?.1.parse::<u64>().ok());
        [
            state,
            logs.sum(),
            files(&all.dirs[nth].join("spaces")).iter().flat_map(|it| it.metadata()).map(|it| it.len()).sum(),
        ]
    };
    let each: Vec<_> = all.running().into_iter().map(of).collect();
    [0, 1, 2].map(|kind| each.iter().map(|it| it[kind]).max().unwrap())
}

/// The processor time of all members for one write to one of so many spaces, in microseconds; and the entries for 100 writes.
fn cost(all: &Placed, (clients, spaces, to_leaders): (usize, usize, bool)) -> (u64, u64) {
    let (spaces, about) = (names(spaces), all.about(0).unwrap());
    let entries = |about: &serde_json::Value| {
        spaces.iter().map(|it| about["spaces"][it]["entries"].as_u64().unwrap()).sum::<u64>()
    };
    let used = || all.running().into_iter().map(|nth| all.usage(nth).cpu_ms).sum::<u64>();
    let before = used();
    std::thread::scope(|scope| {
        for nth in 0..clients {
            let (mut members, spaces, about): (Vec<_>, _, _) =
                (all.running().into_iter().map(|it| all.at(it)).collect(), &spaces, &about);
            scope.spawn(move || {
                for random in std::iter::successors(Some(nth as u64), |it| Some(next_random(*it)))
                    .take(WRITES / clients)
                {
                    let space = &spaces[(random >> 33) as usize % spaces.len()];
                    let leader = about["spaces"][space]["leader"].as_u64().filter(|_| to_leaders);
                    let at = leader.map_or(nth % members.len(), |id| id as usize - 1);
                    members[at].put(space, nth);
                }
            });
        }
    });
    (
        (used() - before) * 1_000 / WRITES as u64,
        (entries(&all.about(0).unwrap()) - entries(&about)) * 100 / WRITES as u64,
    )
}

#[test]
fn at_full_size_six_members_hold_about_half_each_and_a_seventh_takes_only_its_share() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let three = Placed::unplaced(&dir.path().join("three"), None, 3, &[]);
        until("three voters", || three.is_whole().then_some(()));
        let mut six = Placed::with(&dir.path().join("six"), 6, SPACES, &[]);
        for mut client in [three.client(), six.client()] {
            for (space, key) in
                names(SPACES).iter().flat_map(|space| (0..50).map(move |key| (space, key.to_string())))
            {
                call(&mut client, space, "kv/put", &key, &json!({"key": key, "value": "x".repeat(4_000)}))
                    .yes();
            }
        }
        for load in [(24, SPACES, true), (24, SPACES, false), (1, 1, true), (24, 1, true)].repeat(3) {
            println!(
                "clients, spaces, to leaders {load:?}: µs and entries on three and six {:?}",
                [&three, &six].map(|it| cost(it, load))
            );
        }
        // Only a member with placement reports its state. With three members, it still has all spaces.
        three.fill(0);
        let (whole, part) = (fullest(&three), fullest(&six));
        println!(
            "state, log and files of the fullest member: {whole:?} with every space, {part:?} as one of six"
        );
        assert!(whole.iter().zip(part).all(|(whole, part)| part > 0 && part * 100 <= whole * 65));
        drop(three);
        let (before, begun) = (six.settle(), std::time::Instant::now());
        six.grow(6, &[]);
        let moved = six.settle().difference(&before).count();
        println!("a seventh member took {moved} of {} copies in {:?}", before.len(), begun.elapsed());
        assert!(moved > 0 && moved * 5 <= before.len());
    });
}

/// Fills a table until the first refusal, and returns the number of its keys.
fn capacity(dir: &Path, members: usize) -> usize {
    let mut all = Placed::with(&dir.join(members.to_string()), members, 0, &["--memory", "512MiB"]);
    all.json(0, "dht create cache");
    let (before, mut clients) = (all.settle(), Vec::from_iter((0..members).map(|nth| all.at(nth))));
    let mut writers = Vec::from_iter(all.dirs[..members].iter().map(|dir| Client::new(dir, "")));
    let is_stored = |key: &usize| {
        let body = json!({"key": key.to_string(), "value": format!("{key:>4000}")}).to_string();
        let client = &mut writers[key % members];
        let answer = until("an answer", || {
            client
                .exchange("POST", "/dht/cache/put", &[], &body)
                .ok()
                .filter(|it| it.is_ok() || it.code() == "exhausted")
        });
        answer.is_ok()
    };
    let keys = (0..1_000_000).take_while(is_stored).count();
    println!("{members} members hold {keys} keys:\n{}", all.cli(0, "cluster status").out);
    all.grow(members, &[]);
    let moved = all.settle().difference(&before).count();
    println!("one more took {moved} of {} copies", before.len());
    assert!(members < 6 || moved * 5 <= before.len());
    for key in 0..keys {
        let path = format!("/dht/cache/get?key={key}");
        assert_eq!(
            clients[key % members].until_answered(&path, |it| it.exchange("GET", &path, &[], "")).yes()["value"],
            format!("{key:>4000}")
        );
    }
    keys
}

#[test]
fn at_full_size_six_members_hold_a_table_of_1_6_times_the_keys_of_three() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let [three, six] = [3, 6].map(|members| capacity(dir.path(), members));
        assert!(three > 0 && six * 10 >= three * 16);
    });
}

#[test]
fn a_holder_without_memory_stops_writes_to_its_spaces_and_takes_no_more() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut all = Placed::with(dir.path(), 4, 8, &[]);
        let small = all.holders("default")[2];
        all.kill(small);
        all.serve(small, &["--memory", "128MiB"]);
        all.settle();
        let leader = all.holders("default")[0];
        all.json(0, &format!("cluster transfer {}", all.id(leader)));
        let mut client = Client::new(&all.dirs[leader], "heron");
        let put = |key: usize| {
            client
                .command("kv/put", None, &json!({"key": key.to_string(), "value": "x".repeat(20_000)}))
                .unwrap()
        };
        let refused = (0..3_000).map(put).find(|answer| answer.code() == "exhausted").unwrap();
        assert!(refused.json.to_string().contains("out of memory on the member at"), "{refused:?}");
        let other = names(8).into_iter().find(|space| !all.holders(space).contains(&small)).unwrap();
        all.at(small).put(&other, 1);
        all.json(0, &format!("cluster drain {} --no-wait", all.id(leader)));
        until("the reason", || all.cli(0, "cluster status").out.contains("too little memory").then_some(()));
        all.kill(small);
        all.start(small);
        all.settle();
        all.client().put("default", 1);
    });
}

#[test]
fn a_table_has_one_token_on_all_members_and_outlives_any_of_them() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut all = Placed::with(dir.path(), 5, 0, &[]);
        all.json(0, "dht create counts --shards 4");
        let token = all.json(1, "dht grant counts wren agent")["token"].take();
        for dead in 0..5 {
            all.settle();
            all.kill(dead);
            for (key, nth) in (0..12).zip(all.running().into_iter().cycle()) {
                let mut client = Client::new(&all.dirs[nth], "").with_token(token.as_str().unwrap());
                let (body, once) = (json!({"key": key.to_string()}).to_string(), format!("{dead} {key}"));
                let add = || {
                    client
                        .exchange("POST", "/dht/counts/increment", &[("idempotency-key", &once)], &body)
                        .ok()
                        .filter(|it| !it.is_fault())
                };
                assert_eq!(until("a count", add).number("value"), dead as u64 + 1);
            }
            all.start(dead);
        }
        let found = all.json(0, "dht where counts 7");
        assert_eq!(
            found["members"].as_array().unwrap().len(),
            all.holders(found["space"].as_str().unwrap()).len()
        );
        assert_eq!(all.json(2, "dht list counts")["keys"].as_array().unwrap().len(), 12);
    });
}
