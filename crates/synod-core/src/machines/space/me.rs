//! `space.me`: the principal that a credential belongs to.

use crate::ids::Millis;
use crate::record;
use crate::rights::Role;

record! {
    /// Show the caller's principal.
    pub struct Me {}
}
record! {
    /// A principal and its rights.
    pub struct Myself {
        /// The principal.
        principal: Box<str>,
        /// The highest role that it can act in.
        role: Role,
        /// Names that it may access; empty means all names.
        prefixes: Vec<Box<str>>,
        /// The principal that enrolled it.
        by: Option<Box<str>>,
        /// Whether it may answer questions that agents ask people.
        answers: bool,
        /// When the credential expires.
        until: Option<Millis>,
        /// The identity of the space, which the keys of steps are made from.
        space_id: Option<Box<str>>,
    }
}
