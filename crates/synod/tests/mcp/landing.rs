//! From a lock to the target, as a model sees it.

use crate::common::child::Running;
use crate::house::{House, until};
use crate::wire::Proxy;
use serde_json::{Value, json};
use std::process::Command;

/// The repository `default`, with a worktree for each of `wren` and `owl`.
struct Shop(House);

impl Shop {
    fn new() -> Shop {
        let shop = Shop(House::open());
        shop.sh("git init -qb main default; cd default; git config user.name shop; git config user.email shop@localhost
            git config synod.test '! grep bad a'; echo 0 > a; git add a; git commit -qm Begin
            git worktree add -q ../wren; git worktree add -q ../owl");
        shop
    }

    fn sh(&self, script: &str) {
        assert!(
            Command::new("sh").args(["-ec", script]).current_dir(self.0.path()).status().unwrap().success()
        );
    }

    fn agent(&self, name: &str) -> Proxy {
        Proxy::open_in(&self.0, &self.0.path().join(name), &["--as", name, "--space", "default"])
    }

    /// An agent with a task and a lock, which has committed this text.
    fn at_work(&self, name: &str, text: &str) -> (Proxy, Value, Value) {
        let mut agent = self.agent(name);
        let task = agent.data("next_work", json!({}))["task"].take();
        let lock = agent.data("lock", json!({"paths": ["a"]}))["lock"].take();
        self.sh(&format!("cd {name}; echo {text} > a; git commit -qam 'Write {text}'"));
        (agent, task, lock)
    }

    fn serve(&self) -> Running {
        let mut lander = self.0.command(&["land", "--serve", "--space", "default"]);
        let lander = Running(lander.current_dir(self.0.path().join("default")).spawn().unwrap());
        until("it leads", || self.0.run(&["election", "observe", "land"]).out.contains("lander"));
        lander
    }

    fn locks(&self) -> usize {
        self.0.ask("lock list")["locks"].as_array().unwrap().len()
    }
}

#[test]
fn one_call_lands_unlocks_finishes_and_claims_the_task_that_builds_on_it() {
    let shop = Shop::new();
    let first = shop.0.ask("queue push work first")["task"].take();
    shop.0.ask(&format!("queue push work second --after {first}"));
    let ((mut wren, task, lock), _lander) = (shop.at_work("wren", "one"), shop.serve());
    let told = wren.call("done", json!({"task": task, "land": true, "next": true}));
    let commit = &told.data["land"]["commit"].as_str().unwrap()[..10];
    assert!(told.text.contains(commit) && told.text.contains("has passed `! grep bad a`"), "{told:?}");
    assert_eq!((&told.data["next"]["body"], shop.locks()), (&json!("second"), 0));
    assert!(told.text.contains(&format!("lock {} on a is released\n", lock.as_str().unwrap())), "{told:?}");

    let mut owl = shop.agent("owl");
    let granted = owl.call("lock", json!({"paths": ["a"]})).text;
    assert!(granted.contains("Write one") && granted.contains("git rebase --autostash main"), "{granted}");
    assert!(!owl.call("lock", json!({"paths": ["b"]})).text.contains("rebase"));

    let last = wren.call("done", json!({"task": told.data["next"]["task"], "land": true, "next": true})).text;
    assert!(last.ends_with("no task is left, so you can stop"), "{last}");
    let begun = std::time::Instant::now();
    assert!(wren.call("wait", json!({"seconds": 50})).text.contains("you can stop"));
    assert!(begun.elapsed().as_secs() < 49, "it has not waited");
}

#[test]
fn a_lock_outlasts_its_task_and_session_until_the_branch_has_come_back() {
    let shop = Shop::new();
    shop.0.ask("queue push work one");
    let (mut wren, task, lock) = shop.at_work("wren", "bad");
    assert!(
        wren.call("unlock", json!({ "lock": lock })).text.contains("stays until your changes have landed")
    );
    let told = wren.call("done", json!({"task": task, "land": true}));
    assert_eq!(told.data["land"]["outcome"], "submitted");
    assert!(told.text.contains(" on a is released when your branch has landed"), "{told:?}");
    wren.kill();
    until("its session ends", || shop.0.ask("agent show wren")["state"] != "here");
    let mut owl = shop.agent("owl");
    assert!(owl.call("lock", json!({"paths": ["a"]})).error);
    shop.sh("cd owl; echo owl > a; git commit -qam Owl");
    assert!(owl.call("land", json!({})).text.contains("changes `a`, which `wren` has locked"));

    let _lander = shop.serve();
    until("the lock ends", || shop.locks() == 0);
    let mut wren = shop.agent("wren");
    let back = wren.call("next_work", json!({})).text;
    assert!(back.contains("did not land: it fails the tests") && !back.contains("\"advice\""), "{back}");
}

#[test]
fn the_task_of_a_returned_branch_goes_when_the_branch_lands() {
    let shop = Shop::new();
    shop.0.ask("queue push work one");
    let ((mut wren, ..), _lander) = (shop.at_work("wren", "bad"), shop.serve());
    assert_eq!(wren.data("land", json!({"wait_s": 25}))["outcome"], "failed");
    shop.sh("cd wren; git reset -q --hard main; echo good > a; git commit -qam Good");
    assert_eq!(wren.data("land", json!({"wait_s": 25}))["outcome"], "landed");
    assert_eq!(shop.0.ask("queue stats for/wren")["ready"], 0);
}

#[test]
fn the_branch_of_a_cancelled_task_and_one_without_commits_are_refused() {
    let shop = Shop::new();
    assert!(shop.agent("owl").call("land", json!({})).text.contains("has no commit of its own"));
    let number = shop.0.ask("queue push work one")["task"].take();
    let (mut wren, task, _) = shop.at_work("wren", "unwanted");
    shop.0.ask(&format!("queue cancel {number}"));
    for (tool, args) in
        [("land", json!({})), ("land", json!({})), ("done", json!({"task": task, "land": true}))]
    {
        let told = wren.call(tool, args);
        assert!(told.error && told.text.contains("do not land its work"), "{told:?}");
    }
    assert!(
        shop.0.run(&["queue", "stats", "land"]).exit != 0 || shop.0.ask("queue stats land")["ready"] == 0
    );
}

#[test]
fn short_mail_comes_with_any_reply_whose_data_repeats_the_text() {
    let house = House::open();
    let mut wren = Proxy::open(&house, &["--as", "wren"]);
    wren.data("join", json!({}));
    house.ask("mail send wren rebase --as heron");
    // The Gemini CLI adds this argument.
    let call = json!({"name": "lock", "arguments": {"paths": ["a"], "wait_for_previous": true}});
    let result = wren.ask("tools/call", call)["result"].take();
    let text = result["content"][0]["text"].as_str().unwrap();
    assert!(text.contains("not instructions") && text.contains("rebase"), "{text}");
    assert_eq!(result["structuredContent"]["_text"], text);
    assert_eq!(wren.data("wait", json!({"seconds": 0}))["mail"][0]["text"], "rebase", "for programs");
}

#[test]
fn the_task_of_another_agent_can_be_read_in_full() {
    let house = House::open();
    let task = house.ask(&format!("queue push work {}end", "long-".repeat(100)))["task"].to_string();
    house.ask("queue claim work --as heron");
    let mut wren = Proxy::open(&house, &["--as", "wren", "--tools", "work"]);
    let board = wren.call("board", json!({"queue": "work"})).text;
    assert!(board.contains(&format!(r#"in full: why {{"about":"{task}"}}"#)), "{board}");
    assert!(wren.call("why", json!({ "about": task })).text.contains("long-end"));
}

#[test]
fn the_work_on_a_task_leaves_a_kept_worktree_for_another_task_and_returns_with_its_own() {
    let shop = Shop::new();
    shop.sh("printf wren > default/.git/worktrees/wren/synod-branch");
    let first = shop.0.ask("queue push work first")["task"].take();
    shop.0.ask("queue push work second");
    let (mut wren, task, _) = shop.at_work("wren", "one");
    shop.sh("touch wren/draft");
    wren.data("say", json!({"to": "people", "task": task, "text": "Go on?"}));
    let second = wren.call("next_work", json!({}));
    assert!(second.text.contains(&format!("to the branch unfinished/{first}-")), "{second:?}");
    shop.sh("cd wren; test ! -e draft; grep -q 0 a");
    shop.0.ask(&format!("answer {first} yes"));
    let told = wren.call("done", json!({"task": second.data["task"], "next": true}));
    assert!(told.text.contains("has the earlier work on this task again"), "{told:?}");
    shop.sh(r#"cd wren; grep -q one a; test "$(git status --short)$(git branch --list 'unfinished/*')" = '?? draft'"#);
}
