//! Measures what idle spaces and idle subscribers cost the others, at one number and at ten times that.

use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

use serde_json::json;

use crate::Result;
use crate::report::{Bench, quantile};
use crate::served::{Served, until};

/// How long a backup is watched while it follows. It lists all files once in that time.
const WATCHED: Duration = Duration::from_secs(60);

pub fn measure(bench: &mut Bench) -> Result {
    bench.section("spaces: each has one key and is idle");
    for count in [100, 1_000].map(|count| bench.scale(count)) {
        bench.progress(&format!("{count} spaces"));
        idle(bench, count)?;
    }
    let node = Served::start(bench.path("subscribers"))?;
    let (mut owner, mut streams) = (node.client("owner")?, Vec::new());
    owner.call("topic/publish", json!({"topic": "quiet", "body": 1}))?;
    for count in [100, 1_000].map(|count| bench.scale(count)) {
        while (streams.len() as u64) < count {
            let mut stream = node.client("listener")?;
            stream.subscribe("topic/subscribe?topic=quiet")?;
            streams.push(stream);
        }
        let publish = |_| Ok(owner.timed("topic/publish", json!({"topic": "busy", "body": 1}))?.0);
        let times = (0..bench.scale(2_000)).map(publish).collect::<Result<_>>()?;
        bench.times(&format!("a publish next to {count} subscribers of another topic, "), times);
    }
    drop(streams);
    node.stop()
}

fn idle(bench: &mut Bench, count: u64) -> Result {
    let (data, copy) = (bench.path(&format!("spaces-{count}")), bench.path(&format!("backup-{count}")));
    let mut node = Served::start(data.clone())?;
    let mut owner = node.client("owner")?;
    for nth in 0..count {
        owner.post(&format!("/v1/s{nth}/kv/put"), r#"{"key":"k","value":1}"#)?;
    }
    bench.fact(&format!("{count} spaces: disk"), on_disk(&data)? as f64 / 1e6, "MB");
    bench.fact(&format!("{count} spaces: memory"), node.memory().resident as f64 / 1e6, "MB");
    let mut starts = Vec::new();
    for _ in 0..5 {
        node.stop()?;
        let begun = Instant::now();
        node = Served::start(data.clone())?;
        let last = node.client("owner")?.get(&format!("/v1/s{}/kv/get?key=k", count - 1))?;
        starts.push(begun.elapsed().as_secs_f64());
        (last["value"] == 1).then_some(()).ok_or_else(|| format!("a space has lost its key: {last}"))?;
        // This waits for all spaces.
        node.client("owner")?.fetch("/metrics")?;
    }
    bench.fact(
        &format!("{count} spaces: first answer after a start"),
        quantile(&mut starts, 0.5) * 1e3,
        "ms",
    );
    let backup = node.spawn(&["backup", &copy.to_string_lossy(), "--follow"])?;
    until("the first backup", || Ok(data.join("backed-up").metadata()?))?;
    let worked = || Some(worked(node.id())? + worked(backup.id())?);
    let (before, time) = (worked(), WATCHED / (100 / bench.scale(100)).pow(2) as u32);
    std::thread::sleep(time);
    if let Some((before, after)) = before.zip(worked()) {
        let share = (after - before) / time.as_secs_f64() * 100.0;
        bench.fact(&format!("{count} spaces: node and `backup --follow`"), share, "% of a core");
    }
    drop(backup);
    node.stop()
}

/// The bytes of all blocks of a folder.
fn on_disk(path: &Path) -> Result<u64> {
    let about = path.metadata()?;
    let inside = about.is_dir().then(|| path.read_dir()).transpose()?.into_iter().flatten();
    Ok(about.blocks() * 512 + inside.map(|entry| on_disk(&entry?.path())).sum::<Result<u64>>()?)
}

/// The seconds of processor time of the threads of a process. Only Linux tells them.
fn worked(process: u32) -> Option<f64> {
    let threads = std::fs::read_dir(format!("/proc/{process}/task")).ok()?.flatten();
    let texts = threads.flat_map(|thread| std::fs::read_to_string(thread.path().join("schedstat")));
    texts.map(|text| Some(text.split(' ').next()?.parse::<f64>().ok()? / 1e9)).sum()
}
