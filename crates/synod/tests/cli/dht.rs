//! Hash tables. The judge is `kv` in one space: a table must answer as it does.

use crate::common::client::{Answer, Client};
use crate::common::{block, files, until};
use crate::house::House;
use serde_json::{Value, json};
use std::collections::BTreeMap;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering::SeqCst};
use synod_client::verbs::kv;
use synod_core::catalogue;
use synod_rig::random::next_random;

/// A node with the table `t`, and a client with the owner's token.
fn table(shards: u32) -> (House, Client) {
    let house = House::open();
    house.ask(&format!("dht create t --shards {shards}"));
    let client = Client::new(house.path(), "");
    (house, client)
}

fn post(client: &mut Client, verb: &str, fields: Value) -> Answer {
    client.exchange("POST", &format!("/dht/t/{verb}"), &[], &fields.to_string()).unwrap()
}

/// One key of each shard, in the order of the shards.
fn key_of_each(client: &mut Client) -> Vec<String> {
    let keys = (0..60).map(|n| format!("a/{n}"));
    let placed = keys.map(|key| (post(client, "where", json!({"key": key})).number("shard"), key));
    placed.collect::<BTreeMap<_, _>>().into_values().collect()
}

/// A reply without the numbers that each space counts by itself.
fn comparable(value: &Value) -> Value {
    const OWN: [&str; 7] = ["index", "time", "revision", "since", "changed", "at", "until"];
    let member = |name: &str, value: &Value| match value {
        Value::Number(_) if OWN.contains(&name) || name == "next" => Value::Null,
        Value::String(text) if name == "detail" => text.replace(char::is_numeric, "").into(),
        _ => comparable(value),
    };
    match value {
        Value::Object(all) => all.iter().map(|(name, value)| (name.clone(), member(name, value))).collect(),
        Value::Array(items) => items.iter().map(comparable).collect(),
        _ => value.clone(),
    }
}

const BOTH: [&str; 2] = ["/dht/t", "/v1/default/kv"];

#[test]
fn random_operations_have_the_outcomes_of_kv() {
    let (mut house, mut client) = table(7);
    let mut state = 70;
    let mut below = |n: u64| {
        state = next_random(state);
        (state >> 33) % n
    };
    // The revisions that each side has given to each key.
    let mut revisions = BTreeMap::<(&str, String), Vec<Value>>::new();
    let mut outcomes = BTreeMap::<u16, u32>::new();
    for step in 0..3_000 {
        if step == 1_500 {
            house.kill();
            house.start();
            client = Client::new(house.path(), "");
        }
        let prefix = ["", "a/", "a\"", "ü &+", "\u{ff5e}", "🦆"][below(6) as usize];
        let (key, choice, n) = (format!("{prefix}{}", below(40)), below(12), below(60));
        let [ours, theirs] = BOTH.map(|side| {
            let known = revisions.entry((side, key.clone())).or_default();
            let revision = known.iter().rev().nth(n as usize % 2).cloned().unwrap_or(json!(0));
            let (verb, fields) = match choice {
                0 => ("put", json!({"key": key, "value": {"key": "other", "n": n}, "ttl_ms": 3_600_000})),
                1 => ("put", json!({"key": key, "value": n, "if_revision": revision})),
                2 => ("put", json!({"key": key, "value_base64": "/wA=", "if_absent": true})),
                3 | 4 => ("increment", json!({"key": key, "by": n})),
                5 => ("delete", json!({"key": key, "if_revision": revision})),
                6 => ("check", json!({"key": key, "revision": revision})),
                7 => ("get", json!({"key": key})),
                8 => ("history", json!({"key": key, "limit": n % 4})),
                9 => ("list", json!({"prefix": prefix, "limit": n, "keys_only": n % 2 == 0})),
                10 => ("list", json!({"after": key, "limit": n})),
                _ => ("list", json!({})),
            };
            let (path, request) = (format!("{side}/{verb}"), format!("9/{step}"));
            let name = ["idempotency-key", "synod-sequence"][step % 2];
            let headers = [(name, &*request), ("synod-agent", "heron")];
            let mut send = || client.exchange("POST", &path, &headers, &fields.to_string()).unwrap();
            let answer = send();
            if choice <= 4 && answer.is_ok() {
                known.push(answer.json["revision"].clone());
                assert_eq!(send().json["revision"], answer.json["revision"], "a retry was executed");
            }
            (answer.status, comparable(&answer.json))
        });
        assert_eq!(ours, theirs, "step {step}, choice {choice}, key {key}");
        *outcomes.entry(ours.0).or_default() += 1;
    }
    assert!([200, 400, 404, 409].iter().all(|status| outcomes[status] > 20), "{outcomes:?}");
}

#[test]
fn every_verb_of_kv_is_served_and_refuses_the_same_mistakes() {
    let (house, mut client) = table(3);
    for spec in catalogue::commands().chain(catalogue::queries()).filter(|spec| spec.machine == "kv") {
        assert_eq!(house.run(&["dht", spec.verb, "--help"]).exit, 0);
        let odd =
            ["", "[]", "{", r#"{"key":7}"#, r#"{"key":""}"#, r#"{"key":"a","key":"b"}"#, r#"{"kye":"k"}"#];
        let bodies = odd.into_iter().chain([spec.example, r#"{"\u006bey":"\u006b"}"#]);
        let urls = [("GET", "?key=%6b", ""), ("GET", "?limit=1", ""), ("POST", "?key=k", r#"{"key":"k"}"#)];
        for (method, query, body) in bodies.map(|body| ("POST", "", body)).chain(urls) {
            let [ours, theirs] = BOTH.map(|side| {
                let answer = client.text(method, &format!("{side}/{}{query}", spec.verb), &[], body).unwrap();
                comparable(&serde_json::from_str(&answer.1.replace(side, "")).unwrap())
            });
            assert_eq!(ours, theirs, "{method} {}{query} {body}", spec.verb);
        }
    }
}

#[test]
fn payloads_keep_their_text_and_pages_their_size() {
    let (house, mut client) = table(4);
    let exact = r#"{"z":1.10,"a":56e9273}"#;
    house.json(&["dht", "set", "t", "exact", exact]);
    for path in ["/dht/t/get?key=exact", "/dht/t/list"] {
        assert!(client.text("GET", path, &[], "").unwrap().1.contains(exact));
    }
    let keys: Vec<String> = (100..200).map(|n| format!("large/{n}")).collect();
    for key in &keys {
        post(&mut client, "put", json!({"key": key, "value": "x".repeat(200_000)})).yes();
    }
    let (mut listed, mut after) = (Vec::new(), json!("f"));
    while !after.is_null() {
        let page = post(&mut client, "list", json!({"after": after})).yes();
        assert!(page.to_string().len() < 4_200_000);
        listed.extend(page["keys"].as_array().unwrap().iter().map(|row| row["key"].clone()));
        after = page["next"].clone();
    }
    assert_eq!(listed, keys);
}

#[test]
fn options_that_belong_to_one_space_are_refused() {
    let (house, mut client) = table(2);
    for (path, header) in [
        ("increment", ("synod-if-lock", "door@1")),
        ("increment", ("synod-task", "1")),
        ("increment?if_term=lead@1", ("accept", "*/*")),
        ("get", ("synod-min-index", "1")),
        ("get?at=1", ("accept", "*/*")),
    ] {
        let answer = client.exchange("POST", &format!("/dht/t/{path}"), &[header], r#"{"key":"k"}"#).unwrap();
        assert_eq!(answer.code(), "unsupported", "{path}");
    }
    assert_eq!(
        post(&mut client, "put", json!({"key": "k", "value": 1, "session": true})).code(),
        "unsupported"
    );
    let joined = house.ask("agent join heron");
    house.json(&["dht", "put", "t", "k", "1", "--as", joined["handle"].as_str().unwrap()]);
    let first = house.ask("dht get t k");
    assert_eq!(first["agent"], "heron");
    house.ask("dht put t k 2");
    let past = post(&mut client, &format!("list?at=@{}", first["changed"]), json!({})).yes();
    assert_eq!(past["keys"][0]["value"], 1);
}

#[test]
fn one_token_works_for_all_keys_of_its_prefixes() {
    let (house, mut owner) = table(4);
    house.ask("dht create other --shards 2");
    house.ask("dht put t secret 1");
    let granted = house.ask("dht grant t app agent --prefixes a/");
    let mut app = Client::new(house.path(), "").with_token(granted["token"].as_str().unwrap());
    let keys = key_of_each(&mut app);
    let all = |client: &mut Client, status: u16| {
        keys.iter().for_each(|key| assert_eq!(post(client, "increment", json!({"key": key})).status, status));
    };
    all(&mut app, 200);
    assert_eq!(post(&mut app, "list", json!({"prefix": "a/"})).yes()["keys"].as_array().unwrap().len(), 4);
    assert!(!post(&mut app, "list", json!({})).json.to_string().contains("secret"));
    for (verb, fields) in [
        ("get", json!({"key": "secret"})),
        ("grant", json!({"principal": "app", "role": "admin"})),
        ("create", json!({})),
        ("drop", json!({})),
    ] {
        assert_eq!(post(&mut app, verb, fields).code(), "denied", "{verb}");
    }
    let seen = app.exchange("GET", "/dht", &[], "").unwrap().yes();
    assert_eq!(seen, json!({"tables": [{"table": "t", "shards": 4, "missing": []}]}));
    for path in ["show", "list", "where?key=k", "get?key=k"] {
        assert_eq!(app.exchange("GET", &format!("/dht/other/{path}"), &[], "").unwrap().status, 401);
    }
    house.ask("dht grant t app reader --keep-token");
    all(&mut app, 403);
    house.ask("space delete dht.t.4.2 --agreed");
    house.ask("dht create t --shards 4");
    assert_eq!(post(&mut owner, "grant", json!({"principal": "app", "role": "agent"})).code(), "conflict");
    house.ask("dht revoke t app");
    all(&mut app, 401);
    assert_eq!(post(&mut owner, "revoke", json!({"principal": "app"})).code(), "not_found");
}

#[test]
fn a_damaged_shard_stops_only_its_own_keys_and_is_named() {
    let (mut house, mut client) = table(3);
    let keys = key_of_each(&mut client);
    let token = house.ask("dht grant t app agent")["token"].as_str().unwrap().to_owned();
    house.stop();
    let saved = files(&house.path().join("spaces/dht.t.3.0")).into_iter();
    let saved: Vec<_> = saved.map(|path| (std::fs::read(&path).unwrap(), path)).collect();
    saved.iter().for_each(|(_, path)| std::fs::write(path, [7; 8_192]).unwrap());
    house.start();
    let mut client = Client::new(house.path(), "");
    let statuses = keys.iter().map(|key| post(&mut client, "increment", json!({"key": key})).status);
    assert_eq!(statuses.collect::<Vec<_>>(), [503, 200, 200]);
    for (verb, fields) in [
        ("list", json!({})),
        ("grant", json!({"principal": "new", "role": "reader"})),
        ("revoke", json!({"principal": "app"})),
    ] {
        let answer = post(&mut client, verb, fields);
        assert!(
            answer.status == 503 && answer.json["detail"].to_string().contains("dht.t.3.0"),
            "{answer:?}"
        );
    }
    house.stop();
    saved.iter().for_each(|(bytes, path)| std::fs::write(path, bytes).unwrap());
    house.start();
    let mut app = Client::new(house.path(), "").with_token(&token);
    post(&mut app, "increment", json!({"key": keys[0]})).yes();
    house.ask("dht revoke t app");
    assert_eq!(post(&mut app, "increment", json!({"key": keys[0]})).status, 401);
}

#[test]
fn an_interrupted_creation_or_drop_is_finished_by_repeating_it() {
    let (house, mut client) = table(4);
    let keys = key_of_each(&mut client);
    // What a creation leaves before its last shard.
    house.ask("space delete dht.t.4.3 --agreed");
    post(&mut client, "increment", json!({"key": keys[1]})).yes();
    assert_eq!(post(&mut client, "increment", json!({"key": keys[3]})).code(), "unavailable");
    assert_eq!(post(&mut client, "list", json!({})).code(), "unavailable");
    assert_eq!(house.ask("dht show t")["missing"], json!([3]));
    assert_eq!(post(&mut client, "create", json!({"shards": 5})).code(), "conflict");
    assert_eq!(house.ask("dht create t"), json!({"table": "t", "shards": 4, "missing": []}));
    // What a creation with another number leaves when it loses.
    house.ask("kv check k --absent --space dht.t.2.0");
    house.ask("dht create t --shards 4");
    assert_eq!(house.ask("dht list t")["keys"][0]["key"], keys[1]);
    house.ask("kv put k 1");
    assert!(
        house.run(&["redact", "--containing", "secret", "--reason", "r"]).err.contains("hash tables (t)")
    );
    // What a drop leaves after its first shard.
    house.ask("space delete dht.t.4.0 --agreed");
    assert!(house.run(&["dht", "show", "t"]).out.contains("if shard 0 was lost"));
    assert_eq!(post(&mut client, "create", json!({})).code(), "conflict");
    assert_eq!(house.run(&["dht", "drop", "t"]).exit, 2);
    assert_eq!(house.ask("dht drop t --agreed")["dropped"], true);
    assert_eq!(post(&mut client, "increment", json!({"key": "k"})).code(), "not_found");
    for fields in [json!({"shards": 1}), json!({"shards": 1_025}), json!({"shard": 4})] {
        assert_eq!(post(&mut client, "create", fields).code(), "invalid");
    }
    assert_eq!(house.ask("dht tables")["tables"], json!([]));
}

#[test]
fn one_of_concurrent_creations_wins_and_writes_do_not_outlive_a_drop() {
    let house = House::open();
    let (data, client) = (house.path(), |data| Client::new(data, ""));
    for _ in 0..3 {
        let (written, is_over) = (AtomicU64::new(0), AtomicBool::new(false));
        let (created, dropped) = std::thread::scope(|scope| {
            let create =
                |n| scope.spawn(move || post(&mut client(data), "create", json!({"shards": n})).status);
            let mut created = [4, 5, 6].map(create).map(|thread| thread.join().unwrap());
            created.sort_unstable();
            for _ in 0..4 {
                scope.spawn(|| {
                    let mut client = client(data);
                    while !is_over.load(SeqCst) {
                        post(
                            &mut client,
                            "increment",
                            json!({"key": written.fetch_add(1, SeqCst).to_string()}),
                        );
                    }
                });
            }
            until("writes", || (written.load(SeqCst) > 50).then_some(()));
            let dropped = client(data).exchange("POST", "/dht/t/drop", &[], "");
            is_over.store(true, SeqCst);
            (created, dropped.unwrap().status)
        });
        assert_eq!((created, dropped), ([200, 409, 409], 200));
        assert_eq!(house.ask("dht tables")["tables"], json!([]));
    }
}

#[test]
fn the_rust_sdk_has_tables() {
    let house = House::open();
    block(async {
        let heron = house.space().agent("heron");
        let table = heron.dht("t");
        assert_eq!(table.create(None).await.unwrap().shards, 64);
        assert_eq!(heron.synod().tables().await.unwrap(), [table.show().await.unwrap()]);
        let revision = table.kv().put("k", &json!("v")).await.unwrap();
        assert_eq!(table.kv().get("k").await.unwrap().unwrap()["revision"], revision);
        assert_eq!(table.kv().get("none").await.unwrap(), None);
        for _ in 0..2 {
            assert_eq!(heron.with_key("once").dht("t").kv().increment("n", None).await.unwrap().value, 1);
        }
        let page = table.send(&kv::List { limit: Some(1), ..Default::default() }).await.unwrap();
        assert_eq!(page.next.as_deref(), Some("k"));
        assert!(table.send(&synod_client::verbs::agent::List::default()).await.is_err());
        let shard = heron.synod().space(&table.locate("k").await.unwrap().space);
        assert_eq!(shard.kv().get("k").await.unwrap().unwrap()["agent"], "heron");
        assert!(table.drop_table().await.unwrap());
        assert!(table.show().await.unwrap_err().is("not_found"));
    });
}

#[test]
fn a_table_that_has_lost_shard_0_keeps_its_other_keys() {
    let (house, mut owner) = table(4);
    for key in key_of_each(&mut owner) {
        post(&mut owner, "increment", json!({"key": key})).yes();
    }
    house.ask("space delete dht.t.4.0 --agreed");
    let refused = post(&mut owner, "create", json!({})).json;
    house.ask(refused["detail"].as_str().unwrap().rsplit_once("`synod ").unwrap().1.trim_end_matches('`'));
    house.ask("dht create t");
    assert_eq!(house.ask("dht list t")["keys"].as_array().unwrap().len(), 3);
}
