//! `queue follow` and `queue tree` for people: the output and the children of a task.

use crate::cli::common::args::{Typed, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::unless_interrupted;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{self, time};
use clap::{ArgMatches, Command, value_parser};
use serde_json::Value;
use std::io::Write;
use std::time::Duration;
use synod_client::verbs::Field;
use synod_client::verbs::queue::{OutputRecordStall, OutputRecordStallQuestion, ShowUsage, TreeReply};
use synod_core::machines::{COUNTERS, amount};

/// How long to wait for a node that is away.
const PATIENCE: Duration = Duration::from_secs(600);
/// Longest text in a table, in characters.
pub const CELL_MAX: usize = 48;

/// Adds `follow` to `queue`.
pub fn command(machine: Command) -> Command {
    machine.subcommand(
        Command::new("follow")
            .about("Print the output of a task as it arrives, until the task ends")
            .arg(word("task", "TASK", "The task's number").value_parser(value_parser!(u64)))
            .after_help("States and progress notes go to standard error. With --json, each record is one line.\nThe exit status is 1 if the task is dead or cancelled.\n\nExample: synod queue follow 871"),
    )
}

/// Prints the output of a task.
pub async fn follow(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (space, task) = (place.patient(PATIENCE)?, matches.number("task").unwrap_or(0));
    let mut records = space.queue().follow(task);
    let print = async {
        loop {
            let record = records.next().await?;
            let mut out = std::io::stdout().lock();
            match (&*record.kind, &record.data.value) {
                _ if place.json => writeln!(out, "{}", record.write().unwrap_or_default())?,
                ("chunk", Value::String(text)) => {
                    write!(out, "{}", text.split('\n').map(show::harmless).collect::<Vec<_>>().join("\n"))?;
                }
                ("chunk", _) => writeln!(out, "{}", show::harmless(&record.data.text()))?,
                ("reset", _) => show::note("\nan attempt was given up; the output begins again"),
                ("note", _) => show::note(format!("task {task}: {}", show::brief(&record.note, 200))),
                _ => {
                    let reason = record.reason.as_ref().map(|reason| format!(": {}", show::harmless(reason)));
                    let state = record.state.as_deref().unwrap_or_default();
                    show::note(format!("task {task} is {state}{}", reason.unwrap_or_default()));
                    record.stall.iter().for_each(note_stall);
                }
            }
            out.flush()?;
            match record.state.as_deref() {
                Some("done") => return Ok(Exit::Done),
                Some("dead" | "cancelled") => return Ok(Exit::Refused),
                _ => {}
            }
        }
    };
    unless_interrupted(print).await.unwrap_or(Ok(Exit::Status(130)))
}

fn note_stall(stall: &OutputRecordStall) {
    stall.because.iter().for_each(|sentence| show::note(format!("  {}", show::harmless(sentence))));
    for OutputRecordStallQuestion { task, question, question_id, .. } in &stall.questions {
        let id = question_id.map(|id| format!(" --question {id}")).unwrap_or_default();
        show::note(format!(
            "  task {task} asks: {}\n  synod answer {task} TEXT{id}",
            show::harmless(question)
        ));
    }
}

/// `120 tokens, $0.03`.
pub fn used(usage: Option<&ShowUsage>) -> String {
    let counters =
        usage.map(|usage| [usage.tokens, usage.cost, usage.seconds, usage.calls]).unwrap_or_default();
    let amounts = COUNTERS.into_iter().zip(counters).filter_map(|(name, sum)| Some(amount(name, sum?)));
    amounts.collect::<Vec<_>>().join(", ")
}

pub fn took(began: u64, ended: Option<u64>) -> String {
    time::span(ended.unwrap_or_else(time::now).saturating_sub(began))
}

pub fn text(mut table: Table, next: Option<u64>, paint: Paint) -> String {
    if let Some(columns) = show::table::screen() {
        table.fit(columns);
    }
    table.text(paint) + &next.map(|next| paint.dim(&format!("more: --after {next}\n"))).unwrap_or_default()
}

/// A page of a tree as a table, indented by depth.
pub fn tree(page: &TreeReply, paint: Paint) -> String {
    let mut table =
        Table::new(["task", "queue", "state", "steps", "took", "used", "waits for"].map(str::to_owned));
    for task in &page.tasks {
        table.row([
            format!("{}{}", "· ".repeat(task.depth.min(20) as usize), task.task),
            show::harmless(&task.queue),
            show::cell("state", Some(&task.state.as_str().into()), CELL_MAX, paint),
            task.steps.to_string(),
            took(task.pushed, task.ended),
            used(task.total.as_ref()),
            show::harmless(task.awaits.as_deref().unwrap_or_default()),
        ]);
    }
    text(table, page.next, paint)
}
