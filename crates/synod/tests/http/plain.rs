//! The parser for small requests, which must answer as hyper does.

use crate::api::Api;
use crate::wire::{Response, Wire};
use std::path::Path;
use std::sync::Arc;
use synod::http::Options;
use synod::node::logs::{Disk, Logs, View};
use synod_log::{Fault, Faulty, Log, Script};

const PUT: &str = "/v1/default/kv/put";
const GET: &str = "/v1/default/kv/get?key=k";

/// A connection that has sent enough to move to the loop.
fn busy(api: &Api) -> Wire {
    let mut wire = Wire::open(api.addr);
    for _ in 0..100 {
        assert_eq!(wire.send(api.get("/v1/default/space/show")).response().status, 200);
    }
    wire
}

#[test]
fn both_parsers_give_the_same_responses() {
    let api = Api::open();
    let with = |request: &str, header: &str| request.replacen("\r\n", &format!("\r\n{header}\r\n"), 1);
    let keyed = with(&api.post(PUT, r#"{"key":"k","value":1}"#), "Idempotency-Key: once");
    assert_eq!(Wire::open(api.addr).send(&keyed).response().status, 200);
    // Later requests have another index and time.
    let shape = |Response { head, body, .. }: Response| {
        let mut lines: Vec<_> = head.lines().skip(1).filter(|line| !line.starts_with("date: ")).collect();
        lines.sort_unstable();
        let rest = format!("{}\n{body}", lines.join("\n")).replace(|c: char| c.is_ascii_digit(), "");
        (head.lines().next().unwrap().to_owned(), head.contains("\r\ndate: "), rest)
    };
    for request in [
        keyed.clone(),
        api.post(PUT, r#"{"key":"other","value":1}"#),
        api.post(PUT, r#"{"key":"k","value":1,"if_revision":99}"#),
        api.post(PUT, r#"{"key":"k","key":"k"}"#),
        api.post(&format!("{PUT}?key=k"), "{}"),
        api.post(PUT, "{}").replace("application/json", "text/plain"),
        with(&keyed, "Synod-Sequence: 1/1"),
        with(&keyed, "Content-Encoding: gzip"),
        api.get(GET),
        api.get("/v1/d%65fault/kv/get/?key=%6b&pretty"),
        api.get(&format!("{GET}#fragment")),
        api.get(&format!("{GET}&at=2")),
        api.get(&format!("{GET}&key=k")),
        api.get("/v1/default/kv/get?key=%FF"),
        api.get("/v1/missing/kv/get?key=k"),
        api.get(PUT),
        api.get(GET).replace(&api.token, "guess"),
        with(&api.get(GET), "Host: 127.0.0.1"),
        with(&api.get(GET), "Authorization: Bearer guess"),
        with(&api.get(GET), "SYNOD-MIN-INDEX: soon"),
    ] {
        // A cookie sends the request to hyper.
        let general = Wire::open(api.addr).send(with(&request, "cookie: a=b")).response();
        assert_eq!(shape(Wire::open(api.addr).send(&request).response()), shape(general), "{request}");
    }
}

#[test]
fn every_request_of_a_connection_has_its_own_token_and_host() {
    let api = Api::open();
    let (mut owner, mut wire) = (Wire::open(api.addr), busy(&api));
    let grant = format!(r#"{{"principal":"guest","role":"reader","token":"{}"}}"#, blake3::hash(b"guest"));
    assert_eq!(owner.send(api.post("/v1/default/space/grant", &grant)).response().status, 200);
    let mut status = |request: &str| wire.send(request).response().status;
    let put = api.post(PUT, r#"{"key":"k","value":1}"#);
    let (guest_put, guest_get) =
        (put.replace(&api.token, "guest"), api.get(GET).replace(&api.token, "guest"));
    assert_eq!([&put, &guest_put, &put, &guest_get].map(|request| status(request)), [200, 403, 200, 200]);
    let revoke = api.post("/v1/default/space/revoke", r#"{"principal":"guest"}"#);
    assert_eq!(owner.send(revoke).response().status, 200);
    assert_eq!([&guest_get, &put].map(|request| status(request)), [401, 200]);
    assert_eq!(status(&put.replace(&api.addr.to_string(), "other.example")), 421);
}

#[test]
fn requests_in_pieces_and_behind_a_wait_are_answered_in_order() {
    let api = Api::open();
    let (mut other, mut wire) = (Wire::open(api.addr), busy(&api));
    wire.send(api.post("/v1/default/queue/claim", r#"{"queue":"q","wait_ms":20000}"#));
    let stats = api.get("/v1/default/queue/stats?queue=q");
    assert!((0..100_000).any(|_| other.send(&stats).response().json()["claimers"] == 1));
    let requests = [api.post(PUT, r#"{"key":"k","value":"late"}"#), api.get(GET)].concat();
    let (before, after) = requests.as_bytes().split_at(requests.find("late").unwrap());
    before.chunks(7).for_each(|piece| _ = wire.send(piece));
    other.send(api.post("/v1/default/queue/push", r#"{"queue":"q","body":7}"#)).response();
    assert_eq!(wire.response().json()["tasks"][0]["body"], 7);
    after.chunks(7).for_each(|piece| _ = wire.send(piece));
    assert_eq!(wire.response().status, 200);
    assert_eq!(wire.response().json()["value"], "late");
}

#[test]
fn a_body_that_is_cut_off_is_answered() {
    let api = Api::open();
    let request = api.post(PUT, r#"{"key":"k","value":1}"#);
    for mut wire in [Wire::open(api.addr), busy(&api)] {
        let response = wire.send(&request[..request.len() - 5]).finish().response();
        assert!(response.status == 400 && response.body.contains("the body ended early"), "{response:?}");
    }
}

/// Disk logs whose flush can be held.
#[derive(Default)]
struct Held(Disk, Script);

impl std::fmt::Debug for Held {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Held")
    }
}

impl Logs for Held {
    fn open(&self, dir: &Path) -> Result<Box<dyn Log>, Fault> {
        Ok(Box::new(Faulty::new(self.0.open(dir)?, self.1.clone())))
    }

    fn view(&self, dir: &Path) -> Result<Box<dyn View>, Fault> {
        self.0.view(dir)
    }
}

#[test]
fn health_checks_are_answered_while_a_flush_hangs() {
    let logs = Arc::new(Held::default());
    let options = Options { addr: "127.0.0.1:0".parse().unwrap(), ..Options::default() };
    let api = Api::of(options, |config| config.logs = logs.clone()).unwrap();
    let mut writer = busy(&api);
    logs.1.close_gate();
    writer.send(api.post(PUT, r#"{"key":"k","value":1}"#));
    logs.1.wait_for_sync();
    let statuses = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        ["/healthz", "/metrics"].map(|path| Wire::open(api.addr).send(api.get(path)).response().status)
    }));
    // Also after a failure, or the node could not stop.
    logs.1.open_gate();
    assert_eq!(statuses.ok(), Some([200, 200]));
    assert_eq!(writer.response().status, 200);
}
