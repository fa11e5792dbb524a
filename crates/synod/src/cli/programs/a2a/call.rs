//! `synod a2a call URL`: sends standard input to an outside agent, and prints its result.
//!
//! Under `synod work` it records its steps in the task, so that the next attempt attaches to the remote task, and a question of the agent parks ours.
//! Anywhere else, as under `synod bid`, there is no record, and the node is not contacted.

use crate::cli::common::args::{Typed, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::input;
use crate::cli::common::place::Place;
use crate::cli::common::process::Signals;
use crate::cli::common::secret::random_token;
use crate::cli::programs::step::{
    FATAL, FATAL_FILE, PATIENCE, SUSPENDED, Scope, count, is_stopped, key_base, variable,
};
use crate::cli::programs::work::child::TEXT_FILE;
use crate::cli::show;
use clap::{ArgMatches, Command};
use serde_json::Value;
use serde_json::value::{RawValue, to_raw_value};
use std::io::Write;
use std::path::PathBuf;
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};
use synod_a2a::{Remote, Steps};
use synod_client::verbs::queue;
use synod_client::{Failure as Failed, Space, exact};

/// How long the cancellation of the remote task may take: less than `synod work` waits before SIGKILL.
const CANCEL: Duration = Duration::from_secs(4);

/// Defines `a2a call`.
pub fn command() -> Command {
    // An argument named `url` would be the global option, and get the token of Synod.
    Command::new("call")
        .about("Send a message to an outside agent, and print its result")
        .arg(word("address", "URL", "The address of the agent, or of its card"))
        .arg(word("message", "MESSAGE", "Text or JSON; default: standard input").required(false))
        .arg(option("token-file", "FILE", "A file with the agent's token; default: $A2A_TOKEN"))
        .arg(option("header", "NAME", "Send the agent's token in this header, such as X-API-Key; default: as a bearer token"))
        .arg(option("context", "ID", "The conversation to continue; default: a separate remote conversation for each caller's conversation"))
        .arg(option("metadata", "JSON", "An object for the metadata of the request"))
        .after_help("Under `synod work`, the next attempt attaches to the remote task. The agent's questions go to the caller or to a person. A rejection is fatal.\nThe agent's token goes only to the origin of URL. The token of Synod is never sent.\n\nExample: synod work translate -- synod a2a call https://agent.example/")
}

/// The task that the calling program holds, if there is one.
struct Record {
    held: Option<(Space, u64, u64)>,
    /// Whether the task was given back.
    is_suspended: AtomicBool,
    conversation: Option<String>,
}

impl Record {
    /// The number of this call among those of the run, and its recorded result.
    async fn recorded(
        space: &Space,
        task: u64,
        kind: &str,
        name: &str,
    ) -> Result<(u64, Option<Value>), Failed> {
        let occurrence = count(kind, name)?;
        let list = queue::Steps {
            task,
            name: Some(name.into()),
            occurrence: Some(occurrence),
            ..Default::default()
        };
        match space
            .send(&list)
            .await?
            .steps
            .into_iter()
            .find(|step| step.kind == kind && step.state == "done")
        {
            Some(step) if step.result.redacted => Err(Failed::fatal(format!(
                "the step `{name}` was redacted; run it again with `synod queue retry {task} --from '{name}'`, which also repeats the effects of all later steps"
            ))),
            step => Ok((occurrence, step.map(|step| exact(&step.result.text())))),
        }
    }

    fn suspended(&self) -> Failed {
        self.is_suspended.store(true, Ordering::Relaxed);
        Failed::new("the task waits")
    }
}

impl Steps for Record {
    fn fence(&self) -> u64 {
        self.held.as_ref().map_or(0, |(.., fence)| *fence)
    }

    async fn step<F, Fut>(&self, name: &str, work: F) -> Result<Value, Failed>
    where
        F: FnOnce(String) -> Fut + Send,
        Fut: Future<Output = Result<Value, Failed>> + Send,
    {
        let Some((ref space, task, fence)) = self.held else {
            return work(random_token().map_err(|failure| Failed::new(failure.text))?).await;
        };
        let (occurrence, recorded) = Record::recorded(space, task, "step", name).await?;
        if let Some(result) = recorded {
            return Ok(result);
        }
        if is_stopped(space, task, fence).await? {
            return Err(self.suspended());
        }
        let restarts = variable("SYNOD_RESTARTS").unwrap_or(0);
        let key = synod_core::steps::key(
            &space.identity().await?,
            key_base(task),
            restarts,
            None,
            name,
            occurrence,
        );
        let began = Instant::now();
        let result = work(key).await?;
        let step = queue::Step {
            task,
            fence,
            name: name.into(),
            result: Some(result.clone()),
            occurrence: Some(occurrence),
            took_ms: Some(began.elapsed().as_millis() as u64),
            ..Default::default()
        };
        match space.send(&step).await {
            // The result is too large, and would be so again.
            Err(error) if error.is("invalid") => Err(Failed::fatal(error.to_string())),
            recorded => recorded.map(|_| result).map_err(Into::into),
        }
    }

    fn conversation(&self) -> Option<(&str, &str)> {
        Some((self.held.as_ref()?.0.name(), self.conversation.as_deref()?))
    }

    async fn ask(&self, question: &str) -> Result<Value, Failed> {
        self.choose(question, &[], None).await
    }

    async fn choose(
        &self,
        question: &str,
        options: &[&str],
        details: Option<Value>,
    ) -> Result<Value, Failed> {
        let Some((ref space, task, fence)) = self.held else {
            return Err(Failed::new(format!(
                "the agent asks: {question}; run this under `synod work`, where a task can wait for an answer"
            )));
        };
        if let (_, Some(answer)) = Record::recorded(space, task, "answer", question).await? {
            return Ok(answer);
        }
        let (question, to) = (question.into(), Some("caller".into()));
        let options = options.iter().map(|option| (*option).into()).collect();
        space
            .send(&queue::Park {
                details,
                task,
                fence,
                question,
                options,
                step: true,
                to,
                ..Default::default()
            })
            .await?;
        Err(self.suspended())
    }
}

fn remote(matches: &ArgMatches) -> Result<Remote, Failure> {
    let token =
        matches.word("token-file").map(input::text).transpose()?.or_else(|| std::env::var("A2A_TOKEN").ok());
    let header =
        match (token.as_deref().map(str::trim).filter(|token| !token.is_empty()), matches.word("header")) {
            (Some(token), Some(name)) => Some((name, token.to_owned())),
            (Some(token), None) => Some(("authorization", format!("Bearer {token}"))),
            (None, Some(_)) => {
                return Err(Failure::usage("--header needs a token; give --token-file, or set A2A_TOKEN"));
            }
            (None, None) => None,
        };
    let header = header.as_ref().map(|(name, value)| (*name, value.as_str()));
    let remote = Remote::new(matches.text("address"), header.as_slice())
        .map_err(|failed| Failure::usage(failed.reason))?;
    let remote = matches.word("context").into_iter().fold(remote, Remote::in_context);
    match matches.word("metadata").map(serde_json::from_str::<&RawValue>) {
        None => Ok(remote),
        Some(Ok(json)) if json.get().starts_with('{') => Ok(remote.with_metadata(&exact(json.get()))),
        Some(_) => Err(Failure::usage(r#"--metadata is no JSON object; give one such as '{"user":"u7"}'"#)),
    }
}

/// A message as JSON. A number or a word such as `true` is meant as text.
fn content(text: &str) -> Box<RawValue> {
    match serde_json::from_str::<Box<RawValue>>(text) {
        Ok(json) if json.get().starts_with(['"', '{', '[']) => return json,
        Err(error) if text.trim_start().starts_with('{') => {
            show::note(format!("the message is sent as text, because it is invalid JSON: {error}"))
        }
        _ => {}
    }
    to_raw_value(text.trim_end_matches(['\r', '\n'])).unwrap_or_default()
}

/// Prints a text, so that a worker does not take `12.50` for a number.
fn print_text(text: &str) -> std::io::Result<()> {
    let line = format!("{text}\n");
    let is_json = serde_json::from_str::<&RawValue>(text).is_ok();
    if let Some(file) = std::env::var_os(TEXT_FILE).filter(|_| is_json) {
        std::fs::write(file, blake3::hash(line.as_bytes()).as_bytes())?;
    }
    std::io::stdout().write_all(line.as_bytes())
}

/// Runs the command.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let remote = remote(matches)?;
    let text = matches.word("message").map_or_else(|| input::text("-"), |text| Ok(text.to_owned()))?;
    let (content, conversation) = (content(&text), std::env::var("SYNOD_CONVERSATION").ok());
    let held = variable("SYNOD_TASK")
        .zip(variable("SYNOD_FENCE"))
        .filter(|_| std::env::var_os("SYNOD_STEPS").is_some());
    let held =
        held.map(|(task, fence)| place.patient(PATIENCE).map(|space| (space, task, fence))).transpose()?;
    if held.is_some() {
        Scope::of(None).note_call();
        Scope::of(None).note_work()?;
    }
    let (record, mut signals) =
        (Record { held, conversation, is_suspended: AtomicBool::new(false) }, Signals::new()?);
    let outcome = tokio::select! {
        outcome = remote.call_exactly(&record, &content) => outcome,
        _ = signals.next() => Err(Failed::new("the call was interrupted")),
    };
    let _ = match &record.held {
        Some((space, task, _)) => tokio::time::timeout(CANCEL, remote.cancel_with(space, *task)).await,
        // Nothing could attach to it.
        None => tokio::time::timeout(CANCEL, remote.cancel()).await,
    };
    match outcome {
        Ok(result) => match serde_json::from_str::<String>(result.get()) {
            Ok(text) if !place.json => print_text(&text)?,
            _ => writeln!(std::io::stdout(), "{}", result.get().replace(['\r', '\n'], " "))?,
        },
        Err(_) if record.is_suspended.into_inner() => return Ok(Exit::Status(SUSPENDED)),
        Err(Failed { reason, is_fatal: false, .. }) => return Err(Failure::fault(reason)),
        Err(Failed { reason, .. }) => {
            let Some(folder) = std::env::var_os("SYNOD_STEPS").map(PathBuf::from) else {
                return Err(Failure::refused(reason));
            };
            std::fs::create_dir_all(&folder).and_then(|()| std::fs::write(folder.join(FATAL_FILE), ""))?;
            Failure::refused(reason).tell(place.json);
            return Ok(Exit::Status(FATAL));
        }
    }
    Ok(Exit::Done)
}
