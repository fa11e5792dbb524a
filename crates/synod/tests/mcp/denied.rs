//! Calls that cannot succeed are tried once.

use crate::house::House;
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
