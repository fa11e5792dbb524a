//! Commands with which a person follows the work, and answers questions.

pub(crate) mod answer;
pub(crate) mod fleet;
pub(crate) mod inbox;
pub(crate) mod kinds;
pub(crate) mod open;
pub(crate) mod status;
pub(crate) mod top;
pub(crate) mod why;
