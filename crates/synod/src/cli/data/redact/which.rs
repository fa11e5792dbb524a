//! Selects the payloads to erase, and finds them in the log.
//!
//! ```text
//!   --mail 871 ───────────────▶ the request that sent it: its reply has `message: 871`
//!   --task 12 ────────────────▶ all payloads of the task and of those that it has led to
//!   --label order=17 ─────────▶ the same for all tasks with this label
//!   --topic T --offset 7 ─────▶ message 7 of T
//!   --journal J --revision 3 ─▶ that event's data and metadata
//!   --key K ──────────────────▶ every value that K has had
//!   --blob NAME ──────────────▶ every part of it
//!   --containing TEXT ────────▶ every payload with this text
//!   --index N [--ordinal M] ──▶ the payloads of one request
//! ```
//!
//! The fold assigns numbers to things, so the log is replayed, and a request is matched by its reply.
//! This also finds things that state no longer holds, as long as the log has them.
//! A refused request created nothing; its payload can be selected with `--containing` or `--index`.

use crate::cli::common::args::{Typed, number, option};
use crate::cli::common::exit::Failure;
use crate::cli::common::input;
use crate::cli::common::json::typed;
use crate::cli::data::log::request::LoggedRequest;
use base64::Engine as _;
use base64::alphabet::STANDARD;
use base64::engine::general_purpose::{GeneralPurpose, NO_PAD};
use clap::{ArgAction, ArgGroup, ArgMatches, Command};
use memchr::memmem;
use serde_json::Value;
use synod_client::verbs::journal::AppendReply;
use synod_client::verbs::space::TxnReply;
use synod_client::verbs::topic::PublishReply;
use synod_core::entry::{Payload, Value as Stored};
use synod_core::history::Recorded;
use synod_core::json;
use synod_core::machines::{self, journal, kv, mail, topic};

/// A shorter text would be found in base64 by chance.
const ENCODED_MIN: usize = 6;

/// The selected payloads.
pub enum Which {
    /// The payloads of one request: the given ordinals, or all if there are none.
    Index(u64, Vec<u32>),
    /// Every payload that contains these bytes.
    Containing(Vec<u8>),
    /// A message of mail.
    Mail(u64),
    /// A task, with everything attached to it.
    Task(u64),
    /// All tasks with a label.
    Label(String),
    /// A message of a topic.
    Topic(String, u64),
    /// An event of a journal.
    Journal(String, u64),
    /// Every value of a key.
    Key(String),
    /// Every part of a blob.
    Blob(String),
}

/// Adds the options.
pub fn words(command: Command) -> Command {
    let ordinal = option("ordinal", "N", "Only this payload of the request, counted from 0; repeatable");
    let (any, all) = (clap::value_parser!(u32), clap::value_parser!(u64).range(1..));
    command
        .arg(number("mail", "MESSAGE", "Message, by its number"))
        .arg(number("task", "TASK", "Task, with its steps and output, and all tasks that it has led to"))
.arg(option("label", "LABEL", "All tasks with this label; `account=NAME` for the tasks of an account"))
        .arg(option("topic", "TOPIC", "Message of this topic; needs --offset").requires("offset"))
        .arg(number("offset", "N", "Offset of the message").requires("topic"))
        .arg(
            option("journal", "JOURNAL", "Event of this journal, data and metadata; needs --revision")
                .requires("revision"),
        )
        .arg(number("revision", "N", "Revision of the event").requires("journal"))
        .arg(option("key", "KEY", "Every value that this key has had"))
        .arg(option("blob", "BLOB", "Every part of this blob; erase it before you delete it"))
        .arg(option(
            "containing",
            "TEXT",
            "Every payload in the log that contains this text; also lists other places that still contain it. `-` reads it from standard input",
        ))
        .arg(
            option("index", "INDEX", "Request at this index; `synod log show` lists requests")
                .value_parser(all),
        )
        .arg(ordinal.value_parser(any).action(ArgAction::Append).requires("index"))
        .group(
            ArgGroup::new("which")
                .args(["mail", "task", "label", "topic", "journal", "key", "blob", "containing", "index"])
                .multiple(false),
        )
}

impl Which {
    /// Reads the command line.
    pub fn of(matches: &ArgMatches) -> Result<Which, Failure> {
        let (word, number) =
            (|name: &str| matches.word(name).map(str::to_owned), |name: &str| matches.number(name));
        let ordinals = || matches.get_many::<u32>("ordinal").into_iter().flatten().copied().collect();
        let text = match word("containing").as_deref() {
            Some("-") => Some(input::text("-")?.trim_end_matches(['\n', '\r']).to_owned()),
            text => text.map(str::to_owned),
        };
        let found = [
            number("index").map(|index| Which::Index(index, ordinals())),
            text.filter(|text| !text.is_empty()).map(|text| Which::Containing(text.into_bytes())),
            number("mail").map(Which::Mail),
            number("task").map(Which::Task),
            word("label").map(Which::Label),
            word("topic").zip(number("offset")).map(|(topic, offset)| Which::Topic(topic, offset)),
            word("journal").zip(number("revision")).map(|(journal, at)| Which::Journal(journal, at)),
            word("key").map(Which::Key),
            word("blob").map(Which::Blob),
        ];
        found.into_iter().flatten().next().ok_or_else(|| {
            Failure::usage(
                "select what to erase: --mail MESSAGE, --task TASK, --label LABEL, --topic TOPIC --offset N, --journal JOURNAL --revision N, --key KEY, --blob BLOB, --containing TEXT, or --index INDEX",
            )
        })
    }

    /// The message if nothing matches.
    pub fn none(&self) -> String {
        match self {
            Which::Index(index, _) => {
                format!("the request at index {index} has no such payload, or it is erased already")
            }
            Which::Containing(_) => "no payload in the log contains this text".to_owned(),
            Which::Mail(message) => {
                format!("the log has no payload of message {message}, or it is erased already")
            }
            Which::Task(task) => format!("the log has no payload of task {task}, or it is erased already"),
            Which::Label(label) => {
                format!("no task with the label `{label}` has a payload, or they are erased already")
            }
            Which::Topic(topic, offset) => {
                format!("the log has no message {offset} of topic `{topic}`, or it is erased already")
            }
            Which::Journal(journal, revision) => {
                format!("the log has no event {revision} of journal `{journal}`, or it is erased already")
            }
            Which::Blob(blob) => format!("{blob} is empty, or erased already"),
            Which::Key(key) => format!("the log has no value of key `{key}`, or they are erased already"),
        }
    }

    /// The ordinals of the matching payloads of a request.
    pub fn ordinals(&self, index: u64, recorded: &Recorded<'_>, request: &LoggedRequest) -> Vec<u32> {
        match self {
            Which::Index(at, wanted) if *at == index => {
                (0..recorded.payloads).filter(|one| wanted.is_empty() || wanted.contains(one)).collect()
            }
            Which::Index(..) => Vec::new(),
            Which::Containing(text) => {
                // Parts outside of the log are searched later.
                let bytes = |ordinal| recorded.payload(ordinal).and_then(|payload| payload.bytes);
                (0..recorded.payloads)
                    .filter(|ordinal| bytes(*ordinal).is_none_or(|bytes| contains(bytes, text)))
                    .collect()
            }
            named => {
                let replies = replies(request);
                let commands = recorded.commands().iter().enumerate();
                let found = commands.flat_map(|(nth, command)| {
                    named.of_command(command, replies.get(nth).unwrap_or(&Value::Null), request)
                });
                found.map(|payload| payload.ordinal).collect()
            }
        }
    }

    /// The payloads of a command that belong to the selected thing, according to the reply.
    fn of_command<'c, 'e>(
        &self,
        command: &'c machines::Command<'e>,
        reply: &Value,
        request: &LoggedRequest,
    ) -> Vec<&'c Payload<'e>> {
        match (self, command) {
            (Which::Mail(message), machines::Command::Mail(command)) => {
                let sent = match reply {
                    // A request that waits for its reply has no result yet, but its event has the message's number.
                    Value::Null => in_events(request, "mail.sent", "message"),
                    reply => reply["message"].as_u64(),
                };
                said(command).filter(|_| sent == Some(*message)).into_iter().collect()
            }
            (Which::Topic(wanted, offset), machines::Command::Topic(command)) => {
                let at = typed(reply.clone()).ok().and_then(|it: PublishReply| offset.checked_sub(it.first));
                at.and_then(|at| published(command, wanted, at as usize)).into_iter().collect()
            }
            (
                Which::Journal(wanted, revision),
                machines::Command::Journal(journal::Command::Append(append)),
            ) if append.journal == wanted => {
                let at = typed(reply.clone()).ok().and_then(|it: AppendReply| revision.checked_sub(it.first));
                let event = at.and_then(|at| append.events.get(at as usize));
                event
                    .into_iter()
                    .flat_map(|event| [Some(&event.data), event.metadata.as_ref()])
                    .flatten()
                    .collect()
            }
            (Which::Key(key), machines::Command::Kv(kv::Command::Put(put))) if put.key == key => {
                match &put.value {
                    Stored::Payload(payload) => vec![payload],
                    Stored::Number(_) => Vec::new(),
                }
            }
            _ => Vec::new(),
        }
    }
}

/// Whether a text occurs in these bytes, also in base64 or in a string of JSON that spells it with escapes, however often JSON is nested in such strings.
pub fn contains(bytes: &[u8], text: &[u8]) -> bool {
    memmem::find(bytes, text).is_some()
        || text.len() >= ENCODED_MIN && in_base64(bytes, text)
        || bytes.contains(&b'\\')
            && strings(bytes)
                .filter_map(|quoted| serde_json::from_slice::<String>(quoted).ok())
                .any(|string| contains(string.as_bytes(), text))
}

/// The adapter for LangGraph stores its states and replies like this.
fn in_base64(bytes: &[u8], text: &[u8]) -> bool {
    const LENIENT: GeneralPurpose =
        GeneralPurpose::new(&STANDARD, NO_PAD.with_decode_allow_trailing_bits(true));
    let has_text = |run: &[u8]| {
        let whole = &run[..run.len() - usize::from(run.len() % 4 == 1)];
        LENIENT.decode(whole).is_ok_and(|decoded| memmem::find(&decoded, text).is_some())
    };
    let runs = bytes.split(|byte| !(byte.is_ascii_alphanumeric() || matches!(byte, b'+' | b'/')));
    // A part of a blob may begin in the middle of a group.
    runs.enumerate()
        .filter(|(_, run)| run.len() > text.len())
        .any(|(nth, run)| (0..if nth == 0 { 4 } else { 1 }).any(|skip| has_text(&run[skip..])))
}

/// The strings of a JSON text, with their quotes.
fn strings(mut rest: &[u8]) -> impl Iterator<Item = &[u8]> {
    std::iter::from_fn(move || {
        rest = &rest[memchr::memchr(b'"', rest)?..];
        let mut end = 1;
        while *rest.get(end)? != b'"' {
            end += if rest[end] == b'\\' { 2 } else { 1 };
        }
        rest.split_off(..=end)
    })
}

/// The reply to each command of a request.
pub fn replies(request: &LoggedRequest) -> Vec<Value> {
    let reply: Value = request.reply.as_deref().and_then(|text| json::read(text).ok()).unwrap_or_default();
    match (request.command.as_str(), reply) {
        ("space.txn", reply) => typed::<TxnReply>(reply).unwrap_or_default().replies,
        (_, reply) => vec![reply],
    }
}

/// A number in the first event of this name.
fn in_events(request: &LoggedRequest, name: &str, field: &str) -> Option<u64> {
    let (_, _, fields) = request.events.iter().find(|(_, event, _)| event == name)?;
    json::read(fields).ok()?[field].as_u64()
}

fn said<'c, 'e>(command: &'c mail::Command<'e>) -> Option<&'c Payload<'e>> {
    match command {
        mail::Command::Send(send) => Some(&send.body),
        mail::Command::Reply(reply) => Some(&reply.body),
        mail::Command::Request(request) => Some(&request.body),
        _ => None,
    }
}

fn published<'c, 'e>(command: &'c topic::Command<'e>, wanted: &str, at: usize) -> Option<&'c Payload<'e>> {
    match command {
        topic::Command::Publish(publish) => {
            Some(&publish.body).filter(|_| publish.topic == wanted && at == 0)
        }
        topic::Command::PublishAll(all) => {
            all.messages.get(at).map(|message| &message.body).filter(|_| all.topic == wanted)
        }
        _ => None,
    }
}
