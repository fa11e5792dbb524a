//! Questions that the node itself asks people, and what their answers decide.
//!
//! New matters are added here: the list in `synod-values` is a released interface.

use crate::choice;
use crate::usage::Of;
pub(crate) use synod_values::question as shared;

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
        /// Whether a model without a price may be called under a budget for cost.
        Price = "price",
        /// Whether a schedule makes up for firings that were refused, or may have taken place before a restore.
        Firing = "firing",
        /// Whether the tasks may run that restored tasks lead to.
        Restore = "restore",
        /// Whether a full topic deletes messages that a group has not finished.
        Backlog = "backlog",
        /// Whether the refused commands of a decided ballot are tried again.
        Ballot = "ballot",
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

impl From<shared::Question> for Question {
    fn from(shared::Question { matter, subject, text }: shared::Question) -> Question {
        Question { matter: Matter::ALL[matter as usize], subject, text }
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
            Matter::Price => ["go on for a day without counting its cost", "no more"],
            Matter::Firing => ["fire now", "skip"],
            Matter::Restore => ["run them", "cancel them"],
            Matter::Backlog => ["delete the oldest", "refuse new ones"],
            Matter::Ballot => ["try again", "drop them"],
            _ => shared::Matter::ALL[self as usize].options(),
        }
    }
}

#[test]
fn the_shared_matters_come_first_and_all_have_options() {
    assert!(Matter::WORDS.starts_with(shared::Matter::WORDS));
    assert!(Matter::ALL.iter().map(|matter| matter.options()).all(|[yes, no]| yes != no));
}
