//! Stalled handshakes are closed and do not delay other connections.

use crate::api::Api;
use crate::authority::{Authority, DAY};
use crate::wire::{Wire, socket};
use std::io::{Read, Write};
use std::time::{Duration, Instant};

#[test]
fn a_stalled_handshake_is_closed_while_others_are_served() {
    let (authority, files) = (Authority::new(), tempfile::tempdir().unwrap());
    let tls = authority.sign(&["localhost"], DAY).put(files.path());
    let api = Api::with(|options| {
        options.tls = Some(tls);
        options.limits.head_timeout_ms = 400;
    });
    let begun = Instant::now();
    // No bytes; only the first byte; a record that is announced longer than it is.
    let beginnings: [&[u8]; 3] = [&[], &[22], &[22, 3, 1, 2, 0, 1, 0, 1, 252, 3, 3]];
    let mut stalled: Vec<_> = (0..60).map(|n| (socket(api.addr), beginnings[n % 3])).collect();
    for (socket, beginning) in &mut stalled {
        socket.write_all(beginning).unwrap();
    }
    let served = Wire::open(api.addr, &authority).exchange(&api.get("/healthz"));
    assert_eq!(served.status, 200, "with sixty stalled handshakes");
    for (mut socket, beginning) in stalled {
        let mut rest = Vec::new();
        // A reset counts as closing, too.
        let _ = socket.read_to_end(&mut rest);
        let after = begun.elapsed();
        assert!(
            after >= Duration::from_millis(300) && after < Duration::from_secs(10),
            "{beginning:?}: {after:?}"
        );
    }
    assert_eq!(Wire::open(api.addr, &authority).exchange(&api.get("/healthz")).status, 200);
}

/// The time limit for headers starts again with each request and does not apply to idle connections.
#[test]
fn an_idle_connection_stays_open_after_its_handshake() {
    let (authority, files) = (Authority::new(), tempfile::tempdir().unwrap());
    let tls = authority.sign(&["localhost"], DAY).put(files.path());
    let api = Api::with(|options| {
        options.tls = Some(tls);
        options.limits.head_timeout_ms = 200;
    });
    let mut quiet = Wire::open(api.addr, &authority);
    // A second, silent connection measures the time: when it is closed, the idle one has exceeded the limit for headers.
    let mut clock = socket(api.addr);
    let _ = clock.read_to_end(&mut Vec::new());
    assert_eq!(quiet.exchange(&api.get("/healthz")).status, 200);
    let mut clock = socket(api.addr);
    let _ = clock.read_to_end(&mut Vec::new());
    assert_eq!(quiet.exchange(&api.get("/healthz")).status, 200);
}
