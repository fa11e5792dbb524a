//! Messages that are given up, repeated after a crash of the node, or kept because the endpoint is gone; and changes of secrets.

use crate::common::{files, until};
use crate::endpoint::{Does, Endpoint};
use crate::judge::{check_breaker, check_signatures, is_signed};
use crate::node::Node;
use serde_json::{Value, json};

fn reasons(message: &Value) -> Vec<String> {
    let history = message["history"].as_array().unwrap();
    history.iter().map(|tried| tried["reason"].as_str().unwrap().to_owned()).collect()
}

#[test]
fn registering_an_endpoint_again_ends_a_long_pause() {
    let node = Node::quick();
    node.set(&[("push_retry_after_max_ms", 3_600_000)]);
    let endpoint = Endpoint::open();
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    endpoint.script([Does::Adds(503, "retry-after", "3600".to_owned())]);
    let message = node.mail("wren", 0, 1)[0];
    until("an hour's pause", || Some(node.push("wren")).filter(|push| push["failures"] == 1));
    assert_eq!(node.message(message)["state"], "waiting");
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    endpoint.until_taken(1);
    node.until_state(message, "read");
}

#[test]
fn a_success_with_a_long_body_is_a_success() {
    let (node, endpoint) = (Node::quick(), Endpoint::open());
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    endpoint.script([Does::Floods]);
    node.until_state(node.mail("wren", 0, 1)[0], "read");
    assert_eq!(endpoint.came().len(), 1);
}

#[test]
fn a_dead_letter_has_the_reason_of_every_attempt() {
    let node = Node::quick();
    let (mut endpoint, trap) = (Endpoint::open(), Endpoint::open());
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    node.set(&[("push_attempts_max", 8), ("push_failures_max", 7)]);
    endpoint.script([
        Does::Says(500),
        Does::Hangs,
        Does::Adds(429, "retry-after", "1".to_owned()),
        Does::BreaksOff,
        Does::Adds(301, "location", trap.url()),
        Does::Says(404),
    ]);
    let messages = node.mail("wren", 0, 2);
    endpoint.until_came(6);
    endpoint.close();
    node.until_state(messages[0], "dead");
    endpoint.reopen();
    endpoint.until_taken(1);

    let dead = node.client("owner").ask("mail/dead?agent=wren").yes();
    assert_eq!(dead["messages"].as_array().unwrap().len(), 1, "the next one was taken: {dead}");
    let reasons = reasons(&dead["messages"][0]);
    let expected = [
        "500 Internal Server Error",
        "no whole answer within 400 ms",
        "429 Too Many Requests",
        "the answer broke off",
        "301 Moved Permanently: redirects are not followed",
        "404 Not Found",
        "connection refused",
        "connection refused",
    ];
    assert_eq!(reasons.len(), expected.len(), "{reasons:?}");
    for (reason, expected) in reasons.iter().zip(expected) {
        assert!(reason.starts_with(expected) && reason.contains(" after "), "{reason}: {expected}");
    }
    check_breaker(&node.events(), "wren", 7);
    assert_eq!(trap.connections(), 0);

    // A retried dead letter keeps its ID.
    let first = endpoint.came()[0].clone();
    assert_eq!(first.n(), 0);
    node.say("owner", "mail/retry", json!({"messages": [messages[0]]}));
    let taken = endpoint.until_taken(2);
    assert_eq!((taken[1].n(), taken[1].id()), (0, first.id()));
}

#[test]
fn a_node_killed_during_a_delivery_repeats_it_with_the_same_id() {
    let mut node = Node::quick();
    let endpoint = Endpoint::open();
    let secret = node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}))["secret"].clone();
    node.set(&[("push_timeout_ms", 30_000)]);
    for life in 0..3 {
        endpoint.script([Does::Hangs]);
        let before = endpoint.came().len();
        let messages = node.mail("wren", life * 2, 2);
        endpoint.until_came(before + 1);
        assert_eq!(node.message(messages[0])["state"], "leased", "in progress");
        node.kill();
        node.start();
        let came = endpoint.until_came(before + 3);
        node.until_state(messages[0], "read");
        node.until_state(messages[1], "read");
        let [first, second, third] = &came[before..before + 3] else { panic!("three requests") };
        assert_eq!(first.id(), second.id(), "the same message under the same id");
        assert_eq!(first.body, second.body);
        assert_eq!((first.header("synod-attempt"), second.header("synod-attempt")), ("1", "2"));
        assert_eq!((second.n(), third.n()), (life * 2, life * 2 + 1), "in order");
        let history = reasons(&node.message(messages[0]));
        assert!(history.len() == 1 && history[0].starts_with("unknown"), "recorded as unknown: {history:?}");
    }
    check_signatures(&endpoint.came(), secret.as_str().unwrap());
    let counts = check_breaker(&node.events(), "wren", 3);
    assert_eq!((counts["mail.attempt_unknown"], counts["mail.pushed"]), (3, 6));
    assert_eq!(node.client("owner").metric("push_unknown_total"), 3);
}

#[test]
fn a_stopping_node_does_not_wait_for_a_hanging_endpoint() {
    let mut node = Node::quick();
    let endpoint = Endpoint::open();
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    node.set(&[("push_timeout_ms", 60_000)]);
    endpoint.script([Does::Hangs]);
    let message = node.mail("wren", 0, 1)[0];
    endpoint.until_came(1);
    let begun = std::time::Instant::now();
    node.stop();
    assert!(begun.elapsed().as_secs() < 10, "it took {:?}", begun.elapsed());
    node.start();
    endpoint.until_taken(1);
    assert!(reasons(&node.until_state(message, "read"))[0].starts_with("unknown"));
}

#[test]
fn an_endpoint_that_is_gone_is_disabled_and_its_mail_can_be_received() {
    let node = Node::quick();
    let endpoint = Endpoint::open();
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    endpoint.script([Does::Says(410)]);
    let messages = node.mail("wren", 0, 3);
    let push = node.until_breaker("wren", "disabled");
    assert_eq!(push["last"]["status"], 410);
    let received = node.say("wren", "mail/receive", json!({}));
    let first = &received["messages"][0];
    assert_eq!(first["message"], messages[0]);
    node.say("wren", "mail/ack", json!({"message": first["message"], "fence": first["fence"]}));
    assert_eq!(endpoint.came().len(), 1, "no more requests");
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    let taken: Vec<u64> = endpoint.until_taken(2).iter().map(|came| came.n()).collect();
    assert_eq!(taken, [1, 2]);
    // Remove the endpoint.
    node.say("wren", "agent/endpoint", json!({"endpoint": ""}));
    let kept = node.mail("wren", 3, 1)[0];
    assert!(node.push("wren").is_null());
    let received = node.say("wren", "mail/receive", json!({"wait_ms": 5_000}));
    assert_eq!(received["messages"][0]["message"], kept);
    assert_eq!(endpoint.came().len(), 3);
}

#[test]
fn old_and_renewed_secrets_both_sign_and_are_stored_sealed() {
    let node = Node::quick();
    let endpoint = Endpoint::open();
    let given = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";
    let named = json!({"endpoint": endpoint.url(), "secret": given});
    assert_eq!(node.say("wren", "agent/join", named)["agent"], "wren");
    node.mail("wren", 0, 1);
    check_signatures(&endpoint.until_taken(1), given);

    let renewed = json!({"endpoint": endpoint.url(), "renew": true});
    let told = |key| node.client("wren").command("agent/endpoint", Some(key), &renewed).unwrap().yes();
    let made = told("r1")["secret"].as_str().unwrap().to_owned();
    assert_eq!(told("r1")["secret"], *made, "a retry gets the same secret");
    node.mail("wren", 1, 1);
    let second = endpoint.until_taken(2)[1].clone();
    assert!(is_signed(&second, given) && is_signed(&second, &made), "both are valid");
    assert_eq!(second.header("webhook-signature").split(' ').count(), 2);

    node.set(&[("push_overlap_ms", 0)]);
    let newest = told("r2")["secret"].as_str().unwrap().to_owned();
    node.mail("wren", 2, 1);
    let third = endpoint.until_taken(3)[2].clone();
    assert!(is_signed(&third, &newest) && !is_signed(&third, &made) && !is_signed(&third, given));

    for secret in [given, &made, &newest] {
        let text = secret.strip_prefix("whsec_").unwrap();
        let raw = base64::Engine::decode(&base64::engine::general_purpose::STANDARD, text).unwrap();
        for file in files(node.data()) {
            let bytes = std::fs::read(&file).unwrap();
            let has = |part: &[u8]| memchr::memmem::find(&bytes, part).is_some();
            assert!(!has(text.as_bytes()) && !has(&raw), "{} contains a secret", file.display());
        }
    }
    let key = node.data().join("seal.key");
    let mode = std::os::unix::fs::PermissionsExt::mode(&std::fs::metadata(&key).unwrap().permissions());
    assert_eq!(mode & 0o777, 0o600);
}

#[test]
fn a_waiting_reader_has_priority_over_webhooks() {
    let node = Node::quick();
    let endpoint = Endpoint::open();
    let mut reader = node.client("wren");
    let waits = std::thread::spawn(move || reader.command("mail/receive", None, &json!({"wait_ms": 20_000})));
    until("a reader in line", || {
        let boxes = node.client("owner").ask("mail/boxes?prefix=wren").yes();
        (boxes["boxes"][0]["readers"] == 1).then_some(())
    });
    node.say("wren", "agent/endpoint", json!({"endpoint": endpoint.url()}));
    let messages = node.mail("wren", 0, 2);
    let received = waits.join().unwrap().unwrap().yes();
    let first = &received["messages"][0];
    assert_eq!(first["message"], messages[0]);
    assert!(endpoint.came().is_empty(), "nothing is pushed while it holds a message");
    node.say("wren", "mail/ack", json!({"message": first["message"], "fence": first["fence"]}));
    assert_eq!(endpoint.until_taken(1)[0].n(), 1);
}
