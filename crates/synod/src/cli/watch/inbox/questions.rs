//! Open questions for a person: parked tasks, and mail without an answer.
//!
//! A task does not record who asked; the event does.
//! For tasks that are parked already, the events since the oldest of them are read once, as far as the node keeps them.

use crate::cli::common::exit::Failure;
use crate::cli::common::json::items;
use crate::cli::common::pages::{Whole, ask, rows};
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::HashSet;
use std::time::Duration;
use synod_client::verbs::{fleet, mail, queue, space};
use synod_client::{Event, Space, text_of};

/// How long the search for the asking agents may take; without a result the agent is shown as unknown.
const SEARCH: Duration = Duration::from_secs(2);
/// Longest line of a question, in characters; `--json` has all of it.
const LINE_MAX: usize = 300;
/// How many of a person's latest messages are searched for replies.
const REPLIES: u64 = 1_000;

/// A task that waits for a person.
#[derive(Clone, Debug, Default)]
pub struct Parked {
    /// The task.
    pub task: queue::ShowReply,
    /// The agent that parked it, once its event was found.
    pub asker: Option<String>,
    /// The command or the body that a question of the node is about, as JSON text.
    pub content: Option<String>,
    /// What its question has besides its words.
    pub attached: Attached,
}

/// The id of a question, its details, and the schema of its answer.
#[derive(Clone, Debug, Default, PartialEq, Deserialize)]
pub struct Attached {
    pub question_id: Option<u64>,
    pub details: Option<Value>,
    pub schema: Option<Value>,
}

impl From<Whole<queue::ShowReply>> for Parked {
    fn from(task: Whole<queue::ShowReply>) -> Parked {
        // Only the JSON tells a missing body from `null`.
        let content = text_of(&task.json, "body").filter(|_| task.matter.is_some()).map(String::from);
        Parked {
            task: task.fields,
            asker: None,
            content,
            attached: Attached::deserialize(&task.json).unwrap_or_default(),
        }
    }
}

/// One of the [`EVENTS`].
#[derive(Debug, Deserialize)]
pub struct Announcement {
    /// The agent that caused it.
    pub agent: Option<String>,
    /// What it announces.
    pub data: Announced,
}

/// The data of one of the [`EVENTS`].
#[derive(Debug, Deserialize)]
#[serde(untagged)]
pub enum Announced {
    /// `queue.parked`.
    Parked { task: u64, question: String },
    /// `mail.sent`.
    Sent { message: u64, to: String },
}

impl Announcement {
    /// Reads an event; `None` if it announces no question.
    pub fn read(event: &Event) -> Option<Announcement> {
        serde_json::from_str(&event.text).ok()
    }
}

/// An open question.
#[derive(Clone, Debug, PartialEq)]
pub struct Question {
    /// Whether it is a message; otherwise it is a task.
    pub mail: bool,
    /// The number of the task or message.
    pub id: u64,
    /// The agent that asks.
    pub from: Option<String>,
    /// The queue, or the subject.
    pub about: String,
    /// The text of the question.
    pub text: String,
    /// Answers to choose from.
    pub options: Vec<String>,
    /// When it was asked.
    pub since: u64,
    /// Empty for a message.
    pub attached: Attached,
}

impl Question {
    /// From a task; `None` if it has no question.
    pub fn of_task(Parked { task, asker, content, attached }: &Parked) -> Option<Question> {
        let content = content.as_ref().map_or(String::new(), |content| format!("\n{content}"));
        let node = matches!(task.matter.as_deref(), Some("firing" | "backlog" | "ballot"))
            .then(|| "synod".to_owned());
        Some(Question {
            mail: false,
            id: task.task,
            from: asker.clone().or(task.asked_by.clone()).or(node),
            about: task.queue.clone(),
            text: task.question.clone()? + &content,
            options: task.options.clone(),
            since: task.at,
            attached: attached.clone(),
        })
    }

    /// From a message.
    pub fn of_message(message: &Whole<mail::ShowReply>) -> Question {
        let body = &message.body.value;
        let named = ["text", "question", "message"].iter().find_map(|name| body[*name].as_str());
        let text = match (body.as_str().or(named), &message.body.base64) {
            (Some(text), _) => text.to_owned(),
            (None, Some(bytes)) => format!("{} bytes of binary data", bytes.len() * 3 / 4),
            (None, None) => text_of(&message.json, "body").unwrap_or_default().into_owned(),
        };
        let options = items(&body["options"]).iter();
        Question {
            mail: true,
            id: message.message,
            from: Some(message.from.clone()),
            about: message.subject.clone().unwrap_or_default(),
            text,
            options: options.filter_map(Value::as_str).map(str::to_owned).collect(),
            since: message.sent,
            attached: Attached::default(),
        }
    }

    /// Identifies the question: a task can be parked again with another one.
    pub fn identity(&self) -> (u64, String) {
        (self.id, format!("{} {}", self.attached.question_id.unwrap_or(self.since), self.text))
    }

    /// The asking agent, for people.
    pub fn asker(&self) -> String {
        self.from.as_deref().map_or("unknown agent".to_owned(), show::harmless)
    }

    /// Whether its options are shown with numbers. They are not if one is the number of another, as in 2, 4 and 6.
    pub fn is_numbered(&self) -> bool {
        let picked = |option: &String| self.options.get(option.parse::<usize>().ok()?.checked_sub(1)?);
        self.options.iter().all(|option| picked(option).is_none_or(|other| other == option))
    }

    /// Each option, with control characters escaped, after its number or a dash.
    pub fn marked(&self) -> impl Iterator<Item = (String, String)> {
        let is_numbered = self.is_numbered();
        let mark = move |n: usize| if is_numbered { (n + 1).to_string() } else { "-".into() };
        self.options.iter().enumerate().map(move |(n, option)| (mark(n), show::harmless(option)))
    }

    /// The command that answers it, with the first of its options; for a notice, the one that removes it.
    pub fn command(&self) -> String {
        match (&self.from, self.mail) {
            // The node takes no mail.
            (Some(from), true) if from == "synod" => format!("synod inbox --read {}", self.id),
            _ => {
                let id = self.attached.question_id.map(|id| format!(" --question {id}")).unwrap_or_default();
                let answer = if self.options.is_empty() || !self.is_numbered() { "TEXT" } else { "1" };
                format!("synod answer {} {answer}{id}", self.id)
            }
        }
    }

    /// `1 yes · 2 no`; empty without options.
    pub fn choices(&self) -> String {
        let shown = |(mark, option): (String, String)| match show::cut(&option, 80) {
            option if self.is_numbered() => format!("{mark} {option}"),
            option => option,
        };
        self.marked().map(shown).collect::<Vec<_>>().join(" · ")
    }

    /// Its text in lines, with control characters escaped.
    pub fn lines(&self) -> Vec<String> {
        self.text.lines().map(|line| show::cut(&show::harmless(line), LINE_MAX)).collect()
    }

    /// For people.
    pub fn text(&self, paint: Paint) -> String {
        let what = match (self.mail, self.about.as_str()) {
            (true, "") => format!("message {}", self.id),
            (true, subject) => format!("message {}: {}", self.id, show::harmless(subject)),
            (false, queue) => format!("task {} of `{}`", self.id, show::harmless(queue)),
        };
        let head = format!("{} · {} · {}", paint.bold(&what), self.asker(), time::seen(self.since));
        let mut text = format!("{head}\n");
        self.lines().iter().for_each(|line| text.push_str(&format!("  {line}\n")));
        let details =
            self.attached.details.as_ref().map(|it| it.as_str().map_or(format!("{it:#}"), Into::into));
        for line in details.unwrap_or_default().lines() {
            text.push_str(&format!("    {}\n", show::harmless(line)));
        }
        if let Some(schema) = &self.attached.schema {
            text.push_str(&format!("  {}\n", paint.dim(&show::harmless(&format!("schema: {schema}")))));
        }
        for (mark, option) in self.marked() {
            text.push_str(&format!("  {} {option}\n", paint.yellow(&mark)));
        }
        text.push_str(&format!("  {}\n", paint.dim(&self.command())));
        text
    }

    /// For programs.
    pub fn json(&self) -> Value {
        let of = if self.mail { "message" } else { "task" };
        let about = if self.mail { "subject" } else { "queue" };
        let mut json = json!({
            of: self.id, "from": self.from, about: self.about, "question": self.text,
            "options": self.options, "since": self.since, "answer_with": self.command(),
        });
        let Attached { question_id, details, schema } = self.attached.clone();
        for (name, value) in
            [("question_id", question_id.map(Value::from)), ("details", details), ("schema", schema)]
        {
            value.into_iter().for_each(|value| json[name] = value);
        }
        json
    }
}

/// The events that can announce a question.
pub const EVENTS: &[(&str, &str)] = &[("event", "queue.parked,mail.sent")];

/// All open questions for this person, oldest first.
pub async fn all(space: &Space, me: &str) -> Result<Vec<Question>, Failure> {
    let mut parked = parked(space, None).await?;
    find_askers(space, &mut parked).await;
    let mut all = asked(&parked);
    all.extend(mail(space, me).await?.iter().map(Question::of_message));
    oldest_first(&mut all);
    Ok(all)
}

/// The tasks of all queues that wait for a person, now or at a past index or time.
pub async fn parked(space: &Space, at: Option<&str>) -> Result<Vec<Parked>, Failure> {
    let tasks = rows(space, queue::List { state: Some("parked".into()), ..Default::default() }, at).await?;
    let mut parked: Vec<Parked> =
        tasks.into_iter().filter(|task| task.asked_of.is_none()).map(Parked::from).collect();
    add_commands(space, &mut parked).await;
    Ok(parked)
}

fn oldest_first(questions: &mut [Question]) {
    questions.sort_by_key(|question| (question.since, question.id));
}

/// The questions of parked tasks, oldest first.
pub fn asked(parked: &[Parked]) -> Vec<Question> {
    let mut questions: Vec<Question> = parked.iter().filter_map(Question::of_task).collect();
    oldest_first(&mut questions);
    questions
}

/// A heading and at most `most` questions, each with the command that answers it.
pub fn head(questions: &[Question], most: usize, paint: Paint) -> String {
    let waits = if questions.len() == 1 { "waits" } else { "wait" };
    let title = format!("{} {waits} for you", show::counted(questions.len(), "question"));
    let mut text = format!("{}\n", paint.yellow(&title));
    for question in questions.iter().take(most) {
        text.push_str(&line(question, paint));
        text.push('\n');
    }
    if questions.len() > most {
        text.push_str(&paint.dim(&format!("  and {} more: synod inbox\n", questions.len() - most)));
    }
    text
}

/// One question on one line, the command first, so that a narrow terminal does not cut it.
pub fn line(question: &Question, paint: Paint) -> String {
    let choices = question.choices();
    let choices = if choices.is_empty() { String::new() } else { format!("  [{choices}]") };
    let text = question.lines().join(" ");
    format!("  {}  {}: {text}{}", paint.bold(&question.command()), question.asker(), paint.dim(&choices))
}

/// The unread messages of a box without a reply.
async fn mail(space: &Space, me: &str) -> Result<Vec<Whole<mail::ShowReply>>, Failure> {
    let mut unread = rows(space, mail::Inbox { agent: me.into(), ..Default::default() }, None).await?;
    if !unread.is_empty() {
        let answered = answered(space, me).await?;
        unread.retain(|message| !answered.contains(&message.message));
    }
    Ok(unread)
}

/// The messages that this agent has recently replied to.
pub async fn answered(space: &Space, me: &str) -> Result<HashSet<u64>, Failure> {
    let history = mail::History { agent: me.into(), limit: Some(REPLIES), ..Default::default() };
    let messages = space.send(&history).await?.messages;
    Ok(messages.iter().filter(|sent| sent.from == me).filter_map(|sent| sent.reply_to).collect())
}

/// Adds the commands to questions that ask whether a command may be carried out.
pub async fn add_commands(space: &Space, parked: &mut [Parked]) {
    let is_command = |parked: &Parked| parked.task.matter.as_deref() == Some("command");
    if !parked.iter().any(is_command) {
        return;
    }
    let Ok(shown) = space.send(&fleet::Show {}).await else { return };
    for parked in parked.iter_mut().filter(|parked| is_command(parked)) {
        let key: Option<u64> = parked.task.subject.as_ref().and_then(|key| key.parse().ok());
        let command = shown.held.iter().find(|held| Some(held.held) == key).map_or(Value::Null, |held| {
            serde_json::from_str(&held.command).unwrap_or_else(|_| held.command.as_str().into())
        });
        parked.content = Some(command.to_string());
    }
}

/// Adds to each task the agent that asked its question, if it can be found.
pub async fn find_askers(space: &Space, parked: &mut [Parked]) {
    let oldest = parked.iter().filter(|parked| parked.asker.is_none()).map(|parked| parked.task.at).min();
    if let Some(oldest) = oldest {
        let _ = tokio::time::timeout(SEARCH, search(space, parked, oldest)).await;
    }
}

async fn search(space: &Space, parked: &mut [Parked], oldest: u64) -> Result<(), Failure> {
    // The index just before the oldest question, or the beginning.
    let at = format!("@{}", oldest.saturating_sub(1));
    let before = ask(space, &space::Show::default(), Some(&at)).await;
    let before = before.map_or("start".to_owned(), |shown| shown.index().to_string());
    let mut events = space.events(Some(&before), &[("event", "queue.parked")]);
    let mut missing = parked.iter().filter(|parked| parked.asker.is_none()).count();
    while missing > 0 {
        let Some(event) = Announcement::read(&events.next().await?) else { continue };
        let Announced::Parked { task, question } = event.data else { continue };
        let same = |parked: &&mut Parked| {
            parked.task.task == task && parked.task.question.as_ref() == Some(&question)
        };
        if let Some(parked) = parked.iter_mut().find(same) {
            missing -= usize::from(parked.asker.is_none());
            parked.asker = event.agent;
        }
    }
    Ok(())
}

/// A parked task of the queue `q`, for tests.
#[cfg(test)]
pub fn example(task: u64, question: &str, options: &[&str], at: u64) -> Parked {
    let (question, options) =
        (Some(question.into()), options.iter().map(|option| option.to_string()).collect());
    let task = queue::ShowReply { task, queue: "q".into(), question, options, at, ..Default::default() };
    Parked { task, ..Parked::default() }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_cannot_drive_the_terminal_and_its_options_have_numbers() {
        let task = example(42, "go\u{1b}[2J on?\nreally?", &["yes", "no\u{7}"], 1);
        let question = Question::of_task(&task).unwrap();
        let text = question.text(Paint::off());
        assert!(text.contains("go\\u{1b}[2J on?\n  really?") && !text.contains('\u{1b}'), "{text}");
        assert!(text.contains("  2 no\\u{7}\n") && text.contains("synod answer 42 1"), "{text}");
        assert_eq!(question.choices(), "1 yes · 2 no\\u{7}");
        assert_eq!(Question::of_task(&Parked::default()), None);
    }

    #[test]
    fn mail_shows_its_text() {
        let message = |body: Value| {
            let json = json!({"message": 7, "from": "heron", "to": "ada", "state": "waiting", "body": body, "sent": 5, "at": 5, "expires": 9, "depth": 0, "attempts": 0});
            Whole::read(json).unwrap()
        };
        let question = Question::of_message(&message(json!({"text": "which port?"})));
        assert_eq!((question.text.as_str(), question.asker().as_str()), ("which port?", "heron"));
        assert_eq!(Question::of_message(&message(json!({"n": 1}))).text, r#"{"n":1}"#);
    }
}
