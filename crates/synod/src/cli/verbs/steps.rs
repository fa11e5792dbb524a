//! `queue steps` for people: the steps of a task as a tree, and then its transcript.
//!
//! With `--all` it lists every record under its exact name. `queue retry` takes each name that either list has.

use super::runs::{CELL_MAX, text, took, used};
use super::transcript;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{self, brief_text};
use serde_json::Value;
use std::collections::{BTreeSet, HashMap, HashSet};
use std::io::Write;
use synod_client::Space;
use synod_client::verbs::queue::{ShowReply, Steps, StepsReply, StepsStep};
use synod_core::{steps::path, titles};

/// How many steps `queue show` lists, and how many `queue steps` does by default.
const FIRST: u64 = 20;
const PAGE: u64 = 1_000;

/// Runs `queue steps`.
pub async fn run(space: &Space, asked: Steps, at: Option<&str>) -> Result<Exit, Failure> {
    let (paint, mut out) = (Paint::stdout(), std::io::stdout());
    let is_part = asked.name.is_some() || asked.inside.is_some() || asked.since.is_some();
    if asked.transcript {
        if is_part || asked.brief || asked.after.or(asked.limit).is_some() {
            return Err(Failure::usage(
                "--transcript prints all calls; leave out the other options, or add --json for a page of entries",
            ));
        }
        let shown = transcript::text(&transcript::read(space, asked.task, at).await?, None, paint);
        write!(out, "{}", if shown.is_empty() { "no calls of models or tools\n" } else { &shown })?;
        return Ok(Exit::Done);
    }
    let is_exact = asked.all || is_part;
    let query = Steps { all: true, limit: asked.limit.or(Some(PAGE)), ..asked };
    let page = pages::ask(space, &query, at).await?;
    let is_whole = !is_exact && !query.brief && query.after.is_none();
    let calls = if is_whole { transcript::read(space, query.task, at).await? } else { Default::default() };
    write!(out, "{}", table(&page, is_exact, &calls.previews(), paint))?;
    if !calls.is_empty() {
        write!(out, "\n{}", transcript::text(&calls, Some(query.task), paint))?;
    }
    Ok(Exit::Done)
}

/// Prints the first steps of a task, among them its children.
pub async fn show_first(space: &Space, task: &ShowReply, at: Option<&str>) -> Result<(), Failure> {
    let Some(count) = task.steps else { return Ok(()) };
    let first = Steps { task: task.task, all: true, limit: Some(FIRST), ..Default::default() };
    let page =
        StepsReply { next: None, warnings: Vec::new(), ..(*pages::ask(space, &first, at).await?).clone() };
    let more =
        if count > FIRST { format!("all of them: synod queue steps {}\n", task.task) } else { String::new() };
    Ok(write!(std::io::stdout(), "\n{}{more}", table(&page, false, &HashMap::new(), Paint::stdout()))?)
}

/// A line of the tree.
enum Line<'p> {
    Step(&'p StepsStep),
    /// The path of a step that has no record, because it has not ended.
    Unfinished(&'p str),
}

fn path_of(step: &StepsStep) -> String {
    path(step.inside.as_deref(), &step.name, step.occurrence)
}

/// The steps with their depths, each before those inside of it.
fn tree<'p>(steps: &[&'p StepsStep]) -> Vec<(usize, Line<'p>)> {
    let recorded: HashSet<String> =
        steps.iter().filter(|it| it.kind == "step").map(|it| path_of(it)).collect();
    let (mut inner, mut unfinished) = (HashMap::<&str, Vec<Line<'p>>>::new(), HashSet::new());
    for step in steps {
        let mut around = step.inside.as_deref().unwrap_or_default();
        inner.entry(around).or_default().push(Line::Step(step));
        while !around.is_empty() && !recorded.contains(around) && unfinished.insert(around) {
            let outer = around.rsplit_once('/').map_or("", |(outer, _)| outer);
            inner.entry(outer).or_default().push(Line::Unfinished(around));
            around = outer;
        }
    }
    let mut below =
        |path: &str, depth| inner.remove(path).into_iter().flatten().rev().map(move |line| (depth, line));
    let (mut lines, mut open) = (Vec::new(), Vec::from_iter(below("", 0)));
    while let Some((depth, line)) = open.pop() {
        match line {
            Line::Step(step) if step.kind == "step" => open.extend(below(&path_of(step), depth + 1)),
            Line::Unfinished(path) => open.extend(below(path, depth + 1)),
            Line::Step(_) => {}
        }
        lines.push((depth, line));
    }
    lines
}

fn label(name: &str, occurrence: u64) -> String {
    brief_text(name, CELL_MAX) + &if occurrence > 1 { format!(" ({occurrence})") } else { String::new() }
}

fn short_label(step: &StepsStep) -> String {
    label(step.title.as_ref().unwrap_or(&step.name), step.occurrence)
}

fn exact_label(step: &StepsStep) -> String {
    let inside = step.inside.as_deref().map(|path| show::harmless(path) + "/").unwrap_or_default();
    inside + &show::harmless(&step.name) + &label("", step.occurrence)
}

/// Replaces the listed names in the fields of `queue.retry` with paths, which the node takes.
pub async fn with_paths(space: &Space, body: String) -> Result<String, Failure> {
    let mut fields: Value = serde_json::from_str(&body).unwrap_or_default();
    let names_steps = fields["from"].is_string() || fields["again"][0].is_string();
    let Some([task]) = fields["tasks"].as_array().map(Vec::as_slice).filter(|_| names_steps) else {
        return Ok(body);
    };
    let mut query = Steps {
        task: task.as_u64().unwrap_or(0),
        all: true,
        brief: true,
        limit: Some(PAGE),
        ..Default::default()
    };
    let mut steps = Vec::new();
    loop {
        let page = space.send(&query).await?;
        steps.extend(page.steps);
        query.after = page.next;
        if query.after.is_none() {
            break;
        }
    }
    let lines = tree(&steps.iter().collect::<Vec<_>>());
    for (_, value) in
        fields.as_object_mut().into_iter().flatten().filter(|it| it.0 == "from" || it.0 == "again")
    {
        let names = match value {
            Value::Array(names) => &mut names[..],
            one => std::slice::from_mut(one),
        };
        for name in names {
            *name = path_for(&lines, name.as_str().unwrap_or_default())?.into();
        }
    }
    Ok(fields.to_string())
}

/// The path of the one step that is listed under this name. An exact name goes before a short one.
fn path_for(lines: &[(usize, Line<'_>)], name: &str) -> Result<String, Failure> {
    let (mut exact, mut short) = (BTreeSet::new(), BTreeSet::new());
    for (_, line) in lines {
        let (path, label, is_exact) = match line {
            Line::Step(step) => (path_of(step), short_label(step), exact_label(step) == name),
            Line::Unfinished(path) => {
                ((*path).to_owned(), label_of_path(path), *path == synod_core::steps::path(None, name, 1))
            }
        };
        if is_exact || path == name {
            exact.insert(path);
        } else if label == name.trim_start_matches("· ") {
            short.insert(path);
        }
    }
    let mut paths = Vec::from_iter(if exact.is_empty() { short } else { exact });
    match paths.len() {
        0 | 1 => Ok(paths.pop().unwrap_or_else(|| name.to_owned())),
        _ => Err(Failure::usage(format!(
            "several steps are listed as `{name}`; name one by its path: {}",
            show::harmless(&show::some(&paths, 10, ", "))
        ))),
    }
}

/// The title of the step at the end of a path.
fn label_of_path(path: &str) -> String {
    let (name, occurrence) =
        path.rsplit('/').next().and_then(|own| own.rsplit_once('#')).unwrap_or((path, ""));
    label(&titles::title(&name.replace("%2F", "/").replace("%25", "%")), occurrence.parse().unwrap_or(1))
}

fn cells(label: String, step: &StepsStep, preview: Option<&String>) -> [String; 6] {
    let result = match (&step.reason, preview) {
        (Some(reason), _) => brief_text(reason, CELL_MAX),
        _ if step.result.redacted => "redacted".to_owned(),
        _ if step.state == "failed" => {
            show::brief(step.result.get("message").unwrap_or(&step.result), CELL_MAX)
        }
        (_, Some(preview)) if step.kind == "step" => brief_text(preview, CELL_MAX),
        _ if step.result.is_null() => step.bytes.map(|bytes| format!("{bytes} bytes")).unwrap_or_default(),
        _ => show::brief(&step.result, CELL_MAX),
    };
    let tries =
        step.tries.map(|failed| failed + u64::from(step.state != "failed")).filter(|tries| *tries > 1);
    let tries = tries.map(|tries| format!(", {tries} tries")).unwrap_or_default();
    [
        label,
        step.child.map_or(step.kind.clone(), |child| format!("child {child}")),
        step.state.replace('_', " ") + &tries + if step.reopened { ", reopened" } else { "" },
        took(step.began, step.ended),
        used(step.usage.as_ref()),
        result,
    ]
}

/// A page of steps. `previews` has what calls have returned, by the paths of their steps.
fn table(page: &StepsReply, is_exact: bool, previews: &HashMap<&str, String>, paint: Paint) -> String {
    if page.steps.is_empty() {
        return "no steps\n".to_owned();
    }
    let mut table = Table::new(["step", "kind", "state", "took", "used", "result"]);
    let shown: Vec<&StepsStep> =
        page.steps.iter().filter(|step| is_exact || !step.bookkeeping || step.state == "failed").collect();
    let lines =
        if is_exact { shown.iter().map(|step| (0, Line::Step(step))).collect() } else { tree(&shown) };
    for (depth, line) in lines {
        let indent = "· ".repeat(depth.min(20));
        match line {
            Line::Step(step) if is_exact => {
                table.row(cells(exact_label(step), step, None));
            }
            Line::Step(step) => {
                table.row(cells(indent + &short_label(step), step, previews.get(&*path_of(step))));
            }
            Line::Unfinished(path) => {
                table.row([&*(indent + &label_of_path(path)), "step", "not ended", "", "", ""])
            }
        }
    }
    let hidden = match page.steps.len() - shown.len() {
        0 => String::new(),
        count => paint
            .dim(&format!("--all adds exact names, and {} of bookkeeping\n", show::counted(count, "step"))),
    };
    let warnings = page.warnings.iter().map(|it| paint.yellow(&format!("warning: {}\n", show::harmless(it))));
    text(table, page.next, paint) + &hidden + &warnings.collect::<String>()
}
