//! The accounts that usage is charged to.
//!
//! New kinds are added here: the list in `synod-values` is a released interface.

use crate::choice;
pub use synod_values::usage::{
    COUNTERS, LostLease, Of as Place, Places, Spent, Sums, Usage, amount, dollars, dollars_of_number,
};

choice! {
    /// What a pause, a budget or an account is about.
    pub enum Of {
        /// The space as a whole.
        Space = "space",
        /// A queue.
        Queue = "queue",
        /// A pipeline.
        Pipeline = "pipeline",
        /// An agent.
        Agent = "agent",
        /// A credential: a principal with all its agents.
        Credential = "credential",
        /// A task, with all tasks that it led to.
        Task = "task",
        /// A customer, with all tasks that were pushed with its `account`.
        Account = "account",
        /// A model. It has sums, but no budget.
        Model = "model",
    }
}

impl From<Place> for Of {
    fn from(place: Place) -> Of {
        Of::ALL[place as usize]
    }
}

/// The kind ([`Of`]) and the name of an account.
pub type AccountKey = (u32, Box<str>);

/// The kind of an account.
pub fn kind(key: &AccountKey) -> Of {
    Of::ALL[key.0 as usize]
}

#[test]
fn the_shared_kinds_come_first() {
    assert!(Of::WORDS.starts_with(Place::WORDS));
}
