//! Receipts: a command and its answer, signed by f + 1 members. Checking one needs the list of members, and no connection.

use crate::call::{self, Call, Said};
use crate::request::{self, Checked};
use crate::roll::Roll;
use crate::{Key, liars};
use base64::Engine;
use base64::engine::general_purpose::STANDARD;
use serde_json::{Value, json};
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::OpenOptionsExt;
use std::path::Path;
use synod_core::vote::{did_key, hex, public_key, unhex};

/// The files of receipts, the newer first.
const FILES: [&str; 2] = ["receipts.jsonl", "receipts.1.jsonl"];
/// At this size the newer file replaces the older one.
const FILE_MAX: u64 = 64 << 20;

/// See the [module](self).
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Receipt {
    /// The call as bytes.
    pub call: Vec<u8>,
    /// The answer as JSON.
    pub answer: String,
    /// The keys of members, and their signatures.
    pub signatures: Vec<(Key, [u8; 64])>,
}

/// What a valid receipt proves.
#[derive(Debug)]
pub struct Proven {
    /// The request.
    pub request: Checked,
    /// Its outcome.
    pub said: Said,
    /// The members that signed.
    pub signers: Vec<Box<str>>,
}

impl Receipt {
    /// The receipt as one line of JSON.
    pub fn line(&self, index: u64) -> String {
        let signatures = self.signatures.iter().map(|(key, signature)| json!([did_key(key), hex(signature)]));
        let rest = json!({"answer": self.answer, "request": STANDARD.encode(&self.call), "signatures": signatures.collect::<Value>()});
        format!("{{\"index\":{index},{}", &rest.to_string()[1..])
    }

    /// Reads what [`Receipt::line`] wrote.
    pub fn read(text: &str) -> Option<Receipt> {
        let kept: Value = serde_json::from_str(text.trim_start_matches('\u{feff}')).ok()?;
        let signature = |pair: &Value| Some((public_key(pair[0].as_str()?)?, unhex(pair[1].as_str()?)?));
        Some(Receipt {
            call: STANDARD.decode(kept["request"].as_str()?).ok()?,
            answer: kept["answer"].as_str()?.to_owned(),
            signatures: kept["signatures"].as_array()?.iter().map(signature).collect::<Option<_>>()?,
        })
    }

    /// Checks the receipt against the present members. Former ones do not count: they can sign anything today.
    pub fn check(&self, roll: &Roll) -> Result<Proven, String> {
        let space = roll.id();
        let has_signed = |key: &Key| {
            let mut own = self.signatures.iter().filter(|(signer, _)| signer == key);
            own.any(|(_, signature)| call::is_signed(&space, key, &self.call, &self.answer, signature))
        };
        let signers: Vec<_> =
            roll.members.iter().filter(|it| has_signed(&it.key)).map(|it| it.name.clone()).collect();
        let needed = liars(roll.members.len()) + 1;
        if signers.len() < needed {
            return Err(format!(
                "it has {} valid signatures of present members, and needs {needed}",
                signers.len()
            ));
        }
        match (Call::read(&self.call), serde_json::from_str(&self.answer)) {
            (Ok(Call::Submit(request)), Ok(said @ (Said::Replied(_) | Said::Refused(_)))) => Ok(Proven {
                request: request::check(&space, request).map_err(|why| why.text)?,
                said,
                signers,
            }),
            _ => Err("it is not about the outcome of a command".to_owned()),
        }
    }

    /// Appends the receipt to those of a data directory. It is not flushed: the log of the members is the record.
    pub fn keep(&self, data: &Path, index: u64) -> io::Result<()> {
        let [newer, older] = FILES.map(|name| data.join(name));
        if newer.metadata().is_ok_and(|about| about.len() > FILE_MAX) {
            std::fs::rename(&newer, older)?;
        }
        OpenOptions::new()
            .create(true)
            .append(true)
            .mode(0o600)
            .open(newer)?
            .write_all((self.line(index) + "\n").as_bytes())
    }
}

/// The receipt of the command at an index, as JSON, if this data directory has it.
pub fn find(data: &Path, index: u64) -> Option<String> {
    let start = format!("{{\"index\":{index},");
    let files = FILES.iter().filter_map(|name| File::open(data.join(name)).ok());
    files
        .flat_map(|file| BufReader::new(file).lines().map_while(Result::ok))
        .find(|line| line.starts_with(&start))
}
