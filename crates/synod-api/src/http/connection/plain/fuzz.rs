//! Whatever counts as a plain request, hyper reads in the same way.

use super::*;
use crate::http::wire::body::Body;
use crate::http::wire::from_wire;
use hyper::body::Incoming;
use std::cell::RefCell;

const SEEDS: [&[u8]; 4] = [
    b"POST /v1/default/queue/push HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer t\r\ncontent-type: application/json\r\nsynod-sequence: 7/1\r\ncontent-length: 42\r\n\r\n{\"queue\":\"q\",\"body\":[1.0],\"after\":[1, 2]}  ",
    b"GET /v1/default/kv/get?key=a%20b&at=2026-01-31T10:52:00Z&if_lock=a@1 HTTP/1.1\r\nHost: [::1]:7171\r\nAuthorization: Bearer t\r\nConnection: keep-alive\r\nbaggage: a=1,b=2\r\n\r\n",
    b"POST /v1/default/kv/put HTTP/1.1\r\nhost: localhost\r\nauthorization: Bearer t\r\ntransfer-encoding: chunked\r\n\r\n2\r\n{}\r\n0\r\n\r\n",
    b"POST /v1/default/queue/claim HTTP/1.1\r\nhost: a\r\nauthorization: Bearer t\r\nidempotency-key: \"k\"\r\nsynod-timeout-ms: 5\r\nsynod-if-term: e@3\r\ncontent-length: 2\r\n\r\n{}GET / HTTP/1.1\r\n\r\n",
];

/// Method, target, number of headers and body of the first request.
async fn read_by_hyper(bytes: &[u8]) -> Option<(Method, String, usize, Vec<u8>)> {
    let ((mut client, server), read) = (tokio::io::duplex(1 << 20), RefCell::new(None));
    client.write_all(bytes).await.ok()?;
    client.shutdown().await.ok()?;
    let service = hyper::service::service_fn(async |request: hyper::Request<Incoming>| {
        let (head, body) = request.into_parts();
        let body = from_wire::whole(body, BYTES_MAX).await.ok();
        read.replace(body.map(|body| (head.method, head.uri.to_string(), head.headers.len(), body.to_vec())));
        Ok::<_, std::io::Error>(hyper::Response::new(Body::empty()))
    });
    let mut http = hyper::server::conn::http1::Builder::new();
    let line = synod_node::support::line::line(server);
    let _ = http.keep_alive(false).half_close(true).serve_connection(line, service).await;
    read.into_inner()
}

#[test]
fn fuzzed_requests_are_read_as_hyper_reads_them() {
    let (runtime, mut plain) = (tokio::runtime::Builder::new_current_thread().build().unwrap(), 0);
    synod_rig::fuzz::run(&SEEDS, |bytes, _| {
        let mut headers = [httparse::EMPTY_HEADER; HEADERS_MAX];
        let mut request = httparse::Request::new(&mut headers);
        let Ok(httparse::Status::Complete(start @ ..=BYTES_MAX)) = request.parse(bytes) else { return };
        let Some(head) = Head::of(&request) else { return };
        let (path, query) = head.target.split_once('?').unwrap_or((head.target, ""));
        let Ok(Route::Verb(_, spec)) = routes::find(&head.method, path) else { return };
        let Some(body) = bytes.get(start..start + head.length) else { return };
        // These may refuse, but not panic.
        let _ = RequestOptions::of(head.pairs(), Some(query))
            .map(|it| synod_core::json::words(spec, &it.words).is_ok());
        let _ = (
            head.token(),
            from_wire::readable(body).map(|it| synod_node::node::encode_query(spec, &it).is_ok()),
        );
        let own = (head.method, head.target.to_owned(), head.headers.len(), body.to_vec());
        assert_eq!(runtime.block_on(read_by_hyper(bytes)), Some(own));
        plain += 1;
    });
    assert!(plain > 1_000, "only {plain} cases were plain");
}
