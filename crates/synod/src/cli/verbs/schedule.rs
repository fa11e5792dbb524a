//! `synod schedule cron`, `every` and `at`: schedule a command given as on the command line.
//!
//! ```text
//!   synod schedule cron nightly "0 2 * * *" --zone Europe/Berlin \\\n           -- queue push nightly '{"n":1}'
//!                       ───────  ─────────                          ────────────────────────────
//!                       name     when                               parsed as arguments of `synod`
//! ```
//!
//! The command after `--` is not run now: it becomes the `commands` of `schedule.set`, as `--commands` takes them as JSON.
//! It runs as the agent that sets the schedule, so `--as` belongs before `--`. Several commands need `--commands`.

use super::{verb, words};
use crate::cli::common::args::{Typed, flag, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place;
use crate::cli::common::place::Place;
use crate::cli::show::paint::Paint;
use crate::cli::{grammar, show};
use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgMatches, Command};
use serde_json::{Map, Value};
use synod_client::verbs::schedule::{Show, ShowLast};
use synod_core::machines::schedule::Missed;

/// How many of the next runs are printed.
const SHOWN: u64 = 3;

/// Help for the time of `at`. A skipped local time moves by the length of the gap, while a cron expression runs right after the gap.
const LOCAL: &str = "Local time in --zone, such as '2026-12-24 18:00'. If clocks go back and the time occurs twice, the first one counts; if clocks go forward and skip it, it moves by the same amount: 02:30 becomes 03:30";
/// Help for `--missed`.
const MISSED: &str = "What to do about missed firings: `once` combines them into one firing (default); `all` fires each of them; `skip` drops them, except the newest if it is at most --late overdue";
/// Help for `--late`.
const LATE: &str = "With --missed skip: how late a firing may be; milliseconds, or 500ms, 30s, 5m; default: the setting schedule_late_ms (1 min unless changed)";

/// Adds the three commands to `schedule`.
pub fn command(machine: Command) -> Command {
    let zone = "Time zone, such as Europe/Berlin; default: UTC";
    let zone = option("zone", "ZONE", zone);
    let cron = "Minute, hour, day, month and weekday, such as '0 2 * * *'";
    let command = |name, about, when, shape, example| {
        Command::new(name)
            .about(about)
            .arg(word("schedule", "SCHEDULE", "Name of the schedule").index(1))
            .arg(word("when", when, shape).index(2))
            .arg(option("missed", "WHICH", MISSED).value_parser(PossibleValuesParser::new(Missed::WORDS)))
            .arg(option("late", "SPAN", LATE))
            .arg(flag("if-absent", "Do nothing if the schedule exists already"))
            .arg(
                word("words", "COMMAND", "Command to run, written as after `synod`")
                    .last(true)
                    .index(3)
                    .num_args(1..)
                    .allow_hyphen_values(true),
            )
            .after_help(format!("Example: synod schedule {name} {example}"))
    };
    let nightly = "nightly '0 2 * * *' --zone Europe/Berlin \\\n           -- queue push nightly '{\"n\":1}'";
    let party = "party '2026-12-24 18:00' --zone Europe/Berlin -- mail send heron '\"come\"'";
    machine.subcommands([
        command("cron", "Run a command by cron expression", "EXPRESSION", cron, nightly).arg(&zone),
        command(
            "every",
            "Run a command at a fixed interval",
            "SPAN",
            "Milliseconds, or 30s, 5m, 2h, 1d",
            "poll 5m -- queue push poll '{}'",
        ),
        command("at", "Run a command once", "TIME", LOCAL, party).arg(&zone),
    ])
}

/// Runs a command of `schedule`.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    match matches.subcommand() {
        Some((kind @ ("cron" | "every" | "at"), matches)) => set(place, kind, matches).await,
        Some(("fire", fired)) => {
            let exit = verb::run(place, "schedule", matches).await?;
            if !place.json {
                refused(place, fired.text("schedule")).await;
            }
            Ok(exit)
        }
        _ => verb::run(place, "schedule", matches).await,
    }
}

/// Reports if the commands of a manual run were refused; the reply does not contain it.
async fn refused(place: &Place, name: &str) {
    let Ok(space) = place.space() else { return };
    // Without the right to read the schedule, nothing is reported.
    let shown = space.send(&Show { schedule: name.into(), count: Some(0) }).await;
    if let Ok(Some(ShowLast { refused: Some(code), tick: None, .. })) = shown.map(|shown| shown.last) {
        let name = show::harmless(name);
        eprintln!("the commands were refused: {code}; for details: synod schedule why {name}");
    }
}

async fn set(place: &Place, kind: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (name, when) = (matches.text("schedule"), matches.text("when"));
    let mut fields = Map::from_iter([("schedule".to_owned(), Value::from(name))]);
    match kind {
        "cron" => fields.insert("cron".into(), when.into()),
        "every" => {
            fields.insert("every_ms".into(), crate::cli::common::args::milliseconds("every", when)?.into())
        }
        _ => fields.insert("local".into(), when.into()),
    };
    for field in ["zone", "missed"] {
        fields.extend(matches.word(field).map(|said| (field.to_owned(), said.into())));
    }
    if let Some(late) = matches.span("late")? {
        if matches.word("missed") != Some("skip") {
            return Err(Failure::usage("--late needs --missed skip"));
        }
        fields.insert("late_ms".into(), late.into());
    }
    fields.insert("if_absent".into(), matches.is("if-absent").into());
    // Built as text, so that a payload stays exactly as typed.
    let said = Value::Object(fields).to_string();
    let command = typed_command(&matches.words("words"))?;
    let body = format!("{},\"commands\":[{command}]}}", said.trim_end_matches('}'));
    let space = place.space()?;
    let text = space.request("schedule", "set").body(body).send().await?;
    if place.json {
        return place.say(text, "");
    }
    let shown = space.send(&Show { schedule: name.into(), count: Some(SHOWN) }).await?;
    let ticks: String =
        shown.next.iter().map(|tick| format!("\n  {}", show::harmless(&tick.local))).collect();
    let bold = Paint::stdout().bold(&show::harmless(name));
    let text = match (ticks.is_empty(), shown.state.as_str()) {
        (false, _) => format!("next runs of {bold} ({}):{ticks}", show::harmless(&shown.zone)),
        (_, "paused") => {
            format!("{bold} is saved and paused; resume it with: synod schedule resume {name}")
        }
        _ => format!("{bold} has ended; its time has passed"),
    };
    place.say("", text)
}

/// Parses the command after `--` into the JSON form of a command.
fn typed_command(typed: &[String]) -> Result<String, Failure> {
    let line = show::cut(&typed.join(" "), 60);
    let wrong = |why: String| Failure::usage(format!("invalid command `{line}` after `--`: {why}"));
    let root = Command::new("synod").no_binary_name(true).subcommands(grammar::machines(&|_| true));
    if let Some(why) = misplaced(&root, typed) {
        return Err(wrong(why));
    }
    let matches = root.try_get_matches_from(typed).map_err(|error| {
        let why = what_is_wrong(&error.to_string());
        wrong(format!("{why}; write it as after `synod`, such as: -- queue push nightly '{{\"n\":1}}'"))
    })?;
    let found = matches.subcommand().and_then(|(machine, below)| {
        let (verb, below) = below.subcommand()?;
        Some((grammar::find(machine, verb)?, below))
    });
    match found {
        Some((spec, _)) if spec.is_query() => Err(Failure::usage(format!(
            "`{line}` after `--` is a query; give a command that changes something"
        ))),
        Some((_, below)) if [grammar::IF_LOCK, grammar::IF_TERM].iter().any(|id| below.word(id).is_some()) => {
            Err(wrong("a schedule stores no --if-lock or --if-term; for a condition use `synod schedule set` with --commands".into()))
        }
        Some((_, below)) if below.word(grammar::KEY).is_some() => {
            Err(wrong("a schedule stores no --request-key, and carries out each firing once; leave it out".into()))
        }
        Some((spec, below)) => Ok(format!("{{\"{}\":{}}}", spec.name(), words::object(spec, below)?)),
        None => Err(Failure::usage(format!(
            "`{line}` after `--` cannot be scheduled; give a command such as: queue push nightly"
        ))),
    }
}

/// Finds global options that belong before `--`, and transactions.
fn misplaced(root: &Command, typed: &[String]) -> Option<String> {
    let words: Vec<&str> = typed.iter().map(String::as_str).collect();
    if let ["txn", ..] | ["space", "txn", ..] = words[..] {
        let several = r#"synod schedule set NAME 'CRON' --commands '[{"queue.push":{…}},{"kv.put":{…}}]'"#;
        return Some(format!("only one command is possible here; for a transaction use: {several}"));
    }
    let verb = words.first().and_then(|machine| root.find_subcommand(machine));
    let verb = verb.zip(words.get(1)).and_then(|(machine, verb)| machine.find_subcommand(verb));
    let own =
        |name: &str| verb.is_some_and(|verb| verb.get_arguments().any(|arg| arg.get_long() == Some(name)));
    let everywhere = place::args();
    let found = words.iter().find_map(|word| {
        let name = word.strip_prefix("--")?.split('=').next()?;
        everywhere.iter().filter_map(Arg::get_long).find(|known| *known == name && !own(name))
    })?;
    Some(match found {
        "as" => "a schedule runs as the agent that sets it; write `--as` before `--`".to_owned(),
        other => format!("write `--{other}` before `--`"),
    })
}

/// The first paragraph of clap's message on one line.
fn what_is_wrong(said: &str) -> String {
    let mut lines = said.lines().map(str::trim).take_while(|line| !line.is_empty());
    let sentence = lines.next().unwrap_or_default().trim_start_matches("error: ").to_owned();
    let list: Vec<&str> = lines.collect();
    if list.is_empty() { sentence } else { format!("{sentence} {}", list.join(", ")) }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn typed(line: &str) -> Result<String, Failure> {
        typed_command(&line.split(' ').map(str::to_owned).collect::<Vec<_>>())
    }

    #[test]
    fn a_command_line_becomes_a_command() {
        let push = typed(r#"queue push nightly {"n":1.0} --priority 7"#).unwrap();
        assert_eq!(push, r#"{"queue.push":{"queue":"nightly","body":{"n":1.0},"priority":7}}"#);
        for (line, why) in [
            ("queue list nightly", "is a query"),
            ("queue push", "were not provided: <QUEUE>; write it"),
            ("queue finish", "were not provided: <TASK>, <FENCE>; write it"),
            ("kv increment mine --as magpie", "runs as the agent that sets it; write `--as` before `--`"),
            ("kv increment mine --as=magpie", "runs as the agent that sets it"),
            ("kv put mine x --space other", "write `--space` before `--`"),
            ("txn commands.json", "synod schedule set NAME 'CRON' --commands"),
            ("space txn []", "synod schedule set NAME 'CRON' --commands"),
            ("serve", "unrecognized"),
            ("queue shove x", "unrecognized"),
        ] {
            let no = typed(line).unwrap_err();
            assert!(no.text.contains(why), "{line}: {}", no.text);
        }
    }
}
