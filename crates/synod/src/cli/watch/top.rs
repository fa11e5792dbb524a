//! `synod top`: shows what agents do; live on a terminal, once elsewhere.
//!
//! ```text
//!   an event ──▶ query the node ─▶ Fleet ─┐
//!   every second ─────────────────────────┼─▶ draw
//!   a key ─▶ view: selected line, page ───┘
//! ```
//!
//! The node is queried after events, and periodically for changes without an event, such as the time of an agent's last call.
//! In between, the view is redrawn every second so that times count down. If the node is away, the view says so and waits.
//!
//! Modules: `screen` takes and restores the terminal · `view` draws and handles keys.

mod screen;
mod view;

use self::screen::{Key, Screen};
use self::view::{After, View};
use super::fleet::{self, Fleet, Row};
use super::inbox::questions::{self, Parked, Question};
use super::why;
use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages::json_of;
use crate::cli::common::place::Place;
use crate::cli::common::start;
use crate::cli::show::paint::Paint;
use crate::cli::show::table;
use crate::cli::verbs::subscribe::space_there;
use clap::{ArgMatches, Command};
use serde_json::{Value, json};
use std::collections::HashMap;
use std::io::IsTerminal;
use std::time::{Duration, Instant};
use synod_client::Space;
use synod_client::verbs::space;

/// Shortest time between two queries after events.
const CALM: Duration = Duration::from_millis(250);
/// Time between two queries without events, in milliseconds.
const EVERY_MS: u64 = 5_000;
/// How long to wait for a node that is away.
const PATIENCE: Duration = Duration::from_secs(86_400);

/// The agent that asked, by task and question.
type Askers = HashMap<(u64, Option<String>), String>;

/// Defines the command.
pub fn command() -> Command {
    Command::new("top")
        .about("Show live what agents are doing")
        .arg(flag("once", "Print once and exit"))
        .arg(option("every", "MS", "Refresh interval while nothing happens; default: 5s"))
        .after_help("Keys: j, k or arrows select a line; Enter or w explains it; q quits.\nIf standard output is not a terminal, the view is printed once.")
}

/// Draws until the user quits.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let every = matches.span("every")?.unwrap_or(EVERY_MS).max(250);
    if matches.is("once") || place.json || !std::io::stdout().is_terminal() {
        return once(place, &place.space()?).await;
    }
    prepare(place).await?;
    let space = place.space()?;
    let fleet = look(&space, &mut HashMap::new()).await?;
    let patient = place.patient(PATIENCE)?;
    let mut screen = Screen::open()?;
    let lived = live(&mut screen, &space, &patient, fleet, Duration::from_millis(every)).await;
    drop(screen);
    lived.map(|()| Exit::Done)
}

/// Ensures that a node and the space exist; `top` is the first command of many users.
async fn prepare(place: &Place) -> Result<(), Failure> {
    start::for_person(place).await?;
    let space = place.synod()?.space(&place.space);
    if space.send(&space::Show::default()).await.is_err_and(|error| error.is("not_found")) {
        eprintln!("no space `{}` yet; waiting for its first agent or command", place.space);
        space_there(&space).await?;
    }
    Ok(())
}

async fn once(place: &Place, space: &Space) -> Result<Exit, Failure> {
    let fleet = look(space, &mut HashMap::new()).await?;
    let (rows, questions, paint) = (fleet.rows(), questions::asked(&fleet.parked), Paint::stdout());
    let asked: Vec<Value> = questions.iter().map(Question::json).collect();
    let agents: Vec<Value> = rows.iter().map(Row::json).collect();
    let all = json!({"agents": agents, "questions": asked, "queues": json_of(&fleet.queues), "groups": json_of(&fleet.groups), "decisions": fleet.decisions.json()});
    let mut lines = Vec::new();
    if !questions.is_empty() {
        lines.push(questions::head(&questions, usize::MAX, paint));
    }
    lines.push(fleet.queues_line());
    lines.extend(fleet.decisions.lines(fleet.now, usize::MAX));
    lines.push(String::new());
    lines.push(fleet::board(&rows, fleet.now, table::columns(), paint).text());
    place.say(all, lines.join("\n"))
}

/// Queries the fleet, with the agent that asked each question; these are looked up once.
async fn look(space: &Space, askers: &mut Askers) -> Result<Fleet, Failure> {
    let mut fleet = Fleet::look(space, None).await?;
    let name = |parked: &Parked| (parked.task.task, parked.task.question.clone());
    for parked in &mut fleet.parked {
        parked.asker = askers.get(&name(parked)).cloned();
    }
    questions::find_askers(space, &mut fleet.parked).await;
    *askers = fleet.parked.iter().filter_map(|parked| Some((name(parked), parked.asker.clone()?))).collect();
    Ok(fleet)
}

async fn live(
    screen: &mut Screen,
    space: &Space,
    patient: &Space,
    fleet: Fleet,
    every: Duration,
) -> Result<(), Failure> {
    let mut view = View::new(space.name(), fleet);
    let mut askers = HashMap::new();
    let mut events = patient.events(None, &[]);
    let mut second = tokio::time::interval(Duration::from_secs(1));
    let (mut dirty, mut looked) = (false, Instant::now());
    loop {
        view.draw(screen)?;
        let due = if dirty { looked + CALM } else { looked + every };
        tokio::select! {
            key = screen.key() => match view.key(key) {
                After::Go => {}
                After::End => return Ok(()),
                After::Stop => screen.stop()?,
                After::Why(line) => {
                    let lines = match &line {
                        view::Line::Agent(name) => why::explain(space, &format!("agent:{name}")).await,
                        view::Line::Question(task) => why::explain(space, &format!("task:{task}")).await,
                    };
                    view.explain(&line, lines.unwrap_or_else(|failure| vec![failure.text]));
                }
            },
            event = events.next() => match event {
                Ok(_) => dirty = true,
                // Open a stream again if it was refused or too slow.
                Err(_) => {
                    dirty = true;
                    events = patient.events(None, &[]);
                    tokio::time::sleep(CALM).await;
                }
            },
            _ = second.tick() => view.tick(),
            () = tokio::time::sleep_until(due.into()) => {
                match look(space, &mut askers).await {
                    Ok(fleet) => view.see(fleet),
                    // The node may be restarting: show the error and continue.
                    Err(failure) if failure.exit == Exit::Fault => view.miss(failure.text),
                    Err(failure) => return Err(failure),
                }
                (dirty, looked) = (false, Instant::now());
            }
        }
    }
}
