//! `space`: commands that the fold itself carries out.
//!
//! ```text
//!   genesis ─▶ epoch ─▶ (commands · pulses · withdrawals · marks)… ─▶ epoch ─▶ …
//! ```
//!
//! Genesis is the first request of a space and occurs once; an epoch begins with each start of a node.
//! A pulse advances time when no other request does. A withdrawal ends waits whose connections were closed. At a mark, every replica can take the same checkpoint.
//! Transactions, settings and rights are for agents and admins; only the node itself can send the other commands.
//!
//! This module declares the commands and queries; [`crate::fold`] carries them out, because they concern every machine.

mod me;
mod pending;
mod why;

use crate::codec::{Late, Malformed, Reader, Wire};
pub use crate::commands::Commands;
use crate::council::Member;
use crate::entry::{Digest, Payload};
use crate::ids::{Index, Millis, Serial};
use crate::record::{Kind, Typed};
use crate::rights::Role;
use crate::{events, record, verbs};
pub use me::*;
pub use pending::*;
pub use why::*;

/// The replies of a transaction in the order of its commands: machine tag, verb tag, length and record of each.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Replies<'a>(pub &'a [u8]);

impl<'a> Wire<'a> for Replies<'a> {
    fn put(&self, out: &mut Vec<u8>) {
        crate::codec::put_bytes(out, self.0);
    }
    fn get(from: &mut Reader<'a>) -> Result<Self, Malformed> {
        from.bytes().map(Replies)
    }
}
impl Typed for Replies<'_> {
    const KIND: Kind = Kind::Replies;
}

record! {
    /// The first request of a space.
    pub struct Genesis<'a> {
        /// The space's identity: a random text that no other space has.
        id: &'a str,
        /// The name that it was created with.
        name: &'a str,
        /// The seed of every hash in the fold.
        seed: u64,
        /// The first admin.
        owner: &'a str,
        /// blake3 of the first admin's bearer token.
        token: Digest,
        /// A secret of 32 bytes from which the salts of keyed requests are derived; erasable.
        secret: Payload<'a>,
        /// The fold version whose rules apply until an upgrade.
        fold_version: u16,
        /// The initial value of every setting, so that new defaults do not change existing spaces.
        settings: Vec<Setting<'a>> [0..=1000],
    }
    /// A node starts.
    pub struct OpenEpoch<'a> {
        /// Version of the binary.
        version: &'a str,
        /// How many ended tasks of a queue fit into its memory.
        fitting: Late<u64>,
    }
    /// Only advances time.
    pub struct Pulse {}
    /// Callers that no longer wait.
    pub struct Withdraw {
        /// The requests that no caller waits for.
        callers: Vec<Absent> [0..=4096],
    }
    /// A request whose connection was closed before its reply was written.
    pub struct Absent {
        /// Index of the request; in a council, its nonce.
        ticket: Index,
        /// The agent, as named in the request's envelope.
        agent: Box<str>,
        /// Its request key.
        key: Option<Box<str>>,
    }
    /// The members of a council.
    pub struct Members {
        /// One more than the number of the present list.
        number: u64,
        /// The new list. Empty in the request with which a member confirms it.
        members: Vec<Member> [0..=31],
        /// The agents and schedules of a member with a new key stay valid.
        keep_agents: bool,
    }
    /// A position for a checkpoint.
    pub struct Mark {}
    /// Several commands, all or nothing.
    pub struct Txn<'a> {
        /// The commands, in order; the first refusal undoes all of them.
        commands: Commands<'a>,
    }
    /// Change a setting.
    pub struct Set<'a> {
        /// Name of the setting.
        name: &'a str [1..=200],
        /// The new value, in the unit at the end of the setting's name.
        value: u64,
    }
    /// Give rights to a principal.
    pub struct Grant<'a> {
        /// Name of the principal.
        principal: &'a str [1..=200],
        /// The highest role that it can act in: `caller`, `reader`, `agent` or `admin`.
        role: Role,
        /// blake3 hash of its bearer token, in hexadecimal; `synod agent token NAME` creates an agent's token and sends the hash for you. If left out, the token stays the same.
        token: Option<Digest>,
        /// Names that it may access: prefixes, `machine:prefix`, or `=machine:name`. The empty prefix is all names. Default: as before, also before a revocation.
        prefixes: Vec<Box<str>> [0..=64],
        /// Whether it may answer questions that agents ask people, as admins always may. Meant for people; an agent can never answer its own questions.
        answers: bool,
        /// The person who is responsible for it.
        owner: Option<&'a str> [1..=200],
        /// How long the credential is valid; 0: until it is revoked. Default: as before, or until it is revoked.
        ttl_ms: Option<u64> [0..=315_360_000_000],
        /// How long the previous token stays valid when `token` replaces it. Default: not at all.
        overlap_ms: Option<u64> [0..=2_592_000_000],
        /// Whether it may change rate limits and expose queues, as admins always may.
        operates: bool,
    }
    /// Remove a principal's rights.
    pub struct Revoke<'a> {
        /// Name of the principal.
        principal: &'a str [1..=200],
    }
    /// Give an agent a credential of its own, limited to the caller's current prefixes; revoking the caller revokes it too.
    pub struct Enroll<'a> {
        /// Name of the agent: one that the caller may act as, or a new one, which becomes a child of the caller.
        agent: &'a str [1..=200],
        /// blake3 hash of its bearer token, in hexadecimal.
        token: Digest,
        /// How long the credential is valid, and who is responsible for it.
        terms: Late<Terms<'a>>,
    }
    /// Terms of a credential.
    pub struct Terms<'a> {
        /// The person who is responsible for it.
        owner: Option<&'a str> [1..=200],
        /// How long the credential is valid; 0: as long as the caller's. Default: as before, or as long as the caller's.
        ttl_ms: Option<u64> [0..=315_360_000_000],
        /// How long the previous token stays valid. Default: not at all.
        overlap_ms: Option<u64> [0..=2_592_000_000],
    }
    /// An agent got a credential of its own.
    pub struct Enrolled {
        /// Name of the principal, the same as the agent's.
        principal: Box<str>,
        /// The agent's number.
        id: Serial,
        /// Names that it may access, like the caller; empty means all names.
        prefixes: Vec<Box<str>>,
    }
    /// Set the space's time to the wall clock, however far that is ahead or behind.
    pub struct AcceptClock {}
    /// The node stood still for a while: its process was paused, its machine slept, or its clock was set forward.
    pub struct GoOn {
        /// How long it could not be reached, in milliseconds.
        away_ms: u64,
    }
    /// The space's time was ahead of the wall clock, and an admin accepted the wall clock.
    pub struct TurnBack {
        /// The correct time.
        to: Millis,
    }
    /// Erase payloads of a request permanently, on every replica, from state, log and checkpoints.
    pub struct Redact<'a> {
        /// Index of the request that carried them.
        index: Index,
        /// Numbers of the payloads in that request, from 0. If left out: all of them.
        ordinals: Vec<u32> [0..=1000],
        /// Why, for the event log. The reason is kept permanently, so it must not repeat erased content.
        reason: &'a str [1..=500],
        /// Further requests, whose payloads are erased in the same pass over the files.
        more: Vec<Erasable> [0..=20000],
    }
    /// Payloads of one request.
    pub struct Erasable {
        /// Index of the request that carried them.
        index: Index,
        /// Numbers of the payloads in that request, from 0. If left out: all of them.
        ordinals: Vec<u32> [0..=1000],
    }
    /// Raise the version of the rules by which the space is folded, on every replica at the same index.
    pub struct Upgrade {
        /// The fold version whose rules apply from here on.
        to: u16,
    }
    /// Record a repair of the data directory.
    pub struct Repair<'a> {
        /// What was done, and what was lost.
        what: &'a str [1..=2000],
        /// blake3 hash of the owner's new bearer token.
        token: Option<Digest>,
        /// Whether requests were lost. Versions of texts then continue higher, because clients may still have lost ones.
        lost: bool,
        /// The node's wall clock. After the restore of an old backup, the time of the space is behind it.
        clock: Option<Millis>,
    }
    /// Payloads are erased: from state at once, from disk as soon as each replica has rewritten the files that contain them.
    pub struct Erased {
        /// Number of the request's payloads in state, including those erased before.
        held: u64,
    }
    /// An empty reply.
    pub struct Nothing {}
    /// Waits were ended.
    pub struct Withdrawn {
        /// Number of requests that no longer wait.
        ended: u64,
    }
    /// A mark was set.
    pub struct Marked {
        /// Index of the mark.
        mark: Index,
    }
    /// The reply of a transaction.
    pub struct Done<'a> {
        /// The replies of the commands, in order.
        replies: Replies<'a>,
    }
}

/// The tag of `space.epoch`, which the fold checks before it parses a request.
pub(crate) const EPOCH: u8 = 2;
/// The tag of `space.go_on`, for the same reason.
pub(crate) const GO_ON: u8 = 18;
/// The tag of `space.repair`, for the same reason.
pub(crate) const REPAIR: u8 = 14;

verbs! {
    /// Commands of a space as a whole.
    pub enum Command<'a> of "space" = 0 {
        /// Create a space.
        1 "genesis" Genesis(Genesis<'a>) -> Nothing: Reserved Node does [Governs] args [] refuses [Conflict]
            model "Internal." example "{}",
        /// Begin an epoch.
        2 "epoch" Epoch(OpenEpoch<'a>) -> Nothing: Reserved Node does [Governs] args [] refuses []
            model "Internal." example "{}",
        /// Advance time.
        3 "pulse" Pulse(Pulse) -> Nothing: Reserved Node does [Governs] args [] refuses []
            model "End waits whose callers have disconnected." example "{}",
        /// End waits whose callers have gone.
        4 "withdraw" Withdraw(Withdraw) -> Withdrawn: Reserved Node does [Governs] args [] refuses []
            model "Internal." example "{}",
        /// Set a mark for a checkpoint.
        5 "mark" Mark(Mark) -> Marked: Reserved Node does [Governs] args [] refuses []
            model "Internal." example "{}",
        /// Carry out several commands as one transaction, all or nothing.
        6 "txn" Txn(Txn<'a>) -> Done<'a>: Normal Write does [Contains] needs [Transaction] args [] refuses [Invalid, Unsupported]
            model "Use it when changes must take effect together, such as finishing a task and pushing the next."
            example r#"{"commands":[{"kv.put":{"key":"a","value":1}},{"kv.put":{"key":"b","value":2}}]}"#,
        /// Change a setting of the space.
        7 "set" Set(Set<'a>) -> Nothing: Reserved Admin does [Governs] args ["name", "value"] refuses [NotFound]
            model "For admins: change a limit or a default; `space.settings` lists them."
            example r#"{"name":"lease_ms","value":60000}"#,
        /// Give a principal a role, a token and the names that it may access.
        8 "grant" Grant(Grant<'a>) -> Nothing: Reserved Admin does [Governs] args ["principal", "role"] refuses [Conflict]
            model "For admins: give a person or a program access to the space."
            example r#"{"principal":"build","role":"agent","prefixes":["build-"]}"#,
        /// Remove a principal's rights.
        9 "revoke" Revoke(Revoke<'a>) -> Nothing: Reserved Admin does [Governs] args ["principal"] refuses [NotFound, Conflict]
            model "For admins: revoke the access of a person or a program."
            example r#"{"principal":"build"}"#,
        /// Set the space's time to the wall clock after a jump, or when the space's time is in the future.
        10 "accept_clock" AcceptClock(AcceptClock) -> Nothing: Reserved Admin does [Governs] args [] refuses []
            model "For admins: only after `status` reported that the space's time and the clock differ, and a person has checked the clock."
            example "{}",
        /// Give an agent a credential of its own, with which it can act only as itself and its children.
        11 "enroll" Enroll(Enroll<'a>) -> Enrolled: Reserved Write does [Governs] args ["agent", "token"] refuses [Denied, Conflict, Exhausted, Invalid]
            model "Use it to give a subagent its own token: create a random token, send its blake3 hash in hexadecimal, and pass the token to the subagent."
            example r#"{"agent":"heron","token":"af1349b9f5f9a1a6a0404dea36dcc9499bcb25c9adc112b7cc9a93cae41f3262"}"#,
        /// Erase payloads of a request permanently. The command line's `synod redact` shows them first, and waits until they are gone from disk.
        12 "redact" Redact(Redact<'a>) -> Erased: Reserved Admin does [Governs] needs [Backup] args ["index", "ordinals"] refuses [NotFound, Conflict]
            model "For admins: only when a person has the right to have content erased." example r#"{"index":4711,"ordinals":[0],"reason":"asked for by its author"}"#,
        /// Raise the fold version, once every replica runs a synod that supports it.
        13 "upgrade" Upgrade(Upgrade) -> Nothing: Reserved Admin does [Governs] args ["to"] refuses [Unsupported, Conflict]
            model "For admins: use it after an upgrade of all nodes." example r#"{"to":35}"#,
        /// Record what `synod repair` did.
        14 "repair" Repair(Repair<'a>) -> Nothing: Reserved Node does [Governs] args [] refuses []
            model "Internal." example "{}",
        /// Continue after the node stood still: holders get the same grace period as after a restart.
        18 "go_on" GoOn(GoOn) -> Nothing: Reserved Node does [Governs] args [] refuses []
            model "Internal." example r#"{"away_ms":6000}"#,
        /// Set the space's time back.
        19 "turn_back" TurnBack(TurnBack) -> Nothing: Reserved Node does [Governs] args [] refuses []
            model "Internal." example r#"{"to":1700000000000}"#,
        /// Found a council, or change its members.
        20 "members" Members(Members) -> Nothing: Reserved Node does [Governs] args [] refuses []
            model "Internal." example r#"{"number":1}"#,
    }
}

record! {
    /// Show the space.
    pub struct Show<'a> {
        /// Ignored: the reply is always about the space that the request is sent to.
        id: Option<&'a str>,
    }
    /// List the settings.
    pub struct ListSettings {}
    /// List the rights.
    pub struct ListRights {}
    /// A space.
    pub struct Shown {
        /// The space's identity.
        id: Box<str>,
        /// The name that it was created with.
        name: Box<str>,
        /// The fold version in force.
        fold_version: u16,
        /// The current epoch.
        epoch: u64,
        /// The newest serial number.
        serial: u64,
        /// The space's time.
        time: Millis,
        /// Number of waiting requests.
        parked: u64,
        /// Number of request keys remembered.
        keys_remembered: u64,
        /// Chain over the log: blake3 hash of every entry.
        chain: Digest,
        /// Chain over the outcomes: blake3 hash of all results of the entries.
        outcomes: Digest,
    }
    /// A setting and its value.
    pub struct SettingShown {
        /// Its name, with the unit at the end.
        name: Box<str>,
        /// The current value.
        value: u64,
        /// The default value.
        default: u64,
        /// The lowest value allowed.
        min: u64,
        /// The highest value allowed.
        max: u64,
        /// What it controls.
        about: Box<str>,
    }
    /// The settings.
    pub struct SettingsShown {
        /// Each setting.
        settings: Vec<SettingShown>,
    }
    /// A principal and its rights, without its token.
    pub struct RightShown {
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
        /// The person who is responsible for it.
        owner: Option<Box<str>>,
        /// When its credential expires.
        until: Option<Millis>,
        /// Until when its previous token is valid.
        former_until: Option<Millis>,
        /// Whether it was granted the right to change rate limits and expose queues.
        operates: bool,
    }
    /// List waiting requests.
    pub struct ListWaits<'a> {
        /// Only requests of this agent.
        agent: Option<&'a str> [1..=200],
        /// Only tickets after this one: the `next` of the page before.
        after: Option<Index>,
        /// Maximum number of requests. Default 100.
        limit: Option<u64> [1..=1000],
    }
    /// A waiting request.
    pub struct WaitShown {
        /// Its ticket, which determines its position in line.
        ticket: Index,
        /// The agent that waits.
        agent: Box<str>,
        /// Session of the agent, if it has joined.
        session: Option<Serial>,
        /// The machine that it waits for, such as `queue`.
        machine: Box<str>,
        /// When the wait began.
        since: Millis,
        /// When the wait ends at the latest.
        until: Millis,
        /// Whether its caller is connected; after a restart, the request keeps its position until the caller reconnects.
        attached: bool,
    }
    /// Waiting requests, oldest first.
    pub struct WaitsShown {
        /// The requests.
        waits: Vec<WaitShown>,
        /// Send this as `after` for the next page; left out at the end.
        next: Option<Index>,
    }
    /// The rights.
    pub struct RightsShown {
        /// Each principal.
        principals: Vec<RightShown>,
    }
}

verbs! {
    /// Queries of a space as a whole.
    pub enum Query<'a> of "space" = 0 {
        /// Show a space: identity, versions, epoch, time and chains.
        64 "show" Show(Show<'a>) -> Shown: Query Read args [] refuses []
            model "Rarely needed; use it to check which space and which version you talk to." example "{}",
        /// List the settings of the space.
        65 "settings" Settings(ListSettings) -> SettingsShown: Query Read args [] refuses []
            model "Use it to see current limits and defaults." example "{}",
        /// List principals and their rights.
        66 "rights" Rights(ListRights) -> RightsShown: Query Admin args [] refuses []
            model "For admins: see who may do what." example "{}",
        /// List waiting requests, oldest first.
        67 "waits" Waits(ListWaits<'a>) -> WaitsShown: Query Read args ["agent"] refuses []
            model "Use it to see which agents wait, since when, and for which machine." example r#"{"agent":"heron"}"#,
        /// Show the principal that your credential belongs to, and its rights.
        68 "me" Me(Me) -> Myself: Query Read args [] refuses []
            model "Use it to find out what you are allowed to do." example "{}",
        /// Explain the state of a task, a lock, an agent, a group or anything else, and what happens next.
        69 "why" Why(Why<'a>) -> Reasons<'a>: Query Read args ["about"] refuses [NotFound]
            model "Use it when something does not progress." example r#"{"about":"task:871"}"#,
        /// Show what waits for an agent, without delivering it: mail, tasks, answers, awards, ballots and auctions.
        70 "pending" Pending(Pending<'a>) -> PendingShown: Query Read args ["agent"] refuses [Denied]
            model "Use it to find out whether an agent has something to do." example r#"{"agent":"heron","queues":["work"]}"#,
        /// Show which of its leases an agent has lost, without writing to the log.
        71 "lost" Lost(Lost<'a>) -> LostShown: Query Read args ["agent", "fences"] refuses [Denied]
            model "Use it during long work, to notice a cancel before the next renewal." example r#"{"agent":"heron","fences":[880]}"#,
    }
}
events! {
    of "space" = 0 {
        /// A space was created.
        1 "began" Began<'a> {
            /// The space's identity.
            id: &'a str,
        },
        /// A node started a new epoch.
        2 "epoch_opened" EpochOpened {
            /// Number of the epoch.
            epoch: u64,
            /// Number of waiting requests kept for their callers.
            kept: u64,
            /// Number of waiting requests that ended with the last epoch.
            voided: u64,
        },
        /// A setting was changed.
        3 "set" SettingChanged<'a> {
            /// The setting.
            name: &'a str,
            /// The new value.
            value: u64,
        },
        /// A principal got rights.
        4 "granted" Granted<'a> {
            /// The principal.
            principal: &'a str,
            /// The role.
            role: Role,
        },
        /// A principal's rights were removed.
        5 "revoked" Revoked<'a> {
            /// The principal.
            principal: &'a str,
        },
        /// A mark for a checkpoint was set.
        6 "marked" MarkedHere {
            /// Index of the mark.
            mark: Index,
        },
        /// A jump of the clock was accepted.
        7 "clock_accepted" ClockAccepted {},
        /// An agent got a credential of its own.
        8 "enrolled" AgentEnrolled<'a> {
            /// The agent, which is also the name of the new principal.
            agent: &'a str,
            /// The principal that enrolled it.
            by: &'a str,
        },
        /// Payloads were erased.
        9 "redacted" PayloadsErased<'a> {
            /// Index of the request that carried them.
            erased: Index,
            /// Numbers of the payloads in that request; empty means all.
            ordinals: Vec<u32>,
            /// Why.
            reason: &'a str,
        },
        /// The data directory was repaired.
        10 "repaired" Repaired<'a> {
            /// What was done, and what was lost.
            what: &'a str,
        },
        /// The node resumed after a stall.
        18 "went_on" WentOn {
            /// How long it could not be reached, in milliseconds.
            away_ms: u64,
        },
        /// The space's time was set back.
        19 "turned_back" TurnedBack {
            /// By how much, in milliseconds.
            back_ms: u64,
        },
        /// A council was founded, or its members were changed.
        20 "members_changed" MembersChanged {
            /// The number of this list of members, from 1.
            number: u64,
            /// The members.
            names: Vec<Box<str>>,
        },
    }
}

record! {
    /// A setting's value at genesis.
    pub struct Setting<'a> {
        /// The setting's name.
        name: &'a str,
        /// Its value.
        value: u64,
    }
}

impl crate::settings::Settings {
    /// Every setting as genesis records it.
    pub fn at_genesis(&self) -> Vec<Setting<'static>> {
        let value =
            |it: &crate::settings::Setting| Some(Setting { name: it.name, value: self.get(it.name)? });
        crate::settings::ALL.iter().filter_map(value).collect()
    }
}
