//! The token with which `synod mcp` acts if it was given none.

use crate::house::{House, until};
use crate::wire::Proxy;
use serde_json::{Value, json};

/// Lets the model have a command carried out, as the outcome of its own ballot. Returns why that failed.
fn carry_out(proxy: &mut Proxy, command: &Value) -> Option<String> {
    let ballot =
        json!({"about": "limits", "question": "go?", "voters": ["wren"], "then": {"yes": [command]}});
    let opened = proxy.call("put_to_vote", ballot);
    if opened.error {
        return Some(opened.text);
    }
    let voted = proxy.call("vote", json!({"ballot": opened.data["ballot"], "choice": "yes"}));
    voted.error.then_some(voted.text)
}

#[test]
fn a_model_lifts_no_limit_and_answers_no_question_unless_it_is_an_admin() {
    for is_admin in [false, true] {
        let house = House::open();
        house.ask("queue push work 1");
        let held = house.ask("queue claim work --as heron")["tasks"][0].take();
        house.ask(&format!("queue park {} {} drop? --as heron", held["task"], held["fence"]));
        for limit in ["fleet budget space --tokens 10", "fleet protect kv.put", "pause --agent heron"] {
            house.ask(limit);
        }
        let words = ["--tools", "decide", "--as", "wren", "--admin"];
        let mut proxy = Proxy::open(&house, &words[..4 + usize::from(is_admin)]);
        let refusals = [
            json!({"fleet.budget": {"of": "space"}}),
            json!({"fleet.unprotect": {"command": "kv.put"}}),
            json!({"fleet.resume": {"agent": "heron"}}),
            json!({"queue.answer": {"task": held["task"], "answer": "yes"}}),
        ]
        .map(|command| carry_out(&mut proxy, &command));
        let shown = house.ask("fleet show");
        let stays = ["budgets", "protected", "paused"].map(|it| shown[it].get(0).is_some());
        // Only a person ends the pause of a person.
        assert_eq!(stays, [!is_admin, !is_admin, true], "{shown} {refusals:?}");
        let state = house.ask(&format!("queue show {}", held["task"]))["state"].take();
        assert_eq!(state == "parked", !is_admin, "{refusals:?}");
    }
}

#[test]
fn another_name_is_no_way_out_of_a_pause_or_a_revocation() {
    for stop in ["pause --agent wren", "space revoke heron"] {
        let house = House::open();
        let mut proxy = Proxy::open(&house, &[]);
        for name in ["heron", "wren"] {
            assert!(!proxy.call("join", json!({"name": name})).error);
        }
        house.ask(stop);
        let task = house.ask("queue push work 1")["task"].take();
        for name in ["robin", "heron"] {
            let told = proxy.call("join", json!({"name": name}));
            assert!(told.error, "{stop}: {told:?}");
        }
        proxy.call("next_work", json!({}));
        assert_eq!(house.ask(&format!("queue show {task}"))["state"], "ready");
    }
}

#[test]
fn processes_and_turns_of_one_agent_do_not_end_each_others_token() {
    let house = House::open();
    let mut proxies = [(); 2].map(|()| Proxy::open(&house, &["--as", "wren"]));
    let calls = proxies.each_mut().map(|proxy| proxy.begin("join", json!({})));
    for (proxy, call) in proxies.iter_mut().zip(calls) {
        assert!(!proxy.told(call).error);
    }
    let _keeper = house.spawn(&["keep", "wren", "--restart", "--", "sh", "-c", "echo >> turns"]);
    until("a turn has ended", || house.lines("turns").len() >= 2);
    for (proxy, path) in proxies.iter_mut().zip(["a", "b"]) {
        let told = proxy.call("lock", json!({"paths": [path]}));
        assert!(!told.error, "{told:?}");
    }
}

#[test]
fn the_name_of_a_person_gives_neither_her_rights_nor_her_token() {
    let house = House::open();
    let token = house.ask("agent token ada")["token"].take();
    house.ask("space grant ada admin");
    house.ask("fleet protect kv.put");
    let mut proxy = Proxy::open(&house, &["--tools", "share,decide", "--as", "ada"]);
    assert!(proxy.call("put", json!({"key": "k", "value": 1})).text.contains("a person has been asked"));
    let told = carry_out(&mut proxy, &json!({"fleet.unprotect": {"command": "kv.put"}}));
    assert!(told.as_ref().is_some_and(|text| text.starts_with("denied")), "{told:?}");
    let mut own = house.command(&["fleet", "unprotect", "kv.put"]);
    assert!(own.env("SYNOD_TOKEN", token.as_str().unwrap()).output().unwrap().status.success());
}

#[test]
fn a_model_takes_no_name_of_another_credential() {
    let house = House::open();
    house.ask("agent token billing");
    for words in [&[][..], &["--as", "intern"]] {
        let mut proxy = Proxy::open(&house, words);
        let told = proxy.call("join", json!({"name": "billing"}));
        assert!(told.error && told.text.starts_with("denied: `billing` is another agent"), "{told:?}");
        assert!(!proxy.call("join", json!({})).error);
    }
}

#[test]
fn the_names_of_one_model_have_one_vote() {
    let house = House::open();
    let ballot = house.ask("ballot open release go? --voters u1,u2,u3")["ballot"].take();
    let mut proxy = Proxy::open(&house, &["--tools", "decide"]);
    let refused = ["u1", "u2"].map(|name| {
        assert!(!proxy.call("join", json!({"name": name})).error);
        proxy.call("vote", json!({"ballot": ballot, "choice": "yes"})).error
    });
    assert_eq!(refused, [false, true]);
}

#[test]
fn an_agent_with_fewer_rights_gets_no_new_token() {
    for rights in ["agent --prefixes build-", "reader"] {
        let house = House::open();
        house.ask("agent token wren");
        house.ask(&format!("space grant wren {rights}"));
        let told = Proxy::open(&house, &["--as", "wren"]).call("next_work", json!({}));
        assert!(told.error && told.text.contains("has fewer rights"), "{told:?}");
    }
}

#[test]
fn what_a_model_says_in_a_task_is_erased_with_it() {
    let house = House::open();
    house.ask("queue push work 1 --labels customer=1");
    let mut proxy = Proxy::open(&house, &["--as", "wren"]);
    let task = proxy.data("next_work", json!({}))["task"].take();
    proxy.data("say", json!({"to": "people", "text": "12 Heron Lane"}));
    proxy.data("done", json!({"task": task}));
    house.ask("redact --label customer=1 --reason asked --yes");
    assert_eq!(house.run(&["redact", "--containing", "Heron Lane", "--reason", "r", "--yes"]).exit, 3);
}
