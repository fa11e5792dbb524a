//! Waits: queues, withdrawals, returned grants, and the number of entries that an idle node writes.

use super::bed::*;
use std::sync::Arc;
use synod::node::clock::Driven;
use synod::node::{Handle, Pending};

const CLAIM: &str = r#"{"queue":"q","wait_ms":600000}"#;

fn claims(space: &Handle, count: usize) -> Vec<Pending> {
    (0..count).map(|nth| send(space, &format!("a{nth}"), None, "queue.claim", CLAIM)).collect()
}

#[test]
fn of_a_thousand_waiting_claims_the_first_gets_the_task_in_one_entry() {
    let bed = Bed::new();
    let space = bed.space();
    bed.say("heron", "agent.heartbeat", "{}");
    let mut waiting = claims(&space, 1000);
    until(|| bed.number("space.show", "{}", "parked") == 1000);
    let entries = space.status().entries;
    let pushed = field_of(&bed.say("heron", "queue.push", r#"{"queue":"q","body":7}"#), "task");
    assert_eq!(space.status().entries, entries + 1, "the push and the grant are one entry");
    bed.ask("space.show", "{}");
    let granted: Vec<_> =
        waiting.iter_mut().enumerate().filter_map(|(nth, pending)| Some((nth, ready(pending)?))).collect();
    assert_eq!(granted.len(), 1);
    for (nth, settled) in granted {
        assert_eq!(nth, 0, "first come, first served");
        let json = shown(settled);
        assert!(json.contains(&format!("\"task\":{pushed},")) && json.contains("\"body\":7"), "{json}");
    }
}

#[test]
fn a_thousand_aborted_claims_do_not_keep_the_task_from_a_live_one() {
    let bed = Bed::new();
    let space = bed.space();
    bed.say("heron", "agent.heartbeat", "{}");
    drop(claims(&space, 1000));
    let live = send(&space, "heron", None, "queue.claim", CLAIM);
    bed.say("wren", "queue.push", r#"{"queue":"q","body":7}"#);
    assert!(shown(live.wait()).contains("\"body\":7"));
    assert_eq!(bed.number("space.show", "{}", "parked"), 0);
}

#[test]
fn an_undelivered_grant_is_taken_back_and_does_not_count() {
    let bed = Bed::new();
    bed.say("heron", "queue.push", r#"{"queue":"q","body":7}"#);
    let lost = send(&bed.space(), "heron", None, "queue.claim", CLAIM).wait().unwrap();
    assert_eq!(bed.number("queue.stats", r#"{"queue":"q"}"#, "leased"), 1);
    drop(lost);
    let claimed = bed.say("wren", "queue.claim", CLAIM);
    assert!(claimed.contains("\"attempt\":1"), "{claimed}");
    assert_eq!(bed.space().status().withdrawn, 1);
}

#[test]
fn an_undelivered_grant_of_any_kind_goes_to_the_next_caller() {
    let bed = Bed::new();
    bed.say("heron", "agent.heartbeat", "{}");
    bed.say("wren", "mail.send", r#"{"to":"heron","body":7}"#);
    bed.say("wren", "topic.publish", r#"{"topic":"t","body":7}"#);
    bed.say("wren", "topic.join", r#"{"group":"g","topic":"t"}"#);
    bed.say("wren", "pipeline.define", r#"{"pipeline":"p","stages":[{"name":"s"}]}"#);
    bed.say("wren", "pipeline.start", r#"{"pipeline":"p","body":7}"#);
    for (command, fields, next, granted) in [
        ("lock.acquire", r#""names":["l"],"ttl_ms":600000"#, "wren", "fence"),
        ("election.campaign", r#""election":"e","ttl_ms":600000"#, "wren", "term"),
        ("mail.receive", r#""lease_ms":600000"#, "heron", "fence"),
        ("topic.fetch", r#""group":"g","lease_ms":600000"#, "wren", "fence"),
        ("pipeline.take", r#""pipeline":"p","lease_ms":600000"#, "wren", "fence"),
    ] {
        let json = format!(r#"{{{fields},"wait_ms":20000}}"#);
        drop(send(&bed.space(), "heron", None, command, &json).wait().unwrap());
        let reply = bed.say(next, command, &json);
        assert!(reply.contains(&format!("\"{granted}\":")), "{command}: {reply}");
    }
}

#[test]
fn a_retried_claim_shares_the_wait_and_one_caller_may_disconnect() {
    let bed = Bed::new();
    let space = bed.space();
    bed.say("wren", "agent.heartbeat", "{}");
    let first = send(&space, "heron", Some("k"), "queue.claim", CLAIM);
    let second = send(&space, "heron", Some("k"), "queue.claim", CLAIM);
    until(|| bed.number("space.show", "{}", "index") >= 5);
    drop(first);
    bed.say("wren", "queue.push", r#"{"queue":"q","body":7}"#);
    let granted = shown(second.wait());
    assert!(granted.contains("\"body\":7"), "{granted}");
    let again = shown(send(&space, "heron", Some("k"), "queue.claim", CLAIM).wait());
    let fence =
        |json: &str| serde_json::from_str::<serde_json::Value>(json).unwrap()["tasks"][0]["fence"].clone();
    assert_eq!(fence(&granted), fence(&again), "a later retry gets the same grant");
}

#[test]
fn tasks_go_only_to_the_callers_that_still_wait() {
    let bed = Bed::new();
    let space = bed.space();
    let mut waiting = claims(&space, 200);
    until(|| bed.number("space.show", "{}", "parked") == 200);
    let mut nth = 0;
    waiting.retain(|_| {
        nth += 1;
        nth % 2 == 0
    });
    for _ in 0..100 {
        bed.say("wren", "queue.push", r#"{"queue":"q"}"#);
    }
    waiting.into_iter().for_each(|pending| assert!(shown(pending.wait()).contains("fence")));
}

#[test]
fn a_wait_ends_after_its_timeout() {
    let clock = Arc::new(Driven::at(1_000_000));
    let bed = Bed::with(|config| config.source = clock.clone());
    let mut pending = send(&bed.space(), "heron", None, "queue.claim", r#"{"queue":"q","wait_ms":1000}"#);
    until(|| bed.number("space.show", "{}", "parked") == 1);
    clock.advance(999);
    bed.node().knock();
    bed.ask("space.show", "{}");
    assert!(ready(&mut pending).is_none());
    clock.advance(1);
    bed.node().knock();
    assert!(shown(pending.wait()).contains("\"tasks\":[]"));
}

#[test]
fn a_hundred_waiting_agents_cause_at_most_one_entry_per_second() {
    let clock = Arc::new(Driven::at(1_000_000));
    let bed = Bed::with(|config| config.source = clock.clone());
    let space = bed.space();
    let waiting: Vec<_> = (0..100)
        .map(|nth| {
            // No two deadlines coincide: they are 300 ms apart, the first after 10 s.
            let claim = format!(r#"{{"queue":"q","wait_ms":{}}}"#, 10_000 + nth * 300);
            send(&space, &format!("a{nth}"), None, "queue.claim", &claim)
        })
        .collect();
    until(|| bed.number("space.show", "{}", "parked") == 100);
    let before = space.status().entries;
    for _ in 0..450 {
        clock.advance(100);
        bed.node().knock();
        bed.ask("space.show", "{}");
    }
    waiting.into_iter().for_each(|pending| assert!(shown(pending.wait()).contains("\"tasks\":[]")));
    let written = space.status().entries - before;
    assert!(written <= 45, "{written} entries in 45 seconds");
}

#[test]
fn an_idle_node_runs_schedules_on_time() {
    let clock = Arc::new(Driven::at(1_000_000));
    let bed = Bed::with(|config| config.source = clock.clone());
    // Fifty runs per second, all at different times: far more than the limit of pulses for deadlines.
    for nth in 0..50 {
        let schedule = format!(
            r#"{{"schedule":"s{nth}","every_ms":1000,"anchor":{},"commands":[{{"queue.push":{{"queue":"q","body":1}}}}]}}"#,
            1_000_000 + nth * 20
        );
        bed.say("heron", "schedule.set", &schedule);
    }
    bed.say("heron", "queue.push", r#"{"queue":"q","body":0}"#);
    let before = bed.number("queue.stats", r#"{"queue":"q"}"#, "pushed");
    for step in 1..=300 {
        clock.advance(10);
        bed.node().knock();
        let pushed = bed.number("queue.stats", r#"{"queue":"q"}"#, "pushed") - before;
        assert_eq!(pushed, step / 2, "{} ms after the last", step * 10);
    }
}

#[test]
fn an_idle_node_ends_delays_on_time() {
    let clock = Arc::new(Driven::at(1_000_000));
    let bed = Bed::with(|config| config.source = clock.clone());
    for step in 1..=50 {
        bed.say("heron", "queue.push", r#"{"queue":"q","delay_ms":10}"#);
        clock.advance(10);
        bed.node().knock();
        assert_eq!(bed.number("queue.stats", r#"{"queue":"q"}"#, "ready"), step);
    }
}

#[test]
fn a_run_waits_for_disk_space_with_few_retries() {
    let clock = Arc::new(Driven::at(1_000_000));
    let bed = Bed::with(|config| config.source = clock.clone());
    let tick = r#"{"schedule":"s","every_ms":1000,"commands":[{"queue.push":{"queue":"q"}}]}"#;
    bed.say("heron", "schedule.set", tick);
    bed.say("heron", "queue.push", r#"{"queue":"q"}"#);
    let pushed = || bed.number("queue.stats", r#"{"queue":"q"}"#, "pushed");
    bed.logs.script.set_full_to_the_last(true);
    clock.advance(1_000);
    for _ in 0..500 {
        bed.node().knock();
        assert_eq!(pushed(), 1);
    }
    let tries = bed.logs.script.turned_away();
    assert!((1..=20).contains(&tries), "{tries} tries within a second");
    bed.logs.script.set_full_to_the_last(false);
    clock.advance(1_000);
    bed.node().knock();
    until(|| pushed() == 2);
    clock.advance(1_000);
    bed.node().knock();
    assert_eq!(pushed(), 3, "runs are on time again");
}

#[test]
fn an_agent_with_many_bad_signatures_delays_only_itself() {
    let bed = Bed::new();
    let space = bed.space();
    bed.say("owner", "ballot.open", r#"{"name":"b","question":"q","voters":["heron","magpie"]}"#);
    let key = synod_client::Key::generate().unwrap().did();
    let forged = format!(
        r#"{{"ballot":1,"choice":"yes","round":1,"terms":"{}","key":"{key}","signature":"{}"}}"#,
        "0".repeat(64),
        "0".repeat(128)
    );
    let cast = |agent: &str| send(&space, agent, None, "ballot.cast", &forged);
    // In order of arrival, none would be left. A flood can also be over by chance, so it is repeated.
    let overtakes = |_| {
        let mut flood: Vec<_> = (0..4_000).map(|_| cast("magpie")).collect();
        let refused = cast("heron").wait().unwrap();
        assert!(format!("{refused:?}").contains("the signature does not match"), "{refused:?}");
        flood.iter_mut().filter_map(|pending| ready(pending).is_none().then_some(())).count() > 0
    };
    assert!((0..50).any(overtakes), "heron always waited for all of the magpie's forgeries");
}

#[test]
fn a_clock_jump_of_a_year_needs_confirmation() {
    let year = 365 * 24 * 3_600_000;
    let clock = Arc::new(Driven::at(1_000_000));
    let bed = Bed::with(|config| config.source = clock.clone());
    bed.say("heron", "mail.send", r#"{"to":"wren","body":"unread"}"#);
    clock.set_wall(1_000_000 + year);
    bed.say("heron", "agent.heartbeat", "{}");
    let status = bed.node().status();
    assert!(status.ready && status.degraded[0].contains("accept-clock"), "the node is ready and reports it");
    assert_eq!(bed.number("space.show", "{}", "time"), 1_000_000);
    bed.say("owner", "space.accept_clock", "{}");
    bed.say("heron", "agent.heartbeat", "{}");
    assert_eq!(bed.number("space.show", "{}", "time"), 1_000_000 + year);
    assert!(bed.ask("mail.inbox", r#"{"agent":"wren"}"#).contains("unread"), "nothing has expired");
    clock.set_wall(1_000_000);
    bed.say("owner", "space.accept_clock", "{}");
    bed.say("heron", "agent.heartbeat", "{}");
    assert_eq!(bed.number("space.show", "{}", "time"), 1_000_000, "set back at once");
    assert!(bed.ask("mail.inbox", r#"{"agent":"wren"}"#).contains("unread"));
    assert!(bed.node().status().degraded.is_empty());
}
