//! `synod dht`: hash tables. The commands for keys and rights are those of the catalogue, with the table as their first argument.

use super::{verb, words};
use crate::cli::common::args::{Typed, flag, number, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::{self, Place};
use crate::cli::common::secret::{TokenFile, random_token};
use crate::cli::{grammar, show};
use clap::{Arg, ArgMatches, Command};
use serde_json::{Value, json};
use std::collections::HashSet;
use std::time::Duration;
use synod_client::{Error, KeyPlace, Table, TableInfo};
use synod_core::catalogue::Spec;

/// How long a cluster may take to create or delete all shards.
const LONG: Duration = Duration::from_secs(900);

/// Defines the command; its subcommands only if they are wanted.
pub fn command(is_wanted: bool) -> Command {
    let dht = Command::new("dht")
        .about("Distributed hash tables: keys spread over many spaces and machines")
        .subcommand_required(true)
        .arg_required_else_help(true);
    if !is_wanted {
        return dht;
    }
    let own = |name: &'static str, about: &'static str| Command::new(name).about(about).arg(table());
    let shards =
        number("shards", "N", "Number of spaces for its keys, which cannot change; default 64 [2 to 1024]");
    let of_kv = grammar::specs().filter(|spec| spec.machine == "kv").map(of_spec);
    dht.subcommand(own("create", "Create a table, unless it exists").arg(shards))
        .subcommands(of_kv)
        .subcommands([
            own("where", "Show the space of a key, and the members that hold it").arg(word("key", "KEY", "The key").index(2)),
            grant_command(),
            of_spec(grammar::spec("space", "revoke")),
            own("show", "Show a table's number of shards, and any that are missing"),
            Command::new("tables").about("List the tables"),
            own("drop", "Delete a table with all keys and grants; cannot be undone").arg(flag("agreed", "Confirm the deletion")),
        ])
        .after_help("Example:\n  synod dht create users\n  synod dht set users wren '{\"plan\":\"pro\"}'\n  synod dht get users wren")
}

fn table() -> Arg {
    word("table", "TABLE", "The table").index(1)
}

/// The command of a spec, without the options that need one space.
fn of_spec(spec: &Spec) -> Command {
    let plain = grammar::verb(spec);
    let is_kept = |arg: &&Arg| {
        !["session", "answers", grammar::IF_LOCK, grammar::IF_TERM].contains(&arg.get_id().as_str())
    };
    let args = plain.get_arguments().filter(is_kept).cloned().map(|arg| match arg.get_index() {
        Some(index) => arg.index(index + 1),
        None if arg.get_id() == grammar::AT => arg
            .value_name("TIME")
            .help("Query past state: a time such as 2026-01-31T10:52:00Z, or `10m` for ten minutes ago"),
        None => arg,
    });
    Command::new(grammar::spelling(spec.verb))
        .visible_aliases((spec.verb == "put").then_some("set"))
        .about(plain.get_about().cloned().unwrap_or_default())
        .after_long_help(plain.get_after_long_help().cloned().unwrap_or_default())
        .arg(table())
        .args(args)
}

fn grant_command() -> Command {
    let out = option(
        "out",
        "FILE",
        "Write the token to this new file, readable only by you, instead of printing it",
    );
    of_spec(grammar::spec("space", "grant"))
        .about("Give a principal a role in the whole table, and print its new token")
        .mut_arg("token", |arg| {
            arg.help("blake3 hash of a token that you have, in hexadecimal, instead of a new token")
        })
        .arg(
            flag("keep-token", "Change only the rights; without this, the previous token ends")
                .conflicts_with("token"),
        )
        .arg(out.conflicts_with_all(["token", "keep-token"]))
}

/// Repeats a creation or a drop while it makes progress.
///
/// Any shard can change its leader during that call, whose patience ends soon after its first fault.
async fn persist<T, C: Future<Output = Result<T, Error>>, M: Future<Output = Option<usize>>>(
    change: impl Fn() -> C,
    missing: impl Fn() -> M,
) -> Result<T, Error> {
    let mut seen = HashSet::new();
    loop {
        match change().await {
            Err(Error::Fault(_)) if missing().await.is_some_and(|count| seen.insert(count)) => {}
            outcome => return outcome,
        }
    }
}

/// Runs a subcommand.
pub async fn run(place: &Place, verb: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    let name = matches.text("table");
    let mut place = place.clone();
    if matches!(verb, "create" | "drop") {
        place.options.timeout = LONG;
    }
    let (table, place) = (place.space()?.dht(name), &place);
    let say = |info: TableInfo| place.say(json!(info), line(&info));
    let missing = || async { Some(table.show().await.ok()?.missing.len()) };
    match verb {
        "create" => say(persist(|| table.create(matches.number("shards")), missing).await?),
        "show" => say(table.show().await?),
        "tables" => {
            let tables = place.synod()?.tables().await?;
            let lines: String = tables.iter().map(line).collect();
            place.say(json!({"tables": tables}), if lines.is_empty() { "no tables" } else { &lines })
        }
        "where" => {
            let found = table.locate(matches.text("key")).await?;
            place.say(json!(found), located(&found))
        }
        "drop" if !matches.is("agreed") => Err(Failure::usage(format!(
            "this would delete table `{}` with all its keys; back up with `synod backup DIR`, then repeat with --agreed",
            show::harmless(name)
        ))),
        "drop" => {
            let dropped = persist(|| table.drop_table(), missing).await?;
            place.say(
                json!({"dropped": dropped}),
                format!("{} table `{name}`", if dropped { "dropped" } else { "no" }),
            )
        }
        "grant" if !matches.is("keep-token") && !matches.contains_id("token") => {
            grant(place, &table, matches).await
        }
        _ => {
            let spec = grammar::find("kv", verb).unwrap_or_else(|| grammar::spec("space", verb));
            super::own_task::check_for_table(place, matches)?;
            let reply = send(&table, spec, matches, words::object(spec, matches)?).await?;
            match spec.machine {
                "kv" => verb::answer(place, spec, &reply),
                _ => place.say(reply, format!("done in all shards of `{name}`")),
            }
        }
    }
}

async fn send(table: &Table, spec: &Spec, matches: &ArgMatches, body: String) -> Result<String, Failure> {
    let at = matches.word(grammar::AT).map(place::at).transpose()?;
    let call = table.request(spec.verb).key(matches.word(grammar::KEY)).at(at.as_deref());
    call.body(body).send().await.map_err(|error| {
        let mut failure = Failure::from(error);
        failure.text =
            failure.text.replace("synod kv list", &format!("synod dht list {}", matches.text("table")));
        failure
    })
}

/// Grants with a new token, of which the node gets only the hash.
async fn grant(place: &Place, table: &Table, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (spec, out) = (grammar::spec("space", "grant"), matches.word("out"));
    let mut fields: Value = serde_json::from_str(&words::object(spec, matches)?).unwrap_or_default();
    let (file, token) = (out.map(TokenFile::create).transpose()?, random_token()?);
    fields["token"] = blake3::hash(token.as_bytes()).to_hex().as_str().into();
    send(table, spec, matches, fields.to_string()).await?;
    file.map(|file| file.keep(&token)).transpose()?;
    match out {
        Some(path) => place.say(json!({"file": path}), format!("the token is in {path}")),
        None => place.say(json!({"token": token}), &token),
    }
}

fn line(info: &TableInfo) -> String {
    let TableInfo { table, shards, missing, .. } = info;
    let lacks = match missing.first() {
        None => String::new(),
        Some(0) => format!(
            ", {} missing; finish `synod dht drop {table}` if you began it, or if shard 0 was lost, `synod dht create {table}` tells how to keep the others",
            missing.len()
        ),
        Some(_) => format!(", {} missing; finish `synod dht create {table}`", missing.len()),
    };
    format!("{table}  {shards} shards{lacks}\n")
}

fn located(place: &KeyPlace) -> String {
    let mut text = format!("space   {}\n", place.space);
    for member in &place.members {
        let role = if place.leader == Some(member.id) { ", leader" } else { "" };
        text += &format!("member  {} at {}{role}\n", member.id, member.address);
    }
    if place.leader.is_none() && !place.members.is_empty() {
        text += "the space has no leader; see `synod cluster status`";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::cell::Cell;
    use synod_client::Fault;

    #[tokio::test]
    async fn a_creation_is_repeated_only_while_it_makes_progress() {
        for (left, is_done, tries) in
            [([Some(40), Some(9)], true, 3), ([Some(40); 2], false, 2), ([None; 2], false, 1)]
        {
            let count = Cell::new(0);
            let change = || async {
                count.set(count.get() + 1);
                if count.get() < 3 { Err(Fault::Unavailable("no leader".into()).into()) } else { Ok(()) }
            };
            let outcome = persist(change, || async { left[count.get() - 1] }).await;
            assert_eq!((outcome.is_ok(), count.get()), (is_done, tries));
        }
    }
}
