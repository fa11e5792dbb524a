//! `synod keep`: starts an agent when something waits for it.
//!
//! ```text
//!   an event, or every second ─▶ `space.pending` ─▶ paused? budget? too many turns? ─▶ CMD, with a text of what waits
//!              ▲                                                                            │
//!              └──────────── at once if it achieved something, else after a pause ◀─────────┘
//! ```
//!
//! The keeper only looks: it receives and claims nothing. So nothing is lost or counts as read when it dies, or when a turn does nothing.
//!
//! Modules: `plan` options and the fleet file · `events` what happens in the space · `agent` decides when one agent runs · `pace` limits how often · `running` the tasks of its turns · `turn` one run of its command · `client` that command for a coding agent · `output`, `meter` and `booking` what it prints and uses · `share` what it may spend · `token` and `home` the credential of turns.

mod agent;
mod booking;
mod client;
mod events;
mod home;
mod meter;
mod output;
mod pace;
mod plan;
mod running;
mod share;
mod token;
mod turn;

use self::agent::Kept;
use self::booking::Bookings;
use self::events::Follower;
use self::plan::{FleetFile, Plan};
use super::credential::{self, Issuer};
use crate::cli::common::args::{Typed, program, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::Signals;
use crate::cli::common::{rights, start};
use crate::cli::show;
use clap::{ArgGroup, ArgMatches, Command};
use serde_json::Value;
use std::cell::RefCell;
use std::collections::{HashMap, HashSet};
use std::sync::Arc;
use std::time::Duration;
use synod_client::Space;
use synod_node::task::spawn;
use tokio::sync::mpsc::{self, UnboundedReceiver, UnboundedSender};
use tokio::sync::oneshot;

/// Longest time between two looks: delays, pauses and changes of the fleet file have no event.
const TICK: Duration = Duration::from_secs(1);
/// Shortest time between two looks.
const CALM: Duration = Duration::from_millis(50);

/// Defines the command.
pub fn command() -> Command {
    Command::new("keep")
        .about("Start an agent, or the agents of a fleet, whenever mail or work arrives")
        .arg(word("name", "NAME|FILE", "The agent's name; without CMD and --client, a fleet file such as fleet.toml"))
        .arg(program("One turn of the agent: a program and its arguments"))
        .args(plan::args())
        .group(ArgGroup::new("turn").args(["cmd", "client"]).multiple(true))
        .after_help("CMD gets a summary of pending work on standard input and in $SYNOD_PROMPT, and as JSON in $SYNOD_PENDING. It also gets $SYNOD_AGENT and $SYNOD_SPACE.\nIt fetches its mail and tasks itself.\nCMD inherits $SYNOD_TOKEN if it is set. Otherwise CMD gets an agent token, or with --admin the owner's token.\n\nA fleet file has a table for each agent, with `command`, or `client` and `args`, and the options above; changes apply while it runs:\n  [agents.coder]\n  client = \"claude-code\"\n  count = 10\n  worktree = true\n\nExample: synod keep wren --client codex --worktree\n         synod keep wren --queues review -- ./review.sh")
}

/// What the loop hears from its background tasks.
enum News {
    /// An event of the space.
    Event(Value),
    /// A turn of this agent in this slot has ended.
    Ended(String, usize, turn::Outcome),
    /// A turn waits until this is dropped: the loop has then dealt with all events that came before.
    CaughtUp(oneshot::Sender<()>),
}

/// What all agents of this process share.
struct Context {
    place: Place,
    space: Space,
    /// `None`: turns get the keeper's own token.
    issuer: Option<Arc<Issuer>>,
    /// Whether that token is an admin's.
    is_admin: bool,
    news: UnboundedSender<News>,
    follower: Follower,
    bookings: Bookings,
    /// The warnings that were printed.
    warned: RefCell<HashSet<String>>,
}

/// Looks after the agents until a signal comes.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let mut place = Place { agent: None, ..place.clone() };
    let (mut file, plans) = match matches.contains_id("turn") {
        true => (None, plan::of_arguments(matches)?),
        false => {
            let (file, plans) = FleetFile::open(matches.text("name"))?;
            place.guess_from(file.folder());
            (Some(file), plans)
        }
    };
    start::for_person(&place).await?;
    let mut signals = Signals::new()?;
    let (tell, mut news) = mpsc::unbounded_channel();
    let space = place.space()?;
    let issuer = Issuer::of(&place).await?.map(Arc::new);
    let is_admin = credential::me(&space).await?.role == "admin";
    match &issuer {
        Some(issuer) => rights::warn_of_uncounted(&space, &issuer.principal).await,
        None => rights::warn_of_admin(&place, "turns").await,
    }
    let (follower, bookings) = (Follower::start(&space, tell.clone()).await?, Bookings::default());
    let context = Context {
        space,
        issuer,
        is_admin,
        place,
        news: tell,
        follower,
        bookings,
        warned: RefCell::default(),
    };
    let mut agents: Vec<Kept> = plans.into_iter().map(Kept::new).collect();
    let outcome = tokio::select! {
        outcome = watch(&context, &mut agents, &mut file, &mut news) => outcome,
        _ = signals.next() => Ok(Exit::Done),
    };
    agents.iter().for_each(Kept::interrupt);
    while agents.iter().any(Kept::is_running) {
        tokio::select! {
            Some(news) = news.recv() => agents.iter_mut().for_each(|agent| agent.hear(&context, &news)),
            _ = signals.next() => break,
        }
    }
    for leaving in
        agents.into_iter().map(|agent| spawn(agent.leave(context.issuer.clone()))).collect::<Vec<_>>()
    {
        let _ = leaving.await;
    }
    outcome
}

/// The loop. Errors end it only at the start; later ones are reported, and it tries again.
async fn watch(
    context: &Context,
    agents: &mut Vec<Kept>,
    file: &mut Option<FleetFile>,
    news: &mut UnboundedReceiver<News>,
) -> Result<Exit, Failure> {
    for agent in agents.iter_mut() {
        agent.begin(context).await?;
    }
    loop {
        match file.as_mut().and_then(FleetFile::changed) {
            Some(Ok(plans)) => replan(agents, plans),
            Some(Err(failure)) => {
                show::note(show::harmless(&format!("the fleet stays as it is: {}", failure.text)))
            }
            None => {}
        }
        while let Some(at) = agents.iter().position(|agent| agent.retired && !agent.is_running()) {
            agents[at].print(context, "removed", "it is no longer in the fleet file");
            agents.remove(at).leave(context.issuer.clone()).await;
        }
        look(context, agents).await;
        tokio::time::sleep(CALM).await;
        let first = tokio::time::timeout(TICK, news.recv()).await.ok().flatten();
        for news in first.into_iter().chain(std::iter::from_fn(|| news.try_recv().ok())) {
            agents.iter_mut().for_each(|agent| agent.hear(context, &news));
            if let News::CaughtUp(tell) = news {
                for agent in agents.iter_mut() {
                    agent.assign_claims(context).await;
                }
                drop(tell);
            }
        }
    }
}

/// Starts the agents for which something waits; the one that has slept longest comes first.
async fn look(context: &Context, agents: &mut [Kept]) {
    agents.sort_by_key(Kept::last_start);
    let mut expected = agents.iter().flat_map(Kept::expected).collect();
    for nth in 0..agents.len() {
        let others = agents[..nth]
            .iter()
            .chain(&agents[nth + 1..])
            .fold(Default::default(), |sum, it| it.slots() + sum);
        let agent = &mut agents[nth];
        if let Err(failure) = agent.look(context, &mut expected, others).await {
            agent.complain(context, &failure.text);
            if failure.is_unauthenticated() {
                agent.interrupt();
            }
            // The node is away for the others, too.
            if failure.exit == Exit::Fault {
                return;
            }
        }
    }
}

/// Applies a changed fleet file.
fn replan(agents: &mut Vec<Kept>, plans: Vec<Plan>) {
    show::note(format!("the fleet file has changed: {}", show::counted(plans.len(), "agent")));
    let places: HashMap<String, usize> = plans.iter().map(|plan| plan.name.clone()).zip(0..).collect();
    let mut plans: Vec<Option<Plan>> = plans.into_iter().map(Some).collect();
    for agent in agents.iter_mut() {
        agent.replan(places.get(&agent.plan.name).and_then(|at| plans[*at].take()));
    }
    agents.extend(plans.into_iter().flatten().map(Kept::new));
}
