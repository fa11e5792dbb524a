//! Members of a cluster whose disks are older than what they have confirmed, or damaged.

use crate::common::client::Client;
use crate::common::process::{output, output_within, synod};
use crate::common::{LONG, copy_all, until};
use crate::hosts::isolated;
use crate::members::Cluster;
use serde_json::json;

#[test]
fn a_member_stops_if_the_others_have_replaced_its_entries() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let put = |nth: usize, cluster: &Cluster, value: &str| {
            let mut client = Client::new(&cluster.dirs[nth], "heron");
            for n in 0..20 {
                let key = format!("{value}-{n}");
                client.surely("kv/put", &key, &json!({"key": key, "value": value})).yes();
            }
        };
        // The third machine comes back with an older copy of its disk.
        let older = dir.path().join("older");
        assert!(cluster.nodes[2].take().unwrap().stop().success());
        copy_all(&cluster.dirs[2], &older);
        cluster.run(2);
        until("three voters", || cluster.is_whole().then_some(()));
        cluster.kill(1);
        put(0, &cluster, "lost");
        cluster.kill(2);
        // A killed machine may not know that its last entries were decided.
        assert!(cluster.nodes[0].take().unwrap().stop().success());
        std::fs::remove_dir_all(&cluster.dirs[2]).unwrap();
        std::fs::rename(&older, &cluster.dirs[2]).unwrap();
        cluster.run(1);
        cluster.run(2);
        put(1, &cluster, "kept");
        let output = output_within(synod(&cluster.dirs[0], &["serve", "--http", "127.0.0.1:0"]), LONG);
        let said = String::from_utf8_lossy(&output.stderr);
        assert!(!output.status.success() && said.contains("join again"), "{output:?}");
        let repair = output_within(
            synod(&cluster.dirs[0], &["repair", "log", "--agreed", "--space", "default"]),
            LONG,
        );
        let said = String::from_utf8_lossy(&repair.stderr);
        assert!(!repair.status.success() && said.contains("member of a cluster"), "{repair:?}");
    });
}

#[test]
fn a_follower_with_an_older_disk_catches_up_and_a_damaged_journal_is_found() {
    isolated(|| {
        let dir = tempfile::tempdir().unwrap();
        let mut cluster = Cluster::start(dir.path());
        let (older, own) = (dir.path().join("older"), cluster.dirs[2].clone());
        let mut client = Client::new(&cluster.dirs[0], "heron");
        let mut replicate = |key: &str| {
            client.surely("kv/put", key, &json!({"key": key, "value": 1})).yes();
            let query = format!("kv/get?key={key}&stale=ok");
            until(&query, || Client::new(&own, "wren").ask(&query).is_ok().then_some(()));
        };
        cluster.kill(2);
        copy_all(&own, &older);
        cluster.run(2);
        ["needle", "a", "b", "c", "d"].into_iter().for_each(&mut replicate);
        assert!(cluster.nodes[2].take().unwrap().stop().success());
        let newer = dir.path().join("newer");
        std::fs::rename(&own, &newer).unwrap();
        std::fs::rename(&older, &own).unwrap();
        cluster.run(2);
        replicate("after");

        for file in std::fs::read_dir(newer.join("spaces/default/journal")).unwrap().flatten() {
            let mut bytes = std::fs::read(file.path()).unwrap_or_default();
            if let Some(at) = bytes.windows(6).position(|part| part == b"needle") {
                bytes[at] ^= 1;
                std::fs::write(file.path(), bytes).unwrap();
            }
        }
        let doctor = output(synod(&newer, &["doctor"]));
        let said = String::from_utf8_lossy(&doctor.stdout);
        assert!(said.contains("damaged journal") && said.contains("join again"), "{said}");
    });
}
