//! The steps, children and output of a task on a cluster.

use crate::common::client::Client;
use crate::common::process::verify_clean;
use crate::common::until;
use crate::hosts::isolated;
use crate::members::Cluster;
use serde_json::{Value, json};

/// Records a step and its output, spawns a child, and waits for it. Returns the parent.
pub fn begin(client: &mut Client) -> u64 {
    let mut keys = 0..;
    let mut call = |verb: &str, body: Value| {
        client.surely(&format!("queue/{verb}"), &format!("steps-{}", keys.next().unwrap()), &body).yes()
    };
    let task = call("push", json!({"queue": "parents"}))["task"].as_u64().unwrap();
    let fence = call("claim", json!({"queue": "parents"}))["tasks"][0]["fence"].take();
    call("emit", json!({"task": task, "fence": fence, "chunks": [{"data": "thinking", "step": "plan"}]}));
    call("step", json!({"task": task, "fence": fence, "name": "plan", "result": 7, "usage": {"tokens": 10}}));
    let child = call("push", json!({"queue": "children", "parent": task, "fence": fence, "step": "search"}));
    call("suspend", json!({"task": task, "fence": fence, "waits": [{"children": [child["task"]]}]}));
    task
}

/// Finishes the child, and finds all that [`begin`] has recorded.
pub fn resume(client: &mut Client, task: u64) {
    let child = client.surely("queue/claim", "child", &json!({"queue": "children"})).yes()["tasks"][0].take();
    let found = json!({"task": child["task"], "fence": child["fence"], "result": "found"});
    client.surely("queue/finish", "found", &found).yes();
    let parent =
        client.surely("queue/claim", "parent", &json!({"queue": "parents"})).yes()["tasks"][0].take();
    assert_eq!((&parent["task"], &parent["attempt"]), (&json!(task), &json!(1)));
    let mut ask = |verb: &str| client.ask(&format!("queue/{verb}?task={task}")).yes();
    let steps = ask("steps")["steps"].take();
    assert_eq!((&steps[0]["result"], &steps[1]["result"]), (&json!(7), &json!("found")), "{steps}");
    assert_eq!(ask("show")["usage"], json!({"tokens": 10}));
    assert_eq!(ask("output").to_string().matches("thinking").count(), 1);
}

#[test]
fn a_suspended_task_goes_on_with_its_steps_under_the_next_leader() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let first = until("a leader", || cluster.leader());
        let task = begin(&mut Client::new(&cluster.dirs[(first + 1) % 3], "heron"));
        cluster.kill(first);
        let second = until("another leader", || cluster.leader().filter(|leader| *leader != first));
        resume(&mut Client::new(&cluster.dirs[3 - first - second], "wren"), task);
        cluster.nodes.into_iter().flatten().for_each(|node| assert!(node.stop().success()));
        verify_clean(&cluster.dirs[second]);
    });
}
