//! The command line.

use std::path::PathBuf;
use std::time::Duration;

use clap::builder::RangedU64ValueParser;
use clap::{Arg, ArgAction, ArgMatches, Command, value_parser};

use crate::plan::{System, Work};

/// What to measure and how to report it; `--help` describes the fields.
pub struct Options {
    pub synod: Option<PathBuf>,
    pub serve_options: Vec<String>,
    pub works: Vec<Work>,
    pub systems: Vec<System>,
    /// Empty for the defaults of each work.
    pub clients: Vec<usize>,
    pub rounds: usize,
    /// The duration of one round.
    pub round: Duration,
    pub dir: PathBuf,
    pub is_json: bool,
    pub chart: Option<PathBuf>,
}

impl Options {
    /// Reads the arguments; exits after an error or `--help`.
    pub fn parse() -> Options {
        let given = command().get_matches();
        let (rounds, round_ms) = if given.get_flag("quick") { (1, 200) } else { (5, 600) };
        let serve_options = given.get_many::<String>("serve-option").unwrap_or_default();
        Options {
            synod: given.get_one("synod").cloned(),
            serve_options: serve_options.cloned().collect(),
            works: selected(&given, "only", &Work::ALL, Work::name),
            systems: selected(&given, "systems", &System::ALL, System::name),
            clients: given.get_many("clients").unwrap_or_default().copied().collect(),
            rounds: given.get_one("rounds").copied().unwrap_or(rounds),
            round: given.get_one("seconds").copied().unwrap_or(Duration::from_millis(round_ms)),
            dir: given.get_one("dir").cloned().unwrap_or_else(|| "/var/tmp".into()),
            is_json: given.get_flag("json"),
            chart: given.get_one("chart").cloned(),
        }
    }

    /// The numbers of clients for this work.
    pub fn clients(&self, work: Work) -> &[usize] {
        if self.clients.is_empty() { work.clients() } else { &self.clients }
    }
}

fn command() -> Command {
    let value = |name, value, help| Arg::new(name).long(name).value_name(value).help(help);
    let path = |name, kind, help| value(name, kind, help).value_parser(value_parser!(PathBuf));
    let list = |name, kind, help| value(name, kind, help).value_delimiter(',').action(ArgAction::Append);
    let flag = |name, help| Arg::new(name).long(name).help(help).action(ArgAction::SetTrue);
    let count = || RangedU64ValueParser::<usize>::new().range(1..=1000);
    Command::new("synod-peers")
        .about("Compare Synod with Redis, PostgreSQL, NATS JetStream and etcd on this machine")
        .after_help("Servers are looked up in $PATH. A server that is not installed is skipped.")
        .args_override_self(true)
        .args([
            path("synod", "PATH", "The `synod` binary; `cargo xtask bench peers` builds and passes it"),
            value(
                "serve-option",
                "ARG",
                "One more argument of `synod serve`, such as --threads=2; repeatable",
            )
            .allow_hyphen_values(true)
            .action(ArgAction::Append),
            list("only", "WORK,…", "Kinds of work to measure").value_parser(Work::ALL.map(Work::name)),
            list("systems", "NAME,…", "Systems to measure").value_parser(System::ALL.map(System::name)),
            list("clients", "N,…", "Numbers of clients; default: 1 to 256, by work").value_parser(count()),
            value("rounds", "N", "Rounds of each system; default: 5").value_parser(count()),
            value("seconds", "S", "Duration of a round; default: 0.6").value_parser(seconds),
            flag("quick", "Run one round of 0.2 seconds: enough to see that everything works"),
            path("dir", "DIR", "Folder on the disk to measure, for temporary data; default: /var/tmp"),
            flag("json", "Print JSON, with the result of every round"),
            path("chart", "FILE", "Also draw the results as SVG"),
        ])
}

/// Rounds are short, because Synod closes a connection that is idle for two minutes.
fn seconds(text: &str) -> Result<Duration, &'static str> {
    let seconds = text.parse().ok().filter(|seconds| (0.01..=5.0).contains(seconds));
    seconds
        .map(Duration::from_secs_f64)
        .ok_or("expected a number from 0.01 to 5; for a longer run, raise --rounds")
}

/// The items that an option names; all of them without the option.
fn selected<T: Copy>(given: &ArgMatches, option: &str, all: &[T], name: fn(T) -> &'static str) -> Vec<T> {
    let is_named = |item: &T| {
        given.get_many::<String>(option).is_none_or(|mut names| names.any(|named| named == name(*item)))
    };
    all.iter().copied().filter(is_named).collect()
}
