//! An event as listeners get it, and their position.

use crate::common::fault::Fault;
use std::fmt;

/// A position in the event stream: everything up to the `n`th event of `index` was read.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Cursor {
    /// The index of the request; zero for the beginning.
    pub index: u64,
    /// The number of events of that index that were read.
    pub n: u64,
}

impl fmt::Display for Cursor {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self.n {
            u64::MAX => write!(f, "{}", self.index),
            n => write!(f, "{}.{n}", self.index),
        }
    }
}

impl std::str::FromStr for Cursor {
    type Err = std::num::ParseIntError;

    /// Parses `412.3`, or `412` for everything up to and including that index.
    fn from_str(text: &str) -> Result<Self, Self::Err> {
        match text.split_once('.') {
            Some((index, n)) => Ok(Cursor { index: index.parse()?, n: n.parse()? }),
            None => Ok(Cursor { index: text.parse()?, n: u64::MAX }),
        }
    }
}

/// An event as it is shown.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Event {
    /// The position of the event; also the cursor for reading on after it.
    pub cursor: Cursor,
    /// Replicated time, in milliseconds since 1970.
    pub time: u64,
    /// The machine that emitted it.
    pub machine: &'static str,
    /// The name of the event, a past participle.
    pub event: &'static str,
    /// The agent whose request caused it; empty if a deadline or the node itself did.
    pub agent: Box<str>,
    /// The W3C traceparent of that request; empty if it had none.
    pub trace: Box<str>,
    /// The fields of the event as a JSON object.
    pub data: String,
}

impl Event {
    /// The full name, such as `queue.pushed`.
    pub fn name(&self) -> String {
        format!("{}.{}", self.machine, self.event)
    }

    /// The whole event as a JSON object.
    pub fn json(&self) -> String {
        let text = |s: &str| serde_json::Value::from(s).to_string();
        let trace = match &*self.trace {
            "" => String::new(),
            trace => format!(",\"traceparent\":{}", text(trace)),
        };
        format!(
            "{{\"id\":\"{}\",\"index\":{},\"n\":{},\"time\":{},\"event\":\"{}\",\"agent\":{}{trace},\"data\":{}}}",
            self.cursor,
            self.cursor.index,
            self.cursor.n,
            self.time,
            self.name(),
            text(&self.agent),
            self.data
        )
    }
}

/// Why a listener ended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Silence {
    /// The events after the cursor are no longer kept.
    #[error(
        "events after {cursor} are no longer kept, the oldest index is {floor}; read the state and listen from there"
    )]
    Gone {
        /// The position of the listener.
        cursor: Cursor,
        /// The oldest index that is kept.
        floor: u64,
    },
    /// The node is stopping. Listen again from the cursor after it has restarted.
    #[error("the node is stopping; listen again from {0}")]
    Stopped(Cursor),
    /// The event log cannot be read, or the listener's token has ended.
    #[error("{0}")]
    Fault(Fault),
}
