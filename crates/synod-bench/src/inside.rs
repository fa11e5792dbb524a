//! Measures a node in this process: the normal loop, log and fold, but no socket and no JSON from clients.

use std::time::Instant;

use synod_core::catalogue::Class;
use synod_core::json;
use synod_node::node::{Config, Handle, Node, Submission};
use tokio::runtime::Builder;
use tokio::task::JoinSet;

use crate::report::{Bench, quantile};
use crate::{Result, fold, machine};

/// Number of parallel callers in the second measurement.
const SUBMITTERS: u64 = 256;

pub fn measure(bench: &mut Bench) -> Result {
    let node = Node::open(Config::new(bench.path("inside")))?;
    let handle = node.create("bench")?;
    bench.section("inside: a node in this process, push of tasks of 256 bytes");
    one_by_one(bench, &handle)?;
    all_at_once(bench, &handle)?;
    node.stop();
    Ok(())
}

fn push(handle: &Handle, submitter: u64) -> Submission {
    let agent = format!("agent-{}", submitter % SUBMITTERS);
    let (_, name, fields) = fold::push();
    let spec = fold::spec(name);
    let mut request = fold::request("owner", &agent, None);
    let mut salts = handle.salts(&agent, None);
    json::encode(spec, &fields.to_string(), &mut request, &mut salts).expect("the push is valid");
    Submission { request, class: Class::Normal, agent, key: None, deadline: None, spec }
}

fn one_by_one(bench: &mut Bench, handle: &Handle) -> Result {
    let mut times = Vec::new();
    for n in 0..bench.scale(2_000) {
        let submission = push(handle, n);
        let start = Instant::now();
        handle.submit(submission).wait()?;
        times.push(start.elapsed().as_secs_f64());
    }
    let p50 = quantile(&mut times, 0.5);
    let against = machine::compared_with_disk(bench, p50)?;
    bench.fact("one durable operation, p50", p50 * 1e6, "µs");
    bench.fact("one durable operation, p99", quantile(&mut times, 0.99) * 1e6, "µs");
    bench.at_most("p50, compared with fdatasync on the bare disk", against, "×", 1.3);
    Ok(())
}

fn all_at_once(bench: &mut Bench, handle: &Handle) -> Result {
    let each = bench.scale(400);
    // Requests are encoded before the measurement, because APIs do that on their own threads.
    let ready = |submitter| (0..each).map(|_| push(handle, submitter)).collect();
    let ready: Vec<Vec<Submission>> = (0..SUBMITTERS).map(ready).collect();
    let before = handle.status().entries;
    let start = Instant::now();
    Builder::new_current_thread().enable_all().build()?.block_on(async {
        let mut tasks = JoinSet::new();
        for submissions in ready {
            let handle = handle.clone();
            tasks.spawn(async move {
                for submission in submissions {
                    handle.submit(submission).await?;
                }
                Result::Ok(())
            });
        }
        tasks.join_all().await.into_iter().collect::<Result>()
    })?;
    let operations = (each * SUBMITTERS) as f64;
    let rate = operations / start.elapsed().as_secs_f64();
    let group = operations / (handle.status().entries - before).max(1) as f64;
    // A push takes about 400 bytes in the log.
    let bytes = 400 * group.round().max(1.0) as usize;
    let times = machine::writes(&bench.dir, bytes, bench.scale(1_000))?;
    let bare = group.round().max(1.0) * times.len() as f64 / times.iter().sum::<f64>();
    bench.fact(&format!("{SUBMITTERS} parallel callers"), rate, "operations/s");
    bench.fact("operations per log entry", group, "");
    bench.fact("bare file, written in groups of that size", bare, "operations/s");
    bench.at_least("compared with the bare file", rate / bare * 100.0, "%", 60.0);
    Ok(())
}
