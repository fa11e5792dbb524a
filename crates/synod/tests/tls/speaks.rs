//! Which clients are accepted, and the errors of the others.

use crate::api::Api;
use crate::authority::{Authority, DAY, place, self_signed};
use crate::wire::{Wire, socket, whole};
use rustls::ProtocolVersion;
use serde_json::{Value, json};
use std::io::{Read, Write};
use std::net::TcpListener;
use std::path::PathBuf;
use std::time::{Duration, Instant, SystemTime};
use synod::http::{Limits, Options as ServerOptions};
use synod_client::{Error, Fault, Options, Synod};

fn open(authority: &Authority, names: &[&str]) -> (Api, tempfile::TempDir) {
    let files = tempfile::tempdir().unwrap();
    let tls = authority.sign(names, 90 * DAY).put(files.path());
    (Api::with(|options| options.tls = Some(tls)), files)
}

fn to(api: &Api, host: &str, ca: Option<PathBuf>) -> Options {
    let url = Some(format!("https://{host}:{}", api.addr.port()));
    Options { url, ca, token: Some(api.token.clone()), ..Options::default() }
}

/// Queries the caller's principal. Returns the reply, or the setup error of a client that did not retry.
async fn ask(options: Options) -> Result<Value, String> {
    let begun = Instant::now();
    let asked =
        async { Synod::connect(options)?.space("default").call("space", "me", &json!({})).await }.await;
    match asked {
        Ok(reply) => Ok(reply),
        Err(Error::Fault(Fault::Setup(why))) => {
            assert!(begun.elapsed() < Duration::from_secs(15), "setup errors are not retried");
            Err(why)
        }
        Err(other) => panic!("{other:?}"),
    }
}

#[tokio::test]
async fn the_sdk_trusts_an_authority_or_the_certificate_itself() {
    let authority = Authority::new();
    let (api, files) = open(&authority, &["localhost", "127.0.0.1"]);
    let ca = authority.file(files.path());
    for host in ["localhost", "127.0.0.1"] {
        let me = ask(to(&api, host, Some(ca.clone()))).await.unwrap();
        assert_eq!(me["principal"], "owner", "{me}");
        ask(to(&api, host, Some(files.path().join("cert.pem")))).await.unwrap();
    }
}

#[tokio::test]
async fn a_self_signed_certificate_can_be_trusted() {
    let files = tempfile::tempdir().unwrap();
    let tls = self_signed(&["localhost"]).put(files.path());
    let ca = tls.certificate.clone();
    let api = Api::with(|options| options.tls = Some(tls));
    ask(to(&api, "localhost", Some(ca.clone()))).await.unwrap();
    let why = ask(to(&api, "127.0.0.1", Some(ca))).await.unwrap_err();
    assert!(why.contains("is not valid for `127.0.0.1`"), "{why}");
    let other = self_signed(&["localhost"]);
    place(&files.path().join("other.pem"), &other.certificate);
    let why = ask(to(&api, "localhost", Some(files.path().join("other.pem")))).await.unwrap_err();
    assert!(why.contains("--ca FILE or SYNOD_CA"), "{why}");
}

#[tokio::test]
async fn clients_on_the_same_machine_need_no_configuration() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["synod.example.org"]);
    let options = Options { data: Some(api.dir.path().to_owned()), ..Options::default() };
    assert_eq!(ask(options).await.unwrap()["principal"], "owner");
}

#[tokio::test]
async fn untrusted_certificates_fail_at_once_with_advice() {
    let authority = Authority::new();
    let (api, files) = open(&authority, &["localhost"]);
    let ca = authority.file(files.path());
    let stranger = files.path().join("stranger.pem");
    place(&stranger, &Authority::new().certificate);
    for (options, words) in [
        (to(&api, "localhost", Some(stranger)), "is not signed by an authority in"),
        (
            to(&api, "localhost", None),
            "is signed by an authority that this system does not trust; pass the authority",
        ),
        (to(&api, "127.0.0.1", Some(ca.clone())), "is not valid for `127.0.0.1`; use a name"),
        (to(&api, "localhost", Some(files.path().join("nothing"))), "cannot read"),
        (to(&api, "localhost", Some(files.path().join("key.pem"))), "it contains no certificate"),
    ] {
        let why = ask(options).await.unwrap_err();
        assert!(why.contains(words), "{why:?} instead of {words:?}");
    }
    let over = authority.sign_until(&["localhost"], SystemTime::now() - DAY / 2).put(files.path());
    let late = Api::with(|options| options.tls = Some(over));
    let why = ask(to(&late, "localhost", Some(ca.clone()))).await.unwrap_err();
    assert!(why.contains("has expired; renew it"), "{why}");
    let plain = Api::open();
    let why = ask(to(&plain, "localhost", Some(ca))).await.unwrap_err();
    assert!(why.contains("does not speak TLS; if the node has no certificate, use http://"), "{why}");
}

/// Another server listens at the node's address, with a valid certificate that is not the node's.
#[tokio::test]
async fn a_data_directory_identifies_exactly_one_certificate() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["localhost", "127.0.0.1"]);
    let (other, _others) = open(&authority, &["localhost", "127.0.0.1"]);
    let announced = api.dir.path().join("node.json");
    let mut about: Value = serde_json::from_str(&std::fs::read_to_string(&announced).unwrap()).unwrap();
    about["http"] = format!("https://{}", other.addr).into();
    place(&announced, &about.to_string());
    let data = Some(api.dir.path().to_owned());
    let options = Options { data, patience: Duration::ZERO, ..Options::default() };
    let asked = Synod::connect(options).unwrap().get("/healthz").await.unwrap_err().to_string();
    assert!(asked.contains("it has another certificate"), "{asked}");
}

#[test]
fn tls_is_12_or_13_and_http_is_11() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["localhost"]);
    let versions = [
        (rustls::DEFAULT_VERSIONS, ProtocolVersion::TLSv1_3),
        (&[&rustls::version::TLS12][..], ProtocolVersion::TLSv1_2),
    ];
    for (versions, agreed) in versions {
        let mut wire = Wire::with(api.addr, &authority, versions).unwrap();
        assert_eq!(wire.agreed(), (agreed, &b"http/1.1"[..]));
        let response = wire.exchange(&api.get("/v1/default/space/me"));
        assert_eq!((response.status, &response.json()["principal"]), (200, &json!("owner")));
    }
    // The start of a TLS 1.1 handshake: one cipher suite, one curve, one signature algorithm.
    let mut hello = vec![1, 0, 0, 59, 3, 2];
    hello.extend([7; 32]);
    hello.extend([0, 0, 2, 0xc0, 0x13, 1, 0, 0, 16, 0, 10, 0, 4, 0, 2, 0, 23, 0, 13, 0, 4, 0, 2, 4, 3]);
    let mut socket = socket(api.addr);
    socket.write_all(&[&[22, 3, 1, 0, hello.len() as u8], &hello[..]].concat()).unwrap();
    let mut alert = Vec::new();
    socket.read_to_end(&mut alert).unwrap();
    assert_eq!((alert[0], &alert[5..7]), (21, &[2, 70][..]), "protocol_version: {alert:?}");
}

#[test]
fn plain_http_on_the_tls_port_gets_an_error() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["localhost"]);
    let mut socket = socket(api.addr);
    socket.write_all(api.get("/v1/default/space/me").as_bytes()).unwrap();
    let mut told = Vec::new();
    socket.read_to_end(&mut told).unwrap();
    let response = whole(&told).unwrap();
    assert_eq!(response.status, 400, "{response:?}");
    assert!(
        response.json()["next"].as_str().unwrap().contains("use https:// instead of http://"),
        "{response:?}"
    );
}

/// `Host` accepts exactly the names for which the certificate is valid.
#[test]
fn names_in_the_certificate_are_accepted_as_host() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["localhost", "synod.example.org", "*.agents.example.org"]);
    let mut wire = Wire::open(api.addr, &authority);
    for (host, status) in [
        ("synod.example.org", 200),
        ("one.agents.example.org", 200),
        ("a.b.agents.example.org", 421),
        ("evil.example", 421),
    ] {
        let request = api.get("/healthz").replace(&api.addr.to_string(), host);
        let mut fresh = Wire::open(api.addr, &authority);
        assert_eq!(fresh.exchange(&request).status, status, "{host}");
    }
    assert_eq!(wire.exchange(&api.get("/healthz")).status, 200);
}

#[test]
fn with_a_certificate_the_server_may_listen_on_all_addresses() {
    let mut options = ServerOptions { addr: "0.0.0.0:0".parse().unwrap(), ..ServerOptions::default() };
    let why = options.check().unwrap_err().to_string();
    assert!(why.contains("set --tls-cert and --tls-key"), "{why}");
    let files = tempfile::tempdir().unwrap();
    options.tls = Some(Authority::new().sign(&["localhost"], DAY).put(files.path()));
    options.check().expect("tokens are encrypted");
}

/// Delivered grants are kept and undelivered ones taken back, despite the buffers of TLS.
#[test]
fn a_grant_is_held_once_its_response_was_sent() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["localhost"]);
    let mut feeder = Wire::open(api.addr, &authority);
    let push = api.post("/v1/default/queue/push", r#"{"queue":"q"}"#);
    assert_eq!(feeder.exchange(&push).status, 200);
    let mut worker = Wire::open(api.addr, &authority);
    let claimed = worker.exchange(&api.post("/v1/default/queue/claim", r#"{"queue":"q"}"#)).json();
    drop(worker);
    // A caller that disconnects while it waits: its wait is withdrawn.
    let mut waiter = Wire::open(api.addr, &authority);
    waiter.send(&api.post("/v1/default/queue/claim", r#"{"queue":"q","wait_ms":60000}"#));
    let parked = |feeder: &mut Wire| {
        let numbers = feeder.exchange(&api.get("/metrics")).body;
        let line = numbers.lines().find(|line| line.starts_with("synod_parked{")).unwrap().to_owned();
        line.ends_with(" 1")
    };
    let begun = Instant::now();
    while !parked(&mut feeder) {
        assert!(begun.elapsed() < Duration::from_secs(20), "the claim never waited");
    }
    drop(waiter);
    while parked(&mut feeder) {
        assert!(begun.elapsed() < Duration::from_secs(20), "the wait was not withdrawn");
    }
    let task = &claimed["tasks"][0];
    let finish = json!({"task": task["task"], "fence": task["fence"]}).to_string();
    let finished = feeder.exchange(&api.post("/v1/default/queue/finish", &finish));
    assert_eq!(finished.status, 200, "{finished:?}");
}

/// A tool called over TLS calls the node again internally, which works regardless of the name in the certificate.
#[test]
fn mcp_over_tls_reaches_the_node_behind_it() {
    let authority = Authority::new();
    let (api, _files) = open(&authority, &["localhost"]);
    let meta = json!({
        "io.modelcontextprotocol/protocolVersion": "2026-07-28",
        "io.modelcontextprotocol/clientInfo": {"name": "visitor", "version": "1"},
        "io.modelcontextprotocol/clientCapabilities": {},
    });
    let params = json!({"name": "join", "arguments": {"name": "wren"}, "_meta": meta});
    let body = json!({"jsonrpc": "2.0", "id": 1, "method": "tools/call", "params": params}).to_string();
    let request = format!(
        "{}content-type: application/json\r\naccept: application/json, text/event-stream\r\nMCP-Protocol-Version: 2026-07-28\r\nMcp-Method: tools/call\r\nMcp-Name: join\r\ncontent-length: {}\r\n\r\n{body}",
        api.head("POST", "/mcp"),
        body.len()
    );
    let response = Wire::open(api.addr, &authority).exchange(&request);
    assert_eq!(response.status, 200, "{response:?}");
    assert_ne!(response.json()["result"]["isError"], true, "{response:?}");
    assert!(response.body.contains("wren"), "{response:?}");
}

/// A server that accepts connections but never answers is subject to the request timeout.
#[tokio::test]
async fn a_silent_server_causes_a_timeout() {
    let silent = TcpListener::bind("127.0.0.1:0").unwrap();
    let url = Some(format!("https://{}", silent.local_addr().unwrap()));
    let options = Options {
        url,
        token: Some("t".into()),
        timeout: Duration::from_millis(300),
        patience: Duration::ZERO,
        ..Options::default()
    };
    let fault = Synod::connect(options).unwrap().get("/healthz").await.unwrap_err();
    assert!(fault.to_string().contains("no answer within 300 ms"), "{fault}");
    assert!(Limits::default().head_timeout_ms <= 10_000);
}
