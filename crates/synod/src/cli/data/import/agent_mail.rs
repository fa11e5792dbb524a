//! Imports messages of mcp_agent_mail as mail.
//!
//! Its export is a database and its archive is Markdown, so neither is plain JSON.
//! Supported are the JSON replies of its tools and resources (a list, `{"messages":[…]}`, `{"result":[…]}`, or one message per line), and single messages of its archive, whose header is JSON between `---json` and `---`.
//!
//! Each recipient gets the message from its original sender, with the thread as correlation, in the order of writing; an inbox there lists the newest first.
//! The caller must be allowed to act as the senders; admins are.

use super::{Bad, ImportOptions, Progress, Summary, imported, note, send};
use crate::cli::common::args::Typed;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::input;
use crate::cli::common::place::Place;
use crate::cli::show;
use clap::ArgMatches;
use serde_json::{Value, json};
use synod_core::name;
use synod_core::rules::Rules;
use synod_node::stamp;

/// The name of the source in keys.
const SOURCE: &str = "agent-mail";
/// Longest subject in bytes, as `mail.send` allows.
const SUBJECT_MAX: usize = 200;

/// A message to one recipient.
#[derive(Debug)]
struct Letter {
    /// When it was written, and the message's number.
    at: (Option<u64>, Option<u64>),
    id: String,
    from: String,
    to: String,
    fields: Value,
}

/// Imports a file of messages.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let options = ImportOptions::new(matches);
    let to = matches.word("to");
    let mut bad = Vec::new();
    let mut letters = Vec::new();
    for (line, message) in messages(&options.text()?)? {
        match message.and_then(|message| read(&message, to)) {
            Ok(more) => letters.extend(more),
            Err(why) => bad.push(Bad { line, why }),
        }
    }
    options.judge(&bad)?;
    in_order(&mut letters);
    let space = place.space()?;
    let before = imported(&space, SOURCE).await?;
    let all = letters.len();
    letters.retain(|letter| !before.contains_key(&letter.id));
    if !options.dry {
        let progress = Progress::new(letters.len(), "messages");
        for (n, letter) in letters.iter().enumerate() {
            // A transaction has one author, so each message needs its own.
            let sender = space.agent(&letter.from);
            let commands = vec![
                note(SOURCE, &letter.id, json!({"to": letter.to})),
                ("mail.send", letter.fields.clone()),
            ];
            send(&sender, commands, n).await?;
            progress.at(n + 1);
        }
    }
    let mut summary = Summary::default();
    summary.count(if options.dry { "to send" } else { "sent" }, letters.len());
    summary.count("imported before", all - letters.len());
    summary.count("bad lines left out", bad.len());
    if let (false, Some(letter)) = (options.dry, letters.first()) {
        summary.note(format!("list them with: synod mail inbox {}", letter.to));
    }
    summary.tell(place, &options)
}

/// Sorts messages by time, or by number if some have no time.
fn in_order(letters: &mut [Letter]) {
    let dated = letters.iter().all(|letter| letter.at.0.is_some());
    if dated || letters.iter().all(|letter| letter.at.1.is_some()) {
        letters.sort_by_key(|letter| (letter.at.0.filter(|_| dated), letter.at.1));
    }
}

type Numbered = Vec<(usize, Result<Value, String>)>;

/// The messages in a text, each with its line.
fn messages(text: &str) -> Result<Numbered, Failure> {
    if let Some(rest) = text.trim_start().strip_prefix("---json") {
        let (head, body) = rest.split_once("\n---").unwrap_or((rest, ""));
        let message = serde_json::from_str::<Value>(head).map(|mut message| {
            message["body_md"] = body.trim_start_matches(['\r', '\n']).trim_end().into();
            message
        });
        return Ok(vec![(1, message.map_err(|error| format!("its header is not JSON: {error}")))]);
    }
    let read = |json: &str| serde_json::from_str::<Value>(json).map_err(|error| format!("not JSON: {error}"));
    let records = input::records(text).into_iter().map(|record| (record.line, record.json.and_then(read)));
    let records: Numbered = records.collect();
    let [(_, Ok(whole))] = &records[..] else { return Ok(records) };
    if whole["subject"].is_string() {
        return Ok(records);
    }
    let Some((list, agent)) = list(whole) else {
        return Err(Failure::usage(
            "no messages in the file; give a list of messages, or {\"messages\": […]}",
        ));
    };
    let owned = list.iter().enumerate().map(|(n, message)| {
        let mut message = message.clone();
        // The reply for an inbox names its owner only once.
        if let (Some(agent), true) = (agent, message["to"].is_null() && message.is_object()) {
            message["to"] = agent.into();
        }
        (n + 1, Ok(message))
    });
    Ok(owned.collect())
}

/// The list of messages in a reply, and the owner of the inbox.
fn list(answer: &Value) -> Option<(&Vec<Value>, Option<&str>)> {
    let inner = ["messages", "structuredContent", "result"].into_iter().map(|name| &answer[name]);
    inner.into_iter().find_map(|inner| match inner {
        Value::Array(list) => Some((list, answer["agent"].as_str())),
        Value::Object(_) => list(inner),
        _ => None,
    })
}

/// One message for each recipient.
fn read(message: &Value, to: Option<&str>) -> Result<Vec<Letter>, String> {
    let word = |names: &[&str]| {
        names.iter().filter_map(|name| message[*name].as_str()).map(str::trim).find(|word| !word.is_empty())
    };
    let id = match &message["id"] {
        Value::Number(number) => number.to_string(),
        Value::String(text) if !text.is_empty() && text.len() <= 100 => text.clone(),
        _ => return Err("it has no `id`".into()),
    };
    let from = word(&["from", "sender_name", "sender"]).ok_or(format!("message {id} has no sender"))?;
    let body = message["body_md"].as_str().or(message["body"].as_str()).unwrap_or_default();
    let mut recipients: Vec<&str> = Vec::new();
    for name in ["to", "cc", "bcc"] {
        match &message[name] {
            Value::String(one) => recipients.push(one.trim()),
            Value::Array(many) => recipients.extend(many.iter().filter_map(Value::as_str).map(str::trim)),
            _ => {}
        }
    }
    recipients.retain(|name| !name.is_empty());
    recipients.extend(to.filter(|_| recipients.is_empty()));
    recipients.sort_unstable();
    recipients.dedup();
    if recipients.is_empty() {
        return Err(format!("message {id} has no recipient; name the owner of this inbox with --to"));
    }
    for name in recipients.iter().chain([&from]) {
        let checked = name::check_new(Rules::NEWEST, "agent", name);
        checked.map_err(|refusal| format!("message {id}: {}", refusal.text))?;
    }
    let thread = match &message["thread_id"] {
        Value::String(thread) if !thread.is_empty() && thread.len() <= 200 => Some(thread.clone()),
        Value::Number(thread) => Some(thread.to_string()),
        _ => None,
    };
    let subject = word(&["subject"]).map(|subject| show::within(subject, SUBJECT_MAX));
    let written = ["created_ts", "created", "created_at"].into_iter().map(|name| &message[name]);
    let written = written.into_iter().find(|written| !written.is_null()).unwrap_or(&Value::Null);
    let at = (written.as_str().and_then(stamp::read_any), id.parse().ok());
    let body = json!({"text": body, "written": written, "importance": word(&["importance"])});
    Ok(recipients
        .into_iter()
        .map(|to| Letter {
            at,
            id: format!("{id}/{to}"),
            from: from.to_owned(),
            to: to.to_owned(),
            fields: json!({"to": to, "subject": subject, "correlation": thread, "body": body}),
        })
        .collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn messages_are_found_in_every_form() {
        let one = r#"{"id":5,"from":"m","to":["mv"],"subject":"s","body_md":"b"}"#;
        let archive =
            "---json\n{\n  \"id\": 5, \"from\": \"m\", \"to\": [\"mv\"], \"subject\": \"s\"\n}\n---\n\nb\n";
        for text in [
            one.to_owned(),
            format!("[{one}]"),
            format!(r#"{{"messages":[{one}]}}"#),
            format!(r#"{{"result":[{one}]}}"#),
            archive.to_owned(),
        ] {
            let found = messages(&text).unwrap();
            let letter = read(found[0].1.as_ref().unwrap(), None).unwrap().remove(0);
            assert_eq!(
                (letter.id.as_str(), letter.from.as_str(), letter.to.as_str()),
                ("5/mv", "m", "mv"),
                "{text}"
            );
            assert_eq!(letter.fields["body"]["text"], "b", "{text}");
        }
        assert_eq!(messages(&format!("{one}\n\nnonsense")).unwrap()[1].0, 3);
        assert!(messages(r#"{"a":1}"#).is_err());
        let dump = json!({"id": 5, "from": "m", "subject": "s"});
        assert!(read(&dump, None).unwrap_err().contains("--to"));
        assert_eq!(read(&dump, Some("mv")).unwrap().len(), 1);
        let many = json!({"id": 5, "from": "m", "to": ["a", "b"], "cc": ["a", "c"]});
        assert_eq!(read(&many, None).unwrap().len(), 3);
    }

    #[test]
    fn an_inbox_says_whose_it_is_and_comes_oldest_first() {
        let message = |id: u64, at: Value| json!({"id": id, "from": "m", "subject": "s", "created_ts": at});
        let of = |messages: Vec<Value>| {
            let answer = json!({"jsonrpc": "2.0", "result": {"structuredContent": {"agent": "mv", "messages": messages}}});
            let found = messages_of(&answer.to_string());
            assert!(found.iter().all(|letter| letter.to == "mv"));
            found.into_iter().map(|letter| letter.id).collect::<Vec<_>>()
        };
        let day = |n: u64| json!(format!("2026-01-0{n}T00:00:00.1+00:00"));
        assert_eq!(
            of(vec![message(3, day(3)), message(2, day(1)), message(1, day(1))]),
            ["1/mv", "2/mv", "3/mv"]
        );
        assert_eq!(of(vec![message(3, json!(null)), message(1, json!(null))]), ["1/mv", "3/mv"]);
    }

    fn messages_of(text: &str) -> Vec<Letter> {
        let found = messages(text).unwrap().into_iter();
        let mut letters: Vec<Letter> =
            found.flat_map(|(_, message)| read(&message.unwrap(), None).unwrap()).collect();
        in_order(&mut letters);
        letters
    }
}
