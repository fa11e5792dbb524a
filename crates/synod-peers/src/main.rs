//! `cargo xtask bench peers`: compares Synod with Redis, PostgreSQL, NATS JetStream and etcd on this machine.
//!
//! Every server flushes before it answers, and one client program drives them all.
//! This crate depends on no other crate of Synod: it uses the binary as it uses the other servers.
//!
//! Modules: `options` the command line · `plan` systems, kinds of work and targets · `installed` finds the servers · `servers` starts and stops them ·
//! `clients` their protocols · `rounds` measures · `processor` reads processor time · `report` tables and JSON · `chart` the SVG.

mod chart;
mod clients;
mod installed;
mod options;
mod plan;
mod processor;
mod report;
mod rounds;
mod servers;

use std::process::ExitCode;

use rustix::process::{Resource, Rlimit, getrlimit, setrlimit};
use tokio::signal::unix::{SignalKind, signal};

use options::Options;

/// The error is a message for the developer.
type Result<T = (), E = Box<dyn std::error::Error + Send + Sync>> = std::result::Result<T, E>;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match until_signal(&Options::parse()).await {
        Ok(()) => ExitCode::SUCCESS,
        Err(error) => {
            eprintln!("{error}");
            ExitCode::FAILURE
        }
    }
}

/// A signal drops the comparison, which stops its servers and removes their files.
async fn until_signal(options: &Options) -> Result {
    let mut interrupt = signal(SignalKind::interrupt())?;
    let mut terminate = signal(SignalKind::terminate())?;
    let mut hangup = signal(SignalKind::hangup())?;
    tokio::select! {
        biased;
        _ = interrupt.recv() => {}
        _ = terminate.recv() => {}
        _ = hangup.recv() => {}
        done = compare(options) => return done,
    }
    Err("interrupted".into())
}

async fn compare(options: &Options) -> Result {
    // The connections to all servers are open at the same time.
    let files = getrlimit(Resource::Nofile);
    let _ = setrlimit(Resource::Nofile, Rlimit { current: files.maximum, ..files });
    let programs = installed::programs(options)?;
    let mut cases = Vec::new();
    for &work in &options.works {
        cases.extend(rounds::measure(work, &programs, options).await?);
    }
    if cases.is_empty() {
        return Err("no installed system does the selected work; change --systems or --only".into());
    }
    match options.is_json {
        true => println!("{:#}", report::json(&cases, &programs, options)),
        false => print!("{}", report::text(&cases, &programs, options)),
    }
    if let Some(path) = &options.chart {
        let written = std::fs::write(path, chart::svg(&cases));
        written.map_err(|why| format!("cannot write {}: {why}", path.display()))?;
    }
    Ok(())
}
