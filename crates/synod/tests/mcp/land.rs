//! The tool `land`, and the agent's own queue.

use crate::common::child::Running;
use crate::house::House;
use crate::wire::Proxy;
use serde_json::json;
use std::process::Command;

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
    assert!(told.error && told.text.contains("uncommitted"), "{told:?}");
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
