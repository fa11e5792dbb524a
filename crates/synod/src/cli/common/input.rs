//! Reads and decodes files and standard input.
//!
//! ```text
//!   FILE or - ──bytes──▶ raw ──text──▶ UTF-8, without a byte-order mark ──records──▶ JSON values with their lines
//! ```
//!
//! Records may be JSON lines, an array, or concatenated values, with any line ends.

use super::exit::Failure;
use serde_json::value::RawValue;
use std::borrow::Cow;
use std::io::Read;
use synod_core::text::decode;

/// The longest input, in bytes: no setting allows longer payloads.
pub const INPUT_MAX: u64 = 64 << 20;

/// The content of a file; `-` is standard input.
pub fn bytes(file: &str) -> Result<Vec<u8>, Failure> {
    match file {
        "-" => limited(std::io::stdin().lock(), name(file)),
        path => {
            let opened = std::fs::File::open(path);
            limited(opened.map_err(|error| Failure::usage(format!("cannot read {path}: {error}")))?, path)
        }
    }
}

/// The text in a file; `-` is standard input.
pub fn text(file: &str) -> Result<String, Failure> {
    decoded(&bytes(file)?, name(file)).map(Cow::into_owned)
}

/// The text in `bytes`, which came from `file`.
pub fn decoded<'b>(bytes: &'b [u8], file: &str) -> Result<Cow<'b, str>, Failure> {
    decode(bytes).map_err(|why| Failure::usage(format!("{file} {why}; {SAVE}")))
}

/// How to save a file so that it can be read.
pub const SAVE: &str = "save it as UTF-8 (in PowerShell: `… | Out-File -Encoding utf8 FILE`)";

/// The name of `file` in messages.
pub fn name(file: &str) -> &str {
    if file == "-" { "standard input" } else { file }
}

/// Reads everything, at most [`INPUT_MAX`] bytes.
fn limited(from: impl Read, name: &str) -> Result<Vec<u8>, Failure> {
    let mut bytes = Vec::new();
    let read = from.take(INPUT_MAX + 1).read_to_end(&mut bytes);
    read.map_err(|error| Failure::usage(format!("cannot read {name}: {error}")))?;
    if bytes.len() as u64 > INPUT_MAX {
        return Err(Failure::usage(format!("{name} is larger than {} MiB; send less", INPUT_MAX >> 20)));
    }
    Ok(bytes)
}

/// One value of a file.
#[derive(Debug)]
pub struct Record<'t> {
    /// The line on which it begins, from 1.
    pub line: usize,
    /// Its text, or why it is not JSON.
    pub json: Result<&'t str, String>,
}

/// The JSON values in a text: JSON lines, the items of an array, or concatenated values.
///
/// A line that is not JSON is one bad record, and reading continues after it.
/// Reading stops at an error within a value that spans several lines.
pub fn records(text: &str) -> Vec<Record<'_>> {
    let mut found = Vec::new();
    let (mut at, mut counted, mut line) = (0, 0, 1);
    let mut line_of = |to: usize| {
        line += text[counted..to].matches('\n').count();
        counted = to;
        line
    };
    while let Some(skipped) = text[at..].find(|c: char| !matches!(c, ' ' | '\t' | '\r' | '\n')) {
        at += skipped;
        let rest = &text[at..];
        let mut values = serde_json::Deserializer::from_str(rest).into_iter::<&RawValue>();
        let error = match values.next() {
            Some(Ok(value)) => {
                let items = match rest.starts_with('[') {
                    true => serde_json::from_str::<Vec<&RawValue>>(value.get()).unwrap_or_default(),
                    false => vec![value],
                };
                for item in items {
                    let start = item.get().as_ptr().addr() - text.as_ptr().addr();
                    found.push(Record { line: line_of(start), json: Ok(item.get()) });
                }
                at += values.byte_offset();
                continue;
            }
            Some(Err(error)) => error,
            None => break,
        };
        let (alone, after) = rest.split_once('\n').unwrap_or((rest, ""));
        let cut = serde_json::from_str::<&RawValue>(alone).err().filter(|error| !error.is_eof());
        let next = after.trim_start();
        let is_line = cut.is_some() || next.is_empty() || !rest.starts_with('[') && next.starts_with('{');
        let first = line_of(at);
        if !is_line {
            found.push(Record { line: first + error.line() - 1, json: Err(why(&error)) });
            break;
        }
        found.push(Record { line: first, json: Err(why(&cut.unwrap_or(error))) });
        at = text.len() - after.len();
    }
    found
}

/// The error without its position, which counts from the beginning of the value.
fn why(error: &serde_json::Error) -> String {
    let text = error.to_string();
    format!("not JSON: {}", text.split(" at line ").next().unwrap_or_default())
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(text: &str) -> Vec<(usize, Result<&str, String>)> {
        records(text).into_iter().map(|record| (record.line, record.json)).collect()
    }

    #[test]
    fn lines_an_array_and_values_are_the_same_records() {
        let (one, two) = (Ok("{\"a\": 1.10}"), Ok("{\"b\":[2]}"));
        for (text, lines) in [
            ("{\"a\": 1.10}\n{\"b\":[2]}\n", [1, 2]),
            ("{\"a\": 1.10}\r\n\r\n{\"b\":[2]}", [1, 3]),
            ("[\r\n  {\"a\": 1.10},\r\n  {\"b\":[2]}\r\n]\r\n", [2, 3]),
            ("{\"a\": 1.10} {\"b\":[2]}", [1, 1]),
            ("[{\"a\": 1.10}]\n[{\"b\":[2]}]", [1, 2]),
        ] {
            assert_eq!(read(text), [(lines[0], one.clone()), (lines[1], two.clone())], "{text}");
        }
        assert!(read(" \r\n").is_empty() && read("[]").is_empty());
    }

    #[test]
    fn a_bad_line_is_one_bad_record() {
        for bad in ["nonsense", "{\"a\": ", "{\"a\": 1]", "{\"a\": \"x"] {
            let text = format!("{{\"n\":1}}\n{bad}\n{{\"n\":3}}\n");
            let found = read(&text);
            assert_eq!(found.len(), 3, "{bad}: {found:?}");
            assert!(found[1].0 == 2 && found[1].1.is_err(), "{bad}: {found:?}");
            assert_eq!(found[2], (3, Ok("{\"n\":3}")), "{bad}");
        }
    }

    #[test]
    fn an_error_in_a_value_of_several_lines_is_reported_once() {
        for text in ["[\n  {\"a\": 1},\n  {\"b\" 2},\n  {\"c\": 3}\n]", "{\n  \"a\": 1,\n  \"b\" 2\n}\n"] {
            let found = read(text);
            assert!(found.len() == 1 && found[0].0 == 3 && found[0].1.is_err(), "{found:?}");
        }
    }

    #[test]
    fn an_unknown_encoding_is_reported() {
        let said = decoded(b"na\xefve", "list.jsonl").unwrap_err().text;
        assert!(said.starts_with("list.jsonl is not UTF-8: byte 0xEF in line 1; save it as UTF-8"), "{said}");
    }
}
