//! Keeps a request out of the log while members may run a release that would fold it differently.
//!
//! `versions/N.txt` has the commands and queries of fold version N, each with its fields and their choices.

use crate::judge::envelope_of;
use crate::request::{Checked, manages};
use serde_json::Value;
use synod_core::catalogue;
use synod_core::codec::Reader;
use synod_core::council::MEMBERS;
use synod_core::fold::FOLD_VERSION;
use synod_core::json::{NoBodies, Render};
use synod_core::record::{Field, Kind};
use synod_core::refusal::{Refusal, unsupported};
use synod_core::rules::Rules;
use synod_core::settings;

/// The fold version of release 0.3, whose members do not report theirs.
pub const RELEASED: u16 = Rules::V0_3.version();
/// The first whose members have confirmations, motions for any command, and long waits.
pub const ADMINISTERED: u16 = Rules::V0_4.version();

fn commands(version: u16) -> &'static str {
    if version < ADMINISTERED { include_str!("versions/13.txt") } else { include_str!("versions/34.txt") }
}

/// Refuses a request that a council with this fold version does not have.
pub fn check(version: u16, request: &Checked) -> Result<(), Refusal> {
    if version >= FOLD_VERSION {
        return Ok(());
    }
    let (name, fields) = (request.spec.name(), synod_core::json::read(&request.fields).unwrap_or_default());
    let is_known = |setting: &str| {
        Rules::of(version.into()).into_iter().flat_map(settings::known).any(|it| it.name == setting)
    };
    let is_early = version < ADMINISTERED;
    let has_context = envelope_of(&request.request)
        .is_some_and(|it| is_early && (it.tracestate.or(it.baggage).is_some() || it.parent.is_some()));
    let newer = match (&*name, *request.principal == *MEMBERS) {
        ("space.members", false) if is_early => Some("a confirmation".to_owned()),
        (_, true) if is_early && !manages(request.spec) => Some(format!("a motion for {name}")),
        ("space.set", _) => {
            let setting = fields["name"].as_str().filter(|it| !is_known(it) && settings::find(it).is_some());
            setting.map(|setting| format!("the setting `{setting}`"))
        }
        ("queue.suspend", _) if is_early && fields["waits"].get(100).is_some() => {
            Some("a list of over 100 waits".to_owned())
        }
        _ => in_command(commands(version), &name, &fields),
    };
    refuse(
        version,
        newer.or_else(|| has_context.then(|| "the baggage of a trace, or a parent in a header".to_owned())),
    )
}

/// The same for a query, so that a newer worker fails before it has done work that it could not record.
pub fn check_query(version: u16, query: &[u8]) -> Result<(), Refusal> {
    let newer =
        query.split_first_chunk().filter(|_| version < FOLD_VERSION).and_then(|([machine, verb], rest)| {
            let (spec, mut fields) = (catalogue::verb(*machine, *verb)?, String::new());
            Render::new(&NoBodies).object_from(spec.fields, Reader::new(rest), &mut fields).ok()?;
            in_command(commands(version), &spec.name(), &serde_json::from_str(&fields).ok()?)
        });
    refuse(version, newer)
}

fn refuse(version: u16, newer: Option<String>) -> Result<(), Refusal> {
    match newer {
        None => Ok(()),
        Some(newer) => Err(unsupported(format!(
            "{newer} is newer than the council's fold version {version}; use the client of that release, or upgrade all members and run `synod council propose upgrade`"
        ))),
    }
}

/// The first part of a command that is newer.
fn in_command(all: &str, name: &str, value: &Value) -> Option<String> {
    let Some(known) = all.lines().find(|line| line.split(' ').next() == Some(name)) else {
        return Some(name.to_owned());
    };
    let spec = name.split_once('.').and_then(|(machine, verb)| catalogue::find(machine, verb))?;
    in_record(all, &known.split(' ').collect::<Vec<_>>(), "", spec.fields, value)
}

fn in_record(all: &str, known: &[&str], above: &str, fields: &[Field], record: &Value) -> Option<String> {
    fields.iter().find_map(|field| {
        let value = record.get(field.name).or_else(|| record.get(format!("{}_base64", field.name)))?;
        let is_left_out = match field.kind {
            Kind::Bool => *value == false,
            Kind::List(_) => value.as_array().is_some_and(Vec::is_empty),
            _ => false,
        };
        let path = format!("{above}{}", field.name);
        unknown(known, &path)
            .or_else(|| in_value(all, known, &path, field.kind, value))
            .filter(|_| !is_left_out)
    })
}

fn in_value(all: &str, known: &[&str], path: &str, kind: Kind, value: &Value) -> Option<String> {
    let mut items = value.as_array().into_iter().flatten();
    match kind {
        Kind::Record(fields) => in_record(all, known, &format!("{path}."), fields, value),
        Kind::List(of) => items.find_map(|item| in_value(all, known, path, *of, item)),
        Kind::Choice(_) => unknown(known, &format!("{path}={}", value.as_str()?)),
        Kind::Commands => {
            items.filter_map(Value::as_object).flatten().find_map(|(name, it)| in_command(all, name, it))
        }
        _ => None,
    }
}

fn unknown(known: &[&str], word: &str) -> Option<String> {
    (!known.contains(&word)).then(|| format!("`{word}` of {}", known[0]))
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn newer_commands_fields_and_choices_are_found_at_any_depth() {
        let push = |task: Value| json!({"commands": [{"queue.push_all": {"queue": "q", "tasks": [task]}}]});
        for (version, name, fields, newer) in [
            (13, "space.txn", push(json!({"body": {"account": "a"}, "unattended": false})), None),
            (13, "space.txn", push(json!({"account": "a"})), Some("`tasks.account` of queue.push_all")),
            (13, "fleet.budget", json!({"of": "queue"}), None),
            (13, "fleet.budget", json!({"of": "account"}), Some("`of=account` of fleet.budget")),
            (13, "queue.attend", json!({}), Some("queue.attend")),
            (34, "space.txn", push(json!({"account": "a"})), None),
            (34, "space.txn", push(json!({"shielded": true})), Some("`tasks.shielded` of queue.push_all")),
        ] {
            assert_eq!(in_command(commands(version), name, &fields).as_deref(), newer, "{fields}");
        }
    }

    fn check_listed(line: &str, path: &str, kind: Kind) {
        let has = |word: &str| line.split(' ').any(|own| own == word);
        match kind {
            _ if !has(path) => {}
            Kind::List(of) => check_listed(line, path, *of),
            Kind::Choice(of) => assert!(has(&format!("{path}={}", of[0])), "{line}: {path}"),
            Kind::Record(of) => {
                assert!(has(&format!("{path}.{}", of[0].name)), "{line}: {path}");
                of.iter().for_each(|it| check_listed(line, &format!("{path}.{}", it.name), it.kind));
            }
            _ => {}
        }
    }

    #[test]
    fn each_released_record_and_choice_is_listed_with_its_parts() {
        for line in [RELEASED, ADMINISTERED].into_iter().flat_map(|it| commands(it).lines()) {
            let spec = catalogue::commands()
                .chain(catalogue::queries())
                .find(|it| line.split(' ').next() == Some(&it.name()))
                .unwrap();
            spec.fields.iter().for_each(|field| check_listed(line, field.name, field.kind));
        }
    }
}
