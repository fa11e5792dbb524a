//! Commands of ballots and their replies.

use crate::entry::Digest;
use crate::ids::{Millis, Serial};
use crate::machines::space::Commands;
pub use crate::vote::Rule;
use crate::{choice, record, verbs};

choice! {
    /// State of a ballot.
    pub enum State {
        /// Votes are accepted.
        Open = "open",
        /// An option won.
        Decided = "decided",
        /// No option can win any more, or the ballot was closed without a winner.
        Failed = "failed",
        /// The deadline passed before an option won.
        Lapsed = "lapsed",
        /// The ballot was cancelled.
        Cancelled = "cancelled",
    }
}

record! {
    /// A voter with its weight and key.
    pub struct NewVoter<'a> {
        /// The agent that votes.
        voter: &'a str [1..=200],
        /// Weight of its vote. Default 1.
        weight: Option<u64> [1..=1_000_000_000],
        /// The voter's Ed25519 key, as `did:key:z6Mk…`; `synod agent key` creates one. Required if the ballot is `signed`.
        key: Option<&'a str> [1..=100],
        /// The only principal that may vote for it. Default: that of the agent.
        principal: Option<&'a str> [1..=200],
    }
    /// Commands that run when an option wins.
    pub struct Then<'a> {
        /// The option.
        choice: &'a str [1..=200],
        /// The commands. They run with your rights, in the log entry that decides the ballot; all or none take effect.
        commands: Commands<'a>,
    }
    /// The ballot is open.
    pub struct Opened {
        /// Number of the ballot.
        ballot: Serial,
        /// Weight that an option needs to win.
        needed: u64,
        /// Total weight of all voters.
        total: u64,
        /// When the ballot lapses.
        deadline: Millis,
        /// Number of the round; part of every signed vote.
        round: u64,
        /// Digest of the ballot's terms; part of every signed vote.
        terms: Digest,
    }
    /// The vote was received.
    pub struct Counted {
        /// Whether the vote counts. A signed vote that contradicts your earlier one does not; it is kept as evidence.
        counted: bool,
        /// Whether you had already cast the same vote.
        again: bool,
        /// State of the ballot after this vote.
        state: State,
        /// The winning option; left out if there is none.
        choice: Option<Box<str>>,
    }
    /// The ballot has ended.
    pub struct Ended {
        /// State of the ballot.
        state: State,
        /// The winning option; left out if there is none.
        choice: Option<Box<str>>,
    }
    /// The ballot was deleted.
    pub struct Forgotten {
        /// Number of voters it had.
        seats: u64,
    }
}

verbs! {
    /// Commands of ballots.
    pub enum Command<'a> of crate::machines::ballot::Ballots {
        /// Open a ballot: put a question to a list of voters.
        // The list of voters cannot change afterwards.
        1 open Open(Open<'a>) {
            /// Name of the ballot, such as `release`. Rights and lists refer to it. Several ballots may share a name.
            name: &'a str [1..=200],
            question: &'a str [1..=4000],
            /// The options. Default: yes, no.
            options: Vec<&'a str> [0..=64],
            /// A text that the question is about.
            value: Option<&'a str> [0..=16384],
            /// Names of voters, each with weight 1.
            voters: Vec<&'a str> [0..=4096],
            /// Voters with a weight, key or principal of their own. Together with `voters`: 1 to 4096.
            seats: Vec<NewVoter<'a>> [0..=4096],
            /// What an option needs to win. Default: majority.
            rule: Option<Rule>,
            /// For k-of-n: the weight that an option needs.
            k: Option<u64> [1..=9_007_199_254_740_991],
            /// How long votes are accepted. Default: 1 h.
            deadline_ms: Option<u64> [1..=7_776_000_000],
            /// Let voters change their votes until the ballot is closed or its deadline passes; votes are counted only then. By default votes are final, and the ballot is decided as soon as possible.
            changes: bool,
            /// Require every vote to be signed with the voter's key. Signed votes are final.
            signed: bool,
            /// Let one principal vote for several voters.
            shared_principals: bool,
            /// Commands that run once, when an option wins.
            then: Vec<Then<'a>> [0..=64],
        } -> Opened: Normal Write does [Writes] needs [Deferred] on [name] args ["name", "question"] refuses [Invalid, Exhausted, Unsupported]
            model "Let several agents decide a question. List all voters; the commands in `then` run when their option wins."
            example r#"{"name":"release","question":"ship 1.4?","voters":["heron","wren","robin"],"rule":"two-thirds","deadline_ms":600000}"#,
        /// Vote in a ballot.
        2 cast Cast(Cast<'a>) {
            ballot: Serial,
            /// The option.
            choice: &'a str [1..=200],
            /// For a signed vote: the round.
            round: Option<u64>,
            /// For a signed vote: `terms` from ballot.show.
            terms: Option<Digest>,
            /// For a signed vote: your public key in this ballot.
            key: Option<&'a str> [1..=100],
            /// For a signed vote: the Ed25519 signature over the canonical statement.
            signature: Option<[u8; 64]>,
        } -> Counted: Normal Write does [Writes, Runs] on [name(ballot)] args ["ballot", "choice"] refuses [Invalid, Denied, NotFound, Conflict, Expired, Unsupported]
            model "Vote for one of the ballot's options. Votes are final unless the ballot allows `changes`." example r#"{"ballot":17,"choice":"yes"}"#,
        /// Close a ballot and count its votes.
        3 close Close(Close) {
            ballot: Serial,
        } -> Ended: Reserved Write does [Writes, Runs] on [name(ballot)] args ["ballot"] refuses [Denied, NotFound, Conflict]
            model "End a ballot that you opened before its deadline, and count the votes." example r#"{"ballot":17}"#,
        /// Cancel a ballot.
        4 cancel Cancel(Cancel<'a>) {
            ballot: Serial,
            /// The reason; it appears in the event.
            reason: Option<&'a str> [0..=1000],
        } -> Ended: Reserved Write does [Destroys] on [name(ballot)] args ["ballot"] refuses [Denied, NotFound, Conflict]
            model "Cancel a ballot that you opened, without a decision." example r#"{"ballot":17,"reason":"asked too early"}"#,
        /// Start a new round of a ballot that failed or lapsed.
        5 again Again(Again) {
            /// The ballot; it must have failed or lapsed.
            ballot: Serial,
            /// How long votes are accepted. Default: as long as before.
            deadline_ms: Option<u64> [1..=7_776_000_000],
        } -> Opened: Normal Write does [Writes] on [name(ballot)] args ["ballot"] refuses [Denied, NotFound, Conflict]
            model "Repeat a ballot that ended without a decision: same question and voters, no votes." example r#"{"ballot":17,"deadline_ms":600000}"#,
        /// Delete an ended ballot before its retention time is over.
        6 forget Forget(Forget) {
            ballot: Serial,
        } -> Forgotten: Reserved Write does [Destroys] on [name(ballot)] args ["ballot"] refuses [Denied, NotFound, Conflict]
            model "Delete an ended ballot of yours to make room for others." example r#"{"ballot":17}"#,
    }
}
