//! Requests that a follower passes on to the leader, and clients that go there instead.

use crate::common::client::{Client, find};
use crate::common::until;
use crate::members::Cluster;
use serde_json::json;
use synod_client::{Options, Synod};

/// The responses with status 2xx that a member has sent.
fn answered(cluster: &Cluster, nth: usize) -> u64 {
    let (_, text) = Client::new(&cluster.dirs[nth], "probe").text("GET", "/metrics", &[], "").unwrap();
    let count =
        text.lines().find_map(|line| line.strip_prefix("synod_http_responses_total{status=\"2xx\"} "));
    count.unwrap().parse().unwrap()
}

#[test]
fn the_waiting_requests_of_a_follower_share_one_connection_and_each_gets_its_own_reply() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(dir.path());
    let leader = until("a leader", || cluster.leader());
    let follower = &cluster.dirs[(leader + 1) % 3];
    let mut owner = Client::new(&cluster.dirs[leader], "owner");
    owner.surely("kv/put", "first", &json!({"key": "a", "value": 1})).yes();
    let before = cluster.metric(leader, "http_connections").unwrap();
    std::thread::scope(|scope| {
        for nth in 0..100 {
            scope.spawn(move || {
                let claim = json!({"queue": format!("q{nth}"), "wait_ms": 25_000});
                let claimed =
                    Client::new(follower, &format!("wren-{nth}")).surely("queue/claim", "claim", &claim);
                assert_eq!(claimed.yes()["tasks"][0]["body"], nth);
            });
        }
        until("all claims wait", || (owner.metric("parked") == 100).then_some(()));
        assert!(cluster.metric(leader, "http_connections").unwrap() < before + 10);
        for nth in (0..100).rev() {
            owner
                .surely(
                    "queue/push",
                    &format!("push-{nth}"),
                    &json!({"queue": format!("q{nth}"), "body": nth}),
                )
                .yes();
        }
    });
}

#[test]
fn the_rust_sdk_moves_to_the_leader_past_an_address_that_is_down() {
    let dir = tempfile::tempdir().unwrap();
    let cluster = Cluster::start(dir.path());
    let leader = until("a leader", || cluster.leader());
    let follower = (leader + 1) % 3;
    let [(first, token), (last, _)] = [follower, leader].map(|nth| find(&cluster.dirs[nth]).unwrap());
    let silent = std::net::TcpListener::bind("127.0.0.1:0").unwrap();
    let url = Some(format!("http://{first},http://{},http://{last}", silent.local_addr().unwrap()));
    let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().unwrap();
    let space =
        Synod::connect(Options { url, token: Some(token), ..Options::default() }).unwrap().space("default");
    until("calls that pass the follower by", || {
        let before = answered(&cluster, follower);
        for _ in 0..20 {
            runtime.block_on(space.call("kv", "increment", &json!({"key": "count"}))).unwrap();
        }
        (answered(&cluster, follower) < before + 10).then_some(())
    });
}
