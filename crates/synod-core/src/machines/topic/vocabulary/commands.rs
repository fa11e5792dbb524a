//! Commands of topics and their replies. The records of groups are in `groups`.

use super::groups::*;
use crate::entry::Payload;
use crate::ids::{Fence, Millis};
use crate::machines::topic::within;
use crate::{record, verbs};

record! {
    /// A header of a message.
    pub struct Header<'a> {
        /// Its name.
        name: &'a str [1..=100],
        /// Its value.
        value: &'a str [0..=1000],
    }
    /// A message.
    pub struct Message<'a> {
        /// The content: any JSON, or bytes.
        body: Payload<'a>,
        /// Key, such as a customer number: groups deliver messages with the same key one at a time, in order.
        key: Option<&'a str> [1..=200],
        /// Type of the message; readers can filter by it.
        r#type: Option<&'a str> [1..=100],
        /// Additional headers; 4 KiB in all.
        headers: Vec<Header<'a>> [0..=32],
    }
    /// Where messages were published.
    pub struct Published {
        topic: Box<str>,
        /// Offset of the first message.
        first: u64,
        /// Offset of the last message; the same for a single message.
        last: u64,
    }
    /// Retention limits of a topic.
    pub struct Kept {
        /// How long messages are kept, in milliseconds; 0: no limit.
        max_age_ms: u64,
        /// How many bytes of messages are kept; 0: no limit.
        max_bytes: u64,
        /// How many messages are kept; 0: no limit.
        max_count: u64,
    }
    /// What was deleted with a topic.
    pub struct Deleted {
        /// Number of messages.
        messages: u64,
        /// Number of groups that read only this topic.
        groups: u64,
    }
}

impl<'a> Publish<'a> {
    /// The message without its topic.
    pub fn message(&self) -> Message<'a> {
        Message { body: self.body, key: self.key, r#type: self.r#type, headers: self.headers.clone() }
    }
}

impl Message<'_> {
    /// Bytes counted for the message: body, key, type and headers.
    pub fn size(&self) -> u64 {
        let words = self.headers.iter().map(|header| header.name.len() + header.value.len()).sum::<usize>();
        self.body.len as u64 + (self.key.map_or(0, str::len) + self.r#type.map_or(0, str::len) + words) as u64
    }
}

verbs! {
    /// Commands of topics.
    pub enum Command<'a> of crate::machines::topic::Topics {
        /// Publish a message to a topic.
        // The first message creates the topic.
        1 publish Publish(Publish<'a>) {
            /// Name of the topic: parts separated by dots, such as `orders.eu.new`.
            topic: &'a str [1..=200],
            /// The content: any JSON, or bytes.
            body: Payload<'a>,
            /// Key, such as a customer number: groups deliver messages with the same key one at a time, in order.
            key: Option<&'a str> [1..=200],
            /// Type of the message; readers can filter by it.
            r#type: Option<&'a str> [1..=100],
            /// Additional headers; 4 KiB in all.
            headers: Vec<Header<'a>> [0..=32],
        } -> Published: Normal Write does [Writes] on [topic] args ["topic", "body"] refuses [Invalid, Exhausted]
            model "Use it to inform all readers of a topic; use mail for one agent, and a queue for work that one agent should do."
            example r#"{"topic":"orders.eu.new","body":{"order":17},"key":"customer-4"}"#,
        /// Publish several messages to a topic, all or none.
        2 publish_all PublishAll(PublishAll<'a>) {
            /// Name of the topic: parts separated by dots, such as `orders.eu.new`.
            topic: &'a str [1..=200],
            /// The messages, in order.
            messages: Vec<Message<'a>> [1..=1000],
        } -> Published: Normal Write does [Writes] like publish on [topic] args ["topic"] refuses [Invalid, Exhausted]
            model "Use it to publish many messages in one step; they get consecutive offsets."
            example r#"{"topic":"orders.eu.new","messages":[{"body":{"order":17}},{"body":{"order":18}}]}"#,
        /// Create a topic with its own retention limits.
        3 create Create(Create<'a>) {
            /// Name of the topic: parts separated by dots, such as `orders.eu.new`.
            topic: &'a str [1..=200],
            /// How long messages are kept, in milliseconds; 0: no limit. Default: the setting `topic_max_age_ms`.
            max_age_ms: Option<u64> [0..=315_360_000_000],
            /// How many bytes of messages are kept; the oldest are deleted first; 0: no limit. Default: the setting `topic_max_bytes`.
            max_bytes: Option<u64>,
            /// How many messages are kept; the oldest are deleted first; 0: no limit. Default: the setting `topic_max_count`.
            max_count: Option<u64>,
        } -> Kept: Normal Write does [Writes] on [topic] args ["topic"] refuses [Invalid, Conflict, Exhausted]
            model "Use it only for a topic with special limits; publishing creates a topic with the defaults."
            example r#"{"topic":"orders.eu.new","max_count":1000}"#,
        /// Change the retention limits of a topic; limits that are left out stay.
        4 configure Configure(Configure<'a>) {
            topic: &'a str [1..=200],
            /// How long messages are kept, in milliseconds; 0: no limit.
            max_age_ms: Option<u64> [0..=315_360_000_000],
            /// How many bytes of messages are kept; the oldest are deleted first; 0: no limit.
            max_bytes: Option<u64>,
            /// How many messages are kept; the oldest are deleted first; 0: no limit.
            max_count: Option<u64>,
        } -> Kept: Reserved Write does [Destroys] on [topic] args ["topic"] refuses [NotFound]
            model "Use it to keep more or fewer messages; messages beyond the new limits are deleted at once."
            example r#"{"topic":"orders.eu.new","max_age_ms":86400000}"#,
        /// Delete a topic with its messages and its groups.
        5 delete Delete(Delete<'a>) {
            topic: &'a str [1..=200],
        } -> Deleted: Reserved Write does [Destroys] on [topic] args ["topic"] refuses [NotFound]
            model "Use it to remove a topic permanently; cursors of the old topic do not work for a new one with the same name."
            example r#"{"topic":"orders.eu.new"}"#,
        /// Join a consumer group; the first member creates it.
        6 join Join(Join<'a>) {
            /// Name of the group, unique in the space.
            group: &'a str [1..=200],
            /// What the group reads: a topic, or a pattern such as `orders.*` (one part) or `orders.>` (one or more parts).
            topic: &'a str [1..=200],
            /// Where a new group starts: `start` (the default), `end`, or an offset.
            from: Option<&'a str> [1..=60],
            /// Start a new group at the first message that is not older than this time; instead of `from`.
            since: Option<Millis>,
            /// How often a message is delivered before it becomes a dead letter. Default: the setting `topic_attempts_max`.
            attempts_max: Option<u32> [1..=10_000],
        } -> Joined: Normal Write does [Writes] on [|_, it| within(it.topic)] args ["group", "topic"] refuses [Invalid, NotFound, Conflict, Gone, Exhausted]
            model "Use it to share the messages of a topic with the other members of a group; then call `topic.fetch`."
            example r#"{"group":"billing","topic":"orders.eu.new"}"#,
        /// Fetch the next messages of a group, and wait for one if there are none.
        7 fetch Fetch(Fetch<'a>) {
            group: &'a str [1..=200],
            /// Maximum number of messages. Default 1.
            max: Option<u32> [1..=1000],
            /// How long to wait when there is no message, in milliseconds. Default: do not wait.
            wait_ms: Option<u64> [0..=3_600_000],
            /// Duration of the leases in milliseconds; they end earlier if your session ends. Default: the setting `lease_ms`.
            lease_ms: Option<u64> [100..=86_400_000],
        } -> Fetched: Normal Write does [HandsOut] on [read_by(group)] args ["group"] refuses [NotFound, Exhausted, Held, Unsupported]
            model "Use it to get your next messages; acknowledge each with its fence before its lease ends, or another member gets it."
            example r#"{"group":"billing","max":10,"wait_ms":1000}"#,
        /// Acknowledge a message: the group is done with it.
        8 ack Ack(Ack<'a>) {
            group: &'a str [1..=200],
            /// Offset of the message.
            offset: u64,
            /// The fence that came with the message.
            fence: Fence,
            /// Its topic; can be left out if the group reads a single topic.
            topic: Option<&'a str> [1..=200],
        } -> Handled: Reserved Write does [EndsWork] on [read_by(group)] args ["group", "offset", "fence"] refuses [Invalid, NotFound, Stale]
            model "Use it when a message is handled; put it into one transaction with the effect to handle the message exactly once."
            example r#"{"group":"billing","offset":17,"fence":880}"#,
        /// Acknowledge several messages.
        9 ack_all AckAll(AckAll<'a>) {
            group: &'a str [1..=200],
            /// The messages and their fences.
            messages: Vec<Lease<'a>> [1..=1000],
        } -> Acked: Reserved Write does [EndsWork] like ack on [read_by(group)] args ["group"] refuses [NotFound]
            model "Use it to acknowledge many messages in one step; messages returned as `stale` are delivered to another member."
            example r#"{"group":"billing","messages":[{"offset":17,"fence":880}]}"#,
        /// Return a message that you did not handle, for redelivery.
        10 nack Nack(Nack<'a>) {
            group: &'a str [1..=200],
            /// Offset of the message.
            offset: u64,
            /// The fence that came with the message.
            fence: Fence,
            /// Its topic; can be left out if the group reads a single topic.
            topic: Option<&'a str> [1..=200],
            /// Why, in one sentence.
            reason: Option<&'a str> [0..=1000],
            /// Delay before the redelivery, in milliseconds; later messages of its key wait for it. Default: the setting `backoff_ms`, doubled with each attempt.
            retry_ms: Option<u64> [0..=31_536_000_000],
            /// Do not deliver it again: it is a dead letter at once.
            fatal: bool,
            /// The attempt does not count: nothing was wrong with the message.
            uncounted: bool,
        } -> Nacked: Reserved Write does [EndsWork] on [read_by(group)] args ["group", "offset", "fence"] refuses [Invalid, NotFound, Stale]
            model "Use it when you cannot handle a message now; after the group's last attempt it becomes a dead letter."
            example r#"{"group":"billing","offset":17,"fence":880,"reason":"the database is away"}"#,
        /// Extend the lease of a message.
        11 extend Extend(Extend<'a>) {
            group: &'a str [1..=200],
            /// Offset of the message.
            offset: u64,
            /// The fence that came with the message.
            fence: Fence,
            /// Its topic; can be left out if the group reads a single topic.
            topic: Option<&'a str> [1..=200],
            /// New duration of the lease from now, in milliseconds. Default: the duration it was fetched with.
            lease_ms: Option<u64> [100..=86_400_000],
        } -> Extended: Reserved Write does [EndsWork] on [read_by(group)] args ["group", "offset", "fence"] refuses [Invalid, NotFound, Stale]
            model "Call it before the lease ends when a message takes longer."
            example r#"{"group":"billing","offset":17,"fence":880}"#,
        /// Take over messages from members that have become silent.
        12 claim Claim(Claim<'a>) {
            group: &'a str [1..=200],
            /// Only messages leased to this agent.
            agent: Option<&'a str> [1..=200],
            /// Only messages that their holder has neither fetched nor extended for this long, in milliseconds; at least 5 s. Default: the setting `lease_ms`.
            idle_ms: Option<u64> [0..=86_400_000],
            /// Maximum number of messages. Default 1.
            max: Option<u32> [1..=1000],
            /// Duration of the leases in milliseconds. Default: the setting `lease_ms`.
            lease_ms: Option<u64> [100..=86_400_000],
        } -> Fetched: Normal Write does [HandsOut] on [read_by(group)] args ["group"] refuses [NotFound, Exhausted]
            model "Use it when a member without a session has died and its leases have not ended yet."
            example r#"{"group":"billing","idle_ms":60000,"max":10}"#,
        /// Move a group to another position in its topics.
        13 reset Reset(Reset<'a>) {
            group: &'a str [1..=200],
            /// New position: `start`, `end`, or, if the group reads a single topic, an offset.
            to: Option<&'a str> [1..=60],
            /// Move to the first message that is not older than this time; instead of `to`.
            since: Option<Millis>,
        } -> Moved: Reserved Write does [Destroys] on [read_by(group)] args ["group", "to"] refuses [Invalid, NotFound, Gone]
            model "Use it to process messages again or to skip to the end; members lose the messages they hold."
            example r#"{"group":"billing","to":"start"}"#,
        /// Leave a group and return the messages that you hold.
        14 leave Leave(Leave<'a>) {
            group: &'a str [1..=200],
        } -> Left: Reserved Write does [EndsWork] on [read_by(group)] args ["group"] refuses [NotFound]
            model "Call it when you stop, so that other members get your messages at once."
            example r#"{"group":"billing"}"#,
        /// Delete a group with its position and its dead letters.
        15 delete_group DeleteGroup(DeleteGroup<'a>) {
            group: &'a str [1..=200],
        } -> GroupDeleted: Reserved Write does [Destroys] on [read_by(group)] args ["group"] refuses [NotFound]
            model "Use it to remove a group permanently; its topics stay." example r#"{"group":"billing"}"#,
        /// Retry dead letters of a group.
        16 retry Retry(Retry<'a>) {
            group: &'a str [1..=200],
            /// The dead letters.
            messages: Vec<Letter<'a>> [1..=100],
        } -> Retried: Reserved Write does [Writes] on [read_by(group)] args ["group"] refuses [NotFound]
            model "Use it when the cause of the failure is fixed: the messages get new attempts."
            example r#"{"group":"billing","messages":[{"offset":17}]}"#,
    }
}
