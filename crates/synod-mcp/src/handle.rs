//! One word for each thing that a model holds: `42@1240`.
//!
//! A lease has two numbers: that of the task or lock, and the fence that proves the newest grant.
//! Models mix up two numbers in two fields; one word is copied as it is.
//! An error about an incomplete handle names the complete one.

use crate::error::ToolError;
use serde_json::{Value, json};
use std::fmt;
use synod_client::percent::{decode, encode};

/// A leased task, lock or message.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Handle {
    /// The number of the task, lock or message.
    pub number: u64,
    /// Proves that this grant is the newest.
    pub fence: u64,
}

impl fmt::Display for Handle {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.number, self.fence)
    }
}

impl Handle {
    /// Parses the argument `field` of `tool`; `held` are the caller's handles, for better errors.
    pub fn read(tool: &str, field: &str, word: &str, held: &[Handle]) -> Result<Handle, ToolError> {
        let word = word.trim();
        if let Some(handle) = whole(word) {
            // A mistyped fence would be refused as stale, and the model would abandon what it holds.
            return match held.iter().find(|own| own.number == handle.number && **own != handle) {
                None => Ok(handle),
                Some(own) => Err(ToolError::invalid(format!(
                    "`{word}` is not the current handle of this {field}; call {tool} {{\"{field}\":\"{own}\"}}"
                ))),
            };
        }
        let number = word.trim_start_matches('@').parse::<u64>().ok();
        let by_number = held.iter().find(|handle| Some(handle.number) == number);
        if let Some(handle) = by_number.or_else(|| held.iter().find(|handle| Some(handle.fence) == number)) {
            let what = match by_number {
                Some(_) => format!("only the number of the {field}"),
                None => format!("only the fence of the {field}"),
            };
            return Err(ToolError::invalid(format!(
                "`{word}` is {what}; call {tool} {{\"{field}\":\"{handle}\"}}"
            )));
        }
        let source = match field {
            "lock" => "lock",
            "award" => "market",
            "step" => "next_step",
            _ => "next_work",
        };
        Err(ToolError::invalid(format!(
            "`{}` is not a handle such as 42@1240; call {tool} with the `{field}` that {source} returned",
            crate::quote::short(word, 40)
        )))
    }

    /// The handle as fields of a command.
    pub fn fields(&self, field: &str) -> Value {
        json!({ field: self.number, "fence": self.fence })
    }

    /// The number in a handle, or a bare number, which is enough for a query.
    pub fn number(word: &str) -> Option<u64> {
        let word = word.trim();
        whole(word).map(|handle| handle.number).or_else(|| word.parse().ok())
    }
}

/// Handles as a list for a sentence.
pub fn list(held: &[Handle]) -> String {
    held.iter().map(Handle::to_string).collect::<Vec<_>>().join(", ")
}

/// The name in an agent's handle, `name@session`.
pub fn agent_name(handle: &str) -> &str {
    handle.split('@').next().unwrap_or_default()
}

fn whole(word: &str) -> Option<Handle> {
    let (number, fence) = word.split_once('@')?;
    Some(Handle { number: number.parse().ok()?, fence: fence.parse().ok()? })
}

/// An election and the term of its leader: `nightly@871`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Lead {
    /// The election.
    pub election: String,
    /// The term.
    pub term: u64,
}

impl fmt::Display for Lead {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}@{}", self.election, self.term)
    }
}

impl Lead {
    /// Parses the argument `field` of `tool`.
    pub fn read(tool: &str, field: &str, word: &str) -> Result<Lead, ToolError> {
        // The name of an election may contain an @.
        let read = word.trim().rsplit_once('@');
        let lead = read.and_then(|(name, term)| Some((name, term.parse().ok()?)));
        match lead {
            Some((name, term)) if !name.is_empty() => Ok(Lead { election: name.to_owned(), term }),
            _ => Err(ToolError::invalid(format!(
                "`{}` is not an election with a term, such as nightly@871; call {tool} with the `{field}` that lead returned",
                crate::quote::short(word, 40)
            ))),
        }
    }
}

/// A leased message of a group: `billing:17@880`, or `billing:orders.eu:17@880` if the group reads several topics.
///
/// It contains everything that `settle` needs, so it stays valid after a restart of this process.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Delivery {
    /// The group.
    pub group: String,
    /// Its topic; `None` if the group reads only one.
    pub topic: Option<String>,
    /// Its offset, and the fence of the lease.
    pub at: Handle,
}

impl fmt::Display for Delivery {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}:", encode(&self.group))?;
        if let Some(topic) = &self.topic {
            write!(f, "{}:", encode(topic))?;
        }
        write!(f, "{}", self.at)
    }
}

impl Delivery {
    /// Parses the handle of a message; `held` are the caller's handles, for better errors.
    pub fn read(word: &str, held: &[Delivery]) -> Result<Delivery, ToolError> {
        let word = word.trim();
        if let Some(delivery) = delivery(word) {
            return Ok(delivery);
        }
        // A part of it, such as `17` or `17@880`.
        let number = Handle::number(word);
        let part = |known: &&Delivery| match whole(word) {
            Some(at) => known.at == at,
            None => number.is_some_and(|number| known.at.number == number || known.at.fence == number),
        };
        if let Some(known) = held.iter().find(part) {
            return Err(ToolError::invalid(format!(
                "`{word}` is only a part of the handle; call settle {{\"messages\":[\"{known}\"]}}"
            )));
        }
        Err(ToolError::invalid(format!(
            "`{}` is not the handle of a message, such as billing:17@880; call settle with the `message` that take returned",
            crate::quote::short(word, 40)
        )))
    }

    /// The fields of `topic.ack_all`, for one message.
    pub fn place(&self) -> Value {
        json!({"topic": self.topic, "offset": self.at.number, "fence": self.at.fence})
    }

    /// The fields of `topic.nack`.
    pub fn nack(&self, reason: &str, retry_ms: Option<u64>) -> Value {
        json!({
            "group": self.group, "topic": self.topic, "offset": self.at.number, "fence": self.at.fence,
            "reason": crate::quote::cut(reason, 1000), "retry_ms": retry_ms,
        })
    }
}

fn delivery(word: &str) -> Option<Delivery> {
    let parts: Vec<&str> = word.split(':').collect();
    let (group, topic, at) = match parts[..] {
        [group, at] => (group, None, at),
        [group, topic, at] => (group, Some(decode(topic)?), at),
        _ => return None,
    };
    Some(Delivery { group: decode(group).filter(|group| !group.is_empty())?, topic, at: whole(at)? })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_incomplete_handle_is_completed() {
        let held = [Handle { number: 42, fence: 1240 }];
        assert_eq!(Handle::read("done", "task", " 42@1240", &held).unwrap(), held[0]);
        for (word, says) in [
            ("42", "only the number of the task; call done {\"task\":\"42@1240\"}"),
            ("1240", "only the fence of the task; call done {\"task\":\"42@1240\"}"),
            ("@1240", "only the fence"),
            ("7", "such as 42@1240; call done with the `task` that next_work returned"),
            ("x@1", "not a handle such as 42@1240"),
            ("42@1241", "not the current handle of this task; call done {\"task\":\"42@1240\"}"),
        ] {
            let error = Handle::read("done", "task", word, &held).unwrap_err().to_string();
            assert!(error.contains(says), "{word}: {error}");
        }
        assert_eq!(
            (Handle::number("42@1240"), Handle::number("42"), Handle::number("src")),
            (Some(42), Some(42), None)
        );
    }

    #[test]
    fn the_handle_of_a_message_is_one_word() {
        let at = Handle { number: 17, fence: 880 };
        for (group, topic, word) in [
            ("billing", None, "billing:17@880"),
            ("billing", Some("orders.eu"), "billing:orders.eu:17@880"),
            ("a b:c", None, "a%20b%3Ac:17@880"),
        ] {
            let delivery = Delivery { group: group.into(), topic: topic.map(Into::into), at };
            assert_eq!(delivery.to_string(), word);
            assert_eq!(Delivery::read(&format!(" {word}"), &[]).unwrap(), delivery);
            for part in ["17", "17@880", "880"] {
                let error = Delivery::read(part, std::slice::from_ref(&delivery)).unwrap_err().to_string();
                assert!(error.contains(&format!("call settle {{\"messages\":[\"{word}\"]}}")), "{error}");
            }
        }
        for odd in ["", "billing", ":17@880", "a:b:c:17@880", "billing:17@", "18@880"] {
            assert!(
                Delivery::read(odd, &[]).unwrap_err().what.contains("not the handle of a message"),
                "{odd}"
            );
        }
    }
}
