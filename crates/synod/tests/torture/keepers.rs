//! A cluster of any size with artefacts, and what its files contain.

use crate::common::client::Client;
use crate::common::process::{Process, synod};
use crate::common::{until, until_within};
use crate::members::{Anywhere, cluster_status, free_address, told};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// The length of a part, and the parts of a blob.
pub const PART: usize = 1_024;
pub const PARTS: usize = 64;
/// How long a repair may take.
pub const REPAIR: Duration = Duration::from_secs(120);

/// Nodes by name; the first is `a`.
pub struct Nodes {
    dir: PathBuf,
    pub running: BTreeMap<char, Process>,
    /// Options of `synod serve`.
    pub options: Vec<&'static str>,
}

impl Nodes {
    /// Makes `a`, which may have data, the first member, and lets voters and keepers join.
    pub fn start(dir: &Path, voters: &str, keepers: &str, options: &[&'static str]) -> Nodes {
        let mut nodes = Nodes { dir: dir.to_owned(), running: BTreeMap::new(), options: options.to_vec() };
        told(&nodes.dir('a'), &["cluster", "init", "--no-start", "--address", &free_address()]);
        nodes.run('a', &[]);
        voters.chars().for_each(|name| nodes.join(name, &[], &[]));
        keepers.chars().for_each(|name| nodes.join(name, &["--keeper"], &[]));
        nodes
    }

    pub fn dir(&self, name: char) -> PathBuf {
        self.dir.join(name.to_string())
    }

    /// The folder with the parts of a node.
    pub fn store(&self, name: char) -> PathBuf {
        self.dir(name).join("spaces/default/parts")
    }

    pub fn run(&mut self, name: char, options: &[&str]) {
        let (dir, words) =
            (self.dir(name), [&["serve", "--http", "127.0.0.1:0"], &self.options[..], options].concat());
        self.running.insert(name, Process::run(synod(&dir, &words), &dir));
    }

    pub fn kill(&mut self, name: char) {
        self.running.remove(&name).unwrap().kill();
    }

    /// Runs a command on a node.
    pub fn tell(&self, name: char, words: &[&str]) -> Value {
        told(&self.dir(name), &[words, &["--space", "default"]].concat())
    }

    /// The same on any node that runs.
    pub fn any(&self, words: &[&str]) -> Value {
        self.tell(*self.running.keys().next().unwrap(), words)
    }

    /// The status of the cluster, from any node that runs.
    fn status(&self) -> Value {
        cluster_status(&self.running.values().next().unwrap().data)
    }

    pub fn id(&self, name: char) -> String {
        let identity = std::fs::read(self.dir(name).join("cluster.json")).unwrap();
        serde_json::from_slice::<Value>(&identity).unwrap()["id"].to_string()
    }

    /// Adds a node with these options for `join` and `serve`, and waits until it has its role.
    pub fn join(&mut self, name: char, join: &[&str], serve: &[&str]) {
        let (invitation, address) = (self.any(&["cluster", "invite"])["invitation"].take(), free_address());
        let words = ["cluster", "join", "--no-start", "--address", &address, invitation.as_str().unwrap()];
        told(&self.dir(name), &[&words, join].concat());
        self.run(name, serve);
        let is_keeper = join.contains(&"--keeper") || serve.contains(&"--keeper");
        until("the role of a new member", || {
            let member = self.member(name, "default");
            (member["keeper"] == is_keeper && member["votes"] == !is_keeper).then_some(())
        });
    }

    /// A node as the group of a space knows it.
    pub fn member(&self, name: char, space: &str) -> Value {
        let (status, id) = (self.status(), self.id(name).parse::<u64>().unwrap());
        let members = status["spaces"][space]["members"].as_array().into_iter().flatten();
        members.into_iter().find(|member| member["id"] == id).cloned().unwrap_or_default()
    }

    /// The names of the parts in the files of each running node.
    pub fn parts(&self) -> BTreeMap<char, BTreeSet<String>> {
        let of = |name: &char| {
            let files = std::fs::read_dir(self.store(*name)).into_iter().flatten().flatten();
            let names = files.map(|file| file.file_name().into_string().unwrap());
            (*name, names.filter(|name| !name.ends_with(".unfinished")).collect())
        };
        self.running.keys().map(of).collect()
    }

    /// Waits until the running nodes have three copies of so many parts, and nothing to repair.
    pub fn settled(&self, parts: usize) -> BTreeMap<char, BTreeSet<String>> {
        until_within(REPAIR, "three copies of every part", || {
            std::thread::park_timeout(Duration::from_millis(200));
            let status = self.status();
            let sum = |name: &str| {
                status["artefacts"]
                    .as_array()
                    .unwrap()
                    .iter()
                    .filter_map(|one| one[name].as_u64())
                    .sum::<u64>()
            };
            (sum("missing") + sum("surplus") + sum("in_log") == 0 && sum("parts") == 3 * parts as u64)
                .then_some(())?;
            let (found, mut copies) = (self.parts(), BTreeMap::new());
            found.values().flatten().for_each(|part| *copies.entry(part).or_insert(0) += 1);
            (copies.len() == parts && copies.values().all(|copies| *copies == 3)).then(|| found.clone())
        })
    }
}

/// The content of the blob with this number. No two parts are equal.
pub fn content(number: usize) -> String {
    (0..PARTS).map(|part| format!("{:.<PART$}", format!("<blob {number}, part {part}>"))).collect()
}

pub fn name(content: &str) -> String {
    format!("blake3:{}", blake3::hash(content.as_bytes()))
}

/// Stores a blob, and continues after every failure. Returns when it is acknowledged.
pub fn upload(client: &mut Anywhere, content: &str) {
    let begin = json!({"blob": name(content), "size": content.len(), "part_bytes": PART});
    let stored = client.until_answered("an upload", |client| {
        let begun = client.command("blob/begin", None, &begin)?;
        if !begun.is_ok() || begun.json["stored"] == true {
            return Ok(begun);
        }
        let (path, offset) =
            (format!("/v1/default/blob/upload/{}", begun.json["upload"]), begun.number("offset"));
        let headers = [("upload-offset", &*offset.to_string()), ("upload-complete", "?1")];
        let sent = client.exchange("PATCH", &path, &headers, &content[offset as usize..])?;
        // An earlier attempt may still be running.
        if matches!(sent.code(), "conflict" | "not_found" | "overloaded") {
            Err(std::io::ErrorKind::Interrupted.into())
        } else {
            Ok(sent)
        }
    });
    assert!(stored.status < 300, "{stored:?}");
}

/// Status and body of a download from one node.
pub fn download(dir: &Path, content: &str) -> (u16, String) {
    let path = format!("/v1/default/blob/{}", name(content));
    Client::new(dir, "reader").text("GET", &path, &[], "").unwrap()
}

/// Asserts that a node returns a blob.
pub fn reads(dir: &Path, content: &str) {
    let (status, body) = download(dir, content);
    assert!(body == content, "{}: {status}: {:.300}", dir.display(), body);
}
