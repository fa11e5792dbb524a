//! An agent with durable steps, whose worker is killed inside of a step, and then its node.

use crate::common::child::{Running, Tested, clean_command, search_path};
use crate::common::client::Client;
use crate::common::process::{Process, program, verify_clean};
use crate::common::{turn, until};
use crate::members::Cluster;
use serde_json::json;
use std::fs;
use std::path::Path;
use std::process::Stdio;

/// Each step notes its call in the file `calls`. The second one takes `$HANG` seconds.
const AGENT: &str = r#"set -e
plan=$(synod step plan -- sh -c 'echo plan | tee -a calls')
draft=$(synod step write -- sh -c 'echo write | tee -a calls; exec sleep $HANG')
answer=$(synod step 'Publish it?' --ask --option yes --option no)
echo "$plan, $draft, $answer"
"#;

fn worker(home: &Path, data: &Path, hang_s: u32) -> Running {
    let mut work = clean_command(program());
    work.args(["work", "research", "--raw", "--lease", "5s", "--", "sh", "-c", AGENT]);
    work.env("SYNOD_DATA", data).env("SYNOD_SPACE", "default").env("PATH", search_path());
    work.env("HANG", hang_s.to_string()).current_dir(home);
    Running::start(work.stdin(Stdio::null()).stdout(Stdio::null()).stderr(Stdio::null()))
}

/// Runs the agent at the node of `data`. `crash` happens between its two workers.
fn only_the_running_step_repeats(data: &Path, crash: impl FnOnce()) {
    let home = tempfile::tempdir().unwrap();
    let calls = || fs::read_to_string(home.path().join("calls")).unwrap_or_default();
    let mut client = Client::new(data, "ada");
    let task = client.surely("queue/push", "push", &json!({"queue": "research"})).number("task");
    let reaches = |state: &str| {
        let (mut reader, path) = (Client::new(data, "ada"), format!("/v1/default/queue/show?task={task}"));
        until(state, || {
            Some(reader.exchange("GET", &path, &[], "").ok()?.json).filter(|it| it["state"] == state)
        })
    };

    let mut first = worker(home.path(), data, 60);
    until("the second step", || (calls() == "plan\nwrite\n").then_some(()));
    first.end();
    crash();

    let _second = worker(home.path(), data, 0);
    reaches("parked");
    client.surely("queue/answer", "answer", &json!({"task": task, "answer": "yes"})).yes();
    assert_eq!(reaches("done")["result"], "plan, write, yes");
    assert_eq!(calls(), "plan\nwrite\nwrite\n");
}

#[test]
fn an_agent_resumes_after_a_restart_of_its_node() {
    let dir = tempfile::tempdir().unwrap();
    let (first, mut second) = (Process::start(dir.path()), None);
    only_the_running_step_repeats(dir.path(), || {
        first.kill();
        second = Some(Process::start(dir.path()));
    });
    assert!(second.unwrap().stop().success());
    verify_clean(dir.path());
}

#[test]
fn an_agent_resumes_under_the_next_leader_of_a_cluster() {
    let (_turn, dir) = (turn(), tempfile::tempdir().unwrap());
    let mut cluster = Cluster::start(dir.path());
    let leader = until("a leader", || cluster.leader());
    let follower = cluster.dirs[(leader + 1) % 3].clone();
    only_the_running_step_repeats(&follower, || {
        cluster.kill(leader);
        until("another leader", || cluster.leader());
    });
    cluster.nodes.into_iter().flatten().for_each(|node| assert!(node.stop().success()));
    verify_clean(&follower);
}
