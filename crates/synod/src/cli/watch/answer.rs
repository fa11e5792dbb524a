//! `synod answer ID TEXT`: answers the question of a parked task, or a message.
//!
//! Tasks and messages share one counter, so the number alone identifies which of the two it is.
//! If the question has options, a number picks one: `answer 42 2` sends the text of the second option.
//! An option's own text comes first, so options such as 2, 4 and 6 are listed without numbers.
//!
//! An inbox is read in order, but a person may answer in any order.
//! The reply is sent at once. The message stays in the box, hidden from `inbox`, until everything before it has been answered too; then all of them are acknowledged together.

use super::inbox::questions::{self, Question};
use crate::cli::common::args::{Typed, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::pages::{ask, parse};
use crate::cli::common::place::Place;
use crate::cli::show;
use crate::cli::verbs::words;
use clap::{ArgMatches, Command};
use serde_json::{Value, json};
use synod_client::verbs::{mail, queue};
use synod_client::{Error, Space};

/// Lease on the box while answered messages are removed.
const SWEEP_MS: u64 = 5_000;

/// Defines the command.
pub fn command() -> Command {
    let text =
        "The answer: the number of an option, JSON, or any text; `-` reads standard input, `@FILE` a file";
    Command::new("answer")
        .about("Answer a question listed by `inbox`")
        .arg(word("id", "ID", "Number of the task or the message").value_parser(clap::value_parser!(u64)))
        .arg(word("text", "TEXT", text).allow_hyphen_values(true))
        .arg(
            option(
                "question",
                "N",
                "The id of the question, from `inbox`; the answer is refused unless it is still open",
            )
            .value_parser(clap::value_parser!(u64)),
        )
        .after_help("Example: synod answer 42 2 --question 7")
}

/// Answers the task or the message with this number.
pub async fn run(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let (id, typed) = (matches.number("id").unwrap_or(0), matches.text("text"));
    let space = place.space()?;
    let Some(task) = found(ask(&space, &queue::Show { task: id }, None).await)? else {
        let reply = answer(&space, &place.person(&space).await?, id, typed).await?;
        let sent: mail::SendReply = parse(&reply)?;
        return place.say(reply, format!("answered message {id} with message {}", sent.message));
    };
    let question = Question::of_task(&task.into());
    let answer = said(id, member("answer", typed, question.as_ref())?)?;
    let named = matches.number("question").or(question.and_then(|it| it.attached.question_id));
    let named = named.map(|id| format!(",\"question_id\":{id}")).unwrap_or_default();
    let reply =
        space.request("queue", "answer").body(format!("{{\"task\":{id},{answer}{named}}}")).send().await?;
    let answered: queue::ReleaseReply = parse(&reply)?;
    place.say(reply, format!("answered task {id}; it is now {}", show::brief_text(&answered.state, 20)))
}

/// Replies to a message in the caller's own box, then removes answered messages from the box.
async fn answer(space: &Space, me: &str, id: u64, typed: &str) -> Result<String, Failure> {
    let message = found(ask(space, &mail::Show { message: id }, None).await)?.ok_or_else(|| {
        Failure::nothing(format!("no task or message {id}; list open questions with: synod inbox"))
    })?;
    if message.to != me {
        let (to, me) = (show::brief_text(&message.to, 60), show::harmless(me));
        return Err(Failure::refused(format!(
            "message {id} is addressed to `{to}`, not to `{me}`; to answer as `{to}`, add --as {to}"
        )));
    }
    let body = said(id, member("body", typed, Some(&Question::of_message(&message)))?)?;
    // Without --as, the caller is the principal; the box needs the agent's name.
    let owner = space.agent(me);
    let text = owner.request("mail", "reply").body(format!("{{\"message\":{id},{body}}}")).send().await?;
    sweep(space, me).await?;
    Ok(text)
}

/// `"answer":JSON`: the option that a number picks, otherwise the text as given.
fn member(name: &str, typed: &str, question: Option<&Question>) -> Result<String, Failure> {
    let options = question.map_or(&[][..], |question| &question.options);
    let text = |text: &str| Ok(format!("{}:{}", words::quoted(name), words::quoted(text)));
    match typed.parse::<usize>() {
        _ if options.iter().any(|option| option == typed) => text(typed),
        Ok(_) if question.is_some_and(|it| !it.is_numbered()) => {
            let choices = question.map(Question::choices).unwrap_or_default();
            Err(Failure::usage(format!("no option {typed}; give one of {choices}")))
        }
        Ok(n) if !options.is_empty() => match n.checked_sub(1).and_then(|n| options.get(n)) {
            Some(option) => text(option),
            None => Err(Failure::usage(format!("no option {n}; give 1 to {}, or a text", options.len()))),
        },
        _ => words::payload(name, typed),
    }
}

/// Refuses an empty answer, such as an unset shell variable.
fn said(id: u64, member: String) -> Result<String, Failure> {
    let object: Value = serde_json::from_str(&format!("{{{member}}}")).unwrap_or_default();
    let empty = object.as_object().into_iter().flatten().all(|(_, value)| match value {
        Value::Null => true,
        Value::String(text) => text.trim().is_empty(),
        _ => false,
    });
    if empty {
        return Err(Failure::usage(format!("the answer is empty; give a text: synod answer {id} TEXT")));
    }
    Ok(member)
}

/// Acknowledges the messages at the head of the box that have been answered.
async fn sweep(space: &Space, me: &str) -> Result<(), Failure> {
    let (answered, unread) = (questions::answered(space, me).await?, unread(space, me).await?);
    let head: Vec<u64> = unread.into_iter().take_while(|number| answered.contains(number)).collect();
    take(space, me, &head).await.map(drop)
}

/// The numbers of the oldest messages in a box.
async fn unread(space: &Space, me: &str) -> Result<Vec<u64>, Failure> {
    let unread = space.send(&mail::Inbox { agent: me.into(), limit: Some(100), after: None }).await?;
    Ok(unread.messages.iter().map(|message| message.message).collect())
}

/// Removes these messages, the oldest in the box, and returns how many were removed.
async fn take(space: &Space, me: &str, head: &[u64]) -> Result<usize, Failure> {
    if head.is_empty() {
        return Ok(0);
    }
    let owner = space.agent(me);
    let receive =
        mail::Receive { max: Some(head.len() as u64), lease_ms: Some(SWEEP_MS), ..Default::default() };
    let mut messages = Vec::new();
    for mail::ReceiveMessage { message, fence, .. } in owner.send(&receive).await?.messages {
        if head.contains(&message) {
            messages.push(mail::AckAllMessage { message, fence });
            continue;
        }
        // The box changed in the meantime; return the message.
        let reason = Some("not meant to be read yet".into());
        owner.send(&mail::Nack { message, fence, reason, retry_ms: Some(0), ..Default::default() }).await?;
    }
    if messages.is_empty() {
        return Ok(0);
    }
    Ok(owner.send(&mail::AckAll { messages }).await?.messages.len())
}

/// `inbox --read`: removes messages that need no answer.
pub async fn read(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let space = place.space()?;
    let me = place.person(&space).await?;
    let (which, unread) = (matches.text("read"), unread(&space, &me).await?);
    let head = match which.parse::<u64>() {
        _ if which == "all" => &unread[..],
        Err(_) => {
            return Err(Failure::usage(format!("--read takes a message number or `all`, not `{which}`")));
        }
        Ok(number) => match unread.iter().position(|unread| *unread == number) {
            None => return Err(Failure::nothing(format!("no unread message {number} in your inbox"))),
            Some(0) => &unread[..1],
            Some(_) => {
                let first = unread[0];
                return Err(Failure::refused(format!(
                    "held: message {first} is older and must be handled first; answer it, or remove it with: synod inbox --read {first}"
                )));
            }
        },
    };
    let taken = take(&space, &me, head).await?;
    place
        .say(json!({ "taken": taken }), format!("removed {} from the inbox", show::counted(taken, "message")))
}

/// Turns `not_found` into `None`.
fn found<T>(answer: Result<T, Error>) -> Result<Option<T>, Failure> {
    match answer {
        Ok(value) => Ok(Some(value)),
        Err(error) if error.is("not_found") => Ok(None),
        Err(error) => Err(error.into()),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_number_picks_an_option() {
        let task = questions::example(1, "?", &["yes", "no", "7"], 0);
        let question = Question::of_task(&task);
        let answer = |typed: &str| member("answer", typed, question.as_ref());
        assert_eq!(answer("2").unwrap(), r#""answer":"no""#);
        assert_eq!(answer("7").unwrap(), r#""answer":"7""#, "an option's own text comes first");
        assert_eq!(answer("maybe").unwrap(), r#""answer":"maybe""#);
        assert!(answer("4").unwrap_err().text.contains("1 to 3"));
        assert!(answer("0").is_err());
        assert_eq!(member("answer", "2", None).unwrap(), r#""answer":2"#);
        for empty in ["", " \n", r#""""#, "null"] {
            assert!(said(4, member("answer", empty, None).unwrap()).is_err(), "{empty:?}");
        }
        assert!(said(4, member("answer", "0", None).unwrap()).is_ok());
    }

    #[test]
    fn what_the_inbox_shows_for_an_option_picks_it() {
        let words = ["0", "1", "2", "3", "+2", "0.5", "7", "yes"];
        for n in 0..words.len().pow(3) {
            let options = [0, 1, 2].map(|place| words[n / words.len().pow(place) % words.len()]);
            let question = Question::of_task(&questions::example(1, "?", &options, 0)).unwrap();
            for (mark, option) in question.marked() {
                let typed = if mark == "-" { &option } else { &mark };
                let sent = member("answer", typed, Some(&question)).unwrap();
                assert_eq!(sent, format!(r#""answer":"{option}""#), "{options:?}");
            }
        }
        let question = Question::of_task(&questions::example(1, "?", &["2", "4", "6"], 0)).unwrap();
        let refused = member("answer", "3", Some(&question)).unwrap_err();
        assert_eq!(refused.text, "no option 3; give one of 2 · 4 · 6");
    }
}
