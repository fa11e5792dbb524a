//! Finds the places in which a text stays, because they are not payloads.
//!
//! ```text
//!   every request ─▶ envelope and fields, by the catalogue ─▶ also in transactions and stored commands
//!   every edit    ─▶ the shared text after it, which may contain the text although no edit does
//!   every file of the space, after erasing ─▶ what the log no longer explains, such as an old checkpoint
//! ```
//!
//! The report names requests, fields and files. It never contains the text.

use super::which::contains;
use crate::cli::common::exit::{Exit, Failure};
use crate::cli::common::place::Place;
use crate::cli::data::log::request::LoggedRequest;
use crate::cli::show;
use memchr::memmem;
use serde_json::{Value, json};
use std::collections::BTreeSet;
use std::fs;
use std::io::{self, Read};
use std::path::{Path, PathBuf};
use synod_core::catalogue;
use synod_core::codec::{Malformed, Reader, Wire};
use synod_core::content::Piece;
use synod_core::entry::{self, Entry, Envelope, Payload};
use synod_core::fold::Fold;
use synod_core::history::Recorded;
use synod_core::ids::Revision;
use synod_core::record::{Field, Kind, Record};

/// What a person can do.
const REMEDY: &str = "only payloads can be erased, and deleting an object does not remove its history; if the text is a secret, revoke it";
/// Bytes of a file read at once.
const CHUNK: u64 = 1 << 20;
/// The deepest nesting of commands; more than a client can send.
const DEPTH_MAX: usize = 40;

/// A request in which the text stays.
struct Stay {
    index: u64,
    command: String,
    fields: Vec<String>,
}

/// A search in progress.
pub struct Stays {
    /// The directory of the space.
    space: PathBuf,
    text: Vec<u8>,
    requests: Vec<Stay>,
    /// The shared texts that contained it after their last edit.
    texts: BTreeSet<String>,
    /// Whether one of the requests is of an earlier release, and has it in a field that is a payload today.
    is_old: bool,
}

impl Stays {
    /// Begins a search in the space with this log.
    pub fn new(log: &Path, text: &[u8]) -> Stays {
        let space = log.parent().unwrap_or(log).to_owned();
        Stays { space, text: text.to_owned(), requests: Vec::new(), texts: BTreeSet::new(), is_old: false }
    }

    /// Searches the requests of an entry; `fold` is the state after it.
    pub fn search(&mut self, entry: &Entry<'_>, requests: &[LoggedRequest], fold: &Fold) {
        for (from, request) in entry.requests().zip(requests) {
            let mut fields = Walk::request(&self.text, from);
            // A command that was stored earlier may have made the edit.
            if self.is_assembled(request, fold) && fields.is_empty() {
                fields.push("the shared text after this edit".to_owned());
            }
            if !fields.is_empty() {
                self.is_old |= Recorded::read(from, entry.header.time).is_some_and(|it| it.has_plain_text());
                self.requests.push(Stay { index: request.index, command: request.command.clone(), fields });
            }
        }
    }

    /// Whether a shared text contains the text since this request.
    fn is_assembled(&mut self, request: &LoggedRequest, fold: &Fold) -> bool {
        let mut is_new = false;
        for (_, event, fields) in request.events.iter().filter(|(_, event, _)| event.starts_with("text.")) {
            let fields: Value = serde_json::from_str(fields).unwrap_or_default();
            let name = fields["text"].as_str().unwrap_or_default();
            let version = Revision(fields["version"].as_u64().unwrap_or_default());
            let content = match event.as_str() {
                "text.edited" => fold.machines.text.content_at(name, version),
                "text.deleted" => None,
                _ => continue,
            };
            match content.is_some_and(|content| memmem::find(content.as_bytes(), &self.text).is_some()) {
                true => is_new |= self.texts.insert(name.to_owned()),
                false => drop(self.texts.remove(name)),
            }
        }
        is_new
    }

    /// Whether it stays in a question, a reason or a warning of an earlier release.
    pub fn is_old(&self) -> bool {
        self.is_old
    }

    /// Notes a redaction that was just made: its reason is no payload either.
    pub fn redacted(&mut self, index: u64, reason: &str) {
        if contains(reason.as_bytes(), &self.text) {
            let (command, fields) = ("space.redact".to_owned(), vec!["reason".to_owned()]);
            self.requests.push(Stay { index, command, fields });
        }
    }

    /// What a person has to know before confirming.
    pub fn warnings(&self, reason: &str) -> Vec<String> {
        let mut lines = listed(&self.requests);
        if contains(reason.as_bytes(), &self.text) {
            lines.push("--reason contains the text, and is kept permanently".to_owned());
        }
        lines
    }

    /// Searches the files as they are now, and ends the search.
    pub fn report(self) -> Result<Report, Failure> {
        let mut files = Vec::new();
        files_with(&self.space, &self.text, &mut files)
            .and_then(|()| compressed_with(&self.space, &self.text, &mut files))
            .map_err(|error| {
                let space = self.space.display();
                Failure::fault(format!("cannot search {space} for other copies of the text: {error}"))
            })?;
        let within = |file: &PathBuf| file.strip_prefix(&self.space).unwrap_or(file).display().to_string();
        let mut files: Vec<String> = files.iter().map(within).collect();
        files.sort();
        files.dedup();
        Ok(Report { requests: self.requests, files })
    }
}

/// Where the text stays.
pub struct Report {
    requests: Vec<Stay>,
    /// Paths within the directory of the space.
    files: Vec<String>,
}

impl Report {
    /// Whether it stays nowhere.
    pub fn is_empty(&self) -> bool {
        self.requests.is_empty() && self.files.is_empty()
    }

    /// The report for people; no lines if it is empty.
    pub fn lines(&self) -> Vec<String> {
        let mut lines = listed(&self.requests);
        if !self.files.is_empty() {
            lines.push(format!("the text stays in these files of the space: {}", self.files.join(", ")));
        }
        lines.extend((!self.is_empty()).then(|| REMEDY.to_owned()));
        lines
    }

    /// Adds the report to a JSON object.
    pub fn add_to(&self, object: &mut Value) {
        let one = |Stay { index, command, fields }: &Stay| json!({"index": index, "command": command, "fields": fields});
        object["stays"] = self.requests.iter().map(one).collect();
        object["stays_in_files"] = json!(self.files);
        if !self.is_empty() {
            object["remedy"] = REMEDY.into();
        }
    }

    /// Prints the report on standard error, and returns the error if there was nothing to erase.
    pub fn failure(&self, place: &Place) -> Failure {
        if !place.json {
            self.lines().iter().for_each(|line| eprintln!("{line}"));
        }
        let text =
            "nothing was erased: no payload contains the text, but it stays in other places".to_owned();
        let exit = Exit::Nothing;
        let mut document = json!({"exit": exit.code(), "code": exit.word(), "detail": text, "space": place.space, "erased": []});
        self.add_to(&mut document);
        Failure { document: Some(document.to_string()), ..Failure::new(exit, text) }
    }
}

fn listed(requests: &[Stay]) -> Vec<String> {
    let count = show::counted(requests.len(), "request");
    let head = (!requests.is_empty()).then(|| format!("the text stays in {count}, outside of payloads:"));
    let line = |it: &Stay| format!("  index {}: {}: {}", it.index, it.command, it.fields.join(", "));
    head.into_iter().chain(requests.iter().map(line)).collect()
}

/// A walk through the fields of one request.
struct Walk<'t> {
    text: &'t [u8],
    /// The steps to the current field, such as `.commands`, `[1]`, `.kv.put`, `.key`.
    path: Vec<String>,
    depth: usize,
    found: Vec<String>,
}

impl Walk<'_> {
    /// The paths of the fields that contain the text.
    fn request(text: &[u8], mut from: Reader<'_>) -> Vec<String> {
        let bytes = from.rest();
        let mut walk = Walk { text, path: Vec::new(), depth: 0, found: Vec::new() };
        let walked = walk.at("request".to_owned(), |walk| walk.record(Envelope::FIELDS, &mut from));
        let walked = walked.and_then(|()| walk.command(&mut from, false));
        if walked.is_err() && contains(bytes, text) {
            walk.found.push("a part that this version cannot read".to_owned());
        }
        walk.found
    }

    fn at(
        &mut self,
        step: String,
        walk: impl FnOnce(&mut Self) -> Result<(), Malformed>,
    ) -> Result<(), Malformed> {
        self.path.push(step);
        let walked = walk(self);
        self.path.pop();
        walked
    }

    fn command(&mut self, from: &mut Reader<'_>, is_inner: bool) -> Result<(), Malformed> {
        let spec = catalogue::command(from.byte()?, from.byte()?).ok_or(Malformed("verb"))?;
        let step = if is_inner { format!(".{}", spec.name()) } else { String::new() };
        self.at(step, |walk| walk.record(spec.fields, from))
    }

    fn record(&mut self, fields: &[Field], from: &mut Reader<'_>) -> Result<(), Malformed> {
        Field::walk(fields, from, |field, is_present, from| match is_present {
            true => self.at(format!(".{}", field.name), |walk| walk.value(field.kind, from)),
            false => Ok(()),
        })
    }

    fn value(&mut self, kind: Kind, from: &mut Reader<'_>) -> Result<(), Malformed> {
        match kind {
            Kind::Bool => {}
            Kind::Choice(_) => drop(from.byte()?),
            Kind::Payload => drop(Payload::get(from)?),
            Kind::Piece => drop(Piece::get(from)?),
            Kind::Number => self.look(from.varint()?.to_string().as_bytes()),
            Kind::Integer => self.look(i64::get(from)?.to_string().as_bytes()),
            Kind::Text | Kind::Json | Kind::Bytes => self.look(from.bytes()?),
            Kind::Array(len) => self.look(from.take(len)?),
            Kind::Value => {
                if let entry::Value::Number(number) = entry::Value::get(from)? {
                    self.look(number.to_string().as_bytes());
                }
            }
            Kind::Record(fields) => self.record(fields, from)?,
            Kind::List(of) => {
                for nth in 0..from.count()? {
                    self.at(format!("[{nth}]"), |walk| walk.value(*of, from))?;
                }
            }
            Kind::Commands if self.depth < DEPTH_MAX => {
                let mut list = Reader::new(from.bytes()?);
                self.depth += 1;
                for nth in 0..list.count()? {
                    let mut inner = from.lend(list.bytes()?);
                    self.at(format!("[{nth}]"), |walk| walk.command(&mut inner, true))?;
                }
                self.depth -= 1;
            }
            Kind::Commands | Kind::Body | Kind::Held | Kind::Past(_) | Kind::Replies => {
                return Err(Malformed("field of a command"));
            }
        }
        Ok(())
    }

    fn look(&mut self, bytes: &[u8]) {
        if contains(bytes, self.text) {
            self.found.push(self.path.concat().trim_start_matches('.').to_owned());
        }
    }
}

/// Adds the files below a path that contain the text. The node may remove files during the search.
fn files_with(path: &Path, text: &[u8], found: &mut Vec<PathBuf>) -> io::Result<()> {
    let searched = if path.is_dir() {
        fs::read_dir(path).and_then(|mut all| all.try_for_each(|one| files_with(&one?.path(), text, found)))
    } else {
        let has_it = fs::File::open(path).and_then(|file| holds(file, text));
        has_it.map(|has_it| found.extend(has_it.then(|| path.to_owned())))
    };
    searched.or_else(|error| if error.kind() == io::ErrorKind::NotFound { Ok(()) } else { Err(error) })
}

fn holds(mut file: impl Read, text: &[u8]) -> io::Result<bool> {
    let mut window = Vec::new();
    while file.by_ref().take(CHUNK).read_to_end(&mut window)? > 0 {
        if memmem::find(&window, text).is_some() {
            return Ok(true);
        }
        window.drain(..window.len().saturating_sub(text.len()));
    }
    Ok(false)
}

/// Adds the compressed files of a space whose entries contain a text.
fn compressed_with(space: &Path, text: &[u8], found: &mut Vec<PathBuf>) -> io::Result<()> {
    let (finder, retained) = (memmem::Finder::new(text), synod_node::node::retained::Retained::new(space));
    let mut log = synod_log::logs::disk::Viewer::open(space.join("log")).map_err(io::Error::other)?;
    found.extend(log.compressed_with(|entry| finder.find(entry).is_some()).map_err(io::Error::other)?);
    retained.list()?.iter().try_for_each(|indexes| {
        retained.each(indexes, |it| found.extend(finder.find(&it.entry).map(|_| retained.path(indexes))))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use synod_core::entry::{Header, Request, compose};
    use synod_core::ids::{Epoch, Index, Millis};

    #[test]
    fn a_text_across_two_reads_is_found() {
        let file = [&vec![0; CHUNK as usize - 2][..], b"secret"].concat();
        assert!(holds(&file[..], b"secret").unwrap());
        assert!(!holds(&file[..], b"secrets").unwrap());
    }

    #[test]
    fn every_command_can_be_walked() {
        let header = Header {
            fold_version: synod_core::fold::FOLD_VERSION,
            writer: 1,
            epoch: Epoch(1),
            seq: 1,
            time: Millis(1),
            known: Index(0),
            known_digest: [0; 32],
        };
        let mut walked = 0;
        for spec in catalogue::commands() {
            let mut request = Request::new(&Envelope { agent: "heron", ..Envelope::default() });
            if synod_core::json::encode(spec, spec.example, &mut request, &mut |_| [0; 16]).is_err() {
                continue;
            }
            let entry = compose(&header, [&request]);
            let entry = Entry::parse(&entry).unwrap();
            let found = Walk::request(b"heron", entry.requests().next().unwrap());
            assert_eq!(found[0], "request.agent", "{}", spec.name());
            assert!(found.iter().all(|field| !field.contains("cannot read")), "{}", spec.name());
            walked += 1;
        }
        assert!(walked > 100, "{walked}");
    }
}
