//! `synod chaos` finds what careless agents do wrong, leaves careful ones alone, and touches no other space.

use crate::common::child::{Said, search_path};
use crate::house::House;
use serde_json::Value;

/// Counts under a lock, but writes without looking whether it still has it.
const LOCK: &str = r#"while true; do
  held=$(synod lock acquire counter --wait-ms 5s --ttl-ms 1s --json) || continue
  synod kv put counter 1
  synod lock release $(echo "$held" | sed 's/.*"lock":\([0-9]*\),"fence":\([0-9]*\).*/\1 \2/')
done"#;
/// The same, with the fence of the lock: a late write is refused.
const FENCED: &str = r#"while true; do
  held=$(synod lock acquire counter --wait-ms 5s --ttl-ms 1s --json) || continue
  set -- $(echo "$held" | sed 's/.*"lock":\([0-9]*\),"fence":\([0-9]*\).*/\1 \2/')
  synod kv put counter 1 --if-lock "counter@$2"
  synod lock release $1 $2
done"#;
/// Sends a request again without a request key.
const NO_KEY: &str = r#"while true; do
  n=$((n + 1))
  curl -s --retry 9 --retry-all-errors --retry-delay 1 -H "Authorization: Bearer $SYNOD_TOKEN" \
    --json "{\"queue\":\"orders\",\"body\":\"$$ $n\"}" "$SYNOD_URL/v1/$SYNOD_SPACE/queue/push"
done"#;

/// A rehearsal with a shell script as its agent.
fn chaos(house: &House, words: &[&str], script: &str) -> Said {
    let mut command = house.command(&[&["chaos", "--json"], words, &["--", "sh", "-c", script]].concat());
    Said::from(command.env("PATH", search_path()).output().unwrap())
}

fn rules(said: &Said) -> (i32, Vec<String>) {
    let report = report(said);
    let findings = report["findings"].as_array().unwrap();
    (said.exit, findings.iter().map(|finding| finding["rule"].as_str().unwrap().to_owned()).collect())
}

fn report(said: &Said) -> Value {
    serde_json::from_str(&said.out).unwrap_or_else(|error| panic!("{error}: {said:?}"))
}

#[test]
fn a_write_after_a_lost_lock_is_found_with_its_cause() {
    let house = House::empty();
    let said = chaos(&house, &["--node", "--profile", "brutal", "--for", "30s", "--seed", "1"], LOCK);
    let (exit, rules) = rules(&said);
    assert_eq!((exit, rules.iter().all(|rule| rule == "lock")), (5, true), "{said:?}");
    let report = report(&said);
    let [cause] = &report["smallest"].as_array().unwrap()[..] else {
        panic!("one fault is enough: {report:#}")
    };
    assert!(cause["then"][0].as_str().unwrap().contains("lost the lock `counter`"), "{cause:#}");
    let _ = std::fs::remove_dir_all(report["folder"].as_str().unwrap());
}

#[test]
fn a_write_with_the_fence_of_its_lock_is_right() {
    let house = House::empty();
    let takes_a_lock = |lasts| {
        let words = ["--node", "--profile", "brutal", "--for", lasts, "--seed", "1", "--ignore", "stuck"];
        let said = chaos(&house, &words, FENCED);
        assert_eq!(rules(&said), (0, Vec::new()), "{said:?}");
        report(&said)["timeline"]
            .as_array()
            .unwrap()
            .iter()
            .any(|row| row["fault"] == "lock taken away at once")
    };
    // On a busy machine, the agents do not reach that fault in the shorter run.
    assert!(["6s", "30s"].into_iter().any(takes_a_lock), "no lock was taken away, so this shows nothing");
}

#[test]
fn a_request_without_its_key_is_found() {
    let house = House::empty();
    let words = ["--node", "--profile", "brutal", "--for", "30s", "--seed", "1", "--shrink", "0"];
    let said = chaos(&house, &words, NO_KEY);
    let (exit, rules) = rules(&said);
    assert_eq!((exit, rules.iter().any(|rule| rule == "twice")), (5, true), "{said:?}");
    let _ = std::fs::remove_dir_all(report(&said)["folder"].as_str().unwrap());
}

#[test]
fn the_worker_of_the_command_line_survives_a_brutal_day() {
    let house = House::empty();
    let push = "for n in $(seq 30); do synod queue push orders $n || exit 1; done";
    let words =
        ["--node", "--profile", "brutal", "--for", "8s", "--seed", "1", "--copies", "2", "--before", push];
    let said = chaos(&house, &words, "exec synod work orders --lease 2s -- sleep 0.1");
    assert_eq!(rules(&said), (0, Vec::new()), "{said:?}");
    let report = report(&said);
    assert!(report["faults"].as_u64().unwrap() > 10, "{report:#}");
}

#[test]
fn parallel_tasks_with_request_keys_are_right() {
    let house = House::empty();
    let push = "for n in $(seq 40); do synod queue push jobs $n || exit 1; done";
    let words = ["--node", "--profile", "brutal", "--for", "6s", "--seed", "3", "--before", push];
    let work = "exec synod work jobs --concurrency 3 --lease 2s -- sh -c 'synod kv increment total --request-key count-$SYNOD_TASK'";
    let said = chaos(&house, &[&words[..], &["--check", "synod kv get total | grep 40"]].concat(), work);
    assert_eq!(rules(&said), (0, Vec::new()), "{said:?}");
}

#[test]
fn an_agent_that_only_fails_is_stuck() {
    let house = House::empty();
    let words = ["--node", "--profile", "gentle", "--for", "1s", "--shrink", "0"];
    let said = chaos(&house, &words, "synod kv put a 1; exit 1");
    assert_eq!(rules(&said), (5, vec!["stuck".to_owned()]), "{said:?}");
    let _ = std::fs::remove_dir_all(report(&said)["folder"].as_str().unwrap());
}

#[test]
fn commands_before_and_after_use_the_node_of_the_rehearsal() {
    let (elsewhere, house) = (House::empty(), House::open());
    let data = house.path().display().to_string();
    let words =
        ["--data", &data, "--for", "1s", "--before", "synod kv put begun 1", "--check", "synod kv get begun"];
    let said = chaos(&elsewhere, &words, "synod kv put a 1");
    assert_eq!(rules(&said), (0, Vec::new()), "{said:?}");
}

#[test]
fn only_spaces_for_rehearsals_are_used() {
    let house = House::open();
    let push = "synod queue push orders 1 && synod queue purge orders --state ready";
    let refused = chaos(&house, &["--space", "default"], push);
    assert_eq!(refused.exit, 2, "{refused:?}");
    assert!(refused.err.contains("names begin with `rehearsal`"), "{refused:?}");
    // An agent that names another space itself does not reach it.
    let outside = "synod queue push orders 1 --space default; exit 0";
    let said = chaos(&house, &["--for", "2s", "--profile", "gentle"], outside);
    assert_eq!(said.exit, 0, "{said:?}");
    assert!(
        !house.json(&["status"])["spaces"].to_string().contains("default"),
        "{:?}",
        house.run(&["status"])
    );
}

#[test]
fn a_seed_repeats_the_faults() {
    let house = House::open();
    let faults = |seed| {
        let script = "for n in $(seq 60); do synod kv put key $n; done";
        let said =
            chaos(&house, &["--profile", "gentle", "--for", "30s", "--seed", seed, "--to-end"], script);
        assert_eq!(said.exit, 0, "{said:?}");
        let row = |row: &Value| (row["request"].clone(), row["nth"].clone(), row["fault"].clone());
        report(&said)["timeline"].as_array().unwrap().iter().map(row).collect::<Vec<_>>()
    };
    let first = faults("4");
    assert!(!first.is_empty());
    assert_eq!(first, faults("4"));
    assert_ne!(first, faults("5"));
}

#[test]
fn a_test_is_wrong_if_it_fails() {
    let house = House::empty();
    let words = ["--test", "--profile", "gentle", "--for", "1s", "--shrink", "0"];
    let passed = chaos(&house, &words, "synod kv put a 1");
    assert_eq!(rules(&passed), (0, Vec::new()), "{passed:?}");
    let failed = chaos(&house, &words, "synod kv put a 1; exit 1");
    assert_eq!(failed.exit, 5, "{failed:?}");
    let _ = std::fs::remove_dir_all(report(&failed)["folder"].as_str().unwrap());
}

#[test]
fn mistakes_are_explained() {
    let house = House::empty();
    for (words, script, text) in [
        (&["--node"][..], "no-such-program", "ends before it reaches the node"),
        (&["--node", "--only", "everything"], "true", "names no request"),
        (&["--node", "--before", "false"], "true", "--before failed"),
        (&[], "true", "no node is running"),
    ] {
        let said = chaos(&house, words, script);
        assert!(said.exit == 2 || said.exit == 4, "{said:?}");
        assert!(said.err.contains(text), "{text}: {said:?}");
    }
}

#[test]
fn the_check_of_the_user_counts() {
    let house = House::empty();
    let words =
        ["--node", "--for", "1s", "--profile", "gentle", "--shrink", "0", "--check", "synod kv get total"];
    assert_eq!(rules(&chaos(&house, &words, "synod kv put total 3")), (0, Vec::new()));
    let said = chaos(&house, &words, "synod kv put other 3");
    assert_eq!(rules(&said), (5, vec!["check".to_owned()]), "{said:?}");
    let _ = std::fs::remove_dir_all(report(&said)["folder"].as_str().unwrap());
}
