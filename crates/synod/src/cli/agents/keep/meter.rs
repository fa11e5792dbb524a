//! Reads what a turn uses from the JSON that its client prints, and from the client's record of the session.
//!
//! Clients report each request, or a total, or both; the higher count holds.
//! The record is needed because a client that is ended may print no total.
//!
//! | client | prints | records |
//! |---|---|---|
//! | Claude Code | requests; the total with its cost | both, the total also after SIGTERM |
//! | Codex | the total | totals so far |
//! | Copilot | nothing | requests |
//! | Gemini CLI | the total | requests |
//! | OpenCode | requests with their cost | |

use serde_json::Value;
use std::collections::HashMap;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Seek, SeekFrom};
use std::iter::Sum;
use std::path::PathBuf;
use std::time::{Duration, SystemTime};

/// Tokens, and their cost in thousandths of a cent.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Used {
    /// Input that did not come from a cache.
    pub input: u64,
    pub cached: u64,
    pub output: u64,
    pub cost: u64,
}

impl Used {
    pub fn tokens(self) -> u64 {
        self.input + self.cached + self.output
    }

    fn with(self, other: Used, each: fn(u64, u64) -> u64) -> Used {
        Used {
            input: each(self.input, other.input),
            cached: each(self.cached, other.cached),
            output: each(self.output, other.output),
            cost: each(self.cost, other.cost),
        }
    }
}

impl Sum for Used {
    fn sum<I: Iterator<Item = Used>>(all: I) -> Used {
        all.fold(Used::default(), |sum, one| sum.with(one, u64::saturating_add))
    }
}

/// Thousandths of a cent for a million tokens.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Price {
    input: u64,
    cached: u64,
    output: u64,
}

impl Price {
    /// From dollars: `input=1.25,output=10,cached=0.125`. Without `cached`, all input costs the same.
    pub fn parse(text: &str) -> Option<Price> {
        let mut given = HashMap::new();
        for (name, dollars) in text.split(',').map(|part| part.split_once('=').unwrap_or((part, ""))) {
            let dollars: f64 = dollars.trim().trim_start_matches('$').parse().ok()?;
            given.insert(name.trim(), (0.0..1e6).contains(&dollars).then(|| thousandths(dollars))?);
        }
        let (input, output) = (given.remove("input")?, given.remove("output")?);
        let cached = given.remove("cached").unwrap_or(input);
        given.is_empty().then_some(Price { input, cached, output })
    }

    pub fn of(self, used: Used) -> u64 {
        let parts = [(used.input, self.input), (used.cached, self.cached), (used.output, self.output)];
        parts
            .map(|(tokens, price)| u128::from(tokens) * u128::from(price))
            .iter()
            .sum::<u128>()
            .div_ceil(1_000_000) as u64
    }
}

fn thousandths(dollars: f64) -> u64 {
    (dollars * 100_000.0).round() as u64
}

/// The record of a session: the variable with the client's folder, its default below the home, and the path there, in which `*` stands for any text.
type Record = (&'static str, &'static str, String);

/// What one turn has used so far.
pub struct Meter {
    begun: SystemTime,
    requests: HashMap<String, Used>,
    total: Used,
    /// Whether the client reports its cost at its end.
    pub cost_comes_last: bool,
    record: Option<Record>,
    /// The name of Copilot's session.
    name: Option<String>,
    /// The file of the record, and how much of it was read.
    file: Option<(PathBuf, u64)>,
}

impl Meter {
    pub fn new() -> Meter {
        // The times of files are coarse.
        let begun = SystemTime::now() - Duration::from_secs(1);
        Meter {
            begun,
            requests: HashMap::new(),
            total: Used::default(),
            cost_comes_last: false,
            record: None,
            name: None,
            file: None,
        }
    }

    pub fn used(&self) -> Used {
        self.requests.values().copied().sum::<Used>().with(self.total, u64::max)
    }

    /// Copilot prints the id of its session only at the end, and takes none together with `--trust-folder`. So the session is found by its name.
    pub fn follow_copilot(&mut self, name: &str) {
        self.follow("COPILOT_HOME", ".copilot", name, "session-state/*/events.jsonl".to_owned());
        self.name = Some(name.to_owned());
    }

    fn follow(&mut self, variable: &'static str, usual: &'static str, session: &str, path: String) {
        if session.len() >= 8 && session.chars().all(|c| c.is_ascii_hexdigit() || c == '-') {
            self.record.get_or_insert((variable, usual, path));
        }
    }

    /// Takes one event of the output or of the record.
    pub fn read(&mut self, event: &Value) {
        let text = |path: &str| event.pointer(path).and_then(Value::as_str).unwrap_or_default();
        let session = text("/session_id");
        match text("/type") {
            "system" => {
                self.cost_comes_last = true;
                self.follow("CLAUDE_CONFIG_DIR", ".claude", session, format!("projects/*/{session}.jsonl"))
            }
            "thread.started" => {
                let thread = text("/thread_id");
                self.follow(
                    "CODEX_HOME",
                    ".codex",
                    thread,
                    format!("sessions/*/*/*/rollout-*{thread}.jsonl"),
                );
            }
            "init" => {
                let start = session.get(..8).unwrap_or_default();
                let (variable, path) =
                    ("GEMINI_CLI_HOME", format!(".gemini/tmp/*/chats/session-*{start}.jsonl"));
                self.follow(variable, "", session, path);
            }
            "result" => {
                let session = text("/sessionId");
                self.follow(
                    "COPILOT_HOME",
                    ".copilot",
                    session,
                    format!("session-state/{session}/events.jsonl"),
                );
            }
            _ => {}
        }
        if let Some((id, used)) = request(event).and_then(|(id, used)| Some((id.as_str()?, used))) {
            let known = self.requests.entry(id.to_owned()).or_default();
            *known = known.with(used, u64::max);
        }
        self.total = self.total.with(total(event).unwrap_or_default(), u64::max);
    }

    /// Reads the lines that the record has got since the last call.
    pub fn read_record(&mut self) {
        let Some((path, mut at)) = self.file.take().or_else(|| Some((self.find_record()?, 0))) else {
            return;
        };
        if let Ok(mut file) = File::open(&path).map(BufReader::new)
            && file.seek(SeekFrom::Start(at)).is_ok()
        {
            let mut line = Vec::new();
            while file.read_until(b'\n', &mut line).is_ok() && line.ends_with(b"\n") {
                at += line.len() as u64;
                self.read(&serde_json::from_slice(&std::mem::take(&mut line)).unwrap_or_default());
            }
        }
        self.file = Some((path, at));
    }

    /// A record from before this turn belongs to a resumed session, and has the usage of earlier turns.
    fn find_record(&self) -> Option<PathBuf> {
        let (variable, usual, pattern) = self.record.as_ref()?;
        let usual = || Some(PathBuf::from(std::env::var_os("HOME")?).join(usual));
        let mut found = vec![std::env::var_os(variable).map(PathBuf::from).or_else(usual)?];
        for part in pattern.split('/') {
            let Some((begin, end)) = part.split_once('*') else {
                found.iter_mut().for_each(|path| path.push(part));
                continue;
            };
            let fits = |name: &str| name.starts_with(begin) && name.ends_with(end);
            let entries = found.iter().flat_map(fs::read_dir).flatten().flatten();
            found =
                entries.filter(|it| fits(&it.file_name().to_string_lossy())).map(|it| it.path()).collect();
        }
        let is_new = |file: fs::Metadata| !file.created().is_ok_and(|created| created < self.begun);
        let is_named = |path: &PathBuf| {
            let about = || fs::read_to_string(path.with_file_name("workspace.yaml")).unwrap_or_default();
            self.name.as_ref().is_none_or(|name| about().contains(name))
        };
        found.into_iter().find(|path| fs::metadata(path).is_ok_and(is_new) && is_named(path))
    }
}

/// Counts from fields of an object, by their paths. Where `input` includes the cached tokens, they are subtracted.
fn counts(of: &Value, input: &[&str], cached: &str, output: &[&str], includes_cached: bool) -> Used {
    let sum = |paths: &[&str]| {
        paths.iter().filter_map(|path| of.pointer(path)?.as_u64()).map(|n| n.min(1 << 36)).sum::<u64>()
    };
    let cached = sum(&[cached]);
    let input = sum(input).saturating_sub(if includes_cached { cached } else { 0 });
    Used { input, cached, output: sum(output), cost: 0 }
}

fn cost(dollars: &Value) -> u64 {
    thousandths(dollars.as_f64().unwrap_or(0.0).min(1e6))
}

/// Gemini counts thoughts only in the total.
fn of_gemini(of: &Value, input: &str, total: &str) -> Used {
    let used = counts(of, &[input], "/cached", &[total], true);
    Used { output: used.output.saturating_sub(used.input + used.cached), ..used }
}

/// The id and the usage of one request to a model.
fn request(event: &Value) -> Option<(&Value, Used)> {
    let (message, part) = (&event["message"], &event["part"]);
    Some(match event["type"].as_str()? {
        "assistant" => {
            let input = ["/input_tokens", "/cache_creation_input_tokens"];
            (
                &message["id"],
                counts(&message["usage"], &input, "/cache_read_input_tokens", &["/output_tokens"], false),
            )
        }
        "step_finish" => {
            let used = counts(
                &part["tokens"],
                &["/input", "/cache/write"],
                "/cache/read",
                &["/output", "/reasoning"],
                false,
            );
            (&part["id"], Used { cost: cost(&part["cost"]), ..used })
        }
        "gemini" => (&event["id"], of_gemini(&event["tokens"], "/input", "/total")),
        "session.usage_record" => (
            &event["id"],
            counts(&event["data"]["usage"], &["/inputTokens"], "/cacheReadTokens", &["/outputTokens"], true),
        ),
        _ => return None,
    })
}

/// The usage of the whole session so far.
fn total(event: &Value) -> Option<Used> {
    let of_codex =
        |usage| counts(usage, &["/input_tokens"], "/cached_input_tokens", &["/output_tokens"], true);
    if let Some(models) = event["modelUsage"].as_object() {
        let input = ["/inputTokens", "/cacheCreationInputTokens"];
        let used =
            models.values().map(|it| counts(it, &input, "/cacheReadInputTokens", &["/outputTokens"], false));
        return Some(Used {
            cost: cost(&event["total_cost_usd"]).max(cost(&event["totalCostUSD"])),
            ..used.sum()
        });
    }
    Some(match event["type"].as_str() {
        Some("turn.completed") => of_codex(&event["usage"]),
        Some("event_msg") => of_codex(&event["payload"]["info"]["total_token_usage"]),
        Some("result") => of_gemini(&event["stats"], "/input_tokens", "/total_tokens"),
        Some(_) => return None,
        None => event["stats"]["models"]
            .as_object()?
            .values()
            .map(|it| of_gemini(&it["tokens"], "/prompt", "/total"))
            .sum(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use serde_json::json;

    #[test]
    fn cached_tokens_count_once_and_at_their_price() {
        let price = Price::parse("input=2, output=$10,cached=0.5").unwrap();
        let of_claude = json!({"input_tokens": 100, "cache_creation_input_tokens": 100, "cache_read_input_tokens": 800, "output_tokens": 50});
        for event in [
            json!({"type": "assistant", "message": {"id": "m", "usage": of_claude}}),
            json!({"type": "turn.completed", "usage": {"input_tokens": 1000, "cached_input_tokens": 800, "output_tokens": 50}}),
            json!({"type": "gemini", "id": "m", "tokens": {"input": 1000, "cached": 800, "output": 20, "thoughts": 30, "total": 1050}}),
            json!({"stats": {"models": {"m": {"tokens": {"prompt": 1000, "cached": 800, "total": 1050}}}}}),
            json!({"type": "step_finish", "part": {"id": "m", "tokens": {"input": 200, "output": 20, "reasoning": 30, "cache": {"read": 800}}}}),
        ] {
            let mut meter = Meter::new();
            (0..2).for_each(|_| meter.read(&event));
            assert_eq!((meter.used().tokens(), price.of(meter.used())), (1_050, 130), "{event}");
        }
    }

    #[test]
    fn a_price_needs_input_and_output_and_nothing_else() {
        for text in
            ["", "3", "input=1", "input=1,output=-1", "input=1,output=2,other=3", "input=nan,output=1"]
        {
            assert_eq!(Price::parse(text), None, "{text}");
        }
    }
}
