//! Payments: three agents in a ring pay their neighbours at the same time. Each balance must match what was acknowledged.

use std::process::ExitCode;
use synod_client::{Error, Join, Space, Synod};

const AGENTS: [&str; 3] = ["heron", "wren", "magpie"];
const ISSUED: u64 = 100;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    match play().await {
        Ok(true) => return ExitCode::SUCCESS,
        Ok(false) => eprintln!("a balance differs from the acknowledged transfers"),
        Err(error) => eprintln!("{error}"),
    }
    ExitCode::FAILURE
}

async fn play() -> Result<bool, Error> {
    let space = Synod::find()?.space("default");
    // A new ledger for each run, so that the example can be repeated on one node.
    let ledger = format!("credits-{}", std::process::id());
    for name in AGENTS {
        space.join(Join { name: Some(name.to_owned()), ..Join::default() }).await?.leave().await?;
        space.ledger().issue(&ledger, name, ISSUED).await?;
    }
    let paid = tokio::try_join!(pay(&space, &ledger, 0), pay(&space, &ledger, 1), pay(&space, &ledger, 2))?;
    let (paid, mut is_right) = (<[u64; 3]>::from(paid), true);
    for (nth, name) in AGENTS.into_iter().enumerate() {
        let (got, balance) = (paid[(nth + 2) % 3], space.ledger().balance(&ledger, name).await?.balance);
        println!("{name} paid {}, got {got}, and has {balance}", paid[nth]);
        is_right &= balance + paid[nth] == ISSUED + got;
    }
    Ok(is_right)
}

/// Tries to pay the next agent ever larger amounts, and returns the sum that it has paid.
async fn pay(space: &Space, ledger: &str, nth: usize) -> Result<u64, Error> {
    let (agent, mut paid) = (space.agent(AGENTS[nth]), 0);
    for amount in (1..=10).map(|round| round * 10 * (nth as u64 + 1)) {
        match agent.ledger().transfer(ledger, AGENTS[(nth + 1) % 3], amount).await {
            Ok(_) => paid += amount,
            Err(error) if error.is("conflict") => {}
            Err(error) => return Err(error),
        }
    }
    Ok(paid)
}
