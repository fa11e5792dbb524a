//! Mail: send messages to agents and receive those of this agent.

use crate::error::Error;
use crate::options::{Receive, options};
use crate::verbs::handles::Mail;
use crate::verbs::{self, Verb as _, mail};
use serde_json::Value;

pub use mail::{NackReply as Nacked, ReceiveMessage as Message, SendReply as Sent};

options! {
    /// Optional fields of a message.
    Letter of mail::Send {
        /// The subject, in a few words.
        subject: Option<String>,
        /// The number of the message that this one answers.
        reply_to: Option<u64>,
        /// An id that connects messages; replies inherit it.
        correlation: Option<String>,
        /// How long the message is valid, in milliseconds. It becomes a dead letter if it is not read by then.
        expires_ms: Option<u64>,
    }
}

impl Letter {
    /// The fields of `mail.send`, for [`Space::call`](crate::Space::call) or a transaction.
    pub fn fields(&self, to: &str, body: &Value) -> Value {
        mail::Send { to: to.into(), body: body.clone(), ..self.verb() }.json()
    }
}

/// The result of a request.
#[derive(Clone, Debug, PartialEq)]
pub struct Requested {
    /// The number of the request's message.
    pub message: u64,
    /// The state of that message: `waiting`, `leased`, `read`, `dead` or `cancelled`.
    pub state: String,
    /// The reply with `message`, `from`, `subject`, `body` and `sent`; `None` when none arrived in time.
    pub reply: Option<Value>,
}

impl Mail<'_> {
    /// Sends a message with optional fields, such as a subject, a correlation id or an expiry.
    pub async fn send_with(&self, to: &str, body: &Value, letter: &Letter) -> Result<Sent, Error> {
        self.space.send(&mail::Send { to: to.into(), body: body.clone(), ..letter.verb() }).await
    }

    /// Receives messages of this agent, in order. The result is empty when none arrived in time.
    pub async fn receive(&self, receive: Receive) -> Result<Vec<Message>, Error> {
        let (max, lease_ms, wait_ms) = receive.numbers();
        let receive = mail::Receive { max, wait_ms, lease_ms, session: receive.session };
        Ok(self.space.send(&receive).await?.messages)
    }

    /// Answers a message that this agent has received, and acknowledges it in the same step.
    pub async fn reply(&self, to: &Message, body: &Value) -> Result<Sent, Error> {
        let (message, fence) = (to.message, Some(to.fence));
        self.space.send(&mail::Reply { message, fence, body: body.clone(), subject: None }).await
    }

    /// Sends a message and waits up to `wait_ms` for the reply. The message is sent once, even when the connection breaks.
    pub async fn request(&self, to: &str, body: &Value, wait_ms: u64) -> Result<Requested, Error> {
        let request = mail::Request { to: to.into(), body: body.clone(), wait_ms, ..Default::default() };
        let mut reply = self.space.ask(&request).await?;
        let came = Some(reply["reply"].take()).filter(|reply| !reply.is_null());
        let mail::RequestReply { message, state, .. } = verbs::read(reply)?;
        Ok(Requested { message, state, reply: came })
    }
}
