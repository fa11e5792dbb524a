//! Faults: what this node could not do at the moment.
//!
//! A fault is local and never replicated; the same request may succeed later or on another node.
//! A decision of the fold is a refusal and defined in `synod-core`.

use std::io;
use std::io::ErrorKind;
use std::path::PathBuf;
use synod_core::refusal::Refusal;

/// Why the node did not carry out a request.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Fault {
    /// The node is stopping, or cannot serve this space. The request had no effect.
    #[error("{0}")]
    Unavailable(String),
    /// Too many requests at once. The request had no effect.
    #[error("too many requests are waiting; retry in {retry_after_ms} ms")]
    Overloaded {
        /// When to retry, in milliseconds from now.
        retry_after_ms: u64,
    },
    /// The caller's deadline passed before the request was written to the log. The request had no effect.
    #[error("the deadline passed before the request was written; it had no effect, retry")]
    Deadline,
    /// The node ended before it knew the outcome.
    #[error("the outcome is unknown; look it up by request key, or retry with the same key")]
    Unknown,
    /// Too few members of a council answered. The request may still be carried out.
    #[error("the outcome is unknown: {0}")]
    Undecided(String),
    /// The disk is full: new work is refused, finishing and heartbeats still work. The request had no effect.
    #[error("{0}")]
    Full(String),
    /// Memory is used up: commands that would store more are refused, others still work. The request had no effect.
    #[error(
        "out of memory: the node needs {used} MiB including a checkpoint and may use {allowed} MiB; finish or delete something, or raise the container's limit or --memory"
    )]
    Exhausted {
        /// Memory needed, in MiB.
        used: u64,
        /// Memory allowed, in MiB.
        allowed: u64,
    },
    /// The same for another holder of a placed space, with its address.
    #[error(
        "out of memory on the member at {0}; finish or delete something, raise its limit, or add a machine"
    )]
    HolderExhausted(String),
    /// A caller from outside has used up its share of the node. The request had no effect.
    #[error("{}", synod_core::share::USED_UP)]
    NoShare,
    /// A payload exceeds the limit of the space, or the request exceeds the limit of the log. The request had no effect.
    #[error(
        "too large: {bytes} bytes, the limit is {max}; store large data with `synod blob put FILE` and send its name"
    )]
    TooLarge {
        /// Its size in bytes.
        bytes: usize,
        /// The limit in bytes.
        max: usize,
    },
    /// The caller's token is not valid, or has ended during the request. The text is the same for an unknown token, so that guessing reveals nothing.
    #[error("the token has ended or is unknown; ask a person for a new one")]
    Unauthenticated,
    /// No space has this name.
    #[error(
        "no space named `{0}`; its first command creates it, for example a push; or choose another with --space"
    )]
    NoSpace(String),
}

impl Fault {
    /// The code for programs: `unavailable`, `overloaded`, `exhausted`, `unauthenticated` or `unknown`.
    pub fn code(&self) -> &'static str {
        match self {
            Fault::Unavailable(_) | Fault::Full(_) | Fault::NoSpace(_) | Fault::TooLarge { .. } => {
                "unavailable"
            }
            Fault::HolderExhausted(_) | Fault::Exhausted { .. } | Fault::NoShare => "exhausted",
            Fault::Unauthenticated => "unauthenticated",
            Fault::Overloaded { .. } | Fault::Deadline => "overloaded",
            Fault::Unknown | Fault::Undecided(_) => "unknown",
        }
    }

    /// When to retry, if known.
    pub fn retry_after_ms(&self) -> Option<u64> {
        match self {
            Fault::Overloaded { retry_after_ms } => Some(*retry_after_ms),
            Fault::Full(_) | Fault::Exhausted { .. } | Fault::HolderExhausted(_) | Fault::NoShare => {
                Some(1_000)
            }
            _ => None,
        }
    }
}

/// Why a query failed, or a command was not submitted.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum AskError {
    /// Refused by a rule.
    #[error("{0}")]
    Refused(Refusal),
    /// This node could not answer.
    #[error("{0}")]
    Fault(Fault),
}

impl From<Refusal> for AskError {
    fn from(refusal: Refusal) -> AskError {
        AskError::Refused(refusal)
    }
}

impl From<Fault> for AskError {
    fn from(fault: Fault) -> Self {
        AskError::Fault(fault)
    }
}

/// Why background work on the files of a space was not done.
#[derive(Debug)]
pub(crate) enum Trouble {
    /// The node is stopping or the log is closed; the work continues after the next start.
    Over,
    /// An error message; the work is tried again.
    Later(String),
    /// The same for a damaged segment.
    Damaged(String),
}

impl Trouble {
    /// An error after which the work is tried again.
    pub fn later(error: impl ToString) -> Trouble {
        Trouble::Later(error.to_string())
    }
}

impl From<synod_log::Fault> for Trouble {
    fn from(fault: synod_log::Fault) -> Trouble {
        match fault {
            synod_log::Fault::Closed => Trouble::Over,
            fault @ synod_log::Fault::Damaged { .. } => Trouble::Damaged(fault.to_string()),
            fault => Trouble::later(fault),
        }
    }
}

/// Why a node could not start. No data was changed.
#[derive(Debug, thiserror::Error)]
pub enum StartError {
    /// Another process uses the data directory.
    #[error("data directory {} is in use by another node ({holder}); stop it with `synod stop`, or choose another --data", dir.display())]
    Locked {
        /// The data directory.
        dir: PathBuf,
        /// What the other process wrote into the lock file.
        holder: String,
    },
    /// The operating system reported an error.
    #[error("could not {doing} {}: {source}", path.display())]
    Io {
        /// The operation, as a verb.
        doing: &'static str,
        /// Its path.
        path: PathBuf,
        /// The system's error.
        source: std::io::Error,
    },
    /// The log could not be opened.
    #[error("space `{space}`: {source}")]
    Log {
        /// The space.
        space: String,
        /// The error of its log.
        source: synod_log::Fault,
    },
    /// This binary cannot fold the log: it is older, newer, or another history.
    #[error("space `{space}`: {what}")]
    Fold {
        /// The space.
        space: String,
        /// The error of the fold.
        what: String,
    },
    /// The owner's token is missing or unreadable.
    #[error("{0}")]
    Token(String),
    /// The space could not be opened when the node started.
    #[error("{0}")]
    NotServed(String),
    /// The node cannot afford a new space.
    #[error("{0}")]
    NoRoom(String),
    /// Not a valid name for a space.
    #[error(
        "`{0}` is not a valid space name; use 1 to 64 of a-z, 0-9, `-`, `_` and `.`, starting with a letter or digit"
    )]
    Name(String),
}

impl StartError {
    /// The reason without paths, for callers of the API.
    pub fn brief(&self) -> &'static str {
        match self {
            StartError::Log { source: synod_log::Fault::Damaged { .. }, .. } => "its log is damaged",
            StartError::Fold { .. } => "its files do not belong together, or it cannot be folded",
            StartError::NoRoom(_) => "the node has no room for another space",
            _ => "its files cannot be opened",
        }
    }

    /// Wraps an operating-system error with the operation that failed.
    pub fn io(doing: &'static str, path: impl Into<PathBuf>) -> impl FnOnce(std::io::Error) -> StartError {
        let path = path.into();
        move |source| StartError::Io { doing, path, source }
    }
}

/// The message of a panic.
pub fn panic_text(panic: &(dyn std::any::Any + Send)) -> String {
    let text = panic.downcast_ref::<&str>().map(|text| (*text).to_owned());
    text.or_else(|| panic.downcast_ref::<String>().cloned()).unwrap_or_else(|| "no message".to_owned())
}

/// An error that the operator has to correct.
pub(crate) fn refused(why: impl Into<String>) -> io::Error {
    io::Error::new(ErrorKind::InvalidInput, why.into())
}
