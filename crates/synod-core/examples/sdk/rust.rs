//! Generates the verbs in Rust: a file for each machine, with a struct for each verb and methods for the machine's handle.
//!
//! By default a method takes the required fields of the spec and returns the whole reply.
//! Other signatures are listed here.

use super::specs::{self, Holds, MADE, Machine, Member, Record, Verb, camel, sentence};

/// Handles whose method and type are not the machine's name and its plural.
const HANDLES: &[(&str, &str, &str)] = &[
    ("space", "admin", "Admin"),
    ("agent", "agents", "Agents"),
    ("kv", "kv", "Kv"),
    ("mail", "mail", "Mail"),
    ("fleet", "fleet", "Fleet"),
];

/// Verbs with handwritten methods, which do more than send the command.
const BY_HAND: &str = "
    space.txn agent.join agent.leave agent.heartbeat queue.claim queue.cancel kv.get
    mail.receive mail.reply mail.request lock.acquire
    topic.publish_all topic.read topic.fetch topic.ack topic.nack
    journal.append journal.read journal.category journal.load blob.put
    election.campaign election.observe auction.ask auction.bid auction.attend
    schedule.set schedule.show ballot.open ballot.votes ballot.evidence
    pipeline.define pipeline.take pipeline.inputs doc.create doc.rule doc.show
";

/// Methods with a different signature: the arguments, and the returned member of the reply; `()` is nothing, `Value` the reply as JSON.
///
/// An optional number is left out when it is zero; an argument with `?` is an `Option`.
const SIGNATURES: &str = "
    queue.push(queue, body)
    queue.extend(task, fence, lease_ms)
    queue.finish(task, fence, result) -> ()
    queue.fail(task, fence, reason, fatal)
    queue.release(task, fence) -> ()
    queue.progress(task, fence, note) -> ()
    queue.stats(queue) -> Value
    queue.why(task) -> Value
    queue.show(task) -> Value
    kv.put(key, value) -> revision
    kv.delete(key) -> Value
    kv.increment(key, by?)
    kv.list(prefix) -> Value
    mail.ack(message, fence) -> ()
    mail.nack(message, fence, reason, retry_ms?)
    mail.extend(message, fence, lease_ms) -> until
    mail.cancel(message) -> ()
    mail.show(message) -> Value
    mail.inbox(agent) -> Value
    lock.renew(lock, fence, ttl_ms) -> until
    lock.release(lock, fence) -> names
    lock.check(name, fence) -> Value
    lock.why(name) -> Value
    topic.publish(topic, body) -> first
    topic.join(group, topic, from) -> ()
    topic.leave(group) -> ()
    journal.snapshot(journal, revision, state, type?) -> ()
    journal.truncate(journal, before) -> removed
    journal.delete(journal) -> deleted
    journal.show(journal) -> Value
    journal.state(journal, projection?) -> Value
    journal.projection(name) -> Value
    blob.show(blob) -> Value
    blob.delete(blob) -> Value
    election.resign(election, term) -> candidates
    election.transfer(election, term, to) -> term
    election.proclaim(election, term, value) -> ()
    election.check(election, term) -> ()
    auction.decline(auction, reason) -> ()
    auction.not_understood(auction, reason) -> ()
    auction.review(auction, after?) -> Value
    auction.award(auction, bids) -> Value
    auction.done(auction, fence, result) -> ()
    auction.fail(auction, fence, reason) -> ()
    auction.cancel(auction, reason) -> ()
    auction.show(auction, after?, wait_ms) -> Value
    schedule.pause(schedule) -> ()
    schedule.resume(schedule) -> next
    schedule.delete(schedule) -> fired
    schedule.fire(schedule) -> ()
    ballot.close(ballot) -> choice
    ballot.cancel(ballot, reason) -> ()
    pipeline.start(pipeline, body) -> item
    pipeline.finish(job, fence, output) -> ()
    pipeline.fail(job, fence, reason, fatal) -> state
    pipeline.release(job, fence) -> ()
    pipeline.show(item) -> Value
    pipeline.why(id) -> Value
    doc.write(doc, key, value) -> value
    doc.remove(doc, key, value?) -> entries
    doc.get(doc, key) -> value
    doc.delete(doc) -> deleted
    text.write(text, content, base?)
    text.replace(text, edits, base?)
    text.undo(text, version?)
    text.unmark(text, mark) -> removed
    text.delete(text) -> deleted
    text.read(text, version?)
    text.changes(text, since?)
    text.list(prefix?)
";

/// Records that keep the object as the node sent it, each with the name of that field. Their payloads are read from there.
const HANDED: &[(&str, &str, &str)] = &[
    ("queue", "ClaimTask", "grant"),
    ("pipeline", "TakeJob", "grant"),
    ("mail", "ReceiveMessage", "delivered"),
    ("topic", "ReadMessage", "message"),
    ("topic", "FetchMessage", "message"),
    ("journal", "ReadEvent", "recorded"),
    ("auction", "AttendAward", "grant"),
    ("auction", "AttendAsk", "ask"),
];

/// Verbs for which zero means that an optional number is left out.
const ZEROS: &[&str] = &["lock.acquire", "election.campaign"];

/// Every file: name and text.
pub fn files() -> Vec<(String, String)> {
    let machines = specs::machines();
    let files = machines.iter().map(|machine| (format!("{}.rs", machine.name), file(machine)));
    let records = machines.iter().map(|machine| (format!("records/{}.rs", machine.name), records(machine)));
    files.chain(records).chain([("machines.rs".to_owned(), list(&machines))]).collect()
}

/// The method and the type of a machine's handle.
fn handle(machine: &str) -> (&str, String) {
    match HANDLES.iter().find(|(name, ..)| *name == machine) {
        Some((_, method, handle)) => (method, (*handle).to_owned()),
        None => (machine, camel(machine) + "s"),
    }
}

fn list(machines: &[Machine]) -> String {
    let line = |machine: &Machine| {
        let (method, handle) = handle(machine.name);
        format!("    {} {method} {handle};\n", machine.name)
    };
    let lines: String = machines.iter().map(line).collect();
    let module = |machine: &Machine| format!("#[path = \"{0}.rs\"]\npub mod {0};\n\n", machine.name);
    let modules: String = machines.iter().map(module).collect();
    format!(
        "//! The state machines, each with the method and the type of its handle. {MADE}\n\nuse super::*;\n\n{modules}machines! {{\n{lines}}}\n"
    )
}

fn records(machine: &Machine) -> String {
    let records: String = machine.records.iter().map(|of| record(machine.name, of)).collect();
    format!(
        "//! The replies of `{}` and the records in its verbs. {MADE}\n\nuse super::*;\n{records}",
        machine.name
    )
}

fn file(machine: &Machine) -> String {
    let mut text = format!(
        "//! The verbs of `{0}` with their fields and replies. {MADE}\n\n\
         #[path = \"records/{0}.rs\"]\nmod records;\n\nuse super::*;\npub use records::*;\n",
        machine.name
    );
    text.extend(machine.verbs.iter().map(request));
    let (_, handle) = handle(machine.name);
    let methods: Vec<String> = machine.verbs.iter().filter_map(|verb| method(machine, verb)).collect();
    text += &format!("\nmethods! {{ {handle}\n{}}}\n", methods.concat());
    let all: Vec<_> = machine
        .verbs
        .iter()
        .map(|Verb { spec, .. }| format!("    {:?} {},\n", spec.verb, camel(spec.verb)))
        .collect();
    text + &format!("\nreplayed! {{\n{}}}\n", all.concat())
}

fn request(Verb { spec, reply, takes, .. }: &Verb) -> String {
    let about = format!("{} {}", sentence(spec.about), sentence(spec.model));
    let (name, reply) = (camel(spec.verb), reply.as_deref().unwrap_or("()"));
    let takes = lines(takes, ZEROS.contains(&&*spec.name()));
    format!("\nverb! {{ {about:?}\n{:?} {:?} {name} -> {reply} {{\n{takes}}} }}\n", spec.machine, spec.verb)
}

fn record(machine: &str, Record { name, about, members, .. }: &Record) -> String {
    let Some((.., whole)) = HANDED.iter().find(|(of, record, _)| *of == machine && record == name) else {
        return format!("\nrecord! {{ {about:?}\n{name} {{\n{}}} }}\n", lines(members, false));
    };
    let (payloads, others): (Vec<_>, Vec<_>) =
        members.iter().partition(|member| matches!(member.holds, Holds::Payload));
    let payload = |Member { name, about, .. }: &Member| format!("    {name} {name}_text = {about:?},\n");
    let (payloads, others) = (payloads.into_iter().map(payload).collect::<String>(), lines(others, false));
    format!("\nhanded! {{ {about:?}\n{name} {whole} {{\n{others}}} {{\n{payloads}}} }}\n")
}

/// A line for each member; with `zeros` an optional number is not an `Option`.
fn lines<'m>(members: impl IntoIterator<Item = &'m Member>, zeros: bool) -> String {
    let line = |member: &Member| {
        let name = ident(member.name);
        let plain = if name == member.name { String::new() } else { format!(" {:?}", member.name) };
        let is_zero = zeros && !member.required && matches!(member.holds, Holds::Number);
        let kind = if is_zero { "u64".into() } else { kind(member) };
        let scalar = matches!(member.holds, Holds::Number | Holds::Text);
        let or = if is_zero || member.past && member.required && scalar { " | default" } else { "" };
        format!("    {name}{plain}: {kind}{or} = {:?},\n", member.about)
    };
    members.into_iter().map(line).collect()
}

/// A name that is not a Rust keyword.
fn ident(name: &str) -> String {
    match name {
        "type" => "kind".into(),
        "await" | "break" | "continue" => format!("{name}_"),
        _ => name.into(),
    }
}

fn kind(member: &Member) -> String {
    let kind = holds(member.name, &member.holds);
    match member.holds {
        Holds::Bool | Holds::Payload | Holds::List(_) => kind,
        _ if member.required => kind,
        _ => format!("Option<{kind}>"),
    }
}

fn holds(name: &str, holds: &Holds) -> String {
    match holds {
        Holds::Bool => "bool".into(),
        Holds::Number if name == "priority" => "u8".into(),
        Holds::Number if name == "attempts_max" => "u16".into(),
        Holds::Number => "u64".into(),
        Holds::Integer => "i64".into(),
        Holds::Text => "String".into(),
        Holds::Json => "Value".into(),
        Holds::Payload => "Payload".into(),
        Holds::List(of) => format!("Vec<{}>", self::holds("", of)),
        Holds::Record(name) => name.clone(),
    }
}

/// The method that sends a verb; `None` if it is handwritten.
fn method(machine: &Machine, verb: &Verb) -> Option<String> {
    let name = verb.spec.name();
    if BY_HAND.split_whitespace().any(|by_hand| by_hand == name) {
        return None;
    }
    let own = SIGNATURES.lines().find_map(|line| line.trim().strip_prefix(&name)?.strip_prefix('('));
    let (takes, gives) = match own.and_then(|own| own.split_once(')')) {
        Some((takes, gives)) => (takes.to_owned(), gives.trim_start_matches(" -> ")),
        None => {
            let required =
                verb.takes.iter().filter(|member| member.required && !matches!(member.holds, Holds::Bool));
            (required.map(|member| member.name).collect::<Vec<_>>().join(", "), "")
        }
    };
    let (mut arguments, mut said) = (Vec::new(), Vec::new());
    for word in takes.split(", ").filter(|word| !word.is_empty()) {
        let (word, option) = word.strip_suffix('?').map_or((word, false), |word| (word, true));
        let member =
            verb.takes.iter().find(|member| member.name == word).expect("an argument is in the spec");
        let (kind, value) = argument(member, option);
        arguments.push(format!("{}: {kind}", ident(word)));
        said.push(if value == ident(word) { value } else { format!("{}: {value}", ident(word)) });
    }
    if said.len() < verb.takes.len() {
        said.push("..Default::default()".into());
    }
    let reply = verb.reply.as_deref().unwrap_or("()");
    let (send, gives, member) = match gives {
        "" => ("send", reply.to_owned(), String::new()),
        "()" => ("tell", "()".into(), String::new()),
        "Value" => ("ask", "Value".into(), String::new()),
        one => {
            let record = machine.records.iter().find(|record| record.name == reply);
            let member = record.and_then(|record| record.members.iter().find(|member| member.name == one));
            ("send", kind(member.expect("what it gives is replied")), format!(" .{}", ident(one)))
        }
    };
    Some(format!(
        "{:?}\n{}({}) -> {gives} = {send} {} {{ {} }}{member};\n",
        sentence(verb.spec.about),
        ident(verb.spec.verb),
        arguments.join(", "),
        camel(verb.spec.verb),
        said.join(", ")
    ))
}

/// The type of an argument, and its value in the verb's struct.
fn argument(member: &Member, option: bool) -> (String, String) {
    let name = ident(member.name);
    let (kind, value) = match &member.holds {
        Holds::Text if option => return ("Option<&str>".into(), format!("{name}.map(Into::into)")),
        Holds::Json if option => return ("Option<&Value>".into(), format!("{name}.cloned()")),
        _ if option => return (self::kind(member), name),
        Holds::Number if !member.required => return ("u64".into(), format!("some({name})")),
        Holds::Text => ("&str".into(), format!("{name}.into()")),
        Holds::Json => ("&Value".into(), format!("{name}.clone()")),
        Holds::List(of) if matches!(**of, Holds::Text) => {
            return ("&[&str]".into(), format!("texts({name})"));
        }
        Holds::List(of) => return (format!("&[{}]", holds("", of)), format!("{name}.to_vec()")),
        other => return (holds(member.name, other), name),
    };
    (kind, if member.required { value } else { format!("Some({value})") })
}
