//! `synod blob put FILE` and `synod blob get HASH`: blobs as files.
//!
//! The commands from the specs take bytes in JSON; these two read and write files of any size.
//! An interrupted upload resumes when the same command is repeated.
//! A download is written to a temporary file next to the target, and renamed when its hash is verified; an incomplete file is removed.

use super::{verb, words};
use crate::cli::common::args::{Typed, flag, option, word};
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::common::process::unless_interrupted;
use crate::cli::grammar;
use clap::{Arg, ArgMatches, Command};
use serde_json::json;
use std::fs::File;
use std::io::{IsTerminal, Write};
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};
use synod_client::{About, Space, Stored};

/// The shortest time between two updates of the progress line.
const DRAWN: Duration = Duration::from_millis(100);

/// Adds the commands for files to `blob`.
pub fn command(machine: Command) -> Command {
    let file = Arg::new("file")
        .value_name("FILE")
        .help("File to store, or `-` for standard input; a repeated upload resumes where it stopped")
        .conflicts_with_all(["content", "content_base64", grammar::KEY, grammar::IF_LOCK, grammar::IF_TERM]);
    let put = |put: Command| {
        put.arg(file)
            .after_help("Example: synod blob put build.tar.gz --keep-ms 30d")
            .mut_arg("content", |content| content.help("Short text instead of a file"))
    };
    machine.mut_subcommand("put", put).subcommand(where_command()).subcommand(
        Command::new("get")
            .about("Download a blob and verify its hash")
            .arg(word("blob", "BLOB", "Name of the blob: `blake3:HEX`"))
            .arg(option("out", "FILE", "Output file; default: standard output").short('o'))
            .after_help("Example: synod blob get blake3:af13… -o build.tar.gz"),
    )
}

/// Stores the content that the command line contains.
pub async fn put_content(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let spec = grammar::spec("blob", "put");
    let (body, space) =
        (words::object(spec, matches)?, super::own_task::space(place, "blob.put", matches).await?);
    let reply = verb::guarded(&space, spec, matches)?.body(body).send().await?;
    verb::answer(place, spec, &reply)
}

/// Stores a file.
pub async fn put(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let file = matches.word("file").unwrap_or("-");
    let base = Path::new(file).file_name().map(|name| name.to_string_lossy().into_owned());
    let about = About {
        media_type: matches.word("media_type").map(str::to_owned),
        name: matches.word("name").map(str::to_owned).or(base.filter(|_| file != "-")),
        keep_ms: matches.span("keep_ms")?,
    };
    let space = place.space()?;
    let mut line = Line::new();
    let stored = match file {
        "-" => space.blob().put_stream(std::io::stdin(), &about, |sent| line.draw(sent, None)).await,
        path => {
            let source = File::open(path).map_err(|error| cannot("read", path, &error))?;
            space.blob().put(source, &about, |sent, all| line.draw(sent, Some(all))).await
        }
    };
    line.end();
    let stored = stored?;
    if let Some(wanted) = matches.word("blob").and_then(synod_core::content::hash)
        && synod_core::content::name(&wanted) != stored.blob.as_str().into()
    {
        return Err(other(&space, &stored).await);
    }
    let reply = json!({"blob": stored.blob, "size": stored.size, "fresh": stored.fresh});
    verb::answer(place, grammar::spec("blob", "put"), &reply.to_string())
}

/// The stored file does not have the hash that was expected.
async fn other(space: &Space, stored: &Stored) -> Failure {
    if stored.fresh {
        let _ = space.blob().delete(&stored.blob).await;
    }
    Failure::refused(format!(
        "conflict: the hash of the file is {}; give this name, or check the file",
        stored.blob
    ))
}

/// Downloads a blob to a file or to standard output.
pub async fn get(place: &Place, matches: &ArgMatches) -> Result<Exit, Failure> {
    let blob = matches.text("blob");
    let space = place.space()?;
    let mut line = Line::new();
    let Some(out) = matches.word("out").filter(|out| *out != "-") else {
        let mut stdout = std::io::stdout().lock();
        space.blob().get(blob, &mut stdout, |_, _| {}).await?;
        stdout.flush()?;
        return Ok(Exit::Done);
    };
    let mut part = Unfinished::next_to(out)?;
    let blobs = space.blob();
    let got = blobs.get(blob, &mut part.file, |come, all| line.draw(come, Some(all)));
    let got = unless_interrupted(got).await;
    line.end();
    let size = got.ok_or_else(|| Failure::fault("interrupted; the partial file was removed"))??;
    part.finish(out)?;
    if place.json {
        writeln!(std::io::stdout(), "{}", json!({"blob": blob, "size": size, "file": out}))?;
    } else {
        eprintln!("{size} bytes in {out}");
    }
    Ok(Exit::Done)
}

/// A temporary file that is removed unless it is completed.
struct Unfinished {
    file: File,
    path: Option<PathBuf>,
}

impl Unfinished {
    fn next_to(out: &str) -> Result<Unfinished, Failure> {
        let mut path = PathBuf::from(out);
        let mut name = path.file_name().unwrap_or_default().to_os_string();
        name.push(format!(".{}.part", std::process::id()));
        path.set_file_name(name);
        let file = File::create_new(&path).map_err(|error| cannot("write", out, &error))?;
        Ok(Unfinished { file, path: Some(path) })
    }

    /// Renames it to its final name.
    fn finish(mut self, out: &str) -> Result<(), Failure> {
        let moved = self.file.sync_all().and_then(|()| match &self.path {
            Some(path) => std::fs::rename(path, out),
            None => Ok(()),
        });
        moved.map_err(|error| cannot("write", out, &error))?;
        self.path = None;
        Ok(())
    }
}

impl Drop for Unfinished {
    fn drop(&mut self) {
        if let Some(path) = &self.path {
            let _ = std::fs::remove_file(path);
        }
    }
}

fn cannot(what: &str, path: &str, error: &std::io::Error) -> Failure {
    Failure::usage(format!("cannot {what} {path}: {error}"))
}

/// A progress line on a terminal.
struct Line {
    shown: bool,
    since: Instant,
    first: Option<u64>,
    drawn: Option<Instant>,
}

impl Line {
    fn new() -> Line {
        Line { shown: std::io::stderr().is_terminal(), since: Instant::now(), first: None, drawn: None }
    }

    fn draw(&mut self, done: u64, all: Option<u64>) {
        let first = *self.first.get_or_insert(done);
        let over = all.is_some_and(|all| done >= all);
        if !self.shown || (!over && self.drawn.is_some_and(|drawn| drawn.elapsed() < DRAWN)) {
            return;
        }
        self.drawn = Some(Instant::now());
        let rate = (done - first.min(done)) as f64 / 1e6 / self.since.elapsed().as_secs_f64().max(0.001);
        let _ = write!(std::io::stderr(), "\r{}\x1b[K", text(done, all, rate));
    }

    fn end(&mut self) {
        if self.drawn.is_some() {
            let _ = writeln!(std::io::stderr());
        }
    }
}

fn text(done: u64, all: Option<u64>, rate: f64) -> String {
    let mega = |bytes: u64| format!("{:.1}", bytes as f64 / 1e6);
    let Some(all) = all else { return format!("{} MB, {rate:.0} MB/s", mega(done)) };
    let full = (done.min(all) * 24).checked_div(all).unwrap_or(24) as usize;
    format!(
        "[{}{}] {} of {} MB, {rate:.0} MB/s",
        "#".repeat(full),
        " ".repeat(24 - full),
        mega(done),
        mega(all)
    )
}

/// Defines `blob where`.
fn where_command() -> Command {
    Command::new("where")
        .about("Show which nodes have the copies of a blob")
        .arg(word("blob", "BLOB", "Name of the blob: `blake3:HEX`"))
        .arg(flag("parts", "List every part"))
        .after_help("Exits with 5 if a part has no reachable copy.")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_line_shows_the_progress() {
        assert_eq!(text(0, Some(0), 0.0), format!("[{}] 0.0 of 0.0 MB, 0 MB/s", "#".repeat(24)));
        assert_eq!(
            text(1_500_000, Some(3_000_000), 12.4),
            format!("[{}{}] 1.5 of 3.0 MB, 12 MB/s", "#".repeat(12), " ".repeat(12))
        );
        assert_eq!(text(1_500_000, None, 3.0), "1.5 MB, 3 MB/s");
    }

    #[test]
    fn an_incomplete_file_is_removed() {
        let dir = tempfile::tempdir().unwrap();
        let out = dir.path().join("a").to_string_lossy().into_owned();
        drop(Unfinished::next_to(&out).unwrap());
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 0);
        let mut part = Unfinished::next_to(&out).unwrap();
        part.file.write_all(b"whole").unwrap();
        part.finish(&out).unwrap();
        assert_eq!(std::fs::read(&out).unwrap(), b"whole");
        assert_eq!(std::fs::read_dir(dir.path()).unwrap().count(), 1);
    }
}
