//! `synod mcp`: the MCP server for one coding agent, over stdin and stdout.
//!
//! A client's configuration names this command. The client starts it, and closes its standard input at the end.
//! It finds the node as every command does. Unlike other commands it starts a node if none runs, also later if the node has died, because the client has no terminal for a person to do it.
//! The output of such a node goes to `serve.log` in the data directory.
//!
//! The agent acts with a [token of its own](super::credential).
//!
//! Standard output carries only the protocol.

use super::credential::Issuer;
use super::pending::Pending;
use super::{clients, pending};
use crate::cli::common::args::{Typed, flag, number, option};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::{Signals, instance};
use crate::cli::common::start;
use clap::{ArgAction, ArgMatches, Command};
use std::sync::Arc;
use std::time::Duration;
use synod_client::repository::Paths;
use synod_client::{Options, Space, Synod, git, land, seat};
use synod_mcp::error::ToolError;
use synod_mcp::member::{Enroll, Naming, SeatAt, UNASKED, Wish};
use synod_mcp::stdio;
use synod_mcp::tools::Group;
use tokio::sync::Mutex;

/// How long the session lives without a call; then everything that a killed process held is released.
const TTL: Duration = Duration::from_secs(15);
/// How long a call waits for a node that this process restarts, which may have to read a large log.
const PATIENCE: Duration = Duration::from_secs(30);
/// How long a call waits for a node that others must start: long enough for a restart, short enough to report back to the model.
const PATIENCE_WITH_OTHERS: Duration = Duration::from_secs(10);

/// Defines the command.
pub fn command() -> Command {
    let unasked = "How long to keep a lock that was granted after the call returned, if the agent makes no further call; default: 60";
    let groups: Vec<String> =
        Group::OPTIONAL.iter().map(|(name, _, purpose)| format!("`{name}`: {purpose}")).collect();
    Command::new("mcp")
        .about("Run the MCP server for a coding agent, over stdin and stdout")
        .arg(option("queue", "QUEUE", "Queue for the tool `next_work`; default: work"))
        .arg(option("capabilities", "WORD,…", "Capabilities of the agent, which tasks may require").action(ArgAction::Append))
        .arg(option("tools", "GROUP,…", format!("Additional tools: {}", groups.join("; "))).action(ArgAction::Append))
        .arg(number("unasked-s", "SECONDS", unasked).value_parser(clap::value_parser!(u64).range(1..=3_600)))
        .arg(flag("no-start", "Do not start a node if none runs"))
        .arg(flag("admin", "Act with the owner's token, which can remove budgets and protections; default: $SYNOD_TOKEN, else an agent token"))
        .after_help("Clients such as Claude Code or Codex start this command; `synod setup CLIENT` writes their configuration.\nWithout --as and $SYNOD_AGENT, the agent is named after its client, such as claude-code-1.")
}

/// Serves until standard input is closed.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let mut groups = Vec::new();
    for word in matches.list("tools") {
        groups.push(Group::named(&word).ok_or_else(|| {
            let known: Vec<&str> = Group::OPTIONAL.iter().map(|(name, ..)| *name).collect();
            Failure::usage(format!("no tool group `{word}`; choose from {}", known.join(", ")))
        })?);
    }
    groups.extend(pending::is_turn_to_decide().then_some(Group::Decide));
    let mut options = place.options.clone();
    let may_start = !matches.is("no-start") && start::is_possible(&options);
    options.patience = options.patience.max(if may_start { PATIENCE } else { PATIENCE_WITH_OTHERS });
    let paths = std::env::current_dir().ok().map(|here| Paths::of(&here));
    let repository = paths.as_ref().and_then(Paths::repository);
    let root = repository.map(|found| found.root().to_owned());
    if root.as_ref().is_some_and(|root| !git::config(root, ["--get", land::TEST]).is_empty()) {
        groups.push(Group::Land);
    }
    let obvious = place.guessed && repository.is_some_and(|found| found.space() == place.space);
    // The variable that names an earlier chat of a daemon reaches the later ones too.
    let parent = std::os::unix::process::parent_id();
    let is_earlier = |name: &String| {
        let seats = seat::started(&seat::all(&options.data_dir()), &[parent]);
        seats.iter().any(|seat| seat.agent == *name) && clients::is_codex_daemon(parent)
    };
    let wish = Wish {
        name: place.agent.clone().filter(|name| matches.word("as").is_some() || !is_earlier(name)),
        instance: instance(),
        capabilities: matches.list("capabilities"),
        queue: matches.word("queue").unwrap_or("work").to_owned(),
        ttl: TTL,
        beats: true,
        resumes: false,
        must_join: false,
        seat: Some(SeatAt { data: options.data_dir(), root }),
        paths,
        obvious,
        unasked: matches.number("unasked-s").map_or(UNASKED, Duration::from_secs),
        lives: may_start.then_some(synod_host::lives),
        warning: Some(clients::warning),
    };
    let enroll =
        (!matches.is("admin")).then(|| enroll(Place { options: options.clone(), ..place.clone() }, &wish));
    let (options, space): (Arc<Options>, Arc<str>) = (Arc::new(options), place.space.as_str().into());
    let find = Box::new(move || {
        let (options, space) = (options.clone(), space.clone());
        Box::pin(async move {
            if may_start {
                let ensured = start::ensure(&options, &space).await;
                ensured.map_err(|(why, ask)| {
                    ToolError::new(
                        "unavailable",
                        format!("{why}; ask a person to run {ask}, then call join {{}}"),
                    )
                })?;
            }
            let synod = Synod::connect((*options).clone()).map_err(ToolError::from)?;
            Ok(synod.space(&space))
        }) as _
    });
    let mut signals = Signals::new()?;
    let stop = Box::pin(async move {
        signals.next().await;
    });
    stdio::serve(find, enroll, wish, groups, stop).await;
    Ok(Exit::Done)
}

/// Who the model is.
struct Identity {
    /// The name that it has or was given.
    name: Option<String>,
    /// The space with its token, once that is made.
    space: Option<Space>,
    /// Whether a person or the model has chosen a name. All later names use the token of that one.
    is_settled: bool,
}

fn enroll(place: Place, wish: &Wish) -> Enroll {
    let name = wish.name.as_ref().and_then(|handle| handle.split('@').next()).map(str::to_owned);
    let identity = Identity { is_settled: name.is_some(), name, space: None };
    let (place, identity) = (Arc::new(place), Arc::new(Mutex::new(identity)));
    Box::new(move |name, naming| {
        let (place, identity) = (place.clone(), identity.clone());
        Box::pin(async move {
            let space = assume(&place, &mut *identity.lock().await, name, naming).await;
            space.map_err(|Failure { exit, code, text, .. }| {
                // The advice for a node that is away is meant for people.
                let text =
                    text.split_once("; ").filter(|_| exit == Exit::Fault).map_or(&*text, |(what, _)| what);
                let usual = if exit == Exit::Refused { "denied" } else { "unavailable" };
                let code = code.as_deref().unwrap_or(usual);
                ToolError::new(code, text.strip_prefix(&format!("{code}: ")).unwrap_or(text))
            })
        })
    })
}

/// The space with the token for a name. Another name is no way out of a pause, a budget or a revocation.
async fn assume(
    place: &Place,
    identity: &mut Identity,
    name: String,
    naming: Naming,
) -> Result<Space, Failure> {
    let former = identity.name.clone().filter(|former| *former != name);
    if let Some(space) = identity.space.as_ref().filter(|_| former.is_none()) {
        return Ok(space.clone());
    }
    let owners = || Place { agent: None, ..place.clone() }.space();
    let Some(issuer) = Issuer::of(place).await? else { return owners() };
    if let Some(former) = &former {
        let stop = match Pending::of(&identity.space.clone().map_or_else(owners, Ok)?, former, &[]).await {
            Err(error) if error.is("not_found") => None,
            pending => pending?.stop,
        };
        if let Some(why) = stop {
            return Err(Failure::refused(format!(
                "`{former}` cannot change its name now: {why}; stop, or ask a person"
            )));
        }
    }
    let taken =
        || Failure::refused(format!("`{name}` is another agent or a person; call join with another `name`"));
    let first = identity.name.as_deref().filter(|_| identity.is_settled);
    let space = match (first, &identity.space) {
        (Some(_), Some(space)) => space.clone(),
        (None, _) if issuer.is_taken(&name).await? => return Err(taken()),
        _ => issuer.client(&issuer.credential(first.unwrap_or(&name)).await?.token)?,
    };
    if identity.is_settled && former.is_some() {
        let tried = space.agent(&name).heartbeat().await;
        tried.map_err(|error| if error.is("denied") { taken() } else { error.into() })?;
    }
    let is_settled = identity.is_settled || naming == Naming::Chosen;
    *identity = Identity { name: Some(name), space: Some(space.clone()), is_settled };
    Ok(space)
}
