//! Errors of tools: their text ends with the next call to make.
//!
//! ```text
//!   refusal of the node ─┐
//!   fault               ─┼─▶ code: what failed; what to call next
//!   invalid arguments   ─┘
//! ```
//!
//! The node's advice names commands of the command line, which a model does not have.
//! So it is cut off, and a tool or the table in [`ToolError::from_tool`] names a call instead.

use synod_client::{Error, Fault};
use synod_core::refusal::Reason;

/// An error: its code, what failed, and what to call next.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ToolError {
    /// The code of a refusal or a fault.
    pub code: String,
    /// The case of the code, if the node names one that this version knows.
    pub reason: Option<Reason>,
    /// What failed, without advice.
    pub what: String,
    /// What to call next; `None`: take it from the table.
    pub next: Option<Box<str>>,
    /// When to try again, in milliseconds.
    pub retry_after_ms: Option<u64>,
    /// The current revision or offset where the node reports one; negative if there is none.
    pub current: Option<i64>,
    /// The newest revision or version of what has changed.
    pub revision: Option<u64>,
}

impl std::fmt::Display for ToolError {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}: {}", self.code, self.what)?;
        match &self.next {
            Some(next) => write!(f, "; {next}"),
            None => Ok(()),
        }
    }
}

impl ToolError {
    /// An error with this code; what follows the last `; ` of the text is the advice.
    pub fn new(code: &str, text: impl Into<String>) -> ToolError {
        let text = text.into();
        match text.rsplit_once("; ") {
            Some((what, next)) => ToolError::bare(code, what.to_owned()).then(next),
            None => ToolError::bare(code, text),
        }
    }

    /// An error without advice, whatever its text contains.
    pub(crate) fn bare(code: &str, what: String) -> ToolError {
        ToolError {
            code: code.into(),
            reason: None,
            what,
            next: None,
            retry_after_ms: None,
            current: None,
            revision: None,
        }
    }

    /// An error with the code `invalid`.
    pub fn invalid(text: impl Into<String>) -> ToolError {
        ToolError::new("invalid", text)
    }

    /// Replaces the advice.
    pub fn then(mut self, next: impl Into<String>) -> ToolError {
        self.next = Some(next.into().into_boxed_str());
        self
    }

    /// Replaces the advice if the error has this code, and is not about a person's yes.
    pub fn then_if(self, code: &str, next: impl Into<String>) -> ToolError {
        let is_protected =
            matches!(self.reason, Some(Reason::NeedsApproval | Reason::CannotDefer | Reason::AwaitsApproval));
        if self.code == code && !is_protected { self.then(next) } else { self }
    }

    /// Adds the usual advice for the code unless the error has its own; `tool` is the tool that failed.
    pub fn from_tool(mut self, tool: &str) -> ToolError {
        let wait = self.retry_after_ms.map_or(5, |ms| ms.div_ceil(1000).clamp(1, 50));
        let usual = || match self.code.as_str() {
            "invalid" => format!("correct this and call {tool} again"),
            "unauthenticated" => "ask a person for a new token, then call join {}".into(),
            "denied" => "ask a person for the missing right, then call join {}".into(),
            "not_found" => "call why {\"about\":\"me\"} to see what there is".into(),
            "conflict" => format!("read the current state, then call {tool} again"),
            "held" | "exhausted" => format!("call wait {{\"seconds\":{wait}}}, then {tool} again"),
            "stale" => "stop working on it and call next_work {}".into(),
            "gone" | "expired" => "call why {\"about\":\"me\"} to see what you hold".into(),
            "unsupported" => "call why {\"about\":\"me\"} and do it another way".into(),
            "unknown" => {
                format!(
                    "call why {{\"about\":\"me\"}} to check whether it was done, before you call {tool} again"
                )
            }
            "unavailable" => format!(
                "nothing was changed: call {tool} again in a few seconds, and if this continues, ask a person to start the node"
            ),
            _ => format!("nothing was changed: call {tool} again in a few seconds"),
        };
        self.next.get_or_insert_with(|| usual().into());
        self
    }
}

impl From<Error> for ToolError {
    fn from(error: Error) -> ToolError {
        match error {
            Error::Refused(refusal) => {
                // The last event of a stream has no `next`.
                let last = refusal.detail.rsplit("; ").next().filter(|_| refusal.code == "unauthenticated");
                let cut = refusal.next.as_deref().or(last).and_then(|next| {
                    refusal.detail.trim_end_matches('.').strip_suffix(next)?.strip_suffix("; ")
                });
                let reason = refusal
                    .reason()
                    .and_then(|word| Reason::ALL.iter().copied().find(|known| known.word() == word));
                let (what, next) = match reason.and_then(about_people) {
                    Some((true, next)) => (&*refusal.detail, Some(next.into())),
                    other => (cut.unwrap_or(&refusal.detail), other.map(|(_, next)| next.into())),
                };
                ToolError {
                    reason,
                    what: crate::quote::plain(what),
                    next,
                    retry_after_ms: refusal.retry_after_ms,
                    current: refusal.current.as_ref().and_then(serde_json::Value::as_i64),
                    revision: refusal.revision,
                    code: refusal.code,
                }
            }
            Error::Fault(fault) => ToolError::from(fault),
        }
    }
}

/// For a refusal that people decide about: whether the end of its text is news and not advice, and what to call next.
fn about_people(reason: Reason) -> Option<(bool, &'static str)> {
    Some(match reason {
        Reason::Declined => (true, "do not repeat it: call next_work {}"),
        Reason::PersonAsked => (true, "call wait {\"seconds\":50} before you repeat it"),
        Reason::CannotDefer => {
            (false, "no person has been asked yet: call it again without `wait_s`, `if_lock` and `if_term`")
        }
        Reason::AwaitsApproval => (true, "do not repeat it: call wait {\"for\":[\"mail\"]} for the outcome"),
        _ => return None,
    })
}

impl From<Fault> for ToolError {
    fn from(fault: Fault) -> ToolError {
        let (code, what) = match fault {
            Fault::Overloaded(why) => ("overloaded", format!("the node is overloaded ({why})")),
            Fault::Unknown(why) => {
                ("unknown", format!("the response was lost; the call may have been carried out ({why})"))
            }
            Fault::Unavailable(why) => ("unavailable", format!("the node is unavailable ({why})")),
            Fault::NoNode(why) => ("unavailable", format!("no node is running ({why})")),
            fault => ("unavailable", fault.to_string()),
        };
        ToolError::bare(code, what)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_error_ends_with_a_call() {
        for code in [
            "invalid",
            "unauthenticated",
            "denied",
            "not_found",
            "conflict",
            "held",
            "stale",
            "expired",
            "gone",
            "exhausted",
            "unsupported",
            "unavailable",
            "overloaded",
            "unknown",
        ] {
            let text = ToolError::new(code, "it failed").from_tool("done").to_string();
            assert!(text.starts_with(&format!("{code}: it failed; ")) && text.contains("call "), "{text}");
        }
    }

    #[test]
    fn advice_for_the_command_line_is_replaced() {
        let refusal = synod_client::Refusal {
            code: "stale".into(),
            detail: "task 42 is not yours to finish; claim again".into(),
            next: Some("claim again".into()),
            ..Default::default()
        };
        let error = ToolError::from(Error::Refused(Box::new(refusal))).from_tool("done");
        assert_eq!(
            error.to_string(),
            "stale: task 42 is not yours to finish; stop working on it and call next_work {}"
        );
    }
}
