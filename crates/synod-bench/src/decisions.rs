//! Auctions, ballots, signed votes, and documents with many writers.
//!
//! Results of the fold alone show the cost of the state machines on one core. Over HTTP, 16 clients work in parallel, so
//! that one flush serves several of them. Votes are signed before the measurement, which covers only the node.

use std::thread::sleep;
use std::time::{Duration, Instant};

use serde_json::{Value, json};
use synod_client::Key;
use synod_core::vote::Statement;

use crate::Result;
use crate::client::in_parallel;
use crate::fold::{Command, Space};
use crate::report::Bench;
use crate::served::Served;

/// Number of parallel auctions or votes.
const PARALLEL: usize = 16;
/// Number of voters of a ballot.
const VOTERS: usize = 1_000;

/// Measures complete auctions: ask, bids, award, done.
pub fn auctions(bench: &mut Bench) -> Result {
    bench.section("auctions: ask, bids, award, done; in the fold alone, all bids in one log entry");
    for bidders in [10, 100] {
        let count = bench.scale(20_000 / bidders as u64).max(20);
        bench.progress(&format!("{count} auctions with {bidders} bidders"));
        let (mut space, mut took) = (Space::new(), Duration::ZERO);
        for _ in 0..count {
            auction(bidders, &mut |commands| {
                took += space.execute(commands)?;
                Ok(space.replies(commands[0].1).swap_remove(0))
            })?;
        }
        let (count, seconds) = (count as f64, took.as_secs_f64());
        bench.fact(&format!("{bidders} bidders"), count / seconds, "auctions/s");
        let name = format!("{bidders} bidders: one command");
        bench.fact(&name, seconds / (count * (bidders as f64 + 3.0)) * 1e6, "µs");
    }
    let node = Served::start(bench.path("auctions"))?;
    bench.section(&format!(
        "auctions: the same over HTTP, {PARALLEL} in parallel, every command durable before its reply"
    ));
    for bidders in [10, 100] {
        let each = bench.scale(1_000 / bidders as u64).max(2);
        bench.progress(&format!("{} auctions with {bidders} bidders", each * PARALLEL as u64));
        let start = Instant::now();
        let times = in_parallel(PARALLEL, &|index| {
            let (mut client, mut times) = (node.client("asker")?, Vec::new());
            for _ in 0..each {
                let start = Instant::now();
                auction(bidders, &mut |commands| {
                    let mut replies = Vec::new();
                    for (agent, name, fields) in commands {
                        client.agent = format!("{agent}-of-{index}");
                        replies.push(client.call(&name.replace('.', "/"), fields)?);
                    }
                    Ok(replies.swap_remove(0))
                })?;
                times.push(start.elapsed().as_secs_f64());
            }
            Ok(times)
        })?;
        let rate = times.len() as f64 / start.elapsed().as_secs_f64();
        bench.fact(&format!("{bidders} bidders"), rate, "auctions/s");
        bench.times(&format!("{bidders} bidders: one auction, "), times);
    }
    node.stop()
}

/// One auction from the call for bids to the finished task. `execute` executes commands and returns the first reply.
fn auction(bidders: usize, execute: &mut dyn FnMut(&[Command]) -> Result<Value>) -> Result {
    let ask = json!({"market": "m", "task": {"n": 1}, "bids_max": bidders, "reply_ms": 600_000});
    let auction = execute(&[("asker".into(), "auction.ask", ask)])?["auction"].take();
    let fields = |n| json!({"auction": auction, "cost": 100 + n, "time_ms": 1_000});
    let bids: Vec<Command> =
        (0..bidders).map(|n| (format!("bidder-{n}"), "auction.bid", fields(n))).collect();
    execute(&bids)?;
    let attended = execute(&[("bidder-0".into(), "auction.attend", json!({"market": "m"}))])?;
    let mut awards = attended["awards"].as_array().into_iter().flatten();
    let award = awards.find(|award| award["auction"] == auction).ok_or("the lowest bid did not win")?;
    let done = json!({"auction": auction, "fence": award["fence"], "result": 1});
    execute(&[("bidder-0".into(), "auction.done", done)]).map(drop)
}

/// Measures ballots with a thousand voters who all vote.
pub fn ballots(bench: &mut Bench) -> Result {
    bench.section(&format!(
        "ballots: {VOTERS} voters who all vote; in the fold alone, 64 votes per log entry"
    ));
    let count = bench.scale(50).max(3);
    bench.progress(&format!("{count} ballots"));
    let (mut space, mut took) = (Space::new(), Duration::ZERO);
    for _ in 0..count {
        took += space.execute(&[("asker".into(), "ballot.open", question(&[]))])?;
        let votes = votes(&space.replies("ballot.open").swap_remove(0));
        votes.chunks(64).try_for_each(|votes| space.execute(votes).map(|more| took += more))?;
    }
    bench.fact("ballots", count as f64 / took.as_secs_f64(), "ballots/s");
    bench.fact("votes", (count as usize * VOTERS) as f64 / took.as_secs_f64(), "votes/s");
    let node = Served::start(bench.path("ballots"))?;
    let how = format!("over HTTP, {PARALLEL} votes in parallel, each durable before its reply");
    bench.section(&format!("ballots: {VOTERS} voters {how}"));
    let (count, start) = (bench.scale(10).max(1), Instant::now());
    for _ in 0..count {
        cast(&node, &votes(&node.client("asker")?.call("ballot/open", question(&[]))?))?;
    }
    let took = start.elapsed().as_secs_f64();
    bench.fact("ballots", count as f64 / took, "ballots/s");
    bench.fact("votes", (count as usize * VOTERS) as f64 / took, "votes/s");
    node.stop()
}

/// A ballot that is decided only by the last vote. With keys, votes must be signed.
fn question(keys: &[Key]) -> Value {
    let voter = |(n, key): (usize, &Key)| json!({"voter": format!("voter-{n}"), "key": key.did()});
    let seats: Vec<Value> = keys.iter().enumerate().map(voter).collect();
    let mut ask =
        json!({"name": "b", "question": "ship it?", "rule": "unanimous", "shared_principals": true});
    match seats.is_empty() {
        true => ask["voters"] = (0..VOTERS).map(|n| json!(format!("voter-{n}"))).collect(),
        false => (ask["seats"], ask["signed"]) = (json!(seats), json!(true)),
    }
    ask
}

fn votes(opened: &Value) -> Vec<Command> {
    let vote =
        |n| (format!("voter-{n}"), "ballot.cast", json!({"ballot": opened["ballot"], "choice": "yes"}));
    (0..VOTERS).map(vote).collect()
}

/// Casts votes over HTTP, 16 in parallel.
fn cast(node: &Served, votes: &[Command]) -> Result {
    let vote = |index| {
        let mut client = node.client("voter")?;
        for (voter, _, vote) in votes.iter().skip(index).step_by(PARALLEL) {
            client.agent.clone_from(voter);
            let cast = client.call("ballot/cast", vote)?;
            if cast["counted"] == false {
                return Err(format!("a vote was not counted: {cast}").into());
            }
        }
        Ok(Vec::new())
    };
    in_parallel(PARALLEL, &vote).map(drop)
}

/// Measures signed votes per second, and the latency of another client during the votes.
pub fn signatures(bench: &mut Bench) -> Result {
    let node = Served::start(bench.path("signatures"))?;
    let how = format!("over HTTP, {PARALLEL} in parallel, each counted and durable before its reply");
    bench.section(&format!("signatures: signed votes of {VOTERS} voters {how}"));
    bench.progress("signing");
    let keys = (0..VOTERS).map(|_| Key::generate()).collect::<Result<Vec<_>, _>>()?;
    let space = node.client("owner")?.get("/v1/default/space/show")?["id"].take();
    let (mut signed, mut signing) = (Vec::new(), 0.0);
    for _ in 0..bench.scale(10).max(1) {
        let opened = node.client("owner")?.call("ballot/open", question(&keys))?;
        let start = Instant::now();
        let mut votes = votes(&opened);
        for ((voter, _, vote), key) in votes.iter_mut().zip(&keys) {
            sign(vote, space.as_str().unwrap_or_default(), &opened, voter, key)?;
        }
        signing += start.elapsed().as_secs_f64();
        signed.extend(votes);
    }
    bench.fact("signatures made by one thread", signed.len() as f64 / signing, "signatures/s");
    let put = json!({"key": "k", "value": 1});
    let alone = node.with_load(1, "kv/put", &put, &mut || {
        sleep(Duration::from_secs(3));
        Ok(())
    })?;
    bench.progress(&format!("{} votes", signed.len()));
    let mut took = Duration::ZERO;
    let during = node.with_load(1, "kv/put", &put, &mut || {
        let start = Instant::now();
        cast(&node, &signed)?;
        took = start.elapsed();
        Ok(())
    })?;
    bench.fact("votes verified and counted", signed.len() as f64 / took.as_secs_f64(), "signatures/s");
    bench.times("kv.put of another client, without votes: ", alone);
    bench.times("kv.put of another client, during votes: ", during);
    node.stop()
}

fn sign(vote: &mut Value, space: &str, opened: &Value, voter: &str, key: &Key) -> Result {
    let number = |name: &str| opened[name].as_u64().ok_or_else(|| format!("the ballot has no {name}"));
    let terms = *blake3::Hash::from_hex(opened["terms"].as_str().unwrap_or_default())?.as_bytes();
    let (ballot, round) = (number("ballot")?, number("round")?);
    let statement = Statement { space, ballot, round, terms, choice: "yes", voter };
    let signature = synod_core::vote::hex(&key.sign(&statement.bytes()));
    (vote["round"], vote["terms"]) = (opened["round"].clone(), opened["terms"].clone());
    (vote["key"], vote["signature"]) = (json!(key.did()), json!(signature));
    Ok(())
}

/// Measures writes of many agents to one document.
pub fn merges(bench: &mut Bench) -> Result {
    bench.section("merges: writes to one document, in the fold alone, 64 requests per log entry");
    for rule in ["sum", "set", "last"] {
        let mut space = Space::new();
        let create = json!({"doc": "d", "rules": [{"key": "k", "rule": rule}]});
        space.execute(&[("asker".into(), "doc.create", create)])?;
        let rate = space.repeat(bench.scale(100_000), 64, |n| {
            let value = match rule {
                "sum" => json!(1),
                "set" => json!(format!("e{}", n % 1_000)),
                _ => json!({"n": 1}),
            };
            (format!("agent-{}", n % 16), "doc.write", json!({"doc": "d", "key": "k", "value": value}))
        })?;
        bench.fact(&format!("writes with the rule `{rule}`"), rate, "writes/s");
    }
    Ok(())
}
