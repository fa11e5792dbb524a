//! Builds one call: commands are sent as JSON with POST, queries as parameters with GET, long queries with POST as well.

use crate::RunningStep;
use crate::error::{Error, Fault};
use crate::percent::{append_query, encode};
use crate::space::Space;
use crate::step_keys::{KEY_REUSED, STEP, repeated_command, shielded};
use crate::wire::{Boxed, Outgoing};
use bytes::Bytes;
use hyper::Method;
use serde_json::{Value, json};
use std::sync::atomic::Ordering;
use std::time::Duration;

/// The longest path of a query in bytes; longer ones go into the body. Many proxies accept 8 KiB.
const LINE_MAX: usize = 4_000;

/// The commands that name their task: they can push tasks, or store what is erased with it.
const OF_TASKS: [(&str, &str); 11] = [
    ("queue", "push"),
    ("queue", "push_all"),
    ("space", "txn"),
    ("schedule", "fire"),
    ("kv", "put"),
    ("journal", "append"),
    ("mail", "send"),
    ("mail", "request"),
    ("mail", "reply"),
    ("topic", "publish"),
    ("topic", "publish_all"),
];
const LEASING: [(&str, &str); 2] = [("lock", "acquire"), ("election", "campaign")];

/// Whether a command of [`Space::with_parent`] names that task.
pub fn names_task(machine: &str, verb: &str) -> bool {
    OF_TASKS.contains(&(machine, verb))
}

tokio::task_local! {
    /// The space of the run whose function is running, for the other clients of its worker.
    pub(crate) static RUN_SPACE: Space;
}

/// A call that is being built. Made by [`Space::request`].
#[derive(Clone, Debug)]
pub struct Call<'s> {
    space: &'s Space,
    path: String,
    query: bool,
    /// Whether the reply names a lease, which the next holder of a task could not use.
    is_leasing: bool,
    body: String,
    key: Option<String>,
    at: Option<String>,
    /// Guards, the parent and the trace; sent only with commands.
    headers: Vec<(&'static str, String)>,
    pause: Option<Duration>,
    /// The name of the command and the step that sends it, if that has the holder of its task do so.
    in_step: Option<(String, RunningStep)>,
}

impl Space {
    /// Builds a call with more options: a request key, a guard, a time in the past, or JSON text that is sent as it is.
    pub fn request(&self, machine: &str, verb: &str) -> Call<'_> {
        let query = synod_values::listed::QUERIES.contains(&(machine, verb));
        let path = match &self.table {
            Some(table) => format!("/dht/{}/{}", encode(table), encode(verb)),
            None => self.path(&format!("{}/{}", encode(machine), encode(verb))),
        };
        let (body, key) = (String::new(), self.key.as_deref().map(str::to_owned));
        let is_leasing = LEASING.contains(&(machine, verb));
        let around = || RUN_SPACE.try_with(|run| run.parent.filter(|_| run.is_same_sender(self))).ok()?;
        let parent = names_task(machine, verb).then(|| self.parent.or_else(around)).flatten();
        let headers = parent.map(|task| ("synod-parent", task.to_string())).into_iter().collect();
        let step = STEP
            .try_with(RunningStep::clone)
            .ok()
            .filter(|it| !query && it.run().space().is_same_sender(self));
        let in_step = step.map(|step| (format!("{machine}.{verb}"), step));
        Call { space: self, path, query, is_leasing, body, key, at: None, headers, pause: None, in_step }
    }
}

impl<'s> Call<'s> {
    pub(crate) fn at_path(mut self, path: String) -> Self {
        self.path = path;
        self
    }

    /// Sets the fields, as the text of a JSON object. Payloads in it reach the node byte for byte.
    pub fn body(mut self, text: impl Into<String>) -> Self {
        self.body = text.into();
        self
    }

    /// Sets a request key of your own. The same key of the same agent is executed only once, even from another process.
    pub fn key(mut self, key: Option<&str>) -> Self {
        self.key = key.map(str::to_owned).or(self.key);
        self
    }

    /// Carries out the command only while the caller holds the lock `name` with this fence; otherwise it is refused as `stale`.
    pub fn if_lock(mut self, name: &str, fence: u64) -> Self {
        self.headers.push(("synod-if-lock", format!("{name}@{fence}")));
        self
    }

    /// Carries out the command only while the caller leads the election `name` in this term; otherwise it is refused as `stale`.
    pub fn if_term(mut self, name: &str, term: u64) -> Self {
        self.headers.push(("synod-if-term", format!("{name}@{term}")));
        self
    }

    /// Makes the call part of a trace: a W3C traceparent, such as the `trace` of a task. Default: `$TRACEPARENT`.
    pub fn trace(mut self, parent: Option<&str>) -> Self {
        self.headers.extend(parent.map(|parent| (crate::wire::TRACEPARENT, parent.to_owned())));
        self
    }

    /// Answers a query as of an index or a time in the past.
    pub fn at(mut self, at: Option<&str>) -> Self {
        self.at = at.map(str::to_owned);
        self
    }

    /// Sets the longest pause between retries.
    pub fn pauses(mut self, longest: Duration) -> Self {
        self.pause = Some(longest);
        self
    }

    /// Sends the call and returns the text of the reply.
    pub async fn send(self) -> Result<String, Error> {
        self.boxed().await
    }

    fn boxed(self) -> Boxed<'s, Result<String, Error>> {
        Box::pin(self.with_key_of_step())
    }

    async fn with_key_of_step(mut self) -> Result<String, Error> {
        if let Some((name, _)) = self.in_step.as_ref().filter(|(_, step)| step.is_shielded) {
            self.body = shielded(name, &self.body).map_or(self.body, |body| body.get().to_owned());
        }
        let in_step = self.in_step.take().filter(|_| self.key.is_none() && self.space.table.is_none());
        let own = in_step.and_then(|(name, step)| Some((repeated_command(&name, &self.body)?, step)));
        let Some((command, step)) = own else { return self.exchange().await };
        let number = step.numbers.take(command);
        self.key = Some(format!("{} {command} {number}", step.read_key().await?));
        let reply = self.exchange().await;
        if let Err(Error::Refused(no)) = &reply {
            if no.reason().as_deref() == Some("key_reused") {
                return step.stop(format!("`{command}` is refused: {KEY_REUSED}")).await;
            }
            step.numbers.give_back(command, number);
        }
        reply
    }

    async fn exchange(self) -> Result<String, Error> {
        let inner = &self.space.synod.inner;
        let mut outgoing = Outgoing {
            path: self.path,
            agent: self.space.agent.clone(),
            pause: self.pause,
            ..Outgoing::default()
        };
        outgoing.wait = waits(&self.body);
        if self.query {
            let fields: Value = match self.body.trim() {
                "" => json!({}),
                text => serde_json::from_str(text)
                    .map_err(|error| Fault::Setup(format!("the fields are not JSON: {error}")))?,
            };
            let mut path = outgoing.path.clone();
            append_query(&mut path, parameters(&fields).chain(self.at.clone().map(|at| ("at", at))));
            if path.len() <= LINE_MAX {
                outgoing.path = path;
            } else {
                // A query that is sent with POST remains a query and gets no sequence number.
                append_query(&mut outgoing.path, self.at.map(|at| ("at", at)).into_iter());
                (outgoing.method, outgoing.body) = (Method::POST, Bytes::from(self.body));
            }
        } else {
            outgoing.method = Method::POST;
            outgoing.headers = self.headers;
            if !outgoing.headers.iter().any(|(name, _)| *name == crate::wire::TRACEPARENT) {
                outgoing.headers.extend(self.space.trace.iter().flat_map(|trace| trace.headers()).cloned());
            }
            outgoing.body = Bytes::from(self.body);
            match self.key {
                Some(key) => {
                    let of_step = || inner.step_keys.task_of(&key, self.space).filter(|_| !self.is_leasing);
                    let task = self.space.keys_of.or_else(of_step);
                    outgoing.headers.extend(task.map(|task| ("synod-task", task.to_string())));
                    outgoing.key = Some(key);
                }
                None => outgoing.sequence = Some((inner.session, inner.next.fetch_add(1, Ordering::Relaxed))),
            }
        }
        inner.wire.send(&outgoing).await
    }
}

/// How long the node is asked to wait.
fn waits(body: &str) -> Duration {
    if !body.contains("wait_ms") {
        return Duration::ZERO;
    }
    let fields = synod_values::json::outline(body).unwrap_or_default();
    // Of several commands in one call, the longest wait counts.
    let inner = fields["commands"].as_array().into_iter().flatten().filter_map(Value::as_object);
    let all = inner.flat_map(|command| command.values()).chain([&fields]);
    Duration::from_millis(
        all.filter_map(|fields| fields["wait_ms"].as_u64()).max().unwrap_or(0).min(3_600_000),
    )
}

fn parameters(fields: &Value) -> impl Iterator<Item = (&str, String)> {
    fields.as_object().into_iter().flatten().filter(|(_, value)| !value.is_null()).map(|(name, value)| {
        let text = value.as_str().map_or_else(|| value.to_string(), str::to_owned);
        (name.as_str(), text)
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn queries_travel_as_parameters() {
        let mut path = "/v1/default/queue/list".to_owned();
        append_query(&mut path, parameters(&json!({"queue": "a b&c", "limit": 3, "after": null})));
        assert_eq!(path, "/v1/default/queue/list?limit=3&queue=a%20b%26c");
    }

    #[test]
    fn the_time_to_wait_is_read_from_the_fields() {
        assert_eq!(waits(r#"{"queue":"q","wait_ms":1500}"#), Duration::from_millis(1500));
        assert_eq!(waits(r#"{"body":"wait_ms"}"#), Duration::ZERO);
        let several = r#"{"commands":[{"a.b":{"wait_ms":2}},{"c.d":{"wait_ms":7}},{"e.f":{}}]}"#;
        assert_eq!(waits(several), Duration::from_millis(7));
        assert_eq!(waits("{wait_ms"), Duration::ZERO);
    }
}
