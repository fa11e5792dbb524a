//! Generates the verbs in Python: a module for each machine, with its records and two classes of methods, blocking and asynchronous.
//!
//! The positional arguments of a method are those of the command line; all others are keywords.

use super::specs::{self, Holds, MADE, Machine, Member, Record, Verb, camel, sentence};
use std::fmt::Write;

/// Names that Python reserves; an underscore is appended to them.
const RESERVED: &[&str] = &[
    "and", "as", "assert", "async", "await", "break", "class", "continue", "def", "del", "elif", "else",
    "except", "finally", "for", "from", "global", "if", "import", "in", "is", "lambda", "nonlocal", "not",
    "or", "pass", "raise", "return", "try", "while", "with", "yield",
];

/// Every file: name and text.
pub fn files() -> Vec<(String, String)> {
    let machines = specs::machines();
    let mut files: Vec<_> =
        machines.iter().map(|machine| (format!("{}.py", machine.name), file(machine))).collect();
    files.push(("errors.py".into(), errors()));
    let package = format!("\"\"\"Every command and query, by machine. {MADE}\"\"\"\n");
    files.push(("__init__.py".into(), package));
    files
}

/// An exception for each code of a refusal.
fn errors() -> String {
    let mut text = format!("\"\"\"An exception for each reason to refuse a call. {MADE}\"\"\"\n\n");
    text += "from .._errors import Refusal\n";
    for (name, code, about) in specs::refusals() {
        text +=
            &format!("\n\nclass {name}Error(Refusal):\n    \"\"\"{about}\"\"\"\n\n    code = \"{code}\"\n");
    }
    let names: Vec<String> =
        specs::refusals().iter().map(|(name, ..)| format!("    {name}Error.code: {name}Error,\n")).collect();
    text + &format!(
        "\n\nREFUSALS: dict[str, type[Refusal]] = {{\n{}}}\n\"\"\"The class for each code.\"\"\"\n",
        names.concat()
    )
}

fn file(machine: &Machine) -> String {
    let mut body = String::new();
    for record in &machine.records {
        body += &if record.reply { reply(machine, record) } else { request(record) };
    }
    let handle = camel(machine.name);
    for (base, name) in [("Handle", handle.clone()), ("AsyncHandle", format!("Async{handle}"))] {
        let asynchronous = base == "AsyncHandle";
        let kind = if asynchronous { "The same methods for asyncio" } else { "The commands and queries" };
        write!(body, "\n\nclass {name}({base}):\n    \"\"\"{kind} of `{}`.\"\"\"\n\n", machine.name)
            .expect("writing to a string");
        writeln!(body, "    _machine = \"{}\"", machine.name).expect("writing to a string");
        machine.verbs.iter().for_each(|verb| body += &method(machine, verb, asynchronous));
    }
    let used = |name: &&str| body.contains(*name);
    let list =
        |names: &[&str]| names.iter().copied().filter(|name| used(name)).collect::<Vec<_>>().join(", ");
    let mut head = format!("\"\"\"The verbs of `{}`. {MADE}\"\"\"\n\n", machine.name);
    head += "from __future__ import annotations\n\n";
    if used(&"Sequence[") {
        head += "from collections.abc import Sequence\n";
    }
    let checked = used(&"NotRequired[");
    let typing = [checked.then_some("TYPE_CHECKING"), (used(&": Any") || used(&"[Any")).then_some("Any")];
    let typing = typing.into_iter().flatten().map(str::to_owned);
    let more = list(&["Literal", "TypedDict"]);
    let typing: Vec<String> = typing.chain((!more.is_empty()).then_some(more)).collect();
    if !typing.is_empty() {
        head += &format!("from typing import {}\n", typing.join(", "));
    }
    let bases = ["AsyncHandle", "Handle", "Page", "Record", "Reply"];
    let bases = bases.into_iter().filter(|name| {
        [format!("({name})"), format!("({name}["), format!("> {name}:")]
            .iter()
            .any(|used| body.contains(used))
    });
    head += &format!("\nfrom .._record import {}\n", bases.collect::<Vec<_>>().join(", "));
    if checked {
        head += "\nif TYPE_CHECKING:\n    from typing_extensions import NotRequired\n";
    }
    head + &body
}

/// A class for a part of a reply. A missing optional field is `None`, a missing list is empty.
fn reply(machine: &Machine, record: &Record) -> String {
    let page = machine.verbs.iter().filter(|verb| verb.reply.as_deref() == Some(&record.name));
    let page = page.filter_map(|verb| verb.pages(machine)).next();
    let is_whole = machine.verbs.iter().any(|verb| verb.reply.as_deref() == Some(&record.name));
    let plain = if is_whole { "Reply" } else { "Record" };
    let base = page.as_ref().map_or(plain.into(), |(_, row, _)| format!("Page[\"{row}\"]"));
    let mut text = format!("\n\nclass {}({base}):\n    \"\"\"{}\"\"\"\n", record.name, record.about);
    let nested = record
        .members
        .iter()
        .filter_map(|member| Some(format!("\"{}\": {}", member.name, named(&member.holds)?)));
    let nested: Vec<String> = nested.collect();
    if !nested.is_empty() {
        text += &format!("\n    _records = {{{}}}\n", nested.join(", "));
    }
    if let Some((rows, ..)) = page {
        text += &format!("    _rows = \"{rows}\"\n");
    }
    for member in &record.members {
        let kind = kind(member);
        let (kind, missing) = match &member.holds {
            Holds::List(_) => (kind, " = ()"),
            Holds::Bool => (kind, " = False"),
            Holds::Json | Holds::Payload => (kind, " = None"),
            _ if member.required => (kind, ""),
            _ => (format!("{kind} | None"), " = None"),
        };
        text += &format!("\n    {}: {kind}{missing}\n    \"\"\"{}\"\"\"\n", ident(member.name), member.about);
    }
    if record.members.iter().map(|member| member.name).eq(synod_core::machines::COUNTERS) {
        text += "\n    @property\n    def dollars(self) -> float:\n";
        text += "        \"\"\"The cost in dollars.\"\"\"\n        return (self.cost or 0) / 100_000\n";
    }
    text
}

/// The record inside of a member, if there is one.
fn named(holds: &Holds) -> Option<&str> {
    match holds {
        Holds::Record(name) => Some(name),
        Holds::List(of) => named(of),
        _ => None,
    }
}

/// A dictionary type for a part of a request.
fn request(record: &Record) -> String {
    let member_type = |member: &Member| match member.required && !matches!(member.holds, Holds::Bool) {
        true => kind(member),
        false => format!("NotRequired[{}]", kind(member)),
    };
    if record.members.iter().any(|member| RESERVED.contains(&member.name)) {
        // As texts, because Python 3.10 has no `NotRequired`.
        let members =
            record.members.iter().map(|member| format!("\"{}\": {:?}", member.name, member_type(member)));
        let members = members.collect::<Vec<_>>().join(", ");
        return format!(
            "\n\n{0} = TypedDict(\"{0}\", {{{members}}})\n\"\"\"{1}\"\"\"\n",
            record.name, record.about
        );
    }
    let mut text = format!("\n\nclass {}(TypedDict):\n    \"\"\"{}\"\"\"\n", record.name, record.about);
    for member in &record.members {
        text +=
            &format!("\n    {}: {}\n    \"\"\"{}\"\"\"\n", member.name, member_type(member), member.about);
    }
    text
}

fn method(machine: &Machine, verb: &Verb, asynchronous: bool) -> String {
    let (first, others) = verb.arguments();
    let mut parameters = vec!["self".to_owned()];
    parameters.extend(first.iter().map(|member| parameter(member, true)));
    if !others.is_empty() {
        parameters.push("*".into());
    }
    parameters.extend(others.iter().map(|member| parameter(member, false)));
    let reply = verb.reply.as_deref().unwrap_or("Reply");
    let name = ident(verb.spec.verb);
    let about = sentence(verb.spec.about);
    let is_sent = |member: &&&Member| member.required && !matches!(member.holds, Holds::Bool);
    let all = || first.iter().chain(&others);
    let sent: Vec<String> = all()
        .filter(is_sent)
        .map(|member| {
            format!("\"{}\": {}", member.name, value(member, first.iter().any(|own| own.name == member.name)))
        })
        .collect();
    let mut call = vec![format!("\"{}\"", verb.spec.verb), reply.into(), format!("{{{}}}", sent.join(", "))];
    call.extend(all().filter(|member| !is_sent(member)).map(|member| {
        let or = if matches!(member.holds, Holds::Bool) { " or None" } else { "" };
        format!("{0}={0}{or}", ident(member.name))
    }));
    let (def, wait) = if asynchronous { ("async def", "await ") } else { ("def", "") };
    let (paged, page) = match verb.pages(machine) {
        Some((.., after)) => ("_page", format!("\"{}\", ", ident(after))),
        None => ("_call", String::new()),
    };
    let mut text =
        format!("\n    {def} {name}(\n        {},\n    ) -> {reply}:\n", parameters.join(",\n        "));
    if asynchronous {
        text += &format!("        \"\"\"{about} See `{}.{name}`.\"\"\"\n", camel(machine.name));
    } else {
        text += &format!("        \"\"\"{about}\n\n        {}\n", sentence(verb.spec.model));
        if parameters.len() > 1 {
            text += "\n        Args:\n";
        }
        for member in all() {
            text += &format!("            {}: {}\n", ident(member.name), verb.about(machine, member));
        }
        text += "        \"\"\"\n";
    }
    text + &format!("        return {wait}self.{paged}({page}{})\n", call.join(", "))
}

/// A parameter. A list of single values also takes one value, if it is positional.
fn parameter(member: &Member, positional: bool) -> String {
    let mut kind = kind(member);
    if positional && let Some(one) = scalar(member) {
        kind = format!("{one} | {kind}");
    }
    match member.holds {
        Holds::Bool => format!("{}: bool = False", ident(member.name)),
        _ if member.required => format!("{}: {kind}", ident(member.name)),
        Holds::Json | Holds::Payload => format!("{}: {kind} = None", ident(member.name)),
        _ => format!("{}: {kind} | None = None", ident(member.name)),
    }
}

fn value(member: &Member, positional: bool) -> String {
    let name = ident(member.name);
    match &member.holds {
        Holds::List(of) if matches!(**of, Holds::Record(_)) => format!("self._records({name})"),
        _ if positional && scalar(member).is_some() => format!("self._many({name})"),
        _ => name,
    }
}

/// The type of the items in a list of single values.
fn scalar(member: &Member) -> Option<&'static str> {
    match &member.holds {
        Holds::List(of) => match &**of {
            Holds::Text => Some("str"),
            Holds::Number => Some("int"),
            _ => None,
        },
        _ => None,
    }
}

fn kind(member: &Member) -> String {
    if !member.choices.is_empty() {
        return format!("Literal{:?}", member.choices);
    }
    match &member.holds {
        Holds::Record(name) if member.takes_dollars => format!("{name} | float | str"),
        _ if member.takes_dollars => "int | str".into(),
        holds => of(holds),
    }
}

fn of(holds: &Holds) -> String {
    match holds {
        Holds::Bool => "bool".into(),
        Holds::Number | Holds::Integer => "int".into(),
        Holds::Text => "str".into(),
        Holds::Json | Holds::Payload => "Any".into(),
        Holds::List(item) => format!("Sequence[{}]", of(item)),
        Holds::Record(name) => name.clone(),
    }
}

/// A name that Python does not reserve.
fn ident(name: &str) -> String {
    if RESERVED.contains(&name) { format!("{name}_") } else { name.into() }
}
