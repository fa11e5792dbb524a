//! Deliveries are limited, and no principal uses up all slots, even with many endpoints that hang.

use crate::common::until;
use crate::endpoint::{Does, Endpoint};
use crate::inside::{Inside, Table};
use serde_json::json;
use std::sync::Arc;
use synod::webhooks::Options;

/// Long enough that no hanging request ends during a test.
const HANGS: &[(&str, u64)] = &[("push_timeout_ms", 60_000)];

#[test]
fn messages_in_memory_are_limited_by_the_slots() {
    const BOXES: u64 = 100;
    let dir = tempfile::tempdir().unwrap();
    let options = Options { slots: 8, slots_per_host: 2, ..Options::default() };
    let inside = Inside::open(dir.path(), true, options);
    inside.set(HANGS);
    let hanging = Endpoint::open();
    hanging.always(Does::Hangs);
    for n in 0..BOXES {
        let agent = format!("stuck-{n}");
        inside.say(&agent, "agent/endpoint", json!({"endpoint": hanging.url()}));
        inside.mail(&agent, n);
    }
    // Wait until each agent had its turn; the fold counts messages that were taken and not reported.
    let mut most = 0;
    until("a turn for each box", || {
        let status = inside.node.handle("default").unwrap().status();
        most = most.max(status.push_in_flight);
        (status.push_started >= BOXES).then_some(())
    });
    assert!((3..=8).contains(&most), "{most} messages were handed out at once");
    assert_eq!(hanging.open_max(), 2, "the limit of this address");
    // The waiting messages do not delay other agents.
    let prompt = Endpoint::open();
    inside.say("wren", "agent/endpoint", json!({"endpoint": prompt.url()}));
    inside.mails("wren", 0..10);
    prompt.until_taken(10);
    inside.stop();
}

#[test]
fn one_principal_does_not_use_up_all_slots() {
    let dir = tempfile::tempdir().unwrap();
    let options = Options { slots: 8, slots_per_host: 8, ..Options::default() };
    let inside = Inside::open(dir.path(), true, options);
    inside.set(HANGS);
    let token = inside.principal("crow");
    // Each endpoint has its own port and counts as a separate service.
    let hanging: Vec<Endpoint> = (0..20).map(|_| Endpoint::open()).collect();
    for (n, endpoint) in hanging.iter().enumerate() {
        endpoint.always(Does::Hangs);
        let agent = format!("crow-{n}");
        inside.say_with(&token, &agent, "agent/endpoint", &json!({"endpoint": endpoint.url()}));
        inside.mail(&agent, n as u64);
    }
    // The node of another test may still send to a port that was its endpoint's.
    let came = || hanging.iter().flat_map(Endpoint::came).filter(|it| it.body.contains("crow-")).count();
    until("its share", || (came() >= 4).then_some(()));
    let prompt = Endpoint::open();
    inside.say("wren", "agent/endpoint", json!({"endpoint": prompt.url()}));
    inside.mails("wren", 0..20);
    prompt.until_taken(20);
    assert_eq!(came(), 4, "half of the slots");
    inside.stop();
}

#[test]
fn one_address_with_many_names_has_one_limit() {
    let dir = tempfile::tempdir().unwrap();
    let names = ["w1.example", "w2.example", "W3.example", "w4.example.", "w5.example", "w6.example"];
    let here = vec!["127.0.0.1".parse().unwrap()];
    let table = Table(names.iter().map(|name| (*name, here.clone())).collect());
    let options = Options { slots: 64, slots_per_host: 2, resolver: Arc::new(table), ..Options::default() };
    let inside = Inside::open(dir.path(), true, options);
    inside.set(HANGS);
    let hanging = Endpoint::open();
    hanging.always(Does::Hangs);
    for (n, name) in names.iter().enumerate() {
        let url = format!("http://{name}:{}/hook", hanging.addr.port());
        inside.say(&format!("w-{n}"), "agent/endpoint", json!({"endpoint": url}));
        inside.mail(&format!("w-{n}"), n as u64);
    }
    until("a turn for each", || {
        let status = inside.node.handle("default").unwrap().status();
        (status.push_started >= 6 && status.push_in_flight == 2).then_some(())
    });
    assert_eq!(hanging.open_max(), 2, "regardless of its name");
    inside.stop();
}
