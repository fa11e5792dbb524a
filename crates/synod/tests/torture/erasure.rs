//! A redaction reaches payloads that have left the log, and are still in the Raft journals.

use crate::cluster::holds;
use crate::common::client::Client;
use crate::common::process::{output, synod};
use crate::common::until;
use crate::hosts::isolated;
use crate::members::{Cluster, told};
use serde_json::json;
use std::path::Path;

fn newest_checkpoint(space: &Path) -> Option<u64> {
    let files = std::fs::read_dir(space.join("checkpoints")).ok()?.flatten();
    files.filter_map(|file| file.file_name().to_str()?.strip_suffix(".checkpoint")?.parse().ok()).max()
}

#[test]
fn payloads_that_compaction_has_dropped_are_erased_from_the_journals() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let cluster = Cluster::start(dir.path());
        let data = &cluster.dirs[0];
        let mut client = Client::new(data, "heron");
        for name in ["ada", "eve"] {
            let body = format!("secret-of-{name}{}", " notes".repeat(60_000));
            client.surely("queue/push", name, &json!({"queue": "q", "body": body, "labels": [name]})).yes();
        }
        told(data, &["queue", "cancel", "--queue", "q", "--space", "default"]);
        told(data, &["queue", "purge", "q", "--ended", "--space", "default"]);
        let (space, mut keys) = (data.join("spaces/default"), 0..);
        let mut fill = |bytes| {
            let filler = json!({"key": "filler", "value": "x".repeat(bytes)});
            client.surely("kv/put", &keys.next().unwrap().to_string(), &filler).yes()["index"]
                .as_u64()
                .unwrap()
        };
        // Compaction needs two checkpoints behind the first segment. This is too little to replace the journal.
        for _ in 0..3 {
            let first = (0..20).map(|_| fill(200_000)).min();
            until("a checkpoint", || {
                fill(1);
                (newest_checkpoint(&space) >= first).then_some(())
            });
        }
        until("the compaction of the log", || (!holds(&[space.join("log")], "secret-of-")).then_some(()));
        for (secret, how, what) in
            [("secret-of-ada", "--label", "ada"), ("secret-of-eve", "--containing", "of-eve")]
        {
            assert!(holds(&cluster.dirs, secret), "the journals have it");
            let words = ["redact", how, what, "--reason", "on request", "--yes", "--space", "default"];
            told(data, &words);
            assert!(!holds(&cluster.dirs, secret));
            assert_eq!(output(synod(data, &words)).status.code(), Some(3), "nothing is left");
        }
    });
}
