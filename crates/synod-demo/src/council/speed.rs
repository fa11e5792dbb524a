//! `synod demo council`: entries per second and the latency of a transfer, with all four nodes and with one killed.

use super::recount::{Asked, Recount};
use super::{Council, OWNERS, PATIENCE, transfer};
use crate::Result;
use crate::folder::Folder;
use crate::report::write_summary;
use futures_util::future::try_join_all;
use serde_json::json;
use std::cell::RefCell;
use std::path::Path;
use std::time::{Duration, Instant};
use synod_council::call::Said;
use synod_council::client::Client;

/// How many transfers are sent at once.
const CLIENTS: [usize; 2] = [1, 64];

/// Runs the demo, each row for this long. True if all answers were true.
pub async fn run(out: &Path, each: Duration) -> Result<bool> {
    let folder = Folder::take(out)?;
    println!(
        "synod demo council: four nodes on this machine; each row is {} s of transfers\n",
        each.as_secs()
    );
    let mut council = Council::found(&folder.dir)?;
    (0..4).try_for_each(|nth| council.start(nth, None))?;
    council.issue(1_000_000_000).await?;
    let (client, mut rows, mut answers) = (council.client(0), Vec::new(), Vec::new());
    println!("nodes down  clients  entries/s  transfers/s  median ms  99 % ms  longest ms");
    for down in 0..2 {
        if down == 1 {
            council.processes.kill(OWNERS[3], false)?;
        }
        for clients in CLIENTS {
            let (before, begun) = (entries(&client).await, Instant::now());
            let mut times = load(&client, clients, each, &mut answers).await?;
            let seconds = begun.elapsed().as_secs_f64();
            let (entries, transfers) =
                ((entries(&client).await - before) as f64 / seconds, times.len() as f64 / seconds);
            times.sort_unstable();
            let [median, high, longest] =
                [50, 99, 100].map(|part| times[(times.len() - 1) * part / 100].as_secs_f64() * 1e3);
            println!(
                "{down:>10}  {clients:>7}  {entries:>9.1}  {transfers:>11.0}  {median:>9.1}  {high:>7.0}  {longest:>10.0}"
            );
            rows.push(json!({"down": down, "clients": clients, "entries_per_s": entries, "transfers_per_s": transfers, "median_ms": median, "p99_ms": high, "longest_ms": longest}));
        }
    }
    // When all members but one have answered this, ada has everything before it.
    load(&client, 1, Duration::ZERO, &mut Vec::new()).await?;
    let truth = Recount::of(&council.homes[0])?;
    let is_right = answers.iter().all(|(asked, said)| truth.confirms(*asked, said));
    write_summary(&folder.dir, &json!({"rows": rows, "right": is_right}))?;
    let verdict = if is_right { "all are true" } else { "WRONG: some are false" };
    println!("\n{} answers were compared with the signed requests in the log: {verdict}", answers.len());
    Ok(is_right)
}

/// The entries of the member that has most.
async fn entries(client: &Client) -> u64 {
    client.status().await.into_iter().map(|(_, status)| status.unwrap_or_default().entries).max().unwrap_or(0)
}

/// Each caller sends one transfer after another, at least one. Returns how long each took.
async fn load(
    client: &Client,
    callers: usize,
    time: Duration,
    answers: &mut Vec<(Asked, Said)>,
) -> Result<Vec<Duration>> {
    let (end, answers) = (Instant::now() + time, RefCell::new(answers));
    let caller = async |_| -> Result<Vec<Duration>> {
        let mut times = Vec::new();
        while times.is_empty() || Instant::now() < end {
            let (begun, (nonce, request)) = (Instant::now(), transfer(client, OWNERS[0], OWNERS[1], 1)?);
            let said = client.submit(request, PATIENCE).await?.said;
            times.push(begun.elapsed());
            answers.borrow_mut().push((Asked::Transfer(nonce), said));
        }
        Ok(times)
    };
    Ok(try_join_all((0..callers).map(caller)).await?.concat())
}
