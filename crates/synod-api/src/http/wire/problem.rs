//! Error responses: the table of codes and statuses, and problem details (RFC 9457).
//!
//! Programs should check `code`, which comes from the fixed list of refusals and faults. The status is for HTTP software in between.
//! The HTTP server itself may use a more specific status (405, 413, 415, 421); the code still comes from the list.
//!
//! `next` says what to do: it is the part of the text after the last `; `.
//! Problems never contain internals such as paths, addresses or causes of faults.

use super::body::Body;
use hyper::header::{
    ALLOW, CONNECTION, CONTENT_TYPE, HeaderName, HeaderValue, RETRY_AFTER, WWW_AUTHENTICATE,
};
use hyper::{Response, StatusCode};
use std::borrow::Cow;
use std::fmt::Write;
use std::time::Duration;
use synod_core::refusal::{Reason, Refusal};
use synod_node::node::{AskError, Fault};
use tokio::io::{AsyncReadExt, AsyncWriteExt};
use tokio::net::TcpStream;

/// How long to keep a rejected connection open, so that its client can read the response.
const READ: Duration = Duration::from_millis(500);
/// The longest text of a problem, in bytes.
const DETAIL_MAX: usize = 32 << 10;
/// The index that a response reflects.
pub const INDEX: HeaderName = HeaderName::from_static("synod-index");

/// One row of the table: code, status and title.
pub struct Row {
    /// The code for programs.
    pub code: &'static str,
    /// The HTTP status.
    pub status: u16,
    /// A short description of the code.
    pub title: &'static str,
}

/// All codes with their statuses: first the refusals in the order of their codes, then the faults.
pub const TABLE: [Row; 14] = [
    Row { code: "invalid", status: 400, title: "invalid request" },
    Row { code: "unauthenticated", status: 401, title: "missing or unknown credential" },
    Row { code: "denied", status: 403, title: "not allowed with this credential" },
    Row { code: "not_found", status: 404, title: "not found" },
    Row { code: "conflict", status: 409, title: "conflict with the current state" },
    Row { code: "held", status: 423, title: "held by another agent" },
    Row { code: "stale", status: 412, title: "no longer held by the caller" },
    Row { code: "expired", status: 410, title: "too old to determine the outcome" },
    Row { code: "gone", status: 410, title: "no longer kept" },
    Row { code: "exhausted", status: 429, title: "a quota of the space is used up" },
    Row { code: "unsupported", status: 422, title: "not supported" },
    Row { code: "unavailable", status: 503, title: "the node cannot serve the request now" },
    Row { code: "overloaded", status: 503, title: "the node is overloaded" },
    Row { code: "unknown", status: 504, title: "unknown outcome" },
];

/// The row of a code.
pub fn row(code: &str) -> &'static Row {
    TABLE.iter().find(|row| row.code == code).unwrap_or(&TABLE[0])
}

/// An error response.
#[derive(Debug)]
pub struct Problem {
    status: StatusCode,
    code: &'static str,
    detail: Cow<'static, str>,
    details: Details,
}

/// Optional members of a problem.
#[derive(Debug, Default)]
pub struct Details {
    /// The case of the code.
    pub reason: Option<Reason>,
    /// When to retry, in milliseconds from now.
    pub retry_after_ms: Option<u64>,
    /// The node lacks memory or disk space. Running work waits until that has passed.
    pub shortage: bool,
    /// The current holder.
    pub holder: Option<Box<str>>,
    /// The current revision.
    pub revision: Option<u64>,
    /// The current value as JSON.
    pub current: Option<String>,
    /// The index at which it was refused.
    pub index: Option<u64>,
    /// The allowed methods.
    pub allow: Option<&'static str>,
    /// Whether to close the connection.
    pub close: bool,
}

/// A boxed problem, which keeps `Result` small.
pub type No = Box<Problem>;

impl Problem {
    /// A problem with a status of its own.
    #[cold]
    pub fn new(status: u16, code: &'static str, detail: impl Into<Cow<'static, str>>) -> No {
        let status = StatusCode::from_u16(status).unwrap_or(StatusCode::INTERNAL_SERVER_ERROR);
        let mut detail = detail.into();
        // It may quote the request.
        if detail.len() > DETAIL_MAX {
            detail = format!("{detail:.1000}…").into();
        }
        Box::new(Problem { status, code, detail, details: Details::default() })
    }

    /// Its HTTP status.
    pub fn status(&self) -> StatusCode {
        self.status
    }

    /// Its text.
    pub fn detail(&self) -> &str {
        &self.detail
    }

    /// A problem with the status of its code.
    #[cold]
    pub fn of(code: &'static str, detail: impl Into<Cow<'static, str>>) -> No {
        Problem::new(row(code).status, code, detail)
    }

    /// An unknown parameter. `of` names what does not accept it, and may add what to do.
    #[cold]
    pub fn unknown_parameter(parameter: &str, of: &str) -> No {
        invalid(format!("unknown parameter `{}` of {of}", parameter.escape_debug()))
    }

    /// The problem for a refusal.
    #[cold]
    pub fn refused(refusal: Refusal, current: Option<String>, index: Option<u64>) -> No {
        let mut problem = Problem::of(refusal.code.word(), refusal.text);
        problem.details = Details {
            reason: refusal.reason,
            retry_after_ms: refusal.retry_after_ms,
            holder: refusal.holder,
            revision: refusal.revision,
            current: current.or_else(|| refusal.number.map(|number| number.to_string())),
            index,
            ..Details::default()
        };
        problem
    }

    /// The same for a caller from outside, who learns nothing of the node's state from it.
    pub fn for_outsider(mut self: Box<Self>) -> No {
        self.detail = match self.code {
            _ if std::mem::take(&mut self.details.shortage) => synod_core::share::USED_UP.into(),
            "overloaded" => synod_core::share::USED_UP.into(),
            "unavailable" => "the service is unavailable; try again later".into(),
            "unknown" => "the outcome is unknown; retry with the same request key".into(),
            _ => return self,
        };
        self
    }

    /// Adds the place of the error to the text.
    pub fn within(mut self: Box<Self>, place: &str) -> No {
        self.detail = format!("{place}: {}", self.detail).into();
        self
    }

    /// Adds the allowed methods.
    pub fn allow(mut self: Box<Self>, methods: &'static str) -> No {
        self.details.allow = Some(methods);
        self
    }

    /// Closes the connection after the response.
    pub fn close(mut self: Box<Self>) -> No {
        self.details.close = true;
        self
    }

    /// Adds when to retry.
    pub fn retry_after(mut self: Box<Self>, ms: u64) -> No {
        self.details.retry_after_ms = Some(ms);
        self
    }

    /// Adds the current value as JSON.
    pub fn current(mut self: Box<Self>, current: String) -> No {
        self.details.current = Some(current);
        self
    }

    /// The code for programs.
    pub fn code(&self) -> &'static str {
        self.code
    }

    /// The problem as JSON.
    pub fn json(&self) -> String {
        let (detail, next) = (&*self.detail, self.next());
        let Details { reason, retry_after_ms, holder, revision, current, index, .. } = &self.details;
        let mut out = String::with_capacity(256);
        let _ = write!(
            out,
            "{{\"type\":\"urn:synod:problem:{code}\",\"title\":\"{title}\",\"status\":{status},\"code\":\"{code}\",\"detail\":{detail}",
            code = self.code,
            title = row(self.code).title,
            status = self.status.as_u16(),
            detail = quoted(detail),
        );
        let mut member = |name: &str, value: Option<String>| {
            if let Some(value) = value {
                let _ = write!(out, ",\"{name}\":{value}");
            }
        };
        member("next", next.map(quoted));
        member("reason", reason.map(|reason| quoted(reason.word())));
        member("retry_after_ms", retry_after_ms.map(|ms| ms.to_string()));
        member("shortage", self.details.shortage.then(|| "true".to_owned()));
        member("holder", holder.as_deref().map(quoted));
        member("revision", revision.map(|n| n.to_string()));
        member("current", current.clone());
        member("index", index.map(|n| n.to_string()));
        out.push('}');
        out
    }

    /// What to do: the text after the last `; `.
    fn next(&self) -> Option<&str> {
        let (_, next) = self.detail.rsplit_once("; ")?;
        Some(next.trim_end_matches('.'))
    }

    /// The problem as a response.
    pub fn response(&self, pretty: bool) -> Response<Body> {
        let mut json = self.json();
        if pretty {
            json = synod_core::json::pretty(&json);
        }
        let mut response = Response::new(Body::full(json));
        *response.status_mut() = self.status;
        let headers = response.headers_mut();
        headers.insert(CONTENT_TYPE, HeaderValue::from_static("application/problem+json"));
        if self.status == StatusCode::UNAUTHORIZED {
            headers.insert(WWW_AUTHENTICATE, HeaderValue::from_static("Bearer realm=\"synod\""));
        }
        if let Some(methods) = self.details.allow {
            headers.insert(ALLOW, HeaderValue::from_static(methods));
        }
        if let Some(ms) = self.details.retry_after_ms {
            headers.insert(RETRY_AFTER, HeaderValue::from(ms.div_ceil(1000).max(1)));
        }
        if let Some(index) = self.details.index {
            headers.insert(INDEX, HeaderValue::from(index));
        }
        if self.details.close {
            headers.insert(CONNECTION, HeaderValue::from_static("close"));
        }
        response
    }
}

/// Sends a problem on a connection that is rejected, and waits until the client has read it, because closing at once could lose the response.
pub async fn last_word(mut socket: TcpStream, problem: No) {
    let (body, status) = (problem.json(), problem.status);
    let retry = problem
        .details
        .retry_after_ms
        .map_or(String::new(), |ms| format!("retry-after: {}\r\n", ms.div_ceil(1000)));
    let response = format!(
        "HTTP/1.1 {status}\r\ncontent-type: application/problem+json\r\n{retry}connection: close\r\ncontent-length: {}\r\n\r\n{body}",
        body.len()
    );
    let _ = tokio::time::timeout(READ, async {
        socket.write_all(response.as_bytes()).await?;
        socket.shutdown().await?;
        let mut rest = [0; 1024];
        while socket.read(&mut rest).await? > 0 {}
        std::io::Result::Ok(())
    })
    .await;
}

impl From<Refusal> for Box<Problem> {
    fn from(refusal: Refusal) -> Self {
        Problem::refused(refusal, None, None)
    }
}

impl From<Fault> for Box<Problem> {
    #[cold]
    fn from(fault: Fault) -> Self {
        let text = fault.to_string();
        let mut problem = match fault {
            Fault::NoSpace(_) => Problem::of("not_found", text),
            Fault::TooLarge { .. } => Problem::new(413, "invalid", text),
            _ => Problem::of(fault.code(), text),
        };
        problem.details.retry_after_ms = fault.retry_after_ms();
        problem.details.shortage =
            matches!(fault, Fault::Full(_) | Fault::Exhausted { .. } | Fault::HolderExhausted(_));
        problem
    }
}

impl From<AskError> for Box<Problem> {
    #[cold]
    fn from(error: AskError) -> Self {
        match error {
            AskError::Refused(refusal) => refusal.into(),
            AskError::Fault(fault) => fault.into(),
        }
    }
}

/// The problem for a malformed request.
#[cold]
pub fn invalid(detail: impl Into<Cow<'static, str>>) -> No {
    Problem::of("invalid", detail)
}

/// The text as a JSON string.
pub fn quoted(text: &str) -> String {
    serde_json::to_string(text).unwrap_or_else(|_| "\"\"".into())
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_core::refusal::Code;

    #[test]
    fn every_refusal_has_its_row_in_order() {
        for (code, row) in Code::ALL.iter().zip(&TABLE) {
            assert_eq!(code.word(), row.code);
        }
        assert!(TABLE[Code::ALL.len()..].iter().all(|row| row.status >= 500), "faults are the server's");
        assert!(TABLE[..Code::ALL.len()].iter().all(|row| row.status < 500), "refusals are by rule");
    }

    #[test]
    fn next_contains_what_to_do() {
        let refusal = synod_core::refusal::held("`deploy` is held; wait for it with `wait_ms`")
            .held_by("heron")
            .retry_after(1500);
        let problem = Problem::refused(refusal, None, Some(7));
        assert_eq!(
            problem.json(),
            "{\"type\":\"urn:synod:problem:held\",\"title\":\"held by another agent\",\"status\":423,\"code\":\"held\",\"detail\":\"`deploy` is held; wait for it with `wait_ms`\",\"next\":\"wait for it with `wait_ms`\",\"retry_after_ms\":1500,\"holder\":\"heron\",\"index\":7}"
        );
        assert_eq!(problem.response(false).headers()["retry-after"], "2");
    }
}
