//! Reads the commits of a repository and their changes.
//!
//! The definition of a change, here and in the oracle:
//!
//! - A merge has no changes, because they were counted on its branch.
//! - A rename is one removed and one added file.
//! - A binary file has no lines.
//! - `.mailmap` determines the names of people. Paths are written as git prints them.

use std::fmt::Write as _;
use std::io::{self, ErrorKind, Write as _};
use std::path::{Path, PathBuf};
use std::process::{Command, Stdio};

use serde_json::Value;
use synod_client::git::git_with;

use super::{Graph, TOGETHER_MAX, plain};
use crate::Usage;
use crate::random::Random;

/// One file in one commit: the unit of work of the demo.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub commit: String,
    pub author: String,
    /// Its position among the files of the commit, from 0.
    pub place: u64,
    pub path: String,
    /// Lines added and removed.
    pub lines: (u64, u64),
    /// The files of the commit after this one, so that each pair of files is in exactly one change; empty for large commits.
    pub after: Vec<String>,
}

impl Change {
    /// A key that identifies the change, also when it is read again.
    pub fn key(&self) -> String {
        format!("{} {}", self.commit, self.place)
    }

    /// The graph of this change.
    pub fn graph(&self) -> Graph {
        let mut graph = Graph::default();
        let (person, mut inner) = (format!("person:{}", self.author), format!("file:{}", self.path));
        if self.place == 0 {
            graph.add(person.clone(), [1, 0, 0]);
        }
        graph.add(format!("{person}\t{inner}"), [1, self.lines.0, self.lines.1]);
        for other in self.after.iter().filter(|other| **other != self.path) {
            let (first, second) = (other.min(&self.path), other.max(&self.path));
            graph.add(format!("file:{first}\tfile:{second}"), [1, 0, 0]);
        }
        graph.add(inner.clone(), [1, 0, 0]);
        for end in self.path.rmatch_indices('/').map(|(at, _)| Some(at)).chain([None]) {
            let around = format!("directory:{}", end.map_or(".", |end| &self.path[..end]));
            graph.add(format!("{inner}\t{around}"), [1, 0, 0]);
            graph.add(around.clone(), [1, 0, 0]);
            inner = around;
        }
        graph
    }

    /// The change as the body of a job.
    pub fn to_json(&self) -> Value {
        let Change { commit, author, place, path, lines, after } = self;
        serde_json::json!([commit, author, place, path, lines, after])
    }

    /// Reads the change from the body of a job.
    pub fn from_json(body: &Value) -> serde_json::Result<Change> {
        let (commit, author, place, path, lines, after) = serde_json::from_value(body.clone())?;
        Ok(Change { commit, author, place, path, lines, after })
    }
}

/// A repository at the commit that was checked out when it was opened.
#[derive(Clone, Debug)]
pub struct Repository {
    /// A directory in it.
    pub dir: PathBuf,
    /// The newest commit to read.
    pub head: String,
}

impl Repository {
    /// Opens the repository that contains `dir`.
    pub fn open(dir: &Path) -> Result<Repository, Usage> {
        let shown = dir.display();
        if !dir.is_dir() {
            return Err(Usage(format!("folder {shown} not found; name a git repository with --repo")));
        }
        let found = output(git(dir, "rev-parse").args(["--verify", "HEAD^{commit}"]));
        let explain = |why: io::Error| match why.to_string() {
            _ if why.kind() == ErrorKind::NotFound => "git not found; install it or add it to PATH".into(),
            error if error.contains("not a git repository") => {
                format!("{shown} is not in a git repository; name one with --repo")
            }
            error if error.contains("single revision") || error.contains("unknown revision") => {
                format!(
                    "the repository at {shown} has no commits yet; commit something or name another repository with --repo"
                )
            }
            error => format!("git cannot read {shown}: {error}"),
        };
        let head = found.map_err(|why| Usage(explain(why)))?.trim().to_owned();
        let dir = dir.canonicalize().unwrap_or_else(|_| dir.to_owned());
        Ok(Repository { dir, head })
    }

    /// The name of the top directory.
    pub fn name(&self) -> String {
        let top = output(git(&self.dir, "rev-parse").arg("--show-toplevel")).unwrap_or_default();
        let top = if top.trim().is_empty() { &self.dir } else { Path::new(top.trim()) };
        top.file_name().map_or("repository".into(), |name| name.to_string_lossy().into_owned())
    }

    /// Whether the repository is a shallow clone.
    pub fn shallow(&self) -> bool {
        output(git(&self.dir, "rev-parse").arg("--is-shallow-repository"))
            .is_ok_and(|output| output.trim() == "true")
    }

    /// All commits up to the head, parents first, in a stable order.
    pub fn commits(&self) -> io::Result<Vec<String>> {
        let list = output(git(&self.dir, "rev-list").args(["--reverse", "--topo-order", &self.head]))?;
        Ok(list.lines().map(str::to_owned).collect())
    }
}

/// The changes of these commits in the repository at `dir`, in order.
pub fn changes(dir: &Path, commits: &[String]) -> io::Result<Vec<Change>> {
    let words =
        ["--no-walk=unsorted", "--no-diff-merges", "--no-renames", "--numstat", "--format=%x01%H%x09%aN"];
    let log = output(git(dir, "log").args(words).args(commits))?;
    let mut changes = Vec::new();
    for commit in log.split('\u{1}').skip(1) {
        let (head, files) = commit.split_once('\n').unwrap_or((commit, ""));
        let (commit, author) = head.split_once('\t').unwrap_or((head, ""));
        let files: Vec<Vec<&str>> = files
            .lines()
            .filter(|line| !line.is_empty())
            .map(|line| line.splitn(3, '\t').collect())
            .collect();
        for (place, file) in files.iter().enumerate() {
            let [added, removed, path] = file[..] else {
                return Err(io::Error::other(format!("git log printed {file:?}")));
            };
            let after = if files.len() <= TOGETHER_MAX { &files[place + 1..] } else { &[] };
            changes.push(Change {
                commit: commit.to_owned(),
                author: plain(author),
                place: place as u64,
                path: plain(path),
                lines: (added.parse().unwrap_or(0), removed.parse().unwrap_or(0)),
                after: after.iter().map(|file| plain(file[2])).collect(),
            });
        }
    }
    Ok(changes)
}

/// A git command in this repository, independent of the user's settings and environment.
pub fn git(dir: &Path, verb: &str) -> Command {
    let settings = [
        "core.quotePath=false",
        "log.showRoot=true",
        "log.showSignature=false",
        "diff.relative=false",
        "i18n.logOutputEncoding=UTF-8",
    ];
    let mut git = git_with(dir, &settings, verb);
    for name in ["GIT_DIR", "GIT_WORK_TREE", "GIT_INDEX_FILE", "GIT_PREFIX"] {
        git.env_remove(name);
    }
    git.env("LC_ALL", "C").stdin(Stdio::null());
    git
}

fn output(git: &mut Command) -> io::Result<String> {
    let done = git.output()?;
    match done.status.success() {
        true => Ok(String::from_utf8_lossy(&done.stdout).into_owned()),
        false => Err(io::Error::other(String::from_utf8_lossy(&done.stderr).trim().to_owned())),
    }
}

/// Generates a repository, for use outside of one: five people change four parts of a program, mostly their own part.
pub fn generate(dir: &Path) -> io::Result<()> {
    let (people, parts) = (["Ada", "Bo", "Cleo", "Dev", "Edda"], ["server", "client", "storage", "docs"]);
    let (mut stream, mut random) = (String::new(), Random::new(1));
    for n in 0..240 {
        let part = random.below(4) as usize;
        let who = if random.below(4) > 0 { people[part] } else { people[random.below(5) as usize] };
        let (about, at) = (format!("Change {} ({n})", parts[part]), 1_767_258_000 + n * 5_400);
        let _ = write!(
            stream,
            "commit refs/heads/main\ncommitter {who} <{who}@example.com> {at} +0000\ndata {}\n{about}\n",
            about.len()
        );
        let first = random.below(9);
        for file in first..=first + random.below(3) {
            let text = format!("{}\n", n + file).repeat(1 + (n % 17) as usize);
            let _ = writeln!(
                stream,
                "M 100644 inline {}/part-{}.txt\ndata {}\n{text}",
                parts[part],
                file % 9,
                text.len()
            );
        }
    }
    std::fs::create_dir_all(dir)?;
    output(git(dir, "init").args(["-q", "-b", "main"]))?;
    let mut import = git(dir, "fast-import").arg("--quiet").stdin(Stdio::piped()).spawn()?;
    import.stdin.take().expect("stdin is piped").write_all(stream.as_bytes())?;
    import.wait().map(drop)
}

#[cfg(test)]
mod tests {
    use std::fs;

    use super::*;
    use crate::graph::oracle;

    /// Compares the sum of all changes with the graph of the oracle.
    fn check(dir: &Path) -> Graph {
        let repository = Repository::open(dir).unwrap();
        let mut graph = Graph::default();
        for commits in repository.commits().unwrap().chunks(7) {
            for change in changes(dir, commits).unwrap() {
                assert_eq!(Change::from_json(&change.to_json()).unwrap(), change);
                graph.merge(&change.graph());
            }
        }
        let right = oracle::graph(dir, &repository.head).unwrap();
        assert_eq!(graph.compare(&right).examples, Vec::<String>::new());
        graph
    }

    #[test]
    fn changes_and_oracle_agree_on_unusual_names_renames_and_merges() {
        let dir = crate::test_dir("unusual");
        let git = |words: &[&str]| {
            let who = ["-c", "user.name=Ada", "-c", "user.email=a@example.org", "-c", "commit.gpgsign=false"];
            let done = Command::new("git").arg("-C").arg(&dir).args(who).args(words).output().unwrap();
            assert!(done.status.success(), "{}", String::from_utf8_lossy(&done.stderr));
        };
        fs::create_dir_all(dir.join("a \"b\"/ü")).unwrap();
        git(&["init", "-q", "-b", "main"]);
        fs::write(dir.join("a \"b\"/ü/tab\there"), "one\ntwo\n").unwrap();
        fs::write(dir.join("back\\slash"), "x").unwrap();
        fs::write(dir.join("bytes"), [0, 1, 2]).unwrap();
        git(&["add", "."]);
        git(&["commit", "-qm", "unusual names, a binary file"]);
        git(&["mv", "bytes", "renamed"]);
        git(&["commit", "-qm", "a rename"]);
        git(&["commit", "-qm", "nothing", "--allow-empty"]);
        git(&["checkout", "-qb", "side", "HEAD~1"]);
        (0..31).for_each(|n| fs::write(dir.join(format!("many{n}")), "x\n").unwrap());
        git(&["add", "."]);
        git(&["commit", "-qm", "more files than count as changed together"]);
        git(&["checkout", "-q", "main"]);
        git(&["merge", "-q", "--no-ff", "-m", "a merge", "side"]);
        let graph = check(&dir);
        assert_eq!(graph.totals()[..2], [3, 36]);
        assert_eq!(graph.edges("file", "file").count(), 4);
        assert_eq!(Repository::open(&dir).unwrap().commits().unwrap().len(), 5);
        fs::remove_dir_all(dir).unwrap();
    }

    #[test]
    fn changes_and_oracle_agree_on_the_history_of_this_source() {
        let here = Path::new(env!("CARGO_MANIFEST_DIR"));
        // A source archive has no history to compare.
        if Repository::open(here).is_ok() {
            check(here);
        }
    }
}
