//! Open questions for a person: parked tasks, and mail without an answer.
//!
//! A task does not record who asked; the event does.
//! For tasks that are parked already, the events since the oldest of them are read once, as far as the node keeps them.

use crate::cli::common::exit::Failure;
use crate::cli::common::json::items;
use crate::cli::common::pages::list;
use crate::cli::show;
use crate::cli::show::paint::Paint;
use crate::cli::show::time;
use serde_json::{Value, json};
use std::collections::HashSet;
use std::time::Duration;
use synod_client::{Space, text_of};

/// How long the search for the asking agents may take; without a result the agent is shown as unknown.
const SEARCH: Duration = Duration::from_secs(2);
/// Longest line of a question, in characters; `--json` has all of it.
const LINE_MAX: usize = 300;
/// How many of a person's latest messages are searched for replies.
const REPLIES: u64 = 1_000;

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
}

impl Question {
    /// From a task as `queue.show` returns it; `None` if it has no question.
    pub fn of_task(task: &Value) -> Option<Question> {
        let word = |name: &str| task[name].as_str().map(str::to_owned);
        let options = items(&task["options"]).iter();
        // The node asks about the content of a command or a task.
        let content = text_of(task, "body").filter(|_| task["matter"].is_string());
        let content = content.map_or(String::new(), |content| format!("\n{content}"));
        Some(Question {
            mail: false,
            id: task["task"].as_u64()?,
            from: word("asker").or(word("asked_by")),
            about: word("queue").unwrap_or_default(),
            text: word("question")? + &content,
            options: options.filter_map(Value::as_str).map(str::to_owned).collect(),
            since: task["at"].as_u64().unwrap_or(0),
        })
    }

    /// From a message as `mail.show` returns it.
    pub fn of_message(message: &Value) -> Option<Question> {
        let word = |name: &str| message[name].as_str().map(str::to_owned);
        let body = &message["body"];
        let named = ["text", "question", "message"].iter().find_map(|name| body[*name].as_str());
        let text = match (body.as_str().or(named), message["body_base64"].as_str()) {
            (Some(text), _) => text.to_owned(),
            (None, Some(bytes)) => format!("{} bytes of binary data", bytes.len() * 3 / 4),
            (None, None) => text_of(message, "body").unwrap_or_default().into_owned(),
        };
        let options = items(&body["options"]).iter();
        Some(Question {
            mail: true,
            id: message["message"].as_u64()?,
            from: word("from"),
            about: word("subject").unwrap_or_default(),
            text,
            options: options.filter_map(Value::as_str).map(str::to_owned).collect(),
            since: message["sent"].as_u64().unwrap_or(0),
        })
    }

    /// Identifies the question: a task can be parked again with another one.
    pub fn identity(&self) -> (u64, String) {
        (self.id, format!("{} {}", self.since, self.text))
    }

    /// The asking agent, for people.
    pub fn asker(&self) -> String {
        self.from.as_deref().map_or("unknown agent".to_owned(), show::harmless)
    }

    /// The command that answers it, with the first of its options; for a notice, the one that removes it.
    pub fn command(&self) -> String {
        match (&self.from, self.mail) {
            // The node takes no mail.
            (Some(from), true) if from == "synod" => format!("synod inbox --read {}", self.id),
            _ => format!("synod answer {} {}", self.id, if self.options.is_empty() { "TEXT" } else { "1" }),
        }
    }

    /// `1 yes · 2 no`; empty without options.
    pub fn choices(&self) -> String {
        let options = self.options.iter().enumerate();
        let numbered: Vec<String> = options
            .map(|(n, option)| format!("{} {}", n + 1, show::cut(&show::harmless(option), 80)))
            .collect();
        numbered.join(" · ")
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
        for (n, option) in self.options.iter().enumerate() {
            text.push_str(&format!("  {} {}\n", paint.yellow(&format!("{}", n + 1)), show::harmless(option)));
        }
        text.push_str(&format!("  {}\n", paint.dim(&self.command())));
        text
    }

    /// For programs.
    pub fn json(&self) -> Value {
        let of = if self.mail { "message" } else { "task" };
        let about = if self.mail { "subject" } else { "queue" };
        json!({
            of: self.id, "from": self.from, about: self.about, "question": self.text,
            "options": self.options, "since": self.since, "answer_with": self.command(),
        })
    }
}

/// The events that can announce a question.
pub const EVENTS: &[(&str, &str)] = &[("event", "queue.parked,mail.sent")];

/// All open questions for this person, oldest first.
pub async fn all(space: &Space, me: &str) -> Result<Vec<Question>, Failure> {
    let mut parked = list(space, "queue", "list", "tasks", json!({"state": "parked"}), None).await?;
    find_askers(space, &mut parked).await;
    add_commands(space, &mut parked).await;
    let mut all = asked(&parked);
    all.extend(mail(space, me).await?.iter().filter_map(Question::of_message));
    oldest_first(&mut all);
    Ok(all)
}

fn oldest_first(questions: &mut [Question]) {
    questions.sort_by_key(|question| (question.since, question.id));
}

/// The questions of parked tasks, oldest first.
pub fn asked(parked: &[Value]) -> Vec<Question> {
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
async fn mail(space: &Space, me: &str) -> Result<Vec<Value>, Failure> {
    let mut unread = list(space, "mail", "inbox", "messages", json!({ "agent": me }), None).await?;
    if !unread.is_empty() {
        let answered = answered(space, me).await?;
        unread.retain(|message| message["message"].as_u64().is_none_or(|number| !answered.contains(&number)));
    }
    Ok(unread)
}

/// The messages that this agent has recently replied to.
pub async fn answered(space: &Space, me: &str) -> Result<HashSet<u64>, Failure> {
    let history = space.call("mail", "history", &json!({"agent": me, "limit": REPLIES})).await?;
    let messages = items(&history["messages"]).iter();
    Ok(messages.filter(|sent| sent["from"] == me).filter_map(|sent| sent["reply_to"].as_u64()).collect())
}

/// Adds the commands to questions that ask whether a command may be carried out.
pub async fn add_commands(space: &Space, parked: &mut [Value]) {
    if !parked.iter().any(|task| task["matter"] == "command") {
        return;
    }
    let Ok(shown) = space.call("fleet", "show", &json!({})).await else { return };
    for task in parked.iter_mut().filter(|task| task["matter"] == "command") {
        let key: Option<u64> = task["subject"].as_str().and_then(|key| key.parse().ok());
        let held = items(&shown["held"]).iter().find(|held| held["held"].as_u64() == key);
        task["body"] = held.map_or(Value::Null, |held| {
            let command = held["command"].as_str().unwrap_or_default();
            serde_json::from_str(command).unwrap_or_else(|_| command.into())
        });
    }
}

/// Adds to each task the agent that asked its question, if it can be found.
pub async fn find_askers(space: &Space, parked: &mut [Value]) {
    let oldest =
        parked.iter().filter(|task| task["asker"].is_null()).filter_map(|task| task["at"].as_u64()).min();
    if let Some(oldest) = oldest {
        let _ = tokio::time::timeout(SEARCH, search(space, parked, oldest)).await;
    }
}

async fn search(space: &Space, parked: &mut [Value], oldest: u64) -> Result<(), Failure> {
    // The index just before the oldest question, or the beginning.
    let at = format!("@{}", oldest.saturating_sub(1));
    let before = match space.request("space", "show").at(Some(&at)).send().await {
        Ok(text) => serde_json::from_str::<Value>(&text).unwrap_or_default()["index"].to_string(),
        Err(_) => "start".to_owned(),
    };
    let mut events = space.events(Some(&before), &[("event", "queue.parked")]);
    let mut missing = parked.iter().filter(|task| task["asker"].is_null()).count();
    while missing > 0 {
        let event = events.next().await?.json();
        let same = |task: &&mut Value| {
            task["task"] == event["data"]["task"] && task["question"] == event["data"]["question"]
        };
        if let Some(task) = parked.iter_mut().find(same) {
            missing -= usize::from(task["asker"].is_null());
            task["asker"] = event["agent"].clone();
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_question_cannot_drive_the_terminal_and_its_options_have_numbers() {
        let task = json!({"task": 42, "queue": "q", "question": "go\u{1b}[2J on?\nreally?", "options": ["yes", "no\u{7}"], "at": 1});
        let question = Question::of_task(&task).unwrap();
        let text = question.text(Paint::off());
        assert!(text.contains("go\\u{1b}[2J on?\n  really?") && !text.contains('\u{1b}'), "{text}");
        assert!(text.contains("  2 no\\u{7}\n") && text.contains("synod answer 42 1"), "{text}");
        assert_eq!(question.choices(), "1 yes · 2 no\\u{7}");
        assert_eq!(Question::of_task(&json!({"task": 1})), None);
    }

    #[test]
    fn mail_shows_its_text() {
        let message = json!({"message": 7, "from": "heron", "body": {"text": "which port?"}, "sent": 5});
        let question = Question::of_message(&message).unwrap();
        assert_eq!((question.text.as_str(), question.asker().as_str()), ("which port?", "heron"));
        let message = json!({"message": 7, "from": "heron", "body": {"n": 1}, "sent": 5});
        assert_eq!(Question::of_message(&message).unwrap().text, r#"{"n":1}"#);
    }
}
