//! Rows and index keys of locks and waiting requests.

use crate::codec::{Malformed, Reader, Wire};
use crate::ids::{Fence, Index, Millis, Serial};
pub(crate) use crate::owner::Owner;
use crate::record::{Kind, Typed};
use crate::tables::{Key, Word};
use crate::{choice, record};

choice! {
    /// How a name is locked or requested.
    pub(super) enum Mode {
        /// By one owner.
        Exclusive = "exclusive",
        /// Together with other shared locks.
        Shared = "shared",
    }
}

choice! {
    /// Why a waiting request is checked again.
    pub(super) enum Recheck {
        /// Its blocker is gone, or its owner got a lock: it may be granted now.
        Grant = "grant",
        /// Its owner lost a lock that may have covered the requested names, or got one by an old ticket: there may be a deadlock now.
        Deadlock = "deadlock",
    }
}

impl Word for Recheck {
    #[inline]
    fn word(self) -> u64 {
        self as u64
    }
    #[inline]
    fn of(word: u64) -> Self {
        Recheck::ALL[word as usize & 1]
    }
}

impl Mode {
    pub fn of(shared: bool) -> Self {
        if shared { Mode::Shared } else { Mode::Exclusive }
    }
    /// The modes that conflict with this mode.
    pub fn against(self) -> &'static [Mode] {
        match self {
            Mode::Exclusive => &[Mode::Exclusive, Mode::Shared],
            Mode::Shared => &[Mode::Exclusive],
        }
    }
    /// The modes that are at least as strong as this mode.
    pub fn enough(self) -> &'static [Mode] {
        match self {
            Mode::Exclusive => &[Mode::Exclusive],
            Mode::Shared => &[Mode::Exclusive, Mode::Shared],
        }
    }
}

record! {
    /// A lock that is held.
    pub(crate) struct Hold {
        /// The lock's fence.
        fence: Fence,
        /// The holder.
        owner: Owner,
        /// The agent's name.
        agent: Box<str>,
        /// Exclusive or shared.
        mode: Mode,
        /// Whether the lock ends with the owner's session.
        bound: bool,
        /// The request that it was granted to.
        ticket: Index,
        /// When it was granted.
        since: Millis,
        /// The duration that it was acquired for.
        ttl_ms: u64,
        /// Numbers of its names.
        names: Vec<Serial>,
        /// What the lock is for.
        note: Option<Box<str>>,
        /// The part of its owner that it belongs to.
        scope: Option<Box<Scope>>,
    }
    /// The part of an owner that holds or wants a lock.
    #[derive(Default)]
    pub(crate) struct Scope {
        /// Whether the lock is a holder of its own.
        separate: bool,
        /// The locks that it re-enters.
        inside: Vec<Serial>,
        /// The task or job that it belongs to, and the fence of the lease under which it was last used.
        task: Option<(Serial, Fence)>,
        /// Whether it comes from an earlier attempt, and the present one has not used it.
        inherited: bool,
        /// The task with whose end it is released.
        until_task: Option<Serial>,
    }
    /// A waiting request.
    pub(crate) struct Waiter {
        /// The requesting owner.
        owner: Owner,
        /// The agent's name.
        agent: Box<str>,
        /// Exclusive or shared.
        mode: Mode,
        /// Whether the lock will end with the owner's session.
        bound: bool,
        /// Duration of the lock otherwise.
        ttl_ms: u64,
        /// When it started to wait.
        since: Millis,
        /// When it stops waiting.
        until: Millis,
        /// Numbers of the requested names.
        names: Vec<Serial>,
        /// What the lock is for.
        note: Option<Box<str>>,
        /// The blocker that it watches.
        behind: Blocker,
        /// The part of its owner that it belongs to.
        scope: Option<Box<Scope>>,
        /// Whether its caller is limited to prefixes, so that a refusal must not show other names.
        confined: bool,
    }
    /// A name that is locked or waited for.
    pub(crate) struct NameRow {
        /// The normalized name.
        text: Box<str>,
    }
}

/// What blocks a waiting request.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Blocker {
    /// A lock.
    Lock(Serial),
    /// An earlier waiting request.
    Wait(Index),
}

impl<'a> Wire<'a> for Blocker {
    fn put(&self, out: &mut Vec<u8>) {
        match *self {
            Blocker::Lock(lock) => (0u8, lock.0).put(out),
            Blocker::Wait(ticket) => (1u8, ticket.0).put(out),
        }
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        match Wire::get(from)? {
            (0u8, lock) => Ok(Blocker::Lock(Serial(lock))),
            (1u8, ticket) => Ok(Blocker::Wait(Index(ticket))),
            _ => Err(Malformed("blocker")),
        }
    }
}

impl Word for Blocker {
    #[inline]
    fn word(self) -> u64 {
        match self {
            Blocker::Lock(lock) => lock.0,
            Blocker::Wait(ticket) => ticket.0 | 1 << 63,
        }
    }
    #[inline]
    fn of(word: u64) -> Self {
        match word >> 63 {
            0 => Blocker::Lock(Serial(word)),
            _ => Blocker::Wait(Index(word ^ 1 << 63)),
        }
    }
}

impl Typed for Blocker {
    const KIND: Kind = <(u8, u64)>::KIND;
}

record! {
    /// Index key of a lock on a name. Sorted by mode first, because a shared request skips shared locks; then by owner, to find an owner's locks in one step.
    #[derive(Copy, PartialOrd, Ord)]
    pub(crate) struct HeldAt {
        name: Serial,
        /// How the name is locked.
        mode: Mode,
        /// The lock's holder.
        owner: Owner,
        lock: Serial,
    }
}

impl Key for HeldAt {
    type Packed = (u128, u128);
    #[inline]
    fn pack(self) -> Self::Packed {
        // A name's number leaves room for the mode.
        (self.name.0 << 1 | self.mode as u64, self.owner.agent, self.owner.session, self.lock).pack()
    }
    #[inline]
    fn unpack(packed: Self::Packed) -> Self {
        let (name, agent, session, lock): (u64, _, _, _) = Key::unpack(packed);
        HeldAt {
            name: Serial(name >> 1),
            mode: Mode::ALL[name as usize & 1],
            owner: Owner { agent, session },
            lock,
        }
    }
}

impl HeldAt {
    pub fn new(name: Serial, mode: Mode, owner: Owner, lock: Serial) -> Self {
        HeldAt { name, mode, owner, lock }
    }
}

record! {
    /// Index key of a waiting request for a name. Sorted by mode, then by order of arrival.
    #[derive(Copy, PartialOrd, Ord)]
    pub(crate) struct WantedAt {
        name: Serial,
        /// How the name is requested.
        mode: Mode,
        /// The waiting request.
        ticket: Index,
    }
}

impl Key for WantedAt {
    type Packed = u128;
    #[inline]
    fn pack(self) -> u128 {
        (self.name.0 << 1 | self.mode as u64, self.ticket).pack()
    }
    #[inline]
    fn unpack(packed: u128) -> Self {
        let (name, ticket): (u64, _) = Key::unpack(packed);
        WantedAt { name: Serial(name >> 1), mode: Mode::ALL[name as usize & 1], ticket }
    }
}

impl WantedAt {
    pub fn new(name: Serial, mode: Mode, ticket: Index) -> Self {
        WantedAt { name, mode, ticket }
    }
}
