//! `synod a2a`: makes queues agents of A2A, gives callers their tokens, and calls outside agents.

mod call;

use crate::cli::common::args::{Typed, flag, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::secret::{TokenFile, random_token};
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use clap::{ArgAction, ArgMatches, Command};
use serde_json::{Value, json};
use synod_a2a::card::address;
use synod_client::Space;
use synod_client::verbs::queue::{Cards, Expose, ExposeReply};
use synod_client::verbs::space::{Grant, Rights};

/// Defines the command.
pub fn command() -> Command {
    let queue = || word("queue", "QUEUE", "The queue's name");
    let expose = Command::new("expose")
        .about("Expose a queue as an agent, and print its address")
        .arg(queue())
        .arg(option("description", "TEXT", "What the agent does, for people and models").required(true))
        .arg(option("name", "NAME", "Its name on the card; default: the queue's name"))
        .arg(option("tag", "WORD", "A keyword for its skill; repeatable").action(ArgAction::Append))
        .arg(option("example", "TEXT", "A message that it understands; repeatable").action(ArgAction::Append))
        .arg(option("input-mode", "TYPE", "A media type that it reads, such as image/*; repeatable; default: text and JSON").action(ArgAction::Append))
        .arg(option("output-mode", "TYPE", "A media type that it returns; repeatable; default: text and JSON").action(ArgAction::Append))
        .arg(flag("public", "Show the card without a token; a call always needs one"))
        .arg(flag("private", "Show the card only with a token; the default for a new card").conflicts_with("public"))
        .after_help("To expose a coding agent of `synod keep`, name its queue: for/NAME.\n\nExample: synod a2a expose review --description 'Reviews a patch'");
    let token = Command::new("token")
        .about("Create the token of a caller, which sees only its own tasks")
        .arg(word("caller", "NAME", "The caller; a new token replaces its previous one"))
        .arg(
            option(
                "queue",
                "QUEUE",
                "Allow only this queue; repeatable; default: as before, or all exposed ones",
            )
            .action(ArgAction::Append),
        )
        .arg(option(
            "ttl",
            "MS",
            "How long the token is valid, such as 30d; default: as before, or until it is revoked",
        ))
        .arg(option(
            "out",
            "FILE",
            "Write the token to this new file, readable only by you, instead of printing it",
        ))
        .after_help("Example: synod a2a token partner --queue review --ttl 30d");
    Command::new("a2a")
        .about("Expose queues as A2A agents, and call other agents")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommands([
            expose,
            Command::new("unexpose").about("Remove the card of a queue, and refuse new calls").arg(queue()),
            Command::new("list").about("List the exposed queues with their addresses"),
            token,
            call::command(),
        ])
}

/// Runs the command.
pub async fn run(place: &Place, verb: &str, matches: &ArgMatches) -> Result<Exit, Failure> {
    if verb == "call" {
        return call::run(place, matches).await;
    }
    let (space, queue) = (place.space()?, matches.text("queue"));
    match verb {
        "expose" => {
            let expose = Expose {
                queue: queue.into(),
                description: matches.text("description").into(),
                name: matches.word("name").map(Into::into),
                tags: matches.list("tag"),
                examples: matches.words("example"),
                input_modes: matches.list("input-mode"),
                output_modes: matches.list("output-mode"),
                access: ["public", "private"].into_iter().find(|access| matches.is(access)).map(Into::into),
            };
            let card = shown(&space, &space.send(&expose).await?);
            place.say(&card, card["url"].as_str().unwrap_or_default())
        }
        "unexpose" if space.queue().unexpose(queue).await?.existed => {
            place.say(json!({"existed": true}), format!("`{}` takes no more calls", show::harmless(queue)))
        }
        "unexpose" => Err(Failure::nothing(format!("`{queue}` is not exposed; see: synod a2a list"))),
        "token" => token(place, &space, matches).await,
        _ => list(place, &space).await,
    }
}

fn shown(space: &Space, ExposeReply { queue, name, description, access, .. }: &ExposeReply) -> Value {
    let url = address(&space.synod().target().base, space.name(), queue);
    json!({"queue": queue, "url": url, "access": access, "name": name, "description": description})
}

async fn list(place: &Place, space: &Space) -> Result<Exit, Failure> {
    let (mut cards, mut list) = (Vec::new(), Cards::default());
    loop {
        let page = space.send(&list).await?;
        cards.extend(page.cards.iter().map(|card| shown(space, card)));
        list.after = page.next;
        if list.after.is_none() {
            break;
        }
    }
    let columns = ["queue", "url", "access", "description"];
    let mut table = Table::new(columns);
    for card in &cards {
        let most = |column| if column == "description" { 60 } else { usize::MAX };
        table.row(
            columns.map(|column| show::brief_text(card[column].as_str().unwrap_or_default(), most(column))),
        );
    }
    let text = match cards.is_empty() {
        true => "no queue is exposed; see: synod a2a expose --help".to_owned(),
        false => table.text(Paint::stdout()),
    };
    place.say(json!({"cards": cards}), text.trim_end())
}

async fn token(place: &Place, space: &Space, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (name, out) = (matches.text("caller"), matches.word("out"));
    // The first command of the owner creates a space.
    let known = match space.send(&Rights {}).await {
        Err(error) if error.is("not_found") => None,
        rights => rights?.principals.into_iter().find(|row| row.principal == name),
    };
    if let Some(row) = known.as_ref().filter(|row| row.role != "caller") {
        return Err(Failure::refused(format!(
            "`{name}` has the role {}; give the caller another name",
            row.role
        )));
    }
    let prefixes = matches.words("queue").iter().map(|queue| format!("=queue:{queue}")).collect();
    let (file, token) = (out.map(TokenFile::create).transpose()?, random_token()?);
    let grant = Grant {
        principal: name.into(),
        role: "caller".into(),
        token: Some(blake3::hash(token.as_bytes()).to_hex().to_string()),
        prefixes,
        ttl_ms: matches.span("ttl")?,
        ..Default::default()
    };
    space.send(&grant).await?;
    file.map(|file| file.keep(&token)).transpose()?;
    let granted = space.send(&Rights {}).await?.principals.into_iter().find(|row| row.principal == name);
    let json = json!({"caller": name, "prefixes": granted.map(|row| row.prefixes), "token": out.is_none().then_some(&token), "file": out});
    let name = show::harmless(name);
    place.say(json, out.map_or(token, |path| format!("the token of `{name}` is in {path}")))?;
    if !place.json {
        show::note(format!(
            "`{name}` sends it as `Authorization: Bearer TOKEN`; to revoke it: synod space revoke {name}"
        ));
    }
    Ok(Exit::Done)
}
