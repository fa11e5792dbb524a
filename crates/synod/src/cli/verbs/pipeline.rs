//! `synod pipeline define FILE.toml`, `synod pipeline work P STAGE -- CMD`, and the jobs of an item as a table.
//!
//! ```text
//!   # review.toml                        synod pipeline show 6
//!   pipeline = "review"                    item 6 of review, version 1: done in 4.2 s
//!                                          split          done    0.1 s waited  0.4 s by heron
//!   [[stage]]                              read [0]       done    …
//!   name = "split"                         read [1]       dead    …   passed over
//!   fan_out = true                         vote           done    … 2 inputs
//! ```
//!
//! A file has the fields of `pipeline.define`; durations may have units: `lease_ms = "30s"`.

use super::mistake::{self, Mistake};
use super::{verb, words};
use crate::cli::common::args::{Typed, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::items;
use crate::cli::common::pages::{Whole, parse};
use crate::cli::common::place::Place;
use crate::cli::common::{input, place};
use crate::cli::programs::work;
use crate::cli::programs::work::source::Source;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::time;
use crate::cli::{grammar, show};
use clap::{Arg, ArgMatches, Command};
use serde_json::value::RawValue;
use serde_json::{Map, Value, json};
use std::collections::BTreeMap;
use synod_client::verbs::pipeline::{ShowJob, ShowReply};
use synod_core::record::Kind;
use toml_edit::{Array, Document, Item, TableLike, Value as Toml};

/// An example of a definition file.
const EXAMPLE: &str = r#"pipeline = "review"

[[stage]]
name = "split"
fan_out = true

[[stage]]
name = "read"
capability = "review"
lease_ms = "30s"
attempts_max = 3

[[stage]]
name = "vote"
gather = "split"
"#;

/// Refers to the example.
const SEE: &str = "for an example, see: synod help pipeline define";

/// Adds definition files and `work` to `pipeline`.
pub fn command(machine: Command) -> Command {
    let define = |define: Command| {
        let spec = define.get_after_long_help().map(ToString::to_string).unwrap_or_default();
        let example: String =
            EXAMPLE.lines().map(|line| format!("{}\n", format!("  {line}").trim_end())).collect();
        define
            .mut_arg("pipeline", |arg| {
                arg.value_name("FILE|PIPELINE")
                    .help("Definition file, TOML or JSON; with --stages, the name of the pipeline")
            })
            .mut_arg("stages", |arg| arg.required(false))
            .after_help("Example: synod pipeline define review.toml")
            .after_long_help(format!(
                "Example: synod pipeline define review.toml, with this content:\n\n{example}\n{spec}"
            ))
    };
    let stage = "The stage; default: any stage with work for this worker";
    let worker = Command::new("work")
        .about("Run a program for each job of a stage")
        .arg(word("pipeline", "PIPELINE", "The pipeline's name"))
        .arg(Arg::new("stage").value_name("STAGE").help(stage));
    let worker = work::options(worker).after_help("CMD gets SYNOD_JOB, SYNOD_ITEM, SYNOD_STAGE, SYNOD_MISSING, SYNOD_FENCE, SYNOD_ATTEMPT, SYNOD_PIPELINE, SYNOD_SPACE and SYNOD_AGENT in its environment, and the output of the previous stage as JSON on standard input. If the stage can have several inputs, it gets a list, each item with `stage`, `ordinal` and `body`.\nExit status 0 finishes the job with the output of CMD; in a stage that fans out, each line is one output. Any other status fails the job with the end of standard error as the reason.\n\nExample: synod pipeline work review read --concurrency 4 -- ./read.sh");
    machine.mut_subcommand("define", define).subcommand(worker)
}

/// Runs a command of `pipeline`.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    // `show` and `why` take the number of an item or a job; users also give a pipeline's name.
    let named = |own: &ArgMatches| {
        let word = own.word("item").or(own.word("id"))?;
        word.parse::<u64>().is_err().then(|| show::harmless(word))
    };
    match matches.subcommand() {
        Some(("define", own)) if !own.contains_id("stages") => define(place, own).await,
        Some(("work", own)) => {
            let [pipeline, stage] = ["pipeline", "stage"].map(|name| own.text(name).to_owned());
            work::work(place, own, Source::Stage { pipeline, stage }).await
        }
        Some((verb @ ("show" | "why"), own)) if let Some(name) = named(own) => {
            let number = if verb == "show" { "an item" } else { "an item or a job" };
            Err(Failure::usage(format!(
                "`pipeline {verb}` takes the number of {number}, not `{name}`; for the state of a pipeline: synod why pipeline:{name}"
            )))
        }
        Some(("show", own)) if !place.json => show(place, own).await,
        _ => verb::run(place, "pipeline", matches).await,
    }
}

async fn define(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let file = matches.text("pipeline");
    let bytes = input::bytes(file).map_err(|failure| Failure {
        text: format!("{}; give a definition file, or a name and --stages", failure.text),
        ..failure
    })?;
    let file = input::name(file);
    let text = input::decoded(&bytes, file)?;
    let body = if file.ends_with(".json") || text.trim_start().starts_with('{') {
        serde_json::from_str(&text)
            .map_err(|error| Failure::usage(format!("`{file}` is not JSON: {error}; {SEE}")))?
    } else {
        definition(&text).map_err(|error| Failure::usage(format!("`{file}`{error}; {SEE}")))?
    };
    if let Some((mistake, line)) = wrong_stage(&text, &body) {
        return Err(mistake.at(file, line));
    }
    let space = super::own_task::space(place, "pipeline.define", matches).await?;
    let call = space.request("pipeline", "define").body(body.to_string()).key(matches.word(grammar::KEY));
    verb::answer(place, grammar::spec("pipeline", "define"), &call.send().await?)
}

/// The first mistake in a stage of a file, and its line.
fn wrong_stage(text: &str, body: &Value) -> Option<(Mistake, usize)> {
    let field = grammar::spec("pipeline", "define").fields.iter().find(|field| field.name == "stages")?;
    let Kind::List(stage) = field.kind else { return None };
    if let Ok(members) = serde_json::from_str::<BTreeMap<String, &RawValue>>(text) {
        let stages: Vec<&RawValue> = serde_json::from_str(members.get("stages")?.get()).ok()?;
        let (json, mistake) =
            stages.iter().find_map(|it| Some((it.get(), Mistake::find(stage, it.get())?)))?;
        let line = mistake.line(json, mistake::line(text, mistake::offset(text, json)));
        return Some((mistake, line));
    }
    let mut stages = items(&body["stages"]).iter().enumerate();
    let (nth, mistake) = stages.find_map(|(nth, it)| Some((nth, Mistake::find(stage, &it.to_string())?)))?;
    let document = Document::parse(text).ok()?;
    let table = document.get("stage").or(document.get("stages"))?.get(nth)?;
    let item = mistake.field.as_ref().and_then(|(name, _)| table.get(name)).unwrap_or(table);
    Some((mistake, mistake::line(text, item.span()?.start)))
}

/// Converts a TOML definition to JSON: `[[stage]]` for each stage, durations with units. The error text follows the file's name in the message.
fn definition(text: &str) -> Result<Value, String> {
    let document = Document::parse(text).map_err(|error| no_toml(text, &error))?;
    let mut body = Map::new();
    for (name, item) in document.iter() {
        let name = if name == "stage" { "stages" } else { name };
        let value = of_item(name, item).map_err(|(span, why)| {
            let value = show::harmless(&show::one_line(&text[span.clone()]));
            format!(", line {}: {why}, not {value}", mistake::line(text, span.start))
        })?;
        body.insert(name.to_owned(), value);
    }
    Ok(Value::Object(body))
}

/// The position and the cause of a TOML error, on one line.
fn no_toml(text: &str, error: &toml_edit::TomlError) -> String {
    let before = error.span().and_then(|span| text.get(..span.start)).unwrap_or_default();
    let line = before.matches('\n').count() + 1;
    let column = before.chars().rev().take_while(|c| *c != '\n').count() + 1;
    let why: Vec<&str> = error.message().lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    format!(", line {line}, column {column}, is not TOML: {}", why.join(", "))
}

/// The place of a value in its file, and what is wrong with it.
type Wrong = (std::ops::Range<usize>, String);

fn of_item(name: &str, item: &Item) -> Result<Value, Wrong> {
    match item {
        Item::Value(value) => of_value(name, value),
        Item::Table(table) => of_table(table),
        Item::ArrayOfTables(tables) => tables.iter().map(|table| of_table(table)).collect(),
        Item::None => Ok(Value::Null),
    }
}

fn of_table(table: &dyn TableLike) -> Result<Value, Wrong> {
    let mut members = Map::new();
    for (name, item) in table.iter() {
        members.insert(name.to_owned(), of_item(name, item)?);
    }
    Ok(Value::Object(members))
}

fn of_value(name: &str, value: &Toml) -> Result<Value, Wrong> {
    let wrong = |takes: &str| (value.span().unwrap_or_default(), format!("`{name}` takes {takes}"));
    let all = |array: &Array| array.iter().map(|value| of_value(name, value)).collect();
    Ok(match value {
        Toml::String(text) if name.ends_with("_ms") => {
            let ms = crate::cli::common::args::span(text.value());
            json!(ms.ok_or_else(|| wrong("milliseconds, or a duration such as \"30s\""))?)
        }
        Toml::String(text) => json!(text.value()),
        Toml::Integer(n) => json!(n.value()),
        Toml::Boolean(yes) => json!(yes.value()),
        Toml::Array(array) => return all(array),
        Toml::InlineTable(table) => return of_table(table),
        Toml::Float(_) | Toml::Datetime(_) => {
            return Err(wrong("a string, an integer, a boolean or a list of strings"));
        }
    })
}

async fn show(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let body = words::object(grammar::spec("pipeline", "show"), matches)?;
    let (space, at) = (place.space()?, matches.word(grammar::AT).map(place::at).transpose()?);
    let text = space.request("pipeline", "show").body(body).at(at.as_deref()).send().await?;
    place.say(&text, drawn(&Whole::read(parse(&text)?)?, time::now(), Paint::stdout()))
}

/// An item with a line for each job, in the order in which they became ready.
fn drawn(shown: &Whole<ShowReply>, now: u64, paint: Paint) -> String {
    let (word, end) = if shown.ended > 0 { ("after", shown.ended) } else { ("since", now) };
    let mut out = format!(
        "item {} of {}, version {}: {} {word} {}\n",
        shown.item,
        paint.bold(&show::harmless(&shown.pipeline)),
        shown.version,
        paint.state(&show::harmless(&shown.state)),
        time::span(end.saturating_sub(shown.started)),
    );
    let mut jobs: Vec<(usize, &ShowJob)> = shown.jobs.iter().enumerate().collect();
    jobs.sort_by_key(|(_, job)| (job.ready == 0, job.ready, job.job));
    let mut table = Table::new(["stage", "job", "state", "waited", "took", "by", "what"]);
    for (n, job) in jobs {
        let ShowJob { ready, taken, at, .. } = *job;
        let span =
            |from: u64, to: u64| if from == 0 { String::new() } else { time::span(to.saturating_sub(from)) };
        let over = matches!(job.state.as_str(), "done" | "dead" | "cancelled");
        let place: Vec<String> = job.place.iter().map(u64::to_string).collect();
        let place = if place.is_empty() { String::new() } else { format!(" [{}]", place.join(".")) };
        table.row([
            format!("{}{place}", show::harmless(&job.stage)),
            job.job.to_string(),
            paint.state(&show::harmless(&job.state)),
            if taken > 0 { span(ready, taken) } else { span(ready, now) },
            if taken > 0 { span(taken, if over { at } else { now }) } else { String::new() },
            job.agent.as_deref().map(show::harmless).unwrap_or_default(),
            // Only the JSON tells a result without a body from `null`.
            what(job, items(&shown.json["jobs"][n]["results"])),
        ]);
    }
    out.push_str(&table.text(paint));
    if let Some(next) = shown.next {
        out.push_str(&paint.dim(&format!("more: --after {next}\n")));
    }
    out
}

/// Details of a job: its inputs, attempts, results and last error.
fn what(job: &ShowJob, results: &[Value]) -> String {
    let mut said = Vec::new();
    let ShowJob { inputs, missing, awaited, .. } = *job;
    if awaited > 0 {
        said.push(format!("{inputs} of {} inputs arrived", inputs + missing + awaited));
    } else if missing > 0 {
        said.push(format!("{inputs} of {} inputs", inputs + missing));
    } else if inputs > 1 {
        said.push(format!("{inputs} inputs"));
    }
    if job.attempts > 1 {
        said.push(format!("attempt {} of {}", job.attempts, job.attempts_max));
    }
    if job.passed {
        said.push("continued without it".to_owned());
    }
    let results: Vec<String> = results.iter().map(|result| show::payload(result, "body", 60)).collect();
    if !results.is_empty() {
        said.push(format!("result {}", results.join(", ")));
    } else if job.outputs > 1 {
        said.push(format!("{} outputs", job.outputs));
    }
    if job.state != "done"
        && let Some(last) = job.history.last()
    {
        said.push(show::brief_text(&last.reason, 80));
    }
    said.join("; ")
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_client::verbs::pipeline::ShowJobHistory;

    #[test]
    fn a_file_has_the_fields_of_the_spec() {
        let text = r#"
            pipeline = "review"
            [[stage]]
            name = "split"
            fan_out = true
            lease_ms = "30s"
            [[stage]]
            name = "vote"
            from = ["split"]
            gather = "split"
            attempts_max = 3
        "#;
        let expected = json!({"pipeline": "review", "stages": [
            {"name": "split", "fan_out": true, "lease_ms": 30_000},
            {"name": "vote", "from": ["split"], "gather": "split", "attempts_max": 3},
        ]});
        assert_eq!(definition(text).unwrap(), expected);
        assert!(definition("a = 1.5").unwrap_err().contains("`a` takes"));
        for (text, place) in [
            ("a = ", ", line 1, column 5, is not TOML: "),
            ("a = 1\nb = 2\nß c", ", line 3, column 3, is not TOML: "),
        ] {
            let wrong = definition(text).unwrap_err();
            assert!(wrong.starts_with(place) && !wrong.contains('\n'), "{text}: {wrong}");
        }
        assert!(definition("[[stage]]\nlease_ms = \"soon\"").is_err());
    }

    #[test]
    fn the_example_is_a_definition() {
        let stages = definition(EXAMPLE).unwrap()["stages"].clone();
        assert_eq!(
            (stages[1]["lease_ms"].as_u64(), stages.as_array().map(Vec::len)),
            (Some(30_000), Some(3))
        );
    }

    #[test]
    fn an_item_shows_its_jobs_in_order() {
        let job = |job: u64, stage: &str, state: &str| ShowJob {
            job,
            stage: stage.into(),
            state: state.into(),
            ready: 1_000,
            taken: 2_000,
            at: 5_500,
            agent: Some("wren".into()),
            attempts: 1,
            inputs: 1,
            ..ShowJob::default()
        };
        let history = vec![ShowJobHistory { reason: "torn".into(), ..Default::default() }];
        let jobs = vec![
            ShowJob { ready: 0, taken: 0, awaited: 1, ..job(9, "vote", "gathering") },
            ShowJob { outputs: 2, ..job(7, "split", "done") },
            ShowJob { place: vec![1], ready: 6_000, passed: true, history, ..job(8, "read", "dead") },
        ];
        let (pipeline, state) = ("review".into(), "running".into());
        let shown =
            ShowReply { item: 6, pipeline, version: 1, state, started: 1_000, jobs, ..Default::default() };
        let drawn = drawn(&shown.into(), 61_000, Paint::off());
        let lines: Vec<&str> = drawn.lines().map(str::trim_end).collect();
        assert_eq!(lines[0], "item 6 of review, version 1: running since 1 min 0 s");
        assert!(lines[2].starts_with("split ") && lines[2].ends_with("2 outputs"), "{drawn}");
        assert!(
            lines[2].contains("1.0 s") && lines[2].contains("3.5 s") && lines[2].contains("wren"),
            "{drawn}"
        );
        assert!(
            lines[3].starts_with("read [1]") && lines[3].ends_with("continued without it; torn"),
            "{drawn}"
        );
        assert!(lines[4].starts_with("vote ") && lines[4].ends_with("1 of 2 inputs arrived"), "{drawn}");
    }
}
