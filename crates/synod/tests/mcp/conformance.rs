//! The conformance runner of the protocol against the node's own `/mcp`, and against the fixture server on the same transport.
//!
//! Scenarios that call tools and resources by fixed names run against the fixture.
//! Scenarios about features that the server does not offer do not apply, each with its reason.
//! The table is `docs/reference/interfaces/mcp-conformance.md`, which this test writes and compares.
//!
//! Long profile only: it installs a node of its own.

use crate::common::child::{Running, Tested};
use crate::house::House;
use crate::kit;
use http_body_util::BodyExt;
use hyper::body::Incoming;
use hyper::header::{AUTHORIZATION, HeaderValue};
use hyper::service::service_fn;
use hyper::{Request, Response};
use hyper_util::rt::TokioIo;
use std::collections::BTreeMap;
use std::io::{BufRead, BufReader};
use std::path::Path;
use std::process::{Command, Stdio};
use tokio::net::{TcpListener, TcpStream};

/// Against the node's own `/mcp`: everything that does not ask for tools of its own.
const NODE: &[&str] = &[
    "server-initialize",
    "server-session-lifecycle",
    "ping",
    "tools-list",
    "server-sse-polling",
    "server-sse-multiple-streams",
    "resources-list",
    "prompts-list",
    "sep-2164-resource-not-found",
    "dns-rebinding-protection",
    "caching",
    "http-header-validation",
    "input-required-result-unsupported-methods",
];

/// Against the fixture: the same transport with the tools and resources that the runner asks for by name.
const FIXTURE: &[&str] = &[
    "server-stateless",
    "tools-call-simple-text",
    "tools-call-image",
    "tools-call-audio",
    "tools-call-embedded-resource",
    "tools-call-mixed-content",
    "tools-call-error",
    "tools-call-with-progress",
    "json-schema-2020-12",
    "resources-read-text",
    "resources-read-binary",
    "resources-templates-read",
    "http-custom-header-server-validation",
];

/// Features that the server does not offer: the prefix of the scenarios' names, and the reason.
const ABSENT: &[(&str, &str)] = &[
    ("logging-set-level", "no log messages; the node has its own log"),
    ("tools-call-with-logging", "no log messages; the node has its own log"),
    ("completion-", "no completion; callers choose the names"),
    ("prompts-get-", "needs prompts of its own; the server has one, `work`"),
    ("tools-call-sampling", "the node does not call models"),
    ("tools-call-elicitation", "questions to people are parked tasks, which outlive a connection"),
    ("elicitation-", "questions to people are parked tasks, which outlive a connection"),
    ("input-required-", "questions to people are parked tasks, which outlive a connection"),
    ("resources-subscribe", "no subscriptions; use `wait`"),
    ("resources-unsubscribe", "no subscriptions; use `wait`"),
    ("sep-2640-skills", "an extension; no skills"),
    ("tasks-", "an extension; tool calls do not become protocol tasks"),
];

/// Remarks on scenarios that pass.
const REMARKS: &[(&str, &str)] = &[
    ("server-sse-polling", "one more check gives a warning: it needs a tool that closes its own stream"),
    ("server-stateless", "against `/mcp`, 21 checks pass and four do not find their tools"),
];

/// `.config/nextest.toml` leaves it to the long profile.
#[test]
fn every_scenario_that_applies_passes() {
    let house = House::open();
    let node = with_token(&house.address(), &house.token());
    let mut fixture = Fixture::start();
    let (own, other) = (outcomes(&node), outcomes(&fixture.url));
    fixture.child.end();
    let mut table = String::from(HEAD);
    let mut wrong = Vec::new();
    for (name, counts) in &own {
        let (place, counts) = match (NODE.contains(&name.as_str()), FIXTURE.contains(&name.as_str())) {
            (true, _) => ("`/mcp`", *counts),
            (_, true) => ("fixture", other[name]),
            _ => {
                let absent = ABSENT.iter().find(|(begin, _)| name.starts_with(begin));
                let Some((_, why)) = absent else {
                    panic!("`{name}` is new: say where it runs, or why it does not apply")
                };
                table.push_str(&format!("| {name} | | | {why} |\n"));
                continue;
            }
        };
        let remark = REMARKS.iter().find(|(of, _)| of == name).map_or("", |(_, remark)| *remark);
        table.push_str(&format!("| {name} | {place} | {} | {remark} |\n", counts.0).replace("  |", " |"));
        if counts.1 > 0 || counts.0 == 0 {
            wrong.push(format!("{name} against {place}: {} passed, {} failed", counts.0, counts.1));
        }
    }
    assert_eq!(wrong, [""; 0], "look at them with the runner's --scenario");
    let path =
        Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/reference/interfaces/mcp-conformance.md");
    if std::env::var_os("UPDATE_GOLDENFILES").is_some() {
        std::fs::write(&path, &table).unwrap();
    }
    assert_eq!(
        std::fs::read_to_string(&path).unwrap_or_default(),
        table,
        "record it with UPDATE_GOLDENFILES=1"
    );
}

/// The text above the table.
const HEAD: &str = "# MCP conformance\n\nResults of the protocol's own test runner, `@modelcontextprotocol/conformance` 0.2.0-alpha.12, with all its server scenarios.\n`/mcp` is the node's MCP server, behind a forwarder that adds the bearer token.\nThe fixture ([main.rs](../../../crates/synod-mcp/examples/fixture/main.rs)) is another server on the same transport.\nIt has the tools and resources that some scenarios call by fixed names, so these scenarios test the transport and not Synod's tools.\nScenarios without a result test features that Synod does not offer; the last column gives the reason.\n\n`cargo xtask test --long` runs the scenarios and compares this table; no check failed.\n\n| scenario | against | checks passed | remark, or why it does not apply |\n|---|---|---|---|\n";

/// Passed and failed checks of every scenario.
fn outcomes(url: &str) -> BTreeMap<String, (u32, u32)> {
    let out = tempfile::tempdir().unwrap();
    let mut runner = kit::runner();
    runner.args(["server", "--url", url, "--suite", "all", "--timeout", "20000", "-o"]).arg(out.path());
    let said = runner.output().unwrap();
    let said = String::from_utf8_lossy(&said.stdout).into_owned();
    let summary = said.split("=== SUMMARY ===").nth(1).unwrap_or_else(|| panic!("no summary: {said}"));
    let line = |line: &str| {
        let (name, counts) = line.trim_start_matches(['✓', '✗', ' ']).split_once(": ")?;
        let (passed, failed) = counts.split_once(" passed, ")?;
        let failed = failed.split(' ').next()?;
        Some((name.to_owned(), (passed.parse().ok()?, failed.parse().ok()?)))
    };
    let outcomes: BTreeMap<_, _> =
        summary.lines().filter(|line| line.starts_with(['✓', '✗'])).filter_map(line).collect();
    assert!(outcomes.len() > 60, "{said}");
    outcomes
}

/// The fixture server, in a process of its own.
struct Fixture {
    child: Running,
    url: String,
}

impl Fixture {
    fn start() -> Fixture {
        let words = ["run", "--quiet", "--package", "synod-mcp", "--example", "fixture"];
        let mut cargo = Command::new(std::env::var_os("CARGO").unwrap_or("cargo".into()));
        let mut child = Running::start(cargo.args(words).stdout(Stdio::piped()));
        let mut url = String::new();
        BufReader::new(child.stdout.take().unwrap()).read_line(&mut url).unwrap();
        Fixture { child, url: url.trim().to_owned() }
    }
}

/// An address in front of the node's `/mcp` that adds the token, which the runner cannot send; everything else passes as it is.
fn with_token(node: &str, token: &str) -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    listener.set_nonblocking(true).unwrap();
    let url = format!("http://{}/mcp", listener.local_addr().unwrap());
    let (node, bearer) = (node.to_owned(), HeaderValue::from_str(&format!("Bearer {token}")).unwrap());
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
        runtime.block_on(async move {
            let listener = TcpListener::from_std(listener).unwrap();
            loop {
                let Ok((socket, _)) = listener.accept().await else { continue };
                let (node, bearer) = (node.clone(), bearer.clone());
                tokio::spawn(async move {
                    let service = service_fn(move |mut request: Request<Incoming>| {
                        request.headers_mut().insert(AUTHORIZATION, bearer.clone());
                        passed_on(node.clone(), request)
                    });
                    let io = TokioIo::new(socket);
                    let _ = hyper::server::conn::http1::Builder::new().serve_connection(io, service).await;
                });
            }
        });
    });
    url
}

async fn passed_on(node: String, request: Request<Incoming>) -> Result<Response<Incoming>, hyper::Error> {
    let socket = TcpStream::connect(node).await.unwrap();
    let (mut sender, connection) = hyper::client::conn::http1::handshake(TokioIo::new(socket)).await?;
    tokio::spawn(connection);
    let (parts, body) = request.into_parts();
    let body = http_body_util::Full::new(body.collect().await?.to_bytes());
    sender.send_request(Request::from_parts(parts, body)).await
}
