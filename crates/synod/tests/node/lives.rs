//! Restarts, checkpoints and past state.

use super::bed::*;
use super::redact::patiently;
use std::sync::Arc;
use std::time::Duration;
use synod::node::clock::Source;
use synod::node::{AskError, At};
use synod_core::vote::hex;

/// Pushes bodies until a checkpoint has been made, and returns the newest index.
fn fill(bed: &Bed) -> u64 {
    let made = bed.space().status().checkpoints_made;
    let body = "x".repeat(20_000);
    let push = format!(r#"{{"queue":"q","body":"{body}"}}"#);
    patiently(|| {
        let task = field_of(&bed.say("heron", "queue.push", &push), "task");
        bed.say("heron", "queue.cancel", &format!(r#"{{"tasks":[{task}]}}"#));
        bed.space().status().checkpoints_made > made
    });
    bed.space().index().0
}

fn digests(bed: &Bed) -> (String, String) {
    let shown: serde_json::Value = serde_json::from_str(&bed.ask("space.show", "{}")).unwrap();
    (shown["chain"].to_string(), shown["outcomes"].to_string())
}

#[test]
fn a_checkpoint_that_was_due_in_a_rush_is_made_without_another_request() {
    let bed = Bed::new();
    let (space, mut sent) = (bed.space(), 0);
    let mut burst = |count: usize, value: &str| {
        let put = format!(r#"{{"key":"k","value":"{value}"}}"#);
        let pending: Vec<_> = (0..count).map(|_| send(&space, "heron", None, "kv.put", &put)).collect();
        sent += pending.into_iter().filter_map(|pending| pending.wait().ok()).count();
    };
    // Small requests begin the rush; with the larger ones, a checkpoint is due.
    (0..10).for_each(|_| burst(500, ""));
    (0..10).for_each(|_| burst(500, &"x".repeat(100)));
    assert_eq!(sent, 10_000);
    patiently(|| space.status().checkpoints_made > 0);
}

#[test]
fn what_was_written_during_a_checkpoint_gets_one_without_another_request() {
    let bed = Bed::new();
    let put = format!(r#"{{"topic":"t","body":"{}"}}"#, "x".repeat(700_000));
    // The third request has the first mark. The others come before the checkpointer has rested.
    let indexes: Vec<_> =
        (0..6).map(|_| field_of(&bed.say("heron", "topic.publish", &put), "index")).collect();
    patiently(|| bed.space().status().checkpoint_index >= indexes[4]);
}

#[test]
fn checkpoint_and_log_restore_the_state() {
    let mut bed = Bed::new();
    fill(&bed);
    (0..50).for_each(|_| drop(bed.say("wren", "queue.push", r#"{"queue":"r","body":[1,2]}"#)));
    let index = bed.space().index().0;
    let before = digests(&bed);
    let then = bed.space().fold_at(At::Index(index)).unwrap();
    assert_eq!(
        format!("\"{}\"", hex(&then.outcomes())),
        before.1,
        "the live state equals the state folded again"
    );
    bed.restart();
    let restart = bed.node().restarts()[0].clone();
    assert!(restart.checkpoint > 0 && restart.requests >= 50, "{restart}");
    assert_eq!(restart.epoch, 2);
    let again = bed.space().fold_at(At::Index(index)).unwrap();
    assert_eq!(again.save(), then.save(), "byte for byte");
    assert_eq!(bed.number("queue.stats", r#"{"queue":"r"}"#, "ready"), 50);
    assert!(bed.node().status().degraded.is_empty());
}

#[test]
fn damaged_checkpoints_are_skipped() {
    let mut bed = Bed::new();
    fill(&bed);
    bed.say("wren", "queue.push", r#"{"queue":"r"}"#);
    bed.stop();
    let dir = bed.dir.path().join("spaces/default/checkpoints");
    for file in std::fs::read_dir(dir).unwrap() {
        let path = file.unwrap().path();
        let mut bytes = std::fs::read(&path).unwrap();
        let middle = bytes.len() / 2;
        bytes[middle] ^= 1;
        std::fs::write(&path, bytes).unwrap();
    }
    bed.start();
    assert_eq!(bed.node().restarts()[0].checkpoint, 0, "from genesis");
    assert_eq!(bed.number("queue.stats", r#"{"queue":"r"}"#, "ready"), 1);
}

#[test]
fn a_lost_event_log_is_rebuilt() {
    let mut bed = Bed::new();
    fill(&bed);
    let last = field_of(&bed.say("wren", "queue.push", r#"{"queue":"r"}"#), "index");
    let all = |bed: &Bed| {
        let mut event_log = bed.space().event_log(1);
        let mut lines = Vec::new();
        until(|| {
            while let Some(frame) = event_log.try_next_frame().unwrap() {
                lines.extend(frame.lines().unwrap());
            }
            lines.last().is_some_and(|line| line.index >= last)
        });
        lines.truncate(last as usize);
        lines
    };
    let before = all(&bed);
    bed.stop();
    std::fs::remove_dir_all(bed.dir.path().join("spaces/default/trail")).unwrap();
    bed.start();
    let after = all(&bed);
    assert_eq!(before.len(), last as usize);
    assert!(before == after);
}

#[test]
fn past_state_can_be_queried() {
    let bed = Bed::new();
    let stats = spec("queue.stats");
    let ask = encoded(stats, r#"{"queue":"q"}"#);
    let indexes: Vec<u64> =
        (0..5).map(|_| field_of(&bed.say("heron", "queue.push", r#"{"queue":"q"}"#), "index")).collect();
    for (nth, index) in indexes.iter().enumerate() {
        let answer = bed.space().ask_at("owner", &ask, stats, At::Index(*index)).unwrap();
        assert_eq!((field_of(&answer.json, "ready"), answer.index.0), (nth as u64 + 1, *index));
    }
    let early = bed.space().ask_at("owner", &ask, stats, At::Time(5));
    assert!(
        matches!(early, Err(AskError::Refused(refusal)) if refusal.code == synod_core::refusal::Code::Gone)
    );
    let never = bed.space().ask_at("owner", &ask, stats, At::Index(999));
    assert!(matches!(never, Err(AskError::Refused(_))));
}

#[test]
fn the_log_is_trimmed_according_to_the_settings() {
    let mut bed = Bed::new();
    bed.say("owner", "space.set", r#"{"name":"retain_log_bytes","value":1000}"#);
    fill(&bed);
    fill(&bed);
    fill(&bed);
    fill(&bed);
    let gone = bed.space().fold_at(At::Index(3));
    assert!(
        matches!(gone, Err(AskError::Refused(refusal)) if refusal.code == synod_core::refusal::Code::Gone)
    );
    let before = digests(&bed);
    bed.restart();
    let epoch = bed.number("space.show", "{}", "epoch");
    assert_eq!(epoch, 2);
    assert_ne!(digests(&bed), before, "the epoch entry came after");
}

#[test]
fn the_size_of_the_event_log_falls_when_it_is_trimmed() {
    const OLD: u64 = 1 << 30;
    let mut bed = Bed::new();
    bed.say("owner", "space.set", r#"{"name":"retain_log_bytes","value":1000}"#);
    bed.stop();
    // Filling a real file takes too long, so a sparse one stands for the oldest.
    let oldest = bed.dir.path().join(format!("spaces/default/trail/{:020}.trail", 0));
    std::fs::File::create(&oldest).unwrap().set_len(OLD).unwrap();
    bed.start();
    patiently(|| bed.space().status().trail_bytes > OLD);
    patiently(|| {
        fill(&bed);
        bed.space().status().trail_bytes < OLD
    });
    assert!(!oldest.exists());
}

#[test]
fn spaces_are_separate_and_survive_a_restart() {
    let mut bed = Bed::new();
    let other = bed.node().create("other").unwrap();
    shown(send(&other, "heron", None, "queue.push", r#"{"queue":"q"}"#).wait());
    assert!(bed.node().handle("third").is_err());
    assert!(bed.node().create("../third").is_err());
    bed.restart();
    assert_eq!(bed.node().spaces(), ["default", "other"]);
    let other = bed.node().handle("other").unwrap();
    assert_eq!(field_of(&ask(&other, "queue.stats", r#"{"queue":"q"}"#), "ready"), 1);
    assert!(bed.ask("queue.queues", "{}").contains("\"queues\":[]"));
}

/// A clock by which each flush takes 100 ms.
#[derive(Debug)]
struct SlowDisk(Scripted);

impl Source for SlowDisk {
    fn wall_ms(&self) -> u64 {
        1_000_000 + self.elapsed().as_millis() as u64
    }
    fn elapsed(&self) -> Duration {
        Duration::from_millis(self.0.script.syncs() * 100)
    }
    fn sleep_for(&self, _: u64) -> Option<Duration> {
        None
    }
}

#[test]
fn a_short_lock_outlasts_the_start_of_many_other_spaces() {
    // The other spaces have a deadline within their grace period, or a far one.
    for ttl_ms in [300_000, 3_000_000] {
        let logs = Scripted::default();
        let mut bed = Bed::with(|config| {
            config.source = Arc::new(SlowDisk(logs.clone()));
            config.logs = Arc::new(logs);
        });
        for nth in 0..40 {
            let other = bed.node().create(&format!("other-{nth}")).unwrap();
            let put = format!(r#"{{"key":"k","value":1,"ttl_ms":{ttl_ms}}}"#);
            for (verb, json) in [("space.set", r#"{"name":"grace_ms","value":600000}"#), ("kv.put", &put)] {
                let reply = shown(send(&other, "owner", None, verb, json).wait());
                assert!(reply.starts_with('{'), "{reply}");
            }
        }
        let held = bed.say("heron", "lock.acquire", r#"{"names":["a"],"ttl_ms":2000}"#);
        bed.restart();
        let [lock, fence] = ["lock", "fence"].map(|name| field_of(&held, name));
        let renewed = bed.say("heron", "lock.renew", &format!(r#"{{"lock":{lock},"fence":{fence}}}"#));
        assert!(renewed.contains("until"), "{ttl_ms}: {renewed}");
    }
}
