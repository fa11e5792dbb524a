//! How to run an agent: from the command line or from a fleet file, which have the same options.

use super::client::{KNOWN, Known};
use super::meter::Price;
use crate::cli::agents::pending::KINDS;
use crate::cli::agents::worktree::Git;
use crate::cli::common::args::{Typed, flag, option};
use crate::cli::common::exit::Failure;
use crate::cli::common::{input, process};
use crate::cli::verbs::{mistake, words};
use clap::{Arg, ArgAction, ArgMatches};
use std::collections::HashSet;
use std::path::{Path, PathBuf};
use std::time::Duration;
use toml_edit::{Document, Item, TableLike, Value};

/// The options: name, kind of value (empty for a flag), and help.
const OPTIONS: [(&str, &str, &str); 15] = [
    (
        "client",
        "CLIENT",
        "The coding agent to run (CMD then holds its extra arguments): claude-code, codex, copilot, gemini or opencode",
    ),
    (
        "price",
        "input=N,output=N",
        "Dollars for a million tokens, for a client that reports no cost; cached=N for cached input",
    ),
    ("queues", "QUEUE,…", "Queues whose tasks wake the agent, besides its own `for/NAME`; default: work"),
    ("capabilities", "WORD,…", "Capabilities of the agent, which tasks may require"),
    (
        "wake-for",
        "KIND,…",
        "What wakes it: mail, work, answer, lock, award, vote, auction; default: all but auction",
    ),
    ("prompt", "TEXT", "Instructions that come before the summary of pending work"),
    ("folder", "DIR", "Where CMD runs; default: here"),
    ("worktree", "", "Run CMD in a git worktree of its own, next to the repository"),
    ("count", "N", "Keep this many agents, named NAME-1, NAME-2 and so on"),
    ("slots", "N", "Turns of one agent that may run at the same time; default: 1"),
    ("restart", "", "For a long-running agent: start CMD at once, and again whenever it ends"),
    ("timeout", "TIME", "End a turn after this long; default: 1h, with --restart none"),
    ("turns-per-hour", "N", "Maximum turns per agent and hour; default: 120"),
    ("pause-max", "TIME", "Longest pause after turns that achieved nothing; default: 15m"),
    ("admin", "", "Give turns the owner's token, which can remove budgets and protections"),
];

/// The remedy for turns that report tokens but no cost.
pub const PRICE: &str = "give its dollars for a million tokens: price = { input = 3, output = 15 }";

/// The options for the command line.
pub fn args() -> [Arg; OPTIONS.len()] {
    let arg = |(name, value, about): (_, &'static str, _)| match value {
        "" => flag(name, about),
        list if list.ends_with('…') => option(name, value, about).action(ArgAction::Append),
        _ => option(name, value, about),
    };
    OPTIONS.map(|row| arg(row).requires("turn"))
}

/// How to run one agent; [`OPTIONS`] describes the fields.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Plan {
    pub name: String,
    /// The program and its arguments; for a client, the further ones.
    pub command: Vec<String>,
    pub client: Option<&'static Known>,
    args: Vec<String>,
    pub price: Option<Price>,
    pub queues: Vec<String>,
    pub capabilities: Vec<String>,
    pub wake_for: Vec<String>,
    pub prompt: String,
    pub folder: PathBuf,
    pub worktree: bool,
    count: Option<usize>,
    pub slots: usize,
    pub restart: bool,
    pub timeout: Option<Duration>,
    pub turns_per_hour: usize,
    pub pause_max: Duration,
    pub admin: bool,
}

impl Plan {
    fn new(name: &str) -> Plan {
        Plan {
            name: name.to_owned(),
            queues: vec!["work".into()],
            wake_for: KINDS.into_iter().filter(|kind| *kind != "auction").map(str::to_owned).collect(),
            slots: 1,
            turns_per_hour: 120,
            pause_max: Duration::from_secs(900),
            ..Plan::default()
        }
    }

    /// Sets an option to a value as it is typed on the command line.
    fn set(&mut self, key: &str, value: &str) -> Result<(), String> {
        let wrong = |wanted: &str| format!("`{key}` takes {wanted}, not `{value}`");
        let list = || value.split(',').map(str::trim).filter(|word| !word.is_empty()).map(str::to_owned);
        let flag = || value.parse().map_err(|_| wrong("true or false"));
        let number = |min: usize, max: usize| {
            let number = value.parse().ok().filter(|number| (min..=max).contains(number));
            number.ok_or_else(|| wrong(&format!("a number from {min} to {max}")))
        };
        let time = || words::duration(value).ok_or_else(|| wrong("a duration such as 30m"));
        match &*key.replace('_', "-") {
            "client" => {
                let names = || {
                    wrong(&format!("{} (for others, give a `command`)", KNOWN.map(|it| it.name).join(", ")))
                };
                (self.client, self.command) = (Some(Known::named(value).ok_or_else(names)?), Vec::new());
            }
            "price" => {
                let example = || wrong("dollars for a million tokens, such as input=3,output=15,cached=0.3");
                self.price = Some(Price::parse(value).ok_or_else(example)?);
            }
            "queues" => self.queues = list().collect(),
            "capabilities" => self.capabilities = list().collect(),
            "wake-for" if list().all(|kind| KINDS.contains(&&*kind)) => self.wake_for = list().collect(),
            "wake-for" => return Err(wrong(&KINDS.join(", "))),
            "prompt" => self.prompt = value.to_owned(),
            "folder" => self.folder = value.into(),
            "worktree" => self.worktree = flag()?,
            "count" => self.count = Some(number(0, 200)?),
            "slots" => self.slots = number(1, 100)?,
            "restart" => self.restart = flag()?,
            "admin" => self.admin = flag()?,
            "timeout" => self.timeout = Some(time()?),
            "turns-per-hour" => self.turns_per_hour = number(1, 1_000_000)?,
            "pause-max" => self.pause_max = time()?,
            _ => {
                let known = OPTIONS.map(|(name, ..)| name.replace('-', "_")).join(", ");
                return Err(format!("unknown key `{key}`; a table [agents.NAME] has command, args, {known}"));
            }
        }
        Ok(())
    }

    /// A command replaces the client that the agent has inherited.
    fn run(&mut self, command: Vec<String>) {
        (self.command, self.client, self.args) = (command, None, Vec::new());
    }

    /// Why the cost of its turns may not reach budgets, and what to do.
    pub fn lacks_cost(&self) -> Option<String> {
        let line = self.command.join(" ");
        let named = || line.split([' ', '/']).find_map(Known::named).filter(|_| line.contains("json"));
        match self.client.or_else(named) {
            Some(client) if client.has_cost || self.price.is_some() => None,
            Some(client) => Some(format!("{} reports only tokens; {PRICE}", client.name)),
            None if line.contains("synod land --serve") => None,
            None => Some(
                "its `command` is no client that prints JSON; name a `client`, or report `usage` with each task"
                    .to_owned(),
            ),
        }
    }

    /// Sets the keys of a table of a fleet file.
    fn read_all(&mut self, table: &dyn TableLike, skipped: &str) -> Result<(), Wrong> {
        if table.contains_key("command") && table.contains_key("client") {
            let why = "both `command` and `client`; keep one, and give a client further `args`";
            return Err((position(table, "client"), why.to_owned()));
        }
        let mut keys = table.iter().filter(|(key, _)| *key != skipped);
        keys.try_for_each(|(key, item)| self.read(key, item).map_err(|why| (position(table, key), why)))
    }

    /// Sets a key of a fleet file.
    fn read(&mut self, key: &str, item: &Item) -> Result<(), String> {
        let word = |value: &Value| {
            value.as_str().map_or_else(|| value.clone().decorated("", "").to_string(), str::to_owned)
        };
        match (key, item.as_value()) {
            ("command", Some(Value::Array(words))) => self.run(words.iter().map(word).collect()),
            ("command", Some(line)) => self.run(vec!["/bin/sh".into(), "-c".into(), word(line)]),
            ("args", Some(Value::Array(words))) => self.args = words.iter().map(word).collect(),
            ("args", _) => {
                let typed = item.as_value().map(word).unwrap_or_default();
                return Err(format!("`args` takes a list such as [\"--model\", \"NAME\"], not `{typed}`"));
            }
            ("price", _) if item.is_table_like() => {
                let parts = item.as_table_like().into_iter().flat_map(|table| table.iter());
                let parts =
                    parts.map(|(name, it)| format!("{name}={}", it.as_value().map(word).unwrap_or_default()));
                self.set(key, &parts.collect::<Vec<_>>().join(","))?
            }
            (_, Some(Value::Array(words))) => {
                self.set(key, &words.iter().map(word).collect::<Vec<_>>().join(","))?
            }
            (_, Some(value)) => self.set(key, &word(value))?,
            (_, None) => return Err(format!("unknown table `{key}`; write [agents.NAME]")),
        }
        Ok(())
    }

    /// Checks the plan, and returns one for each of its agents. Its folder is relative to `base`.
    ///
    /// The error has the key that it is about.
    fn agents(mut self, base: &Path) -> Result<Vec<Plan>, (&'static str, String)> {
        let folder = base.join(&self.folder);
        let found = folder.canonicalize().ok().filter(|found| found.is_dir());
        self.folder =
            found.ok_or_else(|| ("folder", format!("no folder {}; create it first", folder.display())))?;
        if let Some(client) = self.client {
            self.command = vec![client.program.to_owned()];
        }
        let key = if self.client.is_some() { "client" } else { "command" };
        let none = "no `command`; add the program that runs one turn, or a `client`";
        let program = self.command.first().ok_or((key, none.to_owned()))?;
        let exists = if program.contains('/') {
            self.folder.join(program).is_file()
        } else {
            process::find(program).is_some()
        };
        if !exists {
            return Err((key, format!("no program `{program}` for `{key}`; check its name and $PATH")));
        }
        self.command.append(&mut self.args);
        if self.worktree || self.client.is_some() {
            let root = Git::of(&self.folder).map_err(|failure| ("folder", failure.text))?.dir;
            if let Some(client) = self.client.filter(|client| !client.is_set_up(&root)) {
                return Err((
                    key,
                    format!("{} has no settings for Synod here; {}", client.name, client.remedy()),
                ));
            }
        }
        if self.worktree && !self.name.chars().all(|c| c.is_alphanumeric() || "-_".contains(c)) {
            return Err((
                "",
                format!("`{}` cannot name a worktree; use letters, digits, `-` and `_`", self.name),
            ));
        }
        self.timeout = self.timeout.or((!self.restart).then_some(Duration::from_secs(3_600)));
        Ok(match self.count.take() {
            Some(count) => {
                (1..=count).map(|n| Plan { name: format!("{}-{n}", self.name), ..self.clone() }).collect()
            }
            None => vec![self],
        })
    }
}

/// The agents of `synod keep NAME -- CMD`.
pub fn of_arguments(matches: &ArgMatches) -> Result<Vec<Plan>, Failure> {
    let mut plan = Plan { command: matches.words("cmd"), ..Plan::new(matches.text("name")) };
    for (name, ..) in OPTIONS {
        let words = if matches.is(name) { vec!["true".to_owned()] } else { matches.words(name) };
        if !words.is_empty() {
            plan.set(name, &words.join(",")).map_err(Failure::usage)?;
        }
    }
    if plan.client.is_some() {
        plan.args = matches.words("cmd");
    }
    plan.agents(Path::new(".")).map_err(|(_, why)| Failure::usage(why))
}

/// A fleet file that is read again and again.
pub struct FleetFile {
    path: String,
    /// The text at the last read, and the last one that was parsed.
    seen: String,
    parsed: String,
}

impl FleetFile {
    /// Reads the file and its agents.
    pub fn open(path: &str) -> Result<(FleetFile, Vec<Plan>), Failure> {
        if !Path::new(path).is_file() {
            return Err(Failure::usage(format!(
                "no fleet file `{path}`; for one agent, add its command: synod keep NAME -- CMD"
            )));
        }
        let text = input::text(path)?;
        let file = FleetFile { path: path.to_owned(), seen: text.clone(), parsed: text };
        file.plans().map(|plans| (file, plans))
    }

    /// The folder of the file.
    pub fn folder(&self) -> &Path {
        Path::new(&self.path).parent().filter(|dir| !dir.as_os_str().is_empty()).unwrap_or(Path::new("."))
    }

    /// The agents, if the file has changed. A text counts when it was read twice, because an editor may be writing.
    pub fn changed(&mut self) -> Option<Result<Vec<Plan>, Failure>> {
        let before = std::mem::replace(&mut self.seen, input::text(&self.path).ok()?);
        (before == self.seen && before != self.parsed).then(|| {
            self.parsed = before;
            self.plans()
        })
    }

    fn plans(&self) -> Result<Vec<Plan>, Failure> {
        parse(&self.parsed, self.folder()).map_err(|why| Failure::usage(format!("{}: {why}", self.path)))
    }
}

/// A position in a fleet file, and what is wrong there.
type Wrong = (Option<usize>, String);

fn position(table: &dyn TableLike, key: &str) -> Option<usize> {
    Some(table.key(key)?.span()?.start)
}

fn parse(text: &str, folder: &Path) -> Result<Vec<Plan>, String> {
    // A text of several lines would keep its carriage returns, which a shell reads as letters.
    let text = &text.replace("\r\n", "\n");
    plans(text, folder).map_err(|(at, why)| match at {
        Some(at) => format!("line {}: {why}", mistake::line(text, at)),
        None => why,
    })
}

/// Keys before the first table are defaults for all agents.
fn plans(text: &str, folder: &Path) -> Result<Vec<Plan>, Wrong> {
    let file = Document::parse(text)
        .map_err(|error| (Some(error.span().map_or(0, |span| span.start)), error.message().to_owned()))?;
    let mut defaults = Plan::new("");
    defaults.read_all(file.as_table(), "agents")?;
    let tables = file.get("agents").and_then(Item::as_table_like).filter(|tables| !tables.is_empty());
    let none = "no agents; add a table [agents.NAME] with a `client` or a `command`";
    let tables = tables.ok_or((None, none.to_owned()))?;
    let (mut plans, mut names) = (Vec::new(), HashSet::new());
    for (name, table) in tables.iter() {
        let head = position(tables, name);
        let table = table
            .as_table_like()
            .ok_or((head, format!("`agents.{name}` is not a table; write [agents.NAME]")))?;
        let mut plan = Plan { name: name.to_owned(), ..defaults.clone() };
        let of_key = |(key, why)| (position(table, key).or(position(file.as_table(), key)).or(head), why);
        let agents = plan.read_all(table, "").and_then(|()| plan.agents(folder).map_err(of_key));
        for plan in agents.map_err(|(at, why)| (at, format!("agent `{name}`: {why}")))? {
            if !names.insert(plan.name.clone()) {
                return Err((head, format!("two agents are named `{}`; rename one", plan.name)));
            }
            plans.push(plan);
        }
    }
    Ok(plans)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn agents_inherit_the_keys_before_the_first_table() {
        let text =
            "command = 'true'\nslots = 2 # each\n[agents.a]\ncount = 2\n[agents.b]\nslots = 3\nqueues = []";
        let plans = parse(text, Path::new(".")).unwrap();
        let read: Vec<_> = plans.iter().map(|plan| (&*plan.name, plan.slots, plan.queues.len())).collect();
        assert_eq!(read, [("a-1", 2, 1), ("a-2", 2, 1), ("b", 3, 0)]);
    }

    #[test]
    fn many_agents_are_read_in_linear_time() {
        let tables: String = (0..1_000).map(|n| format!("[agents.a{n:04}]\n")).collect();
        let begun = std::time::Instant::now();
        let plans = parse(&format!("command = 'true'\ncount = 200\n{tables}"), Path::new(".")).unwrap();
        assert_eq!(plans.len(), 200_000);
        assert!(begun.elapsed() < Duration::from_secs(20), "comparing all pairs of names takes minutes");
    }

    #[test]
    fn mistakes_are_named() {
        for (text, message) in [
            ("", "no agents"),
            ("[agents.a]\nslots = ", "line 3: "),
            ("[agent.a]", "unknown table `agent`"),
            ("[agents.a]\nqueue = 'q'", "agent `a`: unknown key `queue`"),
            ("[agents.a]\nslots = 0", "from 1 to 100, not `0`"),
            ("[agents.a]\ntimeout = 30", "such as 30m"),
            ("[agents.a]\nwake_for = ['post']", "takes mail, work"),
            ("[agents.a]\ncommand = ['no-such-program']", "no program"),
            ("[agents.a]\nclient = 'cursor'", "takes claude-code, codex"),
            ("[agents.a]\nclient = 'codex'\ncommand = 'x'", "both `command` and `client`"),
            ("[agents.a]\nprice = { input = 1 }", "dollars for a million tokens"),
            ("[agents.a]\nargs = '--model x'", "takes a list"),
            ("[agents.a]\nfolder = 'nowhere'", "no folder"),
            ("[agents.a]\ncount = 1\n[agents.a-1]", "two agents are named `a-1`"),
        ] {
            let error = parse(&format!("command = 'true'\n{text}"), Path::new(".")).unwrap_err();
            assert!(error.contains(message), "{text}: {error}");
            // The mistake is on the last line, except that `client` is named for both.
            let line = text.lines().count() + usize::from(!message.starts_with("both"));
            assert!(text.is_empty() || error.starts_with(&format!("line {line}: ")), "{text}: {error}");
        }
    }
}
