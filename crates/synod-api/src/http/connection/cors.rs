//! Cross-origin requests (CORS): lets web pages of chosen origins call the server.
//!
//! ```text
//!   page of https://app.example ──OPTIONS, Origin──▶ which methods and headers are allowed
//!                               ──POST, Origin─────▶ answer, readable by that page
//! ```
//!
//! Off by default. Such a page cannot use the session of the console, so it still needs a token.

use crate::http::wire::body::Body;
use hyper::header::{
    ACCESS_CONTROL_ALLOW_HEADERS, ACCESS_CONTROL_ALLOW_METHODS, ACCESS_CONTROL_ALLOW_ORIGIN,
    ACCESS_CONTROL_EXPOSE_HEADERS, ACCESS_CONTROL_MAX_AGE, HeaderMap, HeaderValue, ORIGIN, VARY,
};
use hyper::{Method, Response, StatusCode};

const METHODS: HeaderValue = HeaderValue::from_static("GET, POST, PUT, PATCH, DELETE");
const HEADERS: HeaderValue = HeaderValue::from_static(
    "authorization, baggage, content-type, idempotency-key, last-event-id, mcp-method, mcp-name, mcp-protocol-version, mcp-session-id, range, synod-agent, synod-if-lock, synod-if-term, synod-min-index, synod-parent, synod-sequence, synod-task, synod-timeout-ms, traceparent, tracestate, upload-complete, upload-offset",
);
const EXPOSED: HeaderValue =
    HeaderValue::from_static("mcp-session-id, retry-after, synod-index, synod-repeated");
/// How long a browser may remember the answer to `OPTIONS`, in seconds.
const REMEMBERED: HeaderValue = HeaderValue::from_static("600");

/// The origins whose pages may call the server.
#[derive(Clone, Debug, Default)]
pub struct Origins(Vec<String>);

impl Origins {
    /// Reads origins such as `https://app.example`. An error says what is wrong.
    pub fn new(origins: &[String]) -> Result<Self, String> {
        let is_origin = |origin: &str| {
            let host = origin.strip_prefix("https://").or_else(|| origin.strip_prefix("http://"));
            host.is_some_and(|host| !host.is_empty() && !host.contains(['/', '*', '?', '#', '@', ' ', ',']))
        };
        match origins.iter().find(|origin| !is_origin(origin)) {
            None => Ok(Origins(origins.iter().map(|origin| origin.to_ascii_lowercase()).collect())),
            Some(wrong) => Err(format!(
                "--allow-origin takes a scheme and a host, such as https://app.example, not `{wrong}`; repeat it for several"
            )),
        }
    }

    /// The `Origin` of a request, if pages of that origin may call the server.
    pub fn allowed<'h>(&self, headers: &'h HeaderMap) -> Option<&'h HeaderValue> {
        let origin = headers.get(ORIGIN)?;
        let is_same = |own: &String| origin.as_bytes().eq_ignore_ascii_case(own.as_bytes());
        self.0.iter().any(is_same).then_some(origin)
    }
}

/// The answer to `OPTIONS`, with which a browser asks before it sends a request of a page.
pub fn preflight(method: &Method) -> Option<Response<Body>> {
    if method != Method::OPTIONS {
        return None;
    }
    let mut response = Response::new(Body::empty());
    *response.status_mut() = StatusCode::NO_CONTENT;
    let headers = response.headers_mut();
    headers.insert(ACCESS_CONTROL_ALLOW_METHODS, METHODS);
    headers.insert(ACCESS_CONTROL_ALLOW_HEADERS, HEADERS);
    headers.insert(ACCESS_CONTROL_MAX_AGE, REMEMBERED);
    Some(response)
}

/// Lets the page that sent the request read the response.
pub fn expose(headers: &mut HeaderMap, origin: HeaderValue) {
    headers.insert(ACCESS_CONTROL_ALLOW_ORIGIN, origin);
    headers.insert(ACCESS_CONTROL_EXPOSE_HEADERS, EXPOSED);
    headers.append(VARY, HeaderValue::from_static("origin"));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_whole_origins_are_accepted() {
        let read = |origin: &str| Origins::new(&[origin.to_owned()]);
        for right in ["https://app.example", "http://localhost:5173", "http://127.0.0.1"] {
            assert!(read(right).is_ok(), "{right}");
        }
        for wrong in ["*", "app.example", "https://", "https://app.example/", "https://*.example", "null"] {
            assert!(read(wrong).unwrap_err().contains("such as"), "{wrong}");
        }
    }
}
