//! Prints the output of a turn on standard error, with the agent's name before each line, and gives its JSON to the meter.

use super::meter::Meter;
use crate::cli::common::json::items;
use crate::cli::show;
use serde_json::Value;
use std::sync::{Arc, Mutex};
use tokio::io::{AsyncBufReadExt, AsyncRead, AsyncReadExt, BufReader};

/// Longer lines of output are broken, in bytes.
const LINE_MAX: usize = 64 << 10;
/// The longest event, in bytes.
const EVENT_MAX: usize = 8 << 20;
/// How much of the arguments of a tool is printed, in bytes.
const ARGUMENTS_MAX: usize = 200;

/// The events that are printed: their type, and the paths of a text or of a tool's name, and of its arguments.
const SHOWN: [(&str, &str, &str); 9] = [
    ("item.completed", "/item/text", ""),
    ("item.started", "/item/tool", "/item/arguments"),
    ("item.started", "/item/command", ""),
    ("text", "/part/text", ""),
    ("tool_use", "/part/tool", "/part/state/input"),
    ("tool_use", "/tool_name", "/parameters"),
    ("message", "/content", ""),
    ("assistant.message", "/data/content", ""),
    ("tool.execution_start", "/data/toolName", "/data/arguments"),
];

/// One stream of a turn.
pub struct Output {
    pub label: String,
    pub meter: Arc<Mutex<Meter>>,
    /// Whether Synod has asked for the JSON, so that people get only its gist.
    pub is_condensed: bool,
}

impl Output {
    /// Reads to the end.
    pub async fn read(self, output: Option<impl AsyncRead + Unpin>) {
        let Some(mut output) = output.map(BufReader::new) else { return };
        // The Gemini CLI can print one object on many lines.
        let (mut line, mut indented) = (Vec::new(), Vec::new());
        while let Ok(1..) = (&mut output).take(EVENT_MAX as u64).read_until(b'\n', &mut line).await {
            if line == b"{\n" || !indented.is_empty() && indented.len() < EVENT_MAX {
                indented.drain(..if line == b"{\n" { indented.len() } else { 0 });
                indented.extend(&line);
            }
            let whole = if line.trim_ascii_end() == b"}" { &std::mem::take(&mut indented) } else { &line };
            let event =
                whole.starts_with(b"{").then(|| serde_json::from_slice::<Value>(whole).ok()).flatten();
            if let (Some(event), Ok(mut meter)) = (&event, self.meter.lock()) {
                meter.read(event);
            }
            match event.filter(|_| self.is_condensed) {
                Some(event) => {
                    gist(&event).iter().flat_map(|text| text.lines()).for_each(|line| self.print(line))
                }
                None => line.chunks(LINE_MAX).for_each(|part| self.print(&String::from_utf8_lossy(part))),
            }
            line.clear();
        }
    }

    fn print(&self, line: &str) {
        show::note(show::harmless(&format!("{} | {}", self.label, line.trim_end())));
    }
}

/// What the model says, which tools it calls, and errors.
fn gist(event: &Value) -> Vec<String> {
    let told = |text: &Value, arguments: Option<&Value>| {
        let arguments = arguments.map(|all| format!(" {}", show::within(&all.to_string(), ARGUMENTS_MAX)));
        Some(format!("{}{}", text.as_str()?, arguments.unwrap_or_default()))
    };
    let kind = event["type"].as_str().unwrap_or_default();
    if kind.ends_with("error")
        || kind.ends_with("failed")
        || event["is_error"] == true
        || kind == "result" && event["status"] == "error"
    {
        let cause = ["errors", "error", "result", "message", "data"].iter().find_map(|name| event.get(name));
        return vec![format!("error: {}", show::within(&cause.unwrap_or(event).to_string(), 1_000))];
    }
    if kind == "assistant" {
        let block = |block: &Value| told(block.get("text").unwrap_or(&block["name"]), block.get("input"));
        return items(&event["message"]["content"]).iter().filter_map(block).collect();
    }
    let rows = SHOWN.iter().filter(|(of, ..)| *of == kind && event["role"] != "user");
    rows.filter_map(|(_, text, arguments)| {
        told(event.pointer(text)?, event.pointer(arguments).filter(|_| !arguments.is_empty()))
    })
    .collect()
}
