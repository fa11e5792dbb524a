//! Streams and waits end with their token, however it ends.

use crate::api::{Api, until};
use crate::wire::{Wire, call, json_reply};
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::sync::Arc;
use synod::http::Options;
use synod::node::Handle;
use synod::node::clock::Driven;
use synod_core::catalogue;

const TOKEN: &str = "token-of-wren";
const BEARER: &str = "authorization: Bearer token-of-wren";
const STREAMS: [&str; 3] = ["events", "topic/subscribe?topic=t", "journal/subscribe?journal=j"];
/// Enough time to begin all waits.
const SOON_MS: u64 = 4_000;

fn admin(api: &Api, verb: &str, fields: Value) -> Value {
    call(api, &format!("/v1/default/{}", verb.replace('.', "/")), &fields.to_string())
}

fn hash(token: &str) -> String {
    blake3::hash(token.as_bytes()).to_string()
}

/// Gives `wren` a token, with further fields of the grant.
fn grant(api: &Api, token: &str, mut more: Value) {
    (more["principal"], more["role"], more["token"]) = ("wren".into(), "agent".into(), hash(token).into());
    admin(api, "space.grant", more);
}

fn space(api: &Api) -> Handle {
    api.node.upgrade().unwrap().handle("default").unwrap()
}

/// A request with these headers in the place of the owner's token.
fn as_other(api: &Api, request: String, headers: &str) -> String {
    request.replace(&format!("authorization: Bearer {}", api.token), headers)
}

fn post(api: &Api, headers: &str, verb: &str, fields: &Value) -> Wire {
    let mut wire = Wire::open(api.addr);
    let path = format!("/v1/default/{}", verb.replace('.', "/"));
    wire.send(as_other(api, api.post(&path, &fields.to_string()), headers));
    wire
}

fn stream(api: &Api, headers: &str, path: &str) -> Wire {
    let mut wire = Wire::open(api.addr);
    let head = wire.send(as_other(api, api.get(path), headers)).until("\r\n\r\n");
    assert!(head.starts_with("HTTP/1.1 200"), "{path}: {head}");
    wire
}

/// Reads a stream to its last chunk.
fn rest(wire: &mut Wire) -> String {
    wire.until("0\r\n\r\n")
}

/// Returns a node, and the fields that make each waiting verb wait.
fn scene() -> (Api, Vec<(&'static str, Value)>) {
    let api = Api::open();
    let run = |verb, fields| admin(&api, verb, fields);
    run("topic.publish", json!({"topic": "t", "body": 0}));
    run("topic.join", json!({"group": "g", "topic": "t", "from": "end"}));
    run("journal.append", json!({"journal": "j", "events": [{"type": "a", "data": 0}]}));
    run("lock.acquire", json!({"names": ["a"], "ttl_ms": 600_000}));
    run("pipeline.define", json!({"pipeline": "p", "stages": [{"name": "one"}, {"name": "two"}]}));
    let item = run("pipeline.start", json!({"pipeline": "p", "body": 0}))["item"].take();
    let task = run("queue.push", json!({"queue": "other"}))["task"].take();
    run("queue.claim", json!({"queue": "other", "lease_ms": 600_000}));
    let output = run("queue.output", json!({"task": task}))["next"].take();
    let term = run("election.campaign", json!({"election": "e", "ttl_ms": 600_000}))["term"].take();
    let ballot =
        run("ballot.open", json!({"name": "b", "question": "?", "voters": ["owner"]}))["ballot"].take();
    let auction =
        run("auction.ask", json!({"market": "other", "task": 0, "reply_ms": 600_000}))["auction"].take();
    let stage = run("auction.show", json!({"auction": auction}))["stage"].take();
    let index =
        run("journal.append", json!({"journal": "j-1", "events": [{"type": "a", "data": 0}]}))["index"]
            .take();
    run("fleet.budget", json!({"of": "space", "calls": 1}));
    run("fleet.reserve", json!({"usage": {"calls": 1}}));
    let mut waits = vec![
        ("agent.heartbeat", json!({})),
        ("auction.attend", json!({"market": "m"})),
        ("auction.show", json!({"auction": auction, "after": stage})),
        ("ballot.await", json!({"ballot": ballot})),
        ("election.campaign", json!({"election": "e"})),
        ("election.observe", json!({"election": "e", "after": term})),
        ("fleet.reserve", json!({"usage": {}})),
        ("journal.all", json!({"pattern": "none*"})),
        ("journal.category", json!({"category": "j", "after": index.to_string()})),
        ("journal.read", json!({"journal": "j", "from": 1})),
        ("lock.acquire", json!({"names": ["a"]})),
        ("mail.receive", json!({})),
        ("mail.request", json!({"to": "owner", "body": 0})),
        ("pipeline.show", json!({"item": item})),
        ("pipeline.take", json!({"pipeline": "p", "stage": "two"})),
        ("queue.attend", json!({"process": 1})),
        ("queue.steps", json!({"task": task, "news": 0})),
        ("queue.await", json!({"task": task})),
        ("queue.claim", json!({"queue": "q"})),
        ("queue.output", json!({"task": task, "from": output})),
        ("topic.fetch", json!({"group": "g"})),
        ("topic.read", json!({"topic": "t", "from": "end"})),
    ];
    let specs = catalogue::commands().chain(catalogue::queries());
    let all: BTreeSet<_> =
        specs.filter(|spec| spec.waits() && spec.is_public()).map(|spec| spec.name()).collect();
    assert_eq!(all, waits.iter().map(|(verb, _)| (*verb).to_owned()).collect(), "each verb needs a row");
    waits.iter_mut().for_each(|(_, fields)| fields["wait_ms"] = 600_000.into());
    waits.push(("first", json!({"commands": [{"queue.claim": {"queue": "q2", "wait_ms": 600_000}}]})));
    (api, waits)
}

/// Begins all waits and streams with the credential that `give` returns, and expects their end after `end`.
fn all_end(give: impl FnOnce(&Api) -> String, end: impl FnOnce(&Api, &str)) {
    let (api, waits) = scene();
    let credential = give(&api);
    let joined = post(&api, &credential, "agent.join", &json!({"name": "wren"})).response().json();
    let headers = format!("{credential}\r\nsynod-agent: {}", joined["handle"].as_str().unwrap());
    let wires: Vec<_> =
        waits.iter().map(|(verb, fields)| (verb, post(&api, &headers, verb, fields))).collect();
    let task = &waits.iter().find(|(verb, _)| *verb == "queue.output").unwrap().1["task"];
    let output = format!("queue/subscribe?task={task}");
    let paths = STREAMS.into_iter().chain([&*output]);
    let streams: Vec<_> =
        paths.map(|path| (path, stream(&api, &headers, &format!("/v1/default/{path}")))).collect();
    let space = space(&api);
    until("all wait", || space.status().parked as usize + space.readers() == waits.len() + 3);
    end(&api, &credential);
    for (verb, mut wire) in wires {
        let refusal = wire.response();
        assert!(refusal.status == 401 && refusal.body.contains("ask a person"), "{verb}: {refusal:?}");
    }
    for (path, mut wire) in streams {
        let rest = rest(&mut wire);
        assert!(
            rest.contains("event: end\ndata: {\"code\":\"unauthenticated\",\"cursor\":"),
            "{path}: {rest}"
        );
    }
    until("all are withdrawn", || space.status().parked == 0 && space.readers() == 0);
}

fn plain(api: &Api) -> String {
    grant(api, TOKEN, json!({}));
    BEARER.into()
}

fn revoke(api: &Api, principal: &str) {
    admin(api, "space.revoke", json!({"principal": principal}));
}

/// `heron` enrolls `wren`.
fn child(api: &Api) -> String {
    admin(api, "space.grant", json!({"principal": "heron", "role": "agent", "token": hash("heron")}));
    let enroll = json!({"agent": "wren", "token": hash(TOKEN)});
    assert_eq!(post(api, "authorization: Bearer heron", "space.enroll", &enroll).response().status, 200);
    BEARER.into()
}

/// The headers of a session of the console.
fn session(api: &Api) -> String {
    let bearer = plain(api);
    let send = |request: String| {
        let mut wire = Wire::open(api.addr);
        (wire.send(request).until("\r\n\r\n"), serde_json::from_str::<Value>(&wire.until("}")).unwrap())
    };
    let link = send(as_other(api, api.post("/console/link", "{}"), &bearer)).1;
    let code = link["path"].as_str().unwrap().split_once("code=").unwrap().1;
    let (head, body) = send(api.post("/console/sign-in", &json!({"code": code}).to_string()));
    let cookie = head.split_once("set-cookie: ").unwrap().1.split(';').next().unwrap();
    format!("cookie: {cookie}\r\nsynod-console: {}", body["half"].as_str().unwrap())
}

#[test]
fn all_end_with_a_revoked_token() {
    all_end(plain, |api, _| revoke(api, "wren"));
    all_end(child, |api, _| revoke(api, "heron"));
    all_end(session, |api, _| revoke(api, "wren"));
    all_end(plain, |api, _| {
        revoke(api, "wren");
        grant(api, "another", json!({}));
    });
}

#[test]
fn all_end_with_a_replaced_token() {
    all_end(plain, |api, _| grant(api, "another", json!({})));
    all_end(plain, |api, _| {
        drop(admin(api, "space.enroll", json!({"agent": "wren", "token": hash("another")})))
    });
}

#[test]
fn all_end_with_an_expired_token() {
    let give = |api: &Api| {
        grant(api, TOKEN, json!({"ttl_ms": SOON_MS}));
        BEARER.into()
    };
    all_end(give, |_, _| {});
}

#[test]
fn all_end_with_an_expired_parent() {
    let give = |api: &Api| {
        let bearer = child(api);
        admin(api, "space.grant", json!({"principal": "heron", "role": "agent", "ttl_ms": SOON_MS}));
        bearer
    };
    all_end(give, |_, _| {});
}

#[test]
fn all_end_with_an_overlap() {
    let give = |api: &Api| {
        let bearer = plain(api);
        grant(api, "another", json!({"overlap_ms": SOON_MS}));
        bearer
    };
    all_end(give, |_, _| {});
}

#[test]
fn all_end_with_a_session_of_the_console() {
    all_end(session, |api, session| {
        let sign_out = as_other(api, api.post("/console/sign-out", "{}"), session);
        assert!(Wire::open(api.addr).send(sign_out).until("\r\n").contains(" 200 "));
    });
}

#[test]
fn nothing_is_granted_after_an_overlap_even_before_its_timer_fires() {
    let clock = Arc::new(Driven::at(1_800_000_000_000));
    let options = Options { addr: "127.0.0.1:0".parse().unwrap(), ..Options::default() };
    let api = Api::of(options, |config| config.source = clock.clone()).unwrap();
    let bearer = plain(&api);
    grant(&api, "another", json!({"overlap_ms": 60_000}));
    let mut claim = post(&api, &bearer, "queue.claim", &json!({"queue": "q", "wait_ms": 600_000}));
    let mut events = stream(&api, &bearer, "/v1/default/events");
    until("it waits", || space(&api).status().parked == 1);
    clock.advance(60_000);
    admin(&api, "queue.push", json!({"queue": "q"}));
    assert_eq!(claim.response().status, 401);
    assert!(!rest(&mut events).contains("queue.pushed"));
    admin(&api, "kv.put", json!({"key": "last", "value": 0}));
    let all = Wire::open(api.addr).send(api.get("/v1/default/events?from=start")).until("\"last\"");
    assert!(all.contains("queue.pushed") && !all.contains("queue.claimed"), "{all}");
}

#[test]
fn streams_follow_narrower_rights() {
    narrowed(plain, "wren");
    narrowed(child, "heron");
}

/// Limits a principal to a prefix while `wren` has open streams.
fn narrowed(give: fn(&Api) -> String, principal: &str) {
    let (api, _) = scene();
    let bearer = give(&api);
    let [mut events, mut topic, mut journal] =
        STREAMS.map(|path| stream(&api, &bearer, &format!("/v1/default/{path}")));
    admin(&api, "space.grant", json!({"principal": principal, "role": "agent", "prefixes": ["own"]}));
    for subscription in [&mut topic, &mut journal] {
        assert!(rest(subscription).contains("event: end\ndata: {\"code\":\"denied\""));
    }
    for key in ["foreign", "own"] {
        admin(&api, "kv.put", json!({"key": key, "value": 0}));
    }
    assert!(!events.until("\"own\"").contains("foreign"));
}

#[test]
fn a_download_and_a_slow_request_end_with_their_token() {
    const BYTES: usize = 24 << 20;
    let api = Api::open();
    let bearer = plain(&api);
    let head = format!("{}content-length: {BYTES}\r\n\r\n", api.head("PUT", "/v1/default/blob/-"));
    let blob = Wire::open(api.addr).send(head).send(vec![b'x'; BYTES]).response().json()["blob"].take();
    let mut download = stream(&api, &bearer, &format!("/v1/default/blob/{}", blob.as_str().unwrap()));
    let put = api.post("/v1/default/kv/put", r#"{"key":"k","value":1}"#);
    let put = as_other(&api, put, &format!("{bearer}\r\nexpect: 100-continue"));
    let ((head, body), mut slow) = (put.split_at(put.find('{').unwrap()), Wire::open(api.addr));
    assert!(slow.send(head).until("\r\n\r\n").contains(" 100 "));
    grant(&api, "another", json!({}));
    assert_eq!(slow.send(body).response().status, 401);
    assert!(download.bytes(BYTES).len() < BYTES);
}

#[test]
fn streams_and_calls_of_mcp_end_with_their_token() {
    let api = Api::open();
    let mut headers = format!("{}\r\naccept: application/json, text/event-stream", plain(&api));
    let send = |headers: &str, mut message: Value| {
        message["jsonrpc"] = "2.0".into();
        let mut wire = Wire::open(api.addr);
        wire.send(as_other(&api, api.post("/mcp", &message.to_string()), headers));
        wire
    };
    let hello = json!({"protocolVersion": "2025-11-25", "capabilities": {}, "clientInfo": {"name": "test", "version": "1"}});
    let head = send(&headers, json!({"id": 1, "method": "initialize", "params": hello})).until("\r\n\r\n");
    headers += &format!("\r\n{}", head.lines().find(|line| line.starts_with("mcp-session-id")).unwrap());
    send(&headers, json!({"method": "notifications/initialized"})).until("\r\n\r\n");
    let mut open = stream(&api, &headers, "/mcp");
    let calls = [(2, "mail"), (3, "vote")].map(|(id, kind)| {
        let wait = json!({"name": "wait", "arguments": {"for": [kind], "seconds": 50}});
        send(&headers, json!({"id": id, "method": "tools/call", "params": wait}))
    });
    until("both calls wait", || space(&api).status().parked > 0 && space(&api).status().listeners > 0);
    grant(&api, "another", json!({}));
    assert!(open.breaks_off());
    for mut call in calls {
        call.until("unauthenticated: the token has ended or is unknown; ask a person for a new token");
    }
}

#[test]
fn no_refusal_names_the_owners_token() {
    let api = Api::open();
    let bearer = plain(&api);
    for headers in ["accept: */*", "authorization: Bearer ended", &bearer] {
        for path in ["/copy", "/audit", "/v1/other/kv/list"] {
            let refusal = Wire::open(api.addr).send(as_other(&api, api.get(path), headers)).response();
            let is_named =
                ["data directory", "owner's token", "use the token"].map(|way| refusal.body.contains(way));
            assert!(refusal.status >= 400 && !is_named.contains(&true), "{path}: {refusal:?}");
        }
    }
}

#[test]
fn an_answer_in_a_transaction_gets_its_choice() {
    let api = Api::open();
    let bearer = plain(&api);
    admin(&api, "fleet.protect", json!({"command": "kv.put", "prefix": "prod"}));
    assert_eq!(post(&api, &bearer, "kv.put", &json!({"key": "prod", "value": 1})).response().status, 403);
    let task = admin(&api, "queue.list", json!({"state": "parked"}))["tasks"][0]["task"].take();
    let answer = json!({"queue.answer": {"task": task, "answer": "yes"}});
    call(
        &api,
        "/v1/default/txn",
        &format!(r#"{{"commands":[{{"kv.put":{{"key":"n","value":1.10}}}}, {answer} ]}}"#),
    );
    let mut wire = Wire::open(api.addr);
    assert_eq!(json_reply(&mut wire, api.get("/v1/default/kv/get?key=prod"))["value"], 1);
    assert!(wire.send(api.get("/v1/default/kv/get?key=n")).response().body.contains(":1.10"));
}
