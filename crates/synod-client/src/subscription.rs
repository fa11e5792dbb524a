//! Subscriptions to topics and journals: existing records first, then new ones.
//!
//! ```text
//!   Subscription ── GET …/subscribe ──▶ node
//!        │  next(): returns a record and moves the cursor behind it
//!        └─ after a lost connection: continue at the cursor
//! ```

use crate::error::Error;
use crate::events::Events;
use serde_json::Value;

/// A stream of records. Dropping it closes the connection.
#[derive(Debug)]
pub struct Subscription<R> {
    pub(crate) events: Events,
    /// Makes a record from an event.
    pub(crate) read: fn(Value) -> Result<R, Error>,
}

impl<R> Subscription<R> {
    /// Waits for the next record. After a lost connection it continues where it was.
    ///
    /// An error is final. The code `overloaded` means that this reader was too slow: subscribe again from [`Subscription::cursor`].
    pub async fn next(&mut self) -> Result<R, Error> {
        (self.read)(self.events.next().await?.json())
    }

    /// The cursor after the last record that was returned; `None` before the node has sent anything.
    pub fn cursor(&self) -> Option<&str> {
        self.events.last()
    }
}
