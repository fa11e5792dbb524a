//! The caller of a request, and the creation of its commands.

use super::from_wire::RequestOptions;
use super::guard;
use super::problem::{No, Problem};
use crate::node::{Handle, NotSealed, Submission};
use std::sync::Arc;
use synod_core::catalogue::{self, Class, Spec};
use synod_core::codec::Reader;
use synod_core::entry::{Envelope, Guard, Request, task_key};
use synod_core::ids::Fence;
use synod_core::json;

/// The caller with its space and options.
pub struct Caller<'r> {
    pub handle: Handle,
    pub principal: Arc<str>,
    pub options: RequestOptions<'r>,
}

impl<'r> Caller<'r> {
    /// Fails if the space does not know the token.
    pub fn new(handle: Handle, token: &[u8; 32], options: RequestOptions<'r>) -> Result<Self, No> {
        let handle = if options.stale { handle.stale() } else { handle };
        let principal = handle.principal(token).ok_or_else(guard::unauthenticated)?;
        Ok(Caller { handle: handle.with_token(*token), principal, options })
    }

    /// The agent that it acts as.
    pub fn agent(&self) -> &str {
        self.options.agent.as_deref().unwrap_or(&self.principal)
    }

    /// Refuses fields of a command in the URL.
    pub fn check(&self, spec: &Spec) -> Result<(), No> {
        match self.options.words.first().filter(|_| !spec.is_query()) {
            Some((name, _)) => {
                Err(Problem::unknown_parameter(name, "a command; send its fields as JSON in the body"))
            }
            None => Ok(()),
        }
    }

    /// Prepares a command for submission.
    pub fn command(
        &self,
        key: Option<&str>,
        sequence: Option<(u64, u64)>,
        spec: &'static Spec,
        fields: &str,
    ) -> Result<Submission, No> {
        let (handle, agent) = (&self.handle, self.agent());
        let of_task = self.options.task.zip(key).map(|(task, key)| task_key(task, key));
        let key = of_task.as_deref().or(key);
        let sequence_key = sequence.map(|(session, seq)| format!("{session}:{seq}"));
        let mut request = Request::new(&self.envelope(key, sequence));
        let key = key.or(sequence_key.as_deref());
        let start = request.bytes.len();
        let fields = handle.sealed(spec, fields, agent, key).map_err(|why| match why {
            NotSealed::Refused(refusal) => No::from(refusal),
            NotSealed::Fault(fault) => fault.into(),
        })?;
        json::encode(spec, &fields, &mut request, &mut handle.salts(agent, key))?;
        Ok(Submission {
            class: class(spec, &request.bytes[start..]),
            request,
            agent: agent.to_owned(),
            key: key.map(str::to_owned),
            deadline: self.options.deadline,
            spec,
        })
    }

    /// The envelope of a request: caller, key and guards.
    pub fn envelope<'m>(&'m self, key: Option<&'m str>, sequence: Option<(u64, u64)>) -> Envelope<'m> {
        let guards = self.options.guards.iter();
        let guards =
            guards.map(|(machine, name, fence)| Guard { machine: *machine, name, fence: Fence(*fence) });
        Envelope {
            principal: &self.principal,
            agent: self.agent(),
            key,
            sequence,
            trace: self.options.trace,
            guards: guards.collect(),
            verified: false,
            signed: None,
        }
    }
}

/// The priority of a command. A transaction has reserved priority if it contains such a command, because finishing a task must not wait behind new work.
fn class(spec: &Spec, command: &[u8]) -> Class {
    if spec.machine != "space" || spec.verb != "txn" {
        return spec.class;
    }
    let mut outer = Reader::new(command.get(2..).unwrap_or_default());
    let mut inner = Reader::new(outer.bytes().unwrap_or_default());
    for _ in 0..inner.count().unwrap_or(0) {
        match inner.bytes() {
            Ok([machine, verb, ..])
                if catalogue::command(*machine, *verb).is_some_and(|spec| spec.class == Class::Reserved) =>
            {
                return Class::Reserved;
            }
            Ok(_) => {}
            Err(_) => break,
        }
    }
    spec.class
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_transaction_with_a_reserved_command_is_reserved() {
        let txn = catalogue::find("space", "txn").unwrap();
        for (body, expected) in [
            (r#"{"commands":[{"queue.push":{"queue":"q"}}]}"#, Class::Normal),
            (
                r#"{"commands":[{"queue.push":{"queue":"q"}},{"queue.finish":{"task":1,"fence":2}}]}"#,
                Class::Reserved,
            ),
            (r#"{"commands":[]}"#, Class::Normal),
        ] {
            let mut request = Request::default();
            json::encode(txn, body, &mut request, &mut |_| [0; 16]).unwrap();
            assert_eq!(class(txn, &request.bytes), expected, "{body}");
        }
    }
}
