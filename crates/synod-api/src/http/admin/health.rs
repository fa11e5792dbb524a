//! `/healthz`, `/readyz` and the page at `/`.
//!
//! They read counters and never involve a loop.
//! All of them answer without a token, but then without names of spaces, paths or versions.

use crate::http::wire::body::Body;
use crate::http::wire::problem::{Problem, quoted};
use crate::http::wire::to_wire::json;
use hyper::header::{CONTENT_TYPE, HeaderValue};
use hyper::{Response, StatusCode};
use synod_node::node::NodeStatus;

/// The page at `/`.
pub fn home() -> Response<Body> {
    text(concat!(
        "This is a Synod node: coordination for multi-agent systems.\n\n",
        "  /console/       web console; sign in with: synod open\n",
        "  /openapi.json   all commands and queries\n",
        "  /readyz         readiness\n",
        "  /metrics        metrics for Prometheus\n\n",
        "Try: synod status\n",
        "Or:  curl -H \"Authorization: Bearer $(cat DIR/token)\" --json '{\"queue\":\"q\",\"body\":{\"n\":1}}' http://127.0.0.1:7171/v1/default/queue/push\n",
    ))
}

/// Plain text, with status 200.
pub fn text(body: impl Into<bytes::Bytes>) -> Response<Body> {
    let mut response = Response::new(Body::full(body));
    response.headers_mut().insert(CONTENT_TYPE, HeaderValue::from_static("text/plain; charset=utf-8"));
    response
}

/// Readiness, the problems that need an operator, and the expiry of the certificate. If the node is not ready, the answer is also a problem document.
pub fn readyz(status: &NodeStatus, certified_until: Option<u64>) -> Response<Body> {
    let reasons: Vec<String> = status.degraded.iter().map(|reason| quoted(reason)).collect();
    let reasons = reasons.join(",");
    let mut more = certified_until.map_or(String::new(), |ms| format!(",\"certified_until\":{ms}"));
    // All spaces share the memory, and mostly the disk.
    if let Some(space) =
        status.spaces.iter().filter(|it| !it.warnings.is_empty()).max_by_key(|it| it.warnings.len())
    {
        more += &format!(",\"warnings\":{}", serde_json::json!(space.warnings));
    }
    if status.ready {
        return json(Body::full(format!("{{\"ready\":true,\"degraded\":[{reasons}]{more}}}\n")));
    }
    let detail = if status.degraded.is_empty() {
        "the node is stopping".to_owned()
    } else {
        status.degraded.join(" · ")
    };
    let problem = Problem::of("unavailable", detail).json();
    let problem = problem.strip_suffix('}').unwrap_or(&problem);
    let mut response =
        json(Body::full(format!("{problem},\"ready\":false,\"degraded\":[{reasons}]{more}}}\n")));
    *response.status_mut() = StatusCode::SERVICE_UNAVAILABLE;
    response
}
