//! Tokens in a cluster.

use crate::common::LONG;
use crate::common::client::{Client, bytes, find};
use crate::common::until;
use crate::hosts::isolated;
use crate::members::{Cluster, told};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::TcpStream;

#[test]
fn the_streams_of_a_revoked_token_end_at_every_member() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::start(dir.path());
        let made = told(&cluster.dirs[0], &["agent", "token", "wren", "--space", "default"]);
        let token = made["token"].as_str().unwrap();
        let open = |data: &std::path::PathBuf| {
            let mut client = Client::new(data, "wren").with_token(token);
            until("a member that knows the token", || client.ask("space/me").is_ok().then_some(()));
            let mut socket = TcpStream::connect(find(data).unwrap().0).unwrap();
            socket.set_read_timeout(Some(LONG)).unwrap();
            socket
                .write_all(&bytes(token, "GET", "/v1/default/events", &[("connection", "close")], ""))
                .unwrap();
            let (mut stream, mut status) = (BufReader::new(socket), String::new());
            stream.read_line(&mut status).unwrap();
            assert!(status.contains(" 200 "), "{status}");
            stream
        };
        let streams: Vec<_> = cluster.dirs.iter().map(open).collect();
        told(&cluster.dirs[1], &["space", "revoke", "wren", "--space", "default"]);
        told(&cluster.dirs[1], &["queue", "push", "later", "1", "--space", "default"]);
        for stream in streams {
            let mut rest = String::new();
            // A stream that stayed open would have a heartbeat every 15 s.
            stream.take(4_096).read_to_string(&mut rest).unwrap();
            assert!(rest.contains("unauthenticated") && !rest.contains("queue.pushed"), "{rest}");
        }
    });
}
