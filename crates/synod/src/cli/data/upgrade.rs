//! `synod upgrade`: shows the storage formats of a data directory, and converts derived files to the current ones.
//!
//! `--check` only reads, also next to a running node.
//! Without it the node must be stopped; checkpoints of an older format are rebuilt from the log.
//! The fold version of a space is separate: `synod space upgrade` raises it, on all replicas at the same index.

use crate::cli::common::args::{Typed, flag};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::operate::stop::holder;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use clap::{ArgMatches, Command};
use serde_json::{Value, json};
use synod_core::fold::FOLD_VERSION;
use synod_node::node::formats::{self, Form};

/// Defines the command.
pub fn command() -> Command {
    Command::new("upgrade")
        .about("Check the storage formats of a data directory, and convert old ones")
        .arg(flag("check", "Only check; change nothing"))
}

/// Checks the formats, and converts what is old.
pub fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (data, check) = (place.options.data_dir(), matches.is("check"));
    let spaces = place.spaces();
    if spaces.is_empty() {
        let text = format!("no space in {}; name a data directory with --data", data.display());
        return Err(Failure::nothing(text));
    }
    let (mut told, mut done) = (Vec::new(), Vec::new());
    let (mut newer, mut older) = (false, false);
    for (name, dir) in &spaces {
        for (form, count) in formats::look(dir)? {
            let derived = !matches!(form.what, "log files" | "entries");
            newer |= !form.reads && !derived;
            older |= !form.reads && derived;
            told.push((name.clone(), form, count));
        }
    }
    if newer {
        show(
            place,
            &told,
            &done,
            "this log was written by a newer or an unreleased version of synod; use that version",
        )?;
        return Ok(Exit::Wrong);
    }
    if older && !check {
        if let Some(holder) = holder(&data)? {
            let text = format!("a node is running ({}); stop it first", holder.trim());
            return Err(Failure::refused(text));
        }
        for (name, dir) in &spaces {
            done.extend(formats::renew(dir)?.into_iter().map(|what| format!("space {name}: {what}")));
        }
    }
    let verdict = match (older, check) {
        (true, true) => "some files have an older format; stop the node, then run: synod upgrade".to_owned(),
        (true, false) => "converted to the formats of this version; start the node".to_owned(),
        (false, _) => format!(
            "nothing to do: this version reads and writes all formats; its newest fold version is {FOLD_VERSION}"
        ),
    };
    show(place, &told, &done, &verdict)?;
    Ok(if older && check { Exit::Wrong } else { Exit::Done })
}

fn show(
    place: &Place,
    told: &[(String, Form, u64)],
    done: &[String],
    verdict: &str,
) -> Result<Exit, Failure> {
    let paint = Paint::stdout();
    let mut table = Table::new(["space", "what", "format", "files", "this version"]);
    let mut forms: Vec<Value> = Vec::new();
    for (space, form, count) in told {
        let word = match (form.reads, form.writes) {
            (true, true) => "reads and writes".to_owned(),
            (true, false) => "reads".to_owned(),
            _ => paint.red("cannot read"),
        };
        table.row([space.clone(), form.what.to_owned(), form.form.clone(), count.to_string(), word]);
        forms.push(json!({"space": space, "what": form.what, "form": form.form, "count": count, "reads": form.reads, "writes": form.writes}));
    }
    let report = json!({"version": crate::cli::VERSION, "fold_version": FOLD_VERSION, "forms": forms, "done": done, "verdict": verdict});
    let lines = done.iter().map(String::as_str).chain([verdict]).collect::<Vec<_>>();
    place.say(report, format!("{}{}", table.text(paint), lines.join("\n")))
}
