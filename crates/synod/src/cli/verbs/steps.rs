//! `queue steps` for people: the steps of a task as a tree, and then its transcript.
//!
//! With `--all` it lists every record under its exact name, which `queue retry --from` takes.

use super::runs::{CELL_MAX, text, took, used};
use super::transcript;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{self, brief_text};
use std::collections::{HashMap, HashSet};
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
                let inside =
                    step.inside.as_deref().map(|path| show::harmless(path) + "/").unwrap_or_default();
                let nth = label("", step.occurrence);
                table.row(cells(inside + &show::harmless(&step.name) + &nth, step, None));
            }
            Line::Step(step) => {
                let name = label(step.title.as_ref().unwrap_or(&step.name), step.occurrence);
                table.row(cells(indent + &name, step, previews.get(&*path_of(step))));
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
