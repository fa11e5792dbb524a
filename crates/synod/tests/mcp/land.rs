//! The tools `land` and `pay`, and the agent's own queue.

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
    assert_eq!(wren.data("land", json!({"wait_s": 25}))["outcome"], "landed");
    sh("git diff --quiet main side");
}
