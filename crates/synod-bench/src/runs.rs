//! Measures the delay of scheduled runs: from the due time to the time of the log entry, and until a client gets the event.
//!
//! The node is idle in the first measurement and busy with pushes in the second. Times are whole milliseconds, as in the log.

use std::time::UNIX_EPOCH;

use serde_json::json;

use crate::Result;
use crate::client::number_after;
use crate::report::Bench;
use crate::served::Served;

/// Number of schedules. Each has one run per second, at different times of the second.
const SCHEDULES: u64 = 50;

pub fn measure(bench: &mut Bench) -> Result {
    let node = Served::start(bench.path("ticks"))?;
    bench.section(&format!("ticks: {SCHEDULES} schedules, each with one run per second that pushes a task"));
    let (mut owner, second) = (node.client("owner")?, now_ms() / 1_000 * 1_000);
    for n in 0..SCHEDULES {
        let set = json!({
            "schedule": format!("s{n}"), "every_ms": 1_000, "anchor": second + n * 1_000 / SCHEDULES,
            "commands": [{"queue.push": {"queue": "ticks", "body": n}}],
        });
        owner.call("schedule/set", set)?;
    }
    let ticks = bench.scale(30).max(3) * SCHEDULES;
    for (others, name) in [(0, "idle node"), (16, "16 clients pushing tasks")] {
        bench.progress(&format!("{name}, {ticks} runs"));
        let (mut entry, mut heard) = (Vec::new(), Vec::new());
        node.with_load(others, "queue/push", &json!({"queue": "others", "body": 1}), &mut || {
            let mut stream = node.client("listener")?;
            stream.subscribe("events?machine=schedule&event=fired")?;
            for _ in 0..ticks {
                let (data, now) = (stream.next()?, now_ms());
                let time =
                    |name| number_after(&data, name).ok_or_else(|| format!("the event has no time: {data}"));
                let tick = time("\"tick\":")?;
                entry.push(time("\"at\":")?.saturating_sub(tick) as f64 / 1e3);
                heard.push(now.saturating_sub(tick) as f64 / 1e3);
            }
            Ok(())
        })?;
        bench.times(&format!("{name}: log entry after the due time, "), entry);
        bench.times(&format!("{name}: event after the due time, "), heard);
    }
    node.stop()
}

fn now_ms() -> u64 {
    UNIX_EPOCH.elapsed().unwrap_or_default().as_millis() as u64
}
