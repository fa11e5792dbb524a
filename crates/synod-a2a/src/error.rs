//! The errors of JSON-RPC and A2A, and those that follow from a refusal of the node.

use serde_json::value::RawValue;
use serde_json::{Value, json};
use synod_client::{Error, Fault};

pub(crate) const TASK_NOT_FOUND: i64 = -32001;
pub(crate) const UNSUPPORTED: i64 = -32004;

/// An error response.
#[derive(Clone, Debug)]
pub struct RpcError {
    code: i64,
    /// The reason for `ErrorInfo`, which the errors of A2A itself have.
    reason: Option<&'static str>,
    message: String,
    /// The HTTP status: 200, unless software between client and agent has to act on it.
    pub status: u16,
    /// When to try again, in milliseconds from now.
    pub retry_after_ms: Option<u64>,
}

impl RpcError {
    fn new(code: i64, reason: Option<&'static str>, message: impl Into<String>) -> RpcError {
        RpcError { code, reason, message: message.into(), status: 200, retry_after_ms: None }
    }

    /// The same with this HTTP status.
    pub fn with_status(self, status: u16) -> RpcError {
        RpcError { status, ..self }
    }

    pub(crate) fn parse(message: impl Into<String>) -> RpcError {
        RpcError::new(-32700, None, message)
    }

    /// The body is no request of JSON-RPC, or is too large.
    pub fn request(message: impl Into<String>) -> RpcError {
        RpcError::new(-32600, None, message)
    }

    pub(crate) fn method(message: impl Into<String>) -> RpcError {
        RpcError::new(-32601, None, message)
    }

    pub(crate) fn params(message: impl Into<String>) -> RpcError {
        RpcError::new(-32602, None, message)
    }

    /// The same for a task that does not exist, and for one of another caller.
    pub(crate) fn no_task() -> RpcError {
        let message = "you have no such task; ended tasks are deleted after a time";
        RpcError::new(TASK_NOT_FOUND, Some("TASK_NOT_FOUND"), message)
    }

    pub(crate) fn no_hook() -> RpcError {
        RpcError::new(TASK_NOT_FOUND, Some("TASK_NOT_FOUND"), "the task has no such push configuration")
    }

    pub(crate) fn not_cancelable() -> RpcError {
        RpcError::new(-32002, Some("TASK_NOT_CANCELABLE"), "the task has ended already")
    }

    pub(crate) fn no_push() -> RpcError {
        let message = "this agent sends no push notifications; subscribe to the task instead";
        RpcError::new(-32003, Some("PUSH_NOTIFICATION_NOT_SUPPORTED"), message)
    }

    pub(crate) fn unsupported(message: impl Into<String>) -> RpcError {
        RpcError::new(UNSUPPORTED, Some("UNSUPPORTED_OPERATION"), message)
    }

    pub(crate) fn version() -> RpcError {
        let message = "this version of A2A is not supported; send `A2A-Version: 1.0`, or 0.3";
        RpcError::new(-32009, Some("VERSION_NOT_SUPPORTED"), message)
    }

    pub(crate) fn content_type(message: String) -> RpcError {
        RpcError::new(-32005, Some("CONTENT_TYPE_NOT_SUPPORTED"), message)
    }

    /// The caller has used up its share of the node.
    pub fn busy() -> RpcError {
        let error = RpcError::new(-32000, None, synod_values::share::USED_UP).with_status(429);
        RpcError { retry_after_ms: Some(1_000), ..error }
    }

    pub(crate) fn unavailable(message: &str) -> RpcError {
        RpcError { retry_after_ms: Some(1_000), ..RpcError::new(-32603, None, message).with_status(503) }
    }

    /// The response to the request with this id.
    pub(crate) fn response(&self, id: &RawValue) -> String {
        let mut error = json!({"code": self.code, "message": self.message});
        if let Some(reason) = self.reason {
            let kind = "type.googleapis.com/google.rpc.ErrorInfo";
            error["data"] = json!([{"@type": kind, "reason": reason, "domain": "a2a-protocol.org"}]);
        }
        format!(r#"{{"error":{error},"id":{id},"jsonrpc":"2.0"}}"#)
    }
}

impl From<Error> for RpcError {
    fn from(error: Error) -> RpcError {
        let refusal = match error {
            Error::Refused(refusal) => *refusal,
            // Its text may name files and addresses.
            Error::Fault(Fault::Unknown(_)) => {
                return RpcError::unavailable("the outcome is unknown; send the same message again");
            }
            Error::Fault(_) => return RpcError::unavailable("the agent is unavailable; try again later"),
        };
        let status = match &*refusal.code {
            "not_found" | "gone" => return RpcError::no_task(),
            // The node's advice is for its own command line.
            "invalid" if is_too_large(&refusal.document) => {
                let what = refusal.detail.split(';').next().unwrap_or_default();
                return RpcError::params(format!("{what}; send large content as a URL"));
            }
            "invalid" => return RpcError::params(refusal.detail),
            "conflict" | "unsupported" => return RpcError::unsupported(refusal.detail),
            "unauthenticated" => 401,
            "held" | "exhausted" => 429,
            _ => 403,
        };
        let error = RpcError::new(-32000, None, refusal.detail).with_status(status);
        RpcError { retry_after_ms: refusal.retry_after_ms.or((status == 429).then_some(1_000)), ..error }
    }
}

fn is_too_large(problem: &str) -> bool {
    serde_json::from_str::<Value>(problem).is_ok_and(|problem| problem["status"] == 413)
}
