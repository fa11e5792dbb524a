//! Parses and limits headers, query string and body.
//!
//! | header | parameter | meaning |
//! |---|---|---|
//! | `Synod-Agent: NAME` or `NAME@SESSION` | `as` | the acting agent; default: the name of the principal |
//! | `Idempotency-Key: KEY` | | the request key, up to 128 bytes |
//! | `Synod-Task: N` | | the request key belongs to this task or job, not to the agent |
//! | `Synod-Parent: N` | | tasks that the request pushes get the labels and budgets of this task |
//! | `Synod-Sequence: SESSION/SEQ` | | the request key as counted by a client library |
//! | `Synod-Timeout-Ms: N` | | drop the request if it is not written within this time |
//! | `Synod-Min-Index: N` | `min_index` | answer as of this index or later |
//! | | `at` | a query as of this index or time: `412`, `2026-01-31T10:52:00Z`, `@` and milliseconds |
//! | `Synod-If-Lock: NAME@FENCE` | `if_lock` | execute only if the caller holds this lock with this fence; up to 16 |
//! | `Synod-If-Term: NAME@TERM` | `if_term` | execute only if the caller leads this election in this term; up to 16 guards in total |
//! | `traceparent` | | stored in the event log (W3C Trace Context) |
//! | `tracestate`, `baggage` | | stored with the tasks that the request pushes |
//! | | `stale` | `ok`: any node of a cluster answers the query, from the state that it has |
//! | | `pretty` | indented JSON |
//!
//! The values are not trusted: the fold checks whether the principal may act as the agent.

use super::problem::{No, Problem, invalid};
use bytes::{Bytes, BytesMut};
use hyper::body::{Body as _, Incoming};
use hyper::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE, HeaderMap, HeaderValue};
use percent_encoding::percent_decode_str;
use std::borrow::Cow;
use std::pin::Pin;
use std::time::{Duration, Instant};
use synod_core::machines::GUARDS;
use synod_core::settings::Settings;
use synod_core::trace::{BAGGAGE_MAX, STATE_MAX};
use synod_node::node::At;

/// The headers with one value: agent, request key, the same as (session, seq), deadline, minimum index, trace context, task of the key, parent.
static SINGLE: [&str; 10] = [
    "synod-agent",
    "idempotency-key",
    "synod-sequence",
    "synod-timeout-ms",
    "synod-min-index",
    "traceparent",
    "tracestate",
    "baggage",
    "synod-task",
    "synod-parent",
];
/// Guards: one header for each of [`GUARDS`], in their order.
const IF: [&str; 2] = ["synod-if-lock", "synod-if-term"];

/// Parameters of the API itself. No command may have a field with such a name.
#[cfg(test)]
const RESERVED: [&str; 7] = ["as", "pretty", "min_index", "at", "stale", "if_lock", "if_term"];

/// Maximum length of a request key in bytes.
const KEY_MAX: usize = 128;
/// Maximum length of an agent handle in bytes: a name, `@`, a session.
const AGENT_MAX: usize = 220;
/// Maximum timeout of a caller, in milliseconds.
const TIMEOUT_MAX: u64 = 3_600_000;
/// Maximum number of guards per request.
const GUARDS_MAX: usize = 16;
/// Maximum nesting depth of a body, because some parsers are recursive.
const DEPTH_MAX: usize = 100;

/// The options of a request, besides the fields of the command.
#[derive(Debug, Default, PartialEq, Eq)]
pub struct RequestOptions<'r> {
    /// The acting agent.
    pub agent: Option<Cow<'r, str>>,
    /// The request key.
    pub key: Option<&'r str>,
    /// The task or job that it belongs to.
    pub task: Option<u64>,
    /// The task that pushed tasks come from.
    pub parent: Option<u64>,
    /// The request key as (session, seq).
    pub sequence: Option<(u64, u64)>,
    /// Guards: the machine that checks it, a name, and a fence.
    pub guards: Vec<(u8, Cow<'r, str>, u64)>,
    /// Trace context.
    pub trace: Option<&'r str>,
    pub tracestate: Option<&'r str>,
    pub baggage: Option<&'r str>,
    /// Answer as of this index or later.
    pub min_index: Option<u64>,
    /// Answer from the state at this index or time.
    pub at: Option<At>,
    /// The caller's deadline.
    pub deadline: Option<Instant>,
    /// Answer from the state that this node has, also if it does not lead.
    pub stale: bool,
    /// Indented JSON.
    pub pretty: bool,
    /// Every other parameter, in order.
    pub words: Vec<(String, String)>,
}

impl<'r> RequestOptions<'r> {
    /// Reads headers and query string.
    pub fn read(headers: &'r HeaderMap, query: Option<&'r str>) -> Result<Self, No> {
        Self::of(headers.iter().map(|(name, value)| (name.as_str(), value.as_bytes())), query)
    }

    /// The last value of a parameter among [`Self::words`].
    pub fn word(&self, name: &str) -> Option<String> {
        Some(self.words.iter().rfind(|(known, _)| known == name)?.1.clone())
    }

    /// Like [`Self::read`], from names and values. Of a header that is repeated the first counts, except for guards.
    pub fn of(
        headers: impl Iterator<Item = (&'r str, &'r [u8])>,
        query: Option<&'r str>,
    ) -> Result<Self, No> {
        let (mut options, mut first) = (RequestOptions::default(), [None; SINGLE.len()]);
        for (name, value) in headers {
            if let Some(at) = SINGLE.iter().position(|single| single.eq_ignore_ascii_case(name)) {
                first[at].get_or_insert((SINGLE[at], value));
            } else if let Some(at) = IF.iter().position(|guard| guard.eq_ignore_ascii_case(name)) {
                let text = std::str::from_utf8(value).unwrap_or_default();
                options.guards.push(parse_guard(GUARDS[at], Cow::Borrowed(text.trim()))?);
            }
        }
        let [agent, key, counted, timeout, min_index, trace, state, baggage, task, parent] = first;
        options.agent = text(agent)?.map(Cow::Borrowed);
        options.key = text(key)?.map(unquoted);
        if options.key.is_some_and(|key| key.is_empty() || key.len() > KEY_MAX) {
            return Err(invalid(format!(
                "`Idempotency-Key` must have 1 to {KEY_MAX} bytes; use for example a UUID"
            )));
        }
        options.task = text(task)?.map(|n| number("Synod-Task", n)).transpose()?;
        options.parent = text(parent)?.map(|n| number("Synod-Parent", n)).transpose()?;
        options.sequence = text(counted)?.map(sequence).transpose()?;
        if options.key.is_some() && options.sequence.is_some() {
            return Err(invalid(
                "both `Idempotency-Key` and `Synod-Sequence` are set; send only one of them",
            ));
        }
        options.trace = text(trace).ok().flatten().filter(|trace| traced(trace));
        let entries = |header, max| synod_core::trace::entries(text(header).ok()??, max);
        options.tracestate = entries(state, STATE_MAX).filter(|_| options.trace.is_some());
        options.baggage = entries(baggage, BAGGAGE_MAX);
        options.min_index = text(min_index)?.map(|n| number("Synod-Min-Index", n)).transpose()?;
        let timeout = text(timeout)?.map(|n| number("Synod-Timeout-Ms", n)).transpose()?;
        for pair in query.unwrap_or_default().split('&').filter(|pair| !pair.is_empty()) {
            let (name, value) = pair.split_once('=').unwrap_or((pair, ""));
            let (name, value) = (decoded(name)?, decoded(value)?);
            match &*name {
                "as" => options.agent = Some(value),
                "at" => options.at = Some(parse_at(&value)?),
                "stale" if value == "ok" => options.stale = true,
                "stale" => return Err(invalid("`stale` takes only `ok`".to_owned())),
                "pretty" => options.pretty = !matches!(&*value, "false" | "no" | "0"),
                "min_index" => options.min_index = Some(number("min_index", &value)?),
                name => match GUARDS.iter().find(|(_, guard)| *guard == name) {
                    Some(guard) => options.guards.push(parse_guard(*guard, value)?),
                    None => options.words.push((name.to_owned(), value.into_owned())),
                },
            }
        }
        if options.guards.len() > GUARDS_MAX {
            return Err(invalid(format!(
                "too many guards; a request can have up to {GUARDS_MAX} locks and terms"
            )));
        }
        if let Some(ms) = timeout {
            if ms == 0 || ms > TIMEOUT_MAX {
                return Err(invalid(format!(
                    "invalid timeout {ms}; use 1 to {TIMEOUT_MAX} milliseconds, or omit it for none"
                )));
            }
            options.deadline = Some(Instant::now() + Duration::from_millis(ms));
        }
        if let Some(agent) = &options.agent
            && (agent.is_empty() || agent.len() > AGENT_MAX || agent.chars().any(char::is_control))
        {
            return Err(invalid(format!(
                "invalid agent name; use 1 to {AGENT_MAX} bytes without control characters, such as the `handle` that `agent.join` returned"
            )));
        }
        Ok(options)
    }
}

/// Parses `NAME@FENCE`. A name may contain `@` itself: the last one separates.
fn parse_guard<'t>((machine, guard): (u8, &str), text: Cow<'t, str>) -> Result<(u8, Cow<'t, str>, u64), No> {
    let parts = text.rsplit_once('@').and_then(|(name, fence)| Some((name.len(), fence.parse().ok()?)));
    let Some((length, fence)) =
        parts.filter(|(length, fence)| (1..=512).contains(length) && *fence <= synod_core::ids::NUMBER_MAX)
    else {
        return Err(invalid(match guard {
            "if_term" => {
                "`Synod-If-Term` takes NAME@TERM, such as nightly-job@871; use the `term` that election.campaign returned"
            }
            _ => {
                "`Synod-If-Lock` takes NAME@FENCE, such as src/auth@1240; use the `fence` that lock.acquire returned"
            }
        }));
    };
    let name = match text {
        Cow::Borrowed(text) => Cow::Borrowed(&text[..length]),
        Cow::Owned(mut text) => {
            text.truncate(length);
            Cow::Owned(text)
        }
    };
    Ok((machine, name, fence))
}

fn text<'v>(header: Option<(&str, &'v [u8])>) -> Result<Option<&'v str>, No> {
    let Some((name, value)) = header else { return Ok(None) };
    let wrong = |_| invalid(format!("the header `{name}` is not valid UTF-8; encode it as UTF-8"));
    std::str::from_utf8(value).map(|text| Some(text.trim())).map_err(wrong)
}

/// The draft standard quotes the key, but most clients do not: both forms mean the same key.
fn unquoted(key: &str) -> &str {
    key.strip_prefix('"').and_then(|key| key.strip_suffix('"')).unwrap_or(key)
}

fn sequence(text: &str) -> Result<(u64, u64), No> {
    let pair =
        text.split_once('/').and_then(|(session, seq)| Some((session.parse().ok()?, seq.parse().ok()?)));
    pair.filter(|(session, seq): &(u64, u64)| (*session).max(*seq) <= synod_core::ids::NUMBER_MAX)
        .ok_or_else(|| invalid("`Synod-Sequence` takes SESSION/SEQ, two integers below 2^53; increase SEQ by one with each request of a session"))
}

fn number(name: &str, text: &str) -> Result<u64, No> {
    text.parse().map_err(|_| invalid(format!("`{name}` must be an integer; send only digits")))
}

/// Parses an index (`412`) or a time (`@1767268800000`, `2026-01-31T10:52:00Z`).
fn parse_at(text: &str) -> Result<At, No> {
    match text.strip_prefix('@') {
        Some(time) => number("at", time).map(At::Time),
        None if text.contains('T') => synod_node::support::stamp::read(text).map(At::Time).ok_or_else(|| {
            let shown: String = text.chars().take(40).collect();
            invalid(format!("`at` takes an index or a time that exists, with its offset, not `{shown}`; send a time as 2026-01-31T10:52:00Z"))
        }),
        None => number("at", text).map(At::Index),
    }
}

/// Whether this is a valid version 00 header. The standard requires that unknown forms are ignored.
fn traced(trace: &str) -> bool {
    trace.len() == 55
        && trace.bytes().enumerate().all(|(at, byte)| match at {
            2 | 35 | 52 => byte == b'-',
            _ => matches!(byte, b'0'..=b'9' | b'a'..=b'f'),
        })
}

fn decoded(word: &str) -> Result<Cow<'_, str>, No> {
    let decoded = match word.as_bytes().contains(&b'+') {
        true => unescaped(&word.replace('+', " ")).map(|text| Cow::Owned(text.into_owned())),
        false => unescaped(word),
    };
    decoded.ok_or_else(|| invalid("a parameter is not valid UTF-8; percent-encode it as UTF-8"))
}

/// A part of a URL without its percent-encoding; `None` if it is not UTF-8.
pub fn unescaped(part: &str) -> Option<Cow<'_, str>> {
    if part.as_bytes().contains(&b'%') {
        percent_decode_str(part).decode_utf8().ok()
    } else {
        Some(part.into())
    }
}

/// The `Content-Length`, refused if it exceeds `max`. Checked before the credentials.
pub fn announced(headers: &HeaderMap, max: usize) -> Result<Option<usize>, No> {
    let Some(length) = headers.get(CONTENT_LENGTH) else { return Ok(None) };
    let length = length.to_str().ok().and_then(|length| length.parse::<usize>().ok());
    match length {
        Some(length) if length <= max => Ok(Some(length)),
        _ => Err(too_large()),
    }
}

#[cold]
fn too_large() -> No {
    let usual = Settings::default().body_max_bytes;
    // The HTTP limit is above the maximum payload, so name the limit of payloads.
    let text = format!(
        "request too large: a payload can have up to `body_max_bytes` ({usual} by default); store larger data with `synod blob put FILE` and send its name, or send fewer payloads at once"
    );
    Problem::new(413, "invalid", text).close()
}

/// Refuses a compressed body, and one with a content type other than JSON.
///
/// The type of HTML forms is accepted, because `curl -d` sends it by default. The body must still be JSON, and a web page cannot send the bearer token.
pub fn is_json(headers: &HeaderMap) -> Result<(), No> {
    let packed = ["gzip", "x-gzip", "deflate", "br", "zstd", "compress"];
    let is_packed =
        |how: &HeaderValue| packed.iter().any(|known| how.as_bytes().eq_ignore_ascii_case(known.as_bytes()));
    if headers.get(CONTENT_ENCODING).is_some_and(is_packed) {
        let text = "compressed requests are not supported; leave out `Content-Encoding` and send plain JSON";
        return Err(Problem::new(415, "unsupported", text));
    }
    let Some(kind) = headers.get(CONTENT_TYPE) else { return Ok(()) };
    let essence = kind.as_bytes().split(|byte| *byte == b';').next().unwrap_or_default().trim_ascii();
    if [&b"application/json"[..], b"application/x-www-form-urlencoded"]
        .iter()
        .any(|fine| essence.eq_ignore_ascii_case(fine))
    {
        return Ok(());
    }
    Err(Problem::new(
        415,
        "unsupported",
        "the Content-Type is not JSON; send `Content-Type: application/json` (curl: `--json`)",
    ))
}

/// Reads a whole body of at most `max` bytes. A body that arrives in one piece is not copied.
pub async fn whole(mut body: Incoming, max: usize) -> Result<Bytes, No> {
    let (mut first, mut more) = (Bytes::new(), BytesMut::new());
    loop {
        let frame = std::future::poll_fn(|cx| Pin::new(&mut body).poll_frame(cx)).await;
        let data = match frame {
            None => break,
            Some(Err(_)) => return Err(invalid("the body ended early; send the request again").close()),
            Some(Ok(frame)) => match frame.into_data() {
                Ok(data) => data,
                Err(_trailers) => continue,
            },
        };
        if first.len() + more.len() + data.len() > max {
            return Err(too_large());
        }
        if first.is_empty() && more.is_empty() {
            first = data;
        } else {
            if more.is_empty() {
                more.reserve(
                    (first.len() + data.len()).saturating_add(body.size_hint().lower() as usize).min(max),
                );
                more.extend_from_slice(&std::mem::take(&mut first));
            }
            more.extend_from_slice(&data);
        }
        if body.is_end_stream() {
            break;
        }
    }
    Ok(if more.is_empty() { first } else { more.freeze() })
}

/// Checks that a body is UTF-8 and not nested too deeply. Halves of characters are replaced.
pub fn readable(body: &[u8]) -> Result<Cow<'_, str>, No> {
    let text = std::str::from_utf8(body)
        .map_err(|_| invalid("the body is not valid UTF-8; send JSON encoded as UTF-8"))?;
    // Counting is much faster than following the strings.
    let may_be_deep = memchr::memchr2_iter(b'{', b'[', body).nth(DEPTH_MAX).is_some();
    if may_be_deep && synod_core::json::Shape::of(text).depth > DEPTH_MAX {
        return Err(invalid(format!(
            "the body is nested more than {DEPTH_MAX} levels deep; send the inner part as text"
        )));
    }
    Ok(synod_core::json::paired(text))
}

#[cfg(test)]
mod tests {
    use super::*;

    const AGENT: &str = "Synod-Agent";
    const KEY: &str = "Idempotency-Key";
    const SEQUENCE: &str = "Synod-Sequence";
    const TIMEOUT: &str = "Synod-Timeout-Ms";
    const MIN_INDEX: &str = "Synod-Min-Index";
    const TRACE: &str = "traceparent";

    fn headers(pairs: &[(&str, &'static str)]) -> HeaderMap {
        pairs.iter().map(|(name, value)| (name.parse().unwrap(), HeaderValue::from_static(value))).collect()
    }

    #[test]
    fn options_are_read_from_headers_and_parameters() {
        let headers = headers(&[
            (AGENT, "heron@7"),
            (KEY, "\"k-1\""),
            (MIN_INDEX, "12"),
            (TRACE, "00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01"),
        ]);
        let options = RequestOptions::read(&headers, Some("queue=a+b%2Fc&pretty&min_index=13")).unwrap();
        assert_eq!(options.agent.as_deref(), Some("heron@7"));
        assert_eq!((options.key, options.min_index, options.pretty), (Some("k-1"), Some(13), true));
        assert_eq!(options.words, [("queue".to_string(), "a b/c".to_string())]);
        assert!(options.trace.is_some());
    }

    #[test]
    fn invalid_options_are_refused() {
        for (name, value) in [
            (SEQUENCE, "7"),
            (SEQUENCE, "7/x"),
            (SEQUENCE, "9007199254740992/1"),
            (TIMEOUT, "0"),
            (TIMEOUT, "soon"),
            (KEY, "\"\""),
        ] {
            assert!(RequestOptions::read(&headers(&[(name, value)]), None).is_err(), "{name}: {value}");
        }
        assert!(RequestOptions::read(&headers(&[(KEY, "a"), (SEQUENCE, "1/1")]), None).is_err(), "two keys");
        assert!(RequestOptions::read(&headers(&[]), Some("queue=%FF")).is_err(), "not UTF-8");
        assert_eq!(
            RequestOptions::read(&headers(&[(TRACE, "00-xyz")]), None).unwrap().trace,
            None,
            "ignored"
        );
    }

    #[test]
    fn depth_counts_brackets_outside_of_strings() {
        assert!(readable("[".repeat(100).as_bytes()).is_ok());
        assert!(readable("[".repeat(101).as_bytes()).is_err());
        assert!(readable(format!("\"{}\\\"{}\"", "[".repeat(99), "[".repeat(99)).as_bytes()).is_ok());
        assert!(readable(b"\xff").is_err());
    }

    #[test]
    fn no_field_has_the_name_of_a_reserved_parameter() {
        for spec in crate::http::routes::specs() {
            for field in spec.fields {
                assert!(!RESERVED.contains(&field.name), "{} has a field `{}`", spec.name(), field.name);
            }
        }
    }
}
