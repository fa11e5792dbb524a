//! The program `synod-chain`. `cli` declares its commands and carries them out.

mod cli;

use clap::Parser;
use std::process::ExitCode;
use synod_chain::Error;

#[tokio::main(flavor = "current_thread")]
async fn main() -> ExitCode {
    let cli::Arguments { place, command } = cli::Arguments::parse();
    let Err(error) = cli::run(&place, command).await else { return ExitCode::SUCCESS };
    // The exit codes of `synod`.
    let (code, exit) = match error {
        Error::Refused(_) | Error::Reverted(_) => ("refused", 1),
        Error::Usage(_) => ("usage", 2),
        Error::NotNow(_) => ("unavailable", 4),
    };
    match place.json {
        true => eprintln!("{}", serde_json::json!({"code": code, "detail": error.to_string(), "exit": exit})),
        false => eprintln!("synod-chain: {error}"),
    }
    ExitCode::from(exit)
}
