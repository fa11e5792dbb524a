//! The parser for small requests, which must answer as hyper does.

use crate::house::House;
use crate::wire::{Response, Wire};
use std::path::Path;
use std::sync::Arc;
use synod::http::Options;
use synod::node::logs::{Disk, Logs, View};
use synod_log::{Fault, Faulty, Log, Script};

const PUT: &str = "/v1/default/kv/put";
const GET: &str = "/v1/default/kv/get?key=k";

/// A connection that has sent enough to move to the loop.
fn busy(house: &House) -> Wire {
    let mut wire = Wire::open(house.addr);
    for _ in 0..100 {
        assert_eq!(wire.send(house.get("/v1/default/space/show")).response().status, 200);
    }
    wire
}

#[test]
fn both_parsers_give_the_same_responses() {
    let house = House::open();
    let with = |request: &str, header: &str| request.replacen("\r\n", &format!("\r\n{header}\r\n"), 1);
    let keyed = with(&house.post(PUT, r#"{"key":"k","value":1}"#), "Idempotency-Key: once");
    assert_eq!(Wire::open(house.addr).send(&keyed).response().status, 200);
    // Later requests have another index and time.
    let shape = |Response { head, body, .. }: Response| {
        let mut lines: Vec<_> = head.lines().skip(1).filter(|line| !line.starts_with("date: ")).collect();
        lines.sort_unstable();
        let rest = format!("{}\n{body}", lines.join("\n")).replace(|c: char| c.is_ascii_digit(), "");
        (head.lines().next().unwrap().to_owned(), head.contains("\r\ndate: "), rest)
    };
    for request in [
        keyed.clone(),
        house.post(PUT, r#"{"key":"other","value":1}"#),
        house.post(PUT, r#"{"key":"k","value":1,"if_revision":99}"#),
        house.post(PUT, r#"{"key":"k","key":"k"}"#),
        house.post(&format!("{PUT}?key=k"), "{}"),
        house.post(PUT, "{}").replace("application/json", "text/plain"),
        with(&keyed, "Synod-Sequence: 1/1"),
        with(&keyed, "Content-Encoding: gzip"),
        house.get(GET),
        house.get("/v1/d%65fault/kv/get/?key=%6b&pretty"),
        house.get(&format!("{GET}#fragment")),
        house.get(&format!("{GET}&at=2")),
        house.get(&format!("{GET}&key=k")),
        house.get("/v1/default/kv/get?key=%FF"),
        house.get("/v1/missing/kv/get?key=k"),
        house.get(PUT),
        house.get(GET).replace(&house.token, "guess"),
        with(&house.get(GET), "Host: 127.0.0.1"),
        with(&house.get(GET), "Authorization: Bearer guess"),
        with(&house.get(GET), "SYNOD-MIN-INDEX: soon"),
    ] {
        // A cookie sends the request to hyper.
        let general = Wire::open(house.addr).send(with(&request, "cookie: a=b")).response();
        assert_eq!(shape(Wire::open(house.addr).send(&request).response()), shape(general), "{request}");
    }
}

#[test]
fn every_request_of_a_connection_has_its_own_token_and_host() {
    let house = House::open();
    let (mut owner, mut wire) = (Wire::open(house.addr), busy(&house));
    let grant = format!(r#"{{"principal":"guest","role":"reader","token":"{}"}}"#, blake3::hash(b"guest"));
    assert_eq!(owner.send(house.post("/v1/default/space/grant", &grant)).response().status, 200);
    let mut status = |request: &str| wire.send(request).response().status;
    let put = house.post(PUT, r#"{"key":"k","value":1}"#);
    let (guest_put, guest_get) =
        (put.replace(&house.token, "guest"), house.get(GET).replace(&house.token, "guest"));
    assert_eq!([&put, &guest_put, &put, &guest_get].map(|request| status(request)), [200, 403, 200, 200]);
    let revoke = house.post("/v1/default/space/revoke", r#"{"principal":"guest"}"#);
    assert_eq!(owner.send(revoke).response().status, 200);
    assert_eq!([&guest_get, &put].map(|request| status(request)), [401, 200]);
    assert_eq!(status(&put.replace(&house.addr.to_string(), "other.example")), 421);
}

#[test]
fn requests_in_pieces_and_behind_a_wait_are_answered_in_order() {
    let house = House::open();
    let (mut other, mut wire) = (Wire::open(house.addr), busy(&house));
    wire.send(house.post("/v1/default/queue/claim", r#"{"queue":"q","wait_ms":20000}"#));
    let stats = house.get("/v1/default/queue/stats?queue=q");
    assert!((0..100_000).any(|_| other.send(&stats).response().json()["claimers"] == 1));
    let requests = [house.post(PUT, r#"{"key":"k","value":"late"}"#), house.get(GET)].concat();
    let (before, after) = requests.as_bytes().split_at(requests.find("late").unwrap());
    before.chunks(7).for_each(|piece| _ = wire.send(piece));
    other.send(house.post("/v1/default/queue/push", r#"{"queue":"q","body":7}"#)).response();
    assert_eq!(wire.response().json()["tasks"][0]["body"], 7);
    after.chunks(7).for_each(|piece| _ = wire.send(piece));
    assert_eq!(wire.response().status, 200);
    assert_eq!(wire.response().json()["value"], "late");
}

#[test]
fn a_body_that_is_cut_off_is_answered() {
    let house = House::open();
    let request = house.post(PUT, r#"{"key":"k","value":1}"#);
    for mut wire in [Wire::open(house.addr), busy(&house)] {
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
    let house = House::of(options, |config| config.logs = logs.clone()).unwrap();
    let mut writer = busy(&house);
    logs.1.close_gate();
    writer.send(house.post(PUT, r#"{"key":"k","value":1}"#));
    logs.1.wait_for_sync();
    let statuses = std::panic::catch_unwind(std::panic::AssertUnwindSafe(|| {
        ["/healthz", "/metrics"].map(|path| Wire::open(house.addr).send(house.get(path)).response().status)
    }));
    // Also after a failure, or the node could not stop.
    logs.1.open_gate();
    assert_eq!(statuses.ok(), Some([200, 200]));
    assert_eq!(writer.response().status, 200);
}
