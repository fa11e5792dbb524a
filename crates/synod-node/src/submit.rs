//! The way of a command to the loop, and of its outcome back.

pub(crate) mod choice;
pub(crate) mod intake;
pub(crate) mod pending;
pub(crate) mod replies;
pub(crate) mod restored;
pub(crate) mod seal;
pub(crate) mod verifier;
