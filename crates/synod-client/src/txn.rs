//! Transactions: several commands, all or nothing.

use crate::error::{Error, missing};
use crate::space::Space;
use crate::verbs::Verb;
use serde_json::{Value, json};
use synod_values::json;

/// A transaction that is being built. Nothing is sent before [`Txn::send`].
#[derive(Clone, Debug)]
pub struct Txn<'s> {
    space: &'s Space,
    commands: Vec<Value>,
    key: Option<String>,
}

impl Txn<'_> {
    /// Adds the command `machine.verb` with its fields.
    pub fn add(mut self, command: &str, fields: Value) -> Self {
        self.commands.push(json!({ command: fields }));
        self
    }

    /// Adds a command as its struct in [`verbs`](crate::verbs).
    pub fn with<V: Verb>(self, command: &V) -> Self {
        self.add(&format!("{}.{}", V::MACHINE, V::VERB), command.json())
    }

    /// Adds the command `machine.verb` once for each element of `fields`.
    pub fn add_all(self, command: &str, fields: impl IntoIterator<Item = Value>) -> Self {
        fields.into_iter().fold(self, |txn, fields| txn.add(command, fields))
    }

    /// Adds `queue.finish`.
    pub fn finish(self, task: u64, fence: u64, result: Value) -> Self {
        self.add("queue.finish", json!({"task": task, "fence": fence, "result": result}))
    }

    /// Adds `queue.push`.
    pub fn push(self, queue: &str, body: Value) -> Self {
        self.add("queue.push", json!({"queue": queue, "body": body}))
    }

    /// Adds `kv.put`.
    pub fn put(self, key: &str, value: Value) -> Self {
        self.add("kv.put", json!({"key": key, "value": value}))
    }

    /// Sets a request key of your own. The same key is executed only once.
    pub fn key(mut self, key: &str) -> Self {
        self.key = Some(key.to_owned());
        self
    }

    /// The number of commands.
    pub fn len(&self) -> usize {
        self.commands.len()
    }

    /// Whether there are no commands.
    pub fn is_empty(&self) -> bool {
        self.commands.is_empty()
    }

    /// Sends the transaction and returns the reply of each command, in order.
    pub async fn send(self) -> Result<Vec<Value>, Error> {
        let body = json::write(&json!({ "commands": self.commands }));
        let text = self.space.send_txn(&body, self.key.as_deref()).await?;
        match self.space.parse_reply(&text)?["replies"].take() {
            Value::Array(replies) => Ok(replies),
            _ => Err(missing("replies")),
        }
    }
}

impl Space {
    /// Begins a transaction: several commands, all or nothing.
    pub fn txn(&self) -> Txn<'_> {
        Txn { space: self, commands: Vec::new(), key: None }
    }

    /// Sends a transaction as JSON text, `{"commands":[{"machine.verb":{…}},…]}`, and returns the reply's text.
    pub async fn send_txn(&self, body: &str, key: Option<&str>) -> Result<String, Error> {
        self.request("space", "txn").at_path(self.path("txn")).body(body).key(key).send().await
    }
}
