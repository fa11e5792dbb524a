//! `synod status`: an overview of the node, its queues, topics and agents, now or at a past index or time.

use super::fleet::{self, Fleet, Row};
use super::inbox::questions::{self, Question};
use super::kinds::Lists;
use crate::cli::common::args::{Typed, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::items;
use crate::cli::common::pages::{Whole, ask, json_of};
use crate::cli::common::place;
use crate::cli::common::place::Place;
use crate::cli::operate::copies;
use crate::cli::operate::doctor::{last_backup, last_restore};
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{table, time};
use clap::{Arg, ArgMatches, Command};
use serde::Deserialize;
use serde_json::{Map, Value, json};
use synod_client::Synod;
use synod_client::verbs::{blob, queue, space};

/// The metric with the commands that the Redis port lacks.
const REFUSED: &str = "redis_refused_total";

/// The reply of `/readyz`.
#[derive(Default, Deserialize)]
#[serde(default)]
struct Health {
    ready: bool,
    degraded: Vec<String>,
    warnings: Vec<String>,
}

/// Defines the command.
pub fn command() -> Command {
    Command::new("status").about("Show an overview of the node, its queues and its agents").arg(at())
}

/// `--at`, as queries have it.
pub fn at() -> Arg {
    option(
        "at",
        "INDEX|TIME",
        "Show past state: an index, a time such as 2026-01-31T10:52:00Z, or `10m` for ten minutes ago",
    )
}

/// Queries and prints the overview.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let at = matches.word("at").map(place::at).transpose()?;
    let at = at.as_deref();
    let (synod, space) = (place.synod()?, place.space()?);
    let about = ask(&space, &space::Show::default(), at).await?;
    // Metrics exist only for the present.
    let numbers = if at.is_none() { numbers(&synod, &place.space).await } else { Map::new() };
    let mut fleet = Fleet::look(&space, at).await?;
    questions::find_askers(&space, &mut fleet.parked).await;
    let streams = Lists::streams(&space, at).await?;
    // Without the right to read it, the usage is left out.
    let usage = ask(&space, &blob::Usage {}, at).await.unwrap_or_default();
    let (rows, questions) = (fleet.rows(), questions::asked(&fleet.parked));
    let ready = ready(&synod).await;
    let (restored, backed_up) = (last_restore(&synod, &place.space).await, last_backup(&synod).await);
    let cluster = if at.is_none() { copies::cluster(&synod).await.unwrap_or_default() } else { Value::Null };
    let target = synod.target();
    if place.json {
        let node = json!({"http": target.base, "pid": target.pid, "ready": ready, "numbers": numbers, "restored": restored, "backed_up": backed_up});
        let questions: Vec<Value> = questions.iter().map(Question::json).collect();
        let mut streams = streams.json();
        streams.insert("blobs".to_owned(), usage.json);
        let rows: Vec<Value> = rows.iter().map(Row::json).collect();
        let all = json!({"node": node, "space": about.json, "queues": json_of(&fleet.queues), "agents": json_of(&fleet.agents), "fleet": rows, "questions": questions, "streams": streams, "decisions": fleet.decisions.json(), "limits": fleet.limits.json, "accounts": json_of(&fleet.accounts), "artefacts": cluster["artefacts"]});
        return place.say(all, "");
    }
    let paint = Paint::stdout();
    let pid = target.pid.map_or(String::new(), |pid| format!(", process {pid}"));
    let health = Health::deserialize(&ready).unwrap_or_default();
    let word = if health.ready { paint.green("ready") } else { paint.red("not ready") };
    let mut out = format!("{} at {}{pid}: {word}\n", paint.bold("node"), target.base);
    for (kind, reasons) in [("degraded:", &health.degraded), ("warning:", &health.warnings)] {
        out.extend(
            reasons.iter().map(|why| format!("  {} {}\n", paint.yellow(kind), show::brief_text(why, 300))),
        );
    }
    out.extend(backed_up.map(|at| {
        format!("  the last complete backup is {} old\n", time::span(time::now().saturating_sub(at)))
    }));
    if let Some(refused) = numbers.get(REFUSED).and_then(Value::as_object) {
        let all: Vec<String> = refused.iter().map(|(name, count)| format!("{name} ({count})")).collect();
        let all = show::harmless(&all.join(", "));
        out.push_str(&format!(
            "  {} {all}; its clients may hide these errors\n",
            paint.yellow("the Redis port has refused:")
        ));
    }
    out.extend(
        crate::cli::operate::cluster::status::summary(&cluster)
            .map(|(text, _)| format!("{} {text}\n", paint.bold("cluster:"))),
    );
    let name = show::harmless(&place.space);
    out.push_str(&format!("{} {name}: {}\n", paint.bold("space"), of_space(&about, &numbers)));
    out.extend(restored.map(|told| format!("  {told}\n")));
    out.extend(at.map(|_| format!("{} {}\n", paint.bold("as of"), time::rfc3339(fleet.now))));
    if !questions.is_empty() {
        out.push_str(&format!("\n{}", questions::head(&questions, usize::MAX, paint)));
    }
    if !fleet.queues.is_empty() {
        out.push_str(&format!("\n{}", of_queues(&fleet.queues, paint)));
        let memory = numbers.get("memory_limit_bytes").and_then(Value::as_u64).unwrap_or(0);
        if let Some(why) = deleted_early(&space, &fleet, memory).await.filter(|_| at.is_none()) {
            out.push_str(&format!("{} {why}\n", paint.yellow("warning:")));
        }
    }
    out.push_str(&fleet.limits_text(paint));
    out.push_str(&fleet.decisions.text(fleet.now, paint));
    out.push_str(&streams.text(fleet.now, paint));
    out.extend(of_blobs(&usage, paint));
    out.extend(copies::table(items(&cluster["artefacts"]), paint));
    if !rows.is_empty() {
        out.push_str(&format!("\n{}", fleet::board(&rows, fleet.now, table::columns(), paint).text()));
    }
    place.say("", out)
}

/// Names a queue whose ended tasks go by their number, before their time is up.
async fn deleted_early(space: &synod_client::Space, fleet: &Fleet, memory: u64) -> Option<String> {
    use synod_core::settings::{tasks_fitting, tasks_kept};
    let settings = space.send(&space::Settings {}).await.ok()?.settings;
    let setting = |name| Some(settings.iter().find(|row| row.name == name)?.value);
    let (most, keep_ms) =
        (tasks_kept(setting("task_keep_max")?, tasks_fitting(memory)), setting("task_keep_ms")?);
    for one in fleet.queues.iter().filter(|it| it.counts.done > most) {
        let old = json!({"queue": one.queue, "state": "done", "limit": 1, "until": fleet.now.saturating_sub(keep_ms / 10 * 9)});
        if items(&space.call("queue", "list", &old).await.ok()?["tasks"]).is_empty() {
            let (queue, span) = (show::harmless(&one.queue), time::span(keep_ms));
            return Some(format!(
                "`{queue}` keeps only its newest {most} ended tasks, not all of {span}; raise `task_keep_max`, or lower `task_keep_ms`"
            ));
        }
    }
    None
}

pub(crate) async fn ready(synod: &Synod) -> Value {
    match synod.get("/readyz").await {
        Ok(text) => serde_json::from_str(&text).unwrap_or_default(),
        Err(error) => json!({"ready": false, "degraded": [error.to_string()]}),
    }
}

/// The metrics of the space and the node, by name without prefix.
pub(crate) async fn numbers(synod: &Synod, space: &str) -> Map<String, Value> {
    let text = synod.get("/metrics").await.unwrap_or_default();
    read_metrics(&text, space)
}

fn read_metrics(text: &str, space: &str) -> Map<String, Value> {
    let label = format!("{{space={}}}", crate::cli::verbs::words::quoted(space));
    let mut numbers = Map::new();
    for line in text.lines().filter(|line| !line.starts_with('#')) {
        let Some((name, value)) = line.rsplit_once(' ') else { continue };
        let name = name.strip_suffix(&label).unwrap_or(name);
        if let (Some(name), Ok(value)) = (name.strip_prefix("synod_"), value.parse::<serde_json::Number>())
            && !name.contains('{')
        {
            numbers.insert(name.to_owned(), value.into());
        }
        if let (Some((REFUSED, command)), Ok(value)) =
            (name.trim_start_matches("synod_").split_once("{command="), value.parse::<u64>())
        {
            numbers.entry(REFUSED).or_insert(json!({}))[command.trim_matches(['"', '}'])] = value.into();
        }
    }
    numbers
}

fn of_space(about: &Whole<space::ShowReply>, numbers: &Map<String, Value>) -> String {
    let number = |name: &str| numbers.get(name).and_then(Value::as_u64);
    let micros = |name: &str| Some((numbers.get(name)?.as_f64()? * 1e6).round() as u64);
    let mut parts = vec![
        format!("index {}", about.index().as_u64().or(number("durable_index")).unwrap_or(0)),
        format!("epoch {}", about.epoch),
        format!("{} waiting", about.parked),
    ];
    // The proxy of a council has no log, and a member does not time its flushes.
    if let Some(bytes @ 1..) = number("log_bytes") {
        parts.push(format!("log {}", time::bytes(bytes)));
        if let (Some(p50), Some(p99 @ 1..)) = (micros("sync_p50_seconds"), micros("sync_p99_seconds")) {
            parts.push(format!("sync {p50} µs, p99 {p99} µs"));
        }
    }
    if let Some(up) = micros("uptime_seconds") {
        parts.push(format!("up {}", time::span(up / 1_000)));
    }
    parts.join(" · ")
}

/// The storage that blobs take; `None` if there are none.
fn of_blobs(usage: &blob::UsageReply, paint: Paint) -> Option<String> {
    let blob::UsageReply { blobs, uploads, bytes, bytes_max } = *usage;
    let (name, bytes, most) = (paint.bold("blobs"), time::bytes(bytes), time::bytes(bytes_max));
    (blobs + uploads > 0).then(|| format!("\n{name} {blobs} in {bytes} of {most}\n"))
}

/// The columns of a queue: the states of tasks in the order of a task's life, then the waiting workers.
const COUNTS: [&str; 8] = ["waiting", "ready", "leased", "parked", "done", "dead", "cancelled", "claimers"];

fn of_queues(queues: &[Whole<queue::QueuesQueue>], paint: Paint) -> String {
    let mut table = Table::new(["queue"].into_iter().chain(COUNTS).chain([""]));
    for queue in queues {
        let queue::StatsReply { waiting, ready, leased, parked, done, dead, cancelled, claimers, .. } =
            queue.counts;
        let counts = [waiting, ready, leased, parked, done, dead, cancelled, claimers];
        let numbers = COUNTS.into_iter().zip(counts).map(|count| match count {
            (_, 0) => paint.dim("·"),
            ("dead", n) => paint.red(&n.to_string()),
            ("parked", n) => paint.yellow(&n.to_string()),
            (_, n) => n.to_string(),
        });
        let paused = if queue.counts.paused { paint.yellow("paused") } else { String::new() };
        let name = show::brief_text(&queue.queue, 40);
        table.row(std::iter::once(name).chain(numbers).chain([paused]));
    }
    table.text(paint)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn metrics_of_one_space_are_read() {
        let text = "# HELP x\nsynod_ready 1\nsynod_index{space=\"default\"} 412\nsynod_index{space=\"other\"} 9\nsynod_http_responses_total{status=\"2xx\"} 3\n";
        let numbers = read_metrics(text, "default");
        assert_eq!(Value::Object(numbers), json!({"ready": 1, "index": 412}));
    }

    #[test]
    fn blobs_take_a_line() {
        let usage = blob::UsageReply { blobs: 1, uploads: 1, bytes: 10, bytes_max: 2048 };
        assert_eq!(of_blobs(&usage, Paint::off()).unwrap(), "\nblobs 1 in 10 B of 2 KiB\n");
        assert_eq!(of_blobs(&Default::default(), Paint::off()), None);
    }

    #[test]
    fn a_queue_shows_what_needs_a_look() {
        let counts = queue::StatsReply { ready: 2, leased: 0, dead: 1, paused: true, ..Default::default() };
        let queues = [queue::QueuesQueue { queue: "q".into(), counts }.into()];
        let text = of_queues(&queues, Paint::off());
        assert!(text.lines().nth(1).unwrap().starts_with("q      ·        2      ·"), "{text}");
        assert!(text.contains("paused"));
    }
}
