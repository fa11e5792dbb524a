//! A cluster whose order another system decides, such as NATS (`synod-nats`).
//!
//! Everything else is as with Raft: members forward requests, copy spaces and store artefacts.
//! The other system keeps the list of members, so a node that may write there needs no invitation.

use std::io;
use std::path::PathBuf;
use std::sync::Arc;
use synod_raft::{Group, Member, Options};

/// A system that decides the order of entries. Its methods block.
pub trait Orderer: Send + Sync {
    /// How to reach it; the data directory remembers that.
    fn settings(&self) -> serde_json::Value;

    /// Whether a node is a member.
    fn has(&self, id: u64) -> bool;

    /// The names of all spaces, also of those that were created while this node was away.
    fn spaces(&self) -> io::Result<Vec<String>>;

    /// Adds a member, unless it is one, and returns the others. If `only_first`, it is added only to an empty list.
    ///
    /// `None` means that it is the first, which keeps its own data.
    fn register(&self, id: u64, member: Member, only_first: bool) -> io::Result<Option<Vec<Member>>>;

    /// Removes what the system keeps of a space that all members have deleted.
    fn delete(&self, space: &str) -> io::Result<()>;

    /// Starts this member of a space, without waiting for the system.
    fn start(&self, start: Start<'_>) -> io::Result<Arc<dyn Group>>;
}

/// What an [`Orderer`] needs to start a group.
pub struct Start<'a> {
    /// The name of the space.
    pub space: &'a str,
    /// A folder for what the group has to remember.
    pub journal: PathBuf,
    /// Where the log of the space ended when the group began; the same on all members.
    pub base: u64,
    /// The result of [`Group::seed`], if the space was just copied.
    pub given: Option<Vec<u8>>,
    /// The same as for Raft.
    pub options: Options,
    /// Ends the node with a reason.
    pub on_fatal: Arc<dyn Fn(&str) + Send + Sync>,
}
