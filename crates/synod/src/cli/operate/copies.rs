//! Artefacts in a cluster: `synod blob where`, `synod cluster drain`, and the table of nodes in `status`.

use crate::cli::common::args::{Typed, flag};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::json::items;
use crate::cli::common::place::Place;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::table::Table;
use crate::cli::show::{counted, time};
use clap::{Arg, ArgMatches, Command};
use serde_json::{Value, json};
use std::time::Duration;
use synod_client::Synod;
use synod_node::node::parts::COPIES;

/// How often `drain` looks at the progress.
const LOOK: Duration = Duration::from_millis(250);

/// Defines `cluster drain`.
pub fn drain_command(member: Arg) -> Command {
    Command::new("drain")
        .about("Move the artefacts of a machine to the others, and wait for that")
        .arg(member)
        .arg(flag("no-wait", "Return at once; `synod cluster status` shows the progress"))
        .arg(flag("undo", "Let the machine store artefacts again").conflicts_with("no-wait"))
}

/// What the node says about its cluster; `null` if it runs alone.
pub async fn cluster(synod: &Synod) -> Result<Value, Failure> {
    Ok(serde_json::from_str(&synod.get("/cluster").await?).unwrap_or_default())
}

fn number(value: &Value, name: &str) -> u64 {
    value[name].as_u64().unwrap_or(0)
}

/// Prints where the parts of a blob are.
pub async fn show(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let shown = place.space()?.call("blob", "show", &json!({"blob": matches.text("blob")})).await?;
    let blob = shown["blob"].as_str().unwrap_or_default();
    let found = place.synod()?.get(&format!("/v1/{}/blob/{blob}/copies", place.space)).await?;
    let found: Value = serde_json::from_str(&found).unwrap_or_default();
    let (members, parts) = (items(&found["members"]), items(&found["parts"]));
    let count = |is: &dyn Fn(&Value) -> bool| parts.iter().filter(|part| is(part)).count();
    let is_filed = |part: &Value| part["in_log"] == false && part["redacted"] == false;
    let copies = |part: &Value| items(&part["copies"]).len();
    let nowhere = count(&|part| is_filed(part) && copies(part) == 0);
    let mut lines =
        vec![format!("{blob}: {} in {}", time::bytes(number(&shown, "size")), counted(parts.len(), "part"))];
    let mut tell = |count: usize, what: &str| {
        lines.extend((count > 0).then(|| format!("  {}: {what}", counted(count, "part"))))
    };
    for each in (1..=members.len().max(1)).rev() {
        let what = if each == 1 { "1 copy".to_owned() } else { format!("{each} copies") };
        tell(count(&|part| is_filed(part) && copies(part) == each), &what);
    }
    tell(nowhere, "on no node that answers");
    tell(count(&|part| part["in_log"] == true), "in the log");
    tell(count(&|part| part["redacted"] == true), "redacted");
    let mut table = Table::new(["member", "address", "copies", "of", ""]);
    for member in members {
        let among = |list: &str| {
            count(&|part| part["redacted"] == false && items(&part[list]).contains(&member["id"]))
        };
        let has = if member["answers"] == true { among("copies").to_string() } else { "?".to_owned() };
        table.row([
            member["id"].to_string(),
            show::brief(&member["address"], 60),
            has,
            among("holders").to_string(),
            state(member),
        ]);
    }
    lines.extend((!members.is_empty()).then(|| format!("\n{}", table.text(Paint::stdout()))));
    if matches.is("parts") {
        let mut table = Table::new(["offset", "bytes", "copies"]);
        for part in parts {
            let on = members.iter().filter(|member| items(&part["copies"]).contains(&member["id"]));
            let on: Vec<String> = on.map(|member| show::brief(&member["address"], 60)).collect();
            table.row([part["offset"].to_string(), part["bytes"].to_string(), on.join(" ")]);
        }
        lines.push(table.text(Paint::stdout()));
    }
    place.say(&found, lines.join("\n"))?;
    Ok(if nowhere > 0 { Exit::Wrong } else { Exit::Done })
}

/// What is special about a member, and what it is repairing.
fn state(member: &Value) -> String {
    let is = |name: &str, value: bool, text: &str| (member[name] == value).then(|| text.to_owned());
    let has = |name: &str, text: &str| (number(member, name) > 0).then(|| format!("{} {text}", member[name]));
    let all = [
        is("keeper", true, "keeper"),
        is("answers", false, "does not answer"),
        is("drained", true, "drained").or(is("draining", true, "draining")),
        has("missing", "to fetch"),
        has("surplus", "to hand over"),
        has("in_log", "to move out of the log"),
        has("lost", "lost"),
    ];
    all.into_iter().flatten().collect::<Vec<_>>().join(", ")
}

/// One line about the copies of all artefacts, and whether they are as they should be.
pub fn summary(members: &[Value]) -> (String, bool) {
    let sum = |name: &str| members.iter().map(|member| number(member, name)).sum::<u64>();
    let silent = members.iter().filter(|member| member["answers"] == false).count();
    let problems = [
        (sum("lost") > 0).then(|| format!("{} lost", counted(sum("lost") as usize, "part"))),
        (silent > 0).then(|| format!("no answer from {}", counted(silent, "machine"))),
        (sum("missing") > 0)
            .then(|| format!("repairing, {} to copy", counted(sum("missing") as usize, "part"))),
    ];
    let problems: Vec<String> = problems.into_iter().flatten().collect();
    match (problems.is_empty(), members.len().min(COPIES)) {
        (true, 1) => ("every part is on this machine".to_owned(), true),
        (true, copies) => (format!("every part is on {copies} machines"), true),
        (false, _) => (problems.join("; "), false),
    }
}

/// How full the members are and what they repair; `None` if no member has artefacts or is there for them.
pub fn table(members: &[Value], paint: Paint) -> Option<String> {
    let is_used = |member: &Value| {
        ["parts", "missing", "in_log", "lost"].iter().any(|name| number(member, name) > 0)
            || member["keeper"] == true
            || member["draining"] == true
    };
    members.iter().find(|member| is_used(member))?;
    let mut table = Table::new(["member", "address", "parts", "size", "disk", "free", ""]);
    for member in members {
        let (free, total) = (number(member, "free_bytes"), number(member, "disk_bytes"));
        let full = format!("{} %", 100 - free * 100 / total.max(1));
        let numbers =
            [member["parts"].to_string(), time::bytes(number(member, "bytes")), full, time::bytes(free)];
        let numbers = numbers.map(|text| if member["answers"] == true { text } else { "?".to_owned() });
        let names = [member["id"].to_string(), show::brief(&member["address"], 60)];
        table.row(names.into_iter().chain(numbers).chain([state(member)]));
    }
    Some(format!("{}: {}\n{}", paint.bold("artefacts"), summary(members).0, table.text(paint)))
}

/// Marks a member as draining, and waits until the others have its parts.
pub async fn drain(place: &Place, matches: &ArgMatches) -> Result<(), Failure> {
    let (synod, id) = (place.synod()?, matches.number("member").unwrap_or_default());
    let about = cluster(&synod).await?;
    let (own, others): (Vec<&Value>, Vec<&Value>) =
        items(&about["artefacts"]).iter().partition(|member| member["id"] == id);
    let left = others.iter().filter(|member| member["draining"] == false).count();
    if !own.is_empty() && left < COPIES && !matches.is("undo") {
        return Err(Failure::refused(format!(
            "each part needs {COPIES} machines, and {left} would be left; first add one with `synod cluster invite`"
        )));
    }
    let verb = if matches.is("undo") { "undrain" } else { "drain" };
    synod.post("/cluster", &json!({verb: {"id": id}})).await?;
    let mut progress = show::Progress::default();
    // The table that follows shows a member as drained until that member has heard of the change.
    let is_done = |member: &Value| match matches.is("undo") {
        true => member["answers"] != true || member["draining"] != true && member["drained"] != true,
        false => member["drained"] == true,
    };
    while !matches.is("no-wait") {
        let about = cluster(&synod).await?;
        let members = items(&about["artefacts"]);
        let Some(member) = members.iter().find(|member| member["id"] == id && !is_done(member)) else {
            break;
        };
        progress.tell(|| match member["answers"] == true {
            true => {
                format!("{} left; {}", counted(number(member, "parts") as usize, "part"), summary(members).0)
            }
            false => format!("member {id} does not answer; if it is lost, run `synod cluster remove {id}`"),
        });
        tokio::time::sleep(LOOK).await;
    }
    Ok(())
}
