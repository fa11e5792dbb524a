//! Command-line arguments as the JSON text that a command spec describes.
//!
//! Text, not a tree: a payload reaches the node exactly as typed, without rounded numbers or reordered keys.
//! The type is checked here. The range is checked by the node, because limits are replicated.

use super::mistake::Mistake;
use crate::cli::common::args::{milliseconds, span};
use crate::cli::common::exit::Failure;
use crate::cli::common::input;
use crate::cli::grammar;
use crate::cli::show::time;
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use clap::ArgMatches;
use clap::parser::ValueSource;
use serde_json::value::RawValue;
use synod_core::catalogue::Spec;
use synod_core::json::typed;
use synod_core::machines::dollars;
use synod_core::record::{Field, Kind};
use synod_core::text;

/// The JSON object for `spec`.
pub fn object(spec: &Spec, matches: &ArgMatches) -> Result<String, Failure> {
    let mut members = Vec::new();
    for field in spec.fields {
        if matches.try_contains_id(field.name).is_ok() && given(matches, field.name) {
            members.push(member(field, matches)?);
        }
        let bytes = format!("{}_base64", field.name);
        if let Ok(Some(word)) = matches.try_get_one::<String>(&bytes) {
            members.push(format!("{}:{}", quoted(&bytes), quoted(word)));
        }
    }
    Ok(format!("{{{}}}", members.join(",")))
}

fn given(matches: &ArgMatches, name: &str) -> bool {
    matches.value_source(name) == Some(ValueSource::CommandLine)
}

fn member(field: &Field, matches: &ArgMatches) -> Result<String, Failure> {
    let words: Vec<&String> = match field.kind {
        Kind::Bool => return Ok(format!("{}:{}", quoted(field.name), matches.get_flag(field.name))),
        _ => matches.get_many(field.name).into_iter().flatten().collect(),
    };
    if matches!(field.kind, Kind::Piece) {
        return piece(field.name, words.first().map_or("", |word| word));
    }
    if matches!(field.kind, Kind::Payload | Kind::Value | Kind::Json) {
        return payload(field.name, words.first().map_or("", |word| word));
    }
    // An empty prefix is valid, but it is usually an unset shell variable.
    if field.name == "prefixes" && words.iter().flat_map(|word| word.split(',')).any(str::is_empty) {
        crate::cli::show::note(
            "an empty prefix fits all names; if that was not meant, repeat the command without it",
        );
    }
    let value = match field.kind {
        Kind::List(of) => list(field, of, &words)?,
        // The value of a setting has the unit of its name.
        Kind::Number if field.name == "value" && is_span(matches) => {
            milliseconds(field.name, words.first().map_or("", |word| word))?.to_string()
        }
        kind => value(field, kind, words.first().map_or("", |word| word))?,
    };
    Ok(format!("{}:{value}", quoted(field.name)))
}

/// Whether the setting in the arguments is a duration.
fn is_span(matches: &ArgMatches) -> bool {
    let name = matches.try_get_one::<String>("name").ok().flatten();
    name.is_some_and(|name| name.ends_with("_ms"))
}

fn list(field: &Field, of: &Kind, words: &[&String]) -> Result<String, Failure> {
    let mut items: Vec<String> = Vec::new();
    let mut words = words.iter();
    while let Some(word) = words.next() {
        if let (Some((text, data)), false) = (grammar::pair(of), word.starts_with(['[', '{', '@', '-'])) {
            let Some(next) = words.next() else {
                let both = format!("{} {}", text.name.to_uppercase(), data.name.to_uppercase());
                let name = grammar::spelling(field.name);
                return Err(Failure::usage(format!(
                    "`{name}` takes pairs of {both}, or JSON; `{word}` has no pair"
                )));
            };
            let text = format!("{}:{}", quoted(text.name), quoted(word));
            items.push(format!("{{{text},{}}}", payload(data.name, next)?));
            continue;
        }
        let read = source(word)?;
        let file = read.is_some().then(|| input::name(word.strip_prefix('@').unwrap_or(word)));
        let word = read.as_deref().unwrap_or(word);
        if matches!(of, Kind::Record(_)) || word.trim_start().starts_with('[') {
            for record in input::records(word) {
                let json = record.json.map_err(|why| {
                    let name = grammar::spelling(field.name);
                    Failure::usage(format!("`{name}` takes JSON; line {} is {why}", record.line))
                })?;
                if let Some((file, mistake)) = file.and_then(|file| Some((file, Mistake::find(of, json)?))) {
                    return Err(mistake.at(file, mistake.line(json, record.line)));
                }
                items.push(json.to_owned());
            }
        } else {
            for part in word.split([',', '\n']).map(str::trim).filter(|part| !part.is_empty()) {
                items.push(value(field, *of, part)?);
            }
        }
    }
    Ok(format!("[{}]", items.join(",")))
}

/// Reads a number. A timestamp is one of milliseconds on the wire, and may be given as RFC 3339 here, or as `1d` for a day ago.
pub fn whole(name: &str, word: &str) -> Result<u64, Failure> {
    let is_bound = matches!(name, "since" | "until");
    let ago = || Some(time::now().saturating_sub(crate::cli::common::args::span(word).filter(|_| is_bound)?));
    word.parse().ok().or_else(|| time::read(word)).or_else(ago).ok_or_else(|| {
        let is_time = word.contains([':', '-']) || is_bound;
        let moment = if is_time { ", or for a time 2026-01-31T10:00:00Z" } else { "" };
        Failure::usage(format!("`{name}` takes a whole number from 0{moment}, not `{word}`"))
    })
}

fn value(field: &Field, kind: Kind, word: &str) -> Result<String, Failure> {
    let name = grammar::spelling(field.name);
    match kind {
        Kind::Number if field.is_money() && word.parse::<u64>().is_err() => {
            let millicents = dollars(word).ok_or_else(|| {
                Failure::usage(format!(
                    "`{}` takes thousandths of a cent, or dollars such as '$1.50', not `{word}`",
                    field.name
                ))
            })?;
            Ok(millicents.to_string())
        }
        Kind::Number if field.is_money() && word.len() <= 3 && word != "0" => {
            eprintln!("synod: `{name}` is {word} thousandths of a cent; for dollars, write '${word}'");
            value(field, Kind::Integer, word)
        }
        Kind::Number if field.name.ends_with("_ms") => {
            milliseconds(field.name, word).map(|ms| ms.to_string())
        }
        Kind::Number if field.name == "cost" && !field.is_money() && word.contains('.') => json(field, word),
        Kind::Number => whole(&name, word).map(|number| number.to_string()),
        Kind::Integer => match word.parse::<i64>() {
            Ok(number) => Ok(number.to_string()),
            Err(_) => Err(Failure::usage(format!("`{name}` takes a whole number, not `{word}`"))),
        },
        Kind::Text | Kind::Bytes | Kind::Array(_) | Kind::Choice(_) => Ok(quoted(word)),
        Kind::Record(_) if field.is_budget() && word.starts_with('$') => Ok(quoted(word)),
        Kind::Record(_)
            if field.is_budget() && !word.starts_with(['{', '@', '-']) && word.parse::<f64>().is_err() =>
        {
            Err(Failure::usage(format!(
                "`{name}` takes dollars such as 1.50, or JSON such as '{{\"tokens\":50000}}', not `{word}`"
            )))
        }
        Kind::Bool => Ok((word == "true").to_string()),
        _ => json(field, source(word)?.as_deref().unwrap_or(word)),
    }
}

fn json(field: &Field, word: &str) -> Result<String, Failure> {
    let raw: &RawValue = serde_json::from_str(word).map_err(|error| not_json(field, &error))?;
    Ok(raw.get().to_owned())
}

fn not_json(field: &Field, error: &serde_json::Error) -> Failure {
    Failure::usage(format!("`{}` takes JSON: {error}", grammar::spelling(field.name)))
}

/// `"name":JSON`, `"name":"text"`, or `"name_base64":"…"` for bytes that are not text.
pub fn payload(name: &str, word: &str) -> Result<String, Failure> {
    let bytes = match bytes(word)? {
        Some(bytes) if bytes.is_empty() && word != "-" => {
            eprintln!("synod: the file of `{}` is empty; sent as an empty text", grammar::spelling(name));
            bytes
        }
        Some(bytes) => bytes,
        None => word.strip_prefix("@@").map_or(word.to_owned(), |rest| format!("@{rest}")).into_bytes(),
    };
    match text::decode(&bytes) {
        Ok(text) => Ok(match typed(&text) {
            Ok(json) => format!("{}:{json}", quoted(name)),
            Err(error) => {
                hint(name, &text, &error);
                format!("{}:{}", quoted(name), quoted(&text))
            }
        }),
        Err(why) => {
            eprintln!(
                "synod: `{}` {why}; sent as bytes; if it is text, {}",
                grammar::spelling(name),
                input::SAVE
            );
            Ok(format!("{}:{}", quoted(&format!("{name}_base64")), quoted(&STANDARD.encode(&bytes))))
        }
    }
}

/// Bytes of a blob: text as text, anything else as base64.
fn piece(name: &str, word: &str) -> Result<String, Failure> {
    let bytes = bytes(word)?.unwrap_or_else(|| word.as_bytes().to_vec());
    Ok(match String::from_utf8(bytes) {
        Ok(text) => format!("{}:{}", quoted(name), quoted(&text)),
        Err(error) => {
            let base64 = STANDARD.encode(error.as_bytes());
            format!("{}:{}", quoted(&format!("{name}_base64")), quoted(&base64))
        }
    })
}

/// Warns about text that begins like JSON and is not; it is sent as text.
fn hint(name: &str, text: &str, error: &str) {
    if let Some(begins) = text.trim_start().chars().next().filter(|c| matches!(c, '{' | '[')) {
        eprintln!(
            "synod: `{}` begins with `{begins}` but is not JSON ({error}); sent as text",
            grammar::spelling(name)
        );
    } else if ["```json", "//"].iter().any(|mark| text.trim_start().starts_with(mark)) && text.contains('{') {
        eprintln!(
            "synod: `{}` begins with a fence or a comment, so it is not JSON; sent as text",
            grammar::spelling(name)
        );
    }
}

/// The text that `-` or `@FILE` refers to; `None` for any other value.
fn source(word: &str) -> Result<Option<String>, Failure> {
    let Some(bytes) = bytes(word)? else { return Ok(None) };
    let file = input::name(word.strip_prefix('@').unwrap_or(word));
    Ok(Some(input::decoded(&bytes, file)?.into_owned()))
}

fn bytes(word: &str) -> Result<Option<Vec<u8>>, Failure> {
    let path = word.strip_prefix('@').filter(|path| !path.starts_with('@') && !path.is_empty());
    match (word, path) {
        ("-", _) => input::bytes(word).map(Some),
        // `@-` is a file named `-`.
        (_, Some("-")) => input::bytes("./-").map(Some),
        (_, Some(path)) => input::bytes(path).map(Some).map_err(|failure| Failure {
            text: format!("{}; for a text that begins with `@`, write `@@`", failure.text),
            ..failure
        }),
        _ => Ok(None),
    }
}

/// A JSON string.
pub fn quoted(text: &str) -> String {
    serde_json::Value::from(text).to_string()
}

/// A duration with a unit, above zero and at most a year. A bare number is refused: it could mean seconds as well as milliseconds.
pub fn duration(word: &str) -> Option<std::time::Duration> {
    let ms = span(word).filter(|ms| (1..=31_536_000_000).contains(ms) && word.ends_with(char::is_alphabetic));
    ms.map(std::time::Duration::from_millis)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::command;

    fn typed(words: &str) -> Result<String, String> {
        let words: Vec<&str> = words.split(' ').collect();
        let matches = command()
            .try_get_matches_from(std::iter::once("synod").chain(words.iter().copied()))
            .map_err(|error| error.kind().to_string())?;
        let (machine, matches) = matches.subcommand().unwrap();
        let (verb, matches) = matches.subcommand().unwrap();
        object(grammar::find(machine, verb).unwrap(), matches).map_err(|failure| failure.text)
    }

    #[test]
    fn words_become_the_specs_json() {
        for (words, json) in [
            ("queue push q {\"z\":1.10,\"a\":2}", r#"{"queue":"q","body":{"z":1.10,"a":2}}"#),
            ("queue push q hello", r#"{"queue":"q","body":"hello"}"#),
            (
                "queue push q -5 --priority 7 --after 1,2 --after 3",
                r#"{"queue":"q","body":-5,"priority":7,"after":[1,2,3]}"#,
            ),
            ("queue push q", r#"{"queue":"q"}"#),
            ("queue push q @@home --delay-ms 5m", r#"{"queue":"q","body":"@home","delay_ms":300000}"#),
            (
                "schedule preview @daily --from 2000-02-29T01:30:00+01:30",
                r#"{"cron":"@daily","from":951782400000}"#,
            ),
            ("queue push q --delay_ms 250", r#"{"queue":"q","delay_ms":250}"#),
            ("queue fail 7 8 --fatal --reason no", r#"{"task":7,"fence":8,"reason":"no","fatal":true}"#),
            ("queue cancel 1 2 3", r#"{"tasks":[1,2,3]}"#),
            ("queue list --state ready", r#"{"state":"ready"}"#),
            ("queue list --state Ready", r#"{"state":"Ready"}"#),
            ("queue push q 56e9273", r#"{"queue":"q","body":"56e9273"}"#),
            (
                "queue push-all q [{\"body\":1},{\"body\":2}]",
                r#"{"queue":"q","tasks":[{"body":1},{"body":2}]}"#,
            ),
            ("queue push-all q {\"body\":1}", r#"{"queue":"q","tasks":[{"body":1}]}"#),
            ("queue finish 7 8 --result-base64 AAE=", r#"{"task":7,"fence":8,"result_base64":"AAE="}"#),
            (
                "journal append order-1 Placed {\"n\":1.10} Paid [3]",
                r#"{"journal":"order-1","events":[{"type":"Placed","data":{"n":1.10}},{"type":"Paid","data":[3]}]}"#,
            ),
            (
                "journal append order-1 {\"type\":\"Placed\",\"data\":1,\"id\":\"a\"} Paid dear",
                r#"{"journal":"order-1","events":[{"type":"Placed","data":1,"id":"a"},{"type":"Paid","data":"dear"}]}"#,
            ),
            ("agent join heron --capabilities a,b", r#"{"name":"heron","capabilities":["a","b"]}"#),
        ] {
            assert_eq!(typed(words).as_deref(), Ok(json), "{words}");
        }
    }

    #[test]
    fn mistakes_are_reported() {
        for (words, part) in [
            ("queue show x", "takes a whole number"),
            ("queue claim q --wait-ms soon", "30s"),
            ("queue push-all q nonsense", "takes JSON"),
            ("journal append order-1 Placed 1 Paid", "takes pairs of TYPE DATA, or JSON; `Paid` has no pair"),
            ("queue push q @/nowhere/at/all", "cannot read"),
        ] {
            let said = typed(words).unwrap_err();
            assert!(said.contains(part), "{words}: {said}");
        }
        assert!(typed("queue list --state eager").is_err());
        assert!(typed("queue finish 7").is_err());
    }

    #[test]
    fn durations_have_units() {
        for (word, ms) in [
            ("0", Some(0)),
            ("250ms", Some(250)),
            ("30s", Some(30_000)),
            ("2h", Some(7_200_000)),
            ("1d", Some(86_400_000)),
            ("1h30m", Some(5_400_000)),
            ("1.5s", Some(1_500)),
            ("x", None),
            ("1mo", None),
            ("3,600s", None),
            ("500us", None),
            ("10:52:00", None),
            ("-1s", None),
            ("", None),
            ("-1", None),
        ] {
            assert_eq!(span(word), ms, "{word}");
        }
    }
}
