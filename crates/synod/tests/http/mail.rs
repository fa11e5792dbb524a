//! Mail over HTTP: answered by the sending request, and never lost with a connection.

use crate::api::{Api, until};
use crate::wire::{Wire, json_reply};
use serde_json::Value;

/// Sends a successful command of `agent`.
fn say(api: &Api, agent: &str, verb: &str, body: &str) -> Value {
    json_reply(&mut Wire::open(api.addr), post(api, agent, verb, None, body))
}

fn post(api: &Api, agent: &str, verb: &str, key: Option<&str>, body: &str) -> String {
    let head = api.head("POST", &format!("/v1/default/mail/{verb}"));
    let key = key.map_or(String::new(), |key| format!("idempotency-key: {key}\r\n"));
    let length = body.len();
    format!(
        "{head}synod-agent: {agent}\r\n{key}content-type: application/json\r\ncontent-length: {length}\r\n\r\n{body}"
    )
}

fn ask(api: &Api, query: &str) -> Value {
    Wire::open(api.addr).send(api.get(&format!("/v1/default/{query}"))).response().json()
}

#[test]
fn a_wait_for_mail_is_answered_in_the_sending_request() {
    let api = Api::open();
    let mut wren = Wire::open(api.addr);
    wren.send(post(&api, "wren", "receive", None, r#"{"wait_ms":30000}"#));
    until("wren waits", || ask(&api, "mail/boxes?prefix=wren")["boxes"][0]["readers"] == 1);
    let sent = say(&api, "heron", "send", r#"{"to":"wren","body":{"n":1}}"#);
    let received = wren.response().json();
    assert_eq!(received["messages"][0]["message"], sent["message"]);
    assert_eq!(received["messages"][0]["from"], "heron", "set by the node");
    assert_eq!(received["index"], sent["index"], "sent and delivered are one request");
}

#[test]
fn a_request_is_answered_in_the_replying_request() {
    let api = Api::open();
    let mut heron = Wire::open(api.addr);
    heron.send(post(&api, "heron", "request", None, r#"{"to":"wren","body":"which port?","wait_ms":30000}"#));
    let asked = say(&api, "wren", "receive", r#"{"wait_ms":30000}"#)["messages"][0].clone();
    let body = format!(r#"{{"message":{},"fence":{},"body":7171}}"#, asked["message"], asked["fence"]);
    let sent = say(&api, "wren", "reply", &body);
    let answer = heron.response().json();
    assert_eq!((&answer["state"], &answer["reply"]["body"]), (&"read".into(), &7171.into()));
    assert_eq!((&answer["reply"]["message"], &answer["index"]), (&sent["message"], &sent["index"]));
    assert_eq!(ask(&api, "mail/inbox?agent=heron")["messages"], serde_json::json!([]));
}

#[test]
fn undelivered_mail_is_received_again_as_the_same_attempt() {
    let api = Api::open();
    for round in 0..20 {
        let sent = say(&api, "heron", "send", r#"{"to":"wren","body":1}"#);
        // A reader that disconnects at once: the answer may or may not be sent before the node notices.
        let mut gone = Wire::open(api.addr);
        gone.send(post(&api, "wren", "receive", None, r#"{"wait_ms":30000,"lease_ms":86400000}"#));
        drop(gone);
        let received = say(&api, "wren", "receive", r#"{"wait_ms":100,"lease_ms":86400000}"#);
        let mail = match received["messages"].get(0) {
            Some(mail) => mail.clone(),
            // The answer was sent to a connection that looked open, so the agent holds the mail under a lease.
            None => {
                let shown = ask(&api, &format!("mail/show?message={}", sent["message"]));
                assert_eq!((&shown["state"], &shown["attempts"]), (&"leased".into(), &1.into()), "{round}");
                serde_json::json!({"message": sent["message"], "fence": shown["fence"], "attempt": 1})
            }
        };
        assert_eq!((&mail["message"], &mail["attempt"]), (&sent["message"], &1.into()), "round {round}");
        say(&api, "wren", "ack", &format!(r#"{{"message":{},"fence":{}}}"#, mail["message"], mail["fence"]));
    }
}

#[test]
fn a_disconnected_reader_receives_nothing() {
    let api = Api::open();
    let mut gone = Wire::open(api.addr);
    gone.send(post(&api, "wren", "receive", None, r#"{"wait_ms":30000}"#));
    let readers = || ask(&api, "mail/boxes?prefix=wren")["boxes"][0]["readers"].clone();
    until("wren waits", || readers() == 1);
    drop(gone);
    until("wren has left", || readers() == 0);
    let sent = say(&api, "heron", "send", r#"{"to":"wren","body":1}"#);
    let received = say(&api, "wren", "receive", "{}");
    assert_eq!(received["messages"][0]["message"], sent["message"]);
    assert_eq!(received["messages"][0]["attempt"], 1, "a withdrawn grant does not count as an attempt");
}

#[test]
fn a_retried_request_with_a_key_is_sent_once() {
    let api = Api::open();
    let request = post(&api, "heron", "request", Some("k"), r#"{"to":"wren","body":"?","wait_ms":30000}"#);
    let parked = || ask(&api, "space/show")["parked"].clone();
    for _ in 0..5 {
        let mut broken = Wire::open(api.addr);
        broken.send(&request);
        until("heron waits", || parked() == 1);
        drop(broken);
        until("heron is gone", || parked() == 0);
    }
    let mut heron = Wire::open(api.addr);
    heron.send(&request);
    until("heron waits", || parked() == 1);
    let received = say(&api, "wren", "receive", r#"{"max":10}"#);
    assert_eq!(received["messages"].as_array().map(Vec::len), Some(1), "{received}");
    let asked = &received["messages"][0];
    let body = format!(r#"{{"message":{},"fence":{},"body":"!"}}"#, asked["message"], asked["fence"]);
    say(&api, "wren", "reply", &body);
    assert_eq!(heron.response().json()["reply"]["body"], "!");
}
