//! Topics: publish messages, read them, and share them in consumer groups.

use crate::error::{Error, number};
use crate::events::Events;
use crate::subscription::Subscription;
use crate::verbs::handles::Topics;
use crate::verbs::{Field as _, Verb as _, some, topic};
use serde_json::{Value, json};

pub use topic::{FetchMessage as Delivered, ReadMessage as Found, ReadReply as Messages};

/// Optional fields of a message.
#[derive(Clone, Debug, Default)]
pub struct Labels<'m> {
    /// The key. Groups deliver messages with the same key one after another.
    pub key: Option<&'m str>,
    /// The type of the message.
    pub kind: Option<&'m str>,
    /// Headers, as names and values.
    pub headers: &'m [(&'m str, &'m str)],
}

impl Labels<'_> {
    /// A message as [`Topics::publish_all`] takes it.
    pub fn message(&self, body: &Value) -> Value {
        let header = |(name, value): &(&str, &str)| topic::PublishHeader {
            name: (*name).into(),
            value: (*value).into(),
        };
        let message = topic::PublishAllMessage {
            body: body.clone(),
            key: self.key.map(Into::into),
            kind: self.kind.map(Into::into),
            headers: self.headers.iter().map(header).collect(),
        };
        message.write().unwrap_or_default()
    }
}

impl Delivered {
    /// The fields of `topic.ack`, to acknowledge the message in the same transaction as its effect.
    pub fn ack(&self, group: &str) -> Value {
        self.done(group).json()
    }

    fn done(&self, group: &str) -> topic::Ack {
        let (topic, offset, fence) = (self.topic.clone(), self.offset, self.fence);
        topic::Ack { group: group.into(), offset, fence, topic }
    }
}

impl Topics<'_> {
    /// Publishes a message with a key, a type or headers, and returns its offset.
    pub async fn publish_with(&self, topic: &str, body: &Value, about: &Labels<'_>) -> Result<u64, Error> {
        let mut fields = about.message(body);
        fields["topic"] = topic.into();
        number(&self.space.call("topic", "publish", &fields).await?, "first")
    }

    /// Publishes several messages (see [`Labels::message`]), all or none, and returns the offset of the first.
    pub async fn publish_all(&self, topic: &str, messages: &[Value]) -> Result<u64, Error> {
        let fields = json!({"topic": topic, "messages": messages});
        number(&self.space.call("topic", "publish_all", &fields).await?, "first")
    }

    /// Reads up to `max` messages of a topic or pattern, from `start`, `end` or a cursor. Waits up to `wait_ms` when there is none yet.
    pub async fn read(&self, topic: &str, from: &str, max: u32, wait_ms: u64) -> Result<Messages, Error> {
        let (topic, from, max, wait_ms) = (topic.into(), Some(from.into()), Some(max.into()), some(wait_ms));
        self.space.send(&topic::Read { topic, from, max, wait_ms, ..Default::default() }).await
    }

    /// Subscribes to a topic or pattern from `start`, `end` or a cursor. `filter` is sent as query parameters: `key`, `type`.
    ///
    /// With `end`, the current position is read first, so that a connection lost before the first message loses none.
    pub async fn subscribe(
        &self,
        topic: &str,
        from: &str,
        filter: &[(&str, &str)],
    ) -> Result<Subscription<Found>, Error> {
        let mut from = from.to_owned();
        if from == "end" {
            from = self.read(topic, "end", 1, 0).await?.next;
        }
        let query = [&[("topic", topic), ("from", &*from)][..], filter].concat();
        Ok(Subscription {
            events: Events::new(self.space, "topic/subscribe", &query, None),
            read: Found::read,
        })
    }

    /// Takes the next messages of a consumer group. The result is empty when there was none in time.
    pub async fn fetch(&self, group: &str, max: u32, wait_ms: u64) -> Result<Vec<Delivered>, Error> {
        let (max, wait_ms) = (Some(max.into()), some(wait_ms));
        let fetch = topic::Fetch { group: group.into(), max, wait_ms, lease_ms: None };
        Ok(self.space.send(&fetch).await?.messages)
    }

    /// Acknowledges a message: it has been processed.
    pub async fn ack(&self, group: &str, message: &Delivered) -> Result<(), Error> {
        self.space.tell(&message.done(group)).await
    }

    /// Returns a message to the group, to be delivered again.
    pub async fn nack(&self, group: &str, message: &Delivered, reason: &str) -> Result<(), Error> {
        let topic::Ack { group, offset, fence, topic } = message.done(group);
        let reason = Some(reason.into());
        self.space.tell(&topic::Nack { group, offset, fence, topic, reason, ..Default::default() }).await
    }
}
