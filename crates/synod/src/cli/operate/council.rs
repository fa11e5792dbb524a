//! `synod council` and `synod proxy`: one space for owners who do not trust each other.
//!
//! Every build has the commands. The work is in the submodules, which only a build with the feature `bft` has.

#[cfg(feature = "bft")]
mod motions;
#[cfg(feature = "bft")]
mod setup;
#[cfg(feature = "bft")]
mod status;

use crate::cli::common::args::{flag, option, word};
use crate::cli::common::exit::Failure;
use crate::cli::common::place::is_in;
use clap::{Arg, Command};

#[cfg(feature = "bft")]
pub use setup::{attach, run};
#[cfg(not(feature = "bft"))]
pub use without::{attach, run};

/// Defines the commands.
pub fn command() -> Command {
    let card = || word("card", "CARD", "The line that `synod council init` printed on its machine");
    let sub = |name: &'static str, about: &'static str| Command::new(name).about(about);
    let propose = sub("propose", "Begin a change that more than two thirds of the owners must sign")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .subcommand(sub("issue", "Create an amount in an account of a ledger").args([
            word("ledger", "LEDGER", "The ledger; the first amount creates it"),
            word("to", "ACCOUNT", "An owner or an admitted agent"),
            word("amount", "AMOUNT", "A whole number").value_parser(clap::value_parser!(u64)),
        ]))
        .subcommand(sub("add", "Add a member, or give one a new key or address").arg(card()))
        .subcommand(sub("remove", "Remove a member; it keeps its accounts").arg(word(
            "name",
            "NAME",
            "The member",
        )))
        .subcommand(sub("command", "Give a command of `space` or `fleet` as an admin").args([
            word(
                "command",
                "COMMAND",
                "Such as space.set, space.grant, space.revoke, space.upgrade or fleet.resume",
            ),
            word("fields", "JSON", "Its fields, such as '{\"principal\":\"heron\"}'"),
        ]));
    sub("council", "Share a space with owners who do not trust each other (preview)")
        .subcommand_required(true)
        .arg_required_else_help(true)
        .after_help("Each of four or more owners runs `init`, sends the card to the others, runs `join` with their cards, and then `synod serve`.")
        .subcommand(sub("init", "Create the key of this machine, and print its card").args([
            word("name", "NAME", "The name of an owner, or OWNER/AGENT for an agent"),
            option("address", "HOST:PORT", "For an owner: where members and agents reach its node"),
        ]))
        .subcommand(sub("join", "Found a council with the other owners' cards, or join one with an invitation").arg(
            word("cards", "CARD", "The cards of all other founders, or one invitation").num_args(1..),
        ))
        .subcommand(sub("status", "Show the members, how far each is, and evidence of lies"))
        .subcommand(sub("admit", "Let an agent on another machine use the council, and print its invitation").args([card(), flag("replace", "Replace the key of an agent with this name")]))
        .subcommand(sub("invite", "Print the invitation for an admitted agent or a new member"))
        .subcommand(propose)
        .subcommand(sub("sign", "Sign a motion; with the last signature, it is carried out").args([
            word("motion", "MOTION", "The text that the previous owner's command printed"),
            flag("yes", "Sign without asking"),
        ]))
        .subcommand(sub("receipt", "Print the receipt of a command that this machine's proxy has sent").arg(
            word("index", "INDEX", "The `index` of its reply").value_parser(clap::value_parser!(u64)),
        ))
        .subcommand(sub("verify", "Check a receipt, or this member's whole log").arg(
            Arg::new("file").value_name("FILE").help("A receipt; `-` reads standard input"),
        ))
}

/// Refuses commands for the files of an ordinary node in the data directory of a council.
pub fn check(data: &std::path::Path, command: &str) -> Result<(), Failure> {
    let instead = match command {
        "cluster" => "its members are its replicas already; see `synod council status`",
        "backup" | "restore" | "repair" => {
            "the other members have the log; a member with lost or damaged files needs a new key, see docs/councils.md"
        }
        "redact" => "its members keep and check the whole log",
        "audit" => "`synod log show` on a member lists all requests",
        _ => return Ok(()),
    };
    match is_in(data) {
        true => Err(Failure::usage(format!("`synod {command}` is not for a council: {instead}"))),
        false => Ok(()),
    }
}

/// What the default build does instead.
#[cfg(not(feature = "bft"))]
mod without {
    use crate::cli::common::exit::{Exit, Failure};
    use crate::cli::common::place::Place;
    use clap::ArgMatches;

    fn missing() -> Failure {
        Failure::usage(
            "this build has no councils; in the source of Synod, run `cargo install --locked --path crates/synod --features bft`",
        )
    }

    pub fn run(_: &Place, _: &str, _: &ArgMatches) -> Result<Exit, Failure> {
        Err(missing())
    }

    pub fn attach(
        config: &mut synod_node::node::Config,
        _: &tokio::runtime::Runtime,
        _: &ArgMatches,
        is_proxy: bool,
    ) -> Result<Option<()>, Failure> {
        if is_proxy || super::is_in(&config.data) { Err(missing()) } else { Ok(None) }
    }
}
