//! The list of tools: clients send it to the model in every turn, so it is small and changes only on purpose.

use crate::house::House;
use crate::wire::Proxy;
use serde_json::{Value, json};
use std::path::Path;

/// The longest default list, in bytes of JSON.
const LIST_MAX: usize = 6 * 1024;

/// The reviewed list; recorded with `cargo xtask golden`.
const RECORDED: &str = "tests/mcp/list.txt";

#[test]
fn the_default_list_is_below_6_kib_and_as_recorded() {
    let house = House::empty();
    let mut proxy = Proxy::open(&house, &["--no-start"]);
    let list = proxy.ask("tools/list", json!({}))["result"].clone();
    let size = list.to_string().len();
    assert!(
        size <= LIST_MAX,
        "the list has {size} bytes, but at most {LIST_MAX} are allowed: shorten the descriptions"
    );
    let names: Vec<&str> =
        list["tools"].as_array().unwrap().iter().map(|tool| tool["name"].as_str().unwrap()).collect();
    assert_eq!(names, ["join", "next_work", "done", "fail", "say", "wait", "lock", "unlock", "why"]);
    let mut all = Proxy::open(&house, &["--no-start", "--tools", "work,share,flow,decide,land,pay"]);
    let all = all.ask("tools/list", json!({}))["result"].clone();
    let now: String = all["tools"].as_array().unwrap().iter().map(written).collect();
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join(RECORDED);
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(&path, &now).unwrap();
    }
    let recorded = std::fs::read_to_string(&path).unwrap_or_default();
    assert_eq!(
        now, recorded,
        "the tools have changed: review the difference, then record them with cargo xtask golden"
    );
}

/// A tool as text: lines for its description, its hints, each argument and each field of its result.
fn written(tool: &Value) -> String {
    let mut lines = vec![
        tool["name"].as_str().unwrap().to_owned(),
        tool["description"].as_str().unwrap().to_owned(),
        tool["annotations"].to_string(),
    ];
    for (what, schema) in [("takes", &tool["inputSchema"]), ("gives", &tool["outputSchema"])] {
        assert_eq!(schema["type"], "object");
        let required = schema["required"].as_array().cloned().unwrap_or_default();
        lines.extend(schema["properties"].as_object().unwrap().iter().map(|(name, kind)| {
            let star = if required.contains(&json!(name)) { "*" } else { "" };
            format!("{what} {name}{star} {kind}")
        }));
    }
    format!("{}\n\n", lines.join("\n    "))
}

#[test]
fn the_list_works_without_a_node_and_a_call_reports_it_as_unavailable() {
    let house = House::empty();
    let mut proxy = Proxy::open(&house, &["--no-start", "--patience", "1"]);
    let told = proxy.call("next_work", json!({}));
    assert!(told.error && told.text.starts_with("unavailable: no node is running"), "{told:?}");
    assert!(told.text.ends_with("if this continues, ask a person to start the node"), "{}", told.text);
    assert_eq!(
        proxy.ask("tools/call", json!({"name": "put"}))["error"]["message"],
        "there is no tool `put`; it belongs to the tool group `share`, which is not enabled"
    );
}

#[test]
fn the_prompt_names_the_tools() {
    let mut proxy = Proxy::open(&House::empty(), &["--no-start"]);
    assert_eq!(proxy.ask("prompts/list", json!({}))["result"]["prompts"][0]["name"], "work");
    let told = proxy.ask("prompts/get", json!({"name": "work", "arguments": {"queue": "reviews"}}));
    let text = told["result"]["messages"][0]["content"]["text"].as_str().unwrap();
    for tool in ["next_work {\"queue\":\"reviews\"}", "lock", "say", "unlock", "done", "fail", "wait"] {
        assert!(text.contains(tool), "{tool}: {text}");
    }
}

#[test]
fn a_long_task_is_read_in_pieces() {
    let house = House::open();
    let body: String = (0..9_000).map(|n| char::from(b'a' + (n % 26) as u8)).collect();
    house.json(&["queue", "push", "work", &body]);
    let mut proxy = Proxy::open(&house, &[]);
    let told = proxy.data("next_work", json!({}));
    let mut whole = told["body"].as_str().unwrap().trim_end_matches('…').to_owned();
    let mut more = told["more"].as_str().map(str::to_owned);
    let mut pieces = 1;
    while let Some(about) = more {
        let answer = proxy.ask("tools/call", json!({"name": "why", "arguments": {"about": about}}));
        assert!(answer["result"].to_string().len() <= 4096, "{}", answer["result"].to_string().len());
        let page =
            proxy.ask("resources/read", json!({"uri": about}))["result"]["contents"][0]["text"].clone();
        let page: Value = serde_json::from_str(page.as_str().unwrap()).unwrap();
        whole.push_str(page["page"].as_str().unwrap());
        more = page["more"].as_str().map(str::to_owned);
        pieces += 1;
    }
    assert_eq!(whole, body);
    assert!(pieces > 3, "{pieces}");
}
