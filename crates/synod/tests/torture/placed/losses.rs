//! Machines are lost, and with them the majority of some spaces.

use super::{Placed, names};
use crate::common::client::Client;
use crate::common::until;
use crate::hosts::isolated;
use serde_json::json;
use synod_node::node::copy::restored;

const SPACES: usize = 16;

/// The spaces that have so many running holders.
fn with_holders(all: &Placed, count: usize) -> Vec<String> {
    let mut spaces = [names(SPACES), vec!["default".to_owned()]].concat();
    spaces.retain(|space| all.holders(space).len() == count);
    spaces.sort();
    assert!(!spaces.is_empty(), "no space has {count} holders");
    spaces
}

fn check_keys(all: &Placed, without: &[String]) {
    for (value, space) in names(SPACES).iter().enumerate().filter(|(_, it)| !without.contains(it)) {
        for nth in all.running() {
            assert_eq!(all.at(nth).get(space), Some(value as u64));
            all.at(nth).put(space, value);
        }
    }
}

#[test]
fn with_two_of_six_lost_the_spaces_with_a_majority_serve_and_the_others_are_named_and_recovered() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut all = Placed::with(dir.path(), 6, SPACES, &[]);
        until("three whole copies", || {
            all.about(0).filter(|it| {
                !it["spaces"].as_object().unwrap().values().any(|group| {
                    group["members"].as_array().unwrap().iter().any(|one| one["entries"] != group["entries"])
                })
            })
        });
        [4, 5].into_iter().for_each(|nth| all.kill(nth));
        let stranded = with_holders(&all, 1);
        check_keys(&all, &stranded);
        let named = |text: &str| -> Vec<String> {
            let lines = text.lines().filter(|line| line.contains("no leader; a majority"));
            lines
                .filter_map(|line| Some(line.strip_prefix("space ")?.split_once(':')?.0.to_owned()))
                .collect()
        };
        for nth in all.running() {
            let said = until("the names", || {
                Some(all.cli(nth, "cluster status")).filter(|it| named(&it.out) == stranded)
            });
            assert_eq!((said.exit, all.metric(nth, "ready")), (4, Some(1)), "{}", said.out);
        }
        (0..8).for_each(|nth| all.client().put(&format!("new-{nth}"), nth));
        let backup = all.cli(0, &format!("backup {} --json", dir.path().join("backup").display()));
        assert!(backup.exit == 4 && backup.err.contains("may lack"), "{backup:?}");
        all.fails(0, "cluster remove 5", &stranded[0]);
        all.fails(0, &format!("space delete {} --agreed", stranded[0]), "no answer from");
        all.fails(0, "cluster recover", "--lost");
        all.fails(0, "cluster recover --lost 5", "name it in --lost too");
        all.fails(0, "cluster recover --lost 2,5,6", "is not lost");

        assert_eq!(all.json(0, "cluster recover --lost 5,6"), json!({"recovered": stranded, "gone": []}));
        assert_eq!(all.settle().len(), 3 * (SPACES + 9));
        check_keys(&all, &[]);
        for space in names(SPACES) {
            let (holders, was_stranded) = (all.holders(&space), stranded.contains(&space));
            let log = all.cli(holders[0], &format!("log export --space {space}")).out;
            assert_eq!(log.contains("recovered from one member"), was_stranded, "{space}");
            assert!(
                holders
                    .iter()
                    .all(|nth| restored(&all.folder(*nth, &space)).len() == usize::from(was_stranded))
            );
        }

        // Together, the two are a majority of their old groups.
        [4, 5].into_iter().for_each(|nth| all.start(nth));
        let (mut client, path) = (Client::new(&all.dirs[4], ""), format!("/v1/{}/kv/increment", stranded[0]));
        until("a refusal", || {
            client
                .exchange("POST", &path, &[], r#"{"key":"z"}"#)
                .ok()
                .filter(|it| it.json.to_string().contains("was removed"))
        });
    });
}

#[test]
fn a_space_whose_holders_are_all_away_is_never_created_again_and_a_minority_recovers_the_rest() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut all = Placed::with(dir.path(), 7, SPACES, &[]);
        let (space, mut lost) = ("customer-0", all.holders("customer-0"));
        let token = all.json(0, "agent token wren --space customer-0")["token"].take();
        lost.iter().for_each(|nth| all.kill(*nth));
        let nth = all.running()[0];
        all.client().put("new", 1);
        until("the silence", || {
            all.about(nth).filter(|it| it["spaces"][space]["why"] == "a majority of its nodes is missing")
        });
        let (owner, body) = (Client::new(&all.dirs[nth], "wren"), r#"{"key":"a","value":9}"#);
        for mut client in [owner, Client::new(&all.dirs[nth], "wren").with_token(token.as_str().unwrap())] {
            assert_eq!(client.exchange("POST", "/v1/customer-0/kv/put", &[], body).unwrap().status, 503);
        }
        let listed = Client::new(&all.dirs[nth], "").exchange("GET", "/copy", &[], "").unwrap();
        assert!(listed.json["failed"].to_string().contains("customer-0"), "{listed:?}");
        assert!(all.holders(space).is_empty());

        lost.push(all.running()[3]);
        all.kill(lost[3]);
        let (gone, stranded) = (with_holders(&all, 0), with_holders(&all, 1));
        check_keys(&all, &[gone.clone(), stranded].concat());
        until("the silence", || (all.metric(nth, "cluster_members_answering") == Some(3)).then_some(()));
        let ids: Vec<String> = lost.iter().map(|nth| all.id(*nth)).collect();
        let said = all.cli(nth, &format!("cluster recover --lost {}", ids.join(",")));
        assert!(
            said.exit == 5
                && said.out.contains(&format!("no copy is left of these spaces: {};", gone.join(", "))),
            "{said:?}"
        );
        assert!(all.cli(nth, "cluster status").out.contains("customer-0: no leader; no member has a copy"));
        gone.iter().for_each(|space| drop(all.json(nth, &format!("space delete {space} --agreed"))));
        all.settle();
        check_keys(&all, &gone);
        all.client().put(space, 3);
    });
}

#[test]
fn a_holder_gets_a_lost_folder_back_and_drops_what_has_moved_while_it_was_away() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut all = Placed::with(dir.path(), 3, SPACES, &[]);
        all.kill(2);
        names(SPACES)
            .iter()
            .step_by(2)
            .for_each(|space| std::fs::remove_dir_all(all.folder(2, space)).unwrap());
        all.client().put("missed", 1);
        (3..5).for_each(|nth| all.grow(nth, &[]));
        until("the end of the moves", || {
            all.cli(0, "cluster status").out.contains("no space is moving").then_some(())
        });
        all.start(2);
        assert_eq!(all.settle().len(), 3 * (SPACES + 2));
        all.kill(0);
        check_keys(&all, &[]);
    });
}
