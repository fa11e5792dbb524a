//! `synod txn FILE|-`: runs several commands from a file in one transaction.
//!
//! The file holds `{"commands":[{"queue.finish":{…}},{"queue.push":{…}}]}`, only the list, or one command on each line.

use crate::cli::common::args::{Typed, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::input;
use crate::cli::common::pages::parse;
use crate::cli::common::place::Place;
use crate::cli::show::paint::Paint;
use crate::cli::{grammar, show};
use clap::{ArgMatches, Command};
use serde_json::value::RawValue;
use std::collections::BTreeMap;
use synod_client::Space;
use synod_client::verbs::space::TxnReply;
use synod_core::catalogue;

/// Defines the command.
pub fn command() -> Command {
    let key = "Idempotency key: the transaction runs once, however often it is sent";
    Command::new("txn")
        .about("Run several commands in one transaction")
        .arg(word("file", "FILE", "The commands as JSON; `-` for standard input"))
        .arg(option(grammar::KEY, "KEY", key).visible_alias("key"))
        .after_help(
            "Example: echo '[{\"queue.finish\":{\"task\":871,\"fence\":880}},\n                {\"queue.push\":{\"queue\":\"next\",\"body\":1}}]' | synod txn -",
        )
}

/// Sends the transaction.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let file = matches.text("file");
    if file.starts_with(['[', '{']) && !std::path::Path::new(file).exists() {
        return Err(Failure::usage("the argument is JSON instead of a file; pipe it into `synod txn -`"));
    }
    let (names, body) = commands(&input::text(file)?)?;
    let space = super::own_task::space(place, "space.txn", matches).await?;
    let send = async |space: &Space, key: Option<&str>| {
        Ok(space.send_txn(&body, key.or(matches.word(grammar::KEY))).await)
    };
    let answer = super::own_task::send(place, &space, ("space.txn", &body), matches, send).await?;
    let reply: TxnReply = parse(&answer).unwrap_or_default();
    let (paint, mut out) = (Paint::stdout(), String::new());
    for (name, one) in names.iter().zip(&reply.replies) {
        out.push_str(&format!("{}\n", paint.bold(name)));
        let spec = name.split_once('.').and_then(|(machine, verb)| catalogue::find(machine, verb));
        let shown = show::reply(spec.map_or(&[], |spec| spec.reply), one, paint);
        out.extend(shown.lines().map(|line| format!("  {line}\n")));
    }
    place.say(answer, out)
}

/// The names of the commands, and the body to send.
fn commands(text: &str) -> Result<(Vec<String>, String), Failure> {
    type One<'t> = BTreeMap<String, &'t RawValue>;
    let bad = |line: usize, why: &str| {
        Failure::usage(format!("line {line} is not a command such as {{\"kv.put\":{{…}}}}: {why}"))
    };
    // The list may be wrapped in `commands`, as it is sent.
    let whole: One<'_> = serde_json::from_str(text).unwrap_or_default();
    let whole = whole.get("commands").copied();
    let (mut names, mut list) = (Vec::new(), Vec::new());
    for record in input::records(whole.map_or(text, RawValue::get)) {
        let command = record.json.map_err(|why| bad(record.line, &why))?;
        let one: One<'_> =
            serde_json::from_str(command).map_err(|error| bad(record.line, &error.to_string()))?;
        names.push(one.into_keys().next().ok_or_else(|| bad(record.line, "it is empty"))?);
        list.push(command);
    }
    Ok((names, format!("{{\"commands\":[{}]}}", list.join(","))))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn three_ways_to_write_a_transaction() {
        let body = r#"{"commands":[{"kv.put":{"z":1.0}},{"queue.push":{}}]}"#;
        for text in [
            body,
            r#"[{"kv.put":{"z":1.0}},{"queue.push":{}}]"#,
            "{\"kv.put\":{\"z\":1.0}}\n\n{\"queue.push\":{}}\n",
        ] {
            let (names, sent) = commands(text).unwrap();
            assert_eq!((names, sent.as_str()), (vec!["kv.put".into(), "queue.push".into()], body), "{text}");
        }
        for text in ["{", "[1]", "[{}]", "nonsense"] {
            assert!(commands(text).is_err(), "{text}");
        }
    }
}
