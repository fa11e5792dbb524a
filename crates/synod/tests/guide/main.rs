//! The guide keeps its promises: every command on its pages is run against a real node, and what it says is compared.
//!
//! ````text
//!   ```console         commands after `$ `, in one shell for the whole page; lines after `> ` belong to the command before
//!   ```console node    `synod serve`: started here, stopped at the end
//!   ```console waits   a second terminal: started, and looked at when the page is over
//!   ```console wren    what an agent of this name asks through `synod mcp`: a tool and its arguments
//!   ```python a.py     a file that the reader saves under this name, in any language
//! ````
//!
//! Each page has a home directory of its own outside of any repository, so that it begins as its reader does.
//! Its first command in an ordinary block, which names the node's directory, begins every terminal.
//! The first page has no such command: its node comes first and uses the default directory.
//! Any number matches any other, and so does a duration. Spaces count as one, and `…` at the end of a line stands for the rest of it.
//! `UPDATE_GOLDENFILES=1` (that is `cargo xtask golden`) writes what comes out into the page.

mod agents;
#[path = "../common/mod.rs"]
mod common;
mod pages;

use self::agents::Agents;
use crate::common::child::{Running, Tested, search_path};
use std::io::{BufRead, BufReader, Read, Write};
use std::path::{Path, PathBuf};
use std::process::{ChildStdin, ChildStdout, Command, Stdio};
use std::time::{Duration, Instant};

const ROOT: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// How long anything may take.
const PATIENCE: Duration = Duration::from_secs(60);
/// What the shell says when a command is over.
const OVER: &str = "--- over ---";

/// A page in pieces: prose as it stands, and commands with what they print.
enum Piece {
    Prose(String),
    Command { typed: String, printed: Vec<String>, terminal: Terminal },
}

#[derive(Clone, PartialEq)]
enum Terminal {
    First,
    Node,
    Second,
    Agent(String),
}

/// Plays a page below `docs`, after `install` has put what its reader has into the home directory.
fn check(page: &str, install: fn(&Path)) {
    let path = Path::new(ROOT).join("docs").join(page);
    let text = std::fs::read_to_string(&path).unwrap();
    let mut pieces = read(&text);
    for program in ["curl", "python3"] {
        let needs =
            |piece: &Piece| matches!(piece, Piece::Command { typed, .. } if typed.starts_with(program));
        if pieces.iter().any(needs) {
            let found = Command::new(program).arg("--version").output();
            assert!(found.is_ok(), "{page} needs {program}; install it, or run `cargo xtask test cli`");
        }
    }
    let home = tempfile::tempdir().unwrap();
    install(home.path());
    let mut terminals = Terminals::new(home.path());
    let said: Vec<_> = pieces.iter().map(|piece| terminals.run(piece)).collect();
    let later = terminals.end();
    let recording = std::env::var_os("UPDATE_GOLDENFILES").is_some();
    let mut wrong = Vec::new();
    for (piece, said) in pieces.iter_mut().zip(said) {
        let Piece::Command { typed, printed, .. } = piece else { continue };
        let said = match said {
            Said::Now(lines) => lines,
            Said::Later(which) => later[which].clone(),
        };
        if !alike(printed, &said) {
            let lines = said.join("\n");
            wrong.push(format!("$ {typed}\nsays\n{lines}\nand the page has\n{}\n", printed.join("\n")));
            *printed = said;
        }
    }
    if recording {
        std::fs::write(&path, write(&pieces)).unwrap();
    } else {
        assert!(wrong.is_empty(), "docs/{page} differs from what happens:\n\n{}", wrong.join("\n"));
    }
}

/// The shells and the node of one page.
struct Terminals {
    home: PathBuf,
    first: Shell,
    node: Option<Shell>,
    seconds: Vec<Shell>,
    agents: Agents,
    /// The line with which every terminal begins.
    begin: String,
}

enum Said {
    Now(Vec<String>),
    /// When the page is over: 0 the node, then the second terminals.
    Later(usize),
}

impl Terminals {
    fn new(home: &Path) -> Terminals {
        let first = Shell::start(home);
        Terminals {
            home: home.to_owned(),
            first,
            node: None,
            seconds: Vec::new(),
            agents: Agents::default(),
            begin: String::new(),
        }
    }

    fn run(&mut self, piece: &Piece) -> Said {
        let (typed, terminal) = match piece {
            Piece::Command { typed, terminal, .. } => (typed, terminal),
            Piece::Prose(prose) => {
                for (name, text) in files(prose) {
                    std::fs::write(Path::new(&self.first.run("pwd").concat()).join(name), text).unwrap();
                }
                return Said::Now(Vec::new());
            }
        };
        if self.begin.is_empty() && *terminal == Terminal::First {
            self.begin.clone_from(typed);
        }
        match terminal {
            Terminal::First => {
                let lines = self.first.run(typed);
                Said::Now(self.shown(lines))
            }
            Terminal::Agent(name) => {
                let folder = PathBuf::from(self.first.run("pwd").concat());
                let (home, data) = (self.home.clone(), self.data());
                let lines = self.agents.call(name, typed, |command| {
                    own(command, &home).env("SYNOD_DATA", data).current_dir(agents::place(&folder, name));
                });
                Said::Now(self.shown(lines))
            }
            Terminal::Second => {
                let mut shell = self.another();
                let before = self.index();
                shell.type_in(typed);
                self.until("the second terminal has been heard", |terminals| terminals.index() != before);
                self.seconds.push(shell);
                Said::Later(self.seconds.len())
            }
            Terminal::Node => {
                let mut shell = self.another();
                // In place of the shell, so that stopping it stops the node.
                // The default port may be taken on this machine.
                let port = if typed.contains("--http") { "" } else { " --http 127.0.0.1:0" };
                shell.type_in(&format!("exec {typed}{port}"));
                self.node = Some(shell);
                let about = PathBuf::from(self.data()).join("node.json");
                self.until("the node has said where it is", |_| about.exists());
                Said::Later(0)
            }
        }
    }

    /// Another terminal, begun like the first.
    fn another(&self) -> Shell {
        let mut shell = Shell::start(&self.home);
        shell.type_in(&self.begin);
        shell
    }

    /// The node's directory.
    fn data(&mut self) -> String {
        self.first.run("echo ${SYNOD_DATA:-$HOME/.local/state/synod}").concat()
    }

    /// How many requests there were.
    fn index(&mut self) -> String {
        let shown = self.first.run("synod --json space show").concat();
        let json: serde_json::Value = serde_json::from_str(&shown).unwrap_or_default();
        json["index"].to_string()
    }

    fn until(&mut self, what: &str, mut done: impl FnMut(&mut Terminals) -> bool) {
        let begun = Instant::now();
        while !done(self) {
            assert!(begun.elapsed() < PATIENCE, "not within {} s: {what}", PATIENCE.as_secs());
            std::thread::sleep(Duration::from_millis(20));
        }
    }

    /// Ends everything; what the node and the second terminals said.
    fn end(mut self) -> Vec<Vec<String>> {
        let waited: Vec<_> = self.seconds.iter_mut().map(Shell::rest).collect();
        let node = self.node.take().map(|mut shell| {
            let _ = shell.child.kill();
            shell.rest()
        });
        std::iter::once(node.unwrap_or_default()).chain(waited).map(|lines| self.shown(lines)).collect()
    }

    /// As it would stand on a page.
    fn shown(&self, lines: Vec<String>) -> Vec<String> {
        let home = self.home.display().to_string();
        // Readers have an installed build.
        let lines = lines.into_iter().filter(|line| line != synod::bench::UNOPTIMISED);
        lines.map(|line| line.replace(&home, "~")).collect()
    }
}

/// One `sh`, with this build's `synod` in its path.
struct Shell {
    input: Option<ChildStdin>,
    child: Running,
    output: BufReader<ChildStdout>,
}

impl Shell {
    fn start(home: &Path) -> Shell {
        let mut sh = Command::new("sh");
        own(&mut sh, home).current_dir(home).env("PATH", search_path());
        sh.env("PYTHONPATH", Path::new(ROOT).join("sdk/python/src"));
        let mut child = Running::start(sh.stdin(Stdio::piped()).stdout(Stdio::piped()));
        let output = BufReader::new(child.stdout.take().unwrap());
        let input = child.stdin.take();
        let mut shell = Shell { child, input, output };
        shell.type_in("exec 2>&1");
        shell
    }

    fn type_in(&mut self, line: &str) {
        writeln!(self.input.as_mut().unwrap(), "{line}").unwrap();
    }

    /// Runs one command and gives what it printed.
    fn run(&mut self, typed: &str) -> Vec<String> {
        self.type_in(typed);
        self.type_in(&format!("echo '{OVER}'"));
        let mut lines = Vec::new();
        loop {
            let mut line = String::new();
            assert!(self.output.read_line(&mut line).unwrap() > 0, "the shell ended in `{typed}`");
            // What has no line's end (curl) shares its line with the mark.
            if let Some(last) = line.trim_end().strip_suffix(OVER) {
                lines.extend(Some(last.to_owned()).filter(|last| !last.is_empty()));
                return lines;
            }
            lines.push(line.trim_end().to_owned());
        }
    }

    /// Everything it says until it ends.
    fn rest(&mut self) -> Vec<String> {
        self.input = None;
        self.output.by_ref().lines().map_while(Result::ok).collect()
    }
}

/// A command that uses only this home directory.
fn own<'c>(command: &'c mut Command, home: &Path) -> &'c mut Command {
    for name in ["XDG_STATE_HOME", "SYNOD_DATA", "SYNOD_URL", "SYNOD_TOKEN", "SYNOD_SPACE", "SYNOD_AGENT"] {
        command.env_remove(name);
    }
    command.env("HOME", home).env("GIT_CEILING_DIRECTORIES", home)
}

/// The name and the text of each block of code that names a file after its language.
fn files(prose: &str) -> impl Iterator<Item = (&str, &str)> {
    let blocks = prose.split("```").skip(1).step_by(2).filter_map(|block| block.split_once('\n'));
    blocks.filter_map(|(head, text)| Some((head.split_once(' ')?.1, text)))
}

fn read(text: &str) -> Vec<Piece> {
    let mut pieces = vec![Piece::Prose(String::new())];
    let mut inside = None;
    for line in text.lines() {
        match (inside.clone(), line.strip_prefix("```")) {
            (None, Some(word)) if word.starts_with("console") => {
                inside = Some(match word.trim_start_matches("console").trim() {
                    "" => Terminal::First,
                    "node" => Terminal::Node,
                    "waits" => Terminal::Second,
                    name => Terminal::Agent(name.to_owned()),
                });
            }
            (Some(_), Some(_)) => {
                inside = None;
                pieces.push(Piece::Prose(String::new()));
            }
            (Some(terminal), None) => match (line.strip_prefix("$ "), pieces.last_mut()) {
                (None, Some(Piece::Command { typed, printed, terminal: Terminal::First }))
                    if printed.is_empty() && line.starts_with('>') =>
                {
                    typed.push('\n');
                    typed.push_str(line.trim_start_matches('>').strip_prefix(' ').unwrap_or_default());
                }
                (Some(typed), _) => {
                    pieces.push(Piece::Command { typed: typed.into(), printed: Vec::new(), terminal })
                }
                (None, Some(Piece::Command { printed, .. })) => printed.push(line.into()),
                (None, _) => panic!("`{line}` stands before any command"),
            },
            (None, _) => {
                let Some(Piece::Prose(prose)) = pieces.last_mut() else { panic!("prose inside of a block") };
                prose.push_str(line);
                prose.push('\n');
            }
        }
    }
    pieces
}

fn write(pieces: &[Piece]) -> String {
    let mut text = String::new();
    let mut open = false;
    for piece in pieces {
        match piece {
            Piece::Prose(prose) => {
                if std::mem::take(&mut open) {
                    text.push_str("```\n");
                }
                text.push_str(prose);
            }
            Piece::Command { typed, printed, terminal } => {
                if !std::mem::replace(&mut open, true) {
                    text.push_str(&match terminal {
                        Terminal::First => "```console\n".to_owned(),
                        Terminal::Node => "```console node\n".to_owned(),
                        Terminal::Second => "```console waits\n".to_owned(),
                        Terminal::Agent(name) => format!("```console {name}\n"),
                    });
                }
                text.push_str(&format!("$ {}\n", typed.replace('\n', "\n> ")));
                printed.iter().for_each(|line| text.push_str(&format!("{line}\n")));
            }
        }
    }
    text
}

fn alike(page: &[String], said: &[String]) -> bool {
    page.len() == said.len()
        && page.iter().zip(said).all(|(page, said)| match page.strip_suffix('…') {
            Some(begin) => plain(said).starts_with(&plain(begin)),
            None => plain(page) == plain(said),
        })
}

/// A line with its numbers taken out.
fn plain(line: &str) -> String {
    let mut out = String::new();
    for c in line.chars() {
        match c {
            '0'..='9' if out.ends_with('#') => {}
            '0'..='9' if out.ends_with("#.") || out.ends_with("#:") => drop(out.pop()),
            '0'..='9' => out.push('#'),
            ' ' if out.ends_with(' ') => {}
            c => out.push(c),
        }
    }
    // One hash is as good as another.
    let hash = |word: &str| {
        word.len() > 8 && word.contains('#') && word.chars().all(|c| c.is_ascii_hexdigit() || c == '#')
    };
    let words: Vec<&str> = out.split(' ').map(|word| if hash(word) { "#" } else { word }).collect();
    // The units of a duration depend on the clock: an hour from now is "1 h 0 min" only for a millisecond.
    let durations = ["# d # h", "# h # min", "# min # s", "# ms"];
    durations.iter().fold(words.join(" "), |line, units| line.replace(units, "# s")).trim_end().to_owned()
}

#[test]
fn lines_are_alike_when_only_numbers_differ() {
    let lines = |line: &str| vec![line.to_owned()];
    for (page, said, same) in [
        ("task  2", "task 17", true),
        ("in 1.9 s", "in 980 ms", true),
        ("in 59 s", "in 1 min 0 s", true),
        ("in 59 min 59 s", "in 1 h 0 min", true),
        ("in 23 h 59 min", "in 1 d 0 h", true),
        ("in 5 min 0 s", "5 min 0 s ago", false),
        ("since 09:03:01 UTC", "since 10:00:00 UTC", true),
        ("chain  f365097749af4e9a584642a0", "chain bc45c01a54d4d63348e1d0b9", true),
        ("sync 3 ms …", "sync 17 ms, and more", true),
        ("state ready", "state dead", false),
    ] {
        assert_eq!(alike(&lines(page), &lines(said)), same, "{page} and {said}");
    }
    assert!(!alike(&lines("one"), &[]));
}

#[test]
fn a_page_is_written_as_it_was_read() {
    let page = "# Page\n\n```console node\n$ synod serve\nready\n```\n\nText.\n\n```console\n$ a\n$ b\n> more\n> \nc\n> d\n```\n";
    assert_eq!(write(&read(page)), page);
}
