//! Commands, the query and events of the Redis keys. Only the Redis port sends them.

use crate::entry::Payload;
use crate::ids::{Index, Millis};
use crate::{events, record, verbs};

record! {
    /// An argument of a Redis command.
    #[derive(Copy, Default)]
    pub struct Word<'a> {
        /// A name, an option or a whole number.
        text: Option<&'a str>,
        /// Any other value.
        value: Option<Payload<'a>>,
        /// The fingerprint of such a value.
        print: Option<u64>,
    }
    /// A Redis command.
    pub struct Call<'a> {
        /// Its name in lower case, and its arguments.
        words: Vec<Word<'a>>,
    }
    /// A key of `WATCH`.
    pub struct Watch<'a> {
        key: &'a str,
        /// The newest index when it was watched.
        since: Index,
    }
    /// Redis commands that are carried out together.
    pub struct Batch<'a> {
        /// The commands.
        calls: Vec<Call<'a>>,
        /// If one of these keys has changed, nothing is carried out, and there are no replies.
        watched: Vec<Watch<'a>>,
        /// Whether to reply in RESP3.
        resp3: bool,
        /// A transaction: blocked commands are served after it, and not between its commands.
        atomic: bool,
    }
    /// The replies to Redis commands.
    pub struct Replies {
        /// RESP, with the numbers of bodies in place of values.
        replies: Box<[u8]>,
    }
}

verbs! {
    /// Commands of the Redis keys.
    pub enum Command<'a> of crate::machines::redis::Keyspace {
        /// Carry out Redis commands.
        1 run Run(Batch<'a>) -> Replies: Normal Write does [Contains] on [] args [] refuses []
            model "Only for the Redis port." example r#"{"calls":[{"words":[{"text":"incr"},{"text":"k"}]}]}"#,
        /// Carry out Redis commands that only delete, acknowledge or extend.
        2 release Release(Batch<'a>) -> Replies: Reserved Write does [Contains] on [] by run args [] refuses []
            model "Only for the Redis port." example r#"{"calls":[{"words":[{"text":"del"},{"text":"k"}]}]}"#,
        /// Carry out a Redis command that may block.
        3 block Block(Block<'a>) {
            /// The command.
            call: Call<'a>,
            /// Whether to reply in RESP3.
            resp3: bool,
            /// The longest wait, if the command's own time limit is longer or missing.
            wait_ms: u64,
        } -> Replies: Normal Write does [Contains] on [] args [] refuses [Exhausted]
            model "Only for the Redis port."
            example r#"{"call":{"words":[{"text":"blpop"},{"text":"k"},{"text":"1"}]},"wait_ms":1000}"#,
    }
}

verbs! {
    /// Queries of the Redis keys.
    pub enum Query<'a> of crate::machines::redis::Keyspace {
        /// Answer Redis commands that change nothing.
        64 read Read(Read<'a>) {
            /// The commands.
            calls: Vec<Call<'a>>,
            /// Whether to reply in RESP3.
            resp3: bool,
            /// The present time: that of the space stands still between two entries.
            now: Millis,
        } -> Replies: Query Read on [] args [] refuses []
            model "Only for the Redis port." example r#"{"calls":[{"words":[{"text":"get"},{"text":"k"}]}],"now":0}"#,
    }
}

events! {
    of "redis" = 17 {
        /// A command at the Redis port changed a key.
        1 "changed" KeyChanged<'a> {
            key: &'a str,
            /// The command, such as `rpush`.
            command: &'a str,
        },
        /// The time to live of a key of the Redis port was over.
        2 "expired" KeyExpired<'a> {
            key: &'a str,
        },
        /// A message was published at the Redis port.
        3 "published" Published<'a> {
            /// Its channel.
            channel: &'a str,
        },
    }
}
