//! `log tail`: prints events of the node as they happen.

use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::unless_interrupted;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use clap::ArgMatches;
use serde_json::Value;
use std::time::Duration;

/// How long to wait for a node that is away.
const PATIENCE: Duration = Duration::from_secs(600);

/// Prints events until interrupted, or until `--count` is reached.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    place.synod()?.get("/healthz").await?;
    let filter = ["from", "machine", "event", "match"].into_iter();
    let filter: Vec<(&str, &str)> = filter.filter_map(|name| Some((name, matches.word(name)?))).collect();
    let mut events = place.patient(PATIENCE)?.events(None, &filter);
    for _ in 0..matches.number("count").unwrap_or(u64::MAX) {
        let Some(event) = unless_interrupted(events.next()).await.transpose()? else { break };
        place.say(&event.text, line(&event.json(), Paint::stdout()))?;
    }
    Ok(Exit::Done)
}

fn line(event: &Value, paint: Paint) -> String {
    let word = |name: &str| show::brief(&event[name], 40);
    let time = event["time"].as_str().and_then(|time| time.get(11..23)).unwrap_or_default();
    let name = event["type"].as_str().unwrap_or_default().trim_start_matches("synod.");
    let agent = if event["agent"].is_null() { paint.dim("·") } else { word("agent") };
    let mut data = event["data"].clone();
    data.as_object_mut().map(|data| data.remove("index"));
    let id = format!("{:<10}", event["id"].as_str().unwrap_or_default());
    format!("{} {time}  {:<18} {agent:<16} {}", paint.dim(&id), show::harmless(name), show::brief(&data, 200))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn an_event_is_one_line() {
        let event = json!({"id": "412.1", "type": "synod.queue.pushed", "time": "2026-01-01T12:00:00.123Z", "agent": "heron", "data": {"queue": "q", "task": 871, "index": 412}});
        assert_eq!(
            line(&event, Paint::off()),
            "412.1      12:00:00.123  queue.pushed       heron            {\"queue\":\"q\",\"task\":871}"
        );
    }
}
