//! Makes a request of a command in JSON, after meeting the needs of its spec, and of each command of a transaction.

use super::{backup, choice};
use crate::common::fault::AskError;
use crate::common::request::Submission;
use crate::handle::Handle;
use crate::store::seal::Context;
use crate::support::address;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::collections::BTreeMap;
use std::time::Instant;
use synod_core::catalogue::{self, Class, Spec};
use synod_core::codec::Reader;
use synod_core::entry::{Envelope, Request};
use synod_core::json;
use synod_core::need::Need;
use synod_core::record::{Field, Kind};
use synod_core::refusal::{self, Refusal};

/// A longer command is checked before its needs are met, because they parse all that is no payload.
const UNCHECKED_MAX: usize = 16 << 10;

impl Handle {
    /// Makes the request for a command whose fields are this JSON. [`Handle::submit`] drops it if it is not written by the deadline.
    pub async fn prepare(
        &self,
        envelope: &Envelope<'_>,
        deadline: Option<Instant>,
        spec: &'static Spec,
        fields: &str,
    ) -> Result<Submission, AskError> {
        // The encoded commands of a transaction tell whether its text has to be read a second time.
        if spec.needs.is_empty() || spec.has(Need::Transaction) {
            let (submission, is_complete) = self.encode(envelope, deadline, spec, fields)?;
            if is_complete {
                return Ok(submission);
            }
        } else if fields.len() > UNCHECKED_MAX && (spec.has(Need::Endpoint) || spec.has(Need::Choice)) {
            self.encode(envelope, deadline, spec, fields)?;
        }
        let fields = match spec.has(Need::Transaction) {
            true => Box::pin(self.meet_all(envelope, spec, fields)).await?,
            false => Box::pin(self.meet(envelope, spec, fields)).await?,
        };
        Ok(self.encode(envelope, deadline, spec, &fields)?.0)
    }

    /// Also returns whether the command is no transaction, or one without needs.
    fn encode(
        &self,
        envelope: &Envelope<'_>,
        deadline: Option<Instant>,
        spec: &'static Spec,
        fields: &str,
    ) -> Result<(Submission, bool), Refusal> {
        let (mut request, key) = (Request::new(envelope), request_key(envelope));
        let start = request.bytes.len();
        // The members of a council keep and check the whole log.
        let encode = if self.shared.proxy.is_some() { json::encode_plain } else { json::encode };
        encode(spec, fields, &mut request, &mut self.salts(envelope.agent, key.as_deref()))?;
        let (class, is_complete) = match spec.has(Need::Transaction) {
            true => survey(&request.bytes[start..]),
            false => (spec.class, true),
        };
        let (agent, key) = (envelope.agent.to_owned(), key.map(Cow::into_owned));
        Ok((Submission { request, class, agent, key, deadline, spec }, is_complete))
    }

    /// The fields of one command after its needs are met. Invalid ones pass, and are refused when they are encoded.
    async fn meet<'f>(
        &self,
        envelope: &Envelope<'_>,
        spec: &Spec,
        text: &'f str,
    ) -> Result<Cow<'f, str>, AskError> {
        let mut fields = Cow::Borrowed(text);
        for need in spec.needs {
            let changed = match need {
                Need::Endpoint => {
                    self.check_endpoint(&fields)?;
                    let (space, key) = (&self.shared.name, request_key(envelope));
                    let context = Context { space, agent: envelope.agent, request_key: key.as_deref() };
                    match spec.has(Need::Credentials) {
                        true => self.shared.files.seal.credentials(&fields, &context)?,
                        false => self.shared.files.seal.fields(&fields, spec.has(Need::Secret), &context)?,
                    }
                }
                Need::Choice => choice::noted(self, envelope.principal, &fields).await?,
                Need::Deferred => refuse_secrets(spec, &fields).map(|()| None)?,
                Need::Backup => {
                    backup::finished().await;
                    None
                }
                // These are met at other stages.
                Need::Secret | Need::Credentials | Need::Parts | Need::Transaction | Need::Projection => None,
            };
            fields = changed.map_or(fields, Cow::Owned);
        }
        Ok(fields)
    }

    /// The same for a valid transaction. All other text stays as it is, because payloads are stored as written.
    async fn meet_all<'f>(
        &self,
        envelope: &Envelope<'_>,
        spec: &Spec,
        text: &'f str,
    ) -> Result<Cow<'f, str>, AskError> {
        #[derive(serde::Deserialize)]
        struct Txn<'f> {
            #[serde(borrow)]
            commands: Vec<&'f RawValue>,
        }
        refuse_secrets(spec, text)?;
        let Txn { commands } =
            serde_json::from_str(text).map_err(|error| refusal::invalid(error.to_string()))?;
        let (mut met, mut copied) = (String::new(), 0);
        for command in commands {
            let mut command: BTreeMap<String, &RawValue> =
                serde_json::from_str(command.get()).unwrap_or_default();
            let Some((name, fields)) = command.pop_first() else { continue };
            let (Some(spec), fields) = (named(&name), fields.get()) else { continue };
            // A generated secret would not reach the caller.
            if spec.has(Need::Endpoint) {
                self.check_endpoint(fields)?;
            } else if let Cow::Owned(changed) = self.meet(envelope, spec, fields).await? {
                // The fields are a slice of the text.
                let start = fields.as_ptr().addr() - text.as_ptr().addr();
                met.extend([&text[copied..start], &changed]);
                copied = start + fields.len();
            }
        }
        Ok(Cow::Owned(met + &text[copied..]))
    }

    /// Refuses an address that webhooks may not contact.
    fn check_endpoint(&self, fields: &str) -> Result<(), Refusal> {
        let said = json::outline(fields).unwrap_or_default();
        let url = said["endpoint"].as_str().filter(|_| self.shared.rights().pushes);
        url.map_or(Ok(()), |url| address::check_url(url, self.shared.push_to_private))
    }
}

/// What a retry has in common with the first request.
fn request_key<'e>(envelope: &Envelope<'e>) -> Option<Cow<'e, str>> {
    let numbered = || envelope.sequence.map(|(session, seq)| format!("{session}:{seq}").into());
    envelope.key.map(Cow::Borrowed).or_else(numbered)
}

/// The spec of `machine.verb`.
fn named(name: &str) -> Option<&'static Spec> {
    name.split_once('.').and_then(|(machine, verb)| catalogue::find(machine, verb))
}

/// The priority of an encoded transaction, and whether none of its commands has a need before it is submitted.
///
/// One reserved command makes it reserved, because finishing a task must not wait behind new work.
fn survey(transaction: &[u8]) -> (Class, bool) {
    let mut outer = Reader::new(transaction.get(2..).unwrap_or_default());
    let mut inner = Reader::new(outer.bytes().unwrap_or_default());
    let (mut class, mut is_complete) = (Class::Normal, true);
    for _ in 0..inner.count().unwrap_or(0) {
        let Ok([machine, verb, ..]) = inner.bytes() else { break };
        let Some(spec) = catalogue::command(*machine, *verb) else { continue };
        is_complete &= spec.needs.iter().all(|need| *need == Need::Parts);
        if spec.class == Class::Reserved {
            class = Class::Reserved;
        }
    }
    (class, is_complete)
}

/// Refuses a secret in a command within this one, because it would be logged in plain text.
fn refuse_secrets(spec: &Spec, fields: &str) -> Result<(), Refusal> {
    match contains_secret(spec.fields, fields) {
        true => Err(refusal::unsupported(
            "a transaction cannot contain a secret; register the endpoint in a separate request",
        )),
        false => Ok(()),
    }
}

fn object(text: &str) -> Option<json::Object<'_>> {
    serde_json::from_str(text).ok()
}

fn contains_secret(fields: &[Field], record: &str) -> bool {
    let has_secret = |(name, fields): (&str, &RawValue)| {
        named(name).is_some_and(|spec| {
            spec.has(Need::Endpoint) && object(fields.get()).is_some_and(|it| it.get("secret").is_some())
                || contains_secret(spec.fields, fields.get())
        })
    };
    let Some(record) = object(record) else { return false };
    fields.iter().any(|field| {
        let value = record.get(field.name).map_or("", RawValue::get);
        let mut items = json::items(value).into_iter().flatten().map(RawValue::get);
        match field.kind {
            Kind::Commands => items.filter_map(object).any(|command| command.iter().any(has_secret)),
            Kind::List(Kind::Record(inner)) => items.any(|item| contains_secret(inner, item)),
            Kind::Record(inner) => contains_secret(inner, value),
            _ => false,
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_has_the_priority_and_the_needs_of_its_commands() {
        let (push, finish) = (r#"{"queue.push":{"queue":"q"}}"#, r#"{"queue.finish":{"task":1,"fence":2}}"#);
        for (commands, expected) in [
            (&[push][..], (Class::Normal, true)),
            (&[push, finish], (Class::Reserved, true)),
            (&[r#"{"queue\u002eanswer":{"task":1,"answer":"yes"}}"#, push], (Class::Reserved, false)),
            (&[], (Class::Normal, true)),
        ] {
            let (mut request, text) =
                (Request::default(), format!(r#"{{"commands":[{}]}}"#, commands.join(",")));
            json::encode(named("space.txn").unwrap(), &text, &mut request, &mut |_| [0; 16]).unwrap();
            assert_eq!(survey(&request.bytes), expected, "{text}");
        }
    }

    #[test]
    fn no_command_within_another_has_a_secret() {
        let has = |name, text: &str| refuse_secrets(named(name).unwrap(), text).is_err();
        for join in [r#"{"agent.join":{"secret":"s"}}"#, r#"{"agent\u002eendpoint":{"\u0073ecret":"s"}}"#] {
            let commands = format!(r#"{{"commands":[{join}]}}"#);
            assert!(has("space.txn", &commands) && has("schedule.set", &commands));
            assert!(has("ballot.open", &format!(r#"{{"then":[{commands}]}}"#)));
            assert!(has("space.txn", &format!(r#"{{"commands":[{{"schedule.set":{commands}}}]}}"#)));
        }
        assert!(!has("space.txn", r#"{"commands":[{"kv.put":{"key":"secret","value":{"secret":1}}}]}"#));
    }

    #[test]
    fn specs_declare_the_needs_of_their_fields() {
        fn has(fields: &[Field], is: fn(&Field) -> bool) -> bool {
            fields.iter().any(|field| match field.kind {
                Kind::Record(inner) | Kind::List(&Kind::Record(inner)) => has(inner, is),
                _ => is(field),
            })
        }
        for spec in catalogue::commands().filter(|spec| spec.is_public()) {
            let contains = spec.has(Need::Transaction) || spec.has(Need::Deferred);
            let name = spec.name();
            assert_eq!(has(spec.fields, |it| matches!(it.kind, Kind::Commands)), contains, "{name}");
            assert_eq!(
                has(spec.fields, |it| matches!(it.kind, Kind::Piece)),
                spec.has(Need::Parts),
                "{name}"
            );
            assert_eq!(has(spec.fields, |it| it.name == "secret"), spec.has(Need::Endpoint), "{name}");
        }
    }
}
