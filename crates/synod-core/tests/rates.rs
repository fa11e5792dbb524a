//! Compares claims under rate limits with a list of tasks and a list of all claims.

use crate::common::play::{array, games, number};
use crate::common::{OWNER, World};
use proptest::prelude::*;
use serde_json::json;

const QUEUES: [&str; 2] = ["a", "b"];
/// Name, whether it is a key, claims, span. The key `free` has no limit.
const LIMITS: [(&str, bool, usize, u64); 3] =
    [("a", false, 3, 700), ("slow", true, 2, 1_000), ("fast", true, 4, 300)];
const KEYS: [Option<&str>; 4] = [None, Some("slow"), Some("fast"), Some("free")];

#[derive(Clone, Copy)]
struct Task {
    number: u64,
    priority: u8,
    queue: &'static str,
    key: Option<&'static str>,
}

fn is_allowed(task: &Task, claims: &[(u64, Task)], now: u64) -> bool {
    LIMITS.iter().all(|&(name, is_key, most, span)| {
        let applies = |task: &Task| if is_key { task.key == Some(name) } else { task.queue == name };
        !applies(task) || claims.iter().filter(|(at, task)| applies(task) && at + span > now).count() < most
    })
}

proptest! {
    #![proptest_config(games(64))]

    #[test]
    fn a_claim_gets_the_first_tasks_that_their_limits_allow(
        steps in prop::collection::vec((0..400u64, 0..2usize, 0..4usize, 0..3u8, 0..5usize), 1..120)
    ) {
        let (mut world, mut ready, mut claims) = (World::new(), Vec::new(), Vec::new());
        for (name, key, claims, per_ms) in LIMITS {
            world.run_as(OWNER, "queue.limit", json!({"name": name, "key": key, "claims": claims, "per_ms": per_ms}));
        }
        for (span, queue, key, priority, max) in steps {
            let (queue, key) = (QUEUES[queue], KEYS[key]);
            world.time += span;
            if max < 3 {
                let pushed = world.run_as(OWNER, "queue.push", json!({"queue": queue, "rate_key": key, "priority": priority}));
                ready.push(Task { number: number(&pushed["task"]), priority, queue, key });
                ready.sort_by_key(|task| (u8::MAX - task.priority, task.number));
                continue;
            }
            let (max, mut expected) = (max * 2 - 5, Vec::new());
            while expected.len() < max
                && let Some(at) = ready.iter().position(|task| task.queue == queue && is_allowed(task, &claims, world.time))
            {
                expected.push(ready[at].number);
                claims.push((world.time, ready.remove(at)));
            }
            let claimed = world.run_as("heron", "queue.claim", json!({"queue": queue, "max": max, "lease_ms": 600_000}));
            let granted: Vec<u64> = array(&claimed["tasks"]).iter().map(|task| number(&task["task"])).collect();
            prop_assert_eq!(granted, expected);
        }
        world.save_load();
        world.check_replay();
    }
}
