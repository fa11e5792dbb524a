//! Refuses a URL in the place of a path. The file system would take `s3://bucket` for a folder `s3:`.

use super::exit::Failure;
use clap::{ArgMatches, Command};

fn is_url(word: &str) -> bool {
    let is_scheme = |name: &str| {
        !name.is_empty() && name.bytes().all(|it| it.is_ascii_alphanumeric() || b"+-".contains(&it))
    };
    word.starts_with("s3:") || word.split_once("://").is_some_and(|(scheme, _)| is_scheme(scheme))
}

/// Checks the data directory, and each argument whose help calls its value DIR or FILE.
pub fn check(command: &Command, matches: &ArgMatches) -> Result<(), Failure> {
    let has_buckets = matches!(command.get_name(), "backup" | "restore");
    let is_path = |arg: &&clap::Arg| {
        arg.get_value_names().into_iter().flatten().any(|it| *it == "DIR" || *it == "FILE")
    };
    for arg in command.get_arguments().filter(is_path) {
        let takes_bucket = has_buckets && arg.is_positional();
        let words = matches.try_get_raw(arg.get_id().as_str()).ok().flatten().into_iter().flatten();
        if let Some(url) = words
            .filter_map(|word| word.to_str())
            .find(|it| is_url(it) && !(takes_bucket && it.starts_with("s3://")))
        {
            let bucket = if takes_bucket { ", or s3://BUCKET/PREFIX with AWS_ENDPOINT_URL" } else { "" };
            return Err(Failure::usage(format!("`{url}` is a URL; give a path on this machine{bucket}")));
        }
    }
    match matches.subcommand().and_then(|(name, below)| Some((command.find_subcommand(name)?, below))) {
        Some((command, below)) => check(command, below),
        None if std::env::var("SYNOD_DATA").is_ok_and(|data| is_url(&data)) => {
            Err(Failure::usage("SYNOD_DATA is a URL; set it to a path on this machine, or set SYNOD_URL"))
        }
        None => Ok(()),
    }
}
