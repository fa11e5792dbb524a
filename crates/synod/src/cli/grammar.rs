//! Builds `synod MACHINE VERB` from every command spec in the catalogue.
//!
//! The spec names at most three positional fields; every other field is `--name`.
//! Underscores in names become hyphens. An option may also be spelled like its field in the reference.
//!
//! | field kind | on the command line |
//! |---|---|
//! | boolean | a flag |
//! | a number whose name ends with `_ms` | milliseconds, or `30s`, `5m`, `2h`, `1d` |
//! | a cost in thousandths of a cent | that number, or `$1.50` |
//! | a list | `a,b,c`, or the option repeated |
//! | a list of records | JSON; if such a record is a text and a payload, also as pairs: `Paid '{"paid":30}'` |
//! | a payload | JSON, or any text; `-` standard input, `@FILE` a file, `@@…` a text that begins with `@` |

use super::layout;
use clap::builder::PossibleValuesParser;
use clap::{Arg, ArgAction, Command};
use std::sync::LazyLock;
use synod_core::catalogue::{self, Spec};
use synod_core::record::{Field, Kind};

/// The option for the request key.
pub const KEY: &str = "request-key";
/// The option for a lock that must be held.
pub const IF_LOCK: &str = "if-lock";
/// The option for an election that must be led.
pub const IF_TERM: &str = "if-term";
/// The option for queries of past state.
pub const AT: &str = "at";

/// Every command spec that a user can call; commands of the node itself are left out.
pub fn specs() -> impl Iterator<Item = &'static Spec> {
    static SPECS: LazyLock<Vec<&Spec>> = LazyLock::new(|| {
        let all = catalogue::commands().chain(catalogue::queries());
        all.filter(|spec| spec.is_public()).collect()
    });
    SPECS.iter().copied()
}

/// The spec that `machine verb` on the command line refers to.
pub fn find(machine: &str, typed: &str) -> Option<&'static Spec> {
    specs().find(|spec| spec.machine == machine && spelling(spec.verb) == typed)
}

/// The spec of a command that this program calls by name.
pub fn spec(machine: &str, verb: &str) -> &'static Spec {
    catalogue::find(machine, verb).expect("the catalogue has the verbs that are called by name")
}

/// A catalogue name as spelled on the command line.
pub fn spelling(name: &str) -> String {
    name.replace('_', "-")
}

/// The two fields of a record that can be given as a pair of text and payload: the only required ones.
pub fn pair(of: &Kind) -> Option<(&'static Field, &'static Field)> {
    let Kind::Record(fields) = of else { return None };
    let mut required = fields.iter().filter(|field| field.required());
    match (required.next(), required.next(), required.next()) {
        (Some(text), Some(data), None) if is_pair(text.kind, data.kind) => Some((text, data)),
        _ => None,
    }
}

fn is_pair(text: Kind, data: Kind) -> bool {
    matches!((text, data), (Kind::Text, Kind::Payload))
}

/// One command for each machine. Those that are `wanted` have a subcommand for each spec; building all would be most of the time of a start.
pub fn machines(wanted: &dyn Fn(&str) -> bool) -> Vec<Command> {
    let mut names: Vec<&str> = Vec::new();
    for spec in specs() {
        if !names.contains(&spec.machine) {
            names.push(spec.machine);
        }
    }
    let machine = |name: &'static str| {
        let verbs = specs().filter(|spec| spec.machine == name && wanted(name)).map(verb);
        Command::new(name).subcommand_required(true).arg_required_else_help(true).subcommands(verbs)
    };
    names.into_iter().map(machine).collect()
}

/// The command of one spec.
pub fn verb(spec: &Spec) -> Command {
    let mut command = Command::new(spelling(spec.verb))
        .about(as_typed(spec.about.trim().trim_end_matches('.'), spec))
        .after_long_help(more(spec));
    let (standing, named): (Vec<&Field>, Vec<&Field>) =
        spec.fields.iter().partition(|field| spec.positional.contains(&field.name));
    for (n, name) in spec.positional.iter().enumerate() {
        if let Some(field) = standing.iter().find(|field| field.name == *name) {
            let arg = positional(field, n + 1, n + 1 == spec.positional.len());
            command = command.arg(in_help(arg, spec));
        }
    }
    for field in named {
        command = command.arg(in_help(option(field), spec));
        if matches!(field.kind, Kind::Payload | Kind::Piece | Kind::Value) {
            command = command.arg(base64(field));
        }
    }
    if spec.is_query() {
        let about =
            "Query past state: an index, a time such as 2026-01-31T10:52:00Z, or `10m` for ten minutes ago";
        command.arg(Arg::new(AT).long(AT).value_name("INDEX|TIME").help(about))
    } else {
        command.arg(request_key(spec)).arg(if_lock()).arg(if_term())
    }
}

fn if_lock() -> Arg {
    let about = "Run only if this lock is held with this fence; repeatable";
    Arg::new(IF_LOCK).long(IF_LOCK).value_name("NAME@FENCE").action(ArgAction::Append).help(about)
}

fn if_term() -> Arg {
    let about = "Run only if this election is led with this term; repeatable";
    Arg::new(IF_TERM).long(IF_TERM).value_name("NAME@TERM").action(ArgAction::Append).help(about)
}

/// `--request-key`, also `--key` unless the spec has a field of that name.
fn request_key(spec: &Spec) -> Arg {
    let about = "Idempotency key: the command runs once, however often it is sent";
    let arg = Arg::new(KEY).long(KEY).value_name("KEY").help(about);
    if spec.fields.iter().any(|field| field.name == "key") { arg } else { arg.visible_alias("key") }
}

/// Rewrites field names in an argument's help as command-line options.
fn in_help(arg: Arg, spec: &Spec) -> Arg {
    let help = arg.get_help().map(|help| as_typed(&help.to_string(), spec));
    arg.help(help.unwrap_or_default())
}

/// Rewrites field names for the command line: `wait_ms` as --wait-ms, positional fields in capitals.
fn as_typed(text: &str, spec: &Spec) -> String {
    let quoted: Vec<&str> = text.split('`').collect();
    spec.fields.iter().filter(|field| quoted.contains(&field.name)).fold(text.to_owned(), |text, field| {
        let typed = match spec.positional.contains(&field.name) {
            true => field.name.to_uppercase(),
            false => format!("--{}", spelling(field.name)),
        };
        // A setting may have the same name as a field, and is not an option.
        let (named, setting) = (format!("`{}`", field.name), format!("setting `{}`", field.name));
        text.replace(&setting, "\0").replace(&named, &typed).replace('\0', &setting)
    })
}

fn positional(field: &Field, index: usize, last: bool) -> Arg {
    let arg = shaped(field, Arg::new(field.name).index(index).required(field.required())).help(about(field));
    // A positional argument shows its name instead of its type.
    let arg = arg.value_name(field.name.to_uppercase());
    let arg = match field.kind {
        Kind::List(of) => match pair(of) {
            Some((text, data)) => arg
                .value_names([text, data].map(|field| field.name.to_uppercase()))
                .help(format!("{}; as pairs, or as JSON", about(field))),
            None => arg,
        },
        _ => arg,
    };
    match field.kind {
        Kind::List(_) if last => arg.num_args(1..).action(ArgAction::Append),
        _ => arg,
    }
}

fn option(field: &Field) -> Arg {
    let arg = Arg::new(field.name).long(spelling(field.name)).help(about(field)).hide(field.is_retired());
    let arg = if field.name.contains('_') { arg.alias(field.name) } else { arg };
    match field.kind {
        Kind::Bool => arg.action(ArgAction::SetTrue),
        Kind::List(_) => shaped(field, arg).action(ArgAction::Append).required(field.required()),
        // The payload may be given as base64 instead; a missing one is reported later.
        Kind::Payload | Kind::Piece | Kind::Value => shaped(field, arg),
        _ => shaped(field, arg).required(field.required()),
    }
}

fn base64(field: &Field) -> Arg {
    Arg::new(format!("{}_base64", field.name))
        .long(format!("{}-base64", spelling(field.name)))
        .value_name("BASE64")
        .hide_short_help(true)
        .help(format!("The value as base64-encoded bytes, instead of --{}", spelling(field.name)))
}

fn shaped(field: &Field, arg: Arg) -> Arg {
    let arg = arg.value_name(shape(field));
    match field.kind {
        Kind::Choice(words) => {
            arg.value_parser(PossibleValuesParser::new(words.iter().copied())).ignore_case(true)
        }
        Kind::Integer | Kind::Payload | Kind::Piece | Kind::Value | Kind::Json => {
            arg.allow_hyphen_values(true)
        }
        _ => arg,
    }
}

/// The placeholder for the value in help.
fn shape(field: &Field) -> String {
    match field.kind {
        _ if field.name.ends_with("_ms") => "MS".into(),
        Kind::Number | Kind::Integer => "N".into(),
        Kind::Payload | Kind::Value | Kind::Json | Kind::Record(_) => "JSON".into(),
        Kind::Piece => "TEXT".into(),
        Kind::List(Kind::Record(_)) | Kind::Commands => "JSON".into(),
        Kind::Bytes | Kind::Array(_) => "HEX".into(),
        Kind::List(_) => format!("{},…", field.name.trim_end_matches('s').to_uppercase()),
        _ => field.name.to_uppercase(),
    }
}

/// The field's description with its range and unit.
fn about(field: &Field) -> String {
    let text = field.about.trim().trim_end_matches('.');
    let (min, max) = match field.range {
        Some(range) if !matches!(field.kind, Kind::Bool | Kind::Choice(_)) => range,
        _ => return text.to_owned(),
    };
    let unit = match field.kind {
        Kind::Text | Kind::Bytes => " bytes",
        Kind::List(_) => " items",
        _ if field.name.ends_with("_ms") => " ms; also 30s, 5m, 2h",
        _ if field.is_money() => "; also $1.50",
        _ => "",
    };
    format!("{text} [{min} to {max}{unit}]")
}

/// The part of a help page below the arguments.
fn more(spec: &Spec) -> String {
    let mut text = String::new();
    if !spec.reply.is_empty() {
        text.push_str("Reply:\n");
        let width = spec.reply.iter().map(|field| field.name.len()).max().unwrap_or_default();
        for field in spec.reply {
            text.push_str(&layout::row(field.name, width, field.about.trim()));
        }
        text.push('\n');
    }
    if !spec.refusals.is_empty() {
        let codes: Vec<String> = spec.refusals.iter().map(ToString::to_string).collect();
        text.push_str(&format!("Refusal codes: {}\n\n", codes.join(", ")));
    }
    text.push_str(&layout::json("As JSON: ", spec.example.trim()));
    text
}
