//! Measures one kind of work: the systems take turns, so that a change in the machine's speed affects them alike.
//!
//! Each kind of work gets fresh servers, and each way to use Synod gets its own node.
//! After a round the server may finish its background work. That processor time counts, and the next system has the machine to itself.

use std::time::{Duration, Instant};

use tokio::task::JoinSet;
use tokio::time::{sleep, timeout};

use crate::clients::Client;
use crate::installed::Program;
use crate::options::Options;
use crate::plan::{System, Work};
use crate::report::{Case, Measured};
use crate::servers::{PATIENCE, Server};
use crate::{Result, processor};

const WARM_UP: Duration = Duration::from_millis(200);
/// A server is idle when it uses less than a tenth of a core for this long.
const IDLE: Duration = Duration::from_millis(30);
/// How long the next round waits for that at most.
const IDLE_WAIT_MAX: Duration = Duration::from_secs(2);

/// Measures this work with each number of clients.
pub async fn measure(work: Work, programs: &[Program], options: &Options) -> Result<Vec<Case>> {
    let (mut servers, mut cases) = (Vec::new(), Vec::new());
    for program in programs.iter().filter(|program| program.system.does(work)) {
        eprintln!("{}: starting {}", work.name(), program.system.name());
        servers.push(named(program.system, Server::start(program, work, options).await)?);
    }
    for &clients in options.clients(work).iter().filter(|_| !servers.is_empty()) {
        cases.push(case(work, clients, &servers, options).await?);
    }
    Ok(cases)
}

async fn case(work: Work, clients: usize, servers: &[Server], options: &Options) -> Result<Case> {
    let mut case = Case { work, clients, systems: Vec::new() };
    let mut connections = Vec::new();
    for server in servers {
        let system = server.endpoint.system;
        connections.push(named(system, warm_up(server, work, clients).await)?);
        case.systems.push(Measured { system, rates: Vec::new(), costs_us: Vec::new() });
    }
    for nth in 0..options.rounds {
        eprintln!("{}: round {} of {}", case.title(), nth + 1, options.rounds);
        // Each round begins with another system.
        for at in (0..servers.len()).map(|turn| (nth + turn) % servers.len()) {
            let (server, measured) = (&servers[at], &mut case.systems[at]);
            let (before, start) = (processor::used(server.pid()), Instant::now());
            let operations = named(measured.system, drive(&mut connections[at], work, options.round).await)?;
            measured.rates.push(operations / start.elapsed().as_secs_f64());
            let used = used_when_idle(server).await.saturating_sub(before);
            measured.costs_us.push(used.as_secs_f64() * 1e6 / operations);
        }
    }
    Ok(case)
}

async fn warm_up(server: &Server, work: Work, count: usize) -> Result<Vec<Client>> {
    let mut clients = Vec::new();
    for nth in 0..count {
        clients.push(timeout(PATIENCE, Client::connect(&server.endpoint, work, nth)).await??);
    }
    drive(&mut clients, work, WARM_UP).await?;
    used_when_idle(server).await;
    Ok(clients)
}

/// Has each client repeat the work for this long and finish its last cycle; returns the number of operations.
async fn drive(clients: &mut Vec<Client>, work: Work, duration: Duration) -> Result<f64> {
    let (end, mut running, mut total) = (Instant::now() + duration, JoinSet::<Result<_>>::new(), 0);
    for mut client in clients.drain(..) {
        running.spawn(async move {
            let mut operations = 0;
            while operations == 0 || Instant::now() < end {
                client.cycle(work).await?;
                operations += work.operations();
            }
            Ok((client, operations))
        });
    }
    while let Some(done) = timeout(duration + PATIENCE, running.join_next()).await? {
        let (client, operations) = done??;
        clients.push(client);
        total += operations;
    }
    Ok(total as f64)
}

/// Waits until the server is idle; returns its processor time.
async fn used_when_idle(server: &Server) -> Duration {
    let (begun, mut before) = (Instant::now(), processor::used(server.pid()));
    loop {
        sleep(IDLE).await;
        let now = processor::used(server.pid());
        if now.saturating_sub(before) < IDLE / 10 || begun.elapsed() > IDLE_WAIT_MAX {
            return now;
        }
        before = now;
    }
}

/// Puts the name of the system before an error.
fn named<T>(system: System, result: Result<T>) -> Result<T> {
    result.map_err(|why| format!("{}: {why}", system.name()).into())
}
