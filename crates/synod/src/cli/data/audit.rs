//! `synod audit`: who tried what without the rights for it.

use crate::cli::common::args::{Typed, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::time;
use clap::{ArgMatches, Command};
use serde_json::Value;

/// Defines the command.
pub fn command() -> Command {
    Command::new("audit")
        .about("List requests that were refused because of their credential: failed logins, denied reads and writes")
        .arg(option("since", "MS", "Only those of this time, such as 1d; default: all that are kept"))
        .after_help("With --json, each request is a line of JSON, for other tools. Each member of a cluster has its own list.")
}

/// Prints the requests, oldest first.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let text = place.synod()?.get("/audit").await?;
    let from = matches.span("since")?.map_or(0, |span| time::now().saturating_sub(span));
    let is_recent = |line: &&str| {
        let line: Value = serde_json::from_str(line).unwrap_or_default();
        line["time"].as_u64().is_some_and(|at| at >= from)
    };
    let lines: Vec<&str> = text.lines().filter(is_recent).collect();
    if lines.is_empty() && !place.json {
        return place.say("", "nothing was refused");
    }
    let mut table = Table::new(["when", "from", "who", "request", "why"]);
    for line in &lines {
        let line: Value = serde_json::from_str(line).unwrap_or_default();
        let who = match (line["principal"].as_str(), line["agent"].as_str()) {
            (Some(principal), Some(agent)) if principal != agent => format!("{principal} as {agent}"),
            (Some(principal), _) => principal.to_owned(),
            _ => "unknown token".to_owned(),
        };
        let words = ["method", "path"].map(|name| line[name].as_str().unwrap_or_default());
        table.row([
            time::rfc3339(line["time"].as_u64().unwrap_or(0))[..19].replace('T', " "),
            line["from"].as_str().unwrap_or_default().to_owned(),
            show::brief(&who.into(), 32),
            show::brief(&words.join(" ").into(), 48),
            show::brief(&line["detail"], 100),
        ]);
    }
    place.say(lines.join("\n"), table.text(Paint::stdout()))
}
