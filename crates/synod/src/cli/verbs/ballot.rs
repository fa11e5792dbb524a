//! Signed votes: `synod agent key`, `ballot cast --sign`, `ballot certificate` and `ballot verify`.
//!
//! ```text
//!   agent key heron ─▶ did:key:z6Mk…      ─▶ a voter of `ballot open --signed`
//!   ballot cast 17 yes --sign             ─▶ signed here, verified by the node
//!   ballot certificate 17 > FILE          ─▶ ballot verify FILE, anywhere, without a node
//! ```
//!
//! Private keys stay on the machine that created them; the node sees only public keys.
//! All other commands of ballots are generated from their specs.

use super::verb;
use crate::cli::common::args::{Typed, flag, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::input;
use crate::cli::common::place::Place;
use crate::cli::grammar;
use crate::cli::show;
use clap::{Arg, ArgMatches, Command};
use serde_json::json;
use synod_client::{Cast, Decision, Key, certify, check_certificate, key_file};

/// Defines `agent key`.
pub fn key_command() -> Command {
    Command::new("key")
        .about("Show the agent's public key for signed votes; creates a key if there is none")
        .arg(Arg::new("agent").value_name("NAME").help("The agent; default: the caller"))
        .after_help("The key is stored in the data directory, in keys/NAME.json, readable only by you.\n\nExample: synod agent key heron")
}

/// Adds the commands for signed votes to `ballot`.
pub fn command(ballot: Command) -> Command {
    let sign = flag("sign", "Sign the vote with the agent's key, over the terms that the node returns");
    let sign = sign.conflicts_with_all(["round", "terms", "key", "signature"]).conflicts_with_all([
        grammar::KEY,
        grammar::IF_LOCK,
        grammar::IF_TERM,
    ]);
    let number = word("ballot", "BALLOT", "The ballot").value_parser(clap::value_parser!(u64));
    ballot
        .mut_subcommand("cast", |cast| cast.arg(sign))
        .subcommand(
            Command::new("certificate")
                .about("Print the certificate of a decided signed ballot, which anyone can verify")
                .arg(number)
                .arg(flag("evidence", "Print only proofs of contradictory votes; also for a ballot without a decision"))
                .after_help("Example: synod ballot certificate 17 > release-1.4.json"),
        )
        .subcommand(
            Command::new("verify")
                .about("Verify a certificate without a node: signatures, voters, weights and rule. With --space ID, also check that it belongs to the space with this identity")
                .arg(word("file", "FILE", "The certificate; `-` for standard input"))
                .after_help("If something is wrong, it prints the reason and exits with status 5.\n`synod space show` prints a space's identity.\n\nExample: synod ballot verify release-1.4.json"),
        )
}

/// `synod agent key`.
pub async fn key(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let agent = match matches.word("agent") {
        Some(agent) => agent.to_owned(),
        None => place.person(&place.space()?).await?,
    };
    let data = place.options.data_dir();
    let key = Key::of(&data, &agent)?.did();
    place.say(json!({"agent": agent, "key": key, "file": key_file(&data, &agent)}), &key)
}

/// `synod ballot cast`. Reports if this vote decided the ballot and its commands were refused.
pub async fn cast(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let Some((_, cast)) = matches.subcommand() else { return Ok(Exit::Usage) };
    let exit = match cast.is("sign") {
        true => sign(place, cast).await?,
        false => verb::run(place, "ballot", matches).await?,
    };
    if let Ok(ballot) = cast.text("ballot").parse()
        && let Ok(Decision { refused: Some(code), .. }) = place.space()?.ballot().decision(ballot, 0).await
    {
        let code = show::harmless(&code);
        eprintln!("the commands of the ballot were refused: {code}; for details: synod ballot why {ballot}");
    }
    Ok(exit)
}

async fn sign(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let ballot = matches.text("ballot");
    let ballot =
        ballot.parse().map_err(|_| Failure::usage(format!("BALLOT takes a number, not `{ballot}`")))?;
    let (space, data) = (place.space()?, place.options.data_dir());
    let voter = place.person(&space).await?;
    let key = Key::load(&data, &voter)?.ok_or_else(|| {
        Failure::usage(format!(
            "`{voter}` has no key in {}; create one with `synod agent key {voter}` before the ballot is opened",
            key_file(&data, &voter).display()
        ))
    })?;
    let Cast { counted, again, state, choice } =
        space.ballot().cast_signed(ballot, matches.text("choice"), &voter, &key).await?;
    let won = choice.as_ref().map_or(String::new(), |choice| format!(" for `{}`", show::harmless(choice)));
    let what = match (counted, again) {
        (true, false) => "signed and counted",
        (true, true) => "already counted",
        (false, _) => {
            "not counted, because it contradicts a vote that you signed earlier; both are kept as evidence"
        }
    };
    let said = json!({"counted": counted, "again": again, "state": state, "choice": choice});
    place.say(said, format!("{what}; ballot {ballot} is {state}{won}"))?;
    Ok(if counted { Exit::Done } else { Exit::Refused })
}

/// `synod ballot certificate`.
pub async fn certificate(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (space, ballot) = (place.space()?, matches.number("ballot").unwrap_or_default());
    let text = certify(&space.ballot(), ballot, matches.is("evidence")).await?;
    place.say(&text, &text)
}

/// `synod ballot verify`.
pub fn verify(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let wrong = |why: &str| {
        let why = show::harmless(why);
        Failure::wrong(format!("not verified: {why}; do not trust this file, ask for another copy"))
    };
    // A file that is not text is a failed check, not a usage error.
    let bytes = input::bytes(matches.text("file"))?;
    let text = synod_core::text::decode(&bytes).map_err(|why| wrong(&format!("the file {why}")))?;
    // Only an explicit --space counts: the working directory says nothing about the origin of a certificate.
    let certified = check_certificate(&text, matches.word("space")).map_err(|why| wrong(&why))?;
    let verdict = match &certified.choice {
        Some(choice) => format!("ballot {} decided `{}`", certified.ballot, show::harmless(choice)),
        None => format!("evidence of ballot {}", certified.ballot),
    };
    let mut lines: Vec<String> = certified.said.iter().map(|line| show::harmless(line)).collect();
    lines.push(format!("verified: {verdict}"));
    let said = json!({"verified": true, "space": certified.space, "ballot": certified.ballot, "choice": certified.choice, "said": certified.said});
    place.say(said, lines.join("\n"))
}
