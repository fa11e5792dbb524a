//! Calls that cannot succeed are tried once, and say why.

use crate::house::House;
use crate::wire::Proxy;
use serde_json::{Value, json};
use std::io::{BufRead, BufReader, Write};
use std::process::Stdio;

#[test]
fn a_refused_join_is_not_repeated() {
    let house = House::open();
    // Others have had names of this client before.
    for name in ["old-one-1", "old-one-2", "old-one-3"] {
        house.json(&["agent", "join", name]);
    }
    for (who, rights) in [("reader", &["reader"][..]), ("confined", &["agent", "--prefixes", "z-"])] {
        let token = format!("token-of-{who}");
        let hash = blake3::hash(token.as_bytes()).to_hex();
        house.json(&[&["space", "grant", who], rights, &["--token", &hash]].concat());
        let index = || house.json(&["space", "show"])["index"].as_u64().unwrap();
        let before = index();
        let mut client = house
            .command(&["mcp", "--no-start"])
            .env("SYNOD_URL", house.url())
            .env("SYNOD_TOKEN", &token)
            .stdin(Stdio::piped())
            .stdout(Stdio::piped())
            .spawn()
            .unwrap();
        let mut input = client.stdin.take().unwrap();
        let hello = json!({"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": {"name": "old one", "version": "1"}});
        for message in [
            json!({"jsonrpc": "2.0", "id": 1, "method": "initialize", "params": hello}),
            json!({"jsonrpc": "2.0", "method": "notifications/initialized"}),
            json!({"jsonrpc": "2.0", "id": 2, "method": "tools/call", "params": {"name": "next_work", "arguments": {}}}),
        ] {
            writeln!(input, "{message}").unwrap();
        }
        let lines = BufReader::new(client.stdout.take().unwrap()).lines().map_while(Result::ok);
        let answers = lines.filter_map(|line| serde_json::from_str::<Value>(&line).ok());
        let told = answers.into_iter().find(|answer| answer["id"] == 2).unwrap();
        let text = told["result"]["content"][0]["text"].as_str().unwrap();
        assert!(told["result"]["isError"] == true && text.starts_with("denied: "), "{who}: {text}");
        drop(input);
        client.wait().unwrap();
        let tries = index() - before;
        assert!(tries <= 2, "{who}: {tries} requests in the log");
    }
}

#[test]
fn a_protected_command_says_whether_a_person_has_been_asked() {
    let house = House::open();
    house.ask("fleet protect kv.put");
    house.ask("fleet protect lock.acquire prod");
    let mut proxy = Proxy::open(&house, &["--tools", "share", "--as", "wren"]);
    let told = proxy.call("put", json!({"key": "k", "value": 1}));
    assert!(told.error && told.text.contains("; a person has been asked (task "), "{told:?}");
    assert!(
        told.text.ends_with(r#"do not repeat it: call wait {"for":["mail"]} for the outcome"#),
        "{told:?}"
    );
    let lock = proxy.call("lock", json!({"paths": ["own"]})).data["lock"].take();
    let told = proxy.call("put", json!({"key": "k", "value": 1, "if_lock": lock}));
    assert!(told.error && told.text.contains("no person has been asked yet"), "{told:?}");
    let told = proxy.call("lock", json!({"paths": ["prod"]}));
    assert!(told.error && told.text.contains("; a person has been asked (task "), "{told:?}");
}
