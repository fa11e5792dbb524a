//! Measures the fold alone, on one core and with all features. Only the recovery uses the disk.
//!
//! Only `Fold::apply` is timed: decoding, timers, rights, request keys, the state machine, events and both digests.
//! Composing entries is the work of the APIs and the loop, and is not counted.

use std::time::{Duration, Instant};

use serde_json::{Value, json};
use synod_core::catalogue::{self, Spec};
use synod_core::codec::Late;
use synod_core::effects::What;
use synod_core::entry::{Envelope, Header, Payload, Request, compose};
use synod_core::fold::{FOLD_VERSION, Fold};
use synod_core::ids::{Epoch, Millis};
use synod_core::json::{self, NoBodies, Render};
use synod_core::machines::space as commands;
use synod_core::settings::Settings;
use synod_log::{Class, DiskLog, Log, Options, Position, Read};

use crate::Result;
use crate::report::Bench;

/// A command: its agent, `machine.verb`, and its fields.
pub type Command = (String, &'static str, Value);

/// A space that consists only of a fold.
pub struct Space {
    fold: Fold,
    seq: u64,
    keys: u64,
    /// All entries so far, if a recovery needs them.
    entries: Option<Vec<Vec<u8>>>,
}

/// An empty request. Those of the node have no principal and no agent.
pub fn request(principal: &str, agent: &str, key: Option<&str>) -> Request {
    Request::new(&Envelope { principal, agent, key, ..Envelope::default() })
}

/// The spec of `machine.verb`.
pub fn spec(name: &str) -> &'static Spec {
    let spec = name.split_once('.').and_then(|(machine, verb)| catalogue::find(machine, verb));
    spec.expect("a command of the catalogue")
}

impl Space {
    /// A new space.
    pub fn new() -> Space {
        Space::with(None)
    }

    /// The same; with a list, all entries are kept in it.
    fn with(entries: Option<Vec<Vec<u8>>>) -> Space {
        let hash = [0; 32];
        let secret =
            Payload { ordinal: 0, media: 1, len: 32, hash: &hash, blobs: &[], bytes: None, origin: None };
        let (mut first, mut second) = (request("", "", None), request("", "", None));
        let genesis = commands::Genesis {
            id: "bench",
            name: "bench",
            seed: 7,
            owner: "owner",
            token: hash,
            secret,
            fold_version: FOLD_VERSION,
            settings: Settings::default().at_genesis(),
        };
        commands::Command::Genesis(genesis).put(&mut first.bytes);
        first.payloads.push(1);
        first.payload_count = 1;
        commands::Command::Epoch(commands::OpenEpoch { version: "bench", fitting: Late(None) })
            .put(&mut second.bytes);
        let mut space = Space { fold: Fold::new(), seq: 0, keys: 0, entries };
        space.apply(&[first, second]);
        space
    }

    fn apply(&mut self, requests: &[Request]) -> Duration {
        self.seq += 1;
        let header = Header {
            fold_version: FOLD_VERSION,
            writer: 1,
            epoch: Epoch(1),
            seq: self.seq,
            time: Millis(1_700_000_000_000 + self.seq / 8),
            known: self.fold.index(),
            known_digest: self.fold.outcomes(),
        };
        let bytes = compose(&header, requests);
        let start = Instant::now();
        self.fold.apply(&bytes).expect("entries of this version fold");
        let took = start.elapsed();
        self.entries.iter_mut().for_each(|entries| entries.push(bytes.clone()));
        took
    }

    /// Applies one entry with these commands, each with a request key; returns the time for that. Fails if one is refused.
    pub fn execute(&mut self, commands: &[Command]) -> Result<Duration> {
        let mut requests = Vec::with_capacity(commands.len());
        for (agent, name, fields) in commands {
            self.keys += 1;
            let key = format!("{:016x}", self.keys.wrapping_mul(0x9e37_79b9_7f4a_7c15));
            let mut request = request("owner", agent, Some(&key));
            json::encode(spec(name), &fields.to_string(), &mut request, &mut |_| [7; 16])
                .map_err(|refusal| refusal.to_string())?;
            requests.push(request);
        }
        let took = self.apply(&requests);
        match self.fold.effects().refusals.first() {
            Some((_, refusal)) => Err(refusal.to_string().into()),
            None => Ok(took),
        }
    }

    /// The replies to the last entry, which must contain only this command.
    pub fn replies(&self, command: &str) -> Vec<Value> {
        let (spec, effects) = (spec(command), self.fold.effects());
        let own = effects.outcomes.iter().filter(|outcome| outcome.index >= effects.first);
        let replies = own.filter_map(|outcome| match &outcome.what {
            What::Replied(range) => {
                let mut text = String::new();
                Render::new(&NoBodies).object(spec.reply, &effects.stream[range.clone()], &mut text).ok()?;
                serde_json::from_str(&text).ok()
            }
            _ => None,
        });
        replies.collect()
    }

    /// Applies `count` commands, `batch` per entry; returns commands per second.
    pub fn repeat(&mut self, count: u64, batch: u64, command: impl Fn(u64) -> Command) -> Result<f64> {
        let mut took = Duration::ZERO;
        for first in (0..count).step_by(batch as usize) {
            took += self.execute(&(first..first + batch).map(&command).collect::<Vec<_>>())?;
        }
        Ok(count.next_multiple_of(batch) as f64 / took.as_secs_f64())
    }

    /// Memory of this process without the remembered request keys, in bytes.
    pub fn memory(&self) -> f64 {
        (synod_host::memory(None).resident as f64 - self.fold.window_bytes() as f64).max(0.0)
    }

    /// Applies push, claim and finish in turn, `batch` per entry; returns commands per second.
    fn rounds(&mut self, count: u64, batch: u64) -> Result<f64> {
        let rounds = (count / 3).div_ceil(batch);
        let mut took = Duration::ZERO;
        for _ in 0..rounds {
            took += self.execute(&vec![push(); batch as usize])?;
            let claim: Command = ("heron".into(), "queue.claim", json!({"queue": "work"}));
            took += self.execute(&vec![claim; batch as usize])?;
            let finish = |claimed: Value| {
                let task = &claimed["tasks"][0];
                let fields = json!({"task": task["task"], "fence": task["fence"]});
                ("heron".to_owned(), "queue.finish", fields)
            };
            let finishes: Vec<Command> = self.replies("queue.claim").into_iter().map(finish).collect();
            took += self.execute(&finishes)?;
        }
        Ok((rounds * batch * 3) as f64 / took.as_secs_f64())
    }
}

/// A push of a task with a body of 256 bytes.
pub fn push() -> Command {
    ("heron".into(), "queue.push", json!({"queue": "work", "body": {"text": "x".repeat(245)}}))
}

/// Measures the memory of a million waiting tasks. Must run before `speed`, whose freed memory would be reused.
pub fn memory(bench: &mut Bench) -> Result {
    let backlog = bench.scale(1_000_000);
    bench.section(&format!("memory: {backlog} waiting tasks of 256 bytes, with request keys"));
    let before = synod_host::memory(None).resident as f64;
    let mut space = Space::new();
    space.repeat(backlog, 64, |_| push())?;
    let per_million = (space.memory() - before) * (1_000_000.0 / backlog as f64) / 1e6;
    bench.at_most("memory for 1 M waiting tasks, without request keys", per_million, "MB", 400.0);
    bench.fact("memory for request keys", space.fold.window_bytes() as f64 / 1e6, "MB");
    bench.fact("remembered request keys", space.fold.keys_remembered() as f64, "");
    Ok(())
}

/// Measures push, claim and finish with many waiting tasks.
pub fn speed(bench: &mut Bench) -> Result {
    let backlog = bench.scale(1_000_000);
    bench.section(&format!("fold: one core, {backlog} waiting tasks of 256 bytes, with request keys"));
    let mut space = Space::new();
    bench.fact("push, 64 per log entry", space.repeat(backlog, 64, |_| push())?, "commands/s");
    for batch in [64, 1, 256] {
        // The best of three, because other programs can only make it slower.
        let mut best = 0.0_f64;
        for _ in 0..3 {
            best = best.max(space.rounds(bench.scale(450_000), batch)?);
        }
        let name = format!("push, claim, finish, {batch} per log entry, best of 3");
        match batch {
            64 => bench.at_least(&name, best, "commands/s", 1_500_000.0),
            _ => bench.fact(&name, best, "commands/s"),
        }
    }
    Ok(())
}

/// Writes a log to disk, opens it again and applies all entries.
pub fn recovery(bench: &mut Bench) -> Result {
    for (batch, target) in [(64, 1_000_000.0), (1, 600_000.0)] {
        bench.section(&format!("recovery: log on disk, {batch} requests per entry, no checkpoint"));
        let mut space = Space::with(Some(Vec::new()));
        space.repeat(bench.scale(300_000), batch, |_| push())?;
        space.rounds(bench.scale(300_000), batch)?;
        let expected = space.fold.outcomes();
        let dir = bench.path(&format!("recovery-{batch}"));
        let mut log = DiskLog::open(&dir, Options::default())?;
        for group in space.entries.take().unwrap_or_default().chunks(256) {
            for entry in group {
                log.append(entry.clone(), Class::Normal)?;
            }
            log.sync()?;
            while log.deliver().is_some() {}
        }
        log.close()?;
        drop((log, space));
        let start = Instant::now();
        let mut log = DiskLog::open(&dir, Options::default())?;
        let (mut fold, mut next) = (Fold::new(), Position(1));
        while let Read::Entries(read) = log.read(next, 1 << 20)? {
            let Some(last) = read.last() else { break };
            next = last.position.next();
            for delivered in &read {
                fold.apply(&delivered.entry).map_err(|error| error.to_string())?;
            }
        }
        let rate = fold.index().0 as f64 / start.elapsed().as_secs_f64();
        if fold.outcomes() != expected {
            return Err("the recovered state differs from the written one".into());
        }
        bench.at_least("requests applied", rate, "requests/s", target);
    }
    Ok(())
}
