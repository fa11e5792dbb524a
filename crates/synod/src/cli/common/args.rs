//! Arguments of the commands that have no command spec: declaring and reading them.

use super::exit::Failure;
use clap::builder::{IntoResettable, StyledStr};
use clap::{Arg, ArgAction, ArgMatches};
use jiff::{Span, SpanRelativeTo};

/// `--NAME VALUE`.
pub fn option(name: &'static str, value: &'static str, about: impl IntoResettable<StyledStr>) -> Arg {
    Arg::new(name).long(name).value_name(value).help(about)
}

/// `--NAME N`: a whole number.
pub fn number(name: &'static str, value: &'static str, about: &'static str) -> Arg {
    option(name, value, about).value_parser(clap::value_parser!(u64))
}

/// `--NAME`.
pub fn flag(name: &'static str, about: &'static str) -> Arg {
    Arg::new(name).long(name).action(ArgAction::SetTrue).help(about)
}

/// A required positional argument.
pub fn word(name: &'static str, value: &'static str, about: &'static str) -> Arg {
    Arg::new(name).value_name(value).required(true).help(about)
}

/// Checks an address for other machines.
pub fn reachable(text: &str) -> Result<String, &'static str> {
    let whole = |(host, port): &(&str, &str)| {
        let host = !host.is_empty() && (host.ends_with(']') || !host.contains(':'));
        host && port.parse::<u16>().is_ok_and(|port| port != 0)
    };
    let parts = text.rsplit_once(':').filter(whole);
    parts.map(|_| text.to_owned()).ok_or("name a host and a port, for example 10.0.0.1:7172")
}

/// A program and its arguments, after `--`.
pub fn program(about: &'static str) -> Arg {
    Arg::new("cmd").value_name("CMD").num_args(1..).last(true).help(about)
}

/// Reads arguments by name. An argument that the command does not have reads as absent.
pub trait Typed {
    /// One value.
    fn word(&self, name: &str) -> Option<&str>;
    /// One value; empty when absent.
    fn text(&self, name: &str) -> &str {
        self.word(name).unwrap_or_default()
    }
    /// A whole number.
    fn number(&self, name: &str) -> Option<u64>;
    /// Whether a flag is set.
    fn is(&self, name: &str) -> bool;
    /// All values.
    fn words(&self, name: &str) -> Vec<String>;
    /// All values, each split at commas.
    fn list(&self, name: &str) -> Vec<String> {
        let words = self.words(name);
        let parts = words.iter().flat_map(|word| word.split(','));
        parts.filter(|part| !part.is_empty()).map(str::to_owned).collect()
    }
    /// Milliseconds, given as a number or as a duration such as `30s`.
    fn span(&self, name: &str) -> Result<Option<u64>, Failure> {
        self.word(name).map(|word| milliseconds(name, word)).transpose()
    }
}

impl Typed for ArgMatches {
    fn word(&self, name: &str) -> Option<&str> {
        self.try_get_one::<String>(name).ok().flatten().map(String::as_str)
    }
    fn number(&self, name: &str) -> Option<u64> {
        self.try_get_one(name).ok().flatten().copied()
    }
    fn is(&self, name: &str) -> bool {
        self.try_get_one(name).ok().flatten() == Some(&true)
    }
    fn words(&self, name: &str) -> Vec<String> {
        self.try_get_many(name).ok().flatten().into_iter().flatten().cloned().collect()
    }
}

/// Milliseconds, from a number or a duration.
pub fn milliseconds(name: &str, word: &str) -> Result<u64, Failure> {
    let takes = "milliseconds, or a duration such as 30s, 5m, 2h or 1d";
    span(word).ok_or_else(|| {
        Failure::usage(format!("`{}` takes {takes}, not `{word}`", crate::cli::grammar::spelling(name)))
    })
}

/// Milliseconds from `1500`, or from a duration such as `250ms`, `30s`, `1h30m` or `1d`.
pub fn span(word: &str) -> Option<u64> {
    // Without a unit at its end, jiff would read the time of day `10:52:00` as a duration.
    // It would also take the comma of `3,600s` for a decimal point.
    if !word.ends_with(char::is_alphabetic) || word.contains(',') {
        return word.parse().ok();
    }
    let span = word.parse::<Span>().ok()?.to_duration(SpanRelativeTo::days_are_24_hours()).ok()?;
    span.as_millis().try_into().ok().filter(|_| span.subsec_nanos() % 1_000_000 == 0)
}
