//! Many spaces: what an idle one costs, when it is opened, and which time it has.

use super::bed::*;
use crate::common::{block, files};
use std::sync::Arc;
use std::time::Duration;
use synod::node::clock::Driven;
use synod::node::waiting::Watch;
use synod::node::{Query, StartError};
use synod_core::ids::Index;

const DAY: u64 = 24 * 3_600_000;

/// Ends a task, and returns the fields that show it.
fn ended_task(bed: &Bed) -> String {
    let task = field_of(&bed.say("heron", "queue.push", r#"{"queue":"q"}"#), "task");
    bed.say("heron", "queue.cancel", &format!(r#"{{"tasks":[{task}]}}"#));
    format!(r#"{{"task":{task}}}"#)
}

#[test]
fn a_quiet_space_ages_while_the_node_runs_and_not_while_it_is_off() {
    let clock = Arc::new(Driven::at(DAY));
    let mut bed = Bed::with(|config| config.source = clock.clone());
    bed.say("owner", "space.set", &format!(r#"{{"name":"task_keep_ms","value":{}}}"#, 50 * DAY));
    let task = ended_task(&bed);
    // Its sessions end, so that nothing else is due.
    clock.advance(DAY);
    bed.say("", "space.set", r#"{"name":"grace_ms","value":1000}"#);
    let mut live = |runs: u64, is_off: u64| {
        clock.advance(runs * DAY);
        bed.stop();
        clock.advance(is_off * DAY);
        bed.start();
        assert_eq!(bed.node().status().degraded, [""; 0]);
        bed.say("", "space.set", r#"{"name":"grace_ms","value":1000}"#);
        let spec = spec("queue.show");
        bed.space().ask("owner", encoded(spec, &task), spec, None).wait().is_ok()
    };
    assert_eq!([live(40, 20), live(8, 0), live(2, 0)], [true, true, false]);
}

#[test]
fn a_clock_that_is_accepted_in_one_space_deletes_nothing_in_another() {
    let clock = Arc::new(Driven::at(DAY));
    let mut bed = Bed::with(|config| config.source = clock.clone());
    let task = ended_task(&bed);
    bed.stop();
    clock.advance(40 * DAY);
    bed.start();
    let other = bed.node().create("other").unwrap();
    shown(send(&other, "owner", None, "space.accept_clock", "{}").wait());
    bed.restart();
    bed.say("heron", "agent.heartbeat", "{}");
    assert_eq!(bed.number("space.show", "{}", "time"), 41 * DAY);
    assert!(bed.ask("queue.show", &task).contains("cancelled"));
}

#[test]
fn a_start_leaves_most_spaces_for_later_and_an_idle_one_is_small() {
    let mut bed = Bed::with(|config| config.opens_late = true);
    (0..40).for_each(|nth| drop(bed.node().create(&format!("s{nth:02}")).unwrap()));
    bed.stop();
    let of_one = files(&bed.dir.path().join("spaces/s00")).into_iter().map(|it| it.metadata().unwrap().len());
    assert!(of_one.sum::<u64>() < 80_000);
    std::fs::write(bed.dir.path().join("spaces/s38/log/0000000001.segment"), "damaged").unwrap();
    bed.start();
    let node = bed.node();
    assert!(node.spaces().len() < 20 && node.handle("s39").is_err_and(|it| it.to_string().contains("retry")));
    assert!(ask(&node.create("s39").unwrap(), "space.show", "{}").contains("s39"));
    node.open_rest(|| true);
    block(node.all_open());
    assert_eq!((node.spaces().len(), &*node.not_served()[0].0), (40, "s38"));
}

#[test]
fn a_space_that_the_memory_cannot_afford_is_refused_and_leaves_nothing() {
    let bed = Bed::with(|config| config.memory = Some(1 << 20));
    assert!(matches!(bed.node().create("other"), Err(StartError::NoRoom(why)) if why.contains("--memory")));
    assert!(!bed.dir.path().join("spaces/other").exists());
}

#[test]
fn a_publish_wakes_only_the_readers_of_its_topic() {
    let (bed, read) = (Bed::new(), spec("topic.read"));
    let publish =
        |topic: &str| bed.say("heron", "topic.publish", &format!(r#"{{"topic":"{topic}","body":1}}"#));
    let since = Index(field_of(&publish("news.eu"), "index"));
    let mut watches = ["news.eu", "news.us", "news.>"].map(|topic| {
        Watch::new(
            &bed.space(),
            &Query::read(read, &encoded(read, &format!(r#"{{"topic":"{topic}"}}"#))).unwrap(),
        )
    });
    publish("news.us");
    let woken = watches
        .each_mut()
        .map(|it| block(async { tokio::time::timeout(Duration::ZERO, it.after(since)).await.is_ok() }));
    assert_eq!(woken, [false, true, true]);
    drop(watches);
    assert_eq!(bed.space().readers(), 0);
}
