//! Measures the erasure of runs of real size: 400 KB in 35 steps and 300 chunks. Every hundredth run is of one customer.

use serde_json::json;
use synod_rig::random::Dice;

use crate::Result;
use crate::client::{Client, in_parallel};
use crate::report::Bench;
use crate::served::Served;

const CLIENTS: u64 = 10;
const STEPS: u64 = 35;
const CHUNKS: u64 = 300;

pub fn measure(bench: &mut Bench) -> Result {
    bench.section("erasure: runs of 400 KB");
    let (node, mut made) = (Served::start(bench.path("erasure"))?, 0);
    let redact = |how: &str, what: &str| node.command(&["redact", how, what, "--reason", "bench", "--yes"]);
    for count in [300, 2_000, 10_000].map(|count| bench.scale(count)) {
        bench.progress(&format!("{count} runs"));
        in_parallel(CLIENTS as usize, &|nth| {
            let mut client = node.client(&format!("worker-{nth}"))?;
            (made + nth as u64..count)
                .step_by(CLIENTS as usize)
                .try_for_each(|n| run(&mut client, n).map(drop))?;
            Ok(Vec::new())
        })?;
        made = count;
        let newest = run(&mut node.client("worker")?, 1)?.to_string();
        bench.fact(&format!("the newest run of {count}"), redact("--task", &newest)?, "s");
    }
    let name = format!("{} of {made} runs, by label", made.div_ceil(100));
    bench.fact(&name, redact("--label", "customer=0")?, "s");
    node.stop()
}

/// Carries out the `nth` run, and returns its task.
fn run(client: &mut Client, nth: u64) -> Result<u64> {
    let (mut dice, queue) = (Dice(nth), client.agent.clone());
    let labels = [format!("customer={}", nth % 100)];
    client.call("queue/push", json!({"queue": queue, "body": prose(&mut dice, 2_000), "labels": labels}))?;
    let held = client.call("queue/claim", json!({"queue": queue, "lease_ms": 600_000}))?["tasks"][0].take();
    let (task, fence) = (&held["task"], &held["fence"]);
    for step in 1..=STEPS {
        for _ in (step - 1) * CHUNKS / STEPS..step * CHUNKS / STEPS {
            let chunks = [json!({"data": prose(&mut dice, 40), "step": "model", "occurrence": step})];
            client.call("queue/emit", json!({"task": task, "fence": fence, "chunks": chunks}))?;
        }
        let result = prose(&mut dice, 11_000);
        client.call(
            "queue/step",
            json!({"task": task, "fence": fence, "name": "model", "occurrence": step, "result": result}),
        )?;
    }
    client.call("queue/finish", json!({"task": task, "fence": fence, "result": prose(&mut dice, 2_000)}))?;
    Ok(task.as_u64().ok_or("the claim got no task")?)
}

/// Words of which a few are frequent, so that they compress as prose does.
fn prose(dice: &mut Dice, bytes: usize) -> String {
    let mut text = String::new();
    while text.len() < bytes {
        let rarity = dice.below(13);
        let mut word = Dice(dice.below(2 << rarity));
        text.extend((0..3 + word.below(6)).map(|_| char::from(b'a' + word.below(26) as u8)).chain([' ']));
    }
    text
}
