//! A request of the log with its outcome, and the filter for requests.

use crate::cli::common::args::Typed;
use crate::cli::common::exit::Failure;
use crate::cli::common::json::items;
use crate::cli::show::one_line;
use crate::cli::verbs::words::quoted;
use clap::ArgMatches;
use synod_core::machines::GUARDS;

/// A filter for requests.
#[derive(Clone, Debug, Default)]
pub struct Filter {
    /// Start at this index.
    pub from: Option<u64>,
    /// End at this index.
    pub to: Option<u64>,
    /// Requests of this agent.
    pub agent: Option<String>,
    /// This command, or all commands of this machine.
    pub verb: Option<String>,
    /// Requests that refer to this task.
    pub task: Option<u64>,
    /// Requests of this trace: its ID, or a traceparent with it.
    pub trace: Option<String>,
}

impl Filter {
    /// Reads the command line.
    pub fn new(matches: &ArgMatches) -> Result<Filter, Failure> {
        let word = |name: &str| matches.word(name).map(str::to_owned);
        let [from, to, task] = ["from", "to", "task"].map(|name| matches.number(name));
        let trace = matches.word("trace").map(trace).transpose()?;
        Ok(Filter { from, to, agent: word("agent"), verb: word("verb"), task, trace })
    }

    /// Whether a request matches.
    pub fn takes(&self, request: &LoggedRequest) -> bool {
        let name = request.agent.split('@').next().unwrap_or_default();
        self.from.is_none_or(|from| request.index >= from)
            && self.to.is_none_or(|to| request.index <= to)
            && self.agent.as_deref().is_none_or(|agent| agent == name || agent == request.agent)
            && self
                .verb
                .as_deref()
                .is_none_or(|verb| request.command == verb || request.command.split('.').next() == Some(verb))
            && self.task.is_none_or(|task| request.names_task(task))
            && self.trace.as_deref().is_none_or(|trace| request.is_of(trace))
    }
}

/// A request and its outcome. Fields, reply and events are JSON text.
#[derive(Clone, Debug, Default)]
pub struct LoggedRequest {
    /// Its index.
    pub index: u64,
    /// The position of its entry in the log.
    pub position: u64,
    /// Its time, in milliseconds since 1970.
    pub time: u64,
    /// The principal that sent it; empty for the node itself.
    pub principal: String,
    /// The agent that the request names.
    pub agent: String,
    /// `machine.verb`; empty if this version does not know the command.
    pub command: String,
    /// The fields of the command.
    pub fields: String,
    /// The request key, or the client's session and number.
    pub key: Option<String>,
    /// Its trace parent.
    pub trace: Option<String>,
    /// `replied`, `repeated`, `refused`, `parked` or `void`.
    pub outcome: &'static str,
    /// The reply, for `replied` and `repeated`.
    pub reply: Option<String>,
    /// The code and text of a refusal.
    pub refusal: Option<(String, String)>,
    /// Events: id, name, fields.
    pub events: Vec<(String, String, String)>,
    /// Outcomes of earlier requests that were waiting.
    pub answers: Vec<Answered>,
    /// Locks and terms that the request requires, as NAME@FENCE.
    pub guards: Vec<(&'static str, String)>,
}

/// The outcome of a request that was waiting.
#[derive(Clone, Debug)]
pub struct Answered {
    /// Its index.
    pub index: u64,
    /// The reply, or the code and text of a refusal.
    pub outcome: Result<String, (String, String)>,
}

/// The trace ID in a W3C traceparent, or in a text that is one.
fn trace_id(text: &str) -> &str {
    text.split('-').nth(1).unwrap_or(text)
}

/// Reads a trace ID or a traceparent from the command line.
fn trace(text: &str) -> Result<String, Failure> {
    let id = trace_id(text).to_ascii_lowercase();
    match id.len() == 32 && id.bytes().all(|byte| byte.is_ascii_hexdigit()) {
        true => Ok(id),
        false => Err(Failure::usage(format!(
            "`{text}` is not a trace: give a trace ID of 32 hexadecimal digits, or a traceparent"
        ))),
    }
}

impl LoggedRequest {
    fn is_of(&self, trace: &str) -> bool {
        // A command that waited for a yes was carried out with the answer; its event has the trace.
        let carried_out = self.events.iter().filter(|(_, name, _)| name == "fleet.released");
        self.trace.as_deref().is_some_and(|own| trace_id(own) == trace)
            || carried_out.into_iter().any(|(.., fields)| fields.contains(trace))
    }

    fn names_task(&self, task: u64) -> bool {
        let texts = std::iter::once(&self.fields).chain(&self.reply);
        let texts = texts.chain(self.events.iter().map(|(_, _, fields)| fields));
        let texts = texts.chain(self.answers.iter().filter_map(|answer| answer.outcome.as_ref().ok()));
        texts.filter_map(|text| synod_core::json::read(text).ok()).any(|value| mentions(&value, task))
    }

    /// One line of JSON, with payloads exactly as they were sent.
    pub fn json(&self) -> String {
        let mut out = format!(
            "{{\"index\":{},\"position\":{},\"time\":{},\"principal\":{},\"agent\":{},\"command\":{},\"fields\":{},\"outcome\":{}",
            self.index,
            self.position,
            self.time,
            quoted(&self.principal),
            quoted(&self.agent),
            quoted(&self.command),
            if self.fields.is_empty() { "{}" } else { &self.fields },
            quoted(self.outcome),
        );
        for (name, text) in [("key", &self.key), ("traceparent", &self.trace)] {
            if let Some(text) = text {
                out.push_str(&format!(",\"{name}\":{}", quoted(text)));
            }
        }
        for (_, name) in GUARDS {
            let named = self.guards.iter().filter(|(guard, _)| guard == name);
            let guards: Vec<String> = named.map(|(_, guard)| quoted(guard)).collect();
            if !guards.is_empty() {
                out.push_str(&format!(",\"{name}\":[{}]", guards.join(",")));
            }
        }
        if let Some(reply) = &self.reply {
            out.push_str(&format!(",\"reply\":{reply}"));
        }
        if let Some((code, text)) = &self.refusal {
            out.push_str(&format!(",\"code\":{},\"detail\":{}", quoted(code), quoted(text)));
        }
        let events: Vec<String> = self
            .events
            .iter()
            .map(|(id, name, fields)| {
                format!("{{\"id\":{},\"event\":{},\"data\":{fields}}}", quoted(id), quoted(name))
            })
            .collect();
        let answers: Vec<String> = self
            .answers
            .iter()
            .map(|answer| match (answer.index, &answer.outcome) {
                (index, Ok(reply)) => format!("{{\"index\":{index},\"reply\":{reply}}}"),
                (index, Err((code, text))) => {
                    format!("{{\"index\":{index},\"code\":{},\"detail\":{}}}", quoted(code), quoted(text))
                }
            })
            .collect();
        out.push_str(&format!(",\"events\":[{}],\"answers\":[{}]}}", events.join(","), answers.join(",")));
        one_line(&out)
    }
}

fn mentions(value: &serde_json::Value, task: u64) -> bool {
    use serde_json::Value;
    match value {
        Value::Object(fields) => fields.iter().any(|(name, value)| match name.as_str() {
            "task" => value.as_u64() == Some(task),
            "tasks" | "after" | "stale" => {
                items(value).iter().any(|item| item.as_u64() == Some(task) || mentions(item, task))
            }
            "body" | "result" | "value" => false,
            _ => mentions(value, task),
        }),
        Value::Array(items) => items.iter().any(|item| mentions(item, task)),
        _ => false,
    }
}
