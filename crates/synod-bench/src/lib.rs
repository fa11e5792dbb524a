//! `synod bench`: measures a node on this machine, and compares it with the bare disk in the same run.
//!
//! [`PARTS`] lists the measurements.
//! A calibration loop runs before and after them. If its two results differ by much, the speed of the machine has changed
//! during the run, and the figures are not reliable.
//!
//! The measurements share `served` (nodes as processes), `client` (HTTP), `fold` (the fold alone), `machine` (the bare disk, memory) and `report`.

mod blobs;
mod client;
mod cluster;
mod decisions;
mod erasure;
mod fold;
mod inside;
mod machine;
mod messages;
mod outside;
mod report;
mod runs;
mod served;
mod spaces;
mod streams;
mod texts;

use std::error::Error;
use std::ffi::OsString;
use std::process::ExitCode;

use report::Bench;

type Result<T = (), E = Box<dyn Error + Send + Sync>> = std::result::Result<T, E>;

/// What `bench` and `serve` print on standard error in a debug build.
pub const UNOPTIMISED: &str = "this build is not optimised, and several times slower; for real load, use `cargo install --path crates/synod --locked`";

/// A measurement: its name, a description and its function.
type Part = (&'static str, &'static str, fn(&mut Bench) -> Result);

/// All measurements, in the order in which they run.
const PARTS: &[Part] = &[
    // Measured in every run, because other results are compared with it.
    ("disk", "time for a small durable write to the bare disk", |_| Ok(())),
    ("memory", "memory for a million waiting tasks", fold::memory),
    ("fold", "commands per second in the state machines alone, on one core", fold::speed),
    ("recovery", "requests per second when a log is replayed from disk", fold::recovery),
    ("inside", "a node in this process: one operation at a time, and 256 in parallel", inside::measure),
    (
        "outside",
        "a node over HTTP with 1 to 256 clients; delay until waiters and new workers continue",
        outside::measure,
    ),
    ("publish", "topics: durable messages per second from 1, 64 and 256 publishers", streams::publish),
    ("fan-out", "topics: deliveries to 1, 10 and 100 subscribers, and their lag", streams::fan_out),
    ("groups", "topics: fetch and ack by the members of a consumer group", streams::groups),
    ("replay", "topics: reading from disk, compared with a raw read of the same files", streams::replay),
    ("blobs", "upload and download of files, compared with a plain file of the same size", blobs::measure),
    (
        "auctions",
        "auctions from the call for bids to the finished task, with 10 and 100 bidders",
        decisions::auctions,
    ),
    ("ballots", "ballots with a thousand voters", decisions::ballots),
    (
        "signatures",
        "signed votes verified per second, and the latency of other clients during that",
        decisions::signatures,
    ),
    ("merges", "writes of many agents to one document, by merge rule", decisions::merges),
    ("texts", "edits of a long text with many versions", texts::texts),
    (
        "cluster",
        "a cluster of three nodes; also etcd and NATS JetStream, if they are installed",
        cluster::measure,
    ),
    (
        "artefacts",
        "a file of 1 GiB in a cluster, compared with sending it through the log",
        blobs::in_clusters,
    ),
    ("ticks", "delay of schedule firings and of their events", runs::measure),
    ("spaces", "what 100 and 1,000 idle spaces cost, and as many idle subscribers", spaces::measure),
    ("erasure", "erasing one run and a customer's runs among up to 10,000", erasure::measure),
    (
        "messages",
        "ten million messages in a topic: memory, reads at any offset, disk freed by retention",
        messages::measure,
    ),
];
/// The measurements that run only if they are named.
const LARGE: [&str; 2] = ["erasure", "messages"];

fn help() -> String {
    let list = |large| -> String {
        let parts = PARTS.iter().filter(|part| LARGE.contains(&part.0) == large);
        parts.map(|(name, about, _)| format!("  {name:<9} {about}\n")).collect()
    };
    format!(
        "Measure this node on this machine.

Usage: synod bench [PART…] [--quick] [--json] [--check] [--dir DIR]

Parts (default: all):
{}
Only if named, because they take minutes and up to 8 GB of disk space:
{}
Options:
  --check    exit with 1 if a target is missed
  --quick    do a tenth of the work
  --json     print one JSON object instead of a table
  --dir DIR  folder for temporary files, removed afterwards (default: .synod-bench)

Exit codes: 0 success · 1 a part failed, or missed its target with --check · 2 invalid arguments
",
        list(false),
        list(true)
    )
}

/// Runs the parts that `words` name, or all, and prints the results.
pub fn run(words: &[OsString]) -> ExitCode {
    let mut bench = Bench { dir: ".synod-bench".into(), ..Bench::default() };
    let (mut check, mut parts) = (false, Vec::new());
    let mut words = words.iter().map(|word| word.to_string_lossy().into_owned());
    let usage = |error: String| {
        eprintln!("{error}; see synod bench --help");
        ExitCode::from(2)
    };
    while let Some(word) = words.next() {
        match word.as_str() {
            "-h" | "--help" => {
                print!("{}", help());
                return ExitCode::SUCCESS;
            }
            "--quick" => bench.quick = true,
            "--check" => check = true,
            "--json" => bench.json = true,
            "--dir" => match words.next() {
                Some(dir) => bench.dir = dir.into(),
                None => return usage("--dir needs a directory".into()),
            },
            name if PARTS.iter().any(|part| part.0 == name) => parts.push(word),
            other => return usage(format!("unknown part or option `{other}`")),
        }
    }
    if cfg!(debug_assertions) {
        eprintln!("{UNOPTIMISED}");
    }
    let outcome = measure(&parts, &mut bench);
    let _ = std::fs::remove_dir_all(&bench.dir);
    let missed = bench.end();
    match outcome {
        Ok(()) if check && missed > 0 => eprintln!("{missed} targets missed"),
        Ok(()) => return ExitCode::SUCCESS,
        Err(error) => eprintln!("measurement failed: {error}"),
    }
    ExitCode::FAILURE
}

fn measure(parts: &[String], bench: &mut Bench) -> Result {
    std::fs::create_dir_all(&bench.dir)?;
    bench.section("machine");
    bench.fact("cores", std::thread::available_parallelism()?.get() as f64, "");
    bench.fact("calibration before", machine::calibrate(), "ms");
    machine::disk(bench)?;
    for (name, _, measure) in PARTS {
        if parts.iter().any(|part| part == name) || parts.is_empty() && !LARGE.contains(name) {
            measure(bench)?;
        }
    }
    bench.section("machine again");
    bench.fact("calibration after", machine::calibrate(), "ms");
    Ok(())
}
