//! `synod space list` and `delete`: the spaces of one node or of a whole cluster.

use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::show::harmless;
use clap::{ArgMatches, Command};
use serde_json::json;

/// Defines `list`.
pub fn list_command() -> Command {
    Command::new("list").about("List the spaces that your token may read")
}

/// Prints one name in each line.
pub async fn list(place: &Place) -> Result<Exit, Failure> {
    let spaces = place.synod()?.spaces().await?;
    let lines = Vec::from_iter(spaces.iter().map(|name| harmless(name)));
    place.say(json!({"spaces": spaces}), lines.join("\n"))
}

/// Defines `delete`.
pub fn delete_command() -> Command {
    Command::new("delete")
        .about("Delete a space with all its data, on all machines; cannot be undone")
        .arg(word("name", "NAME", "The space"))
        .arg(flag("agreed", "Confirm the deletion"))
        .after_help("Needs the owner's token. Stop the agents of the space first: the owner's next command creates an empty space of that name.")
}

/// Deletes the space.
pub async fn delete(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let name = matches.text("name");
    if !matches.is("agreed") {
        return Err(Failure::usage(format!(
            "this would delete space `{}` with all its data; back up with `synod backup DIR`, then repeat with --agreed",
            harmless(name)
        )));
    }
    place.synod()?.post("/spaces/delete", &json!({"space": name})).await?;
    place.say(json!({"deleted": name}), format!("deleted space `{name}`"))
}
