//! The question for people that a refusal can carry. The fold has further matters of its own.

use crate::choice;
use crate::usage::Of;

choice! {
    /// What the answer to a question of the node decides.
    pub enum Matter {
        /// Whether this task may be carried out.
        Task = "task",
        /// Whether a command that was held back may be carried out.
        Command = "command",
        /// Whether a task may lead to more tasks.
        Family = "family",
        /// Whether a credential may push more tasks.
        Pushes = "pushes",
        /// Whether more may be spent.
        Budget = "budget",
    }
}

/// A question for a person, and what the answer decides.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Question {
    /// What the answer decides.
    pub matter: Matter,
    /// What it is about.
    pub subject: Box<str>,
    /// The words for the person.
    pub text: Box<str>,
}

impl Question {
    /// A question about a subject.
    pub fn of(matter: Matter, subject: impl Into<Box<str>>, text: impl Into<Box<str>>) -> Question {
        Question { matter, subject: subject.into(), text: text.into() }
    }
}

/// What a question about a budget is about.
pub fn budget_subject(of: Of, name: &str) -> Box<str> {
    format!("{of} {name}").into()
}

impl Matter {
    /// The answers: the first allows something, the second does not.
    pub fn options(self) -> [&'static str; 2] {
        match self {
            Matter::Task | Matter::Command => ["yes", "no"],
            Matter::Family => ["go on", "no more"],
            Matter::Pushes => ["go on for a day", "pause its agents"],
            Matter::Budget => ["go on with the same amount again", "no more"],
        }
    }
}
