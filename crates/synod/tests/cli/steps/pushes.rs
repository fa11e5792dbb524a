//! Commands that a script sends belong to its task, whichever worker holds it, and whatever else that holds.

use super::*;

fn listed(house: &House, words: &str) -> Vec<Value> {
    house.ask(&format!("queue list {words}"))["tasks"].as_array().unwrap().clone()
}

#[test]
fn the_key_of_a_step_is_used_once_by_all_workers() {
    for command in [
        "synod queue push letters --request-key $SYNOD_STEP_KEY",
        "synod queue push letters --request-key $SYNOD_STEP_KEY-first",
        r#"echo '[{"queue.push":{"queue":"letters"}}]' | synod txn - --request-key $SYNOD_STEP_KEY"#,
    ] {
        let house = House::open();
        let task = house.ask("queue push q top --attempts-max 1 --labels tenant=1")["task"].to_string();
        std::fs::write(house.path().join("send.sh"), format!("{command}\n[ -e sent ] || ! touch sent"))
            .unwrap();
        drain_with(&house, &["--as", "heron"], "synod step send -- sh -e send.sh");
        house.ask(&format!("queue retry {task}"));
        let said = drain_with(&house, &["--as", "magpie"], "synod step send -- sh -e send.sh");
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done", "{said:?}");
        assert_eq!(listed(&house, "letters").len(), 1, "{command}");
    }
}

#[test]
fn a_push_joins_the_run_although_its_agent_holds_another_task() {
    for terms in ["--labels tenant=1", "--account ada", "--budget 1"] {
        let house = House::open();
        let task = house.ask(&format!("queue push q top {terms}"))["task"].clone();
        house.ask("queue push other");
        let script = r#"synod queue claim other
            synod queue push letters 1.10
            echo '[{"body":1.10}]' | synod queue push-all letters -
            synod step letter -- sh -c 'synod queue push letters 1.10 --request-key $SYNOD_STEP_KEY'
            synod queue push unrelated --request-key daily
            synod step others -- sh -ec '
                synod queue push unrelated --as magpie --request-key $SYNOD_STEP_KEY
                synod queue push unrelated --space elsewhere --request-key $SYNOD_STEP_KEY'"#;
        let said = drain(&house, script);
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "done", "{said:?}");
        let show = |it: &Value| house.run(&["queue", "show", &it["task"].to_string(), "--json"]).out;
        let letters: Vec<_> = listed(&house, "letters").iter().map(show).collect();
        let is_right =
            |it: &&String| it.contains(&format!(r#""parent":{task},"#)) && it.contains(r#""body":1.10"#);
        assert_eq!(letters.iter().filter(is_right).count(), 3, "{terms}: {letters:?}");
        let others: Vec<_> = listed(&house, "unrelated").iter().map(show).collect();
        assert!(others.len() == 2 && !others.concat().contains(r#""parent""#), "{others:?}");
    }
}
