//! What a node needs from the members of a space. Raft's [`Engine`](crate::Engine) provides it, and so does `synod-nats`.

use crate::{Journal, Member};
use async_trait::async_trait;
use std::io;

/// A member that is silent or lacks a committed entry for this long could not replace another one.
const CURRENT_MS: u64 = 2_000;

/// One member of the order of a space. Methods that are not `async` return at once.
#[async_trait]
pub trait Group: Send + Sync {
    /// The number of the current leadership of this member; a new one each time that it begins to lead. `None` if it does not lead.
    fn leads(&self) -> Option<u64>;

    /// Proposes an entry. It is decided unless this leadership ends.
    fn propose(&self, entry: Vec<u8>);

    /// The next decided entry. It is durable on a majority.
    fn next(&self) -> Option<Decided>;

    /// Corrects how many entries the space has taken, if there was no room for the last one.
    fn took(&self, taken: u64);

    /// Whether [`Self::next`] or [`Self::passed`] has something new.
    fn has_news(&self) -> bool;

    /// Tells the group that the space's log has all entries before this index durably.
    fn stored(&self, before: u64);

    /// Tells the group that the space's log has trimmed the entries before this index, so that no erasure can name them.
    fn trimmed(&self, _before: u64) {}

    /// Tells the group whether the space's log lacks room.
    fn cramp(&self, is_cramped: bool);

    /// Makes the loop of the space look at its log again.
    fn nudge(&self);

    /// Whether the disk of this member is full. Another one should lead.
    fn is_cramped(&self) -> bool;

    /// Starts a barrier for queries and returns its number.
    fn barrier(&self) -> u64;

    /// The newest barrier that has passed: this member led when it started, and everything decided before is taken.
    fn passed(&self) -> u64;

    /// How many entries the space has taken.
    fn taken(&self) -> u64;

    /// How many entries are decided, after making sure that this member still leads. An error if it does not.
    async fn reached(&self) -> io::Result<u64>;

    /// The journal of this member, if it keeps one.
    fn journal(&self) -> Option<Journal>;

    /// Handles a message of another member and returns the reply.
    async fn handle(&self, message: &[u8]) -> io::Result<Vec<u8>>;

    /// Adds a member that gets all entries, but does not vote yet.
    async fn learn(&self, id: u64, member: Member) -> io::Result<()>;

    /// Replaces the description of a member.
    async fn describe(&self, id: u64, member: Member) -> io::Result<()>;

    /// Lets a member vote.
    async fn promote(&self, id: u64) -> io::Result<()>;

    /// Ends a change of the voters that an earlier leader began.
    async fn finish_change(&self) -> io::Result<()>;

    /// What a new member's journal needs if the member has a copy of all entries before this index; `None` if it is too old.
    fn seed(&self, before: u64) -> Option<Vec<u8>>;

    /// Removes a member. A leader that removes itself gives the leadership away first.
    async fn remove(&self, id: u64) -> io::Result<()>;

    /// Gives the leadership to another member.
    async fn transfer(&self, to: u64) -> io::Result<()>;

    /// Whether this member lacks entries that the leader no longer has in its journal. It needs a copy of the space.
    fn is_behind(&self) -> bool;

    /// The members, as this one knows them.
    fn status(&self) -> Status;

    /// Stops the member. The others notice after the election timeout.
    async fn stop(&self);

    /// Why there is no leader, for messages.
    fn obstacle(&self) -> String;
}

/// A decided entry.
#[derive(Debug)]
pub struct Decided {
    /// Its place in the order of the cluster, from 0 without gaps.
    pub index: u64,
    /// `None` if it is only about the cluster itself.
    pub entry: Option<synod_log::Entry>,
}

/// Members and what the leader knows of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Status {
    /// The number of this member.
    pub id: u64,
    /// The newest term that it knows.
    pub term: u64,
    /// The leader as this member knows it.
    pub leader: Option<u64>,
    /// The winner of the newest election that this member knows, also if it does not work.
    pub elected: Option<u64>,
    /// How many entries this member has.
    pub entries: u64,
    /// All members, by number.
    pub members: Vec<MemberStatus>,
    /// The disk of this member is full.
    pub is_full: bool,
    /// A change of the voters has begun: until it ends, a majority of the old and of the new ones is needed.
    pub is_changing: bool,
    /// How many entries there were with the newest change of the members.
    pub changed: u64,
    /// For how long entries have waited without any being committed; known to the leader only.
    pub undecided_ms: u64,
    /// For how long this member has lacked entries that are committed.
    pub lag_ms: u64,
}

impl Status {
    /// Whether a member votes, answers and keeps up, as far as the leader knows.
    pub fn is_current(&self, member: &MemberStatus) -> bool {
        let is_heard = member.heard_ms.is_some_and(|ms| ms < CURRENT_MS);
        let keeps_up = member.entries.is_some_and(|has| has > 0) && member.lag_ms < CURRENT_MS;
        member.votes && (self.leader == Some(member.id) || (is_heard && keeps_up))
    }

    /// A member by its number.
    pub fn member(&self, id: u64) -> Option<&MemberStatus> {
        self.members.iter().find(|one| one.id == id)
    }

    /// Whether a majority of the voters other than this one answers the leader.
    pub fn can_spare(&self, id: u64) -> bool {
        let left: Vec<_> = self.members.iter().filter(|member| member.votes && member.id != id).collect();
        let heard =
            |member: &MemberStatus| member.id == self.id || member.heard_ms.is_some_and(|ms| ms < 1_000);
        left.is_empty() || left.iter().filter(|member| heard(member)).count() * 2 > left.len()
    }
}

/// A member as another one sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct MemberStatus {
    /// Its number.
    pub id: u64,
    /// Its address and certificate.
    pub member: Member,
    /// Whether it votes. A new member votes once it has caught up.
    pub votes: bool,
    /// How many entries it has; known to the leader only.
    pub entries: Option<u64>,
    /// When it last answered, in milliseconds ago; known to the leader only.
    pub heard_ms: Option<u64>,
    /// For how long it has lacked entries that are committed; known to the leader only.
    pub lag_ms: u64,
}
