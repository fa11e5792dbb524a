//! The caller of a request, and the creation of its commands.

use super::connection::guard;
use super::wire::from_wire::RequestOptions;
use super::wire::problem::{No, Problem};
use std::sync::Arc;
use synod_core::catalogue::Spec;
use synod_core::entry::{Envelope, Guard, task_key};
use synod_core::ids::{Fence, Serial};
use synod_node::node::{Handle, Submission};

/// The caller with its space and options.
pub struct Admitted<'r> {
    pub handle: Handle,
    pub principal: Arc<str>,
    pub options: RequestOptions<'r>,
}

impl<'r> Admitted<'r> {
    /// Fails if the space does not know the token.
    pub fn new(handle: Handle, token: &[u8; 32], options: RequestOptions<'r>) -> Result<Self, No> {
        let handle = if options.stale { handle.stale() } else { handle };
        let principal = handle.principal(token).ok_or_else(guard::unauthenticated)?;
        Ok(Admitted { handle: handle.with_token(*token), principal, options })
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
    pub async fn command(
        &self,
        key: Option<&str>,
        sequence: Option<(u64, u64)>,
        spec: &'static Spec,
        fields: &str,
    ) -> Result<Submission, No> {
        let of_task = self.options.task.zip(key).map(|(task, key)| task_key(task, key));
        let envelope = self.envelope(of_task.as_deref().or(key), sequence);
        Ok(self.handle.prepare(&envelope, self.options.deadline, spec, fields).await?)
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
            tracestate: self.options.tracestate,
            baggage: self.options.baggage,
            parent: self.options.parent.map(Serial),
        }
    }
}
