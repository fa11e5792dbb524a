//! Framing, limits and access checks: everything that happens before the node handles a request.

use crate::api::Api;
use crate::wire::Wire;
use std::time::{Duration, Instant};
use synod::http::Limits;

const PUSH: &str = r#"{"queue":"q","body":{"n":1}}"#;

#[test]
fn one_connection_carries_many_pipelined_requests() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    let one = api.post("/v1/default/queue/push", PUSH);
    wire.send(format!("{one}{one}{one}"));
    let indexes: Vec<u64> = (0..3).map(|_| wire.response().json()["index"].as_u64().unwrap()).collect();
    assert!(indexes.is_sorted_by(|a, b| a < b), "in order: {indexes:?}");
    wire.send(api.get("/v1/default/queue/stats?queue=q"));
    assert_eq!(wire.response().json()["pushed"], 3);
}

#[test]
fn bodies_come_in_chunks_and_after_a_hundred_continue() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    let head = api.head("POST", "/v1/default/queue/push");
    wire.send(format!("{head}transfer-encoding: chunked\r\n\r\n"));
    for piece in PUSH.as_bytes().chunks(7) {
        wire.send(format!("{:x}\r\n", piece.len())).send(piece).send("\r\n");
    }
    wire.send("0\r\n\r\n");
    assert_eq!(wire.response().status, 200);

    wire.send(format!("{head}expect: 100-continue\r\ncontent-length: {}\r\n\r\n", PUSH.len()));
    assert!(wire.until("\r\n\r\n").starts_with("HTTP/1.1 100"));
    wire.send(PUSH);
    assert_eq!(wire.response().status, 200);
}

#[test]
fn limits_are_checked_before_credentials() {
    let api = Api::with(|options| {
        options.limits = Limits { body_max_bytes: 1000, head_max_bytes: 8192, ..Limits::default() };
    });
    // None of these requests has a credential.
    let mut wire = Wire::open(api.addr);
    wire.send("POST /v1/default/queue/push HTTP/1.1\r\nhost: localhost\r\ncontent-length: 1001\r\n\r\n");
    let response = wire.response();
    assert_eq!((response.status, &response.json()["code"]), (413, &"invalid".into()));
    assert!(wire.closed(), "what follows is not read");

    let mut wire = Wire::open(api.addr);
    wire.send(format!("GET /healthz HTTP/1.1\r\nhost: localhost\r\nx: {}\r\n\r\n", "y".repeat(9000)));
    assert_eq!(wire.response().status, 431);

    let mut wire = Wire::open(api.addr);
    wire.send(format!("{}transfer-encoding: chunked\r\n\r\n", api.head("POST", "/v1/default/queue/push")));
    wire.push(format!("7d0\r\n{}\r\n0\r\n\r\n", "x".repeat(2000)));
    assert_eq!(wire.response().status, 413, "a length that was not announced is counted");
}

#[test]
fn slow_requests_are_closed_and_idle_connections_are_not() {
    let api = Api::with(|options| {
        options.limits = Limits { head_timeout_ms: 200, body_timeout_ms: 200, ..Limits::default() };
    });
    let mut patient = Wire::open(api.addr);
    patient.send(api.get("/healthz"));
    assert_eq!(patient.response().status, 200);

    let begun = Instant::now();
    let mut slow = Wire::open(api.addr);
    slow.send("GET /healthz HTTP/1.1\r\n");
    // Sending a byte from time to time does not help.
    while begun.elapsed() < Duration::from_secs(10) && slow.push("x") {
        std::thread::sleep(Duration::from_millis(20));
    }
    assert!(begun.elapsed() < Duration::from_secs(5), "the head took too long and nothing happened");

    let mut slow = Wire::open(api.addr);
    slow.send(format!("{}content-length: 20\r\n\r\n{{", api.head("POST", "/v1/default/queue/push")));
    assert!(slow.closed(), "the body took too long");

    patient.send(api.get("/healthz"));
    assert_eq!(patient.response().status, 200, "a connection without a request is not slow");
}

#[test]
fn an_excess_connection_gets_an_error() {
    let api = Api::with(|options| {
        options.limits = Limits { connections_max: 2, ..Limits::default() };
    });
    let mut kept: Vec<Wire> = (0..2).map(|_| Wire::open(api.addr)).collect();
    for wire in &mut kept {
        wire.send(api.get("/healthz"));
        assert_eq!(wire.response().status, 200);
    }
    let mut third = Wire::open(api.addr);
    let response = third.response();
    assert_eq!((response.status, &response.json()["code"]), (503, &"overloaded".into()));
    assert_eq!(response.header("retry-after"), Some("1"));
    assert!(third.closed());
}

#[test]
fn unknown_tokens_and_foreign_pages_are_refused() {
    let api = Api::open();
    let token = &api.token;
    let push = |host: &str, more: &str| {
        let length = PUSH.len();
        format!("POST /v1/default/queue/push HTTP/1.1\r\n{host}{more}content-length: {length}\r\n\r\n{PUSH}")
    };
    let bearer = format!("authorization: Bearer {token}\r\n");
    for (host, more, status, code) in [
        ("host: localhost\r\n", bearer.clone(), 200, ""),
        ("host: [::1]:7171\r\n", bearer.clone(), 200, ""),
        ("host: localhost\r\n", format!("{bearer}origin: http://localhost\r\n"), 200, ""),
        ("host: evil.example\r\n", bearer.clone(), 421, "denied"),
        ("", bearer.clone(), 400, "invalid"),
        ("host: localhost\r\nhost: localhost\r\n", bearer.clone(), 400, "invalid"),
        ("host: localhost\r\n", format!("{bearer}origin: http://evil.example\r\n"), 403, "denied"),
        ("host: localhost\r\n", format!("{bearer}origin: null\r\n"), 403, "denied"),
        ("host: localhost\r\n", String::new(), 401, "unauthenticated"),
        ("host: localhost\r\n", "authorization: Bearer wrong\r\n".into(), 401, "unauthenticated"),
        ("host: localhost\r\n", format!("authorization: Basic {token}\r\n"), 401, "unauthenticated"),
        ("host: localhost\r\n", format!("{bearer}content-type: text/plain\r\n"), 415, "unsupported"),
        ("host: localhost\r\n", format!("{bearer}content-encoding: gzip\r\n"), 415, "unsupported"),
        (
            "host: localhost\r\n",
            format!("{bearer}content-type: application/json; charset=utf-8\r\n"),
            200,
            "",
        ),
        (
            "host: localhost\r\n",
            format!("{bearer}content-type: application/x-www-form-urlencoded\r\n"),
            200,
            "",
        ),
    ] {
        let mut wire = Wire::open(api.addr);
        let response = wire.send(push(host, &more)).response();
        assert_eq!(response.status, status, "{host}{more}{}", response.body);
        if !code.is_empty() {
            let problem = response.json();
            assert_eq!(problem["code"], code, "{host}{more}");
            assert_eq!(problem["status"], status);
            assert!(problem["next"].is_string(), "every error says what to do: {problem}");
            assert_eq!(response.header("content-type"), Some("application/problem+json"));
        }
        assert_eq!(response.header("www-authenticate").is_some(), status == 401);
    }
}

#[test]
fn errors_name_the_right_method_or_path() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    wire.send(api.get("/v1/default/queue/push"));
    let response = wire.response();
    assert_eq!((response.status, response.header("allow")), (405, Some("POST")));
    assert!(response.json()["detail"].as_str().unwrap().contains("use POST"));
    wire.send(api.get("/v1/default/queue/psh"));
    let response = wire.response();
    assert_eq!(response.status, 404);
    assert_eq!(response.json()["next"], "did you mean queue/push?");
    let head = api.head("DELETE", "/v1/default/queue/stats?queue=q");
    wire.send(format!("{head}\r\n"));
    let response = wire.response();
    assert_eq!((response.status, response.header("allow")), (405, Some("GET, HEAD, POST")));
}

#[test]
fn some_paths_need_no_credential() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    for (path, kind) in [
        ("/", "text/plain; charset=utf-8"),
        ("/healthz", "text/plain; charset=utf-8"),
        ("/readyz", "application/json"),
        ("/openapi.json", "application/json"),
    ] {
        wire.send(format!("GET {path} HTTP/1.1\r\nhost: localhost\r\n\r\n"));
        let full = wire.response();
        assert_eq!((full.status, full.header("content-type")), (200, Some(kind)), "{path}");
        wire.send(format!("HEAD {path} HTTP/1.1\r\nhost: localhost\r\n\r\n"));
        let head = wire.response_to("HEAD");
        assert_eq!(head.status, 200, "{path}");
        assert!(head.header("content-length").is_some(), "{path}");
    }
    wire.send("GET /openapi.json HTTP/1.1\r\nhost: localhost\r\n\r\n");
    assert_eq!(wire.response().json()["openapi"], "3.1.0");
}

#[test]
fn without_a_token_no_names_are_revealed() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    wire.send(api.post("/v1/secret-project/queue/push", PUSH));
    assert_eq!(wire.response().status, 200);
    let data = api.dir.path().to_str().unwrap();
    for path in [
        "/",
        "/healthz",
        "/readyz",
        "/metrics",
        "/spaces",
        "/openapi.json",
        "/v1/secret-project/queue/stats",
        "/x",
    ] {
        wire.send(format!("GET {path} HTTP/1.1\r\nhost: localhost\r\n\r\n"));
        let body = wire.response().body;
        let version = format!("\"version\":\"{}\"", env!("CARGO_PKG_VERSION"));
        for secret in ["secret-project", "space=", data, &version] {
            assert!(!body.contains(secret), "{path} reveals {secret}: {body}");
        }
        if path == "/metrics" {
            assert!(body.contains("unauthenticated"), "{body}");
        }
    }
    // With a token, the readable spaces are listed.
    wire.send(api.get("/metrics"));
    let body = wire.response().body;
    for space in ["default", "secret-project"] {
        assert!(body.contains(&format!("synod_requests_total{{space=\"{space}\"}}")), "{body}");
    }
    let hash = blake3::hash(b"guest").to_hex();
    let grant = format!(r#"{{"principal":"guest","role":"reader","token":"{hash}"}}"#);
    wire.send(api.post("/v1/default/space/grant", &grant));
    assert_eq!(wire.response().status, 200);
    wire.send(api.get("/metrics").replace(&api.token, "guest"));
    let body = wire.response().body;
    assert!(body.contains("space=\"default\"") && !body.contains("secret-project"), "{body}");
    for (token, spaces) in [(&*api.token, &["default", "secret-project"][..]), ("guest", &["default"])] {
        wire.send(api.get("/spaces").replace(&api.token, token));
        assert_eq!(wire.response().json()["spaces"], serde_json::json!(spaces));
    }
    wire.send(api.get("/metrics").replace(&api.token, "nobodys"));
    assert_eq!(wire.response().status, 401);
}

#[test]
fn pages_of_an_allowed_origin_can_call_the_node() {
    let api = Api::with(|options| options.origins = vec!["https://app.example".into()]);
    let mut wire = Wire::open(api.addr);
    let head = |method: &str, origin: &str, more: &str| {
        let about = format!("host: localhost\r\norigin: {origin}\r\n{more}\r\n");
        format!("{method} /v1/default/kv/list HTTP/1.1\r\n{about}")
    };
    // The browser asks without a token whether the page may send one.
    wire.send(head("OPTIONS", "https://app.example", "access-control-request-method: POST\r\n"));
    let asked = wire.response();
    assert_eq!(
        (asked.status, asked.header("access-control-allow-origin")),
        (204, Some("https://app.example"))
    );
    assert_eq!(asked.header("access-control-allow-methods"), Some("GET, POST, PUT, PATCH, DELETE"));
    let headers = asked.header("access-control-allow-headers").unwrap();
    assert!(["authorization", "mcp-session-id"].iter().all(|name| headers.contains(name)), "{headers}");
    let bearer = format!("authorization: Bearer {}\r\n", api.token);
    wire.send(head("GET", "https://app.example", &bearer));
    let answer = wire.response();
    assert_eq!(
        (answer.status, answer.header("access-control-allow-origin")),
        (200, Some("https://app.example"))
    );
    // An error is readable as well, and still needs a token.
    wire.send(head("GET", "https://app.example", ""));
    let refused = wire.response();
    assert_eq!(
        (refused.status, refused.header("access-control-allow-origin")),
        (401, Some("https://app.example"))
    );
    for other in ["https://app.example.net", "http://app.example", "null"] {
        for method in ["OPTIONS", "GET"] {
            let mut wire = Wire::open(api.addr);
            wire.send(head(method, other, &bearer));
            let refused = wire.response();
            assert!(
                refused.status >= 400 && refused.header("access-control-allow-origin").is_none(),
                "{other}"
            );
        }
    }
}

#[test]
fn unencrypted_http_needs_loopback_or_a_flag() {
    // An address for documentation, which no machine has: nothing can listen there by mistake.
    let mut options = synod::http::Options { addr: "192.0.2.1:0".parse().unwrap(), ..Default::default() };
    let error = Api::try_with(options.clone()).err().expect("refused").to_string();
    assert!(error.contains("--insecure-http"), "{error}");
    options.insecure_http = true;
    options.check().expect("allowed by the flag");
}

#[test]
fn half_a_character_is_replaced() {
    let api = Api::open();
    let mut wire = Wire::open(api.addr);
    // Programs in JavaScript cut texts within an emoji, and most parsers refuse what is left.
    wire.send(api.post("/v1/default/kv/put", r#"{"key":"k","value":"cut \ud83d"}"#));
    assert_eq!(wire.response().status, 200);
    wire.send(api.get("/v1/default/kv/get?key=k"));
    assert_eq!(wire.response().json()["value"], "cut \u{fffd}");
}
