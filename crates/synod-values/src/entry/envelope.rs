//! What a request has besides its command: caller, request key, guards and context.

use crate::ids::{Fence, Serial};
use crate::record;

record! {
    /// The caller of a request, and the key that makes it safe to repeat. Set by the node's API, never taken from a body.
    #[derive(Default)]
    pub struct Envelope<'a> {
        /// The authenticated principal. Empty: the node itself.
        principal: &'a str,
        /// The acting agent: `name`, or `name@session` for a joined instance.
        agent: &'a str,
        /// Request key: a key is never executed twice. It belongs to the agent, unless it is a [`task_key`].
        key: Option<&'a str>,
        /// Request key as (session, seq) of a client, which the fold can recognise as too old.
        sequence: Option<(u64, u64)>,
        /// W3C traceparent, kept in the event log.
        trace: Option<&'a str>,
        /// Conditions for carrying out the request, checked at its index before anything else.
        guards: Vec<Guard<'a>> [0..=16],
        /// Whether the node has verified every signature in the command. Set only by the node, and only for commands with signatures.
        verified: bool,
        /// In a council: the encoded `synod_core::council::Signed`.
        signed: Option<&'a [u8]>,
        /// W3C tracestate, kept with the tasks that the request pushes.
        tracestate: Option<&'a str>,
        /// W3C baggage, kept in the same way.
        baggage: Option<&'a str>,
        /// The task whose program sends the request. Its labels and budgets pass to the tasks that the request pushes.
        parent: Option<Serial>,
    }
}

record! {
    /// A condition on another machine: the caller still holds this, under this fence. A request whose guard does not hold is refused as stale.
    #[derive(Copy)]
    pub struct Guard<'a> {
        /// The tag of the machine that checks it.
        machine: u8,
        /// What the caller must hold, such as the name of a lock.
        name: &'a str [1..=512],
        /// The fence of that lease.
        fence: Fence,
    }
}

impl<'a> Envelope<'a> {
    /// The agent's name: the part before the `@`.
    pub fn name(&self) -> &'a str {
        match self.agent.bytes().position(|byte| byte == b'@') {
            Some(at) => &self.agent[..at],
            None => self.agent,
        }
    }
}

/// The request key that belongs to a task or a job instead of an agent. No header can contain its line break.
pub fn task_key(task: u64, key: &str) -> String {
    format!("task {task}\n{key}")
}

/// The task or job that a request key belongs to.
pub fn task_of_key(key: &str) -> Option<Serial> {
    key.strip_prefix("task ")?.split_once('\n')?.0.parse().ok().map(Serial)
}
