//! The command line.
//!
//! ```text
//!   arguments ──grammar──▶ command spec + fields ──words──▶ JSON ──SDK──▶ node
//!                                                                      │
//!   tables, colours ◀──────────── show ◀───────────────────────────────┘
//! ```
//!
//! Everything under `synod MACHINE VERB` is generated from the catalogue, so a new command spec needs no code here.
//! The other commands deal with the node itself (`serve`, `doctor`, `log`), with monitoring (`status`, `top`, `why`) and with running programs (`work`, `run`).
//!
//! Commands find the node and its token themselves. None starts a node implicitly except `mcp`, and `top`, `open`, `keep` and `land` at a terminal.
//! Only `log`, `doctor`, `redact`, `repair`, `upgrade`, `backup` and `restore` read the data directory. The first three do not change it, `repair` adds a line to a file next to the log, `upgrade` converts checkpoints of an older format, `backup` reads it when no node runs, and `restore` creates one.
//!
//! Modules: [`grammar`] builds clap commands from specs · `show` output for people · `help` and its `layout` · `common` what all commands need.
//! The commands are in `verbs`, `programs`, `agents`, `watch`, `operate` and `data`.

mod agents;
mod common;
mod data;
pub mod grammar;
mod help;
mod layout;
mod operate;
mod programs;
mod show;
mod verbs;
mod watch;

use self::agents::{hook, keep, land, mcp, setup};
use self::common::args::Typed;
use self::common::exit::{Exit, Failure};
use self::common::place;
use self::common::place::Place;
use self::common::runtime::quick;
use self::data::{audit, backup, export, import, log, redact, repair, restore, upgrade};
use self::operate::{cluster, copies, council, doctor, redis_check, serve, space, stop};
use self::programs::{bid, chaos, run, work};
use self::verbs::{ballot, blob, doc, pipeline, schedule, subscribe, text, token, txn, verb};
use self::watch::{answer, inbox, open, status, top, why};
use clap::error::{ContextKind, ContextValue, ErrorKind};
use clap::{Arg, ArgAction, ArgMatches, Command};
use std::ffi::OsString;
use std::io::Write;
use std::pin::Pin;
use std::process::ExitCode;

/// The version that `--version` and `doctor` print.
pub const VERSION: &str = env!("CARGO_PKG_VERSION");

/// Replaces the node's text when it does not know a token that came from the environment; only this process knows where the token came from.
const UNKNOWN_TOKEN: &str = "unauthenticated: the token in $SYNOD_TOKEN has ended or is unknown to this node; ask a person for a new one";
/// The same with `--data`, whose user may not expect that token to be used.
const UNKNOWN_WITH_DATA: &str = "unauthenticated: the token in $SYNOD_TOKEN, which is also used with --data, has ended or is unknown to this node; ask a person for a new one";

/// Commands of the machine `fleet` that are needed in a hurry, so that its name can be left out.
const PAUSES: [&str; 2] = ["pause", "resume"];

/// Runs the command line with these arguments; the first is the program's name.
pub fn main(words: Vec<OsString>) -> ExitCode {
    // The demo and the benchmark parse their own flags.
    if let Some(exit) = apart(&words) {
        return exit;
    }
    let typed: Vec<String> = words.iter().skip(1).map(|word| word.to_string_lossy().into_owned()).collect();
    let is_hook = words.get(1).is_some_and(|word| word == "hook");
    let json = words.iter().take_while(|word| *word != "--").any(|word| word == "--json");
    let mut command = command_with(&|machine| typed.iter().any(|word| word == machine));
    let matches = match command.try_get_matches_from_mut(words).map_err(as_documented) {
        Ok(matches) => matches,
        Err(error) if is_hook => return hook_usage(&error),
        Err(error) if json && error.use_stderr() => return print_clap_json(&error),
        Err(error) => {
            let exit = print_clap(&error);
            if error.kind() == ErrorKind::InvalidSubcommand
                && let Some(hint) = help::hint(&typed)
            {
                let _ = writeln!(std::io::stderr().lock(), "\n{}", show::harmless(&hint));
            }
            return exit;
        }
    };
    if let Some(("hook", matches)) = matches.subcommand() {
        return hook::main(matches);
    }
    match common::local::check(&command, &matches).and_then(|()| dispatch(&matches)) {
        Ok(exit) => exit.into(),
        Err(mut failure) => {
            if failure.is_unauthenticated() && place::node(&matches).token.is_some() {
                failure.text =
                    if matches.word("data").is_some() { UNKNOWN_WITH_DATA } else { UNKNOWN_TOKEN }.to_owned();
            }
            failure.tell(matches.get_flag("json"));
            failure.exit.into()
        }
    }
}

/// The whole command tree.
pub fn command() -> Command {
    command_with(&|_| true)
}

/// The command tree, with the commands of only the wanted machines.
fn command_with(wanted: &dyn Fn(&str) -> bool) -> Command {
    let (own, machines) = (own(wanted), machines(wanted));
    Command::new("synod")
        .version(VERSION)
        .term_width(layout::COLUMNS)
        .about("A coordination node for multi-agent systems.")
        .override_help(help::page(&own, &machines))
        .subcommand_required(true)
        .arg_required_else_help(true)
        .args(place::args())
        .disable_help_flag(true)
        .arg(
            Arg::new("help")
                .short('h')
                .long("help")
                .global(true)
                .help_heading(place::EVERYWHERE)
                .action(ArgAction::Help)
                .help("Show help"),
        )
        .subcommands(own.into_iter().flat_map(|(_, commands)| commands))
        .subcommands(machines)
}

/// The commands that do not belong to a machine, by group, in the order in which people need them.
fn own(wanted: &dyn Fn(&str) -> bool) -> [(&'static str, Vec<Command>); 7] {
    let demo = "Run a demo that kills processes while they work; start with `demo agents`";
    let (demo, bench) = (synod_demo::cli::command().about(demo), Command::new("bench"));
    [
        ("Get started", vec![serve::command(), stop::command(), demo]),
        (
            "Workers",
            vec![
                work::command(),
                programs::step::command(),
                run::command(),
                bid::command(),
                programs::a2a::command(),
            ],
        ),
        (
            "Coding agents",
            vec![setup::command(), keep::command(), land::command(), mcp::command(), hook::command()],
        ),
        (
            "Watch and steer agents",
            [
                open::command(),
                status::command(),
                top::command(),
                why::command(),
                inbox::command(),
                answer::command(),
            ]
            .into_iter()
            .chain(PAUSES.map(|verb| grammar::verb(grammar::spec("fleet", verb))))
            .collect(),
        ),
        (
            "Operate a node",
            vec![
                doctor::command(),
                backup::command(),
                restore::command(),
                log::command(),
                audit::command(),
                upgrade::command(),
                repair::command(),
                redact::command(),
            ],
        ),
        (
            "More than one machine",
            vec![
                cluster::command(),
                verbs::dht::command(wanted("dht")),
                council::command(),
                serve::proxy_command(),
            ],
        ),
        (
            "Other tools",
            vec![
                txn::command(),
                import::command(),
                export::command(),
                redis_check::command(),
                chaos::command(),
                bench.about("Measure this node on this machine"),
            ],
        ),
    ]
}

/// The machines with a command for each spec, and the commands that exist only here because they work on files, keys or programs.
fn machines(wanted: &dyn Fn(&str) -> bool) -> Vec<Command> {
    let described = |machine: Command| {
        let about = help::about(machine.get_name());
        machine.about(about)
    };
    let more = |machine: Command| match machine.get_name() {
        name if !wanted(name) => machine,
        "agent" => machine.subcommands([token::command(), ballot::key_command()]),
        "ballot" => ballot::command(machine),
        "blob" => blob::command(machine),
        "space" => machine.subcommands([space::list_command(), space::delete_command()]),
        "queue" => verbs::matching::extend(verbs::runs::command(machine)),
        "topic" => subscribe::topics(machine),
        "journal" => subscribe::journals(machine),
        "doc" => doc::command(machine),
        "pipeline" => pipeline::command(machine),
        "text" => text::command(machine),
        "schedule" => schedule::command(machine),
        _ => machine,
    };
    grammar::machines(wanted).into_iter().map(described).map(more).map(help::groups::apply).collect()
}

/// A command that talks to a node. Each is boxed by itself; together they would form the largest function of the program.
type Work<'a> = Pin<Box<dyn Future<Output = Result<Exit, Failure>> + 'a>>;

fn dispatch(matches: &ArgMatches) -> Result<Exit, Failure> {
    let Some((name, matches)) = matches.subcommand() else { return Ok(Exit::Usage) };
    council::check(&matches.word("data").map_or_else(synod_client::data_dir, Into::into), name, matches)?;
    match name {
        "serve" | "proxy" => return serve::run(matches, name == "proxy"),
        "redis-check" => return redis_check::run(&Place::untouched(matches)?, matches),
        "restore" => return restore::run(&Place::untouched(matches)?, matches),
        _ => {}
    }
    let place = &Place::new(matches)?;
    let (verb, below) = matches.subcommand().unwrap_or(("", matches));
    let work: Work<'_> = match (name, verb) {
        ("doctor", _) => return doctor::run(place),
        ("stop", _) => return stop::run(place),
        ("log", _) => return log::run(place, matches),
        ("repair", _) => return repair::run(place, matches),
        ("upgrade", _) => return upgrade::run(place, matches),
        ("backup", _) => return backup::run(place, matches),
        ("cluster", "status") => Box::pin(cluster::status::run(place)),
        ("space", "list") => Box::pin(space::list(place)),
        ("space", "delete") => Box::pin(space::delete(place, below)),
        ("cluster", "drain" | "remove" | "transfer") => Box::pin(cluster::change(place, verb, below)),
        ("cluster", "place") => Box::pin(cluster::placement::place(place, below)),
        ("cluster", _) => return cluster::run(place, verb, below),
        ("council", _) => return council::run(place, verb, below),
        ("setup", _) => return setup::run(place, matches),
        ("ballot", "verify") => return ballot::verify(place, below),
        ("doc", "edit") => return doc::edit(place, below),
        ("doc", "read") => return doc::read(place, below),
        ("status", _) => Box::pin(status::run(place, matches)),
        ("open", _) => Box::pin(open::run(place, matches)),
        ("top", _) => Box::pin(top::run(place, matches)),
        ("why", _) => Box::pin(why::run(place, matches)),
        ("audit", _) => Box::pin(audit::run(place, matches)),
        ("redact", _) => Box::pin(redact::run(place, matches)),
        ("inbox", _) if matches.contains_id("read") => Box::pin(answer::read(place, matches)),
        ("inbox", _) => Box::pin(inbox::run(place, matches)),
        ("answer", _) => Box::pin(answer::run(place, matches)),
        ("dht", _) => Box::pin(verbs::dht::run(place, verb, below)),
        ("txn", _) => Box::pin(txn::run(place, matches)),
        ("work", _) => Box::pin(work::run(place, matches)),
        ("step", _) => Box::pin(programs::step::run(place, matches)),
        ("a2a", _) => Box::pin(programs::a2a::run(place, verb, below)),
        ("keep", _) => Box::pin(keep::run(place, matches)),
        ("land", _) => Box::pin(land::run(place, matches)),
        ("bid", _) => Box::pin(bid::run(place, matches)),
        ("mcp", _) => Box::pin(mcp::run(place, matches)),
        ("run", _) => Box::pin(run::run(place, matches)),
        ("chaos", _) => Box::pin(chaos::run(place, matches)),
        ("import", _) => Box::pin(import::run(place, matches)),
        ("export", _) => Box::pin(export::run(place, matches)),
        ("agent", "token") => Box::pin(token::run(place, below)),
        ("agent", "key") => Box::pin(ballot::key(place, below)),
        ("ballot", "cast") => Box::pin(ballot::cast(place, matches)),
        ("ballot", "certificate") => Box::pin(ballot::certificate(place, below)),
        ("blob", "where") => Box::pin(copies::show(place, below)),
        ("blob", "get") => Box::pin(blob::get(place, below)),
        ("blob", "put") if below.contains_id("file") => Box::pin(blob::put(place, below)),
        ("blob", "put") => Box::pin(blob::put_content(place, below)),
        ("queue", "retry" | "cancel") if verbs::matching::is_meant(below) => {
            Box::pin(verbs::matching::run(place, verb, below))
        }
        ("queue", "follow") => Box::pin(verbs::runs::follow(place, below)),
        ("topic", "subscribe") => Box::pin(subscribe::topic(place, below)),
        ("journal", "subscribe") => Box::pin(subscribe::journal(place, below)),
        ("doc", "copy") => Box::pin(doc::copy(place, below)),
        ("doc", "sync") => Box::pin(doc::sync(place, below)),
        ("text", "edit") => Box::pin(text::edit(place, below)),
        ("text", "write") if !below.contains_id("content") => Box::pin(text::write(place, below)),
        ("text", "read") if !place.json => Box::pin(text::read(place, below)),
        ("pipeline", _) => Box::pin(pipeline::run(place, matches)),
        ("schedule", _) => Box::pin(schedule::run(place, matches)),
        (verb, _) if PAUSES.contains(&verb) => {
            Box::pin(verb::send(place, grammar::spec("fleet", verb), matches))
        }
        (machine, _) => Box::pin(verb::run(place, machine, matches)),
    };
    quick(work)
}

/// `demo` (and the processes that it starts from this binary) and `bench` parse all arguments after their name.
fn apart(words: &[OsString]) -> Option<ExitCode> {
    let words = words.get(1..)?;
    if let Some(exit) = synod_demo::cli::run(words) {
        return Some(exit);
    }
    match (words.first()?.to_str()?, words.get(1).and_then(|word| word.to_str())) {
        (common::watchdog::WORD, None) => Some(common::watchdog::run()),
        (common::watchdog::WORD, Some(group)) => group.parse().ok().map(common::watchdog::end_strays),
        ("bench", _) => Some(synod_bench::run(&words[1..])),
        ("help", Some("bench")) => Some(synod_bench::run(&["--help".into()])),
        _ => None,
    }
}

/// Suggests options as the documentation writes them; underscores are accepted as well.
fn as_documented(mut error: clap::Error) -> clap::Error {
    if let Some(ContextValue::String(option)) = error.get(ContextKind::SuggestedArg) {
        let option = ContextValue::String(option.replace('_', "-"));
        error.insert(ContextKind::SuggestedArg, option);
    }
    error
}

/// Prints clap's message. Help goes to standard output with status 0, a mistake to standard error with status 2.
fn print_clap(error: &clap::Error) -> ExitCode {
    let _ = error.print();
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => Exit::Done.into(),
        _ => Exit::Usage.into(),
    }
}

/// The same mistake as JSON: clap's message without the usage lines.
fn print_clap_json(error: &clap::Error) -> ExitCode {
    let text = error.render().to_string();
    let text = text.split("\n\nUsage:").next().unwrap_or_default().trim_start_matches("error: ");
    Failure::usage(text.split_whitespace().collect::<Vec<_>>().join(" ")).tell(true);
    Exit::Usage.into()
}

/// Reports a hook with wrong arguments. Clients read exit status 2 as a refusal, so it gets another one.
fn hook_usage(error: &clap::Error) -> ExitCode {
    match error.kind() {
        ErrorKind::DisplayHelp | ErrorKind::DisplayVersion => print_clap(error),
        _ => {
            let _ = error.print();
            ExitCode::from(hook::HOOK_ERROR)
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_grammar_is_sound() {
        command().debug_assert();
    }

    #[test]
    fn building_it_is_quick() {
        let start = std::time::Instant::now();
        for _ in 0..10 {
            let _ = command().try_get_matches_from(["synod", "queue", "stats", "q"]);
        }
        // Generous, for a debug build on a busy machine; the target is a start within 20 ms in release.
        assert!(start.elapsed() < std::time::Duration::from_secs(2), "{:?}", start.elapsed());
    }
}
