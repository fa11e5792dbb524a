//! New certificate files while connections are open.

use crate::api::Api;
use crate::authority::{Authority, DAY, Pair, files, place};
use crate::wire::{Response, Wire};
use rustls::pki_types::CertificateDer;
use rustls::pki_types::pem::PemObject;
use serde_json::{Value, json};
use std::time::{Duration, Instant, SystemTime};
use synod_client::{Options, Synod};
use tempfile::TempDir;

const LONG: Duration = Duration::from_secs(20);

/// A server that checks its certificate files continuously.
struct Stage {
    authority: Authority,
    api: Api,
    files: TempDir,
    first: Pair,
}

impl Stage {
    fn open() -> Stage {
        let (authority, files) = (Authority::new(), tempfile::tempdir().unwrap());
        let first = authority.sign(&["localhost"], 30 * DAY);
        let tls = first.put(files.path());
        let api = Api::with(|options| {
            options.tls = Some(tls);
            options.limits.tls_look_ms = 20;
        });
        Stage { authority, api, files, first }
    }

    fn shows(&self, pair: &Pair) -> bool {
        let certificate = CertificateDer::from_pem_slice(pair.certificate.as_bytes()).unwrap();
        Wire::open(self.api.addr, &self.authority).shown() == certificate.to_vec()
    }

    fn ask(&self, wire: &mut Wire) -> Response {
        wire.exchange(&self.api.get("/readyz"))
    }

    /// Repeats a request on one connection until the answer satisfies a condition.
    fn until(&self, what: &str, holds: impl Fn(&Value) -> bool) -> Value {
        let mut wire = Wire::open(self.api.addr, &self.authority);
        let begun = Instant::now();
        loop {
            let said = self.ask(&mut wire).json();
            assert_eq!(said["ready"], true, "{said}");
            if holds(&said) {
                return said;
            }
            assert!(begun.elapsed() < LONG, "timeout: {what}: {said}");
        }
    }
}

#[tokio::test]
async fn a_renewed_certificate_is_used_while_connections_continue() {
    let stage = Stage::open();
    let mut old = Wire::open(stage.api.addr, &stage.authority);
    assert_eq!(stage.ask(&mut old).status, 200);
    // A client on this machine, which knows the first certificate by its fingerprint.
    let options = Options { data: Some(stage.api.dir.path().to_owned()), ..Options::default() };
    let synod = Synod::connect(options).unwrap();
    let heron = synod.space("default").agent("heron");
    heron.call("queue", "push", &json!({"queue": "q"})).await.unwrap();
    let waiter = tokio::spawn({
        let heron = synod.space("default").agent("wren");
        async move { heron.call("queue", "claim", &json!({"queue": "later", "wait_ms": 20_000})).await }
    });
    let second = stage.authority.sign(&["localhost"], 60 * DAY);
    second.put(stage.files.path());
    let begun = Instant::now();
    while !stage.shows(&second) {
        assert!(begun.elapsed() < LONG, "the new certificate is not used");
    }
    assert!(!stage.shows(&stage.first));
    let said = stage.ask(&mut old);
    assert_eq!((said.status, said.json()["degraded"].to_string().as_str()), (200, "[]"), "{said:?}");
    // Both the connected client and a new one can reach the node.
    heron.call("queue", "push", &json!({"queue": "later"})).await.unwrap();
    assert_eq!(waiter.await.unwrap().unwrap()["tasks"].as_array().map(Vec::len), Some(1));
    let options = Options { data: Some(stage.api.dir.path().to_owned()), ..Options::default() };
    Synod::connect(options).unwrap().get("/healthz").await.unwrap();
}

/// A client that reconnects after a renewal finds the new certificate in the data directory.
#[tokio::test]
async fn a_client_on_this_machine_follows_a_renewal() {
    let stage = Stage::open();
    let options = Options { data: Some(stage.api.dir.path().to_owned()), ..Options::default() };
    let synod = Synod::connect(options).unwrap();
    assert_eq!(synod.target().certificate.as_deref().map(str::len), Some(64));
    let second = stage.authority.sign(&["localhost"], 60 * DAY);
    second.put(stage.files.path());
    let begun = Instant::now();
    while !stage.shows(&second) {
        assert!(begun.elapsed() < LONG, "the new certificate is not used");
    }
    // The first connection is made only now, with the old fingerprint.
    synod.get("/healthz").await.unwrap();
}

#[test]
fn after_an_invalid_renewal_the_old_certificate_stays_in_use() {
    let stage = Stage::open();
    let second = stage.authority.sign(&["localhost"], 60 * DAY);
    let other = stage.authority.sign(&["localhost"], 60 * DAY);
    let over = stage.authority.sign_until(&["localhost"], SystemTime::now() - DAY / 2);
    let early =
        stage.authority.sign_between(&["localhost"], SystemTime::now() + DAY, SystemTime::now() + 9 * DAY);
    let half = &second.certificate[..second.certificate.len() / 2];
    for (certificate, key, words) in [
        (second.certificate.as_str(), &other.key, "the key does not match the certificate"),
        (half, &second.key, "it is truncated"),
        ("", &second.key, "it contains no certificate"),
        (&second.certificate, &String::new(), "contains no private key"),
        (&over.certificate, &over.key, "the new certificate has expired"),
        (&early.certificate, &early.key, "the new certificate is not valid yet"),
    ] {
        let tls = files(stage.files.path());
        place(&tls.certificate, certificate);
        place(&tls.key, key);
        let said = stage.until(words, |said| said["degraded"].to_string().contains(words));
        let text = said["degraded"][0].as_str().unwrap();
        assert!(text.starts_with("tls: ") && text.contains("still using the old certificate"), "{text}");
        assert!(!text.contains(stage.files.path().to_str().unwrap()), "no paths without a token: {text}");
        assert!(stage.shows(&stage.first), "{words}");
    }
    std::fs::remove_file(files(stage.files.path()).key).unwrap();
    stage.until("missing file", |said| {
        said["degraded"].to_string().contains("cannot read the file of --tls-key")
    });
    second.put(stage.files.path());
    stage.until("not degraded", |said| said["degraded"] == json!([]));
    assert!(stage.shows(&second));
    let until = stage.ask(&mut Wire::open(stage.api.addr, &stage.authority)).json();
    let numbers = Wire::open(stage.api.addr, &stage.authority).exchange(&stage.api.get("/metrics")).body;
    let line =
        format!("\nsynod_certified_until_seconds {}\n", until["certified_until"].as_u64().unwrap() / 1_000);
    assert!(numbers.contains(&line), "{line:?}: {numbers}");
}

#[test]
fn an_expired_certificate_degrades_the_node_until_it_is_renewed() {
    let (authority, files) = (Authority::new(), tempfile::tempdir().unwrap());
    let tls = authority.sign_until(&["localhost"], SystemTime::now() - DAY / 2).put(files.path());
    let api = Api::with(|options| {
        options.tls = Some(tls);
        options.limits.tls_look_ms = 20;
    });
    // Other clients would refuse the expired certificate; one on this machine knows its fingerprint.
    let options = Options { data: Some(api.dir.path().to_owned()), ..Options::default() };
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let synod = runtime.block_on(async { Synod::connect(options) }).unwrap();
    let until = |what: &str, words: &str| {
        let begun = Instant::now();
        while !runtime.block_on(synod.get("/readyz")).unwrap().contains(words) {
            assert!(begun.elapsed() < LONG, "timeout: {what}");
        }
    };
    until("degraded", "the certificate has expired; renew");
    authority.sign(&["localhost"], 30 * DAY).put(files.path());
    until("not degraded", "\"degraded\":[]");
    assert_eq!(Wire::open(api.addr, &authority).exchange(&api.get("/healthz")).status, 200);
}
