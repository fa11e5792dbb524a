//! Measures a node over HTTP: push, claim and finish; time until a waiting client gets its reply; time until another worker gets a dead worker's task.

use std::mem::swap;
use std::time::Instant;

use serde_json::{Value, json};

use crate::Result;
use crate::client::{Client, in_parallel};
use crate::report::{Bench, quantile};
use crate::served::Served;

pub fn measure(bench: &mut Bench) -> Result {
    let node = Served::start(bench.path("outside"))?;
    bench.section("outside: push, claim and finish over HTTP, one connection per client");
    for clients in [1, 16, 64, 256] {
        let each = (bench.scale(12_000) / clients).clamp(20, 1_000);
        let start = Instant::now();
        let times = in_parallel(clients as usize, &|index| {
            rounds(&mut node.client(&format!("client-{index}"))?, each)
        })?;
        let rate = times.len() as f64 / start.elapsed().as_secs_f64();
        bench.fact(&format!("{clients} clients"), rate, "requests/s");
        bench.times(&format!("{clients} clients, one request, "), times);
    }
    let count = bench.scale(500);
    bench.section("outside: waiting claims and dead workers");
    let claim = ("queue/claim", json!({"queue": "wake", "wait_ms": 20_000}));
    let push = |_: &Value| json!({"queue": "wake", "body": 1});
    let finish = Some(("queue/finish", "tasks", ["task", "fence"]));
    let times = wakeups(&node, count, claim, ("queue/push", &push), finish)?;
    bench.times("push to the reply of a waiting claim, ", times);
    let mut times = failovers(&node, bench.scale(20).max(3))?;
    let name = "worker dies (lease of 500 ms): next worker has its task";
    bench.fact(&format!("{name}, p50"), quantile(&mut times, 0.5) * 1e3, "ms");
    bench.fact(&format!("{name}, max"), quantile(&mut times, 1.0) * 1e3, "ms");
    bench.section("outside: locks and mail");
    let acquire = ("lock/acquire", json!({"names": ["src/**"], "wait_ms": 20_000, "ttl_ms": 60_000}));
    let release = |held: &Value| fields(held, ["lock", "fence"]);
    let times = wakeups(&node, count, acquire, ("lock/release", &release), None)?;
    bench.times("release of a lock to the reply of the next waiting client, ", times);
    // The default limit of messages per minute is too low for this measurement.
    node.client("owner")?.call("space/set", json!({"name": "mail_rate_max", "value": 1_000_000}))?;
    let send = |_: &Value| json!({"to": "waiter", "body": "go on"});
    let ack = Some(("mail/ack", "messages", ["message", "fence"]));
    let receive = ("mail/receive", json!({"wait_ms": 20_000}));
    let times = wakeups(&node, count, receive, ("mail/send", &send), ack)?;
    bench.times("send to the reply of a waiting reader, ", times);
    bench.times("acquire and release of a free lock, both requests, ", free_locks(&node, count)?);
    node.stop()
}

/// Two fields of a reply, as the body of the next command.
fn fields(reply: &Value, names: [&str; 2]) -> Value {
    json!({ names[0]: reply[names[0]], names[1]: reply[names[1]] })
}

fn rounds(client: &mut Client, count: u64) -> Result<Vec<f64>> {
    let mut times = Vec::new();
    for _ in 0..count {
        times.push(client.timed("queue/push", r#"{"queue":"rounds","body":{"n":1}}"#)?.0);
        let (took, claimed) = client.timed("queue/claim", r#"{"queue":"rounds","wait_ms":5000}"#)?;
        times.push(took);
        times.push(client.timed("queue/finish", fields(&claimed["tasks"][0], ["task", "fence"]))?.0);
    }
    Ok(times)
}

/// Seconds from the command `act` of one client to the reply to `wait`, for which another client waits.
///
/// `act` gets the previous reply. `end` is the command that finishes the first item of a list in the reply; without it,
/// the two clients change roles. One thread uses both connections, so that only the node is measured.
fn wakeups(
    node: &Served,
    count: u64,
    wait: (&str, Value),
    act: (&str, &dyn Fn(&Value) -> Value),
    end: Option<(&str, &str, [&str; 2])>,
) -> Result<Vec<f64>> {
    let (mut by, mut waiter) = (node.client("by")?, node.client("waiter")?);
    let (mut asker, mut times) = (node.client("asker")?, Vec::new());
    let mut reply = if end.is_none() { by.call(wait.0, &wait.1)? } else { Value::Null };
    for _ in 0..count {
        waiter.send(wait.0, &wait.1)?;
        while asker.get("/v1/default/space/waits")?["waits"].as_array().map(Vec::len) != Some(1) {}
        let (command, start) = (act.1(&reply), Instant::now());
        by.send(act.0, command)?;
        reply = waiter.receive()?;
        times.push(start.elapsed().as_secs_f64());
        by.receive()?;
        match end {
            Some((verb, list, names)) => drop(waiter.call(verb, fields(&reply[list][0], names))?),
            None => swap(&mut by, &mut waiter),
        }
    }
    Ok(times)
}

fn free_locks(node: &Served, count: u64) -> Result<Vec<f64>> {
    let (mut client, mut times) = (node.client("alone")?, Vec::new());
    for n in 0..count {
        let (acquired, held) = client.timed("lock/acquire", json!({"names": [format!("alone/{n}")]}))?;
        times.push(acquired + client.timed("lock/release", fields(&held, ["lock", "fence"]))?.0);
    }
    Ok(times)
}

/// Seconds from the last request of a worker until another worker has its task, with leases of 500 ms and no backoff.
fn failovers(node: &Served, count: u64) -> Result<Vec<f64>> {
    let (mut successor, mut times) = (node.client("successor")?, Vec::new());
    successor
        .call("queue/push", json!({"queue": "death", "body": 1, "backoff_ms": 0, "attempts_max": 1_000}))?;
    let claim = |lease_ms| json!({"queue": "death", "lease_ms": lease_ms, "wait_ms": 10_000});
    for n in 0..count {
        node.client(&format!("victim-{n}"))?.call("queue/claim", claim(500))?;
        let (took, claimed) = successor.timed("queue/claim", claim(60_000))?;
        times.push(took);
        successor.call("queue/release", fields(&claimed["tasks"][0], ["task", "fence"]))?;
    }
    Ok(times)
}
