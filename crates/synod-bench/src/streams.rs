//! Measures topics over HTTP: publishing, server-sent events, consumer groups, and reading from disk.
//!
//! Subscribers check that they get every offset in order.
//! Lag is the time from before a publish is sent until a subscriber has read the message.

use std::ops::Range;
use std::thread::{scope, sleep};
use std::time::{Duration, Instant};

use serde_json::json;

use crate::client::{Client, in_parallel, number_after};
use crate::report::{Bench, plural};
use crate::served::Served;
use crate::{Result, machine};

/// Messages per second when lag is measured.
const PACE: u64 = 200;
/// Number of publishers at full speed.
const PUBLISHERS: u64 = 16;
/// The topic that is read from disk, and the total size of its bodies.
const REPLAY: &str = "replay";
const REPLAY_BYTES: u64 = 128 << 20;

/// A body of `length` bytes, `{"n":…,"t":…,"x":"…"}`, as JSON text.
fn body(n: u64, nanos: u64, length: usize) -> String {
    let head = format!("{{\"n\":{n},\"t\":{nanos},\"x\":\"");
    let fill = length.saturating_sub(head.len() + 2);
    format!("{head}{}\"}}", "x".repeat(fill))
}

/// The fields of `topic.publish_all` for the messages with these numbers.
pub fn batch(topic: &str, numbers: Range<u64>, length: usize) -> String {
    let messages: Vec<String> = numbers.map(|n| format!(r#"{{"body":{}}}"#, body(n, 0, length))).collect();
    format!(r#"{{"topic":"{topic}","messages":[{}]}}"#, messages.join(","))
}

/// Publishes messages of 256 bytes one after the other; returns the seconds for each.
fn publish_each(client: &mut Client, topic: &str, count: u64, clock: Instant, pace: u64) -> Result<Vec<f64>> {
    let (start, mut times) = (Instant::now(), Vec::new());
    for n in 1..=count {
        let due = Duration::from_micros((n * 1_000_000).checked_div(pace).unwrap_or(0));
        sleep(due.saturating_sub(start.elapsed()));
        let body = body(n, clock.elapsed().as_nanos() as u64, 256);
        times.push(client.timed("topic/publish", format!(r#"{{"topic":"{topic}","body":{body}}}"#))?.0);
    }
    Ok(times)
}

/// Publishes messages of this length, many per request.
fn publish_all(node: &Served, topic: &str, count: u64, length: usize) -> Result {
    let (mut client, size) = (node.client("publisher")?, 128_000 / length as u64);
    for first in (0..count).step_by(size as usize) {
        client.call("topic/publish_all", batch(topic, first..(first + size).min(count), length))?;
    }
    Ok(())
}

/// Measures durable publishes, one after the other on each connection.
pub fn publish(bench: &mut Bench) -> Result {
    let node = Served::start(bench.path("publish"))?;
    bench.section("publish: messages of 256 bytes over HTTP, one per request, durable before the reply");
    for publishers in [1, 64, 256] {
        let each = (bench.scale(40_000) / publishers as u64).clamp(20, 2_000);
        let name = plural(publishers, "publisher");
        bench.progress(&format!("{name}, {each} messages each"));
        let mut asker = node.client("asker")?;
        let (before, start) = (asker.metric("syncs_total")?, Instant::now());
        let publish =
            |index| publish_each(&mut node.client(&format!("publisher-{index}"))?, "publish", each, start, 0);
        let times = in_parallel(publishers, &publish)?;
        let (messages, took) = (times.len() as f64, start.elapsed().as_secs_f64());
        bench.fact(&name, messages / took, "messages/s");
        let flushes = (asker.metric("syncs_total")? - before).max(1.0);
        bench.fact(&format!("{name}: messages per flush"), messages / flushes, "");
        let p50 = bench.times(&format!("{name}: "), times);
        if publishers == 1 {
            let against = machine::compared_with_disk(bench, p50)?;
            bench.fact("1 publisher: p50, compared with fdatasync on the bare disk", against, "×");
        }
    }
    node.stop()
}

/// Measures one topic with many subscribers, at full speed and at a fixed rate.
pub fn fan_out(bench: &mut Bench) -> Result {
    let node = Served::start(bench.path("fan-out"))?;
    bench.section("fan-out: one topic, messages of 256 bytes, server-sent events");
    for subscribers in [1, 10, 100] {
        let name = plural(subscribers, "subscriber");
        let count =
            bench.scale((200_000 / subscribers as u64).clamp(4_000, 20_000)) / PUBLISHERS * PUBLISHERS;
        bench.progress(&format!("{name}, {count} messages at full speed"));
        let (lags, took) =
            follow(&node, &format!("flat-{subscribers}"), subscribers, (PUBLISHERS, count, 0))?;
        bench.fact(&format!("{name}, full speed"), lags.len() as f64 / took, "deliveries/s");
        bench.fact(&format!("{name}, full speed: published"), count as f64 / took, "messages/s");
        let count = bench.scale(2_000);
        bench.progress(&format!("{name}, {count} messages at {PACE} per second"));
        let (lags, _) = follow(&node, &format!("steady-{subscribers}"), subscribers, (1, count, PACE))?;
        bench.times(&format!("{name}, {PACE} messages/s: lag, "), lags);
    }
    node.stop()
}

/// Has `by` publishers send `count` messages at this pace while subscribers read them; returns the lags and the total seconds.
fn follow(
    node: &Served,
    topic: &str,
    subscribers: usize,
    (by, count, pace): (u64, u64, u64),
) -> Result<(Vec<f64>, f64)> {
    // The topic must exist before clients can subscribe from its end.
    node.client("owner")?.call("topic/create", json!({"topic": topic}))?;
    let clock = Instant::now();
    let mut streams = Vec::new();
    for nth in 0..subscribers {
        let mut stream = node.client(&format!("subscriber-{nth}"))?;
        stream.subscribe(&format!("topic/subscribe?topic={topic}&from=end"))?;
        streams.push(std::sync::Mutex::new(stream));
    }
    let read = |nth: usize| {
        let mut stream = streams[nth].lock().map_err(|_| "a subscriber panicked")?;
        let mut lags = Vec::new();
        for offset in 0..count {
            let data = stream.next()?;
            let now = clock.elapsed().as_nanos() as u64;
            if number_after(&data, "\"offset\":") != Some(offset) {
                return Err(format!("expected offset {offset}, got {data}").into());
            }
            let sent = number_after(&data, "\"t\":").ok_or("the message has no time")?;
            lags.push(now.saturating_sub(sent) as f64 / 1e9);
        }
        Ok(lags)
    };
    scope(|scope| {
        let reading = scope.spawn(|| in_parallel(subscribers, &read));
        let start = Instant::now();
        let publish = |index| {
            publish_each(&mut node.client(&format!("publisher-{index}"))?, topic, count / by, clock, pace)
        };
        in_parallel(by as usize, &publish)?;
        let lags = reading.join().map_err(|_| "a subscriber panicked")??;
        Ok((lags, start.elapsed().as_secs_f64()))
    })
}

/// Measures fetch and ack by the members of a consumer group.
pub fn groups(bench: &mut Bench) -> Result {
    let node = Served::start(bench.path("groups"))?;
    bench.section("groups: messages of 256 bytes, one ack per message");
    let count = bench.scale(20_000);
    publish_all(&node, "work", count, 256)?;
    for (members, max) in [(1, 1), (1, 32), (16, 1), (16, 32)] {
        let (group, name) = (format!("group-{members}-{max}"), plural(members, "member"));
        let name = format!("{name}, fetch of {max}, ack one by one");
        // Fetching one message at a time is much slower, so fewer messages are used.
        let share = if members * max < 32 { count / 4 } else { count };
        let join = json!({"group": group, "topic": "work", "from": (count - share).to_string()});
        node.client("owner")?.call("topic/join", join)?;
        bench.progress(&format!("{name}, {share} messages"));
        let start = Instant::now();
        let times = in_parallel(members, &|index| {
            member(&mut node.client(&format!("{group}-{index}"))?, &group, max)
        })?;
        let took = start.elapsed().as_secs_f64();
        if (times.len() as u64) < share / max as u64 {
            return Err(format!("{share} messages need more than {} fetches", times.len()).into());
        }
        bench.fact(&name, share as f64 / took, "messages/s");
        bench.times(&format!("{name}: fetch, "), times);
    }
    node.stop()
}

/// Fetches and acknowledges messages until none are left; returns the seconds for each fetch.
fn member(client: &mut Client, group: &str, max: usize) -> Result<Vec<f64>> {
    client.call("topic/join", json!({"group": group, "topic": "work"}))?;
    let mut times = Vec::new();
    loop {
        let (took, fetched) = client.timed("topic/fetch", json!({"group": group, "max": max}))?;
        times.push(took);
        let messages = fetched["messages"].as_array().map_or(&[][..], Vec::as_slice);
        if messages.is_empty() {
            return Ok(times);
        }
        for message in messages {
            let ack = json!({"group": group, "offset": message["offset"], "fence": message["fence"]});
            client.call("topic/ack", ack)?;
        }
    }
}

/// Measures reads of a topic after a restart, compared with a raw read of the same files. Both are given in bytes of the log.
pub fn replay(bench: &mut Bench) -> Result {
    for length in [256, 4096] {
        let count = bench.scale(REPLAY_BYTES) / length;
        let data = bench.path(&format!("replay-{length}"));
        let node = Served::start(data.clone())?;
        bench.progress(&format!("publishing {count} messages of {length} bytes"));
        publish_all(&node, REPLAY, count, length as usize)?;
        node.stop()?;
        let node = Served::start(data.clone())?;
        let (files, bytes) = (node.segments()?, node.client("asker")?.metric("log_bytes")?);
        let log = bytes / 1e6;
        bench.section(&format!("replay: {count} messages of {length} bytes, {log:.0} MB of log"));
        let mut raw = [0.0; 2];
        machine::drop_cache(&files);
        for (raw, how) in raw.iter_mut().zip(["cold", "warm"]) {
            *raw = log / machine::read(&files, bytes as u64)?;
            bench.fact(&format!("raw read of the same bytes, {how}"), *raw, "MB/s");
        }
        machine::drop_cache(&files);
        for (raw, how) in raw.iter().zip(["cold", "warm"]) {
            let name = format!("read page by page, {how}");
            bench.progress(&name);
            let took = pages(&mut node.client("reader")?, count)?;
            bench.fact(&name, log / took, "MB/s of log");
            bench.fact(&format!("{name}: compared with the raw read"), log / took / raw * 100.0, "%");
            bench.fact(&format!("{name}: bodies"), (count * length) as f64 / took / 1e6, "MB/s");
            bench.fact(&format!("{name}: messages"), count as f64 / took, "messages/s");
        }
        let start = Instant::now();
        let mut stream = node.client("follower")?;
        stream.subscribe(&format!("topic/subscribe?topic={REPLAY}&from=start"))?;
        (0..count).try_for_each(|_| stream.next().map(drop))?;
        let took = start.elapsed().as_secs_f64();
        bench.fact("read by server-sent events, warm", log / took, "MB/s of log");
        bench.fact("read by server-sent events, warm: messages", count as f64 / took, "messages/s");
        node.stop()?;
        std::fs::remove_dir_all(data)?;
    }
    Ok(())
}

/// The seconds to read all messages page by page. Pages are not parsed, only their offsets are counted.
fn pages(client: &mut Client, count: u64) -> Result<f64> {
    let (start, mut seen) = (Instant::now(), 0);
    while seen < count {
        let page = client.fetch(&format!("/v1/default/topic/read?topic={REPLAY}&from={seen}&max=1000"))?;
        let read = String::from_utf8_lossy(&page).matches("\"offset\":").count() as u64;
        if read == 0 {
            return Err(format!("the read from offset {seen} returned no messages").into());
        }
        seen += read;
    }
    Ok(start.elapsed().as_secs_f64())
}
