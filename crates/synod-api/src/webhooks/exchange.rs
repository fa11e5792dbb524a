//! One request and one answer, on its own connection.
//!
//! Redirects are not followed, connections are not reused, and cookies are not stored.
//! A successful answer counts unless it breaks off. Its body is ignored, and not read beyond a limit.

use super::connect::{Trouble, proxy};
use http_body_util::{BodyExt, Full};
use hyper::body::{Body, Bytes, Incoming};
use hyper::client::conn::http1;
use hyper::header::{CONNECTION, HOST, HeaderMap, RETRY_AFTER, USER_AGENT};
use hyper::{Method, Request, StatusCode, Uri};
use percent_encoding::{AsciiSet, CONTROLS, utf8_percent_encode};
use std::error::Error;
use std::time::SystemTime;
use synod_core::endpoint::Endpoint;
use synod_node::support::line::Line;

/// Maximum size of an answer's status line and headers in bytes.
const HEAD_MAX: usize = 32 << 10;

/// The answer of an endpoint.
#[derive(Debug)]
pub struct Answer {
    pub status: StatusCode,
    /// The delay that it asked for.
    pub retry_after_ms: Option<u64>,
}

/// Posts a payload. The caller limits the time.
pub async fn post(
    line: Line,
    endpoint: &Endpoint<'_>,
    mut headers: Vec<(&'static str, String)>,
    body: String,
    answer_max: usize,
) -> Result<Answer, Trouble> {
    let handshake = http1::Builder::new().max_buf_size(HEAD_MAX).handshake(line).await;
    let (mut sender, connection) = handshake.map_err(|error| said(&error))?;
    let mut uri = target(endpoint).to_string();
    if let Some(proxy) = proxy(endpoint).filter(|_| !endpoint.secure) {
        uri = format!("http://{}{uri}", endpoint.authority);
        headers.extend(
            proxy.authorization().and_then(|it| Some(("proxy-authorization", it.to_str().ok()?.into()))),
        );
    }
    let request = Request::builder()
        .method(Method::POST)
        .uri(uri)
        .header(HOST, endpoint.authority)
        .header(USER_AGENT, concat!("synod/", env!("CARGO_PKG_VERSION")))
        .header(CONNECTION, "close");
    let request = (headers.into_iter().fold(request, |request, (name, value)| request.header(name, value)))
        .body(Full::new(Bytes::from(body)))
        .map_err(|error| error.to_string())?;
    let asked = async {
        let response = sender.send_request(request).await.map_err(|error| said(&error))?;
        let status = response.status();
        let retry_after_ms = retry_after(response.headers(), SystemTime::now());
        // For an error the status is enough. A success counts only if the answer is complete, because a proxy may have failed midway.
        if status.is_success() {
            whole(response.into_body(), answer_max).await?;
        }
        Ok::<_, Trouble>(Answer { status, retry_after_ms })
    };
    // Drive the connection here. If it closes first, the buffered answer can still be read.
    let mut asked = std::pin::pin!(asked);
    tokio::select! {
        answer = &mut asked => return answer,
        _ = connection => {}
    }
    asked.await
}

/// The path and query of the request, with characters that are not allowed there percent-encoded.
fn target(endpoint: &Endpoint<'_>) -> Uri {
    let target = if endpoint.target.is_empty() { "/" } else { endpoint.target };
    let encoded = || utf8_percent_encode(target, UNFIT).to_string();
    target.parse().or_else(|_| encoded().parse()).unwrap_or_default()
}

/// Characters that are not allowed in a request target.
const UNFIT: &AsciiSet =
    &CONTROLS.add(b' ').add(b'"').add(b'<').add(b'>').add(b'`').add(b'{').add(b'}').add(b'^').add(b'|');

/// Reads a body to its end or to `most` bytes, and discards it.
async fn whole(mut body: Incoming, most: usize) -> Result<(), String> {
    let mut left = most;
    while !body.is_end_stream() {
        let Some(frame) = body.frame().await else { break };
        let frame = frame.map_err(|_| "the answer broke off".to_owned())?;
        let bytes = frame.data_ref().map_or(0, Bytes::len);
        let Some(less) = left.checked_sub(bytes) else { break };
        left = less;
    }
    Ok(())
}

/// The delay in `Retry-After`: seconds or a date.
fn retry_after(headers: &HeaderMap, now: SystemTime) -> Option<u64> {
    let text = headers.get(RETRY_AFTER)?.to_str().ok()?.trim();
    if text.bytes().all(|byte| byte.is_ascii_digit()) {
        return Some(text.parse::<u64>().ok()?.saturating_mul(1000).min(synod_core::ids::NUMBER_MAX));
    }
    let at = httpdate::parse_http_date(text).ok()?;
    Some(at.duration_since(now).map_or(0, |span| span.as_millis() as u64))
}

/// The text of an error with its cause.
fn said(error: &hyper::Error) -> String {
    if error.is_incomplete_message() {
        return "the connection closed without a whole answer".to_owned();
    }
    match error.source() {
        Some(source) => format!("{error}: {source}"),
        None => error.to_string(),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::time::{Duration, UNIX_EPOCH};

    #[test]
    fn every_valid_endpoint_gives_a_request() {
        for byte in 0x21..0x7fu8 {
            for place in ["/", "/?", "/a?b="] {
                let url = format!("https://a.example{place}{}", byte as char);
                let Ok(endpoint) = synod_core::endpoint::parse(&url) else { continue };
                let sent = target(&endpoint);
                let same = sent.path_and_query().unwrap().as_str() == endpoint.target;
                assert!(same || sent.to_string().contains('%'), "{url}: {sent}");
                assert!(sent.to_string().len() > 1 || endpoint.target == "/", "{url}: {sent}");
            }
        }
        let endpoint = synod_core::endpoint::parse("https://a.example/<x>?\"y\"").unwrap();
        assert_eq!(target(&endpoint).to_string(), "/%3Cx%3E?%22y%22");
    }

    #[test]
    fn retry_after_is_read_in_seconds_and_as_a_date() {
        let now = UNIX_EPOCH + Duration::from_secs(784_111_777);
        for (text, expected) in [
            ("120", Some(120_000)),
            (" 0 ", Some(0)),
            ("Sun, 06 Nov 1994 08:49:47 GMT", Some(10_000)),
            ("Sun, 06 Nov 1994 08:49:27 GMT", Some(0)),
            ("99999999999999999999", None),
            ("soon", None),
            ("-1", None),
            ("1.5", None),
            ("", None),
        ] {
            let mut headers = HeaderMap::new();
            headers.insert(RETRY_AFTER, text.parse().unwrap());
            assert_eq!(retry_after(&headers, now), expected, "{text}");
        }
    }
}
