//! Errors: a refusal by rule, or a fault.

use serde_json::Value;
use std::fmt;

/// Why a call returned no reply.
#[derive(Debug, thiserror::Error)]
pub enum Error {
    /// The node refused the call by a rule. The same call gives the same result until something changes.
    #[error("{0}")]
    Refused(Box<Refusal>),
    /// The node was unable to answer, or could not be reached. No rule was involved.
    #[error(transparent)]
    Fault(#[from] Fault),
}

impl Error {
    /// The refusal's code, such as `held` or `stale`; `None` for a fault.
    pub fn code(&self) -> Option<&str> {
        match self {
            Error::Refused(refusal) => Some(&refusal.code),
            Error::Fault(_) => None,
        }
    }

    /// Whether it is a refusal with this code.
    pub fn is(&self, code: &str) -> bool {
        self.code() == Some(code)
    }
}

/// A no by rule, as the node sent it.
#[derive(Clone, Debug, Default, PartialEq)]
pub struct Refusal {
    /// The code for programs: `invalid`, `unauthenticated`, `denied`, `not_found`, `conflict`, `held`, `stale`, `expired`, `gone`, `exhausted` or `unsupported`.
    pub code: String,
    /// The text for people: what is wrong and what to do.
    pub detail: String,
    /// What to do next, where the node sends it apart from the detail.
    pub next: Option<String>,
    /// When to try again, in milliseconds from now.
    pub retry_after_ms: Option<u64>,
    /// The holder of the resource.
    pub holder: Option<String>,
    /// The current revision.
    pub revision: Option<u64>,
    /// The current value.
    pub current: Option<Value>,
    /// The whole problem document (RFC 9457), as JSON text.
    pub document: String,
}

impl Refusal {
    /// The case of the code, such as `deadlock` for `held`. Most refusals have none, and new reasons may be added.
    pub fn reason(&self) -> Option<String> {
        let document = synod_values::json::outline(&self.document).ok()?;
        document["reason"].as_str().map(str::to_owned)
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}", self.code, self.detail)
    }
}

/// A local failure: the node or the connection did not work. Never a no by rule.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Fault {
    /// The data directory names no running node.
    #[error("no node is running here ({0}); start one with: synod serve")]
    NoNode(String),
    /// The address, the token, the certificate or an argument cannot be used. Trying again does not help.
    #[error("{0}")]
    Setup(String),
    /// An address was given without a token for it. The token of a data directory is sent only to that directory's node.
    #[error("{0}")]
    NoToken(String),
    /// The node cannot be reached, or reports that it cannot work. The call was not carried out.
    #[error("the node is unavailable: {0}; the call was not carried out; check the node with: synod doctor")]
    Unavailable(String),
    /// The node has too many requests. The call was not carried out.
    #[error("the node is overloaded: {0}; the call was not carried out; try again later")]
    Overloaded(String),
    /// The answer was lost and all retries failed. The call may have been carried out.
    #[error(
        "the call may have been carried out, but its answer was lost: {0}; check its effect before you repeat it under a new request key"
    )]
    Unknown(String),
    /// The answer does not follow the protocol of this version.
    #[error("invalid answer: {0}; check the address and the version of the node with: synod doctor")]
    Answer(String),
}

/// Parses JSON of the node.
pub(crate) type Reader = fn(&str) -> serde_json::Result<Value>;

/// The error for a reply that lacks a field.
pub(crate) fn missing(name: &str) -> Error {
    Fault::Answer(format!("the reply has no `{name}`")).into()
}

/// A whole-number field of a reply.
pub(crate) fn number(reply: &Value, name: &str) -> Result<u64, Error> {
    reply[name].as_u64().ok_or_else(|| missing(name))
}

/// Reads a problem document; `None` when the text is something else.
pub(crate) fn problem(text: &str, read: Reader) -> Option<Refusal> {
    let Value::Object(fields) = read(text).ok()? else { return None };
    let word = |name: &str| fields.get(name).and_then(Value::as_str).map(str::to_owned);
    let number = |name: &str| fields.get(name).and_then(Value::as_u64);
    Some(Refusal {
        code: word("code")?,
        detail: word("detail").or_else(|| word("title")).unwrap_or_default(),
        next: word("next"),
        retry_after_ms: number("retry_after_ms"),
        holder: word("holder"),
        revision: number("revision"),
        current: fields.get("current").cloned(),
        document: text.to_owned(),
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    fn problem(text: &str) -> Option<Refusal> {
        super::problem(text, synod_values::json::read)
    }

    #[test]
    fn a_problem_document_becomes_a_refusal() {
        let text = r#"{"type":"about:blank","title":"conflict","status":409,"code":"conflict","detail":"`k` is at revision 9","revision":9,"current":{"a":1}}"#;
        let refusal = problem(text).unwrap();
        assert_eq!((refusal.code.as_str(), refusal.revision), ("conflict", Some(9)));
        assert_eq!(refusal.current, Some(serde_json::json!({"a": 1})));
        assert_eq!(refusal.reason(), None);
        let deadlock = problem(r#"{"code":"held","reason":"deadlock"}"#).unwrap();
        assert_eq!(deadlock.reason().as_deref(), Some("deadlock"));
        assert_eq!(problem("<html>"), None);
        assert_eq!(problem("{}"), None);
    }
}
