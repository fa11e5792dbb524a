//! `subscribe`: prints messages of topics and events of journals as they arrive, one per line.
//!
//! ```text
//!   open at a position ─▶ one line for each record ─▶ … ─▶ --count is reached, Ctrl-C, or a refusal
//!       ▲                   │
//!       └── at its cursor ◀─┘ the reader was too slow
//! ```
//!
//! It continues through restarts of the node, and resumes at its cursor if it was too slow.
//! It waits for topics and journals that do not exist yet.

use crate::cli::common::args::{Typed, number, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages::{Whole, ask};
use crate::cli::common::place::Place;
use crate::cli::common::process::unless_interrupted;
use crate::cli::show;
use clap::{Arg, ArgGroup, ArgMatches, Command};
use serde_json::Value;
use std::time::Duration;
use synod_client::verbs::space;
use synod_client::{Error, Found, Recorded, Space, Subscription, Which};
use synod_core::json::write;

/// How long to wait for a node that is away.
const PATIENCE: Duration = Duration::from_secs(600);
/// How often to check whether a space exists.
const LOOK: Duration = Duration::from_millis(250);
/// The events that create a topic or a journal.
const MADE: &str = "topic.created,journal.appended";

/// Adds `subscribe` to `topic`.
pub fn topics(machine: Command) -> Command {
    let about = "Print messages of a topic or a pattern as they arrive";
    machine.subcommand(
        command(about, "Example: synod topic subscribe 'orders.>' --from start")
            .arg(word("topic", "TOPIC", "Topic, or a pattern such as orders.>"))
            .arg(option("key", "KEY", "Only messages with this key"))
            .arg(option("type", "TYPE", "Only messages of this type")),
    )
}

/// Adds `subscribe` to `journal`.
pub fn journals(machine: Command) -> Command {
    let about = "Print events of journals as they arrive";
    machine.subcommand(
        command(about, "Example: synod journal subscribe --category order --from start")
            .arg(Arg::new("journal").value_name("JOURNAL").help("Journal, such as order-4711"))
            .arg(option("category", "CATEGORY", "All journals of this category"))
            .arg(option("pattern", "PATTERN", "All journals with a matching name; * matches any text"))
            .arg(option("types", "TYPES", "Only events of these types, separated by commas"))
            .group(ArgGroup::new("which").args(["journal", "category", "pattern"]).required(true)),
    )
}

fn command(about: &'static str, example: &'static str) -> Command {
    Command::new("subscribe")
        .about(about)
        .arg(option("from", "PLACE", "Where to start: `start`, `end` or a cursor; default: end"))
        .arg(number("count", "N", "Exit after this many"))
        .after_help(example)
}

/// Subscribes to a topic or a pattern.
pub async fn topic(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let filter = ["key", "type"].into_iter().filter_map(|name| Some((name, matches.word(name)?)));
    follow(place, matches, &Wanted::Topic(matches.text("topic"), filter.collect())).await
}

/// Subscribes to a journal, a category or a name pattern.
pub async fn journal(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let which = match (matches.word("category"), matches.word("pattern")) {
        (Some(category), _) => Which::Category(category),
        (None, Some(pattern)) => Which::Pattern(pattern),
        (None, None) => Which::Journal(matches.text("journal")),
    };
    let types = matches.list("types");
    follow(place, matches, &Wanted::Journal(which, types.iter().map(String::as_str).collect())).await
}

/// What to subscribe to.
enum Wanted<'w> {
    /// A topic or a pattern, with query parameters that filter its messages.
    Topic(&'w str, Vec<(&'w str, &'w str)>),
    /// Journals, with the event types to include.
    Journal(Which<'w>, Vec<&'w str>),
}

impl Wanted<'_> {
    async fn open(&self, space: &Space, from: &str) -> Result<Records, Error> {
        Ok(match self {
            Wanted::Topic(topic, filter) => {
                Records::Topic(space.topic().subscribe(topic, from, filter).await?)
            }
            Wanted::Journal(which, types) => {
                Records::Journal(space.journal().subscribe(*which, from, types).await?)
            }
        })
    }

    fn topic(&self) -> &str {
        if let Wanted::Topic(topic, _) = self { topic } else { "" }
    }
}

/// An open subscription.
enum Records {
    Topic(Subscription<Found>),
    Journal(Subscription<Recorded>),
}

impl Records {
    /// The next record as a line, formatted or as JSON.
    async fn next(&mut self, wanted: &Wanted<'_>, json: bool) -> Result<String, Error> {
        Ok(match self {
            Records::Topic(messages) => match messages.next().await? {
                found if json => write(&found.message),
                found => of_topic(wanted.topic(), &found),
            },
            Records::Journal(events) => match events.next().await? {
                found if json => write(&found.recorded),
                found => of_journal(&found),
            },
        })
    }

    fn cursor(&self) -> Option<&str> {
        match self {
            Records::Topic(messages) => messages.cursor(),
            Records::Journal(events) => events.cursor(),
        }
    }
}

/// Subscribes, and prints a line for each record.
async fn follow(place: &Place, matches: &ArgMatches, wanted: &Wanted<'_>) -> Result<Exit, Failure> {
    place.synod()?.get("/healthz").await?;
    let space = place.patient(PATIENCE)?;
    let mut left = matches.number("count").unwrap_or(u64::MAX);
    let mut records = begin(&space, matches.word("from").unwrap_or("end"), wanted).await?;
    while left > 0 {
        let Some(line) = unless_interrupted(records.next(wanted, place.json)).await else { break };
        let line = match (line, records.cursor().map(str::to_owned)) {
            // The reader was too slow; resume at the cursor, so that nothing is lost.
            (Err(Error::Refused(no)), Some(cursor)) if no.code == "overloaded" => {
                records = wanted.open(&space, &cursor).await?;
                continue;
            }
            (line, _) => line?,
        };
        left -= 1;
        place.say(&line, &line)?;
    }
    Ok(Exit::Done)
}

/// Waits until the space exists, and returns its description. No event announces a new space, so the node is polled.
pub async fn space_there(space: &Space) -> Result<Whole<space::ShowReply>, Failure> {
    loop {
        match ask(space, &space::Show::default(), None).await {
            Err(Error::Refused(no)) if no.code == "not_found" => tokio::time::sleep(LOOK).await,
            shown => return Ok(shown?),
        }
    }
}

/// Opens the subscription. A topic or journal that does not exist yet is waited for, and read from its start.
async fn begin(space: &Space, from: &str, wanted: &Wanted<'_>) -> Result<Records, Failure> {
    // A cursor belongs to something that existed. The first request only checks the existence.
    let missing = match wanted.open(space, "end").await {
        Err(Error::Refused(no)) if no.code == "not_found" && ["start", "end"].contains(&from) => no.detail,
        Ok(opened) if from == "end" => return Ok(opened),
        _ => return Ok(wanted.open(space, from).await?),
    };
    eprintln!("{} yet; waiting for it", show::harmless(missing.split(';').next().unwrap_or_default()));
    let here = space_there(space).await?.index().to_string();
    let mut events = space.events(Some(&here), &[("event", MADE)]);
    while let Err(error) = wanted.open(space, "end").await {
        if !error.is("not_found") {
            return Err(error.into());
        }
        events.next().await?;
    }
    Ok(wanted.open(space, "start").await?)
}

fn of_topic(asked: &str, found: &Found) -> String {
    let word = |name: &str| found.message[name].as_str();
    let place = format!("{}@{}", word("topic").unwrap_or(asked), found.offset);
    let key = word("key").map_or(String::new(), |key| format!("[{key}] "));
    line(&found.message, "body", &place, &found.from, &key)
}

fn of_journal(found: &Recorded) -> String {
    let place = format!("{}@{}", found.journal, found.revision);
    line(&found.recorded, "data", &place, &found.from, &format!("{} ", found.kind))
}

/// The position of a record, its author, its label and its payload.
fn line(record: &Value, payload: &str, place: &str, from: &str, label: &str) -> String {
    let said = match record[format!("{payload}_base64")].as_str() {
        Some(bytes) => format!("base64 {}", show::brief(&bytes.into(), 190)),
        None if record[format!("{payload}_redacted")] == true => "(it was redacted)".to_owned(),
        None => show::payload(record, payload, 200),
    };
    let [place, from, label] = [place, from, label].map(show::harmless);
    format!("{place:<24} {from:<12} {label}{said}")
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn a_record_is_one_line() {
        let message = json!({"topic": "orders.eu", "offset": 7, "cursor": "8.1@9", "from": "heron", "at": 1, "body": {"n": 1}, "key": "k"});
        let found = Found::read(message).unwrap();
        assert_eq!(of_topic("orders.*", &found), "orders.eu@7              heron        [k] {\"n\":1}");
        let event = json!({"journal": "order-1", "revision": 7, "place": "8.1", "from": "heron", "at": 1, "type": "Paid", "data": {"n": 1}});
        let found = Recorded::read(event).unwrap();
        assert_eq!(of_journal(&found), "order-1@7                heron        Paid {\"n\":1}");
    }
}
