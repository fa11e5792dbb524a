//! The transcript of a task as text: each call, with the messages that no call before it has shown.
//!
//! Workers write the entries, so they may have any shape.

use crate::cli::common::pages;
use crate::cli::show::paint::Paint;
use crate::cli::show::{self, time};
use serde_json::Value;
use std::collections::{HashMap, HashSet};
use synod_client::verbs::queue::{Steps, StepsTranscript as Entry};
use synod_client::{Error, Space};
use synod_core::machines::amount;

/// How much of a message `queue steps` prints without `--transcript`, in characters.
const SHORT: usize = 1_000;
const INPUT: &str = "gen_ai.input.messages";
const OUTPUT: &str = "gen_ai.output.messages";

/// The calls of a task, and its messages by their ids.
#[derive(Default)]
pub struct Transcript {
    calls: Vec<Entry>,
    messages: HashMap<u64, Entry>,
}

/// Reads all entries.
pub async fn read(space: &Space, task: u64, at: Option<&str>) -> Result<Transcript, Error> {
    let mut query = Steps { task, transcript: true, limit: Some(1_000), ..Default::default() };
    let mut all = Transcript::default();
    loop {
        let page = pages::ask(space, &query, at).await?;
        for entry in page.transcript.iter().cloned() {
            match entry.id {
                Some(id) => _ = all.messages.insert(id, entry),
                None => all.calls.push(entry),
            }
        }
        query.after = page.next;
        if page.next.is_none() {
            return Ok(all);
        }
    }
}

fn items(list: &Value) -> &[Value] {
    list.as_array().map_or(&[], Vec::as_slice)
}

fn words(value: &Value) -> String {
    match value {
        Value::String(text) => text.clone(),
        Value::Null => String::new(),
        other => other.to_string(),
    }
}

fn part_text(part: &Value) -> String {
    match part["type"].as_str().unwrap_or_default() {
        "text" => words(&part["content"]),
        "reasoning" => format!("(reasoning) {}", words(&part["content"])),
        "tool_call" => format!("calls {} {}", words(&part["name"]), words(&part["arguments"])),
        "tool_call_response" => words(&part["response"]),
        other => format!("({})", part["mime_type"].as_str().unwrap_or(other)),
    }
}

impl Transcript {
    pub fn is_empty(&self) -> bool {
        self.calls.is_empty()
    }

    /// The role and the text of a message, or of the id of one.
    fn message(&self, item: &Value) -> (String, String) {
        let message = match item.as_u64().map(|id| self.messages.get(&id)) {
            Some(Some(entry)) if entry.data.redacted => return ("message".into(), "(redacted)".into()),
            Some(Some(entry)) => &entry.data.value,
            Some(None) => return ("message".into(), "(not stored)".into()),
            None => item,
        };
        (words(&message["role"]), Vec::from_iter(items(&message["parts"]).iter().map(part_text)).join("\n"))
    }

    /// What the steps that are calls have returned, by their paths. A step that only contains calls has a result of its own.
    pub fn previews(&self) -> HashMap<&str, String> {
        let is_step =
            |call: &Value| call["synod.recorded"] == true || call["gen_ai.operation.name"] == "execute_tool";
        let previews = self.calls.iter().filter(|call| is_step(&call.data.value)).filter_map(|call| {
            Some((call.step.as_deref()?, self.message(items(&call.data.value[OUTPUT]).first()?).1))
        });
        previews.collect()
    }
}

/// `orders: gpt-4o-mini, 70 tokens in, 30 out, $0.0003, 412 ms`.
fn head(call: &Value) -> String {
    let count = |name: &str, what: &str| call[name].as_u64().map(|count| format!("{count} {what}"));
    let (what, cost) = match call["gen_ai.operation.name"] == "execute_tool" {
        true => (format!("tool {}", words(&call["gen_ai.tool.name"])), None),
        false => {
            let about = if call["synod.estimated"] == true { "about " } else { "" };
            let cost = call["synod.cost"].as_u64().map(|cost| format!("{about}{}", amount("cost", cost)));
            let is_used = !call["gen_ai.usage.input_tokens"].is_null();
            let model = call["gen_ai.request.model"].as_str().unwrap_or("model");
            (model.to_owned(), cost.or_else(|| is_used.then(|| "cost unknown".to_owned())))
        }
    };
    let facts = [
        Some(what),
        count("gen_ai.usage.input_tokens", "tokens in"),
        count("gen_ai.usage.output_tokens", "out"),
        cost,
        call["synod.took_ms"].as_u64().map(time::span),
        (items(&call["gen_ai.response.finish_reasons"]).iter())
            .find(|reason| *reason == "length" || *reason == "content_filter")
            .map(|reason| format!("cut off: {}", words(reason))),
    ];
    let agent = call["gen_ai.agent.name"].as_str().map(|name| format!("{name}: ")).unwrap_or_default();
    show::harmless(&(agent + &Vec::from_iter(facts.into_iter().flatten()).join(", ")))
}

/// All calls as text. With `short`, which is the number of the task, long messages are cut.
pub fn text(transcript: &Transcript, short: Option<u64>, paint: Paint) -> String {
    let (mut out, mut shown, mut is_cut, mut lacks_prompts) = (String::new(), HashSet::new(), false, false);
    for entry in &transcript.calls {
        let call = &entry.data.value;
        let indent = "    ".repeat(entry.step.as_deref().map_or(0, |path| path.matches('/').count()).min(10));
        out += &format!(
            "{indent}{}\n",
            paint.bold(&if entry.data.redacted { "(redacted)".into() } else { head(call) })
        );
        lacks_prompts |= call["gen_ai.operation.name"] == "chat" && call[INPUT].is_null();
        let mut is_new = |item: &&Value| item.as_u64().is_none_or(|id| shown.insert(id));
        let input: Vec<&Value> = items(&call[INPUT]).iter().filter(&mut is_new).collect();
        items(&call[OUTPUT]).iter().for_each(|item| _ = is_new(&item));
        let earlier = items(&call[INPUT]).len() - input.len();
        let lines = [
            (earlier > 0)
                .then(|| (String::new(), format!("({} from above)", show::counted(earlier, "message")))),
            call.get("gen_ai.tool.call.arguments").map(|arguments| ("arguments".into(), words(arguments))),
        ];
        let messages = input.into_iter().chain(items(&call[OUTPUT])).map(|item| transcript.message(item));
        let error = call
            .get("error.type")
            .map(|kind| ("error".into(), format!("{}: {}", words(kind), words(&call["error.message"]))));
        for (role, text) in lines.into_iter().flatten().chain(messages).chain(error) {
            let own = if short.is_some() { show::cut_middle(&text, SHORT) } else { text.clone() };
            is_cut |= own != text;
            let own = Vec::from_iter(own.lines().map(show::harmless)).join(&format!("\n{indent}{:13}", ""));
            out += &format!("{indent}  {}  {own}\n", paint.dim(&format!("{:9}", show::brief_text(&role, 9))));
        }
    }
    if let Some(task) = short.filter(|_| is_cut) {
        out += &paint.dim(&format!("whole messages: synod queue steps {task} --transcript\n"));
    }
    if lacks_prompts {
        out += &paint.dim("prompts are stored only with the worker's option `prompts`\n");
    }
    out
}
