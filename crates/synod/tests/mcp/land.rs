//! The tools `land`, `pay` and `balance`, the agent's own queue, and what `why` shows of them.

use crate::common::child::Running;
use crate::house::House;
use crate::wire::Proxy;
use serde_json::json;
use std::process::Command;

#[test]
fn the_next_task_comes_from_the_own_queue_first_and_then_from_the_usual_one() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren"]);
    ["first", "third"].iter().for_each(|body| drop(house.ask(&format!("queue push work {body}"))));
    let mut task = wren.data("next_work", json!({}));
    house.ask("queue push for/wren second");
    for body in ["second", "third"] {
        task = wren.data("done", json!({"task": task["task"], "next": true}))["next"].take();
        assert_eq!(task["body"], body);
    }
}

#[test]
fn a_refused_payment_says_what_to_do() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren", "--tools", "pay"]);
    wren.data("join", json!({}));
    house.ask("agent join heron --ttl-ms 1h");
    house.ask("ledger issue credits wren 10");
    for (to, amount, key, told) in [
        ("heron", 4, "a", "you have 6 left"),
        ("heron", 5, "a", "with a new key"),
        ("heron", 7, "b", "with a smaller amount"),
        ("hreon", 1, "c", "nothing was paid: check the names"),
    ] {
        let text =
            wren.call("pay", json!({"ledger": "credits", "to": to, "amount": amount, "key": key})).text;
        assert!(text.contains(told), "{text}");
    }
}

#[test]
fn balance_shows_the_account_that_the_caller_pays_from() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren", "--tools", "pay"]);
    wren.data("join", json!({}));
    house.ask(&format!("space grant team agent --token {}", blake3::hash(b"token-of-team").to_hex()));
    house.ask("ledger issue credits wren 10");
    house.ask("ledger issue credits team 3");
    assert_eq!(wren.data("balance", json!({"ledger": "credits"}))["balance"], 10);
    assert_eq!(wren.data("balance", json!({"ledger": "credits", "account": "team"}))["balance"], 3);
    let paid = wren.call("pay", json!({"ledger": "credits", "to": "team", "amount": 1}));
    assert!(paid.text.contains("a payment sends no mail"), "{paid:?}");
    // Agents that share a credential share its account.
    let mut heron = Proxy::with_token(&house, "token-of-team", &["--as", "heron", "--tools", "pay"]);
    let told = heron.call("balance", json!({"ledger": "credits"}));
    assert!(told.text.starts_with("`team` has 4 in `credits`"), "{told:?}");
}

#[test]
fn why_me_shows_the_own_queue_balances_and_a_pause() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren"]);
    wren.data("join", json!({}));
    let mut me = || wren.call("why", json!({"about": "me"})).text;
    house.ask("agent join heron --ttl-ms 1h");
    house.ask("ledger issue stars heron 1");
    let text = me();
    assert!(["own queue", "ledger", "no work"].iter().all(|words| !text.contains(words)), "{text}");
    house.ask("queue push for/wren mend");
    house.ask("ledger issue credits wren 10");
    let text = me();
    assert!(text.contains("its own queue `for/wren` has 1 ready task: call next_work {}"), "{text}");
    assert!(text.contains("its account `wren` has 10 in the ledger `credits`"), "{text}");
    house.ask("pause");
    let text = me();
    assert!(text.contains("it gets no work for now: "), "{text}");
}

#[test]
fn an_agent_finishes_its_task_during_a_gentle_pause() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren"]);
    house.ask("queue push work mend");
    let task = wren.data("next_work", json!({}))["task"].take();
    house.ask("pause --gently");
    let me = wren.call("why", json!({"about": "me"})).text;
    assert!(me.contains("it gets no work for now: ") && !me.contains("session had ended"), "{me}");
    wren.data("done", json!({ "task": task }));
}

#[test]
fn why_shows_a_whole_result_or_its_summary_and_address() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren"]);
    let summary = "`side` has landed on `main`";
    for log_bytes in [200, 5_000] {
        house.ask("queue push work branch");
        let task = wren.data("next_work", json!({}))["task"].take();
        let result = json!({"log": "x".repeat(log_bytes), "summary": summary});
        wren.data("done", json!({"task": task, "result": result}));
        let told = wren.call("why", json!({ "about": task }));
        assert!(told.text.contains(summary), "{told:?}");
        match told.data["more"].as_str() {
            None => assert!(told.text.contains(&result.to_string()), "{told:?}"),
            Some(more) => assert!(wren.call("why", json!({ "about": more })).text.contains("xxx")),
        }
        assert_eq!(told.data["more"].is_string(), log_bytes == 5_000, "{told:?}");
    }
}

#[test]
fn a_branch_comes_back_before_other_work_and_lands_when_it_is_mended() {
    let house = House::open();
    let shop = house.path().join("shop");
    std::fs::create_dir(&shop).unwrap();
    let sh = |script: &str| {
        assert!(Command::new("sh").args(["-ec", script]).current_dir(&shop).status().unwrap().success())
    };
    sh(
        "git init -qb main; git config user.name wren; git config user.email wren@localhost; git config synod.test '! grep bad a'",
    );
    sh("touch a; git add a; git commit -qm Begin; git switch -qc side; echo bad > a");
    let mut wren = Proxy::open_in(&house, &shop, &["--as", "wren"]);
    let told = wren.call("land", json!({}));
    assert!(told.error && told.text.contains("commit them first, then call land again"), "{told:?}");
    sh("git commit -qam Bad");
    assert!(wren.call("land", json!({})).text.contains("starts a lander"));

    let _lander = Running(house.command(&["land", "--serve"]).current_dir(&shop).spawn().unwrap());
    assert_eq!(wren.data("land", json!({"wait_s": 25}))["outcome"], "failed");
    house.ask("queue push work other --space shop");
    let mut wren = Proxy::open_in(&house, &shop, &["--as", "wren"]);
    let told = wren.call("next_work", json!({}));
    assert!(told.text.contains("`side` did not land: it fails the tests"), "{told:?}");
    sh("echo good > a; git commit -qam Good");
    let landed = wren.data("land", json!({"wait_s": 25}));
    assert_eq!(landed["outcome"], "landed");
    let told = wren.call("why", json!({"about": landed["task"]}));
    assert!(told.text.contains("`side` has landed on `main`"), "{told:?}");
    sh("git diff --quiet main side");
}
