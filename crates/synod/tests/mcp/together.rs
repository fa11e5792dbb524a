//! Several agents of one credential work together through `wait`.

use crate::house::House;
use crate::wire::{Proxy, Told};
use serde_json::{Value, json};

const ALL: [&str; 2] = ["--tools", "work,share,flow,decide"];

fn agent(house: &House, name: &str) -> Proxy {
    let mut proxy = Proxy::open(house, &[&["--as", name], &ALL[..]].concat());
    proxy.data("join", json!({}));
    proxy
}

fn wait(proxy: &mut Proxy, came: &str) -> Value {
    let told = proxy.data("wait", json!({"seconds": 20}));
    assert_eq!(told["came"], json!([came]), "{told}");
    told
}

#[test]
fn agents_of_one_credential_vote() {
    let house = House::open();
    let mut agents = ["heron", "wren", "owl"]
        .map(|name| Proxy::open(&house, &["--tools", "decide", "--as", name, "--admin"]));
    agents.iter_mut().for_each(|agent| drop(agent.data("join", json!({}))));
    let [heron, wren, owl] = &mut agents;
    let waits = wren.begin("wait", json!({"seconds": 20}));
    let asked = json!({"about": "release", "question": "ship it?", "voters": ["heron", "wren", "owl"], "options": ["now", "later"]});
    let ballot = heron.data("put_to_vote", asked)["ballot"].clone();
    let Told { data, text, .. } = wren.told(waits);
    assert_eq!((&data["came"], &data["ballots"][0]["options"]), (&json!(["vote"]), &json!(["now", "later"])));
    assert!(text.contains("one of `now`, `later`"), "{text}");
    assert_eq!(wait(owl, "vote")["ballots"][0]["ballot"], ballot);
    assert!(heron.call("why", json!({"about": "me"})).text.contains("needs its vote"));
    for (voter, choice) in [(&mut *heron, "now"), (wren, "later"), (owl, "now")] {
        voter.data("vote", json!({"ballot": ballot, "choice": choice}));
    }
    // Who decided it with its vote knows that already.
    for voter in &mut agents[..2] {
        let told = wait(voter, "vote");
        assert_eq!(told["ballots"][0]["choice"], "now", "{told}");
    }
    // Where a credential has one vote, a ballot that could never be decided is refused.
    let [heron, ..] = &mut agents;
    let told = heron.call(
        "put_to_vote",
        json!({"about": "r", "question": "?", "voters": ["heron", "wren", "owl"], "shared": false}),
    );
    assert!(told.error && told.text.contains("only 1 can be counted"), "{told:?}");
    let open = heron.data("put_to_vote", json!({"about": "r", "question": "?", "voters": ["wren"]}));
    assert_eq!(heron.data("withdraw", json!({"ballot": open["ballot"]}))["state"], "cancelled");
}

#[test]
fn wait_reports_all_stages_of_an_auction() {
    let house = House::open();
    let mut agents = ["heron", "wren", "owl"].map(|name| agent(&house, name));
    let [heron, wren, owl] = &mut agents;
    let call = json!({"market": "translations", "task": "hello", "to": ["wren", "owl"], "seconds": 600});
    let auction = heron.data("call_for_bids", call)["auction"].clone();
    for (bidder, cost) in [(&mut *wren, 5), (&mut *owl, 9)] {
        // The invitation comes as mail, too.
        while bidder.data("wait", json!({"seconds": 20}))["auctions"][0]["auction"] != auction {}
        bidder.data("bid", json!({"auction": auction, "cost": cost}));
    }
    let award = wait(wren, "auction")["auctions"][0]["award"].clone();
    assert_eq!(wren.data("market", json!({}))["won"][0]["award"], award, "also if the first reply was lost");
    let lost = owl.call("wait", json!({"seconds": 20}));
    assert!(lost.text.contains(&format!("`wren` won auction {auction}, not you")), "{lost:?}");
    let told = heron.call("auction", json!({"auction": auction}));
    assert!(
        told.text.contains("is working on it") && told.text.contains("all invited agents had answered"),
        "{told:?}"
    );
    let mine = wren.call("why", json!({"about": "me"}));
    assert!(
        mine.text.contains(&format!("it won auction {} and has not delivered", award.as_str().unwrap())),
        "{mine:?}"
    );
    wren.data("deliver", json!({"award": award, "result": "bonjour"}));
    assert_eq!(wait(heron, "auction")["auctions"][0]["state"], "done");
}

#[test]
fn next_step_shows_the_instructions_of_the_stage() {
    let house = House::open();
    let stages = r#"[{"name":"write","instructions":"Write a draft."},{"name":"check","instructions":"Look for mistakes."}]"#;
    house.json(&["pipeline", "define", "text", "--stages", stages]);
    let mut heron = agent(&house, "heron");
    heron.data("start_item", json!({"pipeline": "text", "body": "about herons"}));
    assert!(heron.call("board", json!({})).text.contains("stage `write` has 1 ready"));
    let first = heron.call("next_step", json!({"pipeline": "text"}));
    assert!(first.text.contains("> Write a draft.") && !first.text.contains("stage before"), "{first:?}");
    assert!(heron.call("why", json!({"about": "me"})).text.contains("it works on job"));
    assert!(heron.call("why", json!({"about": "text"})).text.contains("stage `write` has 1 leased"));
    heron.data("end_step", json!({"step": first.data["step"], "output": "a draft"}));
    let second = heron.call("next_step", json!({"pipeline": "text"}));
    assert_eq!(second.data["instructions"], "Look for mistakes.");
    assert!(second.text.contains("> a draft") && !second.text.contains("input from"), "{second:?}");
}

#[test]
fn the_suggested_settle_call_settles_all_messages() {
    let house = House::open();
    let mut heron = agent(&house, "heron");
    for n in 0..3 {
        heron.data("publish", json!({"topic": "orders", "body": n}));
    }
    let taken = heron.call("take", json!({"group": "g", "topic": "orders", "max": 3}));
    let call = taken.text.split("settle ").nth(1).unwrap();
    let args = serde_json::Deserializer::from_str(call).into_iter::<Value>().next().unwrap().unwrap();
    assert_eq!(heron.data("settle", args)["settled"].as_array().unwrap().len(), 3);
    assert!(heron.call("why", json!({"about": "me"})).text.contains("it is a member of the group `g`"));
}

#[test]
fn a_repeated_write_does_not_change_a_doc() {
    let house = House::open();
    let mut heron = agent(&house, "heron");
    let write = json!({"doc": "plan", "key": "spent", "value": 40, "rule": "sum", "once": "first"});
    for _ in 0..2 {
        assert_eq!(heron.data("write_doc", write.clone())["value"], 40);
    }
    assert_eq!(heron.data("write_doc", json!({"doc": "plan", "key": "spent", "value": 2}))["value"], 42);
}

#[test]
fn say_reports_that_the_recipient_has_left() {
    let house = House::open();
    let (mut heron, mut wren) = (agent(&house, "heron"), agent(&house, "wren"));
    let told = heron.call("say", json!({"to": "wren", "text": "hello"}));
    assert!(!told.text.contains("check the name"), "{told:?}");
    assert!(wren.call("list_keys", json!({})).text.contains("unread mail from `heron`"));
    wren.close();
    wren.child.wait().unwrap();
    let told = heron.call("say", json!({"to": "wren", "text": "hello"}));
    assert!(told.text.contains("has left"), "{told:?}");
}

#[test]
fn a_ballot_is_mentioned_to_an_agent_that_never_waits() {
    let house = House::open();
    let (mut heron, mut wren) = (agent(&house, "heron"), agent(&house, "wren"));
    let asked = json!({"about": "release", "question": "ship it?", "voters": ["wren"]});
    let ballot = heron.data("put_to_vote", asked)["ballot"].clone();
    let mentioned = format!("ballot {ballot} needs your vote");
    assert!(wren.call("list_keys", json!({})).text.contains(&mentioned));
    let idle = heron.call("wait", json!({"seconds": 0})).text;
    assert!(idle.contains("1 ballot or auction that is not over"), "{idle}");
    wren.data("vote", json!({"ballot": ballot, "choice": "yes"}));
    assert!(!wren.call("list_keys", json!({})).text.contains(&mentioned));
}

#[test]
fn an_agent_learns_when_all_work_is_done() {
    let house = House::open();
    let (mut heron, mut wren) = (agent(&house, "heron"), agent(&house, "wren"));
    let idle = |agent: &mut Proxy| agent.call("wait", json!({"seconds": 0})).text;
    assert!(idle(&mut wren).contains("you can stop"));
    for n in 0..2 {
        heron.data("add_work", json!({"body": n}));
    }
    let task = heron.data("next_work", json!({}))["task"].clone();
    wren.data("next_work", json!({}));
    heron.data("done", json!({"task": task}));
    assert!(idle(&mut heron).contains("1 task is still open"));
    let board = heron.call("board", json!({"queue": "work"}));
    let places = ["leased to `wren`", "done by `heron`"].map(|words| board.text.find(words));
    assert!(places[0].is_some() && places[0] < places[1], "open tasks come first: {board:?}");
    let done = heron.data("board", json!({"queue": "work", "state": "done"}));
    assert_eq!(done["board"]["tasks"].as_array().unwrap().len(), 1);
}

#[test]
fn an_edit_is_undone_and_others_stay() {
    let house = House::open();
    let mut heron = agent(&house, "heron");
    let edit = |heron: &mut Proxy, edit: Value| heron.data("edit_text", edit)["version"].clone();
    let base = edit(&mut heron, json!({"text": "t", "content": "one\n", "base": 0}));
    let poem = edit(&mut heron, json!({"text": "t", "content": "one\npoem\n", "base": base}));
    edit(&mut heron, json!({"text": "t", "base": poem, "edits": [{"old_text": "one", "new_text": "two"}]}));
    edit(&mut heron, json!({"text": "t", "undo": poem}));
    assert_eq!(heron.data("read_text", json!({"text": "t"}))["content"], "two\n");
    assert!(heron.call("why", json!({"about": "t"})).text.contains("it is a text of 1 line"));
}

#[test]
fn codex_starts_a_process_for_each_chat() {
    let house = House::open();
    let mut heron = agent(&house, "heron");
    let mut discover = |client: &str| {
        let meta = json!({
            "io.modelcontextprotocol/protocolVersion": "2026-07-28",
            "io.modelcontextprotocol/clientInfo": {"name": client, "version": "1"},
            "io.modelcontextprotocol/clientCapabilities": {},
        });
        heron.ask("server/discover", json!({"_meta": meta}))
    };
    // It would share one process, and so one agent, between chats if it could discover the newer protocol.
    assert_eq!(discover("codex-mcp-client")["error"]["code"], -32601);
    assert!(discover("other")["result"]["supportedVersions"].is_array());
}

#[test]
fn one_agent_carries_out_its_subtasks_and_reads_their_results() {
    let house = House::open();
    house.ask("queue push work review");
    let mut heron = agent(&house, "heron");
    assert!(heron.call("wait", json!({"for": ["subtasks"]})).error);
    heron.data("next_work", json!({}));
    let mut add = |body| heron.data("add_work", json!({"body": body, "subtask": true}))["task"].clone();
    let (first, second, again) = (add("read"), add("test"), add("read"));
    assert!(first == again && first != second);
    assert!(heron.call("wait", json!({"for": ["subtasks"]})).text.contains("no longer leased"));
    let task = heron.data("next_work", json!({}))["task"].clone();
    heron.data("done", json!({"task": task, "result": "it reads well"}));
    let task = heron.data("next_work", json!({}))["task"].clone();
    heron.data("fail", json!({"task": task, "reason": "no tests", "retry": false}));
    let back = heron.call("next_work", json!({}));
    assert!(back.data["attempt"] == 1 && back.text.contains("shows its subtasks"), "{back:?}");
    let Told { text, .. } = heron.call("wait", json!({"for": ["subtasks"]}));
    assert!(
        text.contains("it reads well") && text.contains("is dead") && text.contains("no tests"),
        "{text}"
    );
}
