//! Generates the verbs in TypeScript: a module for each machine, with its records and a class of methods.
//!
//! The positional arguments of a method are those of the command line; all others are members of one object.
//! Names are in camel case; the SDK translates them, except inside of payloads.

use super::specs::{self, Holds, MADE, Machine, Member, Record, Verb, camel, sentence};
use std::collections::BTreeSet;

/// Names that JavaScript does not allow for parameters, as far as the catalogue has them.
const RESERVED: &[&str] = &["with"];

/// Every file: name and text.
pub fn files() -> Vec<(String, String)> {
    let machines = specs::machines();
    let mut files: Vec<_> =
        machines.iter().map(|machine| (format!("{}.ts", machine.name), file(machine))).collect();
    files.push(("errors.ts".into(), errors()));
    files.push(("payloads.ts".into(), payloads(&machines)));
    files.push(("index.ts".into(), index(&machines)));
    files
}

/// A class for each code of a refusal.
fn errors() -> String {
    let mut text = format!("// {MADE}\n\nimport {{ Refusal }} from \"../errors.js\";\n");
    for (name, _, about) in specs::refusals() {
        text += &format!("\n/** {about} */\nexport class {name}Error extends Refusal {{}}\n");
    }
    let codes: Vec<String> =
        specs::refusals().iter().map(|(name, code, _)| format!("  {code}: {name}Error,\n")).collect();
    text + &format!("\n/** The class for each code. */\nexport const refusals = {{\n{}}};\n", codes.concat())
}

fn index(machines: &[Machine]) -> String {
    let mut text = format!("// {MADE}\n\n");
    for Machine { name, .. } in machines {
        text += &format!("export * as {name} from \"./{name}.js\";\n");
    }
    text + "export * from \"./errors.js\";\n"
}

/// For each machine, the members whose content belongs to agents, so that names in it are not translated.
fn payloads(machines: &[Machine]) -> String {
    let mut text = format!(
        "// {MADE}\n\n/** For each machine, the members whose content belongs to agents: names in it are not translated. */\nexport const payloads: Record<string, string[]> = {{\n"
    );
    for machine in machines {
        let (mut payloads, mut records) = (BTreeSet::new(), BTreeSet::new());
        let of_verbs = machine.verbs.iter().flat_map(|verb| &verb.takes);
        for member in of_verbs.chain(machine.records.iter().flat_map(|record| &record.members)) {
            match inner(&member.holds) {
                Holds::Json | Holds::Payload => payloads.insert(member.name),
                Holds::Record(_) => records.insert(member.name),
                _ => false,
            };
        }
        let both: Vec<_> = payloads.intersection(&records).collect();
        assert!(both.is_empty(), "{both:?} of {} are payloads and records", machine.name);
        text += &format!("  {}: {:?},\n", machine.name, payloads.iter().collect::<Vec<_>>());
    }
    text + "};\n"
}

fn inner(holds: &Holds) -> &Holds {
    if let Holds::List(of) = holds { inner(of) } else { holds }
}

fn file(machine: &Machine) -> String {
    let is_whole =
        |record: &Record| machine.verbs.iter().any(|verb| verb.reply.as_deref() == Some(&record.name));
    let mut body: String = machine.records.iter().map(|of| record(of, is_whole(of))).collect();
    let mut methods = String::new();
    for verb in &machine.verbs {
        let (options, method) = method(machine, verb);
        body += &options;
        methods += &method;
    }
    body += &format!(
        "\n/** The commands and queries of `{}`. */\nexport class {}<C extends Caller = Caller> extends Handle<C> {{\n  protected override readonly machine = {0:?};\n{}}}\n",
        machine.name,
        camel(machine.name),
        methods
    );
    let types = ["Pages", "Payload", "Reply"].into_iter().filter(|name| {
        [format!(": {name}"), format!("extends {name} "), format!("<{name}>")]
            .iter()
            .any(|used| body.contains(used))
    });
    let mut types: String = types.map(|name| format!(", type {name}")).collect();
    if body.contains("many(") {
        types += ", many";
    }
    format!(
        "// The verbs of `{}`. {MADE}\n\nimport {{ type Caller, Handle{types} }} from \"../handle.js\";\n{body}",
        machine.name
    )
}

fn record(record: &Record, is_whole: bool) -> String {
    let name = if is_whole { format!("{} extends Reply", record.name) } else { record.name.clone() };
    interface(&name, &record.about, &record.members.iter().collect::<Vec<_>>(), record.reply)
}

fn interface(name: &str, about: &str, members: &[&Member], reply: bool) -> String {
    let line = |member: &&Member| {
        let there = member.required || reply && matches!(member.holds, Holds::Bool | Holds::List(_));
        let there = there && (reply || !matches!(member.holds, Holds::Bool));
        let there = if there { "" } else { "?" };
        // Callers pass on what may be missing, also under `exactOptionalPropertyTypes`.
        let or = if there.is_empty() || reply { "" } else { " | undefined" };
        format!("  /** {} */\n  {}{there}: {}{or};\n", member.about, small(member.name), kind(member))
    };
    let lines: String = members.iter().map(line).collect();
    format!("\n/** {about} */\nexport interface {name} {{\n{lines}}}\n")
}

/// The interface of the named arguments, and the method.
fn method(machine: &Machine, verb: &Verb) -> (String, String) {
    let (first, others) = verb.arguments();
    let name = small(verb.spec.verb);
    let is_needed = others.iter().any(|member| member.required && !matches!(member.holds, Holds::Bool));
    let mut parameters: Vec<String> = first.iter().map(|member| parameter(member, is_needed)).collect();
    let mut fields: Vec<String> = first.iter().map(|member| value(member)).collect();
    let mut options = String::new();
    if !others.is_empty() {
        let kind = format!("{}Options", camel(verb.spec.verb));
        let about = format!("The named arguments of `{}`.", verb.spec.name());
        let others: Vec<Member> = others
            .iter()
            .map(|member| Member { about: verb.about(machine, member), ..(*member).clone() })
            .collect();
        options = interface(&kind, &about, &others.iter().collect::<Vec<_>>(), false);
        parameters.push(format!("options: {kind}{}", if is_needed { "" } else { " = {}" }));
        fields.push("...options".into());
    }
    let fields = if fields.is_empty() { "{}".into() } else { format!("{{ {} }}", fields.join(", ")) };
    let reply = verb.reply.as_deref().unwrap_or("Reply");
    let about = format!("{} {}", sentence(verb.spec.about), sentence(verb.spec.model));
    let (kind, call) = match verb.pages(machine) {
        Some((rows, row, after)) => (
            format!("Pages<{reply}, {row}>"),
            format!("pages(\"{}\", \"{}\", \"{after}\", {fields})", verb.spec.verb, small(rows)),
        ),
        None => (format!("Promise<{reply}>"), format!("perform(\"{}\", {fields})", verb.spec.verb)),
    };
    let method = format!(
        "\n  /** {about} */\n  {name}({}): {kind} {{\n    return this.{call};\n  }}\n",
        parameters.join(", ")
    );
    (options, method)
}

/// A positional parameter. A list of single values also takes one value. If `is_needed`, a required parameter follows.
fn parameter(member: &Member, is_needed: bool) -> String {
    let kind = match scalar(member) {
        Some(one) => format!("{one} | {one}[]"),
        None => kind(member),
    };
    match (member.required, is_needed) {
        (true, _) => format!("{}: {kind}", ident(member.name)),
        (false, true) => format!("{}: {kind} | undefined", ident(member.name)),
        (false, false) => format!("{}?: {kind}", ident(member.name)),
    }
}

fn value(member: &Member) -> String {
    let (name, ident) = (small(member.name), ident(member.name));
    match scalar(member) {
        Some(_) => format!("{name}: many({ident})"),
        None if name == ident => name,
        None => format!("{name}: {ident}"),
    }
}

fn ident(name: &str) -> String {
    if RESERVED.contains(&name) { format!("{name}_") } else { small(name) }
}

fn scalar(member: &Member) -> Option<&'static str> {
    match &member.holds {
        Holds::List(of) => match &**of {
            Holds::Text => Some("string"),
            Holds::Number => Some("number"),
            _ => None,
        },
        _ => None,
    }
}

fn kind(member: &Member) -> String {
    if !member.choices.is_empty() {
        let choices: Vec<String> = member.choices.iter().map(|choice| format!("\"{choice}\"")).collect();
        return choices.join(" | ");
    }
    match &member.holds {
        Holds::Record(name) if member.takes_dollars => format!("{name} | number | `$${{number}}`"),
        _ if member.takes_dollars => "number | `$${number}`".into(),
        holds => of(holds),
    }
}

fn of(holds: &Holds) -> String {
    match holds {
        Holds::Bool => "boolean".into(),
        Holds::Number | Holds::Integer => "number".into(),
        Holds::Text => "string".into(),
        Holds::Json | Holds::Payload => "Payload".into(),
        Holds::List(item) => format!("{}[]", of(item)),
        Holds::Record(name) => name.clone(),
    }
}

/// `lease_ms` as `leaseMs`.
fn small(name: &str) -> String {
    let name = camel(name);
    name[..1].to_lowercase() + &name[1..]
}
